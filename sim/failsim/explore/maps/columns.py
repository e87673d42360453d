"""Joins the phases of all reference runs into one sequence of columns, and finds the periods in which an edit fails.

Invariant: each probed phase belongs to a column with the same states, and that column has all its fates.
Units:     microseconds.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from difflib import SequenceMatcher
from itertools import accumulate, groupby
from typing import NamedTuple

from failsim.cluster.generation import SECOND
from failsim.explore.maps.phases import Finding, PhaseSearch, Row, Segment
from failsim.explore.maps.timeline import Phase
from failsim.history.fates import LOSSES, Fate
from failsim.judge.loss_picture import Cell

NO_CHANGE = "no change"
"""In place of a fate: the step ends before it writes."""


@dataclass
class Column:
    """A phase in all reference runs. `starts`: when it begins, by the number of each run that has it."""

    phase: Phase
    starts: dict[int, int] = field(default_factory=dict)
    findings: set[Finding] = field(default_factory=set)

    def list_findings(self, row: Row) -> list[Finding]:
        """A step that is rejected as a whole has no write for the row."""
        own = [each for each in self.findings if each.row == row]
        return own or [each for each in self.findings if each.row == Row(row.step, "", "")]


class Period(NamedTuple):
    """The columns from `first` to just before `end`, in which the writes of a row have these bad fates."""

    row: Row
    first: int
    end: int
    fates: frozenset[str]


class Columns:
    """The columns of a finished search. For `times`, `earliest` and `latest`, see `LossPicture`.

    `shift`: how much later the times are than those of the step. `places`: those whose states an edit finds.
    """

    def __init__(self, search: PhaseSearch) -> None:
        self.search = search
        self.places = search.view.places if search.is_punctual else []
        # The times are those of the writes, which a script makes a little after it begins.
        shifts = [timeline.lead if search.has_write_times else 0 for timeline in search.timelines]
        self.shift = shifts[0]

        self.items: list[Column] = []
        for _, equal in groupby(_align([each.segments for each in search.timelines], shifts), self._read_column):
            first, *others = equal
            for other in others:
                if other.starts.keys() - first.starts.keys():  # it is the same phase in other runs
                    first.phase = first.phase._replace(name=first.phase.general or first.phase.name)
                first.starts = other.starts | first.starts
                first.findings |= other.findings
            self.items.append(first)

        delay = self.shift // SECOND * SECOND
        later = (min(column.starts.values()) for column in self.items[1:])
        self.earliest = [search.low + delay, *later, search.high + delay]
        # If the runs take different courses, their phases follow each other, but `times` must ascend.
        within = [max(at, self.earliest[0]) for at in self.earliest]
        self.times = list(accumulate(reversed(within), min))[::-1]
        self.latest = [self.earliest[0], *map(self._find_latest, range(1, len(self.items)))]

    def _read_column(self, column: Column) -> object:
        return column.phase.states if self.places else (), {(each.row, each.fate) for each in column.findings}

    def _find_latest(self, index: int) -> int | None:
        """None if some run reaches neither this phase nor a later one within the range."""
        if len(self._list_runs(self.items[index:])) < len(self.search.timelines):
            return None
        latest = max(self.items[index].starts.values())
        return latest if latest - self.earliest[index] < SECOND else round(latest, -5)  # it can be a random run's

    @staticmethod
    def _list_runs(columns: Sequence[Column]) -> set[int]:
        return {number for column in columns for number in column.starts}

    @property
    def has_optional_phases(self) -> bool:
        """Whether a run lacks a phase, but has an earlier and a later one."""
        return any(
            self._list_runs(self.items[:index]) & self._list_runs(self.items[index:]) - column.starts.keys()
            for index, column in enumerate(self.items)
        )

    def list_fates(self, row: Row) -> tuple[Cell, ...]:
        """Return a cell for each column. It is empty outside the step's own range."""

        def list_own(column: Column) -> Cell:
            is_in_range = len(self.search.axes) == 1 or any(each.row.step == row.step for each in column.findings)
            fates = tuple(sorted({each.fate for each in column.list_findings(row)}))
            return fates or ((NO_CHANGE,) if is_in_range else ())

        return tuple(map(list_own, self.items))

    def list_periods(self, row: Row) -> Iterator[Period]:
        """Yield the periods in which the row fails an expectation, or if nothing does, in which it does not survive.

        A rejection belongs to a loss only if that continues after it.
        """
        has_failure = any(each.fails for column in self.items for each in column.findings)
        bad = [
            {each.fate for each in column.list_findings(row) if (each.fails if has_failure else _is_loss(each))}
            for column in self.items
        ]
        cells = self.list_fates(row)
        for _, equal in groupby(range(len(bad)), lambda index: bool(bad[index]) or cells[index] == (NO_CHANGE,)):
            failing = [index for index in equal if bad[index]]
            lost = [index for index in failing if not bad[index].isdisjoint(LOSSES)] or failing
            before = [each for each in failing if each < lost[0]]
            after = [each for each in failing if each > lost[-1]]
            for part in filter(None, (before, lost, after)):
                yield Period(row, part[0], part[-1] + 1, frozenset().union(*bad[part[0] : part[-1] + 1]))

    def rank(self, period: Period) -> tuple[bool, int, bool]:
        """A silent loss is worse than a rejected edit. Then the period counts that can be the longest."""
        end = self.latest[period.end] if period.end < len(self.items) else None
        length = (self.times[-1] if end is None else end) - self.times[period.first]
        return not period.fates.isdisjoint(LOSSES), length, Fate.LOST in period.fates


def _is_loss(finding: Finding) -> bool:
    return not Fate(finding.fate).survives


def _align(timelines: Sequence[Sequence[Segment]], shifts: Sequence[int]) -> list[Column]:
    """Match the phases of each run with those of the earlier runs. One that is new gets a column of its own."""
    columns: list[Column] = []
    for number, segments in enumerate(timelines):
        keys = [column.phase.key for column in columns], [segment.phase.key for segment in segments]
        merged: list[Column] = []
        for kind, start, end, own_start, own_end in SequenceMatcher(None, *keys, autojunk=False).get_opcodes():
            own = segments[own_start:own_end]
            matched = columns[start:end] if kind == "equal" else [Column(segment.phase) for segment in own]
            for column, segment in zip(matched, own, strict=True):
                column.starts[number] = segment.began + shifts[number]
                column.findings |= segment.findings
                if column.phase.name != segment.phase.name:
                    column.phase = column.phase._replace(name=column.phase.general or column.phase.name)
            merged += matched if kind == "equal" else [*columns[start:end], *matched]
        columns = merged
    return columns
