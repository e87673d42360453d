"""Runs the tests of `failsim report`, in worker processes if there are enough of them.

A worker judges a test and renders its reports, because both repeat the run many times and a run cannot be pickled.
The main process loads the tests: that is quick, and only then are the variants of a file known.

Invariant: a test's reports do not depend on the number of processes, unless a limit stops it.
"""

import pickle
from collections.abc import Callable, Collection, Generator, Sequence
from concurrent.futures import FIRST_COMPLETED, BrokenExecutor, Future, wait
from contextlib import closing, suppress
from functools import cache, partial
from math import ceil
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

from failsim.driver.run import RunError
from failsim.explore.runs.executors import cpu_count, process_pool
from failsim.gate.internal_errors import describe_internal_error, print_requested_traceback
from failsim.gate.scenario_tests import (
    ReportedRun,
    RunSettings,
    explain_result,
)
from failsim.gate.suite_parts import SharedPart, judge_test, share_parts
from failsim.history.notes import ScenarioNote
from failsim.judge.findings.upgrade_notes import UPGRADE
from failsim.limits.shared_time import MAX_PARTS, Share, Turns
from failsim.limits.time_limit import Limits
from failsim.report.console.progress import log_long_check
from failsim.report.folder import RenderedRun, ReportFormat, render_missing, render_run
from failsim.report.headline import build_headline
from failsim.report.result_summary import summarize_run
from failsim.scenario.model import Scenario
from failsim.scenario.times import format_time

TESTS_PER_WORKER = 4
"""Without --check, starting a process takes about as long as this many tests."""

GRACE_SECONDS = 3
"""How long after the time limit a worker may still render its reports. A single run cannot stop by itself."""

BRIEF_PARTS = 4
"""The round that looks for cheap proofs may waste this fraction of the remaining time."""


class _TooExpensive(Exception):  # noqa: N818 - control flow, not an error
    """A proof is put off. Unlike `StopSearch`, this spends no time on a partial result."""


class Finished(NamedTuple):
    """A test's reports, and what the log says about it. `error_code`: 2 for invalid input, 4 for an internal error.

    `is_settled`: more time would not change the verdict.
    `is_improved`: its table expects a failure, but no timing has one.
    """

    rendered: RenderedRun
    lines: Sequence[str]
    warnings: Sequence[str] = ()
    depends_on_assumption: bool = False
    has_untried_timings: bool = False
    error_code: int = 0
    is_settled: bool = True
    headline: str = ""
    cause: str = ""
    is_improved: bool = False


_Test = Callable[[Share | None], Finished | None]


