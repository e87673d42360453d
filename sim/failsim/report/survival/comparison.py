"""The differences between a design and its baseline, for the terminal and as Markdown for a pull request."""

from collections.abc import Iterator, Sequence
from enum import StrEnum

from rich.console import Console

from failsim.history.notes import summarize_names
from failsim.json_types import Frozen
from failsim.judge.result import combine_results
from failsim.judge.wording import RESULT_WORDS, format_count
from failsim.report.console.summary import STYLES
from failsim.report.console.terminal import print_item, print_paragraph
from failsim.report.markdown import escape_markdown
from failsim.syntax.sequences import distinct


class Change(StrEnum):
    """The kinds of difference, in the order shown."""

    SINGLE_POINT = "new single point of failure"
    CHECKPOINT = "lost checkpoint"
    DATA_LOSS = "possible data loss"
    WORSE = "worse"
    SLOWER = "slower"
    INCONCLUSIVE = "inconclusive"
    BETTER = "better"
    FASTER = "faster"

    @property
    def passed(self) -> bool | None:
        return None if self is Change.INCONCLUSIVE else self in (Change.BETTER, Change.FASTER)


class Difference(Frozen):
    """A change that holds for each of the `roles` after each of the `failures`. `reason` is for the first of each.

    `trade_off`: it is the price of removing a single point of failure, and so is no regression.
    """

    change: Change
    roles: list[str]
    failures: list[str]
    before: str
    after: str
    reason: str
    trade_off: bool = False

    @property
    def passed(self) -> bool | None:
        return self.trade_off or self.change.passed

    @property
    def label(self) -> str:
        return f"trade-off ({self.change})" if self.trade_off else self.change

    def describe_subject(self, *, full: bool = False) -> str:
        roles = ", ".join(self.roles) if full else summarize_names(self.roles)
        failures = "; ".join(self.failures)
        if len(self.failures) > 2 and not full:
            failures = f"{self.failures[0]} or one of {len(self.failures) - 1} others"
        return f"{roles} after a failure of {failures}" if failures else roles

    def describe(self, *, full: bool = False) -> str:
        return f"{self.label}: {self.describe_subject(full=full)}: {self.before} -> {self.after}"


class Comparison(Frozen):
    """`notes`: what was added, removed, renamed or newly assumed."""

    design: str
    baseline: str
    differences: list[Difference]
    notes: list[str]

    @property
    def title(self) -> str:
        return f"{self.design} compared with {self.baseline}"

    def list_failures(self, change: Change) -> list[str]:
        return list(distinct(name for each in self.differences if each.change is change for name in each.failures))

    def list_unmet(self) -> list[tuple[bool | None, str]]:
        """Return False for each regression, or None if that is unknown, with its description."""
        return [(each.passed, each.describe()) for each in self.differences if not each.passed]


def show_comparison(comparison: Comparison, out: Console, *, full: bool) -> None:
    print_paragraph(out, f"{comparison.title}:{'' if comparison.differences else ' no answer differs.'}", style="bold")
    for each in comparison.differences:
        print_item(out, each.describe(full=full), style=STYLES[None if each.trade_off else each.passed])
        if each.reason:
            print_paragraph(out, f"Why: {each.reason}", indent=4)
    for note in comparison.notes:
        print_item(out, note)
    out.print()


def list_markdown(comparisons: Sequence[Comparison], passed: bool | None, text: str, *, full: bool) -> Iterator[str]:
    """Yield the lines of the result, followed by a table for each design that differs."""
    yield f"**{RESULT_WORDS[passed]}:** {escape_markdown(text)}"
    for comparison in comparisons:
        yield f"\n### {escape_markdown(comparison.title)}\n"
        heading = "| Change | Role and failure | Baseline | Now | Why |\n| --- | --- | --- | --- | --- |"
        yield heading if comparison.differences else "No answer differs."
        for each in comparison.differences:
            cells = each.label, each.describe_subject(full=full), each.before, each.after, each.reason
            yield f"| {' | '.join(map(escape_markdown, cells))} |"
        yield from (f"\n{escape_markdown(note)}" for note in comparison.notes)


def conclude_comparisons(
    comparisons: Sequence[Comparison], required: tuple[bool | None, str] | None
) -> tuple[bool | None, str]:
    """Return the result and the last line. `required`: those of `--require`."""
    results = [each.passed for comparison in comparisons for each in comparison.differences]
    passed = combine_results(*results)
    text = {
        True: "no regression from the baseline.",
        False: f"{format_count(results.count(False), 'regression')} from the baseline.",
        None: "some answers cannot be compared with the baseline.",
    }[passed]
    if passed and (count := sum(each.trade_off for comparison in comparisons for each in comparison.differences)):
        text += f" A single point of failure is removed, with {format_count(count, 'trade-off')}."
    if required is None:
        return passed, text
    overall = combine_results(passed, required[0])
    deciding = [line for result, line in ((passed, text), required) if result is overall]
    return overall, " Also, ".join(deciding)
