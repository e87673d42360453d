"""Normalization of mail, wiki and HTML markup into plain lines."""

import csv
from html import unescape
from itertools import pairwise

from failsim.scripts.tickets.document.limits import MAX_LINE_LENGTH, collapse_padding
from failsim.scripts.tickets.document.outline import FENCE
from failsim.scripts.tickets.items import starts_with_command
from failsim.syntax import lazy_re as re

_LINE_BREAK = re.compile(r"\r\n|\r|\n")
_TAGS = re.compile_nocase(r"</?(?:p|div|span|pre|code|br|li|ul|ol|h[1-6]|b|strong|em|i|table|tbody|thead)\b[^<>]*>")
_STRUCK = re.compile(r"~~(?!~)[^~]+~~(?!~)")
_WIKI = re.compile(r"'''|^h[1-6]\.\s|\{\{[^{}\n]+\}\}|^\s*\{(?:code|noformat)\b", re.MULTILINE)


_ITEM = r"\s*(?:(?:[-*+\u2022]|\d{1,3}[.):])\s+)?"
_COMMENT = re.compile_nocase(rf"{_ITEM}(?://(?!\S*/)|rem\b|<!--.*-->\s*\Z|#(?=[A-Za-z]))")
"""A comment such as `// Tom has done so already`, possibly after a step number."""

_HASH = re.compile(rf"{_ITEM}#\s+(?P<rest>\S.*)")


# A comment sign, words such as `now run this on`, and then a name with a digit or `the passive node`.
NODE_COMMENT = re.compile_nocase(
    rf"{_ITEM}(?://|::|rem\b|<!--|[#=]+)\s*(?:(?:now|then|please|run|type|execute|do|this|these|the|following|commands?"
    r"|log|connect|rdp|on|at|to|node|server|host)\W+)*"
    r"(?P<node>[A-Za-z][\w-]*\d[\w-]*|(?<=\bon the )(?:passive|standby|active)\s+(?:node|server))"
    r"(?:\W+(?:only|please))?\W*"
)
"""A comment that names the node for the commands below it: `## DB2`, `rem on DB2`."""


def find_overlong_lines(text: str) -> dict[int, str]:
    """Return the beginning of each line that is too long to analyze, by its number from 0."""
    return {
        at: f"{line.strip()[:60]} ..." for at, line in enumerate(_LINE_BREAK.split(text)) if len(line) > MAX_LINE_LENGTH
    }


def strip_markup(text: str) -> list[str]:
    """Return the lines without mail quoting, and with wiki markup converted to Markdown.

    Comments and `overlong` lines become empty lines.
    """
    lines = ["" if len(line) > MAX_LINE_LENGTH else collapse_padding(line) for line in _LINE_BREAK.split(text)]
    text = "\n".join(lines)
    lines = _normalize_tables(_blank_comments(lines))
    if _TAGS.search(text):
        lines = [unescape(_TAGS.sub(" ", line)) for line in lines]
    if _WIKI.search(text):
        lines = [_convert_wiki_markup(line) for line in lines]
    lines = [_STRUCK.sub(" ", line) for line in lines]
    return [re.sub(r"\A\s*(?:>\s+)+", lambda quote: " " * len(quote[0]), line) for line in lines]


def _blank_comments(lines: list[str]) -> list[str]:
    """Blank out comments, except in code blocks. One that names a node becomes `On NODE:`."""
    has_hash_comments = _has_hash_comments(lines)
    result = []
    fenced = False
    for line in lines:
        if fenced:
            result.append(line)
        elif location := NODE_COMMENT.fullmatch(line):
            result.append(f"On {location['node']}:")
        elif _COMMENT.match(line) or (has_hash_comments and _HASH.match(line)):
            result.append("")
        else:
            result.append(line)
        if FENCE.match(line):
            fenced = not fenced
    return result


def _has_hash_comments(lines: list[str]) -> bool:
    """Return whether `# ...` marks comments in this text, rather than headings or list items."""
    hashes = [_HASH.match(line) for line in lines if line.strip()]
    is_list = any(one and other for one, other in pairwise(hashes))
    has_headings = any(hashes[:1]) or any(re.match(r"\s*##+\s", line) for line in lines)
    marks_command = any(match and starts_with_command(match["rest"]) for match in hashes)
    return not (is_list or has_headings or marks_command)


_MIN_COLUMNS = 3
"""Minimum columns in a semicolon-separated table."""


def _convert_csv(lines: list[str]) -> list[str]:
    """Convert a semicolon-separated spreadsheet export to a Markdown table."""
    rows = [next(csv.reader([line], delimiter=";"), []) for line in lines if line.strip()]
    if len(rows) < 2 or len(rows[0]) < _MIN_COLUMNS or {len(row) for row in rows} != {len(rows[0])}:
        return lines
    if any(map(starts_with_command, rows[0])) or any(cell.startswith(" ") for cell in rows[0]):
        return lines
    cells = (next(csv.reader([line], delimiter=";"), []) for line in lines)
    return [f"| {' | '.join(map(str.strip, row))} |" if row else "" for row in cells]


def _normalize_tables(lines: list[str]) -> list[str]:
    """Add the outer `|` to table rows that lack it."""
    lines = _convert_csv(lines)
    # `--- | ---`, below the header row
    rules = [at for at, line in enumerate(lines) if re.fullmatch(r"\s*:?-{2,}:?\s*(?:\|\s*:?-{2,}:?\s*)+", line)]
    for rule in rules:
        for at in range(max(rule - 1, 0), len(lines)):
            if "|" in lines[at]:
                lines[at] = f"| {lines[at].strip()} |"
            elif at > rule:
                break
    return lines


def _convert_wiki_markup(line: str) -> str:
    """Convert Jira and Confluence markup (`# step`, `{{command}}`, `{code}`) and MediaWiki bold to Markdown."""
    if re.match(r"\s*\{(?:code|noformat)\b[^}]*\}\s*\Z", line):
        return "```"
    line = re.sub(r"\A\s*[#*]+\s+(?=\S)", "- ", line)
    return re.sub(r"\{\{(.+?)\}\}", r"`\1`", line).replace("'''", "**").replace("''", "")


def split_table_row(line: str) -> list[str]:
    """Return the cells of a table row; empty if the line is not one."""
    line = line.strip()
    if (line.startswith("|") and line.endswith("|") and len(line) > 2) or line.count("\t") > 1:
        return [_unwrap_cell(cell.strip()) for cell in re.split(r"\s*\|\s*|\t+", line.strip("|"))]

    # Columns that are only aligned with spaces count if the last one is a command.
    columns = re.split(r"\s{2,}", line)
    return columns if len(columns) > 1 and starts_with_command(columns[-1]) and not starts_with_command(line) else []


def _unwrap_cell(cell: str) -> str:
    """Strip code or bold markup that wraps a whole cell."""
    wrapped = re.fullmatch(r"(\*{1,2}|`+)\s*(.*?)\s*\1", cell)
    if wrapped is None:
        return cell
    marker, content = wrapped.groups()
    return cell if marker[0] in content else content  # `*a* or *b*` has two spans
