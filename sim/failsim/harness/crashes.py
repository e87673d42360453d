"""`crashes`: repeats a simulation with a crash after each registry write of its applications.

A run without a crash lists the writes. Each crash point is a new run, which `Interrupted` leaves just after its write.
The application then stays suspended, as any process can be between two calls, until an ordinary fault ends it.
"""

import sys
import warnings
import weakref
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import closing, contextmanager, suppress
from random import Random
from typing import Any, NamedTuple, Unpack

from failsim.api import ScenarioOrPath
from failsim.cluster.effects import Lapse
from failsim.driver.execution.scripts import RunScript
from failsim.harness.applications import Application
from failsim.harness.keywords import SimulationKeywords
from failsim.harness.node_process import describe_outer_caller
from failsim.harness.observers import OBSERVERS
from failsim.harness.programs.files import release_files, remove_created_files
from failsim.harness.programs.process import current
from failsim.harness.programs.program import Program
from failsim.harness.session import Interrupted, SimulationError
from failsim.harness.simulation import Simulation
from failsim.harness.tracebacks import omit_repeated_tracebacks
from failsim.history import events
from failsim.history.notes import ScenarioNote
from failsim.registry import physical
from failsim.results import Run
from failsim.scenario.times import format_time

MAX_POINTS = 1000

KILL = "the process on {} is killed"
BEFORE_SAVE = "{} loses power before the checkpoint is saved"
AFTER_SAVE = "{} loses power after the cluster has had time to save the checkpoint"
FAULTS = (KILL, BEFORE_SAVE, AFTER_SAVE)

ApplicationsByResource = Mapping[str, Application | Program]


class _Write(NamedTuple):
    """A call, or a command of a child process, that changed the registry. `step` is an index."""

    resource: str
    node: str
    line: str
    text: str
    at: int
    step: int

    def __str__(self) -> str:
        return f"{self.line}: {self.text} at {format_time(self.at)}"


