"""failsim installed from a wheel without extras, in a fresh environment and an unrelated project."""

from __future__ import annotations

import os
import shlex
import shutil
import subprocess
from pathlib import Path

import pytest

from tests.environment import Environment
from tests.library import ROOT
from tests.pytest_plugin.conftest import EDIT
from tests.snapshots.ci_files import SCENARIO_JOB

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(
        not os.environ.get("FAILSIM_CI"),
        reason="needs FAILSIM_CI=1: it builds a wheel and installs it from the registry",
    ),
]


class Foreign:
    """An environment and a folder."""

    def __init__(self, base: Path) -> None:
        self.environment = Environment(base, "pip", "pytest", "pytest-xdist")
        self.folder = base / "project"
        (self.folder / "scenarios").mkdir(parents=True)
        (self.folder / "scenarios" / "good.yaml").write_text(EDIT, encoding="utf-8")

    def python(self, *arguments: str) -> tuple[int, str, str]:
        """Status, output and errors of a call in the project."""
        done = self.environment.run(*arguments, folder=self.folder)
        return done.returncode, done.stdout, done.stderr

    def pytest(self, *arguments: str) -> tuple[int, str]:
        """Status and output of pytest there, with warnings as errors."""
        status, out, _ = self.python("-m", "pytest", "-W", "error", *arguments)
        return status, out


@pytest.fixture(scope="module")
def foreign(tmp_path_factory: pytest.TempPathFactory) -> Foreign:
    """The environment, made once."""
    return Foreign(tmp_path_factory.mktemp("foreign"))


@pytest.mark.long
@pytest.mark.parametrize("workers", [pytest.param((), marks=pytest.mark.long), ("-n", "2")], ids=["alone", "xdist"])
def test_scenarios_run_as_tests_in_an_external_project(foreign: Foreign, workers: tuple[str, ...]) -> None:
    """Passing, failing, wrong, and golden verdicts."""
    failing = foreign.folder / "scenarios" / "failing.yaml"
    wrong = foreign.folder / "scenarios" / "wrong.yaml"
    status, out = foreign.pytest("scenarios", *workers)
    assert (status, "1 passed" in out) == (0, True), out
    failing.write_text(EDIT.replace("{fate: lost, cause: offline-edit}", "kept"), encoding="utf-8")
    status, out = foreign.pytest("scenarios", *workers)
    assert (status, "1 failed, 1 passed" in out) == (1, True), out
    assert "restored its checkpoint over the change" in " ".join(out.split())
    assert "Traceback" not in out
    failing.unlink()
    wrong.write_text(EDIT.replace("preferred_owners", "prefered_owners"), encoding="utf-8")
    status, out = foreign.pytest("scenarios", *workers)
    line = EDIT.partition("preferred_owners")[0].count("\n") + 1
    assert f"scenarios/wrong.yaml:{line}:7: unknown key 'prefered_owners'" in out
    assert status != 0
    wrong.unlink()
    assert foreign.pytest("scenarios", "--failsim-update", *workers)[0] == 0
    golden = foreign.folder / "reports" / "verdicts" / "scenarios" / "good.txt"
    committed = (ROOT / "reports" / "verdicts" / "scenarios" / "offline-edit.txt").read_text(encoding="utf-8")
    assert golden.read_text(encoding="utf-8") == committed
    assert foreign.pytest("scenarios", *workers)[0] == 0
    golden.write_text("something else\n", encoding="utf-8")
    assert foreign.pytest("scenarios", *workers)[0] == 1
    golden.unlink()
    golden.parent.rmdir()


@pytest.mark.long
def test_without_extras_reports_have_figures(foreign: Foreign) -> None:
    status, out, err = foreign.python("-m", "failsim", "run", "scenarios/good.yaml")
    assert (status, err) == (0, "")
    assert "LOST (offline-edit)" in out
    status, out, err = foreign.python("-m", "failsim", "report", "scenarios/good.yaml", "--out", "out")
    assert status == 0, err
    assert sorted(path.name for path in (foreign.folder / "out").iterdir()) == [
        "good.html",
        "good.md",
        "good.png",
        "good.svg",
        "good.trace.json",
        "junit.xml",
    ]


@pytest.mark.long
def test_help_and_import_stay_light(foreign: Foreign) -> None:
    """No module of a dependency but click's for `--help`; none at all for `import failsim`."""
    heavy = "{'simpy', 'msgspec', 'yaml', 'rich', 'matplotlib', 'pytest'}"
    status, out, _ = foreign.python(
        "-c", f"import sys, failsim\nprint(sorted(({heavy} | {{'click'}}) & set(sys.modules)))"
    )
    assert (status, out.strip()) == (0, "[]")
    script = (
        f"import sys\nfrom failsim.cli import main\ntry: main(['--help'])\nfinally: print({heavy} & set(sys.modules))"
    )
    status, out, _ = foreign.python("-c", script)
    assert (status, out.splitlines()[-1]) == (0, "set()")


@pytest.mark.long
def test_new_user_can_get_a_failing_scenario_in_ci(foreign: Foreign, tmp_path: Path) -> None:
    """The job in the manual installs failsim, and reports the failing test of a generated suite."""
    expected = "expect:\n  writes: {edit: kept}\n"
    shutil.copytree(foreign.environment.folder.parent / "wheel", tmp_path / "vendor")
    init = r'failsim init --suite --nodes N1,N2 --release 2022 --witness disk --service App --checkpoint "SOFTWARE\A"'
    foreign.environment.run("-m", *shlex.split(init), folder=tmp_path)
    scenario = tmp_path / "scenarios" / "offline-edit.yaml"
    scenario.write_text(scenario.read_text(encoding="utf-8").split("\nexpect:")[0] + "\n" + expected, encoding="utf-8")
    path = os.pathsep.join([str(foreign.environment.python.parent), os.environ["PATH"]])
    kept = {name: value for name, value in os.environ.items() if not name.startswith(("PYTEST", "PYTHON", "COV"))}
    summary = tmp_path / "summary.md"
    done = [
        subprocess.run(
            ["bash", "-c", command],
            cwd=tmp_path,
            env={**kept, "PATH": path, "CI": "true", "GITHUB_STEP_SUMMARY": str(summary)},
            capture_output=True,
            text=True,
            check=False,
        )
        for command in SCENARIO_JOB.typed()
    ]
    assert [each.returncode for each in done] == [0, 1, 0], done
    assert "First failure: FailsimTest = 1 is lost, because it was set while App was offline" in done[1].stdout
    assert "offline-edit" in summary.read_text(encoding="utf-8")
    assert 'failures="1"' in (tmp_path / "failsim-reports" / "junit.xml").read_text(encoding="utf-8")


def test_the_wheel_has_the_examples(foreign: Foreign, tmp_path: Path) -> None:
    assert foreign.python("-m", "failsim", "examples", "--copy", str(tmp_path))[0] == 0
    examples = {path.name for path in (ROOT / "scenarios").rglob("*")} - {"README.md"}
    assert {path.name for path in tmp_path.rglob("*")} == examples
    assert foreign.python("-m", "failsim", "audit", str(tmp_path / "made-up-cluster"))[0] == 1
    assert foreign.python("-m", "failsim", "run", str(tmp_path / "helpful-tool.yaml"))[0] == 0
