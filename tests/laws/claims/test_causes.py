"""Every cause and fix survives the run that it implies, with the cluster document edited as a user would edit it."""

from collections import Counter
from random import Random

import pytest
from msgspec.structs import replace

from failsim.judge.outages import Change, Evidence
from tests.laws.claims.designs import generate
from tests.laws.claims.documents import edit, load
from tests.support.runs import run_once


def list_tests(seed):
    design, random = generate(seed), Random(seed)
    plan = load(design).cluster
    role = random.choice([name for name in plan.groups if name != "Volume"])
    owner = plan.first_owner(role)
    steps = [
        {"fault": "crash", "node": owner},
        {"fault": "fail", "resource": plan.groups[role].resources[-1]},
        {"do": f"Move-ClusterGroup '{role}'"},
        {"fault": "partition", "node": owner},
        *({"fault": "crash", "site": site} for site in list(design["cluster"].get("sites", ()))[:1]),
    ]
    for step in steps:
        limit = random.choice(["2s", "30s", "70s"])
        expect = {"quorum": "kept", "roles": {role: {"online": True, "max_downtime": limit}}}
        yield design | {"steps": [{"at": "60s", **step}], "expect": expect}


def list_failures(run):
    return {(each.subject, each.name, each.kind) for each in run.failed}


def list_down(run):
    return {name for name, role in run.availability.roles.items() if not role.serves_clients}


def check_evidence(document, run, evidence, is_fix):
    for changes in evidence.remedies:
        other = run_once(load(edit(document, changes)))
        if is_fix:
            assert other.passed, f"Do Y: {evidence}"
            assert list_down(other) <= list_down(run), f"Do Y: {evidence}"
            continue
        before, after = (sum(each.length for each in one.outages.get(evidence.role, ())) for one in (run, other))
        is_shorter = evidence.length and before - after >= evidence.length * 0.6
        assert is_shorter or list_failures(run) - list_failures(other), f"X is the cause: {evidence}"


def check_seed(seed):
    counts = Counter()
    for document in list_tests(seed):
        run = run_once(load(document))
        diagnosis = run.diagnosis
        assert {each.statement for each in diagnosis.evidence} == {*diagnosis.causes, *diagnosis.fixes}
        for evidence in diagnosis.evidence:
            assert evidence.remedies or evidence.observed
            is_fix = evidence.statement in diagnosis.fixes
            check_evidence(document, run, evidence, is_fix)
            counts["Do Y" if is_fix else "X is the cause" if evidence.remedies else "observed"] += 1
    return counts


@pytest.mark.slow
def test_causes_and_fixes_survive_their_changes():
    counts = sum(map(check_seed, range(40)), Counter())
    assert counts["X is the cause"]
    assert counts["Do Y"]


@pytest.mark.parametrize(("is_fix", "row"), [(False, "X is the cause"), (True, "Do Y")])
def test_a_planted_false_statement_is_caught(is_fix, row):
    cluster = {"release": "2022", "nodes": ["A", "B", "C"], "roles": {"App": {"service": "Web"}}}
    expect = {"roles": {"App": {"max_downtime": "10s"}}}
    document = {"cluster": cluster, "steps": [{"fault": "crash", "node": "A"}], "expect": expect}
    run = run_once(load(document))
    true = next(each for each in run.diagnosis.evidence if each.remedies)
    check_evidence(document, run, true, is_fix=False)
    remedies = ((Change("resource_offline", 10_000, ("Web",)),),)
    false = Evidence("stop Web sooner", remedies) if is_fix else replace(true, remedies=remedies)
    with pytest.raises(AssertionError, match=row):
        check_evidence(document, run, false, is_fix)
