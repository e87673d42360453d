r"""Converts text that was typed at a prompt into a script with the same behavior and the same line numbers.

A *transcript* is a copy of a terminal, with prompts, commands and output. A *session* is the commands that run on
another node after `Enter-PSSession`. A script cannot enter a session, so each becomes an `Invoke-Command` block, which
also has its own variables:

    PS C:\> Enter-PSSession NODE2
    [NODE2]: PS C:\> $port = 80          Invoke-Command NODE2 { $port = 80
    [NODE2]: PS C:\> exit
    PS C:\> Get-ClusterGroup             }; Get-ClusterGroup

`strip_prompts` and `rewrite_sessions` decide where each line runs, as a `_ScriptLine`. Only `_render` writes the
blocks. `source_lines` joins continued lines.

Errors:   `ScenarioError` for binary data, and for an unsupported format (`formats`).
"""

from __future__ import annotations

from typing import NamedTuple

from failsim.commands.hints import CONSOLE_COMMANDS, PROMPT
from failsim.commands.parse import PROGRAMS
from failsim.commands.source_lines import CONTINUATION_PROMPT, SourceLine
from failsim.files.text import WESTERN_CODE_PAGE
from failsim.syntax import lazy_re as re
from failsim.syntax.procedure_file import read_procedure_file

SESSION = re.compile_nocase(
    r"(?:Enter-PSSession|etsn)\s+(?:[^;|]*?-(?:ComputerName|Cn)[\s:]+)?[\"']?(?P<nodes>[^\s\"';-][^\s\"';]*)[\"']?"
    r"(?:'[^'\n]*'|\"[^\"\n]*\"|(?!\s#|\|\|)[^;&\n])*+"  # other arguments
    r"(?:; *(?:Get-\w+|Import-Module|hostname|whoami|cd|cls)\b[^;|&(){}>#\n]*)*"  # commands that change nothing
    r";?(?:[ \t]*#.*)?"
)
"""`etsn NODE1` or `Enter-PSSession -ComputerName NODE1`. The session lasts until SESSION_END.

A line with any other second command does not match in full. It goes to the PowerShell interpreter, which reports it.
"""

SESSION_END = re.compile_nocase(r"(?P<before>[^#\n]*; *)?exit(?: 0|-PSSession)?(?: +#.*)?")
"""A line that leaves a session, with the commands `before` that."""

_AT_KEY = re.compile_nocase(r"\bPS (HKLM:[^>]*)>")
"""A prompt whose current location is a registry key."""

# `for /f "tokens=2" %i in`, as typed at a prompt
_LOOP = re.compile_nocase(r"\bfor\s+(?:/[a-z]\s+)?(?:\"[^\"]*\"\s+)?%[a-z]\s+in\b")
# The single `%` of `%i` or `%~nxi`
_LETTER = re.compile_nocase(r"(?<!%)%(?=(?:~[a-z]*)?[a-z](?![\w%]))")

_STARTS = (
    *("ping", "timeout", "sleep", "etsn", "icm", "psexec", "winrs", "ssh", "shutdown", "cmd", "powershell", "pwsh"),
    *("certutil", "msiexec"),
)
"""First words of commands, apart from the modelled programs."""

_CMDLET = re.compile_nocase(r"[a-z]+-[a-z]+\b")


class _ScriptLine(NamedTuple):
    """One physical line of the script."""

    text: str
    node: str | None = None  # where it runs; "" is the local node, and None is wherever the line above runs
    indent: int = 0  # the width of the removed prompt
    ends_session: bool = False  # the session ends after `text`


def decode_transcript(data: bytes | str, file: str, code_page: int = WESTERN_CODE_PAGE) -> str:
    """Decode a file that an editor, shell or mail program saved, with LF endings. Raises ScenarioError."""
    return read_procedure_file(data, file, code_page).text


