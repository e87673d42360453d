"""The timings of a script that a check varies: delays before its commands, and slow starts and stops of resources.

A single run takes the usual value. A time is varied only where a change can race with the cluster, because varying it
everywhere would multiply the timings of every script. Nothing is varied under a disturbance. These are covered:

1. A *delayed change* (`take_command_delay`). A change to a checkpointed key comes after any time in `DELAY`, if the
   key's role is in transition.
2. A *late command* (`_take_cluster_delay`, `delay_moves`). Any other command, except a registry query, comes after the
   longest delay, if a role with checkpoints is in transition or has lost a process. So do the moves of a failback, or
   of a drain without -Wait. Otherwise, a direct stop of such a role's service comes at any phase of the health poll.
3. A *slow resource* (`draw_pending_time`). A start or stop takes `get_slow_time`, if a script can continue meanwhile.
   It can unless its current command waits for that resource without a limit (`_get_wait`). A start waits for the
   resource and its dependencies, a stop for the resource and its dependents, and a command for a role for all its
   resources. The choice is made as the start or stop begins. A drain or stop of a node counts as a wait for every role,
   which keeps the check of a rolling restart fast. So a slow resource of another node is not covered during one.
4. An *extension* (`extend_pending_time`). A slow start or stop takes that time again and again, until the script stops
   waiting. The script is then *outlasted*. `track_polling` finds the loops that would never stop waiting.

Combined: 1 combines with everything. The others are limited by `RunningScript.is_late`, which is set by 2, by 4, and by
          3 for a disk, address or name. After that, a script gets only slow resources during waits with a time limit,
          their extension, and one more late command, which ends the extension. So a pass does not cover two late
          commands without an extension between them.
Routine:  a call of the routine of `--fix` is one operation. Only its change is delayed, and it waits without a limit.
Pace:     a script with a `pace` has its own delays, so `take_command_delay` and extensions do not apply to it.
Source:   the delays and the slow time are assumed (`script-races` in `fidelity.yaml`).
Checked:  `tests/runbook/test_timing_property.py` runs scripts that pass with random delays and durations.
Units:    microseconds.

`track_open_timing` varies nothing. It records that a single run leaves other timings open.
"""

from collections.abc import Iterator
from typing import Final

from failsim.cluster.conditions import Hosted, ProcessGone
from failsim.cluster.effects import Operation, StartProcess, StopProcess
from failsim.cluster.generation import MINUTE, SECOND
from failsim.cluster.group import LateMove
from failsim.cluster.profile import Span, Window, longest
from failsim.cluster.records import State
from failsim.commands import requests
from failsim.commands.read_only import is_read_only
from failsim.commands.requests import (
    FOREVER,
    NodeVerb,
    OnGroup,
    OnNode,
    OnResource,
    RegistryRequest,
    ResourceVerb,
    ServiceVerb,
)
from failsim.declarations.durations import STOP
from failsim.driver.core.pending_effects import PendingEffect
from failsim.driver.core.scripting.running_script import RunningScript
from failsim.driver.core.world import World
from failsim.history.account import Entry, Location, Status
from failsim.registry import physical
from failsim.registry.names import overlap
from failsim.scenario.script_protocol import Execute, Pause, Query, ScriptEnd, ShellRequest, TimeQuery

COMMAND_GAP = 10_000
"""The microseconds between two commands. They keep time advancing in a loop that polls without sleeping."""
DELAY = Window(0, MINUTE)
"""The range of a delay before a command."""
SLOW_SERVICE = 20 * SECOND
"""The shortest time of a slow start or stop."""

NO_WAIT: Final = None
"""The wait of a script that continues at once. Any other wait is `FOREVER` or a time limit."""

MAX_EXTENSION = 90 * MINUTE
MAX_SLOW_REQUESTS = 1_500
"""A script that waits longer, or polls more often, counts as waiting without a limit. Both are below a run's limits."""

