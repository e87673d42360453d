"""Loads the `registry:` section and checks that the cluster can start with it. Raises ScenarioError."""

from collections.abc import Sequence
from itertools import product

from failsim.cluster import database
from failsim.cluster.application import first_unmet_need
from failsim.cluster.plan import ClusterPlan
from failsim.commands.arguments import find_name
from failsim.json_types import JsonObject
from failsim.registry import EMPTY, KeyPath, KeyTree, Value, apply_reg, as_typed, in_view, physical, read_hive
from failsim.registry.hive import SIGNATURE, HiveError
from failsim.registry.masks import get_mask, suggest_show
from failsim.scenario.loading.cluster import get_resources_item
from failsim.scenario.loading.source import (
    NO_SETTINGS,
    Source,
    describe_duplicate,
    get_mapping_items,
    means_all,
    parse_value_name,
)
from failsim.sql_server.instance import INSTANCE_NAMES, PRODUCT_KEY
from failsim.syntax.sequences import distinct
from failsim.syntax.yaml_document import YamlNode, did_you_mean, quoted

Layers = Sequence[tuple[Source, YamlNode | None]]
"""`registry:` sections, each with the file that it is in."""


def registry(source: Source, plan: ClusterPlan, item: YamlNode | None, base: KeyTree = EMPTY) -> dict[str, KeyTree]:
    """Return each node's initial tree: `base`, then the keys under `all`, then the node's own."""
    return apply_layers(plan, [(source, item)], base)


def apply_layers(plan: ClusterPlan, layers: Layers, base: KeyTree = EMPTY) -> dict[str, KeyTree]:
    """Like `registry`, for several sections in order."""
    trees = dict.fromkeys(plan.nodes, base)
    for source, item in layers:
        trees = add_section(source, plan, item, trees)
    return trees


def merge_registries(plan: ClusterPlan, layers: Layers) -> JsonObject:
    """Return one `registry:` section that names no files, with the effect of several that are applied in order."""
    listed = [key for layer in layers for key in _list_keys_without_values(*layer)]
    sections = {
        node: {
            as_typed(KeyPath(names)): _describe_values(key)
            for names, key in tree.walk()
            if names and (key.values or key.volatile or not key.keys or KeyPath(names) in listed)
        }
        for node, tree in apply_layers(plan, layers).items()
    }
    first, *others = sections.values()
    return {"all": first} if all(section == first for section in others) else sections


def _describe_values(key: KeyTree) -> JsonObject:
    values: JsonObject = {"volatile": True} if key.volatile else {}
    for name, value in key.values:
        data = value.to_exact()
        is_ambiguous = isinstance(data, str) and data.lower().startswith(("reg_", "dword:", "hex"))
        values[name or "(default)"] = {"type": "REG_SZ", "data": data} if is_ambiguous else data
    return values


def _list_keys_without_values(source: Source, item: YamlNode | None) -> list[KeyPath]:
    return [
        source.hklm(section.keys[text], text)
        for _, section in get_mapping_items(item)
        for text, values in section.items()
        if text != "file" and not values.value
    ]


def add_section(
    source: Source, plan: ClusterPlan, item: YamlNode | None, trees: dict[str, KeyTree]
) -> dict[str, KeyTree]:
    """Add a `registry:` section to `trees`, and return them."""
    item = item or NO_SETTINGS
    checkpoints = list(distinct(plan.list_checkpointed_keys()))
    node_sections = {}
    for name, section in get_mapping_items(item):
        if name == "all" or means_all(name, plan.nodes):
            for node in plan.nodes:
                trees[node] = _with_section(source, section, trees[node], checkpoints)
            continue
        known_name = find_name(name, plan.nodes)
        if known_name is None:
            hint = did_you_mean(name, ("all", *plan.nodes))
            raise source.fail(item.keys[name], f"unknown node {quoted(name)}{hint}")
        if known_name in node_sections:
            raise source.fail(item.keys[name], describe_duplicate("node", name))
        node_sections[known_name] = section

    for node, section in node_sections.items():
        trees[node] = _with_section(source, section, trees[node], checkpoints)
    return trees


