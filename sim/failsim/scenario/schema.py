"""The language of scenarios as a JSON Schema: the one description that loader and editors share.

`schema()` is what `failsim schema` prints. `check` walks a document by it, so that an unknown key or a wrong type
has a place and a hint; what a schema cannot say (an unknown resource, a time in the past) is the loader's.
"""

from __future__ import annotations

import re
from typing import Any

from failsim.cluster.application import Reads
from failsim.cluster.network import Role
from failsim.cluster.plan import Obligations, Policy, ResourceType
from failsim.cluster.profile import COUNTS, GENERATIONS, TIMERS, Profile
from failsim.cluster.state import State
from failsim.cluster.votes import Model
from failsim.history.expect import Invariant
from failsim.history.verdict import AnomalyKind, Cause, Fate
from failsim.scenario.document import Item, ScenarioError, nearest, one_of, quoted
from failsim.scenario.model import FaultKind
from failsim.scenario.times import PATTERN, meant

Schema = dict[str, Any]

RELEASES = {release: profile for profile, generation in GENERATIONS.items() for release in generation.releases}
"""The profile of each Windows Server version."""

TEXT: Schema = {"type": "string"}
WORD: Schema = {"type": "string", "minLength": 1}
TIME: Schema = {"type": "string", "pattern": PATTERN, "description": "a time such as 250ms, 10s, 2min, 1h, 3d, 1min30s"}
AFTER: Schema = {
    "type": "string",
    "pattern": r"^\+?(\d+(\.\d+)?(d|h|min|s|ms|us))+$",
    "description": "a time such as 10s, or +5s for so long after the step before",
}


SHARE: Schema = {"type": "string", "pattern": r"^[1-9]\d?%$", "description": "a share from 1% to 99%"}
CLOCK: Schema = {"type": "string", "pattern": r"^([01]?\d|2[0-3]):[0-5]\d$"}


def _object(properties: Schema, *, required: tuple[str, ...] = (), what: str = "") -> Schema:
    found: Schema = {"type": "object", "properties": properties, "additionalProperties": False}
    if required:
        found["required"] = list(required)
    if what:
        found["description"] = what
    return found


def _map(values: Schema, what: str = "") -> Schema:
    return {"type": "object", "additionalProperties": values, **({"description": what} if what else {})}


def _list(items: Schema, **more: object) -> Schema:
    return {"type": "array", "items": items, **more}


def _words(words: Any, what: str = "") -> Schema:
    return {"type": "string", "enum": [str(word) for word in words], **({"description": what} if what else {})}


