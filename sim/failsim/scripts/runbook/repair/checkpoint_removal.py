"""The fix that works while a resource is offline: remove the checkpoint, edit, and add the checkpoint back.

A role that fails to start can move, and the checkpoint is then added from another node's registry. So a rollback also
*copies* its values to every node, as the cluster would have done. That does not update the rest of an outdated copy, so
a resource that the cluster is still restarting is stopped first. The script's own statements stay as they are.

Only the edited key's checkpoint is removed, and only once around a loop, unless the loop tests a switch such as
`$DryRun`. If the removal fails, the script skips the edit and continues, so that it still starts the role. A rollback
runs even then. Data from a passive node is not copied, because it may be outdated or specific to that node.

Sources:  KB 912397 (remove the checkpoint, edit, add it again).
"""

from collections.abc import Callable, Iterable, Sequence
from functools import partial
from itertools import count, pairwise
from typing import NamedTuple

from failsim.files.text import get_indent
from failsim.history.events import Write
from failsim.judge.fixes.suggested_cluster_commands import CommandWriter
from failsim.judge.tracking.history_index import HistoryIndex
from failsim.registry import KeyPath, as_typed
from failsim.registry.placeholders import UNKNOWN_TEXT
from failsim.scenario.script_protocol import SUCCESS_CODES
from failsim.scripts.batch.command_sites import index_sites
from failsim.scripts.runbook.repair import batch_exits, rewrites
from failsim.scripts.runbook.repair.equivalence import COMPUTING
from failsim.scripts.runbook.repair.protected_statements import EDITS, FixBarriers, list_variables, reads_earlier_status
from failsim.scripts.runbook.repair.retarget import retarget_reg
from failsim.scripts.runbook.repair.script_tree import ScriptTree, find_start, get_name, list_assigned, split_words
from failsim.scripts.tickets.document.outline import enclosing_items
from failsim.syntax import lazy_re as re
from failsim.syntax.code_text import blank_prose
from failsim.syntax.powershell import nodes as ast
from failsim.syntax.powershell.parser import parse_script
from failsim.syntax.quoting import quote_powershell

_TYPES = {1: "String", 3: "Binary", 4: "DWord", 7: "MultiString", 11: "QWord"}
"""The registry types that can be copied. Reading an ExpandString would expand it."""

_TARGET = re.compile(r"-comp|-cn|-session|@")
"""The start of a parameter of `Invoke-Command` that names a computer, or of a splat that may."""

_DRY_RUN = re.compile(
    r"\$(?:\w+:)?(?:\w*dry_?run\w*|dry|whatif|preview|apply|commit|execute"
    r"|(?:test|report|check|whatif|preview)(?:only|mode))"
)
"""The usual names of a script's own switch between a dry run and a real one."""

_ACTIONS = ast.Command, ast.MethodCall, ast.Return, ast.Exit, ast.Throw


class CheckpointCommands(NamedTuple):
    """`lookup`: it finds the resource that holds the checkpoint, if that is not known. `loop`: over its results.

    `before`, `after`: the lines directly above the removal and below the add. `per_edit`: they depend on the edited
    key, so they stay inside a loop.
    """

    remove: str
    adds: Sequence[str]
    lookup: Sequence[str] = ()
    loop: str = ""
    before: Sequence[str] = ()
    after: Sequence[str] = ()
    per_edit: bool = False

    @property
    def extras(self) -> list[str]:
        """The lines that neither remove nor add the checkpoint."""
        return [*self.lookup, *self.before, *self.after]


class Enclosed(NamedTuple):
    """A text with checkpoint commands around its edits. `added`: its new lookups and copies.

    `is_untested`: one of those checkpoint commands can fail without changing the script's exit code.
    """

    text: str
    added: list[str]
    is_untested: bool = False


def look_up_holder(key: KeyPath, tool: CommandWriter, shell: str) -> CheckpointCommands:
    """The commands for a checkpoint whose resource is not known."""
    name = quote_powershell(_relative(key))
    variable = "holderOf" + re.sub(r"\W", "", key.name)
    holder = f"$env:{variable}" if shell == "cmd" else '"$holderResource"'
    remove = f"Remove-ClusterCheckpoint -Force -ResourceName {holder} -CheckpointName {name}"
    add = f"Add-ClusterCheckpoint -ResourceName {holder} -RegistryCheckpoint {name}"
    if shell != "cmd":
        query = f"Get-ClusterCheckpoint | Where-Object Name -eq {name} | ForEach-Object Resource"
        return CheckpointCommands(remove, [add], [f"${variable} = @({query})"], f"$holderResource in ${variable}")
    query = f"(Get-ClusterCheckpoint -CheckpointName {name}).Resource"
    run = tool.writer.powershell
    lookup = f'for /f "usebackq delims=" %%H in (`{run(f"[string]{query}")}`) do set "{variable}=%%H"'
    return CheckpointCommands(run(remove), [run(add)], [lookup])


