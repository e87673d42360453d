"""Code that commonly surrounds a SQL Server change: module checks, the SQLSERVER: drive and test queries."""

import pytest
from click.testing import CliRunner

import failsim
from failsim.cli import main
from failsim.history.events import Write
from tests.scripts.sampling import with_safe_twins
from tests.support.clusters import SQL_INSTANCE
from tests.support.runs import run_once

CLUSTER = SQL_INSTANCE.load()
SMO = "Microsoft.SqlServer.Management.Smo"
SERVER = f"$srv = New-Object {SMO}.Server 'PAYVS\\PAY'\n"
CHANGE = "Set-DbaErrorLogConfig -SqlInstance PAYVS\\PAY -LogCount 12\n"
CHANGED = ["OAK1 NumErrorLogs=12"]
COMMAND = "$link = New-Object Data.SqlClient.SqlConnection 'Server=PAYVS\\PAY'\n$ask = $link.CreateCommand()\n"
READS = f"{COMMAND}$ask.CommandText = 'SELECT 1'\n"


def run(text):
    return run_once(failsim.runbook("a.ps1", CLUSTER, text=text))


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (f"if (Get-Module SQLPS -ListAvailable) {{ {CHANGE} }}", CHANGED),
        (f"if (Get-Module dbatools -ListAvailable) {{ {CHANGE} }}", CHANGED),
        (f"if (-not (Get-Command Invoke-Sqlcmd)) {{ throw }}\n{CHANGE}", CHANGED),
        ("$srv = Get-Item SQLSERVER:\\SQL\\PAYVS\\PAY\n$srv.NumberOfLogFiles = 12\n$srv.Alter()", CHANGED),
        (
            "$np = (Get-Item SQLSERVER:\\SQL\\OAK2).ManagedComputer.ServerInstances['PAY'].ServerProtocols['Np']\n"
            "$np.IsEnabled = $true\n$np.Alter()",
            ["OAK2 Enabled=1"],
        ),
        (
            f"{SERVER}if ($srv.ErrorLogPath -like 'S:*\\Log') {{ {CHANGE} }}",
            CHANGED,
        ),
        (f"{SERVER}$a = New-Object {SMO}.Agent.Alert $srv.JobServer, 'x'\n$a.Severity = 20\n$a.Create()", []),
        (f"{CHANGE}{READS}$ask.ExecuteScalar()", CHANGED),
        ("(New-Object Data.SqlClient.SqlCommand 'ALTER LOGIN app ENABLE', $link).ExecuteNonQuery()", []),
    ],
)
def test_common_code_is_analyzed(text, expected):
    verdict = run(text)
    found = [f"{each.node} {each.value}={each.data.plain()}" for each in verdict.history if isinstance(each, Write)]
    assert (verdict.unresolved, found) == ((), expected)


@pytest.mark.parametrize(
    ("text", "why"),
    [
        ("(Get-Item SQLSERVER:\\SQL\\PAYVS\\PAY\\Databases).Alter()", "drive that is not simulated"),
        ("Set-SqlNetworkConfiguration -Protocol TCP -Port 2544", "no longer works"),
        (f"{COMMAND}$ask.ExecuteNonQuery()", "ExecuteNonQuery"),
        (f"{READS}$ask.CommandText += ' SHUTDOWN'\n$ask.ExecuteNonQuery()", "ExecuteNonQuery"),
        (f"{READS}$ask.CommandText = (Get-Process).Name\n$ask.ExecuteNonQuery()", "ExecuteNonQuery"),
        (f"{READS}if (Get-Process x) {{ $ask.CommandText = 'SHUTDOWN' }}\n$ask.ExecuteNonQuery()", "ExecuteNonQuery"),
        (
            f"{READS}$b = $ask\nif (Get-Process) {{ $b.CommandText = $null }}\n$ask.ExecuteScalar()",
            "ExecuteScalar",
        ),
        (f"{READS}Get-Process | % {{ $ask.CommandText = $_.Name }}\n$ask.ExecuteNonQuery()", "ExecuteNonQuery"),
    ],
)
def test_what_is_unknown_stays_inconclusive(text, why):
    assert any(why in entry.why for entry in run(text).unresolved)


def runbook_output(tmp_path, text, *options):
    (tmp_path / "a.ps1").write_text(text, encoding="utf-8")
    (tmp_path / "c.yaml").write_text(SQL_INSTANCE.to_yaml(), encoding="utf-8")
    arguments = ["runbook", str(tmp_path / "a.ps1"), "--cluster", str(tmp_path / "c.yaml"), *options]
    return " ".join(CliRunner().invoke(main, arguments).output.split())


def test_the_owner_check_names_the_node_that_the_call_names(tmp_path):
    text = "function Hide($Where) { Enable-DbaHideInstance -SqlInstance $Where }"
    assert "OwnerNode.Name -ne 'OAK1'" in runbook_output(tmp_path, text, "--call", "Hide OAK1\\PAY")


def test_a_start_type_must_be_set_on_every_node(tmp_path):
    assert "on every node" in runbook_output(tmp_path, "Set-Service SQLBrowser -StartupType Manual")


PROTOCOLS = "Get-CimInstance -Namespace root\\Microsoft\\SqlServer\\ComputerManagement15 ServerNetworkProtocol"
WMI = f"{PROTOCOLS} | Where-Object {{ $_.InstanceName -eq 'PAY' -and $_.ProtocolName -eq 'Np' }}"
KEY = "HKLM:\\SOFTWARE\\Microsoft\\Microsoft SQL Server\\MSSQL15.PAY\\MSSQLServer"
LOG_COUNT = f"Set-ItemProperty '{KEY}' NumErrorLogs 7"
REGWRITE = r"xp_instance_regwrite 'HKEY_LOCAL_MACHINE', 'Software\Microsoft\MSSQLServer\MSSQLServer', 'A', REG_DWORD, 1"


HANDLED_CHANGES = [
    f"try {{ {CHANGE.strip()} -EnableException }} catch {{ HANDLER }}",
    f"{SERVER}$srv.NumberOfLogFiles = 12\ntry {{ $srv.Alter() }} catch {{ HANDLER }}",
    f'try {{ Invoke-Sqlcmd -ServerInstance PAYVS\\PAY -Query "EXEC {REGWRITE}" -EA Stop }} catch {{ HANDLER }}',
    f"try {{ {WMI} | Invoke-CimMethod -MethodName SetEnable -EA Stop }} catch {{ HANDLER }}",
    f"if (({WMI} | Invoke-CimMethod -MethodName SetEnable).ReturnValue) {{ HANDLER }}",
]


@pytest.mark.parametrize(
    ("text", "is_safe"),
    with_safe_twins(HANDLED_CHANGES),
)
def test_a_failed_change_reaches_its_handler(text, is_safe):
    offline = f"Stop-ClusterResource 'SQL Server (PAY)'; {LOG_COUNT}; Start-ClusterGroup 'SQL Server (PAY)'"
    verdict = run(text.replace("HANDLER", LOG_COUNT if is_safe else offline))
    if is_safe:
        assert verdict.passed is True
    else:
        assert "lost (offline-edit)" in verdict.reasons[0]
