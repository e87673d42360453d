"""In a procedure, PowerShell asks about each unknown that can matter, and gives a stored value one answer."""

import json

import pytest

import failsim
from tests.scripts.sampling import with_safe_twins
from tests.support.runs import run_once
from tests.support.short_scripts_with_unknowns import CLUSTER, KEY, run


def outcome(text):
    """The result and the number of cases."""
    verdict = run(text)
    return verdict.passed, verdict.uncertainty.cases.count


LOG = 'function Log($text) { $line = "$(Get-Date) $text"; Add-Content D:\\a.log $line; Write-Host $line }\n'
LEVELS = "function Say($Text, $Level = 'Info') { switch ($Level) { Error { exit 1 } default { Log $Text } } }\n"


@pytest.mark.sampled(one_in=3)
@pytest.mark.parametrize(
    ("text", "cases"),
    [
        ("if (MAYBE) { $word = 'yes' } else { $word = 'no' }; Log \"flag: $word\"\n" * 5, 1),
        ("if (-not MAYBE) { New-Item D:\\Logs -ItemType Directory | Out-Null }", 1),
        ("switch ((Get-Process x).Name) { a { Log a } default { Log b } }", 1),
        ("foreach ($p in Get-Process) { Log $p.Name }; Get-Process | % { Log $_ }", 1),
        ("while (-not MAYBE) { Start-Sleep 5 }; do { $a = Read-Host } until ($a -in 'y', 'n')", 1),
        ("1..9 | Where-Object { MAYBE } | Format-Table", 1),
        ("try { CALL } catch { Log $_.Exception.Message }", 1),
        ("try { Get-Process x } catch { exit 1 }; try { Get-DbaProcess -SqlInstance a } catch { exit 1 }", 1),
        (f"{LEVELS}if (MAYBE) {{ Say a }}; if (MAYBE) {{ Say -Level Warn b }}; if (MAYBE) {{ Say c Error }}", 2),
        ("while ($true) { STOP; START; if (MAYBE) { break } }", 4),
        ("if (-not MAYBE) { throw 'missing' }\n" * 5, 6),
        ("if (MAYBE) { Write-Error 'busy'; exit 1 }", 2),
        ("if ((Read-Host 'Continue?') -ne 'y') { return }", 2),
        ("try { CALL; CALL; Log 'up'; CALL } catch { exit 1 }", 2),
        (
            "try { CALL; $c = New-Object Net.Sockets.TcpClient } catch { exit 1 } finally { $c.Close() }",
            2,
        ),
        ("switch (Read-Host 'Mode') { 1 { START } 2 { START } default { throw 'no' } }", 3),
        ("for ($i = 0; $i -lt 100; $i++) { if (MAYBE) { break }; if ($i -eq 99) { throw 'late' }; sleep 1 }", 4),
        ("#requires -Version 5.1\nif ($PSVersionTable.PSVersion.Major -lt 5) { throw 'old' }", 1),
        ("$a = [Contoso.Size]'big'; $b = New-Object IO.StringWriter; $c = [Contoso.Tool]::GetVersion()", 1),
        ("Get-ChildItem D:\\Logs | Where-Object Length -gt 9 | Remove-Item", 1),
    ],
)
def test_a_question_is_asked_only_if_its_answer_can_matter(text, cases):
    assert outcome(f"{LOG}{text}\nEDIT") == (True, cases)


