"""Arrays, replicated storage, Storage Spaces Direct pools, and a witness that fails with its storage or its node."""

import pytest

import failsim
from failsim.syntax.yaml_document import ScenarioError
from tests.support.runs import run_once

FILES = {"Files": {"owner": "N1", "resources": {"Data": {"type": "Physical Disk"}, "Server": {"depends_on": ["Data"]}}}}
CLOUD = {"model": "CloudWitness", "witness": "contoso"}
DISK = {"model": "NodeAndDiskMajority"}
SITES = {"East": ["N1"], "West": ["N2"]}
SYNCHRONOUS = {"sites": ["East", "West"], "replication": "synchronous"}
ASYNCHRONOUS = SYNCHRONOUS | {"replication": "asynchronous"}


def cluster(storage=None, count=2, **more):
    nodes = [f"N{number + 1}" for number in range(count)]
    arrays = {"SAN": {"holds": ["Data"], **(storage or {})}}
    return {"release": 2022, "nodes": nodes, "quorum": CLOUD, "groups": FILES, "storage": arrays, **more}


def after(described, kind, **fault):
    sim = failsim.Simulation({"cluster": described})
    sim.fault(kind, **fault)
    sim.advance("10min")
    return sim


def host(sim):
    """The node on which the role is online, if any."""
    role = sim.role("Files")
    return role.owner if role.online else None


@pytest.mark.parametrize(("node", "expected"), [("N1", "N2"), ("N2", "N1")])
def test_a_lost_path_affects_only_its_node(node, expected):
    assert host(after(cluster(), "unavailable", storage="SAN", node=node)) == expected


def test_an_unlisted_disk_is_storage_of_its_own():
    assert host(after(cluster() | {"storage": {}}, "unavailable", storage="Data")) is None


@pytest.mark.parametrize(
    ("storage", "site", "expected"),
    [
        ({}, "East", "N2"),
        ({"sites": ["East"]}, "East", None),
        ({"sites": ["East"]}, "West", "N1"),
        ({"sites": ["West"]}, "West", None),
        (SYNCHRONOUS, "East", "N2"),
        (ASYNCHRONOUS, "East", None),
        (ASYNCHRONOUS, "West", "N1"),
    ],
)
def test_storage_fails_and_returns_with_its_site(storage, site, expected):
    sim = after(cluster(storage, sites=SITES), "crash", site=site)
    assert host(sim) == expected
    sim.fault("boot", site=site)
    sim.advance("8h")
    assert host(sim)


def test_an_array_outlives_the_nodes_of_its_site():
    assert host(after(cluster({"sites": ["East"]}, sites=SITES), "crash", node="N1")) == "N2"


def test_the_return_of_a_site_does_not_repair_its_failed_array():
    sim = after(cluster({"sites": ["East"]}, sites=SITES), "unavailable", storage="SAN")
    sim.fault("crash", site="East", **{"for": "1min"})
    sim.advance("8h")
    assert host(sim) is None


@pytest.mark.parametrize(("storage", "expected"), [({"sites": ["East"]}, None), (SYNCHRONOUS, "N2")])
def test_a_split_between_sites_also_cuts_the_path_to_storage(storage, expected):
    sites = {"East": ["N1"], "West": ["N2", "witness"]}
    assert host(after(cluster(storage, sites=sites), "partition", between=["East", "West"])) == expected


@pytest.mark.parametrize("command", ["Start-ClusterGroup Files", "Start-ClusterResource Server"])
def test_a_command_switches_to_an_asynchronous_copy(command):
    sim = after(cluster(ASYNCHRONOUS, sites=SITES), "crash", site="East")
    sim.script(command, shell="powershell", on="N2")
    sim.fault("boot", site="East")
    sim.advance("10min")
    assert host(sim) == "N2"

    sim.fault("crash", node="N2")  # East now has the copy
    sim.advance("10min")
    assert host(sim) is None


