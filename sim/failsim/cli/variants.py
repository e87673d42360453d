"""Runs a command that takes one scenario for each file and matrix variant, with one summary and one exit code."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from functools import wraps
from pathlib import Path
from typing import Any

import click

from failsim.cli.exit_codes import fail, print_stderr
from failsim.cli.options import Batch
from failsim.cli.output import echo_json
from failsim.explore.runs.deadline import OutOfTimeError
from failsim.gate.known_failures import find_excuse
from failsim.judge.result import exit_code
from failsim.limits.shared_time import Turns
from failsim.report.console.scenario_result import show_batch_result
from failsim.report.console.summary import show_expected_failure, show_mark
from failsim.report.console.sweep_result import show_uptime_table
from failsim.report.console.terminal import console, print_paragraph
from failsim.report.expected_failure import MarkedResult, combine_marked, count_results
from failsim.report.last_line import join_clauses
from failsim.report.result_summary import get_summary
from failsim.scenario.model import Scenario

_DOCUMENTS = "failsim.variant_documents"
SWEEPS = "failsim.variant_sweeps"
"""The key in click's `meta` of the documents that `sweep` has shown, by variant."""
_FAILURES = "failsim.failures"
_PASSED = {exit_code(passed): passed for passed in (True, False, None)}


def _keep_failures(document: Mapping[str, Any]) -> None:
    """A command returns only its exit code, but whether a failure is expected depends on what has failed."""
    click.get_current_context().meta[_FAILURES] = document.get("failures", ())


def print_result(document: Mapping[str, object]) -> None:
    """Print a command's JSON, or keep it for the list of all variants."""
    _keep_failures(document)
    documents = click.get_current_context().meta.get(_DOCUMENTS)
    if documents is None:
        echo_json(document)
    else:
        documents.append(document)


def is_one_of_several() -> bool:
    return _DOCUMENTS in click.get_current_context().meta


def show_briefly(scenario: Scenario, document: Mapping[str, Any]) -> bool:
    """Print the one line of an expected failure among several scenarios. Return False for any other result."""
    summary = get_summary(document)
    _keep_failures(document)
    result = MarkedResult(summary.passed, find_excuse(scenario, document["failures"]))
    if is_brief := result.is_expected_failure and is_one_of_several():
        show_expected_failure(console(), result, scenario.file, summary.failures)
    return is_brief


def each_variant(command: Callable[..., int]) -> Callable[..., int]:
    """Decorate a command that takes a loaded scenario, and prints its JSON with `print_result`.

    The command raises OutOfTimeError to get another turn after the other scenarios.
    """

    def run_one(scenario: Scenario, options: dict[str, Any]) -> MarkedResult:
        code = command(scenario, **options)
        if code not in _PASSED:  # interrupted
            raise SystemExit(code)
        result = MarkedResult(_PASSED[code], find_excuse(scenario, click.get_current_context().meta.pop(_FAILURES, ())))
        if result.passed or not is_one_of_several():
            show_mark(console(stderr=options["as_json"]), result)
        return result

    @wraps(command)
    def run_all(scenarios: Sequence[str], profile: str | None, **options: Any) -> int:
        turns = Turns(options.get("within"))
        batch = Batch(scenarios, profile)
        variants = batch.scenarios
        if batch.is_single:
            return exit_code(run_one(variants[0], options).counted)
        is_matrix = len(scenarios) == 1 and not Path(scenarios[0]).is_dir()
        for option in ("page", "csv", "figure", "out"):
            if options.get(option) and not is_matrix:
                fail(f"failsim: --{option} accepts only one scenario; run each scenario separately")

        context, out = click.get_current_context(), console()
        documents: dict[int, list[object]] = {}
        results: dict[int, MarkedResult] = {}
        turns.waiting.extend(range(len(variants)))
        while turns.has_next():
            number, share = turns.take()
            variant = variants[number]
            if variant.variant and not options["as_json"]:
                print_paragraph(out, f"Variant {variant.variant}", style="bold")
            context.meta[_DOCUMENTS] = documents[number] = []
            own = _options_for(variant.variant, options) | ({} if share is None else {"within": share})
            # The variant's own context closes its time limit.
            with batch.continuing(variant.file), click.Context(context.command, parent=context):
                try:
                    results[number] = run_one(variant, own)
                except OutOfTimeError:
                    print_stderr(f"{variant.file}: needs more time, so it is checked again after the others")
                    turns.waiting.append(number)
            if not options["as_json"]:
                out.print()

        for number in turns.waiting:
            file, why = variants[number].file, turns.explain_missing(number)
            print_stderr(f"{file}: {why}")
            results[number], documents[number] = MarkedResult(None), [{"file": file, "passed": None, "left": [why]}]
        if options["as_json"]:
            echo_json([document for number in sorted(documents) for document in documents[number]])
        else:
            show_uptime_table(context.meta.get(SWEEPS, {}) if is_matrix else {}, out)
            by_file = {variants[number].file: results[number] for number in sorted(results)}
            _show_summary(by_file, "variant" if is_matrix else "scenario", batch.invalid)
        return batch.error_code if batch.invalid else exit_code(combine_marked(results.values()))

    return run_all


def _options_for(variant: str, options: dict[str, Any]) -> dict[str, Any]:
    """Give a variant its own files and folder."""
    own = dict(options)
    for option in ("page", "csv", "figure"):
        if file := options.get(option):
            own[option] = f"{file.removesuffix(Path(file).suffix)}-{variant}{Path(file).suffix}"
    if folder := options.get("out"):
        own["out"] = str(Path(folder, variant))
    return own


def _show_summary(results: dict[str, MarkedResult], noun: str, invalid: Collection[str]) -> None:
    out = console()
    for file, result in results.items():
        print_paragraph(out, f"{file}: {result.word}", hang=4)
    worst, *others = count_results(results.values(), noun, "could not be fully checked")
    expected = others[-1:] if any(result.is_expected_failure for result in results.values()) else []
    show_batch_result(out, combine_marked(results.values()), join_clauses(worst, *expected), invalid)
