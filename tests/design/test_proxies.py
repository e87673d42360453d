"""A role has the same answer and worst downtime from a proxy as from its own search."""

from collections import Counter
from random import Random
from unittest.mock import patch

import pytest

import failsim
from failsim.api import load_designs
from failsim.design import search
from failsim.design.failures import list_combinations
from failsim.explore.checker.search import DEFAULT_REDUCTIONS
from failsim.explore.runs.rerun import run_scenario
from tests.design.random_designs import random_unequal_design
from tests.design.small_designs import SITES, TWO_DISKS, WITNESS_APART, design, failure, role, searched

AT_MOST = 300


def compare(of, chosen):
    """Assert that proxies change no answer to these failures, and count the answers that they gave."""
    reviewer = search._Reviewer(of, search.Searches(1, lambda: None), AT_MOST, DEFAULT_REDUCTIONS)
    for combination in list_combinations(of):  # other names stand for these failures, as in a whole review
        reviewer.identify_row(combination)
    own = search._Reviewer(of, search.Searches(1, lambda: None), AT_MOST, DEFAULT_REDUCTIONS - {"proxies"})
    counts = Counter()
    for combination in chosen:
        (scenario,) = failsim.variants(text=search.Survival(of, ()).scenario_text(combination))
        roles = run_scenario(scenario, seed=1).verdict().availability.roles
        for name in of.roles:
            with patch.object(search, "LEAST_REPLACED", 1):
                _, proxy = reviewer._select(name, combination)
                if not (proxy and reviewer._derive(proxy, combination)):
                    counts["own search"] += 1
                    continue
                answer = reviewer._answer_for(name, combination)
            expected, where = own._answer_for(name, combination), (name, str(combination))
            if expected.survives != "inconclusive":
                assert (answer.survives, answer.downtime) == (expected.survives, expected.downtime), where
            assert answer.survives != ("no" if roles[name].online else "yes"), where
            assert answer.downtime is None or roles[name].downtime <= answer.downtime, where
            counts["recovers" if expected.downtime else str(expected.survives)] += 1
    return counts


def compare_seed(seed, cells=3):
    random = Random(seed)
    (of,) = load_designs(random_unequal_design(random))
    return compare(of, random.sample(list(list_combinations(of)), cells))


def run_whole_cluster(found):
    (scenario,) = failsim.variants(text=found.scenario_text(found.cells[0].combination))
    return run_scenario(scenario).verdict().availability.roles


def taking(name, seconds, **settings):
    return role(name, timing={"resource_online": f"{seconds}s"}, **settings)


def apart(priority):
    return {"preferred_owners": ["A", "B"], "properties": {"AntiAffinityClassNames": "apart", "Priority": priority}}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fast", "slow", "name"),
    [
        ({}, {}, "start of Web on A"),
        ({"preferred_owners": ["A", "B"]}, {"preferred_owners": ["A", "C"]}, "node A, then node B"),
        (apart(1000), apart(3000), "node A, then node B"),
        (apart(2000), apart(2000), "node A, then node C"),
        (apart(2000), apart(2000) | {"owner": "B"}, "node A, then node B"),
        ({}, {}, "node A and node B"),
    ],
)
def test_proxy_answers_for_unequal_roles(fast, slow, name):
    of = design(nodes="ABC", groups={"App": taking("Web", 5) | fast, "Jobs": taking("Queue", 60) | slow})
    assert not compare(of, [failure(of, name)])["own search"]


@pytest.mark.slow
def test_failure_count_that_expires_during_the_slowest_start_needs_own_search():
    policy = {"RestartPeriod": 30_000}
    of = design(groups={"App": taking("Web", 5, properties=policy), "Jobs": taking("Queue", 60, properties=policy)})
    assert compare(of, [failure(of, "resource Web")])["own search"] == 1


