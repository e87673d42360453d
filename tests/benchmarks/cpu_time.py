"""The CPU time of a call of `failsim runbook`. It needs a POSIX system: Windows does not report that of a child."""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path

from tests.library import ROOT


def time_runbook(arguments: Sequence[str], folder: Path, exit_code: int) -> float:
    """The CPU seconds of one call and its worker processes. Raises RuntimeError unless it has this exit code."""
    variables = {**os.environ, "PYTHONPATH": str(ROOT / "sim")}
    variables.pop("PYTHONDONTWRITEBYTECODE", None)  # compiling in each call would flatter a ratio
    before = os.times()
    command = [sys.executable, "-m", "failsim", "runbook", *arguments]
    done = subprocess.run(command, cwd=folder, env=variables, capture_output=True, check=False)
    after = os.times()
    if done.returncode != exit_code:
        raise RuntimeError(f"unexpected exit code {done.returncode} for {arguments}: {done.stdout + done.stderr!r}")
    return after.children_user + after.children_system - before.children_user - before.children_system
