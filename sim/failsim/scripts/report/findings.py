"""A runbook's findings and notes, each with its location. `scripts.report.formats` renders them for editors and CI."""

import os
from collections.abc import Iterable, Iterator, Sequence
from pathlib import PurePath
from typing import NamedTuple

from failsim.cluster.membership import QUORUM_LOST
from failsim.history import events
from failsim.history.account import NOT_UNDONE, NOTHING_CHECKED, REJECTED, UNCHECKED, Entry, Location
from failsim.history.fates import Fate
from failsim.judge import rule_ids
from failsim.judge.conditions import OwnerCondition
from failsim.judge.failures.failure import Failure, Subject
from failsim.judge.fates.write_judgment import write_rule_id
from failsim.judge.findings import warnings
from failsim.judge.findings.lost_settings import LostSetting
from failsim.judge.findings.uneven_nodes import list_uneven_nodes
from failsim.judge.verdict import Verdict
from failsim.judge.wording import inflect, join_with_and
from failsim.report import account
from failsim.scripts.report.changes import describe_changes
from failsim.scripts.report.offline import list_left_offline
from failsim.scripts.report.unanalyzed import has_unanalyzed
from failsim.syntax import lazy_re as re
from failsim.syntax.note_wording import Weight
from failsim.syntax.sequences import distinct

WARNING, NOT_RUN, NOT_REACHED = "warning", "not run", "not reached"
"""The rules for a likely mistake, a command that was not analyzed, and one that was not reached."""

FAILED, NOT_DECIDED = "failed", "not decided"
"""The rules for a failure that concerns no write or command, and for an incomplete check or an unknown cluster."""

ASSUMED, OWNER, TOLERATED = "assumed", "owner", "tolerated"
"""The rules for notes, which are not findings: an assumption, an owner on which a pass depends, a tolerated loss."""

FIRST_LINE = Location(1)
"""The location of a finding that belongs to no line."""

_LEFT_BEHIND = (
    *(rule_ids.LEFT_OFFLINE, rule_ids.CHECKPOINT_REMOVED),
    *(rule_ids.CLUSTER_SERVICE_DISABLED, rule_ids.MISSING_ON_REPLICA),
)
"""The warnings about the state in which a run ends."""

_Mistake = tuple[Location | None, str, str]
"""The location, text and rule id of a warning."""


class LineFinding(NamedTuple):
    """One finding. `rule` is a fate or one of the constants above. `id`: a key of `RULES`; empty for a note.

    `weight`: what a warning or an unreached command does to the result. `summary`: its own clause in the last line.
    """

    location: Location
    rule: str
    message: str
    id: str = ""
    weight: Weight = Weight.NOTE
    summary: str = ""

    @property
    def kind(self) -> str:
        """The fate, or the kind of finding, as people read it. SARIF's id for `not analyzed` stays `not-run`."""
        if self.rule == WARNING and self.weight is not Weight.NOTE:
            return "error" if self.weight is Weight.FAILURE else "inconclusive"
        if self.rule != NOT_RUN:
            return self.rule
        kinds = {NOT_UNDONE: "not undone", NOTHING_CHECKED: "not checked", REJECTED: "may be rejected"}
        return kinds.get(self.id, "not analyzed")

    @property
    def key(self) -> tuple[Location, str]:
        """Its line and rule id. A finding with the key of an earlier one only repeats it."""
        return self.location, self.id

    @property
    def as_note(self) -> LineFinding:
        """The same warning for a run in which a command or the cluster is made to fail. The operator sees that."""
        return self if self.id == rule_ids.QUORUM_LOST else self._replace(weight=Weight.NOTE, summary="")

    @property
    def as_uncertain(self) -> LineFinding:
        """The same warning for a run with an unresolved line, which may be the one that puts it right."""
        return self.as_note if self.id in _LEFT_BEHIND else self

    @property
    def label(self) -> str:
        """The kind with its rule id, if it has one."""
        return label_kind(self.kind, self.id) if self.id else self.kind


def make_warning(location: Location | None, message: str, rule: str) -> LineFinding:
    """Return a warning with the usual weight of its rule."""
    return LineFinding(location or FIRST_LINE, WARNING, message, rule, rule_ids.WEIGHTS[rule])


def label_kind(kind: str, rule: str) -> str:
    """The kind of a row with its rule id, unless they are the same words."""
    return kind if rule in (kind.replace(" ", "-"), kind.removeprefix("may be ")) else f"{kind} ({rule})"


