"""How the CPU time of `failsim runbook` grows when the cluster or the script is ten times as large.

    python -m tests.benchmarks.scaling [WORD]    # only the cases whose name contains WORD

Every script loses a change, so the time includes the search for a fix. Each time is the lowest of five calls, made in
turn with those that it is compared with. The second ratio leaves out the time of a one-line script, which is mostly
start-up. It needs a POSIX system, because Windows does not report the CPU time of child processes.
"""

from __future__ import annotations

import sys
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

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
    if lost:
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


def measure(case: Case, folder: Path) -> tuple[float, ...]:
    """The times of a one-line script, of the small input and of the large one."""
    least = Case("one line", "lost", 0).write(folder / "least", 0)
    small, large = (case.write(folder / str(size), size) for size in (case.size, 10 * case.size))
    code = 0 if "--fix" in case.options else 1
    plain = (SCRIPT, "--cluster", CLUSTER)
    calls = ((plain, least, 0), *(((*plain, *case.options), each, code) for each in (small, large)))
    return tuple(map(min, *([time_runbook(*each) for each in calls] for _ in range(CALLS))))


def main(word: str = "") -> None:
    print(f"{'':<32}{'size':>14}{'CPU seconds':>16}{'ratio':>7}{'without start-up':>18}")
    for case in (each for each in CASES if word in each.name):
        with TemporaryDirectory(prefix="failsim-") as folder:
            least, small, large = measure(case, Path(folder))
        sizes, times = f"{case.size} to {10 * case.size:,}", f"{small:.2f} to {large:.2f}"
        net = f"{(large - least) / (small - least):.1f}" if small > least else "-"
        print(f"{case.name:<32}{sizes:>14}{times:>16}{large / small:>7.1f}{net:>18}", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:2])
