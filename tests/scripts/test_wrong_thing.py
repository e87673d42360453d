"""A pass is about the script's own files and commands, not about a look-alike or a comment."""

import pytest

import failsim
from failsim.history.account import ON_EACH_NODE
from failsim.scripts.runbook.infer import infer_guess
from failsim.scripts.runbook.loading.infer import relative_key
from tests.support.repository_runs import check
from tests.support.runs import run_once
from tests.support.short_scripts_with_unknowns import CLUSTER, KEY

EDIT = f"Set-ItemProperty HKLM:\\{KEY} Port 2"
SAFE = f'REGEDIT4\n\n[HKEY_LOCAL_MACHINE\\{KEY}]\n"Name"="b"\n'
UNPROTECTED = SAFE.replace(KEY, "SOFTWARE\\Other\\Thing")


@pytest.mark.parametrize(
    ("name", "path", "passed"),
    [
        ("a.cmd", r"D:\change\mailer\x.reg", False),
        ("a.ps1", r"\\files\change\Mailer\x.reg", False),
        ("a.txt", r"D:\change\mailer\x.reg", False),
        ("a.txt", r"mailer\x.reg", False),
        ("a.cmd", r"D:\mailer\change\x.reg", True),
    ],
)
def test_the_file_that_matches_most_of_the_path_is_read(tmp_path, name, path, passed):
    files = {"jobs/x.reg": SAFE, "jobs/mailer/x.reg": UNPROTECTED}
    assert check(tmp_path, f"reg import {path}", files, name).passed is passed


@pytest.mark.parametrize(("folder", "passed"), [("old", None), ("NEW", True), ("saved", True)])
@pytest.mark.parametrize("name", ["a.cmd", "a.txt"])
def test_one_file_does_not_stand_for_two(tmp_path, name, folder, passed):
    text = f"reg export HKLM\\{KEY} D:\\saved\\x.reg /y\nreg import D:\\new\\x.reg\nreg import D:\\{folder}\\x.reg"
    assert check(tmp_path, text, {"jobs/x.reg": SAFE}, name).passed is passed


@pytest.mark.parametrize(("first", "passed"), [("D:\\new\\", True), ("D:\\old\\", None), (".\\", None)])
@pytest.mark.parametrize(
    ("name", "command", "file"),
    [
        ("a.cmd", "reg import {}", "x.reg"),
        ("a.txt", "On NODE1: reg import {}", "x.reg"),
        ("a.cmd", "call {}", "x.cmd"),
        ("a.ps1", "& {}", "x.ps1"),
        ("a.ps1", f"Set-ItemProperty HKLM:\\{KEY} Name (Get-Content {{}})", "x.txt"),
    ],
)
def test_no_kind_of_file_stands_for_two(tmp_path, name, command, file, first, passed):
    content = SAFE if file == "x.reg" else f"reg add HKLM\\{KEY} /v Name /d b /f"
    text = "\n".join(command.format(folder + file) for folder in (first, "D:\\new\\"))
    assert check(tmp_path, text, {f"jobs/{file}": content}, name).passed is passed


@pytest.mark.parametrize(
    ("name", "command", "passed"),
    [
        ("a.cmd", r"curl -o D:\x.reg https://build/latest", None),
        ("a.cmd", r"certutil -decode new.b64 D:\x.reg", None),
        ("a.cmd", r"copy /y \\files\change\latest.reg D:\x.reg", None),
        ("a.ps1", r"Invoke-WebRequest https://build/latest -OutFile D:\x.reg", None),
        ("a.ps1", r"Copy-Item \\files\change\latest.reg D:\x.reg", None),
        ("a.cmd", r"certutil -hashfile D:\x.reg SHA256", True),
        ("a.cmd", r"curl -T D:\x.reg https://build/archive", True),
    ],
)
def test_an_overwritten_file_is_unknown(tmp_path, name, command, passed):
    assert check(tmp_path, f"{command}\nreg import D:\\x.reg", {"jobs/x.reg": SAFE}, name).passed is passed


