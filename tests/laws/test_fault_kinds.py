"""Every kind of fault has an effect, is repaired separately from other components, and is safe for the reductions.

The test runs for each member of `FaultKind`, so a new kind fails until it has a declaration, a handler and a row in
`EXAMPLES`. A recovery is tested with the examples of the faults that it ends.
"""

from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from itertools import product
from typing import Any

import pytest

from failsim.api import as_scenario
from failsim.declarations.faults import FAULT_SPECS, FaultKind, Impact
from failsim.driver.core.world import World
from failsim.explore.check import check
from failsim.explore.check_result import Check
from failsim.history import events
from failsim.history.notes import IGNORED_SETTING
from failsim.scenario.model import Scenario
from failsim.simulated.run import start_run

Step = dict[str, Any]

KEY, OTHER_KEY = r"HKLM\SOFTWARE\Web", r"HKLM\SOFTWARE\Mail"
SIDES = [["A"], ["B"]]
SHARE = {"release": 2022, "quorum": {"model": "NodeAndFileShareMajority", "witness": r"\\FILES\Witness"}}
CLUSTERS = ({"profile": "nt4"}, {"release": "2008 R2", "quorum": {"model": "NodeAndDiskMajority"}}, SHARE)
NETWORKS = {"Private": {"role": "internal"}, "Public": {"role": "mixed"}}
MOVE = {"at": "13s", "do": "cluster group G /move:B"}


@dataclass(frozen=True)
class Example:
    """A fault's parameters, and what changes them into a fault of a `second` component (None: there is only one).

    `is_broken`: whether the component that a step names is broken. `then`: a step that brings out the effect.
    `cluster`: settings, if the default, Windows NT 4.0, does not have the component.
    """

    kind: str
    parameters: Step
    second: Step | None
    is_broken: Callable[[World, Step], object]
    then: Step | None = None
    cluster: dict[str, Any] | None = None

    @property
    def step(self) -> Step:
        return {"fault": self.kind, **self.parameters}


def _has_no_power(world: World, step: Step) -> bool:
    return not world.has_power(step["node"])


def _is_open(world: World, step: Step) -> bool:
    return any(key.hklm == step["key"] for key in world.machines[step["node"]].opened)


def _is_unavailable(world: World, step: Step) -> bool:
    return any(step.get(kind) == name and step.get("node") == node for kind, name, node in world.cluster.unavailable)


def _cannot_start(world: World, step: Step) -> bool:
    return ("start", step["resource"], step.get("node")) in world.cluster.unavailable


def _is_cut(world: World, step: Step) -> bool:
    return any(link.network == step["network"] for link in world.cluster.cuts)


def _is_damaged(world: World, step: Step) -> bool:
    return world.disk.log is None


A, B, WEB, MAIL = {"node": "A"}, {"node": "B"}, {"resource": "Web"}, {"resource": "Mail"}
PUBLIC, PRIVATE = {"network": "Public"}, {"network": "Private"}
ONLY_PUBLIC = {"at": "10s", "fault": "partition", "between": SIDES, **PRIVATE}
SPLIT = {"at": "13s", "fault": "partition", "between": SIDES}
OPEN_KEY = Example("open-key", B | {"key": KEY}, {"key": OTHER_KEY}, _is_open, MOVE)

