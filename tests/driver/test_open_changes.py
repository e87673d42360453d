"""Without `cases: all`, a skipped write is unresolved only if the script could have noticed a failure."""

import pytest

from tests.support.runs import run_once

REG, KEY = r"HKLM\SOFTWARE\R", r"HKLM:\SOFTWARE\R"
SET, ADD, OTHER = f"Set-ItemProperty {KEY} Port 81", f"reg add {REG} /v Port /d 81 /f", f"reg add {REG} /v X /d 1 /f"


def run(shell, script):
    groups = {"G": {"resources": {"R": {"checkpoints": [r"SOFTWARE\R"]}}}}
    return run_once(
        {
            "cluster": {"release": 2022, "nodes": ["A", "B"], "groups": groups},
            "registry": {"all": {REG: {"Port": 80, "Mode": 1}}},
            "steps": [{"at": "10s", "on": "A", "shell": shell, "script": script}],
            "expect": {"changes": "survive"},
        }
    )


@pytest.mark.parametrize(
    ("before", "test", "passed"),
    [
        (SET, "-not $?", None),
        (f"{SET} -ErrorVariable e", "$e", None),
        (f"$out = {ADD}", "-not $out", None),
        (f"{ADD}; Get-ClusterGroup G", "$LASTEXITCODE", None),
        (SET, f"(Get-ItemProperty {KEY}).Port -ne 81", None),
        (SET, f"Get-Item {KEY} | Where-Object {{ $_.GetValue('Port') -ne 81 }}", None),
        (SET, "-not (New-PSSession B)", None),
        (SET, "-not (Test-Connection B -Quiet)", None),
        ("Move-ClusterGroup G -Node B", "(Get-ClusterGroup G).OwnerNode.Name -ne 'B'", None),
        (SET, f"(Get-ItemProperty {KEY}).Mode -ne 1", True),
        (SET, f"-not (Test-Path {KEY})", True),
        (f"{ADD}; reg query {REG} /v Mode", "$LASTEXITCODE", True),
        (f"{SET} # catch up with the errorlevel", "$false", True),
        (rf"Stop-ClusterResource R; Start-ClusterResource R; New-Item {KEY}\Sub", "$false", True),
    ],
)
def test_powershell(before, test, passed):
    assert run("powershell", f"{before}\nif ({test}) {{ {OTHER} }}").passed is passed


@pytest.mark.parametrize(
    ("guard", "passed"),
    [
        ("if errorlevel 1", None),
        (r"echo 81 > D:\port.txt ||", None),
        (f"reg query {REG} /v Port ||", None),
        (rf"reg query \\B\{REG} /v Mode ||", None),
        (f"reg query {REG} /v Mode ||", True),
    ],
)
def test_batch(guard, passed):
    assert run("cmd", f"{ADD}\n{guard} {OTHER}").passed is passed


def test_a_pass_says_that_a_logged_failure_was_not_checked():
    result = run("cmd", "cluster group G /move:B /wait || echo failed\n" + ADD.replace(REG, rf"\\B\{REG}"))
    assert result.passed is True
    assert sum("the error handling is not checked" in entry.why for entry in result.assumptions) == 1
