"""Changes to the objects that each replica of an availability group keeps for itself (fact 258)."""

from typing import NamedTuple

from failsim.history.account import Location
from failsim.json_types import Frozen

CREATE = "create"
DROP = "drop"
LOGIN = "login"
OPTION = "spconfigure"
UNKNOWN = "?"
"""Stands for a name or a server that failsim cannot determine."""


class InstanceChange(Frozen):
    """The action of a statement and its object, in lower case and in the same words for every tool.

    It has no values: a replica can need its own memory limit or SID, and a value can be a password.
    """

    kind: str
    name: str
    action: str


class InstanceCopy(Frozen):
    """A dbatools `Copy-` cmdlet. `included` and `excluded` are wildcards. `replaces`: it overwrites objects."""

    kind: str
    source: str
    included: tuple[str, ...]
    excluded: tuple[str, ...]
    replaces: bool
    has_permissions: bool


class ServerChange(Frozen):
    """A change, and the server as the script names it. `title` is for messages."""

    title: str
    change: InstanceChange | InstanceCopy
    server: str


class ReplicaChange(NamedTuple):
    """A change that has reached a node. None stands for an unknown server. `instance` is empty if unknown."""

    location: Location
    title: str
    change: InstanceChange
    node: str | None
    instance: str = ""

    def may_be_on(self, instance: str) -> bool:
        return self.instance == instance or not (self.instance and instance)
