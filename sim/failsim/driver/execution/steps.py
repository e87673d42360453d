"""Execution of a scenario's steps: operator commands, application writes and faults.

A step stands for an operator, and so has no host node. Each of its commands runs on an issuing computer
(`StepProgress.issuers`): it waits while that is frozen, and fails if that turns off. The operator then continues.
"""

from collections.abc import Iterable
from itertools import takewhile

from msgspec.structs import replace

from failsim.checkpoint.effects import Op
from failsim.cluster.conditions import Condition
from failsim.cluster.effects import HandOver, Lapse, Sleep
from failsim.cluster.node import Boot, StartService
from failsim.cluster.profile import shortest
from failsim.cluster.records import NodeStatus
from failsim.commands.cluster_names import (
    OTHER_CLUSTER_REMEDY,
    collect_cluster_names,
    explain_other_cluster,
    is_simulated_cluster,
)
from failsim.commands.requests import (
    STATE_WAIT,
    AddCheckpoints,
    Command,
    RegistryRequest,
    SetParameters,
    Shell,
)
from failsim.declarations.faults import FaultKind, Impact, choose_witness_fault, kinds_with
from failsim.driver.core.component_state import update_components
from failsim.driver.core.ineffective_faults import note_effect, warn_if_unchanged
from failsim.driver.core.pending_effects import PendingEffect, RunningOperation, StepStart
from failsim.driver.core.world import CompletionHandlers, World, index_by_effect
from failsim.driver.execution.cluster_commands import run_cluster_command
from failsim.driver.execution.completion import FinishStep, StepEffect, StepOperation, complete_command, wait_until
from failsim.driver.execution.name_resolution import list_targets
from failsim.driver.execution.registry_commands import run_registry_command
from failsim.driver.execution.results import IssuedCommand, choose_command_node
from failsim.driver.execution.scripting.scripts import BeginScript, RunScript
from failsim.driver.execution.scripting.temporary_changes import track_step_end
from failsim.driver.execution.step_checks import check_expectations, check_failure
from failsim.driver.handlers import faults
from failsim.driver.handlers.overlapping_faults import note_fault, release_fault
from failsim.driver.handlers.scripting.varied_times import COMMAND_GAP
from failsim.history import events
from failsim.history.account import UNKNOWN_NAME, Entry, Location, Status
from failsim.history.notes import make_assumption
from failsim.history.run_facts import TakenDown
from failsim.scenario.model import After, App, At, Do, Fault, Period, Script, Step
from failsim.syntax.reason import Reason

TAKE_NODE_DOWN = (*kinds_with(Impact.HALTS_NODE), FaultKind.STOP_SERVICE)


class AwaitStep(StepEffect, StepStart):
    """Effect: wait for the step's start time. Returns the step."""


class IssueCommand(StepEffect):
    """Effect: issue one of the step's commands. Returns the `IssuedCommand`."""

    command: int


class InjectFault(StepEffect):
    """Effect: inject the step's fault. Returns the conditions to wait for."""


class EndFault(StepEffect):
    """Effect: end the step's fault."""


class AwaitFaultEnd(StepEffect):
    """Effect: wait for the duration of the step's fault."""