@pytest.mark.parametrize(
    ("line", "passed"),
    [
        (f"foreach ($n in Get-Content D:\\nodes.txt) {{ Invoke-Command -ComputerName $n {{ {EDIT} }} }}", None),
        ("reg add (Get-Content D:\\key.txt) /v Port /d 1 /f", None),
        ('Start-Process reg.exe -ArgumentList "import $(Read-Host)" -Wait', None),
        ("Start-Process 'net' -ArgumentList @('stop', (Read-Host)) -Wait", None),
        ('Start-Process reg.exe -ArgumentList "query $(Read-Host)" -Wait', True),
        ("Stop-ClusterResource (Get-Content D:\\name.txt)", None),
        (f"notify.exe 'changed HKLM\\{KEY}'", True),
        ("[Vendor.Log]::Level = 3", True),
    ],
)
def test_a_harmless_comment_does_not_hide_a_change(tmp_path, line, passed):
    assert check(tmp_path, f"{EDIT}\n# failsim: harmless\n{line}", {}).passed is passed


@pytest.mark.parametrize(
    ("line", "passed"),
    [
        ("[Vendor.Settings]::Timeout = 30", None),
        ("[Vendor.Console]::Count++", None),
        ("$type = [Vendor.Settings]; $type::Timeout = 30", None),
        ("[Vendor.Settings]::Current.Timeout = 30", None),
        ("if (Test-Path D:\\flag) { [Vendor.Settings]::Timeout = 30 }", None),
        ("[System.Net.ServicePointManager]::SecurityProtocol = 'Tls12'", True),
        ("[Console]::OutputEncoding = [Text.Encoding]::UTF8", True),
        ("[Net.WebRequest]::DefaultWebProxy = $null", True),
    ],
)
def test_only_a_static_property_of_the_process_is_harmless(tmp_path, line, passed):
    assert check(tmp_path, f"{EDIT}\n{line}", {}).passed is passed


@pytest.mark.parametrize(
    ("name", "line", "is_noted"),
    [
        ("a.cmd", "auditpol /set /subcategory:Logon /success:enable", True),
        ("a.ps1", "auditpol.exe /set /subcategory:Logon /success:enable", True),
        ("a.cmd", "netsh advfirewall firewall add rule name=App dir=in action=allow", True),
        ("a.cmd", "net localgroup Administrators svc /add", True),
        ("a.ps1", "New-NetFirewallRule -DisplayName App -LocalPort 80", True),
        ("a.cmd", "auditpol /get /category:*", False),
        ("a.ps1", "Get-NetFirewallRule", False),
    ],
)
def test_a_setting_of_one_node_gets_a_note(tmp_path, name, line, is_noted):
    (tmp_path / name).write_text(line)
    result = run_once(failsim.runbook(tmp_path / name, CLUSTER))
    assert result.passed
    assert (ON_EACH_NODE in str(result.to_json())) is is_noted


def test_a_guessed_ca_has_its_checkpoint():
    [resource] = infer_guess("certutil -setreg CA\\CRLPeriodUnits 2\nStop-ClusterResource PKI", "a.ps1").resources
    assert resource.service == "CertSvc"
    assert list(map(relative_key, resource.checkpoints)) == [r"SYSTEM\CurrentControlSet\Services\CertSvc"]


@pytest.mark.parametrize("test", [r"@@SERVERNAME <> N'SQLPAY\PAY'", "SERVERPROPERTY('InstanceName') != 'PAY'"])
def test_the_guess_uses_the_server_that_a_script_checks_for(test):
    assert [each.name for each in infer_guess(f"IF {test} RETURN;", "a.sql").instances] == ["PAY"]


def test_a_key_after_the_checkpoint_switch_gets_the_right_parameter(tmp_path):
    result = check(tmp_path, f"Remove-ClusterCheckpoint -ResourceName Spooler -RegistryCheckpoint '{KEY}'", {})
    assert "-CheckpointName KEY" in str(result.to_json())


def test_a_sql_server_update_is_not_sent_to_the_owner(tmp_path):
    line = r"psexec \\NODE2 update.exe /qs"
    assert "does not own" in str(check(tmp_path, line, {}, "a.cmd").to_json())
    assert "does not own" not in str(check(tmp_path, f"{line} /Action=Patch", {}, "a.cmd").to_json())


@pytest.mark.parametrize(
    ("call", "passed"),
    [
        ("(Get-Service (Read-Host)).Stop()", None),
        ("$one = Get-Service (Read-Host); $one.Stop()", None),
        ("Get-Service (Read-Host) | ForEach-Object { $_.Start() }", None),
        ("$one = Get-Service (Read-Host)\n$tool = Read-Host\n$tool.Stop()", True),
    ],
)
def test_a_comment_does_not_hide_a_method_that_controls_a_service(tmp_path, call, passed):
    assert check(tmp_path, f"{EDIT}\n{call} # failsim: harmless", {}, "a.ps1").passed is passed


