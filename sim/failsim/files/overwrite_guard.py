"""Keeps a command from overwriting the files that it reads.

Code that reads a user's file calls `protect`, and code that writes one calls `check_output`. Both do nothing outside
`protecting`, which the command line enters once per call. Files are compared by identity, so another spelling of a
path, a symbolic link and a hard link are all the same file.
"""

import os
import stat
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from pathlib import Path
from typing import IO

Identity = tuple[int, int] | str

_INPUTS: ContextVar[dict[Identity, str] | None] = ContextVar("inputs", default=None)
_OUTPUTS: ContextVar[tuple[Path, ...]] = ContextVar("outputs", default=())

_STDIN = "<stdin>"
_NEVER_REPORTS = (".ps1", ".psm1", ".cmd", ".bat", ".sql", ".reg", ".hiv", "cluster.json")
"""Endings of files that are inputs even if failsim only found them in a folder."""


class OverwriteError(Exception):
    """An output is also an input. It is no ValueError or OSError, so that no reader takes it for a damaged file."""


@contextmanager
def protecting() -> Iterator[None]:
    """Track the inputs of one command."""
    inputs = _INPUTS.set({})
    outputs = _OUTPUTS.set(())
    try:
        yield
    finally:
        _INPUTS.reset(inputs)
        _OUTPUTS.reset(outputs)


def announce_output(path: Path) -> None:
    """Record a later output, so that a conflict is reported as soon as the input is read."""
    _OUTPUTS.set((*_OUTPUTS.get(), path))


def protect(source: Path | IO[str] | IO[bytes], *, found: bool = False) -> None:
    """Record an input. Raises OverwriteError if it is an announced output, or standard output is redirected to it.

    `found`: the user did not name the file, so it may be the report itself, as in `failsim audit . > report.txt`.
    """
    inputs = _INPUTS.get()
    if inputs is None or (identity := _identity(source)) is None:
        return
    name = str(source) if isinstance(source, Path) else _STDIN
    inputs.setdefault(identity, name)
    for output in _OUTPUTS.get():
        check_output(output)
    if (not found or name.lower().endswith(_NEVER_REPORTS)) and identity == _identity(sys.stdout):
        raise OverwriteError(
            f"{name}: the output is redirected to this input file; redirect it to another file, "
            "and restore this one if '>' has emptied it"
        )


def check_output(path: Path) -> None:
    """Raises OverwriteError if writing to this path would overwrite an input."""
    inputs = _INPUTS.get() or {}
    identity = _identity(path)
    name = None if identity is None else inputs.get(identity)
    # If another program has replaced an input, its former inode may belong to a new file.
    if name is not None and (name == _STDIN or _identity(Path(name)) == identity):
        which = "an input" if name == str(path) else f"the input {name}"
        raise OverwriteError(f"{path}: not written, because it is also {which}; choose another output path")


def _identity(source: Path | IO[str] | IO[bytes]) -> Identity | None:
    """Return a file's identity, or None if it is not a regular file: a terminal or pipe can be read and written."""
    try:
        status = source.resolve().stat() if isinstance(source, Path) else os.fstat(source.fileno())
    except OSError, ValueError, RuntimeError, AttributeError:
        return None
    if not stat.S_ISREG(status.st_mode):
        return None
    if status.st_ino:
        return status.st_dev, status.st_ino
    return os.path.normcase(source.resolve()) if isinstance(source, Path) else None  # some shares have no inode numbers
