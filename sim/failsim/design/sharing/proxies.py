"""A proxy is a role without preferred owners, rivals or priority, which starts as slowly as any role of its kind.

Roles that differ only in these share the searches of a proxy. Each role then selects the courses that it can take.

Invariant: a role has the answer of its own search, or none. `courses` verifies in every run that no node joins, that
           no resource fails except the tried one on its first owner, and that nothing interrupts a start. Then:
           1. Membership does not depend on the role, and peers stop together (`members.peers`). So the role runs alike
              on all peers, and preferences, rivals and node IDs decide only to which peers it moves. The cluster's own
              rule tells that from the members. A rival stays on its first owner while that runs; see `_find_targets`.
           2. While a serial resource starts, its role is down and does nothing else. A faster start shortens the outage
              by the difference, unless a failure count expires meanwhile.
Checked:   `tests/design/test_proxies.py` compares with each role's own search.
"""

from collections.abc import Hashable, Iterator
from functools import cache
from itertools import product

from msgspec.structs import replace

from failsim.cluster.generation import MILLISECOND
from failsim.cluster.plan import ClusterPlan
from failsim.cluster.properties import isolation_period, priority, resource_property
from failsim.cluster.state import ClusterState
from failsim.cluster.transitions import initial_cluster, with_group
from failsim.declarations.durations import START
from failsim.design.failures import Combination, Kind
from failsim.design.parts import Part, can_be_proxy
from failsim.design.results import Answer, Survives
from failsim.design.sharing.courses import Courses, Move, Tracking
from failsim.explore.parts.alike import can_be_replaced, without_placement
from failsim.explore.parts.influence import find_parts_without_writers
from failsim.judge.outages.parts import Phrase

MOST_LOST_RIVALS = 2
"""With more, there are too many ways to place them."""


class Proxy(Part):
    """The part in which a proxy replaces `role`. `real`: the plan of its own part. `rivals`: also indirect ones."""

    def __init__(self, own: Part, role: str, start_times: dict[str, int]) -> None:
        self.role = role
        self.real = own.plan
        real = own.plan
        slower = {
            name: replace(real.resources[name], timing=real.resources[name].timing | {START: time})
            for name, time in start_times.items()
        }
        plan = replace(without_placement(real, role), resources=real.resources | slower)
        super().__init__(replace(own.scenario, cluster=plan), find_parts_without_writers(plan)[role], [role], own)
        self._saved = {name: start_times[name] - time for name, time in _find_serial_starts(real, role).items()}
        self.rivals = [name for name, rivals in real.rivals.items() if rivals and name != role]
        self._list_targets = cache(self._find_targets)

    def track(self, combination: Combination) -> Tracking:
        first = combination.first
        return Tracking(self.role, tuple(self._saved), first.names if first.kind is Kind.RESOURCE else ())

    def derive(
        self, answer: Answer, courses: Courses, combination: Combination, nodes: dict[str, str], names: dict[str, str]
    ) -> Answer | None:
        """Return the role's answer, if it follows from the proxy's. `nodes` and `names` rename the courses."""
        for name in self.track(combination).failing:
            if max(courses.values()) >= resource_property(self.real, name, "RestartPeriod") * MILLISECOND:
                return None
        routes = {course.moves for course in courses}
        taken = set(self._select(routes, (), {self.real.first_owner(self.role)}, combination, nodes))
        if None in taken:
            return None

        own = [course for course in courses if course.moves in taken]
        downtimes = [
            courses[course] - sum(self._saved[names[start]] for start in course.starts)
            for course in own
            if course.is_online
        ]
        if len(downtimes) == len(own):
            return Answer(Survives.YES, max(downtimes))
        # Only a run that ends without quorum is an example for every role.
        if answer.parts and answer.parts[-1].kind is Phrase.LOST_QUORUM:
            return replace(answer, survives=Survives.CHANCE if downtimes else Survives.NO)
        return None

    def _select(
        self,
        routes: set[tuple[Move, ...]],
        made: tuple[Move, ...],
        owners: set[str],
        combination: Combination,
        nodes: dict[str, str],
    ) -> Iterator[tuple[Move, ...] | None]:
        """Yield the routes that the role can take after the moves that it has `made`, and None if that is unknown."""
        yield made
        ahead = {route[len(made)] for route in routes if route != made == route[: len(made)]}
        if not ahead:
            return
        if combination.first.kind in (Kind.NETWORK, Kind.STORAGE, Kind.CABLE):  # these can separate peers
            yield None
        peers = {node: _describe_peer(self.plan, node, combination) for node in self.plan.nodes}
        for members in {move.members for move in ahead}:
            searched = {move: peers[nodes[move.target]] for move in ahead if move.members == members}
            renamed = frozenset(nodes[node] for node in members)
            left = set(map(self.real.first_owner, (self.role, *self.rivals))) - renamed
            is_together = not made and len({peers[node] for node in left}) == 1
            cases = {
                targets for owner in owners for targets in self._list_targets(owner, renamed, is_together=is_together)
            }
            kinds = {frozenset(peers[node] for node in targets) for targets in cases}
            if len(kinds) != 1 or not frozenset() < kinds.pop() <= set(searched.values()):
                yield None
            for move, kind in searched.items():
                if reached := {node for targets in cases for node in targets if peers[node] == kind}:
                    yield from self._select(routes, (*made, move), reached, combination, nodes)

    def _find_targets(self, owner: str, members: frozenset[str], *, is_together: bool) -> set[frozenset[str]]:
        """Return the nodes to which the role can move, for each placement that its lost rivals may have by then.

        `is_together`: those rivals have stopped at the same time as the role, so all are placed now.
        """
        real = self.real
        role = self.role
        cluster = with_group(initial_cluster(real), role, owner=owner)
        cluster = replace(cluster, view=replace(cluster.view, members=tuple(sorted(members))))
        if owner in members:  # a resource has failed
            return {frozenset(cluster.candidates(role, besides=owner, after=owner)[:1])}
        lost = [rival for rival in self.rivals if real.first_owner(rival) not in members]
        if len(lost) > MOST_LOST_RIVALS:
            return set()
        if is_together and all(isolation_period(real, rival) == isolation_period(real, role) for rival in lost):
            return {frozenset(_place(cluster, role, {role, *lost}))}
        cases = set()
        for places in product((owner, *members), repeat=len(lost)):
            for rival, place in zip(lost, places, strict=True):
                cluster = with_group(cluster, rival, owner=place)
            cases.add(frozenset(_place(cluster, role, {role})))
        return cases


