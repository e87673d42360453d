"""Each start, later test of a state and time-out can fail on its own, if it guards a write."""

import pytest

import failsim
from failsim.commands.reasons import is_certain_change
from tests.support.two_role_checks import EDIT, START, STOP, cluster, shown

ADD = r"reg add HKLM\SOFTWARE\App /f /d 1 /v"
OFF, ON = "cluster.exe res App /off /wait", "cluster.exe res App /on /wait"
CHANGE = f"$ErrorActionPreference = 'Stop'\n{EDIT}\nsleep 10\n"
BATCH_CHANGE = f"{ADD} A\ntimeout 10\n{OFF}\n{ON} || exit /b 1\ntimeout 60\n"
IS_DOWN = "(Get-ClusterResource App).State -ne 'Online'"
JOB = "$job = Start-Job { sleep 1; 'ok' }\n"
LOSING = f"{OFF}\n{ADD} Undone\n{ON}"
SAFE = "\n".join(rf"reg add \\{node}\HKLM\SOFTWARE\Local /f /d 1 /v Undone" for node in "AB")
SQL = "cluster: {nodes: [A, B], sql_server: {version: 2022, network_name: SQL}}"
TCP = r"HKLM:\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL16.MSSQLSERVER\MSSQLServer\SuperSocketNetLib\Tcp"


def check(text, file="a.ps1"):
    return failsim.check_procedure(file, cluster(), text=text)


GUARDS = [
    f"{STOP}\n{START} | Out-Null\nif ({IS_DOWN})",
    "if ((Get-ClusterResource App).OwnerGroup.State -eq 'Failed')",
    "if ((Get-ClusterNode B).State -ne 'Up')",
    "if (Get-ClusterNode | where State -eq Down)",
    "if (Get-ClusterNode | where State -eq Paused)",
    "$was = (Get-ClusterResource App).OwnerNode.Name\nif ((Get-ClusterResource App).OwnerNode.Name -ne $was)",
    "if ((Get-ClusterGroup G).OwnerNode.Name -ne 'A')",
    "try { Get-ClusterGroup } catch",
    "if (Get-ClusterResource | where State -ne Online)",
    "if ((Get-Service App).Status -ne 'Running')",
    f"function Test-Down {{ {IS_DOWN} }}\nif (Test-Down) {{ throw }}\nsleep 60\nif (Test-Down)",
    f"$n = 0; foreach ($i in 1..3) {{ sleep 5; if ({IS_DOWN}) {{ $n++ }} }}\nif ($n -eq 3)",
    "$s = Get-Service App; if ($s.Status -ne 'Running') { throw }\n$s.Refresh(); if ($s.Status -ne 'Running')",
    f"{ADD} B\nsleep 10\nif ({IS_DOWN})",
    f"{JOB}if (-not (Wait-Job $job -Timeout 30))",
    f"{JOB}$job | Wait-Job -Timeout 30\nif ($job.State -eq 'Running')",
    f"{JOB}Wait-Job $job -Timeout 30\nif ((Receive-Job $job) -ne 'ok')",
    f"{JOB}sleep 30\nif ($job.State -ne 'Completed')",
    f"{JOB}for ($i = 0; $i -lt 60 -and $job.State -eq 'Running'; $i++) {{ sleep 1 }}\nif ($i -eq 60)",
    "$p = Start-Process ping x -PassThru\nif (-not $p.WaitForExit(5000))",
    "$p = Start-Process ping x -PassThru\ntry { $p | Wait-Process -Timeout 5 } catch",
    f"{STOP}; {START}; {STOP}\ntry {{ {START} }} catch",
]


@pytest.mark.parametrize("guard", GUARDS)
def test_the_guarded_write_is_judged(guard):
    assert check(f"{CHANGE}{guard} {{\n{LOSING} }}").passed is False


@pytest.mark.sampled(one_in=5)
@pytest.mark.parametrize("guard", GUARDS)
def test_a_safe_guarded_write_passes(guard):
    result = check(f"{CHANGE}{guard} {{\n{SAFE} }}")
    assert result.passed is True, shown(result)


@pytest.mark.parametrize("test", ['cluster res App /status | find "Online"', 'sc query App | find "RUNNING"'])
def test_a_batch_file_may_find_the_resource_failed(test):
    assert check(f"{BATCH_CHANGE}{test} && exit /b 0\n{LOSING}", "a.cmd").passed is False
    assert check(f"{BATCH_CHANGE}{test} && exit /b 0\n{SAFE}", "a.cmd").passed is True


