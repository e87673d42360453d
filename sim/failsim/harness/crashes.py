"""`crashes`: repeats a simulation with a crash after each of its applications' writes to the registry or a shared file.

A run without a crash lists the writes. Each crash point is a new run, which `Interrupted` leaves just after its write.
The application then stays suspended, as any process can be between two calls, until an ordinary fault ends it.
"""

import sys
import weakref
from bisect import bisect_left
from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from contextlib import closing, contextmanager, suppress
from itertools import accumulate, chain, pairwise
from random import Random
from typing import Any, NamedTuple, Unpack

from failsim.api import ScenarioOrPath
from failsim.cluster.effects import Lapse
from failsim.driver.execution.scripting.scripts import RunScript
from failsim.driver.run import list_unfinished
from failsim.harness.applications import Application
from failsim.harness.callbacks import Callback, Condition
from failsim.harness.findings import select_deciding
from failsim.harness.garbage import clean_up
from failsim.harness.keywords import SimulationKeywords
from failsim.harness.node_process import describe_outer_caller, find_caller
from failsim.harness.observers import OBSERVERS, announce
from failsim.harness.programs.created_files import release_files, remove_created_files, remove_temporary_folders
from failsim.harness.programs.process import current
from failsim.harness.programs.program import Program
from failsim.harness.session import Interrupted, SimulationError
from failsim.harness.simulation import Simulation
from failsim.harness.storage.cache import Damage
from failsim.harness.tracebacks import omit_repeated_tracebacks
from failsim.history import events
from failsim.history.notes import INEFFECTIVE_FAULT, ScenarioNotes
from failsim.judge.rule_ids import NOT_REACHED
from failsim.registry import physical
from failsim.results import Run
from failsim.scenario.times import Time, format_time
from failsim.syntax.quoting import quote_powershell

MAX_POINTS = 1000

KILL = "the process on {} is killed"
BEFORE_SAVE = "{} loses power before the checkpoint is saved"
AFTER_SAVE = "{} loses power after the cluster has had time to save the checkpoint"
FAULTS = (KILL, BEFORE_SAVE, AFTER_SAVE)
"""The faults that follow each registry write."""
POWER_LOSS = "{} loses power"
"""After a change to a file, this replaces both power losses if the checkpoint is already saved."""
FAULT_NAMES = {KILL: "kill", BEFORE_SAVE: "power-loss", POWER_LOSS: "power-loss", AFTER_SAVE: "power-loss-after-save"}

MIN_FILE_POINTS = 100
"""The points that concern files get a sample of at least this size, however many points the registry has."""

DAMAGED_DATA = {
    Damage.TORN_APPEND: "a part of an append",
    Damage.TORN_OVERWRITE: "a part of an overwrite",
    Damage.ZEROED_APPEND: "the data of an append",
}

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


class _Point(NamedTuple):
    """`count`: the write's position, from 1, among those to the registry or, if `is_file`, the changes to files.

    `change`: the write's verb, and its position among the writes with that verb.
    `alone`: the position, from 1, of the only unsynced file that is lost. Its name could be random.
    `spares`: that file is instead the only one that is kept.
    `damage`: the only loss is in each file's last write.
    """

    write: _Write
    count: int  # type: ignore[assignment]
    change: str
    fault: str
    is_file: bool = False
    loses_unsynced: bool = False
    alone: int = 0
    reverses_uptimes: bool = False
    spares: bool = False
    damage: Damage | None = None

    @property
    def name(self) -> str:
        """Users store this. A new kind of change needs a new verb, and a new crash state needs a new ending."""
        state = ""
        if self.damage:
            state = f":{self.damage}"
        elif self.spares:
            state = f":unsynced-except-{self.alone}"
        elif self.reverses_uptimes:
            state = ":uptimes"
        elif self.loses_unsynced:
            state = f":unsynced-{self.alone or 'all'}"
        return f"{self.change}:{FAULT_NAMES[self.fault]}{state}"

    def describe(self) -> str:
        lost = DAMAGED_DATA[self.damage] if self.damage else "the data"
        loss = f", and {lost} that was not synced is lost" if self.loses_unsynced else ""
        files = "all files but one" if self.spares else "one file"
        extent = f" in {files}" if self.alone else ""
        return f"{self.fault.format(self.write.node)}{loss}{extent}.\nLast write: {self.write}"

    def loses_file(self, position: int) -> bool:
        """Whether the unsynced file at this position loses data."""
        return self.loses_unsynced and (not self.alone or (position == self.alone) != self.spares)


