"""Batch files behave as in cmd.exe. `batch.jsonl` holds the output and final state from Wine 10's cmd and reg."""

import json
import random
from pathlib import Path

import pytest
from msgspec.structs import replace

from failsim.commands.arguments import ClusterNames
from failsim.history import events
from failsim.scenario.model import Script, Step
from failsim.scenario.script_protocol import ScriptEnd
from failsim.scripts.batch.interpreter import BatchInterpreter
from failsim.scripts.environment import ScriptEnvironment
from tests.sizes import IS_LONG
from tests.support.clusters import TWO_VALUES
from tests.support.clusters import TWO_VALUES_KEY as KEY
from tests.support.runs import run_once

CASES = [json.loads(line) for line in Path(__file__).with_name("batch.jsonl").read_text("utf-8").splitlines()]
UNKNOWN_OUTPUT = {
    "batch-0021": [""],
    "batch-0026": [""],
    "batch-0088": ["?"],
    "batch-0094": ["[HKEY_LOCAL_MACHINE\\SOFTWARE\\Contoso\\T]"],
}
"""These messages depend on a variable or file of the server, or on the exit code of a line that is not analyzed."""


@pytest.fixture(scope="module")
def cluster():
    return TWO_VALUES.load()


def run(cluster, text, **files):
    beside = {name.replace("_", "."): data for name, data in files.items()}
    return run_once(replace(cluster, steps=(Step(act=Script("cmd", text, "NODE1", "change.cmd", files=beside)),)))


def said(verdict):
    """What the run printed, line by line; but for what a write says, which the history tells wherever it was sent."""
    typed = [event for event in verdict.history if isinstance(event, events.Command) and event.text != "change.cmd"]
    printed = [event.output for event in typed if not event.text.startswith(("reg add", "reg delete"))]
    return [line for output in printed if output for line in output.split("\n")]


def values(verdict, node="NODE1", key=KEY):
    return verdict.to_json()["registry"][node].get(key, {})


@pytest.mark.parametrize("case", CASES, ids=lambda case: case["id"])
def test_output_and_registry_match_cmd(cluster, case):
    verdict = run(cluster, case["text"])
    assert (said(verdict) or [""]) == UNKNOWN_OUTPUT.get(case["id"], case["said"])
    for key, kept in case["after"].items():
        found = values(verdict, key=key)
        assert found.keys() == kept.keys()
        plain = {name: data for name, (kind, data) in kept.items() if kind in ("DWord", "String")}
        assert {name: found[name] for name in plain} == plain


SET = "reg add HKLM\\SOFTWARE\\Contoso\\T /v Port /t REG_DWORD /d"


@pytest.mark.parametrize(
    ("text", "port"),
    [
        (f"{SET} 1", 1),
        (f"psexec \\\\NODE1 {SET} 1", 80),
        (f"psexec \\\\NODE1 -s -u CONTOSO\\admin -p x cmd /c \"{SET} 1 /f\"", 1),
        (f"echo y| {SET} 1", 1),
        (f"echo n| {SET} 1", 80),
        (f"{SET} 1 <nul", 80),
        (f"start \"\" /wait {SET} 1 /f", 1),
        (f"wmic /node:NODE1 process call create \"{SET} 1 /f\"", 1),
        (f"reg query {KEY} /v Nope && {SET} 1 /f", 80),
        ("(echo Windows Registry Editor Version 5.00& echo [HKEY_LOCAL_MACHINE\\SOFTWARE\\Contoso\\T]) > x.reg\n"
         'echo "Port"=dword:7>> x.reg\nregedit /s x.reg', 7),
        (f"cluster res Spooler /off\ncluster res Spooler | find \"Offline\" && {SET} 1 /f", 1),
        (f"sc query Spooler | findstr /i running >nul\nif not errorlevel 1 {SET} 1 /f", 1),
        (f"call other.cmd 5\n{SET} %GIVEN% /f", 5),
        (f"for /f %%n in (nodes.txt) do if %%n==%COMPUTERNAME% {SET} 3 /f", 3),
        ("regedit /s \"%~dp0change.reg\"", 6),
        ('powershell -NoProfile -Command "Set-ItemProperty HKLM:\\SOFTWARE\\Contoso\\T Port 5"', 5),
        ("powershell -File port.ps1 -Port 7", 7),
        ("powershell -File port.ps1 7", 7),
        ("powershell -File port.ps1", 3),
        (f'powershell -File change.ps1\nif errorlevel 3 {SET} 9 /f', 9),
        (f"for /f %%p in ('powershell \"1 + 1\"') do {SET} %%p /f", 2),
        (f"if exist \"%~dp0change.reg\" {SET} 4 /f", 4),
    ],
)  # fmt: skip
def test_a_command_runs_however_it_is_started(cluster, text, port):
    reg = b'REGEDIT4\n\n[HKEY_LOCAL_MACHINE\\SOFTWARE\\Contoso\\T]\n"Port"=dword:00000006\n'
    verdict = run(
        cluster,
        text,
        other_cmd=b"set GIVEN=%1",
        nodes_txt=b"NODE2\r\nNODE1\r\n",
        change_reg=reg,
        change_ps1=b"exit 3",
        port_ps1=b"param([int]$Port = 3)\nSet-ItemProperty HKLM:\\SOFTWARE\\Contoso\\T Port $Port",
    )
    assert values(verdict)["Port"] == port
    unanswered = text.startswith("psexec \\\\NODE1 reg") or text.endswith("<nul")
    assert [each.why[:33] for each in verdict.passed_over] == ["the command asks for confirmation"] * unanswered


