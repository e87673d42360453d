"""Programs that write the registry: certutil, declared programs, the hints for unknown ones, and harmless blocks."""

from __future__ import annotations

from functools import cache
from pathlib import Path
from typing import Any

import pytest

import failsim
from failsim.gate.config import load_config
from failsim.history import events
from failsim.scripts.runbook.result import ProcedureResult
from tests.support.runs import run_once

SERVICE = r"SYSTEM\CurrentControlSet\Services\CertSvc"
KEY = rf"HKLM\{SERVICE}\Configuration"
CLUSTER = f"""
cluster:
  nodes: [N1, N2]
  profile: wsfc
  groups:
    Role:
      resources:
        CertSvc:
          type: Generic Service
          properties: {{ServiceName: CertSvc}}
          checkpoints: ['{SERVICE}\\Configuration']
registry:
  all:
    {KEY}: {{}}
"""
NAMED = CLUSTER + f"    {KEY}\\Maple: {{AuditFilter: 0}}\n    {KEY}\\Maple\\ExitModules: {{Active: Own.Exit}}\n"
OFFLINE = {
    "cmd": "cluster res CertSvc /offline\n{}\ncluster res CertSvc /online\n",
    "ps1": "Stop-ClusterResource CertSvc\n{}\nStart-ClusterResource CertSvc\n",
}
WRITES = [f"tool={KEY}"]


@cache
def cluster(text: str) -> Any:
    return failsim.loads("scenario: a CA\nsteps: []\n" + text)


def check(kind: str, text: str, on_cluster: str = CLUSTER, **options: Any) -> ProcedureResult:
    return failsim.check_procedure(f"change.{kind}", cluster(on_cluster), text=text, **options)


@pytest.mark.parametrize(
    ("arguments", "key", "name"),
    [
        (r"-setreg CA\AuditFilter 127", r"Configuration\Maple", "AuditFilter"),
        (r"-delreg ca\AuditFilter", r"Configuration\Maple", "AuditFilter"),
        (r"-setreg CA\CSP\Provider x", r"Maple\CSP", "Provider"),
        (
            r"-setreg policy\EditFlags -EDITF_A",
            r"PolicyModules\CertificateAuthority_MicrosoftDefault.Policy",
            "EditFlags",
        ),
        (r"-setreg exit\My.Exit\Flags +1", r"Maple\ExitModules\My.Exit", "Flags"),
        (r"-setreg exit\SMTP\Server x", r"ExitModules\Own.Exit\SMTP", "Server"),
        (r"-f -setreg DBSessionCount 0x64", r"CertSvc\Configuration", "DBSessionCount"),
        (r'-config "N1\Oak CA" -setreg CA\X 1', r"Configuration\Oak CA", "X"),
        (r"-setreg chain\ChainCacheResyncFiletime @now", r"ChainEngine\Config", "ChainCacheResyncFiletime"),
    ],
)
def test_certutil_names_a_key_by_its_prefix(arguments: str, key: str, name: str) -> None:
    (write,) = check("cmd", f"certutil {arguments}", NAMED).verdict.writes
    assert str(write.key).endswith(key)
    assert write.value == name
    assert write.survives != arguments.startswith("-setreg chain")


@pytest.mark.parametrize(("data", "plain"), [("0x10", 16), ("Weeks", "Weeks"), (r'"1:a\n2:b\n"', ["1:a", "2:b"])])
def test_certutil_derives_the_type_from_the_data(data: str, plain: object) -> None:
    history = check("cmd", rf"certutil -setreg CA\X {data}", NAMED).verdict.history
    assert [each.data.plain() for each in history if isinstance(each, events.Write) and each.data] == [plain]


@pytest.mark.parametrize(
    ("kind", "line", "options"),
    [
        ("cmd", r"certutil -setreg CA\X 1", {"harmless": ["certutil"]}),
        ("cmd", "set /p D=<D:\\x.txt\ncertutil -setreg CA\\X %D%", {}),
        ("ps1", '$d = Get-Content D:\\x.txt -Raw; certutil -setreg CA\\X "a $d"', {"harmless": ["certutil"]}),
        ("ps1", "Add-CACrlDistributionPoint -Uri http://x -Force", {"harmless": ["Add-CACrlDistributionPoint"]}),
        ("cmd", "call tool.cmd /q", {"writes": WRITES}),
        ("cmd", "start /wait msiexec /i D:\\tool.msi", {"writes": {"tool.msi": KEY}, "harmless": ["msiexec"]}),
        ("cmd", f"rem failsim: writes {KEY}\ntool", {}),
        ("ps1", "Start-Process 'C:\\Program Files\\tool.exe' -Wait", {"writes": WRITES}),
        ("ps1", "Start-Process tool (Get-Content D:\\x.txt) -Wait", {"writes": WRITES}),
        ("ps1", f"# failsim: harmless\nif ($true) {{\n  Set-Tool 1 # failsim: writes {SERVICE}\\Configuration\n}}", {}),
    ],
)
def test_a_programs_write_is_kept_online_and_lost_offline(kind: str, line: str, options: dict[str, Any]) -> None:
    assert check(kind, line, **options).passed is True
    assert check(kind, OFFLINE[kind].format(line), **options).passed is False


