"""Citations in code and documents: facts by number (`fact 76`, `facts 13, 142-144`), and names in the code."""

from __future__ import annotations

import importlib
import re

CITED = re.compile(r"\b[Ff]acts?\s+(?:#\s+)?(\d+(?:-\d+)?(?:(?:,|,? and)\s+(?:#\s+)?\d+(?:-\d+)?)*)")
"""A citation can continue on the next line, even in a comment."""


def facts(text: str) -> set[int]:
    """The numbers of the facts that a text cites."""
    found: set[int] = set()
    for listed in CITED.findall(text):
        for first, last in re.findall(r"(\d+)(?:-(\d+))?", listed):
            found |= set(range(int(first), int(last or first) + 1))
    return found


def resolves(symbol: str) -> bool:
    """Whether a dotted name of ours can be imported."""
    names = symbol.split(".")
    for length in range(len(names), 0, -1):
        try:
            found: object = importlib.import_module(".".join(names[:length]))
        except ModuleNotFoundError:
            continue
        for name in names[length:]:
            fields = getattr(found, "__struct_fields__", ())
            if not hasattr(found, name) and name not in fields:
                return False
            found = getattr(found, name, None)
        return length > 1 and len(names) > length
    return False
