"""The fixes that add no command: another order of the steps, an edit on the owner, or a wait.

Invariant: each fix has been run, with every other choice pinned, and nothing was worse. An edit moves ahead only of
           waits, of other edits, and of steps that start, stop or move something. Lost edits keep their order.
           An edit with a time range can also move to the start of that range.
"""

from collections.abc import Iterator, Sequence
from functools import partial
from itertools import islice
from typing import NamedTuple

from msgspec.structs import replace

from failsim.cluster.generation import SECOND
from failsim.cluster.profile import Span, Window, longest, shortest
from failsim.commands.requests import (
    CreateKey,
    DeleteValue,
    OnGroup,
    OnNode,
    OnResource,
    OnService,
    QueryKey,
    RegistryRequest,
    SetValue,
)
from failsim.explore.repair.counterfactual import (
    ONLY_THIS_TIMING,
    LossCase,
    NumberedSteps,
    ScenarioChange,
)
from failsim.explore.repair.trial import place
from failsim.history import events
from failsim.history.expect import Expect, ExpectedResource
from failsim.history.fates import Cause, Fate
from failsim.judge.fixes.advice import FIXABLE_CAUSES
from failsim.judge.tracking.history_index import HistoryIndex
from failsim.judge.tracking.write_record import ONLINE
from failsim.judge.wording import format_clock
from failsim.scenario.model import After, At, Do, Fault, Script, Step
from failsim.syntax.sequences import select_instances

AT_MOST = 5
"""An edit is tried ahead of this many steps."""

LONGEST_WAIT = 3600 * SECOND

_MAY_BE_CROSSED = OnResource | OnGroup | OnNode | OnService | SetValue | CreateKey | DeleteValue | QueryKey

_Candidates = Iterator[tuple[str, ScenarioChange]]


class _Host(NamedTuple):
    """Where an edit is made: on `node`, or without one, on whichever node owns `role`."""

    role: str
    node: str | None

    @property
    def name(self) -> str:
        return self.node or "the owner node"


def suggest_simplest_fix(case: LossCase) -> str:
    """Return the simplest fix in words; empty if none keeps the step's writes without making something else worse.

    One that works with every timing comes before a simpler one that does not.
    """
    write = case.write
    resource = case.verdict.judged(write.id).resource
    if resource is None or not _only_edits(case):
        return ""
    if write.cause is Cause.UNSAVED and (fix := _suggest_awaiting_save(case)):
        return fix

    fallback = ""
    for words, change in _propose_fixes(case, resource) if write.cause in (*FIXABLE_CAUSES, Cause.UNSAVED) else ():
        result = case.try_change(change)
        if result is None or result.costs or result.fails:
            continue
        is_kept = result.fate is Fate.KEPT
        extent = case.describe_extent(change) if is_kept else "until a later change overwrites it"
        fix = f"{words}. It is then kept {extent}".rstrip()
        if extent != ONLY_THIS_TIMING:
            return fix
        fallback = fallback or fix
    return fallback


def _only_edits(case: LossCase) -> bool:
    """Whether the step can be moved as a whole."""
    if isinstance(case.step.act, Script):
        own = (command for command in case.reading.commands.values() if command.step == case.write.step)
        return all(command.names_registry_tool for command in own)
    act = case.step.act
    return isinstance(act, Do) and all(isinstance(command.request, RegistryRequest) for command in act.commands)


def _propose_fixes(case: LossCase, resource: str) -> _Candidates:
    """Yield each candidate with its words, simplest first."""
    reading = case.reading
    write = case.write
    role = reading.resources[resource].group
    position = case.position
    list_hosts = partial(_list_hosts, reading, resource)

    # An edit that was not saved was made at the right place, but on a node that was already failing.
    earlier = [] if write.cause is Cause.UNSAVED else list(islice(_list_earlier_places(case, resource), AT_MOST))
    for command, edits in earlier:
        change = ScenarioChange(rearrange=partial(_move_ahead, edits, command.step - 1))
        yield (
            f"make {_name_edits(edits)} before {_name_command(case, command)}, while {resource} is still online",
            change,
        )

    for host in list_hosts(position) if reading.host_at(resource, position) != write.node else ():
        owner = f"{host.node}, which" if host.node else "the node that"
        change = ScenarioChange(rearrange=partial(_redirect, [case.index], host))
        yield f"make the change on {owner} owns {role} at that time", change

    for command, edits in earlier:
        for host in list_hosts(command.id - 1):
            change = ScenarioChange(rearrange=partial(_move_ahead, edits, command.step - 1, host=host))
            where = f"before {_name_command(case, command)}, and on {host.name}"
            yield f"make {_name_edits(edits)} {where}, where {resource} is still online", change

    yield from _propose_waits(case, resource)

    # A time range that includes a stop or a fault has no single owner.
    when = case.run.open.steps[case.index].when
    if isinstance(when, At) and isinstance(when.time, Window):
        first = when.time.low
        before = reading.index_at(first - 1)
        for host in list_hosts(before) if reading.state_at(resource, before) == ONLINE else ():
            where = f"on {host.name}, where {resource} is still online"
            change = ScenarioChange(rearrange=partial(_fix_time, case.index, first, host))
            yield f"make the change at the start of its range ({format_clock(first)}), {where}", change


