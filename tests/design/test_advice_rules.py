"""Boundary cases: the changes that a review tries, keeps and recommends."""

import pytest
from msgspec.structs import replace

from failsim.design.candidates import list_candidates
from failsim.design.components import list_hints
from failsim.design.conclusion import conclude
from failsim.design.suggestions import Effects, Suggestion, suggest
from failsim.design.table import build_table
from failsim.judge.outages import Obstacle, ObstacleKind
from tests.design.small_designs import (
    CHANCE,
    DISK_ONLY,
    LAN,
    MAJORITY,
    NO,
    NT4,
    SHARE,
    SITES,
    TWO_DISKS,
    TWO_NETWORKS,
    UNKNOWN,
    WITNESS_APART,
    WITNESS_IN_EAST,
    app,
    design,
    on_san,
    replicas,
    role,
    searched,
    stated,
    yes,
)

NO_VOTE = {"quorum": SHARE | {"without_vote": ["B"]}}
REMOTE_REPLICA = replicas(replicas={"B": {"commit": "asynchronous"}})
PAIR = "node A and node B"


@pytest.mark.parametrize(
    ("settings", "changes"),
    [
        ({}, []),
        (NT4, []),
        ({"quorum": MAJORITY}, ["Add a cloud witness"]),
        ({"quorum": MAJORITY, "sites": SITES, "release": "2012 R2"}, ["Add a file share witness in a separate site"]),
        ({"quorum": DISK_ONLY}, ["Use node majority with a cloud witness"]),
        ({"sites": WITNESS_IN_EAST}, ["Use a cloud witness"]),
        ({"quorum": SHARE | {"witness": r"\\A\Witness"}}, ["Use a cloud witness"]),
        ({"sites": SITES} | on_san(sites=["East"], holds=["Data", "witness"]), ["Use a cloud witness"]),
        ({"sites": SITES} | REMOTE_REPLICA, ["Remove the vote of B (NodeWeight 0)"]),
        ({"sites": SITES} | replicas(automatic_failover=True), []),
        ({"sites": SITES} | on_san(sites=["East"], pool=True), []),
        ({"sites": WITNESS_APART}, []),
        ({"quorum": SHARE | {"dynamic": False}}, ["Turn on dynamic quorum"]),
        (NO_VOTE, ["Give a vote to B (NodeWeight 1, only if in the primary site)"]),
        (NO_VOTE | {"sites": SITES}, []),
        (NO_VOTE | {"sites": {"East": ["A", "B"]}, "groups": {}}, ["Give a vote to B (NodeWeight 1)"]),
        (NO_VOTE | replicas(automatic_failover=True), ["Give a vote to B (NodeWeight 1, only if in the primary site)"]),
        (NO_VOTE | replicas(automatic_failover=False), []),
        ({"sites": WITNESS_APART} | on_san(sites=["East"]), ["Replicate SAN synchronously to the other site"]),
        ({"sites": SITES} | on_san(sites=["East", "West"], replication="synchronous"), []),
    ],
)
def test_candidates(settings, changes):
    assert [change for change, _ in list_candidates(design(**settings))] == changes


@pytest.mark.parametrize(
    ("before", "after", "expected"),
    [
        ({}, {}, []),
        ({"node A": NO}, {"node A": NO}, []),
        ({"node A": NO, "node B": UNKNOWN}, {}, []),
        ({"node A": NO}, {"node B": UNKNOWN}, []),
        ({"node A": NO}, {"node A": CHANCE}, ["better for node A."]),
        ({"node A": NO}, {"node B": yes(60)}, []),
        ({"node A": NO}, {"node B": NO}, []),
        ({"node A": NO}, {PAIR: NO}, [f"better for node A. Pairs: 0 better, 1 worse. Trade-off: worse for '{PAIR}'."]),
        ({PAIR: NO}, {}, ["no change. Pairs: 1 better, 0 worse."]),
        ({"node A": NO}, {"node A and witness": NO}, ["better for node A."]),
        (
            {"node A": CHANCE},
            {"node A and witness": NO},
            ["better for node A. A new pair, such as 'node A and witness', can still be fatal."],
        ),
    ],
)
def test_effects_of_a_suggestion(before, after, expected):
    old, new = stated(before, others=yes(), quorum=MAJORITY), stated(after, others=yes())
    found = list(suggest(old, lambda changed: replace(new, design=changed)))
    assert [each.describe().partition(" Without internet")[0] for each in found] == [
        f"Add a cloud witness. Single failures: {text}" for text in expected
    ]
    assert all(list(each.cluster) == ["quorum"] for each in found)


