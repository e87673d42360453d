"""Groups pasted commands into blocks, which the PowerShell, batch and T-SQL interpreters run.

A new block begins where the shell or the node changes, and after a wait, a restart or an `exit` (see `exits`).

Shell:    a code block's tag decides. Otherwise, a text with assignments or control flow is for one shell, apart from
          lines that plainly belong to the other. In a plain list, each line has its own.
"""

from collections.abc import Iterator, Sequence
from functools import lru_cache
from typing import NamedTuple

from failsim.commands.arguments import ClusterNames, find_name
from failsim.commands.transcript import to_batch_syntax
from failsim.json_types import Frozen
from failsim.scenario.script_protocol import Skipped
from failsim.scripts.detect import has_powershell_argument, shell_for_line, shell_for_logic
from failsim.scripts.pasted.exits import split_at_exits
from failsim.scripts.pasted.output import ExpectedState
from failsim.scripts.pasted.reader import OwnerLogon, TypedCommand, Wait, read_pasted_text
from failsim.syntax import lazy_re as re
from failsim.syntax.sequences import select_instances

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

_ONLY_CMD = re.compile_nocase(r"(?:set\s+\"?\w+=|if\s+(?:not\s+)?errorlevel\b)|[^$'\n]*(?:%\w+%|>\s*nul\b|\^$)", re.M)
_ONLY_POWERSHELL = re.compile(r"\(?[A-Z][a-z]+-[A-Z]\w+(?![\w.])")
_RESTART = re.compile_nocase(r"\s*(?:shutdown(?:\.exe)?\s+[-/]|(?:Restart|Stop)-Computer\b)")


class Block(Frozen):
    """Consecutive commands for one shell on one node; None is the default node.

    `text` has the commands on their original lines, and all other lines are blank.
    `is_new_session`: it does not have the variables of earlier blocks on its node.
    """

    text: str
    shell: str
    node: str | None = None
    is_new_session: bool = False


Part = Block | Wait | OwnerLogon | ExpectedState


class PastedScript(NamedTuple):
    """What runs, and the lines that are not understood.

    `logic`: the shell of the text's assignments or control flow, if it has any.
    `is_whole`: the text is a script for that shell as it is, and lacks only a file name.
    """

    parts: tuple[Part, ...]
    unresolved: tuple[Skipped, ...]
    logic: str | None
    is_whole: bool

    @property
    def blocks(self) -> list[Block]:
        return select_instances(Block, self.parts)


@lru_cache(16)  # a check starts the same text in every run
def split_into_blocks(text: str, names: ClusterNames) -> PastedScript:
    entries, is_bare = read_pasted_text(text, names)
    commands = [command for command in select_instances(TypedCommand, entries) if command.shell != "tsql"]
    code = "\n".join(command.text for command in commands)
    logic = shell_for_logic(code)
    as_typed = "\n".join(command.prompt.lstrip() + command.text for command in commands)  # a prompt can show cmd.exe
    has_powershell = has_powershell_argument(as_typed) or any(map(_needs_powershell, commands))

    parts: list[Part] = []
    run: list[TypedCommand] = []
    run_shell = ""
    for entry in entries:
        if isinstance(entry, TypedCommand):
            shell = entry.shell or _choose_shell(entry, logic, has_powershell=has_powershell)
            if run and (shell != run_shell or _needs_new_block(run[-1], entry, logic)):
                parts += _to_blocks(run, run_shell, names)
                run = []
            run.append(entry)
            run_shell = shell
        elif not isinstance(entry, Skipped):
            parts += (*_to_blocks(run, run_shell, names), entry)
            run = []
    parts += _to_blocks(run, run_shell, names)

    is_whole = bool(is_bare and logic) and len(parts) == 1 and not any(command.node for command in commands)
    return PastedScript(tuple(parts), tuple(select_instances(Skipped, entries)), logic, is_whole)


def _needs_new_block(above: TypedCommand, command: TypedCommand, logic: str | None) -> bool:
    if command.is_new_session or _get_node(above) != _get_node(command):
        return True
    is_typed = not logic or command.prompt or command.starts_step
    return bool(is_typed and _RESTART.match(above.text))  # a person waits for the restart, but a script ends there


def _get_node(command: TypedCommand) -> str | None:
    return None if command.node is None else str(command.node.value)


def _to_blocks(run: Sequence[TypedCommand], shell: str, names: ClusterNames) -> Iterator[Block]:
    if not run:
        return
    first = run[0]
    lines: list[str] = []  # from the first command on
    for command in run:
        lines += [""] * (command.line - first.line - len(lines))
        lines += command.text.split("\n")
    steps = [command.line - first.line for command in run[1:] if command.starts_step]

    written = _get_node(first)
    node = written and find_name(written, names.nodes)
    for part in split_at_exits(lines, powershell=shell == "powershell", steps=steps):
        above = "\n" * (first.line - 1 + part.start)
        code = "\n".join(lines[part.start : part.stop])
        if written and not node:  # PowerShell resolves any other name, such as a network name
            yield Block(f"{above}Invoke-Command {written} {{ {code}\n}}", "powershell")
        else:
            code = to_batch_syntax(code) if shell == "cmd" else code
            yield Block(above + code, shell, node, first.is_new_session and not part.start)


def _needs_powershell(command: TypedCommand) -> bool:
    """Whether the command's syntax is that of PowerShell."""
    line = command.text.strip().partition("\n")[0]
    is_marked = line.endswith(" `") or line.startswith("#")  # `#requires`
    return is_marked or shell_for_line(_LIST_AS_DATA.sub("_", line)) == "powershell"


def _choose_shell(command: TypedCommand, logic: str | None, *, has_powershell: bool) -> str:
    """Return a command's shell. Beside cmdlets, `reg add` runs in PowerShell, so that an error there can skip it."""
    text = command.text.strip()
    if logic == "cmd":
        return "powershell" if _ONLY_POWERSHELL.match(text) else "cmd"
    if _needs_powershell(command):
        return "powershell"
    if logic:
        return "cmd" if _ONLY_CMD.match(text) else logic
    if _CMD_BUILTIN.match(text) or "^\n" in text:
        return "cmd"

    has_prompt = "PS" in command.prompt.partition(">")[0].upper().split()
    if has_prompt:  # the shells pass an empty argument differently, so only the prompt can decide
        text = text.replace(' ""', "")
    fits = _SAME_IN_BOTH_SHELLS.fullmatch(text) or _POWERSHELL_WORD.fullmatch(text)
    return "powershell" if (has_powershell or has_prompt) and fits else "cmd"
