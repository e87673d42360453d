"""The questions that the driver asks about a script, and the cases that they give (the manual's runbook.md)."""

import pytest

from tests.driver.small_cluster import EDIT, KEY, PS_KEY, fates, run_procedure

RESTART = "Stop-ClusterResource App; Start-ClusterResource App"
OPEN = {"all": {KEY: {}}}


def list_questions(*lines, kind):
    """Return the questions of the case that is shown."""
    return [each for each in run_procedure(*lines, cases="all").monitor.questions if each.kind == kind]


@pytest.mark.parametrize(
    ("lines", "asked"),
    [
        ([RESTART], ["start/App/0"]),
        ([EDIT, RESTART], ["start/App/1"]),
        ([EDIT, RESTART, RESTART], ["start/App/1", "start/App/0"]),
        ([EDIT, RESTART, f"{EDIT}0", RESTART], ["start/App/1", "start/App/2"]),
        ([EDIT, "Move-ClusterGroup H -Node B; Move-ClusterGroup H -Node A"], ["start/Web/0", "start/Web/-1"]),
        ([rf"New-Item {PS_KEY}\Sub", RESTART], ["start/App/0"]),
    ],
)
def test_each_start_with_new_data_is_a_question_of_its_own(lines, asked):
    assert [each.name for each in list_questions(*lines, kind="start")] == asked


def test_data_is_new_to_a_resource_even_if_a_passive_node_already_had_it():
    registry = {"all": {KEY: {"Port": 80}}, "B": {KEY: {"Port": 81}}}
    result = run_procedure(EDIT, "Move-ClusterGroup G -Node B", registry=registry, cases="all")
    assert [each.name for each in result.monitor.questions if each.kind == "start"] == ["start/Base/0", "start/App/1"]


@pytest.mark.quick(one_in=2)
@pytest.mark.parametrize(
    "line",
    [
        f"reg delete {KEY} /v Size /f",
        f"reg delete {KEY} /va /f",
        rf"reg delete {KEY}\Sub /f",
        rf"New-Item {PS_KEY}\Sub -Force",
        rf"Set-ItemProperty {PS_KEY}\Sub Size 1",
        f"Rename-ItemProperty {PS_KEY} Size Length",
        rf"reg copy {KEY}\Sub {KEY}\Copy /s /f",
    ],
)
@pytest.mark.parametrize(
    ("before", "fate", "passed"), [("", "kept", True), ("Stop-ClusterResource App", "stranded (offline-edit)", False)]
)
def test_a_change_to_an_entry_that_may_exist_is_judged(line, before, fate, passed):
    result = run_procedure(before, line, registry=OPEN, cases="all")
    assert (fates(result)[0], result.passed, result.unresolved) == (fate, passed, ())


def test_an_edit_is_lost_only_if_the_cluster_first_notices_a_stopped_service():
    result = run_procedure("net stop App", EDIT, "net start App", cases="all")
    assert (fates(result), result.passed) == (["kept"], None)
    assert "the change is lost (offline-edit)" in result.reasons[0]


@pytest.mark.parametrize(
    ("command", "is_open"),
    [
        ("Move-ClusterGroup G -Node B", False),
        ("Move-ClusterGroup G", True),
        ("Move-ClusterGroup G -Node B -Wait 0", True),
        ("Move-ClusterGroup G -Node B -Wait 90", True),
        ("Suspend-ClusterNode C; Move-ClusterGroup G", False),
    ],
)
def test_timing_is_open_after_a_limited_wait_or_a_move_without_a_target(command, is_open):
    assert run_procedure(command, EDIT).monitor.facts.has_open_timing is is_open