class RunStep(StepOperation):
    """One step of the scenario, from waiting for its time to its completion (index from 0).

    Each repetition is another operation, because it can start while the previous one waits for its fault to end.
    """

    repetition: int = 0

    def run(self) -> Op[None]:
        step: Step = yield AwaitStep(self.index)
        match step.act:
            case _ if step.expect is not None:
                yield from check_expectations(self.index)
            case Do(commands=commands) | App(commands=commands):
                for number in range(len(commands)):
                    if number:
                        yield Sleep("registry_write", f"step {self.index + 1}")
                    issued = yield IssueCommand(self.index, number)
                    yield from complete_command(issued, self.index)
                    if commands[number].shutdown:
                        yield Lapse(COMMAND_GAP)  # as after a restart by a script
            case Script():
                yield BeginScript(self.index)
                yield HandOver(RunScript(None, self.index))
            case Fault() as fault:
                for condition in (yield InjectFault(self.index)):
                    yield from wait_until(condition)
                yield FinishStep(self.index)
                if fault.lasts is not None:
                    yield AwaitFaultEnd(self.index)
                    yield EndFault(self.index)
                return
        yield FinishStep(self.index)

    def touches(self, world: World) -> frozenset[str]:
        """Return the step's footprint.

        Registry commands touch their nodes' registries and every checkpointed resource, on any node. Cluster commands
        touch the cluster and its resources. A fault or an expectation touches everything.
        """
        step = world.steps[self.index]
        act = step.act
        if not isinstance(act, Do | App) or (isinstance(act, Do) and act.owner_of) or step.expect or step.not_during:
            return world.everything()

        is_registry = [isinstance(command.request, RegistryRequest) for command in act.commands]
        if all(is_registry):
            named = {
                other or choose_command_node(world, act, command)
                for command in act.commands
                for other in _list_named_nodes(command)
            }
            nodes = named if named <= set(world.plan.nodes) else world.plan.nodes  # a network name can be any node
            covered = filter(world.list_checkpoints, world.plan.resources)
            return frozenset({f"registry {name}" for name in nodes} | {f"resource {name}" for name in covered})
        if isinstance(act, Do) and not any(is_registry) and not any(command.shutdown for command in act.commands):
            return world.everything_at(None)
        return world.everything()

    def indirect_footprint(self, world: World) -> frozenset[str]:
        """Return the footprint of the steps that follow at once, plus the resources that may get a checkpoint later.

        A write made now is then judged by the state those resources were in, and by which write came last.
        """
        if world.settings.is_recorded:
            return frozenset()
        footprint = frozenset(
            f"resource {name}" for step in world.steps for name in _may_be_given_checkpoints(world, step)
        )
        following = takewhile(
            lambda index: _follows_at_once(world.steps[index]), range(self.index + 1, len(world.steps))
        )
        return footprint.union(*(RunStep(None, index).touches(world) for index in following))


def _may_be_given_checkpoints(world: World, step: Step) -> Iterable[str]:
    match step.act:
        case Do(commands=commands):
            return [command.request.resource for command in commands if isinstance(command.request, AddCheckpoints)]
        case Script(text=text) if "check" in text.lower():  # as in Add-ClusterCheckpoint and /addcheck
            return world.plan.resources
    return ()


def _follows_at_once(step: Step) -> bool:
    """Return whether the step can start in the instant in which the previous one ends."""
    when = step.when
    return isinstance(when, After) and shortest(when.delay) == 0


def _list_named_nodes(command: Command) -> tuple[str | None, ...]:
    """Return the nodes whose registries the command names. None means the local node."""
    return tuple(target.node for target in list_targets(command.request)) or (None,)


def find_period(world: World) -> Period:
    """Return the period of the first running step, or else the one before the first step that is still to run.

    It compares no times, so a search can use it too.
    """
    count = world.step_count
    left = [index for index in range(count) if index not in world.progress.done]
    pending = *world.clock.pending.under(AwaitStep), *world.clock.ready
    scheduled = [each.running.operation for each in pending if isinstance(each.effect, AwaitStep)]
    for index in left:
        step = world.steps[index]
        is_running = RunStep(None, index) not in scheduled
        if isinstance(step.when, After):
            is_wait = step.act == Do(()) and step.expect is None
            is_running = index - 1 not in left and (is_running or is_wait or step.when.delay == 0)
        if is_running:
            return Period(index, is_running=True)
    return Period(min(left, default=count), is_running=False)


def _await_step(world: World, running: RunningOperation, effect: AwaitStep) -> object:
    if effect.index in world.progress.repetitions:
        _, starts_at = world.progress.repetitions[effect.index]  # the next repetition
        return world.suspend(running, effect, max(0, starts_at - world.now))
    step = world.steps[effect.index]
    time = world.draw(f"step/{effect.index + 1}", step.span)
    return world.suspend(running, effect, max(0, time - world.now if isinstance(step.when, At) else time))


