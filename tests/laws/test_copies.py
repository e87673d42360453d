"""No replica, storage copy or pool member serves a role after missing writes, unless it caught up or was forced.

Conversely, a copy that has missed nothing, or has caught up, takes over. `check` covers every seeded run.
"""

import json
import random
from collections import Counter

import pytest

import failsim
from tests import sizes
from tests.explore.attack import CROWDED, budget
from tests.laws.copies import KINDS, ROLE, Account, random_cluster, random_fault, random_scenario, seconds
from tests.support.regressions import regression
from tests.support.runs import run_once

MILLISECOND = 1000


def check_seed(seed: int) -> Counter[str]:
    """Assert the law for one scenario. Odd seeds also pick the choices of their run."""
    kind = KINDS[seed % len(KINDS)]
    scenario = random_scenario(seed, kind)
    account = Account(scenario, kind, run_once(scenario, seed=seed if seed % 2 else None))
    violation = account.find_violation()
    assert violation is None, f"{violation}\n{json.dumps(scenario)}"
    return Counter({"compared" if account.has_missed_writes else "skipped": 1})


def check_takeover(seed: int) -> None:
    """Assert that the role survives a fault of its owner, also after another copy was away and has caught up."""
    draw, kind = random.Random(seed), KINDS[seed % len(KINDS)]
    cluster = random_cluster(draw, kind)
    if "sites" in cluster and len(cluster["nodes"]) == 3:  # the loss of the larger site would cost quorum
        cluster["nodes"].append("D")
        cluster["sites"]["West"].append("D")
    cluster["quorum"]["witness_owner"] = draw.choice(cluster["nodes"])
    absence = {"at": "10s", "for": "600s", **random_fault(draw, kind, cluster, "B")}
    loss = {"at": "30000s", **random_fault(draw, kind, cluster, "A")}  # after the FailoverPeriod of six hours
    scenario = {"cluster": cluster, "steps": draw.choice(([loss], [absence, loss])), "until": "30300s"}
    role = run_once(scenario, seed=seed if seed % 2 else None).availability.roles[ROLE]
    assert role.online, f"{role.outages[-1].reason}\n{json.dumps(scenario)}"


def check_search(seed: int) -> Counter[str]:
    """Assert that a complete `check` finds a run as bad as the worst seeded one."""
    scenario = random_scenario(seed, KINDS[seed % len(KINDS)], most_steps=2)
    scenario["until"] = f"{seconds(scenario['steps'][-1]['at']) + 200}s"
    for step in [step for step in scenario["steps"] if "for" in step][:1]:
        length = seconds(step["for"])
        step["for"] = {"between": [f"{max(1, length - 10)}s", f"{length + 10}s"]}
    worst = max(run_once(scenario, seed=each).availability.roles[ROLE].downtime for each in range(8))
    if worst < 2 * MILLISECOND:
        return Counter(skipped=1)

    scenario["expect"] = {"roles": {ROLE: {"max_downtime": f"{worst // MILLISECOND - 1}ms"}}}
    passed = failsim.check(scenario, at_most=60, progress=budget(CROWDED)).passed
    assert passed is not True, f"check passes, but a run is down for {worst // MILLISECOND} ms\n{json.dumps(scenario)}"
    return Counter({"skipped" if passed is None else "compared": 1})


@pytest.mark.parametrize("seed", range(sizes.COPIES))
def test_a_copy_that_missed_writes_does_not_serve(seed: int) -> None:
    check_seed(seed)


@pytest.mark.parametrize("seed", range(sizes.COPIES))
def test_a_current_copy_takes_over(seed: int) -> None:
    check_takeover(seed)


def test_a_removed_node_does_not_fail_the_witness_of_its_successor() -> None:
    """The isolated owner's check of the witness is due at the moment when another node takes the witness over."""
    assert run_once(**regression("a removed node checks the witness")).availability.roles[ROLE].online


def test_a_frozen_member_does_not_make_up_for_an_absent_one_that_is_behind() -> None:
    stored = regression("a pool has a frozen and an outdated member")
    assert Account(stored["scenario"], "pool", run_once(**stored)).find_violation() is None


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(sizes.COPIES_CHECKED))
def test_no_run_contradicts_check(seed: int) -> None:
    check_search(seed)


@pytest.mark.parametrize("kind", KINDS)
def test_the_account_finds_a_takeover_that_comes_too_early(kind: str) -> None:
    cluster = random_cluster(random.Random(1), kind)
    key, first, second = ("site", "West", "East") if kind == "storage" else ("node", "B", "A")
    steps = [
        {"at": "10s", "fault": "crash", key: first, "for": "600s"},
        {"at": "900s", "fault": "crash", key: second, "for": "600s"},
    ]
    fast, slow = (
        {"cluster": cluster | {"timing": {"replica_synchronization": time}}, "steps": steps, "until": "2000s"}
        for time in ("60s", "600s")
    )
    takeover = run_once(fast)
    assert Account(fast, kind, takeover).find_violation() is None
    assert "missed writes" in str(Account(slow, kind, takeover).find_violation())
    assert Account(slow, kind, run_once(slow)).find_violation() is None
