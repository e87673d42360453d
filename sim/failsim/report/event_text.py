"""Describes each event for the page's event list, and assigns it to a filter group."""

from enum import StrEnum

from msgspec.structs import asdict

from failsim.declarations.faults import describe_fault
from failsim.history import events
from failsim.history.events import AnyEvent, Change
from failsim.judge.wording import capitalize, describe_bad_value, inflect
from failsim.registry import as_typed


class EventGroup(StrEnum):
    """The categories of the page's event filter, in display order."""

    COMMANDS = "commands"
    WRITES = "writes"
    SAVES = "saves"
    RESTORES = "restores"
    STATES = "states"
    FAULTS = "faults"
    LOG = "event log"
    ENGINE = "internal"


_REGISTRATIONS = (events.CheckpointAdded, events.CheckpointRemoved)
_GROUPS: dict[EventGroup, tuple[type, ...]] = {
    EventGroup.COMMANDS: (events.Command, events.Completed, events.Checked, events.PassedOver),
    EventGroup.WRITES: (events.Write,),
    EventGroup.SAVES: (events.Saved, events.SaveFailed, events.WatchEnded, *_REGISTRATIONS),
    EventGroup.RESTORES: (events.Restored, events.RestoreFailed, events.Merged, events.Quarantined),
    EventGroup.FAULTS: (events.Fault, events.ImageDamaged, events.HiveReverted),
    EventGroup.LOG: (events.EventLog,),
    EventGroup.ENGINE: (
        events.Notified,
        events.SaveStarted,
        events.KeyAssumed,
        events.HiveFlushed,
        events.Begin,
        events.End,
    ),
}


def event_group(event: AnyEvent) -> EventGroup:
    return next((group for group, kinds in _GROUPS.items() if isinstance(event, kinds)), EventGroup.STATES)


_TEMPLATES: dict[type, str] = {
    events.Begin: "The simulation starts: profile {profile}, policy {policy}",
    events.Notified: "{resource}: the cluster detects a change to {key}",
    events.WatchEnded: "{resource}: {key} was deleted, so the cluster no longer saves changes to it",
    events.SaveStarted: "{resource}: the cluster starts to save checkpoint version {version} (trigger: {trigger})",
    events.SaveFailed: "{resource}: saving the checkpoint fails with {error.name} ({error.number})",
    events.RestoreFailed: (
        "{resource}: the restore fails with {error.name} ({error.number}); the local key is unchanged"
    ),
    events.ResourceState: "{resource} is {state}",
    events.ProcessStarted: "{resource} starts",
    events.ResourceCreated: "{resource} is created in {group}",
    events.DataMovement: "data movement for its replica of {group} is suspended or resumed",
    events.ForcedFailover: "a forced failover makes it the primary replica of {group}",
    events.ReplicaState: "the synchronization state of its replica of {group} changes",
    events.TimeoutExpired: "{resource} does not respond in time ({setting} {value})",
    events.SubnetChanged: "the subnet of {resource} is changed",
    events.AlternativesChanged: "the OR dependencies of {resource} are changed",
    events.WitnessRestarted: "the failed witness is retried and comes online",
    events.GroupIsolated: "{group} stays on its isolated node for up to {seconds} s",
    events.ResourceMoved: "{resource} is moved to {group}",
    events.ResourceDeleted: "{resource} is deleted",
    events.GroupOwner: "{group} is owned by {owner}",
    events.NodeState: "The Cluster service is {state}",
    events.QuorumForced: "This node's copy of the cluster configuration becomes authoritative (forced quorum)",
    events.CheckpointAdded: "{resource}: a checkpoint is added for {key}",
    events.CheckpointRemoved: "{resource}: the checkpoint for {key} is removed",
    events.ListChangeLogged: "{resource}: a change of the checkpoint for {key} is only in the quorum log",
    events.DatabaseDamaged: "{file} is damaged on the quorum disk",
    events.KeyAssumed: "{key} is not listed in the cluster file, and is assumed to exist",
    events.HiveFlushed: "The registry is flushed to the node's disk",
    events.EventLog: "{source} {event_id}: {text}",
}
"""The events whose description only needs their fields filled in."""

_WITH, _REVERTING, _IN_PARENTHESES = " with {}", ", reverting {}", " ({})"
"""The phrases for `_cite`."""

_MAX_WRITES = 5


