"""Recognizes the registry edits in a PowerShell script's text, and finds what may decide their keys and value names."""

from typing import NamedTuple

from failsim.scripts.runbook.repair.script_tree import ScriptTree, get_name
from failsim.scripts.runbook.repair.value_origins import list_argument_origins, list_origins
from failsim.syntax import lazy_re as re
from failsim.syntax.powershell import nodes as ast

_VALUE_CMDLET = re.compile(r"(?:set|new|remove|clear|rename)-itemproperty")
_KEY_CMDLETS = {"new-item": "create", "remove-item": "delete"}
_KEY_METHODS = {".createsubkey": "create", ".deletesubkey": "delete", ".deletesubkeytree": "delete"}
_OTHER = re.compile(r"(?:set|clear|rename|copy|move)-item|(?:copy|move)-itemproperty|regedit")


class EditTarget(NamedTuple):
    """The origins of an edit's key, or of the file that it imports, and those of its value names.

    `kind`: `value`, `create` or `delete` (a key), `import`, or `other`, for which the text shows no names.
    """

    kind: str
    key: set[ast.Node]
    names: frozenset[ast.Node] = frozenset()


def find_target(tree: ScriptTree, node: ast.Node) -> EditTarget | None:
    """What a command or method edits; None if it is no registry edit. An item cmdlet may also be for a file."""
    name = get_name(node)
    if isinstance(node, ast.MethodCall):
        return _find_method_target(tree, node)
    if not isinstance(node, ast.Command):
        return None
    if name == "reg":
        return _find_reg_target(tree, node)

    if _VALUE_CMDLET.fullmatch(name):
        parameters = "path", "name", "newname" if name.startswith("rename") else "value"
        key, names, new_names = (
            list_argument_origins(tree, node, parameters, wanted) for wanted in ("path", "name", "newname")
        )
        return EditTarget("value", key, frozenset(names | new_names if "newname" in parameters else names))
    if name in _KEY_CMDLETS or _OTHER.fullmatch(name):
        return EditTarget(_KEY_CMDLETS.get(name, "other"), list_argument_origins(tree, node, ["path"], "path"))
    return None


def _find_method_target(tree: ScriptTree, call: ast.MethodCall) -> EditTarget | None:
    name = get_name(call)
    if name in _KEY_METHODS:
        return EditTarget(_KEY_METHODS[name], list_origins(tree, [call.receiver, *call.arguments[:1]]))
    if name not in (".setvalue", ".deletevalue"):
        return None
    key, *rest = call.arguments if call.static and call.arguments else (call.receiver, *call.arguments)
    return EditTarget("value", list_origins(tree, [key]), frozenset(list_origins(tree, rest[:1])))


def _find_reg_target(tree: ScriptTree, command: ast.Command) -> EditTarget | None:
    values = command.values
    words = list(map(ast.constant_name, values))
    if len(words) < 2 or not words[0]:  # the arguments are computed
        return EditTarget("other", list_origins(tree, command.arguments))
    if words[0] in ("query", "export", "save", "compare"):
        return None

    if words[0] in ("import", "restore"):
        return EditTarget("import", list_origins(tree, values[1:]))
    key = list_origins(tree, values[1:2])
    if words[0] not in ("add", "delete") or "/ve" in words or "/va" in words:
        return EditTarget("other", key)
    if "/v" in words:
        at = words.index("/v") + 1
        return EditTarget("value", key, frozenset(list_origins(tree, values[at : at + 1])))
    return EditTarget("create" if words[0] == "add" else "delete", key)
