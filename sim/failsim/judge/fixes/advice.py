"""Rule-based fixes: commands to run, in order, in place of a lost edit.

The documented fix is to make the change on the owner node while the resource is online (KB 174070, KB 199756). An
offline resource is brought online for the change and taken offline again, which saves it (`/wait` avoids races). If
that would not work, the rules try a restart (a change that is saved twice survives a damaged image), and then removing
and re-adding the checkpoint (KB 912397), which works in any resource state.

If several resources checkpoint the key, the fix uses one for which no later event reverts the change, according to
`failsim.judge.fixes.what_if`. If no command would help, none is suggested.

`FixRules.advice` is the entry point. It handles the special cases first, and then takes the first of `PROCEDURES` that
returns commands. Each procedure gets a `_FixCase`, and returns no commands if it does not apply.

Never:    a checkpoint on a machine-wide key (`failsim.judge.fixes.machine_keys`), a start of a resource that is Failed,
          commands that make an implicit delete permanent (`judge.fates.implicit_deletes`), or a checkpoint that is
          added from a copy that may be out of date (`failsim.judge.findings.lost_settings`).
Limit:    with the fix, a rejected command may succeed and revert the change. `_may_be_reverted` finds the simple cases.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import cached_property
from typing import Any

from msgspec.structs import replace

from failsim.declarations.faults import Impact, kinds_with
from failsim.declarations.service_values import SERVICES, UNDO_BLOCKING_WRITE, is_blocking_write
from failsim.declarations.type_specs import WITHOUT_SETTINGS
from failsim.history import events
from failsim.history.events import Change
from failsim.history.fates import LOSSES, Cause, Fate
from failsim.history.ledger import Ledger
from failsim.history.names import ResourceNames
from failsim.history.notes import MAX_LISTED, summarize_names
from failsim.json_types import Frozen, JsonObject
from failsim.judge.fates.fate import judge
from failsim.judge.fates.implicit_deletes import ImplicitDeletes
from failsim.judge.fates.outdated_backups import find_backup_fix
from failsim.judge.fates.replica_settings import ON_EVERY_REPLICA, find_lacking_replicas
from failsim.judge.fates.startup_parameters import has_other_parameters
from failsim.judge.fates.uniform_values import find_nodes_lacking_write
from failsim.judge.fixes.machine_keys import is_machine_wide
from failsim.judge.fixes.new_checkpoints import NewCheckpoints
from failsim.judge.fixes.node_identity import classify_write, is_misplaced_identity
from failsim.judge.fixes.suggested_cluster_commands import COMMAND_WRITERS, CommandWriter
from failsim.judge.fixes.suggested_writes import is_masked, select_top_level_writes
from failsim.judge.fixes.what_if import EDIT_DURATION, WhatIfEdit, postpone_events, would_survive
from failsim.judge.nodes.key_owners import find_service_resource, is_root_of_service
from failsim.judge.tracking.history_index import ONLINE_OR_STARTING, HistoryIndex
from failsim.judge.tracking.monitor_state import is_local
from failsim.judge.tracking.write_record import ONLINE, PENDING
from failsim.judge.tracking.write_warnings import find_unknown_vendor_key
from failsim.judge.wording import inflect, join_with_and
from failsim.registry import KeyPath, Win32, as_typed, physical
from failsim.registry.placeholders import find_known_prefix
from failsim.registry.typos import guess_intended_key
from failsim.syntax.code_text import has_verb
from failsim.syntax.quoting import TargetShell
from failsim.syntax.reprs import make_repr
from failsim.syntax.sequences import distinct, group_pairs, without_keys

NO_COMMAND = "No command was found that would keep this change."
NO_COMMAND_KNOWN = "No known fix applies to this change; no alternatives were tested."
AFTER_FORCED_QUORUM = "make the change again in the recovered cluster, on the owner node while the resource is online"
USE_CLUSTER_COMMAND = "make this change with a cluster command, because a registry edit changes only one node's copy"
ADD_BEFORE_MOVE = "move the role only while it is online and has its checkpoint, and make the change on the owner node"
USE_OWN_DATA = "make this change on each node with the data that is right for it, because the nodes' data differs"
KEEP_IDENTITY = "make this change on each node with its own data, because the value may be valid on only one node"
UNCOVER_IDENTITY = "keep {} outside the checkpointed key, because it belongs to one node, and set it on each"
RENUMBER_PARAMETER = "make this change on each node with its own SQLArg numbers, because the startup parameters differ"

FIXABLE_CAUSES = (Cause.WATCH_ENDED, Cause.OFFLINE_EDIT, Cause.WRONG_NODE, Cause.PENDING_EDIT)
"""The causes that a better procedure avoids. The others are accidents or come from another actor."""

LOSS_FATES = (Fate.LOST, Fate.STRANDED, Fate.UNKNOWN)
"""The fates of changes that are lost, will be lost, or may be."""

RACE_WINDOW = 5_000_000
"""An event within this many microseconds may race with a change for which a resource is brought online."""

STATE_ERRORS = (
    Win32.INVALID_STATE.value,
    Win32.CLUSTER_GROUP_MOVING.value,
    Win32.HOST_NODE_NOT_AVAILABLE.value,
    Win32.EPT_S_NOT_REGISTERED.value,
    Win32.RPC_S_SERVER_UNAVAILABLE.value,
)
"""The errors of commands that are rejected because of the cluster's current state."""


