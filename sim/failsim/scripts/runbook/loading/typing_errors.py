"""Reports a misspelled name or switch in a plain list of commands as an input error, with its line and column.

The interpreters decide whether a line is understood, but they know only its number. The parser of `do:` steps knows
the column, so it is asked to explain the first line that they could not analyze.
"""

from collections.abc import Iterator, Sequence

from failsim.cluster.plan import ClusterPlan
from failsim.commands.arguments import CommandError
from failsim.commands.cluster_names import collect_cluster_names
from failsim.commands.source_lines import SourceLine, join_continued_lines
from failsim.history.account import NOT_A_COMMAND, REJECTED, STOPPED, UNKNOWN_VALUE, Entry
from failsim.scenario.loading.source import Source
from failsim.scenario.loading.steps import StepLoader
from failsim.scripts.detect import shell_for_line
from failsim.scripts.lowering import LoweredCommand, lower_line
from failsim.scripts.pasted.blocks import split_into_blocks
from failsim.scripts.pasted.reader import TypedCommand, read_pasted_text
from failsim.syntax import lazy_re as re
from failsim.syntax.sequences import select_instances
from failsim.syntax.yaml_document import ScenarioError, YamlNode, to_yaml_node

_NO_TYPING_ERROR = ("not-simulated", UNKNOWN_VALUE, NOT_A_COMMAND)
"""The codes of a line that may be correct as it is: it starts another program, uses a variable, or is output."""

_STARTS_SHELL = re.compile_nocase(r"(?:cmd|powershell|pwsh)(?:\.exe)?")

_BEFORE_SUBCOMMAND = re.compile_nocase(r"\b(?:net1?|sc|cluster)(?:\.exe)?\s+(?:\\\\\S+\s+)?\Z")
"""These programs have more subcommands than failsim knows."""


def check_for_typing_errors(
    text: str, source: Source, plan: ClusterPlan, unresolved: Sequence[Entry], *, has_commands: bool
) -> None:
    """Raise ScenarioError if a list has a mistake, or no command. The last two arguments describe its default run."""
    entries = (entry for entry in unresolved if entry.location.line and entry.code not in (REJECTED, STOPPED))
    first = min(entries, key=lambda entry: entry.location.main_line, default=None)
    if has_commands if first is None else first.code in _NO_TYPING_ERROR:
        return

    names = collect_cluster_names(plan)
    pasted = split_into_blocks(text, names)
    if pasted.logic or pasted.unresolved:  # in a script, a name may be computed, and other text may explain it
        return

    loader = StepLoader(source, plan)
    for line in select_instances(TypedCommand, read_pasted_text(text, names).entries):
        try:
            for command in _list_plain_commands(line, source, plan):
                step = to_yaml_node({"do": ""})
                step.value["do"] = command
                loader.steps(YamlNode([step], command.line, command.column), None)
        except ScenarioError as error:
            # The interpreters understand more than the parser. Its error counts only where they have failed too.
            is_understood = first is None or first.location.main_line > line.line + line.text.count("\n")
            is_session = line.node is not None and (error.line, error.column) == (line.node.line, line.node.column)
            before = text.split("\n")[line.line - 1][: error.column - 1]
            if is_session or not (is_understood or _BEFORE_SUBCOMMAND.search(before)):
                raise
            return
    if not pasted.blocks and first is None:
        raise ScenarioError(
            source.file, 1, 1, "no commands found; expected lines such as 'reg add HKLM\\SOFTWARE\\... /f'"
        )


def _list_plain_commands(line: TypedCommand, source: Source, plan: ClusterPlan) -> Iterator[SourceLine]:
    """Yield the commands in a line, without wrappers such as `Invoke-Command`. Raises ScenarioError."""
    node = plan.nodes[0] if line.node is None else source.known(line.node, plan.nodes, "node")
    typed = next(join_continued_lines(line.text, line.line))
    if line.shell == "tsql" or typed.value.startswith(":") or _STARTS_SHELL.fullmatch(typed.value):
        return
    try:
        pieces = lower_line(typed.value, shell_for_line(typed.value), collect_cluster_names(plan), node)
    except CommandError as error:
        raise source.fail(typed, error.problem, error.offset) from None

    for piece in [LoweredCommand(typed.value, 0)] if pieces is None else pieces:
        if not piece.wait:
            command = typed.cut(piece.offset, piece.offset + len(piece.text))
            is_reworded = command.value != piece.text.strip()
            yield SourceLine(piece.text, command.parts) if is_reworded else command
