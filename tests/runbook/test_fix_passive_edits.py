"""`--fix` copies a passive node's edit to the owner node, unless its data belongs to that node or may be outdated."""

import pytest

from tests.support.builder import nodes
from tests.support.fix_search import HOST, KEY, PORT, QUOTES, fix

MOVE = "Move-ClusterGroup 'Quotes Role' -Node BIRCH"
SET = f"Set-ItemProperty {QUOTES} Port"
OPEN = "[Microsoft.Win32.RegistryKey]::OpenRemoteBaseKey('LocalMachine', $n)"
ADD = "/v Port /t REG_DWORD /d 1 /f"
THREE = (
    nodes("ALDER", "BIRCH", "CEDAR", profile="wsfc")
    .resource("Quotes Role", "Quotes", type="Generic Service")
    .checkpoint("Quotes Role", "Quotes", r"SOFTWARE\Lark\Quotes", Port=80)
)


@pytest.mark.sampled(one_in=2)
@pytest.mark.parametrize(
    "edit",
    [
        f"$edit = {{ {PORT} }}\nicm $n $edit",
        f"$key = {OPEN}.OpenSubKey('SOFTWARE\\Lark\\Quotes', $true)\n$key.SetValue('Port', 1)\n$key.Close()",
        f"reg add \\\\$n\\{KEY} {ADD}",
        f"(Get-ClusterNode).Name -ne $env:COMPUTERNAME | ForEach-Object {{\nicm $_ {{ {PORT} }}\n}}",
        f"$s = New-PSSession $n\nicm -Session $s {{\nNew-Item {QUOTES}\\A\nSet-ItemProperty {QUOTES}\\A Size 2\n}}",
    ],
)
def test_a_staged_edit_is_copied_without_removing_the_checkpoint(edit):
    text = f"$n = 'BIRCH'\n{edit}\n{MOVE}"
    found = fix("a.ps1", text)
    assert (found.refusal, found.verdict.passed) == ("", True)
    assert "Invoke-WithOwnerCopy 'Quotes'" in found.text
    assert "ClusterCheckpoint" not in found.text
    lines = [line.strip() for line in found.text.split("\n")]
    assert set(text.split("\n")) <= set(lines)
    assert max(map(len, found.text.split("\n"))) <= 120


@pytest.mark.parametrize("choice", ["$n = 'BIRCH'", "$n = (Get-ClusterNode)[1].Name"])
def test_a_staged_edit_goes_to_the_owner_in_one_line_if_that_is_enough(choice):
    text = f"{choice}\nInvoke-Command -ComputerName $n {{ {PORT} }}\n{MOVE}"
    found = fix("a.ps1", text)
    assert found.text == text.replace("-ComputerName $n", "-ComputerName (Get-ClusterResource 'Quotes').OwnerNode.Name")
    assert (found.verdict.passed, found.side_effect) == (True, "")


def test_a_node_that_the_user_names_still_gets_the_edit():
    text = f"param($n = 'BIRCH')\nInvoke-Command $n {{ {PORT} }}\n{MOVE}"
    both = "(@($n) + (Get-ClusterResource 'Quotes').OwnerNode.Name | Sort-Object -Unique)"
    found = fix("a.ps1", text)
    assert found.text == text.replace("Invoke-Command $n", f"Invoke-Command {both}")
    assert {write.node for write in found.verdict.writes} == {"ALDER", "BIRCH"}


@pytest.mark.parametrize(
    ("handler", "lines"),
    [
        ("Move-ClusterGroup 'Quotes Role' -Node ALDER", (4,)),
        ("Write-Warning 'Not moved'", ()),
        ("# Move-ClusterGroup 'Quotes Role' -Node ALDER", ()),
    ],
)
def test_a_fix_warns_that_moving_back_no_longer_undoes_the_change(handler, lines):
    found = fix("a.ps1", f"icm BIRCH {{ {PORT} }}\ntry {{ {MOVE} -ErrorAction Stop }}\ncatch {{\n{handler}\n}}")
    assert (found.verdict.passed, found.moves_back) == (True, lines)
    assert ("line 4 is a rollback" in found.side_effect) == bool(lines)


