"""The cluster properties that failsim simulates, but that do not apply where a file or a command seems to expect it."""

from collections.abc import Iterator

from failsim.cluster.migration import CLUSTER_LIMIT, DRAIN_ON_SHUTDOWN, HOST_LIMIT, find_machine, migration_limit
from failsim.cluster.plan import ClusterPlan
from failsim.cluster.properties import crosses_subnets, heartbeat_thresholds
from failsim.declarations.properties import Situation, Unsimulated
from failsim.declarations.settings import default_value, effective_value, has_setting

_BETWEEN_SITES = (Situation.NETWORK, Situation.NODE_STOP)


def list_unused_settings(plan: ClusterPlan) -> Iterator[Unsimulated]:
    yield from _list_subnet_settings(plan)
    if not effective_value(plan, DRAIN_ON_SHUTDOWN) and not any(find_machine(plan, role) for role in plan.groups):
        text = (
            f"{DRAIN_ON_SHUTDOWN} (0) of {{}} affects only virtual machines. On a real cluster, it selects whether a "
            "node moves its roles away before it shuts down"
        )
        yield Unsimulated(f"properties.{DRAIN_ON_SHUTDOWN}", text, (Situation.SHUTDOWN,), ("the cluster",))
    if has_setting(plan, CLUSTER_LIMIT) and migration_limit(plan) > max(effective_value(plan, CLUSTER_LIMIT), 1):
        text = (
            f"{CLUSTER_LIMIT} of {{}} equals the hosts' {HOST_LIMIT}. It takes precedence and is 1 by default, so "
            "copy it from Get-Cluster to 'properties:'"
        )
        yield Unsimulated(f"properties.{CLUSTER_LIMIT}", text, (Situation.MOVE,), ("the cluster",))


def _list_subnet_settings(plan: ClusterPlan) -> Iterator[Unsimulated]:
    """Yield the heartbeat settings that do not apply where the file seems to expect it (facts 75, 215)."""
    stated = " ".join(plan.properties)
    is_partly_tuned = plan.fault_domains and "SameSubnet" in stated and "CrossSite" not in stated
    if is_partly_tuned and len(set(heartbeat_thresholds(plan)[min(plan.sites)].values())) > 1:
        text = (
            "between sites, even in one subnet, {} detects a lost node with the defaults of CrossSiteDelay and "
            "CrossSiteThreshold, not with its SameSubnet settings. If the sites are not fault domains, add "
            "'site_aware: false'"
        )
        yield Unsimulated("sites", text, _BETWEEN_SITES, ("the cluster",))

    if crosses_subnets(plan):
        is_tuned = plan.timing.stated.keys() & {"heartbeat", "heartbeats_missed"}
        is_uneven = any(len(set(row.values())) > 1 for row in heartbeat_thresholds(plan).values())
        if is_tuned and is_uneven and "CrossSubnet" not in stated:
            text = (
                "between subnets, {} detects a lost node with the defaults of CrossSubnetDelay and "
                "CrossSubnetThreshold, not with its SameSubnet settings"
            )
            yield Unsimulated("networks", text, _BETWEEN_SITES, ("the cluster",))
        return

    for ending in "Delay", "Threshold":
        name = f"CrossSubnet{ending}"
        between_sites = f"CrossSite{ending}"
        if name not in plan.properties:
            continue
        if plan.fault_domains:
            text = (
                f"{name} of {{}} has no effect, because each site is one subnet. Between sites, {between_sites} applies"
            )
            when = () if between_sites in plan.properties else _BETWEEN_SITES
            yield Unsimulated(f"properties.{name}", text, when, ("the cluster",))
        elif not plan.sites and effective_value(plan, name) != default_value(plan, name):
            text = f"{name} of {{}} has no effect, because all nodes are in one subnet. If not, give networks 'nodes'"
            if plan.network_nodes:
                text = f"{name} of {{}} has no effect, because every two nodes share a cluster network"
            yield Unsimulated(f"properties.{name}", text, (), ("the cluster",))
