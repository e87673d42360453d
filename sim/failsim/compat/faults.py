"""Released names of the fault handlers, which now derive cuts and repairs from the faults in effect."""

from failsim.driver.core.component_state import update_components
from failsim.driver.core.world import World
from failsim.driver.core.world_parts import ActiveFault
from failsim.driver.handlers.faults import OPPOSITE, WITNESS_DOWN, WITNESS_UP, end_fault
from failsim.driver.handlers.overlapping_faults import note_fault
from failsim.scenario.model import Fault, FaultKind

REPAIRS = {repair: tuple(kind for kind in OPPOSITE if OPPOSITE[kind] is repair) for repair in OPPOSITE.values()} | {
    FaultKind.BOOT: (FaultKind.CRASH, FaultKind.STOP_SERVICE)
}


def heal_except(world: World, ended: Fault, others: list[Fault]) -> None:
    """End a partition, but keep the cuts of the others."""
    current = world.faults.active
    unrelated = (active for active in current if active.fault.kind is not FaultKind.PARTITION)
    world.faults.active = (*unrelated, *map(ActiveFault, others))
    end_fault(world, ended)
    world.faults.active = current


def update_site_storage(world: World, fault: Fault, *, has_ended: bool = False) -> None:
    """Take a site's storage down with the site, or bring it back unless another fault keeps the site down."""
    if not (fault.site and world.plan.has_local_storage and fault.kind in (*WITNESS_DOWN, *WITNESS_UP)):
        return
    if has_ended:
        world.faults.active = tuple(active for active in world.faults.active if active.fault != fault)
    else:
        note_fault(world, fault, 0, None)
    update_components(world)
