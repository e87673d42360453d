"""A failure keeps its record wherever it goes, and its stored forms stay as they were released."""

import pickle

import msgspec
import pytest
from msgspec.structs import replace

import failsim
from failsim.history.fates import Cause, Fate
from failsim.judge.failures.failure import Failure, Subject
from failsim.judge.failures.failure_wording import Found, Wanted
from failsim.judge.failures.stored_failures import get_failure, name_failure
from failsim.judge.failures.uncertainty import AllCases
from failsim.judge.loss_windows.loss_window import may_be_unavoidable
from failsim.report.last_line import count_expectations
from failsim.routes.known_failures import find_excuse
from tests.support.failure_kinds import FAILING


def lose(cause: Cause, label: str = "edit") -> Failure:
    return Failure.of(Subject.WRITES, label, Wanted.VALUE, Found.FATE, expected=("kept",), fate=Fate.LOST, cause=cause)


@pytest.mark.parametrize("kind", FAILING)
def test_stored_forms(kind):
    draft, names = FAILING[kind]
    result = draft.run().as_strict()
    assert list(map(name_failure, result.failure_lines)) == names

    # Plain text, as in a sweep folder, gives the same names and loses no words.
    assert list(map(name_failure, result.failures)) == names
    assert tuple(str(get_failure(line)) for line in result.failures) == result.failures

    cases = AllCases(count=2, complete=True, questions=(), answers={}, account=(), more_failures=())
    cases = replace(cases, more_failures=result.failure_lines)
    assert msgspec.json.decode(msgspec.json.encode(cases, enc_hook=str), type=AllCases) == cases

    # A saved history has the failures of other cases as text, and they must count as the same expectations.
    assert [get_failure(line).key for line in result.failures] == [line.key for line in result.failure_lines]


@pytest.mark.parametrize("kind", FAILING)
def test_the_released_arguments_give_the_same_line_and_key(kind):
    for failure in FAILING[kind][0].run().failed:
        released = Failure(*msgspec.structs.astuple(failure)[:7])
        assert (str(released), released.key) == (str(failure), failure.key)
        assert name_failure(str(released)) == name_failure(str(failure))
        assert str(replace(released, name="other")) != str(failure)


@pytest.mark.parametrize(("cause", "expected"), [(Cause.UNSAVED, True), (Cause.WRONG_NODE, False)])
def test_plain_text_keeps_the_decision_on_a_loss(cause, expected):
    line = str(lose(cause))
    assert may_be_unavoidable(line) is may_be_unavoidable(str(line)) is expected


def test_lines_are_told_apart_by_their_records_also_in_a_worker(monkeypatch):
    monkeypatch.setattr("failsim.judge.failures.failure.word_line", lambda _: "same")
    failures = lose(Cause.UNSAVED), replace(lose(Cause.UNSAVED), write=7), lose(Cause.WRONG_NODE)
    lines = pickle.loads(pickle.dumps(dict.fromkeys(map(str, failures))))
    assert [get_failure(line).cause for line in lines] == [Cause.UNSAVED, Cause.WRONG_NODE]
    assert "same" in lines


def test_labels_with_a_colon_are_separate_expectations():
    assert count_expectations(str(lose(Cause.UNSAVED, label)) for label in ("web: port", "web: host")) == 2


@pytest.mark.parametrize("kind", ["unfinished steps", "rejected command"])
def test_the_runs_in_which_a_failure_occurs_are_not_part_of_its_name(kind):
    draft, names = FAILING[kind]
    scenario = draft.load()
    lines = failsim.sweep(scenario, seeds=2, jobs=1).failure_lines
    assert find_excuse(replace(scenario, known_failures=tuple(names)), lines) == "the suite's table lists it"
    assert find_excuse(replace(scenario, known_failures=tuple(names[1:])), lines) == ""


@pytest.mark.slow
def test_a_resumed_sweep_has_its_records(tmp_path):
    scenario = FAILING["fate"][0].load()
    first, resumed = (failsim.sweep(scenario, seeds=2, jobs=1, out=tmp_path) for _ in range(2))
    assert list(first.failed) == list(resumed.failed) == [lose(Cause.OFFLINE_EDIT)]
