"""Estimates the downtime if each duration that the user has not stated is at the slow end of its range.

Method:    the worst runs are repeated with the same choices, with slow starts and stops, and with live migrations that
           queue. If that breaks one of the user's own limits, bisection finds how long those durations may be.
Invariant: every limit was met in runs with the budget that a warning gives.
Limits:    it is no proof, which `open_durations` adds. With slow durations, another timing can be the worst one.
           A limited search looks for that only if the scenario has limits, and leaves a fault's or step's time open.
Checked:   `tests/explore/test_slow_end.py`.
Units:     microseconds.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import cache, partial
from typing import NamedTuple

from msgspec.structs import replace

from failsim.cluster.generation import MINUTE, SECOND
from failsim.cluster.plan import ClusterPlan
from failsim.declarations.durations import START
from failsim.declarations.faults import FaultKind
from failsim.driver.core.choices import ChoiceSource, PinnedSource
from failsim.driver.run import RunError
from failsim.explore.reruns.slow_edits import SlowRun, expects_edits, warn_of_slow_loss, with_durations
from failsim.explore.reruns.unmeasured import list_unmeasured, list_uses, measure_overlap, with_slow_durations
from failsim.explore.reruns.volume_moves import warn_of_volume_moves
from failsim.explore.runs.deadline import OutOfTimeError, require_time
from failsim.explore.runs.job import Job, Timing
from failsim.explore.runs.open_choices import windows
from failsim.explore.runs.rerun import RunResult, Schedule
from failsim.history.events import AnyEvent, Checked, Fault, Power, ProcessStarted
from failsim.history.notes import ScenarioNote
from failsim.judge.findings.missed_limits import Budget, Limit, warn_of_missed_limits
from failsim.judge.outages.estimate import NO_ESTIMATE, DowntimeRange, Estimate, Unmeasured
from failsim.judge.verdict import Verdict
from failsim.scenario.model import Scenario
from failsim.syntax.sequences import distinct, group_pairs

Search = Callable[[Scenario], Iterable[Schedule]]
"""Finds the choices of a scenario's failing and worst runs."""

EXTRA_TIME = 30 * MINUTE
"""A slow run continues for at least this long if its end would cut a recovery short."""


class _Example(NamedTuple):
    source: ChoiceSource
    usual: Verdict


def list_own_limits(scenario: Scenario) -> list[Limit]:
    """Return the limits that are about the real cluster, and that must therefore hold at the slow end."""
    limits = [Limit(length, role) for role, length in scenario.limits.objectives.items()]
    per_outage = partial(Limit, is_per_outage=True)
    limits += (per_outage(length, role) for role, length in scenario.limits.outage_objectives.items())
    if not scenario.has_regression_limits:
        roles = scenario.expect.roles.items()
        limits += (Limit(role.max_downtime, name) for name, role in roles if role.max_downtime is not None)
        limits += (per_outage(role.max_outage, name) for name, role in roles if role.max_outage is not None)
        limits += (Limit(step.within, step=number) for number, step in enumerate(scenario.steps, 1) if step.within)
    return limits


def only_shows_losses(scenario: Scenario) -> bool:
    """Whether it expects losses, but no edit to survive, and has no own limits. It then promises no safety."""
    fates = [fate for each in scenario.expect.writes.values() for fate in each.fates]
    return bool(fates) and not (any(fate.survives for fate in fates) or list_own_limits(scenario))


def needs_slow_end(scenario: Scenario) -> bool:
    """Whether slow durations can cause a warning."""
    return bool(list_own_limits(scenario)) or expects_edits(scenario)


def needs_only_verdict(scenario: Scenario) -> bool:
    """Whether it is a suite's test with neither own limits nor optional faults. Its report then shows no worst run."""
    return scenario.is_in_suite and not (scenario.may or list_own_limits(scenario))


