"""Module paths and names of earlier releases still resolve, under both `failsim.` and `sim.`."""

import dataclasses
import io
import pickle
import sys
from importlib import import_module

import pytest

import failsim
from failsim.compat import read_table
from failsim.report.console.terminal import console
from tests.library import ROOT
from tests.support.clean_python import python

MODULES, NAMES = read_table()


@pytest.mark.parametrize("top", ["failsim", "sim"])
def test_every_row_resolves_to_the_current_object(top):
    def old(name):
        return import_module(top + name.removeprefix("failsim"))

    def importable(rows):  # the live backend needs Linux
        return [row for row in rows.items() if sys.platform != "win32" or not row[1].startswith("failsim.live")]

    for before, now in importable(MODULES):
        assert old(before) is import_module(now) or hasattr(old(before), "__path__"), before
    for before, now in importable(NAMES):
        (module, name), (home, current) = before.split(":"), now.split(":")
        assert getattr(old(module), name) is getattr(import_module(home), current), before


def test_an_old_package_gives_its_modules_and_names():
    from failsim.clusters import ClusterError, importing

    assert ClusterError is import_module("failsim").ClusterError
    assert importing is import_module(MODULES["failsim.clusters.importing"])


def test_the_released_runbook_printer_matches_the_result():
    from failsim.report.runbook_result import show_runbook

    result = failsim.check_procedure("x.cmd", ROOT / "scenarios/offline-edit.yaml", text=r"reg add HKLM\SOFTWARE\X /f")
    old, new = io.StringIO(), io.StringIO()
    show_runbook(result.verdict, result.context, console(old, width=80))
    result.show(console(new, width=80))
    assert old.getvalue() == new.getvalue() != ""


def test_the_released_runbook_class_builds_a_scenario():
    from failsim.scenario.runbook import Runbook

    text = "Enter-PSSession node2\nreg add HKLM\\SOFTWARE\\Contoso\\Spooler /v Port /d 1 /f"
    runbook = Runbook(text, "x.txt", failsim.load(ROOT / "scenarios/offline-edit.yaml"), on=None, pace=1_000_000)
    assert [(line.label, line.node) for line in runbook.lines] == [("line 2", "NODE2")]
    assert failsim.run(runbook.scenario(failing="NODE1")).writes["line 2"].cause is failsim.Cause.WRONG_NODE


@pytest.mark.parametrize(
    ("module", "name", "fields"),
    [
        ("gate.check", "Detail", {"verbose": True}),
        ("gate.settings", "Layer", {"values": {"strict": True}}),
        ("gate.settings", "Settings", {"include": ()}),
        ("report.acceptance", "Acceptance", {"suppressed": ()}),
        ("report.file_report", "FileReport", {"file": "a.ps1", "name": "a.ps1"}),
    ],
)
def test_released_dataclasses_are_still_dataclasses(module, name, fields):
    made = getattr(import_module(f"failsim.{module}"), name)(**fields)
    assert dataclasses.replace(made, **fields) == made


def test_a_pickle_with_an_old_path_loads():
    assert pickle.loads(b"cfailsim.history.verdict\nFate\n.") is import_module("failsim").Fate


def test_names_that_never_existed_still_fail():
    with pytest.raises(ModuleNotFoundError):
        import_module("failsim.clusters.nothing")
    assert not hasattr(import_module("failsim.judge.fates.fate"), "nothing")


@pytest.mark.slow
def test_current_names_do_not_load_the_table():
    code = (
        "import failsim, failsim.cli; failsim.run('scenarios/offline-edit.yaml').to_json(); "
        "print(failsim.compat.read_table.cache_info().misses)"
    )
    assert python(ROOT, "-c", code, path=ROOT / "sim") == (0, "0\n", "")
