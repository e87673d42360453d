"""The text that may surround pasted commands: list numbers, code fences, comments and headings that name a node."""

from failsim.syntax import lazy_re as re

FENCE = re.compile(r"\s*(?:```+|~~~+)\s*(?P<language>[\w+-]*)\s*\Z")
"""A line that opens or closes a code block."""

LIST_MARKER = re.compile_nocase(
    r"(?P<before>\s*(?:step\s+(?=\d))?)"
    r"(?:(?P<number>\d{1,3}(?:\.\d{1,2}){1,2}|\d{1,3}(?=[.):])|[a-h](?=[.)]))[.):]?|[-*\u2022](?: \[[ x]\])?)"
    r"(?:\s+|\Z)"
)
"""`1.`, `2.1`, `Step 3:`, `a)`, a bullet or a check box, with the spaces around it."""

COMMENT = re.compile_nocase(r"(?:@?rem(?![\w-])|::|#(?!requires\s)|//(?!\S*/)|<!--.*-->\Z)")
"""The start of a comment in any shell, or in Markdown. `//server/share` is a path."""

HEADING = re.compile_nocase(r"on\s+(?P<node>[\w.-]+)\s*:(?:\s+|\Z)")
"""`On NODE2:`, which selects the node for the commands that follow."""

OWNER_HEADING = re.compile_nocase(r"on the node that owns (?P<role>.+):")
"""The heading that a result suggests for commands that need the owner node."""

_COMMENT_START = r"(?:\A|(?<=[\s&]))(?:#++|//|::|<!--|rem\s)[\s=*-]*+(?:(?:step\s+)?\d+[.):]\s+)?"
_ON = r"(?:(?:run\s+(?:(?:this|these|the\s+following)\s+)?(?:commands?\s+)?)?on|log\s*[io]n\s+to)\s+"

NODE_COMMENT = re.compile_nocase(
    rf"{_COMMENT_START}(?:{_ON})?(?P<node>\w[\w-]*+)(?:\.[\w-]+)*+(?:\s+\([\w ]+\))?(?:,\s+run)?[\s:.=*#>-]*\Z"
)
"""A comment that is only a name, such as `# on NODE2 (passive)`. If that is a node, it selects the node too."""

PLACE_COMMENT = re.compile_nocase(
    rf"(?!//){_COMMENT_START}{_ON}(?:(?P<vague>the\s+(?:passive|standby|other)|[a-z][\w-]*\d)\b|(?P<node>[\w-]+))"
)
"""A comment that begins like a `NODE_COMMENT`, such as `# On the passive node`. `vague`: it surely means a computer."""

_CODE_SPAN = re.compile(r"(\s*)`([^`]+)`\s*")
_BLOCK_COMMENT = re.compile(r"(?ms)^[ \t]*<#.*?#>")


def is_markdown(lines: list[str]) -> bool:
    """Whether `#` outside a code block starts a heading, and not a comment."""
    has_sections = any(line.startswith("## ") for line in lines) and any(map(LIST_MARKER.match, lines))
    return has_sections or any(map(FENCE.match, lines))


def get_list_marker(line: str) -> str:
    marker = LIST_MARKER.match(line)
    return marker[0] if marker else ""


def blank_start(line: str, length: int) -> str:
    """Replace the start of a line with spaces, so that the rest keeps its columns."""
    return " " * length + line[length:]


def blank_markup(line: str) -> str:
    """Replace a line's list marker, and backticks around all of the rest, with spaces."""
    line = blank_start(line, len(get_list_marker(line)))
    span = _CODE_SPAN.fullmatch(line)
    return f"{span[1]} {span[2]}" if span else line


def blank_block_comments(text: str) -> str:
    return _BLOCK_COMMENT.sub(lambda comment: re.sub(r".", " ", comment[0]), text)
