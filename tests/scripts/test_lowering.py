"""A `do:` line that is more than a simple command runs in the PowerShell interpreter."""

import json
import random
import re
from pathlib import Path

import pytest

import failsim
from failsim.history import events
from tests import sizes
from tests.support.clusters import PRINT
from tests.support.runs import run_once

KEY = "SOFTWARE\\Contoso\\S"
PS = f"HKLM:\\{KEY}"
CLUSTER = PRINT.key(KEY, Name="x", Multi=["x", "y"])


def typed(*lines, **more):
    return failsim.loads(json.dumps({**CLUSTER, "steps": [{"do": list(lines), "on": "NODE1", **more}]}))


@pytest.mark.parametrize(
    ("line", "name", "data"),
    [
        (f"Set-ItemProperty {PS} Port 64KB", "Port", 65536),
        (f"Set-ItemProperty {PS} Port (8080 + 1)", "Port", 8081),
        (f"Set-ItemProperty {PS} Port $true -Type DWord", "Port", 1),
        (f"Set-ItemProperty {PS} Name $null", "Name", ""),
        (f"Set-ItemProperty {PS} Name 'it''s'", "Name", "it's"),
        (f'Set-ItemProperty {PS} Name "say `"hi`""', "Name", 'say "hi"'),
        (f'Set-ItemProperty {PS} Name "on $env:COMPUTERNAME"', "Name", "on NODE1"),
        (f"Set-ItemProperty {PS} Multi a,b", "Multi", ["a", "b"]),
        (f"Set-ItemProperty {PS} Port '0x50'", "Port", 80),
        (f"Set-ItemProperty {PS} Port '1,000'", "Port", 1000),
        (f"Set-ItemProperty {PS} Port 2.0", "Port", 2),
        (f"Set-ItemProperty {PS} Port ''", "Port", 0),
        (f"Set-ItemProperty {PS} Name 0x50", "Name", "0x50"),
        (f'Set-ItemProperty {PS} Name "say ""hi"""', "Name", 'say "hi"'),
        (f'Set-ItemProperty {PS} Name "a`nb"', "Name", "a\nb"),
        (f'Set-ItemProperty {PS} New "a b","c, d" -Type MultiString', "New", ["a b", "c, d"]),
        ("Set-ItemProperty HKLM:\\SOFTWARE\\Contoso\\* Port 1", "Port", 1),
        (f"(Get-Item {PS}).GetValue('Port') | ForEach-Object {{ Set-ItemProperty {PS} Port ($_ + 1) }}", "Port", 81),
    ],
)
def test_do_line_is_interpreted_by_the_shell(line, name, data):
    run = run_once(typed(line, **{"as": "edit"}))
    assert run.to_json()["registry"]["NODE1"][f"HKLM\\{KEY}"][name] == data
    assert "edit" in run.writes.labels


def test_an_error_of_the_shell_is_shown():
    run = run_once(typed(f"Set-ItemProperty {PS} New a,b"))
    assert not run.writes
    assert [event.status for event in run.history if isinstance(event, events.Command)] == [1]


@pytest.mark.parametrize(
    ("line", "problem"),
    [
        (f"Set-ItemProperty {PS} Name $name", "$name"),
        (f'Set-ItemProperty {PS} Name "on $name"', "variable '$name' is not set; replace it with its value"),
        ("Get-ClusterGroup | Stop-ClusterResourc", "did you mean 'Stop-ClusterResource'?"),
    ],
)
def test_command_unknown_to_the_shell_is_rejected(line, problem):
    with pytest.raises(failsim.ScenarioError, match=re.escape(problem)):
        typed(line)


def test_pipeline_passes_on_all_objects():
    run = run_once(typed("Get-ClusterNode NODE1 | Get-ClusterGroup | Move-ClusterGroup -Node NODE2"))
    assert run.resources["Spooler"] == {"state": "Online", "node": "NODE2"}


