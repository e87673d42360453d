"""Files next to a scenario: exports and hives used as a node's registry, and imported files."""

from __future__ import annotations

from pathlib import Path

import pytest

from failsim.registry import KeyPath, KeyTree, NameMap, Value, write_hive, write_reg
from failsim.scenario.loader import loads
from failsim.syntax.yaml_document import ScenarioError
from tests.support.runs import run_once

APP = KeyTree(NameMap.of([("Port", Value.dword(80))]))
KEY = KeyPath.parse(r"SOFTWARE\Contoso\App")
SERVICE = KeyPath.parse(r"SYSTEM\CurrentControlSet\Services\App")


def scenario(registry: str, *, steps: str = "", key: str = "SOFTWARE\\Contoso\\App") -> str:
    return f"""
scenario: files
cluster:
  nodes: [NODE1, NODE2]
  groups: {{G: {{preferred_owners: [NODE1], resources: {{App: {{checkpoints: ['{key}']}}}}}}}}
registry: {registry}
steps: [{steps}]
"""


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    (tmp_path / "App.hiv").write_bytes(write_hive(APP))
    (tmp_path / "app.reg").write_bytes(write_reg(APP, KEY))
    (tmp_path / "service.reg").write_bytes(write_reg(APP, SERVICE))
    return tmp_path


@pytest.mark.parametrize(
    "registry",
    [
        "{all: {file: app.reg}}",
        "{all: {file: [service.reg, APP.REG]}}",
        "{all: {file: {app.hiv: 'HKLM\\SOFTWARE\\Contoso\\App'}}}",
        "{NODE1: {file: [service.reg, {App.hiv: 'HKLM\\SOFTWARE\\Contoso\\App'}]}}",
    ],
)
def test_exports_and_hives_load_as_a_node_registry(folder: Path, registry: str) -> None:
    found = loads(scenario(registry), folder=folder)
    assert found.registry["NODE1"].at(KEY) == APP
    assert found.remarks == ()


def test_hive_without_a_key_defaults_to_the_only_checkpoint_with_a_note(folder: Path) -> None:
    found = loads(scenario("{all: {file: app.hiv}}"), folder=folder)
    assert found.registry["NODE2"].at(KEY) == APP
    assert found.remarks[0].startswith(r"app.hiv: assumed to be HKLM\SOFTWARE\Contoso\App, the only checkpointed key")


@pytest.mark.parametrize(
    ("registry", "message"),
    [
        ("{all: {file: {app.reg: 'HKLM\\X'}}}", "is not a hive, so it takes no key"),
        ("{all: {file: {app.hiv: 'X'}}}", "invalid registry key 'X'"),
        ("{all: {file: {app.hiv: 5}}}", "'app.hiv' needs a key path"),
        ("{all: {file: [none.reg]}}", "file 'none.reg' not found"),
        ("{all: {file: [5]}}", "an entry of 'file' is 5; expected"),
        ("{all: {'HKLM\\SOFTWARE\\Contoso\\App': {Site: 0042}}}", "'0042' in quotes for a string, or 42 for a number"),
        ("{all: {'HKLM\\SOFTWARE\\Contoso\\App': {Port: REG_DWORD 80}}}", "write {type: REG_DWORD, data: 80}"),
    ],
)
def test_unusable_file_is_a_one_line_error(folder: Path, registry: str, message: str) -> None:
    with pytest.raises(ScenarioError, match=r"^<scenario>:\d+:\d+: ") as caught:
        loads(scenario(registry), folder=folder)
    assert message in str(caught.value)


def test_key_with_slashes_gets_a_backslash_hint() -> None:
    with pytest.raises(ScenarioError, match=r"'SOFTWARE\\Contoso\\App'$"):
        loads(scenario("{}", key="SOFTWARE/Contoso/App"))


def test_files_are_read_in_the_cluster_code_page(tmp_path: Path) -> None:
    text = 'REGEDIT4\n\n[HKEY_LOCAL_MACHINE\\SOFTWARE\\Contoso\\App]\n"Ort"="Łódź"\n'
    (tmp_path / "app.reg").write_bytes(text.encode("cp1250"))
    stated = scenario("{all: {file: app.reg}}").replace("cluster:", "cluster:\n  code_page: 1250")
    app = loads(stated, folder=tmp_path).registry["NODE1"].at(KEY)
    assert app == KeyTree(NameMap.of([("Ort", Value.sz("Łódź"))]))
    with pytest.raises(ScenarioError, match="unknown Windows code page 7"):
        loads(stated.replace("1250", "7"), folder=tmp_path)


@pytest.mark.parametrize(
    ("file", "key", "switch"),
    [
        ("service.reg", r"SYSTEM\CurrentControlSet\Services\App", ""),
        ("app.reg", r"SOFTWARE\Wow6432Node\Contoso\App", " /reg:32"),
    ],
)
def test_import_writes_to_the_actual_key_location(folder: Path, file: str, key: str, switch: str) -> None:
    """As `reg add` does: `CurrentControlSet` is a link, and `/reg:32` redirects SOFTWARE."""
    steps = f"{{at: 10s, on: NODE1, do: reg import {file}{switch}, as: port}}"
    verdict = run_once(loads(scenario(f"{{all: {{'HKLM\\{key}': {{Port: 1}}}}}}", steps=steps, key=key), folder=folder))
    assert [write.fate for write in verdict.writes] == ["kept"]
