"""Outline tree of a procedure: nested sections, steps, tables, code blocks and statements.

An item is a unit that a person would move: a step with its body, a command with its comment, error check and output,
a code block with its introduction, or `if` with its `else`.

`--fix` moves and wraps whole items, and the ticket reader asks where a section or an introduced block ends.
`_outline_code` splits a script, and `_outline_prose` a text. Each calls a `_scan_` function for the item that starts
at a line, which calls them again for its nested blocks. The scan goes by markup, indentation and brackets.

Lines count from 0, and a range excludes its end (`after`, `end`, `limit`). `limit` is the end of the enclosing block.

Invariant: the items of a block are consecutive and share no line; only blank lines separate them.
"""

from collections.abc import Collection, Sequence

from msgspec.structs import replace

from failsim.commands.hints import PROMPT
from failsim.files.text import measure_indent
from failsim.json_types import Frozen
from failsim.syntax import lazy_re as re

FENCE = re.compile(r"\s*(?:>\s*)?(```+|~~~+)\s*([\w+-]*)")
"""A line that opens or closes a code block, and its language tag: ```powershell or ~~~."""

# The lines of the pattern, any of which may follow another, as in `- [ ] `:
#   `1.`, `2.1`, `Step 3:`
#   `a)`, but not the initial in `J. Smith, DBA`
#   `o` before a capital (a bullet pasted from Word), other bullets, and `[x]`
#   `[22:05]`, `at 10:30 pm,`
STEP_MARKER = re.compile_nocase(
    r"""\s*(?:>\s+)*(?:
        (?:step\s+)?\d{1,3}(?:\.\d{1,2}){0,3}[.):]?\s+(?=\S)
        | (?!(?-i:[A-Z]\.\s[A-Z][a-z]+(?:,|\s*\Z)))[a-z][.)]\s+
        | (?-i:o\s+(?=[A-Z])) | [-*+\u2022\u2013\u25aa]\s+ | \[[ x]?\]\s+
        | \[\d{1,2}:\d{2}(?::\d{2})?\]\s+ | (?:at\s+)?\d{1,2}:\d{2}(?::\d{2})?(?:\s*(?:h|am|pm|uhr)\b)?,?\s+(?:-\s+)?
    )+""",
    re.VERBOSE,
)
"""The prefix of a step: a number, bullet, checkbox or time of day."""

# `## Steps`, `h2. Steps`, `== Steps ==`, `STEPS`, `**Steps**`. Group 6 is the opening `**` or `__`.
_HEADING = re.compile(
    r"(?P<hashes>#{1,6})\s+\S|h(?P<level>[1-6])\.\s|(?P<equals>={2,6})[^=]+=+\Z"
    r"|(?P<capitals>[A-Z][A-Z0-9 &/-]{3,}\Z)|(?P<bold>(\*\*|__)\S.*\6:?\s*\Z)"
)
# `=====` or `-----` below a heading
_UNDERLINE = re.compile(r"([-=~*])\1{2,}\s*\Z")
UNDERLINED = {"=": 7, "-": 8, "~": 8, "*": 8}
"""The level of an underlined heading. Numbered levels are 1 to 6, and a lower number ranks higher."""

_CAPITALS_LEVEL = 9
_BOLD_LEVEL = 10

# `--fix` renumbers steps with the next three patterns. Group 2 is the mark to replace, and group 1 the text before it.
# A number is `2.1` before a space, or `3`, `b` or `iv` before `.`, `)`, `:`, `|` or ` - `. So `3 nodes` has none.
NUMBER = re.compile_nocase(
    r"(\s*(?:>\s*)*(?:#{1,6}\s+)?(?:\*\*|__)?(?:\|\s*)?(?:[-*]\s+)?(?:step\s+)?)"
    r"(\d{1,3}(?:\.\d{1,2})+(?=[.):]?\s)|(?:\d{1,3}|[a-h]|[ivx]{1,4})(?=[.):](?:\s|\Z)|\s*\||\s+[-\u2013]\s))"
)
"""A step's prefix and its number: `## Step ` and `3`."""

# A time near the start of a line, unless it is in code or a path: `Sunday 22:05`.
TIME = re.compile(r"([^`\\]{0,24}?)(?<![\d:])(\d{1,2}:\d{2})(?![\d:])")
# `First,`, `- Then`
ORDER = re.compile(r"(\W{0,8})(First(?:ly)?|Then|Next|After that|Finally|Lastly)(?=,?\s)")

