"""A group's network name resolves to the node that currently owns the group."""

import pytest

from tests.scripts.ports import KEY, build_scenario, ports

CLUSTER = r"""scenario: SQL Server runs on the second node, as SQLPROD
cluster:
  profile: wsfc
  nodes: [NODE1, NODE2]
  groups:
    SQL Server (MSSQLSERVER):
      preferred_owners: [NODE2, NODE1]
      resources:
        SQL Network Name (SQLPROD): {type: Network Name}
        SQL Server: {type: SQL Server, checkpoints: []}
    Files:
      preferred_owners: [NODE2]
      resources: {Its name: {type: Network Name, properties: {Name: FS1}}}
registry: {all: {'HKLM\SOFTWARE\Contoso\S': {Port: 80}}}
"""
ADD = f"add {KEY} /v Port /t REG_DWORD /d 81 /f"
SET = r"Set-ItemProperty HKLM:\SOFTWARE\Contoso\S Port 81"
MOVES = 'cluster group "SQL Server (MSSQLSERVER)" /moveto:NODE1 /wait'


@pytest.mark.sampled(one_in=2)
@pytest.mark.parametrize(
    ("file", "text"),
    [
        ("a.txt", f"reg {ADD.replace(KEY, chr(92) * 2 + 'SQLPROD' + chr(92) + KEY)}"),
        ("a.txt", f"reg {ADD.replace(KEY, chr(92) * 2 + 'fs1.contoso.local' + chr(92) + KEY)}"),
        ("a.txt", f"psexec \\\\SQLPROD reg {ADD}"),
        ("a.txt", f"Invoke-Command SQLPROD {{ {SET} }}"),
        ("a.cmd", f"reg {ADD.replace(KEY, chr(92) * 2 + 'SQLPROD' + chr(92) + KEY)}"),
        ("a.cmd", f"winrs -r:SQLPROD reg {ADD}"),
        ("a.ps1", f"Invoke-Command -ComputerName sqlprod {{ {SET} }}"),
        ("a.ps1", f"$s = New-PSSession FS1\nInvoke-Command -Session $s {{ {SET} }}"),
        ("a.ps1", f"reg {ADD.replace('81', '80')}\npsexec \\\\SQLPROD reg {ADD}"),
    ],
)
def test_network_name_resolves_to_the_owner_of_its_group(file, text):
    verdict = build_scenario(CLUSTER, file, text)
    assert verdict.passed_over == ()
    assert ports(verdict) == [80, 81]


def test_network_name_follows_a_group_move():
    assert ports(build_scenario(CLUSTER, "a.cmd", f"{MOVES}\npsexec \\\\SQLPROD reg {ADD}")) == [81, 80]


@pytest.mark.parametrize(
    ("text", "why"),
    [
        (f"psexec \\\\SQLPRD reg {ADD}", "'SQLPRD' is not a node or a network name of this cluster"),
        (f'cluster res "Its name" /off\npsexec \\\\FS1 reg {ADD}', "'FS1' is unreachable"),
        (f'powershell "Invoke-Command SQLPRD {{ {SET} }}"', "'SQLPRD' is not a node or a network name of this cluster"),
    ],
)
def test_unresolvable_name_is_reported(text, why):
    verdict = build_scenario(CLUSTER, "a.cmd", text)
    assert ports(verdict) == [80, 80]
    assert why in verdict.passed_over[0].why
