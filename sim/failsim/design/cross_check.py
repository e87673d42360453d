"""Compares the answers of a review with runs of the whole cluster, which use none of the search's shortcuts.

Holds:    an answer that one of these runs contradicts becomes inconclusive. Agreement proves nothing.
"""

from collections.abc import Iterator
from operator import attrgetter

from msgspec.structs import replace

from failsim.design.examples import Example, run_example
from failsim.design.recovery import find_slowest_failure
from failsim.design.results import Answer, Cell, Survival, Survives
from failsim.explore.runs.outcome import QUORUM, describe_problems
from failsim.judge.availability import Availability
from failsim.judge.wording import format_clock


def cross_check(survival: Survival) -> Survival:
    """Return the review without the answers that an example contradicts, and with its cells in order."""
    cells = {cell.combination: cell for cell in survival.cells}
    for combination, _, run in _list_examples(survival):
        cells[combination] = _check_cell(cells[combination], run.verdict().availability)
    checked = replace(survival, cells=tuple(sorted(cells.values(), key=_rank_cell)))
    # Without those answers, other cells become the examples and the longest recovery.
    return survival if checked == survival else cross_check(checked)


def _rank_cell(cell: Cell) -> tuple[int, int]:
    return len(cell.combination.failures), cell.survives.rank


def _list_examples(survival: Survival) -> Iterator[Example]:
    """Yield the runs that the notes and the conclusion use, and one for the longest downtime of each kind."""
    yield from survival.examples
    # Of equally long ones, the first is also the example for a limit on downtime.
    survived = sorted((cell for cell in reversed(survival.cells) if cell.downtime), key=attrgetter("downtime"))
    longest = {(cell.combination.kinds, cell.combination.order): cell.combination for cell in survived}
    yield from (run_example(survival.design, combination) for combination in longest.values())
    if slowest := find_slowest_failure(survival):
        _, role, combination = slowest
        yield run_example(survival.design, combination, slowest_for=role)


def _check_cell(cell: Cell, found: Availability) -> Cell:
    roles = {role: _check_answer(answer, role, found) for role, answer in cell.roles.items()}
    return replace(cell, roles=roles, quorum=_check_answer(cell.quorum, QUORUM, found))


def _check_answer(answer: Answer, subject: str, found: Availability) -> Answer:
    problem = describe_problems(found).get(subject)
    if answer.survives is Survives.YES and problem is not None:
        difference = f"the search answered 'yes', but a run of the whole cluster does not recover ({problem})"
    elif answer.survives is Survives.NO and problem is None:
        difference = "the search answered 'no', but a run of the whole cluster recovers"
    elif answer.downtime is not None and (downtime := found.roles[subject].downtime) > answer.downtime:
        difference = (
            f"the search found a downtime of at most {format_clock(answer.downtime)}, "
            f"but a run of the whole cluster takes {format_clock(downtime)}"
        )
    else:
        return answer
    reason = f"{difference}; this is a bug in failsim, so write the failure with --cell and use 'failsim check'"
    return Answer(Survives.INCONCLUSIVE, reason=reason, can_fail=problem is not None, is_contradicted=True)
