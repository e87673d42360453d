"""Shrinking: from a run that shows something to the smallest scenario that still does.

Over everything at once: steps and faults, nodes, groups, resources, checkpoints, registries, times, commands, values,
timers, and the choices of the schedule. What was drawn is first written out (`explicit`); then whatever a pass of
`smaller` proposes is taken if it loads, still shows the target, and is smaller by `measure`.

Holds:   the same input gives the same output; shrinking that again changes nothing, since no proposal is taken that is
         not smaller; every step of the result is run, unless the input had steps that were not.
"""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import msgspec

from failsim.driver.run import RunError
from failsim.explore.repair.adviser import Adviser
from failsim.explore.runs.pinned_scenario import Document, explicit, pinned
from failsim.explore.runs.rerun import Told, tell, token
from failsim.explore.runs.token import Recipe
from failsim.explore.shrinker.passes import PASSES, inversions
from failsim.explore.shrinker.target import Failure, ShrinkError, Target, chosen
from failsim.history import events
from failsim.judge.verdict import Verdict
from failsim.procedure.scenario_builder import with_profile
from failsim.scenario.loader import loads, of_document
from failsim.scenario.model import Scenario
from failsim.scenario.times import parse_time
from failsim.syntax.yaml_document import ScenarioError, compose, item_of, read_bytes
from failsim.syntax.yaml_writer import write

Measure = tuple[Any, ...]


class Shrunk(msgspec.Struct, frozen=True, kw_only=True):
    """The smallest scenario found: its YAML `text`, the `verdict` of its run, and how many candidates were `tried`."""

    text: str
    scenario: Scenario
    verdict: Verdict
    steps_before: int
    tried: int

    def __repr__(self) -> str:
        return f"<{self.scenario!r}, shrunk from {self.steps_before} steps to {self.steps}>"

    @property
    def steps(self) -> int:
        """The number of steps, including faults."""
        return len(self.scenario.steps)


def shrink(scenario: Scenario, recipe: Recipe, told: Told, *, write_label: str | None = None) -> Shrunk:
    """The smallest scenario that shows what this run does. Raises ShrinkError.

    `write_label`: the label or id of the write whose fate and cause are kept; by default what `target.chosen` says.
    """
    document, folder = _document(scenario)
    verdict = Verdict(told.history, monitor=told.monitor)
    target, step = chosen(verdict, document.get("expect", {}), write_label)
    document = _as_called(document, recipe, scenario, target)
    search = _Search(target, folder, len(_end(told).unfinished))
    found = search.started(document, told, step)
    before = len(found["steps"])
    found = search.smallest(found)
    text = write(_told(found, target, search.verdict(found)))
    final = loads(text, folder=folder)
    run = tell(final)
    shown = Verdict(run.history, token(final, run), adviser=Adviser(final, run.taken, None, None), monitor=run.monitor)
    assert target.shown_by(shown), f"the shrunk scenario does not show {target}"
    return Shrunk(text=text, scenario=final, verdict=shown, steps_before=before, tried=search.tried)


def measure(document: Document) -> Measure:
    """How large a scenario is, the weightiest first; no two different documents are equal."""
    steps = document["steps"]
    text = write(document)
    cluster = document["cluster"]
    groups = [group or {} for group in (cluster.get("groups") or {}).values()]
    resources = [each or {} for group in groups for each in (group.get("resources") or {}).values()]
    times = [parse_time(step["at"].removeprefix("+")) for step in steps if isinstance(step.get("at"), str)]
    return (
        len(steps) + len(document.get("may", [])),
        sum(len(step["do"]) if isinstance(step.get("do"), list) else 1 for step in steps),
        len(cluster["nodes"]) + len(groups) + len(resources),
        sum(len(each.get("checkpoints", [])) for each in resources),
        len(document.get("choices", {})),
        _entries(document),
        inversions(document),
        len(text),
        sum(times),
        text,
    )


