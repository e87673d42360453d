"""A program cannot damage the user's files, however the test ends."""

import json
import os
import shutil
import signal
import sqlite3
import subprocess
import sys
import tempfile
from contextlib import closing
from pathlib import Path

import pytest

import failsim
from failsim.harness.programs.created_files import release_files, remove_created_files
from failsim.harness.storage.real_files import unobserved

CLUSTER = {"cluster": {"release": 2022, "nodes": ["N1", "N2"], "groups": {"App": {"resources": {"App": {}}}}}}
HEAD = """
import dbm.dumb, io, logging, mmap, os, shelve, shutil, sqlite3, sys, tarfile, tempfile, time, zipfile
from pathlib import Path
top = Path(sys.argv[1])
a, b, db, sub, empty, new = (top / name for name in ("a", "b", "db", "sub", "empty", "new"))
"""
CHANGES = {
    **{f"open {mode}": f"with open(a, {mode!r}) as f: f.write('x')" for mode in ("w", "a", "r+", "w+", "a+")},
    "open bytes": "with open(os.fsencode(a), 'wb', 0) as f: f.write(b'x')",
    "open relative": "os.chdir(sub); Path('../a').write_text('x')",
    "opener": "with open(a, 'w', opener=os.open) as f: f.write('x')",
    "os.open": "fd = os.open(a, os.O_WRONLY); os.write(fd, b'x'); os.close(fd)",
    "os.open truncates": "os.close(os.open(a, os.O_RDWR | os.O_TRUNC))",
    "os.truncate": "os.truncate(a, 1)",
    "os.remove": "os.remove(a)",
    "os.rmdir": "os.rmdir(empty)",
    "os.removedirs": "os.removedirs(empty)",
    "os.rename": "os.rename(a, new)",
    "os.rename a folder": "os.rename(sub, new)",
    "os.renames": "os.renames(sub / 'c', new / 'c')",
    "os.replace": "os.replace(a, b)",
    "os.replace over": "new.write_text('x'); os.replace(new, a)",
    "os.chmod": "os.chmod(a, 0o444)",
    "os.utime": "os.utime(a, (1e9, 1e9))",
    "os.link": "os.link(a, new); new.write_text('x')",
    "shutil.copy": "shutil.copy(b, a)",
    "shutil.copy2": "shutil.copy2(b, a)",
    "shutil.copytree": "new.mkdir(); (new / 'c').write_text('x'); shutil.copytree(new, sub, dirs_exist_ok=True)",
    "shutil.move": "shutil.move(a, sub)",
    "shutil.rmtree": "shutil.rmtree(sub)",
    "shutil.rmtree ignoring errors": "shutil.rmtree(top, ignore_errors=True)",
    "Path.write_bytes": "a.write_bytes(b'x')",
    "Path.touch": "a.touch()",
    "Path.unlink": "a.unlink(missing_ok=True)",
    "Path.copy": "b.copy(a)",
    "Path.move": "b.move(a)",
    "mmap": "with open(a, 'r+b') as f, mmap.mmap(f.fileno(), 0) as view: view[:1] = b'x'",
    "logging": "handler = logging.FileHandler(a); handler.emit(logging.makeLogRecord({})); handler.close()",
    "zipfile": "zipfile.ZipFile(a, 'w').close()",
    "tarfile": "tarfile.open(a, 'w').close()",
    "shelf": "with shelve.Shelf(dbm.dumb.open(top / 'shelf')) as shelf: shelf['x'] = 1",
    "sqlite3 commit": "c = sqlite3.connect(db); c.execute('delete from t'); c.commit()",
    "sqlite3 script": "sqlite3.connect(db).executescript('drop table t')",
    "sqlite3 uri": "sqlite3.connect(f'{db.as_uri()}?mode=rw', uri=True).cursor().execute('drop table t')",
    "sqlite3 log": "c = sqlite3.connect(db); c.execute('pragma journal_mode = wal'); c.execute('drop table t')",
    "sqlite3 backup": "sqlite3.connect(':memory:').backup(sqlite3.connect(db))",
    "sqlite3 blob": "c = sqlite3.connect(db); c.execute('begin')\nwith c, c.blobopen('t', 'x', 1) as f: f.write(b'x')",
}
UNSEEN = {  # these cannot reach a shared copy, so they are refused there too
    "FileIO": "with io.FileIO(a, 'w') as f: f.write(b'x')",
    "sqlite3 class": "sqlite3.Connection(db).execute('drop table t')",
    "sqlite3 attach": "sqlite3.connect('').execute('attach ? as other', [str(db)]).execute('drop table t')",
}
if sys.platform != "win32":
    CHANGES["link"] = "new.symlink_to(a); new.write_text('x')"
    CHANGES["the user's link"] = "(top / 'link').write_text('x')"
    CHANGES["removing a link"] = "(top / 'link').unlink()"
    CHANGES["os.fchmod"] = "with open(a) as f: os.fchmod(f.fileno(), 0o444)"
    CHANGES["os.open for reading truncates"] = "os.close(os.open(a, os.O_RDONLY | os.O_TRUNC))"