def _list_hosts(reading: HistoryIndex, resource: str, position: int) -> list[_Host]:
    """Return the owner at this index, and then any owner. Chance or the nodes' IDs may have chosen a new one."""
    role = reading.resources[resource].group
    is_open = len(reading.begin.nodes) > 2 and reading.list_moves({role}, 0, position + 1)
    named = [] if is_open else [_Host(role, reading.host_at(resource, position))]
    return [*named, _Host(role, None)]


def _propose_waits(case: LossCase, resource: str) -> _Candidates:
    position = case.position
    control = case.run.control.reading  # that of a recording continues after its end
    start = next((each for each in control.list_changes({resource}, position) if each.state == ONLINE), None)
    if start is None or _awaits_accident(control, resource, position, start.id):
        return

    passed = (each.step for each in control.commands.values() if position < each.id < start.id)
    *_, last_step = case.index, *(step - 1 for step in passed if 0 < step <= len(case.scenario.steps))
    hosts = {host: host.name for host in _list_hosts(control, resource, start.id)}
    owner = control.host_at(resource, position)
    if start.node != owner:  # a wait for any owner ends at once while the failing node is still one
        hosts.setdefault(_Host(control.resources[resource].group, start.node), f"a node other than {owner}")
    for host, name in hosts.items():
        expect = Expect(resources={resource: ExpectedResource(ONLINE, host.node)})
        # The wait begins at the time of this loss, not at any time of the edit's range.
        wait = Step(act=Do(()), when=case.step.when, expect=expect, within=LONGEST_WAIT)
        change = ScenarioChange(rearrange=partial(_await_online, case.index, last_step, wait, host))
        yield f"wait until {resource} is online on {name}, and make the change there", change


def _awaits_accident(reading: HistoryIndex, resource: str, first: int, last: int) -> bool:
    """Whether the resource is online at the first index, and starts again only because of a later fault."""
    faults = select_instances(events.Fault, reading.history[first:last])
    return reading.state_at(resource, first) == ONLINE and any("ended" not in each.parameters for each in faults)


def _name_edits(edits: Sequence[int]) -> str:
    return "the change" if len(edits) == 1 else "this change and the earlier ones, in the same order,"


def _name_command(case: LossCase, command: events.Command) -> str:
    """Name a command as it was typed, and add its step if another one has it too."""
    act = case.scenario.steps[command.step - 1].act
    text = command.text
    if isinstance(act, Script) and not act.is_manual:
        return f"the script in step {command.step}"
    is_repeated = any(each.text == text and each.step != command.step for each in case.reading.commands.values())
    return f"{text} (step {command.step})" if is_repeated else text


def _list_earlier_places(case: LossCase, resource: str) -> Iterator[tuple[events.Command, list[int]]]:
    """Yield the earlier commands that find the resource online, latest first, with the lost edits that follow them."""
    steps = case.scenario.steps
    own = case.command
    by_step: dict[int, list[events.Command]] = {}
    for event in case.verdict.history[: own.id - 1]:
        has_bad_value = isinstance(event, events.ProcessEnded) and event.misfit is not None
        if isinstance(event, events.Fault) or has_bad_value:  # nobody can foresee it
            by_step.clear()
        elif isinstance(event, events.Command) and 0 < event.step <= len(steps) and event.step != own.step:
            by_step.setdefault(event.step - 1, []).append(event)

    places = set(map(place, case.lost))
    replaced = {write.step - 1 for write in case.verdict.writes if place(write) in places}
    replaced -= {write.step - 1 for write in case.verdict.writes if write.fate is Fate.KEPT}
    edits = [case.index]
    for index, commands in reversed(by_step.items()):
        if index in case.run.losses or index in replaced:
            edits = [index, *edits]
        elif not _may_cross(steps[index], commands):
            return
        elif _is_running(case.reading, resource, commands[0]):
            yield commands[0], edits


def _is_running(reading: HistoryIndex, resource: str, command: events.Command) -> bool:
    """Whether a command finds the resource online. It also shows as online until the cluster notices a stop."""
    # A command that ends the process is recorded after that.
    previous = max((each for each in reading.commands if each < command.id), default=0)
    has_ended = reading.has_ended[resource].at(max(reading.index_at(command.at - 1), previous - 1, 0))
    return reading.state_at(resource, command.id - 1) == ONLINE and not has_ended


