"""Data that was not collected is unknown to audits and procedures, even after `failsim import`."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from failsim import Scenario, ScenarioError, audit, check_procedure, import_cluster, load, loads, runbook
from failsim.registry import EMPTY, KeyPath, Value, write_hive, write_reg
from failsim.report.page.audit import render_audit_page
from tests.inventory.collected import stamp
from tests.support.command_line import called
from tests.support.runs import run_once

KEY = KeyPath.parse(r"SOFTWARE\Contoso\App")
APP, OTHER = r"HKLM:\SOFTWARE\Contoso\App", r"HKLM:\SOFTWARE\Contoso\Other"
TREE = EMPTY.with_value((), "Port", Value.dword(80)).with_value((), "Token", Value.sz("(masked 0A1B)"))
EDITED = TREE.with_value((), "Port", Value.dword(81))
PARAMETERS = {"ServiceName": "AppSvc", "Level": -1, "Hosts": ["a", "b"], "Text": "hex:01", "Secret": "(masked)"}


def collect(folder: Path, files: dict[str, Any], **more: Any) -> Path:
    """A collected cluster whose resource App runs on NODE1."""
    for name, tree in {"NODE1/registry.reg": TREE, **files}.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(write_hive(tree) if name.endswith(".hiv") else write_reg(tree, KEY))
    resource = {"Name": "App", "Type": "Generic Service", "OwnerGroup": "G", "State": "Online"}
    about = {
        "cluster": "PROD",
        "nodes": [{"Name": "NODE1"}, {"Name": "NODE2"}],
        "groups": [{"Name": "G", "OwnerNode": "NODE1"}],
        "resources": [{**resource, "RegistryCheckpoints": [str(KEY)], "Parameters": PARAMETERS}],
        **more,
    }
    (folder / "cluster.json").write_text(json.dumps(about), encoding="utf-8")
    return folder


@pytest.mark.parametrize(
    ("files", "more", "reason"),
    [
        ({}, {}, "The registry of NODE2 was not read"),
        ({}, {"absent": {"NODE2": [r"SOFTWARE\Fabrikam"]}}, "Some checkpointed keys were not read on NODE2"),
        ({"NODE2/a.reg": EDITED, "NODE2/b.reg": TREE}, {}, "NODE2/b.reg and another export of NODE2 disagree"),
        ({"NODE2/a.reg": TREE, "NODE2/b.reg": EMPTY}, {}, "Port and 1 more"),
        ({"NODE2/a.reg": TREE, "NODE2/b.hiv": EDITED}, {"hives": {"NODE2/b.hiv": KEY.hklm}}, "NODE2/b.hiv and"),
        ({"NODE2/a.reg": TREE}, {"missed": ["checkpoints of Db: denied"]}, "checkpoints of Db could not be listed"),
    ],
)
def test_an_audit_with_a_gap_is_inconclusive(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], files: dict[str, Any], more: dict[str, Any], reason: str
) -> None:
    status, out, _ = called(capsys, "audit", str(collect(tmp_path, files, **more)), "--json")
    result = json.loads(out)
    assert (status, result["passed"], result["findings"]) == (3, None, [])
    assert reason in result["inconclusive"][0]
    page = render_audit_page(audit(tmp_path))
    assert "INCONCLUSIVE" in page
    assert reason in page


def test_a_difference_alone_is_inconclusive(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    status, out, _ = called(capsys, "audit", str(collect(tmp_path, {"NODE2/a.reg": EDITED})), "--json")
    result = json.loads(out)
    assert [each["kind"] for each in result["findings"]] == ["differs"]
    assert (status, result["passed"], result["inconclusive"]) == (3, None, [])
    assert audit(tmp_path).passed is None


def test_two_exports_that_agree_pass(tmp_path: Path) -> None:
    result = audit(collect(tmp_path, {"NODE2/a.reg": TREE, "NODE2/b.reg": TREE}))
    assert (result.exit_code, result.passed) == (0, True)


@pytest.mark.parametrize(
    ("arrival", "written", "kinds"),
    [
        (["WaitingToComeOnline", "OfflineDueToProvider"], 5, ["edited"]),
        (["Failed"], 5, ["edited"]),
        (["Offline"], 5, ["edited"]),
        (["Failed"], 10.25, ["differs"]),  # the restore of the failed move may have written the key
        (["Online", "Offline"], 5, []),  # a restore has replaced the edit; this is an old copy
        (["Failed"], 0.5, []),  # written while the resource ran there
    ],
)
def test_a_failed_move_hides_no_edit(tmp_path: Path, arrival: list[str], written: float, kinds: list[str]) -> None:
    log = [(0, "NODE2", "Online"), (1, "NODE2", "Offline"), (2, "NODE1", "Online"), (10, "NODE1", "Offline")]
    log += [(10.5 + at / 10, "NODE2", state) for at, state in enumerate(arrival)] + [(11, "NODE1", "Online")]
    folder = collect(
        tmp_path,
        {"NODE2/a.reg": EDITED},
        states=[{"Time": stamp(at), "Resource": "App", "Node": node, "State": state} for at, node, state in log],
        states_since=stamp(-1),
        written={"NODE2": {KEY.hklm: stamp(written)}},
    )
    assert [finding.kind for finding in audit(folder).findings] == kinds


@pytest.mark.parametrize(
    ("read", "since", "written", "kinds"),
    [
        (True, stamp(0), 5, []),
        (False, stamp(0), 5, ["differs"]),  # App may have been running on NODE3
        (True, stamp(6), 5, ["differs"]),  # a log has wrapped
        (True, None, 5, ["differs"]),  # a log could not be read
        (False, stamp(0), 0.5, []),
        (False, stamp(0), 11, ["edited"]),
    ],
)
def test_an_incomplete_log_hides_no_edit_after_a_crash(
    tmp_path: Path, read: bool, since: str | None, written: float, kinds: list[str]
) -> None:
    starts = {"NODE2": 1, "NODE1": 10}
    folder = collect(
        tmp_path,
        {"NODE2/a.reg": EDITED} | ({"NODE3/a.reg": TREE} if read else {}),
        nodes=[{"Name": f"NODE{number}"} for number in (1, 2, 3)],
        states=[{"Time": stamp(at), "Resource": "App", "Node": node, "State": "Online"} for node, at in starts.items()],
        states_since=since,
        written={"NODE2": {KEY.hklm: stamp(written)}},
    )
    assert [finding.kind for finding in audit(folder).findings] == kinds


@pytest.mark.parametrize("since", [stamp(0), None])
@pytest.mark.parametrize(
    ("log", "written", "kinds"),
    [
        (["Online"], 5, ["differs"]),  # NODE2 may still have been the owner
        (["Online"], 0.5, []),
        (["Online", "Offline"], 5, ["edited"]),
        (["Online", "Failed"], 5, ["edited"]),
    ],
)
def test_a_write_is_no_edit_if_the_log_ends_with_that_node_as_the_owner(
    tmp_path: Path, since: str | None, log: list[str], written: float, kinds: list[str]
) -> None:
    states = [{"Time": stamp(at), "Resource": "App", "Node": "NODE2", "State": to} for at, to in enumerate(log, 1)]
    folder = collect(
        tmp_path,
        {"NODE2/a.reg": EDITED},
        states=states,
        states_since=since,
        written={"NODE2": {KEY.hklm: stamp(written)}},
    )
    assert [finding.kind for finding in audit(folder).findings] == kinds


def test_a_wrapped_log_can_hide_that_a_crashed_node_was_the_owner(tmp_path: Path) -> None:
    log = {1: "Online", 2: "Offline", 10: "Online"}
    folder = collect(
        tmp_path,
        {"NODE2/a.reg": EDITED},
        states=[{"Time": stamp(at), "Resource": "App", "Node": "NODE1", "State": to} for at, to in log.items()],
        states_since=stamp(3),
        written={"NODE2": {KEY.hklm: stamp(5)}},
    )
    assert [finding.kind for finding in audit(folder).findings] == ["differs"]


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Scenario:
    """NODE2 was not read."""
    return import_cluster(collect(tmp_path_factory.mktemp("collected"), {}, absent={"NODE1": [r"SOFTWARE\Gone"]}))


def test_import_keeps_what_was_collected(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    folder = collect(
        tmp_path / "in", {"NODE2/a.reg": EDITED, "NODE2/b.reg": TREE}, absent={"NODE1": ["SOFTWARE\\Gone"]}
    )
    assert called(capsys, "import", str(folder), "--out", str(tmp_path / "my.yaml"), "--show", "*")[0] == 0
    scenario = load(tmp_path / "my.yaml")
    assert scenario.cluster.name == "PROD"
    assert scenario.cluster.collected == {"NODE1": (KEY, KeyPath.parse("SOFTWARE\\Gone")), "NODE2": (KEY,)}
    properties = {name: value.plain() for name, value in scenario.cluster.resources["App"].properties.items()}
    assert properties == {**PARAMETERS, "Level": 0xFFFFFFFF}
    assert scenario.registry["NODE2"].at(KEY).value("Port") == Value.sz("(not collected)")


UNKNOWN_CONDITIONS = [
    f"Test-Path {OTHER}",
    f"(Get-ItemProperty {OTHER} -ErrorAction SilentlyContinue).Mode",
    r"(Get-ItemProperty HKLM:\SOFTWARE\Contoso).Mode",
    r"Get-ChildItem HKLM:\SOFTWARE\Contoso | Where-Object PSChildName -eq Other",
    r"Test-Path HKLM:\SOFTWARE\Contoso\O*",
    r"[Microsoft.Win32.Registry]::LocalMachine.OpenSubKey('SOFTWARE\Contoso\Other')",
    r"[Microsoft.Win32.Registry]::GetValue('HKEY_LOCAL_MACHINE\SOFTWARE\Contoso\Other', 'Mode', $null)",
    r"reg query HKLM\SOFTWARE\Contoso\Other /v Mode",
    f"Invoke-Command NODE2 {{ Test-Path {APP}\\Sub }}",
    f"Invoke-Command NODE2 {{ Test-Path {APP} }}",
    f"Invoke-Command NODE2 {{ Test-Path {APP}* }}",
    f"Invoke-Command NODE2 {{ Get-Item {APP} }}",
    r"reg query \\NODE2\HKLM\SOFTWARE\Contoso\App",
    r"[Microsoft.Win32.RegistryKey]::OpenRemoteBaseKey('LocalMachine','NODE2').OpenSubKey('SOFTWARE\Contoso\App')",
    f"(Get-ItemProperty {APP}).Token -eq 'old'",
    f"(Get-ItemPropertyValue {APP} Token) -like 'o*'",
    f"(Get-Item {APP}).GetValue('Token') -eq 'old'",
    r"(reg query HKLM\SOFTWARE\Contoso\App /v Token) -match 'old'",
    "(Get-ClusterResource App | Get-ClusterParameter Secret).Value -eq 'old'",
]


def branch_on(condition: str) -> str:
    return f"if ({condition}) {{\nSet-ItemProperty {APP} Port 1 }} else {{\nSet-ItemProperty {APP} Port 2 }}"


@pytest.mark.parametrize("condition", UNKNOWN_CONDITIONS)
def test_a_condition_on_what_was_not_collected_goes_both_ways(cluster: Scenario, condition: str) -> None:
    text = branch_on(condition)
    for port in "12":
        offline = text.replace(f"Set-ItemProperty {APP} Port {port}", f"Stop-ClusterGroup G; Clear-Item {APP}")
        assert check_procedure("a.ps1", cluster, text=offline).passed is False


@pytest.mark.sampled(one_in=7)
@pytest.mark.parametrize("condition", UNKNOWN_CONDITIONS)
def test_an_unknown_condition_passes_if_both_branches_are_safe(cluster: Scenario, condition: str) -> None:
    result = check_procedure("a.ps1", cluster, text=branch_on(condition))
    rules = {finding.id for finding in result.findings()}
    is_decided_by_passive_copy = "NODE2" in condition and (result.passed, rules) == (None, {"unverified-copy"})
    assert result.passed or is_decided_by_passive_copy


@pytest.mark.parametrize("query", ['/v Token | find "old"', "/f old /d", ""])
def test_a_batch_file_cannot_see_through_a_mask(cluster: Scenario, query: str) -> None:
    key = r"HKLM\SOFTWARE\Contoso\App"
    asks = f"{key} {query}" if query else r"HKLM\SOFTWARE\Contoso\Other"
    for operator in ("&&", "||"):
        text = f"reg query {asks} {operator} reg add \\\\NODE2\\{key} /v Port /d 1 /f"
        assert check_procedure("a.cmd", cluster, text=text).passed is False


def test_the_remedy_names_the_key_to_collect(cluster: Scenario) -> None:
    text = f"if (Test-Path {OTHER}) {{ Set-ItemProperty {APP} Port 1 }}"
    (entry,) = run_once(replace(runbook("a.ps1", cluster, text=text), case=None, text="")).unresolved
    assert r"-Keys 'HKLM\SOFTWARE\Contoso\Other'" in entry.remedy


@pytest.mark.parametrize("path", [f"{APP}\\Sub", r"HKLM:\SOFTWARE\Gone"])
def test_key_missing_from_collected_data_is_known_to_be_absent(cluster: Scenario, path: str) -> None:
    verdict = run_once(runbook("a.ps1", cluster, text=f"if (!(Test-Path {path})) {{ Set-ItemProperty {path} A 1 }}"))
    assert ([write.fate for write in verdict.writes], list(verdict.unresolved)) == (["rejected"], [])


def test_a_write_to_an_uncollected_key_is_judged_on_an_assumption(cluster: Scenario) -> None:
    verdict = run_once(runbook("a.ps1", cluster, text=f"Set-ItemProperty {OTHER} Mode 1"))
    assert [write.fate for write in verdict.writes] == ["unprotected"]
    assert any("Other was not collected" in entry.why for entry in verdict.assumptions)


@pytest.mark.parametrize(
    ("stated", "problem"),
    [
        (r"collected: {NODE9: ['HKLM\SOFTWARE\A']}", "unknown node"),
        ("collected: {all: [A]}", "invalid registry key 'A'"),
        ("groups: {G: {resources: {R: {parameters: {RestartAction: 1}}}}}", "move it to 'properties'"),
        ("groups: {G: {resources: {R: {parameters: {a: 1, A: 2}}}}}", "duplicate parameter"),
    ],
)
def test_a_mistake_in_the_new_keys_is_reported(stated: str, problem: str) -> None:
    with pytest.raises(ScenarioError, match=problem):
        loads(f"scenario: S\ncluster:\n  nodes: [NODE1]\n  {stated}\n")
