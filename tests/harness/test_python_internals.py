"""The harness relies on private names of the standard library. These tests fail if a new Python has dropped one."""

import asyncio
import importlib
import os
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

import failsim
from failsim.harness.programs import patches
from failsim.harness.programs.state import Globals
from tests.support.clusters import ORDERS

DEPEND_ON_THE_SYSTEM = """
chown lchown listxattr getxattr setxattr removexattr statvfs fdatasync
pwrite writev pwritev posix_fallocate sendfile copy_file_range splice _clearenv
"""
"""The functions of `os` that a system or a build can lack. A program cannot call them there."""

ABSENT = {
    (3, 14): {"Future._get_snapshot"},
    (3, 15): {"asyncio.tasks._log_on_exception"},  # `shield` no longer logs
}
"""Before you add a version or a name, find out what has taken over that name's job, and replace it too."""


def test_no_replaced_name_has_disappeared():
    importlib.import_module("failsim.harness.simulation")
    optional = {f"os.{name}" for name in DEPEND_ON_THE_SYSTEM.split()}
    assert patches.absent - optional == ABSENT[sys.version_info[:2]]


def test_a_name_that_is_missing_is_noticed(monkeypatch):
    monkeypatch.setattr(patches, "absent", set())
    patches.replaces(threading, "_gone")(print)
    assert patches.absent == {"threading._gone"}


def test_each_private_variable_of_a_process_exists(program, monkeypatch):
    found = {}
    add = Globals.add

    def note(self, owner, /, **values):
        found.update({name: hasattr(owner, name) for name in values if name.startswith("_")})
        add(self, owner, **values)

    monkeypatch.setattr(Globals, "add", note)
    failsim.Simulation(ORDERS).run(program(""), on="NODE1")
    assert "_handlerList" in found
    assert [name for name, exists in found.items() if not exists] == []


def test_the_private_attributes_of_threads_and_loops_exist():
    """The harness reads or sets these without an error if they are missing."""
    with ThreadPoolExecutor(1) as pool:
        worker = pool.submit(threading.current_thread).result()
        assert {"_daemonic", "_target", "_args"} <= vars(worker).keys()
    loop = asyncio.new_event_loop()
    loop.close()
    assert "_selector" in vars(loop)


@pytest.mark.slow
@pytest.mark.parametrize(("extension", "module"), [("_gdbm", "dbm.gnu"), ("_dbm", "dbm.ndbm")])
def test_a_database_that_windows_lacks_is_refused(program, tmp_path, extension, module):
    (tmp_path / f"{extension}.py").write_text("def open(*_): return {}", encoding="utf-8")  # not every build has it
    tool = program(f"import {module}\n{module}.open('jobs', 'c')")
    code = f"import failsim\nfailsim.Simulation({dict(ORDERS)}).run(failsim.Program({str(tool.target)!r}), on='NODE1')"
    environment = os.environ | {"PYTHONPATH": str(tmp_path)}
    done = subprocess.run([sys.executable, "-c", code], env=environment, capture_output=True, timeout=120, check=False)
    assert f"{module} is not simulated".encode() in done.stderr
