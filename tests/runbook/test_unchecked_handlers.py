"""An error handler's write that runs in no case prevents a pass, unless known values rule it out."""

import pytest

import failsim
from tests.support.two_role_checks import EDIT, START, STOP, cluster, shown

UNDO = r"Set-ItemProperty HKLM:\SOFTWARE\App Port 80"
STRICT = "$ErrorActionPreference = 'Stop'"
PROBE = "try { Invoke-WebRequest http://app }"


def check(text):
    """Check a script that starts with a saved edit. `|` separates lines."""
    return failsim.check_procedure("a.ps1", cluster(), text=f"{EDIT}; Start-Sleep 30|{text}".replace("|", "\n"))


def test_stop_restore_start_after_a_failed_start_fails():
    assert check(f"{STRICT}|{STOP}|try {{ {START} }} catch {{|{STOP}|{UNDO}|{START} }}").passed is False


@pytest.mark.parametrize(
    "text",
    [
        f"{STOP}|try {{ {START} }} catch {{|Stop-ClusterResource Typo|{UNDO} }}",
        f"{STOP}|try {{ {START} }} catch {{|{START}|{UNDO} }}",
        f"{PROBE} catch {{|Write-Error failed|{UNDO} }}",
        f"function Undo {{ Write-Error failed|{UNDO} }}|{PROBE} catch {{ Undo }}",
        f"{STOP}|{START} -ea 0|if ((Get-ClusterResource App).State -ne 'Online') {{|Write-Error failed|{UNDO} }}",
    ],
)
def test_a_rollback_that_stops_before_its_write_is_reported(text):
    result = check(f"{STRICT}|{text}")
    assert result.passed is None
    assert "the error handler stops early" in shown(result)


def test_a_batch_rollback_that_stops_before_its_write_is_reported():
    edit, start = r"reg add HKLM\SOFTWARE\App /v Port /t REG_DWORD /f /d", "cluster res App /on /wait"
    change = f"{edit} 8080", "timeout 30", "cluster res App /off /wait", start, "if not errorlevel 1 exit /b 0"
    text = "\n".join((*change, f"{start} || exit /b 2", f"{edit} 80"))
    assert "the error handler stops early" in shown(failsim.check_procedure("a.cmd", cluster(), text=text))


@pytest.mark.parametrize(("comment", "passed"), [("", None), ("# failsim: ignore[not-reached] unused", True)])
def test_a_handler_that_no_failure_enters_prevents_a_pass(comment, passed):
    assert check(f"try {{ {EDIT} -ea Continue }} catch {{|{UNDO} {comment}|}}").passed is passed


@pytest.mark.sampled(one_in=3)
@pytest.mark.parametrize(
    "text",
    [
        f"{PROBE} catch {{|if ($undo) {{ {UNDO} }} }}",
        f"{PROBE} catch {{|if (-not $undo) {{ throw }}|{UNDO} }}",
        f"try {{ {EDIT} }} catch {{|if (-not $undo) {{ exit 1 }}|{UNDO} }}",
        f"function Undo {{ if ($undo) {{|{UNDO} }} }}|{PROBE} catch {{ Undo }}",
        f"{PROBE} catch {{ Write-Error failed }}|if ($undo) {{ {UNDO} }}",
        f"if ($undo) {{ {PROBE} catch {{|{UNDO} }} }}",
        rf"try {{ Get-ItemProperty HKLM:\SOFTWARE\App Port }} catch {{|{UNDO} }}",
    ],
)
def test_a_write_that_known_values_rule_out_does_not(text):
    assert check(f"{STRICT}; $undo = $false|{text}").passed is True


@pytest.mark.long
@pytest.mark.slow
def test_a_pass_that_rests_on_the_limit_of_a_wait_says_so():
    wait = "foreach ($i in 1..200) { if ((Get-ClusterResource App).State -eq 'Online') { break }; Start-Sleep 60 }"
    result = check(f"{STOP}|{START} -Wait 0|{wait}|{UNDO}|Start-Sleep 30")
    assert result.passed is True
    assert "failsim follows a wait for at most 90 min" in shown(result)


@pytest.mark.parametrize(("code", "passed"), [(1460, False), (5038, False), (183, True)])
@pytest.mark.parametrize(
    ("file", "guard"), [("a.cmd", "if %errorlevel%=={} {}"), ("a.ps1", "if ($LASTEXITCODE -eq {}) {{ {} }}")]
)
def test_the_error_code_of_a_failed_start_is_unknown(file, guard, code, passed):
    edit = r"reg add HKLM\SOFTWARE\App /v Port /t REG_DWORD /f /d"
    restart = "cluster.exe res App /off /wait", "cluster.exe res App /on /wait"
    text = "\n".join((f"{edit} 8080", "timeout 30", *restart, guard.format(code, f"{edit} 80")))
    assert failsim.check_procedure(file, cluster(), text=text).passed is passed