def estimate_slow_end(
    job: Job,
    examples: Iterable[Timing],
    *,
    only_run: RunResult | None = None,
    bounds: Mapping[str, int] = {},
    outage_bounds: Mapping[str, int] = {},
    search: Search | None = None,
    suspects: Iterable[SlowRun] | None = (),
) -> Estimate:
    """Return the ranges of the worst of these runs, and a warning if a limit or an edit needs faster durations.

    `only_run`: the run of the only example, if it is known. `bounds`: by role, the downtime that a search has proven.
    `outage_bounds`: the same for its longest outage.
    `search`: finds more examples, because a fault can be worst at another time if the durations are slow.
    `suspects`: other runs that may lose an edit. None: the edits are not to be tested.
    """
    scenario = job.scenario
    if scenario.applications:
        return NO_ESTIMATE  # a recording has only its own timing

    repeated = {}
    for example in examples:
        run = only_run or job.rerun(example)
        # Only the choices of its token are repeated, so that a replay has the same estimate.
        repeated[tuple(run.taken.items())] = _Example(PinnedSource(run.taken), run.verdict())
    has_open_times = scenario.may or any(name.startswith(("step/", "for/")) for name, _ in windows(scenario))
    if not (has_open_times and list_own_limits(scenario)):
        search = None
    found = _Estimator(job, scenario.cluster, list(repeated.values()), bounds, outage_bounds, search).estimate()
    losses = () if suspects is None else warn_of_slow_loss(job, repeated.values(), suspects)
    return replace(found, warnings=(*found.warnings, *losses))


