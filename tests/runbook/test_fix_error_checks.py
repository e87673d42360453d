"""A fix keeps a script's error checks, its reads of state and each node's own values, with every owner."""

import pytest
from click.testing import CliRunner

import failsim
from failsim.cli import main
from failsim.explore.runs.rerun import run_scenario
from failsim.scripts.runbook.fix import _only_adds_symptoms
from failsim.scripts.runbook.procedure import describe_fix
from failsim.scripts.runbook.repair.equivalence import TracedRun, list_effects
from tests.support.fix_search import ADD, CLUSTER, KEY, PORT, SET, fix
from tests.support.runs import run_once

OFF, ON = "cluster res Quotes /offline /wait", "cluster res Quotes /online /wait"
STOP, START = "Stop-ClusterResource Quotes", "Start-ClusterResource Quotes"
REG = f"reg add {KEY} /v Port /t REG_DWORD /d 1 /f"


def test_errorlevel_covers_the_edit_on_each_node():
    found = fix("a.cmd", f"{ADD} x\nif errorlevel 1 exit /b 1\necho Done")
    edits = (f"{ADD} x".replace("HKLM", rf"\\{node}\HKLM") for node in ("ALDER", "BIRCH"))
    assert found.text.startswith("\nif not errorlevel 1 ".join(edits))


@pytest.mark.parametrize(
    ("file", "text"),
    [
        ("a.ps1", f"{ADD} x\nif ($LASTEXITCODE) {{ exit 1 }}"),
        ("a.ps1", f"{ADD} x\nif (-not $?) {{ Write-Warning 'failed' }}\nexit 0"),
        ("a.ps1", f"{SET} x -ErrorVariable bad\nif ($bad) {{ exit 1 }}"),
        ("a.cmd", f"call :edit || exit /b 1\nexit /b 0\n:edit\n{ADD} x\ngoto :eof"),
    ],
)
def test_a_fix_that_hides_a_failure_is_refused(file, text):
    found = fix(file, text)
    assert found.text == text
    assert "no longer handle a failure" in found.refusal


@pytest.mark.parametrize(
    ("file", "lines"),
    [
        ("a.cmd", (OFF, rf"if exist D:\clean.flag {REG}", ON)),
        ("a.cmd", (OFF, f"if not errorlevel 1 {REG}", ON)),
        ("a.ps1", (STOP, f"if ($?) {{ {PORT} }}", START)),
    ],
)
def test_an_edit_stays_below_the_stop_if_it_reads_state(file, lines):
    text = fix(file, "\n".join(lines)).text
    assert text.index(lines[0]) < text.index("Port")


@pytest.mark.parametrize(
    ("file", "lines"),
    [
        ("a.cmd", (OFF, REG, "if errorlevel 1 echo failed", ON)),
        ("a.ps1", (STOP, PORT, "if (-not $?) { exit 1 }", START)),
        ("a.ps1", (STOP, REG, "if ($LASTEXITCODE) { throw 'failed' }", START)),
        ("a.ps1", (STOP, "Read-Host 'Go on'", PORT, "if (-not $?) { exit 1 }", START)),
    ],
)
def test_a_check_stays_right_after_its_edit(file, lines):
    found = fix(file, "\n".join(lines))
    assert found.summary
    edit, check = lines[-3:-1]
    assert f"{edit}\n{check}" in found.text.replace("    ", "")


def test_an_edit_moves_with_its_own_handler():
    guarded = f"try {{ {PORT} -ErrorAction Stop }} catch {{ Write-Warning $_; exit 1 }}"
    assert fix("a.ps1", f"{STOP}\n{guarded}\n{START}").text == f"{guarded}\n{STOP}\n{START}"


def test_a_remote_edit_still_reaches_its_handler():
    found = fix("a.ps1", f"try {{\n{SET} x -ErrorAction Stop\n}} catch {{ exit 1 }}")
    assert "} -ErrorAction Stop\n} catch" in found.text


@pytest.mark.parametrize("value", ["Bind 10.2.0.11", "Url http://10.2.0.11:80/", "Bind fd00::11", "NodeId 1"])
def test_the_value_of_one_node_is_not_copied(value):
    found = fix("a.ps1", SET.replace("File", value))
    assert not found.summary
    assert describe_fix(found).endswith("may be valid on only one node (not simulated).")


