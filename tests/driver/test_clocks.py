"""Effects of clock skew and drift on logs and timers."""

from __future__ import annotations

import pytest

import failsim
from failsim.history import events
from failsim.history.events import AnyEvent
from failsim.history.jsonl import from_lines, to_lines
from failsim.scenario.model import Scenario
from failsim.simulated.run import run
from tests.cluster.policies import describe_history
from tests.library import scenario
from tests.support.runs import run_once

FAILED = 1069


def plan(clocks: str, steps: str, group: str = "preferred_owners: [N1]", cluster: str = "") -> Scenario:
    return failsim.loads(
        f"scenario: clocks\ncluster:\n  nodes: [N1, N2]\n  clocks: {clocks}\n{cluster}"
        f"  groups: {{G: {{{group}, resources: {{R: {{properties: {{RestartThreshold: 0}}}}}}}}}}\n"
        f"steps:\n{steps}until: 10min\n"
    )


def entries(history: tuple[AnyEvent, ...]) -> list[tuple[str | None, float, float]]:
    """Node, true time and stamp of each resource failure that was logged, in seconds."""
    return [
        (each.node, each.at / 1e6, each.stamp / 1e6)
        for each in history
        if isinstance(each, events.EventLog) and each.event_id == FAILED
    ]


FAIL_TWICE = "  - {at: 12s, fault: fail, resource: R}\n  - {at: 62s, fault: fail, resource: R}\n"


def test_log_entry_uses_its_nodes_clock() -> None:
    history = run(plan("{N2: {behind: 3min}}", FAIL_TWICE))[0]
    (first, at, stamp), (second, later, behind) = entries(history)
    assert (first, second) == ("N1", "N2")
    assert stamp == at
    assert behind == later - 180
    assert from_lines(to_lines(history)) == history


def test_clock_skew_reverses_the_order_of_merged_logs() -> None:
    read = "  - {at: 5min, on: N1, do: 'Get-EventLog System -ComputerName N1,N2 | Sort-Object TimeGenerated'}\n"
    history = run(plan("{N2: {behind: 3min}}", FAIL_TWICE + read))[0]
    output = next(each.output for each in history if isinstance(each, events.Command))
    machines = [line.split()[1] for line in output.splitlines()[2:]]
    assert machines == ["N2", "N1"]
    assert [node for node, _, _ in entries(history)] == ["N1", "N2"]


@pytest.mark.parametrize(
    ("typed", "machines"),
    [
        ("Get-EventLog -LogName System", ["N1"]),
        ("Get-EventLog System -ComputerName N2,N1 -Newest 1", ["N2", "N1"]),
    ],
)
def test_log_can_be_read_locally_or_remotely(typed: str, machines: list[str]) -> None:
    history = run(plan("{}", FAIL_TWICE + f"  - {{at: 5min, on: N1, do: '{typed}'}}\n"))[0]
    output = next(each.output for each in history if isinstance(each, events.Command))
    assert [line.split()[1] for line in output.splitlines()[2:]] == machines


def test_the_log_of_a_node_that_is_off_cannot_be_read() -> None:
    steps = "  - {at: 5s, fault: crash, node: N2}\n  - {at: 9s, on: N1, do: 'Get-EventLog System -ComputerName N2'}\n"
    command = next(each for each in run(plan("{}", steps))[0] if isinstance(each, events.Command))
    assert command.error is not None
    assert command.error.name == "RPC_S_SERVER_UNAVAILABLE"


def test_a_fast_clock_polls_too_often() -> None:
    """A thousandth fast: the twelfth LooksAlive comes 60 ms before the minute (fact 63)."""
    fail = "  - {at: 59s, fault: fail, resource: R}\n"
    (right,) = entries(run(plan("{}", fail))[0])
    (fast,) = entries(run(plan("{N1: {drift: 1000}}", fail))[0])
    assert right[1] == 60
    assert 59.94 < fast[1] < 59.9402


def test_a_failback_window_opens_by_the_owners_clock() -> None:
    group = "preferred_owners: [N1], properties: {AutoFailbackType: 1, FailbackWindowStart: 22, FailbackWindowEnd: 23}"
    steps = "  - {at: 12s, fault: crash, node: N1}\n  - {at: 30s, fault: boot, node: N1}\n"
    back = {
        clocks: next(
            line
            for line in describe_history(run(plan(clocks, steps, group, "  starts_at: '21:55'\n"))[0])
            if "on N1" in line
        )
        for clocks in ("{}", "{N2: {ahead: 1min}}", "{N1: {ahead: 1min}}")
    }
    assert back == {"{}": "301 on N1", "{N2: {ahead: 1min}}": "241 on N1", "{N1: {ahead: 1min}}": "301 on N1"}


@pytest.mark.parametrize("drift", [-1000, -37, 250])
def test_skipping_heartbeats_preserves_history_with_clock_drift(drift: int) -> None:
    steps = FAIL_TWICE + "  - {at: 100s, fault: crash, node: N1}\n  - {at: 130s, fault: boot, node: N1}\n"
    drifting = plan(f"{{N1: {{drift: {drift}, ahead: 7s}}, N2: {{drift: {-drift}}}}}", steps)
    for seed in (None, 1):
        assert run(drifting, seed=seed)[0] == run(drifting, seed=seed, naive=True)[0]


def test_clock_skew_alone_sends_the_edit_to_the_wrong_node() -> None:
    found = run_once(scenario("two-event-logs"))
    read = next(each for each in found.history if isinstance(each, events.Command))
    assert [line.split()[1] for line in read.output.splitlines() if " 1069 " in line] == ["NODE1", "NODE2"]
    assert found.writes["edit"].cause is failsim.Cause.WRONG_NODE
