"""Hypothesis strategies for runs, schedules and scenarios, and state machines for simulations.

    from hypothesis import given
    import failsim

    @given(failsim.strategies.runs("my.yaml"))
    def test_the_edit_survives(run):
        assert run.writes["edit"].fate is failsim.Fate.KEPT

A failing example shrinks towards the run that takes the default for every choice, and is printed with its replay token.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from failsim.json_types import JsonObject

try:
    from hypothesis import strategies as st
except ImportError:  # pragma: no cover - the tests have it
    raise ImportError(
        "failsim.strategies needs Hypothesis; install it with: python -m pip install hypothesis"
    ) from None

from failsim.api import ScenarioOrPath, as_scenario, loads, run
from failsim.explore.runs.rerun import make_token, run_scenario
from failsim.harness.machine import ClusterMachine, OperatorMachine
from failsim.results import Run
from failsim.scenario.model import Scenario
from failsim.syntax.sequences import distinct
from failsim.syntax.yaml_writer import write

__all__ = ["ClusterMachine", "OperatorMachine", "Schedule", "documents", "runs", "scenarios", "schedules"]


PARTS = 256
"""The number of equal parts into which a long range of times is divided."""


class Schedule(Mapping[str, int]):
    """The choices of a run that differ from their defaults. Pass it as `failsim.run(scenario, choices=schedule)`."""

    def __init__(self, choices: Mapping[str, int], replay: str) -> None:
        self._choices = dict(choices)
        self.replay = replay

    def __getitem__(self, name: str) -> int:
        return self._choices[name]

    def __iter__(self) -> Iterator[str]:
        return iter(self._choices)

    def __len__(self) -> int:
        return len(self._choices)

    def __repr__(self) -> str:
        return f"<{self._choices}: failsim replay {self.replay}>"


def schedules(scenario: ScenarioOrPath) -> st.SearchStrategy[Schedule]:
    """Generate schedules of a scenario. They shrink towards the default for every choice."""
    return _schedules(as_scenario(scenario))


@st.composite
def _schedules(draw: st.DrawFn, scenario: Scenario) -> Schedule:
    def draw_choice(_: str, low: int, high: int) -> int:
        width, rest = divmod(high - low, PARTS)
        if not width:
            return low + draw(st.integers(0, high - low))

        # Hypothesis prefers small numbers, so one draw would nearly always hit the start of a long range. Draw a part,
        # and then an offset in it. The part with the number `PARTS` is the remainder, up to and including `high`.
        part = draw(st.integers(0, PARTS))
        return low + part * width + draw(st.integers(0, width - 1 if part < PARTS else rest))

    result = run_scenario(scenario, source=draw_choice, pinned={})
    return Schedule(result.taken, make_token(scenario, result))


def runs(scenario: ScenarioOrPath) -> st.SearchStrategy[Run]:
    """Generate runs of a scenario. A failing test prints the command that repeats its run."""
    loaded = as_scenario(scenario)

    def run_schedule(schedule: Schedule) -> Run:
        return run(loaded, choices=schedule)

    return _schedules(loaded).map(run_schedule)  # Hypothesis prints the schedule, which has the token


def scenarios(*, steps: int = 8) -> st.SearchStrategy[Scenario]:
    """Generate small scenarios: one or two services on two or three nodes, with at most `steps` steps."""
    return documents(steps=steps).map(lambda document: loads(write(document)))


def documents(*, steps: int = 8) -> st.SearchStrategy[JsonObject]:
    """Generate the same scenarios as YAML data."""
    return _documents(steps)


KEYS = (r"SOFTWARE\Contoso\Spooler", r"SOFTWARE\Contoso\Web", r"SOFTWARE\Contoso\Spooler\Queues")
VALUES = ("Port", "Mode")
RESOURCES = ("Spooler", "Web")
GROUPS = ("Print Group", "Web Group")
NODE_FAULTS = ("crash", "boot", "stop-service", "start-service")
WHOLE = 1_000
"""Milliseconds per second. Generated times are whole milliseconds, because people read the shrunk scenarios."""


@st.composite
def _documents(draw: st.DrawFn, most: int) -> JsonObject:
    nodes = ["NODE1", "NODE2", "NODE3"][: draw(st.integers(2, 3))]
    names = RESOURCES[: draw(st.integers(1, 2))]
    groups = {
        group: {
            "preferred_owners": draw(st.permutations(nodes)),
            "resources": {name: {"checkpoints": draw(_checkpoints(name))}},
        }
        for group, name in zip(GROUPS, names, strict=False)
    }
    registry = {f"HKLM\\{key}": {value: draw(st.integers(0, 2)) for value in VALUES} for key in KEYS}
    steps: list[JsonObject] = draw(st.lists(_step(tuple(nodes), names), max_size=most))
    for number, step in enumerate(steps, 1):
        if "do" in step:
            step["as"] = f"w{number}"
    if steps and isinstance(steps[0].get("at"), str):
        steps[0]["at"] = steps[0]["at"].removeprefix("+")
    return {
        "scenario": "A generated scenario",
        "cluster": {"nodes": nodes, "groups": groups},
        "registry": {"all": registry},
        "steps": steps,
    }


def _checkpoints(name: str) -> st.SearchStrategy[list[str]]:
    own = KEYS[RESOURCES.index(name)]
    return st.lists(st.sampled_from(KEYS), max_size=1, unique=True).map(lambda more: list(distinct([own, *more])))


def _step(nodes: tuple[str, ...], names: tuple[str, ...]) -> st.SearchStrategy[JsonObject]:
    node = st.sampled_from(nodes)
    resource = st.sampled_from(names)
    group = st.sampled_from(GROUPS[: len(names)])
    key = st.sampled_from(KEYS)
    value = st.sampled_from(VALUES)
    written = st.builds("reg add HKLM\\{} /v {} /t REG_DWORD /d {} /f".format, key, value, st.integers(0, 3))
    deleted = st.builds("reg delete HKLM\\{} /v {} /f".format, key, value)
    verbs = st.one_of(
        st.builds('cluster resource "{}" /offline'.format, resource),
        st.builds('cluster resource "{}" /online'.format, resource),
        st.builds('cluster group "{}" /moveto:{}'.format, group, node),
        st.builds('cluster resource "{}" /addcheckpoints:"{}"'.format, resource, key),
        st.builds('cluster resource "{}" /removecheckpoints:"{}"'.format, resource, key),
    )
    acts = st.one_of(
        st.fixed_dictionaries({"on": node, "do": written | deleted}),
        st.fixed_dictionaries({"do": verbs}),
        st.fixed_dictionaries({"app": resource, "do": written}),
        st.fixed_dictionaries({"fault": st.sampled_from(NODE_FAULTS), "node": node}),
        st.fixed_dictionaries({"fault": st.just("fail"), "resource": resource}),
        st.fixed_dictionaries(
            {"fault": st.just("quorum-write-error")}, optional={"for": st.sampled_from(["3s", "1min"])}
        ),
    )
    return st.builds(lambda when, act: {**when, **act}, _when(), acts)


def _when() -> st.SearchStrategy[JsonObject]:
    """As soon as the step before has completed, so long after it, at a time, or within a window of times."""
    time = st.integers(0, 120 * WHOLE).map(lambda number: f"{number}ms")
    # Each pair is the start of a range and its length.
    window = st.tuples(st.integers(0, 60 * WHOLE), st.integers(0, 60 * WHOLE)).map(
        lambda pair: {"between": [f"{pair[0]}ms", f"{pair[0] + pair[1]}ms"]}
    )
    at = st.one_of(time.map(lambda text: f"+{text}"), time, window)
    return st.just({}) | at.map(lambda each: {"at": each})
