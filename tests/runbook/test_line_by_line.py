"""Pasted commands: each command's text, node and time, and the location of each error."""

from __future__ import annotations

import random
import re
from itertools import pairwise

import pytest
from hypothesis import assume, given
from hypothesis import strategies as st

import failsim
from tests import sizes
from tests.library import RUNBOOKS, scenario
from tests.support.runs import run_once

CLUSTER = scenario("offline-edit")
SPOOLER = r"HKLM\SOFTWARE\Contoso\Spooler"
PORT = rf"reg add {SPOOLER} /v Port /t REG_DWORD /d 8080 /f"


LEVEL = f"reg add {SPOOLER} /v Level /d high /f"
CMDLET = r"Set-ItemProperty HKLM:\SOFTWARE\Contoso\Spooler Mode live"


def run_text(text, **options):
    return run_once(failsim.runbook("x.txt", CLUSTER, text=text, **options))


def edits(text, **options):
    """The node and the value name of each write. The whole text must be understood."""
    run = run_text(text, **options)
    assert not run.unresolved
    return [(write["node"], write["value"]) for write in run.to_json()["writes"]]


def gaps(text, **options):
    """The whole seconds between consecutive writes."""
    times = [write["at"] for write in run_text(text, **options).to_json()["writes"]]
    return [round(later - earlier) for earlier, later in pairwise(times)]


def mistake(text: str | bytes) -> failsim.ScenarioError | None:
    """The error in a text; None if it is valid."""
    try:
        failsim.runbook("x.txt", CLUSTER, text=text)
    except failsim.ScenarioError as error:
        return error
    return None


AROUND = {
    "a prompt of cmd.exe": rf"C:\Users\me>{PORT}",
    "a prompt of PowerShell": rf"PS C:\> {PORT}",
    "a prompt of a page": f"$ {PORT}",
    "quietly": f"@{PORT}",
    "its output elsewhere": f"{PORT} >> C:\\log.txt 2>&1",
    "its output nowhere": f"{PORT} | Out-Null",
    "a remark behind it": f"{PORT}   # change 4711",
    "what follows a failure": f"{PORT} || exit /b 1",
    "remarks around it": f"rem one\n:: two\n# three & more\n\n{PORT}\n:end",
    "what only prints around it": f"@echo off\necho Port; done\necho.\n{PORT}\nWrite-Host 'done'\npause",
    "settings of a script": f"$ErrorActionPreference = 'Stop'\nImport-Module FailoverClusters\n{PORT}",
    "with ^ over several lines": PORT.replace(" /v", " ^\n  /v").replace(" /t", " ^\r\n/t"),
    "with ` over several lines": PORT.replace(" /v", " `\n>> /v"),
}


@pytest.mark.sampled(one_in=2)
@pytest.mark.parametrize("text", AROUND.values(), ids=AROUND)
def test_text_around_a_command_is_ignored(text: str) -> None:
    assert edits(text) == [("NODE1", "Port")]


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
@pytest.mark.parametrize("newline", ["\n", "\r\n", "\r"])
def test_runbook_is_read_as_saved_by_any_editor(encoding: str, newline: str) -> None:
    text = newline.join(["rem Größe", PORT, ""])
    assert edits(text.encode(encoding)) == [("NODE1", "Port")]


ELSEWHERE = {
    "a session": f"Enter-PSSession -ComputerName NODE2\n{PORT}\nexit",
    "a prompt": f"[node2]: PS C:\\> {PORT}\nExit-PSSession",
    "a block": f"Invoke-Command -ComputerName NODE2 -ScriptBlock {{ {PORT} }}",
    "a block before its node": f"icm {{ {PORT} }} -Cn NODE2",
    "a block of lines": f"Invoke-Command -ComputerName NODE2 -ScriptBlock {{\n    {PORT}\n}}",
    "psexec": f"psexec \\\\NODE2 -s {PORT}",
    "winrs": f"winrs -r:NODE2 {PORT}",
}


@pytest.mark.parametrize("text", ELSEWHERE.values(), ids=ELSEWHERE)
def test_command_runs_on_the_node_that_the_text_names(text: str) -> None:
    """And what comes after it is typed where the rest is."""
    assert edits(f"{text}\n{LEVEL}", on="node1") == [("NODE2", "Port"), ("NODE1", "Level")]


@pytest.mark.parametrize("wrapper", ["psexec", "winrs"])
def test_a_fix_changes_the_node_of_a_remote_program(wrapper: str) -> None:
    fix = failsim.check_procedure("x.txt", CLUSTER, text=ELSEWHERE[wrapper], fix=True).fix
    assert fix.text == ELSEWHERE[wrapper].replace("NODE2", "NODE1")


