"""Shell lookup by name or file suffix. A shell starts a higher one through this table, and never imports it."""

from importlib import import_module

from failsim.scenario.script_protocol import ScriptMachine
from failsim.scripts.environment import ScriptEnvironment

SHELLS = {
    "powershell": "failsim.scripts.powershell.script",
    "cmd": "failsim.scripts.batch.script",
    "prose": "failsim.stored.tickets",
    "commands": "failsim.scripts.pasted.script",
    "tsql": "failsim.scripts.tsql.script",
    "process": "failsim.scripts.batch.child",
}
"""Shell name to the lazily imported module that defines its `script`."""


def start_script(shell: str, text: str, surroundings: ScriptEnvironment, **options: bool) -> ScriptMachine:
    """Return the script, ready to run its first command. `options` are those of its shell. Raises ParseError."""
    machine: ScriptMachine = import_module(SHELLS[shell]).script(text, surroundings, **options)
    return machine
