"""`failsim audit`, `failsim collector`: what a real cluster looks like, and what its next failover would undo."""

from __future__ import annotations

import sys
from importlib.resources import files

import click
from failsim.cli.ending import fail
from failsim.cli.options import as_json, examples
from failsim.cli.output import print_json, write
from failsim.clusters.audit import audit as run_audit
from failsim.clusters.model import ClusterError
from failsim.report.audit import show_audit
from failsim.report.page.audit import audit_page
from failsim.report.terminal import console


@click.command(
    epilog=examples(
        ("failsim audit cluster-NODE1", "as collected"),
        ("failsim audit cluster-NODE1 --page audit.html", "as a page too"),
        ("failsim audit cluster-NODE1.zip --json", "for your tools"),
    )
)
@click.argument("cluster", metavar="CLUSTER")
@click.option("--page", metavar="FILE", help="Write a web page of it there as well.")
@as_json
def audit(cluster: str, page: str | None, as_json: bool) -> int:
    """A real cluster as it was collected: which settings on its nodes will the next failover undo?

    CLUSTER is the folder that the script of 'failsim collector' writes on a node, or a .zip of it; or a folder of what
    you have: a saved HKLM\\Cluster, printed cmdlets, each node's exported keys.

    Status 0: nothing; 1: an edit will be undone, or a checkpoint has no key to save; 3: inconclusive (a node was not
    read, or two exports of a node disagree), or other findings only, which may be meant.
    """
    try:
        found = run_audit(cluster)
    except ClusterError as error:
        fail(str(error))
    if page is not None:
        write(page, audit_page(found).encode("ascii"))
    if as_json:
        print_json([found.to_json()])
    else:
        show_audit(found, console())
    return found.exit_code


@click.command(epilog=examples(("failsim collector --out collector.ps1", "")))
@click.option("--out", metavar="FILE", help="Write there; by default to standard output.")
def collector(out: str | None) -> None:
    """The PowerShell script that collects a real cluster from one node, reading only, for 'audit'.

    An administrator runs it once on one node. It says what it takes, masks values that look like secrets, and writes a
    folder that can be looked through before anybody else gets it.
    """
    script = files("failsim").joinpath("data", "collector.ps1").read_text(encoding="ascii")
    data = "\r\n".join(script.splitlines()).encode() + b"\r\n"  # whoever wants to read it first opens it in Notepad
    if out is None:
        click.echo(data, nl=False)
        sys.stdout.flush()
    else:
        write(out, data)
