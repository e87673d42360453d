"""A script's actions, in a form that both failsim and the stubs in `pwsh` can report."""

from __future__ import annotations

from dataclasses import dataclass
from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

import failsim
from failsim.cli.exit_codes import exit_code_for_runs
from failsim.history import events
from failsim.history.account import CONDITIONAL
from failsim.judge.verdict import Verdict
from failsim.scenario.model import Scenario
from failsim.scripts.runbook.search import CaseSearch, RunSettings
from tests.differential.generator import NAMES, NODES, Script
from tests.support.runs import run_once


class Change(NamedTuple):
    """One change of state on a node.

    `action` is `set`, `create` or `delete` for a key below HKLM, and `online` or `offline` for a resource. `name` is
    the name of a value, or None for the key itself. `type` is the number of the registry type: 4 for REG_DWORD.
    """

    action: str
    node: str
    subject: str
    name: str | None = None
    type: int | None = None
    data: str | None = None

    def __repr__(self) -> str:
        return " ".join(str(part) for part in self if part is not None)


Trace = tuple[Change, ...]


@dataclass(frozen=True)
class Simulated:
    """failsim's answer. `reasons`: why it refused the script, or why it could not analyze some commands.

    `is_analyzed`: each reason only names the cases in which a change is lost.
    """

    exit_code: int
    trace: Trace
    reasons: tuple[str, ...]
    is_analyzed: bool = False


@cache
def cluster() -> Scenario:
    """The cluster that generated scripts run on."""
    return failsim.load(Path(__file__).with_name("cluster.yaml"))


def save(script: Script, folder: Path) -> Path:
    """Write the files of a script; return the path of the main one."""
    folder.mkdir(exist_ok=True)
    for name, text in script.files.items():
        (folder / name).write_text(text, encoding="utf-8", newline="\r\n")
    return folder / script.main


def simulate(script: Script) -> Simulated:
    """Check a script as `failsim runbook` does, without computing fixes."""
    with TemporaryDirectory(prefix="failsim-") as folder:
        try:
            verdict = run_once(failsim.runbook(save(script, Path(folder)), cluster()))
        except failsim.ScenarioError as error:
            return Simulated(2, (), (error.problem,))
    reasons = tuple(each.why for each in verdict.passed_over)
    is_analyzed = all(each.code == CONDITIONAL for each in verdict.unresolved)
    return Simulated(exit_code_for_runs([verdict]), trace_of(verdict), reasons, is_analyzed)


def traces_of_cases(script: Script) -> list[Trace]:
    """The trace of each case that failsim checks. `simulate` gives only that of the case that it shows."""
    with TemporaryDirectory(prefix="failsim-") as folder:
        searched = CaseSearch(failsim.runbook(save(script, Path(folder)), cluster()), RunSettings()).search()
        return [trace_of(verdict) for case in searched.cases for verdict in case.verdicts]


def trace_of(verdict: Verdict) -> Trace:
    """The changes in a run, up to the failover that failsim adds after the script."""
    found: list[Change] = []
    for event in verdict.history:
        if isinstance(event, events.Fault):
            break
        if isinstance(event, events.Write) and not event.rejected:
            was_there = verdict.begin.registry[event.node].at(event.key) is not None
            if event.change == "create" and was_there and Change("delete", event.node, str(event.key)) not in found:
                continue  # .CreateSubKey() only opens a key that exists
            data = () if event.data is None else (event.data.type, str(event.data.plain()))
            found.append(Change(str(event.change), event.node, str(event.key), event.value, *data))
        elif isinstance(event, events.ResourceState) and event.state in ("Online", "Offline"):
            found.append(Change(event.state.lower(), event.node, event.resource))
    return tuple(found)


def unsaved(trace: Trace) -> Trace:
    """The registry changes on a node where the resource is not online, which the cluster therefore does not save."""
    found, online_on = [], NODES[0]
    for change in trace:
        if change.subject == NAMES["resource"]:
            online_on = change.node if change.action == "online" else None
        elif change.subject.startswith(NAMES["subkey"]) and change.node != online_on:
            found.append(change)
    return tuple(found)