# A table row: `| DB1 | stop |` or `1 | DB1 | stop`.
_ROW = re.compile(r"\s*\|.*\||[^`|]*[^`|\s]\s*\|\s.*\|")
_REG_FILE_LINE = re.compile(r"\s*(?:Windows Registry Editor|REGEDIT4|\[-?HKEY_|\"[^\"]+\"\s*=|@\s*=)")
"""A line of a .reg file."""

# A horizontal rule, or the line below a table's header: `-----`, `|---|---|`.
_RULE = re.compile(r"[\s|:]*(?:[-=~*_]{3,}[\s|:+]*)+\Z")
_COLUMNS = re.compile(r"\s*-{2,}(?:\s+-{2,})*\s*\Z")
"""The dashes that PowerShell prints below column headers."""

# `Run this:` or `**Run this:**`, and a line without final punctuation.
_ENDS_IN_COLON = re.compile(r".*:\W*\Z")
_ENDS_IN_WORD = re.compile(r".*\w\Z")
# The start of a statement: `$key = ...`, `Stop-Service x`, `reg add ...`, `if (...`.
_CODE = re.compile(
    r"\s*(?:\$\w|[A-Z][a-z]+-[A-Z]\w+(?:\s|\Z)|(?:reg|cluster|sc|net)(?:\.exe)?\s|(?:if|foreach|for|try|while)\s*[({])"
)
_ENDS = re.compile(r"[.:;!?)]\W*\Z|\breg(?:\.exe)?\s+\w+\s+\W*HK|\b[A-Z][a-z]+-[A-Z]\w+\s|\bcluster(?:\.exe)?\s.*/")
"""The end of a sentence, or a command; neither continues on the next line."""

# A progress message, whose first word ends in -ing: `Write-Host "Stopping the relay"`.
PRINTS = re.compile_nocase(r"\s*(?:echo|Write-(?:Host|Output|Verbose))\s+[\"']?\w+ing\b")
_COMMENT = re.compile_nocase(rf"\s*(?:#(?!requires|region|endregion)|rem\b|::)|{PRINTS.pattern}")
"""A comment or a progress message. It describes the next line, which `#requires` and `#region` do not."""

_CHAIN_STARTS = re.compile_nocase(r"\s*(?:\}\s*)?(if|else|elseif|try|catch|do)\b", re.ASCII)
_CHAIN_CONTINUES = {
    **dict.fromkeys(("if", "elseif", "else"), "else|elseif"),
    **dict.fromkeys(("try", "catch"), "catch|finally"),
    "do": "while|until",
}
"""For the keyword that starts a statement, the keywords that continue it on a later line."""

_LOOP_CONDITION = re.compile_nocase(r"(?:\A|\})\s*(?:while|until)\b")
"""The end of a `do` loop: `} while ($busy)`."""

_ERROR_CHECK = re.compile_nocase(
    r"\s*(?:if\s+(?:not\s+)?errorlevel\b|if\s+(?:not\s+)?[\"']?[%!]errorlevel[%!]|if\s*\(\s*(?:\$LASTEXITCODE\b|-not\s+\$\?|!\s*\$\?))"
)
"""An error check for the previous command: `if errorlevel 1`, `if ($LASTEXITCODE -ne 0)`, `if (-not $?)`."""

# `Then do the same on DB2`, `Repeat this`
_SAME = re.compile_nocase(
    r"(?:and\s+|then\s+)*(?:(?:do\s+)?the\s+same|same|ditto|likewise|repeat\s+(?:this|it|that))\b"
)
# `Wait 30 seconds`, `Once it is offline`, `When Spooler is online`
_WAITS = re.compile_nocase(
    r"(?:then\s+|and\s+)*(?:wait\b|(?:when|once|after|as\s+soon\s+as)\s+(?:it|he|she|this|that|they|\S+\s+is)\b)"
)
# `While it is offline`, `During the outage`
_DURING = re.compile_nocase(r"(?:then\s+|and\s+)*(?:while|as\s+long\s+as|during)\b")

_REFERS = {"waits": _WAITS, "same": _SAME, "stays": _DURING}
"""Openings of a step that depends on the previous one, by the field of `OutlineItem` that they set."""

OutlineBlock = tuple["OutlineItem", ...]


class OutlineItem(Frozen):
    """The lines from `first` up to `after` (0-based, exclusive), and their nested blocks.

    `waits`: it waits for the previous item. `same`: it repeats that item elsewhere, and is meaningless without it.
    `stays`: it states when it must run.
    """

    first: int
    after: int
    blocks: tuple[OutlineBlock, ...] = ()
    waits: bool = False
    same: bool = False
    stays: bool = False

    def has(self, line: int) -> bool:
        return self.first <= line < self.after


