"""The command catalog: its file, its classes, and the hints that depend on them."""

import re
from collections import Counter
from pathlib import Path

import pytest
from click.testing import CliRunner

from failsim.cli.explain import explain
from failsim.commands import catalog, side_effects
from failsim.commands.argument_rules import ALWAYS
from failsim.commands.catalog import CHANGES, HARMLESS, MEANINGS, RUNS_CODE, load_catalog
from failsim.commands.reasons import DECLARE_KEY, MARK_HARMLESS, REWRITE_EDIT, SHOW_CODE, choose_last_remedy
from failsim.commands.side_effects import can_change_state, suggest_harmless_remedy
from failsim.scripts.powershell.library.table import CMDLETS
from tests.maintenance.catalog import count_reading, list_missing
from tests.support.harmless_commands import harmless
from tests.support.sql_hints import EDIT, remedies, run


def test_each_cmdlet_has_one_valid_entry():
    lines = Path(catalog.__file__).with_name("catalog.txt").read_text("utf-8").splitlines()
    rows = [line for line in lines if line and line[0] not in "#["]
    shape = rf"(?:{'|'.join(MEANINGS)})(?: \w+-\w+)+|(?!harmless)\S+ \w+-\w+(?: -\w+)+"
    assert [row for row in rows if not re.fullmatch(shape, row)] == []
    names = Counter(word.lower() for row in rows for word in row.split()[1:] if word[0] != "-")
    assert max(names.values()) == 1
    assert names.keys() == load_catalog().keys()


def test_95_percent_of_the_reading_cmdlets_are_harmless():
    harmless_count, total = count_reading()
    assert total > 1500
    assert harmless_count >= 0.95 * total


def test_the_catalog_agrees_with_the_interpreter():
    for name, rule in side_effects.CMDLETS.items():
        assert (load_catalog()[name.lower()].effect == HARMLESS) == (rule is ALWAYS), name
    changing = [name for name in CMDLETS if can_change_state(name) and side_effects.find_rule(name) is None]
    assert [name for name in changing if load_catalog()[name].effect not in (CHANGES, RUNS_CODE)] == []


def test_simulated_commands_do_not_load_the_catalog():
    load_catalog.cache_clear()
    assert list(map(can_change_state, ["Write-Host", "Stop-ClusterGroup", "reg"])) == [False, True, True]
    assert load_catalog.cache_info().currsize == 0


@pytest.mark.parametrize(
    "line",
    [
        "Get-SmbMultichannelConnection",
        "dbatools\\\\get-dbadbmemoryusage -SqlInstance ?",
        "Add-DnsServerResourceRecordCName -Name ?",
        "Import-DbaSpConfigure -Source A -Destination ?",
        "Test-DbaNetworkLatency SQL1 -Count 3",
        "Start-BitsTransfer https://example.com/a.msi a.msi",
    ],
)
def test_harmless_calls(line):
    assert harmless(line)


@pytest.mark.parametrize(
    "line",
    [
        "Format-Volume -DriveLetter S",
        "Show-VirtualDisk Data",
        "Trace-Command -Name X -Expression ?",
        "Get-WindowsUpdateLog -ForceFlush",
        "Import-DbaSpConfigure -SqlInstance A -Pa options.sql",
        "Test-DbaNetworkLatency -SqlInstance A -SqlCredential ? SHUTDOWN",
        "Export-DbaCsv -Query:SHUTDOWN",
        "Install-DbaWhoIsActive -LocalFile other.sql",
        "Register-ScheduledTask -TaskName X",
        "Set-Alias Get-Disk Stop-Service",
        "Restart-NetAdapter Public",
        "Set-Date 12:00",
    ],
)
def test_a_verb_does_not_make_a_call_harmless(line):
    assert not harmless(line)


def test_no_hint_declares_a_change_or_other_code_harmless():
    for entry in load_catalog().values():
        if entry.effect in (CHANGES, RUNS_CODE):
            assert choose_last_remedy(entry.name, suggest_harmless_remedy(entry.name)) in (
                DECLARE_KEY,
                REWRITE_EDIT,
                SHOW_CODE,
            )


@pytest.mark.parametrize(
    "text",
    [
        "Remove-Item $path -Recurse",
        "$keys | ri",
        "New-Item Vendor:\\App",
        "del HKLM:\\SOFTWARE\\App",
        "certutil -v /delreg CA\\X",
        "C:\\Windows\\regedit.exe /s %FILE%",
        "sc.exe \\\\NODE2 config App start= auto",
        "sc sdset App D:",
        "(Get-ClusterGroupSet Apps).StartupDelay = 3",
        "$protocol.Disable()",
        "(Get-Service App).Stop()",
        "net stop %SERVICE% /y",
        "cluster res App /priv A=1",
        "ALTER AVAILABILITY GROUP Pay FAILOVER",
    ],
)
def test_known_writers_get_no_harmless_hint(text):
    assert choose_last_remedy(text) == REWRITE_EDIT


@pytest.mark.parametrize(
    "text", ["Send-Note cluster", "Remove-Item C:\\Temp\\$name", "reg add HKCU\\App", "Set-Date 1"]
)
def test_other_commands_keep_the_harmless_hint(text):
    assert choose_last_remedy(text) == MARK_HARMLESS


@pytest.mark.parametrize(
    ("file", "text", "remedy"),
    [
        ("a.ps1", "Set-NetAdapter -Name Public", REWRITE_EDIT),
        ("a.ps1", "Set-ClusterLog -Size 100", REWRITE_EDIT),  # not a typo of a simulated cmdlet
        ("a.ps1", "Get-Disk | Select-DbaObject { Stop-ClusterGroup App }", REWRITE_EDIT),
        ("a.ps1", "Start-ScheduledTask Apply", SHOW_CODE),
        ("a.ps1", "Remove-Item (Get-Process).Name", REWRITE_EDIT),
        ("a.cmd", "regini app.ini", REWRITE_EDIT),
        ("a.cmd", 'powershell -Command "Restart-NetAdapter Public"', REWRITE_EDIT),
    ],
)
def test_scripts_get_these_hints(file, text, remedy):
    assert remedies(file, text) == [remedy]


def test_an_active_directory_filter_is_not_a_command():
    assert run("a.ps1", f"Get-ADUser -Filter {{ Name -like 'svc*' }}\n{EDIT}").passed


def test_explain_looks_up_a_cmdlet():
    def shown(name):
        return " ".join(CliRunner().invoke(explain, [name]).output.split())

    assert shown("get-disk").startswith("Get-Disk: harmless. It does not change")
    assert shown("Import-DbaSpConfigure").startswith("Import-DbaSpConfigure: runs-code. With -Path, it runs")


def test_the_maintenance_script_finds_new_cmdlets(tmp_path):
    for name, text in {"Get-Disk": "## SYNTAX", "Get-Novelty": "## SYNTAX", "release-notes": "# Notes"}.items():
        (tmp_path / f"{name}.md").write_text(text)
    assert list_missing(tmp_path) == ["Get-Novelty"]
