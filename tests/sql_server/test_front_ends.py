"""The same change makes the same writes with every tool, and an example value of `sql_server:` never earns a pass."""

import pytest

import failsim
from failsim.history.events import Write
from failsim.registry import KeyPath, Value
from failsim.scripts.report.changes import describe_changes
from failsim.sql_server import settings
from tests.support.clusters import SQL_INSTANCE
from tests.support.runs import run_once

INSTANCE = """cluster:
  nodes: [OAK1, OAK2]
  sql_server: {version: 2019, instance: PAY, network_name: PAYVS}
"""
CLUSTER = SQL_INSTANCE.load()
ROOT = r"SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.PAY\MSSQLServer"
LISTED = failsim.loads(
    f"{INSTANCE}registry: {{all: {{'HKLM\\{ROOT}\\Parameters': {{SQLArg0: -da, SQLArg1: -eb, SQLArg2: -lc}}}}}}"
)
SMO = "New-Object Microsoft.SqlServer.Management.Smo"
PROTOCOLS = f"$all = ({SMO}.Wmi.ManagedComputer).ServerInstances['PAY'].ServerProtocols\n"
WMI = r"Get-WmiObject -Namespace root\Microsoft\SqlServer\ComputerManagement15 -Class"


def tsql(key, name, kind, data):
    path = rf"Software\Microsoft\MSSQLServer\MSSQLServer{key}"
    return f"EXEC xp_instance_regwrite N'HKEY_LOCAL_MACHINE', N'{path}', N'{name}', {kind}, {data}"


def plain(key, name, kind, data):
    """A write with registry commands, and in T-SQL through each carrier."""
    query = tsql(key, name, kind, f"N'{data}'" if kind == "REG_SZ" else data)
    return [
        ("a.cmd", f'reg add "HKLM\\{ROOT}{key}" /v {name} /t {kind} /d {data} /f'),
        ("a.sql", query),
        ("a.cmd", f'sqlcmd -S PAYVS\\PAY -Q "{query}"'),
        ("a.ps1", f'Invoke-Sqlcmd -ServerInstance PAYVS\\PAY -Query "{query}"'),
        ("a.ps1", f'Invoke-DbaQuery -SqlInstance PAYVS\\PAY -Query "{query}"'),
    ]


TOOLS = {
    (r"\Parameters", "SQLArg3", "REG_SZ", "-T3226"): [
        (
            "a.ps1",
            f"$s = ({SMO}.Wmi.ManagedComputer).Services['MSSQL$PAY']\n$s.StartupParameters += ';-T3226'\n$s.Alter()",
        ),
        ("a.ps1", "Set-DbaStartupParameter -SqlInstance PAYVS\\PAY -TraceFlag 3226 -Confirm:$false"),
    ],
    (r"\SuperSocketNetLib\Np", "Enabled", "REG_DWORD", 1): [
        ("a.ps1", f"{PROTOCOLS}$np = $all['Np']\n$np.IsEnabled = $true\n$np.Alter()"),
        ("a.ps1", f"({WMI} ServerNetworkProtocol -Filter \"ProtocolName='Np'\").SetEnable()"),
        ("a.ps1", "Set-DbaNetworkConfiguration -SqlInstance PAYVS\\PAY -EnableProtocol NamedPipes -Confirm:$false"),
    ],
    (r"\SuperSocketNetLib", "HideInstance", "REG_DWORD", 1): [
        ("a.ps1", f"({WMI} ServerSettingsGeneralFlag -Filter \"FlagName='HideInstance'\").SetValue($true)"),
        ("a.ps1", "Enable-DbaHideInstance -SqlInstance PAYVS\\PAY"),
    ],
    ("", "NumErrorLogs", "REG_DWORD", 30): [
        ("a.ps1", f"$s = {SMO}.Server 'PAYVS\\PAY'\n$s.NumberOfLogFiles = 30\n$s.Alter()"),
        ("a.ps1", "Set-DbaErrorLogConfig -SqlInstance PAYVS\\PAY -LogCount 30"),
    ],
}


