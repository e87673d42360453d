"""Restarts, scripts that run outside the cluster, and scripts that run on each node."""

import io

import pytest

import failsim
from failsim.gate.config import load_config
from failsim.report.console.terminal import console
from tests.support.runs import run_once

CLUSTER = r"""
cluster:
  release: 2019
  name: CLU
  nodes: [APP1, APP2]
  groups:
    G: {owner: APP1, resources: {App: {checkpoints: ['SOFTWARE\App']}}}
registry:
  all:
    HKLM\SOFTWARE\App: {Port: 80}
    HKLM\SOFTWARE\Agent: {Level: 1}
"""
THREE = CLUSTER.replace("2019", "2008 R2").replace("APP2]", "APP2, APP3]")
COVERED = r"Set-ItemProperty HKLM:\SOFTWARE\App Port 8080"
UNCOVERED = r"Set-ItemProperty HKLM:\SOFTWARE\Agent Level 2"


def check(text, cluster=CLUSTER, file="change.ps1", **options):
    return failsim.check_procedure(file, failsim.loads(f"scenario: test\n{cluster}"), text=text, **options)


def rules(result):
    return [(each.location.line, each.id) for each in result.findings()]


def shown(result, **options):
    stream = io.StringIO()
    result.show(console(stream, width=200), **options)
    return " ".join(stream.getvalue().split())


def test_a_restart_of_the_own_node_is_reported_on_its_line():
    result = check("foreach ($node in 'APP1') {\n  Write-Host $node\n  Restart-Computer $node -Force\n}")
    assert "line 3: Restart-Computer" in shown(result)


def test_two_restarts_at_once_cost_the_quorum_and_both_nodes_return():
    result = check("Write-Host start\nRestart-Computer APP2, APP3 -Force", THREE)
    assert (2, "quorum-lost") in rules(result)
    assert result.passed is False
    assert result.to_json()["failures"][0].startswith("quorum: line 2: ")
    assert "FAIL: the cluster loses quorum" in shown(result)
    assert "while APP2 and APP3 are down" in shown(result)


@pytest.mark.sampled(one_in=3)
@pytest.mark.parametrize("simulate", [run_once, failsim.check])
@pytest.mark.parametrize("comment", ["", " # failsim: ignore[quorum-lost] planned outage"])
def test_the_scenario_of_a_script_also_fails_without_quorum(simulate, comment):
    text = f"Write-Host start\nRestart-Computer APP2, APP3 -Force{comment}"
    result = simulate(failsim.runbook("change.ps1", failsim.loads(f"scenario: test\n{THREE}"), text=text))
    expected = check(text, THREE)
    assert result.passed is expected.passed is bool(comment)
    assert list(result.failures) == expected.to_json()["failures"]


def test_one_restart_at_a_time_keeps_the_quorum():
    assert rules(check("'APP2', 'APP3' | % { Restart-Computer $_ -Force -Wait }", THREE)) == []


ROLLING = """foreach ($node in (Get-ClusterNode -Cluster CLU).Name) {
  Suspend-ClusterNode -Cluster CLU -Name $node -Drain -Wait
  Invoke-Command $node { EDIT }
  Restart-Computer $node -Force -Wait
  Resume-ClusterNode -Cluster CLU -Name $node
}"""


@pytest.mark.slow
@pytest.mark.parametrize(("edit", "passed"), [pytest.param(UNCOVERED, True, marks=pytest.mark.long), (COVERED, False)])
def test_a_script_that_waits_for_every_restart_runs_outside(edit, passed):
    result = check(ROLLING.replace("EDIT", edit))
    assert result.passed is passed
    assert "outside the cluster, because it waits for every node to restart" in shown(result)


def test_a_script_that_spares_its_own_node_stays_on_it():
    text = "'APP1', 'APP2' | ? { $_ -ne $env:COMPUTERNAME } | % { Restart-Computer $_ -Force -Wait }"
    assert "runs on APP1" in shown(check(text))


@pytest.mark.parametrize(("edit", "outcome"), [(COVERED, "lost (wrong-node)"), (UNCOVERED, "unprotected")])
def test_a_local_edit_outside_reaches_no_node(edit, outcome):
    result = check(f"Invoke-Command APP1, APP2 {{ {edit} }}\n{edit}", on="jump01.example.com")
    assert result.passed is False
    assert f"change.ps1:2: {outcome}" in shown(result, timeline=True)
    assert "JUMP01, a computer outside" in result.to_json()["runs"]
    assert "JUMP01" in result.to_html()
    assert run_once(failsim.loads(result.scenario.text)).passed is False


@pytest.mark.parametrize("line", ["Stop-Service App", "Get-ClusterNode", r"gp HKLM:\SOFTWARE\App", "Restart-Computer"])
def test_a_command_that_needs_a_node_is_inconclusive_outside(line):
    result = check(line, on="JUMP01")
    assert result.passed is None
    assert "JUMP01 is outside the cluster" in result.reasons[0]


