"""Load the labeled ticket sentences in this folder.

Each file covers one kind of organization: the names in its cluster, then one sentence per line. The label `talk` means
that the sentence changes nothing on the cluster and nothing depends on it; `counts` covers the rest. An optional third
column lists the resulting commands. All labels are model-written. The files `exam-*` and `sure-*` are held out from
training. The rules in `tickets/commentary.py` were written with the errors on `sure-*` in view, so only `exam-*`
measures them independently.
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
