"""The append-only journal from which an interrupted sweep resumes.

Each line has a checksum and JSON: an object for a header, or an array for a batch. A *series* is the runs that one
model made from one input. It has its own header, and each of its batches names it.

Faults:    a kill at any instant; power loss; two concurrent sweeps in one folder; truncation or damage anywhere.
Invariant: a line counts entirely or not at all, and each seed counts once. Damaged or missing batches are rerun.
           Series are never mixed, and stored bytes are never changed.
Errors:    `JournalError` for the journal of another sweep, or an unusable folder.
"""

import re
import zlib
from collections.abc import Collection, Iterator
from hashlib import sha256
from pathlib import Path

import msgspec
from msgspec.structs import replace

from failsim.explore.runs.outcome import SeedBatch
from failsim.files.folders import make_folder
from failsim.json_types import Frozen, encode_text
from failsim.judge.failures.stored_failures import read_line

FORMAT = 1
NAME = "sweep.log"

# The start of any line, or all that a cut or a power loss has left of the first. Damage can have hit the others.
_JOURNAL = rb"(?:\A|\n)[0-9a-f]{8} [\[{]|\A[0-9a-f]{0,8} ?\0*\Z"


class JournalError(ValueError):
    """The folder is unusable or belongs to another sweep. The message is one line for the user."""


class JournalHeader(Frozen, kw_only=True):
    """The identity of a sweep. `history`: the digest of seed 0's history, which detects a changed simulator.

    `faults_until`: the latest time drawn for a `may:` fault, if the scenario has no end time. `draws_votes`: whether a
    seed may choose which node has no vote. `draws_holder`: the same for which node holds the witness.
    `model`: see `model_digest`. `content`: the digest of the loaded scenario, including the files that it reads.
    `series`: the digest of this header, which the journal adds. These and `release` are empty in older journals.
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
    draws_holder: bool = False
    history: str
    release: str = ""
    model: str = ""
    content: str = ""
    series: str = ""

    @property
    def behavior(self) -> tuple[object, ...]:
        """The header's fields that describe the runs. If they differ, so do some histories."""
        return self.history, self.faults_until, self.draws_votes, self.draws_holder


