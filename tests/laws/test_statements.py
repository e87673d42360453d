"""A verdict depends on a script's statements, and not on their line numbers.

Joining statements on one line changes no verdict. Neither does dividing a script into steps or called files, whose
line numbers then collide. In the scripts below, `~` separates statements.
"""

import re

import pytest

import failsim
from failsim.judge.state_key import _write_content
from tests.support.builder import nodes
from tests.support.two_role_checks import shown

SHOP = nodes("A", "B", release=2022).checkpoint("Shop", "App", r"SOFTWARE\App", Port=80).key(r"SOFTWARE\Logs", Dir="x")
COMMANDS = {
    "ps1": {
        "EDIT": r"Set-ItemProperty HKLM:\SOFTWARE\App Port 81",
        "UNDO": r"Set-ItemProperty HKLM:\SOFTWARE\App Port 80",
        "SAVED": r"Set-ItemProperty HKLM:\SOFTWARE\App Size 2; Start-Sleep 30",
        "STOP": "Stop-ClusterResource App",
        "START": "Start-ClusterResource App",
        "WAIT": "Start-Sleep 30",
        "MAYBE": r"if (Test-Path C:\flag)",
        "STRICT": "$ErrorActionPreference = 'Stop'",
        "PROBE": "Invoke-WebRequest http://app",
    },
    "cmd": {
        "EDIT": r"reg add HKLM\SOFTWARE\App /v Port /t REG_DWORD /d 81 /f",
        "UNDO": r"reg add HKLM\SOFTWARE\App /v Port /t REG_DWORD /d 80 /f",
        "STOP": "cluster res App /off /wait",
        "START": "cluster res App /on /wait",
        "WAIT": "timeout 30",
        "MAYBE": r"if exist C:\flag",
        "LOGS": r"HKLM\SOFTWARE\Logs /v Dir /f /d",
    },
}
PASS, LOST, UNEVEN = (True, set()), (False, {"offline-edit"}), (False, {"unprotected"})
HANDLER, EMPTY = (None, {"unchecked-handler"}), (None, {"no-elements"})
SET_LOGS = "\nexit /b 0\n:set\n" + r"reg add \\%1\LOGS %2"

SCRIPTS = {
    "remote test": ("ps1", "STRICT~SAVED~Invoke-Command B {~if ($false) {~EDIT~}~}", PASS),
    "status test": ("ps1", "STRICT~SAVED~if (-not $?) {~EDIT~}", PASS),
    "two guards": ("ps1", "MAYBE {~exit 1~}~EDIT~WAIT~if (Test-Path D:) {~exit 1~}~EDIT~WAIT", PASS),
    "idle handler": ("ps1", "SAVED~MAYBE {~exit 1~}~try {~EDIT -ea Continue~} catch {~UNDO~}", HANDLER),
    "handler stops": ("ps1", "STRICT~EDIT~WAIT~try {~PROBE~} catch {~Write-Error x~UNDO~}", HANDLER),
    "handler fails": ("ps1", "STRICT~EDIT~WAIT~try {~PROBE~} catch {~Stop-ClusterResource Typo~UNDO~}", HANDLER),
    "harmless handler": ("ps1", "SAVED~try {~PROBE~} catch {~throw [Exception]::new($_)~}", PASS),
    "null method": ("ps1", "STRICT~SAVED~try {~PROBE~} catch {~$null.Foo()~UNDO~}", HANDLER),
    "piped error": (
        "ps1",
        r"function F($n) {~Invoke-Command $n {~'start'~Set-ItemProperty HKLM:\SOFTWARE\Logs Dir y~}~}~"
        "foreach ($n in 'A', 'B') {~F $n 2>&1 | Write-Host~}",
        PASS,
    ),
    "empty loop": ("ps1", "SAVED~MAYBE {~foreach ($i in @()) {~EDIT~}~}", EMPTY),
    "equal edits": ("ps1", "MAYBE {~EDIT~WAIT~} else {~STOP~EDIT~START~}", LOST),
    "equal safe edits": ("ps1", "MAYBE {~EDIT~WAIT~} else {~EDIT~WAIT~STOP~START~}", PASS),
    "two calls": ("ps1", "function F {~EDIT~}~MAYBE {~F~WAIT~} else {~STOP~F~START~}", LOST),
    "batch equal edits": ("cmd", "MAYBE (~EDIT~WAIT~) else (~STOP~EDIT~START~)", LOST),
    "batch two calls": ("cmd", "MAYBE (~call :e~WAIT~) else (~STOP~call :e~START~)\nexit /b 0\n:e\nEDIT", LOST),
    "data of two calls": ("cmd", "call :set A one~call :set B two" + SET_LOGS, UNEVEN),
    "data of one call": ("cmd", "for %%n in (A B) do (~call :set %%n log-%%n~)" + SET_LOGS, PASS),
    "data of two branches": (
        "cmd",
        r"for %%n in (A B) do if %%n==A (~reg add \\A\LOGS one~) else (~reg add \\B\LOGS two~)",
        UNEVEN,
    ),
}
DIVIDED = {
    "empty loop": ("SAVED", "MAYBE { foreach ($i in @()) { EDIT } }", EMPTY),
    "idle handler": ("SAVED; MAYBE { exit 1 }", "try { EDIT -ea Continue } catch { UNDO }", HANDLER),
    "equal edits": ("~EDIT~WAIT", "MAYBE { UNDO; WAIT; STOP~EDIT~START }", LOST),
    "equal safe edits": ("~EDIT~WAIT", "MAYBE { UNDO; WAIT~EDIT~WAIT }", PASS),
}


