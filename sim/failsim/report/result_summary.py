"""The summary of a result, which the terminal, pytest, JUnit, Markdown, pages and notebooks all render.

Invariant: every note is either shown or counted. A warning is always shown, as is an assumption with a `brief`.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from itertools import islice
from typing import Any, Self

from msgspec import convert, to_builtins
from msgspec.structs import replace

from failsim.declarations.client_waits import group_client_waits
from failsim.history.account import (
    Location,
)
from failsim.history.expect import Expect
from failsim.history.notes import (
    MAX_LISTED,
    REJECTED_COMMAND,
    SLOW_EDIT,
    UNCHECKED_LOSS,
    UNCHECKED_OUTAGE,
    UNMEASURED_DURATION,
    ScenarioNote,
    ScenarioNotes,
    make_assumption,
    select_assumptions,
    select_warnings,
)
from failsim.json_types import Document, Frozen, JsonObject, encode_text
from failsim.judge.conclusion import ScenarioResult
from failsim.judge.failures.failure import Failure
from failsim.judge.failures.failure_wording import Found, Wanted
from failsim.judge.failures.stored_failures import get_failure
from failsim.judge.findings.warnings import LOST_WRITE, REJECTED_STEP_ADVICE
from failsim.judge.loss_picture import LossPicture, list_explained, read_picture
from failsim.judge.outages.estimate import DowntimeRange
from failsim.judge.outages.estimate_wording import (
    REGRESSION_LIMITS,
    advise_measuring,
    describe_ranges,
    format_range,
)
from failsim.judge.shown_failures import (
    describe_failure,
    find_failing_write,
    merge_failures,
    name_misplaced_role,
    state_failure,
    state_timings,
    state_write,
    word_failure,
)
from failsim.judge.verdict import Verdict
from failsim.judge.wording import RESULT_WORDS, begin_sentence, format_count, inflect, join_with_and
from failsim.report.account import note_assumptions
from failsim.report.availability.document import get_availability, get_roles, read_ranges
from failsim.report.entry_text import use_step_keys
from failsim.report.headline import build_headline
from failsim.report.last_line import (
    count_expectations,
    describe_warnings,
    get_run_result,
    state_doubts,
    summarize_scenario,
)
from failsim.report.next_step import list_causes, suggest_next_step
from failsim.report.search_reason import (
    describe_unexpected_loss,
    explain_inconclusive,
    explain_pass,
    has_one_fate,
)
from failsim.report.skipped_lines import merge_skipped
from failsim.scenario.model import Scenario
from failsim.syntax.note_wording import Label, NoteParts, Weight
from failsim.syntax.reason import get_kind
from failsim.syntax.reason_wording import WORDINGS
from failsim.syntax.sequences import distinct

NO_FAILURE = "NO FAILURE FOUND"

DEFAULT_END = "each run ends 60 s after the last step, or later if the cluster is still busy"
_TIMERS = "durations are simulated from the cluster's timers. Set measured ones under 'timing:'."
_RESTART = "assumed.restart"
_ONLY_STEPS = "only the faults in the steps happen. Use 'may:' to add faults at any moment."
_TIMER_NOTE = make_assumption("timing", _TIMERS, is_shown=False)
"""For a role that recovers from an outage. If the durations decide the result, a deciding note replaces it."""


class Summary(Frozen):
    """A verdict, with everything that its reader must know.

    `unresolved`: why it is incomplete. `doubts`: the other reasons why it is inconclusive.
    `shown`: the assumptions and hints that can change it. `counted`: the others.
    `problems`: the `failures` in plain sentences, except those that the reason or the story of a write has.
    `estimates`: how far its downtimes can be trusted. `background`: those that a terminal leaves to `--verbose`.
    """

    passed: bool | None = None
    reason: str = ""
    failures: tuple[str, ...] = ()
    unresolved: tuple[str, ...] = ()
    warnings: ScenarioNotes = ()
    shown: ScenarioNotes = ()
    counted: ScenarioNotes = ()
    next_step: str = ""
    causes: tuple[str, ...] = ()
    estimates: tuple[str, ...] = ()
    background: tuple[str, ...] = ()
    problems: tuple[str, ...] = ()
    doubts: tuple[str, ...] = ()
    has_unexpected_loss: bool = False
    is_sweep: bool = False

    @property
    def word(self) -> str:
        """A sample that nobody has accepted in place of a proof has no verdict, unless it fails."""
        return NO_FAILURE if self.passed and self.is_sweep else RESULT_WORDS[self.passed]

    @property
    def headline(self) -> str:
        return f"{self.word}: {self.reason}"

    def with_notes(self, notes: Iterable[ScenarioNote], deciding: Collection[ScenarioNote] = ()) -> Self:
        """Sort the notes into warnings, shown and counted. A deciding one replaces the others on its setting."""
        notes = distinct(notes)
        decided = {note.key for note in deciding}
        others = [note for note in notes if not (note.is_warning or note.client_wait or note.key in decided)]
        assumed = select_assumptions(*others, *deciding)
        hints = [note for note in (*others, *deciding) if not note.is_assumption]
        return replace(
            self,
            warnings=tuple(self._shorten(note) for note in select_warnings(*notes)),
            shown=(*group_client_waits(notes), *hints, *(note for note in assumed if note.brief)),
            counted=tuple(note for note in assumed if not note.brief),
        )

    def with_doubts(self, doubts: Sequence[ScenarioNote]) -> Self:
        """The reason states the first doubt, so only its remedy is shown, as the next step."""
        if not doubts:
            return self
        first = doubts[0]
        return replace(
            self,
            doubts=tuple(doubt.message for doubt in doubts),
            next_step=first.remedy,
            warnings=tuple(note for note in self.warnings if note.text != first.text),
            shown=tuple(note for note in self.shown if note.text != first.text),
        )

    def _shorten(self, warning: ScenarioNote) -> ScenarioNote:
        """Omit a script's error message if `unresolved` already quotes it, and the advice after a failure."""
        parts = warning.parts
        if self.failures and parts.advice:
            warning = warning.with_parts(advice="")
        is_repeated = parts.short and any(f": {parts.error}" in line for line in self.unresolved)
        return replace(warning, brief=warning.parts.describe(brief=True)) if is_repeated else warning

    def list_notes(self, *, verbose: bool = False) -> list[str]:
        """The lines for the estimates, the assumptions and the warnings. `verbose`: all of them, in full."""
        return [*self.estimates, *self.select_notes(verbose=verbose)]

    def select_notes(self, *, verbose: bool = False) -> dict[str, ScenarioNote]:
        """The lines for the assumptions and the warnings, each with its note."""
        warnings = self.warnings if verbose else _merge_rejections(self.warnings)
        # A search can find dozens of rejected steps, so only the last has the advice.
        repeated = [note for note in warnings if note.parts.advice == REJECTED_STEP_ADVICE][:-1]
        shortened = (note.with_parts(advice="") if note in repeated else note for note in warnings)
        notes = (*(self.counted if verbose else ()), *self.shown, *shortened)
        return {note.text if verbose else note.short_text: note for note in notes}

    def describe_counted(self) -> str:
        """Such as `4 assumptions`, or empty if all are shown."""
        more = "more " if any(note.is_assumption for note in self.shown) else ""
        return format_count(len(self.counted), f"{more}assumption") if self.counted else ""

    def to_json(self) -> JsonObject:
        notes = {name: [note.to_json() for note in getattr(self, name)] for name in ("warnings", "shown", "counted")}
        fields = (to_builtins(self, enc_hook=encode_text) | notes).items()
        shown = ((name, value) for name, value in fields if name not in ("background", "is_sweep"))
        return {name: list(value) if isinstance(value, tuple) else value for name, value in shown}


