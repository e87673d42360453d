"""`failsim.crashes`: every state between two writes is reached, and a failure can be repeated."""

import gc
import subprocess
import sys
import threading
import weakref
from contextlib import suppress
from itertools import count

import pytest

import failsim
from tests.benchmarks import crash_points
from tests.harness.random_simulations import KEY, SUBKEY, make_cluster, write
from tests.support.runs import run_once

PAIR = "write('Port', 1); write('Jobs', 1)"
OLD, HALF, NEW = (80, 0), (1, 0), (1, 1)
ADD = rf"reg add {KEY} /t REG_DWORD /d 1 /f /v"
IMPORTS = "import os, threading, time, winreg, win32api\nfrom settings import *\n"


def pair(process):
    yield process.sleep("30s")
    write("Port", 1)
    write("Jobs", 1)
    yield process.sleep("1d")


def crashes(application=pair, during="1min", nodes=2, **options):
    return failsim.crashes(make_cluster(nodes), applications={"Orders": application}, during=during, **options)


def get_values(sim):
    assert sim.role("Orders").online
    assert not sim.result().tracebacks
    values = sim.registry(sim.role("Orders").owner)[KEY]
    return values.get("Port"), values.get("Jobs")


@pytest.mark.sampled(first=2)
@pytest.mark.slow
@pytest.mark.parametrize(
    "code",
    [
        PAIR,
        "try: write('Port', 1)\nfinally: write('Jobs', 1)",
        "threading.Timer(0.01, write, ('Jobs', 1)).start(); threading.Thread(target=write, args=('Port', 1)).start()",
        f"key = win32api.RegCreateKey(-2147483646, r'{SUBKEY}')\n"
        "for name in 'Port', 'Jobs': win32api.RegSetValueEx(key, name, 0, 4, 1)",
        f"os.system(r'reg query {KEY}'); os.system(r'{ADD} Port'); os.system(r'{ADD} Jobs')",
        f"os.system(r'{ADD} Port & {ADD} Jobs')",
    ],
    ids=["plain", "finally", "threads", "pywin32", "children", "one child"],
)
def test_power_is_cut_before_and_after_each_save(program, code):
    found = []
    for sim in crashes(program(f"{IMPORTS}time.sleep(30)\n{code}\ntime.sleep(1e6)"), recovery=None):
        result = sim.result()
        assert (result.passed, result.all_warnings) == (True, ())
        found.append(get_values(sim))
    assert (found[1::3], found[2::3]) == ([OLD, OLD], [HALF, NEW])


def test_a_service_acts_on_a_write_that_is_then_lost(program, capsys):
    service = program(f"{IMPORTS}write('Jobs', read('Jobs') + 1); print(read('Jobs')); time.sleep(1e6)")
    points = crashes(service, only=2)
    capsys.readouterr()
    list(points)
    assert capsys.readouterr().out.split() == ["1", "1"]


def test_a_generator_cannot_catch_its_crash():
    class Service:
        def __call__(self, process):
            yield process.sleep("30s")
            for name in ("Port", "Jobs"):
                with suppress(BaseException):
                    write(name, 1)
            yield process.sleep("1d")

    assert list(map(get_values, crashes(Service()))) == [HALF, OLD, HALF, NEW, OLD, NEW]


@pytest.mark.slow
def test_every_kind_of_write_counts_from_the_first_start(program):
    code = """
winreg.CreateKey(key, 'Sub'); winreg.DeleteKey(key, 'Sub'); write('New', 1); winreg.DeleteValue(key, 'New')
winreg.CreateKey(winreg.ConnectRegistry('NODE2', winreg.HKEY_LOCAL_MACHINE), 'SOFTWARE\\\\Remote')
time.sleep(1e6)"""
    assert list(map(get_values, crashes(program(IMPORTS + code), recovery=None))) == [OLD] * 15


@pytest.mark.slow
@pytest.mark.parametrize("stop", ["Move-ClusterGroup", "Stop-ClusterGroup", "Stop-ClusterResource", "Stop-Service"])
def test_a_crash_during_a_stop_ends_the_function(program, stop):
    finished = []

    def during(sim):
        sim.do(f"{stop} Orders", on="NODE1")
        finished.append(sim)

    service = program(f"{IMPORTS}try: time.sleep(1e6)\nexcept KeyboardInterrupt: {PAIR}")
    for sim in crashes(service, during):
        assert get_values(sim) in (OLD, HALF, NEW)
        assert sim not in finished
        assert run_once(failsim.loads(sim.to_yaml())).history[1:] == sim.result().history[1:]


def test_power_returns_if_the_role_needs_the_node():
    assert get_values(*crashes(nodes=1, only=3)) == HALF


def test_a_role_that_cannot_return_is_yielded(program):
    service = program(f"{IMPORTS}assert read('Port') == 80\n{PAIR}\ntime.sleep(1e6)")
    assert [(sim.role("Orders").online, sim.result().passed) for sim in crashes(service, only=3)] == [(False, False)]
    with pytest.raises(failsim.SimulationError, match="AssertionError"):
        list(crashes(service, only=3))


@pytest.mark.slow
def test_a_finding_after_the_last_write_is_reported(program):
    def move(sim):
        sim.do("Move-ClusterGroup Orders")

    code = "if not read('Jobs'): write('Jobs', 1)\ntry: time.sleep(1e6)\nexcept KeyboardInterrupt: time.sleep(1e6)"
    service = program(IMPORTS + code)
    assert [sim.result().passed for sim in crashes(service, move, only=1)] == [False]
    assert [
        run_once(failsim.loads(sim.to_yaml())).passed or sim.result().passed for sim in crashes(service, move, only=1)
    ] == [False]
    with pytest.raises(failsim.SimulationError, match="pending timeout"):
        list(crashes(service, move))


