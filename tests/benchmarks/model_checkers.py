"""The core protocol in Promela for Spin, in Python for minicheck, and as a scenario for `failsim check`.

The model has edits below a checkpointed key, saves on change, flushes of the node's hive, a power loss and a failover.
All three checkers must reach the same fates.
"""

from __future__ import annotations

import re
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

import failsim
from failsim.scenario.model import Scenario

MODELS = Path(__file__).parent / "promela"


Fates = frozenset[tuple[str, ...]]
"""The possible fates of the edits, in order."""


class Explored(NamedTuple):
    """A checker's result."""

    fates: Fates


WIDE = "{between: [100ms, 10s]}"
"""Of a save, so wide that every order is possible."""

CRASH = "{at: {between: [10s, 50s]}, fault: crash, node: NODE1}"


def edit(number: int) -> str:
    """The step of an edit, anywhere in a window so wide that every order is possible."""
    typed = rf"reg add HKLM\SOFTWARE\X /v V{number} /t REG_DWORD /d 2 /f"
    return f"{{at: {{between: [10s, 50s]}}, on: NODE1, do: '{typed}', as: edit{number}}}"


def core(steps: list[str], save: str) -> Scenario:
    """A procedure on the cluster of the model; `save`: how long one takes."""
    listed = "\n".join(f"  - {step}" for step in steps)
    return failsim.loads(
        rf"""
scenario: The core protocol
cluster:
  nodes: [NODE1, NODE2]
  groups: {{G: {{preferred_owners: [NODE1], resources: {{R: {{checkpoints: ['SOFTWARE\X']}}}}}}}}
  timing: {{checkpoint_save: {save}}}
registry: {{all: {{HKLM\SOFTWARE\X: {{Other: 1}}}}}}
steps:
{listed}
until: 3min
"""
    )


def spin(model: str, *, edits: int = 1, optimize: bool = True) -> Explored | None:
    """By Spin, which looks at every state; None where it is not here."""
    if shutil.which("spin") is None or shutil.which("gcc") is None:
        return None
    with tempfile.TemporaryDirectory() as folder:
        built = ["gcc", "-w", "-O2" if optimize else "-O0", "-DSAFETY", "-DNOREDUCE", "-o", "pan", "pan.c"]
        for call in (["spin", "-a", f"-DEDITS={edits}", str(MODELS / f"{model}.pml")], built):
            subprocess.run(call, cwd=folder, check=True, capture_output=True)
        pan = [f"{folder}/pan", "-E", "-m100000"]
        done = subprocess.run(pan, cwd=folder, check=True, capture_output=True, text=True)
    assert "errors: 0" in done.stdout, f"Spin: {done.stdout}"
    fates = frozenset(tuple(line.split()) for line in re.findall(r"^FATES (.+)$", done.stdout, re.MULTILINE))
    return Explored(fates)


class Core(NamedTuple):
    """A state of the model: bit k of a registry is set if it contains the data of edit k."""

    up: int = 1
    failed_over: int = 0
    saving: int = 0
    again: int = 0
    node1: int = 0
    on_disk: int = 0
    reading: int = 0
    image: int = 0
    refused: int = 0
    done: int = 0


def steps(state: Core, edits: int) -> Iterator[tuple[str, Core]]:
    """The possible next steps, as in the Promela model."""
    for number in range(edits):
        bit = 1 << number
        if not state.done & bit:
            yield f"edit{number}", _edited(state, bit)
    if state.up:
        if state.saving:
            saved = {"image": state.reading, "saving": state.again, "again": 0, "reading": state.node1}
            yield "saved", state._replace(**saved)
        if state.on_disk != state.node1:
            yield "flushed", state._replace(on_disk=state.node1)
        yield "power loss", state._replace(up=0, node1=state.on_disk)
    elif not state.failed_over:
        yield "failover", state._replace(failed_over=1)


def _edited(state: Core, bit: int) -> Core:
    state = state._replace(done=state.done | bit)
    if not state.up:
        return state._replace(refused=state.refused | bit)
    state = state._replace(node1=state.node1 | bit)
    return state._replace(again=1) if state.saving else state._replace(saving=1, reading=state.node1)


def minicheck(edits: int) -> Explored | None:
    """By minicheck; None where it is not here."""
    try:
        from minicheck import Protocol, check_safety
    except ImportError:
        return None
    ends: set[Core] = set()

    def following(fields: tuple[int, ...]) -> list[tuple[str, tuple[int, ...]]]:
        state = Core(*fields)
        found = [(name, tuple(after)) for name, after in steps(state, edits)]
        if not found:
            ends.add(state)
        return found

    model = Protocol(
        name="core",
        candidate=False,
        fields=Core._fields,
        initial=tuple(Core()),
        transitions=following,
        invariants={"the image has nothing that was not written": lambda state: not state["image"] & state["refused"]},
    )
    found = check_safety(model, max_states=10_000_000)
    assert all(each["holds"] for each in found["properties"].values()), f"minicheck: {found}"
    fates = frozenset(tuple(_fate(end, 1 << number) for number in range(edits)) for end in ends)
    return Explored(fates)


def _fate(end: Core, bit: int) -> str:
    for where, fate in ((end.refused, "rejected"), (end.image, "kept"), (end.node1, "stranded")):
        if where & bit:
            return fate
    return "lost"