def _merge_rejections(warnings: Iterable[ScenarioNote]) -> list[ScenarioNote]:
    """Return each warning once, and one for a command that fails with different errors in different timings."""
    alike: dict[NoteParts, dict[str, ScenarioNote]] = {}
    for note in warnings:
        common = note.parts._replace(error="") if note.code == REJECTED_COMMAND else note.parts
        alike.setdefault(common, {})[note.parts.error] = note

    merged = []
    for by_error in alike.values():
        first, *others = by_error.values()
        merged.append(first.with_parts(error=" or ".join(by_error)) if others else first)
    return merged


def _qualify_pass(summary: Summary, expect: Expect | None, deciding: Collection[ScenarioNote]) -> Summary:
    """Add to the reason for a pass what its reader must not overlook. Without `expect:`, a pass claims nothing."""
    doubts = [format_count(len(deciding), "assumption")] if deciding else []
    doubts += ["a detail that the scenario leaves open"] if any(note.key == "choices" for note in summary.shown) else []
    clauses = [f"depends on {' and on '.join(doubts)}"] if doubts else []
    if warnings := _merge_rejections(summary.warnings):
        clauses.append(f"has {format_count(len(warnings), 'warning')}")
    if not (summary.passed and clauses and expect and expect.stated):
        return summary
    return replace(summary, reason=f"{summary.reason} This pass {', and '.join(clauses)}.")