class Advice(Frozen, kw_only=True):
    """A suggested fix and its outcome.

    `commands`: run instead of the write's command; empty if none would help. `node`: where; None: on any node.
    `fate`: the write's fate in a rerun with the fix; None if the fix comes from the rules alone.
    `costs`: what the fix makes worse. `otherwise`: the smallest change that helps, in words, if no command does.
    `extent`: the schedules in which the fix works, in words; empty if it works in all, or if there is only one.
    `then`: how the procedure continues after commands that leave a resource offline, in words; otherwise empty.
    `fix`: the least disruptive fix in words, which is shown before the commands; empty if the commands are that fix.
    `withheld`: a report gives one recommendation for the whole procedure, and none for this write.
    `shell`: the shell that the commands are written for.
    """

    commands: tuple[str, ...] = ()
    node: str | None = None
    fate: Fate | None = None
    costs: tuple[str, ...] = ()
    otherwise: str = ""
    extent: str = ""
    then: str = ""
    tried: bool = False
    fix: str = ""
    withheld: bool = False
    shell: TargetShell | None = None

    def __repr__(self) -> str:
        return make_repr(f"fix: {self.fix or '; '.join(self.commands) or self.otherwise or 'none'}")

    @property
    def caveat(self) -> str:
        """A note to read before running the commands; empty if they keep the write without reservations."""
        if not self.tried:
            return f"not tested; {self.then}" if self.then else "not tested"
        until = "the change is kept until a later one overwrites it" if self.fate is Fate.SUPERSEDED else ""
        breaks = "this breaks " + " and ".join(f"'{cost}'" for cost in self.costs) if self.costs else ""
        return "; ".join(filter(None, (until, self.extent, breaks, self.then)))

    def heading(self, fate: Fate | None) -> str:
        """Return the line above the commands, for a write with this fate (None: writes with several fates)."""
        line = (
            "Fix: to protect the change, follow it with this" if fate is Fate.UNPROTECTED else "Fix: run this instead"
        )
        if self.fix:
            how = "Run this" if fate is Fate.UNPROTECTED else "Or run this instead"
            line = f"Fix: {self.fix}. {how}"

        if self.node is not None:
            line += f" on {self.node}"
        if self.shell:
            line += f" {self.shell.phrase}"
        if self.caveat:
            line += f" ({self.caveat})"
        return f"{line}:"

    def format_simplest(self, fate: Fate | None) -> tuple[str, tuple[str, ...]]:
        """Return the fix for a screen: its sentence, and its commands unless the sentence is enough."""
        if self.commands and (fate is Fate.UNPROTECTED or not self.fix):
            return self.heading(fate), self.commands
        if self.fix or fate in LOSSES:
            return " ".join(replace(self, commands=()).why_none()), ()
        return "", ()

    def why_none(self) -> tuple[str, ...]:
        """Return the closing sentences for a lost write that has no suggested commands."""
        if self.commands or self.withheld:
            return ()
        if self.fix:
            return (f"Fix: {self.fix}.",)
        if not self.tried:
            return (NO_COMMAND_KNOWN,)
        if self.otherwise:
            return f"The change would have been kept {self.otherwise}.", NO_COMMAND
        return (NO_COMMAND,)

    def to_json(self) -> JsonObject:
        """Return the JSON object that says how reliable the commands are."""
        return {
            "tried": self.tried,
            "node": self.node,
            "fate": None if self.fate is None else str(self.fate),
            "costs": list(self.costs),
            "otherwise": self.otherwise or None,
            "extent": self.extent or None,
            "then": self.then or None,
            "shell": str(self.shell) if self.shell and self.commands else None,
            **({"fix": self.fix} if self.fix else {}),
        }


