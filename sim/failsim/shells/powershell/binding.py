"""The arguments of a command, given to the parameters that they are for.

Sources:  about_Parameters, about_CommonParameters, about_Splatting, about_Functions_Advanced_Parameters.
"""

from __future__ import annotations

from collections.abc import Iterator
from fnmatch import fnmatchcase
from typing import Any

from failsim.scenario.cmdlets import Cmdlet, cmdlet
from failsim.shells.powershell.frames import Invocation
from failsim.shells.powershell.state import Shell
from failsim.shells.powershell.values import Block, Dashed, Switch, Table, Trouble, text_of, truth

__all__ = ["BINDING", "Cmdlet", "arguments", "bind", "cmdlet"]

COMMON = {
    "erroraction": "ErrorAction", "ea": "ErrorAction", "warningaction": "WarningAction", "wa": "WarningAction",
    "informationaction": "InformationAction", "infa": "InformationAction", "errorvariable": "ErrorVariable",
    "ev": "ErrorVariable", "warningvariable": "WarningVariable", "wv": "WarningVariable", "outvariable": "OutVariable",
    "ov": "OutVariable", "outbuffer": "OutBuffer", "ob": "OutBuffer", "pipelinevariable": "PipelineVariable",
    "pv": "PipelineVariable", "informationvariable": "InformationVariable", "iv": "InformationVariable",
}  # fmt: skip
COMMON_SWITCHES = {"verbose": "Verbose", "vb": "Verbose", "debug": "Debug", "db": "Debug", "whatif": "WhatIf",
                   "wi": "WhatIf", "confirm": "Confirm", "cf": "Confirm"}  # fmt: skip
BINDING = "System.Management.Automation.ParameterBindingException"

Argument = tuple[str, str, Any, str | None]
"""`value`, `named`, `parameter` or `rest`, the name, the value, and how a number is written."""


def arguments(shell: Shell, call: Invocation) -> Iterator[Argument]:
    """The arguments of a command, with what is splatted taken apart."""
    for kind, name, value, written in call.arguments:
        if kind != "splat":
            yield kind, name, value, written
            continue
        spread = shell.variable(name)
        if isinstance(spread, Table):
            yield from (("named", text_of(key), each, None) for key, each in spread.pairs())
        elif isinstance(spread, list):
            for each in spread:
                yield ("parameter", each.strip("-:"), None, None) if type(each) is Dashed else ("value", "", each, None)
        elif spread is not None:
            yield "value", "", spread, None


def bind(shell: Shell, call: Invocation, wanted: Cmdlet) -> dict[str, Any]:
    """The arguments by the names of their parameters. Raises Trouble.

    `*NAME` has how a number is written; `WhatIf` and the like are there as well.
    """
    given: dict[str, Any] = {}
    loose: list[tuple[Any, str | None]] = []
    rest = list(arguments(shell, call))
    while rest:
        kind, name, value, written = rest.pop(0)
        if kind in ("value", "rest"):
            loose.append((value if kind == "value" else name, written))
            continue
        parameter, switch = _parameter(wanted, name)
        if switch:
            _put(given, parameter, kind == "parameter" or truth(value), None, wanted)
        elif kind == "named":
            _put(given, parameter, value, written, wanted)
        else:
            if rest and rest[0][0] == "parameter" and not _is_known(wanted, rest[0][1]):
                rest[0] = "value", "", f"-{rest[0][1]}", None  # a word that only looks like one
            if not rest or rest[0][0] != "value":
                text = f"Missing an argument for parameter '{parameter}'. Specify a parameter and try again."
                raise Trouble("MissingArgument", text, BINDING)
            _, _, value, written = rest.pop(0)
            _put(given, parameter, value, written, wanted)
    free = [each for each in wanted.positions if each not in given]
    for value, written in loose:
        if not free:
            text = f"A positional parameter cannot be found that accepts argument '{text_of(value)}'."
            raise Trouble("PositionalParameterNotFound", text, BINDING)
        # A block is never the name of a machine: it may stand where that could.
        name = "ScriptBlock" if isinstance(value, Block) and "ScriptBlock" in free else free[0]
        free.remove(name)
        _put(given, name, value, written, wanted)
    for name, value in defaults(shell, wanted.name):
        known = (*wanted.values, *wanted.switches, *COMMON.values(), *COMMON_SWITCHES.values())
        given = {each: value for each in known if each.lower() == name} | given
    if "WhatIf" not in given and truth(shell.variable("whatifpreference")):
        given["WhatIf"] = True
    return given


def defaults(shell: Shell, command: str) -> Iterator[tuple[str, Any]]:
    """What `$PSDefaultParameterValues` has for a command, by the parameters' names in small letters."""
    table = shell.variable("psdefaultparametervalues")
    for key, value in table.pairs() if isinstance(table, Table) and not table.get("Disabled") else ():
        pattern, _, name = text_of(key).lower().partition(":")
        if fnmatchcase(command.lower(), pattern):
            yield name, value


def _put(given: dict[str, Any], name: str, value: Any, written: str | None, wanted: Cmdlet) -> None:
    if name in given:
        text = f"Cannot bind parameter because parameter '{name}' is specified more than once."
        raise Trouble("ParameterAlreadyBound", text, BINDING)
    given[name] = value.on if isinstance(value, Switch) and name in wanted.switches else value
    if written is not None:
        given[f"*{name}"] = written


def _is_known(wanted: Cmdlet, typed: str) -> bool:
    try:
        _parameter(wanted, typed)
    except Trouble as trouble:
        return trouble.name == "AmbiguousParameter"
    return True


def _parameter(wanted: Cmdlet, typed: str) -> tuple[str, bool]:
    """The parameter of that name, or of that beginning, and whether it is a switch. Raises Trouble."""
    low = typed.lower()
    for name in (*wanted.values, *wanted.switches):
        if name.lower() == low:
            return name, name in wanted.switches
    if low in COMMON:
        return COMMON[low], False
    if low in COMMON_SWITCHES:
        return COMMON_SWITCHES[low], True
    begun = [name for name in (*wanted.values, *wanted.switches) if name.lower().startswith(low)]
    if not begun:
        common = [name for name in {**COMMON, **COMMON_SWITCHES}.values() if low and name.lower().startswith(low)]
        if common:
            return common[0], common[0] in COMMON_SWITCHES.values()
        text = f"A parameter cannot be found that matches parameter name '{typed}'."
        raise Trouble("NamedParameterNotFound", text, BINDING)
    if len(begun) > 1 and begun[0] not in ("PropertyType", "Type"):
        text = f"Parameter cannot be processed because the parameter name '{typed}' is ambiguous: -{' -'.join(begun)}."
        raise Trouble("AmbiguousParameter", text, BINDING)
    return begun[0], begun[0] in wanted.switches
