"""The wording of a failover: faults, reasons, fixes and the length of the run."""

from __future__ import annotations

from io import StringIO

import pytest

import failsim
from failsim.judge.verdict import Verdict
from failsim.judge.wording import format_elapsed
from failsim.report.console.terminal import console, show_run
from failsim.report.timeline import timeline
from tests.library import scenario, verdict_of
from tests.support.runs import run_once

TWO_SITES = """\
scenario: Two sites
cluster:
  release: 2022
  sites: {East: [E1, witness], West: [W1]}
  site_aware: false
  properties: {CrossSubnetThreshold: 10}
  timing: {heartbeats_missed: 10}
  quorum: {model: NodeMajority}
  groups:
    Billing:
      resources:
        Ledger: {type: Generic Service}
steps:
  - {at: 20s, fault: crash, node: {owner_of: Billing}}
  - {at: 21s, on: W1, do: Move-ClusterGroup Billing -Node E1}
"""
BOTH_DOWN = TWO_SITES + "  - {at: 40s, fault: crash, node: W1}\n"


def printed(verdict: Verdict, width: int = 400, *, verbose: bool = False) -> str:
    file = StringIO()
    show_run(verdict, console(file, width=width), verbose=verbose)
    return " ".join(file.getvalue().split())


@pytest.mark.parametrize(
    ("name", "expected", "wrong"),
    [
        ("05-crash-before-save", "Fix: wait until the cluster has saved the change", "Move-ClusterGroup"),
        (
            "10-site-outage",
            "site East crashed at 20 s, then W1, W2 and the witness kept quorum with 3 of 5",
            "E1 crashed",
        ),
        ("12-forced-quorum", "checkpoint rolled back to the copy on W1", "E1 and E2 crashed"),
        ("13-rolling-patch", "NODE1 node Paused, back in the cluster", "> NODE1 starts again"),
        ("14-failed-rollback", "as Spooler was starting on NODE2", "came online"),
        ("14-failed-rollback", "reverted a change at 2 min 0.1 s and the start failed again", "profile wsfc"),
    ],
)
def test_a_lesson_says_what_happened(name: str, expected: str, wrong: str) -> None:
    text = printed(verdict_of(name))
    assert expected in text
    assert wrong not in text


def test_the_command_that_removes_a_checkpoint_does_not_prompt() -> None:
    text = printed(verdict_of("14-failed-rollback"), verbose=True)
    assert "Remove-ClusterCheckpoint -Force -ResourceName" in text
    assert 'Checkpoint -ResourceName "Spooler" -C' not in text


def test_a_restarted_node_starts_in_its_own_lane() -> None:
    assert "NODE1: node Paused, back in the cluster" in printed(run_once(scenario("13-rolling-patch")), width=60)


@pytest.mark.parametrize(
    "expected",
    ["2 nodes, release 2022", "fault: crash (owner of Billing)", "exit code 1: A cluster node is not available"],
)
def test_the_timeline_names_the_release_the_owner_and_the_error(expected: str) -> None:
    assert expected in printed(run_once(failsim.loads(TWO_SITES)))


def test_the_simulated_time_needs_verbose() -> None:
    run = run_once(failsim.loads(TWO_SITES))
    assert "simulated" not in printed(run)
    assert f"release 2022, {format_elapsed(run.ended_at)} simulated" in printed(run, verbose=True)


@pytest.mark.parametrize(("until", "ended", "shown"), [("", 3630, 100), ("until: 1h", 3600, 3600)])
def test_an_idle_quarantine_timer_does_not_lengthen_an_open_outage(until: str, ended: int, shown: int) -> None:
    verdict = run_once(failsim.loads(BOTH_DOWN + until))
    assert verdict.ended_at == ended * 1_000_000
    assert timeline(verdict).end == shown * 1_000_000
    assert verdict.outages["Billing"][-1].length == (shown - 40) * 1_000_000


@pytest.mark.parametrize(("model", "count"), [("NodeMajority", 1), ("NodeAndDiskMajority", 0)])
def test_a_site_cannot_place_a_witness_that_the_model_lacks(model: str, count: int) -> None:
    document = run_once(failsim.loads(TWO_SITES.replace("NodeMajority", model))).to_json()
    assert str(document["all_warnings"] if count else document).count("'sites.witness' is ignored") == count


@pytest.mark.slow
def test_advice_for_a_crash_does_not_move_the_edit_to_the_surviving_node() -> None:
    text = r"""
scenario: A crash before the save, and a later deletion
cluster:
  release: 2022
  nodes: [NODE1, NODE2]
  groups:
    WebRole: {resources: {Web: {checkpoints: ['SOFTWARE\Contoso\Web']}}}
registry:
  all: {HKLM\SOFTWARE\Contoso\Web: {Port: 80}}
steps:
  - {at: 1ms, on: NODE1, do: 'Set-ItemProperty HKLM:\SOFTWARE\Contoso\Web Port 8080', as: edit}
  - {at: 2ms, fault: crash, node: NODE1}
  - at: 4min
    on: NODE2
    do: [Stop-ClusterResource Web, 'Remove-ItemProperty HKLM:\SOFTWARE\Contoso\Web Port', Start-ClusterResource Web]
"""
    output = printed(run_once(failsim.loads(text)))
    assert "Fix: wait until the cluster has saved the change" in output
    assert r'reg add "\\NODE2' not in output
