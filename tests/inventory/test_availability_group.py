"""Collecting, auditing and importing availability groups."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

import failsim
from failsim import audit, import_cluster
from failsim.cli import main
from failsim.cluster.transitions import initial_cluster
from failsim.registry import KeyPath, KeyTree, Value, write_reg
from failsim.simulated.run import start_run
from failsim.sql_server.standard_registry import standard_registry
from failsim.sql_server.template import Installation
from tests.inventory.standins import Collector
from tests.support.runs import run_once

PRODUCT = r"SOFTWARE\Microsoft\Microsoft SQL Server"
ROOT = rf"{PRODUCT}\MSSQL15.MSSQLSERVER"
NET = r"MSSQLServer\SuperSocketNetLib"
FLAG = "Set-DbaStartupParameter -SqlInstance $n -TraceFlag 3226 -Confirm:$false"
Edits = dict[str, int | str]


def replica(edits: Edits | None = None, instance: str = "MSSQLSERVER") -> KeyTree:
    """A node's registry. `edits` maps "key : value", below the instance's root, to data."""
    sql = Installation(version=2019, network_name="", instance=instance, availability_group="Sales")
    tree = standard_registry([sql])
    for place, data in (edits or {}).items():
        key, name = place.split(" : ")
        tree = tree.with_value(KeyPath.parse(rf"{sql.root}\{key}"), name, Value.from_exact(data))
    return tree


def clustered() -> KeyTree:
    return standard_registry([Installation(version=2019, network_name="SQLCRM", instance="CRM")])


def group(name: str, owner: str, *partners: str) -> list[dict[str, object]]:
    """As on a real cluster, the resource names no instance, and only automatic failover adds possible owners."""
    common = {"OwnerGroup": name, "State": "Online", "OwnerNode": owner}
    return [
        {"Name": f"{name}_L", "Type": "Network Name", "Parameters": {"Name": f"{name}LSN"}, **common},
        {"Name": name, "Type": "SQL Server Availability Group", "PossibleOwners": [owner, *partners], **common},
    ]


def instance(owner: str, *others: str) -> list[dict[str, object]]:
    common = {"OwnerGroup": "CRM", "State": "Online", "OwnerNode": owner, "PossibleOwners": [owner, *others]}
    engine = {"Parameters": {"InstanceName": "CRM"}, "RegistryCheckpoints": [rf"{PRODUCT}\MSSQL15.CRM\MSSQLServer"]}
    return [
        {"Name": "Name", "Type": "Network Name", "Parameters": {"Name": "SQLCRM"}, **common},
        {"Name": "SQL Server (CRM)", "Type": "SQL Server", **engine, **common},
    ]


def write(folder: Path, resources: list[dict[str, object]], **nodes: KeyTree | None) -> Path:
    for node, tree in nodes.items():
        (folder / node).mkdir()
        for number, key in enumerate(map(KeyPath.parse, (PRODUCT, r"SYSTEM\ControlSet001\Services"))):
            if tree is not None and (below := tree.at(key)) is not None:
                for name, part in below.keys.items():
                    (folder / node / f"{number}{name}.reg").write_bytes(write_reg(part, key / name))
    owners = {each["OwnerGroup"]: each["OwnerNode"] for each in resources}
    about = {
        "format": 1,
        "nodes": [{"Name": node, "State": "Up"} for node in nodes],
        "groups": [{"Name": name, "OwnerNode": owner} for name, owner in owners.items()],
        "resources": resources,
    }
    (folder / "cluster.json").write_text(json.dumps(about), encoding="utf-8")
    return folder


def passes(folder: Path, script: str) -> bool | None:
    return run_once(failsim.runbook("change.ps1", import_cluster(folder), text=script)).passed


def flag_on(*servers: str) -> str:
    return "".join(f"$n = '{each}'; {FLAG}\n" for each in servers)


@pytest.mark.parametrize(
    ("primary", "secondary", "reported"),
    [
        ({}, {"MSSQLServer : LoginMode": 2}, {"LoginMode": 1}),
        ({}, {"SQLServerAgent : JobHistoryMaxRows": 5}, {"JobHistoryMaxRows": 1}),
        ({}, {"Setup : PatchLevel": "15.0.9", "Setup : SQLGroup": "S-1"}, {"PatchLevel": 0}),
        ({r"MSSQLServer\Parameters : SQLArg3": "-T1"}, {}, {"SQLArg3": 0}),
        (
            {r"MSSQLServer\Parameters : SQLArg3": "-T1", r"MSSQLServer\Parameters : SQLArg4": "-T2"},
            {r"MSSQLServer\Parameters : SQLArg3": "-T2", r"MSSQLServer\Parameters : SQLArg4": "-T1"},
            {},
        ),
        ({}, {r"MSSQLServer\Parameters : SQLArg0": r"-dE:\master.mdf", "MSSQLServer : uptime_pid": 4}, {}),
        ({f"{NET} : Certificate": "aa"}, {f"{NET} : Certificate": "bb"}, {}),
        ({f"{NET} : Certificate": "aa"}, {}, {"Certificate": 0}),
        ({}, {rf"{NET}\Tcp\IP1 : IpAddress": "192.0.2.7", rf"{NET}\Tcp\IP9 : TcpPort": "1433"}, {}),
        ({}, {rf"{NET}\Tcp\IPAll : TcpPort": "1500"}, {"TcpPort": 0}),
        ({"MSSQLServer : BackupDirectory": r"\\b\N2"}, {"MSSQLServer : BackupDirectory": r"\\b\n1"}, {}),
        ({"MSSQLServer : BackupDirectory": r"\\b\N2"}, {}, {"BackupDirectory": 0}),
    ],
)
def test_settings_that_differ_between_replicas(
    tmp_path: Path, primary: Edits, secondary: Edits, reported: dict[str, int]
) -> None:
    """`reported`: the number of commands for each value."""
    result = audit(write(tmp_path, group("Sales", "N2"), N1=replica(secondary), N2=replica(primary)))
    assert {each.value: len(each.advice) for each in result.findings} == reported
    assert all((each.kind, each.resource, each.node) == ("unprotected", "Sales", "N1") for each in result.findings)
    assert (result.missed, result.exit_code) == ((), 3 if reported else 0)


def test_a_baseline_names_no_group(tmp_path: Path) -> None:
    """Earlier releases related a replica's keys to no resource, and their baselines must still match."""
    (folder := tmp_path / "cluster").mkdir()
    write(folder, group("Sales", "N1"), N1=replica(), N2=replica({"MSSQLServer : LoginMode": 2}))
    with pytest.raises(SystemExit, match="0"):
        main(["audit", str(folder), "--baseline", str(file := tmp_path / "b.json"), "--update-baseline"])
    assert [each["resource"] for each in json.loads(file.read_text(encoding="ascii"))["findings"]] == [""]


