"""Runs of the whole cluster that follow the worst route of a part, to show how close its bound on downtime is.

Never:    part of a proof. A route may have no run, because its times are merged and the other roles are left out.
"""

from collections.abc import Iterator, Sequence

from failsim.cluster.conditions import Hosted
from failsim.cluster.state import ClusterState
from failsim.driver.core.choices import Choices, PinnedSource
from failsim.driver.run import ActiveRun
from failsim.explore.checker.strategy import CheckJob
from failsim.explore.checker.symbolic_choices import FAULT, Mark
from failsim.explore.runs.rerun import RunResult
from failsim.simulated.backend import SimulatedBackend

OF_MEMBERSHIP = ("may/", "witness-holder/", "next-holder/", "no-vote/")
"""The choices that mean the same in a part and in the whole cluster."""


class _Follower(Choices):
    """Choices that send a role to these nodes in turn, and let everything else take as long as it can."""

    def __init__(self, whole: CheckJob, pinned: dict[str, int], role: str, owners: Sequence[object]) -> None:
        timers = (*whole.scenario.cluster.timing.spans, "for")
        super().__init__(
            PinnedSource(
                pinned | whole.scenario.choices, lambda name, low, high: high if name.split("/")[0] in timers else low
            )
        )
        self.subject, self.owners = f"owner/{role}", iter(owners)

    def pick_node(self, subject: str, nodes: Sequence[str], drawn: int | None = None) -> str:
        if subject == self.subject and (wanted := next(self.owners, None)) in nodes and len(nodes) > 1:
            name = f"{subject}/{self._counts.get(subject, 0) + 1}"
            self.source = PinnedSource({name: nodes.index(wanted)}, self.source)
        return super().pick_node(subject, nodes, drawn)


def follow_route(whole: CheckJob, route: Sequence[Mark], searched: str, role: str) -> Iterator[RunResult]:
    """Yield runs in which the role moves as the `searched` one does, and the first fault finds it in the same state."""
    owners = [mark.value for mark in route if mark.subject == f"owner/{searched}"]
    fault = next((mark for mark in route if mark.subject == FAULT), None)
    if fault is None:
        yield whole.run_with(_Follower(whole, {}, role, owners))
        return

    assert fault.cluster is not None
    wanted = fault.value, _describe(fault.cluster, searched)
    picks = {name: value for name, value in fault.picks.items() if name.startswith(OF_MEMBERSHIP)}
    undisturbed = _Follower(whole, {name: picks[name] for name in picks if not name.startswith("may/")}, role, owners)
    run = ActiveRun(
        whole.scenario, policy=whole.policy, until=whole.until, source=undisturbed, make_backend=SimulatedBackend
    )
    world, times, has_stepped = run.world, [], True
    while has_stepped:
        since, is_wanted = world.now, (len(world.done), _describe(world.cluster, role)) == wanted
        has_stepped = run.step()
        times += (since, world.now) if is_wanted else ()

    entries = dict.fromkeys(name.split("/")[1] for name in picks if name.startswith("may/"))
    for time in dict.fromkeys((times[-1] - 1, times[0] + 1, times[0], times[-1]) if times else ()):
        at = {f"may/{entry}/at/1": max(0, time) for entry in entries}
        yield whole.run_with(_Follower(whole, picks | at, role, owners))


def _describe(cluster: ClusterState, role: str) -> object:
    nodes = [(node.state, node.system) for node in cluster.nodes.values()]
    return nodes, cluster.groups[role].owner, cluster.groups[role].moving, Hosted(role).holds(cluster)