class CrashSimulation(Simulation):
    """A simulation from `crashes`. `crash_point` describes the write and the fault, and how to repeat them."""

    crash_point = ""
    cancel_notice: Callable[[], object]  # for pytest, if its report names the point
    _inherited: tuple[ScenarioNote, ...] = ()  # the findings without a crash, which may come after the last write
    _judged_at: tuple[int, int] | None = None

    def __init__(self, count: int | None, fault: str, cluster: ScenarioOrPath, **options: Any) -> None:
        """Prepare to be interrupted after `count` writes."""
        self._count, self._scanned = count, 1
        self._may_continue = fault == BEFORE_SAVE
        self._writes: list[_Write] = []
        self._child_commands: dict[int, _Write] = {}
        self._reported: set[str] = set()
        with suppress(Interrupted):  # an application can write as soon as it starts
            super().__init__(cluster, **options)

    def close(self) -> None:
        """Also remove the files that its programs created, so that the next run starts as this one did."""
        super().close()
        release_files(self._session)
        remove_created_files()

    def result(self, expect: Mapping[str, Any] | None = None) -> Run:
        result = super().result(expect)
        own = {(note.code, note.key) for note in result.application_warnings}
        result.application_warnings += tuple(note for note in self._inherited if (note.code, note.key) not in own)
        self._reported.update(self._session.list_problems(), _list_findings(result))
        self._judged_at = self.now, self._world.recorder.last
        return result

    def _report_unseen(self, warned: set[str]) -> None:
        """Raise the errors, and warn of the findings, that the test has not received from `result`."""
        for problem in self._session.list_problems():
            if problem not in self._reported:
                raise SimulationError(f"{problem}\nIf the test expects this, check sim.result() inside the loop.")
        if self._judged_at != (self.now, self._world.recorder.last):
            known = self._reported | warned
            for text in _list_findings(self.result()):
                if text not in known:
                    warned.add(text)
                    warnings.warn(f"{text}\n{self.crash_point}", stacklevel=3)

    def _enable_applications(self) -> None:
        super()._enable_applications()
        self._session.on_progress = self._count_writes

    def _count_writes(self) -> None:
        """Raise `Interrupted` after the chosen write, and again if user code catches it and tries to continue."""
        if self.crash_point:
            return
        for event in self._world.recorder.after(self._scanned):
            self._scanned = event.id
            if isinstance(event, events.Command) and (author := self._session.authors.get(event.step - 1)):
                write = _Write(*author, str(event.label), event.text, event.at, event.step - 1)
                if write.step in self._world.scripts:
                    self._child_commands[event.id] = write
                else:
                    self._writes.append(write._replace(line=write.line + describe_outer_caller()))
            elif isinstance(event, events.Write) and not event.rejected and event.command in self._child_commands:
                self._writes.append(self._child_commands.pop(event.command))
        if self._count and len(self._writes) >= self._count:
            # The application may act on a write that is then lost. The next call comes at its next write or wait.
            if self._may_continue and self._writes[-1].step not in self._world.scripts:
                self._may_continue = False
                return
            if process := current():
                process.exit(Interrupted())
            raise Interrupted

    def _drive(self, during: int | str | Callable[[Simulation], object], expected: list[_Write] | None) -> None:
        """Run up to the chosen write, and check that the writes are those of the first run."""
        with suppress(Interrupted):
            self._count_writes()
            if callable(during):
                during(self)
            else:
                self._wait(lambda: False, during, "during")
        if expected is None:
            return
        for first, later in zip([*expected, "no write"][: self._count], [*self._writes, "no write"], strict=False):
            if first != later:
                raise SimulationError(
                    f"the applications do not repeat their writes: the first run had {first}, but a later run had "
                    f"{later}; replace os.urandom and other real input with stand-ins, or pass a function as "
                    "'applications' that resets files and other state, and returns the dictionary"
                )

    def _wait(self, condition: Callable[[], object], time: int | str, name: str = "within") -> bool:
        return self._session.advance(self._deadline(time, name), condition)

    def _crash(self, write: _Write, fault: str, within: int | str) -> None:
        """Inject the fault, and wait for the role."""
        role = self._world.plan.resources[write.resource].group
        self._applications.suspend(write.resource)
        if fault == KILL:
            self.fault("fail", resource=write.resource)
        elif fault == BEFORE_SAVE:
            self.fault("crash", node=write.node)
        else:
            with self._suspend_child(write.step):
                self._wait(lambda: self._is_saved(role, write.node), "1min")
                self.fault("crash", node=write.node)

        def is_back() -> bool:
            return self.role(role).online and self._world.cluster.resources[write.resource].process

        if self._wait(is_back, within):
            return
        # No application can prevent a loss of quorum, or a stop that `during` had no chance to undo.
        for node in self.nodes:
            if not self.node(node).running:
                self.fault("boot", node=node)
        if not self._wait(is_back, within) and self.role(role).resources[write.resource] == "Offline":
            self.do("Start-ClusterGroup '{}'".format(role.replace("'", "''")), wait=False)
            self._wait(is_back, within)

    def _is_saved(self, role: str, node: str) -> bool:
        registry, resources = self._session.registry(node), self._world.plan.groups[role].resources
        images = self._session.monitor.newest.items()
        return all(image.tree == registry.at(physical(key)) for (holder, key), image in images if holder in resources)

    @contextmanager
    def _suspend_child(self, step: int) -> Iterator[None]:
        """Extend the gap before the next command of a child process. An export cannot express this."""
        world = self._world
        gaps = [each for each in world.clock.flights.under(Lapse) if each.running.operation == RunScript(None, step)]
        for gap in gaps:
            world.clock.cancel(gap.running.number)
        yield
        for gap in gaps:
            world.land(gap)


def _list_findings(result: Run) -> list[str]:
    return [each.text for each in result.overwrites] + [each.text for each in result.application_warnings]


