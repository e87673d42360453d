"""Settings for every test: the number of examples and of processors."""

from __future__ import annotations

import gc
import os
import signal
import sys
from collections import Counter
from collections.abc import Generator, Iterator
from typing import TYPE_CHECKING

import pytest
import rich.console
from _pytest.pytester import SysModulesSnapshot
from hypothesis import HealthCheck, settings

from failsim.explore.runs.executors import cpu_count
from failsim.pytest_plugin.items import NOTED
from tests.sizes import EXAMPLES, IS_LONG
from tests.support.compilation import compile_share

if TYPE_CHECKING:
    from playwright.sync_api import Browser

# Tests start failsim hundreds of times, and where nothing is compiled for good each start takes twice as long.
os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
sys.dont_write_bytecode = False

pytest.register_assert_rewrite("tests.smoke.tables")  # here, because other folders import it too

collect_ignore_glob = ["*.yaml"]  # test data, which failsim's plugin would run if its folder were named

if sys.platform == "win32":  # these import the live backend's file locks, which need fcntl
    collect_ignore = ["live", "crashes/test_on_files.py", "crashes/test_owners.py"]
    rich.console.detect_legacy_windows = lambda: False  # otherwise, captured output is one column narrower


MARKS = (
    "slow: takes too long for the README's command, or needs another program; runs if its folder is named",
    "quick(one_in): only the first case and every n-th after it run in the README's command; the others are `slow`",
    "extra: runs in `.ci/run long` instead of `.ci/run`, and if its folder is named",
    "sampled(one_in): only the first case and every n-th after it run in `.ci/run`; the others are `extra`",
    "long: runs only in `.ci/run long`, or if the test is named",
    "bulk(first): repeats one check on many inputs; the cases after the first ones are `long`",
    "sized: its module has counts that are larger in `.ci/run long`",
)

SLOW_FIXTURES = {"browser", "template"}
"""Chromium and a Wine prefix."""

BROWSER_TESTS_IN_EVERY_RUN = {
    # playground/
    "test_both_versions_answer_as_the_native_engine_does",
    "test_without_an_engine_the_file_explains_itself_and_forbids_requests",
    "test_the_first_level_loses_an_edit_and_shows_it_until_the_next_action",
    "test_typed_and_pasted_text_stays_text",
    "test_a_shared_text_without_times_still_opens",
    # report/page/
    "test_scrubbing_shows_the_registries_of_the_history",
    "test_page_executes_no_injected_code",
    "test_check_page_executes_no_injected_code",
    "test_index_executes_no_injected_code",
    "test_unresolved_line_and_its_run_have_no_check_mark",
    "test_incomplete_check_shows_the_remaining_work",
    "test_no_success_is_claimed_without_expectations",
    "test_expected_loss_has_no_check_mark",
    "test_kept_change_does_not_lead_a_failed_run",
    "test_each_line_has_its_verdict_and_text_is_escaped",
}
"""The browser tests that `.ci/run` keeps. The others are `extra`."""

settings.register_profile(
    "failsim",
    max_examples=EXAMPLES,
    derandomize=not IS_LONG,  # the same examples each time: what turns red is the change, not luck
    database=None,
    deadline=None,  # a busy machine is no failure
    suppress_health_check=[HealthCheck.too_slow],
)
settings.load_profile("failsim")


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


@pytest.hookimpl(tryfirst=True)  # before `-m` selects by mark
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Add the marks that follow from others, and leave out the tests that this run has no time for."""
    cases_so_far: Counter[str] = Counter()
    for item in items:
        fixtures = getattr(item, "fixturenames", ())
        if SLOW_FIXTURES.intersection(fixtures):
            item.add_marker("slow")
        if "browser" in fixtures and item.name.partition("[")[0] not in BROWSER_TESTS_IN_EVERY_RUN:
            item.add_marker("extra")
        if {"sizes", "sized", "IS_LONG"} & vars(getattr(item, "module", object)).keys():
            item.add_marker("sized")
        function = item.nodeid.partition("[")[0]
        if (bulk := item.get_closest_marker("bulk")) and cases_so_far[function] >= bulk.kwargs["first"]:
            item.add_marker("long")
        if (sample := item.get_closest_marker("sampled")) and cases_so_far[function] % sample.kwargs["one_in"]:
            item.add_marker("extra")
        if (quick := item.get_closest_marker("quick")) and cases_so_far[function] % quick.kwargs["one_in"]:
            item.add_marker("slow")
        cases_so_far[function] += 1

    if IS_LONG or any("::" in each for each in config.args):
        return
    is_default_run = config.args_source is pytest.Config.ArgsSource.TESTPATHS and not config.option.markexpr
    omitted = ("slow", "extra", "long") if is_default_run else ("long",)
    left_out = {item: None for item in items if any(map(item.get_closest_marker, omitted))}
    config.hook.pytest_deselected(items=list(left_out))
    items[:] = [item for item in items if item not in left_out]


@pytest.hookimpl(wrapper=True)
def pytest_collection(session: pytest.Session) -> Generator[None, object, object]:
    """Exempt the tests and their modules from garbage collection, because they live until exit."""
    gc.disable()
    try:
        config = session.config
        if hasattr(config, "workerinput") and config.args_source is pytest.Config.ArgsSource.TESTPATHS:
            worker = int(config.workerinput["workerid"].removeprefix("gw"))
            compile_share(config.rootpath, config.args, worker, config.workerinput["workercount"])
        return (yield)
    finally:
        gc.freeze()
        gc.set_threshold(50_000)  # with the default, 700, full collections pause tests for seconds
        gc.enable()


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
