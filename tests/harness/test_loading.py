"""Targets, imports and the state that each process of a program has for itself."""

import asyncio
import importlib
import logging
import os
import signal
import subprocess
import sys
import warnings
from contextlib import suppress
from types import ModuleType
from unittest.mock import Mock

import pytest

import failsim

KEY = r"HKLM\SOFTWARE\Contoso\Orders"
GROUPS = {"Orders": {"resources": {"Orders": {"checkpoints": [KEY[5:]]}}}}
CLUSTER = {"cluster": {"release": 2022, "nodes": ["NODE1", "NODE2"], "groups": GROUPS}, "registry": {"all": {KEY: {}}}}
WORKER = """
from __future__ import annotations
import asyncio, dataclasses, pickle, sys, time
@dataclasses.dataclass
class Job:
    number: int
def main():
    for _ in range(int(sys.argv[1])):
        time.sleep(1)
        from . import counter
        counter.jobs += 1
    print(pickle.loads(pickle.dumps(Job(counter.jobs))))
async def serve():
    await asyncio.sleep(1)
    main()
if __name__ == '__main__':
    main()
"""
SERVICE = """
import time, win32serviceutil
class Orders(win32serviceutil.ServiceFramework):
    _svc_name_ = "Orders"
    def SvcDoRun(self):
        print("serving")
        time.sleep(100)
"""


def run(program, application=None):
    return failsim.Simulation(CLUSTER, applications={"Orders": application} if application else {}).run(
        program, on="NODE1"
    )


@pytest.fixture
def counter(tmp_path, monkeypatch):
    """The test's own copy of a module in the package `shop`."""
    (tmp_path / "shop").mkdir()
    files = {"__init__": "", "__main__": WORKER, "worker": WORKER, "counter": "jobs = 0", "service": SERVICE}
    for name, text in files.items():
        (tmp_path / "shop" / f"{name}.py").write_text(text, encoding="utf-8")
    monkeypatch.syspath_prepend(tmp_path)
    yield importlib.import_module("shop.counter")
    del sys.modules["shop"], sys.modules["shop.counter"]


@pytest.mark.parametrize("target", ["shop", "shop.worker", "shop.worker:main", "shop.worker:serve"])
def test_interleaved_processes_and_the_test_have_their_own_modules(target, counter):
    counter.jobs = 50
    assert run(failsim.Program(target, [3]), failsim.Program(target, [99])).output == "Job(number=3)\n"
    assert (sys.modules["shop.counter"], counter.jobs) == (counter, 50)
    assert "shop.worker" not in sys.modules


def test_a_service_class_gets_the_simulated_pywin32(counter, monkeypatch, capsys):
    monkeypatch.setitem(sys.modules, "win32serviceutil", real := ModuleType("win32serviceutil"))
    failsim.Simulation(CLUSTER, applications={"Orders": failsim.Program("shop.service:Orders")}).advance("1s")
    assert (capsys.readouterr().out, sys.modules["win32serviceutil"]) == ("serving\n", real)


@pytest.mark.filterwarnings("ignore:.*event_loop_policy:DeprecationWarning")
def test_only_the_users_code_sees_windows(program):
    text = """
    import asyncio, os, pathlib, platform, sys, tempfile, win32com.client
    from os import name
    asyncio.set_event_loop_policy(asyncio.WindowsSelectorEventLoopPolicy())
    asyncio.run(asyncio.sleep(1))
    assert pathlib.Path(tempfile.gettempdir()).is_dir()
    print(sys.platform, name, platform.system(), platform.uname().version, sys.getwindowsversion().build)
    print(os.environ["ComputerName"], os.getenv("OS"), os.environ["MODE"])
    """
    output = run(program(text, environment={"Mode": "test"})).output
    assert output == "win32 nt Windows 10.0.20348 20348\nNODE1 Windows_NT test\n"


