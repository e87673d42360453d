"""Serialization of a scenario that has no file: its text if it has one, else its fields.

Fields are stored as MessagePack. A plain value stands for itself, and any other becomes a list that starts with a tag,
such as `["enum", "Policy", "merge"]` or, for a struct, `["of", "Step", ...]`.

Decoding creates only types of the scenario model, looked up by name, so untrusted bytes cannot run code. The order of
names in registries is preserved.
"""

from collections.abc import Callable
from enum import Enum
from functools import cache
from typing import Any, get_args, get_type_hints

import msgspec
from msgspec.structs import replace

from failsim.cluster.plan import ClusterPlan, under
from failsim.cluster.profile import Timing
from failsim.history.context_json import find_defaults
from failsim.history.jsonl import plain_tree, tree_of
from failsim.registry import KeyPath, KeyTree
from failsim.scenario.loader import loads
from failsim.scenario.model import LimitKinds, Scenario
from failsim.scenario.notes import Origin
from failsim.stored.inputs import IS_TOKEN
from failsim.stored.token_fields import ADDED_TIMERS, LAYOUTS
from failsim.syntax.sequences import without_keys
from failsim.syntax.yaml_document import ScenarioError


class ScenarioDecodeError(ValueError):
    """The bytes are not a scenario of this version."""


def pack_scenario(scenario: Scenario) -> bytes:
    is_text_complete = scenario.text and not scenario.variant  # a variant's text has other line numbers and no name
    # These have no effect on a run, and must not change a token.
    fields = replace(scenario, origin=Origin(), generated=(), tolerate=None, limits=LimitKinds())
    return msgspec.msgpack.encode(scenario.text if is_text_complete else _pack(fields))


def unpack_scenario(data: bytes) -> Scenario:
    """Decode a scenario. Raises ScenarioDecodeError."""
    try:
        content = msgspec.msgpack.decode(data)
        with IS_TOKEN.set(True):
            scenario = loads(content) if isinstance(content, str) else _unpack(content)
    except (msgspec.MsgspecError, ScenarioError, LookupError, TypeError, ValueError, AttributeError) as error:
        raise ScenarioDecodeError(str(error)) from None
    if not isinstance(scenario, Scenario):
        raise ScenarioDecodeError(f"expected a scenario, found {type(scenario).__name__}")
    return scenario


@cache
def _collect_types() -> dict[str, type]:
    """Return the structs and enums that a scenario is made of, by name. They are found through the annotations."""
    types: dict[str, type] = {}
    pending: list[object] = [Scenario]
    while pending:
        hint = pending.pop()
        pending += get_args(hint)
        if isinstance(hint, type) and issubclass(hint, (msgspec.Struct, Enum)) and types.get(hint.__name__) is not hint:
            assert hint.__name__ not in types, f"two types of a scenario are called {hint.__name__}"
            types[hint.__name__] = hint
            if not issubclass(hint, Enum):
                pending += get_type_hints(hint).values()
    return types


def _pack(value: object) -> Any:
    match value:
        case Enum():
            return ["enum", type(value).__name__, value.value]
        case None | bool() | int() | float() | str() | bytes():
            return value
        case KeyPath():
            return ["key", *value.names]
        case KeyTree():
            return ["tree", plain_tree(value)]
        case dict():
            return ["map", *((_pack(key), _pack(item)) for key, item in value.items())]
        case tuple() | list():
            return ["list", *map(_pack, value)]
        case frozenset():
            return ["set", *sorted(map(_pack, value))]
        case Timing(spans=spans) if not ADDED_TIMERS.isdisjoint(spans):
            return _pack(replace(value, spans=without_keys(spans, ADDED_TIMERS)))
        case msgspec.Struct():
            name = type(value).__name__
            assert _collect_types().get(name) is type(value), f"unexpected {name} in a scenario"
            return ["of", name, *map(_pack, _list_stored_values(value))]
    raise TypeError(f"a scenario cannot contain {value!r}")


def _list_stored_values(value: msgspec.Struct) -> list[object]:
    """The values of its fields, without later additions at the end that have their default."""
    kind = type(value)
    names, required = LAYOUTS[kind.__name__]
    values = [getattr(value, name, None) for name in names]
    while len(values) > required and values[-1] == find_defaults(kind).get(names[len(values) - 1]):
        values.pop()
    return values


def _unpack(value: object) -> object:
    if not isinstance(value, list):
        return value
    tag, *items = value
    return _DECODERS[tag](items)


def _unpack_struct(items: list[Any]) -> object:
    """Decode a struct. A missing field takes its default, and one that the model no longer has is ignored."""
    name, *values = items
    kind: Any = _collect_types()[name]
    stored = zip(LAYOUTS[name].fields[: len(values)], values, strict=True)
    struct = kind(**{field: _unpack(value) for field, value in stored if field in kind.__struct_fields__})
    return _with_added_timers(struct) if isinstance(struct, ClusterPlan) else struct


def _with_added_timers(plan: ClusterPlan) -> ClusterPlan:
    spans = under(plan, plan.profile).timing.spans | plan.timing.spans
    return replace(plan, timing=replace(plan.timing, spans=spans))


_DECODERS: dict[str, Callable[[list[Any]], object]] = {
    "enum": lambda items: _collect_types()[items[0]](items[1]),
    "key": lambda items: KeyPath(tuple(items)),
    "tree": lambda items: tree_of(items[0]),
    "map": lambda items: {_unpack(key): _unpack(value) for key, value in items},
    "list": lambda items: tuple(map(_unpack, items)),
    "set": lambda items: frozenset(map(_unpack, items)),
    "of": _unpack_struct,
}
