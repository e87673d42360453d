"""Reasons and failures are data now, but programs that use them as plain text still work."""

import msgspec
from msgspec.structs import replace

import failsim
from failsim.history.events import NodeState
from failsim.judge.outages import Obstacle, ObstacleKind, obstacles, stops

SCENARIO = """
scenario: a role that does not start by itself
cluster:
  profile: wsfc
  nodes: [A, B, C]
  groups: {G: {properties: {Priority: 0}, resources: {R: {}}}}
steps: [{at: 10s, fault: partition, between: [[A], [B, C]]}]
expect: {resources: {R: Online}, roles: {G: {online: true}}}
"""


def test_failures_can_be_serialized_strictly():
    scenario = failsim.loads(SCENARIO.replace("partition, between: [[A], [B, C]]", "crash, node: A"))
    assert b"expected online" in msgspec.json.encode(failsim.check(scenario, jobs=1).to_json())
    assert b"expected Online" in msgspec.json.encode(list(failsim.sweep(scenario, seeds=1, jobs=1).failing))


def test_a_sweep_takes_its_failures_as_text():
    swept = failsim.sweep(failsim.loads(SCENARIO), seeds=1, jobs=1)
    built = type(swept)(scenario=swept.scenario, seeds=1, writes={}, anomalies={}, failing=swept.failing)
    assert (built.passed, built.failures) == (False, swept.failures)
    assert replace(swept, failing={}).passed is True

    own = replace(swept, failing={"too slow": next(iter(swept.failing.values()))})
    assert own.failures == ("too slow (in 1 of 1 runs, first with seed 0)",)


def test_a_loss_map_takes_its_failures_as_text():
    scenario = failsim.loads(SCENARIO.replace("at: 10s", "at: {between: [10s, 11s]}"))
    drawn = failsim.loss_map(scenario, "step/1", at_most=1)
    assert b"expected Online" in msgspec.json.encode(drawn.failures)
    assert replace(drawn, failures=(), left=()).passed is True
    assert replace(drawn, failures=("too slow",)).as_strict().failures[0] == "too slow"

    built = type(drawn)(scenario=scenario, windows=(), parts=(), summed=False, schedules=1, left=(), failures=("slow",))
    assert (built.passed, built.failure_lines) == (False, ("slow",))


def test_outages_are_still_described_as_text():
    history = failsim.run(failsim.loads(SCENARIO)).history
    down = next(event for event in history if isinstance(event, NodeState) and event.state == "Down")
    assert stops.Stops(history).describe_stop(down) == "lost quorum: 1 of 3 votes"
    assert stops.stated_number(history[0], ("Nodes", "1"), "NodeWeight", 7) == 7
    assert "No Auto Start" in obstacles.ClusterSnapshot(history).describe_held_back("G")
    paused = Obstacle(node="B", kind=ObstacleKind.PAUSED)
    assert obstacles.describe_obstacles([paused]) == "no other node could take the role (B is paused)"
