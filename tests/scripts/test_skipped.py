"""Without cases, code that depends on an unknown value is skipped and reported by line. Other code is judged."""

import pytest

import failsim
from failsim.cli.exit_codes import exit_code_for_runs
from tests.scripts.stored import run_without_cases
from tests.support.clusters import PRINT
from tests.support.clusters import PRINT_EDIT as EDIT
from tests.support.clusters import PRINT_KEY as KEY
from tests.support.runs import run_once

REG = f"reg add HKLM\\{KEY} /v Port /t REG_DWORD /d 1 /f"


HOUR = 'set H=%TIME:~0,2%\nif "%H:~0,1%"==" " set H=0%H:~1,1%'
ADMIN = "$who = [Security.Principal.WindowsPrincipal][Security.Principal.WindowsIdentity]::GetCurrent()"


def run(file: str, text: str) -> tuple[list[int], list[int]]:
    """The lines that write, and those that are not run."""
    cluster = PRINT.load()
    verdict = run_without_cases(
        failsim.runbook(file, cluster, text=text.replace("EDIT", REG if ".cmd" in file else EDIT))
    )
    assert exit_code_for_runs([verdict]) == (3 if verdict.passed_over else 0)
    return [int(write.label.split()[1]) for write in verdict.writes], sorted(each.line for each in verdict.passed_over)


