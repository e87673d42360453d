"""Would a procedure that passes also pass if another node owned its roles?

It is run again for each role that it touches and each other possible owner, one role at a time. It still runs on the
same node. A script that stops before its first change is safe with that owner: that is what a guard does.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from itertools import dropwhile, takewhile
from pathlib import PureWindowsPath
from typing import NamedTuple

from msgspec.structs import replace

from failsim.checkpoint.policy import Policy
from failsim.cluster.plan import ClusterPlan
from failsim.cluster.profile import Profile
from failsim.explore.check import Check
from failsim.explore.runs.alternatives import judge_alternatives
from failsim.explore.runs.deadline import is_out_of_time
from failsim.explore.runs.rerun import run_scenario
from failsim.history import events
from failsim.history.account import STOPPED
from failsim.judge.command_line import LineWriter, QuotedArgument, find_batch_expansions
from failsim.judge.conditions import OtherOwner, OwnerCondition
from failsim.judge.verdict import Verdict, WriteVerdict
from failsim.judge.wording import format_line_ranges, join_with_and
from failsim.registry import physical
from failsim.scenario.model import Scenario, Script
from failsim.syntax.quoting import TargetShell, quote_powershell
from failsim.syntax.yaml_document import parse_to_data
from failsim.syntax.yaml_writer import write

TRIALS = 4
"""The number of other owners that are tried unless all are asked for. Each costs two runs."""


class OwnerResults(NamedTuple):
    """`worst`: the scenario of the first owner with which the procedure fails, or else is inconclusive."""

    conditions: tuple[OwnerCondition, ...] = ()
    worst: Scenario | None = None


def check_other_owners(
    scenario: Scenario,
    cluster: Scenario,
    rehearse: Callable[[Scenario], Scenario],
    *,
    every: bool,
    policy: Policy | None = None,
    seed: int | None = None,
    verdict: Verdict | None = None,
    explore: Callable[[Scenario], Check] | None = None,
) -> OwnerResults:
    """Return the owner conditions of a passing `scenario`; none if it does not pass. `verdict`: its run, if known.

    `rehearse`: the procedure's scenario on another cluster. `every`: try all owners, however many there are.
    `explore`: checks every schedule of an owner with which a single run shows no problem.
    """

    def run(each: Scenario) -> Verdict:
        told = run_scenario(each, policy=policy, seed=seed)
        return told.verdict(judge_alternatives(told, each, policy, None))

    plan, verdict = cluster.cluster, verdict or run(scenario)
    conditions: list[OwnerCondition] = []
    worst: dict[bool | None, Scenario] = {}
    left = len(plan.nodes) * len(plan.groups) if every else TRIALS
    for role in _touched(plan, verdict, every=every) if verdict.passed or verdict.uncertainty.unconfirmed else ():
        nodes = list(list_other_owners(plan, role))
        tried, untried = nodes[:left], nodes[left:]
        left -= len(tried)
        others = []
        for number, node in enumerate(tried):
            if is_out_of_time() and (worst or not every):  # with `every`, an untried owner must not allow a pass
                untried = nodes[number:]
                break
            other = rehearse(with_owner(cluster, role, node))
            problem = _problem(node, other, run(other), explore)
            if problem is not None:
                others.append(problem)
                worst.setdefault(problem.passed, other)
        if others or untried:
            conditions.append(_condition(scenario, verdict, role, tuple(others), tuple(untried)))
    return OwnerResults(tuple(conditions), worst.get(False) or worst.get(None))


def with_owner(cluster: Scenario, role: str, node: str) -> Scenario:
    """The cluster after the role has moved to this node, where its checkpoints were restored."""
    plan = cluster.cluster
    tree = before = cluster.machines[node]
    for name in plan.groups[role].resources:
        for key in map(physical, plan.resources[name].checkpoints):
            image = cluster.machines[plan.first_owner(role)].at(key)
            if image is not None and image != tree.at(key):
                tree = tree.with_key(key, image)
    text = ""
    if cluster.text and tree is before:
        document = parse_to_data(cluster.text, cluster.file)
        groups = document["cluster"].setdefault("groups", {})
        groups[role] = {**(groups.get(role) or {}), "owner": node}
        text = write({key: value for key, value in document.items() if key != "about"})
    return replace(
        cluster,
        title=f"{PureWindowsPath(cluster.file).name or cluster.title} with {role} on {node}",
        file="",
        text=text,
        cluster=replace(plan, groups={**plan.groups, role: replace(plan.groups[role], owner=node)}),
        registry=cluster.registry if tree is before else {**cluster.registry, node: tree},
    )


def _touched(plan: ClusterPlan, verdict: Verdict, *, every: bool) -> list[str]:
    """The roles whose keys the run writes or whose resources it moves, starts or stops.

    Commands that were not reached could touch any role that has a checkpoint.
    """
    reading = verdict.reading
    names = [span.resource for _, event in reading.writes.values() for span in reading.covering(event.key)]
    since = dropwhile(lambda event: not (isinstance(event, events.Command) and event.is_change), verdict.history)
    during = takewhile(lambda event: not isinstance(event, events.Fault), since)
    names += [event.resource for event in during if isinstance(event, events.ResourceState)]
    if verdict.not_reached and (every or not names):
        names += [name for name, resource in plan.resources.items() if resource.checkpoints]
    return list(dict.fromkeys(plan.resources[name].group for name in names if name in plan.resources))


def list_other_owners(plan: ClusterPlan, role: str) -> Iterator[str]:
    """The other nodes that may host all of the role's resources. Preferred owners restrict nothing."""
    allowed = [plan.resources[name].possible_owners for name in plan.groups[role].resources]
    for node in plan.nodes:
        if node != plan.first_owner(role) and all(each is None or node in each for each in allowed):
            yield node


