"""The items that the ticket parser produces, and patterns that distinguish commands from prose."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from failsim.commands import certutil_exe
from failsim.files.text import collapse_spaces
from failsim.json_types import Frozen
from failsim.scripts.tickets.commentary_classifier import CommandContext
from failsim.scripts.tickets.entities import Entity, NodeNames
from failsim.sql_server.display_names import SqlTool
from failsim.sql_server.settings import SettingEdit
from failsim.syntax import lazy_re as re
from failsim.syntax.sequences import select_instances


class UnparsedInstruction(Frozen):
    """An instruction that is not understood and could change something. `given`: its conditions."""

    line: int
    text: str
    why: str
    given: Conditions = ()
    remedy: str = ""


class Precondition(UnparsedInstruction, kw_only=True):
    """A state that the ticket expects at this line. `state` and `node` are empty if unstated; `denied` negates it."""

    thing: Entity
    state: str = ""
    node: str = ""
    denied: bool = False

    def unlike(self, state: str, owner: str) -> str:
        """Describe the actual state if it contradicts this precondition; otherwise return ""."""
        node_states = {"Online": ("Up", "Paused"), "Offline": ("Down",)} if self.thing.kind == "Node" else {}
        state_matches = self.state in ("", state) or state in node_states.get(self.state, ())
        matches = state_matches and self.node in ("", owner)
        if matches != self.denied:  # it is true: either stated and matching, or denied and not matching
            return ""
        return f"{self.thing.name} is {state}" + (f" on {owner}" if owner else "")


Conditions = tuple[Precondition, ...]
"""States that must all be true."""


class UnclassifiedClause(UnparsedInstruction, kw_only=True):
    """A clause to classify once all of the ticket's commands are known.

    `clause`: part of the line `text`. `behind`: the commands that it introduces. `title`: it is a title.
    `places`: the node sets on which an edit in it could run. `value`: it names a value that is open in regedit.
    """

    clause: str
    behind: str = ""
    title: bool = False
    places: tuple[NodeNames, ...] = ()
    value: bool = False

    def commands(self, every: str) -> CommandContext:
        """Return the classifier's context for this clause. `every`: all of the ticket's commands."""
        return CommandContext(every if self.title else self.behind, f"{every}\n{self.behind}", self.title)


class ClassifierGuess(Frozen):
    """A clause that only the classifier considers commentary. `places`: as in `UnclassifiedClause`."""

    line: int
    text: str
    places: tuple[NodeNames, ...] = ()


class ParameterEdit(Frozen):
    """A startup parameter to add (`old` is empty), remove (`new` is empty) or replace."""

    old: str
    new: str


class ServiceControl(Frozen):
    """A `stop`, `start` or `restart` of the engine, or of SQL Server Agent."""

    verb: str
    agent: bool = False


SqlAction = SettingEdit | ParameterEdit | ServiceControl


class SqlStep(Frozen):
    """A step in Configuration Manager or SSMS. `instance` and `server` are empty unless the ticket names them."""

    tool: SqlTool
    action: SqlAction
    instance: str = ""
    server: str = ""


class SqlQuery(Frozen):
    """Marks an instruction as T-SQL. `server` is empty unless the ticket names one."""

    server: str = ""


class Instruction(Frozen):
    """A command to run. `line` is 1-based. `given`: the conditions under which it runs.

    `nodes` is empty if the ticket names no node, and `powershell` is None if it names no shell.
    `sql`: it is T-SQL, or a step in a SQL Server tool that `text` only describes.
    `is_writer`: it starts a program that `--writes` declares.
    """

    line: int
    text: str
    nodes: NodeNames = ()
    powershell: bool | None = None
    given: Conditions = ()
    sql: SqlStep | SqlQuery | None = None
    is_writer: bool = False

    @property
    def is_edit(self) -> bool:
        """Whether it edits the local registry."""
        return self.is_writer or REGISTRY_EDIT.match(self.text) is not None


ParsedStep = Instruction | UnparsedInstruction


def select_commands(steps: Iterable[ParsedStep]) -> list[Instruction]:
    return select_instances(Instruction, steps)


def format_commands(steps: Iterable[ParsedStep]) -> str:
    """Return the commands among the steps, one per line."""
    return "\n".join(command.text for command in select_commands(steps))


_VERBS = (
    "Add|Clear|Copy|Disable|Enable|Enter|Exit|Export|ForEach|Format|Get|Import|Invoke|Move|New|Out|Remove|Rename|Restart"
    "|Resume|Select|Set|Start|Stop|Suspend|Test|Update|Wait|Where|Write|Connect|Install"
)
# `sp_configure` with its arguments, or RECONFIGURE. The first statement of a batch needs no EXEC.
_SETS_OPTION = (
    r"(?:(?:exec(?:ute)?\s+)?(?:\[?master\]?\.)?(?:\[?(?:sys|dbo)\]?\.|\.)?\[?sp_configure\b\]?"
    r"(?:\s*(?:N?'[^']*'|\x22[^\x22]*\x22|-?\d+|@\w+|[=,]))*+|reconfigure(?:\s+with\s+override)?)"
)
# The T-SQL interpreter would take English after these statements for harmless SQL, so only a comment or another EXEC
# may follow them. Without capitals, an argument or an option, their name is only a word of a sentence.
TSQL_CALL = re.compile_nocase(
    r"exec(?:ute)?\s+(?:@\w+\s*=\s*)?[\w.\[\]]*?\b(?:xp_\w*reg|sp_set_sqlagent)\w+"
    r"|(?=exec|\S*sp_configure\]?\s*(?:N?'|[@\x22])|(?-i:RECONFIGURE)|reconfigure\s+with)"
    rf"(?:{_SETS_OPTION}[;\s]*)++(?=--|exec\s|[.\x22]*\Z)"
)
"""A call of a procedure that reads or writes the registry, or a statement that sets a server option."""

# An optional folder, and then a program with enough of its arguments to tell it from an English word: `net stop x`,
# `copy C:\a D:\b`; but not `copy C:\a to the share`. `reg add ^` continues on the next line.
# A program that changes something must also be in `_CHANGING`, or it is not noticed where no rule reads it.
COMMAND = re.compile_nocase(
    rf"""(?:[a-z]:\\[^\s"]*\\|%\w+%\\[^\s"]*\\)?(?:
        reg(?:\.exe)?\s+(?:add|delete|import|export|query|save|restore|copy|compare|load|unload)\s
        | cluster(?:\.exe)?\s+(?:/cluster:\S+\s+|\S+\s+)?(?:res(?:ource)?\s+["\w/]|group\s+["\w/]|node\s+["\w/]|/\w)
        | net(?:\.exe)?\s+(?:start|stop)\s+["\w]
        | sc(?:\.exe)?\s+(?:\\\\\S+\s+)?(?:start|stop|config|query|delete|create)\s
        | {TSQL_CALL.pattern}
        | regedit(?:\.exe)?\s+(?:/|"?\S+\.reg) | certutil(?:\.exe)?\s+[-/]\w+\s
        | (?:reg|cluster|net|sc)(?:\.exe)?\s+(?:\w+\s+)?\^\s*\Z
        | (?:psexec|winrs)(?:\.exe)?\s+[-/\\] | (?:sqlcmd|osql)(?:\.exe)?\s+[-/](?=.*(?:\bxp_|\bshutdown\b|\.sql\b))
        | (?:x?copy|robocopy|move|ren|del)(?:\.exe)?\s+(?:/\w+\s+)*"?(?:[a-z]:|\\|%)(?!.*\sto\s)
        | (?:shutdown|schtasks|taskkill)(?:\.exe)?\s+[-/] | timeout\s+(?:/t\s+)?\d+\s*(?=[/>&|\n]|\Z)
        | ping\s+\S+\s+-n\s | ping\s+-n\s
        | (?:cd|chdir|sl|pushd)\s+(?:/d\s+)?["']?\w+:
        | (?:cmd|powershell|pwsh)(?:\.exe)?\s+[-/] | wmic\s+\S | msiexec(?:\.exe)?\s+/
        | (?-i:(?:{_VERBS})-[A-Z]\w+)(?=\s|\Z|\)|;|\|)
        | \$\w+(?::\w+)?\s*=\s*\S | foreach\s*\( | \((?-i:Get)-\w+
        | set\s+"?\w+=\S | if\s+(?:not\s+)?(?:errorlevel|exist|defined)\s | for\s+(?:/\w\s+)?\S*%
    )""",
    re.VERBOSE,
)
"""The start of a command, strict enough that no sentence matches."""

LIKE_A_COMMAND = re.compile(
    r"""(?:(?!(?:(?:then|now|please)\s+)*(?:(?:re)?run|launch|invoke|execute)\s)[a-z][\w.]*\s+(?:\S+\s+){0,4}?[-/][A-Za-z]\w*(?:[\s:=]|\Z)"""
    r"""|"?\S*\w\.(?:exe|cmd|bat|ps1|msi)"?(?:\s|\Z))"""
)
"""An unknown program, such as `tool /x` or `setup.exe`. Only a sentence such as `run tool /x` starts in lowercase."""

# Only the name is matched, because `find_changes` counts names. The lookaheads require arguments, which tell a
# command from a mention: `reg add HKLM\X` and `Stop-Service Spooler` match, `reg add fails` and `Stop-Service is slow`
# do not. After a pipe, a cmdlet needs no arguments.
_CHANGING = re.compile_nocase(
    rf"""(?<![a-z0-9-])(?:
        reg(?:\.exe)?"?\s+(?:add|delete|import|restore|copy|load|unload)(?=\s+(?:["'%$^<]|\S*[\\.]\w))
        | regedit(?:\.exe)?(?=\s+[-/]s\s)
        | certutil(?:\.exe)?(?=(?:\s+\S+){{0,4}}?\s+{certutil_exe.EDIT.pattern}\s)
        | cluster(?:\.exe)?(?=\s(?:(?!\scluster\s)[^`|])*?\s/(?:on|off|move|fail|pause|resume|stop|start|evict|add
            |remove|delete|create|ren|set|pr\w+\s+\w+=))
        | (?:net|sc)(?:\.exe)?\s+(?:\\\\\S+\s+)?(?:start|stop|pause|config|delete|create)(?=\s+["'%$\w])
        | (?:shutdown|taskkill|msiexec)(?:\.exe)?(?=\s+[-/]\w)
        | (?:Add|Clear|Copy|Move|New|Remove|Rename|Restart|Resume|Set|Start|Stop|Suspend|Update|Enable|Disable)
            -(?:Cluster|Item|Service|Computer|Process|Dba)\w*
            (?!\s+(?:on|in|to|for|with|and|or|is|was|does|will|cmdlet|command|needed|required)\b(?!-))(?=\s+(?:[-.]\S|["'\u201c$@(\w]))
        | (?<=\|\s)(?:Clear|Move|Remove|Restart|Resume|Start|Stop|Suspend)-(?:Cluster|Item|Service|Process)\w*
        | (?:sp|rp|ni|ri)(?=\s+(?:-\w+\s+)?["']?HKLM:)
        | xp_(?:instance_)?reg(?:write|delete|add|remove)\w*(?=\]?\s*(?:N?'|@|\Z))
        | (?:SetValue|DeleteValue|CreateSubKey|DeleteSubKey\w*)(?=\()
    )""",
    re.VERBOSE,
)
"""A command that changes a registry, a service or the cluster. Its name alone does not match."""

# Line 1 rules out a comment or an `echo`, and skips any text that does not start a remote command. The other lines
# are reg.exe (unless its key starts with `\\NODE`) and `regedit /s`; cmdlets, their aliases and .NET; and a step in
# Configuration Manager as `sql_tools` describes it.
REGISTRY_EDIT = re.compile_nocase(
    r"(?!\s*(?:#|::|@?(?:rem|echo)\b))(?:(?!\b(?:Invoke-Command|icm|psexec|winrs|ssh|wmic)\b).)*?(?<![\w-])"
    r"(?:reg(?:\.exe)?\"?\s+(?:add|delete|import|restore|copy)\s++(?![\"']?\\\\)|regedit(?:\.exe)?\s+[-/]s\s"
    r"|(?:Set|New|Remove|Rename|Clear)-Item|(?:sp|rp|ni|ri)\s.*HKLM:|Registry\]::SetValue"
    r"|\AConfiguration Manager: (?:set|add|remove|change) )"
)
"""A command that edits the local registry, even after a pipe, a condition or `cmd /c`."""

_WORDS = (
    "echo rem exit goto call set setlocal endlocal shift pause timeout ping cd pushd popd type del copy title cls if"
    " for try catch finally param function return throw while do else switch"
)
# A sign such as `#` or `}`, a type or attribute such as `[int]`, a keyword in lowercase or in capitals,
# or `net stop 'My Service'`.
_OF_SHELLS = re.compile(
    r"\s*(?:[@:#{}()$%&|<>]|\[[A-Za-z][\w.]+(?:[\]\[]|\(.*\]\s*\Z)|(?:"
    + "|".join(form for word in _WORDS.split() for form in (word, word.upper()))
    + r"|Write-\w+)\b|(?i:net(?:\.exe)? +\w+ +'[^']+'(?: +/\w+)?\s*\Z))"
)
"""The start of any other script line. Sentences do not match because they are capitalized."""

_POWERSHELL = re.compile(rf"(?:{_VERBS})-[A-Z]\w+|\$\w+|\[[\w.]+\]::|^\s*foreach\s*\(|\bHK(?:LM|CU):")
# The `$` in `MSSQL$CRM`, which PowerShell would take for the start of a variable.
_DOLLAR_IN_NAME = re.compile_nocase(r"(?<=MSSQL)\$|(?<=SQLAgent)\$|(?<=Launcher)\$|(?<=TELEMETRY)\$")
# `command prompt` or `cmd` as a window that is open; but not `cmd /c`.
_COMMAND_PROMPT = re.compile_nocase(r"(?<!PowerShell )\bcommand prompt|(?<![\w.])cmd\b(?!(?:\.exe)? /)")
_OF_CMD = re.compile_nocase(r"%\w+%|>\s*nul\b|\bset\s+\"?\w+=|\berrorlevel\b")


def starts_with_command(text: str) -> bool:
    return COMMAND.match(text.strip().removeprefix("@")) is not None


def find_changes(text: str) -> list[str]:
    """Return the names of the state-changing commands anywhere in a text."""
    return [collapse_spaces(name.lower()) for name in _CHANGING.findall(text)]


def is_shell_line(line: str) -> bool:
    """Return whether a line is a command, a comment or other shell syntax."""
    return starts_with_command(line) or _OF_SHELLS.match(line) is not None


def has_literal_dollar(command: str, lines: Sequence[str]) -> bool:
    """Return whether a name such as `MSSQL$CRM` is typed in cmd.exe. `lines`: the ticket up to the command."""
    if not _DOLLAR_IN_NAME.search(command) or _POWERSHELL.search(_DOLLAR_IN_NAME.sub("", command)):
        return False
    # Only the text since the last mention of a command prompt can show that PowerShell is open.
    since = _COMMAND_PROMPT.split(_DOLLAR_IN_NAME.sub("", "\n".join(lines)))[-1]
    return not (_POWERSHELL.search(since) or re.search_nocase(r"powershell|pwsh|\b(?:PS|ISE)\b", since))


def is_powershell(instruction: Instruction, *, variables: bool) -> bool:
    """Return whether a command runs in PowerShell. `variables`: the ticket uses PowerShell variables."""
    if instruction.powershell is not None:
        return instruction.powershell
    if _POWERSHELL.search(instruction.text):
        return True
    return variables and _OF_CMD.search(instruction.text) is None
