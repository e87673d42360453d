"""Rewrites the properties of a cluster, node, network, role or resource with Windows' names, in one place.

The output of `Format-List *` can be pasted under `properties:`. Each object goes through these steps:

    _spell_names        `restartperiod` becomes `RestartPeriod`
    _move_in            a property beside `properties:`, such as `restart_period: 15min`, moves into it
    _read_values        `15min` becomes 900000 (`property_values`)
    _move_out           a property that a key stands for, such as `State`, becomes that key

As in `spelling`, anything unknown stays as typed. The loader reports it (`loading.properties`).
The functions change their mappings in place: `spelling.normalize` has copied these, and the values under `properties`.
"""

from copy import copy

from failsim.cluster import database
from failsim.declarations.defaults import NEVER
from failsim.declarations.properties import find_property, list_properties
from failsim.declarations.resource_types import find_type_name
from failsim.declarations.settings import ObjectKind
from failsim.scenario import ambiguities
from failsim.scenario.property_values import read_parameter, read_property
from failsim.scenario.schema import (
    CLUSTER,
    DEFAULTS,
    GROUP,
    MATRIX_PROPERTIES,
    NETWORK,
    NODE_PROPERTIES,
    RESOURCE,
    Schema,
    list_words,
)
from failsim.scenario.synonyms import find_word, fold
from failsim.syntax.note_wording import Weight
from failsim.syntax.yaml_document import YamlNode, quoted

HOLDERS = (
    (CLUSTER, ObjectKind.CLUSTER),
    (NETWORK, ObjectKind.NETWORK),
    (GROUP, ObjectKind.ROLE),
    (RESOURCE, ObjectKind.RESOURCE),
)
"""The mappings that have `properties:`. A common property may also be written beside that key."""

SIMULATED = {
    ObjectKind.CLUSTER: database.CLUSTER_COMMON
    | dict.fromkeys(("DynamicQuorum", "LowerQuorumPriorityNodeId", "QuorumLogFileSize"), "number"),
    ObjectKind.NODE: {"NodeWeight": "number"},
    ObjectKind.NETWORK: {},
    ObjectKind.ROLE: database.GROUP_COMMON,
    ObjectKind.RESOURCE: database.COMMON,
    ObjectKind.PRIVATE: database.PRIVATE | database.MORE_PRIVATE,
}
"""The properties whose values are checked, each with its kind of value."""

KEYS = {
    ObjectKind.CLUSTER: {"Name": "name"},
    ObjectKind.NETWORK: {"Role": "role"},
    ObjectKind.ROLE: {"OwnerNode": "owner"},
    ObjectKind.RESOURCE: {"State": "state", "ResourceType": "type", "Type": "type"},
}
"""The properties that a key of the scenario stands for."""


def list_names(*kinds: ObjectKind) -> list[str]:
    """Return the names of all documented properties of these kinds."""
    return [name for kind in kinds for name in (*SIMULATED[kind], *list_properties(kind))]


def describe_misplaced(name: str, kind: ObjectKind) -> str:
    """Say where a property of another kind of object belongs. Return "" if it is not documented at all."""
    other = next((each for each in ObjectKind if find_word(name, list_names(each))), None)
    owner = ObjectKind.RESOURCE if other is ObjectKind.PRIVATE else other
    return f"{quoted(name)} is a property of a {owner}, not of a {kind}; move it there" if other else ""


def normalize_properties(item: YamlNode, described: Schema) -> None:
    """Rewrite a mapping if it has properties. Its other keys are already in the standard spelling."""
    if kind := next((kind for holder, kind in HOLDERS if described is holder), None):
        _normalize_holder(item, kind, described["properties"])
    elif described is NODE_PROPERTIES or described is MATRIX_PROPERTIES:  # these have nothing but properties
        kind = ObjectKind.NODE if described is NODE_PROPERTIES else ObjectKind.CLUSTER
        _spell_names(item, kind)
        _read_values(item, kind)
    elif described is RESOURCE["properties"]["parameters"]:
        _normalize_parameters(item)
    elif described is DEFAULTS:
        item.value = {name: read_property(name, each, "number") for name, each in item.items()}


