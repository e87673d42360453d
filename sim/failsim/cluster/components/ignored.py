"""The settings that affect failover in Windows but not in failsim. Results name them, except for defaults."""

from failsim.cluster import database
from failsim.history.defaults import NOT_SIMULATED
from failsim.syntax import lazy_re as re

_FOLDED_DEFAULTS = {name.lower(): numbers for name, numbers in NOT_SIMULATED.items()}
_SIMULATED = {name.lower() for name in (*database.COMMON, *database.MORE_PRIVATE, "FailoverMode")}
_SUGGESTS_FAILOVER = re.compile(r"fail(?:over|back)|health|heartbeat|restart|(?<!re)lease")


def is_ignored(name: str, data: object, *, of_resource: bool = False) -> bool:
    """Return whether a result must name this property.

    A resource can have any private property, such as a vendor's. If it is unknown, its name decides.
    """
    name = name.lower()
    if name in _FOLDED_DEFAULTS:
        return str(data) not in _FOLDED_DEFAULTS[name]
    return of_resource and name.partition(".")[0] not in _SIMULATED and bool(_SUGGESTS_FAILOVER.search(name))
