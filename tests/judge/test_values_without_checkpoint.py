"""The fate of a value without a checkpoint depends neither on the layout of the scenario file nor on evicted nodes."""

import json
from itertools import combinations

import pytest

import failsim
from tests.smoke.tables import cluster, scenario
from tests.support.runs import run_once


def passes(steps, nodes="AB"):
    text = scenario(cluster=cluster(nodes)) + f"steps: {json.dumps(steps)}\nexpect: {{changes: survive}}\n"
    return run_once(failsim.loads(text)).passed


def set_mode(node, data):
    return rf"reg add \\{node}\HKLM\SOFTWARE\Agent /v Mode /d {data} /f"


LAYOUTS = {
    "one step": lambda commands: [{"do": commands}],
    "two steps on one line": lambda commands: [{"do": command} for command in commands],
    "one script": lambda commands: [{"script": "\n".join(commands)}],
    "two scripts": lambda commands: [{"script": command} for command in commands],
    "a step and a script": lambda commands: [{"do": commands[0]}, {"script": commands[1]}],
}


@pytest.mark.slow
@pytest.mark.parametrize("layout", LAYOUTS.values(), ids=LAYOUTS.keys())
@pytest.mark.parametrize("on_b", ["On", "Off"])
def test_separate_commands_must_write_the_same_data(layout, on_b):
    assert passes(layout([set_mode("A", "On"), set_mode("B", on_b)])) is (on_b == "On")


@pytest.mark.slow
def test_one_script_may_give_each_node_its_own_data():
    script = r"Set-ItemProperty HKLM:\SOFTWARE\Agent Log D:\$env:COMPUTERNAME.log"
    assert passes([{"on": node, "script": script} for node in "AB"]) is True


@pytest.mark.slow
@pytest.mark.parametrize("edited", [nodes for size in (1, 2) for nodes in combinations("AB", size)], ids="".join)
def test_an_evicted_node_counts_as_little_as_one_that_never_existed(edited):
    edits = [{"do": set_mode(node, "On")} for node in edited]
    assert passes([{"do": "Remove-ClusterNode C -Force"}, *edits], "ABC") is passes(edits) is (len(edited) == 2)
