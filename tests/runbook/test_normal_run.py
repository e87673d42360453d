"""The actions and omissions of a script's normal run decide its result."""

import pytest

import failsim
from tests.support.service_checks import CLUSTER, EDIT, check

STOP = "Stop-ClusterResource App"
REG_ADD = r"reg add HKLM\SOFTWARE\App /v Port /t REG_DWORD /d {} /f"


def test_rollback_condition_is_not_its_own_success() -> None:
    undo = EDIT.replace("8080", "80")
    body = f"Move-ClusterGroup Role\nif (Test-Path C:\\bad) {{\n{undo}\n}}"
    result = check("$ErrorActionPreference = 'Stop'", EDIT, f"try {{ {body} }} finally {{ Move-ClusterGroup Role A }}")
    assert result.passed is False
    assert result.verdict.uncertainty.cases.rollback.condition == r"`Test-Path C:\bad` on line 4 is true"


def test_loss_that_only_a_failing_command_prevents_is_certain() -> None:
    guarded = f"try {{ {STOP} -ErrorAction Stop }} catch {{ Start-ClusterResource App }}"
    assert check(guarded, EDIT, "Start-ClusterResource App").passed is False


@pytest.mark.parametrize(
    ("test", "passed"),
    [
        ("if errorlevel 1 goto end", None),
        ("if %errorlevel% neq 0 exit /b 0", None),
        ("if errorlevel 1 echo It was running.", True),
    ],
)
def test_change_that_a_needless_start_skips_does_not_pass(test: str, passed: bool | None) -> None:
    text = "\n".join([REG_ADD.format(1), "net start AppSvc", test, REG_ADD.format(2), ":end"])
    assert failsim.check_procedure("change.cmd", CLUSTER, text=text).passed is passed


def test_node_may_have_its_own_copy_of_a_file() -> None:
    write = r"Invoke-Command B { Set-Content C:\Temp\a.txt 1 }"
    copy = r"Copy-Item C:\Temp\a.txt C:\Temp\b.txt"
    assert check(write, copy, f"if ($?) {{ {STOP} }}", EDIT, "Start-ClusterResource App").passed is None


@pytest.mark.parametrize(
    ("rest", "passed"),
    [
        ("Where-Object State -ne 'Online' | Start-ClusterResource | Out-Null", True),
        ("? { $_.State -eq 'Failed' -or $_.State -eq 'Offline' } | % { Start-ClusterResource $_.Name }", True),
        ("Where-Object Name -eq 'Ap' | Stop-ClusterResource", None),
        ("? { $_.State -eq 'Online' -and $_.Name -eq 'Ap' } | Stop-ClusterResource", None),
        ("? Name -eq 'Ap' | ? State -eq Online | Stop-ClusterResource", None),
    ],
)
def test_filter_on_the_state_may_select_nothing(rest: str, passed: bool | None) -> None:
    assert check(EDIT, f"Get-ClusterResource | {rest}").passed is passed