def _place(cluster: ClusterState, role: str, waiting: set[str]) -> Iterator[str]:
    """Yield each node that can take the role, if the `waiting` roles are placed in the order of their priorities."""
    highest = max(priority(cluster.plan, group) for group in waiting)
    for group in waiting:
        heir = cluster.heir(group, after=cluster.groups[group].owner)
        if heir and priority(cluster.plan, group) == highest:
            for node in cluster.by_chance(group, heir):
                if group == role:
                    yield node
                else:
                    yield from _place(with_group(cluster, group, owner=node), role, waiting - {group})


def _describe_peer(plan: ClusterPlan, node: str, combination: Combination) -> Hashable:
    hosts = ((node in (each.possible_owners or ()), node in each.off_subnet) for each in plan.resources.values())
    stops = (node in phase for phase in combination.stops_by_phase)
    return plan.sites.get(node), plan.networks_of(node), node == plan.witness_host, *stops, *hosts


def _find_serial_starts(plan: ClusterPlan, role: str) -> dict[str, int]:
    """Return the fixed start times of the resources that start either before or after each other one of the role."""
    cluster = initial_cluster(plan)
    names = plan.groups[role].resources
    return {
        name: time
        for name in names
        if plan.resources[name].online and name not in plan.alternatives
        if not plan.resources[name].auxiliary  # its start is not part of the outage
        if {name, *cluster.all_dependencies(name), *cluster.all_dependents(name)} == set(names)
        if isinstance(time := plan.timer_of(name, START), int) and time > 0
    }


def find_proxies(parts: dict[str, Part]) -> dict[str, Proxy]:
    """Return the proxy of each role that can have one."""
    slowest: dict[Hashable, int] = {}
    kinds: dict[str, dict[str, Hashable]] = {role: {} for role, part in parts.items() if _is_simple(part.plan, role)}
    for role, kind_of in kinds.items():
        plan = parts[role].plan
        names = plan.groups[role].resources
        for name, time in _find_serial_starts(plan, role).items():
            timeout = resource_property(plan, name, "PendingTimeout")
            kind_of[name] = kind = names.index(name), timeout, *(plan.resources[each].type for each in names)
            slowest[kind] = max(time, slowest.get(kind, 0))
    proxies = (
        Proxy(parts[role], role, {name: slowest[kind] for name, kind in kind_of.items()})
        for role, kind_of in kinds.items()
    )
    return {each.role: each for each in proxies if can_be_proxy(each.scenario)}


def _is_simple(plan: ClusterPlan, role: str) -> bool:
    """Return whether the other roles of its part affect it only as rivals, or by holding the witness."""
    checkpointed = {resource.group for resource in plan.resources.values() if resource.checkpoints}
    if len(checkpointed) > 1 or plan.witness_network_name:
        return False
    return all(can_be_replaced(plan, name) for name in (role, *plan.rivals))
