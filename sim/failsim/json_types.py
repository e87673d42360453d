"""Type aliases for JSON and YAML documents."""

from typing import Any, TypeAlias

JsonObject: TypeAlias = dict[str, Any]
"""An object in a document. mypy checks its keys but not its values."""