ALL = CHANGES | UNSEEN


def make_folder(top):
    (top / "sub").mkdir(parents=True)
    (top / "empty").mkdir()
    for name in ("a", "b", "sub/c", "shelf.dat", "shelf.dir"):
        (top / name).write_text("" if "shelf" in name else f"the user's {name}")
        os.utime(top / name, (1.5e9, 1.5e9))
    with closing(sqlite3.connect(top / "db")) as database:
        database.executescript("create table t (x); insert into t values (zeroblob(1))")
    if sys.platform != "win32":
        (top / "link").symlink_to(top / "a")
    return top


@unobserved()
def describe(top):
    """Everything about each path, but not the time of a folder."""
    paths = {str(path.relative_to(top)): path for path in top.rglob("*")}
    return {
        name: (path.lstat().st_mode, path.is_file() and (path.read_bytes(), path.stat().st_mtime_ns))
        for name, path in paths.items()
    }


@pytest.fixture
def top(tmp_path):
    return make_folder(tmp_path / "top")


@pytest.fixture
def run(program, top):
    def run_tool(code, sim=None, **options):
        sim = sim or failsim.Simulation(CLUSTER)
        return sim.run(program(HEAD + code, arguments=[top], **options), on="N1").output.strip()

    return run_tool


def catching(code):
    return f"try: exec({code!r})\nexcept BaseException as error: print(type(error).__name__)"


@pytest.mark.filterwarnings("ignore::pytest.PytestUnraisableExceptionWarning")  # a shelf tries again in its finalizer
@pytest.mark.parametrize("name", ALL)
def test_a_change_is_refused_and_prevents_a_pass_although_the_program_catches_it(run, top, name):
    before = describe(top)
    with closing(failsim.Simulation(CLUSTER)) as sim:
        assert run(catching(ALL[name]), sim) == "SimulationError"
        assert sim.result().passed is False
        assert f"may not change {top}" in str(sim.result().failures).replace("\\\\", "\\")
    assert describe(top).items() >= before.items()


@pytest.mark.parametrize("name", ALL)
def test_an_allowed_change_is_real(run, top, name):
    before = describe(top)
    with closing(failsim.Simulation(CLUSTER)) as sim:
        assert (run(ALL[name], sim, allow=[top, top.parent]), sim.result().passed) == ("", True)
    assert not describe(top).items() >= before.items()


@pytest.mark.parametrize("name", CHANGES)
def test_a_change_in_a_shared_folder_reaches_only_its_copy(run, top, name):
    before = describe(top)
    with closing(failsim.Simulation(CLUSTER, shared=[top])) as sim:
        copied = describe(sim.path(top))
        assert (run(CHANGES[name], sim), sim.result().passed) == ("", True)
        assert not describe(sim.path(top)).items() >= copied.items()
    assert describe(top) == before == copied