def test_a_service_is_started_where_it_was_stopped() -> None:
    text = f"net stop clussvc\n{PORT}\nnet start clussvc\ncluster node"
    run = run_once(failsim.runbook("x.txt", CLUSTER, text=text))
    assert run.resources["Spooler"] == {"state": "Online", "node": "NODE1"}  # NODE2 had it, and lost power
    assert run.writes["line 2"].cause is failsim.Cause.WRONG_NODE


def test_on_several_nodes_each_has_its_own_verdict() -> None:
    text = f"Invoke-Command NODE1,NODE2 {{ {PORT} }}"
    assert edits(text) == [("NODE1", "Port"), ("NODE2", "Port")]
    run = run_once(failsim.runbook("x.txt", CLUSTER, text=text))
    assert run.writes.labels == ("line 1 on NODE1", "line 1 on NODE2")


WAITS = {"timeout /t 30 /nobreak >nul": 30, "TIMEOUT 30": 30, "Start-Sleep -Seconds 30": 30, "sleep -m 2000": 2,
         "ping -n 31 127.0.0.1 > nul": 30, "ping NODE2": 3}  # fmt: skip


@pytest.mark.parametrize("wait", WAITS)
def test_waits_are_added_to_the_pace(wait: str) -> None:
    assert gaps(f"{PORT}\n{wait}\n{LEVEL}", pace="10s") == [10 + WAITS[wait]]


@pytest.mark.parametrize("line", ["{}; {}", "{} & {}", "Invoke-Command NODE1 {{\n{}\n{}\n}}"])
def test_commands_on_one_line_run_without_delay(line: str) -> None:
    assert gaps(f"{line.format(PORT, LEVEL)}\n{CMDLET}") == [0, 30]


def test_each_line_of_a_mixed_list_runs_in_its_own_shell() -> None:
    text = f"{CMDLET}\n{PORT} >nul 2>&1\nsc query Spooler\nreg add {SPOOLER} /v Id /d {{1-2}},$x /f"
    run = run_text(text)
    assert (run.passed, run.writes.labels) == (True, ("line 1", "line 2", "line 4"))
    assert run.to_json()["registry"]["NODE2"][SPOOLER]["Id"] == "{1-2},$x"


@pytest.mark.parametrize(("program", "data"), [("reg", r"C:\a;C:\b"), (r'"C:\Windows\System32\reg.exe"', "1")])
def test_a_line_for_cmd_is_not_read_as_powershell(program: str, data: str) -> None:
    run = run_text(f"{CMDLET}\n{program} add {SPOOLER} /v Path /d {data} /f")
    assert (run.passed, run.to_json()["registry"]["NODE2"][SPOOLER]["Path"]) == (True, data)


def test_an_error_in_a_cmdlet_can_skip_a_program() -> None:
    assert not run_text(f"Get-Item HKLM:\\SOFTWARE\\Contoso\\Spooler\\None -ErrorAction Stop\n{PORT}").writes


def test_an_exported_list_has_the_same_history() -> None:
    text = f"{CMDLET}\nEnter-PSSession NODE2\n{PORT} >nul\nexit\n{LEVEL}"
    built = failsim.runbook("x.txt", CLUSTER, text=text)
    writes = [run_once(each).to_json()["writes"] for each in (built, failsim.loads(built.text))]
    assert [(write["label"], write["node"], write["at"], write["fate"]) for write in writes[0]] == [
        (write["label"], write["node"], write["at"], write["fate"]) for write in writes[1]
    ]
    assert [write["node"] for write in writes[0]] == ["NODE1", "NODE2", "NODE1"]


@pytest.mark.parametrize(("joined", "data"), [("||", 8080), ("&&", 80)])
def test_commands_after_a_failure_follow_the_shell_rules(joined: str, data: int) -> None:
    text = f"reg query {SPOOLER}\\None {joined} {PORT}"
    run = run_once(failsim.runbook("x.txt", CLUSTER, text=text))
    assert run.to_json()["registry"]["NODE2"][SPOOLER]["Port"] == data


def test_lines_without_a_prompt_are_output_in_a_transcript() -> None:
    """Pasted from a terminal; a command without a prompt is one all the same."""
    text = f"C:\\>{PORT}\nThe operation completed successfully.\n\nC:\\>\n{LEVEL}\n    Port    REG_DWORD    0x50"
    assert edits(text) == [("NODE1", "Port"), ("NODE1", "Level")]