def _may_cross(step: Step, commands: Sequence[events.Command]) -> bool:
    """A step that exports or copies a key would get other data, and one that changes a checkpoint has a purpose."""
    if isinstance(step.act, Do):
        return all(isinstance(command.request, _MAY_BE_CROSSED) for command in step.act.commands)
    return isinstance(step.act, Script) and not any(command.names_registry_tool for command in commands)


def _suggest_awaiting_save(case: LossCase) -> str:
    """Say how long the save takes, as measured by a run in which nothing follows the edit."""
    scenario = case.scenario
    own_id = case.command.id
    faults = select_instances(events.Fault, case.verdict.history)
    later_steps = {each.step - 1 for each in case.reading.commands.values() if each.id > own_id} - {case.index}
    is_tied = any(event.at == case.when and event.id < own_id for event in faults)  # so one at that time must stay

    steps = list(scenario.steps)
    for index, step in enumerate(steps):
        ended = case.run.step_ends.get(index, case.when + 1)
        is_later_fault = isinstance(step.act, Fault) and (ended > case.when or (ended == case.when and not is_tied))
        if is_later_fault or index in later_steps:
            steps[index] = Step(act=Do(()), when=step.when)
    calm = case.run.trial(replace(scenario, steps=tuple(steps), may=(), failure_rates=())).verdict

    own = [calm.monitor.records[write.id] for write in calm.writes if write.step == case.write.step]
    delays = [record.saved.at - record.event.at for record in own if isinstance(record.saved, events.Saved)]
    if not own or len(delays) < len(own):
        return ""
    fix = f"wait until the cluster has saved the change, which takes {format_clock(max(delays))}"
    has_fault = any(event.id > own_id for event in faults)
    return f"{fix}. If a failure comes sooner, make the change again when the role is online" if has_fault else fix


# --- rearranging the steps, each of which keeps its original index as its key


def _run_on(step: Step, host: _Host) -> Step:
    """Let an edit run on the host, even if its commands name another node."""
    role = None if host.node else host.role
    if isinstance(script := step.act, Script):
        return replace(step, act=replace(script, node=host.node or script.node, owner_of=role, on_any_member=False))
    if not isinstance(step.act, Do):
        return step
    commands = []
    for command in step.act.commands:
        target = getattr(command.request, "target", None)
        request = replace(command.request, target=replace(target, node=None)) if target else command.request
        commands.append(replace(command, request=request))
    return replace(step, act=Do(tuple(commands), host.node, role))


def _redirect(edits: Sequence[int], host: _Host, steps: NumberedSteps) -> NumberedSteps:
    return [(index, _run_on(step, host) if index in edits else step) for index, step in steps]


def _fix_time(edit: int, time: int, host: _Host, steps: NumberedSteps) -> NumberedSteps:
    """Let the edit run at this time, on the host."""
    redirected = _redirect([edit], host, steps)
    return [(index, replace(step, when=At(time)) if index == edit else step) for index, step in redirected]


def _move_ahead(edits: Sequence[int], target: int, steps: NumberedSteps, host: _Host | None = None) -> NumberedSteps:
    """Let the edits take the time of the target, which then follows them. `host`: they also run there."""
    by_index = dict(_redirect(edits, host, steps) if host else steps)
    others = _remove_steps(edits, steps)
    position = list(dict(others)).index(target)
    moved = [(index, replace(by_index[index], when=After())) for index in (*edits, target)]
    moved[0] = edits[0], replace(by_index[edits[0]], when=others[position][1].when)
    return [*others[:position], *moved, *others[position + 1 :]]


def _await_online(edit: int, last_step: int, wait: Step, host: _Host, steps: NumberedSteps) -> NumberedSteps:
    """Let the edit follow `last_step`, and then `wait`, and run on the host."""
    step = _run_on(dict(steps)[edit], host)
    moved = edit, replace(step, when=After())
    if last_step == edit:
        return [*steps[:edit], (edit, wait), moved, *steps[edit + 1 :]]
    others = _remove_steps([edit], steps)
    position = list(dict(others)).index(last_step) + 1
    return [*others[:position], (edit, replace(wait, when=After())), moved, *others[position:]]


def _remove_steps(removed: Sequence[int], steps: NumberedSteps) -> NumberedSteps:
    """A step that followed a removed one takes over its time or delay."""
    others: NumberedSteps = []
    inherited: At | After = After()
    for index, step in steps:
        when = step.when
        if isinstance(when, After):
            start = inherited.time if isinstance(inherited, At) else inherited.delay
            when = type(inherited)(_add_spans(start, when.delay))
        inherited = when if index in removed else After()
        if index not in removed:
            others.append((index, replace(step, when=when)))
    return others


def _add_spans(first: Span, second: Span) -> Span:
    low, high = shortest(first) + shortest(second), longest(first) + longest(second)
    return low if low == high else Window(low, high)
