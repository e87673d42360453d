"""Replacing a resource loses the settings that re-adding its checkpoint loses, whatever the new resource's name."""

import json

import pytest

import failsim
from tests.smoke.tables import REGISTRY, SERVICE, app, cluster, scenario
from tests.support.runs import run_once

CLUSTER = cluster(
    registry=REGISTRY | {"B": {r"HKLM\SOFTWARE\App": {"Workers": 1}}},
    groups=app(Svc=SERVICE, IP={"type": "IP Address"}),
)
DELETE = ["Stop-ClusterResource Svc", "Remove-ClusterResource Svc -Force"]
MOVE = "Move-ClusterGroup App -Node B"


def run(commands, described=CLUSTER):
    steps = json.dumps([{"do": command} for command in commands])
    return run_once(failsim.loads(scenario(cluster=described) + f"steps: {steps}\nexpect: {{changes: survive}}\n"))


@pytest.mark.slow
@pytest.mark.parametrize("name", ["Svc", "Svc2"])
@pytest.mark.parametrize("moves", [[], [MOVE]], ids=["on the owner node", "on the outdated node"])
def test_a_new_resource_gets_the_settings_of_its_node(name, moves):
    create = [
        f"Add-ClusterResource -Name {name} -Group App -ResourceType 'Generic Service'",
        rf"Add-ClusterCheckpoint -ResourceName {name} -RegistryCheckpoint SOFTWARE\App",
        f"Start-ClusterResource {name}",
    ]
    result = run([*DELETE, *moves, *create])
    assert all(write.survives for write in result.writes)
    assert [lost.text for lost in result.lost_settings] == (["Workers = 4 reverts to 1"] if moves else [])
    assert result.passed is (not moves)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "service", "is_lost"), [("Svc", "AppSvc", True), ("Svc2", "appsvc", True), ("Svc2", "Unrelated", False)]
)
def test_a_new_resource_for_the_same_service_needs_the_checkpoint(name, service, is_lost):
    create = [
        f"Add-ClusterResource -Name {name} -Group App -ResourceType 'Generic Service'",
        f"cluster res {name} /priv ServiceName={service}",
        f"Start-ClusterResource {name}",
    ]
    result = run([*DELETE, *create])
    assert [lost.text for lost in result.lost_settings] == ["Workers = 4 reverts to 1"] * is_lost
    assert result.passed is (not is_lost)


@pytest.mark.slow
def test_a_resource_that_is_only_deleted_needs_no_settings():
    assert run([*DELETE, MOVE]).passed is True


@pytest.mark.slow
@pytest.mark.parametrize(("adds_checkpoint", "passed"), [(True, True), (False, False)])
def test_a_key_that_is_deleted_on_every_node_may_be_filled_again_on_the_owner(adds_checkpoint, passed):
    key = r"HKLM\SOFTWARE\App"
    reinstall = [
        *(rf"reg delete \\{node}\{key} /f" for node in "AB"),
        f"reg add {key} /v Workers /t REG_DWORD /d 8 /f",
        "Add-ClusterResource -Name Svc -Group App -ResourceType 'Generic Service'",
        *[r"Add-ClusterCheckpoint -ResourceName Svc -RegistryCheckpoint SOFTWARE\App"] * adds_checkpoint,
        "Start-ClusterResource Svc",
    ]
    assert run([*DELETE, *reinstall, MOVE]).passed is passed


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "service", "count"), [("Svc", "AppSvc", 1), ("Svc2", "AppSvc", 1), ("Svc2", "Other", 0)]
)
def test_a_forgotten_checkpoint_is_a_warning_if_the_cluster_file_shows_no_difference(name, service, count):
    create = [
        f"Add-ClusterResource -Name {name} -Group App -ResourceType 'Generic Service'",
        f"cluster res {name} /priv ServiceName={service}",
        f"Start-ClusterResource {name}",
    ]
    equal = cluster(registry=REGISTRY, groups=app(Svc=SERVICE, IP={"type": "IP Address"}))
    result = run([*DELETE, *create, MOVE], equal)
    assert (result.passed, len(result.unverified_copies)) == (True, count)


@pytest.mark.slow
@pytest.mark.parametrize(("service", "is_lost"), [("Svc", True), ("Unrelated", False)])
def test_a_deleted_resource_without_a_service_name_ran_the_service_of_its_own_name(service, is_lost):
    groups = app(Svc={"checkpoints": [r"SOFTWARE\App"]}, IP={"type": "IP Address"})
    unnamed = cluster(registry=CLUSTER["registry"], groups=groups)
    create = [
        "Add-ClusterResource -Name Svc2 -Group App -ResourceType 'Generic Service'",
        f"cluster res Svc2 /priv ServiceName={service}",
        "Start-ClusterResource Svc2",
    ]
    result = run([*DELETE, *create], unnamed)
    assert [lost.text for lost in result.lost_settings] == ["Workers = 4 reverts to 1"] * is_lost


@pytest.mark.slow
@pytest.mark.parametrize(("on_b", "passed"), [(1, False), (4, True)])
def test_an_undo_without_the_checkpoint_must_not_put_back_outdated_data(on_b, passed):
    edits = (("A", 4), ("B", 9), ("A", 9), ("A", 4), ("B", on_b))
    writes = (rf"reg add \\{node}\HKLM\SOFTWARE\App /v Workers /t REG_DWORD /d {data} /f" for node, data in edits)
    remove = r"Remove-ClusterCheckpoint -ResourceName Svc -CheckpointName SOFTWARE\App -Force"
    assert run([remove, *writes]).passed is passed
