"""An idle line or an ordinary comment changes no verdict or advice, and pasted commands mean the same as a script."""

from __future__ import annotations

import pytest

import failsim
from failsim.judge.fixes.suggested_cluster_commands import CommandWriter
from tests import sizes
from tests.differential.idle_lines import EDIT, KINDS, OFFLINE_EDIT, PATH, answer, cluster, list_violations
from tests.scripts.sampling import sample_passes

REMOVE = f"Remove-ItemProperty {PATH} -Name Absent"
QUIET_REMOVE = f"{REMOVE} -ErrorAction SilentlyContinue"
RESTART = f'net stop "Billing Service"\n{EDIT}\nnet start "Billing Service"'
PASTED = {
    "an ignored error": (f"{QUIET_REMOVE}\n{EDIT}", True),
    "an error": (f"{REMOVE}\n{EDIT}", False),
    "a service that the cluster restarts": (RESTART, False),
    "a service outside the cluster": (f"{EDIT}\nStop-Service W32Time", True),
    "a PowerShell comment among programs": (f"# CHG-4711\n{RESTART}", False),
    "a batch comment among cmdlets": (f"rem CHG-4711\n{QUIET_REMOVE}\n{EDIT}", True),
    "a transcript": (f"PS C:\\> {QUIET_REMOVE}\nPS C:\\> {EDIT}\nThe operation completed successfully.", True),
    "a remote prompt": (f"PS C:\\> {QUIET_REMOVE}\n[NODE2]: PS C:\\> {EDIT}", False),
    "a session": (f"{QUIET_REMOVE}\nEnter-PSSession NODE2\n{EDIT}", False),
    "a session without its prompt": (f"PS C:\\> {QUIET_REMOVE}\nPS C:\\> Enter-PSSession NODE2\n{EDIT}", False),
    "a comment that ends a session": (f"$x = 1\nEnter-PSSession NODE1\n{EDIT}\n# Done", True),
    "a stopped Cluster service": (f"{EDIT}\nnet stop clussvc\nStop-ClusterGroup 'Reports Role'", False),
    "a stopped Cluster service and exit": (f"{EDIT}\nnet stop clussvc\nexit\nStop-ClusterGroup 'Reports Role'", False),
    "a service in single quotes": (RESTART.replace('"', "'"), False),
    "a loss after exit": (f"{QUIET_REMOVE}\n{EDIT}\nexit\n{OFFLINE_EDIT}", False),
}


@pytest.mark.sampled(first=1)
@pytest.mark.slow
@pytest.mark.parametrize("kind", KINDS)
def test_an_idle_line_changes_no_verdict_or_advice(kind: str) -> None:
    assert not "\n".join(violation for seed in range(sizes.IDLE_LINES) for violation in list_violations(kind, seed))


@pytest.mark.parametrize(("text", "passed"), sample_passes(PASTED.values(), lambda row: row[1], 3), ids=PASTED)
def test_pasted_commands_are_judged_like_a_script(text: str, passed: bool) -> None:
    assert failsim.check_procedure("change.txt", cluster(), text=text).passed is passed


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "idle", "expected"),
    [
        (f"Enter-PSSession NODE2\n{EDIT}\nExit-PSSession", "$idle = 1", "change the node on line 1"),
        (f"PS C:\\> etsn NODE2\n[NODE2]: PS C:\\> {EDIT}", "PS C:\\> $idle = 1", "change the node on lines 1"),
        (f"{EDIT}\nSet-Widget 1", "$idle = 1", "unsupported-command"),
        (f"net stop W32Time\n{EDIT}\nwidget.exe /apply", "set IDLE=1", "unsupported-command"),
        (f"Stop-Service W32Time\n{EDIT}\nSet-Widget 1", "$idle = 1", "unsupported-command"),
        ("net stop W32Time\nwidget.exe\nnet start W32Time", "set IDLE=1", "unsupported-command"),
        (EDIT.replace("live", "%MODE%"), "set IDLE=1", "unknown-value"),
        (f'cluster res "Billing Service" /off\n{EDIT}\ncluster res "Billing Service" /on', "set IDLE=1", "/online"),
    ],
)
def test_steps_and_scripts_get_the_same_answer(text: str, idle: str, expected: str) -> None:
    found = answer("change.txt", text)
    assert expected in str(found)
    assert found == answer("change.txt", f"{text}\n{idle}")


@pytest.mark.slow
def test_a_session_keeps_its_node_if_it_may_do_more_than_edit() -> None:
    text = f"Enter-PSSession NODE2\n{EDIT}\nif ($false) {{ Restart-Computer }}\nExit-PSSession"
    assert "change the node" not in str(answer("change.txt", text))


@pytest.mark.parametrize("idle", ["", "\n$idle = 1"])
@pytest.mark.parametrize("edit", [f"Set-ItemProperty {PATH} -Name Port -Value $unset", EDIT.replace("live", "$unset")])
def test_an_unset_variable_is_an_input_error(edit: str, idle: str) -> None:
    assert "'$unset' is not set" in answer("change.txt", edit + idle)


@pytest.mark.parametrize(
    "start",
    ["param($p)", "[int]$script:P = 1", "$o, $p = 1, 2", "foreach ($p in 1) {}", "Set-Variable p 1", "gi . -ev +p"],
)
def test_each_way_to_set_a_variable_counts(start: str) -> None:
    assert failsim.runbook("change.txt", cluster(), text=f"{start}\n$q = $p\n{EDIT}").scripted


def test_a_null_name_does_not_set_the_default_value() -> None:
    result = failsim.check_procedure("change.ps1", cluster(), text=f"Set-ItemProperty {PATH} -Name $unset -Value 1")
    assert result.passed is None
    assert not result.verdict.writes


@pytest.mark.parametrize("start", ["C:\\> ", "@echo off\n", "C:\\> cluster group\n"])
def test_single_quotes_do_not_quote_in_cmd(start: str) -> None:
    found = answer("change.txt", f"{start}net stop 'Billing Service'\n{EDIT}")
    assert found.startswith("unexpected argument 'Service''")


def test_a_typing_error_is_still_reported_with_its_location() -> None:
    with pytest.raises(failsim.ScenarioError, match=r"change\.txt:2:14: .*did you mean 'Billing Service'"):
        failsim.check_procedure("change.txt", cluster(), text=f"{EDIT}\nStop-Service 'Biling Service'")


@pytest.mark.parametrize("remark", ["# {}\n", "<#\n{}\n#>", "@rem {}\n", ":: {}\n", "echo {} & ", "Write-Host '{}'; "])
def test_only_commands_decide_which_tool_the_advice_uses(remark: str) -> None:
    assert CommandWriter.of(remark.format("the cluster resource") + "Stop-ClusterGroup A", "nt4").profile == "wsfc"
    assert CommandWriter.of(remark.format("Stopping") + "cluster group A /offline", "wsfc").profile == "nt4"
