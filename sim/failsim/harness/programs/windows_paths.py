r"""Lets a program take a path such as `S:\Queue\1.order` apart on a system with other rules for paths.

`os.path` applies Windows' rules to a path with a drive or a server. `pathlib` gets it with forward slashes, so `name`
and `parent` are right, although `is_absolute` is not. Both happen only in a simulation with shared folders.
"""

import ntpath
import os
import pathlib
import sys
from collections.abc import Callable
from functools import partial
from typing import Any

from failsim.harness.programs.aliases import replace_everywhere
from failsim.harness.programs.patches import replaces
from failsim.harness.programs.process import ProgramProcess
from failsim.harness.storage.folders import WINDOWS_PATH


def _is_windows_path(process: ProgramProcess, path: object) -> bool:
    text = os.fspath(path) if isinstance(path, os.PathLike) else path
    return process.storage.has_folders and isinstance(text, str) and bool(WINDOWS_PATH.match(text))


def _apply(name: str, usual: Callable[..., Any], process: ProgramProcess, *paths: Any, **keywords: Any) -> Any:
    # `pathlib` joins and splits with these functions, and then looks for forward slashes.
    # So does `tarfile`, to check that a member stays in its folder.
    needs_slashes = sys._getframe(2).f_globals.get("__name__", "").startswith(("pathlib", "posixpath", "tarfile"))
    if not any(_is_windows_path(process, path) for path in paths):
        return usual(*paths, **keywords)
    if name in ("abspath", "realpath"):  # here, they would ask this system
        if keywords.get("strict") is True:
            os.stat(paths[0])
        path = ntpath.normpath(paths[0])
        return path.replace("\\", "/") if needs_slashes else path
    return (usual if needs_slashes else getattr(ntpath, name))(*paths, **keywords)


def _parse(usual: Callable[..., Any], process: ProgramProcess, path: Any, *parts: Any, **keywords: Any) -> Any:
    if isinstance(path, pathlib.Path) and any(_is_windows_path(process, part) for part in parts):
        parts = tuple(os.fspath(part).replace("\\", "/") for part in parts)
    return usual(path, *parts, **keywords)


def _adopt(usual: Callable[..., Any], process: ProgramProcess, *arguments: Any) -> Any:
    """`iterdir` and `walk` store a path's text without parsing it."""
    *others, text = arguments
    return usual(*others, text.replace("\\", "/") if _is_windows_path(process, text) else text)


def _resolve(usual: Callable[..., Any], process: ProgramProcess, path: Any, *, strict: Any = False) -> Any:
    """Windows itself would not find a file whose folder is temporary."""
    if strict is True and _is_windows_path(process, path):
        os.stat(path)
        return usual(path)
    return usual(path, strict=strict)


if sys.platform == "win32":
    replace_everywhere(os.path, "realpath", partial(_resolve, os.path.realpath))
else:
    for _name in "abspath basename dirname isabs join normpath realpath relpath split splitdrive splitroot".split():  # noqa: SIM905
        replace_everywhere(os.path, _name, partial(_apply, _name, getattr(os.path, _name)))
    replaces(pathlib.PurePath, "__init__")(partial(_parse, pathlib.PurePath.__init__))
    for _name in ("_from_dir_entry", "_from_parsed_string"):
        replaces(pathlib.Path, _name)(partial(_adopt, getattr(pathlib.Path, _name)))
