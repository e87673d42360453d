"""A cell is one command that meets up to two faults on one cluster. This module builds and runs its scenario."""

import json
from contextlib import contextmanager
from functools import cache
from itertools import count
from typing import NamedTuple
from unittest.mock import patch

from failsim.driver.core.world import World
from tests.laws.commands.clusters import CLUSTERS, NODES, REGISTRY
from tests.laws.commands.commands import COMMANDS, STOP_NODE
from tests.laws.commands.faults import FAULTS, LONG, RIVALS
from tests.support.runs import run_once

SECOND = 1_000_000
PREPARE, ISSUE, RESTART, CLEAN_UP, REPAIRED, END = 10, 100, 600, 900, 1400, 2700
"""The phases of each scenario, in seconds."""

MAX_EFFECTS = 2_000
"""A run that completes more effects counts as hung. An ordinary one needs fewer than a tenth of them."""


class Cell(NamedTuple):
    """Names from the three tables. `faults`: when each strikes, in seconds after the command."""

    cluster: str
    command: str
    faults: dict[str, float]
    nodes: tuple[str, ...] = NODES

    @property
    def position(self):
        """The index of the command's step. The faults come next."""
        return 1 if COMMANDS[self.command].first else 0

    def build(self, shift=0):
        """Return the scenario, `shift` seconds later."""
        cluster = CLUSTERS[self.cluster]
        steps = [{"at": format_seconds(at + shift), **as_step(action)} for at, action in self._list_actions()]
        if "do" in steps[self.position]:
            steps[self.position]["as"] = "it"
        return {
            "cluster": cluster.describe(self.nodes),
            "registry": REGISTRY,
            "steps": json.loads(json.dumps(steps).replace("Svc", cluster.resource)),
            "until": format_seconds(END + shift),
        }

    def _list_actions(self):
        command = COMMANDS[self.command]
        if command.first:
            yield PREPARE, command.first
        yield ISSUE, command.action
        for name, delay in self.faults.items():
            yield ISSUE + delay, FAULTS[name].step
        if command.undo:
            yield CLEAN_UP + LONG, command.undo
        for name, delay in self.faults.items():
            if repair := FAULTS[name].repair:
                due = CLEAN_UP if name in RIVALS else ISSUE + delay + LONG
                yield due, repair
                yield due + 1.5 * LONG, repair  # another step may have delayed the fault, or blocked its repair
        if command.first == STOP_NODE or not CLUSTERS[self.cluster].has("votes"):  # no automatic restart
            for position, node in enumerate(self.nodes):
                yield RESTART + 40 * position, {"do": "net start clussvc", "on": node}


def as_step(action):
    return action if isinstance(action, dict) else {"do": action, "on": "ISS"}


def format_seconds(seconds):
    return f"{round(seconds * 1000)}ms"


def list_clusters(*examples):
    """Return the names of the clusters that have what these commands and faults need."""
    return [name for name, cluster in CLUSTERS.items() if all(cluster.has(each.needs) for each in examples)]


class TooMuchWorkError(Exception):
    """More than `MAX_EFFECTS` effects have completed."""


@contextmanager
def limit_work():
    """Interrupt a simulation that does not end. Counting its work gives the same result on any machine."""
    complete, completed = World.complete, count()

    def complete_within_limit(*arguments):
        if next(completed) > MAX_EFFECTS:
            raise TooMuchWorkError
        return complete(*arguments)

    with patch.object(World, "complete", complete_within_limit):
        yield


def simulate(scenario, seed=None):
    with limit_work():
        return run_once(scenario, seed=seed)


@cache
def run_undisturbed(cluster, command):
    """Return the history of the command without faults."""
    return simulate(Cell(cluster, command, {}).build()).history
