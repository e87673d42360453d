"""Plays with the user's own cluster.

Each request has all of the user's actions. The simulation continues from the previous request if they extend it, and
otherwise starts again, as after Undo.

Holds:    files are read only by `OwnGame.__init__`. An answer does not depend on which requests came before, except
          that it may repeat a warning.
"""

import os
from collections.abc import Iterator, Sequence
from pathlib import Path

from msgspec.structs import replace

from failsim.api import import_cluster
from failsim.cluster.profile import Profile
from failsim.harness.session import Session, SimulationError
from failsim.history import events
from failsim.history.notes import UNCHECKED_LOSS, ScenarioNote
from failsim.inventory.model import is_collected
from failsim.json_types import JsonObject
from failsim.judge.verdict import Verdict
from failsim.judge.wording import format_elapsed
from failsim.playground.own_actions import TURN, OwnAction, OwnRequest, build_steps, list_settings
from failsim.playground.own_scenario import build_test, check_test
from failsim.report.picture import tell
from failsim.scenario.loader import NO_FILE, load_variants, loads, resolve_document
from failsim.scenario.loading.sites import load_sites
from failsim.scenario.loading.source import Source
from failsim.scenario.loading.steps import StepLoader
from failsim.scenario.times import parse_time
from failsim.syntax import yaml_writer
from failsim.syntax.yaml_document import to_yaml_node

Actions = tuple[OwnAction, ...]


class OwnGame:
    """`file`: a cluster file, a scenario or a collected cluster. Raises ScenarioError and ClusterError."""

    def __init__(self, file: str) -> None:
        # Load the file by itself first, so that an error names it, and not the scenario that refers to it.
        load = import_cluster if is_collected(Path(file)) else load_variants
        load(file)
        self.path = Path(os.path.abspath(file))

        self._reference: JsonObject = {"cluster": self.path.name}
        self._document = resolve_document(Source(NO_FILE, self.path.parent), to_yaml_node(self._reference)).data()
        if matrix := self._document.get("matrix"):  # a game has only one cluster, so take the first variant
            self._reference["matrix"] = self._document["matrix"] = {key: each[:1] for key, each in matrix.items()}
        self._scenario = replace(loads(yaml_writer.write(self._document)), recorded=True)

        self._source = Source(NO_FILE, None)
        self._source.code_page = self._scenario.code_page
        described = to_yaml_node(self._scenario.origin.cluster)
        self._sites = load_sites(self._source, described, self._scenario.cluster.nodes)

        self._session: Session | None = None
        self._played: list[JsonObject | None] = []
        self._warnings: dict[Actions, list[ScenarioNote]] = {}

    def describe(self) -> JsonObject:
        """Return the game as a level of the page: what it needs for its controls, and the first response."""
        plan = self._scenario.cluster
        menu = {
            "file": self.path.name,
            "sites": list(self._sites),
            "networks": list(plan.declared_networks),
            "settings": list(dict.fromkeys(list_settings(self._scenario))),
            "drains": plan.since("2012"),
            "has_witness": plan.quorum.has_witness or plan.profile is Profile.NT4,
        }
        return {"id": self.path.name, "own": menu, "first": self.answer(OwnRequest("own"))}

    def answer(self, request: OwnRequest) -> JsonObject:
        """Return the frames of the last action, or the scenario to download. Raises ValueError for a bad action."""
        actions = request.actions
        steps = build_steps(actions, list(self._sites))
        verdict = self._simulate(steps)

        # The scenario expects each write's fate, so it needs no warning about a write that nothing checks.
        warnings = [
            note for note in verdict.all_warnings if note.code != UNCHECKED_LOSS or note in verdict.step_warnings
        ]
        if request.kind == "download":
            test = build_test(self.path.name, steps, verdict, warnings)
            head = {key: test.pop(key) for key in ("scenario", "about")}
            return {
                "file": f"{self.path.stem}-test.yaml",
                "scenario": yaml_writer.write(head | self._reference | test),
                "problem": check_test(self._document, test),
            }

        self._warnings[actions] = warnings
        known = self._warnings.get(actions[:-1], ()) if actions else ()
        frames = list(_list_frames(verdict, len(actions), [note for note in warnings if note not in known]))
        return {"frames": frames, "command": ((steps and steps[-1]) or {}).get("do", "")}

    def _simulate(self, steps: list[JsonObject | None]) -> Verdict:
        """Run to the end of the last turn. Raises SimulationError."""
        # A step that is refused can leave the session in any state, so the session is kept only after a success.
        session, self._session = self._session, None
        if session is None or steps[: len(self._played)] != self._played:
            loader = StepLoader(self._source, self._scenario.cluster, sites=self._sites)
            loader.recorded = True
            session, self._played = Session(self._scenario, loader, None), []

        for turn, step in list(enumerate(steps))[len(self._played) :]:
            if step:
                session.advance(parse_time(step["at"]), lambda: False)
                session.start(step)
            session.advance((turn + 1) * TURN, lambda: False)

        monitor = session.monitor.copy()
        verdict = Verdict(session.build_history(monitor), monitor=monitor)
        # No test could pass after a command whose effect is unknown.
        for skipped in verdict.history:
            if isinstance(skipped, events.PassedOver) and skipped.step:
                raise SimulationError(f"failsim cannot analyze it ({skipped.why})")
        self._session, self._played = session, steps
        return verdict


def _list_frames(verdict: Verdict, turns: int, warnings: Sequence[ScenarioNote]) -> Iterator[JsonObject]:
    """Yield the main events of the last turn, its new warnings, and its result."""
    start = (turns - 1) * TURN
    *scenes, end = tell(verdict, after=start)
    for scene in scenes if turns else ():
        saved = scene.picture.store and scene.picture.store.copy  # the value that a save or restore carries
        frame = {"time": scene.at / 1e6, "picture": scene.picture, "value": saved and saved.value}
        yield frame | {"event": scene.kind, "sentence": scene.sentence}

    still = {"time": end.at / 1e6, "picture": end.picture}
    for note in warnings:
        yield still | {"event": "warning", "sentence": word_warning(note)}

    roles = end.picture.roles
    state = f"{sum(role.state == 'online' for role in roles)} of {len(roles)}"
    sentence = f"Roles online{f' after {format_elapsed(TURN)}' if turns else ''}: {state}."
    yield still | {"event": "note", "sentence": sentence, "output": "\n".join(_list_results(verdict, start))}


def word_warning(note: ScenarioNote) -> str:
    """Return a warning without the step number and the advice, which are for the author of a scenario."""
    return note.with_parts(place="", advice="").text


def _list_results(verdict: Verdict, start: int) -> Iterator[str]:
    """Yield what a typed command printed, the downtimes that have grown since `start`, and the fate of every edit."""
    for event in verdict.history:
        if event.at > start and isinstance(event, events.Command | events.Completed) and event.output:
            yield event.output.rstrip()
        elif isinstance(event, events.End):
            yield from (f"{step} is still running" for step in event.unfinished)
    for name, role in verdict.availability.roles.items():
        if any(outage.start + outage.length > start for outage in role.outages):
            yield f"{name}: down for {format_elapsed(role.downtime)} in total"
    for write in verdict.told:
        cause = f" ({write.cause})" if write.cause else ""
        yield f"{write.label}: {write.value or write.key} on {write.node} is {write.fate}{cause}"