def test_start_times_add_no_search():
    of = design(groups={f"In{seconds}": taking(f"Web{seconds}", seconds) for seconds in (5, 10, 60)})
    with patch.object(search.PartSearch, "run", autospec=True, side_effect=search.PartSearch.run) as run:
        (cell,) = search.review(of, only=lambda each: str(each) == "node A").cells
    assert run.call_count == 2  # the other is for quorum
    assert [cell.downtime - answer.downtime for answer in cell.roles.values()] == [55_000_000, 50_000_000, 0]


@pytest.mark.slow
@pytest.mark.parametrize("writer", ["A", "B"])
def test_writes_in_the_winning_site_lengthen_the_outage_of_another_role(writer):
    disks = {"App": role("Data", type="Physical Disk"), "Jobs": role("Logs", type="Physical Disk")}
    of = design(
        groups={"App": disks["App"] | {"owner": "B"}, "Jobs": disks["Jobs"] | {"owner": writer}},
        sites=SITES,
        storage={"SAN": {"holds": ["Data", "Logs"], "sites": list(SITES), "replication": "synchronous"}},
    )
    found = search.review(of, only=lambda each: str(each) == "link East-West")
    whole = run_whole_cluster(found)["App"].downtime
    assert found.cells[0].roles["App"].downtime == whole == (8_000_000 if writer == "A" else 1_000_000)


@pytest.mark.slow
def test_role_cannot_use_a_copy_that_another_role_has_left_behind():
    found = searched(
        "link East-Third, then site East",
        groups={"App": role("Data", type="Physical Disk") | {"owner": "B"}, "Jobs": role("Logs", type="Physical Disk")},
        sites=WITNESS_APART,
        storage={"SAN": {"holds": ["Data", "Logs"], "sites": ["East", "Third"], "replication": "synchronous"}},
        timing={"replica_synchronization": "5min"},
    )
    assert not run_whole_cluster(found)["App"].online
    assert found.cells[0].roles["App"].can_fail


@pytest.mark.slow
def test_only_the_virtual_machine_of_the_quarantined_node_fails_over_at_once():
    groups = {f"On{node}": role(f"VM{node}", type="Virtual Machine") | {"owner": node} for node in "AB"}
    found = searched("node A and node B", nodes="ABCD", groups=groups, properties={"QuarantineThreshold": 1})
    answers = found.cells[0].roles
    run = run_whole_cluster(found)
    assert run["OnA"].downtime < 240_000_000 < run["OnB"].downtime
    assert answers["OnA"].downtime == answers["OnB"].downtime >= run["OnB"].downtime  # it can be either node


@pytest.mark.parametrize(
    ("nodes", "synchronization", "is_joint"),
    [("AB", "5min", False), ("ABC", "0s", False), ("ABC", "5min", True), ("ABCD", "0s", True)],
)
def test_writers_are_searched_together_only_if_a_stale_copy_can_be_needed(nodes, synchronization, is_joint):
    of = design(
        nodes=nodes,
        sites={f"Site{node}": [node] for node in nodes},
        storage={"SAN": {"holds": ["Data", "Logs"], "sites": ["SiteA", "SiteB"], "replication": "synchronous"}},
        timing={"replica_synchronization": synchronization},
        **TWO_DISKS,
    )
    reviewer = search._Reviewer(of, search.Searches(1, lambda: None), AT_MOST, DEFAULT_REDUCTIONS)
    part, _ = reviewer._select("App", failure(of, "link SiteA-SiteB, then node A"))
    assert list(part.plan.groups) == (["App", "Jobs"] if is_joint else ["App"])


@pytest.mark.slow
def test_the_start_of_an_auxiliary_resource_adds_no_downtime():
    def with_helper(name, seconds):
        helper = {"depends_on": [name], "auxiliary": True, "timing": {"resource_online": f"{seconds}s"}}
        return {"resources": taking(name, 5)["resources"] | {f"{name}Helper": helper}}

    of = design(groups={"App": with_helper("Web", 2), "Jobs": with_helper("Queue", 60)})
    compare(of, [failure(of, "node A")])
    (cell,) = search.review(of, only=lambda each: str(each) == "node A").cells
    assert cell.roles["App"].downtime == cell.roles["Jobs"].downtime < 60_000_000
