r"""Tests of a command's arguments, from which the allow-list in `side_effects` is built.

An *unknown* argument is one whose value the simulation does not know. It is None in `Arguments`.
A list of switches, subcommands or parameters is one string, with spaces between the names.

The *argument line* is the text that patterns match. It has the arguments in lower case, without the command's name.
A space follows every argument, including the last, and whitespace inside an argument becomes `_`. So in a pattern,
`\S+ ` is exactly one argument, and `.*` is any further arguments, or none:

    netsh interface show "Local Area"    has the argument line    `interface show local_area `
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from itertools import pairwise, takewhile
from typing import NamedTuple

from failsim.syntax import lazy_re as re

Arguments = Sequence["str | None"]


class HarmlessRule(NamedTuple):
    """When a command is harmless. `when` is for the manual. `runs_input`: it executes what it reads from a pipe."""

    when: str
    allows: Callable[[Arguments], bool]
    runs_input: bool = False


ALWAYS = HarmlessRule("with any arguments", lambda _: True)

# The name and the value of `/name:value` or `--name=value`, also with a typographic dash.
_SWITCH = re.compile(r"[-/\u2013\u2014]+([^:=]*)[:=]?(.*)", re.DOTALL)


def _known(arguments: Arguments) -> list[str] | None:
    """Return the arguments in lower case; None if one is unknown."""
    return None if None in arguments else [str(argument).lower() for argument in arguments]


def _switch_names(words: Sequence[str]) -> set[str]:
    return {switch[1] for word in words if (switch := _SWITCH.match(word))}


def _listed(words: str, prefix: str = "") -> str:
    return ", ".join(f"`{prefix}{word}`" for word in words.split())


def only_subcommands(allowed: str) -> HarmlessRule:
    """Return a rule for a program whose first argument is a subcommand. Without arguments it prints state or help."""

    def allows(arguments: Arguments) -> bool:
        words = _known(arguments[:1])
        return words is not None and all(word.lstrip("-/").partition(":")[0] in allowed.split() for word in words)

    return HarmlessRule(f"with the subcommand {_listed(allowed)}", allows)


def only_switches(allowed: str, verbs: str = "") -> HarmlessRule:
    """Return a rule for a program that is harmless with only these switches.

    `verbs`: switches that exclude every other action, so that unknown arguments after them are data.
    """

    def allows(arguments: Arguments) -> bool:
        leading = [str(argument).lower() for argument in takewhile(bool, arguments)]
        # A verb counts only before the first unknown argument, which could itself be another action.
        if _switch_names(leading) & set(verbs.split()):
            arguments = [argument for argument in arguments if argument is not None]
        words = _known(arguments)
        return words is not None and _switch_names(words) <= {"?", *allowed.split()}

    return HarmlessRule(f"with no switches other than {_listed(allowed)}", allows)


def without_switches(refused: str) -> HarmlessRule:
    def allows(arguments: Arguments) -> bool:
        words = _known(arguments)
        return words is not None and _switch_names(words).isdisjoint(refused.split())

    return HarmlessRule(f"without the switches {_listed(refused)}", allows)


def matches_arguments(pattern: str, words: Sequence[str]) -> bool:
    """Return whether the pattern matches the whole argument line of these words (see the module's docstring)."""
    line = "".join(re.sub(r"\s", "_", word.lower()) + " " for word in words)
    return re.fullmatch(pattern, line) is not None


def matching(when: str, pattern: str) -> HarmlessRule:
    """Return a rule whose pattern must match the whole argument line. `when`: the same condition in words."""

    def allows(arguments: Arguments) -> bool:
        words = _known(arguments)
        return words is not None and matches_arguments(pattern, words)

    return HarmlessRule(when, allows, runs_input=True)


_COMMON_SWITCHES = ("verbose", "debug", "confirm", "whatif", "wait", "force")
_ANY_CMDLET = "ErrorAction EA ErrorVariable WarningAction Verbose PassThru"


def read_parameters(arguments: Arguments) -> list[tuple[str, str | None]]:
    """A cmdlet's arguments as (name as typed in lower case, value). A positional argument has an empty name."""
    parameters: list[tuple[str, str | None]] = []
    takes_value = False
    for argument in arguments:
        named = re.fullmatch(r"[-\u2013\u2014]([A-Za-z]\w*)(?::(.*))?", argument or "", re.DOTALL)
        if named is not None:
            parameters.append((named[1].lower(), named[2] or ""))
        elif takes_value:
            name, _ = parameters.pop()
            parameters.append((name, argument))
        else:
            parameters.append(("", argument))
        takes_value = named is not None and not named[2] and named[1].lower() not in _COMMON_SWITCHES
    return parameters


def _is_one_of(typed: str, names: str) -> bool:
    """PowerShell accepts any prefix of a parameter's name."""
    return bool(typed) and any(name.startswith(typed) for name in names.lower().split())


def without_parameters(refused: str, *, positional: bool = False) -> HarmlessRule:
    """`positional`: any positional argument but the first may be a refused parameter."""

    def allows(arguments: Arguments) -> bool:
        given = read_parameters(arguments)
        if positional and not all(name for name, _ in given[1:]):
            return False
        # An unknown argument without a name could stand for a refused parameter.
        return ("", None) not in given and not any(_is_one_of(name, refused) for name, _ in given)

    return HarmlessRule(f"without {_listed(refused, '-')}", allows)


def loads_assembly(arguments: Arguments) -> bool:
    """Whether `Add-Type` is given only assembly names and DLL paths, and so no source code."""
    sources = [(name, value) for name, value in read_parameters(arguments) if not _is_one_of(name, _ANY_CMDLET)]
    return bool(sources) and all(
        _is_one_of(name, "AssemblyName AN") or (_is_one_of(name, "Path LiteralPath") and _is_library(value))
        for name, value in sources
    )


def _is_library(path: str | None) -> bool:
    return path is not None and path.lower().endswith(".dll")


def _is_harmless_sql(query: str) -> bool:
    from failsim.commands.harmless_sql import is_harmless_sql  # noqa: PLC0415 - it loads the T-SQL parser

    return is_harmless_sql(query)


def only_harmless_queries(refused: str, *, positional: bool) -> Callable[[Arguments], bool]:
    """Return a test for a cmdlet that runs `-Query`. `positional`: the query may be given without that name."""

    def allows(arguments: Arguments) -> bool:
        given = read_parameters(arguments)
        queries = [value for name, value in given if (positional and not name) or _is_one_of(name, "Query")]
        if not queries or any(_is_one_of(name, refused) for name, _ in given):
            return False
        return all(query is not None and _is_harmless_sql(query) for query in queries)

    return allows


def is_harmless_sqlcmd(arguments: Arguments) -> bool:
    """Its switches are case-sensitive, and a value may follow without a space. Only `-Q` exits after the query."""
    if None in arguments:
        return False

    switches = []
    for word, following in pairwise(map(str, [*arguments, ""])):
        if word.startswith(("-", "/")):
            switches.append((word[1:2], word[2:] or following))

    # -L and -? only print. -i runs a file, and -q then reads standard input.
    letters = {letter for letter, _ in switches}
    queries = (value for letter, value in switches if letter == "Q")
    return bool(letters & {"Q", "L", "?"}) and not letters & {"i", "q"} and all(map(_is_harmless_sql, queries))
