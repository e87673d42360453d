"""A cluster, a passing and a failing script, and a function that writes a project's files."""

from pathlib import Path

from tests.support.builder import nodes

CLUSTER = nodes("NODE1", "NODE2").checkpoint("Print", "Spooler", r"SOFTWARE\Contoso", Port=80)
GOOD = "Set-ItemProperty HKLM:\\SOFTWARE\\Contoso Port 81\n"
LOST = f"Stop-ClusterResource Spooler\n{GOOD}Start-ClusterResource Spooler\n"


def create(files):
    for name, text in files.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text(text, "utf-8")