class _First(NamedTuple):
    """A point for the first crash of a run, and its heading."""

    point: _Point
    title: str


_Numbered = tuple[int, int, _Point]
"""A point after its number and the total."""


class _Points:
    """The points of a run. Each kind is numbered after the older ones, so a number for `only` keeps its meaning.

    A listed point with `alone` stands for one point for each file up to that position. There can be millions.
    """

    def __init__(self) -> None:
        self.registry: list[_Point] = []
        self.files: list[_Point] = []
        self.extra: list[_Point] = []
        self.damaged: dict[Damage, list[_Point]] = {damage: [] for damage in Damage}
        self.sparing: list[_Point] = []
        self.verbs: Counter[str] = Counter()

    def add_reversed_uptimes(self) -> None:
        """Repeat the last power loss after each line, which may have stored a reading of `time.monotonic`."""
        kept = (each for each in self.registry + self.files if each.fault != KILL and not each.loses_unsynced)
        last = {(point.write.resource, point.write.line): point for point in kept}
        self.extra += [point._replace(reverses_uptimes=True) for point in last.values()]

    def select(self, sample: int | None, only: int | str | None, seed: int) -> Iterator[_Numbered]:
        """Return the points to try."""
        kinds = [self.registry, self.files, self.extra, *self.damaged.values(), self.sparing]
        points = list(chain(*kinds))
        ends = list(accumulate(point.alone or 1 for point in points))
        total = max(ends, default=0)

        def find(number: int) -> _Numbered:
            index = bisect_left(ends, number)
            return number, total, points[index]._replace(alone=points[index].alone - (ends[index] - number))

        if isinstance(only, str):
            for found in map(find, range(1, total + 1)):
                if found[2].name == only:
                    return iter([found])
            raise SimulationError(f"no crash point has the name {only!r}; remove 'only' to try them all")
        sizes = (sum(point.alone or 1 for point in kind) for kind in kinds)
        return map(find, _select_points(tuple(accumulate(sizes)), sample, only, seed))


