"""A procedure does not pass if one of its commands misses its goal, or if a skipped or parallel one may do harm."""

import json

import pytest

import failsim
from tests.support.runs import run_once

KEY = r"HKLM\SOFTWARE\R"


def run(*lines, shell="powershell", node="A", timing="", then=""):
    script = json.dumps("\n".join(lines))
    text = rf"""
cluster:
  release: 2022
  nodes: [A, B]
  timing: {{{timing}}}
  groups: {{G: {{owner: A, resources: {{R: {{checkpoints: ['SOFTWARE\R']}}}}}}}}
registry: {{all: {{{KEY}: {{Port: 80, Arg1: x}}}}}}
steps: [{{at: 10s, on: {node}, shell: {shell}, script: {script}}}, {then}]
expect: {{changes: survive}}
"""
    return run_once(failsim.loads(text))


@pytest.mark.parametrize(("node", "passed"), [("A", True), ("B", False)])
def test_a_rejected_start_on_a_node_is_excused_only_if_the_role_is_there(node, passed):
    assert (
        run(f"cluster node {node} /pause", f"cluster group G /online:{node} || echo no", shell="cmd").passed is passed
    )


@pytest.mark.parametrize(("node", "passed"), [("A", False), ("B", True)])
def test_a_rejected_move_is_not_excused_by_the_node_that_the_role_is_leaving(node, passed):
    second = f"try {{ Move-ClusterGroup G -Node {node} -ErrorAction Stop }} catch {{}}"
    assert run("Move-ClusterGroup G -Node B -Wait 0", second, "Start-Sleep 60").passed is passed


@pytest.mark.parametrize(("option", "passed"), [("", True), ("-Failback Immediate", None)])
def test_a_failback_races_with_a_parallel_edit(option, passed):
    edit = r"Set-ItemProperty HKLM:\SOFTWARE\R Port 1"
    block = f"if ($env:COMPUTERNAME -eq 'A') {{ Resume-ClusterNode A {option} }} else {{ {edit} }}"
    assert run("Suspend-ClusterNode A -Drain -Wait", f"Invoke-Command B,A {{ {block} }}").passed is passed


@pytest.mark.parametrize(("switches", "passed"), [("/start", True), ("/start /fq", None), ("/forcequorum", None)])
def test_forcing_quorum_with_cluster_exe_is_inconclusive_although_not_reached(switches, passed):
    edit = f"reg add {KEY} /v Port /d 1 /f"
    assert run(edit, f"cluster node A /status || cluster node A {switches}", shell="cmd").passed is passed


@pytest.mark.parametrize("move", ["Move-ClusterGroup G -Node B", "Move-ClusterGroup G", "cluster group G /online:B"])
def test_a_move_fails_if_the_role_does_not_arrive(move):
    assert run(move).passed
    (failure,) = run(move, then="{at: 10100ms, do: Suspend-ClusterNode B}").failures
    assert "ERROR_HOST_NODE_NOT_AVAILABLE" in failure


def test_removing_a_checkpoint_waits_for_a_slow_global_update():
    lines = (rf"cluster res R /{switch}:SOFTWARE\R" for switch in ("removecheck", "addcheck"))
    assert run(*lines, shell="cmd", timing="global_update: 1s").passed


@pytest.mark.parametrize(("name", "passed"), [("Arg*", False), ("arg?", False), ("rg*", True), ("Arg* /f x", None)])
def test_a_wildcard_query_finds_the_values_that_guard_an_edit(name, passed):
    guarded = f"reg query {KEY} /v {name} && reg add {KEY} /v Port /d 1 /f"
    assert run(rf"reg add \\A\{KEY} /v New /d 1 /f", guarded, shell="cmd", node="B").passed is passed
