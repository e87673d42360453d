"""Finds the writes that a script derives from a passive node's outdated data, without following its variables.

From the first such read on, a copy of the interpreter runs beside the script. This *shadow* gets the same answers,
except that it reads the current data on every node. A write depends on the outdated data if the shadow writes something
else. The two may take different branches, so the shadow waits while their requests differ, and catches up at the
script's next command. If a failure or a case's answer reaches only one of them, the shadow is dropped. From then on, a
write counts as derived unless that shadow was going to make it, or it restores the original data.

Never:    an effect of the shadow on the cluster. Its files and values exist only in `Ledger.shadow_data`.
"""

from collections import Counter

from msgspec.structs import replace

from failsim.commands.requests import Command, QueryKey, RegistryRequest, Target
from failsim.driver.core.outcomes import Edit
from failsim.driver.core.running_script import RunningScript
from failsim.driver.core.world import World
from failsim.driver.execution.cmdlet_objects import make_key_objects, run_query
from failsim.driver.execution.edits import compute_outcome
from failsim.driver.execution.key_copies import (
    is_original_data,
    is_passive,
    list_current_data,
    list_outdated_data,
    record_read,
)
from failsim.driver.execution.name_resolution import FileRequest, resolve_file, resolve_network_names, view_cluster
from failsim.driver.handlers.node_registries import select_registry
from failsim.history.account import Location
from failsim.history.events import Cell, Change
from failsim.history.inquiry import Inquiry
from failsim.history.key_copies import DerivedWrite, Setting
from failsim.registry import KeyPath, KeyTree, Value, upcase
from failsim.registry.placeholders import read_unknown
from failsim.scenario import script_protocol as protocol
from failsim.scenario.script_protocol import Answer, ShellRequest
from failsim.windows.filesystem import FileSystem, SavedKeyFile

MAX_CATCH_UP = 1000
"""The requests that the shadow may make in order to reach the script's command. It could be in an endless loop."""

MAX_LOOK_AHEAD = 200
"""The requests that show what a read is for. This limit is lower, because a polling loop reaches it at every read."""

_OUTPUT = protocol.Print | protocol.Note | protocol.Skipped

_Cells = tuple[Cell, ...]
_LocatedWrites = tuple[tuple[str, Setting, Location | None], ...]
"""Writes of the shadow, each with its node, and its line if it is meant for the service."""


# --- keeping in step ----------------------------------------------------------------------------------------


def follow_query(world: World, script: RunningScript, asked: protocol.Query, answer: Answer) -> None:
    """Give the shadow its answer to a registry query, at the same instant as the script."""
    if not isinstance(asked.command.request, QueryKey) or answer.error not in (None, protocol.NOT_FOUND_ERROR):
        return
    if asked.is_internal:  # the script does not see this answer, so both get the actual one
        return
    here, command = _resolve(world, script, asked)
    record_read(world, here, command.request, asked.selected)
    if (shadow := _find_shadow(world, script, asked)) and _is_in_step(shadow, asked):
        shadow.answer = _answer_read(world, script, shadow)


def follow_answer(world: World, script: RunningScript, asked: ShellRequest | None, answer: Answer | None) -> None:
    """Resume the shadow if it has made the same request. Call this just before the script resumes."""
    if (shadow := _find_shadow(world, script, asked)) and _is_in_step(shadow, asked):
        is_refused = answer is not None and answer.error not in (None, protocol.NOT_FOUND_ERROR)
        _advance(world, script, shadow, answer if is_refused else shadow.answer or answer)
    elif isinstance(asked, protocol.Execute) and answer and answer.error:
        _drop_shadow(world, script)  # it would miss the error handling


def follow_request(world: World, script: RunningScript, asked: ShellRequest) -> None:
    """Call this just after the script has resumed, while its inquiry still has the new questions."""
    if script.shadow and _list_other_answers(script.shadow.inquiry) != _list_other_answers(script.inquiry):
        _drop_shadow(world, script)  # the case has separated the two, and not the data
    if script.shadow:
        script.shadow.inquiry = script.shadow.inquiry.copy()  # which clears its questions
    if isinstance(asked, protocol.ScriptEnd):
        _finish_shadow(world, script, asked)