def run(text, file="a.ps1", cluster=CLUSTER, **options):
    return run_once(failsim.runbook(file, cluster, text=text, **options))


@pytest.mark.sampled(one_in=4)
@pytest.mark.parametrize(
    ("change", "file", "text"),
    [(change, *tool) for change, tools in TOOLS.items() for tool in (*tools, *plain(*change))],
)
def test_every_tool_makes_the_same_write(change, file, text):
    key, name, kind, data = change
    verdict = run(text, file, LISTED)
    made = [(each.node, each.key, each.value, each.data) for each in verdict.history if isinstance(each, Write)]
    assert made == [
        ("OAK1", KeyPath.parse(ROOT + key), name, Value.sz(data) if kind == "REG_SZ" else Value.dword(data))
    ]
    assert verdict.passed


@pytest.mark.parametrize(
    "text",
    [
        f"Set-ItemProperty 'HKLM:\\{ROOT}' LoginMode 1",
        f"Set-ItemProperty 'HKLM:\\{ROOT}\\SuperSocketNetLib' Certificate ''",
        f"{PROTOCOLS}$tcp = $all['Tcp']\nif (-not $tcp.IsEnabled) {{ $tcp.IsEnabled = $true; $tcp.Alter() }}",
    ],
)
def test_setting_a_default_on_the_passive_node_is_lost(text):
    scenario = failsim.runbook("a.ps1", CLUSTER, text=text, on="OAK2")
    assert [write.cause for write in run_once(scenario).writes] == ["wrong-node"]
    assert run_once(failsim.loads(scenario.text)).passed is False
    assert run(text).passed


def test_a_value_that_the_cluster_file_states_is_not_varied():
    stated = failsim.loads(f"{INSTANCE}registry:\n  all:\n    HKLM\\{ROOT}: {{LoginMode: 1}}\n")
    assert run(f"Set-ItemProperty 'HKLM:\\{ROOT}' LoginMode 1", cluster=stated, on="OAK2").passed


def test_a_service_that_is_configured_on_one_node_does_not_pass():
    assert run("Set-Service SQLBrowser -StartupType Automatic").passed is False


@pytest.mark.parametrize(
    "text",
    [
        f"$s = {SMO}.Server 'localhost\\PAY'\n$s.LoginMode = 'Mixed'\n$s.Alter()",
        f'Invoke-Sqlcmd -ServerInstance .\\PAY -Query "{tsql("", "AuditLevel", "REG_DWORD", 3)}"',
        "Set-DbaErrorLogConfig -SqlInstance OAK1\\PAY -LogCount 12",
    ],
)
def test_the_engine_rejects_a_node_name(text):
    (failure,) = run(text).failures
    assert "accepts connections only through its network name" in failure


def test_findings_use_the_names_of_the_settings():
    cluster = failsim.loads(INSTANCE.replace("PAYVS", "PAYVS, port: 1433"))
    text = f"Set-ItemProperty 'HKLM:\\{ROOT}\\SuperSocketNetLib\\Tcp\\IPAll' TcpPort '14330'\n"
    text += f"Set-ItemProperty 'HKLM:\\{ROOT}' LoginMode 2"
    assert [each.text for each in describe_changes(run(text, cluster=cluster, on="OAK2"))] == [
        "TCP port 14330 reverts to 1433",
        "server authentication = mixed mode reverts to its previous value",
    ]


@pytest.mark.parametrize("data", [-1, 2**32, "x", "", ["1"]])
def test_a_numeric_setting_refuses_other_data(data):
    with pytest.raises(ValueError, match="number of error logs must be"):
        settings.SETTINGS["error_log_count"].edit(data)


def test_startup_parameters_are_renumbered_without_a_gap():
    edits = settings.startup_parameters(["-d", "-T1", "-T2"], ["-d", "-T2"])
    assert [(each.setting.value, each.value) for each in edits] == [("SQLArg1", Value.sz("-T2")), ("SQLArg2", None)]