def _has_loss(failing: Iterable[ScenarioNote]) -> bool:
    return any(note.code in (UNCHECKED_LOSS, UNCHECKED_OUTAGE) for note in failing)


def _explain_acceptance(failing: Iterable[ScenarioNote]) -> str:
    """Say how a scenario states that these failing warnings are intended. Empty if there are none."""
    failing = tuple(failing)
    if advice := [note.parts.advice for note in failing if note.parts.advice and note.weight is Weight.FAILURE]:
        return advice[0]
    codes = ", ".join(distinct(note.code for note in failing))
    return codes and f"If that is intended, add 'accept_warnings: [{codes}]' to the scenario or its cluster file."


def _list_untold(failing: Sequence[ScenarioNote], lines: Sequence[str]) -> list[str]:
    """Return the lines of the failing warnings that neither the last line nor the story of a write or outage has."""
    is_told = [
        note.code == UNCHECKED_OUTAGE or (note.code, note.key) == (UNCHECKED_LOSS, LOST_WRITE) for note in failing
    ]
    untold = [(note, line) for note, line, told in zip(failing, lines, is_told, strict=True) if not told]
    stated = next((note for note, _ in untold if note.weight is Weight.FAILURE), None)
    return [line for note, line in untold if note is not stated]


def _state_problems(lines: Iterable[str], runs: Sequence[Verdict]) -> tuple[str, ...]:
    return tuple(begin_sentence(_state_problem(line, runs)) for line in lines)


def _state_problem(line: str, runs: Sequence[Verdict]) -> str:
    """A failure that stands for many runs does not say what was found, so an example does."""
    failure = get_failure(line)
    run = _find_example(failure, runs)
    if run is None or failure.finding is not Found.NOTHING:
        return state_failure(line, run)
    own = next(each for each in run.failed if each.key == failure.key)
    return describe_failure(run, str(own)) + state_timings(line)


def _find_example(failure: Failure, runs: Sequence[Verdict]) -> Verdict | None:
    """Return the first run that fails this expectation. A write can fail in several ways, so prefer the same fate."""
    failing = (run for run in runs if any(each.key == failure.key for each in run.failed))
    return min(failing, key=lambda run: find_failing_write(run, failure) is None, default=None)


def is_specific(note: ScenarioNote) -> bool:
    """Whether an assumption is always shown in full, as a deciding one is. A report on many files names each file."""
    return note.brief == note.text


def _count_restart(note: ScenarioNote, kind: str) -> ScenarioNote:
    """The length of a restart is only counted, because other lengths are tried."""
    return replace(note.counted, key="timing.node_boot") if kind == _RESTART else note


def _read_stored_kind(entry: Document) -> str:
    """Read a stored format: in a JSON document, only its text tells a restart from the other assumptions."""
    return _RESTART if entry["why"].endswith(WORDINGS[_RESTART].rpartition("}")[2]) else ""


def _add_estimates(summary: Summary, ranges: Mapping[str, DowntimeRange], subject: str, expect: Expect) -> Summary:
    """Say which downtimes are estimated, and how to narrow them."""
    tested = {name: ranges[name] for name in expect.roles if name in ranges}
    lines = tuple(describe_ranges(ranges, subject))
    if any(
        note.code == UNMEASURED_DURATION and note.key != SLOW_EDIT for note in summary.warnings
    ):  # it has a range, and its own advice
        return replace(summary, estimates=lines, background=lines if len(ranges) == 1 else ())
    advice = tuple(filter(None, [advise_measuring(tested or ranges)]))
    return replace(summary, estimates=lines + advice, background=advice)


