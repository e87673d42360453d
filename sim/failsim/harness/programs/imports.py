"""The imports of a program: its own copies of the user's modules, the simulated pywin32, and stand-ins.

The user's modules are the target's package and all that are not installed. Installed libraries are shared with the
test, so their state outlives a crash, unless they are `private` or have imported the stand-in of a module.

Limits:   a library keeps a stand-in that it has stored outside its globals. One with extension modules cannot be
          imported again, so it also keeps the stand-in of a module.
"""

import builtins
import os
import re
import sys
import weakref
from collections import UserDict, defaultdict
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from difflib import get_close_matches
from functools import partial, reduce
from importlib import import_module
from importlib.abc import Loader
from importlib.machinery import ExtensionFileLoader, ModuleSpec, PathFinder, SourceFileLoader
from importlib.util import find_spec
from pathlib import Path
from pkgutil import iter_modules, resolve_name
from traceback import walk_stack
from types import FunctionType, ModuleType
from typing import Any

from failsim.harness.node_process import is_installed
from failsim.harness.programs import msvcrt
from failsim.harness.programs.aliases import get_globals
from failsim.harness.programs.assertions import compile_program
from failsim.harness.programs.patches import replace
from failsim.harness.programs.process import OWNER, ProgramProcess, current
from failsim.harness.programs.state import Globals
from failsim.harness.programs.termination import Killed
from failsim.harness.programs.windows import has_windows_names, is_programs
from failsim.harness.pywin32.modules import find_module, has_module
from failsim.syntax.sequences import select_keys, without_keys

_IMPORT_SYSTEM = ("importlib", "_frozen_importlib", "failsim.")

_ALWAYS_PRIVATE = ("schedule",)
"""Libraries whose usual interface is one global list of jobs."""

_copies: defaultdict[str, list[tuple[ModuleType, str]]] = defaultdict(list)
"""By the name of a stand-in, the globals into which libraries have imported it."""


def _is_users(spec: ModuleSpec | None) -> bool:
    if spec is None or isinstance(spec.loader, ExtensionFileLoader):  # an extension module loads only once
        return False
    # Iterating over the path of a namespace package would need its parent, which may be hidden.
    paths = [spec.origin] if spec.has_location else getattr(spec.submodule_search_locations, "_path", [])
    return any(not is_installed(str(path)) for path in paths)


def _is_tests(value: object) -> bool:
    """Return whether this is a mock or a function of the test, which a library can only have from a stand-in."""
    if type(value) is FunctionType:
        return not value.__code__.co_filename.startswith(Killed.spared)
    return type(value).__module__ == "unittest.mock"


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


def _is_own_import() -> bool:
    """Return whether the program's own code is importing a module that this system lacks."""
    frames = (frame for frame, _ in walk_stack(sys._getframe(2)))
    importers = (frame for frame in frames if not frame.f_globals.get("__name__", "").startswith(_IMPORT_SYSTEM))
    return sys.platform != "win32" and is_programs(next(importers, sys._getframe()))


def _may_be_lazy(_importer: str, imported: str, _names: object) -> bool:
    """A lazy import would bypass Windows' names and a stand-in's attributes, and could hide a missing library."""
    process = current()
    if process is None:
        return True
    if has_windows_names(imported) or any(f"{imported}.".startswith(f"{key}.") for key in process.program.stand_ins):
        return False
    package = imported.partition(".")[0]
    return package in sys.modules or not is_programs(sys._getframe(1)) or bool(find_spec(package))


if sys.version_info >= (3, 15):

    class _LazyImports:
        filter = property(lambda _: sys.get_lazy_imports_filter(), lambda _, new: sys.set_lazy_imports_filter(new))

    replace(_LazyImports(), "filter", _may_be_lazy)


