"""Storage, networks and health settings are imported, or reported as unknown."""

import json

import pytest

import failsim
from failsim.cluster.components.health import read_settings
from failsim.cluster.network import WITNESS
from failsim.declarations.settings import effective_value
from failsim.inventory.components import convert_networks
from failsim.inventory.reader import read_cluster
from failsim.simulated.run import start_run
from tests.inventory.standins import Collector
from tests.support.builder import nodes

VOLUMES = [{"Name": f"V{number}", "Path": rf"C:\ClusterStorage\Volume{number}"} for number in (1, 10)]


def imported(folder, resource, **more):
    manifest = {
        "format": 1,
        "nodes": [{"Name": name, "State": "Up", "Build": 20348} for name in "AB"],
        "groups": [{"Name": "G", "OwnerNode": "A"}],
        "resources": [{"Name": "R", "OwnerGroup": "G", "State": "Online", **resource}],
    }
    (folder / "cluster.json").write_text(json.dumps(manifest | more), encoding="utf-8")
    scenario = failsim.import_cluster(folder)
    return scenario.cluster, " ".join(note.text for note in scenario.notes)


@pytest.mark.parametrize(
    ("path", "more", "storage", "note"),
    [
        (r"c:\clusterstorage\volume10\R", {"shared_volumes": VOLUMES}, "V10", "array, site and replication"),
        ("(masked)", {"shared_volumes": VOLUMES}, "Cluster Shared Volumes", "as one shared volume"),
        ("", {"properties": {"S2DEnabled": 1}}, "Storage Spaces Direct", "one pool"),
        (r"\\files\vm", {"properties": {"S2DEnabled": 1}}, None, "storage of R is unknown"),
        ("", {}, None, "networks and whether Storage Spaces Direct is enabled"),
    ],
)
def test_storage_of_a_virtual_machine(tmp_path, path, more, storage, note):
    plan, notes = imported(tmp_path, {"Type": "Virtual Machine", "Parameters": {"VmStoreRootPath": path}}, **more)
    assert plan.storage_of.get("R") == storage
    assert note in notes


@pytest.mark.parametrize("name", ["Quorum", "Witness", "witness"])
def test_disk_witness_fails_with_its_disk(tmp_path, name):
    plan, _ = imported(tmp_path, {"Name": name, "Type": "Physical Disk"}, quorum={"Type": "Majority", "Resource": name})
    assert plan.storage_of[WITNESS] == plan.storage_of[name]


@pytest.mark.parametrize(
    ("east", "west", "network_nodes", "owners"),
    [
        pytest.param("a", "B", {"East": ("A",), "West": ("B",)}, ("A",), id="two subnets"),
        pytest.param(["A", "B"], "B", {"West": ("B",)}, ("A", "B"), id="stretched subnet"),
        pytest.param(None, None, {}, ("A", "B"), id="no interfaces"),
        pytest.param("A", "A", {}, ("A", "B"), id="a node without interfaces"),
        pytest.param("A", "Z", {}, ("A", "B"), id="unknown node"),
    ],
)
def test_interfaces_decide_networks_and_owners(tmp_path, east, west, network_nodes, owners):
    networks = [{"Name": "East", "Role": 3, "Nodes": east}, {"Name": "West", "Role": 3, "Nodes": west, "Subnet": "/"}]
    plan, notes = imported(tmp_path, {"Type": "IP Address", "Parameters": {"Network": "East"}}, networks=networks)
    assert plan.network_nodes == network_nodes
    assert ("are simulated as one" in notes) == (not plan.declared_networks) == (not network_nodes)
    cluster = read_cluster(tmp_path)
    assert cluster.owners(cluster.resources[0]) == tuple(filter(plan.get_limits("G").can_run_on, "AB")) == owners


@pytest.mark.slow
def test_collector_reads_subnets(tmp_path):
    networks = {
        "East": {"role": "mixed", "subnet": "10.0.0.0/19", "nodes": ["A", "B"]},
        "West": {"role": "mixed", "subnet": "10.1.0.0/19", "nodes": ["C"]},
    }
    roles = {"G": {"service": "G", "address": ["10.0.0.5", "10.1.0.5"]}, "H": {"service": "H", "address": "10.0.0.6"}}
    run = start_run(nodes("A", "B", "C", release=2022).cluster(networks=networks, groups=roles).load())
    history = run.finish()
    Collector(run, history, tmp_path)
    cluster, plan = read_cluster(tmp_path), failsim.import_cluster(tmp_path).cluster
    assert convert_networks(cluster, []) == networks
    for role, owners in (("G", ("A", "B", "C")), ("H", ("A", "B"))):
        assert cluster.owners(cluster.members(role)[-1]) == owners
        assert tuple(filter(plan.get_limits(role).can_run_on, "ABC")) == owners

    Collector(run, history, tmp_path / "masked", MaskAll=True)
    assert [network.subnet for network in read_cluster(tmp_path / "masked").networks] == ["", ""]
    masked = failsim.import_cluster(tmp_path / "masked").cluster
    assert (masked.network_nodes, masked.address_networks) == (plan.network_nodes, plan.address_networks)


def test_health_settings_are_numbers_and_ignored_properties_are_named(tmp_path):
    resource = {
        "Type": "SQL Server",
        "Parameters": {"HealthCheckTimeout": "90000", "FailureConditionLevel": "(masked)"},
        "Properties": {"IsAlivePollInterval": 9000, "LooksAlivePollInterval": 0, "DeadlockTimeout": 300000},
    }
    plan, notes = imported(tmp_path, resource, properties={"DrainOnShutdown": 0, "HangRecoveryAction": 6})
    assert read_settings(plan, "R") == {"HealthCheckTimeout": 90000}
    assert plan.resources["R"].properties["IsAlivePollInterval"].plain() == 9000
    assert notes.count("DrainOnShutdown (0) of the cluster affects only virtual machines") == 1
    assert "has no effect" not in notes  # the other properties have their defaults


@pytest.mark.slow
@pytest.mark.parametrize("pool", [False, True])
def test_collector_reads_storage_and_networks(tmp_path, pool):
    resources = {
        "VM": {"type": "Virtual Machine", "parameters": {"VmStoreRootPath": r"C:\ClusterStorage\Data\VM"}},
        "IP": {"type": "IP Address", "parameters": {"Network": "Public"}},
    }
    cluster = {
        "release": 2022,
        "nodes": ["A", "B", "C"],
        "groups": {"G": {"resources": resources}},
        "storage": {"Data": {"holds": ["VM"], "pool": pool} | ({} if pool else {"shared_volume": True})},
        "networks": {"Private": {"role": "internal"}, "Public": {"role": "mixed"}, "Backup": {"role": "mixed"}},
    }
    run = start_run(failsim.loads(json.dumps({"scenario": "s", "cluster": cluster})))
    Collector(run, run.finish(), tmp_path)
    plan = failsim.import_cluster(tmp_path).cluster
    assert plan.networks == run.world.plan.networks
    assert plan.address_networks == {"IP": ("Public",)}
    assert plan.storage == {"Storage Spaces Direct" if pool else "Data": run.world.plan.storage["Data"]}


@pytest.mark.parametrize("value", [0, 1])
def test_drain_on_shutdown_is_imported(tmp_path, value):
    plan, _ = imported(tmp_path, {"Type": "Virtual Machine"}, properties={"DrainOnShutdown": value})
    assert effective_value(plan, "DrainOnShutdown") == value
