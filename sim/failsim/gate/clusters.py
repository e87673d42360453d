"""Loads the cluster of a check: a scenario file, or the data that the collector wrote."""

from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

from failsim.api import mark_guessed_owners, read_collected
from failsim.cluster.profile import Profile
from failsim.inventory.model import is_collected
from failsim.scenario.loader import load
from failsim.scenario.model import Scenario
from failsim.syntax.yaml_document import escape_to_one_line


class LoadedCluster(NamedTuple):
    """`scenario` is None if the cluster is to be guessed. `remarks`: notices about the files that were read."""

    scenario: Scenario | None = None
    remarks: tuple[str, ...] = ()


def load_cluster(name: str | None, profile: str | None = None, show: Iterable[str] = ()) -> LoadedCluster:
    """Load the argument of `--cluster`. Raises ScenarioError or ClusterError."""
    if name is None:
        return LoadedCluster()
    if is_collected(Path(name)):
        imported, scenario = read_collected(name, with_notes=False, show=show)
        scenario = mark_guessed_owners(imported, scenario)
        remarks = tuple(map(escape_to_one_line, imported.notes))
    else:
        scenario = load(name)
        remarks = scenario.remarks
    return LoadedCluster(scenario if profile is None else scenario.under(Profile(profile)), remarks)
