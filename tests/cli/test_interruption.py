"""Ctrl-C during any long-running command prints one line with the progress and the next step.

No file is partially written and no process remains. A terminal signals every process; a service signals only the first.
The time to exit is not asserted, because it is unreliable on a busy machine.
"""

from __future__ import annotations

import multiprocessing
import os
import select
import signal
import subprocess
import sys
import threading
import time
from pathlib import Path

import pytest

import failsim
from failsim.explore.runs.executors import process_pool
from tests.library import ROOT, UNSAFE
from tests.support.runs import run_once

pytestmark = pytest.mark.skipif(not sys.platform.startswith("linux"), reason="asks /proc what runs")

EDIT = str(ROOT / "scenarios" / "offline-edit.yaml")
WINDOW = str(UNSAFE / "maintenance-window.yaml")
TIDY = str(ROOT / "scenarios" / "tidy-change.txt")
OPEN_END = ("--naive", "--until", "3650d")
AT_WORK = 2.2
"""Seconds of computing after which a command is in the middle of it: it starts within less than half of that."""

MANY = 1_500
"""Steps that take some 13 s to leave out: with 300 it was 2 s, and a machine that paused found the work done."""

PATIENCE = 60
"""Seconds for what takes one where nobody else computes."""

ANEW = "there is no result; run the command again to start over"

SENDERS = ("a terminal", "a service")

CALLS = {
    "run": (("run", EDIT, *OPEN_END), "use --until TIME for a shorter run"),
    "run several": (("run", EDIT, "long.yaml", "--naive"), "1 of 2 scenarios finished; continue with long.yaml"),
    "stream": (("run", EDIT, *OPEN_END, "--stream", "out.jsonl"), "use --until TIME for a shorter run"),
    "check": (("check", "wide.yaml", "--jobs", "1"), "; the check is incomplete"),
    "check, two": (("check", "wide.yaml", "--jobs", "2", "--page", "out.html"), "; the check is incomplete"),
    "map": (("check", "wide.yaml", "--map", "edit"), "; the check is incomplete"),
    "runbook": (("runbook", TIDY, "--cluster", "wide.yaml", "--check", "--jobs", "1"), "; the check is incomplete"),
    "sweep": (("sweep", WINDOW, "--seeds", "100000000", "--jobs", "2"), "use --out DIR to save progress"),
    "blame": (("blame", "busy.yaml"), ANEW),
    "shrink": (("replay", "TOKEN", "--shrink", "--out", "out.yaml"), ANEW),
    "report": (("report", *["busy.yaml"] * 60, "--out", "out"), "the reports are not complete; run the command again"),
    "compare": (("compare", *["busy.yaml"] * 60, "--policy", "merge", "--policy", "overwrite", "--page", "out.html"),
                ANEW),
}  # fmt: skip


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    """With scenarios of many steps, one of many schedules, and one that lasts ten years."""
    text = Path(EDIT).read_text(encoding="utf-8")
    before, after = text.split("expect:")
    steps = [
        f"  - {{at: +1s, on: NODE1, do: 'reg add HKLM\\SOFTWARE\\Contoso\\Spooler /v V{n} /d {n} /f', as: edit-{n}}}\n"
        for n in range(MANY)
    ]
    for name, count in {"busy.yaml": 300, "busier.yaml": MANY}.items():
        (tmp_path / name).write_text(f"{before}{''.join(steps[:count])}expect:{after}", encoding="utf-8")
    (tmp_path / "long.yaml").write_text(f"{text}until: 3650d\n", encoding="utf-8")
    more = "at_most: 3}\n  - {fault: fail, resource: Spooler"
    wide = Path(WINDOW).read_text(encoding="utf-8").replace("at_most: 1", more)
    (tmp_path / "wide.yaml").write_text(wide, encoding="utf-8")
    return tmp_path


def begun(*arguments: str, cwd: Path) -> subprocess.Popen[bytes]:
    """The command, in a group of processes of its own, as a terminal has it."""
    return subprocess.Popen(
        [sys.executable, "-m", "failsim", *arguments],
        cwd=cwd,
        env={**os.environ, "PYTHONPATH": str(ROOT / "sim")},
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        start_new_session=True,
    )


def computed(group: int) -> dict[int, float]:
    """The processes of a group that still run, and for how many seconds each has computed."""
    found = {}
    for stat in Path("/proc").glob("[0-9]*/stat"):
        try:
            fields = stat.read_text(encoding="ascii", errors="replace").rpartition(")")[2].split()
        except OSError:
            continue  # it has ended meanwhile
        if int(fields[2]) == group and fields[0] != "Z":
            found[int(stat.parent.name)] = (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")
    return found


@pytest.mark.sampled(first=1)
@pytest.mark.parametrize(
    ("name", "to_all"),
    [pytest.param(name, sender == "a terminal", id=f"{name}, {sender}") for name in CALLS for sender in SENDERS],
)
@pytest.mark.slow
def test_interrupt_reports_progress_and_the_next_step(name: str, to_all: bool, folder: Path) -> None:
    arguments, says = CALLS[name]
    if name == "shrink":
        token = run_once(failsim.load(folder / "busier.yaml")).replay
        arguments = tuple(token if each == "TOKEN" else each for each in arguments)
    made = set(folder.iterdir())
    command = begun(*arguments, cwd=folder)
    try:
        if name == "report":  # loading its files can take as long as AT_WORK, so wait for the first result
            select.select([command.stderr], [], [], PATIENCE)
        while sum(computed(command.pid).values()) < AT_WORK:
            assert command.poll() is None, "it has ended by itself: nothing was interrupted"
            time.sleep(0.02)
        (os.killpg if to_all else os.kill)(command.pid, signal.SIGINT)
        out, err = command.communicate(timeout=PATIENCE)
        end = time.monotonic() + PATIENCE
        while computed(command.pid) and time.monotonic() < end:
            time.sleep(0.02)
        assert not computed(command.pid)
    finally:
        if computed(command.pid):
            os.killpg(command.pid, signal.SIGKILL)
    assert command.returncode == 130, err.decode()
    *before, last = err.decode().splitlines()
    if name == "report":  # it shows the finished tests, and says once that the others are not
        assert sum("not finished" in line for line in before) == 1, err.decode()
    else:
        progress_markers = (" timings checked, ", "Wrote ")  # how far it is, each half minute, and the page
        assert all(any(each in line for each in progress_markers) for line in before), err.decode()
    assert ": interrupted" in last
    assert says in last
    assert b"Traceback" not in out
    # What is explored can be looked at.
    written = {"check, two": {folder / "out.html"}, "report": {folder / "out"}}.get(name, set())
    assert set(folder.iterdir()) == made | written


def test_pool_starts_no_worker_late() -> None:
    before = set(multiprocessing.active_children())
    with process_pool(2):
        assert len(set(multiprocessing.active_children()) - before) == 2


def test_interrupted_pool_leaves_no_thread_to_race_with_the_exit() -> None:
    def interrupt() -> None:
        with process_pool(2) as pool:
            pool.submit(time.sleep, 600)
            raise KeyboardInterrupt

    before = set(threading.enumerate())
    with pytest.raises(KeyboardInterrupt):
        interrupt()
    assert set(threading.enumerate()) <= before
