"""A call of `failsim runbook` loads only what it needs."""

import gc
import subprocess
import sys

import pytest

from failsim.__main__ import run
from tests.support.builder import nodes

CLUSTER = nodes("A", "B").checkpoint("Billing", "Ledger", r"SOFTWARE\Ledger", Port=80)
OFFLINE_EDIT = r"""Stop-ClusterResource Ledger
Set-ItemProperty HKLM:\SOFTWARE\Ledger Port 8080
Start-ClusterResource Ledger
"""
NOT_NEEDED = (
    "email",
    "failsim.cli.explore",
    "failsim.inventory.audit",
    "failsim.inventory.reader",
    "failsim.scripts.report.formats.items",
    "failsim.report.page",
    "failsim.rules",
    "failsim.scripts.runbook.pairs",
    "failsim.scripts.batch.state",
    "failsim.scripts.tsql",
    "failsim.syntax.tsql",
    "multiprocessing",
    "rich.progress",
    "rich.table",
    "statistics",
    "tomllib",
    "xml",
    "zipfile",
)


@pytest.fixture
def arguments(tmp_path):
    (tmp_path / "cluster.yaml").write_text(CLUSTER.to_yaml())
    (tmp_path / "change.ps1").write_text(OFFLINE_EDIT)
    return ["runbook", str(tmp_path / "change.ps1"), "--cluster", str(tmp_path / "cluster.yaml")]


def run_process(arguments, setup):
    code = f"import atexit, sys\nfrom failsim.__main__ import run\n{setup}\nrun()"
    command = [sys.executable, "-c", code, *arguments]
    return subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)


@pytest.mark.long
@pytest.mark.slow
def test_a_short_powershell_script_imports_only_what_it_needs(arguments):
    done = run_process(arguments, "atexit.register(lambda: print(*sys.modules))")
    *result, modules = done.stdout.splitlines()
    assert (done.returncode, done.stderr) == (1, "")
    assert any(line.startswith("Fix: move line 2") for line in result)
    assert set(NOT_NEEDED) & set(modules.split()) == set()


def test_the_quick_exit_keeps_output_exit_code_and_exit_handlers():
    setup = """
def main():
    import simpy.core
    atexit.register(print, "handler", "importlib.metadata" in sys.modules, simpy.Environment.__name__, end="")
    print("buffered", end=" ")
    sys.exit(3)
sys.modules["failsim.__main__"].main = main
"""
    done = run_process([], setup)
    assert (done.returncode, done.stdout, done.stderr) == (3, "buffered handler False Environment", "")


def test_a_call_from_another_program_leaves_its_process_alone(capsys):
    before = gc.get_threshold()
    with pytest.raises(SystemExit, match="0"):
        run(["--version"], prog_name="failsim")
    assert capsys.readouterr().out.startswith("failsim ")
    assert gc.get_threshold() == before
