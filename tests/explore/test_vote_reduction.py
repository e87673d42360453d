"""The random choice of the node without a vote: a seed draws it, and a check explores it."""

from __future__ import annotations

from pathlib import Path

import pytest

import failsim
from failsim.driver.run import RunError
from failsim.explore.check import check
from failsim.explore.checker.search import DEFAULT_REDUCTIONS, Reduction
from failsim.explore.checker.vote_reduction import may_be_drawn
from failsim.history import events
from failsim.scenario.model import Scenario
from tests import sizes
from tests.explore.attack import made
from tests.support.runs import run_once


def cluster(nodes: str, steps: str, quorum: str = "", may: str = "") -> Scenario:
    """A service on node A, edited, and what follows."""
    return failsim.loads(
        f"""
scenario: Who has no vote
cluster:
  profile: wsfc
  nodes: [{nodes}]
  quorum: {{{quorum}}}
  groups: {{G: {{preferred_owners: [A], resources: {{R: {{checkpoints: ['SOFTWARE\\X']}}}}}}}}
registry: {{all: {{HKLM\\SOFTWARE\\X: {{V: 1}}}}}}
may: [{may}]
steps:
  - {{at: 10s, on: A, do: 'reg add HKLM\\SOFTWARE\\X /v V /t REG_DWORD /d 2 /f', as: edit}}
{steps}
"""
    )


FAILS = "  - {at: +60s, fault: crash, node: B}\n"
TYPED = r"  - {at: +60s, on: A, do: 'reg add HKLM\SOFTWARE\X /v V /t REG_DWORD /d 3 /f', as: later}"


def test_proof_holds_for_any_node_without_a_vote() -> None:
    """Of two nodes, the one with the vote survives alone. The scenario can say which that is."""
    checked = check(cluster("A, B", FAILS + TYPED, "model: NodeMajority"))
    assert checked.complete
    assert set(checked.writes["later"].fates) == {"kept", "stranded"}
    description = "dynamic quorum picks another node to give up its vote"
    assert checked.writes["later"].fates["kept"].departures == (description,)
    named = check(cluster("A, B", FAILS + TYPED, "model: NodeMajority, lower_priority: B"))
    assert (named.schedules, named.writes["later"].always) == (1, "kept")


def test_vote_is_also_drawn_among_the_survivors_of_three_nodes() -> None:
    checked = check(cluster("A, B, C", FAILS.replace("B", "C") + FAILS + TYPED))
    assert set(checked.writes["later"].fates) == {"kept", "stranded"}


def test_seed_draws_the_vote_and_the_history_records_it() -> None:
    found = cluster("A, B", FAILS + TYPED, "model: NodeMajority")
    runs = [run_once(found, seed=seed) for seed in range(20)]
    assert {run.writes["later"].fate for run in runs} == {"kept", "stranded"}
    for run in runs:
        voters = [event.nodes for event in run.history if isinstance(event, events.Votes)][:1]
        assert (voters == [("A",)]) is (run.writes["later"].fate == "kept")


@pytest.mark.slow
def test_vote_is_not_drawn_where_it_cannot_matter() -> None:
    """If one of three nodes fails, the other two continue, whichever has the vote."""
    one = cluster("A, B, C", "", may="{fault: crash, node: A, at_most: 1}")
    all_ways = check(one, reductions=DEFAULT_REDUCTIONS - {Reduction.TIES})
    assert check(one).schedules < all_ways.schedules
    assert set(check(one).writes["edit"].fates) == set(all_ways.writes["edit"].fates)
    orderly = cluster("A, B, C", "  - {do: Stop-ClusterNode C}\n  - {do: Stop-ClusterNode B}\n")
    assert check(orderly).schedules == 1


@pytest.mark.long
def test_pruned_vote_choices_add_no_outcomes() -> None:
    compared = 0
    for seed in range(sizes.SEEDS):
        document = made(seed)
        if document["cluster"]["profile"] != "wsfc":
            continue
        document["cluster"]["quorum"] = {"model": "NodeMajority"}
        try:
            found = failsim.loads(failsim.syntax.yaml_writer.write(document))
            least, most = (
                check(found, at_most=400, reductions=each)
                for each in (DEFAULT_REDUCTIONS, DEFAULT_REDUCTIONS - {Reduction.TIES})
            )
        except failsim.ScenarioError, RunError:
            continue
        if least.complete and most.complete:
            compared += 1
            assert {label: set(each.fates) for label, each in least.writes.items()} == {
                label: set(each.fates) for label, each in most.writes.items()
            }, seed
    assert compared


@pytest.mark.parametrize(
    ("quorum", "step", "drawn"),
    [
        ("model: NodeMajority", "", True),
        ("model: NodeMajority, dynamic: false", "", False),
        ("model: NodeAndDiskMajority", "", False),
        ("model: NodeAndDiskMajority", "  - {fault: quorum-offline}", True),
        ("model: NodeAndDiskMajority", "  - {do: Set-ClusterQuorum -NodeMajority}", True),
        ("model: DiskOnly", "", False),
    ],
)
def test_scenario_controls_whether_the_vote_is_drawn(quorum: str, step: str, drawn: bool) -> None:
    assert may_be_drawn(cluster("A, B", step, quorum)) is drawn


def test_sweep_that_predates_vote_draws_is_rerun_and_kept(tmp_path: Path) -> None:
    found = cluster("A, B", FAILS + TYPED, "model: NodeMajority")
    with pytest.MonkeyPatch.context() as patched:
        patched.setattr("failsim.explore.sweep.may_be_drawn", lambda scenario: False)
        failsim.sweep(found, seeds=2, out=tmp_path)
    before = (tmp_path / "sweep.log").read_bytes()
    assert "run again" in failsim.sweep(found, seeds=3, out=tmp_path).folder_note
    assert (tmp_path / "sweep.log").read_bytes().startswith(before)
