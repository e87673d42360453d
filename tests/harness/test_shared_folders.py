"""Shared folders: their disks, their crash points, and the data that a power loss takes."""

import sqlite3
import sys
from contextlib import ExitStack, closing

import pytest
from hypothesis import Phase, settings
from hypothesis.stateful import run_state_machine_as_test

import failsim
from failsim.harness import crashes as crash_points
from failsim.harness.programs.created_files import remove_temporary_folders
from failsim.strategies import ClusterMachine

KEY = r"SOFTWARE\Contoso\Orders"
HEAD = "import glob, os, shutil, sqlite3, time, settings\nfrom pathlib import Path\nQ = Path(r'S:\\Queue')\n"
IDLE = "\ntime.sleep(1e6)"


def make_cluster(*, depends_on=("Disk",)):
    resources = {"Disk": {"type": "Physical Disk"}, "Orders": {"checkpoints": [KEY], "depends_on": list(depends_on)}}
    cluster = {"release": 2022, "nodes": ["NODE1", "NODE2"], "groups": {"Orders": {"resources": resources}}}
    return {"cluster": cluster, "registry": {"all": {rf"HKLM\{KEY}": {"Count": 0}}}}


def queue(**files):
    return [failsim.SharedFolder(r"S:\Queue", disk="Disk", files=files)]


@pytest.fixture
def start(program):
    def run(text, shared=None, cluster=None, allow=()):
        applications = {"Orders": program(HEAD + text + IDLE, allow=allow)}
        sim = failsim.Simulation(cluster or make_cluster(), applications=applications, shared=shared or queue(a="1"))
        sim.advance("1s")
        return sim

    return run


@pytest.fixture
def points(program):
    def run(text, shared=None, **options):
        applications = {"Orders": program(HEAD + text + IDLE)}
        shared = shared or queue(a="1")
        options = {"during": "1s", "recovery": None, **options}  # test_crash_states.py has the second crashes
        return failsim.crashes(make_cluster(), applications=applications, shared=shared, **options)

    return run


def list_codes(sim):
    return [each.code for each in sim.result().application_warnings]


# --- disks and paths -------------------------------------------------------------------------------------------------


def test_a_folder_is_available_only_where_its_disk_is_online(program):
    sim = failsim.Simulation(make_cluster(), shared=queue(a="1"))
    tool = program(HEAD + "print((Q / 'a').exists())")

    def list_nodes():
        return [node for node in sim.nodes if sim.run(tool, on=node).output.strip() == "True"]

    assert list_nodes() == ["NODE1"]
    sim.do("Move-ClusterGroup Orders")
    assert list_nodes() == ["NODE2"]
    sim.do("Stop-ClusterResource Disk")
    assert list_nodes() == []


@pytest.mark.parametrize(("depends_on", "codes"), [(["Disk"], []), ([], ["missing-dependency"])])
def test_a_missing_dependency_on_the_disk_is_found(start, depends_on, codes):
    assert list_codes(start("(Q / 'a').read_text()", cluster=make_cluster(depends_on=depends_on))) == codes


def test_an_open_file_fails_once_its_disk_is_offline(start):
    text = "log = open(Q / 'a', 'ab', 0)\nwhile True: log.write(b'x'); time.sleep(5)"
    sim = start(text, cluster=make_cluster(depends_on=[]))
    sim.do("Stop-ClusterResource Disk")
    sim.advance("10s")
    assert "The device is not ready" in str(sim.result().tracebacks)


def test_a_service_can_write_during_its_stop(start):
    sim = start("try: time.sleep(99)\nexcept KeyboardInterrupt: (Q / 'a').write_text('stopped'); raise SystemExit")
    sim.do("Stop-ClusterGroup Orders")
    assert sim.path(r"S:\Queue\a").read_text() == "stopped"


