"""Scripts match results recorded in PowerShell. Running scripts can be copied and compared; garbled ones terminate."""

import json
import random
from collections import defaultdict
from pathlib import Path

import pytest

import failsim
from failsim.scenario.script_protocol import ScriptEnd
from failsim.scripts.powershell.vm import interpreter
from failsim.syntax.errors import ParseError
from tests import sizes
from tests.scripts.alone import KEY, START, Alone, tree_of
from tests.support.clusters import PRINT
from tests.support.runs import run_once

RECORDED = defaultdict(list)
for line in Path(__file__).with_name("powershell.jsonl").read_text("utf-8").splitlines():
    case = json.loads(line)
    RECORDED[case["id"].rpartition("-")[0]].append(case)
SCRIPTS = [case["text"] for name in ("value-program", "value-script") for case in RECORDED[name]]


@pytest.mark.slow
@pytest.mark.parametrize("kind", [kind for kind in RECORDED if kind.startswith("value")])
def test_values_match_powershell(kind):
    for case in RECORDED[kind]:
        ran = Alone(case["text"])
        assert (ran.written(), ran.said) == (case["output"], case.get("said", [])), case["text"]


@pytest.mark.slow
@pytest.mark.parametrize("kind", [kind for kind in RECORDED if kind.startswith("write")])
def test_registry_state_matches_powershell(kind):
    for case in RECORDED[kind]:
        left = tree_of(case["left"]).at(KEY) if case["left"] else None
        # The recordings are of PowerShell 7, which passes an empty argument to a program. 5.1 would drop it.
        version = "#requires -Version 7.3\n" if "reg add" in case["text"] else ""
        assert Alone(version + case["text"], case["start"]).root.at(KEY) == left, case["text"]


@pytest.mark.slow
def test_copied_script_continues_like_the_original():
    for text in random.Random(1).sample(SCRIPTS, 60):
        ran, again = Alone(text), Alone(text, START, copies=True)
        assert again.written() == ran.written(), text
        assert again.root == ran.root, text


def test_script_states_are_equal_if_they_continue_identically():
    def key(port, less):
        text = f"$x = Get-ItemPropertyValue HKLM:\\{KEY} Port; $x = $x - {less}; Start-Sleep 1; $x"
        return Alone(text, {"": {"Port": ["DWord", port]}}, only=2).shell.key()

    assert key(5, "$x") == key(7, "$x")
    assert key(5, "1") != key(7, "1")


PIECES = [
    "$",
    "(",
    ")",
    "{",
    "}",
    "[",
    "]",
    "'",
    '"',
    "`",
    "|",
    ";",
    ",",
    "@(",
    "@{",
    "$(",
    "::",
    ".",
    "-",
    "-eq",
    "++",
    "..",
    "0",
    "-1",
    "1e99",
    "return",
    "break",
    "throw",
    "[int]",
    "-f",
    "%",
    "&",
    "<#",
    "#>",
    "@'",
]


def problem_of(text):
    """A script's error; None if it ran to its end."""
    try:
        assert isinstance(Alone(text).end, ScriptEnd)
    except ParseError as problem:
        return problem
    return None


