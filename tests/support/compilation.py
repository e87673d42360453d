"""Share the compilation of a fresh clone among pytest's workers.

Every worker imports the same modules in the same order. So each would compile a module before another has stored it.
"""

import py_compile
from collections.abc import Iterable
from contextlib import suppress
from importlib import import_module
from importlib.util import cache_from_source
from pathlib import Path

import pytest


def compile_share(root: Path, folders: Iterable[str], worker: int, workers: int) -> None:
    """Compile one worker's share of the source, and of the test modules in these folders.

    Errors are left to the collection, which imports the same modules and reports them.
    """
    for path in sorted(root.glob("sim/failsim/**/*.py"))[worker::workers]:
        if not Path(cache_from_source(path)).exists():
            with suppress(OSError):
                py_compile.compile(str(path), quiet=2)

    tests = sorted(path.relative_to(root) for folder in folders for path in (root / folder).glob("test_*.py"))
    for path in tests[worker::workers]:
        with suppress(Exception, pytest.skip.Exception):
            import_module(".".join(path.with_suffix("").parts))  # pytest rewrites its assertions, and stores the result