@pytest.mark.parametrize(
    ("expression", "expected"),
    [
        (r"open(r's:\QUEUE\A').read()", "1"),
        ("os.listdir('S:/Queue')", "['a', 'Sub']"),
        (r"[os.path.basename(each) for each in glob.glob(r'S:\Queue\*\*.txt')]", "['b.txt']"),
        ("[(each.parent.name, each.read_text()) for each in Q.rglob('*.txt')]", "[('Sub', '2')]"),
        ("[*Q.iterdir()] == [Q / 'a', Q / 'Sub']", "True"),
        ("[folder for folder, _, _ in Q.walk()] == [Q, Q / 'Sub']", "True"),
        (r"os.path.splitroot(r'S:\Queue\a')[0]", "S:"),
        (r"os.makedirs(r'S:\Queue\x\y') or (Q / 'x' / 'y').is_dir()", "True"),
        (r"shutil.rmtree(r'S:\Queue\Sub') or os.listdir(Q)", "['a']"),
    ],
)
@pytest.mark.filterwarnings("ignore::ResourceWarning", "ignore::pytest.PytestUnraisableExceptionWarning")
def test_a_windows_path_works_on_any_system(program, tmp_path, monkeypatch, expression, expected):
    (current := tmp_path / "current").mkdir()
    monkeypatch.chdir(current)
    sim = failsim.Simulation(make_cluster(), shared=queue(**{"a": "1", r"Sub\b.txt": b"2"}))
    assert sim.run(program(f"{HEAD}print({expression})"), on="NODE1").output.strip() == expected
    assert not list(current.iterdir())


@pytest.mark.parametrize(
    ("shared", "message"),
    [
        ([failsim.SharedFolder("data", disk="Dsik")], "Disk"),
        ([failsim.SharedFolder("data", files="nowhere")], "which is no folder"),
        ([failsim.SharedFolder("data", files={"../a": ""})], "a path inside the folder"),
        ("data", "must be a list"),
    ],
)
def test_a_mistake_in_shared_gets_a_message(shared, message):
    with pytest.raises(failsim.SimulationError, match=message):
        failsim.Simulation(make_cluster(), shared=shared)


# --- power loss ------------------------------------------------------------------------------------------------------

WRITE = "with open(Q / 'b', 'w') as file: file.write('2')"
SYNC = WRITE + "; file.flush(); os.fsync(file.fileno())"


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("(Q / 'a').write_text('2')", {"a": "1"}),
        (WRITE, {"a": "1", "b": ""}),
        (SYNC, {"a": "1", "b": "2"}),
        (WRITE + "\nos.replace(Q / 'b', Q / 'a')", {"a": ""}),
        (SYNC + "\nos.replace(Q / 'b', Q / 'a')", {"a": "2"}),
        ("os.remove(Q / 'a')", {}),
        (WRITE + "\nos.replace(Q / 'b', Q / 'b')", {"a": "1", "b": ""}),
    ],
)
def test_a_power_loss_can_take_only_data_that_was_not_synced(start, text, expected):
    sim = start(text)
    sim.fault("crash", node="NODE1", lose_unsynced=True)
    assert {each.name: each.read_text() for each in sim.path(r"S:\Queue").iterdir()} == expected


def test_a_move_makes_the_data_durable(start):
    sim = start("if (Q / 'a').read_text() == '1': (Q / 'a').write_text('2')")
    sim.do("Move-ClusterGroup Orders")
    for node in sim.nodes:
        sim.fault("crash", node=node, lose_unsynced=True)
    assert sim.path(r"S:\Queue\a").read_text() == "2"


def test_the_stop_of_another_role_does_not(program):
    cluster = make_cluster()
    cluster["cluster"]["groups"]["Web"] = {"resources": {"Web": {}}}
    writer = program(HEAD + "(Q / 'a').write_text('2')" + IDLE)
    applications = {"Orders": writer, "Web": program(HEAD + IDLE, name="web.py")}
    sim = failsim.Simulation(cluster, applications=applications, shared=queue(a="1"))
    sim.do("Stop-ClusterGroup Web")
    sim.fault("crash", node="NODE1", lose_unsynced=True)
    assert sim.path(r"S:\Queue\a").read_text() == "1"


def test_a_shared_file_can_get_unsynced_data_from_a_local_one(start, tmp_path):
    text = f"Path({str(tmp_path / 'new')!r}).write_text('2'); os.replace({str(tmp_path / 'new')!r}, Q / 'a.txt')"
    sim = start(text, [r"S:\Queue\a.txt"])
    sim.fault("crash", node="NODE1", lose_unsynced=True)
    assert sim.path(r"S:\Queue\a.txt").read_text() == ""


def test_no_other_fault_loses_data(start):
    with pytest.raises(failsim.SimulationError, match="only a crash"):
        start("").fault("fail", resource="Orders", lose_unsynced=True)


