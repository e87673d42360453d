"""The picture of a cluster agrees with the verdict, and a story opens on what went wrong."""

import pytest

import failsim
from failsim.report.picture import find_opening, picture_at, tell
from tests.library import NAMES, variants
from tests.support.runs import run_once

CLUSTER = r"""
cluster:
  release: 2022
  sites: {East: [E1, E2, witness], West: [W1]}
  quorum: {model: NodeAndFileShareMajority, witness: '\\FILES\Witness'}
  networks: {Public: {role: mixed}, Private: {role: internal}}
  groups:
    Orders: {owner: W1, resources: {Service: {checkpoints: ['SOFTWARE\Orders']}}}
    Reports: {owner: E1, resources: {Renderer: {}}}
registry:
  all: {HKLM\SOFTWARE\Orders: {Port: 80, Host: old}}
"""
EDIT = r"{{at: {}, on: {}, do: 'Set-ItemProperty HKLM:\SOFTWARE\Orders {}', as: {}}}"


def run(*steps, expect="{}"):
    return run_once(failsim.loads(f"scenario: Test{CLUSTER}steps: [{', '.join(steps)}]\nexpect: {expect}"))


def opening_picture(result):
    return picture_at(result, find_opening(result).position)


@pytest.mark.sampled(first=25)
@pytest.mark.parametrize("name", NAMES)
def test_role_is_drawn_as_its_outages_say(name):
    for scenario in variants(name):
        result = run_once(scenario)
        scenes = tell(result)
        assert all(scene.sentence for scene in scenes)
        for at, picture in {scene.at: scene.picture for scene in scenes}.items():  # the last of each instant
            for role in picture.roles:
                availability = result.availability.roles[role.name]
                outages = [each for each in availability.outages if each.start <= at < (each.end or at + 1)]
                assert role.state != ("online" if outages else "down"), (at, role)


@pytest.mark.parametrize(
    ("fault", "state", "label", "is_cut_off"),
    [
        ("crash, node: W1", "off", "no power", False),
        ("freeze, node: W1", "frozen", "frozen", False),
        ("stop-service, node: W1", "waiting", "Cluster service stopped", False),
        ("partition, between: [[East], [West]]", "up", "up", True),
    ],
)
def test_cut_off_node_differs_from_a_dead_one(fault, state, label, is_cut_off):
    result = run(f"{{at: 10s, fault: {fault}, for: 5min}}")
    *east, west = next(scene for scene in tell(result) if scene.at == 10_000_000).picture.nodes
    assert (west.state, west.label, west.is_cut_off) == (state, label, is_cut_off)
    assert [(node.site, node.state, node.is_cut_off) for node in east] == [("East", "up", False)] * 2
    assert [(node.state, node.is_cut_off) for node in tell(result)[-1].picture.nodes] == [("up", False)] * 3


def test_lost_site_takes_its_witness_and_the_quorum():
    result = run("{at: 10s, fault: crash, site: East}", expect="{quorum: kept}")
    picture = opening_picture(result)
    assert find_opening(result).what == "quorum is lost, but should be kept."
    assert (picture.parts[0].site, picture.parts[0].problem) == ("East", "offline")
    assert [node.label for node in picture.nodes] == ["no power", "no power", "no quorum"]
    assert not picture.votes.has_quorum


def test_unavailable_network_is_shown_where_it_is_lost():
    everywhere = tell(run("{at: 10s, fault: unavailable, network: Private}"))[-1].picture
    assert [part.name for part in everywhere.parts if part.problem] == ["Private"]
    on_one = tell(run("{at: 10s, fault: unavailable, network: Private, node: E2}"))[-1].picture
    assert [node.problems for node in on_one.nodes] == [(), ("Private is unavailable",), ()]
    assert not any(part.problem or node.is_cut_off for part in on_one.parts for node in on_one.nodes)


