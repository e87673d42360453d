"""Descriptions of how a schedule deviates from the default (unseeded) run.

A choice has a name such as `step/2/1` (its kind, its subject and its occurrence) and a number. The number is a time in
microseconds, or the index of an option.

Invariant: every non-default choice is described, in the order it was made. One of an unknown kind is shown by name.
"""

from collections import Counter
from collections.abc import Iterator

from msgspec.structs import replace

from failsim.driver.handlers.scripting.varied_times import get_slow_time
from failsim.explore.runs.job import Job
from failsim.explore.runs.rerun import RunResult, Schedule
from failsim.judge.wording import describe_choice, format_seconds
from failsim.scenario.model import Act, App, At, Do, Fault, FaultKind, Scenario, Script, Step
from failsim.syntax.sequences import without_keys

FIXED_LINES = {
    "no-vote/stop": "another node would lose its quorum vote, which decides whether a node may be stopped",
    "placed-first": "anti-affined roles of equal priority are placed in a different order",
    "pruning": "of the nodes that cannot reach each other, a different one is removed",
    "quarantined": "of the nodes that leave together, a different one is quarantined",
    "late_move": "a drain or failback begins after its command has returned",
    "late_command": "a command to the cluster is late",
}
"""The descriptions that are the same for every option, by subject."""

_RESOURCE_LINES = {
    "brings-along": "a stopped dependency of {} is not brought online with it",
    "early-poll": "the health check notices before the change that {} has stopped",
    "late-poll": "a health check has passed just before {} stops",
    "heartbeat-early": "{} falls silent shortly before a heartbeat to another site or subnet, and is missed sooner",
    "outlasts_wait": "{} then stays pending until the script stops waiting",
    "start-fails": "the start of {} fails at once on its hung instance",
    "manual-start": "{} needs a manual start after 30 minutes without its volume, as it can on Server 2025",
    "starts-early": "Start-Cluster starts {} before the others",
    "starts-late": "Start-Cluster starts {} after the others",
    "lease-renewed": "{} keeps renewing its lease while it hangs",
    "new-lease": "the new LeaseTimeout of {} applies without a restart",
    "health-default": "the default HealthCheckTimeout of {} is 60000",
}


def describe_deviations(scenario: Scenario, choices: Schedule) -> tuple[str, ...]:
    """Return a line for each choice with a visible effect."""
    visible = {name: number for name, number in choices.items() if not _is_delivered_heartbeat(scenario, name, number)}
    return tuple(_describe_choices(scenario, visible))


def describe_run(job: Job, result: RunResult) -> tuple[str, ...]:
    """Describe the choices of a run that its scenario does not pin."""
    return describe_deviations(job.scenario, without_keys(result.taken, job.scenario.choices))


