"""Methods that do more than compute: they run a block, or change a registry.

Sources:  about_Methods, about_Script_Blocks, about_Arrays (`Where`, `ForEach`).
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from failsim.shells.machine import Clock
from failsim.shells.powershell import calls, dotnet, files, members, process, programs, statics
from failsim.shells.powershell.frames import Run, Then
from failsim.shells.powershell.state import Shell
from failsim.shells.powershell.values import (
    CMDLET,
    CUSTOM,
    NOTHING,
    Array,
    Block,
    Kind,
    Table,
    Thing,
    Trouble,
    Unknown,
    text_of,
    truth,
)

# --- methods ------------------------------------------------------------------------------------------------


def method(shell: Shell, frame: Run, of: Any, name: str, given: list[Any], static: bool, text: str) -> None:
    """Call a method; its value comes onto the frame's stack. Raises Trouble."""
    from failsim.shells.powershell import doubt, evaluated  # noqa: PLC0415 - they need all cmdlets

    low = name.lower()
    unknown = next((each for each in (of, *given) if type(each) is Unknown), None)
    if unknown is not None and not (isinstance(of, list | Table) and low in calls.MUTATING):
        frame.values.append(doubt.method(shell, unknown, name, given, text))
        return
    if isinstance(of, Block) and low in ("invoke", "invokereturnasis"):
        _invoke(shell, frame, "value", of, given)
    elif isinstance(of, list) and low in ("where", "foreach") and given and isinstance(given[0], Block):
        if len(given) > 1:
            raise Trouble("NotFollowed", f"{name}() with more than a block is not followed")
        _invoke(shell, frame, low, given[0], list(of))
    elif (
        static and isinstance(of, Kind) and text_of(of).lower().endswith("diagnostics.stopwatch") and low == "startnew"
    ):
        frame.values.append(None)
        shell.frames.append(Then("now", ["watch"], Clock()))
    elif static and isinstance(of, Kind):
        found = process.call(of, name, given)
        if found is not None:
            frame.values.append(found(shell, *given))
        elif low == "create" and text_of(of).lower().endswith("scriptblock"):
            frame.values.append(evaluated.block(text_of(given[0]) if given else "", shell.line()))
        elif text_of(of).lower().endswith("win32.registry"):
            dotnet.registry_call(shell, frame, name, given, text)
        elif text_of(of).lower().endswith("win32.registrykey"):
            frame.values.append(dotnet.opened(shell, name, given))
        elif text_of(of).lower().removeprefix("system.") in ("io.file", "io.directory"):
            frame.values.append(files.static(shell, low, given))
        else:
            frame.values.append(statics.static_call(of, name, given))
    elif isinstance(of, Thing) and of.kind == CMDLET:
        frame.values.append(_of_function(shell, low))
    elif isinstance(of, Thing) and dotnet.asks(of, low):
        dotnet.key_call(shell, frame, of, low, given, text)
    elif isinstance(of, Thing) and of.kind != members.KEY:
        frame.values.append(_of_thing(shell, of, name, given, text))
    else:
        frame.values.append(calls.call(of, name, given))


def _of_function(shell: Shell, name: str) -> Any:
    """`$PSCmdlet.ShouldProcess(...)`: yes, unless -WhatIf was given; whoever is asked says yes. Raises Trouble."""
    if name in ("shouldprocess", "shouldcontinue"):
        return not truth(shell.variable("whatifpreference"))
    if name in ("throwterminatingerror", "writeerror", "writeobject"):
        raise Trouble("NotFollowed", "that method is not followed; 'throw', Write-Error and Write-Output are")
    return NOTHING


def _of_thing(shell: Shell, of: Thing, name: str, given: list[Any], text: str) -> Any:
    """A method of an object that is not modelled: what it does is passed over."""
    if name.lower() in ("tostring", "gettype", "equals", "compareto", "gethashcode", "isinrole") or of.kind == CUSTOM:
        return calls.call(of, name, given)
    if of.kind == statics.WATCH and name.lower() in ("stop", "start"):
        return NOTHING
    programs.pass_over(shell, text, f"what {name}() of {of.kind} does is not followed")
    return NOTHING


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


def _call_block_then(shell: Shell, block: Block, item: Any, out: list[Any]) -> None:
    shell.call_block(block, item, out)


def _keep_if_then(_: Shell, item: Any, found: list[Any], test: list[Any]) -> None:
    if truth(test if len(test) > 1 else test[0] if test else None):
        found.append(item)


THEN: dict[str, Callable[..., None]] = {
    "invoked": _invoked_then,
    "call block": _call_block_then,
    "keep if": _keep_if_then,
}
