"""Inputs that need no edit of a procedure: arguments, a call, variables and harmless commands."""

import json
import re
from pathlib import Path

import pytest

import failsim
from failsim.scripts.detect import shell_for_file
from tests.support.runbook_command import ADD, CLUSTER, KEY, SET, START, STOP, folder, runbook  # noqa: F401 - the fixture
from tests.support.runs import run_once

FUNCTION = f"function Set-Port([int]$Port) {{\n  {SET.format('$Port')}\n}}\n"


def port(document):
    return document["registry"]["NODE2"][KEY]["Port"]


SUPPLIED = {
    "named arguments": ("a.ps1", f"param([Parameter(Mandatory)][int]$P)\n{SET.format('$P')}", "--", "-P", "8080"),
    "arguments of a batch file": ("a.cmd", ADD.format("%2"), "--", "--check", "8080"),
    "a call": ("a.ps1", FUNCTION, "--call", "Set-Port -Port 8080"),
    "a call into a module": ("a.psm1", FUNCTION, "--call", "Set-Port 8080"),
    "a variable of a script": ("a.ps1", SET.format("$env:Port"), "--env", "PORT=8080"),
    "a variable of a batch file": ("a.cmd", ADD.format("%PORT%"), "--env", "port=8080"),
    "a variable of pasted cmd": ("a.txt", f"C:\\> {ADD.format('%PORT%')}", "--env", "PORT=8080"),
    "a variable of pasted PowerShell": ("a.txt", f"rem port\n{ADD.format('$env:PORT')}", "--env", "PORT=8080"),
    "a variable of a list": ("a.txt", f"// Hi team,\n\n1. {ADD.format('%PORT%')}", "--env", "PORT=8080"),
    "a harmless cmdlet": ("a.ps1", f"Send-Note x\n{SET.format(8080)}", "--harmless", "send-note"),
    "a harmless program": ("a.cmd", f"notify.exe /x\n{ADD.format(8080)}", "--harmless", "notify"),
    "a harmless pasted cmdlet": ("a.txt", f"Send-Note x\n{ADD.format(8080)}", "--harmless", "Send-Note"),
    "a harmless pasted program": ("a.txt", f"notify /x\n{SET.format(8080)}", "--harmless", "notify.exe"),
    "a harmless step": ("a.txt", f"// Hi team,\n\n1. notify.exe /x\n2. {ADD.format(8080)}", "--harmless", "notify"),
    "a comment above a pasted line": ("a.txt", f"# failsim: harmless\nnotify /x\n{ADD.format(8080)}"),
    "a comment on a pasted line": ("a.txt", f"Send-Note x # failsim: harmless\n{ADD.format(8080)}"),
    "a comment in a list": ("a.txt", f"// Hi team,\n\n// failsim: harmless\n1. notify.exe /x\n2. {ADD.format(8080)}"),
}


@pytest.mark.parametrize("call", SUPPLIED.values(), ids=SUPPLIED)
def test_an_input_is_used_listed_and_kept_in_the_scenario_and_the_token(call):
    file, text, *options = call
    result = runbook(file, text, "--json", "--scenario", "out.yaml", *options)
    document = json.loads(result.stdout)
    assert (result.exit_code, port(document)) == (0, 8080)
    assert document["assumptions"]
    for again in (run_once(failsim.load("out.yaml")), failsim.replay(document["replay"])):
        assert (again.passed, port(again.to_json())) == (True, 8080)


WRONG = {
    "arguments for a list": ("a.txt", ["--", "80"], "only a .ps1, .cmd or .bat script takes arguments"),
    "a stray word": ("a.ps1", ["80"], "unexpected argument '80'; arguments for the script go last, after '--'"),
    "a stray parameter": ("a.ps1", ["-Port", "80"], "unexpected argument '-Port'"),
    "a call for a batch file": ("a.cmd", ["--call", "x"], "--call 'x': only a PowerShell script has functions"),
    "a call that does not parse": ("a.ps1", ["--call", "x ("], "--call 'x (': "),
    "an empty call": ("a.ps1", ["--call", " "], "--call is empty"),
    "a variable without a value": ("a.cmd", ["--env", "PORT"], "expected NAME=VALUE"),
    "a variable without a name": ("a.cmd", ["--env", "=1"], "not a variable name"),
    "bytes that are no text": ("a.cmd", ["--env", "A=\udcff"], "not valid text"),
    "the computer's name": ("a.cmd", ["--env", "ComputerName=NODE2"], "set to the node that runs the script"),
    "a modelled program": ("a.cmd", ["--harmless", r"C:\Windows\System32\REG.exe"], "cannot be skipped"),
    "an alias of a modelled cmdlet": ("a.ps1", ["--harmless", "sp"], "cannot be skipped"),
    "a whole command line": ("a.cmd", ["--harmless", "msiexec /qn"], "specify one command name"),
    "a wildcard": ("a.ps1", ["--harmless", "Set-*"], "specify one command name"),
}


