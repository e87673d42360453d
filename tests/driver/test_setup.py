"""Reconfiguration of a running cluster: owners, dependencies, properties, and adding or deleting objects.

Covers facts 8, 67-72, 118-119, 123. Errors and outputs are tested in tests/commands/examples.py.
"""

from __future__ import annotations

from pathlib import Path

import pytest

import failsim
from failsim.cluster.plan import guid
from failsim.history import events
from failsim.history.jsonl import from_lines, to_lines
from failsim.judge.verdict import Verdict
from failsim.registry import KeyPath, KeyTree, Value, write_hive
from tests.commands.examples import BASE, OFF
from tests.support.runs import run_once

GROUP = "Print Group"


def text(*steps: str) -> str:
    """Steps: `fault KIND THING` or a command (`LABEL <- COMMAND`), each a second after the one before has completed."""
    return f"{BASE}steps:\n{''.join(map(step, steps))}"


def step(line: str) -> str:
    if line.startswith("fault "):
        _, kind, thing = line.split(" ", 2)
        return f"  - at: +1s\n    fault: {kind}\n    {'resource' if kind == 'fail' else 'node'}: {thing}\n"
    label, arrow, command = line.rpartition(" <- ")
    quoted = command.replace("'", "''")
    return f"  - do: '{quoted}'\n" + (f"    as: {label}\n" if arrow else "")


def run(*steps: str) -> Verdict:
    """Their result, which must also follow from the history alone."""
    verdict = run_once(failsim.loads(text("reg query HKLM\\SOFTWARE", *steps)))
    assert from_lines(to_lines(verdict.history)) == verdict.history
    return verdict


def at(verdict: Verdict, resource: str) -> tuple[str, str]:
    found = verdict.resources[resource]
    return found["state"], found["node"]


def happened(verdict: Verdict, kind: type[events.AnyEvent]) -> list[events.AnyEvent]:
    return [event for event in verdict.history if isinstance(event, kind)]


def test_a_group_goes_to_possible_owners_only() -> None:
    """Fact 70; without the change NODE2, the next preferred owner, takes it."""
    assert at(run("fault crash NODE1"), "Spooler") == ("Online", "NODE2")
    assert at(run("cluster res Spooler /removeowner:NODE2", "fault crash NODE1"), "Spooler") == ("Online", "NODE3")
    added = run("cluster res Spooler /removeowner:NODE2", "cluster res Spooler /addowner:NODE2", "fault crash NODE1")
    assert at(added, "Spooler") == ("Online", "NODE2")


def test_where_no_possible_owner_is_left_a_resource_stays_offline() -> None:
    """CMRP 3.1.4.1.25: hosted on another node, but Offline; what it depends on may be Online there."""
    verdict = run("Set-ClusterOwnerNode -Resource Spooler -Owners NODE1", "fault crash NODE1")
    assert (at(verdict, "Spooler"), at(verdict, "Disk")) == (("Offline", "NODE2"), ("Online", "NODE2"))


def test_failover_skips_nodes_that_are_not_possible_owners() -> None:
    failing = ("cluster res Spooler /prop RestartThreshold=0", "fault fail Spooler")
    assert at(run(*failing), "Spooler") == ("Online", "NODE2")
    only_here = "Set-ClusterOwnerNode -Resource Spooler -Owners NODE1"
    assert at(run(only_here, *failing), "Spooler") == ("Failed", "NODE1")


def test_changed_preferred_owners_take_effect() -> None:
    verdict = run(f'cluster group "{GROUP}" /setowners:NODE1,NODE3', "fault crash NODE1")
    assert at(verdict, "Spooler") == ("Online", "NODE3")
    moved = run(f"Set-ClusterOwnerNode -Group '{GROUP}' -Owners NODE3", f'cluster group "{GROUP}" /move')
    assert at(moved, "Disk") == ("Online", "NODE3")


def test_added_dependency_takes_effect_immediately() -> None:
    """Fact 71: what is depended on comes first, and goes last."""
    cut = (OFF, "cluster res Disk /off /wait", "cluster res Spooler /removedep:Disk")
    assert at(run(*cut, "cluster res Spooler /on /wait"), "Disk") == ("Offline", "NODE1")
    again = run(*cut, "cluster res Spooler /adddep:Disk", "cluster res Spooler /on /wait")
    online = [event.resource for event in happened(again, events.ResourceState) if event.state == "Online"]  # type: ignore[union-attr]
    assert online == ["Disk", "Spooler"]


