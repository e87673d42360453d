"""A script's undo mode is found, and checked after the change."""

import pytest

import failsim
from failsim.scripts.runbook import undo
from tests.runbook.small_checks import CLUSTER, check, cluster
from tests.support.two_role_checks import EDIT, START, STOP, UNDO, WITHOUT_OLD_DATA, shown

KEY = r"HKLM:\SOFTWARE\App"
SET = r"reg add HKLM\SOFTWARE\App /v Port /t REG_DWORD /f /d"
OFF, ON = "cluster res App /off /wait", "cluster res App /on /wait"
BRANCHES = "{ BACK } else { CHANGE }"
SWITCH = "param([switch]$Rollback)"
LABELS = "CHANGE\ngoto :eof\n:back\nBACK"
SETS = (
    "param([Parameter(ParameterSetName='a', Mandatory)][int]$Port, [Parameter(ParameterSetName='b')][switch]$Undo)\n"
    "if ($PSCmdlet.ParameterSetName -eq 'b') "
)
VALID_SET = "param([ValidateSet('Apply', 'Revert')][string]$Mode = 'Apply', $Node)\n"


def check_template(template, *, is_safe, **options):
    if template.startswith("@"):
        back = f"{SET} 80\n{OFF}\n{ON}" if is_safe else f"{OFF}\n{SET} 80\n{ON}"
        text = template.replace("CHANGE", f"{SET} 8080").replace("BACK", back)
        return failsim.check_procedure("a.cmd", cluster(), text=text, **options)
    back = f"\n{UNDO}\n{STOP}\n{START}\n" if is_safe else f"\n{STOP}\n{UNDO}\n{START}\n"
    return check(template.replace("CHANGE", EDIT).replace("BACK", back), **options)


def list_findings(result):
    return [(finding.location.line, finding.id) for finding in result.findings()]


@pytest.mark.sampled(one_in=4)
@pytest.mark.parametrize(
    ("template", "arguments", "name"),
    [
        (f"{SWITCH}\nif ($Rollback) {BRANCHES}", "", "-Rollback"),
        (f"{SWITCH}\nif ($Rollback) {BRANCHES}", "-Roll:$false", "-Rollback"),
        (f"param([bool]$Undo = $false)\nif ($Undo) {BRANCHES}", "-Undo 0", "-Undo:$true"),
        (f"param([Alias('Undo')][switch]$U)\nif ($U.IsPresent) {BRANCHES}", "", "-U"),
        (f"param([Parameter(Mandatory)]$Id, [switch]$Revert)\nif ($Revert -and $Id -eq 7) {BRANCHES}", "7", "-Revert"),
        (SETS + BRANCHES, "-Port 8080 -Verbose", "-Undo"),
        (f"{VALID_SET}if ($Mode -ne 'Apply') {BRANCHES}", "", "-Mode Revert"),
        (f"{VALID_SET}if ($Mode -ne 'Apply' -and $Node -eq 'A') {BRANCHES}", "Apply A", "-Mode Revert"),
        ("param($Do)\nswitch ($Do.ToLower()) { apply { CHANGE } backout { BACK } }", "-Do apply", "-Do backout"),
        (f"param($Mode)\n$m = $Mode\nif ($m -in 'undo', 'rollback') {BRANCHES}", "", "-Mode undo"),
        (f"param($Mode)\nif ($Mode -match '^(restore|undo)$') {BRANCHES}", "", "-Mode restore"),
        ("param($M = 'set')\nfunction F($x) { switch ($x) { set { CHANGE } undo { BACK } } }\nF $M", "", "-M undo"),
        (f"if ($args[0] -eq 'undo') {BRANCHES}", "", "undo"),
        (f"if ($args -contains '-undo') {BRANCHES}", "", "-undo"),
        (f'@if /i "%1"=="undo" goto back\n{LABELS}', "", "undo"),
        (f"@if [%1]==[/u] goto undo\n{LABELS.replace(':back', ':undo')}", "/i", "/u"),
        (f'@set "MODE=%~2"\nif "%1"=="A" if /i "RESTORE" equ "%MODE%" goto back\n{LABELS}', "A apply", "RESTORE"),
        (f'@if "%~1"=="/u" goto:undo\n{LABELS.replace(":back", ":undo")}', "", "/u"),
        (f"@goto:do_%1\n:do_apply\n{LABELS.replace(':back', ':do_undo')}", "apply", "undo"),
        (f"@if x%3==xrevert goto back\n{LABELS}", "A", "revert"),
        ('@if /i not "%~1"=="undo" (\nCHANGE\n) else (\nBACK\n)', "", "undo"),
        (f"@goto do_%1\n:do_apply\n{LABELS.replace(':back', ':do_undo')}", "apply", "undo"),
        (f'@for %%a in (%*) do if "%%a"=="--undo" goto back\n{LABELS}', "x", "--undo"),
        (
            f'@set N=%1\n:next\nshift\nif "%1"=="/r" set UNDO=1\nif not "%1"=="" goto next\n'
            f"if defined UNDO goto back\n{LABELS}",
            "A",
            "/r",
        ),
    ],
)
def test_the_mode_is_found_and_judged(template, arguments, name):
    result = check_template(template, is_safe=False, arguments=arguments.split())
    (warning,) = result.findings()
    assert (result.passed, warning.id) == (False, "unsafe-undo")
    assert warning.message.startswith(f"with the argument {name}: lost (offline-edit): Port = 80 reverts to 8080")
    assert result.text.split("\n")[warning.location.line - 1].endswith(" 80")

    safe = check_template(template, is_safe=True, arguments=arguments.split(), strict=True)
    assert safe.passed is True, shown(safe)


