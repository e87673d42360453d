"""SMO and the WMI provider of SQL Server: what they write, on which node, and what stays inconclusive."""

import pytest

import failsim
from failsim.history.events import Write
from tests.support.clusters import SQL_INSTANCE
from tests.support.runs import run_once

CLUSTER = (
    SQL_INSTANCE.cluster(sql_server={"checkpoints": ["MSSQLServer", "SQLServerAgent"]})
    .key(
        r"SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.PAY\MSSQLServer\Parameters",
        SQLArg0=r"-dS:\master.mdf",
        SQLArg1=r"-eS:\ERRORLOG",
        SQLArg2=r"-lS:\mastlog.ldf",
    )
    .load()
)
SMO = "Microsoft.SqlServer.Management.Smo"
COMPUTER = f"$mc = New-Object {SMO}.Wmi.ManagedComputer\n"
TCP = f"{COMPUTER}$tcp = $mc.ServerInstances['PAY'].ServerProtocols['Tcp']\n"
PORT = "$tcp.IPAddresses['IPAll'].IPAddressProperties['TcpPort'].Value"
ENGINE = f"{COMPUTER}$svc = $mc.Services['MSSQL$PAY']\n"
SERVER = f"$srv = New-Object {SMO}.Server 'PAYVS\\PAY'\n"
NAMESPACE = r"-Namespace root\Microsoft\SqlServer\ComputerManagement15"
URN = "ManagedComputer[@Name='OAK1']/ ServerInstance[@Name='pay']/ServerProtocol[@Name='Tcp']"
UNKNOWN = "(Get-Process).Count -gt 9"
NEW_PORT = ["OAK1 IPAll TcpPort=2544"]


def run(text):
    return run_once(failsim.runbook("a.ps1", CLUSTER, text=text))


def writes(verdict):
    found = (event for event in verdict.history if isinstance(event, Write))
    return [f"{each.node} {each.key.names[-1]} {each.value}={each.data and each.data.plain()}" for each in found]


