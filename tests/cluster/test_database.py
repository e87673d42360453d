"""Expected events and write fates of the cluster database scenarios."""

from __future__ import annotations

import msgspec
import pytest

import failsim
from failsim.cluster.database import initial_database, plan_from_database
from failsim.history import events
from failsim.history.jsonl import from_lines, to_lines
from failsim.registry import Value
from failsim.simulated.run import run
from tests.cluster.databases import PORT, STORIES, describe_history, fates
from tests.support.runs import run_once


@pytest.mark.parametrize("name", STORIES)
def test_database_story_produces_expected_events(name: str) -> None:
    story = STORIES[name]
    history = run(story.scenario())[0]
    assert fates(story.scenario()) == story.fates
    if story.tells:
        assert describe_history(history) == story.tells
    assert from_lines(to_lines(history)) == history


@pytest.mark.slow
def test_start_from_outdated_database_is_explained() -> None:
    (write,) = run_once(STORIES["outdated start"].scenario()).writes
    assert write.why[1:] == (
        "The cluster updated its database on N1 and N2, but quorum logging was off.",
        "At 20 s, the Cluster service on N1 stopped before the change was saved to the quorum disk.",
        "At 105 s, N1 formed the cluster from the checkpoint and the log on the quorum disk, "
        "which do not contain the change.",
    )
    _, *restart = write.advice  # a cluster service that is stopped saves the database
    assert restart == ["cluster node N1 /stop /wait", "cluster node N1 /start /wait"]
    (write,) = run_once(STORIES["log damaged"].scenario()).writes
    assert write.why[1:3] == (
        "The cluster updated its database on N1 and recorded the change in the quorum log.",
        "At 50 s, quolog.log on the quorum disk, which contained the change, was damaged.",
    )


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "message"),
    {
        "too soon": "The change exists only in the database copy on N1. It will be reverted the next time the "
        "Cluster service starts there.",
        "log damaged": "At 265 s, N1 joined and copied the database from N2, which does not have the change.",
        "by reg.exe": "Editing the registry changed the cluster database only on N2, not on the other nodes.",
    }.items(),
)
def test_explanation_traces_a_database_change(name: str, message: str) -> None:
    (write,) = run_once(STORIES[name].scenario()).writes
    assert message in write.why


def test_property_takes_its_value_from_the_loaded_database() -> None:
    """RestartAction 0 is set, the old state comes back, and a failure is restarted (facts 65, 88)."""
    scenario = failsim.loads(
        "scenario: a property\ncluster:\n  nodes: [N1, N2]\n  groups: {G: {resources: {R: {}}}}\n"
        "steps:\n  - {at: 10s, do: cluster res R /prop RestartAction=0}\n"
        "  - {at: 20s, fault: crash, node: N1}\n  - {at: 20s, fault: crash, node: N2}\n"
        "  - {at: 30s, fault: boot, node: N1}\n  - {at: 3min, fault: fail, resource: R}\nuntil: 5min\n"
    )
    states = [each.state for each in run(scenario)[0] if isinstance(each, events.ResourceState)]
    assert states[-3:] == ["Failed", "OnlinePending", "Online"]


def test_loading_an_old_database_restores_a_deleted_resource() -> None:
    """It is Offline, in its group, and takes what is written for it (fact 88)."""
    verdict = run_once(STORIES["resource comes back"].scenario())
    kinds = (events.ResourceDeleted, events.ResourceCreated)
    assert [type(each) for each in verdict.history if isinstance(each, kinds)] == list(kinds)
    assert verdict.resources["R"]["state"] == "Offline"


def test_rejected_update_fails_its_command() -> None:
    history = run(STORIES["not logged, not made"].scenario())[0]
    (ended,) = [each for each in history if isinstance(each, events.Completed)]
    assert ended.error is not None
    assert (ended.error.name, ended.status) == ("ERROR_WRITE_FAULT", 29)
    assert PORT in {each.text for each in history if isinstance(each, events.Command)}


def test_advice_for_reg_exe_database_edit_uses_a_cluster_command() -> None:
    """The advice runs, and prevents the loss (KB 174070: cluster registry functions)."""
    guid = run_once(STORIES["everybody"].scenario()).begin.resources["R"].guid
    key = f"HKLM\\Cluster\\Resources\\{guid}\\Parameters"
    story = STORIES["by reg.exe"]
    typed = story.steps[0].replace("HKLM\\Cluster\\Contoso", key)
    (write,) = run_once(msgspec.structs.replace(story, steps=(typed, *story.steps[1:])).scenario()).writes
    assert write.fate is failsim.Fate.LOST
    (command,) = write.advice
    assert command == 'cluster resource "R" /privproperties "Port=1"'
    assert fates(msgspec.structs.replace(story, steps=(f"10s on N2 {command}", *story.steps[1:])).scenario()) == (
        "kept",
    )


@pytest.mark.parametrize(
    ("kind", "name"), [("Resources", "RestartAction"), ("Groups", "FailoverThreshold"), ("", "SameSubnetThreshold")]
)
def test_a_property_is_read_in_any_letter_case(kind: str, name: str) -> None:
    cluster = "{release: 2019, nodes: [N1, N2], roles: {G: {resources: {R: {type: Generic Service}}}}}"
    plan = failsim.loads(f"scenario: x\ncluster: {cluster}\nsteps: [wait: 1s]").cluster
    tree = initial_database(plan)
    key = (kind, next(iter(tree.at((kind,)).keys))[0]) if kind else ()

    def read(spelling: str) -> object:
        return plan_from_database(tree.with_value(key, spelling, Value.dword(7)), plan, plan.resources)

    assert read(name.lower()) == read(name) != read("Unknown")
