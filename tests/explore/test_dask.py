"""A sweep on a real Dask cluster of processes, one of which is killed in the middle."""

from __future__ import annotations

import os
import signal
import sys
from collections.abc import Callable
from unittest.mock import Mock

import pytest

import failsim
from failsim.explore import sweep as module
from failsim.explore.runs.executors import DaskError, DaskExecutor, dask_executor
from tests.library import scenario, unsafe

distributed = pytest.importorskip("distributed", reason="a Dask cluster needs the extra dask")

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(sys.platform == "win32", reason="a worker is killed by SIGKILL"),
    pytest.mark.filterwarnings("ignore"),  # its own of sockets and loops that a killed worker leaves
]


@pytest.mark.long
def test_a_worker_killed_in_the_middle_changes_nothing(monkeypatch: pytest.MonkeyPatch) -> None:
    found = unsafe("maintenance-window")
    seeds = 300
    plain = failsim.sweep(found, seeds=seeds, jobs=1)
    monkeypatch.setattr(module, "BATCH", 400)
    with distributed.LocalCluster(
        n_workers=2, threads_per_worker=1, processes=True, dashboard_address=None, silence_logs=50
    ) as cluster:
        pids = [worker.process.pid for worker in cluster.workers.values()]
        killed: list[int] = []

        def progress(done: int, _: int) -> None:
            if done > 100 and not killed:
                killed.append(pids[0])
                os.kill(pids[0], signal.SIGKILL)

        with dask_executor(cluster.scheduler_address) as (executor, many):
            assert many == 2
            swept = failsim.sweep(found, seeds=seeds, executor=executor, jobs=many, progress=progress)
    assert killed
    assert swept == plain


def test_missing_scheduler_is_a_one_line_error(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("failsim.explore.runs.executors.PATIENCE", "1s")
    with (
        pytest.raises(DaskError, match=r"no Dask scheduler at 'tcp://127.0.0.1:1'") as refused,
        dask_executor("tcp://127.0.0.1:1"),
    ):
        pass
    assert "\n" not in str(refused.value)


@pytest.mark.long
def test_a_cluster_that_cannot_do_the_work_is_an_error(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("failsim.explore.runs.executors.CHECK_SECONDS", 0)
    local = {"host": "127.0.0.1", "protocol": "tcp", "dashboard_address": "127.0.0.1:0", "silence_logs": 50}
    with distributed.LocalCluster(n_workers=0, processes=False, **local) as cluster:

        def sweep_after(event: Callable[[], object]) -> None:
            with dask_executor(cluster.scheduler_address) as (executor, _):
                event()
                failsim.sweep(scenario("offline-edit"), seeds=1, executor=executor)

        with monkeypatch.context() as patched, pytest.raises(DaskError, match="no workers"):
            sweep_after(lambda: patched.setattr("failsim.explore.runs.executors.SECONDS_WITHOUT_WORKERS", 0))
        monkeypatch.setattr("failsim.explore.runs.executors.PATIENCE", "3s")
        with pytest.raises(DaskError, match="lost the connection"):
            sweep_after(cluster.close)


@pytest.mark.parametrize("answer", ["another model", ModuleNotFoundError("failsim")])
def test_a_worker_with_another_release_is_named(answer: object) -> None:
    client = Mock(run=Mock(return_value={"lost": OSError(), "old": answer}))
    with pytest.raises(DaskError, match="worker old has another release"):
        DaskExecutor(client).check_workers()
