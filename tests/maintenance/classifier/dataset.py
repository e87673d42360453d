"""The sentences of tickets that stand beside this file, each with its label.

A file has those of one kind of house: first what its cluster is called, then a sentence a line. `talk`: nothing on the
cluster changes because of it, and nothing depends on it. `counts`: all else. Where a third column is there, it has the
commands that the sentence leads to. All are model-labelled. The files `exam-*` and `sure-*` are held out: the
classifier is never trained on them. The rules in `prose/ignoring.py` were written with
the errors on `sure-*` in view, so only `exam-*` is an independent measure of those.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from failsim.commands.arguments import ClusterNames

FILES = {file.stem: file for file in sorted(Path(__file__).parent.glob("*.tsv"))}
HELD_OUT = {kind: [name for name in FILES if name.startswith(f"{kind}-")] for kind in ("exam", "sure")}
TRAINING = [name for name in FILES if name.partition("-")[0] not in HELD_OUT]


class Row(NamedTuple):
    """A sentence in a ticket with these commands."""

    text: str
    counts: bool
    names: ClusterNames
    commands: str


def rows(name: str) -> Iterator[Row]:
    """The sentences of a file."""
    head, *lines = FILES[name].read_text(encoding="utf-8").splitlines()
    of = json.loads(head.removeprefix("# "))
    names = ClusterNames(tuple(of["nodes"]), tuple(of["groups"]), tuple(of["resources"]))
    for line in lines:
        label, text, *commands = line.split("\t")
        yield Row(text, label == "counts", names, "\n".join(commands) or of["command"])
