"""Python takes times and registry names in the forms that a test has at hand."""

import copy
from datetime import timedelta

import pytest

import failsim
from tests.support.builder import nodes
from tests.support.runs import run_once

SHOP = nodes("A", "B", release=2022).checkpoint("Shop", "Till", r"SOFTWARE\Shop", Port=80)


@pytest.mark.parametrize(
    ("time", "microseconds"),
    [(timedelta(seconds=1.5), 1_500_000), ("1.3046875s", 1_304_688), ("1e-05s", 10), ("5e-324s", 0)],
)
def test_a_time_can_be_a_timedelta_or_computed(time, microseconds):
    sim = failsim.Simulation(SHOP)
    sim.advance(time)
    assert sim.now == microseconds
    assert run_once(SHOP, until=time).ended_at == microseconds
    assert run_once(SHOP).at(time).at == microseconds
    assert run_once({**SHOP, "until": time}).ended_at == microseconds


def test_a_fault_can_last_for_a_timedelta():
    sim = failsim.Simulation(SHOP)
    sim.fault("crash", node="B", for_=timedelta(seconds=90))
    assert "for: 1min30s" in sim.to_yaml()


def test_a_pace_can_be_a_timedelta(tmp_path):
    script = tmp_path / "change.txt"
    script.write_text(r"reg add HKLM\SOFTWARE\Shop /v Port /t REG_DWORD /d 81 /f", "utf-8")
    assert failsim.check_procedure(script, SHOP, pace=timedelta(seconds=5)).passed is True


def test_a_negative_timedelta_is_refused():
    with pytest.raises(ValueError, match="between 0 and 100 years"):
        run_once(SHOP, until=timedelta(seconds=-1))


@pytest.mark.parametrize("path", [r"HKLM:\SOFTWARE\Shop", r"hklm\software\shop", r"HKEY_LOCAL_MACHINE\SOFTWARE\Shop"])
def test_a_value_is_found_as_windows_finds_it(path):
    moment = run_once(SHOP).at("1s")
    assert moment.checkpoints["Till"][path]["values"]["PORT"] == 80
    sim = failsim.Simulation(SHOP)
    for registry in (sim.registry("A"), sim.checkpoints("Till"), moment.registry["A"]):
        values = registry[path]
        assert values == copy.deepcopy(values) == {"Port": 80}
        assert values["port"] == values.get("PORT") == 80
        assert "pORT" in values
        assert values.get("Host") is None
