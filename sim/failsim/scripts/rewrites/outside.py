"""Rewrite rule for a script that runs on a computer outside the cluster.

That computer has no Cluster service, cluster database or clustered services, and its registry is not known.
"""

from __future__ import annotations

from msgspec.structs import replace

from failsim.cluster import database
from failsim.commands.arguments import LOCALHOST_NAMES
from failsim.commands.read_only import is_read_only
from failsim.commands.requests import NodeVerb, OnNode, OnService, ReadEventLog, RegistryRequest, Shell
from failsim.history.account import Location
from failsim.json_types import Frozen
from failsim.scenario.script_protocol import Answer, Execute, Query, ShellRequest, Skipped

_NAME_NODE = "run the command on a node, for example with Invoke-Command, or name a node with --on"
NAME_CLUSTER = "add -Cluster NAME (cluster.exe: /cluster:NAME), or name a node with --on"


class Outside(Frozen):
    """`is_connected`: a command has named the cluster, so later ones may get it from a piped object."""

    computer: str
    is_connected: bool = False

    def rewrite(self, asked: ShellRequest, line: int) -> tuple[Outside, tuple[ShellRequest | Answer, ...]]:
        """Return the next state and the replacement for a request (see `failsim.scripts.rewrites.rewriting`)."""
        if not isinstance(asked, Execute | Query) or asked.node not in (None, self.computer):
            return self, (asked,)
        command = asked.command
        request = asked.command.request
        here = (None, self.computer)
        location = (asked.location if isinstance(asked, Execute) else None) or Location(line)

        def skip(why: str, remedy: str = _NAME_NODE) -> Skipped:
            why = f"{self.computer} is outside the cluster, so {why}"
            return Skipped(location.main_line, command.text or "a query", why, location, remedy)

        # A skip followed by `asked` reports the request and still runs it. One followed by an `Answer` replaces it.
        if isinstance(request, RegistryRequest):
            sides = (getattr(request, name, None) for name in ("target", "source", "left", "right"))
            keys = [side.key for side in sides if side is not None and side.node in here]
            if any(map(database.ROOT.covers, keys)):
                return self, (skip("it has no cluster database"), Answer(1, "ERROR_FILE_NOT_FOUND"))
            if keys and _reads_registry(asked, len(keys)):
                return self, (skip("its registry is not known"), asked)
            return self, (asked,)

        is_service = isinstance(request, OnNode) and command.shell in (Shell.NET, Shell.SC)
        if command.shutdown or is_service or isinstance(request, OnService):
            if getattr(request, "node", None) in here:
                return self, (skip("the command reaches no node"), Answer())
            return self, (asked,)

        if isinstance(request, ReadEventLog):
            if request.nodes:
                return self, (asked,)
            return self, (skip("its event log is not known"), asked)

        if isinstance(request, OnNode) and request.node in here:
            lists_all_nodes = not request.node and request.verb is NodeVerb.STATUS
            if not lists_all_nodes:
                return self, (skip("the command must name a node"), Answer())

        is_named = command.cluster and command.cluster.lower() not in LOCALHOST_NAMES
        may_be_piped = self.is_connected and command.shell is Shell.POWERSHELL  # the cmdlet checks its input
        unnamed = () if is_named or may_be_piped else (skip("the command must name the cluster", NAME_CLUSTER),)
        return replace(self, is_connected=True), (*unnamed, asked)


def _reads_registry(asked: Execute | Query, local_keys: int) -> bool:
    """Return whether a request depends on the local registry. Instant and single-value queries do not count."""
    if isinstance(asked, Query):
        return not asked.instant and asked.only_value is None
    return is_read_only(asked.command) or local_keys > 1
