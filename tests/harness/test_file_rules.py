"""The rules of Windows for files. In `.ci/windows`, the same programs meet Wine's implementation of them."""

import os
import sys
from contextlib import closing

import pytest

import failsim

CLUSTER = {"cluster": {"release": 2022, "nodes": ["NODE1", "NODE2"], "groups": {"A": {"resources": {"A": {}}}}}}
HEAD = """
import errno, msvcrt, os, pathlib, shutil, sqlite3, sys, tempfile
a, b = (os.path.join(sys.argv[1], name) for name in "ab")
def lock(file, mode=msvcrt.LK_NBLCK, start=0):
    file.seek(start)
    msvcrt.locking(file.fileno(), mode, 2)
try:
    {}
    print("done")
except OSError as error:
    # Wine refuses a lock without setting errno.
    print(errno.errorcode[error.errno or errno.EACCES], getattr(error, "winerror", None))
finally:
    for each in list(globals().values()):
        if hasattr(each, "closed") or isinstance(each, sqlite3.Connection):
            each.close()
"""
DOCUMENTED = pytest.mark.skipif(sys.platform == "win32", reason="not compared with Wine")
FOLDER = "os.mkdir(d := a + 'd'); f = open(os.path.join(d, 'x'), 'w'); "
TWO = "f, g = open(a, 'r+b', 0), open(a, 'r+b', 0); "


@pytest.mark.parametrize("is_shared", [True, False])
@pytest.mark.parametrize(
    ("code", "expected"),
    [
        ("os.rename(a, b)", "EEXIST 183"),
        ("pathlib.Path(a).rename(b)", "EEXIST 183"),
        ("os.replace(a, b)", "done"),
        ("shutil.move(a, b)", "done"),
        ("os.rename(a, a + '2')", "done"),
        ("f = open(a); os.remove(a)", "EACCES 32"),
        ("f = open(a); pathlib.Path(a).unlink()", "EACCES 32"),
        ("f = open(a); f.close(); os.remove(a)", "done"),
        ("open(a).close(); os.remove(a)", "done"),
        ("f = open(a); os.replace(a, b)", "EACCES 32"),
        ("f = open(b); os.replace(a, b)", "EACCES 5"),
        ("f = sqlite3.connect(a + '2'); f.execute('create table t (x)'); os.remove(a + '2')", "EACCES 32"),
        ("f = open(a, 'a'); os.fsync(f)", "done"),
        (FOLDER + "f.close(); os.rename(d, d + '2')", "done"),
        pytest.param(FOLDER + "os.rename(d, d + '2')", "EACCES 5", marks=DOCUMENTED),
        pytest.param("f = open(a); os.fsync(f)", "EBADF None", marks=DOCUMENTED),
        pytest.param("os.chmod(a, 0o444); os.remove(a)", "EACCES 5", marks=DOCUMENTED),
        pytest.param("os.chmod(b, 0o444); os.replace(a, b)", "EACCES 5", marks=DOCUMENTED),
        ("os.chmod(a, 0o444); os.replace(a, b)", "done"),
        ("os.open(sys.argv[1], os.O_RDONLY)", "EACCES None"),
        pytest.param("import fcntl; fcntl and os.open(sys.argv[1], os.O_RDONLY)", "done", marks=DOCUMENTED),
        ("open(sys.argv[1])", "EACCES None"),
        ("hasattr(os, 'O_DIRECTORY') and os.open(sys.argv[1], os.O_DIRECTORY)", "done"),
        pytest.param("open(a + '-12:30:00.json', 'w')", "EINVAL None", marks=DOCUMENTED),
        pytest.param("f = open(a + ':stream', 'w')", "done", marks=DOCUMENTED),
        ("pathlib.Path(a + '?').touch()", "EINVAL None"),
        ("os.mkdir(a + '|')", "EINVAL 123"),
        ("os.replace(a, b + '*')", "EINVAL 123"),
        ("f = open(a + ' [12-30];#.json', 'w')", "done"),
        (TWO + "lock(f); lock(g)", "EACCES None"),
        (TWO + "lock(f); lock(g, start=2)", "done"),
        (TWO + "lock(f); lock(f, msvcrt.LK_UNLCK); lock(g)", "done"),
        (TWO + "lock(f); f.close(); lock(g)", "done"),
        (TWO + "lock(f); lock(f)", "EACCES None"),
        pytest.param(TWO + "lock(f); os.readinto(g.fileno(), bytearray(1))", "EACCES None", marks=DOCUMENTED),
        (TWO + "lock(f, msvcrt.LK_UNLCK)", "EACCES None"),
    ],
)
def test_files_follow_the_rules_of_windows(program, tmp_path, code, expected, is_shared):
    (folder := tmp_path / "data").mkdir()
    for name in "ab":
        (folder / name).write_bytes(b"1234")
    sim = failsim.Simulation(CLUSTER, shared=[folder] if is_shared else [])
    tool = program(HEAD.format(code), arguments=[str(folder)], allow=[folder])
    assert sim.run(tool, on="NODE1").output.strip() == expected


