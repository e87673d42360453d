"""Finds the service name that a query is restricted to, so that services that are not simulated do not matter.

Sources:  the pages of Where-Object and Win32_Service; about_WQL.
"""

from typing import NamedTuple

from failsim.commands.arguments import has_wildcards
from failsim.scripts.powershell.runtime.frames import PipelineStage
from failsim.scripts.powershell.runtime.values import ScriptBlock
from failsim.syntax import lazy_re as re

# `$_.Name -like 'MSSQL*'`, with a string that has no variables. The groups: property, operator, quoted string.
_COMPARISON = re.compile_nocase(r"""\s*\$(?:_|PSItem)\.(\w+)\s+-(\w+)\s+('[^']*'|"(?:[^"`$]|`\$|\$(?=\*))*")\s*""")
# `Name = 'Spooler'` or `DisplayName LIKE 'SQL%'`. The groups: property, operator, quote, text.
_WQL = re.compile_nocase(r"""\s*(\w+)(\s*=\s*|\s+like\s+)(['"])([\w $#%()]+)\3\s*""")


class NameFilter(NamedTuple):
    """A name or a wildcard pattern. `display`: it applies to the display name."""

    pattern: str
    display: bool


def _make_filter(member: str, test: str, value: str) -> NameFilter | None:
    is_pattern = test.lower() == "like" or (test.lower() == "eq" and not has_wildcards(value))
    if is_pattern and value and member.lower() in ("name", "displayname"):
        return NameFilter(value, member.lower() == "displayname")
    return None


def find_piped_filter(stage: PipelineStage) -> NameFilter | None:
    """Return a condition that every object must meet to pass the `Where-Object` that follows a command."""
    where = stage.out
    if not isinstance(where, PipelineStage) or where.command_name != "Where-Object":
        return None
    what, test, value = map(where.get, ("What", "Test", "Value"))
    if isinstance(what, str) and isinstance(test, str) and isinstance(value, str):
        return _make_filter(what, test, value)
    if not isinstance(what, ScriptBlock):
        return None

    # A block must consist of simple comparisons joined by `-and`. Any one of them restricts the name.
    parts = [_COMPARISON.fullmatch(operand) for operand in re.split(r"(?i)\s-and\s", what.text)]
    filters = (_make_filter(part[1], part[2], _unquote(part[3])) for part in parts if part)
    return next(filter(None, filters), None) if all(parts) else None


def _unquote(literal: str) -> str:
    return literal[1:-1].replace("`$", "$") if literal[0] == '"' else literal[1:-1]


def parse_wql_filter(condition: str) -> NameFilter | None:
    """Return a WQL condition that consists of one comparison of the name or the display name."""
    match = _WQL.fullmatch(condition)
    if match is None:
        return None
    member, operator, _, text = match.groups()
    if "=" in operator:
        return _make_filter(member, "eq", text)
    return _make_filter(member, "like", text.replace("%", "*").replace("_", "?"))
