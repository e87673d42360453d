"""Tests that share a search have the verdicts of their own searches, whichever of them are selected."""

import json
from pathlib import Path

import pytest
from click.testing import CliRunner

import failsim
from failsim.cli.report import report
from failsim.driver.core.budget import use_budget
from failsim.gate import suite_parts
from failsim.gate.scenario_tests import RunSettings
from failsim.gate.suite_joint import join_tests
from failsim.gate.suite_parts import judge_test, share_results
from failsim.limits.time_limit import Limits

ROLES = ("A", "B", "C")
CHECK = RunSettings(strict=True, check=True)
WAIT = "{expect: {roles: {<role>: {online: true, node: <other-nodes>}}}, within: 30min}"
CRASH = "{fault: crash, node: <first-owner>}"
TEST = """
scenario: <role> fails over
cluster: ../cluster.yaml
table: roles.csv
for_each: role
limits: regression
steps: [{{wait: 1s}}, {steps}]
expect:
  quorum: kept
  roles: {{<role>: {{online: true, max_outage: <outage-limit>}}{others}}}
"""


@pytest.fixture(autouse=True)
def _folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def write_suite(steps=(CRASH, WAIT), *, rows=(), others="", is_replicated=True, **changes):
    """Each role is down for 40 s by default, and for up to 51 s in another timing."""
    usual = {"type": "Generic Service", "timing": {"resource_online": {"between": ["5s", "15s"]}}}
    cluster = {
        "release": 2022,
        "nodes": ["N1", "N2"],
        "sites": {"East": ["N1"], "West": ["N2"], "Office": ["witness"]},
        "quorum": {"model": "NodeAndFileShareMajority", "witness": r"\\FILES\Quorum"},
        "roles": {name: usual | {"disks": [f"Disk {name}"]} | changes.get(name, {}) for name in ROLES},
    }
    if is_replicated:
        holds = [f"Disk {name}" for name in ROLES]
        cluster["storage"] = {"SAN": {"sites": ["East", "West"], "replication": "synchronous", "holds": holds}}
    Path("cluster.yaml").write_text(json.dumps({"cluster": cluster}), "utf-8")
    Path("scenarios").mkdir(exist_ok=True)
    Path("scenarios/crash.yaml").write_text(TEST.format(steps=", ".join(steps), others=others), "utf-8")
    table = ("role,kind,item,value,comment", ",default,max_downtime,10min,", *rows)
    Path("scenarios/roles.csv").write_text("\n".join(table) + "\n", "utf-8")
    return list(failsim.find_scenarios("scenarios"))


def judge(tests, shared, settings=CHECK):
    results = {}
    for test in tests:
        with use_budget(settings.budget):
            results[test.suite_role] = judge_test(test, shared.get(test.file), settings, Limits(None, None))
    return results


def list_joined(tests):
    return ["".join(joint.scenario.expect.roles) for joint in join_tests(tests)]


@pytest.mark.parametrize(
    ("arguments", "joined"),
    [
        pytest.param({}, ["ABC"], id="same-steps"),
        pytest.param({"is_replicated": False}, [], id="separate-parts"),
        pytest.param({"C": {"owner": "N2"}}, ["AB"], id="another-fault"),
        pytest.param({"steps": (CRASH, WAIT, "{fault: boot, node: <first-owner>}")}, [], id="a-wait-delays-a-step"),
        pytest.param({"rows": ["B,fails,crash,roles: B,"]}, ["AC"], id="expected-failure"),
    ],
)
def test_only_tests_with_the_same_runs_are_joined(arguments, joined):
    assert list_joined(write_suite(**arguments)) == joined


@pytest.mark.parametrize(
    ("arguments", "failing"),
    [
        pytest.param({}, [], id="all-pass"),
        pytest.param({"rows": ["B,outage,crash,41s,"]}, ["B"], id="another-timing-exceeds-a-limit"),
        pytest.param({"C": {"possible_owners": ["N1"]}}, ["C"], id="one-cannot-move"),
        pytest.param({"rows": ["C,objective,crash,50s,"]}, ["C"], id="an-objective-needs-a-measured-stop"),
    ],
)
def test_each_test_has_the_verdict_of_its_own_search(arguments, failing):
    tests = write_suite(**arguments)
    shared, own = judge(tests, share_results(tests, has_search=True)), judge(tests, {})
    assert [(each.passed, each.failures) for each in shared.values()] == [
        (each.passed, each.failures) for each in own.values()
    ]
    assert [role for role, each in shared.items() if not each.passed] == failing


@pytest.mark.parametrize(("budget", "is_sampled"), [(None, False), (300, True)])
def test_one_search_or_sample_answers_for_all(budget, is_sampled, monkeypatch):
    searched, check_test = [], suite_parts.check_test
    monkeypatch.setattr(suite_parts, "check_test", lambda test, *rest: searched.append(test) or check_test(test, *rest))
    tests = write_suite()
    results = judge(tests, share_results(tests, has_search=True), CHECK._replace(budget=budget))
    assert [tuple(test.expect.roles) for test in searched] == [ROLES]
    assert all(each.passed and each.check is results["A"].check for each in results.values())
    assert results["A"].check.sampled is is_sampled


def test_a_single_selected_test_has_the_same_report():
    write_suite()
    for name, folder in ("scenarios", "all"), ("scenarios/crash.yaml::b", "one"):
        arguments = [name, "--check", "--budget", "80000", "--jobs", "1", "--format", "markdown", "--out", folder]
        assert CliRunner().invoke(report, arguments, catch_exceptions=False).exit_code == 0
    among_all, alone = (Path(folder, "crash-b.md").read_text("utf-8") for folder in ("all", "one"))
    assert alone == among_all
    assert "share this check" in alone
