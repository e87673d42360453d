"""A fix is safe with outdated passive copies, touches one checkpoint once, and a missing checkpoint is reported."""

import pytest

import failsim
from failsim.explore.repair.outdated_copies import with_outdated_copies
from failsim.scripts.runbook.fix import find_correction
from tests.support.two_role_checks import CLUSTER, EDIT, START, STOP, UNDO, check, cluster

REMOVE = r"Remove-ClusterCheckpoint -ResourceName App -CheckpointName SOFTWARE\App -Force"
ADD = r"Add-ClusterCheckpoint -ResourceName App -RegistryCheckpoint SOFTWARE\App"
MOVE, DOWN, UP = "Move-ClusterGroup G -Node B", "Stop-ClusterGroup G", "Start-ClusterGroup G"
ON_ALL, COPY = f"Invoke-Command A, B {{ {EDIT} }}", "Copy-Item a b"
ON_B = f"Invoke-Command B {{ {COPY}; {EDIT} }}"
STRICT = "$ErrorActionPreference = 'Stop'"


def correct(*lines, file="a.ps1", described=None):
    return failsim.check_procedure(file, described or cluster(), text="\n".join(lines), fix=True).fix


def check_outdated(text, described=None, **options):
    return failsim.check_procedure("a.ps1", with_outdated_copies(described or cluster(), **options), text=text)


def list_removals(fix):
    return [span.resource for span in fix.verdict.reading.spans if span.last is not None]


def test_a_lost_setting_alone_is_corrected():
    fix = correct(REMOVE, ON_ALL, MOVE, ADD, described=with_outdated_copies(cluster()))
    assert (fix.text.split("\n"), fix.verdict.passed) == ([REMOVE, ON_ALL, ADD, MOVE], True)


def test_a_script_that_only_has_the_warning_is_corrected_too():
    fix = find_correction(
        "\n".join((REMOVE, ON_ALL, MOVE, ADD)), lambda new: failsim.runbook("a.ps1", cluster(), text=new)
    )
    assert fix.text.split("\n") == [REMOVE, ON_ALL, ADD, MOVE]


@pytest.mark.long
@pytest.mark.slow
def test_a_role_moves_before_it_stops():
    fix = correct(DOWN, MOVE, ON_B, UP)
    assert fix.text.index(MOVE) < fix.text.index(DOWN) < fix.text.rindex("Invoke-WithoutCheckpoint")
    assert check_outdated(fix.text).passed


@pytest.mark.slow
def test_no_fix_is_better_than_one_that_loses_a_setting():
    lines = DOWN, COPY, MOVE, ON_B, UP  # the role cannot move before the copy
    fix = correct(*lines)
    assert (fix.text, fix.keeps_everything) == ("\n".join(lines), False)
    assert "usually out of date" in fix.refusal


@pytest.mark.slow
def test_a_corrected_script_adds_a_forgotten_checkpoint_back():
    other = r"Set-ItemProperty HKLM:\SOFTWARE\Other Port 1"
    fix = correct(REMOVE, ON_ALL, "Stop-ClusterGroup H", other, "Start-ClusterGroup H")
    assert "Add-ClusterCheckpoint" in fix.text
    assert check_outdated(fix.text).passed


WITH_SUBKEY = CLUSTER.key(r"SOFTWARE\App\Pool", Port=80)
EDIT_SUBKEY, UNDO_SUBKEY = (line.replace("App", r"App\Pool") for line in (EDIT, UNDO))
ROLLBACK = "\n".join((STRICT, EDIT_SUBKEY, STOP, f"try {{ {START} }} catch {{", UNDO_SUBKEY, "throw }"))


@pytest.mark.slow
@pytest.mark.long
def test_a_rollback_keeps_a_failing_role_on_its_node():
    described = WITH_SUBKEY.load()
    fix = correct(ROLLBACK, described=described)
    assert fix.keeps_everything, fix.refusal
    assert check_outdated(fix.text, described, keep_subkeys=False).passed


