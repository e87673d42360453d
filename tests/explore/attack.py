"""Test `check` against plain runs with explicit times.

Each scenario resembles a change procedure: sequential steps (minutes apart in a third of the cases), time windows,
several groups and nodes, application writes, random latencies, and a fault that can occur at any time. If `check`
completes, the scenario is run with the fault at chosen times: evenly spaced, and one microsecond before, at and after
the events of another run. An outcome that `check` missed is reported with the smallest scenario that shows it.

Scenarios depend only on the seed and use no external source. `old_window` restores the first release's fault window.
"""

from __future__ import annotations

import json
import random
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from copy import deepcopy
from itertools import count
from typing import Any
from unittest.mock import patch

import failsim
from failsim.driver.core.choices import SeededSource
from failsim.driver.run import RunError
from failsim.explore.check import check
from failsim.explore.check_result import Check
from failsim.explore.checker import slicing_plan
from failsim.explore.checker.search import Progress, StopSearch
from failsim.explore.checker.symbolic_choices import SymbolicChoices
from failsim.explore.runs.outcome import summarize_outcome
from failsim.explore.runs.rerun import run_scenario
from failsim.judge.verdict import Verdict
from failsim.scenario.model import At, Scenario
from tests.explore.crowded import crowded

SCHEDULES = 400
"""A scenario with more is left out: it is the answer that is attacked, and there has to be one."""

RUNS = 250
"""The number of runs that `check_seed` compares with a check."""

NODES = ("A", "B", "C")

ODD = 1_000_000
"""From this seed on scenarios also have what violates search assumptions: scripts, new checkpoints, `net stop`."""

CROWDED = 2_000_000
"""From this seed on, scenarios are short and have bystander groups (`tests.explore.crowded`)."""

BRANCHES = 150
"""A search of such a scenario is given up after this many branches."""


def made(seed: int) -> dict[str, Any]:
    """A random scenario, as a document."""
    if seed >= CROWDED:
        return crowded(seed)
    draw = random.Random(seed)
    nodes = list(NODES[: draw.choice((2, 2, 3))])
    groups, registry = {}, {}
    for number in range(draw.choice((1, 1, 2))):
        names = [f"R{number}{each}" for each in range(draw.choice((1, 1, 2)))]
        resources: dict[str, Any] = {}
        for name in names:
            key = rf"SOFTWARE\{draw.choice(names)}"
            resources[name] = {"checkpoints": [key]} if draw.random() < 0.8 else {}
            registry[rf"HKLM\{key}"] = {"V": 0}
        if len(names) > 1 and draw.random() < 0.5:
            resources[names[1]]["depends_on"] = [names[0]]
        preferred = draw.sample(nodes, draw.randint(1, len(nodes)))
        groups[f"G{number}"] = {"preferred_owners": preferred, "resources": resources}
    cluster: dict[str, Any] = {"profile": draw.choice(("nt4", "wsfc")), "nodes": nodes, "groups": groups}
    if cluster["profile"] == "wsfc" and seed % 5 == 2:
        cluster["quorum"] = {"model": "NodeMajority"}  # of two nodes, chance decides which has the one vote
    if draw.random() < 0.2:
        cluster["timing"] = {"checkpoint_save": {"between": ["100ms", "3s"]}}
    elif draw.random() < 0.2:
        cluster["timing"] = {"resource_offline": draw.choice(("10s", "2min"))}
    keys = list(registry)
    if seed % 3 == 0:
        steps = [_later(draw, number, nodes, groups, keys) for number in range(draw.randint(4, 5))]
    else:
        steps = [_step(draw, number, nodes, groups, keys) for number in range(draw.randint(2, 5))]
    found = {"scenario": f"attack {seed}", "cluster": cluster, "registry": {"all": registry}, "steps": steps}
    found |= {"may": [_fault(draw, nodes, groups)]} if draw.random() < 0.9 else {}
    return found if seed < ODD else _odd(draw, found)


