"""Loads a fault and its parameters from a step or a `may:` entry. Raises ScenarioError."""

from __future__ import annotations

from fractions import Fraction

from failsim.cluster.network import Loss
from failsim.cluster.plan import ClusterPlan, guid
from failsim.scenario.loading.source import Source
from failsim.scenario.model import Fault, FaultKind
from failsim.syntax.yaml_document import YamlNode, quoted

DATABASE_FILES = ("quolog.log", "chk.tmp")
"""The cluster database files that a fault can damage: the quorum log and the current checkpoint."""

NEEDS = {
    FaultKind.CRASH: ("node",),
    FaultKind.BOOT: ("node",),
    FaultKind.STOP_SERVICE: ("node",),
    FaultKind.START_SERVICE: ("node",),
    FaultKind.FREEZE: ("node",),
    FaultKind.THAW: ("node",),
    FaultKind.PARTITION: ("between",),
    FaultKind.HEAL: (),
    FaultKind.NETWORK_LOSS: ("share",),
    FaultKind.NETWORK_DELAY: ("by",),
    FaultKind.FAIL: ("resource",),
    FaultKind.HANG: ("resource",),
    FaultKind.QUORUM_OFFLINE: (),
    FaultKind.QUORUM_ONLINE: (),
    FaultKind.QUORUM_WRITE_ERROR: (),
    FaultKind.QUORUM_SLOW: ("by",),
    FaultKind.QUORUM_DAMAGE: ("file",),
    FaultKind.IGNORE_RESERVATIONS: (),
    FaultKind.SHARE_OFFLINE: (),
    FaultKind.SHARE_ONLINE: (),
    FaultKind.DISK_LOSS: ("node",),
    FaultKind.OPEN_KEY: ("node", "key"),
    FaultKind.CLOSE_KEY: ("node", "key"),
}
"""The required parameters of each fault."""

ABOUT_NETWORKS = ("network", "one_way", "share")
ALLOWS = {
    FaultKind.PARTITION: ("network", "one_way"),
    FaultKind.HEAL: ("network",),
    FaultKind.NETWORK_LOSS: ("network",),
    FaultKind.NETWORK_DELAY: ("network",),
}
"""The optional parameters of each fault."""

LASTING = (
    FaultKind.CRASH,
    FaultKind.STOP_SERVICE,
    FaultKind.FREEZE,
    FaultKind.PARTITION,
    FaultKind.NETWORK_LOSS,
    FaultKind.IGNORE_RESERVATIONS,
    FaultKind.QUORUM_OFFLINE,
    FaultKind.QUORUM_WRITE_ERROR,
    FaultKind.QUORUM_SLOW,
    FaultKind.SHARE_OFFLINE,
    FaultKind.OPEN_KEY,
)
"""The faults that may have `for:`."""


def fault(source: Source, plan: ClusterPlan, resources: tuple[str, ...], item: YamlNode) -> Fault:
    """Load a fault. Reject missing parameters and those that do not apply to it."""
    kind_item = item.value["fault"]
    kind = FaultKind(kind_item.value)
    needed = NEEDS[kind]
    for name in needed:
        if name not in item.value:
            raise source.fail(item, f"missing required key '{name}'; fault '{kind}' needs it")
    known = (*needed, *ALLOWS.get(kind, ()))
    for name in ("node", "resource", "key", "file", "by", "between", *ABOUT_NETWORKS):
        if name in item.value and name not in known:
            raise source.fail(item.keys[name], f"'{name}' cannot be used with fault '{kind}'; remove it")
    lasts = item.get("for")
    if lasts is not None and kind not in LASTING:
        raise source.fail(item.keys["for"], f"fault '{kind}' does not take a duration; remove 'for'")
    node, resource, key, file, by = (item.get(name) for name in ("node", "resource", "key", "file", "by"))
    network, one_way, share = (item.get(name) for name in ABOUT_NETWORKS)
    between = () if kind is not FaultKind.PARTITION else _sides(source, plan.nodes, item.value["between"])
    if one_way is not None and one_way.value and len(between) != 2:
        raise source.fail(one_way, f"a one-way partition needs two sides, not {len(between)}; edit 'between'")
    return Fault(
        kind,
        node=None if node is None else source.known(node, plan.nodes, "node"),
        resource=None if resource is None else source.known(resource, resources, "resource"),
        key=None if key is None else source.hklm(key, key.value),
        file=None if file is None else _image_file(source, plan, resources, file),
        by=None if by is None else source.span(by),
        lasts=None if lasts is None else source.span(lasts),
        between=between,
        network=None if network is None else source.known(network, tuple(plan.networks), "network"),
        one_way=one_way is not None and one_way.value,
        share=None if share is None else _share(share.value),
    )


def _sides(source: Source, nodes: tuple[str, ...], item: YamlNode) -> tuple[tuple[str, ...], ...]:
    """Load the sides of a partition. There must be at least two, and they must be disjoint."""
    if len(item.value) < 2:
        raise source.fail(item, "a partition needs at least two sides; write them as [[NODE1], [NODE2]]")
    seen: set[str] = set()
    for side in item.value:
        for each in side.value:
            node = source.known(each, nodes, "node")
            if node in seen:
                raise source.fail(each, f"node {quoted(node)} appears twice in the partition; list it once")
            seen.add(node)
    return tuple(tuple(source.known(each, nodes, "node") for each in side.value) for side in item.value)


def _image_file(source: Source, plan: ClusterPlan, resources: tuple[str, ...], item: YamlNode) -> str:
    r"""Validate a file name: a cluster database file, or an image such as `Spooler\00000001.CPT`.

    The folder is the resource's name or GUID. It is optional if only one resource has checkpoints.
    """
    if item.value.lower() in DATABASE_FILES:
        return str(item.value)
    folder, _, name = item.value.replace("/", "\\").rpartition("\\")
    having = [each.name for each in plan.resources.values() if each.checkpoints]
    if not folder and len(having) == 1:
        folder = having[0]
    known = {each for name in resources for each in (name.lower(), guid("resource", name))}
    stem, _, suffix = name.partition(".")
    if folder.lower() not in known or not stem.isdecimal() or not stem.isascii() or suffix.lower() != "cpt":
        wanted = "expected 'RESOURCE\\00000001.CPT', 'quolog.log' or 'chk.tmp'"
        raise source.fail(item, f"unknown quorum disk file {quoted(item.value)}; {wanted}")
    return f"{folder}\\{name}"


def _share(text: str) -> Loss:
    """Convert a percentage to a loss rate in lowest terms: `30%` is 3 of 10."""
    share = Fraction(int(text.removesuffix("%")), 100)
    return Loss(share.numerator, share.denominator)
