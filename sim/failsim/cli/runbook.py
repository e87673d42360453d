"""`failsim runbook`: checks a script, command list or ticket against a simulated cluster."""

from __future__ import annotations

import json
import re
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import replace
from functools import cache, partial
from typing import Any

import click

from failsim import api
from failsim.checkpoint.policy import Policy
from failsim.cli import options
from failsim.cli.exit_codes import exit_code_for_runs, fail, print_stderr, suggest_option
from failsim.cli.explore import report_interrupted, search_all
from failsim.cli.fix import fix, fix_options
from failsim.cli.import_cluster import load_cluster
from failsim.cli.options import exit_on_run_error
from failsim.cli.output import print_json, to_check_result_data, write
from failsim.cli.procedure_input import read_procedure
from failsim.commands.transcript import decode_transcript
from failsim.explore.check import Check
from failsim.explore.checker.search import AT_MOST
from failsim.explore.disturbances import disturbed_scenarios as disturbances
from failsim.explore.owners import OwnerResults, check_other_owners
from failsim.explore.repair.autofix import Correction, Rehearse, find_correction
from failsim.json_types import JsonObject
from failsim.judge.conditions import OwnerCondition
from failsim.judge.result import combine_results, exit_code
from failsim.judge.verdict import Verdict
from failsim.judge.wording import describe_disturbance
from failsim.procedure.load import is_script, taken_for_talk
from failsim.report.findings import LineFinding, findings, format_finding_lines, merge_findings, notes, render_sarif
from failsim.report.ignored_sentences import IgnoredText, drop_unresolved, ignored_as_json, ignored_as_lines
from failsim.report.page.procedure import render_procedure_page
from failsim.report.runbook_result import RunbookContext, show_runbook, show_runbook_check
from failsim.report.terminal import console
from failsim.scenario.model import Fault, Scenario, Script
from failsim.shells.input_validation import InputError
from failsim.syntax.yaml_document import ScenarioError

PACE, PACES = "30s", "5s-10min"
"""The time from line to line: of one run, and within which every schedule is explored."""

TRIALS, TRIAL_LINES = (12, 60), 800
"""A plain call tries 12 to 60 versions of a failing procedure, about this many lines in all. `--fix` tries more."""

SEARCH_FURTHER = "A quick search found no fix. Add --fix for a full search."


class _WithScriptArguments(click.Command):
    """A command that passes the words after `--` on as `arguments`, and refuses other extra words."""

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        """A `--` before FILE only ends the options, as usual."""
        at = args.index("--") if "--" in args else len(args)
        own, passed = args[:at], args[at + 1 :]
        ctx.allow_extra_args = True
        try:
            if passed and not isinstance(self.make_parser(ctx).parse_args(list(own))[0].get("file"), str):
                own, passed = [*own, "--", passed[0]], passed[1 + (passed[1:2] == ["--"]) :]
            stray = super().parse_args(ctx, list(own))
        except click.NoSuchOption as error:
            if error.option_name.startswith("--"):
                raise
            for word in own:
                if option := suggest_option(word, ctx):
                    ctx.fail(f"unknown option {word!r}; did you mean '{option}'? Script arguments go last, after '--'")
            stray = [next((word for word in own if word.startswith(error.option_name)), error.option_name)]
        if stray:
            ctx.fail(f"unexpected argument {stray[0]!r}; arguments for the script go last, after '--'")
        ctx.params["arguments"] = tuple(passed)
        return []

    def collect_usage_pieces(self, ctx: click.Context) -> list[str]:
        return [*super().collect_usage_pieces(ctx), "[-- ARGUMENTS]"]


def _variables(_context: click.Context, _option: click.Parameter, given: tuple[str, ...]) -> dict[str, str]:
    for each in given:
        if "=" not in each:
            fail(f"failsim: --env {each!r}: expected NAME=VALUE, as in PORT=8080")
    return {name: value for name, _, value in (each.partition("=") for each in given)}


