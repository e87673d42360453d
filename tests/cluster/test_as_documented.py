"""Clauses of Microsoft's documentation that decide whether a change survives."""

from __future__ import annotations

import failsim
from failsim.history import events
from failsim.judge.verdict import Verdict
from tests.support.runs import run_once

CLUSTER = r"""scenario: As documented
cluster:
  profile: wsfc
  release: 'RELEASE'
  quorum: {model: NodeMajority, dynamic: false}
  nodes: [A, B, C]
  groups:
    G:
      preferred_owners: [A]
      resources:
        SQL: {checkpoints: ['SOFTWARE\Contoso\SQL']}
        Agent: {depends_on: [SQL]}
registry:
  all:
    HKLM\SOFTWARE\Contoso\SQL: {Port: 80}
    HKLM\SYSTEM\CurrentControlSet\Services\SQL: {Start: 3}
until: 5min
steps:
"""


def run(*steps: str, release: str = "2016", seed: int | None = None) -> Verdict:
    text = CLUSTER.replace("RELEASE", release) + "".join(f"  - {{{step}}}\n" for step in steps)
    return run_once(failsim.loads(text), seed=seed)


def errors(verdict: Verdict) -> list[str]:
    return [event.error.name for event in verdict.history if isinstance(event, events.Command) and event.error]


def test_stopping_a_node_needed_for_quorum_is_refused() -> None:
    verdict = run("at: 10s, fault: crash, node: C", "at: 60s, on: A, do: Stop-ClusterNode B")
    assert errors(verdict) == ["ERROR_INVALID_STATE"]
    assert verdict.resources["SQL"] == {"state": "Online", "node": "A"}
    assert errors(run("at: 60s, on: A, do: Stop-ClusterNode B")) == []


def test_evicting_a_running_node_moves_its_group() -> None:
    verdict = run("at: 10s, on: B, do: Remove-ClusterNode A -Force", "at: 60s, on: B, do: Get-ClusterNode")
    assert errors(verdict) == []
    assert verdict.resources["SQL"]["state"] == "Online"
    assert verdict.resources["SQL"]["node"] != "A"


def test_the_last_active_member_cannot_be_evicted() -> None:
    verdict = run(
        *(f"at: {at}s, on: A, do: Remove-ClusterNode {node} -Force" for at, node in ((10, "C"), (40, "B"), (70, "A")))
    )
    assert errors(verdict) == ["ERROR_CLUSTER_EVICT_INVALID_REQUEST"]
    assert verdict.resources["SQL"] == {"state": "Online", "node": "A"}


def test_server_2008_r2_drains_no_node() -> None:
    drain = "at: 10s, on: A, do: Suspend-ClusterNode A -Drain"
    assert errors(run(drain, release="2008 R2")) == ["ERROR_NOT_SUPPORTED"]
    assert errors(run(drain, release="2025")) == []


def test_dependent_may_bring_an_offline_dependency_online() -> None:
    """Documents disagree (fact 158): an unseeded run takes the way that undoes more."""
    steps = ("at: 10s, do: Stop-ClusterResource SQL", "at: 60s, do: Move-ClusterGroup G -Node B")
    assert run(*steps).resources["SQL"]["state"] == "Online"
    assert {run(*steps, seed=seed).resources["SQL"]["state"] for seed in range(12)} == {"Online", "Offline"}


def test_a_disabled_service_does_not_start() -> None:
    disable = r"reg add HKLM\SYSTEM\CurrentControlSet\Services\SQL /v Start /t REG_DWORD /d 4 /f"
    verdict = run(f"at: 10s, on: A, do: '{disable}'", "at: 20s, fault: fail, resource: SQL")
    ended = [event for event in verdict.history if isinstance(event, events.ProcessEnded) and event.misfit]
    assert "1058" in ended[0].misfit.wanted
    assert verdict.resources["SQL"]["node"] != "A"


def test_drained_groups_fail_back_when_requested() -> None:
    """Policy: as AutoFailbackType says, which is off until somebody sets it."""
    drain = "at: 10s, on: A, do: Suspend-ClusterNode A -Drain"
    for step, node in (
        ("", "B"),
        (" -Failback Immediate", "A"),
        (" -Failback Policy", "B"),
        (" -Failback nofailback", "B"),
    ):
        verdict = run(drain, f"at: 60s, on: A, do: Resume-ClusterNode A{step}")
        assert verdict.resources["SQL"] == {"state": "Online", "node": node}, step


def test_nt4_runs_a_service_on_two_nodes_until_the_loser_withdraws() -> None:
    """And what is typed in these seconds counts on the node that has the quorum disk."""
    text = CLUSTER.replace("preferred_owners: [A]", "preferred_owners: [B]").replace(
        "nodes: [A, B, C]", "nodes: [A, B]"
    )
    text = text.replace("wsfc", "nt4").replace("  quorum: {model: NodeMajority, dynamic: false}\n", "")
    text += "  - {at: 10s, fault: partition, between: [[A], [B]]}\n"
    text += "".join(
        f"  - {{at: 20s, on: {node}, do: 'reg add HKLM\\SOFTWARE\\Contoso\\SQL /v {node} /d x /f', as: on {node}}}\n"
        for node in "AB"
    )
    found = {}
    for release in ("NT 4.0", "2000"):
        verdict = run_once(failsim.loads(text.replace("RELEASE", release)))
        online = [each.at for each in verdict.history if isinstance(each, events.ProcessStarted) and each.node == "A"]
        ended = [each.at for each in verdict.history if isinstance(each, events.ProcessEnded) and each.node == "B"]
        fates = [str(write.fate) for node in "AB" for write in verdict.writes[f"on {node}"]]
        found[release] = min(online) < min(ended), fates
    assert found == {"NT 4.0": (True, ["kept", "stranded"]), "2000": (False, ["lost", "stranded"])}
