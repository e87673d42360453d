"""Nothing that affects failover in Windows is accepted and silently ignored."""

import json
import re

import pytest

import failsim
from tests.support.runs import run_once

POLICY = r"HKLM\SOFTWARE\Policies\Microsoft\Windows\System"


def scenario(cluster=(), group=(), resource=(), **more):
    groups = {"G": {"resources": {"App": dict(resource)}, **dict(group)}}
    section = {"release": 2022, "nodes": ["A", "B"], "groups": groups, **dict(cluster)}
    return failsim.loads(json.dumps({"scenario": "s", "cluster": section, "expect": {"quorum": "kept"}, **more}))


def step(**action):
    return {"steps": [{"at": "1s", "on": "A", **action}]}


def results(given):
    loaded = scenario(**given)
    return run_once(loaded), failsim.check(loaded), failsim.sweep(loaded, seeds=2, jobs=1)


@pytest.mark.sampled(one_in=3)
@pytest.mark.parametrize(
    ("given", "named"),
    [
        ({"cluster": {"properties": {"HangRecoveryAction": 0}}}, "HangRecoveryAction (0) of the cluster has no effect"),
        ({"group": {"properties": {"PlacementOptions": 1}}}, "PlacementOptions (1) of G has no effect"),
        ({"resource": {"properties": {"ProbePort": 300}}}, "ProbePort (300) of App has no effect"),
        ({"resource": {"parameters": {"VendorAutoFailover": "no"}}}, "VendorAutoFailover of App is not"),
        ({"resource": {"parameters": {"HealthCheckTimeout": 90000}}}, "HealthCheckTimeout of App is not"),
        ({"registry": {"B": {POLICY: {"AllowCustomSSPsAPs": 0}}}}, "the Cluster service on B from starting"),
        (step(do="cluster res App /priv diskrunchkdsk=4"), "diskrunchkdsk is not"),
        (
            step(script="Get-ClusterResource App | Set-ClusterParameter ('Probe' + 'Port') 59", shell="powershell"),
            "ProbePort is not",
        ),
    ],
)
def test_every_result_names_the_property(given, named):
    for result in results(given):
        assert result.passed
        assert named in json.dumps(result.to_json())
    if "steps" not in given:
        assert named in json.dumps(failsim.survive(scenario(**given))[0].to_json())


def test_defaults_descriptions_and_simulated_properties_are_not_named():
    properties = {"Description": "x", "RestartThreshold": 4, "HostRecordTTL": 1200}
    resource = {"properties": properties, "parameters": {"Release": 7}}
    for result in results({"resource": resource, **step(do="cluster res App /priv DiskRunChkDsk=0")}):
        assert not re.search("not simulated|has no effect", json.dumps(result.to_json()))


@pytest.mark.parametrize(
    ("value", "passed"),
    [
        (f"{POLICY} /v AllowCustomSSPsAPs /d 0", None),
        (f"{POLICY} /v AllowCustomSSPsAPs /d 1", True),
        (r"HKLM\System\CurrentControlSet\Services\clussvc /v start /d 1", None),
    ],
)
def test_keeping_the_cluster_service_from_starting_is_inconclusive(value, passed):
    assert {result.meets_expectations for result in results(step(do=f"reg add {value} /t REG_DWORD /f"))} == {passed}


@pytest.mark.parametrize(
    ("given", "problem"),
    [
        ({"steps": [{"at": "1s", "fault": "partition", "between": [["A"], []]}]}, "side of the partition is empty"),
        ({"expect": {"resources": {"App": {}}}}, "nothing is expected of 'App'"),
    ],
)
def test_empty_settings_are_rejected(given, problem):
    with pytest.raises(failsim.ScenarioError, match=problem):
        scenario(**given)