def test_a_pause_and_a_restart_take_their_time():
    run = run_once(typed("Start-Sleep 30", "Restart-Computer NODE2 -Force"))
    states = [(event.at // 1_000_000, event.state) for event in run.history if isinstance(event, events.NodeState)]
    assert "Down" in [state for at, state in states if at >= 30]
    assert states[-1][1] == "Up"


ADD = f"reg add HKLM\\{KEY} /v Port /t REG_DWORD /d 8080 /f"
STOP = "cluster resource Spooler /offline"
IN_OTHER_WORDS = {
    f"C:\\Users\\me>{ADD}": ("NODE1", [ADD]),
    f"PS C:\\> {ADD}": ("NODE1", [ADD]),
    f"[PS] C:\\>{ADD}": ("NODE1", [ADD]),
    f"[NODE2]: PS C:\\> {ADD}": ("NODE2", [ADD]),
    f"psexec \\\\NODE2 -s {ADD}": ("NODE2", [ADD]),
    f"winrs -r:NODE2 {ADD}": ("NODE2", [ADD]),
    f"Invoke-Command -ComputerName NODE2 -ScriptBlock {{ {ADD} }}": ("NODE2", [ADD]),
    f"Invoke-Command {{ {ADD} }}": ("NODE1", [ADD]),
    f'Start-Process reg -ArgumentList "{ADD[4:]}" -Wait': ("NODE1", [ADD]),
    f"for %i in (Port) do {ADD.replace('Port', '%i')}": ("NODE1", [ADD]),
    f'cmd /c "{ADD}"': ("NODE1", [ADD]),
    f'powershell -Command "{ADD}"': ("NODE1", [ADD]),
    f"{ADD} & {STOP}": ("NODE1", [ADD, STOP]),
    f"{ADD} && {STOP}": ("NODE1", [ADD, STOP]),
    f"{ADD}; {STOP}": ("NODE1", [ADD, STOP]),
    f"{ADD}\n{STOP}\n": ("NODE1", [ADD, STOP]),
    f"{ADD};": ("NODE1", [ADD]),
    f"@echo off\n{ADD}\npause": ("NODE1", [ADD]),
    "Stop-ClusterResource \u2013Name Spooler": ("NODE1", ["Stop-ClusterResource -Name Spooler"]),
}


@pytest.mark.parametrize("line", IN_OTHER_WORDS)
def test_do_accepts_commands_that_are_accepted_elsewhere(line):
    """And behind a prompt, in a runbook."""
    node, commands = IN_OTHER_WORDS[line]
    for scenario in (typed(line), failsim.runbook("x.txt", typed(ADD), text=line, on="NODE1")):
        found = [event for event in run_once(scenario).history if isinstance(event, events.Command)]
        ran = [(event.node, event.text.replace("\u2013", "-")) for event in found]  # only a step keeps the dash
        assert ran == [(node, command) for command in commands]


@pytest.mark.parametrize(
    "line", ["shutdown /r /m \\\\NODE2", "C:\\>shutdown /r /m \\\\NODE2", "PS C:\\> Restart-Computer NODE2"]
)
def test_restart_works_in_every_input_format(line):
    for scenario in (typed(line), failsim.runbook("x.txt", typed(ADD), text=line, on="NODE1")):
        states = [event for event in run_once(scenario).history if isinstance(event, events.NodeState)]
        assert [event.state for event in states if event.node == "NODE2"][-1] == "Up"
        assert "Down" in [event.state for event in states if event.node == "NODE2"]


@pytest.mark.parametrize(
    ("line", "status"), [(f"Remove-Item {PS}", 0), (f"Invoke-Command NODE2 {{ Remove-Item {PS} }}", 1)]
)
def test_prompt_is_answered_in_an_interactive_session(line, status):
    """There are keys below: without -Recurse it asks."""
    below = {f"HKLM\\{KEY}\\Below": {"A": 1}}
    scenario = {
        **CLUSTER,
        "registry": {"all": {**CLUSTER["registry"]["all"], **below}},
        "steps": [{"do": line, "on": "NODE1"}],
    }
    run = run_once(failsim.loads(json.dumps(scenario)))
    assert [event.status for event in run.history if isinstance(event, events.Command)] == [status]


TYPES = {"ExpandString": "REG_EXPAND_SZ", "Binary": "REG_BINARY", "MultiString": "REG_MULTI_SZ", "QWord": "REG_QWORD"}
RECORDED = [json.loads(line) for line in Path(__file__).with_name("powershell.jsonl").read_text("utf-8").splitlines()]


@pytest.mark.slow
def test_a_write_means_the_same_under_do_as_in_a_script():
    """Of PowerShell's own single writes, from whatever stood there before."""
    lines = [case for case in RECORDED if "left" in case and "\n" not in case["text"]]
    for case in random.Random(2).sample(lines, min(sizes.TYPED_TWICE, len(lines))):
        held = {
            f"HKLM\\SOFTWARE\\Contoso\\T{sub}": {
                name: {"type": TYPES[kind], "data": data} if kind in TYPES else data
                for name, (kind, data) in values.items()
            }
            for sub, values in case["start"].items()
        }
        key = {f"HKLM\\{KEY}": {}, **held}
        found = []
        for step in ({"do": case["text"]}, {"script": case["text"]}):
            scenario = json.dumps({**CLUSTER, "registry": {"all": key}, "steps": [step]})
            try:
                found.append(run_once(failsim.loads(scenario)).to_json()["registry"])
            except failsim.ScenarioError:  # what does not fit its type is told before anything is run
                assert case["left"] == case["start"], case["text"]
        assert found[0] == found[-1], case["text"]


SCRIPTS = {
    "a variable": f"$key = '{PS}'\nSet-ItemProperty $key Port 8080",
    "a place": f"cd {PS}\nSet-ItemProperty . Port 8080",
    "a prompt in a key": f"PS {PS}> Set-ItemProperty . Port 8080\nPS {PS}> cd C:\\\nPS C:\\> Get-ClusterGroup",
    "a loop over lines": f"Get-ClusterNode NODE1 | ForEach-Object {{\n    Set-ItemProperty {PS} Port 8080\n}}",
    "a text on its own": f"$key = '{PS}'\n'done'\nSet-ItemProperty $key Port 8080",
    "a variable of cmd": f"set KEY=HKLM\\{KEY}\nreg add %KEY% /v Port /t REG_DWORD /d 8080 /f",
    "a terminal": f"PS C:\\> $key = '{PS}'\nPS C:\\> gp $key\n\nPort : 80\n\nPS C:\\> Set-ItemProperty $key Port 8080",
    "a comparison": f"{ADD}\nif 7 LEQ 5 (\n    {ADD.replace('8080', '1')}\n)",
    "what is not so": f"{ADD}\nif errorlevel 1 (\n    {ADD.replace('8080', '1')}\n)",
}


@pytest.mark.parametrize("text", SCRIPTS.values(), ids=SCRIPTS)
def test_script_is_recognized_without_its_extension(text):
    run = run_once(failsim.runbook("x.txt", typed(ADD), text=text, on="NODE1"))
    assert run.to_json()["registry"]["NODE1"][f"HKLM\\{KEY}"]["Port"] == 8080
    assert run.passed


def test_file_is_available_to_every_import_command(tmp_path):
    key = KEY.replace("SOFTWARE", "HKEY_LOCAL_MACHINE\\SOFTWARE")
    (tmp_path / "port.reg").write_text(f'REGEDIT4\n\n[{key}]\n"Port"=dword:1F90\n')
    line = f"reg query HKLM\\{KEY} /v None >nul 2>&1 || reg import port.reg"
    (tmp_path / "x.txt").write_text(line)
    (tmp_path / "x.yaml").write_text(json.dumps({**CLUSTER, "steps": [{"do": line}]}))
    for scenario in (failsim.load(tmp_path / "x.yaml"), failsim.runbook(tmp_path / "x.txt", typed(ADD))):
        assert run_once(scenario).to_json()["registry"]["NODE1"][f"HKLM\\{KEY}"]["Port"] == 8080


@pytest.mark.parametrize(
    "text",
    [
        f"PS C:\\> Enter-PSSession NODE2\n[NODE2]: PS C:\\> $k = '{PS}'\n"
        "[NODE2]: PS C:\\> Set-ItemProperty $k Port 8080\n[NODE2]: PS C:\\> exit\nPS C:\\> "
        f"Set-ItemProperty {PS} Port 81",
        f"$k = 1\nEnter-PSSession -ComputerName NODE2\n$k = '{PS}'\nSet-ItemProperty $k Port 8080\nexit\n"
        f"if ($k) {{ Set-ItemProperty {PS} Port 81 }}",
        f"Change 4711, the port:\n\n1. Enter-PSSession NODE2\n2. Set-ItemProperty {PS} Port 8080\n"
        f"3. exit\n4. Set-ItemProperty {PS} Port 81",
    ],
)
def test_remote_session_is_tracked_in_every_input_format(text):
    run = run_once(failsim.runbook("x.txt", typed(ADD), text=text, on="NODE1"))
    assert [write.node for write in run.writes] == ["NODE2", "NODE1"]
