"""A suite in `failsim report` and `check`: progress, workers, the time limit, and expected failures."""

import json
import os
import signal
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from failsim.cli import options
from failsim.explore.runs.executors import run_tasks
from failsim.gate import suite
from failsim.limits import time_limit
from failsim.scenario import discovery
from failsim.scenario.loader import load_variants
from tests.support.suite_project import (
    CLUSTER,
    CRASH,
    ENDLESS,
    ENVIRONMENT,
    FAILS,
    HEADLINE,
    MARK,
    PASSES,
    REPORT_CHECK,
    call,
    project,  # noqa: F401 - a fixture
    read_junit,
    save,
)


def test_the_log_has_a_line_for_a_pass_and_the_cause_of_a_failure():
    save(a=PASSES, b=FAILS)
    result, verbose = call("report suite --strict"), call("report suite --strict --verbose --out failsim-reports")
    lines = result.stderr.splitlines()
    last = f"FAIL: 1 of 2 scenarios failed; 1 passed; 1 proved for every timing. First failure: {HEADLINE}.\n"
    assert (result.exit_code, result.stdout, verbose.stderr.endswith(last)) == (1, last, True)
    assert lines[:2] == [f"[1/2] {Path('suite/a.yaml')}: PASS", f"[2/2] {Path('suite/b.yaml')}: FAIL"]
    assert ("For the full timeline" in result.stderr, "For the full timeline" in verbose.stderr) == (False, True)
    assert not list(Path("failsim-reports").glob("*.png"))


@pytest.mark.long
@pytest.mark.slow
def test_every_report_has_the_same_headline():
    save(a=FAILS)
    for command in "run", "check":
        lines = call(f"{command} suite/a.yaml").stdout.splitlines()
        assert lines[-1].startswith(f"FAIL: {HEADLINE}")
    call("report suite")
    assert f'message="{HEADLINE}"' in Path("failsim-reports/junit.xml").read_text("utf-8")
    assert f"<h2>FAIL: {HEADLINE}.</h2>" in Path("failsim-reports/a.html").read_text("utf-8")


@pytest.mark.long
@pytest.mark.slow
def test_the_cause_of_each_failure_is_wrapped(monkeypatch):
    monkeypatch.setenv("COLUMNS", "60")
    slow = CRASH + "expect: {roles: {Shop: {max_downtime: 5s}}}\n"
    save(a=slow, b=FAILS, c=slow)
    lines = call("report suite --verbose").stderr.splitlines()
    assert sum(line.startswith("    N1 crashed at 0 s, then") for line in lines) == 3
    assert max(map(len, lines[:-1])) <= 60


def test_junit_names_are_unique():
    save("lab", a=PASSES, b=PASSES)
    save("production", a=FAILS)
    assert call("report lab production lab/a.yaml --jobs 1").exit_code == 1
    assert read_junit() == {"lab/a.yaml": [], "b": [], "production/a.yaml": ["failure"], "lab/a.yaml-2": []}


def test_an_invalid_file_is_an_error_in_the_reports_of_the_others():
    save(a=PASSES, typo=PASSES.replace("crash", "crsh"))
    assert call("report suite").exit_code == 2
    assert read_junit() == {"a": [], "typo": ["error"]}
    assert "crsh" in Path("failsim-reports/index.html").read_text("utf-8")


def test_an_error_in_the_cluster_file_is_printed_once_and_replaces_a_green_report():
    save(a=PASSES, b=PASSES)
    assert call("report suite").exit_code == 0
    Path("cluster.yaml").write_text(CLUSTER.replace("release", "relase"), "utf-8")
    result = call("report suite")
    assert (result.exit_code, result.stderr.count("relase")) == (2, 1)
    assert read_junit() == {"a": ["error"], "b": ["error"]}


@pytest.mark.parametrize("command", ["run", "check", "sweep --seeds 2 --jobs 1", "report --jobs 1 --format junit"])
def test_an_expected_failure_is_shown_but_does_not_fail(command):
    save(known=FAILS + MARK, repaired=PASSES + MARK)
    several = call(f"{command} suite")
    text = " ".join(several.output.split())
    hints = 0 if command.startswith("sweep") else 1  # only a proof shows that a failure is gone
    assert (several.exit_code, text.count("N1 has no spare")) == (0, 1)
    assert text.count("remove its 'expected_failure'") == hints
    assert "PASS: 1 of 2 scenarios passed; 1 expected failure" in text.rpartition(". ")[2]

    alone = call(f"{command} suite/known.yaml")
    assert (alone.exit_code, "This failure is expected: N1 has no spare" in alone.output) == (0, True)
    assert "N1 crashed" in " ".join(alone.output.split()) or command.startswith(("check", "sweep"))

    save(other=FAILS)
    assert call(f"{command} suite").exit_code == 1


