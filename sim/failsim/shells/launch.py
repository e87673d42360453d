"""Shell lookup by name or file suffix."""

from __future__ import annotations

from importlib import import_module

from failsim.shells.environment import Surroundings
from failsim.shells.protocol import Machine

SHELLS = {
    "powershell": "failsim.shells.powershell.script",
    "cmd": "failsim.shells.batch.script",
    "prose": "failsim.shells.ticket",
}
"""Shell name to the lazily imported module that defines its `script`. `prose` is a ticket."""

ENDINGS = {".ps1": "powershell", ".cmd": "cmd", ".bat": "cmd"}


def start(shell: str, text: str, surroundings: Surroundings) -> Machine:
    """Return the script, ready to run its first command. Raises ParseError."""
    machine: Machine = import_module(SHELLS[shell]).script(text, surroundings)
    return machine
