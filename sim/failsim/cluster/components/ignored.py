"""The settings that affect failover in Windows but not in failsim. Results name them, except for defaults."""

from failsim.declarations.properties import find_property, suggests_failover
from failsim.declarations.settings import ObjectKind


def is_ignored(name: str, data: object, *, of_resource: bool = False) -> bool:
    """Return whether a result must name this property."""
    if relevant := find_property(name):
        return relevant.matters(data)
    return of_resource and is_unknown_failover_setting(name)


def is_unknown_failover_setting(name: str) -> bool:
    """Return whether a private property is undocumented, and its name suggests that it affects failover."""
    is_suspect = suggests_failover(name) and not name.lower().startswith("failovermode.")  # that of one replica
    return is_suspect and not find_property(name, ObjectKind.PRIVATE, ObjectKind.RESOURCE)