BETWEEN = _object({"between": _list(TIME, minItems=2, maxItems=2)}, required=("between",), what="a window of times")
SPAN: Schema = {"anyOf": [TIME, BETWEEN]}
WHEN = _object(
    {"between": _list(AFTER, minItems=2, maxItems=2)},
    required=("between",),
    what="some time in a window; [+5s, +10min]: so long after the step before",
)
VALUE: Schema = {
    "anyOf": [
        {"type": "integer", "description": "REG_DWORD"},
        {"type": "string", "description": "REG_SZ"},
        _list(WORD, description="REG_MULTI_SZ"),
        _object(
            {
                "type": TEXT,
                "data": {"anyOf": [{"type": "string"}, {"type": "integer"}, _list(WORD)]},
                "hex": TEXT,
            },
            required=("type",),
            what="data of any type: {type: REG_BINARY, data: 01 02 ff}",
        ),
    ]
}
OR_ABSENT: Schema = {"anyOf": [*VALUE["anyOf"], {"type": "null", "description": "absent"}]}
KEY: Schema = {
    "type": "object",
    "properties": {"volatile": {"anyOf": [{"type": "boolean"}, *VALUE["anyOf"]]}},
    "additionalProperties": VALUE,
}
_FILES = (
    "keys with their values, or 'file': a .reg file beside the scenario, several, or hives with their keys: "
    "{file: {app.hiv: 'HKLM\\SOFTWARE\\Contoso'}}"
)
_FILE: Schema = {"anyOf": [KEY, {"type": "string"}]}
REGISTRY = _map({"anyOf": [KEY, {"type": "string"}, {"type": "null"}, _list(_FILE, minItems=1)]}, _FILES)
ALLOWED: Schema = {
    "anyOf": [
        {"type": "integer", "description": "this number"},
        {"type": "string", "description": "this text"},
        {"type": "null", "description": "absent"},
        _list({"anyOf": [{"type": "integer"}, {"type": "string"}, {"type": "null"}]}, minItems=1, description="one of"),
        _object(
            {"between": _list({"type": "integer"}, minItems=2, maxItems=2)},
            required=("between",),
            what="a number between these two, both included",
        ),
    ]
}
RESOURCE = _object(
    {
        "type": _words(ResourceType, "its resource type; Generic Service stands for one that is not listed"),
        "state": _words(
            (State.ONLINE, State.OFFLINE, State.FAILED),
            "when time starts, Online by default; Offline: until somebody brings it online, wherever its group goes; "
            "Failed: until it or its group is brought online, or the group moves",
        ),
        "checkpoints": _list(WORD, description="keys relative to HKEY_LOCAL_MACHINE"),
        "depends_on": _list(WORD, description="resources of the same group"),
        "properties": _map(VALUE, "common and private properties by their documented names"),
        "parameters": _map(VALUE, "private properties of any name, as Get-ClusterParameter lists them"),
        "possible_owners": _list(WORD, minItems=1, description="the nodes that may host it; every node where left out"),
        "needs": _map(
            _map(ALLOWED),
            "keys below HKLM with the values that the resource's process needs to live: {Port: {between: [1, 65535]}, "
            "Mode: [fast, safe], Debug: null}; it dies of one that does not fit when it starts",
        ),
        "reads": _words(
            Reads, "when its process reads what it needs: at its start alone (default), or at each change as well"
        ),
    }
)
GROUP = _object(
    {
        "owner": {**WORD, "description": "the node that owns it when time starts; by default the first preferred one"},
        "preferred_owners": _list(WORD),
        "resources": _map({"anyOf": [RESOURCE, {"type": "null"}]}),
        "properties": _map(VALUE, "common properties of the group by their documented names"),
    }
)
ENGINE = _object(
    {name: {"type": "boolean"} for name in Obligations.__struct_fields__},
    what="when the engine saves; by default as the product does",
)
NODE_CLOCK = _object(
    {
        "ahead": {**TIME, "description": "the clock shows so much more than the true time when time starts"},
        "behind": {**TIME, "description": "so much less"},
        "drift": {
            "type": "integer",
            "minimum": -1000,
            "maximum": 1000,
            "description": "in millionths; above 0 it runs fast",
        },
    },
    what="a node's clock that is not right: what its event log says, and how it counts its timers",
)
QUORUM = _object(
    {
        "model": _words(Model, "what has a vote; by default every node, and a disk where the nodes are even in number"),
        "witness": {**WORD, "description": "the name of the witness: a disk, or a share such as '\\\\SERVER\\Witness'"},
        "dynamic": {"type": "boolean", "description": "whether votes follow the members; from Server 2012 on they do"},
        "dynamic_witness": {"type": "boolean", "description": "whether the witness votes only to make the total odd"},
        "without_vote": _list(WORD, description="the nodes whose NodeWeight is 0"),
        "lower_priority": {**WORD, "description": "the node that gives up its vote first (LowerQuorumPriorityNodeID)"},
    },
    what="how the cluster counts its votes, where the generation does so",
)
DEFAULTS = _object(
    {
        name: {"type": "integer", "minimum": 0, "maximum": 0xFFFFFFFF}
        for generation in GENERATIONS.values()
        for name in (*generation.resource, *generation.group)
        if name != "PendingTimeout"  # `timing: pending_timeout`
    },
    what="common properties where nobody has set them; by default the generation's",
)
CLUSTER = _object(
    {
        "profile": _words(Profile, "the generation: nt4 is NT 4.0 to Server 2003, wsfc is Server 2008 R2 and later"),
        "release": {
            "anyOf": [{"type": "string"}, {"type": "integer"}],
            "description": "which of its releases: "
            + "; ".join(f"{name}: {', '.join(each.releases)}" for name, each in GENERATIONS.items()),
        },
        "quorum": QUORUM,
        "defaults": DEFAULTS,
        "policy": _words(Policy, "what a restore does with local changes; 'overwrite' is what the product does"),
        "engine": ENGINE,
        "nodes": _list(WORD, minItems=1, maxItems=16),
        "code_page": {
            "type": "integer",
            "description": "the nodes' Windows code page, in which files in ANSI are read; by default 1252",
        },
        "name": {**WORD, "description": "the cluster's own name, as -Cluster names it"},
        "collected": _map(
            _list(WORD),
            "of a real cluster: the keys that were read completely, for each node or 'all'; other keys are unknown",
        ),
        "starts_at": {**CLOCK, "description": "the local time of day when time starts, such as '22:00'; 00:00 if not"},
        "clocks": _map(NODE_CLOCK),
        "groups": _map({"anyOf": [GROUP, {"type": "null"}]}),
        "networks": _map(
            _object(
                {"role": _words(Role, "'client': the nodes do not speak to each other over it")}, required=("role",)
            ),
            "the networks that connect the nodes; one for everything where left out",
        ),
        "timing": _object(
            dict.fromkeys(TIMERS, SPAN) | {name: {"type": "integer", "minimum": 1} for name in COUNTS},
            what="any documented timer",
        ),
    },
    required=("nodes",),
)
_FAULT = {
    "fault": _words(FaultKind, "what breaks; 'hang': the process of a resource exists, and answers nothing"),
    "node": WORD,
    "resource": WORD,
    "key": WORD,
    "file": WORD,
    "by": SPAN,
    "for": SPAN,
    "between": _list(_list(WORD)),
    "network": {**WORD, "description": "the one network that it is about; all where left out"},
    "one_way": {"type": "boolean", "description": "the first side hears nothing of the second, which hears it"},
    "share": {**SHARE, "description": "how many heartbeats are lost, such as 30%"},
}
_PLAIN_VALUE: Schema = {"anyOf": [TEXT, {"type": "integer"}]}
STEP = _object(
    {
        "at": {"anyOf": [AFTER, WHEN]},
        "do": {"anyOf": [WORD, _list(WORD, minItems=1)]},
        "script": {**WORD, "description": "a text that a shell runs"},
        "shell": {
            "type": "string",
            "enum": ["powershell", "cmd", "prose"],
            "description": "which; powershell, if left out",
        },
        "pace": {**SPAN, "description": "what passes after each command of the script"},
        "arguments": _list(_PLAIN_VALUE, description="the script's arguments, as words of a command line"),
        "call": {**WORD, "description": "a PowerShell command that runs after the script has defined its functions"},
        "env": _map(_PLAIN_VALUE, "environment variables of the script"),
        "harmless": _list(WORD, description="unsupported commands that change no registry, service or cluster"),
        "line": {"type": "integer", "minimum": 1, "maximum": 100_000, "description": "the number of its first line"},
        "on": {**WORD, "description": "the node on which the commands are typed"},
        "app": {**WORD, "description": "the resource whose own process does it"},
        "view": {"type": "integer", "enum": [32, 64]},
        "as": {**WORD, "description": "the label of the step's writes"},
        **_FAULT,
    }
)
_FATES = _words(Fate)
FATES: Schema = {"anyOf": [_FATES, _list(_FATES, minItems=1)]}
CAUSES: Schema = {"anyOf": [_words(Cause), _list(_words(Cause), minItems=1)]}
EXPECT = _object(
    {
        "writes": _map({"anyOf": [*FATES["anyOf"], _object({"fate": FATES, "cause": CAUSES}, required=("fate",))]}),
        "resources": _map({"anyOf": [WORD, _object({"state": WORD, "node": WORD})]}),
        "registry": _map(_map({"anyOf": [_map(OR_ABSENT), {"type": "null"}]})),
        "events": _list({"type": "integer"}, description="ids of event-log entries that must be there; [] for none"),
        "anomalies": _list(_words(AnomalyKind)),
        "changes": {**_words(Invariant), "description": "every write survives, and no changing command is rejected"},
    }
)
SCENARIO = _object(
    {
        "scenario": {**WORD, "description": "what happens, in one sentence"},
        "about": {**TEXT, "description": "one paragraph for a reader"},
        "cluster": CLUSTER,
        "registry": _map(REGISTRY, "what the nodes' registries hold before the cluster forms; 'all' for every node"),
        "steps": _list(STEP),
        "until": TIME,
        "may": _list(
            _object(
                {
                    **_FAULT,
                    "do": {**WORD, "description": "what somebody else may type, such as a move of a group"},
                    "on": {**WORD, "description": "the node on which it is typed"},
                    "at_most": {"type": "integer", "minimum": 1, "maximum": 100},
                },
                what="what may happen at any time: a fault, or a command to the cluster",
            )
        ),
        "choices": _map(
            {"anyOf": [{"type": "integer", "minimum": 0, "description": "which alternative, from 0"}, TIME]},
            "choices that every run of it takes, by their names, as 'failsim replay --shrink' writes them",
        ),
        "expect": EXPECT,
    },
    required=("cluster",),
    what="a scenario of failsim",
)


