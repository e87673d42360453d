"""Every command that could change something is executed, not reached for a stated reason, or unresolved."""

import re

import pytest
from msgspec.structs import replace

import failsim
from failsim.history.account import STOPPED, Location
from failsim.scripts.markers import find_harmless_markers
from failsim.scripts.powershell.vm import account, interpreter
from tests.support.runs import run_once
from tests.support.short_scripts import CLUSTER, SHORT, expanded, port, run, run_stored


@pytest.mark.parametrize(
    ("text", "line", "why"),
    [
        ("if ($false) {\nSTOP }", 2, "the condition on line 1 is false"),
        ("if ($true) { 1 } else {\nSTOP }", 2, "the condition on line 1 is true"),
        ("switch (1) { 1 { 1 }\n2 { STOP } }", 2, "does not match"),
        ("switch (1) { 1 { 1 }\ndefault { STOP } }", 2, "another case"),
        ("$true -or\n(STOP)", 2, "the left side"),
        ("try { 1 } catch {\nSTOP }", 2, "runs only if the try block"),
        ("trap {\nSTOP }", 2, "no error triggers its trap"),
        ("function Undo {\nSTOP }", 2, "the function Undo is never called"),
        ("function Undo {\nSTOP }\nif (0) { Undo }", 2, "the condition on line 3 is false"),
        ("function Undo { if ($args) { Undo }\nSTOP }", 2, "itself"),
        ("function F { return\nSTOP }\nF", 2, "'return' on line 1"),
        ("foreach ($i in 1) { continue\nSTOP }", 2, "'continue' on line 1"),
        ("$undo = {\nSTOP }\nif (0) { Invoke-Command $undo }", 2, "the condition on line 3 is false"),
    ],
)
def test_a_command_that_is_not_reached_is_a_warning(text, line, why):
    verdict = run(f"{text}\nEDIT")
    assert verdict.passed
    first = verdict.to_json()["not_reached"][0]
    assert (first["line"], first["text"]) == (line, SHORT["STOP"])
    assert why in first["why"]


@pytest.mark.parametrize(
    ("text", "line", "why"),
    [
        ("Get-ChildItem KEY\\Leaf |\nSet-ItemProperty -Name A -Value 2", 2, "no pipeline input"),
        ("Get-ChildItem KEY\\Leaf | % {\nEDIT }", 2, "no pipeline input"),
        ("Get-ClusterResource | ? Name -eq Spoler |\nStop-ClusterResource", 2, "no pipeline input"),
        ("function F { process {\nEDIT } }\n@() | F", 2, "no pipeline input"),
        ("$b = {\nEDIT }\n1 | % $b\n@() | % $b", 2, "no pipeline input"),
        ("foreach ($x in $nothing) {\nEDIT }", 2, "zero times"),
        ("while ($false) {\nEDIT }", 2, "zero times"),
        ("for ($i = 0; $i -lt 0; $i++) {\nEDIT }", 2, "zero times"),
        ("function F { EDIT }\nF\nforeach ($x in @()) { F }", 3, "zero times"),
        ("@().ForEach({\nEDIT })", 2, "empty"),
        ("try { Get-Item KEY\\No -ea Stop\nEDIT } catch { }", 2, "an error on line 1"),
        ("try { Get-Item KEY\\No -ea Stop } catch { return } finally { 1 }\nEDIT", 2, "follows an error"),
        ("if (!$Port) { Write-Error 'Pass -Port'; return }\nSTOP", 2, "follows an error: Pass -Port"),
        ("if (!$Port) { Write-Error 'Pass -Port'; exit }\nSTOP", 2, "follows an error: Pass -Port"),
        ("if (1 / 0) {\nSTOP }", 2, "an error on line 1"),
        ("$unused = {\nEDIT }", 2, "never run"),
        ("1 | Format-Table @{ Expression = {\nEDIT } }", 2, "did not run"),
        ("switch (1, 2) { 1 { $steps = @({\nSTOP }) } }", 2, "never run"),
        ("$b = {\nEDIT }; & $b; 1 | Format-Table @{ Expression = $b }", 2, "did not run"),
        ("Set-ItemProperty KEY\\No* A 1", 1, "nothing to change"),
        ("Import-Module .\\Missing.psm1", 1, "not found in the script's folder"),
        ("(Get-ClusterResource Spooler).Name = 'New'", 1, "not simulated"),
        ("function F { dynamicparam {\nSTOP } end { } }\nF", 2, "dynamicparam"),
    ],
)
def test_any_other_command_is_unresolved_even_if_another_edit_is_kept(text, line, why):
    verdict = run(f"EDIT; {text}")
    assert verdict.passed is None
    first = verdict.to_json()["passed_over"][0]
    assert first["line"] == line
    assert why in first["why"]
    assert first["remedy"]


