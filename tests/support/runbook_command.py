"""Run `failsim runbook` on a print cluster. Import the `folder` fixture too: it writes the cluster file."""

from pathlib import Path

import pytest
from click.testing import CliRunner

from failsim.cli import main
from tests.support.builder import nodes

CLUSTER = nodes("NODE1", "NODE2", profile="wsfc").checkpoint(
    "Print Group", "Spooler", r"SOFTWARE\Contoso\Spooler", Port=80
)
KEY = r"HKLM\SOFTWARE\Contoso\Spooler"
SET = r"Set-ItemProperty HKLM:\SOFTWARE\Contoso\Spooler Port {}"
ADD = rf"reg add {KEY} /v Port /t REG_DWORD /d {{}} /f"
STOP, START = "Stop-ClusterResource Spooler", "Start-ClusterResource Spooler"


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("cluster.yaml").write_text(CLUSTER.to_yaml(), "utf-8")


def runbook(file, text, *options):
    Path(file).write_text(text, "utf-8")
    return CliRunner().invoke(main, ["runbook", file, "--cluster", "cluster.yaml", *options])
