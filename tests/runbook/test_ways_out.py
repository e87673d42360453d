"""Each exit that leaves a checkpoint removed is reported, and `--fix` hides neither that nor a lost undo."""

import pytest
from click.testing import CliRunner

from failsim.cli import main
from tests.support.two_role_checks import CLUSTER, EDIT, START, STOP, UNDO, check

REMOVE = r"Remove-ClusterCheckpoint -ResourceName App -CheckpointName SOFTWARE\App -Force"
ADD = r"Add-ClusterCheckpoint -ResourceName App -RegistryCheckpoint SOFTWARE\App"
ON_ALL, BACK = f"Invoke-Command A, B {{ {EDIT} }}", f"Invoke-Command A, B {{ {UNDO} }}"
SWITCH = "param([switch]$Rollback)"
CHANGE = f"{SWITCH}; if (-not $Rollback) {{ {EDIT}; exit }}"

RESOURCE = "if ((Get-ClusterResource App).State -ne 'Online') { throw 'down' }"
NODE = "if ((Get-ClusterNode B).State -ne 'Up') { throw 'down' }"
OWNER = "if ((Get-ClusterGroup G).OwnerNode.Name -ne $env:COMPUTERNAME) { throw 'elsewhere' }"
GUARDS = {
    RESOURCE: "App is Offline at the start",
    NODE: "the state of B on line 3 is Down",
    OWNER: "the owner of G on line 3 has changed",
    "if (-not (Test-Path a)) { throw 'no backup' }": "on line 3 is true",
    "if ((Get-ClusterNode B).State -ne 'Up') { if (-not (Test-Path a)) { exit } }": "on line 3 is true",
    "if ((Get-ClusterNode B).State -ne 'Up') { if (Test-Path a) { exit } }": "on line 3 is true",
}
MODES = pytest.mark.parametrize(("start", "edit"), [("", ON_ALL), (CHANGE, BACK)], ids=["change", "undo"])


def list_removals(result):
    return [finding for finding in result.findings() if finding.id == "checkpoint-removed"]


@pytest.mark.slow
@pytest.mark.sampled(one_in=5)
@MODES
@pytest.mark.parametrize("guard", GUARDS)
def test_a_guard_after_the_removal_is_reported(start, edit, guard):
    result = check(start, REMOVE, guard, edit, ADD)
    (warning,) = list_removals(result)
    assert (result.passed, warning.location.line) == (True, 2)
    assert GUARDS[guard] in warning.message
    assert warning.message.startswith("with the argument -Rollback") == bool(start)


@pytest.mark.slow
@pytest.mark.sampled(one_in=5)
@MODES
@pytest.mark.parametrize("guard", [RESOURCE, NODE, OWNER])
def test_a_guard_before_the_removal_or_with_finally_is_safe(start, edit, guard):
    assert not check(start, guard, REMOVE, edit, ADD).findings()
    assert not check(start, REMOVE, "try {", guard, edit, f"}} finally {{ {ADD} }}").findings()


@MODES
def test_an_exit_that_needs_another_owner_is_reported(start, edit):
    lookup = "$owner = (Get-ClusterGroup G).OwnerNode.Name"
    (warning,) = list_removals(check(start, lookup, REMOVE, "if ($owner -ne 'A') { throw 'elsewhere' }", edit, ADD))
    assert "stays removed if B owns G." in warning.message


@pytest.mark.slow
@pytest.mark.long
def test_a_line_of_both_modes_has_one_warning():
    assert len(list_removals(check(SWITCH, REMOVE, NODE, f"if ($Rollback) {{ {BACK} }} else {{ {ON_ALL} }}", ADD))) == 1


@pytest.mark.sampled(one_in=2)
@MODES
def test_the_warning_can_be_suppressed(start, edit):
    result = check(start, f"{REMOVE} # failsim: ignore[checkpoint-removed] agreed", OWNER, edit, ADD, strict=True)
    assert (result.passed, len(result.suppressed())) == (True, 1)


@pytest.fixture
def fix(tmp_path, monkeypatch):
    def run(*lines, arguments=()):
        (tmp_path / "a.ps1").write_text("\n".join(lines), encoding="utf-8")
        return CliRunner().invoke(main, ["runbook", "a.ps1", "--cluster", "c.yaml", "--fix", *arguments])

    monkeypatch.chdir(tmp_path)
    (tmp_path / "c.yaml").write_text(CLUSTER.to_yaml(), encoding="utf-8")
    return run


@pytest.mark.parametrize("removes", [pytest.param(False, marks=pytest.mark.long), True])
def test_fix_reports_untested_checkpoint_commands(fix, removes):
    remove = r"Remove-ClusterCheckpoint App -CheckpointName SOFTWARE\App -Force"
    result = fix(STOP, remove if removes else "Copy-Item a b", EDIT, START)
    assert result.exit_code == 0
    assert ("added for line 3 succeeded, so list the checkpoints afterward" in result.stderr) is removes


def test_fix_reports_an_unsafe_undo(fix):
    result = fix(CHANGE, STOP, UNDO, START)
    assert (result.exit_code, "no fix is needed" in result.stderr) == (1, False)
    assert "a.ps1:3:1: error: with the argument -Rollback: lost" in result.stderr
    assert result.stderr.endswith("FAIL: the undo on line 3 does not survive a failover.\n")


def test_fix_checks_the_undo_of_the_corrected_text(fix):
    result = fix(SWITCH, STOP, "if ($Rollback) {", UNDO, "} else {", "Copy-Item a b", EDIT, "}", START)
    line = result.stdout.split("\n").index(UNDO) + 1
    assert f"a.ps1 (corrected):{line}:1: error: with the argument -Rollback: lost" in result.stderr
    assert f"FAIL: with the fix, the undo on line {line} does" in result.stderr


def test_fix_does_not_pass_a_selected_undo_that_is_lost(fix):
    result = fix(CHANGE, STOP, UNDO, START, arguments=("--", "-Rollback"))
    assert (result.exit_code, result.stdout.startswith("# NOT CORRECTED")) == (1, True)
    assert "a.ps1:3:1: " in result.stderr
    assert result.stderr.endswith("FAIL: the undo does not survive if the change has been made.\n")


@pytest.mark.parametrize("lines", [(UNDO,), (STOP, f"{UNDO} # failsim: ignore[unsafe-undo] agreed", START)])
def test_fix_accepts_a_safe_or_suppressed_undo(fix, lines):
    result = fix(CHANGE, *lines)
    assert (result.exit_code, "no fix is needed" in result.stderr) == (0, True)
    assert ("undo mode" in result.stderr, "did not run" in result.stderr) == (False, False)


def test_fix_says_why_it_leaves_a_write_that_is_already_set(fix):
    result = fix(STOP, UNDO, START)
    assert (result.exit_code, "no fix is needed" in result.stderr) == (3, False)
    assert "put the old data in the cluster file first" in result.stderr
    assert "no fix is needed" in fix(UNDO, STOP, START).stderr


def test_fix_reports_a_checkpoint_that_can_stay_removed(fix):
    assert "stays removed if" in fix(REMOVE, NODE, ON_ALL, ADD).stderr