@click.command(
    cls=_WithScriptArguments,
    epilog=options.examples(
        ("failsim runbook change.txt --cluster my.yaml", "check a procedure"),
        ("failsim runbook change.txt --cluster my.yaml --check", "try every timing"),
        ("failsim runbook change.txt --cluster cluster-NODE1", "use a collected cluster"),
        ("failsim runbook - --cluster my.yaml", "read standard input"),
        ("failsim runbook set.ps1 --cluster my.yaml -- -Port 80", "pass script arguments"),
    ),
)
@click.argument("file")
@click.option(
    "--cluster", metavar="CLUSTER", required=True, help="Cluster file (YAML), or a folder from 'failsim collector'."
)
@click.option("--on", metavar="NODE", help="Node to run on, unless the procedure names one (default: the first node).")
@click.option(
    "--pace",
    metavar="TIME",
    help=f"Delay between commands. Default: none for scripts; {PACE} for tickets and pasted commands "
    f"({PACES} with --check).",
)
@click.option("--call", metavar="COMMAND", help="Run COMMAND after a .ps1 or .psm1 has defined its functions.")
@click.option(
    "--env", metavar="NAME=VALUE", multiple=True, callback=_variables, help="Set an environment variable. Repeatable."
)
@click.option(
    "--harmless",
    metavar="COMMAND",
    multiple=True,
    help="Assume that an unsupported command does not change the registry, a service or the cluster. Repeatable.",
)
@click.option("--any-owner", is_flag=True, help="Pass only if the changes survive whichever node owns the roles.")
@click.option("--check", "every", is_flag=True, help="Check every possible timing instead of one.")
@click.option(
    "--disturbed",
    is_flag=True,
    help="With --check: also simulate a node failure, restart, resource failure or role move at any point.",
)
@click.option(
    "--at-most", type=click.IntRange(min=1), metavar="N", help="With --check: stop after N timings (default: 100000)."
)
@options.within
@options.jobs_searching
@options.seed
@options.policy
@options.profile
@click.option("--scenario", "out", metavar="FILE", help="Save the procedure and cluster as a scenario file.")
@click.option("--page", metavar="FILE", help="Write an HTML report for the person who approves the change.")
@fix_options
@click.option("--timeline", is_flag=True, help="Also show the timeline of commands and cluster events.")
@click.option("--verbose", is_flag=True, help="List every change, and print the replay token of a failure.")
@click.option("--format", "form", type=click.Choice(["lines", "sarif"]), help="Print one line per finding, or SARIF.")
@options.as_json
def runbook(
    file: str,
    cluster: str,
    on: str | None,
    pace: str | None,
    arguments: tuple[str, ...],
    call: str | None,
    env: dict[str, str],
    harmless: tuple[str, ...],
    any_owner: bool,
    every: bool,
    disturbed: bool,
    at_most: int | None,
    within: int | None,
    jobs: int | None,
    seed: int | None,
    policy: Policy | None,
    profile: str | None,
    out: str | None,
    page: str | None,
    fixes: bool,
    fix_out: str | None,
    diff: bool,
    timeline: bool,
    verbose: bool,
    form: str | None,
    as_json: bool,
) -> int:
    """Check whether a script's registry changes survive a failover.

    FILE is a PowerShell script, a batch file, a list of commands or a change ticket; '-' reads standard input. Nothing
    runs on your computer or cluster: failsim simulates the commands, and then a power loss on the owner node.

    ARGUMENTS after '--' are passed to the script. To skip one unsupported line, put the comment 'failsim: harmless'
    on or above it. If the --cluster file is a scenario, its 'steps' and 'expect' are ignored.

    Exit code 0 (PASS): every change survives. 1 (FAIL): a change does not survive, or a command is rejected.
    2: invalid input. 3 (INCONCLUSIVE): a line could not be analyzed, or --check did not finish.
    """
    _refuse_conflicts(click.get_current_context().params)
    if fixes and out is not None:
        print_stderr("failsim: --scenario is ignored with --fix; use --out FILE to save the corrected script")
    under = load_cluster(cluster, profile)
    file, text = read_procedure(file)
    if pace is None and every and not is_script(file):
        pace = PACES
    begun = time.monotonic()  # --within is the time of the whole call
    how = (policy, None, at_most or AT_MOST, jobs or 1, within)
    checks: dict[int, Check] = {}
    inputs: dict[str, Any] = {"on": on, "arguments": arguments, "call": call, "env": env, "harmless": harmless}

    def rehearse(other: str | bytes | None, pace: str | None = pace, cluster: Scenario = under) -> Scenario:
        return api.runbook(file, cluster, text=other, pace=pace, **inputs)

    def explore(scenario: Scenario) -> Check:
        if id(scenario) not in checks:
            checks[id(scenario)] = search_all(scenario, *how, since=begun)
        return checks[id(scenario)]  # it keeps its scenario, so no other gets that id

    single_run = partial(rehearse, pace=None if every else pace)

    def owners(made: str) -> Sequence[OwnerCondition]:
        elsewhere = partial(rehearse, made, None if every else pace)
        return check_other_owners(single_run(made), under, elsewhere, every=False, policy=policy).conditions

    with _wrong_input(under):
        if fixes:
            explored = (lambda made: search_all(rehearse(made), *how)) if every else None
            delivery: dict[str, Any] = {"code_page": under.code_page, "out": fix_out, "diff": diff}
            return fix(file, text, single_run, policy, explored, owners=owners, **delivery)
        found = rehearse(text)
    for line in found.remarks:
        print_stderr(line)
    if out is not None and not any_owner:
        _write(out, found)
    result = explore(found) if every else None
    verdict = None if every else api.run(found, seed=seed, policy=policy)
    conditions, worst = OwnerResults()
    if result is None or result.passed:
        with _wrong_input(under):
            conditions, worst = check_other_owners(
                found,
                under,
                lambda other: rehearse(text, cluster=other),
                every=any_owner,
                policy=policy,
                seed=seed,
                verdict=verdict,
                explore=explore if every and any_owner else None,
            )
    if any_owner and worst is not None:
        found, result, verdict = worst, explore(worst) if every else None, None
    if out is not None and any_owner:
        _write(out, found)
    meanwhile: dict[str, Check] = {}
    for what, other in disturbances(found, policy) if disturbed else ():
        if not any(each is not None and each.interrupted for each in (result, *meanwhile.values())):
            meanwhile[what] = search_all(other, *how, since=begun)
    given, fixed, recommended = decode_transcript(text, file, under.code_page), None, ""
    shown_to_people = page is not None or (form is None and not as_json)
    outcome = result or verdict
    # With conditions on the owner, a correction for one owner would break the procedure for the other.
    if shown_to_people and not conditions and outcome is not None and outcome.passed is False:
        with exit_on_run_error(under):
            fixed = (find_correction if every or page is not None else _quick_correction)(given, single_run, policy)
        recommended = SEARCH_FURTHER if fixed is None else describe_fix(fixed)
    last = found.steps[-1].act
    context = RunbookContext(
        file=file,
        talk=taken_for_talk(found),
        script_node=_script_node(found),
        crashed_node=last.node if isinstance(last, Fault) else None,
        conditions=conditions,
        recommended=recommended,
        pace=_in_words(pace or PACE) if pace is not None or not is_script(file) else "",
        timeline=timeline,
        verbose=verbose,
    )

    @cache
    def default_run() -> Verdict:
        run = verdict or api.run(found, seed=seed, policy=policy)
        run.file = file
        return run

    if page is not None:
        _write_page(page, default_run(), context, given, fixed, under, result, meanwhile)
    if result is None:
        return _print_run(default_run(), context, form, as_json=as_json)
    return _print_check(result, meanwhile, default_run, context, form, as_json=as_json)