def _label_regression_limits(summary: Summary, keys: Sequence[str]) -> Summary:
    if not keys:
        return summary
    label = inflect(len(keys), "is a regression limit", "are regression limits")
    reason = f"{summary.reason} {join_with_and(list(map(repr, keys)))} {label}."
    line = f"This test has {REGRESSION_LIMITS}."
    return replace(summary, reason=reason, estimates=(*summary.estimates, line), background=(*summary.background, line))


# --- one run ------------------------------------------------------------------------------------------------------


def summarize_run(verdict: Verdict) -> Summary:
    """Summarize a run. For a `Run`, this tries its other chances and assumed settings."""
    expect = verdict.begin.expect
    deciding = getattr(verdict, "deciding", ())
    chances = getattr(verdict, "chances", ())
    failing = verdict.failing_warnings
    notes = [
        *(note for note in verdict.scenario_notes if not note.is_warning),
        *(note for note in verdict.all_warnings if note not in failing),
        *(_TIMER_NOTE for role in verdict.availability.roles.values() if role.outages and role.serves_clients),
        *(_count_restart(note, get_kind(entry.why)) for entry, note in note_assumptions(verdict.assumptions).items()),
        *(
            make_assumption("choices", str(each), label=Label.NONE)
            for each in chances
            if all(note.key != each.setting for note in deciding)
        ),
    ]
    undecided = merge_skipped(verdict.undecided, (entry.to_json() for entry in verdict.unresolved))
    for entry in verdict.unresolved:
        # After a failed step, the cluster is not as the later steps assume, so their remedies would mislead.
        if any(step < entry.step for step, _ in verdict.monitor.unmet):
            undecided = [line.removesuffix(f"; {entry.remedy}") for line in undecided]
    others = build_headline(verdict, verdict.unmet_lines).list_untold(verdict)
    summary = Summary(
        passed=get_run_result(verdict),
        reason=summarize_scenario(verdict),
        failures=tuple(
            map(str, merge_failures(word_failure(verdict, line) for line in verdict.failure_lines).values())
        ),
        unresolved=tuple(undecided),
        next_step=suggest_next_step(verdict) or _explain_acceptance(() if verdict.unmet_lines else failing),
        causes=list_causes(verdict),
        has_unexpected_loss=_has_loss(failing),
        problems=_state_problems((*others, *_list_untold(failing, verdict.warning_lines)), [verdict]),
    ).with_notes(notes, deciding)
    if expect.depends_on_delays or not verdict.writes:
        summary = _add_estimates(summary, verdict.estimate.ranges, "total", expect)
    return _label_regression_limits(
        _qualify_pass(summary.with_doubts(verdict.conclusion.doubts), expect, deciding), verdict.regression_keys
    )


# --- a check, a sweep or a map ------------------------------------------------------------------------------------