def expand(text, shell="ps1"):
    return re.sub("[A-Z]+", lambda word: COMMANDS[shell].get(word[0], word[0]), text).replace("~", "\n")


def summarize(run):
    causes = {write.cause or write.fate for write in run.writes if write.fails}
    return run.passed, causes | {entry.code for entry in run.unresolved}


def check(folder, shell, **files):
    for name, text in files.items():
        (folder / f"{name}.{shell}").write_text(expand(text, shell))
    return summarize(failsim.check_procedure(folder / f"main.{shell}", SHOP.load()).verdict)


def as_steps(*scripts):
    steps = ({"script": expand(script), "on": "A"} for script in scripts)
    return SHOP.steps(*steps, "Move-ClusterGroup Shop").expect(changes="survive")


@pytest.mark.parametrize(("shell", "text", "expected"), SCRIPTS.values(), ids=SCRIPTS)
def test_joining_lines_or_calling_the_script_changes_no_verdict(tmp_path, shell, text, expected):
    joined = text.replace("(~", "(").replace("~)", ")").replace("~", "; " if shell == "ps1" else " & ")
    call = r"& $PSScriptRoot\part.ps1~exit $LASTEXITCODE" if shell == "ps1" else "call part.cmd"
    assert check(tmp_path, shell, main=text) == expected
    assert check(tmp_path, shell, main=joined) == expected
    assert check(tmp_path, shell, main=call, part=text) == expected


@pytest.mark.parametrize(("first", "second", "expected"), DIVIDED.values(), ids=DIVIDED)
def test_dividing_a_script_changes_no_verdict(tmp_path, first, second, expected):
    calls = r"& $PSScriptRoot\first.ps1; & $PSScriptRoot\second.ps1"
    assert summarize(as_steps(f"{first}~{second}").having(cases="all").run()) == expected
    assert summarize(as_steps(first, second).having(cases="all").run()) == expected
    assert check(tmp_path, "ps1", main=calls, first=first, second=second) == expected


HEALTH_CHECKS = {
    "ping": ("ps1", "Test-Connection B -Quiet"),
    "remote block": ("ps1", "Invoke-Command B { 1 } -ea SilentlyContinue"),
    "cluster query": ("ps1", "cluster.exe res App /status | Out-Null; $LASTEXITCODE -eq 0"),
    "nested cmd": ("ps1", r'cmd /c "reg query \\B\HKLM\SOFTWARE\Logs" | Out-Null; $LASTEXITCODE -eq 0'),
    "batch cluster query": ("cmd", "cluster res App /status"),
    "batch remote query": ("cmd", r"reg query \\B\HKLM\SOFTWARE\Logs"),
    "nested PowerShell": ("cmd", 'powershell -Command "if (-not (Test-Connection B -Quiet)) { exit 1 }"'),
}
CHECKED_TWICE = {
    "ps1": (
        "function Test-App { CHECK }~if (-not (Test-App)) { exit 1 }~EDIT~WAIT~if (-not (Test-App)) { BACK }",
        "if (-not $(CHECK)) { exit 1 }; EDIT; WAIT; if (-not $(CHECK)) { BACK }",
    ),
    "cmd": (
        "call :test || exit /b 1~EDIT~WAIT~call :test || (~BACK~)~exit /b 0~:test~CHECK~exit /b %errorlevel%",
        "(CHECK || exit /b 1) & EDIT & WAIT & CHECK || (~BACK~)",
    ),
}


@pytest.mark.parametrize(("shell", "command"), HEALTH_CHECKS.values(), ids=HEALTH_CHECKS)
def test_a_check_that_works_before_a_change_can_fail_after_it(tmp_path, shell, command):
    for template in CHECKED_TWICE[shell]:
        text = template.replace("CHECK", command)
        assert check(tmp_path, shell, main=text.replace("BACK", "STOP~UNDO~START")) == LOST
        assert check(tmp_path, shell, main=text.replace("BACK", "UNDO~WAIT")) == PASS


def test_a_report_lists_equal_commands_on_one_line_once():
    draft = as_steps("SAVED; if ($false) { EDIT; EDIT }")
    for each in draft, draft.having(cases="all"):
        assert len(each.run().to_json()["not_reached"]) == 1


@pytest.mark.parametrize(("text", "count"), [("EDIT; UNDO; EDIT", 3), ("foreach ($i in 1, 2) { EDIT; UNDO }", 2)])
def test_the_state_key_tells_the_statements_of_equal_writes_apart(text, count):
    monitor = as_steps(text).run().monitor
    assert len({_write_content(monitor, record) for record in monitor.records.values()}) == count


@pytest.mark.slow
@pytest.mark.long
def test_lines_that_write_in_only_some_timings_are_named_as_a_range():
    result = failsim.check_procedure("main.ps1", SHOP.load(), text=expand("EDIT~SAVED"), check=True, disturbed=True)
    assert "In some timings, lines 1-2 make no change." in shown(result)
