"""Reports select and shorten notes by their parts, whatever their wording."""

import json

import pytest
from msgspec.structs import asdict, replace

import failsim
from failsim.history.notes import ScenarioNote, make_assumption, make_step_warning, select_warnings
from failsim.judge.findings.warnings import REJECTED_STEP_ADVICE, list_unchecked_losses
from failsim.judge.result import Standard
from failsim.report.result_summary import Summary, add_summary, get_summary, summarize_run
from failsim.syntax.reason import with_arguments
from tests.support.builder import fault, nodes
from tests.support.scrambled_notes import scramble, scramble_notes

APP = nodes("N1", "N2", release=2022).checkpoint("App", "Service", r"SOFTWARE\App", Port="1")
REJECTED = r"reg delete HKLM\SOFTWARE\App /v Missing /f"

WARNINGS = {
    "a rejected command": APP.steps(REJECTED),
    "an uncaught error": APP.steps({"script": "throw 'Bad. If so, stop.'", "shell": "powershell"}),
    "an exit code": APP.steps({"script": "exit 2", "shell": "powershell"}),
    "an ineffective fault": APP.steps(fault("crash", "N2"), fault("crash", "N2")),
}


@pytest.fixture(params=["worded", "scrambled"])
def word(request, monkeypatch):
    """Return what becomes of a line."""
    if request.param == "worded":
        return str
    scramble_notes(monkeypatch)
    return scramble


def test_errors_are_merged_and_only_the_last_warning_has_the_advice(word):
    warnings = [
        make_step_warning("rejected", step, "it gave", error=error, advice=REJECTED_STEP_ADVICE)
        for step, error in ((1, "A"), (1, "B"), (2, "A"))
    ]
    assert Summary().with_notes(warnings).list_notes() == [
        word("Warning: step 1: it gave A or B."),
        word(f"Warning: step 2: it gave A. {REJECTED_STEP_ADVICE}"),
    ]


@pytest.mark.usefixtures("word")
def test_the_summary_of_a_search_keeps_the_records_out_of_its_json():
    checked = failsim.check(APP.steps(REJECTED, REJECTED).load()).held_to(Standard.EXPECTATIONS)
    document = add_summary(checked.to_json(), checked, checked.scenario)
    shown = get_summary(document).select_notes().values()
    assert [note.parts.advice for note in shown if note.is_warning] == ["", REJECTED_STEP_ADVICE]
    assert "'record'" not in str(document)


@pytest.mark.parametrize("draft", WARNINGS.values(), ids=WARNINGS)
def test_a_stored_warning_is_shortened_like_a_new_one(draft):
    (new,) = draft.run().all_warnings
    stored = ScenarioNote(**new.to_json())
    assert stored.with_parts(advice="").text == new.with_parts(advice="").text != new.text
    assert stored.parts.describe(brief=True) == new.parts.describe(brief=True)
    assert [note.record for note in select_warnings(stored, new)] == [new.record]


def test_a_program_can_compare_change_and_encode_a_note_without_knowing_its_record():
    note = make_step_warning("rejected", 1, "it failed.")
    built = ScenarioNote("rejected", "step 1", 0, "Warning: step 1: it failed.")
    assert {note, built} == {built}
    assert (note != built, note != replace(note, line=2)) == (False, True)
    assert replace(note, text="Warning: other").message == "other"
    assert ScenarioNote(**json.loads(json.dumps(asdict(note)))).message == "step 1: it failed."


def test_a_message_that_looks_like_advice_is_kept_after_a_failure():
    message = "No port. If that is intended, pass -Force."
    draft = APP.steps({"script": f"throw '{message}'", "shell": "powershell"}).expect(roles={"App": {"online": False}})
    (warning,) = summarize_run(draft.run()).warnings
    assert warning.text == f"Warning: step 1: an error on line 1 stops the script: {message}"


LOSSES = {
    "lost": (with_arguments("not rejected", fate="lost"), 1),
    "rejected": (with_arguments("nonsense", fate="rejected"), 0),
    "stored as lost": ("a change by step 1 is lost (unsaved)", 1),
    "stored as rejected": ("a change by step 1 is rejected", 0),
}


@pytest.mark.parametrize(("loss", "warnings"), LOSSES.values(), ids=LOSSES)
def test_the_fate_decides_whether_an_unlabeled_change_is_an_unchecked_loss(loss, warnings):
    assert len(list(list_unchecked_losses(APP.load().expect, {}, [loss]))) == warnings


@pytest.mark.parametrize("name", ["N2", "release2"])
def test_the_name_of_a_node_does_not_hide_that_chance_decides(name):
    draft = nodes("N1", name, release=2022, quorum={"model": "NodeAndDiskMajority"}).resource("App", "Service")
    run = draft.steps(fault("partition", between=[["N1"], [name]])).expect(resources={"Service": {"on": "N1"}}).run()
    run.deciding = (make_assumption("release", "the cluster runs Server 2022."),)
    assert any(f"{name} holds the witness" in note.text for note in summarize_run(run).shown)
