"""The result of `failsim run` in the terminal: for one scenario in full, and for several a line each."""

from collections import Counter
from collections.abc import Iterable, Sequence

from rich.console import Console

from failsim.history.notes import ACCEPTED_WARNING, DEFAULT_RELEASE, IGNORED_SETTING, RISKY_SETTING, ScenarioNote
from failsim.judge.result import combine_results
from failsim.judge.verdict import Verdict
from failsim.judge.wording import RESULT_WORDS
from failsim.report import account
from failsim.report.console.summary import STYLES, ReplayPrinter, show_last_line
from failsim.report.console.terminal import print_item, print_paragraph, print_warning, show_run
from failsim.report.entry_text import use_step_keys
from failsim.report.runbook.result_lines import get_run_result, summarize_scenario, summarize_scenarios


def show_scenario(
    verdict: Verdict,
    out: Console,
    *,
    verbose: bool = False,
    notes: Iterable[str] = (),
    token: bool = False,
    chances: Iterable[str] = (),
) -> None:
    """Print the title, the timeline, each write, the notes and the last line. `token`: print that of a failure."""
    show_run(verdict, out, verbose=verbose)
    for line in notes:
        print_paragraph(out, line, style="dim")
    for line in chances:
        print_warning(out, line)
    if token and verdict.passed is False:
        ReplayPrinter(out, verbose=verbose).show(verdict.replay)
    show_outcome(verdict, out)


def show_outcome(verdict: Verdict, out: Console) -> None:
    """Print what was not as expected, what was not analyzed or is assumed, and the last line."""
    for note in account.list_run_notes(verdict):
        print_warning(out, note.text)
    _details(verdict, out, indent=0)
    show_last_line(out, get_run_result(verdict), summarize_scenario(verdict))


def show_scenario_summary(verdict: Verdict, out: Console, chances: Iterable[str] = ()) -> None:
    line = f"{verdict.file}: {RESULT_WORDS[get_run_result(verdict)]}: {summarize_scenario(verdict)}"
    print_paragraph(out, line, style=STYLES[get_run_result(verdict)].removeprefix("bold "), hang=4)
    _details(verdict, out, indent=2)
    for line in (*chances, *(note.text for note in account.list_run_notes(verdict) if not _is_shared(note))):
        print_item(out, line, style="yellow")


def _is_shared(note: ScenarioNote) -> bool:
    """Whether a note can come from a cluster file that the scenarios share, so that it is printed only once."""
    return note.code in (IGNORED_SETTING, RISKY_SETTING) or not (note.is_warning or note.code == ACCEPTED_WARNING)


def show_total(
    verdicts: Sequence[Verdict], out: Console, notes: Iterable[str] = (), invalid: Sequence[str] = ()
) -> None:
    """Print the notes and the last line for several scenarios."""
    out.print()
    shared = (note for each in verdicts for note in account.list_run_notes(each) if _is_shared(note))
    for note, count in Counter(shared).items():
        scope = f" in {count} of these files" if note.code == DEFAULT_RELEASE else ""
        print_warning(out, note.text.replace(" is set,", f" is set{scope},"))
    for line in notes:
        print_paragraph(out, line, style="dim")
    show_batch_result(out, combine_results(*map(get_run_result, verdicts)), summarize_scenarios(verdicts), invalid)


def show_batch_result(out: Console, passed: bool | None, summary: str, invalid: Sequence[str]) -> None:
    """Print the last line for several files. An invalid one prevents a pass."""
    if invalid:
        passed = combine_results(passed, None)
        summary += f" Not run because of errors: {', '.join(invalid)}."
    show_last_line(out, passed, summary)


def _details(verdict: Verdict, out: Console, *, indent: int) -> None:
    for failure in account.merge_failures(verdict.failures).values():
        print_paragraph(out, f"Not as expected: {failure}", style="bold red", indent=indent, hang=2)
    for line in map(use_step_keys, verdict.undecided):
        print_paragraph(out, line, style="yellow", indent=indent, hang=2)
    for line in account.format_assumptions(verdict.assumptions):
        print_paragraph(out, line, indent=indent, hang=2)
