"""A fix keeps every other effect of a procedure, or there is none and the reason is given."""

import pytest

import failsim
from failsim.driver.core.scripting.tracing import record_trace
from failsim.explore.runs.rerun import run_scenario
from failsim.scenario.script_protocol import TracedCall
from failsim.scripts.runbook.fix import find_correction
from failsim.scripts.runbook.repair.rewrites import enable_what_if
from tests.runbook.procedures import MAIL, SCAN
from tests.support.runs import run_once

KEY, SCAN_KEY = "HKLM:\\SOFTWARE\\Corvin\\Relay", "HKLM:\\SOFTWARE\\Lumen\\Scan"
STOP, START = "Stop-ClusterGroup 'Relay Role'", "Start-ClusterGroup 'Relay Role'"
MOVE = "$null = Move-ClusterGroup 'Relay Role'"
OFF, ON = 'cluster res "Mail Relay" /offline /wait', 'cluster res "Mail Relay" /online /wait'
EDIT, DEPTH = f"Set-ItemProperty {KEY} Port 587", f"Set-ItemProperty {SCAN_KEY} Depth"
TLS = f"Set-ItemProperty {KEY} Tls 1"
PORT = "reg add HKLM\\SOFTWARE\\Corvin\\Relay /v Port /t REG_DWORD /d 587 /f"
REMOVE, ADD = (
    f'cluster resource "Mail Relay" /{verb}checkpoints:"SOFTWARE\\Corvin\\Relay"' for verb in ("remove", "add")
)
WRAPPED = "remove the checkpoint of Mail Relay before line {} and add it back afterward"
DRY = "$WhatIfPreference = $using:WhatIfPreference"
CALL = "Invoke-WithoutCheckpoint 'Mail Relay'"
CALL_REMOVE, CALL_ADD = (rf'call :checkpoint {verb} "Mail Relay" "SOFTWARE\Corvin\Relay"' for verb in ("remove", "add"))


def fix(file, *lines, cluster=MAIL):
    read = failsim.loads(cluster)
    return find_correction("\n".join(lines), lambda text: failsim.runbook(file, read, text=text))


def test_recording_sees_harmless_commands_and_leaves_the_history_alone():
    scenario = failsim.runbook("a.ps1", failsim.loads(MAIL), text=f"$to = 'F:'\nrobocopy E: $to\n{EDIT}")
    with record_trace() as records:
        recorded = run_scenario(scenario)
    assert recorded.history == run_scenario(scenario).history
    copies = [each for each in records if isinstance(each.action, TracedCall) and each.action.name == "robocopy"]
    assert [(each.line, each.action.arguments[:2]) for each in copies] == [(2, ("=E:", "=F:"))]


def test_an_edit_passes_a_stop_a_message_and_a_wait():
    found = fix("a.ps1", "$p = 587", STOP, "Start-Sleep 5", "Write-Host 'Setting it'", EDIT, START)
    assert (found.summary, found.refusal) == (("move line 5 above line 2",), "")
    assert found.text.split("\n") == ["$p = 587", EDIT, STOP, "Start-Sleep 5", "Write-Host 'Setting it'", START]


@pytest.mark.parametrize(
    "barrier",
    [
        "if ((Get-ClusterGroup 'Relay Role').State -ne 'Offline') { throw 'still up' }",
        "Assert-Down",
        "Copy-Item E:\\Spool F:\\Spool -Recurse",
        "if ($false) { reg export HKLM\\SOFTWARE\\Corvin was.reg /y }",
        "if ($false) { $port = 25 }",
        "Update-Vendor # failsim: harmless",
    ],
)
def test_an_edit_stays_below_a_barrier(barrier):
    edit = f"Set-ItemProperty {KEY} Port $port"
    found = fix("a.ps1", "function Assert-Down { if ($false) { exit 1 } }", "$port = 587", STOP, barrier, edit, START)
    assert found.summary == (WRAPPED.format(5),)
    assert f"{barrier}\n{CALL} 'SOFTWARE\\Corvin\\Relay' {{\n    {edit}\n}}\n{START}" in found.text