def _odd(draw: random.Random, found: dict[str, Any]) -> dict[str, Any]:
    """The scenario with two rarer steps, and perhaps something else that may happen."""
    nodes, groups, steps = found["cluster"]["nodes"], found["cluster"]["groups"], found["steps"]
    for number in range(2):
        group, node, key = (draw.choice(list(each)) for each in (groups, nodes, found["registry"]["all"]))
        resource, below = draw.choice(list(groups[group]["resources"])), key.removeprefix("HKLM\\")
        write = f"reg add {key} /v V /t REG_DWORD /d {number + 7} /f"
        typed = [
            f"cluster resource {resource} /addcheckpoints:{below}",
            f"cluster resource {resource} /removecheckpoints:{below}",
            f"net stop {resource}",
            f"cluster group {group} /move",
        ]
        asks = f"if ((Get-ClusterResource {resource}).State -eq 'Online')"
        one, other = draw.choices([*typed, write, write], k=2)
        faults = [{"fault": "crash", "node": node, "for": "20s"}, {"fault": "disk-loss", "node": node}]
        script = {"on": node, "script": f"{asks} {{\n{one}\n}} else {{\n{other}\n}}\n{write}"}
        act = draw.choice([*({"on": node, "do": each} for each in typed), *faults, script, script, script])
        at = draw.choice(("+1s", "+5s", "+30s", {"between": ["+1s", "+8s"]}))
        steps.insert(draw.randint(1, len(steps)), {"at": at, **act})
    if draw.random() < 0.4:
        found["may"] = [draw.choice([*faults, {"fault": "hang", "resource": resource}, {"do": typed[-1]}])]
    return found


def _step(
    draw: random.Random, number: int, nodes: list[str], groups: dict[str, Any], keys: list[str]
) -> dict[str, Any]:
    group = draw.choice(list(groups))
    resource = draw.choice(list(groups[group]["resources"]))
    match draw.choice(("write", "write", "write", "app", "offline", "online", "move", "fault")):
        case "write":
            command = f"reg add {draw.choice(keys)} /v V /t REG_DWORD /d {number + 1} /f"
            act = {"on": draw.choice(nodes), "do": command, "as": f"w{number}"}
        case "app":
            command = f"reg add {draw.choice(keys)} /v V /t REG_DWORD /d {number + 1} /f"
            act = {"app": resource, "do": command, "as": f"w{number}"}
        case "offline":
            act = {"do": f"cluster resource {resource} /offline"}
        case "online":
            act = {"do": f"cluster resource {resource} /online"}
        case "move":
            act = {"do": f"cluster group {group} /moveto:{draw.choice(nodes)}"}
        case _:
            act = _fault(draw, nodes, groups)
            del act["at_most"]
    low = draw.choice((1, 5, 30, 60))
    if draw.random() < 0.8:
        when: Any = f"+{low}s"
    elif draw.random() < 0.5:
        when = f"{low * (number + 1)}s"
    else:
        when = {"between": [f"{low * (number + 1)}s", f"{low * (number + 1) + draw.choice((1, 5, 20))}s"]}
    return {"at": when if number else f"{low}s", **act}


def _later(
    draw: random.Random, number: int, nodes: list[str], groups: dict[str, Any], keys: list[str]
) -> dict[str, Any]:
    """A step of a long procedure: minutes after the one before, so that no time that stands there says when it ends."""
    return _step(draw, number, nodes, groups, keys) | {"at": f"{'+' if number else ''}{draw.choice((60, 90, 120))}s"}


def _fault(draw: random.Random, nodes: list[str], groups: dict[str, Any]) -> dict[str, Any]:
    resources = [resource for group in groups.values() for resource in group["resources"]]
    kind = draw.choice(("crash", "crash", "fail", "fail", "stop-service", "freeze"))
    of = {"resource": draw.choice(resources)} if kind == "fail" else {"node": draw.choice(nodes)}
    return {"fault": kind, **of, "at_most": 1}


class Times:
    """Faults that strike where we say, and else what a seed draws."""

    def __init__(self, seed: int, at: int) -> None:
        self.others, self.at = SeededSource(seed), at

    def __call__(self, name: str, low: int, high: int) -> int:
        if name.startswith("may/"):
            return self.at if "/at/" in name else 1
        return self.others(name, low, high)


def contradiction(found: Scenario, checked: Check, runs: int, seed: int) -> str | None:
    """An outcome of these runs that no schedule of the check has."""
    draw = random.Random(seed)
    history = run_scenario(found, seed=seed).history
    for number in range(runs):
        end, near = history[-1].at, draw.choice(history).at + draw.choice((-1, 0, 1))
        at = draw.randint(0, end) if number % 3 == 0 else max(0, near)
        result = run_scenario(found, source=Times(draw.randrange(1000), at), pinned={})
        new = _unknown(checked, Verdict(result.history, monitor=result.monitor))
        if new is not None:
            return f"{new}, with {result.taken}"
        if number % 4 == 1:
            history = result.history  # what follows from a fault has times of its own
    return None


