"""Objects that could outlive a process: files, locks, jobs in libraries, and stand-ins."""

import gc
import importlib
import io
import os
import sys
import textwrap
from unittest.mock import Mock

import pytest
from hypothesis import Phase, example, given, settings
from hypothesis import strategies as st
from hypothesis.stateful import run_state_machine_as_test

import failsim
from failsim.harness.programs.created_files import release_files, remove_created_files
from failsim.strategies import ClusterMachine
from tests.support.builder import nodes

CLUSTER = nodes("N1", "N2", release=2022).checkpoint("Orders", "Orders", r"SOFTWARE\Contoso\Orders")
START = "import os, shutil, sys, time\nfrom pathlib import Path\nfile = Path('a')\n"
APPEND = "with open('a', 'a') as log: log.write('22')\n"
LOCK = "import msvcrt; msvcrt.locking(fd, 2, 1)" if os.name == "nt" else "import fcntl; fcntl.flock(fd, 6)"


@pytest.fixture(autouse=True)
def _in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    gc.disable()
    yield
    gc.enable()


@pytest.fixture
def run(program):
    def run(text, sim=None, on="N1", **options):
        if "sqlite3" in text:
            text = f"import sqlite3\n{text}"
        result = (sim or failsim.Simulation(CLUSTER)).run(program(START + text, **options), on=on)
        return result.output.strip()

    return run


@pytest.fixture
def install(tmp_path, monkeypatch):
    """Install the module `library`."""
    folder = tmp_path / "site-packages"
    (folder / "library-1.dist-info").mkdir(parents=True)
    (folder / "library-1.dist-info" / "RECORD").write_text("library.py,,\n")
    monkeypatch.syspath_prepend(folder)
    yield (folder / "library.py").write_text
    sys.modules.pop("library", None)


def list_codes(sim):
    return [note.code for note in sim.result().all_warnings]


@pytest.mark.parametrize(
    ("first", "second", "is_reported"),
    [
        ("file.write_text('1')", "file.read_text()", True),
        ("Path('b').write_text('1'); os.replace('b', 'a')", "open('a', 'r+').close()", True),
        ("file.touch()", "os.path.exists('a')", True),
        ("file.touch()", "file.is_file()", True),
        ("sqlite3.connect('a').execute('create table t(x)')", "sqlite3.connect('file:a', uri=True)", True),
        ("file.write_text('1')", "file.write_text('1'); file.read_text()", False),
        ("log = open('a', 'a'); log.write('1')", "file.exists(); open('a', 'a+').close()", False),
        ("file.mkdir()", "file.exists()", False),
        ("file.write_text('1')", APPEND + "file.read_text()", True),
        ("file.write_text('1')", "file.rename('b').read_text()", True),
        ("file.write_text('1')", "file.unlink()\n" + APPEND + "file.read_text()", False),
        ("file.write_text('1')", "Path('b').write_text('22'); Path('b').replace('a').read_text()", False),
        (APPEND, "file.rename('b').exists()\n" + APPEND + "file.read_text()", False),
    ],
)
def test_reading_another_nodes_file(first, second, is_reported, run):
    sim = failsim.Simulation(CLUSTER)
    assert run(first, sim) == run(second, sim, "N2") == ""
    assert list_codes(sim) == ["unshared-file"] * is_reported


@pytest.mark.parametrize(
    ("first", "second", "is_reported"),
    [
        (APPEND, APPEND + "file.read_text()", True),
        ("file.touch()", "file.exists()", True),
        (APPEND, "file.exists()\n" + APPEND, False),
        (APPEND, "file.write_text('333'); file.read_text()", False),
    ],
)
def test_reading_an_earlier_simulations_file(first, second, is_reported, run):
    run(first, earlier := failsim.Simulation(CLUSTER))
    earlier.close()
    assert run(second, sim := failsim.Simulation(CLUSTER)) == ""
    assert list_codes(sim) == ["leaked-state"] * is_reported


@pytest.mark.parametrize(("node", "shared"), [("N1", []), ("N2", ["."])])
def test_reading_an_own_or_shared_file(node, shared, run):
    sim = failsim.Simulation(CLUSTER, shared=shared)
    run("kept = open('a', 'w'); kept.write('1')", sim)
    assert (run("print(file.read_text())", sim, node), list_codes(sim)) == ("1", [])


def test_each_example_of_a_machine_starts_without_leftover_files(program, tmp_path):
    found = []

    class Machine(ClusterMachine):
        cluster, editable = CLUSTER, ()

        def __init__(self):
            super().__init__()
            found.append((tmp_path / "a").exists())

        def teardown(self):
            super().teardown()
            self.sim.run(program("open('a', 'w').close()", name="tool.py"), on=self.sim.role("Orders").owner)

        crash = partition = None

    options = settings(max_examples=3, stateful_step_count=1, deadline=None, derandomize=True)
    run_state_machine_as_test(Machine, settings=options)
    assert len(found) > 1
    assert not any(found)
    assert (tmp_path / "a").exists()