def test_a_collection_without_replicas_keeps_its_exit_code(tmp_path: Path) -> None:
    result = audit(write(tmp_path, group("Sales", "N1") + instance("N1", "N2"), N1=clustered(), N2=clustered()))
    assert result.exit_code == 0
    assert "No stand-alone replica of Sales" in result.missed[0]


def test_a_node_that_was_not_read_may_be_a_replica(tmp_path: Path) -> None:
    write(tmp_path, group("Sales", "N1"), N1=replica(), N2=replica(), N3=None)
    assert audit(tmp_path).exit_code == 3
    assert not passes(tmp_path, flag_on("N1", "N2"))


def test_a_group_beside_a_failover_cluster_instance(tmp_path: Path) -> None:
    resources = group("Sales", "N3") + instance("N1", "N2")
    write(tmp_path, resources, N1=clustered(), N2=clustered(), N3=replica(), N4=replica())
    assert audit(tmp_path).exit_code == 0
    assert passes(tmp_path, f"foreach ($n in (Get-DbaAgReplica -SqlInstance SalesLSN).Name) {{ {FLAG} }}")
    assert passes(tmp_path, flag_on(r"SQLCRM\CRM"))
    assert passes(tmp_path, flag_on("SalesLSN")) is False


def test_several_groups_on_one_instance(tmp_path: Path) -> None:
    write(tmp_path, group("Sales", "N1") + group("HR", "N2"), N1=replica(), N2=replica())
    assert passes(tmp_path, flag_on("SalesLSN", "HRLSN"))
    for name, target in (("Sales", "N2"), ("HR", "N1")):
        failover = f"Invoke-DbaAgFailover -SqlInstance {target} -AvailabilityGroup {name} -Force\n"
        assert passes(tmp_path, failover + flag_on("SalesLSN", "HRLSN")) is False
    assert passes(tmp_path, f"foreach ($n in (Get-DbaAvailabilityGroup -SqlInstance N1).PrimaryReplica) {{ {FLAG} }}")


@pytest.mark.parametrize("listener", ["SalesLSN", "HRLSN"])
def test_a_restart_moves_every_group_with_an_automatic_partner(tmp_path: Path, listener: str) -> None:
    write(tmp_path, group("Sales", "N1", "N2") + group("HR", "N1", "N2"), N1=replica(), N2=replica())
    assert passes(tmp_path, flag_on("N1") + "Restart-Service MSSQLSERVER -Force\n" + flag_on(listener))


