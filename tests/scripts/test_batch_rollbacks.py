"""Any change in a batch file may fail. That case counts if the script reacts to the failure."""

import pytest

import failsim
from failsim.commands.arguments import ClusterNames
from failsim.scenario.script_protocol import ScriptEnd
from failsim.scripts.batch.interpreter import BatchInterpreter
from failsim.scripts.batch.unknowns import UNKNOWN
from failsim.scripts.environment import ScriptEnvironment
from tests.scripts.sampling import with_safe_twins
from tests.support import sql_script_runs as scripts_dbatools
from tests.support.builder import nodes
from tests.support.runs import run_once
from tests.support.sql_registry_write import QUERY

CLUSTER = (
    nodes("ALDER", "BIRCH", release=2022)
    .resource("Books", "Ledger", type="Generic Service")
    .checkpoint("Books", "Ledger", r"SOFTWARE\Ledger", Port=80)
    .load()
)
ENVIRONMENT = ScriptEnvironment(ClusterNames(("ALDER",), (), ()), "ALDER")
WORDS = {
    "UNDO": "exit /b 0\n:undo\nHANDLER",
    "LOSE": "STOP\nRESET\nSTART",
    "EDIT": "reg add KEY /v Port /t REG_DWORD /d 8080 /f",
    "RESET": "reg add KEY /v Port /t REG_DWORD /d 80 /f",
    "CHANGE": "reg add KEY /v Mode /d x /f",
    "CMDLET": r"Set-ItemProperty HKLM:\SOFTWARE\Ledger Mode x",
    "STOP": "cluster res Ledger /offline",
    "START": "cluster res Ledger /online",
    "OTHERS": "reg add KEY /v First /d 1 /f\nreg add KEY /v Second /d 1 /f",
    "KEY": r"HKLM\SOFTWARE\Ledger",
}


def check(text, handler="LOSE"):
    """The result and the number of cases, for a script that starts with an edit."""
    text = f"EDIT\n{text}".replace("UNDO", WORDS["UNDO"]).replace("HANDLER", handler)
    for word, command in WORDS.items():
        text = text.replace(word, command)
    verdict = run_once(failsim.runbook("change.cmd", CLUSTER, text=text))
    return verdict.passed, verdict.uncertainty.cases.count


def test_an_unknown_exit_code_can_be_restored():
    restore = "copy a b\nset CODE=%ERRORLEVEL%\nCHANGE\ncmd /c exit %CODE%"
    assert check(restore)[0] is True
    assert check(f"{restore}\nif errorlevel 1 goto undo\nUNDO")[0] is False


