"""Writes with unknown data or names, and keys whose contents the cluster file does not list."""

from __future__ import annotations

import json

import pytest

from failsim import Run, Scenario, check_procedure, loads, runbook
from failsim.scenario.cases import with_case
from failsim.scripts.report.changes import describe_changes
from tests.scripts.sampling import with_safe_twins
from tests.support.runs import run_once

_CLUSTER = r"""
cluster:
  profile: wsfc
  nodes: [NODE1, NODE2]
  groups:
    G:
      resources:
        App: {checkpoints: ['SOFTWARE\Contoso\App']}
registry:
  all:
    HKLM\SOFTWARE\Contoso\App: """
OPEN, LISTED = loads(_CLUSTER + "{}"), loads(_CLUSTER + "{Port: 80}")
SQL = loads("cluster: {nodes: [NODE1, NODE2], profile: wsfc, sql_server: {version: 2019, network_name: SQL1}}")
KEY = r"SOFTWARE\Contoso\App"
ENGINE = r"HKLM:\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.MSSQLSERVER\MSSQLServer"
UNKNOWN = "$x = (Invoke-RestMethod https://example.test).Name\n"
STOP, START = "Stop-ClusterResource App\n", "\nStart-ClusterResource App"
WRITE_REG_FILE = r"Set-Content C:\Temp\a.reg 'Windows Registry Editor Version 5.00', '', "


def expand(text: str) -> str:
    return (
        text.replace("APP", f"HKLM:\\{KEY}").replace(" KEY ", f" HKLM\\{KEY} ").replace("HKLM_", "HKEY_LOCAL_MACHINE\\")
    )


def checked(text: str, cluster: Scenario = OPEN) -> Run:
    return run_once(runbook("a.ps1", cluster, text=expand(text)))


def result(text: str, cluster: Scenario = OPEN) -> bool | None:
    return check_procedure("a.ps1", cluster, text=expand(text)).passed


def changes(text: str, cluster: Scenario = OPEN) -> list[str]:
    return [each.text for each in describe_changes(checked(text, cluster))]


WITH_UNKNOWN_PARTS = [
    "Set-ItemProperty APP Port $x",
    "New-ItemProperty APP Hosts -Value 'a', $x -PropertyType MultiString",
    'Set-ItemProperty APP "Port_$x" 1',
    r'Set-ItemProperty "APP\$x" Port 1',
    "New-Item (Join-Path APP $x)",
    "Remove-ItemProperty APP $x",
    r'Remove-Item "APP\$x" -Recurse',
    rf'[Microsoft.Win32.Registry]::SetValue("HKLM_{KEY}\$x", $x, $x)',
    f"[Microsoft.Win32.Registry]::LocalMachine.OpenSubKey('{KEY}', $true).CreateSubKey($x).SetValue('A', $x)",
]
WITH_UNLISTED_ENTRIES = [
    r"Set-ItemProperty APP\Limits Quota 1",
    r"if (Test-Path APP\Limits) { Set-ItemProperty APP\Limits Quota 1 }",
    "if ((Get-ItemProperty APP).PSObject.Properties.Name -contains 'Old') { Remove-ItemProperty APP Old }",
    "Get-ChildItem APP | ForEach-Object { Set-ItemProperty $_.PSPath Enabled 1 }",
    "Remove-ItemProperty APP Old -ErrorAction SilentlyContinue",
    "Remove-ItemProperty APP Old*",
    r"Remove-Item APP\Cache -Recurse",
    r"Remove-Item APP\Cache\* -Recurse",
    r"Remove-Item APP\Cache -Recurse; New-Item APP\Cache",
    "Rename-ItemProperty APP Old New",
    r"Copy-Item APP\A APP\B",
    "reg delete KEY /va /f",
    r"Get-ItemProperty APP\Limits | Set-ItemProperty -Name Quota -Value 1",
    r"Set-ItemProperty APP Port 1 -Type (Get-Item APP\Limits).GetValueKind('Port')",
    rf"$k = [Microsoft.Win32.Registry]::LocalMachine.OpenSubKey('{KEY}\A', $true); $k.SetValue('A', 1); $k.Close()",
    rf"{WRITE_REG_FILE}'[-HKLM_{KEY}\Cache]'; reg import C:\Temp\a.reg",
    rf"""{WRITE_REG_FILE}'[HKLM_{KEY}]', '"Old"=-'; reg import C:\Temp\a.reg""",
    f"[Microsoft.Win32.Registry]::LocalMachine.OpenSubKey('{KEY}', $true).DeleteValue('Old', $false)",
]


