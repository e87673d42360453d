"""The bars of outages: their data, and how a page draws them."""

import pytest

import failsim
from failsim.report.colors import PHASE_COLORS
from failsim.report.outage_bars import list_outage_bars
from failsim.report.page import page
from failsim.report.page.document import read_asset
from failsim.report.page.failed_line import quote_failed_line
from failsim.report.timeline import timeline
from tests.library import NAMES, verdict_of
from tests.report.page.axe import assert_accessible
from tests.support.runs import run_once

CRASH = "{at: 10s, fault: crash, node: N1}"
BLACKOUT = CRASH, "{at: 10s, fault: crash, node: N2}", "{at: 10s, fault: crash, node: N3}"


def write_scenario(*steps, roles=2):
    groups = (f"R{n}: {{preferred_owners: [N1], resources: {{S{n}: {{type: Generic Service}}}}}}" for n in range(roles))
    return f"""\
scenario: Outages
cluster: {{release: 2022, nodes: [N1, N2, N3], groups: {{{", ".join(groups)}}}}}
steps: [{", ".join(steps)}]
expect:
  roles:
    R1:
      max_downtime: 11s
"""


def run(*steps, roles=2):
    return run_once(failsim.loads(write_scenario(*steps, roles=roles)))


@pytest.mark.long
@pytest.mark.slow
def test_the_segments_add_up_to_the_downtime():
    for name in NAMES:
        verdict = verdict_of(name)
        bars = list_outage_bars(verdict)
        drawn = {role: sum(each.end - each.start for each in bar.segments) for bar in bars for role in bar.roles}
        assert drawn == {role: each.downtime for role, each in verdict.availability.roles.items() if each.outages}, name


def test_the_failed_role_is_first_and_equal_roles_share_a_bar():
    failed, others = list_outage_bars(run(CRASH, roles=3))
    assert (failed.roles, failed.has_failed, failed.limits) == (("R1",), True, ((11_000_000, "limit 11 s"),))
    assert (others.roles, others.has_failed) == (("R0", "R2"), False)
    assert failed.totals == (("detecting", "20 s"), ("starting", "1 s"))


@pytest.mark.parametrize(("booted", "phases"), [((), ["stays down"]), (("N1", "N2", "N3"), ["waiting", "starting"])])
def test_nothing_is_detected_while_all_nodes_are_down(booted, phases):
    bar, _ = list_outage_bars(run(*BLACKOUT, *(f"{{at: 5min, fault: boot, node: {node}}}" for node in booted)))
    assert [segment.phase for segment in bar.segments] == phases


def test_a_limit_for_each_outage_is_drawn_on_the_longest():
    text = write_scenario("{at: 1s, fault: fail, resource: S1}", CRASH)
    (total, *_), (longest, *_) = (
        list_outage_bars(run_once(failsim.loads(each)), as_limited=True)
        for each in (text, text.replace("max_downtime", "max_outage"))
    )
    assert (total.text, longest.text) == ("2 outages, 27 s in all", "longest outage 21 s (2 outages, 27 s in all)")
    assert longest.segments == total.segments[-2:]
    assert longest.limits == ((11_000_000, "limit 11 s per outage"),)


def test_the_wait_for_a_retry_counts_as_waiting():
    text = write_scenario("{at: 10s, fault: unavailable, resource: S1}", "{expect: {roles: {R1: {online: true}}}}")
    (bar,) = list_outage_bars(run_once(failsim.loads(text), until="5min"))
    *_, wait, last = bar.segments
    assert (wait.phase, wait.end, last.start) == ("waiting", 300_000_000, 300_000_000)
    assert (bar.limits, bar.failed_steps) == (((11_000_000, "limit 11 s"),), ((0, "step 2 fails"),))


