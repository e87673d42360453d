"""Who can run where: one rule, one view of membership, and results that follow from the state that was reached."""

import pytest

import failsim
from failsim.cluster.transitions import initial_cluster
from failsim.history import events
from failsim.judge.outages.obstacles import ClusterSnapshot
from failsim.scenario.cases import list_possible_owners
from tests.cluster.three_nodes import FAILS_BACK, PINNED, RIVALS, WEB, build, errors, node_states, place, run
from tests.support.runs import run_once

# --- one rule -----------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "command", ["Start-ClusterGroup Web", "Start-ClusterResource App", "cluster group Web /online"]
)
def test_a_start_fails_on_a_node_that_cannot_run_the_role(command):
    result = run({"fault": "crash", "node": "N1"}, {"at": "2min", "do": command}, web=PINNED)
    assert errors(result) == ["NODE_CANT_HOST_RESOURCE"]


@pytest.mark.parametrize("command", ["Start-ClusterGroup Web", "Start-ClusterResource App"])
def test_a_start_beside_an_enforced_rival_has_one_error(command):
    steps = "Stop-ClusterNode N3", {"fault": "crash", "node": "N1"}, {"at": "2min", "do": command, "on": "N2"}
    assert errors(run(*steps, quorum={"model": "NodeAndDiskMajority"}, **RIVALS)) == ["NODE_CANT_HOST_RESOURCE"]


def test_no_list_of_owners_puts_enforced_rivals_together():
    assert list_possible_owners(load_plan(**RIVALS), "Web") == ["N1", "N3"]


def load_plan(**settings):
    return failsim.api.as_scenario(build(**settings)).cluster


@pytest.mark.parametrize("settings", [RIVALS, {"web": PINNED}])
def test_the_reasons_for_an_outage_apply_the_rule_of_placement(settings):
    cluster, snapshot = initial_cluster(load_plan(**settings)), ClusterSnapshot(run(**settings).history[:1])
    assert cluster.find_obstacle("N2", "Web") is not None
    for node in "N2", "N3":
        assert cluster.find_obstacle(node, "Web") == next(snapshot.find_obstacles("Web", node), None)


# --- the members' view --------------------------------------------------------------------------------------------


@pytest.mark.parametrize("fault", ["crash", "freeze"])
@pytest.mark.parametrize(("at", "state", "is_interrupted"), [("11s", "Up", True), ("10min", "Down", False)])
def test_a_failed_node_is_up_until_the_members_remove_it(fault, at, state, is_interrupted):
    failure = {"at": "10s", "fault": fault, "node": "N2"}
    result = run(failure, {"at": at, "do": "(Get-ClusterNode N2).State"}, "Move-ClusterGroup Web -Node N2")
    assert next(event.output for event in result.history if isinstance(event, events.Command)) == state
    assert errors(result) == ["HOST_NODE_NOT_AVAILABLE" if is_interrupted else "CLUSTER_NODE_DOWN"]
    assert bool(result.availability.roles["Web"].downtime) == is_interrupted
    assert node_states(result)["N2"] == "Down"


def test_a_virtual_machine_outlasts_a_short_freeze_beside_another_role():
    def list_changes(groups):
        machine = {"VM": {"type": "Virtual Machine", "owner": "N2"}}
        result = run({"fault": "freeze", "node": "N2", "for": "1min"}, groups=machine | groups)
        changes = (each for each in result.history if isinstance(each, events.ResourceState))
        return [each for each in changes if each.resource != "App"]

    assert list_changes({}) == list_changes({"Web": {"owner": "N2", **WEB}}) == []


# --- failback -----------------------------------------------------------------------------------------------------


@pytest.mark.parametrize("late", ["N1", "N2", "N3", None])
def test_a_role_fails_back_whichever_node_forms_the_cluster(late):
    crashes = (
        {"at": "1min", "fault": "crash", "node": node, "for": "20min" if node == late else "10min"}
        for node in ("N1", "N2", "N3")
    )
    assert place(run("Move-ClusterGroup Web -Node N1", *crashes, web=FAILS_BACK)) == ("N2", "Online")


# --- drains -------------------------------------------------------------------------------------------------------

DRAIN = "Suspend-ClusterNode N1 -Drain -Wait"