HANDLED = {
    "next line": "CHANGE\nif errorlevel 1 goto undo\nUNDO",
    "in a block": "if 1==1 (\nCHANGE\nif errorlevel 1 goto undo\n)\nUNDO",
    "after a block": "if 1==1 (\nCHANGE\n) else (\nSTOP\n)\nif errorlevel 1 goto undo\nUNDO",
    "expanded early": "CHANGE\nif 1==1 (\nreg add KEY /v Other /d y /f\nif %errorlevel% neq 0 goto undo\n)\nUNDO",
    "delayed": "setlocal enabledelayedexpansion\n(\nCHANGE\nif !errorlevel! neq 0 goto undo\n)\nUNDO",
    "same line": "CHANGE & if errorlevel 1 goto undo\nUNDO",
    "after a comment": "CHANGE\nrem check\nif errorlevel 1 goto undo\nUNDO",
    "after echo": "CHANGE\necho check\nif errorlevel 1 goto undo\nUNDO",
    "after a jump": "CHANGE\ngoto check\nSTOP\n:check\nif errorlevel 1 goto undo\nUNDO",
    "success jumps": "CHANGE\nif not errorlevel 1 goto ok\nHANDLER\n:ok",
    "zero jumps": "CHANGE\nif %errorlevel%==0 goto ok\nHANDLER\n:ok",
    "and jumps": "CHANGE && goto ok\nHANDLER\n:ok",
    "and exits": "CHANGE && exit /b 0\nHANDLER",
    "and jumps in a line": "(CHANGE && exit /b 0) & call :undo\nUNDO",
    "else": "CHANGE\nif %errorlevel% equ 0 (\necho ok\n) else (\nHANDLER\n)",
    "equals 1": "CHANGE\nif %errorlevel%==1 goto undo\nUNDO",
    "saved": "CHANGE\nset RC=%errorlevel%\nif not %RC%==0 goto undo\nUNDO",
    "failure flag": "CHANGE || set BAD=1\nif defined BAD goto undo\nUNDO",
    "success flag": 'set OK=0\nCHANGE && set OK=1\nif "%OK%"=="1" exit /b 0\nHANDLER',
    "caller tests": "call :edit\nif errorlevel 1 goto undo\nexit /b 0\n:edit\nCHANGE\nexit /b\n:undo\nHANDLER",
    "caller chains": "call :edit || goto undo\nexit /b 0\n:edit\nCHANGE || exit /b 1\nexit /b 0\n:undo\nHANDLER",
    "routine tests": "CHANGE\ncall :check %errorlevel%\nexit /b 0\n:check\nif %1 neq 0 goto undo\nUNDO",
    "two jumps": "CHANGE || goto fail\nexit /b 0\n:fail\ncall :undo\nUNDO",
    "loop": "for %%n in (a b) do reg add KEY /v %%n /d 1 /f || goto undo\nUNDO",
    "retries": "for /l %%n in (1,1,5) do CHANGE && exit /b 0\nHANDLER",
    "second failure": "CHANGE || reg add KEY /v Other /d y /f || goto undo\nUNDO",
    "child shell": 'cmd /c "CHANGE"\nif errorlevel 1 goto undo\nUNDO',
    "full path": r"C:\Windows\System32\CHANGE || goto undo" "\nUNDO",
    "service": "net stop Ledger || goto undo\nSTART\nUNDO",
    "code of net": "net stop Ledger\nif %errorlevel%==2 goto undo\nSTART\nUNDO",
    "code of sc": "sc stop Ledger\nif %errorlevel%==1051 goto undo\nSTART\nUNDO",
    "code of cluster": "STOP\nif errorlevel 2 goto undo\nSTART\nUNDO",
    "powershell": 'powershell -c "CMDLET"\nif errorlevel 1 goto undo\nUNDO',
    "powershell catches": 'powershell -c "try { CMDLET -ErrorAction Stop } catch { exit 1 }" || goto undo\nUNDO',
    "program in powershell": 'powershell -c "CHANGE" || goto undo\nUNDO',
    "read back": 'CHANGE\nreg query KEY /v Mode | find "x" || goto undo\nUNDO',
    "read in a loop": "CHANGE\nfor /f \"tokens=3\" %%a in ('reg query KEY /v Mode') do if %%a==x exit /b\nHANDLER",
    "error message": 'CHANGE 2>&1 | find "ERROR" && goto undo\nUNDO',
    "next round": "for %%n in (a b) do (\nif errorlevel 1 goto undo\nreg add KEY /v %%n /d 1 /f\n)\nUNDO",
    "computed label": "CHANGE\ngoto code%errorlevel%\n:code0\nexit /b 0\n:code1\nHANDLER",
    "second counter": "set BAD=0\nCHANGE || set /a TRIES=1, BAD=1\nif %BAD%==1 goto undo\nUNDO",
    "flag with a sign": "CHANGE || set $bad=1\nif defined $bad goto undo\nUNDO",
    "success with a restart": "CHANGE && exit /b 3010\nHANDLER",
}


@pytest.mark.parametrize(("form", "is_safe"), with_safe_twins(HANDLED))
def test_a_failure_reaches_the_handler(form, is_safe):
    assert check(HANDLED[form], "RESET" if is_safe else "LOSE")[0] is is_safe


@pytest.mark.sampled(one_in=4)
@pytest.mark.parametrize(
    "text",
    [
        "set MODE=x\nCHANGE || echo failed\nif %MODE%==x (STOP & START)",
        "CHANGE\nif errorlevel 1 (START & cmd /c exit 1) else (START & cmd /c exit 0)",
        "CHANGE && STOP && START",
        "CHANGE || exit /b 1\nSTOP || exit /b 1\nSTART",
        "STOP\nif errorlevel 1 exit /b 1\nSTART",
        "STOP\nif %errorlevel% neq 0 goto fail\nSTART\nexit /b 0\n:fail\necho failed",
        "STOP && goto next\nexit /b 1\n:next\nSTART",
        "CHANGE\nif errorlevel 1 (echo failed) else (STOP & START)",
    ],
)
def test_a_handler_that_makes_no_change_is_checked_and_passes(text):
    passed, cases = check(text)
    assert passed is True
    assert cases > 1


