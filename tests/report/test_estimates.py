"""A result says whether its downtime is estimated or comes from stated times, and what to do about it."""

import pytest

import failsim
from failsim.declarations.durations import LIVE_MIGRATION, SECOND, START
from failsim.judge.outages.estimate import DowntimeRange, Unmeasured
from failsim.judge.outages.estimate_wording import advise_measuring, describe_coverage, describe_ranges, format_range
from failsim.report.result_summary import summarize_run
from tests.support.builder import do, fault, nodes

SHOP = nodes("A", "B", release=2022).checkpoint("Shop", "Till", r"SOFTWARE\Shop", Port=80)
CRASH = SHOP.steps(fault("crash", "A", at="10s")).expect(roles={"Shop": {"max_downtime": "5min"}})
TILL = Unmeasured("Till", START, SECOND, 30 * SECOND)


def make_range(low, high, *unmeasured):
    return DowntimeRange(round(low * SECOND), high and round(high * SECOND), 0, unmeasured)


@pytest.mark.parametrize(
    ("low", "high", "text"),
    [
        (14, 22.1, "14 s to 23 s"),
        (27.7, 56, "28 s to 60 s"),
        (28, 118.5, "28 s to 2 min"),
        (271, 274, "4 min 31 s to 4 min 35 s"),
        (8, 181, "8 s to 3 min 30 s"),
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
    assert first == "Estimated downtime of VM39 is 40 s to 60 s: starts that you have not measured."
    assert others.endswith("more is within 1 s to 60 s.")


def test_the_advice_names_the_widest_range():
    ranges = {"VM": make_range(1, 99, TILL, Unmeasured("Guest", LIVE_MIGRATION, 10 * SECOND, 90 * SECOND))}
    assert "the live migration of Guest" in advise_measuring(ranges)
    assert describe_coverage(ranges) == "if unmeasured starts take 1 s and live migrations take 10 s"


def test_an_estimate_replaces_the_general_note():
    summary = summarize_run(CRASH.run())
    estimate, advice = summary.estimates
    assert "Shop was down for an estimated " in summary.reason
    assert estimate.endswith("plus starts that you have not measured. The high end also meets 'max_downtime'.")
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
    assert "Estimated worst downtime of Shop" in guessed

    stated = failsim.check(CRASH.cluster(timing={START: "5s"}))._repr_html_()
    assert "with any possible timing" in stated
    assert "comes from cluster timers and your stated times" in stated
    assert "unmeasured" not in stated
