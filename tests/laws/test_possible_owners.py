"""A role has one set of possible owners (fact 70), however its limit is stated and whichever part of failsim asks.

Limiting any one of its resources, or all of them, in the file or by a command, gives the same answers.
"""

import json

import pytest

import failsim
from failsim.design.targets import find_targets
from failsim.judge.outages.obstacles import ClusterSnapshot
from failsim.scenario.cases import list_possible_owners
from failsim.scenario.loading.node_references import list_other_owners
from failsim.scenario.suite.records import _name_limiting
from tests.judge.two_nodes import KEY, SERVICES, at, case, crash, describe_fates, edit, procedure, run
from tests.support.runs import run_once

NODES = "ABC"
SERVICE_KEY = rf"{SERVICES}\App"
RESOURCES = {
    "Disk": {"type": "Physical Disk"},
    "Address": {"type": "IP Address"},
    "Name": {"type": "Network Name", "depends_on": ["Address"]},
    "App": {"type": "Generic Service", "depends_on": ["Name"], "parameters": {"ServiceName": "App"}},
    "Agent": {"type": "Generic Service", "depends_on": ["App"]},
}
LIMITED = pytest.mark.parametrize("limited", [*([name] for name in RESOURCES), list(RESOURCES)], ids="+".join)
OWNERS = pytest.mark.parametrize("owners", ["A", "AB", "AC"])
WAYS = pytest.mark.parametrize("way", ["file", "cmdlet", "cluster.exe"])


def limit(limited, owners, way="file"):
    """Return the steps and the settings that limit these resources to these nodes."""
    resources, steps = dict(RESOURCES), []
    for name in limited:
        if way == "file":
            resources[name] = resources[name] | {"possible_owners": list(owners)}
        elif way == "cmdlet":
            steps.append(f"Set-ClusterOwnerNode -Resource {name} -Owners {','.join(owners)}")
        else:
            steps += [f"cluster res {name} /removeowner:{node}" for node in NODES if node not in owners]
    return steps, {"nodes": NODES, "app": resources.pop("App"), "beside": resources}


def load_plan(**settings):
    return failsim.api.as_scenario(case(**settings)).cluster


def describe_local_fates(verdict):
    return {str(write.fate) for write in verdict.writes if "Services" in str(write.key)}


@pytest.mark.sampled(one_in=5)
@LIMITED
@OWNERS
@WAYS
def test_a_value_without_a_checkpoint_is_needed_on_exactly_the_possible_owners(limited, owners, way):
    steps, settings = limit(limited, owners, way)
    for edited, fate in (owners, "kept"), (NODES.replace(owners[-1], ""), "unprotected"):
        edits = (edit(node, key=SERVICE_KEY) for node in edited)
        assert describe_local_fates(run(case(*steps, *edits, **settings))) == {fate}


@pytest.mark.sampled(one_in=5)
@LIMITED
@OWNERS
@WAYS
def test_a_failover_and_its_explanation_use_the_possible_owners(limited, owners, way):
    steps, settings = limit(limited, owners, way)
    result = run_once(case(*steps, at(60, crash("A")), **settings))
    snapshot = ClusterSnapshot(result.history)
    assert [node for node in "BC" if not any(snapshot.find_obstacles("G", node))] == list(owners[1:])
    assert (result.outages["G"][-1].end is None) is (owners == "A")


@pytest.mark.sampled(one_in=5)
@LIMITED
@OWNERS
def test_a_script_passes_if_it_changes_every_possible_owner(limited, owners):
    text = "\n".join(rf"reg add \\{node}\{SERVICE_KEY} /v Port /d 81 /f" for node in owners)
    assert run_once(failsim.runbook("a.cmd", case(**limit(limited, owners)[1]), text=text)).passed is True


@LIMITED
@OWNERS
def test_scripts_suites_and_design_reviews_use_the_possible_owners(limited, owners):
    plan = load_plan(**limit(limited, owners)[1])
    assert list_possible_owners(plan, "G") == list(owners)
    assert list_other_owners(plan, "G") == list(find_targets(plan, "G")) == list(owners[1:])


@LIMITED
@WAYS
def test_an_old_copy_of_a_checkpoint_matters_only_on_the_possible_owners(limited, way):
    steps, settings = limit(limited, "AB", way)
    for outdated, passed in ("B", False), ("C", True):
        registry = {outdated: {KEY: {"Port": 70}}}
        removal = r"cluster res App /removecheckpoints:SOFTWARE\App"
        assert run_once(procedure(*steps, removal, registry=registry, **settings)).passed is passed


