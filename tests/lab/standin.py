"""Run the lab script in real PowerShell against the stand-in cluster in `cluster.ps1` and `commands.ps1`.

One `pwsh` process serves all runs of a test process. A cluster's state is plain JSON, which tests can edit and compare.
"""

from __future__ import annotations

import copy
import json
import os
import subprocess
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from importlib.resources import files
from pathlib import Path
from typing import Any, NamedTuple

from tests.differential.pwsh import PWSH, SETTINGS, Server, require_pwsh

State = dict[str, Any]

SCRIPT = str(files("failsim").joinpath("data", "lab.ps1"))
RUNNER = Path(__file__).with_name("run.ps1")
NODES = FIRST, SECOND = "LABHOST1", "LABHOST2"
OUT = r"\Results\lab.json"
SQL_KEY = r"SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL16.PROD\MSSQLServer"


class Call(NamedTuple):
    """A recorded command. `target` is what it changes, and is empty if it only reads."""

    command: str
    node: str
    target: str
    line: int


@dataclass(frozen=True)
class Run:
    """A run's result. `state` omits the results file; `states` has the state after each change, if requested."""

    state: State
    results: str | None
    calls: list[Call]
    states: list[State]
    printed: str
    error: str

    @property
    def changes(self) -> list[Call]:
        return [call for call in self.calls if call.target]

    @property
    def experiments(self) -> dict[str, Any]:
        return dict(json.loads(self.results)["experiments"]) if self.results else {}


def resource(group: str, kind: str, *keys: str) -> State:
    """An online resource on the first node, with a checkpoint for each key."""
    checkpoint = {"tree": {"": {"Port": "1433"}}, "monitoredOn": FIRST, "saving": None, "deletedOn": {}}
    checkpoints = {key: copy.deepcopy(checkpoint) for key in keys}
    return {"group": group, "type": kind, "state": "Online", "restartAction": 2, "checkpoints": checkpoints}


def cluster(nodes: Sequence[str] = NODES) -> State:
    """A cluster with a SQL Server instance, and a role, key and folder whose names begin like the script's."""
    similar = r"SOFTWARE\failsim-lab2"
    folders = (r"\Windows", r"\Windows\Temp", r"\Windows\Temp\failsim-lab2", r"\Results")
    return {
        "build": 20348,
        "nodes": dict.fromkeys(nodes, "Up"),
        "groups": {name: {"owner": FIRST, "description": ""} for name in ("Cluster Group", "SQL", "failsim-lab2")},
        "resources": {
            "Cluster Name": resource("Cluster Group", "Network Name"),
            "SQL Network Name (SQLVNN)": resource("SQL", "Network Name", SQL_KEY),
            "SQL Server (PROD)": resource("SQL", "SQL Server"),
            "failsim-lab2": resource("failsim-lab2", "Generic Service", similar),
        },
        "registry": {node: {"SOFTWARE": {}, SQL_KEY: {"Port": "1433"}, similar: {"Port": "1433"}} for node in nodes},
        "files": {node: {folder: {} for folder in folders} for node in nodes},
    }


def run(
    state: State | None = None,
    *,
    node: str = FIRST,
    switched: Mapping[str, bool] | None = None,
    fault: tuple[str, int] = ("", -1),
    keep_states: bool = False,
    answer: str | None = None,
    **options: object,
) -> Run:
    """Run the script on `node` with the parameters in `options`, and with `-Unattended` unless there is an `answer`.

    `fault` is a kind and the index of a call. The call fails `before` or `after` its effect, or `ctrl-c` follows it.
    With `lasting`, all later calls fail too.
    """
    require_pwsh()
    job = {
        "state": state or cluster(),
        "node": node,
        "switched": switched or {},
        "fault": fault[0],
        "faultAt": fault[1],
        "keepsStates": keep_states,
        "options": {"Out": OUT.replace("\\", "/"), "Rounds": 2, "Unattended": answer is None, **options},
    }
    reply = _server().ask(job) if answer is None else _ask_interactively(job, answer)
    results = reply["state"]["files"][node].pop(OUT, None)
    calls = [Call(*call) for call in reply["calls"]]
    return Run(reply["state"], results, calls, reply["states"], reply["printed"], reply["error"])


@cache
def baseline(nodes: tuple[str, ...] = NODES) -> Run:
    """The run without a switched behavior or a fault."""
    return run(cluster(nodes), keep_states=True)


@cache
def _server() -> Server:
    return Server(RUNNER, SCRIPT)


def _ask_interactively(job: dict[str, Any], answer: str) -> Any:
    """The shared process cannot prompt, so a run that answers the question gets its own."""
    finished = subprocess.run(
        [str(PWSH), "-NoProfile", "-File", str(RUNNER), SCRIPT],
        input=f"{json.dumps(job)}\n{answer}\n",
        env=os.environ | SETTINGS,
        capture_output=True,
        encoding="utf-8",
        timeout=120,
        check=True,
    )
    return json.loads(finished.stdout[finished.stdout.index('{"') :])
