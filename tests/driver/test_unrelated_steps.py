"""The result of a command or of an operator's failover is correct whatever other steps overlap or follow it."""

import random

import pytest

from failsim.history import events
from tests.smoke.tables import CLOUD_WITNESS, SERVICE, app, cluster, sql_cluster
from tests.support.runs import run_once

KEY = r"HKLM\SOFTWARE\App"
SURVIVE = {"changes": "survive"}
EDIT = {"do": f"reg add {KEY} /v Port /t REG_DWORD /d 81 /f", "on": "A"}


@pytest.mark.slow
@pytest.mark.parametrize("command", ["cluster group G /online", "cluster res X /online", "Start-ClusterGroup G"])
@pytest.mark.parametrize("after", [[], [{"wait": "1s"}], [{"at": "1h", "do": "Get-ClusterNode"}]])
def test_a_failed_start_fails_a_procedure_whatever_follows_it(command, after):
    broken = {"owner": "A", "resources": {"X": {"state": "Offline", "properties": {"RestartAction": 0}}}}
    steps = [{"fault": "unavailable", "resource": "X"}, EDIT, {"do": command}, *after]
    result = run_once(cluster(groups=app(Svc=SERVICE) | {"G": broken}) | {"steps": steps, "expect": SURVIVE})
    assert result.passed is False
    assert "ERROR_RESOURCE_FAILED" in result.reasons[0]


@pytest.mark.slow
def test_two_deletions_of_the_same_values_may_overlap():
    delete = {"at": "1s", "do": f"reg delete {KEY} /va /f", "on": "A"}
    result = run_once(cluster(timing={"registry_write": "10ms"}) | {"steps": [delete, delete]})
    deleted = {event.value for event in result.history if isinstance(event, events.Write)}
    assert deleted == {"Port", "Workers"}


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(6))
def test_the_operator_fails_over_to_a_replica_that_is_not_leaving(seed):
    draw = random.Random(seed)
    leaving, staying = draw.sample("BC", 2)
    slow = {"Slow": {"owner": leaving, "resources": {"S": {"timing": {"resource_offline": "2min"}}}}}
    replicas = {"availability_group": "App", "automatic_failover": False}
    stop = {"at": f"{draw.randint(200, 290)}s", "do": f"Stop-ClusterNode {leaving}"}
    scenario = {"operator": {"responds_in": "5min"}, "steps": [{"fault": "crash", "node": "A"}, stop], "until": "20min"}
    result = run_once(sql_cluster("ABC", replicas, groups=slow, quorum=CLOUD_WITNESS) | scenario)
    assert (result.resources["App"]["node"], result.resources["App"]["state"]) == (staying, "Online")
