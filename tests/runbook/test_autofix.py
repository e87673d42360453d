"""The fixed text of a losing procedure runs without loss, and only rearranges the user's own text."""

import pytest

import failsim
from failsim.cli.exit_codes import exit_code_for_runs
from failsim.scripts.runbook.fix import find_correction
from tests.runbook.procedures import MAIL, PROCEDURES, SCAN
from tests.support.runs import run_once

LOSSY = [each for each in PROCEDURES if each.status == 1]


def fixed(file, cluster, text, on=None):
    read = failsim.loads(cluster)
    correction = find_correction(text, lambda other: failsim.runbook(file, read, text=other, on=on))
    return correction.text, correction.verdict


NO_SAFE_FIX = {
    "base32.ps1": "it prints the old value from the node that it edits",
    "recreate-key.ps1": "it relies on New-Item -Force emptying the key",
}


@pytest.mark.slow
@pytest.mark.parametrize("file", NO_SAFE_FIX)
def test_procedure_without_a_safe_fix_is_unchanged(file):
    procedure = next(each for each in LOSSY if each.file == file)
    text, verdict = fixed(file, procedure.cluster, procedure.text, procedure.on)
    assert (text, exit_code_for_runs([verdict])) == (procedure.text, 1)


UNCHECKED_BACKUP = "restore-hive.cmd"


def test_a_fix_is_verified_only_if_it_cannot_restore_a_stale_backup():
    procedure = next(each for each in LOSSY if each.file == UNCHECKED_BACKUP)
    _, verdict = fixed(procedure.file, procedure.cluster, procedure.text)
    assert ["left from an earlier run" in each.why for each in verdict.unresolved] == [True]

    _, verdict = fixed(procedure.file, procedure.cluster, procedure.text.replace(" /y", " /y || exit /b 1"))
    assert verdict.passed


@pytest.mark.sampled(first=3)
@pytest.mark.parametrize(
    "procedure",
    [each for each in LOSSY if each.file not in (*NO_SAFE_FIX, UNCHECKED_BACKUP)],
    ids=lambda each: each.file,
)
def test_losing_procedure_is_fixed(procedure):
    text, verdict = fixed(procedure.file, procedure.cluster, procedure.text, procedure.on)
    assert text != procedure.text
    first = run_once(
        failsim.runbook(procedure.file, failsim.loads(procedure.cluster), text=procedure.text, on=procedure.on)
    )
    assert {each.text for each in verdict.passed_over} <= {each.text for each in first.passed_over}
    again = run_once(failsim.runbook(procedure.file, failsim.loads(procedure.cluster), text=text, on=procedure.on))
    assert all(write.survives for write in again.writes)
    # A command that the cluster already rejects in the original text is not corrected, and still fails the procedure.
    rejected = any(each.subject == "commands" for each in first.failed) and again.failed
    assert exit_code_for_runs([again]) == (1 if rejected else 3 if verdict.passed_over else 0)


OFF, ON = 'cluster res "Mail Relay" /offline', 'cluster res "Mail Relay" /online'
PORT = "reg add HKLM\\SOFTWARE\\Corvin\\Relay /v Port /t REG_DWORD /d 587 /f"
EDIT = "Set-ItemProperty HKLM:\\SOFTWARE\\Corvin\\Relay Port 587"


@pytest.mark.parametrize(
    ("file", "text", "right"),
    [
        pytest.param(
            "a.txt",
            f"// Port 587\n\n1. // Stop it:\n   {OFF}\n2. On POST1:\n   {PORT}\n3. {ON}\n",
            f"// Port 587\n\n1. On POST1:\n   {PORT}\n2. // Stop it:\n   {OFF}\n3. {ON}\n",
            id="whole steps, numbered anew",
        ),
        pytest.param(
            "a.cmd",
            f"{OFF}\n{PORT}\nif errorlevel 1 exit /b\n{ON}\n",
            f"{PORT}\nif errorlevel 1 exit /b\n{OFF}\n{ON}\n",
            id="a command takes its check along",
        ),
        pytest.param(
            "a.ps1",
            f"Stop-ClusterGroup 'Relay Role'\n1..2 | % {{\n    {EDIT}\n}}\nStart-ClusterGroup 'Relay Role'\n",
            f"1..2 | % {{\n    {EDIT}\n}}\nStop-ClusterGroup 'Relay Role'\nStart-ClusterGroup 'Relay Role'\n",
            id="the stop goes behind a loop",
        ),
    ],
)
def test_the_smallest_change_comes_first(file, text, right):
    assert fixed(file, MAIL, text)[0] == right


