"""The assumptions of a review. They come from single runs of its failures, and so are those of `failsim run`."""

from collections.abc import Iterable
from typing import NamedTuple

from msgspec.structs import replace

from failsim.design.failures import Combination
from failsim.design.model import Design
from failsim.explore.assumed_settings import HEARTBEATS
from failsim.explore.deciding import find_deciding
from failsim.explore.runs.rerun import RunResult, run_scenario
from failsim.history.notes import ScenarioNote
from failsim.scenario.loader import NO_FILE
from failsim.scenario.loading.source import Source
from failsim.scenario.loading.steps import StepLoader
from failsim.scenario.model import Scenario
from failsim.scenario.times import parse_time
from failsim.syntax.yaml_document import to_yaml_node


class Example(NamedTuple):
    """The default run of one combination of failures."""

    combination: Combination
    scenario: Scenario
    run: RunResult


def run_example(design: Design, combination: Combination) -> Example:
    plan = design.scenario.cluster
    sections = combination.to_sections(plan)
    until = parse_time(sections["until"]) if "until" in sections else None
    loader = StepLoader(Source(NO_FILE, None), plan, stored=True, sites=design.sites)
    scenario = replace(design.at_rest, steps=loader.steps(to_yaml_node(sections["steps"]), until), until=until)
    return Example(combination, scenario, run_scenario(scenario))


def find_deciding_in(examples: Iterable[Example]) -> tuple[ScenarioNote, ...]:
    """Return a note for each assumed setting that decides whether a role comes back in one of the examples."""
    notes: dict[str, ScenarioNote] = {}
    for combination, scenario, run in examples:
        # No failure is repaired, so the heartbeat threshold changes only the downtime.
        scope, skipped = f" in one timing of '{combination}'", {HEARTBEATS, *notes}
        notes |= {note.key: note for note in find_deciding(scenario, [{}], only_run=run, skipped=skipped, scope=scope)}
    return tuple(notes.values())