def _refuse_conflicts(given: Mapping[str, object]) -> None:
    """Raise a usage error for conflicting options."""
    has = {name for name, value in given.items() if value is not None and value is not False}
    every, fixes = "every" in has, "fixes" in has
    for wrong, why in (
        (every and "seed" in has, "--seed cannot be used with --check, which checks every timing"),
        (has & {"at_most", "jobs", "within"} and not every, "--at-most, --within and --jobs require --check"),
        ("disturbed" in has and not every, "--disturbed requires --check"),
        (has & {"fix_out", "diff"} and not fixes, "--out and --diff require --fix"),
        (fixes and "disturbed" in has, "--fix cannot be used with --disturbed; check the corrected script afterward"),
        (fixes and "any_owner" in has, "--fix cannot be used with --any-owner, which prints the line to add"),
        (fixes and "page" in has, "--fix cannot be used with --page, which already includes the corrected script"),
        (fixes and "as_json" in has, "--fix cannot be used with --json"),
        (fixes and "form" in has, "--fix cannot be used with --format"),
        (
            "timeline" in has and has & {"fixes", "as_json", "form"},
            "--timeline cannot be used with --fix, --json or --format",
        ),
    ):
        if wrong:
            raise click.UsageError(why)


def _script_node(scenario: Scenario) -> str | None:
    """The node on which a script runs; None for a ticket or a list of commands."""
    first = scenario.steps[0]
    if isinstance(first.act, Script) and first.act.shell != "prose" and not first.place.line:
        return first.act.node
    return None


