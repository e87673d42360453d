"""Decides which resources of a role are auxiliary: the role serves clients without them.

By default, these are SQL Server's Agent and telemetry service (facts 254, 255). RestartAction is no evidence, because
administrators also turn off the failover of resources that clients need, such as a DTC.
"""

import re

from failsim.cluster.plan import ResourcePlan
from failsim.declarations.resource_types import ResourceType
from failsim.declarations.type_specs import WITHOUT_SETTINGS
from failsim.syntax.graphs import find_reachable
from failsim.syntax.note_wording import Weight
from failsim.syntax.yaml_document import YamlNode, quoted

_AGENT_TYPES = (ResourceType.SQL_SERVER_AGENT, ResourceType.SQL_SERVER_AGENT_7_0)
_SETUP_NAMES = r"(?i)SQL Server (Agent|CEIP)( \(.+\))?|SQLSERVERAGENT|(SQLAgent|SQLTELEMETRY)(\$.+)?"
"""The names that Setup gives to the two resources and their services."""


def find_auxiliary(members: YamlNode, resources: dict[str, ResourcePlan]) -> set[str]:
    """Return the auxiliary resources among a role's `members`. Warn about each mark that has no effect."""
    stated = {name: mark for name, item in members.value.items() if item.value and (mark := item.get("auxiliary"))}

    # If the role runs no other program, the Agent is what it exists for.
    programs = [resources[name] for name in members.value if resources[name].type not in WITHOUT_SETTINGS]
    by_default = {each.name for each in programs if _is_agent_or_telemetry(each)}
    if len(by_default) == len(programs):
        by_default.clear()

    others = [name for name in members.value if not (stated[name].value if name in stated else name in by_default)]
    # Without any other resource, nothing could show an outage, so all are needed.
    needed = set[str]()
    for name in others or members.value:
        needed |= find_reachable(name, lambda each: resources[each].depends_on)
    for name, mark in stated.items():
        if mark.value and name in needed:
            why = (
                "a resource that is not auxiliary depends on it"
                if others
                else "its role has no resource that is needed"
            )
            mark.warn(
                f"{name}.auxiliary", f"{quoted(name)} is not auxiliary, because {why}; remove 'auxiliary'", Weight.NOTE
            )
    return set(members.value) - needed


def _is_agent_or_telemetry(resource: ResourcePlan) -> bool:
    if resource.type is ResourceType.GENERIC_SERVICE:
        return bool(re.fullmatch(_SETUP_NAMES, resource.service or resource.name))
    return resource.type in _AGENT_TYPES
