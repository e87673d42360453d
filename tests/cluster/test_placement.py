"""Sites, anti-affinity, priority and the cloud witness. Each rule has a run with it, and one without."""

import pytest
from msgspec.structs import replace

import failsim
from failsim.cluster.reconfiguration import SetClusterProperties
from failsim.explore.checker.slicing_plan import plan_slice
from failsim.history import events
from failsim.registry import Value
from failsim.syntax.yaml_document import ScenarioError
from tests.explore.both_searches import differing
from tests.support.runs import check_expectations, run_once

SITES = {"North": ["N1", "N2"], "South": ["S1", "S2"]}
CLOUD = {"model": "CloudWitness", "witness": "contosovotes"}
NO_WITNESS = {"model": "NodeMajority"}
FRONT = {"AntiAffinityClassNames": ["Front"]}
ENFORCED = {"ClusterEnforcedAntiAffinity": 1}
SPLIT = {"at": "10s", "fault": "partition", "between": ["North", "South"]}


def role(owner, preferred=(), **properties):
    return {"owner": owner, "preferred_owners": list(preferred), "properties": properties}


def crash(node):
    return {"at": "10s", "fault": "crash", "node": node}


def scenario(roles, *steps, **cluster):
    groups = {name: {**each, "resources": {f"{name} App": {}}} for name, each in roles.items()}
    layout = {} if "nodes" in cluster else {"sites": SITES, "quorum": CLOUD}
    return {"cluster": {"release": 2022, **layout, "groups": groups, **cluster}, "steps": list(steps), "until": "5min"}


def hosts(roles, *steps, **cluster):
    """Return the node on which each role is online at the end, or None."""
    found = {name: each["owner"] for name, each in roles.items()}
    for each in run_once(scenario(roles, *steps, **cluster)).history:
        if isinstance(each, events.ResourceState):
            found[each.resource.removesuffix(" App")] = each.node if each.state == "Online" else None
    return list(found.values())


