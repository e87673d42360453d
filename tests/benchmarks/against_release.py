"""The library of the first release, checked whole by that release and by this code, in seconds of processor.

    python -m tests.benchmarks.against_release [ROUNDS]    # in a clone with its history

The search by histories of `growth` is that release's search, but on today's faster runs. Printed, never asserted.
"""

from __future__ import annotations

import io
import subprocess
import sys
import tempfile
import zipfile
from pathlib import Path
from statistics import median

RELEASE = "3332a66"
ROOT = Path(__file__).parents[2]

CHECKS = """
import sys, time
from {package} import load
from {package}.explore.check import check
scenarios = [load(f"scenarios/{{name}}") for name in sys.argv[1:]]
begun = time.process_time()
assert all(check(each).complete for each in scenarios)
print(time.process_time() - begun)
"""


def seconds(folder: Path, package: str, names: list[str]) -> float:
    """How long a new Python takes to check these scenarios of that folder, once they are loaded."""
    command = [sys.executable, "-c", CHECKS.format(package=package), *names]
    return float(subprocess.run(command, cwd=folder, stdout=subprocess.PIPE, check=True).stdout)


def main(rounds: int = 3) -> None:
    """Measure both in turn."""
    archive = subprocess.run(["git", "archive", "--format=zip", RELEASE], cwd=ROOT, stdout=subprocess.PIPE, check=True)
    with tempfile.TemporaryDirectory() as name:
        zipfile.ZipFile(io.BytesIO(archive.stdout)).extractall(name)
        names = sorted(each.name for each in Path(name, "scenarios").glob("*.yaml"))
        ratios = []
        for _ in range(rounds):
            old, new = seconds(Path(name), "sim", names), seconds(ROOT, "failsim", names)
            ratios.append(new / old)
            print(f"{len(names)} scenarios: {old:.2f} s then, {new:.2f} s now", flush=True)
    print(f"{median(ratios):.3f} of the time")


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