class _FixCase(Frozen):
    """A change to fix: its writes, the resource that it is made for, and the cluster's state at that time."""

    reading: HistoryIndex
    writes: tuple[int, ...]
    resource: str
    tool: CommandWriter

    @property
    def index(self) -> int:
        """The position of the first write in the history."""
        index, _ = self.reading.writes[self.writes[0]]
        return index

    @property
    def first(self) -> events.Write:
        return _get_event(self.reading, self.writes[0])

    @property
    def made(self) -> list[events.Write]:
        return [_get_event(self.reading, write) for write in self.writes]

    @property
    def at(self) -> int:
        """The time just before the write, so that simultaneous events count as later."""
        return self.first.at - 1

    @property
    def state(self) -> str:
        return self.reading.state_at(self.resource, self.index)

    @property
    def host(self) -> str:
        return self.reading.host_at(self.resource, self.index)

    @property
    def node(self) -> str:
        """The node for the fix: the owner node, or the original node if the cluster is not running."""
        return str(self.first.node) if _is_cluster_stopped(self) else self.host

    @property
    def repeated_command(self) -> str | None:
        """The original command, if it made too many changes to list one by one; otherwise None."""
        command = self.reading.commands[self.first.command]
        many = len(select_top_level_writes(self.made)) > MAX_LISTED
        is_known = find_known_prefix(self.first.key) == self.first.key
        return self.tool.repeat(command.text) if many and is_known and command.by == events.OPERATOR else None

    @property
    def is_host_up(self) -> bool:
        return self.reading.nodes[self.host].at(self.index) in ("Up", "Paused")

    @property
    def is_disk_failing(self) -> bool:
        return self.reading.disk_failing(self.index)

    @property
    def sharing(self) -> tuple[str, ...]:
        """The resources that checkpoint the key, this one first."""
        spans = [span for span in self.reading.covering(self.first.key) if span.reaches(self.index)]
        return distinct((self.resource, *(span.resource for span in spans)))


SAMPLES = 5
"""The number of similar losses to analyze individually. If all get the same fix, the rest get it too."""

FixTemplate = tuple[tuple[str, ...], tuple[str, ...], str]
"""The commands before the edits, the commands after them, and the node to edit."""


