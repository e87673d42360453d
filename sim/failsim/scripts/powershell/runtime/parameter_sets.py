"""Parameter sets of functions and scripts: which one a call selects, and which parameters are then mandatory.

Sources:  about_Parameter_Sets, about_Functions_CmdletBindingAttribute (`DefaultParameterSetName`).
"""

from collections.abc import Collection

from failsim.scripts.powershell.runtime.compiler import Code, Parameter

ALL_SETS = "__AllParameterSets"
"""The name that PowerShell reports when a command declares no sets."""


def is_in_set(parameter: Parameter, name: str) -> bool:
    return any(set_name.lower() in ("", name.lower()) for set_name, _ in parameter.sets)


def is_mandatory(parameter: Parameter, name: str) -> bool:
    return any(mandatory and set_name.lower() in ("", name.lower()) for set_name, mandatory in parameter.sets)


def find_possible_sets(code: Code, given: Collection[str]) -> list[str]:
    """The sets that contain all these parameters, which are named in lower case. The default set comes first."""
    declared = (code.default_set, *(name for parameter in code.parameters for name, _ in parameter.sets))
    names = list({name.lower(): name for name in declared if name}.values()) or [ALL_SETS]
    used = [parameter for parameter in code.parameters if parameter.key in given]
    return [name for name in names if all(is_in_set(parameter, name) for parameter in used)]


def find_missing_mandatory(code: Code, name: str, given: Collection[str]) -> list[Parameter]:
    return [parameter for parameter in code.parameters if is_mandatory(parameter, name) and parameter.key not in given]


def select_parameter_set(code: Code, given: Collection[str], piped: Collection[str] = ()) -> str | None:
    """The set that a call selects; None if PowerShell cannot tell. `piped`: parameters that the pipeline may fill."""
    possible = find_possible_sets(code, given)
    complete = [name for name in possible if not find_missing_mandatory(code, name, (*given, *piped))]
    default = [name for name in possible if name.lower() == code.default_set.lower()]

    # The first of these rules that leaves exactly one set decides.
    for candidates in (possible, [name for name in default if name in complete], complete, default):
        if len(candidates) == 1:
            return candidates[0]
    return None
