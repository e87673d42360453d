"""Expands wildcards in paths, which Windows shells do not. The rules are the same for every command and system."""

import errno
import os
from collections.abc import Iterator
from fnmatch import fnmatchcase
from pathlib import Path


def is_pattern(path: str) -> bool:
    """Whether a path has wildcards, and is not also the name of a file."""
    return bool(set("*?[") & set(path)) and not os.path.lexists(path)


def is_missing(error: Exception) -> bool:
    """Whether opening a file failed because there is none. Windows gives EINVAL for a name with `*`, `?` or a quote."""
    return isinstance(error, OSError) and error.errno in (errno.ENOENT, errno.EINVAL)


def expand_pattern(path: str) -> list[str]:
    """Return the matches of a pattern, sorted by name. Any other path is returned even if it is missing."""
    return list(_expand(Path(), Path(path).parts)) if is_pattern(path) else [path]


def list_folder(folder: Path) -> list[Path]:
    return sorted(folder.iterdir(), key=lambda path: (path.name.lower(), path.name))


def is_searched(folder: Path) -> bool:
    """False for hidden folders and installed packages. A virtual environment contains Activate.ps1."""
    return not (folder.name.startswith(".") or folder.name == "node_modules" or os.path.isfile(folder / "pyvenv.cfg"))


def _expand(base: Path, parts: tuple[str, ...]) -> Iterator[str]:
    """Yield the matches of a pattern. Unlike `glob`, this ignores case everywhere, and `**` does not follow links."""
    if not parts or parts == ("**",):
        yield str(base)
        return
    part = parts[0]
    rest = parts[1:]

    # A part without wildcards is a plain name. So is one that exists as written, such as `[old]`.
    if not set("*?[") & set(part) or os.path.lexists(base / part):
        yield from _expand(base / part, rest) if os.path.lexists(base / part) else ()
        return

    # `**` stands for no folder here, and for one or more in the loop below.
    if part == "**":
        yield from _expand(base, rest)
    try:
        entries = list_folder(base)
    except OSError:
        yield from [str(base)] if os.path.isdir(base) else ()  # the search of this folder reports the error
        return
    for path in entries:
        is_folder = os.path.isdir(path)
        # Skip hidden entries and installed packages, unless the pattern itself starts with a dot.
        if (path.name.startswith(".") or (is_folder and not is_searched(path))) and not part.startswith("."):
            continue
        if part != "**" and fnmatchcase(path.name.lower(), part.lower()):
            yield from _expand(path, rest)
        elif part == "**" and is_folder and not path.is_symlink():
            yield from _expand(path, parts)


def to_relative(path: str | Path, start: str | Path = ".") -> str:
    """Return the path from `start` with forward slashes, or the full path if it is on another drive."""
    try:
        return Path(os.path.relpath(path, start)).as_posix()
    except ValueError:
        return os.path.abspath(path)
