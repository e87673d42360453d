"""The least disruptive fix for a scenario's offline edit: make it before the step that stops the resource.

Invariant: the new order has been run, with every choice pinned. An edit moves only across steps that start, stop or
           move something; the lost edits between those steps move with it and keep their order.
"""

from msgspec.structs import replace

from failsim.commands.requests import OnGroup, OnNode, OnResource, OnService
from failsim.explore.repair.counterfactual import LossCase, find_step_index
from failsim.history.fates import Cause, Fate
from failsim.judge.tracking.write_record import ONLINE
from failsim.scenario.model import After, Do, Step

AT_MOST = 5
"""An edit is tried above this many earlier steps."""


def suggest_edit_before_stop(case: LossCase) -> str:
    """The fix in words; empty if no earlier position keeps the step's writes without making something else worse."""
    write, reading = case.lost[0], case.verdict.reading
    resource = case.verdict.judged(write.id).resource
    if resource is None or write.cause not in (Cause.OFFLINE_EDIT, Cause.PENDING_EDIT):
        return ""

    # The steps that begin while the resource is online on the node of the edit.
    online_steps = set()
    for command in reading.commands.values():
        just_before = command.id - 1
        if reading.state_at(resource, just_before) == ONLINE and reading.host_at(resource, just_before) == write.node:
            online_steps.add(command.step - 1)

    # Walk up from the edit. Collect the steps that move with it, and those that it crosses.
    losses = case.run.losses()
    edits: list[int] = []
    crossed: list[int] = []
    for index in range(case.index, -1, -1):
        act = case.run.scenario.steps[index].act
        if not isinstance(act, Do) or len(crossed) == AT_MOST:
            break
        if index in losses:
            edits.insert(0, index)
        elif all(isinstance(command.request, OnResource | OnGroup | OnNode | OnService) for command in act.commands):
            crossed.insert(0, index)
            if index in online_steps and _is_kept_if_moved(case, edits, crossed):
                return f"make this change before '{act.commands[0].text}', while {resource} is still online"
        else:
            break
    return ""


def _is_kept_if_moved(case: LossCase, edits: list[int], crossed: list[int]) -> bool:
    """Whether the edits survive when they come before the crossed steps, and nothing is worse."""
    scenario, start = case.run.scenario, crossed[0]
    steps = list(scenario.steps)
    if case.index + 1 < len(steps):
        steps[case.index + 1] = case.at_its_time(case.index + 1)

    # The first edit takes the time of the first crossed step, which now follows the edits directly.
    reordered: list[Step] = [replace(steps[index], when=After()) for index in (*edits, start)]
    reordered[0] = replace(reordered[0], when=steps[start].when)
    steps[start : case.index + 1] = [*reordered, *(steps[index] for index in crossed[1:])]
    trial = case.run.trial(replace(scenario, steps=tuple(steps)))

    new_index = start + len(edits) - 1  # the case's step is the last of the edits
    moved = [write for write in trial.verdict.writes if find_step_index(trial.verdict, write) == new_index]
    return (
        any(write.fate is Fate.KEPT for write in moved) and all(write.survives for write in moved) and not trial.worse
    )