def test_the_rollback_may_share_a_function_with_the_change():
    text = f"function Set-It($name) {{ {ADD} $name }}\nSet-It A\nsleep 60\nif ({IS_DOWN}) {{\nSet-It B }}"
    assert "the state of App on line 4 is Failed" in shown(check(text))


def test_a_role_with_dependent_resources_is_found_failed():
    edit, role = rf"Set-ItemProperty '{TCP}\IPAll' TcpPort", "'SQL Server (MSSQLSERVER)'"
    undo = f"Stop-ClusterGroup {role} -ea Stop\n{edit} 1433\nStart-ClusterGroup {role}"
    text = f"{edit} 1500\nsleep 60\nif ((Get-ClusterGroup {role}).State -eq 'Failed') {{\n{undo} }}"
    assert failsim.check_procedure("a.ps1", failsim.loads(SQL), text=text).passed is False


def test_dbatools_may_find_the_service_stopped():
    edit = rf"Set-ItemProperty '{TCP}\IPAll' TcpPort"
    text = f"{edit} 1500\nsleep 60\nif ((Get-DbaService -Type Engine).State -ne 'Running') {{\n{edit} 1433 }}"
    assert "of SQL Server on line 3 is Failed" in shown(failsim.check_procedure("a.ps1", failsim.loads(SQL), text=text))


def test_a_query_in_a_handler_may_fail():
    text = f"{CHANGE}try {{ Copy-Item a b }} catch {{ try {{ Get-ClusterGroup }} catch {{\nUNDO }} }}"
    assert check(text.replace("UNDO", LOSING)).passed is False
    assert check(text.replace("UNDO", SAFE)).passed is True


def test_a_batch_file_may_find_a_node_down():
    assert check(f'{BATCH_CHANGE}cluster node B /status | find "Up" && exit /b 0\n{LOSING}', "a.cmd").passed is False


def test_prose_does_not_make_a_command_a_change():
    assert not is_certain_change("Write-AuditLog 'next: Restart-Service App'")
    assert not is_certain_change("$timer.Stop()", "$timer = New-Timer # for Get-Service")
    assert is_certain_change('Write-AuditLog "$(Restart-Service App)"')


def test_a_second_start_may_fail():
    text = f"{OFF}\n{ON} || exit /b 1\n{OFF}\n{ON} || HANDLER\n{ADD} A"
    assert "App fails to start the 2nd time" in shown(check(text.replace("HANDLER", "echo no"), "a.cmd"))
    assert check(text.replace("HANDLER", "exit /b 1"), "a.cmd").passed is True


def test_a_test_before_the_first_change_is_judged_too():
    assert check(f"if ({IS_DOWN}) {{\n{LOSING} }}\n{EDIT}").passed is False


def test_a_wait_without_a_limit_does_not_time_out():
    assert check(f"{CHANGE}{JOB}Wait-Job $job -Timeout 1\nif (-not (Wait-Job $job)) {{\n{LOSING} }}").passed is True


def test_a_command_whose_output_is_discarded_does_not_fail_after_its_change():
    add = r"Add-ClusterCheckpoint -ResourceName App -RegistryCheckpoint SOFTWARE\New -ea Stop | Out-Null"
    handler = f"if (Get-ClusterCheckpoint | where Name -like *New) {{\n{LOSING} }}; throw"
    assert check(f"New-Item HKLM:\\SOFTWARE\\New -ea Stop\ntry {{ {add} }} catch {{ {handler} }}").passed is True


@pytest.mark.parametrize("wait", ["", "Wait-Job $job -Timeout 1"])
def test_a_loop_that_polls_a_job_ends(wait):
    poll = "while ($job.State -eq 'Running') { sleep 1 }"
    assert check(f"{EDIT}\n{JOB}{wait}\n{poll}\nif ($job.State -ne 'Completed') {{\n{LOSING} }}").passed is True


def test_a_wait_for_a_stop_may_time_out():
    wait = "try { (Get-Service App).WaitForStatus('Stopped', '00:00:30') }"
    assert check(f"{CHANGE}{STOP}\n{wait} catch {{\n{ADD} B }}\n{START}").passed is False


@pytest.mark.sampled(one_in=3)
@pytest.mark.parametrize(
    ("member", "path"), [("Name", '"Registry::$x"'), ("PSPath", "$x"), ("PSChildName", r'"$key\$x"')]
)
def test_the_name_of_an_unlisted_subkey_keeps_its_prefix(member, path):
    loop = f"$key = '{TCP}'\nforeach ($x in (dir $key).{member}) {{ Set-ItemProperty {path} P 1 }}"
    assert failsim.check_procedure("a.ps1", failsim.loads(SQL), text=loop).passed is True
