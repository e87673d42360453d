"""A result says whether its downtime is estimated, and what to do about it."""

import pytest

import failsim
from failsim.declarations.durations import LIVE_MIGRATION, SECOND, START
from failsim.explore.maps.loss_map import loss_map
from failsim.judge.outages.estimate import DowntimeRange, Unmeasured
from failsim.judge.outages.estimate_wording import advise_measuring, describe_coverage, describe_ranges, format_range
from failsim.judge.wording import convert_long_times
from failsim.report.availability.run import describe_availability
from failsim.report.result_summary import summarize_run
from tests.support.builder import do, fault, nodes

SHOP = nodes("A", "B", release=2022).checkpoint("Shop", "Till", r"SOFTWARE\Shop", Port=80)
CRASH = (
    SHOP.cluster(quorum="NodeAndDiskMajority")
    .steps(fault("crash", "A", at="10s"))
    .expect(roles={"Shop": {"max_downtime": "5min"}})
)
TILL = Unmeasured("Till", START, SECOND, 30 * SECOND)


def make_range(low, high, *unmeasured):
    return DowntimeRange(round(low * SECOND), high and round(high * SECOND), 0, unmeasured)


@pytest.mark.parametrize(
    ("low", "high", "text"),
    [
        (14, 22.1, "14 s to 23 s"),
        (27.7, 56, "28 s to 56 s"),
        (28, 118.5, "28 s to 1 min 59 s"),
        (271, 274, "4 min 31 s to 4 min 34 s"),
        (8, 181, "8 s to 3 min 1 s"),
        (8, None, "8 s to indefinite"),
    ],
)
def test_a_range_is_rounded_up_and_survives_json(low, high, text):
    downtime = make_range(low, high, TILL)
    assert format_range(downtime) == text
    assert DowntimeRange.from_json(downtime.to_json()) == downtime


def test_many_roles_share_a_few_lines():
    assert len(describe_ranges({f"VM{n}": make_range(10, 20, TILL) for n in range(40)})) == 1
    first, _, others = describe_ranges({f"VM{n}": make_range(n + 1, n + 21, TILL) for n in range(40)})
    assert first == "Estimated total downtime of VM39 is 40 s to 1 min, depending on starts that you have not measured."
    assert others.endswith("more is within 1 s to 58 s.")


def test_the_advice_names_the_widest_range():
    ranges = {"VM": make_range(1, 99, TILL, Unmeasured("Guest", LIVE_MIGRATION, 10 * SECOND, 90 * SECOND))}
    assert "the live migration of Guest" in advise_measuring(ranges)
    assert describe_coverage(ranges) == "if unmeasured starts take 1 s and live migrations take 10 s"


def test_an_estimate_replaces_the_general_note():
    summary = summarize_run(CRASH.run())
    estimate, advice = summary.estimates
    assert "Shop was down for an estimated " in summary.reason
    assert estimate.endswith("depending on starts that you have not measured.")
    assert summary.background == (advice,)
    assert "background" not in summary.to_json()
    assert "the start of Till" in advice
    assert all(note.key != "timing" for note in summary.shown)


def test_a_result_about_writes_stays_short():
    edit = do(r"Set-ItemProperty HKLM:\SOFTWARE\Shop Port 81", as_="edit")
    assert not summarize_run(SHOP.steps(edit, "Move-ClusterGroup Shop").run()).estimates


@pytest.mark.parametrize(("limit", "passed"), [("5min", True), ("1s", False)])
def test_a_regression_limit_is_labeled(limit, passed):
    own = CRASH.expect(roles={"Shop": {"max_downtime": limit}})
    plain, marked = summarize_run(own.run()), summarize_run(own.having(recorded=True).run())
    assert (marked.passed, marked.failures) == (passed, plain.failures)
    assert marked.reason == f"{plain.reason} 'max_downtime' is a regression limit."


@pytest.mark.slow
def test_a_check_says_which_durations_it_covers():
    guessed = failsim.check(CRASH)._repr_html_()
    assert "no failure with any timing, if unmeasured starts take 1 s" in guessed
    assert "These downtimes apply if unmeasured starts take 1 s" in guessed
    assert "Estimated worst total downtime of Shop" in guessed

    stated = failsim.check(CRASH.cluster(timing={START: "5s"}))._repr_html_()
    assert "with any possible timing" in stated
    assert "Estimated" not in stated
    assert "unmeasured" not in stated


def test_a_length_has_minutes_before_a_point_in_time_does():
    sentence = 'it found 81.6 s at 90 s, for 30.25 s from 150 s, "for 90 s"'
    assert convert_long_times(sentence) == 'it found 1 min 21.6 s at 90 s, for 30.25 s from 2 min 30 s, "for 90 s"'


@pytest.mark.parametrize(("key", "whole"), [("max_outage", "the longest outage"), ("max_downtime", "2 outages")])
def test_a_sum_is_labeled(key, whole):
    twice = SHOP.steps("Move-ClusterGroup Shop", fault("crash", "B", at="60s"))
    failed = summarize_run(twice.expect(roles={"Shop": {key: "5s"}}).run())
    assert failed.causes[0].startswith(f"Cause: Detecting the crash takes 20 s in {whole}")
    assert failed.estimates[0].startswith("Estimated total downtime of Shop")
    assert "in total (longest simulated outage: 22 s)" in summarize_run(twice.run()).reason


def test_a_quarantine_can_be_endless():
    flapping = SHOP.cluster(nodes=["A", "B", "C"], properties={"QuarantineDuration": 0xFFFFFFFF})
    run = flapping.steps(*(fault("crash", "C", at=f"{at}min", for_="1min") for at in (1, 6, 11, 16))).run()
    assert "That keeps it out indefinitely" in describe_availability(run.availability)[-1]


@pytest.mark.parametrize(("latest", "decides"), [("9s", True), ("40s", False)])
def test_a_failing_map_blames_durations_only_if_slow_ones_prevent_the_loss(latest, decides):
    edit = do(r"Set-ItemProperty HKLM:\SOFTWARE\Shop Port 81", as_="edit", at={"between": ["1s", latest]})
    steps = edit, do("Stop-ClusterGroup Shop", at="0s"), do("Start-ClusterGroup Shop", at="10s")
    draft = SHOP.steps(*steps).having(accept_warnings=["rejected"])  # a slow stop makes the start fail
    drawn = loss_map(draft.expect(writes={"edit": "kept"}).load(), ["edit"])
    assert drawn.failures
    assert any(note.key == "timing" for note in drawn.deciding) is decides


def test_a_map_is_drawn_even_if_slow_durations_allow_none():
    steps = (
        do("Move-ClusterGroup Shop", at={"between": ["1s", "10s"]}),
        do("Get-ClusterGroup Shop", at="20s"),
        {"expect": {"roles": {"Shop": {"node": "B", "online": True}}}, "within": "5min"},
        {"wait": {"between": ["1s", "20s"]}},
        do(r"Set-ItemProperty HKLM:\SOFTWARE\Shop Port 81", as_="edit", on="A"),
        do("Move-ClusterGroup Shop"),
    )
    assert loss_map(SHOP.steps(*steps).expect(writes={"edit": "kept"}).load(), ["step/4", "step/1"]).failures
