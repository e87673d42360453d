"""`failsim report` writes complete files with portable names, or nothing."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from failsim.cli import main
from failsim.judge.verdict import Verdict
from failsim.report.folder import RESERVED, ReportFormat, can_draw, render_reports, sanitize_filename, write_reports
from failsim.report.missing_matplotlib import MATPLOTLIB_MISSING
from failsim.report.page.document import list_linked_files
from tests.library import ROOT, scenario
from tests.support.runs import run_once

EDIT = ROOT / "scenarios" / "offline-edit.yaml"
PLAIN = ("--form", "markdown", "--form", "junit", "--form", "trace")


def called(capsys: pytest.CaptureFixture[str], *arguments: str) -> tuple[int, str, str]:
    with pytest.raises(SystemExit) as end:
        main(list(arguments), prog_name="failsim")
    out, err = capsys.readouterr()
    return int(end.value.code or 0), out, err


@pytest.mark.slow
def test_each_format_is_written_and_listed(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    pytest.importorskip("matplotlib")
    status, out, err = called(capsys, "report", str(EDIT), "--out", str(tmp_path / "r"))
    assert (status, err) == (0, f"{EDIT}: PASS\nPASS: 1 of 1 scenario passed; proved for every timing.\n")
    made = sorted((tmp_path / "r").iterdir())
    assert [path.name for path in made] == [
        "junit.xml", "offline-edit.html", "offline-edit.md", "offline-edit.png", "offline-edit.svg",
        "offline-edit.trace.json",
    ]  # fmt: skip
    assert sorted(out.split()) == [str(path) for path in made]


@pytest.mark.long
@pytest.mark.slow
def test_run_writes_the_same_reports(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    pytest.importorskip("matplotlib")
    assert called(capsys, "run", str(EDIT), "--report", str(tmp_path / "a"))[0] == 0
    assert called(capsys, "report", str(EDIT), "--out", str(tmp_path / "b"))[0] == 0
    for path in (tmp_path / "a").iterdir():
        assert path.read_bytes() == (tmp_path / "b" / path.name).read_bytes()


def test_a_failing_scenario_is_reported_with_status_1(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    text = EDIT.read_text(encoding="utf-8").replace("{fate: lost, cause: offline-edit}", "kept")
    (tmp_path / "x.yaml").write_text(text, encoding="utf-8")
    status, _, err = called(capsys, "report", str(tmp_path / "x.yaml"), *PLAIN, "--out", str(tmp_path))
    assert status == 1
    loss = "Port = 8080 is lost, because it was set while Spooler was offline"
    assert err.startswith(f"{tmp_path / 'x.yaml'}: FAIL\n    {loss}\n")
    assert 'failures="1"' in (tmp_path / "junit.xml").read_text(encoding="utf-8")


def test_scenarios_with_the_same_name_get_separate_files() -> None:
    verdict = run_once(scenario("offline-edit"))
    names = ["a/x.yaml", "b/X.yaml", "c\\x.yaml", "x-2.yaml", "junit.yaml", "AUX.yaml", ""]
    made = render_reports(
        [Verdict(verdict.history, file=name) for name in names], {ReportFormat.MARKDOWN, ReportFormat.JUNIT}
    )
    assert list(made) == [
        "x.md", "X-2.md", "x-3.md", "x-2-2.md", "junit-2.md", "AUX-.md", "scenario.md", "junit.xml",
    ]  # fmt: skip


def test_multiple_pages_get_an_index() -> None:
    """Which no scenario's page takes the place of; pages of one, and other forms, have none."""
    verdict = run_once(scenario("offline-edit"))
    both = [Verdict(verdict.history, file=name) for name in ("a.yaml", "index.yaml")]
    assert list(render_reports(both, {ReportFormat.PAGE})) == ["a.html", "index-2.html", "index.html"]
    assert "index.html" not in render_reports(both[:1], {ReportFormat.PAGE})
    assert b"./index.html" not in render_reports(both[:1], {ReportFormat.PAGE})["a.html"]
    assert "index.html" not in render_reports(both, {ReportFormat.MARKDOWN})


@given(st.text())
def test_a_name_is_legal_on_ntfs(name: str) -> None:
    """No reserved character or device, no dot or blank at the end; and what is legal stays as it is."""
    made = sanitize_filename(name)
    assert made
    assert not set(made) & set('<>:"/\\|?*')
    assert all(ord(char) >= 32 for char in made)
    assert made[-1] not in ". "
    assert made.split(".")[0].rstrip().lower() not in RESERVED
    assert sanitize_filename(made) == made


def test_every_kind_of_file_in_a_folder_can_be_written_again(tmp_path: Path) -> None:
    forms = [form for form in ReportFormat if form is not ReportFormat.FIGURE or can_draw()]
    reports = render_reports([run_once(EDIT)], forms) | list_linked_files()
    write_reports(tmp_path, reports)
    write_reports(tmp_path, dict.fromkeys(reports, b"newer"))
    assert {path.name: path.read_bytes() for path in tmp_path.iterdir()} == dict.fromkeys(reports, b"newer")


WRONG = [
    (("report", "--out", "x"), "Missing argument"),
    (("report", "no-such.yaml", "--out", "x"), "file not found"),
    (("report", str(EDIT), *PLAIN, "--out", str(EDIT)), "cannot be written"),
    (("report", str(EDIT), *PLAIN, "--out", str(EDIT / "x")), "choose another path"),
    (("report", str(EDIT), "--form", "pdf", "--out", "x"), "'pdf' is not one of"),
    (("run", str(EDIT), "--report", str(EDIT)), "cannot be written"),
]


@pytest.mark.parametrize(("arguments", "says"), WRONG, ids=lambda each: " ".join(each)[-30:])
def test_usage_error_is_one_line(capsys: pytest.CaptureFixture[str], arguments: tuple[str, ...], says: str) -> None:
    if "--report" in arguments:
        pytest.importorskip("matplotlib")  # otherwise a note about the figures comes first
    status, out, err = called(capsys, *arguments)
    assert (status, out) == (2, "")
    assert says in err
    assert err.count("\n") == 1


def without_matplotlib(*arguments: str) -> subprocess.CompletedProcess[str]:
    script = "import sys\nsys.modules['matplotlib'] = None\nfrom failsim.cli import main\nmain(sys.argv[1:])"
    variables = {**os.environ, "PYTHONPATH": str(ROOT / "sim"), "PYTHONIOENCODING": "cp1252"}
    call = [sys.executable, "-c", script, *arguments]
    return subprocess.run(call, env=variables, capture_output=True, encoding="cp1252", check=False)


@pytest.mark.long
@pytest.mark.slow
def test_without_matplotlib_the_extra_is_named(tmp_path: Path) -> None:
    """Where a figure is asked for, nothing is written; where everything is, all the rest."""
    asked = without_matplotlib("report", str(EDIT), "--form", "figure", "--out", str(tmp_path / "a"))
    assert (asked.returncode, asked.stdout, asked.stderr) == (2, "", f"failsim: {MATPLOTLIB_MISSING}\n")
    assert "pip install matplotlib" in MATPLOTLIB_MISSING
    assert not (tmp_path / "a").exists()
    every = without_matplotlib("report", str(EDIT), "--out", str(tmp_path / "b"))
    assert (every.returncode, every.stderr.splitlines()[0]) == (
        0,
        f"failsim: figures were skipped: {MATPLOTLIB_MISSING}",
    )
    assert len(every.stdout.split()) == 4
