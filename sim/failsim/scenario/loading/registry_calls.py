r"""Win32 registry calls as the text of a step, such as `RegSetValue("HKLM\\SOFTWARE\\Contoso", "Port", 8080)`.

A simulation records the writes of Python code in this form. Its arguments are JSON, so unlike a command line it can
hold every name, type and data. A value is written as under `registry:`.
"""

import json

from failsim.commands.parse import ClusterNames
from failsim.commands.requests import Command, CreateKey, DeleteKey, DeleteValue, SetValue, Shell, Target
from failsim.registry import KeyPath, Value, physical

RegistryCall = SetValue | DeleteValue | CreateKey | DeleteKey

FUNCTIONS: dict[type, str] = {
    SetValue: "RegSetValue",
    DeleteValue: "RegDeleteValue",
    CreateKey: "RegCreateKey",
    DeleteKey: "RegDeleteTree",
}


def format_call(request: RegistryCall) -> str:
    """Return the call that has the effect of a successful request."""
    computer = "" if request.target.node is None else f"\\\\{request.target.node}\\"
    arguments: list[object] = [computer + request.target.key.hklm]
    if isinstance(request, SetValue | DeleteValue):
        arguments.append(request.name)
    if isinstance(request, SetValue):
        arguments.append(request.value.to_exact())
    return f"{FUNCTIONS[type(request)]}({json.dumps(arguments)[1:-1]})"


def parse_call(text: str, names: ClusterNames) -> Command | None:
    """Parse a call. Return None for any other command. Raises ValueError."""
    function, _, rest = text.partition("(")
    if function not in FUNCTIONS.values():
        return None
    try:
        arguments = json.loads(f"[{rest.rstrip().removesuffix(')')}]")
    except ValueError, RecursionError:
        arguments = []
    request: RegistryCall
    match function, arguments:
        case "RegSetValue", [str(key), str(name), value]:
            request = SetValue(_parse_target(key, names), name, Value.from_exact(value))
        case "RegDeleteValue", [str(key), str(name)]:
            request = DeleteValue(_parse_target(key, names), name)
        case "RegCreateKey", [str(key)]:
            request = CreateKey(_parse_target(key, names))
        case "RegDeleteTree", [str(key)]:
            request = DeleteKey(_parse_target(key, names))
        case _:
            raise ValueError(f"invalid arguments for {function}; write the key, name and data as JSON")
    return Command(text, Shell.REG, request, is_call=True)


def _parse_target(text: str, names: ClusterNames) -> Target:
    node = None
    if text.startswith("\\\\"):
        computer, _, text = text[2:].partition("\\")
        node = names.machine(computer)
        if not node:
            raise ValueError(f"unknown node '{computer}'")
    return Target(physical(KeyPath.parse_hklm(text)), node)