def _in_words(pace: str) -> str:
    """`5s-10min` as `5 s to 10 min`."""
    return re.sub(r"(?<=\d)(?=[a-z])", " ", pace).replace("-", " to ")


def _write_page(
    name: str,
    verdict: Verdict,
    context: RunbookContext,
    text: str,
    fixed: Correction | None,
    cluster: Scenario,
    result: Check | None,
    meanwhile: dict[str, Check],
) -> None:
    shown = render_procedure_page(
        verdict,
        text,
        fixed.text if fixed is not None and fixed.summary and fixed.verdict.passed else None,
        _assumption_lines(cluster, context.pace, result, meanwhile),
        drop_unresolved(context.talk, verdict.unresolved),
        proved=True if result is None else combine_results(*(each.passed for each in (result, *meanwhile.values()))),
        conditions=context.conditions,
        recommended=context.recommended,
    )
    write(name, shown.encode("utf-8", "surrogatepass"))


def _print_run(verdict: Verdict, context: RunbookContext, form: str | None, *, as_json: bool) -> int:
    """Print the result of one run, and return the exit code."""
    talk, conditions = drop_unresolved(context.talk, verdict.unresolved), context.conditions
    if form is not None:
        _print_findings(list(findings(verdict)), notes(verdict.assumptions, conditions), context.file, talk, form)
    elif as_json:
        print_json([{**verdict.to_json(), **ignored_as_json(talk), **_conditions_as_json(conditions)}])
    else:
        show_runbook(verdict, replace(context, talk=talk), console())
    return exit_code_for_runs([verdict])


class _OutOfTrialsError(Exception):
    """A quick search has tried as many versions as it may."""


