"""Storage that depends on networks, and virtual machines that pause without it (facts 232 to 234)."""

import pytest

import failsim
from tests.support.runs import check_expectations, run_once

NETWORKS = {"LAN": {"role": "mixed"}, "A": {"role": "none"}, "B": {"role": "none"}}
DISK, MACHINE = {"type": "Physical Disk"}, {"type": "Virtual Machine"}
SITES = {"East": ["N1"], "West": ["N2"]}


def lose(lasts=None, at="30s", **what):
    return {"at": at, "fault": "unavailable", **what, **({"for": lasts} if lasts else {})}


def scenario(*steps, held=DISK, others=None, san=None, **cluster):
    """Each node needs its own path. `test_storage_volumes.py` has redirected I/O."""
    usual = {
        "release": 2016,
        "nodes": ["N1", "N2"],
        "networks": NETWORKS,
        "storage": {"SAN": {"holds": ["Data"], "networks": ["A", "B"], "shared_volume": False, **(san or {})}},
        "groups": {"App": {"resources": {"Data": held, **(others or {})}}},
    }
    return {"cluster": usual | cluster, "steps": list(steps), "expect": {"roles": {"App": {"max_downtime": "2min"}}}}


def run_role(*steps, **settings):
    return run_once(scenario(*steps, **settings)).availability.roles["App"]


def read_notes(*steps, **settings):
    return " ".join(note.text for note in run_once(scenario(*steps, **settings)).scenario_notes)


@pytest.mark.parametrize(
    ("steps", "host"),
    [
        ([lose(network="A")], "N1"),
        ([lose(network="A", node="N1"), lose(network="B", node="N2")], "N1"),
        ([lose(network="A"), lose(network="B", node="N1")], "N2"),
        ([lose(network="A"), lose(network="B")], None),
    ],
)
def test_a_node_needs_one_path(steps, host):
    run = run_once(scenario(*steps) | {"until": "5min"})
    role = run.availability.roles["App"]
    assert (run.resources["Data"]["node"] if role.online else None) == host
    assert all("storage SAN was unreachable over network A and B" in outage.reason for outage in role.outages)


@pytest.mark.quick(one_in=7)
@pytest.mark.parametrize("release", [2003, 2016])
@pytest.mark.parametrize("where", [{}, {"node": "N2"}])
@pytest.mark.parametrize("network", ["A", "B"])
def test_a_disk_witness_needs_its_network(release, where, network):
    steps = lose(network=network, **where), {"at": "31s", "fault": "crash", "node": "N1"}
    role = run_role(*steps, san={"holds": ["witness"], "networks": ["A"]}, release=release)
    assert role.online == (network == "B")


def test_a_partition_of_the_storage_network_cuts_off_the_other_site():
    split = {"at": "30s", "fault": "partition", "between": ["East", "West"], "network": "A"}
    assert run_role(split, sites=SITES, san={"sites": ["West"], "networks": ["A"]}).outages
    assert not run_role(split, sites=SITES, san={"sites": ["West"]}).outages


def test_a_storage_network_carries_no_heartbeats():
    assert not run_role(lose(network="LAN"), quorum={"model": "CloudWitness"}).online


@pytest.mark.quick(one_in=3)
@pytest.mark.parametrize("what", [{"storage": "SAN"}, {"network": "A"}, {"network": "A", "node": "N1"}])
def test_a_virtual_machine_pauses_and_resumes(what):
    settings = {"held": MACHINE, "san": {"networks": ["A"]}}
    (outage,) = run_role(lose("20s", **what), **settings).outages
    assert (outage.start, outage.end) == (30_000_000, 50_000_000)
    assert outage.reason.endswith("Data was paused")
    assert failsim.check(scenario(lose("20s", **what), **settings)).passed
    assert failsim.check(scenario(lose({"between": ["20s", "121s"]}, **what), **settings)).passed is False


@pytest.mark.parametrize(
    "settings",
    [
        {"release": "2012 R2"},
        {"held": MACHINE | {"parameters": {"AutomaticCriticalErrorAction": "None"}}},
        {"others": {"Disk": DISK}},
    ],
)
def test_other_virtual_machines_fail(settings):
    (outage,) = run_role(lose("20s", storage="SAN"), **{"held": MACHINE} | settings).outages
    assert "Data failed" in outage.reason


def test_the_configuration_waits_with_its_virtual_machine():
    others = {"Config": {"type": "Virtual Machine Configuration"}}
    role = run_role(lose("20s", storage="SAN"), held=MACHINE, others=others, san={"holds": ["Data", "Config"]})
    assert [outage.end for outage in role.outages] == [50_000_000]


