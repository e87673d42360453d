"""`--failures 2`: check all cases under each pair of disturbances, and keep what no single disturbance causes.

A loss is identified by its line and its cause. Each finding is reported once, for the first pair that causes it.

`PairChecks` first remembers the findings without a disturbance, and with each single one. It then checks one pair after
the other: `_check_case` explores a case, and removes the known failures from its check. That hides nothing, because the
earlier result has already reported them, or accepted them. What is left decides the pair, and is remembered in turn.

An *act* is the fault or command of a disturbance, and `what` is its name. The `LossWindow` of a pair has no length; it
only carries the line and rule of a loss.

Invariant: if any pair is unchecked, `reported` has an incomplete check. So no result passes with a pair left.
Never:     a window or a tolerated loss for a pair.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import partial
from itertools import combinations
from typing import NamedTuple

from msgspec.structs import replace

from failsim.explore.check_result import Check, CheckedOutcome
from failsim.explore.runs.deadline import is_out_of_time
from failsim.explore.runs.rerun import replay_recipe
from failsim.explore.runs.token import decode_token
from failsim.history.account import Entry, Location, Status
from failsim.judge.failures.failure import Failure, Subject
from failsim.judge.fates.write_judgment import write_rule_id
from failsim.judge.loss_windows.loss_window import LossWindow, WindowKind
from failsim.judge.verdict import Verdict
from failsim.judge.wording import MOVES, describe_disturbance
from failsim.scenario.cases import OWNER
from failsim.scenario.model import Do, Fault, FaultKind, Scenario
from failsim.scripts.report.pair_summary import PairSummary
from failsim.scripts.runbook.disturbances.catalog import make_disturbances, with_disturbance
from failsim.scripts.runbook.disturbances.risk import accept_stops
from failsim.scripts.runbook.disturbances.stops import list_left, require_undoing
from failsim.scripts.runbook.owners import list_other_owners
from failsim.scripts.runbook.rule import Decision
from failsim.scripts.runbook.search import Answers, Measured
from failsim.scripts.runbook.workers import Expect
from failsim.syntax.sequences import distinct, without_keys

Loss = tuple[Location | str, str]
"""A line, on whichever node it runs, and the rule of its loss."""

ALL_DOWN = Entry(Status.ASSUMED, Location(0), "every node fails", "the procedure then need not finish")
NO_QUORUM = Entry(
    Status.UNRESOLVED,
    Location(0),
    "the rest of the procedure",
    "it waits forever if two failures leave the cluster without quorum",
    "add a timeout to the wait",
    code="no-quorum",
)


class Pair(NamedTuple):
    """Two disturbances, in one of three forms.

    - Two different `acts`, by name.
    - One act that occurs twice (`again`).
    - One act after a move that ended before the procedure started. That move is in `owners`.
    """

    name: str
    acts: Mapping[str, Fault | Do]
    owners: Answers
    again: bool = False

    @property
    def events(self) -> list[Fault | Do]:
        acts = list(self.acts.values())
        return acts + acts if self.again else acts


class PairChecks:
    """`calm` and `singles`: the results of `--check` and `--disturbed`. `explore`: checks every schedule.

    After `run`, `decisions` has the result of each pair that was started, and `reported` those that add something.
    """

    def __init__(self, calm: Decision, singles: Mapping[str, Decision], explore: Callable[[Scenario], Check]) -> None:
        self._calm = calm
        self._singles = singles
        self._explore = explore
        self.decisions: list[Decision] = []
        self.reported: dict[str, Decision] = {}
        self._known: set[Loss | Failure] = set()  # losses, and the lines of other failures
        self._seen_entries: set[object] = set()  # unresolved commands, assumptions and warnings
        for decision in (calm, *singles.values()):
            self._remember(decision)

    def run(self, expect: Expect) -> PairSummary:
        """Check the pairs until the time is over. `expect` learns which searches can start early."""
        if self._calm.passed is False:
            return PairSummary(refusal="the procedure fails without a disturbance")
        if any(done.is_interrupted for done in (self._calm, *self._singles.values())):
            return PairSummary(refusal="the check was interrupted")

        pairs = self._list_pairs()
        completed = list[str]()
        unmoved = (pair for pair in pairs if pair.owners == self._calm.searched.owners)  # their cases are built
        scenarios = (with_disturbance(case.scenario, *pair.events) for pair in unmoved for case in self._calm.cases)
        expect(scenarios, False)  # False: no windows are measured

        for pair in pairs:
            check_case = partial(self._check_case, pair)
            decision = Decision(self._calm.searched.search.search(pair.owners, check_case), may_stop=True)
            assert decision.check is not None, "the timings of a pair are checked"
            is_complete = not (decision.check.unfinished or decision.searched.left)
            # One incomplete check in `reported` is enough to prevent a pass. The summary names all such pairs.
            is_first_gap = not is_complete and len(completed) == len(self.decisions)
            self.decisions.append(decision)
            if is_complete:
                completed.append(pair.name)
            if self._remember(decision) or is_first_gap or decision.is_interrupted:
                self.reported[pair.name] = decision
            if decision.is_interrupted or (not is_complete and is_out_of_time()):
                break
        return PairSummary(
            checked=tuple(completed),
            reported=tuple(self.reported),
            unchecked=tuple(pair.name for pair in pairs if pair.name not in completed),
            idle_roles=tuple(
                role for role in self._calm.scenario.cluster.groups if f"{MOVES}{role}" not in self._singles
            ),
        )

    def _list_pairs(self) -> list[Pair]:
        """All pairs. Those whose members each cause a loss come first, because they disturb what the procedure uses."""
        plan = self._calm.scenario.cluster
        owners = self._calm.searched.owners
        # Every node counts, because the first disturbance can make any of them the owner.
        of_nodes = dict(make_disturbances(plan, plan.nodes, ()))
        everything = make_disturbances(plan, plan.nodes, plan.resources)
        # A role or a resource counts only if `--disturbed` has disturbed it alone.
        acts = {what: act for what, act in everything if what in of_nodes or what in self._singles}
        pairs = [
            Pair(" and ".join(map(describe_disturbance, both)), {what: acts[what] for what in both}, owners)
            for both in combinations(acts, 2)
        ]

        # Add each disturbance that can occur twice, and each one after a move that ended before the start.
        repeatable = [what for what in acts if not _is_permanent(acts[what])]
        pairs += (Pair(f"{describe_disturbance(what)} twice", {what: acts[what]}, owners, True) for what in repeatable)
        for role in (what.removeprefix(MOVES) for what in acts if what.startswith(MOVES)):
            for node in list_other_owners(plan, role):
                name = f"{role} moves to {node} before the procedure starts"
                moved = {**owners, f"{OWNER}{role}": node}
                pairs += (Pair(f"{name} and {describe_disturbance(what)}", {what: acts[what]}, moved) for what in acts)

        harmful = {what for what in acts if any(self._list_windows([what]))}

        def rank(pair: Pair) -> tuple[int, int, bool]:
            """More harmful members first, then fewer faults that end again, then two different acts before one."""
            restarts = sum(isinstance(act, Fault) and act.lasts is not None for act in pair.acts.values())
            return -len(pair.acts.keys() & harmful), restarts, len(pair.acts) == 1

        return sorted(pairs, key=rank)

    def _list_windows(self, names: Iterable[str]) -> Iterator[LossWindow]:
        cases = (case for what in names if what in self._singles for case in self._singles[what].cases)
        return (window for case in cases for window in case.windows)

    def _remember(self, decision: Decision) -> bool:
        """Add the findings of a result to the known ones, and return whether any is new.

        Any failure of a pair is new, because `_check_case` has removed the known ones.
        """
        check = decision.outcome
        entries_before = len(self._seen_entries)
        self._seen_entries |= {
            (entry.location, entry.text, entry.status, entry.code) for entry in (*check.unresolved, *check.assumptions)
        }
        self._seen_entries.update(check.warnings if isinstance(check, Check) else ())

        # A failure in only some cases is not remembered, because a pair may make it certain.
        certain = {action.subject for action in decision.certain}
        for case in decision.cases:
            failing = case.check.failing if case.check is not None else ()
            self._known.update(failure for failure in failing if failure.key in certain)
            for window in case.windows:
                # An unavoidable loss is the same, whichever node is the owner when it fails.
                is_reported = not window.tolerated and any(each.key in certain for each in window.failures)
                if is_reported or window.kind is WindowKind.UNAVOIDABLE:
                    self._known.update(_list_losses(window))
        return decision.passed is False or len(self._seen_entries) > entries_before

    def _check_case(self, pair: Pair, case: Scenario) -> Measured:
        """Check one case, with only the new failures."""
        # The losses that each of the two disturbances causes alone are known, too.
        single_windows = list(self._list_windows(pair.acts))
        # A bounded window depends on the script's path, so a second disturbance can lengthen it beyond --tolerate.
        bounded = (window for window in single_windows if window.tolerated and window.kind is WindowKind.BOUNDED)
        unmeasured = {loss: _to_doubt(window) for window in bounded for loss in _list_losses(window)}
        known = self._known | {
            loss for window in single_windows for loss in _list_losses(window) if loss not in unmeasured
        }
        checked = self._explore(with_disturbance(case, *pair.events))
        new_failures = _find_new(checked, known)

        # An unmeasured loss that occurs makes the result inconclusive, and is no failure.
        doubts = distinct(doubt for loss, doubt in unmeasured.items() if new_failures.pop(loss, None))
        failing = {failure.record: failure.shown for failure in new_failures.values() if not failure.lacks_quorum}
        checked = replace(checked, unresolved=(*checked.unresolved, *doubts), failing=failing)
        # A step that waits for a lost quorum is no failure of the procedure. If every node is down, nothing can finish.
        if any(failure.lacks_quorum for failure in new_failures.values()):
            if sum(map(_is_permanent, pair.events)) == len(case.cluster.nodes):
                checked = replace(checked, assumptions=(*checked.assumptions, ALL_DOWN))
            else:  # a node is left, so other timings could hang at the same line although the cluster is running
                checked = replace(checked, unresolved=(*checked.unresolved, NO_QUORUM))

        assert self._calm.check is not None, "--failures requires --check"
        # As for one disturbance, the script may stop with an error, but a change that it leaves half done is a doubt.
        intended = list_left(case, self._calm.settings.policy)
        windows = tuple(failure.window for failure in new_failures.values() if failure.window)
        return require_undoing(accept_stops(checked, self._calm.check), intended), windows


class _Failure(NamedTuple):
    """A failure and its example. `window`: None unless it is a loss. `lacks_quorum`: a step waits for it in vain."""

    record: Failure
    shown: CheckedOutcome
    window: LossWindow | None = None
    lacks_quorum: bool = False


_Failures = dict[Loss | Failure, _Failure]
"""Failures by their identity: a `Loss`, or else the record."""


def _find_new(checked: Check, known: set[Loss | Failure]) -> _Failures:
    """Return the failures that are not known.

    A line that makes several writes fails with the first one that is lost, so the example of each cause is read too.
    """
    # A failure without a replay token has no run to read, so its record identifies it.
    failures: _Failures = {each: _Failure(each, shown) for each, shown in checked.failing.items() if not shown.replay}
    examples = list(checked.failing.values())
    if examples:
        for writes in checked.writes.values():
            examples += (*writes.causes.values(), *writes.fates.values())

    for token in distinct(example.replay for example in examples if example.replay):
        shown = next(example for example in examples if example.replay == token)
        verdict = replay_recipe(decode_token(token, checked.scenario), checked.scenario).verdict()
        for key, failure in _list_failures(verdict, shown):
            failures.setdefault(key, failure)
    return without_keys(failures, known)


def _list_failures(verdict: Verdict, shown: CheckedOutcome) -> Iterator[tuple[Loss | Failure, _Failure]]:
    for failure in verdict.failed:
        record = failure.shared
        if failure.write is None:
            is_down = any(loss.end is None for loss in verdict.availability.quorum_losses)
            yield record, _Failure(record, shown, lacks_quorum=is_down and failure.subject is Subject.STEPS)
            continue

        for write in verdict.writes:
            if not write.fails or write.label != failure.name:
                continue
            rule = write_rule_id(verdict.judged(write.id))
            window = LossWindow(
                label=failure.name, location=write.location, kind=WindowKind.PAIR, rules=(rule,), failures=(record,)
            )
            yield (write.location or failure.name, rule), _Failure(record, shown, window)


def _list_losses(window: LossWindow) -> Iterator[Loss]:
    return ((window.location or window.label, rule) for rule in window.rules)


def _to_doubt(window: LossWindow) -> Entry:
    """The entry that makes a pair inconclusive if it repeats a loss that `--tolerate` accepts for one disturbance."""
    why = "a second disturbance may lengthen its window, which is not measured for a pair"
    remedy = f"prevent the loss, or accept it with the comment 'failsim: ignore[{', '.join(window.rules)}] REASON'"
    location = window.location or Location(0)
    return Entry(Status.UNRESOLVED, location, "the tolerated loss", why, remedy, code="unmeasured-window")


def _is_permanent(act: Fault | Do) -> bool:
    return isinstance(act, Fault) and act.kind is FaultKind.CRASH and act.lasts is None
