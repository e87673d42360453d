"""Clocks, random numbers and event loops of programs, and the warnings for code that has none of them."""

import gc
import logging
import sys
import time
from datetime import datetime
from time import sleep
from types import ModuleType
from unittest.mock import Mock, patch

import pytest

import failsim

CLUSTER = {"cluster": {"release": 2022, "nodes": ["NODE1", "NODE2"], "groups": {"A": {"resources": {"A": {}}}}}}
IMPORTS = "import asyncio, os, pickle, queue, random, sched, select, socket, threading, time, uuid\n"
jobs, state = 0, {"jobs": 0}


@pytest.fixture
def start(program, tmp_path):
    """Run code as an application for a minute. Return the simulation, and the file to which `note` appends."""

    def run(text, seed=1):
        log = tmp_path / "log"
        log.write_bytes(b"")
        note = f"def note(*data):\n with open({str(log)!r}, 'a', encoding='utf-8') as file: print(*data, file=file)\n"
        code = program(f"{IMPORTS}{note}{text}\ntime.sleep(9999)", allow=[log])
        sim = failsim.Simulation(CLUSTER, applications={"A": code}, seed=seed)
        sim.advance("1min")
        return sim, log

    return run


@pytest.mark.parametrize(
    "wait",
    [
        "time.sleep(30)",
        "threading.Semaphore(0).acquire(timeout=30)",
        "try: queue.Queue().get(timeout=30)\nexcept queue.Empty: pass",
        "s = sched.scheduler(); s.enter(30, 1, int); s.run()",
        "a, b = socket.socketpair()\nwith a, b: select.select([a], [], [], 30)",
        "asyncio.run(asyncio.sleep(30))",
        "asyncio.run(asyncio.to_thread(time.sleep, 30))",
    ],
)
def test_a_wait_takes_simulated_time(start, wait):
    _, log = start(f"t = time.monotonic()\n{wait}\nnote(time.monotonic() - t, time.strftime('%Y %M:%S'))")
    assert log.read_text("utf-8") == "30.0 2026 00:30\n"
    assert time.sleep is sleep


def test_dates_keep_their_class(start):
    _, log = start(
        "from datetime import date, datetime\ntime.sleep(1.5)\nnow = pickle.loads(pickle.dumps(datetime.now()))\n"
        "note(now, date.today(), id(type(now)), socket.gethostname(), socket.gethostbyname(socket.getfqdn()))"
    )
    assert log.read_text("utf-8") == f"2026-01-01 00:00:01.500000 2026-01-01 {id(datetime)} NODE1 127.0.0.1\n"


def test_the_seed_decides_random_values(start):
    text = "note(random.random(), random.Random().random(), uuid.uuid4(), os.getpid())"
    first, again, other = (start(text, seed)[1].read_text("utf-8").split() for seed in (1, 1, 2))
    assert first == again
    assert len({*first, *other}) == 8


@pytest.mark.parametrize("is_crash", [True, False])
def test_tasks_clean_up_only_in_a_graceful_stop(start, caplog, is_crash):
    sim, log = start(
        "async def work():\n try: await asyncio.sleep(999)\n finally: note('end')\n"
        "async def stream(): yield await work()\nasync def read(): await anext(stream())\n"
        "async def main(): await asyncio.gather(work(), read())\nasyncio.run(main())"
    )
    if is_crash:
        sim.fault("crash", node="NODE1")
    else:
        sim.do("Move-ClusterGroup A")
    sim.advance("1min")
    sim.close()
    gc.collect(1)
    assert log.read_text("utf-8") == ("" if is_crash else "end\nend\n")
    assert not caplog.records


def test_an_assertion_in_a_forgotten_task_prevents_a_pass(start):
    sim, _ = start(
        "async def work(): assert False\n"
        "async def main():\n task = asyncio.create_task(work())\n await asyncio.sleep(999)\nasyncio.run(main())"
    )
    assert sim.result().passed is False


@pytest.mark.parametrize(
    ("effect", "message"),
    [
        (lambda: sleep(0), "sleeps in real time"),
        (lambda: time.time() + 1, "real clock"),
        (lambda: datetime.now().year, "real clock"),
        (lambda: globals().update(jobs=jobs + 1), "'jobs'"),
        (lambda: state.update(jobs=state["jobs"] + 1), "'state'"),
    ],
)
def test_real_effects_warn(effect, message):
    def service(process):
        effect()
        yield process.sleep("1d")

    with pytest.warns(UserWarning, match=message), failsim.Simulation(CLUSTER).on("NODE1"):
        effect()
    with pytest.warns(UserWarning, match=message):
        failsim.Simulation(CLUSTER, applications={"A": service}).advance("1s")
    with pytest.raises(failsim.SimulationError, match=message):  # warnings are errors here
        failsim.Simulation(CLUSTER, applications={"A": service}).advance("1s")


def test_libraries_and_mocks_do_not_warn(monkeypatch):
    sim, slept = failsim.Simulation(CLUSTER), []
    monkeypatch.setattr(time, "sleep", slept.append)
    with sim.on("NODE1"):
        logging.getLogger("orders").warning("working")
        time.sleep(5)
    assert slept == [5]


def test_the_performance_counter_never_repeats(start):
    text = "from time import perf_counter as c, perf_counter_ns as n\nnote(c() < c(), n() < n())\n"
    _, log = start(text + "t = c(); time.sleep(30); note(c() - t)")
    assert log.read_text("utf-8").split() == ["True", "True", "30.0"]


def test_a_frozen_clock_warns_and_does_not_affect_later_programs(start, monkeypatch):
    library, frozen = ModuleType("library"), Mock(return_value=0, __module__="freezegun.api")
    library.monotonic = time.monotonic
    monkeypatch.setitem(sys.modules, "library", library)
    text = "import library; note(library.monotonic())"
    with patch("time.monotonic", frozen), patch("library.monotonic", frozen):
        assert "remove freeze_time" in str(start(text)[0].result().warnings)
    sim, log = start(text)
    assert (log.read_text("utf-8"), sim.result().warnings) == ("3600.0\n", ())
