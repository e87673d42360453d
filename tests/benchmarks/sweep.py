"""Runs a second of a sweep, on one processor and on all, against bare SimPy: `python -m tests.benchmarks.sweep`.

Swept is the library's offline edit, with a window for the edit so that seeds differ; each run is judged and counted.
Rounds alternate, so that who else is on the machine slows all alike: their best is what the machine can do, their
median what it did. Beside the seconds that pass stand those of the processors, of all processes that take part: what
they say of scaling is what handing out costs and what processors that work at once take from each other (their cache),
also on a machine that is busy.

Prints, never asserts.
"""

from __future__ import annotations

import gc
import multiprocessing
import os
import statistics
import sys
import time
from collections.abc import Callable, Generator
from typing import NamedTuple

import msgspec
import psutil
import simpy

import failsim
from failsim.cluster.profile import Window
from failsim.explore.runs.executors import cpu_count, process_pool
from failsim.scenario.model import After, Scenario
from failsim.simulated.run import run
from tests.library import scenario


class Cost(NamedTuple):
    """Of one round: seconds that passed, and seconds of processors."""

    wall: float
    cpu: float


def main(seeds: int = 4_000, rounds: int = 7) -> None:
    """Print the figures."""
    plan = offline_edit()
    events = len(run(plan)[0])
    load = ", ".join(f"{each:.1f}" for each in os.getloadavg()) if hasattr(os, "getloadavg") else "unknown"
    print(
        f"{seeds:,} runs of an offline edit with a window, about {events} events each, {rounds} rounds; "
        f"{cpu_count()} processors, load before it {load}\n"
    )
    with process_pool(cpu_count()) as pool:
        ways: dict[str, Callable[[], object]] = {
            "one": lambda: failsim.sweep(plan, seeds=seeds, jobs=1),
            "all": lambda: failsim.sweep(plan, seeds=seeds, executor=pool, jobs=cpu_count()),
            "bare": lambda: bare_simpy(seeds * events),
        }
        ways["all"]()  # its processes have imported what they need
        costs: dict[str, list[Cost]] = {way: [] for way in ways}
        for _ in range(rounds):
            for way, made in ways.items():
                costs[way].append(cost(made))
    one, many, bare = costs.values()
    print(f"{'':<52}{'best':>12}{'median':>12}")
    show("one process: runs a second", [seeds / each.wall for each in one])
    show("- a second of processor", [seeds / each.cpu for each in one])
    show(f"{cpu_count()} processes: runs a second", [seeds / each.wall for each in many])
    show("- a second of processor", [seeds / each.cpu for each in many])
    pairs = list(zip(one, many, strict=True))
    show("scaling, by seconds that pass, %", [100 * alone.wall / cpu_count() / all_.wall for alone, all_ in pairs])
    show("scaling, by seconds of processor, %", [100 * alone.cpu / all_.cpu for alone, all_ in pairs])
    show("bare SimPy: events a second of processor", [seeds * events / each.cpu for each in bare])
    times = [judged.cpu / alone.cpu for judged, alone in zip(one, bare, strict=True)]
    show("a run, in times of bare SimPy with as many events", times, min)
    show("processor that one process got, %", [100 * each.cpu / each.wall for each in one])


def offline_edit() -> Scenario:
    """The library's scenario, with the edit at any time from 1 s to 4 s after the service was taken offline."""
    plan = scenario("offline-edit")
    offline, edit, online = plan.steps
    window = After(Window(1_000_000, 4_000_000))
    return msgspec.structs.replace(plan, steps=(offline, msgspec.structs.replace(edit, when=window), online))


def bare_simpy(events: int) -> None:
    """One process that sleeps so many times."""
    environment = simpy.Environment()

    def sleeper() -> Generator[simpy.Event, object, None]:
        for _ in range(events):
            yield environment.timeout(1)

    environment.process(sleeper())
    environment.run()


def cost(made: Callable[[], object]) -> Cost:
    """What it takes, this process and those that it has started counted."""
    gc.collect()
    wall, cpu = time.perf_counter(), _processor()
    made()
    return Cost(time.perf_counter() - wall, _processor() - cpu)


def _processor() -> float:
    """Seconds of processor of this process and its living children so far."""
    pids = [each.pid for each in multiprocessing.active_children()]
    times = [psutil.Process(pid).cpu_times() for pid in pids if pid is not None]
    return float(time.process_time() + sum(each.user + each.system for each in times))


def show(what: str, found: list[float], best: Callable[[list[float]], float] = max) -> None:
    """A line of the table."""
    print(f"{what:<52}{best(found):>12,.0f}{statistics.median(found):>12,.0f}")


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
