"""Collects the losses of many runs by line, and decides the kind of each one's window and whether it is tolerated."""

from dataclasses import dataclass, field

from failsim.history.account import Entry, Location
from failsim.history.expect import Invariant
from failsim.history.fates import Fate
from failsim.judge.failures.expectations import check_write, is_failing_change
from failsim.judge.failures.failure import Failure
from failsim.judge.fates.write_judgment import write_rule_id
from failsim.judge.loss_windows.loss_window import LossWindow, WindowKind
from failsim.judge.verdict import Verdict

Range = tuple[int, int]

_WriteName = tuple[int, int]
"""Identifies a write across runs (`WriteRecord.name`)."""


@dataclass
class Loss:
    """The collected data about the loss of one line's writes, on any node.

    `spans`: the disturbance times that cause it. For each write, those after it, measured from it; for None, those
    before a write, measured from the start. `only_unsaved`: in every run, the disturbance itself ended the save.
    `rules` and `failures` are ordered sets.
    """

    label: str
    location: Location | None
    rules: dict[str, None] = field(default_factory=dict)
    failures: dict[Failure, None] = field(default_factory=dict)
    spans: dict[_WriteName | None, Range] = field(default_factory=dict)
    open_ended: bool = False
    only_unsaved: bool = True

    def include(self, write: _WriteName | None, low: int, high: int) -> None:
        """Widen a span so that it includes these times."""
        known_low, known_high = self.spans.get(write, (low, high))
        self.spans[write] = min(low, known_low), max(high, known_high)

    def to_window(self, kind: WindowKind, length: int | None = None, tolerate: int | None = None) -> LossWindow:
        return LossWindow(
            label=self.label,
            location=self.location,
            kind=kind,
            rules=tuple(self.rules),
            failures=tuple(self.failures),
            length=length,
            tolerated=length is not None and tolerate is not None and length <= tolerate,
        )

    def measure(self) -> tuple[WindowKind, int | None]:
        """Return the kind and length of the window: the span before the writes, plus the longest one after a write."""
        lengths = {write: high - low for write, (low, high) in self.spans.items()}
        before = lengths.pop(None, 0)
        length = before + max(lengths.values(), default=0)
        if self.open_ended:
            return WindowKind.OPEN_ENDED, None
        if self.only_unsaved and None not in self.spans:
            return WindowKind.UNAVOIDABLE, length
        return WindowKind.BOUNDED, length


@dataclass
class Losses:
    """The losses by line. `others`: the failures that concern no write."""

    by_line: dict[Location | str, Loss] = field(default_factory=dict)
    others: dict[Failure, None] = field(default_factory=dict)
    unresolved: dict[Entry, None] = field(default_factory=dict)

    def add(self, verdict: Verdict) -> dict[int, Loss]:
        """Record the failures of a run, and return the loss of each failing write, by its id."""
        monitor = verdict.monitor
        self.others |= {failure.untimed: None for failure in verdict.untimed_failed if failure.write is None}

        losses = {}
        for write, record in monitor.records.items():
            command = monitor.commands[record.event.command]
            judged = verdict.judged(write)
            failures = [failure.untimed for failure in verdict.untimed_failed if failure.write == write]
            if not (failures or _is_unwanted(verdict, write)):
                continue

            label = command.label or f"step {command.step}"
            location = monitor.locations.get(command.id)
            line = location if monitor.is_disturbed else None  # the steps of a scenario can share a line number
            loss = self.by_line.setdefault(line or label, Loss(label, location))
            loss.rules[write_rule_id(judged)] = None
            loss.failures |= dict.fromkeys(failures)
            losses[write] = loss
        return losses


def _is_unwanted(verdict: Verdict, write: int) -> bool:
    """Whether a write breaks an expectation. A failure names only the first such write of a label."""
    monitor = verdict.monitor
    judged = verdict.judged(write)
    expect = monitor.begin.expect
    command = monitor.commands[monitor.records[write].event.command]
    if command.label in expect.writes and check_write(command.label, expect.writes[command.label], judged):
        return True
    if expect.changes is None or monitor.is_suppressed(command.id, write_rule_id(judged)):
        return False
    if judged.fate is Fate.REJECTED:
        return expect.changes is Invariant.SURVIVE and not command.must_fail
    return is_failing_change(monitor, write, judged)