def test_a_planned_move_reverses_asynchronous_replication():
    sim = failsim.Simulation({"cluster": cluster(ASYNCHRONOUS, sites=SITES)})
    sim.script("Move-ClusterGroup Files -Node N2", shell="powershell", on="N1")
    sim.advance("10min")
    assert host(sim) == "N2"


@pytest.mark.parametrize(("count", "tolerated"), [(2, 1), (3, 1), (4, 2), (5, 2), (7, 2)])
def test_pool_quorum_is_static(count, tolerated):
    """Microsoft's table of pool quorum, for clusters with a witness (fact 225)."""
    sim = failsim.Simulation({"cluster": cluster({"pool": True}, count)})
    for lost in range(1, tolerated + 2):
        sim.fault("crash", node=f"N{count + 1 - lost}")
        sim.advance("10min")
        assert bool(host(sim)) == (lost <= tolerated)


def test_a_replicated_pool_is_one_pool_in_each_site():
    sites = {"East": ["N1", "N2", "N3"], "West": ["N4", "N5", "N6"]}
    assert host(after(cluster({"pool": True, **SYNCHRONOUS}, 6, sites=sites), "crash", site="East"))
    assert not host(after(cluster({"pool": True}, 6, sites=sites), "crash", site="East"))


@pytest.mark.parametrize(("holds", "state"), [(["Data"], "Up"), (["witness"], "Down")])
def test_a_witness_fails_with_its_array(holds, state):
    sim = after(cluster({"holds": holds}, quorum=DISK), "unavailable", storage="SAN")
    assert sim.node("N1").state == "Up"
    sim.fault("crash", node="N2")
    sim.advance("10min")
    assert sim.node("N1").state == state


def test_a_new_witness_share_is_not_on_the_array():
    sim = after(cluster({"holds": ["witness"]}, quorum=DISK), "unavailable", storage="SAN")
    sim.script(r"Set-ClusterQuorum -FileShareWitness \\FILES\Witness", shell="powershell", on="N1")
    sim.advance("20min")
    sim.fault("crash", node="N2")
    sim.advance("10min")
    assert host(sim) == "N1"


def test_the_owner_of_the_quorum_disk_stops_without_a_path_to_it():
    sim = after(cluster({"holds": ["witness"]}, release=2003, quorum={}), "unavailable", storage="SAN", node="N1")
    assert host(sim) == "N2"


@pytest.mark.quick(one_in=2)
@pytest.mark.parametrize("server", ["N1", "n1.contoso.com"])
@pytest.mark.parametrize(
    ("kind", "fault", "expected"),
    [
        ("crash", {"node": "N1"}, None),
        ("freeze", {"node": "N1"}, None),
        ("crash", {"node": "N2"}, "N1"),
        ("stop-service", {"node": "N1"}, "N2"),
        ("partition", {"between": [["N1"], ["N2"]]}, "N1"),
    ],
)
def test_a_witness_share_fails_with_the_node_that_serves_it(server, kind, fault, expected):
    quorum = {"model": "NodeAndFileShareMajority", "witness": rf"\\{server}\Witness", "witness_owner": "N2"}
    sim = after(cluster(quorum=quorum), kind, **fault)
    assert (sim.node("N2").state == "Up") == (expected == "N2")
    assert expected is None or host(sim) == expected


@pytest.mark.quick(one_in=2)
@pytest.mark.parametrize("first", [[], ["net stop clussvc"]])
@pytest.mark.parametrize(
    ("command", "returns"), [("shutdown /s /t 0", False), ("shutdown /r /t 0", True), ("Restart-Computer -Force", True)]
)
def test_a_shutdown_takes_the_nodes_witness_share_offline(first, command, returns):
    described = cluster(quorum={"model": "NodeAndFileShareMajority", "witness": r"\\N2\Witness"})
    steps = [{"at": "10s", "on": "N2", "do": [*first, command]}]
    availability = run_once({"cluster": described, "steps": steps, "until": "20min"}).availability
    assert availability.quorum_losses
    assert availability.roles["Files"].online == returns


