"""Detects the shell of a script file, of a pasted text, and of a single line."""

from pathlib import PureWindowsPath

from failsim.commands.hints import PROMPT
from failsim.commands.source_lines import join_continued_lines
from failsim.scenario.script_protocol import SHELL_BY_SUFFIX
from failsim.syntax import lazy_re as re

# The parsers of PowerShell and T-SQL are slow to import, and a batch file needs neither.
# ruff: noqa: PLC0415

_ENDINGS = {**SHELL_BY_SUFFIX, ".psm1": "powershell"}

_NO_CODE = {
    "powershell": re.compile(
        r"""<\#.*?\#> | \#[^\n]* | @(["'])[ \t]*\r?\n.*?^\1@ | "(?:`.|[^"`])*+" | '[^']*+' | `.""",
        re.DOTALL | re.MULTILINE | re.VERBOSE,
    ),
    "cmd": re.compile(r"^@?(?:goto|exit)\b.*?(?=^\s*:|\Z)", re.DOTALL | re.MULTILINE | re.IGNORECASE),
}
"""The parts of a script that may show an example: comments, strings, and the lines that a batch file jumps over."""

_NO_PROMPT = re.compile_nocase(r"\s*[a-z]:(?:[^\\>]|.*(?:\s[\d=-]?>|\s[-/]\w|\.(?:exe|com|cmd|bat|ps1)\b))")
"""Text that only looks like a prompt: a program whose output goes to a file, or a label as in `A: 80 -> 81`."""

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
        r"^\s*(?:\$(?!\w+Preference\b)[\w:]+\s*[-+]?="  # $x = 1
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


def shell_for_file(text: str, file: str) -> str | None:
    """Return the shell that runs a procedure as a script file; None if it is pasted, whatever its file is called."""
    named = _ENDINGS.get(PureWindowsPath(file).suffix.lower())
    if named is not None and not _is_pasted_session(text, named):
        return named
    return "tsql" if is_tsql_text(text) else None


def match_prompt(line: str) -> re.Match[str] | None:
    prompt = PROMPT.match(line)
    return None if prompt is None or _NO_PROMPT.match(prompt[0]) else prompt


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
    return any(match_prompt(line.value) for line in join_continued_lines(text))


def is_powershell_script(text: str) -> bool:
    """Return whether the text is valid PowerShell as written, without pasted prompts."""
    from failsim.syntax.powershell.parser import is_valid_script

    return is_valid_script(text) and not _is_pasted_session(text, "powershell")


def _is_pasted_session(text: str, shell: str) -> bool:
    """Whether a file that is named like a script has a prompt where a statement would begin."""
    return shell in _NO_CODE and is_transcript(text) and is_transcript(_NO_CODE[shell].sub(" _ ", text))


def shell_for_line(line: str) -> str:
    """Return "powershell" if the line uses PowerShell-only syntax, otherwise "cmd"."""
    line = line.lstrip()
    if _PRINTS.match(line) or _CARET_QUOTE.match(line):
        return "cmd"
    return "powershell" if _POWERSHELL.match(line) or _IN_POWERSHELL.match(line) else "cmd"


def shell_for_logic(text: str) -> str | None:
    """Return the shell of the text's assignments or control flow, if it has any."""
    return next((shell for shell, pattern in _SHELL_LOGIC.items() if pattern.search(text)), None)


def has_powershell_argument(text: str) -> bool:
    """Return whether a program in the text gets a PowerShell variable or a single-quoted name."""
    return _POWERSHELL_ARGUMENT.match(text) is not None
