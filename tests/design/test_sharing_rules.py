"""Boundary cases: the roles and failures that may share a search. Wrong sharing gives one the answer of another."""

import pytest

from failsim.design.parts import _depends_on_node_ids, _follows_node_list, can_be_proxy, split_design
from tests.design.small_designs import (
    KEY,
    MAJORITY,
    NT4,
    SHARE,
    SITES,
    TWO_DISKS,
    TWO_NETWORKS,
    TWO_ROLES,
    app,
    design,
    failure,
    on_san,
    replicas,
    role,
)

CHECKPOINT = {"checkpoints": [r"SOFTWARE\App"]}
NEEDS = {"needs": {KEY: {"Installed": 1}}}
APART = {"properties": {"AntiAffinityClassNames": "apart"}}
RIVALS = {"App": role() | APART, "Jobs": role("Queue") | APART}
FOUR_NODES = {"nodes": "ABCD", "sites": {"East": ["A", "B"], "West": ["C", "D"]}}
MIRRORED = {"nodes": "AB", "sites": SITES | {"North": ["witness"]}, "quorum": MAJORITY} | on_san(
    sites=["East", "North"], replication="synchronous"
)


def search_key(of, role_name, name):
    return split_design(of.scenario)[role_name].identify(failure(of, name))[0]


@pytest.mark.parametrize(
    ("groups", "settings", "is_together"),
    [
        (TWO_ROLES["groups"], {}, False),
        (TWO_ROLES["groups"], {"timing": {"global_update": "1ms"}}, True),
        ({"App": role(), "Cluster Group": role("Core")}, {}, True),
        (RIVALS, {}, False),
        (RIVALS, {"nodes": "ABC"}, True),
        (RIVALS, {"properties": {"ClusterEnforcedAntiAffinity": 1}}, True),
        (RIVALS, {"sites": SITES, "properties": {"PreferredSite": "West"}}, True),
        ({"App": role(), "Files": role("FS", type="Network Name", properties={"Name": "FS"})}, {}, True),
        ({"App": role(), "Jobs": role("Queue", **CHECKPOINT)}, {}, False),
        ({"App": role(**CHECKPOINT), "Jobs": role("Queue", **CHECKPOINT)}, {}, True),
        ({"App": role(**NEEDS), "Jobs": role("Queue", **CHECKPOINT)}, {}, True),
    ],
)
def test_role_is_searched_with_those_that_can_affect_it(groups, settings, is_together):
    part = split_design(design(groups=groups, **settings).scenario)["App"]
    assert set(part.plan.groups) == (set(groups) if is_together else {"App"})


@pytest.mark.parametrize(
    ("settings", "first", "second", "is_shared"),
    [
        ({}, "node B", "node C", True),
        ({}, "node A", "node B", False),
        ({}, "node A, then node B", "node A, then node C", True),
        ({}, "node A, then node B", "node A and node B", False),
        ({"groups": {"App": role() | {"owner": "B"}}}, "node A", "node C", True),
        ({"groups": {"App": role() | {"owner": "B"}}, "quorum": MAJORITY}, "node A", "node C", False),
        (
            {"groups": {"App": role() | {"preferred_owners": ["A"]}}},
            "node A, then node B",
            "node A, then node C",
            False,
        ),
        ({"groups": {"App": role() | {"preferred_owners": ["A", "B", "C"]}}}, "node B", "node C", False),
        ({"timing": {"global_update": "1ms"}}, "node A, then node B", "node A, then node C", False),
        ({"quorum": SHARE | {"without_vote": ["B"]}}, "node B", "node C", False),
        ({"quorum": SHARE | {"witness": r"\\B\Witness"}}, "node B", "node C", False),
        (app(possible_owners=["A", "B"]), "node B", "node C", False),
        (app(**NEEDS), "node B", "node C", False),
        ({"registry": {"B": {r"HKLM\SYSTEM\CurrentControlSet\Services\Web": {"Start": 4}}}}, "node B", "node C", False),
        (FOUR_NODES, "node B", "node C", False),
        (FOUR_NODES, "node C", "node D", True),
        (FOUR_NODES, "node A, then link East-West", "link East-West, then node A", False),
        ({"networks": TWO_NETWORKS}, "network LAN", "network WAN", False),
        (MIRRORED, "site North", "storage SAN in North", False),
        (TWO_DISKS, "resource Data", "resource Logs", False),
        (TWO_DISKS, "storage Data", "storage Logs", False),
        (TWO_DISKS, "resource Logs", "storage Logs", True),
    ],
)
def test_failures_that_share_a_search(settings, first, second, is_shared):
    of = design(**{"nodes": "ABC"} | settings)
    assert (search_key(of, "App", first) == search_key(of, "App", second)) is is_shared


