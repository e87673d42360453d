"""Text edits that make a line of a procedure run on other nodes."""

from collections.abc import Iterator, Sequence

from failsim.commands.hints import PROMPT
from failsim.files.text import measure_indent
from failsim.scripts.pasted.markup import HEADING, NODE_COMMENT
from failsim.sql_server import tools
from failsim.syntax import lazy_re as re

_KEY = re.compile_nocase(r"(?<=[\s\"])(?:\\\\[^\\\s]+\\)?((?:HKLM|HKEY_LOCAL_MACHINE)\\|%\w+%|!\w+!|\$\w+)")
r"""The start of a registry key argument: `HKLM\`, `\\NODE1\HKLM\`, `%KEY%` or `$key`."""

_REG = re.compile_nocase(r"(?<![\w-])reg(?:\.exe)?\s+(?:add|delete)\s")
_CONDITION = re.compile_nocase(r"\s*@?(?:if|for|foreach)\b")
REMOTING_COMMAND = re.compile_nocase(r"\b(?:Invoke-Command|icm|New-PSSession)\b")


def retarget_reg(line: str, nodes: Sequence[str]) -> str | None:
    """Rewrite a `reg add` or `reg delete` as one remote command per node; return None if the line has neither."""
    program = _REG.search(line)
    prompt = PROMPT.match(line)
    key = None if program is None else _KEY.search(line, program.end())
    if program is None or key is None:
        return None
    start = prompt.end() if prompt is not None else measure_indent(line)
    before = line[: key.start()]
    after = line[key.end() :]
    lines = [rf"{before}\\{node}\{key[1]}{after}" for node in nodes]
    if program.start() > start and "|" not in line and not _CONDITION.match(line):  # do not repeat a list number
        lines[1:] = [" " * program.start() + copy[program.start() :] for copy in lines[1:]]
    return "\n".join(lines)


def _one_of(nodes: Sequence[str]) -> str:
    """A pattern for any of these names. The longest come first, so that NODE1 does not match the start of NODE10."""
    return rf"(?:{'|'.join(map(re.escape, sorted(nodes, key=len, reverse=True)))})"


def find_first_named_node(line: str, nodes: Sequence[str]) -> str | None:
    match = re.search_nocase(rf"(?<![\w-]){_one_of(nodes)}(?![\w-])", line)
    return None if match is None else match[0]


def find_session_lines(lines: Sequence[str], number: int) -> list[int]:
    """Return the indexes of the lines in the same remote session as this one, including the line that opens it."""
    prompt = PROMPT.match(lines[number])
    node = None if prompt is None else prompt["node"]
    if not node:
        return []
    opens = re.compile_nocase(rf"\b(?:Enter-PSSession|etsn)\b.*(?<![\w-]){re.escape(node)}\s*\Z")
    session = []
    for at, line in enumerate(lines):
        prompt = PROMPT.match(line)
        if (prompt and prompt["node"] == node) or opens.search(line):
            session.append(at)
    return session


def find_instructed_node(line: str, nodes: Sequence[str]) -> str | None:
    """Return the node that a heading or comment selects for the following commands: `On NODE1:`."""
    heading = HEADING.match(line.strip()) or NODE_COMMENT.match(line.strip())
    return None if heading is None else find_first_named_node(heading["node"], nodes)


def is_command_output(lines: Sequence[str], number: int) -> bool:
    """Return whether a line is one word of command output, as from `hostname`, which a fix cannot change."""
    is_below_prompt = number > 0 and PROMPT.match(lines[number - 1]) is not None
    return is_below_prompt and re.fullmatch(r"[\w.\\-]+\s*", lines[number]) is not None


def substitute_node(line: str, nodes: Sequence[str]) -> Iterator[str]:
    """For a line that names one node as its target, yield a variant for each other node."""
    # "NODE1 is the owner" only describes a node.
    target = re.compile_nocase(rf"(?<![\w-]){_one_of(nodes)}(?![\w-])(?!\s+(?:is|has|was|hosts|owns|runs)\b)")
    named = set(map(str.lower, target.findall(line)))
    if len(named) == 1:
        yield from (target.sub(node, line) for node in nodes if node.lower() not in named)


def use_network_name(line: str, nodes: Sequence[str], name: str) -> str | None:
    """Send a line that addresses one node, or the local computer, to a network name; None if it does neither."""
    any_node = re.compile_nocase(rf"(?<![\w$-]){_one_of(nodes)}(?![\w-])")
    if len({node.lower() for node in any_node.findall(line)}) == 1:
        return any_node.sub(lambda _: name, line)
    return tools.redirect_local(line, name)


_FILTERED = re.compile_nocase(r"(?<=\)\.Name)\s+-[ci]?(?:ne|notin|notlike|notmatch)\s+[$'\"][^\s)]+(?=\s*\))")
"""`(Get-ClusterNode).Name -ne $owner`."""


def include_all_nodes(line: str, nodes: Sequence[str]) -> str | None:
    """Extend a line's node list, or remove its exclusion, to cover all nodes; return None if neither applies."""
    name = _one_of(nodes)
    if _FILTERED.search(line):
        return _FILTERED.sub("", line)

    # Two or more names, such as `'NODE1', 'NODE2'` or `NODE1 NODE2`.
    node_list = re.search_nocase(rf"(?<![\w-])(['\"]?){name}\1(?:(\s*,\s*|\s+)\1{name}\1)+(?![\w-])", line)
    if node_list is None:
        return None
    quote, separator = node_list.groups()
    missing = [node for node in nodes if find_first_named_node(node_list[0], [node]) is None]
    more = "".join(f"{separator}{quote}{node}{quote}" for node in missing)
    return line[: node_list.end()] + more + line[node_list.end() :] if missing else None