@pytest.mark.parametrize("third", ["MSSQLSERVER", "DR"])
def test_only_the_collected_possible_owners_take_over(tmp_path: Path, third: str) -> None:
    write(tmp_path, group("Sales", "N1", "N2"), N1=replica(), N2=replica(), N3=replica(instance=third))
    cluster = initial_cluster(failsim.runbook("change.ps1", tmp_path, text="Get-Date").cluster)
    assert cluster.candidates("Sales", besides="N1") == ("N2",)


def test_replicas_with_different_names_are_inconclusive(tmp_path: Path) -> None:
    write(tmp_path, group("Sales", "N1"), N1=replica(), N2=replica(instance="DR"))
    assert "Only N1 has the replica" in audit(tmp_path).inconclusive[0]
    assert passes(tmp_path, flag_on("N1")) is None


def test_a_failover_cluster_instance_as_a_replica_is_inconclusive(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    key = KeyPath.parse(rf"{PRODUCT}\MSSQL15.CRM\MSSQLServer\HADR")
    tree = clustered().with_value(key, "HADR_Enabled", Value.dword(1))
    write(tmp_path, group("Sales", "N1") + instance("N1", "N2"), N1=tree, N2=tree, N3=replica(instance="CRM"))
    assert "is a failover cluster instance" in audit(tmp_path).inconclusive[0]
    assert passes(tmp_path, flag_on(r"SQLCRM\CRM")) is False
    (script := tmp_path / "change.ps1").write_text(flag_on(r"SQLCRM\CRM", r"N3\CRM"), encoding="ascii")
    with pytest.raises(SystemExit, match="3"):
        main(["runbook", str(script), "--cluster", str(tmp_path)])
    assert "is both clustered and a replica" in " ".join(capsys.readouterr().out.split())


@pytest.mark.parametrize("standalone", ["MSSQLSERVER", "CRM"])
@pytest.mark.parametrize(("primary", "end"), [("N1", "N2"), ("N3", None)])
def test_a_collected_group_follows_only_its_clustered_primary(
    tmp_path: Path, standalone: str, primary: str, end: str | None
) -> None:
    key = KeyPath.parse(rf"{PRODUCT}\MSSQL15.CRM\MSSQLServer\HADR")
    tree = clustered().with_value(key, "HADR_Enabled", Value.dword(1))
    write(tmp_path, group("Sales", primary) + instance("N1", "N2"), N1=tree, N2=tree, N3=replica(instance=standalone))
    result = run_once({"cluster": str(tmp_path), "steps": [{"fault": "crash", "node": primary}], "until": "20min"})
    assert (result.resources["Sales"]["node"] if result.availability.roles["Sales"].online else None) == end


@pytest.mark.long
@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "given"), [("MSSQLSERVER", {}), ("HR", {"closed": ("N2",)}), ("HR", {"MaskAll": True})]
)
def test_the_collector_finds_the_replicas(tmp_path: Path, name: str, given: dict[str, object]) -> None:
    root = rf"HKLM\{PRODUCT}\MSSQL15.{name}"
    cluster = {
        "nodes": ["N1", "N2", "N3"],
        "sql_server": [
            {"version": 2019, "instance": name, "availability_group": "Sales", "listener": "SalesLSN"},
            {"version": 2019, "instance": "CRM", "network_name": "SQLCRM"},
        ],
    }
    registry = {
        "N1": {rf"{root}\{NET}": {"Certificate": "ab" * 20}},
        "N2": {rf"{root}\{NET}": {"Certificate": "cd" * 20}, rf"{root}\MSSQLServer": {"AuditLevel": 3}},
        "N3": {rf"HKLM\{PRODUCT}\Instance Names\SQL": {"LOCAL": "MSSQL16.LOCAL"}},
    }
    registry["N3"][rf"HKLM\{PRODUCT}\MSSQL16.LOCAL\MSSQLServer\HADR"] = {"HADR_Enabled": 0}
    run = start_run(failsim.loads(json.dumps({"cluster": cluster, "registry": registry})))
    Collector(run, run.finish(), tmp_path, **given)
    about = json.loads((tmp_path / "cluster.json").read_text(encoding="utf-8"))
    next(each for each in about["resources"] if each["Name"] == "Sales").update(Parameters={}, PossibleOwners=["N1"])
    (tmp_path / "cluster.json").write_text(json.dumps(about), encoding="utf-8")
    result = audit(tmp_path)
    assert {(each.value, each.node) for each in result.findings} == {("AuditLevel", "N2"), ("Certificate", "N3")}
    assert (result.missed, result.inconclusive) == ((), ())
    edit = "Set-DbaErrorLogConfig -SqlInstance $n -LogCount 30"
    replicas = rf"(Get-DbaAgReplica -SqlInstance N1\{name}).Name"
    assert passes(tmp_path, f"foreach ($n in {replicas}) {{ {edit} }}")
    assert passes(tmp_path, rf"$n = 'N1\{name}'; {edit}") is False
