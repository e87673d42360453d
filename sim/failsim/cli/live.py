"""`failsim live`: the same scenario on real processes and files."""

from __future__ import annotations

import sys
from pathlib import Path

import click
from failsim.checkpoint.policy import Policy
from failsim.cli import options
from failsim.cli.ending import ending_with, fail, status_of
from failsim.cli.options import load, runs_of
from failsim.cli.output import print_json, print_verdict, write_history
from failsim.judge.verdict import Verdict

GROUNDS = ("files", "wine")


@click.command(
    epilog=options.examples(
        ("failsim live my.yaml --dir cluster", "a minute of the scenario in a second"),
        ("failsim hive show cluster/NODE1/SYSTEM", "what it left in a node's registry"),
    )
)
@click.argument("scenario")
@click.option("--dir", "folder", required=True, metavar="DIR", help="Where the nodes and the quorum disk are put.")
@click.option("--on", "ground", type=click.Choice(GROUNDS), default="files", help="Hive files, or Wine prefixes.")
@click.option("--speed", type=float, default=60.0, show_default=True, help="Seconds of the scenario in a real one.")
@options.policy
@options.until
@options.verdict_as_json
@options.history
def live(
    scenario: str,
    folder: str,
    ground: str,
    speed: float,
    policy: Policy | None,
    until: int | None,
    as_json: bool,
    history: str | None,
) -> int:
    """Run a scenario on real processes and files, and judge it as 'run' does.

    Each node is a folder of DIR with its registry, the quorum disk another, with the checkpoint images in it; they
    stay. With '--on wine' a node's folder is a Wine prefix: 'WINEPREFIX=DIR/NODE1 wine reg query ...' looks into it.
    Crashes are SIGKILL. Linux only.
    """
    if not sys.platform.startswith("linux"):
        fail("failsim: 'live' needs Linux processes and file locks; 'failsim run' simulates the same anywhere")
    if not speed > 0:
        fail(f"failsim: --speed {speed:g}: time has to pass; name a number above 0")
    from failsim.live import wine  # noqa: PLC0415 - only Linux has what it imports
    from failsim.live.run import run as run_live  # noqa: PLC0415

    absent = wine.missing() if ground == "wine" else None
    if absent is not None:
        fail(f"failsim: --on wine: {absent}")
    loaded = load(scenario)
    try:
        so_far = f"what there is lies in {folder}, and a run begins in an empty folder"
        with ending_with(f"{scenario}: interrupted: the run is not complete; {so_far}"), runs_of(loaded):
            done = run_live(loaded, Path(folder), ground=ground, speed=speed, policy=policy, until=until)
    except OSError as error:
        fail(f"{folder}: {error.strerror}; name a folder that can be made")
    verdict = Verdict(done.history, file=loaded.file)
    if history is not None:
        write_history(history, verdict)
    if as_json:
        print_json([verdict.to_json()])
    else:
        print_verdict(verdict)
        print(f"nodes and quorum disk: {folder}; at most {done.lag:.2f} s late", file=sys.stderr)
    return status_of(verdict.passed)
