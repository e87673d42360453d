"""A batch file as the world runs it: see `failsim.shells.protocol`."""

from __future__ import annotations

from collections.abc import Iterable

from failsim.shells.batch import skipped
from failsim.shells.batch.interpreter import Batch
from failsim.shells.batch.state import lines_of
from failsim.shells.environment import Surroundings


def script(text: str, surroundings: Surroundings) -> Batch:
    """A batch file before its first command; what it does wrong, cmd.exe finds when it comes to it."""
    return Batch(text, surroundings)


def changes(text: str, surroundings: Surroundings) -> Iterable[tuple[int, str]]:
    """What would change something in a batch file, by its line, whether it comes to that or not."""
    return skipped.changes(Batch(text, surroundings), lines_of(text))
