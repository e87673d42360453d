"""Cluster, service and computer commands in scripts: each is modelled or unresolved, never dropped."""

from __future__ import annotations

from functools import cache

import pytest

import failsim
from failsim.history import events
from tests.support.runs import run_once

CLUSTER = """
scenario: Two nodes
cluster:
  profile: wsfc
  nodes: [NODE1, NODE2, NODE3]
  groups:
    Pay:
      preferred_owners: [NODE1, NODE2]
      resources:
        Gate: {properties: {ServiceName: PaySvc}, checkpoints: ['SOFTWARE\\Pay']}
        Cluster Disk 2: {type: Physical Disk}
registry:
  all:
    HKLM\\SOFTWARE\\Pay: {Port: 80}
"""
UNNAMED_SERVICE = CLUSTER.replace("properties: {ServiceName: PaySvc}, ", "")
NAMED = CLUSTER.replace("  profile:", "  name: PROD\n  profile:")
EDIT = "reg add HKLM\\SOFTWARE\\Pay /v Port /t REG_DWORD /d 81 /f"
LOSS = f"Stop-ClusterGroup Pay; {EDIT}; Start-ClusterGroup Pay"
START = "Start-ClusterGroup Pay"

loads = cache(failsim.loads)


def run(text: str, cluster: str = CLUSTER, file: str = "x.ps1"):
    return run_once(failsim.runbook(file, loads(cluster), text=text))


def result(text: str, cluster: str = CLUSTER, file: str = "x.ps1") -> str:
    verdict = run(text, cluster, file)
    if any(str(write.fate) in ("lost", "stranded") for write in verdict.writes):
        return "lost"
    return "unresolved" if verdict.unresolved else "kept" if verdict.passed else "failed"


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (f"Get-ClusterNode NODE1 | Get-ClusterResource | Stop-ClusterResource; {EDIT}; {START}", "lost"),
        (f"Get-ClusterResource -InputObject (Get-ClusterNode NODE1) | Stop-ClusterResource; {EDIT}; {START}", "lost"),
        (f"Get-Cluster | Get-ClusterGroup | Move-ClusterGroup -Node NODE2; {EDIT}", "lost"),
        (f"Get-Cluster | Get-ClusterNode NODE1 | Get-ClusterGroup | Stop-ClusterGroup; {EDIT}; {START}", "lost"),
        (f"Get-ClusterResource Gate | Get-ClusterGroup | Stop-ClusterGroup; {EDIT}", "unresolved"),
        (f"if (Get-ClusterNode NODE2 | Get-ClusterResource) {{ {LOSS} }} else {{ {EDIT} }}", "kept"),
        (f"if (Get-ClusterCheckpoint | Where-Object Resource -eq Gate) {{ {LOSS} }}", "lost"),
        (f"if ((Get-ClusterCheckpoint Ga*, 'Cluster Disk 2').Resource.Name -eq 'Gate') {{ {LOSS} }}", "lost"),
        (f"if ((Get-ClusterResource Gate | Get-ClusterParameter ServiceName).Value -eq 'PaySvc') {{ {LOSS} }}", "lost"),
        (f"if (Get-ClusterResource Gate | Get-ClusterParameter InstanceName) {{ {LOSS} }}", "lost"),
        (f"if (Get-ClusterResource Gate | Get-ClusterParameter | ? Name -eq Port) {{ {LOSS} }}", "lost"),
        (f"if (Get-ClusterGroup | Where-Object Priority -gt 0) {{ {LOSS} }}", "lost"),
        (f"if (Get-ClusterGroup -VMId 5) {{ {LOSS} }}", "lost"),
        (f"(Get-ClusterGroup Pay).Priority = 0; {EDIT}", "kept"),
        (f"(Get-ClusterGroup Pay).ColdStartSetting = 0; {EDIT}", "unresolved"),
        (f"(Get-ClusterResource Gate).RestartDelay = 600; {EDIT}", "kept"),
        (f"Stop-ClusterGroup P* -ErrorAction SilentlyContinue; {EDIT}", "unresolved"),
        (f"Stop-ClusterNode -Name $null; {EDIT}", "unresolved"),
        (f"Stop-ClusterResource Gate, 'Cluster Disk 2'; {EDIT}", "unresolved"),
        (f"{EDIT}; Stop-ClusterGroup Pay; {START} -IgnoreLocked", "kept"),
        (f"{EDIT}; Stop-ClusterGroup Pay; {START} -ChooseBestNode", "unresolved"),
        (f"cluster res /checkpoints; {EDIT}", "kept"),
        (f"Invoke-Command NODE1 -ConfigurationName Restricted {{ {EDIT} }}", "unresolved"),
        (f"if (-not (Test-NetConnection NODE2 -Port 1433).TcpTestSucceeded) {{ {LOSS} }}", "lost"),
        (f"Start-Sleep 10800; {LOSS}", "lost"),
        (f"{EDIT}; 1..3 | ForEach-Object {{ Start-Sleep 3000 }}", "kept"),
    ],
)
def test_cluster_cmdlets(text: str, expected: str) -> None:
    assert result(text) == expected


def test_a_checkpoint_is_found_by_its_name() -> None:
    assert run("Remove-ClusterCheckpoint Gate -CheckpointName *Pay -Force").unresolved
    verdict = run(f"Remove-ClusterCheckpoint -CheckpointName software\\pay -Force; {EDIT}")
    assert not verdict.unresolved
    assert "unprotected" in [str(write.fate) for write in verdict.writes]