def heading_level(lines: Sequence[str], at: int) -> int:
    """Return a line's heading level, or 0. Bold and all-caps headings rank lowest."""
    underline = _UNDERLINE.match(lines[at + 1]) if at + 1 < len(lines) and re.match(r"\s*\w", lines[at]) else None
    if underline is not None:
        return UNDERLINED[underline[1]]

    heading = _HEADING.match(lines[at].strip())
    if heading is None:
        return 0
    if signs := heading["hashes"] or heading["equals"]:
        return len(signs)
    if heading["level"]:
        return int(heading["level"])
    return _CAPITALS_LEVEL if heading["capitals"] else _BOLD_LEVEL


def outline(lines: Sequence[str], *, prose: bool) -> OutlineBlock:
    """Return the top-level items of a script, or of a text with prose."""
    return (_outline_prose if prose else _outline_code)(lines, 0, len(lines))


def enclosing_block(block: OutlineBlock, numbers: Collection[int]) -> OutlineBlock:
    """Return the smallest block that contains all of these lines."""
    for part in block:
        for inner in part.blocks:
            if all(any(item.has(number) for item in inner) for number in numbers):
                return enclosing_block(inner, numbers)
    return block


def enclosing_items(block: OutlineBlock, line: int) -> list[OutlineItem]:
    """Return the items that contain a line, outermost first."""
    for part in block:
        if part.has(line):
            return [part, *(deeper for inner in part.blocks for deeper in enclosing_items(inner, line))]
    return []


# --- scripts ----------------------------------------------------------------------------------------------------


def _outline_code(lines: Sequence[str], first: int, after: int) -> OutlineBlock:
    """Return the statements between two lines, each with the comments directly above it."""
    items: list[OutlineItem] = []
    commented = []  # for each item with a comment: its index, and the first line of its statement
    at = first
    while at < after:
        start = at
        while at < after and _COMMENT.match(strip_prompt(lines[at])):
            at += 1
        if at == after or not lines[at].strip():  # no statement follows
            if at > start:
                items.append(OutlineItem(start, at))
            at += 1
            continue

        if at > start:
            commented.append((len(items), at))
        at, blocks = _scan_statement(lines, at, after)
        items.append(OutlineItem(start, at, blocks))

    # A block's only comment covers everything that follows if it is at the top, or is a progress message.
    # It then becomes an item of its own, so that it stays in place when the first statement moves.
    if len(commented) == 1:
        index, statement = commented[0]
        item = items[index]
        if index == 0 or PRINTS.match(strip_prompt(lines[item.first])):
            items[index : index + 1] = OutlineItem(item.first, statement), replace(item, first=statement)
    return tuple(items)


def strip_prompt(line: str) -> str:
    """Strip the prompt from a line."""
    prompt = PROMPT.match(line)
    return line if prompt is None else line[prompt.end() :]


def _scan_statement(lines: Sequence[str], first: int, limit: int) -> tuple[int, tuple[OutlineBlock, ...]]:
    """Return the line after a statement, and its nested blocks."""
    depth = 0
    at = first
    block_start = None  # the first line inside the outermost open bracket
    blocks: list[OutlineBlock] = []
    while at < limit:
        lowest, depth = _measure_depth(lines[at], depth)  # `} else {` closes one block and opens another
        if block_start is not None and lowest <= 0:
            blocks.append(_outline_code(lines, block_start, at))
            block_start = None
        if block_start is None and depth > 0:
            block_start = at + 1

        # The statement continues inside brackets, after a continuation character, and at a keyword such as `else`.
        at = _skip_multiline_text(lines, at, limit) + 1
        if depth > 0 or lines[at - 1].rstrip().endswith(("^", " `", "|")):
            continue
        following = _skip_blank_lines(lines, at, limit)
        if following == limit or not _continues_chain(lines[first], lines[at - 1], lines[following]):
            break
        at = following

    # The statement includes its pasted output, or else its error check.
    if PROMPT.match(lines[first]):
        while at < limit and not (PROMPT.match(lines[at]) or FENCE.match(lines[at])):
            # A blank line ends the output, unless a table's header and dashes come next.
            table_follows = at + 2 < limit and _COLUMNS.match(lines[at + 2])
            if not lines[at].strip() and not table_follows:
                break
            at += 1
    elif at < limit and _ERROR_CHECK.match(lines[at]):
        at, check_blocks = _scan_statement(lines, at, limit)
        blocks += check_blocks
    return at, tuple(blocks)


