"""The changes of owner in all runs of a search, including the runs that it abandons.

They are kept outside the world, so that runs with different moves can still have equal fingerprints.
Nothing is recorded outside a `record_moves` block.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar

Move = tuple[str, str, str]
"""A role, its previous owner, and its new owner."""

_MOVES: ContextVar[set[Move] | None] = ContextVar("moves", default=None)


@contextmanager
def record_moves() -> Iterator[set[Move]]:
    moves: set[Move] = set()
    token = _MOVES.set(moves)
    try:
        yield moves
    finally:
        _MOVES.reset(token)


def note_move(role: str, previous: str, owner: str) -> None:
    if (moves := _MOVES.get()) is not None:
        moves.add((role, previous, owner))