REG_EDIT = f"reg add HKLM\\{KEY} /v Port /d 2 /f"


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("a.txt", f"Enter-PSSession NODE2; {REG_EDIT}"),
        ("a.txt", f"Enter-PSSession -ComputerName NODE2 -Credential me ; {REG_EDIT}"),
        ("a.txt", f"Enter-PSSession NODE2 & {REG_EDIT}"),
        ("a.txt", f"$x = 1\nEnter-PSSession 'NODE2'; {REG_EDIT}"),
        ("a.txt", f"PS C:\\> Enter-PSSession NODE2; {REG_EDIT}"),
        ("a.txt", f"PS C:\\> $x = 1\nPS C:\\> Enter-PSSession NODE2; {REG_EDIT}"),
        ("a.md", f"# Change\n\nOn NODE1, run the following:\n\n```\nEnter-PSSession NODE1; {REG_EDIT}\n```"),
        ("a.ps1", f"Enter-PSSession NODE2; {REG_EDIT}"),
    ],
)
def test_a_session_that_shares_its_line_with_a_command_is_inconclusive(tmp_path, name, text):
    result = check(tmp_path, text, {}, name)
    assert result.passed is None
    assert "is for interactive use" in str(result.to_json())


@pytest.mark.parametrize(
    "end",
    [
        ";",
        "; # passive",
        " # passive; for now",
        "; Import-Module FailoverClusters; cls",
        " -Credential (Get-Credential -Message 'a; b')",
    ],
)
def test_a_line_without_a_second_change_still_opens_the_session(tmp_path, end):
    assert check(tmp_path, f"Enter-PSSession NODE2{end}\n{REG_EDIT}", {}, "a.txt").passed is False


@pytest.mark.parametrize(
    ("name", "line"),
    [
        ("a.cmd", "net user svc S3cret /add"),
        ("a.cmd", "certutil -p S3cret -importpfx a.pfx"),
        ("a.ps1", "New-LocalUser svc -Password (ConvertTo-SecureString S3cret -AsPlainText -Force)"),
    ],
)
def test_the_note_for_a_setting_of_one_node_shows_no_password(tmp_path, name, line):
    shown = str(check(tmp_path, line, {}, name).to_json())
    assert ON_EACH_NODE in shown
    assert "S3cret" not in shown


@pytest.mark.parametrize(
    "text",
    [
        f"$x = 1\nEnter-PSSession NODE1\nGet-Date\nEnter-PSSession NODE2\n{REG_EDIT}",
        f"PS C:\\> $x = 1\n[NODE1]: PS C:\\> Get-Date\nPS C:\\> Enter-PSSession NODE2\n{REG_EDIT}",
    ],
)
def test_a_second_session_replaces_the_first(tmp_path, text):
    assert check(tmp_path, text, {}, "a.txt").passed is False


@pytest.mark.parametrize(
    "condition",
    [
        "'a  b c'.Split(' ', 3, [StringSplitOptions]::RemoveEmptyEntries)[1] -eq 'b'",
        "([Collections.ArrayList]@('a', 'b')).LastIndexOf('b') -eq 1",
        "'abcdefghijklm'.Remove('1', '1') -eq 'acdefghijklm'",
        "$($l = [Collections.ArrayList]@('a'); $l.RemoveAt(-1); $l.Contains('a'))",
    ],
)
def test_a_method_does_not_hide_the_branch_that_powershell_takes(tmp_path, condition):
    script = f"if ({condition}) {{ Invoke-Command NODE2 {{ {EDIT} }} }}\n{EDIT.replace('Port', 'Other')}"
    assert check(tmp_path, script, {}, "a.ps1").passed is not True


@pytest.mark.parametrize(("value", "passed"), [("04", False), ("0X4", False), ("5", True), ("1 -shl 2", None)])
def test_an_enum_member_has_its_stated_value(tmp_path, value, passed):
    branch = f"if ([int][Mode]::Fast -eq 4) {{ Stop-ClusterGroup Print }}\n{EDIT}\nStart-ClusterGroup Print"
    assert check(tmp_path, f"enum Mode {{ Slow; Fast = {value} }}\n{branch}", {}, "a.ps1").passed is passed
