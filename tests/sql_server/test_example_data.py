"""The example data of `sql_server:` is unknown in a procedure, and every tool still gets a verdict."""

import pytest

import failsim
from failsim.registry import KeyPath
from failsim.registry.placeholders import read_unknown
from failsim.scenario.example_data import without_example_data
from failsim.scripts.report.changes import describe_changes
from tests.support.runs import run_once

ROOT = r"SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.PAY"
ALL = r"MSSQLServer\SuperSocketNetLib\Tcp\IPAll"
PARAMETERS = r"MSSQLServer\Parameters"
COMPUTER = "(New-Object Microsoft.SqlServer.Management.Smo.Wmi.ManagedComputer)"
SERVICE = f"$s = {COMPUTER}.Services['MSSQL$PAY']\n"
WMI = r"Get-WmiObject -Namespace root\Microsoft\SqlServer\ComputerManagement15 -Class"
CERTIFICATE = "$cert = Get-ChildItem Cert:\\LocalMachine\\My | Select-Object -Last 1\n"
KEY = f"$k = 'HKLM:\\{ROOT}\\{PARAMETERS}'\n"
STARTUP = "Set-DbaStartupParameter .\\PAY"
STOP, START = "Stop-ClusterGroup 'SQL Server (PAY)'", "Start-ClusterGroup 'SQL Server (PAY)'"


def cluster(more="", rest=""):
    instance = f"{{version: 2019, instance: PAY, network_name: PAYVS{more}}}"
    return failsim.loads(f"cluster: {{nodes: [OAK1, OAK2], sql_server: {instance}}}\n{rest}")


def listing(key, values):
    return f"registry: {{all: {{'HKLM\\{ROOT}\\{key}': {{{values}}}}}}}"


CLUSTER = cluster()


def run(text, on="OAK1", described=CLUSTER):
    return run_once(failsim.runbook("a.ps1", described, text=text, on=on))


@pytest.mark.parametrize(
    ("more", "rest", "key", "name", "is_known"),
    [
        ("", "", ALL, "TcpDynamicPorts", False),
        (", port: 1433", "", ALL, "TcpPort", True),
        (", port: 1433", "", ALL, "TcpDynamicPorts", True),
        ("", "", PARAMETERS, "SQLArg0", False),
        (", data_root: 'E:\\'", "", PARAMETERS, "SQLArg0", True),
        (", data_root: 'E:\\'", "", "MSSQLServer", "BackupDirectory", False),
        ("", listing("MSSQLServer", "LoginMode: 1"), "MSSQLServer", "LoginMode", True),
        ("", listing("MSSQLServer", "LoginMode: 1"), "MSSQLServer", "AuditLevel", False),
        ("", "", "Setup", "PatchLevel", False),
        ("", "", "Setup", "Version", True),
        ("", "", "Cluster", "ClusterName", True),
    ],
)
def test_only_what_the_cluster_file_settles_is_known(more, rest, key, name, is_known):
    before = cluster(more, rest)
    after = without_example_data(before)
    one, other = (tree.at(KeyPath.parse(f"{ROOT}\\{key}")).value(name) for tree in after.registry.values())
    assert one == other
    assert (read_unknown(one) is None) is is_known
    assert (after.text, without_example_data(after).registry) == (before.text, after.registry)


