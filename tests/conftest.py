"""Settings for every test: the number of examples and of processors."""

from __future__ import annotations

import gc
import os
import signal
import sys
from collections import Counter
from collections.abc import Generator, Iterator
from contextlib import nullcontext
from pathlib import Path
from typing import TYPE_CHECKING

import pytest
import rich.console
from _pytest.pytester import SysModulesSnapshot
from hypothesis import HealthCheck, settings

from failsim.explore.runs.executors import cpu_count
from failsim.pytest_plugin.items import NOTED
from tests.sizes import EXAMPLES, IS_LONG
from tests.support.compilation import compile_share
from tests.support.input_errors import GENERATING_FOLDERS, tolerate_unclear_input

if TYPE_CHECKING:
    from playwright.sync_api import Browser

# Tests start failsim hundreds of times, and where nothing is compiled for good each start takes twice as long.
os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
sys.dont_write_bytecode = False

pytest.register_assert_rewrite("tests.smoke.tables")  # here, because other folders import it too

collect_ignore_glob = [
    "*.yaml",
    "stored/data/*",
]  # test data, which failsim's plugin would otherwise run

if sys.platform == "win32":  # these import the live backend's file locks, which need fcntl
    collect_ignore = ["live", "crashes/test_on_files.py", "crashes/test_owners.py"]
    rich.console.detect_legacy_windows = lambda: False  # otherwise, captured output is one column narrower


MARKS = (
    "slow: left out of the README's command, because it takes too long or needs another program",
    "quick(one_in): only every n-th case runs in the README's command; the others are `slow`",
    "long: left out of `.ci/run` too; runs in `.ci/run long`, with `-m long`, or if the test is named",
    "sampled(first, one_in): only every n-th of the first cases runs in `.ci/run`; the others are `long`",
)

SLOW_FIXTURES = {"browser", "template"}
"""Chromium and a Wine prefix."""

settings.register_profile(
    "failsim",
    max_examples=EXAMPLES,
    derandomize=True,  # the same examples each time: what turns red is the change, not luck
    database=None,
    deadline=None,  # a busy machine is no failure
    suppress_health_check=[HealthCheck.too_slow],
)
settings.load_profile("failsim")
settings.register_profile("new-seeds", parent=settings.get_profile("failsim"), derandomize=False)


@pytest.hookimpl(tryfirst=True)
def pytest_cmdline_main(config: pytest.Config) -> None:
    """Run on all processors where pytest-xdist is there and nobody has said otherwise (`-n 0`: on one)."""
    chosen = config.option
    undecided = getattr(chosen, "numprocesses", 0) is None and not (chosen.tx or chosen.distload)
    covering = bool(getattr(chosen, "cov_source", None))  # pytest-cov has to hear of workers before this is asked
    if undecided and not (
        covering or hasattr(config, "workerinput") or chosen.usepdb or chosen.trace or chosen.capture == "no"
    ):
        chosen.numprocesses = "logical"
        chosen.dist = "worksteal" if chosen.dist == "no" else chosen.dist


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_auto_num_workers() -> int:
    """One worker per usable processor, because each worker collects the whole suite."""
    return cpu_count()


def pytest_configure(config: pytest.Config) -> None:
    """Declare the marks, and let Ctrl-C mean something.

    A suite that a shell has started in the background ignores it, and so would the programs that tests interrupt.
    """
    for mark in MARKS:
        config.addinivalue_line("markers", mark)
    if signal.getsignal(signal.SIGINT) is signal.SIG_IGN:
        signal.signal(signal.SIGINT, signal.default_int_handler)


def is_in_sample(case: int, first: int = sys.maxsize, one_in: int = 1) -> bool:
    return case in range(0, first, one_in)


