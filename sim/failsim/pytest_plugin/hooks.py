"""The hooks and the fixture of the plugin. An old pytest cannot import this module. PYTEST_DONT_REWRITE"""

from __future__ import annotations

import sys
from collections import deque
from collections.abc import Generator
from pathlib import Path
from shutil import get_terminal_size
from typing import TYPE_CHECKING, Any

import pytest

from failsim.files.scenario_files import is_yaml
from failsim.harness.observers import AFTER_TEST, ANNOUNCEMENTS, OBSERVERS
from failsim.pytest_plugin.files import ShortErrors, WithFolders, find_file
from failsim.pytest_plugin.items import NOTED, FailsimItem, is_enabled, near
from failsim.pytest_plugin.notes import list_properties, render_notes, summarize_notes
from failsim.pytest_plugin.runbooks import SUPPRESSED, RunbookFile
from failsim.pytest_plugin.scenarios import EXPECTED, TIMINGS, UPDATED, ScenarioFile, ScenarioItem
from failsim.pytest_plugin.selection import SELECTION, Selection
from failsim.pytest_plugin.simulations import UsedSimulations
from failsim.report.result_observers import RESULT_OBSERVERS
from failsim.syntax.sequences import without_key

if TYPE_CHECKING:
    from failsim.results import Run
    from failsim.scenario.model import Scenario

_OUTCOME = "failsim_outcome"
_LAST_RESULT = pytest.StashKey[deque[object]]()
_SIMULATIONS = pytest.StashKey[UsedSimulations]()


# --- collection ---------------------------------------------------------------------------------------------------


def pytest_configure(config: pytest.Config) -> None:
    """Register the markers and select the files."""
    config.addinivalue_line("markers", "failsim(profile, policy): a failsim scenario or script, run as a test")
    config.addinivalue_line("markers", "failsim_open: a scenario with time ranges or optional faults")
    config.addinivalue_line("markers", "failsim_runbook: a script or command list, checked as a test")
    config.stash[SELECTION] = selection = Selection(config)
    selection.extend_search()


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    return config.stash[SELECTION].ignores(collection_path)


@pytest.hookimpl(optionalhook=True)
def pytest_configure_node(node: Any) -> None:
    """Pass the command-line paths to an xdist worker, which cannot tell them from ini paths."""
    node.workerinput["failsim_given"] = [str(path) for path in node.config.stash[SELECTION].given]


@pytest.hookimpl(wrapper=True)
def pytest_collect_file(
    file_path: Path, parent: pytest.Collector
) -> Generator[None, list[pytest.Collector], list[pytest.Collector]]:
    """Add a collector for a scenario file or a procedure."""
    others = yield
    selection = parent.config.stash[SELECTION]
    if selection.is_scenario(file_path):
        return [*others, ScenarioFile.from_parent(parent, path=file_path)]
    if selection.is_runbook(file_path):
        # pytest would run the quoted lines ('>>>') of a procedure's .txt file as Python.
        others = [each for each in others if type(each).__name__ != "DoctestTextfile"]
        return [*others, RunbookFile.from_parent(parent, path=file_path)]
    return others


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter, config: pytest.Config) -> None:
    """Report the notes, the proofs, and the golden verdicts that were written."""
    passed, failed = (terminalreporter.stats.get(how, []) for how in ("passed", "failed"))
    xfailed = terminalreporter.stats.get("xfailed", [])
    _show_suite(terminalreporter, config, [*passed, *failed, *xfailed])
    properties = [each for report in (*passed, *failed) for each in getattr(report, "user_properties", ())]
    # A failed test shows its own notes. Beside it, those of passing tests would only distract.
    verbose = config.option.verbose > 0
    noted = [each for report in passed for each in getattr(report, "user_properties", ())]
    lines = list(summarize_notes(noted, verbose=verbose)) if verbose or not failed else []
    for report in xfailed:
        lines += [value for name, value in report.user_properties if name == EXPECTED]
    lines += _describe_proofs([*passed, *xfailed], has_failed=bool(failed))
    # In a project without scenarios, all YAML files belong to other tools.
    if any(is_yaml(Path(report.fspath)) and "failsim" in report.keywords for report in (*passed, *failed)):
        lines += config.stash[SELECTION].describe_skipped()
    for line in lines:
        from failsim.log_text import make_log_safe  # noqa: PLC0415

        terminalreporter.line(make_log_safe(f"failsim: {line}"))
    if suppressed := sum(name == SUPPRESSED for name, _ in properties):
        terminalreporter.line(f"failsim: findings suppressed in passing scripts: {suppressed}")
    if not config.getoption("failsim_update"):
        return
    written = sorted(value for report in passed for name, value in report.user_properties if name == UPDATED)
    terminalreporter.section("golden verdicts")
    for path in written:
        terminalreporter.line(path)
    left = sum("failsim" in report.keywords and "failsim_runbook" not in report.keywords for report in failed)
    if written or not left:
        terminalreporter.line(f"{len(written)} written; review them as a diff" if written else "all are up to date")
    if left:
        terminalreporter.line(f"{left} not written; see the failures above")


