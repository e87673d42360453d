"""How a program ends itself, and the pywin32 calls that few programs make."""

import pytest

import failsim

KEY = r"HKLM\SOFTWARE\Contoso\Orders"
CLUSTER = {"cluster": {"release": 2022, "nodes": ["NODE1"]}, "registry": {"all": {KEY: {"Port": 80}}}}
IMPORTS = "import atexit, os, signal, sys, threading, time, win32api, win32evtlogutil, settings\n"
HANDLER = "signal.signal(signal.%s, lambda number, _: print('signal', int(number)))\n"


@pytest.fixture
def run(program):
    def run(text):
        sim = failsim.Simulation(CLUSTER)
        return sim, sim.run(program(IMPORTS + text), on="NODE1")

    return run


@pytest.mark.parametrize(
    ("text", "status", "output"),
    [
        ("os.kill(os.getpid(), 9); print('alive')", 9, ""),
        (HANDLER % "SIGINT" + "os.kill(0, signal.CTRL_C_EVENT)", 0, "signal 2"),
        (HANDLER % "SIGBREAK" + "os.kill(0, signal.CTRL_BREAK_EVENT)", 0, "signal 21"),
        ("signal.raise_signal(signal.SIGTERM); print('alive')", 3, ""),
        (
            "signal.signal(signal.SIGINT, signal.SIG_IGN); signal.raise_signal(signal.SIGINT); print('alive')",
            0,
            "alive",
        ),
        ("atexit.register(print, 'a'); atexit.register(print, 'b')", 0, "b a"),
        ("atexit.register(print, 'a'); atexit.register(sys.exit, 1)", 0, "a"),
        ("atexit.register(print, 'a'); atexit.register(int, 'x'); atexit.unregister(int)", 0, "a"),
        ("atexit.register(print, 'a'); os._exit(4)", 4, ""),
    ],
)
def test_exit_code_and_output(run, text, status, output):
    sim, result = run(text)
    assert (result.status, result.output.split()) == (status, output.split())
    assert not sim.result().failures


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        ("atexit.register(int, 'x')", "an exit function"),
        ("threading.Thread(target=signal.signal, args=(signal.SIGINT, print)).start()", "only works in main thread"),
        ("win32api.RegCreateKeyEx(settings.key, 'A', 0xF003F, Options=1)", "with options"),
        ("win32api.RegDeleteKeyEx(settings.key, 'A', Transaction=1)", "with a transaction"),
        ("win32api.SetConsoleCtrlHandler(None)", "without a handler"),
    ],
)
def test_what_prevents_a_pass(run, text, reason):
    sim, _ = run(f"try: {text}\nexcept Exception: pass")
    assert reason in str(sim.result().failures)


def test_deleting_a_tree_without_a_subkey_keeps_the_empty_key(run):
    sim, _ = run("win32api.RegCreateKey(settings.key, 'A'); win32api.RegDeleteTree(settings.key, None)")
    registry = sim.registry("NODE1")
    assert registry[KEY] == {}
    assert [path for path in registry if "Orders" in path] == [KEY]
    assert "Orders" not in registry


def test_an_event_goes_to_the_output(run):
    _, result = run("win32evtlogutil.ReportEvent('Orders', 7, strings=['started'])")
    assert all(word in result.output for word in ("Orders", "7", "started"))


@pytest.mark.parametrize("options", [{"target": 5}, {"arguments": "--port 80"}, {"allow": "git"}])
def test_an_invalid_program_is_refused(options):
    with pytest.raises(failsim.SimulationError):
        failsim.Program(**{"target": "orders.py"} | options)
