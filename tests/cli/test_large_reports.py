"""Reports that do not fit in memory wait in a temporary file."""

import tempfile
from importlib import import_module
from pathlib import Path

import pytest
from click.testing import CliRunner

from failsim.cli import main

COMMAND = import_module("failsim.cli.report")


@pytest.fixture(autouse=True)
def suite(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path / "temp"))
    Path("a.yaml").write_text(
        "cluster: {release: 2019, nodes: [A, B], groups: {X: {resources: {P: {}}}, Y: {resources: {Q: {}}}}}\n"
        "for_each: role\nexpect: {roles: {<role>: {online: true}}}\n"
    )


def report(folder):
    result = CliRunner().invoke(main, ["report", "a.yaml", "--out", folder], catch_exceptions=False)
    return result, {path.name: path.read_bytes() for path in Path(folder).glob("*")}


def test_they_are_the_same_and_leave_no_temporary_file(monkeypatch):
    _, expected = report("small")
    Path("temp").mkdir()
    monkeypatch.setattr(COMMAND, "_MAX_IN_MEMORY", sum(map(len, expected.values())) // 2)
    result, files = report("large")
    assert (result.exit_code, len(files), files, list(Path("temp").iterdir())) == (0, 9, expected, [])


def test_an_unusable_temporary_folder_is_an_error(monkeypatch):
    monkeypatch.setattr(COMMAND, "_MAX_IN_MEMORY", 1)
    result, files = report("large")
    assert (result.exit_code, files) == (2, {})


def test_an_index_of_the_users_is_not_replaced():
    Path("docs").mkdir()
    Path("docs/index.md").write_text("# Mine\n", "utf-8")
    result, files = report("docs")
    assert (result.exit_code, files["index.md"].rstrip()) == (2, b"# Mine")