@pytest.mark.parametrize(
    "text",
    [
        "while ((Get-ClusterResource Spooler).State -ne 'Online') { Start-Sleep 1 }",
        "Get-ChildItem KEY\\Leaf | % { Write-Host $_ }",
        "function Log($text) { Write-Host $text }\nforeach ($x in @()) { Log $x }",
        '$log = "$env:TEMP\\a.log"\ntry { 1 } catch { Remove-Item $log }',
        "if (Get-Process x) { Invoke-Command NODE2 { Get-Date } }",
    ],
)
def test_harmless_command_needs_no_account_entry(text):
    verdict = run(f"{text}\nEDIT")
    assert verdict.passed
    assert not verdict.not_reached


@pytest.mark.parametrize(
    "text",
    [
        "if ((Read-Host 'Continue?') -eq 'y') { EDIT } else { STOP }",
        "try { Get-Process x -ea Stop; EDIT } catch { STOP }",
    ],
)
def test_a_guess_may_lead_to_a_change(text):
    assert run(text).passed


def test_a_script_that_exceeds_a_limit_is_inconclusive(monkeypatch):
    monkeypatch.setattr(interpreter, "MOST_ASKS", 20)
    assert run("EDIT\n$i = 0; while ($true) { $i++; Start-Sleep 1 }").passed is None


@pytest.mark.parametrize(
    ("text", "line", "why"),
    [
        ("(Get-Process x) -and\n(STOP)", 2, "Get-Process"),
        ("function F($p) {\nRemove-Item $p }\nif (Get-Process x) { F KEY\\Leaf }", 2, "Get-Process"),
        ("if (Get-Process x) { Get-Item KEY |\nSet-ItemProperty -Name A -Value 1 }", 2, "Get-Process"),
        ("if ((Read-Host 'Continue?') -eq 'yes') {\nSTOP }", 2, "Read-Host"),
        ("if ((Read-Host 'Continue?') -ne 'yes') { exit }\nSTOP", 1, "Read-Host"),
        ("try { Get-Process x -ea Stop } catch {\nSTOP }", 1, "fails"),
        ("try { Get-Service Other -ErrorAction Stop } catch { $none = 1 }\nif ($none) { STOP }", 1, "fails"),
        ("if ((Get-ItemProperty HKLM:\\Cluster).ClusterName) {\nSTOP }", 2, "ClusterName"),
        ("Get-Process x; if (!$?) {\nSTOP }", 2, "Get-Process"),
    ],
)
def test_a_command_that_depends_on_an_unknown_is_unresolved_only_without_cases(text, line, why):
    assert run(f"EDIT; {text}").passed
    (first, *_) = run_stored(f"EDIT; {text}").to_json()["passed_over"]
    assert (first["line"], why in first["why"]) == (line, True)
    assert "cases: all" in first["remedy"]


def test_what_if_is_a_reason_not_to_run():
    verdict = run("EDIT\nEDIT -WhatIf")
    assert (verdict.passed, [each.why for each in verdict.not_reached]) == (True, ["-WhatIf is in effect"])


def test_every_command_behind_an_early_end_is_listed():
    verdict = run("if ($true) { throw 'no' }\nSTOP\nEDIT\nSTART")
    assert [(each.location.line, each.code) for each in verdict.unresolved] == [(n, STOPPED) for n in (2, 3, 4)]


def test_a_file_of_functions_needs_a_call():
    text = "function Set-Port($Port) {\nSet-ItemProperty KEY Port $Port }\nfunction Undo { STOP }"
    assert all("--call" in each.remedy for each in run(text).unresolved)
    assert run(text).passed is None
    called = run(text, call="Set-Port -Port 8080")
    assert (called.passed, port(called), [each.location.line for each in called.not_reached]) == (True, 8080, [3])
    with pytest.raises(
        failsim.ScenarioError, match="must name a function in the file; the file defines Set-Port, Undo"
    ):
        run(text, call="Set-Prot 1")
    assert run(f"Import-Module FailoverClusters\n{text}", call="Get-Date").passed is None
    assert run(f"{text}\nexit 0", call="Set-Port 1").passed is None


@pytest.mark.parametrize(
    "command",
    [
        r"Remove-Item C:\Temp\a.log, KEY\Laef*",
        r"Remove-Item KEY\Laef, C:\Temp\a.log -ErrorAction SilentlyContinue",
        r"Set-ItemProperty KEY\Leaf, KEY\Laef* -Name A -Value 2",
        r"Remove-ItemProperty KEY\Leaf -Name A, B*",
    ],
)
def test_one_target_does_not_hide_another_that_is_missing(command):
    assert [each.location.line for each in run(f"EDIT\n{command}").unresolved] == [2]


