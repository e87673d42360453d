"""A `do:` step has the effect of the same `script:` step, or a warning says how it differs."""

import pytest

import failsim
from failsim.stored.inputs import IS_TOKEN
from tests.support.input_errors import list_errors
from tests.support.runs import run_once
from tests.support.two_role_checks import CLUSTER, EDIT, UNDO

ADD = r"reg add HKLM\SOFTWARE\App /f /v"


def load(lines):
    return CLUSTER.steps({"do": lines}).load()


def list_warnings(lines):
    return [warning.problem for warning in load(lines).origin.warnings]


@pytest.mark.parametrize(("argument", "name"), [("$env:COMPUTERNAME", "B"), ("'Level'", "Level")])
def test_powershell_expands_the_arguments_of_a_remote_program(argument, name):
    run = run_once(load(f"Invoke-Command B {{ {ADD} {argument} }}"))
    assert [write.value for write in run.writes] == [name]


@pytest.mark.parametrize(
    ("lines", "warning"),
    [
        ([f"set X=1& {ADD} A", f"{ADD} B /d %X%"], "'%X%' can be a variable"),
        (f"Invoke-Command A {{ {ADD} B /d $env:X }}", "'$env:X' can be a variable"),
        (f"{ADD} B /d $port", "'$port' can be a variable"),
        (f"{EDIT} -ErrorAction Stop; {UNDO}", "the error action 'Stop' does not stop"),
        (["$ErrorActionPreference = 'Stop'", EDIT, UNDO], "the error action 'Stop' does not stop"),
        (f'Invoke-Command A {{ {ADD} B /d "" }}', "Windows PowerShell 5.1 drops it"),
    ],
)
def test_a_difference_from_the_shell_is_an_error(lines, warning):
    (problem,) = list_errors(load, lines)
    assert warning in problem


@pytest.mark.parametrize(
    "line",
    [
        f"{ADD} B /t REG_EXPAND_SZ /d %SystemRoot%",
        f"{ADD} B /d caf%C3%A9%20",
        f"{ADD} B /d MSSQL$PROD",
        f'{ADD} B /d ""',
        f"{EDIT}; {UNDO} -ErrorAction Stop",
    ],
)
def test_a_line_without_a_difference_gets_no_warning(line):
    assert list_warnings(line) == []


def test_a_quoted_redirection_sign_is_data():
    (command,) = load(f"Invoke-Command B {{ {ADD} X /d 'a>b' }}").steps[0].act.commands
    assert command.request.value.plain() == "a>b"


@pytest.mark.parametrize("others", [[], [f"{ADD} X & {ADD} Y"]])
@pytest.mark.parametrize(
    "line",
    [
        "taskkill /f /im AppSvc.exe /im helper.exe",
        "taskkill /f /pid 12 /im AppSvc.exe",
        "taskkill /f /s ELSEWHERE /im AppSvc.exe",
        """wmic service where "name='AppSvc' or name='Helper'" call stopservice""",
        "wmic /node:A,ELSEWHERE service where name='AppSvc' call stopservice",
        "wmic /node:@nodes.txt service where name='AppSvc' call stopservice",
        "shutdown /r /m ELSEWHERE",
        f'''powershell -Command "{ADD} X /d ''"''',
    ],
)
def test_a_further_target_is_an_error_and_in_a_token_inconclusive(line, others):
    cluster = CLUSTER.resource("G", "App", parameters={"ServiceName": "AppSvc"})
    with pytest.raises(failsim.ScenarioError):
        cluster.steps({"do": [line, *others]}).load()
    with IS_TOKEN.set(True):
        scenario = cluster.steps({"do": [line, *others]}).load()
    assert run_once(scenario).passed is None
