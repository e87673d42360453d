"""Availability of symbolic runs: a monitor that keeps the times of outages, and the longest downtime in a region.

Invariant: a fingerprint includes all that `AvailabilityMonitor.availability` reads, so runs are pruned or merged only
           together with their past outages (but see `recovery`). `longest_downtime` is never below the downtime of a
           run in the zone.
Units:     microseconds.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from functools import cache
from typing import Self

from msgspec.structs import asdict

from failsim.driver.core.world import World
from failsim.driver.run import ActiveRun
from failsim.explore.checker.fingerprint import Fingerprints
from failsim.explore.checker.outage_bounds import BoundedRole, Figures, bound_ended, list_figures
from failsim.explore.checker.region import PathRegion
from failsim.explore.checker.search import PathSearch
from failsim.explore.checker.state_merging import Aspect, MergingSearch
from failsim.explore.checker.symbolic_time import Instant, instant
from failsim.explore.checker.zone import Zone
from failsim.explore.runs.endings import Endings
from failsim.explore.runs.outcome import QUORUM, describe_problems
from failsim.history.events import AnyEvent, Begin
from failsim.history.notes import ScenarioNote
from failsim.history.service_state import ServiceState
from failsim.judge.failures.expectations import availability_failures
from failsim.judge.failures.stored_failures import fails_anyway
from failsim.judge.outages import Outage, OutageCause
from failsim.judge.outages.availability import Availability, summarize_role
from failsim.judge.state_fields import EXCEPTIONS
from failsim.judge.tracking.monitor import Monitor
from failsim.scenario.model import Scenario

SPARED = "spared"
"""The kind of aspect which says that a role, or quorum, has no problem in a run."""

ONLY_LIMIT = "only limit"
"""The kind of aspect for a limit that a role misses in a run without its known failure, which would excuse that."""

MOST_MATCHED = 10
"""With more independent outages than this, each is bounded separately, which is faster but may overestimate."""


class AvailabilityMonitor(Monitor):
    """A monitor that also follows availability. It never compares times, so it never forks a path.

    `edges`: for each role that has a downtime limit and has been up, when it went down and came back, alternately.
    `outages`: the same for each role that `limits_outages`. Reductions that keep only the total rewrite `edges`.
    """

    def __init__(self, begin: Begin) -> None:
        super().__init__(begin)
        self.service = ServiceState(begin)
        self.has_lost_quorum = False
        roles = begin.expect.roles.items()
        self.limited = [role for role, expected in roles if expected.time_limits or expected.limits_outages]
        self.outages: dict[str, tuple[Instant, ...]] = {role: () for role, expected in roles if expected.limits_outages}
        self.edges: dict[str, tuple[Instant, ...]] = {}
        self._note_edges(0)

    def copy(self) -> Self:
        other = super().copy()
        other.service = self.service.copy()
        return other

    def take(self, event: AnyEvent) -> AnyEvent:
        event = super().take(event)
        if self.service.take(event, self.commands):
            self._note_edges(event.at)
        self.has_lost_quorum |= not self.service.has_quorum
        return event

    def _note_edges(self, now: int) -> None:
        for role in self.limited:
            if self.service.counting.get(role):
                self.edges.setdefault(role, ())
            if role in self.edges:
                was_up = len(self.edges[role]) % 2 == 0
                if self._is_up(role) != was_up:
                    self.edges[role] += (instant(now),)
                if role in self.outages and self._serves_clients(role) != (len(self.outages[role]) % 2 == 0):
                    self.outages[role] += (instant(now),)

    def _is_up(self, role: str) -> bool:
        return self._serves_clients(role)

    def _serves_clients(self, role: str) -> bool:
        return role in self.service.counting and self.service.serves_clients(role)

    def availability(self, zone: Zone) -> Availability:
        """Return the worst figures in the zone. A role's ended outages count as one, without an explanation."""
        service = self.service
        roles = {}
        for role in service.counting:
            downtime, _ = longest_downtime(self.edges.get(role, ()), zone)
            roles[role] = summarize_role(service, role, as_outages(downtime))
            if role in self.outages:
                longest, ended = bound_ended(self.outages[role], zone)
                roles[role] = BoundedRole(**asdict(roles[role]), longest=longest, ended=ended)
        losses = as_outages(0) if self.has_lost_quorum else ()
        return Availability(roles, losses, is_end_unknown=self.is_final_state_unknown, unmet_roles=self.unmet_roles)


EXCEPTIONS[AvailabilityMonitor] = {"service has_lost_quorum limited edges outages": "in `AvailabilityFingerprints`"}


