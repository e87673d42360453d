"""Script execution: resume a script's interpreter, handle its request, and pass the result back.

Each request is a separate operation, so no operation accumulates answers: a script's state is all in its interpreter.
A script waits while its node is frozen, and dies if the node turns off. A pasted list does neither.

Assumed:  `COMMAND_GAP` passes between two commands of a script.
"""

from msgspec.structs import replace

from failsim.checkpoint.effects import Op
from failsim.cluster.components.calls import Thawed
from failsim.cluster.conditions import NodeRestarted, Stopped
from failsim.cluster.effects import HandOver, Lapse
from failsim.commands.requests import Command, Nothing, OnNode, QueryKey, RegistryRequest, SetParameters
from failsim.driver.core.pending_effects import RunningOperation
from failsim.driver.core.scripting import tracing
from failsim.driver.core.scripting.running_script import RunningScript
from failsim.driver.core.scripting.trail_recording import record_request
from failsim.driver.core.world import World, index_by_effect
from failsim.driver.execution.cluster_commands import run_cluster_command as ask_cluster
from failsim.driver.execution.completion import FinishStep, StepEffect, StepOperation, complete_command, wait_until
from failsim.driver.execution.key_copies import record_skipped_write
from failsim.driver.execution.name_resolution import get_file_system, view_cluster
from failsim.driver.execution.registry_commands import run_registry_command
from failsim.driver.execution.results import IssuedCommand, note_failure, note_unhandled_error
from failsim.driver.execution.scripting import rejections, shadow_scripts
from failsim.driver.execution.scripting.cmdlet_objects import run_query
from failsim.driver.execution.scripting.initial_state import assumes_healthy_cluster, doubt_skipped_force
from failsim.driver.execution.scripting.open_questions import doubt_handler, suggest_search, track_open_changes
from failsim.driver.execution.scripting.parallel_blocks import find_race
from failsim.driver.execution.scripting.replica_changes import record_replica_changes
from failsim.driver.execution.scripting.temporary_changes import track_failed_query
from failsim.driver.execution.scripting.unknown_programs import advise_on_program
from failsim.driver.handlers.authors import note_query, note_reads
from failsim.driver.handlers.scripting.state_questions import (
    ask_whether_node_is_down,
    ask_whether_resource_has_failed,
    ask_whether_role_has_moved,
)
from failsim.driver.handlers.scripting.varied_times import (
    COMMAND_GAP,
    allow_for_delay,
    take_command_delay,
    track_open_timing,
    track_polling,
)
from failsim.history import events
from failsim.history.account import NO_ELEMENTS, STOPPED, UNKNOWN_VALUE, Entry, Status
from failsim.history.inquiry import Inquiry, shorten
from failsim.registry import KeyPath, as_typed
from failsim.scenario import script_loader as loader
from failsim.scenario import script_protocol as protocol
from failsim.scenario.model import Do, Script
from failsim.scenario.script_protocol import Answer, ShellRequest
from failsim.sql_server.example_keys import is_missing_from_example
from failsim.sql_server.instance import PRODUCT_KEY


class BeginScript(StepEffect):
    """Effect: start the step's script."""


class ResumeScript(StepEffect):
    """Effect: resume the script with its last answer. Returns its next request, or None after a freeze."""


class EnterCommand(StepEffect):
    """Effect: issue the command that the script requested. Returns the `IssuedCommand`."""


class AwaitPace(StepEffect):
    """Effect: wait for the script's `pace`, the operator's delay between commands."""


class AwaitDelay(StepEffect):
    """Effect: wait for the delay before a command of a script that has no `pace`."""


class AwaitRecordedTime(StepEffect):
    """Effect: wait until the time of day at which the script's pause ends."""


class AnswerQuery(StepEffect):
    """Effect: answer the script's query."""


class RunScript(StepOperation):
    """The handling of one request from a step's script."""

    def touches(self, world: World) -> frozenset[str]:
        """Return everything: the next request is unknown until the script resumes."""
        return world.everything()

    def run(self) -> Op[None]:
        asked = yield ResumeScript(self.index)
        match asked:
            case protocol.ScriptEnd():
                yield FinishStep(self.index)
                return
            case protocol.Pause(until=int()):
                yield AwaitRecordedTime(self.index)
            case protocol.Pause(length=length, booting=node):
                yield Lapse(length)
                if node:
                    yield from wait_until(NodeRestarted(node))
            case protocol.Query():
                yield AwaitDelay(self.index)
                yield AnswerQuery(self.index)
            case protocol.Execute():
                yield AwaitDelay(self.index)
                started = yield EnterCommand(self.index)
                yield from complete_command(started, self.index)
                yield AwaitPace(self.index)
        yield Lapse(COMMAND_GAP)
        yield HandOver(RunScript(None, self.index))