@dataclass
class _Estimator:
    job: Job
    plan: ClusterPlan
    examples: list[_Example]
    bounds: Mapping[str, int]
    outage_bounds: Mapping[str, int]
    search: Search | None

    @property
    def usual(self) -> list[Verdict]:
        return [example.usual for example in self.examples]

    def estimate(self) -> Estimate:
        warn = partial(
            warn_of_missed_limits, cluster_file=self.job.scenario.origin.cluster_file, ranges={}, budget=None
        )
        # A limit that fails already needs no warning.
        limits = [limit for limit in list_own_limits(self.job.scenario) if is_met(limit, self.usual)]
        try:
            self._add_examples({})
            found = self._compare_ends(limits)
        except (RunError, OutOfTimeError) as error:
            return Estimate(warnings=(warn(limits, error=str(error)),) if limits else ())

        # A boot and the start of a resource that a step creates have no range, but are not stated either.
        booting = self._find_down_during(self._is_assumed_boot)
        created = self._find_down_during(self._is_new_start)
        unknown = [limit for limit in limits if limit.role in created or (limit.step and created)]
        if unknown and not found.warnings:
            why = f"a step creates a resource, so state '{START}' under the cluster's 'timing:'"
            found = replace(found, warnings=(warn(unknown, error=why),))
        found = replace(found, warnings=found.warnings or tuple(warn_of_volume_moves(self.plan, limits, self.usual)))
        guessed = booting | created
        return replace(found, stated=tuple(role for role in found.stated if role not in guessed))

    def _is_assumed_boot(self, event: AnyEvent) -> bool:
        is_boot = event.on if isinstance(event, Power) else isinstance(event, Fault) and event.fault == FaultKind.BOOT
        return is_boot and "node_boot" not in self.plan.timing.stated

    def _is_new_start(self, event: AnyEvent) -> bool:
        is_new = isinstance(event, ProcessStarted) and event.resource not in self.plan.resources
        return is_new and START not in self.plan.timing.stated

    def _find_down_during(self, matches: Callable[[AnyEvent], bool]) -> set[str]:
        """Return the roles that are down when such an event occurs."""
        return {
            role
            for run in self.usual
            for event in filter(matches, run.history)
            for role, outages in run.outages.items()
            if any(0 <= event.at - outage.start <= outage.length for outage in outages)
        }

    def _add_examples(self, caps: Mapping[Unmeasured, int]) -> bool:
        """Add the timings that are worst with these durations. Return whether there are any."""
        if self.search is None or not list_unmeasured(self.plan):
            return False
        require_time()
        # The reductions of a search do not know the queue.
        slowed = replace(with_slow_durations(self.plan, caps), queues_migrations=False)
        found = {tuple(each.items()): each for each in self.search(replace(self.job.scenario, cluster=slowed))}
        for source in map(self.job.pin, found.values()):
            self.examples.append(_Example(source, self.job.rerun(source).verdict()))
        return bool(found)

    def _compare_ends(self, limits: Sequence[Limit]) -> Estimate:
        recovered = tuple(role for role in self.plan.groups if _find_downtime(role, self.usual))
        if not any(_has_migration(run) or any(list_uses(self.plan, run.history)) for run in self.usual):
            return Estimate(stated=recovered)

        slow = self._repeat({})
        ranges = dict(self._list_ranges(slow))
        # A slow start can also shorten an outage, by outlasting its fault. That downtime is a guess too.
        guessed = {
            use.role for run in self.usual for use in list_uses(self.plan, run.history) if not use.is_auxiliary_start
        }
        stated = tuple(role for role in recovered if role not in ranges and role not in guessed)
        return Estimate(ranges, tuple(self._list_warnings(limits, slow, ranges)), stated)

    def _repeat(self, caps: Mapping[Unmeasured, int]) -> list[Verdict]:
        slowed = with_durations(self.job, caps)
        runs = []
        for source, usual in self.examples:
            run = slowed.rerun(source).verdict()
            if _list_unfinished(run) - _list_unfinished(usual):
                # A queue of live migrations can also outlast the time for which a run without `until` waits.
                needed = sum(use.duration.slow for use in list_uses(self.plan, usual.history))
                run = replace(slowed, until=run.ended_at + max(EXTRA_TIME, needed)).rerun(source).verdict()
            runs.append(run)
        return runs

    def _find_margin(self, role: str, *, per_outage: bool = False) -> int:
        """Return by how much some timing of the search may be worse than its examples."""
        bounds = self.outage_bounds if per_outage else self.bounds
        return max(0, bounds.get(role, 0) - (_find_downtime(role, self.usual, per_outage=per_outage) or 0))

    def _list_ranges(self, slow: Sequence[Verdict]) -> Iterator[tuple[str, DowntimeRange]]:
        uses = {id(run): list(list_uses(self.plan, run.history)) for run in (*self.usual, *slow)}
        by_role = group_pairs(((run, use.role), use) for run, found in uses.items() for use in found)

        @cache
        def rank(role: str | None, *runs: int) -> tuple[Unmeasured, ...]:
            involved = (use for run in runs for use in (uses[run] if role is None else by_role.get((run, role), ())))
            return _rank(use.duration for use in involved if not use.is_auxiliary_start)

        for role in self.plan.groups:
            # A run in which the role stays down anyway has no downtime to estimate.
            pairs = zip(self.usual, slow, strict=True)
            recovered = [(usual, other) for usual, other in pairs if _find_downtime(role, [usual]) is not None]
            if not recovered:
                continue
            worst = max((usual for usual, _ in recovered), key=lambda run: run.availability.roles[role].downtime)
            low = worst.availability.roles[role].downtime
            high = _find_downtime(role, (other for _, other in recovered))
            if high is not None and high <= low:
                continue

            certain = low - measure_overlap(by_role.get((id(worst), role), ()), worst.outages[role])

            # A live migration that was too slow has not completed, so only the usual run shows it.
            runs = id(worst), *map(id, slow)
            durations = rank(role, *runs) or rank(None, *runs)
            margin = self._find_margin(role)
            yield role, DowntimeRange(low + margin, high and high + margin, certain + margin, durations)

    def _list_missed(self, limits: Iterable[Limit], runs: Sequence[Verdict]) -> list[Limit]:
        return [
            limit
            for limit in limits
            if not is_met(limit, runs, self._find_margin(limit.role, per_outage=limit.is_per_outage))
        ]

    def _list_warnings(
        self, limits: Sequence[Limit], slow: Sequence[Verdict], ranges: Mapping[str, DowntimeRange]
    ) -> Iterator[ScenarioNote]:
        missed = self._list_missed(limits, slow)
        if not missed:
            return

        # Prefer a budget for the roles that miss their limits. Others matter only if a step waits for them.
        own = _rank(each for limit in missed if limit.role in ranges for each in ranges[limit.role].unmeasured)
        used = _rank(use.duration for run in (*self.usual, *slow) for use in list_uses(self.plan, run.history))
        budgets = (self._find_budget(limits, durations) for durations in distinct((own, used)))
        budget = next(filter(None, budgets), None)
        yield warn_of_missed_limits(
            missed,
            self.job.scenario.origin.cluster_file,
            ranges,
            budget,
            is_queued=any(map(_has_migration, self.usual)),
        )

    def _find_budget(self, limits: Sequence[Limit], durations: Sequence[Unmeasured]) -> Budget | None:
        def holds_in_examples(cap: int) -> bool:
            return not self._list_missed(limits, self._repeat(dict.fromkeys(durations, cap)))

        def holds_after_search(cap: int) -> bool:
            return not self._add_examples(dict.fromkeys(durations, cap)) or holds_in_examples(cap)

        # A search costs far more than the examples, so it first only confirms their budget.
        budget = find_budget(durations, holds_in_examples)
        if budget is None or holds_after_search(budget.length):
            return budget
        return find_budget(durations, lambda cap: holds_in_examples(cap) and holds_after_search(cap))


