"""The next step after a failure of availability follows its recorded cause, in a run and in a search."""

import pytest

import failsim
from failsim.report.result_summary import summarize_run

CRASH, FAIL = "{at: 60s, fault: crash, node: A}", "{at: 60s, fault: fail, resource: Web}"
ONLINE = "roles: {all: {online: true}}"
APP = "nodes: [A, B], groups: {App: {resources: {Web: {%s}}}}"
PLAIN = APP % ""
MIRROR = (
    "sites: {East: [A], West: [B]}, groups: {App: {resources: {Data: {type: Physical Disk}}}}, "
    "storage: {Mirror: {holds: [Data], sites: [East, West], replication: synchronous}}"
)
STALE = "{at: 5s, fault: unavailable, storage: Mirror, site: West, for: 1h}, {at: 1h, fault: crash, site: East}"


def scenario(cluster, steps, expect):
    cluster = f"release: 2022, quorum: {{model: NodeAndDiskMajority}}, {cluster}"
    return failsim.loads(f"cluster: {{{cluster}}}\nsteps: [{steps}]\nexpect: {{{expect}}}")


@pytest.mark.parametrize(
    ("cluster", "steps", "expect", "advice"),
    [
        (APP % "possible_owners: [A]", CRASH, ONLINE, "is a possible owner"),
        (APP % "possible_owners: [A]", CRASH, "resources: {Web: {state: Online}}", "is a possible owner"),
        (APP % "possible_owners: [A]", f"{CRASH}, {{at: 5min, expect: {{{ONLINE}}}}}", "", "is a possible owner"),
        (APP % "properties: {RestartAction: 0}", FAIL, ONLINE, "RestartAction to 2"),
        (PLAIN, f"{{at: 1s, on: A, do: Suspend-ClusterNode B}}, {CRASH}", ONLINE, "resume the paused node"),
        (PLAIN, "{at: 1s, on: A, do: Stop-ClusterGroup App}", ONLINE, "bring the role online"),
        (PLAIN, f"{CRASH}, {{at: 60s, fault: crash, node: B}}", "quorum: kept", "keep a node running"),
        (PLAIN, CRASH, "quorum: lost", "compare the steps"),
        (PLAIN, CRASH, "roles: {App: {online: false}}", "compare the steps"),
        (PLAIN, CRASH, "roles: {App: {max_downtime: 1s}}", "measured times"),
        (PLAIN, CRASH, "roles: {App: {max_downtime: 0s}}", "allow some 'max_downtime'"),
        (PLAIN, CRASH, "roles: {App: {max_failovers: 0}}", "'max_failovers'"),
        (PLAIN, CRASH, "resources: {Web: {node: A}}", "preferred owners"),
        (MIRROR, STALE, ONLINE, "let it catch up"),
        (PLAIN, f"{{at: 59500ms, on: A, do: Move-ClusterGroup App}}, {CRASH}", "changes: survive", "was unavailable"),
        (PLAIN, "{at: 1s, on: A, do: Resume-ClusterNode B}", "changes: survive", "correct the command"),
    ],
)
def test_advice_follows_the_cause(cluster, steps, expect, advice):
    next_step = summarize_run(failsim.run(scenario(cluster, steps, expect))).next_step
    assert next_step.startswith("Next step (not simulated): ")
    assert advice in next_step


def test_a_change_that_a_crash_loses_is_to_be_repeated():
    edit = r"{at: 59990ms, on: A, do: reg add HKLM\SOFTWARE\Web /v Port /d 80 /f}"
    failing = scenario(APP % r"checkpoints: [SOFTWARE\Web]", f"{edit}, {CRASH}", "changes: survive")
    assert "repeat the change" in summarize_run(failsim.run(failing)).next_step
    assert "repeat the change" in failsim.check(failing)._repr_html_()


def test_a_pass_needs_no_advice():
    assert not summarize_run(failsim.run(scenario(PLAIN, CRASH, ONLINE))).next_step


def test_a_search_advises_on_its_failing_run():
    failing = scenario(APP % "possible_owners: [A]", CRASH, ONLINE)
    for result in (failsim.check(failing), failsim.sweep(failing, seeds=2, jobs=1)):
        assert "is prepared to run the role" in result._repr_html_()


def test_a_search_advises_on_a_failed_command():
    failing = scenario(PLAIN, "{at: 1s, on: A, do: Resume-ClusterNode B}", "changes: survive")
    assert "correct the command" in failsim.check(failing)._repr_html_()