class CrashSimulation(Simulation):
    """A simulation from `crashes`. `crash_point` describes the write and the fault, and how to repeat them."""

    crash_point = ""
    cancel_notice: Callback  # for pytest, if its report names the point
    _judged_at: tuple[int, int] | None = None

    def __init__(self, point: _Point | None, cluster: ScenarioOrPath, **options: Any) -> None:
        """Prepare to be interrupted at the point."""
        self._aim(point, 1)
        self._notice: list[str] = []  # the lines of `crash_point`, which outlive the simulation
        self._reported: set[str] = set()
        with suppress(Interrupted):  # an application can write as soon as it starts
            super().__init__(cluster, **options)

    def _aim(self, point: _Point | None, after: int) -> None:
        """Count the writes after this event, up to the point. Without one, list the points."""
        self._point = point
        self._scanned = after
        self._changes = 0
        self._is_counting = True
        self._may_continue = bool(
            point and point.fault == BEFORE_SAVE and not (point.is_file or point.alone or point.damage)
        )
        self._points = _Points()
        self._writes: list[_Write] = []
        self._child_commands: dict[int, _Write] = {}

    def _describe(self, *lines: str) -> None:
        """Add to `crash_point`. The first call's line, on how to repeat it, stays at the end."""
        self._notice[-1:-1] = lines
        self.crash_point = "\n".join(self._notice)

    def _discard(self) -> None:
        """Also remove its programs' files, so that the next run starts as this one did."""
        super()._discard()
        release_files(self._session)
        remove_temporary_folders(self._session.storage)
        remove_created_files()

    def result(self, expect: Mapping[str, Any] | None = None) -> Run:
        result = super().result(expect)
        self._reported.update(self._session.list_problems(), _list_findings(result))
        self._judged_at = self.now, self._world.recorder.last
        return result

    def _report_unseen(self) -> None:
        """Raise the first error or finding that the test has not received from `result`."""
        seen = set(self._reported)
        found = list(self._session.list_problems())
        if self._judged_at != (self.now, self._world.recorder.last):
            found += _list_findings(self.result())
        for problem in found:
            if problem not in seen:
                self._reported &= seen  # the notice need not repeat it
                raise SimulationError(f"{problem}\nIf the test expects this, check sim.result() inside the loop.")

    def _enable_applications(self) -> None:
        super()._enable_applications()
        self._session.on_progress = self._count_writes
        self._session.storage.on_change = self._count_change

    def _count_change(self, resource: str, node: str, verb: str, target: str, is_extra: bool) -> None:
        """Like `_count_writes`, for a change to a shared file."""
        self._changes += 1
        if self._point is None:
            line = f"{find_caller()}{describe_outer_caller()}"
            write = _Write(resource, node, line, f"{verb} {target}", self.now, -1)
            is_saved = self._is_saved(self._world.plan.resources[resource].group, node)
            faults = (KILL, POWER_LOSS) if is_saved else FAULTS
            self._add_points(write, self._changes, verb.removesuffix(" to"), faults, is_file=True, is_extra=is_extra)
        elif self._point.is_file:
            self._count_writes()

    def _add_write(self, write: _Write) -> None:
        self._writes.append(write)
        self._add_points(write, len(self._writes), "registry", FAULTS, is_file=False)

    def _add_points(
        self, write: _Write, count: int, verb: str, faults: tuple[str, ...], *, is_file: bool, is_extra: bool = False
    ) -> None:
        """Only a power loss can take what the system has in its cache, which it writes out in any order."""
        self._points.verbs[verb] += 1
        points = [_Point(write, count, f"{verb}-{self._points.verbs[verb]}", fault, is_file) for fault in faults]
        kind = self._points.extra if is_extra else self._points.files
        (kind if is_file else self._points.registry).extend(points)
        losses = [point._replace(loses_unsynced=True) for point in points if point.fault != KILL]
        if cache := self._session.storage.cache:
            (self._points.extra if cache.has_only_commits else kind).extend(losses)
        if (files := len(unsynced := self._list_unsynced(write.node))) > 1:
            self._points.extra += [point._replace(alone=files) for point in losses]
        if files > 2:
            self._points.sparing += [point._replace(alone=files, spares=True) for point in losses]
        for damage, damaged in self._points.damaged.items():
            if any(cache.can_damage(path, damage) for path in unsynced):
                damaged += [point._replace(damage=damage) for point in losses]

    def _list_unsynced(self, node: str) -> dict[str, bytes]:
        return self._session.storage.cache.list_unsynced([(node, self._session.boots[node])])

    def _count_writes(self) -> None:
        """Raise `Interrupted` after the chosen write, and again if user code catches it and tries to continue."""
        if not self._is_counting:
            return
        for event in self._world.recorder.after(self._scanned):
            self._scanned = event.id
            if isinstance(event, events.Command) and (author := self._session.authors.get(event.step - 1)):
                write = _Write(*author, str(event.label), event.text, event.at, event.step - 1)
                if write.step in self._world.scripts:
                    self._child_commands[event.id] = write
                else:
                    self._add_write(write._replace(line=write.line + describe_outer_caller(of_author=True)))
            elif isinstance(event, events.Write) and not event.rejected and event.command in self._child_commands:
                self._add_write(self._child_commands.pop(event.command))
        point = self._point
        if point and (self._changes if point.is_file else len(self._writes)) >= point.count:
            # The application may act on a write that is then lost. The next call comes at its next write or wait.
            if self._may_continue and self._writes[-1].step not in self._world.scripts:
                self._may_continue = False
                return
            if process := current():
                process.exit(Interrupted())
            raise Interrupted

    def _drive(self, during: Time | Callable[[Simulation], object], expected: list[_Write] | None) -> None:
        """Run up to the chosen write, and check that the writes are those of the first run."""
        with suppress(Interrupted):
            self._count_writes()
            if callable(during):
                during(self)
            else:
                self._wait(lambda: False, during, "during")
        # Changes to files are not compared, because their names and number can depend on real times and random names.
        if expected is None or (self._point and self._point.is_file):
            return
        count = self._point and self._point.count
        for first, later in zip([*expected, "no write"][:count], [*self._writes, "no write"], strict=False):
            if first != later:
                raise SimulationError(
                    f"the applications do not repeat their writes: the first run had {first}, but a later run had "
                    f"{later}; replace os.urandom and other real input with stand-ins, or pass a function as "
                    "'applications' that resets files and other state, and returns the dictionary"
                )

    def _wait(self, condition: Condition, time: Time, name: str = "within") -> bool:
        return self._session.advance(self._deadline(time, name), condition)

    def _crash(self, point: _Point, title: str) -> None:
        self._is_counting = False
        self._describe(f"{title}: {point.describe()}")
        write = point.write
        if point.reverses_uptimes:
            self._session.reverse_uptimes(write.node)
            uptimes = (f"{seconds} s on {node}" for node, seconds in self._session.uptimes.items())
            self._describe(f"In this run, time.monotonic() starts at {', '.join(uptimes)}.")
        role = self._world.plan.resources[write.resource].group
        self._applications.suspend(write.resource)
        if point.fault == KILL:  # `fault` would also run a process that restarts at once
            if not self._world.cluster.resources[write.resource].process:  # `Stop-Service` is already ending it
                self._accept_warnings(INEFFECTIVE_FAULT)
            self._session.start({"fault": "fail", "resource": write.resource})
        elif point.fault != AFTER_SAVE:
            self._lose_power(point)
        else:
            with self._suspend_child(write.step):
                self._wait(lambda: self._is_saved(role, write.node), "1min")
                self._lose_power(point)

    def _lose_power(self, point: _Point) -> None:
        storage = self._session.storage
        node = point.write.node
        boots = [(node, self._session.boots[node])]
        if self._runs_script(node):
            self._accept_warnings(NOT_REACHED)
        self.fault("crash", node=node)
        if point.damage:
            storage.cache.damage(boots, point.damage)
        lines = []
        for position, (path, synced) in enumerate(storage.cache.list_unsynced(boots).items(), 1):
            if not point.loses_file(position):
                storage.cache.forget(path)
            elif line := storage.describe_loss(path, synced):
                lines.append(line)
        self._describe(*lines)
        storage.lose_unsynced(boots)

    def _runs_script(self, node: str) -> bool:
        """Whether a script of the test is under way on the node."""
        world = self._world
        unfinished = world.scripts.keys() - world.progress.done - self._session.authors.keys()
        return any(world.scripts[step].node == node for step in unfinished)

    def _restart(self, first: _Point, second: _Point | None, within: Time, time: Time) -> None:
        """Run the recovery from the first crash, up to the second."""
        self._aim(second, self._world.recorder.last)
        with suppress(Interrupted):
            self._recover(first.write, within)
            self._wait(lambda: False, time, "recovery")

    def _recover(self, write: _Write, within: Time) -> None:
        """Wait for the steps that `during` has started, and for the writer's role."""
        self._wait(lambda: not list_unfinished(self._world, self._world.steps), within)
        role = self._world.plan.resources[write.resource].group

        def is_back() -> bool:
            return self.role(role).online and self._world.cluster.resources[write.resource].process

        if self._wait(is_back, within):
            return
        # No application can prevent a loss of quorum, or a stop that `during` had no chance to undo.
        for node in self.nodes:
            if not self.node(node).running:
                self.fault("boot", node=node)
        if not self._wait(is_back, within) and self.role(role).resources[write.resource] == "Offline":
            self.do(f"Start-ClusterGroup {quote_powershell(role)}", wait=False)
            self._wait(is_back, within)

    def _is_saved(self, role: str, node: str) -> bool:
        registry = self._session.registry(node)
        resources = self._world.plan.groups[role].resources
        images = self._session.monitor.newest.items()
        return all(image.tree == registry.at(physical(key)) for (holder, key), image in images if holder in resources)

    @contextmanager
    def _suspend_child(self, step: int) -> Iterator[None]:
        """Extend the gap before the next command of a child process. An export cannot express this."""
        world = self._world
        gaps = [each for each in world.clock.pending.under(Lapse) if each.running.operation == RunScript(None, step)]
        for gap in gaps:
            world.clock.cancel(gap.running.number)
        yield
        for gap in gaps:
            world.complete(gap)