def find_budget(durations: Sequence[Unmeasured], holds: Callable[[int], bool]) -> Budget | None:
    """Find the most whole seconds that each of these durations may take, while all others are slow."""
    met = 0
    missed = max((each.slow for each in durations), default=0) // SECOND
    with suppress(RunError, OutOfTimeError):  # the budget so far has been tested
        while missed - met > 1:
            require_time()
            seconds = (met + missed) // 2
            if holds(seconds * SECOND):
                met = seconds
            else:
                missed = seconds
    length = met * SECOND
    return Budget(length, _rank(each for each in durations if each.slow > length)) if met else None


def _rank(durations: Iterable[Unmeasured]) -> tuple[Unmeasured, ...]:
    """Return each duration once, with the widest range first."""
    return tuple(sorted(distinct(durations), key=lambda each: each.usual - each.slow))


def _has_migration(run: Verdict) -> bool:
    return any(move.live for move in run.reading.moves)


def _list_unfinished(run: Verdict) -> set[str]:
    """Return the roles that are down at the end, and the steps that have not completed."""
    down = (name for name, role in run.availability.roles.items() if not role.serves_clients)
    return {*down, *(run.monitor.end.unfinished if run.monitor.end else ())}


def _find_downtime(role: str, runs: Iterable[Verdict], *, per_outage: bool = False) -> int | None:
    """Return the role's longest downtime or outage, or None if it stays down in one of the runs."""
    longest = 0
    for run in runs:
        found = run.availability.roles.get(role)
        if found is None or not found.serves_clients:
            return None
        longest = max(longest, found.longest_outage if per_outage else found.downtime)
    return longest


def is_met(limit: Limit, runs: Sequence[Verdict], margin: int = 0) -> bool:
    if limit.role:
        downtime = _find_downtime(limit.role, runs, per_outage=limit.is_per_outage)
        return downtime is not None and downtime + margin <= limit.length
    # The step must have been reached, and each of its repetitions must have met the deadline.
    return all(
        {event.unmet for event in run.history if isinstance(event, Checked) and event.step == limit.step} == {()}
        for run in runs
    )
