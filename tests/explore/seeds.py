"""Verify that library runs are reproducible on every executor: `python -m tests.explore.seeds 100000`.

A process pool sweeps each seed-dependent scenario with an equal number of seeds; other scenarios run once. The first
run of each sweep and of each outcome, plus 1,000 others, are repeated from their seeds and tokens. Each history must be
byte-identical in this process, a pool, a Dask cluster, the oldest supported Python and the newest installed one. Prints
a table, and exits with 1 if a history differs.

`FAILSIM_OTHER_PYTHON` overrides the search for interpreters. If it is set, that interpreter must exist.
"""

from __future__ import annotations

import json
import os
import random
import shutil
import subprocess
import sys
import tempfile
import time
import tomllib
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import Executor
from functools import cache, partial
from pathlib import Path
from typing import NamedTuple

import failsim
from failsim.explore.runs.executors import cpu_count, dask_executor, process_pool
from failsim.explore.runs.outcome import SweepJob
from failsim.explore.sweep import Share, Sweep
from failsim.history.jsonl import digest
from tests.library import NAMES, ROOT, scenario
from tests.support.runs import run_once

OLDEST = (3, 14)
"""The oldest Python that failsim supports."""

SOME = 8
"""The number of seeds that shows whether a scenario depends on its seed."""

HANDED = 50
"""Runs that a process is handed at once."""


class Pick(NamedTuple):
    """A run that is made again: the scenario and seed that it is of, and the token that repeats it."""

    name: str
    seed: int
    token: str


Digests = list[tuple[str, str]]
"""Of the history that a seed gives and of the one that its token gives, for each pick."""


class Way(NamedTuple):
    """Who makes runs again. `made` gives None where that is not to be had here."""

    name: str
    made: Callable[[list[Pick]], Digests | None]


def main(seeds: int, others: int = 1_000) -> int:
    """Sweep, make again, print the table; 1 where a history differs."""
    start = time.monotonic()
    firsts, rest = swept(seeds)
    print(
        f"{seeds:,} seeds over the {len(differing())} scenarios in which they differ, one over each of the other "
        f"{len(NAMES) - len(differing())}: {time.monotonic() - start:.0f} s"
    )
    picks = [*firsts, *chosen(rest, others)]
    print(f"made again, from seed and from token: {len(firsts):,} first runs, {len(picks) - len(firsts):,} others\n")
    print(f"{'who makes them':<40}{'runs':>8}{'histories that differ':>24}{'seconds':>10}")
    expected = made(picks)
    status = 0
    for way in ways():
        start = time.monotonic()
        found = way.made(picks)
        if found is None:
            print(f"{way.name:<40}{'not here':>8}")
            continue
        wrong = list(differences(picks, expected, found))
        status |= bool(wrong)
        print(f"{way.name:<40}{2 * len(found):>8,}{len(wrong):>24,}{time.monotonic() - start:>10.1f}")
        print(*wrong[:5], sep="\n", end="\n" if wrong else "")
    return status


def swept(seeds: int) -> tuple[list[Pick], list[tuple[str, int]]]:
    """The first run of each sweep and of each outcome, with its token; name and seed of every other run."""
    firsts: list[Pick] = []
    rest: list[tuple[str, int]] = []
    share, more = divmod(seeds, len(differing()))
    counts = dict.fromkeys(NAMES, 1) | {name: share + (at < more) for at, name in enumerate(differing())}
    with process_pool(cpu_count()) as pool:
        for name, count in counts.items():
            found = failsim.sweep(scenario(name), seeds=count, executor=pool if count > SOME else None)
            tokens = {0: SweepJob(scenario(name)).token(0)} | {each.first_seed: each.replay for each in shares(found)}
            firsts += [Pick(name, seed, token) for seed, token in tokens.items()]
            rest += [(name, seed) for seed in range(count) if seed not in tokens]
    return firsts, rest


@cache
def differing() -> list[str]:
    """The scenarios in which seeds differ: in some run something is chosen that is not the first option."""
    return [name for name in NAMES if any(SweepJob(scenario(name)).run_seed(seed).taken for seed in range(SOME))]


def shares(found: Sweep) -> Iterator[Share]:
    """Everything of which a sweep names the first run."""
    for writes in found.writes.values():
        yield from writes.fates.values()
        yield from writes.causes.values()
    yield from found.anomalies.values()
    yield from found.failing.values()


def chosen(rest: list[tuple[str, int]], many: int) -> Iterator[Pick]:
    """A repeatable sample of these runs."""
    for name, seed in random.Random(6).sample(rest, min(many, len(rest))):
        yield Pick(name, seed, SweepJob(scenario(name)).token(seed))


def made(picks: Iterable[Pick]) -> Digests:
    """Make the runs in this process."""
    return [(_seeded(pick), _repeated(pick)) for pick in picks]