IF_UP = "if ((Get-ClusterResource 'Mail Relay').State -eq 'Online') {\n    Stop-ClusterGroup 'Relay Role'\n}"
FENCED = f"```cmd\n{PORT}\n```"
STOP, START = "Stop-ClusterGroup 'Relay Role'", "Start-ClusterGroup 'Relay Role'"
ADD = 'Add-ClusterCheckpoint -ResourceName "Mail Relay" -RegistryCheckpoint "SOFTWARE\\Corvin\\Relay"'
REMOVE = "Remove-ClusterCheckpoint 'Mail Relay' -CheckpointName 'SOFTWARE\\Corvin\\Relay' -Force"


@pytest.mark.sampled(one_in=3)
@pytest.mark.parametrize(
    ("file", "text", "right"),
    [
        pytest.param(
            "a.md",
            f"// Stop it\n```cmd\n{OFF}\n```\n\n// Edit it\n{FENCED}\n\n// Start it\n```cmd\n{ON}\n```\n",
            f"// Edit it\n{FENCED}\n\n// Stop it\n```cmd\n{OFF}\n```\n\n// Start it\n```cmd\n{ON}\n```\n",
            id="a block of code with the line that leads to it",
        ),
        pytest.param(
            "a.md",
            f"```cmd\n{OFF}\n{PORT}\n{ON}\n```\n",
            f"```cmd\n{PORT}\n{OFF}\n{ON}\n```\n",
            id="within one block of code",
        ),
        pytest.param(
            "a.ps1",
            f"{IF_UP}\nelse {{\n    'down'\n}}\n{EDIT}\n{START}\n",
            f"{EDIT}\n{IF_UP}\nelse {{\n    'down'\n}}\n{START}\n",
            id="a condition keeps what is done otherwise",
        ),
        pytest.param(
            "a.ps1",
            f"# CHG 12\n\n# down\n{STOP}\n# the port\n{EDIT}\n# up\n{START}\n",
            f"# CHG 12\n\n# the port\n{EDIT}\n# down\n{STOP}\n# up\n{START}\n",
            id="a command takes its remark along",
        ),
        pytest.param(
            "a.ps1",
            f"function Down {{ {STOP} }}\n\nDown\n{EDIT}\n{START}\n",
            f"function Down {{ {STOP} }}\n\n{EDIT}\nDown\n{START}\n",
            id="before the function is called, not before it is written",
        ),
        pytest.param(
            "a.txt",
            f"1. {OFF}\n2. On POST2: {PORT}\n3. {ON}\n",
            f"1. On POST1: {PORT}\n2. {OFF}\n3. {ON}\n",
            id="before the stop, and on the other node",
        ),
        pytest.param("a.cmd", f"{OFF} & {PORT} & {ON}\n", f"{PORT} & {OFF} & {ON}\n", id="commands that share a line"),
        pytest.param(
            "a.txt",
            f"PS C:\\> {STOP}\n\nName OwnerNode\n---- ---------\nx    POST1\n\nPS C:\\> {EDIT}\nPS C:\\> {START}\n",
            f"PS C:\\> {EDIT}\nPS C:\\> {STOP}\n\nName OwnerNode\n---- ---------\nx    POST1\n\nPS C:\\> {START}\n",
            id="a command keeps what it printed",
        ),
        pytest.param(
            "a.md",
            f"On POST1:\n\n```cmd\n{OFF}\n```\n\n{FENCED}\n\n```cmd\n{ON}\n```\n",
            f"On POST1:\n\n{FENCED}\n\n```cmd\n{OFF}\n```\n\n```cmd\n{ON}\n```\n",
            id="where it is typed is not left behind",
        ),
        pytest.param(
            "a.txt",
            f"PS C:\\> Enter-PSSession POST2\n[POST2]: PS C:\\> {EDIT}\n[POST2]: PS C:\\> exit\n",
            f"PS C:\\> Enter-PSSession POST1\n[POST1]: PS C:\\> {EDIT}\n[POST1]: PS C:\\> exit\n",
            id="a session as a whole",
        ),
        pytest.param(
            "a.ps1",
            f"{REMOVE}\n{EDIT}\n",
            f"{REMOVE}\n{EDIT}\nif (-not $WhatIfPreference) {{\n    {ADD} | Out-Null\n}}\n",
            id="a checkpoint comes back",
        ),
        pytest.param(
            "a.txt",
            f"1. {REMOVE}\n2. {EDIT}\n3. // Tell Ann\n",
            f"1. {REMOVE}\n2. {EDIT}\n3. {ADD}\n4. // Tell Ann\n",
            id="a new step has a number",
        ),
    ],
)
def test_fix_preserves_the_rest_of_the_text(file, text, right):
    made, verdict = fixed(file, MAIL, text)
    assert made == right
    assert exit_code_for_runs([verdict]) == (3 if verdict.passed_over else 0)