def _continues_chain(first_line: str, last_line: str, following: str) -> bool:
    """Return whether the line `following` continues a statement, as `else` continues `if`."""
    start = _CHAIN_STARTS.match(first_line)
    if start is None:
        return False
    keyword = start[1].lower()
    if keyword == "do" and _LOOP_CONDITION.search(last_line):
        return False  # another `while` starts a new loop
    # The lookahead rules out a sentence: `Finally, start the role`.
    return re.match_nocase(rf"\s*(?:{_CHAIN_CONTINUES[keyword]})\b(?!,|\s+\w)", following) is not None


def _skip_blank_lines(lines: Sequence[str], first: int, limit: int) -> int:
    return next((number for number in range(first, limit) if lines[number].strip()), limit)


def _skip_multiline_text(lines: Sequence[str], at: int, limit: int) -> int:
    """Return the last line of the here-string or block comment that starts at `at`, or else `at`."""
    line = lines[at].rstrip()
    terminator = "#>" if "<#" in line and "#>" not in line else {"@'": "'@", '@"': '"@'}.get(line[-2:])
    return (
        at
        if terminator is None
        else next((number for number in range(at + 1, limit) if terminator in lines[number]), at)
    )


def _measure_depth(line: str, depth: int) -> tuple[int, int]:
    """Return the minimum nesting depth within a line, and the depth after it."""
    lowest = depth
    # Brackets do not count in strings, in comments, or after cmd.exe's escape character `^`.
    for sign in re.sub(r"\"[^\"]*\"|'[^']*'|#.*|\^[(){}]", "", line):
        if sign in "{(":
            depth += 1
        elif sign in "})":
            depth -= 1
        lowest = min(lowest, depth)
    return lowest, max(depth, 0)


# --- sentences --------------------------------------------------------------------------------------------------


def _outline_prose(lines: Sequence[str], first: int, after: int) -> OutlineBlock:
    """Return the items between two lines, marked by how each refers to the one before it."""
    items: list[OutlineItem] = []
    at = first
    while (at := _skip_blank_lines(lines, at, after)) < after:
        opening = re.sub(r"\A[\s\d.):|>*#\[\]x-]+", "", lines[at]).lstrip("(")  # without its number or bullet
        references = {kind: bool(items and pattern.match(opening)) for kind, pattern in _REFERS.items()}
        items.append(replace(_scan_item(lines, at, after), **references))
        at = items[-1].after
    return tuple(items)


def _scan_item(lines: Sequence[str], at: int, limit: int) -> OutlineItem:
    """Return the item that starts at line `at`.

    A line may have several forms, and the first one here decides. So `1. Stop` with an underline is a heading,
    `* | DB1 | stop |` is a row, and `1. Run this:` is a step, whose body contains what it introduces.
    """
    line = lines[at]
    level = heading_level(lines, at)
    if level:
        below = at + 2 if level in UNDERLINED.values() else at + 1
        end = _section_end(lines, below, limit, level)
        return OutlineItem(at, end, (_outline_prose(lines, below, end),))
    if FENCE.match(line):
        return _scan_code_block(lines, at, at, limit)
    if _RULE.match(line):
        return OutlineItem(at, at + 1)
    if _ROW.match(line):
        return OutlineItem(at, _row_end(lines, at, limit))
    if has_step_marker(line):
        end = _step_end(lines, at, limit)
        return OutlineItem(at, end, (_outline_prose(lines, at + 1, end),))

    # Without markup, it is an introduction with its block, a statement, or else a sentence.
    introduced = _scan_introduced_block(lines, at, limit)
    if introduced is not None:
        return introduced
    if PROMPT.match(line) or _CODE.match(line):
        end, blocks = _scan_statement(lines, at, limit)
        return OutlineItem(at, end, blocks)

    end = at + 1
    while end < limit and _is_wrapped_onto(lines, end):
        end += 1
    return OutlineItem(at, end)


def _is_wrapped_onto(lines: Sequence[str], at: int) -> bool:
    """Return whether line `at` continues a long line above it that does not end a sentence."""
    above = lines[at - 1]
    line = lines[at]
    if len(above) <= 60 or _ENDS.search(above) or not line.strip():
        return False
    # A line in capitals or in bold is no heading here: it may be the sentence's last word, such as `NODE1`.
    is_heading = 0 < heading_level(lines, at) < _CAPITALS_LEVEL
    return not (is_heading or has_step_marker(line) or FENCE.match(line) or _ROW.match(line))


