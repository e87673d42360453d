"""A script that passes loses no change, whatever its unknowns turn out to be."""

from __future__ import annotations

from collections import Counter
from itertools import count, islice
from pathlib import Path

import pytest

from failsim.driver.execution import unlisted_entries
from failsim.history.questions import Question, QuestionKind
from failsim.judge.tracking.monitor import Monitor
from tests import sizes
from tests.differential import stability
from tests.differential.pwsh import require_pwsh
from tests.differential.stability import compare_with_pwsh, list_losses, runs_in_pwsh, sample_runs
from tests.differential.unknowns import FILES, Procedure, generate

MOST_SCRIPTS = 60
"""A disabled question must be noticed within this many scripts that need it."""

GRAMMAR = Path(__file__).with_name("unknowns.txt").read_text(encoding="utf-8")


@pytest.mark.long
def test_no_concrete_version_of_a_passing_script_loses_a_change() -> None:
    results: Counter[tuple[str, bool | None]] = Counter()
    runs = list(sample_runs(map(generate, range(sizes.STABLE_SCRIPTS)), results))
    assert not "\n".join(run.explain("; ".join(lost)) for run in runs if (lost := list_losses(run.verdict)))
    assert sum(results[file, True] for file in FILES.values()) >= sizes.STABLE_SCRIPTS / 3
    assert sum(run.is_complete for run in runs) >= 0.9 * len(runs)


def finds_a_loss(kind: str) -> bool:
    """Whether the property fails for a short script that needs this kind of question and no other."""
    assert f"{{{kind}}}" in GRAMMAR, f"add a {{{kind}}} template to unknowns.txt"  # or the search below never ends
    needing = (each for each in map(generate, count()) if each.kinds == {kind} and len(each.marked.script) < 500)
    return any(list_losses(run.verdict) for run in sample_runs(islice(needing, MOST_SCRIPTS), Counter()))


@pytest.mark.long
@pytest.mark.slow
@pytest.mark.parametrize(
    "kind",
    [each for each in QuestionKind if each not in (QuestionKind.EXISTS, QuestionKind.POLL)],
)
def test_a_disabled_question_is_noticed(kind: QuestionKind, monkeypatch: pytest.MonkeyPatch) -> None:
    record = Monitor.ask
    # A move with a failed start also leads to the branch for a failed resource, and so would hide the bug.
    disabled = {kind, QuestionKind.MOVE} if kind is QuestionKind.STATE else {kind}

    def record_others(monitor: Monitor, question: Question) -> None:
        """The search tries only the default answer of a question that no run reports."""
        if question.kind not in disabled:
            record(monitor, question)

    monkeypatch.setattr(Monitor, "ask", record_others)
    assert finds_a_loss(kind)


def test_unlisted_entries_taken_as_absent_are_noticed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(unlisted_entries, "_may_exist", lambda *_: False)
    assert finds_a_loss(QuestionKind.EXISTS)


@pytest.mark.long
@pytest.mark.slow
def test_unchecked_owners_are_noticed(monkeypatch: pytest.MonkeyPatch) -> None:
    check = stability.check

    def check_stated_owners(procedure: Procedure, *, any_owner: bool) -> bool | None:
        return check(procedure, any_owner=False)

    monkeypatch.setattr(stability, "check", check_stated_owners)
    assert finds_a_loss("owner")


@pytest.mark.long
def test_concrete_versions_make_the_same_changes_in_pwsh() -> None:
    require_pwsh()
    runs = filter(runs_in_pwsh, sample_runs(map(generate, count()), Counter()))
    assert not "\n".join(compare_with_pwsh(list(islice(runs, sizes.STABLE_IN_PWSH))))
