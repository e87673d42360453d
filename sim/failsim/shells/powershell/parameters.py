"""The parameters of functions and blocks get their values.

Sources:  about_Functions_Advanced_Parameters, about_Functions.
"""

from __future__ import annotations

from typing import Any

from failsim.shells.powershell.compiling import Code, Parameter
from failsim.shells.powershell.frames import Scope
from failsim.shells.powershell.values import NOTHING, Array, Switch, Trouble, convert, text_of


def converted(kind: str, value: Any) -> Any:
    """The value in a type. Raises Trouble."""
    return convert(kind, None if value is NOTHING else value)


def bind_parameters(scope: Scope, code: Code, loose: list[Any], named: dict[str, Any]) -> list[Parameter]:
    """Give a function's parameters their values; answers with those that were given one. Raises Trouble."""
    bound = []
    for parameter in sorted(code.parameters, key=lambda each: (each.position is None, each.position)):
        name = parameter.name.lower()
        switch = parameter.kind.lower() in ("switch", "switchparameter", "system.management.automation.switchparameter")
        if name in named or (loose and not switch):
            bound.append(parameter)
        if name in named:
            scope.variables[name] = fitting(parameter, named[name])
            scope.kinds[name] = parameter.kind
        elif loose and not switch:
            scope.variables[name] = fitting(parameter, loose.pop(0))
        elif switch:
            scope.variables[name] = Switch(False)
        if parameter.kind and not switch:
            scope.kinds[name] = parameter.kind
        if not parameter.kind:
            scope.kinds.pop(name, None)
    if loose and code.bound:
        text = f"A positional parameter cannot be found that accepts argument '{text_of(loose[0])}'."
        raise Trouble("PositionalParameterNotFound", text, "System.Management.Automation.ParameterBindingException")
    scope.variables["args"] = Array(loose)
    return bound


def fitting(parameter: Parameter, value: Any) -> Any:
    """The value in the type of a parameter. Raises Trouble."""
    if not parameter.kind:
        return None if value is NOTHING else value
    try:
        return converted(parameter.kind, value)
    except Trouble as trouble:
        text = f"Cannot process argument transformation on parameter '{parameter.name}'. {trouble.text}"
        kind = "System.Management.Automation.ParameterBindingArgumentTransformationException"
        raise Trouble("ParameterArgumentTransformationError", text, kind) from None
