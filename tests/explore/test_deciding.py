"""An assumed setting is reported if, and only if, its alternative changes the result."""

import json

import pytest
from click.testing import CliRunner

import failsim
from failsim.cli import main
from failsim.design import results
from failsim.driver.run import RunError
from failsim.explore.reruns import deciding
from failsim.explore.runs.deadline import use_deadline
from tests.laws.deciding import check_seed
from tests.support.runs import run_once

PAIR = {"nodes": ["A", "B"], "quorum": {"model": "CloudWitness"}}


def crash(limit=None, **cluster):
    groups = {"App": {"owner": "B", "resources": {"Service": {}}}}
    return {
        "scenario": "Crash",
        "cluster": {"release": 2022, "nodes": ["A", "B", "C"], "groups": groups} | cluster,
        "steps": [{"fault": "crash", "node": "B"}],
    } | ({"expect": {"roles": {"App": {"max_downtime": limit}}}} if limit else {})


def sweep(scenario):
    return failsim.sweep(scenario, seeds=2)


@pytest.mark.sampled(one_in=4)
@pytest.mark.parametrize("command", [run_once, failsim.check, sweep])
@pytest.mark.parametrize(
    ("scenario", "passed", "keys"),
    [
        (crash("25s"), True, ["timing.heartbeats_missed"]),
        (crash("60s"), True, []),
        (crash("2s"), False, []),
        (crash("25s", properties={"SameSubnetThreshold": 20}), True, []),
        (crash("25s", release=2016), True, []),
        (crash(nodes=["A", "B"]), True, ["quorum.model"]),
    ],
)
def test_only_a_deciding_setting_is_reported(command, scenario, passed, keys):
    result = command(scenario)
    assert (result.meets_expectations, [note.key for note in result.deciding]) == (passed, keys)


@pytest.mark.parametrize("node", "AB")
@pytest.mark.parametrize("command", [failsim.run, failsim.check])
def test_an_unexpected_outage_without_a_witness_decides_whichever_node_crashes(command, node):
    role = {"resources": {"App": {"checkpoints": [r"SOFTWARE\App"]}}}
    cluster = {"release": 2019, "nodes": ["A", "B"], "groups": {"Role": role}}
    edit = {"do": r"reg add HKLM\SOFTWARE\App /v Port /d 1 /f", "as": "edit"}
    steps = [edit, {"at": "1min", "fault": "crash", "node": node}]
    result = command({"cluster": cluster, "steps": steps, "expect": {"writes": {"edit": "kept"}}})
    assert (result.passed, "quorum.model" in [note.key for note in result.deciding]) == (None, True)


@pytest.mark.parametrize(("expected", "passed"), [({}, True), ({"edit": "kept"}, None)])
def test_an_expected_loss_excuses_the_witness_only_if_no_edit_must_survive(expected, passed):
    role = {"resources": {"App": {"checkpoints": [r"SOFTWARE\App"]}}}
    cluster = {"release": 2019, "nodes": ["A", "B"], "groups": {"Role": role}}
    edit = r"reg add HKLM\SOFTWARE\App /d 1 /f /v"
    steps = [
        {"do": ["Stop-ClusterResource App", f"{edit} Mode", "Start-ClusterResource App"], "as": "offline"},
        {"at": "1min", "do": f"{edit} Port", "as": "edit"},
        {"at": "2min", "fault": "crash", "node": "A"},
    ]
    expect = {"writes": {"offline": "lost"} | expected}
    assert failsim.check({"cluster": cluster, "steps": steps, "expect": expect}).passed is passed


def test_a_review_names_the_failure_that_a_setting_decides():
    [review] = failsim.survive(crash(nodes=["A", "B"]), classes="one-node")
    [note] = review.deciding
    assert note.brief == (
        "Assumed: the cluster has a disk witness. Without a witness, App stays down in one timing of 'node B'. "
        "Set 'model' under 'quorum:'."
    )


def survive(folder, designs, *options, exit_code=0):
    for name, design in designs.items():
        (folder / name).write_text(json.dumps(design), encoding="utf-8")
    baseline = ["--baseline", str(folder / "old.yaml")] * ("old.yaml" in designs)
    result = CliRunner().invoke(main, ["survive", str(folder / "new.yaml"), "--jobs", "1", *baseline, *options])
    assert result.exit_code == exit_code, result.output
    return " ".join(result.output.split())


