"""A whole audit: the registry findings of `inventory`, and the risks that the simulator finds."""

from collections.abc import Collection, Iterable
from pathlib import Path

from msgspec.structs import replace

from failsim.api import scenario_imported
from failsim.declarations.risks import accept_risks, parse_accepted
from failsim.design.edits import describe_edits
from failsim.design.model import Design
from failsim.design.requirements import select_classes
from failsim.design.risks import with_risks
from failsim.design.search import review
from failsim.inventory.audit import Audit, audited
from failsim.inventory.conversion import convert
from failsim.inventory.model import Cluster, ClusterError
from failsim.inventory.reader import read_cluster
from failsim.inventory.risks import list_stated_faults
from failsim.inventory.settings import describe_unknown_settings
from failsim.syntax.yaml_document import ScenarioError

MAX_BRANCHES = 300
"""The limit of each search, which keeps an audit short."""


def audit(path: str | Path, *, strict: bool = False, accept: Collection[str] = (), show: Iterable[str] = ()) -> Audit:
    """Find a collected cluster's faults and risks, and the registry changes that the next failover would revert.

    `path` is the collector's output folder, or a `.zip` of it. Raises ClusterError if it cannot be read.
    With `strict`, a fault or risk fails the audit, unless its id is in `accept`.
    Text and binary data is masked, except that of the values whose names are in `show`.
    """
    accept = parse_accepted(accept)
    return review_collected(read_cluster(path, show), strict=strict, accept=accept)


def review_collected(cluster: Cluster, *, strict: bool, accept: Collection[str]) -> Audit:
    found = audited(cluster, strict=strict)
    try:
        imported, scenario = convert(cluster, scenario_imported)
        design = Design(cluster.name, scenario, imported.document, imported.files, collected=cluster)
        # Shared storage and teamed adapters are not collected, so their failures would be guesses. So would any
        # failure without the quorum settings.
        is_tried = select_classes(("one-node", "site", "link", "witness"))
        survival = review(design, only=lambda each: bool(cluster.quorum) and is_tried(each), at_most=MAX_BRANCHES)
        survival = with_risks(survival, accept)
    except (ScenarioError, ClusterError) as error:
        problem = error.problem if isinstance(error, ScenarioError) else error
        gap = f"Failures, next starts and margins were not reviewed: {problem}."
        risks = tuple(accept_risks(list_stated_faults(cluster), accept))
        return replace(found, risks=risks, unreviewed=(gap,), inconclusive=(*found.inconclusive, gap))

    gaps = [*imported.contradictions, *describe_unknown_settings(cluster)]
    if not (cluster.quorum and survival.is_complete):
        gaps.append("Not every single failure has an answer. For details, run 'failsim survive' on this folder.")
    edits = tuple(describe_edits(design, survival.edits))
    return replace(found, risks=survival.risks, unreviewed=tuple(gaps), edits=edits)
