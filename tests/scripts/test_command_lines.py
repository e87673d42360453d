"""The arguments that a program gets from PowerShell, and a script's use of its output and exit code."""

import pytest

import failsim
from tests.scripts.sampling import with_safe_twins
from tests.support.two_role_checks import CLUSTER, EDIT, START, STOP, UNDO, check, shown

ADD = r"reg add HKLM\SOFTWARE\App /f /v X"
CORE = "#requires -Version 7.3\n"
UNSAFE, SAFE = f"\n{STOP}\n{UNDO}\n{START}\n", f"\n{UNDO}\n{STOP}\n{START}\n"


@pytest.mark.parametrize(
    ("text", "data"),
    [
        (f"{ADD} /d a,b", '"a,b"'),
        (f"{CORE}{ADD} /d a,b", '"a,b"'),
        (f"Invoke-Command A {{ {ADD} /d a,b }}", '"a,b"'),
        (f"$h = @{{n = 'c'}}; {ADD} /d 'a b',$h.n,0x10,$null", '"a b,c,16"'),
        (f"{ADD} ('/d','a')", '"a"'),
        (f"{CORE}$a = $null,'/d',1; {ADD} $a", '"1"'),
        (r"$u = Get-Random; $a = '/d',$u,'/v','X'; reg add HKLM\SOFTWARE\App /f $a", "$u"),
        (f"""{ADD} /d 'a="b c"'""", '"a=b c"'),
        (rf"""{ADD} /d '\"a b\" -k'""", '""a b" -k"'),
        (f"$env:P = 81; {ADD} --% /d %P%", '"81"'),
        (f"""Start-Process reg -Args '{ADD[4:]} /d "a','b"' -Wait""", '"a b"'),
        (f"""Start-Process cmd '/c {ADD} /d "a&b"' -Wait""", '"a&b"'),
        (f"""Start-Process cmd '/c "{ADD} /d "a b""' -Wait""", '"a b"'),
    ],
)
def test_the_data_that_reg_receives(text, data):
    result = check(text)
    assert result.passed is True, shown(result)
    assert f"kept: X = {data} " in shown(result)


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        (f"{ADD} /d a, b", "comma-separated list"),
        (f"{ADD} /d a ,b", "comma-separated list"),
        (f"{CORE}$n = 'b'; {ADD} /d a,$n", "comma-separated list"),
        (f"$a = 'a','b'; {ADD} /d $a", "unexpected argument 'b'"),
        (f"""{ADD} /d '"a b" -k'""", "does not escape the quotes"),
        (f'{ADD} --% /d "a', "never closed"),
        (f"""Start-Process reg '{ADD[4:]} /d "a' -Wait""", "never closed"),
        (f"Start-Process reg '{ADD[4:]}' -Wait -WhatIf", "-WhatIf parameter"),
        ("cluster res (Get-Random) /off", "result of Get-Random"),
        ("cluster res App (Get-Random)", "result of Get-Random"),
    ],
)
def test_an_uncertain_command_line_is_inconclusive(text, reason):
    result = check(text, EDIT)
    assert result.passed is None
    assert reason in shown(result)


BRANCHES = [
    ("cluster group G /setowners:B,A", "(Get-ClusterOwnerNode -Group G).OwnerNodes.Count -eq 2"),
    ("ping x", "$LASTEXITCODE -eq -2147024891"),
    ("ping x", "$LASTEXITCODE -eq 0x80070005"),
    ("ping x", "$LASTEXITCODE -lt 0"),
    ("ping x", "$LASTEXITCODE -in 2359302, -2145124329"),
    ("ping x; $code = $LASTEXITCODE", "$code -eq -1"),
    ("$p = Start-Process ping x -PassThru", "-not $p.HasExited"),
    ("$p = Start-Process cmd '/c exit 0' -PassThru", "$null -eq $p.ExitCode"),
    ("$p, $q = 1, 2 | % { Start-Process cmd '/c exit 0' -PassThru }; $q.WaitForExit()", "$null -eq $p.ExitCode"),
    ("$null = ipconfig | ? { $_ -match 'Mode' }", "$Matches"),
    ("$null = ipconfig | % { $_ -match 'Mode' }", "$Matches"),
    ("ipconfig | % { switch -Regex ($_) { 'Mode' { } } }", "$Matches"),
    ("$null = Get-Process | ? Name -match a", "$Matches"),
    ("$null = ipconfig | ? { $seen = $true }", "$seen"),
    ("$name = Get-Random; 'a1' | find $name", "$LASTEXITCODE -eq 0"),
    (r"'a', 'b' | Set-Content C:\a.txt", r"(Get-Content C:\a.txt -TotalCount -1).Count -eq 2"),
    ("$name = Get-Random", "sc.exe query $name | Select-String RUNNING"),
    ("$name = Get-Random", "cluster res $name /status | Select-String Failed"),
]


