"""A headline names the role that fails, with the fault and the cause that belong to it."""

import pytest

from failsim.report.headline import build_headline
from failsim.report.page.index_row import build_row
from tests.support.failing_runs import CRASH, FAIL, PLAIN, scenario
from tests.support.runs import run_once

CRASH_B = "{at: 60s, fault: crash, node: B}"
LOGGED = "the event log has event ID"


@pytest.mark.parametrize(
    ("steps", "expect", "what"),
    [
        (FAIL, "events: []", f"App: {LOGGED} 1069 after the process of Web ended at 60 s, but should have none"),
        (CRASH, "events: []", f"App: {LOGGED} 1135 after A crashed at 60 s, but should have none"),
        (f"{{do: Stop-ClusterGroup App}}, {CRASH_B}", "events: []", f"{LOGGED} 1135, but should have none"),
        (FAIL, "events: [1135, 1177]", f"{LOGGED} 1069, but should have event IDs 1135, 1177"),
        (CRASH, "events: [], roles: {App: {node: A}}", "App is on B after A crashed at 60 s, but should be on A"),
    ],
)
def test_the_role_and_the_trigger_belong_to_the_failure(steps, expect, what):
    run = run_once(scenario(PLAIN, steps, expect))
    assert build_headline(run, run.failure_records).what == what


def test_the_first_cause_is_that_of_the_role_in_the_headline():
    cluster = (
        "nodes: [A, B, C], groups: {Web: {resources: {W: {possible_owners: [A]}}}, Db: {owner: B, resources: {D: {}}}}"
    )
    steps = f"{{at: 1s, fault: crash, node: B}}, {CRASH}"
    row = build_row("", run_once(scenario(cluster, steps, "roles: {Web: {online: true}, Db: {max_downtime: 1s}}")), ())
    assert row.what == "Db is down for 21 s, but its limit is 1 s. The run has 1 more failure."
    assert "Cause: Detecting the crash takes 20 s" in row.why
