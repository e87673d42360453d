"""A replica of an availability group that is a failover cluster instance (fact 274)."""

import json
import re

import pytest

import failsim
from failsim.playground.own_frames import add_equipment
from failsim.report.picture import tell
from tests.support.runs import run_once

MAIN, FAR = "SQL Server (MAIN)", "SQL Server (FAR)"
THREE = {"MAIN": {}, "FAR": {}, "N5": {}}
CRASH = {"at": "1s", "fault": "crash", "node": "N1"}
LOST_STORAGE = {"at": "1s", "fault": "unavailable", "storage": "Data 1"}


def instance(name, *nodes):
    entry = {"version": 2022, "instance": name, "network_name": f"SQL{name}", "owner": nodes[0]}
    return entry | {"possible_owners": list(nodes), "disks": [f"Data {nodes[0][1]}"]}


def build(*steps, replicas=None, main=("N1", "N2"), group=(), **sections):
    replicas = replicas or {"MAIN": {}, "FAR": {}}
    entries = [{"version": 2022, "availability_group": "AG", "listener": "LSN", "replicas": replicas, **dict(group)}]
    entries += [instance("MAIN", *main), instance("FAR", "N3", "N4")]
    cluster = {
        "release": 2022,
        "nodes": ["N1", "N2", "N3", "N4", "N5"],
        "quorum": "NodeMajority",
        "sql_server": entries,
        "roles": {MAIN: {"resources": {MAIN: {"timing": {"resource_online": "90s"}}}}},
    }
    return {"cluster": cluster, "steps": list(steps), "until": "20min", **sections}


def fail_over(server, at="10min", force=""):
    return {"at": at, "do": f"Invoke-DbaAgFailover -AvailabilityGroup AG -SqlInstance {server} {force} -Confirm:$false"}


def find_end(document):
    result = run_once(document)
    return result.resources["AG"]["node"] if result.availability.roles["AG"].online else None


def list_warnings(document):
    return [note.message for note in run_once(document).all_warnings]


@pytest.mark.parametrize(
    ("step", "node"),
    [
        (CRASH, "N2"),
        ({"at": "1s", "do": f"Move-ClusterGroup '{MAIN}'"}, "N2"),
        ({"at": "1s", "do": "Stop-ClusterNode N1"}, "N2"),
        ({"at": "1s", "fault": "fail", "resource": MAIN}, "N1"),
        ({"at": "1s", "fault": "fail", "resource": "AG"}, "N1"),
        ({"at": "1s", "fault": "hang", "resource": "AG"}, "N1"),
    ],
)
def test_the_group_follows_its_instance(step, node):
    result = run_once(build(step))
    (own,), (of_instance,) = (result.availability.roles[role].outages for role in ("AG", MAIN))
    assert (result.resources["AG"]["node"], own.end - own.start > 90_000_000) == (node, True)
    assert own.start <= of_instance.start <= of_instance.end <= own.end
    assert own.reason.endswith(f"waited for its instance, {MAIN}, to start on {node}")


def test_the_group_is_down_as_soon_as_its_instance_loses_its_disk():
    (outage,) = run_once(build(LOST_STORAGE)).availability.roles["AG"].outages
    assert (outage.start, outage.end) == (1_000_000, None)


def test_the_group_survives_a_crash_in_every_timing():
    assert failsim.check(build(CRASH, expect={"roles": {"AG": {"online": True, "node": "N2"}}})).passed


def test_a_secondary_instance_fails_over_without_downtime_and_can_then_take_the_group():
    crash = CRASH | {"node": "N3"}
    assert not run_once(build(crash)).availability.roles["AG"].outages
    assert find_end(build(crash, fail_over("SQLFAR\\FAR"))) == "N4"


@pytest.mark.parametrize(
    ("commit", "force", "end"),
    [("synchronous", "", "N3"), ("asynchronous", "", None), ("asynchronous", "-Force", "N3")],
)
def test_only_a_command_reaches_another_replica(commit, force, end):
    replicas = {"MAIN": {}, "FAR": {"commit": commit}}
    assert find_end(build(LOST_STORAGE, replicas=replicas)) is None
    assert find_end(build(LOST_STORAGE, fail_over("SQLFAR\\FAR", force=force), replicas=replicas)) == end


