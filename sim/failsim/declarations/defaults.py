"""The defaults of the common properties of resources and groups, by profile and with their sources.

The cluster database has only the properties that were set, so the cluster model and the judge both need this table.
Units:    as in `failsim.cluster.properties`.
"""

from failsim.json_types import Frozen

NEVER = 0xFFFFFFFF
"""Sentinel. RetryPeriodOnFailure: no retry. Failback window: none. FailoverThreshold: the node count minus one. Poll
interval: the resource type's.
"""


class Since(Frozen):
    """A new value that applies from `release` on."""

    release: str
    value: int
    source: str
    assumed: bool = False


class Number(Frozen):
    """A default in the generation's first release, with its source and later changes."""

    value: int
    source: str
    assumed: bool = False
    since: tuple[Since, ...] = ()


TEN_MINUTES = Since("2022", 600_000, "read from one Server 2022 cluster (fact 211)", True)

_OF_NT4_RESOURCES = {
    "RestartAction": Number(2, "MSDN resources-restartaction (fact 65)"),
    "RestartThreshold": Number(3, "MSDN resources-restartthreshold (fact 65); KB 947712"),
    "RestartPeriod": Number(900_000, "MSDN resources-restartperiod (fact 65)"),
    "RestartDelay": Number(0, "MSDN resources-restartdelay: no delay before Windows Server 2012 (fact 66)"),
    "RetryPeriodOnFailure": Number(NEVER, "KB 228923: introduced in Windows 2000, disabled by default"),
    "LooksAlivePollInterval": Number(NEVER, "MSDN resources-looksalivepollinterval (fact 63)"),
    "IsAlivePollInterval": Number(NEVER, "MSDN resources-isalivepollinterval (fact 63)"),
    "PendingTimeout": Number(180_000, "MSDN resources-pendingtimeout (fact 64)"),
}

RESOURCE_DEFAULTS = {
    "nt4": _OF_NT4_RESOURCES,
    "wsfc": {
        **_OF_NT4_RESOURCES,
        # The page of the property still says 3, the older generation's (fact 66).
        "RestartThreshold": Number(1, "KB 947712: 'only one restart in a 15-minute period'; KB 228923"),
        "RestartPeriod": Number(900_000, "MSDN resources-restartperiod (fact 65)", since=(TEN_MINUTES,)),
        "RestartDelay": Number(
            0,
            "MSDN resources-restartdelay: no delay before Windows Server 2012 (fact 66)",
            since=(Since("2012", 500, "MSDN resources-restartdelay (fact 66)"),),
        ),
        "RetryPeriodOnFailure": Number(
            3_600_000, "MSDN resources-retryperiodonfailure (fact 66); KB 947712", since=(TEN_MINUTES,)
        ),
    },
}

_OF_NT4_GROUPS = {
    "FailoverThreshold": Number(10, "SDK98 cluprops_3t2r; MSDN groups-failoverthreshold (fact 67)"),
    "FailoverPeriod": Number(6, "SDK98 cluprops_4n03; MSDN groups-failoverperiod (fact 67)"),
    "AutoFailbackType": Number(0, "MSDN groups-autofailbacktype (fact 69)"),
    "FailbackWindowStart": Number(NEVER, "MSDN groups-failbackwindowstart (fact 69)"),
    "FailbackWindowEnd": Number(NEVER, "MSDN groups-failbackwindowend (fact 69)"),
}

GROUP_DEFAULTS = {
    "nt4": _OF_NT4_GROUPS,
    "wsfc": {
        **_OF_NT4_GROUPS,
        "FailoverThreshold": Number(NEVER, "MSDN groups-failoverthreshold: the number of nodes minus 1 (fact 67)"),
        "FailoverPeriod": Number(6, "MSDN groups-failoverperiod (fact 67)"),
    },
}
