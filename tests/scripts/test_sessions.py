"""Each PSSession keeps its own variables between script blocks (about_PSSessions)."""

import pytest

import failsim
from tests.support.license_server import CLUSTER
from tests.support.runs import run_once

SET = r"Set-ItemProperty HKLM:\SOFTWARE\Kestrel\License Seats"
OPEN = "$s = New-PSSession LIC1; $t = New-PSSession LIC1\n"


def build_scenario(text, **how):
    return failsim.runbook("change.ps1", CLUSTER.load(), text=OPEN + text.replace("SET", SET), **how)


@pytest.mark.sampled(one_in=2)
@pytest.mark.parametrize(
    ("text", "seats"),
    [
        ("icm -Session $s { $n = 7 }; icm -Session $s { SET (1 + $n) }", 8),
        ("icm $s { $n = 7 }; icm $s { SET (1 + $n) }", 8),
        ("icm -Session $s { $n = 7 }; icm -Session $t { SET (1 + $n) }", 1),
        ("icm LIC1 { $n = 7 }; icm LIC1 { SET (1 + $n) }", 1),
        ("icm $s { $env:N = 7 }; icm $t { $env:N = 2 }; icm $s { SET (1 + $env:N) }", 8),
        ("icm $s { function seats { 9 } }; icm $s { SET (seats) }", 9),
        ("foreach ($n in 3, 4) { icm $s { SET $using:n } }", 4),
        ("icm $s { param($n) } -ArgumentList 3; icm $s { param($n = 5) SET $n }", 5),
    ],
)
def test_variables_visible_to_a_remote_block(text, seats):
    verdict = run_once(build_scenario(text))
    assert not verdict.passed_over
    assert verdict.to_json()["registry"]["LIC2"][r"HKLM\SOFTWARE\Kestrel\License"]["Seats"] == seats


@pytest.mark.slow
def test_each_schedule_has_the_variables_of_its_own_session():
    text = """icm $s { $n = 0 }
icm $s { Get-ClusterGroup; SET 1; $n++ }
icm $s { if ($n -eq 1) { Stop-ClusterResource 'License Server' } }
icm $s { SET 2 }
Start-ClusterResource 'License Server'
"""
    checked = failsim.check(build_scenario(text, pace="0s-1min"))
    assert checked.schedules > 1
    assert checked.writes["line 5 on LIC1"].always == "lost"


@pytest.mark.parametrize(("waits", "passed"), [("Wait-Job $job", True), ("Start-Sleep 1", None)])
def test_check_is_inconclusive_for_a_job_that_is_not_awaited(waits, passed):
    text = f"$job = icm $s {{ SET 7 }} -AsJob\n{waits}\nMove-ClusterGroup 'License Role' -Node LIC2"
    assert failsim.check(build_scenario(text, pace="1s-1min")).passed is passed
