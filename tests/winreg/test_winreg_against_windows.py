"""failsim's `winreg` beside the real one. `.ci/windows` runs these tests, with Windows Python under Wine.

They write to HKEY_LOCAL_MACHINE, so they never run on a real Windows.
"""

import ctypes
import importlib
import sys

import pytest

import failsim
from tests import sizes
from tests.winreg.winreg_calls import SCRATCH, generate, play

if sys.platform != "win32" or not hasattr(ctypes.windll.ntdll, "wine_get_version"):
    pytest.skip("needs Windows Python under Wine", allow_module_level=True)

import winreg as real

CLUSTER = {"cluster": {"nodes": ["NODE1"]}, "registry": {"all": {r"HKLM\SOFTWARE\Contoso": {"Port": 80}}}}


def test_the_names_and_constants_are_the_same():
    names = [name for name in dir(real) if not name.startswith("_")]
    assert sorted(failsim.winreg.__all__) == names
    assert all(getattr(real, name) == getattr(failsim.winreg, name) for name in names if name.isupper())


def test_random_calls_give_the_same_results_and_errors():
    for seed in range(sizes.WINREG_SEQUENCES):
        calls = generate(seed)
        with failsim.Simulation(CLUSTER).on("NODE1"):
            simulated = play(failsim.winreg, calls)
        assert simulated == play(real, calls), f"seed {seed}"


@pytest.fixture
def scratch():
    with real.CreateKey(real.HKEY_CURRENT_USER, SCRATCH) as key:
        real.SetValueEx(key, "Port", 0, real.REG_DWORD, 80)
        yield key
        real.DeleteKey(key, "")


@pytest.mark.parametrize(
    "write",
    [
        lambda key: real.SetValueEx(key, "Port", 0, real.REG_DWORD, 8080),
        lambda key: real.SetValue(key, "Sub", real.REG_SZ, "text"),
        lambda key: real.CreateKey(key, "Sub"),
        lambda key: real.CreateKeyEx(key, "Sub"),
        lambda key: real.DeleteValue(key, "Port"),
        lambda key: real.DeleteKey(key, ""),
        lambda key: real.DeleteKeyEx(key, ""),
    ],
)
def test_a_write_through_the_real_module_is_refused(scratch, write):
    with failsim.Simulation(CLUSTER).on("NODE1"):
        with pytest.raises(RuntimeError, match="real registry"):
            write(scratch)
        assert real.QueryInfoKey(scratch)[:2] == (0, 1)
        assert real.QueryValueEx(scratch, "Port") == (80, real.REG_DWORD)

    real.SetValueEx(scratch, "Port", 0, real.REG_DWORD, 81)
    assert real.QueryValueEx(scratch, "Port") == (81, real.REG_DWORD)
    assert importlib.import_module("winreg") is real


def test_an_application_cannot_write_through_the_real_module(scratch):
    errors = []

    def service(process):
        try:
            real.SetValueEx(scratch, "Port", 0, real.REG_DWORD, 8080)
        except RuntimeError as error:
            errors.append(error)
        yield process.sleep("1h")

    cluster = {"cluster": {"nodes": ["NODE1"], "groups": {"Orders": {"resources": {"Orders": {}}}}}}
    failsim.Simulation(cluster, applications={"Orders": service}).advance("1s")
    assert len(errors) == 1
    assert real.QueryValueEx(scratch, "Port") == (80, real.REG_DWORD)
