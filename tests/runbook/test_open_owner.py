"""If the cluster chooses a role's owner, every choice is checked, and no fix names the node of only one."""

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


def check(folder, *lines):
    (folder / "cluster.yaml").write_text(CLUSTER, encoding="utf-8")
    (folder / "change.ps1").write_text("\n".join(lines), encoding="utf-8")
    result = CliRunner().invoke(
        main, ["runbook", str(folder / "change.ps1"), "--cluster", str(folder / "cluster.yaml")]
    )
    return result.exit_code, " ".join(result.output.split())


@pytest.mark.parametrize(
    "lines",
    [(*RESTART, EDIT), ("Move-ClusterGroup Role", EDIT), ("Move-ClusterGroup Role", f"icm NODE2 {{ {EDIT} }}")],
    ids=["start", "move", "move to the first choice"],
)
def test_the_edit_is_lost_and_the_fix_names_no_node(tmp_path, lines):
    code, output = check(tmp_path, *lines)
    assert code == 1
    assert "stranded (wrong-node)" in output
    assert "on the node that owns the role" in output


def test_an_edit_before_the_restart_is_kept(tmp_path):
    assert check(tmp_path, EDIT, "Start-Sleep 10", *RESTART)[0] == 0
