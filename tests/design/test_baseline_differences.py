"""A comparison with a baseline does not depend on a spare disk, or on which replica is the primary."""

from itertools import permutations

import pytest

from failsim.design.baseline import compare
from failsim.report.survival.comparison import Change
from tests.design.small_designs import NO, replicas, role, stated, yes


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