@pytest.mark.parametrize(
    "text",
    [
        f"if ((Get-DbaStartupParameter .\\PAY).TraceFlags -contains 1222) {{ {STARTUP} -TraceFlagOverride }}",
        f"{STARTUP} -TraceFlag (Read-Host Flag)",
        f"{SERVICE}if ($s.StartupParameters -notmatch '3226') {{ $s.StartupParameters += ';-T3226'; $s.Alter() }}",
        f"$p = {WMI} SqlServiceAdvancedProperty -Filter \"PropertyName='STARTUPPARAMETERS'\"\n"
        "$p.SetStringValue($p.PropertyStrValue + ';-T3226')",
        f"{KEY}$n = @((Get-Item $k).Property -like 'SQLArg*').Count\nSet-ItemProperty $k \"SQLArg$n\" '-T3226'",
        f"{CERTIFICATE}Set-DbaNetworkCertificate .\\PAY -Thumbprint $cert.Thumbprint",
        f"{CERTIFICATE}Set-DbaNetworkCertificate .\\PAY -Certificate $cert",
        f"{CERTIFICATE}({WMI} ServerSettings).SetCurrentCertificate($cert.Thumbprint)",
        "Set-DbaTcpPort .\\PAY -Port (Read-Host Port) -IpAddress 10.0.0.5",
        f"$tcp = {COMPUTER}.ServerInstances['PAY'].ServerProtocols['Tcp']\n"
        "$tcp.IPAddresses['IPAll'].IPAddressProperties['TcpPort'].Value = Read-Host Port\n$tcp.Alter()",
        f"{WMI} ServerNetworkProtocol -Filter \"ProtocolName='Tcp' AND Enabled=false\" | % {{ $_.SetEnable() }}",
    ],
)
def test_a_change_with_unknown_data_is_judged_by_its_node(text):
    assert run(text).passed
    verdict = run(text, "OAK2")
    assert verdict.passed is False
    assert not any(word in each.text for each in describe_changes(verdict) for word in ("S:\\", "49700", "<unknown "))


@pytest.mark.parametrize(
    ("text", "passed"),
    [
        ("Set-DbaStartupParameter OAK1\\PAY, OAK2\\PAY -TraceFlag 3226", True),
        (f"{STARTUP} -TraceFlag 1\n{STOP}\n{STARTUP} -TraceFlag 1\n{START}", True),
        (f"{STARTUP} -TraceFlag 1\n{STARTUP} -TraceFlagOverride\n{STOP}\n{STARTUP} -TraceFlag 1\n{START}", False),
        (f"{STOP}\n{STARTUP} -SingleUser:$false\n{START}\n{STARTUP} -MinimalStart:$false", False),
        (
            f"{SERVICE}$old = $s.StartupParameters\n$s.StartupParameters += ';-T1'\n$s.Alter()\n"
            f"{STOP}\n$s.StartupParameters = $old\n$s.Alter()\n{START}",
            False,
        ),
    ],
)
def test_repeated_changes_to_unknown_startup_parameters(text, passed):
    assert run(text).passed is passed


def test_listed_startup_parameters_are_complete():
    described = cluster(rest=listing(PARAMETERS, "SQLArg3: -T1222"))
    text = f"if ((Get-DbaStartupParameter .\\PAY).TraceFlags -contains 1222) {{ {STARTUP} -TraceFlag 3226 }}"
    verdict = run(text, described=described)
    assert (verdict.passed, [write.value for write in verdict.writes]) == (True, ["SQLArg4"])


QUERY = (
    "\"EXEC xp_instance_regwrite 'HKEY_LOCAL_MACHINE', 'Software\\Microsoft\\MSSQLServer\\MSSQLServer', "
    "'AuditLevel', REG_DWORD, 3; BACKUP DATABASE a TO DISK = 'a.bak'\""
)


@pytest.mark.parametrize(
    ("command", "passed"),
    [
        (f"Invoke-Sqlcmd -ServerInstance PAYVS\\PAY -Query {QUERY} -ErrorAction Stop", False),
        (f"(Connect-DbaInstance PAYVS\\PAY).ConnectionContext.ExecuteNonQuery({QUERY})", False),
        (f"Invoke-DbaQuery -SqlInstance PAYVS\\PAY -Query {QUERY} -EnableException", False),
        (f"Invoke-DbaQuery -SqlInstance PAYVS\\PAY -Query {QUERY}", None),  # only warns: the handler is unchecked
    ],
)
def test_a_handler_sees_the_failure_of_a_query(command, passed):
    assert run(f"try {{ {command} }} catch {{ {STOP}; {STARTUP} -SingleUser; {START} }}").passed is passed
