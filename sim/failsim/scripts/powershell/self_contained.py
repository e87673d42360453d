"""Checks whether a PowerShell snippet is self-contained: it has no unknown commands and no unset variables."""

from collections.abc import Iterator

from failsim.commands import side_effects
from failsim.commands.arguments import CommandError, Word
from failsim.commands.cmdlet_specs import ALIASES
from failsim.commands.parse import PROGRAMS, normalize_program_name
from failsim.scripts.powershell.library.table import CMDLETS
from failsim.scripts.powershell.runtime.automatic import AUTOMATIC, default_env_var
from failsim.syntax import lazy_re as re
from failsim.syntax.errors import ParseError
from failsim.syntax.powershell import nodes as ast
from failsim.syntax.powershell.nodes import Node
from failsim.syntax.powershell.parser import parse_script


def has_only_known_commands(text: str, *, harmless: bool = False) -> bool:
    """Return whether a text parses as a script with only known commands, which rules out prose.

    `harmless`: cmdlets that are not simulated but are in the allow-list count as known.
    """
    try:
        nodes = list(_walk_body(parse_script(text)))
    except ParseError:
        return False
    functions = {node.name.lower() for node in nodes if isinstance(node, ast.Function)}
    return all(_is_known(node.name, functions, harmless=harmless) for node in nodes if isinstance(node, ast.Command))


def _walk_body(node: Node) -> Iterator[Node]:
    """Yield a node and its descendants, apart from named blocks such as `process`."""
    yield node
    for child in (*node.parameters, *node.body) if isinstance(node, ast.Script) else node.children():
        yield from _walk_body(child)


def is_self_contained(text: str) -> bool:
    """Return whether a known script sets no state for later lines. Raises CommandError for an unset variable."""
    if not has_only_known_commands(text, harmless=True):
        return False
    require_variables(text, environment=True)
    script = parse_script(text)
    return not (script.body and _only_sets_state(script.body[-1]))


def require_variables(text: str, *, environment: bool = False) -> None:
    """Raise CommandError for a variable that typed lines never set. `environment`: also for `$env:NAME`.

    A script would read it as $null, but the session may have set it before these lines.
    """
    nodes = list(parse_script(text).walk())
    known = {*AUTOMATIC, "_", "args", "input", "matches", "null", "this"}
    for node in nodes:
        match node:
            case ast.Command(operator="."):  # the file may set any variable
                return
            case ast.Assignment(target=ast.Member() | ast.Index()):
                pass
            case ast.Assignment(target=target) | ast.Increment(target=target):
                known.update(part.name for part in target.walk() if isinstance(part, ast.Variable))
            case ast.Parameter(name=name) | ast.ForEach(variable=name):
                known.add(name)
            case ast.Command():
                known.update(_NAMED_VARIABLE.findall(text[node.at : node.end]))

    known = {name.lower().rpartition(":")[2] for name in known}
    for node in nodes:
        if isinstance(node, ast.Variable):
            space, _, name = node.name.lower().rpartition(":")
            is_supplied = space == "env" and (not environment or name == "computername" or default_env_var(name))
            if not (name in known or is_supplied or space == "function" or name.endswith("preference")):
                raise CommandError(f"variable '${node.name}' is not set; replace it with its value", node.at)


# A variable that a command names: `-ErrorVariable +bad`, `Set-Variable -Name port`, or any value of `-Confirm:`
_NAMED_VARIABLE = re.compile(r"(?:(?:Variable|-[eopw]v)[\s:]+(?:-Name\s+)?['\"+]*|-Confirm:\$)(\w+)", re.IGNORECASE)


def _only_sets_state(node: Node) -> bool:
    """Return whether a statement only sets up state for later statements."""
    match node:
        case ast.Pipeline(elements=[ast.Command(name=ast.Constant(value=str(name)))]):
            return ALIASES.get(name.lower(), name).lower() in _STATE_CMDLETS
        case ast.Assignment(target=ast.Variable(name=name)):
            return name.lower() != "null"
    return isinstance(node, ast.Assignment | ast.Function | ast.Increment)


_STATE_CMDLETS = (
    "set-location",
    "push-location",
    "pop-location",
    "new-psdrive",
    "set-variable",
    "new-variable",
    "set-alias",
)


def _is_known(name: Node, functions: set[str], *, harmless: bool) -> bool:
    if not isinstance(name, ast.Constant):
        return isinstance(name, ast.ScriptBlock)
    called = ast.constant_name(name)
    known = ALIASES.get(called, called).lower() in CMDLETS or called in functions
    known = known or (harmless and "-" in called and side_effects.find_rule(called) is not None)
    return known or normalize_program_name(Word(called, 0)) in PROGRAMS
