"""The CPU time of one `failsim runbook` call on 20 scripts, beside that of 20 separate calls.

`python -m tests.benchmarks.many_scripts` prints both and their ratio. Worker processes are included. It needs a POSIX
system, because Windows does not report the CPU time of child processes.
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.benchmarks.cpu_time import time_runbook
from tests.gate import sample_repository

TARGET = 0.25


def cpu_seconds(scripts: Sequence[str], folder: Path) -> float:
    """The CPU time of one call. Raises RuntimeError unless the call gives the expected result."""
    return time_runbook(scripts, folder, int(bool(sample_repository.LOSING.intersection(scripts))))


def main(scripts: Sequence[str] = sample_repository.SCRIPTS) -> None:
    with TemporaryDirectory(prefix="failsim-") as name:
        folder = sample_repository.write(Path(name))
        cpu_seconds(scripts, folder)  # compiles the modules
        together = cpu_seconds(scripts, folder)
        separate = sum(cpu_seconds([script], folder) for script in scripts)
    print(f"{len(scripts)} separate calls: {separate:.1f} CPU seconds; one call: {together:.1f} CPU seconds")
    print(f"ratio: {together / separate:.2f} (target for 20 scripts: at most {TARGET})")


if __name__ == "__main__":
    main()
