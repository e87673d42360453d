"""Renders cluster actions as cluster.exe commands or FailoverClusters cmdlets, depending on the profile.

Invariant: each command waits for its result, so the next line can rely on it.
Source:    facts 118-120 (cluster.exe, its /wait), 123-124 (the cmdlets, from 2008 R2 on, which wait by themselves).
"""

from __future__ import annotations

from failsim.history import events
from failsim.json_types import Frozen
from failsim.judge.fixes.command_line import LineWriter, QuotedArgument, find_batch_expansions
from failsim.judge.fixes.suggested_writes import render_write_command
from failsim.registry import KeyPath, as_typed
from failsim.syntax import lazy_re as re
from failsim.syntax.quoting import TargetShell
from failsim.syntax.sequences import has_instance

# `cluster res` or `cluster.exe group`. This excludes `Get-Cluster node`, and the name "Cluster Group".
_CLUSTER_EXE = re.compile_nocase(r"(?<![\w-])cluster(?:\.exe)?\s+(?:res|group(?![\"'])|node)")
_CMDLETS = re.compile(r"\b[A-Z][a-z]+-Cluster[A-Z]\w+")
# A comment, or a message up to the next command
_REMARK = re.compile_nocase(
    r"""<#(?s:.*?)#>|(?<![^\s@;&({])(?:(?:#|::|rem\b).*|(?:echo|throw|Write-\w+)\b(?:".*?"|'.*?'|[^;&|}\n])*)"""
)
# The start of PowerShell code: `& reg add`, `(Get-Item x)` or `Set-ItemProperty x`.
_POWERSHELL = re.compile_nocase(r"\s*(?:[&(]|[a-z]+-[a-z]+\s)")
# One argument, with any spaces in its quotes: `/moveto:"N 1"`.
_WORD = re.compile(r'(?:"[^"]*"|\S)+')
_SPECIAL = {
    TargetShell.POWERSHELL: re.compile(r"""[$`\u201c-\u201e]|^[^"]*['(){},;&\u2018-\u201b](?!1$)"""),
    TargetShell.BATCH: re.compile(r'%|^[^"]*[()^]'),
}
"""Text that a shell would interpret: the first alternative even in double quotes, the second outside them.

PowerShell: `"MSSQL$PROD"` and `a;b`, but not `"a;b"`; the lookahead spares `2>&1`. It also takes typographic quotes as
quotes. Batch: `"50%"` and `(x86)`, but not `"(x86)"`.
"""


class CommandWriter(Frozen):
    """Writes a block of commands for one `shell`. `profile` is the profile's name, as in a history.

    `batch`: the lines go into a batch file, which expands the text in `expanded`. `powershell`: they go into a
    PowerShell script. Otherwise they are typed at a prompt: PowerShell's if the profile has cmdlets, or else cmd.exe's.
    """

    profile: str
    batch: bool = False
    powershell: bool = False
    expanded: tuple[str, ...] = ()

    @staticmethod
    def of(text: str, profile: str, *, batch: bool = False, powershell: bool = False) -> CommandWriter:
        """Return the syntax that a procedure already uses, or else that of the cluster's profile."""
        code = _REMARK.sub("", text)
        if _CLUSTER_EXE.search(code):
            profile = "nt4"
        elif _CMDLETS.search(code):
            profile = "wsfc"
        return CommandWriter(profile, batch, powershell, find_batch_expansions(text) if batch else ())

    @property
    def shell(self) -> TargetShell:
        if self.batch:
            return TargetShell.BATCH
        return TargetShell.POWERSHELL if self.powershell or self.profile == "wsfc" else TargetShell.CMD

    @property
    def writer(self) -> LineWriter:
        return LineWriter(self.shell, self.expanded)

    def edit(self, event: events.Write, node: str) -> str | None:
        """Repeat a write on a node; None if no command can."""
        return render_write_command(event, node, self.writer)

    def repeat(self, command: str) -> str:
        """A command of the history as a line of this block: a cmdlet, or a program with arguments in double quotes."""
        if _POWERSHELL.match(command):
            return self.writer.powershell(command)
        if self.shell is TargetShell.CMD:
            return command
        words = [
            QuotedArgument(word.replace('"', "")) if _SPECIAL[self.shell].search(word) else word
            for word in _WORD.findall(command)
        ]
        if not has_instance(QuotedArgument, words):
            return command
        return self.writer.program(*words) or command

    def online(self, resource: str) -> str:
        words = "cluster resource", QuotedArgument(resource), "/online /wait"
        return self._line(words, "Start-ClusterResource", Name=resource)

    def offline(self, resource: str) -> str:
        words = "cluster resource", QuotedArgument(resource), "/offline /wait"
        return self._line(words, "Stop-ClusterResource", Name=resource)

    def move(self, group: str, node: str) -> str:
        words = "cluster group", QuotedArgument(group), QuotedArgument(node, "/moveto:", optional=True), "/wait"
        return self._line(words, "Move-ClusterGroup", Name=group, Node=node)

    def start(self, node: str) -> str:
        """Start the Cluster service on a node."""
        words = "cluster node", QuotedArgument(node, optional=True), "/start /wait"
        return self._line(words, "Start-ClusterNode", Name=node)

    def stop(self, node: str) -> str:
        """Stop the Cluster service gracefully: the node's groups move first, and the database is saved."""
        words = "cluster node", QuotedArgument(node, optional=True), "/stop /wait"
        return self._line(words, "Stop-ClusterNode", Name=node)

    def add(self, resource: str, key: KeyPath) -> str:
        """Register a key with a resource, which saves it."""
        name = _relative(key)
        words = "cluster resource", QuotedArgument(resource), QuotedArgument(name, "/addcheckpoints:")
        return self._line(words, "Add-ClusterCheckpoint", ResourceName=resource, RegistryCheckpoint=name)

    def remove(self, resource: str, key: KeyPath) -> str:
        """Remove a checkpoint. Without `-Force`, the confirmation prompt would take the next pasted line."""
        name = _relative(key)
        words = "cluster resource", QuotedArgument(resource), QuotedArgument(name, "/removecheckpoints:")
        return self._line(words, "Remove-ClusterCheckpoint -Force", ResourceName=resource, CheckpointName=name)

    def parameter(self, resource: str, name: str, value: str | int) -> str:
        """Set a private property."""
        literal = self.writer.literal
        data = value if isinstance(value, int) else literal(value)
        code = f"Get-ClusterResource {literal(resource)} | Set-ClusterParameter {literal(name)} {data}"
        words = "cluster resource", QuotedArgument(resource), "/privproperties", QuotedArgument(f"{name}={value}")
        return self._line(words, code)

    def _line(self, words: tuple[str | QuotedArgument, ...], cmdlet: str, **given: str) -> str:
        """The call of cluster.exe; or the cmdlet, which also takes names that the shell cannot pass to a program."""
        writer = self.writer
        line = None if self.profile == "wsfc" else writer.program(*words)
        arguments = (f"-{name} {writer.literal(value)}" for name, value in given.items())
        return line or writer.powershell(" ".join((cmdlet, *arguments)))


COMMAND_WRITERS = (
    CommandWriter("nt4"),
    CommandWriter("wsfc"),
    CommandWriter("wsfc", batch=True),
    CommandWriter("nt4", batch=True),
    CommandWriter("nt4", powershell=True),
)


def _relative(key: KeyPath) -> str:
    """Return a key as these tools expect it: relative to HKEY_LOCAL_MACHINE, in its usual spelling."""
    return as_typed(key).removeprefix("HKLM\\")
