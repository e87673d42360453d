"""The account of all cases of a procedure: what is unresolved in any, what none reaches, and what rules out a pass.

A run's *account* has an `Entry` for each command that failsim could not resolve or did not reach, and for each
assumption. This module merges the accounts of the cases: a command that one case skips is no gap if another runs it.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from functools import cache, partial

from msgspec.structs import replace

from failsim.explore.runs.nothing_checked import find_nothing_checked
from failsim.history import account
from failsim.history.account import Entries, Entry, Location, Statement, Status
from failsim.history.questions import QuestionKind
from failsim.judge.wording import join_with_and
from failsim.scenario.model import Scenario
from failsim.scripts.runbook.case import SKIPPED, Cases, CheckedCase
from failsim.scripts.runbook.handlers import doubt_handler
from failsim.scripts.runbook.search import NO_TIME_FOR_OWNERS, OUT_OF_TIME, Searched
from failsim.scripts.runbook.unchecked import mark_unchecked
from failsim.syntax import lazy_re as re
from failsim.syntax.reason import HarmlessOffer, get_argument, get_kind
from failsim.syntax.sequences import distinct


def merge_accounts(searched: Searched, main: CheckedCase, *, fails: bool, may_stop: bool) -> Entries:
    """Return the entries of all cases. Where several cases explain one command, `main` comes first."""
    cases = [main, *(case for case in searched.cases if case is not main)]
    unknown = [entry for case in cases for entry in list_unknown(case) if not _is_cut_off(entry, case, cases)]
    listed = {entry.line_and_text for entry in unknown}
    # A command that the script gets to only because an earlier change fails is still skipped.
    always_skipped = _always_skipped(cases) + _always_skipped([case for case in cases if not case.is_trial])
    skipped = (entry for entry in always_skipped if entry.line_and_text not in listed)
    unresolved = _first_for_each_command([*_without_unsafe_hints(unknown), *skipped])
    not_reached = _never_reached(cases, {entry.location for entry in unresolved})

    if searched.left and not fails:
        unresolved.append(_too_many_cases(searched))
    if not (unresolved or fails or may_stop):
        scenario = main.scenario
        progress = [case.progress for case in cases]
        if reason := find_nothing_checked(scenario, progress, not_reached, partial(_suggest_input, scenario)):
            unresolved.append(reason)
        else:
            unchecked = {entry: doubt for entry in not_reached if (doubt := doubt_handler(entry, searched.tried))}
            unresolved += (*unchecked.values(), *_doubt_called_handlers(cases))
            not_reached = [entry for entry in not_reached if entry not in unchecked]

    # A start that is needless only after a failure does not suggest that the script expects a stopped resource.
    assumed = (
        entry
        for case in cases
        for entry in case.outcome.assumptions
        if not (entry.is_about_cluster or (get_kind(entry.why) == account.INITIAL_STATE.kind and case.forced_failures))
    )
    not_reached = _first_for_each_command(not_reached)
    if not_reached and not may_stop:
        not_reached = mark_unchecked(not_reached, cases)
    return account.merge_sites((*unresolved, *not_reached, *assumed))


def list_unknown(case: CheckedCase) -> list[Entry]:
    """The unresolved commands of a case, apart from those that it is known to skip."""
    return [entry for entry in case.unresolved if entry.code not in SKIPPED]


def _is_cut_off(entry: Entry, case: CheckedCase, cases: Cases) -> bool:
    """Whether another case runs a stored script block, and an assumed failure makes the difference.

    That failure either ends the script before it calls the block, or enters the handler that calls it.
    """
    # A command that was passed the block may really run it.
    is_stored = entry.code == "block-not-run" and not get_argument(entry.why, "passed")
    is_ended = case.stopped and bool(case.forced_failures)
    return is_stored and any(
        (is_ended or other.forced_failures > case.forced_failures) and _runs_block(other, entry.statement)
        for other in cases
    )


def _runs_block(case: CheckedCase, statement: Statement) -> bool:
    """Whether a case runs the script block that contains a command, even if the command changes nothing."""
    if case.stopped or statement.location.file:  # its account may not list the command
        return statement in case.change_statements
    return all(get_argument(entry.why, "entered") for entry in case.idle_entries if entry.statement == statement)


def _without_unsafe_hints(entries: Sequence[Entry]) -> Iterator[Entry]:
    """Do not offer to declare a line or a program harmless if it also runs where its change would be lost."""
    exposed = [entry for entry in entries if entry.code == account.EXPOSED]
    for entry in entries:
        if not isinstance(entry.remedy, HarmlessOffer):
            yield entry
            continue
        program = entry.remedy.program.lower()
        related = (
            risk for risk in exposed if risk.location == entry.location or (program and program in risk.text.lower())
        )
        other = next(related, None)
        if other is None:
            yield entry
        elif other.location != entry.location:  # on the same line, the exposed entry replaces this one
            yield replace(entry, remedy=other.remedy)


def _first_for_each_command(entries: Sequence[Entry]) -> list[Entry]:
    """Cases may skip a command for different reasons, and one is enough."""
    by_command: dict[object, Entry] = {}
    for entry in entries:
        is_idle = entry.code in SKIPPED or entry.status is Status.NOT_REACHED
        by_command.setdefault(entry.line_and_text if is_idle else entry, entry)
    return list(by_command.values())


def _always_skipped(cases: Cases) -> list[Entry]:
    """The commands that an error or an empty list skips in some run, and that no case's default run accounts for."""
    skipped = [{entry.statement for entry in case.verdict.unresolved if entry.code in SKIPPED} for case in cases]
    unreached = [{entry.statement for entry in case.outcome.not_reached} for case in cases]
    any_case_changes = any(case.changes for case in cases)

    @cache
    def is_accounted(statement: Statement, code: str) -> bool:
        """Whether some case does not skip the command: it runs it, or ends normally on a path without it.

        An empty list is not excused by a case that never reaches the loop, which says nothing about its body.
        """
        for case, skipped_here, unreached_here in zip(cases, skipped, unreached, strict=True):
            is_normal = not case.stopped and (case.changes or not any_case_changes)
            may_be_idle = code != account.NO_ELEMENTS or statement not in unreached_here
            has_run = statement in case.executed or statement in case.change_statements
            if statement not in skipped_here and (has_run or (is_normal and may_be_idle)):
                return True
        return False

    entries = distinct(entry for case in cases for entry in case.unresolved if entry.code in SKIPPED)
    return [entry for entry in entries if not is_accounted(entry.statement, entry.code)]


