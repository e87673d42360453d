"""The zip's failsim.exe, in a Wine prefix without Python, gives the same results as failsim on Linux.

`.ci/windows` builds the zip, unpacks it in a new prefix and names this file. pytest does not collect it otherwise.
"""

from __future__ import annotations

import json
import os
import re
import shlex
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

import pytest

from failsim.cli import COMMANDS
from tests.inventory.collected import Planted
from tests.library import ROOT
from tests.support.readme import follow_readme

EDIT = "scenarios/offline-edit.yaml"
KEY = r"HKLM:\SOFTWARE\Contoso\Spooler"
SAFE = f"Set-ItemProperty '{KEY}' Port 8080\n"
UNSAFE = f"Stop-ClusterResource Spooler\n{SAFE}Start-ClusterResource Spooler\n"
FILES = {
    "cluster.yaml": r"""cluster:
  release: 2022
  nodes: [NODE1, NODE2]
  quorum: {model: NodeAndFileShareMajority, witness: '\\FILES\Witness'}
  groups:
    Print Group: {resources: {Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}}}
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}
""",
    "star.ps1": "param($Name)\nif ($Name -eq '*') { Stop-ClusterResource Spooler }\n"
    f"{SAFE}if ($Name -eq '*') {{ Start-ClusterResource Spooler }}\n",
    "port[1].ps1": UNSAFE,
    "port1.ps1": SAFE,
    "values.ps1": f"Stop-ClusterResource Spooler\nSet-ItemProperty '{KEY}' Text \"$args\"\n"
    "Start-ClusterResource Spooler\n",
    "call.ps1": f"$path = '{KEY}'\nfunction Set-Port($Key) {{\n"
    "Stop-ClusterResource Spooler\nSet-ItemProperty $Key Port 8080\nStart-ClusterResource Spooler\n}\n",
    "one/port.ps1": SAFE,
    "one/.venv/Scripts/Activate.ps1": "Invoke-Unknown\n",
    "one/.venv/pyvenv.cfg": "",
    "window.yaml": rf"""scenario: The port survives a crash
cluster:
  release: 2019
  nodes: [NODE1, NODE2]
  quorum: NodeAndDiskMajority
  groups:
    Print Group:
      resources:
        Spooler: {{checkpoints: ['SOFTWARE\Contoso\Spooler']}}
steps:
  - {{at: 10s, on: NODE1, do: 'Set-ItemProperty {KEY} Port 8080', as: port}}
  - {{at: 20s, fault: crash, node: NODE1}}
registry:
  all:
    HKLM\SOFTWARE\Contoso\Spooler: {{Port: 80}}
expect:
  writes: {{port: kept}}
""",
    "port.reg": 'REGEDIT4\n\n[HKEY_LOCAL_MACHINE\\SOFTWARE\\Contoso]\n"Port"=dword:00000050\n',
}


class Result(NamedTuple):
    code: int
    out: str
    err: str


class System(NamedTuple):
    """A working folder, and the command that starts failsim there."""

    folder: Path
    program: tuple[str, ...]
    columns: int = 80

    def start(self, *arguments: str) -> Result:
        done = subprocess.run(
            arguments,
            cwd=self.folder,
            env={**os.environ, "COLUMNS": str(self.columns)},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            encoding="utf-8",
            errors="replace",
            timeout=300,
            check=False,
        )
        return Result(done.returncode, done.stdout, done.stderr)

    def run(self, *arguments: str) -> Result:
        return self.start(*self.program, *arguments)

    def prepare(self) -> System:
        self.folder.mkdir(exist_ok=True)
        copied = self.run("examples", "--copy", "scenarios")
        assert copied.code == 0, copied
        for name, text in FILES.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / name).write_text(text, encoding="utf-8")
        Planted(1).write(self.folder / "collected")
        return self


@pytest.fixture(scope="module")
def linux(tmp_path_factory: pytest.TempPathFactory) -> System:
    return System(tmp_path_factory.mktemp("linux"), (sys.executable, "-m", "failsim")).prepare()


@pytest.fixture(scope="module")
def unpacked() -> Path:
    drive = Path(os.environ["WINEPREFIX"], "drive_c")
    folder = drive / "Werkzeuge für Cluster"
    assert list(drive.rglob("python*.exe")) == [folder / "runtime" / "python.exe"]
    return folder


@pytest.fixture(scope="module")
def windows(unpacked: Path) -> System:
    folder = unpacked.parent / f"Meine Änderungen {os.getpid()}"
    # Without a modern console, rich leaves the last column empty.
    return System(folder, ("wine", str(unpacked / "failsim.exe")), columns=81).prepare()


def outline(result: Result) -> tuple[int, list[str]]:
    """The exit code and the first and last words. The lines between may be wrapped and drawn differently."""
    words = re.findall(r"[A-Za-z0-9]+", result.out)
    return result.code, words[:8] + words[-8:]


def test_readme_commands(windows: System) -> None:
    system = windows._replace(folder=windows.folder / "readme")
    system.folder.mkdir()
    for (command, shown), code in zip(follow_readme(system.folder), (1, 0, 0, 0, 1), strict=True):
        result = system.run(*shlex.split(command)[1:])
        assert result.code == code, result
        assert shown.rpartition("...\n")[2] in result.out + result.err, result


def test_python_drives_a_simulation(windows: System, linux: System, unpacked: Path) -> None:
    code = """import failsim
sim = failsim.Simulation("cluster.yaml")
sim.fault("crash", node="NODE1")
sim.advance_until(lambda: sim.role("Print Group").online, within="2min")
"""
    result = windows.start("wine", str(unpacked / "runtime" / "python.exe"), "-c", code)
    assert result[:2] == (0, linux.start(sys.executable, "-c", code).out)