@pytest.mark.parametrize(
    "text",
    [
        "if (MAYBE) { 1 } elseif (MAYBE) { LOSE }",
        "MAYBE -and $(LOSE)",
        "#requires -Version 7\n$null = MAYBE ? 1 : $(LOSE)",
        "#requires -Version 7\n$null = (Get-Process x) ?? $(LOSE)",
        "#requires -Version 7\nCopy-Item D:\\a D:\\b || $(LOSE)",
        "switch -Wildcard ($env:USERDOMAIN) { 'PROD*' { LOSE } }",
        "$mode = 1; if (MAYBE) { $mode = 2 }; if ($mode -eq 2) { LOSE }",
        "function Set-Mode { if (MAYBE) { $script:mode = 2 } }; Set-Mode; if ($mode -eq 2) { LOSE }",
        "if (-not ('a', 'b' | Where-Object { Test-Path D:\\$_ })) { LOSE }",
        "while (MAYBE) { LOSE }",
        "foreach ($file in Get-ChildItem D:\\) { LOSE }",
        "function Use { process { LOSE } }; Get-Process | Use",
        "$n = 0; Get-Process | % { $n++; START }; if ($n -gt 5) { LOSE }",
        "try { CALL -ErrorAction SilentlyContinue } catch { LOSE }",
        "try { CALL } catch [Net.WebException] { Write-Host down } catch { LOSE }",
        "try { Restart-Service W3SVC -ErrorAction Stop } catch { LOSE }",
        "try { Import-Module Contoso -ErrorAction Stop } catch { LOSE }",
        "$sub = 'KEY'; $new = \"$sub\\New\"; STOP; if (MAYBE) { New-Item $new -ItemType Directory }; START",
        "try { foreach ($n in 1, 2) { CALL } } catch { if ($n -eq 2) { LOSE } }",
        "trap { LOSE; break }; CALL",
        "$ok = $false; try { CALL; $ok = $true } finally { if (-not $ok) { LOSE } }",
        "try { CALL; $step = 2; CALL } catch { if ($step) { LOSE } }",
        "try { Copy-Item D:\\a D:\\b -ErrorAction Stop } catch { if ($_.Exception.Message -match 'denied') { LOSE } }",
        "try { (New-Object Data.SqlClient.SqlConnection).Open() } catch { LOSE }",
        "Copy-Item D:\\a D:\\b -ErrorVariable failed; if ($failed) { LOSE }",
        "Get-Process x; if ($Error.Count) { LOSE }",
        "Invoke-Sqlcmd -Query 'SELECT 1'; if (-not $?) { LOSE }",
        "foreach ($n in 1..60) { if (MAYBE) { break }; if ($n -eq 60) { LOSE }; sleep 1 }",
        "$i = 0; while (-not MAYBE -and $i -lt 60) { $i++; sleep 1 }; if ($i -ge 60) { LOSE }",
        "$end = (Get-Date).AddMinutes(9); do { sleep 1 } until (MAYBE -or (Get-Date) -gt $end)\n"
        "if ((Get-Date) -gt $end) { LOSE }",
        "if ($PSVersionTable.PSEdition -eq 'Core') { LOSE }",
        "if ((Get-Date) -gt [datetime]'22:00') { LOSE }",
        "if ((Get-Date -Format HH:mm) -gt '22:00') { LOSE }",
        "$me = [Security.Principal.WindowsPrincipal][Security.Principal.WindowsIdentity]::GetCurrent()\n"
        "if (-not $me.IsInRole('Administrators')) { LOSE }",
        "if ((Get-Content D:\\a.json | ConvertFrom-Json).Offline) { LOSE }",
    ],
)
def test_a_loss_that_needs_an_answer_is_found(text):
    assert run(f"EDIT\n{text}".replace("EDIT\n#requires -Version 7", "#requires -Version 7\nEDIT")).passed is False


def guarded(first, second, between=""):
    """A script that is safe only if the two conditions cannot both be true."""
    return f"$x = Get-Process x; $y = Read-Host\nif ({first}) {{ STOP }}\n{between}\nif ({second}) {{ EDIT }}\nSTART"


