"""What a pipeline does with its commands: find out what each is, give it its arguments, and the objects that come.

Sources:  about_Pipelines, about_Functions, about_Functions_Advanced, about_Scopes.
"""

from __future__ import annotations

from itertools import pairwise
from typing import Any

from failsim.scenario.cmdlets import ALIASES
from failsim.shells.powershell import doubt, evaluated, files, programs
from failsim.shells.powershell.binding import BINDING, COMMON, COMMON_SWITCHES, arguments, bind
from failsim.shells.powershell.cmdlets import BEGIN, CMDLETS, FINISH, LOOKING, OWN_BINDING, QUIET, TAKE, THEN
from failsim.shells.powershell.frames import Scope, Stage, Then
from failsim.shells.powershell.parameters import bind_parameters, converted
from failsim.shells.powershell.state import Shell
from failsim.shells.powershell.validating import validate
from failsim.shells.powershell.values import (
    NOTHING,
    Array,
    Block,
    Dashed,
    Growing,
    Switch,
    Table,
    Thing,
    Trouble,
    Unclear,
    Unknown,
    text_of,
)

# --- what a pipeline does with its commands -----------------------------------------------------------------


def begin(shell: Shell, stage: Stage, piped: bool) -> None:
    """Find out what a command is, and give it its arguments. Raises Trouble."""
    name = stage.call.name
    stage.kept = []
    _set_variables(shell, stage)
    if isinstance(name, Block):
        _begin_function(shell, stage, name.code, piped)
        return
    typed = text_of(name)
    own = shell.run_frame().scope.function(typed.lower())
    if own is not None:
        _begin_function(shell, stage, own, piped)
        return
    known = ALIASES.get(typed.lower(), typed).lower().rpartition("\\")[2]
    wanted = CMDLETS.get(known)
    if typed.lower() in shell.run_frame().code.whole.source.functions:
        text = f"The term '{typed}' is not recognized: the function is defined further down, or nowhere that ran."
        raise Trouble("CommandNotFoundException", text, "System.Management.Automation.CommandNotFoundException")
    if wanted is None:
        beside = evaluated.script(shell, typed, stage.call.line, ".ps1")
        if beside is not None:
            _begin_function(shell, stage, beside.code, piped)
            return
        stage.does = "program"
        programs.begin(shell, stage, typed, piped)
        return
    stage.does = wanted.name
    if wanted.name not in OWN_BINDING:
        stage.given = bind(shell, stage.call, wanted)
    action = stage.given.get("ErrorAction")
    stage.action = "" if action is None else text_of(action).lower()
    if wanted.name in BEGIN:
        BEGIN[wanted.name](shell, stage)


def _set_variables(shell: Shell, stage: Stage) -> None:
    """`-ErrorVariable e` collects the errors of a command that is modelled; what its like hold is not known."""
    for (kind, name, value, _), behind in pairwise([*arguments(shell, stage.call), ("", "", None, None)]):
        common = COMMON.get(name.lower(), "")
        variable = value if kind == "named" else behind[2]
        if common.endswith("Variable") and isinstance(variable, str):
            held: Any = Unknown(f"depends on -{common}, which is not followed here")
            known = CMDLETS.get(ALIASES.get(called := text_of(stage.call.name).lower(), called).lower())
            modelled = shell.run_frame().scope.function(called) if known is None else known.name not in LOOKING
            if common == "ErrorVariable" and modelled:
                before = shell.variable(variable[1:]) if variable.startswith("+") else None
                held = stage.errors = Growing(before if isinstance(before, list) else ())
            shell.assign(variable.lstrip("+"), held)


def take(shell: Shell, stage: Stage, item: Any) -> None:
    """An object comes to a command; NOTHING: it is the first one, and runs by itself."""
    unknown = None if stage.does in _TAKES_ANYTHING else doubt.held(stage, item)
    if stage.does == "function" and type(item) is Unknown:
        unknown = item
    if unknown is None:
        count = len(shell.frames)
        try:
            _take(shell, stage, item)
            return
        except Unclear as unclear:
            del shell.frames[count:]
            unknown = unclear.value
    doubt.depends(shell, stage, unknown, item)


def go_on(shell: Shell, then: Then) -> None:
    """The frames above are over, or the world has answered."""
    count = len(shell.frames)
    try:
        _THEN[then.name](shell, *then.given)
    except Unclear as unclear:
        stage = next((each for each in then.given if isinstance(each, Stage)), None)
        if stage is None:
            raise
        del shell.frames[count:]
        doubt.depends(shell, stage, unclear.value, NOTHING)


_THEN = {**THEN, **doubt.THEN}

_TAKES_ANYTHING = frozenset(
    [
        *(
            "function",
            "program",
            "Invoke-Expression",
            "Write-Output",
            "Write-Host",
            "Write-Error",
            "Set-Variable",
            "New-Variable",
        ),
        *("New-Object", "Add-Member", "Out-Null", *QUIET, *LOOKING, *files.FINISH, "ConvertTo-Json"),
    ]
)
"""What runs whatever it is given."""


def _take(shell: Shell, stage: Stage, item: Any) -> None:
    if stage.does == "function":
        _take_function(shell, stage, item)
    elif stage.does == "program":
        programs.take(shell, stage, item)
    else:
        TAKE[stage.does](shell, stage, item)


