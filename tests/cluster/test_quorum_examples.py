"""Worked examples from Microsoft's "Understanding cluster and pool quorum" (fact 171), with their vote counts."""

from __future__ import annotations

import failsim
from failsim.history import events
from tests.support.runs import run_once

WITNESS = r"{model: NodeAndFileShareMajority, witness: '\\FILES\Witness'}"


def run(nodes: str, quorum: str, *steps: str) -> failsim.Verdict:
    cluster = f"release: 2022, nodes: [{nodes}], quorum: {quorum}, groups: {{App: {{resources: {{Service: {{}}}}}}}}"
    listed = "".join(f"  - {{{step}}}\n" for step in steps)
    return run_once(failsim.loads(f"cluster: {{{cluster}}}\nuntil: 5min\nsteps:\n{listed}"))


def votes(verdict: failsim.Verdict) -> list[tuple[int, bool]]:
    """After each change, the number of nodes that vote, and whether the witness does."""
    return [(len(each.nodes), each.witness) for each in verdict.history if isinstance(each, events.Votes)]


def assert_survives(verdict: failsim.Verdict, on: str) -> None:
    assert not verdict.availability.quorum_losses
    assert verdict.availability.roles["App"].online
    assert verdict.resources["Service"]["node"] == on


def assert_loses_quorum(verdict: failsim.Verdict, count: str) -> None:
    outage = verdict.outages["App"][-1]
    assert (outage.cause, outage.end) == ("quorum-lost", None)
    assert f"lost quorum: {count} votes" in outage.reason


def test_three_nodes_and_a_dynamic_witness() -> None:
    """The witness votes only after the first failure, so it helps with two in a row, but not with two at once."""
    in_a_row = run("A, B, C", WITNESS, "at: 10s, fault: crash, node: A", "at: 90s, fault: crash, node: B")
    assert votes(in_a_row) == [(2, True)]
    assert_survives(in_a_row, on="C")
    assert_loses_quorum(run("A, B, C", WITNESS, "at: 10s, fault: crash, node: [A, B]"), "1 of 3")


def test_four_nodes_and_a_witness() -> None:
    """Three of five votes survive two failures at once. That leaves two nodes and a witness, which survive one more."""
    two = "at: 10s, fault: crash, node: [A, B]"
    verdict = run("A, B, C, D", WITNESS, two, "at: 90s, fault: crash, node: C")
    assert votes(verdict) == [(2, True)]
    assert_survives(verdict, on="D")
    assert_loses_quorum(run("A, B, C, D", WITNESS, "at: 10s, fault: crash, node: [A, B, C]"), "2 of 5")


def test_four_nodes_without_a_witness() -> None:
    """One node has no vote, so only the half that has two of the three votes can continue."""
    quorum = "{model: NodeMajority, lower_priority: A}"
    assert_survives(run("A, B, C, D", quorum, "at: 10s, fault: partition, between: [[A, B], [C, D]]"), on="C")
    assert_survives(run("A, B, C, D", quorum, "at: 10s, fault: crash, node: [A, B]"), on="C")
    assert_loses_quorum(run("A, B, C, D", quorum, "at: 10s, fault: crash, node: [C, D]"), "1 of 3")


def test_two_nodes_without_a_witness() -> None:
    """One node has the only vote. It hands the vote over when it stops gracefully, but not when it crashes."""
    quorum = "{model: NodeMajority, lower_priority: B}"
    assert_survives(run("A, B", quorum, "at: 10s, fault: crash, node: B"), on="A")
    assert_survives(run("A, B", quorum, "at: 10s, do: Stop-ClusterNode A"), on="B")
    assert_loses_quorum(run("A, B", quorum, "at: 10s, fault: crash, node: A"), "0 of 1")


def test_an_outage_is_explained_with_the_votes_that_a_command_has_reassigned():
    move_vote = "at: 10s, do: '(Get-Cluster).LowerQuorumPriorityNodeID = 2'"
    verdict = run("A, B", "{model: NodeMajority}", move_vote, "at: 1min, fault: crash, node: A")
    assert votes(verdict) == [(1, False)]
    assert_loses_quorum(verdict, "0 of 1")