def test_a_called_function_may_have_the_mode():
    template = f"function Set-Port($Id, [switch]$Undo) {{ if ($Undo -and $Id -eq 'a b') {BRANCHES} }}"
    assert list_findings(check_template(template, is_safe=False, call="Set-Port 'a b'")) == [(3, "unsafe-undo")]


@pytest.mark.parametrize(
    ("template", "arguments"),
    [
        (f"{SWITCH}\nif ($Rollback) {BRANCHES}", "-roll"),
        (f"{VALID_SET}if ($Mode -ne 'Apply') {BRANCHES}", "revert"),
        ('@if "%1"=="apply" goto a\nif "%1"=="undo" goto back\nexit /b 1\n:a\n' + LABELS, "undo"),
    ],
)
def test_the_loss_fails_if_the_user_asks_for_the_mode(template, arguments):
    result = check_template(template, is_safe=False, arguments=[arguments])
    assert result.passed is False
    assert "offline-edit" in result.reasons[0]
    assert "offline-edit" in result.to_json()["failures"][0]
    assert check_template(template, is_safe=True, arguments=[arguments]).passed is True


def test_a_cluster_file_with_the_new_data_gives_the_usual_failure():
    changed = CLUSTER.key(r"SOFTWARE\App", Port=8080).load()
    text = f"{SWITCH}\nif ($Rollback) {{\n{STOP}; {UNDO}; {START} }} else {{\n{EDIT} }}"
    result = failsim.check_procedure("a.ps1", changed, text=text, arguments=["-Rollback"])
    assert list_findings(result) == [(3, "offline-edit"), (4, "not-reached")]


