"""`result()` and `ClusterMachine` report the same findings, and none for a correct service."""

import pytest

import failsim
from failsim.strategies import ClusterMachine
from tests.support.clusters import ORDERS
from tests.support.clusters import ORDERS_EDIT as EDIT
from tests.support.clusters import ORDERS_KEY as KEY
from tests.support.runs import run_once

SERVICE = r"""
import contextlib, sys, time
from settings import *
def put(path, name):
    own = winreg.CreateKey(winreg.HKEY_LOCAL_MACHINE, "SOFTWARE\\Own\\" + path)
    winreg.SetValueEx(own, name, 0, 1, str(time.time()))
{start}
try:
    time.sleep(9999)
except KeyboardInterrupt:
    {stop}
"""
READ_LOG = r"with contextlib.suppress(OSError): winreg.OpenKey(winreg.HKEY_LOCAL_MACHINE, r'SOFTWARE\Own\Log')"


def create(program, start="", stop="raise", **keys):
    applications = {"Orders": program(SERVICE.format(start=start, stop=stop))}
    return type("Orders", (ClusterMachine,), {"cluster": ORDERS | keys, "applications": applications})()


def assert_clean(machine):
    machine.check_updates()
    result = machine.sim.result()
    assert (result.reasons, result.warnings, result.all_warnings) == ((), (), ())


@pytest.mark.parametrize(
    ("start", "stop", "code", "text", "passes"),
    [
        ("", "time.sleep(999)", "abnormal-exit", "pending timeout of 3min", True),
        ("", "sys.exit(5)", "abnormal-exit", "exit code 5", True),
        ("port = read('Port')", "read('Port'); write('Port', port)", "reverted-change", "earlier value 80", True),
        ("with contextlib.suppress(Exception): assert jobs", "raise", "failed-assert", "line 7", True),
        ("with contextlib.suppress(Exception): import checks", "raise", "failed-assert", "checks.py", True),
        ("put('State', 'Last')", "raise", "unprotected-state", "Last", True),
        (f"{READ_LOG}\nput('Log', 'Offset')", "raise", "unprotected-state", "Offset", True),
        ("", "put('State', 'Last')", "unprotected-state", "Last", False),
    ],
)
def test_a_finding_is_reported_unless_it_is_accepted(program, start, stop, code, text, passes):
    program("assert 1 > 2", name="checks.py")
    machine, accepting = create(program, start, stop), create(program, start, stop, accept_warnings=[code])
    for each in (machine, accepting):
        each.edit_and_move("Port", "Orders")
    result = machine.sim.result()
    assert (result.passed, [each.code for each in result.all_warnings]) == (passes, [code])
    with pytest.raises(AssertionError, match=text):
        machine.check_updates()
    assert_clean(accepting)
    assert run_once(failsim.loads(accepting.sim.to_yaml())).passed


def test_an_exit_with_a_message_fails_a_stop(program):
    machine = create(program, stop="sys.exit('could not save')")
    machine.move("Orders")
    assert "could not save" in str(machine.sim.result().reasons)


def test_a_frozen_clock_only_warns(program, monkeypatch):
    monkeypatch.setattr("failsim.harness.programs.clocks.is_frozen", lambda _: True)
    with pytest.warns(UserWarning, match="freezegun"):
        create(program).check_updates()


def test_new_value_can_edit_a_list():
    cluster = ORDERS | {"registry": {"all": {rf"HKLM\{KEY}": {"Prices": ["a"]}}}}
    members = {"cluster": cluster, "editable": ["Prices"], "new_value": lambda *_: ["b"]}
    machine = type("Orders", (ClusterMachine,), members)()
    machine.edit("Prices")
    assert list(machine.sim.checkpoints("Orders")[rf"HKLM\{KEY}"]["Prices"]) == ["b"]


def test_equal_crashes_are_counted(program):
    sim = create(program, "time.sleep(1200); 1 / 0").sim
    sim.advance("70min")
    assert "failed 3 times" in str(sim.result().warnings)


@pytest.mark.parametrize("is_stopping", [False, True])
@pytest.mark.parametrize(("rule", "target"), [("crash", "NODE1"), ("kill", "Orders")])
def test_an_injected_fault_is_no_finding(program, rule, target, is_stopping):
    start = "put('Diagnostics', 'Started'); write('Beat', 1); write('Beat', 2)"
    machine = create(program, start, "write('Stopped', 1); time.sleep(9)")
    if is_stopping:
        machine.sim.do("Move-ClusterGroup Orders", wait=False)
        machine.sim.advance_until(lambda: "Stopped" in machine.sim.registry("NODE1")[rf"HKLM\{KEY}"])
    getattr(machine, rule)(target)
    assert_clean(machine)
    assert any(write.fate == "lost" for write in machine.sim.result().writes) == (rule == "crash")


def test_an_injected_hang_is_no_ignored_stop(program):
    machine = create(program)
    machine.sim.fault("hang", resource="Orders")
    machine.move("Orders")
    assert not machine.sim.result().warnings


@pytest.mark.parametrize("edit", [EDIT, rf"Remove-ItemProperty HKLM:\{KEY} Port"])
def test_a_default_for_a_missing_value_is_no_revert(program, edit):
    machine = create(program, "try: read('Port')\nexcept OSError: write('Port', 80)")
    machine.sim.do(edit)
    machine.move("Orders")
    assert_clean(machine)
