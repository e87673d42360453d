"""Run the slow checks at full size, in named parts: `.ci/run long [PART ...]`.

Without a part, all of them run. Each result is written to `reports/out/evidence.md` at once, and the report keeps the
results of the other parts. The exit code is 1 if a check fails, and 2 for an unknown part.

`.ci/run` calls this module with `--check-names` before it installs anything, so it uses only the standard library.
"""

from __future__ import annotations

import os
import subprocess
import sys
import time
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

REPORT = Path("reports/out/evidence.md")
HEAD = "# Evidence\n\nWritten by `.ci/run long`. Each result names the commit at which the check ran.\n"


class Check(NamedTuple):
    title: str
    command: str


class Part(NamedTuple):
    """`minutes`: estimated for two idle cores from the part's measured CPU time. Split one that takes 30 or more."""

    minutes: int
    checks: Sequence[Check]


def tests(title: str, paths: str) -> Check:
    """Test folders or files, with the counts of the size `long` in `tests/sizes.py`."""
    return Check(title, f"python -m pytest {paths}")


def printed(title: str, module: str) -> Check:
    """A program that prints figures."""
    return Check(title, f"python -m tests.{module}")


_UNIT_FOLDERS = (
    "tests/benchmarks tests/checkpoint tests/cli tests/commands tests/compat tests/history tests/judge "
    "tests/pytest_plugin tests/registry tests/scenario tests/scripts tests/snapshots tests/sql_server tests/cluster "
    "tests/syntax tests/driver tests/files tests/limits tests/rules tests/windows scenarios"
)

