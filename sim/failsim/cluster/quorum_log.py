r"""The quorum log and the checkpoint of the cluster database, on the quorum disk: the memory of a cluster that is down.

    MSCS\Chk003.tmp     the database as it stood when the checkpoint was taken, a hive (KB 217147)
    MSCS\quolog.log     the checkpoint's name and digest, then each update since, sealed one by one

A checkpoint is taken when a cluster forms, when a node goes down, when the log has reached its size, and every
CheckpointInterval (fact 85); each begins the log anew. Updates are logged while a node is down (fact 86).
Who forms a cluster takes the checkpoint, if its digest is the one in the log, and replays the log; its own CLUSDB
counts only where these files are missing or inconsistent, whichever is the older (fact 84).

Holds:    an acknowledged record is read again after any crash, and a checkpoint or the one before it with its log: a
          new file is whole under its name before the old one goes (`store.put`). Replay is a fold: a record that the
          checkpoint has is passed over, a gap makes the log inconsistent.
Assumed:  how the log looks; that a record is written by writing the log anew, aside.
Not kept: a disk that ignores reservations may lose what the stale owner's log held; images have epochs against that.
"""

from __future__ import annotations

import re
from enum import StrEnum

import msgspec
from msgspec.structs import replace

from failsim.checkpoint.effects import Op
from failsim.checkpoint.files import ROOT as FOLDER
from failsim.checkpoint.files import DatabaseFile, LogFile, LogRecord, delete, list_folder, read_file
from failsim.checkpoint.image import record_size
from failsim.checkpoint.store import Contested, Tenure, aside_name, newer_claim, put
from failsim.cluster.database import ROOT
from failsim.cluster.global_update import Copy, applied
from failsim.registry import EMPTY, KeyTree, Win32

LOG = "quolog.log"
_CHECKPOINT = re.compile(r"Chk(\d+)\.tmp")


class Unusable(StrEnum):
    """Why the files say nothing."""

    MISSING = "missing"
    LOG = "log"
    CHECKPOINT = "checkpoint"


class Recovered(msgspec.Struct, frozen=True):
    """What the files say: the database with every logged update, and how many of those there were; or why nothing."""

    copy: Copy | None
    replayed: int = 0
    unusable: Unusable | None = None


def recover() -> Op[Recovered]:
    """The database as checkpoint and log have it."""
    log = yield from read_file(LOG)
    if log is None:
        return Recovered(None, unusable=Unusable.MISSING)
    if not isinstance(log, LogFile):
        return Recovered(None, unusable=Unusable.LOG)
    checkpoint = yield from read_file(log.checkpoint)
    if not isinstance(checkpoint, DatabaseFile) or digest(checkpoint) != log.digest:
        return Recovered(None, unusable=Unusable.CHECKPOINT)
    return replayed(checkpoint, log.records)


def replayed(checkpoint: DatabaseFile, records: tuple[LogRecord, ...]) -> Recovered:
    """The checkpoint with the updates after it, in their order."""
    copy = Copy(checkpoint.sequence, EMPTY.with_key(ROOT, checkpoint.tree))
    count = 0
    for record in records:
        if record.sequence <= copy.sequence:
            continue
        after = applied(copy, record)
        if isinstance(after, Win32):
            return Recovered(None, unusable=Unusable.LOG)
        copy, count = after, count + 1
    return Recovered(copy, count)


def digest(checkpoint: DatabaseFile) -> str:
    """What the log's first record says of a checkpoint: its contents, whatever its file's bytes."""
    return f"{checkpoint.sequence}-{checkpoint.tree.digest.hex()}"


def take_checkpoint(tenure: Tenure, copy: Copy) -> Op[LogFile | Contested | Win32]:
    """Make a checkpoint durable, then an empty log that goes on from it; older checkpoints go. The log as it is now."""
    rival = yield from newer_claim(tenure.epoch)
    if rival is not None:
        return rival
    names = yield from list_folder(FOLDER)
    older = [found for found in map(_CHECKPOINT.fullmatch, names) if found is not None]
    name = f"Chk{1 + max((int(found[1]) for found in older), default=0):03d}.tmp"
    checkpoint = DatabaseFile(sequence=copy.sequence, tree=tree_of(copy).without_volatile())
    log = LogFile(checkpoint=name, digest=digest(checkpoint))
    error = yield from put(FOLDER, name, checkpoint, aside_name(tenure, name))
    error = error or (yield from put(FOLDER, LOG, log, aside_name(tenure, LOG)))
    if error is None:
        for found in older:
            yield from delete(found[0])
    return (yield from newer_claim(tenure.epoch)) or error or log


def append(tenure: Tenure, log: LogFile, record: LogRecord) -> Op[LogFile | Contested | Win32]:
    """Make a record durable at the log's end. The log as it is now."""
    rival = yield from newer_claim(tenure.epoch)
    if rival is not None:
        return rival
    longer = replace(log, records=(*log.records, record))
    error = yield from put(FOLDER, LOG, longer, aside_name(tenure, LOG))
    return (yield from newer_claim(tenure.epoch)) or error or longer


def last(log: LogFile) -> int:
    """The number of the last update that checkpoint and log have."""
    return log.records[-1].sequence if log.records else int(log.digest.partition("-")[0])


def size(log: LogFile) -> int:
    """The bytes of its records."""
    return sum(map(record_size, log.records))


def tree_of(copy: Copy) -> KeyTree:
    """The database itself, without the root above it."""
    return copy.root.at(ROOT) or EMPTY
