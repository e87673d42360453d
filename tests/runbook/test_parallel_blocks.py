"""The copies of a block that `Invoke-Command` runs on several nodes can race with each other."""

import pytest

from tests.smoke.tables import Script, cluster


@pytest.fixture(autouse=True)
def _in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize(
    ("nodes", "block", "passed"),
    [
        ("A, B", "Suspend-ClusterNode $env:COMPUTERNAME -Drain -Wait; Resume-ClusterNode $env:COMPUTERNAME", None),
        ("B, A", "Suspend-ClusterNode $env:COMPUTERNAME -Drain -Wait; Resume-ClusterNode $env:COMPUTERNAME", None),
        ("B, C", "Suspend-ClusterNode $env:COMPUTERNAME -Drain -Wait; Resume-ClusterNode $env:COMPUTERNAME", True),
        ("A, B", "Move-ClusterGroup App", None),
    ],
)
def test_copies_of_a_block_race_if_they_move_a_role_away(nodes, block, passed):
    result = Script(f"<edit>; icm {nodes} {{ {block} }}", None, "", cluster=cluster("ABC")).run()
    assert result.passed is passed, result.reasons