def _never_reached(cases: Cases, unresolved: set[Location]) -> list[Entry]:
    """The commands that no case runs. `unresolved`: the lines that are already reported as unresolved."""
    listed = [{entry.command for entry in case.idle_entries} for case in cases]
    # A case that stops early names only the next command, if that is inside a function or a called file.
    counted = [commands for commands, case in zip(listed, cases, strict=True) if not case.stopped] or listed
    is_repeated = _is_repeated(cases[0].scenario)
    # A command that is listed as not reached may still have run: on another node, or in a case that is not counted.
    executed = {
        at for case in cases if is_repeated or (case.stopped and len(cases) > 1) for at in case.change_statements
    }
    by_command: dict[object, Entry] = {}
    for entry in (entry for case in cases for entry in case.outcome.not_reached):
        if entry.location.main_line in cases[0].routine_lines:
            continue  # the routine of `--fix` has branches for data that a script may never have
        is_idle = (
            all(entry.command in commands for commands in counted)
            and entry.statement not in executed
            and not any(_runs_in_catch(case, entry) for case in cases)
        )
        if is_idle and (len(cases) == 1 or entry.location not in unresolved):
            by_command.setdefault(entry.command, entry)
    return list(by_command.values())


def _runs_in_catch(case: CheckedCase, entry: Entry) -> bool:
    """Whether a case enters the `catch` block around a command and runs it. A harmless one leaves no event."""
    if get_kind(entry.why) != "branch-not-taken.catch":
        return False
    block = replace(get_argument(entry.why, "where").statement, script=entry.location.script)
    is_entered = any(at == block for at, _ in case.facts.handlers)
    return is_entered and all(other.command != entry.command for other in case.idle_entries)


