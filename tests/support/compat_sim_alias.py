"""Builders and data that `tests/compat/test_sim_alias.py` shares with other tests."""

import os
import subprocess
import sys


def python(folder, *arguments, path=""):
    """A call of this Python in a folder that has never heard of this repository."""
    kept = {name: value for name, value in os.environ.items() if not name.startswith(("PYTEST", "PYTHON", "COV"))}
    done = subprocess.run(
        [sys.executable, *arguments],
        cwd=folder,
        env={**kept, "PYTHONPATH": str(path)} if path else kept,
        capture_output=True,
        encoding="utf-8",
        check=False,
    )
    return done.returncode, done.stdout, done.stderr
