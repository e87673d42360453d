"""Branches that depend on unknown values: they are skipped, and their changes are reported by line.

Unknown values are placeholder characters (see `unknowns`). Variables that a skipped branch sets become unknown too.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from failsim.commands.requests import CreateKey, SetValue
from failsim.shells.batch import unknowns
from failsim.shells.batch.state import Shell, Text
from failsim.shells.protocol import PassOver
from failsim.shells.reasons import prefixed
from failsim.syntax.batch import BLANK, DRIVE, Node, Plain, UnexpectedError, commands_in, read

_SETS = re.compile(r'set\s+(?:/[ap]\s+)?"?([^=\s"]+)\s*[-+*/%&^|<>]*=', re.IGNORECASE)


def why(shell: Shell, text: str) -> str:
    """Return the reason for the first unknown value in a text; empty if there is none."""
    found = unknowns.UNKNOWN.search(text)
    return "" if found is None else shell.unknowns[unknowns.number_of(found[0])].why


def mark_in(shell: Shell, *texts: str) -> str:
    """Return a placeholder for the first unknown or assumed value in the texts; empty if there is none."""
    found = unknowns.DOUBTFUL.search("".join(texts))
    return "" if found is None else unknowns.unknown(unknowns.number_of(found[0]))


def alone(shell: Shell, text: str) -> str:
    """Replace placeholders, where possible, with their values if only what the scenario lists exists."""

    def put_in(found: re.Match[str]) -> str:
        known = shell.unknowns[unknowns.number_of(found[0])].alone
        return found[0] if known is None else known

    return unknowns.UNKNOWN.sub(put_in, text)


def only_makes(shell: Shell, mark: str, chosen: Node | None, *others: Node | None) -> bool:
    """Return whether the commands change nothing, or only create the key in question: `reg query KEY || reg add KEY`.

    Both branches then end in the same state, so they run as if only what the scenario lists exists.
    """
    about = shell.unknowns[unknowns.number_of(mark)].about
    texts = [each.text.strip(f"{BLANK}@") for each in _plain(chosen)]
    left = [each.text.strip(f"{BLANK}@") for other in others for each in _plain(other)]
    if any(_SETS.match(text) for text in (*texts, *left)) or any(alters(shell, text) for text in left):
        return False
    return all(not alters(shell, text) or (about and _makes(shell, text, about)) for text in texts)


def _makes(shell: Shell, text: str, about: str) -> bool:
    """Whether a command adds a key, or something in it."""
    from failsim.shells.batch import programs  # noqa: PLC0415 - it needs this

    request = programs.request(shell, text)
    made = f"{request.target.key}\\".lower() if isinstance(request, SetValue | CreateKey) else ""
    return made.startswith(f"{about}\\")


def leave_out(shell: Shell, mark: str, *nodes: Node | None) -> None:
    """Skip these commands, and report each that changes something."""
    reason, mark = prefixed("whether it runs", why(shell, mark)), mark_in(shell, mark)
    shell.miss(reason, *nodes)
    for node in nodes:
        for each in _plain(node):
            text = each.text.strip(f"{BLANK}@")
            sets = _SETS.match(text)
            if sets is not None:
                # `if "%HOUR:~0,1%"==" " set HOUR=0%HOUR:~1,1%`: HOUR is an assumed value either way.
                if not (unknowns.serves(text[sets.end() :]) and unknowns.serves(shell.look(sets[1]) or "")):
                    shell.set(sets[1], mark)
            elif alters(shell, text):
                told = PassOver(each.line, unknowns.shown(text), reason, shell.location(each.line))
                shell.waiting = (*shell.waiting, told)


def _plain(node: Node | None) -> list[Plain]:
    """The commands within a command."""
    return [command for command in commands_in(node) if isinstance(command, Plain)]


def alters(shell: Shell, text: str) -> bool:
    """Return whether a command may change a registry, a service, the cluster or the control flow."""
    from failsim.shells.batch import builtins, programs  # noqa: PLC0415 - they need this

    found = builtins.INNER_NAME.match(text)
    if found is not None:
        return found[1].lower() in ("goto", "call", "exit")
    return DRIVE.fullmatch(text) is None and bool(text) and programs.alters(shell, text)


_TALKS = re.compile(r"(?:echo|rem|exit|goto|call|endlocal|pause|timeout|title|cls)\b", re.IGNORECASE)


def next_change(shell: Shell, reason: str, *, in_section: bool = False, here: bool = False) -> PassOver | None:
    """Return a report of the first change that is not reached if the script ends now.

    `in_section`: search only up to the next label. `here`: do not search the calling scripts.
    """
    scripts = [task for task in reversed(shell.stack) if isinstance(task, Text)]
    for text in scripts[:1] if here else scripts:
        for at in range(text.at, len(text.lines)):
            line = text.lines[at].strip()
            if in_section and line.startswith(":") and not line.startswith("::"):
                return None
            try:
                node, _ = read(text.lines, at, str, text.line)
            except (UnexpectedError, RecursionError):
                continue
            plain = [each.text.strip(f"{BLANK}@") for each in _plain(node)]
            if any(each and _TALKS.match(each) is None and alters(shell, each) for each in plain):
                return PassOver(text.line or at + 1, line, reason, text.location(text.line or at + 1))
    return None


def changes(shell: Shell, lines: tuple[str, ...]) -> Iterator[tuple[int, str]]:
    """Yield the line number and text of each command that could change something, reachable or not."""
    at = 0
    while at < len(lines):
        try:
            node, after = read(lines, at, str)
        except (UnexpectedError, RecursionError):
            node, after = None, at + 1
        for each in _plain(node):
            text = each.text.strip(f"{BLANK}@")
            if text and _TALKS.match(text) is None and alters(shell, text):
                yield each.line, text
        at = max(after, at + 1)
