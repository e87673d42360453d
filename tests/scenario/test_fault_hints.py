"""Each row of the manual's table of test plan steps does what it says, and the error hints lead to the same fault."""

import re
from pathlib import Path

import pytest

from failsim.scenario.loader import loads
from failsim.syntax.yaml_document import ScenarioError
from tests.support.runs import run_once
from tests.support.yaml_data import parse_to_data

PAGE = Path(__file__).parents[2] / "sim/docs/reference/faults.md"
ROWS = dict(re.findall(r"(?m)^\| (.+?) \| `(\{fault: .+?\})`", PAGE.read_text("utf-8")))
CLUSTER = """cluster:
  release: 2022
  sites: {East: [N1, N2], West: [N3, N4]}
  networks: {Public: {role: mixed}, Heartbeat: {role: internal}}
  groups:
    App: {resources: {Data: Physical Disk, IP: IP Address, Web: {depends_on: [Data, IP]}}}
until: 10min
"""
FAILOVER = "roles: {App: {online: true, node: [N2, N3, N4]}}"
OTHER_OUTCOMES = {
    "Kill the process": "roles: {App: {online: true, node: N1}}, events: [1069]",
    "Hang the process": "roles: {App: {online: false, node: N1}}",
    "Lose the witness": "roles: {App: {max_downtime: 0s}}, quorum: kept",
    "Lose the link between sites": "roles: {App: {online: true, node: N1}}, nodes: {N3: Down, N4: Down}",
    "Lose a site": "roles: {App: {online: true, node: West}}",
}


def get_hint(step):
    with pytest.raises(ScenarioError) as caught:
        loads(f"{CLUSTER}steps: [{{{step}}}]")
    return caught.value.problem.lower().partition("expected one of")[0]


@pytest.mark.parametrize("words", ROWS | OTHER_OUTCOMES)
def test_a_row_has_its_effect(words):
    result = run_once(loads(f"{CLUSTER}steps: [{ROWS[words]}]\nexpect: {{{OTHER_OUTCOMES.get(words, FAILOVER)}}}"))
    assert (result.passed, result.all_warnings) == (True, ())


@pytest.mark.parametrize("words", ROWS)
def test_the_words_of_a_row_get_its_step_as_a_hint(words):
    step, hint = parse_to_data(ROWS[words], ""), get_hint(f"fault: {words}")
    assert [word for word in (step.pop("fault"), *step) if f"'{word}'" not in hint] == []


@pytest.mark.parametrize(
    ("step", "says"),
    [
        ("fault: storage-loss", "'unavailable' with 'storage'"),
        ("fault: disk-loss, resource: Data", "'unavailable' with 'storage'"),
        ("fault: fail, resource: Web, node: N1", "'block-start' or 'unavailable' with 'resource' and 'node'"),
        ("fault: network-loss, node: N1", "'unavailable' with 'node' and 'network'"),
        ("fault: pull-cable", "'unavailable' with 'node' and 'network'"),
        ("fault: network-dealy", "did you mean 'network-delay'"),
    ],
)
def test_a_guess_leads_to_the_fault(step, says):
    assert says in get_hint(step)
