"""The settings that affect failover in Windows but not in failsim. Results name them, except for defaults."""

from failsim.cluster import database
from failsim.declarations.properties import ObjectKind, find_property, suggests_failover

_SIMULATED = {name.lower() for name in (*database.COMMON, *database.MORE_PRIVATE, "FailoverMode")}


def is_ignored(name: str, data: object, *, of_resource: bool = False) -> bool:
    """Return whether a result must name this property."""
    if relevant := find_property(name):
        return relevant.matters(data)
    return of_resource and is_unknown_failover_setting(name)


def is_unknown_failover_setting(name: str) -> bool:
    """Return whether a private property is undocumented, and its name suggests that it affects failover."""
    is_suspect = name.lower().partition(".")[0] not in _SIMULATED and suggests_failover(name)
    return is_suspect and not find_property(name, ObjectKind.PRIVATE, ObjectKind.RESOURCE)
