"""Which shell a text needs that is typed or pasted: its lines tell, where its name does not."""

from __future__ import annotations

import re

from failsim.history.events import NO_COMMAND
from failsim.registry import EMPTY
from failsim.scenario.prose.commands import Claim, Instruction
from failsim.scenario.prose.doubts import doubted
from failsim.scenario.prose.page import RESTARTS, page_of
from failsim.scenario.prose.reading import read
from failsim.scenario.typed import REMARK, Typed, begins_a_command, lines
from failsim.shells.powershell.line import knows
from failsim.shells.sequence import prose
from failsim.shells.surroundings import Surroundings, SyntaxProblem

_DECIDES = {
    "powershell": re.compile(
        r"^\s*(?:\};?\s*)?(?:Invoke-Command\s+\S+\s*\{\s*)?(?:\$(?!\w+Preference\b)[\w:]+\s*[-+]?=|\[\w.]+\]\s*\$\w+\s*=|(?:if|foreach|while|switch|param)\s*\(|function\s+\S+\s*[{(]|(?:try|do)\s*\{|(?:cd|chdir|sl|Set-Location|pushd|Push-Location)\s+['\"]?HKLM:)|^(?!\s*(?:Invoke-Command|icm)\b).*\{\s*$",
        re.IGNORECASE | re.MULTILINE,
    ),
    "cmd": re.compile(
        r"^\s*@?(?:set\s+(?:/\w\s+)?\"?\w+=|if\s+(?:not\s+)?(?:errorlevel|exist|defined|\S+==|\S+\s+(?:==|equ|neq|lss|leq|gtr|geq)\s)|for\s+(?:/\w\s+)?%|goto\s+\w|call\s+:)",
        re.IGNORECASE | re.MULTILINE,
    ),
}
"""Lines that only a shell can follow: what they set, decide or repeat."""


def decides(text: str) -> bool:
    """Whether a text has lines that matter to later ones."""
    return any(each.search(text) for each in _DECIDES.values())


def shell_of(text: str, surroundings: Surroundings) -> str | None:
    """The shell by its name; None: the text is nothing but commands, one below the other."""
    needed = next((shell for shell, each in _DECIDES.items() if each.search(text)), None)
    if needed == "powershell" and knows(text):
        return needed
    typed = list(lines(text))
    if all(map(_is_typed, typed)) and (needed or not any(RESTARTS.match(line.value) for line in typed)):
        return needed or ("prose" if _is_told(text, surroundings) else None)
    try:
        return "prose" if prose(text, surroundings) is not None else needed
    except SyntaxProblem:
        return "prose"


def _is_told(text: str, surroundings: Surroundings) -> bool:
    """Whether a text says on which nodes its commands are typed, or how the cluster was."""
    reading = read(text, surroundings.names, surroundings.registry or EMPTY)
    found = [] if reading is None else doubted(reading, page_of(text), surroundings.names, surroundings.node)
    return any(each.nodes if isinstance(each, Instruction) else each.why != NO_COMMAND for each in found) or any(
        isinstance(each, Claim) for each in found
    )


def _is_typed(line: Typed) -> bool:
    """Whether a line is a command, or what stands between commands."""
    line = line.cut(1) if line.value.startswith("@") else line
    if re.match(r"\w+[,:]\s", line.value):
        return False  # `Timeout: 30 -> 60`
    decides = any(each.match(line.value) for each in _DECIDES.values())
    between = REMARK.match(line.value) is not None or line.value.startswith(":")
    return decides or between or begins_a_command(line)
