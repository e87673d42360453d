"""Collecting and auditing a SQL Server failover cluster instance."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from msgspec.structs import replace

import failsim
from failsim import audit
from failsim.registry import EMPTY, KeyPath, Value, write_reg
from failsim.simulated.run import start_run
from tests.inventory.collected import found
from tests.inventory.standins import Collector

PRODUCT = r"HKLM\SOFTWARE\Microsoft\Microsoft SQL Server"
NAMES = rf"{PRODUCT}\Instance Names\SQL"
ROOT = rf"{PRODUCT}\MSSQL15.CRM"
SERVICES = r"HKLM\SYSTEM\CurrentControlSet\Services"
ENGINE = "SQL Server (CRM)"

Keys = dict[str, dict[str, str]]
INSTALLED: Keys = {
    NAMES: {"CRM": "MSSQL15.CRM"},
    rf"{ROOT}\MSSQLServer": {"uptime_pid": "1", "BackupDirectory": "S:"},
    rf"{ROOT}\Setup": {"PatchLevel": "15.0.1", "SQLDataRoot": "S:"},
    rf"{SERVICES}\MSSQL$CRM": {"ObjectName": "sql"},
    rf"{SERVICES}\SQLAgent$CRM": {"Start": "3"},
}


def audit_of(folder: Path, first: Keys, everywhere: Keys = INSTALLED) -> failsim.Audit:
    """Audit an instance that runs on SQL2 and is not installed on SQL3. `first`: the keys that differ on SQL1."""
    nodes = {"SQL1": everywhere | first, "SQL2": everywhere, "SQL3": {NAMES: {"LOCAL": "MSSQL16.LOCAL"}}}
    for node, keys in nodes.items():
        (folder / node).mkdir()
        for number, (key, values) in enumerate(keys.items()):
            tree = EMPTY
            for name, text in values.items():
                tree = tree.with_value((), name, Value.sz(text))
            (folder / node / f"{number}.reg").write_bytes(write_reg(tree, KeyPath.parse(key.removeprefix("HKLM\\"))))
    common = {"OwnerGroup": "G", "State": "Online", "PossibleOwners": ["SQL1", "SQL2"]}
    common["Parameters"] = {"InstanceName": "CRM"}
    about = {
        "format": 1,
        "nodes": [{"Name": node, "State": "Up"} for node in nodes],
        "groups": [{"Name": "G", "OwnerNode": "SQL2"}],
        "resources": [
            {"Name": ENGINE, "Type": "SQL Server", "RegistryCheckpoints": [rf"{ROOT}\MSSQLServer"], **common},
            {"Name": "Agent", "Type": "SQL Server Agent", **common},
        ],
    }
    (folder / "cluster.json").write_text(json.dumps(about), encoding="utf-8")
    return audit(folder)


def test_engine_state_and_local_instances_are_not_findings(tmp_path: Path) -> None:
    first = {
        rf"{ROOT}\MSSQLServer": {"UPTIME_PID": "2", "uptime_time_utc": "3", "BackupDirectory": "S:"},
        NAMES: {"CRM": "MSSQL15.CRM", "SQLEXPRESS": "MSSQL16.SQLEXPRESS"},
    }
    result = audit_of(tmp_path, first)
    assert (result.findings, result.missed, result.exit_code) == ((), (), 0)


def test_values_that_a_registry_edit_cannot_correct_get_no_command(tmp_path: Path) -> None:
    first = {
        NAMES: {"OTHER": "MSSQL15.OTHER"},
        rf"{ROOT}\Setup": {"PatchLevel": "15.0.2", "SQLDataRoot": "E:"},
        rf"{SERVICES}\MSSQL$CRM": {"ObjectName": "other"},
    }
    findings = {each.value: each for each in audit_of(tmp_path, first).findings}
    assert {(each.kind, each.resource, each.node) for each in findings.values()} == {("unprotected", ENGINE, "SQL1")}
    assert {name: len(each.advice) for name, each in findings.items()} == {
        "CRM": 0,
        "PatchLevel": 0,
        "SQLDataRoot": 1,
        "ObjectName": 0,
    }
    assert "SQL Server Setup" in findings["PatchLevel"].why
    assert "Configuration Manager" in findings["ObjectName"].why


def test_setup_and_service_keys_that_were_not_collected_are_listed(tmp_path: Path) -> None:
    checkpointed = {rf"{ROOT}\MSSQLServer": {"BackupDirectory": "S:"}}
    result = audit_of(tmp_path, {rf"{SERVICES}\MSSQL$CRM": {"Start": "4"}}, checkpointed)
    assert result.missed == (
        rf"{ROOT}\Setup ({ENGINE}): not collected on SQL1, SQL2",
        rf"{SERVICES}\MSSQL$CRM ({ENGINE}): not collected on SQL2",
        rf"{SERVICES}\SQLAgent$CRM (Agent): not collected on SQL1, SQL2",
    )


def collect(
    folder: Path, instance: str, edits: list[tuple[str, str, str]], *, checkpoints: bool = True, **given: object
) -> str:
    """Run the collector after `edits` (key, value, `reg add` options) on the passive node. Return that node's file."""
    root = rf"{PRODUCT}\MSSQL15.{instance}"
    document = {
        "scenario": "an instance that has run on both nodes",
        "cluster": {
            "nodes": ["SQL1", "SQL2"],
            "sql_server": {"version": 2019, "instance": instance, "network_name": "SQLCRM", "role": "G"},
        },
        "registry": {
            "SQL1": {rf"{root}\Security": {"Entropy": 1}},
            "SQL2": {rf"{root}\Security": {"Entropy": 2}, NAMES: {"LOCAL": "MSSQL16.LOCAL"}},
        },
        "steps": [
            {"at": "1min", "do": "Move-ClusterGroup G -Node SQL2"},
            {"at": "5min", "on": "SQL2", "do": rf'reg add "{root}\MSSQLServer" /v uptime_pid /d 2 /f'},
            {"at": "10min", "do": "Move-ClusterGroup G -Node SQL1"},
            {"at": "15min", "on": "SQL1", "do": rf'reg add "{root}\MSSQLServer" /v uptime_pid /d 1 /f'},
            *({"at": "+1min", "on": "SQL2", "do": f'reg add "{key}" /v {name} {data} /f'} for key, name, data in edits),
        ],
    }
    scenario = failsim.loads(json.dumps(document))
    if not checkpoints:
        resources = {name: replace(each, checkpoints=()) for name, each in scenario.cluster.resources.items()}
        scenario = replace(scenario, cluster=replace(scenario.cluster, resources=resources), assumed_checkpoints=())
    run = start_run(scenario)
    Collector(run, run.finish(), folder, **given)
    return (folder / "SQL2" / "registry.reg").read_text(encoding="utf-16")


