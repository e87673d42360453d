"""The numeric settings that failsim simulates, and the value that each has in a cluster.

A row of `SETTINGS` declares a setting. Cluster files, commands, the cluster database and `import` derive their lists
from it. Only the collector's script repeats the names, and `tests/laws/test_collected_settings.py` compares them.

The model asks about a plan, and the judge about a moment of a history. Both are a `Configuration`, so
`effective_value` is the only code that combines a stated value with the release, the defaults and the timers.
A value is in the unit of its property, as Windows stores it.
"""

from collections.abc import Mapping
from enum import StrEnum
from typing import Protocol

from failsim.declarations.defaults import GROUP_DEFAULTS, NEVER, RESOURCE_DEFAULTS, Number, Since
from failsim.json_types import Frozen


class ObjectKind(StrEnum):
    """The holder of a property. `PRIVATE` stands for the private properties of Microsoft's resource types."""

    CLUSTER = "cluster"
    NODE = "node"
    NETWORK = "network"
    ROLE = "role"
    RESOURCE = "resource"
    PRIVATE = "private"


CLUSTER = ObjectKind.CLUSTER
ROLE = ObjectKind.ROLE
RESOURCE = ObjectKind.RESOURCE
PRIVATE = ObjectKind.PRIVATE

MICROSECONDS = {"": 1, "ms": 1_000, "s": 1_000_000, "min": 60_000_000, "h": 3_600_000_000}
"""The length of each unit. A count has none."""

SWITCH = {"true": 1, "false": 0}


class Setting(Frozen):
    holder: ObjectKind
    """The cluster, a role or a resource. A node's vote and a network's role are keys of a cluster file instead."""

    default: int | Number = NEVER
    """Unless `failsim.declarations.defaults` has one for each profile."""

    since: str = ""
    """The first simulated release that has the property. Earlier ones ignore it."""

    unit: str = ""

    timer: str = ""
    """Its name under `timing:`, which supplies the default."""

    lowest: int = 0
    highest: int = NEVER

    can_be_never: bool = False
    """Whether `import` keeps `NEVER`, as "never" or "no limit". Otherwise, it takes that value for "not set"."""

    only_in_defaults: bool = False
    """Whether it belongs to a resource type or to Hyper-V. A file states it under the cluster's `defaults:`."""

    words: dict[str, int] = {}
    """The names of its values, in lower case and without spaces."""


_FAR_THRESHOLD = Number(5, "MSDN clusters-crosssubnetthreshold", since=(Since("2016", 20, "fact 75"),))
_MOVE_THRESHOLD = Number(2000, "fact 241", since=(Since("2012 R2", 1000, "fact 241", True),))
_MIGRATION_LIMIT = Number(1, "fact 270", since=(Since("2012", 2, "fact 270"), Since("2022", 1, "fact 270")))

