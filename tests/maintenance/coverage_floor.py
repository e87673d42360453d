"""Check each package's minimum branch coverage: `python -m tests.maintenance.coverage_floor`."""

from __future__ import annotations

import os
import subprocess
import sys

FLOORS = {"registry": 95, "checkpoint": 95, "judge": 95}
"""Per cent of lines and branches."""

TESTS = (
    *(
        "judge",
        "registry",
        "stories",
        "checkpoint",
        "history",
        "inventory/test_loose_files.py",
        "crashes/test_sectors.py",
        "crashes/test_store.py",
    ),
    *("laws/test_database.py", "laws/test_runs.py", "quality/test_advice.py", "snapshots/test_documents.py"),
    *("syntax/quoting/test_read_back.py", "report/test_terminal.py"),
    *("explore/test_recommendation.py", "syntax/quoting/test_reports.py", "cli/test_wording.py", "cli/test_results.py"),
)
"""What reaches those rooms' lines, few examples of each. All tests would take ten times as long, for a line or two."""


def main() -> int:
    """Print each room's coverage; 1 where one is below its floor, or a test fails."""
    measured = [f"--cov=sim/failsim/{room}" for room in FLOORS]
    tests = [f"tests/{each}" for each in TESTS]
    command = [sys.executable, "-m", "pytest", "-q", "-n", "logical", *measured, "--cov-report=", *tests]
    few = {**os.environ, "FAILSIM_TESTS": "few"}
    status = int(subprocess.run(command, check=False, env=few).returncode != 0)
    for room, floor in FLOORS.items():
        command = [sys.executable, "-m", "coverage", "report", f"--include=sim/failsim/{room}/*", "--format=total"]
        total = float(subprocess.run(command, capture_output=True, text=True, check=True).stdout)
        print(f"coverage of {room}: {total:.0f} %, floor {floor} %")
        status |= total < floor
    return status


if __name__ == "__main__":
    sys.exit(main())
