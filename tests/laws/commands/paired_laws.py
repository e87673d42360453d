"""The laws that compare a `Trial` with other runs. Each yields its violations."""

from copy import deepcopy

import failsim
from failsim.history import events
from tests.laws.commands.cells import ISSUE, SECOND, TooMuchWorkError, format_seconds, limit_work, simulate
from tests.laws.commands.clusters import CLUSTERS
from tests.laws.commands.trial import select

SHIFT = 900
"""Seconds; a multiple of every period."""

SEEDS, MAX_SCHEDULES = 4, 40


def list_states(run, offset=0):
    changes = select(run.history, events.ResourceState | events.NodeState)
    return sorted((each.at - offset, each.node, getattr(each, "resource", ""), str(each.state)) for each in changes)


def _summarize(trial, run):
    return [(write.fate, write.cause) for write in run.writes], run.resources.get(CLUSTERS[trial.cell.cluster].resource)


def refusal(trial):
    """A command that is refused at once changes nothing. One that fails later may have had an effect."""
    if len(trial.issued) != 1:
        return
    (command,) = trial.issued.values()
    if command.error is None:
        return
    if any(trial.is_own(write) and not write.rejected for write in select(trial.history, events.Write)):
        yield f"'{trial.cell.command}' writes"
    if "Start-ClusterNode" in command.text:
        return  # a step that starts a node keeps it from restarting earlier, as the manual says
    if trial.cell.command == "stop resource" and command.error.name == "ERROR_RESOURCE_FAILED":
        return  # this ends the resource's recovery (MS-CMRP 3.1.4.1.19)
    without = deepcopy(trial.scenario)
    del without["steps"][trial.cell.position]
    if list_states(trial.run) != list_states(simulate(without)):
        yield f"'{trial.cell.command}' changes the run"


def shift(trial):
    """Later times change nothing."""
    later = simulate(trial.cell.build(SHIFT))
    if list_states(trial.run) != list_states(later, SHIFT * SECOND):
        yield "later times change the states"
    if _summarize(trial, trial.run) != _summarize(trial, later):
        yield "later times change the outcome"


def bystander(trial):
    """An unrelated role changes nothing."""
    larger = deepcopy(trial.scenario)
    instant = {"timing": {"resource_online": "0s", "resource_offline": "0s"}}
    larger["cluster"].setdefault("groups", {})["Extra"] = {"owner": "OWN", "resources": {"Idle": instant}}
    if _summarize(trial, trial.run) != _summarize(trial, simulate(larger)):
        yield "an unrelated role changes the outcome"


def check(trial):
    """`check` finds every outcome of a seeded run. The first fault strikes within a range of one second."""
    ranged = deepcopy(trial.scenario)
    strike = ISSUE + next(iter(trial.cell.faults.values()))
    fault = ranged["steps"][trial.cell.position + 1]
    fault["at"] = {"between": [format_seconds(strike - 0.5), format_seconds(strike + 0.5)]}
    runs = [simulate(ranged, seed) for seed in range(SEEDS)]
    longest = max(sum(outage.length for outage in run.outages.get("App", ())) for run in runs)
    if longest:
        ranged["expect"] = {"roles": {"App": {"max_downtime": f"{longest - 1}us"}}}
    try:
        with limit_work():
            result = failsim.check(ranged, at_most=MAX_SCHEDULES)
    except TooMuchWorkError:
        return  # an unfinished search promises nothing

    if longest and result.passed:
        yield "a seeded run has a longer downtime than check allows"
    if result.complete and "it" in result.writes:
        found = [set(fates.split("+")) for fates in result.writes["it"].fates]
        shown = ({str(write.fate) for write in run.writes.get("it", ())} for run in runs)
        if any(fates and fates not in found for fates in shown):
            yield "a seeded run has a fate that check lacks"
