"""Comments that address failsim: `failsim: harmless`, `writes KEY`, `assume true`, and `ignore[ID] reason`.

The text is not parsed, so this also works for pasted text and despite syntax errors. `_split_comments` separates
comments from code and strings with the patterns of `SYNTAX`. A comment applies to its own line if that has code, and
otherwise to the line below (`_find_line_below`). `_find_statement_starts` extends a suppression to its statement.

Invariant: a suppression applies to one statement: the one that it is in, or that it stands directly above. It never
           covers the statements in a block or in a called file.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import suppress
from functools import lru_cache
from itertools import pairwise
from typing import NamedTuple

from failsim.commands.arguments import CommandError, Word, parse_target
from failsim.commands.requests import Target
from failsim.files.text import decode
from failsim.history.account import Suppression
from failsim.syntax import lazy_re as re
from failsim.syntax.code_text import HERE_STRING, TOKENS
from failsim.syntax.sequences import distinct
from failsim.syntax.yaml_document import ScenarioError, suggest_closest

# `# failsim:`, `REM failsim:`, `-- failsim:` and so on, in the comment syntax of any shell
_MARKER = r"(?:<?\#|::|//|/\*|<!--|--|@?\brem\b)\s*failsim\s*:\s*"
_HARMLESS = re.compile_nocase(rf"{_MARKER}harmless\b")
_RANGE = re.compile_nocase(rf"{_MARKER}(?:(?P<begins>begin)|end)[ \t]+harmless\b")
# `# failsim: writes HKLM\SOFTWARE\App`. The key ends with the line, or where a block comment closes.
_WRITES = re.compile_nocase(rf"{_MARKER}writes\b(?P<key>.*?)(?:\#>.*|\*/.*|-->.*)?$", re.MULTILINE)
_CONTINUES_BLOCK = re.compile_nocase(r"\s*(?:\{|(?:else|elseif|catch|finally)\b)")
_ASSUME = re.compile_nocase(rf"{_MARKER}assume\b[ \t]*(?P<answer>\w*)")
_IGNORE = re.compile_nocase(rf"{_MARKER}ignore\b\s*(?:\[(?P<ids>[^\]\n]*)\])?(?P<reason>.*)")
_PRINTS = re.compile_nocase(r"\s*@?(?:echo|rem|::)")
_UNPAIRED = "each 'failsim: begin harmless' needs one 'failsim: end harmless' below it; add the missing comment"
# A marker starts a line, or follows a blank or one of `;&|)}`.
_BEFORE_MARKER = r"(?<![^\s;&|)}])"
# A string on one line. The lookbehind keeps the apostrophe of "don't" from opening one.
_QUOTED = r"""(?<!\w)(?:"[^"\n]*"|'[^'\n]*')"""

ANY_SHELL = "commands"
"""The syntax of pasted commands, which may use the comments of any shell."""

SHELL_OF_SUFFIX = {"ps1": "powershell", "psm1": "powershell", "cmd": "cmd", "bat": "cmd", "sql": "tsql"}


class _Syntax(NamedTuple):
    """Patterns for a comment, a string, and the line break within a statement. `brackets`: they can span lines."""

    comment: str
    string: str
    continued: str
    brackets: bool = False


SYNTAX = {
    # A line that ends in a backtick, a pipe, a comma or `=`
    "powershell": _Syntax(*TOKENS["powershell"], r"[`|,=][ \t\r]*\n", brackets=True),
    "cmd": _Syntax(*TOKENS["cmd"], r"\^\r?\n"),
    # A statement continues after a comma, and on a line that starts with `@`, a comma or a string.
    "tsql": _Syntax(*TOKENS["tsql"], r",[ \t\r]*\n|\n(?=[ \t]*(?:[@,]|N?'))"),
    ANY_SHELL: _Syntax(rf"{_BEFORE_MARKER}{_MARKER}.*", f"{HERE_STRING}|{_QUOTED}", r" [`^]\r?\n"),
}

NOT_SUPPRESSIBLE = {
    "guessed-cluster": "pass --cluster",
    "incomplete-check": "raise --at-most or --within",
    "unknown-checkpoints": "list the checkpoints in the cluster file",
    "conditional-loss": "settle the condition with 'failsim: assume true' or 'failsim: assume false'",
    "missing-input": "pass the parameter after '--'",
    "script-error": "correct the error",
    "unfinished": "correct the step that does not complete",
    "unused-suppression": "delete the unused comment",
}
"""The rules that are about more than one line, each with what to do instead."""


class _Comment(NamedTuple):
    """`code`: the text before it on its line, without blanks."""

    line: int
    column: int
    text: str
    code: str


