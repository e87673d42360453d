"""A history carries what the judge needs besides its events."""

import json

import pytest
from msgspec.structs import replace

import failsim
from failsim.history.jsonl import from_lines, to_lines
from failsim.history.ledger import HistoryError
from failsim.judge.verdict import Verdict
from tests.support.builder import nodes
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
    "a safe edit": (procedure(EDIT), True),
    "an outdated backup": (procedure(rf"reg copy \\B\{KEY} {KEY} /s /f", STOP, START), False),
    "a loss in one case": (procedure(EDIT, rf"if (Test-Path C:\x) {{ {STOP}; {EDIT}1; {START} }}", cases="all"), False),
}


@pytest.mark.parametrize("name", PROCEDURES)
def test_a_saved_or_streamed_procedure_keeps_its_verdict(name):
    draft, passed = PROCEDURES[name]
    scenario = draft.load()
    run = failsim.run(scenario)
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
    run = failsim.run(failsim.runbook("change.ps1", APP.load(), text=text))
    assert [write.suppressed for write in run.writes] == [True]
    assert_saved_verdict_is_equal(run)


def test_a_simulation_keeps_its_verdict():
    simulation = failsim.Simulation(APP.load())
    simulation.do(f"reg add {KEY} /v Port /d 81 /f", on="B")
    assert simulation.result().passed is False
    assert_saved_verdict_is_equal(simulation.result())


def test_a_warning_is_saved_without_the_folder_of_its_file(tmp_path, monkeypatch):
    path = tmp_path / "test.yaml"
    path.write_text(APP.cluster(release="2008 R2", quorum={"dynamic": True}).to_yaml(), encoding="utf-8")
    monkeypatch.chdir(tmp_path)
    run = failsim.run(path)
    assert str(path) in run.all_warnings[0].text
    assert to_lines(run.history) == to_lines(failsim.run("test.yaml").history)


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


def test_the_released_attributes_of_a_ledger_still_work():
    monitor = procedure("throw 'x'").run().monitor
    assert (monitor.stopped, monitor.step_count) == (True, 1)
    monitor.stopped = False
    assert monitor.facts.stopped is False