@pytest.mark.sampled(one_in=2)
@pytest.mark.parametrize(
    ("change", "back"),
    [
        (rf"reg export HKLM\SOFTWARE\App C:\old.reg /y; {EDIT}", r"reg import C:\old.reg"),
        (
            rf"(gp {KEY}).Port | Export-Clixml C:\old.xml; {EDIT}",
            rf"Set-ItemProperty {KEY} Port (Import-Clixml C:\old.xml)",
        ),
        (f"Set-ItemProperty {KEY} Trace 1", f"Remove-ItemProperty {KEY} Trace"),
        (f"sp {KEY} Old (gp {KEY}).Port; {EDIT}", f"sp {KEY} Port (Get-ItemPropertyValue {KEY} Old)"),
        (EDIT, f"if ((gp {KEY}).Port -eq 8080) {{ {UNDO} }}"),
    ],
)
def test_the_undo_finds_what_the_change_has_left(change, back):
    start = SWITCH, "$ErrorActionPreference = 'Stop'", f"if (-not $Rollback) {{ {change}; exit }}"
    assert list_findings(check(*start, back)) == []
    assert list_findings(check(*start, STOP, back, START)) == [(5, "unsafe-undo")]


def test_the_undo_starts_with_the_owners_and_checkpoints_of_the_change():
    moved = SWITCH, f"if (-not $Rollback) {{ {EDIT}; Move-ClusterGroup G -Node B; exit }}"
    assert list_findings(check(*moved, f"icm B {{ {UNDO} }}", "Move-ClusterGroup G -Node A")) == []
    output = shown(check(*moved, UNDO, "Move-ClusterGroup G -Node A"))
    assert "lost (wrong-node)" in output
    assert "with -Rollback, run after the change, which moves G to B." in output

    add = r"ni HKLM:\SOFTWARE\New; Add-ClusterCheckpoint -ResourceName App -RegistryCheckpoint SOFTWARE\New"
    added = SWITCH, rf"if (-not $Rollback) {{ {add}; sp HKLM:\SOFTWARE\New On 1; exit }}"
    assert list_findings(check(*added, r"sp HKLM:\SOFTWARE\New On 0")) == []


def test_a_line_that_cannot_be_checked_is_a_doubt():
    result = check(SWITCH, f"if (-not $Rollback) {{ {EDIT}; exit }}", STOP, r"reg import D:\by-hand.reg", START)
    assert (result.passed, list_findings(result)) == (None, [(4, "not-reached")])
    assert "with the argument -Rollback, and could not be checked" in shown(result)


def test_other_findings_of_the_mode_have_their_own_weight():
    start = SWITCH, f"if (-not $Rollback) {{ {EDIT}; exit }}"
    assert list_findings(check(*start, UNDO, STOP)) == [(4, "left-offline")]
    result = check(*start, rf"if (Test-Path C:\stop) {{ {STOP} }}", UNDO, START)
    assert (result.passed, list_findings(result)) == (None, [(4, "unsafe-undo")])
    assert r"(offline-edit) if `Test-Path C:\stop` on line 3 is true" in shown(result)


def test_a_lost_change_does_not_hide_a_lost_undo():
    result = check(SWITCH, STOP, "if ($Rollback) {", UNDO, "} else {", EDIT, "}", START)
    assert list_findings(result) == [(6, "offline-edit"), (4, "unsafe-undo")]


@pytest.mark.parametrize("rule", ["offline-edit", "unsafe-undo"])
def test_the_warning_can_be_suppressed(rule):
    lines = SWITCH, f"if (-not $Rollback) {{ {EDIT}; exit }}", STOP, f"{UNDO} # failsim: ignore[{rule}] agreed", START
    result = check(*lines, strict=True)
    assert (result.passed, len(result.suppressed())) == (True, 1)


def test_every_timing_is_checked_on_request():
    result = check_template(f"{SWITCH}\nif ($Rollback) {BRANCHES}", is_safe=False, check=True)
    assert (result.passed, list_findings(result)) == (False, [(4, "unsafe-undo")])


@pytest.mark.parametrize("given", [WITHOUT_OLD_DATA, None])
def test_the_old_data_need_not_be_known(given):
    lines = SWITCH, f"if (-not $Rollback) {{ rp {KEY} Debug; {EDIT}; exit }}", STOP, UNDO, START
    assert (4, "unsafe-undo") in list_findings(failsim.check_procedure("a.ps1", given, text="\n".join(lines)))


