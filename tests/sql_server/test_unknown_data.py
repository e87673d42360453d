"""Results and fixes that depend on registry data which may differ on the real cluster."""

import pytest

import failsim
from failsim.scripts.runbook.fix import find_correction
from tests.support.clusters import SQL_INSTANCE
from tests.support.runs import run_once

CLUSTER = SQL_INSTANCE.load()
ROOT = r"HKLM:\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.PAY\MSSQLServer"
ADDRESS = rf"{ROOT}\SuperSocketNetLib\Tcp\IP7"


def run(text, cluster=CLUSTER):
    return run_once(failsim.runbook("a.ps1", cluster, text=text))


def fix(file, text, on=None):
    return find_correction(text, lambda each: failsim.runbook(file, CLUSTER, text=each, on=on))


@pytest.mark.slow
def test_fix_does_not_part_an_edit_from_its_lookup():
    text = f"$k = '{ROOT}'\n$n = (Get-ItemProperty $k).AuditLevel\nSet-ItemProperty $k NumErrorLogs ($n + 9)\n"
    found = fix("a.ps1", text, "OAK2")
    assert found.text == text
    assert "registry, which may differ" in found.refusal
    assert fix("a.ps1", f"$k = '{ROOT}'\nif (Test-Path $k) {{ Set-ItemProperty $k NumErrorLogs 9 }}\n", "OAK2").summary


@pytest.mark.parametrize(("numbers", "lines"), [([5], []), ([3, 5], [2]), ([3, 4], [])])
def test_startup_parameter_after_a_gap_is_inconclusive(numbers, lines):
    verdict = run("".join(f"Set-ItemProperty '{ROOT}\\Parameters' SQLArg{at} '-T122{at}'\n" for at in numbers))
    assert [each.location.line for each in verdict.unresolved] == lines
    assert verdict.passed is (None if lines else True)


@pytest.mark.parametrize(
    ("key", "text", "passed"),
    [
        (ADDRESS, "if (Test-Path $k) { Set-ItemProperty $k TcpPort '1500' }", True),
        (ADDRESS, "if (-not (Test-Path $k)) { return }\nSet-ItemProperty $k TcpPort '1500'", True),
        (ADDRESS, "if (Test-Path $k) { Set-ItemProperty $k Enabled 1 } else { New-Item $k }", True),
        (ROOT.replace("15", "16"), "if (Test-Path $k) { Set-ItemProperty $k LoginMode 2 }", None),
    ],
)
def test_a_key_that_the_example_lacks_may_exist_below_an_instance(key, text, passed):
    assert run(f"$k = '{key}'\n{text}").passed is passed