def describe_event(event: AnyEvent, witness: str = "quorum disk") -> str:
    """Describe the event, without its time and node, which the page shows separately. See `name_witness`."""
    match event:
        case events.Power(on=on):
            return "The computer starts again" if on else "The computer is off"
        case events.Command(by=by, text=text, error=error):
            who = "" if by == events.OPERATOR else f"{by}: "
            failed = "" if error is None else f" fails with {error.name} ({error.number})"
            return f"{who}{text}{failed}"
        case events.Completed(error=error):
            failed = "" if error is None else f" with {error.name} ({error.number})"
            return f"The command finishes{failed}"
        case events.Checked():
            return f"Step {event.step} is {'not ' if event.unmet else ''}as expected"
        case events.Write():
            return _describe_write(event)
        case events.CriticalPause() | events.ClientAccess():
            return event.describe()
        case events.ProcessEnded(blocker=events.Blocker()):
            return f"{event.resource} cannot run: {event.blocker}"
        case events.ProcessEnded(resource=resource, traceback=traceback) if traceback:
            return f"{resource} crashes: {traceback}"
        case events.ProcessEnded(resource=resource, reason=reason, misfit=misfit):
            ends = {
                "stopped": "stops",
                "died": "crashes",
                "killed": "stops with its node or Cluster service",
                "terminated": "is terminated",
            }[reason]
            because = "" if misfit is None else f" because of {describe_bad_value(misfit)}"
            return f"{resource} {ends}{because}"
        case events.PassedOver(step=0):
            return f"'{event.text}' cannot be confirmed: {event.why}"
        case events.PassedOver():
            return f"Line {event.line} is skipped ({event.why}): {event.text}"
        case events.Fault(fault=fault, parameters=parameters):
            text = describe_fault(fault, parameters)
            return capitalize(text)
        case events.End(reason=reason):
            return "The simulation is interrupted" if reason == "interrupted" else "The simulation ends"
        case _:
            return (
                _describe_storage(event)
                or _describe_quorum(event, witness)
                or _TEMPLATES[type(event)].format_map(asdict(event))
            )


def _describe_storage(event: AnyEvent) -> str | None:
    """Describe a save, a restore or damage of a checkpoint, the cluster database or a hive. None for other events."""
    match event:
        case events.Saved(resource=resource, version=version, trigger=events.Trigger.FORCED):
            return f"{resource}: the checkpoint is rolled back to the copy on {event.node}, as version {version}"
        case events.Saved(resource=resource, version=version, trigger=trigger, writes=writes):
            return f"{resource}: checkpoint version {version} is saved{_cite(_WITH, writes)} (trigger: {trigger})"
        case events.Restored(resource=resource, version=version, undone=undone):
            return f"{resource}: checkpoint version {version} is restored{_cite(_REVERTING, undone)}"
        case events.Merged(resource=resource, changes=changes, writes=writes):
            subject = _count_changes(len(changes))
            return f"{resource}: {subject} merged into the checkpoint{_cite(_IN_PARENTHESES, writes)}"
        case events.Quarantined(resource=resource, changes=changes, file=file, writes=writes):
            subject = _count_changes(len(changes))
            return f"{resource}: {subject} quarantined in {file}{_cite(_IN_PARENTHESES, writes)}"
        case events.DatabaseLoaded(sponsor=sponsor, undone=undone):
            return f"The cluster database is loaded from {sponsor or 'the quorum disk'}{_cite(_REVERTING, undone)}"
        case events.DatabaseSaved(trigger=trigger, writes=writes):
            return f"The cluster database is saved to the quorum disk{_cite(_WITH, writes)} (trigger: {trigger})"
        case events.ImageDamaged(resource=resource, version=version, left=left):
            rest = "no usable version remains" if left is None else f"version {left} remains"
            return f"{resource}: checkpoint version {version} is damaged; {rest}"
        case events.HiveReverted(to=to, undone=undone):
            state = "last flushed state" if to == "flush" else "state after setup"
            return f"The registry returns to its {state}{_cite(_REVERTING, undone)}"
        case _:
            return None


def _describe_quorum(event: AnyEvent, witness: str) -> str | None:
    match event:
        case events.QuorumOwner(owner=owner):
            return f"The {witness or 'core cluster group'} " + (f"is owned by {owner}" if owner else "has no owner")
        case events.Reservation(action=action):
            descriptions = {
                "reset": "Resets the bus, which clears all reservations on the quorum disk",
                "registered": "Registers with the witness to challenge its owner",
                "defended": "Keeps its reservation on the witness and rejects the other nodes' claims",
                "preempted": "Takes over the witness, because its owner did not defend it",
            }
            return descriptions.get(action, f"Requests a reservation on the {witness}: {action}")
        case events.Regroup(stage=stage, nodes=nodes):
            return f"Membership regroup on {', '.join(nodes)}: {stage} stage"
        case events.View(members=members):
            return f"Cluster members: {', '.join(members) or 'none'}"
        case events.Votes(nodes=nodes, witness=has_vote):
            return f"Quorum votes: {', '.join((*nodes, 'the witness') if has_vote else nodes)}"
        case events.SplitBrain(nodes=nodes):
            return f"Split brain: a second cluster runs on {', '.join(nodes)}"
        case _:
            return None


def _describe_write(event: events.Write) -> str:
    rejected = " (rejected)" if event.rejected else ""
    place = as_typed(event.key) if event.value is None else f"{as_typed(event.key)}\\{event.value or '(default)'}"
    done = {Change.SET: "is set", Change.CREATE: "is created", Change.DELETE: "is deleted"}[event.change]
    if event.change is Change.SET and event.data is not None:
        done = f"= {event.data.show()}"
    return f"{place} {done}{rejected}" + _cite(", replacing {}", event.replaced)


def _count_changes(count: int) -> str:
    return "1 local change is" if count == 1 else f"{count} local changes are"


def _cite(phrase: str, writes: tuple[int, ...]) -> str:
    """Put `write 3` or `writes 3, 4` into the phrase; empty without writes. A long list is shortened."""
    if not writes:
        return ""
    listed = ", ".join(map(str, writes[:_MAX_WRITES]))
    if len(writes) > _MAX_WRITES:
        listed += f" and {len(writes) - _MAX_WRITES} more"
    return phrase.format(f"{inflect(len(writes), 'write', 'writes')} {listed}")