@pytest.mark.parametrize(
    ("label", "name", "now", "lost"), [("port", "Port", "80", "1"), ("host", "Host", '"old"', '"new"')]
)
def test_story_opens_on_the_edit_that_fails(label, name, now, lost):
    edits = EDIT.format("20s", "W1", "Port 1", "port"), EDIT.format("21s", "W1", "Host new", "host")
    steps = "{at: 1s, do: Stop-ClusterGroup Orders}", *edits, "{at: 30s, do: Start-ClusterGroup Orders}"
    picture = opening_picture(run(*steps, expect=f"{{writes: {{{label}: kept}}}}"))
    copy = picture.nodes[2].registry
    assert (picture.value_name, copy.value, copy.lost, picture.store.copy.value) == (name, now, lost, now)
    assert (picture.transfer.kind, picture.transfer.node) == ("revert", "W1")


def test_restore_of_a_newer_value_is_no_loss():
    moves = "{at: 20s, do: Move-ClusterGroup Orders -Node E1}", "{at: 60s, do: Move-ClusterGroup Orders -Node W1}"
    scenes = tell(
        run(EDIT.format("10s", "W1", "Port 1", "a"), moves[0], EDIT.format("40s", "E1", "Port 2", "b"), moves[1])
    )
    assert "revert" not in [scene.kind for scene in scenes]
    assert [node.registry.value for node in scenes[-1].picture.nodes] == ["2", "80", "2"]


def test_story_opens_on_the_outage_that_fails_not_on_an_earlier_one():
    steps = "{at: 1s, do: Move-ClusterGroup Reports -Node E2}", "{at: 60s, fault: crash, node: W1}"
    result = run(*steps, expect="{roles: {Orders: {max_downtime: 5s}, Reports: {max_downtime: 1min}}}")
    opening = find_opening(result)
    assert (opening.is_failure, result.history[opening.position].at) == (True, 60_000_000)
    assert opening.what == "Orders is down for 22 s, but its limit is 5 s."
    assert opening.why.startswith("W1 crashed at 60 s")


def test_outage_is_not_blamed_for_a_wrong_owner():
    result = run("{at: 1s, do: Move-ClusterGroup Reports -Node E2}", expect="{roles: {Reports: {owner: E1}}}")
    assert result.passed is False
    assert find_opening(result).what == "Reports is on E2, but should be on E1."
    assert [role.node for role in opening_picture(result).roles if role.is_subject] == ["E2"]


def test_outage_that_never_ends_is_not_hidden_by_an_earlier_one():
    result = run("{at: 1s, do: Move-ClusterGroup Reports -Node E2}", "{at: 60s, fault: crash, site: East}")
    opening = find_opening(result)
    assert opening.what == "Reports is down from 60 s on."
    assert opening.why.endswith("Orders, Reports are down at the end.")


@pytest.mark.parametrize("expected", ["max_failovers: 0", "owner: W1"])
def test_failover_is_blamed_on_its_crash_not_on_a_later_stop(expected):
    steps = "{at: 10s, fault: crash, node: W1}", "{at: 5min, do: Stop-ClusterGroup Orders}"
    assert find_opening(run(*steps, expect=f"{{roles: {{Orders: {{{expected}}}}}}}")).why.startswith("W1 crashed")


@pytest.mark.parametrize(("option", "witnesses"), [("-NoWitness", []), (r"-FileShareWitness \\NEW\W", [r"\\NEW\W"])])
def test_picture_follows_a_change_of_the_witness(option, witnesses):
    *_, changed, end = tell(run(f"{{at: 1s, do: 'Set-ClusterQuorum {option}'}}"))
    assert [part.detail for part in end.picture.parts if part.kind == "witness"] == witnesses
    assert (changed.sentence.split()[0], end.picture.value_name) == ("'Set-ClusterQuorum", "")


def test_removed_role_is_no_longer_drawn():
    removals = (
        "Stop-ClusterGroup Reports",
        "Remove-ClusterResource Renderer -Force",
        "Remove-ClusterGroup Reports -Force",
    )
    steps = (f"{{at: {5 * number}s, do: {command}}}" for number, command in enumerate(removals, 1))
    scenes = tell(run(*steps, "{at: 20s, fault: crash, node: W1}"))
    assert [role.name for role in scenes[-1].picture.roles] == ["Orders"]
    assert any("Remove-ClusterGroup" in scene.sentence for scene in scenes)


def test_save_is_told_with_the_value_that_was_saved():
    saves = [scene for scene in tell(run_once(variants("merged-edit")[0])) if scene.kind == "save"]
    assert saves
    assert all(f"= {scene.picture.store.copy.value} " in scene.sentence for scene in saves)
