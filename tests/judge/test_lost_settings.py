"""A checkpointed value that no step writes must end as the service had it."""

import pytest

import failsim
from failsim.api import as_scenario
from failsim.explore.check import check
from tests.judge.two_nodes import (
    ADD,
    DAMAGE,
    KEY,
    REMOVE,
    START,
    STOP,
    TO_A,
    TO_B,
    at,
    case,
    crash,
    delete,
    edit,
    on,
    procedure,
    run,
    sharing,
)
from tests.support.runs import run_once

OUTDATED = {"all": {KEY: {"Port": 80, "Database": "NEW"}}, "B": {KEY: {"Database": "OLD"}}}
REVERTS = 'Database = "NEW" reverts to "OLD"'
ROLLED_BACK = "checkpoint-rolled-back"
ADD_TO_OTHER = ADD.replace("res App", "res Other")

LOSSES = {
    "added back after a move": ([REMOVE, TO_B, ADD], {}, ROLLED_BACK),
    "added back after an offline move": ([STOP, REMOVE, TO_B, ADD, START], {}, ROLLED_BACK),
    "added back after a failover": ([REMOVE, crash("A"), at(60, ADD)], {}, ROLLED_BACK),
    "moving back does not help": ([REMOVE, TO_B, ADD, TO_A], {}, ROLLED_BACK),
    "another value is written": ([REMOVE, edit("A"), edit("B"), TO_B, ADD], {}, ROLLED_BACK),
    "added to another resource": ([REMOVE, TO_B, ADD_TO_OTHER], {"beside": {"Other": {}}}, ROLLED_BACK),
    "never added back, after a move": ([REMOVE, TO_B], {}, "checkpoint-removed"),
    "never added back, before the next failover": ([REMOVE], {}, "checkpoint-removed"),
    "failed restore": ([DAMAGE, crash("A")], {"release": 2003}, "restore-failed"),
    "failed restore, then a save": ([DAMAGE, crash("A"), at(60, edit("B"))], {"release": 2003}, "restore-failed"),
}
SAFE = {
    "a restore replaces the copy": [TO_B],
    "a failover": [crash("A")],
    "added back before the move": [REMOVE, edit("A"), ADD, TO_B],
    "an earlier move has updated the copy": [TO_B, TO_A, REMOVE, TO_B, ADD],
    "there and back while offline": [STOP, REMOVE, TO_B, TO_A, ADD, START],
    "the procedure writes the value": [REMOVE, edit("A", "X", "Database"), edit("B", "X", "Database"), TO_B, ADD],
    "the procedure deletes the value": [delete("A", "Database"), TO_B],
}


@pytest.mark.parametrize(("steps", "settings", "cause"), LOSSES.values(), ids=LOSSES)
def test_an_outdated_copy_that_reaches_the_service_fails(steps, settings, cause):
    verdict = run(procedure(*steps, registry=OUTDATED, **settings))
    assert [(lost.text, lost.cause, lost.node) for lost in verdict.lost_settings] == [(REVERTS, cause, "B")]
    assert verdict.failures == (f"settings: App: {REVERTS} on B ({cause})",)
    assert not verdict.unverified_copies


@pytest.mark.parametrize("steps", SAFE.values(), ids=SAFE)
def test_an_outdated_copy_is_otherwise_no_finding(steps):
    verdict = run(procedure(*steps, registry=OUTDATED))
    assert (verdict.passed, verdict.lost_settings) == (True, ())
    assert "lost_settings" not in verdict.to_json()


@pytest.mark.parametrize("edits", [[], [edit("A", "X", "Database")]], ids=["not written", "written on the other node"])
def test_a_start_with_an_outdated_copy_fails_although_the_role_moves_back(edits):
    verdict = run(procedure(REMOVE, *edits, TO_B, TO_A, ADD, registry=OUTDATED))
    assert verdict.failures == (f"settings: App: {REVERTS} temporarily on B (checkpoint-removed)",)
    assert verdict.to_json()["lost_settings"][0]["temporary"] is True
    assert not verdict.unverified_copies


def test_the_state_key_remembers_a_start_with_an_outdated_copy():
    online, offline = [REMOVE, TO_B, TO_A, ADD], [STOP, REMOVE, TO_B, TO_A, ADD, START]
    monitors = [run(procedure(*steps, registry=OUTDATED)).monitor for steps in (online, offline)]
    assert len({monitor.outdated.key(monitor) for monitor in monitors}) == 2


def test_a_restore_by_the_resource_that_took_over_the_checkpoint_makes_a_copy_current():
    steps = REMOVE, ADD_TO_OTHER, TO_B, REMOVE.replace("res App", "res Other"), ADD
    assert not run(procedure(*steps, app={"depends_on": ["Other"]}, beside={"Other": {}})).unverified_copies