def test_the_group_follows_its_new_primary_and_not_its_old_one():
    later = fail_over("SQLFAR\\FAR", at="1s"), CRASH | {"at": "2min"}
    assert len(run_once(build(*later)).availability.roles["AG"].outages) == 1
    assert find_end(build(*later, CRASH | {"at": "5min", "node": "N3"})) == "N4"


def test_an_operator_waits_for_the_instance():
    operator = {"responds_in": "30s"}
    assert (find_end(build(CRASH, operator=operator)), find_end(build(LOST_STORAGE, operator=operator))) == ("N2", "N3")


def test_standalone_replicas_still_fail_over_between_themselves():
    automatic = {"failover": "automatic"}
    document = build(CRASH | {"node": "N5"}, replicas={"N5": automatic, "N2": automatic, "FAR": {}})
    assert find_end(document) == "N2"


def test_a_node_hosts_only_one_replica():
    replicas = {"MAIN": {}, "N2": {}}
    assert find_end(build(CRASH, replicas=replicas)) is None
    assert any(
        text.startswith("N2 can get two replicas of AG") for text in list_warnings(build(CRASH, replicas=replicas))
    )
    assert list_warnings(build(CRASH, replicas={"MAIN": {}, "N5": {}})) == []


@pytest.mark.parametrize("name", ["far", "SQLFAR", "sqlfar\\Far", "N4"])
def test_the_primary_can_be_named_in_any_way(name):
    assert find_end(build({"wait": "1s"}, group={"owner": name})) == "N3"


@pytest.mark.parametrize(
    ("keys", "error"),
    [
        ({"replicas": {"MAIN": {"failover": "automatic"}}}, "allows only manual failover"),
        ({"group": {"automatic_failover": True}}, "allows only manual failover"),
        ({"replicas": {"MAIM": {}}}, "unknown node or instance"),
        ({"replicas": {"MAIN": {}}, "group": {"owner": "FAR"}}, "is not a replica of this group"),
        ({"replicas": {"N1": {}}, "group": {"instance": "MAIN"}}, "both a clustered and a standalone instance"),
    ],
)
def test_an_impossible_replica_is_an_error(keys, error):
    with pytest.raises(failsim.ScenarioError, match=error):
        run_once(build(CRASH, **keys))


def test_naming_the_nodes_of_an_instance_gets_a_warning():
    replicas = {node: {} for node in ("N1", "N2", "N3", "N4", "N5")}
    assert any("standalone replica on every node" in text for text in list_warnings(build(CRASH, replicas=replicas)))


@pytest.mark.parametrize(
    ("step", "start"),
    [
        (LOST_STORAGE, "storage Data 1 was unavailable"),
        ({"at": "1s", "do": f"Move-ClusterGroup '{MAIN}'"}, "the role was moved by step 1,"),
        ({"at": "1s", "do": "Stop-Service 'MSSQL$MAIN' -Force"}, f"the process of {MAIN} was stopped by step 1,"),
        ({"at": "1s", "fault": "fail", "resource": MAIN}, f"the process of {MAIN} ended"),
        ({"at": "1s", "fault": "hang", "resource": MAIN}, f"{MAIN} hung"),
    ],
)
def test_the_group_has_the_cause_of_its_instance_and_not_a_later_command(step, start):
    (outage,) = run_once(build(step, {"at": "15min", "do": "Get-ClusterNode"})).availability.roles["AG"].outages
    assert outage.reason.startswith(start)


def test_an_instance_starts_on_its_first_possible_owner():
    document = build({"wait": "1s"}, group={"owner": "FAR"})
    del document["cluster"]["sql_server"][2]["owner"]
    assert find_end(document) == "N3"


def test_a_standalone_service_does_not_stop_a_clustered_primary():
    stop = {"do": "Stop-Service MSSQLSERVER -Force", "on": "N1"}
    assert not run_once(build(stop, replicas={"MAIN": {}, "N5": {}})).availability.roles["AG"].outages


def test_an_operator_resumes_only_running_replicas():
    operator = {"responds_in": "30s", "may_force": ["failover"]}
    document = build(LOST_STORAGE, replicas={"MAIN": {}, "FAR": {"commit": "asynchronous"}}, operator=operator)
    assert not any(getattr(event, "text", "").startswith("Resume") for event in run_once(document).history)


