"""Recognition of pasted terminal output: the current node, the cluster's state and errors.

Sources:  recorded output of `hostname`, cluster.exe and the cluster cmdlets; the prompts of sshd and of local
          accounts; Windows messages for denied access.
"""

from collections.abc import Iterator, Sequence
from itertools import pairwise, takewhile

from failsim.commands.arguments import ClusterNames, find_name
from failsim.commands.hints import PROMPT
from failsim.commands.source_lines import SourceLine
from failsim.commands.transcript import is_command_line
from failsim.scripts.tickets.entities import Entity
from failsim.scripts.tickets.lexicon import make_word_set
from failsim.syntax import lazy_re as re

HOSTNAME_QUERY = re.compile_nocase(
    r"(?:hostname(?:\.exe)?|(?:echo\s+)?(?:%computername%|\$env:computername)"
    r"|\[(?:System\.)?Environment\]::MachineName)\s*"
)
SHELL = re.compile_nocase(
    r"""(?:ssh(?:\.exe)?\s+(?:-\w\s+\S+\s+)*(?:[\w.\\-]+@)?(?P<ssh>[a-z][\w.-]*)
    | psexec(?:64)?(?:\.exe)?\s+(?:-\w+\s+)*\\\\(?P<psexec>[\w.-]+)\s+(?:-\S+\s+)*(?:cmd|powershell|pwsh)(?:\.exe)?
    | mstsc(?:\.exe)?\s+(?:/\w+\s+)*/v:(?P<mstsc>[\w.-]+)(?:\s+/\w+)*
    | winrs(?:\.exe)?\s+[-/]r:(?P<winrs>[\w.-]+)\s+(?:cmd|powershell|pwsh)(?:\.exe)?)\s*""",
    re.VERBOSE,
)
"""A command that opens a remote shell, which lasts until `exit`."""

_PROFILE = re.compile_nocase(r"\s*(?:PS\s+)?[A-Z]:\\Users\\[^\\>]+\.(?P<node>[\w-]+)[\\>]")
r"""A local account's prompt, `C:\Users\me.NODE1>`. The suffix appears if a domain account has the same name."""

_PROGRAM = re.compile(r"\"?[\w.\\:-]{2,}\"?(?:\s|\Z)")
"""The name of any program."""

_PRINTED = re.compile(
    r"\s*(?:HKEY_\w+\\.*|\S.*\s{2,}REG_[A-Z_]+\b.*|The operation completed successfully\."
    r"|The .{1,60} service (?:is (?:starting|stopping)\.|was (?:started|stopped) successfully\.)|[A-Z].*\w\.\.\."
    r"|.* exited on \S+ with error code \d+\.)\s*",
)
"""A single line of known output."""

TABLE_RULE = re.compile(r"\s*-{2,}(?:\s+-{2,})*\s*")
"""The line below the headings of a table."""

_PROPERTY = re.compile(r"\s*[A-Za-z]\w*\s*:(?=\s)")
"""A line of a property list, in which the colons are aligned."""

HEADER_STARS = re.compile(r"\s*\*{10,}\s*")
"""The delimiter of a transcript's header."""

_POWERSHELL_ERROR = re.compile(r"\s*(?:[\w-]+|&) : \S.*")
_ERROR_POSITION = re.compile(r"\s*(?:At (?:line:\d+|.*:\d+) char:\d+|\+ .*)")
"""The lines of a PowerShell error that give the position and repeat the command."""

_REFUSED = re.compile_nocase(
    r"\s*(?:ERROR:|System error \d+ has occurred|\[SC\] \w+ FAILED|Access is denied"
    r"|Requested registry access is not allowed|Couldn't access|The system cannot find)"
)
UNKNOWN = re.compile_nocase(r"(?:.* : The term )?'(?P<name>.*)' is not recognized")
"""A "command not found" error, which the operator has already seen."""
_OWNER_HEADERS = make_word_set("ownernode node")
_STATE_HEADERS = make_word_set("state status")
_KINDS = {"group": "Group", "resource": "Resource", "node": "Node"}
_STATE_NAMES = {"up": "Online", "online": "Online", "down": "Offline", "offline": "Offline", "paused": "Paused"}


