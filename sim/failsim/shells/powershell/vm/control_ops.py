"""VM instructions for control flow: conditions, loops, calls, errors, and starting a pipeline.

Sources:  about_If, about_For, about_Foreach, about_Switch, about_Return, about_Throw, about_Try_Catch_Finally.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from failsim.history.account import MISSING_INPUT
from failsim.shells.powershell.library.skipped import EffectAnalysis, is_create_if_missing, skip_branch
from failsim.shells.powershell.runtime import members, operators, values
from failsim.shells.powershell.runtime.command_sites import COMMAND
from failsim.shells.powershell.runtime.compiler import Code, Parameter, SkippedBranch
from failsim.shells.powershell.runtime.frames import (
    CallFrame,
    Continuation,
    Invocation,
    PipelineFrame,
    PipelineStage,
    Scope,
)
from failsim.shells.powershell.runtime.parameters import convert_argument
from failsim.shells.powershell.runtime.state import PSState
from failsim.shells.powershell.runtime.values import (
    Array,
    PSObject,
    ScriptError,
    Unknown,
    UnknownValueError,
    nothing_to_null,
)
from failsim.shells.powershell.vm import value_ops
from failsim.shells.powershell.vm.value_ops import truth_or_unknown
from failsim.shells.protocol import Skipped
from failsim.shells.reasons import DESCRIBE_INPUT, Reason, needs_edit_reason


def _jump(shell: PSState, frame: CallFrame, to: int, why: str = "") -> None:
    """Jump to `to`. The instructions in between are recorded as skipped only if there is a reason (`why`)."""
    if why:
        shell.skip(frame, to, why)
    frame.at = to


def _unless(shell: PSState, frame: CallFrame, to: int, after: int, doubt: SkippedBranch) -> None:
    holds = _condition(shell, frame, after, doubt)
    if holds is False:
        shell.skip(frame, to, f"the condition on {shell.location()} is false")


def _while(shell: PSState, frame: CallFrame, end: int, doubt: SkippedBranch) -> None:
    """Test a loop condition. If the loop could change something, mark its entry on the first iteration."""
    holds, loop = _condition(shell, frame, end, doubt), frame.open[-1]
    had_round = len(loop[4]) > 3
    if holds is False:
        if not had_round:
            _never_loops(shell, doubt)
        frame.at = end
    elif holds and not had_round and doubt.points & shell.evidence_of(doubt.source).suspects:
        frame.open[-1] = (*loop[:4], (*loop[4], True))


def _never_loops(shell: PSState, body: SkippedBranch) -> None:
    why = Reason(f"the loop on {shell.location()} ran zero times", DESCRIBE_INPUT)
    shell.evidence_of(body.source).miss(body.points, why)


def _condition(shell: PSState, frame: CallFrame, after: int, doubt: SkippedBranch) -> bool | None:
    """Pop and test a condition. If it is unknown, skip to `after` and return None."""
    holds = truth_or_unknown(shell, frame.values.pop())
    if type(holds) is Unknown and is_create_if_missing(shell, frame, holds, doubt):
        holds = holds.among[0]
    if type(holds) is Unknown:
        skip_branch(shell, frame, holds, doubt, after)
        return None
    return bool(holds)


def _section(shell: PSState, frame: CallFrame, code: Code) -> None:
    """Run `begin`, `process` or `end` of a script or block that has no input from a pipe."""
    shell.call(code, frame.scope, frame.outs[-1])


def _unsupported(shell: PSState, _: CallFrame, what: str, body: SkippedBranch) -> None:
    shell.evidence_of(body.source).miss(body.points, f"code inside '{what}' is not analyzed")


def _again(shell: PSState, frame: CallFrame, to: int, until: bool, doubt: SkippedBranch) -> None:
    """Test whether a `do` loop repeats."""
    holds = truth_or_unknown(shell, frame.values.pop())
    if type(holds) is Unknown:
        skip_branch(shell, frame, holds, doubt, None)
    elif holds is not until:
        frame.at = to


def _jump_if_failed(shell: PSState, frame: CallFrame, to: int, doubt: SkippedBranch) -> None:
    if type(shell.well) is Unknown:
        skip_branch(shell, frame, shell.well, doubt, to)
    elif not shell.well:
        shell.miss(frame, to, "the command before '&&' fails")
        frame.at = to


def _jump_if_succeeded(shell: PSState, frame: CallFrame, to: int, doubt: SkippedBranch) -> None:
    if type(shell.well) is Unknown:
        skip_branch(shell, frame, shell.well, doubt, to)
    elif shell.well:
        shell.skip(frame, to, "the command before '||' succeeds")


def _unless_given(shell: PSState, frame: CallFrame, name: str, to: int) -> None:
    if name.lower() in frame.scope.variables:
        shell.skip(frame, to, f"-{name} has an argument, so its default value is not evaluated")


def _ask_for(shell: PSState, frame: CallFrame, name: str) -> None:
    """Report a missing mandatory script parameter, for which PowerShell would prompt. A function fails earlier."""
    if frame.scope.variables.pop(f"*missing {name.lower()}", False):
        text = f"mandatory parameter -{name} has no value"
        why = Reason(text, f"add '-- -{name} VALUE' to the end of the failsim command", MISSING_INPUT)
        shell.frames.append(Continuation("nothing", [], Skipped(shell.line(), f"param(${name})", why)))


def _default(_: PSState, frame: CallFrame, parameter: Parameter) -> None:
    value = frame.values.pop()
    stays = value is None and parameter.kind.lower() not in ("string", "int", "bool", "switch")
    frame.scope.variables[parameter.name.lower()] = None if stays else convert_argument(parameter, value)


def _write(shell: PSState, frame: CallFrame) -> None:
    shell.well = True
    shell.write(values.pipeline_items(frame.values.pop()), frame.outs[-1])


def _collect(_: PSState, frame: CallFrame, as_array: bool = False) -> None:
    frame.outs.append(Array() if as_array else [])


def _collected(_: PSState, frame: CallFrame, always: bool) -> None:
    items = frame.outs.pop()
    found = values.collected(items)
    frame.values.append(Array(items) if always and type(found) is not Unknown else found)


def _open(_: PSState, frame: CallFrame, what: str, target: int | None, more: Any) -> None:
    if what == "under":
        more = more, more in frame.scope.variables, frame.scope.variables.get(more)
    frame.open.append((what, target, len(frame.values), len(frame.outs), more))


def _close(shell: PSState, frame: CallFrame) -> None:
    what, *_, more = frame.open.pop()
    if what == "under":
        shell.restore(frame, *more)


def _leave_loop(_: PSState, frame: CallFrame) -> None:
    while frame.open.pop()[0] != "loop":
        pass


def _set_succeeded(shell: PSState, _: CallFrame) -> None:
    shell.well = True


def _enumerate(shell: PSState, frame: CallFrame, name: str, entries: bool, body: SkippedBranch) -> None:
    """Report a loop that modifies the hashtable or list that it enumerates, which is an error in PowerShell."""
    grows = isinstance(shell.variable(name), values.Hashtable | values.ArrayList if entries else values.ArrayList)
    if grows and name.lower() in EffectAnalysis(shell, frame.scope).of(body).sets:
        why = f"the loop modifies ${name} while enumerating it, which PowerShell does not allow"
        shell.pass_over(shell.line(), f"${name}", needs_edit_reason(why, "loop over a copy made with @(...)"))


def _iterate(shell: PSState, frame: CallFrame, nothing: bool, after: int, doubt: SkippedBranch) -> None:
    """Start iterating over the value on the stack. `nothing`: `$null` counts as one item."""
    over = frame.values.pop()
    if type(over) is Unknown:
        skip_branch(shell, frame, over, doubt, after)
        return
    items = [] if over is None and not nothing else values.unroll(over)
    if not items:
        _never_loops(shell, doubt)
    frame.values.append([items, 0, False])


def _next(shell: PSState, frame: CallFrame, end: int, name: str) -> None:
    state = frame.values[-1]
    if state[1] >= len(state[0]):
        frame.at = end
        return
    item = state[0][state[1]]
    state[1] += 1
    state[2] = False
    if name == "_":
        frame.scope.variables["_"] = item
    else:
        shell.assign(name, item)


def _case(shell: PSState, frame: CallFrame, flags: frozenset[str] | None, over: int, doubt: SkippedBranch) -> None:
    test, state = nothing_to_null(frame.values.pop()), frame.values[-1]
    item = state[0][state[1] - 1]
    if type(test) is Unknown or type(item) is Unknown:
        state[2] = True
        skip_branch(shell, frame, test if type(test) is Unknown else item, doubt, over)
        return
    if flags is None:
        holds = values.truth(test)
    elif any(flag.startswith("w") for flag in flags):
        holds = operators.like(item, test, "casesensitive" in flags)
    elif any(flag.startswith("r") for flag in flags):
        holds = value_ops.match_and_capture(frame, item, test, "casesensitive" in flags)
    else:
        one, other = values.to_ps_string(item), values.to_ps_string(test)
        holds = one == other if "casesensitive" in flags else one.lower() == other.lower()
    if holds:
        state[2] = True
    else:
        shell.skip(frame, over, f"the switch case on {shell.location()} does not match")


def _no_case(shell: PSState, frame: CallFrame, over: int) -> None:
    if frame.values[-1][2]:
        shell.skip(frame, over, "another case of the switch matches")


def _function(_: PSState, frame: CallFrame, name: str, code: Code) -> None:
    space, _colon, plain_name = name.rpartition(":")
    scope = frame.scope.root if space.lower() in ("script", "global") else frame.scope
    scope.functions[plain_name.lower()] = code


def _command(_: PSState, frame: CallFrame, operator: str, given: tuple[Any, ...], text: str) -> None:
    """Build an Invocation, with each argument as (kind, name, value, source text)."""
    count = sum(each[0] in ("value", "named") for each in given)
    taken = frame.values[len(frame.values) - count :]
    del frame.values[len(frame.values) - count :]
    arguments = []
    for kind, *what in given:
        match kind:
            case "value":
                arguments.append(("value", "", nothing_to_null(taken.pop(0)), what[0]))
            case "named":
                arguments.append(("named", what[0], nothing_to_null(taken.pop(0)), what[1]))
            case _:
                arguments.append((kind, what[0], None, None))
    source, offset = frame.code.whole.source, frame.code.offsets[frame.at - 1]
    call = Invocation(frame.values.pop(), operator, arguments, text, frame.code.lines[frame.at - 1])
    call.location, call.source = source.location(offset), source.identity
    call.point = source.inventory.point(COMMAND, offset)
    frame.values.append(call)


def _run(shell: PSState, frame: CallFrame, count: int, starts: bool) -> None:
    calls = frame.values[len(frame.values) - count :]
    del frame.values[len(frame.values) - count :]
    first = values.pipeline_items(frame.values.pop()) if starts else None
    out = frame.outs[-1]
    stages: list[PipelineStage] = []
    for call in reversed(calls):
        stages.insert(0, PipelineStage(call, out))
        out = stages[0]
    shell.frames.append(PipelineFrame(stages, first, frame.code.lines[frame.at - 1]))


def _break(shell: PSState, _: CallFrame, label: str | None) -> None:
    shell.leave(("break", label))


def _continue(shell: PSState, _: CallFrame, label: str | None) -> None:
    shell.leave(("continue", label))


def _return(shell: PSState, _: CallFrame) -> None:
    shell.leave(("return",))


def _exit(shell: PSState, frame: CallFrame) -> None:
    status, shell.well = 0, True
    try:
        status = values.convert("int", nothing_to_null(frame.values.pop()))
    except ScriptError:
        pass
    except UnknownValueError as unclear:
        shell.well = unclear.value
    shell.leave(("exit", status))


def _throw(shell: PSState, frame: CallFrame, again: bool) -> None:
    value = nothing_to_null(frame.values.pop())
    if type(value) is Unknown:
        value = "(unknown message)"
    current = frame.scope.holder("_")
    if again and current is not None and isinstance(current.variables["_"], PSObject):
        value = current.variables["_"]
    if isinstance(value, PSObject) and value.kind.endswith("ErrorRecord"):
        shell.leave(("error", value, True, shell.line()))
        return
    if isinstance(value, PSObject) and value.kind.endswith("Exception"):
        trouble = ScriptError(
            values.to_ps_string(value.get("Message")), values.to_ps_string(value.get("Message")), value.kind
        )
    else:
        text = "ScriptHalted" if value is None else values.to_ps_string(value)
        trouble = ScriptError(text, text)
    shell.leave(("error", shell.record(trouble), True, shell.line()))


_MODELLED_ERRORS = ("itemnotfoundexception", "psargumentexception", "unauthorizedaccessexception", "securityexception")
"""The exception types that are modelled. Inheritance and inner exceptions of other types are not."""


def _handles(shell: PSState, statement: str, kinds: tuple[str, ...], record: PSObject) -> bool:
    """Return whether a `catch` or `trap` with these types handles an error."""
    if not kinds or any(members.matches_catch(record.get("Exception"), kind) for kind in kinds):
        return True
    for kind in kinds:
        if not kind.lower().endswith(_MODELLED_ERRORS):
            shell.pass_over(
                shell.line(),
                f"{statement} [{kind}]",
                f"failsim cannot determine whether [{kind}] matches this error: {record.text}",
            )
    return False


def _catch(shell: PSState, frame: CallFrame, kinds: tuple[str, ...], other: int) -> None:
    record = frame.values[-1][1]
    if not _handles(shell, "catch", kinds, record):
        shell.skip(frame, other, "its catch block handles a different error type")
        return
    shell.well = False
    frame.values.pop()
    shell.remember(record)
    had = "_" in frame.scope.variables, frame.scope.variables.get("_")
    frame.open.append(("under", None, len(frame.values), len(frame.outs), ("_", *had)))
    frame.scope.variables["_"] = record


def _traps(shell: PSState, _: CallFrame, traps: SkippedBranch) -> None:
    shell.evidence_of(traps.source).skip(traps.points, "no error triggers its trap")


def _to_traps(shell: PSState, _: CallFrame, traps: SkippedBranch) -> None:
    shell.evidence_of(traps.source).reopen(traps.points)


def _trap(
    shell: PSState, frame: CallFrame, handlers: tuple[tuple[tuple[str, ...], Code], ...], traps: SkippedBranch
) -> None:
    """Dispatch an error to a `trap`. A typed trap takes precedence over an untyped one."""
    signal = frame.values.pop()
    ordered = sorted(handlers, key=lambda each: not each[0])
    handler = next((code for kinds, code in ordered if _handles(shell, "trap", kinds, signal[1])), None)
    others = traps.points & ~(0 if handler is None else handler.whole.points)
    shell.evidence_of(traps.source).skip(others, "its trap handles a different error type")
    if handler is None:
        frame.values.append(signal)
        shell.frames.insert(shell.frames.index(frame) + 1, Continuation("not trapped", [frame]))
        return
    shell.well = False
    shell.remember(signal[1])
    scope = Scope(frame.scope)
    scope.variables["_"] = signal[1]
    shell.call(handler, scope, frame.outs[-1])


def _trapped(shell: PSState, frame: CallFrame) -> None:
    """End a trap: show the error, unless errors stop the script."""
    record = frame.scope.variables["_"]
    if shell.preference() in ("stop", "1"):
        shell.pass_over(
            shell.line(), "trap", "continuing after a trap is not supported when $ErrorActionPreference is 'Stop'"
        )
    shell.tell(record)


def _throw_again(shell: PSState, frame: CallFrame) -> None:
    shell.leave(frame.values.pop())


def _resume_unwind(shell: PSState, frame: CallFrame) -> None:
    signal = frame.values.pop()
    if signal is not None:
        shell.leave(signal)


STEPS: dict[str, Callable[..., None]] = {
    **value_ops.STEPS,
    "jump": _jump, "again": _again, "unless": _unless, "unless well": _jump_if_failed, "if well": _jump_if_succeeded,
    "unless given": _unless_given, "default": _default, "ask for": _ask_for, "write": _write, "collect": _collect,
    "collected": _collected, "open": _open, "close": _close, "leave loop": _leave_loop, "iterate": _iterate,
    "next": _next, "case": _case, "no case": _no_case, "function": _function, "command": _command, "run": _run,
    "break": _break, "continue": _continue, "return": _return, "exit": _exit, "throw": _throw, "catch": _catch,
    "while": _while, "section": _section, "unsupported": _unsupported, "traps": _traps, "trap": _trap,
    "to traps": _to_traps, "trapped": _trapped,
    "throw again": _throw_again, "go on leaving": _resume_unwind, "well": _set_succeeded, "enumerate": _enumerate,
}  # fmt: skip
"""The handler for each opcode."""
