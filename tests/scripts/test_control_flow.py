"""Statements and operators decide a verdict as they do in PowerShell 7.6."""

import json

import pytest

import failsim
from failsim.syntax.powershell.parser import is_valid_script
from tests.scripts.sampling import with_safe_twins
from tests.support.license_server import CLUSTER
from tests.support.runs import run_once

cluster = CLUSTER.load()

SET = r"Set-ItemProperty HKLM:\SOFTWARE\Kestrel\License Seats 7"
LOSE = f"Stop-ClusterResource 'License Server'; {SET}0; Start-ClusterResource 'License Server'"

# Each condition is true after its script.
CONDITIONS = [
    ("switch (1) { { return $false } { } default { $x = 1 } }", "$x"),
    ("$x = 0; switch (1) { { $x = 4; $true } { } }", "!$x"),
    ("switch ('') { $null { } default { $x = 1 } }", "$x"),
    ("switch -Regex -Exact ('ab') { a { } default { $x = 1 } }", "$x"),
    ("switch (1) { 1 { $_ = 2 } 2 { $x = 1 } }", "$x"),
    ("$n = 0; 1, 2 | % { param($a) $n++ }", "$n -eq 2"),
    ("$n = 0; 1, 2 | sort { param($a) $n++; $_ }", "$n -eq 0"),
    ("$n = '5'; $n++", "$n -eq 5"),
    ("$x = $n++", "$x -eq 0"),
    ("[int]$script:n = 0; $n++", "$n -eq 1"),
    ("$x = @(1 | ? { $false })", "$x.Name -notmatch 'a'"),
    ("$x = $()", "$x -notmatch 'a'"),
    ("$x, $y = 1 | ? { $false }", "$x -notmatch 'a'"),
    ("[string[]]$script:x = 1 | ? { $false }", "!($x -notmatch 'a')"),
    ("function f { [string[]]$x = 1 | ? { $false }; $x -notmatch 'a' }", "f"),
    ("function f { . { }; [string[]]$x = 1 | ? { $false }; $x -notmatch 'a' }", "!(f)"),
    ("[array]$x = 1 | ? { $false }", "$x.Count -eq 0"),
    ("function f { $x = $null; [array]$x = 1 | ? { $false }; @($x).Count }", "!(f)"),
    ("function f { [array]$x = 1 | ? { $false }; @($x).Count; Remove-Variable x }", "!(f)"),
    ("function f { [array]$local:x = 1 | ? { $false }; @($x).Count }", "f"),
    ("1 | % { [array]$x = 1 | ? { $false } }", "@($x).Count -eq 0"),
    ("$r = Start-Job { [array]$x = 1 | ? { $false }; @($x).Count } | Wait-Job | Receive-Job", "$r -eq 0"),
    ("$n = 0; do { [array]$x = 1 | ? { $false }; $n++; Start-Sleep 1 } while ($n -lt 3)", "$n -eq 3"),
    ("[Collections.ArrayList]$x = 1 | ? { $false }", "$null -eq $x"),
    ("[Collections.Generic.List[string]]$x = $null", "$null -eq $x"),
    ("$x = $null | % Name", "@($x).Count -eq 1"),
    ("$x = 1, 2 | % { New-Object psobject -Property @{ a = 1 | ? { $false } } } | select a", "!$x.a"),
    ("$x = 1 | ? { $false }", "$null -notin $x"),
    ("$x = 1, 2 | % { [pscustomobject]@{ a = 1 | ? { $false } } }", "!$x.a"),
    ("$x = 1, 2 | % { [pscustomobject]@{ a = 1 } }", "$x.b"),
    ("$x = $null, $null", "!$x.a"),
    ("$x = 1 | select @{ n = 'a'; e = { } } | ? a -notmatch b", "!$x"),
    ("$x = 1, $null, 2", "$x[0..5].Count -eq 3"),
    ("$x = [ordered]@{ a = 1 } + @{ b = 2 }", "$x[0]"),
    ("$x = @{ b = 1 }, @{ a = 1 } | % { [pscustomobject]$_ } | Sort-Object a", "$x[0].a"),
    ("$x, $y = $null, '' | % { [pscustomobject]@{ a = $_ } }", "Compare-Object $x $y -Property a"),
    ("$x = @($null | Format-Table)", "$x.Count -eq 0"),
    ("Set-StrictMode -Version 2; $x = 0; try { (5).Length } catch { $x = 1 }", "$x"),
    ("$x = [pscustomobject]@{ a = $null } | select -Expand a", "@($x).Count -eq 0"),
    ("$x = 1 | select @{ n = 'a'; e = { } }", "!($x.a -notmatch 'a')"),
    ("1 | % { param([int]$a) }; $a = '05'", "$a -is [string]"),
    ("[int][string]$x = '05'", "$x -is [int]"),
    ("function f { [ValidateRange(1, 5)]$script:n = 1 }; f; try { $n = 9 } catch { }", "$n -eq 1"),
    ("$n = $PID; try { $n++ } catch { $x = 1 }", "!$x"),
    ("Set-StrictMode -Version 2; try { ([pscustomobject]@{ a = 1 }, 2).a } catch { $x = 1 }", "$x"),
    ("Set-StrictMode -Version 2; $x = 0; try { @{ 1 = $null }.1 } catch { $x = 1 }", "!$x"),
    ("$x = 'aa', 'b' | Sort-Object @{ Expr = { $_.Length } }", "$x[0] -eq 'b'"),
    ("$x = Compare-Object 1, 2 2, 1 -IncludeEqual", "$x[0].InputObject -eq 1"),
    ("$x = Compare-Object $HOME $HOME", "!$x"),
    ("$x = @() | Compare-Object 1", "!$x"),
    ("try { Compare-Object a @($null) } catch { $x = 1 }", "$x"),
    (
        "try { throw [ArgumentException]::new('a') } "
        "catch [Management.Automation.RuntimeException] { } catch [ArgumentException] { $x = 1 }",
        "$x",
    ),
    ("$i = 1", "@($i++)"),
    ("$h = @{}; [int]$h.a = '10'", "$h.a -gt 9"),
    ("$a = 1, 2; foreach ($i in $a) { $a[1] = 9 }", "$i -eq 9"),
    ("$a = 1, 2; $a | % { $a[1] = 9; $i = $_ }", "$i -eq 9"),
    ("$x = 1; & { $x = 7; ([ref]$script:x).Value++ }", "$x -eq 2"),
    ("function f { [OutputType([int])] param($a) $args }", "f 1 2"),
    ("function f { param([Alias('a-b')]$x) $x }", "f -a-b 2"),
    ("function f { trap { return $false }; throw 'a'; $true }", "!(f)"),
    ("try { try { throw 'a' } catch { switch (1) { 1 { throw } } } } catch { $x = \"$_\" }", "$x -eq 'a'"),
    ("function f { return $x = 4 }", "f"),
    ("function f { for (($i = 0), ($j = 0); $i -lt 2; $i++) { }; $false }", "!(f)"),
    ("$x = 4GB", "$x -is [long]"),
    ("function f([short]$n) { $n }", "(f) -eq 0"),
    ("$x = echo 1 >$null | measure", "$x"),
    ("$x = 1 | ? { $false }", "!($x -notmatch 'a')"),
    ("Set-StrictMode -Version 2; try { @().Name } catch { $x = 1 }", "$x"),
    ("[ValidateRange(1, 5)][ValidateNotNull()][int]$n = 1; try { $n = 9 } catch { }", "$n -eq 1"),
    ("$x = do { 1 } while ($false)\n$x++", "$x -eq 2"),
    ("$x = if ($true) { 1 } $x++", "$x -eq 2"),
    (
        "trap [Exception] { continue } trap [ArgumentException] { $script:x = 1; continue }"
        "throw (New-Object ArgumentException a)",
        "$x",
    ),
]