def look_up_by_edit(barriers: FixBarriers, line: int) -> CheckpointCommands | None:
    """The commands for the checkpoint of the key that a line of PowerShell edits; None if that key is not known."""
    tree = barriers.tree
    edit = next((node for node in tree.on_line(line) if get_name(node).endswith("-itemproperty")), None)
    if not isinstance(edit, ast.Command):
        return None
    words = [word.strip(" \t\n`") for word in split_words(tree.text, edit)]
    named = (value for name, value in pairwise(words) if name.lower() in ("-path", "-literalpath"))
    path = next(named, "".join(words[1:2]))
    # The path is evaluated a second time, so it may only be a variable, or a string with variables.
    if not re.fullmatch(r'\$[\w:]+|"(?:[^"$]|\$[\w{]|\$\(\$[\w:.]+\))*"', path):
        return None

    covers = r'"$editedKey\" -like "HKLM:\$($_.Name)\*"'
    holder = '-ResourceName "$($checkpoint.Resource)"'
    return CheckpointCommands(
        f"Remove-ClusterCheckpoint -Force {holder} -CheckpointName $checkpoint.Name",
        [f"Add-ClusterCheckpoint {holder} -RegistryCheckpoint $checkpoint.Name"],
        loop="$checkpoint in $editedCheckpoints",
        before=[
            f"$editedKey = {re.sub('(?i)using:', '', path)}",
            f"$editedCheckpoints = @(Get-ClusterCheckpoint | Where-Object {{ {covers} }})",
        ],
        per_edit=True,
    )


def pause_restarts(commands: CheckpointCommands, resource: str, shell: str) -> CheckpointCommands:
    """Add the PowerShell that keeps a failing role on its node while the checkpoint is removed.

    After a failed start, the cluster retries and then fails over. Without a checkpoint, nothing is restored on the
    new owner node, and its outdated copy would become the checkpoint. A role that is online or offline is left alone.
    """
    if shell != "powershell" or commands.remove.startswith("cluster"):  # that cluster may have no cmdlets
        return commands
    members = f"(Get-ClusterResource {quote_powershell(resource)}).OwnerGroup | Get-ClusterResource"
    find = f"$restarting = @({members} | Where-Object {{ $_.State -notin 'Online', 'Offline' }})"
    # The list is usually empty. Without the test, a command that never gets input would count as not analyzed.
    stop, start = (
        rewrites.skip_in_dry_run(f"$restarting | {verb}-ClusterResource -ErrorAction Continue", only_if="$restarting")
        for verb in ("Stop", "Start")
    )
    why = "# The role must not fail over while its checkpoint is removed."
    return commands._replace(before=[why, find, stop], after=[start])


def _relative(key: KeyPath) -> str:
    return as_typed(key).partition("\\")[2]


def enclose_statements(
    barriers: FixBarriers, group: Sequence[int], commands: CheckpointCommands, copied: Sequence[Write]
) -> Enclosed | None:
    """A PowerShell script with the edits of these lines between the commands; None if that is not possible."""
    tree = barriers.tree
    # A rollback must run even if the removal fails, because an earlier error may have left the checkpoint removed.
    may_test = not copied and bool(parse_script(tree.text).body)
    parts, source, copied = _find_parts(barriers, group, copied, per_edit=commands.per_edit)

    text, added, is_untested = tree.text, commands.extras, False
    for part in parts:
        statements = _find_enclosable(barriers, part, group)
        if statements is None:
            return None
        start, end = find_start(statements[0]), tree.find_end(statements[-1])
        in_handler = tree.find_around(part[0], tree.is_handler)
        copies = _write_copies(copied, source, barriers.run.verdict.reading) if copied else []
        if reads_earlier_status([blank_prose(text[start:end], "powershell")]) or (copied and not copies):
            return None

        # A failed removal skips all of the statements if that is safe, and else only their edits.
        skippable = [each for site in part for each in _find_skippable(tree, site, _find_edits(tree, group))]
        skips_all = all(_may_skip(each, tree) for each in statements)
        can_skip = skips_all or all(_may_skip(each, tree) for each in skippable)
        is_tested = may_test and can_skip and not in_handler and not _is_in_session(tree, part[0])
        error = _name_error_variable(text) if is_tested else ""
        if error and not skips_all:
            guarded = _skip_after_error(text, tree, skippable, error)
            text, end = guarded, end + len(guarded) - len(text)

        remove, adds = _spell_out(commands, is_tested=is_tested, in_handler=bool(in_handler))
        wrap = partial(
            rewrites.wrap_in_try,
            remove=remove,
            adds=adds,
            copies=copies,
            before=commands.before,
            after=commands.after,
            error=error,
            skips_all=is_tested and skips_all,
        )
        text = _wrap_range(text, start, end, wrap)
        added += copies
        is_untested = is_untested or not is_tested
    if rewrites.FAILED_FLAG in text and rewrites.FAILED_FLAG not in tree.text:  # once for all changes
        text = _exit_if_failed(text)
    return Enclosed(_insert_lookup(text, commands), added, is_untested) if parts else None


