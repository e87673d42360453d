"""If the cluster chooses a role's owner, every choice is checked, and no fix names the node of only one."""

import re

import pytest
from click.testing import CliRunner

from failsim.cli import main

CLUSTER = r"""
cluster:
  release: 2022
  nodes: [NODE1, NODE2, NODE3]
  groups: {Role: {owner: NODE1, resources: {App: {checkpoints: ['SOFTWARE\App']}}}}
registry: {all: {'HKLM\SOFTWARE\App': {Port: 80}}}
"""
EDIT = r"Set-ItemProperty HKLM:\SOFTWARE\App Port 8080"
RESTART = "Stop-Cluster -Force  # failsim: ignore[quorum-lost] planned", "Start-Cluster", "Start-Sleep 120"


def check(folder, *lines, name="change.ps1", nodes="NODE1, NODE2, NODE3"):
    script, cluster = folder / name, folder / "cluster.yaml"
    cluster.write_text(CLUSTER.replace("NODE1, NODE2, NODE3", nodes), encoding="utf-8")
    script.write_text("\n".join(lines), encoding="utf-8")
    result = CliRunner().invoke(main, ["runbook", str(script), "--cluster", str(cluster), "--on", "NODE1"])
    return result.exit_code, " ".join(result.output.split())


@pytest.mark.parametrize(
    "lines",
    [(*RESTART, EDIT), ("Move-ClusterGroup Role", EDIT), ("Move-ClusterGroup Role", f"icm NODE2 {{ {EDIT} }}")],
    ids=["start", "move", "move to the first choice"],
)
@pytest.mark.parametrize(
    "given", [{}, {"name": "pasted.txt"}, {"nodes": "NODE2, NODE3, NODE1"}], ids=["script", "pasted", "owner last"]
)
def test_the_edit_is_lost_and_the_fix_names_no_node(tmp_path, lines, given):
    code, output = check(tmp_path, *lines, **given)
    assert code == 1
    assert "stranded (wrong-node)" in output
    (fix,) = re.findall(r"(?:Fix:|No safe fix)(.*?)Outage:", output)
    assert "NODE" not in fix


def test_an_edit_before_the_restart_is_kept(tmp_path):
    assert check(tmp_path, EDIT, "Start-Sleep 10", *RESTART)[0] == 0


def test_the_fix_for_an_offline_edit_names_no_node(tmp_path):
    lines = "Stop-ClusterResource App", f"icm NODE3 {{ {EDIT} }}", "Start-ClusterResource App"
    assert "on the owner node that Get-ClusterGroup then shows" in check(tmp_path, *RESTART, *lines)[1]


@pytest.mark.slow
def test_a_script_that_asks_for_the_owner_gets_each_answer(tmp_path):
    ask = "$owner = (Get-ClusterGroup Role).OwnerNode.Name"
    edit = r"foreach ($node in $owner, 'NODE2', 'NODE3') { icm $node { reg add HKLM\SOFTWARE\Other /v Port /d 1 /f } }"
    code, output = check(tmp_path, *RESTART, ask, edit)
    assert code == 1
    assert "if Start-Cluster starts NODE1 after the others" in output
