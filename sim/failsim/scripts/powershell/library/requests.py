"""Helpers with which cmdlets send queries and changes to the simulator."""

from failsim.commands.reasons import DESCRIBE_INPUT
from failsim.commands.requests import Command, Request
from failsim.commands.requests import Shell as Tool
from failsim.scenario.script_protocol import NOT_FOUND_ERROR, Execute, Query
from failsim.scripts.powershell.runtime.frames import PipelineStage
from failsim.scripts.powershell.runtime.state import Args, PSState, Then
from failsim.scripts.powershell.runtime.values import PSValue, ScriptError, Unknown, to_ps_string
from failsim.syntax.quoting import quote_powershell
from failsim.syntax.reason import Reason

ALREADY_EXISTS = "ERROR_ALREADY_EXISTS"
NO_TARGET = Reason("the command found nothing to change", DESCRIBE_INPUT)


def send_query(
    shell: PSState,
    request: Request,
    then: Then[*Args],
    *arguments: *Args,
    only_value: str | None = None,
    node: str | None = None,
    selected: str | None = None,
    service_on: str = "",
) -> None:
    """Send a read-only request, then run the continuation `then`. For the keyword arguments, see `Query`."""
    command = Command("", Tool.POWERSHELL, request)
    is_internal = (stage := shell.acting()) is not None and not stage.command_name.startswith(("Get-", "Test-"))
    query = Query(
        command,
        node or shell.node,
        only_value=only_value,
        selected=selected,
        is_internal=is_internal,
        service_on=service_on,
    )
    shell.then(then, *arguments, ask=query)


def send_change(shell: PSState, text: str, request: Request, line: int, then: Then[*Args], *arguments: *Args) -> None:
    """Send a request that changes state, then run the continuation `then`."""
    command = Command(text, Tool.POWERSHELL, request)
    shell.then(then, *arguments, ask=Execute(command, format_label(shell, line), shell.node))


def format_label(shell: PSState, line: int) -> str:
    return f"line {line} on {shell.node}" if shell.node else f"line {line}"


def format_command(name: str, *given: tuple[str, PSValue]) -> str:
    """Format a command line with its variables expanded."""
    words = [name]
    for parameter, value in given:
        if value is True:
            words.append(f"-{parameter}")
        elif value is not None:
            words += [f"-{parameter}", format_argument(value)]
    return " ".join(words)


def format_argument(value: PSValue) -> str:
    if isinstance(value, list):
        return ",".join(map(format_argument, value)) or "@()"
    if isinstance(value, bool):
        return f"${str(value).lower()}"
    if type(value) is Unknown:
        return value.expression or "(unknown)"
    text = to_ps_string(value)
    is_plain = text and all(char.isalnum() or char in "\\:._-/%*" for char in text) and text[0] not in "-%"
    if isinstance(value, str) and not is_plain:
        return quote_powershell(text, verbatim=True)
    if isinstance(value, str) and text[:1].isdigit() and text.replace(".", "").isalnum():
        return quote_powershell(text)
    return text


def make_method_stage(shell: PSState) -> PipelineStage:
    """Return a stage for a method call or an assignment. Its error is an exception, which a handler catches."""
    return PipelineStage(None, None, error_action="stop" if shell.is_in_try() else "")


def report_result(shell: PSState, stage: PipelineStage, hands_on: PSValue = None) -> None:
    """Report the error of a completed change, or output `hands_on` if it succeeded."""
    answer = shell.reply
    if answer.status or answer.error:
        text = answer.output.splitlines()[-1] if answer.output else to_ps_string(answer.error)
        name = {ALREADY_EXISTS: "IOException", NOT_FOUND_ERROR: "PathNotFound"}.get(answer.error or "", "CommandFailed")
        kind = "Management.Automation.ItemNotFoundException" if name == "PathNotFound" else "IO.IOException"
        shell.complain(ScriptError(name, text, f"System.{kind}"), stage.error_action, shown=True)
    elif hands_on is not None:
        shell.emit(stage, hands_on)


def report_missing_target(shell: PSState, stage: PipelineStage, error: str = "") -> None:
    """Mark the command as unresolved because one target does not exist, even if its other targets do."""
    why = Reason(f"the command fails: {error}", DESCRIBE_INPUT) if error else NO_TARGET
    shell.get_evidence(stage).miss(stage.call.point, why)