@pytest.mark.parametrize(("file", "options", "says"), WRONG.values(), ids=WRONG)
def test_usage_error_is_one_line(file, options, says):
    result = runbook(file, ADD.format(8080), *options)
    assert (result.exit_code, result.stdout, result.stderr.count("\n")) == (2, "", 1)
    assert says in result.stderr


@pytest.mark.parametrize(
    ("text", "option"),
    [("notify.exe /x", "--harmless notify;"), (ADD.format("%P%"), "--env P="), ("sp $env:P Port 1", "--env p=")],
)
def test_a_pasted_line_that_is_not_analyzed_names_its_option(text, option):
    result = runbook("a.txt", f"{ADD.format(1)}\n{text}")
    assert result.exit_code == 3
    assert option in " ".join(result.stdout.split())


def test_invalid_scenario_input_reports_its_location():
    start = "cluster: {nodes: [A, B]}\nsteps:\n"
    with pytest.raises(failsim.ScenarioError, match=r":3:13: .*'Prt'"):
        failsim.loads(f"{start}  - script: '[CmdletBinding()] param($Port)'\n    arguments: [-Prt, 1]\n")
    with pytest.raises(failsim.ScenarioError, match=r":5:15: harmless 'reg'"):
        failsim.loads(f"{start}  - shell: cmd\n    script: notify\n    harmless: [reg]\n")


def test_declaring_one_command_harmless_hides_no_other_on_its_line():
    lost = f"{STOP}\nSend-Note x; {SET.format(8080)}\n{START}"
    result = runbook("a.txt", lost, "--harmless", "Send-Note", "--format", "lines")
    assert (result.exit_code, result.stdout.startswith("a.txt:2:1: lost: ")) == (1, True)
    assert runbook("a.txt", "Send-Note x; Reset-Everything", "--harmless", "Send-Note").exit_code == 3


def test_an_argument_may_name_a_file_beside_the_script():
    Path("port.reg").write_text(f'REGEDIT4\n\n[HKEY_LOCAL_MACHINE{KEY[4:]}]\n"Port"=dword:00001f90\n', "utf-8")
    assert port(json.loads(runbook("a.cmd", "reg import %1", "--json", "--", "port.reg").stdout)) == 8080


def test_the_fix_is_tried_with_the_inputs():
    lines = ["param([Parameter(Mandatory)][int]$P)", STOP, SET.format("$P"), START]
    result = runbook("a.ps1", "\n".join(lines), "--fix", "--", "-P", "8080")
    assert (result.exit_code, result.stdout.splitlines()) == (0, [lines[0], lines[2], STOP, START])


def test_python_api_accepts_the_same_inputs():
    text = f"param($P)\nSend-Note\nfunction Go {{ {SET.format('([int]$P + [int]$env:Q)')} }}"
    inputs = {"arguments": [8000], "call": "Go", "env": {"Q": 80}, "harmless": ["Send-Note"]}
    run = run_once(failsim.runbook("a.ps1", CLUSTER.load(), text=text, **inputs))
    assert (run.passed, port(run.to_json())) == (True, 8080)
    assert {"8000", "Go", "Q=80", "Send-Note"} <= {each.text for each in run.assumptions}
    with pytest.raises(ValueError, match="must be a list of strings"):
        failsim.runbook("a.ps1", CLUSTER.load(), text=text, arguments="-P 1")


FORMS = {
    "a prompt in comment help": ("a.ps1", "<#\n.EXAMPLE\nPS> .\\a.ps1\n#>\n$x = 1", "powershell"),
    "a prompt in a here-string": ("a.ps1", "$usage = @'\nIt's\nPS C:\\> .\\a.ps1\n'@", "powershell"),
    "a prompt in a long string": ("a.ps1", 'Write-Host "Usage:\nC:\\> a.ps1"', "powershell"),
    "a module": ("a.PSM1", FUNCTION, "powershell"),
    "a redirected program": ("a.cmd", r"C:\Windows\System32\reg.exe query HKLM >nul", "cmd"),
    "a prompt that is jumped over": ("a.cmd", "goto main\nC:\\> a.cmd 80\n:main\necho x", "cmd"),
    "a session that is named like a script": ("a.ps1", f"PS C:\\> {SET.format(1)}", None),
    "plain commands": ("a.txt", ADD.format(1), None),
}


