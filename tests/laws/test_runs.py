"""A run is deterministic, can be copied at any point, and is fully described by its history."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

import failsim
from failsim.history.jsonl import digest, from_lines, to_lines
from failsim.history.ledger import HistoryError
from failsim.judge.verdict import Verdict
from failsim.scenario import loader
from failsim.simulated.run import start_run
from tests import sizes
from tests.library import NAMES, ROOT, scenario
from tests.support.runs import run_once

TEN = NAMES[:: max(1, len(NAMES) // 10)][:10]


@pytest.mark.sampled(one_in=5)
@pytest.mark.parametrize("name", TEN)
def test_copied_world_continues_like_the_original(name: str) -> None:
    """A world is immutable data and the answers that its operations have received."""
    whole = start_run(scenario(name)).finish()
    run = start_run(scenario(name))
    copies = 0
    while True:
        assert run.copy().finish() == whole
        copies += 1
        if not run.step():
            break
    assert run.finish() == whole
    assert copies > 1, "nothing happened to copy in the middle of"


def test_a_truncated_history_is_refused() -> None:
    lines = to_lines(run_once(scenario("offline-edit")).history)
    each = lines.splitlines(keepends=True)
    for cut in range(len(each)):
        with pytest.raises(HistoryError):
            Verdict(from_lines(b"".join(each[:cut])))
    for cut in range(1, len(each) - 1):
        with pytest.raises(HistoryError):
            Verdict(from_lines(b"".join(each[:cut] + each[cut + 1 :])))
    with pytest.raises(HistoryError):
        from_lines(lines[:-10])


def test_a_history_that_contradicts_itself_is_refused() -> None:
    lines = to_lines(run_once(scenario("offline-edit")).history)
    assert b'"undone":[1]' in lines
    with pytest.raises(HistoryError):
        Verdict(from_lines(lines.replace(b'"undone":[1]', b'"undone":[]')))


STRIDE = sizes.sized(8, 1)
"""The step between the scenarios that run in other processes."""


def _digests(hash_seed: str, folder: Path) -> str:
    script = (
        "import sys; sys.path.insert(0, sys.argv[1])\n"
        "import failsim\nfrom failsim.history.jsonl import digest\nfrom pathlib import Path\n"
        f"for path in sorted(Path(sys.argv[1], 'scenarios').glob('*.yaml'))[::{STRIDE}]:\n"
        "    s = failsim.variants(path)[0]\n"
        "    print(path.stem, digest(failsim.run(s).history), digest(failsim.run(s, seed=5).history))\n"
    )
    environment = {**os.environ, "PYTHONHASHSEED": hash_seed}
    return subprocess.run(
        [sys.executable, "-c", script, str(ROOT)],
        cwd=folder,
        env=environment,
        capture_output=True,
        text=True,
        check=True,
    ).stdout


@pytest.mark.slow
def test_history_is_independent_of_process_hash_seed_and_directory(tmp_path: Path) -> None:
    first = _digests("1", ROOT)
    assert first == _digests("4242", tmp_path)
    assert len(first.splitlines()) == len(NAMES[::STRIDE])


WINDOWS = r"""
scenario: Windows of times
cluster:
  nodes: [A, B]
  groups: {G: {resources: {R: {checkpoints: ['SOFTWARE\X']}}}}
  timing: {checkpoint_save: {between: [100ms, 300ms]}}
registry: {all: {HKLM\SOFTWARE\X: {V: 1}}}
steps:
  - {at: {between: [10s, 20s]}, do: 'reg add HKLM\SOFTWARE\X /v V /t REG_DWORD /d 2 /f', as: w}
"""


def test_seeds_affect_only_runs_with_choices() -> None:
    windows = failsim.loads(WINDOWS)
    assert len({digest(run_once(windows, seed=seed).history[1:]) for seed in range(20)}) == 20
    assert digest(run_once(windows, seed=3).history) == digest(run_once(windows, seed=3).history)
    quiet = run_once(scenario("wrong-node")).history[1:]  # nothing in it comes due at one instant
    assert all(run_once(scenario("wrong-node"), seed=seed).history[1:] == quiet for seed in range(5))


def test_an_unseeded_run_takes_the_first_of_every_window() -> None:
    saved = [event.at for event in run_once(failsim.loads(WINDOWS)).history if type(event).__name__ == "Saved"]
    assert saved == [10_100_000]


def test_copied_world_does_not_share_a_query_that_powershell_waits_for() -> None:
    write = (
        r"EXEC xp_instance_regwrite N'HKEY_LOCAL_MACHINE', N'Software\Microsoft\MSSQLServer\MSSQLServer', "
        "N'NumErrorLogs', REG_DWORD, {}"
    )
    query = f"{write.format(12)}; WAITFOR DELAY '00:00:05'; {write.format(13)}"
    cluster = {"release": "2022", "nodes": ["A", "B"], "sql_server": {"version": 2019, "network_name": "SQL"}}
    step = {"on": "A", "shell": "powershell", "script": f'Invoke-Sqlcmd -ServerInstance SQL -Query "{query}"'}
    loaded = loader.loads(json.dumps({"cluster": cluster, "steps": [step]}))
    whole = start_run(loaded).finish()
    assert len(Verdict(whole).writes) == 2
    run = start_run(loaded)
    while run.step():
        assert run.copy().finish() == whole
