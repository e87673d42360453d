"""The laws of one history. Each takes a `Trial` and yields its violations. None needs to know what Windows does."""

from failsim.history import events
from failsim.history.account import SECOND_CLUSTER_REMAINS
from tests.laws.commands.cells import CLEAN_UP, REPAIRED, SECOND, run_undisturbed
from tests.laws.commands.clusters import NODES
from tests.laws.commands.commands import EVICT
from tests.laws.commands.faults import RIVALS
from tests.laws.commands.trial import find_issued, select

BEFORE_ANY_TIMEOUT = 2 * SECOND


def describe_action(event):
    """Name what the event's node does, if only a running computer can do it."""
    match event:
        case events.Write(rejected=False) if "SOFTWARE" in str(event.key):
            return "writes to its registry"
        case events.NodeState(state="Joining"):
            return "starts its Cluster service"
        case events.ResourceState(state="Online" | "OnlinePending" | "OfflinePending"):
            return "starts or stops a resource"
        case events.ProcessStarted():
            return "starts a process"
        case events.Restored() | events.SaveStarted():
            return "restores or saves a checkpoint"
        case events.Command(status=0):
            return "accepts a command"
    return None


def _find_activity(trial, halt):
    """Yield what nodes do while they are halted in this way."""
    for event, seen in trial.replay():
        if seen.halted.get(event.node) == halt and (action := describe_action(event)):
            yield f"the node {action}"
        elif seen.halted.get(trial.issuer) == halt and trial.is_own(event) and (action := describe_action(event)):
            yield f"at the node's request, another {action}"
        if event in trial.results and event.status == 0:
            turned_off, why = seen.last_power_off.get(trial.issuer, (0, None))
            if seen.halted.get(trial.issuer) == halt or (why == halt and turned_off > event.command):
                yield "a command that was running on the node succeeds"


def off(trial):
    """A node without power does nothing, and a command that was running on it does not succeed."""
    yield from _find_activity(trial, "off")


def shut_down(trial):
    """A shutdown or restart turns the computer off. The node then does nothing, like one without power."""
    yield from _find_activity(trial, "shut-down")
    stopping = set()
    for event in trial.history:
        match event:
            case events.Command(status=0) if event.text.startswith(("Stop-Computer", "Restart-Computer")):
                stopping.add(next((node for node in NODES if node in event.text), event.node))
            case events.Power(on=False) | events.Fault(fault="crash" | "disk-loss"):
                stopping.discard(event.node)
            case events.NodeState(state="Joining") if event.node in stopping:
                yield "the node returns without having been off"
    if stopping:
        yield "the computer never turns off"


def frozen(trial):
    """A frozen node does nothing."""
    yield from _find_activity(trial, "frozen")


def partition(trial):
    """No request and no result crosses a partition."""
    last_change = trial.history[0]
    for event, seen in trial.replay():
        action = describe_action(event)
        cause = next((trial.issued[number] for number in event.because if number in trial.issued), None)
        if action and trial.is_own(event) and seen.separates(trial.issuer, event.node, event.at):
            yield f"the other side {action}"
        elif cause and seen.separates(trial.issuer, event.node, cause.at):
            is_recent = not seen.separates(trial.issuer, event.node, event.at - BEFORE_ANY_TIMEOUT)
            if action:
                yield f"the other side {action}"
            elif isinstance(event, events.NodeState) and event.state == "Down" and is_recent:
                yield "the other side stops its Cluster service at once"

        # Resources that end with their node's Cluster service are not the result of a command.
        if isinstance(event, events.ResourceState) and seen.nodes[event.node] != "Down":
            last_change = event
        reports_change = event in trial.results and event.status == 0 and last_change.at == event.at
        if reports_change and seen.separates(trial.issuer, last_change.node, event.at):
            yield "a result arrives from the other side"


def _count_changes(history, cell):
    issued = find_issued(history, cell)
    writes = [each for each in select(history, events.Write) if each.command in issued and not each.rejected]
    return len(writes) + len(select(history, events.CheckpointAdded | events.CheckpointRemoved))


def _find_return(trial):
    """Return the command's result or, if it does not wait, the last event in the instant of its last change."""
    last = [event for event in trial.history if trial.is_own(event)][-1]
    return last if last in trial.results else [event for event in trial.history if event.at == last.at][-1]


def success(trial):
    """A command that reports success has had its effect."""
    if not trial.has_succeeded:
        return
    cell, effect = trial.cell, trial.command.effect
    if effect and not cell.faults.keys() & RIVALS and not effect(trial.observe(_find_return(trial))):
        yield f"'{cell.command}' has not reached its state"
    if _count_changes(trial.history, cell) < _count_changes(run_undisturbed(cell.cluster, cell.command), cell):
        yield f"changes of '{cell.command}' are missing"


def wanted(trial):
    """Work that was waiting does not undo a stop, a deletion, an eviction or the removal of an owner."""
    cell, lasting = trial.cell, trial.command.lasting
    is_overruled = "rival start" in cell.faults and cell.command.startswith("stop")
    if not lasting or is_overruled or not trial.has_succeeded or not all(each.survives for each in trial.run.writes):
        return
    returned = _find_return(trial)
    for event, seen in trial.replay():
        if event.id >= returned.id and event.at < CLEAN_UP * SECOND and not lasting(seen):
            yield f"other work ignores '{cell.command}'"


def ends(trial):
    """Every command ends."""
    for step in trial.history[-1].unfinished:
        if "(fault " not in step:
            yield f"{step} never ends"


def single(trial):
    """A resource is online on at most one member."""
    for event, seen in trial.replay():
        if isinstance(event, events.ResourceState) and len(seen.online[event.resource] & set(seen.members)) > 1:
            yield "a resource is online on two members"


def recovery(trial):
    """After every repair, all nodes and the role return, unless the result names a restart limit."""
    if SECOND_CLUSTER_REMAINS in trial.run.unresolved:
        return  # the nodes would join a cluster that is not simulated
    seen = trial.observe(trial.history[-1])
    if any(seen.nodes[node] != "Up" and (trial.command.action, node) != (EVICT, "OWN") for node in NODES):
        yield "a node stays out"
    elif not seen.hosts and not select(trial.history, events.ResourceDeleted):
        outage = trial.run.outages["App"][-1]
        if "limit reached" not in outage.reason:
            yield f"the role stays down ({outage.cause})"

    # A component that stays broken also leads to a restart limit. An asynchronous copy needs an operator (fact 226).
    for event in select(trial.history, events.ProcessEnded):
        if event.at > REPAIRED * SECOND and event.blocker and "asynchronous" not in event.blocker.state:
            yield f"{event.blocker} after its repair"
