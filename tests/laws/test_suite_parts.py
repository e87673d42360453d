"""A suite has the same table and verdicts with and without parts and sharing."""

import json
import pickle
from functools import partial
from pathlib import Path

import pytest
from click.testing import CliRunner
from msgspec.structs import replace

import failsim
from failsim.cli.init import init
from failsim.explore.parts.own import project
from failsim.gate import suite_parts
from failsim.gate.suite_parts import judge_test, share_parts, share_results
from failsim.limits.time_limit import Limits
from failsim.report.markdown import markdown
from failsim.report.page import page
from failsim.routes import runs
from failsim.routes.tests import RunSettings

MACHINES = ("VM1", "VM2", "VM3")
STRICT, CHECK = RunSettings(strict=True, check=False), RunSettings(strict=True, check=True)
PINNED = {"possible_owners": ["HV1"]}
CRASH = """
scenario: <role> fails over
cluster: ../cluster.yaml
table: roles.csv
for_each: role
durations: longest
limits: regression
steps:
  - wait: 1s
  - {fault: crash, node: <first-owner>}
  - expect: {roles: {<role>: {online: true, node: <other-nodes>}}}
    within: 30min
expect:
  quorum: kept
  roles:
    <role>: {online: true, max_outage: <outage-limit>}
"""


