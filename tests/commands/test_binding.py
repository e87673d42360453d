"""One binder: a line asks for the same in `do:` and in a script. The expected errors are those of PowerShell 7.6."""

from __future__ import annotations

import pytest

from failsim.commands.arguments import ClusterNames, CommandError, CommandErrorCode, FileReaders
from failsim.commands.binding import Argument, bind
from failsim.commands.cmdlet_specs import SUPPORTED_CMDLETS, cmdlet
from failsim.commands.parse import parse_command
from failsim.commands.requests import Request
from failsim.scenario.script_protocol import Answer, Execute, Print, ScriptEnd
from failsim.scripts.environment import ScriptEnvironment
from failsim.scripts.powershell.script import script

NAMES = ClusterNames(("NODE1", "NODE2"), ("Web",), ("Site", "Disk"), {"SiteSvc": "Site"})
NO_FILES = FileReaders(lambda _: None, lambda _: None)


def plain(line: str) -> Request:
    return parse_command(line, NAMES, NO_FILES).request


def in_script(text: str) -> list[object]:
    """The requests of a script whose commands all succeed, and what it prints."""
    machine, found = script(text, ScriptEnvironment(NAMES, "NODE1")), list[object]()
    asked = machine.resume(None)
    while not isinstance(asked, ScriptEnd):
        if isinstance(asked, Execute | Print):
            found.append(asked.command.request if isinstance(asked, Execute) else asked.output)
        asked = machine.resume(Answer())
    return found


@pytest.mark.parametrize(
    ("line", "same_as"),
    [
        ("Suspend-ClusterNode NODE1 -Drain:$false", "Suspend-ClusterNode NODE1"),
        ("Suspend-ClusterNode NODE1 -Drain:0", "Suspend-ClusterNode NODE1"),
        ("Suspend-ClusterNode NODE1 -Drain:$null", "Suspend-ClusterNode NODE1 -Drain"),
        ("Suspend-ClusterNode NODE1 -dr:$true -Wait:$false", "Suspend-ClusterNode NODE1 -Drain"),
        ("Start-ClusterNode NODE2 -CQ:$false", "Start-ClusterNode NODE2"),
        ("Resume-ClusterNode NODE1 Immediate", "Resume-ClusterNode -Failback Immediate -Name NODE1"),
        ("Move-ClusterGroup -Node NODE2 Web -W 3", "Move-ClusterGroup Web NODE2 -Wait 3"),
        ("Start-ClusterGroup Web -IgnoreLocked -ChooseBestNode:$false -Verb", "Start-ClusterGroup Web"),
        ("Stop-ClusterResource -Name: Site -ErrorA Stop", "Stop-ClusterResource Site"),
        ("Set-ClusterOwnerNode -Res Site -Owners NODE2, NODE1", "Set-ClusterOwnerNode -Resource Site NODE2,NODE1"),
        ("Set-ClusterParameter -In Site Port -Value:5 -Delete:$false", "Set-ClusterParameter -InputObject Site Port 5"),
        ("Set-ClusterParameter -In Site Port -Value -x", "Set-ClusterParameter -InputObject Site Port '-x'"),
        ("Stop-Service -ServiceName SiteSvc", "Stop-Service SiteSvc"),
        ("New-Item HKLM:\\SOFTWARE\\A -Force:$false", "New-Item HKLM:\\SOFTWARE\\A"),
    ],
)
def test_a_line_gives_the_same_request_on_both_routes(line: str, same_as: str) -> None:
    assert plain(line) == plain(same_as)
    assert in_script(line) == [plain(same_as)]


@pytest.mark.parametrize(
    ("line", "code"),
    [
        ("Stop-ClusterResource Site,Disk", CommandErrorCode.WRONG_TYPE),
        ("Move-ClusterGroup Web -Node NODE1,NODE2", CommandErrorCode.WRONG_TYPE),
        ("Suspend-ClusterNode NODE1 -Drain:false", CommandErrorCode.WRONG_TYPE),
        ("Move-ClusterGroup -N Web", CommandErrorCode.AMBIGUOUS_PARAMETER),
        ("Stop-ClusterGroup Web -Err Stop", CommandErrorCode.AMBIGUOUS_PARAMETER),
        ("Stop-ClusterGroup Web -Verbose -vb", CommandErrorCode.DUPLICATE_PARAMETER),
        ("Stop-ClusterGroup -Name -IgnoreLocked", CommandErrorCode.MISSING_VALUE),
        ("Stop-ClusterGroup Web -IgnoreLocked $false", CommandErrorCode.EXTRA_ARGUMENT),
        ("Move-ClusterGroup Web -Confirm:$false", CommandErrorCode.UNKNOWN_PARAMETER),
    ],
)
def test_a_binding_error_is_the_same_on_both_routes(line: str, code: CommandErrorCode) -> None:
    with pytest.raises(CommandError) as caught:
        plain(line)
    assert caught.value.code is code
    found = in_script(f"try {{ {line} }} catch {{ Stop-ClusterResource Disk -Wait $_.FullyQualifiedErrorId.Length }}")
    assert found == [plain(f"Stop-ClusterResource Disk -Wait {len(code.value)}")]


def test_whatifpreference_does_not_stop_a_cmdlet_without_whatif() -> None:
    text = "$WhatIfPreference = $true; Stop-ClusterNode NODE2; Stop-ClusterGroup Web"
    assert in_script(text) == [plain("Stop-ClusterGroup Web")]


def test_a_large_number_without_a_type_is_a_qword() -> None:
    line = "New-ItemProperty HKLM:\\SOFTWARE\\A Size -Value 3000000000"
    assert plain(line).value == plain(f"{line} -PropertyType QWord").value


def test_a_parameter_that_is_not_listed_is_not_modelled() -> None:
    arguments = [Argument("Depth"), Argument("", 2), Argument("", "x")]
    assert bind(cmdlet("Get-Thing", "Path", "", "Path"), arguments).unmodelled == ["Depth"]
    assert bind(SUPPORTED_CMDLETS["Start-ClusterGroup"], [Argument("Choose")]).unmodelled == ["ChooseBestNode"]


@pytest.mark.parametrize(
    ("line", "code"),
    [
        ("Start-ClusterGroup Web -ChooseBestNode", CommandErrorCode.NOT_MODELLED),
        ("sc delete SiteSvc", CommandErrorCode.NOT_MODELLED),
        ("reg query HKCU\\Software", CommandErrorCode.OTHER_HIVE),
        ('cluster group "Cluster Group"', CommandErrorCode.CORE_OBJECT),
        ("cluster group Wbe", CommandErrorCode.UNKNOWN_NAME),
        ("net stop w32time", CommandErrorCode.UNCLUSTERED_SERVICE),
        ("net stop rpcss /y", CommandErrorCode.UNCERTAIN_SERVICE),
    ],
)
def test_an_error_has_a_code(line: str, code: CommandErrorCode) -> None:
    with pytest.raises(CommandError) as caught:
        plain(line)
    assert caught.value.code is code
