"""Share the compilation of a fresh clone among pytest's workers.

Every worker imports the same modules in the same order. So each would compile a module before another has stored it.
"""

import py_compile
from contextlib import suppress
from importlib import import_module
from importlib.util import cache_from_source
from pathlib import Path

import pytest


def list_test_modules(config: pytest.Config) -> list[Path]:
    """Return the test modules in the folders that this run collects, relative to the project's root."""

    def find(arguments: list[str]) -> set[Path]:
        folders = (config.invocation_params.dir / each for each in arguments if "::" not in each)
        return {path for folder in folders for path in folder.resolve().rglob("test_*.py")}

    root = config.rootpath.resolve()
    collected = find(config.args) - find(config.option.ignore or [])
    return sorted(path.relative_to(root) for path in collected if path.is_relative_to(root / "tests"))


def compile_share(config: pytest.Config, worker: int, workers: int) -> None:
    """Compile one worker's share of the source, and of the test modules.

    Errors are left to the collection, which imports the same modules and reports them.
    """
    for path in sorted(config.rootpath.glob("sim/failsim/**/*.py"))[worker::workers]:
        if not Path(cache_from_source(path)).exists():
            with suppress(OSError):
                py_compile.compile(str(path), quiet=2)

    for path in list_test_modules(config)[worker::workers]:
        with suppress(Exception, pytest.skip.Exception):
            import_module(".".join(path.with_suffix("").parts))  # pytest rewrites its assertions, and stores the result
