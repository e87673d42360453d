"""How the SQL Server cmdlets and methods look at the cluster and send their changes."""

from collections.abc import Sequence

from failsim.commands.requests import Command
from failsim.scenario.script_protocol import ClusterView, Execute, Inspect
from failsim.scripts.powershell.library import requests
from failsim.scripts.powershell.runtime.frames import PipelineStage
from failsim.scripts.powershell.runtime.state import Args, PSState, Then


def inspect(shell: PSState, then: Then[*Args], *arguments: *Args) -> None:
    """Look at the cluster, then run the continuation `then`, which calls `current_view`. This takes no time."""
    shell.then(then, *arguments, ask=Inspect())


def current_view(shell: PSState) -> ClusterView:
    view = shell.reply.view
    assert view is not None
    return view


def send_commands(shell: PSState, commands: Sequence[Command], node: str, stage: PipelineStage | None = None) -> None:
    """Execute commands on a node, in order. Frames form a stack, so push what must follow them first.

    `stage`: the cmdlet that reports errors; None for a method.
    """
    line = shell.line() if stage is None else stage.line
    label = requests.format_label(shell, line)
    stage = stage or requests.make_method_stage(shell)
    for command in reversed(commands):
        shell.then(requests.report_result, stage, None, ask=Execute(command, label, node))