def _finish_shadow(world: World, script: RunningScript, asked: protocol.ScriptEnd) -> None:
    """Keep the shadow's remaining writes, and its files for a later script or run."""
    if shadow := script.shadow:
        skipped = script.skipped_writes + _predict_skipped_writes(world, script, shadow.copy())
        _catch_up(world, script, shadow, asked)
        script.skipped_writes = skipped

    ledger = world.ledger
    files = ledger.facts.shadow_data.files if script.trusted_files is None else script.trusted_files
    if files is not None and all(each.may_be_backup for each in ledger.facts.shadow_data.reads):
        files = script.machine.disks.files | files  # otherwise, a file that only the script has may be outdated
    ledger.learn(shadow_data=replace(ledger.facts.shadow_data, files=files))


def _drop_shadow(world: World, script: RunningScript) -> None:
    """Stop following the data that the script has so far. A new shadow starts at its next request."""
    ledger = world.ledger
    if script.shadow and script.trusted_writes is None:  # a later shadow has inherited outdated data
        in_case, by_default = script.shadow.copy(), script.shadow.copy()
        by_default.inquiry.case = {}
        writes = _predict_writes(world, script, in_case) + _predict_writes(world, script, by_default)
        script.trusted_writes = frozenset((each.cell, _get_known_part(each.data)) for _, each, _ in writes)
        script.trusted_files = by_default.machine.disks.files | in_case.machine.disks.files
        if not script.inquiry.case:  # otherwise the case's answer may be why the script skips them
            # Its cluster commands have had no effect, so it may have rolled back for no reason.
            script.skipped_writes += tuple(
                (node, each, location)
                for node, each, location in writes
                if not (in_case.skipped_command and is_original_data(world, each))
            )
    script.shadow = None
    ledger.learn(shadow_data=replace(ledger.facts.shadow_data, files=None))


def _list_other_answers(inquiry: Inquiry) -> list[str]:
    return [question.name for question in inquiry.asked if question.name in (inquiry.case or ())]


def _find_shadow(world: World, script: RunningScript, asked: ShellRequest | None) -> RunningScript | None:
    """Return the script's shadow, after any output of its own. It starts when the run has read outdated data."""
    if not world.ledger.facts.shadow_data.reads:
        return None
    if script.shadow is None:
        script.shadow = RunningScript(script.machine.copy(), script.node, script.inquiry.copy(), asked)
    for _ in range(MAX_CATCH_UP):
        if isinstance(asked, _OUTPUT) or not isinstance(script.shadow.ask, _OUTPUT):
            break
        _advance(world, script, script.shadow, Answer())
    return script.shadow


def _is_in_step(shadow: RunningScript, asked: ShellRequest | None) -> bool:
    return _get_subject(shadow.ask) == _get_subject(asked)


def _get_subject(asked: ShellRequest | None) -> object:
    """Return the subject of a request, without its data and its line. Two branches may change the same value."""
    if not isinstance(asked, protocol.Execute | protocol.Query):
        return type(asked)
    request = asked.command.request
    if isinstance(asked, protocol.Execute) and isinstance(request, RegistryRequest):
        return asked.node, type(request), getattr(request, "target", None), getattr(request, "name", None)
    return asked.node, type(asked), request, isinstance(asked, protocol.Query) and asked.is_internal


def _advance(world: World, script: RunningScript, shadow: RunningScript, answer: Answer | None) -> None:
    ledger = world.ledger
    shadow.machine.disks = _view_files(world, script)
    shadow.ask, shadow.answer = shadow.machine.advance(answer, shadow.inquiry), None
    ledger.learn(shadow_data=replace(ledger.facts.shadow_data, files=shadow.machine.disks.files))


def _catch_up(world: World, script: RunningScript, shadow: RunningScript, asked: ShellRequest) -> bool:
    """Run the shadow up to the script's request. If it does not get there, leave it where it was."""
    ledger = world.ledger
    ahead, before, skipped = shadow.copy(), ledger.facts.shadow_data, script.skipped_writes
    for _ in range(MAX_CATCH_UP):
        if _list_other_answers(ahead.inquiry):  # that answer is meant for a question of the script
            ledger.learn(shadow_data=before)
            _drop_shadow(world, script)
            return _find_shadow(world, script, asked) is not None
        if _is_in_step(ahead, asked):
            script.shadow, script.skipped_writes = ahead, skipped
            return True
        if isinstance(ahead.ask, protocol.ScriptEnd):
            break
        skipped += _advance_alone(world, script, ahead)
    ledger.learn(shadow_data=before)
    return False


