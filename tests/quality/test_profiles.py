"""Generation profiles: every setting has a source and takes effect as listed."""

from __future__ import annotations

import re

import pytest

import failsim
from failsim.cluster import database
from failsim.cluster.generation import Generation, Number
from failsim.cluster.plan import under
from failsim.cluster.profile import COUNTS, GENERATIONS, TIMERS, Profile, timing
from failsim.cluster.properties import failover_threshold
from failsim.cluster.votes import Model
from failsim.declarations.settings import stored_default
from failsim.report.console.profile import show_differences, show_profile
from failsim.report.console.terminal import console
from tests.library import NAMES, scenario

ALL = pytest.mark.parametrize("generation", GENERATIONS.values(), ids=lambda each: each.name)


def numbers(generation: Generation) -> dict[str, Number]:
    tables = (generation.timers, generation.counts, generation.resource, generation.group, generation.quorum)
    return {name: number for table in tables for name, number in table.items()}


@ALL
def test_every_number_has_a_source(generation: Generation) -> None:
    sourced = re.compile(r"facts? \d+|KB \d{6}|MSDN \w+|SDK98 \w+|blog \S+|not documented")
    for name, number in numbers(generation).items():
        sources = [(number.source, number.assumed), *((each.source, each.assumed) for each in number.since)]
        for source, assumed in sources:
            assert sourced.search(source), f"{name} of {generation.name} is nobody's: {source!r}"
            assert assumed or "not documented" not in source, f"{name} rests on our word alone"


@ALL
def test_releases_are_named_in_order(generation: Generation) -> None:
    order = list(generation.releases)
    assert generation.release in order
    for name, number in numbers(generation).items():
        at = [order.index(each.release) for each in number.since]
        assert at == sorted(set(at)), f"{name} changes in {[each.release for each in number.since]}"
        assert 0 not in at or number.assumed, f"{name} is another in the first release"


def test_generations_define_the_same_properties() -> None:
    nt4, wsfc = (GENERATIONS[profile] for profile in Profile)
    assert list(nt4.resource) == list(wsfc.resource)
    assert list(nt4.group) == list(wsfc.group)
    assert list(nt4.quorum) == list(wsfc.quorum)
    assert {*nt4.resource} <= {*database.COMMON}
    assert {*nt4.group} <= {*database.GROUP_COMMON}
    assert {*TIMERS, *COUNTS} == {*wsfc.timers, *wsfc.counts} >= {*nt4.timers, *nt4.counts}


@pytest.mark.parametrize(
    ("profile", "release", "missed"),
    [("nt4", "2003", 6), ("wsfc", "2008 R2", 5), ("wsfc", "2012 R2", 5), ("wsfc", "2016", 10)],
)
def test_missed_heartbeat_threshold_per_release(profile: str, release: str, missed: int) -> None:
    """facts 74, 75."""
    assert timing(Profile(profile), release).counts["heartbeats_missed"] == missed


def test_a_restart_is_delayed_from_2012_on() -> None:
    """MSDN resources-restartdelay (fact 66)."""
    for release, delay in (("2008 R2", 0), ("2012", 500), ("2016", 500)):
        plan = failsim.loads(f"scenario: s\ncluster: {{profile: wsfc, release: '{release}', nodes: [NODE1]}}\n").cluster
        assert stored_default(plan, "RestartDelay") == delay


def test_a_group_fails_over_to_every_other_node_once() -> None:
    """From 2008 on the threshold is the number of nodes minus one, before it ten (fact 67)."""
    plan = failsim.loads("scenario: s\ncluster: {nodes: [A, B, C], groups: {G: {}}}\n").cluster
    assert failover_threshold(plan, "G") == 10
    assert failover_threshold(under(plan, Profile.WSFC), "G") == 2


def test_explicit_settings_survive_a_change_of_generation() -> None:
    plan = failsim.loads(
        "scenario: s\ncluster:\n  nodes: [A, B]\n  timing: {heartbeat: 2s}\n  defaults: {FailoverThreshold: 4}\n"
        "  groups: {G: {}}\n"
    ).cluster
    other = under(plan, Profile.WSFC)
    assert (other.timing["heartbeat"], other.timing["arbitration_wait"]) == (2_000_000, 7_000_000)
    assert stored_default(other, "FailoverThreshold") == 4
    assert under(other, Profile.NT4) == plan


def test_even_node_count_gets_a_witness_by_default() -> None:
    """The recommended quorum (markou.me 2016-04, the table); `nt4` has only its quorum disk."""
    for nodes, model in (("[A]", "NodeMajority"), ("[A, B]", "NodeAndDiskMajority"), ("[A, B, C]", "NodeMajority")):
        plan = failsim.loads(f"scenario: s\ncluster: {{nodes: {nodes}}}\n").cluster
        assert plan.quorum.model is Model.DISK_ONLY
        assert under(plan, Profile.WSFC).quorum.model == model


def test_dynamic_quorum_came_with_2012_and_its_witness_with_2012_r2() -> None:
    """MSDN clusters-dynamicquorum, witnessdynamicweight."""
    found = {}
    for release in GENERATIONS[Profile.WSFC].releases:
        text = f"scenario: s\ncluster: {{profile: wsfc, release: '{release}', nodes: [A, B]}}\n"
        quorum = failsim.loads(text).cluster.quorum
        found[release] = (quorum.dynamic, quorum.dynamic_witness)
    older = {"2008": (False, False), "2008 R2": (False, False), "2012": (True, False)}
    assert found == {**dict.fromkeys(found, (True, True)), **older}


@pytest.mark.parametrize("name", NAMES)
def test_every_library_scenario_converts_to_the_other_generation(name: str) -> None:
    for profile in Profile:
        assert scenario(name).under(profile).cluster.profile is profile


@ALL
def test_the_listing_shows_every_number(generation: Generation, capsys: pytest.CaptureFixture[str]) -> None:
    show_profile(generation.name, None, console(width=100))
    text = capsys.readouterr().out
    for name in numbers(generation):
        assert f" {name}: " in text
    show_differences(console(width=100))
    assert "FailoverThreshold" in capsys.readouterr().out


@ALL
def test_the_listing_shows_units_and_meanings(generation: Generation, capsys: pytest.CaptureFixture[str]) -> None:
    for release in generation.releases:
        show_profile(generation.name, release, console(width=100))
        text = capsys.readouterr().out
        assert not re.search("0xFFFFFFFF|4294967295", text)
        for line in ("PendingTimeout: 180000 ms (3min)", "FailoverPeriod: 6 hours", "FailbackWindowEnd: not set"):
            assert line in text
