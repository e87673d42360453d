"""A run does not end while its steps make progress."""

import random

import pytest

from tests.smoke.tables import cluster, scenario, write_files
from tests.support.runs import run_once

EXPECT = "expect: {roles: {App: {online: true}}}"
MINUTE = 60_000_000

SCRIPTS = {
    "sleep.ps1": "Start-Sleep 7200",
    "poll.ps1": "while ((Get-ClusterNode B).State -ne 'Up') { Start-Sleep 600 }",
}
LONG_STEPS = {
    "repetitions that overrun": "{fault: reboot, node: B, repeat: 3, every: 1min}",
    "a step after one that ends in overtime": "{fault: reboot, node: B}, {at: +2min, do: Start-ClusterGroup App}",
    "the same long script twice": "{script: sleep.ps1, on: A}, {script: sleep.ps1, on: A}",
    "a repeated long script": "{script: sleep.ps1, on: A, repeat: 3, every: 1s}",
    "a poll for a repair": "{fault: crash, node: B, for: 4h}, {at: +1min, script: poll.ps1, on: A}",
}


@pytest.fixture(autouse=True)
def scripts(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    write_files(SCRIPTS)


def run(steps, until=None):
    text = f"steps: [{steps}]\n{EXPECT}\n" + (f"until: {until}" if until else "")
    write_files({"scenario.yaml": scenario(text, cluster(timing={"node_boot": "70min"}))})
    return run_once("scenario.yaml")


@pytest.mark.slow
@pytest.mark.parametrize("steps", LONG_STEPS.values(), ids=LONG_STEPS.keys())
def test_long_steps_complete(steps):
    result = run(steps)
    assert result.passed is True, result.reasons


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(4))
def test_steps_that_complete_before_a_distant_end_also_complete_without_one(seed):
    steps = ", ".join(random.Random(seed).choices(list(LONG_STEPS.values()), k=3))
    assert run(steps).history[-1].unfinished == run(steps, until="10d").history[-1].unfinished == ()


@pytest.mark.slow
def test_an_endless_poll_still_ends_the_run():
    end = run("{fault: crash, node: B}, {at: +1min, script: poll.ps1, on: A, repeat: 2, every: 1s}").history[-1]
    assert end.unfinished
    assert end.at < 300 * MINUTE