def summarize_search(
    document: Document,
    expect: Expect | None = None,
    deciding: Collection[ScenarioNote] = (),
    role_of: Mapping[str, str] | None = None,
    result: ScenarioResult | None = None,
) -> Summary:
    """Summarize the JSON document of a search. Without `expect`, the reason for a pass has no details.

    `role_of`: the role of each resource, to word a failure as its expectation was written.
    `result`: the search itself, whose warnings have their records.
    """
    warnings = [ScenarioNote(**note) for note in document.get("all_warnings", ())]
    failing: ScenarioNotes = ()
    doubts: ScenarioNotes = ()
    if result is not None:
        warnings = list(distinct((*result.all_warnings, *warnings)))
        failing = result.failing_warnings
        doubts = result.conclusion.doubts
    failures = tuple(merge_failures(document["failures"]).values())
    if expect and role_of:
        failures = tuple(name_misplaced_role(line, expect, role_of) for line in failures)
    ways = [line for line in failures if get_failure(line).kind is not Wanted.NO_WARNING]
    unmet = count_expectations(ways)
    next_step = _explain_acceptance(() if unmet else failing)

    if document["passed"]:
        reason = explain_pass(document, expect)
        if "seeds" in document and not get_availability(document).get("rates"):
            next_step = "A sweep tests a sample of timings. Use 'failsim check' to test all of them."
    elif document["passed"] is None:
        reason = state_doubts(doubts) if doubts else explain_inconclusive(document, warnings)
    else:
        how = f", in {len(ways)} ways" if len(ways) > unmet else ""
        clauses = [f"{format_count(unmet, 'expectation')} can fail{how}"] if unmet else []
        reason = f"{'; '.join((*clauses, *describe_warnings(failing)))}."

    summary = Summary(document["passed"], reason, failures, tuple(_list_unresolved(document)), next_step=next_step)
    lines = () if result is None else result.warning_lines
    stated = [line for note, line in zip(failing, lines, strict=True) if note.weight is Weight.FAILURE][:1]
    problems = _state_problems((line for line in failures if line not in stated), ())
    summary = replace(summary, problems=problems, is_sweep="seeds" in document)
    summary = replace(summary, has_unexpected_loss=_has_loss(failing))
    notes = [*_list_search_notes(document), *(note for note in warnings if note not in failing)]
    summary = summary.with_notes(notes, distinct((*deciding, *(each for each in doubts if each.is_assumption))))

    if expect and (expect.depends_on_delays or not document.get("writes")):
        subject = "longest sampled total" if "seeds" in document else "worst total"
        summary = _add_estimates(summary, _read_worst_ranges(document), subject, expect)
    return _qualify_pass(summary.with_doubts(doubts), expect, deciding)


class _SummarizedDocument(dict[str, Any]):
    """A document that also keeps its summary as a record, because JSON has only the lines of the notes."""

    summary: Summary


def get_summary(document: Document, expect: Expect | None = None) -> Summary:
    """Return the summary in the document of a search, or make one if it has none."""
    if isinstance(document, _SummarizedDocument):
        return document.summary
    return convert(document["summary"], Summary) if "summary" in document else summarize_search(document, expect)


def add_summary(
    document: Document,
    scenario: Scenario,
    deciding: Collection[ScenarioNote] = (),
    failing: Iterable[Verdict] = (),
    result: ScenarioResult | None = None,
) -> JsonObject:
    """`failing`: runs that show the failures, or else the writes. The first gives the summary its reason and causes."""
    role_of = {name: resource.group for name, resource in scenario.cluster.resources.items()}
    summary = summarize_search(document, scenario.expect, deciding, role_of, result)
    runs = list(islice(failing, MAX_LISTED))
    if (picture := read_picture(document)) and (explained := _list_pictured(picture, summary.failures)):
        others = [line for line in summary.failures if line not in explained]
        summary = _lead_with(summary, picture.window.removesuffix("."), others, runs)
        summary = replace(summary, next_step=picture.fix or summary.next_step)
    elif summary.passed is False and runs and runs[0].failed:
        summary = _lead_with_failure(summary, runs, document.get("bounds", {}))
    elif summary.passed is False and (loss := describe_unexpected_loss(document, runs)):
        told = UNCHECKED_LOSS if any(run.loss_warnings for run in runs) else UNCHECKED_OUTAGE
        others = [line for line in summary.failures if get_failure(line).expected != (told,)]
        summary = replace(summary, reason=loss, problems=_state_problems(others, runs))
    elif summary.passed:
        summary = _lead_with_outcome(summary, document, scenario.expect, runs)
    summary = _label_regression_limits(summary, scenario.regression_keys)
    summarized = _SummarizedDocument(document, summary=summary.to_json())
    summarized.summary = summary
    return summarized


def _list_pictured(picture: LossPicture, failures: Sequence[str]) -> list[str]:
    """Return the failures that the picture explains. Its loss may be one that no expectation names."""
    unexpected = [line for line in failures if get_failure(line).expected == (UNCHECKED_LOSS,)]
    return [*list_explained(picture, failures), *unexpected[:1]] if picture.window else []