EDITS = [*((each, LISTED) for each in WITH_UNKNOWN_PARTS), *((each, OPEN) for each in WITH_UNLISTED_ENTRIES)]


@pytest.mark.parametrize(
    ("edit", "cluster", "is_safe"),
    with_safe_twins(EDITS),
)
def test_a_write_is_judged_by_where_and_when_it_happens(edit: str, cluster: Scenario, is_safe: bool) -> None:
    assert result(UNKNOWN + (edit if is_safe else STOP + edit + START), cluster) is is_safe


@pytest.mark.parametrize("edit", WITH_UNKNOWN_PARTS)
def test_no_placeholder_is_shown_or_suggested(edit: str) -> None:
    verdict = checked(UNKNOWN + STOP + edit + START, LISTED)
    shown = [each.text for each in describe_changes(verdict)]
    shown += [line for write in verdict.writes for line in (write.command, *write.why, *write.advice)]
    assert verdict.writes
    assert "<unknown" not in json.dumps(shown)
    assert not any("$x" in line for write in verdict.writes for line in write.advice)


def test_only_known_data_is_stated_as_a_fact() -> None:
    edits = f"{UNKNOWN}{STOP}Set-ItemProperty APP Port $x; Set-ItemProperty APP User $env:USERNAME{START}"
    assert changes(edits, LISTED) == ["Port = $x reverts to 80", "User = (set at run time) is deleted"]
    assert changes(edits, OPEN) == ["Port = $x is reverted", "User = (set at run time) is reverted"]
    port = rf"Set-ItemProperty '{ENGINE}\SuperSocketNetLib\Tcp\IPAll' TcpPort 1500"
    (text,) = changes(f"Invoke-Command NODE2 {{ {port} }}", SQL)
    assert text.endswith("to its previous value")


def test_unknown_data_keeps_the_type_and_can_be_read_back() -> None:
    verdict = checked(f"{UNKNOWN}Set-ItemProperty APP Port $x\nif ((gp APP).Port -ne $x) {{ Clear-Item APP }}", LISTED)
    assert [(str(write.fate), write.doubt) for write in verdict.writes] == [("kept", None)]
    assert verdict.to_json()["registry"]["NODE1"][f"HKLM\\{KEY}"] == {"Port": {"unknown": "$x"}}


@pytest.mark.parametrize(("data", "passed"), [("$using:x", True), ("(Get-Random)", False)])
def test_one_stored_value_is_the_same_edit_on_every_node(data: str, passed: bool) -> None:
    edit = r"Set-ItemProperty HKLM:\SYSTEM\CurrentControlSet\Services\App Threads"
    assert result(f"{UNKNOWN}{edit} $x\nInvoke-Command NODE2 {{ {edit} {data} }}") is passed


@pytest.mark.parametrize("path", [r"HKLM:\SOFTWARE\Contoso\$x", "APP$x", r"HKLM:\$x", "$x"])
def test_an_unknown_key_that_may_or_may_not_be_checkpointed_is_unresolved(path: str) -> None:
    assert [each.location.line for each in checked(f'{UNKNOWN}Set-ItemProperty "{path}" A 1').unresolved] == [2]


