"""The failures that a cluster survives, by node count and witness (WSD understand-quorum; fact 171)."""

from __future__ import annotations

from itertools import combinations, permutations

import pytest

import failsim
from failsim.history import events
from tests.support.runs import run_once

YES, NO, HALF = 1.0, 0.0, 0.5
"""Of all ways in which the nodes can fail, the share that the cluster survives; `HALF` is its "50/50"."""

TABLE = {
    (2, False): (HALF, NO, NO),
    (2, True): (YES, NO, NO),
    (3, False): (YES, HALF, NO),
    (3, True): (YES, YES, NO),
    (4, False): (YES, YES, HALF),
    (4, True): (YES, YES, YES),
    (5, False): (YES, YES, YES),
}
"""Nodes, and whether there is a witness: one fails; then another; two at once."""

CLUSTER = r"""scenario: Nodes fail
cluster:
  profile: wsfc
  release: '2016'
  nodes: [{nodes}]
  quorum: {quorum}
  groups: {{Group: {{resources: {{Service: {{}}}}}}}}
until: 3min
steps:
"""
WITNESS = r"{model: NodeAndFileShareMajority, witness: '\\FILES\Witness'}"


@pytest.mark.slow
@pytest.mark.parametrize(("nodes", "witness"), TABLE, ids={True: "witness", False: "none"}.get)
def test_failure_tolerance_matches_the_documented_table(nodes: int, witness: bool) -> None:
    names = [f"N{number}" for number in range(nodes)]
    cluster = CLUSTER.format(nodes=", ".join(names), quorum=WITNESS if witness else "{model: NodeMajority}")

    def survives(**failing: str) -> bool:
        steps = "".join(f"  - {{at: {at}, fault: crash, node: {node}}}\n" for node, at in failing.items())
        return run_once(failsim.loads(cluster + steps)).resources["Service"]["state"] == "Online"

    one = [survives(**{node: "10s"}) for node in names]
    another = [survives(**{first: "10s", second: "90s"}) for first, second in permutations(names, 2)]
    at_once = [survives(**dict.fromkeys(pair, "10s")) for pair in combinations(names, 2)]
    assert tuple(sum(each) / len(each) for each in (one, another, at_once)) == TABLE[nodes, witness]


@pytest.mark.parametrize("seed", [None, 440])
def test_only_one_of_two_simultaneous_challengers_wins_the_disk(seed) -> None:
    scenario = {
        "cluster": {"release": "2022", "nodes": ["E1", "E2", "W1", "W2"], "quorum": {"model": "DiskOnly"}},
        "steps": [
            {"at": "34s", "fault": "crash", "node": "E1"},
            {"at": "40s", "fault": "partition", "between": [["E1", "E2"], ["W1", "W2"]]},
        ],
        "until": "2min",
    }
    views = [event for event in run_once(scenario, seed=seed).history if isinstance(event, events.View)]
    assert [view.members for view in views] in ([("E2",)], [("W1", "W2")])


@pytest.mark.parametrize("release", ["2003", "2022"])
def test_node_that_loses_power_while_it_boots_stays_down(release) -> None:
    faults = {"10s": "crash", "20s": "boot", "30s": "crash"}
    steps = [{"at": at, "fault": fault, "node": "B"} for at, fault in faults.items()]
    run = run_once({"cluster": {"release": release, "nodes": ["A", "B"]}, "steps": steps, "until": "5min"})
    assert [event.state for event in run.history if isinstance(event, events.NodeState)] == ["Down"]
