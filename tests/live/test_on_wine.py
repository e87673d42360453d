"""A live run on Wine matches the simulation when processes are killed, and leaves no Wine process behind.

Node prefixes are copies of one cached prefix (`WinePrefix.installed`). Without Wine these tests skip, or fail in CI
(tests/wine/conftest.py).
"""

from __future__ import annotations

import contextlib
import os
import random
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

import failsim
from failsim.driver.run import RunError
from failsim.judge.verdict import Verdict
from failsim.live.backend import LiveBackend
from failsim.live.clock import LiveClock
from failsim.live.run import LiveRun, run
from failsim.live.wine import WinePrefix
from failsim.live.wine_registry import WineRegistry
from failsim.registry import EMPTY, KeyPath, KeyTree, Registry, Value, Win32Error
from failsim.registry.reg_text import apply_reg, parse_reg
from tests import sizes
from tests.library import ROOT, scenario
from tests.support.live_runs import AT_ONCE, LIVE, Killer, acknowledged, alive, busy, children_of, same
from tests.wine.agent_calls import run_program
from tests.wine.conftest import demanded

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("needed")]


@pytest.fixture(scope="module")
def needed() -> None:
    demanded()


def on_wine(
    asked: failsim.Scenario, folder: Path, *, speed: float = AT_ONCE, watch: Callable[[LiveBackend], None] | None = None
) -> LiveRun:
    return run(asked, folder / "cluster", ground="wine", speed=speed, watch=watch)


@pytest.mark.sampled(first=1)
@pytest.mark.parametrize("name", LIVE)
def test_wine_run_matches_the_simulation(name: str, tmp_path: Path) -> None:
    assert same(on_wine(scenario(name), tmp_path), name)


@pytest.mark.long
def test_wine_run_in_accelerated_real_time(tmp_path: Path) -> None:
    assert same(on_wine(scenario("wrong-node"), tmp_path, speed=60), "wrong-node")


@pytest.mark.long
@pytest.mark.parametrize("name", ["resurrected-value", "vanished-subkey", "key-next-door", "other-view"])
def test_stock_reg_exe_confirms_the_verdict(name: str, tmp_path: Path) -> None:
    """In the prefixes that the run leaves; on Windows `CurrentControlSet` is a link, in them it is linked to."""
    verdict = Verdict(on_wine(scenario(name), tmp_path).history)
    looked_at = 0
    for node, keys in verdict.to_json()["registry"].items():
        with WinePrefix(tmp_path / "cluster" / node) as prefix, prefix.start_agent() as agent:
            for key, values in keys.items():
                typed = key.replace("ControlSet001", "CurrentControlSet")
                assert run_program(agent, rf'reg export "{typed}" C:\out.reg /y').status == 0
                exported = parse_reg((prefix.folder / "drive_c" / "out.reg").read_bytes())
                tree = apply_reg(EMPTY, exported).at(KeyPath.parse_hklm(typed))
                assert tree is not None
                assert flat(tree) == values
                looked_at += len(values)
    assert looked_at


def flat(tree: KeyTree) -> dict[str, object]:
    return {
        "\\".join((*names, name or "(default)")): value.plain()
        for names, key in tree.walk()
        for name, value in key.values
    }


BROKEN = {
    "restores change nothing": "WineRegistry.restore_key = lambda self, key, tree: None",
    "restores are noticed": "Agent._ask = loud(Agent._ask); WineRegistry._unwatched = nullcontext",
    "a restore does not ask who holds a key open": "WineRegistry.open_handles = lambda self: ()",
    "no change is noticed": "WineRegistry.take_signals = lambda self: ()",
    "writes are made nowhere": "WineRegistry.set_value = lambda self, key, name, value: None",
    "a power loss takes nothing": "RegistryService.begin = keep(RegistryService.begin)",
}
"""Statements that break the backend, in every process of it."""


