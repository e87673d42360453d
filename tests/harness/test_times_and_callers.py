"""File times, uptimes, locks that serve as signals, and the user's line behind a library's write."""

import os
import sys
import time

import pytest

import failsim

CLUSTER = {"cluster": {"release": 2022, "nodes": ["N1", "N2", "N3"], "groups": {"A": {"resources": {"A": {}}}}}}
HEAD = """
import os, pathlib, shutil, sqlite3, threading, time
data, start = pathlib.Path('S:/A'), time.time()
file = data / 'file'
"""


@pytest.fixture
def service(program):
    def make(text, *folders):
        shared = [failsim.SharedFolder("S:/A", files={"file": "0"}), *folders]
        return {"applications": {"A": program(f"{HEAD}{text}\ntime.sleep(9999)")}, "shared": shared}

    return make


def run(options):
    sim = failsim.Simulation(CLUSTER, **options)
    sim.advance("90s")
    assert sim.role("A").online, sim.result()
    return sim.result()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("change", "seconds"),
    [
        ("file.read_bytes()", 0),
        ("file.write_bytes(b'1')", 10),
        ("file.write_bytes(b'')", 10),
        ("file.touch()", 10),
        ("(file := data / 'new').touch()", 10),
        ("(file := pathlib.Path(__file__).with_name('local')).write_bytes(b'1')", 10),
        ("os.utime(file, (0, start + 999999))", 999999),
        ("file = file.rename(data / 'new')", 0),
        ("file.touch(); time.sleep(1); shutil.copy2(file, file := data / 'new')", 10),
        ("db = sqlite3.connect(file := data / 'db'); db.execute('create table t (a)'); db.close()", 10),
    ],
)
def test_file_times_follow_the_simulated_clock(service, change, seconds):
    text = f"""
time.sleep(10); {change}; time.sleep(10)
(entry,) = (each for each in os.scandir(file.parent) if each.name == file.name)
with open(file, 'rb') as opened:
    for each in (file.stat(), file.lstat(), entry.stat(), os.fstat(opened.fileno())):
        assert each.st_mtime == each[8] == each.st_mtime_ns // 10**9 == os.path.getmtime(file) == start + {seconds}
"""
    assert run(service(text)).passed


def test_a_real_file_keeps_its_age_and_its_real_time(service, tmp_path):
    old, then = tmp_path / "old", int(time.time()) - 600
    old.touch()
    os.utime(old, (then, then))
    assert run(service(f"assert 599 <= start - os.path.getmtime({str(old)!r}) < 700", old)).passed
    assert old.stat().st_mtime == then


@pytest.mark.slow
@pytest.mark.parametrize("is_copied", [False] if os.name == "nt" else [False, True])  # Wine 8 lacks CopyFile2
def test_initial_files_do_not_age_with_the_real_clock(service, tmp_path, is_copied):
    (folder := tmp_path / "data").mkdir()
    then = int(time.time()) - 5000
    for path, age in ((folder / "old", 70), (folder / "new", 0), (folder, 0)):
        path.touch()
        os.utime(path, (then - age, then - age))
    text = f"assert [start - os.path.getmtime({str(folder)!r} + name) for name in ('/old', '/new')] == [70, 0]"
    assert run(service(text, failsim.SharedFolder(folder, files=folder if is_copied else None))).passed


@pytest.mark.parametrize(("action", "passes"), [("1, lock.release", True), ("1, int", False), ("999, int", False)])
def test_another_thread_may_release_a_lock(service, action, passes):
    result = run(
        service(f"lock = threading.Lock(); lock.acquire(); threading.Timer({action}).start()\nwith lock: pass")
    )
    assert (result.passed, "deadlock" in str(result.reasons)) == (passes, not passes)


