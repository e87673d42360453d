"""Where `exit` ends a block of pasted commands.

In a script file, the lines after an `exit` never run. A person who has more commands in front of them opens another
window and continues. Those commands are therefore a new block, and a loss in them must be found.

Invariant: an `exit` that depends on a condition stays in its block, and so do the handlers and subroutines below it.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from itertools import accumulate, pairwise

from failsim.syntax import lazy_re as re
from failsim.syntax.code_text import TOKENS, blank_prose
from failsim.syntax.errors import ParseError
from failsim.syntax.powershell import nodes as ast
from failsim.syntax.sequences import has_instance

_MENTIONS_EXIT = re.compile_nocase(r"exit|:eof|return")

_NORMAL_EXIT = re.compile_nocase(r"(?m)\bexit\b(?!(?:\s+/b)?\s+-?[1-9]|[ -][a-z])|\bgoto\s*:eof|^\s*return\s*$")
"""An end of a script that need not report an error. After an error, the operator is assumed to stop."""

_BATCH_EXIT = re.compile(r"(?:^|&)[\s@]*(?:(?P<closes>exit)(?:\s+[-\w%!]+)?|exit\s*/b(?:\s+[-\w%!]+)?|goto\s*:eof)\s*$")
"""`exit`, `exit /b` or `goto :eof` as the last command of a line. Only the first `closes` the shell."""

_BATCH_CONDITION = re.compile(r"\b(?:if|for|else)\b|\|\||&&")
_LABEL = re.compile(r"(?m)^\s*:([\w.-]+)")
_JUMP = re.compile(r"\b(?:goto[ :]+|call +:)([\w.%!-]+)")


def split_at_exits(lines: Sequence[str], *, powershell: bool, steps: Iterable[int] = ()) -> list[range]:
    """Divide consecutive lines for one shell into blocks, and return the indexes in each.

    `steps`: the indexes at which the steps of a list begin. The operator continues with the next step after any normal
    `exit`, even if it depends on a condition.
    """
    if not any(map(_MENTIONS_EXIT.search, lines)):
        return [range(len(lines))]

    step_starts = [0]
    for at in steps:
        if _may_exit("\n".join(lines[step_starts[-1] : at]), powershell=powershell):
            step_starts.append(at)

    find_starts = _find_powershell_starts if powershell else _find_batch_starts
    starts = []
    for first, end in pairwise((*step_starts, len(lines))):
        starts += [first, *(first + at for at in find_starts(lines[first:end]))]
    return [range(first, end) for first, end in pairwise((*starts, len(lines)))]


def closes_shell(text: str, *, powershell: bool) -> bool:
    """Whether a block closes its window, so that later blocks do not have its variables."""
    if not _MENTIONS_EXIT.search(text):
        return False
    if powershell:
        return has_instance(ast.Exit, _parse_statements(text) or ())
    found = _find_batch_exit(_to_batch_code(text).rstrip().rpartition("\n")[2])
    return bool(found and found["closes"])


def _may_exit(text: str, *, powershell: bool) -> bool:
    """Whether the text is a whole script with a normal `exit` somewhere."""
    if powershell:
        return bool(_NORMAL_EXIT.search(blank_prose(text, "powershell"))) and _parse_statements(text) is not None
    code = _to_batch_code(text)
    return bool(_NORMAL_EXIT.search(code)) and _is_whole_batch_file(code)


# --- PowerShell ---


def _find_powershell_starts(lines: Sequence[str]) -> Iterator[int]:
    """Yield the index of each line whose statement cannot be reached from above."""
    offsets = [*accumulate((len(line) + 1 for line in lines), initial=0)]
    line_at = {offsets[at] + len(line) - len(line.lstrip()): at for at, line in enumerate(lines)}  # by its first word

    has_ended = False
    for statement in _parse_statements("\n".join(lines)) or ():
        # A trap applies to the statements above it too, and a second `exit` is nothing to continue with.
        if has_ended and statement.at in line_at and not isinstance(statement, ast.Trap | ast.Exit):
            yield line_at[statement.at]
            has_ended = False
        has_ended = has_ended or _always_exits(statement)


def _always_exits(statement: ast.Node) -> bool:
    """Whether no path leads past a statement, as in `try { ...; exit 0 } catch { exit 1 }`."""
    match statement:
        case ast.If(branches=branches, otherwise=otherwise):
            paths = [*(body for _, body in branches), otherwise or ()]
        case ast.Try(body=body, catches=catches, final=final):
            if any(map(_always_exits, final or ())):
                return True
            paths = [body, *(handler for _, handler in catches)]
        case _:
            return isinstance(statement, ast.Exit | ast.Return)
    return all(any(isinstance(each, ast.Throw) or _always_exits(each) for each in path) for path in paths)


def _parse_statements(text: str) -> ast.Nodes | None:
    """Return the top-level statements; None for a syntax error, which the interpreter reports."""
    from failsim.syntax.powershell.parser import parse_script  # noqa: PLC0415 - a batch file does not need it

    try:
        return parse_script(text).body
    except ParseError:
        return None


# --- cmd.exe ---


def _find_batch_starts(lines: Sequence[str]) -> Iterator[int]:
    """Yield the index of each line whose command cannot be reached from above."""
    code = [_to_batch_code(line) for line in lines]
    first = 0
    has_ended = False
    for at, line in enumerate(code):
        if _LABEL.match(line):  # a subroutine or an error handler of the same script
            has_ended = False
        elif has_ended and line.strip() and not _BATCH_EXIT.match(line):
            yield at
            first = at
            has_ended = False
        if _find_batch_exit(line) and _is_whole_batch_file("\n".join(code[first : at + 1])):
            has_ended = True


def _find_batch_exit(code: str) -> re.Match[str] | None:
    """Find an `exit` that no condition on its line can skip."""
    return None if _BATCH_CONDITION.search(code) else _BATCH_EXIT.search(code)


def _is_whole_batch_file(code: str) -> bool:
    """Whether the code closes its parentheses, and has the labels that it jumps to."""
    return code.count("(") <= code.count(")") and {*_JUMP.findall(code)} <= {"eof", *_LABEL.findall(code)}


def _to_batch_code(text: str) -> str:
    """Return batch lines in lowercase, without comments, messages and strings."""
    _, string = TOKENS["cmd"]
    return re.sub(string, "_", blank_prose(text, "cmd")).lower()
