"""A history carries what the judge needs besides its events."""

import json

import pytest
from msgspec.structs import replace

import failsim
from failsim.history.jsonl import from_lines, to_lines
from failsim.history.ledger import HistoryError
from failsim.judge.verdict import Verdict
from tests.support.builder import nodes
from tests.support.runs import run_once
from tests.support.saved_histories import assert_saved_verdict_is_equal

KEY = r"HKLM\SOFTWARE\App"
APP = nodes("A", "B", release=2022).checkpoint("G", "App", KEY, Port=80, Server="new").key(KEY, on="B", Server="old")
EDIT = r"Set-ItemProperty HKLM:\SOFTWARE\App Port 81"
STOP, START = "Stop-ClusterResource App", "Start-ClusterResource App"
ON_PASSIVE_NODE = f"Invoke-Command B {{ {EDIT} }}"


def procedure(*lines, **sections):
    return APP.steps({"script": "\n".join(lines)}).expect(changes="survive").having(**sections)


PROCEDURES = {
    "an error": (procedure("throw 'x'"), None),
    "an error before the edit": (procedure("throw 'x'", EDIT), None),
    "an error after the edit": (procedure(EDIT, "throw 'x'"), None),
    "only a message": (procedure("Write-Host x", EDIT), True),
    "a safe edit": (procedure(EDIT), True),
    "an outdated backup": (procedure(rf"reg copy \\B\{KEY} {KEY} /s /f", STOP, START), False),
    "a loss in one case": (procedure(EDIT, rf"if (Test-Path C:\x) {{ {STOP}; {EDIT}1; {START} }}", cases="all"), False),
}


@pytest.mark.quick(one_in=4)
@pytest.mark.parametrize("name", PROCEDURES)
def test_a_saved_or_streamed_procedure_keeps_its_verdict(name):
    draft, passed = PROCEDURES[name]
    scenario = draft.load()
    run = run_once(scenario)
    assert run.passed is passed
    assert_saved_verdict_is_equal(run)
    assert to_lines(failsim.stream(scenario)) == to_lines(run.history)


@pytest.mark.parametrize("name", ["an error", "an error after the edit", "a safe edit"])
def test_an_older_history_does_not_pass_after_an_error(name):
    draft, passed = PROCEDURES[name]
    *events, end = draft.run().history
    lines = to_lines([*events, replace(end, context=None)])
    assert b'"context"' not in lines
    assert Verdict(from_lines(lines)).passed is passed


def test_an_accepted_loss_stays_accepted():
    text = f"# failsim: ignore[wrong-node] on purpose\n{ON_PASSIVE_NODE}"
    run = run_once(failsim.runbook("change.ps1", APP.load(), text=text))
    assert [write.suppressed for write in run.writes] == [True]
    assert_saved_verdict_is_equal(run)


@pytest.mark.parametrize("end", ["", "if errorlevel 1 exit /b"], ids=["the last line", "an exit"])
def test_the_exit_code_of_a_failed_command_is_saved(end):
    text = f"reg add {KEY} /v Port /t REG_DWORD /d 81 /f\nreg query {KEY} /v Missing\n{end}"
    run = run_once(failsim.runbook("change.cmd", APP.load(), text=text))
    assert Verdict(from_lines(to_lines(run.history))).monitor.facts.exit_code == 1
    assert_saved_verdict_is_equal(run)


UNREPORTED = {
    "a command that may fail": procedure(r"net use \\fs\x /user:a hunter2", "if ($LASTEXITCODE) { 'x' }", EDIT),
    "another case": procedure(rf"if (Test-Path C:\x) {{ {EDIT} }} else {{ {EDIT}hunter2 }}", cases="all"),
}


@pytest.mark.parametrize("name", UNREPORTED)
def test_a_command_that_no_report_shows_is_not_saved(name):
    run = UNREPORTED[name].run()
    assert b"hunter2" not in to_lines(run.history)
    assert_saved_verdict_is_equal(run)


def test_a_stated_answer_is_still_known_to_be_used():
    run = procedure(rf"if (Test-Path C:\x) {{ {EDIT} }}", cases={r"condition/Test-Path C:\x/1": "true"}).run()
    assert run.all_warnings == ()
    assert_saved_verdict_is_equal(run)


def test_a_stream_notices_a_copy_from_before_an_edit_without_a_checkpoint():
    moves = [f"Move-ClusterGroup G -Node {node}" for node in "BAB"]
    remove, add = (rf'cluster res App /{verb}checkpoints:"SOFTWARE\App"' for verb in ("remove", "add"))
    lines = *moves[:2], remove, moves[2], ON_PASSIVE_NODE, rf"reg copy \\A\{KEY} \\B\{KEY} /s /f", add
    scenario = APP.steps({"script": "\n".join(lines)}).load()
    streamed = Verdict(tuple(failsim.stream(scenario)))
    assert [warning.code for warning in streamed.all_warnings] == ["unchecked-loss"]
    assert to_lines(streamed.history) == to_lines(run_once(scenario).history)


def test_a_simulation_keeps_its_verdict():
    simulation = failsim.Simulation(APP.load())
    simulation.do(f"reg add {KEY} /v Port /d 81 /f", on="B")
    assert simulation.result().passed is False
    assert_saved_verdict_is_equal(simulation.result())


def test_a_warning_is_saved_without_the_folder_of_its_file(tmp_path, monkeypatch):
    path = tmp_path / "test.yaml"
    path.write_text(APP.cluster(release="2008 R2", quorum={"dynamic": True}).to_yaml(), encoding="utf-8")
    monkeypatch.chdir(tmp_path)
    run = run_once(path)
    assert str(path) in run.all_warnings[0].text
    assert to_lines(run.history) == to_lines(run_once("test.yaml").history)


def with_context(context):
    *lines, last = to_lines(APP.run().history).splitlines(keepends=True)
    return b"".join(lines) + json.dumps(json.loads(last) | {"context": context}).encode() + b"\n"


@pytest.mark.parametrize(
    "context",
    [
        7,
        {"facts": {"stopped": "yes"}},
        {"facts": {"stopped_by": {"$reason": 1}}},
        {"findings": {"uncertainty": 1}},
        {"annotations": [[1, {"type": "doubted", "command": 99, "why": "", "remedy": ""}]]},
    ],
    ids=str,
)
def test_a_damaged_context_is_refused(context):
    with pytest.raises(HistoryError):
        Verdict(from_lines(with_context(context)))
