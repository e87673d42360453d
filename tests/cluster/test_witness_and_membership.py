"""Who holds the witness, and which nodes stay in the cluster (the manual's cluster.md; facts 75 to 79, 220 and 221)."""

import pytest

from failsim.history import events
from tests.driver.small_cluster import EDIT, SECOND, build, moves, outages, run, select, state, times
from tests.support.builder import do, fault, nodes
from tests.support.runs import run_once

SPLIT = fault("partition", at="10.5s", between=[["A"], ["B"]])
SHARE = {"model": "NodeAndFileShareMajority", "witness": r"\\FILES\Vote"}


def list_members(result):
    return "".join(select(result, events.View)[-1].members)


@pytest.mark.parametrize(
    ("core", "steps", "holder", "winner"),
    [
        ({}, [], 0, "A"),
        ({}, [], 1, "B"),
        ({"owner": "B"}, [], 0, "B"),
        ({}, ["Move-ClusterGroup 'Cluster Group' -Node B"], 0, "B"),
        ({}, ["Move-ClusterGroup H -Node B"], 0, "A"),
    ],
)
def test_the_owner_of_the_core_group_wins_an_even_split(core, steps, holder, winner):
    groups = {"Cluster Group": {"resources": {"Name": {}}, **core}, "H": {"resources": {"Web": {}}}}
    result = run(*steps, SPLIT, nodes=["A", "B"], groups=groups, choices={"witness-holder/1": holder})
    assert (list_members(result), state(result, "Web")) == (winner, f"Online on {winner}")
    assert all(at < 10 for at, _ in moves(result, "Cluster Group"))


@pytest.mark.parametrize(
    ("step", "settings", "holders"),
    [
        (SPLIT, {}, "AB"),
        (SPLIT, {"release": 2003}, "A"),
        (SPLIT, {"quorum": {"model": "NodeMajority"}}, "A"),
        (SPLIT, {"quorum": {"witness_owner": "B"}}, "B"),
        (fault("crash", "A", at="1s"), {}, "A"),
        (fault("crash", "A", at="1s"), {"expect": {"quorum": "kept", "changes": "survive"}}, "AB"),
        ("Stop-ClusterNode B", {"expect": {"quorum": "kept"}}, "AB"),
        (EDIT, {"expect": {"quorum": "kept"}}, "A"),
    ],
)
def test_seeds_vary_the_first_holder_only_if_it_can_decide_the_result(step, settings, holders):
    scenario = build(step, nodes=["A", "B"], until="11s", **settings)
    assert {run_once(scenario, seed=seed).begin.quorum_owner for seed in range(4)} == set(holders)


@pytest.mark.parametrize(
    ("step", "expected"),
    [
        (fault("crash", "A", at="10.5s"), [(10.5, None), (37, "B")]),
        (fault("crash", "B", at="10.5s"), []),
        (do("Stop-ClusterNode B", at="10s"), []),
    ],
)
def test_the_witness_changes_hands_after_arbitration(step, expected):
    result = run(step, nodes=["A", "B"])
    assert [(each.at / SECOND, each.owner) for each in select(result, events.QuorumOwner)] == expected


@pytest.mark.parametrize(("lasts", "restarts"), [(3, []), (60, [915]), (1000, [1815])])
def test_a_failed_witness_is_retried_every_15_minutes(lasts, restarts):
    result = run(fault("witness-offline", at="11s", for_=f"{lasts}s"), nodes=["A", "B"], quorum=SHARE, until="1h")
    assert times(result, events.WitnessRestarted) == restarts


@pytest.mark.parametrize(
    ("cut", "choice", "members"), [("BC", 0, "AB"), ("BC", 1, "AC"), ("AB", 0, "AC"), ("AB", 1, "BC")]
)
def test_either_end_of_a_broken_link_can_be_removed(cut, choice, members):
    result = run(fault("partition", at="10.5s", between=[[node] for node in cut]), choices={"pruning/1": choice})
    assert list_members(result) == members


