"""The imports of a program: its own copies of the user's modules, the simulated pywin32, and stand-ins.

The user's modules are the target's package and all that are not installed. Installed libraries are shared with the
test, so their state outlives a crash, and one that is first imported by a program keeps the stand-ins that it imports.
"""

import builtins
import os
import re
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from difflib import get_close_matches
from functools import partial, reduce
from importlib import import_module
from importlib.abc import Loader
from importlib.machinery import ExtensionFileLoader, ModuleSpec, PathFinder
from importlib.util import find_spec
from pathlib import Path
from pkgutil import iter_modules, resolve_name
from types import ModuleType
from typing import Any

from failsim.harness.programs.process import ProgramProcess, current
from failsim.harness.programs.state import Globals
from failsim.harness.programs.termination import Killed
from failsim.harness.pywin32.modules import find_module, has_module


def _is_users(spec: ModuleSpec | None) -> bool:
    if spec is None or isinstance(spec.loader, ExtensionFileLoader):  # an extension module loads only once
        return False
    # Iterating over the path of a namespace package would need its parent, which may be hidden.
    paths = [spec.origin] if spec.has_location else getattr(spec.submodule_search_locations, "_path", [])
    return any(not str(path).startswith(Killed.spared) and "-packages" not in str(path) for path in paths)


def _note_libraries(folder: str) -> None:
    """Treat what `pip install --target` has put in a folder as installed. The user's own modules may be beside it."""
    for record in sorted(Path(folder).glob("*.dist-info/RECORD")):
        # Each line begins with a file's path. Keep its first part, with the slash if that is a folder.
        names = set(re.findall(r"(?m)^[^/,\n]+/?", record.read_text("utf-8", "replace")))
        paths = (f"{Path(folder)}/{name}".replace("/", os.sep) for name in sorted(names))
        Killed.spared += tuple(path for path in paths if path not in Killed.spared)


def _find_misspelled(parent: object, name: str) -> str | None:
    """Return the attribute that was probably meant. Other new names are fine, because they may exist on Windows."""
    if hasattr(parent, name) or hasattr(builtins, name):
        return None
    similar = [other for other in dir(parent) if abs(len(other) - len(name)) <= 1]
    return next(iter(get_close_matches(name, similar, cutoff=0.8)), None)


class Imports(Loader):
    """Gives the process its own entries in `sys.modules`. `package`: the target's, or empty for a script."""

    def __init__(self, process: ProgramProcess, package: str) -> None:
        self._process = process
        for folder in map(str, sys.path):
            if not folder.startswith(Killed.spared):
                _note_libraries(folder)
        self._stand_ins = {
            name: value
            for name, value in process.program.stand_ins.items()
            if not name.lower().endswith(".exe") and not name.startswith("ctypes.windll.")
        }
        neighbors = [] if package else [each.name for each in iter_modules(sys.path[:1])]
        private = {"__main__", package, *neighbors, *self._stand_ins} - {"failsim"}
        self._prefixes = tuple(f"{name}." for name in private)
        self._paused: dict[str, ModuleType] = {}
        self._names: dict[object, list[str]] = {}
        sys.meta_path.insert(0, self)
        process.while_running(self._use_own_modules)

    def _is_private(self, name: str, module: object) -> bool:
        if f"{name}.".startswith(self._prefixes) or has_module(name):
            return True
        # `vars` would load a lazy module.
        names = object.__getattribute__(module, "__dict__") if issubclass(type(module), ModuleType) else {}
        return names.get("__loader__") is self or _is_users(names.get("__spec__"))

    def _swap(self, is_entering: bool) -> None:
        """An import adds to the end of the table, so that is searched only when its end has changed."""
        modules = sys.modules
        version = (is_entering, len(modules), next(reversed(modules)))
        if version not in self._names:
            self._names[version] = [name for name, each in modules.copy().items() if self._is_private(name, each)]
        removed = {name: modules.pop(name) for name in (*self._names[version], *self._paused) if name in modules}
        modules.update(self._paused)
        self._paused = removed

    @contextmanager
    def _use_own_modules(self) -> Iterator[None]:
        self._swap(True)
        try:
            yield
        finally:
            self._swap(False)

    def find_spec(self, name: str, path: Any = None, target: object = None) -> ModuleSpec | None:
        if not current():
            return None
        for key, value in sorted(self._stand_ins.items(), reverse=True):
            if f"{name}.".startswith(f"{key}."):
                with suppress(AttributeError):
                    stand_in = reduce(getattr, name.removeprefix(key).split(".")[1:], value)
                    return ModuleSpec(name, self, loader_state=stand_in, is_package=True)
        if has_module(name) and not _is_users(PathFinder.find_spec(name, path)):
            return ModuleSpec(name, self)
        return None

    def exec_module(self, module: Any) -> None:
        """A stand-in is wrapped in a package, because a mock lacks the attributes that `import a.b` needs."""
        if hasattr(module, "__path__"):
            stand_in = module.__spec__.loader_state
            module.__getattr__ = partial(getattr, stand_in)
            module.__all__ = [name for name in dir(stand_in) if not name.startswith("_")]
        else:
            sys.modules[module.__name__] = find_module(module.__name__) or module

    def set_stand_ins(self, main: str) -> None:
        """Replace attributes. Those of libraries come first, because the user's modules may import them by name."""
        for name in sorted(self._stand_ins, key=self._is_in_users_package):
            owner, _, attribute = name.rpartition(".")
            if owner in (main, "__main__") and not getattr(PathFinder.find_spec(owner), "parent", ""):
                self._process.refuse(f"the stand-in {name!r} is in the main module; run it as 'module:callable'")
            if owner:
                try:
                    parent = resolve_name(owner)
                except AttributeError:
                    parent = import_module(owner)  # raises the error that `resolve_name` has ignored
                if meant := _find_misspelled(parent, attribute):
                    self._process.refuse(f"the stand-in {name!r} replaces nothing; did you mean '{owner}.{meant}'?")
                self._process.local(Globals).add(parent, **{attribute: self._stand_ins[name]})

    @staticmethod
    def _is_in_users_package(name: str) -> bool:
        package = name.partition(".")[0]
        return package not in sys.modules and _is_users(find_spec(package))