def unstated_values(source: Source, plan: ClusterPlan, item: YamlNode | None, base: KeyTree) -> KeyTree:
    """Return `base` without the values that the section states for every node."""
    if item is None or base == EMPTY:
        return base

    # Without `base`, the trees contain only what the section states.
    first, *others = registry(source, plan, item).values()
    for names, key in first.walk():
        for name, _ in key.values:
            if all(tree.value_at(KeyPath(names), name) is not None for tree in (base, *others)):
                base = base.without_value(names, name)
    return base


def find_open_keys(
    source: Source, plan: ClusterPlan, item: YamlNode | None, base: KeyTree, completed: ClusterPlan
) -> KeyTree:
    """Return `Scenario.open_keys`: the keys that are generated or written without values, unless values are listed.

    `base`: the generated keys. `completed`: the plan with the checkpoints that are assumed.
    """
    # Candidates: keys that the section lists without values, assumed checkpoints, and generated keys.
    keys = _list_keys_without_values(source, item)
    for name, resource in completed.resources.items():
        keys += [physical(key) for key in resource.checkpoints if key not in plan.resources[name].checkpoints]
    for names, generated in base.walk():
        key = KeyPath(names)
        # The cluster file names every SQL Server instance, so the keys that list them, up to the root, are known.
        lists_instances = key.covers(INSTANCE_NAMES)
        # Outside SQL Server's own key, skip a key that only leads to others, such as `SYSTEM`.
        if not lists_instances and (PRODUCT_KEY.covers(key) or generated.values or not generated.keys):
            keys.append(key)

    # For a collected cluster, `collected` already says which keys are known.
    if not keys or all(node in plan.collected for node in plan.nodes):
        return EMPTY

    # The result marks each open key with a default value.
    stated = registry(source, plan, item).values()
    open_keys = EMPTY
    for key in keys:
        if not any((node_tree.at(key) or EMPTY).values for node_tree in stated):
            open_keys = open_keys.with_value(key, "", Value.none())
    return open_keys


def _list_files(source: Source, item: YamlNode) -> list[tuple[YamlNode, KeyPath | None]]:
    """Return (file, key or None) pairs from a file name, a list, or a mapping from file to key."""
    if item.is_list:
        return [pair for entry in item.value for pair in _list_files(source, entry)]
    if item.is_mapping:
        for name, key in item.items():
            if not key.is_text:
                problem = f"{quoted(item.keys[name].value)} needs a key path; write it as 'HKLM\\SOFTWARE\\...'"
                raise source.fail(key, problem)
        return [(item.keys[name], source.hklm(key, key.value)) for name, key in item.items()]
    if not item.is_text:
        raise source.fail(item, "'file' must be a file name; use a .reg file in the scenario's folder")
    return [(item, None)]


def _import_file(
    source: Source, name: YamlNode, key: KeyPath | None, tree: KeyTree, checkpointed: list[KeyPath]
) -> KeyTree:
    """Return the tree with a `.reg` file or hive imported. A hive does not record its path, so `key` gives it."""
    data = source.there(name, name.value)
    if data[:4] != SIGNATURE:
        if key is not None:
            raise source.fail(name, f"file {quoted(name.value)} is not a hive, so it takes no key; remove the key")
        tree = apply_reg(tree, in_view(source.parsed(name.value, data, allow_masked=True)))
        if tree.at(database.ROOT) is not None:
            problem = "contains cluster database keys (HKLM\\Cluster), which failsim generates; remove them"
            raise source.fail(name, f"file {quoted(name.value)} {problem}")
        return tree

    if key is None:
        fix = f"set the key with 'file: {{{name.value}: HKLM\\SOFTWARE\\...}}'"
        if len(checkpointed) != 1:
            raise source.fail(name, f"hive {quoted(name.value)} does not record its key path; {fix}")
        key = checkpointed[0]
        source.remark([f"{name.value}: assumed to be {as_typed(key)}, the only checkpointed key; {fix}"])
    try:
        return tree.with_key(key, read_hive(data))
    except HiveError as error:
        raise source.fail(name, f"cannot read {quoted(name.value)} as a hive: {error}") from None