def test_a_killed_process_leaves_its_write_ahead_log(start):
    sim = start(
        "db = sqlite3.connect(Q / 'db'); db.execute('pragma journal_mode=wal'); db.execute('create table t (x)')"
    )
    sim.fault("crash", node="NODE1")
    sim.close()
    assert sim.path(r"S:\Queue\db-wal").stat().st_size
    with closing(sqlite3.connect(sim.path(r"S:\Queue\db"))) as database:
        assert database.execute("select * from t").fetchall() == []


@pytest.mark.slow
def test_the_state_machine_also_loses_unsynced_data(program):
    text = "assert int((Q / 'a').read_text()) >= settings.read('Count')\n"
    text += "(Q / 'a').write_text('1'); settings.write('Count', 1)"

    class Machine(ClusterMachine):
        cluster, shared, editable, seeds = make_cluster(), queue(a="0"), [], [None]
        applications = {"Orders": program(HEAD + text + IDLE)}
        move = drain = kill = partition = recover = wait = None

        def __init__(self):
            super().__init__()
            self.sim.advance("5s")

    limits = settings(max_examples=100, stateful_step_count=2, database=None, derandomize=True, phases=[Phase.generate])
    with pytest.raises(AssertionError) as raised:
        run_state_machine_as_test(Machine, settings=limits)
    assert "lose_unsynced=True" in "".join(raised.value.__notes__)


# --- crash points ----------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("text", "changes"),
    [
        ("(Q / 'a').write_text('2')", ["truncated", "wrote"]),
        ("with open(Q / 'b', 'w') as file: file.write('2'); file.write('3')", ["created", "wrote"]),
        ("os.replace(Q / 'a', Q / 'b')", ["renamed"]),
        ("os.remove(Q / 'a')", ["removed"]),
        ("os.remove(os.fsencode(Q / 'a'))", ["removed"]),
        (
            "db = sqlite3.connect(Q / 'db'); db.execute('create table t (x)'); db.execute('select * from t')",
            ["committed"],
        ),
    ],
)
def test_each_change_to_a_shared_file_is_a_crash_point(points, text, changes):
    once = f"if os.listdir(Q) == ['a'] and (Q / 'a').read_text() == '1':\n {text}"
    killed = [sim.crash_point for sim in points(once) if "is killed" in sim.crash_point]
    assert [each.splitlines()[1].rpartition(" at ")[0].rpartition(": ")[2].split()[0] for each in killed] == changes


def test_a_temporary_file_is_removed_when_it_is_closed(start):
    sim = start(r"import tempfile; tempfile.NamedTemporaryFile(dir=r'S:\Queue').close()")
    assert (list_codes(sim), [each.name for each in sim.path("S:/Queue").iterdir()]) == ([], ["a"])


def test_a_statement_that_returns_rows_commits_when_they_are_read(points):
    text = "db = sqlite3.connect(Q / 'db', isolation_level=None); db.execute('create table if not exists t (x)')\n"
    found = [sim.crash_point for sim in points(text + "db.execute('insert into t values (1) returning x').fetchall()")]
    assert sum("is killed" in each for each in found) == 2


@pytest.mark.parametrize(
    ("text", "commits"),
    [("insert(); db.commit(); db.commit()", 1), ("with db: insert()", 1), ("insert(); db.rollback()", 0)],
)
def test_a_commit_is_a_crash_point_without_autocommit(points, data, text, commits):
    head = f"db = sqlite3.connect({str(data / 'db')!r}, autocommit=False); settings.write('Count', 1)\n"
    head += "def insert(): db.execute('insert into t values (1)')\n"
    found = [sim.crash_point for sim in points(head + text, [data])]
    assert sum("committed" in each and "is killed" in each for each in found) == commits


@pytest.mark.parametrize(
    ("script", "commits"),
    [
        ("-- version 2\ncreate table if not exists t (x)", 1),
        ("begin; /* version\n2 */ create table if not exists t (x); commit", 1),
        ("pragma main.user_version(2)", 1),
        ("-- create nothing\nselect 1 as created; pragma user_version", 0),
    ],
)
def test_a_migration_is_a_crash_point(points, script, commits):
    text = f"settings.write('Count', 1); db = sqlite3.connect(Q / 'db'); db.executescript({script!r})"
    found = [sim.crash_point for sim in points(text)]
    assert sum("committed" in each and "is killed" in each for each in found) == commits


