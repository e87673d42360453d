"""Detects the kind of a procedure, by its file name or else by its lines.

`detect` takes the first that applies: the suffix of a script, unless the file is a pasted session; T-SQL; the shell
that `shell_for_text` chooses for prose, assignments or control flow; and otherwise a plain list of commands.
"""

from enum import StrEnum
from pathlib import PureWindowsPath
from typing import NamedTuple

from failsim.commands import transcript
from failsim.commands.hints import PROMPT
from failsim.commands.source_lines import COMMENT, SourceLine, join_continued_lines
from failsim.registry import EMPTY
from failsim.scenario.script_protocol import SHELL_BY_SUFFIX
from failsim.scripts.environment import ScriptEnvironment
from failsim.syntax import lazy_re as re
from failsim.syntax.errors import ParseError

# The readers of prose and of PowerShell are slow to import, and a batch file needs neither.
# ruff: noqa: PLC0415


class ProcedureForm(StrEnum):
    """The kinds of procedure. Each is also the name of the shell that runs them."""

    COMMANDS = "commands"
    POWERSHELL = "powershell"
    CMD = "cmd"
    TICKET = "prose"
    TSQL = "tsql"


class DetectedProcedure(NamedTuple):
    """A procedure's form, and its text without pasted prompts and output. `is_file`: it runs as a script file."""

    form: ProcedureForm
    text: str
    is_file: bool = False


_ENDINGS = {**SHELL_BY_SUFFIX, ".psm1": ProcedureForm.POWERSHELL}

_NO_CODE = {
    ProcedureForm.POWERSHELL: re.compile(
        r"""<\#.*?\#> | \#[^\n]* | @(["'])[ \t]*\r?\n.*?^\1@ | "(?:`.|[^"`])*+" | '[^']*+' | `.""",
        re.DOTALL | re.MULTILINE | re.VERBOSE,
    ),
    ProcedureForm.CMD: re.compile(r"^@?(?:goto|exit)\b.*?(?=^\s*:|\Z)", re.DOTALL | re.MULTILINE | re.IGNORECASE),
}
"""The parts of a script that may show an example: comments, strings, and the lines that a batch file jumps over."""

_REDIRECTED = re.compile_nocase(r"[A-Za-z]:.*(?:\s\d?>|\s[-/]\w|\.(?:exe|com|cmd|bat|ps1)\b)")
"""A program that is called by its path, with its output sent to a file. It looks like a prompt."""

_POWERSHELL = re.compile_nocase(
    r"[$(\[{&]|(?:if|while|for|switch)\s*\(|(?:[a-z]+-[a-z]+|icm|sleep|iex|foreach|%|\?)(?=\s|\Z)"
)
"""The start of a PowerShell statement: `$x`, `if (`, `Get-Item`."""
_IN_POWERSHELL = re.compile_nocase(r"""(?:"[^"]*"|'[^']*'|[^"'])*?(?:;|\s\#|\|\s*(?:[a-z]+-[a-z]|%|\?|ft\b|fl\b))""")
"""Outside quotes, something that only PowerShell has: `;`, a `#` comment, or a pipe into a cmdlet."""
_PRINTS = re.compile_nocase(r"(?:echo|rem|title|set)(?![\w-])")
# `reg add ^"KEY^"`: only cmd.exe escapes a quote with a caret.
_CARET_QUOTE = re.compile(r"\w+ [^\"';]*\s\^\"")

# `net stop 'My Service'`, `sp $key` or `reg add KEY /d $port` without a prompt, in a text without signs of cmd.exe
_POWERSHELL_ARGUMENT = re.compile(
    r"(?ims)\A(?!.*(?:%\w|^@|^\w:\\)).*^[ \t]*"
    r"(?:(?:net|net\.exe|sc\.exe) +\w+ +'|(?:reg\b[^\n]* /d|(?!rem|echo)\w+) +\"?\$[a-z])"
)

