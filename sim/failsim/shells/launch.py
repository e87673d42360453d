"""Which shell runs a text."""

from __future__ import annotations

from importlib import import_module

from failsim.shells.environment import Surroundings
from failsim.shells.protocol import Machine

SHELLS = {
    "powershell": "failsim.shells.powershell.script",
    "cmd": "failsim.shells.batch.script",
    "prose": "failsim.shells.ticket",
}
"""The shells by the names that a scenario gives them, and where their `script` is: read only when a script is.

`prose` is a text with commands for either, and words around them.
"""

ENDINGS = {".ps1": "powershell", ".cmd": "cmd", ".bat": "cmd"}
"""The shell of a file, by how its name ends."""


def start(shell: str, text: str, surroundings: Surroundings) -> Machine:
    """The script before its first command. Raises SyntaxProblem."""
    machine: Machine = import_module(SHELLS[shell]).script(text, surroundings)
    return machine