@pytest.mark.parametrize(("parameters", "minutes"), [({}, 30), ({"AutomaticCriticalErrorActionTimeout": 1}, 1)])
def test_each_pause_ends_after_the_timeout(parameters, minutes):
    steps = lose("20s", storage="SAN"), lose(at="1min", storage="SAN", node="N1")
    _, outage = run_role(*steps, held=MACHINE | {"parameters": parameters}).outages
    assert (outage.end - outage.start) // 60_000_000 == minutes
    assert f"(AutomaticCriticalErrorActionTimeout {minutes})" in outage.reason


@pytest.mark.parametrize(
    "step",
    [
        *({"fault": kind, "node": "N1"} for kind in ("crash", "freeze")),
        {"fault": "fail", "resource": "Data"},
        {"on": "N1", "do": "Move-ClusterGroup App -Node N2"},
    ],
)
def test_a_pause_does_not_follow_the_role_to_another_node(step):
    (outage,) = run_role(lose(storage="SAN", node="N1"), {"at": "40s", **step}, held=MACHINE).outages
    assert outage.end < 400_000_000


GUEST = {"held": MACHINE, "networks": NETWORKS | {"Heartbeat": {"role": "internal"}}}
UNPLUG = lose(network="LAN", node="N1")


@pytest.mark.quick(one_in=3)
@pytest.mark.parametrize(
    ("steps", "passed"),
    [
        ([UNPLUG], False),
        ([lose(network="LAN", node="N2")], True),
        ([lose("20s", network="LAN")], True),
        ([lose({"between": ["20s", "121s"]}, network="LAN")], False),
        ([UNPLUG, {"at": "40s", "on": "N1", "do": "Move-ClusterGroup App -Node N2"}], True),
        ([UNPLUG, {"at": "40s", "fault": "fail", "resource": "Data"}], False),
        ([UNPLUG, lose("20s", storage="SAN")], False),
        ([lose(network="LAN", node="N2"), {"at": "40s", "on": "N1", "do": "Move-ClusterGroup App -Node N2"}], False),
    ],
)
def test_a_virtual_machine_needs_a_client_network(steps, passed):
    unprotected = GUEST | {"held": MACHINE | {"parameters": {"NotMonitoredInCluster": True}}}
    assert check_expectations(scenario(*steps, **unprotected) | {"until": "5min"}).passed is passed


@pytest.mark.slow
def test_a_review_finds_the_client_network_of_a_virtual_machine():
    (found,) = failsim.survive({"cluster": scenario(**GUEST)["cluster"]}, classes=["network", "local"])
    fatal = {name: cell.roles["App"].reason for name, (_, cell) in found.by_name.items() if cell.can_fail}
    assert fatal.keys() == {"network LAN"}  # a protected network covers the loss of one adapter
    assert "clients could not reach Data" in fatal["network LAN"]


def test_one_member_of_a_pool_pauses_nothing():
    (outage,) = run_role(lose(storage="SAN", node="N1"), held=MACHINE, san={"pool": True}).outages
    assert outage.end < 60_000_000


def test_notes():
    assert "does not depend on the network" not in read_notes(lose(network="A"))
    assert "IP Address" not in read_notes(lose(network="LAN"), held=MACHINE)
    invalid = MACHINE | {"parameters": {"AutomaticCriticalErrorActionTimeout": "90s"}}
    assert "whole number (its unit is 1min)" in read_notes(held=invalid)


def test_a_pool_with_a_disk_witness_gets_a_warning():
    notes = read_notes(san={"pool": True})
    assert "does not support a disk witness" in notes
    assert "add 'witness'" not in notes
    assert "disk witness" not in read_notes(san={"pool": True}, quorum={"model": "CloudWitness"})


@pytest.mark.quick(one_in=3)
@pytest.mark.parametrize("model", ["CloudWitness", "NodeAndDiskMajority"])
@pytest.mark.parametrize(
    "fault", [{"fault": "freeze", "site": "West"}, {"fault": "partition", "between": ["East", "West"]}]
)
def test_a_short_stall_of_the_witness_site_keeps_quorum(model, fault):
    cluster = {
        "sites": SITES | {"West": ["N2", "witness"]},
        "quorum": {"model": model},
        "timing": {"witness_check": "1s"},
    }
    assert not run_role({"at": "30s", "for": "2s", **fault}, **cluster).outages
    assert run_role({"at": "30s", "for": "1min", **fault}, **cluster).outages