class FixRules:
    """Rule-based fixes for the writes of a history. All writes of one command share one cached fix."""

    def __init__(self, reading: HistoryIndex, tool: CommandWriter | None = None) -> None:
        """`tool`: the command syntax to use; by default that of the cluster's profile."""
        self._reading = reading
        self._tool = tool or CommandWriter(reading.begin.profile)
        self._known: dict[tuple[Procedure, int, str], Advice] = {}
        self._templates: dict[object, dict[int, FixTemplate | None]] = {}

    @cached_property
    def implicit_deletes(self) -> ImplicitDeletes:
        return ImplicitDeletes(self._reading)

    @cached_property
    def _new_checkpoints(self) -> NewCheckpoints:
        return NewCheckpoints(self._reading)

    def find_manual_fix(self, write: int) -> str:
        """Return the instruction for a write that must not be repeated, or not on another node; otherwise empty."""
        event = _get_event(self._reading, write)
        if self._reading.ledger.misses_instance(event):
            return "make the change only on the nodes that have this instance"
        identity_fix = self._identity_fixes.get(event.command)
        return self.implicit_deletes.fix(write) or identity_fix or find_backup_fix(self._reading.ledger, event)

    @cached_property
    def _identity_fixes(self) -> dict[int, str]:
        """By command that writes a passive node's identity to a checkpointed key. Its other values must stay there."""
        names = group_pairs(
            (event.command, event.value or "the default value")
            for _, event in self._reading.writes.values()
            if is_misplaced_identity(self._reading, event.write)
        )
        return {command: UNCOVER_IDENTITY.format(summarize_names(each)) for command, each in names.items()}

    def advice(self, write: int) -> Advice:
        """Return the commands to run instead of the one that made the write; none if none would help."""
        reading = self._reading
        judged = judge(reading.ledger, write)
        event = _get_event(reading, write)

        if judged.fate in (*LOSS_FATES, Fate.UNPROTECTED) and (fix := self.find_manual_fix(write)):
            return Advice(fix=fix)
        if judged.fate is Fate.UNPROTECTED and find_lacking_replicas(reading.ledger, event):
            return Advice(fix=ON_EVERY_REPLICA)
        if judged.fate is Fate.UNPROTECTED:
            return _fix_unprotected(reading, event, self._tool, self._new_checkpoints)
        if judged.cause is Cause.FORCED_QUORUM:
            return Advice(fix=AFTER_FORCED_QUORUM)
        if judged.fate in LOSS_FATES and is_local(reading.ledger, event):
            return _fix_database_edit(reading, event, self._tool)
        if judged.resource is None or judged.fate not in LOSS_FATES or judged.cause not in fixable_causes(reading):
            return Advice()

        # If enough similar losses got the same fix around their edits, reuse it without an analysis.
        record = reading.ledger.records[write]
        kind = judged, event.node, record.situation(judged.resource)
        templates = self._templates.setdefault(kind, {})
        if event.command not in templates and len(templates) >= SAMPLES and len(set(templates.values())) == 1:
            reused = self._apply_template(write, judged.resource, next(iter(templates.values())))
            if reused is not None:
                return reused

        # If an earlier command ended the watch, an online edit is not saved, so the checkpoint must be added again.
        sharing = _FixCase(reading, (write,), judged.resource, self._tool).sharing
        ended = record.unwatched.get(judged.resource)
        was_unwatched = ended is not None and event.command not in ended.because
        procedures = (_re_add_checkpoint,) if was_unwatched else PROCEDURES
        candidates = (
            self._try_procedure(procedure, write, resource) for procedure in procedures for resource in sharing
        )
        advice = next((candidate for candidate in candidates if candidate.commands), Advice())
        if event.command not in templates:
            templates[event.command] = self._extract_template(write, judged.resource, advice)
        return advice

    def _extract_template(self, write: int, resource: str, advice: Advice) -> FixTemplate | None:
        """Return the commands around the edits of a fix; None if the fix does not contain the plain edits."""
        for node in self._reading.begin.nodes:
            edits = self._edits(write, resource, node)
            if edits and edits[0] in advice.commands:
                first = advice.commands.index(edits[0])
                return advice.commands[:first], advice.commands[first + len(edits) :], node
        return None

    def _apply_template(self, write: int, resource: str, template: FixTemplate | None) -> Advice | None:
        """Apply the fix of similar losses to the edits of this write's command."""
        if template is None:
            return None
        before, after, node = template
        edits = self._edits(write, resource, node)
        return Advice(commands=(*before, *edits, *after)) if edits else None

    def _edits(self, write: int, resource: str, node: str) -> tuple[str, ...]:
        made = [_get_event(self._reading, sibling) for sibling in _list_sibling_writes(self._reading, write, resource)]
        lines = [self._tool.edit(event, node) for event in select_top_level_writes(made)]
        return () if len(lines) > MAX_LISTED else _all_or_none(lines)

    def _try_procedure(self, procedure: Procedure, write: int, resource: str) -> Advice:
        """Return one procedure's fix for the write's command and one of the affected resources."""
        reading = self._reading
        key = procedure, _get_event(reading, write).command, resource
        if key not in self._known:
            case = _FixCase(reading, _list_sibling_writes(reading, write, resource), resource, self._tool)
            self._known[key] = Advice(commands=procedure(case), node=case.node if case.repeated_command else None)
        return self._known[key]


def _fix_database_edit(reading: HistoryIndex, event: events.Write, tool: CommandWriter) -> Advice:
    """Return the fix for a direct edit of one node's database copy. Only a private property has a known command."""
    if event.data is not None and isinstance(plain := event.data.plain(), int | str) and not is_masked(event.data):
        for name, resource in reading.resources.items():
            is_own_key = KeyPath(("Cluster", "Resources", resource.guid, "Parameters")) == event.key
            if event.change is Change.SET and is_own_key and name not in reading.deleted:
                return Advice(commands=(tool.parameter(name, str(event.value), plain),))
    return Advice(fix=USE_CLUSTER_COMMAND)


