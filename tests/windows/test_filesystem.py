"""A file exists only on the node that wrote it, until it is copied to another."""

import json

import pytest

import failsim
from tests.scripts.ports import KEY, build_scenario, ports
from tests.support.runs import run_once

CLUSTER = r"""scenario: A service whose settings no checkpoint holds
cluster:
  profile: wsfc
  nodes: [NODE1, NODE2]
  groups: {App: {preferred_owners: [NODE1], resources: {Service: {}}}}
registry: {all: {'HKLM\SOFTWARE\Contoso\S': {Port: 80}}}
"""
LONG = KEY.replace("HKLM", "HKEY_LOCAL_MACHINE")
SAVED = f"reg add {KEY} /v Port /t REG_DWORD /d 81 /f\nreg export {KEY} C:\\Temp\\s.reg /y"
IMPORTED = r"psexec \\NODE2 reg import C:\Temp\s.reg"
INVOKED = "Invoke-Command NODE2 { reg import C:\\Temp\\s.reg }"
BY_OBJECTS = r"""Set-ItemProperty HKLM:\SOFTWARE\Contoso\S Port 81
Get-ItemProperty HKLM:\SOFTWARE\Contoso\S | Export-Clixml C:\Temp\s.xml
WAY
Invoke-Command NODE2 {
    $old = Import-Clixml C:\Temp\s.xml
    if ($old) { Set-ItemProperty HKLM:\SOFTWARE\Contoso\S Port $old.Port }
}"""


@pytest.mark.parametrize(
    ("file", "text"),
    [
        ("a.cmd", f"{SAVED}\n{IMPORTED}"),
        ("a.cmd", f"{SAVED}\ncopy C:\\Temp\\s.reg \\\\NODE2\\c$\\Temp\\t.reg\n{IMPORTED}"),
        ("a.cmd", f"{SAVED}\ncopy C:\\Temp\\s.reg \\\\NODE2\\c$\\Temp\ndel \\\\NODE2\\c$\\Temp\\s.reg\n{IMPORTED}"),
        ("a.ps1", f"{SAVED}\n{INVOKED}"),
        ("a.ps1", f"{SAVED}\nCopy-Item C:\\Temp\\s.reg C:\\Temp\\t.reg\n{INVOKED}"),
        ("a.txt", f"On NODE1:\n{SAVED}\nOn NODE2:\nreg import C:\\Temp\\s.reg"),
    ],
)
def test_file_on_another_node_is_not_imported(file, text):
    verdict = build_scenario(CLUSTER, file, text)
    assert ports(verdict)[1] == 80
    (passed,) = verdict.passed_over
    assert "reg import" in passed.text
    assert "was written on NODE1 and is not on NODE2" in passed.why or "was deleted" in passed.why