def test_only_a_power_loss_is_also_tried_without_unsynced_data(points):
    found = [sim.crash_point for sim in points("with open(Q / 'a', 'a') as file: file.write('2')")]
    assert [each.splitlines()[0].partition(": ")[2] for each in found] == [
        "the process on NODE1 is killed.",
        "NODE1 loses power.",
        "NODE1 loses power, and the data that was not synced is lost.",
    ]


def test_too_many_points_in_files_are_sampled(points, monkeypatch, capsys):
    monkeypatch.setattr(crash_points, "MAX_POINTS", 4)
    monkeypatch.setattr(crash_points, "MIN_FILE_POINTS", 2)
    found = [sim.crash_point for sim in points("settings.write('Count', 1)\nfor n in '234': (Q / 'a').write_text(n)")]
    assert ["RegSetValue" in each for each in found] == [True, True, True, False, False]
    assert "tries a sample of 2 of the" in capsys.readouterr().err


# --- real folders ----------------------------------------------------------------------------------------------------

CHANGES = """
data = Path({!r})
(data / 'new').write_text('2'); (data / 'changed').write_text('2'); (data / 'removed').unlink(missing_ok=True)
db = sqlite3.connect(data / 'db')
with db: db.execute('insert into t values (1)')
"""


@pytest.fixture
def data(tmp_path):
    """A folder of the user's, which must be the same when the test ends."""
    (folder := tmp_path / "data").mkdir()
    for name in ("changed", "removed"):
        (folder / name).write_text("1")
    with closing(sqlite3.connect(folder / "db")) as database:
        database.execute("create table t (x)")
    return folder


def read_all(folder):
    return {each.name: each.read_bytes() for each in folder.iterdir()}


def count_rows(folder):
    with closing(sqlite3.connect(folder / "db")) as database:
        return database.execute("select count(*) from t").fetchone()[0]


@pytest.mark.slow
def test_crash_points_start_from_the_same_files(points, data):
    before = read_all(data)
    assert {count_rows(sim.path(data)) for sim in points(CHANGES.format(str(data)), [data])} == {1, 2}
    assert read_all(data) == before


def test_a_second_simulation_starts_from_the_same_files(start, data):
    first = start(CHANGES.format(str(data)), [data])
    first.close()
    second = start(CHANGES.format(str(data)), [data])
    assert count_rows(first.path(data)) == count_rows(second.path(data)) == 1


@pytest.mark.parametrize("mode", ["wal", "delete"])
@pytest.mark.parametrize("is_new", [True, False])
def test_a_connection_that_the_test_leaves_open_does_not_affect_the_next_point(points, data, mode, is_new):
    if is_new:
        (data / "db").unlink()
    before, counts = read_all(data), []
    script = f"pragma journal_mode={mode}; create table if not exists t (x); insert into t values (1)"
    with ExitStack() as connections:
        for sim in points(f"db = sqlite3.connect({str(data / 'db')!r}); db.executescript({script!r})", [data]):
            database = connections.enter_context(closing(sqlite3.connect(sim.path(data / "db"))))
            counts += database.execute("select count(*) from t").fetchone()
    assert (counts, read_all(data)) == ([2, 2, 1, 1], before)


def test_a_temporary_folder_is_removed_with_its_read_only_files(start):
    with closing(start("(Q / 'a').chmod(0o444)")) as sim:
        folder = sim.path("S:/Queue")
    remove_temporary_folders()
    assert not folder.exists()


def test_a_later_simulation_leaves_the_output_in_a_temporary_folder(start):
    (first := start("(Q / 'a').write_text('2')")).close()
    start("")
    assert (file := first.path("S:/Queue/a")).read_text() == "2"
    remove_temporary_folders()
    assert not file.exists()


@pytest.mark.parametrize("folder", ["C:/FailsimQueue", "C:/ProgramData/FailsimQueue"])
def test_a_missing_folder_on_an_existing_drive_is_temporary(start, folder):
    sim = start(f"Path('{folder}/a').write_text('1')", [folder])
    assert sim.path(f"{folder}/a").read_text() == "1"


def insert_with_log(folder):
    script = "pragma journal_mode=wal; create table if not exists t (x); insert into t values (1)"
    return f"db = sqlite3.connect({str(folder / 'db')!r}); db.executescript({script!r})"


