"""Results that chance decides: the witness's holder, the tie-breaker, and which side of a partition notices first."""

import json

import pytest
from click.testing import CliRunner

import failsim
from failsim.cli import main
from failsim.driver.core.witness_holder import list_holders
from tests.support.runs import run_once

SHARE = {"model": "NodeAndFileShareMajority", "witness": r"\\VAULT\Vote"}
SPLIT = {"at": "1min", "fault": "partition", "between": [["A"], ["B"]]}
STAYS = {"roles": {"Orders": {"max_failovers": 0}}}
KEY = r"SOFTWARE\Contoso"


def scenario(*steps, quorum=SHARE, nodes="AB", groups=None, expect=STAYS, **more):
    roles = {"Orders": {"owner": "A", "resources": {"Intake": {"checkpoints": [KEY]}}}, **(groups or {})}
    cluster = {"release": 2022, "nodes": list(nodes), "quorum": quorum, "groups": roles}
    registry = {"all": {rf"HKLM\{KEY}": {"Port": 1}}}
    return {"cluster": cluster, "registry": registry, "steps": list(steps), "expect": expect, **more}


def test_check_tries_each_holder_and_the_token_repeats_it():
    found = failsim.check(scenario(SPLIT))
    assert [each.departures for each in found.failing.values()] == [("B holds the witness at the start",)]
    run = failsim.replay(found.counterexample)
    assert (run.diverged, run.begin.quorum_owner, run.failures) == (None, "B", found.failures)


@pytest.mark.parametrize("node", "AB")
@pytest.mark.parametrize("way", ["key", "group", "step"])
def test_a_placed_witness_decides_the_split(way, node):
    core = {"resources": {"Cluster Name": {}}}
    move = {"at": "10s", "do": f"Move-ClusterGroup 'Cluster Group' -Node {node}"}
    other = "B" if node == "A" else "A"
    placed = {
        "key": scenario(SPLIT, quorum=SHARE | {"witness_owner": node}),
        "group": scenario(SPLIT, groups={"Cluster Group": core | {"owner": node}}),
        "step": scenario(move, SPLIT, groups={"Cluster Group": core | {"owner": other}}),
    }[way]
    run = run_once(placed)
    assert (run.passed, run.chances) == (node == "A", ())
    assert failsim.check(placed).passed is (node == "A")


@pytest.mark.parametrize("node", "AB")
def test_a_step_places_the_witness_wherever_it_started(node):
    move = {"at": "10s", "do": f"Move-ClusterGroup 'Cluster Group' -Node {node}"}
    placed = scenario(move, SPLIT, groups={"Cluster Group": {"resources": {"Cluster Name": {}}}})
    assert [run_once(placed, choices={"witness-holder/1": each}).passed for each in (0, 1)] == [node == "A"] * 2


@pytest.mark.slow
def test_either_side_can_notice_first():
    """The holder has crashed, so the first of the two others to challenge wins the disk."""
    steps = SPLIT | {"between": [["A", "C"], ["B"]]}, {"at": "1min", "fault": "crash", "node": "C"}
    contested = scenario(*steps, nodes="ABC", quorum={"model": "DiskOnly", "witness_owner": "C"})
    run = run_once(contested)
    (chance,) = run.chances
    assert (chance.kind, failsim.replay(chance.replay).passed) == ("notices-first", not run.passed)
    assert failsim.check(contested).passed is False


def test_run_says_that_the_tie_breaker_decided(tmp_path):
    crash = {"at": "30s", "fault": "crash", "node": "A"}
    file = tmp_path / "coin.yaml"
    file.write_text(json.dumps(scenario(crash, quorum={"model": "NodeMajority"}, expect={"quorum": "kept"})))
    result = CliRunner().invoke(main, ["run", str(file), "--no-check"])
    said = " ".join(result.output.split())
    assert (result.exit_code, "tie-breaker" in said, "'failsim check'" in said) == (0, True, True)
    keeps_quorum = failsim.check(file).availability.keeps_quorum
    assert (keeps_quorum.always, keeps_quorum.sometimes) == (False, True)


@pytest.mark.parametrize(("crashed", "always", "sometimes"), [(["A"], True, True), (["A", "B"], False, False)])
def test_a_certain_result_is_not_chance(crashed, always, sometimes):
    certain = scenario({"at": "30s", "fault": "crash", "node": crashed}, expect={"quorum": "kept"})
    found = failsim.check(certain).availability.keeps_quorum
    assert (found.always, found.sometimes) == (always, sometimes)
    assert run_once(certain).chances == ()


def test_a_procedure_has_one_holder():
    cluster = scenario(expect={})
    procedure = failsim.runbook("edit.cmd", cluster, text=rf"reg add HKLM\{KEY} /v Port /d 2 /f")
    assert list_holders(procedure) == ("A",)


def test_an_easy_failure_is_found_although_the_search_stops_at_once():
    may = [{"fault": "crash", "node": node} for node in "AB"]
    found = failsim.check(scenario(may=may, expect={"quorum": "kept"}), at_most=1)
    assert (found.passed, found.complete) == (False, False)
    assert failsim.replay(found.counterexample).unmet == tuple(found.failing)


def test_an_easy_loss_is_found_although_the_search_stops_at_once():
    edit = {"at": {"between": ["1s", "50s"]}, "do": rf"reg add HKLM\{KEY} /v Port /d 2 /f", "as": "edit"}
    steps = (
        edit,
        {"at": "20s", "do": "Stop-ClusterResource Intake"},
        {"at": "60s", "do": "Start-ClusterResource Intake"},
    )
    found = failsim.check(scenario(*steps, expect={"writes": {"edit": "kept"}}), at_most=1)
    assert found.passed is False
    assert failsim.replay(found.counterexample).passed is False


def test_check_reports_a_loss_without_a_label():
    edit = {"at": {"between": ["1s", "50s"]}, "do": rf"reg add HKLM\{KEY} /v Port /d 2 /f"}
    steps = (
        edit,
        {"at": "20s", "do": "Stop-ClusterResource Intake"},
        {"at": "60s", "do": "Start-ClusterResource Intake"},
    )
    assert list(failsim.check(scenario(*steps)).unlabeled) == ["a change by step 1 is lost (offline-edit)"]


@pytest.mark.parametrize("analyze", [run_once, failsim.check, lambda each: failsim.sweep(each, seeds=1, jobs=1)])
def test_a_result_is_true_only_if_it_passed(analyze):
    failing = analyze(scenario(expect={"quorum": "lost"}))
    assert (failing.passed, bool(failing)) == (False, False)
    assert analyze(scenario(expect={"quorum": "kept"}))