def _predict_skipped_writes(world: World, script: RunningScript, ahead: RunningScript) -> _LocatedWrites:
    """Return the shadow's remaining writes after the script has ended."""
    writes = _predict_writes(world, script, ahead)
    has_finished = isinstance(ahead.ask, protocol.ScriptEnd) and not ahead.ask.failed
    is_cut_off = not isinstance(ahead.ask, protocol.ScriptEnd)
    has_change = any(
        location and data != each.data for _, each, location in writes for data in list_current_data(world, each)
    )
    if has_change or has_finished or not (ahead.skipped_command or is_cut_off):
        return writes
    # It is too long, or has waited in vain for its own move. Assume that it would then set what the script has read.
    read = world.ledger.facts.shadow_data.reads[-1]
    return (
        (read.node, read.setting._replace(data=read.data), ahead.skipped_command or Location(ahead.machine.reached)),
    )


def _predict_writes(
    world: World,
    script: RunningScript,
    ahead: RunningScript,
    *,
    limit: int = MAX_CATCH_UP,
    original: _Cells = (),
) -> _LocatedWrites:
    """Run a copy of the shadow to its end, and return its writes."""
    ledger = world.ledger
    before = ledger.facts.shadow_data
    writes: _LocatedWrites = ()
    for _ in range(limit):
        if isinstance(ahead.ask, protocol.ScriptEnd):
            break
        writes += _advance_alone(world, script, ahead, original=original)
    ledger.learn(shadow_data=before)
    return writes


def _advance_alone(
    world: World, script: RunningScript, ahead: RunningScript, *, original: _Cells = ()
) -> _LocatedWrites:
    """Answer a request that only the shadow makes, and return its writes."""
    writes: _LocatedWrites = ()
    if isinstance(asked := ahead.ask, protocol.Execute):
        location = asked.location or Location(ahead.machine.reached)
        planned = _plan_writes(world, script, asked, is_shadow=True)
        found = [(read.node, read.setting.cell, read.data) for read in world.ledger.facts.shadow_data.reads]
        for (node, _, _), each in planned.items():
            # A skipped command may have been a move to that node.
            has_effect = ahead.skipped_command or not is_passive(world, node, each)
            seems_done = (node, each.cell, each.data) in found and not is_original_data(world, each)
            writes += ((node, each, location if has_effect or seems_done else None),)
        _keep_differences(world, script, asked, {})
        if not isinstance(asked.command.request, RegistryRequest):
            ahead.skipped_command = location
    _advance(world, script, ahead, _answer(world, ahead, original=original))
    return writes


# --- what the shadow sees -----------------------------------------------------------------------------------


def _answer_read(world: World, script: RunningScript, shadow: RunningScript) -> Answer:
    """Answer a read that both make.

    A loop may check that each node has the original data before it repeats an edit there. The current data would stop
    the shadow, so it gets the original data too, and can no longer tell what is derived from those values.
    """
    lacking = [each for each in world.ledger.facts.shadow_data.reads if each.may_be_backup]
    cells = tuple(dict.fromkeys(each.setting.cell for each in lacking))
    current = _answer(world, shadow)
    if current == _answer(world, shadow, original=cells):
        return current

    def look_ahead(original: _Cells) -> tuple[_LocatedWrites, protocol.ScriptEnd | None]:
        ahead = shadow.copy()
        predicted = _predict_writes(world, script, ahead, limit=MAX_LOOK_AHEAD, original=original)
        return predicted, ahead.ask if isinstance(ahead.ask, protocol.ScriptEnd) else None

    writes, end = look_ahead(())
    if end is None or (_has_change(world, writes) and not end.failed):
        return current
    others, other_end = look_ahead(cells)
    if _has_change(world, writes) and (other_end is None or other_end.failed):  # the failure has another cause
        return current

    edits = {(each.node, each.setting.cell, each.setting.data) for each in lacking}
    repeats_edit = any((node, each.cell, each.data) in edits for node, each, _ in others)
    if not repeats_edit or _list_cells(others) == _list_cells(writes):
        return current

    def count_writes(original: _Cells) -> Counter[Cell]:
        return Counter(_list_cells(look_ahead(original)[0]))

    needed = Counter(_list_cells(others))
    checked = tuple(each for each in cells if each in script.untraced_cells)
    if checked not in ((), cells) and count_writes(checked) >= needed:  # an earlier read has found them all
        cells = checked

    # Keep following the values that are not checked. Trying each one is slow, so repeat that only before a change.
    for cell in cells if _has_change(world, others) else [each for each in cells if each not in checked]:
        rest = tuple(each for each in cells if each != cell)
        if not rest or count_writes((cell,))[cell] > _list_cells(writes).count(cell):
            continue  # a much shorter trial has shown that it guards its own edit
        if count_writes(rest) >= needed:
            cells = rest
    script.untraced_cells |= set(cells)
    return _answer(world, shadow, original=cells)


