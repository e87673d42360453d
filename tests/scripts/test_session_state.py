"""Errors, variables and jumps work as in PowerShell 7.6, within one session and between sessions.

Each line of `session_state.txt` has a script and its recorded output. `$s` and `$t` are open sessions.
"""

import json
import shutil
import subprocess
from pathlib import Path

import pytest

import failsim
from failsim.scripts.powershell.runtime.values import to_ps_string
from failsim.syntax.errors import ParseError
from tests.scripts.alone import Alone
from tests.scripts.sampling import sample_passes
from tests.support.license_server import CLUSTER
from tests.support.runs import run_once

cluster = CLUSTER.load()

LINES = Path(__file__).with_name("session_state.txt").read_text(encoding="utf-8").splitlines()
RECORDED = dict(line.split("  => ") for line in LINES)

# A session in a child process uses the remoting protocol without a network.
RECORDER = """
$s, $t = 1, 2 | ForEach-Object {
    $runspace = [runspacefactory]::CreateOutOfProcessRunspace($null)
    $runspace.Open()
    [Management.Automation.Runspaces.PSSession].GetConstructors('NonPublic,Instance')[0].Invoke(@($runspace))
}
$results = foreach ($text in Get-Content scripts.json -Raw | ConvertFrom-Json) {
    Invoke-Command $s, $t {
        Remove-Variable x, y, p, LASTEXITCODE -ErrorAction Ignore
        $ErrorActionPreference = 'Continue'
        $Error.Clear()
    }
    $shell = [powershell]::Create()
    $shell.Runspace.SessionStateProxy.SetVariable('s', $s)
    $shell.Runspace.SessionStateProxy.SetVariable('t', $t)
    $output = [Management.Automation.PSDataCollection[psobject]]::new()
    Set-Content change.ps1 $text
    try { $null = $shell.AddScript('. ./change.ps1').Invoke($null, $output) } catch { }
    '[' + (@($output | ForEach-Object { "$_" }) -join '|') + ']'
    $shell.Dispose()
}
$s, $t | ForEach-Object { $_.Runspace.Dispose() }
ConvertTo-Json $results
"""


@pytest.mark.parametrize("text", RECORDED)
def test_recorded_output(text):
    output = Alone(f"$s, $t = New-PSSession NODE2, NODE1; {text}", copies=True).output
    assert f"[{'|'.join(map(to_ps_string, output))}]" == RECORDED[text]


@pytest.mark.long
@pytest.mark.skipif(shutil.which("pwsh") is None, reason="needs pwsh")
def test_powershell_gives_the_recorded_output(tmp_path):
    (tmp_path / "scripts.json").write_text(json.dumps(list(RECORDED)), encoding="utf-8")
    command = ["pwsh", "-NoProfile", "-NonInteractive", "-Command", RECORDER]
    shown = subprocess.run(command, cwd=tmp_path, capture_output=True, encoding="utf-8", check=True, timeout=180).stdout
    assert dict(zip(RECORDED, json.loads(shown), strict=True)) == RECORDED


@pytest.mark.parametrize(
    ("text", "output"),
    [
        ("icm NODE2 { $using:env:COMPUTERNAME; $env:COMPUTERNAME }", ["NODE1", "NODE2"]),
        ("icm NODE2 { $using:PSScriptRoot }; Start-Job { $using:PSScriptRoot } | Receive-Job", ["C:\\Change"] * 2),
        ("$j = Start-Job { icm NODE2 { Write-Error e } }; $Error.Count; Receive-Job $j; $Error.Count", [0, 1]),
        ("Start-Job { icm NODE2 { Write-Error e } 2>$null } | Receive-Job; $Error.Count", [0]),
        ("$global:LASTEXITCODE = 0; cmd /c exit 3; $LASTEXITCODE", [3]),
        ("cmd /c exit 3; icm NODE2 { cmd /c echo a } | Out-Null; $LASTEXITCODE", [3]),
        ("& { $LASTEXITCODE = 0; cmd /c exit 3; $LASTEXITCODE }", [0]),
        ("$s = New-PSSession NODE2; Remove-PSSession $s; $s.State", ["Closed"]),
    ],
)
def test_output_with_nodes_and_programs(text, output):
    assert Alone(text, copies=True).output == output


