"""YAML writer in the style of the scenario library: short values on one line, steps in block style.

Invariant: `failsim.syntax.yaml_document` reads the output back as equal data (in YAML 1.2, `on` is a string).
"""

import json
import textwrap
from collections.abc import Iterator

from failsim.files.text import collapse_spaces
from failsim.json_types import JsonObject
from failsim.syntax import lazy_re as re
from failsim.syntax.yaml_pasted import CURLY_QUOTES

WIDTH = 120
BLOCK_STYLE = {
    ("cluster",),
    ("cluster", "groups"),
    ("cluster", "groups", "*"),
    ("cluster", "groups", "*", "resources"),
    ("cluster", "roles"),
    ("cluster", "roles", "*"),
    ("cluster", "roles", "*", "resources"),
    ("registry",),
    ("steps",),
    ("steps", "*"),
    ("may",),
    ("failure_rates",),
    ("choices",),
    ("expect",),
}
"""Paths that are never written on one line. `*` matches any key or list entry."""

Path = tuple[str, ...]

_MARKS = r"-A-Za-z0-9_+.\\/()*'\",$%=@~<>;?|"
_BEYOND = r"[^\0-\xa0\U00010000-\U0010ffff]"
"""U+00A1 to U+FFFF as a negated class, because compiling it as a range takes 5% of the startup time."""
# A string that needs no quotes, such as `HKLM\SOFTWARE\App`
_PLAIN = re.compile(rf"(?![{CURLY_QUOTES}])(?:[A-Za-z0-9_+.\\/]|{_BEYOND})(?:[{_MARKS} :]|{_BEYOND})*+(?<![ :])\Z")
# What YAML would read as a number, a Boolean or null: `12`, `0x1F`, `1e3`, `true`, `~`
_NOT_A_STRING = re.compile(
    r"([-+]?[0-9]+|0[xX][0-9a-fA-F]+|0o[0-7]+|[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?"
    r"|true|True|TRUE|false|False|FALSE|null|Null|NULL|~|)\Z"
)


def write(document: JsonObject) -> str:
    return "\n".join(_format_map(document, ())) + "\n"


def _format_map(entries: JsonObject, path: Path) -> Iterator[str]:
    pad = "  " * len(path)
    for key, value in entries.items():
        head = f"{pad}{_format_scalar(key)}:"
        below = _extend_path(path, key)
        if key == "about" and not path and isinstance(value, str):
            yield f"{head} >"
            yield from _fold(value)
        elif isinstance(value, str) and _fits_block_scalar(value):
            yield f"{head} |2{_choose_chomping(value)}"
            yield from (f"{pad}  {row}" if row else "" for row in value.removesuffix("\n").split("\n"))
        elif not isinstance(value, dict | list):
            yield f"{head} {_format_scalar(value)}"
        elif not value:
            yield f"{head} {_format_flow(value)}"
        elif below not in BLOCK_STYLE and len(line := f"{head} {_format_flow(value)}") <= WIDTH:
            yield line
        else:
            yield head
            yield from _format_map(value, below) if isinstance(value, dict) else _format_list(value, below)


def _choose_chomping(text: str) -> str:
    """Return the indicator with which a block scalar keeps the text's final line breaks: none, one or several."""
    if text.endswith("\n\n"):
        return "+"
    return "" if text.endswith("\n") else "-"


def _fits_block_scalar(text: str) -> bool:
    """Return whether a multi-line string can be written as a literal block scalar."""
    return text.strip("\n") != "" and "\n" in text and text.replace("\n", "").replace("\t", "").isprintable()


def _extend_path(path: Path, key: str) -> Path:
    """Return the child path, with the key itself if BLOCK_STYLE lists it and `*` otherwise."""
    return (*path, key) if (*path, key) in BLOCK_STYLE else (*path, "*")


def _format_list(entries: list[object], path: Path) -> Iterator[str]:
    pad = "  " * len(path)
    for entry in entries:
        if (
            isinstance(entry, dict)
            and entry
            and ((*path, "*") in BLOCK_STYLE or len(f"{pad}- {_format_flow(entry)}") > WIDTH)
        ):
            first, *others = _format_map(entry, (*path, "*"))
            yield f"{pad}- {first.lstrip()}"
            yield from others
        else:
            yield f"{pad}- {_format_flow(entry)}"


def _format_flow(value: object) -> str:
    """Format a value on one line: `{a: 1}`, `[a, b]`."""
    if isinstance(value, dict):
        return (
            "{"
            + ", ".join(f"{_format_scalar(key, flow=True)}: {_format_flow(item)}" for key, item in value.items())
            + "}"
        )
    if isinstance(value, list):
        return "[" + ", ".join(_quote(item) if "\\" in str(item) else _format_flow(item) for item in value) + "]"
    return _format_scalar(value, flow=True)


def _format_scalar(value: object, *, flow: bool = False) -> str:
    if value is None:
        return "null"
    if not isinstance(value, str):
        return json.dumps(value)
    if not value.isprintable():
        return '"' + "".join(map(_escape, value)) + '"'
    if not _PLAIN.match(value) or _NOT_A_STRING.match(value) or ": " in value or (flow and "," in value):
        return _quote(value)
    return value


def _escape(char: str) -> str:
    if char in '"\\':
        return f"\\{char}"
    return char if char.isprintable() else f"\\U{ord(char):08x}"


def _quote(value: object) -> str:
    return (
        "'" + value.replace("'", "''") + "'" if isinstance(value, str) and value.isprintable() else _format_flow(value)
    )


def _fold(text: str) -> list[str]:
    lines = textwrap.wrap(collapse_spaces(text), WIDTH - 2, break_long_words=False, break_on_hyphens=False)
    return [f"  {line}" for line in lines or [""]]
