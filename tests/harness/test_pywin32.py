"""Services and tools that use pywin32."""

import sys
from pathlib import Path
from types import ModuleType
from unittest.mock import Mock

import pytest

import failsim

KEY = r"HKLM\SOFTWARE\Contoso\Orders"
RESOURCES = {"Orders": {"type": "Generic Service", "checkpoints": [KEY[5:]]}}
CLUSTER = {
    "cluster": {"release": 2022, "nodes": ["NODE1", "NODE2"], "groups": {"Orders": {"resources": RESOURCES}}},
    "registry": {"all": {KEY: {"Log": ""}}},
}
IMPORTS = """
import settings, servicemanager, threading, win32api, win32con, win32service, win32serviceutil
from win32event import *
def log(text):
    settings.write("Log", f"{settings.read('Log')}{text} ")
"""
SERVICE = f"""{IMPORTS}
class Orders(win32serviceutil.ServiceFramework):
    _svc_name_ = _svc_display_name_ = "Orders"
    def __init__(self, args):
        super().__init__(args)
        self.stop = CreateEvent(None, 0, 0, None)
    def SvcStop(self):
        SetEvent(self.stop)
    def SvcDoRun(self):
        servicemanager.LogMsg(servicemanager.EVENTLOG_INFORMATION_TYPE, servicemanager.PYS_SERVICE_STARTED, ("", ""))
        log(win32api.GetComputerName())
        WaitForSingleObject(self.stop, INFINITE)
        log("stop")
"""
COMMAND_LINE = "win32serviceutil.HandleCommandLine(Orders)"
DISPATCHER = "from servicemanager import *; Initialize(); PrepareToHostSingle(Orders); StartServiceCtrlDispatcher()"


def start(application):
    sim = failsim.Simulation(CLUSTER, applications={"Orders": application})
    sim.advance("1s")
    return sim


def move(application):
    sim = start(application)
    sim.do("Move-ClusterGroup Orders -Node NODE2")
    return sim


def read_log(sim, node="NODE1"):
    sim.advance("1s")
    return sim.registry(node)[KEY]["Log"].strip()


def test_calls_give_the_results_of_the_real_pywin32():
    script = Path(__file__).with_name("pywin32_calls.py")
    result = failsim.Simulation(CLUSTER).run(failsim.Program(script), on="NODE1")
    assert result.output.splitlines() == script.with_suffix(".txt").read_text(encoding="utf-8").splitlines()


@pytest.mark.slow
def test_misuse_gives_the_errors_of_the_real_pywin32():
    script = Path(__file__).with_name("pywin32_misuse.py")
    tool = failsim.Program(script, stand_ins={"sc.exe": "STATE : 1 STOPPED"})
    result = failsim.Simulation(CLUSTER).run(tool, on="NODE1")
    lines = [line for line in result.output.splitlines() if line.startswith(">")]  # the others are logged events
    assert lines == script.with_suffix(".txt").read_text(encoding="utf-8").splitlines()


@pytest.mark.parametrize("ending", [COMMAND_LINE, DISPATCHER, "", "class Derived(Orders): pass"])
def test_a_service_moves_with_any_start_up_code(program, ending):
    assert read_log(move(program(SERVICE + ending)), "NODE2") == "NODE1 stop NODE2"


def test_a_service_ends_when_it_reports_that_it_has_stopped(program):
    text = SERVICE.replace("SetEvent(self.stop)", "self.ReportServiceStatus(win32service.SERVICE_STOPPED)")
    assert read_log(move(program(text)), "NODE2") == "NODE1 NODE2"


@pytest.mark.parametrize(
    ("old", "new", "reason"),
    [
        ("SetEvent(self.stop)", "1 / 0", "ZeroDivisionError"),
        ('log("stop")', "1 / 0", "ZeroDivisionError"),
        ("super().__init__(args)", "pass", "no attribute 'ssh'"),
        ("SvcStop", "SvcHalt", "does not accept a stop"),
    ],
)
def test_a_failed_start_or_stop_prevents_a_pass(program, old, new, reason):
    assert reason in str(move(program(SERVICE.replace(old, new))).result().reasons)


def test_a_tool_controls_the_service(program):
    sim = start(program(SERVICE))
    tool = program(f"{SERVICE}raise SystemExit({COMMAND_LINE})", name="tool.py").target
    assert [sim.run(failsim.Program(tool, [verb]), on="NODE1").status for verb in ("start", "restart")] == [1056, 0]
    assert read_log(sim) == "NODE1 stop NODE1"


