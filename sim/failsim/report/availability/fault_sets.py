"""Groups the reasons for a sweep's failures by their set of faults, whatever the order of the faults."""

from typing import NamedTuple

from failsim.json_types import Document
from failsim.judge.outages.parts import THEN, FaultsAndEffect


class FaultSet(NamedTuple):
    """The runs that failed after the same faults. `first_seed` and `replay` identify the first."""

    reason: str
    runs: int
    first_seed: int
    replay: str


def group_by_faults(by_reason: Document) -> list[FaultSet]:
    """Group the shares of a sweep's JSON document. The smallest sets come first, and among those the most frequent."""
    groups: dict[FaultsAndEffect, list[FaultSet]] = {}
    for reason, share in by_reason.items():
        member = FaultSet(reason, share["count"], share["first_seed"], share["replay"])
        key = tuple(share.get("faults", [reason])), share.get("effect", "")  # a stored run may have only the text
        groups.setdefault(key, []).append(member)

    ranked = []
    for (faults, effect), members in groups.items():
        first = min(members, key=lambda member: member.first_seed)
        runs = sum(member.runs for member in members)
        reason = first.reason if len(members) == 1 else THEN.join(filter(None, (", ".join(faults), effect)))
        ranked.append((len(faults), -runs, first._replace(reason=reason, runs=runs)))
    return [fault_set for _, _, fault_set in sorted(ranked)]
