"""Law: whatever an ended process leaves behind, the user's files stay as they were restored."""

import dbm.dumb
import gc
import shelve
import sqlite3
import subprocess
import sys
from contextlib import closing
from pathlib import Path

import pytest

import failsim
from failsim.harness.programs.finalizers import collect_remains
from failsim.harness.programs.termination import Killed
from failsim.harness.storage.real_files import unobserved

CLUSTER = {"cluster": {"release": 2022, "nodes": ["N1", "N2"], "groups": {"App": {"resources": {"App": {}}}}}}
LIBRARY = """
import atexit, contextlib, functools, os, weakref
def spoil(path):
    with open(path, "w") as file: file.write("spoiled")
class Saver:
    def __init__(self, path): self.path = path
    def __del__(self): spoil(self.path)
class Slotted:
    __slots__ = ("path",)
    __init__, __del__ = Saver.__init__, Saver.__del__
class Appender:
    def __init__(self, path): self.descriptor = os.open(path, os.O_WRONLY)
    def __del__(self):
        try: os.write(self.descriptor, b"spoiled")
        finally: os.close(self.descriptor)
def saving(path):
    try: yield
    finally: spoil(path)
def buffer(path):
    file = open(path, "a")
    file.write("spoiled")
    return file
def save_at_exit(path): atexit.register(spoil, path)
def save_at_end(item, path): references.append(weakref.ref(item, functools.partial(_save, path)))
def _save(path, reference): spoil(path)
kept, references = [], []
"""
START = """
import dbm.dumb, functools, io, os, shelve, sqlite3, tempfile, threading, time, weakref, saving_library as library
text = folder + "/text"
def connect(mode):
    global item, rows
    item = sqlite3.connect(folder + "/orders.db")
    item.executescript(f"pragma journal_mode = {mode}; pragma cache_size = 1; insert into orders values (2)")
    item.execute("insert into orders values (zeroblob(100000))")
    rows = item.execute("select * from orders")
"""
LEFT_BEHIND = {
    "shelf": "item = shelve.Shelf(dbm.dumb.open(folder + '/shelf'))\nitem['jobs'] = 'x' * 600",
    "library's class": "item = library.Saver(text)",
    "slots": "item = library.Slotted(text)",
    "descriptor": "item = library.Appender(text)",
    "garbage": "item = library.Saver(text)\nitem.cycle = item\nitem = None",
    "own class": "class Own:\n def __del__(self): library.spoil(text)\nitem = Own()",
    "own generator": "def own():\n try: yield\n finally: library.spoil(text)\nitem = own()\nnext(item)",
    "library's generator": "item = library.saving(text)\nnext(item)",
    "finalize": "item = set()\nweakref.finalize(item, os.remove, text)",
    "library's callback": "item = set()\ntime.sleep(0.1)\nlibrary.save_at_end(item, text)",
    "own callback": "item = set()\nlibrary.references.append(weakref.ref(item, lambda _: library.spoil(text)))",
    "library's buffer": "item = library.buffer(text)",
    "raw buffer": "item = io.BufferedWriter(io.FileIO('local', 'a'))\nitem.write(b'spoiled')",
    "exit function": "item = library.save_at_exit(text)",
    "log": "connect('wal')",
    "log of an ended thread": "thread = threading.Thread(target=connect, args=['wal'])\nthread.start()\nthread.join()",
    "journal": "connect('delete')",
}


@pytest.fixture(autouse=True)
def library(tmp_path, monkeypatch):
    """A library that was imported before any program, and a folder with the user's files."""
    monkeypatch.chdir(tmp_path)
    Path("site-packages").mkdir()
    Path("site-packages/saving_library.py").write_text(LIBRARY, encoding="utf-8")
    monkeypatch.syspath_prepend(tmp_path / "site-packages")
    monkeypatch.setattr(Killed, "spared", (*Killed.spared, str(tmp_path / "site-packages")))
    Path("data").mkdir()
    Path("data/text").write_text("original", encoding="utf-8")
    with shelve.Shelf(dbm.dumb.open("data/shelf")) as shelf:
        shelf["jobs"] = 1
    with closing(sqlite3.connect("data/orders.db")) as database:
        database.executescript("create table orders (number); insert into orders values (1)")
    yield __import__("saving_library")
    del sys.modules["saving_library"]


@unobserved()
def read_files(folder="."):
    paths = (path for path in Path(folder).rglob("*") if path.is_file() and path.suffix not in (".py", ".pyc"))
    return {path: path.read_bytes() for path in paths}


def start(program, text, folder="data"):
    service = program(f"folder = {folder!r}\n{START}{text}\nlibrary.kept.append(item)\ndel item\ntime.sleep(999)")
    shared = folder if folder == "data" else failsim.SharedFolder(folder, files="data")
    sim = failsim.Simulation(CLUSTER, applications={"App": service}, shared=[shared])
    sim.advance("1s")
    assert sim.result().passed
    return sim