def test_a_mutex_is_shared_on_its_node_and_abandoned_by_a_stop(program):
    sim = start(program(SERVICE + "mutex = CreateMutex(None, 1, 'Orders')"))
    text = IMPORTS + "mutex = CreateMutex(None, 0, 'Orders'); log(WaitForSingleObject(mutex, 10))\n"
    sim.run(program(text, name="other.py"), on="NODE2")
    text += "win32serviceutil.StopService('Orders'); log(WaitForSingleObject(mutex, 2000))"
    sim.run(program(text, name="tool.py"), on="NODE1")
    assert read_log(sim).startswith("NODE1 258 stop 128")
    assert read_log(sim, "NODE2") == "0"


def test_each_signal_releases_one_waiting_thread(program):
    text = """
event = CreateEvent(None, 0, 0, None)
for _ in range(3):
    threading.Thread(target=lambda: log(WaitForSingleObject(event, 100))).start()
win32api.Sleep(1)
SetEvent(event), SetEvent(event), ResetEvent(event)
win32api.Sleep(INFINITE)
"""
    assert read_log(start(program(IMPORTS + text))) == "0 0 258"


def test_an_edit_wakes_a_program_that_watches_the_key(program):
    text = "while 1: win32api.RegNotifyChangeKeyValue(settings.key, 0, 4, None, 0); log(settings.read('Port'))"
    sim = start(program(IMPORTS + text))
    sim.do(f"reg add {KEY} /v Port /d 81 /f", on="NODE1")
    assert read_log(sim) == "81"


@pytest.mark.parametrize("close", ["win32api.RegCloseKey(key)", "key.Close()", "del key"])
def test_closing_a_key_signals_its_notification(program, close):
    text = f"""
key, event = win32api.RegOpenKeyEx(settings.key, "", 0, win32con.KEY_READ), CreateEvent(None, 0, 0, None)
win32api.RegNotifyChangeKeyValue(key, 0, 4, event, 1)
before = WaitForSingleObject(event, 0)
{close}
log((before, WaitForSingleObject(event, 0), WaitForSingleObject(event, 0)))
win32api.Sleep(INFINITE)
"""
    assert read_log(start(program(IMPORTS + text))) == "(258, 0, 258)"


def test_closing_a_key_wakes_the_thread_that_watches_it(program):
    text = """
key = win32api.RegOpenKeyEx(settings.key, "", 0, win32con.KEY_READ)
threading.Thread(target=lambda: log(win32api.RegNotifyChangeKeyValue(key, 0, 4, None, 0))).start()
win32api.Sleep(1)
win32api.RegCloseKey(key)
win32api.Sleep(INFINITE)
"""
    assert read_log(start(program(IMPORTS + text))) == "None"


def test_a_console_handler_gets_the_stop(program):
    text = "win32api.SetConsoleCtrlHandler(log, True); win32api.Sleep(INFINITE)"
    assert read_log(move(program(IMPORTS + text)), "NODE2") == "0"


@pytest.mark.parametrize(
    ("code", "name"),
    [
        ("import win32com.client; win32com.client.Dispatch('a')", "win32com.client.Dispatch"),
        ("from win32security import TOKEN_QUERY; 1 | TOKEN_QUERY", "win32security.TOKEN_QUERY"),
        ("settings.winreg.CreateKey(win32con.HKEY_USERS, 'a')", "HKEY_USERS"),
        ("1 == win32con.WM_PAINT", "win32con.WM_PAINT"),
        ("win32api.RegOpenKey(win32con.HKEY_CURRENT_USER, 'a')", "HKEY_CURRENT_USER"),
    ],
)
def test_a_caught_refusal_prevents_a_pass(program, code, name):
    sim = failsim.Simulation(CLUSTER)
    sim.run(program(f"{IMPORTS}try: {code}\nexcept Exception: pass"), on="NODE1")
    assert f"{name} is not simulated" in str(sim.result().reasons)


def test_a_stand_in_replaces_an_unknown_name(program):
    text = SERVICE + "log(win32api.GetUserName())"
    assert read_log(start(program(text, stand_ins={"win32api.GetUserName": lambda: "me"}))) == "me NODE1"


STARTING = (
    SERVICE
    + """
    def SvcRun(self):
        self.ReportServiceStatus(win32service.SERVICE_START_PENDING)
        win32api.Sleep(INFINITE)
        super().SvcRun()
"""
)


def test_a_service_that_never_starts_prevents_a_pass(program):
    application = program(STARTING)
    running, closed, stopped = (start(application) for _ in range(3))
    closed.close()
    stopped.do("Stop-ClusterResource Orders")
    for sim in (running, closed, stopped):
        assert "has not reported SERVICE_RUNNING" in str(sim.result().reasons)


def test_a_slow_start_may_be_interrupted(program):
    application = program(STARTING.replace("Sleep(INFINITE)", "Sleep(5000)") + "log = print")
    moved, crashed = move(application), start(application)
    crashed.fault("fail", resource="Orders")
    for sim in (moved, crashed):
        sim.advance("2min")
        assert sim.result().reasons == ()


