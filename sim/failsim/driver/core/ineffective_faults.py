"""Warns about a step whose fault changed nothing, because the scenario then tests less than it seems to.

Invariant: the warning changes no history. It is a doubt, unless another repetition or timing has an effect
           (`explore.reruns.idle`).
"""

from collections.abc import Iterator
from contextlib import contextmanager

from msgspec.structs import replace

from failsim.declarations.faults import WITNESS_FAULTS, FaultKind, choose_witness_fault
from failsim.driver.core.world import World
from failsim.history import events
from failsim.history.notes import (
    INEFFECTIVE_FAULT,
    ScenarioNote,
    make_step_warning,
    suggest_acceptance,
)
from failsim.scenario.model import Fault
from failsim.syntax.note_wording import Weight


@contextmanager
def warn_if_unchanged(world: World, fault: Fault, index: int) -> Iterator[None]:
    """Compare the world before and after the block, which injects the fault of the step with this index."""
    if not (world.steps[index].place.line or world.settings.is_recorded):  # a random fault may find nothing to break
        yield
        return
    before = _snapshot(world)
    last = world.recorder.last
    yield

    quorum = world.plan.quorum
    is_absent = any(
        not (quorum.has_witness and fault.kind is choose_witness_fault(alias, is_share=quorum.model.is_share))
        for alias, kinds in WITNESS_FAULTS.items()
        if fault.kind in kinds
    )
    is_quiet = all(isinstance(event, events.Fault) for event in world.recorder.after(last))
    is_idle = is_absent or (is_quiet and before == _snapshot(world) and not _is_for_other_subnet(world, fault))
    note_effect(world, fault.alias or fault.kind, index, is_idle=is_idle)


def _is_for_other_subnet(world: World, fault: Fault) -> bool:
    """A test for any owner repeats a fault for the network of each subnet, although the node is in only one."""
    if not (fault.node and fault.network) or fault.node in world.plan.nodes_on(fault.network):
        return False
    own = [replace(fault, network=network) for network in world.plan.networks_of(fault.node)]
    return any(step.act in own for step in world.steps)


def note_effect(world: World, name: str, index: int, *, is_idle: bool) -> None:
    """Warn once for a step whose fault is idle, unless the scenario's notes already say that it is ignored."""
    notes = world.ledger.facts.scenario_notes
    repeat = world.steps[index].repeat
    if is_idle and all(note.key not in (f"step {index + 1}", f"fault: {name}") for note in notes):
        repetition, _ = world.progress.repetitions.get(index, (repeat, 0))  # the last repetition has no entry
        world.ledger.learn_more(scenario_notes=[_warn(name, index, repeat, has_effect=repetition > 1)])
    elif not is_idle and repeat > 1 and (doubt := _warn(name, index, repeat, has_effect=False)) in notes:
        weaker = _warn(name, index, repeat, has_effect=True)
        world.ledger.learn(scenario_notes=tuple(weaker if note == doubt else note for note in notes))


def _warn(name: str, index: int, repeat: int, *, has_effect: bool) -> ScenarioNote:
    """`has_effect`: in another repetition."""
    when = "in any repetition" if repeat > 1 else "when it started"
    if has_effect:
        when = "at least once"
    text = f"'fault: {name}' changed nothing {when}. Its target was already in that state, or not in use."
    advice = f"Check the target and the time. {suggest_acceptance(INEFFECTIVE_FAULT)}"
    warning = make_step_warning(INEFFECTIVE_FAULT, index + 1, text, advice=advice)
    return warning.with_parts(weight=Weight.NOTE) if has_effect else warning


def note_hung_start(world: World, node: str, resource: str) -> None:
    """Withdraw the warning about a `hang` that had no process to hang, because one hangs now."""
    faults = ((number, step.act) for number, step in enumerate(world.steps, 1) if isinstance(step.act, Fault))
    hang = FaultKind.HANG, node, resource
    steps = {f"step {number}" for number, fault in faults if (fault.kind, fault.node, fault.resource) == hang}
    notes = world.ledger.facts.scenario_notes
    world.ledger.learn(scenario_notes=tuple(n for n in notes if n.code != INEFFECTIVE_FAULT or n.key not in steps))


def _snapshot(world: World) -> object:
    """Return everything that a fault can change without recording another event."""
    hung = [hang.processes for hang in world.faults.hangs if hang.processes and not hang.hangs_starts]
    opened = [set(machine.opened) for machine in world.machines.values()]
    return world.cluster, set(world.operations.by_number), world.disk.refuses, world.disk.slower, hung, opened
