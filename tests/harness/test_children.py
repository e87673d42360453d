"""Child processes and guards. Real targets are only scripts and loopback servers that a test creates."""

import asyncio
import os
import socket
import subprocess
import sys
from subprocess import Popen, check_output

import pytest

import failsim
from tests.support.clusters import ORDERS
from tests.support.runs import run_once

KEY = r"SOFTWARE\Contoso\Orders"
QUERY = rf"reg query HKLM\{KEY} /v Port"
IMPORTS = f"import asyncio, ctypes, os, socket, subprocess\nfrom subprocess import *\nQUERY = {QUERY!r}\n"


@pytest.fixture
def run(program):
    def run(text, **options):
        sim = failsim.Simulation(ORDERS)
        result = sim.run(program(IMPORTS + text, **options), on="NODE1")
        assert result.status == 0, result.output
        return sim

    return run


@pytest.mark.parametrize(
    "text",
    [
        r"assert b'0x50\r\n' in check_output(QUERY.split())",
        r"assert '0x50\n' in check_output('C:\\Windows\\System32\\' + QUERY, text=True, timeout=5)",
        "assert getoutput(QUERY + ' | findstr Port').split() == ['Port', 'REG_DWORD', '0x50']",
        "done = run(QUERY + 'x', capture_output=True); assert done.returncode == 1 and done.stderr and not done.stdout",
        "assert os.system('exit 3') == 3 == os.popen('exit 3').close()",
        "assert list(os.popen('echo %COMPUTERNAME%')) == ['NODE1\\n']",
        "assert check_output('echo %A%', shell=True, env={'A': 'b'}).strip() == b'b'",
        "assert b'RUNNING' in check_output('sc query clussvc', creationflags=subprocess.CREATE_NO_WINDOW)",
        "assert check_output(['powershell', '(Get-ClusterGroup Orders).OwnerNode.Name']).strip() == b'NODE1'",
        "done = run(['powershell', 'throw \"no\"'], stderr=PIPE); assert done.returncode == 1 and b'no' in done.stderr",
        rf"run(r'reg add HKLM\{KEY} /v A /d %OS%&b /f'); assert b'%OS%&b' in check_output(QUERY[:-8])",
        rf"assert call(r'reg delete HKLM\{KEY} /v Missing /f') == 1",
        "child = Popen('powershell Start-Sleep 5'); assert child.poll() is None and child.wait(6) == 0",
        "check_call('powershell Get-ClusterGroup')",
        "check_output('net session'); assert os.system('net session >nul 2>&1') == 0",
        "assert check_output(['hostname']).strip() == b'NODE1'",
        "assert ctypes.windll.shell32.IsUserAnAdmin()",
    ],
)
def test_usual_forms(run, text):
    result = run(text).result()
    assert result.passed, result.reasons


def test_asyncio(run):
    text = """
async def main():
    child = await asyncio.create_subprocess_exec(*QUERY.split(), stdin=PIPE, stdout=PIPE)
    assert b'0x50' in (await child.communicate())[0]
    assert await (await asyncio.create_subprocess_shell('exit 3')).wait() == 3
asyncio.run(main())
"""
    assert run(text).result().passed


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("run(['orders-tool'])", "orders-tool.exe"),
        ("os.system('cmd /c orders-tool')", "orders-tool"),
        ("check_output('powershell Get-ClusterGroup')", "has output that failsim does not know"),
        ("call('powershell exit (Get-Random)')", "exit code that failsim does not know"),
        ("run('powershell Start-Sleep 5', timeout=1)", "is killed"),
        ("run('cmd', input=b'exit 1')", "standard input"),
        ("os.system('echo a > a.txt')", "writes a simulated file"),
        (rf"run(r'reg export HKLM\{KEY} a.reg /y')", "writes a simulated file"),
        ("os.execv('orders-tool', ['x'])", "os.exec"),
        ("os.startfile('orders-tool')", "os.startfile"),
        ("import multiprocessing; multiprocessing.Process(target=int).start()", "multiprocessing"),
        ("from concurrent import interpreters; interpreters.create()", "a subinterpreter"),
        ("from concurrent import futures; futures.InterpreterPoolExecutor().submit(int).result()", "a subinterpreter"),
        ("ctypes.cdll.advapi32.RegCloseKey(0)", "through ctypes"),
        ("ctypes.oledll.advapi32.RegCloseKey(0)", "advapi32.RegCloseKey"),
        ("ctypes.WinDLL('advapi32.dll').RegCloseKey(0)", "ctypes.windll.advapi32.RegCloseKey"),
        ("with socket.socket() as server: server.bind(('127.0.0.1', 0))", "network access"),
    ],
)
def test_what_is_not_simulated_prevents_a_pass(run, text, message):
    result = run(f"try:\n    {text}\nexcept Exception:\n    pass").result()
    assert result.passed is False
    assert message in str(result.reasons)


def test_stand_ins_and_allowed_programs(run):
    text = f"""
assert check_output(['Tool', 'a', 'b'], text=True) == 'a+b' and os.system('other.exe') == 4
assert check_output([{sys.executable!r}, '-Sc', 'print(1)'], timeout=60).strip() == b'1'
"""
    assert run(text, stand_ins={"tool.exe": "+".join, "other.exe": 4}, allow=[sys.executable]).result().passed