def _get_script(world: World, index: int) -> Script:
    act = world.steps[index].act
    assert isinstance(act, Script)
    return act


def _begin(world: World, _: RunningOperation, effect: BeginScript) -> None:
    act = _get_script(world, effect.index)
    registry = world.registry_root(act.node)
    _check_direct_reads(world, PRODUCT_KEY)
    machine = loader.load_script(
        act.shell,
        act.text,
        plan=world.plan,
        node=act.node,
        registry=registry,
        files=act.files,
        code_page=act.code_page,
        inputs=act.inputs,
    )
    answers = None if world.settings.case is None else world.settings.case.answers
    inquiry = Inquiry(answers, loader.find_routine_lines(act.text))

    # A procedure that runs one script on each node has a step for each, and later ones continue the same inquiry.
    previous_act = world.steps[effect.index - 1].act
    previous_script = world.scripts.get(effect.index - 1)
    is_repeated = isinstance(previous_act, Script) and previous_act.text == act.text and previous_act.node != act.node
    if is_repeated and previous_script:
        inquiry = previous_script.inquiry.on_next_node()

    # A start without an answer in an earlier script precedes every line of this one, hence line 0.
    open_start = next(((other.open_start[0], 0) for other in world.scripts.values() if other.open_start), None)
    # An earlier repetition of this step may have postponed the end of the run.
    added_run_time = world.scripts[effect.index].added_run_time if effect.index in world.scripts else 0
    # A step that only restarts a node cannot race with a resource, so it has the timings of the fault `reboot`.
    is_late = act.only_restarts(world.plan.nodes) and not world.expects_changes
    world.scripts[effect.index] = RunningScript(
        machine, act.node, inquiry, open_start=open_start, added_run_time=added_run_time, is_late=is_late
    )
    # A person who follows a list runs each command on its own node.
    if not act.is_manual or act.node not in world.cluster.nodes:
        world.progress.issuers[effect.index] = act.node if world.has_power(act.node) else None
    paths = (path.split("\\") for path in act.has_read)
    note_reads(world, world.scripts[effect.index], (events.cell(KeyPath(tuple(key)), name) for *key, name in paths))
    for entry in loader.list_assumptions(act.inputs):
        world.ledger.note(entry)


def _check_direct_reads(world: World, key: KeyPath) -> None:
    """Report that a script gets a registry in which it reads below this key without a request."""
    if world.bystanders is not None:
        world.bystanders.check_read(key)


def _resume(world: World, running: RunningOperation, effect: ResumeScript) -> object:
    """Run the script up to its next request that takes time or records an event, and return that request."""
    index = effect.index
    script = world.scripts[index]
    if world.progress.issuers.get(index) not in world.cluster.nodes or not world.cluster.nodes[script.node].frozen:
        script.has_run = True
    elif script.has_run:  # otherwise it was started on a frozen node, which rejects its commands
        return world.park(running, effect, Thawed(script.node))
    asked: ShellRequest = protocol.ScriptEnd(1, f"{script.node}, where it ran, has lost power")
    if script.gone:
        if accepted := script.machine.continue_shutdowns():
            asked = accepted
        else:
            note_failure(world, index)
            _interrupted(world, index)
    else:
        script.machine.disks = get_file_system(world)
        rejections.track_result(world, index)
        previous, script.ask = script.ask, None  # its remote session does not apply to the next request
        shadow_scripts.follow_answer(world, script, previous, script.answer)
        asked = _next_request(world, index, script.answer, previous)
    while (answer := _answer_at_once(world, index, asked)) is not None:
        shadow_scripts.follow_answer(world, script, asked, answer)
        asked = _next_request(world, index, answer)
    if not script.gone:
        world.progress.files = script.machine.disks.files
    if isinstance(asked, protocol.Skipped):
        asked = advise_on_program(world, asked, _get_script(world, index).code)
    script.ask, script.answer, script.awaits_move = asked, Answer(), False
    match asked:
        case protocol.Print(text=text, output=output, status=status):
            _tell(world, running, index, text, status, output)
        case protocol.Skipped(line=line, text=text, why=why):
            world.report(running, events.PassedOver, script.node, step=index + 1, line=line, text=text, why=str(why))
            _note(world, index, asked.to_entry())
        case protocol.ScriptEnd(status=status, why=why) if why:
            _tell(world, running, index, _get_script(world, index).name, status, str(why))
    if isinstance(asked, protocol.ScriptEnd) and not (asked.failed or script.gone):
        _report_skipped_changes(world, running, index)
    return asked


