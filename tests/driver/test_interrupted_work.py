"""Commands and processes that meet a failure, or an action of the cluster, before they end."""

import pytest

import failsim
from failsim.history import events
from failsim.scenario.loader import loads

CLUSTER = r"""
scenario: interrupted work
cluster:
  release: 2022
  nodes: [A, B]
  timing: {registry_write: 1s}
  groups:
    G: {owner: A, resources: {App: {checkpoints: ['SOFTWARE\App']}}}
registry:
  all:
    HKLM\SOFTWARE\App: {One: 1, Two: 2, Three: 3}
"""


def test_the_cluster_stops_a_service_that_was_first_started_by_hand():
    steps = r"""
steps:
  - {at: 10s, do: Stop-ClusterResource App}
  - {at: 20s, on: A, do: net start App}
  - {at: 30s, do: Start-ClusterResource App}
  - {at: 40s, do: Stop-ClusterResource App}
  - {at: 50s, app: App, do: 'reg add HKLM\SOFTWARE\App /v One /d 5 /f', as: edit}
expect: {writes: {edit: rejected}}
"""
    assert failsim.run(loads(CLUSTER + steps)).passed


@pytest.mark.parametrize("fault", ["crash, node: B", "freeze, node: B", "partition, between: [[A], [B]]"])
def test_a_remote_copy_fails_when_its_target_becomes_unreachable(fault):
    steps = rf"""
cases: all
steps:
  - at: 10s
    on: A
    shell: cmd
    script: |
      reg copy HKLM\SOFTWARE\App \\B\HKLM\SOFTWARE\Copy /s /f
      if errorlevel 1 reg add HKLM\SOFTWARE\Log /v Failed /d 1 /f
  - {{at: 11500ms, fault: {fault}}}
"""
    history = failsim.run(loads(CLUSTER + steps)).history
    assert [event.node for event in history if isinstance(event, events.Write)] == ["B", "B", "A"]


def test_a_start_that_names_no_node_does_not_keep_the_first_node_down():
    steps = """
steps:
  - {at: 10s, fault: partition, between: [[A], [B, C]], for: 60s}
  - {at: 200s, do: net start clussvc}
  - {at: 300s, do: Move-ClusterGroup G -Node A}
expect: {resources: {App: {state: Online, node: A}}}
"""
    assert failsim.run(loads(CLUSTER.replace("[A, B]", "[A, B, C]") + steps)).passed


@pytest.mark.parametrize("last", ["boot, node: B", "boot, node: A", "crash, node: B"])
def test_a_disk_witness_keeps_a_change_after_the_only_node_with_it_loses_its_disk(last):
    steps = f"""
steps:
  - {{at: 10s, fault: crash, node: B}}
  - {{at: 60s, on: A, do: cluster res App /priv X=1, as: edit}}
  - {{at: 90s, fault: disk-loss, node: A}}
  - {{at: 120s, fault: {last}}}
expect: {{writes: {{edit: kept}}}}
"""
    assert failsim.run(loads(CLUSTER + steps)).passed
