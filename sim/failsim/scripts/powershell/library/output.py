"""Formatting of objects as text: `Out-String`, `Format-Table | ...`, and input piped to a program.

Table columns and widths are not modelled, so a script that branches on such text is inconclusive.
"""

from failsim.scripts.powershell.library.declared import Phase
from failsim.scripts.powershell.library.providers import files
from failsim.scripts.powershell.runtime.binding import Argument, expand_arguments
from failsim.scripts.powershell.runtime.frames import PipelineStage
from failsim.scripts.powershell.runtime.state import PSState
from failsim.scripts.powershell.runtime.values import (
    NOTHING,
    UNKNOWN_DETAILS,
    Assumed,
    Hashtable,
    PSObject,
    PSValue,
    Unknown,
    collected,
    find_assumed,
    has_member,
    mark_assumed,
    to_ps_string,
    unroll,
)
from failsim.syntax.reason import Reason

_LAYOUT = Reason(
    "depends on how PowerShell formats an object as text, which is not simulated",
    "test a property of the object, such as .State, instead of its text",
)


def format_for_console(item: PSValue) -> str | Unknown:
    """Return the text that the console would show for an object, or Unknown."""
    is_table = isinstance(item, PSObject) and not item.kind.endswith(("MatchInfo", "ErrorRecord"))
    if is_table or isinstance(item, Hashtable):
        return Unknown(_LAYOUT)
    if has_member(item, UNKNOWN_DETAILS):
        item = item.get(UNKNOWN_DETAILS)
    return item if type(item) is Unknown else to_ps_string(item)


def find_argument(shell: PSState, stage: PipelineStage, name: str) -> list[PSValue]:
    """Return a parameter's value in a list, which is empty if it is absent. An empty name means position 0."""
    arguments = [*expand_arguments(shell, stage.call), Argument("")]
    for at, (kind, typed, value, _) in enumerate(arguments):
        is_named = typed and name.startswith(typed.lower())
        if is_named or (not name and at == 0 and kind == "value"):
            return [arguments[at + 1].value if kind == "parameter" else value]
    return []


def has_switch(shell: PSState, stage: PipelineStage, prefix: str) -> bool:
    return any(argument.name.lower().startswith(prefix) for argument in expand_arguments(shell, stage.call))


def _buffer_input(shell: PSState, stage: PipelineStage, item: PSValue) -> None:
    items = [item]
    if item is NOTHING:
        items = [element for given in find_argument(shell, stage, "inputobject") for element in unroll(given)]
    stage.scratch += items
    shell.write(items if stage.command_name == "Tee-Object" else [], stage.out)


def _out_grid_view(shell: PSState, stage: PipelineStage) -> None:
    if find_argument(shell, stage, "passthru") or find_argument(shell, stage, "outputmode"):
        shell.emit(stage, Unknown("depends on the user's selection in Out-GridView, which is unknown"))


def _out_string(shell: PSState, stage: PipelineStage) -> None:
    lines = [format_for_console(item) for item in stage.scratch if item is not None]
    unknown: list[PSValue] = [line for line in lines if type(line) is Unknown]
    has_stream_switch = has_switch(shell, stage, "s")
    if not (unknown or has_stream_switch):
        lines = ["".join(f"{line}\r\n" for line in lines)]
    assumed = find_assumed(stage.scratch)
    shell.write(unknown[:1] or [mark_assumed(line, assumed) if assumed else line for line in lines], stage.out)


def _format(shell: PSState, stage: PipelineStage) -> None:
    """Even for text, the output is formatting objects, which a test does not see as that text."""
    lines = (format_for_console(item) for item in stage.scratch if item is not None)
    shell.write([Assumed(line, _LAYOUT) if isinstance(line, str) else line for line in lines], stage.out)


def _tee(shell: PSState, stage: PipelineStage) -> None:
    for name in find_argument(shell, stage, "variable"):
        shell.assign(to_ps_string(name), collected(stage.scratch))
    for parameter in ("", "filepath", "literalpath"):
        for path in find_argument(shell, stage, parameter):
            if type(path) is not Unknown:
                files.mark_unknown(shell, path)


FINISH: dict[str, Phase] = {
    **dict.fromkeys(("Format-Table", "Format-List", "Format-Wide", "Format-Custom"), _format),
    "Out-String": _out_string,
    "Tee-Object": _tee,
    "Out-GridView": _out_grid_view,
}
TAKE = dict.fromkeys(FINISH, _buffer_input)
