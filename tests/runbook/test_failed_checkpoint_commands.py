"""The law for the checkpoint commands that `--fix` puts around an edit.

Whichever of them fails, the corrected script exits with an error, and still makes its edits and starts the role.
If none fails, its exit code is that of the original.
"""

import re
from itertools import count

import pytest

import failsim
from failsim.commands.requests import AddCheckpoints, RemoveCheckpoints
from failsim.driver.core.scripting.tracing import fail_request, record_trace
from failsim.explore.runs.rerun import run_scenario
from failsim.scenario.script_protocol import Execute, ScriptEnd
from failsim.scripts.runbook.fix import find_correction
from failsim.scripts.runbook.repair.batch_exits import SET_FLAG, exit_if_failed, may_lose_flag
from failsim.scripts.runbook.repair.checkpoint_routine import FUNCTION, insert_routine
from tests.judge.two_nodes import case

COPY = "copy a b"
OFF, ON = f"cluster res App /offline\n{COPY}", "cluster res App /online"
PORT, SIZE = (rf"reg add HKLM\SOFTWARE\App /v {name} /t REG_DWORD /d 81 /f" for name in ("Port", "Size"))
CHANGE = f"{OFF}\n{PORT}\n{ON}"
CALLER = f"{OFF}\ncall :edit\n{ON}\nexit /b 0\n:edit"
BATCH = {
    "no exit": CHANGE,
    "two edits": f"@echo off\nsetlocal\n{CHANGE}\n{OFF}\n{SIZE}\n{ON}\nendlocal\nexit /b 0",
    "two edits in one stop": f"{OFF}\n{PORT}\npause\n{SIZE}\n{ON}",
    "only a warning": f"{OFF}\n{PORT} || echo Warning\n{ON}",
    "in a block": f"{OFF}\nif 1==1 (\n  {PORT}\n  {ON}\n  exit /b 0\n)\nexit /b 2",
    "in a loop": f"for %%n in (1 2) do (\n{CHANGE.replace('81', '8%%n')}\n)",
    "exit in a loop": f"{CHANGE}\nfor %%n in (1) do exit /b 0",
    "endlocal and exit": f"setlocal\n{CHANGE}\nendlocal & exit /b 0",
    "inline endlocal": f"setlocal\n{CHANGE} & endlocal\nexit /b 0",
    "endlocal before the start": f"setlocal\n{OFF}\n{PORT}\nendlocal\n{ON}",
    "exit above the edit": f"goto main\n:done\nexit /b 0\n:main\n{CHANGE}\ngoto done",
    "label at the end": f"{CHANGE}\ngoto done\n:log\necho Log\n:done",
    "the word exit": f'{CHANGE}\nif not "exit"=="exit /b 0" echo exit /b 0 & @EXIT /B 0\nexit /b 2',
    "restart required": f"{CHANGE}\nexit /b 3010",
    "start on the same line": f"{OFF}\n{PORT} & {ON}",
    "routine": f"{CALLER}\n{PORT}\ngoto :eof",
    "routine with setlocal": f"{CALLER}\nsetlocal\n{PORT}\nexit /b 0",
    "routine without a return": f"{CALLER}\nsetlocal\nsetlocal\n{PORT}",
    "nested routines": f"{CALLER}\nsetlocal\ncall :inner\nendlocal & goto :eof\n:inner\nsetlocal\n{PORT}\nexit /b",
    "routine that ends the shell": f"{CHANGE}\ncall :quit\nexit /b 2\n:quit\nexit 0",
    "falls into a routine": f"call :log\n{CHANGE}\n:log\necho Log\nexit /b 0",
    "another routine": f"{OFF}\n{PORT}\ncall :log || exit /b 2\n{ON}\ngoto :eof\n:log\nsetlocal\n:more\nexit /b 0",
}