# `tests/differential` and `tests/fuzz` are divided by file, because each is too slow for one part.
PARTS = {
    "units": Part(13, [tests("Unit tests and bundled scenarios", _UNIT_FOLDERS)]),
    "harness": Part(8, [tests("The Python harness and its exports", "tests/harness tests/winreg")]),
    "procedures": Part(8, [tests("Procedures, the CI gate and the lab", "tests/runbook tests/gate tests/lab")]),
    "inventory": Part(20, [tests("The collector, audit and import", "tests/inventory")]),
    "pages": Part(10, [tests("Reports and the playground", "tests/report tests/playground")]),
    "explore": Part(23, [tests("Checks, loss maps, sweeps, replays and shrinking", "tests/explore")]),
    "design": Part(
        12,
        [
            tests("The review of designs", "tests/design"),
            printed("200 random designs, compared with check", "design.test_against_check 200"),
        ],
    ),
    "design-cells": Part(20, [printed("200 designs with and without reductions", "design.test_reductions 1000 200")]),
    "design-whole": Part(15, [printed("Every cell with and without reductions", "design.test_reductions 2000 10 all")]),
    "design-speed": Part(6, [printed("Design reviews, compared with f3879c73", "benchmarks.design_review")]),
    "covered": Part(20, [printed("Disturbances that another search covers", "explore.both_disturbances 2000")]),
    "reductions": Part(28, [printed("Searches with and without reductions", "explore.both_searches 2000 2000000")]),
    "random-runs": Part(14, [printed("Random runs, compared with check", "explore.attack 400 100000 --first 2000000")]),
    "seeds": Part(
        21,
        [
            printed("100,000 seeds over the bundled scenarios, and their replays", "explore.seeds 100000"),
            printed("What shrinking leaves of long random failures", "explore.test_shrink 30"),
            printed("The smallest change that prevents each loss", "explore.test_blame 500"),
        ],
    ),
    "laws": Part(
        12,
        [
            tests("Properties that must hold for all inputs", "tests/laws tests/simulated"),
            printed("The fates of writes under each policy, and undo files", "laws.test_policies 2000"),
        ],
    ),
    "core-laws": Part(
        12,
        [
            printed("Fates, compared with the data that the service had", "laws.test_fates 400000 3000"),
            printed("Recovery after every fault has ended", "laws.recovery 400000 3000"),
            printed("Renamed nodes", "laws.equivalent_scenarios names 300000 3000"),
            printed("Settings in a step or in the file", "laws.equivalent_scenarios settings 300000 3000"),
            printed("Reordered nodes and roles", "laws.reordering 300000 300"),
        ],
    ),
    "reference": Part(
        13,
        [
            tests("Comparison with an independent implementation", "tests/reference"),
            printed("Random timelines: coverage and differences", "reference.test_reference 12000"),
            printed("5,000 outage scenarios: coverage and differences", "reference.test_outages 5000 3000000"),
            printed("3,000 placement scenarios: coverage and differences", "reference.test_placement 3000 8000000"),
        ],
    ),
    "quality": Part(
        16,
        [
            tests("Planted bugs, suggested fixes and the fidelity ledger", "tests/quality"),
            printed("The effect of suggested fixes, by cause", "quality.test_advice 3000"),
            printed("Which scenarios fail when a rule is broken", "quality.test_sabotage"),
            printed("Which stories and scenarios fail when a policy is broken", "quality.test_planted_policies"),
            printed("Planted bugs in membership", "quality.test_planted_membership"),
            printed("Planted bugs in votes and witnesses", "quality.test_planted_votes"),
            printed("Planted bugs in the cluster database", "quality.test_planted_database"),
        ],
    ),
    "finding-power": Part(23, [printed("How soon each search finds planted bugs", "quality.finding_power")]),
    "campaigns": Part(
        8,
        [
            printed("1,000,000 events of random faults, by cluster size", "quality.campaign 1000000"),
            printed("1,000,000 events of random faults, with votes", "quality.campaign 1000000 wsfc"),
        ],
    ),
    "store": Part(
        18,
        [
            tests("Crashes of the store, hive readers and live runs", "tests/crashes tests/hives tests/live"),
            printed("Crash states of the store, and concurrent owners", "crashes.enumerate"),
            printed("Planted bugs in the store, and the smallest crash that shows each", "crashes.planted"),
            printed("Agreement with each independent hive reader", "hives.test_agreement 1000"),
        ],
    ),
    "wine": Part(
        4,
        [
            tests("Wine's registry and reg.exe, and PowerShell's registry provider", "tests/wine"),
            printed("Registry operations, compared with Wine", "wine.test_registry_against_wine 20000"),
            printed("reg.exe command lines, compared with Wine", "wine.test_reg_exe_against_wine"),
        ],
    ),
    "fuzz-files": Part(
        19,
        [
            tests(
                "Malformed scenarios, commands, hives and .reg files",
                "tests/fuzz/test_scenarios.py tests/fuzz/test_language.py tests/fuzz/test_hives.py",
            )
        ],
    ),
    "fuzz-procedures": Part(15, [tests("Malformed scripts and tickets", "tests/fuzz/test_procedures.py")]),
    "planted-losses": Part(6, [tests("Scripts with planted losses", "tests/differential/test_planted.py")]),
    "idle-lines": Part(
        10, [tests("Idle lines and comments change no result", "tests/differential/test_idle_lines.py")]
    ),
    "rollback-fixes": Part(
        2, [tests("Corrected rollbacks in PowerShell", "tests/differential/test_rollback_fixes.py")]
    ),
    "powershell": Part(
        15,
        [
            tests(
                "Generated scripts and their fixes, compared with real PowerShell",
                "tests/differential/test_pwsh.py tests/differential/test_fixes.py tests/differential/test_failures.py",
            )
        ],
    ),
    "survey": Part(22, [printed("Results of planted losses and safe versions", "differential.survey 5000 --pwsh")]),
    "fixes": Part(12, [printed("Fixed scripts in real PowerShell", "differential.fixes 1000 --first 200000")]),
    "stability": Part(
        25,
        [
            tests("Passing scripts with concrete values for their unknowns", "tests/differential/test_stability.py"),
            printed("20,000 runs with concrete values", "differential.stability 20000"),
        ],
    ),
    "mutations": Part(
        5,
        [
            tests("Planted losses when an interpreter feature is disabled", "tests/differential/test_mutations.py"),
            printed("Results for each disabled feature", "differential.mutations 100"),
        ],
    ),
    "growth": Part(5, [printed("Check time as procedures grow", "benchmarks.growth 100")]),
    "benchmarks": Part(
        15,
        [
            printed("Reading and writing hives", "benchmarks.hives"),
            printed("runbook with ten times the roles, lines and values", "benchmarks.scaling"),
            printed("A disturbed check on a cluster of 30 roles", "benchmarks.many_roles"),
            printed("One call on 20 scripts, compared with 20 calls", "benchmarks.many_scripts"),
            printed("Checking the bundled scenarios, compared with the first release", "benchmarks.against_release"),
            printed("Start-up, runs and a disturbed check, compared with release 0.3.0", "benchmarks.speed"),
            printed("Short scripts, compared with f3879c73", "benchmarks.short_scripts"),
            printed("States per second, compared with other model checkers", "benchmarks.model_checkers"),
            printed("Simulation speed, compared with SimPy", "benchmarks.simulation"),
            printed("Sleeps of a program, compared with a generator", "benchmarks.program_sleeps"),
            printed("Sweep speed on one processor and on all", "benchmarks.sweep"),
        ],
    ),
    "windows": Part(6, [Check("The zip and all quick tests on Python for Windows", ".ci/windows long")]),
}
CHECKS = [check for part in PARTS.values() for check in part.checks]