def _list_findings(result: Run) -> list[str]:
    findings = select_deciding(result.application_warnings)
    return [each.text for each in result.unaccepted_overwrites] + [each.message for each in findings]


def crashes(
    cluster: ScenarioOrPath,
    *,
    applications: ApplicationsByResource | Callable[[], ApplicationsByResource],
    during: Time | Callable[[Simulation], object],
    within: Time = "5min",
    sample: int | None = None,
    only: int | str | tuple[int | str, int | str] | None = None,
    recovery: Time | None = "5s",
    **options: Unpack[SimulationKeywords],
) -> Iterator[CrashSimulation]:
    """Yield a simulation for each crash point, once the role is back or has had the time `within` to return.

    `during` is a time, or a function that drives a simulation. `sample` tries that many random points, and `only` the
    point with that name or number. Each write of a restart then gets a second crash, until the time `recovery` after
    the role is back; None omits those. Other keywords, such as `seed`, are those of `Simulation`.

    Details:
    - Each registry change by an application or its child process has three crash points: the process is killed, the
      node loses power before the save (at the application's next write or wait), or it loses power after the checkpoint
      is saved. The application is suspended until that save, for at most a minute.
    - Each change to a shared file has the same points: a new file, folder or link, a truncation, a write that leaves
      Python's buffers, a rename, a removal or a SQLite commit. While any data is unsynced, each power loss is tried
      with it, without it, without that of each single file, and with only that of each single file.
    - While a file's last change is an unsynced append, each power loss is also tried with only the first half of that
      append, and with zeros in its place. A first write of up to 512 bytes is spared, unless the file was opened to
      append. An overwrite is torn at the middle one of the 512-byte boundaries that it crosses.
    - A name such as `renamed-2:power-loss` has the kind of write, its position among those of that kind, and the fault.
      It selects the same point in later releases, while the program makes the same writes.
    - If a program reads `monotonic`, each line that writes gets one more power loss, with the nodes' uptimes in reverse
      order.
    - `sim.result()` also has the findings of the run without a crash. If the loop does not read it, an application's
      errors and findings are raised.
    - A `during` function ends at the crash. A command or script that it has started continues, and may fail because of
      the crash. Let a few seconds pass after an operator's edit, or a power loss may also lose that edit, which fails
      the result.
    - If the role is not back in time, failsim boots the nodes that are down, and then starts the role if it is stopped.
      It waits again after each.
    - You can drive each simulation until the loop continues. Its changes to files are then undone.
    - `sim.crash_point` names the write, the fault, the data that each file lost, and the name for `only`. It is
      printed if the loop ends early, also by `break`.
    - `SimulationError` is raised if nothing is written, if the registry has more than 1,000 points without `sample`, or
      if its writes differ between runs. To reset stand-ins before each run, pass a function that returns the
      `applications`.
    - If only the points in files exceed that limit, failsim tries a sample of at least 100 of them, and says so.
    - The second crashes come after all single ones. `sample` and the limit of 1,000 apply to them separately, and
      `only` takes a pair of names or numbers.
    - One command, such as `reg import`, is never split. `to_yaml()` does not record that a child process was suspended.
    """
    only_first, only_second = only if isinstance(only, tuple) and len(only) == 2 else (only, None)
    if isinstance(recovery, bool) or (only_second is not None and recovery is None):
        raise SimulationError("a second crash needs the time that the recovery takes; pass one, as in recovery='5s'")
    _check_numbers(
        ("sample", sample), *(("only", each) for each in (only_first, only_second) if not isinstance(each, str))
    )

    def create(point: _Point | None) -> CrashSimulation:
        given = applications() if callable(applications) else applications
        return CrashSimulation(point, cluster, applications=given, **options)

    def run_without_crash(expected: list[_Write] | None) -> tuple[list[_Write], _Points, ScenarioNotes]:
        with closing(create(None)) as sim:
            if expected is None and sim._session.storage.has_folders and sim._applications.has_generators:
                announce("failsim.crashes() does not see the files of a generator function. Use a failsim.Program.")
            sim._drive(during, expected)
            if problems := sim._session.list_problems():
                raise SimulationError(f"the simulation fails even without a crash: {problems[0]}")
            if expected is None and (assumption := sim._session.findings.assumption):
                announce(f"failsim.crashes() assumes that {assumption}")
            if sim._session.is_uptime_read:
                sim._points.add_reversed_uptimes()
            return sim._writes, sim._points, () if expected is None else sim.result().application_warnings

    remove_temporary_folders()  # those of an earlier `ClusterMachine`
    remove_created_files()
    # A crash point ends at its write, so only a second full run shows that later runs have no additional writes.
    writes, points, findings = run_without_crash(run_without_crash(None)[0])
    if not (points.registry or points.files or points.extra):
        raise SimulationError(
            "no application wrote to the registry or to a shared file, so there is no crash point; "
            "extend 'during', or list the program's folders in 'shared'"
        )
    seed = options.get("seed") or 0
    firsts = [
        _First(point, f"Crash point {number} of {total}")
        for number, total, point in points.select(sample, only_first, seed)
    ]

    @contextmanager
    def crash(first: _First, name: object) -> Iterator[CrashSimulation]:
        with _reporting(create(first.point)) as sim:
            sim._describe(f"To repeat only this point, pass only={name!r} to failsim.crashes().")
            sim._drive(during, writes)
            sim._session.findings.inherited = findings
            sim._crash(first.point, first.title)
            yield sim

    def list_second_points(first: _First, time: Time) -> _Points:
        with crash(first, first.point.name) as sim:
            sim._restart(first.point, None, within, time)
        return sim._points

    def crash_recoveries(time: Time) -> Iterator[CrashSimulation]:
        restarts = [list_second_points(first, time) for first in firsts]
        for index, (number, total, second) in _select_second_points(restarts, sample, only_second, seed):
            first = firsts[index]
            with crash(first, (first.point.name, second.name)) as sim:
                sim._restart(first.point, second, within, time)
                sim._crash(second, f"Second crash, during the recovery ({number} of {total})")
                sim._recover(second.write, within)
                sim._recover(first.point.write, within)
                yield sim
                sim._report_unseen()

    def try_points() -> Iterator[CrashSimulation]:
        for first in firsts if only_second is None else ():
            with crash(first, first.point.name) as sim:
                sim._recover(first.point.write, within)
                yield sim
                sim._report_unseen()
        if recovery is not None and (only_second is not None or not only):
            yield from crash_recoveries(recovery)

    return try_points()


