"""What a scenario leaves open, by the names of choices: its windows of times, and when the faults of `may:` strike.

Holds:   a name that is not here is drawn in no schedule. The names of timers are those of kinds (`checkpoint_save`): a
         choice adds whose it is and how many-th (`checkpoint_save/Spooler/00000001/1`), which only a schedule can tell.
"""

from __future__ import annotations

from collections.abc import Iterator

from failsim.cluster.profile import Window
from failsim.scenario.model import At, Fault, Scenario


def windows(scenario: Scenario) -> Iterator[tuple[str, Window]]:
    """The times that the scenario leaves open, by the names of their choices without how many-th they are."""
    for number, step in enumerate(scenario.steps, 1):
        act = step.act
        spans = {f"step/{number}": step.when.time if isinstance(step.when, At) else step.when.delay}
        if isinstance(act, Fault):
            spans |= {f"quorum-slow/step {number}": act.by or 0, f"for/step {number}": act.lasts or 0}
        yield from ((name, span) for name, span in spans.items() if isinstance(span, Window))
    for name, span in scenario.cluster.timing.spans.items():
        if isinstance(span, Window):
            yield name, span


def strikes(scenario: Scenario) -> Iterator[str]:
    """The choices of when a fault of `may:` strikes."""
    for number, may in enumerate(scenario.may, 1):
        yield from (f"may/{number}/at/{count}" for count in range(1, may.at_most + 1))


def faults(scenario: Scenario) -> Iterator[str]:
    """The choices of whether a fault of `may:` strikes."""
    for number, may in enumerate(scenario.may, 1):
        yield from (f"may/{number}/{count}" for count in range(1, may.at_most + 1))


def named(scenario: Scenario, name: str) -> str:
    """The choice that somebody means: `edit` or `step/1` is when that step happens."""
    for number, step in enumerate(scenario.steps, 1):
        if name in (step.label, f"step/{number}", f"step {number}"):
            return f"step/{number}/1"
    return name


def is_open(scenario: Scenario, choice: str) -> bool:
    """Whether a schedule may draw the choice of this name."""
    if choice in strikes(scenario):
        return True
    return any(choice.startswith(f"{name}/") for name, _ in windows(scenario))


def told(scenario: Scenario) -> tuple[str, ...]:
    """What is open, as one would name it: a step by its label if it has one."""
    found = [name for name, _ in windows(scenario)]
    labels = {f"step/{number}": step.label for number, step in enumerate(scenario.steps, 1) if step.label is not None}
    return (*(labels.get(name, name) for name in found), *strikes(scenario))