@pytest.mark.parametrize(
    ("kind", "text"),
    [
        ("cmd", r"certutil -config N2\Maple -setreg CA\X 1"),
        ("txt", "1. On N2: certutil -setreg CA\\X 1\n"),
        ("cmd", r"psexec \\N2 tool"),
        ("ps1", "Invoke-Command N2 { tool }"),
        ("cmd", "tool\n" + OFFLINE["cmd"].format("tool")),
    ],
)
def test_a_write_on_a_passive_node_or_a_second_run_is_lost(kind: str, text: str) -> None:
    assert check(kind, text, writes=WRITES).passed is False


@pytest.mark.parametrize(
    ("kind", "text", "options"),
    [
        ("cmd", r"certutil -delreg CA\CRL*", {"harmless": ["certutil"]}),
        ("cmd", r"certutil -config OTHER\CA -setreg CA\X 1", {}),
        ("cmd", r"psexec \\OTHER tool & rem failsim: writes " + KEY, {}),
        ("cmd", "tool", {"writes": [f"tool={SERVICE}"]}),
        ("ps1", f"# failsim: writes {KEY}\nSet-Tool 1", {"harmless": ["Set-Tool"]}),
        ("ps1", "Start-Process tool\nStop-ClusterResource CertSvc\nStart-ClusterResource CertSvc", {"writes": WRITES}),
    ],
)
def test_a_write_with_an_unknown_place_or_time_is_inconclusive(kind: str, text: str, options: dict[str, Any]) -> None:
    assert check(kind, text, **options).passed is None


def test_a_program_that_t_sql_starts_writes_where_the_engine_runs() -> None:
    instance = "cluster: {nodes: [N1, N2], sql_server: {version: 2019, instance: CRM, network_name: CRMSQL}}"
    text = "-- failsim: writes HKLM\\SOFTWARE\\Otter\nEXEC xp_cmdshell 'tool'"
    (write,) = check("sql", text, instance, on="N2").verdict.writes
    assert (write.node, write.fate) == ("N1", "unprotected")


@pytest.mark.parametrize("search", ["recommend", pytest.param("fix", marks=[pytest.mark.slow, pytest.mark.long])])
def test_the_fix_moves_certutil_but_not_a_declared_program(search: str) -> None:
    moved = check("cmd", OFFLINE["cmd"].format(r"certutil -setreg CA\X 1"), **{search: True}).fix
    assert moved.text.startswith("certutil")
    lines = check("cmd", OFFLINE["cmd"].format("tool"), writes=WRITES, **{search: True}).fix.text.splitlines()
    (position,) = (number for number, line in enumerate(lines) if line.endswith("tool"))
    assert lines.index("cluster res CertSvc /offline") < position < lines.index("cluster res CertSvc /online")


def test_a_saved_scenario_keeps_the_declaration() -> None:
    scenario = failsim.runbook("a.cmd", cluster(CLUSTER), text=OFFLINE["cmd"].format("tool"), writes=WRITES)
    assert run_once(failsim.loads(scenario.text)).writes["line 2"].fate == "lost"


@pytest.mark.parametrize("given", ["tool", f"={KEY}", "tool=", r"tool=HKCU\SOFTWARE\X", f"reg={KEY}", f"other={KEY}"])
def test_an_invalid_declaration_is_refused(given: str) -> None:
    with pytest.raises(ValueError, match=r"\Awrites [^\n]+\Z"):
        check("cmd", "tool", writes=[given], harmless=["other"])


@pytest.mark.parametrize("comment", ["writes", "writes a key", "begin harmless", "end harmless"])
def test_an_invalid_comment_is_refused(comment: str) -> None:
    with pytest.raises(failsim.ScenarioError, match=r"change\.cmd:2:1: "):
        check("cmd", f"echo\nrem failsim: {comment}\ntool")


def test_the_configuration_and_the_command_line_accumulate(tmp_path: Path) -> None:

    (tmp_path / "failsim.toml").write_text(f"writes = ['{WRITES[0]}']")
    (target,) = load_config(str(tmp_path / "failsim.toml")).targets(str(tmp_path / "a.cmd"), {"writes": (f"b={KEY}",)})
    assert tuple(target.options.writes) == (*WRITES, f"b={KEY}")


@pytest.mark.parametrize(
    ("text", "cause"), [("tool\n" + OFFLINE["cmd"].format("tool"), "not online"), (r"psexec \\N2 tool", "does not own")]
)
def test_harmless_is_not_offered_for_a_program_whose_change_would_be_lost(text: str, cause: str) -> None:
    entries = check("cmd", text).verdict.unresolved
    assert "the change can be lost" in entries[-1].why
    assert cause in entries[-1].why
    assert all(f'--writes "tool={KEY}"' in each.remedy and "harmless" not in each.remedy for each in entries)