def _check_numbers(*arguments: tuple[str, object]) -> None:
    for name, number in arguments:
        if number is not None and (type(number) is not int or number < 1):
            raise SimulationError(f"'{name}' is {number!r}; pass a whole number from 1")


def _select_points(kinds: tuple[int, ...], sample: int | None, only: int | None, seed: int) -> list[int]:
    """Return the numbers of the points to try. `kinds`: the number at which each kind ends.

    Within the limit, each kind gets the room that older ones leave.
    """
    for_registry, *_, total = kinds
    if only:
        if only > total:
            raise SimulationError(f"'only' is {only}, but there are {total} crash points; remove it to try them all")
        return [only]
    if sample:
        return sorted(Random(seed).sample(range(1, total + 1), min(sample, total)))

    if for_registry > MAX_POINTS:
        raise SimulationError(
            f"there are {total} crash points, and the limit is {MAX_POINTS}; shorten 'during', or pass sample=100"
        )
    numbers = list(range(1, for_registry + 1))
    for before, last in pairwise(kinds):
        room = max(MAX_POINTS - len(numbers), MIN_FILE_POINTS)
        numbers += sorted(Random(seed).sample(range(before + 1, last + 1), min(last - before, room)))
    if len(numbers) < total:
        # Not a Python warning, which would fail a test that passed before files had crash points, under `-W error`.
        announce(
            f"failsim.crashes() tries a sample of {len(numbers) - for_registry} of the {total - for_registry} crash "
            f"points in files. To try them all, shorten 'during', or pass sample={total}."
        )
    return numbers


