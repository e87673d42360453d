"""`failsim report` and `failsim compare`: write runs as report files."""

from collections.abc import Sequence
from itertools import product
from typing import Any

import click

from failsim import api
from failsim.cli import options
from failsim.cli.exit_codes import exit_code_for_runs, exit_on, exit_on_interrupt, fail, print_stderr
from failsim.cli.options import POLICIES, PROFILES, Batch, exit_on_run_error, load
from failsim.cli.output import FORMS, echo_json, write, write_reports
from failsim.cli.output_paths import output_file, output_folder
from failsim.gate.scenario_tests import ReportedRun, judge_scenario
from failsim.judge.result import combine_results
from failsim.judge.wording import RESULT_WORDS, format_count
from failsim.report import result_summary
from failsim.report.availability.compared import list_compared_rows, summarize_run
from failsim.report.console.terminal import console, print_paragraph
from failsim.report.csv_text import to_csv
from failsim.report.page import comparison
from failsim.scenario.discovery import has_events
from failsim.scenario.loader import load_variants
from failsim.syntax.yaml_document import ScenarioError

INTERRUPTED = "failsim: interrupted: the reports are not complete; run the command again"


@options.command(
    ("failsim report my.yaml --out out", "write the default reports"),
    ("failsim report my.yaml --out out --format markdown", "write Markdown only"),
    ("failsim report my.yaml --out out --format question", "write a quiz page"),
    ("failsim report scenarios --check --strict --out out", "run a suite in CI"),
)
@options.scenarios
@output_folder("--out", "folder", required=True, help="Folder for the reports.")
@click.option(
    "--form",
    "--format",
    "forms",
    type=click.Choice(FORMS),
    multiple=True,
    help="Write only this format (repeatable). Default: all except 'question', a quiz page that hides the result.",
)
@options.flag("--check", help="Test every timing and the faults under 'may:'. By default, one timing is tried.")
@options.strict
@options.seed
@options.policy
@options.profile
@options.until
def report(
    scenarios: Sequence[str],
    folder: str,
    forms: Sequence[str],
    check: bool,
    strict: bool,
    seed: int | None,
    profile: str | None,
    **settings: Any,
) -> int:
    """Run scenarios and write HTML, Markdown, JUnit and other reports.

    \b
    NAME.html           interactive timeline (index.html lists all reports)
    NAME.md             Markdown summary for a ticket
    junit.xml           test results for CI, one file for all scenarios
    NAME.trace.json     Chrome trace for Perfetto or speedscope
    NAME.svg, NAME.png  figure; needs 'python -m pip install matplotlib'

    Prints the path of each file that it writes. With --check, the reports show a timing that fails, if there is one.

    Exit code: 0 if every expectation is met, 1 if one is not, 2 for invalid input, 3 if inconclusive.
    """
    verdicts = []
    with exit_on_interrupt(INTERRUPTED):
        batch = Batch(scenarios, profile)
        if batch.invalid:  # a junit.xml without these files could look like a pass
            return batch.error_code
        for scenario in batch.scenarios:
            with exit_on_run_error(scenario):
                run = api.run(scenario, seed=seed, **settings)
                verdicts.append(judge_scenario(scenario, run, check=check, strict=strict, **settings))
        paths = write_reports(folder, verdicts, forms)
    for path in paths:
        click.echo(path)
    _log_results(verdicts)
    return exit_code_for_runs(verdicts)


def _log_results(verdicts: Sequence[ReportedRun]) -> None:
    """Print the problems, because a CI log does not show the report files."""
    for verdict in verdicts:
        summary = result_summary.summarize_run(verdict)
        undecided = [f"inconclusive: {line}" for line in summary.unresolved if verdict.diverged is None]
        notes = [note.short_text for note in (*verdict.deciding, *summary.warnings)]
        timings = [verdict.describe_timings()] if verdict.has_untried_timings else []
        for line in (*summary.failures, *undecided, *notes, *timings):
            print_stderr(f"{verdict.file}: {line}")
        if verdict.passed and not verdict.begin.expect.stated:
            print_stderr(f"{verdict.file}: the scenario has no expectations; add 'expect:'")

    if any(verdict.check is not None for verdict in verdicts):
        results = [verdict.passed for verdict in verdicts]
        total = f"{results.count(True)} of {format_count(len(results), 'scenario')} passed"
        print_stderr(f"{RESULT_WORDS[combine_results(*results)]}: {total}.")


@options.command(
    ("failsim compare my.yaml --policy overwrite --policy merge --page x.html", ""),
    ("failsim compare old.yaml new.yaml --csv x.csv", ""),
)
@options.scenarios
@click.option(
    "--policy", "policies", type=click.Choice(POLICIES), multiple=True, help="Restore policy to compare (repeatable)."
)
@click.option(
    "--profile",
    "profiles",
    type=click.Choice(PROFILES),
    multiple=True,
    help="Windows Server family to compare (repeatable).",
)
@click.option("--seed", type=int, help="Choose timings and optional faults at random, using this seed in each run.")
@output_file("--page", help="Write a web page on which one time slider controls all runs.")
@output_file("--csv", help="Write a CSV table with a row for each run and role.")
@options.as_json
def compare(
    scenarios: Sequence[str],
    policies: Sequence[str],
    profiles: Sequence[str],
    seed: int | None,
    page: str | None,
    csv: str | None,
    as_json: bool,
) -> int:
    """Compare the writes, downtime and quorum of several runs.

    Compare several scenarios, or one scenario under several policies or profiles. Prints one line for each run.
    To compare cluster designs, use 'failsim survive'.

    Exit code: 0 even if the runs differ or fail, 2 for invalid input.
    """
    names = [variant for name in scenarios for variant in _list_variants(name)]
    settings = list(product(names, policies or (None,), profiles or (None,)))
    if len(set(settings)) < 2:
        raise click.UsageError("need at least two runs; give two scenarios, --policy twice, or --profile twice")
    verdicts = {}
    for name, policy, profile in settings:
        parts = (name if len(names) > 1 else None, policy, profile)
        setting = ", ".join(part for part in parts if part is not None)
        scenario = load(name, profile)
        if not has_events(scenario):
            print_stderr(f"{name}: warning: no steps, so no failure is tested; use 'failsim survive OLD NEW' instead")
        if scenario.failure_rates and seed is None:
            fail(f"{name}: 'failure_rates' gives no faults without a seed; add --seed 1, or use 'failsim sweep'")
        with exit_on_run_error(scenario):
            verdicts[setting] = api.run(scenario, seed=seed, policy=policy)

    if page is not None:
        write(page, comparison(verdicts).encode("ascii"))
    if csv is not None:
        write(csv, to_csv(list_compared_rows(verdicts)))

    if as_json:
        echo_json({setting: verdict.to_json() for setting, verdict in verdicts.items()})
        return 0
    out = console()
    for setting, verdict in verdicts.items():
        print_paragraph(out, f"{setting}: {summarize_run(verdict)}", hang=2)
    return 0


def _list_variants(name: str) -> list[str]:
    """Return the name of each variant of a matrix, or else this name."""
    with exit_on(ScenarioError):
        variants = load_variants(name)
    return [f"{name}::{each.variant}" for each in variants] if len(variants) > 1 else [name]