def start_step(world: World, _: RunningOperation, pending: PendingEffect) -> Step:
    """Start a step: schedule its next repetition, and resolve its node and the kind of witness."""
    index: int = pending.effect.index
    step = world.steps[index]
    world.choices.note_step(index, world)
    if step.not_during and find_period(world) in step.not_during:
        step = replace(step, act=Do(()))
    if index >= world.step_count:
        world.ledger.learn(has_disturbance_begun=True)
    world.progress.has_scripts |= isinstance(step.act, Script)
    repetition, _start = world.progress.repetitions.pop(index, (0, 0))
    if repetition + 1 < step.repeat:
        world.progress.repetitions[index] = repetition + 1, world.now + step.every
    if not isinstance(step.act, App) and step.act.owner_of is not None:
        role = world.cluster.groups.get(step.act.owner_of)
        step = replace(step, act=replace(step.act, node=world.plan.nodes[0] if role is None else role.owner))
    if isinstance(step.act, Script) and step.act.on_any_member:
        node = next(iter(world.cluster.active()), world.plan.nodes[0])
        step = replace(step, act=replace(step.act, node=node))
    if isinstance(step.act, Fault) and step.act.alias:
        kind = choose_witness_fault(step.act.alias, is_share=world.plan.quorum.model.is_share)
        step = replace(step, act=replace(step.act, kind=kind))
    world.steps[index] = step
    if step.skip_if_down and not world.cluster.nodes[step.skip_if_down].is_running:
        _note_skipped(world, step)
        return replace(step, act=Do(()))  # only this repetition
    return step


def _note_skipped(world: World, step: Step) -> None:
    name = f"the step '{step.label}'" if step.label else "a step"
    note = make_assumption("skip_if_down", f"{step.skip_if_down} skips {name} while it is down, and does not catch up.")
    if note not in world.ledger.facts.scenario_notes:
        world.ledger.learn_more(scenario_notes=[note])


def _issue_command(world: World, running: RunningOperation, effect: IssueCommand) -> IssuedCommand:
    step = world.steps[effect.index]
    act = step.act
    assert isinstance(act, (Do, App))
    command = act.commands[effect.command]
    node = choose_command_node(world, act, command)
    if command.cluster and (why := _other_cluster(world, command)):
        line = step.place.line
        number = effect.index + 1
        entry = Entry(Status.UNRESOLVED, Location(line), command.text, why, OTHER_CLUSTER_REMEDY, number, UNKNOWN_NAME)
        world.ledger.note(entry)
        skipped = world.emit(events.PassedOver, node, step=number, line=line, text=command.text, why=why)
        return IssuedCommand(skipped, node)

    location = Location(step.place.line)
    world.progress.issuers[effect.index] = node
    if isinstance(act, Do) and act.caller:
        role = world.cluster.groups.get(act.caller_role or "")
        world.progress.issuers[effect.index] = role.owner if role else act.caller
    if command.shutdown:
        is_running = world.cluster.nodes[node].is_running
        note_effect(world, "reboot", effect.index, is_idle=not is_running)
        if is_running and "node_boot" not in world.plan.timing.stated:
            why = Reason.of("assumed.restart", node=node, length="2 minutes")
            world.ledger.note(Entry(Status.ASSUMED, location, command.text, why))
    if isinstance(act, App) or isinstance(command.request, (RegistryRequest, SetParameters)):
        issued = run_registry_command(world, effect.index, act, command, location)
    else:
        issued = run_cluster_command(world, effect.index, command, node, location)
    running.because = (issued.command,)
    world.ledger.locate(issued.command, location)
    if command.shell is Shell.CLUSTER and issued.wait == STATE_WAIT and not _is_awaited(world, effect):
        return replace(issued, wait=None)
    return issued


def _other_cluster(world: World, command: Command) -> str:
    """Return why a command is for another cluster, or "". The first name in any step counts as this cluster."""
    names = collect_cluster_names(world.plan)
    used = (each.cluster for step in world.steps if isinstance(step.act, Do) for each in step.act.commands)
    first = next((name for name in used if not is_simulated_cluster(name, names)), "")
    return explain_other_cluster(command.cluster, first, names)


def _is_awaited(world: World, effect: IssueCommand) -> bool:
    """Return whether another command waits for this one, or its result is judged. If not, its wait changes nothing."""
    step = world.steps[effect.index]
    after = effect.index + 1
    if effect.index in world.progress.repetitions or (
        isinstance(step.act, Do) and effect.command + 1 < len(step.act.commands)
    ):
        return True
    is_judged = step.fails or (world.expects_changes and step.label is not None)  # commands from `may:` have no label
    return (
        world.settings.is_recorded
        or is_judged
        or (after < len(world.steps) and not isinstance(world.steps[after].when, At))
    )