@pytest.mark.sampled(one_in=3)
@pytest.mark.parametrize(
    ("first", "second"),
    [
        ("$x", "-not $x"),
        ("$null -eq $x", "$x"),
        ("$x.Id -eq 1", "$x.Id -ne 1"),
        ("$x.Id -lt 5", "$x.Id -ge 5"),
        ("$x.Name.ToLower() -like 'a*'", "$x.Name.ToLower() -notlike 'a*'"),
        ("$x -and $y", "-not $y"),
        ("[bool]$x", "& { param($p) -not $p } $x"),
        ("$x.Status -eq 'Running'", "$x.Status -ne 'Running'"),
        ("($z = MAYBE) -eq $true", "$z -eq $false"),
        ("$y -eq 'stop'", "$y -eq 'edit'"),
    ],
)
def test_a_stored_value_keeps_its_answer(first, second):
    assert run(guarded(first, second)).passed is True


@pytest.mark.parametrize(
    ("first", "second", "between"),
    [
        ("MAYBE", "-not MAYBE", ""),
        ("$x", "-not $x.Id", ""),
        ("$x", "-not ($x | Out-String)", ""),
        ("$x", "-not ($x, $y -join '')", ""),
        ("$x", "-not $b", "$a, $b = $x"),
        ("$x -eq 1", "$x -eq 2", ""),
        ("$x.HasExited", "-not $x.HasExited", ""),
        ("$x.Handles", "-not $x.Handles", "$x.Refresh()"),
        ("$a = $b = 0; $x", "$a -and -not $b", "foreach ($p in $x) { $a = $p.Id; $b = $p.Name }"),
    ],
)
def test_another_value_gets_its_own_answer(first, second, between):
    verdict = run(guarded(f"$({first})", second, between))
    assert verdict.passed is None
    assert "offline-edit" in json.dumps(verdict.to_json())


@pytest.mark.parametrize(
    "write",
    [
        "Set-ItemProperty KEY Name $new",
        "function Put([string]$text) { Set-ItemProperty KEY Name $text }; Put $new",
        f"reg add HKLM\\{KEY} /v Name /d $new /f",
    ],
)
def test_unknown_data_is_written_and_verified_without_a_question(write):
    text = f"$cert = Get-Item Cert:\\a; $new = $cert.Thumbprint\n{write}\nif ((gp KEY).Name -ne $new) {{ LOSE }}"
    assert outcome(text) == (False, 2)  # it works, or it fails and the old data is different
    safe = text.replace("LOSE", "throw 'not set'")
    assert outcome(safe) == (True, 1)
    assert "$cert.Thumbprint" in json.dumps(run(safe).to_json()["writes"])


@pytest.mark.parametrize("path", ['"KEY\\$id"', "('KEY\\' + $id)", "('{0}\\{1}' -f 'KEY', $id)", "(Join-Path KEY $id)"])
def test_a_string_keeps_its_known_prefix(path):
    text = f"$id = (Get-Process x).Id\nNew-Item {path} -Force"
    assert (run(text).passed, run(f"STOP; {text}; START").passed) == (True, False)


def test_a_variable_without_using_is_not_unknown_data():
    assert run(f'$p = 1; Invoke-Command NODE1 {{ reg add HKLM\\{KEY} /v Name /d "a$p" /f }}').passed is None


def test_a_script_that_reports_its_error_may_leave_work_unfinished():
    assert run("EDIT; STOP; if (MAYBE) { Write-Error 'busy'; return }; START").passed is True
    assert run("EDIT; Write-Error 'done'").passed is None


def test_a_command_that_ran_before_an_error_exit_is_not_unresolved():
    verdict = run("try {\nLOSE\nthrow 'reverted' } catch { exit 1 } finally { Write-Host done }")
    assert (verdict.passed, list(verdict.unresolved)) == (False, [])


def test_a_wait_that_never_ends_stops_the_script_only_in_that_case(monkeypatch):
    monkeypatch.setattr("failsim.scripts.powershell.vm.branches.MAX_IDLE_ROUNDS", 30)
    wait = "do { sleep 1 } until ((Get-ClusterResource Spooler).State -eq 'Online')"
    assert run(f"EDIT; STOP; if (MAYBE) {{ START }}; {wait}; Set-ItemProperty KEY Name b").passed is True
    assert run(f"EDIT; STOP; {wait}; Set-ItemProperty KEY Name b").passed is None