EXAMPLES = (
    Example("crash", A, B, _has_no_power),
    Example("disk-loss", A, B, _has_no_power),
    Example("stop-service", A, B, lambda world, step: not world.cluster.is_up(step["node"])),
    Example("freeze", A, B, lambda world, step: world.cluster.nodes[step["node"]].frozen),
    Example("partition", PUBLIC | {"between": SIDES}, PRIVATE, _is_cut, ONLY_PUBLIC),
    Example(
        "network-loss",
        PUBLIC | {"share": "95%"},
        PRIVATE,
        lambda world, step: step["network"] in world.cluster.losses,
        ONLY_PUBLIC,
    ),
    Example(
        "network-delay",
        PUBLIC | {"by": "20s"},
        PRIVATE,
        lambda world, step: step["network"] in world.cluster.delayed,
        ONLY_PUBLIC,
    ),
    Example("fail", WEB, MAIL, lambda world, step: not world.cluster.resources[step["resource"]].process),
    Example("hang", WEB, MAIL, lambda world, step: world.cluster.resources[step["resource"]].hung, MOVE),
    Example("quorum-offline", {}, None, lambda world, _: world.cluster.disk_gone),
    Example("quorum-write-error", {}, None, lambda world, _: world.disk.refuses),
    Example("quorum-slow", {"by": "2s"}, None, lambda world, _: world.disk.slower),
    Example("quorum-damage", {"file": "quolog.log"}, None, _is_damaged),
    Example("ignore-reservations", {}, None, lambda world, _: world.cluster.ignores, SPLIT),
    Example("share-offline", {}, None, lambda world, _: world.cluster.share_gone, SPLIT, SHARE),
    OPEN_KEY,
    Example("block-start", WEB | B, A, _cannot_start, MOVE, SHARE),
    Example("block-start", WEB, MAIL, _cannot_start, MOVE, SHARE),
    Example("unplug", A, B, lambda world, step: _is_unavailable(world, step | PUBLIC), cluster=SHARE),
    Example("unavailable", WEB | A, MAIL, _is_unavailable, cluster=SHARE),
    Example("unavailable", WEB | B, A, _is_unavailable, MOVE, SHARE),
    Example("unavailable", {"storage": "Data"}, {"storage": "Logs"}, _is_unavailable, cluster=SHARE),
    Example("unavailable", PUBLIC | A, PRIVATE, _is_unavailable, ONLY_PUBLIC, SHARE),
)


def build(example: Example, *steps: Step | None, until: str = "100s", **more: Any) -> Scenario:
    """A role on each of two nodes. Web is edited at 11 s."""
    disk = {"type": "Physical Disk"}
    groups = {
        "G": {"owner": "A", "resources": {"Web": {"checkpoints": [KEY.removeprefix("HKLM\\")]}}},
        "H": {"owner": "B", "resources": {"Mail": {}}},
    }
    if "storage" in example.parameters:
        groups |= {f"{name} Role": {"owner": "B", "resources": {name: disk}} for name in ("Data", "Logs")}
    edit = {"at": "11s", "on": "A", "do": f"reg add {KEY} /v Port /t REG_DWORD /d 2 /f", "as": "edit"}
    return as_scenario(
        {
            "cluster": {
                "nodes": ["A", "B"],
                "networks": NETWORKS,
                "groups": groups,
                **(example.cluster or {"profile": "nt4"}),
            },
            "registry": {"all": {KEY: {"Port": 1}, OTHER_KEY: {"Port": 1}}},
            "steps": [edit, *filter(None, steps)],
            "until": until,
            **more,
        }
    )


def at(seconds: float, step: Step, lasts: str = "") -> Step:
    return {"at": f"{seconds}s", **step} | ({"for": lasts} if lasts else {})


def recover(step: Step) -> Step:
    """The recovery step for the component of a fault."""
    repair = FAULT_SPECS[step["fault"]].repair
    return {"fault": str(repair)} | {name: step[name] for name in FAULT_SPECS[repair].allowed if name in step}


def list_effects(scenario: Scenario) -> list[object]:
    history = start_run(scenario, seed=1).finish()  # without a seed, no heartbeat is lost
    return [(event.at, type(event), event.node) for event in history if not isinstance(event, events.Fault)]


def list_trials(kind: FaultKind) -> Iterator[tuple[Example, list[Step | None], Step]]:
    """Yield each example of the kind, the steps that surround the fault or recovery, and its own step."""
    for example in EXAMPLES:
        if example.kind == kind:
            yield example, [example.then], example.step
        elif FAULT_SPECS[example.kind].repair is kind:
            yield example, [at(10, example.step), example.then], recover(example.step)


def has_an_effect(example: Example, others: list[Step | None], step: Step) -> None:
    assert list_effects(build(example, *others, at(10.5, step))) != list_effects(build(example, *others))


def has_an_effect_or_a_warning(example: Example, others: list[Step | None], step: Step) -> None:
    """No cluster silently ignores the fault. The warnings are in `failsim.scenario.notes.IGNORED`."""
    for cluster in CLUSTERS:
        elsewhere = replace(example, cluster=cluster)
        notes = build(elsewhere, *others, at(10.5, step)).notes
        if not any(note.code == IGNORED_SETTING for note in notes):
            has_an_effect(elsewhere, others, step)