_SHELL_LOGIC = {
    "powershell": re.compile(
        r"^\s*(?:\};?\s*)?(?:Invoke-Command\s+\S+\s*\{\s*)?"  # what `strip_prompts` puts before a command
        r"(?:\$(?!\w+Preference\b)[\w:]+\s*[-+]?="  # $x = 1
        r"|(?:\[[\w.]+(?:\[\]|\([^\n]*?\))?\]\s*)+\$[\w:]+\s*="  # [int]$x = 1
        r"|(?:if|foreach|while|switch|param)\s*\("
        r"|function\s+\S+\s*[{(]"
        r"|(?:try|do)\s*\{"
        r"|(?:cd|chdir|sl|Set-Location|pushd|Push-Location)\s+['\"]?HKLM:)"
        r"|^(?!\s*(?:Invoke-Command|icm)\b).*\{\s*$",  # any other line that opens a block
        re.IGNORECASE | re.MULTILINE,
    ),
    "cmd": re.compile(
        r"^\s*@?(?:set\s+(?:/\w\s+)?\"?\w+="
        r"|if\s+(?:not\s+)?(?:errorlevel|exist|defined|\S+==|\S+\s+(?:==|equ|neq|lss|leq|gtr|geq)\s)"
        r"|for\s+(?:/\w\s+)?%|goto\s+\w|call\s+:)",
        re.IGNORECASE | re.MULTILINE,
    ),
}
"""Assignments and control flow, which need an interpreter: `$x = 1`, `foreach (`, `set A=1`, `goto end`."""


def detect(text: str, file: str, surroundings: ScriptEnvironment) -> DetectedProcedure:
    """Classify a text."""
    named = _ENDINGS.get(PureWindowsPath(file).suffix.lower())
    if named is not None and not _is_pasted_session(text, ProcedureForm(named)):
        return DetectedProcedure(ProcedureForm(named), text, is_file=True)
    if is_tsql_text(text):
        return DetectedProcedure(ProcedureForm.TSQL, text, is_file=True)
    from failsim.scripts.tickets.document.attachments import extract_reg_files
    from failsim.scripts.tickets.document.layout import get_ticket_layout

    # In a list of commands, sentences and the lines of a .reg file would be mistaken for commands or for output.
    is_prose = get_ticket_layout(text).is_prose or bool(extract_reg_files(text)[1])
    bare = transcript.strip_prompts(text) if is_transcript(text) and not is_prose else text
    if (is_prose or has_shell_logic(bare)) and (shell := shell_for_text(bare, surroundings)):
        return DetectedProcedure(ProcedureForm(shell), bare)
    return DetectedProcedure(ProcedureForm.COMMANDS, text)


def typed_lines_to_script(detected: DetectedProcedure) -> str:
    """Return a script that behaves like the lines typed at a prompt."""
    form, text, _ = detected
    if form is ProcedureForm.CMD:
        return transcript.to_batch_syntax(text)
    if form is ProcedureForm.POWERSHELL:
        return transcript.rewrite_sessions(text)
    return text


def is_script(file: str) -> bool:
    """Return whether the file name has a script suffix. Scripts run without pauses between commands."""
    return PureWindowsPath(file).suffix.lower() in _ENDINGS


def is_tsql_text(text: str) -> bool:
    """Return whether the whole text is T-SQL that calls a system procedure."""
    if not re.search_nocase(r"\b[sx]p_\w", text):
        return False
    from failsim.syntax.tsql.compiler import is_tsql

    return is_tsql(text)


def is_transcript(text: str) -> bool:
    """Return whether any line starts with a shell prompt."""
    return any(PROMPT.match(line.value) for line in join_continued_lines(text))


def is_powershell_script(text: str) -> bool:
    """Return whether the text is valid PowerShell as written, without pasted prompts."""
    from failsim.syntax.powershell.parser import is_valid_script

    return is_valid_script(text) and not _is_pasted_session(text, ProcedureForm.POWERSHELL)