def test_a_function_is_a_script_block_on_the_function_drive():
    assert run("function Put { EDIT }; Invoke-Command NODE1 ${function:Put}").passed is True
    assert run("${function:Put} = { LOSE }; Put").passed is False


def test_a_script_may_handle_an_error_of_its_own():
    assert run("try { $null.Trim() } catch { EDIT }").passed is True
    assert run("EDIT; try { $null.Trim(); START } catch { }").passed is None


@pytest.mark.parametrize(
    ("handler", "passed"),
    [
        ("exit 0", None),
        ("Write-Host next; return", None),
        ("$failed = $true; return", None),
        ("exit 1", True),
        ("Write-Warning $_; return", True),
    ],
)
def test_only_a_handler_that_reports_the_error_excuses_unfinished_work(handler, passed):
    edit = r"Set-ItemProperty HKLM:\SYSTEM\CurrentControlSet\Control\Lsa LmCompatibilityLevel 5"
    assert run(f"{edit}\ntry {{ CALL }} catch {{ {handler} }}\nInvoke-Command NODE2 {{ {edit} }}").passed is passed


def test_an_error_that_ends_every_case_is_named():
    (entry,) = run("EDIT\nGet-Item KEY\\Missing -ErrorAction Stop").unresolved
    assert "an error on line 2 stops the script: Cannot find path" in entry.why


@pytest.mark.parametrize(
    "text",
    [
        "try { CALL } catch { if ($_ -match '503') { LOSE } }",
        "try { CALL } catch { if (\"$_\" -like '*timed out*') { LOSE } }",
        "try { CALL } catch { if ($_.ToString() -match '503') { LOSE } }",
        "try { CALL } catch { if ($_.Exception -is [Net.WebException]) { LOSE } }",
        "try { CALL } catch { if ($_.Exception.GetType().Name -eq 'WebException') { LOSE } }",
        "try { CALL } catch { if ($_.ErrorDetails) { if ($_.FullyQualifiedErrorId -like 'Web*') { LOSE } } }",
        "try { New-Object Net.Sockets.TcpClient('app', 80) } catch { LOSE }",
        "try { [Net.Sockets.TcpClient]::new('app', 80) } catch { LOSE }",
        "try { (New-Object Net.NetworkInformation.Ping).Send('app') } catch { LOSE }",
        "try { CALL; Set-Variable done 1; CALL } catch { if ($done) { LOSE } }",
        "try { Resolve-Path D:\\a -ErrorAction Stop } catch { LOSE }",
        "function Ask { [CmdletBinding()]param() if (-not $PSCmdlet.ShouldContinue('a', 'b')) { LOSE } }; Ask",
        "if (-not [Environment]::UserInteractive -and $Host.Name -ne 'ConsoleHost') { LOSE }",
        "$lines = ping app; if ($lines -match 'Reply') { if ($lines -notmatch 'Reply') { LOSE } }",
        "sp KEY Name ([guid]::NewGuid().ToString()); STOP; sp KEY Name ([guid]::NewGuid().ToString()); START",
        "Set-Content D:\\s a; if (MAYBE) { Add-Content D:\\s b }; if (Select-String -Path D:\\s b) { LOSE }",
        "$a = MAYBE; $b = MAYBE; if ($a -and $b) { exit }; if ($a) { if (-not $b) { LOSE } }",
    ],
)
def test_an_example_does_not_hide_a_loss(text):
    assert run(f"EDIT\n{text}").passed is False


@pytest.mark.sampled(one_in=3)
@pytest.mark.parametrize(
    "report",
    [
        "Write-Error $_",
        "throw $_.Exception",
        "throw [Exception]::new($_)",
        'throw (New-Object Exception("a $_", $_.Exception))',
        "[IO.File]::AppendAllText('D:\\a.log', $_); exit 1",
        'Log $_; Log "a $_"; $_ | fl; Add-Content D:\\a.log $_; exit 1',
    ],
)
def test_an_unknown_error_can_be_reported(report):
    assert run(f"{LOG}EDIT; STOP; try {{ CALL }} catch {{ {report}; return }}; START").passed is True


