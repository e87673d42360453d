"""Global update: a change of the cluster database reaches the copy of every member, or of none.

A node's copy is the hive below `HKLM\\Cluster` (CLUSDB: fact 117) and the number of the last update in it. The
sender asks the locker node for the lock; the locker applies the update first, then every other member in order; a
member that does not apply it after the locker has loses its membership; where the locker fails the sender gets the
error, and the next node becomes the locker (fact 87).

Holds:    an update that was acknowledged is in the copy of every member; one that was refused is in none. Where the
          sender dies after somebody has applied the update, the locker, or the next one who has it, completes it.
Log:      while the quorum log is on, the owner of the quorum disk writes the update down before anybody applies it, so
          that one that cannot be logged is refused (fact 42: "cluster registry changes may be prevented").
Assumed:  the length of a message (`global_update`, none); that writing ahead; that a node which dies in an update has
          in its CLUSDB what it had before; the next locker is the first member in the plan's order.
Codes:    ERROR_CLUSTER_DATABASE_SEQMISMATCH (5083) where an update is not the next one of a copy.
"""

from __future__ import annotations

import msgspec

from failsim.checkpoint.effects import Op
from failsim.checkpoint.files import LogRecord
from failsim.cluster.effects import Operation, sleep, stop_service
from failsim.registry import KeyTree, RegEntry, RegFile, Win32, apply_reg


class Copy(msgspec.Struct, frozen=True):
    """One node's copy: HKEY_LOCAL_MACHINE with nothing but the database below it, and its last update's number."""

    sequence: int
    root: KeyTree


def applied(copy: Copy, update: LogRecord) -> Copy | Win32:
    """The copy with the update in it, which must be the next one."""
    if update.sequence != copy.sequence + 1:
        return Win32.CLUSTER_DATABASE_SEQMISMATCH
    return Copy(update.sequence, apply_reg(copy.root, RegFile(5, update.entries)))


class Ask(msgspec.Struct, frozen=True):
    """Ask the locker for the lock; answered, once it is free, with the members, locker first, or why there is none."""

    sender: str
    ticket: int
    entries: tuple[RegEntry, ...]


class WriteAhead(msgspec.Struct, frozen=True):
    """Let the owner of the quorum disk log the update, if the log is on; answered None or why it cannot."""

    ticket: int


class Apply(msgspec.Struct, frozen=True):
    """Let the node apply the update; answered None, or why it does not answer or does not take it."""

    node: str
    ticket: int


class Conclude(msgspec.Struct, frozen=True):
    """The update is over, and the lock is free: acknowledged (error None), or refused."""

    ticket: int
    error: Win32 | None


class GlobalUpdate(Operation, frozen=True):
    """One update, sent by its host. `ticket` is what whoever waits for its end knows it by."""

    ticket: int
    entries: tuple[RegEntry, ...]

    @property
    def subject(self) -> str:
        return str(self.host)

    @property
    def command(self) -> int:
        """Whoever waits is answered under this number, also where the sender dies."""
        return self.ticket

    def run(self) -> Op[None]:
        assert self.host is not None
        granted = yield Ask(self.host, self.ticket, self.entries)
        error = granted if isinstance(granted, Win32) else (yield from self.spread(granted))
        yield Conclude(self.ticket, error)

    def spread(self, members: tuple[str, ...]) -> Op[Win32 | None]:
        """Log it, let the locker apply it, then all others in order; None, or why it came to nothing."""
        locker, *others = members
        error = yield WriteAhead(self.ticket)
        if error is not None:
            return _error(error)
        yield from sleep("global_update", locker)
        error = yield Apply(locker, self.ticket)
        if error is not None:
            return _error(error)
        yield from reach(others, self.ticket)
        return None


class CompleteUpdate(Operation, frozen=True):
    """The sender of an update has died: its host, which has applied it, sees to it that every member does."""

    ticket: int
    members: tuple[str, ...]

    @property
    def subject(self) -> str:
        return str(self.host)

    def run(self) -> Op[None]:
        yield from reach(self.members, self.ticket)
        yield Conclude(self.ticket, None)


def reach(members: list[str] | tuple[str, ...], ticket: int) -> Op[None]:
    """Let members apply what somebody has applied: who does not loses its membership."""
    for node in members:
        yield from sleep("global_update", node)
        if (yield Apply(node, ticket)) is not None:
            yield from stop_service(node, known=False)


def _error(answer: object) -> Win32:
    assert isinstance(answer, Win32), f"an update is refused with {answer!r}"
    return answer
