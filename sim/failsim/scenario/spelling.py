"""Rewrites what people type, such as `Roles`, `8 hours` or `Windows Server 2022`, in the schema's own spelling.

The schema tells keywords from the user's names and registry data, which never change. Anything unknown or ambiguous
stays as typed, for the validator to report. `Scenario.text` is also as typed, so parse it with `parse_scenario_text`.
"""

from collections.abc import Collection
from contextlib import suppress
from copy import copy
from functools import lru_cache
from typing import Any

from failsim.cluster import database
from failsim.cluster.votes import Model
from failsim.history.defaults import NEVER
from failsim.scenario import ambiguities
from failsim.scenario.schema import (
    AFTER,
    BARE_NAME_MAPPINGS,
    CLUSTER,
    GROUP,
    QUORUM,
    REGISTRY,
    RELEASES,
    RESOURCE,
    SCENARIO,
    WORD,
    Schema,
    list_alternatives,
)
from failsim.scenario.times import TIME_PATTERN, UNITS, normalize_time, parse_time, suggest_time
from failsim.syntax import lazy_re as re
from failsim.syntax.yaml_document import YamlNode, compose, quoted

SYNONYMS = {
    "scenario": "name title",
    "about": "description",
    "release": "os version",
    "nodes": "servers hosts",
    "groups": "roles",
    "roles": "groups",
    "node": "nodes owner owner-node on",
    "owner": "node owner-node",
    "depends_on": "dependencies",
    "checkpoints": "checkpoint",
    "as": "label name",
    "do": "run command",
    "for": "duration",
    "expect": "expected",
    "mtbf": "mttf",
    "repair": "mttr repair-time",
    "NodeAndFileShareMajority": "file-share file-share-witness",
    "NodeAndDiskMajority": "disk-witness",
    "crash": "power-off power-loss power-failure node-crash node-failure",
    "stop-service": "stop-cluster-service kill-clussvc",
    "disk-loss": "system-disk-loss",
    "boot": "power-on",
    "reboot": "restart-computer restart-node",
    "partition": "network-partition isolate",
    "fail": "resource-failure",
    "witness-offline": "witness-down witness-failure witness-loss",
    "quorum-offline": "quorum-disk-failure quorum-disk-offline",
    "wait": "sleep",
    "survive": "kept survived",
    "kept": "survive survives survived",
    "lost": "reverted",
    "AutoFailbackType": "failback allow-failback",
    "NT 4.0": "nt4",
}
"""Other words for a key or a value. They apply only where the schema has the standard word, and not the typed one."""

MAIN_KEYS = ("state", "model", "type")
"""Keys whose value can stand for its mapping, as in `quorum: NodeMajority`. No two of them take the same word.

Not every key can: `expect: kept` may be about the quorum or the writes, and `cluster: wsfc` names a file.
"""

COMMON_PROPERTIES = ((CLUSTER, database.CLUSTER_COMMON), (GROUP, database.GROUP_COMMON), (RESOURCE, database.COMMON))
"""The common properties of each kind of object. They may be written beside `properties:` instead of under it."""

_NAMED_NUMBERS = {
    "Priority": {"high": 3000, "medium": 2000, "low": 1000, "noautostart": 0},  # fact 218
    "AutoFailbackType": {"allow": 1, "immediate": 1, "immediately": 1, "prevent": 0},  # fact 69
}
BOOLEANS = {"true": True, "yes": True, "on": True, "false": False, "no": False, "off": False}
PRODUCT_WORDS = "microsoft|windows|win|ws|server|standard|datacenter|enterprise"
# `N1` or `N1, N2`. A space may be a missing comma, and `none` or `all` is not meant as a name.
NAME_LIST = r"(?!(none|all|yes|no)$)[^\s,]+(, *[^\s,]+)*"
_NAMES = re.compile(f"(?i){NAME_LIST}")

_WITNESS_KINDS = {
    Model.NODE_MAJORITY: "(no|none|without)(witness)?|off|false|null|disabled|n/a|nodemajority",
    Model.CLOUD: "(azure|cloud)+(witness)?",
    Model.NODE_AND_SHARE: "(file)?share(witness)?|fsw",
}
"""Values of `witness` that are a kind of witness, and not its name."""


@lru_cache(2)
def read_document(data: bytes, file: str) -> YamlNode:
    """Parse and normalize a scenario or cluster file. The result is shared: do not change it. Raises ScenarioError."""
    return normalize(compose(data, file))


def parse_scenario_text(text: str, file: str) -> Any:
    """Like `read_document`, but return plain data that the caller may change and write again."""
    return read_document(text.encode("utf-8", "surrogatepass"), file).data()


