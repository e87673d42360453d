"""A test that fails only because the model was corrected says so, with an edit that keeps its earlier result."""

import json

import pytest

import failsim
from failsim.cluster.profile import Profile
from failsim.declarations.settings import effective_value
from failsim.design.parts import Part
from failsim.explore.reruns.assumed_settings import with_timing
from failsim.judge.findings.upgrade_notes import UPGRADE
from failsim.report.result_summary import summarize_run

BASE = {"release": 2022, "nodes": ["N1", "N2"], "quorum": {"model": "CloudWitness", "witness": "account"}}
SERVICE = BASE | {"groups": {"R": {"resources": {"Web": {}}}}}
GROUP = BASE | {"sql_server": {"version": 2022, "availability_group": "R", "automatic_failover": True}}
MACHINE = BASE | {
    "networks": {"Guests": {"role": "client"}, "Private": {"role": "internal"}},
    "storage": {"SAN": {"holds": ["VM"]}},
    "groups": {"R": {"resources": {"VM": {"type": "Virtual Machine"}}}},
}
UNPROTECTED = {"R": {"resources": {"VM": {"type": "Virtual Machine", "parameters": {"NotMonitoredInCluster": True}}}}}
HYPER_V = {
    "release": "2012 R2",
    "nodes": ["N1", "N2", "N3"],
    "groups": SERVICE["groups"] | {"V": MACHINE["groups"]["R"]},
}
SUBNETS = HYPER_V | {"sites": {"East": ["N1"], "West": ["N2", "N3"]}, "properties": {"CrossSubnetDelay": 1000}}
CRASH = {"fault": "crash", "node": "N1"}
KILL = {"fault": "fail", "resource": "R"}
STALL = {"fault": "hang", "resource": "R", "for": "100s"}

# The cluster, the step, the expectation, the printed edit, and the scenario's keys after that edit.
CORRECTED = {
    "heartbeats": (
        SERVICE, {"fault": "crash", "node": "N1"}, {"max_downtime": "20s"},
        "'heartbeats_missed: 10' under 'timing:'", {"cluster": SERVICE | {"timing": {"heartbeats_missed": 10}}},
    ),
    "heartbeats with machines": (
        HYPER_V, CRASH, {"max_downtime": "9s"},
        "'heartbeats_missed: 5' under 'timing:'", {"cluster": HYPER_V | {"timing": {"heartbeats_missed": 5}}},
    ),
    "subnets with machines": (
        SUBNETS, CRASH, {"max_downtime": "9s"}, "'CrossSubnetThreshold: 5' under 'properties:'",
        {"cluster": SUBNETS | {"properties": {"CrossSubnetDelay": 1000, "CrossSubnetThreshold": 5}}},
    ),
    "killed instance": (
        GROUP, KILL, {"max_failovers": 0}, "'resource_only: true'", {"steps": [KILL | {"resource_only": True}]},
    ),
    "stall": (
        GROUP, STALL, {"max_downtime": "60s"},
        "'choices: {start-fails/R/1: 1}'", {"choices": {"start-fails/R/1": 1}},
    ),
    "drain": (
        MACHINE | {"timing": {"live_migration": "1h"}}, {"do": "Suspend-ClusterNode N1 -Drain"}, {"node": "N2"},
        "'MoveTypeThreshold: 3001' under 'defaults:'", {"cluster": MACHINE | {"defaults": {"MoveTypeThreshold": 3001}}},
    ),
    "lost path": (
        MACHINE, {"fault": "unavailable", "storage": "SAN", "node": "N1"}, {"node": "N2"},
        "'shared_volume: false' for SAN",
        {"cluster": MACHINE | {"storage": {"SAN": {"holds": ["VM"], "shared_volume": False}}}},
    ),
    "lost adapter": (
        MACHINE, {"fault": "unavailable", "network": "Guests", "node": "N1"}, {"max_failovers": 0},
        "'NotMonitoredInCluster: true'", {"cluster": MACHINE | {"groups": UNPROTECTED}},
    ),
}  # fmt: skip


def make(cluster, step, expected):
    return {"cluster": cluster, "steps": [step], "until": "40min", "expect": {"roles": {"R": expected}}}


def list_lines(notes):
    return [note.text for note in notes if note.code == UPGRADE]


@pytest.mark.parametrize("name", CORRECTED)
def test_the_printed_edit_keeps_the_earlier_result(name):
    *parts, edit, edited = CORRECTED[name]
    result = failsim.run(make(*parts))
    (line,) = list_lines(summarize_run(result).counted)
    assert result.passed is False
    assert edit in line
    assert line.startswith("Changed in 0.9.0:" if "machines" in name else "Changed in 0.8.0:")
    assert ", and " not in line.partition("To keep")[2]  # only the correction that matters
    assert failsim.run(make(*parts) | edited).passed is True


@pytest.mark.parametrize(
    "scenario",
    [
        make(SERVICE, {"fault": "crash", "node": "N1"}, {"max_downtime": "5s"}),
        make(SERVICE, {"fault": "crash", "node": "N1"}, {"max_downtime": "1min"}),
        make(GROUP, KILL | {"for": "5min"}, {"max_failovers": 0}),
    ],
    ids=["also failed before", "passes", "did not load before"],
)
def test_other_tests_get_no_such_line(scenario):
    assert list_lines(failsim.run(scenario).deciding) == []