@pytest.mark.parametrize(
    "moves",
    [
        r"Push-Location KEY\Leaf -StackName a; Push-Location HKLM:\SOFTWARE; Pop-Location -StackName A",
        r"Push-Location -StackName a; cd KEY\Leaf; Push-Location C:\; Set-Location -StackName a; Pop-Location",
        r"Push-Location KEY\Leaf; Push-Location C:\ -StackName a; Pop-Location",
    ],
)
def test_location_stacks_are_separate(moves):
    verdict = run(f"Set-Location KEY\n{moves}\nSet-ItemProperty . Port 7")
    assert (verdict.passed, port(verdict)) == (True, 7)


@pytest.mark.parametrize(
    "moves",
    [
        r"cd (Get-Content D:\key.txt)",
        r"if (Test-Path D:\a) { cd Leaf }",
        r"function Go { cd Leaf }; if (Test-Path D:\a) { Go }; cd ..",
        r"cd KEY\L*",
    ],
)
def test_a_relative_path_is_unknown_after_an_unknown_change_of_location(moves):
    verdict = run_stored(f"cd KEY\n{moves}\nSet-ItemProperty . Port 7\nNew-Item Sub\ncd KEY\nSet-ItemProperty . Port 8")
    assert ([each.location.line for each in verdict.unresolved], port(verdict)) == ([3, 4], 8)


def test_the_location_stays_if_the_key_does_not_exist():
    assert port(run("cd KEY\ncd Laef\nSet-ItemProperty . Port 7")) == 7


def test_an_assignment_to_a_registry_path_is_unresolved():
    assert run("EDIT\n${KEY} = 1").passed is None


@pytest.mark.parametrize("hour", ["(Get-Date).Hour", "[int](Get-Date -Format HH)"])
def test_the_time_of_day_is_unknown_unless_the_scenario_states_it(hour):
    text = expanded(f"EDIT\nif ({hour} -ge 22) {{ STOP }}")
    assert "starts_at" in run_stored(text).unresolved[0].remedy
    assert not run(text).not_reached
    at_noon = replace(CLUSTER, cluster=replace(CLUSTER.cluster, starts_at=12 * 3_600_000_000), text="")
    verdict = run_once(failsim.runbook("change.ps1", at_noon, text=text))
    assert (verdict.passed, [each.location.line for each in verdict.not_reached]) == (True, [2])


def test_a_write_through_an_opened_key_of_windows_is_judged():
    opens = r"$k = [Microsoft.Win32.Registry]::LocalMachine.OpenSubKey('SYSTEM\CurrentControlSet\Control\Lsa', $true)"
    verdict = run_stored(f"{opens}\n$k.SetValue('A', 1)\n$k.Close()")
    assert [write["fate"] for write in verdict.to_json()["writes"]] == ["unprotected"]
    assert (len(verdict.assumptions), list(verdict.unresolved)) == (1, [])
    assert run_stored(f"{opens}\nEDIT\nif ($k) {{ STOP }}").passed is None


def test_an_error_of_powershell_in_a_pasted_session_is_no_command():
    verdict = run("PS C:\\> EDIT\nSet-ItemProperty : Der Zugriff ist nicht erlaubt.", "session.txt")
    assert verdict.passed is None


def test_the_account_changes_no_event(monkeypatch):
    text = "if ($false) { STOP }\nforeach ($x in @()) { STOP }\nEDIT"
    verdict = run(text)
    assert verdict.unresolved
    assert verdict.not_reached
    monkeypatch.setattr(account, "entries", lambda _: [])
    assert run(text).history == verdict.history


def test_commands_of_a_called_file_have_its_lines(tmp_path):
    (tmp_path / "inner.ps1").write_text(expanded("EDIT\nif (0) { STOP }\n@() | % { STOP }"), encoding="utf-8")
    verdict = run("\n.\\inner.ps1", tmp_path / "change.ps1")
    found = [each.location for each in (*verdict.writes, *verdict.not_reached, *verdict.unresolved)]
    assert found == [Location(line, "inner.ps1", 2) for line in (1, 2, 3)]


@pytest.mark.parametrize(
    ("text", "lines"),
    [
        ("notify.exe  # failsim: harmless", {1}),
        ("# failsim: harmless, it only sends mail\nnotify.exe", {2}),
        ("rem failsim: harmless\nnotify.exe & rem failsim: harmless", {2}),
        ("Write-Host ' # failsim: harmless'; setup.exe", set()),
        ("setup.exe # not failsim: harmless", set()),
    ],
)
def test_a_comment_marks_its_own_line_or_the_next(text, lines):
    assert find_harmless_markers(text) == lines


