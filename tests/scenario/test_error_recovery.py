"""A scenario's errors are reported together, and none follows from another."""

import pickle
from itertools import combinations

import pytest

from failsim.scenario.loader import load_dictionary, loads
from failsim.scenario.model import FaultKind
from failsim.syntax.yaml_document import ScenarioError
from tests.scenario.malformed import BASE

MISTAKES = [
    ("/offline", "/ofline"),
    ("as: edit", "tagged: edit"),
    ("node: NODE1", "node: NODE7"),
    ("until: 10min", "until: 600"),
    ("{Spooler: Online}", "{Spoler: Online}"),
]


def error_of(*mistakes: tuple[str, str]) -> ScenarioError:
    text = BASE
    for old, new in mistakes:
        text = text.replace(old, new)
    with pytest.raises(ScenarioError) as caught:
        loads(text, file="x.yaml")
    return caught.value


@pytest.mark.parametrize("mistakes", [*combinations(MISTAKES, 2), MISTAKES])
def test_independent_mistakes_give_the_lines_that_each_gives_alone(mistakes: list[tuple[str, str]]) -> None:
    error, alone = error_of(*mistakes), [error_of(each) for each in mistakes]
    assert str(error).splitlines() == list(map(str, alone))
    assert (error.line, error.column, error.problem) == (alone[0].line, alone[0].column, alone[0].problem)
    assert str(pickle.loads(pickle.dumps(error))) == str(error)


def test_a_role_that_an_invalid_step_creates_is_not_unknown() -> None:
    create = ("cluster resource Spooler /offline", "cluster group New /create\n    on: NODE9")
    assert not error_of(create, ("node: NODE1", "node: {owner_of: New}")).others


def test_a_guess_does_not_hide_the_choices() -> None:
    problem = error_of(("crash", "crush")).problem
    assert "did you mean 'crash'?" in problem
    assert all(f"'{kind}'" in problem for kind in FaultKind)


def test_a_key_that_is_too_far_out_is_shown_in_its_place() -> None:
    assert "roles: {ROLE: {max_downtime: 5s}}" in error_of(("writes: {edit: lost}", "max_downtime: 5s")).problem


def test_each_error_of_a_dictionary_is_located_by_key() -> None:
    with pytest.raises(ScenarioError) as caught:
        load_dictionary({"cluster": {"nodes": ["A"]}, "steps": [{"fault": "crash", "node": "B"}], "until": 5})
    assert [each.file for each in caught.value.split()] == ["scenario['steps'][0]['node']", "scenario['until']"]


def test_a_choice_that_cannot_exist_gets_a_warning() -> None:
    (remark,) = loads("cluster: {nodes: [N1]}\nchoices: {slow: 1, step/1/1: 1s}").remarks
    assert "no choice can have the name 'slow'" in remark
