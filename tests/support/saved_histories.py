"""Compares a run with the verdict of its saved history."""

from failsim.history.jsonl import from_lines, to_lines
from failsim.judge.result import Standard
from failsim.judge.verdict import Verdict


def describe(verdict):
    """Everything that a verdict says, except for fixes, which only a run can test."""
    writes = [
        (each, each.survives, each.fails, each.disputed, each.location, verdict.story(each.id, advice=False))
        for each in verdict.writes
    ]
    entries = [each.to_json() for each in (*verdict.unresolved, *verdict.not_reached, *verdict.assumptions)]
    names = "passed failures undecided scenario_notes all_warnings warnings anomalies lost_settings resources"
    return {
        **{name: getattr(verdict, name) for name in names.split()},
        "writes": writes,
        "account": entries,
        "strict": verdict.as_strict().failures,
        "availability": verdict.availability.to_json(),
        "uncertainty": verdict.uncertainty.to_json(),
    }


def assert_saved_verdict_is_equal(run):
    run = run.held_to(Standard.FINDINGS)
    lines = to_lines(run.history)
    saved = Verdict(from_lines(lines))
    found = describe(saved)
    for name, own in describe(run).items():
        assert found[name] == own, f"{name} is {own} in the run, but {found[name]} in the file"
    assert saved.history == run.history
    assert to_lines(saved.history) == lines