def describe_next_step(reading: HistoryIndex, write: int, commands: Sequence[str]) -> str:
    """Describe how to continue after commands that leave a resource offline, as it was at the write."""
    positions = {line: number for number, line in enumerate(commands)}
    stopped = [
        name
        for name in reading.resources
        if any(positions.get(tool.offline(name), -1) > positions.get(tool.online(name), -1) for tool in COMMAND_WRITERS)
    ]
    if not stopped:
        return ""
    replaced = reading.commands[_get_event(reading, write).command]
    later = (
        command for command in reading.commands.values() if command.id > replaced.id and command.by == events.OPERATOR
    )
    following = next(
        (command for command in later if (command.step, command.label) != (replaced.step, replaced.label)), None
    )
    left = f"{join_with_and(stopped)} {inflect(len(stopped), 'is', 'are')} offline again afterward"
    if following is None:
        return left
    label = following.label or ""
    line = label if label.startswith("line") else f"'{following.text}'"
    return f"{left}; continue with {line}"


def fixable_causes(reading: HistoryIndex) -> tuple[Cause, ...]:
    """Return the causes that have a fix. `unsaved` is included if the engine's settings make it no accident."""
    is_reliable = all(reading.begin.engine.get(name, True) for name in ("saves_on_change", "offline_waits_for_saves"))
    return FIXABLE_CAUSES if is_reliable else (*FIXABLE_CAUSES, Cause.UNSAVED)


# --- procedures: each returns commands, or none if they would not help


def _edit(case: _FixCase) -> tuple[str, ...]:
    """Make the changes while the resource is online, bringing it online if necessary."""
    if _may_be_reverted(case) or starts_failed_resource(case.reading, case.resource, case.index):
        return ()
    if _is_cluster_stopped(case):
        return _start_and_edit(case)
    if not case.is_host_up:
        return ()
    if _is_group_moving(case):
        # The cluster rejects every command, but a resource that is still online saves when it goes offline.
        return _render_surviving_edits(case, case.at)

    started = (
        () if case.state in ONLINE_OR_STARTING else _list_resources_to_start(case.reading, case.resource, case.index)
    )
    if any(_crashes_on_start(case.reading, resource, case.index) for resource in started):
        return ()  # it would not come online: the restored checkpoint makes it crash

    # Take offline what was offline, unless the disk is failing: only an online resource is saved later.
    stopped = () if case.is_disk_failing else started[::-1]
    made_at = _find_transition_end(case) if case.state in PENDING else case.at
    edits = _render_surviving_edits(case, made_at, brought=started, saved=_find_save_time(case), stopped=stopped)
    if case.state == ONLINE or not edits:
        return edits
    first = (case.tool.offline(case.resource),) if case.state == "OfflinePending" else ()
    return (*first, case.tool.online(case.resource), *edits, *map(case.tool.offline, stopped))


def _start_and_edit(case: _FixCase) -> tuple[str, ...]:
    """Start the stopped cluster on the node of the edit, then make the changes."""
    edits = _render_surviving_edits(case, case.at, brought=case.sharing, saved=_find_save_time(case))
    return (case.tool.start(case.node), *map(case.tool.online, case.sharing), *edits) if edits else ()


def _edit_and_restart(case: _FixCase) -> tuple[str, ...]:
    """Make the changes and restart. Saved twice, they survive damage to the newest image."""
    if not case.is_host_up or case.is_disk_failing or _is_group_moving(case) or case.state != ONLINE:
        return ()
    edits = _render_surviving_edits(case, case.at, saved=case.at, stopped=(case.resource,))
    return (*edits, case.tool.offline(case.resource), case.tool.online(case.resource)) if edits else ()


