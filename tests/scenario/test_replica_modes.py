"""Commit and failover modes, forced failovers, forced quorum and suspended copies (facts 227 to 230)."""

from __future__ import annotations

import json
from typing import Any

import pytest

import failsim
from failsim.cluster.transitions import initial_cluster
from failsim.declarations.replica_modes import Failover
from failsim.history import events
from failsim.history.notes import list_replica_notes
from tests.support.runs import run_once

MODES = {"C": {"failover": "manual"}, "D": {"commit": "asynchronous"}}
PLANNED, FORCED = (f"ALTER AVAILABILITY GROUP Pay {how}" for how in ("FAILOVER", "FORCE_FAILOVER_ALLOW_DATA_LOSS"))
MODIFY = "ALTER AVAILABILITY GROUP [Pay] MODIFY REPLICA ON N'{}' WITH ({});"
PATH = r"SQLSERVER:\SQL\{}\DEFAULT\AvailabilityGroups\Pay"
Step = dict[str, Any]


def scenario(*steps: Step, owner: str = "A", replicas: object = MODES, **more: object) -> dict[str, Any]:
    """Microsoft's example: A and B are automatic, C is synchronous and manual, and D is asynchronous."""
    server = {"version": 2022, "availability_group": "Pay", "automatic_failover": True, "owner": owner}
    cluster = {"release": 2022, "nodes": list("ABCD"), "quorum": {"model": "CloudWitness", "witness": "store"}}
    return {
        "cluster": {**cluster, "sql_server": {**server, "replicas": {node: {} for node in "ABCD"} | replicas}, **more},
        "steps": [{"at": f"{5 * number}min", **step} for number, step in enumerate(steps, 1)],
        "expect": {"roles": {"Pay": {"online": True}}},
    }


def run(*steps: Step, **settings: Any) -> Any:
    return run_once(scenario(*steps, **settings))


def sql(node: str, text: str) -> Step:
    return {"on": node, "shell": "tsql", "script": text}


def powershell(text: str) -> Step:
    return {"on": "C", "shell": "powershell", "script": text}


def crash(node: str) -> Step:
    return {"fault": "crash", "node": node}


def primaries(result: Any) -> str:
    return "".join(event.owner for event in result.history if isinstance(event, events.GroupOwner))


def warns(result: Any) -> bool:
    return any(note.code == "possible-data-loss" for note in result.scenario_notes)


@pytest.mark.parametrize(("owner", "kinds"), [("A", "APF"), ("B", "APF"), ("C", "PPF"), ("D", "FFF")])
def test_the_weaker_of_two_replicas_modes_counts(owner: str, kinds: str) -> None:
    cluster = initial_cluster(failsim.loads(json.dumps(scenario(owner=owner))).cluster)
    found = {node: cluster.failover_to(node, "Pay") for node in "ABCD" if node != owner}
    assert "".join(kind.name[0] for kind in found.values()) == kinds
    assert run(crash(owner), owner=owner).passed is ("A" in kinds)
    for node, kind in found.items():
        assert primaries(run(sql(node, PLANNED), owner=owner)) == ("" if kind is Failover.FORCED else node)
        forced = run(sql(node, FORCED), owner=owner)
        assert (forced.passed, primaries(forced), warns(forced)) == (True, node, kind is Failover.FORCED)


@pytest.mark.long
@pytest.mark.slow
def test_the_notes_explain_a_rejection_and_warn_in_a_search() -> None:
    assert [note.code for note in run(sql("D", PLANNED)).scenario_notes] == ["rejected-failover"]
    assert "possible-data-loss" in str(failsim.check(scenario(sql("D", FORCED))).to_json())


def test_a_planned_failover_needs_no_primary_and_no_possible_owner() -> None:
    groups = {"Pay": {"resources": {"Pay": {"possible_owners": ["A", "B"]}}}}
    assert run(crash("B"), crash("A"), replicas={}, groups=groups).passed is False
    assert run(crash("B"), crash("A"), sql("C", PLANNED), replicas={}, groups=groups).passed
    assert run(sql("C", PLANNED), crash("C"), replicas={}, groups=groups).passed is False


@pytest.mark.parametrize("node", "AB")
def test_forced_quorum_requires_a_forced_failover(node: str) -> None:
    lost = [{**crash(other), "at": "1min"} for other in "ABCD" if other != node]
    steps = *lost, {"on": node, "do": "Start-ClusterNode -ForceQuorum"}
    assert "FORCE_FAILOVER_ALLOW_DATA_LOSS" in run(*steps).availability.roles["Pay"].outages[-1].reason
    assert run(*steps, sql(node, PLANNED)).passed is False
    forced = run(*steps, sql(node, FORCED))
    assert (forced.passed, warns(forced)) == (True, node != "A")


