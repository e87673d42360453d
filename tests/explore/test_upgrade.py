"""A test that fails only because the model was corrected says so, with an edit that keeps its earlier result."""

import pytest

import failsim
from failsim.judge.upgrade_notes import UPGRADE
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
KILL = {"fault": "fail", "resource": "R"}
STALL = {"fault": "hang", "resource": "R", "for": "100s"}

# The cluster, the step, the expectation, the printed edit, and the scenario's keys after that edit.
CORRECTED = {
    "heartbeats": (
        SERVICE, {"fault": "crash", "node": "N1"}, {"max_downtime": "20s"},
        "'heartbeats_missed: 10' under 'timing:'", {"cluster": SERVICE | {"timing": {"heartbeats_missed": 10}}},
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
    (line,) = list_lines(summarize_run(result).shown)
    assert result.passed is False
    assert edit in line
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
    (line,) = list_lines(summarize_run(failsim.run(scenario).as_strict()).shown)
    assert "'accept_warnings: [cluster-service-disabled]'" in line
    assert failsim.run(scenario | {"accept_warnings": ["cluster-service-disabled"]}).as_strict().passed is True