def needs_ticket_reader(lines: Sequence[str]) -> bool:
    """Return whether a session has information beyond known commands, such as a host name, table or error."""
    for above, line in pairwise(["", *lines]):
        prompt = PROMPT.match(above)
        typed = "" if prompt is None else above[prompt.end() :].strip()
        if typed and not is_command_line(SourceLine(typed, [(0, 1, 1)])) and _PROGRAM.match(typed):
            return True
        if _PROFILE.match(line) or HOSTNAME_QUERY.fullmatch(typed) or SHELL.fullmatch(typed):
            return True
        if TABLE_RULE.fullmatch(line) or is_error_output(line):
            return True
    return False


def parse_prompt_node(prompt: re.Match[str], names: ClusterNames) -> str | None:
    profile = _PROFILE.match(prompt[0])
    return find_name(prompt["node"] or (profile["node"] if profile else ""), names.nodes)


def normalize_session(typed: str) -> str:
    """Rewrite a remote shell command as `Enter-PSSession`. Return other commands unchanged."""
    shell = SHELL.fullmatch(typed)
    return typed if shell is None else f"Enter-PSSession {next(filter(None, shell.groups()))}"


def is_error_message(line: str) -> bool:
    return _REFUSED.match(line) is not None or _POWERSHELL_ERROR.fullmatch(line) is not None


def is_error_output(line: str) -> bool:
    """Return whether a line is part of an error, which may show the command again."""
    return is_error_message(line) or _ERROR_POSITION.match(line) is not None


def find_output_end(lines: Sequence[str], at: int) -> int:
    """Return the line after the output that starts at `at`, or `at` if that is not output. A prompt ends it."""
    if _PRINTED.fullmatch(lines[at]):
        return at + 1
    until_prompt = takewhile(lambda line: not PROMPT.match(lines[line]), range(at, len(lines)))
    if HEADER_STARS.fullmatch(lines[at]):
        return next((line + 1 for line in until_prompt if line > at and HEADER_STARS.fullmatch(lines[line])), at + 1)

    # The lines up to the next blank one are output if they form a property list, a table or a PowerShell error.
    block = list(takewhile(str.strip, (lines[line] for line in until_prompt)))
    colons = [match.end() for match in map(_PROPERTY.match, lines[at : at + 2]) if match]
    is_list = len(colons) == 2 and colons[0] == colons[1]
    is_table = len(block) > 1 and TABLE_RULE.fullmatch(block[1])
    return at + len(block) if is_list or is_table or any(map(_ERROR_POSITION.match, block)) else at


def parse_status_table(lines: Sequence[str], at: int, names: ClusterNames) -> Iterator[tuple[int, Entity, str, str]]:
    """Yield (line, entity, state, owner) for each row of a cluster status table. Unknown fields are empty."""
    if at + 1 >= len(lines) or not TABLE_RULE.fullmatch(lines[at + 1]):
        return

    starts = [dashes.start() for dashes in re.finditer(r"-{2,}", lines[at + 1])]
    heads = [head.lower() for head in _split_columns(lines[at], starts)]
    names_by_kind = {"Group": names.groups, "Resource": names.resources, "Node": names.nodes}
    # A first header such as `Name` does not say what the table lists.
    kinds = [_KINDS[heads[0]]] if heads[0] in _KINDS else list(names_by_kind)

    for line in range(at + 2, find_output_end(lines, at)):
        cells = _split_columns(lines[line], starts)
        named = ((kind, find_name(cells[0], names_by_kind[kind])) for kind in kinds)
        entity = next((Entity(kind, name) for kind, name in named if name is not None), None)
        fields = dict(zip(heads[1:], cells[1:], strict=False))
        state = next(
            (_STATE_NAMES.get(text.lower(), "") for head, text in fields.items() if head in _STATE_HEADERS), ""
        )
        owner = next((find_name(text, names.nodes) for head, text in fields.items() if head in _OWNER_HEADERS), None)
        if entity is not None and (state or owner):
            yield line, entity, state, owner or ""


def _split_columns(line: str, starts: Sequence[int]) -> list[str]:
    """Split a line into fixed-width columns."""
    return [line[start:end].strip() for start, end in pairwise([*starts, len(line) + 1])]