@pytest.mark.parametrize(("file", "text", "shell"), FORMS.values(), ids=FORMS)
def test_the_shell_of_a_file_is_detected(file, text, shell):
    assert shell_for_file(text, file) == shell


@pytest.mark.parametrize(
    ("text", "shell"),
    [
        (f"[int]$p = 1\n{SET.format('$p')}", "powershell"),
        (f"[ValidateCount(1,2)][int[]] $p = 1\n{SET.format('$p[0]')}", "powershell"),
        (f"set P=1\n{ADD.format('%P%')}", "cmd"),
        (f"Hi team,\nset P=1\n{ADD.format('%P%')}", "commands"),
    ],
)
def test_a_pasted_script_gets_its_shell(text, shell):
    assert failsim.runbook("a.txt", CLUSTER.load(), text=text).scripts[0].shell == shell


def shown(file, text, *options):
    result = runbook(file, text, *options)
    return result.exit_code, " ".join(result.output.split())


def in_try(*lines):
    return "\n".join(("$ErrorActionPreference = 'Stop'", "try {", *lines, "} finally { Write-Host done }"))


@pytest.mark.parametrize(
    "failing",
    [
        "throw 'no'",
        "1 / 0",
        "1, 2 | ForEach-Object { throw 'no' }",
        "Write-Error no",
        "Invoke-Command -ComputerName $env:COMPUTERNAME { throw 'no' }",
    ],
)
def test_an_error_under_an_unknown_error_preference_is_inconclusive(failing):
    code, text = shown("a.ps1", f"$ErrorActionPreference = Get-Content D:\\mode.txt\n{failing}\n{SET.format(1)}")
    assert code == 3
    assert "a.ps1:2: not analyzed (missing-file)" in text


def test_a_stop_inside_a_block_ends_the_script_under_any_outer_preference():
    failing = "& { $ErrorActionPreference = 'Stop'; throw }"  # PowerShell 7.6 stops even under SilentlyContinue
    code, text = shown("a.ps1", f"$ErrorActionPreference = Get-Content D:\\mode.txt\n{failing}\n{SET.format(1)}")
    assert code == 3
    assert "because of an error on line 2" in text
    assert "missing-file" not in text


def test_an_error_in_a_try_block_is_reported_on_its_own_line():
    code, text = shown("a.ps1", in_try("Stop-ClusterResource Spoler", SET.format(1)))
    assert code == 3
    assert "a.ps1:3: not analyzed (script-error): Stop-ClusterResource Spoler Reason: this line fails" in text
    assert "line 2" not in text
    assert "on line" not in text.partition("a.ps1:4")[0]


@pytest.mark.parametrize("rest", [(), (START,)])
def test_a_line_that_ran_before_an_error_is_not_blamed(rest):
    code, text = shown("a.ps1", in_try(STOP, r"Get-ItemProperty HKLM:\SOFTWARE\Contoso\Spooler\No", *rest))
    assert code == 3
    assert not re.search(r"a\.ps1:3: not (analyzed|reached)", text)
    assert "line 2" not in text


@pytest.mark.parametrize(
    ("file", "line", "expected"),
    [
        ("a.ps1", SET.format(1).replace("Property", "Proprety"), "did you mean Set-ItemProperty?"),
        ("a.cmd", ADD.format(1).replace("reg", "rge"), "did you mean reg?"),
        ("a.ps1", "Invoke-Sqlcmd -Query 'EXEC dbo.Apply 1'", "failsim does not simulate the procedure apply"),
        ("a.cmd", "route add 10.0.0.0", "failsim does not simulate route with these arguments"),
    ],
)
def test_harmless_is_not_suggested_for_a_likely_change(file, line, expected):
    code, text = shown(file, line)
    assert code == 3
    assert expected in text
    assert "--harmless" not in text


def test_a_harmless_option_is_listed_once():
    assert shown("a.cmd", "notify.exe /x", "--harmless", "notify")[1].count("declared harmless") == 1