def _doubt_called_handlers(cases: Cases) -> Iterator[Entry]:
    """Yield each write of a called file that an error always skips. A case that omits the call lists only that."""

    def skips(case: CheckedCase, write: Entry) -> bool:
        call = Location(write.location.called_at)
        is_listed = any(each.command == write.command or each.location == call for each in case.idle_entries)
        return is_listed and write.statement not in case.change_statements

    unreached = {entry.command for case in cases for entry in case.outcome.not_reached}
    stopped = [entry for case in cases for entry in case.unresolved if get_argument(entry.why, "unplanned")]
    for write in filter(account.may_write_registry, _first_for_each_command(stopped)):
        if write.location.file and write.command not in unreached and all(skips(case, write) for case in cases):
            yield write


def _is_repeated(scenario: Scenario) -> bool:
    """Whether one script runs on each node, so that a line that one node skips may run on another."""
    texts = [script.text for script in scenario.scripts]
    return len(texts) > 1 and len(set(texts)) == 1


def _too_many_cases(searched: Searched) -> Entry:
    asked = Counter(
        question.location
        for case in searched.cases
        for question in case.questions
        if question.kind is QuestionKind.CONDITION
    )
    lines = join_with_and([str(location) for location, _ in asked.most_common(3)])
    remedy = "split the script into smaller ones"
    if lines:
        remedy = (
            f"settle conditions, such as on {lines}, with 'failsim: assume true' or 'failsim: assume false' comments"
        )
    why = f"only {len(searched.cases):,} of the script's cases were checked, because {searched.left}"
    if searched.left == OUT_OF_TIME:
        remedy = f"raise --within, or {remedy}"
    elif searched.left == NO_TIME_FOR_OWNERS:
        why = f"every case was checked with the stated owners, but {searched.left}"
        remedy = "raise --within"
    return Entry(Status.UNRESOLVED, Location(0), "the script", why, remedy, code=account.TOO_MANY_CASES)


_CONDITION = re.compile_nocase(r"\b(?:if|elseif|switch|while)\b")
_PARAMETERS = re.compile(r"^\s*param\s*\((.*?)\)\s*(?:$|;)(?!\s*[\[$,)\]])", re.IGNORECASE | re.MULTILINE | re.DOTALL)
"""A script's `param(...)` block. The group is the text between the parentheses.

The lookahead skips a `)` that ends a line inside the block, where another parameter or bracket follows.
"""
_MAX_DISTANCE = 6
"""How many lines above a jump the condition that leads to it is looked for."""


def _suggest_input(scenario: Scenario, entry: Entry) -> str:
    """Return a hint that names the argument or condition that keeps a command from running."""
    if entry.code == "what-if":
        return "check the script without -WhatIf"
    if entry.code == "never-called":
        return "call the function with --call 'FUNCTION -Parameter VALUE'"

    # Find the nearest condition above the jump that skips the command, or else above the command itself.
    text, code = (scenario.scripts[0].text, scenario.scripts[0].code) if scenario.scripted else ("", "")
    where = get_argument(entry.why, "where")
    last = where.line if isinstance(where, Location) and not entry.location.file else entry.location.main_line
    above = list(zip(text.split("\n"), code.split("\n"), strict=False))[max(0, last - _MAX_DISTANCE) : last]
    condition = next((line.strip() for line, bare in reversed(above) if _CONDITION.search(bare)), "")

    declared = _PARAMETERS.search(code)
    parameters = {name.lower(): name for name in re.findall(r"\$(\w+)", declared[1] if declared else "")}
    test = condition.partition("{")[0].strip()
    for name in map(str.lower, re.findall(r"\$(\w+)", test)):
        if name in parameters and name not in ("true", "false", "null"):
            return f"pass the argument that makes the change after '--', such as '-- -{parameters[name]}'"
    inputs = "pass arguments after '--', use --on NODE, or correct the values in the cluster file"
    return f"{inputs}, so that the change gets past: {test}" if condition else inputs
