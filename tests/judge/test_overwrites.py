"""The warning about an application that undoes someone else's change, and recordings of Python applications."""

import pytest

import failsim
from failsim.history import jsonl
from failsim.judge.verdict import Verdict
from tests.support.clusters import ORDERS
from tests.support.runs import run_once

KEY = r"SOFTWARE\Contoso\Orders"
MOVE = {"do": "Move-ClusterGroup Orders -Node NODE2"}


def edit(port, **more):
    return {"do": rf"Set-ItemProperty HKLM:\{KEY} Port {port}", **more}


def app(port, **more):
    return edit(port, app="Orders", **more)


@pytest.mark.parametrize(
    ("steps", "expected"),
    [
        ([edit(8080), app(80)], [(2, 1)]),
        ([edit(8080), MOVE, app(80)], [(2, 1)]),
        ([edit(8080), edit(9090), app(80)], [(3, 2)]),
        ([edit(8080), edit(9090), app(8080)], [(3, 2)]),
        ([app(81), edit(8080), app(81)], [(3, 2)]),
        ([edit(8080), app(80, reread=True)], []),
        ([edit(8080), app(8080)], []),
        ([edit(8080), app(8081)], [(2, 1)]),
        ([edit(80), app(81)], []),
        ([edit(8080), edit(8080), app(81)], [(3, 2)]),
        ([edit(8080), edit(80)], []),
        ([app(81), app(80)], []),
        ([app(81), edit(8080), app(80)], [(3, 2)]),
    ],
)
def test_warning(steps, expected):
    result = ORDERS.steps(*steps).run()
    assert [(each.write, each.lost) for each in result.overwrites] == expected
    assert len(result.warnings) == len(expected)
    assert result.passed
    assert Verdict(jsonl.from_lines(jsonl.to_lines(result.history))).overwrites == result.overwrites


def test_a_recording_passes_only_in_its_own_timing():
    steps = [app(81, **{"as": "saved"}), {**MOVE, "at": {"between": ["5s", "9s"]}}]
    scenario = {**ORDERS, "applications": ["Orders"], "steps": steps, "expect": {"writes": {"saved": "kept"}}}
    assert run_once(scenario).passed
    other = run_once(scenario, seed=1)
    assert other.passed is None
    assert "only a recording" in other.undecided[0]
    assert failsim.sweep(scenario, seeds=2).passed is None
    checked = failsim.check(scenario)
    assert checked.passed is None
    assert "only a recording" in checked.reasons[0]


def test_no_fix_is_confirmed_on_a_recording():
    steps = [edit(8080, on="NODE2"), MOVE]
    advised = run_once({**ORDERS, "applications": ["Orders"], "steps": steps}).writes[1].advised
    assert advised.fate is None
    assert "only a recording" in advised.fix
