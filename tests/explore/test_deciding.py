"""An assumed setting is reported if, and only if, its alternative changes the result."""

import pytest

import failsim
from failsim.driver.run import RunError
from failsim.explore import deciding
from tests.laws.deciding import check_seed


def crash(limit=None, **cluster):
    groups = {"App": {"owner": "B", "resources": {"Service": {}}}}
    return {
        "scenario": "Crash",
        "cluster": {"release": 2022, "nodes": ["A", "B", "C"], "groups": groups} | cluster,
        "steps": [{"fault": "crash", "node": "B"}],
    } | ({"expect": {"roles": {"App": {"max_downtime": limit}}}} if limit else {})


def sweep(scenario):
    return failsim.sweep(scenario, seeds=2)


@pytest.mark.parametrize("command", [failsim.run, failsim.check, sweep])
@pytest.mark.parametrize(
    ("scenario", "passed", "keys"),
    [
        (crash("20s"), True, ["timing.heartbeats_missed"]),
        (crash("60s"), True, []),
        (crash("2s"), False, []),
        (crash("20s", properties={"SameSubnetThreshold": 10}), True, []),
        (crash("20s", release=2016), True, []),
        (crash(nodes=["A", "B"]), True, ["quorum.model"]),
    ],
)
def test_only_a_deciding_setting_is_reported(command, scenario, passed, keys):
    result = command(scenario)
    assert (result.passed, [note.key for note in result.deciding]) == (passed, keys)


def test_a_review_names_the_failure_that_a_setting_decides():
    [review] = failsim.survive(crash(nodes=["A", "B"]), classes="one-node")
    [note] = review.deciding
    assert note.brief == (
        "Assumed: the cluster has a disk witness. Without a witness, App stays down in one timing of 'node B'. "
        "Set 'model' under 'quorum:'."
    )


def test_an_alternative_that_cannot_run_is_reported(monkeypatch):
    def refuse(*_, **__):
        raise RunError("too long")

    run = failsim.run(crash("60s", quorum={"model": "NodeMajority"}))
    monkeypatch.setattr(deciding, "run_scenario", refuse)  # nothing has been tried yet
    [note] = run.deciding
    assert "With 30, the result is unknown: too long." in note.brief


@pytest.mark.bulk
@pytest.mark.parametrize("seed", range(4))
def test_the_output_agrees_with_the_oracle(seed, tmp_path):
    check_seed(seed, tmp_path)
