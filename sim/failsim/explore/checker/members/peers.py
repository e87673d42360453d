"""Peers: nodes that every fault treats alike. The search for availability tries only one of them in a choice.

Nodes are not renamed, because placement follows their IDs. Only the thing that is chosen moves to a peer.

Invariant: if no run violates the assumptions below, a skipped choice has the same outages as one that is tried.
Proof:     peers hear each other and the same other nodes, so every side of a regroup has all of them or none, and they
           stop in the same step. Only joining can separate them, which the assumption `no-joins` rules out.
           1. The witness and the votes count only for whole sides, so it does not matter which peer has them. Without a
              network fault, there is only one side, so their site does not matter either.
           2. A role stops with its owner, and runs alike on each peer. Only a failed resource makes it leave one peer
              alone, which `no-failures` rules out. If it `_is_placed_freely`, its next owner depends only on how many
              of each set of peers have a rival. Where a node list decides, peers must be adjacent in it, so that the
              first suitable node is in the same set.
           Both runs are alike up to a violation, so if a skipped run has one, the search finds one too.
"""

from collections.abc import Sequence
from itertools import groupby

from failsim.cluster.plan import ClusterPlan
from failsim.cluster.profile import shortest
from failsim.cluster.properties import enforces_anti_affinity
from failsim.driver.core.witness_holder import CORE_GROUP
from failsim.json_types import Frozen
from failsim.scenario.model import Act, Fault, FaultKind, Scenario
from failsim.syntax.sequences import select_instances

PLAIN = (FaultKind.CRASH, FaultKind.SHARE_OFFLINE, FaultKind.QUORUM_OFFLINE, FaultKind.UNAVAILABLE)

Labels = dict[str, object]
"""By node, a value that is equal for peers."""


class Peers(Frozen):
    """`parts`: the peers for the witness and the votes. `by_subject`: the choices in which one peer stands for all."""

    parts: Labels
    by_subject: dict[str, Labels] = {}

    def list_distinct(self, subject: str, nodes: Sequence[str]) -> list[int]:
        """Return the indexes of the nodes that need a branch; empty if all do."""
        labels = [self.by_subject[subject][node] for node in nodes if subject in self.by_subject]
        return sorted(set(map(labels.index, labels)))


def may_have_peers(scenario: Scenario) -> bool:
    """Return whether only plain faults occur, and the witness is tied to no role."""
    plan = scenario.cluster
    if scenario.applications or plan.clocks or plan.is_nt4:
        return False
    faults = select_instances(Fault, scenario.acts)
    lost = {fault.network for fault in faults if not (fault.node or fault.between)}
    if any(lost.issuperset(plan.topology.select(node, plan.internal_networks)) for node in plan.nodes):
        return False  # every node of a subnet may be alone
    follows_role = plan.witness_network_name or CORE_GROUP in map(str.lower, plan.groups)
    is_join_visible = shortest(plan.timing["service_start"]) > 0  # assumptions are checked between steps
    return is_join_visible and not follows_role and all(map(_is_plain, scenario.acts))


def _is_plain(act: Act) -> bool:
    """Return whether it is a fault that treats alike the nodes that it lists together, and those that it omits."""
    return isinstance(act, Fault) and not act.owner_of and (act.kind in PLAIN or bool(act.between))


def find_peers(scenario: Scenario, *, as_owners: bool) -> Peers:
    """Return the peers of a scenario that `may_have_peers`."""
    plan = scenario.cluster
    faults = select_instances(Fault, scenario.acts)
    named = [(plan.witness_host,), *(nodes for each in faults for nodes in ((each.node,), each.nodes, *each.between))]
    named += plan.network_nodes.values()
    by_faults: Labels = {node: [node in nodes for nodes in named] for node in plan.nodes}
    by_site: Labels = {node: (by_faults[node], plan.sites.get(node), scenario.machines[node]) for node in plan.nodes}

    voters = by_site if any(fault.between or fault.network for fault in faults) else by_faults
    by_subject = dict.fromkeys(("witness-holder", "next-holder", "no-vote"), voters)
    as_owners &= plan.timing.counts["quarantine_threshold"] > 1  # only some of the lost peers would be quarantined
    for group in plan.groups:
        if as_owners and _is_placed_freely(plan, group):
            by_subject[f"owner/{group}"] = _label_owners(plan, _with_rivals(plan, group), by_site)
    return Peers(voters, by_subject)


def _with_rivals(plan: ClusterPlan, group: str) -> list[str]:
    return sorted((group, *plan.rivals.get(group, ())))


def _list_limits(plan: ClusterPlan, groups: list[str]) -> list[tuple[str, ...]]:
    """Return the sets of nodes on which a resource of these groups can run, or cannot."""
    resources = (plan.resources[name] for group in groups for name in plan.groups[group].resources)
    limits = (nodes for each in resources for nodes in (each.possible_owners, each.off_subnet or None))
    return [nodes for nodes in limits if nodes is not None]


def _is_placed_freely(plan: ClusterPlan, group: str) -> bool:
    """Return whether, for the group and its rivals, it cannot matter which other groups are on a node."""
    groups = _with_rivals(plan, group)
    if len(groups) > 1 and enforces_anti_affinity(plan):
        return False
    if len(groups) > 2 and _list_limits(plan, groups):
        return False  # a misplaced role can move later, and so free a node unless it shares that one
    checkpointed = {each.group for each in plan.resources.values() if each.checkpoints}  # they may share a key
    return not any(
        each in plan.replica_modes or checkpointed > {each} or _with_rivals(plan, each) != groups for each in groups
    )


def _label_owners(plan: ClusterPlan, groups: list[str], by_site: Labels) -> Labels:
    """Split the peers further, by the possible owners and node lists of these rivals."""
    limits = _list_limits(plan, groups)
    preferred = [plan.groups[group].preferred_owners for group in groups]
    listed = {node: node for nodes in preferred for node in nodes}
    if not limits and not listed:
        return by_site
    runs = groupby(plan.nodes_by_id, lambda node: (by_site[node], listed.get(node), [node in each for each in limits]))
    return {node: number for number, (_, run) in enumerate(runs) for node in run}