def test_only_a_node_that_can_host_a_replica_is_drawn_with_one():
    picture = add_equipment(tell(run_once(build(CRASH)))[-1].picture, failsim.loads(json.dumps(build(CRASH))).cluster)
    assert [each.node for each in picture.replicas] == ["N1", "N2", "N3", "N4"]


def run_script(text):
    """Return the verdict, and the nodes that the warnings name as lacking a change."""
    result = run_once(build({"script": text}, replicas=THREE, expect={"changes": "survive"}))
    return result.passed, [
        found[1] for note in result.all_warnings if (found := re.search("does not run on (.*), so", note.message))
    ]


@pytest.mark.parametrize(
    ("servers", "lacking"),
    [
        ("(Get-DbaAgReplica -SqlInstance LSN).Name", []),
        ("'SQLMAIN\\MAIN', 'SQLFAR\\FAR', 'N5'", []),
        ("(Get-DbaAvailabilityGroup -SqlInstance N5).PrimaryReplica", ["N3, N4, N5"]),
        ("'N5'", ["N1, N2, N3, N4"]),
    ],
)
def test_a_script_must_change_each_replica_once(servers, lacking):
    loop = f"foreach ($each in {servers}) {{{{ {{}} -SqlInstance $each }}}}".format
    assert run_script(loop("New-DbaLogin -Login 'CORP\\App'")) == (True, lacking)
    assert run_script(loop("Set-DbaStartupParameter -TraceFlag 3226 -Confirm:$false")) == (not lacking, [])


def test_statements_reach_a_clustered_replica():
    def alter(at, server, action):
        return {
            "at": at,
            "script": f'Invoke-Sqlcmd -ServerInstance {server} -Query "ALTER AVAILABILITY GROUP AG {action}"',
        }

    def modify(mode):
        return alter("1s", "LSN", f"MODIFY REPLICA ON 'SQLFAR\\FAR' WITH ({mode})")

    move = alter("5min", "SQLFAR\\FAR", "FAILOVER")
    assert find_end(build(move)) == "N3"
    assert find_end(build(modify("AVAILABILITY_MODE = ASYNCHRONOUS_COMMIT"), move)) == "N1"
    assert not run_once(build(modify("FAILOVER_MODE = AUTOMATIC"), expect={"changes": "survive"})).passed


def test_a_node_without_a_replica_is_not_blamed_on_the_possible_owners():
    (outage,) = run_once(build(CRASH, main=("N1",))).availability.roles["AG"].outages
    assert ("N2 runs no replica" in outage.reason, "possible owner of AG" in outage.reason) == (True, False)


def test_a_current_replica_stays_current_if_it_moves_while_the_primary_is_down():
    moved = CRASH | {"at": "3min", "node": "N3"}
    assert find_end(build(LOST_STORAGE, moved, fail_over("SQLFAR\\FAR"))) == "N4"


def test_a_failover_does_not_reach_the_standalone_replica_on_the_node_of_an_instance():
    assert find_end(build(CRASH, fail_over("SQLMAIN\\MAIN", force="-Force"), replicas={"MAIN": {}, "N2": {}})) is None


def test_a_lost_replica_does_not_block_another_group_of_its_instance():
    move = {"at": "5min", "do": "Invoke-DbaAgFailover -AvailabilityGroup B -SqlInstance SQLMAIN\\MAIN -Confirm:$false"}
    document = build(CRASH, move, replicas={"MAIN": {}, "N2": {}})
    other = {"version": 2022, "availability_group": "B", "replicas": {"FAR": {}, "MAIN": {}}, "owner": "FAR"}
    document["cluster"]["sql_server"].append(other)
    assert run_once(document).resources["B"]["node"] == "N2"


@pytest.mark.parametrize(("servers", "lacking"), [("'SQLX\\X'", []), ("'SQLX\\X', 'SQLFAR\\FAR'", ["N1, N2"])])
def test_an_instance_without_a_replica_does_not_stand_for_the_one_beside_it(servers, lacking):
    document = build({"script": f"foreach ($each in {servers}) {{ New-DbaLogin -Login 'CORP\\A' -SqlInstance $each }}"})
    document["cluster"]["sql_server"].append(instance("X", "N1", "N2") | {"disks": ["Other"]})
    assert re.findall("does not run on (.*), so", "\n".join(list_warnings(document))) == lacking