def schema() -> Schema:
    """The JSON Schema (draft 2020-12) of a scenario."""
    return {"$schema": "https://json-schema.org/draft/2020-12/schema", "title": "failsim scenario", **SCENARIO}


_TYPES: dict[str, tuple[type, ...]] = {
    "object": (dict,),
    "array": (list,),
    "string": (str,),
    "integer": (int,),
    "boolean": (bool,),
    "null": (type(None),),
}
_NAMES = {
    "object": "a map",
    "array": "a list",
    "string": "text",
    "integer": "a whole number",
    "boolean": "true or false",
    "null": "nothing",
}


def check(item: Item, file: str, described: Schema = SCENARIO, where: str = "the scenario") -> None:
    """Raise ScenarioError at the first place that is not as the schema says."""
    if described is CLUSTER["properties"]["profile"] and (release := release_in(str(item.value))):
        problem = f"'profile' must be {one_of(Profile)}; for Windows Server {release}, write 'release: {release}'"
        raise ScenarioError(file, item.line, item.column, problem)
    if "anyOf" in described:
        alternatives = _alternatives(described)
        fitting = [each for each in alternatives if _fits(item, each)]
        if not fitting:
            _refuse_unitless(item, file, alternatives, where)
            kinds = " or ".join(dict.fromkeys(_NAMES[each["type"]] for each in alternatives))
            raise ScenarioError(file, item.line, item.column, f"{where} is {_shown(item)}; it would be {kinds}")
        described = _nearest_alternative(item, fitting)
    elif not _fits(item, described):
        _refuse_unitless(item, file, [described], where)
        problem = f"{where} is {_shown(item)}; it would be {_wanted(item, described)}"
        raise ScenarioError(file, item.line, item.column, problem)
    if described["type"] == "object":
        _check_object(item, file, described, where)
    elif described["type"] == "array":
        _check_array(item, file, described, where)
    else:
        _check_scalar(item, file, described, where)