@pytest.mark.parametrize(
    ("file", "text", "move"),
    [
        ("a.ps1", f"{STOP}\ncopy a b\n{EDIT}\nif ($false) {{ CODE }}\n{TLS}\n{START}", MOVE),
        ("a.ps1", f"{STOP}\ncopy a b\nforeach ($n in 1, 2) {{\n{EDIT}$n\nif ($false) {{ CODE }}\n}}\n{START}", MOVE),
        ("a.cmd", f'{OFF}\npause\n{PORT}\nif "%1"=="x" CODE\n{PORT.replace("Port", "Tls")}\n{ON}', "failover.cmd"),
    ],
)
@pytest.mark.parametrize("moves", [True, pytest.param(False, marks=pytest.mark.long)])
def test_the_checkpoint_is_in_place_for_a_move_that_this_run_skips(file, text, move, moves):
    code = move if moves else "echo Halfway"
    found = fix(file, text.replace("CODE", code))
    above = found.text.partition(code)[0]
    assert found.summary
    assert (above.split("\n")[-2].strip() in ("}", CALL_ADD)) is moves


@pytest.mark.parametrize(
    ("body", "is_inside"),
    [
        (f"if ($DryRun) {{ return }}\n{EDIT}$n", True),
        (f"{EDIT}$n -WhatIf:$DryRun", True),
        pytest.param(f"{EDIT}$n", False, marks=pytest.mark.long),
    ],
)
def test_the_removal_stays_in_a_function_that_has_a_dry_run(body, is_inside):
    head = "param([switch]$DryRun)", "function Log { if ($DryRun) { 'Dry run' } }", f"function Edit($n) {{\n{body}\n}}"
    found = fix("a.ps1", *head, STOP, "copy a b", "foreach ($n in 1, 2) { Edit $n }", START)
    assert (found.text.index(CALL) < found.text.index(STOP)) is is_inside


@pytest.mark.parametrize("name", ["DryRun", pytest.param("IsSet", marks=pytest.mark.long)])
def test_no_removal_encloses_a_named_block_that_has_a_dry_run(name):
    block = f"$edit = {{ if (-not $using:{name}) {{ {EDIT} }} }}"
    found = fix("a.ps1", f"param([switch]${name})", block, STOP, "copy a b", "Invoke-Command POST1 $edit", START)
    assert "Remove-ClusterCheckpoint" not in found.text


def test_the_switch_of_a_log_does_not_skip_the_removal_for_a_function_that_ignores_it():
    loop = "foreach ($n in 1, 2) {", "Edit $n", "Add-Content a.log $n -WhatIf:$DryRun", "}"
    found = fix("a.ps1", "param([switch]$DryRun)", f"function Edit($n) {{\n{EDIT}$n\n}}", STOP, *loop, START)
    assert found.refusal or "Remove-ClusterCheckpoint" in found.text
    assert "-AsDryRun $" not in found.text


def test_the_dry_run_switch_of_a_remote_edit_may_be_in_any_letter_case():
    edit = f"Invoke-Command POST1 {{ {EDIT} -WhatIf:$Using:DryRun }}"
    assert "-AsDryRun $dryrun" in fix("a.ps1", "param([switch]$DryRun)", STOP, "copy a b", edit, START).text


def test_no_removal_encloses_a_function_that_skips_its_block_in_a_dry_run():
    head = "param([switch]$DryRun)", "function Step($block) { if ($DryRun) { return }; & $block }"
    found = fix("a.ps1", *head, STOP, "copy a b", "foreach ($n in 1, 2) {", f"Step {{\n{EDIT}$n\n}}", "}", START)
    assert CALL not in found.text.partition("Step {")[0]


def test_a_log_that_is_always_written_does_not_hide_the_dry_run_switch():
    loop = "foreach ($n in 1, 2) {", "Add-Content a.log $n -WhatIf:$false", f"{EDIT}$n -WhatIf:$DryRun", "}"
    found = fix("a.ps1", "param([switch]$DryRun)", STOP, *loop, START)
    assert "-AsDryRun $dryrun" in found.text


