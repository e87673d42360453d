"""Resolution of service names, and of whether a service can belong to a cluster resource.

`net` and the cmdlets accept a service's display name as well as its name (the pages of Stop-Service and net stop).

Assumed:  a resource that does not state its service runs one with the resource's name, or an unknown one. An unknown
          display name contains a space, or resembles the name of the service, its resource or a group. No resource
          runs one of `LOCAL_SERVICES` unless it says so. The names in the tables are general knowledge.
"""

from collections.abc import Callable
from functools import lru_cache

from failsim.cluster.plan import ClusterPlan, ResourceType
from failsim.commands import arguments
from failsim.commands.arguments import ClusterNames, CommandError, CommandErrorCode, has_wildcards, show
from failsim.commands.lookups import note_lookup
from failsim.declarations.type_specs import WITHOUT_SETTINGS
from failsim.history.names import ResourceNames
from failsim.sql_server import services as sql_services
from failsim.syntax.reason import Reason

CLUSTER_SERVICE = ("clussvc", "cluster service")

OFTEN_CLUSTERED = {
    "print spooler": "spooler",
    "distributed transaction coordinator": "msdtc",
    "message queuing": "msmq",
}
"""Services that are often clustered, by display name."""

LOCAL_SERVICES = {
    "background intelligent transfer service": "bits", "dns client": "dnscache", "remote registry": "remoteregistry",
    "snmp service": "snmp",
    "task scheduler": "schedule", "windows event log": "eventlog", "windows installer": "msiserver",
    "windows remote management (ws-management)": "winrm", "windows time": "w32time", "windows update": "wuauserv",
    "microsoft monitoring agent": "healthservice", "sms agent host": "ccmexec", "print spooler": "spooler",
    "world wide web publishing service": "w3svc",
}  # fmt: skip
"""Services that run independently on each server, by display name."""

_NEEDED_BY_CLUSTER = ("rpcss", "dcomlaunch", "lanmanserver", "server", "netft", "clusdisk", "clusnet", "netman")
"""Stopping one of these can stop the cluster service, which depends on it."""

_WITHOUT_SERVICE = WITHOUT_SETTINGS | {
    *(ResourceType.GENERIC_APPLICATION, ResourceType.GENERIC_SCRIPT, ResourceType.SHADOW_COPY_TASK)
}


def normalize_service_name(name: str) -> str:
    """Return the lowercase service name for a name or display name: `mssql$crm` for `SQL Server (CRM)`."""
    folded = name.lower()
    return sql_services.find_service_name(folded) or OFTEN_CLUSTERED.get(folded) or LOCAL_SERVICES.get(folded, folded)


def is_per_node_sql_service(name: str) -> bool:
    """Return whether this is a SQL Server service that each node runs for itself, such as SQL Server Browser."""
    return sql_services.PER_NODE.fullmatch(normalize_service_name(name)) is not None


@lru_cache(1024)
def _is_well_known(name: str) -> bool:
    """Return whether both names of this service are known."""
    return not has_wildcards(name) and find_display_name(name) is not None


def list_service_resources(plan: ClusterPlan) -> dict[str, bool]:
    """Return the resources that run a service, each with whether the name of that service is known."""
    is_name_known = dict.fromkeys(plan.replica_services, True)
    for name, resource in plan.resources.items():
        # With replicas, the services are theirs and not the availability group's.
        has_replicas = resource.type is ResourceType.SQL_SERVER_AVAILABILITY_GROUP and plan.replica_services
        if "ServiceName" in resource.properties:
            is_name_known[name] = True
        elif resource.type not in _WITHOUT_SERVICE and not has_replicas:
            is_name_known[name] = plan.service_name(name) != name or _is_well_known(name)
    return is_name_known


def find_clustered_service(name: str, names: ClusterNames) -> str | None:
    """Return the service of a resource that has this name or display name, as `names.services` spells it."""
    normalized = normalize_service_name(name)
    return arguments.find_name(name, names.services) or next(
        (service for service in names.services if normalize_service_name(service) == normalized), None
    )


def find_truncated_service(name: str, names: ClusterNames) -> str | None:
    """Return the clustered service that has this name once PowerShell expands its `$NAME` as an unset variable."""
    return next((service for service in names.services if service.lower().startswith(f"{name.lower()}$")), None)


def find_dependent_resources(service: str, names: ClusterNames) -> ResourceNames:
    """Return the resources whose services Windows must stop before it stops this one."""
    dependent = sql_services.find_dependent_service(normalize_service_name(service))
    clustered = dependent and find_clustered_service(dependent, names)
    return (names.services[clustered],) if clustered else ()


def match_services(matches: Callable[[str], object], names: ClusterNames, *, display: bool) -> list[str]:
    """Return the cluster service and the services of resources whose name, or `display` name, is known to match."""
    cluster_name, cluster_display_name = CLUSTER_SERVICE
    services = [cluster_name] if matches(cluster_display_name if display else cluster_name) else []
    for service, resource in names.services.items():
        name = (find_display_name(service) or service.lower()) if display else normalize_service_name(service)
        if resource in names.running and matches(name):
            services.append(service)
    return services


def find_display_name(service: str) -> str | None:
    """Return a service's display name, whose case may differ from the real one; None if it is unknown."""
    normalized = normalize_service_name(service)
    known = (display_name for display_name, name in (OFTEN_CLUSTERED | LOCAL_SERVICES).items() if name == normalized)
    return sql_services.find_display_name(normalized) or next(known, None)


def explain_uncertainty(name: str, matches: Callable[[str], object], names: ClusterNames, *, display: bool) -> str:
    """Return why a name or pattern may match a service that matters to the cluster, or "" if it cannot."""
    note_lookup("service", name)
    if any(map(matches, _NEEDED_BY_CLUSTER)):
        return "the Cluster service may depend on this service"
    if not find_clustered_service(name, names) and (whole := find_truncated_service(name, names)):
        return Reason.of("uncertain-service.truncated", name=show(name), whole=show(whole))
    normalized = normalize_service_name(name)
    if normalized in LOCAL_SERVICES.values() or is_per_node_sql_service(name):
        return ""

    for resource, is_name_known in names.running.items():
        if not is_name_known:
            return f"the service name of resource {show(resource)} is unknown; set ServiceName in its properties"

    # The name may be the unknown display name of a clustered service.
    for service, resource in names.services.items():
        if resource not in names.running or _is_well_known(service) or _is_well_known(name):
            continue
        is_similar = any(
            normalized in other.lower() or other.lower() in normalized for other in (service, resource, *names.groups)
        )
        if display or (not has_wildcards(name) and (" " in name or is_similar)):
            return Reason.of("uncertain-service.display-name", name=show(name), service=show(service))
    return ""


def unknown_service_error(word: arguments.Word, names: ClusterNames) -> CommandError:
    """Return the error for an unresolved service name. Its code tells whether the service may be clustered."""
    problem = f"unknown service {show(word.text)}{arguments.hint(word.text, (CLUSTER_SERVICE[0], *names.services))}"
    doubt = explain_uncertainty(word.text, word.text.lower().__eq__, names, display=False)
    if find_truncated_service(word.text, names):
        return word.error(f"unknown service {show(word.text)}: {doubt}", CommandErrorCode.TRUNCATED_SERVICE)
    return word.error(problem, CommandErrorCode.UNCERTAIN_SERVICE if doubt else CommandErrorCode.UNCLUSTERED_SERVICE)
