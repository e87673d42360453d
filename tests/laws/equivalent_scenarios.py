"""Pairs of random scenarios that must give the same result."""

from __future__ import annotations

import json
import re
from collections import Counter
from copy import deepcopy
from random import Random
from typing import Any

from failsim.history import events
from failsim.judge.verdict import Verdict
from failsim.report.availability.run import describe_availability
from tests.laws.random_scenarios import FAULTS, MAINTENANCE, Layout, Step, random_scenario
from tests.support.runs import run_once

NAMES = ("SQL1", "SQL10", "SQL11", "XSQL1", "ZED", "ALPHA", "Q", "db2", "rash", "quo")
"""Some contain others, or are part of a word in a reason, and they sort differently."""

RESOURCE_SETTINGS = {
    "RestartAction": ("NT 4.0", (0, 1)),
    "RestartThreshold": ("NT 4.0", (0, 2, 5)),
    "RestartPeriod": ("NT 4.0", (10_000, 60_000)),
    "RestartDelay": ("2008 R2", (0, 20_000)),
    "RetryPeriodOnFailure": ("2000", (1_200_000, 0xFFFFFFFF)),
    "PendingTimeout": ("NT 4.0", (40_000,)),
    "LooksAlivePollInterval": ("NT 4.0", (1_000, 30_000)),
}
GROUP_SETTINGS = {
    "FailoverThreshold": ("NT 4.0", (0, 1, 5)),
    "FailoverPeriod": ("NT 4.0", (0, 1)),
    "AutoFailbackType": ("NT 4.0", (0, 1)),
    "Priority": ("2012", (0, 1000, 3000)),
    "ResiliencyPeriod": ("2016", (0, 20)),
}
CLUSTER_SETTINGS = {
    "SameSubnetThreshold": ("2008 R2", (3, 20)),
    "WitnessRestartInterval": ("2008 R2", (1, 5)),
    "QuarantineThreshold": ("2016", (1, 2)),
    "QuarantineDuration": ("2016", (60, 600)),
    "ResiliencyLevel": ("2016", (1,)),
    "ResiliencyDefaultPeriod": ("2016", (0, 30)),
}
"""For each property, the first release that has it, and the values to try."""


def fail_repeatedly(layout: Layout) -> Step:
    return {"fault": "fail", "resource": layout.resource(), "repeat": layout.random.randint(2, 5), "every": "40s"}


def edit(layout: Layout) -> Step:
    key, port = rf"HKLM\SOFTWARE\Contoso\{layout.role()}", layout.random.randrange(100, 9000)
    return {"do": f"reg add {key} /v Port /t REG_DWORD /d {port} /f", "on": layout.node()}


def make_scenario(seed: int) -> dict[str, Any]:
    return random_scenario(seed, kinds=(*FAULTS, *MAINTENANCE, fail_repeatedly, fail_repeatedly, edit))


def observe(verdict: Verdict) -> dict[str, Any]:
    """The cluster's actions and their explanations, with the fates of the edits."""
    states = (event for event in verdict.history if isinstance(event, events.NodeState | events.ResourceState))
    return {
        "states": sorted((event.at, getattr(event, "resource", ""), event.state) for event in states),
        "owners": [
            (each.at, each.group, each.owner) for each in verdict.history if isinstance(each, events.GroupOwner)
        ],
        "text": describe_availability(verdict.availability),
        "availability": verdict.availability.to_json(),
        "writes": [
            (write.node, write.fate, write.cause) for write in verdict.writes if write.command.startswith("reg")
        ],
        "failures": verdict.failures,
    }


def rename(document: object, names: dict[str, str]) -> Any:
    return json.loads(re.sub(r"\bN\d\b", lambda match: names.get(match[0], match[0]), json.dumps(document)))


def compare_names(seed: int) -> tuple[dict[str, Any], dict[str, Any]]:
    """The renamed result of a scenario, and the result of the renamed scenario."""
    scenario = make_scenario(seed)
    names = dict(zip(scenario["cluster"]["nodes"], Random(f"names {seed}").sample(NAMES, 5), strict=False))
    return rename(observe(run_once(scenario)), names), rename(observe(run_once(rename(scenario, names))), {})


