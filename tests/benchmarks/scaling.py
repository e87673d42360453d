"""How the CPU time of `failsim runbook` grows when the cluster or the script is ten times as large.

    python -m tests.benchmarks.scaling [WORD]    # only the cases whose name contains WORD

Every script loses a change, so the time includes the search for a fix. Each time is the lowest of five calls, made in
turn with those that it is compared with, and includes start-up. The second ratio compares the numbers of Python
function calls without start-up, which do not depend on the machine's load.
"""

from __future__ import annotations

import cProfile
import sys
from collections.abc import Sequence
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

from click.testing import CliRunner

from failsim import cli
from failsim.syntax.yaml_writer import write
from tests.benchmarks.cpu_time import time_runbook

SCRIPT, CLUSTER = "change.ps1", "cluster.yaml"
CALLS = 5


def edit(name: str, data: object) -> str:
    return rf"Set-ItemProperty -Path HKLM:\SOFTWARE\Contoso\App0 -Name {name} -Value {data}"


def make_script(kept: int = 1, rounds: int = 0, lost: int = 1) -> str:
    """Edits while the service is online, on `kept` lines and in a loop, and `lost` edits while it is offline."""
    lines = [edit(f"Kept{number}", number) for number in range(kept)]
    if rounds:
        lines.append(f"foreach ($number in 1..{rounds}) {{ {edit('Round$number', '$number')} }}")
    offline = (edit(f"Lost{number}", number) for number in range(lost))
    lines += ["Stop-ClusterResource Service0", *offline, "Start-ClusterResource Service0"]
    return "\n".join(lines) + "\n"


def make_cluster(roles: int = 1, values: int = 1) -> str:
    """Two nodes. Each role is a service with an address, a name and a checkpoint; the first one has `values` values."""
    groups, registry = {}, {}
    for number in range(roles):
        key = rf"SOFTWARE\Contoso\App{number}"
        service = {"depends_on": [f"Name{number}"], "checkpoints": [key]}
        name = {"depends_on": [f"Address{number}"]}
        resources = {f"Address{number}": {}, f"Name{number}": name, f"Service{number}": service}
        groups[f"Role{number}"] = {"preferred_owners": ["NODE1"], "resources": resources}
        registry[rf"HKLM\{key}"] = {f"Value{each}": each for each in range(1 if number else values)}
    cluster = {"profile": "wsfc", "nodes": ["NODE1", "NODE2"], "groups": groups}
    return write({"scenario": "Scaling", "cluster": cluster, "registry": {"all": registry}})


class Case(NamedTuple):
    """`grows`: the parameter of `make_script` or `make_cluster` that is `size`, and then ten times as large."""

    name: str
    grows: str
    size: int
    options: tuple[str, ...] = ()

    def write(self, folder: Path, size: int) -> Path:
        grown, is_cluster = {self.grows: size}, self.grows in ("roles", "values")
        folder.mkdir()
        (folder / SCRIPT).write_text(make_script() if is_cluster else make_script(**grown), encoding="utf-8")
        (folder / CLUSTER).write_text(make_cluster(**grown) if is_cluster else make_cluster(), encoding="utf-8")
        return folder


CASES = (
    Case("roles, --check", "roles", 5, ("--check",)),
    Case("lines, --check", "kept", 20, ("--check",)),
    Case("lines, --check --pace 5s-10min", "kept", 10, ("--check", "--pace", "5s-10min")),
    Case("rounds of a loop", "rounds", 50),
    Case("rounds of a loop, --fix", "rounds", 50, ("--fix",)),
    Case("lost changes", "lost", 20),
    Case("values in the cluster file", "values", 500),
)


def measure_times(case: Case, folders: Sequence[Path]) -> list[float]:
    arguments, code = (SCRIPT, "--cluster", CLUSTER, *case.options), 0 if "--fix" in case.options else 1
    return list(map(min, *([time_runbook(arguments, each, code) for each in folders] for _ in range(CALLS))))


def count_function_calls(case: Case, folder: Path) -> int:
    arguments = ["runbook", str(folder / SCRIPT), "--cluster", str(folder / CLUSTER), *case.options]
    with cProfile.Profile() as profile:
        CliRunner().invoke(cli.main, arguments, catch_exceptions=False)
    return sum(each.callcount for each in profile.getstats())


def main(word: str = "") -> None:
    print(f"{'':<32}{'size':>14}{'CPU seconds':>16}{'ratio':>7}{'function calls':>16}")
    for case in (each for each in CASES if word in each.name):
        with TemporaryDirectory(prefix="failsim-") as folder:
            sizes = (2, case.size, 10 * case.size)  # the first only imports the modules
            folders = [case.write(Path(folder, str(size)), size) for size in sizes]
            _, few, many = (count_function_calls(case, each) for each in folders)
            small, large = measure_times(case, folders[1:])
        span, times = f"{sizes[1]} to {sizes[2]:,}", f"{small:.2f} to {large:.2f}"
        print(f"{case.name:<32}{span:>14}{times:>16}{large / small:>7.1f}{many / few:>16.1f}", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:2])
