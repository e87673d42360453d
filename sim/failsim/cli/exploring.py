"""`failsim sweep`, `check` and `blame`: many runs of one scenario."""

from __future__ import annotations

import time
from collections.abc import Mapping
from contextlib import nullcontext
from typing import Any

import click
from failsim import api
from failsim.checkpoint.policy import Policy
from failsim.cli import options
from failsim.cli.ending import fail, note, status_of
from failsim.cli.options import load, runs_of
from failsim.cli.output import print_json, write
from failsim.explore.blame import SCHEDULES
from failsim.explore.check import Check, Enough
from failsim.explore.check import check as run_check
from failsim.explore.executors import DaskError
from failsim.explore.executors import dask as on_dask
from failsim.explore.lossmap import LossMap, MapError, loss_map
from failsim.explore.record import RecordError
from failsim.explore.search import AT_MOST, HISTORIES, USUAL, Reduction
from failsim.explore.sweep import SweepError
from failsim.judge.result import decide, exit_code
from failsim.report.blame import masked, show_blame
from failsim.report.check import show_check
from failsim.report.lossmap import show_map
from failsim.report.page import exploration
from failsim.report.progress import drawn, searching
from failsim.report.sweep import show_sweep
from failsim.report.terminal import console
from failsim.scenario.model import Scenario
from failsim.scenario.times import format_time


@click.command(
    epilog=options.examples(
        ("failsim sweep my.yaml --seeds 1000", "how often it goes wrong"),
        ("failsim sweep my.yaml --seeds 1000000 --out runs", "goes on after Ctrl-C"),
    )
)
@click.argument("scenario")
@click.option("--seeds", type=click.IntRange(min=1), required=True, metavar="N", help="Run seeds 0 to N-1.")
@options.policy
@options.profile
@options.until_each
@options.jobs
@click.option("--dask", metavar="ADDRESS", help="Run on the Dask cluster whose scheduler is there.")
@click.option("--out", metavar="DIR", help="Keep what was run there: the same call goes on where it was stopped.")
@click.option("--guided", is_flag=True, help="Draw times that lie near one another: rare outcomes are met sooner.")
@click.option("--page", metavar="FILE", help="Write a web page of it there, with the first run of each outcome.")
@options.as_json
def sweep(
    scenario: str,
    seeds: int,
    policy: Policy | None,
    profile: str | None,
    until: int | None,
    jobs: int | None,
    dask: str | None,
    out: str | None,
    guided: bool,
    page: str | None,
    as_json: bool,
) -> int:
    """Run a scenario with seeds 0 to N-1: what shares of the runs come to what, and the first seed of each.

    Each seed draws what the scenario leaves open: windows of times, ties, the faults of 'may'. Seed 17 is the run of
    'failsim run --seed 17'. Shares have exact 95 % intervals. Status 1 where an expectation fails in any run.

    With --guided each seed draws otherwise, to find what is rare: its shares are no estimate, and what it finds is
    repeated with the token that is printed.
    """
    if dask is not None and jobs is not None:
        raise click.UsageError("--dask and --jobs exclude each other; give one")
    found = load(scenario, profile)
    done = 0
    try:
        with (
            runs_of(found),
            nullcontext((None, jobs)) if dask is None else on_dask(dask) as (executor, many),
            drawn("runs") as draw,
        ):

            def progress(finished: int, of: int) -> None:
                nonlocal done
                done = finished
                draw(finished, of)

            result = api.sweep(
                found,
                seeds=seeds,
                policy=policy,
                until=until,
                executor=executor,
                jobs=many,
                out=out,
                guided=guided,
                progress=progress,
            )
    except (DaskError, SweepError) as error:
        fail(f"failsim: {error}")
    except RecordError as error:
        fail(str(error))
    except KeyboardInterrupt:
        kept = f"kept in {out}; the same call goes on there" if out else "not kept; with --out DIR a sweep can go on"
        note(f"{scenario}: interrupted: {done:,} of {seeds:,} runs are complete, and {kept}")
        return 130
    document = result.to_json()
    if page is not None:
        _write_page(page, document, found)
    if as_json:
        print_json([document])
    else:
        show_sweep(document, console())
    return status_of(result.passed)


@click.command(
    epilog=options.examples(
        ("failsim blame my.yaml", "what would have kept each lost write"),
        ("failsim blame my.yaml --seed 17", "in run 17 of a sweep"),
    )
)
@click.argument("scenario")
@click.option("--seed", type=int, help="Of the run with this seed.")
@options.policy
@options.profile
@options.until_each
@click.option("--at-most", type=click.IntRange(min=1), metavar="N", help="Verify in so many schedules, not in 1000.")
@options.as_json
def blame(
    scenario: str,
    seed: int | None,
    policy: Policy | None,
    profile: str | None,
    until: int | None,
    at_most: int | None,
    as_json: bool,
) -> int:
    """The smallest change that would have kept each lost write: another node, another time, a command, a setting.

    Found by running the procedure again with the change made, from the smallest on; times are exact, to the
    microsecond. Where the scenario leaves something open, the change is verified over every schedule, and one that
    holds in all of them is preferred. Status 1 where a loss is left for which none was found, and 3
    where a command is unresolved.
    """
    loaded = load(scenario, profile)
    with runs_of(loaded):
        verdict = api.run(loaded, seed=seed, policy=policy, until=until)
    found = api.blame(loaded, seed=seed, policy=policy, until=until, at_most=at_most or SCHEDULES)
    documents = {label: None if cure is None else cure.to_json() for label, cure in found.items()}
    if as_json:
        print_json([documents])
    else:
        show_blame(verdict, documents, console())
    uncured = [label for label, cure in found.items() if cure is None]
    return exit_code(decide(failures=[*uncured, *masked(verdict)], unresolved=verdict.unresolved))