class AvailabilityFingerprints(Fingerprints):
    """Fingerprints that also keep the state of each role, and the times of its outages."""

    def _world(self, world: World, region: PathRegion) -> object:
        monitor = get_monitor(world)
        # A count of failovers is read only to compare it with a limit.
        limited = [role for role, expected in monitor.begin.expect.roles.items() if expected.max_failovers is not None]
        failovers = {role: count if role in limited else 0 for role, count in monitor.service.failovers.items()}
        state = [
            frozenset(value.items()) if isinstance(value, dict) else self._walk(value)
            for value in (vars(monitor.service) | {"failovers": failovers}).values()
        ]
        return super()._world(world, region), monitor.has_lost_quorum, *state, self._outages(monitor)

    def _outages(self, monitor: AvailabilityMonitor) -> object:
        others = [(role, edges) for role, edges in monitor.outages.items() if edges != monitor.edges.get(role, ())]
        listed = sorted(monitor.edges.items()) + others
        return tuple((role, *(self._time(*edge) for edge in edges)) for role, edges in listed)


class AvailabilityMerging(MergingSearch):
    """State merging whose aspects are the problems of availability. `bounds`: each role's largest downtime."""

    def __init__(self, search: PathSearch, endings: Endings | None) -> None:
        super().__init__(search)
        self.monitor = search.monitor
        self._endings = endings
        self.path.is_maintenance = search.path.is_maintenance
        self.bounds: dict[str, int] = {}
        self.figures: Figures = {}
        self.notes: dict[ScenarioNote, None] = {}

    def _ended(self, run: ActiveRun) -> None:
        run.end()
        if not self._is_redundant(run):
            monitor = get_monitor(run.world)
            self.notes |= monitor.notes_of_copies
            self._note_end(monitor.availability(self.path.region.zone))
            if self._endings is not None:
                self._endings.add(monitor)

    def _note_end(self, worst: Availability) -> None:
        raise_bounds(self.bounds, list_downtimes(worst))
        raise_bounds(self.figures, list_figures(self.scenario.expect, worst))
        self._final_aspects.setdefault(self._current, set()).update(list_aspects(self.scenario, worst))


def as_outages(downtime: int) -> tuple[Outage, ...]:
    return (Outage(0, downtime, downtime, OutageCause.NODE_DOWN, ""),)


def get_monitor(world: World) -> AvailabilityMonitor:
    monitor = world.ledger
    assert isinstance(monitor, AvailabilityMonitor)
    return monitor


def list_downtimes(availability: Availability) -> dict[str, int]:
    return {name: role.downtime for name, role in availability.roles.items()}


def raise_bounds[Key](bounds: dict[Key, int], downtimes: dict[Key, int]) -> list[Key]:
    """Raise each role's bound to at least its downtime. Return the roles whose bound has changed."""
    larger = {role: downtime for role, downtime in downtimes.items() if role not in bounds or downtime > bounds[role]}
    bounds.update(larger)
    return list(larger)


def list_aspects(scenario: Scenario, availability: Availability) -> Iterator[Aspect]:
    """Yield a run's problems: failed expectations, the roles that end up down, and a loss of quorum.

    A subject without a problem is `SPARED`, so that the search also tells a problem in some runs from one in all.
    """
    failures = list(availability_failures(scenario.expect, availability))
    yield from (("failure", failure.key) for failure in failures)
    for failure in failures if scenario.known_failures else ():
        is_excusable = failure.name in availability.unmet_roles or fails_anyway(failure.name, failures)
        if failure.name and not is_excusable:
            yield ONLY_LIMIT, failure.key
    problems = describe_problems(availability)
    yield from (("problem" if subject in problems else SPARED, subject) for subject in (*availability.roles, QUORUM))


def longest_downtime(edges: Sequence[Instant], zone: Zone) -> tuple[int, tuple[tuple[int, int], ...]]:
    """Return the largest total of the ended outages, and the (end, start) variables that are then farthest apart.

    The total is a sum of ends minus a sum of starts. Every way to pair them gives an upper bound, and by the duality of
    linear programs the lowest of these bounds is reached.
    """
    starts = edges[:-1:2]
    ends = edges[1::2]
    fixed = sum(offset for _, offset in ends) - sum(offset for _, offset in starts)

    varying = [(end, start) for (end, _), (start, _) in zip(ends, starts, strict=True) if end != start]
    if len(varying) <= 1:  # a shortcut for the usual case
        return fixed + sum(zone.bound(*pair) for pair in varying), tuple(varying)

    # A variable that is both an end and a start cancels out.
    end_counts, start_counts = (Counter(variable for variable, _ in instants) for instants in (ends, starts))
    later = tuple((end_counts - start_counts).elements())
    earlier = tuple((start_counts - end_counts).elements())

    @cache
    def lowest(unpaired: tuple[int, ...]) -> tuple[int, tuple[tuple[int, int], ...]]:
        """Return the lowest bound, and its pairs, if these starts are paired with the last ends."""
        if not unpaired:
            return fixed, ()
        end = later[-len(unpaired)]
        candidates = []
        for place, start in enumerate(unpaired if len(later) <= MOST_MATCHED else unpaired[:1]):
            total, pairs = lowest(unpaired[:place] + unpaired[place + 1 :])
            candidates.append((total + zone.bound(end, start), (*pairs, (end, start))))
        return min(candidates)

    return lowest(earlier)