def test_an_exit_code_that_the_script_may_have_hidden_is_unknown():
    (code,) = Alone("$LASTEXITCODE = 0; cmd /c exit 3; $LASTEXITCODE").output
    assert code.why == "depends on how the script is started, because it assigns $LASTEXITCODE"


@pytest.mark.parametrize("jump", ["return", "if ($x) { break }", "continue $x", "foreach ($j in 1) { break outer }"])
def test_a_jump_out_of_finally_is_a_syntax_error(jump):
    with pytest.raises(ParseError, match="cannot leave a 'finally' block"):
        Alone(f":outer foreach ($i in 1) {{ try {{ }} finally {{ {jump} }} }}")


SET = r"Set-ItemProperty HKLM:\SOFTWARE\Kestrel\License Seats 7"
LOSE = f"Stop-ClusterResource 'License Server'; {SET}0; Start-ClusterResource 'License Server'"
POLL = "$end = (Get-Date).AddHours(1); while ($j.State -eq 'Running' -and (Get-Date) -lt $end) { sleep 60 }"
COUNT_POLLS = "$j = Start-Job { 1 }; $n = 0; while ($j.State -eq 'Running') { $n++ }"
GROW = "$old = @(); foreach ($f in Get-ChildItem C:/Temp) { Remove-Item $f.FullName; $old += $f }"
SEND = '$d = "function G { ${function:F} }"; icm LIC1 { . ([scriptblock]::Create($using:d)); G }'


