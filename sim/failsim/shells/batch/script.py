"""Entry points of the batch interpreter: see `failsim.shells.protocol`."""

from __future__ import annotations

from collections.abc import Iterable

from failsim.shells.batch import skipped
from failsim.shells.batch.interpreter import Batch
from failsim.shells.batch.state import lines_of
from failsim.shells.environment import Surroundings


def script(text: str, surroundings: Surroundings) -> Batch:
    """Return a batch file, ready to run. As in cmd.exe, syntax errors surface only when they are reached."""
    return Batch(text, surroundings)


def changes(text: str, surroundings: Surroundings) -> Iterable[tuple[int, str]]:
    """Return the line number and text of each command that could change something, reachable or not."""
    return skipped.changes(Batch(text, surroundings), lines_of(text))
