"""A procedure's invariant in one run: superseded writes, shared keys and rejected commands."""

from __future__ import annotations

import random

import pytest

import failsim
from failsim.history.account import Location
from failsim.history.jsonl import from_lines, to_lines
from failsim.judge.failures.expectations import Subject
from failsim.judge.result import decide, exit_code
from failsim.judge.verdict import Verdict
from tests import sizes
from tests.support.builder import Draft, do
from tests.support.clusters import ONE_ROLE
from tests.support.runs import run_once

STOP, START = "Stop-ClusterResource R", "Start-ClusterResource R"
REMOVE = r"Remove-ClusterCheckpoint -ResourceName R -CheckpointName 'SOFTWARE\R' -Force"
ADD = r"Add-ClusterCheckpoint -ResourceName R -RegistryCheckpoint 'SOFTWARE\R'"


def port(data: int, node: str = "A") -> str:
    return rf"reg add \\{node}\HKLM\SOFTWARE\R /v Port /t REG_DWORD /d {data} /f"


def run(*lines: str, file: str = "change.ps1", cluster: Draft = ONE_ROLE) -> Verdict:
    return run_once(failsim.runbook(file, cluster.load(), text="\n".join(lines)))


@pytest.mark.quick(one_in=2)
@pytest.mark.parametrize("file", ["change.ps1", "change.txt"])
@pytest.mark.parametrize(
    ("lines", "line"),
    [
        ((port(1, "B"), port(80, "B")), 1),
        ((port(1, "B"), port(2, "B"), port(80, "B"), "Move-ClusterGroup G -Node B"), 1),
        ((STOP, port(1), port(80), START), 2),
        ((port(1), port(80), REMOVE), 1),
        ((STOP, port(1), port(80), START, port(2), "Start-Sleep 5"), 2),
        ((port(1), port(80), STOP, port(1), port(80), START), 4),
        ((r"reg add \\B\HKLM\SOFTWARE\R /v New /d 1 /f", r"reg delete \\B\HKLM\SOFTWARE\R /v New /f"), 1),
    ],
)
def test_a_superseded_write_does_not_hide_a_loss(lines: tuple[str, ...], line: int, file: str) -> None:
    verdict = run(*lines, file=file)
    failure = verdict.failed[0]
    assert (verdict.passed, failure.subject, failure.location) == (False, Subject.WRITES, Location(line))
    write = verdict.writes[failure.write]
    assert (write.fate, write.survives, write.to_json()["survives"]) == ("superseded", False, False)
    assert "would not have survived" in write.why[-1]


@pytest.mark.parametrize(
    "lines",
    [
        (port(1), port(2), port(80)),
        (port(1), "Move-ClusterGroup G -Node B", port(2, "B")),
        (port(1, "B"), port(2, "B"), port(1), port(2)),
        (port(80, "B"), port(2, "B"), port(2)),
        (STOP, REMOVE, port(1), port(2), ADD, START),
        (port(1), port(1, "B"), port(2), port(2, "B"), REMOVE),
        ("cluster res R /priv Port=1", "cluster res R /priv Port=2"),
    ],
)
def test_a_superseded_write_passes_if_it_would_have_been_kept(lines: tuple[str, ...]) -> None:
    verdict = run(*lines)
    assert "superseded" in {write.fate for write in verdict.writes}
    assert (verdict.failures, verdict.passed) == ((), True)


@pytest.mark.sampled(one_in=3)
@pytest.mark.slow
@pytest.mark.parametrize("seed", range(sizes.SUPERSEDED))
def test_would_have_been_kept_agrees_with_a_run_without_the_later_writes(seed: int) -> None:
    rng = random.Random(seed)
    others = (STOP, START, "Move-ClusterGroup G -Node B", "Move-ClusterGroup G -Node A")
    edits = {number: port(number, rng.choice("AAB")) for number in rng.sample(range(1, 8), 4)}
    lines = [edits.get(number) or rng.choice(others) for number in range(1, 8)] + [START]
    for write in run(*lines, file="change.txt").writes:
        if write.fate == "superseded":
            line = write.location.line
            alone = ["Start-Sleep 30" if at > line and at in edits else each for at, each in enumerate(lines, 1)]
            assert write.survives == (run(*alone, file="change.txt").writes[write.label].fate == "kept"), lines


def test_superseded_fate_is_unchanged_outside_procedures() -> None:
    twice = ONE_ROLE.steps(do(port(1, "B"), as_="first"), port(80, "B"))
    verdict = twice.expect(writes={"first": "superseded"}).run()
    assert verdict.passed
    assert b"change" not in to_lines(verdict.history[:1]).replace(b"saves_on_change", b"")
    assert b"is_change" not in to_lines(verdict.history)
    strict = twice.expect(changes="survive").run()
    assert [each.name for each in strict.failed] == ["first"]


def shared(nodes: str, owner: str) -> Draft:
    other = Draft().role("H", preferred_owners=[owner]).checkpoint("H", "S", r"SOFTWARE\R")
    return other.having(**ONE_ROLE).cluster(nodes=list(nodes))


@pytest.mark.slow
@pytest.mark.parametrize("nodes", ["AB", "ABC"])
def test_kept_requires_every_checkpoint_that_covers_the_key(nodes: str) -> None:
    assert [write.cause for write in run(port(1), cluster=shared(nodes, "B")).writes] == ["shared-key"]
    (write,) = shared(nodes, "B").steps(port(1)).run().writes
    assert (write.fate, write.cause) == ("stranded", "shared-key")
    assert "not in the checkpoint of S" in " ".join(write.why)
    assert run(port(1), port(1, "B"), cluster=shared(nodes, "B")).passed
    assert run(port(1), cluster=shared(nodes, "A")).passed
    assert run("Stop-ClusterResource S", port(1), cluster=shared(nodes, "A")).passed is False


@pytest.mark.quick(one_in=2)
@pytest.mark.parametrize("file", ["change.ps1", "change.txt"])
@pytest.mark.parametrize(
    "lines",
    [
        (port(1), ADD),
        (port(1), ADD.replace("SOFTWARE\\R", "SOFTWARE\\R\\Nowhere")),
        ("Suspend-ClusterNode B", "Move-ClusterGroup G -Node B"),
        ("Suspend-ClusterNode B", "cluster group G /moveto:B"),
    ],
)
def test_a_rejected_command_is_named_and_fails(lines: tuple[str, ...], file: str) -> None:
    verdict = run(*lines, file=file)
    assert [(each.subject, each.location) for each in verdict.failed] == [(Subject.COMMANDS, Location(2))]
    assert Verdict(from_lines(to_lines(verdict.history))).failures == verdict.failures


def test_a_rejected_edit_is_one_failure() -> None:
    verdict = run(r"reg delete HKLM\SOFTWARE\R /v Nothing /f", file="change.cmd")
    assert verdict.failures == ("writes: line 1: expected kept or superseded, found rejected",)


def test_a_wait_that_times_out_is_no_rejection() -> None:
    slow = ONE_ROLE.cluster(timing={"resource_offline": "20s"})
    verdict = run(
        "cluster res R /offline /wait:1", "timeout /t 30", "cluster res R /online", file="a.cmd", cluster=slow
    )
    assert verdict.monitor.refused
    assert verdict.passed


def test_one_rule_decides_every_result() -> None:
    assert decide(failures=["x"], doubts=["y"]) is False
    assert decide(failures=(), doubts=["y"]) is None
    assert decide(failures=(), doubts=()) is True
    assert [exit_code(True, True), exit_code(True, None), exit_code(None, False, True)] == [0, 3, 1]