MISTAKES = {
    "rem x\n  cluster resource Spooler /ofline": "x.txt:2:28: 'cluster resource' has no switch '/ofline'; did you mean",
    f"C:\\> cls & {PORT} /k": f"x.txt:1:{len(PORT) + 13}: ",
    "reg add HKLM\\SOFTWARE\\X ^\n  /v Port ^\n    /t REG_WORD /d 1": "x.txt:3:8: unknown type 'REG_WORD'",
    "reg add HKLM\\SOFTWARE\\X ^\n  /v Port ^\n/d 1 ^f": "x.txt:3:6: unexpected argument 'f'",
    "\n[NODE7]: PS C:\\> cls": "x.txt:2:2: unknown node 'NODE7'; did you mean 'NODE",
    f"Invoke-Command NODE1,NODE3 {{ {PORT} }}": "x.txt:1:22: unknown node 'NODE3'",
    "Enter-PSSession NODE3\ncls": "x.txt:1:17: unknown node 'NODE3'",
    r"reg import \\files\changes\port.reg": r"x.txt:1:1: file '\\files\changes\port.reg' not found",
    "": "x.txt:1:1: the file is empty; ",
    "rem nothing": "x.txt:1:1: no commands found; ",
}


@pytest.mark.parametrize("text", MISTAKES)
def test_error_reports_its_location_in_the_text(text: str) -> None:
    assert str(mistake(text)).startswith(MISTAKES[text])


CUT = "is not valid UTF-16-LE; the file may be truncated or corrupt"


def test_non_text_input_is_reported() -> None:
    assert mistake(f"rem Größe\n{PORT}".encode("cp1252")) is None
    cut = mistake(PORT.encode("utf-16")[:-1])
    assert str(cut).startswith("x.txt:1:2: found a null byte: the file is binary, truncated")


@pytest.mark.slow
@given(
    before=st.lists(st.sampled_from([*AROUND.values(), "rem", "timeout 5"]), max_size=4),
    prompt=st.sampled_from(["", "C:\\>", "[NODE2]: PS C:\\> ", "\t", "cls & ", "psexec \\\\NODE1 "]),
    words=st.lists(st.sampled_from([" ", " ^\n", " ^\n    ", "  "]), min_size=4, max_size=4),
)
def test_error_location_points_to_the_word(before: list[str], prompt: str, words: list[str]) -> None:
    """Whatever stands before it, on its line or over several: editors jump to FILE:LINE:COLUMN."""
    command = "".join(f"{word}{gap}" for word, gap in zip(("cluster", "resource", "Spooler"), words, strict=False))
    text = "\n".join([*before, f"{prompt}{command}/ofline"])
    at = text.rindex("/ofline")
    line, column = text.count("\n", 0, at) + 1, at - text.rfind("\n", 0, at)
    if (error := mistake(text)) is not None:
        # A mix of batch and PowerShell syntax can have an error of its own.
        assume(str(error) != str(mistake(text.replace("/ofline", "/offline"))))
        assert str(error).startswith(f"x.txt:{line}:{column}: ")
    else:  # a script has no typing errors
        listed = [each.location.line for each in run_text(text).unresolved]
        first_line = text.count("\n", 0, text.rindex("cluster")) + 1
        assert any(first_line <= each <= line for each in listed)


PIECES = [
    *rb"""^ ` & ; " ' @ # > | { } \\ exit icm psexec Enter-PSSession ping C:\> $x , ||""".split(),
    *(b" ", b"\r", b"\n", b"\0", b"\xff", b"timeout /t 99999\n", b"[NODE2]: PS> ", "\u201c".encode()),
]


def mutated(rng: random.Random, data: bytes) -> bytes:
    """A text with a few things wrong."""
    for _ in range(rng.randint(1, 4)):
        at = rng.randrange(len(data) + 1)
        data = data[:at] + rng.choice((b"", rng.choice(PIECES))) + data[at + rng.choice((0, 0, 1, 9)) :]
    return data


@pytest.mark.long
@pytest.mark.parametrize("batch", range(2))
def test_mutated_runbook_is_read_or_rejected_with_a_location(batch: int) -> None:
    rng = random.Random(batch)
    texts = [path.read_bytes() for path in RUNBOOKS] + [text.encode() for text in (AROUND | ELSEWHERE).values()]
    read = 0
    for _ in range(sizes.GARBLED_TEXTS):
        data = mutated(rng, rng.choice(texts))
        error = mistake(data)
        if error is None:
            read += 1
            continue
        lines = re.split(rb"\r\n|\r|\n", data)
        assert 1 <= error.line <= len(lines), data
        assert 1 <= error.column <= len(lines[error.line - 1]) + 1, data
        assert "\n" not in str(error)
    assert 0 < read < sizes.GARBLED_TEXTS


@pytest.mark.parametrize("rest", ["% Terminate", "% { Stop-ClusterResource Spooler }"])
def test_a_command_with_unknown_input_does_not_run_without_it(rest: str) -> None:
    text = f"gwmi Win32_Process | {rest}\n{PORT}"
    assert run_once(failsim.runbook("x.txt", CLUSTER, text=text)).passed is None
