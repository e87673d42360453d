"""The pytest plugin: collection, failure output, golden verdicts, xdist and the fixture."""

from __future__ import annotations

import os
import re
from pathlib import Path

import pytest

from tests.pytest_plugin.conftest import EDIT, Project

WRONGLY_EXPECTED = EDIT.replace("{fate: lost, cause: offline-edit}", "kept")
MISSPELT = EDIT.replace("preferred_owners", "prefered_owners")
TITLE = "A manual edit made while the service is offline is lost"
SNAPSHOT = Path(__file__).parent / "failing.txt"

WITH_AND_WITHOUT_WORKERS = pytest.mark.parametrize(
    "workers", [(), pytest.param(("-n", "2"), marks=[pytest.mark.slow, pytest.mark.long])], ids=["alone", "xdist"]
)


# --- what is collected --------------------------------------------------------------------------------------------


def test_a_folder_on_the_command_line_gives_its_scenarios(project: Project) -> None:
    project.write("scenarios/one.yaml")
    project.write("scenarios/deep/two.yml", "# a comment first\n---\n" + EDIT)
    project.write("scenarios/values.yaml", "port: 80\n")
    project.write("scenarios/of-another-tool.yaml", "scenario:\n  name: default\n")
    result = project.run("scenarios", "--collect-only", "-q")
    result.stdout.fnmatch_lines([f"scenarios/deep/two.yml::{TITLE}", f"scenarios/one.yaml::{TITLE}", "*2 tests*"])


def test_a_file_on_the_command_line_is_run(project: Project) -> None:
    project.write("one.yaml")
    project.run("one.yaml").assert_outcomes(passed=1)
    project.run(f"one.yaml::{TITLE}").assert_outcomes(passed=1)


@WITH_AND_WITHOUT_WORKERS
def test_nothing_is_collected_by_default(project: Project, workers: tuple[str, ...]) -> None:
    """Also not from the folders that an ini file names, which are not given on the command line; nor by a worker."""
    project.write("tests/one.yaml")
    project.write("tests/test_it.py", "def test_it():\n    pass\n")
    project.run().assert_outcomes(passed=1)
    project.write("pytest.ini", "[pytest]\ntestpaths = tests\n")
    (project.folder / "tox.ini").unlink()
    project.run(*workers).assert_outcomes(passed=1)


@WITH_AND_WITHOUT_WORKERS
def test_the_ini_option_names_scenarios(project: Project, workers: tuple[str, ...]) -> None:
    project.write("tox.ini", "[pytest]\nfailsim_scenarios = drills/**/*.yaml 'old drills/*.yaml'\n")
    for name in ("drills/one.yaml", "drills/a/b/two.yaml", "old drills/three.yaml", "elsewhere/four.yaml"):
        project.write(name)
    project.run(*workers).assert_outcomes(passed=3)


@pytest.mark.slow
@WITH_AND_WITHOUT_WORKERS
def test_named_scenarios_run_also_beside_the_testpaths(project: Project, workers: tuple[str, ...]) -> None:
    """Who names them wants them: `testpaths = tests` is what most projects have, and it would leave them out unseen."""
    project.write("tox.ini", "[pytest]\ntestpaths = tests\nfailsim_scenarios = drills/*.yaml tests/**/*.yaml\n")
    project.write("tests/test_it.py", "def test_it():\n    pass\n")
    for name in ("drills/one.yaml", "tests/deep/two.yaml", "elsewhere/three.yaml"):
        project.write(name)
    project.run(*workers).assert_outcomes(passed=3)
    project.run("tests/test_it.py", *workers).assert_outcomes(passed=1)


def test_a_folder_names_all_its_scenarios(project: Project) -> None:
    project.write("tox.ini", "[pytest]\ntestpaths = tests\nfailsim_scenarios = drills\n")
    project.write("tests/test_it.py", "def test_it():\n    pass\n")
    project.write("drills/one.yaml")
    project.write("drills/deep/two.yml")
    project.run().assert_outcomes(passed=3)