def declares_its_impact(example: Example, others: list[Step | None], step: Step) -> None:
    """Every effect of a fault is declared. The converse need not hold."""

    def observe(*steps: Step | None) -> Impact:
        run, seen = start_run(build(example, *steps)), Impact.NONE
        while run.step():
            cluster = run.world.cluster
            nodes = cluster.nodes.values()
            hosted = (each for name, each in cluster.resources.items() if cluster.is_up(cluster.owner(name)))
            signs = {
                Impact.ENDS_PROCESS: any(resource.is_unhealthy for resource in hosted),
                Impact.CHANGES_MEMBERS: not all(map(cluster.is_up, cluster.nodes)),
                Impact.HALTS_NODE: any(node.frozen or not node.system for node in nodes),
                Impact.CUTS_POWER: not all(node.system for node in nodes),
                Impact.SPLITS_NODES: not cluster.connected("A", "B") or cluster.losses,
                Impact.TAKES_WITNESS: cluster.disk_gone or cluster.share_gone,
            }
            for impact in filter(signs.__getitem__, Impact):
                seen |= impact
        return seen

    assert observe(*others, at(10.5, step)) & ~observe(*others) in FAULT_SPECS[step["fault"]].impact


def keeps_components_apart(example: Example, _: list[Step | None], step: Step) -> None:
    """Of two components, only the named one breaks, and only the one whose faults have all ended is repaired."""
    first = example.step
    other, second = (example, first | example.second) if example.second else (OPEN_KEY, OPEN_KEY.step)

    def find_broken(*steps: Step, until: str = "200s") -> tuple[bool, bool]:
        run = start_run(build(example, *steps, until=until))
        run.finish()
        return bool(example.is_broken(run.world, first)), bool(other.is_broken(run.world, second))

    if step != first:  # a recovery
        assert find_broken(at(12, first), at(12.1, second), at(12.5, step)) == (False, True)
        return
    assert find_broken(at(12, first), until="12.1s") == (True, False)
    assert find_broken(at(12, second), until="12.1s") == (False, True)
    if "for" in FAULT_SPECS[example.kind].allowed and example.kind != "fail":  # only a killed instance lasts
        assert find_broken(at(12, first, "0.5s"), at(12.1, second, "0.5s")) == (False, False)
        assert find_broken(at(12, first, "0.5s"), at(12.1, second)) == (False, True)
        assert find_broken(at(12, first), at(12.1, second, "0.1s"), at(12.3, first, "0.1s")) == (True, False)


def summarize(checked: Check) -> object:
    assert checked.complete, checked.left
    fates = {label: set(writes.fates) for label, writes in checked.writes.items()}
    guarantees = (checked.availability.keeps_quorum, *checked.availability.comes_back.values())
    return fates, set(checked.anomalies), bool(checked.failing), [each.always for each in guarantees]


def keeps_the_verdict_under_reductions(example: Example, others: list[Step | None], step: Step) -> None:
    """The step comes before, during or after the edit and its save."""
    if example.kind == "network-loss":  # each heartbeat doubles the unreduced search
        step = step | {"share": "50%", "for": "2s"}
    expect = {"roles": {"G": {"max_downtime": "5s", "online": True}}}
    scenario = build(example, *others, {"at": {"between": ["10.95s", "11.3s"]}, **step}, until="45s", expect=expect)
    assert summarize(check(scenario)) == summarize(check(scenario, reductions=frozenset()))


LAWS = (
    has_an_effect,
    keeps_components_apart,
    has_an_effect_or_a_warning,
    declares_its_impact,
    keeps_the_verdict_under_reductions,
)

ALWAYS_SEARCHED = ("crash", "freeze", "partition", "fail", "hang", "quorum-offline")
"""The kinds for which `.ci/run` makes the costly search without reductions."""


def list_cases() -> Iterator[object]:
    for kind, law in product(FaultKind, LAWS):
        is_long = law is keeps_the_verdict_under_reductions and kind not in ALWAYS_SEARCHED
        yield pytest.param(kind, law, marks=pytest.mark.long if is_long else ())


@pytest.mark.parametrize(("kind", "law"), list(list_cases()))
def test_every_kind(kind: FaultKind, law: Callable[[Example, list[Step | None], Step], None]) -> None:
    trials = list(list_trials(kind))
    assert trials, f"add an example of '{kind}' to EXAMPLES"
    for trial in trials:
        law(*trial)
