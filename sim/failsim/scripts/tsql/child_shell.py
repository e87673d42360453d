"""The cmd.exe that T-SQL starts: `xp_cmdshell` on the instance's node, and `!!` on the client.

Assumed:  `xp_cmdshell` is enabled, and its account has every permission.
"""

from __future__ import annotations

from dataclasses import dataclass

from msgspec.structs import replace

from failsim.scenario import script_protocol as protocol
from failsim.scripts.environment import ScriptEnvironment
from failsim.scripts.launch import start_script
from failsim.scripts.tsql.decisions import locate
from failsim.syntax.tsql import nodes


def starts_shell(action: nodes.Action) -> bool:
    if isinstance(action, nodes.Unsupported):
        return bool(action.command)
    return isinstance(action, nodes.Call) and action.procedure == "xp_cmdshell"


@dataclass(slots=True)
class ChildShell:
    """A command line that runs on `node`. All of its requests are attributed to `step`."""

    machine: protocol.ScriptMachine
    step: nodes.Step
    node: str
    has_started: bool = False

    @classmethod
    def start(cls, line: str, step: nodes.Step, client: ScriptEnvironment, server: str | None = None) -> ChildShell:
        """`server`: the node of the instance, if that runs the line. It lacks the client's environment variables."""
        environment = {} if server else client.inputs.environment
        inputs = replace(client.inputs, arguments=(), call="", environment=environment)
        surroundings = replace(client, node=server or client.node, inputs=inputs, nested=True)
        return cls(start_script("cmd", line, surroundings, typed=True), step, surroundings.node)

    def copy(self) -> ChildShell:
        return ChildShell(self.machine.copy(), self.step, self.node, self.has_started)

    def key(self) -> object:
        return self.machine.key(), self.step.line, self.node, self.has_started

    def resume(self, answer: protocol.Answer | None) -> protocol.ShellRequest | None:
        """Return the next request; None at the end."""
        request = self.machine.resume(answer if self.has_started else None)
        self.has_started = True
        if isinstance(request, protocol.ScriptEnd):
            return None
        line = self.step.called_at or self.step.line
        request = protocol.relocate_request(request, locate(self.step))
        return protocol.attribute_request(request, line, f"line {line}", self.node)