def test_a_check_is_not_told_to_pin_a_choice_that_it_has_always_tried():
    result = failsim.check(make(GROUP, STALL, {"max_downtime": "90s"}))
    assert (result.passed, list_lines(result.deciding)) == (False, [])


def test_the_earlier_name_of_the_choice_still_works():
    result = failsim.run(make(GROUP, STALL, {"node": "N1"}) | {"choices": {"start-waits/R/1": 1}})
    assert (result.passed, result.diverged) == (True, None)


def test_a_new_warning_names_the_key_that_accepts_it():
    disabled = {"N2": {r"HKLM\SYSTEM\CurrentControlSet\Services\ClusSvc": {"Start": 4}}}
    scenario = make(SERVICE, {"wait": "1s"}, {"online": True}) | {"registry": disabled}
    (line,) = list_lines(summarize_run(failsim.run(scenario).as_strict()).counted)
    assert "'accept_warnings: [cluster-service-disabled]'" in line
    assert failsim.run(scenario | {"accept_warnings": ["cluster-service-disabled"]}).as_strict().passed is True


THRESHOLDS = {
    "machines": ({}, 10, 20),
    "another profile": ({"release": 2003}, 10, 20),
    "no machines": ({"groups": SERVICE["groups"]}, 5, 5),
    "earlier": ({"release": 2012}, 5, 5),
    "later": ({"release": 2019}, 20, 20),
    "stated timing": ({"timing": {"heartbeats_missed": 7}}, 7, 20),
    "stated properties": ({"properties": {"SameSubnetThreshold": 5, "CrossSubnetThreshold": 6}}, 5, 6),
    "another property": ({"properties": {"SameSubnetDelay": 500}}, 10, 20),
}


@pytest.mark.parametrize("name", THRESHOLDS)
def test_virtual_machines_relax_the_heartbeats_of_the_whole_cluster(name):
    changes, *expected = THRESHOLDS[name]
    whole = failsim.variants({"cluster": HYPER_V | changes})[0].under(Profile.WSFC)
    for plan in whole.cluster, with_timing(Part(whole, frozenset({"R"})).plan, node_boot=1):
        assert [effective_value(plan, f"{kind}SubnetThreshold") for kind in ("Same", "Cross")] == expected


@pytest.fixture
def run_in_suite(tmp_path):
    def run(test, rows):
        (tmp_path / "roles.csv").write_text(f"role,kind,item,value\n,nodes,voters,N1\n{rows}\n", encoding="utf-8")
        (tmp_path / "a.yaml").write_text(json.dumps(test | {"table": "roles.csv"}), encoding="utf-8")
        result = failsim.run(failsim.variants(tmp_path / "a.yaml")[0])
        return result.passed, [line.partition("result, ")[2] for line in list_lines(result.deciding)]

    return run


@pytest.mark.slow
def test_a_suite_gets_only_the_corrections_since_suites_exist(run_in_suite):
    test = make(HYPER_V, CRASH, {"max_downtime": "<limit>"}) | {"for_each": "role"}
    edit = "set 'heartbeats_missed: 5' under 'timing:'."
    assert run_in_suite(test, "R,test,a,9s") == (False, [edit])
    assert run_in_suite(test | {"cluster": HYPER_V | {"timing": {"heartbeats_missed": 5}}}, "R,test,a,9s") == (True, [])
    assert run_in_suite(test | {"cluster": SERVICE}, "R,test,a,20s") == (False, [])

    test["expect"]["quorum"] = "lost"
    assert run_in_suite(test, "R,test,a,9s\nR,fails,a,quorum") == (False, [edit])
    assert run_in_suite(test, "R,test,a,1min\nR,fails,a,quorum") == (False, [])


@pytest.mark.parametrize("name", ["SameSubnetThreshold", "CrossSubnetThreshold"])
def test_a_policy_below_the_new_default_needs_its_row(run_in_suite, name):
    def record(value):
        return {"cluster": HYPER_V | {"properties": {name: value}}, "for_each": "record", "problems": "<losses>"}

    row = f",policy,{name},5"
    assert run_in_suite(record(7), "") == (False, [])
    assert run_in_suite(record(7), row) == (True, [])
    assert run_in_suite(record(4), "") == run_in_suite(record(7), f",policy,{name},8") == (False, [])


@pytest.mark.slow
def test_an_edit_of_a_policy_keeps_the_records_of_a_suite_passing(run_in_suite):
    test = make(SUBNETS, CRASH, {"max_downtime": "<limit>"}) | {"for_each": "role"}
    row = ",policy,CrossSubnetThreshold,5"
    edit = f"set 'CrossSubnetThreshold: 5' under 'properties:', and add the row '{row}' to the suite's table."
    assert run_in_suite(test, "R,test,a,9s") == (False, [edit])

    edited = {"cluster": SUBNETS | {"properties": SUBNETS["properties"] | {"CrossSubnetThreshold": 5}}}
    assert run_in_suite(test | edited, f"R,test,a,9s\n{row}") == (True, [])
    assert run_in_suite(edited | {"for_each": "record", "problems": "<losses>"}, row) == (True, [])
