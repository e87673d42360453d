"""The commit and failover modes of an availability group's replicas (fact 227).

SQL Server keeps them in the cluster database, in a format of its own. failsim stores them as private properties of the
group's resource: `AvailabilityMode.NODE` and `FailoverMode.NODE` for one replica, and either name alone for all others.
"""

from collections.abc import Callable
from enum import IntEnum

COMMIT_MODE = "AvailabilityMode"
FAILOVER_MODE = "FailoverMode"

CLUSTERED_REPLICAS = "ClusteredReplicas"
"""Lists the SQL Server resources of the replicas that are failover cluster instances (fact 274).

Such a resource stands for NODE in a mode. With this property, only a node with a commit mode is a standalone replica.
"""

MODES = {"Synchronous": COMMIT_MODE, "Asynchronous": COMMIT_MODE, "Automatic": FAILOVER_MODE, "Manual": FAILOVER_MODE}
"""Each mode as it is stored, and its property."""


class Failover(IntEnum):
    """The kind of failover. Only a forced one can lose data. Of two replicas' values, the higher one counts."""

    AUTOMATIC = 0
    PLANNED = 1
    FORCED = 2


def mode_property(mode: str, node: str) -> str:
    return f"{mode}.{node}"


def spell_mode(typed: str) -> str:
    """Return the stored spelling of a mode as T-SQL or PowerShell writes it, such as `ASYNCHRONOUS_COMMIT`."""
    return typed.title().replace("_C", "c").removesuffix("commit")


def read_mode(private: Callable[[str], object], node: str) -> Failover:
    """Return the easiest failover that a replica's modes allow. `private` reads a private property."""
    commit, failover = (private(mode_property(mode, node)) or private(mode) for mode in (COMMIT_MODE, FAILOVER_MODE))
    if commit == "Asynchronous":
        return Failover.FORCED
    return Failover.AUTOMATIC if failover == "Automatic" else Failover.PLANNED