def collect(folder, rows, differing):
    """Return the nodes that an audit reports, if the service's key is different on this node."""
    for node in NODES:
        (folder / node).mkdir(exist_ok=True)
        key = SERVICE_KEY.replace("HKLM", "HKEY_LOCAL_MACHINE")
        text = f'REGEDIT4\n\n[{key}]\n"Port"=dword:0000005{int(node == differing)}\n'
        (folder / node / "service.reg").write_text(text, encoding="utf-8")
    common = {"OwnerGroup": "G", "State": "Online"}
    manifest = {
        "format": 1,
        "nodes": [{"Name": node, "State": "Up"} for node in NODES],
        "groups": [{"Name": "G", "OwnerNode": "A"}],
        "resources": [
            common | {"Name": name, "Type": "Generic Service", "Parameters": {"ServiceName": name}} | row
            for name, row in rows.items()
        ],
    }
    (folder / "cluster.json").write_text(json.dumps(manifest), encoding="utf-8")
    return [finding.node for finding in failsim.audit(folder).findings]


@pytest.mark.sampled(one_in=5)
@LIMITED
@pytest.mark.parametrize("owners", ["AB", "ab"])
def test_an_audit_compares_the_possible_owners(tmp_path, limited, owners):
    rows = {name: {"PossibleOwners": list(owners)} if name in limited else {} for name in RESOURCES}
    assert (collect(tmp_path, rows, "B"), collect(tmp_path, rows, "C")) == (["B"], [])


# --- where a list is not the whole answer ---------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("expression", "far", "found"),
    [("[Near] or [Far]", "B", []), ("[Near] or [Far]", "C", ["C"]), (None, "", ["C"]), ("[Near] and [App]", "", [])],
    ids=["no address on C", "the other address on C", "expression not collected", "a cycle"],
)
def test_an_audit_needs_only_one_of_two_addresses(tmp_path, expression, far, found):
    rows = {
        "App": {"DependencyExpression": expression},
        "Near": {"DependencyExpression": "", "PossibleOwners": ["A"]},
        "Far": {"DependencyExpression": "", "PossibleOwners": list(far), "State": "Offline"},
    }
    assert collect(tmp_path, rows, "C") == found


TWO_ADDRESSES = {"nodes": NODES, "app": {"depends_on": [["Near", "Far"]]}}


def address(owners, **settings):
    return {"type": "IP Address", "possible_owners": list(owners), **settings}


def test_a_role_needs_only_one_of_two_addresses():
    settings = TWO_ADDRESSES | {"beside": {"Near": address("A"), "Far": address("B")}}
    assert describe_fates(run(case(edit("A", key=SERVICE_KEY), **settings))) == "unprotected"
    assert describe_fates(run(case(*(edit(node, key=SERVICE_KEY) for node in "AB"), **settings))) == "kept, kept"
    assert _name_limiting(load_plan(**settings), "G", list(NODES)) == " (limited by the possible owners of Near, Far)"


@pytest.mark.parametrize(
    "settings",
    [
        {
            "beside": {"Near": {"type": "IP Address"}, "Far": address("B", state="Offline")},
            "sites": {"East": ["A"], "West": ["B", "C"]},
        },
        {
            "app": {"depends_on": [["Near", "Far", "Tunnel"]]},
            "beside": {"Near": address("A"), "Far": address("B"), "Tunnel": {"depends_on": ["Near"]}},
        },
    ],
    ids=["an address of another subnet", "an alternative that needs another"],
)
def test_the_reason_for_an_outage_knows_every_limit(settings):
    result = run_once(case(at(60, crash("B")), at(120, crash("A")), **TWO_ADDRESSES | settings))
    limit = "outside the subnet of Near and is " if "sites" in settings else ""
    assert f"C is {limit}not a possible owner of" in result.outages["G"][-1].reason


@pytest.mark.parametrize(("auxiliary", "fate"), [(True, "unprotected"), (False, "kept")])
def test_a_node_that_has_the_role_as_a_last_resort_counts_if_it_serves_clients(auxiliary, fate):
    beside = {"Agent": {"possible_owners": ["A"], "auxiliary": auxiliary}}
    assert describe_fates(run(case(edit("A", key=SERVICE_KEY), at(60, crash("A")), beside=beside))) == fate


GROUP = {"type": "SQL Server Availability Group", "parameters": {"InstanceName": "MSSQLSERVER"}}


def test_the_list_of_an_availability_group_does_not_limit_a_service_in_its_role():
    """A manual failover takes the service to B."""
    beside = {"Sales": GROUP | {"possible_owners": ["A"]}}
    assert describe_fates(run(case(edit("A", key=SERVICE_KEY), beside=beside))) == "unprotected"


def test_a_listener_limits_the_replicas_that_can_take_the_role():
    plan = load_plan(nodes=NODES, beside={"Sales": GROUP, "Listener": address("AC")})
    assert list_other_owners(plan, "G") == list(find_targets(plan, "G")) == ["C"]