def test_a_database_that_is_shared_without_its_folder_is_copied_with_its_log(start, data):
    with closing(sqlite3.connect(data / "db")) as database:
        database.executescript("pragma journal_mode=wal; insert into t values (0)")
        before = read_all(data)
        sim = start(insert_with_log(data), [data / "db"])
        assert count_rows(sim.path(data / "db").parent) == 2
        assert {path.name: path.stat().st_size for path in data.iterdir()} == {n: len(v) for n, v in before.items()}


@pytest.mark.parametrize(("read", "codes"), [("file.seek(0); file.read()", ["unshared-file"]), ("pass", [])])
def test_a_local_file_can_be_read_in_append_mode(start, data, read, codes):
    sim = start(f"with open({str(data / 'new')!r}, 'a+') as file: {read}; file.write('1')")
    sim.do("Move-ClusterGroup Orders")
    assert list_codes(sim) == codes


@pytest.mark.skipif(sys.platform == "win32", reason="Windows would look for the server")
def test_a_uri_can_name_a_database_on_a_file_share(start):
    sim = start("db = sqlite3.connect('file:////files/queue/db', uri=True)", ["//files/queue"])
    assert sim.path("//files/queue/db").exists()


BLOB = "db = sqlite3.connect(Q / 'db'); db.execute('create table if not exists t as select zeroblob(1) x')\n"


@pytest.mark.parametrize(
    ("text", "commits"),
    [
        ("copy = sqlite3.connect(':memory:'); db.backup(copy)", 1),
        ("copy = sqlite3.connect(':memory:'); db.backup(copy); copy.backup(db)", 2),
        ("db.blobopen('t', 'x', 1, readonly=True).close(); db.commit()", 1),
        ("db.execute('begin')\nwith db, db.blobopen('t', 'x', 1) as blob: blob.write(b'1')", 2),
    ],
)
def test_a_backup_and_a_blob_are_crash_points(points, text, commits):
    assert sum("is killed" in sim.crash_point for sim in points(BLOB + text)) == commits


def test_a_blob_that_would_commit_by_itself_is_refused(start):
    with pytest.raises(failsim.SimulationError, match="blob outside a transaction"):
        start(BLOB + "db.blobopen('t', 'x', 1)")


def test_two_simulations_at_once_start_from_the_same_database(start, data):
    both = [start(insert_with_log(data), [data]) for _ in range(2)]
    assert [(list_codes(sim), count_rows(sim.path(data))) for sim in both] == [([], 1)] * 2


@pytest.mark.parametrize(
    "call",
    [
        "sqlite3.Connection(path)",
        "type('Store', (sqlite3.Connection,), {})(path)",
        "sqlite3.connect(path, factory=lambda path, **_: sqlite3.Connection(path))",
    ],
)
def test_a_connection_whose_commits_would_be_unseen_is_refused(start, data, call):
    assert list_codes(start(f"path = {str(data / 'db')!r}; {call}.close()", allow=[data])) == []
    for path, shared in [("S:/Queue/db", None), (str(data / "db"), [data])]:
        with pytest.raises(failsim.SimulationError, match=r"call sqlite3\.connect"):
            start(f"path = {path!r}; {call}.close()", shared)


@pytest.mark.parametrize(
    ("text", "commits"),
    [
        ("db.executemany(insert, '123')", 3),
        ("db.cursor().executemany(insert, '123')", 3),
        ("db.execute('begin'); db.executemany(insert, '123'); db.commit()", 1),
        ("db.executemany(insert, '1').execute(insert, '2')", 2),
        ("db.executescript('').execute(insert, '2')", 1),
    ],
)
def test_each_row_outside_a_transaction_is_a_crash_point(points, data, text, commits):
    head = f"db = sqlite3.connect({str(data / 'db')!r}, isolation_level=None); insert = 'insert into t values (?)'\n"
    head += "if not db.execute('select * from t').fetchall(): "
    rows = [count_rows(sim.path(data)) for sim in points(head + text, [data]) if "is killed" in sim.crash_point]
    assert len(rows) == len(set(rows)) == commits


def test_a_copy_by_pathlib_is_not_synced(start):
    sim = start("if not (Q / 'b').exists(): (Q / 'a').copy(Q / 'b')")
    sim.fault("crash", node="NODE1", lose_unsynced=True)
    assert sim.path("S:/Queue/b").read_text() == ""


def test_a_folder_that_is_moved_in_has_unsynced_data(start, data):
    text = f"data = Path({str(data)!r})\nif data.exists(): (data / 'new').write_text('2'); shutil.move(data, Q / 'in')"
    (sim := start(text, allow=[data])).fault("crash", node="NODE1", lose_unsynced=True)
    assert [sim.path(f"S:/Queue/in/{name}").read_text() for name in ("new", "changed")] == ["", ""]  # both are copies