@pytest.mark.parametrize(
    ("before", "condition", "is_safe"),
    with_safe_twins(BRANCHES),
)
def test_a_branch_on_a_program_is_checked(before, condition, is_safe):
    result = check(EDIT, before, f"if ({condition}) {{{SAFE if is_safe else UNSAFE}}}")
    if is_safe:
        assert result.passed is True, shown(result)
    else:
        assert "lost (offline-edit)" in shown(result)


@pytest.mark.parametrize("wait", ["-Wait", "; $p.WaitForExit()"])
def test_an_awaited_process_has_exited(wait):
    assert check(EDIT, f"$p = Start-Process ping x -PassThru {wait}", f"if (!$p.HasExited) {{{UNSAFE}}}").passed is True


@pytest.mark.parametrize(("wait", "expected"), [("$p.WaitForExit()", True), ("$p.WaitForExit(10)", None), ("", None)])
def test_only_an_awaited_process_precedes_later_commands(wait, expected):
    result = check(f"$p = Start-Process reg '{ADD[4:]} /d 1' -PassThru", wait, STOP, START)
    assert result.passed is expected, shown(result)


def check_search(search, branch):
    listed = CLUSTER.resource("G", "App", parameters={"Level": "high"}).load()
    search = search.replace("READ", "$rows = PRIV; $null = $rows -match 'Level'")
    search = search.replace("PRIV", "cluster res App /priv")
    text = f"{EDIT}\n$found = $false\n{search}\nif ($found) {{{branch}}}"
    return failsim.check_procedure("a.ps1", listed, text=text)


OTHER_USES = [
    "$found = PRIV | ForEach-Object { if ($_ -match 'Level') { $level = $_ }; $_ } | Select-String Mode",
    "$found = PRIV | % { if ($_ -match 'Level') { } else { $_ } } | Select-String Mode",
    "$found = PRIV | ? { $_ -match 'Level' -or $_.Length } | Select-String Mode",
    "$null = PRIV | Tee-Object -Variable rows | Select-String Level; $found = $rows -match 'Mode'",
    "$found = (PRIV | Out-String | Select-String Level) -match 'Mode'",
    "foreach ($r in PRIV) { }; $found = $r -match 'Mode'",
    "$found = (PRIV | Out-String) -like '*Level*Mode*'",
    "$found = (PRIV | Out-String) -match '(?s)Level.*Mode'",
    "$found = ((PRIV) -join ' ') -match 'Level.*Mode'",
    "$found = (cluster res /priv) -match 'Other +Level'",
    "READ; $found = $rows | Where-Object Length -gt 200",
    "READ; $found = (Get-Variable rows).Value -match 'Mode'",
    "READ; $rows | findstr Mode | Out-Null; $found = $LASTEXITCODE -eq 0",
    "foreach ($r in PRIV) { if ($r -match 'Level') { continue }; if ($r.Length -gt 200) { $found = $true } }",
]


@pytest.mark.parametrize(
    ("search", "is_safe"),
    with_safe_twins(OTHER_USES),
)
def test_any_other_use_may_notice_an_unlisted_property(search, is_safe):
    result = check_search(search, SAFE if is_safe else UNSAFE)
    if is_safe:
        assert result.passed is True, shown(result)
    else:
        assert "lost (offline-edit)" in shown(result)


@pytest.mark.sampled(one_in=4)
@pytest.mark.parametrize(
    "search",
    [
        r"PRIV | ForEach-Object { if ($_ -match 'Level\s+(\w+)') { $found = $Matches[1] -eq 'low' } }",
        "foreach ($r in PRIV) { $p = -split $r; if ($p[2] -eq 'Level') { $found = $p[3] -eq 'low' } }",
        "foreach ($r in PRIV) { if ($r -notmatch 'Level') { continue }; $found = $r -match 'low' }",
        "switch -Regex (PRIV) { 'Level.*low' { $found = $true } }",
        "READ; $rows; Write-Host \"$rows\"; if (-not $rows) { exit }; $found = $rows.Where({ $_ -like '*Level*low' })",
        "function Get-Row { return PRIV }; $found = (Get-Row) -match 'Level.*low'",
        "function Get-Row($name) { PRIV | Select-String -Pattern $name }; $found = (Get-Row Level) -match 'low'",
        "$found = Invoke-Command A { PRIV 2>&1 } | % { $_.Trim() } | Select-String 'Level.*low'",
        "$found = (PRIV | Out-String).Trim() -notmatch 'Level.*high'",
        "$found = [regex]::IsMatch(((PRIV) -join ' '), 'Level +low')",
        "$found = [bool](PRIV | Out-String -Stream | Select-String 'Level.*low')",
        "[string[]]$rows = PRIV; $found = $rows -match 'Level.*low'",
    ],
)
def test_a_search_for_a_listed_property_stays_known(search):
    result = check_search(search, UNSAFE)
    assert result.passed is True, shown(result)
