"""Compare failsim with `operations.py`, step by step.

    python -m tests.reference.compare_operations FIRST_SEED COUNT

prints the scenario and the first step that differs for each seed that disagrees.
"""

from __future__ import annotations

import sys
from collections import deque

import failsim
from failsim.history.events import Command, Completed, GroupOwner, NodeState, ResourceState
from tests.reference.operations import Hints, Outcome, initial_state, successors
from tests.reference.presence import list_changes
from tests.reference.timeline import S, Timeline
from tests.reference.workdays import command_text, generate, to_yaml
from tests.support.runs import run_plainly


def observe(timeline: Timeline) -> list[tuple[Outcome, Hints]]:
    """Read the state at the end of each step from failsim's history."""
    events = deque(run_plainly(failsim.loads(to_yaml(timeline))).history)
    nodes = dict.fromkeys(timeline["nodes"], "Up")
    owners = {g: role["owner"] for g, role in timeline["roles"].items()}
    states = {r: "Online" if each["online"] else "Offline" for r, each in timeline["resources"].items()}
    outcomes, first = [], 1
    for step, end in zip(timeline["steps"], timeline["ends"], strict=True):
        was_online = [r for r, state in states.items() if state == "Online"]
        changed, failed, step_of = set(), set(), {}
        hints = set(owners.items())
        while events and events[0].at < (end - timeline["start"]) * S:
            match event := events.popleft():
                case NodeState():
                    nodes[event.node] = event.state.value
                case GroupOwner():
                    owners[event.group] = event.owner
                    hints.add((event.group, event.owner))
                case ResourceState():
                    states[event.resource] = event.state.value
                    changed.add(event.resource)
                case Command():
                    step_of[event.id] = event.step
                    if event.status or event.error:
                        failed.add(event.step)
                case Completed() if event.status or event.error:
                    failed.add(step_of.get(event.command))
        members = {node: state for node, state in nodes.items() if state in ("Up", "Paused")}
        outcome = Outcome(
            succeeded=tuple(first + position not in failed for position in range(len(step))),
            nodes=members,
            owners=dict(owners) if members else {},
            # The model has no resource that stays pending or Failed, so the name of such a state never matches.
            online=[r if state == "Online" else f"{r} ({state})" for r, state in states.items() if state != "Offline"],
            interrupted=[r for r in was_online if r in changed],
        )
        outcomes.append((outcome, hints))
        first += len(step)
    return outcomes


def find_difference(
    timeline: Timeline, observed: list[tuple[Outcome, Hints]], ignored: str | None = None
) -> str | None:
    """Describe the first step that the model cannot end as failsim does.

    The model continues from every state that agrees with failsim so far.
    """
    states = [initial_state(timeline)]
    for number, ((seen, hints), changes) in enumerate(zip(observed, list_changes(timeline, ignored), strict=True)):
        allowed = [each for state in states for each in successors(timeline, state, number, changes, hints, ignored)]
        states = list({repr(state): state for outcome, state in allowed if outcome == seen}.values())
        if not states:
            return _describe(timeline, number, seen, [outcome for outcome, _ in allowed])
    return None


def _describe(timeline: Timeline, number: int, seen: Outcome, allowed: list[Outcome]) -> str:
    def differences(outcome: Outcome) -> list[str]:
        fields = zip(Outcome._fields, seen, outcome, strict=True)
        return [f"{name}: failsim {theirs}, model {ours}" for name, theirs, ours in fields if theirs != ours]

    step = timeline["steps"][number]
    acts = ", then ".join(command_text(act) if "on" in act else act["kind"] for act in step)
    nearest = min(map(differences, allowed), key=len)
    return "\n  ".join([f"at {step[0]['at'] - timeline['start']}s, {acts}", *nearest])


def main(first: int, count: int) -> int:
    disagreeing = []
    for seed in range(first, first + count):
        timeline = generate(seed)
        if difference := find_difference(timeline, observe(timeline)):
            disagreeing.append(seed)
            print(f"# seed {seed}\n{to_yaml(timeline)}{difference}\n")
    print(f"{len(disagreeing)} of {count} seeds disagree: {disagreeing}")
    return int(bool(disagreeing))


if __name__ == "__main__":
    sys.exit(main(*map(int, sys.argv[1:])))
