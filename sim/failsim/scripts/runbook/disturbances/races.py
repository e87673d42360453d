"""Whether a script's writes can race with the cluster, decided from a few runs instead of every timing.

The fate of a write does not depend on timing if it is one of these:

- It is made on the owner of an online resource before anything stops or moves, and its checkpoint stays.
- Every node gets the same data while no checkpoint covers the key, and all writes end before one is added. Then it
  makes no difference which node's copy is saved or restored, or when, unless the copies differed at the start.
- It is made like the first kind, or while the routine of `--fix` has removed its checkpoint. Until that is back, the
  role stays on the node where the resource last started. That node's copy is current, and it is the one that is saved.

Timing can still send the script down another path, as a timeout does. So the same must hold in each run of
`vary_delays`. Delays that the script does not notice are tried alone and all together, but not in each combination.
"""

from collections import deque
from collections.abc import Iterator, Mapping
from itertools import groupby

from failsim.checkpoint.policy import Policy
from failsim.driver.core.choices import OWNER_SUBJECTS
from failsim.explore.runs.rerun import RunResult, run_scenario
from failsim.history import events
from failsim.history.timeline import STARTING, Transition
from failsim.judge.tracking.write_record import ONLINE
from failsim.judge.verdict import Verdict
from failsim.registry import overlap
from failsim.scenario.model import Scenario
from failsim.scenario.script_protocol import Execute, Query
from failsim.scripts.runbook.case import CheckedCase
from failsim.scripts.runbook.repair.checkpoint_routine import find_inserted_lines
from failsim.syntax.sequences import has_instance


def can_race(case: CheckedCase) -> bool:
    """Whether a write of a case's default run could have another fate in another timing."""
    verdict = case.verdict
    if case.routine_lines:
        if _moves_before_add(verdict):
            return True
    elif verdict.monitor.outdated and verdict.monitor.outdated.commands:
        return True  # the copies differ in more than the written values, so it matters which one is saved
    reading = verdict.reading
    at_rest_until = next((at for at, event in enumerate(verdict.history) if isinstance(event, Transition)), 0)
    # The data that each node gets, by value and by the number of checkpoints of its key that were added before.
    copies: dict[tuple[events.Cell, int], dict[str | None, object]] = {}

    for at, write in reading.writes.values():
        spans = [span for span in reading.spans if overlap(span.physical, write.key)]
        active = [span for span in spans if span.at(at)]
        is_watched = all(
            (reading.state_at(span.resource, at), reading.host_at(span.resource, at)) == (ONLINE, write.node)
            for span in active
        )
        if write.rejected or (active and not (is_watched and at < at_rest_until)):
            return True
        if case.routine_lines and any(span.first <= at for span in spans):
            continue
        if not active or any(span.last is not None for span in spans):
            added = sum(span.first <= at for span in spans)
            copies.setdefault((write.cell, added), {})[write.node] = write.change, write.data

    nodes = set(verdict.begin.nodes)
    can_differ = any(data.keys() != nodes or len(set(data.values())) > 1 for data in copies.values())
    # If the rollback fails too and the script says so, no timing can make the nodes agree.
    return not case.fails_twice and can_differ


def _moves_before_add(verdict: Verdict) -> bool:
    """Whether a removed checkpoint is not added back on the node where its resource last started."""
    reading = verdict.reading
    for span in reading.spans:
        if span.last is not None:
            added = [each.first for each in reading.spans if each.first > span.last and each.key == span.key]
            if not added:
                return True
            changes = reading.list_changes({span.resource}, last=span.last)
            since = max((change.id for change in changes if change.state == STARTING), default=0)
            has_moved = reading.list_moves(reading.owners, since, min(added))
            if has_moved or has_instance(events.NodeState, verdict.history[since : min(added)]):
                return True
    return False


def vary_delays(scenario: Scenario, policy: Policy | None) -> Iterator[RunResult]:
    """Yield the default run, one for each delay and other destination, and one in which every resource is slow.

    If the script notices a delay in a new way, that delay is also combined with each later one.
    """
    pending = deque[dict[str, int]]([{}])
    seen = set[object]()
    while pending:
        pinned = pending.popleft()
        run, offered = _run_with(scenario, policy, pinned)
        yield run

        names = list(offered)
        later = names[max((at + 1 for at, name in enumerate(names) if name in pinned), default=0) :]
        extensions = [name for name in later if name.startswith("outlasts_wait/")]
        pending += ({**pinned, name: 1} for name in extensions[:1])
        if (observed := _list_observations(run)) not in seen:
            seen.add(observed)
            for name in _select_delays(scenario, later):
                values = offered[name] if name.startswith("owner/") else offered[name][-1:]
                pending += ({**pinned, name: value} for value in values)
        if not pinned and len(slow := [name for name in names if name.startswith("slow_")]) > 1:
            pending.append(dict.fromkeys(slow, 1))


def _list_observations(run: RunResult) -> object:
    """The lines that a script runs, and the answers that it gets from the cluster."""
    commands = (record for record in run.trace if isinstance(record.action, Execute | Query))
    return run.lines, frozenset((record.line, repr(record.answer)) for record in commands)


def _select_delays(scenario: Scenario, choices: list[str]) -> Iterator[str]:
    """Of a role's resources that start or stop in a row, only the first and the last are slow."""

    def get_transition(name: str) -> object:
        timer, _, resource = name.rpartition("/")[0].partition("/")
        planned = scenario.cluster.resources.get(resource)
        return timer, planned and planned.group

    # With the routine, a delayed edit gives a failing role the time to move without its checkpoint.
    edits = ("pace/" for script in scenario.scripts if find_inserted_lines(script.text))
    prefixes = "late_", *OWNER_SUBJECTS, *edits, *scenario.cluster.timing.spans
    yield from (name for name in choices if name.startswith(prefixes))
    for _, (first, *rest) in groupby((name for name in choices if name.startswith("slow_")), get_transition):
        yield from (first, *rest[-1:])


def _run_with(
    scenario: Scenario, policy: Policy | None, pinned: Mapping[str, int]
) -> tuple[RunResult, dict[str, range]]:
    """Return a run, and the other values of each of its choices. With a late command, each pause is the longest."""
    offered: dict[str, range] = {}

    def choose(name: str, low: int, high: int) -> int:
        offered[name] = range(low + 1, high + 1)
        is_late = any(each.startswith("late_command") and each in offered for each in pinned)
        return pinned.get(name, high if is_late and name.startswith("pace/") else low)

    run = run_scenario(scenario, policy=policy, source=choose, traced=True)
    owners = {name: range(1, count) for name, count in run.options.items() if name.startswith(OWNER_SUBJECTS)}
    return run, offered | owners  # `choose` is offered only the options that a seed may draw
