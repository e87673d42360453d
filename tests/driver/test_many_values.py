"""A badly timed import of many values gives one explanation and one suggested command."""

from __future__ import annotations

import cProfile
import io
from pathlib import Path

import pytest

import failsim
from failsim.report.console.scenario_result import show_scenario
from failsim.report.console.terminal import console
from failsim.report.markdown import markdown
from tests.library import ROOT
from tests.support.runs import run_once

MANY = 300

OFFLINE = (ROOT / "scenarios" / "offline-edit.yaml").read_text(encoding="utf-8").partition("steps:")[0]


TIDY = (
    "at: 10s, do: cluster res Spooler /offline",
    "at: 15s, on: NODE1, do: reg import printers.reg, as: edit",
    "at: 20s, do: cluster res Spooler /online",
)


def imported(folder: Path, *steps: str, many: int = MANY) -> failsim.Run:
    """The run of these steps, which may import `printers.reg`: so many values below the spooler's key."""
    values = "".join(f'"Printer{number}"=dword:{number:08x}\n' for number in range(many))
    key = r"[HKEY_LOCAL_MACHINE\SOFTWARE\Contoso\Spooler]"
    (folder / "printers.reg").write_text(f"Windows Registry Editor Version 5.00\n\n{key}\n{values}", encoding="utf-8")
    scenario = folder / "import.yaml"
    scenario.write_text(OFFLINE + "steps:\n" + "".join(f"  - {{{step}}}\n" for step in steps), encoding="utf-8")
    return run_once(failsim.load(scenario))


@pytest.fixture
def tidy(tmp_path: Path) -> failsim.Run:
    return imported(tmp_path, *TIDY)


@pytest.mark.slow
def test_advice_repeats_the_import_instead_of_each_value(tidy: failsim.Run) -> None:
    """Nobody types 300 lines. A .reg file is read where it lies, so that the node matters (fact 109)."""
    for write in tidy.writes["edit"]:
        assert write.fate is failsim.Fate.LOST
        assert write.advice == (
            'cluster resource "Spooler" /online /wait',
            "reg import printers.reg",
            'cluster resource "Spooler" /offline /wait',
        )
        assert write.advised.node == "NODE1"
        assert write.advised.fate is failsim.Fate.KEPT


@pytest.mark.slow
def test_advice_moves_the_import_to_the_owner_node(tmp_path: Path) -> None:
    run = imported(
        tmp_path,
        "at: 10s, on: NODE2, do: reg import printers.reg, as: edit",
        "at: 60s, do: 'cluster group \"Print Group\" /moveto:NODE2'",
    )
    advised = run.writes["edit"].advised
    assert (advised.commands, advised.node) == (("reg import printers.reg",), "NODE1")


@pytest.mark.slow
def test_writes_with_the_same_fate_are_reported_once(tidy: failsim.Run) -> None:
    out = io.StringIO()
    show_scenario(tidy, console(out, width=100))
    for text in (out.getvalue(), markdown(tidy)):
        assert f"to 0 on NODE1, and made {MANY - 1} more changes with the same command." in " ".join(text.split())
        assert "Printer7" not in text
        assert len(text.splitlines()) < 60


def test_few_values_are_reported_individually(tmp_path: Path) -> None:
    edits = (
        f"at: {at}s, on: NODE2, do: 'reg add HKLM\\SOFTWARE\\Contoso\\Spooler /v V{at} /f'" for at in range(10, 30)
    )
    run = imported(tmp_path, *edits)
    assert len(run.listed_writes) == 20, "each has a command of its own"
    for at, write in zip(range(10, 30), run.writes, strict=True):
        assert [f"/v V{at} " in line for line in write.advice] == [True], "advised like the others, with its own value"


@pytest.mark.long
@pytest.mark.slow
def test_work_is_linear_in_file_size(tmp_path: Path) -> None:
    """Counted in calls, the run, its verdict and its advice: twice the values, twice the work."""
    calls = []
    for many in (200, 400):
        with cProfile.Profile() as profile:
            run = imported(tmp_path, *TIDY, many=many)
            assert len({write.advice for write in run.writes["edit"]}) == 1
        calls.append(sum(entry.callcount for entry in profile.getstats()))
    assert calls[1] < 2.3 * calls[0], calls