def test_an_outage_names_the_array_once_if_it_also_costs_quorum():
    described = cluster({"holds": ["Data", "witness"]}, release=2003, quorum={})
    run = run_once({"cluster": described, "steps": [{"at": "10s", "fault": "unavailable", "storage": "SAN"}]})
    assert run.availability.roles["Files"].outages[0].reason.count("storage SAN") == 1


@pytest.mark.slow
@pytest.mark.parametrize("is_pool", [True, False])
def test_check_finds_the_loss_of_a_pool_after_plain_crashes(is_pool):
    steps = [{"at": "1min", "fault": "crash", "node": "N2"}, {"at": "5min", "fault": "crash", "node": "N3"}]
    scenario = {"steps": steps, "until": "8min", "expect": {"resources": {"Server": {"state": "Online"}}}}
    assert failsim.check(scenario | {"cluster": cluster({"pool": is_pool}, 3)}).passed == (not is_pool)


def measure_downtime(described, mtbf, repair, cycles, seed):
    """The share of time that the role is down. The times are in days, and vary by a quarter in each direction."""
    times = {"mtbf": mtbf, "repair": repair}
    rate = {key: {"between": [f"{18 * days}h", f"{30 * days}h"]} for key, days in times.items()}
    rate |= {"fault": "unavailable", "storage": "SAN"}
    days = cycles * (mtbf + repair) + mtbf // 2
    run = run_once({"cluster": described, "failure_rates": [rate], "until": f"{days}d"}, seed=seed)
    return run.availability.roles["Files"].downtime / (days * 86_400_000_000)


@pytest.mark.long
@pytest.mark.parametrize("cycles", [8, pytest.param(60, marks=pytest.mark.long)])
def test_the_downtime_with_one_array_matches_its_unavailability(cycles):
    assert measure_downtime(cluster(), 9, 1, cycles, seed=1) == pytest.approx(1 / (9 + 1), rel=0.15)


@pytest.mark.parametrize(
    ("storage", "message"),
    [
        ({"holds": ["Dat"]}, "unknown resource 'Dat'"),
        ({"sites": ["North"]}, "unknown site 'North'"),
        ({"sites": ["East", "West"]}, "add 'replication"),
        ({"replication": "synchronous"}, "list the site of each copy"),
        ({"holds": ["witness"]}, "cannot hold this witness"),
        (ASYNCHRONOUS | {"sites": ["West", "East"]}, "list its site first"),
    ],
)
def test_wrong_storage_is_refused(storage, message):
    with pytest.raises(ScenarioError, match=message):
        run_once({"cluster": cluster(storage, sites=SITES)})


@pytest.mark.parametrize(
    ("storage", "expected"), [({"sites": ["East"]}, None), (ASYNCHRONOUS, None), (SYNCHRONOUS, "N2")]
)
def test_storage_that_is_unavailable_in_its_site_serves_no_other_site_from_there(storage, expected):
    described = cluster(storage, count=3, sites=SITES | {"North": ["N3"]})
    sim = after(described, "unavailable", storage="SAN", site="East", **{"for": "20min"})
    assert host(sim) == expected
    sim.advance("8h")
    assert host(sim)


def test_the_repair_of_a_sites_paths_leaves_a_nodes_own_fault():
    sim = after(cluster(sites=SITES), "unavailable", storage="SAN", node="N2")
    sim.fault("unavailable", storage="SAN", site="West", **{"for": "1min"})
    sim.advance("2min")
    sim.fault("crash", node="N1")
    sim.advance("10min")
    assert host(sim) is None