KILLED = """
import failsim, json, sys
cluster, tool, service, folders, is_shared = json.loads(sys.argv[1])
simulations = [failsim.Simulation(cluster, shared=[folder] if is_shared else []) for folder, _ in folders]
for sim, (folder, code) in zip(simulations, folders):
    sim.run(failsim.Program(tool, [folder, code]), on="N1")
folder = folders[0][0]
applications = {"App": failsim.Program(service, [folder])}
failsim.Simulation(cluster, applications=applications, shared=[folder] if is_shared else [])
"""
BUSY = """
try:
    c = sqlite3.connect(db); c.execute('pragma cache_size = 1'); c.execute('insert into t values (zeroblob(99999))')
    f = open(b, 'w')
except Exception: pass
os.write(1, b'ready\\n')
while True: pass
"""


@pytest.mark.slow
@pytest.mark.parametrize("is_shared", [False, True], ids=["local", "shared"])
@pytest.mark.parametrize("how", ["terminate", "kill"])
def test_the_users_files_survive_a_kill(program, tmp_path, how, is_shared):
    """Each change has its own folder. The kill comes inside a transaction, and while a truncated file is open."""
    folders = [(str(make_folder(tmp_path / f"top{number}")), code) for number, code in enumerate(ALL.values())]
    before = [describe(Path(folder)) for folder, _ in folders]
    tool = program(f"{HEAD}try: exec(sys.argv[2])\nexcept Exception: pass").target
    service = program(HEAD + BUSY, name="service.py").target
    (scratch := tmp_path / "scratch").mkdir()
    command = [sys.executable, "-c", KILLED, json.dumps([CLUSTER, str(tool), str(service), folders, is_shared])]

    with subprocess.Popen(command, stdout=subprocess.PIPE, env=os.environ | {"TMPDIR": str(scratch)}) as child:
        try:
            assert child.stdout.readline().strip() == b"ready"
        finally:
            getattr(child, how)()
    assert sys.platform == "win32" or child.returncode == -(signal.SIGKILL if how == "kill" else signal.SIGTERM)
    for (folder, code), earlier in zip(folders, before, strict=True):
        after = describe(Path(folder))
        assert after == earlier if is_shared else after.items() >= earlier.items(), code


@pytest.mark.parametrize(
    "code",
    [
        "print(a.read_text()[:0], os.listdir(sub)[1:] or '')",
        "assert sqlite3.connect(db).execute('select count(*) from t').fetchall() == [(1,)]",
        "with sqlite3.connect(db) as c: c.execute('create temp table u as select * from t')",
        "sub.mkdir(exist_ok=True); os.makedirs(sub / 'd' / 'e'); shutil.rmtree(sub / 'd')",
        "try: open(a, 'x')\nexcept FileExistsError: pass",
        "shutil.copy2(a, new); new.write_text('x'); new.chmod(0o600); new.rename(sub / 'new').unlink()",
        "with tempfile.TemporaryDirectory(dir=top) as d, tempfile.TemporaryFile(dir=d) as f: f.write(b'x')",
        "with tempfile.NamedTemporaryFile() as f: f.write(b'x')",
        "c = sqlite3.connect(new); c.execute('pragma journal_mode = wal'); c.execute('pragma user_version = 1')",
        "sqlite3.connect(f'file:{sub}?mode=memory', uri=True).execute('create table t (x)')",
        "with open(os.devnull, 'w') as f: f.write('x')",
    ],
)
@pytest.mark.parametrize("is_shared", [False, True])
def test_reading_and_own_files_need_no_permission(run, top, code, is_shared):
    before = describe(top)
    for _ in range(2):  # the second finds what the first has created
        with closing(failsim.Simulation(CLUSTER, shared=[top] if is_shared else [])) as sim:
            assert (run(code, sim), sim.result().failures) == ("", ())
            assert sim.result().passed or [note.code for note in sim.result().all_warnings] == ["leaked-state"]
    release_files(sim._session)
    remove_created_files()
    assert describe(top) == before


def test_allow_covers_only_what_it_names(run, top, monkeypatch):
    monkeypatch.chdir(top)
    assert run("os.chdir(sub); a.write_text('x')", allow=["a"]) == ""
    assert run("sqlite3.connect(db).executescript('pragma journal_mode = wal; drop table t')", allow=["db"]) == ""
    with pytest.raises(failsim.SimulationError, match=r"may not change .*pass allow="):
        run("(top / 'shelf.dat').unlink()", allow=[top / "shelf", top / "s"])