def test_a_drain_that_cannot_move_a_role_does_not_pause_the_node():
    result = run(DRAIN, groups={"Web": PINNED, "Free": {"resources": {"Other": {}}}})
    assert (errors(result), node_states(result)["N1"]) == (["HOST_NODE_NOT_AVAILABLE"], "Up")
    assert (place(result), place(result, "Other")) == (("N1", "Online"), ("N2", "Online"))


def test_a_forced_drain_stops_the_role_and_pauses_the_node():
    result = run(f"{DRAIN} -ForceDrain", web=PINNED)
    assert (errors(result), node_states(result)["N1"], place(result)) == ([], "Paused", ("N2", "Offline"))


def test_a_paused_node_can_be_drained():
    result = run("Suspend-ClusterNode N1", DRAIN, DRAIN, "Resume-ClusterNode N1 -Failback Immediate")
    assert (errors(result), result.availability.roles["Web"].downtime > 0, place(result)) == (
        [],
        True,
        ("N1", "Online"),
    )


@pytest.mark.parametrize(
    ("before", "error"),
    [
        (["Suspend-ClusterNode N1 -Drain"], "CLUSTER_NODE_EVACUATION_IN_PROGRESS"),
        (["Suspend-ClusterNode N2", "Stop-ClusterNode N3"], "CLUSTER_NODE_DOWN"),
    ],
)
def test_a_drain_is_rejected(before, error):
    assert errors(run({"do": [*before, DRAIN]})) == [error]


@pytest.mark.parametrize(
    ("commands", "expected"),
    [(["Start-ClusterNode N2"], ["SERVICE_ALREADY_RUNNING"]), (["Suspend-ClusterNode N2"] * 2, [])],
)
def test_a_pause_can_be_repeated_but_not_a_start(commands, expected):
    assert errors(run(*commands)) == expected


# --- results ------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize("command", ["Stop-ClusterGroup Web", "Stop-ClusterResource App"])
def test_a_stop_that_times_out_fails(command):
    slow = {"resources": {"App": {"timing": {"resource_offline": "5min"}}}}
    assert errors(run(command, web=slow)) == ["RESOURCE_FAILED"]


@pytest.mark.parametrize("command", ["Start-ClusterGroup Web", "cluster group Web /online /wait"])
def test_a_start_that_fails_is_reported_by_every_shell(command):
    broken = {"resources": {"App": {"state": "Offline", "properties": {"RestartAction": 0}}}}
    assert errors(run({"fault": "unavailable", "resource": "App"}, command, web=broken)) == ["RESOURCE_FAILED"]


# --- later steps --------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("stop", "restarts"),
    [({"wait": "1s"}, False), ({"do": "Stop-ClusterNode N3"}, True), ({"fault": "crash", "node": "N3"}, True)],
)
def test_a_later_start_delays_a_restart_only_if_no_step_stops_the_node_first(stop, restarts):
    cut = {"at": "10s", "fault": "partition", "node": "N3", "for": "2min"}
    result = run(cut, {"at": "2h", "do": "Get-ClusterNode"}, stop, "Start-ClusterNode N3")
    joins = (each for each in result.history if isinstance(each, events.NodeState) and each.state == "Up")
    assert any(each.at < 3600e6 for each in joins) == restarts


def test_a_stop_that_does_not_reach_the_node_changes_nothing():
    cut, start = (
        {"at": "10s", "fault": "partition", "node": "N3", "for": "5min"},
        {"at": "2h", "do": "Start-ClusterNode N3"},
    )
    assert errors(run(cut, {"at": "2min", "on": "N1", "do": "Stop-ClusterNode N3"}, start)) == [
        "RPC_S_SERVER_UNAVAILABLE"
    ]


def cut_off_first_node(lasts, *steps):
    """N1 hears nobody. All three services stop, and N2 and N3 can form the cluster again at once."""
    cut = {"at": "10s", "fault": "partition", "between": [["N1"], ["N2", "N3"]], "one_way": True, **lasts}
    result = run(cut, *steps, {"at": "2h", "do": "Start-ClusterNode N3"})
    return [(each.at, each.node, each.state) for each in result.history if isinstance(each, events.NodeState)]