def test_garbled_script_terminates_or_is_rejected_with_a_location():
    rng = random.Random(2)
    for _ in range(sizes.GARBLED_TEXTS // 4):
        text = rng.choice(SCRIPTS)
        for _ in range(rng.randint(1, 4)):
            at = rng.randrange(len(text) + 1)
            text = text[:at] + rng.choice(PIECES) + text[at + rng.choice((0, 0, 1, 9)) :]
        wrong = problem_of(text)
        assert wrong is None or (0 <= wrong.offset <= len(text) and "\n" not in wrong.problem)


@pytest.mark.parametrize(
    "text",
    [
        "while ($true) { }",
        "function f { f }; f",
        "$a = 1,2; while (1) { $a += $a }",
        "$t = 'ab'; while (1) { $t += $t }",
    ],
)
def test_infinite_loop_is_a_one_line_error(text, monkeypatch):
    monkeypatch.setattr(interpreter, "MOST_STEPS", 20_000)
    end = Alone(text).end
    assert "\n" not in end.why
    assert end.why or text.startswith("function")


DECIDES = r"""
$r = Get-ClusterResource | Where-Object { $_.State -eq 'Online' }
if ($r.OwnerNode -eq 'NODE1') { $r | Stop-ClusterResource | Out-Null }
Set-ItemProperty HKLM:\SOFTWARE\Contoso\S Port 8080
Start-ClusterResource Spooler
"""


def test_script_behavior_depends_on_the_cluster():
    cluster = PRINT.load()
    run = run_once(failsim.runbook("change.ps1", cluster, text=DECIDES))
    assert run.writes["line 4"].fate == "lost"
    kept = run_once(failsim.runbook("change.ps1", cluster, text=DECIDES.replace("-eq 'NODE1'", "-eq 'NODE2'")))
    assert kept.writes["line 4"].fate == "kept"


def test_script_runs_as_a_scenario_step():
    written = failsim.runbook("change.ps1", PRINT.load(), text=DECIDES).text
    assert run_once(failsim.loads(written)).writes["line 4"].fate == "lost"


EDIT = "Set-ItemProperty HKLM:\\SOFTWARE\\Contoso\\S Port 8080"


@pytest.mark.parametrize(
    "where",
    [
        "Invoke-Command -ComputerName NODE2",
        "Invoke-Command NODE2",
        "$s = New-PSSession -ComputerName NODE2; Invoke-Command -Session $s",
        "$s = New-PSSession NODE2; Invoke-Command $s",
        "Invoke-Command -ArgumentList 1 -ComputerName NODE2",
    ],
)
@pytest.mark.parametrize("named", ["", "-ScriptBlock "])
def test_script_block_is_recognized_in_any_argument_position(where, named):
    cluster = PRINT.load()
    run = run_once(failsim.runbook("change.ps1", cluster, text=f"{where} {named}{{ {EDIT} }}"))
    assert [write.fate for write in run.writes] == ["lost"]
    assert run.to_json()["registry"]["NODE1"]["HKLM\\SOFTWARE\\Contoso\\S"] == {"Port": 80}


@pytest.mark.parametrize(
    ("root", "fate"),
    [
        ("[Microsoft.Win32.Registry]::LocalMachine", "kept"),
        ("[Microsoft.Win32.RegistryKey]::OpenBaseKey('LocalMachine', 'Registry64')", "kept"),
        ("[Microsoft.Win32.RegistryKey]::OpenRemoteBaseKey('LocalMachine', 'NODE1')", "kept"),
        ("[Microsoft.Win32.RegistryKey]::OpenRemoteBaseKey('LocalMachine', 'node2.contoso.com')", "lost"),
    ],
)
@pytest.mark.parametrize(
    "opened", ["OpenSubKey('SOFTWARE\\Contoso\\S', $true)", "CreateSubKey('SOFTWARE\\Contoso\\S')"]
)
def test_dotnet_opens_local_and_remote_keys(root: str, fate: str, opened: str) -> None:
    text = f"$key = {root}.{opened}\n$key.SetValue('Port', 8080, 'DWord')"
    run = run_once(failsim.runbook("change.ps1", PRINT.load(), text=text))
    assert run.passed_over == ()
    assert run.writes["line 2"].fate == fate


def test_dotnet_reads_an_unexpanded_string_on_request() -> None:
    start = {"": {"Path": ["ExpandString", "%SystemRoot%\\x"]}}
    text = (
        "$key = [Microsoft.Win32.Registry]::LocalMachine.OpenSubKey('SOFTWARE\\Contoso\\T')\n"
        "$key.GetValue('Path'); $key.GetValue('Path', $null, 'DoNotExpandEnvironmentNames')\n"
        "$null -eq [Microsoft.Win32.Registry]::LocalMachine.OpenSubKey('SOFTWARE\\No')"
    )
    assert Alone(text, start).output == ["C:\\Windows\\x", "%SystemRoot%\\x", True]


def test_regex_returns_all_matches() -> None:
    text = "[regex]::Matches('([A]) and ([B c])', '\\[([^\\]]+)\\]') | ForEach-Object { $_.Groups[1].Value }"
    assert Alone(text).output == ["A", "B c"]


@pytest.mark.parametrize(
    "text",
    [
        "([wmiclass]'root\\default:StdRegProv').SetDWORDValue(2147483650, 'SOFTWARE\\Contoso\\S', 'Port', 1)",
        "(New-Object -ComObject WScript.Shell).RegWrite('HKLM\\SOFTWARE\\Contoso\\S\\Port', 1)",
        "(Get-WmiObject Win32_Service -Filter \"Name='Spooler'\").StopService()",
        "Get-WmiObject Win32_Service | ForEach-Object { $_.StopService() }",
        "Get-CimInstance Win32_Service | Invoke-CimMethod -MethodName StopService",
        "Invoke-CimMethod -ClassName Win32_Process -MethodName Create -Arguments @{ CommandLine = 'x' }",
        "Invoke-WmiMethod Win32_Process Create x",
        "New-Object Contoso.Installer",
        "[Contoso.Installer]::Run()",
        "Invoke-Command -ComputerName NODE2 -FilePath port.ps1",
        "Invoke-Command -VMName NODE2 { Set-ItemProperty HKLM:\\SOFTWARE\\Contoso\\S Port 1 }",
        "Set-ItemProperty HKLM\\SOFTWARE\\Contoso\\S Port 1",
        "New-Item HKEY_LOCAL_MACHINE\\SOFTWARE\\Contoso\\New",
        "Set-ItemProperty App:\\ Port 1",
        "cscript port.vbs",
        "Get-Content servers.txt | ForEach-Object { Invoke-Command $_ { Set-ItemProperty HKLM:\\SOFTWARE\\X Port 1 } }",
        "'reg add HKLM\\SOFTWARE\\Contoso\\S /v Port /d 1 /f' | cmd",
        "reg import \\\\share\\port.reg | Out-Null",
        "regedit /s C:\\port.reg",
    ],
)
def test_unanalyzed_code_that_may_change_state_is_reported(text):
    run = run_once(failsim.runbook("change.ps1", PRINT.load(), text=f"$x = 1\n{text}"))
    (passed,) = run.passed_over
    assert passed.line == 2
    assert passed.text.split()[0] in text
    assert not run.writes


@pytest.mark.parametrize(
    ("begin", "named"),
    [
        ("param([Parameter(Mandatory)][int]$Port)", "param($Port)"),
        ("$Port = Read-Host 'New port'", None),
        ("param([int]$Port = 8080)", None),
        ("$Port = 8080; $sure = Read-Host 'Continue? [Y/N]'; Read-Host 'Press Enter'", None),
        ("function Set-It { param([Parameter(Mandatory)]$Port) $Port }\n$Port = Set-It 8080", None),
    ],
)
def test_missing_user_input_is_reported(begin, named):
    text = f"{begin}\n{EDIT.replace('8080', '$Port')}"
    run = run_once(failsim.runbook("change.ps1", PRINT.load(), text=text))
    assert [(passed.line, passed.text) for passed in run.passed_over] == ([(1, named)] if named else [])


HEAD = (
    "$f = 'C:\\x.reg'; $head = \"Windows Registry Editor Version 5.00`n`n[HKEY_LOCAL_MACHINE\\SOFTWARE\\Contoso\\S]\""
)


@pytest.mark.parametrize(
    "written",
    [
        "$head, '\"Port\"=dword:7' | Out-File -FilePath $f -Encoding unicode",
        'Set-Content -Path $f -Value ($head + "`n" + \'"Port"=dword:7\')',
        "$head > $f; '\"Port\"=dword:7' >> $f",
        "$head | Set-Content $f; Add-Content $f '\"Port\"=dword:7'",
    ],
)
def test_script_imports_the_reg_file_that_it_wrote(written):
    text = f"{HEAD}\n{written}\nif (Test-Path $f) {{ reg import $f 2>&1 | Out-Null }}"
    run = run_once(failsim.runbook("change.ps1", PRINT.load(), text=text))
    assert [(write.label, write.fate) for write in run.writes] == [("line 3", "kept")]


def test_remote_writes_to_both_nodes_are_kept_without_anomalies():
    text = """foreach ($n in 'NODE1', 'NODE2') {
  $r = [Microsoft.Win32.RegistryKey]::OpenRemoteBaseKey('LocalMachine', $n)
  $r.OpenSubKey('SOFTWARE\\Contoso\\S', $true).SetValue('Port', 8080, 'DWord')
}"""
    run = run_once(failsim.runbook("change.ps1", PRINT.load(), text=text))
    assert [write.fate for write in run.writes] == ["kept", "kept"]
    assert run.anomalies == ()


@pytest.mark.parametrize("of", ["Elapsed.TotalMinutes -gt 5", "ElapsedMilliseconds -gt 300000"])
def test_stopwatch_wait_loop_ends_on_time(of):
    text = f"""$watch = [System.Diagnostics.Stopwatch]::StartNew()
while ((Get-ClusterResource Spooler).State -ne 'Offline') {{
  if ($watch.{of}) {{ Set-ItemProperty HKLM:\\SOFTWARE\\Contoso\\S Waited 1; break }}
  Start-Sleep 20
}}
$watch.Stop(); "$($watch.Elapsed)"
"""
    run = run_once(failsim.runbook("change.ps1", PRINT.load(), text=text))
    (write,) = run.writes
    assert (write.value, 300_000_000 < write.at < 330_000_000, run.passed_over) == ("Waited", True, ())


def test_invoke_expression_is_attributed_to_the_calling_line():
    text = """$name = 'Port'
iex "`$x = 81; Set-ItemProperty HKLM:\\SOFTWARE\\Contoso\\S $name `$x"
'Set-ItemProperty HKLM:\\SOFTWARE\\Contoso\\S Other $x' | Invoke-Expression
Invoke-Expression (Get-Content \\\\server\\x.txt -Raw)
Invoke-Expression 'if ('"""
    run = run_once(failsim.runbook("change.ps1", PRINT.load(), text=text))
    assert [(write.label, write.value, write.fate) for write in run.writes] == [
        ("line 2", "Port", "kept"),
        ("line 3", "Other", "kept"),
    ]
    assert [passed.line for passed in run.passed_over] == [4, 5]


@pytest.mark.parametrize(
    ("text", "lines"),
    [
        ("Get-ClusterResource Nix -ErrorAction Stop\nEDIT", [2]),
        ("function f { throw 'no' }\nEDIT\nf\nEDIT", [4]),
        ("while ($true) { $x = 1 }\nEDIT", [1, 2]),
        ("while ($true) { Get-ClusterNode }\nEDIT", [1, 2]),
        ("if (1) { exit 2 }\nEDIT", [2]),
        ("try { throw 'no' } catch { Write-Host $_ }\nEDIT", []),
        ("EDIT\nif (1) { exit }\nEDIT", []),
        ("EDIT\nthrow 'done'", [0]),
    ],
)
def test_unreached_commands_are_reported(text, lines, monkeypatch):
    if not sizes.IS_LONG:  # the real limit takes a second to reach
        monkeypatch.setattr("failsim.scripts.powershell.vm.interpreter.MOST_STEPS", 100_000)
        monkeypatch.setattr("failsim.scripts.powershell.vm.interpreter.MOST_ASKS", 200)
    text = text.replace("EDIT", "Set-ItemProperty HKLM:\\SOFTWARE\\Contoso\\S Port 7")
    run = run_once(failsim.runbook("change.ps1", PRINT.load(), text=text))
    assert [passed.line for passed in run.passed_over] == lines


def test_reg_export_can_be_edited_and_imported():
    text = """reg export HKLM\\SOFTWARE\\Contoso\\S C:\\s.reg /y
(Get-Content C:\\s.reg) -replace 'dword:00000050', 'dword:00000051' | Set-Content C:\\s.reg
reg import C:\\s.reg"""
    run = run_once(failsim.runbook("change.ps1", PRINT.load(), text=text))
    assert run.passed_over == ()
    (write,) = run.writes
    assert (write.why[0], write.fate) == (
        "At 0.01 s, an operator set HKLM\\SOFTWARE\\Contoso\\S\\Port to 81 on NODE1.",
        "kept",
    )


@pytest.mark.parametrize(
    "text",
    [
        "Stop-ClusterResource -InputObject (Get-ClusterResource Spooler)",
        "$group = Get-ClusterGroup Print\nStop-ClusterGroup -InputObject $group",
        "Get-ClusterResource -InputObject (Get-ClusterGroup Print) | Stop-ClusterResource",
    ],
)
def test_an_object_may_be_given_by_name(text):
    run = run_once(failsim.runbook("change.ps1", PRINT.load(), text=f"{text}\n{EDIT}"))
    assert [write.cause for write in run.writes] == ["offline-edit"]


def test_private_properties_are_set_by_a_table():
    text = "Get-ClusterResource Spooler | Set-ClusterParameter -Multiple @{ Address = '10.0.0.1'; ProbePort = 5 }"
    run = run_once(failsim.runbook("change.ps1", PRINT.load(), text=text))
    assert not run.passed_over
    assert [write.value for write in run.writes] == ["Address", "ProbePort"]


@pytest.mark.parametrize(
    ("text", "fates"),
    [
        ("Add-ClusterGroup New\nAdd-ClusterResource R New 'Generic Service'\nStop-ClusterGroup New", ["kept"] * 6),
        (
            "Add-ClusterGenericServiceRole M -ServiceName Mail -CheckpointKey SOFTWARE\\X\nStop-ClusterGroup M",
            ["kept"] * 7,
        ),
        ("Start-Process reg -ArgumentList 'add HKLM\\SOFTWARE\\Contoso\\S /v Port /t REG_DWORD /d 1 /f'", ["kept"]),
        ("Set-Service Spooler -StartupType Manual", ["unprotected"]),
        ("Get-ClusterResource Spooler | Set-ClusterParameter ProbePort -Delete", ["kept"]),
        (f"Stop-Service ClusSvc\n{EDIT}", ["stranded"]),
        (f"Stop-Cluster\nStart-Cluster\nStart-Sleep 60\n{EDIT}", ["kept"]),
        (f"Restart-Computer NODE2 -Wait\n{EDIT}", ["kept"]),
        ("if ((Get-Service W3SVC).Status -eq 'Stopped') { Start-Service W3SVC }\n" + EDIT, ["kept"]),
    ],
)
def test_common_commands_run(text, fates):
    run = run_once(failsim.runbook("change.ps1", PRINT.load(), text=text))
    assert not run.passed_over
    assert [write.fate for write in run.writes] == fates


@pytest.mark.parametrize(
    ("text", "line", "why"),
    [
        ("Stop-ClusterResource Spoler", 1, "did you mean 'Spooler'?"),
        (f"Restart-Computer\nWrite-Host x\n{EDIT}", 3, "shuts down its own node, NODE1"),
        (
            "Configuration Port {\n  Node NODE1 {\n    Registry Port { ValueData = @(8080) }\n  }\n}\n"
            "Port -OutputPath C:\\DSC\nStart-DscConfiguration C:\\DSC -Wait -Verbose",
            7,
            "DSC configurations are not analyzed",
        ),
        (f"Enter-PSSession NODE2\n{EDIT}\nExit-PSSession", 1, "still run on NODE1"),
    ],
)
def test_code_that_would_not_run_is_reported(text, line, why):
    run = run_once(failsim.runbook("change.ps1", PRINT.load(), text=text))
    assert run.passed_over[0].line == line
    assert why in run.passed_over[0].why


@pytest.mark.parametrize("text", ["$x ?? 5", "Get-Date && Get-Date", "$x ? 1 : 2", "Get-Date\n | Out-Null"])
def test_powershell_7_only_syntax_is_reported(text):
    """Windows PowerShell 5.1 runs nothing of such a script."""
    cluster = PRINT.load()
    (passed,) = run_once(failsim.runbook("change.ps1", cluster, text=f"{text}\n{EDIT}")).passed_over
    assert "PowerShell 7" in passed.why
    verdict = run_once(failsim.runbook("change.ps1", cluster, text=f"#requires -Version 7.2\n{text}\n{EDIT}"))
    assert not verdict.passed_over


def fates(text, **files):
    """The fates of the writes of a script beside these files, and the skipped lines."""
    folder = files.pop("folder", None)
    for name, content in files.items():
        (folder / f"{name}.ps1").write_text(content, encoding="utf-8")
    file = "change.ps1" if folder is None else folder / "change.ps1"
    run = run_once(failsim.runbook(file, PRINT.load(), text=text))
    return [write.fate for write in run.writes], [passed.line for passed in run.passed_over]


OTHER = "param($Port = 81)\nSet-ItemProperty HKLM:\\SOFTWARE\\Contoso\\S Port $Port\nexit 3"


@pytest.mark.parametrize(
    "text",
    [
        ".\\other.ps1\nif ($LASTEXITCODE -ne 3) { EDIT }",
        '& "$PSScriptRoot\\other.ps1" -Port 82; if ($LASTEXITCODE -ne 3) { EDIT }',
        "Invoke-Command NODE1 -FilePath .\\other.ps1",
        "powershell -File other.ps1 83",
        "Import-Module .\\other.ps1",
        "(Start-Job -FilePath .\\other.ps1 | Wait-Job | Receive-Job)",
    ],
)
def test_sibling_script_is_run(text, tmp_path):
    text = text.replace("EDIT", f"{EDIT}; {EDIT}")
    assert fates(text, folder=tmp_path, other=OTHER) == (["kept"], [])


def test_unreached_commands_in_a_called_script_are_reported(tmp_path):
    assert fates(f".\\other.ps1\n{EDIT}", folder=tmp_path, other=f"exit 1\n{EDIT}") == (["kept"], [1])
    assert fates(f".\\other.ps1\n{EDIT}", folder=tmp_path, other=f"exit\n{EDIT}") == (["kept"], [])


def test_functions_of_a_sibling_script_are_available(tmp_path):
    common = "function Set-Port($Port) { Set-ItemProperty HKLM:\\SOFTWARE\\Contoso\\S Port $Port }"
    assert fates(". .\\common.ps1\nSet-Port 81", folder=tmp_path, common=common) == (["kept"], [])
    assert fates(". .\\common.ps1\nSet-Port 81", folder=tmp_path, common="if (") == ([], [1, 2])
    assert fates(". .\\missing.ps1\nSet-Port 81") == ([], [1, 2])


ADD = "reg add HKLM\\SOFTWARE\\Contoso\\S /v Port /t REG_DWORD /d 81 /f"


@pytest.mark.parametrize(
    ("text", "found"),
    [
        (f"winrs -r:NODE2 {ADD}", ["lost"]),
        (f"psexec '\\\\NODE1,NODE2' {ADD}", ["kept", "kept"]),
        (f"cmd /c 'cluster res Spooler /offline 2>&1 && {ADD}'", ["stranded"]),
        (f"cmd /c 'for %a in (NODE1) do if %COMPUTERNAME%==%a {ADD}'", ["kept"]),
        (f"cluster res Spooler /status | findstr Online\nif ($LASTEXITCODE -eq 0) {{ {ADD} }}", ["kept"]),
        (f"cluster res Spooler /status | findstr Offline\nif ($LASTEXITCODE -eq 0) {{ {ADD} }}", ["stranded"]),
        (f"if (ping -n 1 NODE2 | Select-String TTL) {{ {ADD} }}", ["kept"]),
        (f"{ADD[:-3]}", ["kept"]),
        (f"wmic service where \"name='Spooler'\" call stopservice\n{ADD}", ["kept"]),
    ],
)
def test_native_programs_behave_as_in_cmd(text, found):
    assert fates(text)[0] == found


@pytest.mark.parametrize(
    "text",
    [
        "New-NetFirewallRule -DisplayName X -Direction Inbound -LocalPort 81 -Protocol TCP -Action Allow",
        "netsh advfirewall firewall add rule name=X dir=in action=allow protocol=TCP localport=81",
        "Invoke-RestMethod -Method Post -Uri https://chat.contoso.com -Body '{}'",
        "[Net.ServicePointManager]::SecurityProtocol = [Net.SecurityProtocolType]::Tls12",
        "[void][System.Reflection.Assembly]::LoadWithPartialName('Microsoft.SqlServer.Smo')",
        "Disable-ScheduledTask -TaskName Nightly",
        "schtasks /change /tn Nightly /disable",
        "Import-PfxCertificate C:\\c.pfx -CertStoreLocation Cert:\\LocalMachine\\My",
        "Invoke-Sqlcmd -Query 'SELECT 1'",
        "Clear-DnsClientCache",
        "Install-Module SqlServer -Force",
    ],
)
def test_commands_unrelated_to_service_keys_are_silently_ignored(text):
    assert fates(f"{text}\n{EDIT}") == (["kept"], [])


def test_script_can_query_its_machine():
    text = "if ([Environment]::MachineName -eq 'NODE1' -and [Net.Dns]::GetHostName() -eq 'NODE1') { EDIT }"
    assert fates(text.replace("EDIT", EDIT)) == (["kept"], [])
    assert fates(f"if ([Environment]::ProcessorCount -gt 4) {{ {EDIT} }}") == (["kept"], [])


def test_variable_that_is_empty_on_the_remote_node_is_reported():
    text = "$port = 81\nInvoke-Command NODE1 { Set-ItemProperty HKLM:\\SOFTWARE\\Contoso\\S Port $port }"
    assert fates(text) == ([], [2])
    assert fates(text.replace("$port }", "$using:port }")) == (["kept"], [])


def test_script_block_can_be_created_from_a_string():
    text = f"$edit = '{EDIT}'; Invoke-Command NODE1 -ScriptBlock ([scriptblock]::Create($edit))"
    assert fates(text) == (["kept"], [])


def test_script_iterates_over_the_lines_of_a_file():
    text = "'NODE1', 'x' | Set-Content C:\\n.txt\nswitch -File C:\\n.txt { NODE1 { EDIT } }"
    assert fates(text.replace("EDIT", EDIT)) == (["kept"], [])


@pytest.mark.parametrize(
    ("text", "output"),
    [
        ("1.5 -lt 2d; 2d -gt 1.5; 0.1d -ge 0.1", "True True True"),
        ("3 -band 2d; 2d -bor 1", "2 3"),
        ("try { [Convert]::ToInt32($null, 16) } catch { 'fails' }; [Convert]::ToInt32(10, 16)", "fails 16"),
        ("try { 1 -band [double]::NaN } catch { 'a' }; try { [timespan][double]::NaN } catch { 'b' }", "a b"),
        ("trap { $_ = 5 }; throw 'x'; 'next'", "next"),
        ("trap { Remove-Variable _ }; throw 'x'; 'next'", "next"),
        ("$p = ([pscustomobject]@{ a = 1; b = 2 }).PSObject.Properties; $p[0].Name = 5; $p['b'].Value", "2"),
        ("$v = [version]'1.2'; $v | Add-Member Note x; $v -lt '1.3'; $v -eq '1.2'", "True True"),
    ],
)
def test_a_value_of_an_unusual_type_does_not_crash_the_interpreter(text, output):
    assert " ".join(shown for _, shown in Alone(text).written()) == output