def _report_skipped_changes(world: World, running: RunningOperation, index: int) -> None:
    """Warn of each change that outdated data has prevented. A warning belongs to an event, so record one."""
    for node, written, location in shadow_scripts.list_skipped_changes(world, world.scripts[index]):
        output = f"{location} is skipped because of outdated data"
        _tell(world, running, index, _get_script(world, index).name, 0, output)
        world.ledger.locate(running.because[-1], location)
        record_skipped_write(world, running.because[-1], node, written)


def _next_request(
    world: World, index: int, answer: Answer | None, previous: ShellRequest | None = None
) -> ShellRequest:
    """Resume a script, and record the questions that it asks on the way to its next request."""
    script = world.scripts[index]
    ledger = world.ledger
    asked = tracing.resume(script, answer, index, world.now)
    inquiry = script.inquiry
    shadow_scripts.follow_request(world, script, asked)
    record_request(world, script.node, asked)
    track_polling(world, script, asked)
    number = ledger.run_setup.scripts.get(index + 1, 0)
    for question in inquiry.asked:
        located = replace(question, location=replace(question.location, script=number))
        is_other_answer = world.ask(located) not in (None, question.answers[0])
        if is_other_answer:
            ledger.learn(has_other_answer=True)
        if question.is_trial and is_other_answer:
            rejections.track_assumed_failure(ledger)
    if world.settings.case is None or world.settings.case.stands_for_all:
        track_open_changes(script, asked)
    for entry in inquiry.assumed:
        _note(world, index, entry)
    handlers = {(replace(statement, script=number), error) for statement, error in inquiry.handlers}
    ledger.learn_more(found_data=set(inquiry.found), handlers=handlers, messages=inquiry.messages)
    inquiry.found = []
    if isinstance(asked, protocol.Print):
        ledger.learn_more(messages={shorten(asked.text)})
    if inquiry.handled:
        rejections.track_handled(ledger)
        if script.command is not None:
            ledger.learn_more(handled={script.command})
    elif isinstance(previous, protocol.Print) and previous.is_error:
        note_unhandled_error(world, index, previous.text, previous.output)
    elif inquiry.failed_query:
        note_unhandled_error(world, index, *inquiry.failed_query)
    inquiry.asked = []
    inquiry.assumed = []
    inquiry.handled = False
    inquiry.failed_query = None
    if isinstance(asked, protocol.ScriptEnd):
        # A batch file that jumps to its end still has the failed command's ERRORLEVEL.
        if asked.status not in protocol.SUCCESS_CODES:
            ledger.learn_more(messages={f"exit code {asked.status}"})
            ledger.learn(exit_code=asked.status)
        is_unhandled = any(not rejection.handled for rejection in ledger.facts.rejections)
        if asked.failed or asked.status not in protocol.SUCCESS_CODES or is_unhandled:
            note_failure(world, index, str(asked.why or f"exit code {asked.status}"))
        if asked.failed and not world.steps[index].fails:
            why = asked.why or (f"it exits with code {asked.status}" if asked.status else "")
            ledger.learn(stopped=True, stopped_by=why)
            if not _get_script(world, index).resource:  # an application deals with its own child
                ledger.learn_more(script_errors=[(index + 1, why)])
        rejections.track_script_end(world)
    return asked


def _interrupted(world: World, index: int) -> None:
    """Note that a script died with its node, if it is a procedure. Other scenarios state their expectations."""
    script = world.scripts[index]
    act = _get_script(world, index)
    if act.resource:  # an application's child dies with its parent
        return
    why = f"{script.node} loses power while the script runs, so the remaining lines do not run"
    if world.ledger.is_disturbed:  # the operator sees the failure
        _note(world, index, Entry(Status.NOT_REACHED, script.location, act.name, why))
    elif world.expects_changes:
        remedy = "check the script without that fault, or run it on a node that stays up"
        _note(world, index, Entry(Status.UNRESOLVED, script.location, act.name, why, remedy))


def _answer_at_once(world: World, index: int, asked: ShellRequest) -> Answer | None:
    """Answer a request that takes no time and records no event. Return None for other requests."""
    if world.bystanders is not None:
        world.bystanders.check_script(world, asked)
    match asked:
        case protocol.TimeQuery():
            return Answer(now=world.plan.starts_at + world.now)
        case protocol.Inspect():
            _check_direct_reads(world, PRODUCT_KEY)
            ask_whether_resource_has_failed(world, world.scripts[index], asked)
            return Answer(view=view_cluster(world))
        case protocol.Note(entry=entry):
            _note(world, index, entry)
            record_replica_changes(world, asked)
            return Answer()
        case protocol.Query(instant=True):
            return _query(world, index, asked)
    return None