def test_removed_checkpoint_is_reported_even_if_all_edits_survive():
    both = "\n".join(PORT.replace("HKLM", f"\\\\{node}\\HKLM") for node in ("POST1", "POST2"))
    made, verdict = fixed("a.txt", MAIL, f"{REMOVE}\n{both}\n")
    assert made == f"{REMOVE}\n{both}\n"
    assert [said for _, said in verdict.warnings] == [
        "The checkpoint of Mail Relay on HKLM\\SOFTWARE\\Corvin\\Relay is never added back, "
        "so later changes are unprotected."
    ]


def test_missing_nodes_are_added_to_a_node_list():
    line = "for %%n in (SCAN1 SCAN2{more}) do reg add \\\\%%n\\HKLM\\SOFTWARE\\Lumen\\Plain /v Dpi /d 600 /f\n"
    assert fixed("a.cmd", SCAN, line.format(more=""))[0] == line.format(more=" SCAN3")


def test_filter_that_excludes_the_owner_is_removed():
    edit = "Invoke-Command $n { sp HKLM:\\SOFTWARE\\Lumen\\Scan Depth 8 }"
    text = f"$o = (Get-ClusterGroup).OwnerNode\nforeach ($n in (Get-ClusterNode).Name%s) {{\n    {edit}\n}}\n"
    assert fixed("a.ps1", SCAN, text % " -ne $o")[0] == text % ""


def test_key_in_a_variable_is_edited_on_the_owner():
    text = "set K=HKLM\\SOFTWARE\\Lumen\\Scan\nreg add {}%K% /v Depth /t REG_DWORD /d 8 /f\n"
    assert fixed("a.cmd", SCAN, text.format(""))[0] == text.format("\\\\SCAN2\\")


@pytest.mark.slow
def test_checkpoint_follows_a_renamed_key():
    made, verdict = fixed("a.txt", MAIL, "1. Rename-Item HKLM:\\SOFTWARE\\Corvin\\Relay Relay2\n")
    assert exit_code_for_runs([verdict]) == 0
    assert ADD.replace("\\Relay", "\\Relay2") in made


def test_fix_does_not_nest_remote_calls():
    text = """
$standby = 'SCAN1', 'SCAN3'
foreach ($node in $standby) {
    Invoke-Command -ComputerName $node -ScriptBlock {
        Set-ItemProperty HKLM:\\SOFTWARE\\Lumen\\Scan Depth 8
    }
}
"""
    made, _ = fixed("a.ps1", SCAN, text)
    assert made.count("Invoke-Command") == 1 or "\nInvoke-Command -ComputerName SCAN2" in made


def test_mistyped_key_is_not_copied_to_all_nodes():
    text = "reg add HKLM\\SOFTWARE\\Corvin\\Realy /v Port /t REG_DWORD /d 587 /f\n"
    made, verdict = fixed("a.cmd", MAIL, text)
    assert (made, [write.fate for write in verdict.writes]) == (text, ["unprotected"])


def test_pasted_terminal_output_is_not_rewritten():
    asked = "PS C:\\> hostname\nPOST2\nPS C:\\> "
    assert fixed("a.txt", MAIL, f"{asked}{EDIT}\n")[0] == f"{asked}Invoke-Command -ComputerName POST1 {{ {EDIT} }}\n"
