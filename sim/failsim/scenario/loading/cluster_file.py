"""Resolves `cluster: FILE` or `cluster: {file: FILE, ...}` into a document that states the cluster and its registry.

Everything later, such as digests, exports and shrinking, uses that document, and needs no other file for the cluster.
The cluster file is first loaded alone, so its errors have its own name and lines. What it contributes then has the
position of the reference, because any further error is caused by the scenario.
"""

import os
from collections.abc import Callable
from copy import copy
from functools import partial
from itertools import chain
from pathlib import Path
from typing import TYPE_CHECKING

from msgspec.structs import replace

from failsim.files.text import WESTERN_CODE_PAGE, is_code_page
from failsim.inventory.model import ClusterError, is_collected
from failsim.scenario.loading.overrides import check_new_names, prepare_overrides
from failsim.scenario.loading.recovery import load_with_recovery
from failsim.scenario.loading.registries import apply_layers, merge_registries, registry
from failsim.scenario.loading.sharing import share
from failsim.scenario.loading.sites import with_site_nodes
from failsim.scenario.loading.source import Source, as_item_list
from failsim.scenario.matrix import expand_matrix
from failsim.scenario.model import Scenario
from failsim.scenario.spelling import read_document
from failsim.scenario.validation import list_errors, validate_document
from failsim.syntax.sequences import distinct, select_keys
from failsim.syntax.yaml_document import (
    ScenarioError,
    YamlNode,
    combine_errors,
    escape_to_one_line,
    merge_nodes,
    quoted,
    read_bytes,
    to_utf8,
    to_yaml_node,
)
from failsim.syntax.yaml_writer import write

if TYPE_CHECKING:
    from failsim.inventory.to_scenario import ImportedScenario

Load = Callable[[Source, YamlNode], Scenario]

INCLUDED_KEYS = ("cluster", "registry", "matrix", "accept_warnings")
"""The sections that a cluster file contributes."""


def include_cluster(source: Source, document: YamlNode, load: Load, parents: tuple[str, ...] = ()) -> YamlNode:
    """Validate a document, and resolve its reference. Without one, return the same object. Raises ScenarioError.

    `load` loads a document that has no reference or matrix. `parents`: the real paths of the files that led here.
    """
    stated = document.get("cluster") if document.keys else None
    reference = stated and (stated.get("file") if stated.keys else stated)
    if stated is None or reference is None or not reference.is_text:
        validate_document(document, source.file)
        return document

    parents = (*parents, os.path.realpath(source.file))
    merged = copy(document)

    def load_file() -> tuple[Source, YamlNode, Scenario]:
        other, included = _read(source, reference, load, parents)
        return other, *load_with_recovery(included, other.file, partial(_load_alone, other, load, parents))

    try:
        other, included, first = share((source.folder, reference.value), load_file)
    except ScenarioError as error:
        # Without a cluster, the scenario's own sections can only be validated.
        merged.value = document.value | {"cluster": to_yaml_node({})}
        raise combine_errors(error.split() + list_errors(merged, source.file)) from None
    source.remark(other.remarks)
    source.cluster_file = "" if isinstance(other, CollectedSource) else reference.value

    # The scenario's own sections replace the included ones, and are merged with them once they are known to be valid.
    taken = to_yaml_node(included.data(), reference)
    overrides = prepare_overrides(taken, stated, first.cluster) if stated.keys else to_yaml_node({}, reference)
    cluster = merge_nodes(taken.value["cluster"], overrides)
    merged.value = taken.value | document.value | {"cluster": cluster}
    merged.keys = taken.keys | document.keys
    merged.warnings += tuple(each._replace(file=each.file or other.file) for each in included.list_warnings())
    validate_document(merged, source.file)
    check_new_names(source, overrides, first.cluster)
    source.code_page = load_code_page(source, cluster.get("code_page"))
    if (inherited := taken.get("matrix")) and (own := document.get("matrix")):
        inherited.value |= own.value
        inherited.keys |= own.keys
        merged.value["matrix"] = inherited
    if (inherited := taken.get("accept_warnings")) and (own := document.get("accept_warnings")):
        codes = distinct(code.value for listed in (inherited, own) for code in as_item_list(listed))
        merged.value["accept_warnings"] = to_yaml_node(list(codes), own)
    if other.read or "registry" in document.value:
        layers = [(other, included.get("registry")), (source, document.get("registry"))]

        # The scenario may override the nodes, and so may each variant, through its sites.
        documents = merged, *expand_matrix(source, merged).values()
        node_lists = [with_site_nodes(source, each.value["cluster"]).value["nodes"].data() for each in documents]
        plan = replace(first.cluster, nodes=distinct(chain(*node_lists)))
        defaults = first.assumed_values
        sections = merge_registries(plan, layers)

        # A variant cannot have a section for a node that it lacks, so list only the nodes that differ from `all`.
        # A node without a name gets just what the layers state for all nodes.
        if is_split := "all" not in sections and min(map(len, node_lists)) < len(plan.nodes):
            common = merge_registries(replace(plan, nodes=(*plan.nodes, "")), layers)[""]
            sections = {"all": common} | {node: keys for node, keys in sections.items() if keys != common}
        section = merged.value["registry"] = to_yaml_node(sections, reference)

        # A section without files cannot express a deletion.
        may_delete = defaults.keys or is_split
        if may_delete and registry(source, plan, section, defaults) != apply_layers(plan, layers, defaults):
            problem = "a registry file removes SQL Server defaults or data under 'all', which is not supported"
            raise source.fail(reference, f"{problem} with a cluster file; copy the cluster into this file")
    return merged