def run_suite(
    scenarios: Sequence[Scenario],
    names: Sequence[str],
    forms: Collection[ReportFormat],
    settings: RunSettings,
    turns: Turns,
    jobs: int | None,
) -> Generator[tuple[int, Finished], None, None]:
    """Yield the number and result of each test as it ends, until the time limit. `names`: those of their reports."""
    parts = share_parts(scenarios)

    def prepare(options: RunSettings, patience: int | None = None) -> list[_Test]:
        return [
            partial(_run_test, test, parts.get(test.file), name, forms, options, patience)
            for test, name in zip(scenarios, names, strict=True)
        ]

    tests, time = prepare(settings), turns.share()
    turns.start_round(range(len(tests)))
    workers = min(jobs or cpu_count(), len(tests) if jobs or settings.check else len(tests) // TESTS_PER_WORKER)
    if time is None or not settings.check or len(tests) < 2:
        yield from _run_round(tests, turns, workers)
        return

    unproven: dict[int, Finished] = {}

    def settle(attempts: Sequence[_Test], *, is_last: bool = False) -> Generator[tuple[int, Finished], None, None]:
        with closing(_run_round(attempts, turns, workers)) as results:
            for number, finished in results:
                if finished.is_settled or is_last:
                    unproven.pop(number, None)
                    yield number, finished
                else:
                    unproven.setdefault(number, finished)

    # One run finds most failures, so every test gets one before any time is spent on a proof.
    why = f"--within {format_time(time.total)} was reached before the other timings were checked"
    yield from settle(prepare(settings._replace(unchecked=why)))

    # In a large suite, the usual turns of a few expensive proofs could leave no time for the cheap ones.
    if (queued := ceil(len(unproven) / workers)) > MAX_PARTS:
        turns.start_round(sorted(unproven))
        yield from settle(prepare(settings, turns.share(queued * BRIEF_PARTS)))

    turns.start_round(sorted(unproven))
    yield from settle(tests, is_last=True)
    yield from sorted(unproven.items())


def _run_round(tests: Sequence[_Test], turns: Turns, workers: int) -> Generator[tuple[int, Finished], None, None]:
    if turns.has_next() and (
        workers > 1 or turns.share() is not None
    ):  # only a process of its own can be stopped at the limit
        # A TimeoutError is an OSError. If a worker was killed, or none could start, this process does the rest.
        with suppress(BrokenExecutor, OSError):
            yield from _run_in_workers(tests, turns, max(workers, 1))

    while turns.has_next():
        number, share = turns.take()
        if finished := tests[number](share):
            yield number, finished
        else:
            turns.waiting.append(number)


def _run_in_workers(tests: Sequence[_Test], turns: Turns, workers: int) -> Generator[tuple[int, Finished], None, None]:
    running: dict[Future[Finished | None], int] = {}
    unfinished: set[int] = set()
    try:
        with TemporaryDirectory(ignore_cleanup_errors=True) as folder, process_pool(workers) as pool:
            stored = Path(folder, "tests")
            stored.write_bytes(pickle.dumps(tests))
            while running or turns.has_next():
                # A test is handed over only when a worker is free, because its time depends on when it starts.
                while len(running) < workers and turns.has_next():
                    number, share = turns.take(workers)
                    unfinished.add(number)
                    running[pool.submit(_run_stored, stored, number, share)] = number
                if turns.seconds_left < -GRACE_SECONDS:
                    raise TimeoutError  # ends the workers

                # Wake up regularly, because Ctrl-C does not interrupt a wait on Windows.
                for future in wait(running, 0.5, FIRST_COMPLETED).done:
                    finished, number = future.result(), running.pop(future)
                    unfinished.remove(number)
                    if finished:
                        yield number, finished
                    else:
                        turns.waiting.append(number)
    finally:
        turns.waiting.extend(sorted(unfinished))


def _run_stored(path: Path, number: int, share: Share | None) -> Finished | None:
    return _read_tests(path)[number](share)


@cache
def _read_tests(path: Path) -> Sequence[_Test]:
    """A worker reads all tests at once, so that they still share their cluster."""
    tests: Sequence[_Test] = pickle.loads(path.read_bytes())
    return tests


def _run_test(
    scenario: Scenario,
    part: SharedPart | None,
    name: str,
    forms: Collection[ReportFormat],
    settings: RunSettings,
    patience: int | None,
    share: Share | None,
) -> Finished | None:
    """Return None if the test needs more time, and can get it later. `patience`: when to give up its search."""
    limits, file = Limits(share, settings.max_memory), scenario.file
    brief, log = Limits(patience, limits.max_memory), log_long_check(file)

    def watch(done: int, left: int) -> None:
        if left and brief.search_timeout():
            raise _TooExpensive
        log(done, left)

    try:
        with limits.applied():
            result = judge_test(scenario, part, settings, limits, watch)
            doubt = result.doubt_excuse()
            if not settings.unchecked and limits.should_repeat(None if doubt else result.passed):
                return None
            if doubt:
                is_settled = not (settings.unchecked or limits.search_timeout())
                lines = [f"{file}: INCONCLUSIVE: {doubt}"]
                return Finished(render_missing(file, "INCONCLUSIVE", doubt), lines, is_settled=is_settled)
            is_late = not result.passed and bool(limits.search_timeout())
            rendered, summary = render_run(result, name, forms), summarize_run(result)
            marked = rendered.result
            # Another timing may fail in a way that is not expected, and a lack of time can itself cause a warning.
            has_failed = bool(result.failures) and not (result.strict_failures or marked.is_expected_failure)
            is_settled = has_failed or not (settings.unchecked or is_late)
            if marked.is_expected_failure and not settings.is_alone:
                return Finished(rendered, [marked.describe(file, summary.failures)], is_settled=is_settled)

            details = _list_details(scenario, result, summary.shown, settings)
            # A row can be for another timing, or for a warning that fails only with --strict.
            is_proven = result.passed and result.check is not None and (settings.strict or not result.all_warnings)
            return Finished(
                rendered,
                [f"{file}: {marked.word}", *filter(None, (*details, marked.note))],
                [*(summary.estimates if result.failures else ()), *(note.short_text for note in summary.warnings)],
                bool(result.passed and result.deciding),
                result.has_untried_timings,
                is_settled=is_settled,
                headline=str(build_headline(result, result.failure_lines)) if has_failed else "",
                cause="".join(summary.causes[:1]),
                is_improved=bool(is_proven and scenario.known_failures),
            )
    except _TooExpensive:
        return Finished(render_missing(file, "INCONCLUSIVE", ""), (), is_settled=False)
    except RunError as error:
        return report_error(file, str(error), 2)
    except MemoryError:
        return report_error(file, "out of memory; use fewer --jobs, or a lower --max-memory", 2)
    except Exception as error:
        print_requested_traceback(error)
        return report_error(file, describe_internal_error(error), 4)


def _list_details(
    scenario: Scenario, result: ReportedRun, shown: Sequence[ScenarioNote], settings: RunSettings
) -> list[str]:
    """Return the lines below a test's verdict: why it did not pass, or what its pass leaves out."""
    notes = dict.fromkeys((*result.deciding, *(note for note in shown if note.code == UPGRADE)))
    details = [] if result.passed else [*explain_result(result), *(note.short_text for note in notes)]
    if result.passed and not result.begin.expect.stated:
        details.append("The scenario has no expectations; add 'expect:'.")
    if result.passed and settings.check and not scenario.check_timings:
        details.append(result.describe_timings())
    return details


def report_error(file: str, message: str, code: int) -> Finished:
    return Finished(render_missing(file, "ERROR", message), f"{file}: {message}".split("\n"), error_code=code)