def _lead_with_failure(summary: Summary, runs: Sequence[Verdict], bounds: Document) -> Summary:
    """Lead with the earliest failure of the first run, and say in which timings it occurs."""
    run = runs[0]
    headline = build_headline(run, run.failure_lines)
    first = get_failure(headline.failure)
    alike = [line for line in summary.failures if get_failure(line).key == first.key]
    same = ([line for line in alike if _has_same_outcome(get_failure(line), first)] or alike)[:1]
    when = "".join(map(state_timings, same))
    is_downtime = first.finding is Found.DOWNTIME
    if is_downtime and not when and (bounds.get("windows") or bounds.get("may")):
        when = ". Other timings may be worse"
    others = [line for line in summary.failures if line not in same]
    if run.outage_warnings:  # the story of this run has the role that it leaves down
        others = [line for line in others if get_failure(line).expected != (UNCHECKED_OUTAGE,)]
    summary = _lead_with(summary, headline.what + when, others, runs)
    return replace(summary, causes=list_causes(run), next_step=suggest_next_step(run) or summary.next_step)


def _has_same_outcome(one: Failure, other: Failure) -> bool:
    return (one.fate, one.cause) == (other.fate, other.cause)


def _lead_with(summary: Summary, sentence: str, others: Sequence[str], runs: Sequence[Verdict]) -> Summary:
    more = f"; {format_count(len(others), 'other failure')} can occur" if others else ""
    return replace(summary, reason=f"{sentence}{more}.", problems=_state_problems(others, runs))


def _lead_with_outcome(summary: Summary, document: Document, expect: Expect, runs: Sequence[Verdict]) -> Summary:
    """Begin a pass with what happened."""
    for run in runs[:1]:
        write, *others = run.writes or [None]
        if write and write.survives and not others and has_one_fate(document, run, write):
            return replace(summary, reason=f"{state_write(run, write)}; {summary.reason}")
    if expect.stated:
        return summary
    for name, worst in sorted(_read_worst_ranges(document).items(), key=lambda each: -each[1].top):
        return replace(summary, reason=f"{name} is down for an estimated {format_range(worst)}; {summary.reason}")
    return summary


def _read_worst_ranges(document: Document) -> dict[str, DowntimeRange]:
    """Return the ranges of the roles that come back. A check has only examples, unless it has proved a bound."""
    roles = get_roles(document)
    proved = {name for name, role in roles.items() if "downtime_bound" in role}
    proved |= {name for name, each in document.get("danger", {}).get("worst", {}).items() if _is_worst(each)}
    return {
        name: each
        for name, each in read_ranges(document).items()
        if (name in proved or "seeds" in document) and not _can_stay_down(roles.get(name, {}))
    }


def _is_worst(found: Document) -> bool:
    return bool(found["bound"] == found["downtime"])


def _can_stay_down(role: Document) -> bool:
    return role.get("comes_back", {}).get("always") is False


def _list_search_notes(document: Document) -> Iterator[ScenarioNote]:
    recorded = (ScenarioNote(**note) for note in document.get("scenario_notes", ()))
    yield from (note for note in recorded if not note.is_warning)

    for label, key in ((Label.NEVER_REACHED, "not_reached"), (Label.ASSUMED, "assumptions")):
        for entry in document.get(key, ()):
            location = Location(entry.get("called_line", entry["line"]), entry.get("called_file", ""))
            where = f"{location}: " if entry["line"] else ""
            note = make_assumption("steps", f"{where}{entry['text']} ({entry['why']})", label=label)
            yield _count_restart(note, _read_stored_kind(entry))

    # A check knows that a role has no downtime only if it has a bound.
    for role in get_roles(document).values():
        has_downtime = role["downtime"]["maximum"] if "seeds" in document else role.get("downtime_bound") != 0
        if has_downtime and not _can_stay_down(role):
            yield _TIMER_NOTE

    if bounds := document.get("bounds"):
        if not bounds["may"]:
            yield make_assumption("may", _ONLY_STEPS, is_shown=False)
        if bounds.get("until", 0) is None:
            yield make_assumption("until", f"{DEFAULT_END}.", is_shown=False)


def _list_unresolved(document: Document) -> Iterator[str]:
    """Yield why a result is incomplete, and how to resolve each command that was not analyzed."""
    left = merge_skipped(document.get("left", ()), document.get("passed_over", ()))
    yield from (f"Inconclusive: {line}" for line in left)
    for remedy in distinct(entry.get("remedy") for entry in document.get("passed_over", ())):
        if remedy and not any(remedy in line for line in left):
            yield f"To resolve: {use_step_keys(remedy)}"
