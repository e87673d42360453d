"""Cases in which one role affects another in a way that is easy to miss when the roles are searched apart."""

import json

import pytest

import failsim
from failsim.explore.check import check
from failsim.explore.checker.roles import search

DRAIN = {"do": "Suspend-ClusterNode N1 -Drain -Wait"}
DRAIN_N2 = "Suspend-ClusterNode N2 -Drain -Wait"
TWO_QUERIES = f"""$first = (Get-ClusterNode N1).State
Start-Sleep 30
$second = (Get-ClusterNode N1).State
if ($first -eq 'Up' -and $second -eq 'Up') {{ {DRAIN_N2} }}"""
THREE = ["N1", "N2", "N3"]


def role(name, owner, online="2s", offline="2s", preferred=(), **resource):
    resource["timing"] = {"resource_online": online, "resource_offline": offline}
    preferences = {"preferred_owners": list(preferred)} if preferred else {}
    return {name: {"owner": owner, "resources": {f"{name}App": resource}, **preferences}}


def make(groups, steps, expected, may=None, nodes=3, release="2012 R2", **cluster):
    cluster |= {"release": release, "nodes": [f"N{number + 1}" for number in range(nodes)], "groups": groups}
    document = {"cluster": cluster, "steps": steps, "expect": {"roles": {"A": expected}}}
    return document | ({"may": [may]} if may else {})


def limit(downtime):
    return {"max_downtime": downtime}


WITH_NAME = role("B", "N1")
WITH_NAME["B"]["resources"]["BName"] = {"type": "Network Name", "properties": {"Name": "APPNET"}}

CASES = {
    "a node stops after its role has left": make(
        role("A", "N1", "5s", possible_owners=THREE) | role("B", "N1", "3s", possible_owners=THREE),
        [{"fault": "reboot", "node": "N1"}, {"fault": "reboot", "node": "N3"}],
        limit("10s"),
    ),
    "a stop includes a save": make(
        role("A", "N1", checkpoints=[r"SOFTWARE\A"]) | role("B", "N1", checkpoints=[r"SOFTWARE\B"]),
        [DRAIN],
        limit("25s"),
        {"fault": "stop-service", "node": "N4"},
        nodes=4,
        release="2022",
        timing={"checkpoint_save": "10s"},
        engine={"saves_on_offline": True},
    )
    | {"registry": {"all": {r"HKLM\SOFTWARE\A": {"Port": 1}, r"HKLM\SOFTWARE\B": {"Port": 1}}}},
    "a role prefers one of several like nodes": make(
        role("A", "N1", "20s", preferred=["N1", "N4", "N5"]) | role("B", "N1"),
        [{"fault": "crash", "node": "N2"}],
        limit("1s"),
        {"fault": "crash", "node": "N1"},
        nodes=5,
    ),
    "a restart names another role": make(
        WITH_NAME | role("A", "N3"),
        [DRAIN, {"do": "Restart-Computer -ComputerName APPNET -Wait -Force", "on": "N1"}],
        limit("1s"),
    ),
    "a role waits for the node that it prefers": make(
        role("A", "N1", preferred=["N1", "N3"]) | role("B", "N2"),
        [DRAIN],
        limit("10s"),
        {"fault": "partition", "between": [["N1"], ["N3"]], "for": "15s"},
        release="2022",
    ),
    "a node waits for a role that moves again": make(
        role("C", "N1", "1s", "40s", ["N1", "N3"])
        | role("B", "N1", "1s", "35s", THREE)
        | role("A", "N1", "1s", "1s", ["N1", "N4"], possible_owners=["N1"]),
        [
            {"fault": "reboot", "node": "N1"},
            {"at": {"between": ["36.5s", "39s"]}, "do": "Suspend-ClusterNode N2 -Drain -Wait", "on": "N3"},
        ],
        limit("89.5s"),
        nodes=4,
        timing={"node_boot": "10s"},
    ),
    "a drain waits for a frozen role": make(
        role("B", "N1", preferred=THREE) | role("A", "N1", preferred=["N1", "N3"], possible_owners=["N1"]),
        [{"do": "Suspend-ClusterNode N1 -Drain -ForceDrain -Wait"}, {"do": "Resume-ClusterNode N1"}],
        limit("23s"),
        {"fault": "freeze", "node": "N2", "for": "18s"},
        release="2022",
        timing={"call_timeout": "1s"},
    ),
    "a script reacts to another role's failed move": make(
        role("B", "N1", preferred=["N1", "N3"]) | role("A", "N2"),
        [{"at": "5s", "on": "N4", "script": f"try {{ {DRAIN['do']} -ErrorAction Stop }} catch {{ {DRAIN_N2} }}"}],
        limit("1s"),
        {"fault": "crash", "node": "N3"},
        nodes=4,
        release="2022",
    ),
    "another role makes the second query late": make(
        role("B", "N1", "25s", checkpoints=[r"SOFTWARE\B"]) | role("A", "N2"),
        [{"at": "5s", "fault": "crash", "node": "N1", "for": "50s"}, {"at": "6s", "on": "N3", "script": TWO_QUERIES}],
        limit("1s"),
        release="2022",
        timing={"node_boot": "20s"},
    )
    | {"registry": {"all": {r"HKLM\SOFTWARE\B": {"Port": 80}}}},
    "a restore that takes no time comes before another role's start": make(
        role("A", "N1", needs={r"HKLM\SOFTWARE\B": {"Port": 80}}) | role("B", "N1", checkpoints=[r"SOFTWARE\B"]),
        [
            {"at": "1s", "on": "N1", "do": r"reg add HKLM\SOFTWARE\B /v Port /t REG_DWORD /d 81 /f"},
            DRAIN | {"at": "20s"},
        ],
        limit("10s"),
        nodes=2,
        timing={"checkpoint_restore": "0s"},
    )
    | {"registry": {"all": {r"HKLM\SOFTWARE\B": {"Port": 80}}}},
}


@pytest.mark.slow
@pytest.mark.parametrize("document", CASES.values(), ids=CASES)
def test_the_failure_is_found(document, monkeypatch):
    monkeypatch.setattr(search, "JOINT_BRANCHES", 0)
    assert check(failsim.loads(json.dumps(document))).passed is False


def test_a_step_can_come_between_two_independent_starts_in_either_order():
    script = """$all = Get-ClusterResource
    $first = $all | Where-Object Name -eq 'BApp'; $second = $all | Where-Object Name -eq 'CApp'
    if ($first.State -eq 'OnlinePending' -and $second.State -eq 'Online') { Stop-ClusterGroup A }"""
    steps = [DRAIN, {"at": {"between": ["1s", "9s"]}, "script": script, "on": "N2"}]
    document = make(role("B", "N1") | role("C", "N1") | role("A", "N2"), steps, {"online": True}, nodes=2)
    assert check(failsim.loads(json.dumps(document))).passed is False
