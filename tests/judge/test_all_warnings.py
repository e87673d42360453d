"""Every result has the same list of warnings, and fails on them if it is strict."""

from functools import partial

import pytest

import failsim
from tests.judge.two_nodes import FREE, KEY, case
from tests.support.runs import run_once

CLUSTER = r"""cluster:
  release: 2022
  nodes: [N1, N2]
  quorum: {model: NodeAndFileShareMajority, witness: '\\FILES\Witness'}
  groups:
    Shop: {resources: {Till: {possible_owners: [N1], checkpoints: ['SOFTWARE\Shop']}}}
    Mail: {resources: {Relay: {}}}
registry: {all: {HKLM\SOFTWARE\Shop: {Timeout: 80}}}
"""
MOVE = "Move-ClusterGroup Shop -Node N2"
EDIT = r"reg add HKLM\SOFTWARE\Shop /t REG_DWORD /d 1 /f /v"
DELETE = r"reg delete HKLM\SOFTWARE\Shop /f /v Missing"
REMOTE = "steps: [{fault: crash, node: N2}, {script: 'Invoke-Command -ComputerName N2 { Get-Date }'%s}]"
DOWN = "steps: [{do: Stop-ClusterGroup Shop}]\nexpect: {roles: {Shop: {%s}}}"
COMMANDS = {"run": failsim.run, "check": partial(failsim.check, jobs=1), "sweep": partial(failsim.sweep, seeds=2)}

CASES = {
    "rejected": (f"steps: [do: {MOVE}]", ["rejected"]),
    "must fail": (f"steps: [{{do: {MOVE}, fails: true}}]", []),
    "in a script": (f"steps: [script: '{MOVE}; Get-ClusterGroup']", ["rejected"]),
    "handled": (f"steps: [script: 'try {{ {MOVE} -ErrorAction Stop }} catch {{ Write-Host no }}']", []),
    "failed query": ("steps: [script: 'Get-ClusterGroup Nope; Write-Host done']", ["rejected"]),
    "tested query": ("steps: [script: 'Get-ClusterGroup Nope; if (-not $?) { Write-Host no }']", []),
    "silenced query": ("steps: [script: 'Get-ClusterGroup Nope -EA Ignore; Get-ClusterGroup Nope 2>$null']", []),
    "no connection": (REMOTE % "", ["rejected"]),
    "must not connect": (REMOTE % ", fails: true", []),
    "rejected write": (f"steps: [do: {DELETE}]", ["rejected"]),
    "expected fate": (f"steps: [{{do: {DELETE}, as: edit}}]\nexpect: {{writes: {{edit: rejected}}}}", []),
    "throws": ("steps: [script: \"if (Get-ClusterGroup Shop) { throw 'no' }\"]", ["script-error"]),
    "typo": (f"steps: [do: {EDIT} Timeuot]", ["likely-typo"]),
    "loss": (f"steps: [{{do: {EDIT} Timeout, on: N2, as: edit}}]", ["unchecked-loss"]),
    "stopped by a step": (DOWN % "node: N1, max_failovers: 0", []),
    "left down": ("steps: [{fault: crash, node: N1}]", ["unchecked-outage"]),
    "expected down": (DOWN % "max_failovers: 0, online: false", []),
    "expected offline": (DOWN % "max_failovers: 0, state: Offline", []),
    "up again": ("steps: [{fault: fail, resource: Till}]\nexpect: {roles: {all: {max_failovers: 0}}}", []),
    "no effect": ("steps: [{fault: crash, node: N2}, wait: 1min, {fault: crash, node: N2}]", ["ineffective-fault"]),
    "accepted": (f"steps: [do: {MOVE}]\naccept_warnings: [rejected]", []),
}


def list_codes(result):
    return [note.code for note in result.all_warnings]


@pytest.mark.slow
@pytest.mark.parametrize("command", COMMANDS)
@pytest.mark.parametrize("case", CASES)
def test_each_command_has_the_same_warnings(case, command):
    text, codes = CASES[case]
    result = COMMANDS[command](failsim.loads(CLUSTER + text))
    strict = result.as_strict()

    assert list_codes(result) == [note["code"] for note in result.to_json().get("all_warnings", ())] == codes
    passed = None if case in ("typo", "no effect") else not codes
    assert (result.passed, strict.passed, strict.to_json()["passed"]) == (passed, not codes, not codes)
    assert len(strict.reasons) == len(strict.as_strict().reasons) == len(codes)


@pytest.mark.slow
def test_a_search_finds_a_rejection_that_the_default_timing_lacks():
    steps = (
        "steps: [{at: {between: [5s, 2min]}, do: Move-ClusterGroup Mail -Node N2}, {at: 30s, fault: crash, node: N2}]"
    )
    scenario = failsim.loads(CLUSTER + steps)
    assert list_codes(run_once(scenario)) == []
    for result in failsim.check(scenario), failsim.sweep(scenario, seeds=5), failsim.loss_map(scenario, "step/1/1"):
        assert set(list_codes(result)) == {"rejected"}
        assert result.as_strict().passed is False


@pytest.mark.parametrize("command", ["run", "check"])
@pytest.mark.parametrize("cases", ["", "cases: all"])
def test_a_script_that_always_throws_does_not_pass(command, cases):
    script = "if (Get-ClusterGroup Shop) { throw 'Shop did not move' }"
    text = f'steps: [script: "{script}"]\nexpect: {{changes: survive}}\n{cases}'
    result = COMMANDS[command](failsim.loads(CLUSTER + text))
    assert result.passed is False
    assert "Shop did not move" in result.all_warnings[0].text


def test_an_injected_command_is_not_called_a_step():
    (warning,) = failsim.check(failsim.loads(f"{CLUSTER}steps: [wait: 1s]\nmay: [do: {MOVE}]")).all_warnings
    assert warning.message.startswith(f"the injected command '{MOVE}' failed")
    assert "step" not in warning.text


def test_a_guard_that_stops_only_some_cases_is_no_warning():
    script = f"if ((Read-Host) -ne ''y'') {{ throw ''no'' }}; {EDIT} Timeout"
    result = run_once(failsim.loads(f"{CLUSTER}steps: [script: '{script}']\nexpect: {{changes: survive}}\ncases: all"))
    assert (result.passed, result.all_warnings) == (True, ())


@pytest.mark.parametrize("script", ["Write-Error 'wrong owner'", "Write-Error 'wrong owner'; exit 2"])
def test_a_script_error_shows_the_last_message(script):
    (warning,) = run_once(failsim.loads(f'{CLUSTER}steps: [script: "Get-ClusterGroup; {script}"]')).all_warnings
    assert "wrong owner" in warning.text


def test_a_typo_is_listed_among_many_changes_of_one_command():
    values = {f"Name{letter * 3}": 1 for letter in "abcdefghijklmnopqrstuvwxyz"}
    registry = {"all": {KEY: values | {"Timeout": 1}, FREE: values | {"Timeuot": 2}}}
    verdict = run_once(case(f"reg copy {FREE} {KEY} /f", registry=registry))
    assert [write.value for write in verdict.listed_writes if write.doubt] == ["Timeuot"]