def test_no_state_is_left_for_the_test_or_the_next_start(program):
    def get_state():
        return os.getcwd(), dict(os.environ), sys.path[:], logging.root.handlers[:], signal.getsignal(signal.SIGINT)

    tool = program("""
    import logging.config, os, signal, sys, time
    logging.config.dictConfig({"version": 1})
    logging.basicConfig(level="INFO", format="root %(message)s")
    logging.getLogger("shop").addHandler(logging.StreamHandler())
    os.environ["JOBS"] = os.getenv("JOBS", "") + "x"
    os.chdir(sys.path.pop(0))
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    time.sleep(1)
    logging.getLogger("shop").info("%s %s", os.environ["JOBS"], os.path.exists("settings.py"))
    """)
    before = get_state()
    assert run(tool).output == run(tool).output == "x True\nroot x True\n"
    assert get_state() == before


def test_the_environment_of_a_program_is_not_that_of_the_real_process(program):
    text = "import os\nos.reload_environ(); print(os.getenv('COMPUTERNAME')); os.environ.clear()"
    assert run(program(text)).output.strip() == "NODE1"
    child = [sys.executable, "-c", "import os; print(os.getenv('PATH'))"]
    assert subprocess.check_output(child, text=True, timeout=60).strip() == os.environ["PATH"]


def test_stand_ins_replace_modules_and_attributes(program, counter):
    text = """
    import ctypes, os, sys, time, win32api, shop.counter, settings, absent_db
    from absent.parts import size
    time.sleep(1)
    print(size, win32api.GetUserName(), os.cpu_count(), shop.counter.jobs, settings.jobs, sys.platform, absent_db.port)
    print(ctypes.windll.kernel32.GetTickCount())
    """
    stand_ins = {
        "absent": Mock(parts=Mock(size=1)),
        "win32api.GetUserName": lambda: 2,
        "os.cpu_count": lambda: -3,
        "shop.counter": Mock(jobs=4),
        "settings.jobs": 5,
        "sys.platform": "other",
        "absent_db": Mock(),
        "absent_db.port": 6,
        "ctypes.windll.kernel32.GetTickCount": lambda: 7,
    }
    assert run(program(text, stand_ins=stand_ins)).output == "1 2 -3 4 5 other 6\n7\n"
    assert os.cpu_count() > 0
    assert "absent" not in sys.modules


@pytest.mark.parametrize(
    ("target", "stand_ins", "message"),
    [
        (
            "main.py",
            {},
            "main.py:1: No module named 'absent'; install it, add it to sys.path, or pass stand_ins={'absent'",
        ),
        ("main.py", {"main.send": print}, "is in the main module"),
        ("absent.py", {}, "is not a file"),
        ("absent", {}, "No module named absent"),
        ("settings:start", {}, "settings has no function or class 'start'"),
    ],
)
def test_an_obstacle_is_named_and_prevents_a_pass(target, stand_ins, message, program, monkeypatch):
    monkeypatch.chdir(program("import absent").target.parent)
    sim = failsim.Simulation(CLUSTER)
    with suppress(failsim.SimulationError):
        sim.run(failsim.Program(target, stand_ins=stand_ins), on="NODE1")
    assert sim.result().passed is False
    assert message in "".join(sim.result().reasons)


@pytest.mark.parametrize(("is_crash", "output"), [(False, "signal\nexit\n"), (True, "")])
def test_handlers_run_only_at_a_graceful_stop(is_crash, output, program, capsys):
    service = program("""
    import atexit, signal, threading
    stop = threading.Event()
    atexit.register(print, "exit")
    for number in (signal.SIGINT, signal.SIGBREAK):
        signal.signal(number, lambda *_: (print("signal"), stop.set()))
    stop.wait()
    """)
    sim = failsim.Simulation(CLUSTER, applications={"Orders": service})
    sim.advance("1s")
    sim.fault("crash", node="NODE1") if is_crash else sim.do("Move-ClusterGroup Orders")
    assert capsys.readouterr().out == output


