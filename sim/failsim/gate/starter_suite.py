"""Fills the templates in `data/suite` with the names of a cluster, for `failsim init --suite`.

Holds:   only the downtime limits come from runs. Every other expectation is fixed, so a weak design fails its suite.
"""

import math
import re
from importlib.resources import files
from pathlib import Path
from string import Template

from failsim.api import run
from failsim.cluster.plan import ClusterPlan, ResourcePlan
from failsim.history.replica_modes import Failover
from failsim.scenario.loader import loads

MARGIN = 1.25
"""A downtime limit is the longest simulated downtime times this, rounded up to whole seconds."""

_SEEDS = (None, *range(8))  # a collected cluster has a range of start times
_MOVE_ROLES = """
          foreach ($role in Get-ClusterGroup -Cluster $node) {
              if ($role.OwnerNode.Name -eq $node) { $role | Move-ClusterGroup }
          }"""
_MANUAL_FAILOVER = "\n    manual_failover: true    # failover is not automatic, so an operator forces it"


def choose_resource(plan: ClusterPlan, name: str | None) -> ResourcePlan:
    """Return the resource to test, preferably one with checkpoints. `name`: its name or role. Raises ValueError."""
    movable = [each for each in plan.resources.values() if each.online and _list_passive_nodes(plan, each.group)]
    if not movable:
        raise ValueError("a suite needs a role that is online and can run on at least two nodes")
    named = [each for each in movable if not name or name.lower() in (each.name.lower(), each.group.lower())]
    if not named:
        raise ValueError(f"cannot test '{name}'; the resources are {', '.join(each.name for each in movable)}")
    return max(named, key=lambda each: (each.group != "Cluster Group", bool(each.checkpoints)))


def _list_passive_nodes(plan: ClusterPlan, role: str) -> list[str]:
    owners = [plan.resources[name].possible_owners or plan.nodes for name in plan.groups[role].resources]
    return [node for node in plan.nodes if node != plan.first_owner(role) and all(node in each for each in owners)]


def needs_operator(plan: ClusterPlan, role: str) -> bool:
    """Whether the role is an availability group without automatic failover, which no drain can move."""
    return role in plan.replica_modes and list(plan.replica_modes[role].values()).count(Failover.AUTOMATIC) < 2


def read_templates(plan: ClusterPlan, resource: ResourcePlan) -> dict[str, str]:
    """Return the templates that apply to the resource, by file name."""
    topics = ["checkpoints", "outages"] if resource.checkpoints else ["outages"]
    if not needs_operator(plan, resource.group):
        topics.append("maintenance")
    found = (file for topic in topics for file in files("failsim").joinpath("data", "suite", topic).iterdir())
    return {file.name: file.read_text(encoding="utf-8") for file in sorted(found, key=str)}


def fill_template(template: str, plan: ClusterPlan, resource: ResourcePlan, cluster: str, folder: Path) -> str:
    """Return a scenario for the folder. `cluster`: the cluster's path, relative to it. Raises ScenarioError."""
    key = "\\".join(resource.checkpoints[0].names) if resource.checkpoints else ""
    names = {
        "cluster": cluster,
        "resource": resource.name,
        "role": resource.group,
        "passive": _list_passive_nodes(plan, resource.group)[0],
        "checkpoint": key,
        "key": f"HKLM\\{key}",
        "path": f"HKLM:\\{key}",
    }

    def fill(seconds: int) -> str:
        text = Template(template).substitute(
            {field: _quote(name) for field, name in names.items()},
            drain=" -Drain -Wait" if plan.since("2012") else _MOVE_ROLES,
            unquoted_key=key,
            manual_failover=_MANUAL_FAILOVER if needs_operator(plan, resource.group) else "",
            fate_at_offline="kept" if plan.obligations.saves_on_offline else "lost",
            max_downtime=f"{seconds}s",
        )
        return re.sub(r"(?<=- do: ).*(: | #).*", lambda command: _quote(command[0]), text)  # not a plain YAML string

    scenario = loads(fill(0), folder=folder)
    seeds = _SEEDS if "$max_downtime" in template else ()
    roles = (run(scenario, seed=seed).availability.roles[resource.group] for seed in seeds)
    limits = (math.ceil(role.downtime * MARGIN / 1_000_000) for role in roles if role.online)
    return fill(max(limits, default=60))  # a role that stays down fails with any limit


def _quote(text: str) -> str:
    """Quote a string for YAML or PowerShell, which have the same single quotes."""
    return "'" + text.replace("'", "''") + "'"