@pytest.mark.parametrize(
    "text",
    [
        "OTHERS\nCHANGE || RESET",
        "ipconfig\n(\nOTHERS\nCHANGE\n)\nif errorlevel 1 RESET",
        "call :others\ncall :edit\nif errorlevel 1 RESET\nexit /b\n:others\nOTHERS\nexit /b\n:edit\nCHANGE",
    ],
)
def test_only_a_change_whose_exit_code_is_read_fails(text):
    assert check(text, "RESET") == (True, 2)


@pytest.mark.slow
def test_percent_errorlevel_in_a_block_is_that_of_the_command_before_the_block():
    # Only the failure of the first edit runs the handler, which then sets the value that is already there.
    # The third case is the failure of the second edit, which the stale test misses.
    assert check("if 1==1 (\nCHANGE\nif %errorlevel% neq 0 goto undo\n)\nUNDO") == (True, 3)


def test_changes_with_one_handler_fail_one_at_a_time():
    changes = "".join(f"reg add KEY /v Name{number} /d 1 /f || set BAD=1\n" for number in range(6))
    assert check(f"{changes}if defined BAD RESET") == (True, 7)


def test_an_endless_retry_ends():
    assert check(":again\nCHANGE || goto again\nSTOP\nSTART")[0] is True


def test_a_rollback_may_find_nothing_to_undo():
    assert check("CHANGE || reg delete KEY /v Mode /f") == (True, 2)


def test_only_the_change_that_is_read_back_fails():
    assert check('OTHERS\nCHANGE\nreg query "KEY" /v mode || RESET') == (True, 2)


def test_a_rollback_in_powershell_may_find_nothing_to_undo():
    assert check('CHANGE || powershell -c "Remove-ItemProperty HKLM:\\SOFTWARE\\Ledger Mode"') == (True, 2)


def test_powershell_exits_with_the_result_of_its_last_command():
    assert check('powershell -c "CMDLET; Write-Host done" || goto undo\nUNDO')[0] is True


@pytest.mark.parametrize(
    "script", ["if (READ) { exit 1 }", "while (READ) { }", "do { } while (READ)", "$old = (READ).Old"]
)
def test_a_failed_read_in_a_condition_or_expression_leaves_exit_code_0(script):
    script = script.replace("READ", r"Get-ItemProperty HKLM:\SOFTWARE\Ledger Old -ErrorAction SilentlyContinue")
    assert check(f'powershell -c "{script}" || exit /b\nLOSE')[0] is False


def test_a_failure_of_sqlcmd_reaches_the_handler():
    text = rf'sqlcmd -b -S VS\PAY -Q "{QUERY}"'
    assert scripts_dbatools.run(text, "a.cmd").passed is True
    undo = rf'reg add "\\B\{scripts_dbatools.KEY.replace(":", "")}" /v NumErrorLogs /t REG_DWORD /d 6 /f'
    assert scripts_dbatools.run(f"{text} || {undo}", "a.cmd").passed is False


def test_a_failure_in_powershell_keeps_its_earlier_effects():
    text = 'powershell -c "Stop-ClusterResource Ledger; Suspend-ClusterNode BIRCH" || RESET\nSTART'
    assert check(text)[0] is False  # the second cmdlet fails, and the resource is offline for the rollback


@pytest.mark.parametrize(
    "text",
    [
        "CHANGE\nif errorlevel 2 goto undo",
        "net stop Ledger\nif %errorlevel%==1 goto undo\nSTART",
        "sc stop Ledger\nif %errorlevel%==1062 goto undo\nSTART",
    ],
)
def test_a_failure_has_only_the_exit_codes_of_its_program(text):
    assert check(f"{text}\nUNDO") == (True, 2)


@pytest.mark.parametrize("command", ["CHANGE >bad*name", "(CHANGE) >bad*name", "echo text >bad*name"])
def test_a_failed_redirection_is_a_failure_even_after_echo(command):
    assert check(f"echo first\n{command} || goto undo\nUNDO")[0] is False
    assert check(f"echo first\n{command} && goto undo\nUNDO")[0] is not False


@pytest.mark.parametrize("assignment", ["set /a X=1,Y=2", 'set /a "X+=1, Y+=2"', "set /a X=Y=2", "set/a Y=2"])
def test_a_skipped_calculation_makes_each_of_its_variables_unknown(assignment):
    shell = BatchInterpreter("set X=0\nset Y=0\nset Z=0\nif exist flag " + assignment, ENVIRONMENT)
    while not isinstance(shell.resume(None), ScriptEnd):  # without a case, the condition gets no answer
        pass
    assert UNKNOWN.fullmatch(shell.look("Y"))
    assert shell.look("Z") == "0"