FLAG = f"$ok = $true|{PROBE} catch {{ $ok = $false }}"
BACK = f"function Back {{ {UNDO} }}|{FLAG}"
EARLY_ERRORS = {
    "error in a function": f"function Log {{ REPORT }}|{FLAG}|if (-not $ok) {{|Log|{UNDO}|}}",
    "write in a function": f"function Undo {{ {UNDO} }}|{FLAG}|if (-not $ok) {{|REPORT|Undo|}}",
    "else": f"{FLAG}|if ($ok) {{|'done'|}} else {{|REPORT|{UNDO}|}}",
    "after an exit": BACK + "|if ($ok) { exit 0 }; REPORT; Back",
    "exit in else": BACK + "|if (-not $ok) { REPORT }|else { exit 0 }|Back",
    "switch": BACK + "|switch ($ok) {|$true { 'done' }|$false { REPORT; Back } }",
    "switch with break": BACK + "|switch ($ok) {|$true { break }|$false { REPORT; Back } }",
    "default": BACK + "|switch ($ok) {|$true { 'done' }|default { REPORT; Back } }",
    "catch in Main": BACK + "|function Main {|if ($false) { Back }|" + PROBE + " catch { REPORT; Back } }|Main",
    "call in Main": f"function Back {{ REPORT|{UNDO} }}|function Main {{|{FLAG}|if (-not $ok) {{ Back }} }}|Main",
    "caller exits": BACK + "|function Main { Work; exit 0 }|function Work {|if (-not $ok) { REPORT; Back } }|Main",
    "second call": BACK + "|if ($false) { Back; exit }|if (-not $ok) { REPORT; Back }",
}


@pytest.mark.parametrize("text", EARLY_ERRORS.values(), ids=EARLY_ERRORS)
def test_an_error_ends_a_branch_before_its_rollback(text):
    result = check(f"{STRICT}|{text}".replace("REPORT", "Write-Error x"))
    assert (result.passed, [entry.code for entry in result.verdict.unresolved]) == (None, ["unchecked-handler"])
    assert check(f"{STRICT}|{text}".replace("REPORT", "Write-Warning x")).passed is True


OTHER_MODES = {
    "exit in a function": "function Done { exit 0 }|if ($true) {|if (-not $ok) { Write-Error x }|Done }|Back",
    "error and exit in a function": "function Fail { Write-Error x; exit 1 }|if ($ok) { exit 0 }|else { Fail }|Back",
    "rollback is off": f"function Main {{|if ($no) {{ Back }}|{PROBE} catch {{|{STOP}|{START}|"
    "if ($no) { Back } } }|Main",
    "error before the exit": "if ($true) {|if (-not $ok) { Write-Error x }|exit 0 }|Back",
    "exit after the error": "if ($true) {|if ($ok) { exit 0 }|Write-Error x|exit 1 }|Back",
    "default": "switch (1) {|1 { if (-not $ok) { Write-Error x } }|default { Back } }",
}


@pytest.mark.parametrize("text", OTHER_MODES.values(), ids=OTHER_MODES)
def test_an_error_does_not_make_another_mode_a_handler(text):
    assert check(f"{STRICT}|{BACK}|{text}").passed is True


ROLLBACKS = {
    "after an error": ("if ($ok) { exit 0 }; Write-Error x; Back", None),
    "after a warning": ("if ($ok) { exit 0 }; Write-Warning x; Back", True),
    "through another function": ("function Undo { Write-Error x; Back }|if (-not $ok) { Undo }", None),
    "switched off": (f"{PROBE} catch {{|if (-not $undo) {{ throw }}|Back }}", True),
    "never entered": (f"try {{ {EDIT} -ea Continue }} catch {{ Back }}", None),
}


@pytest.mark.quick(one_in=4)
@pytest.mark.parametrize(
    "idle", ["if ($undo) { Back }", "function Unused { Back; Back }", f"{PROBE} catch {{ if ($undo) {{ Back }} }}"]
)
@pytest.mark.parametrize(("text", "passed"), ROLLBACKS.values(), ids=ROLLBACKS)
def test_an_earlier_call_that_never_runs_changes_no_verdict(text, passed, idle):
    assert check(f"{STRICT}; $undo = $false|function Back {{ {UNDO} }}|{idle}|{FLAG}|{text}").passed is passed


