"""A procedure's writes of one value are judged on all nodes together."""

from __future__ import annotations

import pytest

import failsim
from tests.support.builder import do, fault, nodes
from tests.support.runs import run_once

CLUSTER = (
    nodes("ALDER", "BIRCH", profile="wsfc")
    .checkpoint("Role", "App", r"SOFTWARE\Lark\App", Workers=4)
    .key(r"SOFTWARE\Lark\Trace", Level=1)
    .key(r"SOFTWARE\Lark\Trace", on="ALDER", Path=r"C:\one")
    .key(r"SOFTWARE\Lark\Trace", on="BIRCH", Path=r"D:\two")
)
TRACE = r"HKLM:\SOFTWARE\Lark\Trace"
BOTH = "ALDER, BIRCH"
OWN_NAME = 'File "$env:COMPUTERNAME.log"'


def edit(nodes: str, what: str) -> str:
    return f"Invoke-Command {nodes} {{ Set-ItemProperty {TRACE} {what} }}\n"


@pytest.mark.quick(one_in=5)
@pytest.mark.parametrize(
    ("text", "passed"),
    [
        (edit(BOTH, "Level 5") + edit(BOTH, "Level 1"), True),
        (edit(BOTH, "Level 5") + edit("ALDER", "Level 1"), False),
        (edit("ALDER", "Level 5") + edit(BOTH, "Level 1"), False),
        (edit(BOTH, OWN_NAME), True),
        (edit(BOTH, OWN_NAME) + edit(BOTH, "File none"), True),
        (edit(BOTH, f'Path "$((Get-ItemProperty {TRACE}).Path);E:"'), True),
        (edit(BOTH, "Address (@{ALDER = '10.0.0.1'; BIRCH = '10.0.0.2'}[$env:COMPUTERNAME])"), True),
        (edit("ALDER", "Address 10.0.0.1") + edit("BIRCH", "Address 10.0.0.2"), False),
        (edit("ALDER", OWN_NAME), False),
        (edit(BOTH, OWN_NAME) + edit("BIRCH", "File none"), False),
        (f"foreach ($n in 'ALDER', 'BIRCH') {{ $i++; {edit('$n', 'Level (5 + $using:i)')} }}", False),
        (f"$f = 'x'; foreach ($n in 'ALDER', 'BIRCH') {{ {edit('$n', 'File $using:f')} $f = $n }}", False),
    ],
)
def test_value_without_a_checkpoint(text: str, passed: bool) -> None:
    assert run_once(failsim.runbook("a.ps1", CLUSTER.load(), text=text)).passed is passed


@pytest.mark.parametrize(("on_owner", "fate"), [(8, "kept"), (9, "lost")])
def test_crash_of_a_passive_node_loses_nothing_that_the_owner_saved(on_owner: int, fate: str) -> None:
    add = r"reg add HKLM\SOFTWARE\Lark\App /v Workers /t REG_DWORD /f /d"
    steps = do(f"{add} {on_owner}", on="ALDER"), do(f"{add} 8", on="BIRCH"), fault("crash", "BIRCH")
    run = CLUSTER.steps(*steps).expect(changes="survive").run()
    assert [write.fate for write in run.writes] == ["kept", fate]


REPLICAS = nodes("A", "B", sql_server={"version": 2019, "availability_group": "Sales", "listener": "SALESLSN"})
PARAMETERS = r"SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.MSSQLSERVER\MSSQLServer\Parameters"


@pytest.mark.quick(one_in=3)
@pytest.mark.parametrize(
    ("on_a", "on_b", "passed"),
    [
        ("4=-T3226", "5=-T3226", True),
        ("4=-T1222", "", True),
        ("3=", "3=-T1222 4=", True),
        ("4=-T3226", "", False),
        ("4=-T3226", "6=-T3226", False),
        ("4=-T3226", "4=-T3226", True),
        ("4=-T3226", "5=-T3227", False),
        ("3=", "", False),
        ("", "3=-T1222 4=", False),
        ("4=-T3226 4=", "5=-T3226", False),
    ],
)
def test_startup_parameters_are_compared_whatever_their_numbers(on_a: str, on_b: str, passed: bool) -> None:
    lines = []
    for node, edits in (("A", on_a), ("B", on_b)):
        for number, data in (each.split("=") for each in edits.split()):
            target = rf'"\\{node}\HKLM\{PARAMETERS}" /v SQLArg{number} /f'
            lines.append(f"reg add {target} /d {data}" if data else f"reg delete {target}")
    cluster = REPLICAS.key(PARAMETERS, on="A", SQLArg3="-T4199").key(
        PARAMETERS, on="B", SQLArg3="-T4199", SQLArg4="-T1222"
    )
    assert run_once(failsim.runbook("a.cmd", cluster, text="\n".join(lines))).passed is passed


@pytest.mark.parametrize(("flags", "passed"), [((1222, 3226), True), ((1222,), False)])
def test_trace_flags_may_be_added_to_unknown_lists_in_any_order(flags: tuple[int, ...], passed: bool) -> None:
    add = "Set-DbaStartupParameter -Confirm:$false -SqlInstance"
    text = "\n".join([f"{add} A -TraceFlag 3226, 1222", *(f"{add} B -TraceFlag {flag}" for flag in flags)])
    assert run_once(failsim.runbook("a.ps1", REPLICAS, text=text)).passed is passed
