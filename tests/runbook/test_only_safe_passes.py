"""Without options, a script passes only if no change is lost or unchecked, and nothing stays offline by accident."""

import pytest

import failsim
from failsim.scripts.runbook import timings
from tests.runbook.small_checks import CLUSTER, check, cluster
from tests.support.two_role_checks import EDIT, START, STOP, shown

SET_MODE = r"Set-ItemProperty HKLM:\SOFTWARE\App Mode fast"
LOSS = f"{STOP}; {EDIT}; {START}"
MOVE = "Move-ClusterGroup G -Node B"


def judge(*lines, **options):
    """The result, and the ids of the findings that decide it."""
    result = check(*lines, **options)
    return result.passed, {each.id for each in result.findings() if each.id != "not-reached" or each.weight != "note"}


def paste(*lines, **options):
    return failsim.check_procedure("a.txt", cluster(), text="\n".join(lines), **options)


# --- every timing


def test_pasted_commands_are_checked_at_every_pace():
    lines = f"{MOVE} -Wait 0", f"Invoke-Command B {{ {EDIT} }}"
    result = paste(*lines, recommend=True)
    document = result.to_json()
    assert (result.passed, document["passed"], "schedules" in document) == (False, False, False)
    assert document["writes"][0]["fate"] in ("lost", "stranded")
    assert "after you have waited" in shown(result)
    assert "Stop-ClusterResource" not in shown(result)
    assert paste(MOVE, lines[1]).passed is True


def test_a_search_at_its_limit_is_inconclusive_and_check_removes_the_limit(monkeypatch):
    monkeypatch.setattr(timings, "DEFAULT_BUDGET", 1)
    result = paste(EDIT, STOP, START)
    assert (result.passed, "add --check" in shown(result), "--at-most" in shown(result)) == (None, True, False)
    assert paste(EDIT, STOP, START, check=True).passed is True


# --- switches and missing arguments


@pytest.mark.parametrize(
    ("parameters", "lines", "arguments"),
    [
        ("[switch]$A", f"if ($A) {{ {STOP} }}; {EDIT}; {START}", "argument -A:"),
        ("[switch]$A", f"{STOP}; if (-not $A) {{ {START} }}; {EDIT}; {START}", "argument -A:"),
        ("[bool]$A = $true", f"if ($A) {{ {SET_MODE} }} else {{ {LOSS} }}", "argument -A:$false"),
        ("[bool]$A = 1", f"if ($A) {{ {SET_MODE} }} else {{ {LOSS} }}", "argument -A:$false"),
        ("[switch]$A, [switch]$B", f"{SET_MODE}; if ($A) {{ {STOP} }}; if ($B) {{ {EDIT} }}; {START}", "-A -B:"),
        ("[switch]$A, [switch]$B", f"{SET_MODE}; if ($A -and $B) {{ {LOSS} }}", "-A -B:"),
    ],
)
def test_a_switch_is_tried_both_ways(parameters, lines, arguments):
    result = check(f"param({parameters})", lines)
    assert (result.passed, arguments in result.reasons[0]) == (False, True)


@pytest.mark.parametrize(("given", "added"), [((), "arguments 2 yes"), (("yes",), "argument yes")])
def test_a_second_batch_argument_is_tried_and_named_as_it_must_be_typed(given, added):
    lines = f'if "%2"=="yes" {OFF}', 'if "%2"=="no" echo online', f"{REG_ADD} 8080", ON
    result = failsim.check_procedure("a.cmd", cluster(), text="\n".join(lines), arguments=given)
    assert (result.passed, f"with the {added}" in result.reasons[0]) == (False, True)


def test_a_line_that_cannot_be_analyzed_with_a_switch_is_a_doubt():
    lines = "param([switch]$A)", "$name = if ($A) { Get-Content name.txt } else { 'App' }", EDIT
    result = check(*lines, "Stop-ClusterResource $name", START)
    assert (result.passed, "with the argument -A: Stop-ClusterResource" in result.reasons[0]) == (None, True)


def test_a_switch_that_writes_the_current_data_is_checked_with_other_data():
    same = r"Set-ItemProperty HKLM:\SOFTWARE\App Port 80"
    assert judge("param([switch]$A)", SET_MODE, f"if ($A) {{ {STOP}; {same}; {START} }}") == (None, {"already-set"})
    assert judge("param([switch]$A)", SET_MODE, f"if ($A) {{ {same} }}") == (True, set())


REG_ADD = r"reg add HKLM\SOFTWARE\App /v Port /t REG_DWORD /f /d"
OFF, ON = "cluster res App /off /wait", "cluster res App /on /wait"


def check_batch(*lines, on=None, **options):
    return failsim.check_procedure("a.cmd", on or cluster(), text="\n".join(lines), **options)