def _problem(
    node: str, scenario: Scenario, verdict: Verdict, explore: Callable[[Scenario], Check] | None
) -> OtherOwner | None:
    """The problem with this owner; None if there is none."""
    if verdict.passed is False:
        failure = verdict.failed[0]
        write = None if failure.write is None else verdict.writes[failure.write]
        if write is None or write.fate.survives:
            return OtherOwner(node, False, ": ".join(filter(None, (failure.name, failure.why))))
        return OtherOwner(node, False, _losses(verdict))
    stopped = _stops_before_any_change(verdict)
    if verdict.passed is None and not stopped:
        return OtherOwner(node, None, verdict.undecided[0])
    checked = None if explore is None else explore(scenario)
    if checked is not None and checked.interrupted:
        raise KeyboardInterrupt
    if checked is None or checked.passed or checked.uncertainty.unconfirmed or (stopped and _only_stops(checked)):
        return None
    return OtherOwner(node, checked.passed, (checked.failures or checked.left)[0])


def _losses(verdict: Verdict) -> str:
    """The lines of all changes that fail, grouped by fate and cause."""
    outcomes: dict[str, list[WriteVerdict]] = {}
    for each in verdict.writes:
        if not (each.survives or each.suppressed):
            outcomes.setdefault(f"{each.fate} ({each.cause})" if each.cause else str(each.fate), []).append(each)
    parts = []
    for outcome, writes in outcomes.items():
        lines = {write.location.main_line for write in writes if write.location is not None}
        where = f" on {format_line_ranges(lines)}" if lines else ""
        parts.append(f"the changes{where} are {outcome}" if len(writes) > 1 else f"the change{where} is {outcome}")
    return join_with_and(parts)


def _stops_before_any_change(verdict: Verdict) -> bool:
    changed = any(command.is_change for command in verdict.monitor.commands.values())
    return not changed and all(entry.code == STOPPED for entry in verdict.unresolved)


def _only_stops(checked: Check) -> bool:
    """Whether a check is inconclusive only because the script stops."""
    return (
        checked.passed is None and not checked.unfinished and all(each.code == STOPPED for each in checked.unresolved)
    )


def _condition(
    scenario: Scenario, verdict: Verdict, role: str, others: tuple[OtherOwner, ...], untried: tuple[str, ...]
) -> OwnerCondition:
    owner, step = scenario.cluster.first_owner(role), scenario.steps[0]
    script = step.act if isinstance(step.act, Script) and step.act.shell != "prose" and not step.place.line else None
    guard, shell = f"On the node that owns {role}:", None
    if script is not None and script.shell == "tsql":  # it has no command that could test the owner
        guard, script = f"-- Run this only while {owner} owns {role}.", None
    if script is not None:
        local = script.node == owner and all(write.node == owner for write in verdict.writes)
        typed = " ".join((script.text, script.inputs.call or "", *script.inputs.arguments))
        fixed = not local or owner.lower() in typed.lower()
        shell = TargetShell.POWERSHELL if script.shell == "powershell" else TargetShell.BATCH
        writer = LineWriter(shell, find_batch_expansions(script.text) if shell is TargetShell.BATCH else ())
        guard = _guard(writer, scenario.cluster.profile, role, owner if fixed else None)
    return OwnerCondition(
        role=role, owner=owner, others=others, untried=untried, guard=guard, is_script=script is not None, shell=shell
    )


def _guard(writer: LineWriter, profile: Profile, role: str, node: str | None) -> str:
    """A line that stops a script unless this node owns the role. None: the node on which the script runs."""
    name = "$env:COMPUTERNAME" if node is None else writer.literal(node, double=False)
    elsewhere = f"(Get-ClusterGroup -Name {writer.literal(role, double=False)}).OwnerNode.Name -ne {name}"
    if writer.shell is TargetShell.POWERSHELL:
        message = quote_powershell(f"{role} is not on {node or 'this node'}.")
        return f"if ({elsewhere}) {{ throw {message} }}"
    if profile is Profile.NT4:  # these versions have no cluster cmdlets, and later ones no cluster.exe by default
        owner = '" %COMPUTERNAME% "' if node is None else QuotedArgument(f" {node} ")
        line = writer.program("cluster group", QuotedArgument(role), "/status | find /i", owner, ">nul || exit /b 1")
        if line is not None and not set(role) & set('%"'):  # a second cmd.exe reads each side of a pipe again
            return line
    return writer.powershell(f"if ({elsewhere}) {{ exit 1 }}", "powershell -NoProfile") + " || exit /b 1"