def test_a_temporary_folder_has_free_space(start):
    assert not start("assert shutil.disk_usage(Q).total").result().tracebacks


@pytest.mark.skipif(sys.platform == "win32", reason="a link needs a privilege")
def test_a_link_to_a_shared_folder_must_be_listed(start, points, data, tmp_path):
    (tmp_path / "link").symlink_to(data)
    text = f"settings.write('Count', 1); Path({str(tmp_path / 'link' / 'changed')!r}).write_text('2')"
    found = [sim.crash_point for sim in points(text, [data, tmp_path / "link"])]
    assert sum("truncated" in each and "is killed" in each for each in found) == 1
    with pytest.raises(failsim.SimulationError, match="another path to a shared file"):
        start(text, [data])


@pytest.mark.skipif(sys.platform == "win32", reason="Windows cannot open a folder")
@pytest.mark.parametrize(
    "call",
    [
        "remove('removed', dir_fd=fd)",
        "replace('removed', 'changed', src_dir_fd=fd, dst_dir_fd=fd)",
        "open('changed', os.O_WRONLY | os.O_TRUNC, dir_fd=fd)",
        "mkdir('new', dir_fd=fd)",
        "symlink('changed', 'new', dir_fd=fd)",
        "chmod('changed', 0o600, dir_fd=fd)",
    ],
)
def test_a_change_relative_to_an_open_folder_is_refused(start, data, call):
    before = read_all(data)
    text = f"import fcntl; fd = os.open({str(data)!r}, os.O_RDONLY)\n"  # only a POSIX branch may open a folder
    text += "os.stat('db', dir_fd=fd); os.open('db', 0, dir_fd=fd)\n"
    assert start(text).result().passed
    with pytest.raises(failsim.SimulationError, match="dir_fd is not simulated"):
        start(f"{text}os.{call}")
    assert read_all(data) == before


def test_a_lock_folder_has_crash_points(points):
    text = "Q.mkdir(exist_ok=True)\nif not (Q / 'lock').exists(): os.mkdir(Q / 'lock'); os.rmdir(Q / 'lock')"
    assert [sim.path(r"S:\Queue\lock").exists() for sim in points(text) if "killed" in sim.crash_point] == [True, False]


@pytest.mark.parametrize(
    ("setting", "commits"),
    [
        ("isolation_level = None", 1),
        ("isolation_level = 'IMMEDIATE'", 0),
        ("autocommit = True", 1),
    ],
)
def test_a_setting_that_commits_is_a_crash_point(points, data, setting, commits):
    text = f"settings.write('Count', 1); db = sqlite3.connect({str(data / 'db')!r})\n"
    found = [sim.crash_point for sim in points(f"{text}db.execute('insert into t values (1)'); db.{setting}", [data])]
    assert sum("committed" in each and "is killed" in each for each in found) == commits


@pytest.mark.parametrize("copy", ["new = os.dup(fd)", "new = os.open(os.devnull, os.O_RDWR); os.dup2(fd, new)"])
@pytest.mark.parametrize(("sync", "expected"), [("", "1"), ("os.fsync(new)", "2")])
def test_a_write_through_a_duplicate_descriptor_is_seen(start, copy, sync, expected):
    text = "import msvcrt; fd = os.open(Q / 'a', os.O_RDWR); msvcrt.locking(fd, msvcrt.LK_NBLCK, 1)\n"
    sim = start(f"{text}{copy}; os.write(new, b'2'); os.close(fd); {sync}")
    sim.fault("crash", node="NODE1", lose_unsynced=True)
    assert sim.path(r"S:\Queue\a").read_text() == expected


@pytest.mark.skipif(sys.platform == "win32", reason="an unlisted drive is real")
@pytest.mark.parametrize("path", ["C:", "C:\\", "D:/Logs", r"S:\Queue\missing"])
def test_an_unlisted_drive_has_free_space_but_a_missing_shared_folder_has_none(start, path):
    tracebacks = start(f"assert shutil.disk_usage({path!r}).total").result().tracebacks
    assert "FileNotFoundError" in str(tracebacks) if "missing" in path else not tracebacks


