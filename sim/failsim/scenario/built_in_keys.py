"""Adds the registry keys that a built-in resource type manages by itself to a procedure's cluster (facts 196, 197).

Assumed:  each key in `MANAGED_KEYS` may or may not be checkpointed, unless the resource has a `checkpoints` list.
"""

from msgspec.structs import replace

from failsim.cluster.plan import ClusterPlan
from failsim.cluster.profile import Profile
from failsim.declarations.resource_types import MANAGED_KEYS, ResourceType
from failsim.registry import EMPTY, KeyPath, Value, physical
from failsim.registry.names import is_covered
from failsim.scenario.model import AssumedCheckpoint, Scenario

DTC_KEY = ("MSDTCPRIVATE", "MSDTC", "Security")
"""From Windows Server 2008 on, a clustered DTC has its settings here, below its key in the cluster database."""

_LOCAL_DTC = KeyPath.parse(r"SOFTWARE\Microsoft\MSDTC")
_LOCAL_DTC_SETTINGS = (_LOCAL_DTC, _LOCAL_DTC / "Security")


def explain_local_dtc(key: KeyPath, plan: ClusterPlan) -> tuple[str, str] | None:
    """Return a reason and a remedy if a change to this key may be meant for a clustered DTC, which does not read it."""
    if key not in _LOCAL_DTC_SETTINGS or plan.profile is not Profile.WSFC:
        return None
    for name, resource in plan.resources.items():
        if resource.type is ResourceType.TRANSACTION_COORDINATOR:
            return (
                f"this key configures only the node's local DTC, not the clustered DTC '{name}'",
                "configure the clustered DTC in Component Services, or with Set-DtcNetworkSetting -DtcName, "
                "which is not simulated and needs the comment 'failsim: ignore[unsupported-command] <your reason>'. "
                "If you mean the local DTC, add the comment 'failsim: ignore[wrong-key] <your reason>'",
            )
    return None


def with_built_in_keys(scenario: Scenario) -> Scenario:
    """Return the scenario with these keys, and with an uncertain checkpoint on each that may have one. Idempotent."""
    plan = scenario.cluster
    resources = dict(plan.resources)
    holders: dict[KeyPath, list[str]] = {}  # the resources that may have a checkpoint for each key
    for name, resource in plan.resources.items():
        if resource.type is ResourceType.TRANSACTION_COORDINATOR and plan.profile is Profile.WSFC:
            resources[name] = replace(resource, private_key=DTC_KEY)
        elif not resource.lists_checkpoints:
            for text in MANAGED_KEYS.get(resource.type, ()):
                holders.setdefault(KeyPath.parse(text), []).append(name)

    registry = dict(scenario.machines)
    open_keys = scenario.open_keys
    assumed = list(scenario.assumed_checkpoints)
    listed = plan.list_checkpointed_keys()
    for key, names in holders.items():
        root = physical(key)
        first = resources[names[0]]
        # A listed checkpoint on the key, or above it, leaves nothing to assume.
        if is_covered(root, listed):
            continue

        # As for every assumed checkpoint, the plan has it on the first resource that may hold it.
        settle = f"list the keys under 'checkpoints:' of '{first.name}' in the cluster file ([] for none)"
        assumed.append(AssumedCheckpoint(key, tuple(names), False, settle, settle))
        resources[first.name] = replace(first, checkpoints=(*first.checkpoints, key))

        # If no node lists values in the key, its contents are unknown. A default value marks it in `open_keys`.
        if not any((tree.at(root) or EMPTY).values for tree in registry.values()):
            open_keys = open_keys.with_value(root, "", Value.none())
        registry = {node: tree.with_key(root) if tree.at(root) is None else tree for node, tree in registry.items()}

    if resources == plan.resources:
        return scenario
    plan = replace(plan, resources=resources)
    return replace(scenario, cluster=plan, registry=registry, open_keys=open_keys, assumed_checkpoints=tuple(assumed))
