"""Method calls with side effects, such as running a script block or changing the registry.

Sources:  about_Methods, about_Script_Blocks, about_Arrays (`Where`, `ForEach`).
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from failsim.commands import harmless_methods
from failsim.shells.powershell.library import dotnet_registry, files, native
from failsim.shells.powershell.runtime import builtin_methods, members, opaque_types, process, statics
from failsim.shells.powershell.runtime.frames import Run, Then
from failsim.shells.powershell.runtime.state import Shell
from failsim.shells.powershell.runtime.values import (
    CMDLET,
    CUSTOM,
    NOTHING,
    Array,
    Block,
    Growing,
    Kind,
    Span,
    Table,
    Thing,
    Trouble,
    Unknown,
    collected,
    convert,
    each,
    text_of,
    truth,
)
from failsim.shells.protocol import Clock, Pause


def method(shell: Shell, frame: Run, of: Any, name: str, given: list[Any], static: bool, text: str) -> None:
    """Call a method and push its result onto the frame's stack. Raises ScriptError."""
    from failsim.shells.powershell.library import scripts, skipped  # noqa: PLC0415 - they need all cmdlets

    low = name.lower()
    of = dotnet_registry.written_to(of, low)
    unknown = next((one for one in (of, *given) if type(one) is Unknown), None)
    kind = text_of(of).lower().removeprefix("system.") if static and isinstance(of, Kind) else ""
    if opaque_types.is_harmless(of, low):
        frame.values.append(opaque_types.result(of.kind, name, given))
        return
    if kind and low == "new" and (made := opaque_types.made(kind, given)) is not None:
        frame.values.append(made)
        return
    if unknown is not None and harmless_methods.is_static(kind, low):
        found = opaque_types.result(kind, name, given)
        frame.values.append(found if found is NOTHING else Unknown(unknown.why))
        return
    if unknown is not None and not (isinstance(of, list | Table) and low in builtin_methods.MUTATING):
        frame.values.append(skipped.method(shell, unknown, name, given, text))
        return
    if isinstance(of, Block) and low in ("invoke", "invokereturnasis"):
        _invoke(shell, frame, "value", of, given)
    elif not static and low in ("where", "foreach") and given and isinstance(given[0], Block):
        if len(given) > 1:
            raise Trouble(
                "NotFollowed", f"method .{name}() is supported only with a script block as its single argument"
            )
        if isinstance(of, Growing) and of.of and low == "foreach":
            raise Trouble("NotFollowed", "method .ForEach() of a generic List is not supported")
        _invoke(shell, frame, low, given[0], [] if of is None else each(of))
    elif kind == "threading.thread" and low == "sleep" and len(given) == 1:
        length = given[0].length if isinstance(given[0], Span) else convert("int", given[0]) * 1000
        if length < 0:
            raise Trouble("NotFollowed", "Thread.Sleep() with an infinite timeout is not supported")
        frame.values.append(NOTHING)
        shell.frames.append(Then("nothing", [], Pause(length)))
    elif kind.endswith("diagnostics.stopwatch") and low == "startnew":
        frame.values.append(None)
        shell.frames.append(Then("now", ["watch"], Clock()))
    elif static and isinstance(of, Kind):
        own = process.call(of, name, given)
        if own is not None:
            frame.values.append(builtin_methods.applied(own, name, given, shell))
        elif low == "create" and text_of(of).lower().endswith("scriptblock"):
            frame.values.append(scripts.block(text_of(given[0]) if given else "", shell.line()))
        elif text_of(of).lower().endswith("win32.registry"):
            dotnet_registry.registry_call(shell, frame, name, given, text)
        elif text_of(of).lower().endswith("win32.registrykey"):
            frame.values.append(dotnet_registry.opened(shell, name, given))
        elif kind in ("io.file", "io.directory"):
            frame.values.append(files.static(shell, low, given))
        else:
            frame.values.append(statics.static_call(of, name, given))
    elif isinstance(of, Thing) and of.kind == CMDLET:
        frame.values.append(_of_function(shell, low))
    elif isinstance(of, list) and low not in builtin_methods.OF_LISTS and any(isinstance(item, Thing) for item in of):
        results: list[Any] = []
        shell.frames.append(Then("results", [frame, results]))
        shell.frames += [Then("call method", [frame, item, name, given, text, results]) for item in reversed(of)]
    elif isinstance(of, Thing) and dotnet_registry.asks(of, low):
        dotnet_registry.key_call(shell, frame, of, low, given, text)
    elif isinstance(of, Thing) and of.kind != members.KEY:
        frame.values.append(_of_thing(shell, of, name, given, text))
    else:
        frame.values.append(builtin_methods.call(of, name, given))