@pytest.mark.parametrize(
    ("lines", "argument"),
    [
        ((f'if "%1"=="/restart" {OFF}', f"{REG_ADD} 8080", ON), "argument /restart:"),
        (("set HOW=%~2", f'if /i "%HOW%"=="cold" {OFF}', f"{REG_ADD} 8080", ON), "argument cold:"),
        ((f"{REG_ADD} 8080", 'if not "%1"=="" (', OFF, f"{REG_ADD} 90", ON, ")"), "argument 2:"),
    ],
)
def test_a_batch_file_is_tried_with_the_arguments_that_it_tests(lines, argument):
    result = check_batch(*lines, arguments=["x"] if "%~2" in lines[0] else [])
    assert (result.passed, argument in result.reasons[0]) == (False, True)


@pytest.mark.parametrize(
    "lines",
    [
        (f"{REG_ADD} 8080", 'if "%1"=="/restart" (', OFF, ON, ")"),
        ("set R=App", 'if not "%1"=="" set R=%1', f"{REG_ADD} 8080", "cluster res %R% /off /wait", ON),
        ('if "%1"=="/?" exit /b 1', f"{REG_ADD} 8080"),
    ],
)
def test_a_safe_batch_file_with_an_optional_argument_passes(lines):
    assert check_batch(*lines).passed is True


def test_a_start_after_a_short_wait_needs_the_stop_time():
    lines = f"{REG_ADD} 8080", "cluster res App /off", ON
    result = check_batch(*lines)
    assert (result.passed, "takes longer to stop" in result.reasons[0]) == (None, True)
    assert check_batch(*lines, on=CLUSTER.cluster(timing={"resource_offline": "5s"}).load()).passed is True
    assert check_batch(lines[0], OFF, ON).passed is True
    assert check_batch(*lines, "if errorlevel 1 exit /b 1").passed is True


@pytest.mark.parametrize(
    ("file", "lines"),
    [
        ("a.ps1", ("param([switch]$A)", f"{STOP}; if (-not $A) {{ {START} }}; {EDIT}; {START}")),
        ("a.cmd", (f'if "%1"=="/restart" {OFF}', f"{REG_ADD} 8080", ON)),
        ("a.txt", (f"{MOVE} -Wait 0", f"Invoke-Command B {{ {EDIT} }}")),
    ],
)
def test_the_scenario_of_a_script_has_the_switch_or_pace_that_loses_a_change(file, lines):
    assert failsim.run(failsim.runbook(file, cluster(), text="\n".join(lines))).passed is False


def test_a_given_switch_is_not_reversed():
    assert check("param([switch]$A)", f"if ($A) {{ {STOP} }}", EDIT, START, arguments=["-A:$false"]).passed is True


def test_safe_switches_leave_no_finding():
    lines = "param([switch]$DryRun, [switch]$Restart)", "if ($DryRun) { return }", EDIT
    assert check(*lines, f"if ($Restart) {{ {STOP}; {START} }}", strict=True).passed is True


@pytest.mark.parametrize(
    "lines",
    [
        ("param($Port)", f"if ($Port) {{ {EDIT} }}"),
        ("param([int]$Port = 0)", "$wanted = $Port -gt 1024", f"if ($wanted) {{ {STOP} }}"),
        ("param([int]$Port = -1)", f"if ($Port -gt 0) {{ {EDIT} }}"),
        ("param($Port = @{})", f"if ($Port.Count) {{ {EDIT} }}"),
        ("param($Port = [string]::Empty)", f"if ($Port) {{ {EDIT} }}"),
        ("param($Port = $true)", f"if (-not $Port) {{ {EDIT} }}"),
        ("param($Port)", "$all = @{}", "if ($Port) { $all.Add('Port', 1) }", f"if ($all.Count) {{ {EDIT} }}"),
        ("param($Port)", "if ($Port) { $go = $true }", f"if ($go) {{ {MOVE} }}"),
        ("param($Port)", "if (-not $PSBoundParameters.ContainsKey('Port')) {", "return }", EDIT),
        ("param($Port)", f"function Set-Port {{ {EDIT} }}", "if ($Port) { Set-Port }"),
        ("param($Port = 'same')", f"switch ($Port) {{ 'new' {{ {EDIT} }} }}"),
        ("param($Port, [switch]$A)", "if ($A) {", f"if ($Port) {{ {EDIT} }} }}"),
        ("param($Port, [switch]$DryRun)", "if ($DryRun) { return }", f"if ($Port) {{ {EDIT} }}"),
    ],
)
def test_a_missing_argument_that_hides_a_change_is_asked_for(lines):
    result = check(lines[0], SET_MODE, *lines[1:])
    assert (result.passed, "'-- -Port VALUE'" in shown(result)) == (None, True)