def _show_suite(terminal: pytest.TerminalReporter, config: pytest.Config, reports: list[pytest.TestReport]) -> None:
    """Print what changed and what it costs, if there is anything to say beyond pytest's own counts."""
    if not (encoded := sorted(filter(None, (vars(report).get(_OUTCOME) for report in reports)))):
        return
    from msgspec.json import decode  # noqa: PLC0415

    from failsim.gate.suite_changes import find_changes  # noqa: PLC0415
    from failsim.log_text import make_log_safe  # noqa: PLC0415
    from failsim.report.suite_result import Outcome, build_block  # noqa: PLC0415
    from failsim.routes.tests import RunSettings  # noqa: PLC0415

    values = without_key(config.stash[SELECTION].values, "within")
    outcomes = [decode(each, type=Outcome) for each in encoded]
    changes = list(find_changes(outcomes, RunSettings(strict=is_enabled(config, "strict"), **values)))
    block = build_block(outcomes, changes)
    if not block.passed or any(each.lines for each in changes):
        terminal.section("failsim")
        lines = block.format(get_terminal_size().columns)
        # The block knows only the generated tests, and not their golden verdicts.
        if not (block.passed and any(report.failed for report in reports)):
            lines.append(block.last_line)
        for line in lines:
            terminal.line(make_log_safe(line))


def _describe_proofs(reports: list[pytest.TestReport], *, has_failed: bool) -> list[str]:
    """Name the sampled tests, and count both kinds."""
    timings = {each.nodeid: str(value) for each in reports for name, value in each.user_properties if name == TIMINGS}
    if not timings:
        return []
    from failsim.report.expected_failure import SAMPLED, count_proofs  # noqa: PLC0415

    sampled = [f"{test}: only a sample of timings was tried" for test in sorted(timings) if timings[test] == SAMPLED]
    return sampled + count_proofs([*timings.values(), *([""] if has_failed else [])])


# --- scenarios in tests -------------------------------------------------------------------------------------------


class Failsim:
    """The fixture: runs scenarios from within a test. Files are looked for beside the test, then in the root.

    It hides the package of its own name in the test that takes it, so it has all that the package has.
    """

    def __init__(
        self,
        folders: tuple[Path, ...],
        properties: list[tuple[str, object]] | None = None,
        *,
        strict: bool = False,
    ) -> None:
        self._folders = folders
        self._strict = strict
        self._properties = [] if properties is None else properties

    def __getattr__(self, name: str) -> Any:
        import failsim  # noqa: PLC0415

        return getattr(WithFolders(failsim, self._folders), name)

    def load(self, file: str | Path) -> Scenario:
        """The scenario in a file. Raises `failsim.ScenarioError`."""
        from failsim.scenario.loader import load  # noqa: PLC0415

        __tracebackhide__ = True
        with ShortErrors():
            return load(near(find_file(str(file), [*self._folders, Path.cwd()]) or self._folders[0] / file))

    def run(self, scenario: str | Path | Scenario, **how: Any) -> Run:
        """Judge a scenario, as `failsim.run` does and with its options (`seed`, `policy`, ...)."""
        from failsim.api import run  # noqa: PLC0415

        __tracebackhide__ = True
        how.setdefault("strict", self._strict)
        verdict = run(self.load(scenario) if isinstance(scenario, str | Path) else scenario, **how)
        self._properties += list_properties(verdict)
        return verdict


@pytest.fixture
def failsim(request: pytest.FixtureRequest) -> Failsim:
    """Run scenarios within a test: `failsim.run("file.yaml").writes["edit"].fate`. A failure shows their results."""
    folders = (request.path.parent, request.config.rootpath)
    return Failsim(folders, request.node.user_properties, strict=is_enabled(request.config, "strict"))


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item: pytest.Item) -> Generator[None, object, object]:
    """Note the simulations that a test and its fixtures use, and their last result."""
    item.stash[_SIMULATIONS] = used = UsedSimulations()
    item.stash[_LAST_RESULT] = last = deque[object](maxlen=1)
    OBSERVERS.append(used.note)
    RESULT_OBSERVERS.append(last.append)
    try:
        return (yield)
    finally:
        OBSERVERS.remove(used.note)
        RESULT_OBSERVERS.pop()
        del item.stash[_SIMULATIONS], item.stash[_LAST_RESULT], used, last
        for function in AFTER_TEST:
            function()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item, call: pytest.CallInfo[None]
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Append the results of a failed test, and the timelines of its simulations, to its report."""
    while ANNOUNCEMENTS:
        item.user_properties.append((NOTED, f"{item.name}: {ANNOUNCEMENTS.pop(0)}"))
    report = yield
    if report.when == "call" and isinstance(item, ScenarioItem):
        vars(report)[_OUTCOME] = item.outcome
    if report.failed and report.when == "call" and isinstance(item, FailsimItem) and item.has_internal_error:
        report.when = "setup"  # pytest and its JUnit file count every exception of the call as a failure, not an error
    if report.failed:
        report.sections += render_notes(item.user_properties, verbose=item.config.option.verbose > 0)
    if report.failed and _SIMULATIONS in item.stash:
        shown = report.capstderr + (call.excinfo.exconly() if call.excinfo else "")
        simulations = list(item.stash[_SIMULATIONS].render_sections(shown))
        report.sections += simulations
        if "failsim.api" in sys.modules and not isinstance(item, FailsimItem):  # those explain themselves
            from failsim.pytest_plugin.results import render_results  # noqa: PLC0415

            # The variables of a test with a simulation would repeat its result.
            traceback = call.excinfo.tb if call.excinfo and not simulations else None
            report.sections += render_results(item.stash[_LAST_RESULT], traceback)
    return report
