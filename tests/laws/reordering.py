"""Checks a random scenario with its nodes and roles in two orders."""

import json
from collections import Counter
from itertools import count, permutations, product
from random import Random
from typing import Any

import failsim
from failsim.explore.check import check
from tests.laws.random_scenarios import FAULTS, MAINTENANCE, Layout, Step, random_scenario
from tests.support.runs import run_once

Document = dict[str, Any]
LAWFUL = ("passes", "fails", "disclosed")
MAX_BRANCHES = 45


def cut_one_link(layout: Layout) -> Step:
    return layout.lasting("partition", between=[[node] for node in layout.random.sample(layout.cluster["nodes"], 2)])


def make_scenario(seed: int) -> Document:
    """A small scenario that expects what its default run does, so that any effect of the order can fail it."""
    scenario = random_scenario(seed, 3, kinds=(*FAULTS, *MAINTENANCE, cut_one_link), repaired=False)
    random, cluster = Random(f"order {seed}"), scenario["cluster"]
    for group in cluster["groups"].values():
        if random.random() < 0.5:  # the IDs of the other nodes then decide the next owner
            group.setdefault("preferred_owners", [group["owner"]])
    if cluster["release"][:3] in ("201", "202") and random.random() < 0.5:
        cluster["properties"] = {"ClusterEnforcedAntiAffinity": random.randint(0, 1)}
        for group in {group["owner"]: group for group in cluster["groups"].values()}.values():
            group.setdefault("properties", {})["AntiAffinityClassNames"] = ["apart"]

    verdict, name = run_once(scenario), random.choice(list(cluster["groups"]))
    role, resource = verdict.availability.roles[name], verdict.resources[f"{name}App"]
    expectations = [
        {"roles": {name: {"online": True}}},
        {"roles": {name: {"max_downtime": f"{role.downtime // 1_000 + 1}ms"}}},
        {"quorum": "kept"},
    ]
    if resource["node"]:
        expectations += [{"resources": {f"{name}App": {"node": resource["node"]}}}] * 2
    return {**scenario, "expect": random.choice(expectations)}


def is_small(scenario: Document) -> bool:
    """Whether its search is so short that `check` can finish it in every other order too."""
    branches = count()

    def count_branch(*_: int) -> None:
        if next(branches) > MAX_BRANCHES:
            raise OverflowError

    try:
        check(failsim.loads(json.dumps(scenario)), progress=count_branch)
    except OverflowError:
        return False
    return True


def list_orders(scenario: Document) -> list[Document]:
    """The scenario with its nodes and roles in every order, starting with its own."""
    cluster = scenario["cluster"]
    return [
        {**scenario, "cluster": {**cluster, "nodes": list(nodes), "groups": dict(groups)}}
        for nodes, groups in product(permutations(cluster["nodes"]), permutations(cluster["groups"].items()))
    ]


def find_note(checked: failsim.Check) -> str:
    doubt = "".join(note.parts.statement.rpartition(". ")[2] for note in checked.order_notes)
    return next((entry.why for entry in checked.assumptions if entry.code == "list-order"), doubt)


def compare_orders(seed: int, scenario: Document | None = None) -> str:
    """Return one of `LAWFUL`, or else what is wrong."""
    scenario, *others = list_orders(scenario or next(filter(is_small, map(make_scenario, count(100 * seed)))))
    first, second = failsim.check(scenario), failsim.check(Random(seed).choice(others))
    notes = find_note(first), find_note(second)
    if first.meets_expectations is None or second.meets_expectations is None:
        return "inconclusive"
    if first.finds_no_failure != second.finds_no_failure:
        return "disclosed" if all(notes) else "silent"
    if any(notes):
        is_needed = any(failsim.check(other).finds_no_failure != first.finds_no_failure for other in others)
        return "disclosed" if is_needed else f"needless note: {max(notes)}"
    return "passes" if first.finds_no_failure else "fails"


def check_seed(seed: int) -> Counter[str]:
    """Assert that no order decides silently. A needless note or an inconclusive check is only counted."""
    result = compare_orders(seed)
    assert result != "silent", "two orders have different verdicts, and no note says so"
    return Counter([result.partition(":")[0]])
