"""Neither a file nor a command can use a setting that the release does not have or accept."""

import pytest

from failsim.history import events
from tests.driver.small_cluster import errors, run, select
from tests.support.builder import fault

MAJORITY = {"model": "NodeMajority"}
DISK = {"model": "NodeAndDiskMajority"}


@pytest.mark.parametrize(
    ("release", "quorum", "name", "value"),
    [
        ("2008 R2", MAJORITY, "dynamic", True),
        ("2012", MAJORITY, "lower_priority", "B"),
        ("2012", DISK, "dynamic_witness", True),
    ],
)
def test_a_quorum_feature_of_a_later_release_changes_no_vote(release, quorum, name, value):
    def list_votes(settings):
        result = run(fault("crash", "C", at="10s", for_="60s"), release=release, quorum=settings)
        return [(each.nodes, each.witness) for each in select(result, events.Votes)]

    assert list_votes(quorum | {name: value}) == list_votes(quorum)


@pytest.mark.parametrize(("threshold", "is_refused"), [(2, True), (3, False), (120, False), (121, True)])
def test_the_range_of_the_heartbeat_threshold(threshold, is_refused):
    assert any(errors(run(f"(Get-Cluster).SameSubnetThreshold = {threshold}"))) is is_refused
