"""Laws of the rule: a file has one verdict, whichever route asks for it and however it states its expectations."""

import random

import pytest

import failsim
from failsim.cli import main
from tests.routes.rule_cases import CRASH, MOVE, START, STOP, TIMES, WITNESS, edit, shop
from tests.support.builder import do, fault, wait

EXIT_CODES = {True: 0, False: 1, None: 3}
REFUSED = r"Remove-ClusterCheckpoint -ResourceName Till -CheckpointName SOFTWARE\Absent -Force"
EVENTS = {
    "restart": [do(STOP, at="1min"), do(START, at="2min")],
    "move": [do(MOVE, at="1min")],
    "crash": [CRASH | {"at": "1min", "for": "2min"}],
    "kill": [fault("fail", resource="Till", at="1min")],
}
ANY_TIME = {"between": ["1s", "3min"]}
ONLINE = {"Shop": {"online": True}}

SAFE = {
    "early edit": lambda draft: draft.steps(edit(at={"between": ["1s", "30s"]})).expect(changes="survive"),
    "generous limit": lambda draft: draft.expect(roles={"Shop": {"max_downtime": "1h"}}),
}
VARIATIONS = SAFE | {
    "edit at any time": lambda draft: draft.steps(edit(at=ANY_TIME)).expect(changes="survive"),
    "no expectation": lambda draft: draft.steps(edit(at=ANY_TIME, on="B")),
    "other expectation": lambda draft: draft.steps(edit(at=ANY_TIME)).expect(roles=ONLINE),
    "tight limit": lambda draft: draft.expect(roles={"Shop": {"max_downtime": "28s"}}),
    "refused step": lambda draft: draft.steps(do(REFUSED, at="10s")).expect(roles=ONLINE),
}


def draw_cluster(draw):
    timing = {"node_boot": "1min"} | draw.choice([TIMES, {}])
    return shop(*draw.choice(["AB", "ABC"]), release=draw.choice([2016, 2022]), timing=timing, quorum=WITNESS)


def call(*arguments):
    with pytest.raises(SystemExit) as stop:
        main(list(arguments))
    return stop.value.code or 0


@pytest.mark.sampled(first=7)
@pytest.mark.parametrize("seed", range(140))
def test_every_route_gives_one_verdict_that_no_run_contradicts(seed, tmp_path, monkeypatch):
    draw = random.Random(seed)
    name, vary = list(VARIATIONS.items())[seed % len(VARIATIONS)]
    draft = vary(draw_cluster(draw).steps(*draw.choice(list(EVENTS.values()))))
    monkeypatch.chdir(tmp_path)
    (tmp_path / "a.yaml").write_text(draft.to_yaml(), "utf-8")

    passed = failsim.run("a.yaml").passed
    assert failsim.check("a.yaml").passed is passed
    assert [call(command, "a.yaml") for command in ("run", "check", "report")] == [EXIT_CODES[passed]] * 3
    assert passed or name not in SAFE

    slow = draft.cluster(timing={"resource_online": "30s", "resource_offline": "20s"} | draft_timing(draft))
    for scenario in (draft.load(), slow.load()) if passed else ():
        assert not [each for each in range(4) if failsim.run(scenario, seed=each).failures]


def draft_timing(draft):
    return draft.load().origin.cluster["timing"]


EXPECTATIONS = [
    {"registry": {"B": {r"HKLM\SOFTWARE\Shop": {"Port": 81}}}},
    {"roles": {"Shop": {"online": True, "node": "B"}}},
    {"resources": {"Till": "Online"}},
    {"nodes": {"A": "Up"}},
]


@pytest.mark.sampled(first=8)
@pytest.mark.parametrize("seed", range(160))
def test_an_expectation_means_the_same_in_a_last_step(seed):
    draw = random.Random(seed)
    change = edit(at=draw.choice(["5s", "64s", "95s", "4min"]), on=draw.choice(["B", {"owner_of": "Shop"}]))
    draft = draw_cluster(draw).steps(*draw.choice(list(EVENTS.values())), change)
    expected = EXPECTATIONS[seed % len(EXPECTATIONS)]
    at_end = draft.steps(wait("20min")).expect(**expected)
    in_step = draft.steps(wait("20min"), {"expect": expected})
    assert failsim.run(in_step.load()).passed is failsim.run(at_end.load()).passed


ACTIONS = [
    lambda sim: sim.do(edit()["do"], on="A"),
    lambda sim: sim.do(edit()["do"], on="B"),
    lambda sim: sim.do(STOP),
    lambda sim: sim.do(START),
    lambda sim: sim.do("Move-ClusterGroup Shop"),
    lambda sim: sim.fault("crash", node="A"),
    lambda sim: sim.fault("crash", node="B", for_="1min"),
    lambda sim: sim.advance("3s"),
    lambda sim: sim.advance("5min"),
    lambda sim: sim.advance("5min"),
]


@pytest.mark.sampled(first=40)
@pytest.mark.parametrize("seed", range(400))
def test_a_simulation_gets_the_verdict_of_its_exported_file(seed):
    draw = random.Random(seed)
    cluster = draw.choice([draw_cluster(draw), shop(quorum=None), shop(quorum=None, release=None)])
    choices = draw.choice([None, None, None, {"no-such-choice/1": 1}])
    sim = failsim.Simulation(cluster.load(), draw.choice([None, seed]), choices=choices)
    for action in draw.choices(ACTIONS, k=draw.randint(1, 5)):
        action(sim)
    expect = draw.choice([None, {"quorum": "kept"}, {"roles": ONLINE}, {"roles": {"Shop": {"max_downtime": "35s"}}}])
    assert failsim.run(failsim.loads(sim.to_yaml(expect))).passed is sim.result(expect).passed