def test_an_allowed_folder_does_not_allow_the_program_of_its_name(run, top):
    with pytest.raises(failsim.SimulationError, match="child process 'sub' is not simulated"):
        run("import subprocess; subprocess.run(['sub'])", allow=[top / "sub"])


def test_a_file_that_the_test_has_written_is_its_own(run, top):
    run("new.write_text('x')", sim := failsim.Simulation(CLUSTER))
    (top / "new").write_text("the test's")
    with pytest.raises(failsim.SimulationError, match="may not change"):
        run("new.unlink()", sim)


@pytest.mark.parametrize(
    "code",
    [
        "a.rename(new)",
        "new.touch(); a.replace(new)",
        "new.unlink(missing_ok=True); a.rename(new)",
        pytest.param(
            "new.mkdir(); shutil.copy(a, new); shutil.rmtree(new); new.symlink_to('.'); assert (new / 'a').exists()",
            marks=pytest.mark.skipif(sys.platform == "win32", reason="a link needs a privilege"),
        ),
    ],
)
def test_removing_created_files_keeps_the_users_data_under_a_new_name(run, top, code):
    with closing(failsim.Simulation(CLUSTER)) as sim:
        assert run(code, sim, allow=[top / "a"]) == ""
    release_files(sim._session)
    remove_created_files()
    assert "the user's a" in [path.read_text() for path in (top / "a", top / "new") if path.is_file()]


def write_unseen(path):
    """As another process does."""
    with unobserved(), path.open("a") as file:
        file.write("the user's")


def insert_row(path):
    connection = sqlite3.connect(path)
    connection.executescript("insert into t values (1)")
    return connection  # its log stays while it is open


CREATES_DATABASE = "sqlite3.connect(new).executescript('pragma journal_mode = {}; create table t (x)')"


@pytest.mark.parametrize("is_closed", [False, True])
@pytest.mark.parametrize(
    ("code", "write"),
    [
        ("new.write_text('x')", write_unseen),
        ("new.unlink(missing_ok=True)", write_unseen),
        ("new.touch(); new.unlink()", write_unseen),
        (CREATES_DATABASE.format("delete"), insert_row),
        (CREATES_DATABASE.format("wal"), insert_row),
    ],
)
def test_what_others_write_to_a_created_path_is_neither_changed_nor_removed(run, top, code, write, is_closed):
    run(code, sim := failsim.Simulation(CLUSTER))
    if is_closed:
        sim.close()
    connection = write(top / "new")
    before = describe(top)
    with pytest.raises(failsim.SimulationError, match="may not change"):
        run("new.write_text('')", None if is_closed else sim)
    sim.close()
    release_files(sim._session)
    remove_created_files()
    assert describe(top) == before
    if connection:
        connection.close()


def test_a_created_database_that_the_test_reads_stays_the_programs(run, top):
    before = describe(top)
    with closing(failsim.Simulation(CLUSTER)) as sim:
        run(CREATES_DATABASE.format("wal"), sim)
        with closing(sqlite3.connect(top / "new")) as reader:
            assert reader.execute("select * from t").fetchall() == []
            run("sqlite3.connect(new).execute('select * from t')", sim)
        run("sqlite3.connect(new).executescript('drop table t')", sim)
    release_files(sim._session)
    remove_created_files()
    assert describe(top) == before


def test_a_created_file_stays_after_an_allowed_change(run, top):
    with closing(failsim.Simulation(CLUSTER)) as sim:
        run("new.write_text('x')", sim)
        run("new.write_text('y')", sim, allow=[top / "new"])
    release_files(sim._session)
    remove_created_files()
    assert (top / "new").read_text() == "y"


