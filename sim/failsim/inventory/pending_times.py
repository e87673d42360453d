"""Measures how long each resource took to start and to stop, from the state changes in event 1637.

A measurement runs from the call to the resource until it is Online or Offline on the same node, so it excludes the wait
for dependencies. An attempt that ends in another state, or during which the clock was set back, is not measured.
"""

from collections.abc import Iterator
from datetime import datetime, timedelta
from itertools import groupby

from failsim.declarations.settings import RESOURCE
from failsim.inventory.model import Cluster, Resource, StateChange
from failsim.inventory.settings import select_numbers
from failsim.json_types import JsonObject
from failsim.registry import upcase
from failsim.syntax.sequences import group_pairs

TIMERS = {"Online": "resource_online", "Offline": "resource_offline"}
"""The scenario's timer for the way to each state."""
STAGES = ("CallIssued", "Pending", "SavingCheckpoints")
"""The intermediate states in order, each without its prefix Online or Offline. A resource can skip any of them."""
PENDING_TIMEOUT = 180_000
"""The default of PendingTimeout, in milliseconds."""
CLOCK_TOLERANCE = timedelta(seconds=1)
"""Assumed: threads can log their events out of order by this much. A larger step back is a change of the clock."""


class PendingTimes:
    """The measured times of a cluster's resources.

    `timing`: the scenario's timers, by resource name. `too_long`: the resources with a time that exceeds their
    PendingTimeout. It is omitted, because the log cannot distinguish it from a clock that was set forward.
    """

    def __init__(self, cluster: Cluster) -> None:
        self.timing: dict[str, JsonObject] = {}
        self.too_long: dict[str, None] = {}
        self._has_log = bool(cluster.transitions)
        measured = group_pairs(
            ((resource_name, state), milliseconds)
            for _, log in groupby(cluster.transitions, key=lambda change: change.node)
            for resource_name, state, milliseconds in _measure(log)
        )
        for resource in cluster.resources:
            for state, timer in TIMERS.items():
                self._add(resource, timer, measured.get((upcase(resource.name), state), []))

    def describe(self) -> Iterator[str]:
        """Yield a sentence that says where the times come from."""
        if self.timing:
            yield (
                "Each start and stop time under a resource's 'timing' is the range from the shortest to the longest "
                "in the event logs (event 1637). A start after a crash can take longer. Other times are defaults."
            )
        elif self._has_log:  # for example, if the names of the states are translated
            yield "Start and stop times are defaults: no completed start or stop was recognized in the event logs."

    def list_assumptions(self) -> Iterator[str]:
        if self.too_long:
            yield (
                "Logged start or stop times that exceed PendingTimeout are assumed to be clock changes, and are "
                f"ignored: {', '.join(self.too_long)}."
            )

    def _add(self, resource: Resource, timer: str, times: list[int]) -> None:
        timeout = select_numbers(resource.properties, RESOURCE).get("PendingTimeout") or PENDING_TIMEOUT
        plausible = [time for time in times if time < timeout]
        if len(plausible) < len(times):
            self.too_long[resource.name] = None
        if plausible:
            low, high = f"{min(plausible) / 1000}s", f"{max(plausible) / 1000}s"
            self.timing.setdefault(resource.name, {})[timer] = low if low == high else {"between": [low, high]}


def _measure(log: Iterator[StateChange]) -> Iterator[tuple[str, str, int]]:
    """Yield the resource, its new state and the milliseconds of each completed start and stop in one node's log."""
    attempts: dict[str, tuple[datetime, str, int]] = {}  # by resource: the start time, the goal and the latest stage
    previous: datetime | None = None
    for change in log:
        if previous is not None and previous - change.time > CLOCK_TOLERANCE:
            attempts.clear()
        previous = change.time
        name = upcase(change.resource)

        # Every event ends the resource's attempt, unless the loop below continues it. No attempt has the goal "".
        began, goal, stage = attempts.pop(name, (change.time, "", 0))
        if goal and change.state == goal and change.time >= began:
            yield name, goal, max(1, round((change.time - began) / timedelta(milliseconds=1)))

        for state in TIMERS:
            suffix = change.state.removeprefix(state)
            if change.state.startswith(state) and suffix in STAGES:
                # A stage that repeats is a new attempt: the node went down during the earlier one.
                if state == goal and STAGES.index(suffix) > stage:
                    attempts[name] = (began, state, STAGES.index(suffix))
                elif suffix != STAGES[-1]:  # the last stage cannot begin an attempt
                    attempts[name] = (change.time, state, STAGES.index(suffix))