@pytest.mark.slow
@pytest.mark.parametrize("check", ["age >= 0", "age < 600"])
@pytest.mark.parametrize("clock", ["time", "monotonic"])
def test_another_node_can_be_behind_or_ahead(service, clock, check):
    options = service(f"""
if saved := float(file.read_bytes() or 0):
    age = time.{clock}() - saved
    assert {check}
file.write_bytes(b'%d' % time.{clock}())
""")
    crashed = [sim.result().passed for sim in failsim.crashes(CLUSTER, during="1s", **options)]
    moved = []
    for seed in (1, 2):
        sim = failsim.Simulation(CLUSTER, seed, **options)
        sim.do("Move-ClusterGroup A", wait=False)
        sim.advance("30s")
        moved.append(sim.result().passed)
    assert all(crashed) == all(moved) == (clock == "time")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("call", "relation"),
    [
        ("yaml.dump(1, out)", "called from"),
        ("t = threading.Thread(target=yaml.dump, args=(1, out)); t.start(); t.join()", "while the main thread is at"),
    ],
)
def test_a_write_by_a_library_names_the_users_line(service, call, relation):
    options = service(f"import yaml; out = open(file, 'a', encoding='utf-8')\n{call}")
    (point,) = (sim.crash_point for sim in failsim.crashes(CLUSTER, during="1s", only=1, **options))
    assert "main.py line 6)" in point.partition(relation)[2]


@pytest.mark.slow
@pytest.mark.parametrize(("seconds", "warnings"), [(1, 0), (999, 1)])
def test_an_open_wait_for_the_threads_own_lock_is_inconclusive(service, seconds, warnings):
    text = f"lock = threading.Lock(); lock.acquire(); threading.Timer({seconds}, lock.release).start()\nwith lock: pass"
    sim = failsim.Simulation(CLUSTER, **service(text))
    sim.advance("10s")
    assert sum("a deadlock unless" in str(each) for each in sim.result().reasons) == warnings
    assert sim.result().passed is (None if warnings else True)


@pytest.mark.slow
@pytest.mark.skipif(os.name == "nt", reason="the standard library takes these paths only on other systems")
@pytest.mark.parametrize(
    "text",
    [
        "import tempfile\nwith tempfile.TemporaryFile(dir=data) as out: out.write(b'1')",
        "shutil.unpack_archive(shutil.make_archive('S:/A/all', 'tar', data, 'file'), data / 'new')",
    ],
)
def test_the_standard_library_works_in_a_shared_folder(service, text):
    result = run(service(text))
    assert result.passed
    assert not result.warnings


@pytest.mark.slow
@pytest.mark.parametrize("guard", ["os.sep == '/'", "hasattr(os, 'fdatasync')"])
def test_portable_code_may_sync_a_folder(service, guard):
    assert run(service(f"import os\nif {guard}: os.close(os.open(data, os.O_RDONLY))")).passed


@pytest.mark.slow
def test_the_time_of_a_local_file_never_goes_backward(service, tmp_path_factory):
    local = tmp_path_factory.mktemp("local") / "log"
    local.write_bytes(b"old")
    text = f"""import os
name = {str(local)!r}
before = os.path.getmtime(name)
with open(name, 'wb') as out: out.write(b'new')
assert os.path.getmtime(name) >= before"""
    options = service(text)
    options["applications"]["A"].allow = [local]
    assert run(options).passed


LIBRARY = r"""
import subprocess
from failsim import winreg
def by_call():
    winreg.SetValue(winreg.HKEY_LOCAL_MACHINE, "SOFTWARE", winreg.REG_SZ, "x")
def by_child():
    subprocess.run(r"reg add HKLM\SOFTWARE /v Port /d 1 /f")
def serve(process):
    by_call()
    yield process.sleep("1d")
"""


@pytest.fixture
def library():
    names = {"__name__": "library"}
    exec(compile(LIBRARY, "/env/site-packages/library.py", "exec"), names)
    return names


@pytest.mark.parametrize("function", ["by_call", "by_child"])
def test_an_edit_by_a_library_is_named_after_the_users_line(library, function):
    sim = failsim.Simulation(CLUSTER)
    with sim.on("N1"):
        library[function]()
        line = sys._getframe().f_lineno - 1
    (write,) = sim.result().writes
    assert write.label.endswith(f"test_times_and_callers.py line {line}")


def test_an_edit_by_an_installed_application_is_named_after_its_resource(library):
    sim = failsim.Simulation(CLUSTER, applications={"A": library["serve"]})
    assert [(write.label, write.location.line) for write in sim.result().writes] == [("A", 0)]
