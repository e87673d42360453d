"""Extraction of commands, with their source positions, from terminal transcripts and scripts.

Supports: comments, line continuation with `^` or a backtick, and multi-line blocks for remote nodes.
Sources:  about_Line_Editing and about_Comments of Windows PowerShell 5.1; cmd.exe's `help cmd`.
Errors:   `ScenarioError` for binary data, and for an unsupported format (`formats`).
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import lru_cache

from failsim.commands.hints import CONSOLE_COMMANDS, PROMPT
from failsim.commands.parse import PROGRAMS
from failsim.files.text import WESTERN_CODE_PAGE, measure_indent
from failsim.syntax import lazy_re as re
from failsim.syntax.code_text import TOKENS
from failsim.syntax.procedure_file import read_procedure_file
from failsim.syntax.yaml_document import YamlNode

COMMENT = re.compile_nocase(r"\s*(?:@?rem\b|::|#|//\s)")

SESSION = re.compile_nocase(
    r"(?:Enter-PSSession|etsn)\s+(?:[^;|]*?-(?:ComputerName|Cn)[\s:]+)?[\"']?(?P<nodes>[^\s\"';-][^\s\"';]*)"
    # Other arguments, a final semicolon and a comment may follow, but no second command.
    r"(?:(?!\s#|&&|\|\|)[^;\n])*+;?(?:[ \t]*#.*)?"
)
"""`etsn NODE1` or `Enter-PSSession -ComputerName NODE1`. The session lasts until SESSION_END.

