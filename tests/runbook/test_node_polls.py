"""A loop that waits for a node can time out, however the script keeps its result."""

import pytest

from tests.runbook.small_checks import check
from tests.support.two_role_checks import EDIT, START, STOP, UNDO, shown

RESTART, STATE = "Restart-Computer B -Force; sleep 30", "(Get-ClusterNode B).State"
UNSAFE, SAFE = f"\n{STOP}\n{UNDO}\n{START}\n", f"\n{UNDO}\n"
POLLS = {
    "state": f"foreach ($i in 1..20) {{ $s = {STATE}; if ($s -eq 'Up') {{ break }}; sleep 60 }}",
    "first read": f"sleep 300; $s = {STATE}; $i = 0\nwhile ($s -ne 'Up' -and $i++ -lt 9) {{ sleep 10; $s = {STATE} }}",
    "text": f"$s = 'Late'; foreach ($i in 1..20) {{ if ({STATE} -eq 'Up') {{ $s = 'Up'; break }}; sleep 60 }}",
    "deadline": "$e = (Get-Date).AddMinutes(15)\n"
    f"do {{ sleep 10; $s = {STATE} }} until ($s -eq 'Up' -or (Get-Date) -gt $e)",
}


@pytest.mark.slow
@pytest.mark.parametrize("name", POLLS)
def test_the_timeout_branch_is_checked(name):
    unsafe = check(EDIT, RESTART, POLLS[name], f"if ($s -ne 'Up') {{{UNSAFE}}}")
    assert unsafe.passed is False
    assert "(offline-edit)" in shown(unsafe)


@pytest.mark.sampled(one_in=4)
@pytest.mark.parametrize("name", POLLS)
def test_a_safe_timeout_branch_passes(name):
    safe = check(EDIT, RESTART, POLLS[name], f"if ($s -ne 'Up') {{{SAFE}}}")
    assert safe.passed is True, shown(safe)


@pytest.mark.slow
def test_a_restart_before_the_first_change_can_time_out():
    unsafe, safe = (check(RESTART, POLLS["state"], EDIT, f"if ($s -ne 'Up') {{{each}}}") for each in (UNSAFE, SAFE))
    assert (unsafe.passed, safe.passed) == (False, True)
    assert "(offline-edit)" in shown(unsafe)


@pytest.mark.sampled(one_in=2)
@pytest.mark.slow
@pytest.mark.parametrize("state", ["Down", "Paused", "Joining"])
@pytest.mark.parametrize("read", [f"$s = {STATE}; {EDIT}", f"{EDIT}; {RESTART}; sleep 300; $s = {STATE}"])
def test_each_state_is_tried_before_and_after_a_change(read, state):
    unsafe, safe = (check(read, f"if ($s -eq '{state}') {{{each}}}") for each in (UNSAFE, SAFE))
    assert (unsafe.passed, safe.passed) == (False, True)
    assert "(offline-edit)" in shown(unsafe)


def test_equal_edits_in_both_branches_of_one_line():
    result = check(f"if ({STATE} -ne 'Up') {{ {STOP}; {EDIT}; {START} }} else {{ {EDIT} }}")
    assert result.passed is False
    assert "(offline-edit)" in shown(result)


def test_a_down_node_does_not_hide_an_offline_resource():
    result = check(f"if ({STATE} -ne 'Up' -or (Get-ClusterResource App).State -ne 'Online') {{ {EDIT} }}", START)
    assert result.passed is False
    assert "(offline-edit)" in shown(result)


@pytest.mark.parametrize(
    ("branch", "passed"), [(STOP, None), ("Resume-ClusterNode B", True), ("Start-ClusterNode B", True)]
)
def test_a_branch_without_a_write_can_lose_a_later_one(branch, passed):
    result = check(f"if ({STATE} -ne 'Up') {{ {branch} }}", EDIT, START)
    assert result.passed is passed, shown(result)
    assert ("conditional-loss" in shown(result)) is (passed is None)


def test_a_node_may_also_return_at_once():
    assert check(EDIT, f"if ({STATE} -eq 'Down') {{ sleep 60; if ({STATE} -eq 'Up') {{{UNSAFE}}} }}").passed is False


@pytest.mark.slow
def test_a_wait_without_a_limit_cannot_time_out():
    result = check(
        EDIT, RESTART, f"do {{ sleep 60; $s = {STATE} }} until ($s -eq 'Up')", f"if ($s -ne 'Up') {{{UNSAFE}}}"
    )
    assert result.passed is True, shown(result)
