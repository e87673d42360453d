"""Run scripts in real PowerShell against a stub cluster and registry, and record what they do.

One `pwsh` process runs all scripts of a test process, each in a new runspace. A runspace has only the stubs in `stubs/`
and the cmdlets that `stubs/run.ps1` lists, and starts no programs. This prevents accidents, but it is not a sandbox:
.NET is available. Run only scripts that the tests wrote.
"""

from __future__ import annotations

import atexit
import json
import os
import shutil
import subprocess
import threading
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from enum import StrEnum
from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import pytest

from failsim.scenario.model import Scenario
from tests.differential.generator import Script
from tests.differential.traces import Change, Trace, cluster, save
from tests.support.runs import run_once

PWSH = shutil.which("pwsh") if os.name == "posix" else None
"""On Windows, a script could reach the real registry through .NET, so the tests do not run there."""

SETTINGS = {
    "POWERSHELL_TELEMETRY_OPTOUT": "1",
    "POWERSHELL_UPDATECHECK": "Off",
    "DOTNET_TieredPGO": "0",
    "DOTNET_EnableWriteXorExecute": "0",
}
"""Environment variables for every `pwsh` process. The last two make compiling cheaper for a short-lived process."""


class Condition(StrEnum):
    """A way in which a run differs from the normal one, where every command succeeds and every answer is yes."""

    WHAT_IF = "what-if"
    ANSWER_NO = "answer-no"
    COPY_FAILS = "copy-fails"
    NODE_PAUSED = "node-paused"  # the last node
    STOP_TIMES_OUT = "stop-times-out"  # the command returns without an error, and the resource is still online
    NODE_ARGUMENT = "node-argument"  # the script is called with -TargetNode and the last node
    KEYS_STAY = "keys-stay"  # New-Item -Force on an existing key is recorded, but deletes nothing


@dataclass(frozen=True)
class Executed:
    """What a script did in `pwsh`.

    `effects`: the changes in `trace` and everything else that the stubs record, in order (see `equivalence.py`).
    `problems`: a syntax error, an error that ended the script, and commands or options that have no stub.
    """

    trace: Trace
    effects: Trace
    problems: tuple[str, ...]


def require_pwsh() -> None:
    """Without `pwsh`, fail in CI and skip elsewhere."""
    if PWSH is None:
        assert not os.environ.get("FAILSIM_CI"), "CI needs pwsh: install conda-forge's package 'powershell'"
        pytest.skip("needs PowerShell 7 (pwsh) on the PATH, on Linux or macOS")


class Server:
    """A `pwsh` process whose script answers each line of JSON with one line. Starting one takes seconds."""

    def __init__(self, script: Path, *arguments: str) -> None:
        assert PWSH is not None
        home = TemporaryDirectory(prefix="failsim-")
        variables = {
            **{key: value for key, value in os.environ.items() if key.startswith(("DOTNET_", "LD_")) or key == "PATH"},
            **dict.fromkeys(("HOME", "TEMP", "TMPDIR"), home.name),
            **SETTINGS,
        }
        self.process = subprocess.Popen(
            [PWSH, "-NoProfile", "-NonInteractive", "-File", str(script), *arguments],
            cwd=home.name,
            env=variables,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            encoding="utf-8",
        )
        atexit.register(home.cleanup)
        atexit.register(self.process.communicate, timeout=60)  # runs first: the end of its input ends the server

    def ask(self, job: dict[str, Any], *, timeout: float = 120) -> Any:
        """The answer to a job. The process is killed if it takes more than `timeout` seconds."""
        assert self.process.stdin is not None
        assert self.process.stdout is not None
        timer = threading.Timer(timeout, self.process.kill)
        timer.start()
        try:
            print(json.dumps(job), file=self.process.stdin, flush=True)
            answer = self.process.stdout.readline()
        finally:
            timer.cancel()
        assert answer, f"pwsh ended or did not answer within {timeout} s; see its standard error"
        return json.loads(answer)


@cache
def _server() -> Server:
    return Server(Path(__file__).with_name("stubs") / "run.ps1")


def execute(
    scripts: Sequence[Script], conditions: Sequence[Collection[Condition]] = (), *, on: Scenario | None = None
) -> list[Executed]:
    """Run each script on the first node of a new copy of a cluster (`cluster.yaml`), under its own conditions."""
    with TemporaryDirectory(prefix="failsim-") as folder:
        runs = [
            {"path": str(save(script, Path(folder, str(number)))), "conditions": sorted(given)}
            for number, (script, given) in enumerate(zip(scripts, conditions or [()] * len(scripts), strict=True))
        ]
        results = _server().ask({"runs": runs, **_initial_state(on or cluster())}, timeout=120 + 2 * len(scripts))
    return [Executed(_trace(each["trace"]), _trace(each["effects"]), tuple(each["problems"])) for each in results]


def _trace(rows: list[list[Any]]) -> Trace:
    return tuple(Change(*row) for row in rows)


def _initial_state(scenario: Scenario) -> dict[str, Any]:
    """The nodes, groups, resources, keys and values of the cluster, for the stubs."""
    begin = run_once(scenario).begin
    keys = [(node, "\\".join(path), key) for node, tree in begin.registry.items() for path, key in tree.walk()]
    return {
        "nodes": begin.nodes,
        "groups": [(name, group.owner) for name, group in begin.groups.items()],
        "resources": [(name, each.group, each.type) for name, each in begin.resources.items()],
        "keys": [(node, path) for node, path, _ in keys],
        "values": [
            (node, path, name, value.plain(), value.type)
            for node, path, key in keys
            for name, value in key.values.items()
        ],
    }