A line with a second command does not match in full. It goes to the PowerShell interpreter, which reports it.
"""

SESSION_END = re.compile_nocase(r"(?P<before>[^#\n]*; *)?exit(?: 0|-PSSession)?(?: +#.*)?")
"""A line that leaves a session, with the commands `before` that."""

_AT_KEY = re.compile_nocase(r"\bPS (HKLM:[^>]*)>")
"""A prompt whose current location is a registry key."""

# `for /f "tokens=2" %i in`, as typed at a prompt
_LOOP = re.compile_nocase(r"\bfor\s+(?:/[a-z]\s+)?(?:\"[^\"]*\"\s+)?%[a-z]\s+in\b")
# The single `%` of `%i` or `%~nxi`
_LETTER = re.compile_nocase(r"(?<!%)%(?=(?:~[a-z]*)?[a-z](?![\w%]))")

# The end of a line that continues: PowerShell's backtick after a blank, or cmd.exe's caret
_CONTINUATION_MARK = re.compile(r"(?:(?<=\s)`|\^)\Z")
CONTINUATION_PROMPT = re.compile(r"(?:>>|More\?) ?")

_BLOCK = re.compile_nocase(rf"(?:{PROMPT.pattern})?(?:Invoke-Command|icm)\b")
"""A command whose braces may hold several lines."""

_STARTS = (
    *("ping", "timeout", "sleep", "etsn", "icm", "psexec", "winrs", "ssh", "shutdown", "cmd", "powershell", "pwsh"),
    *("certutil", "msiexec"),
)
"""First words of commands, apart from the modelled programs."""

_CMDLET = re.compile_nocase(r"[a-z]+-[a-z]+\b")


class SourceLine(YamlNode):
    """A logical line. `parts`: the offset, line and column of each physical line in it."""

    __slots__ = ("parts",)

    def __init__(self, text: str, parts: Sequence[tuple[int, int, int]]) -> None:
        _, line, column = parts[0]
        super().__init__(text, line, column)
        self.parts = tuple(parts)

    def place(self, offset: int) -> tuple[int, int]:
        start, line, column = next(part for part in reversed(self.parts) if part[0] <= max(0, offset))
        return line, column + max(0, offset) - start

    def cut(self, start: int, end: int | None = None) -> SourceLine:
        """Return a stripped slice that keeps its source positions."""
        text = self.value[start:end]
        start += measure_indent(text)
        later = [(offset - start, line, column) for offset, line, column in self.parts if offset > start]
        return SourceLine(text.strip(), [(0, *self.place(start)), *later])


def decode_transcript(data: bytes | str, file: str, code_page: int = WESTERN_CODE_PAGE) -> str:
    """Decode a file that an editor, shell or mail program saved, with LF endings. Raises ScenarioError."""
    return read_procedure_file(data, file, code_page).text


def join_continued_lines(text: str) -> Iterator[SourceLine]:
    """Yield the non-blank lines, each joined with its continuation lines."""
    joined = ""
    parts: list[tuple[int, int, int]] = []
    lines = re.split(r"\r\n|\r|\n", text)
    for number, line in enumerate(lines, 1):
        # Drop a continuation prompt, or an indent that would only repeat a blank.
        start = 0
        if parts and (prompt := CONTINUATION_PROMPT.match(line)):
            start = prompt.end()
        elif joined.endswith((" ", "\t")):
            start = measure_indent(line)
        parts.append((len(joined), number, start + 1))
        joined += line[start:]

        if not COMMENT.match(joined) and (mark := _CONTINUATION_MARK.search(joined)):
            joined = joined[: mark.start()]
        elif PROMPT.match(joined) and number < len(lines) and CONTINUATION_PROMPT.match(lines[number]):
            # The next line begins with `>>` or `More?`.
            joined += " " if joined.rstrip().endswith(("|", ",")) else "\n"
        elif _BLOCK.match(joined) and count_open_braces(joined) > 0:
            joined += "\n"
        else:
            if joined.strip():
                yield SourceLine(joined, parts).cut(0)
            joined = ""
            parts = []

    if joined.strip():
        yield SourceLine(joined, parts).cut(0)


@lru_cache(16)
def list_compound_lines(text: str) -> tuple[tuple[int, ...], ...]:
    """Return the physical line numbers of each logical line that may run several commands, such as `a & b`."""
    compound = (line for line in join_continued_lines(text) if re.search(r"[;{|,]|(?<!>)&", line.value))
    return tuple(tuple(number for _, number, _ in line.parts) for line in compound)


def strip_prompts(text: str) -> str:
    """Convert a transcript to a script by removing prompts and output. Line numbers are preserved."""
    script: list[str] = []
    open_session: str | None = None  # the node of the `Invoke-Command` block that is open
    key = ""  # the registry key that is the script's current location, if any
    entered = ""  # the node of a session that no prompt has shown yet
    for line in text.split("\n"):
        prompt = PROMPT.match(line)
        if prompt is None:
            if continuation := CONTINUATION_PROMPT.match(line):
                script.append(" " * continuation.end() + line[continuation.end() :])
            else:
                is_command = is_command_line(SourceLine(line.strip() or " ", [(0, 1, 1)]))
                is_continued = bool(script) and script[-1].rstrip().endswith(("^", "`"))
                if is_command and entered and not open_session:
                    line = f"Invoke-Command {entered} {{ {line}"
                    open_session = entered
                script.append(line if is_command or is_continued else "")
            continue

        # The prompt shows the node, so the commands that enter and leave a session are not needed.
        typed = line[prompt.end() :]
        node = prompt["node"]
        entered = session["nodes"] if (session := SESSION.fullmatch(typed.strip())) else ""
        if entered:
            typed = ""
        elif node and (end := SESSION_END.fullmatch(typed.strip())):
            typed = end["before"] or ""
        typed, key = apply_prompt_location(prompt, typed, key)

        if typed.strip() and node != open_session:
            # A session has its own variables, like a remote script block.
            if node:
                typed = f"Invoke-Command {node} {{ {typed}"
            if open_session:
                typed = "}; " + typed
            open_session = node
        script.append(" " * prompt.end() + typed if typed else "")
    return _join_lines(script, is_open=bool(open_session))


def _join_lines(script: list[str], *, is_open: bool) -> str:
    """Join the lines, and close the block of an open session where no comment hides the brace."""
    closing = "\n}" if "#" in script[-1] else " }"
    return "\n".join(script) + (closing if is_open else "")


def apply_prompt_location(prompt: re.Match[str], typed: str, key: str) -> tuple[str, str]:
    """Prepend `Set-Location` if the prompt's key differs from `key`. Return the command and the new key."""
    location = _AT_KEY.search(prompt[0])
    new_key = location[1] if location else ""
    if typed.strip() and new_key != key:
        return f"Set-Location '{new_key or 'C:'}'; {typed}", new_key
    return typed, key


def rewrite_sessions(text: str) -> str:
    """Rewrite each `Enter-PSSession` session as an `Invoke-Command` block."""
    script, closing = [], ""  # `closing` is the brace that the open session still needs
    for line in text.split("\n"):
        if session := SESSION.fullmatch(line.strip()):
            line = f"{closing}Invoke-Command {session['nodes']} {{"
            closing = "} "
        elif closing and (end := SESSION_END.fullmatch(line.strip())):
            line = (end["before"] or "") + closing
            closing = ""
        script.append(line)
    return _join_lines(script, is_open=bool(closing))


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


def count_open_braces(text: str) -> int:
    """Return the number of unclosed braces in PowerShell code, outside its comments and strings."""
    comment, string = TOKENS["powershell"]
    bare = re.sub(f"(?m){comment}|{string}", "", text)
    return bare.count("{") - bare.count("}")