def test_asyncio_starts_a_real_child_outside_a_program():
    async def main():
        return await (await asyncio.create_subprocess_exec(sys.executable, "-Sc", "raise SystemExit(5)")).wait()

    with failsim.Simulation(ORDERS).on("NODE1"):
        assert asyncio.run(main()) == 5


@pytest.mark.parametrize(("allow", "passes"), [("127.0.0.1", True), ("127.0.0.1:{}", True), ("127.0.0.1:1", False)])
def test_only_an_allowed_server_is_reached(run, allow, passes):
    with socket.create_server(("127.0.0.1", 0)) as server:
        address = server.getsockname()
        text = f"try: socket.create_connection({address}).close()\nexcept Exception: pass"
        assert run(text, allow=[allow.format(address[1])]).result().passed is passes


def test_an_export_repeats_a_lost_change(tmp_path):
    sim = failsim.Simulation(ORDERS)
    with sim.on("NODE1"):
        assert Popen(["powershell", "-Command", "Stop-ClusterResource Orders"]).wait() == 0
        assert os.system(rf"reg add HKLM\{KEY} /v Port /t REG_DWORD /d 81 /f") == 0
        subprocess.run("cluster res Orders /online", check=True)
        assert b"0x50" in check_output(QUERY)
    (tmp_path / "export.yaml").write_text(sim.to_yaml(), encoding="utf-8")
    assert sim.result().passed is False
    assert run_once(tmp_path / "export.yaml").history[1:] == sim.result().history[1:]


def test_a_generator_runs_children_on_its_node():
    seen = []

    def service(process):
        seen.append(check_output("cmd /c echo %COMPUTERNAME%", text=True))
        yield process.sleep("1h")

    sim = failsim.Simulation(ORDERS, applications={"Orders": service})
    sim.do("Move-ClusterGroup Orders")
    assert seen == ["NODE1\n", "NODE2\n"]


@pytest.mark.parametrize(
    "write",
    [rf"reg add HKLM\{KEY} /v Port /t REG_DWORD /d 80 /f", rf"powershell Set-ItemProperty HKLM:\{KEY} Port 80"],
)
@pytest.mark.parametrize(
    ("read", "passes"),
    [
        (QUERY, True),
        (QUERY[:-8], True),
        (rf"powershell Get-ItemPropertyValue HKLM:\{KEY} Port", True),
        (rf"powershell Test-Path HKLM:\{KEY}", False),
    ],
)
def test_a_child_writes_as_its_application(read, write, passes, tmp_path):
    def service(process):
        check_output(QUERY)
        yield process.sleep("10s")
        check_output(read)
        check_output(write)
        yield process.sleep("1h")

    sim = failsim.Simulation(ORDERS | {"accept_warnings": ["reverted-change"]}, applications={"Orders": service})
    sim.advance("5s")
    sim.do(rf"Set-ItemProperty HKLM:\{KEY} Port 8080")
    sim.advance("20s")
    assert sim.result().passed is passes, sim.result().reasons
    assert passes or "Lost update" in str(sim.result().reasons)
    (tmp_path / "export.yaml").write_text(sim.to_yaml(), encoding="utf-8")
    assert run_once(tmp_path / "export.yaml").history[1:] == sim.result().history[1:]


def test_an_operators_unfinished_child_prevents_a_pass():
    def service(process):
        yield process.sleep("1h")

    sim = failsim.Simulation(ORDERS, applications={"Orders": service})
    with sim.on("NODE1"):
        Popen("powershell Start-Sleep 9000")
    assert sim.result().passed is False


def test_a_script_file_inherits_the_variables_that_it_names(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("CODE", "3")
    monkeypatch.setenv("UNUSED", "private")
    (tmp_path / "code.cmd").write_text("exit /b %CODE%", encoding="utf-8")
    sim = failsim.Simulation(ORDERS)
    with sim.on("NODE1"):
        assert subprocess.call("code.cmd") == 3
    assert "private" not in sim.to_yaml()


@pytest.mark.parametrize("command", ["exit.cmd 3", "powershell -File exit.ps1 3", 'powershell -File "{}/exit.ps1" 3'])
def test_script_files_are_interpreted(command, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "exit.cmd").write_text("exit /b %1", encoding="utf-8")
    (tmp_path / "exit.ps1").write_text("exit $args[0]", encoding="utf-8")
    with failsim.Simulation(ORDERS).on("NODE1"):
        assert subprocess.call(command.format(tmp_path)) == 3


def test_a_crash_during_a_child_process_is_exported(program, tmp_path):
    service = program(IMPORTS + "while True: run('powershell Start-Sleep 20'); check_output(QUERY)")
    sim = failsim.Simulation(ORDERS, seed=1, applications={"Orders": service})
    sim.advance("30s")
    sim.fault("crash", node="NODE1")
    sim.advance("1min")
    (tmp_path / "export.yaml").write_text(sim.to_yaml(), encoding="utf-8")
    assert run_once(tmp_path / "export.yaml").history[1:] == sim.result().history[1:]
    assert sim.result().passed, sim.result().reasons
