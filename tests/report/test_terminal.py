"""Verdict output: results of read-only commands, checkpoint keys, and golden verdicts that record facts."""

from __future__ import annotations

import io

import failsim
from failsim.report.console.terminal import console, show_timeline
from failsim.report.failure_text import extract_stable_lines, render_golden
from tests.support.runs import run_once

CLUSTER = r"""scenario: A service with two keys
cluster:
  nodes: [A, B]
  groups:
    G: {preferred_owners: [A], resources: {App: {checkpoints: ['SOFTWARE\App\One', 'SOFTWARE\App\Two']}}}
registry: {all: {HKLM\SOFTWARE\App\One: {Home: 'S:\App'}, HKLM\SOFTWARE\App\Two: {Port: 80}}}
steps:
  - do: 'reg query HKLM\SOFTWARE\App\One'
  - do: 'reg add HKLM\SOFTWARE\App\Two /v Port /t REG_DWORD /d 81 /f'
    as: port
"""


def shown(scenario: str) -> str:
    out = io.StringIO()
    show_timeline(run_once(failsim.loads(scenario)), console(out, width=160))
    return " ".join(out.getvalue().split())


def test_terminal_shows_the_output_of_read_only_commands() -> None:
    assert r"Home REG_SZ S:\App" in shown(CLUSTER)
    assert "completed successfully" not in shown(CLUSTER)


def test_save_shows_its_key_if_the_resource_has_several_checkpoints() -> None:
    assert "checkpoint of Two saved with Port" in shown(CLUSTER)
    assert "checkpoint saved" in shown(CLUSTER.replace(r"'SOFTWARE\App\One', ", ""))


def test_golden_verdict_records_facts_and_not_wording() -> None:
    found = render_golden(run_once(failsim.loads(CLUSTER)))
    assert extract_stable_lines(found.replace("an operator", "somebody")) == extract_stable_lines(found)
    for other in (found.replace("port: kept", "port: lost"), found.replace("Port = 81", "Port = 80")):
        assert extract_stable_lines(other) != extract_stable_lines(found)
