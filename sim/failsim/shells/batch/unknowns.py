"""What is not known in a text of cmd.exe, which has nothing but texts: characters that stand for it.

They go wherever the text goes: into variables, loops and files. `shell.unknowns` says by number why.

- Something unknown is one character, whatever it may be in reality.
- Something assumed, such as the date or who runs the script, has a character for each of its letters: it can be cut in
  pieces and serves as a name, but what it says is not known.
- A variable that nobody has set here is nothing, unless the server has it.
"""

from __future__ import annotations

import re

from msgspec import Struct

from failsim.shells.safe_patterns import Pattern


class Doubtful(Struct, frozen=True):
    """`why`: what depends on it, ends in this. `alone`: what it is if there is only what the scenario lists.

    `about`: the key whose presence is in question.
    """

    why: str
    alone: str | None = None
    about: str = ""


_UNKNOWN, _NOTHING, _ASSUMED = 0xE000, 0xE100, 0xF0000
_MOST = 255

UNKNOWN = re.compile("[\ue000-\ue1ff]")
"""What nobody can work with."""
DOUBTFUL = re.compile("[\ue000-\ue1ff\U000f0000-\U000fffff]")
"""What nobody can compare."""


def unknown(number: int) -> str:
    """Something that is not known."""
    return chr(_UNKNOWN + min(number, _MOST))


def nothing(number: int) -> str:
    """Something that is not there, as far as anybody knows."""
    return chr(_NOTHING + min(number, _MOST))


def assumed(text: str, number: int) -> str:
    """A text that may be another one."""
    return "".join(chr(_ASSUMED + (min(number, _MOST) << 8) + (ord(char) & 0xFF)) for char in plain(text))


def serves(text: str) -> bool:
    """Whether something in a text is assumed, and nothing unknown: what else it may be serves as well."""
    return UNKNOWN.search(text) is None and DOUBTFUL.search(text) is not None


def like(mark: str, text: str) -> str:
    """What is made of something of that kind."""
    return unknown(number_of(mark)) if UNKNOWN.match(mark) else assumed(text, number_of(mark))


def number_of(mark: str) -> int:
    """The number that such a character was made with."""
    code = ord(mark)
    return (code - _ASSUMED) >> 8 if code >= _ASSUMED else (code - _UNKNOWN) & 0xFF


def plain(text: str) -> str:
    """A text with what is assumed in it, letter by letter."""
    return text if text.isascii() else _LETTER.sub(lambda found: chr(ord(found[0]) & 0xFF), text)


def shown(text: str) -> str:
    """A text for people: what is not known in it is a question mark."""
    return text if text.isascii() else UNKNOWN.sub(lambda found: "?" if found[0] < chr(_NOTHING) else "", plain(text))


_LETTER = re.compile("[\U000f0000-\U000fffff]")


def equal(one: str, other: str) -> bool | None:
    """Whether two texts are the same; None: nobody knows."""
    if DOUBTFUL.search(one + other) is None:
        return one == other
    if UNKNOWN.search(one + other) is None:
        # What is assumed is something: `"%USERNAME%"` is never `""`.
        for text, against in ((one, other), (other, one)):
            if DOUBTFUL.search(against) is None and len(against) <= len(DOUBTFUL.sub("", text)):
                return False
    return None


def found_in(pattern: Pattern, line: str) -> bool | None:
    """Whether a pattern matches in a line; None: nobody knows. Raises PatternLimitError."""
    if any(DOUBTFUL.search(match[0]) is None for match in pattern.finditer(line)):
        return True
    return None if DOUBTFUL.search(line) else False
