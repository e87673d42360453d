"""The SQLite commits that survive a power loss, and the crash points of a script."""

import sqlite3
import sys
from contextlib import closing
from functools import partial
from types import SimpleNamespace

import pytest

import failsim

RESOURCES = {"Disk": {"type": "Physical Disk"}, "App": {"depends_on": ["Disk"]}}
CLUSTER = {"cluster": {"release": 2022, "nodes": ["NODE1", "NODE2"], "groups": {"App": {"resources": RESOURCES}}}}
HEAD = """
import os, sqlite3.dbapi2, threading, time
if os.path.exists('S:/App/db'):
    time.sleep(1e6)
class Connection(sqlite3.Connection): pass
class Cursor(sqlite3.Cursor): pass
INSERT = 'insert into t values (1)'
def connect(level):
    db = sqlite3.dbapi2.connect('file:S:/App/db?mode=rwc', uri=True, isolation_level=None, factory=Connection)
    db.cursor(Cursor).execute(f'PRAGMA main.synchronous = {level}')
    return db
def add(db):
    db.execute(INSERT)
    return db
"""


@pytest.fixture
def options(program):
    def make(mode, level, text):
        setup = f"connect('full').execute('pragma journal_mode = {mode}').execute('create table t (n)').connection"
        source = f"{HEAD}{setup}.close()\ndb = connect({level!r})\n{text}\ntime.sleep(1e6)"
        return {"applications": {"App": program(source)}, "shared": [failsim.SharedFolder("S:/App", disk="Disk")]}

    return make


def count_rows(sim):
    assert not sim.result().tracebacks
    with closing(sqlite3.connect(sim.path("S:/App/db"))) as database:
        assert database.execute("pragma integrity_check").fetchall() == [("ok",)]
        return len(database.execute("select * from t").fetchall())


AFTER_ONE_ROW = {
    "full": ("delete", "full", "", 1),
    "normal": ("delete", "normal", "", 1),
    "off": ("delete", "off", "db.close()", 0),
    "full log": ("wal", "full", "", 1),
    "normal log": ("wal", "normal", "", 0),
    "checkpoint": ("wal", "normal", "db.execute('pragma wal_checkpoint'); add(db)", 1),
    "automatic checkpoint": ("wal", "normal", "db.execute('pragma wal_autocheckpoint = 1'); add(db)", 2),
    "unsynced checkpoint": ("wal", "off", "db.execute('pragma wal_checkpoint'); db.close()", 0),
    "last close": ("wal", "normal", "db.close()", 1),
    "other close": ("wal", "normal", "add(connect('normal')).close()", 0),
    "later synced commit": ("wal", "normal", "add(connect('full')); add(db)", 2),
    "empty commit": ("wal", "normal", "connect('full').execute('create table if not exists t (n)')", 0),
    "pragma in a script": ("delete", "full", "db.executescript(f'{INSERT}; pragma synchronous = 0; {INSERT}')", 2),
    "unbound pragma": ("delete", "full", "sqlite3.Connection.execute(db, 'pragma synchronous = 0'); add(db)", 1),
    "unbound full": ("delete", "off", "sqlite3.Connection.execute(db, 'pragma synchronous = 2'); add(db)", 2),
    "unbound write": ("delete", "full", "sqlite3.Connection.execute(connect('off'), INSERT)", 1),
    "unbound close": ("wal", "normal", "sqlite3.Connection.close(db)", 1),
    "fsync": ("delete", "off", "os.fsync(os.open('S:/App/db', os.O_RDWR))", 1),
    "fsync without the log": ("wal", "normal", "os.fsync(os.open('S:/App/db', os.O_RDWR))", 0),
    "fsync of the log": ("wal", "normal", "os.fsync(os.open('S:/App/db-wal', os.O_RDWR))", 1),
    "thread": ("wal", "full", "threading.Thread(target=lambda: add(connect('off'))).start()", 1),
    "many": ("wal", "full", "connect('off').executemany(INSERT, [(), ()])", 1),
    "returning": ("wal", "full", "connect('off').execute(INSERT + ', (2) returning n').fetchall()", 1),
    "transaction": ("delete", "full", "with connect('off') as db: db.execute('begin'); add(db)", 1),
    "no autocommit": ("wal", "full", "db = connect(1); db.autocommit = False; add(db).commit()", 1),
}


@pytest.mark.parametrize(("mode", "level", "text", "rows"), AFTER_ONE_ROW.values(), ids=AFTER_ONE_ROW)
def test_a_power_loss_keeps_only_synced_commits(options, mode, level, text, rows):
    with closing(failsim.Simulation(CLUSTER, **options(mode, level, f"add(db)\n{text}"))) as sim:
        sim.advance("1s")
        sim.fault("crash", node="NODE1", lose_unsynced=True)
        assert count_rows(sim) == rows


