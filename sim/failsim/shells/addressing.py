"""Rewrite rule that skips commands addressed to a cluster other than the simulated one."""

from __future__ import annotations

from msgspec import Struct
from msgspec.structs import replace

from failsim.commands.arguments import Names, show
from failsim.commands.cluster_names import NAME_IT, is_certainly_this, why_other
from failsim.commands.requests import RegistryRequest, Shell
from failsim.commands.side_effects import only_reads
from failsim.history.account import Entry, Location, Status
from failsim.shells.protocol import Answer, Ask, Enter, Look, Note, PassOver

OTHER_CLUSTER = "OTHER_CLUSTER"
"""The error with which a cmdlet's query of another cluster is answered. Its result is unknown."""


class Addressing(Struct, frozen=True):
    """`first`: the name that is assumed to be the cluster's. `local`: the cluster has been changed without a name."""

    first: str = ""
    local: bool = False

    def rewrite(self, asked: Ask, line: int, names: Names) -> tuple[Addressing, tuple[Ask | Answer, ...]]:
        """Return the next state and the replacement for a request (see `failsim.shells.rewriting`)."""
        if not isinstance(asked, Enter | Look) or isinstance(asked.command.request, RegistryRequest):
            return self, (asked,)
        command, name = asked.command, asked.command.cluster
        changes = isinstance(asked, Enter) and not only_reads(command)
        if is_certainly_this(name, names):
            return replace(self, local=True) if changes and not self.first else self, (asked,)
        location = (asked.location if isinstance(asked, Enter) else None) or Location(line)
        why = why_other(name, self.first, names)
        if not why and self.local and not (self.first or names.cluster):
            why = f"earlier commands changed the local cluster, which may or may not be {show(name)}"
        if why and isinstance(asked, Look) and command.shell is Shell.POWERSHELL:
            return self, (Answer(1, OTHER_CLUSTER, why),)
        if why:
            return self, (PassOver(location.main_line, command.text, why, location, NAME_IT), Answer())
        if self.first or names.cluster:
            return self, (asked,)
        assumed = Entry(Status.ASSUMED, location, name, "treated as the name of the simulated cluster")
        return Addressing(name), (Note(assumed), asked)