def check(text):
    verdict = run_once(failsim.runbook("change.ps1", cluster, text=text))
    if verdict.passed is False:
        assert "offline-edit" in [write.cause for write in verdict.writes]
    else:
        assert "offline-edit" not in json.dumps(verdict.to_json())
    return verdict.passed


@pytest.mark.parametrize(("text", "condition", "is_safe"), with_safe_twins(CONDITIONS))
def test_the_right_branch_runs(text, condition, is_safe):
    taken, skipped = (SET, LOSE) if is_safe else (LOSE, SET)
    assert check(f"{text}; if ({condition}) {{ {taken} }} else {{ {skipped} }}") is is_safe


@pytest.mark.parametrize("fail", ['throw "bad $u"', 'Write-Error "bad $u" -ea Stop', "throw $env:USERNAME"])
def test_an_unknown_message_may_match(fail):
    text = f"$u = Get-Content C:\\a.txt -Raw; try {{ {fail} }} catch {{ $m = $_.Exception.Message }}; {SET}"
    assert check(f"{text}; if ($m -like 'bad*') {{ {LOSE} }}") is False
    assert check(f"{text}; if ($Error[0].Exception -match 'bad') {{ {LOSE} }}") is False
    assert check(f"{text}; Write-Host $m") is True


@pytest.mark.parametrize(
    "form",
    [
        "($_ | Out-String)",
        "('{0} {1}' -f 1, $_)",
        "($Error -join ',')",
        '"$Error"',
        '"$(Get-Date) $_"',
        "('{0} {1}' -f (Get-Date -Format s), $_)",
        "($Error -replace 'x')",
    ],
)
def test_text_with_an_unknown_message_may_match(form):
    text = f'try {{ throw "bad $(Get-Random)" }} catch {{ $m = {form} }}; {SET}'
    assert check(f"{text}; if ($m -match 'bad') {{ {LOSE} }}") is False
    assert check(f"{text}; Write-Host $m") is True