@pytest.mark.sampled(one_in=2)
@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (f"{TCP}{PORT} = '1'\n{PORT} = '2544'\n$tcp.Alter()\n$tcp.Alter()", NEW_PORT * 2),
        (
            f"$mc = New-Object ('{SMO}.' + 'WMI.ManagedComputer') -ArgumentList '.'\n$urn = \"{URN}\"\n"
            "$ip = $mc.GetSmoObject($mc.GetSmoObject($urn).Urn.Value + \"/IPAddress[@Name='IPAll']\")\n"
            "$ip.IPAddressProperties[1].Value = '2544'\n$ip.Parent.Alter()",
            NEW_PORT,
        ),
        (
            f"using namespace {SMO}.Wmi\n$all = [ManagedComputer]::new('PAYVS').ServerInstances.ServerProtocols\n"
            "$all | Where-Object DisplayName -eq 'TCP/IP' | ForEach-Object {\n"
            "($_.IPAddresses.Item('IPAll').IPAddressProperties | ? { $_.Name -eq 'TcpPort' }).set_Value('2544') }\n"
            "$all.Alter()",
            NEW_PORT,
        ),
        (
            f"$np = ([{SMO}.Wmi.ManagedComputer]'OAK2').ServerInstances[0].ServerProtocols['np']\n"
            "if (-not $np.IsEnabled) { $np.IsEnabled = $true; $np.Alter() }",
            ["OAK2 Np Enabled=1"],
        ),
        (
            f"Invoke-Command OAK2 {{ {TCP}$tcp.ProtocolProperties['KeepAlive'].Value = 9; $tcp.Alter() }}",
            ["OAK2 Tcp KeepAlive=9"],
        ),
        (
            f"{ENGINE}$old = $svc.StartupParameters\n$svc.AdvancedProperties['STARTUPPARAMETERS'].Value += ';-T1'\n"
            "$svc.StartupParameters += ';-T2;'\n$svc.Alter()\n$svc.StartupParameters = \"$old;-T2\"\n$svc.Alter()",
            [f"OAK1 Parameters SQLArg{each}" for each in ("3=-T1", "4=-T2", "3=-T2", "4=None")],
        ),
        (
            f"{COMPUTER}$b = $mc.Services | ? Type -eq SqlBrowser\n$b.StartMode = 'Auto'\n$b.Alter()\n"
            "if ($b.ServiceState -ne 'Running') { $b.Start() }",
            ["OAK1 SQLBrowser Start=2"],
        ),
        (
            f"Invoke-Command OAK2 {{ {SERVER}$srv.Settings.LoginMode = [{SMO}.ServerLoginMode]::Mixed\n"
            "$srv.AuditLevel = 'All'; $srv.DefaultFile = 'K:\\D\\'; $srv.BackupDirectory = ''; $srv.Alter() }",
            [
                f"OAK1 MSSQLServer {each}"
                for each in ("LoginMode=2", "AuditLevel=3", "DefaultData=K:\\D", "BackupDirectory=None")
            ],
        ),
        (
            "$c = New-Object Microsoft.SqlServer.Management.Common.ServerConnection\n"
            f"$c.ServerInstance = 'PAYVS\\PAY'; $c.LoginSecure = $true\n$srv = [{SMO}.Server]::new($c)\n"
            "if ($srv.IsClustered) { $srv.JobServer.MaximumHistoryRows = '5000'; $srv.JobServer.Alter() }",
            ["OAK1 SQLServerAgent JobHistoryMaxRows=5000"],
        ),
        (
            f"{SERVER}$srv.Configuration.MaxServerMemory.ConfigValue = 9\n$srv.Configuration.Alter()\n"
            "$sa = $srv.Logins['sa']\nif ($sa.IsDisabled) { $sa.Enable() }\n$sa.Language = 'x'\n$sa.Alter()",
            [],
        ),
        (
            f"{SERVER}$srv.ConnectionContext.ExecuteNonQuery(\"EXEC xp_instance_regwrite 'HKEY_LOCAL_MACHINE', "
            "'Software\\Microsoft\\MSSQLServer\\MSSQLServer', 'LoginMode', REG_DWORD, 2\")",
            ["OAK1 MSSQLServer LoginMode=2"],
        ),
        (
            "if (-not [Reflection.Assembly]::LoadWithPartialName('Microsoft.SqlServer.SqlWmiManagement')) { throw }\n"
            f"{COMPUTER}$svc = $mc | Select-Object -ExpandProperty Services | Where-Object Type -eq SqlServer\n"
            "$svc.StartupParameters += ';-T1'\n$svc.Alter()",
            ["OAK1 Parameters SQLArg3=-T1"],
        ),
        (
            "$ns = (gwmi -Namespace root\\Microsoft\\SqlServer -Class __NAMESPACE -Filter \"Name LIKE 'Comp%'\").Name\n"
            '$p = Get-WmiObject -Namespace "root\\Microsoft\\SqlServer\\$ns" -Query "select * from '
            "ServerNetworkProtocolProperty where (IPAddressName='IPAll' or IPAddressName='x') and not "
            "PropertyName <> 'tcpport'\"\nif ($p.SetStringValue(2544).ReturnValue -ne 0) { throw }",
            NEW_PORT,
        ),
        (
            f"Get-CimInstance {NAMESPACE} ServerSettingsGeneralFlag -CN OAK2 | ? FlagName -eq HideInstance |\n"
            "Invoke-CimMethod -MethodName SetValue -Arguments @{Value = $true}",
            ["OAK2 SuperSocketNetLib HideInstance=1"],
        ),
        (
            f'Invoke-CimMethod {NAMESPACE} -Name SetDisable -Query "SELECT * FROM ServerNetworkProtocol WHERE '
            f"ProtocolName='Sm'\"\ngwmi {NAMESPACE} ServerSettings | "
            "Invoke-WmiMethod -Name SetCurrentCertificate -Args ab",
            ["OAK1 Sm Enabled=0", "OAK1 SuperSocketNetLib Certificate=ab"],
        ),
        (
            f'$p = gwmi {NAMESPACE} SqlServiceAdvancedProperty -Filter "SqlServiceType=1 AND '
            "PropertyName='STARTUPPARAMETERS'\"\n$p.SetStringValue($p.PropertyStrValue + ';-T7')",
            ["OAK1 Parameters SQLArg3=-T7"],
        ),
    ],
)
def test_a_change_is_written_where_the_tool_writes_it(text, expected):
    verdict = run(text)
    assert verdict.unresolved == ()
    assert writes(verdict) == expected


def test_alter_writes_when_it_is_called_and_on_the_current_owner():
    verdict = run(
        TCP.replace("Computer", "Computer PAYVS") + f"{PORT} = '2544'\n"
        "Move-ClusterGroup 'SQL Server (PAY)'\n$tcp.Alter()"
    )
    assert writes(verdict) == ["OAK2 IPAll TcpPort=2544"]


def test_a_property_is_cached_from_its_first_use_until_refresh():
    state = "if ($svc.ServiceState -ne '{}') {{ throw }}\n".format
    text = f"{ENGINE}$svc.Stop()\nsleep 60\n{state('Stopped')}$svc.Start()\nsleep 60\n{state('Stopped')}"
    text += f"$svc.Refresh()\n{state('Running')}"
    verdict = run(f"{text}$svc.StartupParameters += ';-T1'\n$svc.Alter()")
    assert (verdict.unresolved, writes(verdict)) == ((), ["OAK1 Parameters SQLArg3=-T1"])