@pytest.mark.parametrize(
    ("web", "queue", "is_shared"),
    [
        ({}, {}, True),
        ({}, {"properties": {"Description": "other"}}, True),
        ({}, {"properties": {"RestartThreshold": 0}}, False),
        ({}, CHECKPOINT, False),
        ({"possible_owners": ["A", "B"]}, {"possible_owners": ["B", "C"]}, True),
        ({"possible_owners": ["A", "B"]}, {"possible_owners": ["B", "A"]}, False),
    ],
)
def test_roles_on_neighboring_nodes_that_share_a_restart(web, queue, is_shared):
    of = design(nodes="ABC", groups={"App": role(**web), "Jobs": role("Queue", **queue) | {"owner": "B"}})
    assert (search_key(of, "App", "resource Web") == search_key(of, "Jobs", "resource Queue")) is is_shared


@pytest.mark.parametrize(
    ("settings", "by_id", "by_list"),
    [
        ({}, False, False),
        (NT4, True, False),
        ({"sites": SITES}, False, False),
        ({"nodes": "ABC", "sites": SITES | {"North": ["C"]}}, True, False),
        (app(possible_owners=["A"]), False, False),
        (app(state="Failed"), False, True),
        (app(properties={"PendingTimeout": 20_001}), False, False),
        (app(properties={"PendingTimeout": 20_000}), False, True),
        ({"sites": SITES} | on_san(sites=["East"]), False, True),
        (replicas(), False, True),
    ],
)
def test_when_the_order_of_nodes_matters(settings, by_id, by_list):
    plan = design(timing={"resource_online": "20s"}, **settings).scenario.cluster
    assert (_depends_on_node_ids(plan), _follows_node_list(plan)) == (by_id, by_list)


@pytest.mark.parametrize(("settings", "web", "seconds"), [({}, {}, 0), ({}, CHECKPOINT, 1), (NT4, CHECKPOINT, 3)])
def test_role_waits_for_the_checkpoints_of_others_only_if_it_has_one(settings, web, seconds):
    """From Server 2008 on, going offline saves nothing (fact 178)."""
    groups = {"App": role(**web), "Jobs": role("Queue", checkpoints=[r"SOFTWARE\Jobs"])}
    registry = {"all": {KEY: {}, r"HKLM\SOFTWARE\Jobs": {}}}
    of = design(
        groups=groups, registry=registry, timing={"checkpoint_restore": "1s", "checkpoint_save": "2s"}, **settings
    )
    assert split_design(of.scenario)["App"].queue_time == seconds * 1_000_000


@pytest.mark.parametrize(
    ("settings", "is_allowed"),
    [
        ({}, True),
        (app(**NEEDS), False),
        ({"timing": {"global_update": "1ms"}}, False),
        ({"groups": {"App": role() | {"preferred_owners": ["B", "A"]}}}, False),
    ],
)
def test_any_dependence_on_the_nodes_rules_out_a_proxy(settings, is_allowed):
    assert can_be_proxy(design(**settings).scenario) is is_allowed