@pytest.mark.quick(one_in=3)
@pytest.mark.parametrize("kind", ["crash", "stop-service"])
@pytest.mark.parametrize(("node", "expected"), [("N1", "N2"), ("N2", None)])
def test_a_witness_share_on_a_role_fails_with_its_current_owner(kind, node, expected):
    groups = FILES | {"Shares": {"owner": "N1", "resources": {"FS": {"type": "Network Name"}}}}
    quorum = {"model": "NodeAndFileShareMajority", "witness": r"\\fs.contoso.com\Witness"}
    sim = failsim.Simulation({"cluster": cluster(groups=groups, quorum=quorum)})
    sim.script("Move-ClusterGroup Shares -Node N2", shell="powershell", on="N1")
    sim.advance("2h")
    sim.fault(kind, node=node)
    sim.advance("50s")
    assert host(sim) == expected


@pytest.mark.parametrize(
    ("described", "fault"),
    [
        (
            cluster(
                quorum=DISK | {"witness": "Q"},
                groups=FILES | {"Cluster Group": {"resources": {"Q": {"type": "Physical Disk"}}}},
            ),
            {"resource": "Q"},
        ),
        (
            cluster({"holds": ["witness"]}, quorum={"model": "NodeAndFileShareMajority", "witness": r"\\N2\Witness"}),
            {"storage": "SAN", "node": "N2"},
        ),
        (
            cluster(sites=SITES | {"North": ["witness"]}, networks={"Public": {"role": "mixed"}}),
            {"network": "Public", "site": "North"},
        ),
    ],
)
def test_a_witness_has_no_vote_without_its_disk_or_network(described, fault):
    steps = [{"at": "10s", "fault": "unavailable", **fault}, {"at": "11s", "fault": "stop-service", "node": "N2"}]
    assert run_once({"cluster": described, "steps": steps, "until": "5min"}).availability.quorum_losses


def test_two_copies_are_repaired_separately():
    described = cluster(SYNCHRONOUS, quorum=DISK, sites={"East": ["witness"], "West": ["N2"], "North": ["N1"]})
    sim = after(described, "unavailable", storage="SAN", site="West")
    sim.fault("unavailable", storage="SAN", site="East", **{"for": "20min"})
    sim.advance("10min")
    assert host(sim) is None
    sim.advance("8h")
    assert host(sim) == "N1"


def silence(kind, *nodes):
    if kind == "freeze":
        return {"at": "100s", "fault": "freeze", "node": list(nodes), "for": "3s"}
    others = [node for node in ("N1", "N2", "N3") if node not in nodes]
    return {"at": "100s", "fault": "partition", "between": [others, list(nodes)], "for": "3s"}


@pytest.mark.quick(one_in=5)
@pytest.mark.parametrize("kind", ["freeze", "partition"])
@pytest.mark.parametrize(
    ("absent", "silent", "awaited"),
    [([], ["N2"], None), ([], ["N2", "N3"], "N2 and N3"), (["N3"], ["N2"], "N2")],
)
def test_a_pool_waits_for_a_silent_member_that_it_needs_without_failing(kind, absent, silent, awaited):
    steps = [*({"at": "10s", "fault": "crash", "node": node} for node in absent), silence(kind, *silent)]
    expected = {"roles": {"Files": {"max_downtime": "2s"}}}
    story = {"cluster": cluster({"pool": True}, 3), "steps": steps, "until": "5min", "expect": expected}
    outages = run_once(story).availability.roles["Files"].outages
    split = "the network split at 100 s, then " if kind == "partition" else ""
    reason = f"{split}storage SAN was waiting for {awaited} at 100 s, then Data was paused"
    assert [(each.start, each.length, each.reason) for each in outages] == [(10**8, 3 * 10**6, reason)] * bool(awaited)
    assert failsim.check(story).passed is (awaited is None)


def test_a_pool_that_waits_fails_once_the_cluster_has_removed_the_member():
    steps = [{"at": "10s", "fault": "crash", "node": "N3"}, {"at": "100s", "fault": "freeze", "node": "N2"}]
    run = run_once({"cluster": cluster({"pool": True}, 3), "steps": steps, "until": "5min"})
    (outage,) = run.availability.roles["Files"].outages
    assert (outage.start, outage.end) == (10**8, None)
    assert run.resources["Data"]["state"] == "Failed"
