"""The record of a sweep in a folder: what has been run, so that a sweep that was stopped goes on.

One file, only ever appended to, a line a batch: a checksum and JSON. The first line says what is swept.

Faults:  killed at any instant; power lost; two sweeps at once on one folder; the file cut or damaged anywhere.
Holds:   a line counts whole or not at all, and a seed once: what is damaged or was not written is run again.
Errors:  `RecordError`, one line, for the record of another sweep, and for a folder that cannot be used.
"""

from __future__ import annotations

import zlib
from collections.abc import Iterator
from pathlib import Path

import msgspec

from failsim.explore.runs.outcome import Batch

FORMAT = 1
NAME = "sweep.log"


class RecordError(ValueError):
    """A folder that does not hold this sweep: one line for the user."""


class Heading(msgspec.Struct, frozen=True, kw_only=True):
    """What is swept. `history` is the digest of seed 0's, which another failsim would not give.

    `faults_until`: the latest fault of `may:` that is drawn, where the scenario does not say when a run ends.
    `draws_votes`: whether a seed may draw who has no vote.
    """

    format: int = FORMAT
    scenario: str
    sha256: str
    profile: str
    policy: str
    until: int | None
    guided: bool = False
    faults_until: int | None = None
    draws_votes: bool = False
    history: str


class Record:
    """The batches in a folder, which is made if need be. Raises RecordError.

    `former`: what the first folders have for the digest of seed 0's history. `scripted`: lines may be passed over, so
    that a batch which does not say whether any were is run again.
    """

    def __init__(self, folder: Path, heading: Heading, former: str = "", *, scripted: bool = False) -> None:
        self.path = folder / NAME
        try:
            folder.mkdir(parents=True, exist_ok=True)
            data = self.path.read_bytes() if self.path.exists() else b""
        except OSError as error:
            raise RecordError(f"{folder}: cannot use this folder: {error.strerror}; choose another one") from None
        lines = list(_whole(data))
        self.batches: list[Batch] = []
        self._torn = bool(data) and not data.endswith(b"\n")
        if not lines:
            self._append(msgspec.json.encode(heading))
            return
        self._check(heading, lines[0], former)
        for line in lines[1:]:
            batch = _batch(line)
            if batch is None or (scripted and batch.unresolved is None):
                continue
            if not any(_overlap(batch, other) for other in self.batches):
                self.batches.append(batch)

    def append(self, batch: Batch) -> None:
        """Keep a batch."""
        self.batches.append(batch)
        self._append(msgspec.json.encode(batch))

    def missing(self, seeds: int) -> list[tuple[int, int]]:
        """The ranges of seeds below `seeds` that have not been run, as (first, end)."""
        found, at = [], 0
        for batch in sorted(self.batches, key=lambda each: each.first):
            if batch.first > at:
                found.append((at, min(batch.first, seeds)))
            at = max(at, batch.end)
            if at >= seeds:
                return [span for span in found if span[0] < seeds]
        return [*found, (at, seeds)]

    def _append(self, line: bytes) -> None:
        data = b"\n" * self._torn + b"%08x %b\n" % (zlib.crc32(line), line)
        self._torn = False
        try:
            with self.path.open("ab", buffering=0) as file:  # one write: the line is there whole, or cut, never mixed
                file.write(data)
        except OSError as error:
            problem = f"{self.path}: cannot write: {error.strerror}; correct that, then run the sweep again"
            raise RecordError(problem) from None

    def _check(self, heading: Heading, line: bytes, former: str) -> None:
        try:
            found = msgspec.json.decode(line, type=Heading)
        except msgspec.MsgspecError:
            raise RecordError(f"{self.path}: not a sweep log; choose another folder") from None
        for name, what in (
            ("format", "was written by another version of failsim"),
            ("sha256", f"belongs to a different or edited scenario ({found.scenario})"),
            ("profile", f"was created with profile '{found.profile}'"),
            ("policy", f"was created with policy '{found.policy}'"),
            ("until", "was created with a different --until"),
            ("faults_until", "was created by a version of failsim that picks fault times differently"),
            ("draws_votes", "was created by a version of failsim that assigns quorum votes differently"),
            ("guided", f"was created {'with' if found.guided else 'without'} --guided"),
            ("history", "was created by a version of failsim that simulates seed 0 differently"),
        ):
            if getattr(found, name) != getattr(heading, name) and (name != "history" or found.history != former):
                raise RecordError(f"{self.path}: this sweep {what}; choose another folder")


def _whole(data: bytes) -> Iterator[bytes]:
    """The lines whose checksum fits."""
    for line in data.split(b"\n")[:-1]:
        checksum, _, content = line.partition(b" ")
        if checksum == b"%08x" % zlib.crc32(content):
            yield content


def _overlap(one: Batch, other: Batch) -> bool:
    return one.first < other.end and other.first < one.end


def _batch(line: bytes) -> Batch | None:
    """A batch; None for a heading that two sweeps wrote at once."""
    try:
        return msgspec.json.decode(line, type=Batch)
    except msgspec.MsgspecError:
        return None
