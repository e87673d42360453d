"""Text that can be shown: what has no picture, or changes how its neighbours are read, is spelled out.

A registry name may hold any character. Controls, format characters (which turn the direction of text, or take no room)
and lone surrogates become `[U+202E]`, so that two names that differ look different.
"""

from __future__ import annotations

import re
from unicodedata import category

_SPELLED = ("Cc", "Cf", "Cs", "Zl", "Zp")
_SUSPECT = re.compile(r"[^\x20-\x7e\xa1-\xac\xae-\u05ff]")
"""What is worth a look; everything else is legible, and most text holds nothing but that."""


def legible(text: str) -> str:
    """The text, each character of it visible."""
    return _SUSPECT.sub(_shown, text)


def _shown(found: re.Match[str]) -> str:
    character = found[0]
    return f"[U+{ord(character):04X}]" if category(character) in _SPELLED else character