@pytest.mark.parametrize("named", ["scenario/*.yaml", "scenarios/*.yml", "nowhere"])
def test_name_that_matches_nothing_is_an_error(project: Project, named: str) -> None:
    """Else a misspelt folder is a green CI for ever."""
    project.write("tox.ini", f"[pytest]\nfailsim_scenarios = scenarios/*.yaml {named}\n")
    project.write("scenarios/one.yaml")
    result = project.run()
    assert result.ret == pytest.ExitCode.USAGE_ERROR
    (said,) = [line for line in result.errlines if line.startswith("ERROR")]
    assert f"matches '{named}'" in said


def test_a_loss_that_nothing_expects_fails_and_gets_no_golden_verdict(project: Project) -> None:
    project.write("scenarios/one.yaml", EDIT.split("expect:", maxsplit=1)[0])
    result = project.run("scenarios", "--failsim-update")
    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(["*Port = 8080 is lost*", "1 not written*"])


@pytest.mark.long
@pytest.mark.slow
def test_labels_titles_files_and_a_marker_select(project: Project) -> None:
    project.write("s/one.yaml")
    project.write("s/two.yaml", EDIT.replace("as: edit", "as: tweak").replace("{edit:", "{tweak:"))
    for arguments, passed in (
        (("-k", "tweak"), 1),
        (("-k", "manual"), 2),
        (("-k", "two"), 1),
        (("-m", "failsim"), 2),
        (("-m", "not failsim"), 0),
    ):
        project.run("s", *arguments).assert_outcomes(passed=passed, deselected=2 - passed)


@pytest.mark.slow
def test_project_without_scenarios_has_no_overhead(project: Project) -> None:
    """Nothing of failsim's own dependencies is imported, and warnings as errors find none."""
    project.write(
        "test_it.py",
        "import sys\n\ndef test_it():\n"
        "    heavy = {'msgspec', 'yaml', 'simpy', 'rich', 'click', 'matplotlib', 'failsim.api', 'failsim.registry'}\n"
        "    assert not heavy & set(sys.modules)\n",
    )
    project.write("data.yaml", "a: 1\n")
    project.alone("-W", "error").assert_outcomes(passed=1)


# --- what a failure says ------------------------------------------------------------------------------------------


def failing(result: pytest.RunResult) -> str:
    """The part of the output about failures, without what differs from run to run."""
    text = "\n".join(line.rstrip() for line in result.outlines)
    shown = text[text.index("= FAILURES =") :]
    shown = shown[shown.index("\n") + 1 :]
    ended = re.sub(r"=+( .* in )\d+\.\d+s.* =+", lambda last: f"{last[1]}0.00s ".center(80, "="), shown)
    return ended.strip("\n") + "\n"


def test_failure_shows_the_timeline(project: Project) -> None:
    """`FAILSIM_UPDATE_SNAPSHOTS=1` rewrites the committed output, to be read as prose."""
    project.write("scenarios/port.yaml", WRONGLY_EXPECTED)
    result = project.run("scenarios")
    result.assert_outcomes(failed=1)
    assert result.ret == 1
    if os.environ.get("FAILSIM_UPDATE_SNAPSHOTS"):
        SNAPSHOT.write_text(failing(result), encoding="utf-8")
    # pytest makes its rules one column shorter on Windows
    found, expected = (re.sub(r"[_=]{3,}", "---", each) for each in (failing(result), SNAPSHOT.read_text("utf-8")))
    assert found == expected
    assert "Traceback" not in result.stdout.str()


@pytest.mark.slow
def test_failure_on_an_xdist_worker_shows_the_same_timeline(project: Project) -> None:
    project.write("scenarios/port.yaml", WRONGLY_EXPECTED)
    lines = [line for line in failing(project.run("scenarios", "-n", "1")).splitlines() if not line.startswith("[gw")]
    wanted = SNAPSHOT.read_text(encoding="utf-8").splitlines()
    assert lines[:-1] == wanted[:-1]


