"""A registry hive file with a write-ahead log, so that a crash during a flush leaves the old or the new contents.

A flush writes and syncs the log, then the hive, and then empties the log. A complete log recovers an unreadable hive.
An incomplete log belongs to an uncommitted flush and is ignored.
"""

import os
from hashlib import sha256
from pathlib import Path

from failsim.registry import HiveError, KeyTree, read_hive, write_hive

_DIGEST = sha256().digest_size


class HiveFile:
    """`FOLDER/SYSTEM` and `FOLDER/SYSTEM.LOG`."""

    def __init__(self, folder: Path) -> None:
        self.hive = folder / "SYSTEM"
        self.log = folder / "SYSTEM.LOG"

    def write(self, tree: KeyTree) -> None:
        """Store the tree durably and atomically."""
        data = write_hive(tree.without_volatile())
        _write(self.log, sha256(data).digest() + data)
        _write(self.hive, data)
        _write(self.log, b"")

    def read(self) -> KeyTree:
        """Return the tree of the last committed flush."""
        logged = self.log.read_bytes() if self.log.exists() else b""
        digest = logged[:_DIGEST]
        data = logged[_DIGEST:]
        if data and sha256(data).digest() == digest:
            return read_hive(data)
        try:
            return read_hive(self.hive.read_bytes())
        except HiveError as error:
            raise AssertionError(f"cannot read {self.hive} or recover it from its log: {error}") from error


def _write(path: Path, data: bytes) -> None:
    path.write_bytes(data)
    flush_to_disk(path)
    flush_to_disk(path.parent)


def flush_to_disk(path: Path) -> None:
    """Make a file's contents, or the names in a folder, durable."""
    file = os.open(path, os.O_RDONLY)
    try:
        os.fsync(file)
    finally:
        os.close(file)