@pytest.mark.parametrize(
    ("code", "expected"),
    [
        (r"pathlib.Path(a).write_text('1\n2\r\n')", b"1\r\n2\r\r\n"),
        (r"f = open(a, 'a'); print(1, file=f); print(f.tell(), file=f)", b"1\r\n3\r\n"),
        (
            r"f = open(a, 'w+'); f.write('1\n'); n = f.tell(); print(2, file=f); f.seek(n); f.write(f.read())",
            b"1\r\n2\r\n2\r\n",
        ),
        (r"f = open(a, 'a+'); f.write('1\n2\n'); f.seek(0); f.readline(); f.truncate(f.tell())", b"1\r\n"),
        (r"f = os.fdopen(os.open(a, os.O_WRONLY | os.O_BINARY), 'w'); f.write('1\n')", b"1\r\n"),
        (r"f = open(a, 'w'); f.buffer.write(b'1\n'); assert (f.write('2\n'), f.mode) == (2, 'w')", b"1\n2\r\n"),
        (r"f = open(a, 'w'); f.write('1\n'); f.flush(); f.buffer.write(b'2\n')", b"1\r\n2\n"),
        (r"f = open(a, 'w'); f.write('1\n'); f = f.detach(); f.write(b'2\n')", b"1\r\n2\n"),
        (r"f = open(a, 'w'); f.write('1\n'); f.reconfigure(newline=''); f.write('2\n')", b"1\r\n2\n"),
        (r"f = open(a, 'w', encoding='utf-8-sig'); f.write('1\n')", b"\xef\xbb\xbf1\r\n"),
        (r"f = open(a, 'w', newline=''); f.write('1\n')", b"1\n"),
        (r"pathlib.Path(a).write_text('1\n', newline='\n')", b"1\n"),
        (r"pathlib.Path(a).write_bytes(b'1\n')", b"1\n"),
        (r"pathlib.Path(a).write_text('\u010a', 'utf-16-le')", b"\n\x01"),
    ],
)
def test_text_mode_writes_crlf(program, tmp_path, code, expected):
    (folder := tmp_path / "data").mkdir()
    (folder / "a").touch()
    with closing(failsim.Simulation(CLUSTER, shared=[folder])) as sim:
        assert sim.run(program(HEAD.format(code), arguments=[str(folder)]), on="NODE1").output.strip() == "done"
        assert sim.path(folder / "a").read_bytes() == expected


ELSEWHERE = pytest.mark.skipif(sys.platform == "win32", reason="the path would be real")


@pytest.fixture
def run(program, tmp_path, monkeypatch):
    """Run a line of code, which must leave nothing in the current folder."""
    (current := tmp_path / "current").mkdir()
    monkeypatch.chdir(current)

    def run_line(code, *shared):
        with closing(failsim.Simulation(CLUSTER, shared=shared)) as sim:
            output = sim.run(program(HEAD.format(code), arguments=[*map(str, shared), ""]), on="NODE1").output
            assert not os.listdir(current)
            return output.strip()

    return run_line


