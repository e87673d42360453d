"""Recognizes a plain list of commands: a script that can neither react to a failure nor hide one.

Invariant: a script that does not parse, or that runs other code, is no plain list.
"""

from failsim.commands.cluster_names import collect_cluster_names
from failsim.scenario.model import Scenario
from failsim.scripts.powershell.runtime.command_sites import strip_scope_prefix
from failsim.syntax.code_text import blank_prose, split_commands
from failsim.syntax.errors import ParseError
from failsim.syntax.powershell import nodes as ast

_BATCH_CONTROL = ("if", "for", "goto", "call", "start")
_RUNS_CODE = ("cmd", "powershell", "pwsh", "invoke-expression", "iex", "foreach-object", "where-object")
_RUNS_SQL = ("sqlcmd", "osql", "invoke-sqlcmd", "invoke-dbaquery")
_SCRIPT_SUFFIXES = (".ps1", ".psm1", ".psd1", ".cmd", ".bat")
_ERROR_VARIABLES = ("?", "error", "lastexitcode", "erroractionpreference", "psdefaultparametervalues")


def has_only_command_lists(scenario: Scenario) -> bool:
    """Whether each script is a plain list, or each of its blocks if it is pasted."""
    parts: list[tuple[str, str]] = []
    for script in scenario.scripts:
        if script.is_manual:
            from failsim.scripts.pasted.blocks import split_into_blocks  # noqa: PLC0415 - a file does not need it

            pasted = split_into_blocks(script.text, collect_cluster_names(scenario.cluster))
            parts += ((block.text, block.shell) for block in pasted.blocks)
        else:
            parts.append((script.text, script.shell))
    return all(is_command_list(text, shell) for text, shell in parts)


def is_command_list(text: str, shell: str) -> bool:
    if shell == "powershell":
        from failsim.syntax.powershell.parser import parse_script  # noqa: PLC0415 - a batch file does not need it

        try:
            return not any(map(_may_handle_errors, parse_script(text).walk()))
        except ParseError:
            return False
    code = blank_prose(text, shell)
    names = (name for line in code.splitlines() for name, *_ in split_commands(line))
    has_control = "|" in code or "&&" in code or any(name in _BATCH_CONTROL or _runs_code(name) for name in names)
    return shell == "cmd" and not has_control


def _runs_code(name: str) -> bool:
    return name.rpartition("\\")[2].removesuffix(".exe") in _RUNS_CODE + _RUNS_SQL or name.endswith(_SCRIPT_SUFFIXES)


def _may_handle_errors(node: ast.Node) -> bool:
    match node:
        case ast.Pipeline():
            return len(node.elements) > 1
        case ast.Command():
            name = ast.constant_name(node.name)
            return not name or _runs_code(name)
        case ast.Constant():
            return ast.constant_name(node).endswith(_SCRIPT_SUFFIXES)
        case ast.NamedArgument():
            return node.name.lower() == "ea" or node.name.lower().startswith("errora")
        case ast.Variable():
            return strip_scope_prefix(node.name) in _ERROR_VARIABLES
        case ast.MethodCall():
            return ast.constant_name(node.name) in ("where", "foreach", "create")
        case ast.Assignment() | ast.Empty() | ast.Exit() | ast.Function() | ast.Return():
            return False
    return isinstance(node, ast.Statement | ast.Chain | ast.Logical | ast.Ternary | ast.Coalesce | ast.Splat)
