"""Proves a pass for every value of the starts, stops and live migrations that nobody has measured.

Method:    the search is repeated with each such duration as a time range, so each occurrence has its own length.
           `slow_end` and `slow_edits` try only some values, but can say how long the durations may be.
Invariant: without a warning, the user's own limits and the edits hold for all of these values, in every timing.
           If the search is too long, `awaited` or `saved_first` can decide instead.
Limits:    live migrations do not queue here. A user who accepts a sample of timings gets no warning for a long search.
           Nor do other expectations, whose search is short. `deciding` has tried the ends of the ranges for them.
Checked:   `tests/explore/test_open_durations.py`.
"""

from collections.abc import Callable, Iterator
from contextlib import suppress
from typing import NamedTuple

from msgspec.structs import replace

from failsim.driver.run import RunError
from failsim.explore.reruns.awaited import only_delays
from failsim.explore.reruns.chance import describe_outcome
from failsim.explore.reruns.saved_first import saves_first
from failsim.explore.reruns.slow_edits import (
    advise_measuring,
    describe_durations,
    expects_edits,
    find_loss,
    state_slow_loss,
)
from failsim.explore.reruns.slow_end import EXTRA_TIME, is_met, list_own_limits, only_shows_losses
from failsim.explore.reruns.unmeasured import list_unmeasured, with_open_durations
from failsim.explore.runs.deadline import OutOfTimeError
from failsim.explore.runs.job import Job
from failsim.explore.runs.rerun import Schedule
from failsim.history.expect import ExpectedRole
from failsim.history.notes import SLOW_EDIT, UNMEASURED_DURATION, ScenarioNote, make_assumption, make_warning
from failsim.judge.outages.estimate import Unmeasured
from failsim.judge.shown_failures import describe_failure
from failsim.judge.verdict import Verdict
from failsim.judge.wording import format_duration
from failsim.scenario.model import Scenario
from failsim.syntax.note_wording import Weight


class Searched(NamedTuple):
    """`examples`: the choices of a run for each failure. `is_enough`: the search ended, or may be a sample."""

    examples: list[Schedule]
    is_enough: bool


def warn_of_open_durations(job: Job, search: Callable[[Job], Searched]) -> Iterator[ScenarioNote]:
    """Yield a warning if some durations break a limit or lose an edit, or if the search cannot rule that out."""
    scenario = job.scenario
    if not list_unmeasured(scenario.cluster) or only_shows_losses(scenario):
        return
    if not scenario.is_in_suite and expects_edits(scenario) and find_loss(job.rerun({}).verdict()):
        return  # it fails with the usual durations
    stated, longer = _open_durations(job)
    fix = advise_measuring(scenario)

    try:
        examples, is_enough = search(longer)
    except RunError, OutOfTimeError:
        examples = []
        is_enough = False
    for choices in examples:
        durations = _read_durations(scenario, choices)
        problem = _find_problem(scenario, longer.rerun(choices).verdict(), durations)
        if problem and _find_problem(scenario, stated.rerun(choices).verdict(), durations):
            yield problem.with_parts(fix=fix)
            return
    if not (is_enough or only_delays(job) or saves_first(job)):
        text = "there are too many timings to check every start and stop time that you have not measured."
        yield make_warning(UNMEASURED_DURATION, "", text).with_parts(fix=fix)


def doubt_other_expectations(job: Job, search: Callable[[Job], Searched]) -> Iterator[ScenarioNote]:
    """Yield a doubt if some durations break an expected state, owner or count."""
    scenario = job.scenario
    is_exempt = scenario.has_regression_limits or scenario.recorded or scenario.applications or scenario.case
    if (
        is_exempt
        or only_shows_losses(scenario)
        or not (_expects_states(scenario) and list_unmeasured(scenario.cluster))
    ):
        return
    stated, longer = _open_durations(job)
    with suppress(RunError, OutOfTimeError):
        for choices in search(longer).examples:
            durations = _read_durations(scenario, choices)
            run = longer.rerun(choices).verdict()
            if durations and run.failed and stated.rerun(choices).verdict().failed:
                outcome = describe_outcome([describe_failure(run, each.general) for each in run.failed])
                text = f"unmeasured starts and stops are quick. If {describe_durations(durations)}, {outcome}."
                fix = advise_measuring(scenario)
                yield make_assumption("timing", text).with_parts(fix=fix, weight=Weight.DOUBT)
                return


def _open_durations(job: Job) -> tuple[Job, Job]:
    """Return the job with time ranges, and the same with a later end, which cuts no slow start."""
    scenario = job.scenario
    stated = replace(job, scenario=_with_objectives(replace(scenario, cluster=with_open_durations(scenario.cluster))))
    return stated, stated if job.end is None else replace(stated, until=job.end + EXTRA_TIME)


def _expects_states(scenario: Scenario) -> bool:
    expect = scenario.expect
    return bool(expect.resources or expect.nodes or expect.events or expect.depends_on_delays)


def _with_objectives(scenario: Scenario) -> Scenario:
    """Replace the regression limits, which hold only for the usual durations."""
    if not scenario.has_regression_limits:
        return scenario
    totals = scenario.limits.objectives
    each = scenario.limits.outage_objectives
    roles = {name: ExpectedRole(max_downtime=totals.get(name), max_outage=each.get(name)) for name in totals | each}
    return replace(scenario, expect=replace(scenario.expect, roles=roles))


def _read_durations(scenario: Scenario, choices: Schedule) -> dict[Unmeasured, int]:
    """Return the longest occurrence of each duration that is not at its usual value."""
    durations = {}
    for each in list_unmeasured(scenario.cluster):
        role = scenario.cluster.resources[each.resource].group
        prefixes = f"{each.timer}/{each.resource}/", f"{each.timer}/{role}/"
        if lengths := [length for name, length in choices.items() if name.startswith(prefixes)]:
            durations[each] = max(lengths)
    return durations


def _find_problem(scenario: Scenario, run: Verdict, durations: dict[Unmeasured, int]) -> ScenarioNote | None:
    if not durations:
        return None  # the first search has judged this run
    for limit in list_own_limits(scenario):
        if not is_met(limit, [run]):
            subject = limit.role or f"step {limit.step}"
            missed = f"the limit of {format_duration(limit.length, exact=True)} for {subject} can be exceeded"
            text = f"{missed} if {describe_durations(durations)}, which you have not measured."
            return make_warning(UNMEASURED_DURATION, subject, text)

    write = find_loss(run) if expects_edits(scenario) else None
    if write is None or write.survives:
        return None
    expected = scenario.expect.writes.get(run.name_source(write.id))
    if expected and not any(fate.survives for fate in expected.fates):
        return None  # the scenario demonstrates this loss
    return make_warning(UNMEASURED_DURATION, SLOW_EDIT, state_slow_loss(write, durations))
