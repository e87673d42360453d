"""Procedures that remove what a new installation lacks, write back what they read, or write where nothing reads."""

import pytest

import failsim
from failsim.registry.unknown_text import show_unknown
from tests.support.clusters import SQL_INSTANCE
from tests.support.runs import run_once

CLUSTER = SQL_INSTANCE.load()
ROOT = r"SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.PAY\MSSQLServer"
SERVICE = "$s = (New-Object Microsoft.SqlServer.Management.Smo.Wmi.ManagedComputer).Services['MSSQL$PAY']\n"


def lost(text):
    """The writes that do not survive on the passive node, which a replay from the scenario's text must also find."""
    scenario = failsim.runbook("a.ps1", CLUSTER, text=f"$k = 'HKLM:\\{ROOT}'\n{text}", on="OAK2")
    first, replayed = (
        [(show_unknown(write.value), write.cause) for write in run_once(each).writes if not write.survives]
        for each in (scenario, failsim.loads(scenario.text))
    )
    assert first == replayed
    return first


@pytest.mark.parametrize(
    ("text", "value"),
    [
        (f"{SERVICE}$s.StartupParameters = $s.StartupParameters.Replace(';-T3226', '')\n$s.Alter()", "<SQLArgN>"),
        (f"{SERVICE}$s.StartupParameters = $s.StartupParameters.Replace('E:\\Db', 'F:\\Db')\n$s.Alter()", "<SQLArgN>"),
        ("Set-DbaStartupParameter -SqlInstance OAK2\\PAY -SingleUser:$false", "<SQLArgN>"),
        ("Remove-ItemProperty $k\\Parameters SQLArg5", "SQLArg5"),
        ("if ((Get-ItemProperty $k).NumErrorLogs) { Remove-ItemProperty $k NumErrorLogs }", "NumErrorLogs"),
        ("if ((gp $k).LoginMode -eq 2) { Set-ItemProperty $k AuditLevel 3 }", "AuditLevel"),
        ("Set-ItemProperty $k BackupDirectory ((gp $k).BackupDirectory -replace '^E:', 'F:')", "BackupDirectory"),
    ],
)
def test_a_change_that_depends_on_the_current_data_is_lost_on_the_passive_node(text, value):
    assert lost(text) == [(value, "wrong-node")]


@pytest.mark.parametrize(
    "text",
    [
        "Set-ItemProperty $k BackupDirectory (Get-ItemProperty $k).BackupDirectory",
        f"{SERVICE}$s.StartupParameters = $s.StartupParameters\n$s.Alter()",
        "Get-DbaNetworkConfiguration OAK2\\PAY | Set-DbaNetworkConfiguration",
    ],
)
def test_writing_back_what_was_read_loses_nothing(text):
    assert lost(text) == []


@pytest.mark.parametrize(
    ("key", "reason"),
    [
        (ROOT.replace("15", "16") + r"\SuperSocketNetLib\Tcp\IPAll", "no instance on this node has that id"),
        (r"SOFTWARE\Microsoft\MSSQLServer\MSSQLServer\SuperSocketNetLib\Tcp\IPAll", "has no instance id"),
        (ROOT.replace("MSSQL15.", "") + r"\SuperSocketNetLib\Tcp\IPAll", "has no instance id"),
        (ROOT + r"\SuperSocketNetLib\Tcp", "does not read TcpPort from the key Tcp"),
    ],
)
def test_a_write_that_no_instance_reads_does_not_pass(key, reason):
    text = "".join(f'reg add "\\\\{node}\\HKLM\\{key}" /v TcpPort /d 1500 /f\n' for node in ("OAK1", "OAK2"))
    for file in ("a.cmd", "a.txt"):
        verdict = run_once(failsim.runbook(file, CLUSTER, text=text))
        assert verdict.passed is None
        assert [(each.location.line, reason in each.why) for each in verdict.unresolved] == [(1, True), (2, True)]


@pytest.mark.parametrize("subkey", ["MSSQLServer", r"MSSQLSERVER\MSSQLServer"])
def test_the_name_of_the_default_instance_is_not_its_id(subkey):
    cluster = failsim.loads("cluster:\n  nodes: [A, B]\n  sql_server: {version: 2019, network_name: SQLOAK}\n")
    text = rf'reg add "HKLM\SOFTWARE\Microsoft\Microsoft SQL Server\{subkey}" /v LoginMode /t REG_DWORD /d 2 /f'
    (entry,) = run_once(failsim.runbook("a.cmd", cluster, text=text)).unresolved
    assert "has no instance id" in entry.why


def test_a_checkpoint_in_another_hive_is_refused():
    resource = "{type: Generic Service, checkpoints: [HKCU\\Acme]}"
    with pytest.raises(failsim.ScenarioError, match="not below HKEY_LOCAL_MACHINE"):
        failsim.loads(f"cluster:\n  nodes: [A, B]\n  groups:\n    G:\n      resources:\n        R: {resource}\n")


def test_a_wrong_key_in_a_query_is_reported_once():
    key = r"Software\Microsoft\MSSQLServer\MSSQLServer"
    text = f"EXEC xp_regwrite 'HKEY_LOCAL_MACHINE', '{key}', 'LoginMode', REG_DWORD, 2"
    (entry,) = run_once(failsim.runbook("a.sql", CLUSTER, text=text)).unresolved
    assert "xp_instance_regwrite" in entry.remedy
