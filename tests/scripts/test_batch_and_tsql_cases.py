"""Batch files and T-SQL scripts are checked in each case that their unknown values allow, and in no other."""

from __future__ import annotations

from functools import cache

import pytest
from msgspec.structs import replace

import failsim
from failsim.history.events import Write
from failsim.registry.placeholders import read_unknown
from tests.support.runs import run_once

KEY = r"HKLM\SOFTWARE\Fabrikam\Ledger"
ENGINE = r"N'HKEY_LOCAL_MACHINE', N'Software\Microsoft\MSSQLServer\MSSQLServer'"
LEDGER = rf"""
cluster:
  nodes: [ALDER, BIRCH]
  groups:
    Ledger:
      owner: ALDER
      resources:
        Ledger: {{type: Generic Service, checkpoints: ['SOFTWARE\Fabrikam\Ledger']}}
registry:
  all:
    {KEY}: {{Port: 80}}
"""
SQL = "cluster:\n  nodes: [ALDER, BIRCH]\n  sql_server: {version: 2019, network_name: SQLOAK}\n"
WORDS = {
    "KEEP": f"reg add {KEY} /v Kept /d 1 /f",
    "LOSE": rf"reg add \\BIRCH\{KEY} /v Lost /d 1 /f",
    "LEDGER": KEY,
    "WRITE": f"EXEC xp_instance_regwrite {ENGINE}, N'Kept', REG_DWORD, 1",
    "STRAY": r"EXEC xp_regwrite N'HKEY_LOCAL_MACHINE', N'SOFTWARE\Fabrikam\Tools', N'Lost', REG_DWORD, 1",
    "ENGINE": ENGINE,
}


@cache
def cluster(text):
    return failsim.loads(text)


def scenario(name, text, **options):
    for word, command in WORDS.items():
        text = text.replace(word, command)
    return failsim.runbook(name, cluster(SQL if "xp_" in text else LEDGER), text=text, **options)


def check(name, text, **options):
    """The result, and the number of cases."""
    verdict = run_once(scenario(name, text, **options))
    return verdict.passed, verdict.uncertainty.cases.count


def data_written(name, text):
    return [each.data for each in run_once(scenario(name, text)).history if isinstance(each, Write)]


@pytest.mark.sampled(one_in=3)
@pytest.mark.parametrize(
    ("text", "cases"),
    [
        ("net session >nul 2>&1 || exit /b 1\nKEEP", 2),
        ("copy C:\\a.txt D:\\\nset RC=%errorlevel%\nif %RC% neq 0 exit /b %RC%\nif errorlevel 1 LOSE\nKEEP", 2),
        ("robocopy C:\\a D:\\b\nif errorlevel 8 exit /b 1\nif errorlevel 16 LOSE\nKEEP", 2),
        ('set /p A=Sure?\nif /i not "%A%"=="Y" exit /b\nif /i "%A%"=="n" LOSE\nKEEP', 2),
        ("choice /c 123\nif errorlevel 4 LOSE\nif not errorlevel 1 LOSE\nif errorlevel 3 exit /b\nKEEP", 2),
        ('if not defined PORT exit /b 1\nif "%PORT%"=="" LOSE\nreg add LEDGER /v Port /d %PORT% /f', 2),
        ("if not exist D:\\Logs md D:\\Logs\nping db || echo down >>D:\\Logs\\a.log\nKEEP", 1),
        ("ping db || call :log down\nKEEP\nexit /b\n:log\necho %date% %1\nexit /b 0", 1),
        ("copy C:\\a.txt D:\\\necho copied || LOSE\nKEEP", 1),
        ("for /f %%a in ('wmic os get localdatetime') do set T=%%a\nreg export LEDGER D:\\%T:~0,8%.reg\nKEEP", 1),
        ('for /f "tokens=1,2" %%a in (D:\\list.txt) do reg add LEDGER\\%%a /v %%b /d 1 /f', 3),
        ("set /p K=Key?\nreg query %K% /v Port || exit /b 1\nKEEP", 2),
        (":wait\nif not exist D:\\ready.flag goto wait\nKEEP", 3),
        (
            "set /p T=<D:\\thumb.txt\ncertutil -store My %T% || exit /b 1\n"
            "psexec \\\\ALDER reg add LEDGER /v T /d %T% /f",
            2,
        ),
        ("ping db\nrem failsim: assume false\nif errorlevel 1 LOSE\nKEEP", 1),
    ],
)
def test_safe_batch_file_passes_with_few_cases(text, cases):
    assert check("a.cmd", text) == (True, cases)