def _split_comments(text: str, shell: str = ANY_SHELL) -> tuple[str, list[_Comment]]:
    """Return the text without comments and the contents of strings, and the comments. Line numbers are kept."""
    syntax = SYNTAX[shell]
    comments = []
    line = 1
    counted_to = 0

    def blank_out(match: re.Match[str]) -> str:
        nonlocal line, counted_to
        breaks = match[0].count("\n")
        if match["comment"] is None:
            # A NUL tells `_find_statement_starts` that the line break is inside a string.
            return "'" + "\0\n" * breaks + "'"

        comment = match[0].lstrip()
        start = match.end() - len(comment)
        line += text.count("\n", counted_to, start)
        counted_to = start
        line_start = text.rfind("\n", 0, start) + 1
        comments.append(_Comment(line, start - line_start + 1, comment, text[line_start:start].strip()))
        return "\n" * breaks

    pattern = f"(?P<comment>{syntax.comment})|{syntax.string}"
    return re.sub(pattern, blank_out, text, flags=re.IGNORECASE | re.MULTILINE), comments


def _find_statement_starts(code: str, shell: str) -> list[int]:
    """For each line, the first line of its statement. Index 0 is unused."""
    syntax = SYNTAX[shell]
    starts = [0, 1]
    open_brackets: list[str] = []
    # The tokens are line breaks and brackets.
    for token in re.finditer(rf"(?P<continued>\0\n|{syntax.continued})|[@$]?[({{]|[)}}\n]", code):
        if token[0].endswith("\n"):
            # `{` and `$(` hold statements of their own; the other brackets continue an expression.
            in_expression = syntax.brackets and open_brackets and open_brackets[-1] in ("(", "@(", "@{")
            starts.append(starts[-1] if token["continued"] or in_expression else len(starts))
        elif token[0] in ")}":
            del open_brackets[-1:]
        else:
            open_brackets.append(token[0])
    return starts


def _find_line_below(comment: _Comment, lines: list[str], comments: list[_Comment]) -> int:
    """The first line below a comment that is not one of these comments too."""
    last_lines = {other.line: other.line + other.text.count("\n") for other in comments}
    line = last_lines[comment.line] + 1
    while line in last_lines and not lines[line - 1].strip():
        line = last_lines[line] + 1
    return line


def _find_markers(marker: re.Pattern[str], text: str) -> Iterator[tuple[int, re.Match[str]]]:
    """Yield each comment that matches, after the line that it applies to: its own if that has code, else the next."""
    if not marker.search(text):
        return
    code, comments = _split_comments(text)
    lines = code.split("\n")
    for comment in comments:
        if match := marker.match(comment.text):
            yield comment.line if comment.code else _find_line_below(comment, lines, comments), match


@lru_cache(64)
def find_harmless_markers(text: str) -> frozenset[int]:
    """The lines that have a `failsim: harmless` comment on them, or alone on the line above."""
    return frozenset(line for line, _ in _find_markers(_HARMLESS, text))


@lru_cache(64)
def find_harmless_blocks(text: str) -> frozenset[int]:
    """The lines from `failsim: begin harmless` to `end harmless`, and of each block with a `harmless` comment."""
    if "failsim" not in text.lower():
        return frozenset()

    covered: set[int] = set()
    _, comments = _split_comments(text)
    bounds = [(comment.line, match["begins"]) for comment in comments if (match := _RANGE.match(comment.text))]
    for (first, begins), (last, _) in pairwise(bounds):
        if begins:
            covered.update(range(first, last))

    # A marked line covers the block that it opens, with any `else`, `catch` or `finally` that follows.
    code, _ = _split_comments(text, "powershell")
    lines = code.split("\n")
    for first in find_harmless_markers(text):
        depth = 0
        for number, line in enumerate(lines[first - 1 :], first):
            if not depth and number > first and line.strip() and not _CONTINUES_BLOCK.match(line):
                break
            if not _PRINTS.match(line):
                depth += sum(map(line.count, "({")) - sum(map(line.count, ")}"))
            if depth <= 0:  # a block that is never closed covers nothing
                covered.update(range(first, number + 1))
            if depth < 0:
                break
    return frozenset(covered)


@lru_cache(64)
def find_declared_keys(text: str) -> Mapping[int, tuple[Target, ...]]:
    """The keys for each line that has `failsim: writes` comments on it, or alone on the lines above."""
    keys: dict[int, tuple[Target, ...]] = {}
    for line, match in _find_markers(_WRITES, text):
        with suppress(CommandError):  # `_check_declarations` reports it
            keys[line] = (*keys.get(line, ()), parse_declared_key(match["key"]))
    return keys


def parse_declared_key(text: str) -> Target:
    r"""Parse a key that is written as `HKLM\SOFTWARE\X`, `HKLM:\SOFTWARE\X` or `SOFTWARE\X`. Raises CommandError."""
    # Bring all three spellings to the first.
    key = re.sub(r"(?i)\A(?:HKLM:\\?|(?=(?:SOFTWARE|SYSTEM)\\))", r"HKLM\\", text.strip().strip("'\""))
    if not re.fullmatch_nocase(r"\w+:?\\(?:SOFTWARE|SYSTEM)\\[^*?%]+", key):
        raise CommandError(r"expected one key below HKLM\SOFTWARE or HKLM\SYSTEM, such as HKLM\SOFTWARE\Contoso")
    # `KEY (the new port)` or `KEY # why`, but not `KEY (x86)`
    if re.search(r"\s(?:\([^\\]*\s[^\\]*\)|(?:#|--|//)\s[^\\]*)\Z", key):
        raise CommandError("the key seems to end with an explanation; put that in a comment of its own")
    return parse_target(Word(key, 0), 64)