WAIT_LIMIT = Entry(
    Status.ASSUMED,
    Location(0),
    "a slow resource starts or stops before the script gives up waiting",
    f"failsim follows a wait for at most {MAX_EXTENSION // MINUTE} min, or {MAX_SLOW_REQUESTS:,} commands and pauses",
)

POLL_PHASE = Window(0, 5 * SECOND)  # one LooksAlive interval (fact 63)
_TIMERS = {StartProcess: "resource_online", StopProcess: "resource_offline"}
_DELAYED_QUERY = ("", "")
"""The entry for a query in `RunningScript.delayed`, whose other entries are the node and group of a delayed change."""
_STOPS = (ServiceVerb.STOP, ServiceVerb.RESTART)


def take_command_delay(world: World, script: RunningScript) -> Span:
    """The delay before a command. It varies while a role that has checkpoints is in transition.

    In a series of queries, or of changes on one node, only the first is delayed: that moves the others to every moment.
    """
    asked = script.ask
    assert isinstance(asked, Execute | Query)
    request = asked.command.request
    is_query = is_read_only(asked.command)
    if not is_varied(world) or script.is_in_routine or (is_query and isinstance(request, RegistryRequest)):
        return 0
    if not isinstance(request, RegistryRequest):
        return _take_cluster_delay(world, script, request, is_query=is_query)
    target = getattr(request, "target", None)
    node = (target and target.node) or asked.node or script.node
    for group in list_edited_groups(world, request):
        if (node, group) not in script.delayed and _is_in_transition(world, group):
            script.delayed += ((node, group),)
            return DELAY
    return 0


def list_edited_groups(world: World, request: RegistryRequest) -> Iterator[str]:
    """Yield the group of each resource with a checkpoint that the request may change."""
    target = getattr(request, "target", None)  # an import may write anywhere
    source = getattr(request, "source", None) if getattr(request, "moves", False) else None  # a move deletes it
    keys = [physical(each.key) for each in (target, source) if each]
    for planned in world.plan.resources.values():
        # A checkpoint that the script has removed counts too: it may add it again.
        roots = (*planned.checkpoints, *world.list_checkpointed_keys(planned.name))
        if any(not keys or any(overlap(at, key) for key in keys) for at in map(physical, roots)):
            yield planned.group


def _list_checkpointed_groups(world: World) -> list[str]:
    return [
        each.group for name, each in world.plan.resources.items() if each.checkpoints or world.list_checkpoints(name)
    ]


def track_open_timing(world: World) -> None:
    """Record whether the command that a script issues now could race with a move, start or stop."""
    ledger = world.ledger
    if not ledger.facts.has_open_timing:
        is_unsettled = any(_is_in_transition(world, group) for group in _list_checkpointed_groups(world))
        ledger.learn(has_open_timing=ledger.facts.has_skipped_wait or is_unsettled)


def has_running_script(world: World) -> bool:
    return any(not isinstance(script.ask, ScriptEnd) for script in world.scripts.values())


def _take_cluster_delay(world: World, script: RunningScript, request: requests.Request, *, is_query: bool) -> Span:
    """The delay before a command to the cluster or a service. Before a direct stop, it shifts the health poll.

    Each of these commands is late in some timing, but no two are late together: that would multiply the timings.
    """
    if is_query and _DELAYED_QUERY in script.delayed:
        return 0
    if not is_query:
        script.delayed = ()  # this command ends the series, so the next change or query can be delayed again

    groups = _list_checkpointed_groups(world)
    members = [name for group in groups for name in world.cluster.resources_of(group)]
    is_unsettled = any(_is_in_transition(world, group) for group in groups)
    span: Span
    if is_unsettled or any(ProcessGone(name).holds(world.cluster) for name in members):
        span = DELAY.high
        if is_query:
            script.delayed += (_DELAYED_QUERY,)
    elif world.bystanders is not None and world.bystanders.may_delay_commands():
        span = DELAY.high  # they may also be settled, so a later query can still be the late one
    elif isinstance(request, requests.OnService) and request.verb in _STOPS and request.resource in members:
        span = POLL_PHASE
    else:
        return 0

    # A script that a slow resource has outlasted may still have one late command. That ends the extension.
    has_had_late_command = script.is_late and not script.is_outlasted
    if has_had_late_command or not world.choices.pick("late_command", 2):
        return 0
    script.is_late = True
    script.is_outlasted = False
    return span