def load_code_page(source: Source, item: YamlNode | None) -> int:
    if item is None:
        return WESTERN_CODE_PAGE
    if not is_code_page(item.value):
        raise source.fail(item, f"unknown Windows code page {item.value}; use one such as 1250, 1251 or 932")
    return int(item.value)


def _load_alone(source: Source, load: Load, parents: tuple[str, ...], document: YamlNode) -> tuple[YamlNode, Scenario]:
    """Return the sections that a cluster file contributes, and the first of its variants."""
    included = copy(include_cluster(source, document, load, parents))
    if unused := [key for key in included.value if key not in (*INCLUDED_KEYS, "scenario", "about")]:
        source.remark([f"{source.file}: not included: {', '.join(unused)}; copy what the scenario needs into it"])
    included.value = select_keys(included.value, INCLUDED_KEYS)
    first, *_ = (load(source, variant) for variant in expand_matrix(source, included).values())
    return included, first


def _read(source: Source, reference: YamlNode, load: Load, parents: tuple[str, ...]) -> tuple[Source, YamlNode]:
    """Read the cluster file or collected cluster that a reference names."""
    name = reference.value
    if source.folder is None:
        raise source.fail_for_file(reference, name, "is not available here; describe the cluster under 'cluster:'")
    try:
        path = source.folder / name.replace("\\", "/")
        if not name or not path.exists():
            problem = "not found; give a cluster file's path from this file's folder, or a mapping with 'nodes'"
            raise source.fail_for_file(reference, name, problem)
        if is_collected(path):
            collected = CollectedSource(path, load)
            return collected, to_yaml_node(collected.imported.document)
    except (OSError, ClusterError) as error:
        raise source.fail(reference, str(error)) from None
    if os.path.realpath(path) in parents:
        problem = f"{quoted(name)} leads back to this file, which is a cycle; name a file that describes the cluster"
        raise source.fail(reference, problem)
    file = str(path)
    other = Source(file, path.parent)
    return other, read_document(to_utf8(read_bytes(path, file), file, other.remarks), file)


class CollectedSource(Source):
    """A collected cluster, whose registry files exist only in memory. Raises ClusterError."""

    def __init__(self, path: Path, load: Load) -> None:
        from failsim.inventory.conversion import convert  # noqa: PLC0415 - only for a collected cluster
        from failsim.inventory.reader import read_cluster  # noqa: PLC0415

        super().__init__(str(path), None)
        self.read = True

        def try_loading(imported: ImportedScenario) -> None:
            self.imported = imported
            document = read_document(write(imported.document).encode("utf-8", "surrogatepass"), self.file)
            validate_document(document, self.file)
            load(self, document)

        convert(read_cluster(path), try_loading)
        self.remarks.clear()  # their lines are those of a text that the user does not have
        assumed = self.imported.document["cluster"].get("assumed", ())  # every result already lists these
        self.remark(escape_to_one_line(note) for note in self.imported.notes if note not in assumed)

    def there(self, item: YamlNode, name: str) -> bytes:
        return self.imported.files[name]