@pytest.mark.parametrize(
    "text",
    [
        "copy C:\\a.txt D:\\ || LOSE",
        "copy C:\\a.txt D:\\b.txt\nif not exist D:\\b.txt LOSE",
        "md D:\\Backup\nif errorlevel 1 LOSE",
        "xcopy C:\\a D:\\b\nif errorlevel 1 if not errorlevel 2 exit /b 1\nif errorlevel 4 LOSE",
        "robocopy C:\\a D:\\b\nif errorlevel 8 exit /b 1\nif errorlevel 1 LOSE",
        "ping db || exit /b 1\nping db || LOSE",
        'powershell -c "Invoke-WebRequest http://db" || LOSE',
        'sqlcmd -S db -b -Q "SELECT 1" || LOSE',
        'set /p A=Continue (Y/N)?\nif "%A%"=="N" LOSE',
        'set /p A=Name?\nif "%A%"=="x" exit /b\nif /i "%A%"=="x" LOSE',
        'set /p A=Name?\nif "%A%"=="x" exit /b\nif "%A:~0,1%"=="x" LOSE',
        'set /p A=Name?\nset B=%A%\nset /p A=Name?\nif not "%A%"=="%B%" LOSE',
        'set /p A=Port?\nfor /f "delims=0123456789" %%a in ("%A%") do exit /b 1\nLOSE',
        'if exist "%~dp0maintenance.flag" LOSE',
        "ping db || echo down >%TEMP%\\down.flag\nif exist %TEMP%\\down.flag LOSE",
        'ver | find "6.1" && LOSE',
        "for %%f in (D:\\in\\*.txt) do (if defined SEEN (LOSE) else set SEEN=1)",
        "set N=0\n:try\ncurl http://db && goto :eof\nset /a N+=1\nif %N% lss 40 goto try\nLOSE",
        "for /l %%i in (1,1,40) do (curl http://db && goto :eof)\nLOSE",
    ],
)
def test_loss_behind_an_unknown_is_found(text):
    assert check("a.cmd", f"KEEP\n{text}")[0] is False


def test_exit_code_of_a_program_that_is_declared_harmless_is_unknown():
    assert check("a.cmd", "KEEP\nnotify.exe || LOSE", harmless=["notify"]) == (False, 2)


@pytest.mark.parametrize(
    "text",
    [
        "reg add LEDGER /v Port /d %MISSPELLED% /f",
        "set /p N=Node?\nreg add \\\\%N%\\LEDGER /v Port /d 1 /f",
        "set /p P=Product?\nreg add HKLM\\SOFTWARE\\Fabrikam\\%P% /v Port /d 1 /f",
        "set /p L=Label?\ngoto %L%\n:a\nKEEP",
        'set /p Q=Query?\nsqlcmd -Q "%Q%"',
        "if exist D:\\a.flag goto forever\nKEEP\nexit /b\n:forever\ngoto forever\nKEEP",
    ],
)
def test_unknown_target_is_inconclusive(text):
    assert check("a.cmd", f"KEEP\n{text}")[0] is None