def test_an_expected_failure_in_the_reports():
    rejected = PASSES.replace("}]", "}, {at: 90s, on: N2, do: reg delete HKLM\\SOFTWARE\\Missing /f}]", 1)
    save(known=FAILS + MARK, warns=rejected + MARK)
    assert call("report suite --strict").exit_code == 0
    assert read_junit() == {"known": ["skipped"], "warns": ["skipped"]}
    for name in ("junit.xml", "known.md", "index.html"):
        assert "N1 has no spare" in Path("failsim-reports", name).read_text("utf-8")
    assert "2 expected failures" in Path("failsim-reports/index.html").read_text("utf-8")


@pytest.mark.slow
@pytest.mark.parametrize("command", ["check", "report --check --format junit"])
def test_a_mark_does_not_excuse_an_inconclusive_result(command):
    save(a=ENDLESS + MARK)
    assert call(f"{command} suite --at-most 1").exit_code == 3


@pytest.mark.long
@pytest.mark.slow
def test_pytest_has_the_same_marks_and_limits():
    save(a=FAILS + MARK, b=PASSES + MARK, c=ENDLESS + MARK, d=PASSES)
    words = [sys.executable, "-m", "pytest", "suite", "--failsim-check", "-ofailsim_within=5s", "-v"]
    out = subprocess.run(words, env=ENVIRONMENT, capture_output=True, text=True, check=False).stdout
    assert "1 xfailed" in out
    for text in ("EXPECTED FAILURE - N1 has no spare", "remove its 'expected_failure'", "--within 5s was reached"):
        assert text in out


@pytest.mark.long
@pytest.mark.slow
def test_workers_write_the_same_files():
    save(a=PASSES, b=FAILS, c=FAILS + MARK)
    for jobs in "12":
        assert call(f"report suite --check --jobs {jobs} --out {jobs}").exit_code == 1
    one, two = ({path.name: path.read_bytes() for path in Path(jobs).iterdir()} for jobs in "12")
    assert one == two
    assert len(one) == 12


@pytest.fixture
def clock(monkeypatch):
    """A clock that only a test advances. It needs all tests to run in this process."""
    clock = SimpleNamespace(now=0, monotonic=lambda: clock.now, time=lambda: clock.now)
    for module in suite, time_limit:
        monkeypatch.setattr(module, "time", clock)
    monkeypatch.setattr(suite, "run_tasks", lambda tasks, *_, at_once, **options: run_tasks(tasks, 1, **options))
    return clock


def test_every_test_runs_once_before_any_proof_and_none_is_restarted(monkeypatch, clock):
    judge, render, proofs, rendered = suite.judge_test, suite.render_run, [], []

    def judge_slowly(scenario, part, settings, *others):
        if not settings.unchecked:
            proofs.append(Path(scenario.file).stem)
            clock.now += 35
        return judge(scenario, part, settings, *others)

    monkeypatch.setattr(suite, "judge_test", judge_slowly)
    monkeypatch.setattr(
        suite,
        "render_run",
        lambda run, name, *more, **options: rendered.append(name) or render(run, name, *more, **options),
    )
    save(a=PASSES, b=ENDLESS, c=PASSES, z=FAILS)
    result = call("report suite --check --within 60s --format junit")
    assert (result.exit_code, proofs, rendered) == (1, ["a", "b"], ["z", "a", "b"])
    for line in "a.yaml: PASS", "b.yaml: INCONCLUSIVE", "c.yaml: INCONCLUSIVE: no unexpected failure", "z.yaml: FAIL":
        assert result.stderr.count(line) == 1


def save_known_failure(outages):
    """Save a test with a failure that its table lists, and with up to two outages."""
    test = CRASH + "table: roles.csv\nfor_each: cluster\nmay: [{fault: fail, resource: Till, at_most: 1}]\n"
    save(a=PASSES, b=test + f"expect: {{nodes: {{N1: Up}}, roles: {{Shop: {{max_outages: {outages}}}}}}}\n")
    Path("suite/roles.csv").write_text("role,kind,item,value\n,fails,b,nodes: N1\n", "utf-8")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("command", "outages", "limit", "code"),
    [
        (REPORT_CHECK, 2, "", 0),
        (REPORT_CHECK, 1, "", 1),
        (REPORT_CHECK, 2, "--at-most 2", 3),
        pytest.param("check", 2, "", 0, marks=pytest.mark.long),
        ("check", 1, "", 1),
        ("check", 2, "--at-most 2", 3),
    ],
)
def test_a_known_failure_needs_a_finished_check(command, outages, limit, code):
    save_known_failure(outages)
    result = call(f"{command} suite/b.yaml {limit}")
    assert (result.exit_code, "only expected failures were found" in result.stderr) == (code, code == 3)
    assert "ran out of time" not in result.stderr


