"""Verdict enums: the fate of a write and its cause (sim/docs/reference/fates.md).

They are here because scenarios (`expect:`), the judge and the reports all need them and do not import each other.
"""

from collections.abc import Container
from enum import StrEnum


class Fate(StrEnum):
    """The outcome of a write at the end of a run. The judge defines the order in which fates are tested."""

    KEPT = "kept"
    SUPERSEDED = "superseded"
    LOST = "lost"
    STRANDED = "stranded"
    PENDING = "pending"
    UNPROTECTED = "unprotected"
    UNKNOWN = "unknown"
    REJECTED = "rejected"

    @property
    def survives(self) -> bool:
        """Whether no failover undoes the write. A procedure asks for more: see `WriteVerdict.survives`."""
        return self in (Fate.KEPT, Fate.SUPERSEDED)


LOSSES = (Fate.LOST, Fate.STRANDED)


class Cause(StrEnum):
    """The reason that a write is, or may be, lost or stranded. Causes are tested in this order."""

    FORCED_QUORUM = "forced-quorum"
    WATCH_ENDED = "watch-ended"
    UNSAVED = "unsaved"
    UNFLUSHED = "unflushed"
    SHARED_KEY = "shared-key"
    CHECKPOINT_DAMAGED = "checkpoint-damaged"
    RESTORE_FAILED = "restore-failed"
    CHECKPOINT_ROLLED_BACK = "checkpoint-rolled-back"
    SAVE_FAILED = "save-failed"
    PENDING_EDIT = "pending-edit"
    WRONG_NODE = "wrong-node"
    OFFLINE_EDIT = "offline-edit"


class AnomalyKind(StrEnum):
    """A problem of the run as a whole, independent of who made the write."""

    STALE_READ = "stale-read"
    TORN_SAVE = "torn-save"
    RESURRECTED = "resurrected"
    DIVERGED = "diverged"
    SPLIT_BRAIN = "split-brain"


def join_fates(fates: Container[str]) -> str:
    """Name the fates that one step's writes have in a run, such as `kept+lost`."""
    return "+".join(fate for fate in Fate if fate in fates)


def all_survive(joined: str) -> bool:
    """Whether every fate in a name from `join_fates` survives a failover."""
    return all(Fate(part).survives for part in joined.split("+"))
