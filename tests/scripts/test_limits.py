"""Costly patterns, long lines and deep expressions give an answer, an inconclusive result or a one-line error."""

import sys

import pytest

import failsim
from failsim.cli.exit_codes import exit_code_for_runs
from failsim.explore.runs import executors
from failsim.syntax import safe_patterns
from failsim.syntax.yaml_document import ScenarioError
from tests.scripts.stored import run_without_cases
from tests.support.builder import nodes
from tests.support.runs import run_once

KEY = "SOFTWARE\\Contoso\\S"
CLUSTER = nodes("NODE1", "NODE2").checkpoint("Print", "Spooler", KEY, Port=80)
EDIT = f"Set-ItemProperty HKLM:\\{KEY} Port 1"
REG = f"reg add HKLM\\{KEY} /v Port /t REG_DWORD /d 1 /f"


def run(file: str, text: str, runner=run_once):
    return runner(failsim.runbook(file, CLUSTER.load(), text=text))


def reasons(verdict) -> str:
    assert exit_code_for_runs([verdict]) == 3
    return str([*verdict.passed_over, *verdict.unresolved])


@pytest.fixture
def few_steps(monkeypatch):
    monkeypatch.setattr(safe_patterns, "MAX_STEPS", 500)


@pytest.mark.usefixtures("few_steps")
@pytest.mark.parametrize(
    "script",
    [
        "if ($t -match $p) { EDIT }",
        "if (@($t) -notmatch $p) { EDIT }",
        "if ($t -replace $p) { EDIT }",
        "if ($t -split $p) { EDIT }",
        "if ([regex]::IsMatch($t, $p)) { EDIT }",
        "if ([regex]::Matches($t, $p).Count) { EDIT }",
        "if ($t | Select-String $p) { EDIT }",
        "if ($t | Where-Object Length -gt 0 | Where-Object { $_ -match $p }) { EDIT }",
        "if ([pscustomobject]@{ A = $t } | Where-Object A -match $p) { EDIT }",
        "try { $x = $t -match $p } catch { $x = $false }\nif ($x) { EDIT }",
        "$null = 'a' -match 'a'\n$null = $t -match $p\nif ($Matches[0] -eq 'a') { EDIT }",
        "switch -Regex ($t) { $p { EDIT } }",
        "switch -Regex ($t) { $p { 1 } default { EDIT } }",
        "function F { param([ValidatePattern('^(a+)+$')] $A) EDIT }\nF $t",
    ],
)
def test_a_change_that_depends_on_a_backtracking_pattern_is_inconclusive(script):
    verdict = run("a.ps1", "$t = 'a' * 60 + '!'; $p = '^(a+)+$'\n" + script.replace("EDIT", EDIT), run_without_cases)
    assert "steps to match" in reasons(verdict)


@pytest.mark.usefixtures("few_steps")
@pytest.mark.parametrize("then", ["&&", "||"])
def test_findstr_has_the_same_limit(then):
    verdict = run("a.cmd", f'echo {"a" * 60}| findstr /r "{"a*" * 12}b" {then} {REG}')
    assert verdict.uncertainty.cases.count == 2  # the match is unknown


def test_a_wildcard_with_many_stars_has_an_answer():
    verdict = run("a.ps1", f"if (('a' * 60) -notlike ('*a' * 20 + '*b')) {{ {EDIT} }}")
    assert (exit_code_for_runs([verdict]), len(verdict.writes)) == (0, 1)


def test_a_replacement_cannot_grow_without_limit():
    assert "limit on data size" in reasons(run("a.ps1", f"$x = ('a' * 2000) -replace 'a', '$_'\n{EDIT}"))


@pytest.mark.parametrize("prompt", ["", "C:\\> "])
@pytest.mark.parametrize("piece", ["A", "and so on ", "QUJD+/", "- x ", '"a" '])
def test_a_long_pasted_line_is_reported_and_the_rest_is_analyzed(prompt, piece):
    verdict = run("a.txt", f"{prompt}{REG}\nSay {piece * 8_000}")
    assert reasons(verdict)
    assert len(verdict.writes) == 1


def test_a_long_line_can_be_marked_as_harmless():
    assert exit_code_for_runs([run("a.txt", f"{REG}\n# failsim: harmless\n{'A' * 40_000}")]) == 0


@pytest.mark.slow
@pytest.mark.parametrize(
    "condition",
    [
        "('a'" + " + 'a'" * 600 + ").Length -eq 601",
        "$false" + " -or $false" * 600 + " -or $true",
        "700" + " - 1" * 600 + " -eq 100",
        pytest.param("'a'" + ".Trim()" * 180, marks=pytest.mark.long),
        "(" * 35 + "1" + ")" * 35,
        "$(if ($false) { 0 }" + " elseif ($false) { 0 }" * 100 + " else { 1 })",
    ],
    ids=["plus", "or", "minus", "members", "brackets", "elseif"],
)
def test_a_long_expression_has_an_answer_both_run_and_surveyed(condition):
    verdict = run("a.ps1", f"if (Get-Process x) {{ {condition} }}\nif ({condition}) {{ {EDIT} }}")
    assert (exit_code_for_runs([verdict]), len(verdict.writes)) == (0, 1)


@pytest.mark.parametrize(
    "parts",
    [
        ("", "'a'", ".Trim()"),
        ("", "$a", "[0]"),
        ("", "${a}", "?.b"),
        ("$a = ", "1", ""),
        ("$a ?? ", "1", ""),
        ("$a ? 1 : ", "1", ""),
        ("& { ", "1", " }"),
        ('echo "$(', "1", ')"'),
    ],
    ids="".join,
)
def test_deep_nesting_is_a_one_line_error(parts):
    before, middle, after = parts
    with pytest.raises(ScenarioError, match="nested too deeply"):
        run("a.ps1", before * 500 + middle + after * 500)


@pytest.mark.parametrize(
    "functions",
    [
        "".join(f"function F{at} {{ F{at + 1} }}\n" for at in range(220)),
        "function F0 { function G { F0 }; reg add x }\n",
    ],
    ids=["chain", "nested"],
)
def test_a_survey_of_deep_calls_is_inconclusive(functions):
    assert "whether this line runs" in reasons(run("a.ps1", functions + "if (Get-Process x) { F0 }", run_without_cases))


@pytest.mark.parametrize(("platform", "workers"), [("win32", 61), ("linux", 64)])
def test_a_pool_has_no_more_workers_than_windows_allows(platform, workers, monkeypatch):
    class Pool:
        def __init__(self, size, **_):
            self.size, self.started = size, 0

        def submit(self, _):
            self.started += 1

        def shutdown(self):
            pass

    monkeypatch.setattr("concurrent.futures.ProcessPoolExecutor", Pool)
    monkeypatch.setattr("multiprocessing.get_context", str)
    monkeypatch.setattr(sys, "platform", platform)
    with executors.process_pool(64) as pool:
        assert (pool.size, pool.started) == (workers, workers)