def _find_enclosable(barriers: FixBarriers, part: Sequence[ast.Node], group: Sequence[int]) -> ast.Nodes | None:
    """Return the statements to enclose for these edits, or None if the added commands would not be safe there."""
    tree = barriers.tree
    statements, rest = tree.find_statements(part)
    if not statements or _has_unusable_switch(tree, statements, _find_edits(tree, group)):
        return None
    if any(_calls_dry_run(barriers, each) for each in statements) or _edits_despite_switch(barriers, statements):
        return None
    if rest and "$?" in map(get_name, rest[0].walk()):  # `finally` would reset it
        statements += rest[:1]
    if barriers.has_skipped_move([line for each in statements for line in tree.lines_of(each)]):
        return None
    return statements


def _has_unusable_switch(tree: ScriptTree, statements: Sequence[ast.Node], edits: Sequence[ast.Node]) -> bool:
    """Whether statements have a dry-run switch that cannot also decide whether the checkpoint commands run."""
    nodes = [node for each in statements for node in each.walk()]
    if any(_tests_dry_run(tree, each) for each in statements) or any(_has_hidden_switch(tree, node) for node in nodes):
        return True
    switches = {_get_switch(tree, node) for node in nodes} - {""}
    # An edit without that switch would run while the removal is skipped.
    if len(switches | {_get_switch(tree, edit) for edit in edits if edit in nodes}) > 1:
        return True

    # The variable must exist before the statements, and still have the same value for the add.
    outer = {name for node in tree.nodes for name in list_assigned(node) if node not in nodes}
    own = (
        name
        for node in nodes
        for name in list_assigned(node)
        if not isinstance(node, ast.Parameter) or name not in outer
    )
    return not list_variables(" ".join(switches)).isdisjoint(own)


def _tests_dry_run(tree: ScriptTree, statement: ast.Node) -> bool:
    """Whether a statement has a test such as `if ($DryRun)`. A removal around it would also happen in a dry run."""
    tests = [test for node in statement.walk() for test in _list_tests(node)]
    has_condition = bool(tests)
    uses = [use for node in tree.nodes for use in tree.list_uses(node)]
    for node in statement.walk():
        if "whatifpreference" in list_assigned(node):
            tests.append(node)
        elif isinstance(node, ast.Command) and not _get_switch(tree, node):
            # A routine or a remote block can test an argument under another name.
            calls_routine = any(part in uses for part in node.walk())
            if calls_routine or (has_condition and _is_remote_call(node)):
                tests += [value for value in node.arguments if not _has_block(value)]

    derived = _find_derived_switches(tree, statement)
    return any(_names_dry_run(test, derived) for test in tests)


def _list_tests(node: ast.Node) -> list[ast.Node]:
    if isinstance(node, ast.Switch):
        return [node.subject, *(test for test, _ in node.clauses if test)]
    return [test for test, _ in node.branches] if isinstance(node, ast.If) else []


def _find_derived_switches(tree: ScriptTree, statement: ast.Node) -> set[str]:
    """The variables that follow a dry-run switch, as in `$isReal = -not $DryRun` or `if ($DryRun) { $go = $false }`."""
    derived: set[str] = set()
    for node in sorted(tree.nodes, key=lambda node: node.at):
        if isinstance(node, ast.Assignment) and not _has_block(node):
            sources = [node.value]
            if {get_name(part) for part in node.value.walk()} - {""} in ({"$true"}, {"$false"}):
                sources += (test for outer in tree.climb(node) for test in _list_tests(outer))
            if any(_names_dry_run(source, derived) for source in sources):
                derived.update(list_assigned(node))

    # The function around the statement can take the switch under another name.
    for function in (node for node in tree.climb(statement) if isinstance(node, ast.Function)):
        names = [part.name.lower() for part in function.walk() if isinstance(part, ast.Parameter)]
        calls = (use for use in tree.list_uses(function) if not _get_switch(tree, use))
        is_passed = any(_names_dry_run(call, derived) for call in calls)
        if is_passed and not any(_DRY_RUN.fullmatch(f"${name}") for name in names):
            derived.update(names)
    return derived - {"whatifpreference"}


def _has_block(node: ast.Node) -> bool:
    return any(isinstance(part, ast.ScriptBlock) for part in node.walk())