def delay_moves(
    world: World, index: int, request: requests.Request, moves: tuple[Operation, ...]
) -> tuple[Operation, ...]:
    """Choose whether the moves of a failback, or of a drain without -Wait, begin only after the command has returned.

    The documentation leaves that open (fact 160). It counts as the script's late command.
    """
    match request:
        case OnNode(verb=NodeVerb.RESUME) | OnNode(verb=NodeVerb.DRAIN, wait=None) if moves and is_varied(world):
            script = world.scripts.get(index)
            if script and not script.is_late and world.choices.pick("late_move", 2):
                script.is_late = True
                allow_for_delay(world, script, DELAY, DELAY.high)
                return tuple(LateMove(move.host, move.subject, move, DELAY.high) for move in moves)
    return moves


def get_slow_time(usual: Span) -> int:
    """A stated or collected time is no bound: the next start or stop can take longer."""
    return max(SLOW_SERVICE, longest(usual) + SECOND)


def draw_pending_time(world: World, effect: StartProcess | StopProcess) -> int:
    """Choose how long a resource takes to start or stop. It can be slow if a script may continue meanwhile.

    A slow disk, address or name counts as the script's late command, so that their timings do not multiply.
    """
    resource = effect.resource
    timer = _TIMERS[type(effect)]
    span = world.plan.timer_of(resource, timer)
    scripts = world.scripts.values() if is_varied(world) else ()
    waits = [(script, _get_wait(world, script, resource)) for script in scripts]
    if any(wait != FOREVER for _, wait in waits):
        world.ledger.learn(has_skipped_wait=True)

    # A script can always continue after a time limit. One that does not wait counts only until its late command.
    can_continue = any(_is_time_limit(wait) or (wait is NO_WAIT and not script.is_late) for script, wait in waits)
    if not (can_continue and world.choices.pick(f"slow_{timer}/{resource}", 2)):
        return world.draw(f"{timer}/{resource}", span)
    slow = get_slow_time(span)
    is_unmeasured_stop = timer == STOP and world.plan.find_range(resource, STOP) is not None
    for script, wait in waits:
        script.timed_out |= _is_time_limit(wait)
        if is_unmeasured_stop and wait is not NO_WAIT and _is_time_limit(wait) and wait <= slow:
            script.unmeasured_stop = resource
        script.is_late |= not world.plan.resources[resource].spec.has_settings
        allow_for_delay(world, script, slow, slow)
    return slow


def extend_pending_time(world: World, pending: PendingEffect) -> bool:
    """Whether a slow start or stop takes as long again, to outlast a script's wait that has a limit.

    The pending timeout is no bound, because a resource that reports progress can exceed it (fact 64). So that the
    timings do not multiply, this is chosen once for each script. It rules out a late move and a slow resource that
    nothing waits for, but not a late command.
    """
    if not (is_varied(world) and _is_slow(world, pending)):
        return False
    resource = pending.effect.resource
    for index, script in world.scripts.items():
        is_editing = isinstance(script.ask, Execute) and isinstance(script.ask.command.request, RegistryRequest)
        has_pace = getattr(world.steps[index].act, "pace", 0)
        never_gives_up = script.polls_endlessly or _get_wait(world, script, resource) == FOREVER
        if is_editing or has_pace or never_gives_up:
            continue

        # The script may still give up later. The resource finishes now, and the result states that assumption.
        if script.extended_by >= MAX_EXTENSION or script.requests_while_slow >= MAX_SLOW_REQUESTS:
            script.is_late = True
            world.ledger.note(WAIT_LIMIT)
            continue

        if not script.is_extension_decided:
            script.is_outlasted = bool(world.choices.pick(f"outlasts_wait/{resource}", 2))
            script.is_extension_decided = True
        if script.is_outlasted:
            script.is_late = True
            script.extended_by += pending.length
            allow_for_delay(world, script, pending.length, pending.length)
            return True
    return False