VERDICTS = [
    ("icm LIC2 { Write-Error e -ea 0 }; if ($Error.Count) { SET } else { LOSE }", False),
    ("icm LIC2 { Write-Error e } -ea 0; if ($Error.Count) { SET } else { LOSE }", True),
    ("Write-Error e -ea 0; icm LIC1 { if ($Error.Count) { SET } else { LOSE } }", False),
    ("$global:LASTEXITCODE = 0; cmd /c exit 3; if ($LASTEXITCODE) { LOSE } else { SET }", False),
    ("$global:LASTEXITCODE = 3; cmd /c exit 0; if ($LASTEXITCODE) { LOSE } else { SET }", True),
    (f"SET; function F {{ LOSE }}; {SEND}", False),
    (f"function F {{ SET }}; {SEND}", True),
    ("icm LIC1 { Write-Host $using:ticket; SET }", None),
    ("$ticket = $null; icm LIC1 { Write-Host $using:ticket; SET }", True),
    ("icm LIC1, '' { SET }", None),
    ("$block = { SET }; icm LIC1 { & $using:block }", None),
    ("foreach ($i in 1) { break $env:LABEL }; SET", None),
    ("SET; try { [int]::Parse('x') } catch { if ($_.Exception.InnerException) { LOSE } }", False),
    ("SET; try { throw 'a' } catch { if ($_.Exception.InnerException) { LOSE } }", True),
    ("SET; try { throw 'a' } catch { if ($_.CategoryInfo -match 'Stopped') { LOSE } }", False),
    ("[CmdletBinding()]param() try { SET -ea Stop } catch { $PSCmdlet.ThrowTerminatingError($_) }", True),
    ("[CmdletBinding(SupportsShouldProcess)]param() if ($PSCmdlet.ShouldProcess('a')) { SET }", True),
    ("param($a) if ($PSCmdlet.ShouldProcess('a')) { SET }", None),
    ("$ErrorActionPreference = 'Silently'; SET", None),
    ("$ErrorActionPreference = $null; SET", None),
    ("try { throw 'a' } catch { Write-Error $_ }; if ($Error.Count -eq 1) { LOSE } else { SET }", False),
    ("try { throw 'a' } catch { Write-Error $_ }; if ($Error.Count -eq 2) { LOSE } else { SET }", False),
    ("try { throw 'a' } catch { Write-Error -ErrorRecord $_ }; if ($Error.Count -eq 2) { LOSE }; SET", True),
    ("try { SET -ea Stop } catch { Write-Error -ErrorRecord $_ -ea Stop }", True),
    ("$x = 1; icm { Write-Host $using:x; SET }", None),
    ("SET; $j = @(Start-Job { 1 }); if ($j.State -contains 'Running') { LOSE }", False),
    (f"SET; $j = Start-Job {{ 1 }}; {POLL}", True),
    (f"SET; $j = Start-Job {{ 1 }}; {POLL}; if ($j.State -eq 'Running') {{ LOSE }}", False),
    (f"SET; {GROW}; $n = $old.Count; if ($n -gt 10) {{ LOSE }}", False),
    (f"SET; {GROW}; if (@($old).Count -gt 10) {{ LOSE }}", False),
    (f"SET; {GROW}; $limits = @{{ Max = 10 }}; if ($old.Count -gt $limits.Max) {{ LOSE }}", False),
    (f"SET; {GROW}; $n = $old.Count; if ($n -gt 10) {{ SET }}", True),
    (f"SET; {GROW}; switch ($old.Count) {{ {{ $_ -gt 10 }} {{ LOSE }} }}", False),
    (f"function F($list) {{ if ($list.Count -gt 10) {{ LOSE }} }}; SET; {GROW}; F $old", False),
    (f"SET; $all = 1..10; {GROW}; if ($old.Count -gt $all.Count) {{ LOSE }}", False),
    (f"function F {{ $old.Count }}; SET; {GROW}; if ((F) -gt 10) {{ LOSE }}", False),
    (f"function F {{ $old.Count }}; SET; {GROW}; $n = F; if ($n -gt 10) {{ LOSE }}", False),
    (f"SET; {GROW}; $all = 1..10; if ($old.Count -gt $all.Count) {{ LOSE }}", False),
    (f"SET; {GROW}; switch ($old.Count) {{ 5 {{ LOSE }} }}", False),
    (f"SET; {GROW}; if ($old.Count -in 5..10) {{ LOSE }}", False),
    (f"SET; {GROW}; if ($old.Count / 100 -gt 1) {{ LOSE }}", False),
    (f"function F($m, $l) {{ $l -ge 2 }}; SET; {GROW}; F $old.Count 2; if ($old.Count -lt 0) {{ LOSE }}", True),
    ("SET; $j = Start-Job { 1 }; $n = 0; while ($j.State -eq 'Running') { $n++ }; if ($n -gt 300) { LOSE }", False),
    ("SET; $j = Start-Job { 1 }; if (($j | select -ExpandProperty State) -eq 'Running') { LOSE }", False),
    ("SET; $j = Start-Job { 1; sleep 9 }; if ($j.State -eq 'Running' -and (Receive-Job $j)) { LOSE }", False),
    ("SET; $j = Start-Job { 1 }; if (($j | select *).State -eq 'Running') { LOSE }", False),
    ("SET; $j = Start-Job { 1 }; if (($j | group State).Name -eq 'Running') { LOSE }", False),
    ("SET; $j = Start-Job { 1 } | Wait-Job; if (($j | group State).Name -eq 'Running') { LOSE }", True),
    (f"SET; {COUNT_POLLS}; $m = $n / 60; if ($m -gt 5) {{ LOSE }}", False),
    (f"SET; {COUNT_POLLS}; $n = 0; $m = $n / 60; if ($m -gt 5) {{ LOSE }}", True),
    ("SET; $d = Get-Date; if (!$d -or $d -eq $null) { LOSE }", True),
    (
        "SET; Stop-ClusterNode LIC2; Start-ClusterNode LIC2; $d = $null; foreach ($i in 1..20) { "
        "if ((Get-ClusterNode LIC2).State -eq 'Up') { $d = Get-Date; break }; sleep 10 }; if (!$d) { LOSE }",
        False,
    ),
    ("SET; if ($null -eq $OFS) { LOSE }", False),
    ("SET; $ErrorActionPreference = 1; if ($ErrorActionPreference -eq 'Stop') { LOSE }", None),
    ("$ErrorActionPreference = 1; SET", True),
    ("$ErrorActionPreference = 'Stop'; iex ''; SET", None),
    ("SET; $env:A = ''; if ($null -eq $env:A) { LOSE }", False),
    ("SET; $x = 1; if (-not $global:x) { LOSE }", False),
    ("SET; $global:x = 1; if (-not $global:x) { LOSE }", True),
    ("SET; if ($ProgressPreference -eq 'Continue') { LOSE }", False),
    ("SET; 1, 2 | icm { if (@($input).Count -eq 2) { LOSE } }", None),
    ("icm LIC1 { param([Parameter(Mandatory)]$p) SET }", None),
    ("icm LIC1 { param([ValidateRange(1, 2)]$p) SET } -ArgumentList 5", None),
    ("icm LIC1 { param([Parameter(Mandatory)][ValidateRange(1, 2)]$p) SET } -ArgumentList 2", True),
    ("$x = 1; icm LIC1 { param($p = $using:x) if ($p) { SET } else { LOSE } }", True),
    ("$x = 1; icm LIC1 { iex 'if ($using:x) { SET }' }", None),
    (
        "$k = icm LIC1 { Get-Item HKLM:/SOFTWARE/Kestrel }; $k.OpenSubKey('License', $true).SetValue('Seats', 7)",
        None,
    ),
    ("$s = New-PSSession -ComputerName $typo; icm $s { SET }", None),
    ("if (Test-Connection $typo -Quiet) { SET }", None),
    ("$s = New-PSSession LIC1; icm -ComputerName $s { SET }", None),
    ("$s = New-PSSession LIC1; Remove-PSSession $old -ErrorAction SilentlyContinue; icm $s { SET }", True),
    ("$s = New-PSSession LIC1; icm $s { SET } -AsJob; Remove-PSSession $s", None),
    ("$s = New-PSSession LIC1; icm $s { SET } -AsJob | Wait-Job; Remove-PSSession $s", True),
    ("$j = Start-Job { SET }; Remove-Job $j -Force", None),
    ("$j = Start-Job { SET } | Wait-Job; Remove-Job $j -Force", True),
    ("SET; $j = Start-Job { 1 }; if (-not (Receive-Job $j)) { LOSE }", False),
    ("SET; $j = Start-Job { 1 }; if ($j | ? State -eq Running) { LOSE }", False),
    (
        "SET; $j = Start-Job { 1 }; while ($j | ? State -eq Running) { sleep 1 }; if (!(Receive-Job $j)) { LOSE }",
        True,
    ),
    ("Start-Job { 1 }; Start-Job { SET }; Wait-Job -Id 2; Move-ClusterGroup 'License Role'", None),
    ("Start-Job { SET }; Wait-Job -State Completed; Move-ClusterGroup 'License Role'", None),
    ("Start-Job -Name ab { SET }; Wait-Job -Name a*; Move-ClusterGroup 'License Role'", True),
]