def _scan_introduced_block(lines: Sequence[str], at: int, limit: int) -> OutlineItem | None:
    """Return a line that ends in a colon, together with the code block, indented text or lines after it.

    An unfinished sentence before a command counts too: `then on NODE1`.
    """
    following = _skip_blank_lines(lines, at + 1, limit)
    # At most one blank line may separate them. The steps below `Do this:` stay items of the enclosing block.
    if following > at + 2 or following == limit or has_step_marker(lines[following]):
        return None
    if _ENDS.search(lines[at].rstrip(": ")):  # a finished sentence, or a command
        return None

    has_indented_code = measure_indent(lines[following]) > measure_indent(lines[at]) and _CODE.match(lines[following])
    if not (_ENDS_IN_COLON.match(lines[at]) or (has_indented_code and _ENDS_IN_WORD.match(lines[at]))):
        return None
    if FENCE.match(lines[following]):
        return _scan_code_block(lines, at, following, limit)

    # An indented block lasts as long as its indentation. Any other must follow directly, and ends at a blank line.
    indent = measure_indent(lines[at])
    end = following
    if measure_indent(lines[following]) > indent:
        while end < limit and (not lines[end].strip() or measure_indent(lines[end]) > indent):
            end += 1
    elif following == at + 1:
        while end < limit and lines[end].strip():
            end += 1
    else:
        return None
    end = _trim_blank_lines(lines, following, end)
    return OutlineItem(at, end, (_outline_prose(lines, following, end),))


def get_step_marker(line: str) -> str:
    """Return a line's bullet, number or time of day, with the white space around it."""
    marker = STEP_MARKER.match(line)
    return marker[0] if marker else ""


def strip_step_marker(line: str) -> str:
    return line.removeprefix(get_step_marker(line))


def has_step_marker(line: str) -> bool:
    return NUMBER.match(line) is not None or STEP_MARKER.match(line) is not None


def _scan_code_block(lines: Sequence[str], first: int, fence: int, limit: int) -> OutlineItem:
    """Return the code block that opens on line `fence`. `first`: that line, or the one that introduces it."""
    opening = FENCE.match(lines[fence])
    assert opening is not None
    closing = find_closing_fence(lines, fence, opening[1], limit)
    after = closing + 1 if closing < limit else _trim_blank_lines(lines, fence, limit)
    return OutlineItem(first, after, (_outline_code(lines, fence + 1, closing),))


def find_closing_fence(lines: Sequence[str], at: int, sign: str, limit: int) -> int:
    """Return the line that closes the code block that `sign` opens on line `at`, or `limit` if none does."""
    return next((end for end in range(at + 1, limit) if lines[end].lstrip("> \t").startswith(sign)), limit)


def _row_end(lines: Sequence[str], at: int, limit: int) -> int:
    """Return the line after a table row and its continuation rows, whose first cell is empty."""
    cell = 1 if lines[at].lstrip().startswith("|") else 0  # the first cell's index after a split at `|`
    end = at + 1
    while end < limit and "|" in lines[end] and not _RULE.match(lines[end]) and not lines[end].split("|")[cell].strip():
        end += 1
    return end


def _step_end(lines: Sequence[str], at: int, limit: int) -> int:
    """Return the line after a step and its body."""
    indent = measure_indent(lines[at])
    fenced = False
    end = at + 1
    while end < limit:
        line = lines[end]
        if FENCE.match(line):
            fenced = not fenced
        elif not fenced and line.strip():
            # A .reg file has blank lines, which do not end the step that contains it.
            is_new_paragraph = (
                not lines[end - 1].strip() and measure_indent(line) <= indent and not _REG_FILE_LINE.match(line)
            )
            is_next_step = has_step_marker(line) and measure_indent(line) <= indent
            if is_new_paragraph or is_next_step or heading_level(lines, end) or _RULE.match(line):
                break
        end += 1
    return _trim_blank_lines(lines, at + 1, end)


def _section_end(lines: Sequence[str], first: int, limit: int, level: int) -> int:
    """Return the line after a section, which ends at the next heading of the same or a higher rank."""
    fenced = False
    for number in range(first, limit):
        if FENCE.match(lines[number]):
            fenced = not fenced
        elif not fenced and 0 < heading_level(lines, number) <= level:
            return _trim_blank_lines(lines, first, number)
    return _trim_blank_lines(lines, first, limit)


def _trim_blank_lines(lines: Sequence[str], first: int, end: int) -> int:
    """Move `end` back over trailing blank lines."""
    while end > first and not lines[end - 1].strip():
        end -= 1
    return end
