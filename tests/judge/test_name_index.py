"""The search for typos must not make a key with many values slow."""

import pytest

import failsim


def test_new_value_is_not_compared_with_every_other_name(monkeypatch: pytest.MonkeyPatch) -> None:
    compared = []
    monkeypatch.setattr("failsim.registry.typos._is_typo", lambda *names: compared.append(names))
    sim = failsim.Simulation({"cluster": {"nodes": ["A"], "groups": {"G": {"resources": {"R": {}}}}}})
    for number in range(40):
        sim.do(rf"reg add HKLM\SOFTWARE\Orders /v {number}-{number}-{number} /d 1 /f")
    assert len(compared) < 40