@pytest.mark.parametrize(
    ("text", "line", "why"),
    [
        (f"{TCP}{PORT} = '2544'\n$tcp.Alter", 3, "no such call ran"),
        (f"{TCP}$tcp.IsEnabled = $true\n$tcp.Refresh()\n$tcp.Alter()", 3, "Refresh() discards"),
        (f"{SERVER}$srv.JobServer.MaximumHistoryRows = 5\n$srv.Alter()", 2, "no such call ran"),
        (f"{TCP}{PORT} = 2544\n$tcp.Alter()", 3, "SMO rejects [Int32]"),
        (f"{TCP}{PORT.replace('TcpPort', 'tcpport')} = '1'\n$tcp.Alter()", 3, "finds no 'tcpport'"),
        (f"{TCP}($tcp.IPAddresses | ? Name -eq IP99).IPAddressProperties[4].Value = '1'\n$tcp.Alter()", 3, "null"),
        (f'{COMPUTER}$mc.GetSmoObject("{URN.replace("OAK1", "OAK2")}").Alter()', 2, "names the computer"),
        (f"{COMPUTER}$mc.ClientProtocols['tcp'].IsEnabled = $true", 2, "does not simulate"),
        (f"{ENGINE}$svc.SetServiceAccount('a', 'b')", 3, "does not simulate"),
        (f"$svc = Invoke-Command OAK2 {{ {ENGINE}$svc }}\n$svc.Stop()", 4, "outside the session"),
        (f"{SERVER}$srv.MailProfile = 'x'\n$srv.Alter()", 2, "does not simulate"),
        (f"{SERVER}$srv.LoginMode = 'Both'\n$srv.Alter()", 2, "Cannot convert"),
        (f"{SERVER}Stop-ClusterResource 'SQL Server (PAY)'\n$srv.LoginMode = 2\n$srv.Alter()", 4, "not running"),
        (f"(gwmi {NAMESPACE.replace('15', '14')} ServerSettings).SetCurrentCertificate('a')", 1, "$null"),
        (f"(Get-CimInstance {NAMESPACE} ServerSettings).SetCurrentCertificate('a')", 1, "differently"),
        (f"(gwmi {NAMESPACE} ServerNetworkProtocol -Filter 'Enabled IS NULL').SetEnable()", 1, "WMI filter"),
        (f"(gwmi {NAMESPACE} ServerSettings).InstanceName = 'x'", 1, "WMI object"),
    ],
)
def test_what_is_not_saved_or_not_modelled_is_unresolved(text, line, why):
    verdict = run(text)
    assert writes(verdict) == []
    assert [entry.location.line for entry in verdict.unresolved if why in entry.why] == [line]


@pytest.mark.parametrize(
    "text",
    [f"{TCP}if ({UNKNOWN}) {{ {PORT} = '2544' }}", f"{TCP}{PORT} = '2544'\nif ({UNKNOWN}) {{ $tcp.Alter() }}"],
)
def test_an_assignment_that_one_case_does_not_save_is_unresolved(text):
    assert [entry.location.line for entry in run(text).unresolved if "no such call ran" in entry.why] == [3]


def test_an_alter_that_is_not_reached_is_listed():
    verdict = run(f"{TCP}{PORT} = '2544'\nif ($false) {{ $tcp.Alter() }}")
    assert [entry.location.line for entry in (*verdict.unresolved, *verdict.not_reached)] == [3, 4]


@pytest.mark.parametrize(
    "text",
    [
        f"{SERVER}$srv | Add-Member -Force ConnectionContext 5\n$srv.LoginMode = 'Mixed'\n$srv.Alter()",
        f"{COMPUTER}$mc | Add-Member -Force Name 5\n$mc.Services['MSSQL$PAY'].Stop()",
    ],
)
def test_an_object_whose_target_is_replaced_by_a_number_is_unresolved(text):
    verdict = run(text)
    assert verdict.unresolved
    assert writes(verdict) == []


def test_start_returns_before_the_service_is_online():
    verdict = run(f"{ENGINE}$svc.Stop()\nsleep 60\n$svc.Start()\n{TCP}{PORT} = '2544'\n$tcp.Alter()")
    assert [str(each.fate) for each in verdict.writes] == ["lost"]


def test_each_alter_repeats_the_assignments():
    verdict = run(f"{TCP}{PORT} = '2544'\n$tcp.Alter()\nMove-ClusterGroup 'SQL Server (PAY)'\n$tcp.Alter()")
    assert (verdict.unresolved, writes(verdict)) == ((), NEW_PORT * 2)


@pytest.mark.parametrize(
    ("before", "is_found"),
    [
        ("", True),
        ("$all['Np']", True),
        ("$all | Out-Null", False),
        ("foreach ($p in $all) {}", False),
        ("$all.Count", False),
    ],
)
def test_names_are_case_sensitive_after_a_listing(before, is_found):
    text = f"{COMPUTER}$all = $mc.ServerInstances['PAY'].ServerProtocols\n{before}\n$tcp = $all['TCP']\n"
    assert writes(run(f"{text}{PORT} = '2544'\n$tcp.Alter()")) == (NEW_PORT if is_found else [])


@pytest.mark.parametrize(
    ("call", "why"),
    [
        (f'$mc.GetSmoObject("{URN.replace("OAK1", "oak1")}")', "letter case"),
        ("$svc.ChangeHadrServiceSetting($true)", "changes the service"),
        ("$svc.SetServiceAccount('svc', (Read-Host))", "changes the service"),
    ],
)
def test_a_call_that_needs_an_edit(call, why):
    (entry,) = run(ENGINE + call).unresolved
    assert (entry.code, why in entry.why) == ("needs-edit", True)