def test_elsewhere_both_are_offered_and_a_configuration_tool_gets_writes_first() -> None:
    setup, tool = (each.remedy for each in check("cmd", "agent /configure\ntool").verdict.unresolved)
    assert setup.index("--writes") < setup.index("--harmless")
    assert tool.index("--harmless") < tool.index("--writes")


@pytest.mark.parametrize(
    ("kind", "text", "lines"),
    [
        ("ps1", "# failsim: harmless\ntry\n{\n  foo # }\n}\nfinally { bar }\nbaz", [7]),
        ("ps1", "# failsim: harmless\nif ($true) {\n  Set-ItemProperty (foo) X 1\n}", [3]),
        ("ps1", "if ($true) {\n  # failsim: harmless\n  foo\n  bar\n}", [4]),
        ("cmd", "rem failsim: harmless\nif 1==1 (\n  foo\n) else (\n  bar\n)\nbaz", [7]),
        ("cmd", "foo\n:: failsim: begin harmless\nbar\nbaz\n:: failsim: end harmless\nqux", [1, 6]),
    ],
)
def test_a_harmless_block_covers_only_its_unknown_commands(kind: str, text: str, lines: list[int]) -> None:
    assert [each.location.line for each in check(kind, text).verdict.unresolved] == lines


@pytest.mark.parametrize(
    ("line", "offers_writes"),
    [
        (r"D:\media\setup.exe /q", True),
        ("msiexec /i agent.msi", True),
        ("Install-WindowsFeature SNMP-Service", True),
        ("Set-SmbServerConfiguration -EnableSMB1Protocol $false", True),
        ("Set-RegString -Value A -Data 1", True),
        ("Install-WindowsFeature SNMP-Service -Restart", False),
        ("Restart-VendorService Agent", False),
        ("kill -Name agent", False),
        ("Uninstall-WindowsFeature Failover-Clustering", False),
        ("certutil -shutdown", False),
        ("setx /M Level 1", False),
        ("Set-AgentOption -ComputerName N2 -Level 1", False),
        ("taskkill /im agent.exe", False),
        ("wmic path Win32_Thing set Size=1", False),
    ],
)
def test_an_evident_change_is_never_called_harmless(line: str, offers_writes: bool) -> None:
    (entry,) = failsim.check_procedure("a.ps1", cluster(CLUSTER), text=line).verdict.unresolved
    assert "harmless" not in entry.remedy
    assert ("--writes" in entry.remedy) is offers_writes


@pytest.mark.parametrize("line", ['description CertSvc "Issuing CA"', "failure CertSvc reset= 60 actions= restart/5"])
def test_sc_changes_a_service_on_one_node(line: str) -> None:
    for nodes, passed in ((["N1"], False), (["N1", "N2"], True)):
        text = "\n".join(f"sc \\\\{node} {line}" for node in nodes)
        assert failsim.check_procedure("a.cmd", cluster(CLUSTER), text=text).passed is passed


def test_a_cmdlet_edits_the_cluster_database_on_one_node_only() -> None:
    result = failsim.check_procedure("a.ps1", cluster(CLUSTER), text=r"Set-ItemProperty HKLM:\Cluster Level 1")
    (write,) = result.verdict.writes
    assert "only on N1" in " ".join(result.verdict.story(write.id))


def test_a_program_that_stops_a_clustered_service_is_harmless_on_no_line() -> None:
    entries = check("cmd", "nssm stop certsvc\nnssm set certsvc AppThrottle 1").verdict.unresolved
    assert [("harmless" in each.remedy) for each in entries] == [False, False]
    assert "harmless" in check("cmd", "nssm stop Other").verdict.unresolved[0].remedy


def test_a_program_after_a_direct_stop_is_not_called_harmless() -> None:
    entries = check("ps1", "Stop-Service CertSvc\ntool\nStart-Service CertSvc").verdict.unresolved
    assert entries
    assert not any("harmless" in each.remedy for each in entries)


def test_a_declared_program_that_names_a_computer_is_inconclusive() -> None:
    assert check("ps1", "tool -ComputerName N2", writes=WRITES).passed is None
    assert check("ps1", "tool -Level 2", writes=WRITES).passed


def test_a_remark_is_not_part_of_a_declared_key() -> None:
    with pytest.raises(ValueError, match="an explanation"):
        check("ps1", f"# failsim: writes {KEY} (the worker count)\ntool")


def test_what_if_false_runs_a_cmdlet_of_the_ca() -> None:
    assert check("ps1", OFFLINE["ps1"].format("Add-CACrlDistributionPoint -Uri x -WhatIf:$false")).passed is False


def test_a_declaring_comment_is_listed_as_an_assumption() -> None:
    (assumed,) = (
        each for each in check("ps1", f"# failsim: writes {KEY}\ntool").verdict.assumptions if "tool" in each.text
    )
    assert "declares that it changes only" in assumed.why
