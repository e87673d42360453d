"""Sizes such as `2GB`, and the memory that this process and its workers use, for `--max-memory`.

Linux and macOS report resident memory. Windows reports committed private memory, which paging does not reduce.
"""

from __future__ import annotations

import os
import re
import sys
from importlib import import_module

UNITS = {"GB": 1 << 30, "MB": 1 << 20}

DEFAULT, PER_WORKER = 2 * UNITS["GB"], 256 * UNITS["MB"]
"""The default limit in bytes, and what each worker process of `--jobs` adds to it."""


def parse_size(text: str) -> int:
    """Parse a size into bytes, rounded to whole megabytes. Raises ValueError with a hint."""
    found = re.fullmatch(r"(\d{1,9}(?:\.\d{1,9})?) ?([GM])(?:I?B)?", text.upper(), re.ASCII)
    if found is None:
        raise ValueError("expected a number and a unit, such as 500MB or 4GB")
    megabytes = round(float(found[1]) * UNITS[f"{found[2]}B"] / UNITS["MB"])
    if not megabytes:
        raise ValueError("the smallest limit is 1MB")
    return megabytes * UNITS["MB"]


def format_size(size: int) -> str:
    unit = "MB" if size % UNITS["GB"] else "GB"
    return f"{size // UNITS[unit]}{unit}"


def default_limit(jobs: int) -> int:
    return DEFAULT + PER_WORKER * (jobs if jobs > 1 else 0)


def measure_memory() -> int:
    """Return the bytes that this process and its worker processes use."""
    from multiprocessing import active_children  # noqa: PLC0415 - only a search needs it

    return sum(_measure(pid) for pid in (os.getpid(), *(child.pid for child in active_children())) if pid)


def _measure(pid: int) -> int:
    if sys.platform == "emscripten":
        return int(import_module("pyodide_js")._module.HEAP8.length)  # the WebAssembly memory, which never shrinks
    import psutil  # noqa: PLC0415 - only a search needs it

    try:
        memory = psutil.Process(pid).memory_info()
    except psutil.Error:  # the worker has ended
        return 0
    return int(memory.vms if sys.platform == "win32" else memory.rss)