def removed_at(*steps, **cluster):
    """Return the second in which the membership first changes, or None."""
    history = run_once(scenario({"A": role("S1")}, *steps, **cluster)).history
    return next((each.at // 1_000_000 for each in history if isinstance(each, events.View) and each.at), None)


def test_a_cloud_witness_lets_half_of_the_nodes_continue():
    lose_south = {"at": "10s", "fault": "crash", "site": "South"}
    assert hosts({"A": role("S1")}, lose_south) == ["N1"]
    assert hosts({"A": role("S1")}, lose_south, quorum=NO_WITNESS) == [None]
    assert hosts(
        {"A": role("S1")}, {"at": "9s", "fault": "share-offline"}, lose_south, properties={"PreferredSite": "South"}
    ) == [None]
    command = {"at": "1s", "on": "N1", "do": "Set-ClusterQuorum -CloudWitness -AccountName votes -AccessKey x"}
    assert hosts({"A": role("S1")}, command, lose_south, quorum=NO_WITNESS) == ["N1"]


@pytest.mark.parametrize(
    ("cluster", "seconds"),
    [
        ({}, 20),
        ({"release": 2016}, 20),
        ({"site_aware": False}, 20),
        ({"site_aware": False, "release": 2016}, 20),
        ({"properties": {"CrossSiteThreshold": 4}}, 4),
        ({"properties": {"CrossSiteDelay": 2000}}, 40),
        ({"properties": {"SameSubnetThreshold": 30, "SameSubnetDelay": 500}}, 20),
        ({"site_aware": False, "properties": {"CrossSubnetThreshold": 30}}, 30),
        ({"release": "2012 R2", "quorum": {}}, 5),
    ],
)
def test_heartbeats_between_sites_have_their_own_threshold(cluster, seconds):
    assert removed_at({"at": "10.1s", "fault": "crash", "site": "South"}, **cluster) == 10 + seconds


def test_a_neighbor_notices_a_crash_at_the_usual_threshold():
    step = crash("S1") | {"at": "10.1s"}
    assert removed_at(step) == 30
    assert removed_at(step, release=2016) == 20
    assert removed_at(step, properties={"SameSubnetThreshold": 15}) == 25


@pytest.mark.parametrize(
    ("stated", "cluster", "host"),
    [
        (role("S2"), {}, "S1"),
        (role("S2"), {"site_aware": False}, "N1"),
        (role("S2"), {"release": "2012 R2", "quorum": {}}, "N1"),
        (role("S2"), {"properties": {"PreferredSite": "North"}}, "S1"),
        (role("S2", PreferredSite="north"), {}, "N1"),
        (role("S2", ["S2", "N2"]), {}, "N2"),
        (role("S2", ["S2"]), {}, "S1"),
    ],
)
def test_the_site_that_takes_a_role(stated, cluster, host):
    assert hosts({"A": stated}, crash("S2"), **cluster) == [host]
    drain = {"at": "10s", "on": "N1", "do": "Suspend-ClusterNode S2 -Drain"}
    assert hosts({"A": stated}, drain, **cluster) == [host]


@pytest.mark.parametrize(("site", "host"), [("North", "N1"), ("South", "S1")])
def test_the_preferred_site_wins_an_even_split(site, host):
    assert hosts({"A": role("S1")}, SPLIT, quorum=NO_WITNESS, properties={"PreferredSite": site}) == [host]


def test_a_cold_start_uses_the_preferred_site():
    outage = crash(["N1", "N2", "S1", "S2"]) | {"for": "10s"}
    assert hosts({"A": role("N1")}, outage, quorum=NO_WITNESS) == ["N1"]
    assert hosts({"A": role("N1")}, outage, quorum=NO_WITNESS, properties={"PreferredSite": "South"}) == ["S1"]


def test_a_cold_start_without_the_old_owner_uses_the_preferred_site():
    steps = crash(["N1", "N2", "S1", "S2"]), {"at": "20s", "fault": "boot", "node": ["N2", "S1", "S2"]}
    assert hosts({"A": role("N1")}, *steps) == ["N2"]
    assert hosts({"A": role("N1")}, *steps, properties={"PreferredSite": "South"}) == ["S1"]


def test_no_auto_start_is_an_outage_when_a_forced_node_takes_the_role():
    isolate = {"at": "10s", "fault": "partition", "between": [["N1", "N2", "S1"], ["S2"]]}
    force = {"at": "60s", "on": "S2", "do": "Start-ClusterNode -ForceQuorum"}
    assert not run_once(scenario({"A": role("N1", Priority=0)}, isolate, force)).availability.roles["A"].online


def test_the_reason_names_no_auto_start_after_a_manual_start():
    start = {"at": "60s", "do": "Start-ClusterGroup A"}
    [outage] = run_once(scenario({"A": role("N2", Priority=0)}, crash("N2"), start)).availability.roles["A"].outages
    assert outage.end is not None
    assert "No Auto Start" in outage.reason


def test_anti_affinity_avoids_a_node_while_there_is_another():
    apart = {"A": role("X", **FRONT), "B": role("Y", **FRONT)}
    assert hosts(apart | {"B": role("Y")}, crash("X"), nodes=list("XYZ")) == ["Y", "Y"]
    assert hosts(apart, crash("X"), nodes=list("XYZ")) == ["Z", "Y"]
    assert hosts(apart, crash("X"), nodes=list("XY")) == ["Y", "Y"]
    assert hosts(apart, crash("X"), nodes=list("XY"), properties=ENFORCED) == [None, "Y"]


def test_a_role_that_anti_affinity_keeps_offline_starts_when_a_node_returns():
    roles = {"A": role("X", **FRONT), "B": role("X", **FRONT)}
    assert hosts(roles, crash("X") | {"for": "1min"}, nodes=list("XY"), properties=ENFORCED) == ["Y", "X"]


def test_anti_affinity_counts_before_the_site():
    assert hosts({"A": role("S1", **FRONT), "B": role("S2", **FRONT)}, crash("S1")) == ["N1", "S2"]


def test_the_higher_priority_gets_the_last_node():
    roles = {"A": role("X", **FRONT), "B": role("X", **FRONT)}
    assert hosts(roles, crash("X"), nodes=list("XY"), properties=ENFORCED) == ["Y", None]
    roles["B"] = role("X", Priority=3000, **FRONT)
    assert hosts(roles, crash("X"), nodes=list("XY"), properties=ENFORCED) == [None, "Y"]


@pytest.mark.slow
def test_priority_decides_in_every_order():
    roles = {"A": role("X", **FRONT), "B": role("X", Priority=3000, **FRONT)}
    expect = {"expect": {"resources": {"B App": {"state": "Online", "node": "Y"}}}}
    assert check_expectations(scenario(roles, crash("X"), nodes=list("XY"), properties=ENFORCED) | expect).passed
    roles["B"] = role("X", **FRONT)
    assert (
        check_expectations(scenario(roles, crash("X"), nodes=list("XY"), properties=ENFORCED) | expect).passed is False
    )


def test_either_rival_can_get_the_only_node_of_a_cold_start():
    roles = {"A": role("X", **FRONT), "B": role("Y", **FRONT)}
    steps = crash(["X", "Y"]), {"at": "20s", "fault": "boot", "node": "Y"}
    stated = scenario(roles, *steps, nodes=list("XY"), properties=ENFORCED, quorum={"model": "NodeAndDiskMajority"})
    runs = (run_once(stated, choices={"placed-first/1": first}) for first in (0, 1))
    assert [[name for name in roles if run.availability.roles[name].online] for run in runs] == [["A"], ["B"]]


def test_no_auto_start_needs_a_command_after_a_failure():
    manual = {"A": role("S1", Priority=0)}
    assert hosts(manual, crash("S1")) == [None]
    assert hosts(manual, crash("S1"), {"at": "1min", "on": "N1", "do": "Move-ClusterGroup A -Node N1"}) == [None]
    assert hosts(manual, crash("S1"), {"at": "1min", "on": "N1", "do": "Start-ClusterGroup A"}) == ["S2"]
    assert hosts(manual, {"at": "1min", "on": "N1", "do": "Move-ClusterGroup A -Node N1"}) == ["N1"]
    assert hosts(manual, crash("S1"), release="2008 R2", quorum={}) == ["S2"]


def test_no_auto_start_is_an_outage():
    expect = {"expect": {"roles": {"A": {"max_downtime": "1min"}}}}
    assert run_once(scenario({"A": role("S1", Priority=0)}, crash("S1")) | expect).passed is False
    assert run_once(scenario({"A": role("S1", Priority=1000)}, crash("S1")) | expect).passed


@pytest.mark.parametrize(
    ("cluster", "message"),
    [
        ({"release": "2012 R2"}, "a cloud witness needs Server 2016"),
        ({"properties": {"PreferredSite": "Nort"}}, "unknown site"),
        ({"properties": {"PreferredSite": ["North"]}}, "must be one name"),
        ({"properties": {"SameSubnetDelay": 0}}, "at least 1"),
        ({"properties": {"SameSubnetDelay": 500}, "timing": {"heartbeat": "1s"}}, "conflicts with 'heartbeat'"),
        ({"sites": {site: [f"{site}{number}" for number in range(33)] for site in "AB"}}, "at most 64"),
    ],
)
def test_invalid_settings(cluster, message):
    with pytest.raises(ScenarioError, match=message):
        run_once(scenario({}, **cluster))


def test_a_property_of_a_later_release_has_a_warning():
    stated = scenario({"A": role("S1", Priority=0)}, release="2008 R2", quorum={})
    assert "'properties.Priority' is ignored before release 2012" in str(failsim.api.as_scenario(stated).notes)


@pytest.mark.parametrize(("name", "value", "seconds"), [("SameSubnetThreshold", 30, 30), ("SameSubnetDelay", 500, 10)])
def test_heartbeats_follow_a_change_at_run_time(name, value, seconds):
    command = {"at": "1s", "on": "X", "do": "(Get-Cluster).DynamicQuorum = 1"}
    loaded = failsim.api.as_scenario(scenario({}, command, crash("Z") | {"at": "10.1s"}, nodes=list("XYZ")))
    first, second = loaded.steps
    [parsed] = first.act.commands
    request = replace(parsed.request, change=SetClusterProperties(((name, Value.dword(value)),)))
    first = replace(first, act=replace(first.act, commands=(replace(parsed, request=request),)))
    history = run_once(replace(loaded, steps=(first, second))).history
    assert [each.at // 1_000_000 for each in history if isinstance(each, events.View) and each.at] == [10 + seconds]


@pytest.mark.slow
@pytest.mark.parametrize("properties", [{"PreferredSite": "South"}, ENFORCED])
def test_reductions_do_not_change_the_result(properties):
    roles = {"A": role("S1", **FRONT), "B": role("S2", **FRONT), "C": role("S1", Priority=0)}
    expect = {"expect": {"resources": {"A App": {"state": "Online", "node": "N1"}}}}
    stated = scenario(roles, crash("S1"), quorum=NO_WITNESS, properties=properties) | expect
    assert differing(failsim.api.as_scenario(stated)) is None


def test_slicing_keeps_anti_affined_roles():
    roles = {"A": role("S1", **FRONT), "B": role("S2", **FRONT), "C": role("S1"), "D": role("S1")}
    assert plan_slice(failsim.api.as_scenario(scenario(roles, crash("S1"))), None, roles).removed == {"C", "D"}


def test_an_outage_names_the_setting_that_kept_the_role_offline():
    roles = {"A": role("X", Priority=0), "B": role("X", **FRONT), "C": role("Y", **FRONT)}
    outages = run_once(scenario(roles, crash("X"), nodes=list("XY"), properties=ENFORCED)).outages
    assert "its Priority is 0" in outages["A"][0].reason
    assert "ClusterEnforcedAntiAffinity is 1" in outages["B"][0].reason