@pytest.mark.parametrize(
    ("text", "written", "not_run"),
    [
        ("if (Get-Process x) { EDIT }", [], [1]),
        ("if (Get-Process x) {\nEDIT\n} elseif ($true) {\nEDIT\n} else {\nStop-ClusterGroup Print\n}", [], [2, 4, 6]),
        ("Get-Process x | ForEach-Object { EDIT }", [], [1]),
        ("if (!(Test-Path D:\\Logs)) { New-Item -ItemType Directory D:\\Logs | Out-Null }\nEDIT", [2], []),
        ("foreach ($p in Get-Process x) { EDIT }", [], [1]),
        ("(Get-Process x).ForEach({ EDIT })", [], [1]),
        ("while (Get-Process x) { EDIT }", [], [1]),
        ("while (Get-Process x) { Start-Sleep 5 }\nEDIT", [2], []),
        ("do { Start-Sleep 5 } until (Get-Process x)\nEDIT", [2], []),
        ("do { EDIT } while (Get-Process x)", [1], [1]),
        ("switch ((Get-Process x).Name) { a { EDIT } default { 1 } }", [], [1]),
        ("switch ('a') { (Get-Process x) { EDIT } default { 1 } }", [], [1]),
        ("$p = Get-Process x\nWrite-Host \"found $p\"\nif ($p -match 'foo') { EDIT }", [], [3]),
        ('$p = "x$((Get-Process x).Id)"\nif ($p.Length -gt 5 -and $true) { EDIT }', [], [2]),
        ("if ((Get-Process x) -and $false) { EDIT }\nif ($true -or (Get-Process x)) { EDIT }", [2], []),
        ("function T { if (Get-Process x) { return 1 }; 0 }\nif (T) { EDIT }", [], [2]),
        ("function T { if (Get-Process x) { return 1 }; 0 }\nif (T) { Write-Host yes }\nEDIT", [3], []),
        ("function T { EDIT }\nif (Get-Process x) { T }", [], [1]),
        ("if (Get-Process x) { function T { EDIT } }", [], [1]),
        ("if (-not (Get-Process x)) { Write-Host 'none'; exit 1 }\nEDIT", [2], [1]),
        ("EDIT\nif (Get-Process x) { exit 0 }\nWrite-Host 'none'", [1], []),
        ("function F { EDIT }\nif (Get-Process x) { exit }\n1 | % { F }", [1], [2]),
        ("foreach ($i in 1) { EDIT\nif (Get-Process x) { exit } }", [1], [2]),
        ("EDIT\npowershell -Command 'if (Get-Process x) { exit 1 }'", [1], [2]),
        ("if (!(Get-Process x)) { try { Install-Module x } catch { throw } }\nEDIT", [2], []),
        ("if (!(Get-Process x)) { try { throw 'x' } catch { exit } }\nEDIT", [2], [1]),
        ("function F($Flag) { if ($Flag -eq '-T3226') { EDIT } }\nF -Flag -T3226", [1], []),
        ("$f = 0\nforeach ($s in 'a', 'b') { if (Get-Process $s) { $f = 1; break } }\nif ($f) { EDIT }", [], [3]),
        ("$n = 0\nGet-Process | % { $n++ }\nif ($n -gt 3) { EDIT }", [], [3]),
        ("$all = @()\nforeach ($p in Get-Process) { $all += $p.Name }\nif ($all -contains 'x') { EDIT }", [], [3]),
        ("$x = if (Get-Process x) { 5 } else { 6 }\nEDIT$x", [2], []),
        ("reg add HKLM\\SOFTWARE\\Contoso\\S /v Port /t REG_DWORD /d (Get-Process x).Id /f", [1], []),
        ("tasklist | findstr foo\nif ($LASTEXITCODE -eq 0) { EDIT }", [], [2]),
        ("if (net start | Select-String New) { EDIT }\nif (sc.exe query New) { EDIT }", [], [1, 2]),
        ("tasklist | findstr foo | Out-Null\nif ($?) { EDIT }", [], [2]),
        ("Get-ClusterResource | Where-Object { Get-Process $_.Name } | Stop-ClusterResource", [], [1]),
        ("Get-EventLog System | ? { $_.EntryType -eq 'Error' } | Select-Object -First 1 | Format-List\nEDIT", [2], []),
        ("Get-Content servers.txt | ForEach-Object { Write-Host $_ }\nEDIT", [2], []),
        ("$s = Get-WmiObject Win32_Service\nif ($s.State -eq 'Running') { $s.StopService() }\nEDIT", [3], [2]),
        ("if (Test-Path D:\\App\\app.exe) { EDIT }", [], [1]),
        ("if (!(Test-Path D:\\Backup)) { New-Item D:\\Backup -ItemType Directory }\nEDIT", [2], []),
        ("New-Item D:\\Backup -ItemType Directory\nif (Test-Path D:\\Backup) { EDIT }", [], [2]),
        ("New-Item D:\\Backup -ItemType Directory -ea Stop\nif (Test-Path D:\\Backup) { EDIT }", [2], []),
        ("if ($PSVersionTable.PSVersion.Major -lt 3) { throw 'old' }\nEDIT", [2], []),
        ("setup.exe /quiet\nif ($LASTEXITCODE -ne 0) { exit 1 }\nEDIT", [3], [1, 2]),
        ("foreach ($n in 'NODE1', 'NODE2') { if (Test-Connection $n -Quiet) { EDIT } }", [1, 1], []),
        ("if (Test-Connection host9 -Quiet) { EDIT }", [], [1]),
        ("if ((Get-Date).DayOfWeek -eq 'Sunday') { EDIT }", [], [1]),
        ("if ((Get-ClusterResource Spooler).SeparateMonitor) { EDIT }", [], [1]),
        (f"{ADMIN}\nif (!$who.IsInRole('Administrators')) {{ throw 'not an administrator' }}\nEDIT", [3], [2]),
        ("$a = 1\nInvoke-Command NODE2 { if ($a) { EDIT } }", [], [2]),
        ("$a = 1\nInvoke-Command NODE1 { if (!$a) { EDIT } }", [2], [2]),
        ("Invoke-Command -ComputerName $owner { EDIT }", [], [1]),
        ("Start-Job { EDIT } | Wait-Job | Receive-Job\n& ([scriptblock]::Create('EDIT'))", [1, 2], []),
        (
            "enum Mode {\nSlow # late\nFast = 5\n}\nif (5 -eq [Mode]::Fast -and [Mode]'slow' -eq 0) { EDIT }",
            [5],
            [],
        ),
        ("class A { [void] Go() { # don't\nEDIT } }\nEDIT\n[A]::new().Go()", [3], [2, 4]),
        ("if ([Environment]::Nope) { EDIT }", [], [1]),
        ("cmd /c 'echo 1 > %TEMP%\\x.done'\nif (Test-Path $env:TEMP\\x.done) { EDIT }", [2], []),
        ("#requires -Version 7\n$x = (Get-Process x) ? 1 : 2\nif ($x -eq 1) { EDIT }", [], [3]),
    ],
)
def test_script_that_depends_on_an_unknown_value(text, written, not_run):
    assert run("change.ps1", text) == (written, not_run)