@pytest.mark.parametrize(
    ("flag", "other", "code", "hints"), [("", PASSES, 0, 1), ("--no-check", PASSES, 0, 0), ("", FAILS, 1, 1)]
)
def test_only_a_proven_improvement_is_to_be_accepted(flag, other, code, hints):
    save_known_failure(2)
    save(a=other, b=PASSES + "table: roles.csv\nfor_each: cluster\n")
    result = call(f"report suite {flag} --jobs 1 --format junit")
    assert (result.exit_code, result.stdout.count("Expected failures no longer occur")) == (code, hints)
    assert ("To protect this" in result.stdout) == (code == 0 and hints == 1)


def test_a_known_failure_whose_check_never_starts_is_inconclusive(monkeypatch, clock):
    judge = suite.judge_test

    def judge_slowly(scenario, part, settings, *others):
        result = judge(scenario, part, settings, *others)
        clock.now += 0 if settings.unchecked else 60
        return result

    monkeypatch.setattr(suite, "judge_test", judge_slowly)
    save_known_failure(1)
    result = call("report suite --check --within 60s --jobs 1 --format junit")
    assert (result.exit_code, "a.yaml: PASS" in result.stderr) == (3, True)
    assert "b.yaml::cluster: INCONCLUSIVE: only expected failures were found" in result.stderr
    assert " ".join(result.stdout.split()).count("Raise --within, or give each test a smaller --budget") == 1


@pytest.mark.long
@pytest.mark.slow
def test_check_has_one_time_limit_for_all_files():
    save(a=PASSES, b=ENDLESS)
    result = call("check suite --within 5s --json")
    quick, slow = json.loads(result.stdout)
    assert (result.exit_code, slow["passed"], quick["passed"]) == (3, None, True)
    assert "--within 5s was reached" in " ".join(slow["left"])


@pytest.mark.parametrize("command", ["check", "report"])
def test_tests_that_did_not_run_are_inconclusive(command):
    save(a=PASSES, b=PASSES)
    result = call(f"{command} suite --within 0s")
    assert (result.exit_code, result.stderr.count(", because --within 0s was reached")) == (3, 2)


@pytest.mark.slow
def test_the_limit_stops_a_run_that_does_not_end():
    restarts = "failure_rates: [{fault: crash, node: N2, mtbf: 10h, repair: 5min}]\nuntil: 3650d\n"
    save(a=PASSES, b=PASSES.replace("steps", "# steps") + restarts)
    assert call("report suite --seed 1 --jobs 1 --within 4s --format junit").exit_code == 3
    assert read_junit() == {"a": [], "b": ["error"]}


@pytest.mark.slow
@pytest.mark.skipif(os.name == "nt", reason="sends a POSIX signal")
@pytest.mark.parametrize(
    ("stop", "jobs"), [(signal.SIGINT, "1"), pytest.param(signal.SIGTERM, "2", marks=pytest.mark.long)]
)
def test_an_interrupted_suite_keeps_the_finished_reports(stop, jobs):
    save(a=PASSES, b=ENDLESS)
    words = [sys.executable, "-m", "failsim", "report", "suite", "--check", "--jobs", jobs]

    def accept_interrupts():  # a background job inherits that they are ignored
        signal.signal(signal.SIGINT, signal.SIG_DFL)

    with subprocess.Popen(words, env=ENVIRONMENT, stderr=subprocess.PIPE, preexec_fn=accept_interrupts) as process:  # noqa: PLW1509
        try:
            assert b"a.yaml: PASS" in process.stderr.readline()
            process.send_signal(stop)
            assert process.wait(30) == 130
        finally:
            process.kill()
    assert read_junit() == {"a": [], "b": ["error"]}
    assert Path("failsim-reports/a.html").exists()


@pytest.mark.parametrize("command", ["run", "check", "report --jobs 1 --format junit"])
def test_a_file_without_variants_has_no_tests(command, monkeypatch):
    save(a=PASSES, none=PASSES + "for_each: role\n")
    for module in (options, discovery):
        monkeypatch.setattr(module, "load_variants", lambda name, **_: [] if "none" in name else load_variants(name))
    result = call(f"{command} suite")
    assert (result.exit_code, "none.yaml" in result.output) == (0, False)
    result = call(f"{command} suite/none.yaml")
    assert (result.exit_code, "no tests" in result.stderr) == (2, True)


def test_a_long_check_says_that_it_is_still_running(monkeypatch):
    save(a=PASSES)
    monkeypatch.setattr("failsim.report.console.progress.LOG_INTERVAL", 1e-6)
    assert "a.yaml: still checking after" in call("report suite --check --format junit").stderr


def test_a_check_makes_only_the_searches_that_its_report_shows(monkeypatch):
    save(edit=CRASH + "table: roles.csv\nfor_each: cluster\nexpect: {anomalies: []}\n")  # a generated test's name
    Path("suite/roles.csv").write_text("role,kind,item,value\n", "utf-8")
    monkeypatch.setattr("failsim.explore.check.run_availability_search", Mock(side_effect=AssertionError))
    assert call("report suite --check --format junit").exit_code == 0
