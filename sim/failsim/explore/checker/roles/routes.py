"""Runs of the whole cluster that imitate what the search of a part has found: a problem, or its worst downtime.

Never:    part of a proof. There may be no such run, because the other roles do not cause every delay of a part.
"""

from collections.abc import Iterable, Iterator, Sequence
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
    """Choices that send a role to these nodes in turn, and let everything take as long as it can.

    With a `seed`, the other roles are placed at random.
    """

    def __init__(self, whole: CheckJob, pinned: dict[str, int], role: str, owners: Sequence[object], seed: int) -> None:
        timers = (*whole.scenario.cluster.timing.spans, "for")

        def choose(name: str, low: int, high: int) -> int:
            if seed and name.startswith("owner/"):
                return SeededSource(seed)(name, low, high)
            return high if name.partition("/")[0] in timers else low

        super().__init__(PinnedSource(pinned | whole.scenario.choices, choose))
        self.subject, self.owners = f"owner/{role}", iter(owners)

    def pick_node(self, subject: str, nodes: Sequence[str], drawn: int | None = None) -> str:
        if subject == self.subject and (wanted := next(self.owners, None)) in nodes and len(nodes) > 1:
            name = f"{subject}/{self._counts.get(subject, 0) + 1}"
            self.source = PinnedSource({name: nodes.index(wanted)}, self.source)
        return super().pick_node(subject, nodes, drawn)


def follow_route(whole: CheckJob, route: Sequence[Mark], searched: str, role: str) -> Iterator[RunResult]:
    """Yield runs in which the role moves as the `searched` one does, and the first fault finds it in the same state."""
    owners = [mark.value for mark in route if mark.subject == f"owner/{searched}"]
    fault = next((mark for mark in route if mark.subject == FAULT), Mark(FAULT))
    picks = {name: value for name, value in fault.picks.items() if name.startswith(OF_MEMBERSHIP)}
    undisturbed = {name: value for name, value in picks.items() if not name.startswith("may/")}
    entries = dict.fromkeys(name.split("/")[1] for name in picks.keys() - undisturbed.keys())

    for seed in range(SEEDS if whole.scenario.cluster.rivals.get(role) else 1):  # a rival can be in the way
        follow = partial(_Follower, whole, role=role, owners=owners, seed=seed)
        for time in _list_moments(whole, follow(undisturbed), fault, searched, role):
            yield whole.run_with(follow(picks | {f"may/{entry}/at/1": max(0, time) for entry in sorted(entries)}))


def _list_moments(whole: CheckJob, choices: Choices, fault: Mark, searched: str, role: str) -> Iterable[int]:
    """Return the times for a fault, with the most promising first.

    Routes can merge after the fault, so the worst may begin later than this one, while the role is still in that state.
    """
    if fault.cluster is None:
        return (0,)
    run = ActiveRun(
        whole.scenario, policy=whole.policy, until=whole.until, source=choices, make_backend=SimulatedBackend
    )
    wanted_role, wanted_nodes = _describe(fault.cluster, searched)
    world, has_stepped = run.world, True
    times: list[int] = []
    later: dict[int, int] = {}  # by the number of finished steps
    while has_stepped:
        since, done, (of_role, of_nodes) = world.now, len(world.done), _describe(world.cluster, role)
        has_stepped = run.step()
        if (done, of_role, of_nodes) == (fault.value, wanted_role, wanted_nodes):
            times += since, world.now
        elif times and of_role != wanted_role:
            break
        elif times and world.now > since:
            later[done] = world.now - 1
    return dict.fromkeys((times[-1] - 1, *reversed(later.values()), times[0] + 1, times[0], times[-1]) if times else ())


def _describe(cluster: ClusterState, role: str) -> tuple[object, object]:
    group = cluster.groups[role]
    nodes = [(node.state, node.system) for node in cluster.nodes.values()]
    return (group.owner, group.moving, Hosted(role).holds(cluster)), nodes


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
