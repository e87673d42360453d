"""The availability of each role and of quorum, derived from a history.

`ServiceState` follows the events and has no times, so it can be part of a state key. `derive_availability` adds times.

Units: microseconds.
"""

from collections import defaultdict
from collections.abc import Container, Iterable, Mapping, Sequence

from failsim.history import events
from failsim.history.events import AnyEvent
from failsim.history.names import ResourceNames
from failsim.history.run_facts import InitialVotes
from failsim.history.service_state import ServiceState
from failsim.json_types import Frozen, JsonObject
from failsim.judge.outages import Outage, Quarantine
from failsim.judge.outages.obstacles import QUARANTINED
from failsim.judge.outages.reasons import OutageExplainer
from failsim.judge.outages.stops import Stops


class PartlyOnline(Frozen):
    """The total time for which a role served clients without some of these auxiliary resources.

    `is_routine`: one of them was always starting or stopping, as SQL Server Agent is in every move.
    """

    length: int = 0
    resources: ResourceNames = ()
    is_routine: bool = True

    def add(self, length: int, resources: Iterable[str], *, is_routine: bool = False) -> PartlyOnline:
        names = tuple(sorted({*self.resources, *resources}))
        return PartlyOnline(self.length + length, names, self.is_routine and is_routine) if length > 0 else self


_NEVER_PARTLY = PartlyOnline()


class RoleAvailability(Frozen):
    """A role's outages, its changes of owner that no command asked for, and whether it is up at the end of the run.

    `ends_partly_online`: it is not `online` at the end only because an auxiliary resource is down.
    """

    outages: tuple[Outage, ...]
    failovers: int
    online: bool
    ends_partly_online: bool = False
    partly_online: PartlyOnline = _NEVER_PARTLY

    @property
    def serves_clients(self) -> bool:
        """Whether it has no outage at the end of the run."""
        return self.online or self.ends_partly_online

    @property
    def downtime(self) -> int:
        """The total length of the outages."""
        return sum(outage.length for outage in self.outages)

    @property
    def longest_outage(self) -> int:
        return max((outage.length for outage in self.outages), default=0)

    @property
    def outage_count(self) -> int:
        """To be down at the end counts as one, however soon the run ends."""
        ended = sum(outage.end is not None for outage in self.outages)
        return ended if self.serves_clients else ended + 1

    def to_json(self) -> JsonObject:
        totals = {"downtime": self.downtime / 1_000_000, "failovers": self.failovers, "online": self.online}
        document: JsonObject = {**totals, "outages": [outage.to_json() for outage in self.outages]}
        if self.partly_online.length or self.ends_partly_online:
            document["partly_online"] = {
                "length": self.partly_online.length / 1_000_000,
                "resources": list(self.partly_online.resources),
                "at_end": self.ends_partly_online,
            }
        return document


class Availability(Frozen):
    """The availability of each role in one run, the periods without quorum, and the quarantines of nodes.

    `is_end_unknown`: only a second cluster remains, which may run the roles that count as down here.
    `unmet_roles`: the roles that a step has not found as it expected.
    """

    roles: dict[str, RoleAvailability]
    quorum_losses: tuple[Outage, ...]
    quarantines: tuple[Quarantine, ...] = ()
    is_end_unknown: bool = False
    unmet_roles: frozenset[str] = frozenset()

    def find_problem(self, subject: str) -> Outage | None:
        """The outage that keeps a role down at the end. For an empty `subject`, the first loss of quorum."""
        if not subject:
            return next(iter(self.quorum_losses), None)
        return next((outage for outage in self.roles[subject].outages if outage.end is None), None)

    def to_json(self) -> JsonObject:
        roles = {name: role.to_json() for name, role in self.roles.items()}
        quarantines = {"quarantines": [each.to_json() for each in self.quarantines]} if self.quarantines else {}
        return {"roles": roles, "quorum_losses": [loss.to_json() for loss in self.quorum_losses], **quarantines}


def derive_availability(
    history: Sequence[AnyEvent],
    commands: Container[int],
    votes: InitialVotes | None = None,
    defaults: Mapping[str, int] | None = None,
) -> Availability:
    """Find the outages in a history. `commands` has the IDs of its `Command` events.

    No event records the initial `votes` (see `Stops`) or the scenario's `cluster.defaults`.
    """
    begin = history[0]
    assert isinstance(begin, events.Begin)
    state = ServiceState(begin)

    # Indices of the events at which something went down and came back, alternately. A role is listed once it counts.
    changes: dict[str, list[int]] = {role: [] for role in begin.groups if state.counting[role]}
    for role, initial in changes.items():
        if not state.serves_clients(role):
            initial.append(0)
    quorum_changes: list[int] = []
    partly_online: defaultdict[str, PartlyOnline] = defaultdict(PartlyOnline)
    lacking = {role: (0, state.list_missing(role)) for role in begin.groups}  # since when, and which resources
    pending: dict[str, bool] = {}  # by resource, before the current event

    def note_missing(role: str, now: int) -> None:
        since, missing = lacking.get(role, (0, []))
        if missing:
            is_routine = any(map(pending.get, missing))
            partly_online[role] = partly_online[role].add(now - since, missing, is_routine=is_routine)
        lacking[role] = now, state.list_missing(role)

    for index, event in enumerate(history):
        for role in state.take(event, commands):
            note_missing(role, event.at)
            is_up = state.serves_clients(role)
            edges = changes.setdefault(role, []) if state.counting[role] else changes.get(role)
            if edges is None or is_up == _is_up_after(edges):
                continue
            if edges and history[edges[-1]].at == event.at:
                edges.pop()  # the previous state lasted no time
            else:
                edges.append(index)
        if isinstance(event, events.ResourceState):
            pending[event.resource] = event.state.endswith("Pending")
        if state.has_quorum != _is_up_after(quorum_changes):
            quorum_changes.append(index)

    explainer = OutageExplainer(Stops(history, votes), state.role_of, defaults or {})
    for span in _spans(quorum_changes):
        explainer.add_quorum_loss(*span)
    roles = {}
    for role in state.counting:
        outages = (explainer.outage(role, *span) for span in _spans(changes.get(role, [])))
        lasting = tuple(outage for outage in outages if outage.length)
        if state.list_missing(role):
            note_missing(role, explainer.end)
        roles[role] = summarize_role(state, role, lasting, partly_online[role])
    logged = (each for each in reversed(history) if isinstance(each, events.EventLog) and each.event_id == QUARANTINED)
    return Availability(roles, tuple(explainer.losses), explainer.snapshot(next(logged, begin)).quarantines)


def summarize_role(
    state: ServiceState, role: str, outages: tuple[Outage, ...], partly_online: PartlyOnline = _NEVER_PARTLY
) -> RoleAvailability:
    """Return the availability of a role in a run that ends in this state."""
    is_partly_online = bool(state.list_missing(role))
    return RoleAvailability(outages, state.failovers.get(role, 0), state.is_up(role), is_partly_online, partly_online)


def _is_up_after(edges: Sequence[int]) -> bool:
    """Whether each start of an outage has its end."""
    return len(edges) % 2 == 0


def _spans(edges: Sequence[int]) -> Iterable[tuple[int, int | None]]:
    """Pair each start with its end, which is None if it is missing."""
    return zip(edges[::2], (*edges[1::2], None), strict=False)
