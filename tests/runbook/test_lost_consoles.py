"""The operator of a pasted list outlasts the crash of a node, whichever node the procedure starts on."""

import pytest

import failsim
from tests.support import disturbed_checks
from tests.support.two_role_checks import CLUSTER, EDIT

PROCEDURES = {
    "commands": f"[A]: PS C:\\> Start-Sleep 60\n[B]: PS C:\\> {EDIT}",
    "prose": f"1. On A: `Get-ClusterGroup`\n2. Wait 60 seconds.\n3. On B: `{EDIT}`",
    "powershell": f"Start-Sleep 60\nInvoke-Command B {{ {EDIT} }}",
}


def run_with_crash(shell, node):
    steps = [
        {"at": "1s", "on": node, "shell": shell, "script": PROCEDURES[shell]},
        {"at": "20s", "fault": "crash", "node": "A"},
    ]
    on_b = CLUSTER.cluster(nodes=["A", "B", "C"]).role("G", owner="B").role("H", owner="B")
    return [(write["node"], write["fate"]) for write in on_b.steps(*steps).run().to_json()["writes"]]


@pytest.mark.parametrize("node", "ABC")
@pytest.mark.parametrize("shell", ["commands", "prose"])
def test_the_operator_continues_on_another_node(shell, node):
    assert run_with_crash(shell, node) == [("B", "kept")]


def test_a_script_dies_with_its_node():
    assert (run_with_crash("powershell", "A"), run_with_crash("powershell", "C")) == ([], [("B", "kept")])


@pytest.mark.long
@pytest.mark.slow
def test_the_operator_repeats_a_line_whose_query_fails_on_a_crashed_node():
    text = "Get-ClusterResource R | Stop-ClusterResource\nGet-ClusterResource R | Start-ClusterResource"
    result = failsim.check_procedure("a.txt", disturbed_checks.CLUSTER, text=text, check=True, disturbed=True, jobs=1)
    assert result.passed is True