@pytest.mark.parametrize(("lasts", "heal"), [({"for": "5min"}, []), ({}, [{"at": "310s", "fault": "heal"}])])
def test_a_stop_counts_for_an_earlier_restart_only_if_it_reaches_the_node(lasts, heal):
    before, after = ({"at": at, "on": "N1", "do": "Stop-ClusterNode N3"} for at in ("2min", "1h"))
    assert cut_off_first_node(lasts, before, *heal) == cut_off_first_node(lasts, *heal)
    joins = [at for at, *change in cut_off_first_node(lasts, *heal, after) if change == ["N3", "Up"]]
    assert joins[0] < 60e6


@pytest.mark.long
@pytest.mark.slow
def test_a_check_loses_quorum_after_an_optional_fault():
    stated = {"quorum": {"model": "NodeMajority"}, "timing": {"node_boot": "1min"}}
    scenario = build("Stop-ClusterNode N1", "Start-ClusterNode N1", **stated)
    del scenario["until"]  # the role must have time to return
    may, expect = [{"fault": "crash", "node": "N3", "for": "2min"}], {"roles": {"Web": {"max_downtime": "1h"}}}
    assert failsim.check(scenario | {"may": may, "expect": expect}).passed


def test_a_failure_rate_is_not_a_step_that_stops_the_node():
    cut = {"at": "10s", "fault": "partition", "node": "N3", "for": "2min"}
    rates = [{"fault": "crash", "node": "N3", "mtbf": "3000d", "repair": "1min"}]
    result = run_once(build(cut, {"at": "2h", "do": "Start-ClusterNode N3"}) | {"failure_rates": rates})
    assert errors(result) == []


@pytest.mark.parametrize(
    "step", ["Suspend-ClusterNode N1 -Drain -Wait", "Stop-ClusterNode N1", {"fault": "crash", "node": "N1"}]
)
def test_anti_affined_roles_that_leave_a_node_together_go_to_different_nodes(step):
    groups = {
        role: {
            "preferred_owners": ["N1", "N2", "N3"],
            "properties": {"AntiAffinityClassNames": [name]},
            "resources": {f"{role} service": {}},
        }
        for role, name in (("Web", "apart"), ("Rival", "APART"))
    }
    owners = [event.owner for event in run(step, groups=groups).history if isinstance(event, events.GroupOwner)]
    assert sorted(owners[-2:]) == ["N2", "N3"]


# --- a witness that has been replaced -----------------------------------------------------------------------------


def test_a_cloud_witness_is_not_in_the_site_of_the_witness_that_it_replaces():
    sites = {"East": ["N1", "N2", "witness"], "West": ["N3", "N4"]}
    quorum = {"model": "NodeAndFileShareMajority", "witness": r"\\FS\Witness"}
    steps = "Set-ClusterQuorum -CloudWitness -AccountName a -AccessKey k", {"fault": "crash", "site": "East"}
    assert place(run(*steps, nodes=["N1", "N2", "N3", "N4"], sites=sites, quorum=quorum)) == ("N3", "Online")


def test_a_new_witness_disk_does_not_inherit_the_fault_of_the_old_one():
    disks = {"resources": {name: {"type": "Physical Disk"} for name in ("Old", "New")}}
    cluster = {"quorum": {"model": "NodeAndDiskMajority", "witness": "Old"}, "groups": {"Web": WEB, "Disks": disks}}
    steps = (
        {"fault": "quorum-offline"},
        "Set-ClusterQuorum -DiskWitness New",
        {"fault": "crash", "node": "N1", "at": "10min"},
    )
    assert place(run(*steps, nodes=["N1", "N2"], **cluster)) == ("N2", "Online")


# --- listings -----------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("command", "row"),
    [
        ("cluster node N2 /prop", ["N2", "NodeWeight", "1"]),
        ("cluster res App /prop", ["App", "PersistentState", "0"]),
        ("cluster group Web /prop", ["Web", "PersistentState", "0"]),
    ],
)
def test_a_listing_has_the_simulated_state(command, row):
    *_, listing = (e for e in run("Stop-ClusterGroup Web", command).history if isinstance(e, events.Command))
    assert row in [line.split()[1:4] for line in listing.output.splitlines()]