@click.command(
    epilog=options.examples(
        ("failsim check my.yaml", "can it be lost at all?"),
        ("failsim check my.yaml --page check.html", "for who approves it"),
        ("failsim check my.yaml --map port --map step/2", "where it is lost"),
    )
)
@click.argument("scenario")
@click.option(
    "--at-most", type=click.IntRange(min=1), metavar="N", help="Explore so many schedules; by default 100000."
)
@options.within
@options.jobs_searching
@options.searched
@options.policy
@options.profile
@options.until_each
@click.option(
    "--map", "windows", multiple=True, metavar="WINDOW", help="Draw where in this window (or two) writes are lost."
)
@click.option("--page", metavar="FILE", help="Write a web page of it there, with the shortest run to each outcome.")
@options.as_json
def check(
    scenario: str,
    at_most: int | None,
    within: int | None,
    jobs: int | None,
    search: str,
    policy: Policy | None,
    profile: str | None,
    until: int | None,
    windows: tuple[str, ...],
    page: str | None,
    as_json: bool,
) -> int:
    """Explore every schedule of a scenario: can a write be lost, and what is the shortest way to it?

    Whatever the scenario leaves open is covered whole: each window of times to the microsecond, every order of what
    happens at one instant, the faults of 'may' at any time. Status 0: every expectation holds in every schedule;
    1: the one that is shown breaks one; 3: not decided, and what is left.

    With --map, the exact regions of the fates instead: along the window of a step (its label, or step/2), of a fault
    (may/1/at/1), or of a latency by the name of its choice (checkpoint_save/Spooler/00000001/1). With --page as well,
    both.
    """
    found = load(scenario, profile)
    with runs_of(found):
        result = None
        if page is not None or not windows:
            how = HISTORIES if search == "histories" else USUAL
            result = search_all(found, policy, until, at_most or AT_MOST, jobs or 1, within, how)
        stopped = result is not None and result.interrupted
        drawing = _map(found, windows, policy, until, at_most or AT_MOST) if windows and not stopped else None
    if as_json:
        documents = [each.to_json() for each in (result, drawing) if each is not None]
        print_json([{**documents[0], **({"map": documents[1]} if len(documents) > 1 else {})}])
    else:
        _show(found, result, drawing)
    if page is not None and result is not None:
        _write_page(page, result.to_json(), found, None if drawing is None else drawing.to_json())
    for each in (result, drawing):
        if each is not None and each.interrupted:
            return interrupted(scenario, each)
    return status_of(*(each.passed for each in (result, drawing) if each is not None))


def search_all(
    scenario: Scenario,
    policy: Policy | None,
    until: int | None,
    at_most: int,
    jobs: int,
    within: int | None = None,
    reductions: frozenset[Reduction] = USUAL,
    since: float | None = None,
) -> Check:
    """Every schedule, for no longer than so many microseconds; what was found so far is told meanwhile.

    `since`: when that time began, for a search that is one of several; by default now.
    """
    begun = time.monotonic() if since is None else since
    with searching() as (told, draw):

        def progress(done: int, left: int) -> None:
            draw(done, left)
            if within is not None and time.monotonic() - begun > within / 1_000_000:
                raise Enough(f"the {format_time(within)} of --within are over")

        return run_check(
            scenario,
            policy=policy,
            until=until,
            at_most=at_most,
            jobs=jobs,
            reductions=reductions,
            progress=progress,
            news=lambda come_to: told((label, "+".join(fates)) for label, fates, _ in come_to.writes),
        )


def interrupted(name: str, found: Check | LossMap) -> int:
    """Say what is complete of what Ctrl-C ended; the status of the call."""
    note(f"{name}: interrupted: {found.schedules:,} schedules are explored; left: {found.left[0]}")
    return 130


def _map(
    scenario: Scenario, windows: tuple[str, ...], policy: Policy | None, until: int | None, at_most: int
) -> LossMap:
    try:
        with drawn("schedules") as draw:
            return loss_map(
                scenario,
                windows,
                policy=policy,
                until=until,
                at_most=at_most,
                progress=lambda done, left: draw(done, done + left),
            )
    except MapError as error:
        fail(f"{scenario.file}: {error}")


def _show(scenario: Scenario, result: Check | None, drawing: LossMap | None) -> None:
    out = console()
    if result is not None:
        show_check(result.to_json(), lambda token: api.replay(token, scenario), out)
    if drawing is not None and drawing.parts:
        show_map(drawing.to_json(), drawing.cells(max(20, min(60, out.width - 4)), 24), out)


def _write_page(
    name: str, document: Mapping[str, Any], scenario: Scenario, loss_map: Mapping[str, Any] | None = None
) -> None:
    """The web page of a sweep or a check, from its JSON document, with the run that each outcome names."""
    shares = [*document["writes"].values(), {"anomalies": document["anomalies"]}]
    outcomes = [
        outcome
        for each in shares
        for kind in ("fates", "causes", "anomalies")
        for outcome in each.get(kind, {}).values()
    ]
    tokens = dict.fromkeys([*(outcome["replay"] for outcome in outcomes), document.get("counterexample")])
    runs = {token: api.replay(token, scenario) for token in tokens if token}
    write(name, exploration(document, runs, loss_map=loss_map).encode("ascii"))
