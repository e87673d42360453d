"""Conditions that prevent a pass, in a simulation's result and in every copy of it."""

import json
from concurrent.futures import ThreadPoolExecutor

import pytest

import failsim
from failsim import winreg
from failsim.history import jsonl
from failsim.judge.verdict import Verdict
from failsim.pytest_plugin.simulations import UsedSimulations
from failsim.strategies import ClusterMachine
from failsim.winreg.process import _refuse_real_write
from tests.support.clusters import ORDERS
from tests.support.clusters import ORDERS_EDIT as EDIT
from tests.support.clusters import ORDERS_KEY as KEY
from tests.support.runs import run_once


def test_an_accepted_exception_prevents_a_pass_until_the_application_runs_again():
    def application(process):
        if process.now == 0:
            raise OSError("disk-full")
        yield process.sleep("1d")

    plain = failsim.Simulation(ORDERS, applications={"Orders": application})
    assert str(plain.result().reasons).count("OSError: disk-full") == 1
    plain.advance("1min")
    assert str(plain.result().failures).count("OSError: disk-full") == 1

    sim = failsim.Simulation(ORDERS | {"accept_warnings": ["abnormal-exit"]}, applications={"Orders": application})
    own, export = sim.result(), failsim.loads(sim.to_yaml())
    stored = Verdict(jsonl.from_lines(jsonl.to_lines(own.history)))
    for result in (own, stored, run_once(export), failsim.replay(own.replay), sim.result({"quorum": "kept"})):
        assert (result.passed, result.failures) == (False, own.failures)
    assert failsim.check(export).passed is None
    assert "disk-full" in json.dumps(own.to_json())
    sim.advance("1min")
    assert sim.result().passed


def test_a_refused_call_from_another_thread_is_reported():
    sim, used = failsim.Simulation(ORDERS), UsedSimulations()
    with sim.on("NODE1"), ThreadPoolExecutor() as pool:
        pool.submit(lambda: winreg.CreateKey(winreg.HKEY_LOCAL_MACHINE, KEY))
    used.note(sim)
    assert "another thread" in dict(used.render_sections(""))["failsim: simulation"]
    assert failsim.check(failsim.loads(sim.to_yaml())).passed is False


def test_a_refused_write_to_the_real_registry_prevents_a_pass():
    sim = failsim.Simulation(ORDERS)
    with sim.on("NODE1"), pytest.raises(RuntimeError, match="real registry"):
        _refuse_real_write("winreg.SetValue", ())
    assert sim.result().passed is False


def test_commands_inside_on_run_on_its_node():
    sim = failsim.Simulation(ORDERS)
    with sim.on("NODE2"):
        sim.do(EDIT)
        with sim.on("NODE1"):
            sim.do(EDIT)
        sim.script(EDIT)
        sim.do(EDIT, on="NODE1")
    sim.do(EDIT)
    assert [write.node for write in sim.result().writes] == ["NODE2", "NODE1", "NODE2", "NODE1", "NODE1"]


def test_a_small_bare_time_warns():
    with pytest.warns(UserWarning, match="60 microseconds") as caught:
        failsim.Simulation(ORDERS).advance(60)
    assert caught[0].filename == __file__


@pytest.mark.parametrize("change", ["write('Port', 1)", "winreg.DeleteKey(key, '')"])
@pytest.mark.parametrize("before", ["", "read('Port')"])
def test_only_an_unread_change_is_overwritten(program, before, change):
    text = f"from settings import *\nimport time\ntime.sleep(5)\n{before}\n{change}\ntime.sleep(99)"
    sim = failsim.Simulation(ORDERS, applications={"Orders": program(text)})
    sim.do(EDIT)
    sim.advance("9s")
    assert len(sim.result().overwrites) == (not before)