@pytest.mark.parametrize(
    "text",
    [
        "if ($a -and -not $a) { LOSE }",
        "if ($a -or $b -or $c) { STOP }; if ($a) { START } elseif ($b) { START } elseif ($c) { START }",
        "if ($a -and $b) { exit }; if ($b) { if ($a) { LOSE } }",
    ],
)
def test_answers_do_not_contradict_a_compound_condition(text):
    assert run(f"$a = MAYBE; $b = MAYBE; $c = MAYBE; EDIT\n{text}").passed is True


def test_creating_an_existing_key_may_be_caught():
    assert run("try { New-Item KEY -ErrorAction Stop } catch { }; EDIT").passed is True
    assert run("New-Item KEY -ErrorAction Stop; EDIT").passed is not True


COPY = "Copy-Item D:\\a D:\\b"
FALLIBLE = [
    "try { 'a' | Out-File D:\\a.cfg } catch { HANDLER }",
    "try { if (MAYBE) { 'a' > D:\\a.cfg } } catch { HANDLER }",
    "try { Add-Content D:\\hosts a -ErrorAction Stop } catch { HANDLER }",
    "try { New-Item D:\\Backup -ItemType Directory -ErrorAction Stop } catch { HANDLER }",
    "try { Send-MailMessage -To a -From b -Subject c -ErrorAction Stop } catch { HANDLER }",
    "try { Get-Content D:\\a.json | ConvertFrom-Json } catch { HANDLER }",
    "try { [IO.File]::WriteAllText('D:\\a.cfg', 'a') } catch { HANDLER }",
    "[IO.File]::WriteAllText('D:\\a.cfg', 'a'); if (-not $?) { HANDLER }",
    "try { [Security.Principal.NTAccount]::new('a').Translate([string]) } catch { HANDLER }",
    f"try {{ Invoke-Command NODE2 {{ {COPY} }} -ErrorAction Stop }} catch {{ HANDLER }}",
    f"Invoke-Command NODE2 {{ {COPY} }}; if (-not $?) {{ HANDLER }}",
    f"Invoke-Command NODE2 {{ {COPY} }} -ErrorVariable bad; if ($bad) {{ HANDLER }}",
    f"$done = Invoke-Command NODE2 {{ {COPY} -ErrorAction Stop; 1 }}; if (-not $done) {{ HANDLER }}",
    f"try {{ Start-Job {{ {COPY} }} | Receive-Job -Wait -ErrorAction Stop }} catch {{ HANDLER }}",
    "try { Start-Job { Write-Error a } | Receive-Job -Wait -ErrorAction Stop } catch { HANDLER }",
    f"$job = Start-Job {{ {COPY} -ErrorAction Stop }} | Wait-Job; if ($job.State -eq 'Failed') {{ HANDLER }}",
    "try { Invoke-Command WEB7 { Get-Process } -ErrorAction Stop } catch { HANDLER }",
    "try { 'a' | Out-File D:\\a.log -Append } catch { HANDLER }",
]


@pytest.mark.parametrize(("text", "is_safe"), with_safe_twins(FALLIBLE))
def test_a_failure_reaches_the_handler(text, is_safe):
    handler = "Set-ItemProperty KEY Port 80" if is_safe else "LOSE"
    assert run(f"EDIT; {text.replace('HANDLER', handler)}").passed is is_safe


@pytest.mark.parametrize(
    "text",
    [
        f"try {{ Invoke-Command NODE2 {{ {COPY} }} }} catch {{ LOSE }}",
        f"try {{ Invoke-Command NODE1 {{ {COPY} -EA SilentlyContinue }} -EA Stop }} catch {{ LOSE }}",
    ],
)
def test_an_error_that_is_not_thrown_reaches_no_handler(text):
    verdict = run(f"EDIT; {text}")
    assert verdict.passed is not False
    assert {entry.code for entry in verdict.unresolved} <= {"unchecked-handler"}