def _serving_node(world: World, computer: str, command: Command) -> str:
    """Return where a command is handled. From outside, an active node serves the commands to the cluster."""
    if computer in world.cluster.nodes or isinstance(command.request, RegistryRequest):
        return computer
    members = (node for node in world.cluster.active() if world.cluster.is_on_quorum_side(node))
    return next(members, next((node for node in world.plan.nodes if world.has_power(node)), world.plan.nodes[0]))


def _answer_query(world: World, _: RunningOperation, effect: AnswerQuery) -> None:
    script = world.scripts[effect.index]
    assert isinstance(script.ask, protocol.Query)
    if race := find_race(world, script, script.ask, script.location):
        _note(world, effect.index, race)
    with ask_whether_node_is_down(world, script, script.ask):
        script.command, script.answer = None, _query(world, effect.index, script.ask)
    if _get_script(world, effect.index).resource and script.ask.node in (None, script.node):
        note_query(world, script, script.ask)


def _query(world: World, index: int, asked: protocol.Query) -> Answer:
    script = world.scripts[index]
    request = asked.command.request
    node = _serving_node(world, asked.node or script.node, asked.command)
    if world.bystanders is not None and not (asked.objects_only or isinstance(request, RegistryRequest)):
        world.bystanders.check_request(world, request, script.machine.reached)
    answer = run_query(world, node, asked.command, asked.only_value, index)
    shadow_scripts.follow_query(world, script, asked, answer)
    if answer.error:
        track_failed_query(world, index, node)
    if isinstance(request, Nothing):  # the script connects to the node
        script.sessions |= {node}
    if world.bystanders is not None and asked.objects_only and not answer.error:
        things = answer.things if asked.about is None else _select(answer.things, asked.about)
        line = script.machine.reached
        answer = replace(answer, output="", things=tuple(world.bystanders.withhold(world, t, line) for t in things))
    if isinstance(request, QueryKey) and answer.error == protocol.NOT_FOUND_ERROR:
        # Remember the node and key, because `_note` doubts what the script skips after it has missed that key.
        place = request.target.node or node, request.target.key
        if place not in script.missed and is_missing_from_example(place[1], world.settings.examples):
            script.missed = (*script.missed, place)
    return answer


def _select(things: tuple[protocol.CmdletObject, ...], about: tuple[str, ...]) -> tuple[protocol.CmdletObject, ...]:
    """Return the objects of a listing that have one of these names, or belong to such a group."""
    names = {name.lower() for name in about}
    return tuple(
        thing
        for thing in things
        if any(each.properties["Name"].lower() in names for each in (thing, thing.properties.get("OwnerGroup", thing)))
    )


def _note(world: World, index: int, entry: Entry) -> None:
    """Add an entry to the account, after correcting its status by what the interpreter cannot know.

    A command that was not reached is unresolved if it may run on the real cluster: if a missed key really exists, if
    the cluster has lost quorum, or if a start fails. An unresolved one is not reached if the script cannot start.
    """
    for node, key in world.scripts[index].missed if entry.status is Status.NOT_REACHED else ():
        if node in world.machines and world.registry_root(node).at(key) is None:
            why = f"the example registry has no key {key.name}, but the real instance may have it"
            remedy = f"list {as_typed(key)}, or an export of the instance's key, under 'registry:' in the cluster file"
            entry = Entry(Status.UNRESOLVED, entry.location, entry.text, why, remedy, code=UNKNOWN_VALUE)
            break
    is_expected_stop = entry.code == STOPPED and world.steps[index].fails
    if entry.status is Status.UNRESOLVED and (is_expected_stop or _cannot_start(world, index)):
        entry = replace(entry, status=Status.NOT_REACHED)
    ledger = world.ledger
    entry = doubt_skipped_force(entry) if assumes_healthy_cluster(world, index) else entry
    entry = doubt_handler(world.scripts[index], _get_script(world, index).code, entry)
    entry = suggest_search(world.scripts[index], entry)

    # Remember the first line that was not analyzed: later rejections may be its consequence (`rejections`).
    if entry.status is Status.UNRESOLVED and entry.code not in (STOPPED, NO_ELEMENTS):
        ledger.learn(unanalyzed=ledger.facts.unanalyzed or entry.location)
    ledger.note(replace(entry, step=index + 1))