@pytest.mark.slow
def test_without_the_added_stop_a_role_can_fail_over_while_its_checkpoint_is_removed():
    described = WITH_SUBKEY.load()
    fix = find_correction(ROLLBACK, lambda new: failsim.runbook("a.ps1", described, text=new))
    assert "} -StopFailed" in fix.text

    racing = fix.text.replace("} -StopFailed", "}")
    assert "outdated-copy" in {finding.id for finding in check_outdated(racing, described).findings()}


def test_a_single_write_gets_no_advice_that_saves_an_outdated_copy():
    edit = {"on": "B", "do": r"reg add HKLM\SOFTWARE\App /v Port /t REG_DWORD /d 1 /f"}
    for before in ([DOWN, MOVE], [REMOVE, MOVE]):
        (write,) = CLUSTER.steps(*before, edit, UP).run().writes
        assert not write.survives
        assert write.advice or write.advised.fix
        assert not any("Add-ClusterCheckpoint" in command for command in write.advice)


# --- which checkpoint is removed, and how often


@pytest.mark.slow
def test_a_loop_over_roles_removes_only_the_checkpoint_of_each_round():
    body = "Stop-ClusterResource $name", COPY, r'Set-ItemProperty "HKLM:\SOFTWARE\$name" Port 1'
    fix = correct("foreach ($name in 'App', 'Other') {", *body, "Start-ClusterResource $name", "}")
    assert (fix.verdict.passed, list_removals(fix)) == (True, ["App", "Other"])


@pytest.mark.sampled(one_in=2)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("file", "lines"),
    [
        ("a.ps1", (STOP, COPY, "foreach ($node in 'A', 'B') {", f"Invoke-Command $node {{ {EDIT} }}", "}", START)),
        (
            "a.cmd",
            (
                "cluster res App /offline /wait",
                "copy a b",
                "for %%n in (A B) do (",
                r"reg add \\%%n\HKLM\SOFTWARE\App /v Port /t REG_DWORD /d 1 /f",
                ")",
                "cluster res App /online /wait",
            ),
        ),
    ],
)
def test_a_loop_over_nodes_removes_the_checkpoint_once(file, lines):
    fix = correct(*lines, file=file)
    assert (fix.verdict.passed, list_removals(fix)) == (True, ["App"])


# --- ways out that leave it removed


@pytest.mark.parametrize(
    ("lines", "cause", "passed"),
    [
        (("if (Test-Path a) { throw 'busy' }", ON_ALL, ADD), "`Test-Path a` on line 2 is true", True),
        (("if (Test-Path a) { exit 0 }", ON_ALL, ADD), "`Test-Path a` on line 2 is true", False),
        (("try {", f"{COPY} -ea Stop", ON_ALL, ADD, "} catch { Write-Warning $_ }"), "on line 3 fails", True),
        ((STRICT, ON_ALL, ADD), "on line 3 fails", True),
    ],
)
def test_each_exit_without_the_checkpoint_is_reported_and_fails_unless_it_is_an_error(lines, cause, passed):
    result = check(REMOVE, *lines)
    (warning,) = (finding for finding in result.findings() if finding.id == "checkpoint-removed")
    assert (warning.location.line, cause in warning.message) == (1, True)
    assert result.passed is passed


def test_a_checkpoint_that_is_added_on_every_path_needs_no_warning():
    assert not check(
        STRICT, REMOVE, "try {", "if (Test-Path a) { exit 1 }", ON_ALL, f"}} finally {{ {ADD} }}"
    ).findings()


def test_the_warning_can_be_suppressed():
    comment = "# failsim: ignore[checkpoint-removed] the on-call engineer adds it back"
    assert not check(f"{REMOVE} {comment}", "if (Test-Path a) { throw 'busy' }", ON_ALL, ADD).findings()


@pytest.mark.long
@pytest.mark.slow
def test_a_fix_passes_if_no_case_has_a_resource_for_it_to_stop():
    restart = f"try {{ {DOWN} -ErrorAction Stop; {UP} -ErrorAction Stop; Invoke-RestMethod http://app.test }}"
    fix = correct(EDIT, "Start-Sleep 10", restart, "catch {", DOWN, UNDO, UP, "exit 2 }")
    assert "} -StopFailed" in fix.text
    assert (fix.verdict.passed, fix.verdict.unresolved) == (True, ())
