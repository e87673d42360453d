"""Joins the phases of all reference runs into one picture, and says in words when the edit is lost.

Invariant: each probed phase belongs to a column with the same states, and that column has all its fates.
Units:     microseconds.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from difflib import SequenceMatcher
from itertools import accumulate, groupby
from typing import NamedTuple

from msgspec.structs import replace

from failsim.cluster.generation import SECOND
from failsim.driver.core.budget import use_budget
from failsim.driver.run import RunError
from failsim.explore.checker.region import find_roundest
from failsim.explore.maps.phases import Finding, PhaseSearch, Row, Segment, SpreadWritesError, list_axes
from failsim.explore.maps.safe_time import suggest_safe_time
from failsim.explore.maps.timeline import Phase
from failsim.explore.runs.deadline import OutOfTimeError
from failsim.explore.runs.deviations import describe_axis
from failsim.explore.runs.job import Job
from failsim.explore.runs.rerun import RunResult
from failsim.explore.slow_edits import SlowRun, expects_edits
from failsim.history.fates import LOSSES, Cause, Fate
from failsim.judge.loss_picture import DOWN, PASSIVE, Cell, LossPicture, PictureRow
from failsim.judge.wording import format_elapsed, join_with_and, name_change
from failsim.scenario.model import Script

MAX_COLUMNS = 40
"""A picture with more phases is not drawn."""

MAX_NAME = 16
"""A longer name of a resource is only in the caption and the sentence."""

RANGE_BEGINS = "the range begins"


class Drawn(NamedTuple):
    """A picture with its probes. `example`: a run from the middle of the loss that it describes, if it has one."""

    picture: LossPicture
    search: PhaseSearch
    example: RunResult | None = None


@dataclass
class _Column:
    """A phase in all reference runs. `starts`: when it begins, by the number of each run that has it."""

    phase: Phase
    starts: dict[int, int] = field(default_factory=dict)
    findings: set[Finding] = field(default_factory=set)

    def get_cell(self, row: Row) -> Cell:
        return tuple(sorted({each.fate for each in self.findings if each.row == row}))


def draw_phases(job: Job, change: str = "") -> Drawn | None:
    """Return None if no time range decides about a write, or there is no time left. `change` names the edit."""
    if axes := list_axes(job.scenario):
        with (
            suppress(RunError, SpreadWritesError, OutOfTimeError),
            use_budget(None),
        ):  # the number of its runs has its own limit
            search = PhaseSearch(job, axes)
            search.explore()
            return _Painter(search, change).draw() if search.examples else None
    return None


def list_slow_runs(job: Job) -> list[SlowRun]:
    """Return the probes that fail with slow unmeasured durations."""
    drawn = draw_phases(job) if expects_edits(job.scenario) else None
    return drawn.search.slow_runs if drawn else []


def _align(timelines: Sequence[Sequence[Segment]], shifts: Sequence[int]) -> list[_Column]:
    """Match the phases of each run with those of the earlier runs. One that is new gets a column of its own."""
    columns: list[_Column] = []
    for number, segments in enumerate(timelines):
        keys = [column.phase.key for column in columns], [segment.phase.key for segment in segments]
        merged: list[_Column] = []
        for kind, start, end, own_start, own_end in SequenceMatcher(None, *keys, autojunk=False).get_opcodes():
            own = segments[own_start:own_end]
            matched = columns[start:end] if kind == "equal" else [_Column(segment.phase) for segment in own]
            for column, segment in zip(matched, own, strict=True):
                column.starts[number] = segment.began + shifts[number]
                column.findings |= segment.findings
            merged += matched if kind == "equal" else [*columns[start:end], *matched]
        columns = merged
    return columns


class _Painter:
    """Builds the picture of a finished search."""

    def __init__(self, search: PhaseSearch, change: str) -> None:
        self.search, self.change = search, change
        self.places = search.view.places if search.is_punctual else []
        self.columns: list[_Column] = []
        self.subject = self._describe_subject()
        # The times are those of the writes, which a script makes a little after it begins.
        shifts = [0 if self.subject else timeline.lead for timeline in search.timelines]
        self.shift = shifts[0]
        aligned = _align([timeline.segments for timeline in search.timelines], shifts)
        for _, equal in groupby(aligned, self._read_column):
            first, *others = equal
            for other in others:
                first.starts = other.starts | first.starts
                first.findings |= other.findings
            self.columns.append(first)

        delay = self.shift // SECOND * SECOND
        later = (min(column.starts.values()) for column in self.columns[1:])
        self.earliest = [search.low + delay, *later, search.high + delay]
        # If the runs take different courses, their phases follow each other, but `times` must ascend.
        within = [max(at, self.earliest[0]) for at in self.earliest]
        self.times = list(accumulate(reversed(within), min))[::-1]
        self.latest = [self._find_latest(index) for index in range(len(self.columns))]
        self.names = [RANGE_BEGINS, *(column.phase.name for column in self.columns[1:])]

    def _read_column(self, column: _Column) -> object:
        return column.phase.states if self.places else (), {(each.row, each.fate) for each in column.findings}

    def _find_latest(self, index: int) -> int | None:
        """None if some run reaches neither this phase nor a later one within the range."""
        if not index:
            return self.earliest[0]
        reached = {number for column in self.columns[index:] for number in column.starts}
        if len(reached) < len(self.search.timelines):
            return None
        latest = max(self.columns[index].starts.values())
        return latest if latest - self.earliest[index] < SECOND else round(latest, -5)  # it can be a random run's

    def draw(self) -> Drawn | None:
        if not 0 < len(self.columns) <= MAX_COLUMNS:
            return None
        rows = self._list_rows()
        resources = {resource for resource, _ in self.places}
        long_name = next((name for name in resources if len(resources) == 1 and len(name) > MAX_NAME), "")
        result = f"result if {self.subject}" if self.subject else "result of an edit"
        picture = LossPicture(
            f"The {result} in each phase{long_name and f' of {long_name}'}:",
            tuple(self.times),
            (*self._list_state_rows(long_name), *rows.values()),
            phases=tuple(name.replace(long_name, "the resource", 1) if long_name else name for name in self.names),
            earliest=tuple(self.earliest),
            latest=tuple(self.latest),
            note=" ".join(self._list_notes()),
            labels=tuple(filter(None, self.search.labels)),
        )

        periods = [(row, *period) for row in rows for period in self._list_bad_periods(row)]
        if not periods:
            return Drawn(picture, self.search)
        row, first, end = max(periods, key=self._rank)
        example = self._find_example(row, first, end)
        window = self._describe(rows[row].name, row, first, end)
        if others := [period for period in periods if period[0] == row and period[1] != first]:
            columns = (column for _, start, stop in others for column in self.columns[start:stop])
            fates = {fate for column in columns for fate in self._list_bad_fates(column, row)}
            where = "another period" if len(others) == 1 else f"{len(others)} other periods"
            window += f" It can also be {' or '.join(fate for fate in Fate if fate in fates)} in {where}."
        fix = suggest_safe_time(self.search, example) if example and not self.subject else ""
        return Drawn(picture.with_words(rows[row].label, window, fix), self.search, example)

    # --- rows

    def _list_state_rows(self, long_name: str) -> Iterator[PictureRow]:
        """Another resource with the same key matters only on the nodes that run it."""
        for index, (resource, node) in enumerate(self.places):
            cells = tuple((column.phase.states[index],) for column in self.columns)
            if resource == self.places[0][0] or set(cells) - {(PASSIVE,), (DOWN,)}:
                yield PictureRow(f"{'State' if long_name else resource} on {node}", cells)

    def _list_rows(self) -> dict[Row, PictureRow]:
        """The rows of one step that have the same fates share one."""
        rows: dict[Row, PictureRow] = {}
        for row, write in self.search.examples.items():
            cells = tuple(self._get_fates(column, row) for column in self.columns)
            name = self.change or name_change(write.event)
            alike = next((other for other, each in rows.items() if (other.step, each.cells) == (row.step, cells)), None)
            if alike is None:
                rows[row] = PictureRow(
                    name + (row.node and f" on {row.node}"), cells, write.label or f"step {row.step}"
                )
            elif alike.node != row.node:
                rows[alike] = replace(rows[alike], name=rows[alike].name.removesuffix(f" on {alike.node}"))
        return rows

    def _get_fates(self, column: _Column, row: Row) -> Cell:
        """A step that is rejected as a whole has no write for the row."""
        is_in_range = any(each.row.step == row.step for each in column.findings)
        missing = ("no change",) if is_in_range or len(self.search.axes) == 1 else ()
        return column.get_cell(row) or column.get_cell(Row(row.step, "", "")) or missing

    # --- words

    def _describe_subject(self) -> str:
        """Say what the times are of. Empty if they are those of the writes."""
        search = self.search
        axis = describe_axis(search.job.scenario, search.axes[0].name)
        if not axis["instant"]:
            return f"{axis['name']} ends"
        return f"{axis['name']} comes" if search.view.follows_writes or not search.is_punctual else ""

    def _list_notes(self) -> Iterator[str]:
        search = self.search
        if any(Fate.KEPT in column.get_cell(row) for column in self.columns for row in search.examples):
            yield "Kept phases were sampled."
        by_timers: dict[object, set[tuple[int, ...]]] = {}
        for reference, segments, _ in search.timelines:
            by_timers.setdefault(reference.source, set()).add(tuple(each.phase.start for each in segments))
        if any(len(starts) > 1 for starts in by_timers.values()):
            yield "Latest times include unmeasured starts and stops."
        if any(self._is_skipped(index) for index in range(len(self.columns))):
            yield "Some phases occur only in some timings, so other times are possible."
        if len(search.axes) > 1:
            yield "Where their ranges overlap, the edits were made together."
        steps = search.job.scenario.steps
        if any(isinstance(steps[axis.step - 1].act, Script) for axis in search.axes):
            yield "A script can write up to 1 min late during a start, a stop or a move."

    def _is_skipped(self, index: int) -> bool:
        """Whether a run has phases before and after this one, but not this one."""
        before, after = (
            {n for each in part for n in each.starts} for part in (self.columns[:index], self.columns[index:])
        )
        return bool(before & after - self.columns[index].starts.keys())

    def _list_bad_fates(self, column: _Column, row: Row) -> set[str]:
        """Return the fates that fail an expectation. If none does in any phase, return those that do not survive."""
        has_failure = any(each.fails for other in self.columns for each in other.findings)
        own = [each for each in column.findings if each.row == row]
        own = own or [each for each in column.findings if each.row == Row(row.step, "", "")]
        return {each.fate for each in own if (each.fails if has_failure else not Fate(each.fate).survives)}

    def _list_bad_periods(self, row: Row) -> Iterator[tuple[int, int]]:
        """Yield the first column and the end of each period. A loss and a rejection are different periods."""

        def classify(index: int) -> int:
            fates = self._list_bad_fates(self.columns[index], row)
            return 2 if fates.intersection(LOSSES) else len(fates) and 1

        for kind, equal in groupby(range(len(self.columns)), classify):
            indexes = list(equal)
            if kind:
                yield indexes[0], indexes[-1] + 1

    def _rank(self, period: tuple[Row, int, int]) -> tuple[bool, int]:
        """A silent loss is worse than a rejected edit. Then the longest period counts."""
        row, first, end = period
        fates = {fate for column in self.columns[first:end] for fate in self._list_bad_fates(column, row)}
        return not fates.isdisjoint(LOSSES), self.times[end] - self.times[first]

    def _find_example(self, row: Row, first: int, end: int) -> RunResult | None:
        """Return a run with the scenario's own durations, from the longest phase of a period that has its fate."""
        search = self.search
        bad = {fate for column in self.columns[first:end] for fate in self._list_bad_fates(column, row)}
        bad = bad.intersection(LOSSES) or bad
        for reference, segments, _ in search.timelines:
            found = [
                each for each in segments if any((one.row, one.fate in bad) == (row, True) for one in each.findings)
            ]
            inside = [each for each in found if each.end + self.shift > self.times[first]]
            for segment in sorted(inside or found, key=lambda each: each.phase.start - each.end)[:1]:
                margin = (segment.end - segment.phase.start) // 4
                run = search.run(reference, find_roundest(segment.phase.start + margin, segment.end - margin))
                if not reference.durations and any(write.fate in bad for write in run.verdict().writes):
                    return run
            break
        return next((run for (found, _), run in search.runs.items() if any(one.fate in bad for one in found)), None)

    def _describe(self, change: str, row: Row, first: int, end: int) -> str:
        """Such as `Port = 8080 is lost if it is set from when OrderSvc goes offline (21 s) until ...`."""
        columns = self.columns[first:end]
        fates = {fate for column in columns for fate in self._list_bad_fates(column, row)}
        is_certain = all(set(self._get_fates(column, row)) <= fates for column in columns)
        shown = [fate for fate in Fate if fate in (fates.intersection(LOSSES) or fates)]
        outcome = f"{'is' if is_certain else 'can be'} {' or '.join(shown)}"
        made = self.subject or ("it is set" if " = " in change else "it is made")

        since, until = self._describe_boundary(first), self._describe_boundary(end).removeprefix("when ")
        if (first, end) == (0, len(self.columns)):
            period = f"at any time between {format_elapsed(self.times[0])} and {format_elapsed(self.times[-1])}"
        else:
            period = f"from {since} until {until}"
        reason = self._describe_sharing(row) or self._describe_states(row, columns)
        return f"{change} {outcome} if {made} {period}{reason}."

    def _describe_boundary(self, index: int) -> str:
        time = format_elapsed(self.earliest[index])
        if index in (0, len(self.columns)):
            return f"the {'end' if index else 'start'} of its range ({time})"
        latest = self.latest[index]
        if latest != self.earliest[index]:
            time += " or later" if latest is None else f" to {format_elapsed(latest)}"
        return f"{'' if self.names[index][0].isdigit() else 'when '}{self.names[index]} ({time})"

    def _describe_states(self, row: Row, columns: Sequence[_Column]) -> str:
        """Such as `, while OrderSvc is offline or APP1 is passive`."""
        by_subject: dict[str, dict[str, None]] = {}
        for index, (resource, node) in enumerate(self.places):
            for column in columns if resource == row.resource and row.node in ("", node) else ():
                state = column.phase.states[index]
                by_subject.setdefault(node if state in (PASSIVE, DOWN) else resource, {})[state] = None
        if any({"online", "stopping"} & states.keys() for states in by_subject.values()):
            return ""  # the state is not the reason
        clauses = " or ".join(f"{name} is {' or '.join(states)}" for name, states in by_subject.items())
        return f", while {clauses}" if clauses and (row.node or len({node for _, node in self.places}) == 1) else ""

    def _describe_sharing(self, row: Row) -> str:
        """Name the other resource whose checkpoint reverts the change."""
        others = {
            str(run.judged(write.id).resource): None
            for run in (result.verdict() for result in self.search.runs.values())
            for write in run.writes
            if write.step == row.step and write.cause is Cause.SHARED_KEY
        }
        return f", because the checkpoint of {join_with_and(list(others))} covers the same key" if others else ""
