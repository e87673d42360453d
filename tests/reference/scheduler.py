"""The reference's event queue: processes that wait for a time, a condition or the disk. Times are microseconds."""

from __future__ import annotations

import heapq
from collections.abc import Callable, Iterator
from typing import Any

Process = Iterator[Any]


class Proc:
    """An activity: a generator that yields what it waits for. It ends when `host` dies."""

    def __init__(self, gen: Process, host: str | None, name: Any = None) -> None:
        self.gen, self.host, self.name = gen, host, name
        self.dead = False
        self.until: Callable[[], bool] | None = None
        self.on_disk = False


class Scheduler:
    def __init__(self) -> None:
        self.now = 0
        self.count = 0
        self.heap: list[tuple[int, int, Callable[[], None]]] = []
        self.procs: list[Proc] = []
        self.queue: list[tuple[Proc, int]] = []
        self.busy: Proc | None = None
        self.seq = 0
        self.frozen: set[str] = set()  # the processes of these hosts stand still

    def after(self, delay: int, what: Callable[[], None]) -> None:
        self.count += 1
        heapq.heappush(self.heap, (self.now + delay, self.count, what))

    def wait_until(self, condition: Callable[[], bool], limit: int) -> Process:
        """Wait until the condition holds, but no longer than the limit."""
        elapsed: list[bool] = []
        self.after(limit, lambda: elapsed.append(True))
        yield lambda: bool(elapsed) or condition()

    def tick(self) -> int:
        """A serial number for what happens: orders events within an instant."""
        self.seq += 1
        return self.seq

    def start(self, gen: Process, host: str | None, name: Any = None, *, at_once: bool = True) -> Proc | None:
        if name is not None and any(p.name == name for p in self.procs):
            return None
        proc = Proc(gen, host, name)
        self.procs.append(proc)
        if at_once:
            self.go(proc)
        else:
            self.after(0, lambda: self.go(proc))
        return proc

    def go(self, proc: Proc) -> None:
        if proc.host in self.frozen:
            proc.until = lambda: proc.host not in self.frozen
            return
        while not proc.dead:
            try:
                wait = next(proc.gen)
            except StopIteration:
                if proc in self.procs:
                    self.procs.remove(proc)
                return
            if isinstance(wait, int):
                self.after(wait, lambda: self.go(proc))
                return
            if isinstance(wait, tuple):
                proc.on_disk = True
                self.queue.append((proc, wait[1]))
                self.serve()
                return
            if not wait():
                proc.until = wait
                return

    def serve(self) -> None:
        if self.busy is None and self.queue:
            proc, length = self.queue.pop(0)
            self.busy = proc

            def done() -> None:
                if self.busy is proc:
                    self.busy = None
                    proc.on_disk = False
                    self.go(proc)
                    self.serve()

            self.after(length, done)

    def settle(self) -> None:
        """Resume the activities whose conditions hold, until there are none."""
        again = True
        while again:
            again = False
            for proc in list(self.procs):
                again |= self.wake(proc)

    def wake(self, proc: Proc) -> bool:
        """Continue the process if its wait is over, and return whether it was."""
        if proc.until is None or proc.dead or proc.host in self.frozen or not proc.until():
            return False
        proc.until = None
        self.go(proc)
        return True

    def kill(self, host: str, *, os: bool) -> None:
        for proc in list(self.procs):
            if proc.host == host and (os or not (isinstance(proc.name, tuple) and proc.name[0] == "flush")):
                proc.dead = True
                self.procs.remove(proc)
                self.queue = [each for each in self.queue if each[0] is not proc]
                if self.busy is proc:
                    self.busy = None
        self.serve()
