"""Tests that share a search have the verdicts of their own searches, whichever of them are selected."""

from pathlib import Path

import pytest
from click.testing import CliRunner

from failsim.cli.report import report
from failsim.driver.core.budget import use_budget
from failsim.gate import suite_parts
from failsim.gate.suite_joint import join_tests
from failsim.gate.suite_parts import judge_test, share_results
from failsim.limits.time_limit import Limits
from failsim.routes.tests import RunSettings
from tests.support.joint_suite import CRASH, ROLES, WAIT, write_suite

CHECK = RunSettings(strict=True, check=True)
LATE_FAILBACK = {"AutoFailbackType": 1, "FailbackWindowStart": 1, "FailbackWindowEnd": 2}


@pytest.fixture(autouse=True)
def _folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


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
        pytest.param({"C": {"properties": LATE_FAILBACK}}, [], id="a-longer-wait-can-reach-a-failback"),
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


def test_pytest_shares_the_search_of_tests_that_it_does_not_run(pytester, monkeypatch):
    searched, check_test = [], suite_parts.check_test
    monkeypatch.setattr(suite_parts, "check_test", lambda test, *rest: searched.append(test) or check_test(test, *rest))
    monkeypatch.chdir(pytester.path)
    write_suite()
    result = pytester.runpytest_inprocess("scenarios/crash.yaml::B fails over", "--failsim-check", "-p", "no:xdist")
    result.assert_outcomes(passed=1)
    assert [tuple(test.expect.roles) for test in searched] == [ROLES]
