"""Host cmdlets: output, prompts, sleep, and date and time.

Sources:  the cmdlets' documentation (Microsoft.PowerShell.Utility).
"""

import math
import re

from failsim.history.account import REPORTED
from failsim.scenario.script_protocol import Pause, TimeQuery
from failsim.scripts.powershell.library.analysis.tallies import locate_endless_wait
from failsim.scripts.powershell.library.declared import Phase, Take, declare
from failsim.scripts.powershell.library.jobs import record_early_output, stretch_sleep
from failsim.scripts.powershell.library.output import find_argument
from failsim.scripts.powershell.runtime import dates, opaque_types, operators
from failsim.scripts.powershell.runtime.binding import (
    BINDING,
    COMMON,
    COMMON_SWITCHES,
    cmdlet,
    expand_arguments,
    invalid_argument,
)
from failsim.scripts.powershell.runtime.frames import PipelineStage
from failsim.scripts.powershell.runtime.members import get
from failsim.scripts.powershell.runtime.state import SILENT_ACTIONS, STOP_ACTIONS, PSState
from failsim.scripts.powershell.runtime.statics import STOPWATCH
from failsim.scripts.powershell.runtime.values import (
    NOTHING,
    TIME_UNITS,
    UNKNOWN_DETAILS,
    UNKNOWN_MESSAGE,
    Array,
    Assumed,
    Date,
    PSObject,
    PSValue,
    ScriptError,
    TimeSpan,
    Unknown,
    UnknownValueError,
    convert,
    expect,
    find_assumed,
    has_member,
    has_type_suffix,
    is_object,
    not_modelled_error,
    to_lower_string,
    to_ps_string,
    truth,
    unroll,
)
from failsim.scripts.questions import ask_condition, report_handler, report_logged
from failsim.syntax.reason import Reason


def _write_output(shell: PSState, stage: PipelineStage, item: PSValue) -> None:
    shell.write(unroll(stage.get("InputObject", [])) if item is NOTHING else [item], stage.out)


def _begin_output(shell: PSState, stage: PipelineStage) -> None:
    """Collect the arguments of `Write-Output`. Unrecognized parameters are output too."""
    rest = list(expand_arguments(shell, stage.call))
    objects: list[PSValue] = []
    no_enumerate = False
    while rest:
        kind, name, value, _ = rest.pop(0)
        low = name.lower()
        if kind == "value" or "inputobject".startswith(low):
            if kind != "parameter":
                objects.append(value)
        elif "noenumerate".startswith(low):
            no_enumerate = kind == "parameter" or truth(value)
        elif low in COMMON:
            if kind == "parameter":
                del rest[:1]  # skip its value
        elif low not in COMMON_SWITCHES:
            objects += [f"-{name}"] if kind == "parameter" else [f"-{name}:", value]

    # A single list is output element by element, unless -NoEnumerate is given.
    if not no_enumerate and len(objects) == 1 and isinstance(objects[0], list):
        objects = objects[0]
    stage.arguments = {"InputObject": Array(objects)}


def _begin_host(shell: PSState, stage: PipelineStage) -> None:
    words = []
    rest = list(expand_arguments(shell, stage.call))
    while rest:
        kind, name, value, _ = rest.pop(0)
        if kind == "parameter" and name.lower() not in ("nonewline", "nonew", "object", "message"):
            del rest[:1]  # skip the value of a color or separator parameter
        elif kind == "value" or (kind == "named" and name.lower() in ("object", "message")):
            words.append(value)
    stage.arguments = {"InputObject": words}


def _write_host(shell: PSState, stage: PipelineStage, item: PSValue) -> None:
    _merge_stream(shell, stage)
    report_logged(stage.text)
    if has_member(item, UNKNOWN_DETAILS):  # `2>&1 | Write-Host` shows the error
        report_logged(item.text or "")
    # A message that only a failure leads to shows that the script has noticed it.
    report_handler(at=shell.location())
    if shell.result is not None:
        words = stage.get_list("InputObject") if item is NOTHING else [item]
        shell.said.append(" ".join(map(to_ps_string, words)))


def get_message(value: PSValue) -> str:
    """Return an error's text, or a placeholder if it is unknown, so that the error is still raised."""
    try:
        return find_assumed([value]) or to_ps_string(value)
    except UnknownValueError as error:
        return Assumed(UNKNOWN_MESSAGE, error.value.why)


