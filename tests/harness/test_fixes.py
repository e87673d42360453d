"""A simulation gets the same tested fixes as a scenario, even if it ends at the instant of the edit."""

import pytest

import failsim
from tests.support.builder import do, nodes
from tests.support.runs import run_once

SHOP = nodes("A", "B", release=2022).checkpoint("Shop", "Till", r"SOFTWARE\Shop", Port=80)
EDIT = r"reg add HKLM\SOFTWARE\Shop /v Port /t REG_DWORD /d 81 /f"


@pytest.mark.parametrize(("before", "node"), [([], "B"), (["Stop-ClusterGroup Shop"], "A")], ids=["passive", "offline"])
def test_the_last_step_gets_the_fix_of_a_scenario(before, node):
    sim = failsim.Simulation(SHOP)
    for command in before:
        sim.do(command)
    sim.do(EDIT, on=node, label="edit")

    expected = SHOP.steps(*before, do(EDIT, on=node, as_="edit")).run().writes["edit"].advised
    assert (expected.tried, expected.fate) == (True, "kept")
    assert sim.result().writes["edit"].advised == expected
    assert run_once(failsim.loads(sim.to_yaml())).writes["edit"].advised == expected


def test_a_fix_is_not_blamed_for_an_outage_that_is_still_to_come():
    sim = failsim.Simulation(SHOP.cluster(quorum="NodeMajority", nodes=["A", "B", "C"]))
    sim.do(EDIT, on="B", label="edit")
    sim.advance("10s")
    sim.fault("partition", between=[["A"], ["B"], ["C"]])
    assert sim.role("Shop").resources["Till"] == "Online"

    advice = sim.result().writes["edit"].advised
    assert (advice.fate, advice.costs) == ("kept", ())
    assert advice.commands == (r'reg add "\\A\HKLM\SOFTWARE\Shop" /v Port /t REG_DWORD /d 81 /f',)
