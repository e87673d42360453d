"""How `failsim runbook` finds and reports a setting that no line writes. `tests/judge` has the rule itself."""

import pytest

import failsim
from failsim.scripts.runbook.fix import START_IN_CLUSTER
from tests.judge.two_nodes import KEY, case
from tests.runbook.small_checks import try_only

CLUSTER = case(registry={"all": {KEY: {"Port": 80, "Database": "NEW"}}, "B": {KEY: {"Database": "OLD"}}})
REMOVE = r"Remove-ClusterCheckpoint -ResourceName App -CheckpointName SOFTWARE\App -Force"
ADD = r"Add-ClusterCheckpoint -ResourceName App -RegistryCheckpoint SOFTWARE\App"
EDIT = r"Invoke-Command A, B { Set-ItemProperty HKLM:\SOFTWARE\App Port 81 }"
MOVE = "Move-ClusterGroup G -Node B"


def check(*lines, file="change.ps1", **options):
    return failsim.check_procedure(file, CLUSTER, text="\n".join(lines), **options)


def test_the_finding_names_the_line_that_adds_the_checkpoint():
    result = check(REMOVE, EDIT, MOVE, ADD)
    assert result.reasons == ('line 4: lost (outdated-copy): Database = "NEW" reverts to "OLD"',)
    document = result.to_json()
    assert document["summary"]["reason"] == "1 setting that no line writes is lost."
    [lost] = document["lost_settings"]
    assert (lost["line"], lost["node"], lost["cause"]) == (4, "B", "checkpoint-rolled-back")


def test_a_move_without_a_wait_is_checked_in_every_timing():
    assert check(REMOVE, EDIT, f"{MOVE} -Wait 0", ADD).passed is False
    assert check(REMOVE, EDIT, ADD, f"{MOVE} -Wait 0").passed is True


def test_a_loss_that_needs_an_unknown_condition_is_inconclusive():
    result = check(REMOVE, EDIT, rf"if (Test-Path C:\move.flag) {{ {MOVE} }}", ADD)
    assert result.passed is None
    assert [entry.text for entry in result.verdict.unresolved] == [ADD]


def test_a_comment_accepts_the_loss():
    result = check(REMOVE, EDIT, MOVE, "# failsim: ignore[outdated-copy] B has the right database", ADD)
    assert (result.passed, [each.finding.id for each in result.suppressed()]) == (True, ["outdated-copy"])


@pytest.mark.parametrize("file", ["change.ps1", "change.txt"])
def test_a_role_without_its_checkpoint_is_disturbed_although_nothing_is_written(file, monkeypatch):
    try_only(monkeypatch, "somebody moves G")
    result = check(REMOVE, "Start-Sleep 30", ADD, file=file, check=True, disturbed=True)
    assert result.check.passed is True
    assert result.disturbed["somebody moves G"].passed is False


def test_the_finding_names_the_line_that_starts_the_service_on_a_passive_node():
    lines = "Get-ClusterGroup", "Invoke-Command A, B { Restart-Service App }", "Get-ClusterGroup"
    assert check(*lines).reasons == ('line 2: lost (outdated-copy): Database = "NEW" reverts to "OLD" temporarily',)


@pytest.mark.parametrize("is_offline", [False, True], ids=["alone", "after an offline edit"])
def test_the_fix_for_a_start_on_a_passive_node_is_to_let_the_cluster_start_it(is_offline):
    edit = r"Set-ItemProperty HKLM:\SOFTWARE\App Port 81"
    lines = ["Stop-ClusterResource App", edit, "Start-ClusterResource App"] if is_offline else [edit]
    fix = check(*lines, "Invoke-Command A, B { Restart-Service App }", fix=True).fix
    assert (len(fix.summary), fix.refusal, fix.manual) == (is_offline, START_IN_CLUSTER, True)
    assert check(edit, "Stop-ClusterResource App", "Start-ClusterResource App").passed is True
