"""For `--verbose`: the assumed engine settings on which a result depends, found by trying the other value of each."""

from collections.abc import Callable, Iterator

from msgspec.structs import replace

from failsim.checkpoint.obligations import FINE_POINTS
from failsim.driver.run import RunError
from failsim.history.notes import summarize_names
from failsim.judge.fixes.advice import LOSS_FATES
from failsim.judge.result import Result
from failsim.judge.verdict import Verdict
from failsim.judge.wording import RESULT_WORDS
from failsim.scenario.model import Scenario
from failsim.syntax.sequences import distinct

Losses = tuple[Result, list[str]]
"""A result, and the lines or steps whose changes can be lost."""


def list_run_dependencies(scenario: Scenario, verdict: Verdict, run: Callable[[Scenario], Verdict]) -> list[str]:
    """Return a line for each assumption on which a run depends. `run` repeats it with another scenario."""
    return list(vary_settings(scenario, _list_losses(verdict), lambda other: _list_losses(run(other))))


def vary_settings(scenario: Scenario, stated: Losses | None, run: Callable[[Scenario], Losses | None]) -> Iterator[str]:
    """Yield a line for each assumed setting that changes the losses. None stands for a check that was cut short."""
    plan = scenario.cluster
    settings = ("saves_on_offline", "saves_on_failure", *FINE_POINTS)
    names = [name for name in settings if name not in plan.stated_engine]
    for index, name in enumerate(names):
        value = getattr(plan.obligations, name)
        flipped = replace(plan, stated_engine={**plan.stated_engine, name: not value})
        assumption = f"Assumed: engine.{name} is {str(value).lower()}."
        try:
            other = None if stated is None else run(replace(scenario, cluster=flipped, text=""))
        except RunError as error:  # --verbose must not change the exit code
            yield f"{assumption} The other value could not be simulated: {error}."
            continue

        if stated is None or other is None:
            yield f"The check is incomplete, so these assumed settings were not varied: {', '.join(names[index:])}."
            return
        if effect := _describe_difference(stated, other):
            yield f"{assumption} Otherwise, {effect}. 'failsim lab' can test this."


def _list_losses(verdict: Verdict) -> Losses:
    lost = [write.label or f"'{write.command}'" for write in verdict.writes if write.fate in LOSS_FATES]
    return verdict.passed, [*lost, *sorted(verdict.uncertainty.disputed_labels)]


def _describe_difference(stated: Losses, other: Losses) -> str:
    """Describe the most important way in which `other` differs; empty if it does not."""
    (stated_result, stated_lost) = stated
    (other_result, other_lost) = other
    if newly_lost := [name for name in distinct(other_lost) if name not in stated_lost]:
        return f"the changes of {summarize_names(newly_lost)} could be lost"
    if no_longer_lost := [name for name in distinct(stated_lost) if name not in other_lost]:
        return f"the changes of {summarize_names(no_longer_lost)} would not be lost"
    return "" if other_result == stated_result else f"the result would be {RESULT_WORDS[other_result]}"
