"""What people type: a line of text becomes a command, or an error that says where it is wrong.

`reg.exe`, `cluster.exe` and `net` are told apart by their first word, cmdlets by theirs.

Sources: facts 33-36, 108-111 (reg.exe), 116 (registry cmdlets), 118-124 (cluster.exe, cmdlets).
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from msgspec.structs import replace

from failsim.commands import cluster_exe, cmdlets, net_exe, reg_exe, regedit_exe, sc_exe
from failsim.commands.arguments import (
    HERE,
    Code,
    CommandError,
    Files,
    MoreError,
    Names,
    Word,
    find,
    hint,
    named,
    number,
    show,
    split,
    target,
)
from failsim.commands.cmdlet_specs import FOLLOWED, PLAIN_ALIASES
from failsim.commands.hints import INSTEAD
from failsim.commands.requests import Command, Request, Shell

__all__ = [
    "HERE",
    "CommandError",
    "Files",
    "Names",
    "Word",
    "find",
    "hint",
    "named",
    "number",
    "parse_command",
    "show",
    "split",
    "target",
]


def parse_command(text: str, names: Names, files: Files, view: int = 64, *, answered: bool = True) -> Command:
    """The command that a line asks for, as a person types it at a prompt.

    `answered`: somebody says yes where it asks. Raises CommandError.
    """
    text = text.removesuffix("\n")  # a block of YAML (> or |) ends in one
    if "\n" in text or "\r" in text:
        raise CommandError("a command must be on one line; write several commands as a list")
    begins = _BEGINS.match(text)
    if begins is None:
        raise CommandError("the command is empty; write a command or remove the step")
    first = Word(begins[1] or begins[2], begins.end() - len(begins[1] or begins[2]))
    tool = tool_of(first)
    if tool in PROGRAMS:
        words = _words(text)
        try:
            return program(text, _without_output(words), names, files, view, answered=answered)
        except CommandError as error:
            raise _told_of_variable(text, error) from None
    if first.text.startswith("$"):
        raise MoreError(f"variable {show(first.text)} cannot be expanded here; replace it with its value")
    if not first.text.startswith("("):
        known = (*FOLLOWED, *cmdlets.UNMODELLED_CMDLETS, *PLAIN_ALIASES)
        if find(first.text.rstrip(";"), known) is None:
            nearest = _instead(tool, [*PROGRAMS, *FOLLOWED])
            raise MoreError(f"unknown command {show(first.text)}{nearest}")
    request = _with_nodes(text, cmdlets.parse(text, names, view, answered=answered), names)
    return Command(text, Shell.POWERSHELL, request, cmdlets.cluster_of(text))


_BEGINS = re.compile(r'\s*(?:&\s+)?(?:"([^"]+)"|(\S+))')
"""The first word, behind PowerShell's call of a program."""

PROGRAMS = {
    "reg": Shell.REG,
    "regedit": Shell.REG,
    "regedt32": Shell.REG,
    "cluster": Shell.CLUSTER,
    "net": Shell.NET,
    "net1": Shell.NET,
    "sc": Shell.SC,
}
"""The programs that are known, which both shells start, and whose words and exit status each has."""


def program(
    text: str, words: Sequence[Word], names: Names, files: Files, view: int = 64, *, answered: bool = True
) -> Command:
    """What a program of PROGRAMS is asked for by its command line, which a shell has read already.

    `answered`: somebody says yes where it asks. Raises CommandError.
    """
    tool, rest = tool_of(words[0]), words[1:]
    if "\\syswow64\\" in words[0].text.lower():
        view = 32  # a 32-bit program sees the registry of its kind
    match tool:
        case "reg":
            request = reg_exe.parse(rest, files, view, answered=answered)
        case "cluster":
            request = cluster_exe.parse(rest, names)
        case "net" | "net1":
            request = net_exe.parse(rest, names)
        case "sc":
            request = sc_exe.parse(rest, names)
        case _:
            request = regedit_exe.parse(rest, files, view)
    cluster = cluster_exe.cluster_of(rest) if tool == "cluster" else None
    return Command(text, PROGRAMS[tool], _with_nodes(text, request, names), cluster or "")


_OUTPUT = re.compile(r"[12]?>>?(?P<to>.*)")


def _without_output(words: Sequence[Word]) -> list[Word]:
    """The words without where the output goes (`>nul 2>&1`), which changes nothing here."""
    kept: list[Word] = []
    rest = list(words)
    while rest:
        word = rest.pop(0)
        found = _OUTPUT.fullmatch(word.text) if word.bare else None
        if found is None:
            kept.append(word)
        elif not found["to"] and rest:
            rest.pop(0)
    return kept


def tool_of(word: Word) -> str:
    r"""What is called, in small letters: `reg` of `C:\Windows\System32\REG.EXE`."""
    return word.text.lower().replace("/", "\\").rpartition("\\")[2].removesuffix(".exe")


def _with_nodes(text: str, request: Request, names: Names) -> Request:
    r"""The request with the nodes of `\\NODE\HKLM\...` by the names that the cluster gives them."""
    named = {}
    for name in ("target", "source", "left", "right"):
        target = getattr(request, name, None)
        if target is None or target.node is None:
            continue
        node = None
        if target.node.lower() not in HERE:
            node = names.machine(target.node)
            if node is None:
                nearest = hint(target.node, (*names.nodes, *names.networks))
                offset = max(0, text.find(target.node))
                raise CommandError(f"unknown node {show(target.node)}{nearest}", offset, Code.UNKNOWN_NAME)
        named[name] = replace(target, node=node)
    return replace(request, **named) if named else request


def _words(text: str) -> list[Word]:
    """The words of a program's line. Raises CommandError where there is more than one on it."""
    if text.lstrip().startswith("&") and "'" in text:  # only PowerShell has the call operator and single quotes
        return cmdlets.program_words(text)
    words = split(text, carets=True)
    for word in words:
        if word.bare and (word.text in ("&&", "||") or word.text.startswith("|") or (word.text == "&" and word.offset)):
            raise CommandError("found more than one command on the line; write each command separately", word.offset)
    return words[1:] if words[0].text == "&" else words


_VARIABLE = re.compile(r"\S*?(%\w+%|\$\w+)")


def _told_of_variable(text: str, error: CommandError) -> CommandError:
    """The error, or what is behind it: the word where it stands has a variable."""
    found = _VARIABLE.match(text, error.offset)
    if found is None:
        return error
    return CommandError(f"variable {show(found[1])} cannot be expanded here; replace it with its value", error.offset)


def _instead(tool: str, known: Sequence[str]) -> str:
    """What to write where an unknown command stands."""
    if tool in INSTEAD:
        return f"; {INSTEAD[tool]}"
    if tool.startswith("$"):
        return "; replace the variable with its value"
    close = hint(tool, known)
    if close.endswith("?"):
        return close
    return "; use reg, cluster, net, sc, or a cluster or registry cmdlet (write another tool's changes as 'reg add')"
