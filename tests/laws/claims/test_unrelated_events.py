"""In a scenario with two or three unrelated events, no cause names one that did not matter. Only the text is read."""

import re
from collections import Counter
from random import Random

import pytest

from tests.laws.claims.designs import generate
from tests.laws.claims.documents import edit, load
from tests.support.runs import run_once

PHASE = re.compile(r" takes \d")
ALSO = "even without"
BY_NUMBER = "(?!)"
"""The pattern of a step that is named only by its number."""


def list_events(random, plan, role):
    """Return steps, each with the pattern of a sentence that blames it. No two have the same pattern."""

    def on_node(step, words):
        node = random.choice(plan.nodes)
        return step(node), rf"\b{node}\b(, N\d| and N\d)* {words}"

    def lasting():
        return random.choice([{}, {"for": "1min"}, {"for": "4min"}])

    resource = plan.groups[role].resources[-1]
    name = re.escape(resource)
    # A start that times out also fails, whichever step has led to it.
    failed = BY_NUMBER if "PendingTimeout" in plan.resources[resource].properties else "failed"
    failures = [
        ({"fault": "fail", "resource": resource}, f"{name} ({failed}|ended)"),
        ({"fault": "unavailable", "resource": resource, **lasting()}, f"{name} ({failed}|was unavailable)"),
    ]
    events = [
        on_node(lambda node: {"fault": "crash", "node": node, **lasting()}, "crashed"),
        on_node(lambda node: {"fault": "freeze", "node": node, "for": "1min"}, "froze"),
        on_node(lambda node: {"do": f"Suspend-ClusterNode {node}"}, "is paused"),
        on_node(lambda node: {"do": f"Stop-ClusterNode {node}"}, "was stopped"),
        ({"fault": "partition", "node": random.choice(plan.nodes), **lasting()}, "network split"),
        ({"do": f"Stop-ClusterGroup '{role}'"}, BY_NUMBER),
        ({"do": f"Move-ClusterGroup '{role}'"}, BY_NUMBER),
    ]
    if role != "VM":  # a machine also fails when it is cut off from its volume
        events.append(random.choice(failures))
    if plan.quorum.has_witness:
        events.append(({"fault": "witness-offline", **lasting()}, "witness went offline"))
    return random.sample(events, random.choice([2, 3]))


def draw_test(seed):
    """Return a failing scenario, and the pattern for each of its steps."""
    design, random = generate(seed), Random(seed)
    plan = load(design).cluster
    role = random.choice([name for name in plan.groups if name != "Volume"])
    while True:
        steps, patterns = zip(*list_events(random, plan, role), strict=True)
        wanted = [{"online": True}, {"node": random.choice(plan.nodes)}, {"max_downtime": "2min"}, {"max_failovers": 0}]
        others = [{"quorum": "kept"}, {"nodes": {random.choice(plan.nodes): "Up"}}]
        expect = random.choice([*({"roles": {role: each}} for each in wanted), *others])
        timed = [{"at": f"{1 + 20 * number}min", **step} for number, step in enumerate(steps)]
        document = design | {"steps": timed, "until": "70min", "expect": expect}
        if list_failures(document):
            return document, patterns


def list_failures(document, without=None):
    """Return the wrong owner, if there is one, by each failed expectation."""
    steps = [step for number, step in enumerate(document["steps"], 1) if number != without]
    failed = run_once(load(document | {"steps": steps})).failed
    return {(each.subject, each.name, each.kind): each.found if each.kind.name == "OWNER" else "" for each in failed}


def check_causes(document, patterns, causes):
    """Without a blamed step, the failure is gone, unless a further cause says that it is not. Return their number."""
    text = "\n".join(cause for cause in causes if not (PHASE.search(cause) or cause.startswith(ALSO)))
    failures, count = list_failures(document), 0
    for number, pattern in enumerate(patterns, 1):
        is_blamed = bool(re.search(rf"{pattern}|step {number}\b", text))
        is_replaced = f"{ALSO} step {number}," in str(causes)
        if is_blamed or is_replaced:
            left = list_failures(document, number)
            # Unless a command chose the node, a role on another wrong node is another failure.
            is_gone = failures.keys() - left.keys() if "was moved" in text else failures.items() - left.items()
            is_true = failures.keys() & left.keys() if is_replaced else is_gone
            assert is_true, f"step {number} is explained falsely: {causes}, {document}"
        count += is_blamed
    return count


def is_cured_by_setting(document, evidence):
    """Whether a cause rests only on a setting, with another value of which an expectation is met."""
    edits = (edit(document, changes) for changes in evidence.remedies if evidence.observed and not evidence.length)
    return any(list_failures(document).keys() - list_failures(each).keys() for each in edits)


def check_seed(seed):
    document, patterns = draw_test(seed)
    diagnosis = run_once(load(document)).diagnosis
    causes = diagnosis.causes
    by_settings = [each.statement for each in diagnosis.evidence if is_cured_by_setting(document, each)]
    blamed = check_causes(document, patterns, [cause for cause in causes if cause not in by_settings])
    return Counter({"with a cause": bool(causes), "blamed steps": blamed, "with two causes": ALSO in str(causes)})


@pytest.mark.slow
def test_every_blamed_step_matters():
    assert sum(map(check_seed, range(30)), Counter())["blamed steps"]


def test_a_planted_false_cause_is_caught():
    steps = [{"fault": "fail", "resource": "Web"}, {"at": "5min", "do": "Stop-ClusterGroup App"}]
    cluster = {"release": "2022", "nodes": ["A", "B"], "roles": {"App": {"service": "Web"}}}
    document = {"cluster": cluster, "steps": steps, "expect": {"roles": {"App": {"online": True}}}}
    patterns = "Web failed", "taken offline"
    assert check_causes(document, patterns, ["App was taken offline by step 2"]) == 1
    for false in ("Web failed", "even without step 2, Web failed"):
        with pytest.raises(AssertionError, match="is explained falsely"):
            check_causes(document, patterns, [false])
