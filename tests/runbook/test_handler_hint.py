"""The hint for an error handler that no simulated failure reaches."""

import pytest

import failsim
from tests.support.fix_search import CLUSTER, PORT
from tests.support.runs import run_once


@pytest.mark.parametrize("action", ["", "-EA Stop", "-ErrorAction:'Stop'"])
def test_error_action_is_advised_only_if_it_is_missing(action):
    text = f"{PORT}\ntry {{ '1' | ConvertFrom-Json {action} }} catch {{ {PORT} }}"
    (entry,) = run_once(failsim.runbook("a.ps1", CLUSTER.load(), text=text)).unresolved
    assert entry.code == "unchecked-handler"
    assert ("add -ErrorAction Stop" in entry.remedy) is (not action)
