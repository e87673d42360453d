"""dbatools commands, and the services of SQL Server."""

import pytest

import failsim
from failsim.cli.exit_codes import exit_code_for_runs
from tests.support.runs import run_once
from tests.support.sql_script_runs import KEY, RESTART, controlled, run, written

THUMBPRINT = "AB12" * 10


PORT = "A:Enabled=1 A:ListenOnAllIPs=1 A:TcpDynamicPorts= A:TcpPort="


@pytest.mark.parametrize(
    ("text", "writes"),
    [
        (r"Set-DbaTcpPort VS\PAY -Port 1500,1501 -Confirm:$false", PORT + "1500,1501"),
        (r"$p = @{Port = 15; Credential = Get-Credential}; 'VS\PAY' | Set-DbaTcpPort @p", PORT + "15"),
        (r"Set-DbaNetworkConfiguration (Connect-DbaInstance VS\PAY) -EnableProtocol NamedPipes", "A:Enabled=1"),
        (
            r"$c = Get-DbaNetworkConfiguration VS\PAY; $c.TcpIpProperties.KeepAlive = 5; "
            "$c | Set-DbaNetworkConfiguration",
            "A:KeepAlive=5",
        ),
        (
            r"Set-DbaStartupParameter VS\PAY -TraceFlag 3226; "
            r"Set-DbaStartupParameter VS\PAY -TraceFlag 1222 -SingleUser",
            "A:SQLArg3=-T3226 A:SQLArg3=-m A:SQLArg4=-T1222 A:SQLArg5=-T3226",
        ),
        (r"Set-DbaStartupParameter A\PAY -ErrorLog X:\log -TraceFlag 1", "A:SQLArg3=-T1"),
        (r"Set-DbaStartupParameter A\PAY -ErrorLog X:\log -Force", r"A:SQLArg1=-eX:\log"),
        (rf"Set-DbaNetworkCertificate .\PAY -Thumbprint {THUMBPRINT}", f"A:Certificate={THUMBPRINT.lower()}"),
        (r"if (!(Get-DbaHideInstance VS\PAY).HideInstance) { Enable-DbaHideInstance VS\PAY }", "A:HideInstance=1"),
        (r"Enable-DbaForceNetworkEncryption A\PAY, B\PAY", "A:ForceEncryption=1 B:ForceEncryption=1"),
        (r"Set-DbaExtendedProtection VS\PAY -Value Required", "A:ExtendedProtection=2"),
        (r"Set-DbaErrorLogConfig VS\PAY -LogCount 12 -SqlCredential (Get-Credential)", "A:NumErrorLogs=12"),
        (r"Set-DbaDefaultPath VS\PAY -Type Data, Log -Path 'X:\d\'", r"A:DefaultData=X:\d A:DefaultLog=X:\d"),
        (
            r"New-DbaClientAlias A, B -ServerName VS -Alias S",
            "A:S=DBMSSOCN,VS " * 2 + "B:S=DBMSSOCN,VS B:S=DBMSSOCN,VS",
        ),
        (r"Set-DbaTcpPort B\PAY -Port 1 -WhatIf; Set-DbaMaxMemory VS\PAY -Max 9; EDIT", "A:LoginMode=2"),
    ],
)
def test_command_writes_its_settings(text, writes):
    verdict = run(text)
    assert (written(verdict), exit_code_for_runs([verdict])) == (writes, 0)


@pytest.mark.parametrize(
    ("endpoint", "ports"),
    [
        ("10.0.0.5", "A:TcpDynamicPorts=0 A:TcpPort="),
        ("[fe80::1]", "A:TcpDynamicPorts=0 A:TcpPort="),
        ("[fe80::1]:1500", "A:TcpDynamicPorts= A:TcpPort=1500"),
    ],
)
def test_an_address_without_a_port_gets_a_dynamic_one(endpoint, ports):
    address = endpoint.lstrip("[").partition("]")[0]
    key = KEY.replace("HKLM:", "HKLM") + r"\SuperSocketNetLib\Tcp\IP1"
    with_address = failsim.loads(
        "cluster: {nodes: [A, B], sql_server: {version: 2019, instance: PAY, network_name: VS}}\n"
        f"registry: {{all: {{'{key}': {{IpAddress: '{address}', TcpPort: '1433'}}}}}}"
    )
    text = rf"Set-DbaNetworkConfiguration VS\PAY -IpAddress '{endpoint}'"
    assert f"A:Enabled=1 {ports} " in written(run_once(failsim.runbook("a.ps1", with_address, text=text)))


def test_agent_settings_go_through_the_engine():
    verdict = run(r"Invoke-Command B { Set-DbaAgentServer VS\PAY -MaximumHistoryRows 500 -AgentLogLevel All }")
    assert written(verdict) == "A:JobHistoryMaxRows=500 A:ErrorLoggingLevel=7"


def test_filestream_is_enabled_on_every_node():
    verdict = run("Enable-DbaFilestream VS -FileStreamLevel 2 -ShareName S", instance="MSSQLSERVER")
    assert written(verdict) == "A:EnableLevel=2 A:ShareName=S B:EnableLevel=2 B:ShareName=S"