def test_sql_server_has_an_undo_too():
    sql = failsim.loads("cluster: {nodes: [A, B], sql_server: {version: 2022, network_name: SQL}}")
    edit = r"sp 'HKLM:\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL16.MSSQLSERVER\MSSQLServer' AuditLevel"
    start, role = f"{SWITCH}\nif (-not $Rollback) {{ {edit} 3; exit }}\n", "-ClusterGroup 'SQL Server (MSSQLSERVER)'"
    assert list_findings(failsim.check_procedure("a.ps1", sql, text=f"{start}{edit} 2\nStop{role}\nStart{role}")) == []
    result = failsim.check_procedure("a.ps1", sql, text=f"{start}Stop{role}\n{edit} 2\nStart{role}")
    assert list_findings(result) == [(4, "unsafe-undo")]


@pytest.mark.parametrize("name", ["Trace", "NoRollback", "RemoveLogs"])
def test_other_switches_are_tried_without_the_change_before_them(name, monkeypatch):
    monkeypatch.setattr(undo, "_apply_change", None)
    result = check(f"param([switch]${name})", EDIT, f"if (${name}) {{ {UNDO} }}")
    assert (result.passed, list_findings(result)) == (True, [])


@pytest.mark.sampled(one_in=2)
@pytest.mark.parametrize(
    "template",
    [
        f"if ($env:UNDO -eq 1) {BRANCHES}",
        f"if ($env:UNDO -eq $true) {BRANCHES}",
        f'@if /i "%UNDO%"=="Y" goto back\n{LABELS}',
    ],
)
def test_any_spelling_of_on_selects_the_mode(template):
    assert "unsafe-undo" in [finding.id for finding in check_template(template, is_safe=False).findings()]


