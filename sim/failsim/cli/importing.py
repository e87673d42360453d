"""`failsim import`: a scenario of a real cluster, for `--cluster` too."""

from __future__ import annotations

from pathlib import Path
from tempfile import TemporaryDirectory

import click
from failsim.api import scenario_imported, write_imported
from failsim.cli import options
from failsim.cli.ending import fail, note
from failsim.cli.output import say_written
from failsim.cluster.profile import Profile
from failsim.clusters.folder import is_collected
from failsim.clusters.importing import imported
from failsim.clusters.model import ClusterError
from failsim.clusters.reader import read_cluster
from failsim.scenario.document import ScenarioError, one_line
from failsim.scenario.loader import load
from failsim.scenario.model import Scenario


def load_cluster(name: str, profile: str | None = None) -> Scenario:
    """The scenario that `--cluster` names: a file of ours, or a real cluster as it was collected."""
    if not is_collected(Path(name)):
        return options.load(name, profile)
    try:
        cluster = read_cluster(name)
        if lost := [each.name for each in cluster.resources if each.checkpoints and not cluster.runs(each)]:
            raise ClusterError(
                f"{name}: does not tell where {lost[0]} runs, which decides what is kept; bring what "
                "'Get-ClusterResource | ConvertTo-Json' prints with it"
            )
        found = imported(cluster, "registry")
        scenario = scenario_imported(found)
    except ClusterError as error:
        fail(str(error))
    except ScenarioError as error:
        fail(f"{name}: comes to no scenario: {error.problem}")
    for line in found.notes:
        note(one_line(line))
    return scenario if profile is None else scenario.under(Profile(profile))


@click.command(
    "import", epilog=options.examples(("failsim import cluster-NODE1 --out my.yaml", "then: failsim run my.yaml"))
)
@click.argument("cluster", metavar="CLUSTER")
@click.option("--out", metavar="FILE", required=True, help="The scenario to write; its .reg files stand beside.")
def import_(cluster: str, out: str) -> None:
    """A scenario of a real cluster, as it was collected: for every question that you have on it.

    CLUSTER is the folder that the script of 'failsim collector' writes on a node, or a .zip of it; or a folder of what
    you have: a saved HKLM\\Cluster, printed cmdlets, each node's exported keys. Groups are where
    they are, each node has its own registry. What was left out or assumed stands in 'about', and on standard error.
    """
    path = Path(out)
    folder = path.with_suffix("")
    if path.suffix not in (".yaml", ".yml"):
        fail(f"{out}: is no name of a scenario; {folder.name}.yaml would be")
    for each in (path, folder):
        if each.exists() or each.is_symlink():
            fail(f"{each}: is there already; name a new file")
    try:
        found = imported(read_cluster(cluster), folder.name)
        with TemporaryDirectory(prefix="failsim-") as trial:  # what cannot be loaded is not written
            write_imported(found, Path(trial, path.name))
            load(Path(trial, path.name))
        write_imported(found, path)
    except ClusterError as error:
        fail(str(error))
    except ScenarioError as error:
        fail(f"{cluster}: comes to no scenario: {error.problem}")
    except OSError as error:
        fail(f"{out}: cannot be written: {error.strerror}; name a file in a folder that is there")
    for line in found.notes:
        note(one_line(line))
    say_written(out)