def _seeded(pick: Pick) -> str:
    return digest(run_once(scenario(pick.name), seed=pick.seed).history)


def _repeated(pick: Pick) -> str:
    run = failsim.replay(pick.token)
    return run.diverged or digest(run.history)


def differences(picks: list[Pick], expected: Digests, found: Digests) -> Iterator[str]:
    """A line for each history that is not the one that its seed gave here."""
    for pick, (history, _), both in zip(picks, expected, found, strict=True):
        for how, each in zip(("from its seed", "from its token"), both, strict=True):
            if each != history:
                yield f"  {pick.name}, seed {pick.seed}, {how}: {each}, not {history}"


def ways() -> Iterator[Way]:
    """Everybody who makes runs."""
    yield Way(f"this process, {_named(sys.version_info[:3])}", made)
    yield Way(f"a pool of {cpu_count()} processes", by_pool)
    yield Way("a Dask cluster of 2 workers", by_dask)
    pythons = other_pythons()
    yield from (Way(_named(version), partial(by_python, python)) for python, version in pythons)
    if not pythons:
        yield Way("another Python", lambda _: None)


def _named(version: Iterable[int]) -> str:
    return "Python " + ".".join(map(str, version))


def by_pool(picks: list[Pick]) -> Digests:
    """Make them in spawned processes, each of which hashes strings in its own way."""
    with process_pool(cpu_count()) as pool:
        return _handed(pool, picks)


def by_dask(picks: list[Pick]) -> Digests | None:
    """Make them on a cluster of processes."""
    try:
        from distributed import LocalCluster
    except ImportError:
        return None
    with (
        LocalCluster(
            n_workers=2, threads_per_worker=1, processes=True, dashboard_address=None, silence_logs=50
        ) as cluster,
        dask_executor(cluster.scheduler_address) as (executor, _),
    ):
        return _handed(executor, picks)


def _handed(executor: Executor, picks: list[Pick]) -> Digests:
    parts = [picks[at : at + HANDED] for at in range(0, len(picks), HANDED)]
    return [each for part in executor.map(made, parts) for each in part]


def by_python(python: str, picks: list[Pick]) -> Digests:
    """Make them by another Python, in a virtual environment that has what failsim depends on; failsim is this one."""
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run([python, "-m", "venv", folder], check=True)
        own = str(Path(folder, *(("Scripts", "python.exe") if os.name == "nt" else ("bin", "python"))))
        needed = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]["dependencies"]
        quiet = ["--quiet", "--disable-pip-version-check"]
        subprocess.run([own, "-m", "pip", "install", *quiet, *needed], check=True, stderr=subprocess.DEVNULL)
        done = subprocess.run(
            [own, "-m", "tests.explore.seeds", "--made"],
            input=json.dumps(picks),
            stdout=subprocess.PIPE,
            text=True,
            cwd=ROOT,
            env={**os.environ, "PYTHONPATH": str(ROOT / "sim")},
            check=True,
        )
    return [(seeded, repeated) for seeded, repeated in json.loads(done.stdout)]


def other_pythons() -> list[tuple[str, tuple[int, ...]]]:
    """The oldest Python that failsim supports and the newest that is here, but for the one that runs this."""
    named = os.environ.get("FAILSIM_OTHER_PYTHON")
    if named is not None:
        version = _version(named)
        assert version is not None, f"FAILSIM_OTHER_PYTHON={named}: runs no Python; name an interpreter"
        return [(named, version)]
    pyenv = Path(os.environ.get("PYENV_ROOT", Path.home() / ".pyenv"), "versions")
    paths = [shutil.which(f"python3.{minor}") for minor in range(OLDEST[1], 30)]
    paths += map(str, sorted(pyenv.glob("3.*/bin/python3")))
    here = {version: path for path in paths if path is not None and (version := _version(path)) is not None}
    supported = {version: path for version, path in sorted(here.items()) if version >= OLDEST}
    ends = {version[:2]: (path, version) for version, path in [*supported.items()][:1] + [*supported.items()][-1:]}
    return [each for minor, each in ends.items() if minor != sys.version_info[:2]]


def _version(python: str) -> tuple[int, ...] | None:
    """Of an interpreter; None for what is none."""
    command = [python, "-c", "import sys; print(*sys.version_info[:3])"]
    try:
        done = subprocess.run(command, capture_output=True, text=True, check=True)
    except OSError, subprocess.CalledProcessError:
        return None
    return tuple(map(int, done.stdout.split()))


if __name__ == "__main__":
    # What processes are handed is known by the name of this module, not as `__main__`.
    from tests.explore import seeds as itself

    if sys.argv[1:] == ["--made"]:
        json.dump(itself.made(itself.Pick(*each) for each in json.load(sys.stdin)), sys.stdout)
    else:
        sys.exit(itself.main(*map(int, sys.argv[1:] or ["100000"])))