def _cannot_start(world: World, index: int) -> bool:
    """Whether a disturbance cut the power of the script's computer before it began. The operator sees that."""
    has_lost_power = index in world.progress.issuers and world.progress.issuers[index] is None
    return world.ledger.is_disturbed and has_lost_power and not world.scripts[index].gone


def started_without_power(world: World) -> bool:
    """Whether the script of a disturbed procedure began on a node that had already failed.

    No real script does that, so a search skips the run. It covers the failure just after the start instead.
    """
    # A stored scenario can have a step with a line number for each command of a list, which continues without a node.
    return 0 in world.scripts and _cannot_start(world, 0) and not world.steps[0].place.line


def _tell(world: World, running: RunningOperation, index: int, text: str, status: int, output: str) -> None:
    """Record the script's output as a command event."""
    script = world.scripts[index]
    step = world.steps[index]
    world.report(
        running,
        events.Command,
        script.node,
        text=text,
        by=events.OPERATOR,
        step=index + 1,
        label=step.label or script.label,
        status=int(status),  # an uncertain exit code has its own type
        error=None,
        output=output,
        must_fail=step.fails,
    )
    world.ledger.locate(running.because[-1], script.location)


def _enter(world: World, running: RunningOperation, effect: EnterCommand) -> IssuedCommand:
    script = world.scripts[effect.index]
    asked = script.ask
    assert isinstance(asked, protocol.Execute)
    node = _serving_node(world, asked.node or script.node, asked.command)
    location = asked.location or script.location
    track_open_timing(world)
    if race := find_race(world, script, asked, location):
        _note(world, effect.index, race)
    derived = shadow_scripts.find_derived_writes(world, script, asked)
    if isinstance(asked.command.request, RegistryRequest | SetParameters):
        started = run_registry_command(
            world, effect.index, Do((asked.command,), node), asked.command, location, derived
        )
    else:
        started = ask_cluster(world, effect.index, asked.command, node, location)
    running.because, script.command = (started.command,), started.command
    world.ledger.locate(started.command, location, asked.callers, asked.position)
    return started


def _rest(world: World, running: RunningOperation, effect: AwaitPace) -> object:
    script = world.scripts[effect.index]
    act = _get_script(world, effect.index)
    match script.ask:
        case protocol.Execute(command=Command(request=OnNode(starts_all=True, awaits_all=False))):
            return None  # the same cmdlet goes on to the next node
    if act.shell == "commands" and (lines := _find_compound_line(act.text, script.machine.reached)):
        # Nobody types between the commands of one line, and a pause there could hide a race. `_delay` adds it later.
        script.unpaced_lines = lines
        return None
    length = world.draw(f"pace/step {effect.index + 1}", act.pace)
    return world.suspend(running, effect, length) if act.pace else None


def _await_recorded_time(world: World, running: RunningOperation, effect: AwaitRecordedTime) -> object:
    pause = world.scripts[effect.index].ask
    assert isinstance(pause, protocol.Pause)
    return world.suspend(running, effect, max(0, (pause.until or 0) - world.plan.starts_at - world.now))


def _find_compound_line(text: str, number: int) -> tuple[int, ...]:
    """Return the numbers of the lines that are entered together with this one, if they may have several commands."""
    from failsim.commands.source_lines import list_compound_lines  # noqa: PLC0415 - few scenarios need it

    return next((lines for lines in list_compound_lines(text) if number in lines), ())


def _delay(world: World, running: RunningOperation, effect: AwaitDelay) -> object:
    script = world.scripts[effect.index]
    assert isinstance(script.ask, protocol.Execute | protocol.Query)
    if failed := ask_whether_resource_has_failed(world, script, script.ask):
        stopped = Stopped((failed, *world.cluster.stopping_with(failed)))  # until then, its group is only Pending
        return None if stopped.holds(world.cluster) else world.park(running, effect, stopped)
    if moved := ask_whether_role_has_moved(world, script, script.ask):
        return world.park(running, effect, moved)
    pace = _get_script(world, effect.index).pace
    if script.unpaced_lines and script.machine.reached not in script.unpaced_lines:
        script.unpaced_lines = ()
        return world.suspend(running, effect, world.draw(f"pace/step {effect.index + 1}", pace)) if pace else None
    span = 0 if pace else take_command_delay(world, script)
    if not span:
        return None
    length = world.draw(f"pace/step {effect.index + 1}", span)
    allow_for_delay(world, script, span, length)
    return world.suspend(running, effect, length)


PERFORMERS = index_by_effect(_answer_query, _delay, _begin, _resume, _enter, _rest, _await_recorded_time)
