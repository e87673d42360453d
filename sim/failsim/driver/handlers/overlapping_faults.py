"""The faults that are in effect, so that the end of one fault does not repair another.

Invariant: a component returns when its last fault ends, or when a recovery step names it. A fault without a duration
           prolongs only its own kind: a restart after a crash also starts a service that was stopped for good.
"""

from msgspec.structs import replace

from failsim.cluster.records import NodeStatus
from failsim.declarations.faults import DISK, FAULT_SPECS, NODE, kinds_of
from failsim.driver.core.component_state import WitnessOutage
from failsim.driver.core.world import World
from failsim.driver.core.world_parts import ActiveFault
from failsim.driver.handlers import faults, stalls
from failsim.scenario.loading.faults import LASTING
from failsim.scenario.model import Fault, FaultKind

OF_NODE = kinds_of(NODE)
OF_DISK = kinds_of(DISK)

GRADUAL = [kind for kind, spec in FAULT_SPECS.items() if set(spec.required) - set(spec.component.identity)]
"""The kinds with an extent, such as `by`. Two faults of one component can differ, so the end of either matters."""


def note_fault(world: World, fault: Fault, by: int, step: int | None) -> None:
    """Record a fault or recovery that is about to be injected. `step`: the step that will end it, if any."""
    if fault.kind is FaultKind.HEAL:
        world.faults.active = tuple(
            part for earlier in world.faults.active for part in _split_by_network(world, earlier)
        )
    active = [earlier for earlier in world.faults.active if not _is_repaired(world, earlier.fault, fault)]
    if fault.kind is FaultKind.DISK_LOSS:
        fault = replace(fault, kind=FaultKind.CRASH)
    new = ActiveFault(fault, by, step)
    if fault.kind is FaultKind.SHARE_OFFLINE:
        new = WitnessOutage(fault, by, step, holder=world.cluster.share_server)
    elif fault.kind is FaultKind.QUORUM_OFFLINE and world.cluster.counts_votes:
        new = WitnessOutage(fault, by, step, holder=world.plan.quorum.witness.lower())
    is_lasting = fault.kind in LASTING and (fault.kind is not FaultKind.FAIL or step is not None)
    if is_lasting and new not in active:
        active.append(new)
    # Only the order within a component matters. Sorting lets a search see that nodes can fail in any order.
    world.faults.active = tuple(sorted(active, key=lambda each: str(each.fault.kind in OF_NODE and each.fault.node)))


def _split_by_network(world: World, active: ActiveFault) -> list[ActiveFault]:
    """Return a partition of all networks as one for each network, so that they can heal separately."""
    if active.fault.kind is not FaultKind.PARTITION or active.fault.network:
        return [active]
    return [replace(active, fault=replace(active.fault, network=name)) for name in world.plan.networks]


def _is_repaired(world: World, old: Fault, new: Fault) -> bool:
    """Return whether the new step ends an old fault, or something else already has, such as a command."""
    if old.nodes:  # a whole site
        return old.site == new.site and new.kind in (FaultKind.BOOT, faults.OPPOSITE[old.kind])
    if old.component != new.component:
        return False
    boots_service = (old.kind, new.kind) == (FaultKind.STOP_SERVICE, FaultKind.BOOT)
    if new.kind is faults.OPPOSITE.get(old.kind) or boots_service:
        return new.network in (None, old.network)
    if old.node is None:
        return False
    if old.key is not None:
        return old.key not in world.machines[old.node].opened
    node = world.cluster.nodes[old.node]
    return old.kind in OF_NODE and node.state is not NodeStatus.DOWN and not node.frozen


def release_fault(world: World, fault: Fault, step: int) -> None:
    """End the fault of a step, and repair its component unless another fault keeps it down."""
    is_repaired = ActiveFault(fault, step=step) not in world.faults.active
    world.faults.active = tuple(
        other
        for other in world.faults.active
        if (other.step, replace(other.fault, network=fault.network)) != (step, fault)
    )
    if is_repaired and fault.kind is FaultKind.FAIL:  # a command or a reboot has started the instance since
        return
    if fault.kind is FaultKind.HANG:  # it belongs to one process, which a restart may have replaced
        stalls.end_hang(world, fault)
        return
    related = [other for other in world.faults.active if other.fault.component == fault.component]
    current = [other for other in related if not other.is_over]

    # A step has already repaired the node, and a command has stopped it since.
    if is_repaired and not related and fault.node and world.cluster.nodes[fault.node].state is NodeStatus.DOWN:
        return
    # Another fault of the same kind keeps the component down.
    if fault.kind not in GRADUAL and any(other.fault.kind is fault.kind for other in current):
        return
    # Another fault of the node will end later, so this repair waits for it.
    if fault.kind in OF_NODE and any(other.step is not None for other in current):
        world.faults.active += (ActiveFault(fault, is_over=True),)
        return

    # Make this repair, and those that have been waiting.
    waiting = {other.fault.kind: other.fault for other in related if other.is_over}
    for other in current:
        waiting.pop(other.fault.kind, None)  # it has recurred, without a duration
    world.faults.active = tuple(other for other in world.faults.active if not (other.is_over and other in related))
    for ended in (waiting | {fault.kind: fault}).values():
        faults.end_fault(world, ended)

    # In the history, that end also stands for these faults, so record that they continue.
    covered = OF_DISK if fault.kind is FaultKind.QUORUM_OFFLINE else (fault.kind,)
    for other in current:
        if other.fault.kind in covered:
            faults.record_fault(world, other.fault, other.by)