def _names_dry_run(node: ast.Node, derived: set[str]) -> bool:
    """Whether an expression has a dry-run switch as a variable, a property or a key, or a `derived` variable."""
    names = (get_name(part) or f"${ast.constant_name(part)}" for part in node.walk())
    return any(_DRY_RUN.fullmatch(name) or list_variables(name) & derived for name in names)


def _has_hidden_switch(tree: ScriptTree, node: ast.Node) -> bool:
    """Whether a command may get a `-WhatIf` whose value cannot be copied: by splatting, or as a nested expression."""
    if isinstance(node, ast.Splat):
        return re.search(r"(?i)(?<![-$])\bwhatif(?:\s*=|['\"](?!\)))", tree.text) is not None
    words = split_words(tree.text, node) if isinstance(node, ast.Command) else ()
    return any(word.lower().startswith("-whatif:") and not rewrites.WHAT_IF.match(word) for word in words)


def _calls_dry_run(barriers: FixBarriers, statement: ast.Node) -> bool:
    """Whether a statement edits through a function or named block that has a dry-run switch. A log does not count."""
    tree = barriers.tree
    own = tree.lines_of(statement)
    called = barriers.with_routines(own).difference(own)
    for routine in (node for line in sorted(called) for node in tree.on_line(line) if tree.list_uses(node)):
        has_switch = _tests_dry_run(tree, routine) or any(_get_switch(tree, node) for node in routine.walk())
        uses = (use for use in tree.list_uses(routine) if use in statement.walk())
        blocks = [node for use in uses for node in use.walk() if isinstance(node, ast.ScriptBlock)]  # it may run them
        lines = [line for node in (routine, *blocks) for line in tree.lines_of(node)]
        if has_switch and barriers.edits & barriers.with_routines(lines):
            return True
    return False


def _edits_despite_switch(barriers: FixBarriers, statements: Sequence[ast.Node]) -> bool:
    """Whether one command's `-WhatIf:` would skip the removal, while another calls a routine that still edits."""
    tree = barriers.tree
    own = [line for each in statements for line in tree.lines_of(each)]
    commands = [node for each in statements for node in each.walk() if isinstance(node, ast.Command)]
    plain = [line for node in commands if not _get_switch(tree, node) for line in tree.lines_of(node)]
    called = barriers.with_routines(plain).difference(own)
    return any(_get_switch(tree, node) for node in commands) and bool(barriers.edits & called)


def _get_switch(tree: ScriptTree, node: ast.Node) -> str:
    """The value of a command's own `-WhatIf:` in lowercase; empty if there is none."""
    words = split_words(tree.text, node) if isinstance(node, ast.Command) else ()
    values = (match[1].lower().replace("using:", "") for match in map(rewrites.WHAT_IF.match, words) if match)
    return next((value for value in values if value not in ("$false", "$whatifpreference")), "")


def _spell_out(commands: CheckpointCommands, *, is_tested: bool, in_handler: bool) -> tuple[str, Sequence[str]]:
    """The PowerShell that removes the checkpoint, and that adds it back. `is_tested`: their failures are reported."""
    remove, adds = commands.remove, commands.adds
    if is_tested and not remove.startswith("cluster"):
        remove += " -ErrorAction Stop"
    # The error that led here may be that of a checkpoint command. A second one must not end the rollback.
    elif (in_handler or commands.after) and not remove.startswith("cluster"):
        remove, *adds = (f"{command} -ErrorAction Continue" for command in (remove, *adds))
    adds = [rewrites.write_add(add, is_tested=is_tested) for add in adds]
    if commands.loop:
        remove = f"$(foreach ({commands.loop}) {{ {remove} }})"
        adds = [f"foreach ({commands.loop}) {{ {add} }}" for add in adds]
    return remove, adds


def _find_edits(tree: ScriptTree, group: Sequence[int]) -> list[ast.Node]:
    """The commands that make the edits of these lines."""
    named = [node for line in group for node in tree.on_line(line) if get_name(node)]
    edits = [node for node in named if EDITS.fullmatch(get_name(node))] or named
    # A read on the same line, as in a condition, needs no removal.
    return [node for node in edits if not get_name(node).startswith(("get-", ".get", "test-"))] or edits


