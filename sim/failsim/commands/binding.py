"""The parameter binder for cmdlets. Scripts, pasted lines and `do:` all use it.

Sources:  about_Parameters, about_CommonParameters; the behavior of a compiled cmdlet in PowerShell 7.6.
"""

from collections.abc import Iterable
from enum import Enum
from typing import Any

from msgspec import Struct
from msgspec.structs import replace

from failsim.commands.arguments import CommandError, CommandErrorCode, hint, show
from failsim.commands.cmdlet_specs import Cmdlet
from failsim.json_types import Frozen
from failsim.syntax.reason import Reason
from failsim.syntax.sequences import distinct

COMMON = {
    "erroraction": "ErrorAction", "ea": "ErrorAction", "warningaction": "WarningAction", "wa": "WarningAction",
    "informationaction": "InformationAction", "infa": "InformationAction", "errorvariable": "ErrorVariable",
    "ev": "ErrorVariable", "warningvariable": "WarningVariable", "wv": "WarningVariable", "outvariable": "OutVariable",
    "ov": "OutVariable", "outbuffer": "OutBuffer", "ob": "OutBuffer", "pipelinevariable": "PipelineVariable",
    "pv": "PipelineVariable", "informationvariable": "InformationVariable", "iv": "InformationVariable",
}  # fmt: skip
COMMON_SWITCHES = {"verbose": "Verbose", "vb": "Verbose", "debug": "Debug", "db": "Debug", "whatif": "WhatIf",
                   "wi": "WhatIf", "confirm": "Confirm", "cf": "Confirm"}  # fmt: skip
"""The common parameters, by name and alias in lowercase."""


class _Absent(Enum):
    VALUE = "no value"


NO_VALUE = _Absent.VALUE


class Argument(Frozen):
    """`-name`, `-name:value`, or a value alone (`name` is empty).

    `value`: a string, number, bool, None, list or interpreter object. `text`: the source text of the value, if it
    matters. `quoted`: the value was in quotes. `block`: the value is a script block.
    """

    name: str
    value: Any = NO_VALUE
    text: str | None = None
    offset: int = 0
    value_offset: int = 0
    quoted: bool = False
    block: bool = False


class BoundArguments(Struct):
    """Arguments by parameter name. `unmodelled`: the given parameters that the cmdlet's entry does not model."""

    given: dict[str, Argument] = {}
    unmodelled: list[str] = []


class BindingError(CommandError):
    """PowerShell rejects the arguments. `parameters`: the one concerned, or the candidates for an abbreviation."""

    def __init__(self, code: CommandErrorCode, problem: str, argument: Argument, *parameters: str) -> None:
        super().__init__(problem, argument.offset, code)
        self.argument = argument
        self.parameters = parameters


def bind(cmdlet: Cmdlet, arguments: Iterable[Argument]) -> BoundArguments:
    """Assign each argument to its parameter. Raises BindingError."""
    bound = BoundArguments()
    positional = []
    rest = list(arguments)

    # Named arguments are bound first.
    while rest:
        argument = rest.pop(0)
        if not argument.name:
            positional.append(argument)
            continue

        parameter = _resolve(cmdlet, argument)
        if not parameter and cmdlet.others is not None:
            problem = f"{cmdlet.name} has no parameter {show('-' + argument.name)}"
            problem += hint(argument.name, cmdlet.modelled)
            raise BindingError(CommandErrorCode.UNKNOWN_PARAMETER, problem, argument)
        if parameter in cmdlet.switches or parameter in COMMON_SWITCHES.values():
            argument = replace(argument, value=_switch_value(cmdlet, parameter, argument))
        elif argument.value is NO_VALUE and (parameter in cmdlet.values or parameter in COMMON.values()):
            argument = _with_value(cmdlet, parameter, argument, rest)
        elif argument.value is NO_VALUE:  # not modelled, so it is not known whether it takes a value
            argument = replace(argument, value=True)
        _put(bound, cmdlet, parameter or argument.name, argument)

    # The others take the positions that are left. -LiteralPath takes the position of -Path.
    taken = {*bound.given, "Path"} if "LiteralPath" in bound.given else bound.given
    free = [parameter for parameter in cmdlet.positions if parameter not in taken]
    for index, argument in enumerate(positional):
        if free:
            # A script block selects the parameter set in which it comes first.
            parameter = "ScriptBlock" if argument.block and "ScriptBlock" in free else free[0]
            free.remove(parameter)
            _put(bound, cmdlet, parameter, argument)
        elif bound.unmodelled:
            # It may be the value of the parameter that is not modelled.
            bound.given[f"Argument{index}"] = argument
        elif "RegistryCheckpoint" in cmdlet.switches and "RegistryCheckpoint" in bound.given:
            why = Reason.of("invalid-command.checkpoint-switch", command=cmdlet.name)
            raise BindingError(CommandErrorCode.EXTRA_ARGUMENT, why, argument)
        else:
            problem = f"unexpected argument {show(argument.text or '')}; put quotes around values that contain spaces"
            raise BindingError(CommandErrorCode.EXTRA_ARGUMENT, problem, argument)
    return bound


