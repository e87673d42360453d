"""Import hook that keeps the module paths and names of earlier releases working.

`old_names.tsv` maps each old module path, and each renamed or relocated class, function and constant, to its current
name. A row for a package also covers its modules. The table is read only when an import or an attribute lookup would
otherwise fail.

`failsim/__init__.py` installs `OldNameFinder`. For a module that exists, it uses `_CurrentLoader`, which adds a
`__getattr__` for the module's old names. For an old path, it uses `_MovedLoader`, which imports the current module.

Invariant: an old module path gives the current module itself, never a second copy.
"""

from __future__ import annotations

import os
import sys
from functools import cache, partial
from importlib import import_module
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from types import ModuleType

TYPE_CHECKING = False  # avoids importing `typing`
if TYPE_CHECKING:
    from collections.abc import Sequence


@cache
def read_table() -> tuple[dict[str, str], dict[str, str]]:
    """Return the current path of each old module, and the current `module:name` of each old `module:name`."""
    from importlib.resources import files  # noqa: PLC0415 - only for programs that use an old name

    text = files(__name__).joinpath("old_names.tsv").read_text(encoding="utf-8")
    rows = [[f"failsim.{each}" for each in line.split("\t")] for line in text.splitlines() if not line.startswith("#")]
    modules = {old: new for old, new in rows if ":" not in old}
    return modules, {old: new for old, new in rows if ":" in old}


def find_current_module(name: str) -> str:
    """Return the current path of a module: that of its own row, or else below that of its package."""
    package, _, module = name.rpartition(".")
    if not package:
        return name
    return read_table()[0].get(name) or f"{find_current_module(package)}.{module}"


def _has_moved(name: str) -> bool:
    from importlib.util import find_spec  # noqa: PLC0415 - only for programs that use an old name

    current = find_current_module(name)
    return current != name and find_spec(current) is not None


@cache
def _old_names_by_current_module() -> dict[tuple[str, str], str]:
    """Map the current path of a module and one of its old names to the current `module:name`."""
    names = read_table()[1]
    pairs = ((*old.split(":"), new) for old, new in names.items())
    return {(find_current_module(module), name): new for module, name, new in pairs}


def _get_old_name(module: str, name: str) -> object:
    """Serve as a module's `__getattr__`."""
    target = None if name.startswith("_") else _old_names_by_current_module().get((module, name))
    if target is None:
        raise AttributeError(f"module {module!r} has no attribute {name!r}")
    home, current = target.split(":")
    return getattr(import_module(home), current)


class _CurrentLoader(SourceFileLoader):
    """Loads a module as usual, and lets it answer to its old names."""

    def exec_module(self, module: ModuleType) -> None:
        super().exec_module(module)
        # Importing a submodule looks its name up here, which would read the table. So only a former module answers.
        if not hasattr(module, "__path__") or module.__name__ == "failsim.explore.reruns":
            vars(module).setdefault("__getattr__", partial(_get_old_name, module.__name__))


class _MovedLoader:
    """Loads an old module path."""

    def create_module(self, spec: ModuleSpec) -> None:
        return None

    def exec_module(self, module: ModuleType) -> None:
        current = import_module(find_current_module(module.__name__))
        if hasattr(current, "__path__"):
            # An old package stays a separate, empty package, so that its submodules are looked up in the table.
            vars(module).update(__path__=[], __getattr__=partial(_get_from_package, module.__name__, current))
        else:
            sys.modules[module.__name__] = current


def _get_from_package(old: str, current: ModuleType, name: str) -> object:
    """Serve as an old package's `__getattr__`: try an old name, then a moved submodule, then the current package."""
    if f"{old}:{name}" in read_table()[1]:
        return _get_old_name(current.__name__, name)
    return import_module(f"{old}.{name}") if _has_moved(f"{old}.{name}") else getattr(current, name)


class OldNameFinder:
    """Finds the modules below `failsim`, by their current or their old paths."""

    @staticmethod
    def find_spec(name: str, path: Sequence[str] | None = None, target: ModuleType | None = None) -> ModuleSpec | None:
        if not name.startswith("failsim."):
            return None
        if path and os.path.isfile(source := f"{path[0]}{os.sep}{name.rpartition('.')[2]}.py"):
            found = ModuleSpec(name, _CurrentLoader(name, source), origin=source)  # the usual case, without a search
            found.has_location = True
            return found
        spec = PathFinder.find_spec(name, path)
        if spec is None or spec.origin is None:  # no origin: a folder that an upgrade left behind, with only a cache
            return ModuleSpec(name, _MovedLoader()) if _has_moved(name) else None  # type: ignore[arg-type]
        if type(spec.loader) is SourceFileLoader:
            spec.loader = _CurrentLoader(name, spec.origin)
        return spec
