"""A suite and a review give the same result in one process, in two, and on a Dask cluster that loses a worker."""

import json
import os
import signal
import sys
from importlib import import_module
from pathlib import Path

import pytest

from failsim.design import searches
from failsim.explore.runs import executors
from tests.design.small_designs import MEASURED, WITNESS_IN_EAST, document
from tests.support.joint_suite import write_suite
from tests.support.suite_project import ENDLESS, FAILS, MARK, PASSES, call, project, save  # noqa: F401 - a fixture

distributed = pytest.importorskip("distributed", reason="a Dask cluster needs the extra dask")

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(sys.platform == "win32", reason="a worker is killed by SIGKILL"),
    pytest.mark.filterwarnings("ignore"),  # of the sockets and loops that a killed worker leaves
]


@pytest.fixture
def dask(monkeypatch):
    """The option for a cluster of two workers. One is killed as soon as a task has ended."""
    local = {"host": "127.0.0.1", "dashboard_address": "127.0.0.1:0", "silence_logs": 50}
    with distributed.LocalCluster(n_workers=2, threads_per_worker=1, **local) as cluster:
        doomed, wait = [cluster.workers[0].process.pid], executors.wait

        def wait_and_kill(*arguments):
            result = wait(*arguments)
            if result.done and doomed:
                os.kill(doomed.pop(), signal.SIGKILL)
            return result

        monkeypatch.setattr(executors, "wait", wait_and_kill)
        yield f"--dask {cluster.scheduler_address}"
        assert not doomed


def test_a_suite(dask):
    save(a=PASSES, b=ENDLESS, c=FAILS, d=FAILS + MARK, e=ENDLESS, f=ENDLESS)
    results = []
    for number, workers in enumerate((dask, "--jobs 1", "--jobs 2")):
        result = call(f"report suite --check --strict --budget 1000 --out {number} {workers}")
        files = {path.name: path.read_bytes() for path in Path(str(number)).iterdir()}
        results.append((result.exit_code, result.stderr.splitlines()[-1], files))
    assert results[0] == results[1] == results[2]
    assert "2 proved for every timing and 3 sampled" in results[0][1]


def test_a_shared_search(dask):
    write_suite()
    results = []
    for number, workers in enumerate((dask, "--jobs 1", "--jobs 2")):
        result = call(f"report scenarios --check --strict --budget 300 --out {number} {workers}")
        results.append((result.exit_code, {path.name: path.read_bytes() for path in Path(str(number)).iterdir()}))
    assert results[0] == results[1] == results[2]
    assert "; 3 sampled" in result.stderr


def test_a_review(dask, monkeypatch):
    monkeypatch.setattr(searches, "POOL_AFTER", 100)
    monkeypatch.setattr(import_module("failsim.cli.survive"), "BUDGET", 2000)
    monkeypatch.setattr(import_module("failsim.cli.survive"), "LEAST_FOR_PAIRS", 1)
    Path("a.yaml").write_text(json.dumps(document(sites=WITNESS_IN_EAST, timing=MEASURED)), encoding="utf-8")
    first, *others = (call(f"survive a.yaml {workers}") for workers in (dask, "--jobs 1", "--jobs 2"))
    assert [(each.exit_code, each.stdout) for each in others] == [(0, first.stdout)] * 2
    assert (first.exit_code, "to save time" in first.stdout, "Best change" in first.stdout) == (0, True, True)


@pytest.mark.parametrize("command", ["report suite", "survive suite/a.yaml"])
def test_a_missing_scheduler_is_one_line(monkeypatch, command):
    monkeypatch.setattr(executors, "PATIENCE", "1s")
    save(a=PASSES)
    result = call(f"{command} --dask tcp://127.0.0.1:1")
    assert (result.exit_code, result.stderr.count("\n"), "no Dask scheduler" in result.stderr) == (2, 1, True)
