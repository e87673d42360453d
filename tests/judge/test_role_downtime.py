"""A role is down while its node is frozen, and up again after a resource is replaced."""

import json

import pytest

import failsim
from tests.smoke.tables import app, cluster, scenario
from tests.support.runs import run_once

SECOND = 1_000_000


def run(steps, design):
    return run_once(failsim.loads(scenario(f"scenario: test\nsteps: {json.dumps(steps)}\nuntil: 20min", design)))


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["Virtual Machine", "Generic Service", "IP Address"])
@pytest.mark.parametrize("seconds", [5, 60, 600])
def test_a_role_is_down_until_its_node_resumes_or_it_fails_over(kind, seconds):
    freeze = {"fault": "freeze", "node": "A", "for": f"{seconds}s"}
    result = run([freeze], cluster("ABC", groups=app(Main={"type": kind})))
    moves = [event.at for event in result.history if getattr(event, "group", "") == "App" and hasattr(event, "owner")]
    role = result.availability.roles["App"]
    assert role.online
    assert role.downtime >= min([seconds * SECOND, *moves])


@pytest.mark.slow
@pytest.mark.parametrize("depends_on", [["North", "South"], [["North", "South"]]])
def test_a_new_resource_does_not_inherit_the_dependencies_of_a_deleted_one(depends_on):
    address = {"type": "IP Address"}
    groups = app(North=address, South=address, Listener={"type": "Network Name", "depends_on": depends_on})
    commands = [
        "Stop-ClusterGroup App",
        *(f"Remove-ClusterResource {name} -Force" for name in ("Listener", "North", "South")),
        "Add-ClusterResource Listener -ResourceType 'Distributed Network Name' -Group App",
        "Start-ClusterResource Listener",
    ]
    assert run([{"do": command} for command in commands], cluster(groups=groups)).availability.roles["App"].online
