"""The file functions of `msvcrt`, for a program's own code on systems that lack the module."""

import errno
import os
import time

from failsim.harness.programs.open_files import OpenFiles, find_region, is_locked
from failsim.harness.pywin32.modules import get_process, refuse

LK_UNLCK, LK_LOCK, LK_NBLCK, LK_RLCK, LK_NBRLCK = range(5)

ATTEMPTS = 10
"""A lock that waits is tried this often, a second apart (Python, `msvcrt.LK_LOCK`)."""


def locking(fd: int, mode: int, nbytes: int, /) -> None:
    file = get_process().local(OpenFiles).get(fd)
    if file is None or not file.is_open():
        raise OSError(errno.EBADF, os.strerror(errno.EBADF))
    if mode not in range(5) or nbytes < 0:
        raise OSError(errno.EINVAL, os.strerror(errno.EINVAL))

    region = find_region(fd, nbytes)
    waits = mode in (LK_LOCK, LK_RLCK)
    if mode == LK_UNLCK and region in file.locks:
        file.locks.remove(region)
        return
    attempts = ATTEMPTS if waits else 1
    if mode == LK_UNLCK:  # the region is not locked, which is an error
        attempts = 0
    for attempt in range(attempts):
        if attempt:
            time.sleep(1)
        if not is_locked(file, region, by_itself=True):
            file.locks.append(region)
            return
    code = errno.EDEADLK if waits else errno.EACCES
    raise OSError(code, os.strerror(code))


def setmode(_fd: int, _flags: int, /) -> int:
    """Other systems have only the binary mode."""
    return 0x8000


def __getattr__(name: str) -> object:
    if not name.startswith(("get", "put", "unget", "kbhit", "open_osfhandle", "heapmin", "SetErrorMode")):
        raise AttributeError(name)
    return lambda *_: refuse(f"msvcrt.{name}")