@pytest.mark.parametrize(
    ("faults", "witness", "votes"),
    [
        (["unavailable, network: S1"], "owned by A", "3 of 3"),
        (["unavailable, network: S1", "unavailable, network: S2"], "offline", "2 of 3"),
        (["crash, node: A"], "no owner", "2 of 3"),
        (["unavailable, resource: Q"], "offline", "2 of 3"),
    ],
)
def test_a_disk_witness_is_lost_with_its_paths_but_not_with_its_owner(faults, witness, votes):
    text = """
cluster:
  release: 2022
  nodes: [A, B]
  quorum: {model: NodeAndDiskMajority, witness: Q}
  networks: {LAN: {role: mixed}, S1: {role: none}, S2: {role: none}}
  storage: {SAN: {holds: [Q], networks: [S1, S2]}}
  groups: {Cluster Group: {owner: A, resources: {Q: {type: Physical Disk}}}}
steps:
""" + "".join(f"- {{at: 1s, fault: {fault}}}\n" for fault in faults)
    last = {span.row[0]: span.what for span in timeline(run_once(failsim.loads(text), until="2s")).quorum}
    assert (last["disk witness"], last["votes"][:6]) == (witness, votes)


def test_pages_and_figures_have_the_same_colors():
    for phase, color in PHASE_COLORS.items():
        look = phase.replace("stays down", "endless")
        assert f".outage-{look} {{ background: {color.lower()};" in read_asset("outage-bar.css")


def test_the_failed_line_is_quoted_only_from_a_file(tmp_path):
    path = tmp_path / "crash.yaml"
    path.write_text(write_scenario(CRASH))
    assert quote_failed_line(run_once(path)) == ("crash.yaml:6", "R1: max_downtime: 11s")
    path.write_text(
        write_scenario(CRASH, "\n  {expect: {roles: {all: {online: true}}}, within: 5s}").replace("11s", "1h")
    )
    assert quote_failed_line(run_once(path))[0] == "crash.yaml:4"
    assert quote_failed_line(run(CRASH)) == ()


def test_a_witness_is_reached_only_through_its_own_networks():
    text = r"""
scenario: The witness's site loses both of its client networks
cluster:
  release: 2022
  sites: {East: [E1, witness], West: [W1]}
  quorum: {model: NodeAndFileShareMajority, witness: '\\FS\W'}
  networks: {A: {role: mixed, nodes: [E1]}, B: {role: mixed, nodes: [E1]}, C: {role: mixed, nodes: [W1]}}
  groups: {App: {resources: {Service: {type: Generic Service}}}}
steps: [{at: 10s, fault: unavailable, network: A}, {at: 10s, fault: unavailable, network: B}]
"""
    spans = timeline(run_once(failsim.loads(text))).quorum
    assert [span.what for span in spans if span.row[0] == "votes"][1] == "1 of 3 votes (E1)"


@pytest.mark.long
@pytest.mark.slow
@pytest.mark.parametrize("scheme", ["light", pytest.param("dark", marks=pytest.mark.long)])
def test_a_failed_outage_is_on_the_first_screen_and_to_scale(opened, scheme):
    there = opened(page(run(CRASH, roles=24)), width=1366, scheme=scheme)
    detecting, starting, limit = (
        there.locator(f".outage-track .outage-{look}").first.bounding_box()
        for look in ("detecting", "starting", "limit")
    )
    assert detecting["y"] + detecting["height"] < 768
    assert detecting["width"] == pytest.approx(20 * starting["width"], abs=1)
    assert limit["x"] - detecting["x"] == pytest.approx(11 * starting["width"], abs=1)
    assert "Votes: from 10 s, 2 of 3 votes" in there.inner_text(".downtime")

    assert there.locator(".row-resource").count() == 0
    there.get_by_role("checkbox", name="Resources").first.check()
    assert there.locator(".row-resource").count() == 48
    assert_accessible(there, ".downtime")
    assert_accessible(opened(page(run(*BLACKOUT)), scheme=scheme), ".downtime")


def test_the_failed_line_of_a_suite_has_values_for_its_placeholders(tmp_path):
    path = tmp_path / "crash.yaml"
    path.write_text(
        write_scenario(*BLACKOUT).replace("R1:\n", "<role>:\n").replace("11s", "<limit>") + "for_each: role"
    )
    place, text = quote_failed_line(run_once(failsim.find_scenarios(str(path))[0]))
    assert (place, text) == ("crash.yaml:6", "roles: R0: expected at most 600 s of downtime")


@pytest.mark.long
@pytest.mark.slow
def test_votes_below_a_majority_are_not_called_a_risk(opened):
    there = opened(page(run(*(f"{{at: 10s, fault: freeze, node: {node}, for: 15s}}" for node in ("N1", "N2")))))
    assert there.inner_text(".votes b") == "Too few votes for quorum"