@pytest.mark.parametrize(
    "guard", ["try { EDIT -EA Stop } catch { HANDLER }", "trap { HANDLER; exit 1 }; EDIT -EA Stop"]
)
def test_a_change_fails_without_its_effect_if_a_rollback_follows(guard):
    assert run(guard.replace("HANDLER", "LOSE")).passed is False
    assert outcome(guard.replace("HANDLER", "STOP; Set-ItemProperty KEY Port 80; START")) == (True, 2)
    assert outcome(guard.replace("HANDLER", "Write-Host failed")) == (True, 2)


@pytest.mark.parametrize(
    "guard", [" || goto undo", "\nif errorlevel 1 (\n  goto undo\n)", "\nif %errorlevel% neq 0 goto undo"]
)
@pytest.mark.parametrize(("port", "passed"), [(80, True), (81, False)])
def test_the_rollback_of_a_batch_file_is_checked(guard, port, passed):
    edit = f"reg add HKLM\\{KEY} /v Port /t REG_DWORD /f /d"
    undo = f":undo\ncluster res Spooler /off /wait\n{edit} {port}\ncluster res Spooler /on /wait\nexit /b 1"
    text = f"{edit} 8080{guard}\nexit /b 0\n{undo}"
    assert run_once(failsim.runbook("change.cmd", CLUSTER, text=text)).passed is passed


REG = f"reg add HKLM\\{KEY} /v Name /d b /f"
SET_VALUE = f"[Microsoft.Win32.Registry]::SetValue('HKEY_LOCAL_MACHINE\\{KEY}', 'Name', 'b')"
OPEN_KEY = f"[Microsoft.Win32.Registry]::LocalMachine.OpenSubKey('{KEY}', $true)"
RENAME = "Set-ItemProperty KEY Name b"
GUARDED_CHANGES = [
    f"{REG}; if ($LASTEXITCODE -ne 0) {{ HANDLER }}",
    "net stop Spooler; Write-Host stopped; if ($LASTEXITCODE) { HANDLER }; START",
    f"{REG}; Move-ClusterGroup Print NODE2; Move-ClusterGroup Print NODE1; if ($LASTEXITCODE) {{ HANDLER }}",
    f"{REG}; if (-not $?) {{ HANDLER }}",
    f"{REG}; if ($LASTEXITCODE -eq 0) {{ exit 0 }}; HANDLER",
    f"{REG}; if ($LASTEXITCODE) {{ {REG}; if ($LASTEXITCODE) {{ HANDLER }} }}",
    f"try {{ {REG}; if ($LASTEXITCODE) {{ throw 'failed' }} }} catch {{ HANDLER }}",
    f"$ErrorActionPreference = 'Stop'; try {{ {REG} 2>&1 }} catch {{ HANDLER }}",
    f"cmd /c '{REG}'; if ($LASTEXITCODE) {{ HANDLER }}",
    f"if ((Start-Process reg '{REG[4:]}' -Wait -PassThru).ExitCode) {{ HANDLER }}",
    f"function Test-Change {{ {REG} | Out-Null; $LASTEXITCODE -eq 0 }}; if (-not (Test-Change)) {{ HANDLER }}",
    f"try {{ Invoke-Command NODE1 {{ {REG} }} -ErrorAction Stop }} catch {{ HANDLER }}",
    f"try {{ {SET_VALUE} }} catch {{ HANDLER }}",
    f"{SET_VALUE}; if (-not $?) {{ HANDLER }}",
    f"try {{ {OPEN_KEY}.DeleteValue('Name') }} catch {{ HANDLER }}",
    f"{RENAME}; if (-not $?) {{ HANDLER }}",
    f"function Assert-Done {{ if (-not $?) {{ HANDLER }} }}; {RENAME}; Assert-Done",
    f"{RENAME} -ErrorVariable bad; if ($bad) {{ HANDLER }}",
    f"try {{ {RENAME} -ErrorAction Stop }} catch {{ $failed = $true }}; if ($failed) {{ HANDLER }}",
    f"try {{ {RENAME} -ErrorAction Stop; $done = $true }} finally {{ if (-not $done) {{ HANDLER }} }}",
    f"foreach ($try in 1..3) {{ {RENAME}; $done = $?; if ($done) {{ break }} }}; if (-not $done) {{ HANDLER }}",
    f"try {{ Start-Job {{ {RENAME} }} | Receive-Job -Wait -ErrorAction Stop }} catch {{ HANDLER }}",
    "try { Start-Job { if (MAYBE) { throw 'failed' } } | Receive-Job -Wait -ErrorAction Stop } catch { HANDLER }",
    "try { Invoke-Command NODE2 { if (MAYBE) { throw 'failed' } } } catch { HANDLER }",
    "Invoke-Command NODE2 { if (MAYBE) { throw 'failed' } }; if (-not $?) { HANDLER }",
]


