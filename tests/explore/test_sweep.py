"""Sweep counts do not depend on the executor, the order of the seeds, or interruptions."""

from __future__ import annotations

import json
import os
import random
import signal
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import Executor, Future, ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path
from typing import Any, NoReturn

import pytest

import failsim
from failsim.cli import main
from failsim.explore import sweep as module
from failsim.explore.runs.executors import process_pool
from failsim.explore.sampling.journal import NAME, JournalError
from failsim.history.jsonl import to_lines
from tests import sizes
from tests.library import ROOT, UNSAFE, scenario, unsafe
from tests.support.runs import run_once

WINDOW = UNSAFE / "maintenance-window.yaml"
SEEDS = 150


@pytest.fixture(scope="module")
def plain() -> failsim.Sweep:
    """The result of running the whole sweep here."""
    return failsim.sweep(unsafe("maintenance-window"), seeds=SEEDS, jobs=1)


class Backwards(Executor):
    """Runs what it is given when it is asked for, the last first."""

    def __init__(self) -> None:
        self.given: list[tuple[Future[Any], Any, tuple[Any, ...]]] = []

    def submit(self, what: Any, /, *arguments: Any, **_: Any) -> Future[Any]:
        future: Future[Any] = Future()
        self.given.append((future, what, arguments))
        if len(self.given) == 4 or what.args[-1] == SEEDS:  # each task is a `partial` that ends with its last seed
            while self.given:
                waiting, act, given = self.given.pop()
                waiting.set_result(act(*given))
        return future


@pytest.mark.slow
def test_run_17_is_the_run_of_seed_17(plain: failsim.Sweep) -> None:
    """Seeds are 0 ... N-1, and `run --seed 17` is sweep's run 17, `may` faults included."""
    runs = [run_once(unsafe("maintenance-window"), seed=seed) for seed in range(SEEDS)]
    fates = [str(run.writes["edit"].fate) for run in runs if "edit" in run.writes]
    assert {fate: share.count for fate, share in plain.writes["edit"].fates.items()} == Counter(fates)
    for fate, share in plain.writes["edit"].fates.items():
        assert share.first_seed == fates.index(fate)
        assert to_lines(failsim.replay(share.replay).history) == to_lines(runs[share.first_seed].history)
    assert plain.passed is all(run.passed for run in runs)
    assert set(map(str, plain.failing)) == {line for run in runs for line in run.failures}
    assert any("crash" in str(event) for run in runs for event in run.history), "no fault of `may` struck"


@pytest.mark.long
def test_result_is_independent_of_the_executor(plain: failsim.Sweep, monkeypatch: pytest.MonkeyPatch) -> None:
    found = unsafe("maintenance-window")
    with process_pool(2) as pool:
        assert failsim.sweep(found, seeds=SEEDS, executor=pool) == plain
    monkeypatch.setattr(module, "BATCH", 200)
    with ThreadPoolExecutor(3) as threads:
        assert failsim.sweep(found, seeds=SEEDS, executor=threads) == plain
    assert failsim.sweep(found, seeds=SEEDS, executor=Backwards(), jobs=2) == plain


class Noting(ThreadPoolExecutor):
    """Notes which seeds it is given to run."""

    spans: tuple[tuple[int, int], ...] = ()

    def submit(self, what: Any, /, *arguments: Any, **named: Any) -> Future[Any]:
        self.spans = (*self.spans, what.args[1:])
        return super().submit(what, *arguments, **named)


@pytest.mark.long
@pytest.mark.slow
def test_batches_are_smaller_towards_the_end(plain: failsim.Sweep, monkeypatch: pytest.MonkeyPatch) -> None:
    """So nobody waits long for who is handed the last one. Every seed is in one batch."""
    monkeypatch.setattr(module, "BATCH", 400)
    with Noting(1) as noting:
        assert failsim.sweep(unsafe("maintenance-window"), seeds=SEEDS, executor=noting, jobs=2) == plain
    counts = [end - begin for begin, end in noting.spans]
    assert [seed for begin, end in noting.spans for seed in range(begin, end)] == list(range(SEEDS))
    assert counts == sorted(counts, reverse=True)
    assert counts[-1] <= counts[0] // 4


