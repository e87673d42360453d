"""File access for the live quorum disk: the store's file effects in a shared folder, and a lock as the reservation.

    DISK/MSCS/...        the store's own files (`failsim.checkpoint.store`)
    DISK/reservation     contains the owner's name; locked for the lifetime of its process

Contents are made durable by fsync of the file, names by fsync of the folder.
"""

import errno
import fcntl
import os
import time
from pathlib import Path

from failsim.checkpoint import files
from failsim.checkpoint.effects import Op
from failsim.checkpoint.image import decode, encode
from failsim.files.folders import make_folder
from failsim.live.hive_file import flush_to_disk
from failsim.registry import Win32

LOCK_TIMEOUT = 5.0
"""Seconds that the kernel may take to release the lock of a process that was killed."""


class RealFiles:
    """Performs the store's file effects below a folder."""

    def __init__(self, disk: Path) -> None:
        self.root = disk / "MSCS"
        make_folder(self.root)

    def carry_out[T](self, operation: Op[T], *, refuses: bool = False) -> T:
        """Execute a store operation. With `refuses`, all changes fail, as on a write-protected disk."""

        def perform_if_allowed(effect: object) -> object:
            reads = isinstance(effect, files.ListFolder | files.ReadFile)
            return Win32.WRITE_FAULT if refuses and not reads else self.perform(effect)

        return files.carry_out(operation, perform_if_allowed)

    def perform(self, effect: object) -> object:
        """Perform one file effect, and map an OS error to the closest Win32 error."""
        try:
            return self._perform(effect)
        except FileNotFoundError:
            return Win32.FILE_NOT_FOUND
        except FileExistsError:
            return Win32.ALREADY_EXISTS
        except OSError as error:
            return Win32.DISK_FULL if error.errno == errno.ENOSPC else Win32.WRITE_FAULT

    def _perform(self, effect: object) -> object:
        match effect:
            case files.ListFolder(folder=folder):
                place = self.root / folder
                return tuple(sorted(os.listdir(place))) if place.is_dir() else ()
            case files.ReadFile(path=path):
                place = self.root / path
                return decode(place.read_bytes()) if place.is_file() else None
            case files.MakeFolder(folder=folder):
                (self.root / folder).mkdir(exist_ok=True)
            case files.WriteFile(path=path, contents=contents):
                (self.root / path).write_bytes(encode(contents))
            case files.FlushFile(path=path):
                flush_to_disk(self.root / path)
            case files.Rename(old=old, new=new):
                (self.root / old).replace(self.root / new)
            case files.Link(old=old, new=new):
                (self.root / new).hardlink_to(self.root / old)
            case files.Delete(path=path):
                (self.root / path).unlink(missing_ok=True)
            case files.FlushFolder(folder=folder):
                flush_to_disk(self.root / folder)
            case _:
                raise AssertionError(f"unknown file operation: {effect!r}")
        return None


class DiskLock:
    """The disk owner's lock. It is released when the process that took it ends, for any reason."""

    def __init__(self, disk: Path) -> None:
        self._path = disk / "reservation"
        self._file: int | None = None

    def reserve(self, node: str) -> str | None:
        """Acquire the lock. Return None, or the name of the node that still holds it after the timeout."""
        if self._file is not None:
            return None
        file = os.open(self._path, os.O_RDWR | os.O_CREAT, 0o600)
        deadline = time.monotonic() + LOCK_TIMEOUT
        while True:
            try:
                fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
                break
            except OSError:
                if time.monotonic() > deadline:
                    owner = os.pread(file, 256, 0).decode("utf-8")
                    os.close(file)
                    return owner
                time.sleep(0.005)

        os.ftruncate(file, 0)
        os.pwrite(file, node.encode("utf-8"), 0)
        self._file = file
        return None