SETTINGS = {
    # Heartbeats (facts 75, 215).
    "SameSubnetDelay": Setting(CLUSTER, since="2008", unit="ms", timer="heartbeat", lowest=1),
    "SameSubnetThreshold": Setting(CLUSTER, since="2008", timer="heartbeats_missed", lowest=1),
    "CrossSubnetDelay": Setting(CLUSTER, 1000, since="2008", unit="ms", lowest=1),
    "CrossSubnetThreshold": Setting(CLUSTER, _FAR_THRESHOLD, since="2008", lowest=1),
    "CrossSiteDelay": Setting(CLUSTER, 1000, since="2016", unit="ms", lowest=1),
    "CrossSiteThreshold": Setting(CLUSTER, 20, since="2016", lowest=1),
    # The witness and quarantine (facts 221, 169).
    "WitnessRestartInterval": Setting(CLUSTER, since="2008", unit="min", timer="witness_restart", lowest=1),
    "QuarantineThreshold": Setting(CLUSTER, since="2016", timer="quarantine_threshold", lowest=1, can_be_never=True),
    "QuarantineDuration": Setting(CLUSTER, since="2016", unit="s", timer="quarantine_duration", can_be_never=True),
    # Placement (facts 217, 218).
    "ClusterEnforcedAntiAffinity": Setting(CLUSTER, 0, since="2012", highest=1, words=SWITCH),
    "Priority": Setting(
        ROLE, 2000, since="2012", highest=3000, words={"high": 3000, "medium": 2000, "low": 1000, "noautostart": 0}
    ),
    # Failover and failback (facts 67, 69).
    "FailoverThreshold": Setting(ROLE),
    "FailoverPeriod": Setting(ROLE, unit="h", highest=1193),
    "AutoFailbackType": Setting(
        ROLE, highest=1, words=SWITCH | {"allow": 1, "immediate": 1, "immediately": 1, "prevent": 0}
    ),
    "FailbackWindowStart": Setting(ROLE, highest=23),
    "FailbackWindowEnd": Setting(ROLE, highest=23),
    # Monitoring and restarts (facts 63 to 66).
    "RestartAction": Setting(RESOURCE, highest=2),
    "RestartThreshold": Setting(RESOURCE, can_be_never=True),
    "RestartPeriod": Setting(RESOURCE, unit="ms", can_be_never=True),
    "RestartDelay": Setting(RESOURCE, unit="ms", can_be_never=True),
    "RetryPeriodOnFailure": Setting(RESOURCE, unit="ms", can_be_never=True),
    "LooksAlivePollInterval": Setting(RESOURCE, unit="ms", timer="looks_alive"),
    "IsAlivePollInterval": Setting(RESOURCE, unit="ms", timer="is_alive"),
    "PendingTimeout": Setting(RESOURCE, unit="ms", timer="pending_timeout", can_be_never=True),
    # SQL Server (fact 223).
    "HealthCheckTimeout": Setting(PRIVATE, 30_000, unit="ms", lowest=15_000),
    "LeaseTimeout": Setting(PRIVATE, 20_000, unit="ms"),
    "FailureConditionLevel": Setting(PRIVATE, 3),
    # Virtual machines (facts 220, 233, 235, 241, 242, 270).
    "ResiliencyLevel": Setting(
        CLUSTER,
        2,
        since="2016",
        lowest=1,
        highest=2,
        words={"default": 0, "isolateonspecialheartbeat": 1, "alwaysisolate": 2},
    ),
    "ResiliencyDefaultPeriod": Setting(CLUSTER, 240, since="2016", unit="s"),
    "ResiliencyPeriod": Setting(ROLE, since="2016", unit="s"),
    "DrainOnShutdown": Setting(CLUSTER, 1, since="2012 R2", words=SWITCH),
    "MaximumParallelMigrations": Setting(CLUSTER, 1, since="2022"),
    "MoveTypeThreshold": Setting(CLUSTER, _MOVE_THRESHOLD, only_in_defaults=True),
    "MaximumVirtualMachineMigrations": Setting(CLUSTER, _MIGRATION_LIMIT, only_in_defaults=True),
    "DefaultMoveType": Setting(PRIVATE, highest=4),
    "NotMonitoredInCluster": Setting(PRIVATE, 0, highest=1, words=SWITCH),
    "AutomaticCriticalErrorAction": Setting(PRIVATE, 1, highest=1, words={"pause": 1, "none": 0}),
    "AutomaticCriticalErrorActionTimeout": Setting(PRIVATE, 30, unit="min"),
}

ONLY_IN_DEFAULTS = [name for name, each in SETTINGS.items() if each.only_in_defaults]

NUMERIC_PROPERTIES = {
    kind: {name: "number" for name, each in SETTINGS.items() if each.holder is kind and not each.only_in_defaults}
    for kind in ObjectKind
}
"""The settings that each kind of object has as properties, with their kind of value."""

SINCE = {name: each.since for name, each in SETTINGS.items() if each.since} | {"PreferredSite": "2016"}

_BY_LOWER_NAME = {name.lower(): name for name in SETTINGS}


class Configuration(Protocol):
    """The settings that a cluster states."""

    @property
    def profile(self) -> str: ...

    @property
    def defaults(self) -> Mapping[str, int]:
        """The values under the scenario's `defaults:`."""

    def since(self, release: str) -> bool: ...

    def read_stated(self, name: str, holder: str) -> object:
        """Return the data of a property of the cluster, or of this role or resource; None if it is not set."""

    def read_timer(self, setting: Setting) -> int:
        """Return the setting's timer: a count, or its longest time in microseconds; 0 if the profile has none."""

    def count_nodes(self) -> int: ...