def _find_parts(
    barriers: FixBarriers, group: Sequence[int], copied: Sequence[Write], *, per_edit: bool
) -> tuple[list[list[ast.Node]], str | None, Sequence[Write]]:
    """The nodes that each pair of commands encloses, their `_find_source`, and the writes that still need a copy."""
    tree = barriers.tree
    edits = _find_edits(tree, group)

    # The commands go around a whole remote call, and around a rollback's own loop over the nodes.
    sites = [site for edit in edits for site in tree.find_around(edit, _is_remote_call) or [edit]]
    if len({edit.node for edit in barriers.run.edits if edit.line - 1 in group}) == len(barriers.nodes) and copied:
        sites, copied = [loop for site in sites for loop in tree.find_around(site, _is_loop) or [site]], ()
    elif not (copied or per_edit) and barriers.is_repeated(group):
        sites = [loop for site in sites for loop in _find_whole_loops(barriers, site)]
    source = _find_source(barriers, sites)
    if copied and source is not None:
        sites = [_find_value_loop(tree, site, source) for site in sites]
    sites = (sites and _list_mixed_calls(tree, sites[0], source or "")) or sites
    # A function or named block is enclosed at each of its uses.
    is_direct = all(any(site in tree.climb(edit) for edit in edits) for site in sites)
    parts = [sites] if sites and is_direct else [[site] for site in sorted(set(sites), key=lambda site: -site.at)]
    return parts, source, copied


def _find_whole_loops(barriers: FixBarriers, site: ast.Node, depth: int = 4) -> list[ast.Node]:
    """The outermost loops around an edit that leave every role as it is, or else the edit itself."""
    tree = barriers.tree
    loops = tree.find_around(site, lambda node: node is not site and _is_loop(node)) if depth else []
    statements = (statement for loop in loops for statement in tree.find_statements([loop])[0])
    if not loops or any(
        _tests_dry_run(tree, each) or _calls_dry_run(barriers, each) or barriers.may_change_cluster(tree.lines_of(each))
        for each in statements
    ):
        return [site]
    return [outer for loop in loops for outer in _find_whole_loops(barriers, loop, depth - 1)]


def _find_skippable(tree: ScriptTree, site: ast.Node, edits: Sequence[ast.Node]) -> Sequence[ast.Node]:
    """The statement of a site, or only its edits if it does more. Later lines may rely on its backup or its guard."""
    statements, _ = tree.find_statements([site])
    if all(_may_skip(each, tree) for each in statements):
        return statements
    inner = [each for edit in edits if site in tree.climb(edit) for each in tree.find_statements([edit])[0]]
    return inner or statements


def _may_skip(statement: ast.Node, tree: ScriptTree) -> bool:
    """Whether skipping a statement skips no guard, assignment or other change, on this computer or on another."""
    nodes = list(statement.walk())
    for call in filter(_is_remote_call, statement.walk()):
        arguments = list(call.walk())
        named = [block for block in tree.nodes if any(use in arguments for use in tree.list_uses(block))]
        if not (named or any(isinstance(each, ast.ScriptBlock) for each in arguments)):
            return False  # what it runs is not known
        nodes += (node for block in named for part in block.children() for node in part.walk())

    for node in nodes:
        name = get_name(node)
        if _may_be_guard(node, tree):
            return False
        is_edit = name.endswith(("-itemproperty", "value")) and EDITS.fullmatch(name)
        is_edit = is_edit or re.match(r"(?i)reg(?:\.exe)?\s+(?:add|delete|import)\s", tree.text[node.at :])
        is_inert = name[:1] in ("", "$") or name in COMPUTING or name.startswith(("get-", "test-"))
        if isinstance(node, ast.Assignment | ast.Increment) or not (is_inert or is_edit or _is_remote_call(node)):
            return False
    return True


def _may_be_guard(node: ast.Node, tree: ScriptTree) -> bool:
    """Whether a node calls a function of the script, other than to get an argument of an edit."""
    name = get_name(node)
    functions = (each.name.lower().rpartition(":")[2] for each in tree.nodes if isinstance(each, ast.Function))
    is_argument = name.startswith("get-") and any(EDITS.fullmatch(get_name(outer)) for outer in tree.climb(node))
    return not is_argument and name in functions


def _name_error_variable(text: str) -> str:
    """A variable that the script does not have yet, because one removal can be nested in another."""
    names = (f"$checkpointError{number if number > 1 else ''}" for number in count(1))
    return next(name for name in names if name not in text)


def _skip_after_error(text: str, tree: ScriptTree, statements: Iterable[ast.Node], error: str) -> str:
    """The text in which these statements run only if the variable `error` is empty."""
    bounds = {(find_start(each), tree.find_end(each)): each for each in statements}
    for start, end in sorted(bounds, reverse=True):
        if not any(first < start < last for first, last in bounds):  # the statement around it is skipped anyway
            variable = error.replace("$", "$using:") if _runs_remotely(tree, bounds[start, end]) else error
            text = f"{text[:start]}if (-not {variable}) {{ {text[start:end]} }}{text[end:]}"
    return text


