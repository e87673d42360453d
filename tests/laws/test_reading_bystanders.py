"""Bystanders do not decide a change's verdict: an offline resource, or which replica is the primary."""

from itertools import permutations

import pytest

from failsim.design.baseline import compare
from failsim.report.survival.comparison import Change
from tests.design.builders import NO, replicas, role, stated, yes
from tests.smoke.tables import FAIL, SERVICE, Script, app, cluster

ADDRESSES = {f"IP {node}": {"type": "IP Address", "possible_owners": [node]} for node in "AB"}
ROLES = {
    "plain": app(Svc=SERVICE),
    "offline resource": app(Svc=SERVICE, Old={"state": "Offline"}),
    "two subnets": app(**ADDRESSES, Svc=SERVICE | {"depends_on": [list(ADDRESSES)]}),
}


@pytest.mark.parametrize("groups", ROLES.values(), ids=ROLES.keys())
def test_the_branch_for_a_moved_role_is_checked(groups, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    text = "<edit>; if ((Get-ClusterGroup App).OwnerNode.Name -ne $env:COMPUTERNAME) { <unsafe edit> }"
    Script(text, FAIL, "unprotected", "the owner of App", cluster=cluster(groups=groups)).verify()


@pytest.mark.parametrize("is_listed", [False, True])
def test_a_spare_disk_on_the_same_storage_adds_no_single_point_of_failure(is_listed):
    disk = {"type": "Physical Disk"}
    before = {"App": role("Data", **disk), "Jobs": role("Queue")}
    if is_listed:
        before["Available Storage"] = role("Spare", state="Offline", **disk)
    after = {"App": {"resources": {"Data": disk, "Spare": disk}}, "Jobs": role("Queue")}

    def review(groups, holds):
        return stated({"storage SAN": NO}, others=yes(), groups=groups, storage={"SAN": {"holds": holds}})

    old = review(before, ["Data", "Spare"] if is_listed else ["Data"])
    assert compare(review(after, ["Data", "Spare"]), old).differences == []


@pytest.mark.parametrize(("primary", "lagging"), list(permutations("ABC", 2)))
def test_a_replica_that_becomes_asynchronous_can_lose_data_whichever_is_the_primary(primary, lagging):
    nodes = sorted("ABC", key=lambda node: node != primary)
    new = stated({}, others=yes(), nodes=nodes, **replicas(replicas={lagging: {"commit": "asynchronous"}}))
    old = stated({}, others=yes(), nodes="ABC", **replicas())
    assert [each.change for each in compare(new, old).differences] == [Change.DATA_LOSS]