def _re_add_checkpoint(case: _FixCase) -> tuple[str, ...]:
    """Remove the checkpoint, make the changes, and add the checkpoint again."""
    keys = _list_covering_keys(case)
    if not keys or not case.is_host_up or case.is_disk_failing or case.state in PENDING or _may_be_reverted(case):
        return ()
    if any(map(is_machine_wide, keys)):
        return _edit_each_node(case, keys)
    if not _is_safe_to_add(case.reading, case.resource, keys, case.index):
        return ()
    edits = _render_surviving_edits(case, case.at, saved=case.at, added=(case.resource,))
    remove, add = ([verb(case.resource, key) for key in keys] for verb in (case.tool.remove, case.tool.add))
    return (*remove, *edits, *add) if edits else ()


def _edit_each_node(case: _FixCase, keys: Sequence[KeyPath]) -> tuple[str, ...]:
    """For a checkpoint on a machine-wide key: remove it for good, and make the changes on each node.

    Of a service's root key, the `Parameters` subkey keeps a checkpoint (fact 48).
    """
    begin = case.reading.begin
    made = select_top_level_writes(case.made)
    edits = [case.tool.edit(event, node) for node in begin.nodes for event in made]
    if None in edits or len(made) > MAX_LISTED or len(case.sharing) > 1 or any(map(classify_write, case.made)):
        return ()
    registry = begin.registry[case.host]
    narrower = (key / "Parameters" if is_root_of_service(physical(key)) else key for key in keys)
    kept = [key for key in narrower if not is_machine_wide(key) and registry.at(physical(key)) is not None]
    if not _is_safe_to_add(case.reading, case.resource, kept, case.index):
        return ()
    remove = [case.tool.remove(case.resource, key) for key in keys]
    return *remove, *filter(None, edits), *(case.tool.add(case.resource, key) for key in kept)


def _remove_deleted_key(case: _FixCase) -> tuple[str, ...]:
    """Unregister a checkpointed key that was deleted on purpose, and delete it on every node that has it."""
    reading = case.reading
    deletes = select_top_level_writes(case.made)
    keys = [key for key in _list_covering_keys(case) if any(event.key.covers(physical(key)) for event in deletes)]
    if (
        not keys
        or len(deletes) > 1
        or deletes[0].change is not Change.DELETE
        or not case.is_host_up
        or case.state in PENDING
    ):
        return ()

    before = Ledger(reading.begin)
    for event in reading.history[1 : case.index]:
        before.take(event)
    nodes = [node for node in reading.begin.nodes if before.nodes[node].tree.at(deletes[0].key) is not None]
    edits = [case.tool.edit(deletes[0], node) for node in nodes]
    return () if None in edits else (*(case.tool.remove(case.resource, key) for key in keys), *filter(None, edits))


def _render_surviving_edits(case: _FixCase, made_at: int, **effects: Any) -> tuple[str, ...]:
    """Return the edits as commands; empty if one cannot be expressed, or if they would not survive.

    `effects`: the other fields of `WhatIfEdit`.
    """
    node = case.node
    again = case.repeated_command
    edits = _all_or_none(
        [again] if again else [case.tool.edit(event, node) for event in select_top_level_writes(case.made)]
    )
    instead = WhatIfEdit(writes=case.writes, node=node, index=case.index, made=made_at, **effects)
    return edits if edits and would_survive(case.reading, instead) else ()


def _all_or_none(commands: Sequence[str | None]) -> tuple[str, ...]:
    return () if None in commands else tuple(command for command in commands if command is not None)


Procedure = Callable[[_FixCase], tuple[str, ...]]

PROCEDURES: tuple[Procedure, ...] = (_edit, _edit_and_restart, _re_add_checkpoint, _remove_deleted_key)
"""The fixes to try, simplest first."""


# --- helpers


def _get_event(reading: HistoryIndex, write: int) -> events.Write:
    _, event = reading.writes[write]
    return event


def _list_sibling_writes(reading: HistoryIndex, write: int, resource: str) -> tuple[int, ...]:
    """Return the writes of the same command, except those that only other resources checkpoint."""
    siblings = []
    for sibling in reading.made[_get_event(reading, write).command]:
        covering = reading.ledger.covering(_get_event(reading, sibling))
        if not covering or any(name == resource for name, _ in covering):
            siblings.append(sibling)
    return tuple(siblings)


def _list_resources_to_start(reading: HistoryIndex, resource: str, index: int) -> ResourceNames:
    """Return the resources that start with this one: its offline dependencies, then itself."""
    dependencies: list[str] = []
    for dependency in reading.resources[resource].depends_on:
        if reading.state_at(dependency, index) not in ONLINE_OR_STARTING:
            dependencies += _list_resources_to_start(reading, dependency, index)
    return distinct((*dependencies, resource))