@pytest.mark.parametrize("path", [r"S:\Queue\jobs", r"S:\Unlisted\jobs"])
def test_a_shelf_works_on_a_windows_path(start, path):
    write = f"import shelve\nwith shelve.open({path!r}) as shelf: shelf['a'] = 1\n"
    read = f"import shelve\nwith shelve.open({path!r}, 'r') as shelf: assert shelf['a'] == 1"
    assert not start(write + read).result().tracebacks
    assert "db file doesn" in str(start(read).result().tracebacks)


@pytest.mark.parametrize("statement", ["vacuum into ?", "VACUUM main INTO ?; -- a copy", "attach ? as other"])
def test_a_statement_that_opens_a_shared_database_is_refused(start, data, statement):
    text = f"sqlite3.connect(Q / 'db').execute({statement!r}, "
    assert not start(f"{text}[{str(data / 'copy')!r}])").result().tracebacks
    with pytest.raises(failsim.SimulationError, match="ATTACH and VACUUM INTO"):
        start(f"{text}[str(Q / 'copy')])")


@pytest.mark.skipif(sys.platform == "win32", reason="Windows lacks these functions")
@pytest.mark.parametrize("call", ["pwrite(fd, b'2', 0)", "writev(fd, [b'2'])"])
def test_a_unix_write_to_a_shared_file_is_refused(start, data, call):
    start(f"fd = os.open({str(data / 'changed')!r}, os.O_RDWR); os.{call}", allow=[data])
    assert (data / "changed").read_text() == "2"
    with pytest.raises(failsim.SimulationError, match="Windows does not have it"):
        start(f"fd = os.open(Q / 'a', os.O_RDWR); os.{call}")


@pytest.mark.skipif(sys.platform == "win32", reason="a link needs a privilege")
@pytest.mark.parametrize("target", ["'a'", "Q / 'a'"])
def test_a_new_link_is_a_crash_point(points, target):
    found = points(f"if not (Q / 'link').exists(): (Q / 'link').symlink_to({target})")
    assert [sim.path(r"S:\Queue\link").read_text() for sim in found if "killed" in sim.crash_point] == ["1"]


def test_a_commit_through_a_constructed_cursor_is_a_crash_point(points):
    text = "db = sqlite3.connect(Q / 'db'); assert isinstance(db.cursor(), sqlite3.Cursor)\n"
    found = [sim.crash_point for sim in points(f"{text}sqlite3.Cursor(db).execute('create table if not exists t (x)')")]
    assert sum("committed" in each and "is killed" in each for each in found) == 1


@pytest.mark.parametrize("script", ["select 'a; attach it as b'", "/*\nAttach it */", "create table t (\nattach blob)"])
def test_the_word_attach_is_not_always_a_statement(start, script):
    assert not start(f"os.chdir(Q); sqlite3.connect('db').executescript({script!r})").result().tracebacks


@pytest.mark.parametrize("disk", ["Disk", None])
def test_a_local_file_reaches_a_shared_disk_only_as_a_copy(start, data, disk):
    shared, paths = [failsim.SharedFolder(r"S:\Queue", disk=disk)], f"({str(data / 'changed')!r}, Q / 'b')"
    with closing(start(f"os.replace{paths}", shared)) as sim:
        assert "different disk drive" in str(sim.result().tracebacks)
    sim = start(f"shutil.move{paths}", shared, allow=[data])
    assert sim.path(r"S:\Queue\b").read_text() == "1"
    sim.fault("crash", node="NODE1", lose_unsynced=True)
    assert sim.path(r"S:\Queue\b").read_text() == ""


@pytest.mark.parametrize(("target", "is_refused"), [("T:/Done", True), ("s:/Done", False)])
def test_a_rename_cannot_change_the_drive(start, target, is_refused):
    sim = start(f"(Q / 'b').write_text('2'); os.replace(Q / 'b', '{target}/b')", [r"S:\Queue", target])
    assert ("different disk drive" in str(sim.result().tracebacks)) is is_refused
    assert sim.path(f"{target}/b").exists() is not is_refused


@pytest.mark.parametrize(
    "text", ["(Q / 'CON').write_text('1')", "(Q / 'aux.json').touch()", "os.rename(Q / 'a', Q / 'nul')"]
)
def test_the_name_of_a_device_is_refused(start, text):
    with pytest.raises(failsim.SimulationError, match="name of a device"):
        start(text)
    assert start("(Q / 'console.txt').touch(); (Q / 'a.con').touch()").result().passed