def _unknown(checked: Check, verdict: Verdict) -> str | None:
    outcome = summarize_outcome(verdict)
    for label, fates, causes in outcome.writes:
        known = checked.writes.get(label)
        if known is None or "+".join(fates) not in known.fates:
            return f"{label} can be {'+'.join(fates)}"
        for cause in causes:
            if cause not in known.causes:
                return f"{label} can be lost by {cause}"
    return next((f"there can be {kind}" for kind in outcome.anomalies if kind not in checked.anomalies), None)


def budget(seed: int) -> Progress | None:
    """Return a callback that stops a search of this seed's scenario when it is too expensive."""
    branches = count()

    def stop(done: int, left: int) -> None:
        if next(branches) > BRANCHES:
            raise StopSearch("too many branches")

    return stop if seed >= CROWDED else None


explored = check
"""The targets of the attack."""


def attacked(document: dict[str, Any], runs: int, seed: int) -> tuple[int, str | None]:
    """How many runs were made at a scenario, and what contradicts its check; none where that has no answer."""
    try:
        found = failsim.loads(json.dumps(document))
        with patch.object(slicing_plan, "FEWEST", 1):
            checked = explored(found, at_most=SCHEDULES, progress=budget(seed))
    except failsim.ScenarioError, RunError:
        return 0, None
    if not checked.complete:
        return 0, None
    return runs, contradiction(found, checked, runs, seed)


def smallest(document: dict[str, Any], runs: int, seed: int) -> dict[str, Any]:
    """The scenario without what the contradiction does not need."""
    grown = True
    while grown:
        grown = False
        for smaller in _smaller(document):
            if attacked(smaller, runs, seed)[1] is not None:
                document, grown = smaller, True
                break
    return document


def _smaller(document: dict[str, Any]) -> Iterator[dict[str, Any]]:
    for number in range(len(document["steps"])):
        less = deepcopy(document)
        del less["steps"][number]
        if less["steps"]:
            yield less
    for group in list(document["cluster"]["groups"]):
        less = deepcopy(document)
        del less["cluster"]["groups"][group]
        yield less
    if "timing" in document["cluster"]:
        less = deepcopy(document)
        del less["cluster"]["timing"]
        yield less


@contextmanager
def old_window() -> Iterator[None]:
    """The mistake of the first release: a fault strikes until a minute after the latest time that the text states."""
    latest = 0

    def explored(found: Scenario, at_most: int, progress: Progress | None) -> Check:
        nonlocal latest
        times = (step.when.time if isinstance(step.when, At) else step.when.delay for step in found.steps)
        latest = max(getattr(time, "high", time) for time in times) + 60_000_000
        return check(found, at_most=at_most, progress=progress)

    def cut(self: SymbolicChoices, subject: str, low: int, high: int, drawn: int | None = None) -> int:
        return between(self, subject, low, min(high, latest) if subject.startswith("may/") else high, drawn)

    between = SymbolicChoices.between
    with patch.object(SymbolicChoices, "between", cut), patch.dict(globals(), explored=explored):
        yield


def attack(scenarios: int, runs: int, first: int = 0) -> Iterator[tuple[int, int, str | None]]:
    """The seed of each scenario that was attacked, how many runs it took, and what contradicts its check."""
    seed, done = first, 0
    while done < scenarios:
        made_of, contradicted = attacked(made(seed), -(-runs // scenarios), seed)
        if made_of:
            done += 1
            yield seed, made_of, contradicted
        seed += 1


def scenario_seed(seed: int, *, bystanders: bool) -> int:
    """Map any seed to one whose scenario has, or lacks, bystander groups."""
    if not bystanders:
        return seed % CROWDED
    return seed if seed >= CROWDED else seed + CROWDED


def check_seed(seed: int, *, bystanders: bool = False) -> Counter[str]:
    """Assert that no run of a scenario contradicts its check."""
    seed = scenario_seed(seed, bystanders=bystanders)
    runs, contradicted = attacked(made(seed), RUNS, seed)
    assert contradicted is None, f"{contradicted}\n{json.dumps(smallest(made(seed), runs, seed))}"
    return Counter({"compared" if runs else "skipped": 1, "runs": runs})