IF_M = f'if /i "%M%"=="undo" goto back\n{LABELS}'
IF_PS = f"if ($m -eq 'undo') {BRANCHES}"
MODE = "--env MODE=undo"
INDIRECT_MODES = {
    "a copy": (f"@set M=%MODE%\n{IF_M}", "", MODE),
    "a chain of copies": (f'@setlocal enabledelayedexpansion\nset "A=%MODE%"\nset M=!A: =!\n{IF_M}', "", MODE),
    "a copy over a default": (f"@set M=apply\nif defined MODE set M=%MODE%\n{IF_M}", "", MODE),
    "copies out of order": (f"@goto a\n:b\nset M=%A%\n{IF_M}\nexit /b\n:a\nset A=%1\ngoto b", "apply", "undo"),
    "a copy in a loop": (f'@for /f %%a in ("%1") do set M=%%a\n{IF_M}', "apply", "undo"),
    "a copied flag": (f"@set R=%UNDO%\nif defined R goto back\n{LABELS}", "", "--env UNDO=1"),
    "a variable for a subroutine": (f'@call :run "%MODE%"\nexit /b\n:run\nset M=%~1\n{IF_M}', "", MODE),
    "an argument for a subroutine": (f"@call :run %2\nexit /b\n:run\nset M=%1\n{IF_M}", "A apply", "undo"),
    "the word on the left": (f'@if "undo"=="%MODE%" goto back\n{LABELS}', "", MODE),
    "other delimiters": (f"@if x%MODE%==xundo goto back\n{LABELS}", "", MODE),
    "a list of words": (f'@for %%w in (undo revert) do if "%MODE%"=="%%w" goto back\n{LABELS}', "", MODE),
    "a search": (f'@echo %MODE% | findstr /i "undo" >nul && goto back\n{LABELS}', "", MODE),
    "any other word": (f'@if not "%1"=="apply" goto back\n{LABELS}', "apply", "other"),
    "a flag that is turned off": (f'@if "%1"=="apply" set UNDO=0\nset M=%1\n{IF_M}', "apply", "undo"),
    "a change named disable": (f'@if "%1"=="disable" echo ok\nset M=%1\n{IF_M}', "disable", "undo"),
    "an undo that writes more": (
        f"if ($env:MODE -eq 'undo') {{ BACK; sp {KEY} Undone 1 }} else {{ CHANGE }}",
        "",
        MODE,
    ),
    "a string": (f'$a = "$env:MODE"; $m = ($a)\n{IF_PS}', "", MODE),
    "a default": (f"$m = if ($env:MODE) {{ $env:MODE }} else {{ 'apply' }}\n{IF_PS}", "", MODE),
    "a .NET call": (f"$m = [Environment]::GetEnvironmentVariable('MODE')\n{IF_PS}", "", MODE),
    "a function's output": (f"function Get-Mode {{ return ${{env:MODE}} }}\n$m = Get-Mode\n{IF_PS}", "", MODE),
    "a function's parameter": (f"function F($n, $m) {{ {IF_PS} }}\nF -n 1 $env:MODE", "", MODE),
    "a remote block": (f"param($Do)\nicm A {{ param($n, $m) {IF_PS} }} -ArgumentList 1, $Do", "", "-Do undo"),
    "a hashtable": (f"$c = @{{ Do = $env:MODE }}; $m = $c.Do\n{IF_PS}", "", MODE),
    "a pipeline": (f"$args | % {{ $m = $_ }}\n{IF_PS}", "apply", "undo"),
    "a list in a variable": (f"$words = 'undo', 'revert'\nif ($env:MODE -in $words) {BRANCHES}", "", MODE),
    "a converted flag": (f"$r = [bool]$env:UNDO\nif ($r) {BRANCHES}", "", "--env UNDO=1"),
    "a flag without a type": (f"param($Undo = $false)\nif ($Undo) {BRANCHES}", "", "-Undo 1"),
    "yes or no": (f"param($Undo = 'no')\nif ($Undo -eq 'yes') {BRANCHES}", "", "-Undo yes"),
    "a name that starts with no": (f"param([switch]$NodeUndo)\nif ($NodeUndo) {BRANCHES}", "", "-NodeUndo"),
    "a similar switch": (f"param([switch]$AutoUndo, [switch]$Undo)\nif ($Undo) {BRANCHES}", "-AutoUndo", "-Undo"),
}


@pytest.mark.sampled(one_in=5)
@pytest.mark.parametrize(("template", "arguments", "name"), INDIRECT_MODES.values(), ids=INDIRECT_MODES)
def test_an_input_is_followed_to_its_test(template, arguments, name):
    result = check_template(template, is_safe=False, arguments=arguments.split())
    (warning,) = (finding for finding in result.findings() if finding.id == "unsafe-undo")
    assert warning.message.startswith(f"with the argument {name}: lost (offline-edit): Port = 80 reverts to 8080")

    safe = check_template(template, is_safe=True, arguments=arguments.split(), strict=True)
    assert safe.passed is True, shown(safe)


NO_MODES = {
    "an exit code": "@CHANGE\nset RC=%errorlevel%\nif %RC% neq 0 goto undo\nexit /b\n:undo\nBACK",
    "a failure flag": '@CHANGE || set FAILED=1\nif "%FAILED%"=="1" goto undo\nexit /b\n:undo\nBACK',
    "a question after the change": '@CHANGE\nset /p OK=Fine?\nif "%OK%"=="n" goto undo\nexit /b\n:undo\nBACK',
    "a verification": '@set P=%1\nCHANGE\nset /p N=<n.txt\nif not "%N%"=="%P%" goto undo\nexit /b\n:undo\nBACK',
    "a subroutine's own argument": f"@call :run apply\nexit /b\n:run\nset M=%1\n{IF_M}",
    "a copy of a constant": f"@set MODE=apply\nset M=%MODE%\n{IF_M}",
    "a command's output": "param($Name = 'a')\nCHANGE\n$m = Get-Content $Name\nif ($m -eq 'undo') { BACK }",
}


