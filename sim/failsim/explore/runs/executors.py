"""Who runs the batches of a sweep: this process, a pool of processes on this machine, or a cluster of machines.

Anything that is a `concurrent.futures.Executor` will do. Our own pool is spawned, never forked, so that it is the same
on every system; its processes leave Ctrl-C to the sweep and end with it, whatever becomes of it.
"""

from __future__ import annotations

import logging
import multiprocessing
import multiprocessing.connection
import os
import signal
import sys
import threading
from collections.abc import Iterator
from concurrent.futures import Executor, ProcessPoolExecutor
from contextlib import contextmanager

PATIENCE = "10s"
"""How long a Dask scheduler may take to answer."""

MOST_ON_WINDOWS = 61
"""`ProcessPoolExecutor` refuses more workers on Windows (Python's documentation of `max_workers`)."""


def cores() -> int:
    """The processors that this process may use."""
    if hasattr(os, "sched_getaffinity"):
        return len(os.sched_getaffinity(0))
    return os.cpu_count() or 1


@contextmanager
def processes(jobs: int) -> Iterator[Executor]:
    """A pool of so many processes. Where the sweep is left in a hurry, they are ended, whatever they are at."""
    if sys.platform == "win32":
        jobs = min(jobs, MOST_ON_WINDOWS)
    before = set(multiprocessing.active_children())
    pool = ProcessPoolExecutor(jobs, mp_context=multiprocessing.get_context("spawn"), initializer=_begin)
    with _interrupts_held():
        for _ in range(jobs):
            pool.submit(int)  # a spawned pool starts one process for each call
    try:
        yield pool
    except BaseException:
        pool.shutdown(wait=False)  # cancelling as well breaks its own thread where a process is gone (CPython 3.11)
        for process in set(multiprocessing.active_children()) - before:
            process.terminate()
        raise
    pool.shutdown()


@contextmanager
def _interrupts_held() -> Iterator[None]:
    """Ctrl-C waits; a process that is started meanwhile never has it, not even before it can say that it would not."""
    if not hasattr(signal, "pthread_sigmask"):
        yield
        return
    before = signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT})
    try:
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, before)


def _begin() -> None:
    """A process of the pool begins."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # the terminal sends Ctrl-C to all; the sweep decides what it means
    threading.Thread(target=_end_with_parent, daemon=True).start()


def _end_with_parent() -> None:
    parent = multiprocessing.parent_process()
    if parent is not None:
        multiprocessing.connection.wait([parent.sentinel])
        os._exit(1)


class DaskError(ValueError):
    """No Dask, or none that answers: one line for the user."""


@contextmanager
def dask(address: str) -> Iterator[tuple[Executor, int]]:
    """The workers of a Dask cluster, and how many runs they make at once. Raises DaskError.

    failsim must be installed there. A batch whose worker dies is given to another.
    """
    try:
        from distributed import Client  # noqa: PLC0415 - heavy, and an extra
    except ImportError:
        raise DaskError("Dask is not installed; run 'python -m pip install dask distributed'") from None
    for name in ("distributed", "tornado"):
        logging.getLogger(name).setLevel(logging.CRITICAL)  # a cluster that shrinks is no news for who sweeps
    try:
        client = Client(address, timeout=PATIENCE)
    except (OSError, ValueError, TypeError) as error:
        first = str(error).splitlines()[0] if str(error) else type(error).__name__
        raise DaskError(f"no Dask scheduler at '{address}' ({first}); the usual form is tcp://host:8786") from None
    with client, client.get_executor() as executor:
        try:
            yield executor, sum(client.ncores().values()) or 1
        except BaseException:
            executor.shutdown(wait=False)
            raise
