"""Placeholders for unknown registry data: a masked secret, a value that was not collected, or a computed one."""

from hashlib import blake2b
from typing import NamedTuple

from failsim.files.text import collapse_spaces
from failsim.registry.names import KeyPath
from failsim.registry.unknown_text import PLACEHOLDER as PLACEHOLDER  # noqa: PLC0414 - part of this interface
from failsim.registry.unknown_text import UNKNOWN_TEXT as UNKNOWN_TEXT  # noqa: PLC0414 - part of this interface
from failsim.registry.values import Type, Value

MASKED = "(masked"
"""The start of every mask (`failsim.registry.masks`)."""

NOT_COLLECTED = "(not collected)"
"""The data of a value that a node may or may not have."""


def is_placeholder(value: Value | None) -> bool:
    return value is not None and value.placeholder() is not None


CURRENT_VALUE, ORIGINAL = "current value", "(original data)"
"""The expression of unknown data that a node has at the start, and how it is shown where a script uses it."""

PROGRAM_VALUE = "the program's values"
"""The expression of the unknown value that stands for all that a declared program writes in a key."""


class UnknownData(NamedTuple):
    """`identity`: equal only for data that is known to be equal. `expression`: how the data is shown."""

    identity: str
    expression: str


def unknown_text(identity: str, expression: str) -> str:
    """Return the text that stands for an unknown value. It is a valid name for a key or a value.

    Data that was read from such a text, or from a mask, has that text as its identity, so it is written back as it was.
    """
    if UNKNOWN_TEXT.fullmatch(identity) or PLACEHOLDER.fullmatch(identity):
        return identity
    shown = collapse_spaces(expression.translate(_NOT_IN_TEXT))[:80]
    return f"<unknown {blake2b(identity.encode('utf-8', 'surrogatepass'), digest_size=6).hexdigest()}: {shown}>"


_NOT_IN_TEXT = str.maketrans("<>\\\0", "()/ ")


def unknown_value(kind: int, identity: str, expression: str) -> Value:
    """Return a value of this registry type whose data is unknown. It differs from all data with another identity."""
    return Value(kind, Value.sz(unknown_text(identity, expression)).data)


def read_unknown(value: Value | None) -> UnknownData | None:
    """Invert `unknown_value`. Return None for known data."""
    if value is None or not value.data.startswith(_UNKNOWN_PREFIX):
        return None
    found = UNKNOWN_TEXT.fullmatch(str(Value(Type.SZ, value.data).plain()))
    return None if found is None else UnknownData(found[0], found["expression"])


_UNKNOWN_PREFIX = "<unknown ".encode("utf-16-le")


def contains_unknown(value: Value | None) -> bool:
    """Whether the data is unknown, or has an unknown part."""
    return value is not None and _UNKNOWN_PREFIX in value.data and bool(UNKNOWN_TEXT.search(value.decoded()))


def find_known_prefix(key: KeyPath) -> KeyPath:
    """Return the key above the first unknown name in a path, or the key itself if it has none."""
    depth = next((at for at, name in enumerate(key.names) if UNKNOWN_TEXT.search(name)), None)
    return key if depth is None else KeyPath(key.names[:depth])