def _with_section(source: Source, item: YamlNode, tree: KeyTree, checkpointed: list[KeyPath]) -> KeyTree:
    """Return the tree with the files and keys of one node's section, or of `all`, added in order."""
    for text, values in item.items():
        if text == "file":
            for file, key in _list_files(source, values):
                tree = _import_file(source, file, key, tree, checkpointed)
            continue

        if isinstance(values.value, str | list):
            raise source.fail(values, f"key {quoted(text)} must be a mapping of values; write {{Name: data}}")
        key = source.hklm(item.keys[text], text)
        stated = dict(get_mapping_items(values))
        if "volatile" in stated and stated["volatile"].value is True:
            earlier = tree.at(key) or EMPTY
            tree = tree.with_key(key, KeyTree(earlier.values, earlier.keys, volatile=True))
        elif tree.at(key) is None:
            tree = tree.with_key(key)

        seen_names: set[str] = set()
        for name, value in stated.items():
            if name == "volatile" and isinstance(value.value, bool):
                continue
            if name.lower() in seen_names:
                raise source.fail(values.keys[name], describe_duplicate("value", name))
            seen_names.add(name.lower())
            tree = tree.with_value(key, parse_value_name(name), source.value(value))
    return tree


def with_checkpointed_keys(source: Source, plan: ClusterPlan, tree: KeyTree) -> KeyTree:
    """Add each missing checkpointed key as an empty one, for a file that does not describe the registry."""
    for resource in plan.resources.values():
        for key in resource.checkpoints:
            if tree.at(physical(key)) is None:
                tree = tree.with_key(physical(key))
                source.remark([f"Assumed: HKLM\\{key} exists, and is empty unless 'registry:' lists values."])
    return tree


def checkpointed(source: Source, plan: ClusterPlan, cluster: YamlNode, registry: dict[str, KeyTree]) -> None:
    """Check that each checkpointed key exists on the resource's initial owner."""
    for resource in plan.resources.values():
        owner = plan.first_owner(resource.group)
        for number, key in enumerate(resource.checkpoints):
            if registry[owner].at(physical(key)) is None:
                item = get_resources_item(cluster, resource.group).value[resource.name]
                problem = (
                    f"checkpoint '{key}': {owner} has no such key; check the spelling, "
                    f"or add it at the top level: registry: {{all: {{'HKLM\\{key}': {{}}}}}}. "
                    "Without 'registry:', every checkpointed key is assumed to exist"
                )
                raise source.fail(item.value["checkpoints"].value[number], problem)


def healthy(source: Source, plan: ClusterPlan, cluster: YamlNode, registry: dict[str, KeyTree]) -> None:
    """Check that the owner's registry satisfies the needs of each initially online resource."""
    for resource in plan.resources.values():
        for need, tree in product(resource.needs, registry.values()):
            if mask := get_mask(tree.value_at(need.key, need.name)):
                item = get_resources_item(cluster, resource.group).value[resource.name]
                problem = f"the data of {quoted(need.name)} is masked; {suggest_show(mask, need.name)}"
                raise source.fail(item.value["needs"], problem)

        owner = plan.first_owner(resource.group)
        unmet = first_unmet_need(resource.needs, registry[owner]) if resource.online else None
        if unmet is not None:
            item = get_resources_item(cluster, resource.group).value[resource.name]
            shown = "missing" if unmet.found is None else unmet.found.show()
            value = f"{unmet.key.hklm}\\{unmet.value or '(default)'}"
            problem = f"{quoted(value)} is {shown} on {owner}, where the resource is online; it must be {unmet.wanted}"
            raise source.fail(item.value["needs"], problem)
