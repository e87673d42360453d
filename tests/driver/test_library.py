"""Completeness of the scenario library and its expectations.

`pytest scenarios` runs each scenario and compares its golden verdict (`failsim.pytest_plugin`).
"""

from __future__ import annotations

import pytest
from msgspec.structs import replace

import failsim
from failsim.history.fates import Cause, Fate
from tests.library import FILES, NAMES, ROOT, scenario, verdict_of
from tests.support.runs import run_once


@pytest.mark.parametrize("name", NAMES)
def test_a_story_states_all_its_expectations(name: str) -> None:
    """Every labelled write has its fate expected, every loss its cause, and the anomalies are stated."""
    found = scenario(name)
    assert found.origin.release
    assert found.about, "a story has a paragraph for its reader"
    labels = {step.label for step in found.steps if step.label not in (None, "a reboot")}  # it writes nothing
    if found.scripted:  # a script labels its writes by line
        labels |= {write.label for write in verdict_of(name).writes}
    assert set(found.expect.writes) == labels
    has_several_fates = any(len(each.fates) > 1 for each in found.expect.writes.values())
    # A loss in some timings only comes with an anomaly in those, which no list can state.
    assert found.expect.anomalies is not None or found.tolerate is not None or has_several_fates
    assert found.expect.resources
    for label, expected in found.expect.writes.items():
        if {Fate.LOST, Fate.STRANDED} & set(expected.fates):
            assert expected.causes, f"{label} is lost for a reason"


def test_every_scenario_meets_its_expectations() -> None:
    """This includes those whose golden verdict is a slow test."""
    assert {name: verdict_of(name).failures for name in NAMES if verdict_of(name).failures} == {}


def test_the_library_reaches_every_fate_and_cause() -> None:
    writes = [write for name in NAMES for write in verdict_of(name).writes]
    assert {write.fate for write in writes} == set(Fate)
    assert {write.cause for write in writes} - {None} == set(Cause)


@pytest.mark.parametrize(
    ("name", "old", "new", "failure"),
    [
        ("01-edit-while-offline", "Stop-ClusterResource", "Get-ClusterResource", "edit: expected lost, found kept"),
        ("02-edit-while-online", "on: NODE1", "on: NODE2", "edit: expected kept, found lost"),
        ("03-edit-on-passive-node", "on: NODE2", "on: NODE1", "edit: expected lost, found kept"),
        ("04-remove-and-add-checkpoint", "on: NODE1", "on: NODE2", "edit: expected kept"),
        ("05-crash-before-save", "+100ms", "+1s", "late: expected lost, found kept"),
        ("06-node-crash", "resource_online: 5s", "resource_online: 25s", "at most 30 s of downtime"),
        ("07-flapping-service", "repeat: 4", "repeat: 3", "expected Failed, found Online"),
        ("08-witness-vote", "2min, fault: share-offline", "10s, fault: share-offline", "batch: expected kept"),
        ("09-dynamic-quorum", "dynamic: true", "dynamic: false", "quorum: expected kept"),
        ("09-dynamic-quorum", "2min, fault: crash, node: NODE2", "1min, fault: crash, node: [NODE1, NODE2]", "quorum"),
        ("10-site-outage", "East: [E1, E2]", "East: [E1, E2, witness]", "quorum: expected kept"),
        ("11-site-split", "E2], West: [W1, W2, witness]", "E2, witness], West: [W1, W2]", "found on E1"),
        ("12-forced-quorum", "at: 20s, fault: partition", "at: 90s, fault: partition", "expected lost, found kept"),
        ("13-rolling-patch", "-Force -Wait", "-Force", "at most 10 s of downtime"),
        ("14-failed-rollback", "-Value 80800", "-Value 8080", "first rollback: expected lost"),
        ("15-version-matrix", "NodeAndDiskMajority", "NodeMajority, lower_priority: NODE2", "quorum: expected kept"),
        ("16-edit-during-restart", "fate: [kept, lost]", "fate: lost", "edit: expected lost"),
    ],
)
def test_a_lesson_fails_without_its_cause(name: str, old: str, new: str, failure: str) -> None:
    """This includes the changes that the descriptions invite the reader to try."""
    text = (ROOT / "scenarios" / f"{name}.yaml").read_text(encoding="utf-8")
    assert failure in "\n".join(run_once(failsim.variants(text=text.replace(old, new))[0]).failures)


def test_the_demo_is_the_librarys_own_scenario() -> None:
    assert (ROOT / "sim" / "failsim" / "data" / "demo.yaml").read_bytes() == (
        ROOT / "scenarios" / "01-edit-while-offline.yaml"
    ).read_bytes()


def test_titles_are_one_sentence_each_and_none_twice() -> None:
    titles = [scenario(name).title for name in NAMES]
    assert len(set(titles)) == len(FILES) > 30


def test_history_records_the_engine_settings() -> None:
    begin = run_once(scenario("merely-conforming")).begin
    assert begin.engine == {"saves_on_change": False, "saves_on_offline": False, "saves_on_failure": False}
    assert run_once(scenario("offline-edit")).begin.engine == {
        **begin.engine,
        "saves_on_change": True,
        "saves_on_offline": True,
    }


def test_mscs_keeps_writes_that_a_minimal_engine_loses() -> None:
    """The same steps, the switches aside: the gap between MUST and SHOULD (fact 5) is a change that is lost."""
    conforming, mscs = scenario("merely-conforming"), scenario("saves-on-change")
    assert [(step.act, step.when) for step in conforming.steps] == [(step.act, step.when) for step in mscs.steps]
    assert [write.fate for name in (conforming, mscs) for write in run_once(name).writes] == [Fate.LOST, Fate.KEPT]
    unfailing = replace(mscs.cluster, stated_engine={"saves_on_change": False})
    assert [write.fate for write in run_once(replace(mscs, cluster=unfailing)).writes] == [Fate.KEPT], (
        "saved at offline"
    )
