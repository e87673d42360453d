"""Simulated years, with outages of any length and number."""

from __future__ import annotations

import cProfile
import pstats
from collections.abc import Callable, Generator

import simpy

import failsim
from failsim.scenario.model import Scenario
from tests.support.runs import run_once

CLUSTER = r"""
scenario: Years
cluster:
  release: 2022
  nodes: [A, B]
  quorum: {model: NodeAndFileShareMajority, witness: '\\FILES\Witness'}
  groups: {Role: {resources: {Service: {}}}}
"""

OUTAGES = {
    "a crash": ("crash, node: A",),
    "a freeze": ("freeze, node: A",),
    "a partition": ("partition, between: [[A], [B]]",),
    "a failed witness": ("share-offline",),
    "a lost quorum": ("crash, node: A", "crash, node: B"),
    "a witness that fails during a crash": ("crash, node: A", "share-offline"),
}


def overlapping(faults: tuple[str, ...], hours: int, repeat: int = 12) -> Scenario:
    """Faults that start ten minutes apart and last for `hours`, once a month."""
    steps = [
        f"{{at: {10 * number}min, fault: {fault}, for: {hours}h, repeat: {repeat}, every: 30d}}"
        for number, fault in enumerate(faults, 1)
    ]
    return failsim.loads(f"{CLUSTER}steps: [{', '.join(steps)}]\nuntil: {30 * repeat}d")


def at_random(years: int) -> Scenario:
    """Crashes, and failures of the witness."""
    rates = "{fault: crash, node: each, mtbf: 1000h, repair: 8h}, {fault: share-offline, mtbf: 1000h, repair: 8h}"
    return failsim.loads(f"{CLUSTER}failure_rates: [{rates}]\nuntil: {365 * years}d")


def explain(scenario: Scenario) -> object:
    """Run a scenario, judge it and explain its outages."""
    verdict = run_once(scenario, seed=1)
    return verdict.failures, verdict.availability


def count_calls(work: Callable[[], object]) -> int:
    """The function calls of the second execution, which finds the modules imported and the caches filled."""
    work()
    profile = cProfile.Profile()
    profile.runcall(work)
    return pstats.Stats(profile).total_calls


def bare_crashes(count: int) -> None:
    """The simplest SimPy model of three nodes that fail and are repaired in turn."""
    env, down = simpy.Environment(), set()

    def node(number: int) -> Generator[simpy.Event, object]:
        for _ in range(count // 3):
            yield env.timeout(292 + number)
            down.add(number)
            yield env.timeout(8)
            down.remove(number)

    for number in range(3):
        env.process(node(number))
    env.run()


def crashes(count: int) -> Scenario:
    """The same crashes in a cluster with one role."""
    steps = [
        f"{{at: {100 * number}h, fault: crash, node: {node}, for: 8h, repeat: {count // 3}, every: 300h}}"
        for number, node in enumerate("ABC", 1)
    ]
    cluster = "{release: 2022, nodes: [A, B, C], groups: {Role: {resources: {Service: {}}}}}"
    text = f"scenario: Crashes\ncluster: {cluster}\nsteps: [{', '.join(steps)}]\nuntil: {100 * count + 50}h"
    return failsim.loads(text)