@pytest.mark.sampled(one_in=3)
@pytest.mark.parametrize(
    ("file", "text"),
    [
        ("a.cmd", f"{SAVED}\nWAY\n{IMPORTED}".replace("WAY", way))
        for way in (
            r"copy /y C:\Temp\s.reg \\NODE2\c$\Temp\ >nul",
            r"copy C:\Temp\s.reg \\node2.contoso.local\C$\Temp",
            r"xcopy C:\Temp\*.reg \\NODE2\c$\Temp /y",
            r"robocopy C:\Temp \\NODE2\c$\Temp s.reg /r:1",
            r"robocopy C:\Temp \\NODE2\c$\Temp /e",
            r"psexec \\NODE2 cmd /c copy \\NODE1\c$\Temp\s.reg C:\Temp\s.reg",
            "net use Z: \\\\NODE2\\c$\nmove C:\\Temp\\s.reg Z:\\Temp",
            "cd /d C:\\Temp\ncopy s.reg \\\\NODE2\\c$\\Temp\\s.reg",
            "pushd \\\\NODE2\\c$\ncd Temp\ncopy C:\\Temp\\s.reg s.reg\npopd",
            r'powershell -Command "Copy-Item C:\Temp\s.reg \\NODE2\c$\Temp"',
        )
    ]
    + [
        ("a.ps1", f"{SAVED}\n{way}\n{INVOKED}")
        for way in (
            r"Copy-Item C:\Temp\s.reg -Destination \\NODE2\c$\Temp -Force",
            "$s = New-PSSession NODE2\nCopy-Item C:\\Temp\\s.reg -Destination C:\\Temp -ToSession $s",
            "foreach ($n in 'NODE2') { copy C:\\Temp\\s.reg \"\\\\$n\\c$\\Temp\\\" }",
            r"Get-Content C:\Temp\s.reg | Set-Content \\NODE2\c$\Temp\s.reg",
            "New-PSDrive N FileSystem \\\\NODE2\\c$ | Out-Null\nCopy-Item C:\\Temp\\s.reg N:\\Temp\\s.reg",
            r"cmd /c copy C:\Temp\s.reg \\NODE2\c$\Temp",
            r"[IO.File]::Copy('C:\Temp\s.reg', '\\NODE2\c$\Temp\s.reg', $true)",
            r"[IO.File]::WriteAllText('\\NODE2\c$\Temp\s.reg', [System.IO.File]::ReadAllText('C:\Temp\s.reg'))",
        )
    ]
    + [
        ("a.cmd", SAVED.replace("C:", r"\\FS1\share") + "\n" + IMPORTED.replace("C:", r"\\FS1\share")),
        ("a.cmd", SAVED.replace("C:", r"\\NODE2\c$") + "\n" + IMPORTED),
        ("a.cmd", SAVED + "\n" + IMPORTED.replace("C:", r"\\NODE1\c$")),
        ("a.cmd", SAVED + " >nul 2>&1\n" + IMPORTED.replace("C:", r"\\NODE1\c$")),
        ("a.cmd", SAVED.replace("Temp", "ClusterStorage") + "\n" + IMPORTED.replace("Temp", "ClusterStorage")),
    ],
)
def test_copied_file_exists_on_the_target_node(file, text):
    verdict = build_scenario(CLUSTER, file, text)
    assert verdict.passed_over == ()
    assert ports(verdict)[1] == 81


@pytest.mark.parametrize(
    ("way", "there"),
    [("", {"unknown": "$old.Port"}), ("Copy-Item C:\\Temp\\s.xml \\\\NODE2\\c$\\Temp", 81)],
    ids=["not copied", "copied"],
)
def test_exported_objects_are_on_their_node(way, there):
    verdict = build_scenario(CLUSTER, "a.ps1", BY_OBJECTS.replace("WAY", way))
    assert verdict.passed_over == ()
    assert ports(verdict)[1] == there


@pytest.mark.parametrize(
    ("keeps", "reads"),
    [
        (r"ConvertTo-Json | Out-File C:\Temp\s", r"Get-Content C:\Temp\s -Raw | ConvertFrom-Json"),
        (r"Export-Csv C:\Temp\s -NoTypeInformation", r"Import-Csv C:\Temp\s"),
        (r"Export-Clixml C:\Temp\s", r"Import-Clixml C:\Temp\s"),
    ],
    ids=["json", "csv", "clixml"],
)
def test_exported_objects_can_be_imported_again(keeps, reads):
    text = rf"""Get-ItemProperty HKLM:\SOFTWARE\Contoso\S | {keeps}
Set-ItemProperty HKLM:\SOFTWARE\Contoso\S Port 81
$old = {reads}
Set-ItemProperty HKLM:\SOFTWARE\Contoso\S Port ([int]$old.Port + 2)"""
    assert ports(build_scenario(CLUSTER, "a.ps1", text))[0] == 82


def test_exported_cluster_object_keeps_its_state():
    text = r"""Get-ClusterResource Service | Export-Clixml C:\Temp\s
if ((Import-Clixml C:\Temp\s).State -eq 'Online') { Set-ItemProperty HKLM:\SOFTWARE\Contoso\S Port 81 }"""
    assert ports(build_scenario(CLUSTER, "a.ps1", text))[0] == 81


@pytest.mark.parametrize(("moves", "there"), [("", 80), ("cluster group App /moveto:NODE2 /wait", 81)])
def test_clustered_disk_follows_its_group(moves, there):
    cluster = failsim.loads(CLUSTER.replace("{Service: {}}", "{'Disk S:': {type: Physical Disk}, Service: {}}"))
    text = f"{SAVED}\n{moves}\n{IMPORTED}".replace("C:", "S:")
    assert ports(run_once(failsim.runbook("a.cmd", cluster, text=text)))[1] == there


