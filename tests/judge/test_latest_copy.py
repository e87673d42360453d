"""Which node has the data that the service last used, and whether the checkpoint has it too."""

import pytest

from tests.judge.tables import table
from tests.judge.two_nodes import ADD, REMOVE, STOP, TO_A, TO_B, at, crash, edit, procedure, run, script

REINSTALL_IN_H = (
    STOP,
    "Remove-ClusterResource App -Force",
    "Add-ClusterResource New -Group H -ResourceType 'Generic Service'",
    r"Add-ClusterCheckpoint -ResourceName New -RegistryCheckpoint SOFTWARE\App",
    "Start-ClusterResource New",
)


@pytest.mark.quick(one_in=3)
@table(
    "before, after",
    {
        "moved without its checkpoint": ((TO_B, TO_A, REMOVE, TO_B), (ADD,)),
        "checkpoint added after the move": ((REMOVE, TO_B, ADD), ()),
        "reinstalled in another role": ((*REINSTALL_IN_H, "Move-ClusterGroup H -Node B"), ()),
    },
)
def test_a_former_owner_is_outdated_after_an_edit(before, after):
    roles = {"H": {"owner": "A", "resources": {"Other": {}}}}
    for source, lost in ("A", ["Port = 90 reverts to 81"]), ("B", []):
        increment = script(
            rf"$port = Invoke-Command -ComputerName {source} {{ (Get-ItemProperty HKLM:\SOFTWARE\App).Port }}",
            r"Set-ItemProperty HKLM:\SOFTWARE\App Port ($port + 1)",
            node="B",
        )
        verdict = run(procedure(*before, edit("B", 90), increment, *after, roles=roles))
        assert [each.text for each in verdict.lost_settings] == lost
        assert verdict.passed is (not lost)


@table(
    "crash_time, fate, cause",
    {"before the second save": (10.3, "stranded", "unsaved"), "after it": (11, "kept", None)},
)
def test_an_undo_during_a_save_needs_its_own_save(crash_time, fate, cause):
    edits = at(10, edit("A")), at(10.15, edit("A", 80))
    _, undo, _ = run(procedure(*edits, at(crash_time, crash("A")), at(60, edit("B", name="Other")))).writes
    assert (undo.fate, undo.cause) == (fate, cause)
