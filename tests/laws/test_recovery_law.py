"""The cluster recovers from faults and maintenance commands that overlap.

Every step ends. Once every fault has ended and every node is resumed, each node and role returns, unless a documented
rule keeps the role down. While a fault lasts, no role stays down that a working member could run.
"""

from typing import Any

import pytest

from tests import sizes
from tests.laws.recovery import check_seed, find_abandoned_roles, find_violations
from tests.support.regressions import regression
from tests.support.runs import run_once


@pytest.mark.sampled(one_in=6)
@pytest.mark.parametrize("seed", range(sizes.RECOVERY_LAW))
def test_cluster_recovers(seed: int) -> None:
    assert check_seed(seed) == []


def test_a_stopping_node_that_is_split_off_finishes_its_stop() -> None:
    roles = {"A": ("N1", "2500ms"), "B": ("N2", "5s")}
    groups = {
        name: {"owner": owner, "resources": {name: {"timing": {"resource_offline": stop}}}}
        for name, (owner, stop) in roles.items()
    }
    steps = [
        {"at": "10s", "fault": "partition", "between": [["N1"], ["N2"]], "for": "30s"},
        {"at": "15s", "do": "shutdown /r /t 0", "on": "N1"},
        {"at": "15050ms", "do": "net stop clussvc", "on": "N2"},
        {"at": "10min", "do": "net start clussvc", "on": "N2"},
    ]
    cluster = {"release": "NT 4.0", "nodes": ["N1", "N2"], "groups": groups}
    assert find_violations({"cluster": cluster, "steps": steps, "until": "1h"}) == []


def test_a_stop_completes_although_the_service_starts_again_in_the_same_instant() -> None:
    groups = {"A": {"resources": {"A": {"timing": {"resource_offline": "5s"}, "possible_owners": ["N1"]}}}}
    steps = [{"at": "10s", "do": "net stop clussvc", "on": "N1"}, {"at": "15s", "do": "net start clussvc", "on": "N1"}]
    scenario = {"cluster": {"nodes": ["N1", "N2"], "groups": groups}, "steps": steps, "until": "1h"}
    for seed in range(12):
        assert not [violation for violation in find_violations(scenario, seed) if "never ends" in violation]


def test_a_failed_role_leaves_a_paused_node_once_its_failovers_have_expired() -> None:
    cluster = {"release": "2012", "nodes": ["N1", "N2"], "groups": {"A": {"resources": {"A": {}}}}}
    steps = [
        {"at": "10s", "fault": "unavailable", "resource": "A", "for": "2min"},
        {"at": "100s", "do": "Suspend-ClusterNode N2"},
    ]
    assert find_abandoned_roles({"cluster": cluster, "steps": steps, "until": "24h"}) == []


def test_a_pool_cannot_resynchronize_two_members_while_a_third_has_lost_its_drives() -> None:
    assert find_abandoned_roles(**regression("a pool lacks current drives")) == []


def test_a_role_that_was_moved_to_an_asynchronous_copy_does_not_return_by_itself() -> None:
    storage = {
        "holds": ["Disk"],
        "sites": ["East", "West", "Far"],
        "replication": {"West": "synchronous", "Far": "asynchronous"},
    }
    cluster = {
        "release": "2016",
        "nodes": ["N1", "N2", "N3"],
        "sites": {"East": ["N1"], "West": ["N2"], "Far": ["N3"]},
        "groups": {"A": {"resources": {"Disk": {"type": "Physical Disk"}}}},
        "storage": {"Array": storage},
    }
    steps = [{"at": "10s", "do": "Move-ClusterGroup A -Node N3"}, {"at": "5min", "do": "Stop-ClusterNode N3"}]
    scenario = {"cluster": cluster, "steps": steps, "until": "24h"}
    assert not run_once(scenario).availability.roles["A"].online
    assert find_abandoned_roles(scenario) == []


def test_a_virtual_machine_stays_down_without_a_client_network() -> None:
    assert find_abandoned_roles(**regression("a virtual machine has no client network")) == []


def test_the_reason_names_the_restart_limit_although_the_node_is_also_paused() -> None:
    assert find_violations(**regression("a paused node reaches the restart limit")) == []


def on_disks(release: str, disks: list[str], steps: list[dict[str, Any]], nodes: int = 2) -> dict[str, Any]:
    resources: dict[str, Any] = {"App": {"depends_on": disks}, **{disk: {"type": "Physical Disk"} for disk in disks}}
    cluster = {"release": release, "nodes": ["N1", "N2"][:nodes], "groups": {"A": {"resources": resources}}}
    return {"cluster": cluster, "steps": steps, "until": "2h"}


@pytest.mark.parametrize("disks", [["Data"], ["Data", "Log"]])
@pytest.mark.parametrize(("release", "length", "moves"), [("2003", "6500ms", False), ("2022", "8s", True)])
def test_an_earlier_stop_does_not_undo_a_new_start(disks: list[str], release: str, length: str, moves: bool) -> None:
    steps = [{"at": "10s", "fault": "unavailable", "resource": disk, "for": length} for disk in disks]
    if moves:
        steps.append({"at": "15700ms", "do": "cluster group A /move"})
    for seed in range(12):
        assert run_once(on_disks(release, disks, steps), seed=seed).availability.roles["A"].online


def test_the_reason_names_the_resource_that_stays_failed_although_another_fails_later() -> None:
    steps = [
        {"at": "10s", "fault": "unavailable", "resource": "Data", "for": "1min"},
        {"at": "5min", "fault": "fail", "resource": "Log"},
    ]
    (outage,) = run_once(on_disks("2003", ["Data", "Log"], steps, nodes=1)).availability.roles["A"].outages
    assert "Data failed 4 times, restart limit reached" in outage.reason
    assert "RestartThreshold 3" in outage.reason


def test_a_member_without_its_drives_does_not_count_for_the_pool() -> None:
    assert find_abandoned_roles(**regression("a pool member has lost its drives")) == []
