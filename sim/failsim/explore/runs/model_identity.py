"""Identifies the code that decides the result of a run, which can differ between builds with one version number.

Invariant: a checkout, a wheel and a zip of the same source have the same identity, with any line endings.
"""

from __future__ import annotations

from functools import cache
from hashlib import sha256
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Iterator
    from importlib.resources.abc import Traversable

NOT_MODEL = ("cli", "data", "lab", "live", "playground", "pytest_plugin", "report", "scripts/report")
"""The folders that cannot change a simulated run. Any other folder counts, including a new one."""


@cache
def model_digest() -> str:
    """Return the identity of the installed model."""
    from importlib.resources import files  # noqa: PLC0415 - slow to import

    return digest_package(files("failsim"))


def digest_package(package: Traversable) -> str:
    return sha256(b"\0".join(_read_sources(package))).hexdigest()[:16]


def _read_sources(folder: Traversable, prefix: str = "") -> Iterator[bytes]:
    """Yield the content of each code and data file, in the same order on every system."""
    for entry in sorted(folder.iterdir(), key=lambda entry: entry.name):
        if entry.name.startswith(".") or prefix + entry.name in NOT_MODEL:
            continue
        if entry.is_dir():
            yield from _read_sources(entry, f"{prefix}{entry.name}/")
        elif entry.name.endswith((".py", ".json", ".toml", ".txt")):
            yield entry.read_bytes().replace(b"\r\n", b"\n")