@pytest.mark.parametrize(
    ("text", "written", "not_run"),
    [
        ("for /f %%i in ('tasklist') do EDIT", [], [1]),
        ('for /f "tokens=2" %%i in (\'ipconfig ^| find "IPv4"\') do set IP=%%i\nif %IP%==1 EDIT', [], [2]),
        ('tasklist | find "x.exe"\nif errorlevel 1 goto :eof\nEDIT', [3], [2]),
        ('tasklist | find "x.exe" >nul && EDIT', [], [1]),
        ('tasklist | find "x.exe" >nul || echo not running\nEDIT', [2], []),
        ('sc query Spooler | find "RUNNING"\nif not errorlevel 1 EDIT', [2], []),
        ("ping -n 1 host9 >nul\nif %errorlevel%==0 (\nEDIT\n) else (\ncluster group Print /offline\n)", [], [3, 5]),
        ("ping -n 1 host9 >nul\nif not errorlevel 1 set UP=1\nif defined UP EDIT", [], [3]),
        ('for /f %%i in (\'tasklist\') do set X=%%i\nif "%X:~2,3%"=="abc" EDIT', [], [2]),
        ("if exist D:\\old.reg (EDIT) else echo none", [], [1]),
        ("if exist D:\\log.txt del D:\\log.txt\nEDIT", [2], []),
        ("for /f %%s in (D:\\servers.txt) do EDIT", [], [1]),
        ("for %%f in (D:\\changes\\*.reg) do reg import %%f", [], [1]),
        ("for /f %%s in ('hostname') do EDIT", [1], []),
        ("for /f %%d in ('wmic os get localdatetime') do set D=%%d\nreg export HKLM\\SOFTWARE b%D%.reg\nEDIT", [3], []),
        ("for /f %%d in ('wmic os get x') do set D=%%d\nreg add HKLM\\SOFTWARE\\Contoso\\S /v D /d %D% /f", [2], []),
        ("setup.exe /quiet\nif errorlevel 1 exit /b 1\nEDIT", [3], [1, 2]),
        ("reg query HKLM\\SOFTWARE\\New && reg add HKLM\\SOFTWARE\\New /v Port /d 1 /f", [], [1]),
        ("reg query HKU\\S-1-5-19 >nul || exit /b 1\nreg query HKCU\\Software\\New >nul && EDIT", [], [1, 2]),
        (f"{HOUR}\nreg export HKLM\\SOFTWARE %H%.reg\nEDIT\nreg import %H%.reg\nif %H%==05 EDIT", [4], [5, 6]),
        ('if "%STAGE%"=="" echo no stage\nset /a N=%STAGE%+1\nif %N%==1 EDIT', [], [3]),
        ("for /l %%i in (1,1,2) do set S%%i=x\nif defined S2 EDIT", [2], []),
        ("powershell exit (Get-Process x).Count\nif errorlevel 1 EDIT", [], [2]),
        ("for /f %%p in ('powershell (Get-Process x).Id') do EDIT", [], [1]),
    ],
)
def test_batch_file_that_depends_on_an_unknown_value(text, written, not_run):
    assert run("change.cmd", text) == (written, not_run)


def test_another_line_may_have_left_a_file():
    assert run("change.cmd.txt", "On NODE1: if exist %TEMP%\\x.done EDIT") == ([], [1])


NEW = "HKLM\\SOFTWARE\\New"


@pytest.mark.parametrize(
    ("file", "text"),
    [
        ("change.cmd", f"reg query {NEW} >nul 2>&1 || reg add {NEW} /v Port /d 1 /f"),
        ("change.cmd", f"reg query {NEW}\nif errorlevel 1 (\necho none\nreg add {NEW} /v Port /d 1 /f\n) else echo ok"),
        ("change.ps1", f"reg query {NEW}\nif ($LASTEXITCODE) {{ reg add {NEW} /v Port /d 1 /f }}"),
        ("change.ps1", f"reg query {NEW}\nif (!$?) {{ reg add {NEW} /v Port /d 1 /f }}"),
    ],
)
def test_key_is_created_when_its_existence_is_unknown(file, text):
    verdict = run_once(failsim.runbook(file, PRINT.load(), text=text))
    assert not verdict.passed_over
    assert verdict.writes


def test_script_with_an_unknown_exit_code_still_produces_json():
    text = f"reg query {NEW} /v Port\ngoto :eof\nreg add {NEW} /v Port /d 1 /f"
    verdict = run_once(failsim.runbook("change.cmd", PRINT.load(), text=text))
    assert verdict.to_json()["writes"] == []
