"""The tables of a ticket: steps with their nodes, values with their new data, the fields of a form."""

from __future__ import annotations

import re

from failsim.scenario.prose.commands import (
    Left,
    Said,
    begins,
)
from failsim.scenario.prose.notes import Notes
from failsim.scenario.prose.page import spoken
from failsim.scenario.prose.places import nodes_of
from failsim.scenario.prose.sentences import Sentences
from failsim.scenario.prose.steps import Steps
from failsim.scenario.prose.windows import columns_of, named_key, without_key

_FIELD = 2
"""Cells of a row that are a field and what it holds."""

_PLACE = 4
"""Words that a cell has at most which says where: `FIN01, FIN02`, `the active node`."""


class Tables:
    """`columns`: what those of the last table hold."""

    def __init__(self, notes: Notes, steps: Steps, sentences: Sentences) -> None:
        self.notes, self.page, self.names = notes, notes.page, notes.names
        self.steps, self.sentences = steps, sentences
        self.columns: list[str] = []

    def row(self, at: int, cells: list[str]) -> None:
        """A row of a table: a node in one cell, a command in another, or a value in one and its data in the next."""
        below = self.page.at(at + 1)
        if re.fullmatch(r"[\s|:-]+", below) and "-" in below:
            self.columns = columns_of(cells)
            return
        named = {cell: nodes_of(f"On {cell}", self.names) for cell in cells if len(cell.split()) <= _PLACE}
        nodes = tuple(dict.fromkeys(node for each in named.values() for node in each))
        before, self.notes.where = self.notes.where, nodes or self.notes.where
        edit = None if any(map(begins, cells)) else self.notes.editor.row(dict(zip(self.columns, cells, strict=False)))
        if edit is not None:
            last = self.notes.out[-1] if self.notes.out else None
            if isinstance(last, Said) and last.clause.rstrip().endswith(":"):
                self.notes.out.pop()  # `Change these values:`
            self.notes.take(at, edit, powershell=True)
            self.notes.where = before
            return
        if (
            len(cells) > 1
            and not any(map(begins, cells))
            and any(named_key(cell) and not without_key(cell).strip() for cell in cells)
        ):
            self.notes.out.append(
                Left(
                    at + 1,
                    self.page.step(at),
                    "which cell is the value and which its new data is not known",
                    self.notes.given,
                )
            )
        if len(cells) == _FIELD and not any(map(begins, cells)) and len(cells[0].split()) < _PLACE:
            self.steps.window(at, f"{cells[0]}: {cells[1]}")
            self.notes.where = before
            return
        for cell in cells:
            if begins(cell):
                self.notes.take(at, cell)
            elif spoken(cell):
                self.sentences.say(at, cell, marked=True)
            elif not named.get(cell) and any(map(begins, cells)):
                self.steps.beside(at, cell, "\n".join(cells))
            elif not named.get(cell) and (
                len(cells) == 1 or len(cell.split()) > 1
            ):  # one word is what the row is called
                self.steps.window(at, cell)
        self.notes.where = before