def add_settings(layout: Layout) -> list[Step]:
    """Add random settings to the cluster, and return steps that would make the same changes."""
    random, cluster, steps = layout.random, layout.cluster, []
    targets = [(cluster, CLUSTER_SETTINGS, "Get-Cluster", "cluster")]
    for name, role in cluster["groups"].items():
        targets.append((role, GROUP_SETTINGS, f"Get-ClusterGroup {name}", f"cluster group {name}"))
        for resource, stated in role["resources"].items():
            targets.append((stated, RESOURCE_SETTINGS, f"Get-ClusterResource {resource}", f"cluster res {resource}"))
            if layout.since("2008 R2") and random.random() < 0.15:
                owners = [node for node in cluster["nodes"] if node == role["owner"] or random.random() < 0.5]
                stated["possible_owners"] = owners
                steps.append(
                    layout.command(f"Set-ClusterOwnerNode -Resource {resource} -Owners {','.join(owners)}", "")
                )
        if random.random() < 0.15:
            role["preferred_owners"] = random.sample(cluster["nodes"], 2)
            listed = ",".join(role["preferred_owners"])
            cmdlet = f"Set-ClusterOwnerNode -Group {name} -Owners {listed}"
            steps.append(layout.command(cmdlet, f"cluster group {name} /setowners:{listed}"))

    for stated, settings, cmdlet, old in targets:
        for name, (since, values) in settings.items():
            if layout.since(since) and random.random() < 0.25:
                value = stated.setdefault("properties", {})[name] = random.choice(values)
                steps.append(layout.command(f"({cmdlet}).{name} = {value}", f"{old} /prop {name}={value}"))

    if layout.since("2012") and random.random() < 0.2:
        cluster["quorum"]["without_vote"] = [node := layout.node()]
        steps.append(layout.command(f"(Get-ClusterNode {node}).NodeWeight = 0", ""))
    if layout.since("2012") and random.random() < 0.2:
        cluster["quorum"]["dynamic"] = False
        steps.append(layout.command("(Get-Cluster).DynamicQuorum = 0", ""))
    return steps


def make_idle(command: str) -> str:
    """A command that changes no setting, to take the place of one that does.

    Setting an interval restarts the resource's polls, which then follow other polls of the same instant. Setting the
    other interval to its default does the same, so both scenarios notice simultaneous failures in the same order.
    """
    idle, is_poll = re.subn(r"LooksAlive(PollInterval ?= ?)\d+", r"IsAlive\g<1>4294967295", command)
    return idle if is_poll else r"reg query HKLM\SOFTWARE\Contoso"


def make_settings_pair(seed: int) -> tuple[dict[str, Any], dict[str, Any]]:
    """A scenario with settings in the file, and the same with settings in its first steps."""
    by_step = make_scenario(seed)
    in_file = deepcopy(by_step)
    steps = [{"at": "0s", **step} for step in add_settings(Layout(Random(f"settings {seed}"), in_file["cluster"]))]
    by_step["steps"][:0] = steps
    in_file["steps"][:0] = [{**step, "do": make_idle(step["do"])} for step in steps]  # same step numbers
    return in_file, by_step


def compare_settings(seed: int) -> tuple[dict[str, Any], dict[str, Any]]:
    """The results of both. The law does not apply if the cluster loads an older database and so loses a setting."""
    in_file, by_step = map(run_once, make_settings_pair(seed))
    if any(isinstance(event, events.DatabaseLoaded) and event.undone for event in by_step.history):
        return {}, {}
    return observe(in_file), observe(by_step)


def check_seed(seed: int, *, law: str) -> Counter[str]:
    one, other = {"names": compare_names, "settings": compare_settings}[law](seed)
    for aspect in one:
        assert one[aspect] == other[aspect], f"{aspect} differ:\n{one[aspect]}\n{other[aspect]}"
    return Counter(["compared" if one else "skipped"])