def test_only_a_power_loss_takes_a_commit_and_its_points_come_last(options):
    points = failsim.crashes(CLUSTER, during="1s", **options("wal", "normal", "add(add(db))"))
    found = [(count_rows(sim), "synchronous = FULL" in sim.crash_point) for sim in points]
    assert found == [(rows, False) for rows in (0, 0, 1, 1, 2, 2)] + [(0, True)] * 2


JOURNALS = {
    "memory": ("db.execute('pragma journal_mode = memory'); add(db)", True),
    "off": ("db.text_factory = bytes; db.execute('PRAGMA main.journal_mode(OFF)'); add(db)", True),
    "script": ("db.executescript(f'pragma journal_mode = off; {INSERT}; pragma journal_mode = delete')", True),
    "backup": ("db.execute('pragma journal_mode = off'); sqlite3.connect('').backup(db)", True),
    "only read": ("db.execute('pragma journal_mode = off'); db.execute('select * from t')", False),
    "in memory": ("sqlite3.connect(':memory:').execute('create table t (n)')", False),
    "truncate": ("db.execute('pragma journal_mode = truncate'); add(db)", False),
}


@pytest.mark.parametrize(("text", "fails"), JOURNALS.values(), ids=JOURNALS)
def test_a_commit_without_a_journal_on_disk_fails(options, text, fails):
    with closing(failsim.Simulation(CLUSTER, **options("delete", "full", text))) as sim:
        result = sim.result()
    assert result.passed is (not fails)
    assert ["no journal on disk" in each for each in result.reasons] == [True] * fails


SYNC_LEVELS = {
    "off": ("delete", "off", "add(db)", True),
    "off with a log": ("wal", "0", "add(db)", True),
    "set back": (
        "delete",
        "full",
        "db.executescript(f'pragma synchronous = 0; {INSERT}; pragma synchronous = 2')",
        True,
    ),
    "only read": ("delete", "off", "db.execute('select * from t')", False),
    "normal": ("wal", "normal", "add(db)", False),
}


@pytest.mark.parametrize(("mode", "level", "text", "fails"), SYNC_LEVELS.values(), ids=SYNC_LEVELS)
def test_a_commit_that_is_never_synced_fails_unless_it_is_accepted(options, mode, level, text, fails):
    with closing(failsim.Simulation(CLUSTER, **options(mode, level, text))) as sim:
        assert ["synchronous = OFF" in each for each in sim.result().reasons] == [True] * fails
        assert sim.result().passed is (not fails)
    accepting = CLUSTER | {"accept_warnings": ["risky-setting"]}
    with closing(failsim.Simulation(accepting, **options(mode, level, text))) as sim:
        assert sim.result().passed


def test_crashes_fails_for_a_missing_journal_even_if_the_test_reads_no_result(options):
    points = partial(failsim.crashes, CLUSTER, during="1s", **options("off", "full", ""))
    assert [sim.result().passed for sim in points()] == [False, False]
    with pytest.raises(failsim.SimulationError, match="has no journal on disk"):
        list(points())


@pytest.mark.parametrize(("mode", "notice"), [("delete", "assumes that a power loss"), ("wal", "")])
def test_crashes_says_once_what_its_points_cannot_show(options, capsys, mode, notice):
    assert [sim.result().passed for sim in failsim.crashes(CLUSTER, during="1s", **options(mode, "full", ""))] == [
        True
    ] * 2
    assert [notice in line for line in capsys.readouterr().err.splitlines()] == [True] * bool(notice)


SCRIPTS = {
    "statements": ("ADD; ADD; ADD", [3, 1, 2]),
    "transaction": ("begin; ADD; ADD; commit; ADD;", [3, 2]),
    "savepoint": ("savepoint s; ADD; ADD; release s", [2]),
    "left open": ("ADD; begin; ADD", [1]),
    "comments": ("-- it's; one\nADD /* ; */; insert into t values (';--'); -- end;", [2, 1]),
    "trigger": ("create trigger g after insert on t begin ADD; ADD; end; ADD", [3, 0]),
}


@pytest.mark.parametrize(("script", "rows"), SCRIPTS.values(), ids=SCRIPTS)
@pytest.mark.slow
def test_each_commit_of_a_script_is_a_crash_point_and_the_last_is_numbered_first(options, script, rows):
    text = f"db.isolation_level = ''; db.cursor(Cursor).executescript({script!r}.replace('ADD', INSERT))"
    points = failsim.crashes(CLUSTER, during="1s", **options("delete", "full", text))
    assert [count_rows(sim) for sim in points if "is killed" in sim.crash_point] == [0, *rows]


