"""Each lost write is attributed to the cause that decided its fate."""

from __future__ import annotations

import pytest

from failsim.history.fates import Cause
from failsim.judge.write_verdicts import WriteVerdict
from tests.support.builder import Data, do, fault, nodes

CLUSTER = nodes("A", "B").role("G", preferred_owners=["A"]).checkpoint("G", "App", r"SOFTWARE\App", Port=80)
EDIT = r"reg add HKLM\SOFTWARE\App /v Port /t REG_DWORD /d 8080 /f"
REMOVE = do(r"cluster resource App /removecheckpoints:SOFTWARE\App", at="60s")
ADD = do(r"cluster resource App /addcheckpoints:SOFTWARE\App", at="2min")
MOVE = "cluster group G /moveto:B /wait"
OPENED = fault("open-key", "B", key=r"HKLM\SOFTWARE\App"), do(EDIT, on="A")


def first(*steps: Data) -> WriteVerdict:
    return next(iter(CLUSTER.steps(*steps).run().writes))


@pytest.mark.parametrize(
    ("steps", "cause"),
    [
        ((do(EDIT, on="B"), REMOVE, ADD), Cause.WRONG_NODE),  # no checkpoint ever held it
        ((do(EDIT, on="A"), REMOVE, do(MOVE, at="90s"), ADD), Cause.CHECKPOINT_ROLLED_BACK),  # one did
        ((REMOVE, do(EDIT, at="70s", on="A"), do(MOVE, at="90s"), ADD), Cause.CHECKPOINT_ROLLED_BACK),  # uncovered
        ((*OPENED, do(MOVE, at="60s")), Cause.RESTORE_FAILED),
    ],
)
def test_loss_is_attributed_to_the_deciding_cause(steps: tuple[Data, ...], cause: Cause) -> None:
    assert first(*steps).cause is cause


def test_failed_restore_is_explained_with_its_event() -> None:
    """Also when B has saved what it had, and A has that now."""
    there, back = do(MOVE, at="60s"), do(MOVE.replace(":B", ":A"), at="2min")
    for steps in ((there,), (there, back)):
        assert "event 1024" in " ".join(first(*OPENED, *steps).why)
