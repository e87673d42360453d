"""Handlers that need several failures, a failed start without changed settings, or the text of an error."""

import pytest

import failsim
from tests.support.two_role_checks import EDIT, START, STOP, cluster, shown

ADD = r"reg add HKLM\SOFTWARE\App /f /d 1 /v"
OFF, ON = "cluster.exe res App /off /wait", "cluster.exe res App /on /wait"


def check(file, text):
    return failsim.check_procedure(file, cluster(), text=text)


@pytest.mark.parametrize(
    ("file", "text"),
    [
        ("a.ps1", "foreach ($v in 'A', 'B', 'C') { ADD $v; if (-not $?) { $n++ } }\nif ($n -eq 3) {\nUNDO }"),
        ("a.ps1", "ADD A; $a = $LASTEXITCODE\nADD B\nif ($a -and $LASTEXITCODE) {\nUNDO }"),
        ("a.cmd", "set N=0\nADD A || set /a N+=1\nADD B || set /a N+=1\nif %N% lss 2 exit /b %N%\nUNDO"),
        ("a.ps1", "$out = ADD A 2>&1\nif ($out -match 'denied') {\nUNDO }"),
        ("a.ps1", "$out = ADD A\nif (-not $out) {\nUNDO }"),
    ],
)
def test_the_write_of_the_handler_is_judged(file, text):
    text, undo = text.replace("ADD", ADD), f"{ADD} Undone"
    assert check(file, text.replace("UNDO", f"{OFF}\n{undo}\n{ON}")).passed is False
    assert check(file, text.replace("UNDO", undo)).passed is True


@pytest.mark.parametrize("test", ["-not $?", "(Get-ClusterResource App).State -eq 'Failed'"])
def test_a_start_without_changed_settings_may_fail(test):
    result = check("a.ps1", f"{STOP}\n{START}\nif ({test}) {{\n{ADD} SafeMode\n{START}\nexit 1 }}\n{EDIT}")
    assert result.passed is False
    assert "App fails to start." in shown(result)


def test_the_handler_may_be_on_the_line_of_the_start():
    assert check("a.cmd", f"{OFF}\n{ON} || ({ADD} SafeMode & {ON} & exit /b 1)\n{ADD} A").passed is False


def test_such_a_start_does_not_count_if_a_literal_rules_out_the_write():
    other = EDIT.replace("App", "Other")
    assert check("a.ps1", f"{other}\n{STOP}\n{START}\nif (-not $? -and $false) {{\n{ADD} SafeMode }}").passed is True


def test_a_failed_start_counts_if_its_handler_passes_on_a_block_that_writes():
    handler = "Get-ClusterGroup | Format-Table $edit; throw"
    text = f"$edit = {{ {EDIT} }}\n& $edit; {STOP}\ntry {{ {START} -ea Stop }} catch {{ {handler} }}"
    assert check("a.ps1", text).passed is None


@pytest.mark.parametrize(
    "test",
    [
        "1 | Out-File a.log; if (-not $?)",
        "1 >> a.log\n\n# Check\nif (-not $?)",
        "Add-Content a.log 1 -ev e\nif ($e)",
        "try { Add-Content a.log 1 -ea Stop } catch { $bad = 1 }\nif ($bad)",
    ],
)
def test_a_log_write_may_fail_if_the_script_tests_it(test):
    assert check("a.ps1", f"{EDIT}\n{test} {{\n{OFF}\n{ADD} Undone\n{ON} }}").passed is False
    assert check("a.ps1", f"{EDIT}\n{test} {{\n{ADD} Undone }}").passed is True


@pytest.mark.parametrize(("code", "passed"), [(1, True), (0, None), (1641, None), (3010, None)])
def test_an_exit_code_that_means_success_reports_no_failure(code, passed):
    edit = r"reg add \\$n\HKLM\SOFTWARE\Local /v P /d 1 /f 2>$null"
    loop = f"foreach ($n in 'A', 'B') {{\n{edit}\nif ($LASTEXITCODE) {{ $bad = 1; break }} }}"
    assert check("a.ps1", f"{loop}\nif ($bad) {{ exit {code} }}").passed is passed
