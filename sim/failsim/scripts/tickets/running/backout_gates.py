"""The points in a ticket's change at which each of its backouts may start.

After a failed start:  behind each start or move. A step of the ticket covers only those above it.
A step:                where it is, if a command is above it.
Any other backout:     after the whole change, wherever the ticket has it.
"""

from collections.abc import Iterator, Mapping, Sequence
from itertools import pairwise

from failsim.commands.source_lines import count_open_braces
from failsim.json_types import Frozen
from failsim.scripts.tickets.cluster_actions import has_cluster_action
from failsim.scripts.tickets.command_text import is_performed_by
from failsim.scripts.tickets.context import Backout
from failsim.scripts.tickets.document.layout import TicketLayout
from failsim.scripts.tickets.items import (
    ClassifierGuess,
    Instruction,
    ParsedStep,
    ServiceControl,
    SqlStep,
)
from failsim.syntax import lazy_re as re
from failsim.syntax.sequences import has_instance

_Step = ParsedStep | ClassifierGuess

# `If this fails`, `if the role does not go offline`
_STOP_FAILS = re.compile_nocase(
    r"[^,:]*\b(?:(?:it|this|that|stop)(?:\s+\w+)?\s+fails|(?:go|to|not)\s+(?:offline|stop))\b"
)


class BackoutGate(Frozen):
    """A point at which the backout with this number starts, if a start has failed or else if the case says so."""

    backout: int
    after_failed_start: bool


def place_gates(
    steps: Sequence[_Step], backouts: Mapping[int, Backout], page: TicketLayout
) -> Iterator[tuple[Sequence[_Step], list[BackoutGate]]]:
    """Split the steps of a change at the gates. Yield each stretch of steps with the gates that follow it."""
    gates: dict[int, list[BackoutGate]] = {len(steps): []}  # by the number of steps before them
    # A step is more specific than a section, so its gate comes first.
    for number, backout in sorted(backouts.items(), key=lambda item: not item[1].is_step):
        end = _find_place(steps, backout)
        if backout.after_failed_start:
            for place in (place for place, step in enumerate(steps[:end], 1) if _may_start(step)):
                gates.setdefault(_leave_code(steps, place, page), []).append(BackoutGate(number, True))
        if backout.after_success:
            gates.setdefault(_leave_code(steps, end, page), []).append(BackoutGate(number, False))

    for first, after in pairwise((0, *sorted(gates))):
        yield steps[first:after], gates[after]


def _find_place(steps: Sequence[_Step], backout: Backout) -> int:
    """Return the number of steps that run before a backout at the most."""
    place = next((at for at, step in enumerate(steps) if step.line > backout.line), len(steps))
    if not (backout.is_step and has_instance(Instruction, steps[:place])):
        return len(steps)
    last = steps[place - 1]
    has_stopped = isinstance(last, Instruction) and is_performed_by("stop", last.text) and not _may_start(last)
    return place - 1 if has_stopped and _STOP_FAILS.match(backout.text) else place  # the role then still runs


def _may_start(step: _Step) -> bool:
    if not isinstance(step, Instruction):
        return False
    if isinstance(step.sql, SqlStep):
        return isinstance(step.sql.action, ServiceControl)
    return has_cluster_action(step.text) and any(is_performed_by(verb, step.text) for verb in ("start", "move"))


def _leave_code(steps: Sequence[_Step], place: int, page: TicketLayout) -> int:
    """Return the first place from this one on that is not inside a script, which must reach its shell in one piece."""
    depth = sum(count_open_braces(step.text) for step in steps[:place] if isinstance(step, Instruction))
    while 0 < place < len(steps) and isinstance(below := steps[place], Instruction):
        is_next_line = below.line == steps[place - 1].line + 1 and not page.is_marked(below.line - 1)
        if depth <= 0 and not (is_next_line and page.at(below.line - 1) == below.text.strip()):
            break
        depth = depth + count_open_braces(below.text)
        place = place + 1
    return place
