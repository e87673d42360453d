"""A valid cmdlet in a `do:` step runs, and one that the cluster refuses fails."""

import pytest

import failsim
from failsim.history.events import Write
from failsim.registry import Value, Win32
from tests.support.builder import nodes
from tests.support.two_role_checks import CLUSTER


def run_step(line):
    with_disk = nodes("A", "B").role("G").resource("H", "Disk", type="Physical Disk").having(**CLUSTER)
    return with_disk.steps(line).run()


def list_errors(result):
    return {event.error.number for event in result.history if getattr(event, "error", None)}


@pytest.mark.parametrize(
    "line",
    [
        "Get-ClusterGroup | ft -AutoSize",
        "Get-ClusterNode | Sort-Object Name",
        r"(Get-ItemProperty HKLM:\SOFTWARE\App).Port",
        "Suspend-ClusterNode B -Wait",
        "Set-ClusterQuorum -DiskWitness disk",
        "Set-ClusterQuorum -DiskWitness Unlisted",
    ],
)
def test_a_valid_line_runs(line):
    assert not list_errors(run_step(line))


@pytest.mark.parametrize(
    ("line", "data"),
    [
        ("Get-ClusterResource App | Set-ClusterParameter Foo 0x10", Value.dword(16)),
        ("Get-ClusterResource App | Set-ClusterParameter Foo 1kb", Value.dword(1024)),
        ("Get-ClusterResource App | Set-ClusterParameter Foo '0x10'", Value.sz("0x10")),
        (r"Set-ItemProperty HKLM:\SOFTWARE\App Foo ([byte[]](1))", Value.binary(b"\1")),
        (r"Set-ItemProperty HKLM:\SOFTWARE\App Foo ([byte[]](1,2))", Value.binary(b"\1\2")),
    ],
)
def test_a_value_has_the_type_that_powershell_gives_it(line, data):
    assert [event.data for event in run_step(line).history if isinstance(event, Write)] == [data]


def test_a_computed_value_needs_a_script():
    with pytest.raises(failsim.ScenarioError, match="supported only in a script"):
        run_step("(Get-ClusterResource App).PendingTimeout = 60*1000")


@pytest.mark.parametrize("parameter", ["DiskWitness", "NodeAndDiskMajority", "DiskOnly"])
def test_only_a_disk_can_be_a_disk_witness(parameter):
    assert list_errors(run_step(f"Set-ClusterQuorum -{parameter} app")) == {Win32.NOT_QUORUM_CAPABLE}