def _write_error(shell: PSState, stage: PipelineStage, item: PSValue) -> None:
    text = get_message(stage.get_first("Message", "Exception", "ErrorRecord", default=item))
    name = get_message(stage.get("ErrorId", text))
    action = shell.preference(stage.error_action)
    shell.complained |= action not in SILENT_ACTIONS
    report_handler(REPORTED if action == "continue" else None, shell.location())
    record = stage.get_first("ErrorRecord", "Message")
    if is_object(record, "System.Management.Automation.ErrorRecord") and _keeps_record(shell, stage):
        shell.add_to_error_variables(record, shell.frames)
        shell.then(PSState.complain_remote, record, stage.error_action)
        return
    shell.complain(ScriptError(name, text, "Microsoft.PowerShell.Commands.WriteErrorException"), stage.error_action)


def _keeps_record(shell: PSState, stage: PipelineStage) -> bool:
    """Whether `Write-Error` writes the same error again, rather than a new one with its text.

    `Write-Error $_` does in PowerShell 7.6 (recorded), but `-ErrorRecord` is not positional in Windows PowerShell.
    Both are checked if the script could tell them apart, by `$Error` or by a typed `catch`.
    """
    if "ErrorRecord" in stage.arguments:
        return True
    stops = shell.preference(stage.error_action) in STOP_ACTIONS and shell.is_in_try()
    if find_argument(shell, stage, "message") or not (stops or re.search(r"(?i)[$:]error\b", shell.code.source.bare)):
        return False
    text = "Write-Error passes on the original error"
    return bool(ask_condition(shell.location(), text, identity=text))


_STREAMS = {"Write-Warning": 3, "Write-Verbose": 4, "Write-Debug": 5, "Write-Information": 6, "Write-Host": 6}


def _merge_stream(shell: PSState, stage: PipelineStage, _: object = None) -> None:
    """Apply a redirection such as `3>&1`: the message becomes output of the innermost command that has it."""
    why = f"depends on the redirected output of {stage.command_name}, which is not simulated"
    shell.merge_into_output(str(_STREAMS[stage.command_name]), [Unknown(why)])


def _write_warning(shell: PSState, stage: PipelineStage, _: object) -> None:
    _merge_stream(shell, stage)
    report_logged(stage.text)
    given = find_argument(shell, stage, "warningaction") or [shell.variable("warningpreference")]
    action = to_lower_string(given[0])
    report_handler(None if action in SILENT_ACTIONS else REPORTED, shell.location())
    error = shell.variable("_")
    is_in_handler = has_type_suffix(error, "ErrorRecord")
    shell.complained |= shell.has_caught and is_in_handler and action not in SILENT_ACTIONS
    if action == "stop":
        text = "The command stopped because the warning action is set to Stop."
        shell.complain(ScriptError("ActionPreferenceStop", text), "stop")


def _sleep(shell: PSState, stage: PipelineStage, _: object) -> None:
    length = 0.0
    for name, unit in (("Seconds", 1_000_000), ("Milliseconds", 1000), ("Duration", 1_000_000)):
        value = stage.get(name)  # $null converts to 0
        length += value.length if isinstance(value, TimeSpan) else expect(convert("double", value), float) * unit
    if not 0 <= length <= 2**52:
        raise invalid_argument("The Start-Sleep duration is out of range.")
    record_early_output(shell)
    shell.send(Pause(stretch_sleep(shell, round(length)), endless_at=locate_endless_wait(shell)))


def _get_date(shell: PSState, stage: PipelineStage, _: object) -> None:
    if (given := stage.get("Date")) is None:
        shell.then(_date_then, stage, ask=TimeQuery())
        return
    if dates.is_time_of_day(given):  # such as '22:00', which means today
        shell.reads_time()
    shell.emit(stage, _apply_format(expect(convert("datetime", given), Date), stage))


def _date_then(shell: PSState, stage: PipelineStage) -> None:
    now = Date(shell.reply.now)
    shell.emit(stage, shell.mark_time(now, _apply_format(now, stage)))


