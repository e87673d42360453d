"""Guided sampling draws times close together, and otherwise matches a plain run with the same seed."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from itertools import pairwise
from pathlib import Path
from statistics import median

import pytest

import failsim
from failsim.cli import main
from failsim.driver.core.choices import SeededSource
from failsim.explore.runs.guided import make_guided_source
from failsim.explore.runs.rerun import run_scenario
from failsim.explore.sampling.journal import NAME, JournalError
from failsim.history.jsonl import to_lines
from failsim.judge.later_findings import NO_FINDINGS, attach_findings
from tests.library import UNSAFE, unsafe

WINDOW = str(UNSAFE / "maintenance-window.yaml")
SEEDS = 60

TEXT = r"""
scenario: Two edits, and a crash at some time
cluster:
  nodes: [A, B]
  groups: {G: {preferred_owners: [A], resources: {R: {checkpoints: ['SOFTWARE\X']}}}}
registry: {all: {HKLM\SOFTWARE\X: {V: 1}}}
steps:
  - {at: {between: [10s, 8min]}, on: A, do: 'reg add HKLM\SOFTWARE\X /v V /t REG_DWORD /d 2 /f', as: x}
  - {at: {between: [10s, 8min]}, on: A, do: 'reg add HKLM\SOFTWARE\X /v W /t REG_DWORD /d 2 /f', as: y}
  - {at: {between: [5min, 6min]}, fault: boot, node: A}
until: 10min
may:
  - {fault: crash, node: A, at_most: 2}
"""


def drawn(of: failsim.Scenario, seed: int, *, plain: bool = False) -> dict[str, int]:
    """The choices of the seed's run, by name."""
    source = SeededSource(seed) if plain else make_guided_source(of, seed)
    found = {}

    def noting(name: str, low: int, high: int) -> int:
        found[name] = number = source(name, low, high)
        assert low <= number <= high, f"{name}: {number} lies outside [{low}, {high}]"
        return number

    run_scenario(of, source=noting, pinned={})
    return found


def times(choices: dict[str, int]) -> list[int]:
    return [time for name, time in choices.items() if name.startswith("step/") or "/at/" in name]


def nearest(choices: dict[str, int]) -> int:
    """How far apart the two times are that are nearest to each other."""
    ordered = sorted(times(choices))
    return min(later - earlier for earlier, later in pairwise(ordered))


@pytest.mark.long
@pytest.mark.slow
def test_guidance_changes_only_times_and_not_faults() -> None:
    of = failsim.loads(TEXT)
    for seed in range(SEEDS):
        found, plain = drawn(of, seed), drawn(of, seed, plain=True)
        strikes = [name for name in plain if name.startswith("may/") and "/at/" not in name]
        assert {name: found[name] for name in strikes} == {name: plain[name] for name in strikes}
        assert [name for name in found if "/at/" in name] == [name for name in plain if "/at/" in name]
        assert drawn(of, seed) == found


@pytest.mark.long
def test_guided_times_are_close_together() -> None:
    """Half of the guided runs have two times within a few seconds; of plain runs, half have none within ten."""
    of = failsim.loads(TEXT)
    gaps = [median(nearest(drawn(of, seed, plain=plain)) for seed in range(SEEDS)) for plain in (False, True)]
    assert 3 * gaps[0] < gaps[1], f"{gaps[0]} us, plainly {gaps[1]}"


def test_pinned_choices_are_preserved() -> None:
    of = failsim.loads(TEXT + "choices: {step/1/1: 11000000}\n")
    assert {drawn(of, seed)["step/1/1"] for seed in range(8)} == {11_000_000}


@pytest.mark.slow
def test_guided_sweep_is_deterministic_and_first_runs_replay() -> None:
    of = unsafe("maintenance-window")
    found = failsim.sweep(of, seeds=SEEDS, guided=True, jobs=1)
    with ThreadPoolExecutor(3) as threads:
        assert failsim.sweep(of, seeds=SEEDS, guided=True, executor=threads) == found
    assert found.writes != failsim.sweep(of, seeds=SEEDS, jobs=1).writes
    for share in found.writes["edit"].fates.values():
        again = failsim.replay(share.replay)
        assert again.diverged is None
        result = run_scenario(of, source=make_guided_source(of, share.first_seed))
        # A replay also saves what its reruns with slow starts have found.
        assert to_lines(attach_findings(again.history, NO_FINDINGS)) == to_lines(result.history)


@pytest.mark.long
@pytest.mark.slow
def test_guided_sweep_resumes_but_not_as_a_plain_sweep(tmp_path: Path) -> None:
    of = unsafe("maintenance-window")
    whole = failsim.sweep(of, seeds=SEEDS, guided=True)
    failsim.sweep(of, seeds=SEEDS // 2, guided=True, out=tmp_path)
    assert failsim.sweep(of, seeds=SEEDS, guided=True, out=tmp_path) == whole
    with pytest.raises(JournalError, match=f"{NAME}: this sweep was created with --guided"):
        failsim.sweep(of, seeds=SEEDS, out=tmp_path)


@pytest.mark.long
@pytest.mark.slow
def test_guided_shares_are_not_reported_as_estimates(capsys: pytest.CaptureFixture[str]) -> None:
    document = failsim.sweep(unsafe("maintenance-window"), seeds=20, guided=True).to_json()
    assert document["guided"]
    assert not any("ci95" in share for share in document["writes"]["edit"]["fates"].values())
    with pytest.raises(SystemExit):
        main(["sweep", WINDOW, "--seeds", "20", "--guided"])
    assert "not probabilities" in " ".join(capsys.readouterr().out.split())
