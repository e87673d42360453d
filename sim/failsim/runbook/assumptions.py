"""The warnings and assumptions that the model records in the cases of a procedure.

Limits:   other settings are tried in the cases that the report shows, each in its default timing.
"""

from collections.abc import Iterable, Iterator
from itertools import takewhile

from failsim.explore.assumed_settings import list_assumed_settings
from failsim.explore.deciding import find_deciding
from failsim.history.events import Fault, NodeState, Power
from failsim.history.notes import ASSUMED_SETTING, ScenarioNote
from failsim.runbook.rule import Decision


def collect_notes(decision: Decision, disturbed: Iterable[Decision]) -> tuple[ScenarioNote, ...]:
    """The notes of all cases. An assumption that decides the result replaces the recorded one."""
    deciding = {note.key: note for note in _list_deciding(decision)}
    cases = [case for each in (decision, *disturbed) for case in each.cases]
    notes = (note for case in cases for note in (*case.verdict.scenario_notes, *case.outcome.scenario_notes))
    recorded = dict.fromkeys(notes)
    return *(note for note in recorded if note.is_warning or note.key not in deciding), *deciding.values()


def _list_deciding(decision: Decision) -> Iterator[ScenarioNote]:
    """These settings matter only if the procedure itself takes a node down. The failover after it is only a test."""
    for case in decision.shown if decision.passed else decision.shown[:1]:
        own = list(takewhile(lambda event: not isinstance(event, Fault), case.verdict.history))
        if any(isinstance(event, Power) or (isinstance(event, NodeState) and event.state == "Down") for event in own):
            yield from find_deciding(case.scenario, [{}], decision.settings.policy, skipped=("quorum.model",))
            # A loss of quorum fails a procedure, but is not part of the verdicts that `find_deciding` compares.
            for setting in list_assumed_settings(case.scenario, own):
                if setting.key == "quorum.model":
                    text = f"Assumed: {setting.assumed}. Set {setting.setting}."
                    yield ScenarioNote(ASSUMED_SETTING, setting.key, 0, text, brief=text)
