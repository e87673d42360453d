"""Runs of the whole cluster that imitate what the search of a part has found: a problem, or its worst downtime.

Never:    part of a proof. There may be no such run, because the other roles do not cause every delay of a part.
"""

from collections.abc import Iterator, Sequence
from functools import partial
from itertools import product
from operator import sub

from failsim.cluster.conditions import Hosted
from failsim.cluster.state import ClusterState
from failsim.driver.core.choices import Choices, PinnedSource, SeededSource
from failsim.driver.run import ActiveRun
from failsim.explore.checker.strategy import CheckJob
from failsim.explore.checker.symbolic_choices import FAULT, Mark
from failsim.explore.runs.rerun import RunResult
from failsim.history import events
from failsim.simulated.backend import SimulatedBackend

SEEDS = 6
"""How many placements of the other roles are tried to confirm a problem."""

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


def repeat_example(
    whole: CheckJob, part: CheckJob, choices: dict[str, int], role: str, name: str
) -> Iterator[RunResult]:
    """Yield runs of the whole cluster with a part's choices, in which the role has this name.

    The steps take other times there, so the faults are moved with each of them in turn, or to just before it. Other
    roles may be on the node that fails, so the other nodes are tried too, and the witness moves with the fault.
    """
    faults = {choice: value for choice, value in choices.items() if choice.startswith("may/")}
    entries = [choice.rpartition("/") for choice in faults if choice.count("/") == 2]  # as in may/1/1
    starts = {at: faults.get(at, 0) for at in (f"{entry}/at/{number}" for entry, _, number in entries)}
    rest = {choice: value for choice, value in choices.items() if choice not in faults}
    in_part = _list_times(part.run(rest))
    rest = {choice.replace(f"/{role}/", f"/{name}/"): value for choice, value in rest.items()}

    def place(seed: int, choice: str, low: int, high: int) -> int:
        is_open = seed and choice.startswith("owner/") and not (seed % 2 and f"/{name}/" in choice)
        return SeededSource(seed)(choice, low, high) if is_open else low

    count = len(whole.scenario.cluster.nodes)
    of_nodes = ("witness-holder/1", *(f"{entry}/node/{number}" for entry, _, number in entries))
    for seed, turn in product(range(SEEDS), range(count if entries else 1)):
        source, turned = partial(place, seed), {each: (choices.get(each, 0) + turn) % count for each in of_nodes}
        times = _list_times(whole.run(rest | turned, source))
        before = (time - 1 - min(starts.values()) for time in times if starts)
        for shift in dict.fromkeys((0, *map(sub, times, in_part), *before)):
            moved = {choice: max(0, time + shift) for choice, time in starts.items()}
            yield whole.run(rest | faults | turned | moved, source)


def _list_times(result: RunResult) -> list[int]:
    """Return the times of the commands and of the nodes' changes, which a part has in common with the whole cluster."""
    return [event.at for event in result.history if isinstance(event, events.Command | events.NodeState)]
