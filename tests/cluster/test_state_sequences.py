"""Every state that the resources pass through, and when (facts 63 to 71 and 219)."""

import pytest

from failsim.history import events
from tests.driver.small_cluster import SECOND, answers, moves, outages, run, select
from tests.support.builder import do, fault

FAIL_X = "cluster res X /fail"
NO_RESTART = "cluster res X /prop RestartAction=0"
BOTH, EITHER = ["X", "Y"], [["X", "Y"]]
STATES = {"OnlinePending": "starting", "OfflinePending": "stopping"}


def run_role(needs, *steps):
    return run(*steps, groups={"H": {"resources": {"X": {}, "Y": {}, "Web": {"depends_on": needs}}}}, until="1min")


def describe_states(result, resource):
    found = select(result, events.ResourceState, resource=resource)
    return ", ".join(f"{each.at / SECOND:g} {STATES.get(each.state, each.state.lower())}" for each in found)


@pytest.mark.parametrize(
    ("needs", "steps", "provider", "dependent"),
    [
        (BOTH, ["Stop-ClusterResource X"], "0 stopping, 2 offline", "0 stopping, 1 offline"),
        (EITHER, ["Stop-ClusterResource X"], "0 stopping, 1 offline", ""),
        (
            EITHER,
            ["Stop-ClusterResource Y", "Stop-ClusterResource X"],
            "1 stopping, 3 offline",
            "1 stopping, 2 offline",
        ),
        (
            EITHER,
            ["Stop-ClusterResource Web -Wait 0", "Stop-ClusterResource X"],
            "0 stopping, 2 offline",
            "0 stopping, 1 offline",
        ),
        (
            EITHER,
            ["Move-ClusterGroup H -Node B"],
            "0 stopping, 2 offline, 2 starting, 3 online",
            "0 stopping, 1 offline, 2 starting, 4 online",
        ),
        (BOTH, [FAIL_X], "0 failed, 1.5 starting, 2.5 online", "0 stopping, 1 offline, 1.5 starting, 3.5 online"),
        (EITHER, [FAIL_X], "0 failed, 0.5 starting, 1.5 online", ""),
        (BOTH, [NO_RESTART, FAIL_X], "0 failed", "0 stopping, 1 offline"),
        (BOTH, [FAIL_X, do("Stop-ClusterResource X", at="1.2s")], "0 failed, 1.2 offline", "0 stopping, 1 offline"),
        (
            BOTH,
            [FAIL_X, do("Start-ClusterResource X", at="0.5s")],
            "0 failed, 0.5 starting, 1.5 online",
            "0 stopping, 1 offline, 1 starting, 2.5 online",
        ),
        (BOTH, ["Stop-ClusterResource Web", FAIL_X], "1 failed, 1.5 starting, 2.5 online", "0 stopping, 1 offline"),
        (
            BOTH,
            ["cluster res Web /prop RestartDelay=0", "cluster res Web /fail"],
            "",
            "0 failed, 0 starting, 1 online",
        ),
        (
            [],
            [
                "cluster group H /prop FailoverThreshold=0",
                FAIL_X,
                "Suspend-ClusterNode A",
                do("Resume-ClusterNode A", at="9s"),
            ],
            "0 failed, 9 starting, 10 online",
            "",
        ),
        (
            [],
            [
                "cluster res X /prop RestartAction=1 RetryPeriodOnFailure=4294967295",
                "Suspend-ClusterNode A",
                FAIL_X,
                do("Resume-ClusterNode A", at="9s"),
            ],
            "0 failed, 9 starting, 10 online",
            "",
        ),
    ],
)
def test_a_provider_and_its_dependent(needs, steps, provider, dependent):
    result = run_role(needs, *steps)
    assert (describe_states(result, "X"), describe_states(result, "Web")) == (provider, dependent)


@pytest.mark.parametrize(
    ("takes", "expected"), [("180s", "0 stopping, 180 offline"), ("181s", "0 stopping, 180 failed")]
)
def test_a_stop_may_take_the_whole_pending_timeout(takes, expected):
    result = run("Stop-ClusterResource Web", web={"timing": {"resource_offline": takes}})
    assert describe_states(result, "Web") == expected


@pytest.mark.parametrize(
    ("needs", "steps", "status"),
    [
        (BOTH, [], "Online"),
        (EITHER, ["Stop-ClusterResource X"], "Online"),
        (BOTH, ["Stop-ClusterResource X"], "Partially Online"),
        (BOTH, ["Stop-ClusterResource X -Wait 0"], "Pending"),
        (BOTH, ["Stop-ClusterGroup H"], "Offline"),
        (BOTH, [FAIL_X], "Failed"),
    ],
)
def test_the_status_of_a_group(needs, steps, status):
    header, _, row = answers(run_role(needs, *steps, "Get-ClusterGroup H"))[-1].output.splitlines()
    assert (header.split(), row.split(maxsplit=2)) == (["Name", "OwnerNode", "State"], ["H", "A", status])


def test_a_new_dependency_keeps_the_others():
    result = run_role(["X"], "Add-ClusterResourceDependency Web Y", "Get-ClusterResourceDependency Web")
    assert answers(result)[-1].output.endswith(" ([X]) and ([Y])")


@pytest.mark.parametrize(("joins", "moved"), [(3599, 3601), (3600, 3601), (7199, 7200), (7200, 90001)])
def test_a_failback_window_includes_its_start_but_not_its_end(joins, moved):
    properties = {"AutoFailbackType": 1, "FailbackWindowStart": 1, "FailbackWindowEnd": 2}
    role = {"preferred_owners": ["C"], "properties": properties}
    result = run("Stop-ClusterNode C", do("Start-ClusterNode C", at=f"{joins - 5}s"), role=role, until="2d")
    assert moves(result, "H") == [(moved, "C")]


@pytest.mark.parametrize(
    ("priority", "choice", "first"), [(2000, 0, "X"), (2000, 1, "Y"), (3000, 0, "Y"), (1000, 1, "X")]
)
def test_anti_affined_roles_choose_their_node_by_priority(priority, choice, first):
    groups = {
        name: {
            "preferred_owners": ["A", "B", "C"],
            "resources": {name: {}},
            "properties": {"AntiAffinityClassNames": ["Apart"], "Priority": rank},
        }
        for name, rank in (("X", 2000), ("Y", priority))
    }
    result = run(fault("crash", "A", at="10.5s"), groups=groups, choices={"placed-first/1": choice})
    assert [moves(result, name) for name in groups] == [[(30, "B" if name == first else "C")] for name in groups]


@pytest.mark.parametrize(
    ("setting", "expected"),
    [("RestartDelay=500", [(7.5, "A")]), ("RestartAction=0", []), ("RestartDelay=20000", [(23, "A")])],
)
def test_a_dependent_waits_for_both_failed_providers(setting, expected):
    result = run_role(BOTH, f"cluster res X /prop {setting}", FAIL_X, do("cluster res Y /fail", at="4s"))
    online = select(result, events.ResourceState, resource="Web", state="Online")
    assert [(each.at / SECOND, each.node) for each in online[-1:]] == expected


@pytest.mark.parametrize(
    ("obstacle", "down"),
    [([], [(15, 17)]), (["Suspend-ClusterNode C"], []), (["cluster res Web /removeowner:C"], [])],
)
def test_a_role_is_not_stopped_for_an_impossible_failback(obstacle, down):
    role = {"preferred_owners": ["C"], "properties": {"AutoFailbackType": 1}}
    assert outages(run(*obstacle, "Stop-ClusterNode C", do("Start-ClusterNode C", at="10s"), role=role), "H") == down