@pytest.mark.parametrize("file", ["a.ps1", "pasted.txt"])
def test_change_on_the_passive_node_is_lost(file):
    verdict = run("Get-DbaDatabase VS\\PAY\nSet-DbaStartupParameter B\\PAY -TraceFlag 3226", file)
    assert [(each.fate.value, each.cause.value) for each in verdict.writes] == [("lost", "wrong-node")]


@pytest.mark.parametrize(
    ("text", "why"),
    [
        (r"Set-DbaErrorLogConfig VS\PAY -LogCount 5", "use a number from 6 to 99"),
        ("Enable-DbaHideInstance", "no SQL Server instance 'MSSQLSERVER'"),
        (r"Set-DbaTcpPort OTHER\PAY -Port 1", "not a node or a network name"),
        (r"Set-DbaTcpPort VS\PAY", "mandatory parameter"),
        (r"Set-DbaStartupParameter VS\PAY -MemoryToReserve 512", "-MemoryToReserve"),
        (r"Enable-DbaFilestream VS\PAY", "instead of a named one"),
        (r"Restart-DbaService -InstanceName HR", "no SQL Server instance HR"),
        ("(Get-Service 'MSSQL$PAY').WaitForStatus('Stopped')", "is not stopped yet"),
        (r"Update-DbaServiceAccount -ServiceName 'MSSQL$PAY' -Username u", "does not simulate"),
        (r"New-DbaAgentOperator VS\PAY -Operator o -IsFailsafeOperator", "with these arguments"),
    ],
)
def test_what_cannot_be_followed_is_inconclusive(text, why):
    verdict = run(text)
    assert (written(verdict), exit_code_for_runs([verdict])) == ("", 3)
    assert why in verdict.passed_over[0].why


@pytest.mark.parametrize("rest", ["", " -EnableException; EDIT"])
def test_a_connection_by_a_nodes_name_fails(rest):
    verdict = run(rf"Set-DbaErrorLogConfig A\PAY -LogCount 12{rest}")
    assert (written(verdict), exit_code_for_runs([verdict])) == ("", 1)
    assert "accepts connections only through its network name" in verdict.failures[0]


@pytest.mark.sampled(one_in=2)
@pytest.mark.parametrize(
    ("text", "actions"),
    [
        ("Restart-Service 'MSSQL$PAY' -Force", RESTART),
        ("Get-Service 'MSSQL*' | Where-Object Status -eq Running | Restart-Service -Force", RESTART),
        ("foreach ($s in Get-Service -DisplayName 'SQL Server (*') { Restart-Service $s.Name -Force }", RESTART),
        ("net stop 'SQL Server (PAY)' /y; net start 'MSSQL$PAY' /f /T3608", "-agent@A -engine@A +engine@A"),
        (
            "$s = Get-Service 'MSSQL$PAY'; $s.Stop(); $s.WaitForStatus('Stopped'); if ($s.Status -eq 1) { $s.Start() }",
            "-agent@A -engine@A +engine@A",
        ),
        ("net stop SQLBrowser; sc.exe start SQLWriter; Restart-DbaService -Type Browser", ""),
        (r"Restart-DbaService -SqlInstance VS\PAY -Type Engine -Force", RESTART),
        ("Get-DbaService VS | Restart-DbaService", RESTART),
        ("Restart-DbaService B -Type Engine", "+engine@B"),
        ("Stop-DbaService -Type Agent; Stop-DbaService -WhatIf", "-agent@A"),
        (r"Set-DbaNetworkConfiguration VS\PAY -EnableProtocol NamedPipes -RestartService", RESTART),
    ],
)
def test_service_commands_bypass_the_cluster(text, actions):
    verdict = run(f"EDIT\n{text}")
    assert (controlled(verdict), exit_code_for_runs([verdict])) == (actions, 0)


@pytest.mark.parametrize(
    "text", ["Restart-Service 'MSSQL$PAY'", "sc.exe stop 'MSSQL$PAY'", "Stop-DbaService -Type Engine"]
)
def test_engine_does_not_stop_while_the_agent_runs(text):
    verdict = run(text)
    assert (controlled(verdict), [each.number for each in verdict.monitor.refused.values()]) == ("", [1051])


WRITE = r"EXEC xp_instance_regwrite 'HKEY_LOCAL_MACHINE', 'Software\Microsoft\MSSQLServer\MSSQLServer', 'A', REG_SZ,"


@pytest.mark.parametrize(
    ("query", "passed"),
    [
        (f"\"{WRITE} N'$new'\"", True),
        (f"(\"{WRITE} N'{{0}}'\" -f $new.Trim())", True),
        (f'("{WRITE} N\'" + $new + "\'")', True),
        (f"\"{WRITE} N'a' $new\"", None),
        (f"\"{WRITE} N'a'; EXEC('$new')\"", None),
    ],
)
def test_an_unknown_value_in_a_query_is_data_only_in_a_string_literal(query, passed):
    assert run(f"$new = Read-Host; Invoke-DbaQuery -SqlInstance VS\\PAY -Query {query}").passed is passed