def _quick_correction(text: str, rehearse: Rehearse, policy: Policy | None) -> Correction | None:
    """The result of `--fix`, or None if it takes more trials than a plain call should wait for."""
    fewest, most = TRIALS
    left = iter(range(min(most, max(fewest, TRIAL_LINES // (text.count("\n") + 1)))))

    def limited(other: str) -> Scenario:
        if next(left, None) is None:
            raise _OutOfTrialsError
        return rehearse(other)

    try:
        return find_correction(text, limited, policy)
    except _OutOfTrialsError:
        return None


def describe_fix(fixed: Correction) -> str:
    """The change that `--fix` makes, or the reason why it cannot; empty if it finds nothing to fix."""
    if fixed.refusal:
        return f"No safe fix: {fixed.refusal}."
    return f"Fix: {'; '.join(fixed.summary)}. --fix prints the corrected procedure." if fixed.summary else ""


@contextmanager
def _wrong_input(cluster: Scenario) -> Iterator[None]:
    """Exit with a one-line error if the procedure or an input is invalid."""
    try:
        with exit_on_run_error(cluster):
            yield
    except ScenarioError as error:
        fail(str(error))
    except InputError as error:
        fail(f"failsim: {error}" if error.name == "arguments" else f"failsim: --{error}")


def _conditions_as_json(conditions: Sequence[OwnerCondition]) -> JsonObject:
    return {"owner_conditions": [each.to_json() for each in conditions]} if conditions else {}


def _print_findings(
    found: list[LineFinding], noted: list[LineFinding], file: str, talk: IgnoredText, form: str
) -> None:
    for line in (*ignored_as_lines(talk, file), *format_finding_lines(noted if form == "lines" else (), file)):
        print_stderr(line)  # to standard error: these are not findings, and CI may fail on any finding
    for line in (
        format_finding_lines(found, file)
        if form == "lines"
        else [json.dumps(render_sarif(found, file, noted), indent=2)]
    ):
        click.echo(line)


def _shortest(result: Check) -> Iterator[Verdict]:
    """The shortest run to each failure, and to each fate of a write."""
    fates = (shown for writes in result.writes.values() for shown in writes.fates.values())
    for token in dict.fromkeys(shown.replay for shown in (*result.failing.values(), *fates) if shown.replay):
        yield api.replay(token, result.scenario)


def _assumption_lines(cluster: Scenario, pace: str, result: Check | None, meanwhile: dict[str, Check]) -> Iterator[str]:
    """Yield the report's sentences on what was assumed and what was explored."""
    yield f"The cluster and its registry values start as described in the cluster file ({cluster.title})."
    yield f"The time between lines is {pace}." if pace else "The script runs without pauses."
    yield "After the last line, the owner node loses power. This failover gives the cluster no chance to save changes."
    if result is None:
        yield "One timing was simulated. Add --check to check every possible timing."
    elif result.passed:
        yield f"No change is lost in any possible timing ({result.schedules:,} checked)."
    else:
        yield from (f"Result of --check: {line}" for line in result.failures or result.left)
    for what, other in meanwhile.items():
        outcome = "; ".join(other.failures or other.left) or "no change is lost"
        yield f"If {describe_disturbance(what)} during the procedure: {outcome}."


def _write(name: str, scenario: Scenario) -> None:
    if not scenario.text:
        fail(f"failsim: --scenario {name}: not supported if the procedure or cluster file reads other files")
    write(name, scenario.text.encode("utf-8", "surrogatepass"))


def _print_check(
    result: Check,
    meanwhile: dict[str, Check],
    default_run: Callable[[], Verdict],
    context: RunbookContext,
    form: str | None,
    *,
    as_json: bool,
) -> int:
    """Print the result of all schedules, also with disturbances, and return the exit code."""
    name, conditions, results = context.file, context.conditions, [result, *meanwhile.values()]
    talk = drop_unresolved(context.talk, result.unresolved)
    others = {what: other.to_json() for what, other in meanwhile.items()}
    document = {**result.to_json(), "file": name, **ignored_as_json(talk), **_conditions_as_json(conditions)}
    document |= {"disturbed": others} if others else {}
    if form is not None:
        runs = (run for each in results if each is result or each.failing for run in _shortest(each))
        broken = (why for each in results for why, shown in each.failing.items() if not shown.replay)
        left = (*broken, *(line for each in results for line in each.unfinished))
        unresolved = (entry for each in results for entry in each.unresolved)
        found = merge_findings(runs, left, unresolved, result.not_reached)
        _print_findings(found, notes(result.assumptions, conditions), name, talk, form)
    elif as_json:
        print_json([document])
    else:
        disturbed = {what: to_check_result_data(other) for what, other in meanwhile.items()}
        show_runbook_check(
            to_check_result_data(result), disturbed, default_run(), replace(context, talk=talk), console()
        )
    if results[-1].interrupted:
        return report_interrupted(name, results[-1])
    return exit_code(*(each.passed for each in results))