def test_a_file_beside_the_procedure_is_on_every_node(tmp_path):
    (tmp_path / "s.reg").write_text(f'Windows Registry Editor Version 5.00\n\n[{LONG}]\n"Port"=dword:51\n')
    (tmp_path / "a.cmd").write_text(f"{IMPORTED}\ncopy C:\\Temp\\s.reg C:\\Temp\\t.reg\nreg import C:\\Temp\\t.reg")
    verdict = run_once(failsim.runbook(tmp_path / "a.cmd", failsim.loads(CLUSTER)))
    assert verdict.passed_over == ()
    assert ports(verdict) == [81, 81]


def test_later_steps_see_files_saved_by_earlier_steps():
    steps = rf"""steps:
  - do: [reg add {KEY} /v Port /t REG_DWORD /d 81 /f, reg export {KEY} C:\Temp\s.reg]
  - do: reg import C:\Temp\s.reg
    on: NODE2
  - script: |
      if (Test-Path C:\Temp\s.reg) {{ Copy-Item C:\Temp\s.reg \\NODE2\c$\Temp\t.reg }}
  - do: reg import C:\Temp\t.reg
    on: NODE2
"""
    verdict = run_once(failsim.loads(CLUSTER + steps))
    assert ports(verdict)[1] == 81
    assert [str(write.fate) for write in verdict.writes][-2:] == ["rejected", "kept"]


def test_shares_of_a_down_node_are_unavailable():
    steps = rf"""steps:
  - {{do: [reg add {KEY} /v Port /t REG_DWORD /d 81 /f, reg export {KEY} C:\s.reg], on: NODE2}}
  - {{fault: crash, node: NODE2}}
  - do: reg import \\NODE2\c$\s.reg
"""
    verdict = run_once(failsim.loads(CLUSTER + steps))
    assert ports(verdict)[0] == 80
    assert [str(write.fate) for write in verdict.writes][1:] == ["rejected"]


@pytest.mark.parametrize("saves", [f"script: reg export {KEY} C:\\s.reg /y", f"do: reg export {KEY} C:\\s.reg /y"])
@pytest.mark.parametrize("found", [80, 81])
def test_schedules_that_differ_only_in_a_file_are_not_merged(saves, found):
    """The edit comes before the export or after it; by the import nothing else tells the two apart."""
    steps = rf"""steps:
  - at: {{between: [1s, 9s]}}
    do: reg add {KEY} /v Port /t REG_DWORD /d 81 /f
  - {{at: 5s, {saves}}}
  - {{at: 20s, do: reg add {KEY} /v Port /t REG_DWORD /d 82 /f}}
  - {{at: 30s, do: 'reg import C:\s.reg'}}
expect: {{registry: {{NODE1: {{'{KEY}': {{Port: {found}}}}}}}}}
"""
    checked = failsim.check(failsim.loads(CLUSTER + steps))
    assert checked.complete
    assert checked.passed is False


@pytest.mark.parametrize(
    ("line", "there"),
    [
        (r"copy C:\Temp\s.reg \\NODE2\c$\Temp", 81),
        (r"copy C:\Temp\s.reg \\FS1\backup", 80),
        ("Transfer s.reg to the other server.", 80),
    ],
)
def test_only_a_command_copies_a_file_to_another_node(line, there):
    text = f"On NODE1:\n{SAVED}\n\n{line}\n\nOn NODE2:\nreg import C:\\Temp\\s.reg"
    verdict = build_scenario(CLUSTER, "a.txt", text)
    assert ports(verdict)[1] == there
    assert bool(verdict.passed_over) == (there == 80)


@pytest.mark.parametrize(
    "makes",
    [
        r"echo done > %TEMP%\port.done",
        r"copy nul %TEMP%\port.done",
        r"reg export HKLM\SOFTWARE\Contoso\S %TEMP%\port.done",
        r"New-Item $env:TEMP\port.done",
        r"cmd /c echo done > %TEMP%\port.done",
    ],
)
@pytest.mark.parametrize(
    "asks",
    [r"if exist %TEMP%\port.done EDIT", r"if (Test-Path $env:TEMP\port.done) { EDIT }"],
    ids=["cmd", "powershell"],
)
def test_line_finds_a_file_written_by_another_line(makes, asks):
    edit = f"reg add {KEY} /v Port /t REG_DWORD /d 81 /f"
    head = f"{CLUSTER}accept_warnings: [ambiguous-input]\n"
    found = [
        run_once(failsim.loads(f"{head}steps: {json.dumps([{'do': line} for line in lines])}"))
        for lines in ([makes, asks.replace("EDIT", edit)], [asks.replace("EDIT", edit)])
    ]
    assert [ports(verdict)[0] for verdict in found] == [81, 80]