def _of_function(shell: Shell, name: str) -> Any:
    """Call a `$PSCmdlet` method. `ShouldProcess` is true unless -WhatIf is set. Raises ScriptError."""
    if name in ("shouldprocess", "shouldcontinue"):
        return not truth(shell.variable("whatifpreference"))
    if name in ("writeverbose", "writedebug", "writewarning", "writeprogress", "writeinformation"):
        return NOTHING
    if name.startswith("get"):
        return Unknown(f"depends on $PSCmdlet.{name}(), which is not supported")
    raise Trouble("NotFollowed", f"$PSCmdlet.{name}() is not supported; use 'throw', Write-Error or Write-Output")


def _of_thing(shell: Shell, of: Thing, name: str, given: list[Any], text: str) -> Any:
    """Call a method of an object that is not modelled. Unsupported methods are reported as skipped."""
    if name.lower() in ("tostring", "gettype", "equals", "compareto", "gethashcode", "isinrole") or of.kind == CUSTOM:
        return builtin_methods.call(of, name, given)
    if name.lower() in ("close", "dispose"):
        return NOTHING
    if of.kind == statics.WATCH and name.lower() in ("stop", "start", "reset", "restart"):
        if name.lower() != "start":  # from now on, the elapsed time is not supported
            of.members = opaque_types.thing(of.kind).members
        return NOTHING
    if name.lower() not in harmless_methods.ON_ANY_OBJECT:
        native.pass_over(shell, text, f"method .{name}() of [{of.kind}] is not supported")
    return Unknown(f"depends on method .{name}() of [{of.kind}], which is not supported")


def _invoke(shell: Shell, frame: Run, what: str, block: Block, given: list[Any]) -> None:
    """`$block.Invoke(1)`, `$list.Where({ ... })`, `$list.ForEach({ ... })`."""
    found: list[Any] = []
    shell.frames.append(Then("invoked", [frame, found]))
    if what == "value":
        shell.call_block(block, NOTHING, found, given, own=True)
        return
    for item in reversed(given):
        if what == "foreach":
            shell.frames.append(Then("call block", [block, item, found]))
        else:
            test: list[Any] = []
            shell.frames.append(Then("keep if", [item, found, test]))
            shell.frames.append(Then("call block", [block, item, test]))


def _invoked_then(_: Shell, frame: Run, found: list[Any]) -> None:
    frame.values.append(Array(found))


def _call_method_then(shell: Shell, frame: Run, of: Any, name: str, given: list[Any], text: str, out: Any) -> None:
    """Call a method of one of several objects, and write its result."""
    depth = len(frame.values)
    shell.frames.append(Then("method result", [frame, depth, out]))
    method(shell, frame, of, name, given, False, text)


def _method_result_then(shell: Shell, frame: Run, depth: int, out: Any) -> None:
    results, frame.values[depth:] = frame.values[depth:], []
    shell.write([item for result in results for item in each(result)], out)


def _call_block_then(shell: Shell, block: Block, item: Any, out: list[Any]) -> None:
    shell.call_block(block, item, out)


def _keep_if_then(_: Shell, item: Any, found: list[Any], test: list[Any]) -> None:
    if truth(test if len(test) > 1 else test[0] if test else None):
        found.append(item)


THEN: dict[str, Callable[..., None]] = {
    "invoked": _invoked_then,
    "results": lambda _, frame, found: frame.values.append(collected(found)),
    "call method": _call_method_then,
    "method result": _method_result_then,
    "call block": _call_block_then,
    "keep if": _keep_if_then,
}