@pytest.mark.slow
def test_a_test_whose_program_keeps_a_log_can_be_repeated(program, tmp_path):
    tool = program("for name in 'log', 'report':\n with open(name, 'a') as file: file.write('x')").target
    code = f"""import failsim
assert failsim.Simulation({CLUSTER}).run(failsim.Program({str(tool)!r}, allow=['report']), on='N1').status == 0"""
    for _ in range(2):
        subprocess.run([sys.executable, "-c", code], cwd=tmp_path, check=True)
    assert ((tmp_path / "log").exists(), (tmp_path / "report").read_text()) == (False, "xx")


# --- the test and the copy


def test_what_the_test_changes_in_the_real_folder_reaches_the_program(run, top):
    run("b.write_text('x')", sim := failsim.Simulation(CLUSTER, shared=[top]))
    (top / "a").unlink()
    (top / "sub").rename(top / "new")
    (top / "new" / "d").write_text("input")
    code = "print(a.exists(), b.read_text(), sub.exists(), os.listdir(new), (new / 'd').read_text())"
    assert run(code, sim) == "False x False ['c', 'd'] input"


def test_a_replacement_or_removal_reaches_the_program_although_the_real_folder_looks_the_same(run, top):
    run("for path in new, sub / 'd', empty / 'e': path.touch()", sim := failsim.Simulation(CLUSTER, shared=[top]))
    for copy in shutil.copyfile, shutil.copystat:  # the same size and time; Wine 8 cannot run `copy2`
        copy(top / "b", top / "a")
    (top / "new").unlink(missing_ok=True)
    shutil.rmtree(top / "sub")
    (top / "sub").mkdir()
    tempfile.NamedTemporaryFile(dir=top / "empty").close()
    code = "print(a.read_text(), new.exists(), os.listdir(sub), os.listdir(empty))"
    assert run(code, sim) == "the user's b False [] ['e']"


@pytest.mark.slow
def test_input_reaches_the_first_program_of_a_python_process(program, top):
    tool = program("print(open('sub/c').read())").target
    code = f"""import failsim, pathlib
sim = failsim.Simulation({CLUSTER}, shared=['sub'])
pathlib.Path('sub/c').write_text('input')
assert sim.run(failsim.Program({str(tool)!r}), on='N1').output.strip() == 'input'"""
    subprocess.run([sys.executable, "-c", code], cwd=top, check=True)


@pytest.mark.parametrize(
    ("code", "read"),
    [
        ("a.write_text('x')", lambda top: (top / "a").read_text()),
        ("new.touch()", lambda top: list(top.glob("*"))),
        (CHANGES["sqlite3 script"], lambda top: sqlite3.connect(top / "db").close()),
    ],
)
def test_reading_the_original_of_a_changed_copy_gives_a_warning(run, top, code, read):
    run("b.write_text('x')", sim := failsim.Simulation(CLUSTER, shared=[top]))
    read(top)
    run(code, sim)
    with pytest.warns(UserWarning, match=r"use sim\.path\(\)") as caught:
        read(top)
    assert caught[0].filename == __file__


def test_a_path_can_lead_out_of_the_copy(run, top):
    sim = failsim.Simulation(CLUSTER, shared=[top / "sub"])
    assert run("os.chdir(sub); print(Path('../a').read_text())", sim) == "the user's a"
    with pytest.raises(failsim.SimulationError, match="may not change"):
        run("os.chdir(sub); os.remove('../a')", sim)


@pytest.mark.parametrize("is_other_volume", [False, True])
def test_a_shared_file_can_be_replaced_from_its_real_folder(program, top, monkeypatch, is_other_volume):
    if is_other_volume:
        if sys.platform != "linux":
            pytest.skip("needs a second volume")
        monkeypatch.setattr("tempfile.tempdir", "/dev/shm")
    service = program(f"{HEAD}new.write_text('x'); os.replace(new, a); time.sleep(1e6)", arguments=[top])
    with closing(failsim.Simulation(CLUSTER, applications={"App": service}, shared=[top / "a"])) as sim:
        assert sim.path(top / "a").read_text() == "x"
        sim.fault("crash", node="N1", lose_unsynced=True)
        assert sim.path(top / "a").read_text() == ""
    assert describe(top)["a"][1][0] == b"the user's a"