@pytest.mark.parametrize(
    ("path", "moves"),
    [(f"(Get-ItemProperty {KEY}).Spool", False), pytest.param(f"{KEY}\\Routes", True, marks=pytest.mark.long)],
)
def test_the_deletion_of_a_folder_that_a_value_names_stays_below_the_stop(path, moves):
    found = fix("a.ps1", STOP, "Invoke-Command POST1 {", EDIT, f"if ($args) {{ Remove-Item {path} }}", "}", START)
    assert found.summary == ("move lines 2-5 above line 1" if moves else WRAPPED.format(3),)


def test_a_batch_file_adds_the_checkpoint_before_it_acts_on_errorlevel():
    found = fix("a.cmd", OFF, "pause", f"{PORT} || exit /b 2", ON)
    changed = OFF, "pause", CALL_REMOVE, PORT, f"{CALL_ADD} || exit /b 2", ON, "if defined CHECKPOINT_FAILED exit /b 1"
    assert found.text.endswith("\n".join(changed))


def test_a_temporary_value_is_in_force_for_the_same_start():
    back = PORT.replace("587", "25")
    found = fix("a.cmd", OFF, PORT, ON, "timeout /t 600", OFF, back, ON)
    assert found.text.split("\n") == [PORT, OFF, ON, "timeout /t 600", back, OFF, ON]


def test_values_for_two_nodes_do_not_overwrite_each_other():
    lines = PORT.replace("HKLM", "\\\\POST1\\HKLM"), PORT.replace("HKLM", "\\\\POST2\\HKLM").replace("587", "25")
    found = fix("a.cmd", *lines)
    assert (found.text, found.summary) == ("\n".join(lines), ())
    assert "would overwrite a value" in found.refusal


@pytest.mark.parametrize("other", ["Copy-Item a.dll \\\\$spare\\c$", "if ($false) { Restart-Computer $spare }"])
def test_another_node_affects_only_the_edit(other):
    found = fix("a.ps1", "$spare = 'SCAN3'", f"Invoke-Command $spare {{ {DEPTH} 8 }}", other, cluster=SCAN)
    assert found.text.split("\n") == ["$spare = 'SCAN3'", f"Invoke-Command SCAN2 {{ {DEPTH} 8 }}", other]


def test_expressions_are_evaluated_locally_and_a_dry_run_stays_dry():
    found = fix("a.ps1", "$n = '8 '", f"{DEPTH} $n.Trim()", cluster=SCAN)
    remote = f"Invoke-Command -ComputerName SCAN2 {{ {DRY} {DEPTH} $using:argument2_1 }}"
    assert found.text.split() == f"$n = '8 ' $argument2_1 = $n.Trim() {remote}".split()
    assert max(map(len, found.text.split("\n"))) <= 120


def test_a_local_check_still_finds_its_value():
    check = f"if ((Get-ItemProperty {SCAN_KEY}).Depth -ne 8) {{ throw 'not written' }}"
    found = fix("a.ps1", f"{DEPTH} 8", check, cluster=SCAN)
    assert (found.summary, found.verdict.passed) == (("also run line 1 on SCAN2",), True)


def test_a_final_check_may_succeed_once_the_value_survives():
    found = fix("a.ps1", STOP, EDIT, START, f"if ((Get-ItemProperty {KEY}).Port -ne 587) {{ throw 'lost' }}")
    assert found.summary == ("move line 2 above line 1",)


def test_an_implicit_delete_is_removed_and_not_saved():
    found = fix("a.ps1", f"New-Item {KEY} -Force | Out-Null", EDIT)
    assert found.text == f"if (-not (Test-Path {KEY})) {{ New-Item {KEY} -Force | Out-Null }}\n{EDIT}"
    refused = fix("a.ps1", f"New-Item {KEY} -Force -Value x", EDIT)
    assert (refused.summary, refused.refusal.split()[:2]) == ((), ["New-Item", "-Force"])