def test_unknown_data_keeps_its_identity_when_it_is_read_back():
    first, copy, part = data_written(
        "a.cmd",
        "set /p THUMB=Thumbprint?\nreg add LEDGER /v A /d %THUMB% /f\n"
        'for /f "tokens=2,*" %%a in (\'reg query LEDGER /v A ^| find "REG_SZ"\') do set READ=%%b\n'
        "reg add LEDGER /v B /d %READ% /f\nreg add LEDGER /v C /d %READ:~1% /f",
    )
    assert read_unknown(first).expression == "%THUMB%"
    assert first == copy != part


def test_stand_in_for_the_user_name_is_not_written_as_a_fact():
    (data,) = data_written("a.cmd", 'reg add LEDGER /v By /d "by %USERNAME%" /f')
    assert read_unknown(data).expression == "by %USERNAME%"


@pytest.mark.parametrize("end", ["exit /b 1", "echo The service is not responding 1>&2"])
def test_work_that_a_reported_error_leaves_unfinished_is_no_failure(end):
    edit = r"HKLM\SOFTWARE\Fabrikam\Tools /v Path /d D:\Tools /f"
    text = f"reg add {edit}\ncopy C:\\a.dll D:\\ || goto failed\nreg add \\\\BIRCH\\{edit}\nexit /b\n"
    assert check("a.cmd", f"{text}:failed\n{end}")[0] is True
    assert check("a.cmd", f"{text}:failed\necho Finished")[0] is not True


def test_every_timing_of_every_case_is_checked():
    text = "net session || exit /b 1\nset /p P=Port?\nreg add LEDGER /v Port /d %P% /f\ntimeout /t 60"
    assert failsim.check(scenario("a.cmd", text)).passed is True
    assert failsim.check(scenario("a.sql", "WHILE @@FETCH_STATUS = 0 WRITE; WAITFOR DELAY '00:01'")).passed is True


@pytest.mark.parametrize(
    ("text", "result"),
    [
        ("net session\nif (-not $?) { exit 1 }\nif ($LASTEXITCODE -ne 0) { LOSE }\nKEEP", True),
        ("robocopy C:\\a D:\\b\nif ($LASTEXITCODE -ge 8) { throw 'failed' }\nKEEP", True),
        ("KEEP\ncurl.exe http://db\nif ($LASTEXITCODE -eq 7) { LOSE }", False),
        ("KEEP\ncurl.exe http://db\n1\n2\n3\n4\n5\n6\n7\nif ($LASTEXITCODE) { LOSE }", False),
    ],
)
def test_exit_code_of_a_program_in_powershell_is_unknown(text, result):
    assert check("a.ps1", text)[0] is result


QUERY = "DECLARE @n int; SELECT @n = COUNT(*) FROM dbo.Jobs;"


@pytest.mark.sampled(one_in=3)
@pytest.mark.parametrize(
    ("text", "cases"),
    [
        (
            "IF SERVERPROPERTY('Edition') = 'Express' THROW 50000, 'no', 1;"
            "IF SERVERPROPERTY('Edition') = 'Express' STRAY; WRITE",
            2,
        ),
        (f"{QUERY} IF @n IS NULL OR @n > 5 RETURN; IF @n = 9 STRAY; WRITE", 2),
        ("IF OBJECT_ID('dbo.Log') IS NULL CREATE TABLE dbo.Log (a int) ELSE PRINT 'found'; WRITE", 1),
        ("BEGIN TRY DELETE dbo.A; DELETE dbo.B; WRITE END TRY BEGIN CATCH THROW END CATCH", 2),
        (f"{QUERY} WHILE @@FETCH_STATUS = 0 EXEC xp_instance_regwrite ENGINE, 'Logs', REG_DWORD, @n", 3),
        ("WHILE 1 = 1 BEGIN IF NOT EXISTS (SELECT 1 FROM dbo.Jobs) BREAK; WRITE END", 3),
        ("EXEC xp_instance_regdeletevalue ENGINE, 'NumErrorLogs'", 1),
        (
            f"{QUERY} DECLARE @name sysname = IIF(@n > 1, 'A', 'B');"
            "EXEC xp_instance_regwrite ENGINE, @name, REG_SZ, 'x'",
            2,
        ),
    ],
)
def test_safe_tsql_passes_with_few_cases(text, cases):
    assert check("a.sql", text) == (True, cases)


