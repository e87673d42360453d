"""The courses that a role can take after a failure: where it moves, and which resources it starts.

Invariant: the course so far is part of the fingerprint, so a complete search finds every course and its worst downtime.
           The search stops at the first run to which the argument in `proxies` does not apply.
"""

from failsim.explore.checker.search import StopSearch
from failsim.history import events
from failsim.history.names import ResourceNames
from failsim.history.service_state import ServiceState
from failsim.json_types import Frozen


class Move(Frozen):
    """The role goes to `target`, which is one of the running `members`."""

    members: frozenset[str]
    target: str


class Course(Frozen):
    moves: tuple[Move, ...]
    starts: tuple[str, ...]
    is_online: bool


Courses = dict[Course, int]
"""The longest downtime of each course, in microseconds."""


class PartState(ServiceState):
    """Adds the course and the count of `transfers`. `is_starting`: from a recorded start until the role is up."""

    moves: tuple[Move, ...]
    starts: tuple[str, ...]

    def __init__(self, begin: events.Begin) -> None:
        super().__init__(begin)
        self.moves, self.starts, self.view, self.is_starting, self.transfers = (), (), self.members, False, 0


class Tracking(Frozen):
    """Events to record: the moves of `role`, and the starts of `resources`. `failing` may fail on the first owner."""

    role: str
    resources: ResourceNames
    failing: tuple[str, ...]

    def record(self, state: PartState, event: events.AnyEvent, begin: events.Begin) -> None:
        if self._is_irregular(state, event, begin):
            raise StopSearch("the roles need their own searches")
        match event:
            case events.View():
                state.view = frozenset(event.members)
            case events.GroupOwner(group=self.role):
                state.moves += (Move(state.view & state.members, event.owner),)
            case events.ProcessStarted() if event.resource in self.resources:
                state.starts += (event.resource,)
                state.is_starting = True
            case events.ResourceState() if state.is_up(self.role):
                state.is_starting = False

    def _is_irregular(self, state: PartState, event: events.AnyEvent, begin: events.Begin) -> bool:
        """Return whether start times or the choice between like nodes can change what follows this event."""
        owner = state.moves[-1].target if state.moves else begin.groups[self.role].owner
        match event:
            case events.ProcessEnded(reason="died") | events.ResourceState(state="Failed"):
                return bool(state.moves) or event.resource not in self.failing
            case events.NodeState(state="Up") | events.CriticalPause() | events.ClientAccess() | events.SplitBrain():
                return True
            case events.NodeState():
                return state.is_starting and event.node == owner
            case events.Fault() | events.End():
                return state.is_starting
            case events.View():
                return owner not in state.view  # it could have to wait for a rival that is lost only now
        return False
