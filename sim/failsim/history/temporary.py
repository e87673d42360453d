"""Cluster changes that a procedure normally undoes before it ends."""

from enum import Enum

from failsim.history.account import Location
from failsim.json_types import Frozen
from failsim.registry import KeyPath


class Condition(Enum):
    """The state in which a command leaves a resource, a checkpoint or a node."""

    OFFLINE = "offline"
    REMOVED = "removed"
    PAUSED = "paused"


class Target(Frozen):
    """A resource that is offline, a node that is paused, or a resource whose checkpoint on `key` is removed."""

    condition: Condition
    name: str
    key: KeyPath | None = None


class TemporaryChange(Frozen):
    """A change that is still in effect, and the command that made it. `killed`: the script died with its node."""

    target: Target
    location: Location
    text: str
    killed: bool = False
