"""A fresh virtual environment with failsim in it, from its wheel: what a stranger has after `pip install`."""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Mapping
from pathlib import Path

from tests.library import ROOT

QUIET = ("--quiet", "--disable-pip-version-check")

UV = os.environ.get("FAILSIM_UV")
"""The path of uv, which installs several times as fast as pip. An environment then has pip only if it names it."""


class Environment:
    """The environment below `base`; `extra` is one of failsim's, `others` are packages beside it."""

    def __init__(self, base: Path, *others: str, extra: str = "") -> None:
        self.folder = base / "environment"
        self.python = self.folder / ("Scripts" if sys.platform == "win32" else "bin") / "python"
        wheels = base / "wheel"
        if UV:
            _call(UV, "build", "--wheel", "--python", sys.executable, "--out-dir", wheels, ROOT)
            _call(sys.executable, "-m", "venv", "--without-pip", self.folder)
            install: tuple[str | Path, ...] = (UV, "pip", "install", "--python", self.python)
        else:
            _call(sys.executable, "-m", "pip", "wheel", *QUIET, "--no-deps", "-w", wheels, ROOT)
            _call(sys.executable, "-m", "venv", self.folder)
            install = (self.python, "-m", "pip", "install", "--no-compile", *QUIET)
        (wheel,) = wheels.glob("failsim-*.whl")
        _call(*install, f"{wheel}[{extra}]" if extra else wheel, *others)

    def run(
        self, *arguments: str, folder: Path, variables: Mapping[str, str] | None = None
    ) -> subprocess.CompletedProcess[str]:
        """A call of its Python in a folder, with nothing of this repository and its tests about it."""
        kept = {name: value for name, value in os.environ.items() if not name.startswith(("PYTEST", "PYTHON", "COV"))}
        return subprocess.run(
            [str(self.python), *arguments],
            cwd=folder,
            env={**kept, "PYTHONIOENCODING": "utf-8", **(variables or {})},
            capture_output=True,
            encoding="utf-8",
            check=False,
        )


def _call(*arguments: str | Path) -> None:
    subprocess.run(arguments, check=True, capture_output=True)
