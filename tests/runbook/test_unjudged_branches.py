"""Branches that need a resource that is not online, or a failure that the script does not see at once."""

import pytest

import failsim
from tests.runbook.one_case import CLUSTER, TRACE
from tests.support.two_role_checks import EDIT, START, STOP, UNDO, check, cluster, shown

SET = r"reg add HKLM\SOFTWARE\App /v Port /t REG_DWORD /f /d"
OFF, ON = "cluster res App /off /wait", "cluster res App /on /wait"
IS_DOWN = "(Get-ClusterResource App).State -ne 'Online'"
SILENT = "$ErrorActionPreference = 'SilentlyContinue'"
LOCAL = r"New-Item HKLM:\SOFTWARE\Local -Force | Set-ItemProperty -Name Level -Value 2"
PROBE = "Invoke-Sqlcmd -Query 'select 1' -ErrorAction Stop"


def check_batch(*lines):
    return failsim.check_procedure("a.cmd", cluster(), text="\n".join(lines))


def without_checkpoint(edit):
    return (
        r"Remove-ClusterCheckpoint -ResourceName App -CheckpointName SOFTWARE\App -Force -ea Stop"
        f"\ntry {{ Invoke-Command A, B {{ {edit} }} -ea Stop }}\n"
        r"finally { Add-ClusterCheckpoint -ResourceName App -RegistryCheckpoint SOFTWARE\App -ea Stop }"
    )


# --- a resource that is not online at the start ---


@pytest.mark.parametrize(
    ("test", "claim"),
    [
        (IS_DOWN, "App is Offline"),
        ("(Get-Service App).Status -eq 'Stopped'", "App is Offline"),
        ("(Get-ClusterResource App).State -eq 'Failed'", "App is Failed"),
        ("(Get-ClusterGroup G).State -eq 'Offline'", "role G is Offline"),
    ],
)
def test_the_branch_for_a_resource_that_is_not_online_is_judged(test, claim):
    result = check(f"if ({test}) {{", EDIT, START, "} else {", EDIT, "}")
    assert result.passed is False
    assert f"{claim} at the start" in shown(result)
    assert failsim.replay(result.verdict.replay).passed is False

    for safe in (f"{START}\n{EDIT}", f"{without_checkpoint(EDIT)}\n{START}"):
        result = check(f"if ({test}) {{", safe, "} else {", EDIT, "}", strict=True)
        assert result.passed is True, shown(result)


@pytest.mark.parametrize("edit", [f"{SET} 8080", "call :edit"])
def test_a_batch_file_has_such_a_branch(edit):
    start = 'cluster res App /status | find "Online"', "if errorlevel 1 goto down", edit, "goto :eof", ":down"
    end = "goto :eof", ":edit", f"{SET} 8080"
    assert check_batch(*start, edit, ON, *end).passed is False
    assert check_batch(*start, ON, edit, *end).passed is True


def test_a_write_outside_the_branch_relies_on_the_cluster_file():
    late = f"if ((Get-ClusterResource App).State -eq 'Offline') {{ icm A, B {{ {LOCAL} }} }}"
    assert check("Get-ClusterResource", EDIT, "sleep 5", late).passed is True


def test_a_guard_rules_the_branch_out():
    assert check(f"if ({IS_DOWN}) {{ throw 'down' }}", f"if ({IS_DOWN}) {{", EDIT, START, "}", EDIT).passed is True


# --- a node that is skipped silently ---


@pytest.mark.parametrize(
    "text",
    [
        f"foreach ($node in 'A', 'B') {{ Invoke-Command $node STOP {{ {LOCAL} }} }}",
        f"Invoke-Command A, B STOP {{ {LOCAL} }}",
        f"$sessions = New-PSSession A, B STOP\nInvoke-Command -Session $sessions STOP {{ {LOCAL} }}",
    ],
)
def test_the_preference_hides_a_failed_connection(text):
    result = check(SILENT, text.replace("STOP", ""))
    assert result.passed is None
    assert "conditional-loss" in shown(result)
    assert check(SILENT, text.replace("STOP", "-ErrorAction Stop")).passed is True


def test_the_preference_hides_a_failed_remote_registry():
    opened = "[Microsoft.Win32.RegistryKey]::OpenRemoteBaseKey('LocalMachine', $node)"
    loop = rf"foreach ($node in 'A', 'B') {{ {opened}.CreateSubKey('SOFTWARE\Local').SetValue('Level', 2) }}"
    assert check(SILENT, loop).passed is None
    assert check(loop).passed is True


@pytest.mark.parametrize(
    "text",
    [
        f"foreach ($node in 'A', 'B') {{ icm $node {{ {LOCAL} }}; if (-not $?) {{ exit 1 }} }}",
        f"{EDIT}\nicm B {{ Get-ItemProperty HKLM:\\SOFTWARE\\App }}",
        f"icm A, B {{ sp {TRACE} Level 2 }}\n"
        f"foreach ($node in 'A', 'B') {{ if ((icm $node {{ (gp {TRACE}).Level }}) -ne 2) {{ exit 1 }} }}",
    ],
)
def test_a_silent_script_may_check_the_result_or_only_read(text):
    result = failsim.check_procedure("a.ps1", failsim.loads(CLUSTER), text=f"{SILENT}\n{text}")
    assert result.passed is True, shown(result)


# --- a health check after a start that has failed ---


@pytest.mark.slow
@pytest.mark.parametrize(
    "handler",
    [f"try {{ {PROBE} }} catch", "if (-not (Test-NetConnection app -Port 8080).TcpTestSucceeded)"],
)
def test_the_rollback_after_a_health_check_may_follow_a_failed_start(handler):
    result = check(EDIT, STOP, START, f"{handler} {{", UNDO, STOP, START, "}")
    assert result.passed is False
    assert "App fails to start" in shown(result)

    assert check(EDIT, STOP, f"{START} -ea Stop", f"{handler} {{", UNDO, STOP, START, "}").passed is True
    assert check(EDIT, STOP, START, f"{handler} {{", STOP, without_checkpoint(UNDO), START, "}").passed is True


def test_a_batch_file_has_such_a_rollback():
    rest = "curl -f http://app/health && exit /b 0", f"{SET} 80", OFF, ON
    assert check_batch(f"{SET} 8080", OFF, ON, *rest).passed is False
    assert check_batch(f"{SET} 8080", OFF, f"{ON} || exit /b 1", *rest).passed is True


def test_a_temporary_change_is_no_such_rollback():
    assert check(EDIT, STOP, START, f"try {{ {PROBE} }} finally {{", UNDO, "}").passed is True
