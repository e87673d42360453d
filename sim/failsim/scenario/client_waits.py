"""The one rule for how long clients wait for a network name with addresses in several subnets (fact 271).

DNS is not simulated: the wait follows from the name's properties, and changes no event. An old address also lasts
until DNS has replicated between sites. That time is unknown, so it is named, even without a TTL, but not counted.
"""

from collections.abc import Iterator

from failsim.cluster.plan import ClusterPlan, ResourcePlan, ResourceType, per_plan
from failsim.history.notes import ClientWait

DEFAULT_TTL = 1200
TCP_TIMEOUT = 21
_SQL_TYPES = (ResourceType.SQL_SERVER, ResourceType.SQL_SERVER_AVAILABILITY_GROUP)


@per_plan
def read_dns_settings(plan: ClusterPlan) -> dict[str, tuple[int, int]]:
    """Return RegisterAllProvidersIP and HostRecordTTL of each network name that has an OR dependency."""
    names = (each for each in plan.resources.values() if each.type is ResourceType.NETWORK_NAME and each.expression)
    return {each.name: read_name_settings(plan, each) for each in names}


def read_name_settings(plan: ClusterPlan, name: ResourcePlan) -> tuple[int, int]:
    """Assumed: SQL Server has created the names in its role, except for those that only other resources use."""
    members = plan.list_members(name.group)
    users = [each for each in members if name.name in each.depends_on] or members
    default = int(any(each.type in _SQL_TYPES for each in users))
    return _read_number(name, "RegisterAllProvidersIP", default), _read_number(name, "HostRecordTTL", DEFAULT_TTL)


def list_client_waits(plan: ClusterPlan, role: str, old_owner: str, owner: str) -> Iterator[ClientWait]:
    """Yield the wait for each name of a role that comes online on `owner`, which may be its old owner."""
    settings = read_dns_settings(plan)
    limits = plan.get_limits(role).resources
    for name in filter(settings.get, limits):
        registers_all, ttl = settings[name]
        addresses = [each for each in plan.resources[name].depends_on if each in plan.address_networks]
        before, after = ([each for each in addresses if limits[each].admits(node, node)] for node in (old_owner, owner))
        if after and registers_all and after != addresses:
            yield ClientWait(role=role, cause="offline-address", seconds=(len(addresses) - len(after)) * TCP_TIMEOUT)
        elif after and not registers_all and after != before:
            yield ClientWait(role=role, cause="old-address", seconds=ttl)


def list_failover_waits(plan: ClusterPlan, role: str) -> Iterator[ClientWait]:
    """Yield the waits on each node that the role can fail over to."""
    owner = plan.first_owner(role)
    for node in plan.nodes:
        if not plan.get_limits(role).list_excluding(node, owner):
            yield from list_client_waits(plan, role, owner, node)


def _read_number(resource: ResourcePlan, name: str, default: int) -> int:
    """A collected cluster or a command can have the number as text."""
    text = str(resource.read_property(name))
    return int(text) if text.isdecimal() else default