def starts_failed_resource(reading: HistoryIndex, resource: str, index: int) -> bool:
    """Whether bringing the resource online would start one that is Failed: itself, or one that it depends on."""
    return any(reading.state_at(name, index) == "Failed" for name in _list_resources_to_start(reading, resource, index))


def _is_safe_to_add(reading: HistoryIndex, resource: str, keys: Sequence[KeyPath], index: int) -> bool:
    """Whether the resource's owner node has had the current data of these keys, which a new checkpoint saves whole."""
    owner = reading.host_at(resource, index)
    return not any(
        reading.ledger.may_be_outdated(resource, key, owner, after=index) for key in keys
    )  # ids count from 1


def _list_covering_keys(case: _FixCase) -> list[KeyPath]:
    """Return the resource's checkpointed keys that cover the changes."""
    own = (span for span in case.reading.spans if span.resource == case.resource and span.at(case.index))
    return [span.key for span in own if any(span.physical.covers(event.key) for event in case.made)]


def _find_transition_end(case: _FixCase) -> int:
    """Return when the resource finishes its transition, assuming that nothing intervenes."""
    reached = next(
        at
        for at, event in postpone_events(case.reading, case.index)
        if isinstance(event, events.End)
        or (isinstance(event, events.ResourceState) and event.resource == case.resource and event.state not in PENDING)
    )
    return min(reached, case.at + EDIT_DURATION)


def _find_save_time(case: _FixCase) -> int | None:
    """Return when the change is saved: at once, at the first retry after the disk recovers, or never (None)."""
    if not case.is_disk_failing:
        return case.at
    reading = case.reading
    recoveries = [reading.history[at].id for at, is_failing in reading.disk.changes(case.index) if not is_failing]
    retry = reading.begin.timing["checkpoint_retry"]
    # The retry time is in seconds. Of a range, take the upper end.
    wait = int((retry[1] if isinstance(retry, tuple) else retry) * 1_000_000)
    return next((at + wait for at, event in postpone_events(reading, case.index) if event.id in recoveries), None)


def _crashes_on_start(reading: HistoryIndex, resource: str, index: int) -> bool:
    """Return whether registry data crashed the resource's process the last time it ran."""
    for event in reversed(reading.history[:index]):
        if isinstance(event, events.ProcessStarted | events.ProcessEnded) and event.resource == resource:
            return isinstance(event, events.ProcessEnded) and event.misfit is not None
    return False


def _is_group_moving(case: _FixCase) -> bool:
    """Return whether the group was moving to another node, in which case the cluster rejects every command for it.

    Its resources may all be offline, so this looks for a later owner change with an earlier cause.
    """
    group = case.reading.resources[case.resource].group
    asked = case.reading.history[case.index].id
    return any(
        isinstance(event, events.GroupOwner) and event.group == group and min(event.because, default=asked) < asked
        for event in case.reading.history[case.index :]
    )


def _is_cluster_stopped(case: _FixCase) -> bool:
    """Return whether the Cluster service is down everywhere and the first node, which runs commands, is on."""
    begin = case.reading.begin
    history = case.reading.history
    if not all(case.reading.nodes[node].at(case.index) == "Down" for node in begin.nodes):
        return False
    for event in (event for event in reversed(history[: case.index]) if event.node == begin.nodes[0]):
        if isinstance(event, events.Power):
            return event.on
        if isinstance(event, events.Fault) and event.fault in (*kinds_with(Impact.CUTS_POWER), "boot"):
            return event.fault == "boot"
    return True


def _may_be_reverted(case: _FixCase) -> bool:
    """Return whether an event whose timing the history cannot tell may revert the change.

    Examples: another resource on the same key comes online during the change, or a command that was rejected because of
    the cluster's state would now start that resource, or remove a checkpoint once the cluster runs.
    """
    others = [f" {name.lower()} " for name in case.sharing[1:]]
    starts_cluster = _is_cluster_stopped(case)
    for at, event in postpone_events(case.reading, case.index):
        if isinstance(event, events.Restored) and event.resource in case.sharing[1:] and event.node == case.host:
            if at < case.at + RACE_WINDOW:
                return True
        elif isinstance(event, events.Command) and event.error is not None and event.error.number in STATE_ERRORS:
            words = f" {event.text.lower()} ".replace('"', " ").replace("'", " ")
            if any(name in words for name in others) and has_verb(event.text, "/on", "start-"):
                return True
            if starts_cluster and has_verb(event.text, "/removecheck", "remove-"):
                return True
    return False


