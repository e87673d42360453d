"""failsim's own readers take each suggested command for the write that it was made from."""

from __future__ import annotations

import pytest

import failsim
from failsim.history import events
from failsim.judge.fixes.suggested_cluster_commands import CommandWriter
from failsim.registry import Value
from failsim.registry.values import Type
from tests import sizes
from tests.support.clusters import STRING_VALUE
from tests.support.runs import run_once
from tests.syntax.quoting import cases

LOOP = "setlocal enabledelayedexpansion\nfor %%i in (1) do (\n{}\n)"
READERS = {
    "PowerShell script": ("a.ps1", "{}", CommandWriter("wsfc")),
    "batch file": ("a.cmd", "{}", CommandWriter("wsfc", batch=True)),
    "loop with delayed expansion": ("a.cmd", LOOP, CommandWriter.of(LOOP, "wsfc", batch=True)),
    "PowerShell prompt": (None, "{}", CommandWriter("wsfc")),
    "cmd prompt": (None, "{}", CommandWriter("nt4")),
}


def read_back(reader: str, event: events.Write) -> None:
    file, frame, tool = READERS[reader]
    line = tool.edit(event, "N1")
    assert line is not None
    if file is None:
        scenario = STRING_VALUE.steps(line).load()
    else:
        scenario = failsim.runbook(file, STRING_VALUE.load(), text=frame.format(line))
    run = run_once(scenario)
    made = [(each.key, each.value, each.data) for each in run.history if isinstance(each, events.Write)]
    assert made[-1:] == [(event.key, event.value, event.data)], line
    assert not run.unresolved, line


@pytest.mark.parametrize("reader", READERS)
def test_random_writes_are_read_back(reader: str) -> None:
    for seed in range(sizes.QUOTED_READ_BACK):
        read_back(reader, cases.random_write(seed, cases.ANY))


def test_big_endian_numbers_keep_their_bytes() -> None:
    read_back("cmd prompt", cases.write(cases.HOME, "a", Value.dword_big_endian(1)))


@pytest.mark.parametrize(
    ("tool", "data", "ending"),
    [
        (CommandWriter("wsfc"), "two words", '/d "two words" /f'),
        (CommandWriter("wsfc"), "MSSQL$CRM", "/d 'MSSQL$CRM' /f"),
        (CommandWriter("wsfc"), r"%SystemRoot%\x", r"/d '%SystemRoot%\x' /f"),
        (CommandWriter("wsfc"), "C:\\Logs\\", r"/d 'C:\Logs\' /f"),
        (
            CommandWriter("wsfc"),
            "C:\\My Logs\\",
            r'-Type String -Value "C:\My Logs\" }',
        ),  # 5.1 would give reg.exe a quote
        (CommandWriter("nt4"), "C:\\My Logs\\", r'/d "C:\My Logs\\" /f'),
        (CommandWriter("nt4"), r"%A%\Logs\%B%", r'/d "%"A"%\\"Logs"\%"B"%" /f'),
        (CommandWriter("nt4"), r'"C:\a b.exe" -k', r'/d "\"C:\a b.exe\" -k" /f'),
        (CommandWriter("nt4", batch=True), r"%A%\x!", r'/d "%%A%%\x!" /f'),
    ],
)
def test_common_data(tool: CommandWriter, data: str, ending: str) -> None:
    assert str(tool.edit(cases.write(cases.HOME, "a", Value.sz(data)), "N1")).endswith(ending)


@pytest.mark.parametrize(
    "value",
    [
        Value.sz("(masked 1a2b)"),
        Value.sz("(not collected)"),
        Value.expand_sz("app.exe -P (masked)"),
        Value.multi_sz(["a", "(masked)"]),
        Value(Type.RESOURCE_LIST, b"\1"),
        Value(Type.SZ, b"a\0"),
    ],
)
def test_no_command_for_masked_data_or_bytes_that_it_would_change(value: Value) -> None:
    assert [tool.edit(cases.write(cases.HOME, "a", value), "N1") for _, _, tool in READERS.values()] == [None] * 5


def test_a_repeated_command_is_written_for_the_shell_of_its_block() -> None:
    restore = r"reg restore HKLM\SOFTWARE\MSSQL$CRM 100%.hiv"
    assert CommandWriter("nt4").repeat(restore) == restore
    assert CommandWriter("wsfc").repeat(restore) == r"& reg restore 'HKLM\SOFTWARE\MSSQL$CRM' 100%.hiv"
    assert CommandWriter("nt4", batch=True).repeat(restore) == r'reg restore HKLM\SOFTWARE\MSSQL$CRM "100%%.hiv"'
    assert CommandWriter("nt4").repeat(r"Clear-Item HKLM:\A") == r'powershell -Command "Clear-Item HKLM:\A"'
