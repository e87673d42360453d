"""A hang that a restart of the resource does not end, and the assumption that one does."""

import pytest

import failsim
from tests.support.runs import run_once

HANG = {"at": "1min", "fault": "hang", "resource": "Web"}
REBOOT = {"at": "30min", "fault": "reboot", "node": "A"}
CLUSTER = {"release": 2016, "nodes": ["A", "B"], "quorum": {"model": "CloudWitness"}, "timing": {"node_boot": "1min"}}


def service(*steps, expect, **settings):
    groups = {"Shop": {"resources": {"Web": {"detects_hang": True, **settings}}}}
    return {"cluster": CLUSTER | {"groups": groups}, "steps": list(steps), "expect": {"roles": {"Shop": expect}}}


@pytest.mark.quick(one_in=3)
@pytest.mark.parametrize("command", [failsim.run, failsim.check])
@pytest.mark.parametrize(
    ("limit", "settings", "passed", "keys"),
    [
        ("2min", {}, None, ["restart_ends_hang"]),
        ("2min", {"restart_ends_hang": True}, True, []),
        ("2min", {"restart_ends_hang": False}, False, []),
        ("1h", {}, True, []),
    ],
)
def test_a_pass_that_needs_the_restart_to_end_the_hang_says_so(command, limit, settings, passed, keys):
    result = command(service(HANG, expect={"max_downtime": limit}, **settings))
    assert (result.passed, [note.key for note in result.deciding]) == (passed, keys)


@pytest.mark.parametrize(
    ("steps", "is_online"),
    [
        ([HANG], False),
        ([HANG | {"for": "30min"}], True),
        ([HANG, REBOOT], True),
        ([HANG, REBOOT | {"node": "B"}], False),
    ],
)
def test_a_lasting_hang_ends_with_its_time_or_with_a_reboot_of_its_node(steps, is_online):
    scenario = service(*steps, expect={"online": True}, restart_ends_hang=False, possible_owners=["A"])
    assert run_once(scenario | {"until": "3h"}).passed is is_online


@pytest.mark.parametrize(
    ("ends", "hang", "later", "is_online"),
    [(True, {}, [], True), (False, {}, [], False), (False, {"for": "20min"}, [], True), (False, {}, [REBOOT], True)],
)
def test_a_restart_of_sql_server_does_not_end_a_lasting_hang(ends, hang, later, is_online):
    sql = {"version": 2019, "availability_group": "Web"}
    cluster = CLUSTER | {"sql_server": sql, "groups": {"Web": {"resources": {"Web": {"restart_ends_hang": ends}}}}}
    steps = [HANG | hang, {"at": "65s", "on": "A", "do": "Restart-Service MSSQLSERVER -Force"}, *later]
    scenario = {"cluster": cluster, "steps": steps, "until": "3h", "expect": {"roles": {"Web": {"online": True}}}}
    assert run_once(scenario).passed is is_online


@pytest.mark.parametrize("ends", [True, False])
def test_a_group_that_has_failed_in_a_hang_waits_for_its_retry(ends):
    sql = {"version": 2019, "availability_group": "Web", "automatic_failover": False}
    cluster = CLUSTER | {"sql_server": sql, "groups": {"Web": {"resources": {"Web": {"restart_ends_hang": ends}}}}}
    result = run_once({"cluster": cluster, "steps": [HANG | {"for": "30min"}], "until": "3h"})
    assert result.availability.roles["Web"].downtime == 3_797_000_000