def test_multiple_fates_of_a_label_in_one_run_are_combined() -> None:
    torn = failsim.sweep(scenario("vanished-subkey"), seeds=2)
    whole = run_once(scenario("vanished-subkey"))
    for label in whole.writes.labels:
        fates = {str(write.fate) for write in whole.writes[label]}
        (found,) = torn.writes[label].fates
        assert set(found.split("+")) == fates


def test_internal_error_in_a_run_ends_the_sweep(monkeypatch: pytest.MonkeyPatch) -> None:
    def broken(_: object) -> NoReturn:
        raise AssertionError("the history does not explain NODE1")

    monkeypatch.setattr("failsim.driver.run.audit_run", broken)
    with pytest.raises(AssertionError, match="does not explain NODE1"):
        failsim.sweep(scenario("offline-edit"), seeds=3)


# --- the record -----------------------------------------------------------------------------------------------


@pytest.mark.slow
def test_damaged_journal_neither_loses_nor_repeats_seeds(
    plain: failsim.Sweep, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(module, "BATCH", 300)
    found = unsafe("maintenance-window")
    assert failsim.sweep(found, seeds=SEEDS, out=tmp_path / "whole") == plain
    data = (tmp_path / "whole" / NAME).read_bytes()
    rng = random.Random(1)
    for number in range(sizes.RECORD_CUTS):
        at = rng.randrange(len(data))
        wrong = data[:at] if number % 2 else data[:at] + bytes([data[at] ^ 1]) + data[at + 1 :]
        folder = tmp_path / str(number)
        folder.mkdir()
        (folder / NAME).write_bytes(wrong)
        assert failsim.sweep(found, seeds=SEEDS, out=folder) == plain, at


@pytest.mark.slow
def test_sweep_resumes_with_more_or_fewer_seeds(
    plain: failsim.Sweep, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(module, "BATCH", 300)
    found = unsafe("maintenance-window")
    few = failsim.sweep(found, seeds=40, out=tmp_path)
    progress_calls: list[tuple[int, int]] = []
    assert failsim.sweep(found, seeds=SEEDS, out=tmp_path, progress=lambda *each: progress_calls.append(each)) == plain
    assert progress_calls[0] == (40, SEEDS)
    assert failsim.sweep(found, seeds=40, out=tmp_path) == few


def test_journal_of_another_sweep_is_rejected(tmp_path: Path) -> None:
    failsim.sweep(unsafe("maintenance-window"), seeds=2, out=tmp_path)
    wrongs: list[Callable[[], failsim.Sweep]] = [
        lambda: failsim.sweep(scenario("offline-edit"), seeds=2, out=tmp_path),
        lambda: failsim.sweep(unsafe("maintenance-window"), seeds=2, out=tmp_path, policy="merge"),
        lambda: failsim.sweep(unsafe("maintenance-window"), seeds=2, out=tmp_path, until=90_000_000),
        lambda: failsim.sweep(unsafe("maintenance-window"), seeds=2, out=WINDOW),
    ]
    for wrong in wrongs:
        with pytest.raises(JournalError) as refused:
            wrong()
        assert "\n" not in str(refused.value)


# --- the command ----------------------------------------------------------------------------------------------


def start(folder: Path, seeds: int) -> subprocess.Popen[bytes]:
    """A sweep with two processes, the leader of a session of its own."""
    command = [sys.executable, "-m", "failsim", "sweep", str(WINDOW), "--seeds", str(seeds), "--jobs", "2", "--json"]
    return subprocess.Popen(
        [*command, "--out", str(folder)],
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        cwd=ROOT,
        start_new_session=True,
    )


def lines_in(folder: Path) -> int:
    """How many lines the record has."""
    path = folder / NAME
    return path.read_bytes().count(b"\n") if path.exists() else 0


def await_lines(folder: Path, count: int) -> None:
    """Wait until the record has this number of lines."""
    for _ in range(3000):
        if lines_in(folder) >= count:
            return
        time.sleep(0.01)
    raise AssertionError(f"{lines_in(folder)} lines after half a minute")


def members(session: int) -> list[str]:
    """The processes of a session."""
    listed = subprocess.run(["ps", "-s", str(session), "-o", "pid="], capture_output=True, text=True, check=False)
    return listed.stdout.split()


@pytest.mark.slow
@pytest.mark.skipif(not sys.platform.startswith("linux"), reason="SIGKILL and sessions are POSIX")
@pytest.mark.long
def test_killed_sweep_resumes_to_the_same_result(tmp_path: Path) -> None:
    rng = random.Random(7)
    seeds = 600
    undisturbed = failsim.sweep(failsim.load(WINDOW), seeds=seeds).to_json()
    for kill in range(sizes.SWEEP_KILLS):
        folder = tmp_path / str(kill)
        sweep = start(folder, seeds)
        await_lines(folder, rng.randrange(1, 5))
        time.sleep(rng.random() * 0.2)
        sweep.kill()
        sweep.communicate()
        before = lines_in(folder)
        for _ in range(500):  # its processes end with it
            if not members(sweep.pid):
                break
            time.sleep(0.01)
        assert not members(sweep.pid)
        again = start(folder, seeds)
        out, err = again.communicate()
        assert (again.returncode, err) == (1, b"")
        resumed = json.loads(out)
        assert resumed.pop("summary")["passed"] is undisturbed["passed"]
        assert resumed == undisturbed
        assert 0 < before < lines_in(folder)


@pytest.mark.long
@pytest.mark.slow
@pytest.mark.skipif(not sys.platform.startswith("linux"), reason="a signal to a session is POSIX")
def test_ctrl_c_reports_progress_and_how_to_resume(tmp_path: Path) -> None:
    sweep = start(tmp_path, 100_000_000)
    try:
        await_lines(tmp_path, 3)
        os.killpg(sweep.pid, signal.SIGINT)
        out, err = sweep.communicate(timeout=60)
    finally:
        with suppress(ProcessLookupError):  # where it has not heard, it would run for days
            os.killpg(sweep.pid, signal.SIGKILL)
    assert (sweep.returncode, out) == (130, b"")
    line, *more = err.decode().splitlines()
    assert not more, err.decode()
    assert line.startswith(f"{WINDOW}: interrupted after ")
    assert line.endswith(f" of 100,000,000 runs; saved in {tmp_path}; run the same command to resume")


def called(capsys: pytest.CaptureFixture[str], *arguments: str) -> tuple[int, str, str]:
    """Status, standard output and standard error of a call, in process."""
    with pytest.raises(SystemExit) as end:
        main(list(arguments), prog_name="failsim")
    out, err = capsys.readouterr()
    return int(end.value.code or 0), out, err


@pytest.mark.slow
def test_the_json_is_as_documented(capsys: pytest.CaptureFixture[str]) -> None:
    status, out, err = called(capsys, "sweep", str(WINDOW), "--seeds", "60", "--json")
    document = json.loads(out)
    assert (status, err, document["seeds"], document["passed"]) == (1, "", 60, False)
    for share in document["writes"]["edit"]["fates"].values():
        assert set(share) == {"count", "share", "ci95", "first_seed", "replay"}
        assert share["ci95"][0] <= share["share"] <= share["ci95"][1]
    status, out, err = called(capsys, "sweep", str(ROOT / "scenarios" / "offline-edit.yaml"), "--seeds", "3", "--json")
    assert (status, json.loads(out)["failures"]) == (0, [])


@pytest.mark.long
@pytest.mark.slow
def test_text_output_shows_how_to_replay(capsys: pytest.CaptureFixture[str]) -> None:
    status, out, _ = called(capsys, "sweep", str(WINDOW), "--seeds", "60", "--verbose")
    token = next(line.split()[-1] for line in out.splitlines() if line.strip().startswith("failsim replay fs1-"))
    assert status == 1
    assert called(capsys, "replay", token)[0] == 1


@pytest.mark.parametrize(
    ("arguments", "said"),
    [
        (["--seeds", "0"], "failsim: Invalid value for '--seeds': 0 is not in the range x>=1"),
        (["--seeds", "5", "--dask", "x", "--jobs", "1"], "failsim: --dask and --jobs cannot be used together"),
        (["--seeds", "5", "--out", str(WINDOW)], f"{WINDOW}: cannot be written"),
    ],
)
def test_usage_error_is_one_line(capsys: pytest.CaptureFixture[str], arguments: list[str], said: str) -> None:
    status, out, err = called(capsys, "sweep", str(WINDOW), *arguments)
    assert (status, out) == (2, "")
    assert err.startswith(said)
    assert err.count("\n") == 1
