"""Applies what pasted properties say about a role: a resource's OwnerNode and OwnerGroup, and the role's GroupType.

One that contradicts the rest of the file is an error. In a token, the rest applies.
"""

from collections.abc import Iterator
from copy import copy

from failsim.cluster.plan import ClusterPlan, ResourceType
from failsim.commands.arguments import find_name
from failsim.scenario.loading.cluster import cluster
from failsim.scenario.loading.role_builder import get_section
from failsim.scenario.loading.source import Source, alike
from failsim.scenario.synonyms import fold
from failsim.syntax.note_wording import Weight
from failsim.syntax.yaml_document import InputWarning, ScenarioError, YamlNode, merge_nodes, quoted, to_yaml_node


def load_with_pasted_owners(source: Source, section: YamlNode) -> tuple[YamlNode, ClusterPlan]:
    """Load a `cluster:` section whose roles are expanded. Return it with their owners and warnings, and its plan."""
    roles = {name: get_section(section, "groups", name) for name in get_section(section, "groups").value}
    owners = {}
    for name, role in roles.items():
        if "owner" not in role.value and (pasted := [item for _, item in _list_stated(role, "OwnerNode")]):
            owners[name] = {"owner": pasted[0]}

    # Merging twice keeps both the order and the positions of the file's keys.
    placed = merge_nodes(merge_nodes(section, to_yaml_node({"groups": owners})), section) if owners else copy(section)
    try:
        plan = cluster(source, placed)
    except ScenarioError as error:
        if not owners:
            raise
        placed, plan = copy(section), cluster(source, section)
        problem = f"the resources' OwnerNode properties cause an error: {error.problem}"
        placed.warnings += (_conflict("properties.OwnerNode", error, problem),)

    for name, role in roles.items():
        placed.warnings += tuple(_list_conflicts(name, role, plan))
    return placed, plan


def _conflict(key: str, place: YamlNode | ScenarioError, problem: str) -> InputWarning:
    return InputWarning(key, place.line, problem, weight=Weight.FAILURE, column=place.column)


def _list_conflicts(name: str, role: YamlNode, plan: ClusterPlan) -> Iterator[InputWarning]:
    owner = plan.groups[name].owner
    for resource, item in _list_stated(role, "OwnerNode"):
        if owner and not alike(item.value, owner):
            problem = f"OwnerNode of {quoted(resource)} is {item.value}, but its role starts on {owner}"
            yield _conflict("properties.OwnerNode", item, f"{problem}; use the same node for the whole role")

    # The file may give a role a shorter name than Windows does, so only the name of another role is a conflict.
    for resource, item in _list_stated(role, "OwnerGroup"):
        if find_name(item.value, plan.groups) not in (None, name):
            problem = f"OwnerGroup of {quoted(resource)} is {quoted(item.value)}, but it is listed in {quoted(name)}"
            yield _conflict("properties.OwnerGroup", item, f"{problem}; move it, or correct OwnerGroup")

    # A virtual machine fails over in its own way, and a resource without a type is a Generic Service.
    stated = get_section(role, "properties").get("GroupType")
    types = (each.type for each in plan.list_members(name))
    if stated and fold(str(stated.value)) == "virtualmachine" and ResourceType.VIRTUAL_MACHINE not in types:
        problem = f"GroupType of {quoted(name)} is VirtualMachine, but it has no such resource"
        yield _conflict("properties.GroupType", stated, f"{problem}; add 'type: Virtual Machine'")


def _list_stated(role: YamlNode, name: str) -> Iterator[tuple[str, YamlNode]]:
    """Yield each resource of the role that has this property, with its value as text."""
    for resource in get_section(role, "resources").value:
        item = get_section(role, "resources", resource, "properties").get(name)
        if item and item.value:
            yield resource, to_yaml_node(str(item.data()), item)