@pytest.mark.parametrize(
    "command",
    [
        'Invoke-Sqlcmd -ServerInstance {node} -Query "ALTER DATABASE [{database}] SET HADR {verb};"',
        "{verb}-DbaAgDbDataMovement -SqlInstance {node} -AvailabilityGroup Pay -Database {database} -Confirm:$false",
        "{verb}-SqlAvailabilityDatabase -Path " + PATH.format("{node}") + r"\AvailabilityDatabases\{database}",
    ],
)
def test_a_suspended_copy_cannot_take_over(command: str) -> None:
    def step(verb: str, node: str, database: str = "Ledger") -> Step:
        return powershell(command.format(verb=verb, node=node, database=database))

    assert not primaries(run(step("Suspend", "B"), step("Resume", "B", "Other"), crash("A")))
    assert not primaries(run(step("Suspend", "A"), step("Resume", "B"), crash("A")))
    assert not primaries(run(step("Suspend", "B"), crash("A"), step("Resume", "B")))
    assert run(step("Suspend", "B"), step("Resume", "B"), crash("A")).passed


def test_a_forced_failover_suspends_the_other_copies() -> None:
    steps = sql("A", FORCED), sql("B", "ALTER DATABASE Ledger SET HADR RESUME"), crash("A")
    assert run(*steps[::2], owner="D").passed is False
    assert run(*steps, owner="D", timing={"replica_synchronization": "10min"}).passed is False
    resumed = run(*steps, owner="D")
    assert resumed.passed
    assert any("only the databases" in note.text for note in resumed.scenario_notes)


@pytest.mark.parametrize(
    "change",
    [
        sql("A", MODIFY.format("d", "AVAILABILITY_MODE = SYNCHRONOUS_COMMIT")),
        powershell("Set-DbaAgReplica A -AvailabilityGroup Pay -Replica D -AvailabilityMode SynchronousCommit"),
        powershell("Get-DbaAgReplica A -Replica D | Set-DbaAgReplica -AvailabilityMode SynchronousCommit"),
        powershell(
            rf"Set-SqlAvailabilityReplica {PATH.format('A')}\AvailabilityReplicas\D -AvailabilityMode SynchronousCommit"
        ),
    ],
)
def test_a_replica_that_is_made_synchronous_must_catch_up(change: Step) -> None:
    assert primaries(run(change, sql("D", PLANNED))) == "D"
    assert not primaries(run(change, sql("D", PLANNED), timing={"replica_synchronization": "10min"}))


def test_a_change_of_modes_applies_to_the_next_statement() -> None:
    modes = "AVAILABILITY_MODE = SYNCHRONOUS_COMMIT", "FAILOVER_MODE = AUTOMATIC"
    script = "\n".join(MODIFY.format("D", mode) for mode in modes)
    assert primaries(run(sql("A", script), crash("B"), crash("A"))) == "D"
    assert primaries(run(sql("A", f"{script}\nGO\n:connect D\n{PLANNED}"))) == "D"


@pytest.mark.parametrize(
    ("node", "replica", "mode"),
    [
        ("B", "B", "FAILOVER_MODE = MANUAL"),
        ("A", "E", "FAILOVER_MODE = MANUAL"),
        ("A", "D", "FAILOVER_MODE = AUTOMATIC"),
        ("A", "B", "AVAILABILITY_MODE = ASYNCHRONOUS_COMMIT"),
    ],
)
def test_an_invalid_change_of_modes_does_not_pass(node: str, replica: str, mode: str) -> None:
    assert run(sql(node, MODIFY.format(replica, mode))).passed is None


def test_an_operator_forces_a_failover_only_as_a_last_resort() -> None:
    attended = {**crash("A"), "manual_failover": True}
    results = [run(*map(crash, lost), attended) for lost in ("", "B", "BC")]
    assert [(primaries(result), warns(result)) for result in results] == [("B", False), ("C", False), ("D", True)]


@pytest.mark.parametrize(
    ("replicas", "message"),
    [
        ({"E": {"failover": "manual"}}, "unknown node"),
        ({"B": {"commit": "asynchronous", "failover": "automatic"}}, "cannot fail over automatically"),
        ({"B": {"commit": "async"}}, "asynchronous"),
        ({"B": None}, "B"),
    ],
)
def test_invalid_modes_are_refused(replicas: object, message: str) -> None:
    with pytest.raises(failsim.ScenarioError, match=message):
        run(replicas=replicas)


@pytest.mark.parametrize(("role", "has_note"), [("Pay", True), ("web", False), ("Pay Reports", False)])
def test_only_the_move_of_an_availability_group_gets_the_note_on_replicas(role: str, has_note: bool) -> None:
    groups = {name: {"resources": {name: {"possible_owners": ["A"]}}} for name in ("Web", "Pay Reports")}
    result = run({"do": f"Move-ClusterGroup '{role}' -Node D"}, groups=groups)
    assert [error.name for error in result.monitor.refused.values()] == ["ERROR_HOST_NODE_NOT_RESOURCE_OWNER"]
    assert ("rejected-failover" in [note.code for note in result.scenario_notes]) is has_note


def test_the_notes_on_replicas_need_only_a_history() -> None:
    result = run({"do": "Move-ClusterGroup Pay -Node D"})
    assert [note.code for note in list_replica_notes(result.history)] == ["rejected-failover"]