def _describe_choices(scenario: Scenario, choices: Schedule) -> Iterator[str]:
    occurrences = Counter[str]()
    for name, number in choices.items():
        time = format_seconds(number / 1_000_000)
        match name.split("/"):
            case ["step", index, _] if index.isdecimal() and int(index) <= len(scenario.steps):
                step = scenario.steps[int(index) - 1]
                when = f"at {time}" if isinstance(step.when, At) else f"{time} after the previous step"
                has_default_label = (step.label or "").endswith(f"step {index}")
                yield f"step {index} ({_name_act(step.act) if has_default_label else name_step(step)}) comes {when}"
            case ["may", index, _] if index.isdecimal() and int(index) <= len(scenario.may):
                occurrences[index] += 1
                if f"may/{index}/at/{occurrences[index]}" not in choices:  # it occurs, and at the default time
                    yield f"{describe_optional_fault(scenario, choices, int(index), occurrences[index])} at 0 s"
            case ["may", index, "at", count] if index.isdecimal() and int(index) <= len(scenario.may):
                yield f"{describe_optional_fault(scenario, choices, int(index), count)} at {time}"
            case ["may", index, "node", count] if f"may/{index}/at/{count}" not in scenario.choices:
                pass  # the line with its time names the node
            case ["may", index, "node", count]:
                yield describe_optional_fault(scenario, choices, int(index), count)
            case ["order", _, *_, _]:
                yield "simultaneous events happen in a different order"
            case ["owner", *group, _]:
                yield f"{'/'.join(group)} moves to possible owner number {number + 1} instead of the first"
            case ["no-vote", _]:
                yield "dynamic quorum picks another node to give up its vote"
            case ["witness-holder", _] if number < len(scenario.cluster.nodes):
                yield f"{scenario.cluster.nodes[number]} holds the witness at the start"
            case [*parts, _] if line := FIXED_LINES.get("/".join(parts)):
                yield line
            case ["next-holder", _]:
                yield f"remaining node number {number + 1} takes over the witness or quorum disk"
            case [kind, *resource, _] if kind in _RESOURCE_LINES:
                yield _RESOURCE_LINES[kind].format("/".join(resource))
            case ["heartbeat-lost", *_, speaker, listener, _]:
                yield f"a heartbeat from {speaker} to {listener} is lost"
            case [("slow_resource_online" | "slow_resource_offline") as timer, *resource, _]:
                verb = "start" if timer.endswith("online") else "stop"
                subject = "/".join(resource)
                slow = get_slow_time(scenario.cluster.timer_of(subject, timer.removeprefix("slow_")))
                yield f"{subject} takes {format_seconds(slow / 1_000_000)} to {verb}"
            case ["timeout-varies", setting, *resource, _]:
                yield f"the {setting} of {'/'.join(resource)} expires at another time in its range"
            case [_, _, *_]:
                yield f"{describe_choice(name)} is {time}"
            case _:
                yield f"{name}: {number}"


def _is_delivered_heartbeat(scenario: Scenario, name: str, option: int) -> bool:
    """Only the last options of the choice lose the heartbeat, in proportion to the fault's share."""
    shares = (act.share for act in scenario.acts if isinstance(act, Fault) and act.share)
    return name.startswith("heartbeat-lost/") and option < min((share.of - share.lost for share in shares), default=0)


def describe_axis(scenario: Scenario, name: str) -> dict[str, str | bool]:
    """The readable `name` of a map's window, and whether it is a point in time (`instant`) or a duration."""
    match name.split("/"):
        case ["step", index, _]:
            step = scenario.steps[int(index) - 1]
            title = describe_choice(name)
            if step.label not in (None, title) or isinstance(step.act, Fault):
                title += f" ({name_step(step)})"
            is_instant = isinstance(step.when, At)
            return {"name": title if is_instant else f"the delay before {title}", "instant": is_instant}
        case ["may", index, "at", occurrence]:
            title = f"'{_name_act(scenario.may[int(index) - 1].as_stated)}'"
            if occurrence != "1":
                title += f" (occurrence {occurrence})"
            return {"name": title, "instant": True}
    return {"name": describe_choice(name), "instant": False}


def describe_optional_fault(scenario: Scenario, choices: Schedule, entry: int, count: int | str) -> str:
    """Describe an occurrence of a `may:` entry, with the node that these choices give it."""
    may = scenario.may[entry - 1]
    act = may.as_stated
    if may.by_node:
        index = {**scenario.choices, **choices}.get(f"may/{entry}/node/{count}", 0)
        act = replace(act, node=scenario.cluster.nodes[index])
    return _describe_occurrence(act)


def _describe_occurrence(act: Do | Fault) -> str:
    match act:
        case Fault(kind=FaultKind.CRASH, nodes=(), target=str(node)):
            return f"{node} crashes"
        case Fault(kind=FaultKind.FAIL, resource=str(resource)):
            return f"{resource} fails"
    return f"'{_name_act(act)}' happens"


def name_step(step: Step) -> str:
    return step.label or ("expect" if step.expect else _name_act(step.act))


def _name_act(act: Act) -> str:
    match act:
        case Do(commands=commands) | App(commands=commands):
            return commands[0].text if commands else "wait"
        case Script(name=name):
            return name
        case Fault(kind=kind, target=node, resource=resource):
            return " ".join(part for part in (str(kind), node, resource, act.storage, act.network) if part)