@pytest.mark.parametrize(
    "command", ["reg\timport", '"reg" import', r"C:\Windows\System32\reg.exe import", "REGEDIT.EXE /s", "regedt32 /s"]
)
def test_a_delete_in_an_imported_file_is_not_blamed_on_new_item(tmp_path, command):
    content = 'REGEDIT4\n\n[HKEY_LOCAL_MACHINE\\SOFTWARE\\Corvin\\Relay]\n"Port"=-\n@="new"\n'
    (tmp_path / "change.reg").write_text(content, encoding="ascii")
    text = f"{OFF}\n{command} change.reg\n{ON}"
    verdict = run_scenario(failsim.runbook(tmp_path / "a.cmd", failsim.loads(MAIL), text=text)).verdict()
    assert [verdict.rules.implicit_deletes.fix(write.id) for write in verdict.listed_writes] == ["", ""]


def test_a_machine_wide_key_is_not_checkpointed():
    key = "SYSTEM\\CurrentControlSet\\Services\\Tcpip\\Parameters"
    cluster = MAIL.replace("SOFTWARE\\Corvin\\Relay", key)
    found = fix("a.cmd", OFF, "pause", f"reg add HKLM\\{key} /v Domain /d x /f", ON, cluster=cluster)
    assert "checkpoints" not in found.text
    assert "would copy settings that belong to one node" in found.refusal
    assert found.goal.endswith("each change on line 3 is made while the resource is online")


def test_steps_stay_in_order():
    found = fix("a.ps1", "# Step 1", STOP, "# Step 2", EDIT, "# Step 3", START)
    assert [line.strip() for line in found.text.split("\n") if "# Step" in line] == ["# Step 1", "# Step 2", "# Step 3"]
    assert found.verdict.passed


def test_a_list_keeps_its_copy_before_the_edit():
    found = fix("a.txt", f"1. {OFF}", "2. xcopy E:\\Spool F:\\Spool", f"3. On POST1: {PORT}", f"4. {ON}")
    assert found.text.split("\n")[1:5] == [
        "2. xcopy E:\\Spool F:\\Spool",
        f"3. {REMOVE}",
        f"4. On POST1: {PORT}",
        f"5. {ADD}",
    ]


def test_messages_keep_their_order():
    down, edit = f"function Down {{ Write-Host 'one'; {STOP} }}", f"function Edit {{ Write-Host 'two'; {EDIT} }}"
    found = fix("a.ps1", down, edit, "Down", "Edit", START)
    assert f"\nDown\nEdit\n{START}\n" in found.text


def test_no_remote_call_is_nested_in_another():
    lines = "# the spare", "Invoke-Command -ComputerName SCAN3 {", f"    {DEPTH} 8", "}"
    lines = *lines, "$EditBlock = 1"  # this name rules out the routine that copies the edit
    found = fix("a.ps1", *lines, "Restart-Computer SCAN3 -Force -Wait", cluster=SCAN)
    assert found.text == "\n".join((*lines, "Restart-Computer SCAN3 -Force -Wait")).replace("SCAN3", "SCAN2", 1)


@pytest.mark.slow
def test_an_edit_stays_on_the_node_whose_key_is_exported_afterwards():
    export = "reg export HKLM\\SOFTWARE\\Corvin after.reg /y"
    found = fix("a.ps1", "Move-ClusterGroup 'Relay Role'", "Add-Content change.log moved", EDIT, export)
    verdict = run_once(failsim.runbook("a.ps1", failsim.loads(MAIL), text=found.text))
    assert not found.refusal
    assert {write.node for write in verdict.writes} == set(verdict.begin.nodes)


@pytest.mark.parametrize(
    "head", ["using namespace System.IO\nparam($p)", "using module FailoverClusters", "param([ValidateScript({$_})]$p)"]
)
def test_a_dry_run_starts_below_using_and_param(head):
    assert enable_what_if(f"{head}\n{EDIT}") == f"{head}\n$WhatIfPreference = $true; {EDIT}"


def test_a_script_with_using_and_param_is_fixed():
    found = fix(
        "a.ps1", "using namespace System.IO", "[CmdletBinding(SupportsShouldProcess)]param()", STOP, EDIT, START
    )
    assert found.summary == ("move line 4 above line 3",)
