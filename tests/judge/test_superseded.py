"""A write is superseded if the service had its data, whatever happened to the copy on the write's own node."""

import pytest

from tests.judge.histories import ADD, KEY, MOVE, OFFLINE, ONLINE, REMOVE, edit, scenario
from tests.support.runs import check_expectations, run_once

CRASH = "at: 2s, fault: crash, node: N1"
LATER = f"at: 5min, {edit('N2', 82)}"

CASES = {
    "saved before a power loss": ((edit("N1", 81), CRASH, LATER), "superseded kept"),
    "unsaved at a power loss": ((edit("N1", 81), "at: 50ms, fault: crash, node: N1", LATER), "lost kept"),
    "saved, but not restored": ((f"fault: open-key, node: N2, key: {KEY}", edit("N1", 81), CRASH, LATER), "lost kept"),
    "changes nothing": ((edit("N1", 80), MOVE, LATER, MOVE), "superseded kept"),
    "changes nothing while offline": ((OFFLINE, edit("N1", 80), ONLINE, MOVE, LATER), "superseded kept"),
    "repeated before a power loss": ((edit("N1", 81), edit("N1", 81), CRASH), "kept kept"),
    "repeated, and replaced": ((edit("N1", 81), edit("N1", 81), CRASH, LATER), "superseded superseded kept"),
    "made on every node": ((edit("N1", 81), edit("N2", 81), edit("N1", 82)), "superseded superseded kept"),
    "meant for the passive node": ((edit("N2", 80), edit("N1", 81), MOVE), "lost kept"),
    "repeats old data on the passive node": ((edit("N1", 81), edit("N2", 80), MOVE, LATER), "superseded lost kept"),
    "passive": ((edit("N2", 81), MOVE, LATER), "lost kept"),
    "offline": ((OFFLINE, edit("N1", 81), ONLINE, edit("N1", 82)), "lost kept"),
    "replaced by offline edits that are saved": (
        (edit("N1", 81), OFFLINE, edit("N1", 82), edit("N1", 83), REMOVE, ADD, ONLINE),
        "superseded superseded kept",
    ),
    "unsaved, and replaced on the old owner": (
        (edit("N1", 81), "at: 50ms, fault: stop-service, node: N1", f"at: 5min, {edit('N1', 82)}"),
        "lost stranded",
    ),
    "not restored on a new disk": (
        (
            edit("N1", 81),
            "at: 10s, fault: disk-loss, node: N1",
            "fault: boot, node: N1",
            f"at: 5min, fault: open-key, node: N1, key: {KEY}",
            MOVE,
        ),
        "lost",
    ),
}


@pytest.mark.parametrize(("steps", "fates"), CASES.values(), ids=CASES)
def test_fates(steps: tuple[str, ...], fates: str) -> None:
    run = run_once(scenario(*steps))
    assert [write.fate for write in run.writes] == fates.split()
    assert run.passed is ("lost" not in fates)


@pytest.mark.slow
@pytest.mark.parametrize(("earliest", "passed"), [("1s", True), ("0s", False)])
def test_check_finds_a_loss_only_before_the_save(earliest: str, passed: bool) -> None:
    crash = f"at: {{between: [{earliest}, 10s]}}, fault: crash, node: N1"
    assert check_expectations(scenario(edit("N1", 81), crash, LATER)).passed is passed
