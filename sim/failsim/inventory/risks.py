"""The risks that only a collection shows, because a scenario has no logs, current votes or single registry values."""

from collections.abc import Iterator

from failsim.declarations.risks import Risk, Urgency
from failsim.declarations.service_values import SERVICE_VALUES
from failsim.history.names import RoleNames
from failsim.history.notes import summarize_names
from failsim.inventory.model import Cluster, format_value_path
from failsim.inventory.replicas import list_groups
from failsim.inventory.settings import find_witness
from failsim.registry import KeyPath
from failsim.syntax.sequences import distinct

MAX_TRANSITIONS = 20_000
"""The collector keeps only this many of a node's latest state changes."""


def list_stated_faults(cluster: Cluster) -> Iterator[Risk]:
    """Yield the faults without their effects, for a cluster that cannot be simulated."""
    faults = [("node-not-up", node.name, node.state) for node in cluster.nodes if node.state not in ("", "Up")]
    faults += [("node-without-vote", node.name, "without a vote") for node in cluster.nodes if node.weight == 0]
    witness = find_witness(cluster)
    for each in cluster.resources:
        if each is witness and each.state not in ("", "Online"):
            faults.append(("witness-not-online", each.name, each.state))
        elif each.state == "Failed":
            faults.append(("resource-failed", each.name, each.state))
    for rule, name, state in faults:
        yield Risk(rule, Urgency.NOW, (), (name,), f"{name} is {state}.")
    yield from find_unready_replicas(cluster)
    yield from find_different_settings(cluster)


def find_sole_voter(cluster: Cluster, roles: RoleNames) -> Iterator[Risk]:
    """Dynamic quorum also takes a vote from healthy nodes, so that is reported only if a single vote is left."""
    up = [node for node in cluster.nodes if node.state in ("Up", "Paused")]
    voters = [node.name for node in up if node.current_weight != 0]
    witness = find_witness(cluster)
    if len(up) > len(voters) == 1 and (witness is None or witness.state != "Online"):
        text = f"Only {voters[0]} has a vote now (DynamicWeight). If it crashes, the cluster loses quorum."
        yield Risk("sole-voter", Urgency.ONE_FAULT, roles, tuple(voters), text)


def find_unready_replicas(cluster: Cluster) -> Iterator[Risk]:
    """SQL Server lists a secondary replica as a possible owner only if it is an automatic partner (fact 199)."""
    if alone := tuple(group.group for group in list_groups(cluster) if len(group.possible_owners) == 1):
        text = (
            f"No secondary replica of {summarize_names(alone)} is ready for automatic failover: "
            "the primary is the only possible owner."
        )
        yield Risk("replica-not-ready", Urgency.ONE_FAULT, alone, (), text)


def find_different_settings(cluster: Cluster) -> Iterator[Risk]:
    """There is no advice, because nothing says which node is right."""
    nodes_by_data: dict[tuple[KeyPath, str], dict[str, list[str]]] = {}
    for node in cluster.nodes:
        for key, name, data in node.settings:
            # Whole keys have registry findings, and the Cluster service's values matter only if they block it.
            if not cluster.registry[node.name].known(key) and all(key != other for other, _, _ in SERVICE_VALUES):
                nodes_by_data.setdefault((key, name), {}).setdefault(data.lower() or "not set", []).append(node.name)

    for (key, name), sides in nodes_by_data.items():
        if len(sides) > 1 and set(sides) != {"0", "not set"}:
            place = format_value_path(key, name)
            values = ", but ".join(f"{data} on {summarize_names(nodes)}" for data, nodes in sides.items())
            text = f"{place} is {values}. A role may not start or connect after a failover."
            yield Risk("nodes-differ", Urgency.ONE_FAULT, (), (place,), text)


def find_untried_standbys(cluster: Cluster, roles: RoleNames) -> Iterator[Risk]:
    """Find the roles that no log shows online on another possible owner. An unread log proves nothing."""
    if cluster.states_since is None or not cluster.transitions:
        return
    logs = ([change.time for change in cluster.transitions if change.node == node] for node in cluster.registry)
    since = max([cluster.states_since, *(min(times) for times in logs if len(times) >= MAX_TRANSITIONS)])
    ran = {(each.resource, each.node) for each in cluster.transitions if each.state in ("Online", "OfflinePending")}

    untried: dict[tuple[str, ...], list[str]] = {}
    for role in roles:
        # A failed move can start a role's disks and addresses, so only the resources that nothing needs count.
        online = [resource for resource in cluster.members(role) if resource.state == "Online"]
        needed = {name for resource in online for name in resource.depends_on}
        for resource in (each for each in online if each.name not in needed):
            standbys = tuple(node for node in cluster.owners(resource) if node != cluster.host(resource))
            if standbys and all(node in cluster.logged and (resource.name, node) not in ran for node in standbys):
                untried.setdefault(standbys, []).append(role)
                break
    if untried:
        names = tuple(role for same in untried.values() for role in same)
        nodes = distinct(node for standbys in untried for node in standbys)
        where = " or ".join(nodes) if len(untried) == 1 else "a standby node"
        text = (
            f"The logs since {since:%Y-%m-%d} never show {summarize_names(names)} fully online on {where}, "
            "so a failover may be untested."
        )
        yield Risk("untried-standby", Urgency.ONE_FAULT, names, nodes, text)