def _check_declarations(text: str, file: str) -> None:
    """Raise ScenarioError for an invalid `failsim: writes` comment, or for a `begin` or `end` without its partner."""
    if "failsim" not in text.lower():
        return

    open_range = None
    _, comments = _split_comments(text)
    for comment in comments:
        if writes := _WRITES.match(comment.text):
            try:
                parse_declared_key(writes["key"])
            except CommandError as error:
                raise ScenarioError(file, comment.line, comment.column, f"'failsim: writes': {error.problem}") from None
        elif bound := _RANGE.match(comment.text):
            if bool(open_range) == bool(bound["begins"]):  # a second `begin`, or an `end` without one
                raise ScenarioError(file, comment.line, comment.column, _UNPAIRED)
            open_range = comment if bound["begins"] else None

    if open_range:
        raise ScenarioError(file, open_range.line, open_range.column, _UNPAIRED)


@lru_cache(64)
def find_assumed_answers(text: str) -> Mapping[int, bool]:
    """The answer for each line that has a `failsim: assume` comment on it, or alone on the line above."""
    answers = {}
    for line, match in _find_markers(_ASSUME, text):
        answer = match["answer"].lower()
        if answer in _ANSWERS:
            answers[line] = answer == "true"
    return answers


_ANSWERS = ("true", "false")


def find_suppressions(text: str, shell: str, file: str, files: Mapping[str, bytes]) -> tuple[Suppression, ...]:
    """The suppressions in a procedure and in the scripts among its `files`. Raises ScenarioError."""
    suppressions = list(_read_suppressions(text, shell, file, ""))
    folder = re.sub(r"[^\\/]*\Z", "", file)
    for name, data in files.items():
        if language := SHELL_OF_SUFFIX.get(name.rpartition(".")[2]):
            suppressions += _read_suppressions(decode(data).text, language, folder + name, name)
    return tuple(suppressions)


def _read_suppressions(text: str, shell: str, file: str, called: str) -> Iterator[Suppression]:
    """Yield the suppressions of one file, and reject its invalid comments. `called`: its name among the `files`."""
    _check_declarations(text, file)
    if not (_IGNORE.search(text) or _ASSUME.search(text)):
        return

    code, comments = _split_comments(text, shell)
    starts = _find_statement_starts(code, shell)
    lines = code.split("\n")
    for comment in comments:
        assume = _ASSUME.match(comment.text)
        if assume and assume["answer"].lower() not in _ANSWERS:
            problem = "'failsim: assume' needs an answer; write 'failsim: assume true' or 'failsim: assume false'"
            raise ScenarioError(file, comment.line, comment.column, problem)
        ignore = _IGNORE.match(comment.text)
        if not ignore:
            continue

        reason = re.sub(r"#>.*|\*/.*|-->.*", "", ignore["reason"]).strip().lstrip(":-– \t")
        ids = [rule.strip().lower() for rule in (ignore["ids"] or "").split(",")]
        if problem := _explain_invalid_suppression(ids, reason):
            raise ScenarioError(file, comment.line, comment.column, problem)

        has_code = comment.code or lines[comment.line - 1].strip()
        target = comment.line if has_code else _find_line_below(comment, lines, comments)
        # The lines of the target's statement. The target is past the end if the comment is the last line.
        statement = [line for line, start in enumerate(starts) if start in starts[target : target + 1]] or [target]
        for rule in distinct(ids):
            yield Suppression(called, comment.line, statement[0], statement[-1], rule, reason)


def _explain_invalid_suppression(ids: list[str], reason: str) -> str:
    """Return the error message for an invalid suppression; empty if it is valid."""
    from failsim.rules import RULES  # noqa: PLC0415 - only for a script with suppressions

    for rule in ids:
        if not rule:
            return "'failsim: ignore' needs a rule id; write 'failsim: ignore[offline-edit] reason'"
        if rule in NOT_SUPPRESSIBLE:
            return f"'{rule}' cannot be suppressed; {NOT_SUPPRESSIBLE[rule]} instead"
        if rule not in RULES:
            listed = suggest_closest(rule, RULES) or "; use the id in the finding's parentheses"
            return f"unknown rule id '{rule[:60]}'{listed}"
    if not re.search(r"\w", reason):
        return "the suppression has no reason; after ']', write why the finding is acceptable"
    return ""


def without_suppressions(text: str) -> str:
    """Pasted text with empty comments in place of its suppressions, so that no reason is read as a step."""
    if not _IGNORE.search(text):
        return text
    lines = text.split("\n")
    _, comments = _split_comments(text)
    for comment in comments:
        if _IGNORE.match(comment.text):
            lines[comment.line - 1] = lines[comment.line - 1][: comment.column - 1].rstrip(" \t&") or "REM"
    return "\n".join(lines)
