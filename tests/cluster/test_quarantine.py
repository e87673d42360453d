"""A node that drops out three times in an hour is quarantined for two hours (fact 169)."""

from __future__ import annotations

import pytest

import failsim
from failsim.history import events
from tests.support.runs import run_once

MINUTE = 60_000_000
HOUR = 60 * MINUTE
CLUSTER = """scenario: A node that fails again and again
cluster:
  profile: {profile}
  release: '{release}'
  nodes: [{nodes}]
  groups: {{App Group: {{preferred_owners: [N2], resources: {{App: {{}}}}}}}}
until: 4h
steps:
"""
LASTS = 2 * HOUR


def failing(node: str, *minutes: int, fault: str = "fault: crash") -> str:
    """It fails at these minutes, and is started again two minutes later."""
    again = "fault: boot" if fault == "fault: crash" else "fault: start-service"
    return "".join(
        f"  - {{at: {at}min, {fault}, node: {node}}}\n  - {{at: {at + 2}min, {again}, node: {node}}}\n"
        for at in minutes
    )


def run(steps: str, *, nodes: int = 4, profile: str = "wsfc", release: str = "2016") -> failsim.Verdict:
    names = ", ".join(f"N{number}" for number in range(1, nodes + 1))
    return run_once(failsim.loads(CLUSTER.format(profile=profile, release=release, nodes=names) + steps))


def joined(verdict: failsim.Verdict, node: str = "N1") -> int:
    """When the node came up for the last time."""
    return max(
        each.at
        for each in verdict.history
        if isinstance(each, events.NodeState) and each.state == "Up" and each.node == node
    )


def kept_out(verdict: failsim.Verdict) -> set[str]:
    """The nodes that the members say they have put into quarantine."""
    logged = [each for each in verdict.history if isinstance(each, events.EventLog) and each.event_id == 1672]
    return {each.text.split("'")[1] for each in logged}


@pytest.mark.parametrize("fault", ["fault: crash", "fault: stop-service"])
def test_third_failure_in_an_hour_quarantines_a_node_for_two_hours(fault: str) -> None:
    verdict = run(failing("N1", 1, 10, 20, fault=fault))
    assert kept_out(verdict) == {"N1"}
    removed = next(each.at for each in verdict.history if isinstance(each, events.EventLog) and each.event_id == 1672)
    assert joined(verdict) == removed + LASTS


@pytest.mark.parametrize(
    ("minutes", "profile", "release"),
    [
        ((1, 10), "wsfc", "2016"),
        ((1, 30, 62), "wsfc", "2016"),
        ((1, 10, 20), "wsfc", "2012 R2"),
        ((1, 10, 20), "nt4", "2003"),
    ],
    ids=["twice", "in more than an hour", "before 2016", "long before"],
)
def test_node_below_the_threshold_rejoins_immediately(minutes: tuple[int, ...], profile: str, release: str) -> None:
    verdict = run(failing("N1", *minutes), profile=profile, release=release)
    assert not kept_out(verdict)
    assert joined(verdict) < (minutes[-1] + 4) * MINUTE


def test_graceful_shutdown_does_not_count_toward_quarantine() -> None:
    steps = "".join(
        f"  - {{at: {at}min, on: N1, do: net stop clussvc}}\n  - {{at: {at + 2}min, on: N1, do: net start clussvc}}\n"
        for at in (1, 10, 20)
    )
    verdict = run(steps)
    assert not kept_out(verdict)
    assert joined(verdict) < 23 * MINUTE


@pytest.mark.parametrize("waits", [True, False], ids=["its service waits", "its service is stopped"])
def test_quarantine_can_be_cleared(waits: bool) -> None:
    stopped = "" if waits else "  - {at: 25min, fault: stop-service, node: N1}\n"
    clear = "  - {at: 30min, on: N2, do: Start-ClusterNode N1 -ClearQuarantine}\n"
    verdict = run(failing("N1", 1, 10, 20) + stopped + clear)
    assert kept_out(verdict) == {"N1"}
    assert 30 * MINUTE <= joined(verdict) < 31 * MINUTE


def test_starting_a_node_does_not_clear_quarantine() -> None:
    steps = failing("N1", 1, 10, 20) + "  - {at: 25min, fault: stop-service, node: N1}\n"
    verdict = run(steps + "  - {at: 30min, on: N2, do: Start-ClusterNode N1}\n")
    assert joined(verdict) > 2 * HOUR
    assert [each.status for each in verdict.history if isinstance(each, events.Completed)] == [1]


def test_release_without_quarantine_rejects_the_parameter() -> None:
    verdict = run("  - {at: 1min, on: N2, do: Start-ClusterNode N1 -CQ}\n", release="2012 R2")
    assert [each.error.name for each in verdict.history if isinstance(each, events.Command)] == ["ERROR_NOT_SUPPORTED"]


@pytest.mark.parametrize(("nodes", "most"), [(2, 1), (3, 1), (4, 1), (7, 1), (8, 2)])
def test_at_most_a_quarter_of_nodes_are_quarantined(nodes: int, most: int) -> None:
    """Of two or three nodes, one (page urtech.ca 2018-03)."""
    failing_ones = ["N1", "N3", "N4"][: nodes - 1]
    steps = "".join(failing(node, *(at + 3 * number for at in (1, 14, 27))) for number, node in enumerate(failing_ones))
    assert kept_out(run(steps, nodes=nodes)) == set(failing_ones[:most])


def test_quarantined_node_can_form_a_cluster_when_no_member_is_left() -> None:
    """Assumed: the members keep it out, and there are none."""
    down = "".join(f"  - {{at: 30min, fault: crash, node: N{number}}}\n" for number in (1, 2, 3, 4))
    up = "".join(f"  - {{at: 40min, fault: boot, node: N{number}}}\n" for number in (1, 2, 3, 4))
    verdict = run(failing("N1", 1, 10, 20) + down + up)
    assert kept_out(verdict) == {"N1"}
    assert 40 * MINUTE < joined(verdict) < 42 * MINUTE


@pytest.mark.parametrize(("option", "node"), [(0, "N1"), (1, "N2")])
def test_either_of_two_nodes_that_leave_together_can_be_quarantined(option, node):
    split = "  - {at: 1min, fault: partition, between: [[N1, N2], [N3, N4, N5]], for: 1min, repeat: 3, every: 5min}\n"
    assert kept_out(run(f"{split}choices: {{quarantined/1: {option}}}\n", nodes=5)) == {node}