def run_check(check: Check, commit: str) -> tuple[bool, str]:
    """Return whether the check passed, and its section of the report."""
    program, *arguments = check.command.split()
    start = time.monotonic()
    done = subprocess.run(
        [sys.executable if program == "python" else program, *arguments],
        env={**os.environ, "FAILSIM_TESTS": "long"},
        capture_output=True,
        text=True,
        check=False,
    )
    passed = done.returncode == 0
    outcome = f"{'passed' if passed else 'FAILED'} in {time.monotonic() - start:.0f} s"
    if not passed:
        print(done.stdout[-4000:], done.stderr[-4000:], sep="\n", file=sys.stderr)
    print(f"{check.title}: {outcome}", flush=True)
    output = done.stdout.rstrip()
    if "pytest" in arguments:
        output = output.rpartition("\n")[2]  # the summary line
    return passed, f"{check.title}\n\n`{check.command}` at {commit}: {outcome}\n\n```text\n{output}\n```\n"


def write_section(check: Check, section: str) -> None:
    """Replace one section of the report, and keep the others."""
    text = REPORT.read_text(encoding="utf-8") if REPORT.exists() else ""
    by_command = {each.split("`")[1]: each for each in text.split("\n## ")[1:] if "`" in each}
    by_command[check.command] = section
    sections = [by_command.get(each.command, f"{each.title}\n\n`{each.command}`: not run\n") for each in CHECKS]
    REPORT.parent.mkdir(parents=True, exist_ok=True)
    REPORT.write_text("\n## ".join([HEAD, *sections]), encoding="utf-8")


def main(arguments: Sequence[str]) -> int:
    names = [each for each in arguments if each != "--check-names"]
    if unknown := [name for name in names if name not in PARTS]:
        print(f".ci/run long: unknown part {unknown[0]!r}; the parts and their estimated times are:", file=sys.stderr)
        for name, part in PARTS.items():
            print(f"  {name:16}{part.minutes:3} min", file=sys.stderr)
        return 2
    if "--check-names" in arguments:
        return 0
    commit = subprocess.run(["git", "rev-parse", "--short", "HEAD"], capture_output=True, text=True, check=True).stdout
    status = 0
    for name in names or PARTS:
        print(f"== {name}", flush=True)
        for check in PARTS[name].checks:
            passed, section = run_check(check, commit.strip())
            write_section(check, section)
            status |= not passed
    return status


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