@pytest.mark.slow
@settings(phases=[Phase.explicit], deadline=None)
@example(1)
@given(st.integers())
def test_a_machine_can_be_driven_by_hand_in_an_explicit_example(seconds):
    machine = type("Machine", (ClusterMachine,), {"cluster": CLUSTER, "editable": []})()
    machine.teardown()
    machine.wait(seconds)
    assert machine.sim.now == 10**6


def test_a_folder_that_the_test_moves_into_place_is_kept(run, tmp_path):
    (tmp_path / "backup").mkdir()
    (tmp_path / "backup" / "b").write_text("1")
    run("file.mkdir(); Path('a/b').touch()", sim := failsim.Simulation(CLUSTER))
    os.rename("a", "old")
    os.rename("backup", "a")
    release_files(sim._session)
    remove_created_files()
    assert (tmp_path / "a" / "b").read_text() == "1"


def test_created_files_are_removed_unless_the_test_has_changed_them(run, tmp_path):
    run("os.mkdir('b'); Path('b/c').touch(); Path('d').touch()", sim := failsim.Simulation(CLUSTER))
    (tmp_path / "d").write_text("the test's")
    sim.close()
    release_files(sim._session)
    remove_created_files()
    assert [each.name for each in tmp_path.glob("?")] == ["d"]


@pytest.mark.parametrize(
    "take",
    [
        "kept = sqlite3.connect('a', timeout=0); kept.execute('begin exclusive')",
        "db = sqlite3.connect('a', timeout=0); db.execute('begin exclusive'); kept = db.execute('values (1), (2)')",
        f"kept = open('a', 'a'); fd = kept.fileno(); {LOCK}",
        f"fd = os.open('a', os.O_CREAT | os.O_RDWR); {LOCK}",
        "import library; assert library.lock.acquire(timeout=1)",
        "import library; library.lock_file()",
    ],
)
def test_locks_end_with_their_process(take, run, install):
    install(
        textwrap.dedent(f"""
        import os, threading
        lock = threading.Lock()
        def lock_file(): fd = os.open('a', os.O_CREAT | os.O_RDWR); {LOCK}
        """)
    )
    text = f"def cycle(): pass\n{take}\nprint('locked'); os._exit(0)"
    assert run(text) == run(text) == "locked"


def test_a_crash_loses_buffered_text(run, tmp_path):
    run("kept = open('a', 'w'); kept.write('1'); kept.flush(); kept.write('2'); os._exit(0)")
    assert (tmp_path / "a").read_text() == "1"


@pytest.mark.parametrize(("private", "output", "codes"), [([], "xx", ["leaked-state"]), (["library"], "x", [])])
def test_jobs_in_a_library(private, output, codes, run, install):
    install("jobs = []\ndef run():\n    for job in jobs: job()")
    text, sim = (
        "import library; library.jobs.append(lambda: print(end='x')); library.run()",
        failsim.Simulation(CLUSTER),
    )
    run(text, sim, private=private)
    assert (run(text, sim, "N2", private=private), list_codes(sim)) == (output, codes)


def test_the_handle_of_a_dead_job_names_the_library(run, install):
    install("jobs = []\ndef run(): jobs[0]()")
    run("import library, settings; library.jobs.append(lambda: settings.write('Jobs', 1))")
    with pytest.raises(failsim.SimulationError, match=r"private=\['library'\]"):
        run("import library; library.run()")


@pytest.mark.parametrize("name", ["statistics", "statistics.mean"])
def test_a_library_has_only_the_current_stand_in(name, run, install):
    install("from statistics import mean as of")
    for number in "12":
        stand_in = Mock(return_value=number, mean=Mock(return_value=number))
        assert run("import library; time.sleep(1); print(library.of([3]))", stand_ins={name: stand_in}) == number
    assert importlib.import_module("library").of([3]) == 3


def test_stand_ins_apply_during_imports_in_any_order(run, tmp_path):
    (tmp_path / "prices.py").write_text("tax = 1\ndef fetch(): return 1\nfirst = fetch()")
    (tmp_path / "store.py").write_text("from prices import *\nname = ''")
    stand_ins = {"store.name": "x", "prices.fetch": lambda: 7, "prices.tax": 8}
    assert run("from store import *; print(name, first, fetch(), tax)", stand_ins=stand_ins) == "x 7 7 8"


def test_the_umask_and_recursion_limit_stay_in_the_process(run):
    text = "print(os.umask(0o200), sys.getrecursionlimit()); sys.setrecursionlimit(4321); time.sleep(1)\n"
    assert run(text * 2) == f"{run(text)}\n128 4321"


def test_a_breakpoint_uses_the_tests_console(run, monkeypatch, capsys):
    monkeypatch.setattr(sys, "stdin", io.StringIO("p 6 * 7\ncontinue\n"))
    assert run("breakpoint()\nprint('done')") == "done"
    assert "42" in capsys.readouterr().out


def test_a_missing_dll_names_the_remedy(run):
    assert "stand_ins={'ctypes.cdll'" in run("import ctypes; ctypes.cdll.absent")
