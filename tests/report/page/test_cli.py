"""Commands write pages to the given path, and still print their output if a page cannot be written."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

import failsim
from failsim.cli import main
from failsim.report.page import comparison
from tests.library import ROOT, UNSAFE

EDIT = str(ROOT / "scenarios" / "offline-edit.yaml")


def called(capsys: pytest.CaptureFixture[str], *arguments: str) -> tuple[int, str, str]:
    with pytest.raises(SystemExit) as end:
        main(list(arguments), prog_name="failsim")
    out, err = capsys.readouterr()
    return int(end.value.code or 0), out, err


def test_the_demo_writes_its_page_and_says_where(
    capsys: pytest.CaptureFixture[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    status, out, _ = called(capsys, "demo")
    assert status == 0
    assert "in a browser: failsim-demo.html" in " ".join(out.split())
    assert "With the fix" in (tmp_path / "failsim-demo.html").read_text(encoding="ascii")


def test_demo_still_prints_when_its_default_page_cannot_be_written(
    capsys: pytest.CaptureFixture[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    Path("failsim-demo.html").write_bytes(b"mine")
    status, out, _ = called(capsys, "demo")
    assert (status, Path("failsim-demo.html").read_bytes()) == (0, b"mine")
    assert "failsim-demo.html: not written, because" in " ".join(out.split())


def test_runs_are_compared(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    file = tmp_path / "x.html"
    status, out, err = called(
        capsys, "compare", EDIT, "--policy", "overwrite", "--policy", "merge", "--page", str(file)
    )
    assert (status, err) == (0, f"Wrote {file}\n")
    *runs, scope = out.splitlines()
    assert [line.partition(";")[0] for line in runs] == ["overwrite: edit lost", "merge: edit kept"]
    assert scope.startswith("Each line shows one timing.")
    both = {policy: failsim.run(EDIT, policy=policy, check=False) for policy in ("overwrite", "merge")}
    assert file.read_text(encoding="ascii") == comparison(both)


def test_one_run_is_not_compared(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    status, out, err = called(capsys, "compare", EDIT, "--policy", "merge", "--page", str(tmp_path / "x.html"))
    assert (status, out) == (2, "")
    assert "give two scenarios, --policy twice, or --profile twice" in err


@pytest.mark.long
@pytest.mark.slow
def test_a_sweep_has_a_page(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    file = tmp_path / "x.html"
    sweep = str(UNSAFE / "maintenance-window.yaml")
    status, _, err = called(capsys, "sweep", sweep, "--seeds", "8", "--jobs", "1", "--page", str(file))
    assert (status in (0, 1), err) == (True, f"Wrote {file}\n")
    assert '"unit":"seed"' in file.read_text(encoding="ascii")


@pytest.mark.long
@pytest.mark.slow
def test_a_check_has_a_page_with_its_map(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    """The output and exit code are those of the check, whose document includes the map's."""
    file = tmp_path / "x.html"
    race = str(UNSAFE / "race-with-failover.yaml")
    both = ("--map", "edit", "--map", "step/2", "--page", str(file))
    status, out, err = called(capsys, "check", race, "--jobs", "1", *both)
    assert (status, err) == (1, f"Wrote {file}\n")
    assert "FAIL: Port = 8080 is lost if it is set from 0.3 s before NODE1 crashes" in out
    assert "step 1 (edit), 10 s to 40 s" in out
    text = file.read_text(encoding="ascii")
    assert '"unit":"schedule"' in text
    _, out, _ = called(capsys, "check", race, "--jobs", "1", "--json", *both)
    document = json.loads(out)
    fates = document["writes"]["edit"]["fates"].values()
    assert document["schedules"] == sum(fate["schedules"] for fate in fates)
    assert len(document["map"]["regions"]) == 3
    assert file.read_text(encoding="ascii") == text