def _runs_remotely(tree: ScriptTree, statement: ast.Node) -> bool:
    """Whether a statement is in the block of an `Invoke-Command` that has a computer. Only that allows `$using:`."""
    _, *around = tree.climb(statement)
    for call in around:
        if isinstance(call, ast.Command) and _is_remote_call(call):
            _, *words = (word.lower() for word in split_words(tree.text, call))
            return not words[0].startswith(("-", "{")) or any(map(_TARGET.match, words))
    return False


def _is_in_session(tree: ScriptTree, node: ast.Node) -> bool:
    """Whether a pasted command follows `Enter-PSSession`. Its variables and its `exit` affect only that session."""
    switches = (each for each in tree.nodes if get_name(each) in ("enter-pssession", "exit-pssession", "exit"))
    latest = max((each for each in switches if each.at < node.at), key=lambda each: each.at, default=None)
    return latest is not None and get_name(latest) == "enter-pssession"


def _exit_if_failed(text: str) -> str:
    """Report a failed checkpoint command where the script would end with success, so that it still starts the role."""
    test, start = f"if ({rewrites.FAILED_FLAG}) {{ exit 1 }}", f"{rewrites.FAILED_FLAG} = $false"
    script = parse_script(text)
    tree, last = ScriptTree(text), script.body[-1]
    if not isinstance(last, ast.Exit | ast.Return | ast.Throw):
        end = tree.find_end(last)  # no code may follow a signature block
        rest = text[end:].partition("\n")[0]
        end += 0 if "<#" in rest else len(rest)  # a block comment may continue on the next line
        text = f"{text[:end]}\n{test}{text[end:]}"
    in_order = sorted(tree.nodes, key=lambda node: node.at)
    for node in reversed(in_order):
        is_local = any(isinstance(outer, ast.Function | ast.ScriptBlock) for outer in tree.climb(node))
        ends = isinstance(node, ast.Exit) or (isinstance(node, ast.Return) and not is_local)
        code = re.match(r"(?i)exit\s+(-?\d+)", text[node.at :])
        if ends and not _is_in_session(tree, node) and (code is None or int(code[1]) in SUCCESS_CODES):
            text = f"{text[: node.at]}{test}; {text[node.at :]}"
    at = script.body_at  # no statement may come before `using` or `param`
    return f"{text[:at]}{start}\n{text[at:]}"


def _wrap_range(text: str, start: int, end: int, wrap: Callable[[list[str], str], list[str]]) -> str:
    """Wrap the statements between two offsets. Other statements on the same lines stay outside."""
    head, tail = text[:start].rpartition("\n")[2], text[end:].partition("\n")[0]
    indent = get_indent(head) + "    " * ("{" in head)
    if tail.strip(" \t;")[:1] in ("", "#"):
        end, tail = end + len(tail), ""
    before = text[:start].rstrip(" \t;") + ("\n" if head.strip() else "")
    after = (f"\n{indent}" if tail else "") + text[end:].lstrip(" \t;")
    return before + "\n".join(wrap((indent + text[start:end]).split("\n"), indent)) + after


def _insert_lookup(text: str, commands: CheckpointCommands) -> str:
    """Look up the holder once, so that a rollback can add a checkpoint that an error has left removed."""
    for lookup in commands.lookup:
        tree = ScriptTree(text)
        uses = (node for node in tree.nodes if get_name(node) == lookup.split()[0].lower())
        at = min((find_start(top) for use in uses for top in tree.find_around(use, tree.is_top_level)), default=0)
        if not text.startswith(lookup, at):
            text = f"{text[:at]}{lookup}\n{text[at:]}"
    return text


def _find_value_loop(tree: ScriptTree, site: ast.Node, source: str) -> ast.Node:
    """The loop around an edit if it only edits one computer, or else the edit. Values are copied once all are set."""
    for loop in tree.find_around(site, _is_loop, depth=0):
        others = (get_name(node) for node in loop.walk() if isinstance(node, _ACTIONS) and node not in (loop, site))
        if all(EDITS.fullmatch(name) or name.startswith("write-") for name in others) and not _sets(loop, source):
            return loop
    return site


def _sets(block: ast.Node, source: str) -> bool:
    """Whether a block may set the variable that names the edited computer."""
    own = {"_", "psitem", "args", *(name for node in block.walk() for name in list_assigned(node))}
    return not own.isdisjoint(list_variables(source))


def _list_mixed_calls(tree: ScriptTree, site: ast.Node, source: str) -> list[ast.Node]:
    """The calls of a function that edits both in and outside a handler, because each treats errors differently.

    Nothing if the function also controls the cluster or a service, or chooses the computer in `source`.
    """
    for function in tree.find_around(site, lambda node: isinstance(node, ast.Function), depth=0):
        calls = tree.list_uses(function)
        controls = any(get_name(node).startswith(("start-", "stop-", "move-", "restart-")) for node in function.walk())
        is_mixed = len({bool(tree.find_around(call, tree.is_handler)) for call in calls}) > 1
        if is_mixed and not controls and not _sets(function, source):
            return calls
    return []


