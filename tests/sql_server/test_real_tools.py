"""Details in which dbatools, the SqlServer module, SMO and sqlcmd differ from what a script's author may expect."""

import pytest

import failsim
from failsim.cli.exit_codes import exit_code_for_runs
from tests.support.runs import run_once
from tests.support.sql_registry_write import QUERY
from tests.support.sql_script_runs import RESTART, cluster, controlled, run, written

LOGS = "A:NumErrorLogs=30"
SERVER = r"$s = Get-SqlInstance -ServerInstance VS\PAY"


@pytest.mark.parametrize(
    ("text", "writes"),
    [
        (r"Set-SqlErrorLog -ServerInstance VS\PAY -MaxLogCount 30", LOGS),
        (r"Set-SqlErrorLog SQLSERVER:\SQL\VS\PAY", "A:NumErrorLogs=(deleted)"),
        (rf"{SERVER}; $WhatIfPreference = $true; $s | Set-SqlErrorLog -MaxLogCount 30", LOGS),
        (rf'cd SQLSERVER:\SQL\B\PAY; cd ..\..\VS\PAY\Databases; Invoke-Sqlcmd "{QUERY}"', LOGS),
        (rf'Invoke-Sqlcmd "{QUERY}" -ConnectionString "Database=master; Data Source = tcp:VS\PAY"', LOGS),
        (r"Enable-DbaAgHadr B\PAY", "B:HADR_Enabled=1"),
        (r"Get-DbaAgentServer VS\PAY | Set-DbaAgentServer -IdleCpuDuration 300", "A:IdleCPUDuration=300"),
        (f"{SERVER}; $s.JobServer.LoginTimeout = 20; $s.JobServer.Alter()", "A:LoginTimeout=20"),
        (f"{SERVER}; $s.JobServer.MaximumHistoryRows = -1; $s.JobServer.Alter()", f"A:JobHistoryMaxRows={2**32 - 1}"),
    ],
)
def test_command_writes_its_setting(text, writes):
    assert written(run(text)) == writes


@pytest.mark.parametrize(
    ("body", "writes"),
    [
        (r"Enable-DbaHideInstance B\PAY", "B:HideInstance=1"),
        (r"Enable-DbaHideInstance B\PAY -WhatIf:$WhatIfPreference", ""),
        (r"$global:WhatIfPreference = $true; Enable-DbaHideInstance B\PAY", ""),
        (r"Enable-SqlAlwaysOn -ServerInstance VS\PAY", ""),
    ],
)
def test_only_dbatools_ignores_the_callers_what_if(body, writes):
    assert written(run(f"function f {{ [CmdletBinding(SupportsShouldProcess)] param() {body} }}; f -WhatIf")) == writes


def test_the_global_what_if_stays_out_of_a_remote_session():
    remote = r"Invoke-Command -ComputerName B { Enable-DbaHideInstance B\PAY }"
    assert written(run(f"$global:WhatIfPreference = $false; {remote}")) == "B:HideInstance=1"


@pytest.mark.parametrize(
    ("text", "actions"),
    [
        (r"EDIT; Start-DbaService -SqlInstance VS\PAY -Type Engine", ""),
        (r"Enable-SqlAlwaysOn -ServerInstance VS\PAY -Force", RESTART),
        (r"Enable-SqlAlwaysOn -ServerInstance VS\PAY -NoServiceRestart", ""),
        (r"1, 2 | % { Set-DbaNetworkConfiguration VS\PAY -EnableProtocol NamedPipes -RestartService }", RESTART),
    ],
)
def test_restarts(text, actions):
    verdict = run(text)
    assert (controlled(verdict), exit_code_for_runs([verdict])) == (actions, 0)


@pytest.mark.parametrize(
    ("text", "why"),
    [
        (rf'sqlcmd -S VS\PAY -E -U me -Q "{QUERY}"', "rejects -E with -U"),
        (rf'sqlcmd -S VS\PAY -W -y 0 -Q "{QUERY}"', "rejects -W with -y"),
        (rf'sqlcmd -S VS\PAY -w 8 -Q "{QUERY}"', "rejects -w 8"),
        (rf'Invoke-Sqlcmd -ServerInstance VS\PAY "{QUERY}`nGO;`nPRINT 1"', "GO followed by a semicolon"),
        (rf'Invoke-Sqlcmd "{QUERY}" -ConnectionString Server=VS\PAY -Database master', "excludes -Database"),
        (rf'Invoke-DbaQuery VS\PAY -Query "{QUERY}" -Confirm:$false', "parameter name 'Confirm'"),
        (r"Set-DbaTcpPort A\PAY, B\PAY -Port 1 -IpAddress 10.0.0.1", "several instances"),
        (r"Set-DbaAgentServer VS\PAY -IdleCpuPercentage 5", "from 10 to 100"),
        (f"{SERVER}; $s.LoginMode = 'Unknown'; $s.Alter()", "rejects this login mode"),
        ("Set-SqlErrorLog -MaxLogCount 30", "without -ServerInstance"),
        (r"Set-SqlAuthenticationMode -ServerInstance VS\PAY -Mode Mixed", "no longer works"),
        (r"Stop-SqlInstance -ServerInstance VS\PAY", "no longer works"),
    ],
)
def test_what_the_tool_rejects_writes_nothing(text, why):
    verdict = run(text)
    assert (written(verdict), exit_code_for_runs([verdict])) == ("", 3)
    assert why in verdict.passed_over[0].why


def test_included_files_are_called_from_the_main_scripts_line(tmp_path):
    (tmp_path / "a.sql").write_text("PRINT 1\n:r b.sql\n")
    (tmp_path / "b.sql").write_text("PRINT 2\nPRINT 3\n:r c.sql\n")
    (tmp_path / "c.sql").write_text("SHUTDOWN\n")
    verdict = run_once(failsim.runbook(tmp_path / "a.sql", cluster("PAY")))
    assert [each.line for each in verdict.passed_over] == [2]


def test_the_checkpoint_cluster_is_the_instances_key():
    text = "cluster: {nodes: [A, B], sql_server: {version: 2019, network_name: VS, checkpoints: [Cluster]}}"
    keys = failsim.loads(text).cluster.resources["SQL Server"].checkpoints
    assert [str(each) for each in keys] == [r"SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.MSSQLSERVER\Cluster"]


@pytest.mark.parametrize(
    ("preferences", "writes"),
    [
        ("$global:WhatIfPreference = $false; $WhatIfPreference = $false", "B:HideInstance=1"),
        ("$global:WhatIfPreference = $true; $global:WhatIfPreference = $false", "B:HideInstance=1"),
        ("$global:WhatIfPreference = $true", ""),
    ],
)
def test_dbatools_follows_the_value_of_the_global_what_if(preferences, writes):
    assert written(run(rf"{preferences}; Enable-DbaHideInstance B\PAY")) == writes


def test_a_global_what_if_is_not_taken_for_a_variable_of_two_scopes():
    verdict = run(r"$global:WhatIfPreference = $true; Set-ItemProperty HKLM:\SOFTWARE Port 1")
    assert (written(verdict), [each.code for each in verdict.unresolved]) == ("", ["nothing-checked"])
