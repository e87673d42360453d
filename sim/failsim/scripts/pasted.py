r"""The `commands` shell: pasted commands, divided into blocks that the PowerShell and batch interpreters run.

A new block begins where the shell or the node changes, and after an `exit` (see `typed_exits`).

Shell:    a text with assignments or control flow is a script for one shell. In a plain list, each line has its own.
Node:     the default one, unless `Enter-PSSession NODE2` or a prompt such as `[NODE2]: PS C:\>` names another.
Ignored:  comments; in a transcript, lines with neither a prompt nor a command, which are output.
"""

from collections.abc import Iterable, Iterator
from functools import lru_cache
from importlib import import_module
from itertools import groupby
from typing import NamedTuple

from failsim.commands import transcript
from failsim.commands.arguments import find_name
from failsim.commands.hints import PROMPT
from failsim.commands.source_lines import COMMENT, CONTINUATION_PROMPT, SourceLine, join_continued_lines
from failsim.history.names import NodeNames
from failsim.scenario.script_protocol import ScriptMachine
from failsim.scripts.detect import (
    DetectedProcedure,
    ProcedureForm,
    has_powershell_argument,
    is_transcript,
    shell_for_line,
    shell_for_logic,
    typed_lines_to_script,
)
from failsim.scripts.environment import ScriptEnvironment
from failsim.scripts.launch import SHELLS, start_script
from failsim.scripts.typed_exits import closes_shell, split_at_exits
from failsim.syntax import lazy_re as re
from failsim.syntax.errors import ParseError

_BLOCK_COMMENT = re.compile(r"(?ms)^[ \t]*<#.*?#>")
_REQUIRES = re.compile_nocase(r"#requires\s")

_SAME_IN_BOTH_SHELLS = re.compile(r'(?!")(?:[\w\s\\/:.=*+-]|2>&1|"[^"$`%]*[^"$`%\\]")*+')
"""A line without a character that cmd.exe and PowerShell read differently."""

_LIST_AS_DATA = re.compile_nocase(r"(?:(?<=\s/d )|(?<==))[^\s\"']+;[^\s\"']+")
"""`/d C:\\a;C:\\b`, whose semicolon does not separate statements."""

_POWERSHELL_WORD = re.compile(r"""[^%^]*\s(?:"?\$\w|')[^%^]*""")
"""A line with an argument such as `$env:TEMP` or `'My Service'`, and without a sign of cmd.exe."""

_CMD_BUILTIN = re.compile_nocase(
    r"(?:sc|set|setlocal|endlocal|title|color|pause|call|start|goto|if|for|ver)(?!\S)|echo[.:]|:"
    r"|(?:cd|copy|del|dir|erase|exit|move|rd|rmdir)\s(?:.*\s)?/"
)
"""A command that PowerShell lacks, or has with another meaning: there, `sc` is `Set-Content`."""


class Block(NamedTuple):
    """Consecutive commands for one shell on one node."""

    text: str
    """The commands on their original lines. All lines above the first are blank, so that line numbers stay the same."""
    shell: str
    node: str | None = None
    """The computer's name as it is written. None: the default node."""


class TypedLine(NamedTuple):
    """A command of a plain list."""

    command: SourceLine
    """The command without its prompt, joined with its continuation lines. It is empty if the line only names a node."""
    node: SourceLine | None
    """The name of the computer whose session it is typed in."""
    prompt: re.Match[str] | None


def script(text: str, surroundings: ScriptEnvironment) -> ScriptMachine:
    """Return pasted commands, ready to run the first. Raises ParseError."""
    blocks = [_resolve_node(block, surroundings.names.nodes) for block in split_into_blocks(text)]
    machines = [_start_block(block, text, surroundings) for block in blocks]  # this raises any syntax error
    if len(blocks) == 1 and blocks[0].node is None:
        return machines[0]

    from failsim.scripts.tickets.running.ticket import ShellSegment, TicketRunner  # noqa: PLC0415 - slow to import

    segments = tuple(ShellSegment(block.text, block.shell == "powershell", block.node) for block in blocks)
    runner = TicketRunner(segments, surroundings, None)
    runner.understood = True  # there is no sentence that could describe an overlooked change
    return runner


def changes(text: str, surroundings: ScriptEnvironment) -> Iterator[tuple[int, str]]:
    """Yield the line number and text of each command that could change something, reachable or not."""
    for block in split_into_blocks(text):
        yield from import_module(SHELLS[block.shell]).changes(block.text, surroundings)


@lru_cache(16)  # a check starts the same text in every run
def split_into_blocks(text: str) -> tuple[Block, ...]:
    """Convert pasted text to blocks. This depends on the text alone."""
    bare = transcript.strip_prompts(text) if is_transcript(text) else text
    if shell := shell_for_logic(bare):
        runs: Iterable[Block] = [Block(typed_lines_to_script(DetectedProcedure(ProcedureForm(shell), bare)), shell)]
    else:
        runs = _group_lines(text)

    blocks = []
    for run in runs:
        lines = run.text.split("\n")
        parts = split_at_exits(lines, powershell=run.shell == "powershell")
        blocks += [run._replace(text="\n" * part.start + "\n".join(lines[part.start : part.stop])) for part in parts]
    return tuple(blocks)