def _resolve(cmdlet: Cmdlet, argument: Argument) -> str:
    """Return the parameter with this name, alias or prefix, or "". Raises BindingError.

    The cmdlet's own parameters take precedence over common ones.
    """
    typed = argument.name.lower()
    own = cmdlet.spellings
    if typed in own:
        return own[typed]

    common = {
        spelling: name
        for spelling, name in (COMMON | COMMON_SWITCHES).items()
        if cmdlet.confirms or name not in ("WhatIf", "Confirm")
    }
    if typed in common:
        return common[typed]

    for spellings in (own, common):
        candidates = distinct(name for spelling, name in spellings.items() if spelling.startswith(typed))
        if len(candidates) > 1:
            problem = f"parameter -{argument.name} of {cmdlet.name} is ambiguous; use -{' or -'.join(candidates)}"
            raise BindingError(CommandErrorCode.AMBIGUOUS_PARAMETER, problem, argument, *candidates)
        if candidates:
            return candidates[0]
    return ""


def _switch_value(cmdlet: Cmdlet, parameter: str, argument: Argument) -> object:
    """Return whether a switch is on. For a cmdlet, `$null` turns it on. Raises BindingError."""
    value = argument.value
    if value is NO_VALUE or value is None:
        return True
    if parameter in cmdlet.switches and (type(value) is str or isinstance(value, list)):
        raise BindingError(
            CommandErrorCode.WRONG_TYPE, f"-{parameter} is a switch; use $true or $false", argument, parameter
        )
    return bool(value) if type(value) in (int, float) else value


def _with_value(cmdlet: Cmdlet, parameter: str, argument: Argument, rest: list[Argument]) -> Argument:
    """Pop the next argument from `rest` and make it the parameter's value. Raises BindingError."""
    if rest and rest[0].name and rest[0].value is NO_VALUE and not _resolve(cmdlet, rest[0]):
        word = f"-{rest[0].name}"  # it only looks like a parameter
        rest[0] = Argument("", word, word, value_offset=rest[0].offset)
    if not rest or rest[0].name:
        problem = f"missing value for -{parameter}; add the value after it"
        raise BindingError(CommandErrorCode.MISSING_VALUE, problem, argument, parameter)
    return replace(rest.pop(0), name=argument.name, offset=argument.offset)


def _put(bound: BoundArguments, cmdlet: Cmdlet, parameter: str, argument: Argument) -> None:
    if parameter in bound.given:
        problem = f"-{parameter} is specified more than once; remove the duplicate"
        raise BindingError(CommandErrorCode.DUPLICATE_PARAMETER, problem, argument, parameter)
    if parameter in cmdlet.strings and isinstance(argument.value, list):
        problem = f"-{parameter} of {cmdlet.name} takes one string, not a list; use a separate command for each item"
        raise BindingError(CommandErrorCode.WRONG_TYPE, problem, argument, parameter)
    bound.given[parameter] = argument
    if not is_modelled(cmdlet, parameter) and argument.value is not False:
        bound.unmodelled.append(parameter)


def is_modelled(cmdlet: Cmdlet, parameter: str) -> bool:
    """Return whether the effect of this parameter is modelled, or certainly irrelevant."""
    return parameter in cmdlet.modelled or parameter in COMMON.values() or parameter in COMMON_SWITCHES.values()
