"""`--strict`, and the timings that `report` tries."""

import errno
import pickle
import re
import time
from pathlib import Path
from types import SimpleNamespace
from xml.etree import ElementTree

import pytest

from failsim import ScenarioError, api
from failsim.gate import suite
from failsim.limits import memory_limit
from failsim.routes.tests import RunSettings
from tests.support.command_line import called

SCENARIO = """\
cluster: {release: 2022, nodes: [N1, N2], groups: {Shop: {resources: {Till: {}}}}}
expect: {roles: {Shop: {max_failovers: 0}}}
"""
REPORT = "report --out out --format markdown --format junit --format page"


@pytest.fixture
def call(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)

    def call(command, more):
        Path("a.yaml").write_text(SCENARIO + more, encoding="utf-8")
        code, out, err = called(capsys, *command.split(), "a.yaml")
        return code, " ".join((out + err).split())

    return call


def is_in_every_report(text):
    return all(text in Path("out", name).read_text("utf-8") for name in ("a.md", "a.html", "junit.xml"))


@pytest.mark.parametrize("command", ["run", "check", "sweep --seeds 2 --jobs 1", REPORT, f"{REPORT} --check"])
def test_strict_fails_on_a_warning_that_is_otherwise_a_doubt(call, command):
    ineffective = "steps: [{fault: boot, node: N2}]"
    assert call(command, ineffective)[0] == 3
    assert call(f"{command} --strict", ineffective)[0] == 1
    assert call(f"{command} --strict", "steps: [{wait: 1s}]")[0] == 0


@pytest.mark.slow
def test_a_report_says_which_timings_it_tried(call):
    optional = "steps: [{wait: 1min}]\nmay: [{fault: crash, node: N1}]"
    code, text = call(f"{REPORT} --no-check", optional)
    assert (code, "only one timing" in text, is_in_every_report("Only one timing")) == (0, True, True)
    assert call(REPORT, optional)[0] == 1
    assert is_in_every_report("shows a timing that fails")


def test_an_incomplete_check_is_no_pass_in_any_report(call):
    code, text = call(f"{REPORT} --check --at-most 1", "steps: [{wait: 1min}]\nmay: [{fault: crash, node: N2}]")
    assert (code, "the check is incomplete" in text, is_in_every_report("the check is incomplete")) == (3, True, True)
    assert re.search("the check is incomplete: [^:]*--at-most 1 was reached", text)


@pytest.mark.parametrize(("receiver", "elapsed"), [("here", 1005), ("elsewhere", 5)])
def test_a_worker_on_another_computer_does_not_compare_clocks(monkeypatch, receiver, elapsed):
    monkeypatch.setattr(suite, "gethostname", lambda: "here")
    sent = pickle.dumps(suite._StartTime(time.time() - 5))
    later = time.time() + 1000
    monkeypatch.setattr(suite, "gethostname", lambda: receiver)
    monkeypatch.setattr(suite, "time", SimpleNamespace(time=lambda: later))
    assert later - pickle.loads(sent) == pytest.approx(elapsed, abs=100)


def test_the_memory_of_a_shared_worker_counts_from_the_start_of_a_task(monkeypatch):
    monkeypatch.setattr(memory_limit, "_measure", lambda _: 8 * 2**30)
    reasons = []
    monkeypatch.setattr(
        suite, "_run_test", lambda _test, _forms, _settings, limits: reasons.append(limits._memory_reason())
    )
    for is_shared in (True, False):
        suite._run_tests(
            [SimpleNamespace(number=0)], RunSettings(), forms=(), within=None, started=0, is_shared=is_shared
        )
    assert [bool(reason) for reason in reasons] == [False, True]


@pytest.mark.parametrize("key", ["roles", "Groups"])
def test_too_many_roles_are_refused_in_one_line(monkeypatch, key):
    monkeypatch.setattr("failsim.scenario.spelling.MAX_ROLES", 2)
    with pytest.raises(ScenarioError, match="the cluster has 3 roles; failsim simulates at most 2"):
        api.loads(f"cluster: {{nodes: [A, B], {key}: {{P: {{}}, Q: {{}}, R: {{}}}}}}")


def test_junit_has_a_case_for_the_expectations_in_steps(call):
    assert call(REPORT, "steps: [{expect: {roles: {Shop: {node: N2}}}}]")[0] == 1
    failed = ElementTree.parse("out/junit.xml").iterfind(".//testcase[failure]")
    assert [case.get("name") for case in failed] == ["expectations in steps"]


def test_a_system_limit_is_not_blamed_on_standard_output(call, monkeypatch):
    def exhausted(*_, **__):
        raise OSError(errno.EMFILE, "Too many open files")

    monkeypatch.setattr(api, "sweep", exhausted)
    code, text = call("sweep --seeds 2", "")
    assert (code, text.partition(";")[0]) == (2, "failsim: operating system error: Too many open files")