@pytest.mark.parametrize(
    ("files", "limit", "is_shown"),
    [
        (["new.yaml"], "35s", True),
        (["new.yaml"], "60s", False),
        pytest.param(["new.yaml", "old.yaml"], "35s", True, marks=pytest.mark.long),
    ],
)
def test_a_review_tests_its_limit_on_downtime(tmp_path, files, limit, is_shown):
    designs = dict.fromkeys(files, crash(**PAIR))
    output = survive(
        tmp_path, designs, "--require", "one-node", "--max-downtime", limit, exit_code=3 if is_shown else 0
    )
    assert ("With 30, App exceeds --max-downtime after a failure of node B." in output) is is_shown


@pytest.mark.parametrize(("quorum", "exit_code"), [({}, 3), ({"quorum": "CloudWitness"}, 0)], ids=["assumed", "stated"])
def test_a_requirement_is_not_met_by_an_assumed_witness(tmp_path, quorum, exit_code):
    cluster = {"release": 2022, "nodes": ["A", "B"], "roles": {"App": {"service": "Svc"}}} | quorum
    output = survive(tmp_path, {"new.yaml": {"cluster": cluster}}, "--require", "one-node", exit_code=exit_code)
    assert ("it passes if the cluster has a disk witness" in output) is bool(exit_code)


@pytest.mark.long
@pytest.mark.slow
def test_a_comparison_names_a_setting_that_only_the_baseline_states(tmp_path):
    designs = {"new.yaml": crash(**PAIR), "old.yaml": crash(**PAIR, timing={"heartbeats_missed": 30})}
    assert "after 20 missed heartbeats" in survive(tmp_path, designs)


@pytest.mark.slow
def test_a_large_review_has_an_example_of_a_pair(monkeypatch):
    monkeypatch.setattr(results, "EFFORT", 0)
    [review] = failsim.survive(crash(nodes=list("ABCD")), classes="two-at-once")
    assert "quorum.model" in [note.key for note in review.notes]


@pytest.mark.slow
def test_a_small_check_finds_a_setting_that_decides_only_rare_timings():
    steps = [
        {"at": {"between": ["0s", "2h"]}, "fault": "crash", "node": "B", "for": "1min"},
        {"at": "125min", "fault": "crash", "node": "A"},
    ]
    result = failsim.check(crash(**PAIR, release=2016) | {"steps": steps, "expect": {"quorum": "kept"}})
    assert (result.passed, [note.key for note in result.deciding]) == (None, ["timing.node_boot"])


@pytest.mark.sampled(one_in=3)
@pytest.mark.parametrize(
    ("kind", "fault", "key"),
    [("Generic Service", "crash", "timing.heartbeats_missed"), ("Virtual Machine", "stop-service", "isolated_vms_run")],
)
@pytest.mark.parametrize("role", "AB")
def test_a_short_sample_does_not_hide_the_role_with_the_limit(monkeypatch, kind, fault, key, role):
    monkeypatch.setattr(deciding, "MAX_EXAMPLES", 1)
    groups = {f"On {node}": {"owner": node, "resources": {f"X{node}": {"type": kind}}} for node in "AB"}
    scenario = crash(nodes=list("ABCDE"), groups=groups, quorum={"model": "NodeMajority"}) | {
        "steps": [],
        "may": [{"fault": fault, "node": node, "for": "1min"} for node in "AB"],
        "expect": {"roles": {f"On {role}": {"max_downtime": "29s"}}},
    }
    result = failsim.sweep(scenario, seeds=6, jobs=1)
    assert result.meets_expectations
    assert key in [note.key for note in result.deciding]


def test_no_alternative_starts_after_the_time_limit():
    run = run_once(crash("60s", **PAIR))
    with use_deadline(lambda: "--within 5s was reached"):
        note = run.deciding[0]
    assert "With 30, the result is unknown: --within 5s was reached." in note.brief


def test_an_alternative_that_cannot_run_is_reported(monkeypatch):
    def refuse(*_, **__):
        raise RunError("too long")

    run = run_once(crash("60s", quorum={"model": "NodeMajority"}))
    monkeypatch.setattr("failsim.explore.runs.job.run_scenario", refuse)  # nothing has been tried yet
    note = run.deciding[0]
    assert "With 30, the result is unknown: too long." in note.brief


@pytest.mark.sampled(one_in=4)
@pytest.mark.parametrize("seed", range(4))
def test_the_output_agrees_with_the_oracle(seed, tmp_path):
    check_seed(seed, tmp_path)


def test_a_report_counts_the_tests_that_depend_on_an_assumption(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for name, limit in (("loose.yaml", "60s"), ("tight.yaml", "25s")):
        (tmp_path / name).write_text(json.dumps(crash(limit)), encoding="utf-8")
    log = CliRunner().invoke(main, ["report", "loose.yaml", "tight.yaml"]).stdout
    assert "The result of 1 test depends on an assumed setting: " in log
