"""Blame: the smallest change of a procedure that would have kept what it lost, found by running it again.

A change is another node, another time, a command before or after, a setting, or several of these. Changes are tried
from the smallest on, each by a whole run in which all else is as it was; the first that keeps the writes, and costs
nothing else, is the answer. Where there is none, one that somebody else pays for is, and says who. No rule of thumb
decides: what is proposed has been run.

Size:    how many things are changed. Of one size: another node first, then another time (the nearest), then commands.
         A setting, which is another product, comes after what can be done with this one; commands at another time last.
Times:   between two instants at which something happened the outcome is tried once; the border is then found exactly,
         by bisection to the microsecond.
Beyond:  a change is followed through every schedule of the scenario, as `check` explores them. One that holds in all of
         them is preferred to a smaller one that holds in this run alone, which is told as well.
Units:   microseconds of simulated time.
"""

from __future__ import annotations

from itertools import islice
from typing import Any

import msgspec
from msgspec.structs import replace

from failsim.checkpoint.policy import Policy
from failsim.explore.repair.counterfactual import Case, Change, Repeated, Verified
from failsim.explore.repair.scenario_candidates import changes, nearest, sentence
from failsim.explore.repair.trial import baseline
from failsim.history.fates import Fate
from failsim.judge.advice import GONE
from failsim.scenario.model import Scenario

AT_MOST = 600
"""So many runs are made for one write; a change that is not among them is not found."""

SCHEDULES = 1_000
"""So many schedules a change is followed through, unless the call says otherwise."""

FEW = 50
"""A border is sought in all schedules where there are no more than that."""

PATIENCE = 12
"""So many changes that hold in this run are followed through its other schedules, before the smallest is taken."""


class Cure(msgspec.Struct, frozen=True, kw_only=True):
    """The smallest fix that keeps the writes of a step.

    `sentence`: the fix in words. `scenario`: the scenario with the fix applied. `costs`: what the fix
    breaks. `at`: the time of the step after the fix, in microseconds. `runs`: how many runs the search took.
    `verified`: the schedules it was tested with. `smaller`: a smaller fix that is verified only for this run, if any.
    """

    change: Change
    sentence: str
    costs: tuple[str, ...]
    scenario: Scenario
    at: int
    runs: int
    verified: Verified
    smaller: str = ""

    def __repr__(self) -> str:
        return f"<fix: {self.sentence}>"

    def to_json(self) -> dict[str, Any]:
        """The fix as it appears in `blame --json`. Times are in seconds."""
        change = self.change
        return {
            "change": self.sentence,
            "size": change.size,
            "costs": list(self.costs),
            "node": change.node,
            "at": self.at / 1_000_000,
            "before": list(change.before),
            "after": list(change.after),
            "policy": None if change.policy is None else str(change.policy),
            "engine": list(change.engine),
            "runs": self.runs,
            "verified": self.verified.to_json(),
            "smaller": self.smaller or None,
        }


def blame_all(
    scenario: Scenario,
    *,
    seed: int | None = None,
    policy: Policy | None = None,
    until: int | None = None,
    schedules: int = SCHEDULES,
) -> dict[str, Cure | None]:
    """By label, the smallest change for each step of which something was lost or stranded, in their order."""
    run = _repeated(scenario, seed, policy, until)
    cases = (Case(run, lost) for lost in run.losses().values() if lost[0].label is not None)
    return {str(case.lost[0].label): _smallest(case, schedules) for case in cases}


def blame(
    scenario: Scenario,
    label: str,
    *,
    seed: int | None = None,
    policy: Policy | None = None,
    until: int | None = None,
    schedules: int = SCHEDULES,
) -> Cure | None:
    """The smallest change that keeps what the step of that label lost; None where none of those tried does.

    Raises KeyError for a label that made no write, ValueError where nothing of it is lost or stranded.
    """
    run = _repeated(scenario, seed, policy, until)
    lost = [write for write in run.verdict.writes[label] if write.fate in GONE]
    if not lost:
        raise ValueError(f"step '{label}' has no lost or stranded write, so there is nothing to fix")
    return _smallest(Case(run, lost), schedules)


def _repeated(scenario: Scenario, seed: int | None, policy: Policy | None, until: int | None) -> Repeated:
    run = baseline(scenario, seed=seed, policy=policy, until=until)
    return Repeated(scenario, run.verdict, run.taken, policy, until)


# --- the search -------------------------------------------------------------------------------------------------


def _smallest(case: Case, schedules: int) -> Cure | None:
    """The smallest change that holds in every schedule, or else in this run, or else at somebody's cost."""
    if case.verdict.rules.implicit_deletes.fix(case.lost[0].id):
        return None  # to keep these writes would make a delete permanent that nobody asked for
    here: list[Cure] = []
    dear: tuple[Change, tuple[str, ...]] | None = None
    for change in islice(changes(case), AT_MOST):
        came = case.came(change)
        if came is None or came.fate is not Fate.KEPT:
            continue
        if came.costs:
            dear = dear or (change, came.costs)
            continue
        found = _cure(case, change, (), schedules)
        if found.verified.everywhere:
            return replace(found, smaller=here[0].sentence) if here else found
        here.append(found)
        if len(here) == PATIENCE:
            break
    if here:
        return here[0]
    return None if dear is None else _cure(case, *dear, schedules)


def _cure(case: Case, change: Change, costs: tuple[str, ...], schedules: int) -> Cure:
    """The change at its nearest time, followed through the schedules, and in words."""
    near = change if change.at is None else nearest(case, change, costs)
    verified = case.verified(near, schedules)
    if near != change and not verified.everywhere:
        far = case.verified(change, schedules)
        if far.everywhere:
            near = change if far.schedules > FEW else nearest(case, change, costs, schedules)
            verified = case.verified(near, schedules)
    return Cure(
        change=near,
        sentence=sentence(case, near, costs),
        costs=costs,
        scenario=case.made(near, case.run.scenario),
        at=case.when if near.at is None else near.at,
        runs=case.runs,
        verified=verified,
    )