class _StandInLoader(SourceFileLoader):
    """Replaces a module's functions as it defines them, because it may call them at once, and the rest afterward."""

    stand_ins: dict[str, object]

    def exec_module(self, module: ModuleType) -> None:
        stand_ins = self.stand_ins

        class Names(UserDict[str, object]):
            def __setitem__(self, name: str, value: object) -> None:
                self.data[name] = stand_ins.get(name, value) if type(value) is FunctionType else value

        names = Names()
        names.data = vars(module)
        # Python refuses `lazy` where the locals are not the globals.
        exec(compile_program(self.get_data(self.path), self.path, is_eager=True), names.data, names)
        names.data.update(select_keys(stand_ins, names))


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
        private = {"__main__", package, *neighbors, *self._stand_ins, *_ALWAYS_PRIVATE, *process.program.private}
        self._prefixes = tuple(f"{name}." for name in private - {"failsim"})
        self._paused: dict[str, ModuleType] = {}
        self._names: dict[object, list[str]] = {}
        self._known = set(sys.modules)
        self._given: dict[int, object] = {}  # by `id`, the stand-ins of modules and what has been taken from them
        self._originals: dict[str, object] = {}
        sys.meta_path.insert(0, self)
        process.while_running(self._use_own_modules)

    def _is_private(self, name: str, module: object) -> bool:
        if f"{name}.".startswith(self._prefixes) or has_module(name):
            return True
        names = get_globals(module)
        return names.get("__loader__") is self or _is_users(names.get("__spec__"))

    def _swap(self, is_entering: bool) -> None:
        """An import adds to the end of the table, so that is searched only when its end has changed."""
        modules = sys.modules
        version = (is_entering, len(modules), next(reversed(modules)))
        if version not in self._names:
            if self._stand_ins and not is_entering:
                self._confine_stand_ins(without_keys(modules.copy(), self._known))
            self._known.update(modules)
            self._names[version] = [name for name, each in modules.copy().items() if self._is_private(name, each)]
        removed = {name: modules.pop(name) for name in (*self._names[version], *self._paused) if name in modules}
        modules.update(self._paused)
        self._paused = removed

    def _confine_stand_ins(self, new: dict[str, ModuleType]) -> None:
        """Keep the stand-ins that these modules have imported from outliving the process."""
        loaders = {name: get_globals(module).get("__loader__") for name, module in new.items()}
        compiled = {name.partition(".")[0] for name in new if isinstance(loaders[name], ExtensionFileLoader)}
        for title, module in new.items():  # a module comes after those that it imports
            if self._is_private(title, module):
                continue
            names = get_globals(module)
            package = title.partition(".")[0]
            if package in new and package not in compiled and self._given.keys() & map(id, names.values()):
                self._prefixes += (f"{package}.",)
                self._given.update({id(each): each for each in (module, new[package])})
                continue
            for key, original in self._originals.items():
                value = self._stand_ins[key]
                for name in [name for name in names if names[name] is value]:
                    # A constant or a built-in function may be there by coincidence.
                    is_copy = key.endswith(f".{name}") or _is_tests(value)
                    if is_copy and f"{title}.{name}" not in self._stand_ins:
                        names[name] = original
                        self._process.local(Globals).add(module, **{name: value})
                        _copies[key].append((module, name))

    @contextmanager
    def _use_own_modules(self) -> Iterator[None]:
        self._swap(True)
        try:
            yield
        finally:
            self._swap(False)
            for name, module in self._paused.items():
                if OWNER not in (names := get_globals(module)) and not has_module(name):
                    names[OWNER] = weakref.ref(self._process)

    def find_spec(self, name: str, path: Any = None, target: object = None) -> ModuleSpec | None:
        if not current():
            return None
        for key, value in sorted(self._stand_ins.items(), reverse=True):
            if f"{name}.".startswith(f"{key}."):
                if name != key and sys._getframe(4).f_code.co_name == "_find_and_load_lazy_submodule":
                    return None  # after any `lazy from`, Python first tries the attribute as a submodule
                with suppress(AttributeError):
                    stand_in = reduce(getattr, name.removeprefix(key).split(".")[1:], value)
                    return ModuleSpec(name, self, loader_state=stand_in, is_package=True)
        if has_module(name) and not _is_users(PathFinder.find_spec(name, path)):
            return ModuleSpec(name, self)
        if name == "msvcrt" and _is_own_import():  # to a library, its absence means that this is not Windows
            return ModuleSpec(name, self, loader_state=msvcrt, is_package=True)
        own = {key[len(name) + 1 :]: value for key, value in self._stand_ins.items() if key.rpartition(".")[0] == name}
        if own and (spec := PathFinder.find_spec(name, path)) and _is_users(spec) and str(spec.origin).endswith(".py"):
            spec.loader = loader = _StandInLoader(name, str(spec.origin))
            loader.stand_ins = own
            return spec
        return None

    def exec_module(self, module: Any) -> None:
        """A stand-in is wrapped in a package, because a mock lacks the attributes that `import a.b` needs."""
        if hasattr(module, "__path__"):
            stand_in = module.__spec__.loader_state
            module.__getattr__ = partial(self._give, stand_in)
            self._given[id(module)] = module
            module.__all__ = [name for name in dir(stand_in) if not name.startswith("_")]
        else:
            sys.modules[module.__name__] = find_module(module.__name__) or module

    def _give(self, stand_in: object, name: str) -> object:
        if _is_tests(value := getattr(stand_in, name)):
            self._given[id(value)] = value
        return value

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
                if attribute in get_globals(parent):
                    self._originals[name] = vars(parent)[attribute]
                for holder, alias in ((parent, attribute), *_copies[name]):
                    self._process.local(Globals).add(holder, **{alias: self._stand_ins[name]})

    @staticmethod
    def _is_in_users_package(name: str) -> bool:
        package = name.partition(".")[0]
        return package not in sys.modules and _is_users(find_spec(package))