def findings(verdict: Verdict) -> Iterator[LineFinding]:
    """Yield the changes that do not survive, the other failures, the warnings and the skipped commands."""
    yield from distinct(_list_failing_writes(verdict))
    for failure in verdict.failed:
        if failure.subject is Subject.COMMANDS:
            yield LineFinding(failure.location or FIRST_LINE, str(Fate.REJECTED), failure.why, str(Fate.REJECTED))
        elif failure.subject is Subject.SETTINGS:
            for lost in select_lost_settings(verdict, failure):
                yield LineFinding(lost.location or FIRST_LINE, str(Fate.LOST), lost.text, rule_ids.LOST_SETTING)
        elif failure.write is None:
            yield LineFinding(failure.location or FIRST_LINE, FAILED, str(failure), rule_ids.UNFINISHED)
    yield from list_warnings(verdict)
    yield from _convert_entries(verdict.unresolved, NOT_RUN)
    yield from _convert_entries(verdict.not_reached, NOT_REACHED)


def select_lost_settings(verdict: Verdict, failure: Failure) -> list[LostSetting]:
    """The lost settings that a failure stands for."""
    return [
        lost for lost in verdict.lost_settings if (lost.resource, lost.location) == (failure.name, failure.location)
    ]


def _list_failing_writes(verdict: Verdict) -> Iterator[LineFinding]:
    cases = verdict.uncertainty.cases
    conditions = dict(cases.conditions if cases else ())
    for write, location, _, text in describe_changes(verdict):
        if write.fails:
            error = verdict.monitor.refused.get(write.event.command)
            message = f"{text} (fails with {error.name})" if error and write.fate is Fate.REJECTED else text
            if write.fate is Fate.SUPERSEDED:
                message += ", and would not have survived a failover"
            if location in conditions:
                message += f"; the line runs if {conditions[location]}"
            rule = write_rule_id(verdict.judged(write.id))
            yield LineFinding(location or FIRST_LINE, str(write.fate), message, rule)


def list_warnings(verdict: Verdict) -> list[LineFinding]:
    """The likely mistakes of a run, and the resources that it leaves offline.

    What a disturbed run does not undo is judged for all runs together (`not-undone`), and is not listed here.
    """
    doubts = warnings.find_write_warnings(verdict.history) if verdict.doubts else {}
    doubtful = (write for write in verdict.listed_writes if write.id in doubts)
    mistakes = [(write.location, doubts[write.id].text, doubts[write.id].id) for write in doubtful]
    mistakes += [
        (verdict.writes[overwrite.write].location, overwrite.text, rule_ids.STALE_OVERWRITE)
        for overwrite in verdict.overwrites
    ]
    locations = verdict.monitor.locations
    if not verdict.monitor.is_disturbed:
        for command, text in warnings.find_removal_warnings(verdict.history).items():
            mistakes.append((locations.get(command), text, rule_ids.CHECKPOINT_REMOVED))
        for command, text in verdict.unverified_copies.items():
            mistakes.append((locations.get(command), text, rule_ids.UNVERIFIED_COPY))
        mistakes += list_uneven_nodes(verdict.monitor)
    mistakes += _find_quorum_loss(verdict)
    for note, command in verdict.monitor.facts.risky_commands.items():
        mistakes.append((locations.get(command), note.message, rule_ids.RISKY_SETTING))

    found = [make_warning(*mistake) for mistake in distinct(mistakes)]
    for left in list_left_offline(verdict):
        warning = make_warning(left.location, left.message, rule_ids.LEFT_OFFLINE)
        found.append((warning if left.is_unintended else warning.as_note)._replace(summary=left.summary))
    return [warning.as_uncertain for warning in found] if has_unanalyzed(verdict) else found