def effective_value(cluster: Configuration, name: str, holder: str = "") -> int:
    """Return the value by which the cluster acts. `holder`: the role or resource, unless it is the cluster's."""
    return resolve_value(cluster, name, stored_value(cluster, name, holder))


def default_value(cluster: Configuration, name: str) -> int:
    """Return the effective value for an object that does not state the setting."""
    return resolve_value(cluster, name, stored_default(cluster, name))


def stored_value(cluster: Configuration, name: str, holder: str = "") -> int:
    """Return the value as Windows lists it. Unlike the effective value, it can be `NEVER` for "ask elsewhere"."""
    stated = read_number(name, cluster.read_stated(name, holder))
    if stated is None or not has_setting(cluster, name):
        return stored_default(cluster, name)
    return max(stated, SETTINGS[name].lowest)


def stored_default(cluster: Configuration, name: str) -> int:
    if name in cluster.defaults:
        return cluster.defaults[name]
    setting = SETTINGS[name]
    if setting.timer and not name.endswith("PollInterval"):  # those are `NEVER`: the interval of the resource's type
        return _read_timer(cluster, setting)

    of_profile = RESOURCE_DEFAULTS if setting.holder is RESOURCE else GROUP_DEFAULTS
    default = of_profile[cluster.profile].get(name, setting.default)
    if isinstance(default, int):
        return default
    return next((each.value for each in reversed(default.since) if cluster.since(each.release)), default.value)


def resolve_value(cluster: Configuration, name: str, stored: int) -> int:
    """Replace `NEVER` where it selects another value. For a retry or a failback window, it does mean never."""
    if stored != NEVER:
        return stored
    if name == "FailoverThreshold":
        return cluster.count_nodes() - 1
    if name == "ResiliencyPeriod":
        return effective_value(cluster, "ResiliencyDefaultPeriod")
    return _read_timer(cluster, SETTINGS[name]) if name.endswith("PollInterval") else NEVER


def _read_timer(cluster: Configuration, setting: Setting) -> int:
    return cluster.read_timer(setting) // MICROSECONDS[setting.unit]


def is_stated(cluster: Configuration, name: str, holder: str = "") -> bool:
    """Return whether the property is set to a valid value."""
    return read_number(name, cluster.read_stated(name, holder)) is not None


def has_setting(cluster: Configuration, name: str) -> bool:
    """Return whether the cluster's release has this property."""
    return name not in SINCE or cluster.since(SINCE[name])


def find_setting(typed: str) -> str | None:
    """Return the documented name of the setting that is written this way. Windows ignores case."""
    return _BY_LOWER_NAME.get(typed.lower())


def read_number(name: str, data: object) -> int | None:
    """Return the number that a value of this setting stands for, or None if it is missing or invalid.

    A private property is stored as it was typed, so it can be digits or a word in a string.
    """
    setting = SETTINGS[name]
    if isinstance(data, str):
        words = setting.words | ({"-1": NEVER} if setting.default == NEVER else {})  # as some tools print it
        data = int(data) if data.isdecimal() and len(data) <= 10 else words.get(data.lower().replace(" ", ""))
    if not isinstance(data, int):
        return None
    # Common properties were checked when they were set, and Windows gives its own roles a Priority above High.
    return data if setting.holder is not PRIVATE or data <= setting.highest or data == setting.default else None


def check_private_value(typed: str, data: object) -> str:
    """Return why another value is simulated for this private property, or "". A file or a command has set it."""
    name = find_setting(typed)
    if name in ONLY_IN_DEFAULTS:
        return f"{name} is ignored here; set it under the cluster's 'defaults:'"
    if name is None and typed.lower().startswith("automaticcritical"):
        return f"{typed} is ignored; write AutomaticCriticalErrorAction or AutomaticCriticalErrorActionTimeout"
    if name is None or (setting := SETTINGS[name]).holder is not PRIVATE:
        return ""

    number = read_number(name, data)
    if number is not None and number < setting.lowest:
        return f"{name} must be at least {setting.lowest} {setting.unit}, so that minimum is simulated"
    if number is not None:
        return ""

    allowed = f"from 0 to {setting.highest}" if setting.highest < NEVER else "a whole number"
    if setting.unit:
        allowed += f" (its unit is 1{setting.unit})"
    return f"{name} must be {' or '.join(map(str.title, setting.words)) or allowed}, so its default is simulated"