def test_a_harmless_comment_is_an_assumption_and_hides_no_loss():
    verdict = run("notify.exe # failsim: harmless\nEDIT")
    assert (verdict.passed, [each.text for each in verdict.assumptions]) == (True, ["notify.exe"])
    assert run("STOP\nEDIT # failsim: harmless\nSTART").passed is False


SETS = """[CmdletBinding(DefaultParameterSetName = 'Apply')]
param([Parameter(ParameterSetName = 'Apply', Position = 0)][ValidateRange(1, 9000)][int]$Port = 1,
      [Parameter(ParameterSetName = 'Undo', Mandatory)][switch]$Undo,
      [Parameter(ParameterSetName = 'Undo', Mandatory)][int]$From)
if ($PSCmdlet.ParameterSetName -eq 'Undo') { $Port = $From }
Set-ItemProperty KEY Port $Port"""


@pytest.mark.parametrize(
    ("text", "arguments", "right"),
    [
        ("begin { $p = 1 } process { $p += 1 } end { Set-ItemProperty KEY Port $p }", [], 2),
        ("function F($p = 3) { end { Set-ItemProperty KEY Port $p } }\nF", [], 3),
        ("Invoke-Command NODE1 { process { EDIT } }", [], 1),
        ("trap { continue }\nthrow 'x'\nEDIT", [], 1),
        ("$p = 1\ntrap { $script:p = 2 }\n1 / 0\nSet-ItemProperty KEY Port $p", [], 2),
        ("trap { continue }\ntrap [Management.Automation.ItemNotFoundException] { EDIT }\ngi KEY\\No -ea Stop", [], 1),
        ("trap { break }\nthrow 'x'\nEDIT", [], None),
        (SETS, [], 1),
        (SETS, ["8080"], 8080),
        (SETS, ["-Undo", "-From:7"], 7),
        (SETS, ["-Undo"], None),
        (SETS, ["-Port", "9999"], None),
        (
            "param($Ports, [switch]$Skip)\nif (!$Skip) { Set-ItemProperty KEY Port $Ports[1] }",
            ["4,5", "-Skip:$false"],
            5,
        ),
        ("param([string]$Text)\nSet-ItemProperty KEY Port $Text.Length", ["-Text", "a,007"], 5),
        ("Set-ItemProperty KEY Port ($args[0] + 1)", ["41"], 42),
    ],
)
def test_named_blocks_traps_and_arguments_work_as_in_powershell(text, arguments, right):
    verdict = run(text, arguments=arguments)
    assert (port(verdict) if verdict.passed else verdict.passed) == right


NAME = "correct the name( '(Spoler|NODE9)' on line 1)?, or add it to the cluster file.*"
FILE = "copy the file to the script's folder"
ADD = "reg add HKLM\\SOFTWARE\\Contoso\\S /v Port /f /d"


@pytest.mark.parametrize(
    ("file", "text", "remedy"),
    [
        ("a.ps1", "Stop-ClusterResource Spoler", NAME),
        ("a.ps1", "Move-ClusterGroup Print -Node NODE9", NAME),
        ("a.ps1", "Invoke-Command NODE9 { EDIT }", NAME),
        ("a.ps1", "Restart-Computer NODE9", NAME),
        ("a.ps1", "cluster res Spoler /off", NAME),
        ("a.cmd", "cluster res Spoler /off", NAME),
        ("a.cmd", "sc \\\\NODE9 stop clussvc", NAME),
        ("a.cmd", f"psexec \\\\NODE9 {ADD} 1", NAME),
        ("a.cmd", "shutdown /r /m \\\\NODE9", NAME),
        ("a.ps1", "reg import port.reg", FILE),
        ("a.ps1", ".\\other.ps1", FILE),
        ("a.cmd", "reg import port.reg", FILE),
        ("a.cmd", "call other.cmd", FILE),
        ("a.cmd", "powershell -File other.ps1", FILE),
        ("a.cmd", "copy C:\\Temp\\a.reg b.reg\nreg import b.reg", FILE),
        ("a.cmd", f"for /f %%p in (port.txt) do {ADD} %%p", FILE),
        ("a.cmd", f"for /f %%p in (C:\\Temp\\port.txt) do {ADD} %%p", FILE),
    ],
)
def test_unknown_name_or_missing_file_gets_a_matching_remedy(file, text, remedy):
    verdict = run_stored(text, file)
    (entry,) = verdict.unresolved
    assert re.fullmatch(remedy, entry.remedy)
    assert verdict.passed is None


def test_an_unsupported_command_is_still_offered_the_harmless_comment():
    (entry,) = run("shutdown /a", "a.cmd").unresolved
    assert "the comment 'failsim: harmless'" in entry.remedy