class _Search:
    """Proposals, tried; what has been tried is not tried again."""

    def __init__(self, target: Target, folder: Path | None, unfinished: int) -> None:
        self.target = target
        self.folder = folder
        self.unfinished = unfinished
        self.tried = 0
        self._seen: dict[str, Document | None] = {}

    def started(self, document: Document, told: Told, step: int | None) -> Document:
        """The document to begin with: the run written out, or where that is another run, its choices pinned."""
        labelled = document if step is None else _labelled(document, step, self.target)
        bare = {key: each for key, each in labelled.items() if key != "choices"}
        written = explicit(bare, told.taken, told.history[-1].at)
        for candidate in (written, {**bare, "steps": bare.get("steps", []), **pinned(told.taken)}):
            found = self.shows(candidate)
            if found is not None:
                return found
        raise ShrinkError("cannot convert this run to a standalone scenario; use 'failsim replay' to repeat it")

    def smallest(self, document: Document) -> Document:
        """Take every smaller proposal of every pass, until none is left."""
        before = None
        while document is not before:
            before = document
            for propose in PASSES:
                document = self._passed(document, propose)
        return document

    def _passed(self, document: Document, propose: Any) -> Document:
        """One pass: where a proposal is taken, those in the same place are asked for anew."""
        size, place = measure(document), 0
        proposals = propose(document)
        while place < len(proposals):
            found = self.shows(proposals[place]) if _is_smaller(proposals[place], size) else None
            if found is None:
                place += 1
                continue
            document, size = found, measure(found)
            proposals = propose(document)
        return document

    def shows(self, document: Document) -> Document | None:
        """The document with the choices that its run takes, if it shows the target; else None."""
        name = json.dumps(document)
        if name not in self._seen:
            self._seen[name] = self._shows(document)
        return self._seen[name]

    def _shows(self, document: Document) -> Document | None:
        try:
            scenario = of_document(item_of(document), self.folder)
            told = tell(scenario)
        except (ScenarioError, RunError, AssertionError):
            return None
        self.tried += 1
        unfinished = len(_end(told).unfinished)
        if unfinished > self.unfinished or not self.target.shown_by(Verdict(told.history, monitor=told.monitor)):
            return None
        bare = {key: each for key, each in document.items() if key != "choices"}
        return bare | pinned({name: each for name, each in told.taken.items() if name in scenario.choices})

    def verdict(self, document: Document) -> Verdict:
        """The run of a document."""
        told = tell(of_document(item_of(document), self.folder))
        return Verdict(told.history, monitor=told.monitor)


def _is_smaller(document: Document, size: Measure) -> bool:
    try:
        return measure(document) < size
    except (KeyError, TypeError, AttributeError, ValueError):
        return False  # nonsense: the loader would say so


def _document(scenario: Scenario) -> tuple[Document, Path | None]:
    """The scenario's YAML as data, and the folder of the files that it names. Raises ShrinkError."""
    folder = Path(scenario.file).parent if scenario.file else None
    if scenario.text:
        data = scenario.text.encode("utf-8", "surrogatepass")
    elif scenario.file:
        data = read_bytes(Path(scenario.file), scenario.file)
    else:
        raise ShrinkError("cannot shrink a scenario that was built in Python; save it as a YAML file first")
    document: Document = compose(data, scenario.file or "<scenario>").data()
    return document, folder


def _as_called(document: Document, recipe: Recipe, scenario: Scenario, target: Target) -> Document:
    """The document with what the call said instead of it, titled for the target, and expecting only what must fail."""
    called: dict[str, str] = {}
    if recipe.policy is not None:
        called["policy"] = str(recipe.policy)
    ran = scenario if recipe.profile is None else scenario.under(recipe.profile)
    found = {key: each for key, each in document.items() if key not in ("about", "expect")}
    found |= {"scenario": target.title, "cluster": with_profile(document["cluster"], ran.generation) | called}
    if recipe.until is not None:
        found["until"] = f"{recipe.until}us"
    return found | ({"expect": target.stated} if isinstance(target, Failure) else {})


def _labelled(document: Document, step: int, target: Target) -> Document:
    """The document with the target's label at its step."""
    steps = list(document["steps"])
    steps[step] = {**steps[step], "as": getattr(target, "label", "write")}
    return {**document, "steps": steps}


def _told(document: Document, target: Target, verdict: Verdict) -> Document:
    """The document with its story in front, and what it shows as what it expects."""
    found = {key: each for key, each in document.items() if key not in ("scenario", "expect")}
    story = target.story(verdict)
    about = {"about": " ".join(story)} if story else {}
    expect = document.get("expect") or target.expected(verdict)
    return {"scenario": target.title, **about, **found, **({"expect": expect} if expect else {})}


def _entries(value: Any) -> int:
    if isinstance(value, dict | list):
        return 1 + sum(map(_entries, value.values() if isinstance(value, dict) else value))
    return 1


def _end(told: Told) -> events.End:
    end = told.history[-1]
    assert isinstance(end, events.End), f"a history ends with {end!r}"
    return end