def read_typed_lines(text: str) -> Iterator[TypedLine]:
    """Yield the commands of a plain list, each with the session that it is typed in."""
    lines = list(join_continued_lines(_blank_block_comments(text)))
    has_prompts = any(PROMPT.match(line.value) for line in lines)
    sessions: list[SourceLine] = []  # the open sessions; the innermost is last
    is_shown = False  # the last prompt has named a node

    for line in lines:
        command = line
        shown = None
        if prompt := PROMPT.match(line.value):
            command = line.cut(prompt.end())
            if prompt["node"]:
                shown = line.cut(*prompt.span("node"))
            elif is_shown:  # the session has ended, even if the transcript omits its `exit`
                sessions.clear()
            is_shown = shown is not None
        elif has_prompts and not transcript.is_command_line(line):
            continue
        if COMMENT.match(command.value) and not _REQUIRES.match(command.value):
            continue

        node = shown or (sessions[-1] if sessions else None)
        if entered := transcript.SESSION.fullmatch(command.value):
            node = command.cut(*entered.span("nodes"))
            command = command.cut(0, 0)
            sessions.append(node)
        elif node and (end := transcript.SESSION_END.fullmatch(command.value)):
            command = command.cut(0, len((end["before"] or "").rstrip("; ")))
            del sessions[-1:]
        elif node and closes_shell(command.value, powershell=shell_for_line(command.value) == "powershell"):
            del sessions[-1:]
        yield TypedLine(command, node, prompt)


def _blank_block_comments(text: str) -> str:
    return _BLOCK_COMMENT.sub(lambda comment: re.sub(r".", " ", comment[0]), text)


def _group_lines(text: str) -> Iterator[Block]:
    """Join the consecutive lines of a plain list that have the same node and shell."""
    source = _blank_block_comments(text).split("\n")
    typed = [line for line in read_typed_lines(text) if line.command.value]
    has_powershell = has_powershell_argument(text) or any(_needs_powershell(line, source) for line in typed)

    for node, in_session in groupby(typed, lambda line: line.node and line.node.value):
        lines: list[str] = []
        shell, key = "", ""  # `key`: the registry key that is the current location
        for line in in_session:
            wanted = _choose_shell(line, source, has_powershell=has_powershell)
            if lines and wanted != shell and not _is_unfinished(lines, shell):
                yield _to_block(lines, shell, node)
                lines = []
            shell = shell if lines else wanted

            first, *more = _cut_from_source(line.command, source)
            if line.prompt:
                first, key = transcript.apply_prompt_location(line.prompt, first, key)
            lines += [*[""] * (line.command.line - 1 - len(lines)), first, *more]
        yield _to_block(lines, shell, node)


def _cut_from_source(command: SourceLine, source: list[str]) -> list[str]:
    """Return a command's physical lines, with their continuation marks. Spaces take the place of the prompts."""
    if len(command.parts) == 1:
        return [" " * (command.column - 1) + command.value]
    first, *more = source[command.line - 1 : command.parts[-1][1]]
    prompts = map(CONTINUATION_PROMPT.match, more)
    rest = (line[prompt.end() :] if prompt else line for line, prompt in zip(more, prompts, strict=True))
    return [" " * (command.column - 1) + first[command.column - 1 :], *rest]


def _to_block(lines: list[str], shell: str, node: str | None) -> Block:
    text = "\n".join(lines)
    return Block(transcript.to_batch_syntax(text) if shell == "cmd" else text, shell, node)


def _needs_powershell(line: TypedLine, source: list[str]) -> bool:
    """Whether the line's syntax is that of PowerShell."""
    command = line.command
    if len(command.parts) > 1 and source[command.line - 1].endswith("`"):
        return True
    return shell_for_line(_LIST_AS_DATA.sub("_", command.value)) == "powershell" or bool(_REQUIRES.match(command.value))


def _choose_shell(line: TypedLine, source: list[str], *, has_powershell: bool) -> str:
    """Return a line's shell. Beside cmdlets, `reg add` runs in PowerShell, so that an error there can skip it."""
    command = line.command.value
    if _needs_powershell(line, source):
        return "powershell"
    if _CMD_BUILTIN.match(command) or source[line.command.line - 1].endswith("^"):
        return "cmd"
    has_prompt = line.prompt is not None and "PS" in line.prompt[0].partition(">")[0].upper().split()
    if has_prompt:  # the shells pass an empty argument differently, so only the prompt can decide
        command = command.replace(' ""', "")
    fits = _SAME_IN_BOTH_SHELLS.fullmatch(command) or _POWERSHELL_WORD.fullmatch(command)
    return "powershell" if (has_powershell or has_prompt) and fits else "cmd"


def _is_unfinished(lines: list[str], shell: str) -> bool:
    """Whether a statement continues on the next line, as it does after `|` or in parentheses."""
    from failsim.syntax.powershell.parser import is_valid_script  # noqa: PLC0415 - only for a mix of shells

    return shell == "powershell" and not is_valid_script("\n".join(lines))


def _resolve_node(block: Block, nodes: NodeNames) -> Block:
    """Spell a block's node as the cluster does. PowerShell resolves any other name, such as a network name."""
    if block.node is None or (node := find_name(block.node, nodes)):
        return block._replace(node=block.node and node)
    commands = block.text.lstrip("\n")
    above = block.text.removesuffix(commands)
    return Block(f"{above}Invoke-Command {block.node} {{ {commands}\n}}", "powershell")


def _start_block(block: Block, text: str, surroundings: ScriptEnvironment) -> ScriptMachine:
    """Start a block's interpreter. Raises ParseError, with an offset in the pasted `text`."""
    try:
        return start_script(block.shell, block.text, surroundings)
    except ParseError as error:
        *above, start = block.text[: error.offset].split("\n")
        offset = sum(len(line) + 1 for line in text.split("\n")[: len(above)]) + len(start)
        raise ParseError(error.problem, min(offset, len(text))) from None