def test_in_ci_the_summary_says_what_was_lost(project: Project, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("CI", "true")
    project.write("scenarios/port.yaml", WRONGLY_EXPECTED)
    summary = next(line for line in project.run("scenarios").outlines if line.startswith("FAILED"))
    assert summary.endswith(" - Port = 8080 is lost, because it was set while Spooler was offline")


def test_junit_output_includes_the_timeline(project: Project) -> None:
    import junitparser

    project.write("port.yaml", WRONGLY_EXPECTED)
    project.run("port.yaml", "--junitxml=junit.xml")
    (suite,) = junitparser.JUnitXml.fromfile(str(project.folder / "junit.xml"))
    (case,) = suite
    assert case.name == TITLE
    assert case.result[0].message == "Port = 8080 is lost, because it was set while Spooler was offline"
    assert "Fix: make the change before " in case.result[0].text


def test_invalid_scenario_is_a_one_line_error_with_its_location(project: Project) -> None:
    project.write("scenarios/bad.yaml", MISSPELT)
    project.write("scenarios/good.yaml")
    result = project.run("scenarios", "--continue-on-collection-errors")
    result.assert_outcomes(passed=1, errors=1)
    result.stdout.fnmatch_lines(
        ["scenarios/bad.yaml:*:7: unknown key 'prefered_owners' in 'Print Group'; did you mean 'preferred_owners'*"]
    )
    assert "Traceback" not in result.stdout.str()


# --- golden verdicts ----------------------------------------------------------------------------------------------


@pytest.mark.slow
@pytest.mark.parametrize("workers", [(), pytest.param(("-n", "2"), marks=pytest.mark.long)], ids=["alone", "xdist"])
def test_golden_verdicts_are_written_and_then_guarded(project: Project, workers: tuple[str, ...]) -> None:
    for name in ("one", "two", "three"):
        project.write(f"scenarios/{name}.yaml")
    golden = project.folder / "reports" / "verdicts" / "scenarios" / "one.txt"
    project.run("scenarios", *workers).assert_outcomes(passed=3)
    assert not golden.exists(), "nothing is written unless it is asked for"
    written = project.run("scenarios", "--failsim-update", *workers)
    written.assert_outcomes(passed=3)
    written.stdout.fnmatch_lines(["reports/verdicts/scenarios/one.txt", "3 written; review them as a diff"])
    assert sorted(path.name for path in golden.parent.iterdir()) == ["one.txt", "three.txt", "two.txt"]
    again = project.run("scenarios", "--failsim-update", *workers)
    again.stdout.fnmatch_lines(["all are up to date"])
    golden.write_bytes(golden.read_bytes().replace(b"edit: lost (offline-edit)", b"edit: kept"))
    changed = project.run("scenarios", *workers)
    changed.assert_outcomes(passed=2, failed=1)
    changed.stdout.fnmatch_lines(
        [
            "the result differs from reports/verdicts/scenarios/one.txt; *--failsim-update*",
            "--- reports/verdicts/scenarios/one.txt",
            "+++ this run",
            "-edit: kept",
            "+edit: lost (offline-edit)",
        ]
    )


@pytest.mark.slow
def test_new_scenario_needs_a_golden_verdict_if_others_have_one(project: Project) -> None:
    project.write("scenarios/one.yaml")
    project.run("scenarios", "--failsim-update").assert_outcomes(passed=1)
    project.write("scenarios/two.yaml")
    result = project.run("scenarios")
    result.assert_outcomes(passed=1, failed=1)
    result.stdout.fnmatch_lines(["golden verdict reports/verdicts/scenarios/two.txt not found; *"])


def test_a_failing_scenario_gets_no_golden_verdict(project: Project) -> None:
    project.write("scenarios/one.yaml", WRONGLY_EXPECTED)
    result = project.run("scenarios", "--failsim-update")
    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(["1 not written; see the failures above"])
    result.stdout.no_fnmatch_line("all are up to date")
    assert not (project.folder / "reports").exists()


def test_the_folder_of_golden_verdicts_can_be_set(project: Project) -> None:
    project.write("tox.ini", "[pytest]\nfailsim_verdicts = expected\n")
    project.write("a/one.yaml")
    project.run("a", "--failsim-update").assert_outcomes(passed=1)
    assert (project.folder / "expected" / "a" / "one.txt").read_text(encoding="utf-8").startswith(TITLE)


# --- the fixture --------------------------------------------------------------------------------------------------


def test_the_fixture_runs_scenarios_beside_the_test_and_from_the_root(project: Project) -> None:
    project.write("tests/near.yaml")
    project.write("scenarios/far.yaml")
    project.write(
        "tests/test_it.py",
        "import failsim\n\ndef test_it(failsim):\n"
        "    for file in ('near.yaml', 'scenarios/far.yaml'):\n"
        "        run = failsim.run(file, seed=7)\n"
        "        assert run.writes['edit'].fate is failsim.Fate.LOST and run.begin.seed == 7\n"
        "    again = failsim.run(failsim.load('near.yaml'), policy='quarantine')\n"
        "    assert again.writes['edit'].why[-1].startswith('The change was backed up first')\n",
    )
    project.run().assert_outcomes(passed=1)


def test_failing_test_shows_the_timelines_of_its_runs(project: Project) -> None:
    project.write("near.yaml")
    project.write(
        "test_it.py", "def test_it(failsim):\n    assert failsim.run('near.yaml').writes['edit'].fate == 'kept'\n"
    )
    result = project.run()
    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(["*- failsim: result -*", "near.yaml: *", "* LOST (offline-edit)", "*Fix: make *"])


@pytest.mark.parametrize("call", ["run", "load", "check", "Simulation"])
def test_fixture_reports_a_missing_file(project: Project, call: str) -> None:
    project.write("test_it.py", f"def test_it(failsim):\n    failsim.{call}('nowhere.yaml')\n")
    result = project.run()
    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(["E*ScenarioError: nowhere.yaml:*file not found*"])
    result.stdout.no_fnmatch_line("*failsim?*.py:*")


OPEN = """scenario: An edit, and a crash at some time
cluster:
  nodes: [NODE1, NODE2]
  groups: {G: {resources: {Spooler: {checkpoints: ['SOFTWARE\\Contoso\\Spooler']}}}}
registry: {all: {HKLM\\SOFTWARE\\Contoso\\Spooler: {Port: 80}}}
steps:
  - at: {between: [10s, 40s]}
    do: reg add HKLM\\SOFTWARE\\Contoso\\Spooler /v Port /t REG_DWORD /d 8080 /f
    as: port
  - {at: 20s, fault: crash, node: NODE1}
until: 2min
expect: {writes: {port: kept}}
"""


@pytest.mark.slow
def test_every_timing_is_checked_unless_that_is_turned_off(project):
    """Run once, the edit is saved long before the crash; it may also come just before it."""
    project.write("open.yaml", OPEN)
    once = project.run("open.yaml", "-ofailsim_check=false")
    once.assert_outcomes(passed=1)
    once.stdout.fnmatch_lines(["failsim: 1 tried in only one timing"])
    every = project.run("open.yaml", "-m", "failsim_open")
    every.assert_outcomes(failed=1)
    loss = "Port = 8080 is lost, because NODE1 crashed at 20 s, before the cluster saved it"
    every.stdout.fnmatch_lines([loss, "To repeat this run:", "  failsim replay fs1-*"])


def test_each_variant_is_a_test_with_its_own_golden_verdict(project: Project) -> None:
    timings = "{resource_online: 1s, resource_offline: 1s}, {resource_online: 2s, resource_offline: 1s}"
    project.write("one.yaml", EDIT + f"matrix: {{timing: [{timings}]}}\n")
    project.run("one.yaml", "--failsim-update").assert_outcomes(passed=2)
    assert sorted(path.name for path in project.folder.rglob("one.*.txt")) == ["one.timing1.txt", "one.timing2.txt"]
    project.run("one.yaml", "-k", "timing2").assert_outcomes(passed=1, deselected=1)


def test_a_run_that_diverges_from_its_choices_does_not_pass(project: Project) -> None:
    project.write("scenarios/one.yaml", EDIT + "choices: {nonsense/1: 1}\n")
    result = project.run("scenarios")
    result.assert_outcomes(failed=1)
    assert "diverged from 'choices'" in result.stdout.str()


def test_an_internal_error_is_an_error_and_not_a_failure(project: Project) -> None:
    project.write("one.yaml")
    project.write(
        "conftest.py",
        "import pytest\n"
        "from unittest.mock import patch\n"
        "@pytest.hookimpl(wrapper=True)\n"
        "def pytest_runtest_call():\n"
        "    with patch('failsim.driver.run.audit_run', side_effect=AssertionError('planted')):\n"
        "        return (yield)\n",
    )
    project.run("one.yaml", "--junitxml=junit.xml").assert_outcomes(errors=1)
    junit = (project.folder / "junit.xml").read_text(encoding="utf-8")
    assert re.search(r'errors="1" failures="0" skipped="0" tests="1".*<error [^>]*internal error', junit)