@pytest.mark.sampled(one_in=3)
@pytest.mark.parametrize("template", NO_MODES.values(), ids=NO_MODES)
def test_what_the_user_does_not_select_costs_no_run(template, monkeypatch):
    monkeypatch.setattr(undo, "_apply_change", None)
    assert "run after the change" not in shown(check_template(template, is_safe=True))


MENUS = {
    "set /p": f'@set /p N=Choose:\nif "%N%"=="2" (\necho Undoing\ngoto back\n)\n{LABELS}',
    "choice": f"@choice /c AU\nif errorlevel 2 goto back\n{LABELS}",
    "a flag file": f"@if exist D:\\second.flag goto back\n{LABELS}",
    "Read-Host": f"$m = Read-Host Mode\n{IF_PS}",
    "a variable with any name": f"if ($env:STEP -eq 2) {BRANCHES}",
}


@pytest.mark.sampled(one_in=2)
@pytest.mark.parametrize("template", MENUS.values(), ids=MENUS)
def test_an_undo_behind_an_unknown_value_is_found_by_what_it_writes(template):
    (warning,) = check_template(template, is_safe=False).findings()
    assert warning.id == "unsafe-undo"
    assert warning.message.startswith("in a second run, after the change: lost (offline-edit): Port = 80 reverts")
    assert check_template(template, is_safe=True, strict=True).passed is True


@pytest.mark.parametrize(
    ("template", "env"), [(MENUS["set /p"], {"N": "2"}), (f"@if defined UNDO goto back\n{LABELS}", {"UNDO": "yes"})]
)
def test_the_loss_fails_if_the_users_variable_asks_for_the_mode(template, env):
    result = check_template(template, is_safe=False, env=env)
    assert (result.passed, list_findings(result)[-1][1]) == (False, "lost-undo")
    assert check_template(template, is_safe=True, env=env).passed is True


TWO_SWITCHES = "param([switch]$Apply, [switch]$Undo)\nif ($Apply) { CHANGE } elseif ($Undo) { BACK }"
HELP = "".join(f'if "%1"=="{word}" exit /b\n' for word in ("", "/?", "-h", "--help", "help", "status"))


@pytest.mark.parametrize(
    ("template", "arguments", "rule"),
    [
        (TWO_SWITCHES, "-Apply", "unsafe-undo"),
        (TWO_SWITCHES, "-Undo", "lost-undo"),
        (TWO_SWITCHES.replace("[switch]$Apply", "[ValidateRange(5, 9)][int]$Apply"), "-Undo", "lost-undo"),
        ("param([int]$Port, [switch]$Undo)\nif ($Undo) { BACK } elseif ($Port) { CHANGE }", "-Undo", "lost-undo"),
        ("param($Do, $Port)\nif ($Do -eq 'undo') { BACK } elseif ($Port) { CHANGE }", "undo", "lost-undo"),
        (f"[CmdletBinding()]param($N, [switch]$Undo)\nif ($Undo -and !$N) {BRANCHES}", "-ea Stop", "unsafe-undo"),
        (f'@if "%1"=="undo" goto back\nif "%1"=="" exit /b 1\n{LABELS}', "undo", "lost-undo"),
        (f'@{HELP}if "%1"=="undo" goto back\nif not "%1"=="apply" exit /b\n{LABELS}', "undo", "lost-undo"),
        (f'@if "%~1"=="undo" goto back\n{LABELS}', '"undo"', "lost-undo"),
    ],
)
def test_the_change_and_its_undo_may_need_different_arguments(template, arguments, rule):
    for is_safe in (False, True):
        result = check_template(template, is_safe=is_safe, arguments=arguments.split())
        assert {finding.id for finding in result.findings()} - {"not-reached"} == (set() if is_safe else {rule})
        hides_change = "[int]$Apply" in template  # its condition comes first, so -Undo does not rule the change out
        assert result.passed is (None if is_safe and hides_change else is_safe)


