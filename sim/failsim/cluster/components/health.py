"""SQL Server's health check and lease: the settings that decide when the cluster notices a stall (fact 223).

Units:   milliseconds for settings, and microseconds for windows.

A clustered SQL Server instance ignores stalls at FailureConditionLevel 1, and every failure at level 0.
"""

from failsim.cluster.generation import MILLISECOND
from failsim.cluster.plan import ClusterPlan
from failsim.cluster.profile import Window
from failsim.declarations import settings
from failsim.declarations.type_specs import Check, Move

HEALTH_CHECK, LEASE, LEVEL = SETTINGS = "HealthCheckTimeout", "LeaseTimeout", "FailureConditionLevel"
OTHER_INSTANCE_DEFAULT = 60_000
"""Microsoft also gives this default for the HealthCheckTimeout of a clustered instance."""

MIN_HEALTH_CHECK = settings.SETTINGS[HEALTH_CHECK].lowest


def is_group(plan: ClusterPlan, resource: str) -> bool:
    """Whether the resource is an availability group."""
    return plan.resources[resource].spec.move is Move.REPLICA


def has_health_check(plan: ClusterPlan, resource: str) -> bool:
    """Whether these settings apply. `detects_hang` selects the IsAlive poll instead, as before SQL Server 2012."""
    planned = plan.resources[resource]
    return planned.spec.check is Check.SQL_HEALTH and planned.detects_hang is None and plan.since("2008")


def read_settings(plan: ClusterPlan, resource: str) -> dict[str, int]:
    """Return the effective value of each setting that the resource states."""
    stated = (name for name in SETTINGS if settings.is_stated(plan, name, resource))
    return {name: settings.effective_value(plan, name, resource) for name in stated}


def is_unmonitored(plan: ClusterPlan, resource: str) -> bool:
    """Whether the resource is a clustered instance at level 0, which reacts to no failure at all."""
    is_instance = plan.resources[resource].spec.check is Check.SQL_HEALTH and not is_group(plan, resource)
    return is_instance and settings.effective_value(plan, LEVEL, resource) == 0


def lease_window(timeout: int) -> Window:
    """Return when a stall ends the lease. A renewal lasts for half of LeaseTimeout, or at most for all."""
    return Window(timeout * MILLISECOND // 2, timeout * MILLISECOND)


def count_fatal_reports(plan: ClusterPlan, resource: str) -> int:
    """Return how many missed health reports fail the resource; 0 if none do."""
    if settings.effective_value(plan, LEVEL, resource) >= 2:
        return 3
    return 5 if is_group(plan, resource) else 0


def silence_window(timeout: int, reports: int) -> Window:
    """Return when a stall fails the health check. Reports come every third of the timeout, so one can be that old."""
    silence = timeout * MILLISECOND * reports // 3
    return Window(silence - timeout * MILLISECOND // 3, silence)
