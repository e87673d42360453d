"""Clusters to measure with: a busy one of any size and for any time, and one that is never done with its trouble.

What happens in the busy one is drawn at random, but always the same: operators, applications and faults.

Every group has a disk and a service with one checkpoint, which depends on it. Each service is written to every five
minutes, by itself or by an operator on some node, and fails every 20; each group is moved once an hour. Every five
minutes a node loses power, and is booted again two minutes later.
"""

from __future__ import annotations

import random
from collections.abc import Iterator

from failsim.cluster.application import Between, Need
from failsim.cluster.plan import ClusterPlan, GroupPlan, ResourcePlan, ResourceType
from failsim.commands.requests import Command, GroupVerb, OnGroup, SetValue, Shell, Target
from failsim.registry import KeyPath, KeyTree, Value
from failsim.scenario.model import App, At, Do, Fault, FaultKind, Scenario, Step

SECOND = 1_000_000
WRITE, FAILURE, MOVE = (seconds * SECOND for seconds in (300, 1200, 3600))
"""How often each happens to a group, in microseconds."""

CRASH, DOWN = (seconds * SECOND for seconds in (300, 120))
"""How often a node loses power, and for how long, in microseconds."""

VALUES = 20
"""The number of values in each service's key."""


def busy(nodes: int, groups: int, seconds: int) -> Scenario:
    """The cluster and what happens to it."""
    names = tuple(f"NODE{number}" for number in range(1, nodes + 1))
    keys = {number: KeyPath.parse(rf"SOFTWARE\Contoso\Service{number}") for number in range(1, groups + 1)}
    root = KeyTree()
    for key in keys.values():
        root = root.with_key(key, KeyTree.built([(f"v{number}", Value.dword(number)) for number in range(VALUES)]))
    plan = ClusterPlan(
        nodes=names,
        groups={f"Group{n}": GroupPlan(name=f"Group{n}", resources=(f"Disk{n}", f"Service{n}")) for n in keys},
        resources={resource.name: resource for number, key in keys.items() for resource in _resources(number, key)},
    )
    steps = tuple(_steps(random.Random(f"{nodes}/{groups}"), names, keys, seconds * SECOND))
    return Scenario(
        title="a busy cluster",
        cluster=plan,
        registry=dict.fromkeys(names, root),
        steps=steps,
        until=seconds * SECOND,
    )


def restless(seconds: int) -> Scenario:
    """A service that cannot live with its registry and is tried again every 20 s, for as long as one likes."""
    key = KeyPath.parse(r"SOFTWARE\Contoso\Spooler")
    service = ResourcePlan(
        name="Spooler",
        group="Print Group",
        checkpoints=(key,),
        needs=(Need(key, "Port", Between(1, 65535)),),
        properties={"RestartThreshold": Value.dword(1), "RetryPeriodOnFailure": Value.dword(20_000)},
    )
    group = GroupPlan(name="Print Group", resources=("Spooler",), properties={"FailoverThreshold": Value.dword(0)})
    plan = ClusterPlan(nodes=("NODE1", "NODE2"), groups={group.name: group}, resources={service.name: service})
    root = KeyTree().with_key(key, KeyTree.built([("Port", Value.dword(9100))]))
    mistake = Command("reg add", Shell.REG, SetValue(Target(key), "Port", Value.dword(0)))
    steps = (
        Step(act=Do((mistake,)), when=At(SECOND)),
        Step(act=Fault(FaultKind.FAIL, resource="Spooler"), when=At(30 * SECOND)),
    )
    return Scenario(
        title="a service that is never given up",
        cluster=plan,
        registry=dict.fromkeys(plan.nodes, root),
        steps=steps,
        until=seconds * SECOND,
    )


def _resources(number: int, key: KeyPath) -> Iterator[ResourcePlan]:
    group, disk = f"Group{number}", f"Disk{number}"
    yield ResourcePlan(name=disk, group=group, type=ResourceType.PHYSICAL_DISK)
    yield ResourcePlan(name=f"Service{number}", group=group, depends_on=(disk,), checkpoints=(key,))


def _steps(rng: random.Random, nodes: tuple[str, ...], keys: dict[int, KeyPath], end: int) -> Iterator[Step]:
    def often(interval: int) -> Iterator[tuple[At, int]]:
        """Times, and the number of a group, so often for each group."""
        for _ in range(len(keys) * end // interval):
            yield At(rng.randrange(1, end)), rng.randrange(len(keys)) + 1

    for when, number in often(WRITE):
        value = SetValue(Target(keys[number]), f"v{rng.randrange(VALUES)}", Value.dword(rng.randrange(1000)))
        commands = (Command("reg add", Shell.REG, value),)
        act = App(f"Service{number}", commands) if rng.random() < 0.5 else Do(commands, node=rng.choice(nodes))
        yield Step(act=act, when=when)
    for when, number in often(FAILURE):
        yield Step(act=Fault(FaultKind.FAIL, resource=f"Service{number}"), when=when)
    for when, number in often(MOVE):
        move = OnGroup(GroupVerb.MOVE, f"Group{number}", rng.choice(nodes))
        yield Step(act=Do((Command("cluster group /move", Shell.CLUSTER, move),)), when=when)
    for at in range(CRASH, end, CRASH):
        node = rng.choice(nodes)
        yield Step(act=Fault(FaultKind.CRASH, node=node), when=At(at))
        yield Step(act=Fault(FaultKind.BOOT, node=node), when=At(at + DOWN))