def _has_change(world: World, writes: _LocatedWrites) -> bool:
    return any(location and not is_original_data(world, each) for _, each, location in writes)


def _list_cells(writes: _LocatedWrites) -> _Cells:
    return tuple(each.cell for _, each, _ in writes)


def _answer(world: World, shadow: RunningScript, *, original: _Cells = ()) -> Answer:
    """Answer the shadow's request from the present state. A command succeeds."""
    match shadow.ask:
        case protocol.Inspect():
            return Answer(view=view_cluster(world))
        case (protocol.Query() | protocol.Execute(command=Command(request=QueryKey()))) as asked:
            here, command = _resolve(world, shadow, asked)
            if not isinstance(request := command.request, QueryKey):
                return run_query(world, here if here in world.plan.nodes else world.plan.nodes[0], command)
            root = _view_registry(world, request.target.node or here, request.target.key, original=original)
            outcome = compute_outcome(request, command.shell, root)
            if outcome.error is not None:
                return Answer(outcome.status, outcome.error.title, outcome.output)
            return Answer(outcome.status, None, outcome.output, make_key_objects(request, root))
        case protocol.TimeQuery():
            return Answer(now=world.plan.starts_at + world.now)
    return Answer()


def _resolve(world: World, script: RunningScript, asked: protocol.Execute | protocol.Query) -> tuple[str, Command]:
    here = asked.node or script.node
    return here, resolve_network_names(world, here, asked.command)[0]


def _read_registry(world: World, node: str, key: KeyPath) -> KeyTree:
    return world.visible(select_registry(world, node, key).root)


def _view_registry(world: World, node: str, key: KeyPath, *, original: _Cells = ()) -> KeyTree:
    """A node's registry with the current data of a key, and with the shadow's own writes.

    `original`: the values that stay as they are if the node only lacks the run's own edit.
    """
    root = actual = select_registry(world, node, key).root
    for outdated in list_outdated_data(world, node, key):
        if not (outdated.may_be_backup and outdated.setting.cell in original):
            root = outdated.setting.write(root)
    for (where, _, _), (data, own) in world.ledger.facts.shadow_data.values.items():
        if where == node and own.read(actual) == data:
            root = own.write(root)
    return world.visible(root)


def _view_files(world: World, script: RunningScript) -> FileSystem:
    """The shadow's own files, and the script's exported keys with the data that was current."""
    disks, own = script.machine.disks, world.ledger.facts.shadow_data.files
    files = dict(disks.files if own is None else own)
    for place, file in disks.files.items():
        if isinstance(file, SavedKeyFile):
            tree = file.tree
            for setting, _ in file.source.outdated if file.source else ():
                tree = setting.write(tree, file.key)
            files[place] = replace(file, tree=tree)
    return replace(disks, files=files)


# --- comparing the writes -----------------------------------------------------------------------------------

_Writes = dict[tuple[str, KeyPath, str | None], Setting]
"""The data that a command leaves, by node, key and uppercase name."""