@pytest.mark.parametrize(
    "text",
    [
        "IF EXISTS (SELECT 1 FROM dbo.Jobs) RETURN; IF EXISTS (SELECT 1 FROM dbo.Jobs) STRAY",
        f"{QUERY} IF @n = 1 RETURN; IF @n <> 1 RETURN; STRAY",
        f"{QUERY} DECLARE @m int = ISNULL(@n, 0); IF @m IS NULL RETURN; IF @n IS NULL STRAY",
        "BEGIN TRY DELETE dbo.Jobs END TRY BEGIN CATCH STRAY END CATCH",
        "BEGIN TRY IF DB_ID('Pay') IS NULL CREATE DATABASE Pay END TRY BEGIN CATCH STRAY END CATCH",
        "DECLARE @i int = 0, @s char(1); WHILE 1 = 1 BEGIN SET @i += 1; SET @s = SUBSTRING('abcd', @i, 1);"
        "IF @s = '' BREAK; IF DB_ID(@s) IS NULL RETURN END; STRAY",
        "DELETE dbo.Jobs; IF @@ERROR <> 0 STRAY",
        "DECLARE @i int = 0; WHILE @i < 40 AND EXISTS (SELECT 1 FROM dbo.Jobs) SET @i += 1; IF @i = 40 STRAY",
        "DECLARE @i int = 0; WHILE @@FETCH_STATUS = 0 BEGIN SET @i += 1; IF @i = 2 STRAY END",
        "DECLARE @mode int; EXEC xp_instance_regread ENGINE, 'LoginMode', @mode OUTPUT; IF @mode = 7 STRAY",
    ],
)
def test_tsql_loss_behind_an_unknown_is_found(text):
    assert check("a.sql", f"WRITE; {text}")[0] is False


def test_unknown_value_reaches_tsql_through_sqlcmd():
    query = "EXEC xp_instance_regwrite ENGINE, 'BackupDirectory', REG_SZ, '%DIR%'"
    (data,) = data_written("a.cmd", f'set /p DIR=Folder?\nset /p PW=Password?\nsqlcmd -S SQLOAK -P %PW% -Q "{query}"')
    assert read_unknown(data).expression == "%DIR%"


@pytest.mark.parametrize(
    ("name", "text"), [("a.cmd", "if exist D:\\a.flag KEEP"), ("a.sql", "IF DB_ID('Pay') IS NULL WRITE")]
)
def test_scenario_without_cases_skips_an_unknown_branch(name, text):
    verdict = run_once(replace(scenario(name, text), case=None))
    assert (verdict.passed, len(verdict.writes)) == (None, 0)
    assert "whether this line runs depends on" in verdict.unresolved[0].why


@pytest.mark.parametrize(
    ("line", "result"),
    [
        ("reg delete LEDGER /v Old /f 2>nul", True),
        ("reg delete LEDGER\\Old /f >nul 2>&1", True),
        ("reg delete LEDGER /v Old /f >nul", False),
        ("reg delete LEDGER /v Old /f >>log.txt 2>&1", False),
        (r"reg delete \\BIRCH\LEDGER /v Port /f 2>nul", False),
    ],
)
def test_silenced_error_is_handled_if_the_intended_state_is_reached(line, result):
    assert check("a.cmd", f"{line}\nKEEP")[0] is result


def test_value_that_a_tsql_script_deletes_is_read_as_absent():
    read = "DECLARE @n int; EXEC xp_instance_regread ENGINE, N'NumErrorLogs', @n OUTPUT; IF @n IS NOT NULL STRAY"
    assert check("a.sql", f"EXEC xp_instance_regdeletevalue ENGINE, N'NumErrorLogs'; {read}") == (True, 1)