def finish(shell: Shell, stage: Stage) -> None:
    """No more objects come."""
    if stage.does == "function":
        _finish_function(shell, stage)
    elif stage.does == "program":
        programs.finish(shell, stage)
    elif stage.does in FINISH:
        FINISH[stage.does](shell, stage)


# --- functions and blocks -----------------------------------------------------------------------------------


def _begin_function(shell: Shell, stage: Stage, code: Any, piped: bool) -> None:
    stage.does, stage.where = "function", code
    outer = shell.run_frame().scope
    same = stage.call.operator == "."
    scope = stage.scope = outer if same else Scope(outer)
    loose, named = _given_to(shell, stage, code)
    bound = []
    if not same or code.parameters:
        bound = bind_parameters(scope, code, loose, named)
        scope.variables |= {name: named[name] for name in _PREFERENCES.values() if name in named}
        mandatory = [
            parameter.name
            for parameter in code.parameters
            if parameter.mandatory
            and parameter.name.lower() not in scope.variables
            and not (piped and (parameter.piped or parameter.piped_by_name))
        ]
        if mandatory:
            text = f"Cannot process command because of one or more missing mandatory parameters: {' '.join(mandatory)}."
            raise Trouble("MissingMandatoryParameter", text, BINDING)
        scope.variables["psboundparameters"] = Table((each.name, scope.variables[each.name.lower()]) for each in bound)
    if piped:
        stage.kept.append([])
    if "process" in code.named or "begin" in code.named:
        # Defaults are set by the steps before the blocks.
        if "begin" in code.named:
            shell.call(code.named["begin"], scope, stage.out)
        shell.call(code, scope, stage.out)
    for parameter in bound:
        validate(shell, parameter, scope.variables[parameter.name.lower()], stage.call.line)


_PREFERENCES = {"ErrorAction": "erroractionpreference", "WhatIf": "whatifpreference"}
"""The variables that common parameters set within a function."""


def _given_to(shell: Shell, stage: Stage, code: Any) -> tuple[list[Any], dict[str, Any]]:
    """What stands behind a function's name: by position, and by the names of its parameters. Raises Trouble."""
    loose: list[Any] = []
    named: dict[str, Any] = {}
    rest = list(arguments(shell, stage.call))
    while rest:
        kind, name, value, written = rest.pop(0)
        if kind in ("value", "rest"):
            loose.append(value if kind == "value" else name)
            continue
        parameter = _parameter_of(code, name)
        if parameter is None:
            common = (COMMON | COMMON_SWITCHES).get(name.lower())
            if code.bound and common is not None:
                if kind == "parameter":
                    value = rest.pop(0)[2] if name.lower() in COMMON and rest else True
                named[_PREFERENCES.get(common, common)] = value
                continue
            if code.bound:
                text = f"A parameter cannot be found that matches parameter name '{name}'."
                raise Trouble("NamedParameterNotFound", text, BINDING)
            loose += [Dashed(f"-{name}")] if kind == "parameter" else [Dashed(f"-{name}:"), value]
            continue
        switch = parameter.kind.lower() in ("switch", "switchparameter")
        if kind == "parameter" and switch:
            value = Switch(True)
        elif kind == "parameter":
            if not rest or rest[0][0] != "value":
                raise Trouble("MissingArgument", f"Missing an argument for parameter '{parameter.name}'.", BINDING)
            _, _, value, written = rest.pop(0)
        text_wanted = parameter.kind.lower() in ("string", "system.string")
        named[parameter.name.lower()] = written if text_wanted and written is not None else value
    return loose, named


def _parameter_of(code: Any, name: str) -> Any:
    low = name.lower()
    exact = [each for each in code.parameters if low in (each.name.lower(), *each.aliases)]
    begun = exact or [each for each in code.parameters if each.name.lower().startswith(low)]
    return begun[0] if len(begun) == 1 else None


def _take_function(shell: Shell, stage: Stage, item: Any) -> None:
    code, scope = stage.where, stage.scope
    assert code is not None
    assert scope is not None
    if item is not NOTHING:
        scope.variables["_"] = item
        for parameter in code.parameters:
            by_name = parameter.piped_by_name and isinstance(item, Thing) and item.has(parameter.name)
            if by_name or parameter.piped:
                value = item.get(parameter.name) if by_name else item
                kind = parameter.kind
                scope.variables[parameter.name.lower()] = converted(kind, value) if kind else value
    if "process" in code.named:
        shell.call(code.named["process"], scope, stage.out)
    elif item is NOTHING:
        if "end" not in code.named:
            shell.call(code, scope, stage.out)
    elif stage.kept:
        stage.kept[0].append(item)


def _finish_function(shell: Shell, stage: Stage) -> None:
    code, scope = stage.where, stage.scope
    assert code is not None
    assert scope is not None
    if "end" in code.named:
        shell.call(code.named["end"], scope, stage.out)
    elif stage.kept and "process" not in code.named:
        scope.variables["input"] = Array(stage.kept[0])
        if any(parameter.piped for parameter in code.parameters) or not stage.kept[0]:
            scope.variables.setdefault("_", None)
        shell.call(code, scope, stage.out)
