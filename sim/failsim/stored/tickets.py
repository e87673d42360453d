"""Steps with `shell: prose`, whose sentences earlier releases ran. Only their commands run now.

An expectation may be about a sentence, so the run cannot show that it fails.
"""

from msgspec.structs import replace

from failsim.history.account import TICKET_SENTENCE
from failsim.scenario.script_protocol import ScriptMachine
from failsim.scripts.environment import ScriptEnvironment
from failsim.scripts.pasted import script as pasted


def script(text: str, surroundings: ScriptEnvironment) -> ScriptMachine:
    """Return the text's commands, ready to run the first. Raises ParseError."""
    machine = pasted.script(text, surroundings)
    if isinstance(machine, pasted.BlockRunner):
        machine.unresolved = tuple(replace(line, code=TICKET_SENTENCE) for line in machine.unresolved)
    return machine