@pytest.mark.parametrize(
    ("line", "passed"),
    [
        ("Move-ClusterGroup G", None),
        ("Get-ClusterGroup G | Move-ClusterGroup", None),
        ("Move-ClusterGroup $group", None),
        ("cluster group G /move", None),
        ("Move-ClusterGroup G -Cluster CLU", True),
        pytest.param("$group | Move-ClusterGroup", True, marks=pytest.mark.long),
        pytest.param("Move-ClusterGroup -InputObject $group", True, marks=pytest.mark.long),
        ("Invoke-Command APP1 { Move-ClusterGroup G }", True),
    ],
)
def test_every_cluster_command_outside_needs_the_cluster(line, passed):
    lines = ("$group = Get-ClusterGroup G -Cluster CLU", f"Invoke-Command APP1 {{ {COVERED} }}", line)
    result = check("\n".join(lines), on="JUMP01")
    assert result.passed is passed
    assert len(result.reasons) == (0 if passed else 1)


def test_a_share_with_a_provider_prefix_may_exist():
    assert check(rf"if (-not (Test-Path 'FileSystem::\\FILES\backup')) {{ throw 'no share' }}; {COVERED}").passed


@pytest.mark.parametrize("name", ["APP3", "APP01", "AP1", "APQ1", "CLU", "localhost", "APP1,APP2", "10.0.0.1", ""])
def test_a_near_miss_of_a_node_is_an_error(name):
    with pytest.raises(ValueError, match="no such node"):
        check(COVERED, on=name)


@pytest.mark.parametrize(
    ("text", "passed"),
    [
        (f"{UNCOVERED}\nRestart-Computer -Force", True),
        (f"Suspend-ClusterNode -Drain -Wait\n{COVERED}\nResume-ClusterNode", False),
        (f"if (Test-Path D:\\flag) {{ {UNCOVERED} }}", None),
    ],
)
def test_each_node_runs_the_script_in_turn(text, passed):
    assert check(text, each_node=True).passed is passed


def test_a_line_that_only_one_node_runs_is_reached():
    text = f"if ((Get-ClusterGroup G).OwnerNode.Name -eq $env:COMPUTERNAME) {{\n{COVERED}\n}}"
    assert check(text, each_node=True, strict=True).passed


def test_each_node_is_suggested_only_for_a_change_that_other_nodes_lack():
    assert "--each-node" in shown(check(UNCOVERED))
    assert "--each-node" not in shown(check(COVERED))


def test_the_later_of_on_and_each_node_applies(tmp_path):
    (tmp_path / "failsim.toml").write_text("each-node = true")
    config, file = load_config(str(tmp_path / "failsim.toml")), str(tmp_path / "a.ps1")
    assert config.targets(file)[0].options.each_node
    assert not config.targets(file, {"on": "APP2"})[0].options.each_node


def test_a_list_of_commands_runs_on_each_node_or_outside():
    text = r"reg add HKLM\SOFTWARE\Agent /v Level /t REG_DWORD /d 2 /f"
    assert check(text, file="change.txt", each_node=True).passed
    assert check(text, file="change.txt", on="JUMP01").passed is False


def test_services_can_be_listed_from_outside():
    assert check("Get-Service\nGet-Service App -ComputerName APP1", on="JUMP01").passed


def test_a_setting_of_the_management_computer_is_not_moved_to_the_nodes():
    fix = check(UNCOVERED, on="JUMP01", fix=True).fix
    assert (fix.text, fix.summary) == (UNCOVERED, ())


def test_an_address_is_not_copied_to_other_replicas():
    group = "cluster: {nodes: [S1, S2], sql_server: {version: 2019, availability_group: Sales, listener: LSN}}"
    key = r"HKLM:\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.MSSQLSERVER\MSSQLServer"
    assert not check(
        rf"Set-ItemProperty '{key}\SuperSocketNetLib\Tcp\IP1' IpAddress 10.0.0.1", group, fix=True
    ).fix.summary
    assert check(f"Set-ItemProperty '{key}' NumErrorLogs 30", group, fix=True).fix.summary


def test_a_number_from_a_table_is_not_a_nodes_own_data():
    own = "".join(f"  APP{n}:\n    HKLM\\SOFTWARE\\Agent: {{Debug: '{n}'}}\n" for n in (1, 2))
    text = r"Set-ItemProperty HKLM:\SOFTWARE\Agent On (@{APP1='1'; APP2='2'}[$env:COMPUTERNAME])"
    assert check(text, CLUSTER + own, each_node=True).passed is False


def test_a_first_line_that_no_node_runs_is_not_a_pass():
    assert check(f"if ($false) {{ {UNCOVERED} }}", each_node=True).passed is None


@pytest.mark.slow
def test_only_nodes_are_disturbed():
    assert check(COVERED, on="JUMP01", check=True, disturbed=True).passed is False


@pytest.mark.parametrize("restart", ["shutdown /r", "Restart-Computer -Force"])
def test_a_restart_on_the_last_line_skips_nothing(restart):
    assert check(f"Write-Host start\n{COVERED}\n{COVERED}\n{restart}").passed
    assert check(f"{restart}\n{COVERED}").passed is None
