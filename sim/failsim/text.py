r"""Text files as people and Windows save them: one door for their encodings.

`read_text(data)` takes the bytes of a `.reg` file, a script or a runbook and answers with its text and how it was read:
with a byte order mark as that says; without one UTF-16 where every other byte is null, UTF-8 where the bytes are that,
else a Windows code page (ANSI). Nothing in a file says which: it is 1252 unless the caller names another, and
`Text.assumed` tells that somebody should hear of it.

Beware:   cmd.exe reads scripts in the console's code page (`batch_text`), not in the one that Notepad wrote; regedit
          and reg.exe refuse UTF-16 without a mark. What a program makes of a text is the caller's business.
Ctrl-Z:   at the end of a file, where DOS's `copy` and old editors leave it, is no part of the text.
Errors:   `TextError`, with line and column from 1.
"""

from __future__ import annotations

import codecs
import re
from functools import lru_cache

import msgspec

WESTERN = 1252
"""The Windows code page of Western Europe and the Americas."""

UTF_8 = 65001
"""The number of UTF-8 as a code page."""

_MARKS = {codecs.BOM_UTF8: "utf-8", codecs.BOM_UTF16_LE: "utf-16-le", codecs.BOM_UTF16_BE: "utf-16-be"}
_SEVERAL = re.compile(rb"[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}")
_BEYOND_ASCII = re.compile(rb"[\x80-\xff]")
_LINE_END = re.compile(r"\r\n|\n|\r")
_HEAD = 4096
_OF_TWO_BYTES = (932, 936, 949, 950, 1361, UTF_8)
"""Code pages with letters of more than one byte."""


class Text(msgspec.Struct, frozen=True):
    """A file's text, without its mark. `encoding`: a codec's name; `marked`: whether a byte order mark said it."""

    text: str
    encoding: str
    marked: bool = False

    @property
    def assumed(self) -> bool:
        """Whether letters were read by a code page that nothing in the file names."""
        return self.encoding.startswith("cp")


class TextError(ValueError):
    """Bytes that are no text: where, what is wrong, what would be right."""

    def __init__(self, line: int, column: int, problem: str) -> None:
        super().__init__(line, column, problem)
        self.line = line
        self.column = column
        self.problem = problem

    def __str__(self) -> str:
        return f"{self.line}:{self.column}: {self.problem}"


def read_text(data: bytes, code_page: int = WESTERN) -> Text:
    """The text of a file in any of the encodings that Windows' programs write. Raises TextError."""
    for mark, encoding in _MARKS.items():
        if data.startswith(mark):
            return Text(_ended(_strict(data[len(mark) :], encoding)), encoding, marked=True)
    unmarked = _unmarked(data[:_HEAD])
    if unmarked is not None:
        return Text(_ended(_strict(data, unmarked)), unmarked)
    try:
        return Text(_ended(data.decode("utf-8")), "utf-8")
    except UnicodeDecodeError:
        whole = _SEVERAL.findall(data)
        if len(whole) > len(_BEYOND_ASCII.findall(data)) - sum(map(len, whole)):
            _strict(data, "utf-8")  # mostly UTF-8: damaged, not in a code page
    return Text(_ended(ansi(data, code_page)), f"cp{code_page}")


def ansi(data: bytes, code_page: int = WESTERN) -> str:
    """Bytes in a Windows code page; a byte that it leaves undefined is the control character of that number."""
    table = _table(code_page)
    if table is not None:
        return codecs.charmap_decode(data, "strict", table)[0]
    return _strict(data, f"cp{code_page}")


def bytes_in(text: str, encoding: str) -> bytes:
    """A text in the encoding of a `Text`: the reverse of reading it. Raises UnicodeEncodeError."""
    table = _table(int(encoding[2:])) if encoding.startswith("cp") else None
    if table is not None:
        return codecs.charmap_encode(text, "strict", codecs.charmap_build(table))[0]
    return text.encode(encoding, "surrogatepass" if encoding.startswith("utf") else "strict")


def is_code_page(number: int) -> bool:
    """Whether texts in it can be read."""
    try:
        return codecs.lookup(f"cp{number}") is not None
    except LookupError:
        return False


@lru_cache(maxsize=8)
def _table(code_page: int) -> str | None:
    """The character of each byte; None for a code page that has letters of two bytes."""
    if code_page in _OF_TWO_BYTES:
        return None
    return "".join(bytes((byte,)).decode(f"cp{code_page}", "ignore") or chr(byte) for byte in range(256))


def _unmarked(head: bytes) -> str | None:
    """The UTF-16 that a file without a mark is in, by where its nulls stand; a few of them are no sign of it."""
    first, second = head[0::2].count(0), head[1::2].count(0)
    if 8 * (first + second) <= len(head):
        return None
    if first and second:
        raise TextError(1, 1, "expected a text file, found binary data (null bytes)")
    return "utf-16-le" if second else "utf-16-be"


def _ended(text: str) -> str:
    return text.removesuffix("\x1a")


def _strict(data: bytes, encoding: str) -> str:
    try:
        return data.decode(encoding, "surrogatepass" if encoding.startswith("utf") else "strict")
    except UnicodeDecodeError as error:
        before = _LINE_END.split(data[: error.start].decode(encoding, "replace"))
        broken = data[error.start : error.start + 1].hex()
        problem = f"byte 0x{broken} is not valid {encoding.upper()}; the file may be truncated or corrupt"
        raise TextError(len(before), len(before[-1]) + 1, problem) from None