def _is_remote_call(node: ast.Node) -> bool:
    return get_name(node) == "invoke-command"


def _is_loop(node: ast.Node) -> bool:
    return isinstance(node, ast.ForEach | ast.For) or get_name(node) == "foreach-object"


def _find_source(barriers: FixBarriers, sites: Sequence[ast.Node]) -> str | None:
    """The arguments of `Invoke-Command` that reach the edited computer: empty if it is local, None if not known."""
    tree, calls = barriers.tree, list(sites)
    lines = [tree.line_of(site) for site in sites if not _is_remote_call(site)]
    if any(isinstance(site, ast.MethodCall) for site in sites) or any(map(barriers.uses_tool, lines)):
        # An object edits the computer that it came from.
        lines += barriers.find_sources(barriers.list_used(lines))
        calls += [node for line in lines for node in tree.on_line(line)]

    sources = set()
    for call in calls:
        if isinstance(call, ast.MethodCall) and call.arguments and get_name(call) in (".new", ".openremotebasekey"):
            sources.add(f"-ComputerName {get_name(call.arguments[-1]) or ast.constant_name(call.arguments[-1])}")
        elif isinstance(call, ast.Command):
            words = [word.strip(" \t\n`") for word in split_words(tree.text, call)]
            values = [word for word in words[1:] if not word.startswith("-")]
            if get_name(call) == "new-object":
                sources.update(f"-ComputerName {value.strip('()')}" for value in values[1:])
            elif _is_remote_call(call) and values[:1] == words[1:2]:
                sources.add(f"-ComputerName {words[1]}")
            for name, value in zip(words, [*words[1:], ""], strict=True):
                if name.lower().startswith(("-comp", "-cn", "-session", "-cimsession", "-sqlinstance", "-cred", "@")):
                    sources.add(f"{name} {value}")

    # Anything but one name or variable could lead to another computer when it is evaluated again.
    source = re.sub(r"(?i)-\w+ \$env:COMPUTERNAME\Z", "", " ".join(sorted(sources)))
    return source if re.fullmatch(r"(?i)(?:-(?:comp\w*|cn|session) [$\w.:'\"-]+)?", source) else None


def _write_copies(writes: Sequence[Write], source: str | None, reading: HistoryIndex) -> list[str]:
    """PowerShell that copies the current data of these values to every node; empty if that is not possible."""
    if source is None:
        return []
    parameter, _, computer = (source or "-ComputerName $env:COMPUTERNAME").partition(" ")
    computer = computer + ".ComputerName" * (parameter.lower() == "-session")
    others = f"(@((Get-ClusterNode).Name) -ne {quote_powershell(computer) if computer[0].isalnum() else computer})"

    lines: list[str] = []
    values = ((write.key, write.value, write.data and write.data.type) for write in writes if write.value is not None)
    for key, value, kind in dict.fromkeys(values):
        if not value or UNKNOWN_TEXT.search(f"{key} {value}") or not (kind is None or kind in _TYPES):
            return []
        path, name = "-LiteralPath " + quote_powershell(f"HKLM:\\{_relative(key)}"), quote_powershell(value)
        if kind is None:  # some nodes never got the value
            read = f"(Get-Item {path} -ErrorAction Stop).GetValue({name})"
            edit = f"if ($null -eq $using:editedValue -and $null -ne {read}) {{ Remove-ItemProperty {path} {name} }}"
        else:
            read = f"(Get-ItemProperty {path} -Name {name} -ErrorAction Stop).{name}"
            edit = f"Set-ItemProperty {path} -Name {name} -Type {_TYPES[kind]} -Value $using:editedValue"
        # An outdated copy may lack a subkey. That node gets it with the next restore, and nothing reads it until then.
        if any(span.physical != key for span in reading.covering(key)):
            edit = f"if (Test-Path {path}) {{ {edit} }}"
        read = f"Invoke-Command {source} -ErrorAction Stop {{ {read} }}" if source else read
        lines += f"$editedValue = {read}", f"Invoke-Command -ComputerName {others} -ErrorAction Continue {{ {edit} }}"
    return lines