@pytest.mark.parametrize("call", ["os._exit(15)", "os.kill(os.getpid(), 15)"])
def test_an_immediate_exit_skips_all_cleanup(call, program):
    result = run(program(f"import atexit, os\natexit.register(print)\ntry: {call}\nfinally: print()"))
    assert (result.status, result.output) == (15, "")


def test_output_through_a_new_wrapper_is_flushed_at_the_end(program):
    text = """
    import faulthandler, io, os, sys
    faulthandler.enable()
    sys.stdout = io.TextIOWrapper(sys.stdout.buffer, "utf-8")
    print(os.path.expandvars("%ComputerName%"), end="")
    """
    assert run(program(text)).output == "NODE1"


def test_a_library_in_a_target_folder_is_shared_but_its_neighbor_is_not(program, tmp_path, monkeypatch):
    folder = tmp_path / "libraries"
    (folder / "vendored-1.dist-info").mkdir(parents=True)
    (folder / "vendored-1.dist-info" / "RECORD").write_text("vendored.py,,\n")
    for name in ("vendored", "neighbor"):
        (folder / f"{name}.py").write_text("print(__name__)")
    monkeypatch.syspath_prepend(folder)
    sim = failsim.Simulation(CLUSTER)
    outputs = [sim.run(program("import vendored, neighbor"), on="NODE1").output.split() for _ in range(2)]
    assert outputs == [["vendored", "neighbor"], ["neighbor"]]


def test_the_number_of_a_handle_is_refused(program):
    tool = program("import win32event\nint(win32event.CreateEvent(None, 0, 0, None))")
    with pytest.raises(failsim.SimulationError, match="handle is not simulated"):
        failsim.Simulation(CLUSTER).run(tool, on="NODE1")


def test_a_program_has_its_own_warning_filters(program):
    before = warnings.filters[:]
    assert run(program("import warnings; warnings.filterwarnings('ignore', 'old'); warnings.warn('old')")).status == 0
    assert warnings.filters == before


def test_a_module_keeps_its_own_attribute_named_like_one_of_sys(program, tmp_path):
    (tmp_path / "vendor").mkdir()
    (tmp_path / "vendor/__init__.py").write_text("winver = 7", encoding="utf-8")
    (tmp_path / "vendor/platform.py").write_text("", encoding="utf-8")
    real = sys.platform
    result = run(program("import sys, vendor.platform\nprint(sys.platform, vendor.platform.__name__, vendor.winver)"))
    assert (result.output.strip(), sys.platform) == ("win32 vendor.platform 7", real)


def test_a_program_sees_the_separator_of_windows_lists(program):
    assert run(program("import os\nprint(os.pathsep.join('ab'))")).output.strip() == "a;b"


@pytest.mark.filterwarnings("ignore:.*event_loop_policy:DeprecationWarning")
def test_an_event_loop_policy_stays_in_its_program(program):
    text = """
    import asyncio
    class Own(asyncio.WindowsSelectorEventLoopPolicy): pass
    asyncio.set_event_loop_policy(Own())
    print(asyncio.run(asyncio.sleep(1, "woke")))
    """
    usual = asyncio.get_event_loop_policy()
    assert run(program(text)).output.strip() == "woke"
    assert asyncio.get_event_loop_policy() is usual


def test_a_misspelled_stand_in_is_refused_before_the_program_runs(program, tmp_path):
    (victim := tmp_path / "victim").touch()
    with pytest.raises(failsim.SimulationError, match=r"did you mean 'os\.remove'"):
        run(program(f"import os\nos.remove({str(victim)!r})", stand_ins={"os.remvoe": Mock()}))
    assert victim.exists()
    assert run(program("import os\nprint(os.listdrives())", stand_ins={"os.listdrives": list})).output.strip() == "[]"


def test_an_error_in_a_library_says_that_its_state_is_shared(program):
    sim = failsim.Simulation(CLUSTER)
    sim.run(program("import yaml\nyaml.safe_load('[')"), on="NODE1")
    assert "failsim shares yaml between starts" in str(sim.result().failures)
