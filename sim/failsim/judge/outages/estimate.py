"""The downtime if the durations that the user has not stated are at the slow end of their ranges.

`failsim.explore.reruns.slow_end` makes these records. Units: microseconds.
"""

from typing import Self

from failsim.history.notes import ScenarioNotes
from failsim.json_types import Frozen, JsonObject, without_empty


class Unmeasured(Frozen):
    """A start, stop or live migration whose duration the user has not stated. `timer`: its name under `timing:`."""

    resource: str
    timer: str
    usual: int
    slow: int

    def to_json(self) -> JsonObject:
        return {"resource": self.resource, "timer": self.timer, "low": self.usual / 1e6, "high": self.slow / 1e6}


class DowntimeRange(Frozen):
    """The total downtime of a role that comes back."""

    low: int
    """As simulated."""

    high: int | None
    """At the slow end. None if the role then stays down."""

    certain: int
    """The part of `low` that is no unmeasured start or stop: cluster timers, stated times and waits for other steps."""

    unmeasured: tuple[Unmeasured, ...]
    """The durations behind the difference, with the widest range first. Empty if only a queue causes it."""

    @property
    def top(self) -> float:
        """`high`, for comparisons."""
        return float("inf") if self.high is None else self.high

    def to_json(self) -> JsonObject:
        high = None if self.high is None else self.high / 1e6
        unmeasured = [each.to_json() for each in self.unmeasured]
        return {"low": self.low / 1e6, "high": high, "certain": self.certain / 1e6, "unmeasured": unmeasured}

    @classmethod
    def from_json(cls, saved: JsonObject) -> Self:
        unmeasured = tuple(
            Unmeasured(each["resource"], each["timer"], round(each["low"] * 1e6), round(each["high"] * 1e6))
            for each in saved["unmeasured"]
        )
        high = None if saved["high"] is None else round(saved["high"] * 1e6)
        return cls(round(saved["low"] * 1e6), high, round(saved["certain"] * 1e6), unmeasured)


class Estimate(Frozen):
    ranges: dict[str, DowntimeRange] = {}
    """Only the roles whose downtime is longer at the slow end."""

    warnings: ScenarioNotes = ()
    """For the user's own limits that hold as simulated, but not at the slow end."""

    stated: tuple[str, ...] = ()
    """The roles that come back after a downtime which no unmeasured duration prolongs."""

    def to_json(self, *, has_regression_limits: bool = False) -> JsonObject:
        """The fields to add to a result, without the empty ones."""
        ranges = {role: each.to_json() for role, each in self.ranges.items()}
        fields = {
            "downtime_ranges": ranges,
            "roles_with_stated_times": list(self.stated),
            "regression_limits": has_regression_limits,
        }
        return without_empty(fields)


NO_ESTIMATE = Estimate()