def test_setlocal_variables_survive_a_goto(cluster):
    loop = "setlocal enabledelayedexpansion\nset N=0\n:again\nset /a N+=1\nif !N! LSS 3 goto again"
    assert values(run(cluster, f"{loop}\n{SET} %N% /f"))["Port"] == 3


@pytest.mark.parametrize(
    ("text", "line"),
    [
        (f"goto nowhere\n{SET} 1 /f", 2),
        (f"reg query {KEY}\\Nope || exit /b 1\n{SET} 1 /f", 2),
        (f"{SET} 1 /f\nif (", 2),
        (f"reg query {KEY}\\Nope || exit /b 1\necho done\n:undo\n{SET} 1 /f", 4),  # it would fall through
        (f"exit /b 0\n{SET} 1 /f", None),
    ],
)
def test_unreached_commands_are_reported(cluster, text, line):
    assert [each.line for each in run(cluster, text).passed_over] == ([] if line is None else [line])


def test_an_endless_loop_is_reported_with_the_change_behind_it(cluster):
    assert [each.line for each in run(cluster, f":a\ngoto a\n{SET} 1 /f").passed_over] == [1, 3]


@pytest.mark.parametrize(
    ("text", "why"),
    [
        ("setup.exe /quiet", "failsim does not simulate the program 'setup'"),
        ("reg ad HKLM\\SOFTWARE\\Contoso\\T /f", "unknown reg operation 'ad'; did you mean 'add'?"),
        ("if exist D:\\old.reg reg import D:\\old.reg", "the existence of D:\\old.reg, which is unknown"),
        ("reg import D:\\changes\\port.reg", "file 'port.reg' not found"),
        ("schtasks /create /tn x /tr change.cmd /sc once /st 23:00", "scheduled tasks"),
        ("psexec \\\\NODE9 reg add HKLM\\SOFTWARE\\X /f", "'NODE9' is not a node or a network name of this cluster"),
        ("echo reg add HKLM\\SOFTWARE\\X /v Port /d 1 /f | cmd", "from standard input are not analyzed"),
        ("cscript port.vbs", "failsim does not simulate the program 'cscript'"),
        (
            'if "%1"=="" goto :eof\nreg add HKLM\\SOFTWARE\\X /v Port /d %1 /f',
            "uses its arguments, but none were given",
        ),
        ("set PORT=%~1", "uses its arguments, but none were given"),
    ],
)
def test_unanalyzed_commands_are_reported(cluster, text, why):
    verdict = run(cluster, f"@echo off\n{text}")
    (passed,) = verdict.passed_over
    assert passed.line == 2
    assert passed.text in text
    assert why in passed.why


@pytest.mark.slow
@pytest.mark.parametrize(
    "text",
    [":a\ngoto a", "for /l %%i in (1,0,2) do rem", "call :a\n:a\ncall :a", "set A=x\n:a\nset A=%A%%A%\ngoto a",
     "for /l %%i in (1,1,99999999) do echo %%i>>x.txt", ":a\ncluster res Spooler\ngoto a"],
)  # fmt: skip
def test_infinite_loop_is_a_one_line_error(cluster, text, monkeypatch):
    if not IS_LONG:  # the real limit takes a second to reach
        monkeypatch.setattr("failsim.scripts.batch.interpreter.MAX_STEPS", 12_000)
    names = ClusterNames(("NODE1",), (), ("Spooler",))
    batch = BatchInterpreter(text, ScriptEnvironment(names, "NODE1"))
    ask = batch.resume(None)
    while not isinstance(ask, ScriptEnd):
        ask = batch.resume(None)
    assert ask.status
    assert ask.why
    assert "\n" not in ask.why


def test_restarted_node_leaves_and_rejoins(cluster):
    verdict = run(cluster, f"shutdown /r /t 0\n{SET} 1 /f")
    states = [event.state for event in verdict.history if isinstance(event, events.NodeState) and event.node == "NODE1"]
    assert states[-1] == "Up"
    assert "Down" in states
    assert values(verdict)["Port"] == 80
    assert [(passed.line, passed.text) for passed in verdict.passed_over] == [(2, f"{SET} 1 /f")]


@pytest.mark.parametrize(
    "text",
    [
        "shutdown /r /t 0\necho restarting\nexit /b 0",
        "shutdown /r /m \\\\NODE2\nreg query HKLM\\SOFTWARE",
        "echo usage: %0 PORT, as in %1\nset A=%%1\nset B=%TEMP%1",
        "call :set 5\ngoto :eof\n:set\nset PORT=%1",
    ],
)
def test_fully_analyzed_script_has_no_warnings(cluster, text):
    assert not run(cluster, text).passed_over


@pytest.mark.slow
def test_garbled_file_runs_or_gives_a_one_line_error():
    """Neither a traceback nor a hang."""
    words = "if for do else in not call_:x :x goto_x set_/a == /f reg %%a %~dp0 %A:~ 2>&1 || | & < > ^ ( ) ! % * @"
    pieces = [*(word.replace("_", " ") for word in words.split()), '"', " ", "\n", "\x1a"]
    source, names = random.Random(7), ClusterNames(("NODE1",), (), ())
    for _ in range(GARBLED):
        text = list(source.choice(CASES)["text"])
        for _ in range(source.randrange(1, 8)):
            at = source.randrange(len(text) + 1)
            text[at : at + source.randrange(3)] = [source.choice(pieces)]
        batch = BatchInterpreter("".join(text), ScriptEnvironment(names, "NODE1"))
        for _ in range(40):
            ask = batch.resume(None)
            assert "\n" not in getattr(ask, "why", "")
            if isinstance(ask, ScriptEnd):
                break


GARBLED = 500