@pytest.fixture(autouse=True)
def _folder(tmp_path, monkeypatch):
    """Three roles count as a large cluster, and the suite has one file."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("failsim.routes.tests._MAX_SEARCHED_ROLES", 1)
    monkeypatch.setattr("failsim.gate.suite_update.read_templates", lambda _: {"crash.yaml": CRASH.encode()})
    monkeypatch.setattr("failsim.scenario.suite.files.require_record_test", lambda *_: None)


def write_cluster(**changes):
    usual = {"type": "Virtual Machine", "timing": {"resource_online": {"between": ["5s", "20s"]}}}
    groups = {vm: {"owner": "HV1", "resources": {f"Machine {vm}": usual | changes.get(vm, {})}} for vm in MACHINES}
    cluster = {"release": 2019, "nodes": ["HV1", "HV2", "HV3"], "groups": groups}
    Path("cluster.yaml").write_text(json.dumps({"cluster": cluster}), "utf-8")


def create_suite(**changes):
    write_cluster(**changes)
    table = Path("scenarios/roles.csv")
    table.unlink(missing_ok=True)
    result = CliRunner().invoke(init, ["cluster.yaml", "--suite", "--no-check"], catch_exceptions=False)
    assert result.exit_code == 0, result.output
    return table.read_text("utf-8")


def judge(settings, share=share_parts, order=list):
    tests = list(order(failsim.find_scenarios("scenarios")))
    parts = share(tests)
    return {test.suite_role: judge_test(test, parts.get(test.file), settings, Limits(None, None)) for test in tests}


def summarize(results):
    return {role: (each.passed, each.failures, each.expected_failure) for role, each in results.items()}


@pytest.mark.parametrize("settings", [STRICT, CHECK], ids=["run", "check"])
@pytest.mark.parametrize(
    ("changes", "failing"),
    [
        pytest.param({}, [], id="unchanged"),
        pytest.param({"VM1": PINNED}, ["VM1"], id="first-is-pinned"),
        pytest.param({"VM3": PINNED}, ["VM3"], id="last-is-pinned"),
        pytest.param({"VM2": {"timing": {"resource_online": "170s"}}}, ["VM2"], id="one-is-slow"),
        pytest.param({"VM2": {"parameters": {"FailoverDelay": 30}}}, list(MACHINES), id="warning-about-one"),
    ],
)
def test_verdicts_are_those_of_the_whole_cluster(settings, changes, failing, monkeypatch):
    # Unless the tests accept it, a warning about the file stands for any that only another role causes.
    monkeypatch.setattr("failsim.scenario.suite.expansion.select_warnings", lambda *_: ())
    create_suite()
    write_cluster(**changes)
    results = judge(settings)
    assert summarize(results) == summarize(judge(settings, lambda _: {}))
    assert [role for role, each in results.items() if not each.passed] == failing
    assert [role for role, each in results.items() if not each.is_part] == failing


@pytest.mark.parametrize(
    ("changes", "failing", "checks"),
    [
        pytest.param({}, [], 1, id="unchanged"),
        pytest.param({"VM1": PINNED}, ["VM1"], 2, id="first-is-pinned"),
        pytest.param({"VM2": {"timing": {"resource_online": "170s"}}}, ["VM2"], 2, id="one-is-slow"),
    ],
)
def test_alike_tests_of_a_small_cluster_share_only_their_proof(changes, failing, checks, monkeypatch):
    monkeypatch.setattr("failsim.routes.tests._MAX_SEARCHED_ROLES", 10)
    create_suite()
    write_cluster(**changes)
    results = judge(CHECK, partial(share_results, has_search=True))
    assert summarize(results) == summarize(judge(CHECK, lambda _: {}))
    assert [role for role, each in results.items() if not each.passed] == failing
    assert len({id(each.check) for each in results.values()}) == checks
    assert not any(each.is_part for each in results.values())


@pytest.mark.parametrize("most_roles", [1, 10], ids=["large", "small"])
def test_assumption_that_fails_an_objective_in_another_timing_is_a_doubt_for_each_alike_test(most_roles, monkeypatch):
    monkeypatch.setattr("failsim.routes.tests._MAX_SEARCHED_ROLES", most_roles)
    service = {"type": "Generic Service", "timing": {"resource_online": "5s", "resource_offline": "1s"}}
    groups = {role: {"owner": "N1", "resources": {f"{role}Svc": service}} for role in ("Alpha", "Beta")}
    cluster = {"release": 2019, "nodes": ["N1", "N2"], "groups": groups}
    Path("cluster.yaml").write_text(json.dumps({"cluster": cluster}), "utf-8")
    CliRunner().invoke(init, ["cluster.yaml", "--suite", "--no-check"], catch_exceptions=False)
    with Path("scenarios/roles.csv").open("a", encoding="utf-8") as table:
        table.writelines(f"{role},objective,crash,2min,\n" for role in groups)

    results = judge(RunSettings(), partial(share_results, has_search=True))
    doubts = {role: [note.key for note in each.conclusion.doubts] for role, each in results.items()}
    assert doubts == {"Alpha": ["quorum.model"], "Beta": ["quorum.model"]}


@pytest.mark.sampled(one_in=3)
@pytest.mark.parametrize(
    "changes", [{}, {"VM3": {"timing": {"resource_online": "90s"}}}, {"VM2": PINNED, "VM3": PINNED}]
)
def test_the_table_is_that_of_the_whole_cluster(changes, monkeypatch):
    shared = create_suite(**changes)
    monkeypatch.setattr(suite_parts, "find_own_part", lambda scenario: scenario)
    assert create_suite(**changes) == shared


@pytest.mark.parametrize("change", [{}, PINNED], ids=["passes", "expected-failures"])
def test_alike_tests_need_one_whole_run(change, monkeypatch):
    create_suite(**dict.fromkeys(MACHINES, change))
    sizes, run = [], RunSettings.run
    monkeypatch.setattr(
        RunSettings, "run", lambda self, test: sizes.append(len(test.cluster.groups)) or run(self, test)
    )
    assert [bool(each.expected_failure) for each in judge(STRICT).values()] == [bool(change)] * 3
    assert sorted(sizes) == [1, 1, 1, 3]


def test_one_proof_gives_the_same_reports_in_any_order_and_process():
    def send(tests):
        return pickle.loads(pickle.dumps(share_parts(tests)))

    create_suite()
    here, there = judge(CHECK), judge(CHECK, send, reversed)
    assert there["VM1"].check is there["VM3"].check
    assert [markdown(here[role]) for role in MACHINES] == [markdown(there[role]) for role in MACHINES]


def test_a_report_names_its_part_and_its_token_runs_the_whole_cluster():
    create_suite()
    result = judge(STRICT)["VM2"]
    assert all("This report shows only VM2," in render(result) for render in (page, markdown))
    whole = failsim.replay(result.replay)
    assert (whole.diverged, whole.passed, tuple(whole.outages)) == (None, True, MACHINES)
    assert suite_parts.runs_agree(result, whole)


def test_a_wrong_part_is_no_pass(monkeypatch):
    create_suite()
    healthy = failsim.load("cluster.yaml").cluster
    write_cluster(**dict.fromkeys(MACHINES, PINNED))
    monkeypatch.setattr(
        suite_parts, "find_own_part", lambda test: project(replace(test, cluster=healthy), frozenset({test.suite_role}))
    )
    assert [each.passed for each in judge(STRICT).values()] == [False] * 3


@pytest.mark.parametrize("settings", [STRICT, CHECK], ids=["run", "check"])
@pytest.mark.parametrize("timing", [{}, {"resource_online": "20s"}], ids=["estimated", "stated"])
def test_alike_tests_are_explained_once_with_their_own_names(settings, timing, monkeypatch):
    create_suite(**{vm: {"timing": timing} for vm in MACHINES})
    estimated, estimate = [], runs.estimate_slow_end
    monkeypatch.setattr(
        runs,
        "estimate_slow_end",
        lambda job, *more, **named: estimated.append(job) or estimate(job, *more, **named),
    )
    shared = {role: markdown(each) for role, each in judge(settings, order=reversed).items()}
    assert [job.scenario.suite_role for job in estimated] == ["VM1"]
    assert ("Estimated total downtime of VM3" in shared["VM3"]) is not bool(timing)

    monkeypatch.setattr(suite_parts, "_share_reruns", lambda *_: None)
    assert {role: markdown(each) for role, each in judge(settings).items()} == shared
