"""Placeholders for unknown registry data: a masked secret, or a value that was not collected."""

from __future__ import annotations

import re

from failsim.registry.values import Type, Value

MASKED = "(masked"
"""The prefix of a value that the collector masked as a secret. A hash for comparisons may follow."""

NOT_COLLECTED = "(not collected)"
"""The data of a value that a node may or may not have."""

PLACEHOLDER = re.compile(r"\(masked(?: \w+)?\)|\(not collected\)")


def is_placeholder(value: Value | None) -> bool:
    plain = value.plain() if value is not None and value.type == Type.SZ else None
    return isinstance(plain, str) and PLACEHOLDER.fullmatch(plain) is not None
