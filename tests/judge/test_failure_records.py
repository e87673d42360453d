"""A failure keeps its record wherever it goes, and its stored forms stay as they were released."""

import json

import pytest
from msgspec.structs import replace

import failsim
from failsim.history.fates import Cause, Fate
from failsim.history.jsonl import from_lines, to_lines
from failsim.judge.failures.failure import Failure, Subject
from failsim.judge.failures.failure_wording import Found, Wanted
from failsim.judge.failures.stored_failures import name_failure, read_line
from failsim.judge.failures.uncertainty import AllCases, Uncertainty
from failsim.judge.loss_windows.loss_window import may_be_unavoidable
from failsim.judge.verdict import Verdict
from failsim.report.last_line import count_expectations
from failsim.routes.known_failures import find_excuse
from tests.support.failure_kinds import FAILING


def lose(cause: Cause, label: str = "edit") -> Failure:
    return Failure.of(Subject.WRITES, label, Wanted.VALUE, Found.FATE, expected=("kept",), fate=Fate.LOST, cause=cause)


@pytest.mark.parametrize("kind", FAILING)
def test_stored_forms(kind):
    draft, names = FAILING[kind]
    result = draft.run().as_strict()
    assert list(map(name_failure, result.failure_records)) == names

    # Plain text, as in a sweep folder, gives the same names and loses no words.
    read = tuple(map(read_line, result.failures))
    assert list(map(name_failure, read)) == names
    assert tuple(map(str, read)) == result.failures

    # A saved history has the failures of other cases as text, and they must count as the same expectations.
    cases = AllCases(count=2, complete=True, questions=(), answers={}, account=(), more_failures=result.failure_records)
    result.add_findings(uncertainty=Uncertainty(cases=cases))
    saved = to_lines(result.history)
    findings = json.loads(saved.splitlines()[-1])["context"]["findings"]
    assert tuple(findings["uncertainty"]["cases"]["more_failures"]) == tuple(map(str, cases.more_failures))
    loaded = Verdict(from_lines(saved)).uncertainty.cases.more_failures
    assert [failure.key for failure in loaded] == [failure.key for failure in cases.more_failures]


@pytest.mark.parametrize(("cause", "expected"), [(Cause.UNSAVED, True), (Cause.WRONG_NODE, False)])
def test_plain_text_keeps_the_decision_on_a_loss(cause, expected):
    assert may_be_unavoidable(lose(cause)) is may_be_unavoidable(read_line(str(lose(cause)))) is expected


def test_runs_that_fail_alike_share_a_record_whichever_write_it_is():
    failures = lose(Cause.UNSAVED), replace(lose(Cause.UNSAVED), write=7), lose(Cause.WRONG_NODE)
    shared = dict.fromkeys(failure.shared for failure in failures)
    assert [failure.cause for failure in shared] == [Cause.UNSAVED, Cause.WRONG_NODE]


def test_labels_with_a_colon_are_separate_expectations():
    assert count_expectations(lose(Cause.UNSAVED, label) for label in ("web: port", "web: host")) == 2


@pytest.mark.parametrize("kind", ["unfinished steps", "rejected command"])
def test_the_runs_in_which_a_failure_occurs_are_not_part_of_its_name(kind):
    draft, names = FAILING[kind]
    scenario = draft.load()
    lines = failsim.sweep(scenario, seeds=2, jobs=1).failure_records
    assert find_excuse(replace(scenario, known_failures=tuple(names)), lines) == "the suite's table lists it"
    assert find_excuse(replace(scenario, known_failures=tuple(names[1:])), lines) == ""


@pytest.mark.slow
def test_a_resumed_sweep_has_its_records(tmp_path):
    scenario = FAILING["fate"][0].load()
    first, resumed = (failsim.sweep(scenario, seeds=2, jobs=1, out=tmp_path) for _ in range(2))
    assert list(first.failing) == list(resumed.failing) == [lose(Cause.OFFLINE_EDIT)]
