"""Masks the private data of a collected cluster, so that nothing after the reader has it.

A mask's number comes from the order of the values and nodes, and not from the data, so it is the same on every computer
and cannot confirm a guess. It shows only which nodes agree. `failsim.registry.masks` describes the form.
"""

import re
from collections.abc import Iterable

from msgspec.structs import replace

from failsim.inventory.interpreted import Privacy
from failsim.inventory.model import Cluster, Node, Resource
from failsim.registry import KeyPath, KeyTree, Type, Value, upcase
from failsim.registry.files import with_end
from failsim.registry.masks import format_mask
from failsim.registry.tree import NameMap

_TEXTS = (Type.SZ, Type.EXPAND_SZ, Type.MULTI_SZ)


def mask_cluster(cluster: Cluster, show: Iterable[str] = ()) -> Cluster:
    """Return the cluster without its private data, except that of the values in `show` or the collector's `-Show`."""
    names = [show] if isinstance(show, str) else show
    masker = _Masker(cluster, Privacy((*cluster.shown, *names)))
    return replace(
        cluster,
        registry={node: replace(local, tree=masker.mask_tree(local.tree)) for node, local in cluster.registry.items()},
        resources=tuple(map(masker.mask_resource, cluster.resources)),
        nodes=tuple(map(masker.mask_node, cluster.nodes)),
    )


class _Masker:
    def __init__(self, cluster: Cluster, privacy: Privacy) -> None:
        self._privacy = privacy
        self._numbers: dict[object, int] = {}  # by place and data
        names = sorted((node.name for node in cluster.nodes if re.fullmatch(r"[\w.-]+", node.name)), key=len)
        alternatives = "|".join(map(re.escape, reversed(names))) or "(?!)"
        self._node_name = re.compile(rf"(?<![a-z0-9])(?:{alternatives})(?![a-z0-9])", re.IGNORECASE)

    def mask_tree(self, tree: KeyTree) -> KeyTree:
        for names, below in list(tree.walk()):
            key = KeyPath(names)
            private = {name for name, value in below.values if self._privacy.is_private(key, name, value)}
            if private:
                values = (
                    (name, self._mask_value(key, name, value) if name in private else value)
                    for name, value in below.values
                )
                # A key comes before its subkeys, so those are still unchanged.
                tree = tree.with_key(key, KeyTree(NameMap.of(values), below.keys))
        return tree

    def mask_resource(self, resource: Resource) -> Resource:
        parameters = dict(resource.parameters)
        for name, data in resource.parameters.items():
            if self._privacy.is_private_property(name, data):
                parameters[name] = format_mask(self._number(resource.name, name))
        return replace(resource, parameters=parameters)

    def mask_node(self, node: Node) -> Node:
        """A node's single settings are text, also if they are numbers."""
        settings = []
        for key, name, text in node.settings:
            is_private = not text.isdecimal() and self._privacy.is_private(key, name, Value.sz(text))
            settings.append((key, name, format_mask(self._number(key, name, text.lower())) if is_private else text))
        return replace(node, settings=tuple(settings))

    def _mask_value(self, key: KeyPath, name: str, value: Value) -> Value:
        """The audit treats text that names a node as that node's own, so the mask keeps such names."""
        parts: list[str] = []
        nodes: list[str] = []
        if value.type in _TEXTS and len(value.data) % 2 == 0:
            text = with_end(value).data.decode("utf-16-le", "surrogatepass")
            parts = self._node_name.split(text)
            nodes = self._node_name.findall(text)
        number = self._number(key, upcase(name), value.type, tuple(parts) or value.data)
        return Value(value.type, Value.sz(format_mask(number, nodes)).data)

    def _number(self, *identity: object) -> int:
        return self._numbers.setdefault(identity, len(self._numbers) + 1)
