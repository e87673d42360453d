"""The result of a command does not depend on things that the command has nothing to do with."""

import random

import pytest

import failsim
from failsim.history import events
from tests.smoke.tables import CLOUD_WITNESS, SERVICE, Script, app, cluster, reg_file, sql_cluster

KEY = r"HKLM\SOFTWARE\App"
SUBKEY = KEY + r"\Sub"
SURVIVE = {"changes": "survive"}
EDIT = {"do": f"reg add {KEY} /v Port /t REG_DWORD /d 81 /f", "on": "A"}


@pytest.fixture(autouse=True)
def _in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize("command", ["cluster group G /online", "cluster res X /online", "Start-ClusterGroup G"])
@pytest.mark.parametrize("after", [[], [{"wait": "1s"}], [{"at": "1h", "do": "Get-ClusterNode"}]])
def test_a_failed_start_fails_a_procedure_whatever_follows_it(command, after):
    broken = {"owner": "A", "resources": {"X": {"state": "Offline", "properties": {"RestartAction": 0}}}}
    steps = [{"fault": "unavailable", "resource": "X"}, EDIT, {"do": command}, *after]
    result = failsim.run(cluster(groups=app(Svc=SERVICE) | {"G": broken}) | {"steps": steps, "expect": SURVIVE})
    assert result.passed is False
    assert "ERROR_RESOURCE_FAILED" in result.reasons[0]


DELETIONS = {
    "value": ("reg import old.reg", (r"[HKEY_LOCAL_MACHINE\SOFTWARE\App\Sub]", '"Old"=-')),
    "key": ("reg import old.reg", (r"[-HKEY_LOCAL_MACHINE\SOFTWARE\App\Sub]",)),
    "all values": (f"reg delete {SUBKEY} /va /f", ()),
    "new key": (r"New-Item HKLM:\SOFTWARE\App\Sub -Force", ()),
}


@pytest.mark.parametrize(("command", "lines"), DELETIONS.values(), ids=DELETIONS.keys())
@pytest.mark.parametrize("on_passive", [{SUBKEY: {"Old": 1}}, {SUBKEY: {}}, {}], ids=["current", "no value", "no key"])
@pytest.mark.parametrize("node", "AB")
def test_a_deletion_passes_only_on_the_owner_however_stale_the_passive_node_is(command, lines, on_passive, node):
    registry = {"all": {KEY: {"Port": 80}}, "A": {SUBKEY: {"Old": 1}}, "B": on_passive}
    files = {"old.reg": reg_file(*lines)}
    result = Script(command, None, "", cluster=cluster(registry=registry), files=files, on=node).run()
    assert result.passed is (node == "A"), result.reasons


def test_two_deletions_of_the_same_values_may_overlap():
    delete = {"at": "1s", "do": f"reg delete {KEY} /va /f", "on": "A"}
    result = failsim.run(cluster(timing={"registry_write": "10ms"}) | {"steps": [delete, delete]})
    deleted = {event.value for event in result.history if isinstance(event, events.Write)}
    assert deleted == {"Port", "Workers"}


@pytest.mark.parametrize("seed", range(6))
def test_the_operator_fails_over_to_a_replica_that_is_not_leaving(seed):
    draw = random.Random(seed)
    leaving, staying = draw.sample("BC", 2)
    slow = {"Slow": {"owner": leaving, "resources": {"S": {"timing": {"resource_offline": "2min"}}}}}
    replicas = {"availability_group": "App", "automatic_failover": False}
    stop = {"at": f"{draw.randint(200, 290)}s", "do": f"Stop-ClusterNode {leaving}"}
    scenario = {"operator": {"responds_in": "5min"}, "steps": [{"fault": "crash", "node": "A"}, stop], "until": "20min"}
    result = failsim.run(sql_cluster("ABC", replicas, groups=slow, quorum=CLOUD_WITNESS) | scenario)
    assert (result.resources["App"]["node"], result.resources["App"]["state"]) == (staying, "Online")


@pytest.mark.parametrize(
    ("nodes", "block", "passed"),
    [
        ("A, B", "Suspend-ClusterNode $env:COMPUTERNAME -Drain -Wait; Resume-ClusterNode $env:COMPUTERNAME", None),
        ("B, A", "Suspend-ClusterNode $env:COMPUTERNAME -Drain -Wait; Resume-ClusterNode $env:COMPUTERNAME", None),
        ("B, C", "Suspend-ClusterNode $env:COMPUTERNAME -Drain -Wait; Resume-ClusterNode $env:COMPUTERNAME", True),
        ("A, B", "Move-ClusterGroup App", None),
    ],
)
def test_copies_of_a_block_race_if_they_move_a_role_away(nodes, block, passed):
    result = Script(f"<edit>; icm {nodes} {{ {block} }}", None, "", cluster=cluster("ABC")).run()
    assert result.passed is passed, result.reasons