class SweepJournal:
    """The batches stored in a folder, which is created if needed. Raises JournalError.

    `batches`: those of the series of `heading`. `former`: the digests of the scenario as older journals store them.
    `scripted`: lines may be skipped, so a batch that does not record whether any were is rerun.
    """

    def __init__(
        self, folder: Path, heading: JournalHeader, former: Collection[str] = (), *, scripted: bool = False
    ) -> None:
        self.path = folder / NAME
        try:
            make_folder(folder)
            data = self.path.read_bytes() if self.path.exists() else b""
        except OSError as error:
            raise JournalError(f"{folder}: cannot use this folder: {error.strerror}; choose another one") from None
        if not re.search(_JOURNAL, data):
            raise JournalError(f"{self.path}: not a sweep log; choose another folder")

        self._ends_mid_line = bool(data) and not data.endswith(b"\n")
        identity = msgspec.json.encode(replace(heading, scenario=""))  # the scenario's file may move
        self._header = replace(heading, series=sha256(identity).hexdigest()[:16])
        self._headers: dict[str, JournalHeader] = {}
        self._stored: list[SeedBatch] = []
        for line in _read_intact_lines(data):
            if not line.startswith(b"["):
                header = self._read_header(heading, line, former)
                self._headers[header.series] = header
            elif (batch := _decode_batch(line)) and not (scripted and batch.unresolved is None):
                self._stored.append(batch)
        self.batches = self._select_batches(self._header)

    def find_finished(self, seeds: int) -> tuple[JournalHeader, list[SeedBatch]] | None:
        """Return the latest series of another model that has all seeds below `seeds`."""
        for header in reversed(self._headers.values()):
            batches = self._select_batches(header)
            if header.model != self._header.model and not _find_gaps(batches, seeds):
                return header, batches
        return None

    @property
    def starts_over(self) -> bool:
        """Whether the folder has runs, but none that can be continued."""
        return bool(self._stored) and not self.batches

    def append(self, batch: SeedBatch) -> None:
        series = self._header.series
        if series not in self._headers:
            self._append(msgspec.json.encode(self._header))
            self._headers[series] = self._header
        self.batches.append(batch)
        self._append(_encode_batch(replace(batch, series=series)))

    def missing(self, seeds: int) -> list[tuple[int, int]]:
        """The ranges of seeds below `seeds` that have not been run, as (first, end)."""
        return _find_gaps(self.batches, seeds)

    def _select_batches(self, header: JournalHeader) -> list[SeedBatch]:
        """Return the batches of a series. Of overlapping batches from concurrent sweeps, the first one counts."""
        batches = []
        counted = set[int]()
        for batch in self._stored:
            seeds = range(batch.first, batch.end)
            if batch.series == header.series and counted.isdisjoint(seeds):
                counted.update(seeds)
                batches.append(batch)
        return batches

    def _append(self, line: bytes) -> None:
        data = b"%08x %b\n" % (zlib.crc32(line), line)
        if self._ends_mid_line:  # end the incomplete line that an interrupted write left
            data = b"\n" + data
            self._ends_mid_line = False
        try:
            with self.path.open("ab", buffering=0) as file:  # a single write may be truncated but never interleaved
                file.write(data)
        except OSError as error:
            problem = f"{self.path}: cannot write: {error.strerror}; correct that, then run the sweep again"
            raise JournalError(problem) from None

    def _read_header(self, heading: JournalHeader, line: bytes, former: Collection[str]) -> JournalHeader:
        """Decode a stored header. Raises JournalError unless it has the same scenario and options."""
        try:
            stored = msgspec.json.decode(line, type=JournalHeader)
        except msgspec.MsgspecError:
            raise JournalError(f"{self.path}: not a sweep log; choose another folder") from None
        for name, difference in (
            ("format", "was written by another version of failsim"),
            ("sha256", f"belongs to a different or edited scenario ({stored.scenario})"),
            ("profile", f"was created with profile '{stored.profile}'"),
            ("policy", f"was created with policy '{stored.policy}'"),
            ("until", "was created with a different --until"),
            ("guided", f"was created {'with' if stored.guided else 'without'} --guided"),
        ):
            if getattr(stored, name) not in (getattr(heading, name), *former):
                raise JournalError(f"{self.path}: this sweep {difference}; choose another folder")
        return stored


def _read_intact_lines(data: bytes) -> Iterator[bytes]:
    """Yield the lines with a valid checksum."""
    for line in data.split(b"\n")[:-1]:
        checksum, _, content = line.partition(b" ")
        if checksum == b"%08x" % zlib.crc32(content):
            yield content


def _find_gaps(batches: list[SeedBatch], seeds: int) -> list[tuple[int, int]]:
    gaps = []
    next_seed = 0
    for batch in sorted(batches, key=lambda batch: batch.first):
        gaps.append((next_seed, min(batch.first, seeds)))
        next_seed = batch.end
    return [(first, end) for first, end in (*gaps, (next_seed, seeds)) if first < end]


def _encode_batch(batch: SeedBatch) -> bytes:
    """A journal stores each failure as its line."""
    outcomes = [(each.writes, each.anomalies, list(map(str, each.failures))) for each in batch.outcomes]
    return msgspec.json.encode(replace(batch, outcomes=outcomes), enc_hook=encode_text)


def _decode_batch(line: bytes) -> SeedBatch | None:
    """Decode a batch. Return None if it has data that this release does not know."""
    try:
        first, stored, *rest = msgspec.json.decode(line)
        outcomes = [(writes, anomalies, list(map(read_line, lines))) for writes, anomalies, lines, *_ in stored]
        return msgspec.convert((first, outcomes, *rest), SeedBatch, str_keys=True)
    except msgspec.MsgspecError, TypeError, ValueError:
        return None
