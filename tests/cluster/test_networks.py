"""A network or an adapter is unavailable: heartbeats, the path to the witness, and addresses (fact 231)."""

import pytest

import failsim
from tests.support.runs import run_once

NETWORKS = {"Private": {"role": "internal"}, "Public": {"role": "mixed"}}
ONE_NETWORK = {"Public": {"role": "mixed"}}
SITES = {"East": ["N1"], "West": ["N2"]}
SPLIT = {"at": "10s", "fault": "partition", "between": [["N1"], ["N2"]]}


def lose(network="Public", at="10s", **more):
    return {"at": at, "fault": "unavailable", "network": network, **more}


def scenario(*steps, stated="Public", **cluster):
    address = {"type": "IP Address", **({"parameters": {"Network": stated}} if stated else {})}
    usual = {
        "release": 2019,
        "nodes": ["N1", "N2"],
        "quorum": {"model": "CloudWitness", "witness": "store"},
        "networks": NETWORKS,
        "groups": {"Web": {"owner": "N1", "resources": {"IP": address}}},
    }
    expect = {"roles": {"Web": {"online": True}}}
    return {"cluster": usual | cluster, "steps": list(steps), "until": "10min", "expect": expect}


def find_host(*steps, **cluster):
    """The node on which the address is online in the end, if any."""
    run = run_once(scenario(*steps, **cluster))
    return run.resources["IP"]["node"] if run.availability.roles["Web"].online else None


def find_note(key, *steps, **cluster):
    notes = run_once(scenario(*steps, **cluster)).scenario_notes
    return next((note.text for note in notes if note.key == key), "")


@pytest.mark.parametrize(
    ("step", "host"), [(lose(node="N1"), "N2"), (lose(node="N2"), "N1"), (lose(), None), (lose("Private"), "N1")]
)
def test_an_address_fails_with_its_own_network(step, host):
    assert find_host(step) == host


@pytest.mark.parametrize(
    ("step", "cluster", "host"),
    [
        (lose(node="N2"), {}, None),
        (SPLIT | {"network": "Public"}, {}, None),
        # Microsoft's three workarounds: more nodes in each site, a third site, and no stretched network.
        (lose(node="N2"), {"nodes": ["N1", "N2", "N3", "N4"], "sites": {"E": ["N1", "N3"], "W": ["N2", "N4"]}}, "N1"),
        (lose(node="N2"), {"nodes": ["N1", "N2", "N3"], "sites": SITES | {"South": ["N3"]}}, "N1"),
        (lose(node="N2"), {"networks": ONE_NETWORK}, "N1"),
        (SPLIT, {}, "N1"),
    ],
)
def test_a_lone_node_that_reaches_no_other_site_fails_its_addresses(step, cluster, host):
    cluster = {"sites": SITES} | cluster
    assert find_host(step, **cluster) == host
    if host is None:
        assert failsim.check(scenario(step, **cluster)).passed is False


def test_a_node_that_runs_alone_keeps_its_addresses():
    assert find_host({"fault": "crash", "node": "N2"}, lose(node="N2", at="1min"), sites=SITES) == "N1"


def test_only_a_disk_witness_is_reached_without_a_network():
    assert find_host(lose(node="N1"), networks=ONE_NETWORK) == "N2"
    assert find_host(lose(node="N1"), networks=ONE_NETWORK, quorum={"model": "NodeAndDiskMajority"}) is None


def test_a_private_network_does_not_lead_to_the_witness():
    steps = lose(node="N1"), {"at": "11s", "fault": "crash", "node": "N2"}
    (outage,) = run_once(scenario(*steps, groups={"Web": {"resources": {"App": {}}}})).availability.roles["Web"].outages
    assert outage.cause == "quorum-lost"
    assert "network Public was unavailable on N1" in outage.reason


@pytest.mark.parametrize("steps", [(lose(node="N2"), SPLIT | {"for": "1s"}), (lose(node="N2", **{"for": "1s"}), SPLIT)])
def test_an_adapter_and_a_partition_are_repaired_separately(steps):
    move = {"at": "2min", "fault": "unavailable", "resource": "IP", "node": "N1"}
    run = run_once(scenario(*steps, move, networks=ONE_NETWORK))
    assert run.resources["IP"]["node"] == "N1"
    assert run.availability.roles["Web"].failovers == 0


@pytest.mark.parametrize("stated", [None, "Office"])
@pytest.mark.parametrize("network", ["Public", "Backup"])
def test_an_address_without_a_known_network_fails_with_each(stated, network):
    cluster = {"stated": stated, "networks": NETWORKS | {"Backup": {"role": "client"}}}
    assert find_host(lose(network), **cluster) is None
    assert "IP" in find_note("parameters.Network", lose(network), **cluster)


def test_what_clients_reach_is_stated_as_an_assumption():
    assert not find_note("networks", lose())
    assert "Web" in find_note("networks", lose(), groups={"Web": {"resources": {"App": {}}}})
    assert "both sides" in find_note("between", SPLIT | {"network": "Public"})


@pytest.mark.parametrize(("override", "host"), [(0, "N2"), (1, "N1")])
def test_a_new_address_selects_its_network_unless_the_match_is_overridden(override, host):
    networks = {
        "East": {"role": "mixed", "subnet": "10.1.0.0/24", "nodes": ["N1"]},
        "West": {"role": "mixed", "subnet": "10.2.0.0/24", "nodes": ["N2"]},
    }
    parameters = {"Address": "10.1.0.9", "Network": "East", "OverrideAddressMatch": override}
    groups = {"Web": {"owner": "N1", "resources": {"IP": {"type": "IP Address", "parameters": parameters}}}}
    change = "Get-ClusterResource IP | Set-ClusterParameter Address 10.2.0.9"
    commands = "Stop-ClusterGroup Web", change, "Move-ClusterGroup Web -Node N2", "Start-ClusterGroup Web"
    assert find_host(*({"do": command} for command in commands), networks=networks, groups=groups) == host
