"""A call of the unchanged routine counts as one operation. Here it is expanded, and checked like any other code.

Law: in every case and timing, the corrected script keeps its edits and the other settings. The exception is a failure
     of the routine's own command or wait. The script then reports it, and exits with an error.
"""

from functools import cache

import pytest

import failsim
from failsim.explore.repair.outdated_copies import with_outdated_copies
from failsim.explore.runs.rerun import run_scenario
from failsim.scenario import script_loader
from failsim.scripts.runbook.disturbances.races import vary_delays
from failsim.scripts.runbook.fix import find_correction
from failsim.scripts.runbook.repair import checkpoint_routine
from failsim.scripts.runbook.repair.checkpoint_routine import (
    FUNCTION,
    VARIANTS,
    find_inserted_lines,
    find_unchanged_lines,
    insert_routine,
)
from failsim.scripts.runbook.search import CaseSearch, RunSettings
from failsim.stored.routines import FORMER_TEMPLATES
from tests.support.builder import nodes
from tests.support.two_role_checks import EDIT, START, STOP, UNDO

CLUSTER = (
    nodes("ALDER", "BIRCH", release=2019).role("G", owner="ALDER").checkpoint("G", "App", r"SOFTWARE\App", Port=80)
)
STRICT = "$ErrorActionPreference = 'Stop'"
REG = r"reg add HKLM\SOFTWARE\App /v Port /t REG_DWORD /f /d"
OFFLINE = f"{STRICT}\n{STOP}\nRead-Host 'Continue'\n{EDIT}\n{START}"
SCRIPTS = {
    "offline": ("a.ps1", OFFLINE),
    "health check": ("a.ps1", f"{OFFLINE}\nif (Test-Path C:\\down) {{\n{STOP}\n{UNDO}\n{START}\nexit 2\n}}"),
    "failed start": ("a.ps1", f"{STRICT}\n{EDIT}\n{STOP}\ntry {{ {START} -Wait 9 }} catch {{\n{UNDO}\nexit 2\n}}"),
    "passive": ("a.ps1", f"$s = New-PSSession BIRCH\nicm -Session $s {{ {EDIT} }}\nMove-ClusterGroup G -Node BIRCH"),
    "batch": ("a.cmd", f"cluster res App /offline\npause\n{REG} 1\ncluster res App /online"),
    "batch rollback": (
        "a.cmd",
        f'{REG} 1\npowershell "{STOP}; {START}"\nif not errorlevel 1 exit /b 0\n{REG} 80\nexit /b 0',
    ),
}


def build(file, text):
    return failsim.runbook(file, CLUSTER.load(), text=text)


def check(text, **options):
    return failsim.check_procedure("a.ps1", CLUSTER.load(), text=text, **options)


@cache
def correct(name):
    file, text = SCRIPTS[name]
    found = find_correction(f"{text}\n", lambda new: build(file, new))
    assert (found.refusal, found.verdict.passed, bool(find_unchanged_lines(found.text))) == ("", True, True)
    return found.text


def list_runs(file, text):
    """Yield each run of the expansion, and whether a command of the routine is made to fail in it."""
    routine = {line + 1 for line in find_inserted_lines(text)}
    searched = CaseSearch(build(file, text), RunSettings()).search()
    for case in searched.tried:
        failing = (each for each in case.questions if each.name in case.forced_errors)
        if any(each.location.main_line in routine for each in failing):
            yield case.run, True
        elif case in searched.cases:
            scenario = with_outdated_copies(case.scenario)
            yield from ((run, False) for run in vary_delays(scenario, None))
            yield from ((run_scenario(scenario, seed=seed), False) for seed in range(10))


def check_law(file, text, monkeypatch):
    monkeypatch.setattr(script_loader, "find_routine_lines", lambda _: frozenset())
    failures = 0
    for run, is_failing in list_runs(file, text):
        verdict, facts = run.verdict(), run.monitor.facts
        failures += is_failing
        if verdict.lost_settings or any(write.fails for write in verdict.writes):
            has_timed_out = any("pending" in message for message in facts.messages)
            is_reported = file == "a.cmd" or any("Write-Error" in each for each in facts.messages)  # or by reg.exe
            assert is_failing or has_timed_out, run.taken
            assert facts.exit_code or facts.stopped, run.taken
            assert is_reported or has_timed_out, run.taken
    assert failures


@pytest.mark.slow
@pytest.mark.parametrize(
    "name", [name if name in ("offline", "batch") else pytest.param(name, marks=pytest.mark.long) for name in SCRIPTS]
)
def test_the_expansion_keeps_everything_or_reports_its_failure(name, monkeypatch):
    check_law(SCRIPTS[name][0], correct(name), monkeypatch)


@pytest.mark.long
@pytest.mark.slow
@pytest.mark.parametrize("name", ["offline", "failed start"])
@pytest.mark.parametrize("variant", [VARIANTS[2], VARIANTS[-1]], ids=["lookup", "all"])
def test_a_longer_variant_does_the_same(name, variant, monkeypatch):
    check_law("a.ps1", insert_routine(correct(name), 0, FUNCTION, variant), monkeypatch)


def test_no_command_of_the_unchanged_routine_is_made_to_fail():
    def list_failing_lines(text):
        tried = CaseSearch(build("a.ps1", text), RunSettings()).search().tried
        lines = {each.location.main_line for case in tried for each in case.questions if each.name in case.answers}
        return {line for line in lines if line - 1 in find_inserted_lines(text)}

    assert not list_failing_lines(correct("offline"))
    assert len(list_failing_lines(correct("offline").replace("not removed", "kept"))) == 2


def test_an_edited_routine_is_judged_by_what_it_does():
    without_add = correct("offline").replace("$null = Add-ClusterCheckpoint", "Write-Host")
    assert (check(correct("offline")).passed, check(without_add).passed) == (True, False)


@pytest.mark.parametrize("template", FORMER_TEMPLATES)
@pytest.mark.parametrize("features", [{"cmdlets"}, {"program", "copy", "deletion", "owner", "wait", "wait_program"}])
def test_a_routine_of_the_last_release_is_unchanged(template, features):
    text = checkpoint_routine._fill(template, features)
    assert find_unchanged_lines(f"{text}\nlast") == set(range(1, text.count("\n") + 1))


@pytest.mark.slow
def test_a_failure_during_a_call_is_found():
    result = check(correct("offline"), check=True, disturbed=True)
    assert result.passed is False
    assert (bool(result.disturbed["ALDER fails"].failing), bool(result.disturbed["BIRCH fails"].failing)) == (
        True,
        False,
    )


def test_other_lines_of_a_corrected_batch_file_are_not_trusted():
    text = correct("batch")
    own = r"for %%Z in (ALDER) do reg add \\%%Z\HKLM\SOFTWARE\App /v Port /d 1 /f || echo Failed"
    assert find_unchanged_lines(f"{text}\n{own}") == find_unchanged_lines(text)
    assert not find_unchanged_lines(text.replace('set "HELD_BY=%~2"', own))


@pytest.mark.parametrize(("handler", "is_trusted"), [("", True), (" || exit /b 2", True), (f" || {REG} 2", False)])
def test_a_repeated_batch_edit_is_trusted_unless_its_handler_edits(handler, is_trusted):
    block = checkpoint_routine.BATCH_COPY.format("App", r"reg add \\%%Z\HKLM\SOFTWARE\App /v Port /d 1 /f", handler)
    assert (5 in find_unchanged_lines(f"{block}\n")) is is_trusted