@pytest.mark.parametrize(
    ("answers", "single", "pairs", "best"),
    [
        ({}, [], [], None),
        ({}, [], [PAIR], "Fix"),
        ({"witness": NO}, [], [PAIR], None),
        ({"witness": NO}, ["witness"], [], "Fix"),
    ],
)
def test_best_change_must_address_a_single_point_of_failure(answers, single, pairs, best):
    suggestion = Suggestion("Fix", {}, [], [], [], Effects(single, [], []), Effects(pairs, [], []))
    found = stated(answers)
    conclusion = conclude(found, [suggestion])
    assert conclusion.change == best
    assert (conclusion.text.get("Best change") == suggestion.describe()) is bool(best)
    assert ("Other changes" in build_table([found], [suggestion], full=False).sections) is not bool(best)


def blocked(kind, resource):
    return {"node A": replace(NO, obstacles=(Obstacle("B", kind, resource),))}


@pytest.mark.parametrize(
    ("settings", "answers", "advice"),
    [
        ({}, {"node A": NO}, None),
        (
            {},
            blocked(ObstacleKind.NOT_POSSIBLE_OWNER, "Web"),
            "Prepare another node to run Web, and add it as a possible owner",
        ),
        (replicas(), blocked(ObstacleKind.NOT_POSSIBLE_OWNER, "App"), None),
        (
            replicas(),
            blocked(ObstacleKind.MANUAL_FAILOVER, "App"),
            "Set the primary and a synchronous-commit secondary to automatic failover",
        ),
        (
            {"networks": LAN},
            {"network LAN": NO},
            "Make network LAN redundant, with teamed adapters on separate switches",
        ),
        (
            {"networks": TWO_NETWORKS} | on_san(networks=["LAN"]),
            {"network LAN": NO},
            "Connect storage SAN over a second network, with multipath I/O, and list both in its 'networks'",
        ),
        ({"sites": {"East": ["A", "B"]}}, {"site East": NO}, None),
    ],
)
def test_advice_that_is_not_simulated(settings, answers, advice):
    assert conclude(stated(answers, **settings)).text.get("Best change") == (advice and f"{advice} (not simulated).")


@pytest.mark.parametrize(
    ("settings", "failure", "advice"),
    [
        (app(timing={"resource_online": "5min"}), "node A", "Raise the PendingTimeout of Web"),
        (app(properties={"RestartAction": 0}), "resource Web", "Set the RestartAction of Web to 2"),
        ({"groups": {"App": role() | {"properties": {"Priority": 0}}}}, "node A", "Raise the Priority of App"),
        ({"groups": {"App": role() | {"properties": {"FailoverThreshold": 0}}}}, "start of Web on A", "FailoverThr"),
        (app(properties={"RestartAction": 1}), "start of Web on A", "Set the RestartAction of Web to 2"),
        ({"nodes": "ABC", "sites": {"East": ["A", "B"], "West": ["C"]}}, "site East", "at most half of the node votes"),
        (REMOTE_REPLICA, "node A", "Use synchronous commit"),
        ({"sites": SITES} | on_san(sites=["East"]), "site East", "Replicate SAN to another site"),
        ({"sites": SITES} | replicas(), "site East", "is down; then fail over to a synchronized replica"),
        ({"sites": SITES} | REMOTE_REPLICA, "site East", "site is down; then force the availability group"),
        ({"sites": SITES} | NO_VOTE | replicas(), "site East", "cluster is down; then force the availability group"),
    ],
)
def test_advice_names_what_helps(settings, failure, advice):
    assert advice in conclude(searched(failure, **settings)).text["Best change"]


@pytest.mark.parametrize("storage", [{"pool": True}, {"sites": ["East", "West"], "replication": "synchronous"}])
def test_storage_with_copies_is_not_told_to_get_one(storage):
    assert "Make storage" not in conclude(stated({}, others=NO, sites=SITES, **on_san(**storage))).text["Best change"]


@pytest.mark.parametrize(
    ("settings", "fatal", "edit"),
    [
        (on_san(), ["storage SAN"], "'redundant: true' to its entry."),
        ({"networks": LAN}, ["network LAN"], "'redundant: true' to its entry."),
        (TWO_DISKS, ["storage Logs"], "'Logs: {holds: [Logs], redundant: true}' to 'cluster: storage:'."),
        (
            {"networks": TWO_NETWORKS},
            ["network LAN", "network WAN"],
            "'redundant: true' to its entry. Repeat this for the others; --redundant also takes wildcards.",
        ),
    ],
)
def test_hint_to_accept_a_risk(settings, fatal, edit):
    kind, name = fatal[0].split()
    (hint,) = list_hints(stated(dict.fromkeys(fatal, NO), others=yes(), **settings))
    assert hint == f'If {kind} {name} is redundant, accept the risk with --redundant "{name}", or add {edit}'
