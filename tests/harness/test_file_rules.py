"""The rules of Windows for files. In `.ci/windows`, the same programs meet Wine's implementation of them."""

import sys

import pytest

import failsim

CLUSTER = {"cluster": {"release": 2022, "nodes": ["NODE1", "NODE2"], "groups": {"A": {"resources": {"A": {}}}}}}
HEAD = """
import errno, msvcrt, os, pathlib, shutil, sqlite3, sys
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
        (TWO + "lock(f); lock(g)", "EACCES None"),
        (TWO + "lock(f); lock(g, start=2)", "done"),
        (TWO + "lock(f); lock(f, msvcrt.LK_UNLCK); lock(g)", "done"),
        (TWO + "lock(f); f.close(); lock(g)", "done"),
        (TWO + "lock(f); lock(f)", "EACCES None"),
        (TWO + "lock(f, msvcrt.LK_UNLCK)", "EACCES None"),
    ],
)
def test_files_follow_the_rules_of_windows(program, tmp_path, code, expected, is_shared):
    (folder := tmp_path / "data").mkdir()
    for name in "ab":
        (folder / name).write_bytes(b"1234")
    sim = failsim.Simulation(CLUSTER, shared=[folder] if is_shared else [])
    assert sim.run(program(HEAD.format(code), arguments=[str(folder)]), on="NODE1").output.strip() == expected