STOP, START = "Stop-ClusterGroup G\nCopy-Item a b", "Start-ClusterGroup G"
EDIT = r"Set-ItemProperty HKLM:\SOFTWARE\App Port 81"
STRICT = "$ErrorActionPreference = 'Stop'"
POWERSHELL = {
    "no exit": f"{STOP}\n{EDIT}\n{START}",
    "strict": f"{STRICT}\n{STOP}\n{EDIT}\n{START}\nexit 0",
    "two edits": f"{STOP}\n{EDIT}\n{START}\n{STOP}\n{EDIT.replace('Port', 'Size')}\n{START}\nreturn",
    "caught": f"{STRICT}\n{STOP}\ntry {{ {EDIT} }} catch {{ Write-Host Warning }}\n{START}",
    "function": f"function Edit {{\n{STOP}\n{EDIT}\n{START}\nexit\n}}\nEdit",
    "strict mode": f"Set-StrictMode -Version 2\n{STOP}\n{PORT}\nif ($LASTEXITCODE -ne 0) {{ 'Warning' }}\n{START}",
    "remote": f"{STOP}\nInvoke-Command A {{\nCopy-Item c d\n{EDIT}\n}}\n{START}",
    "restart required": f"{STOP}\n{EDIT}\n{START}\nexit 3010",
    "assignment": f"{STOP}\n$result = {EDIT}\n{START}",
    "named block": f"process {{\n{STOP}\n{EDIT}\n{START}\n}}",
    "named blocks on one line": f"begin {{ $a = 1 }}\nprocess {{\n{STOP}\n{EDIT}\n{START}\n}}\nend {{ $a }}",
    "finally": f"{STOP}\ntry {{ Copy-Item c d }} finally {{\n{EDIT}\n}}\n{START}",
}


def is_checkpoint_command(record):
    action = record.action
    return isinstance(action, Execute) and isinstance(action.command.request, AddCheckpoints | RemoveCheckpoints)


def run(file, text, failing=None):
    """Return the exit code, the trace and the verdict of a run in which the checkpoint command of this index fails."""
    scenario, numbers = failsim.runbook(file, case(), text=text), count()
    with record_trace() as trace, fail_request(lambda each: is_checkpoint_command(each) and next(numbers) == failing):
        verdict = run_scenario(scenario).verdict()
    return next(each.action.status for each in trace if isinstance(each.action, ScriptEnd)), trace, verdict


def count_starts(trace):
    requests = (each.action.command.request for each in trace if isinstance(each.action, Execute))
    return sum(getattr(request, "verb", "") == "online" for request in requests)


def correct(file, text):
    fix = find_correction(f"{text}\n", lambda new: failsim.runbook(file, case(), text=new))
    assert fix.keeps_everything, fix.refusal
    return fix


def check_law(file, text):
    fix = correct(file, text)
    assert not fix.untested
    assert not fix.verdict.not_reached
    code, usual, normal = run(file, fix.text)
    assert code == run(file, text)[0]

    commands = sum(map(is_checkpoint_command, usual))
    assert commands >= 2
    for failing in range(commands):
        code, trace, verdict = run(file, fix.text, failing)
        assert code == 1, (failing, fix.text)
        assert count_starts(trace) == count_starts(usual) > 0
        assert len(verdict.writes) == len(normal.writes)


@pytest.mark.sampled(one_in=6)
@pytest.mark.slow
# `set` clears ERRORLEVEL only in a .cmd file.
@pytest.mark.parametrize("file", ["change.cmd", pytest.param("change.bat", marks=pytest.mark.long)])
@pytest.mark.parametrize("shape", BATCH)
def test_a_batch_file(shape, file):
    check_law(file, BATCH[shape])


@pytest.mark.sampled(one_in=2)
@pytest.mark.slow
@pytest.mark.parametrize("shape", POWERSHELL)
def test_a_powershell_script(shape):
    check_law("change.ps1", POWERSHELL[shape])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("file", "text", "lines"),
    [
        ("change.txt", f"$port = 81\n{STOP}\nEnter-PSSession A\n{EDIT}\nexit\n{START}", ()),
        ("change.cmd", f"cluster res App /removecheckpoints:SOFTWARE\\App\n{CHANGE}", (4,)),
        ("change.ps1", f"{STOP}\n{EDIT}\nif ($?) {{ {START}; exit 0 }}\nexit 2", (3,)),
    ],
)
def test_untested_commands_are_named_and_do_not_prevent_the_start(file, text, lines):
    fix = correct(file, text)
    assert fix.untested == lines
    assert [count_starts(run(file, fix.text, failing)[1]) for failing in (0, 1)] == [1, 1]