@pytest.mark.parametrize(
    ("call", "passed"),
    [
        (r".\lib.ps1 -Value $Port", None),
        (r'& "$PSScriptRoot\lib.ps1" @PSBoundParameters', None),
        (r". .\lib.ps1; Set-Port $Port", None),
        (r".\lib.ps1; Write-Host $Port", True),
    ],
)
def test_a_missing_argument_that_is_passed_to_another_file_is_asked_for(tmp_path, call, passed):
    library = "param([Alias('Port')]$Value)", f"function Set-Port($new) {{ if ($new) {{ {LOSS} }} }}", "Set-Port $Value"
    (tmp_path / "lib.ps1").write_text("\n".join(library))
    (tmp_path / "a.ps1").write_text(f"param($Port)\n{SET_MODE}\n{call}")
    result = failsim.check_procedure(tmp_path / "a.ps1", cluster())
    assert (result.passed, "'-- -Port VALUE'" in shown(result)) == (passed, not passed)


@pytest.mark.parametrize(
    "lines",
    [
        ("param($Log)", r"$key = 'HKLM:\SOFTWARE\Logging'", "if ($Log) { Set-ItemProperty $key File $Log }"),
        ("param($Port)", f"if ($Port) {{ {START} }}"),
        ("param($Port)", f"if ($Port) {{ {EDIT} }} # failsim: ignore[not-reached] never passed"),
        ("param($Log)", rf"if ((gp HKLM:\SOFTWARE\App).Port -eq 1) {{ {LOSS} }}"),
        ("param([switch]$A)", "if ($A) {", rf"if ((gp HKLM:\SOFTWARE\App).Port -eq 1) {{ {LOSS} }} }}"),
        ("param([switch]$Undo)", "if ($Undo) {", rf"if ((gp HKLM:\SOFTWARE\App).Port -eq 1) {{ {LOSS} }} }}"),
    ],
)
def test_other_unreached_commands_are_no_doubt(lines):
    assert judge(lines[0], SET_MODE, *lines[1:]) == (True, set())


@pytest.mark.parametrize(
    "lines",
    [
        ("net start App", f"if ($LASTEXITCODE -eq 0) {{ {EDIT} }}"),
        pytest.param(
            (
                f"icm B, A {{ if ($env:COMPUTERNAME -eq 'A') {{ {STOP}; {START} }}",
                f"elseif ((Get-ClusterResource App).State -ne 'Online') {{ {MOVE} }} }}",
            ),
            marks=pytest.mark.slow,
        ),
    ],
)
def test_a_change_that_needs_an_event_that_is_not_simulated_is_a_doubt(lines):
    assert judge(SET_MODE, *lines) == (None, {"not-reached"})


@pytest.mark.parametrize("other_call", ["", r"if ((gp HKLM:\SOFTWARE\App).Port -eq 1) { Undo }"])
def test_a_function_that_an_unused_handler_calls_is_a_doubt(other_call):
    handler = f"try {{ {SET_MODE} -ea 0 }} catch {{ Undo }}"
    assert judge(SET_MODE, f"function Undo {{ {LOSS} }}", other_call, handler) == (None, {"script-error"})


@pytest.mark.parametrize(
    ("lines", "passed"),
    [
        ((EDIT, rf"if ((gp HKLM:\SOFTWARE\App).Port -eq 1) {{ {LOSS} }}"), True),
        (("param($Port)", SET_MODE, f"if ($Port) {{ {EDIT} }}"), None),
        ((EDIT, "if (Test-Path a) { throw 'late' }"), True),
        ((r"if ((gp HKLM:\SOFTWARE\App).Port -eq 80) { throw 'guard' }",), True),
    ],
)
def test_the_scenario_of_a_script_has_its_result(lines, passed):
    scenario = failsim.runbook("a.ps1", cluster(), text="\n".join(lines))
    assert (check(*lines).passed, failsim.run(scenario).passed, failsim.check(scenario).passed) == (passed,) * 3


# --- what stays offline


def build_role(*, depends):
    resources = {"Name": {"type": "Network Name"}, "Web App": {"depends_on": ["Name"]} if depends else {}}
    return {"cluster": {"release": 2019, "nodes": ["A", "B"], "roles": {"Web": {"resources": resources}}}}


IF_FLAG = r"if (Test-Path D:\flag)"
RESTART_NAME = "Stop-ClusterResource Name; Start-ClusterResource Name"


