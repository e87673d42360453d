"""Commands on Server 2008 R2 and later (MS-CMRP 3.1.4.2), and commands that involve a second or a faulty node."""

import pytest

from failsim.history import events
from failsim.scenario.loader import loads
from tests.support.runs import run_once

KEY = r"HKLM\SOFTWARE\App"
EDIT = f"reg add {KEY} /v Port /t REG_DWORD /d 2 /f"


def run(*steps, release="2022", service="", cluster="", expect=""):
    text = f"""
cluster:
  release: {release}
  nodes: [N1, N2]
  {cluster}
  groups: {{G: {{resources: {{A: {{}}, B: {{state: Offline}}, S: {{{service}}}}}}}}}
registry: {{all: {{{KEY}: {{Port: 1}}}}}}
steps: [{", ".join("{" + step + "}" for step in steps)}]
expect: {{{expect}}}
"""
    return run_once(loads(text))


def results(verdict):
    return [event for event in verdict.history if isinstance(event, events.Command | events.Completed)]


def errors(verdict):
    return " ".join(event.error.name.removeprefix("ERROR_") for event in results(verdict) if event.error)


@pytest.mark.parametrize(
    ("command", "service", "old", "current"),
    [
        ("S /adddep:A", "", "RESOURCE_ONLINE", ""),
        ("S /adddep:B", "", "RESOURCE_ONLINE", "RESOURCE_ONLINE"),
        ("S /removedep:A", "depends_on: [A]", "INVALID_STATE", ""),
        ("B /removeowner:N1", "", "INVALID_STATE", ""),
        ("A /removeowner:N1", "", "INVALID_STATE", "INVALID_STATE"),
        ("S /offline /wait", "state: Failed", "RESOURCE_FAILED", ""),
    ],
)
def test_rule_depends_on_the_release(command, service, old, current):
    step = f"do: 'cluster res {command}'"
    assert errors(run(step, service=service, release="2003")) == old
    assert errors(run(step, service=service, release="2008 R2")) == current


@pytest.mark.parametrize(("provider", "error"), [("A", "RESOURCE_ONLINE"), ("B", "")])
def test_online_member_of_an_or_dependency_cannot_be_removed(provider, error):
    assert errors(run(f"do: Remove-ClusterResourceDependency S {provider}", service="depends_on: [[A, B]]")) == error


@pytest.mark.parametrize(
    ("before", "command", "error"),
    [
        ("do: Suspend-ClusterNode N1", "Move-ClusterGroup G -Node N1", ""),
        ("do: Suspend-ClusterNode N2", "Suspend-ClusterNode N1 -Drain -TargetNode N2", "HOST_NODE_NOT_AVAILABLE"),
        ("do: Start-Service clussvc", "Start-Service clussvc", ""),
        ("on: N1, do: net stop clussvc", "Stop-Service clussvc", ""),
        ("fault: freeze, node: N1", "net stop S", "TIMEOUT"),
        ("fault: freeze, node: N1", "net stop clussvc", "TIMEOUT"),
        ("fault: freeze, node: N2", rf"reg copy \\N2\{KEY} {KEY} /f", "TIMEOUT"),
        ("fault: crash, node: N1", rf"reg add \\N2\{KEY} /v Port /d 2 /f", "BAD_NETPATH"),
        ("fault: crash, node: N1", r"sc \\N2 start S", "RPC_S_SERVER_UNAVAILABLE"),
        ("fault: partition, between: [N1, N2]", r"sc \\N2 start S", "RPC_S_SERVER_UNAVAILABLE"),
    ],
)
def test_command_depends_on_the_state_of_its_nodes(before, command, error):
    assert errors(run(before, f"on: N1, do: '{command}'")) == error


@pytest.mark.parametrize("kind", ["do", "script"])
def test_stop_service_does_not_protect_the_quorum(kind):
    cluster = "quorum: {model: NodeMajority, dynamic: false}"
    assert run(f"on: N1, {kind}: Stop-Service clussvc", cluster=cluster, expect="quorum: lost").passed
    assert errors(run(f"{kind}: Stop-ClusterNode N1", cluster=cluster)) == "INVALID_STATE"


def test_remote_block_across_a_partition_does_not_pass():
    script, expect = f"script: 'Invoke-Command N2 {{ {EDIT} }}'", f"registry: {{N2: {{{KEY}: {{Port: 2}}}}}}"
    assert run(script, expect=expect).passed
    assert run("fault: partition, between: [N1, N2]", script, expect=expect).passed is False


def test_copy_to_another_node_reads_the_local_key():
    copy = rf"do: reg copy {KEY} \\N2\{KEY} /f"
    assert run(f"do: {EDIT}", copy, expect=f"registry: {{N2: {{{KEY}: {{Port: 2}}}}}}").passed


def test_group_can_be_failed_or_pending():
    assert "Failed" in results(run("do: Get-ClusterGroup G", service="state: Failed"))[-1].output
    assert "Pending" in results(run("do: Stop-ClusterGroup G -Wait 0", "at: +1ms, do: Get-ClusterGroup G"))[-1].output


def test_start_of_a_group_reports_a_failed_resource():
    service = f"state: Offline, needs: {{{KEY}: {{Port: 2}}}}"
    assert errors(run("do: Start-ClusterGroup G", service=service)) == "RESOURCE_FAILED"


def test_start_next_to_an_enforced_rival_is_rejected():
    text = """
cluster:
  release: 2022
  nodes: [N1]
  properties: {ClusterEnforcedAntiAffinity: 1}
  groups:
    G: {properties: {AntiAffinityClassNames: x}, resources: {A: {}}}
    H: {properties: {AntiAffinityClassNames: x}, resources: {B: {state: Offline}}}
steps: [do: Start-ClusterGroup H]
"""
    assert errors(run_once(loads(text))) == "NODE_CANT_HOST_RESOURCE"


@pytest.mark.parametrize("command", ["(Get-Cluster).Name", "cluster /list", "cluster /version", "Get-ClusterQuorum"])
def test_listings_show_the_stated_cluster_name(command):
    assert "PROD" in results(run(f"do: {command}", cluster="name: PROD"))[-1].output
