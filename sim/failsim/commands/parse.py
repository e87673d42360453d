"""Entry point of the command parsers: a line becomes a `Command`, or an error with a position.

The first word selects the parser: a program such as `reg.exe`, `cluster.exe` or `net`, or a cmdlet.

Sources: facts 33-36, 108-111 (reg.exe), 116 (registry cmdlets), 118-124 (cluster.exe, cmdlets).
"""

from collections.abc import Sequence

from msgspec.structs import replace

from failsim.commands import arguments, cluster_exe, cmdlets, net_exe, reg_exe, regedit_exe, sc_exe
from failsim.commands.arguments import ClusterNames, CommandError, FileReaders, NeedsShellError, Word, hint, show
from failsim.commands.cmdlet_specs import PLAIN_ALIASES, SUPPORTED_CMDLETS
from failsim.commands.hints import ALTERNATIVES
from failsim.commands.lookups import note_lookup
from failsim.commands.requests import Command, Request, Shell
from failsim.syntax import lazy_re as re

__all__ = ["ClusterNames", "CommandError", "FileReaders", "parse_command"]


def parse_command(
    text: str, names: ClusterNames, files: FileReaders, view: int = 64, *, answered: bool = True
) -> Command:
    """Parse a line as it is typed at a prompt. Raises CommandError.

    `answered`: confirmation prompts are answered with yes.
    """
    text = text.removesuffix("\n")  # a YAML block scalar (> or |) ends in a newline
    if "\n" in text or "\r" in text:
        raise CommandError("a command must be on one line; write several commands as a list")
    begins = _BEGINS.match(text)
    if begins is None:
        raise CommandError("the command is empty; write a command or remove the step")
    first = Word(begins[1] or begins[2], begins.end() - len(begins[1] or begins[2]))
    tool = normalize_program_name(first)
    if tool in PROGRAMS:
        words = _words(text)
        try:
            return parse_program(text, _without_output(words), names, files, view, answered=answered)
        except CommandError as error:
            raise _explain_variable(text, error) from None
    if first.text.startswith("$"):
        raise NeedsShellError(f"variable {show(first.text)} cannot be expanded here; replace it with its value")
    if not first.text.startswith("("):
        known = (*SUPPORTED_CMDLETS, *cmdlets.UNMODELLED_CMDLETS, *PLAIN_ALIASES)
        if arguments.find_name(first.text.rstrip(";"), known) is None:
            nearest = _instead(tool, [*PROGRAMS, *SUPPORTED_CMDLETS])
            raise NeedsShellError(f"unknown command {show(first.text)}{nearest}")
    request = _with_nodes(text, cmdlets.parse(text, names, view, answered=answered), names)
    return Command(text, Shell.POWERSHELL, request, cmdlets.parse_cluster_parameter(text))


_BEGINS = re.compile(r'\s*(?:&\s+)?(?:"([^"]+)"|(\S+))')
"""The first word, after PowerShell's optional call operator `&`."""

PROGRAMS = {
    "reg": Shell.REG,
    "regedit": Shell.REG,
    "regedt32": Shell.REG,
    "cluster": Shell.CLUSTER,
    "net": Shell.NET,
    "net1": Shell.NET,
    "sc": Shell.SC,
}
"""The programs that both shells can run, each with the tool whose output and exit codes it has."""


def parse_program(
    text: str, words: Sequence[Word], names: ClusterNames, files: FileReaders, view: int = 64, *, answered: bool = True
) -> Command:
    """Parse a call to one of PROGRAMS that a shell has already split into words. Raises CommandError.

    `answered`: confirmation prompts are answered with yes.
    """
    tool = normalize_program_name(words[0])
    rest = words[1:]
    if "\\syswow64\\" in words[0].text.lower():
        view = 32  # a 32-bit program sees the 32-bit registry view
    match tool:
        case "reg":
            request = reg_exe.parse(rest, files, view, answered=answered)
        case "cluster":
            request = cluster_exe.parse(rest, names)
        case "net" | "net1":
            request = net_exe.parse(rest, names)
        case "sc":
            request = sc_exe.parse(rest, names)
        case _:
            request = regedit_exe.parse(rest, files, view)
    cluster = cluster_exe.parse_cluster_name(rest) if tool == "cluster" else None
    return Command(text, PROGRAMS[tool], _with_nodes(text, request, names), cluster or "")


_OUTPUT = re.compile(r"[12]?>>?(?P<to>.*)")


def _without_output(words: Sequence[Word]) -> list[Word]:
    """Remove output redirections such as `>nul 2>&1`, which have no effect here. Raises CommandError."""
    kept: list[Word] = []
    rest = list(words)
    while rest:
        word = rest.pop(0)
        found = _OUTPUT.fullmatch(word.text) if word.bare else None
        if found is None:
            kept.append(word)
        elif not found["to"]:
            if not rest:
                raise word.error(f"missing file name after {show(word.text)}; add it, or remove the redirection")
            rest.pop(0)
    return kept


def normalize_program_name(word: Word) -> str:
    r"""Return the program's name in lowercase: `reg` for `C:\Windows\System32\REG.EXE`."""
    return name_program(word.text)


def name_program(path: str) -> str:
    """Like `normalize_program_name`, for plain text."""
    return path.lower().replace("/", "\\").rpartition("\\")[2].removesuffix(".exe")


def _with_nodes(text: str, request: Request, names: ClusterNames) -> Request:
    r"""Replace the node in each `\\NODE\HKLM\...` path with the cluster's name for it."""
    named = {}
    for name in ("target", "source", "left", "right"):
        target = getattr(request, name, None)
        if target is None or target.node is None:
            continue
        node = None
        if target.node.lower() not in arguments.LOCALHOST_NAMES:
            note_lookup("computer", target.node)
            node = names.machine(target.node)
            if node is None:
                nearest = hint(target.node, (*names.nodes, *names.networks))
                offset = max(0, text.find(target.node))
                raise CommandError(
                    arguments.explain_unknown_name("node", target.node, nearest),
                    offset,
                    arguments.CommandErrorCode.UNKNOWN_NAME,
                )
        named[name] = replace(target, node=node)
    return replace(request, **named) if named else request


def _words(text: str) -> list[Word]:
    """Split a program's command line. Raises CommandError if it contains several commands."""
    if text.lstrip().startswith("&") and "'" in text:  # only PowerShell has the call operator and single quotes
        return cmdlets.split_program_arguments(text)
    words = arguments.split_arguments(text, carets=True)
    for word in words:
        if word.bare and (word.text in ("&&", "||") or word.text.startswith("|") or (word.text == "&" and word.offset)):
            raise word.error("found more than one command on the line; write each command separately")
    return words[1:] if words[0].text == "&" else words


_VARIABLE = re.compile(r"\S*?(%\w+%|\$\w+)")


def _explain_variable(text: str, error: CommandError) -> CommandError:
    """Return a more specific error if the offending word contains a variable, or else `error`."""
    found = _VARIABLE.match(text, error.offset)
    if found is None:
        return error
    return CommandError(f"variable {show(found[1])} cannot be expanded here; replace it with its value", error.offset)


def _instead(tool: str, known: Sequence[str]) -> str:
    """Return the hint for an unknown command."""
    if tool in ALTERNATIVES:
        return f"; {ALTERNATIVES[tool]}"
    if tool.startswith("$"):
        return "; replace the variable with its value"
    close = hint(tool, known)
    if close.endswith("?"):
        return close
    return "; use reg, cluster, net, sc, or a cluster, registry or SQL Server cmdlet; for another tool, use 'script:'"
