"""A procedure fails if the cluster rejects its commands."""

from __future__ import annotations

import failsim
from tests.support.builder import nodes
from tests.support.runs import run_once

CLUSTER = nodes("A", "B").role("G", preferred_owners=["A"]).resource("G", "App").key(r"SOFTWARE\App", Port=80)


def failures(text: str) -> tuple[str, ...]:
    return run_once(failsim.runbook("change.txt", CLUSTER.load(), text=text)).failures


def test_rejected_checkpoint_fails_the_procedure_and_names_the_line() -> None:
    (failure,) = failures('cluster resource App /addcheckpoints:"HKEY_LOCAL_MACHINE\\SOFTWARE\\App"')
    assert "line 1" in failure
    assert "ERROR_FILE_NOT_FOUND (2)" in failure
    assert not failures('cluster resource App /addcheckpoints:"SOFTWARE\\App"')


def test_failed_query_does_not_fail_the_procedure() -> None:
    assert not failures("reg query HKLM\\SOFTWARE\\Nowhere")
