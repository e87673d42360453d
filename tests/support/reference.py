"""Run a timeline in the simulator and in the reference model, and compare the results."""

from __future__ import annotations

import failsim
from tests.reference.fates import Answer, JudgedModel
from tests.reference.recovery import RecoveryModel
from tests.reference.timeline import Timeline, to_yaml
from tests.support.runs import run_once


def real(timeline: Timeline, run: failsim.Verdict) -> dict[str, list[Answer]]:
    """Return the simulator's fates and causes, by label."""
    found: dict[str, list[Answer]] = {}
    for write in run.writes:
        key = write.key.removeprefix("HKLM\\").lower()
        if key.startswith("cluster\\"):
            key = key_of_parameter(timeline, write.command)
        assert write.label is not None
        cause = None if write.cause is None else str(write.cause)
        found.setdefault(write.label, []).append((key, write.value, str(write.fate), cause))
    return found


class JudgedVotingModel(JudgedModel, RecoveryModel):
    """The same fate rules, in a cluster whose quorum is a majority of votes."""


def simulated(timeline: Timeline) -> JudgedModel:
    model = JudgedVotingModel(timeline) if timeline.get("votes") else JudgedModel(timeline)
    model.run()
    return model


def key_of_parameter(timeline: Timeline, command: str) -> str:
    return f"db {command.split()[2]}"


def differences(timeline: Timeline) -> list[str]:
    """List the differences in availability and in the fates of writes."""
    model, run = simulated(timeline), run_once(failsim.loads(to_yaml(timeline)))
    ours, theirs = real(timeline, run), model.answers_by_label()
    return model.availability.differences(run.availability) + [
        f"{label}: simulator {ours.get(label)}, reference {theirs.get(label)}"
        for label in {**ours, **theirs}
        if ours.get(label) != theirs.get(label)
    ]
