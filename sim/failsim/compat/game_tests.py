"""The released functions that build a game's test from a single run."""

from collections.abc import Sequence

from failsim.api import run
from failsim.history.notes import ScenarioNote
from failsim.json_types import JsonObject, without_empty
from failsim.judge.verdict import Verdict
from failsim.playground import own_scenario
from failsim.scenario.times import format_time


def build_test(
    name: str, steps: Sequence[JsonObject | None], verdict: Verdict, warnings: Sequence[ScenarioNote]
) -> JsonObject:
    sections = {
        "scenario": f"A game on {name}",
        "about": "Recorded by 'failsim play'.",
        "accept_warnings": sorted({note.code for note in warnings}),
        "recorded": True,
        "steps": list(filter(None, steps)),
        "until": format_time(verdict.history[-1].at),
        "expect": own_scenario.expect_at_end([own_scenario.follow_run(verdict)]),
    }
    return without_empty(sections)


def check_test(cluster: JsonObject, test: JsonObject) -> str:
    return next(iter(run(own_scenario.load_test(cluster, test), strict=True).reasons), "")