def test_a_service_can_send_itself_other_controls(program):
    text = """
    def SvcOther(self, control):
        log(control)
    def SvcRun(self):
        assert self.ssh
        self.ServiceCtrlHandler(128), self.ServiceCtrlHandler(win32service.SERVICE_CONTROL_INTERROGATE)
        self.SvcDoRun()
"""
    assert read_log(move(program(SERVICE + text)), "NODE2") == "128 NODE1 stop 128 NODE2"


WAIT = "WaitForServiceStatus('Orders', 1, 30)"


@pytest.mark.parametrize(
    ("code", "expected"),
    [
        ("log(QueryServiceStatus('Orders')[1])", "3 stop"),
        (f"{WAIT}; log('edit')", "stop edit"),
        ("StartService('Orders')", "1056 stop"),
        ("StopService('Orders')", "1061 stop"),
        (f"{WAIT}; StopService('Orders')", "stop 1062"),
        (f"{WAIT}; StartService('Orders'); log(QueryServiceStatus('Orders')[1])", "stop NODE1 2"),
    ],
)
def test_service_control_returns_before_it_is_complete(program, code, expected):
    sim = start(program(SERVICE))
    text = f"from win32serviceutil import *\nStopService('Orders')\ntry: {code}\nexcept error as e: log(e.winerror)"
    sim.run(program(IMPORTS + text, name="tool.py"), on="NODE1")
    assert sim.registry("NODE1")[KEY]["Log"] == f"NODE1 {expected} "


def test_a_direct_stop_that_is_cut_short_prevents_a_pass(program):
    sim = start(program(SERVICE.replace('log("stop")', 'win32api.Sleep(100); log("stop")')))
    sim.do("Restart-Service Orders", on="NODE1")
    assert "needs time to stop" in str(sim.result().reasons)


def test_a_library_that_was_imported_earlier_does_not_keep_the_real_modules(program, monkeypatch):
    real, library = ModuleType("win32api"), ModuleType("library")
    exec("def GetComputerName(): return 'real'", vars(real))
    vars(library).update(api=real, get_name=real.GetComputerName, winreg=ModuleType("winreg"))
    monkeypatch.setitem(sys.modules, "library", library)
    text = "from library import *; print(api.GetComputerName(), get_name(), winreg.REG_SZ)"
    assert failsim.Simulation(CLUSTER).run(program(text), on="NODE1").output == "NODE1 NODE1 1\n"
    assert (library.api, library.get_name()) == (real, "real")


def test_a_stand_in_for_sc_gives_the_state_of_another_service(program):
    stand_ins = {"sc.exe": lambda words: "STATE : 4 RUNNING" if "Spooler" in words else None}
    text = SERVICE + "for name in ('Spooler', 'Orders'): log(win32serviceutil.QueryServiceStatus(name)[1])"
    assert read_log(start(program(text, stand_ins=stand_ins))) == "4 4 NODE1"


def test_an_unknown_service_command_prints_the_usage(program):
    tool = failsim.Program(program(SERVICE + COMMAND_LINE).target, ["begin"])
    result = failsim.Simulation(CLUSTER).run(tool, on="NODE1")
    assert result.status == 1
    assert result.output.startswith("Usage: ")


@pytest.mark.parametrize(("command", "state"), [("stop", 3), ("--wait 5 stop", 1), ("--wait 5 restart", 4)])
@pytest.mark.slow
def test_a_service_command_can_wait(program, command, state):
    text = f"{SERVICE}{COMMAND_LINE}; print(win32serviceutil.QueryServiceStatus('Orders')[1])"
    tool = program(text, name="tool.py", arguments=command.split())
    assert start(program(SERVICE)).run(tool, on="NODE1").output == f"{state}\n"


@pytest.mark.parametrize("ending", ["raise SystemExit(7)", "self.ReportServiceStatus(1, win32ExitCode=7)"])
def test_an_exit_code_in_a_stop_is_reported(program, ending):
    assert "with the error 7" in str(move(program(SERVICE.replace('log("stop")', ending))).result().warnings)


def test_the_results_of_stand_ins_are_valid_arguments(program):
    text = "import win32security as s; CreateEvent(s.SECURITY_ATTRIBUTES(), 0, 0, None); win32api.CloseHandle(s.h)"
    tool = program(IMPORTS + text, stand_ins={"win32security": Mock()})
    assert failsim.Simulation(CLUSTER).run(tool, on="NODE1").status == 0


def test_only_python_programs_run(program):
    with pytest.raises(failsim.SimulationError, match=r"only Python.*'app:' steps"):
        failsim.Program("Orders.EXE")
    with pytest.raises(failsim.SimulationError, match="only Python"):
        program("echo", name="orders.cmd")
    assert failsim.Program("orders.cmd").target == "orders.cmd"
