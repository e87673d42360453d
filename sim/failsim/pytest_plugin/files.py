"""Lets the calls of the `failsim` fixture find files beside the test. PYTEST_DONT_REWRITE"""

from __future__ import annotations

import sys
from collections.abc import Sequence
from contextlib import AbstractContextManager
from glob import escape, glob
from inspect import isfunction, signature
from os import PathLike, fspath
from pathlib import Path
from traceback import walk_tb
from types import ModuleType, TracebackType
from typing import Any

from failsim.pytest_plugin.items import near

__tracebackhide__ = True  # pytest omits the frames of this module

FILE_PARAMETERS = ("scenario", "cluster", "clusters", "file", "path", "folder", "target")
"""The parameters of the public API that name an input. `shared` is missing: programs open its paths as given."""


def find_file(name: str, folders: Sequence[Path]) -> Path | None:
    """Return the path in the first folder that has this file, folder, pattern or `FILE::VARIANT`."""
    from failsim.scenario.matrix import split_variant  # noqa: PLC0415 - only for a test that names a file

    file = split_variant(name)[0]
    for folder in folders:
        if glob(escape(file), root_dir=folder) or glob(file, root_dir=folder, recursive=True):
            return folder / name
    return None


class ShortErrors(AbstractContextManager[None]):
    """Removes failsim's frames from an error in the input, whose message already says where it is."""

    def __exit__(self, _kind: object, error: BaseException | None, traceback: TracebackType | None) -> None:
        import failsim  # noqa: PLC0415

        if error and isinstance(error, failsim.ScenarioError | failsim.ClusterError | failsim.SimulationError):
            packages = {frame.f_globals.get("__name__", "").partition(".")[0] for frame, _ in walk_tb(traceback)}
            if packages <= {"failsim", *sys.stdlib_module_names}:  # a frame of the user's callback is worth showing
                raise error.with_traceback(None) from None


class WithFolders:
    """A module, function or class of failsim that also looks in `folders` for a file that is not in the current one."""

    def __init__(self, wrapped: Any, folders: Sequence[Path]) -> None:
        self.__wrapped__ = wrapped
        self._folders = folders

    def __getattr__(self, name: str) -> Any:
        found = getattr(self.__wrapped__, name)
        takes_files = isfunction(found) or name in ("Simulation", "Program", "strategies")
        return WithFolders(found, self._folders) if takes_files and isinstance(self.__wrapped__, ModuleType) else found

    def __call__(self, *arguments: Any, **keywords: Any) -> Any:
        call = signature(self.__wrapped__).bind(*arguments, **keywords)
        for name, value in call.arguments.items():
            if name in FILE_PARAMETERS:
                is_several = isinstance(value, tuple)
                call.arguments[name] = tuple(map(self._locate, value)) if is_several else self._locate(value)
        with ShortErrors():
            return self.__wrapped__(*call.args, **call.kwargs)

    def _locate(self, value: object) -> object:
        if not isinstance(value, str | PathLike) or find_file(fspath(value), [Path()]):
            return value
        found = find_file(fspath(value), self._folders)
        if self.__wrapped__.__name__ == "Program":
            # A module's name stays a name. A script is opened later, when the test may be in another folder.
            return found if found and found.suffix in (".py", ".pyw") else value
        return near(found) if found else value

    # These let a wrapped class serve in `isinstance`, in `issubclass`, in an annotation and as a base class.

    def __or__(self, other: object) -> object:
        return self.__wrapped__ | other

    def __instancecheck__(self, instance: object) -> bool:
        return isinstance(instance, self.__wrapped__)

    def __subclasscheck__(self, subclass: type) -> bool:
        return issubclass(subclass, self.__wrapped__)

    def __mro_entries__(self, _bases: object) -> tuple[type]:
        return (self.__wrapped__,)