def _get_fault(world: World, effect: StepEffect) -> Fault:
    fault = world.steps[effect.index].act
    assert isinstance(fault, Fault)
    return fault


def _inject_fault(world: World, running: RunningOperation, effect: InjectFault) -> tuple[Condition, ...]:
    fault = _get_fault(world, effect)
    # The history states the delay, so a search must choose a number for it.
    slower = int(world.draw(f"{fault.kind}/step {effect.index + 1}", fault.by or 0))
    ending_step = None if fault.lasts is None else effect.index
    ledger = world.ledger
    is_step = isinstance(running.operation, RunStep) and not world.settings.is_recorded
    is_optional = is_step and effect.index >= world.step_count
    if not is_optional:
        ledger.learn(have_steps_interfered=True)
    ledger.learn(is_injecting_disturbance=is_optional)
    conditions = []
    with warn_if_unchanged(world, fault, effect.index):
        if fault.site and world.plan.has_local_storage and fault.kind in faults.WITNESS_DOWN + faults.WITNESS_UP:
            note_fault(world, fault, slower, ending_step)  # for the site's storage
            update_components(world)
        for part in faults.split_fault(world, fault):
            # A disturbed procedure accepts every rejection, so its states need not differ by this.
            if part.node and part.kind in TAKE_NODE_DOWN and not ledger.is_disturbed:
                _note_struck(world, part.node, part.kind, is_optional=is_optional)
            note_fault(world, part, slower, ending_step)
            conditions.append(faults.inject_fault(world, part, slower))
    ledger.learn(is_injecting_disturbance=False)
    return tuple(filter(None, conditions))


def _note_struck(world: World, node: str, kind: FaultKind, *, is_optional: bool) -> None:
    """Before a fault of a node, note whether it is an optional one that takes the node down."""
    ledger = world.ledger
    seen = world.cluster.nodes[node]
    if not is_optional:
        if ledger.facts.has_disturbance_begun:
            ledger.annotate(TakenDown(node, is_optional=False))
        return
    if seen.frozen:
        return

    is_starting = seen.restarts or any(start(node, node) in world.operations for start in (Boot, StartService))
    if seen.state is not NodeStatus.DOWN or (is_starting and kind is not FaultKind.STOP_SERVICE):
        ledger.annotate(TakenDown(node, is_optional=True))
    elif seen.system and kind is not FaultKind.STOP_SERVICE:
        ledger.annotate(TakenDown(node, is_optional=True, was_stopped=True))


def _await_fault_end(world: World, running: RunningOperation, effect: AwaitFaultEnd) -> object:
    lasts = _get_fault(world, effect).lasts or 0
    return world.suspend(running, effect, world.draw(f"for/step {effect.index + 1}", lasts))


def _end_fault(world: World, _: RunningOperation, effect: EndFault) -> None:
    for part in faults.split_fault(world, _get_fault(world, effect)):
        release_fault(world, part, effect.index)
    # The rest is the outage of a whole site, or of a witness that has been replaced since.
    world.faults.active = tuple(
        active for active in world.faults.active if active.step != effect.index or active.fault.node
    )
    update_components(world)


def _finish_step(world: World, _: RunningOperation, effect: FinishStep) -> None:
    index = effect.index
    world.progress.issuers.pop(index, None)
    if world.steps[index].fails:
        check_failure(world, index)
    if index in world.progress.repetitions:
        repetition, _starts_at = world.progress.repetitions[index]
        world.start(RunStep(None, index, repetition), ())
        return
    world.progress.done[index] = world.now
    track_step_end(world, index)
    after = index + 1
    if after < len(world.steps) and not isinstance(world.steps[after].when, At):
        world.start(RunStep(None, after), ())


PERFORMERS = index_by_effect(_await_step, _issue_command, _inject_fault, _await_fault_end, _end_fault, _finish_step)
COMPLETIONS: CompletionHandlers = {AwaitStep: start_step}
