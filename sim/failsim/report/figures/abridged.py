"""Shortens the timeline of a large cluster to the rows that fit on a slide.

Invariant: every node and every write stays, with the checkpoints that cover it. Whatever is left out is counted.
"""

from msgspec.structs import replace

from failsim.judge.wording import format_count, join_with_and
from failsim.registry import KeyPath, physical
from failsim.report.timeline import Timeline
from failsim.syntax.sequences import distinct

MAX_ROWS = 14
"""A timeline with more rows of resources and checkpoints than this is shortened."""

MAX_ROLES = 3


def abridge(data: Timeline) -> tuple[Timeline, str]:
    """Return the timeline to draw, and a sentence on what it leaves out, which may be empty."""
    if len({span.row for span in data.states}) + len(data.checkpoints) <= MAX_ROWS:
        return data, ""

    roles = [role for bar in data.bars for role in bar.roles]
    written = [physical(KeyPath.parse_hklm(write.key)) for write in data.writes]
    checkpoints = [each for each in data.checkpoints if any(map(physical(each[1]).covers, written))]
    resources = {resource for resource, _ in checkpoints}

    # A role is represented by the resource that changes last, because clients wait for that one.
    last = {data.role_of.get(span.row[1]): span.row[1] for span in data.states}
    edited = [data.role_of.get(resource, "") for resource, _ in checkpoints]
    changed = [data.role_of.get(span.row[1], "") for span in data.states if span.start]
    selected = distinct((*edited, *roles, *changed))[:MAX_ROLES]
    resources |= {last[role] for role in selected if role in last and role not in edited}
    hidden = sum(len(bar.roles) for bar in data.bars[MAX_ROLES:])

    counts = {
        "resource": len({span.row[1] for span in data.states} - resources),
        "checkpoint": len(data.checkpoints) - len(checkpoints),
    }
    omitted = [format_count(count, noun) for noun, count in counts.items() if count]
    rows = {(resource, str(key)) for resource, key in checkpoints}
    abridged = replace(
        data,
        states=tuple(span for span in data.states if span.row[1] in resources),
        checkpoints=tuple(checkpoints),
        images=tuple(span for span in data.images if span.row in rows),
        arrows=tuple(arrow for arrow in data.arrows if arrow.checkpoint in checkpoints),
        bars=data.bars[:MAX_ROLES],
    )
    if hidden:
        omitted.append(f"the outages of {format_count(hidden, 'more role')}")
    return abridged, f"Not shown: {join_with_and(omitted)}." if omitted else ""
