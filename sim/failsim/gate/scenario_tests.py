"""What `failsim report` and pytest say about a judged test."""

from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from failsim.cluster.generation import SECOND
from failsim.history.expect import ExpectedRole
from failsim.history.notes import (
    summarize_names,
)
from failsim.judge.failures.failure import Subject
from failsim.judge.failures.stored_failures import fails_anyway, name_failure
from failsim.judge.outages import Outage
from failsim.judge.outages.parts import describe_parts
from failsim.log_text import blank_unprintable
from failsim.report.entry_text import use_step_keys
from failsim.report.expected_failure import MarkedResult
from failsim.report.failure_text import explain_failures
from failsim.report.headline import build_headline
from failsim.report.last_line import mark_run
from failsim.report.result_summary import summarize_run
from failsim.report.suite_result import Cost, Outcome
from failsim.routes.known_failures import (
    can_accept,
    format_accept_command,
)
from failsim.routes.tests import ReportedRun, RunSettings
from failsim.scenario.discovery import has_events
from failsim.scenario.model import Scenario
from failsim.syntax.quoting import quote_path
from failsim.syntax.sequences import distinct


def build_outcome(scenario: Scenario, result: ReportedRun, settings: RunSettings) -> Outcome:
    """Return what the result of a whole suite needs to know about one test."""
    marked = mark_run(result)
    cluster = scenario.origin.suite_cluster
    # A row can be for another timing, or for a warning that fails only with --strict.
    is_proven = result.check is not None and result.check.complete and (settings.strict or not result.all_warnings)
    is_improved = bool(result.passed and is_proven and scenario.known_failures)
    outcome = Outcome(
        scenario.file,
        marked,
        cluster=scenario.cluster.name or cluster,
        suite_cluster=cluster if scenario.recorded_policies else "",
        is_improved=is_improved,
        is_other_timing=result.is_other_timing,
    )
    if result.is_over_limit and marked.counted is not False and scenario.only_detects_changes:
        accept = format_accept_command(cluster)
        return replace(outcome, result=MarkedResult(None), is_over_limit=True, accept=accept)
    if doubt := result.doubt_excuse():
        return replace(outcome, result=MarkedResult(None), problem=doubt)
    if marked.is_expected_failure:
        return replace(outcome, warnings=(marked.note,) if settings.is_alone else ())

    summary = summarize_run(result)
    is_idle = result.passed and not (scenario.expect.stated or has_events(scenario))
    remark = "The scenario has no steps or expectations, so it tests nothing." if is_idle else marked.note
    warnings = [line for line, note in summary.select_notes().items() if note.is_warning]
    if remark:
        warnings.append(f"{scenario.file}: {remark}")
    outcome = replace(
        outcome,
        warnings=tuple(warnings),
        assumed=tuple(note.key for note in result.deciding),
    )
    if is_improved or can_accept(scenario, result.failure_records):
        outcome = replace(outcome, accept=format_accept_command(cluster, settings.budget))
    if marked.passed is not False:
        doubt = f"{summary.reason} {summary.next_step}".rstrip()
        return replace(outcome, problem=next(map(use_step_keys, summary.unresolved), doubt))
    return replace(
        outcome,
        problem=build_headline(result, result.failure_records).what.removesuffix("."),
        cause="".join(summary.causes[:1]),
        costs=tuple(_list_costs(scenario, result)),
        is_record=bool(scenario.problems),
    )


def _list_costs(scenario: Scenario, result: ReportedRun) -> Iterator[Cost]:
    """Yield each role that is down for longer than the test allows, unless its table expects that."""
    known = [each for each in result.failure_records if name_failure(each) in scenario.known_failures]
    for name, role in result.availability.roles.items():
        if fails_anyway(name, known):
            continue
        expected = scenario.expect.roles.get(name, ExpectedRole())
        limit = expected.max_outage
        limited = role.outages
        wait = next((each for each in result.failed if each.within and each.topic == (Subject.ROLES, name)), None)
        if limit is None and wait and wait.within:  # `within:` limits only the outage that it waits for
            limit = round(wait.within * SECOND)
            limited = tuple(each for each in limited if 0 <= (wait.at or 0) - each.start <= each.length)
        longest = max(limited, key=lambda outage: outage.length, default=None)
        any_limit = expected.max_downtime if limit is None else limit
        is_last_limited = any_limit is not None and limited[-1:] == role.outages[-1:]
        if (expected.online or is_last_limited) and not role.serves_clients:
            yield Cost(name, None, any_limit, trigger=_name_triggers(role.outages[-1:]))
        elif limit is not None and longest and longest.length > limit:
            yield Cost(name, longest.length, limit, trigger=_name_triggers([longest]))
        elif expected.max_downtime is not None and role.downtime > expected.max_downtime:
            yield Cost(name, role.downtime, expected.max_downtime, len(role.outages) > 1, _name_triggers(role.outages))


def _name_triggers(outages: Iterable[Outage]) -> str:
    triggers = (describe_parts(outage.parts[:1], with_times=False) for outage in outages)
    return summarize_names(distinct(triggers))


def explain_result(result: ReportedRun) -> list[str]:
    """Return the full cause of a failure or an inconclusive result, for a log that does not show the reports."""
    summary = summarize_run(result)
    unresolved = list(map(use_step_keys, summary.unresolved))
    if result.passed is None:
        first, *others = *unresolved, *summary.doubts
        return [f"inconclusive: {first}", *others]

    hint = f"For the full timeline: failsim run {quote_path(result.file)}"
    if result.is_other_timing or result.begin.seed is not None or result.has_overrides:
        hint = f"To repeat this run: failsim replay {result.replay}"
    advice = filter(None, (summary.next_step, result.suggest_accepting(), hint))
    lines = [*explain_failures(result, result.failure_records), *unresolved, ""]
    if result.check is not None and (picture := result.check.picture):
        table = (f"    {line}" for line in picture.format_table())
        lines += map(
            blank_unprintable, (picture.caption, *table, *filter(None, (picture.note, picture.window, picture.fix)), "")
        )
    return [*lines, *advice]
