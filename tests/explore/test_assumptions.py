"""A check restores the details omitted from its states as soon as any schedule needs them."""

from __future__ import annotations

from unittest.mock import patch

import pytest

import failsim
from failsim.explore.check import check
from failsim.explore.checker import search, strategy
from failsim.explore.checker.search import HISTORIES
from tests.benchmarks.growth import answers
from tests.explore.attack import ODD, attack

CLUSTER = r"""
scenario: A rare turn
cluster:
  nodes: [A, B]
  groups: {G: {preferred_owners: [A], resources: {R: {checkpoints: ['SOFTWARE\X']}}}}
registry: {all: {HKLM\SOFTWARE\X: {V: 1}, HKLM\SOFTWARE\Y: {V: 1}}}
until: 3min
steps:
"""

KILLED_IF_LATE = r"""
  - {at: 20s, on: A, do: 'reg add HKLM\SOFTWARE\Y /v V /t REG_DWORD /d 2 /f'}
  - at: {between: [10s, 30s]}
    on: A
    script: if ((Get-ItemProperty HKLM:\SOFTWARE\Y).V -eq 2) { net stop R }
  - {at: 30100ms, on: A, do: 'reg add HKLM\SOFTWARE\X /v V /t REG_DWORD /d 2 /f', as: edit}
"""

LISTED_LATER = r"""
  - {at: {between: [10s, 25s]}, on: A, do: 'reg add HKLM\SOFTWARE\Y /v V /t REG_DWORD /d 2 /f', as: edit}
  - {at: 20s, do: cluster resource R /offline}
  - {at: 30s, do: cluster resource R /online}
  - {at: 40s, fault: stop-service, node: A}
  - {at: {between: [60s, 80s]}, do: cluster group}
  - {at: 70s, do: cluster group}
  - {at: 90s, do: 'cluster resource R /addcheckpoints:SOFTWARE\Y'}
"""

TWO_LINES_ALIKE = r"""
  - {at: 20s, on: A, do: 'reg add HKLM\SOFTWARE\Y /v V /t REG_DWORD /d 2 /f'}
  - at: {between: [10s, 30s]}
    on: A
    script: |
      if ((Get-ItemProperty HKLM:\SOFTWARE\Y).V -eq 2) {
        reg add \\B\HKLM\SOFTWARE\X /v V /t REG_DWORD /d 2 /f
      } else {
        reg add \\B\HKLM\SOFTWARE\X /v V /t REG_DWORD /d 2 /f
      }
      reg query HKLM\SOFTWARE\X
  - {at: {between: [60s, 80s]}, do: cluster group}
  - {at: 70s, do: cluster group}
"""

FLUSHED_OR_NOT = r"""
  - {at: {between: [10s, 30s]}, on: B, do: 'reg add HKLM\SOFTWARE\X /v V /t REG_DWORD /d 2 /f', as: edit}
  - {at: 31s, fault: crash, node: B}
"""


@pytest.mark.sampled(first=2, one_in=8)
@pytest.mark.slow
@pytest.mark.parametrize("many", [1, strategy.MANY], ids=["joined", "by states"])
@pytest.mark.parametrize("steps", [KILLED_IF_LATE, LISTED_LATER, TWO_LINES_ALIKE, FLUSHED_OR_NOT], ids=range(4))
def test_state_search_matches_history_search(steps, many) -> None:
    scenario = failsim.loads(CLUSTER + steps)
    with patch.object(strategy, "MANY", many):
        new, old = check(scenario), check(scenario, reductions=HISTORIES)
    assert (new.unfinished, old.unfinished, new.failures) == ((), (), ())
    assert new.left == old.left
    assert answers(new) == answers(old)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("steps", "cause"), [(KILLED_IF_LATE, "pending-edit"), (LISTED_LATER, "checkpoint-rolled-back")], ids=range(2)
)
def test_unchecked_assumption_gives_a_false_proof(steps, cause) -> None:
    scenario = failsim.loads(CLUSTER + steps)
    with patch.object(search, "hold"):
        assert cause not in check(scenario, only_expected=True).writes["edit"].causes
    assert cause in check(scenario, only_expected=True).writes["edit"].causes


@pytest.mark.long
@pytest.mark.slow
def test_restarted_search_reports_no_finding_twice() -> None:
    news = []
    check(failsim.loads(CLUSTER + KILLED_IF_LATE), news=news.append)
    assert len(news) == len(set(news)) > 1


@pytest.mark.long
def test_check_covers_every_run_of_unusual_scenarios() -> None:
    assert [contradicted for *_, contradicted in attack(3, 60, ODD)] == [None] * 3


@pytest.mark.long
@pytest.mark.slow
def test_assumption_can_be_violated_in_another_process() -> None:
    scenario = failsim.loads(CLUSTER + KILLED_IF_LATE)
    with patch("failsim.explore.check_stages.writes.ALONE", 1):
        assert answers(check(scenario, jobs=2)) == answers(check(scenario))