def test_commands_in_the_zips_readme(windows: System, unpacked: Path) -> None:
    lines = (unpacked / "README.txt").read_text(encoding="ascii").splitlines()
    commands = [line.split()[1:] for line in lines if line.startswith("    .\\failsim.exe ")]
    assert [windows.run(*command).code for command in commands] == [0, 0, 1, 0]


CALLS = [
    (1, "runbook scenarios/change-port.ps1 --cluster cluster.yaml --check --json", None),
    (0, "runbook scenarios/change-port.ps1 --cluster cluster.yaml --fix --out fixed.ps1", "fixed.ps1"),
    (0, "explain offline-edit", None),
    (0, "demo --page demo.html", "demo.html"),
    (0, "init new.yaml --nodes N1,N2 --sql-server 2019 --network-name SQLPROD", None),
    (0, "examples", None),
    (0, "collector --out collector.ps1", "collector.ps1"),
    (0, "lab --out lab.ps1", "lab.ps1"),
    (2, "play --levels missing", None),  # tests/playground/test_server.py runs the server
    (1, "audit collected --json", None),
    (1, "audit scenarios/made-up-cluster --json", None),
    (0, "import collected --out imported.yaml", None),
    (0, "hive from-reg port.reg --out port.hiv", "port.hiv"),
    (0, f"run {EDIT} --seed 7 --history history.jsonl --json", "history.jsonl"),
    (0, "check window.yaml", None),
    (0, "sweep window.yaml --seeds 20 --jobs 2", None),
    (0, "survive window.yaml --no-suggest --csv survive.csv", "survive.csv"),
    (0, f"blame {EDIT} --json", None),
    (0, f"report {EDIT} --out reports", "reports/offline-edit.md"),
    (0, f"compare {EDIT} window.yaml --page compared.html", "compared.html"),
    (0, "fidelity", None),
    (0, "profile wsfc", None),
    (0, "schema", None),
]
"""The exit code, the arguments, and a written file that must be the same on both systems."""


def test_every_subcommand_is_called() -> None:
    assert {command.split()[0] for _, command, _ in CALLS} | {"replay", "live"} == set(COMMANDS)


@pytest.mark.parametrize(("code", "command", "file"), CALLS, ids=[command.split()[0] for _, command, _ in CALLS])
def test_subcommand(windows: System, linux: System, code: int, command: str, file: str | None) -> None:
    result, expected = windows.run(*command.split()), linux.run(*command.split())
    assert result.code == code, result
    assert outline(result) == outline(expected)
    if "--json" in command:
        assert json.loads(result.out) == json.loads(expected.out)
    if file:
        assert (windows.folder / file).read_bytes() == (linux.folder / file).read_bytes()


def test_live_says_that_it_needs_linux(windows: System) -> None:
    result = windows.run("live", EDIT, "--dir", "live")
    assert result.code == 2
    assert "Linux" in result.err


def test_figures_do_not_ask_for_pip_in_the_zip(windows: System) -> None:
    result = windows.run("report", EDIT, "--out", "figures", "--form", "figure")
    assert result.code == 2
    assert "the zip" in result.err


def test_json_of_all_bundled_scenarios(windows: System, linux: System) -> None:
    names = sorted(f"scenarios/{path.name}" for path in (ROOT / "scenarios").glob("*.yaml"))
    result, expected = windows.run("run", "--json", *names), linux.run("run", "--json", *names)
    assert expected.out.count('"replay":') >= len(names)  # a matrix has several runs
    assert (result.code, result.out.splitlines()) == (0, expected.out.splitlines())


@pytest.mark.parametrize(
    ("code", "arguments"),
    [
        (1, ["star.ps1", "--", "-Name", "*"]),
        (1, ["port[1].ps1"]),
        (1, ["call.ps1", "--call", "Set-Port -Key $path"]),
        (1, ["values.ps1", "--", "Pa$$word", r"%SystemRoot%\Logs", "MSSQL$OS", "~"]),
        (0, ["one/**/*.ps1"]),
    ],
    ids=["wildcard", "brackets", "variable", "values", "pattern"],
)
def test_arguments_arrive_unchanged(windows: System, linux: System, code: int, arguments: list[str]) -> None:
    command = ("runbook", "--cluster", "cluster.yaml", "--json", *arguments)
    result = windows.run(*command)
    assert result.code == code, result
    assert result.out.replace("one\\\\", "one/") == linux.run(*command).out


def test_run_expands_a_pattern(windows: System, linux: System) -> None:
    result = windows.run("run", r"scenarios\offline-*.yaml", "--json")
    assert result.code == 0, result
    assert (
        result.out.replace("scenarios\\\\", "scenarios/") == linux.run("run", "scenarios/offline-*.yaml", "--json").out
    )


def test_a_pattern_without_a_match_has_the_same_message(windows: System, linux: System) -> None:
    result, expected = (system.run("run", "scenarios/*.yml") for system in (windows, linux))
    assert result.code == expected.code == 2
    assert result.err.splitlines()[-1] == expected.err.splitlines()[-1]


def test_a_token_does_not_depend_on_slashes_or_line_endings(windows: System, linux: System) -> None:
    for system, ending in ((windows, b"\r\n"), (linux, b"\n")):
        (system.folder / "drills").mkdir()
        (system.folder / "drills" / "edit.yaml").write_bytes((ROOT / EDIT).read_bytes().replace(b"\n", ending))
    token = json.loads(windows.run("run", r"drills\edit.yaml", "--json").out)["replay"]
    assert token == json.loads(linux.run("run", "drills/edit.yaml", "--json").out)["replay"]
    for system in (windows, linux):
        replayed = system.run("replay", token)
        assert replayed.code == 0, replayed
        assert "differs" not in replayed.err
