"""One example of each command of `failsim`."""

import sys
import webbrowser
from http.client import HTTPConnection
from pathlib import Path
from socketserver import BaseServer
from threading import Event, current_thread
from urllib.parse import urlsplit

import click
import pytest

import failsim
from failsim.cli import main
from tests.smoke.tables import Command, call, cluster, collected, each_row, reg_file, scenario, write_files
from tests.support.runs import run_once

OFFLINE_EDIT = """
steps: [{do: <stop>}, {do: '<edit>', as: edit}, {do: <start>}]
expect: {writes: {edit: kept}}
"""
LOSS = {"loss.yaml": scenario(OFFLINE_EDIT)}
LOST = "FAIL: Port = 81 is lost, because it was set while Svc was offline."
CLUSTER_FILE = {"cluster.yaml": scenario()}
WITH_WITNESS = {"cluster.yaml": scenario(cluster=cluster(quorum="CloudWitness"))}
EXPORTS = {
    f"{port}.reg": reg_file(r"[HKEY_LOCAL_MACHINE\SOFTWARE\App]", f'"Port"=dword:{port:08x}') for port in (80, 81)
}

EXAMPLES = {
    "demo": Command("demo", 0, "silently reverts a registry change", "offline-edit"),
    "survive": Command("survive cluster.yaml --require one-node --no-suggest --jobs 1", 0, "PASS", files=WITH_WITNESS),
    "run": Command("run loss.yaml", 1, "Port = 81 is LOST (offline-edit)", LOST, files=LOSS),
    "sweep": Command("sweep loss.yaml --seeds 3 --jobs 1", 1, "3 runs", "offline-edit", "FAIL", files=LOSS),
    "compare": Command("compare loss.yaml --policy overwrite --policy merge", 0, "lost", "kept", files=LOSS),
    "blame": Command("blame loss.yaml", 0, "LOST (offline-edit)", "before Stop-ClusterResource Svc", files=LOSS),
    "check": Command("check loss.yaml --jobs 1", 1, "Port = 81 is LOST (offline-edit)", LOST, files=LOSS),
    "runbook": Command(
        "runbook change.ps1 --cluster cluster.yaml",
        1,
        "change.ps1:2: lost (offline-edit): Port = 81 reverts to 80",
        "Fix:",
        files=CLUSTER_FILE | {"change.ps1": "<stop>\n<edit>\n<start>"},
    ),
    "explain": Command("explain offline-edit", 0, "offline", "Wrong:", "Right:"),
    "collector": Command("collector", 0, "Get-ClusterCheckpoint"),
    "audit": Command(
        "audit collected", 0, "Checkpointed: 1 key", "PASS", files=collected({"A/app.reg": 80, "B/app.reg": 80})
    ),
    "lab": Command("lab", 0, "failsim_lab", "Add-ClusterCheckpoint"),
    "hive show": Command("hive show 80.reg", 0, "Port", "80", files=EXPORTS),
    "hive diff": Command("hive diff 80.reg 81.reg", 1, "Port", "80", "81", files=EXPORTS),
    "fidelity": Command("fidelity --markdown", 0, "documented", "assumed"),
    "profile": Command("profile wsfc --release 2022", 0, "heartbeat", "RestartThreshold"),
    "schema": Command("schema", 0, '"$schema"', '"steps"'),
}
"""The commands whose output says it all. Each other command has a test below, such as `test_hive_to_reg`."""


@each_row(EXAMPLES)
def test_command(row):
    row.verify()


def list_commands(group, prefix=""):
    context = click.Context(group)
    for name in group.list_commands(context):
        command = group.get_command(context, name)
        if isinstance(command, click.Group):
            yield from list_commands(command, f"{prefix}{name} ")
        else:
            yield prefix + name


def test_every_command_has_an_example():
    commands = list(list_commands(main))
    assert all(row.line.startswith(name) and name in commands for name, row in EXAMPLES.items())

    tests = {name: "test_" + name.replace(" ", "_").replace("-", "_") for name in commands}
    assert [name for name in commands if name not in EXAMPLES and tests[name] not in globals()] == []


def test_init():
    assert call(r"init new.yaml --nodes A,B --service Svc --checkpoint 'SOFTWARE\App'")[0] == 0
    assert failsim.load("new.yaml").cluster.nodes == ("A", "B")


def test_examples():
    assert call("examples 01-edit-while-offline --copy .")[0] == 0
    assert "checkpoints:" in Path("01-edit-while-offline.yaml").read_text(encoding="utf-8")


def test_import():
    write_files(collected({"A/app.reg": 80, "B/app.reg": 81}))
    assert call("import collected --out imported.yaml")[0] == 0
    assert run_once("imported.yaml").at("0s").registry["B"][r"HKLM\SOFTWARE\App"]["Port"] == 81


def test_report():
    Command(
        "report loss.yaml --out reports --format junit --format page", 1, "lost (offline-edit)", files=LOSS
    ).verify()
    reports = {file.suffix: file.read_text(encoding="utf-8") for file in Path("reports").iterdir()}
    assert "<failure" in reports[".xml"]
    assert "offline-edit" in reports[".html"]


def test_replay():
    write_files(LOSS)
    token = run_once("loss.yaml", seed=1).replay
    Command(f"replay {token}", 1, "Port = 81 is LOST (offline-edit)", LOST).verify()


def test_hive_from_reg():
    write_files(EXPORTS)
    assert call("hive from-reg 80.reg --out app.hiv")[0] == 0
    assert Path("app.hiv").read_bytes().startswith(b"regf")


def test_hive_to_reg():
    write_files(EXPORTS)
    call("hive from-reg 80.reg --out app.hiv")
    assert call(r"hive to-reg app.hiv --key 'HKLM\SOFTWARE\App' --out app.reg")[0] == 0
    assert '"Port"=dword:00000050' in Path("app.reg").read_text(encoding="utf-16")


@pytest.mark.skipif(sys.platform != "linux", reason="the live backend works only on Linux")
def test_live():
    # The step's fate does not depend on real time, so a busy machine cannot change it.
    text = "steps: [{on: B, do: '<edit>', as: edit}]\nexpect: {writes: {edit: kept}}"
    files = {"live.yaml": scenario(text, cluster(release=2003))}
    Command("live live.yaml --dir nodes --speed 600", 1, "Port = 81 is STRANDED (wrong-node)", files=files).verify()
    assert b"regf" in Path("nodes/B/SYSTEM").read_bytes()


def test_play(monkeypatch):
    pages, finished, caller = [], Event(), current_thread()

    def open_page(url):
        """Stand in for the browser, which loads the page from the loopback address."""
        address = urlsplit(url)
        connection = HTTPConnection(address.netloc, timeout=60)
        try:
            connection.request("GET", address.path)
            pages.append(connection.getresponse().read().decode("utf-8"))
        finally:
            connection.close()
            finished.set()

    def press_ctrl_c_when_finished(_):
        if finished.is_set() and current_thread() is caller:  # not in the server of another test
            raise KeyboardInterrupt

    monkeypatch.setattr(BaseServer, "service_actions", press_ctrl_c_when_finished)  # runs in the server's loop
    monkeypatch.setattr(webbrowser, "open", open_page)
    Command("play", 0, "The playground is at http://127.0.0.1:").verify()
    assert "<title>" in pages[0]