def test_property_changes_take_effect_at_run_time() -> None:
    """Facts 65, 67: no restart beyond RestartThreshold, no failover beyond the group's FailoverThreshold."""
    none = f'cluster group "{GROUP}" /prop FailoverThreshold=0'
    verdict = run("cluster res Spooler /prop RestartThreshold=0", none, "fault fail Spooler")
    assert at(verdict, "Spooler") == ("Failed", "NODE1")
    assert at(run("cluster res Spooler /prop RestartThreshold=0 RestartAction=0", "fault fail Spooler"), "Spooler")[
        0
    ] == ("Failed")


@pytest.mark.quick(one_in=2)
@pytest.mark.parametrize("command", ["cluster res Spooler /delete", "Remove-ClusterResource Spooler -Force"])
def test_deleting_a_resource_deletes_its_checkpoints_and_their_files(command: str) -> None:
    """Fact 8; what was written for it in the cluster database is gone with it."""
    steps = ("port <- cluster res Spooler /priv Pages=5", OFF, f"gone <- {command}")
    verdict = run(*steps)
    assert "Spooler" not in verdict.resources
    assert verdict.to_json()["checkpoints"] == {}
    assert verdict.writes["port"].fate is failsim.Fate.SUPERSEDED
    assert verdict.writes["gone"].fate is failsim.Fate.KEPT
    folder = guid("resource", "Spooler")
    assert any(name.startswith(folder) for name in failsim.images(failsim.loads(text(*steps[:2]))))
    assert not any(
        name.startswith(folder) and name.endswith(".CPT") for name in failsim.images(failsim.loads(text(*steps)))
    )
    queried = run(*steps, f"reg query HKLM\\Cluster\\Resources\\{folder}")
    assert happened(queried, events.Command)[-1].status == 1  # type: ignore[union-attr]


def test_command_on_a_deleted_resource_fails_and_run_continues() -> None:
    deleted = (OFF, "cluster res Spooler /delete")
    verdict = run(
        *deleted, "fault fail Spooler", "cluster res Spooler /on /wait", "Set-ClusterParameter -Input Spooler A 1",
        "Add-ClusterCheckpoint Spooler -RegistryCheckpoint SOFTWARE", "cluster res Spooler /removeowner:NODE2",
        "cluster res Spooler /addowner:NODE2", "cluster res Spooler /removedep:Disk", "cluster res Spooler /adddep:Web",
        'cluster res Spooler /moveto:"Web Group"', "cluster res Spooler /delete", "net start Spool",
        "fault crash NODE1",
    )  # fmt: skip
    errors = [event.error and event.error.name for event in happened(verdict, events.Command)]  # type: ignore[union-attr]
    assert errors == [None, None, None, *["ERROR_RESOURCE_NOT_FOUND"] * 9, None]
    assert at(verdict, "Disk") == ("Online", "NODE2")


def test_resource_created_at_run_time_keeps_its_writes() -> None:
    """Its checkpoint follows a failover, as any other's."""
    made = ('cluster res Fax /create /group:"Web Group" /type:"Generic Service"', "cluster res Fax /on /wait")
    check = "cluster res Fax /addcheck:SOFTWARE\\Contoso\\Ports"
    write = "edit <- reg add HKLM\\SOFTWARE\\Contoso\\Ports /v Port /t REG_DWORD /d 8080 /f"
    verdict = run(*made, check, write, "reg query HKLM\\SOFTWARE /k", "fault crash NODE1")
    assert at(verdict, "Fax") == ("Online", "NODE2")
    assert verdict.writes["edit"].fate is failsim.Fate.KEPT
    again = run(*made, "cluster res Fax /off /wait", "cluster res Fax /delete", made[0])
    assert at(again, "Fax") == ("Offline", "NODE1")


def test_moving_a_resource_moves_its_dependency_tree() -> None:
    """MSDN clusresource-changeresourcegroup."""
    verdict = run('cluster res Disk /moveto:"Web Group"', 'cluster group "Web Group" /move:NODE3 /wait')
    assert at(verdict, "Spooler") == at(verdict, "Disk") == at(verdict, "Web") == ("Online", "NODE3")


def test_new_group_accepts_resources_and_fails_over() -> None:
    verdict = run(
        "cluster group New /create", "cluster res Web /moveto:New", 'cluster group "Web Group" /delete',
        "fault crash NODE1",
    )  # fmt: skip
    assert at(verdict, "Web") == ("Online", "NODE2")


