"""A program behaves the same with Python 3.15's `lazy import` as with an ordinary import."""

import sys

import pytest

import failsim

pytestmark = pytest.mark.skipif(sys.version_info < (3, 15), reason="the keyword is new")

KEY = r"SOFTWARE\Contoso\Orders"
GROUPS = {"Orders": {"resources": {"Orders": {"checkpoints": [KEY]}}}}
CLUSTER = {
    "cluster": {"release": 2022, "nodes": ["NODE1", "NODE2"], "groups": GROUPS},
    "registry": {"all": {rf"HKLM\{KEY}": {"Port": 80}}},
}
READ = f"QueryValueEx(OpenKey(HKEY_LOCAL_MACHINE, {KEY!r}), 'Port')"
USES = {
    "import winreg": f"winreg.QueryValueEx(winreg.OpenKey(winreg.HKEY_LOCAL_MACHINE, {KEY!r}), 'Port')",
    "from winreg import HKEY_LOCAL_MACHINE, OpenKey, QueryValueEx": READ,
    "import time": "time.sleep(3600), time.monotonic()",
    "from time import monotonic, sleep": "sleep(3600), monotonic()",
    "from datetime import datetime": "datetime.now()",
    "from random import random": "random()",
    "import os": "os.name, os.pathsep",
    "from os import name": "name",
    "import sys": "sys.platform",
    "from sys import platform": "platform",
    "from platform import system": "system()",
    "from socket import gethostname": "gethostname()",
    "import win32serviceutil": "win32serviceutil.ServiceFramework.__name__",
}


@pytest.mark.parametrize(("statement", "use"), USES.items(), ids=USES)
def test_a_lazy_import_gives_the_simulated_module(program, statement, use):
    def run(keyword):
        text = f"{keyword}{statement}\ndef main(): print({use})\nmain()"
        return failsim.Simulation(CLUSTER).run(program(text), on="NODE1").output

    assert run("lazy ") == run("") != ""
    assert sys.get_lazy_imports_filter() is None


def test_each_process_has_its_own_copy_of_a_lazy_module(program, tmp_path):
    (tmp_path / "tally.py").write_text("jobs = 0", encoding="utf-8")
    counting = program("lazy import tally\ntally.jobs += 1\nprint(tally.jobs)")
    sim = failsim.Simulation(CLUSTER)
    assert [sim.run(counting, on=node).output.strip() for node in ("NODE1", "NODE2")] == ["1", "1"]