def finalize_everything(library):
    library.kept.clear()
    collect_remains(is_urgent=True)


@pytest.mark.filterwarnings("error::pytest.PytestUnraisableExceptionWarning")
@pytest.mark.parametrize("name", LEFT_BEHIND)
def test_files_stay_as_a_process_has_left_them(program, library, name):
    (sim := start(program, LEFT_BEHIND[name])).close()
    before = read_files(), read_files(sim.path("data"))
    finalize_everything(library)
    assert (read_files(), read_files(sim.path("data"))) == before


def test_the_garbage_of_a_paused_process_is_not_finalized_by_the_test(program):
    with closing(start(program, LEFT_BEHIND["garbage"])) as sim:
        gc.collect()
        assert sim.path("data/text").read_text(encoding="utf-8") == "original"


def test_the_tests_own_finalizers_keep_their_effects(program, library):
    with closing(start(program, LEFT_BEHIND["shelf"] + "\ntime.sleep(2)")) as sim:
        saver = library.Saver("own")
        saver.cycle = saver
        sim.advance("5s")
    del saver
    finalize_everything(library)
    assert Path("own").read_text(encoding="utf-8") == "spoiled"


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("items = [library.Saver(text)]", "spoiled"),
        ("def main():\n item = library.Saver(text)\n raise SystemExit\nmain()", "spoiled"),
        ("item = set()\nweakref.finalize(item, library.spoil, text)", "spoiled"),
        ("class Settings:\n item = library.Saver(text)", "spoiled"),
        ("class Settings:\n class Cache:\n  item = library.Saver(text)", "spoiled"),
        ("def make(item): return lambda: item\nget = make(library.Saver(text))", "spoiled"),
        ("def get(item=library.Saver(text)): pass", "spoiled"),
        ("def main():\n item = library.Saver(text)\n item.cycle = item\nmain()", "spoiled"),
        ("item = library.saving(text)\nnext(item)", "spoiled"),
        ("library.kept.append(library.saving(text))\nnext(library.kept[0])", "original"),
        ("library.kept.append(library.Saver(text))", "original"),  # the library may still need it
        ("item = library.pool = library.Saver(text)", "original"),
        ("item = library.Saver(text)\nos._exit(0)", "original"),
    ],
)
def test_a_normal_exit_runs_finalizers(program, text, expected):
    with closing(failsim.Simulation(CLUSTER, shared=["data"])) as sim:
        assert sim.run(program(f"folder = 'data'\n{START}{text}"), on="N1").status == 0
        assert sim.path("data/text").read_text(encoding="utf-8") == expected


def test_a_normal_exit_saves_a_shelf_before_its_database_is_closed(program):
    text = "item = shelve.Shelf(dbm.dumb.open('data/shelf'), writeback=True)\nitem['new'] = []\nitem['new'].append(1)"
    with closing(failsim.Simulation(CLUSTER, shared=["data"])) as sim:
        sim.run(program(f"folder = 'data'\n{START}{text}"), on="N1")
        with shelve.Shelf(dbm.dumb.open(sim.path("data/shelf"), "r")) as shelf:
            assert shelf["new"] == [1]


@pytest.mark.slow
@pytest.mark.parametrize("folder", ["data", r"S:\App"])
def test_nothing_changes_or_is_printed_when_python_exits(program, tmp_path, folder):
    before = read_files()
    cases = (text for name, text in LEFT_BEHIND.items() if name not in ("log", "journal"))
    program(f"folder = {folder!r}\n{START}" + "".join(f"{text}\nlibrary.kept.append(item)\n" for text in cases))
    with Path("main.py").open("a", encoding="utf-8") as script:
        script.write("time.sleep(999)")
    code = f"""import sys
sys.path.append({str(tmp_path / "site-packages")!r})
import dbm.dumb, pathlib, shelve, saving_library, failsim
from failsim.harness.programs.termination import Killed
Killed.spared += (sys.path[-1],)
# Python copies a folder with CopyFile2, which Wine 8 lacks.
files = dict((file.name, file.read_bytes()) for file in pathlib.Path("data").iterdir())
shared = [failsim.SharedFolder({folder!r}, files={None if folder == "data" else "files"})]
sim = failsim.Simulation({CLUSTER}, applications=dict(App=failsim.Program("main.py")), shared=shared)
sim.advance("1s")
assert sim.result().passed"""
    done = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, timeout=60, check=False)
    assert (done.returncode, done.stderr) == (0, "")
    if sys.platform == "win32":  # the library still had it open
        Path("local").unlink()
    assert read_files() == before


def test_a_crash_inside_the_creation_of_an_event_loop(program):
    text = (
        "import asyncio, logging\nlogging.basicConfig(filename='data/log', level=10)\nasyncio.run(asyncio.sleep(999))"
    )
    before, applications = read_files(), {"App": program(text)}
    for sim in failsim.crashes(CLUSTER, applications=applications, shared=["data"], during="1s"):
        assert sim.role("App").online
    assert read_files() == before