def release_in(text: str) -> str | None:
    """The release that a text such as `Server 2012R2` ends with."""
    squeezed = re.sub(r"[\s_-]", "", text).lower()
    return next((each for each in RELEASES if squeezed.endswith(each.replace(" ", "").lower())), None)


def _alternatives(described: Schema) -> list[Schema]:
    """Each with a type of its own; an alternative may have some itself."""
    if "anyOf" not in described:
        return [described]
    return [each for alternative in described["anyOf"] for each in _alternatives(alternative)]


def _wanted(item: Item, described: Schema) -> str:
    """What would stand there; the text that does, written so, where that is what was meant."""
    name = _NAMES[described["type"]]
    if "enum" in described:
        return " or ".join(described["enum"])
    if described["type"] == "array" and isinstance(item.value, dict):
        return f"{name}, each entry of which begins with '- '"
    if described.get("items") == WORD and isinstance(item.value, str) and item.value:
        words = [quoted(word) if "\\" in word else word for word in map(str.strip, item.value.split(","))]
        return f"{name}: [{', '.join(words)}]"
    if "do" in described.get("properties", {}) and isinstance(item.value, str):
        return f"{name}, and a command stands behind 'do: '"
    return name


def _refuse_unitless(item: Item, file: str, alternatives: list[Schema], where: str) -> None:
    """A number where a time would be: it lacks its unit, and nothing else is wrong with it."""
    is_number = isinstance(item.value, int | float) and not isinstance(item.value, bool)
    if is_number and any(each.get("pattern") in (PATTERN, AFTER["pattern"]) for each in alternatives):
        raise ScenarioError(file, item.line, item.column, f"{where} is {item.value}; {meant(str(item.value))}")


