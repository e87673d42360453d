"""Sizes such as `2GB`, and the memory that this process and its workers use, for `--max-memory`.

Linux and macOS report resident memory. Windows reports committed private memory, which paging does not reduce. On other
systems, only the peak of this process is known.
"""

from __future__ import annotations

import os
import re
import sys
from importlib import import_module
from pathlib import Path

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


if sys.platform == "win32":

    def _measure(pid: int) -> int:
        import ctypes  # noqa: PLC0415 - only a search needs it

        query_and_read = 0x1010
        kernel = ctypes.WinDLL("kernel32")
        kernel.OpenProcess.restype = ctypes.c_void_p
        process = ctypes.c_void_p(kernel.OpenProcess(query_and_read, False, pid))
        if not process:
            return 0
        # PROCESS_MEMORY_COUNTERS: two DWORDs, then eight sizes, of which PagefileUsage is the seventh.
        counters = (ctypes.c_size_t * (8 // ctypes.sizeof(ctypes.c_size_t) + 8))()
        kernel.K32GetProcessMemoryInfo(process, ctypes.byref(counters), ctypes.sizeof(counters))
        kernel.CloseHandle(process)
        return int(counters[len(counters) - 2])

elif sys.platform == "darwin":

    def _measure(pid: int) -> int:
        import ctypes  # noqa: PLC0415 - only a search needs it

        task_info, info = 4, (ctypes.c_uint64 * 12)()  # struct proc_taskinfo, whose second field is the resident size
        ctypes.CDLL(None).proc_pidinfo(pid, task_info, ctypes.c_uint64(0), ctypes.byref(info), ctypes.sizeof(info))
        return int(info[1])

elif sys.platform == "emscripten":

    def _measure(pid: int) -> int:
        return int(import_module("pyodide_js")._module.HEAP8.length)  # the WebAssembly memory, which never shrinks

else:

    def _measure(pid: int) -> int:
        import resource  # noqa: PLC0415 - Windows lacks it

        try:
            return int(Path(f"/proc/{pid}/statm").read_bytes().split()[1]) * resource.getpagesize()
        except OSError:  # the worker has ended, or the system has no such file
            return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * 1024 if pid == os.getpid() else 0