@pytest.mark.parametrize("value", ["Bind 0.0.0.0", "Proxy 10.2.0.11", "Version 1.2.3.4"])
def test_a_shared_address_is_copied(value):
    assert fix("a.ps1", SET.replace("File", value)).verdict.passed


@pytest.mark.long
@pytest.mark.slow
def test_a_fix_for_a_loop_over_the_nodes_covers_every_owner():
    edit = REG.replace("HKLM", r"\\%%N\HKLM") + " || goto done"
    lines = OFF, "pause", "for %%N in (ALDER BIRCH) do (", edit, edit.replace("Port", "Size"), ")", ON, ":done"
    found = fix("a.cmd", "\n".join(lines))
    for owner in ("ALDER", "BIRCH"):
        cluster = CLUSTER.role("Quotes Role", owner=owner).load()
        verdict = run_once(failsim.runbook("a.cmd", cluster, text=found.text))
        # If the removal fails in the owner's round, the script ends with an error and has edited only the other node.
        assert verdict.passed or (owner == "BIRCH" and all("fails the 2nd time" in why for why in verdict.reasons))


@pytest.mark.slow
def test_a_fix_for_a_loop_is_refused_if_it_fails_with_another_owner():
    # If the edit on BIRCH fails, the start resets ERRORLEVEL, so the script reports nothing.
    edit = REG.replace("HKLM", r"\\%%N\HKLM") + " || goto up"
    text = "\n".join((OFF, "for %%N in (ALDER BIRCH) do (", edit, ")", ":up", ON))
    found = fix("a.cmd", text)
    assert found.text == text
    assert "still fails if BIRCH owns Quotes Role" in found.refusal


@pytest.mark.parametrize(
    ("owner", "added", "other", "is_excused"),
    [
        pytest.param("BIRCH", ("Quotes", "Old"), "", True, id="the owner lacks the second key"),
        pytest.param("BIRCH", ("Old",), "", False, id="the checkpoint stays removed"),
        pytest.param("BIRCH", ("Quotes",), f"reg delete {KEY} /v Absent /f", False, id="another command fails"),
        pytest.param("ALDER", ("Quotes", "Old"), "", False, id="the original loses nothing"),
    ],
)
def test_a_failing_command_is_excused_only_as_a_symptom_of_an_existing_loss(owner, added, other, is_excused):
    cluster = CLUSTER.role("Quotes Role", owner=owner).load()

    def run(*lines):
        text = "\n".join(lines)
        scenario = failsim.runbook("a.txt", cluster, text=text, on="ALDER")
        result = run_scenario(scenario, traced=True)
        return TracedRun(text, result.verdict(), tuple(list_effects(result.trace)), False)

    remove = r"cluster res Quotes /removecheck:SOFTWARE\Lark\Quotes"
    adds = (rf"cluster res Quotes /addcheck:SOFTWARE\Lark\{name}" for name in added)
    fixed = run(remove, REG, *adds, other)
    assert fixed.verdict.monitor.refused
    assert _only_adds_symptoms(run(REG), fixed) is is_excused


def test_a_moved_step_for_the_active_node_is_not_tied_to_the_first_owner():
    stop, edit = f"On ALDER: {OFF}", f"On the node that owns Quotes Role:\n   {REG}"
    assert fix("a.txt", f"1. {stop}\n2. {edit}\n3. {ON}\n").text == f"1. {edit}\n2. {stop}\n3. {ON}\n"


@pytest.mark.slow
def test_the_fix_of_a_script_that_checks_its_stop_is_verified(tmp_path):
    (tmp_path / "a.cmd").write_text(f"{OFF} || exit /b 1\n{REG}\n{ON}\n", encoding="utf-8")
    (tmp_path / "c.yaml").write_text(CLUSTER.to_yaml(), encoding="utf-8")
    result = CliRunner().invoke(
        main, ["runbook", str(tmp_path / "a.cmd"), "--cluster", str(tmp_path / "c.yaml"), "--fix"]
    )
    assert (result.exit_code, "NOT VERIFIED" in result.output) == (0, False)


@pytest.mark.long
@pytest.mark.slow
def test_manual_advice_keeps_the_changes_that_come_before_it():
    found = fix("a.ps1", f"{STOP}\n{PORT}\n{START}\n{SET.replace('File', 'Bind 10.2.0.11')}")
    assert found.summary
    assert found.manual
    assert describe_fix(found) == f"Fix: {found.summary[0]}; {found.advice}."