def normalize(item: YamlNode, described: Schema = SCENARIO, key: str = "") -> YamlNode:
    """Return a copy in the standard spelling, with the same positions. `key`: the keyword that the item is under."""
    options = {option["type"]: option for option in list_alternatives(described)}
    result = copy(item)
    match item.value, options:
        case dict(), {"object": mapping}:
            _normalize_mapping(result, mapping, key)
            for owner, names in COMMON_PROPERTIES:
                if mapping is owner:
                    _gather_properties(result, names)
            if mapping is QUORUM:
                _read_witness_kind(result)
            elif mapping is CLUSTER:
                _keep_disk_named_cloud(result)
            elif mapping["additionalProperties"] and not any(mapping is each for each in BARE_NAME_MAPPINGS):
                ambiguities.check_bare_names(result)
        case list(), {"array": array}:
            result.value = [normalize(entry, array["items"], key) for entry in item.value]
        case str(text), {"string": string}:
            result.value = _normalize_text(text, string, key)
        case str(text), {"boolean": _}:
            result.value = BOOLEANS.get(text.lower(), text)
        case str(text), {"integer": _} if re.fullmatch("[0-9]{1,10}", text):
            result.value = int(text)
        # A dependency's name can have spaces, because a misread one is reported as unknown.
        case str(text), {"array": array} if key == "depends_on" or (array["items"] == WORD and _NAMES.fullmatch(text)):
            result.value = [YamlNode(name.strip(), item.line, item.column) for name in text.split(",")]
        case str(text), {"object": {"properties": known}}:
            for name in MAIN_KEYS:
                if word := _find_word(text, known.get(name, {}).get("enum", ())):
                    result.value = {name: YamlNode(word, item.line, item.column)}
                    result.keys = {name: item}
    _warn_if_ambiguous(item, result, described, key)
    return result


def _warn_if_ambiguous(typed: YamlNode, item: YamlNode, described: Schema, key: str) -> None:
    """Attach warnings to a normalized item, which is not validated yet."""
    nodes, sites = CLUSTER["properties"]["nodes"], CLUSTER["properties"]["sites"]
    match item.value:
        case list() if described is nodes or described is sites["additionalProperties"]:
            ambiguities.check_node_names(item, is_complete=described is nodes)
        case dict() if described is REGISTRY:
            ambiguities.check_registry_keys(item)
        case {"failure_rates": _, "until": until} if described is SCENARIO:
            text = str(typed.value[item.keys["until"].value].value)
            if re.fullmatch(r"[\d.,\s]+m", text):
                until.warn("until", f"{quoted(text)} is read as {until.value}; {suggest_time(text)}")
        case {"do": _} if key in ("steps", "may"):
            ambiguities.check_default_node(item)
        case "disk-loss" if key == "fault" and _fold(typed.value) == "diskloss":
            item.warn(ambiguities.DISK_LOSS, ambiguities.DISK_LOSS_PROBLEM)
        case str(time) if any(map(_is_time, list_alternatives(described))):
            ambiguities.check_time(item, key, typed.value, time)


def _read_witness_kind(quorum: YamlNode) -> None:
    """Read `witness: none` or `witness: cloud` as the quorum model, unless another one is stated."""
    witness = quorum.get("witness")
    if witness is None or not isinstance(witness.value, str):
        return
    for model, words in _WITNESS_KINDS.items():
        if re.fullmatch(words, _fold(witness.value)):
            stated = quorum.value.setdefault("model", YamlNode(str(model), witness.line, witness.column)).value
            quorum.keys.setdefault("model", quorum.keys["witness"])
            if stated != model:
                problem = f"{quoted(witness.value)} is read as the name of the witness, because the model is {stated}"
                witness.warn("quorum.witness", f"{problem}; use another name, or 'model: {model}'")
            elif model is Model.NODE_MAJORITY:
                del quorum.value["witness"], quorum.keys["witness"]


def _keep_disk_named_cloud(cluster: YamlNode) -> None:
    """Read `witness: cloud` as a name after all, unless the stated release has cloud witnesses."""
    quorum = cluster.get("quorum")
    if quorum is None or "model" not in quorum.keys or quorum.keys["model"] is not quorum.keys.get("witness"):
        return
    version = cluster.get("release") or cluster.get("profile")
    is_supported = version and re.match("201[69]|202|wsfc", str(version.value))
    if quorum.value["model"].value == Model.CLOUD and not is_supported:
        del quorum.value["model"], quorum.keys["model"]
        witness = quorum.value["witness"]
        fix = "for a cloud witness, set 'model: CloudWitness' and 'release: 2016' or later"
        witness.warn("quorum.witness", f"{quoted(witness.value)} is read as the name of a disk; {fix}")


