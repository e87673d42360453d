"""Downtime that depends on unmeasured starts and stops, and the limits that it must meet."""

import json
from random import Random
from unittest.mock import patch

import pytest
from msgspec.structs import replace

import failsim
from failsim.api import load_designs
from failsim.design.search import review
from failsim.explore.reruns.unmeasured import with_slow_durations
from failsim.explore.runs.rerun import run_scenario
from tests.design.command import run_survive
from tests.design.random_designs import random_design
from tests.design.small_designs import MEASURED, app, document, role, stated, yes

GATE = "--require one-node --jobs 1 --max-downtime"
ACCEPTING = document() | {"accept_warnings": ["unmeasured-duration"]}
LIMITS = {
    "the low end misses it": (document(), "27s", 1, False),
    "only the low end meets it": (document(), "56s", 3, True),
    "strict": (document(), "56s --strict", 1, True),
    "the slow end meets it": (document(), "57s --strict", 0, False),
    "measured": (document(timing=MEASURED), "28s --strict", 0, False),
    "accepted": (ACCEPTING, "56s --strict", 0, False),
}


def list_limits_and_modes():
    """`.ci/run` tries every limit in the plain mode, and the limits that fail in every mode."""
    for name, (_, _, exit_code, _) in LIMITS.items():
        yield name, ""
        for mode in ("--json", "--baseline cluster.yaml"):
            yield pytest.param(name, mode, marks=() if exit_code else pytest.mark.long)


@pytest.mark.slow
@pytest.mark.parametrize(("name", "mode"), list(list_limits_and_modes()))
def test_a_limit_passes_cleanly_only_at_the_slow_end(name, mode):
    content, arguments, exit_code, warns = LIMITS[name]
    result = run_survive(content, f"{GATE} {arguments} {mode} --no-suggest")
    assert result.exit_code == exit_code
    assert ("It holds if Web starts within 29 s" in " ".join(result.stdout.split())) is warns
    if mode == "--json":
        assert json.loads(result.stdout)[0]["passed"] is {0: True, 1: False, 3: None}[exit_code]


def test_an_outage_that_no_example_has_still_gets_a_range():
    found = stated({"witness": yes(5)}, timing=None)
    (row,) = found.list_slow_rows(found.cells)
    assert row.top == (5 + 29 + 19) * 1_000_000
    assert [row.meets(7_000_000, cap) for cap in (2_000_000, 3_000_000)] == [True, False]


def test_equal_roles_have_ranges_with_their_own_resources():
    (found,) = failsim.survive(document(groups={"App": role(), "Jobs": role("Queue")}), classes="one-node")
    (ranges,) = (cell["downtime_ranges"] for cell in found.to_json()["cells"] if cell["name"] == "node A")
    start = {"resource": "Queue", "timer": "resource_online", "low": 1, "high": 30}
    assert ranges["Jobs"] == {"low": 28, "high": 57, "certain": 27, "unmeasured": [start]}


@pytest.mark.slow
def test_one_budget_holds_for_every_required_failure():
    def judge(**settings):
        groups = {"App": role(), "Jobs": {"owner": "B", "resources": {"Queue": {}, "Mail": {"depends_on": ["Queue"]}}}}
        return failsim.survive(
            document(groups=groups, **settings), classes="one-node", max_downtime="45s", strict=True
        )[0]

    found = judge()
    (warning,) = found.all_warnings
    assert (found.passed, warning.code) == (False, "unmeasured-duration")
    assert "Queue, Mail and Web each start within 9 s" in warning.text
    assert [judge(timing={"resource_online": time}).passed for time in ("9s", "10s")] == [True, False]


@pytest.mark.slow
def test_a_slow_start_that_times_out_has_no_top():
    content = document(**app(properties={"PendingTimeout": 10_000}))
    result = run_survive(content, f"{GATE} 1h --strict")
    assert (result.exit_code, " 28 s to indefinite" in result.stdout) == (1, True)
    assert [note.key for note in failsim.survive(content, classes="one-node")[0].deciding] == ["timing"]


@pytest.mark.sampled(one_in=3)
@pytest.mark.slow
@pytest.mark.parametrize("seed", [1, 0, 3])
def test_the_slow_end_agrees_with_a_search_of_slow_durations(seed):
    (design,) = load_designs(random_design(Random(seed)))
    found = review(design)
    slow = review(replace(design, scenario=replace(design.scenario, cluster=with_slow_durations(design.plan))))
    for cell in found.cells:
        ranges = found.find_ranges(cell)
        for name, answer in cell.roles.items():
            if answer.downtime and not answer.waits:
                assert ranges[name].high == pytest.approx(
                    slow.find_cell(cell.combination).roles[name].downtime, abs=2e6
                )


def test_time_that_other_roles_add_is_not_sought_in_more_runs():
    groups = {name: role(f"{name} Service", checkpoints=[rf"SOFTWARE\{name}"]) for name in ("App", "Jobs")}
    registry = {"all": {rf"HKLM\SOFTWARE\{name}": {} for name in groups}}
    (design,) = load_designs(document(groups=groups, timing={"checkpoint_restore": "10s"}) | {"registry": registry})
    found = review(design, only=lambda each: str(each) == "node A")
    with patch("failsim.design.ranges.run_scenario", wraps=run_scenario) as runs:
        downtime = found.find_ranges(found.cells[0])["App"]
    assert (runs.call_count, downtime.high - downtime.low) == (1, 29_000_000)