UNCERTAIN = [
    '$($u = Get-Random; $a, $b = 1, 2 | % { try { throw "$_$u" } catch { "$_" } }; $a -ne $b)',
    "$([string[]]$x = 1 | ? { $false }; $x -notmatch 'a')",
    "$([string[]]$x = 1 | ? { $false }; !($x -notmatch 'a'))",
    "('{0:dddd}{1}' -f (Get-Date), 1) -like 'Sunday*'",
    "($HOME | Format-List | Out-String) -match 'svc'",
    "('a b' | Format-Table) -ne 'a b'",
    "('b', 'a' | Group-Object)[0].Name -eq 'a'",
    "('b', 'a' | Group-Object)[0].Name -eq 'b'",
    "(@($HOME) -split ';')[0] -match 'svc'",
    "('{0} user is {1}' -f (Get-Date), $HOME) -match 'svc'",
    "('a', 'b' -replace 'a', $HOME) -match 'svc'",
    "('a,b,c' -split ',', -2).Count -eq 2",
    "('10', 9, '2' | Sort-Object)[0] -eq 10",
    r"Compare-Object $HOME C:\Users\Administrator",
]


@pytest.mark.parametrize(
    ("condition", "is_safe"),
    with_safe_twins(UNCERTAIN),
)
def test_an_uncertain_result_is_checked_both_ways(condition, is_safe):
    assert check(f"if ({condition}) {{ {SET if is_safe else LOSE} }} else {{ {SET} }}") is is_safe


@pytest.mark.parametrize(
    "text",
    [
        "1 | % { param($_) $_ }",
        "[array]$script:x = @(); $x = 1",
        "[int]$script:n = 0; $n++; $n += 1",
        "!(Compare-Object 1 '01')",
        "!(Compare-Object $true 1)",
        "[array]$x = 5; 1 | % { $x = 1 | ? { $false } }",
        "!(Compare-Object 1 1 -ExcludeDifferent)",
        "!(Compare-Object 1 2 -Property *)",
        "(2, 1 | % { [pscustomobject]@{ ab = $_ } } | Sort-Object a*)[0].ab -eq 1",
        "switch (1) { { process { $true } } { } }",
        "switch (1) { { param($a = 1) $a } { } }",
        "try { try { throw 'a' } catch { $_ = 1; throw } } catch { }",
    ],
)
def test_unusual_constructs_are_inconclusive(text):
    assert check(f"{text}; {SET}") is None


def test_a_process_block_can_store_empty_output_in_a_parameter():
    assert check(f"param([string[]]$x) process {{ $x = 1 | ? {{ $false }}; {SET} }}") is True


def test_a_switch_test_in_a_variable_is_inconclusive():
    assert check(f"$b = {{ $true }}; switch (1) {{ $b {{ {LOSE} }} default {{ {SET} }} }}") is None


@pytest.mark.parametrize(
    ("first", "second", "is_valid"),
    [
        ("", "[IO.IOException]", False),
        ("[Exception]", "[IO.IOException]", False),
        ("[IO.IOException]", "[System.IO.FileNotFoundException]", False),
        ("[IO.IOException]", "[IO.IOException]", False),
        ("[Exception]", "[ArgumentException]", False),
        ("[IO.FileNotFoundException]", "[IO.IOException]", True),
        ("[IO.IOException]", "[IO.InvalidDataException]", True),
        ("[Exception]", "", True),
        ("[Exception]", "[Not.Loaded]", True),
        ("[IO.IOException]", "[Exception]", True),
    ],
)
def test_order_of_catch_blocks(first, second, is_valid):
    assert is_valid_script(f"try {{ }} catch {first} {{ }} catch {second} {{ }}") is is_valid
