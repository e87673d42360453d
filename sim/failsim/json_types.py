"""The types of plain data: JSON and YAML documents, and the immutable records that msgspec can encode."""

from collections.abc import Mapping
from typing import Any, dataclass_transform

from msgspec import Struct, field

type JsonObject = dict[str, Any]
"""An object in a document. mypy checks its keys but not its values."""

type Document = Mapping[str, Any]
"""Such an object, for code that only reads it."""


@dataclass_transform(frozen_default=True, field_specifiers=(field,))
class Frozen(Struct, frozen=True):
    """Base of immutable records. msgspec makes every subclass frozen; the decorator tells type checkers so."""


def encode_text(value: object) -> str:
    """The `enc_hook` for data that may hold a reason, because msgspec rejects subclasses of `str`."""
    if not isinstance(value, str):
        raise NotImplementedError(f"cannot encode {type(value).__name__}")
    return str(value)


def without_empty(section: Mapping[str, object]) -> JsonObject:
    """Return an object of a document without the keys whose values are empty or 0."""
    return {key: value for key, value in section.items() if value}
