"""A witness fails with its own disk or share, however the scenario names it."""

import pytest

import failsim
from tests.smoke.tables import SERVICE, app, cluster, scenario, sql_cluster
from tests.support.runs import run_once

DISKS = {"Quorum": {"type": "Physical Disk"}, "Spare": {"type": "Physical Disk"}}
SHARE = {"File Share Witness": {"type": "File Share Witness"}}


def load(described, **sections):
    return failsim.loads(scenario(cluster=described | sections))


def with_witness(model, witness, resources, **settings):
    groups = app(Svc=SERVICE) | {"Cluster Group": {"resources": resources}}
    return cluster(quorum={"model": model, "witness": witness}, groups=groups, **settings)


def keeps_quorum(described, *steps):
    """Return whether one of two nodes keeps quorum after these steps, which it does only with the witness."""
    result = run_once(load(described, steps=[*steps, {"at": "5s", "fault": "crash", "node": "B"}]))
    return not result.availability.quorum_losses


@pytest.mark.parametrize("spell", [str, str.upper])
@pytest.mark.parametrize("disk", DISKS)
@pytest.mark.parametrize("target", ["resource", "storage", "array"])
@pytest.mark.parametrize("is_set_later", [False, True])
def test_a_disk_witness_fails_with_its_own_disk(spell, disk, target, is_set_later):
    storage = {f"{name} array": {"holds": [name]} for name in DISKS if target == "array"}
    first = "Spare" if is_set_later else spell("Quorum")
    steps = [{"do": f"Set-ClusterQuorum -DiskWitness {spell('Quorum')}"}] if is_set_later else []
    fault = {"fault": "unavailable"} | ({"storage": f"{disk} array"} if storage else {target: disk})

    described = with_witness("NodeAndDiskMajority", first, DISKS, storage=storage)
    assert keeps_quorum(described, *steps, fault) == (disk != "Quorum")


@pytest.mark.parametrize("witness", ["File Share Witness", "file share witness", r"\\files\Witness"])
@pytest.mark.parametrize("target", [{"resource": "File Share Witness"}, {"storage": "NAS"}])
def test_a_share_witness_fails_with_its_resource(witness, target):
    described = with_witness("NodeAndFileShareMajority", witness, SHARE, storage={"NAS": {"holds": list(SHARE)}})
    assert not keeps_quorum(described, {"fault": "unavailable"} | target)


@pytest.mark.parametrize("name", ["Quorum", "quorum", "Spare"])
def test_only_another_disk_replaces_a_failed_witness(name):
    steps = {"fault": "quorum-offline"}, {"do": f"Set-ClusterQuorum -DiskWitness {name}"}
    assert keeps_quorum(with_witness("NodeAndDiskMajority", "Quorum", DISKS), *steps) == (name == "Spare")


@pytest.mark.parametrize("target", ["resource", "storage"])
def test_the_default_disk_of_an_instance_is_not_the_default_witness(target):
    assert keeps_quorum(sql_cluster(), {"fault": "unavailable", target: "Cluster Disk 1"})