def _fix_unprotected(
    reading: HistoryIndex, event: events.Write, tool: CommandWriter, checkpoints: NewCheckpoints
) -> Advice:
    """Return the fix for an unprotected value: checkpoint its key, or repeat the edit on the nodes that lack it.

    The key of a product that exists on no node is not attributed to any resource.
    """
    begin = reading.begin
    if any(guess_intended_key(tree, event.key) is not None for tree in begin.registry.values()):
        return Advice()  # a misspelled key should not be copied anywhere
    if is_blocking_write(event):
        return Advice(fix=UNDO_BLOCKING_WRITE)
    if find_known_prefix(event.key) != event.key:
        return Advice(fix="make this change on each node")

    earlier = {tree.value_at(event.key, event.value) for tree in begin.registry.values() if event.value is not None}
    if len(earlier - {None}) > 1 and event.change is Change.SET:
        return Advice(fix=USE_OWN_DATA)  # such as the thumbprint of each node's certificate
    if classify_write(event):
        return Advice(fix=KEEP_IDENTITY)

    is_node_specific = _belongs_to_the_node(reading, event)
    has_no_resource = is_node_specific or event.is_deletion or find_unknown_vendor_key(begin, event.key) is not None
    resource = None if has_no_resource else _nearest(reading, event.key)
    # The procedure has removed the key's checkpoint, and the role has moved since.
    if resource is not None and any(physical(each.key).covers(event.key) for each in begin.checkpoints):
        index, _ = reading.writes[event.write]
        if not _is_safe_to_add(reading, resource, [event.key], index):
            return Advice(fix=ADD_BEFORE_MOVE)
    if resource is not None and checkpoints.is_safe(resource, event):
        return Advice(commands=(tool.add(resource, event.key),))
    lacking = find_nodes_lacking_write(reading.ledger, event)
    if any(has_other_parameters(reading.ledger, event, node) for node in lacking):
        return Advice(fix=RENUMBER_PARAMETER)  # the same number would replace another parameter, or follow a gap
    repeats = [tool.edit(event, node) for node in lacking]
    if resource is not None and event.value is not None and checkpoints.is_safe_once_repeated(resource, event):
        repeats.append(tool.add(resource, event.key))
    fix = (
        f"make this change on each node, because {as_typed(event.key)} is specific to the node"
        if is_node_specific
        else ""
    )
    return Advice(commands=_all_or_none(repeats), fix=fix)


def _belongs_to_the_node(reading: HistoryIndex, event: events.Write) -> bool:
    """Whether a new checkpoint on the write's key would overwrite a node's own values.

    It would for a machine-wide key, for a service that is not clustered, and where another value differs by node.
    """
    key = event.key
    if is_machine_wide(key) or (SERVICES.covers(key) and find_service_resource(reading.ledger, key) is None):
        return True
    seen: dict[tuple[KeyPath, str], object] = {}
    for tree in (registry.at(key) for registry in reading.begin.registry.values()):
        for names, below in () if tree is None else tree.walk():
            for name, value in below.values.items():
                written = not names and event.value is not None and name.lower() == event.value.lower()
                # `seen` has the data of the first node with this value, so other data means that the nodes differ.
                if not written and seen.setdefault((KeyPath(names), name.lower()), value) != value:
                    return True
    return False


def _nearest(reading: HistoryIndex, key: KeyPath) -> str | None:
    """Return the resource that owns a key: that of its service, or the only one with useful checkpoints."""
    service = find_service_resource(reading.ledger, key)
    if service is not None:
        return service
    there = without_keys(reading.resources, reading.deleted)
    owners = dict.fromkeys(span.resource for span in reading.spans if span.resource in there)
    found = list(owners or (name for name, each in there.items() if each.type not in WITHOUT_SETTINGS))
    return found[0] if len(found) == 1 else None