@pytest.mark.parametrize(
    ("text", "passed"),
    sample_passes(VERDICTS, lambda row: row[1]),
)
def test_verdict(text, passed):
    text = text.replace("LOSE", LOSE).replace("SET", SET)
    verdict = run_once(failsim.runbook("change.ps1", cluster, text=text))
    assert verdict.passed is passed
    if passed is False:
        assert "offline-edit" in [write.cause for write in verdict.writes]
    else:
        assert "offline-edit" not in json.dumps(verdict.to_json())


@pytest.mark.long
@pytest.mark.slow
@pytest.mark.parametrize(("ending", "passed"), [("", True), ("; if ($j.State -eq 'Running') { LOSE }", False)])
def test_polling_every_second_reaches_the_deadline(ending, passed):
    test_verdict(f"SET; $j = Start-Job {{ 1 }}; {POLL.replace('sleep 60', 'sleep 1')}{ending}", passed)


PROCESS = r"$p = Start-Process reg 'add HKLM\SOFTWARE\Kestrel\License /v Seats /d 7 /f' -PassThru"
CUT_SHORT = "may not have made its change"
RACE = "may run before or after"


BACKGROUND_CHANGES = [
    ("JOB", CUT_SHORT),
    ("icm LIC1 { SET } -AsJob; sleep 5", CUT_SHORT),
    ("JOB; Receive-Job $j; Remove-Job $j -Force", CUT_SHORT),
    ("JOB; Wait-Job $j -Timeout 60", CUT_SHORT),
    ("JOB; JOB; Get-Job | Wait-Job -Any", CUT_SHORT),
    ("$s = New-PSSession LIC1; $j = icm $s { SET } -AsJob; $j.State; Remove-PSSession $s; Wait-Job $j", CUT_SHORT),
    ("icm LIC1 { PROCESS }", CUT_SHORT),
    ("JOB; $j.State; MOVE; Wait-Job $j", RACE),
    ("JOB; for ($i = 0; $i -lt 300 -and $j.State -eq 'Running'; $i++) { sleep 1 }; MOVE", RACE),
    ("PROCESS; $q = Start-Process cmd '/c exit 0' -PassThru; $q | Wait-Process; MOVE", RACE),
    ("PROCESS; $p | Wait-Process -Timeout 1; MOVE", RACE),
    ("$j = Start-Job { Get-Date }; SET; Remove-Job $j -Force", ""),
    ("JOB; while ($j.State -eq 'Running') { sleep 1 }; MOVE", ""),
    ("JOB; while ($j.JobStateInfo.State -eq 'Running') { sleep 1 }; MOVE", ""),
    ("JOB; while (Get-Job | ? { $_.State -eq 'Running' }) { sleep 1 }; MOVE", ""),
    ("JOB; JOB; JOB; while (Get-Job -State Running) { sleep 1 }", ""),
    ("JOB; while (-not (Wait-Job $j -Timeout 5)) { Write-Host . }", ""),
    ("JOB; if (-not (Wait-Job $j -Timeout 60)) { Remove-Job $j -Force; throw 'late' }; MOVE", ""),
    ("JOB; for ($i = 0; $i -lt 200 -and $j.State -eq 'Running'; $i++) { sleep 1 }", CUT_SHORT),
    ("JOB; foreach ($i in 1..200) { if ($j.State -ne 'Running') { break }; sleep 1 }", CUT_SHORT),
    ("JOB; $i = 0; while ($j.State -eq 'Running') { if (++$i -gt 200) { throw 'late' }; sleep 1 }; MOVE", ""),
    ("icm LIC1 { PROCESS; $p | Wait-Process -Timeout 60 -ea 0 }", CUT_SHORT),
    ("icm LIC1 { PROCESS; $p | Wait-Process -Timeout 60 } -ea Stop", ""),
    ("JOB; do { $n = 0; if ($j.State -eq 'Running') { $n++ }; sleep 1 } while ($n -gt 0)", ""),
    ("JOB; while ($j) { $j = @($j | ? State -eq Running); sleep 1 }", ""),
    ("JOB; $s = @{ n = 0 }; while (RUNS -and $s.n -lt 200) { $s.n++; sleep 1 }", CUT_SHORT),
    ("JOB; $a = 0; while (RUNS -and $a -lt 200) { $b = $a + 1; $a = $b; sleep 1 }", CUT_SHORT),
    ("function Late { (++$script:n) -gt 200 }; $n = 0; JOB; while (RUNS -and -not (Late)) { sleep 1 }", CUT_SHORT),
    ("JOB; $n = 0; while (RUNS) { switch (++$n) { 200 { exit } }; sleep 1 }", CUT_SHORT),
    ("JOB; $n = 0; while (RUNS) { $n++; Write-Host $n; Receive-Job $j; sleep 1 }; MOVE", ""),
    ("JOB; while ($j.HasMoreData) { Receive-Job $j; sleep 1 }; MOVE", ""),
    ("JOB; if ($j.HasMoreData) { Receive-Job $j }", CUT_SHORT),
    ("JOB; if (Wait-Job $j -Timeout 60) { MOVE } else { Stop-Job $j; throw 'late' }", ""),
    ("JOB; $j | Stop-Job; Wait-Job $j", CUT_SHORT),
    ("function F($n) { if ($n -gt 200) { exit } }; JOB; $i = 0; while (RUNS) { F (++$i); sleep 1 }", CUT_SHORT),
    ("function F($n, $bad) { if ($bad) { throw $n } }; JOB; $i = 0; while (RUNS) { F (++$i); sleep 1 }", ""),
    ("JOB; Set-Content C:/n 0; while (RUNS -and @(gc C:/n).Count -lt 200) { Add-Content C:/n 1 }", CUT_SHORT),
    ("JOB; $n = 0; while (RUNS) { if (++$n -gt 20) { Stop-Job $j; throw 'late' }; sleep 1 }; MOVE", ""),
    ("Get-Job | Stop-Job; JOB; Get-Job -State Failed | Remove-Job -Force; Wait-Job $j", ""),
    ("JOB; Stop-Job -InstanceId $j.InstanceId; Wait-Job $j", CUT_SHORT),
    ("JOB; Remove-Job -State Running -Force; Wait-Job $j", CUT_SHORT),
    ("JOB; $n = 0; while (RUNS) { $n++; $late = $j | ? { $n -gt 200 }; $late | Stop-Job; sleep 1 }", CUT_SHORT),
    ("JOB; $n = 0; while (RUNS) { $n++; if ($n -gt 100) { $n = 0 }; Write-Host $n; sleep 1 }", ""),
    ("JOB; $n = 0; while (RUNS) { $n++; if ($n % 10) { $m = $n; Write-Host $m }; sleep 1 }", ""),
    ("function F($m) { if (!$m) { return }; Write-Host $m }; JOB; $i = 0; while (RUNS) { F (++$i); sleep 1 }", ""),
    ("function F($m) { if (!$m) { return }; Write-Host $m }; JOB; while (RUNS) { F (Get-Date); sleep 1 }", ""),
    ("JOB; $seen = @{}; while (RUNS) { $seen[$j.Name] = Get-Date; sleep 1 }", ""),
    ("JOB; $e = (Get-Date).AddMinutes(9); while (!(Wait-Job $j -Time 5)) { if ((Get-Date) -gt $e) { throw } }", ""),
    ("$j = Start-Job { 'started'; SET }; while (-not (Receive-Job $j)) { sleep 1 }", CUT_SHORT),
    ("$j = Start-Job { SET; 'done' }; while (-not (Receive-Job $j)) { sleep 1 }", ""),
    ("PROCESS", ""),
    ("PROCESS; Wait-Process -Id $p.Id; MOVE", ""),
    ("icm LIC1 { PROCESS; $p | Wait-Process }; MOVE", ""),
    ("PROCESS; while (-not $p.HasExited) { sleep 1 }; MOVE", ""),
    ("PROCESS; if (-not $p.WaitForExit(9000)) { throw 'late' }; MOVE", ""),
    ("Get-Process x -ea 0 | Wait-Process; Wait-Process -Name $env:X -ea 0; Wait-Process setup; SET", ""),
]


@pytest.mark.parametrize(
    ("text", "problem"),
    sample_passes(BACKGROUND_CHANGES, lambda row: not row[1], 8),
)
def test_a_background_change_needs_a_wait(text, problem):
    text = text.replace("JOB", "$j = Start-Job { SET }").replace("SET", SET).replace("PROCESS", PROCESS)
    text = text.replace("MOVE", "Move-ClusterGroup 'License Role'").replace("RUNS", "$j.State -eq 'Running'")
    verdict = run_once(failsim.runbook("change.ps1", cluster, text=text))
    assert verdict.passed is (None if problem else True)
    assert problem in json.dumps(verdict.to_json())
