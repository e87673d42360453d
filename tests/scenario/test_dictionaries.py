"""Scenarios as dictionaries, and the parts of a run that Python code reads."""

from __future__ import annotations

from typing import Any

import pytest

import failsim
from tests.support.runs import run_once

CLUSTER = {"release": 2022, "nodes": ("A", "B", "C"), "groups": {"Role": {"resources": {"App": None}}}}
EDIT = {"at": "1s", "on": "A", "do": r"reg add HKLM\SOFTWARE\App /v Port /d 1 /f", "as": "edit"}
SCENARIO = {"cluster": CLUSTER, "steps": [EDIT, {"at": "10s", "fault": "crash", "node": "C"}]}


def test_a_dictionary_runs_and_replays() -> None:
    run = run_once(SCENARIO)
    for again in (failsim.replay(run.replay), failsim.replay(run.replay, SCENARIO)):
        assert (again.diverged, again.history) == (None, run.history)
    assert list(failsim.check(SCENARIO).writes) == list(failsim.sweep(SCENARIO, seeds=2).writes) == ["edit"]


@pytest.mark.parametrize(
    ("document", "message"),
    [
        ({}, "scenario: missing required key 'cluster'"),
        ({"cluster": CLUSTER, "step": []}, "scenario['step']: unknown key 'step'"),
        ({"cluster": CLUSTER, "about": 3}, "scenario['about']: 'about' is 3"),
        ({"cluster": CLUSTER, "steps": [EDIT | {"on": "Z"}]}, "scenario['steps'][0]['on']: unknown node 'Z'"),
        ({"cluster": CLUSTER, "steps": [{"do": "reg add HKLM\\X /zz"}]}, "scenario['steps'][0]['do']: "),
        ({"cluster": CLUSTER, "steps": [{"at": "1s"}]}, "scenario['steps'][0]: the step has no action"),
        ({"cluster": {"nodes": {"A"}}}, "scenario['cluster']['nodes']: unsupported type set"),
    ],
)
def test_an_error_names_the_key(document: dict[str, Any], message: str) -> None:
    with pytest.raises(failsim.ScenarioError) as raised:
        run_once(document)
    assert str(raised.value).startswith(message)


def test_writes_are_read_like_a_dictionary() -> None:
    writes = run_once(SCENARIO).writes
    assert writes.keys() == ("edit",)
    assert [(label, group.fate) for label, group in writes.items()] == [("edit", writes.get("edit").fate)]
    assert (writes.get("other"), writes.get(99, 0)) == (None, 0)
    assert {each.label for each in writes} == {"edit"}


def test_a_moment_has_node_states_and_votes() -> None:
    run = run_once(SCENARIO)
    before, after = run.at("5s"), run.at("60s")
    assert (before.nodes["C"], before.votes) == ("Up", {"A": 1, "B": 1, "C": 1})
    assert (after.nodes["C"], after.votes) == ("Down", {"A": 0, "B": 1, "C": 0})
    assert run_once(SCENARIO, profile="nt4").at(0).votes == {"A": 0, "B": 0, "C": 0, "witness": 1}