@pytest.mark.parametrize(
    ("command", "cluster", "entered", "unresolved"),
    [
        ("Stop-Service clus* -Force", CLUSTER, ["clussvc"], True),  # it also matches the driver ClusDisk
        ("Stop-Service Pay*", CLUSTER, ["PaySvc"], False),
        ("Get-Service Pay* | Stop-Service", CLUSTER, ["PaySvc"], False),
        ("Get-Service clus* | Stop-Service", CLUSTER, ["clussvc"], True),
        ("Get-Service Pay* | ForEach-Object { Stop-Service $_ }", CLUSTER, ["PaySvc"], True),
        ("Stop-Service -DisplayName 'Cluster Serv*'", CLUSTER, ["clussvc"], True),
        ("Stop-Service -DisplayName Payments", CLUSTER, [], True),
        ("Stop-Service 'Payment Gateway'", CLUSTER, [], True),
        ("Stop-Service Pay", CLUSTER, [], True),
        ("Stop-Service Backup", CLUSTER, [], False),
        ("Stop-Service Backup", UNNAMED_SERVICE, [], True),
        ("Restart-Service 'Windows Time'", UNNAMED_SERVICE, [], False),
        ("Stop-Service LanmanServer -Force", CLUSTER, [], True),
        ("Stop-Service Pay* -Exclude PaySvc", CLUSTER, [], True),
        ("Set-Service PaySvc -Status Paused", CLUSTER, [], True),
        ("Set-Service Backup -Status Stopped", CLUSTER, [], False),
    ],
)
def test_service_names(command: str, cluster: str, entered: list[str], unresolved: bool) -> None:
    verdict = run(command, cluster)
    stops = [
        each.text for each in verdict.history if isinstance(each, events.Command) and "-Service -Name" in each.text
    ]
    assert [text.split()[-1] for text in stops] == entered
    assert bool(verdict.unresolved) is unresolved


@pytest.mark.parametrize(
    ("text", "cluster", "file", "expected"),
    [
        (f"{EDIT}; Move-ClusterGroup Pay -Cluster A; Get-ClusterGroup -Cluster a.corp", CLUSTER, "x.ps1", "kept"),
        (f"Stop-ClusterGroup Pay -Cluster A; {START} -Cluster B; {EDIT}; {START}", CLUSTER, "x.ps1", "lost"),
        (f"Stop-ClusterGroup Pay; {START} -Cluster B; {EDIT}; {START}", CLUSTER, "x.ps1", "lost"),
        (
            f"{EDIT}; Get-Cluster A; Get-Cluster B | Get-ClusterGroup | Stop-ClusterGroup",
            CLUSTER,
            "x.ps1",
            "unresolved",
        ),
        (f"{EDIT}; Move-ClusterGroup Pay -Cluster prod", NAMED, "x.ps1", "kept"),
        (f"{EDIT}; Move-ClusterGroup Pay -Cluster DR", NAMED, "x.ps1", "unresolved"),
        (f"{EDIT}; Move-ClusterGroup Pay -Cluster NODE2", NAMED, "x.ps1", "kept"),
        (f"{EDIT}\ncluster A group Pay /move\ncluster /cluster:B group Pay /move", CLUSTER, "x.cmd", "unresolved"),
        (f"{EDIT}\ncluster A group Pay /move\nMove-ClusterGroup Pay -Cluster B", CLUSTER, "x.txt", "unresolved"),
    ],
)
def test_a_second_cluster(text: str, cluster: str, file: str, expected: str) -> None:
    assert result(text, cluster, file) == expected


IS_UP = "(Get-ClusterNode NODE2).State -eq 'Up'"


@pytest.mark.parametrize(
    ("text", "file", "expected"),
    [
        (f"Restart-Computer NODE2; {EDIT}", "x.ps1", "unresolved"),
        (f"Get-ClusterNode NODE2 | Restart-Computer -Wait; {EDIT}", "x.ps1", "kept"),
        (f"Restart-Computer NODE2 -Wait -Timeout 5; {EDIT}", "x.ps1", "unresolved"),
        (f"{EDIT}; Restart-Computer NODE2", "x.ps1", "kept"),
        (f"Restart-Computer NODE2; Start-Sleep 300; {EDIT}", "x.ps1", "kept"),
        (f"Restart-Computer NODE2; until_up; {EDIT}", "x.ps1", "unresolved"),  # it has not gone down yet
        (f"Restart-Computer NODE2; while ({IS_UP}) {{ sleep 20 }}; until_up; {EDIT}", "x.ps1", "kept"),
        (f"Restart-Computer OTHER; {EDIT}", "x.ps1", "unresolved"),
    ],
)
def test_a_restart_does_not_wait(text: str, file: str, expected: str) -> None:
    assert result(text.replace("until_up", f"while (-not ({IS_UP})) {{ sleep 20 }}"), file=file) == expected


def test_a_delayed_shutdown_has_not_happened_on_the_next_line() -> None:
    scenario = failsim.runbook("x.cmd", loads(CLUSTER), text=f"shutdown /r /t 600 /m \\\\NODE1\n{EDIT}", on="NODE2")
    assert [str(write.fate) for write in run_once(scenario).writes] == ["lost"]
