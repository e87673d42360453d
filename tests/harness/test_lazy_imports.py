"""A program behaves the same with Python 3.15's `lazy import` as with an ordinary import."""

import sys
from types import SimpleNamespace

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


DECLARATIONS = ["lazy ", "__lazy_modules__ = ['absent_db', 'json']\n"]


@pytest.mark.parametrize("lazy", DECLARATIONS)
def test_a_missing_library_is_not_hidden_by_a_handler(program, lazy):
    text = f"{lazy}import absent_db\ntry: absent_db.connect()\nexcept Exception: pass"
    with pytest.raises(failsim.SimulationError, match="No module named 'absent_db'; install it"):
        failsim.Simulation(CLUSTER).run(program(text), on="NODE1")


@pytest.mark.parametrize("lazy", DECLARATIONS)
def test_a_stand_in_gives_its_attribute(program, lazy):
    tool = program(
        f"{lazy}from absent_db import LEVEL\nprint(LEVEL)", stand_ins={"absent_db": SimpleNamespace(LEVEL=2)}
    )
    assert failsim.Simulation(CLUSTER).run(tool, on="NODE1").output.strip() == "2"


@pytest.mark.parametrize("lazy", DECLARATIONS)
def test_a_function_of_a_module_with_a_lazy_import_can_have_a_stand_in(program, tmp_path, lazy):
    helper = f"{lazy}import json\ndef fetch(): 1 / 0\ntext = json.dumps(fetch())"
    (tmp_path / "helper.py").write_text(helper, "utf-8")
    tool = program("import helper\nprint(helper.text)", stand_ins={"helper.fetch": lambda: 7})
    assert failsim.Simulation(CLUSTER).run(tool, on="NODE1").output.strip() == "7"


def test_a_lazy_import_still_breaks_a_cycle(program, tmp_path):
    (tmp_path / "first.py").write_text("lazy from second import B\nA = 1\ndef add(): return A + B", "utf-8")
    (tmp_path / "second.py").write_text("from first import A\nB = A + 1", "utf-8")
    assert (
        failsim.Simulation(CLUSTER).run(program("import first\nprint(first.add())"), on="NODE1").output.strip() == "3"
    )


def test_a_stand_in_gives_its_attribute_after_a_run_with_the_real_module(program, tmp_path):
    (tmp_path / "flags.py").write_text("DRY = True", "utf-8")
    for stand_ins, expected in (({}, "True"), ({"flags": SimpleNamespace(DRY=False)}, "False")):
        tool = program("lazy from flags import DRY\nprint(DRY)", stand_ins=stand_ins)
        assert failsim.Simulation(CLUSTER).run(tool, on="NODE1").output.strip() == expected