def _is_pasted_session(text: str, form: ProcedureForm) -> bool:
    """Whether a file that is named like a script has a prompt where a statement would begin."""
    if form not in _NO_CODE or not is_transcript(text):
        return False
    prompts = (PROMPT.match(line.value) for line in join_continued_lines(_NO_CODE[form].sub(" _ ", text)))
    return any(prompt is not None and not _REDIRECTED.match(prompt[0]) for prompt in prompts)


def shell_for_line(line: str) -> str:
    """Return "powershell" if the line uses PowerShell-only syntax, otherwise "cmd"."""
    line = line.lstrip()
    if _PRINTS.match(line) or _CARET_QUOTE.match(line):
        return "cmd"
    return "powershell" if _POWERSHELL.match(line) or _IN_POWERSHELL.match(line) else "cmd"


def has_shell_logic(text: str) -> bool:
    """Return whether the text has assignments or control flow."""
    return shell_for_logic(text) is not None


def shell_for_logic(text: str) -> str | None:
    """Return the shell of the text's assignments or control flow, if it has any."""
    return next((shell for shell, pattern in _SHELL_LOGIC.items() if pattern.search(text)), None)


def shell_for_pasted_script(text: str) -> str | None:
    """Like `shell_for_logic`, for a text that may have prompts and output."""
    return shell_for_logic(transcript.strip_prompts(text) if is_transcript(text) else text)


def has_powershell_argument(text: str) -> bool:
    """Return whether a program in the text gets a PowerShell variable or a single-quoted name."""
    return _POWERSHELL_ARGUMENT.match(text) is not None


def shell_for_text(text: str, surroundings: ScriptEnvironment) -> str | None:
    """Return the name of the shell that the text needs, or None for a plain list of commands."""
    from failsim.scripts.powershell.self_contained import has_only_known_commands
    from failsim.scripts.tickets.document.layout import RESTARTS
    from failsim.scripts.tickets.running.ticket import prose

    needed = shell_for_logic(text)
    if needed == "powershell" and has_only_known_commands(text):
        return needed

    # A text of nothing but commands is a ticket only if it also has instructions, or a shutdown or restart.
    typed = list(join_continued_lines(text))
    if all(map(_is_command_or_filler, typed)) and (needed or not any(RESTARTS.match(line.value) for line in typed)):
        return needed or ("prose" if _has_instructions(text, surroundings) else None)
    try:
        return "prose" if prose(text, surroundings) is not None else needed
    except ParseError:
        return "prose"


def _has_instructions(text: str, surroundings: ScriptEnvironment) -> bool:
    """Return whether the text says which nodes run its commands, or states the cluster's condition."""
    from failsim.scripts.tickets.ambiguity import check_ambiguity
    from failsim.scripts.tickets.document.layout import get_ticket_layout
    from failsim.scripts.tickets.items import Instruction, UnclassifiedClause
    from failsim.scripts.tickets.reader import parse_ticket

    reading = parse_ticket(text, surroundings.names, surroundings.registry or EMPTY)
    if reading is None:
        return False
    items = check_ambiguity(reading, get_ticket_layout(text), surroundings.names, surroundings.node)
    return any(
        item.nodes if isinstance(item, Instruction) else not isinstance(item, UnclassifiedClause) for item in items
    )


def _is_command_or_filler(line: SourceLine) -> bool:
    """Return whether a line is a command, shell logic, a comment or a label."""
    line = line.cut(1) if line.value.startswith("@") else line
    if re.match(r"\w+[,:]\s", line.value):
        return False  # `Timeout: 30 -> 60`
    is_logic = any(pattern.match(line.value) for pattern in _SHELL_LOGIC.values())
    is_filler = COMMENT.match(line.value) is not None or line.value.startswith(":")
    return is_logic or is_filler or transcript.is_command_line(line)
