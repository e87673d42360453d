"""Print the test folders for what has changed since a commit: `python -m tests.maintenance.changed COMMIT`.

Uncommitted and new files count too. `.ci/quick --since COMMIT` runs these folders.
"""

import subprocess
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path, PurePosixPath

ROOT = Path(__file__).parents[2]

ALSO_TESTED_IN = {
    "checkpoint": ("crashes", "reference"),
    "cluster": ("reference",),
    "driver": ("reference",),
    "judge": ("reference",),
    "scripts": ("runbook", "report", "differential"),
    "explore": ("design",),
    "harness": ("winreg",),
}
"""The folders that test a package, apart from the one with its name."""


def list_folders(path: PurePosixPath) -> Iterator[str]:
    match path.parts:
        case ["sim", "failsim", package, _, *_]:
            yield from (package, *ALSO_TESTED_IN.get(package, ()))
        case ["sim", "failsim", _]:  # the Python API
            yield "harness"
        case ["tests", folder, _, *_]:
            yield folder
        case ["README.md"] | ["sim", "docs", *_] | ["notebooks", *_]:
            yield "snapshots"


def select_folders(paths: Iterable[str]) -> list[str]:
    names = {name for path in paths for name in list_folders(PurePosixPath(path))}
    return [f"tests/{name}" for name in sorted(names) if any((ROOT / "tests" / name).rglob("test_*.py"))]


def git(*arguments: str) -> list[str]:
    done = subprocess.run(["git", *arguments], cwd=ROOT, capture_output=True, encoding="utf-8", check=False)
    if done.returncode:
        sys.exit(f"cannot compare with '{sys.argv[1]}'; name a commit or a branch of this repository")
    return done.stdout.split("\0")


if __name__ == "__main__":
    changed = git("diff", "-z", "--name-only", "--no-renames", sys.argv[1], "--")
    print(*select_folders(changed + git("ls-files", "-z", "--others", "--exclude-standard")))
