"""The recovery law: what must be true once every fault has ended and every node is resumed.

Odd seeds also pick the choices of their run.
"""

from __future__ import annotations

from functools import partial
from typing import Any

import failsim
from failsim.history import events
from tests.laws.random_scenarios import GAPS_MS, OLD_RELEASES, random_scenario
from tests.support.disaster_recovery import has_distant_copy
from tests.support.runs import run_once


def find_violations(scenario: dict[str, Any], seed: int | None = None) -> list[str]:
    """Run the scenario, and describe each step that never ends, and each node or role that does not return."""
    run = run_once(scenario, seed=seed)
    end = run.history[-1]
    assert isinstance(end, events.End)
    nodes = {event.node: event.state for event in run.history if isinstance(event, events.NodeState)}
    violations = [f"{step} never ends" for step in end.unfinished]
    violations += [f"node {node} is {state}" for node, state in nodes.items() if state != "Up"]
    for name, role in run.availability.roles.items():
        if not role.online and not is_left_failed(scenario, role.outages[-1].reason):
            violations.append(f"role {name} is down: {role.outages[-1].reason}")
    return violations


def scenario_of(seed: int, *, repaired: bool = True) -> dict[str, Any]:
    """Every third seed has more steps, at most 12 s apart."""
    draw = partial(random_scenario, seed, repaired=repaired, may_have_standby_site=True)
    return draw() if seed % 3 else draw(14, gaps_ms=[gap for gap in GAPS_MS if gap <= 12_000])


def without_repairs(seed: int) -> dict[str, Any]:
    """The scenario of this seed, in which the last lasting fault never ends and nobody repairs anything."""
    scenario = scenario_of(seed, repaired=False) | {"until": "24h"}
    for step in [step for step in scenario["steps"] if "for" in step][-1:]:
        del step["for"]
    return scenario


def find_abandoned_roles(scenario: dict[str, Any], seed: int | None = None) -> list[str]:
    """Run the scenario, and describe each role that is down although a possible owner is a working member."""
    run = run_once(scenario, seed=seed)
    members = scenario["cluster"]["nodes"]
    members = next((event.members for event in reversed(run.history) if isinstance(event, events.View)), members)
    states = {event.node: event.state for event in run.history if isinstance(event, events.NodeState)}
    frozen = {step["node"] for step in scenario["steps"] if step.get("fault") == "freeze" and "for" not in step}
    working = {node for node in members if states.get(node, "Up") == "Up"} - frozen
    abandoned = []
    for name, group in scenario["cluster"]["groups"].items():
        role, resources = run.availability.roles[name], group["resources"].values()
        hosts = working.intersection(*(resource.get("possible_owners", working) for resource in resources))
        hosts -= find_blocked_nodes(scenario, group["resources"], working)
        hosts -= find_nodes_with_old_data(scenario, run, group["resources"])
        if not role.online and events.STALE_COPY in role.outages[-1].reason and may_lack_data(scenario, run, working):
            continue
        limits = ("RestartThreshold", "FailoverThreshold")  # the second alone keeps a role on a paused node
        if hosts and not role.online and not is_left_failed(scenario, role.outages[-1].reason, limits):
            abandoned.append(f"role {name} is down, but could run on {min(hosts)}: {role.outages[-1].reason}")
    return abandoned


def may_lack_data(scenario: dict[str, Any], run: failsim.Run, working: set[str]) -> bool:
    """Whether a pool may need drives that never return, because too many others were absent before (facts 225, 237)."""
    cluster = scenario["cluster"]
    if "pool" not in cluster.get("storage", {}).get("Array", {}):
        return False
    nodes = set(cluster["nodes"])
    faults = [step for step in scenario["steps"] if "storage" in step and "node" in step]
    remaining = working - {step["node"] for step in faults if "for" not in step}
    views = (event.members for event in run.history if isinstance(event, events.View))
    never_absent = remaining.intersection(*views) - {step["node"] for step in faults}
    return remaining != nodes and len(never_absent) < max(1, len(nodes) - 2)


def find_nodes_with_old_data(scenario: dict[str, Any], run: failsim.Run, resources: dict[str, Any]) -> set[str]:
    """The nodes beyond an asynchronous link from where these resources last ran. Only a command starts them there."""
    cluster = scenario["cluster"]
    if not has_distant_copy(cluster):
        return set()
    copied = (storage for storage in cluster["storage"].values() if "Far" in storage.get("sites", ()))
    held = {name for storage in copied for name in storage["holds"] if name in resources}
    states = (event for event in run.history if isinstance(event, events.ResourceState))
    sources = [event.node for event in states if event.resource in held and event.state == "Online"]
    distant = set(cluster["sites"]["Far"])
    if sources and sources[-1] in distant:
        return set(cluster["nodes"]) - distant
    return distant if held else set()


def find_blocked_nodes(scenario: dict[str, Any], resources: dict[str, Any], working: set[str]) -> set[str]:
    """The nodes on which a fault that never ends may keep these resources from running."""
    cluster = scenario["cluster"]
    array = cluster.get("storage", {}).get("Array", {"holds": ()})
    is_on_array = not resources.keys().isdisjoint(array["holds"])
    has_address = any(resource.get("type") in ("IP Address", "Virtual Machine") for resource in resources.values())
    with_drives = working - {step.get("node") for step in scenario["steps"] if "storage" in step and "for" not in step}
    lost = len(cluster["nodes"]) - len(with_drives)
    if is_on_array and "pool" in array and (lost > 2 or lost > len(with_drives)):
        return working

    for step in scenario["steps"]:
        if "for" in step or step.get("fault") in (None, "fail"):
            continue
        target = step.get("resource") or step.get("storage")
        is_needed = target in resources or (is_on_array and target == "Array") or (has_address and "network" in step)
        splits_sites = "sites" in cluster and step.keys() & {"site", "between", "network"}
        if (splits_sites and (is_needed or is_on_array)) or (is_needed and step["fault"] == "hang"):
            return working
        if is_needed and step["fault"] == "unavailable":
            return {step["node"]} if "node" in step else working
    return set()


def check_seed(seed: int) -> list[str]:
    choices = seed if seed % 2 else None
    return find_violations(scenario_of(seed), choices) + find_abandoned_roles(without_repairs(seed), choices)


def is_left_failed(scenario: dict[str, Any], reason: str, limits: tuple[str, ...] = ("RestartThreshold",)) -> bool:
    """Up to Server 2003, a resource that has used up its restarts is not retried by default (KB 228923)."""
    return any(limit in reason for limit in limits) and scenario["cluster"]["release"] in OLD_RELEASES


def assert_recovery(seed: int) -> None:
    violations = check_seed(seed)
    assert not violations, "; ".join(violations)