def test_a_key_with_listed_values_stays_known() -> None:
    assert [str(write.fate) for write in checked(r"Set-ItemProperty APP\Limits Quota 1", LISTED).writes] == ["rejected"]
    assert result("Remove-ItemProperty APP Old -ErrorAction Ignore; Set-ItemProperty APP Port 1", LISTED) is True


def test_a_misspelled_subkey_is_not_assumed_to_exist() -> None:
    verdict = checked(rf"Set-ItemProperty '{ENGINE}\SuperSocketNetLb' ForceEncryption 1", SQL)
    assert [str(write.fate) for write in verdict.writes] == ["rejected"]


@pytest.mark.sampled(one_in=2)
@pytest.mark.parametrize(
    ("edit", "test"),
    [
        (r"Remove-Item APP\Cache -Recurse", r"Test-Path APP\Cache\Sub"),
        (r"Remove-Item APP\Cache -Recurse; New-Item APP\Cache", r"Get-ChildItem APP\Cache"),
        ("Remove-ItemProperty APP Old", "Get-ItemProperty APP Old -ErrorAction Ignore"),
        (r"New-Item APP\Cache", r"-not (Test-Path APP\Cache)"),
        (r"Set-ItemProperty APP A 1; if (Test-Path APP\Cache) { return }", r"Test-Path APP\Cache"),
    ],
)
def test_a_script_sees_the_effect_of_its_own_changes(edit: str, test: str) -> None:
    cleanup = r"Remove-Item APP\Cache -Recurse -ErrorAction Ignore"
    script = f"{edit}\nif ({test}) {{ {STOP}Set-ItemProperty APP B 1{START} }}\n{cleanup}"
    # If the script continued after a failed edit, it would reach the offline write.
    assert result(f"$ErrorActionPreference = 'Stop'\n{script}") is True


def test_a_later_deletion_does_not_settle_whether_a_key_exists() -> None:
    lost = f"{STOP}Set-ItemProperty APP B 1{START}"
    assert result(rf"if (Test-Path APP\Cache) {{ Remove-Item APP\Cache -Recurse }} else {{ {lost} }}") is False


@pytest.mark.parametrize(
    "read",
    [
        "try { Get-ItemPropertyValue APP Old } catch",
        "Get-ItemProperty APP Old -ErrorAction Ignore | Out-Null; if (-not $?)",
        r"if (-not (Get-ItemProperty APP\Sub 2>$null))",
        r"if ($null -eq (Get-Item APP\Sub))",
        rf"if (-not [Microsoft.Win32.Registry]::LocalMachine.OpenSubKey('{KEY}\Sub'))",
    ],
)
def test_a_handler_for_a_missing_entry_is_checked(read: str) -> None:
    assert result(f"{read} {{ Stop-ClusterResource App }}\nSet-ItemProperty APP A 1{START}") is None


def test_new_item_with_force_deletes_unlisted_contents() -> None:
    assert result("New-Item APP -Force") is False
    assert any(each.startswith("deleted") for each in changes(r"New-Item APP\Sub -Force"))
    assert changes(r"if (-not (Test-Path APP\Sub)) { New-Item APP\Sub -Force }") == [f"new key HKLM\\{KEY}\\Sub"]
    fix = check_procedure("a.ps1", OPEN, text=expand(rf"{STOP}New-Item APP\Sub -Force{START}"), fix=True).fix
    assert fix is not None
    assert "if (-not (Test-Path" in fix.text


def test_a_backup_may_contain_the_earlier_data_of_a_new_value() -> None:
    edit = "reg export KEY C:\\Temp\\a.reg /y\nSet-ItemProperty APP A 1\n"
    assert result(edit + STOP + r"reg import C:\Temp\a.reg" + START) is False


def test_an_invalid_entry_in_a_case_is_rejected() -> None:
    with pytest.raises(ValueError, match="two backslashes"):
        with_case(runbook("a.ps1", OPEN, text="Get-Date"), {r"exists/HKLM\SOFTWARE": "true"})
