"""A question for the class gives the facts that its answer depends on, in the terminal and on the page."""

import io
import re

import pytest
from rich.console import Console

import failsim
from failsim.report.console.exercise import show_exercise
from failsim.report.page import page
from tests.library import ROOT, scenario, verdict_of
from tests.support.runs import run_once


def ask(verdict):
    out = io.StringIO()
    show_exercise(verdict, Console(file=out, width=80))
    return " ".join(out.getvalue().split())


def test_a_question_states_a_policy_that_windows_does_not_have():
    assert "The policy is 'merge', which Windows does not have" in ask(verdict_of("merge-conflict"))
    assert "The policy is 'quarantine'" in ask(run_once(scenario("offline-edit"), policy="quarantine"))
    assert "policy" not in ask(verdict_of("offline-edit"))


def test_a_question_shows_the_log_entries_and_the_wrong_clock():
    question = ask(verdict_of("two-event-logs"))
    assert re.findall(r"(\S+) (NODE\d) \S+ 1069", question) == [("00:04:01", "NODE1"), ("00:06:05", "NODE2")]
    assert re.findall(r"The clock of .*?\.", question) == ["The clock of NODE2 is 300 s ahead."]


def test_a_question_hides_output_that_gives_the_answer_away():
    text = (ROOT / "scenarios" / "01-edit-while-offline.yaml").read_text(encoding="utf-8").partition("expect:")[0]
    text += r"  - {at: 1min, on: NODE1, do: 'reg query HKLM\SOFTWARE\Contoso\Spooler'}"
    assert "Output" not in ask(run_once(failsim.loads(text)))


@pytest.mark.long
@pytest.mark.slow
def test_a_question_page_gives_the_same_facts(opened):
    for name, fact in (("merge-conflict", "The policy is 'merge'"), ("two-event-logs", "00:06:05 NODE2")):
        assert fact in opened(page(verdict_of(name), guess=True)).locator(".question").inner_text()


def test_the_scenarios_of_the_lesson_plan_simulate_a_current_release():
    plan = (ROOT / "sim" / "docs" / "how-to" / "lesson-plan.md").read_text(encoding="utf-8")
    names = re.findall(r"`([\w-]+)`", plan.partition("Good examples")[2].partition(".")[0])
    assert {verdict_of(name).begin.release for name in names} == {"2022"}
    notes = [note for name in names for note in verdict_of(name).scenario_notes]
    assert all(note.is_assumption and not note.brief for note in notes)  # a page would open with them