@pytest.mark.parametrize(
    ("newline", "lines", "rows"),
    [
        (None, ["1\n", "2\n"], [["1"], [], ["2"], []]),
        ("", ["1\n", "2\n"], [["1"], ["2"]]),
        ("\n", ["1\n", "2\n"], [["1"], ["2"]]),
        ("\r", ["1\r", "2\r"], [["1"], [], ["2"], []]),
        ("\r\n", ["1\r\n", "2\r\n"], [["1"], ["2"]]),
    ],
)
def test_a_program_reads_back_its_lines_and_csv_rows(run, tmp_path, newline, lines, rows):
    (folder := tmp_path / "data").mkdir()
    code = (
        f"import csv; f, g = (open(each, 'w+', newline={newline!r}) for each in (a, b)); "
        r"f.writelines(['1\n', '2\n']); csv.writer(g).writerows('12'); "
        "f.seek(0); g.seek(0); print(list(f), list(csv.reader(g)))"
    )
    assert run(code, folder).splitlines() == [f"{lines} {rows}", "done"]


def test_a_program_can_end_with_a_detached_file(program, tmp_path):
    code = "import sys; text = open(sys.argv[1], 'w'); text.detach().close(); print('done')"
    with closing(failsim.Simulation(CLUSTER)) as sim:
        assert sim.run(program(code, arguments=[str(tmp_path / "a")]), on="NODE1").output.strip() == "done"


@pytest.mark.parametrize(
    ("folder", "target", "expected"),
    [
        (r"S:\App", r"s:\Done\a", "done"),
        pytest.param(r"S:\App", r"T:\Done\a", "EXDEV 17", marks=ELSEWHERE),
        (r"C:\ClusterStorage\Volume1\App", r"C:\ClusterStorage\Volume1\Done\a", "done"),
        pytest.param(r"C:\ClusterStorage\Volume1\App", r"C:\Done\a", "EXDEV 17", marks=ELSEWHERE),
    ],
)
def test_a_rename_to_an_unlisted_folder_stays_on_its_volume(run, folder, target, expected):
    assert run(f"open(a, 'w').close(); os.rename(a, {target!r}); os.stat({target!r})", folder) == expected


@pytest.mark.parametrize(("function", "expected"), [("os.replace", "EXDEV 17"), ("shutil.move", "done")])
def test_a_temporary_file_is_not_on_the_volume_of_a_folder_in_place(run, tmp_path, function, expected):
    (folder := tmp_path / "data").mkdir()
    assert (
        run(f"with tempfile.TemporaryDirectory() as d: open(d + '/a', 'w').close(); {function}(d + '/a', a)", folder)
        == expected
    )


@ELSEWHERE
@pytest.mark.parametrize("shared", [[], [r"S:\App"]])
@pytest.mark.parametrize(
    "code",
    [
        r"os.makedirs(r'C:\ProgramData\App'); assert os.listdir('c:/programdata') == ['App']",
        "pathlib.Path('D:/App/Logs').resolve().mkdir(parents=True)",
        r"f = open(os.path.abspath(r'D:\Logs\a'), 'w'); os.stat('D:/Logs/a')",
        r"f = sqlite3.connect(r'D:\App\db'); f.execute('create table t (x)')",
        r"assert not os.path.exists(r'D:\App\a'); os.mkdir(r'D:\App')",
    ],
)
def test_a_windows_path_is_not_a_name_in_the_current_folder(run, code, shared):
    assert run(code, *shared) == "done"


@ELSEWHERE
def test_a_warning_names_the_windows_path(program):
    sim = failsim.Simulation(CLUSTER)
    sim.run(program(r"with open(r'C:\App\a', 'w') as f: f.write('1')"), on="NODE1")
    sim.run(program(r"open(r'C:\App\a').close()", name="read.py"), on="NODE2")
    assert r"reads C:\App\a," in sim.result().all_warnings[0].message


@pytest.mark.parametrize("call", ["resolve()", "absolute().resolve()", "resolve(strict=True)"])
def test_a_resolved_path_names_the_same_file(run, call):
    assert run(f"open(a, 'w').close(); pathlib.Path(a).{call}.read_text()", r"S:\App") == "done"


def test_a_portable_library_may_sync_a_folder(run):
    source = "if os.name != 'nt': os.fsync(d := os.open(sys.argv[1], os.O_DIRECTORY)); os.close(d)"
    library = f"compile({source!r}, {pytest.__file__!r}, 'exec')"
    assert run(f"exec({library}, dict(os=os, sys=sys, __name__='library'))", r"S:\App") == "done"
