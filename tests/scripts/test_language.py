"""Valid PowerShell is never refused, and a change in code that failsim does not execute is never ignored."""

import pytest

import failsim
from failsim.scripts.powershell.runtime.compiler import Compiler
from failsim.syntax.errors import ParseError
from failsim.syntax.powershell.parser import parse_script
from tests.scripts.stored import run_without_cases
from tests.support.clusters import PRINT
from tests.support.clusters import PRINT_EDIT as EDIT
from tests.support.runs import run_once

VALID = [
    "$x.Cells.Item(1, 2) = 1; $task.Value('a') += 1; [Foo]::Bar(1) = 2",
    "using namespace System.IO\nusing module Tools\n[CmdletBinding()]\nparam($a = 'x' + 'y')",
    "param([Parameter(HelpMessage = @\"\nit's\n\"@)][ValidateScript({ Test-Path a`'b })]$a)",
    "function f { dynamicparam { x } begin { y } clean { z } }",
    "[DscResource()]\nclass A : B {\n[DscProperty(Key)][string]$x = 1\nhidden static [void] M([int]$a) { y }\n} f",
    "workflow w { foreach -parallel -throttlelimit 5 ($a in 1, 2) { inlinescript { x } } }",
    "configuration C { Node $a\n{ Script s\n{ SetScript = { x }\nDependsOn = '[a]b', '[c]d' } } }",
    "data d -SupportedCommand a, b { 'x' }",
    "${x}?.y; ${x}?[0]; $a = ($b)?1:2; $x.M($a ?? 1); [a]::M[int](1)",
    "(x) 4>&1 > a 2> b; while ($true) { break $label }",
    "$a[$b -as [int]].Add(1); $a[ $b -as [int] ]; $a = $b -is [int] ? 1 : 2",
    "[DSCLocalConfigurationManager()]\nconfiguration C { Node a { Settings { RefreshMode = 'Push' } } }",
]


@pytest.mark.parametrize("text", VALID)
def test_valid_syntax_is_accepted(text):
    assert Compiler(text).script(parse_script(text)).steps


@pytest.mark.parametrize("first", ["$a = 1", "param($a)"])
def test_using_must_come_first(first):
    with pytest.raises(ParseError, match="must come before"):
        parse_script(f"{first}\nusing namespace System.IO")


def verdict_of(text, run=run_once):
    cluster = PRINT.load()
    return run(failsim.runbook("change.ps1", cluster, text=text.replace("EDIT", EDIT)))


@pytest.mark.parametrize(
    "text",
    [
        "class A { [void] M() {\nEDIT } }",
        "class A { $x = $(\nEDIT) }",
        "workflow w { parallel {\nEDIT } }; w",
        "configuration C { Node a {\nRegistry r { Key = 'HKLM:\\SOFTWARE\\A' } } }; C",
        "function f([ArgumentCompleter({\nEDIT })]$a) { }; f 1",
        "\nGet-CimInstance Win32_Service | ForEach-Object Pause",
        "\nGet-ClusterNode | ForEach-Object -MemberName Evict",
        "\n(Get-ClusterNode).Pause()",
        "\n(Get-ClusterNetwork a).Role = 1",
        "$x = Get-CimInstance a\n$x.Item('Port') = 1",
        "$chosen = 1, 2 | Out-GridView -PassThru\nif ($chosen) { EDIT }",
        "$answer = Read-Host\nif ($answer -eq 'Y') { EDIT }",
        "$c = New-Object Data.SqlClient.SqlCommand; $c.CommandText = 'x'\n$c.ExecuteNonQuery()",
        "$h = @{ a = 1 }; $h[$env:WHICH] = 2\nif ($h.a -eq 1) { EDIT }",
        "function f { 1\nEDIT }; f | Select-Object -First 1",
        "\nRemove-Variable $env:WHICH",
        "Get-Date 2> (\nEDIT)",
        "\nif ($PID -ne 4242) { EDIT }",
        "\nif ($PSScriptRoot -like 'D:*') { EDIT }",
        "#requires -Version 7\nif ($PSVersionTable.PSVersion.Minor -gt 2) { EDIT }",
        "\nSet-Variable x 1 -Option AllScope",
    ],
)
def test_the_second_line_is_unresolved(text):
    verdict = verdict_of(text, run_without_cases)
    assert 2 in [each.line for each in verdict.passed_over]
    assert not verdict.writes


@pytest.mark.parametrize(
    "text",
    [
        "$c = New-Object PSCredential 'a', (Read-Host -AsSecureString); $null = $c.GetNetworkCredential().Password",
        "$m = New-Object Net.Mail.MailMessage; $m.Subject = 'a'; $m.To.Add('b')",
        "$Host.UI.RawUI.WindowTitle = 'a'; (Get-Host).UI.RawUI.WindowTitle = 'b'; $Host.UI.WriteLine('c')",
        'function Write-Log([string]$Text) { Write-Host $Text }; Write-Log "on $((Get-Process).Count)"',
        "$n = [math]::Round((Get-Process).Count / 2); $b = [Text.Encoding]::UTF8.GetBytes('a')",
        "class Entry { [string]$Name; [string] Upper() { return $this.Name.ToUpper() } }",
        "Get-Process | ForEach-Object Name",
    ],
)
def test_harmless_code_does_not_spoil_a_pass(text):
    verdict = verdict_of(f"{text}\nEDIT")
    assert (len(verdict.writes), list(verdict.passed_over)) == (1, [])


def test_a_method_named_to_foreach_object_is_executed():
    text = "[Microsoft.Win32.Registry]::LocalMachine.OpenSubKey('SOFTWARE', $true) | % SetValue Seats 80"
    assert [write.label for write in verdict_of(text).writes] == ["line 1"]


def test_without_cases_a_confirmation_is_an_open_question():
    verdict = verdict_of("if ((Read-Host 'Continue? (Y/N)') -eq 'Y') { EDIT }", run_without_cases)
    assert (verdict.passed, list(verdict.writes)) == (None, [])
    assert "cases: all" in verdict.unresolved[0].remedy