@pytest.mark.parametrize(
    ("condition", "lines"), [("(Invoke-WebRequest http://a).StatusCode -ne 200", (3,)), ("$true", ())]
)
def test_only_a_move_back_that_depends_on_something_is_a_rollback(condition, lines):
    found = fix("a.ps1", f"icm BIRCH {{ {PORT} }}\n{MOVE}\nif ({condition}) {{ {MOVE.replace('BIRCH', 'ALDER')} }}")
    assert (found.verdict.passed, found.moves_back) == (True, lines)


def test_a_positional_session_is_copied_from_its_computer():
    edit = f"icm $s {{ $kept = 1; {PORT} }}\nicm $s {{ Get-ItemProperty {QUOTES} }}"
    found = fix("a.ps1", f"param($n = 'BIRCH')\n$s = New-PSSession $n\n{edit}\n{MOVE}")
    assert "-EditedOn $s.ComputerName" in found.text


def test_a_refusal_names_its_line():
    found = fix("a.ps1", f"Stop-ClusterResource Quotes\n$Holder = Read-Host\n{PORT}\nStart-ClusterResource Quotes")
    assert (found.subject, "remove the checkpoint, make the edit" in found.refusal) == (" for line 3", True)


@pytest.mark.parametrize("key", [f"\\\\BIRCH\\{KEY}", "%KEY%"])
def test_a_batch_file_repeats_the_edit_on_the_owner_node(key):
    text = f'set KEY=\\\\BIRCH\\{KEY}\nreg add {key} {ADD} || exit /b 2\ncluster group "Quotes Role" /moveto:BIRCH'
    found = fix("a.cmd", text)
    assert (found.summary, found.verdict.passed) == (("copy the edit on line 2 to the owner node",), True)
    assert f"{ADD} >nul || exit /b 2" in found.text


@pytest.mark.parametrize(
    "edit",
    [
        f"icm BIRCH {{ {SET} $env:NUMBER_OF_PROCESSORS }}",
        f"icm BIRCH {{ {SET} (Get-ItemProperty {HOST}).Id }}",
        f"$old = icm BIRCH {{ (Get-ItemProperty {QUOTES}).Port }}\nicm BIRCH {{ {PORT} }}",
        f"icm BIRCH {{ {SET} 1 }}\nicm CEDAR {{ {SET} 2 }}",
        f"Copy-Item a.lic \\\\BIRCH\\c$\nicm BIRCH {{ {PORT} }}",
    ],
)
def test_an_edit_that_is_tied_to_its_node_is_not_copied(edit):
    assert "Invoke-WithOwnerCopy" not in fix("a.ps1", f"{edit}\n{MOVE}", THREE).text


EXPORT = f"reg export {KEY} C:\\before.reg /y"
SIZE = f"Set-ItemProperty {QUOTES} Size 1"


@pytest.mark.slow
@pytest.mark.parametrize(
    "edits",
    [
        f"{SIZE}\nicm BIRCH {{\n{EXPORT}\n{SET} 2\n}}",
        f"{SIZE}\nicm BIRCH {{ {EXPORT} }}\nicm BIRCH {{ {SET} 2 }}",
        f"{SIZE}\nicm BIRCH {{ Get-ItemProperty {QUOTES} }} | Export-Clixml old.xml\nicm BIRCH {{ {SET} 2 }}",
        f"icm BIRCH {{\n{SIZE}\n{EXPORT}\n{SET} 2\n}}",
    ],
)
def test_a_backup_after_the_first_edit_ties_a_later_edit_to_its_node(edits):
    found = fix("a.ps1", f"{edits}\n{MOVE}")
    assert found.refusal
    assert "'Port'" not in found.text  # the routine gets the names of the values that it copies


@pytest.mark.slow
def test_a_read_that_verifies_an_edit_does_not_tie_the_next_one():
    edits = f"icm BIRCH {{\n{SET} 1\nGet-ItemProperty {QUOTES}\n{SIZE}\n}}"
    found = fix("a.ps1", f"{edits}\n{MOVE}")
    assert (found.refusal, found.verdict.passed) == ("", True)
