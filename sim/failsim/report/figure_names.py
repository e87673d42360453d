"""The file names that figures can have. This is outside `figures`, so that a name is checked without matplotlib."""

from collections.abc import Sequence
from os import PathLike
from pathlib import Path

from failsim.syntax.yaml_document import join_with_or

STORY_SUFFIXES = (".png", ".svg", ".gif")


def read_suffix(path: str | PathLike[str], allowed: Sequence[str]) -> str:
    """Return the suffix in lowercase. Raises ValueError if it is not allowed."""
    suffix = Path(path).suffix.lower()
    if suffix not in allowed:
        raise ValueError(f"{path}: the name of a figure must end in {join_with_or(allowed)}")
    return suffix
