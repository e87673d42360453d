"""The picture of when an edit is lost: the resource's state on each node, above the edit's fates.

It is a table with a column for each period in which nothing changes, so a window of 0.2 s is as visible as one of ten
minutes. `explore.loss_window` builds it. The terminal, pages, notebooks and figures all draw this one table.

Units:    microseconds, and seconds in JSON.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import groupby
from typing import Any

from msgspec import convert, to_builtins

from failsim.history.fates import Fate
from failsim.json_types import Frozen, JsonObject
from failsim.judge.failures.failure import Subject
from failsim.judge.failures.stored_failures import get_failure
from failsim.judge.wording import format_elapsed

Cell = tuple[str, ...]
"""A state, or the fates that can occur."""


class PictureRow(Frozen):
    """A resource on a node, or the writes with this `label`. It has a cell for each column."""

    name: str
    cells: tuple[Cell, ...]
    label: str = ""

    def list_spans(self) -> Iterator[tuple[int, int, Cell]]:
        """Yield the first column, the end and the content of each run of equal cells."""
        end = 0
        for cell, equal in groupby(self.cells):
            first, end = end, end + len(list(equal))
            yield first, end, cell


class LossPicture(Frozen):
    """When a change is kept or lost. `str()` gives the picture as text.

    `times`: the start of each column, and the end of the last. `window`: in words, when the writes with this `label`
    do not survive, or fail their expectation; empty if they never do. `fix`: one that holds in every timing, if any.
    """

    caption: str
    times: tuple[int, ...]
    rows: tuple[PictureRow, ...]
    label: str = ""
    window: str = ""
    fix: str = ""

    def __str__(self) -> str:
        return "\n".join((self.caption, "", *self.format_table(), "", *filter(None, (self.window, self.fix))))

    @property
    def headings(self) -> list[str]:
        """The `times` in words. A column for a single instant says so."""
        following = (*self.times[1:], None)
        return [
            ("at " if at == end else "") + format_elapsed(at) for at, end in zip(self.times, following, strict=True)
        ]

    def format_table(self, width: int = 80) -> list[str]:
        """Return the table as lines of text. If it is too wide, time runs downward instead."""
        *starts, end = self.headings
        across = [["From", *starts, f"to {end}"]]
        down = across.copy()
        for row in self.rows:
            changes = {first: format_cell(cell) for first, _, cell in row.list_spans()}
            across.append([row.name, *(changes.get(column, "") for column in range(len(self.times)))])
            down.append([row.name, *map(format_cell, row.cells), ""])
        lines = _align(across)
        return lines if max(map(len, lines)) <= width else _align(list(zip(*down, strict=True)))

    def to_json(self) -> JsonObject:
        rows = [{**to_builtins(row), "cells": list(map(list, row.cells))} for row in self.rows]
        return {**to_builtins(self), "times": [at / 1e6 for at in self.times], "rows": rows}


def _align(table: Sequence[Sequence[str]]) -> list[str]:
    widths = [max(map(len, column)) for column in zip(*table, strict=True)]
    return ["  ".join(map(str.ljust, line, widths)).rstrip() for line in table]


def format_cell(cell: Cell) -> str:
    """Such as `kept or LOST`."""
    return " or ".join(cell).replace(Fate.LOST, "LOST").replace(Fate.STRANDED, "STRANDED")


def list_explained(picture: LossPicture, failures: Iterable[str]) -> list[str]:
    """Return the failures whose times the picture's `window` states."""
    return [line for line in failures if get_failure(line).heading == (Subject.WRITES, picture.label)]


def read_picture(document: Mapping[str, Any]) -> LossPicture | None:
    """Return the picture in the JSON document of a check or a map, or of a check with a map."""
    found = document.get("map", {}).get("picture") or document.get("picture")
    return found and convert({**found, "times": [round(at * 1e6) for at in found["times"]]}, LossPicture)