@pytest.mark.parametrize(("text", "is_safe"), with_safe_twins(GUARDED_CHANGES))
def test_a_simulated_change_or_a_remote_throw_reaches_the_handler(text, is_safe):
    handler = "Set-ItemProperty KEY Port 80" if is_safe else "LOSE"
    assert run(f"EDIT; {text.replace('HANDLER', handler)}").passed is is_safe


@pytest.mark.parametrize(
    "text",
    [
        f"try {{ {REG} }} catch {{ LOSE }}",
        f"try {{ {RENAME} }} catch {{ LOSE }}",
        "try { Invoke-Command NODE1, NODE2 { if (MAYBE) { throw 'failed' } } } catch { LOSE }",
    ],
)
def test_a_failure_that_does_not_throw_reaches_no_catch(text):
    verdict = run(f"EDIT; {text}")
    assert verdict.passed is not False
    assert {entry.code for entry in verdict.unresolved} <= {"unchecked-handler"}


@pytest.mark.long
def test_changes_fail_one_at_a_time_until_a_handler_runs():
    changes = f"foreach ($name in 1..6) {{ {OPEN_KEY}.SetValue($name, 1); if (-not $?) {{ $bad = 1 }} }}\n"
    assert outcome(f"{changes}if ($bad) {{ EDIT }}") == (True, 7)
    assert outcome(f"{changes}if ($bad) {{ exit 1 }}") == (True, 7)


@pytest.mark.sampled(one_in=2)
@pytest.mark.parametrize(
    "text",
    [
        f"try {{ Remove-ClusterCheckpoint -ResourceName Spooler -CheckpointName {KEY} -Force }}"
        f" finally {{ Add-ClusterCheckpoint -ResourceName Spooler -RegistryCheckpoint {KEY} }}",
        f"{REG.replace('Name', 'New')}; if ($LASTEXITCODE) {{ reg delete HKLM\\{KEY} /v New /f; exit 1 }}",
        "try { Set-ItemProperty KEY New 1 } catch { Remove-ItemProperty KEY New; throw }",
        f"try {{ {OPEN_KEY}.SetValue('New', 1) }} catch {{ {OPEN_KEY}.DeleteValue('New'); throw }}",
    ],
)
def test_a_rollback_may_find_nothing_to_undo(text):
    assert run(f"$ErrorActionPreference = 'Stop'; EDIT\n{text}").passed is True


@pytest.mark.parametrize("flag", ["-c", "-Case", "-CaseSensitive"])
def test_a_switch_on_an_unknown_is_case_sensitive_with_any_prefix_of_the_flag(flag):
    text = f"EDIT; $y = Read-Host; switch {flag} ($y) {{ 'a' {{ }} default {{ if ($y -eq 'a') {{ LOSE }} }} }}"
    assert run(text).passed is False
