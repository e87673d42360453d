"""Each lost write is attributed to the cause that decided its fate."""

from __future__ import annotations

import pytest

import failsim
from failsim.history.fates import Cause
from failsim.judge.verdict import WriteVerdict

CLUSTER = r"""scenario: A cause
cluster:
  nodes: [A, B]
  groups: {G: {preferred_owners: [A], resources: {App: {checkpoints: ['SOFTWARE\App']}}}}
registry: {all: {HKLM\SOFTWARE\App: {Port: 80}}}
steps:
"""
EDIT = r"do: 'reg add HKLM\SOFTWARE\App /v Port /t REG_DWORD /d 8080 /f'"
REMOVE, ADD = (
    rf"at: {at}, do: 'cluster resource App /{verb}checkpoints:SOFTWARE\App'"
    for at, verb in (("60s", "remove"), ("2min", "add"))
)
MOVE = "do: 'cluster group G /moveto:B /wait'"
OPENED = r"fault: open-key, node: B, key: HKLM\SOFTWARE\App", f"on: A, {EDIT}"


def first(*steps: str) -> WriteVerdict:
    return next(iter(failsim.run(failsim.loads(CLUSTER + "".join(f"  - {{{step}}}\n" for step in steps))).writes))


@pytest.mark.parametrize(
    ("steps", "cause"),
    [
        ((f"on: B, {EDIT}", REMOVE, ADD), Cause.WRONG_NODE),  # no checkpoint ever held it
        ((f"on: A, {EDIT}", REMOVE, f"at: 90s, {MOVE}", ADD), Cause.CHECKPOINT_ROLLED_BACK),  # one did
        ((REMOVE, f"at: 70s, on: A, {EDIT}", f"at: 90s, {MOVE}", ADD), Cause.CHECKPOINT_ROLLED_BACK),  # none covered it
        (
            (*OPENED, f"at: 60s, {MOVE}"),
            Cause.RESTORE_FAILED,
        ),
    ],
)
def test_loss_is_attributed_to_the_deciding_cause(steps: tuple[str, ...], cause: Cause) -> None:
    assert first(*steps).cause is cause


def test_failed_restore_is_explained_with_its_event() -> None:
    """Also when B has saved what it had, and A has that now."""
    there, back = f"at: 60s, {MOVE}", f"at: 2min, {MOVE.replace(':B', ':A')}"
    for steps in ((there,), (there, back)):
        assert "event 1024" in " ".join(first(*OPENED, *steps).why)