@pytest.mark.long
@pytest.mark.parametrize("broken", BROKEN)
def test_broken_backend_is_detected(broken: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Either the history does not explain the registries any more, or the verdicts differ."""
    (tmp_path / "sitecustomize.py").write_text(f"{SABOTAGE}\n{BROKEN[broken]}\n", encoding="utf-8")
    monkeypatch.syspath_prepend(tmp_path)

    def noticed(name: str) -> bool:
        try:
            live = on_wine(scenario(name), tmp_path / name)
        except AssertionError, RunError:
            return True
        return not same(live, name)

    assert any(
        map(noticed, ("offline-edit", "change-while-online", "lazy-flush", "open-regedit", "reg-restore-online"))
    )


SABOTAGE = """
from contextlib import nullcontext
from failsim.live.wine import Agent
from failsim.live.wine_registry import WineRegistry, BuiltinNames
from failsim.live.registry_service import RegistryService
def loud(ask):
    def asking(self, verb, *words):
        return ask(self, verb, *((words[0], 0, *words[2:]) if verb == "replace" else words))
    return asking

def keep(begin):
    def kept(self, setup):
        set_value = WineRegistry.set_value
        def and_flush(registry, *what):
            set_value(registry, *what)
            if self.registry is registry:
                self.flush()
        WineRegistry.set_value = and_flush
        return begin(self, setup)
    return kept
"""


# --- the scenario's part of the registry ----------------------------------------------------------------------------

START = KeyTree.built(keys=[("SOFTWARE", EMPTY), ("SYSTEM", EMPTY)])
OURS = (r"SOFTWARE\Contoso", r"SOFTWARE\Contoso\Sub", r"SYSTEM\ControlSet001\Services\Contoso")
WINES = (r"SOFTWARE\Microsoft", r"SOFTWARE\Microsoft\Windows NT\CurrentVersion", r"SYSTEM\ControlSet001\Services\Tcpip")
WINES_OWN = KeyPath.parse(r"SYSTEM\ControlSet001\Services\Tcpip")
NAMES = ("", "Port", "SystemRoot", "ProductName")


@pytest.fixture(scope="module")
def machine(needed: None, tmp_path_factory: pytest.TempPathFactory) -> Iterator[WinePrefix]:
    with WinePrefix.installed().copy_to(tmp_path_factory.mktemp("machine") / "prefix") as prefix:
        yield prefix


def act(registry: Registry | WineRegistry, drawn: random.Random) -> object:
    """One operation, drawn; what came of it."""
    key = KeyPath.parse(drawn.choice((*OURS, *WINES)))
    verb = drawn.choice(("create", "set", "set", "unset", "delete", "restore", "hold", "let go", "watch", "rearm"))
    name, value = drawn.choice(NAMES), Value.dword(drawn.randrange(3))
    ours = KeyPath.parse(drawn.choice(OURS))
    at = drawn.random()
    try:
        match verb:
            case "create":
                registry.create_key(key)
            case "set":
                registry.set_value(key, name, value)
            case "unset":
                registry.delete_value(key, name)
            case "delete":
                registry.delete_tree(key)
            case "restore":
                tree = KeyTree.built([(name, value)], [("Sub", KeyTree.built([("Port", value)]))])
                registry.restore_key(key, tree)
            case "hold":
                registry.open_key(ours)
            case "let go":
                held = [handle for handle, _ in registry.open_handles()]
                registry.close_key(held[int(at * len(held))] if held else 0)
            case "watch":
                return registry.watch(ours)
    except Win32Error as error:
        return error.code
    return None


@pytest.mark.long
@pytest.mark.parametrize("seed", range(8))
def test_scenario_keys_in_wine_behave_like_the_simulated_registry(seed: int, machine: WinePrefix) -> None:
    """Also where Wine has keys of the same names: they are not seen, and they stay."""
    machine.lose_power()
    agent = machine.start_agent()
    wines = {name: agent.query_key(KeyPath.parse(name)) for name in WINES[1:]}
    theirs, ours = WineRegistry(agent, START), Registry(START)
    for number in range(150):
        wine_result = act(theirs, random.Random(f"{seed}/{number}"))
        assert wine_result == act(ours, random.Random(f"{seed}/{number}")), number
        assert theirs.root == ours.root
        assert theirs.open_handles() == ours.open_handles()
        assert theirs.take_signals() == ours.take_signals()
    for hive, tree in theirs.root.keys:
        for name, _ in tree.keys:
            theirs.delete_tree(KeyPath((hive, name)))
    for name, tree in wines.items():
        left = agent.query_key(KeyPath.parse(name))
        assert {each for each, _ in tree.keys} == {each for each, _ in left.keys}


# --- what dies ------------------------------------------------------------------------------------------------------

UNFLUSHED = """
scenario: An edit that had not reached the node's own disk when its power failed
cluster:
  nodes: [NODE1, NODE2]
  groups:
    Print Group: {preferred_owners: [NODE1], resources: {Spooler: {checkpoints: ['SOFTWARE\\Spooler']}}}
  timing: {node_boot: 5s, registry_flush: 20s}
registry:
  all: {HKLM\\SOFTWARE\\Spooler: {Port: 80}}
steps:
  - {at: 4s, on: NODE2, do: 'reg add HKLM\\SOFTWARE\\Spooler /v Kept /d yes /f', as: kept}
  - {at: 30s, on: NODE2, do: 'reg add HKLM\\SOFTWARE\\Spooler /v Port /t REG_DWORD /d 8080 /f', as: edit}
  - {at: 60s, fault: boot, node: NODE2}
until: 90s
"""


@pytest.mark.long
def test_killing_wineserver_loses_unflushed_writes(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The server is killed from outside, between the edit at 30 s and the lazy writer at 50 s."""
    sleep_until = LiveClock._sleep_until

    def kill_and_sleep(clock: LiveClock, due: int) -> None:
        if due > 35_000_000:
            monkeypatch.undo()
            server = WinePrefix(tmp_path / "cluster" / "NODE2").server()
            assert server is not None
            os.kill(server, signal.SIGKILL)
            gone({server}, 60)
        sleep_until(clock, due)

    monkeypatch.setattr(LiveClock, "_sleep_until", kill_and_sleep)
    live = on_wine(failsim.loads(UNFLUSHED), tmp_path)
    verdict = Verdict(live.history)
    assert verdict.writes["edit"].cause is failsim.Cause.UNFLUSHED
    assert verdict.writes["edit"].fate is failsim.Fate.LOST
    assert verdict.to_json()["registry"]["NODE2"] == {r"HKLM\SOFTWARE\Spooler": {"Kept": "yes", "Port": 80}}


@pytest.mark.long
@pytest.mark.parametrize("seed", range(min(sizes.KILLS // 4, 40)))
def test_no_acknowledged_save_is_lost_to_a_kill(seed: int, tmp_path: Path) -> None:
    """Of all of a node, or of its cluster service, at any moment."""
    live = on_wine(busy(), tmp_path, speed=400, watch=lambda backend: Killer(backend, seed).start())
    acknowledged(live)


def command(folder: Path) -> list[str]:
    scenario_file = str(ROOT / "scenarios" / "wrong-node.yaml")
    return [
        sys.executable,
        "-m",
        "failsim",
        "live",
        scenario_file,
        "--dir",
        str(folder),
        "--on",
        "wine",
        "--speed",
        "5",
    ]


def wines(folder: Path) -> set[int]:
    """Wine's processes in a run below that folder."""
    return {pid for node in ("NODE1", "NODE2") for pid in WinePrefix(folder / "cluster" / node).programs()}


def gone(processes: set[int], seconds: float) -> None:
    deadline = time.monotonic() + seconds
    while left := set(filter(alive, processes)):
        assert time.monotonic() < deadline, f"{len(left)} of {len(processes)} processes are left"
        time.sleep(0.02)


def has_started(processes: set[int]) -> bool:
    """Whether the fork server runs, and for each node its system, its cluster service and Wine's agent.

    Wine's start-up leaves other processes for a moment. If one of them is killed, its wineserver never exits.
    """
    names = []
    for pid in processes:
        with contextlib.suppress(OSError):
            names.append(Path(f"/proc/{pid}/comm").read_text(encoding="utf-8"))
    return sum(name.startswith("python") for name in names) >= 5 and sum("agent" in name for name in names) == 2


@pytest.fixture
def running(tmp_path: Path) -> Iterator[tuple[subprocess.Popen[bytes], set[int]]]:
    """failsim, in the middle of a run, and all the processes below it."""
    with subprocess.Popen(command(tmp_path / "cluster"), stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as process:
        deadline = time.monotonic() + 120
        while not has_started(below := children_of(process.pid)):
            assert time.monotonic() < deadline
            time.sleep(0.05)
        yield process, below
        process.kill()


@pytest.mark.long
@pytest.mark.parametrize("how", [signal.SIGINT, signal.SIGKILL, signal.SIGTERM])
def test_no_process_outlives_failsim(how: signal.Signals, running: tuple[subprocess.Popen[bytes], set[int]]) -> None:
    process, below = running
    process.send_signal(how)
    _, errors = process.communicate(timeout=30)
    if how is signal.SIGINT:
        assert process.returncode == 130
        (line,) = errors.decode().splitlines()
        assert ": interrupted: the run is not complete; delete the partial files in " in line
    gone(below, 5)


@pytest.mark.long
@pytest.mark.parametrize("after", [0.5, 0.2, 0.3, 0.4, 0.7, 1.0])
def test_no_process_outlives_failsim_killed_at_any_moment(after: float, tmp_path: Path) -> None:
    """Also while Wine starts, and at the end of the run."""
    with subprocess.Popen([*command(tmp_path / "cluster"), "--until", "1s"], stdout=subprocess.DEVNULL) as process:
        time.sleep(after)
        below = children_of(process.pid)
        process.kill()
    gone(below, 5)
    gone(wines(tmp_path), 5)


@pytest.mark.long
def test_wine_exits_when_all_failsim_processes_die(
    running: tuple[subprocess.Popen[bytes], set[int]], tmp_path: Path
) -> None:
    """All of ours dead at once: the agents end with their input, each wineserver with the last program."""
    process, below = running
    for pid in {process.pid, *below} - wines(tmp_path):
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)
    gone(below, 15)


def test_node_sockets_are_accessible_only_to_their_owner(tmp_path: Path) -> None:
    modes: list[int] = []

    def look(backend: LiveBackend) -> None:
        modes.extend(path.stat().st_mode & 0o777 for path in backend.sockets.iterdir())
        for node in ("NODE1", "NODE2"):
            server = WinePrefix(tmp_path / "cluster" / node).server_folder()
            modes.append(server.stat().st_mode & 0o777 & ~0o100)

    on_wine(scenario("offline-edit"), tmp_path, watch=look)
    assert modes == [0o600] * 4


def test_missing_wine_prints_one_line_and_exits_2(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", str(tmp_path))
    done = subprocess.run(command(tmp_path / "cluster"), capture_output=True, text=True, check=False)
    assert (done.returncode, done.stdout) == (2, "")
    assert done.stderr.startswith("failsim: --on wine: wine")
    assert done.stderr.count("\n") == 1
    assert not (tmp_path / "cluster").exists()
    with pytest.raises(RunError, match="not found"):
        on_wine(scenario("offline-edit"), tmp_path)