@pytest.mark.parametrize(
    "condition",
    [
        "a lss B",
        "a lss A",
        "Ab lss ac",
        "/i a_ lss A1",
        '"-4" gtr "3"',
        '"3" lss "-3"',
        "1_0 lss 9",
        "3000000000 equ 4000000000",
    ],
)
def test_text_is_ordered_as_in_a_dictionary(condition):
    assert check("a.cmd", f"KEEP\nif {condition} LOSE") == (False, 1)
    assert check("a.cmd", f"if {condition} (KEEP) else LOSE") == (True, 1)


COMPARISONS = {
    "mixed case": ('if /i "%A%"=="yes" if not "%A%"=="yes" if not "%A%"=="YES"', False),
    "the last spelling": ("if /i %A%==no if not %A%==no if not %A%==NO if not %A%==No", False),
    "no spelling is left": ('if /i "%A%"=="y" if not "%A%"=="y" if not "%A%"=="Y"', True),
    "between two letters": ('if "%A%" gtr "a" if "%A%" lss "B"', False),
    "an empty range": ('if "%A%" gtr "B" if "%A%" lss "a"', True),
    "as text and as a number": ('if "%A%" gtr "1" if %A% gtr 50 if "%A%" lss "2"', False),
    "a known part is not empty": ('if "C%A%" equ ""', True),
    "a word that may continue": (r'echo ok%A%| findstr "ok\>" ||', False),
    "a word that has ended": (r'echo ok %A%| findstr "ok\>" ||', True),
    "German order": ("if ä lss z", False),
    "Swedish order": ("if ä gtr z", False),
    "equality in any language": ("if ä equ ö", True),
    "an assumed value": ('if "%USERNAME%" gtr ""', False),
}


@pytest.mark.parametrize(("conditions", "passes"), COMPARISONS.values(), ids=COMPARISONS)
def test_a_branch_is_checked_if_some_text_leads_to_it(conditions, passes):
    assert check("a.cmd", f"KEEP\nset /p A=Answer?\n{conditions} LOSE")[0] is passes


@pytest.mark.parametrize("pattern", ["*.reg", r"more\*.reg", r'"%~dp0more\*.reg"'])
def test_the_files_that_a_script_names_are_not_all_that_match_a_wildcard(tmp_path, pattern):
    content = f'REGEDIT4\n\n[{KEY.replace("HKLM", "HKEY_LOCAL_MACHINE")}]\n"Port"=dword:00000001\n'
    (tmp_path / "main.reg").write_text(content, "ascii")
    (tmp_path / "a.cmd").write_text(f'reg import main.reg\nfor %%f in ({pattern}) do reg import "%%f"', "ascii")
    verdict = run_once(failsim.runbook(tmp_path / "a.cmd", cluster(LEDGER)))
    assert verdict.passed is None
    assert len(verdict.writes) == (2 if pattern == "*.reg" else 1)


@pytest.mark.parametrize(
    ("loop", "value"),
    [
        ("echo x>C:\\t\\a.txt\nfor %%a in (C:\\t\\*.txt)", r"C:\t\a.txt"),
        ("echo x>C:\\t\\a.txt\nfor /f %%a in ('dir /b C:\\t\\*.txt')", "a.txt"),
        ('for /f "delims=;" %%a in (";x;y")', "x"),
        ('echo   # note>a.txt\necho x>>a.txt\nfor /f "eol=#" %%a in (a.txt)', "x"),
    ],
)
def test_first_value_of_a_loop(loop, value):
    assert data_written("a.cmd", f'{loop} do reg add LEDGER /v Item /d "%%a" /f')[0].plain() == value


def test_a_file_with_an_unknown_name_is_not_called_missing(tmp_path):
    (tmp_path / "a.cmd").write_text('for %%f in (*.reg) do reg import "%%f"', "ascii")
    verdict = run_once(failsim.runbook(tmp_path / "a.cmd", cluster(LEDGER)))
    assert "the file's name depends on the files that match *.reg" in str(verdict.unresolved)