@pytest.mark.parametrize(
    ("file", "text", "passed", "ending"),
    [
        ("a.ps1", RESTART_NAME, False, "Web App stays offline."),
        ("a.cmd", "cluster res Name /off /wait\ncluster res Name /on /wait", False, "Web App stays offline."),
        ("a.ps1", f"{RESTART_NAME}; Start-ClusterGroup Web", True, "."),
        ("a.ps1", f"Stop-ClusterResource 'Web App'; {RESTART_NAME}", True, "; Web App stays offline."),
        ("a.ps1", f"Stop-ClusterResource 'Web App'; Start-ClusterGroup Web; {RESTART_NAME}", False, "stays offline."),
        ("a.ps1", f"Stop-ClusterGroup Web; Start-ClusterGroup Web; {RESTART_NAME}", False, "Web App stays offline."),
        ("a.ps1", f"{RESTART_NAME}; Stop-ClusterResource 'Web App'", True, "; Web App stays offline."),
        ("a.cmd", 'cluster res "Web App" /off /wait', True, "; Web App stays offline."),
        ("a.ps1", "Get-ClusterGroup Web | Stop-ClusterGroup; Start-ClusterResource Name", True, "stays offline."),
        ("a.cmd", "cluster group Web /off /wait", True, "stay offline."),
        ("a.ps1", f"Stop-ClusterGroup Web\n{IF_FLAG} {{ return }}\nStart-ClusterGroup Web", False, "in some cases."),
        ("a.ps1", f"Stop-ClusterGroup Web\n{IF_FLAG} {{ throw 'x' }}\nStart-ClusterGroup Web", True, "."),
        ("a.ps1", f"{IF_FLAG} {{ Stop-ClusterGroup Web }}", True, "stay offline."),
        (
            "a.ps1",
            "Stop-ClusterResource Name # failsim: ignore[left-offline] agreed",
            True,
            "offline; 2 findings suppressed.",
        ),
        ("a.ps1", rf"{RESTART_NAME}; .\Start-Rest.ps1", None, "could not be analyzed."),
    ],
)
def test_only_what_is_stopped_by_name_may_stay_offline(file, text, passed, ending):
    result = failsim.check_procedure(file, build_role(depends=True), text=text)
    assert (result.passed, result.summarize().reason[-len(ending) :]) == (passed, ending)


def test_the_fix_starts_what_stays_offline():
    role = build_role(depends=True)
    start = 'Start-ClusterResource -Name "Web App"'
    assert f"Fix: add {start}" in failsim.check_procedure("a.ps1", role, text=RESTART_NAME).reasons[0]
    assert failsim.check_procedure("a.ps1", role, text=f"{RESTART_NAME}; {start}", strict=True).passed is True
    assert failsim.run(failsim.runbook("a.ps1", role, text=RESTART_NAME)).passed is False


@pytest.mark.parametrize(("last", "is_noted"), [("", True), ("Start-ClusterGroup Web", False)])
def test_unknown_dependencies_get_a_note(last, is_noted):
    result = failsim.check_procedure("a.ps1", build_role(depends=False), text=f"{RESTART_NAME}\n{last}")
    assert (result.passed, "no dependencies are known in the role Web" in shown(result)) == (True, is_noted)


def test_a_stop_outside_the_cluster_gets_a_note():
    assert "line 2 stops the service of App outside the cluster" in shown(check(EDIT, "Restart-Service App"))
    assert "outside the cluster" not in shown(check(EDIT, STOP, START))


# --- unresolved lines

UNKNOWN = r".\Resume-App.ps1"


def test_a_loss_after_an_unresolved_line_is_a_doubt_without_a_fix():
    result = check(STOP, UNKNOWN, EDIT, START, fix=True)
    assert (result.passed, result.fix, "Fix" in shown(result)) == (None, None, False)
    assert "if line 2, which was not analyzed, does not prevent that" in shown(result)
    assert paste("On B:", "Swing the role over here", EDIT).passed is None


@pytest.mark.parametrize("lines", [(STOP, EDIT, UNKNOWN, START), (STOP, r"reg import D:\other.reg", EDIT, START)])
def test_a_loss_that_an_unresolved_line_cannot_prevent_fails(lines):
    assert check(*lines).passed is False


@pytest.mark.parametrize(
    ("lines", "is_listed"), [((UNKNOWN, EDIT), False), ((EDIT, UNKNOWN), True), ((r"reg import D:\a.reg", EDIT), True)]
)
def test_no_edit_is_listed_as_kept_below_a_line_that_could_lose_it(lines, is_listed):
    assert ("kept: Port" in shown(check(*lines))) is is_listed


@pytest.mark.parametrize(("name", "passed"), [("-LiteralPath", True), ("-LP", None)])
def test_an_alias_that_windows_powershell_lacks_is_no_pass(name, passed):
    service = {"checkpoints": [r"SOFTWARE\Web"]}
    cluster = {"release": 2019, "nodes": ["A", "B"], "roles": {"Web": {"resources": {"Service": service}}}}
    document = {"cluster": cluster, "registry": {"all": {r"HKLM\SOFTWARE\Web": {"Port": 80}}}}
    text = rf"Set-ItemProperty {name} HKLM:\SOFTWARE\Web -Name Port -Value 81"
    assert failsim.check_procedure("a.ps1", document, text=text).passed is passed