def test_a_real_database_is_restored_after_it_has_lost_commits(program, tmp_path):
    (folder := tmp_path / "data").mkdir()
    with closing(sqlite3.connect(path := folder / "db")) as database:
        database.executescript("pragma journal_mode = wal; create table t (n)")
    path.chmod(0o600)
    before = path.read_bytes(), path.stat().st_mode
    text = f"import sqlite3, time\ndb = sqlite3.connect({str(path)!r})\n"
    text += "db.executescript('pragma synchronous = 1; insert into t values (1)'); time.sleep(1e6)"
    points = failsim.crashes(CLUSTER, applications={"App": program(text)}, shared=[folder], during="1s", recovery=None)
    assert len(list(points)) == 3
    assert [(each.read_bytes(), each.stat().st_mode) for each in folder.iterdir()] == [before]


@pytest.fixture
def early(monkeypatch):
    """A library that got the class before the simulation."""

    class Subclass(sqlite3.Cursor):
        def execute(self, text):
            return super().execute(text)

    monkeypatch.setitem(sys.modules, "early", SimpleNamespace(Cursor=sqlite3.Cursor, Subclass=Subclass))


EARLY_CURSORS = {
    "execute": "early.Cursor(db).execute(INSERT)",
    "many": "early.Cursor(db).executemany(INSERT, [()])",
    "script": "early.Cursor(db).executescript(INSERT)",
    "subclass": "early.Subclass(db).execute(INSERT)",
    "unbound": "early.Cursor.execute(db.cursor(), INSERT)",
    "returning in a transaction": "[*early.Cursor(db).execute('begin').execute(INSERT + ' returning n')]; db.commit()",
}


@pytest.mark.parametrize("text", EARLY_CURSORS.values(), ids=EARLY_CURSORS)
@pytest.mark.parametrize(("level", "after_loss"), [("off", [0]), ("full", [])])
@pytest.mark.slow
def test_a_cursor_class_from_before_the_simulation_has_crash_points(options, early, text, level, after_loss):
    points = failsim.crashes(CLUSTER, during="1s", **options("delete", level, f"import early; {text}"))
    assert [count_rows(sim) for sim in points] == [0, 0, 1, 1, *after_loss]


def test_such_a_cursor_cannot_commit_by_reading_rows(options, early):
    text = "import early; [*early.Cursor(db).execute(INSERT + ' returning n')]"
    with pytest.raises(failsim.SimulationError, match=r"use connection\.cursor"):
        failsim.Simulation(CLUSTER, **options("delete", "full", text)).advance("1s")


ATTACHMENTS = {
    "parameter": "db.execute('attach ? as other', [path])",
    "cast": "db.execute('attach cast(? as text) as other', [path])",
    "numbered parameters": "db.execute('attach ?2 as ?1', ['other', path])",
    "early cursor": "early.Cursor(db).execute('attach ? as other', [path])",
    "constructed connection": "db = sqlite3.Connection(''); db.execute('attach ? as other', [path])",
}


@pytest.mark.parametrize("text", ATTACHMENTS.values(), ids=ATTACHMENTS)
def test_an_attached_database_is_refused_if_it_is_shared(program, early, tmp_path, text):
    (folder := tmp_path / "data").mkdir()
    source = f"import early, sqlite3, time\ndb, path = sqlite3.connect(''), {str(folder / 'db')!r}\n{text}\n"
    source += "db.executescript('pragma other.synchronous = 0; create table other.t (n)'); time.sleep(1e6)"
    applications = {"App": program(source)}
    with pytest.raises(failsim.SimulationError, match="ATTACH"):
        failsim.Simulation(CLUSTER, applications=applications, shared=[folder]).advance("1s")
    with closing(failsim.Simulation(CLUSTER, applications=applications)) as sim:
        sim.advance("1s")
        assert not sim.result().tracebacks


def test_a_script_cannot_attach_a_database_whose_path_it_has_just_stored(options):
    script = "insert into t values ('S:/App/other'); attach (select max(n) from t) as other"
    with pytest.raises(failsim.SimulationError, match="not simulated in a script"):
        failsim.Simulation(CLUSTER, **options("delete", "full", f"db.executescript({script!r})"))


@pytest.mark.parametrize("end", ["db.rollback()", "db.execute('ROLLBACK')", "db.__exit__(KeyError, KeyError(), None)"])
def test_a_rollback_is_no_crash_point(options, end):
    def list_points(text):
        return [sim.crash_point for sim in failsim.crashes(CLUSTER, during="1s", **options("delete", "full", text))]

    assert list_points(f"db.execute('begin'); add(db); {end}; db.execute('select 1')") == list_points("")