@pytest.mark.sampled(one_in=2)
@pytest.mark.slow
@pytest.mark.parametrize(("instance", "service"), [("CRM", "MSSQL$CRM"), ("MSSQLSERVER", "MSSQLSERVER")])
def test_default_collection_contains_every_planted_difference(tmp_path: Path, instance: str, service: str) -> None:
    root = rf"{PRODUCT}\MSSQL15.{instance}"
    edited = [
        (rf"{root}\MSSQLServer", "LoginMode", "/t REG_DWORD /d 2"),
        (rf"{root}\MSSQLServer\Parameters", "SQLArg3", "/d -T1222"),
        (rf"{root}\MSSQLServer\SuperSocketNetLib", "Certificate", "/d " + "ab" * 20),
    ]
    unprotected = [
        (rf"{root}\Setup", "SQLDataRoot", r"/d E:\Old"),
        (rf"{SERVICES}\{service}", "Start", "/t REG_DWORD /d 4"),
    ]
    text = collect(tmp_path, instance, edited + unprotected)
    result = audit(tmp_path)
    assert {(kind, key, name, node) for kind, _, key, name, node in found(result)} == {
        *(("edited", key, name, "SQL2") for key, name, _ in edited),
        *(("unprotected", key, name, "SQL2") for key, name, _ in unprotected),
    }
    assert result.missed == ()
    assert '"LOCAL"="MSSQL16.LOCAL"' in text
    assert "Security" not in text


@pytest.mark.slow
def test_security_key_is_skipped_below_a_requested_key(tmp_path: Path) -> None:
    text = collect(tmp_path, "CRM", [], keys=PRODUCT)
    assert "ClusterState" in text
    assert "Security" not in text
    assert audit(tmp_path).exit_code == 0


@pytest.mark.slow
def test_instance_without_checkpoints_is_collected(tmp_path: Path) -> None:
    collect(tmp_path, "CRM", [(rf"{ROOT}\MSSQLServer", "LoginMode", "/t REG_DWORD /d 2")], checkpoints=False)
    result = audit(tmp_path)
    assert found(result) == {("unprotected", ENGINE, rf"{ROOT}\MSSQLServer", "LoginMode", "SQL2")}
    assert result.missed == ()