def _nearest_alternative(item: Item, fitting: list[Schema]) -> Schema:
    if isinstance(item.value, dict) and len(fitting) > 1:
        return max(fitting, key=lambda each: len(set(each.get("properties", ())) & set(item.value)))
    return fitting[0]


def _fits(item: Item, described: Schema) -> bool:
    if isinstance(item.value, bool):
        return bool(described["type"] == "boolean")
    return isinstance(item.value, _TYPES[described["type"]])


def _check_object(item: Item, file: str, described: Schema, where: str) -> None:
    known, others = described.get("properties", {}), described["additionalProperties"]
    for key, below in item.items():
        place = item.keys[key]
        if key in known:
            check(below, file, known[key], f"'{key}'")
        elif others is False:
            raise ScenarioError(
                file, place.line, place.column, f"unknown key {quoted(key)} in {where}{nearest(key, known)}"
            )
        else:
            if not key:
                raise ScenarioError(file, place.line, place.column, f"an empty name in {where}; name it")
            check(below, file, others, quoted(key))
    for key in described.get("required", ()):
        if key not in item.value:
            raise ScenarioError(file, item.line, item.column, f"{where} has no '{key}'; it needs one")


def _check_array(item: Item, file: str, described: Schema, where: str) -> None:
    size = len(item.value)
    low, high = described.get("minItems", 0), described.get("maxItems", size)
    if not low <= size <= high:
        wanted = (
            str(low) if low == described.get("maxItems") else f"at least {low}" if size < low else f"at most {high}"
        )
        raise ScenarioError(file, item.line, item.column, f"{where} has {size} entries; it would have {wanted}")
    for below in item.value:
        check(below, file, described["items"], f"an entry of {where}")


def _check_scalar(item: Item, file: str, described: Schema, where: str) -> None:
    value = item.value
    if "enum" in described and value not in described["enum"]:
        cause = _cause(value) if described["enum"] == _FATES["enum"] else None
        if cause is not None:
            hint = f"; that is a cause: {{fate: lost, cause: {cause}}} would be an expectation"
        elif isinstance(value, str):
            hint = nearest(value, described["enum"])
            if described["enum"] in _EXPLAINED and "did you mean" not in hint:
                hint += f" ({described['description']})"
        else:
            hint = "; it would be " + " or ".join(str(each) for each in described["enum"])
        raise ScenarioError(file, item.line, item.column, f"{where} is {quoted(value)}{hint}")
    if "pattern" in described and not re.match(described["pattern"], value):
        hint = meant(value) if described["pattern"] in (PATTERN, AFTER["pattern"]) else ""
        problem = f"{where} is {quoted(value)}; {hint or 'it would be ' + described['description']}"
        raise ScenarioError(file, item.line, item.column, problem)
    if "minLength" in described and not value:
        raise ScenarioError(file, item.line, item.column, f"{where} is empty; name it")
    if "minimum" in described and not described["minimum"] <= value <= described.get("maximum", value):
        wanted = (
            f"at least {described['minimum']}" if value < described["minimum"] else f"at most {described['maximum']}"
        )
        raise ScenarioError(file, item.line, item.column, f"{where} is {value}; it would be {wanted}")


_EXPLAINED = [list(Profile), list(ResourceType)]
"""Words that stand for more than they say: whoever writes another is told for what."""


def _cause(word: object) -> Cause | None:
    """The cause that stands where a fate would: `offline-edit`, or `lost (offline-edit)` as a verdict prints it."""
    return next((cause for cause in Cause if re.search(rf"(^|\(){cause}\)?$", str(word))), None)


def _shown(item: Item) -> str:
    match item.value:
        case dict():
            return "a map"
        case list():
            return "a list"
        case None:
            return "empty"
        case bool() | int() | float():
            return str(item.value).lower()
    return quoted(item.value)