@pytest.mark.parametrize(
    ("start", "retrieve", "passes"),
    [
        ("asyncio.create_task(fail())", "await future", True),
        ("asyncio.create_task(fail())", "future.cancel()", False),
        ("asyncio.gather(fail())", "await future", True),
        ("loop.run_in_executor(None, int, 'x')", "await future", True),
        ("loop.run_in_executor(None, int, 'x')", "pass", False),
        ("asyncio.shield(fail())", "await future", True),
        ("asyncio.shield(fail()).cancel()", "pass", False),
        ("loop.set_task_factory(asyncio.eager_task_factory) or loop.create_task(fail())", "pass", False),
        ("loop.set_task_factory(asyncio.eager_task_factory) or loop.create_task(fail())", "await future", True),
        ("loop.call_soon(int, 'x')", "pass", False),
        ("ThreadPoolExecutor().submit(int, 'x')", "future.result()", True),
        ("ThreadPoolExecutor().submit(int, 'x')", "future.exception()", True),
    ],
)
def test_an_exception_in_a_future_prevents_a_pass_until_it_is_retrieved(program, start, retrieve, passes):
    text = f"""
        import asyncio, contextlib
        from concurrent.futures import ThreadPoolExecutor
        async def fail():
            int('x')
        async def main():
            loop = asyncio.get_running_loop()
            future = {start}
            await asyncio.sleep(3)
            with contextlib.suppress(ValueError):
                {retrieve}
            await asyncio.sleep(99)
        asyncio.run(main())
    """
    sim = failsim.Simulation(ORDERS, applications={"Orders": program(text)})
    sim.advance("2s")
    assert "ValueError" in str(sim.result().reasons)
    sim.advance("2s")
    assert sim.result().passed is passes


@pytest.mark.parametrize(
    ("line", "message"),
    [
        (f"winreg.SetValue(winreg.HKEY_LOCAL_MACHINE, r'{KEY}State', 1, 'x')", "outside its checkpoints"),
        ("threading.Thread(target=lambda: 1 / 0).start()", "ZeroDivisionError"),
    ],
)
def test_the_machine_finds_the_problems_of_a_program(program, line, message):
    applications = {"Orders": program(f"import threading, time, winreg\n{line}\ntime.sleep(99)")}
    machine = type("Orders", (ClusterMachine,), {"cluster": ORDERS, "applications": applications})()
    with pytest.raises(AssertionError, match=message):
        machine.check_updates()


MISTYPED = r"Set-ItemProperty HKLM:\SOFTWARE\Contoso\Order Port 81"


@pytest.mark.parametrize(
    ("command", "options", "codes"),
    [
        (MISTYPED, {}, ["rejected"]),
        (MISTYPED, {"fails": True}, []),
        ("Resume-ClusterNode NODE1", {}, ["rejected"]),
        (["Suspend-ClusterNode NODE2", "Move-ClusterGroup Orders -Node NODE2"], {}, ["rejected"]),
        (["Suspend-ClusterNode NODE2", "Move-ClusterGroup Orders -Node NODE2"], {"fails": True}, []),
        (r"reg query HKLM\SOFTWARE\Missing", {}, ["rejected"]),
    ],
)
def test_an_unexpected_rejected_command_fails(command, options, codes):
    sim = failsim.Simulation(ORDERS)
    assert sim.do(command, **options).status == 1
    for result in (sim.result(), failsim.run(failsim.loads(sim.to_yaml()))):
        assert [warning.code for warning in result.all_warnings] == codes
        assert result.passed is (not codes)
        assert result.as_strict().passed is (not codes)


def test_a_rejected_edit_that_a_script_handles_is_no_warning():
    sim = failsim.Simulation(ORDERS)
    sim.script(f"try {{ {MISTYPED} -ErrorAction Stop }} catch {{ 'missing' }}")
    assert sim.result().all_warnings == ()


@pytest.mark.parametrize("expect", [None, {"quorum": "kept"}], ids=str)
@pytest.mark.parametrize("script", ["Resume-ClusterNode NODE1", "Get-ClusterGroup Missing", "throw 'no'"])
def test_an_error_that_a_script_does_not_handle_fails(script, expect):
    sim = failsim.Simulation(ORDERS)
    sim.script(script)
    assert sim.result(expect).passed is False


@pytest.mark.parametrize("expect", [None, {"quorum": "kept"}], ids=str)
@pytest.mark.parametrize(
    "command",
    [r"reg query HKLM\SOFTWARE\Missing", "powershell Get-ClusterGroup Missing", "powershell Resume-ClusterNode NODE1"],
)
def test_a_tool_deals_with_the_exit_code_of_its_child(program, command, expect):
    sim = failsim.Simulation(ORDERS)
    assert sim.run(program(f"import os\nassert os.system({command!r})"), on="NODE1").status == 0
    assert sim.result(expect).passed is True