def test_a_checkpoint_on_a_new_resource_can_be_unverified():
    create = 'cluster res Other /create /group:G /type:"Generic Service"'
    assert len(run(procedure(REMOVE, TO_B, create, ADD_TO_OTHER)).unverified_copies) == 1


@pytest.mark.parametrize("add", [ADD_TO_OTHER, ADD.replace(r"SOFTWARE\App", "SOFTWARE")], ids=["resource", "key"])
def test_a_start_without_the_checkpoint_is_unverified_if_another_one_replaces_it(add):
    assert add != ADD
    assert len(run(procedure(REMOVE, TO_B, TO_A, add, beside={"Other": {}})).unverified_copies) == 1


def test_a_key_that_two_roles_share_can_replace_a_setting():
    verdict = run(procedure("cluster group H /moveto:A /wait", registry=OUTDATED, roles=sharing("B")))
    assert [(lost.resource, lost.text, lost.cause) for lost in verdict.lost_settings] == [
        ("App", REVERTS, "shared-key")
    ]


def test_missing_and_surplus_entries_are_lost_settings():
    registry = {"A": {KEY: {"New": 1}, rf"{KEY}\Empty": {}}, "B": {rf"{KEY}\Retired": {"Old": 2}}}
    verdict = run(procedure(REMOVE, TO_B, ADD, registry=registry))
    texts = {lost.text for lost in verdict.lost_settings}
    assert texts == {"New = 1 is deleted", rf"key {KEY}\Empty is deleted", "Old = 2 comes back"}


@pytest.mark.slow
def test_each_interface_fails_if_nothing_expects_changes_to_survive():
    scenario = case(REMOVE, TO_B, ADD, registry=OUTDATED, expect={"resources": {"App": {"state": "Online"}}})
    for result in (failsim.run(scenario), failsim.check(scenario), failsim.sweep(scenario, seeds=2, jobs=1)):
        assert result.passed is False
        assert [(note.code, REVERTS in note.text) for note in result.all_warnings] == [("unchecked-loss", True)]


@pytest.mark.slow
@pytest.mark.parametrize("options", [{}, {"reductions": frozenset()}], ids=["reduced", "full"])
def test_a_check_finds_a_move_while_the_checkpoint_is_removed(options):
    scenario = procedure(at(10, REMOVE), at(60, ADD), registry=OUTDATED, until="3min")
    scenario["may"] = [{"do": TO_B}]
    assert run_once(scenario).passed is True
    failures = check(as_scenario(scenario), **options).failing
    assert list(map(str, failures)) == [f"settings: App: {REVERTS} on B ({ROLLED_BACK})"]


@pytest.mark.parametrize(
    ("steps", "is_warned"),
    [
        ([REMOVE, TO_B, ADD], True),
        ([STOP, TO_B, REMOVE, ADD, START], True),  # an offline move restores nothing
        ([REMOVE, TO_B, TO_A, ADD], True),
        ([STOP, REMOVE, TO_B, TO_A, ADD, START], False),
        ([TO_B, REMOVE, ADD], False),
        ([TO_B, TO_A, REMOVE, TO_B, ADD], False),
        ([REMOVE, ADD, TO_B], False),
    ],
)
def test_equal_data_in_the_file_does_not_show_that_a_copy_is_current(steps, is_warned):
    verdict = run(procedure(*steps))
    assert verdict.passed is True
    assert [note.code for note in verdict.all_warnings] == ["unverified-copy"] * is_warned


def test_a_command_that_removes_several_checkpoints_is_blamed_for_each():
    second = r"HKLM\SOFTWARE\Free"
    steps = "Remove-ClusterCheckpoint -ResourceName App -RegistryCheckpoint -Force", edit("A", key=second)
    verdict = run(case(*steps, app={"checkpoints": [KEY, second]}))
    assert "step 1: The checkpoint of App on" in verdict.step_warnings[0].text


@pytest.mark.quick(one_in=2)
@pytest.mark.parametrize("options", [{}, {"reductions": frozenset()}], ids=["reduced", "full"])
def test_a_check_finds_a_backup_that_is_taken_before_the_restore(options):
    export = at(25, on("B", rf"reg export {KEY} C:\app.reg"))
    steps = at(20, "Move-ClusterGroup G -Wait 0"), export, at(60, on("B", r"reg import C:\app.reg"))
    scenario = procedure(
        *steps, registry=OUTDATED, until="3min", timing={"checkpoint_restore": {"between": ["1s", "9s"]}}
    )
    failures = check(as_scenario(scenario), **options).failing
    assert list(map(str, failures)) == [f"settings: App: {REVERTS} on B (outdated-backup)"]


