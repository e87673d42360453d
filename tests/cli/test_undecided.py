"""No output shows a pass for a procedure with an unresolved line."""

import subprocess
import sys
from pathlib import Path

import pytest
from click.testing import CliRunner

from failsim.cli import main
from tests.pytest_plugin.conftest import QUIET
from tests.support import runbook_command
from tests.support.license_server import CLUSTER, EDIT


def call(line):
    return CliRunner().invoke(main, line.split())


@pytest.fixture(autouse=True)
def doubtful(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("scenarios").mkdir()
    Path("cluster.yaml").write_text(CLUSTER.to_yaml(), "utf-8")
    Path("ticket.txt").write_text(f"rem seats\n{EDIT} & widget.exe\n", "utf-8")
    assert call("runbook ticket.txt --cluster cluster.yaml --scenario scenarios/a.yaml --page a.html").exit_code == 3


@pytest.mark.parametrize("files", [1, 2])
def test_run_reports_the_unresolved_line(files):
    output = call("run" + " scenarios/a.yaml" * files)
    assert "line 2 was not analyzed" in output.output
    assert output.output.splitlines()[-1].startswith("INCONCLUSIVE: ")


@pytest.mark.slow
def test_reports_include_the_unresolved_line():
    call("report scenarios/a.yaml --out out")
    for pattern in ("*.md", "*.xml"):
        assert "line 2 was not analyzed" in next(Path("out").glob(pattern)).read_text("utf-8")
    assert '">inconclusive</td>' in Path("a.html").read_text("utf-8")


@pytest.mark.slow
def test_pytest_does_not_pass_an_unresolved_line():
    command = [sys.executable, "-m", "pytest", *QUIET, "-o", "failsim_scenarios=scenarios", "scenarios"]
    ran = subprocess.run(command, capture_output=True, check=False)
    assert ran.returncode == 1
    assert b"line 2 was not analyzed" in ran.stdout


@pytest.mark.slow
def test_page_shows_fail_when_a_check_finds_a_loss():
    Path("cluster.yaml").write_text(runbook_command.CLUSTER.to_yaml(), "utf-8")
    Path("edit.ps1").write_text(runbook_command.SET.format(8080), "utf-8")
    assert call("runbook edit.ps1 --cluster cluster.yaml --check --disturbed --page b.html").exit_code == 1
    page = Path("b.html").read_text("utf-8")
    assert "<h1>FAIL: " in page
    assert " during the procedure: " in page
