"""The released loader of command lists, which `failsim.scripts.pasted` has replaced."""

from typing import NamedTuple

from failsim.cluster.profile import Span, Window
from failsim.commands.arguments import find_name
from failsim.commands.source_lines import SourceLine
from failsim.json_types import JsonObject
from failsim.scenario.model import Scenario
from failsim.scenario.script_protocol import Inputs
from failsim.scripts.pasted import read_typed_lines
from failsim.scripts.runbook.loading.line_by_line import NO_INPUTS
from failsim.scripts.runbook.loading.load import ScriptProcedure

EXIT_COMMANDS = ("exit", "exit-pssession")


class RunbookLine(NamedTuple):
    """A command that runs on `node`. `after`: the minimum and maximum delay before it, in microseconds."""

    command: SourceLine
    after: tuple[int, int]
    node: str | None
    label: str
    script: JsonObject | None = None


class Runbook(ScriptProcedure):
    """A list of commands to run on a cluster. `lines` only describes them."""

    def __init__(
        self, data: bytes | str, file: str, cluster: Scenario, *, on: str | None, pace: Span, inputs: Inputs = NO_INPUTS
    ) -> None:
        super().__init__(data, file, cluster, "commands", on=on, pace=pace, inputs=inputs)
        after = (pace.low, pace.high) if isinstance(pace, Window) else (pace, pace)
        nodes = cluster.cluster.nodes
        self.lines = [
            RunbookLine(command, after, find_name(node.value, nodes) if node else on, f"line {command.line}")
            for command, node, _ in read_typed_lines(self._script.text)
            if command.value
        ]
