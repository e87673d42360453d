"""The result of `check` for the moments of optional faults. Times are in microseconds, and in seconds in JSON."""

from msgspec.structs import asdict

from failsim.json_types import Frozen, JsonObject


class Moment(Frozen):
    """When a fault occurs: `before` or `during` a step (from 1), or `after` the last. `action` names that step.

    `line`: how far the step's script has got.
    """

    fault: str
    at: int
    when: str
    step: int
    action: str
    line: int | None = None

    def to_json(self) -> JsonObject:
        return asdict(self) | {"at": self.at / 1e6}


class FaultRun(Frozen):
    """A run: its optional faults, the expectations that it fails, and its token."""

    faults: tuple[Moment, ...]
    failures: tuple[str, ...]
    replay: str

    def to_json(self) -> JsonObject:
        faults = [fault.to_json() for fault in self.faults]
        return {"faults": faults, "failures": list(self.failures), "replay": self.replay}


class WorstDowntime(Frozen):
    """The longest `downtime` of a role that a run has reached. No run exceeds `bound`, if that is known."""

    downtime: int
    bound: int | None
    run: FaultRun

    def to_json(self) -> JsonObject:
        return {"downtime": self.downtime / 1e6, "bound": self.bound and self.bound / 1e6, **self.run.to_json()}


class FaultImpact(Frozen):
    """What the optional faults can do, depending on when they occur. In a `Check` and in JSON, its name is `danger`.

    `failing`: a run for each fault and period in which it fails. `complete`: all other periods are proven safe.
    """

    failing: tuple[FaultRun, ...]
    complete: bool
    worst: dict[str, WorstDowntime]

    def to_json(self) -> JsonObject:
        worst = {role: each.to_json() for role, each in self.worst.items()}
        return {"failing": [run.to_json() for run in self.failing], "complete": self.complete, "worst": worst}


class SearchHints(Frozen):
    """From the search for availability: its size, each role's bound on downtime, and the choices of its worst runs."""

    branches: int = 0
    bounds: dict[str, int] = {}
    worst: tuple[dict[str, int], ...] = ()
    has_loose_bounds: bool = False