def track_polling(world: World, script: RunningScript, asked: ShellRequest) -> None:
    """Detect a loop that waits for a slow resource without a limit: no count or clock can end it.

    The script polls endlessly if two pauses in a row find it in the same state. The comparison starts again if it
    changes something, or reads the clock, which could end the loop.
    """
    is_slow = any(_is_slow(world, pending) for pending in world.clock.pending.under_any(_TIMERS))
    if is_slow:
        script.requests_while_slow += 1

    # A string is a `Pause.endless_at`: the interpreter has found that this loop only logs the time.
    is_known_endless = isinstance(script.state_at_last_pause, str)
    may_time_out = isinstance(asked, TimeQuery) and not is_known_endless
    if not is_slow or may_time_out or (isinstance(asked, Execute) and not is_read_only(asked.command)):
        script.state_at_last_pause = None
        script.polls_endlessly = False
    elif isinstance(asked, Pause):
        state = asked.endless_at or script.machine.key()
        script.polls_endlessly = state == script.state_at_last_pause
        script.state_at_last_pause = state


def _is_slow(world: World, pending: PendingEffect) -> bool:
    """Whether a start or stop was chosen to be slow.

    No flag records that choice. The length shows it, because `get_slow_time` exceeds every usual time and an extension
    repeats the same length. The checker keeps the length in its state (`fingerprint.MEASURED`).
    """
    usual = world.plan.timer_of(pending.effect.resource, _TIMERS[type(pending.effect)])
    return pending.length == get_slow_time(usual)


def allow_for_delay(world: World, script: RunningScript, span: Span, length: int) -> None:
    """Move a stated end of the run back, so that a delay that is only assumed does not cut the script off."""
    if world.settings.has_stated_end and length > 0:
        script.added_run_time += longest(span)


def _get_wait(world: World, script: RunningScript, resource: str) -> int | None:
    """How long a script waits for a resource that starts or stops: `NO_WAIT`, a time limit, or `FOREVER`.

    Only its current command counts, so a script that sleeps, polls or waits for something else has `NO_WAIT`. One that
    has ended cannot race with the resource, so it has `FOREVER`.
    """
    if script.awaits_move or script.is_in_routine:
        return FOREVER
    cluster = world.cluster
    match script.ask.command.request if isinstance(script.ask, Execute) else None:
        case OnGroup(group=name, wait=wait) if name == world.cluster.role_of(resource):
            return wait
        case OnResource(resource=str(name), verb=verb, wait=wait):
            list_awaited = cluster.all_dependents if verb is ResourceVerb.OFFLINE else cluster.all_dependencies
            if resource == name or resource in list_awaited(name):
                return wait
        case OnNode(verb=NodeVerb.DRAIN | NodeVerb.STOP, wait=wait):
            return wait
    return FOREVER if isinstance(script.ask, ScriptEnd) else NO_WAIT


def _is_time_limit(wait: int | None) -> bool:
    return wait not in (NO_WAIT, FOREVER)


def is_varied(world: World) -> bool:
    """Whether commands can be late and resources slow in this run."""
    return world.progress.has_scripts and not world.ledger.is_disturbed


def _is_in_transition(world: World, group: str) -> bool:
    """Whether the group is moving, or one of its resources is starting, stopping or about to be restarted.

    A stopped service that the cluster has not noticed is a question instead (`unnoticed_stops`).
    """
    cluster = world.cluster
    return not Hosted(group).holds(cluster) or any(
        cluster.state_of(name) is State.FAILED and cluster.resources[name].wanted
        for name in world.cluster.resources_of(group)
    )
