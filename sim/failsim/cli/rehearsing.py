"""`failsim runbook`: a change procedure as a text, typed on the cluster of a scenario."""

from __future__ import annotations

import json
import re
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from typing import Any

import click
from failsim import api
from failsim.checkpoint.policy import Policy
from failsim.cli import options
from failsim.cli.ending import fail, note, status
from failsim.cli.exploring import interrupted, search_all
from failsim.cli.fixing import fix, fix_options
from failsim.cli.importing import load_cluster
from failsim.cli.options import runs_of
from failsim.cli.output import print_json, write
from failsim.cli.procedure_input import read_procedure
from failsim.explore.check import Check
from failsim.explore.corrected import Correction, Rehearse, correction
from failsim.explore.disturbances import disturbed as disturbances
from failsim.explore.owners import Owners, other_owners
from failsim.explore.search import AT_MOST
from failsim.judge.conditions import OwnerCondition
from failsim.judge.result import exit_code
from failsim.judge.verdict import Verdict
from failsim.report.check import show_check, show_disturbed
from failsim.report.findings import Finding, as_lines, as_sarif, findings, notes, of_schedules
from failsim.report.page.procedure import procedure_page
from failsim.report.runbook import show_recommendation, show_runbook, without_advice
from failsim.report.talk import Talk, show_talk, talk_as_json, talk_as_lines, without
from failsim.report.terminal import console, show_conditions
from failsim.scenario.document import ScenarioError
from failsim.scenario.model import Scenario
from failsim.scenario.scripted import is_script, taken_for_talk
from failsim.scenario.supplied import InputError
from failsim.scenario.typed import text_of

PACE, PACES = "30s", "5s-10min"
"""The time from line to line: of one run, and within which every schedule is explored."""

TRIALS, TRIAL_LINES = (12, 60), 800
"""A plain call tries 12 to 60 versions of a failing procedure, about this many lines in all. `--fix` tries more."""

SEARCH_FURTHER = "No fix was found quickly. Run with --fix for a full search."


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
            stray = [next((word for word in own if word.startswith(error.option_name)), error.option_name)]
        if stray:
            ctx.fail(f"unexpected argument {stray[0]!r}; arguments for the script go last, after '--'")
        ctx.params["arguments"] = tuple(passed)
        return []

    def collect_usage_pieces(self, ctx: click.Context) -> list[str]:
        """The usage line."""
        return [*super().collect_usage_pieces(ctx), "[-- ARGUMENTS]"]


def _variables(_context: click.Context, _option: click.Parameter, given: tuple[str, ...]) -> dict[str, str]:
    for each in given:
        if "=" not in each:
            fail(f"failsim: --env {each!r}: expected NAME=VALUE, as in PORT=8080")
    return {name: value for name, _, value in (each.partition("=") for each in given)}