@pytest.mark.parametrize(("seconds", "lost"), [(0, [REVERTS]), (60, [])], ids=["not flushed", "flushed"])
def test_a_power_loss_can_make_a_restored_copy_outdated_again(seconds, lost):
    copy = on("A", rf"reg copy \\B\{KEY} {KEY} /s /f")
    verdict = run(procedure(TO_B, {"wait": f"{seconds}s"}, crash("B", 30), at(300, copy), registry=OUTDATED))
    assert [each.text for each in verdict.lost_settings] == lost


@pytest.mark.parametrize("before", [[], [STOP, TO_B]], ids=["passive node", "owner of the offline role"])
def test_a_start_without_the_cluster_has_its_own_cause(before):
    verdict = run(procedure(*before, on("B", "net start App"), registry=OUTDATED))
    assert verdict.failures == (f"settings: App: {REVERTS} temporarily on B (manual-start)",)


def test_a_start_with_an_outdated_copy_fails_although_the_role_ends_offline_there():
    verdict = run(procedure(REMOVE, TO_B, STOP, TO_A, ADD, TO_B, registry=OUTDATED))
    assert verdict.failures == (f"settings: App: {REVERTS} temporarily on B (checkpoint-removed)",)


def test_a_value_that_is_deleted_and_set_again_is_still_needed():
    steps = delete("A", "Added"), edit("A", 1, "Added"), REMOVE, TO_B, TO_A, ADD
    [lost] = run(procedure(*steps, registry={"A": {KEY: {"Added": 1}}})).lost_settings
    assert lost.text == "Added = 1 is deleted temporarily"


def test_a_copy_stays_unverified_when_its_resource_changes_roles():
    steps = "cluster res App /moveto:H", REMOVE, "cluster group H /moveto:B /wait", ADD
    assert len(run(procedure(*steps, roles={"H": {"owner": "A", "resources": {"Other": {}}}})).unverified_copies) == 1


DELETE_APP = STOP, "cluster res App /delete"
CREATE_IN_G = 'cluster res Other /create /group:G /type:"Generic Service"'
CREATE_IN_H = "cluster group H /create", "cluster group H /moveto:B /wait", CREATE_IN_G.replace(":G ", ":H ")
START_OTHER = "cluster res Other /online /wait"
REPLACEMENTS = {
    "starts there before it takes over the key": (
        [*DELETE_APP, CREATE_IN_G, START_OTHER, TO_B, TO_A, ADD_TO_OTHER],
        [f"settings: Other: {REVERTS} temporarily on B (checkpoint-removed)"],
    ),
    "takes over the key in a new role": (
        [*DELETE_APP, *CREATE_IN_H, ADD_TO_OTHER, START_OTHER],
        [f"settings: App: {REVERTS} on B ({ROLLED_BACK})"],
    ),
    "takes over the key in time": ([*DELETE_APP, CREATE_IN_G, ADD_TO_OTHER, START_OTHER, TO_B], []),
    "never takes over the key": ([*DELETE_APP, CREATE_IN_G, START_OTHER, TO_B], []),
}


@pytest.mark.parametrize(("steps", "failures"), REPLACEMENTS.values(), ids=REPLACEMENTS)
def test_a_resource_that_replaces_a_deleted_one_needs_its_settings(steps, failures):
    verdict = run(procedure(*steps, registry=OUTDATED))
    assert (list(verdict.failures), verdict.unverified_copies) == (failures, {})
    # With equal data on every node, the same procedures get a warning.
    assert len(run(procedure(*steps)).unverified_copies) == len(failures)


def test_a_new_role_can_take_over_the_key_before_the_old_resource_is_deleted():
    steps = *CREATE_IN_H, ADD_TO_OTHER
    assert not run(procedure(*steps, registry=OUTDATED)).lost_settings
    assert [lost.text for lost in run(procedure(*steps, *DELETE_APP, registry=OUTDATED)).lost_settings] == [REVERTS]


@pytest.mark.parametrize(
    ("steps", "cause"),
    [
        ([REMOVE, TO_B, ADD], ROLLED_BACK),
        ([REMOVE, crash("A"), at(60, ADD)], ROLLED_BACK),
        ([DAMAGE, crash("A")], "checkpoint-damaged"),
        ([REMOVE, ADD, TO_B], None),
    ],
    ids=["move", "failover", "damage", "safe"],
)
def test_a_write_that_changes_nothing_is_lost_like_a_saved_one(steps, cause):
    [write] = run(case(edit("A", "NEW", "Database"), *steps, registry=OUTDATED, release=2003)).writes
    assert (write.fate, write.cause) == ("stranded" if cause else "kept", cause)
