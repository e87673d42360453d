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
    ("start", "stop", "code", "text"),
    [
        ("", "time.sleep(999)", "abnormal-exit", "pending timeout of 3min"),
        ("", "sys.exit(5)", "abnormal-exit", "exit code 5"),
        ("port = read('Port')", "read('Port'); write('Port', port)", "reverted-change", "earlier value 80"),
        ("with contextlib.suppress(Exception): assert jobs", "raise", "failed-assert", "line 7"),
        ("with contextlib.suppress(Exception): import checks", "raise", "failed-assert", "checks.py"),
        ("put('State', 'Last')", "raise", "unprotected-state", "Last"),
        (f"{READ_LOG}\nput('Log', 'Offset')", "raise", "unprotected-state", "Offset"),
        ("", "put('State', 'Last')", "unprotected-state", "Last"),
    ],
)
def test_a_finding_fails_unless_it_is_accepted(program, start, stop, code, text):
    program("assert 1 > 2", name="checks.py")
    machine, accepting = create(program, start, stop), create(program, start, stop, accept_warnings=[code])
    for each in (machine, accepting):
        each.edit_and_move("Port", "Orders")
    result = machine.sim.result()
    assert (result.passed, [each.code for each in result.all_warnings]) == (False, [code])
    assert machine.sim.result({"quorum": "kept"}).passed is False
    for copy in (run_once(failsim.loads(machine.sim.to_yaml())), failsim.replay(result.replay)):
        assert (copy.passed, text in str(copy.reasons)) == (False, True)
    with pytest.raises(AssertionError, match=text):
        machine.check_updates()
    assert_clean(accepting)
    assert run_once(failsim.loads(accepting.sim.to_yaml())).passed


def test_an_exit_with_a_message_fails_a_stop(program):
    machine = create(program, stop="sys.exit('could not save')")
    machine.move("Orders")
    assert "could not save" in str(machine.sim.result().reasons)


def test_a_frozen_clock_is_inconclusive(program, monkeypatch):
    monkeypatch.setattr("failsim.harness.programs.clocks.is_frozen", lambda _: True)
    machine = create(program)
    assert machine.sim.result().passed is None
    with pytest.raises(AssertionError, match="freezegun"):
        machine.check_updates()


def test_a_machine_accepts_a_command_that_its_faults_make_fail(program):
    machine = create(program)
    machine.crash("NODE2")
    assert machine.sim.do("Move-ClusterGroup Orders -Node NODE2").status
    assert_clean(machine)


@pytest.mark.parametrize(("own", "edit", "passes"), [(81, 80, True), (81, 70, False), (80, 79, False)])
def test_only_a_counter_may_return_to_its_earlier_number(program, own, edit, passes):
    start = f"if read('Port') == 80 != {own}: write('Port', {own})"
    sim = create(program, start, f"read('Port'); write('Port', {own})").sim
    sim.do(rf"Set-ItemProperty HKLM:\{KEY} Port {edit}")
    sim.do("Move-ClusterGroup Orders")
    assert sim.result().passed is passes


def test_a_flag_that_returns_to_its_default_is_no_counter(program):
    start = "try: read('Enabled')\nexcept OSError: write('Enabled', 1)"
    sim = create(program, start, "read('Enabled'); write('Enabled', 1)").sim
    sim.do(rf"Set-ItemProperty HKLM:\{KEY} Enabled 0")
    sim.do("Move-ClusterGroup Orders")
    assert [note.code for note in sim.result().failing_warnings] == ["reverted-change"]


@pytest.mark.parametrize("expect", [None, {"quorum": "kept"}], ids=str)
def test_an_unread_overwrite_fails_once_unless_it_is_accepted(program, expect):
    code = "port = read('Port')", "write('Port', port)"
    machine, accepting = create(program, *code), create(program, *code, accept_warnings=["stale-overwrite"])
    for each, count in ((machine, 1), (accepting, 0)):
        each.edit_and_move("Port", "Orders")
        for result in (each.sim.result(expect), failsim.run(failsim.loads(each.sim.to_yaml(expect)))):
            assert ["Lost update" in reason for reason in result.reasons] == [True] * count
    accepting.check_updates()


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