def _apply_format(date: Date, stage: PipelineStage) -> Date | str | Unknown:
    form = stage.get("Format")
    if "UFormat" in stage.arguments and (form := dates.convert_uformat(stage.get_text("UFormat"))) is None:
        return Unknown(dates.UNKNOWN_DATE)
    return date if form is None else dates.format_assumed(date, to_ps_string(form))


def push_time(shell: PSState, which: str, of: PSValue = None) -> None:
    """Evaluate `[datetime]::Now`, start a stopwatch, or read its elapsed time.

    `which`: `now`, `today`, `watch` (start one), `elapsed` or `elapsedmilliseconds`. `of`: the stopwatch to read.
    """
    now = shell.reply.now
    result: PSValue = Date(now - now % 86_400_000_000 if which == "today" else now)
    if which == "watch":
        result = PSObject(STOPWATCH, Started=result, IsRunning=True)
    elif which.startswith("elapsed"):
        started = expect(of, PSObject).get("Started")
        if not isinstance(started, Date):
            raise not_modelled_error("a stopwatch whose start time was replaced")
        length = TimeSpan(now - started.at)
        result = length if which == "elapsed" else get(length, "TotalMilliseconds")
    shell.run_frame().top = result


def _new_span(shell: PSState, stage: PipelineStage, _: object) -> None:
    if ends := [name for name in ("Start", "End") if stage.get(name) is not None]:
        shell.then(_span_then, stage, ask=None if len(ends) == 2 else TimeQuery())
        return

    units = TIME_UNITS.items()  # one that is not given converts to 0
    length = sum(expect(convert("double", stage.get(unit.title())), float) * size for unit, size in units)
    if not math.isfinite(length):
        raise ScriptError("CannotConvertArgumentNoMessage", "The New-TimeSpan length is not a finite number.", BINDING)
    shell.emit(stage, TimeSpan(round(length)))


def _span_then(shell: PSState, stage: PipelineStage) -> None:
    """Compute the time span. A missing start or end defaults to now."""
    now = Date(shell.answer.now if shell.answer is not None else 0)
    start, end = (convert("datetime", stage.get(name) or now) for name in ("Start", "End"))
    shell.emit(stage, operators.subtract(end, start))


def _get_random(shell: PSState, stage: PipelineStage, _: object) -> None:
    """Output an Unknown that may be any of the input objects."""
    shell.emit(stage, Unknown("depends on the result of Get-Random", among=tuple(stage.get_list("InputObject"))))


def _read_host(shell: PSState, stage: PipelineStage, _: object) -> None:
    """Output an unknown answer."""
    if stage.get("AsSecureString"):
        shell.emit(stage, opaque_types.create("SecureString", []))
        return
    fix = "replace the prompt with a parameter, and pass its value after '--'"
    why = Reason("depends on the user's answer to Read-Host, which is unknown", fix)
    shell.mark_loops("waited")
    shell.emit(stage, Unknown(why, single=True))


CMDLETS = declare(
    cmdlet("Write-Output", "InputObject", "NoEnumerate", "InputObject"),
    cmdlet("Write-Host"),
    cmdlet(
        "Write-Error", "Message Exception ErrorRecord Category ErrorId TargetObject RecommendedAction", "", "Message"
    ),
    cmdlet("Start-Sleep", "Seconds Milliseconds Duration", "", "Seconds"),
    cmdlet("Get-Date", "Date Format UFormat DisplayHint", "", "Date"),
    cmdlet("New-TimeSpan", "Start End Days Hours Minutes Seconds", "", "Start End"),
    cmdlet("Get-Random", "InputObject Maximum Minimum SetSeed", "", "Maximum"),
    cmdlet("Read-Host", "Prompt", "AsSecureString MaskInput", "Prompt"),
)
BEGIN: dict[str, Phase] = {"Write-Output": _begin_output, "Write-Host": _begin_host}
TAKE: dict[str, Take] = {
    "Write-Output": _write_output,
    "Write-Host": _write_host,
    "Write-Error": _write_error,
    "Write-Warning": _write_warning,
    **dict.fromkeys(("Write-Verbose", "Write-Debug", "Write-Information"), _merge_stream),
    "Start-Sleep": _sleep,
    "Get-Date": _get_date,
    "New-TimeSpan": _new_span,
    "Get-Random": _get_random,
    "Read-Host": _read_host,
}