LIKE = "param($m)\nif ($m -like 'roll*') "
MARK = f"sp {KEY} Undone 1"


@pytest.mark.parametrize(
    ("template", "arguments", "rule"),
    [
        (f"param($m = 'undo')\n{IF_PS}", "", "already-set"),
        (LIKE + BRANCHES, "rollback", "lost-undo"),
        (
            "param([int]$Port, [switch]$Undo)\nif ($Undo) { BACK } elseif ($Port -gt 99) { CHANGE }",
            "-Undo",
            "lost-undo",
        ),
        (f'@set M=%1\nif "%M:~0,1%"=="z" goto second\n{LABELS.replace(":back", ":second")}', "zurueck", "already-set"),
        (f"{LIKE}{BRANCHES}\n{MARK}", "rollback", "lost-undo"),
        ("BACK", "", "already-set"),
        (f"if (Test-Path {KEY}) {{ BACK }} else {{ New-ItemProperty {KEY} Port -Value 80 }}", "", "already-set"),
        (f"{SWITCH}\nif (-not $Rollback) {BRANCHES}", "", "already-set"),
        (f"{SWITCH}\nif ($Rollback) {{ {MARK} }} else {{ sp {KEY} Undone 0 }} BACK", "-Rollback", "already-set"),
    ],
)
def test_old_data_does_not_hide_a_loss_if_the_change_is_not_found(template, arguments, rule):
    result = check_template(template, is_safe=False, arguments=arguments.split())
    (finding,) = (each for each in result.findings() if each.id != "not-reached")
    assert (result.passed, finding.id) == (None if rule == "already-set" else False, rule)
    assert (
        f"lost (offline-edit): Port = 80 reverts to {81 if result.passed is None else 'the changed data'}"
        in finding.message
    )
    assert (" undo " in shown(result)) is (rule == "lost-undo")

    safe = check_template(template, is_safe=True, arguments=arguments.split())
    hides_change = template.startswith("param($m = 'undo')")  # without an argument, it only runs the undo
    assert safe.passed is (None if hides_change else True)
    assert {each.id for each in safe.findings()} <= {"not-reached"}


@pytest.mark.parametrize(
    "text",
    [
        f"icm A, B {{ {UNDO} }}",
        f"$p = (gp {KEY}).Port; icm B {{ sp {KEY} Port $using:p }}",
        rf"reg export HKLM\SOFTWARE\App C:\old.reg /y; {STOP}; reg import C:\old.reg; {START}",
    ],
)
def test_repeating_the_data_is_no_lost_undo(text):
    assert check(text, strict=True).passed is True


def test_a_safe_change_does_not_hide_an_offline_edit_of_the_same_data():
    result = check(MARK, STOP, UNDO, START)
    assert (result.passed, list_findings(result)) == (None, [(3, "already-set")])


def test_the_undo_starts_with_the_states_that_the_change_leaves():
    start = SWITCH, f"if (-not $Rollback) {{ {EDIT}; {STOP}; exit }}"
    assert check(*start, UNDO, START).passed is False
    assert check(*start, START, UNDO).passed is True


def test_an_undo_may_delete_what_only_the_change_adds():
    start, delete = (SWITCH, f"if (-not $Rollback) {{ sp {KEY} Trace 1; exit }}", MARK), f"rp {KEY} Trace -ea 0"
    result = check(*start, STOP, delete, START, arguments=["-Rollback"])
    assert (result.passed, list_findings(result)[-1]) == (False, (5, "lost-undo"))
    assert check(*start, delete, STOP, START, arguments=["-Rollback"]).passed is True


def test_the_other_data_differs_from_what_is_written():
    result = check(f"icm B {{ {UNDO} }}; if ((gp {KEY}).Port -ne 80) {{ {UNDO} }}")
    assert (result.passed, list_findings(result)) == (True, [(1, "not-reached")])