@pytest.mark.parametrize("command", ["next.cmd", 'if 1==1 "%~dp0the next.BAT" 1', "call next.cmd", "call next"])
def test_another_batch_file_may_lose_the_flag(command):
    assert may_lose_flag([SET_FLAG, command])
    assert not may_lose_flag([command, SET_FLAG, "copy next.cmd b", "call :log"])


@pytest.mark.slow
@pytest.mark.parametrize("switch", ["$dry", "(-not $apply)", "$options.Dry"])
def test_the_scripts_own_dry_run_keeps_the_checkpoint(switch):
    head = "$dry = $false; $apply = -not $dry; $options = @{ Dry = $dry }"
    text = correct("change.ps1", f"{head}\n{STOP}\n{EDIT} -WhatIf:{switch}\n{START}").text
    _, trace, _ = run("change.ps1", text.replace("$dry = $false", "$dry = $true"))
    assert not any(map(is_checkpoint_command, trace))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("create", "is_fixed"),
    [("New-Item $keys -Force", False), ("foreach ($key in $keys) { New-Item $key -Force }", True)],
)
def test_a_guarded_new_item_still_creates_each_missing_key(create, is_fixed):
    keys = r"$keys = 'HKLM:\SOFTWARE\App', 'HKLM:\SOFTWARE\App\New'"
    fix = find_correction(f"{keys}\n{create}\n{EDIT}", lambda new: failsim.runbook("change.ps1", case(), text=new))
    assert (bool(fix.summary), bool(fix.refusal)) == (is_fixed, not is_fixed)


def test_a_second_fix_keeps_the_code_before_the_function():
    once = insert_routine("begin { $a = 1 }", len("begin { "), FUNCTION, ["cmdlets"])
    assert insert_routine(once, 0, FUNCTION, ["cmdlets"]) == once


@pytest.mark.slow
def test_using_and_param_stay_first():
    head = "using namespace System.IO\nparam($Port)\n"
    assert correct("change.ps1", head + POWERSHELL["no exit"]).text.startswith(head)


@pytest.mark.parametrize("shape", BATCH)
def test_a_second_fix_repeats_no_test(shape):
    once = exit_if_failed(BATCH[shape].replace(COPY, SET_FLAG).replace(PORT, SET_FLAG).split("\n"))
    assert exit_if_failed(once) == once


@pytest.mark.parametrize("ending", ["echo Done & exit ^\n/b 0", "if %CONDITION% exit /b 0"])
def test_an_exit_that_cannot_be_tested_prevents_the_fix(ending):
    assert exit_if_failed([SET_FLAG, *ending.split("\n")]) is None


@pytest.mark.slow
@pytest.mark.parametrize("removed", ["Write-Error .* Continue", r"\$script:checkpointFailed = \$true;"])
def test_a_failure_in_the_function_counts_unless_it_is_reported_and_fails_the_script(removed):
    text = correct("change.ps1", POWERSHELL["no exit"]).text
    silent = re.sub(removed, "", text)
    assert failsim.check_procedure("change.ps1", case(), text=text).passed
    assert not failsim.check_procedure("change.ps1", case(), text=silent).passed


@pytest.mark.slow
def test_a_rollback_at_the_end_of_a_script_is_corrected():
    """The added `exit` changes which answer to the condition is the default."""
    restart = "Stop-ClusterGroup G\n{}\nStart-ClusterGroup G"
    undo = restart.format(EDIT.replace("81", "80"))
    text = f"{EDIT}\n{restart.format('')}\nif (-not (Test-NetConnection app -Port 81).TcpTestSucceeded) {{\n{undo}\n}}"
    assert "-CopyValues 'Port'" in correct("change.ps1", text).text