@pytest.hookimpl(tryfirst=True)  # before `-m` selects by mark
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Add the marks that follow from others, and leave out the tests that this run has no time for."""
    cases_so_far: Counter[str] = Counter()
    for item in items:
        if SLOW_FIXTURES.intersection(getattr(item, "fixturenames", ())):
            item.add_marker("slow")
        function = item.nodeid.partition("[")[0]
        for sample, mark in (("quick", "slow"), ("sampled", "long")):
            given = item.get_closest_marker(sample)
            if given and not is_in_sample(cases_so_far[function], **given.kwargs):
                item.add_marker(mark)
        cases_so_far[function] += 1

    if IS_LONG or "long" in config.option.markexpr or any("::" in each for each in config.args):
        return
    is_default_run = config.args_source is pytest.Config.ArgsSource.TESTPATHS and not config.option.markexpr
    omitted = ("slow", "long") if is_default_run else ("long",)
    left_out = {item: None for item in items if any(map(item.get_closest_marker, omitted))}
    config.hook.pytest_deselected(items=list(left_out))
    items[:] = [item for item in items if item not in left_out]


@pytest.hookimpl(wrapper=True)
def pytest_collection(session: pytest.Session) -> Generator[None, object, object]:
    """Exempt the tests and their modules from garbage collection, because they live until exit."""
    gc.disable()
    try:
        config = session.config
        if hasattr(config, "workerinput"):
            worker = int(config.workerinput["workerid"].removeprefix("gw"))
            compile_share(config, worker, config.workerinput["workercount"])
        return (yield)
    finally:
        gc.freeze()
        gc.set_threshold(50_000)  # with the default, 700, full collections pause tests for seconds
        gc.enable()


@pytest.hookimpl(tryfirst=True)
def pytest_report_teststatus(report: pytest.TestReport) -> tuple[str, str, str] | None:
    """A long run names each failure at once, so that it can be corrected before the run ends."""
    if IS_LONG and report.failed and report.when == "call":
        return "failed", f"\nFAILED {report.nodeid}\n", "FAILED"
    return None


def pytest_sessionfinish() -> None:
    gc.collect()  # reports unclosed files
    gc.freeze()  # pytest would search the cached runs several more times


@pytest.hookimpl(tryfirst=True)  # before failsim's plugin prints the notes
def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter, config: pytest.Config) -> None:
    """Only count the notes of the library's passing scenarios, many of which demonstrate a warning on purpose."""
    if config.option.verbose >= 0:
        return
    noted = [report for report in terminalreporter.stats.get("passed", ()) if NOTED in dict(report.user_properties)]
    for report in noted:
        report.user_properties = [(name, value) for name, value in report.user_properties if name != NOTED]
    if noted:
        terminalreporter.line(f"failsim: passing scenarios with notes: {len(noted)}; use -v to see the notes")


@pytest.fixture(scope="module", autouse=True)
def _freeze_caches() -> None:
    """Exempt what earlier modules have cached. Otherwise, each garbage collection in the harness takes a second."""
    gc.collect()
    gc.freeze()


@pytest.fixture(scope="session", autouse=True)
def keep_modules() -> Iterator[None]:
    """pytester unloads what a test imported, which would leave failsim's lazily imported classes defined twice."""
    restore = SysModulesSnapshot.restore

    def keep_failsim(snapshot: SysModulesSnapshot) -> None:
        packages = "failsim.", "concurrent.", "multiprocessing"  # a process pool pickles its own functions by name
        libraries = "matplotlib", "mpl_toolkits", "numpy", "PIL", "sqlite3", "_sqlite3"  # failsim refers to them
        kept = {name: module for name, module in sys.modules.items() if name.startswith(packages + libraries)}
        restore(snapshot)
        sys.modules.update(kept)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(SysModulesSnapshot, "restore", keep_failsim)
        yield


@pytest.fixture(scope="module", autouse=True)
def _generated_input(request: pytest.FixtureRequest) -> Iterator[None]:
    is_generated = any(request.path.is_relative_to(Path(__file__).with_name(name)) for name in GENERATING_FOLDERS)
    with tolerate_unclear_input() if is_generated else nullcontext():
        yield


@pytest.fixture(scope="session")
def browser() -> Iterator[Browser]:
    """One Chromium for each worker. It is defined here because Playwright can be started only once in a thread."""
    playwright = pytest.importorskip("playwright.sync_api")
    from tests.report.page.conftest import installed, launched

    if installed() is None and os.environ.get("FAILSIM_CI") == "1":
        pytest.fail("CI needs Chromium: install Debian's package 'chromium'")
    if installed() is None:
        pytest.skip("needs Chromium on the PATH")
    with playwright.sync_playwright() as driver, launched(driver) as started:
        yield started