def _normalize_mapping(item: YamlNode, described: Schema, parent: str) -> None:
    """Replace the item's entries. If two keys mean the same, one stays as typed, so that neither is dropped."""
    children, places = item.value, item.keys
    item.value, item.keys = {}, {}
    is_fault = "fault" in map(_fold, children)  # its `on` means `node`
    known = [word for word in described.get("properties", ()) if not (is_fault and word == "on")]
    for typed, child in children.items():
        key, place = typed, places[typed]
        if values := described["additionalProperties"]:  # the keys are the user's own names
            child = normalize(child, values)
        elif (word := _find_word(typed, known)) != typed and word in children | item.value:
            place = YamlNode(word, place.line, place.column)  # tells the validator which key it repeats
        elif word:
            key = word
            child = normalize(child, described["properties"][key], parent if key == "between" else key)
        item.value[key], item.keys[key] = child, place


def _gather_properties(item: YamlNode, names: dict[str, str]) -> None:
    """Move keys such as `restart_period: 15min` under `properties`, with the name and the unit that Windows uses."""
    listed = copy(item.get("properties") or YamlNode({}, item.line, item.column))
    if not isinstance(listed.value, dict):
        return
    listed.value, listed.keys = dict(listed.value), dict(listed.keys)
    for holder in (listed, item):
        for typed in list(holder.value):
            name = _find_word(typed, names)
            if name and name not in listed.value:
                child = listed.value[name] = holder.value.pop(typed)
                listed.keys[name] = holder.keys.pop(typed)
                if holder is item and name in database.TIME_UNITS:
                    listed.value[name] = _warn_without_unit(child, typed, database.TIME_UNITS[name])
            elif name and (holder is item or name != typed):  # tell the validator which key it repeats
                holder.keys[typed] = YamlNode(f"properties.{name}", *holder.keys[typed].place(0))

    for name, child in listed.items():
        kind = names.get(name) or database.PRIVATE.get(name) or database.MORE_PRIVATE.get(name)
        if kind == "number" and isinstance(child.value, str | bool):
            number = listed.value[name] = copy(child)
            number.value = _read_number(name, child.value)
            ambiguities.check_time(number, name, str(child.value), normalize_time(str(child.value)))
    if listed.value:
        item.value["properties"] = listed
        item.keys.setdefault("properties", next(iter(listed.keys.values())))


def _warn_without_unit(item: YamlNode, key: str, unit: str) -> YamlNode:
    """Return a copy of a time, with a warning if it is a bare number. Under `properties`, Windows' unit is expected."""
    item, text = copy(item), str(item.value)
    if text.isdecimal() and text not in ("0", str(NEVER)):
        item.warn(key, f"'{key}: {text}' is read as {text}{unit}; add the unit that you mean: ms, s, min or h")
    return item


def _read_number(name: str, typed: str | bool) -> int | str | bool:
    """Return the number for quoted digits, a switch, a priority or a time, or else the value as typed."""
    if re.fullmatch("-?[0-9]{1,10}", str(typed)):
        return int(typed)
    word = _fold(str(typed))
    if database.LIMITS.get(name) == 1 and word in BOOLEANS:
        return int(BOOLEANS[word])
    if name in _NAMED_NUMBERS:
        return _NAMED_NUMBERS[name].get(word, typed)
    with suppress(KeyError, ValueError):
        count, rest = divmod(parse_time(str(typed)), UNITS[database.TIME_UNITS[name]])
        return typed if rest else count
    return typed


def _is_time(described: Schema) -> bool:
    return described.get("pattern") in (TIME_PATTERN, AFTER["pattern"])


def _normalize_text(text: str, described: Schema, key: str) -> str:
    if _is_time(described):
        if key == "mtbf" and text.endswith("m"):  # months are as likely as minutes
            return text
        return normalize_time(text, is_length=key not in ("at", "until"))
    if key == "release":
        return _find_word(re.sub(f"(?i){PRODUCT_WORDS}", "", text), RELEASES) or text
    if key in ("node", "site") and text.lower() == "each":
        return "each"
    return _find_word(text, described.get("enum", ())) or text


def _find_word(typed: str, known: Collection[str]) -> str | None:
    """Return the known word that is meant, ignoring letter case and separators."""
    if typed in known:
        return typed
    synonyms = {_fold(synonym): word for word in known for synonym in SYNONYMS.get(word, "").split()}
    return (synonyms | {_fold(word): word for word in known}).get(_fold(typed))


def _fold(word: str) -> str:
    return re.sub(r"[\s_-]", "", word).lower()
