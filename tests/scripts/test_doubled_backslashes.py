"""A key with an empty name is reported on its line, by whichever command it reaches the cluster."""

import pytest

import failsim
from tests.support.runs import run_once
from tests.support.two_role_checks import cluster


def run(line):
    return run_once(failsim.runbook("a.ps1", cluster(), text=line))


@pytest.mark.parametrize("key", [r"SOFTWARE\\App", r"\SOFTWARE\\App"])
@pytest.mark.parametrize(
    "command",
    [
        "Add-ClusterCheckpoint -ResourceName Other -RegistryCheckpoint {}",
        "Remove-ClusterCheckpoint -ResourceName App -CheckpointName {} -Force",
        "Add-ClusterGenericServiceRole -ServiceName Mailer -CheckpointKey {}",
        "cluster.exe resource Other /addcheckpoints:{}",
        "cluster.exe resource App /removecheckpoints:{}",
    ],
)
def test_a_checkpoint_command_is_not_analyzed(command, key):
    result = run(command.format(key))
    (entry,) = result.unresolved
    assert (result.passed, entry.location.line) == (None, 1)
    assert "is not a valid registry key" in entry.why


def test_a_direct_edit_of_the_checkpoint_list_does_not_pass():
    path = r'"HKLM:\Cluster\Resources\$((Get-ClusterResource App).Id)\RegSync"'
    result = run(rf"Set-ItemProperty {path} 00000002 SOFTWARE\\Other; Move-ClusterGroup G")
    assert result.passed is False


@pytest.mark.parametrize("name", [r"Old\New", r"Old\\New", "New\\"])
def test_a_key_is_not_renamed_to_a_path(name):
    result = run(rf"Rename-Item HKLM:\SOFTWARE\App '{name}'")
    (entry,) = result.unresolved
    assert "a path in -NewName" in entry.why
    assert not result.writes