@pytest.mark.parametrize(
    ("text", "passed"),
    [
        (EARLY_ERRORS["call in Main"].replace("REPORT", "Write-Error x"), None),
        (f"function Undo {{ if ($undo) {{|{UNDO} }} }}|{PROBE} catch {{ Undo }}", True),
    ],
)
def test_code_from_a_string_changes_no_verdict_on_a_rollback(text, passed):
    assert check(f"{STRICT}; $undo = $false|Invoke-Expression '$x = 1'|{text}").passed is passed


GUARDED = f"function Back {{ if ($script:changed) {{ {UNDO} }} }}"


@pytest.mark.parametrize("definition", [". $PSScriptRoot/lib.ps1", f"{GUARDED}|function Undo {{ Back }}"])
@pytest.mark.parametrize(("report", "passed"), [("Write-Error x", None), ("$changed = $false", True)])
def test_a_harmless_run_of_a_rollback_does_not_hide_its_other_call(tmp_path, definition, report, passed):
    (tmp_path / "lib.ps1").write_text(GUARDED.replace("Back", "Undo"), encoding="utf-8")
    handlers = f"{PROBE} catch {{ Undo; exit 1 }}|$changed = $true|{PROBE} catch {{ {report}; Undo }}"
    text = f"{EDIT}; Start-Sleep 30|{STRICT}|{definition}|$changed = $false|{handlers}"
    (tmp_path / "a.ps1").write_text(text.replace("|", "\n"), encoding="utf-8")
    assert failsim.check_procedure(tmp_path / "a.ps1", cluster()).passed is passed


@pytest.mark.parametrize("calls", ["Step $false|Step $true", "Step $true|Step $false"])
def test_each_run_of_a_handler_can_stop_early(calls):
    step = f"function Step($undo) {{ {PROBE} catch {{|if ($undo) {{ Write-Error x; {UNDO} }} }} }}"
    assert check(f"{STRICT}|{step}|{calls}").passed is None


@pytest.mark.parametrize(("report", "passed"), [("Write-Error x", None), ("Write-Warning x", True)])
def test_the_last_round_of_a_retry_can_stop_early(report, passed):
    attempt = f"try {{ Invoke-WebRequest http://app; break }} catch {{|if ($i -eq 2) {{|{report}|{UNDO} }} }}"
    assert check(f"{STRICT}|foreach ($i in 1, 2) {{|{attempt} }}").passed is passed


@pytest.mark.parametrize("handler", [f"if (-not $undo) {{ throw }}|{UNDO}", f"{START}|if ($undo) {{ {UNDO} }}"])
def test_a_failed_start_does_not_make_a_rollback_that_is_switched_off_a_doubt(handler):
    assert check(f"{STRICT}; $undo = $false|try {{|{STOP}|{START} }} catch {{|{handler} }}").passed is True


def test_a_handler_inside_one_that_is_never_entered_prevents_a_pass():
    assert check(f"try {{ {EDIT} -ea Continue }} catch {{ try {{ {START} }} catch {{ {UNDO} }} }}").passed is None


@pytest.mark.parametrize("test", ["if (-not (Test-Connection B -Quiet))", "cluster.exe res App|if ($LASTEXITCODE)"])
def test_a_check_can_fail_in_the_second_round(test):
    loop = f"$done = $false|foreach ($i in 1, 2) {{|{test} {{|if ($done) {{ BACK }}|exit 1 }}|$done = $true }}"
    result = check(loop.replace("BACK", f"{STOP}|{UNDO}|{START}"))
    assert result.passed is False
    assert "lost (offline-edit)" in shown(result)
    assert check(loop.replace("BACK", f"{UNDO}|Start-Sleep 30")).passed is True


def test_a_failed_start_does_not_make_the_other_branch_a_handler():
    assert check(f"{STRICT}|$mode = 'Apply'|if ($mode -eq 'Apply') {{|{STOP}|{START}|}} else {{|{UNDO}|}}").passed


@pytest.mark.parametrize(("report", "passed", "skipped"), [("Write-Error", None, [UNDO]), ("Write-Warning", True, [])])
def test_an_error_ends_a_called_rollback_script(tmp_path, report, passed, skipped):
    (tmp_path / "undo.ps1").write_text(f"{report} x\n{UNDO}")
    (tmp_path / "a.ps1").write_text(f"{STRICT}\n{EDIT}\n{PROBE} catch {{ & $PSScriptRoot/undo.ps1 }}")
    result = failsim.check_procedure(tmp_path / "a.ps1", cluster())
    assert (result.passed, [entry.text for entry in result.verdict.unresolved]) == (passed, skipped)
