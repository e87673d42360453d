"""Run the real failures of measured.yaml, and compare the results. The tests and the evidence use this module."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import msgspec
import yaml

import failsim
from failsim.explore.reruns.unmeasured import with_slow_durations
from failsim.history import events
from failsim.judge.verdict import Verdict
from failsim.scenario.times import parse_time

SECOND = 1_000_000
TOLERANCE_SECONDS = 5
TOLERANCE_SHARE = 0.25


class Source(msgspec.Struct, forbid_unknown_fields=True):
    """A public report, with its `cluster` as a scenario describes it, and the `role` that was measured.

    Without a role, the time ends with the last move.
    """

    credit: str
    description: str
    cluster: dict[str, Any]
    role: str = ""


class Difference(msgspec.Struct, forbid_unknown_fields=True):
    """The usual time that failsim gives if its range misses the real one, and why."""

    seconds: float
    reason: str


class Failure(msgspec.Struct, forbid_unknown_fields=True):
    """One recorded failure. `steps` and `expect` are those of a scenario, and the last step that acts is measured.

    `outcome`: `expect` and `quarantines` (seconds, by node) in words.
    `seconds`: the real time until recovery, or its lowest and highest value.
    `at`: the time of day in the source's logs.
    `until_online`: the resource at which the source stopped the clock, if it did not wait for the whole role.
    """

    source: str
    fault: str
    outcome: str
    seconds: list[float]
    steps: list[dict[str, Any]]
    expect: dict[str, Any]
    at: str = ""
    until_online: str = ""
    quarantines: dict[str, float] = {}
    difference: Difference | None = None


class Measurements(msgspec.Struct, forbid_unknown_fields=True):
    sources: dict[str, Source]
    failures: dict[str, Failure]


class Answer(msgspec.Struct):
    """failsim's usual and slow time until recovery, and each way in which its outcome is not the real one."""

    seconds: float
    slow_seconds: float
    mismatches: list[str]


def load() -> Measurements:
    text = Path(__file__).with_suffix(".yaml").read_text(encoding="utf-8")
    return msgspec.convert(yaml.safe_load(text), Measurements)


def is_close(seconds: float, real: list[float]) -> bool:
    """Whether a time is within the tolerance of a measurement, or of the middle of a range."""
    middle = (real[0] + real[-1]) / 2
    return abs(seconds - middle) <= max(TOLERANCE_SECONDS, TOLERANCE_SHARE * middle)


def is_in_range(answer: Answer, real: list[float]) -> bool:
    """Whether failsim's range, widened by the tolerance in seconds, contains all the real times."""
    return answer.seconds - TOLERANCE_SECONDS <= real[0] and real[-1] <= answer.slow_seconds + TOLERANCE_SECONDS


def simulate(failure: Failure, source: Source) -> Answer:
    data = {"cluster": source.cluster, "steps": failure.steps, "expect": failure.expect}
    scenario = failsim.loads(yaml.safe_dump(data, sort_keys=False))
    verdict = failsim.run(scenario, check=False)
    slow = failsim.run(msgspec.structs.replace(scenario, cluster=with_slow_durations(scenario.cluster)), check=False)

    mismatches = list(verdict.failures)
    quarantines = {each.node: (each.until - each.start) / SECOND for each in verdict.availability.quarantines}
    if quarantines != failure.quarantines:
        mismatches.append(f"the quarantines are {quarantines}, expected {failure.quarantines}")
    seconds, slow_seconds = (_measure(run, failure, source.role) / SECOND for run in (verdict, slow))
    return Answer(seconds, slow_seconds, mismatches)


def _measure(verdict: Verdict, failure: Failure, role: str) -> int:
    """The time from the last fault or command until recovery. Earlier steps only set up the recorded state."""
    start = parse_time([step["at"] for step in failure.steps if "expect" not in step][-1])
    if not role:
        return max(event.at for event in verdict.history if isinstance(event, events.GroupOwner)) - start
    if not failure.until_online:
        return max([start, *(outage.start + outage.length for outage in verdict.outages[role])]) - start

    states = (event for event in verdict.history if isinstance(event, events.ResourceState) and event.at > start)
    return next(each.at for each in states if (each.resource, each.state) == (failure.until_online, "Online")) - start


def page() -> str:
    """The page in reports/evidence that shows each measurement beside failsim's answer."""
    data = load()
    answers = {name: simulate(each, data.sources[each.source]) for name, each in data.failures.items()}
    same = [name for name, answer in answers.items() if not answer.mismatches]
    close = [name for name in same if is_close(answers[name].seconds, data.failures[name].seconds)]
    covered = [name for name in same if is_in_range(answers[name], data.failures[name].seconds)]
    lines = [
        "# Comparison with real failures",
        "",
        f"Of {len(answers)} failures and moves that people recorded on real clusters, `failsim run` gives the real "
        f"outcome for {len(same)}. For {len(covered)}, the real time until recovery lies in failsim's range, within "
        f"{TOLERANCE_SECONDS} s. The low end alone agrees for {len(close)}, within {TOLERANCE_SECONDS} s or "
        f"{TOLERANCE_SHARE:.0%} of the middle of the real times.",
        "",
        "Each scenario uses the default timers and [start and stop times]"
        "(../../sim/docs/reference/numbers.md#start-and-stop-times). "
        "Those were chosen with all of these sources in view, so this is not an independent test. For one, see "
        "[unseen failover times](figures.md#unseen-failover-times). To narrow a range, set your own times under "
        "`timing:`. The scenarios are in `sim/docs/measured.yaml`.",
    ]
    for name, source in data.sources.items():
        failures = [(each, answers[key]) for key, each in data.failures.items() if each.source == name]
        lines += ["", f"## Source {name}", "", f"{source.credit}. {source.description}", ""]
        lines += _table(failures)
    return "\n".join(lines) + "\n"


def _table(failures: list[tuple[Failure, Answer]]) -> Iterator[str]:
    yield "| Fault | Real outcome | Real time | failsim | Result |"
    yield "| --- | --- | --- | --- | --- |"
    for failure, answer in failures:
        fault = f"{failure.fault} ({failure.at})" if failure.at else failure.fault
        real = " to ".join(f"{each:g}" for each in failure.seconds)
        ends = dict.fromkeys(f"{round(each, 1):g}" for each in (answer.seconds, answer.slow_seconds))
        yield f"| {fault} | {failure.outcome} | {real} s | {' to '.join(ends)} s | {_judge(failure, answer)} |"


def _judge(failure: Failure, answer: Answer) -> str:
    if answer.mismatches:
        return f"**Different outcome:** {answer.mismatches[0]}"
    if is_in_range(answer, failure.seconds):
        return "In range"
    direction = "short" if answer.slow_seconds < failure.seconds[-1] else "long"
    return f"**Too {direction}.** {failure.difference.reason if failure.difference else 'The cause is unknown.'}"