@click.command(
    cls=_WithScriptArguments,
    epilog=options.examples(
        ("failsim runbook change.txt --cluster my.yaml", "as you would type it"),
        ("failsim runbook change.txt --cluster my.yaml --check", "however slowly"),
        ("failsim runbook change.txt --cluster cluster-NODE1", "on a real one"),
        ("failsim runbook - --cluster my.yaml", "what you paste"),
        ("failsim runbook set.ps1 --cluster my.yaml -- -Port 80", "with arguments"),
    ),
)
@click.argument("file")
@click.option(
    "--cluster", metavar="CLUSTER", required=True, help="A scenario, or a collected cluster ('failsim collector')."
)
@click.option("--on", metavar="NODE", help="Where it is typed, unless the text says; by default as in a scenario.")
@click.option(
    "--pace", metavar="TIME", help=f"From line to line: {PACE}, or with --check any time within {PACES}, if not given."
)
@click.option("--call", metavar="COMMAND", help="Run this after a .ps1 or .psm1 has defined its functions.")
@click.option(
    "--env", metavar="NAME=VALUE", multiple=True, callback=_variables, help="Set an environment variable. Repeatable."
)
@click.option(
    "--harmless",
    metavar="COMMAND",
    multiple=True,
    help="Assume that this unsupported command changes no registry, service or cluster. Repeatable.",
)
@click.option("--any-owner", is_flag=True, help="Fail unless it passes whichever node owns the roles that it touches.")
@click.option("--check", "every", is_flag=True, help="Explore every schedule, as 'failsim check' does.")
@click.option(
    "--disturbed",
    is_flag=True,
    help="With --check: also where a node or a service fails, or somebody moves a group.",
)
@click.option("--at-most", type=click.IntRange(min=1), metavar="N", help="With --check: so many; by default 100000.")
@options.within
@options.jobs_searching
@options.seed
@options.policy
@options.profile
@click.option("--scenario", "out", metavar="FILE", help="Write it there as a scenario, for all the other commands.")
@click.option("--page", metavar="FILE", help="Write a web page of it there, for whoever approves the change.")
@fix_options
@click.option("--format", "form", type=click.Choice(["lines", "sarif"]), help="Print findings for editors and CI.")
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
    form: str | None,
    as_json: bool,
) -> int:
    """Type a text of commands on a cluster, line by line: does every change survive the next failover?

    FILE is a change procedure as you would type it, or paste it from a ticket or a terminal: reg, cluster, net and
    cmdlets, for cmd.exe or PowerShell; '-' reads standard input. 'timeout', 'Start-Sleep' and 'Enter-PSSession' are
    understood, prompts and remarks passed over. After the last line the node that hosts what was changed loses power.

    ARGUMENTS, after '--', are passed to the script. To skip one unsupported line, put the comment 'failsim: harmless'
    on or above it.

    Of a scenario, the cluster, its registries and the faults of 'may' are taken, not its steps. Status 0: every write
    survives, or a later line replaces it; 1: one is undone, also where a later line makes it again, and its line is
    named; 3: a line was not run, so nothing is promised, or --check has not decided it.
    """
    bounded = (at_most, jobs, within) != (None, None, None)
    for wrong, why in (
        (every and seed is not None, "--check and --seed exclude each other: a seed is one schedule; give one"),
        (bounded and not every, "--at-most, --within and --jobs go with --check; add it, or leave them out"),
        (disturbed and not every, "--disturbed goes with --check; add it, or leave it out"),
        ((fix_out is not None or diff) and not fixes, "--out and --diff require --fix; add it, or leave them out"),
        (fixes and disturbed, "--disturbed tries a text as it is; leave out --fix"),
        (fixes and any_owner, "--fix does not add an owner guard; leave it out, and --any-owner shows the guard"),
        (fixes and page is not None, "--page has the corrected text in it; leave out --fix"),
        (fixes and as_json, "--fix prints a text and nothing else; leave out --json"),
        (fixes and form is not None, "--fix and --format exclude each other: each prints its own; give one"),
    ):
        if wrong:
            raise click.UsageError(why)
    if fixes and out is not None:
        note("failsim: --scenario is ignored with --fix; use --out FILE to save the corrected text")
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
    with _wrong_input(under):
        if fixes:
            explored = (lambda made: search_all(rehearse(made), *how)) if every else None
            return fix(file, text, single_run, policy, explored, code_page=under.code_page, out=fix_out, diff=diff)
        found = rehearse(text)
    for line in found.remarks:
        note(line)
    if out is not None and not any_owner:
        _write(out, found)
    result = explore(found) if every else None
    verdict = None if every else api.run(found, seed=seed, policy=policy)
    conditions, worst = Owners()
    if result is None or result.passed:
        with _wrong_input(under):
            conditions, worst = other_owners(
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
    given, fixed, recommended = text_of(text, file, under.code_page), None, ""
    shown_to_people = page is not None or (form is None and not as_json)
    outcome = result or verdict
    # With conditions on the owner, a correction for one owner would break the procedure for the other.
    if shown_to_people and not conditions and outcome is not None and outcome.passed is False:
        with runs_of(under):
            fixed = (correction if every or page is not None else _quick_correction)(given, single_run, policy)
        recommended = SEARCH_FURTHER if fixed is None else recommendation(fixed)
    if result is not None and page is None:
        return _tell(file, result, meanwhile, conditions, form, recommended, as_json=as_json)
    verdict = verdict or api.run(found, seed=seed, policy=policy)
    verdict.file = file
    talk = without(taken_for_talk(found), verdict.unresolved)
    if page is not None:
        better = fixed.text if fixed is not None and fixed.summary and fixed.verdict.passed else None
        proved = result is None or all(each.passed for each in (result, *meanwhile.values()))
        rests_on = _rests_on(under, pace, file, result, meanwhile)
        shown = procedure_page(
            verdict, given, better, rests_on, talk, proved=proved, conditions=conditions, recommended=recommended
        )
        write(page, shown.encode("utf-8", "surrogatepass"))
    if result is not None:
        return _tell(file, result, meanwhile, conditions, form, recommended, as_json=as_json)
    if form is not None:
        _print_findings(list(findings(verdict)), notes(verdict.assumptions, conditions), file, talk, form)
    elif as_json:
        print_json([{**verdict.to_json(), **talk_as_json(talk), **_conditions_as_json(conditions)}])
    else:
        show_runbook(verdict, console(), talk, conditions, recommended)
    return status([verdict])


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
        return correction(text, limited, policy)
    except _OutOfTrialsError:
        return None


def recommendation(fixed: Correction) -> str:
    """The change that `--fix` makes, or the reason why it cannot; empty if it finds nothing to fix."""
    if fixed.refusal:
        return f"No safe fix: {fixed.refusal}."
    return f"Fix: {'; '.join(fixed.summary)}. --fix prints the corrected procedure." if fixed.summary else ""


@contextmanager
def _wrong_input(cluster: Scenario) -> Iterator[None]:
    """End the call with one line where the procedure or an input cannot be used."""
    try:
        with runs_of(cluster):
            yield
    except ScenarioError as error:
        fail(str(error))
    except InputError as error:
        fail(f"failsim: {error}" if error.name == "arguments" else f"failsim: --{error}")


def _conditions_as_json(conditions: Sequence[OwnerCondition]) -> dict[str, Any]:
    return {"owner_conditions": [each.to_json() for each in conditions]} if conditions else {}


def _print_findings(found: list[Finding], noted: list[Finding], file: str, talk: Talk, form: str) -> None:
    for line in (*talk_as_lines(talk, file), *as_lines(noted if form == "lines" else (), file)):
        note(line)  # no finding: a CI may fail on any
    for line in as_lines(found, file) if form == "lines" else [json.dumps(as_sarif(found, file, noted), indent=2)]:
        click.echo(line)


def _shortest(result: Check) -> Iterator[Verdict]:
    """The shortest run to each failure, and to each fate of a write."""
    fates = (shown for writes in result.writes.values() for shown in writes.fates.values())
    for token in dict.fromkeys(shown.replay for shown in (*result.failing.values(), *fates) if shown.replay):
        yield api.replay(token, result.scenario)


def _rests_on(
    cluster: Scenario, pace: str | None, file: str, result: Check | None, meanwhile: dict[str, Check]
) -> Iterator[str]:
    """What was assumed, and what was explored."""
    yield f"The cluster and its registries stand as its scenario has them: {cluster.title}."
    if pace is None and is_script(file):
        yield "The script runs without a pause."
    else:
        spans = re.sub(r"(?<=\d)(?=[a-z])", " ", pace or PACE).replace("-", " to ")
        yield f"From line to line it takes {spans}."
    yield "After the last line the node that hosts what was changed loses power: the failover that saves nothing."
    if result is None:
        yield "This is one run. With --check every schedule is explored."
    elif result.passed:
        yield f"All {result.schedules:,} schedules within these bounds were explored: nothing is lost in any."
    else:
        yield from (f"Explored: {line}" for line in result.failures or result.left)
    for what, other in meanwhile.items():
        yield f"Meanwhile, {what}: {'; '.join(other.failures or other.left) or 'nothing is lost'}."


def _write(name: str, scenario: Scenario) -> None:
    if not scenario.text:
        fail(f"failsim: --scenario {name}: text or cluster reads files beside it, which a new file would not find")
    write(name, scenario.text.encode("utf-8", "surrogatepass"))


def _tell(
    name: str,
    result: Check,
    meanwhile: dict[str, Check],
    conditions: Sequence[OwnerCondition],
    form: str | None,
    recommended: str,
    *,
    as_json: bool,
) -> int:
    """Show what all schedules come to, and those in which something disturbs the change."""
    scenario, results = result.scenario, [result, *meanwhile.values()]
    talk = without(taken_for_talk(scenario), result.unresolved)
    others = {what: other.to_json() for what, other in meanwhile.items()}
    document = {**result.to_json(), "file": name, **talk_as_json(talk), **_conditions_as_json(conditions)}
    document |= {"disturbed": others} if others else {}
    if form is not None:
        runs = (run for each in results if each is result or each.failing for run in _shortest(each))
        broken = (why for each in results for why, shown in each.failing.items() if not shown.replay)
        left = (*broken, *(line for each in results for line in each.unfinished))
        unresolved = (entry for each in results for entry in each.unresolved)
        found = of_schedules(runs, left, unresolved, result.not_reached)
        _print_findings(found, notes(result.assumptions, conditions), name, talk, form)
    elif as_json:
        print_json([document])
    else:
        bounds = document["bounds"]
        bounds["windows"] = {each: span for each, span in bounds["windows"].items() if not each.startswith("step/")}

        def replayed(token: str) -> Verdict:
            verdict = api.replay(token, scenario)
            return without_advice(verdict) if recommended else verdict

        show_check(document, replayed, console())  # its title tells the pace
        show_recommendation(recommended, console())
        if others:
            show_disturbed(others, console())
        show_talk(talk, console())
        show_conditions(conditions, console())
    if results[-1].interrupted:
        return interrupted(name, results[-1])
    return exit_code(*(each.passed for each in results))
