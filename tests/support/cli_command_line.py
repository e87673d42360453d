"""Builders and data that `tests/cli/test_command_line.py` shares with other tests."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

from failsim.cli import main
from tests.library import ROOT

EDIT = str(ROOT / "scenarios" / "offline-edit.yaml")
TIDY = str(ROOT / "scenarios" / "tidy-change.txt")


def called(capsys: pytest.CaptureFixture[str], *arguments: str) -> tuple[int, str, str]:
    """Status, standard output and standard error of a call, in process."""
    with pytest.raises(SystemExit) as end:
        main(list(arguments), prog_name="failsim")
    out, err = capsys.readouterr()
    return int(end.value.code or 0), out, err


def process(*arguments: str, cwd: Path = ROOT, **environment: str) -> subprocess.CompletedProcess[bytes]:
    """A call as a process of its own."""
    variables = {**os.environ, "PYTHONPATH": str(ROOT / "sim"), **environment}
    return subprocess.run(
        [sys.executable, "-m", "failsim", *arguments], capture_output=True, env=variables, cwd=cwd, check=False
    )
