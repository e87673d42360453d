"""Finds a script's own dry-run switch, because the checkpoint must stay as it is in a dry run."""

from collections.abc import Sequence

from failsim.scripts.runbook.repair.protected_statements import FixBarriers, list_variables
from failsim.scripts.runbook.repair.script_tree import ScriptTree, get_name, list_assigned, split_words
from failsim.syntax import lazy_re as re
from failsim.syntax.powershell import nodes as ast

_WHAT_IF = re.compile_nocase(r"-WhatIf:\s*(\$[\w:.]+|\$?\([^()\n]+\))")  # `$DryRun` or `(-not $Apply)`

_DRY_RUN = re.compile(
    r"\$(?:\w+:)?(?:\w*dry_?run\w*|dry|whatif|preview|apply|commit|execute"
    r"|(?:test|report|check|whatif|preview)(?:only|mode))"
)
"""The usual names of a script's own switch between a dry run and a real one."""


def find_switch(barriers: FixBarriers, statements: Sequence[ast.Node], edits: Sequence[ast.Node]) -> str | None:
    """The value of the statements' own `-WhatIf:`, if any. None: they may have a dry run that cannot be passed on.

    A switch such as `$DryRun` can reach a condition under any name. In a script that has one, any condition counts.
    """
    tree = barriers.tree
    nodes = [node for each in statements for node in each.walk()]
    lines = [line for each in statements for line in tree.lines_of(each)]
    called = barriers.with_routines(lines).difference(lines)
    in_routines = [node for line in sorted(called) for node in tree.on_line(line)]
    if any(_get_switch(tree, node) for node in in_routines) or any(_has_hidden_switch(tree, node) for node in nodes):
        return None
    if any(map(_is_condition, nodes + in_routines)) and _has_dry_run(tree):
        return None

    switch = max(_get_switch(tree, node) for node in nodes)
    # An edit without that switch would run while the removal is skipped.
    others = {_get_switch(tree, node) for node in nodes if node in edits or _get_switch(tree, node)} - {switch}
    # Its variable must exist before the statements. A remote block's parameter may repeat one of the script.
    outer = {name for node in tree.nodes for name in list_assigned(node) if node not in nodes} if switch else set()
    own = (
        name for node in nodes for name in list_assigned(node) if type(node) is not ast.Parameter or name not in outer
    )
    if others or (switch and barriers.edits & called) or not list_variables(switch).isdisjoint(own):
        return None
    return switch


def _is_condition(node: ast.Node) -> bool:
    return isinstance(node, ast.If | ast.Switch) or "whatifpreference" in list_assigned(node)


def _has_dry_run(tree: ScriptTree) -> bool:
    """Whether a script has a dry-run switch as a variable, a property or a key. A named block is none."""
    names = {get_name(node) or f"${ast.constant_name(node)}" for node in tree.nodes}
    blocks = {get_name(use) for node in tree.nodes for use in tree.list_uses(node)}
    return any(map(_DRY_RUN.fullmatch, names - blocks))


def _has_hidden_switch(tree: ScriptTree, node: ast.Node) -> bool:
    """Whether a command may get a `-WhatIf` whose value cannot be copied: by splatting, or as a nested expression."""
    if isinstance(node, ast.Splat):
        return re.search(r"(?i)(?<![-$])\bwhatif(?:\s*=|['\"](?!\)))", tree.text) is not None
    words = split_words(tree.text, node) if isinstance(node, ast.Command) else ()
    return any(word.lower().startswith("-whatif:") and not _WHAT_IF.match(word) for word in words)


def _get_switch(tree: ScriptTree, node: ast.Node) -> str:
    """The value of a command's own `-WhatIf:` in lowercase; empty if there is none."""
    words = split_words(tree.text, node) if isinstance(node, ast.Command) else ()
    values = (match[1].lower().replace("using:", "") for match in map(_WHAT_IF.match, words) if match)
    return next((value for value in values if value not in ("$false", "$whatifpreference")), "")