@pytest.mark.parametrize(
    ("settings", "removed"),
    [
        ({"properties": {"CrossSiteThreshold": 7}}, 17),
        ({"properties": {"CrossSiteThreshold": 7}, "site_aware": False}, 30),
        ({"properties": {"CrossSubnetThreshold": 7}}, 30),
        ({"properties": {"CrossSubnetThreshold": 7}, "site_aware": False}, 17),
        ({"properties": {"CrossSubnetDelay": 2000}, "release": "2012 R2"}, 20),
        ({"release": "2012 R2"}, 30),
    ],
)
def test_the_heartbeat_threshold_between_sites(settings, removed):
    result = run(fault("crash", "C", at="10.5s"), sites={"East": ["A", "B"], "West": ["C"]}, **settings)
    assert times(result, events.View) == [removed]


@pytest.mark.parametrize(("quorum", "logged"), [({}, 1038), (SHARE, 1177)])
def test_a_thawed_holder_logs_why_it_was_removed(quorum, logged):
    result = run(fault("freeze", "A", at="10s", for_="60s"), nodes=["A", "B"], quorum=quorum)
    assert [each.event_id for each in select(result, events.EventLog, node="A", at=70 * SECOND)] == [logged]


@pytest.mark.parametrize(
    ("lasts", "settings", "down"),
    [
        (100, {}, []),
        (None, {}, [(270, 271)]),
        (None, {"isolated_vms_run": False}, [(30, 271)]),
        (None, {"role": {"properties": {"ResiliencyPeriod": 50}}}, [(80, 81)]),
        (None, {"release": "2012 R2"}, [(30, 31)]),
    ],
)
def test_a_virtual_machine_runs_on_an_isolated_node_for_its_resiliency_period(lasts, settings, down):
    cut = fault("partition", at="10.5s", for_=lasts and f"{lasts}s", between=[["A"], ["B", "C"]])
    assert outages(run(cut, web={"type": "Virtual Machine"}, **settings), "H") == down


def test_a_stopped_service_does_not_delay_the_boot_of_another_node():
    steps = fault("stop-service", "C", at="0s", for_="200s"), fault("crash", "B", at="9s", for_="1s")
    result = run(*steps, nodes=["A", "B", "C", "D", "E"])
    assert times(result, events.NodeState, node="B", state="Up") == [75]


@pytest.mark.parametrize("holder", "AB")
def test_the_core_group_brings_its_checkpointed_key_to_the_holder(holder):
    cluster = nodes("A", "B", release=2022, quorum=SHARE | {"witness_owner": holder})
    cluster = cluster.resource("Cluster Group", "Monitor", checkpoints=[r"SOFTWARE\Acme"])
    query = {"on": holder, "do": r"reg query HKLM\SOFTWARE\Acme /v Port"}
    result = cluster.key(r"SOFTWARE\Acme", on="A", Port=80).steps(query).run()
    assert state(result, "Monitor") == f"Online on {holder}"
    assert "0x50" in select(result, events.Command)[0].output


def test_an_eviction_reassigns_the_votes_before_the_node_has_left():
    """A, B and C then have the three votes, so two of them need no witness while D stops its role."""
    losses = fault("crash", "B", at="15.5s"), fault("share-offline", at="15.5s")
    slow = {"role": {"owner": "D"}, "web": {"timing": {"resource_offline": "60s"}}}
    result = run(do("Remove-ClusterNode D -Force", at="10s"), *losses, nodes=list("ABCD"), quorum=SHARE, **slow)
    assert (list_members(result), outages(result, "G"), outages(result, "H")) == ("AC", [], [(10, 71)])


@pytest.mark.parametrize(("owner", "joined"), [("B", 16), ("C", 30)])
def test_a_join_waits_for_the_removal_of_a_crashed_node_only_if_that_owns_a_role(owner, joined):
    steps = "Stop-ClusterNode D", fault("crash", "C", at="10.5s"), do("Start-ClusterNode D", at="11s")
    result = run(*steps, nodes=list("ABCD"), role={"owner": owner})
    assert times(result, events.NodeState, node="D", state="Up") == [joined]


def test_a_role_skips_a_frozen_node_if_all_others_are_paused():
    pauses = (f"Suspend-ClusterNode {node}" for node in "BCDE")
    result = run(*pauses, fault("crash", "A", at="10.5s"), fault("freeze", "B", at="20s"), nodes=list("ABCDE"))
    assert (moves(result, "H"), state(result, "Web")) == ([(30, "C")], "Offline on C")
