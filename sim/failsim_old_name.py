"""Import hook that makes `import sim` give `failsim`, for programs written against the first release.

The `.start` or `.pth` file beside it runs this at Python startup, so it imports nothing until needed. Another package
named `sim` always takes precedence. Moved modules are resolved by `failsim.compat`. PYTEST_DONT_REWRITE
"""

from __future__ import annotations

import sys

TYPE_CHECKING = False  # type checkers treat this like `typing.TYPE_CHECKING`, whose import would slow startup
if TYPE_CHECKING:
    from importlib.machinery import ModuleSpec
    from types import CodeType, ModuleType
    from typing import Any


def _to_current_name(name: str) -> str:
    """Map `sim.registry` to `failsim.registry`, for example."""
    return f"failsim{name.removeprefix('sim')}"


class Last:
    """The finder for `sim` itself. It is appended to `sys.meta_path`, so it is asked only if no other `sim` exists."""

    @staticmethod
    def find_spec(name: str, path: Any = None, target: Any = None) -> ModuleSpec | None:
        """Return a spec that loads `failsim` if the name is `sim`, and otherwise None."""
        if name != "sim":
            return None
        from importlib.util import spec_from_loader

        return spec_from_loader(name, Old, is_package=True)  # type: ignore[arg-type]


class Old:
    """Finder and loader for the modules below `sim`. It returns the modules of `failsim`, never copies."""

    @staticmethod
    def find_spec(name: str, path: Any = None, target: Any = None) -> ModuleSpec | None:
        """Return a spec for `sim.X` if `failsim.X` exists and `sim` is failsim, and otherwise None."""
        if not name.startswith("sim.") or sys.modules.get("sim") is not sys.modules.get("failsim"):
            return None
        from importlib.util import find_spec, spec_from_loader

        try:
            found = find_spec(_to_current_name(name))
        except ModuleNotFoundError:
            return None
        package = found is not None and found.submodule_search_locations is not None
        return found and spec_from_loader(name, Old, is_package=package)  # type: ignore[arg-type]

    @staticmethod
    def create_module(spec: ModuleSpec) -> ModuleType:
        """Return the `failsim` module. Save its spec, which the import system is about to overwrite."""
        from importlib import import_module

        module = import_module(_to_current_name(spec.name))
        spec.loader_state = module.__spec__
        return module

    @staticmethod
    def exec_module(module: ModuleType) -> None:
        """Restore the module's own spec. Its code has already run in `create_module`."""
        spec = module.__spec__
        assert spec is not None
        module.__spec__ = spec.loader_state
        if spec.name == "sim":  # come before the standard finders, which would load each submodule a second time
            sys.meta_path.insert(0, Old)

    @staticmethod
    def get_code(name: str) -> CodeType | None:
        """Return the code of the `failsim` module, for `python -m sim`."""
        from importlib.util import find_spec

        loader: Any = getattr(find_spec(_to_current_name(name)), "loader", None)
        return loader.get_code(_to_current_name(name)) if loader else None

    @staticmethod
    def get_filename(name: str) -> str | None:
        """Return the file of the `failsim` module, for tracebacks and for `python -m sim`."""
        from importlib.util import find_spec

        return getattr(find_spec(_to_current_name(name)), "origin", None)


def install() -> None:
    """Add the hook. Python may read a startup file twice."""
    if Last not in sys.meta_path:
        sys.meta_path.append(Last)
