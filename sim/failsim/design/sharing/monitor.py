"""The monitor of a part's search. It also records what `courses`, `queue` and `writers` need."""

from msgspec import Struct

from failsim.cluster.plan import ClusterPlan
from failsim.cluster.records import State
from failsim.design.sharing.courses import Course, Courses, PartState, Tracking
from failsim.design.sharing.queue import TRANSFERS
from failsim.explore.checker.downtime import AvailabilityMonitor
from failsim.explore.checker.zone import Zone
from failsim.history import events
from failsim.judge.outages.availability import Availability


class Sharing(Struct):
    """The scope of one search, and the results of its runs so far.

    `shared`: the resources that stop serving when their site is removed. `is_queued`: other roles have checkpoints.
    `transfers`: the most checkpoint images that a run transfers. `courses`: only with `tracking`.
    `failed`: the resources that fail in any run.
    """

    shared: tuple[str, ...]
    is_queued: bool
    tracking: Tracking | None
    transfers: int = 0
    courses: Courses = {}
    failed: set[str] = set()

    def make_monitor(self, plan: ClusterPlan) -> type[AvailabilityMonitor]:
        sharing = self
        tracking = self.tracking

        class PartMonitor(AvailabilityMonitor):
            service: PartState

            def __init__(self, begin: events.Begin) -> None:
                super().__init__(begin)
                self.service = PartState(begin)

            def take(self, event: events.AnyEvent) -> events.AnyEvent:
                event = super().take(event)
                state = self.service
                if tracking:
                    tracking.record(state, event, self.begin)
                if sharing.is_queued and isinstance(event, TRANSFERS):
                    state.transfers += 1
                    sharing.transfers = max(sharing.transfers, state.transfers)
                if isinstance(event, events.ResourceState) and event.state == State.FAILED:
                    sharing.failed.add(event.resource)
                if isinstance(event, events.View):
                    sites = set(map(plan.sites.get, event.members))
                    online = state.online
                    state.ended |= {
                        name for name in online.keys() & sharing.shared if plan.sites.get(online[name]) not in sites
                    }
                    self._note_edges(event.at)
                return event

            def availability(self, zone: Zone) -> Availability:
                availability = super().availability(zone)
                if tracking:
                    role = availability.roles[tracking.role]
                    course = Course(self.service.moves, self.service.starts, role.serves_clients)
                    sharing.courses[course] = max(role.downtime, sharing.courses.get(course, 0))
                return availability

        return PartMonitor