def find_derived_writes(world: World, script: RunningScript, asked: protocol.Execute) -> tuple[DerivedWrite, ...]:
    """Return the writes of the script's next command that the shadow makes with other data, or does not make."""
    here, command = _resolve(world, script, asked)
    if isinstance(command.request, RegistryRequest):
        record_read(world, here, command.request)
    if (shadow := _find_shadow(world, script, asked)) is None:
        return ()
    writes = _plan_writes(world, script, asked, is_shadow=False)
    is_in_step = _is_in_step(shadow, asked) or _catch_up(world, script, shadow, asked)
    # The shadow may have run ahead, to a later command that resembles one of the script's.
    made = {(node, each.cell): each for node, each, _ in script.skipped_writes}
    replaced = {(node, each.cell) for (node, _, _), each in writes.items()}
    script.skipped_writes = tuple(
        (node, each, location) for node, each, location in script.skipped_writes if (node, each.cell) not in replaced
    )
    if not is_in_step:
        return tuple(
            DerivedWrite(each, has_other_data=False, is_untraced=not _is_trusted(world, script, each))
            for (node, _, _), each in writes.items()
            if made.get((node, each.cell)) != each or not _is_trusted(world, script, each)
        )

    assert script.shadow is not None
    assert isinstance(script.shadow.ask, protocol.Execute)
    if isinstance(command.request, QueryKey):
        script.shadow.answer = _answer_read(world, script, script.shadow)
    differing = _keep_differences(world, script, script.shadow.ask, writes)
    compared = (DerivedWrite(each, each in differing, not _is_trusted(world, script, each)) for each in writes.values())
    return tuple(each for each in compared if each.has_other_data or each.is_untraced)


def _is_trusted(world: World, script: RunningScript, written: Setting) -> bool:
    """Whether a write is independent of the outdated data that no shadow follows."""
    if written.cell in script.untraced_cells:
        return is_original_data(world, written)
    if script.trusted_writes is None:
        return True
    return (written.cell, _get_known_part(written.data)) in script.trusted_writes or is_original_data(world, written)


def list_skipped_changes(world: World, script: RunningScript) -> tuple[tuple[str, Setting, Location], ...]:
    """Return the changes that the service lacks at the script's end, because only the shadow has made them."""
    copies = (copy for copy in world.ledger.key_copies if copy.is_on_owner)
    lost = {setting.cell for copy in copies for setting, _ in copy.source.outdated}  # these have their own finding
    latest = {each.cell: (node, each, location) for node, each, location in script.skipped_writes if location}
    return tuple(
        (node, each, location)
        for node, each, location in latest.values()
        if each.cell not in lost
        if any(_get_known_part(data) != _get_known_part(each.data) for data in list_current_data(world, each))
    )


def _keep_differences(world: World, script: RunningScript, asked: protocol.Execute, writes: _Writes) -> list[Setting]:
    """Let the shadow read back what its command writes. Return those of the script's `writes` that differ."""
    ledger, own_writes = world.ledger, _plan_writes(world, script, asked, is_shadow=True)
    values, differing = dict(ledger.facts.shadow_data.values), []
    for place, write in (own_writes | writes).items():
        node, key, _ = place
        data = write.data if place in writes else write.read(_read_registry(world, node, key))
        own = own_writes.get(place) or write._replace(data=write.read(_view_registry(world, node, key)))
        current = list_current_data(world, write)
        if place in writes and not current and not _is_trusted(world, script, write):
            own = write._replace(data=None)  # a backup outside the key may have outdated data, so the shadow lacks it
        # A loop that extends a value on each node gives a passive node the current data. The shadow extends it twice.
        is_repeated = data in current and is_passive(world, node, write)
        if place in writes and (is_repeated or _get_known_part(own.data) == _get_known_part(data)):
            values.pop(place, None)
        else:
            values[place] = data, own
            differing += [write] if place in writes else []
    ledger.learn(shadow_data=replace(ledger.facts.shadow_data, values=values))
    return differing


def _get_known_part(data: object) -> object:
    """Unknown data has an identity, which the two may have numbered differently."""
    return data.show() if isinstance(data, Value) and read_unknown(data) else data


def _plan_writes(world: World, script: RunningScript, asked: protocol.Execute, *, is_shadow: bool) -> _Writes:
    here, command = _resolve(world, script, asked)
    if not isinstance(request := command.request, RegistryRequest):
        return {}

    def look(target: Target) -> KeyTree:
        return (_view_registry if is_shadow else _read_registry)(world, target.node or here, target.key)

    file, target = None, getattr(request, "target", Target(KeyPath(())))
    if isinstance(request, FileRequest):
        request, file, _ = resolve_file(world, here, request, _view_files(world, script) if is_shadow else None)
    outcome = compute_outcome(request, command.shell, look(target), file, look)
    written = map(_describe_edit, outcome.edits)
    return {(target.node or here, each.key, each.name and upcase(each.name)): each for each in written}


def _describe_edit(edit: Edit) -> Setting:
    return Setting("", edit.key, edit.name, edit.change is Change.CREATE if edit.name is None else edit.value)
