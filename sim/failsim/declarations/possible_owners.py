"""The one rule for which nodes are the possible owners of a role.

Windows lists possible owners for each resource (fact 70). A role moves as a whole, so a limit on any resource that it
needs is a limit on the role. Of an OR dependency, it needs only one resource (fact 219).

Each layer describes its own data as `RoleLimits`: a plan in `cluster.plan.ClusterPlan.get_limits`, a history in
`judge.nodes.role_owners.read_limits`, and a collected cluster in `inventory.model.Cluster.owners`. A new kind of limit
belongs in `ResourceLimits.admits`. Obstacles that come and go, such as a pause, are in
`failsim.declarations.obstacles`.
"""

from collections.abc import Iterable, Sequence
from functools import cached_property
from itertools import chain

from failsim.history.names import NodeNames
from failsim.json_types import Frozen
from failsim.syntax.sequences import distinct

Requirements = tuple[tuple[str, ...], ...]
"""A resource's dependencies as an AND of ORs: it needs one resource of each entry (CMRP 3.1.4.2.109)."""


def combine_requirements(depends_on: Sequence[str], expression: Iterable[Sequence[str]]) -> Requirements:
    """`depends_on` decides which resources take part, and `expression` which of them are alternatives."""
    groups = [tuple(name for name in group if name in depends_on) for group in expression]
    groups += [(name,) for name in depends_on if not any(name in group for group in groups)]
    return tuple(filter(None, groups))


class ResourceLimits(Frozen):
    """The settings of one resource that limit where it can run.

    `listed`: its own list of possible owners; None means all nodes. `off_subnet`: the nodes on which an address is not
    valid. `is_availability_group`: SQL Server maintains the list, and adds the primary replica to it (fact 199).
    """

    listed: tuple[str, ...] | None = None
    requirements: Requirements = ()
    off_subnet: NodeNames = ()
    is_availability_group: bool = False

    def lists(self, node: str, owner: str) -> bool:
        """Return whether Windows lists the node as a possible owner of this resource, while `owner` has the role."""
        return self.listed is None or node in self.listed or (self.is_availability_group and node == owner)

    def admits(self, node: str, owner: str) -> bool:
        """Return whether this resource can come online on the node, if its dependencies can."""
        return self.lists(node, owner) and node not in self.off_subnet


class RoleLimits(Frozen, dict=True):
    """The limits of each resource of a role. In the methods, `owner` is the node that has the role now."""

    resources: dict[str, ResourceLimits]

    @cached_property
    def required(self) -> tuple[str, ...]:
        """The resources that the role needs in any case: all but the alternatives of an OR dependency."""
        groups = (group for resource in self.resources.values() for group in resource.requirements)
        alternatives = {name for group in groups if len(group) > 1 for name in group}
        return tuple(name for name in self.resources if name not in alternatives)

    def can_run_on(self, node: str) -> bool:
        """Return whether the whole role can come online on the node, once it has moved there."""
        return not self.list_excluding(node, owner=node)

    def list_possible_owners(self, resource: str, nodes: Iterable[str], owner: str) -> NodeNames:
        """Return the nodes on which this resource can run together with its role.

        An availability group's list limits only that resource: a manual failover takes the others to any replica.
        """
        return tuple(node for node in nodes if self.resources[resource].lists(node, owner) and self.can_run_on(node))

    def list_excluding(self, node: str, owner: str, resource: str | None = None) -> list[str]:
        """Return the resources whose limits keep the role, or only this resource of it, from starting on the node."""
        causes: dict[str, list[str]] = {}
        needed = self.required if resource is None else (resource,)
        return list(distinct(cause for name in needed for cause in self._find_causes(name, node, owner, causes)))

    def list_off_subnet(self, node: str) -> list[str]:
        """Return the addresses that keep the role off this node, because it is in another subnet."""
        return [name for name in self.list_excluding(node, node) if node in self.resources[name].off_subnet]

    def _find_causes(self, name: str, node: str, owner: str, causes: dict[str, list[str]]) -> list[str]:
        """`causes` has the answers so far. A recursive closure would be a reference cycle, which slows a search."""
        if name not in causes:
            causes[name] = []  # set first, because the dependencies in damaged data can form a cycle
            for alternatives in self.resources[name].requirements:
                blocked = [self._find_causes(each, node, owner, causes) for each in alternatives]
                if all(blocked):
                    causes[name] = list(distinct(chain(causes[name], *blocked)))
            if not self.resources[name].admits(node, owner):
                causes[name].append(name)
        return causes[name]