def enclose_batch_lines(
    barriers: FixBarriers, group: Sequence[int], commands: CheckpointCommands, copied: Sequence[Write]
) -> Enclosed | None:
    """As `enclose_statements`, for a batch file."""
    lines = barriers.lines
    # `^` continues a command on the next line.
    end = 1 + next(at for at in range(group[-1], len(lines)) if not lines[at].endswith("^") or at == len(lines) - 1)
    start = group[0]
    if not copied and (loop := _find_batch_loop(barriers, group)):
        start, end = loop.start, loop.stop
    # What follows `||` or `&&` on the last line runs after the add.
    if barriers.has_skipped_move(range(start, end - 1 if rewrites.CHAINED.fullmatch(lines[end - 1]) else end)):
        return None
    indent, edits, copies = get_indent(lines[start]), lines[start:end], list[str]()
    for line in group if copied else ():
        command = re.match(
            r'(?i)\s*@?(reg(?:\.exe)?\s+(add|import)\s(?:"[^"]*"|(?!\d?>)[^"&|^])*)(?!.*\^)', lines[line]
        )
        if command is None:
            return None
        for node in barriers.nodes:
            keys = dict.fromkeys(as_typed(write.key) for write in copied)
            remote = retarget_reg(command[1].rstrip(), [node])
            sent = [remote] if remote else [rf'reg copy "{key}" "\\{node}\{key}" /f' for key in keys]
            copies += (f'if /i not "%COMPUTERNAME%"=="{node}" {copy} >nul' for copy in sent)

    is_tested = bool(rewrites.CHAINED.fullmatch(edits[-1]) or rewrites.find_status_check(barriers.procedure, end - 1))
    nested = barriers.is_nested(start)
    fails_anyway = not is_tested and _ends_with_error(barriers, end)
    # A failed removal skips the edits, and counts as a failed edit. A rollback runs anyway, unless the script tests it.
    is_skippable = (is_tested or not copied) and all(_may_skip_line(barriers, line) for line in group)
    wrapped = rewrites.wrap_batch_lines(
        edits,
        indent,
        commands.remove,
        commands.adds,
        copies,
        nested=nested,
        is_tested=is_tested,
        fails_anyway=fails_anyway,
        is_discarded=bool(re.match(r"(?i)\s*@?(?:cluster|net|sc)(?:\.exe)?\s", "\n".join(barriers.code[end:]))),
        is_skippable=is_skippable,
    )
    # The edits follow the one line that removes the checkpoint. A jump among them would leave it removed.
    if wrapped is None or not barriers.runs_through(wrapped[1 : 1 + len(edits)]):
        return None
    if is_skippable:
        for at in (1 + line - start for line in group):
            wrapped[at] = get_indent(wrapped[at]) + rewrites.IF_REMOVED + wrapped[at].lstrip()
        report = f'echo {rewrites.EDIT_SKIPPED}. 1>&2 & set "CHECKPOINT_ERROR=1" & {batch_exits.SET_FLAG}'
        report += " & cmd /c exit 1" * is_tested
        wrapped[:1] = f'{indent}set "CHECKPOINT_ERROR="', f"{wrapped[0]} || ({report})"
    lookup = (indent + line for line in commands.lookup)
    corrected = batch_exits.exit_if_failed([*lines[:start], *lookup, *wrapped, *lines[end:]])
    if corrected is None:
        return None
    is_untested = not is_skippable or batch_exits.may_lose_flag(corrected)
    return Enclosed("\n".join(corrected), [*commands.lookup, *copies], is_untested)


def _may_skip_line(barriers: FixBarriers, line: int) -> bool:
    """Whether an `if` before a batch line skips nothing but its edit, and what depends on the result of that."""
    if rewrites.CHAINED.fullmatch(barriers.lines[line]):
        return True
    has_several_commands = "&" in re.sub(r'"[^"]*"|[>^]&', "", barriers.lines[line])
    return not barriers.changes_cluster([line]) and (not has_several_commands or barriers.only_edits(line))


def _find_batch_loop(barriers: FixBarriers, group: Sequence[int]) -> range | None:
    """The outermost `for` block around these lines that runs to its end and leaves every role as it is."""
    for part in enclosing_items(barriers.procedure.root, group[0]) if barriers.is_repeated(group) else ():
        loop = range(part.first, part.after)
        is_loop = re.match(r"(?i)\s*@?for\s", barriers.code[part.first]) and group[-1] in loop
        is_whole = is_loop and barriers.runs_through(barriers.lines[part.first : part.after])
        if is_whole and not barriers.may_change_cluster(loop):
            return loop
    return None


def _ends_with_error(barriers: FixBarriers, start: int) -> bool:
    """Whether a batch file always gets from this line to an `exit` with an error. A routine's caller may ignore it."""
    rest = barriers.code[start:]
    index = index_sites(tuple(rest))
    exits = (site for site in index.sites if batch_exits.is_error_exit(site))
    end = next((site.line - 1 for site in exits if rest[site.line - 1].strip() == site.text), None)
    is_nested = barriers.is_nested(start) or barriers.procedure.callers(start)
    return end is not None and not is_nested and barriers.runs_through(rest[:end])