def _find_quorum_loss(verdict: Verdict) -> Iterator[_Mistake]:
    """The first command that takes down a node that the cluster needs. What happens after a fault is not its doing."""
    nodes_down: list[str] = []
    blamed_command = latest_change = None
    for event in verdict.history:
        if isinstance(event, events.Fault):
            return
        if isinstance(event, events.Command) and event.is_change and event.error is None:
            latest_change = event.id
            # `shutdown /r`, `Restart-Computer`, `net stop clussvc`, `Stop-ClusterNode` or `cluster node /stop`
            if re.search_nocase(r"shutdown|-Computer\b|clussvc|Stop-ClusterNode|/stop", event.text):
                blamed_command = event.id
        elif isinstance(event, events.NodeState):
            nodes_down = [node for node in nodes_down if node != event.node]
            if event.state == "Down":
                nodes_down.append(str(event.node))
                blamed_command = blamed_command or latest_change  # the text decides only which line is named

        is_lost = isinstance(event, events.EventLog) and event.event_id == QUORUM_LOST
        if blamed_command is not None and nodes_down and (is_lost or len(nodes_down) == len(verdict.begin.nodes) > 1):
            outage = f"{join_with_and(nodes_down)} {inflect(len(nodes_down), 'is', 'are')} down"
            text = f"The cluster loses quorum while {outage}, so every role stops."
            yield verdict.monitor.locations.get(blamed_command), text, rule_ids.QUORUM_LOST
            return


def _convert_entries(entries: Iterable[Entry], rule: str) -> Iterable[LineFinding]:
    """A finding with this rule for each entry of the account, without duplicates."""
    converted = []
    for entry in entries:
        if entry.code == REJECTED:  # these are failures
            continue
        location = entry.location if entry.location.line else FIRST_LINE
        own_rule = NOT_DECIDED if entry.is_about_cluster and rule == NOT_RUN else rule
        weight = Weight.DOUBT if entry.code == UNCHECKED else Weight.NOTE
        message = account.describe_entry(entry)
        converted.append(LineFinding(location, own_rule, message, rule_ids.entry_rule_id(entry), weight))
    return dict.fromkeys(converted)


def merge_findings(
    verdicts: Iterable[Verdict],
    left: Iterable[str],
    unresolved: Iterable[Entry] = (),
    not_reached: Iterable[Entry] = (),
) -> list[LineFinding]:
    """Merge the findings of several runs, keeping those of the first run for each line, rule and id.

    Then add the check's skipped commands, and the reasons why it is incomplete (`left`).
    """
    merged: list[LineFinding] = []
    for verdict in verdicts:
        known = {(finding.location, finding.rule, finding.id) for finding in merged}
        for finding in findings(verdict):
            is_new = (finding.location, finding.rule, finding.id) not in known
            if is_new and finding.rule not in (NOT_RUN, NOT_REACHED):
                merged.append(finding)

    merged += [*_convert_entries(unresolved, NOT_RUN), *_convert_entries(not_reached, NOT_REACHED)]
    merged += [LineFinding(FIRST_LINE, NOT_DECIDED, reason, rule_ids.INCOMPLETE_CHECK) for reason in left]
    return list(distinct(merged))


def weigh_findings(shown: Iterable[LineFinding], weighed: Sequence[LineFinding]) -> list[LineFinding]:
    """Combine the findings of the runs that a report shows with the warnings of all cases, whose weights count."""
    heaviest: dict[tuple[Location, str], LineFinding] = {}
    for warning in sorted(weighed, key=lambda each: (list(Weight).index(each.weight), not each.summary)):
        heaviest.setdefault(warning.key, warning)

    combined = []
    for finding in shown:
        other = heaviest.get(finding.key)
        if finding.rule != WARNING:
            combined.append(finding)
        elif other is None:
            combined.append(finding.as_note)
        else:
            is_alike = (other.weight, other.summary) == (finding.weight, finding.summary)
            combined.append(finding if is_alike else other)
    known = {finding.key for finding in combined}
    return list(distinct((*combined, *(heaviest[each.key] for each in weighed if each.key not in known))))


def notes(
    assumptions: Iterable[Entry], conditions: Iterable[OwnerCondition] = (), *, passed: bool = True
) -> list[LineFinding]:
    """The assumptions of a result. These are kept apart from findings, because a CI may fail on any finding."""
    owners = (
        LineFinding(FIRST_LINE, OWNER, account.format_guarded_condition(owner, passed=passed)) for owner in conditions
    )
    return [*_convert_entries(assumptions, ASSUMED), *owners]


def locate_finding(location: Location, message: str, file: str) -> tuple[str, int, str]:
    """The file and line of a finding, and its message. A called file is named from the procedure's folder."""
    if not location.file:
        return file, location.line, message
    if not PurePath(location.file).suffix:  # the text of an option, such as --call
        return file, location.main_line, f"{message} (in {location.file})"
    path = PurePath(file)
    called = f"{message} (called from {path.name} line {location.called_at})"
    return os.path.normpath(path.parent / location.file), location.line, called
