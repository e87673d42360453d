"""A headline names the role that fails, with the fault and the cause that belong to it."""

import pytest

import failsim
from failsim.report.headline import build_headline
from failsim.report.page.index_row import build_row
from tests.support.failing_runs import CRASH, FAIL, PLAIN, scenario

CRASH_B = "{at: 60s, fault: crash, node: B}"
UNEXPECTED = "events: expected none, found event ID"


@pytest.mark.parametrize(
    ("steps", "expect", "what", "trigger"),
    [
        (
            FAIL,
            "events: []",
            f"App: {UNEXPECTED} 1069",
            "the process of Web ended at 60 s, and the cluster noticed at 65 s",
        ),
        (CRASH, "events: []", f"App: {UNEXPECTED} 1135", "A crashed at 60 s"),
        (f"{{do: Stop-ClusterGroup App}}, {CRASH_B}", "events: []", f"{UNEXPECTED} 1135", ""),
        (FAIL, "events: [1135, 1177]", "events: expected event IDs 1135, 1177, found event ID 1069", ""),
        (CRASH, "events: [], roles: {App: {node: A}}", "App: expected on A, found on B", "A crashed at 60 s"),
    ],
)
def test_the_role_and_the_trigger_belong_to_the_failure(steps, expect, what, trigger):
    run = failsim.run(scenario(PLAIN, steps, expect))
    headline = build_headline(run, run.failure_lines)
    assert (headline.what, headline.trigger) == (what, trigger)


def test_the_first_cause_is_that_of_the_role_in_the_headline():
    cluster = (
        "nodes: [A, B, C], groups: {Web: {resources: {W: {possible_owners: [A]}}}, Db: {owner: B, resources: {D: {}}}}"
    )
    steps = f"{{at: 1s, fault: crash, node: B}}, {CRASH}"
    row = build_row(
        "", failsim.run(scenario(cluster, steps, "roles: {Web: {online: true}, Db: {max_downtime: 1s}}")), ()
    )
    assert row.what.startswith("Db: ")
    assert "Cause: Detecting the crash takes 20 s" in row.why