def _select_second_points(
    restarts: list[_Points], sample: int | None, only: int | str | None, seed: int
) -> list[tuple[int, _Numbered]]:
    """Return the second crashes to try, each after the index of its restart. All restarts share one limit."""
    limit = sample or MAX_POINTS
    pairs = [(index, each) for index, points in enumerate(restarts) for each in points.select(limit, only, seed)]
    totals = {index: total for index, (_, total, _) in pairs}
    if not (sample or only) and (total := sum(totals.values())) > limit:
        announce(
            f"failsim.crashes() tries a sample of {limit} of the {total} second crashes. "
            f"To try them all, shorten 'during', or pass sample={total}."
        )
    return [pairs[index] for index in sorted(Random(seed).sample(range(len(pairs)), min(limit, len(pairs))))]


@contextmanager
def _reporting(sim: CrashSimulation) -> Iterator[CrashSimulation]:
    """Close the simulation, and name the point if the loop ends there.

    A generator never sees the exception of a loop's body, and cannot tell it from `break`. If a variable holds the
    generator, it is not even closed. Finalizers then run at exit, while the program's threads can still end.
    If a reference cycle holds it, the garbage collector closes it, at any moment.
    """
    findings = set() if OBSERVERS else sim._reported  # pytest shows them with the timeline
    point = sim._notice

    def print_notice() -> None:
        text = "\n".join(["failsim.crashes() stopped early.", *point, *sorted(findings)])
        print(omit_repeated_tracebacks(text), file=sys.stderr)

    report = weakref.finalize(sim, print_notice)
    sim.cancel_notice = report.detach
    close = weakref.finalize(sim, sim._discard)
    sim._applications.is_in_loop = True
    try:
        yield sim
        report.detach()
    finally:
        clean_up(report)
        clean_up(close)
