"""A replica's mode under `parameters` has the same effect in every spelling, or else there is a warning."""

import json

import pytest

import failsim
from tests.support.input_errors import list_errors
from tests.support.runs import run_once


def fail_over(parameters):
    cluster = {
        "release": 2022,
        "nodes": ["SQL1", "SQL2"],
        "quorum": {"model": "CloudWitness", "witness": "account"},
        "sql_server": {"version": 2019, "availability_group": "AG", "automatic_failover": True},
        "groups": {"AG": {"resources": {"AG": {"parameters": parameters}}}},
    }
    steps, expect = [{"fault": "crash", "node": "SQL1"}], {"roles": {"AG": {"online": True}}}
    result = run_once(failsim.loads(json.dumps({"cluster": cluster, "steps": steps, "expect": expect})))
    return result.passed, [note["text"] for note in result.to_json().get("all_warnings", ())]


@pytest.mark.parametrize("spell", [str, str.lower, str.upper])
@pytest.mark.parametrize(
    ("name", "mode", "survives"),
    [
        ("AvailabilityMode.SQL2", "Asynchronous", False),
        ("AvailabilityMode.SQL2", "AsynchronousCommit", False),
        ("AvailabilityMode.SQL2", "Synchronous_Commit", True),
        ("AvailabilityMode", "Asynchronous_Commit", False),
        ("FailoverMode.SQL2", "Manual", False),
        ("FailoverMode.SQL2", "Automatic", True),
        ("FailoverMode", "Automatic", True),
    ],
)
def test_the_spelling_of_a_mode_does_not_matter(name, mode, survives, spell):
    assert fail_over({spell(name): spell(mode)}) == (survives, [])


@pytest.mark.parametrize(
    ("name", "mode"),
    [("AvailabilityMode.SQL2", 0), ("AvailabilityMode.SQL2", "Manual"), ("AvailabilityMode.SQL3", "Asynchronous")],
)
def test_a_mode_that_has_no_effect_is_an_error(name, mode):
    [error] = list_errors(fail_over, {name: mode})
    assert error.startswith(f"'{name}' has an ")