def _normalize_holder(holder: YamlNode, kind: ObjectKind, keys: Schema) -> None:
    """Rewrite one of the `HOLDERS`. `keys`: the schema of each of its own keys."""
    properties = holder.get("properties") or holder.stand_in({})
    if not properties.is_mapping:
        return

    _spell_names(properties, kind)
    _move_in(holder, properties, kind, keys)
    _read_values(properties, kind)
    _move_out(holder, properties, kind, keys)

    if properties.value and "properties" not in holder.value:
        holder.value["properties"] = properties
        holder.keys["properties"] = next(iter(properties.keys.values()))


def _spell_names(properties: YamlNode, kind: ObjectKind) -> None:
    """Give each entry its documented name. A resource can also list private properties here."""
    others = (ObjectKind.PRIVATE,) if kind is ObjectKind.RESOURCE else ()
    for typed in list(properties.value):
        name = _find_name(typed, kind, *others)
        if name is None and find_property(typed):  # of another kind of object
            properties.value[typed].warn(f"properties.{typed}", describe_misplaced(typed, kind), Weight.FAILURE)
        elif name and name != typed:
            _move_entry(properties, typed, properties, name)


def _move_in(holder: YamlNode, properties: YamlNode, kind: ObjectKind, keys: Schema) -> None:
    """Move the common properties that stand among the holder's own keys."""
    for typed in [key for key in holder.value if key not in keys]:
        if name := _find_name(typed, kind):
            holder.value[typed] = _with_unit_warning(holder.value[typed], typed, name)
            _move_entry(holder, typed, properties, name)


def _read_values(properties: YamlNode, kind: ObjectKind) -> None:
    kinds = SIMULATED[ObjectKind.PRIVATE] | SIMULATED[kind]
    properties.value = {name: read_property(name, each, kinds.get(name)) for name, each in properties.items()}


def _move_out(holder: YamlNode, properties: YamlNode, kind: ObjectKind, keys: Schema) -> None:
    """Turn the properties in `KEYS` into keys. One that contradicts its key stays, for the loader to report."""
    for name, key in KEYS[kind].items():
        if name not in properties.value:
            continue
        item = copy(properties.value[name])
        item.value = find_word(str(item.value), list_words(keys[key])) or item.value
        if key == "type" and item.is_text:
            item.value = find_type_name(item.value)

        if key not in holder.value:
            holder.value[key], holder.keys[key] = item, properties.keys[name]
        if fold(str(holder.value[key].value)) == fold(str(item.value)):
            del properties.value[name], properties.keys[name]


def _normalize_parameters(parameters: YamlNode) -> None:
    """Read private properties. Any name is valid, but one that is nearly that of a simulated one gets a warning."""
    kinds = SIMULATED[ObjectKind.PRIVATE]
    for name, typed in parameters.items():
        item = parameters.value[name] = read_parameter(name, typed, kinds.get(name))
        meant = ambiguities.find_near_miss(name, kinds)
        if meant and not find_property(name, ObjectKind.PRIVATE):
            problem = f"unknown parameter {quoted(name)}; did you mean '{meant}'?"
            item.warn(f"parameters.{name}", f"{problem} {ambiguities.IF_EXACT}")


def _find_name(typed: str, kind: ObjectKind, *others: ObjectKind) -> str | None:
    """Return the documented name. Most files have only simulated properties, and then the long table is not read."""
    return find_word(typed, SIMULATED[kind]) or find_word(typed, [*KEYS.get(kind, ()), *list_names(kind, *others)])


def _move_entry(source: YamlNode, typed: str, properties: YamlNode, name: str) -> None:
    """Store an entry of `source` under its documented name. A duplicate stays, for the validator to report."""
    if name in properties.value:
        source.keys[typed] = source.keys[typed].stand_in(f"properties.{name}")  # the key that it repeats
    else:
        properties.value[name], properties.keys[name] = source.value.pop(typed), source.keys.pop(typed)


def _with_unit_warning(item: YamlNode, typed: str, name: str) -> YamlNode:
    """Return a copy, with a warning if it is a time without a unit. Only under `properties` is Windows' unit usual."""
    item, text, unit = copy(item), str(item.value), database.TIME_UNITS.get(name)
    if unit and text.isdecimal() and text not in ("0", str(NEVER)):
        problem = f"'{typed}: {text}' has no unit, and Windows counts it in {unit}; add ms, s, min or h"
        item.warn(typed, problem, Weight.NOTE if typed == name else None)  # with Windows' name, it is in Windows' unit
    return item