def crashes(
    cluster: ScenarioOrPath,
    *,
    applications: ApplicationsByResource | Callable[[], ApplicationsByResource],
    during: int | str | Callable[[Simulation], object],
    within: int | str = "5min",
    sample: int | None = None,
    only: int | None = None,
    **options: Unpack[SimulationKeywords],
) -> Iterator[CrashSimulation]:
    """Yield a simulation for each crash point, once the role is back or has had the time `within` to return.

    `during` is a time, or a function that drives a simulation. `sample` tries that many random points, and `only` the
    point with that number. Other keywords, such as `seed`, are those of `Simulation`.
    """
    for name, number in (("sample", sample), ("only", only)):
        if number is not None and (type(number) is not int or number < 1):
            raise SimulationError(f"'{name}' is {number!r}; pass a whole number from 1")

    def create(count: int | None, fault: str = "") -> CrashSimulation:
        given = applications() if callable(applications) else applications
        return CrashSimulation(count, fault, cluster, applications=given, **options)

    def run_without_crash(expected: list[_Write] | None) -> tuple[list[_Write], tuple[ScenarioNote, ...]]:
        with closing(create(None)) as sim:
            sim._drive(during, expected)
            if problems := sim._session.list_problems():
                raise SimulationError(f"the simulation fails even without a crash: {problems[0]}")
            return sim._writes, sim.result().application_warnings if expected else ()

    remove_created_files()  # those of an earlier `ClusterMachine`
    # A crash point ends at its write, so only a second full run shows that later runs have no additional writes.
    writes, findings = run_without_crash(run_without_crash(None)[0])
    total = len(writes) * len(FAULTS)

    def try_points(numbers: Iterable[int]) -> Iterator[CrashSimulation]:
        warned: set[str] = set()
        for number in numbers:
            index, kind = divmod(number - 1, len(FAULTS))
            write, fault = writes[index], FAULTS[kind]
            point = (
                f"Crash point {number} of {total}: {fault.format(write.node)}.\nLast write: {write}\n"
                f"To repeat only this point, pass only={number} to failsim.crashes()."
            )
            with _reporting(create(index + 1, fault), point) as sim:
                sim._drive(during, writes)
                sim.crash_point, sim._inherited = point, findings
                sim._crash(write, fault, within)
                yield sim
                sim._report_unseen(warned)

    return try_points(_select_points(total, sample, only, options.get("seed") or 0))


def _select_points(total: int, sample: int | None, only: int | None, seed: int) -> Iterable[int]:
    if not total:
        raise SimulationError(
            "no application wrote to the registry, so there is no crash point; extend 'during', "
            "or use ClusterMachine or Simulation.fault() for a service that writes only files"
        )
    if only:
        if only > total:
            raise SimulationError(f"'only' is {only}, but there are {total} crash points; remove it to try them all")
        return [only]
    if not sample and total > MAX_POINTS:
        raise SimulationError(
            f"there are {total} crash points, and the limit is {MAX_POINTS}; shorten 'during', or pass sample=100"
        )
    return sorted(Random(seed).sample(range(1, total + 1), min(sample or total, total)))


@contextmanager
def _reporting(sim: CrashSimulation, point: str) -> Iterator[CrashSimulation]:
    """Close the simulation, and name the point if the loop ends there.

    A generator never sees the exception of a loop's body, and cannot tell it from `break`. If a variable holds the
    generator, it is not even closed. Finalizers then run at exit, while the program's threads can still end.
    """
    findings = set() if OBSERVERS else sim._reported  # pytest shows them with the timeline

    def print_notice() -> None:
        text = "\n".join(["failsim.crashes() stopped early.", point, *sorted(findings)])
        print(omit_repeated_tracebacks(text), file=sys.stderr)

    report = weakref.finalize(sim, print_notice)
    sim.cancel_notice = report.detach
    close = weakref.finalize(sim, sim.close)
    try:
        yield sim
        report.detach()
    finally:
        report()
        close()