def test_an_evicted_node_does_not_come_back() -> None:
    """MSDN clusnode-evict: the cluster service would have to be reinstalled."""
    gone = ("cluster node NODE2 /stop /wait", "cluster node NODE2 /evict")
    assert at(run(*gone, "fault crash NODE1"), "Spooler") == ("Online", "NODE3")
    with_boot = run(*gone, "fault start-service NODE2")
    assert any("did not join the cluster" in note.text for note in with_boot.all_warnings)
    assert [each for each in happened(with_boot, events.NodeState) if each.node == "NODE2"][-1].state == "Down"  # type: ignore[union-attr]


def test_database_matches_the_cluster_configuration() -> None:
    """At the start, after each change, and after all of them: what is described is what stands below HKLM\\Cluster."""
    steps = (
        "cluster res Spooler /removeowner:NODE2", f'cluster group "{GROUP}" /setowners:NODE3', OFF,
        "cluster res Disk /off /wait", "cluster res Spooler /removedep:Disk", 'cluster res Web /moveto:"Print Group"',
    )  # fmt: skip
    verdict = run(*steps)
    resources, groups = ("Cluster", "Resources"), ("Cluster", "Groups", guid("group", GROUP))
    tree = verdict.reading.ledger.copies["NODE1"].tree
    spooler = tree.at((*resources, guid("resource", "Spooler")))
    assert spooler is not None
    assert (spooler.value("PossibleOwners"), spooler.value("DependsOn")) == (Value.multi_sz(["1", "3"]), None)
    group = tree.at(groups)
    assert group is not None
    assert group.value("PreferredOwners") == Value.multi_sz(["3"])
    members = [guid("resource", name) for name in ("Disk", "Spooler", "Web")]
    assert group.value("Contains") == Value.multi_sz(members)
    before = verdict.begin.database.at(("Resources", guid("resource", "Spooler")))
    assert before is not None
    assert before.value("DependsOn") == Value.multi_sz([guid("resource", "Disk")])


def test_group_move_completes_when_the_group_is_online() -> None:
    """Cmdlets complete with the transition; `/moveto` waits up to 20 s by itself (fact 119)."""
    for command in (f"Move-ClusterGroup '{GROUP}' NODE2", f'cluster group "{GROUP}" /moveto:NODE2'):
        verdict = run(command)
        (done,) = happened(verdict, events.Completed)
        online = [event for event in happened(verdict, events.ResourceState) if event.state == "Online"]  # type: ignore[union-attr]
        assert done.at == online[-1].at
        assert "Online" in done.output  # type: ignore[union-attr]


# --- files and faults -----------------------------------------------------------------------------------------


HIVE = KeyTree.built([("Port", Value.dword(4711))])
RESTORE = "reg restore HKLM\\SOFTWARE\\Contoso\\Ports saved.hiv"


def test_a_hive_beside_the_scenario_is_restored(tmp_path: Path) -> None:
    (tmp_path / "saved.hiv").write_bytes(write_hive(HIVE))
    verdict = run_once(failsim.loads(text(f"restored <- {RESTORE}"), folder=tmp_path))
    key = KeyPath.parse("SOFTWARE\\Contoso\\Ports")
    assert verdict.reading.ledger.nodes["NODE1"].tree.at(key) == HIVE
    assert len(verdict.writes["restored"]) == 1


@pytest.mark.parametrize("data", [b"", b"no hive", write_hive(HIVE)[:5000]])
def test_invalid_hive_file_is_rejected_with_its_location(tmp_path: Path, data: bytes) -> None:
    (tmp_path / "saved.hiv").write_bytes(data)
    with pytest.raises(failsim.ScenarioError, match=r"cannot read .* as a hive") as caught:
        failsim.loads(text(RESTORE), folder=tmp_path)
    assert caught.value.line == BASE.count("\n") + 2


def test_fault_records_its_duration_and_slow_disk_its_delay() -> None:
    slow = "  - fault: quorum-slow\n    by: {between: [1s, 2s]}\n    for: {between: [10s, 20s]}\n"
    for seed, by in ((None, "1s"), (3, None)):
        verdict = run_once(failsim.loads(f"{BASE}steps:\n{slow}"), seed=seed)
        begun, ended = happened(verdict, events.Fault)
        assert begun.parameters["for"] == "10s to 20s"  # type: ignore[union-attr]
        assert by is None or begun.parameters["by"] == by  # type: ignore[union-attr]
        assert ended.parameters["ended"] == "yes"  # type: ignore[union-attr]
