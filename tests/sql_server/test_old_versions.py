"""SQL Server 2005 to 2008 R2 have other instance ids, fewer keys, and no health check."""

import pytest

import failsim
from failsim.cluster.components.health import has_health_check
from failsim.sql_server.instance import find_instances
from tests.support.runs import run_once


def load(version):
    entry = f"{{version: {version}, instance: PROD, network_name: VS}}"
    return failsim.loads(f"cluster: {{release: 2008 R2, nodes: [A, B], sql_server: {entry}}}")


@pytest.mark.parametrize(
    ("version", "instance_id", "build", "features", "holders"),
    [
        ("2005", "MSSQL.1", "9.00.1399.06", [], 1),
        ("2008", "MSSQL10.PROD", "10.0.1600.22", ["Filestream"], 2),
        ("2008 R2", "MSSQL10_50.PROD", "10.50.1600.1", ["Filestream"], 2),
        ("2008r2", "MSSQL10_50.PROD", "10.50.1600.1", ["Filestream"], 2),
        ("2012", "MSSQL11.PROD", "11.0.2100.60", ["Filestream", "HADR"], 2),
    ],
)
def test_layout(version, instance_id, build, features, holders):
    scenario = load(version)
    tree = scenario.registry["B"]
    [sql] = find_instances(scenario.cluster, tree)
    assert (sql.id, tree.value_at(sql.root / "Setup", "Version").plain()) == (instance_id, build)
    assert [key for key in ("Filestream", "HADR") if tree.at(sql.root / "MSSQLServer" / key) is not None] == features
    assert {len(each.resources) for each in scenario.assumed_checkpoints} == {holders}
    assert has_health_check(scenario.cluster, sql.resource) is (version == "2012")
    assert scenario.cluster.resources[sql.resource].fails_when_hung


@pytest.mark.parametrize(("version", "instance_id"), [("2005", "MSSQL.1"), ("2008 R2", "MSSQL10_50.PROD")])
@pytest.mark.parametrize(("node", "passed"), [("A", True), ("B", False)])
def test_only_an_edit_on_the_owner_is_kept(version, instance_id, node, passed):
    key = rf"HKLM\SOFTWARE\Microsoft\Microsoft SQL Server\{instance_id}\MSSQLServer"
    script = f'reg add "{key}" /v LoginMode /t REG_DWORD /d 2 /f'
    assert run_once(failsim.runbook("change.cmd", load(version), text=script, on=node)).passed is passed