def strip_prompts(text: str) -> str:
    """Convert a transcript to a script by removing prompts and output."""
    script: list[_ScriptLine] = []
    key = ""  # the registry key that is the script's current location, if any
    entered = None  # the node of the session that the last prompt's command entered, if any
    for line in text.split("\n"):
        if prompt := PROMPT.match(line):
            typed, entered = _drop_session_command(line[prompt.end() :], prompt["node"])
            typed, key = apply_prompt_location(prompt, typed, key)
            # A prompt without a command needs no block.
            script.append(_ScriptLine(typed, prompt["node"] or "", prompt.end()) if typed.strip() else _ScriptLine(""))
        elif continuation := CONTINUATION_PROMPT.match(line):
            script.append(_ScriptLine(line[continuation.end() :], indent=continuation.end()))
        elif is_command_line(SourceLine(line.strip() or " ", [(0, 1, 1)])):
            script.append(_ScriptLine(line, entered))
        else:
            # This is output, unless it continues the command above.
            is_continued = script and script[-1].text.rstrip().endswith(("^", "`"))
            script.append(_ScriptLine(line if is_continued else ""))
    return _render(script)


def _drop_session_command(typed: str, node: str | None) -> tuple[str, str | None]:
    """Remove a command that enters or leaves a session. Return the rest, and the node that it enters, if any.

    `node`: the node that the prompt shows.
    """
    if session := SESSION.fullmatch(typed.strip()):
        return "", session["nodes"]
    if node and (end := SESSION_END.fullmatch(typed.strip())):
        typed = end["before"] or ""
    return typed, None


def apply_prompt_location(prompt: re.Match[str], typed: str, key: str) -> tuple[str, str]:
    """Prepend `Set-Location` if the prompt's key differs from `key`. Return the command and the new key."""
    location = _AT_KEY.search(prompt[0])
    new_key = location[1] if location else ""
    if typed.strip() and new_key != key:
        return f"Set-Location '{new_key or 'C:'}'; {typed}", new_key
    return typed, key


def rewrite_sessions(text: str) -> str:
    """Rewrite each session of a text without prompts as an `Invoke-Command` block."""
    script = []
    in_session = False
    for line in text.split("\n"):
        if session := SESSION.fullmatch(line.strip()):
            script.append(_ScriptLine("", session["nodes"]))
            in_session = True
        elif in_session and (end := SESSION_END.fullmatch(line.strip())):
            script.append(_ScriptLine(end["before"] or "", ends_session=True))
            in_session = False
        else:
            script.append(_ScriptLine(line))
    return _render(script)


def _render(script: list[_ScriptLine]) -> str:
    """Join the lines, with an `Invoke-Command` block around those that run on another node."""
    lines = []
    block_node = ""  # the node of the open block, if any
    for text, node, indent, ends_session in script:
        prefix = " " * indent
        if node is not None and node != block_node:
            if block_node:
                prefix += "}; "
            if node:
                prefix += f"Invoke-Command {node} {{ " if text else f"Invoke-Command {node} {{"
            block_node = node
        lines.append(prefix + text)
        if ends_session:
            lines[-1] += "} "
            block_node = ""

    if block_node:
        lines[-1] += "\n}" if "#" in lines[-1] else " }"  # a comment would hide the brace
    return "\n".join(lines)


def to_batch_syntax(text: str) -> str:
    """Convert interactive cmd.exe syntax to batch syntax: a loop variable `%i` becomes `%%i`."""
    return "\n".join(_LETTER.sub("%%", line) if _LOOP.search(line) else line for line in text.split("\n"))


def parse_command_name(line: SourceLine) -> str:
    """Return the command's name in lowercase: `echo` for `echo.`, `reg` for `REG.EXE add`."""
    return re.split(r"[\s.:,;(]", line.value.lower(), maxsplit=1)[0]


def is_command_line(line: SourceLine) -> bool:
    """Return whether a line is a command rather than output, judging by its first word."""
    if re.fullmatch(r"[A-Z][a-z]+|\w+-click\b.*", line.value):
        return False  # `Timeout` above a column, `Right-click ...`
    return parse_command_name(line) in (*PROGRAMS, *_STARTS, *CONSOLE_COMMANDS) or _CMDLET.match(line.value) is not None
