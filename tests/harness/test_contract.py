"""The harness's main names, used together as a user would. `.ci/windows` always runs these."""

import pytest

import failsim
from tests.support.builder import nodes
from tests.support.runs import run_once

SUBKEY = r"SOFTWARE\Contoso\Billing"
KEY = rf"HKLM\{SUBKEY}"
CLUSTER = nodes("NODE1", "NODE2", "NODE3", release=2022).checkpoint("Billing", "Billing", KEY, Limit=5)


def get_limit():
    import winreg

    return winreg.QueryValueEx(winreg.OpenKey(winreg.HKEY_LOCAL_MACHINE, SUBKEY), "Limit")[0]


def set_limit(limit):
    import winreg

    with winreg.CreateKey(winreg.HKEY_LOCAL_MACHINE, SUBKEY) as key:
        winreg.SetValueEx(key, "Limit", 0, winreg.REG_DWORD, limit)


def service(process):
    limit = get_limit()
    try:
        yield process.sleep("1d")
    except failsim.Stopping:
        set_limit(limit)


def test_an_offline_edit_is_lost_also_in_the_export():
    sim = failsim.Simulation(CLUSTER)
    sim.do("Stop-ClusterResource Billing")
    with sim.on("NODE1", label="raise"):
        set_limit(9)
        assert get_limit() == 9
    sim.do("Start-ClusterResource Billing")

    assert sim.registry("NODE1")[KEY] == {"Limit": 5}
    for result in (sim.result(), run_once(failsim.loads(sim.to_yaml()))):
        assert result.writes["raise"].cause == "offline-edit"


@pytest.mark.parametrize(("is_crash", "limit"), [(True, 9), (False, 5)])
def test_a_service_overwrites_an_edit_only_if_it_stops_gracefully(is_crash, limit):
    sim = failsim.Simulation(CLUSTER, applications={"Billing": service})
    sim.advance("1s")
    sim.do(rf"Set-ItemProperty HKLM:\{SUBKEY} Limit 9", on="NODE1", label="raise")
    sim.advance("5s")
    if is_crash:
        sim.fault("crash", node="NODE1")
    else:
        sim.do("Move-ClusterGroup Billing -Node NODE2")
    sim.advance_until(lambda: sim.role("Billing").online and sim.role("Billing").owner != "NODE1", within="2min")

    assert sim.registry(sim.role("Billing").owner)[KEY] == {"Limit": limit}
    assert (sim.result().writes["raise"].fate == "kept") == is_crash


def test_code_that_imports_winreg_at_its_top_works_later():
    with failsim.winreg.installed():
        import winreg
    with failsim.Simulation(CLUSTER).on("NODE2"):
        assert winreg.QueryInfoKey(winreg.OpenKey(winreg.HKEY_LOCAL_MACHINE, SUBKEY))[:2] == (0, 1)
    with pytest.raises(OSError, match="simulation"):
        winreg.OpenKey(winreg.HKEY_LOCAL_MACHINE, SUBKEY)