RESTART = ["Stop-ClusterGroup Orders", "Start-ClusterGroup Orders"]
SAVES_AT_STOP = "try: time.sleep(1e6)\nexcept KeyboardInterrupt: write('Port', 1)"


@pytest.mark.slow
@pytest.mark.parametrize(
    "during",
    [
        pytest.param(lambda sim: sim.do("Move-ClusterGroup Orders"), id="move"),
        pytest.param(lambda sim: sim.do("Restart-Service Orders"), id="service"),
        pytest.param(lambda sim: sim.do(RESTART), id="list"),
        pytest.param(lambda sim: sim.script("\n".join(RESTART), on="NODE1"), id="script on the owner"),
        pytest.param(lambda sim: sim.script("\n".join(RESTART), on="NODE2"), id="script on another node"),
    ],
)
def test_a_step_that_the_crash_interrupts_does_not_fail_a_safe_service(program, during):
    for sim in crashes(program(IMPORTS + SAVES_AT_STOP), during):
        assert sim.result().reasons == ()
        assert failsim.run(failsim.loads(sim.to_yaml())).reasons == ()


@pytest.mark.slow
def test_a_command_that_begins_after_the_crash_must_succeed():
    for sim in crashes(only="registry-1:power-loss"):
        sim.do("Move-ClusterGroup Orders -Node NODE1")
        assert [note.code for note in sim.result().failing_warnings] == ["rejected"]


def test_a_lock_file_outlives_the_crash_but_not_the_run(program, tmp_path):
    lock = tmp_path / "orders.pid"
    service = program(f"{IMPORTS}open({str(lock)!r}, 'x').close()\n{PAIR}\ntime.sleep(1e6)")
    assert "FileExistsError" in str([sim.result().tracebacks for sim in crashes(service, only=1)])
    assert not lock.exists()


def test_the_limit_and_samples(monkeypatch):
    def list_points(**options):
        return [sim.crash_point for sim in crashes(**options)]

    monkeypatch.setattr("failsim.harness.crashes.MAX_POINTS", 5)
    with pytest.raises(failsim.SimulationError, match="6 crash points, and the limit is 5"):
        crashes()
    every, some = list_points(sample=99), list_points(sample=2)
    assert (len(every), len(set(some) & set(every))) == (6, 2)
    assert list_points(sample=2) == some
    assert list_points(sample=2, only=3) == [every[2]]


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"during": "1s"}, "no crash point"),
        ({"during": "soon"}, "during"),
        ({"during": None}, "during"),
        ({"within": "soon"}, "within"),
        ({"sample": 0}, "whole number"),
        ({"only": 7}, "there are 6"),
        ({"only": "registry-3:kill"}, "no crash point has the name 'registry-3:kill'"),
        ({"only": ""}, "no crash point has the name"),
        ({"application": lambda _: (1 / 0 for _ in "x")}, "even without a crash"),
    ],
)
def test_misuse(options, message):
    with pytest.raises(failsim.SimulationError, match=message):
        list(crashes(**options))


@pytest.mark.parametrize("runs", [[[1], [2]], [[1], [1, 1]], [[1], [1], []], [[1], [1], [2]]])
def test_writes_must_repeat(runs):
    starts = count()

    def service(process):
        for number in runs[next(starts)]:
            write("Port", number)
        yield process.sleep("1d")

    def reset():
        nonlocal starts
        starts = count()
        return {"Orders": service}

    with pytest.raises(failsim.SimulationError, match="do not repeat"):
        list(crashes(service))
    assert len(list(failsim.crashes(make_cluster(), applications=reset, during="1s", recovery=None))) == 3


def test_break_ends_the_program_and_names_the_point(program, capsys):
    before = set(threading.enumerate())
    for _ in crashes(program(f"{IMPORTS}{PAIR}\ntime.sleep(1e6)")):
        break
    assert set(threading.enumerate()) <= before
    assert "Crash point 1 of 6: the process on NODE1 is killed." in capsys.readouterr().err


@pytest.mark.slow
def test_plain_python_names_the_point_even_if_a_variable_holds_the_iterator(program):
    service = program(f"{IMPORTS}{PAIR}\ntime.sleep(1e6)")
    code = f"""import failsim
applications = dict(Orders=failsim.Program({str(service.target)!r}))
points = failsim.crashes({make_cluster()}, applications=applications, during='1s')
for sim in points: assert sim.node('NODE1').running"""
    error = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, timeout=60, check=False).stderr
    assert "settings.py line 8 (called from " in error
    assert error.endswith("pass only='registry-1:power-loss' to failsim.crashes().\n")


@pytest.mark.long
def test_points_equal_hand_written_crashes(program):
    script = program(crash_points.SCRIPT).target
    assert crash_points.with_crashes(script, 2) == crash_points.by_hand(script, 2)


@pytest.mark.slow
def test_a_loop_keeps_no_earlier_point(program):
    sessions = weakref.WeakSet()
    points = crashes(program(f"{IMPORTS}{PAIR}\ntime.sleep(1e6)"))
    sessions.update(next(points)._session for _ in range(5))
    gc.collect()
    gc.collect()  # the first only runs finalizers
    assert len(sessions) == 1
    points.close()


def test_ctrl_c_at_the_crash_point_stops_the_test():
    def interrupted(process):
        yield process.sleep("30s")
        try:
            write("Port", 1)
        except BaseException:  # the crash point
            raise KeyboardInterrupt from None
        yield process.sleep("1d")

    points = crashes(interrupted, only=1)
    with pytest.raises(KeyboardInterrupt):
        next(points)
