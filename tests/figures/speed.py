"""CPU time and memory for the workloads in `tests/benchmarks/`. Each time is the lowest of `rounds`."""

import json
import shlex
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import failsim
from failsim.scenario.model import Scenario
from tests import library
from tests.benchmarks import (
    cases,
    crash_points,
    designs,
    growth,
    harness_steps,
    long_faults,
    many_roles,
    scaling,
    years,
)
from tests.benchmarks.busy_cluster import busy
from tests.benchmarks.cpu_time import time_call, time_command
from tests.benchmarks.program_sleeps import SLEEPING_SCRIPT, run_program
from tests.figures.results import Table
from tests.gate import sample_repository


@contextmanager
def _temporary_folder() -> Iterator[Path]:
    with TemporaryDirectory(prefix="failsim-") as name:
        yield Path(name)


def _command_row(title: str, command: str, folder: Path, rounds: int, exit_code: int = 0) -> dict[str, Any]:
    usage = min(time_command(shlex.split(command), folder, exit_code) for _ in range(rounds))
    return {"Input": title, "CPU seconds": usage.seconds, "MB": usage.megabytes}


def _ratio_row(title: str, small: Callable[[], float], large: Callable[[], float], rounds: int) -> dict[str, Any]:
    """The two take turns, so that a change in the machine's load affects both."""
    before, after = map(min, zip(*[(small(), large()) for _ in range(rounds)], strict=True))
    return {"Change": title, "CPU seconds before": before, "After": after, "Ratio": round(after / before, 2)}


def scripts(rounds: int) -> Table:
    with _temporary_folder() as folder, _temporary_folder() as repository:
        cases.write(cases.SUBJECTS[0], folder)
        sample_repository.write(repository)
        single = {"Four lines": "short.ps1", "60 lines, with five unknown conditions that log or stop": "careful.ps1"}
        rows = [
            _command_row(title, f"runbook {file} --cluster cluster.yaml", folder, rounds)
            for title, file in single.items()
        ]
        files = sample_repository.SCRIPTS
        title = f"{len(files)} scripts in one call"
        return Table([*rows, _command_row(title, f"runbook {shlex.join(files)}", repository, rounds, exit_code=1)])


def disturbed(roles: int, rounds: int) -> Table:
    with _temporary_folder() as folder:
        many_roles.write_cluster(folder / "collected", roles)
        (folder / "change.ps1").write_text(many_roles.SCRIPT, encoding="utf-8")
        title = f"20 lines with `--check --disturbed`, on 4 nodes with {roles} roles"
        command = "runbook change.ps1 --cluster collected --check --disturbed"
        return Table([_command_row(title, command, folder, rounds, exit_code=1)])


def script_growth(rounds: int) -> Table:
    def seconds(case: scaling.Case, folder: Path) -> float:
        arguments = ["runbook", scaling.SCRIPT, "--cluster", scaling.CLUSTER, *case.options]
        return time_command(arguments, folder, 0 if "--fix" in case.options else 1).seconds

    rows = []
    for case in scaling.CASES:
        with _temporary_folder() as folder:
            sizes = case.size, 10 * case.size
            small, large = (partial(seconds, case, case.write(folder / str(size), size)) for size in sizes)
            rows.append(_ratio_row(f"From {sizes[0]} to {sizes[1]:,} {case.name}", small, large, rounds))
    return Table(rows)


def runs(rounds: int) -> Table:
    bundled = [library.scenario(name) for name in library.NAMES]
    workloads = {
        f"All {len(bundled)} bundled scenarios": bundled,
        "An idle year of two nodes": [failsim.loads(years.CLUSTER + "until: 365d")],
        "A year with 5% `network-loss` (`mtbf: 1000h`, `repair: 8h`)": [failsim.loads(long_faults.LOSSY_YEAR)],
        "A one-day storage outage under three roles, with every restart recorded": [long_faults.storage_outage(3)],
        "An hour of edits, moves and crashes on 16 nodes with 64 roles": [busy(16, 64, 3600)],
    }
    rows = [
        {"Input": title, "CPU seconds": min(time_call(_explain_all, scenarios) for _ in range(rounds))}
        for title, scenarios in workloads.items()
    ]
    return Table(rows)


def _explain_all(scenarios: list[Scenario]) -> None:
    for scenario in scenarios:
        years.explain(scenario)


def run_growth(rounds: int) -> Table:
    def compare(title: str, work: Callable[[Any], object], small: object, large: object) -> dict[str, Any]:
        return _ratio_row(title, partial(time_call, work, small), partial(time_call, work, large), rounds)

    with _temporary_folder() as folder:
        (folder / "loop.py").write_text(SLEEPING_SCRIPT, encoding="utf-8")
        outages = partial(years.overlapping, years.OUTAGES["a witness that fails during a crash"])
        steps = harness_steps.make_steps
        bare, full = partial(time_call, years.bare_crashes, 300), partial(time_call, years.explain, years.crashes(300))
        rows = [
            compare("From 5 to 50 years of random faults", years.explain, years.at_random(5), years.at_random(50)),
            compare("From 2 to 200 hours for each of 12 outages", years.explain, outages(2), outages(200)),
            compare("From 100 to 1,000 steps of a `Simulation`", harness_steps.simulate, steps(100), steps(1000)),
            compare("From 500 to 5,000 sleeps of a `Program`", partial(run_program, folder / "loop.py"), 500, 5000),
            _ratio_row("From bare SimPy timers to failsim, for 300 crashes", bare, full, rounds),
        ]
    return Table(rows)


def crashes(writes: int, calls: int, rounds: int) -> Table:
    with _temporary_folder() as folder:
        script = folder / "jobs.py"
        script.write_text(crash_points.SCRIPT, encoding="utf-8")
        manual = partial(time_call, crash_points.by_hand, script, writes)
        automatic = partial(time_call, crash_points.with_crashes, script, writes)
        row = _ratio_row(f"From {3 * writes} hand-written crashes to `failsim.crashes`", manual, automatic, rounds)
        blocks = crash_points.count_blocks(script, writes, calls)
    # Caches of a fixed size fill and empty, so compare the peaks.
    first, last = max(blocks[: calls // 4]), max(blocks[calls // 4 :])
    row[f"Memory growth in {3 * writes * calls:,} points"] = f"{last / first - 1:z.1%}"
    limits = {"the ratio is above 1.5": row["Ratio"] > 1.5, "memory grows by more than 1%": last > 1.01 * first}
    return Table([row], [text for text, is_exceeded in limits.items() if is_exceeded])


def checks(rounds: int) -> Table:
    def check(scenario: Scenario) -> None:
        assert failsim.check(scenario).complete, "the search is incomplete"

    procedures = [
        ("25 lines, five roles", "Nothing", growth.procedure(25, groups=5)),
        ("5 lines, one role", "A node", growth.procedure(5, faults=1)),
        ("20 lines, one role", "A node", growth.procedure(20, faults=1)),
        ("5 lines, one role", "A node and a service", growth.procedure(5, faults=2)),
    ]
    rows = []
    for title, faults, scenario in procedures:
        seconds = min(time_call(check, scenario) for _ in range(rounds))
        rows.append({"Procedure": title, "What can fail at any time": faults, "CPU seconds": seconds})
    return Table(rows)


def reviews(rounds: int) -> Table:
    rows = []
    with _temporary_folder() as folder:
        for title, design in designs.DESIGNS.items():
            (folder / "design.yaml").write_text(json.dumps(design), encoding="utf-8")
            rows.append(_command_row(title, "survive design.yaml --no-suggest --jobs 1", folder, rounds))
    return Table(rows)
