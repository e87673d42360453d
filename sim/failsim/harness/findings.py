"""The findings about applications. Like any warning, each decides a result by its weight, unless it is accepted."""

from collections import Counter
from collections.abc import Iterator

from failsim.harness.callbacks import Condition
from failsim.history.events import Cell
from failsim.history.notes import (
    ABNORMAL_EXIT,
    REVERTED_CHANGE,
    UNPROTECTED_STATE,
    ScenarioNote,
    ScenarioNotes,
    list_accepted,
    make_warning,
)
from failsim.judge.fates.application_writes import find_overwrites, list_unprotected_state
from failsim.judge.verdict import Verdict
from failsim.registry import as_typed
from failsim.syntax.note_wording import Weight
from failsim.syntax.sequences import distinct


class Findings:
    """The findings of a simulation."""

    def __init__(self) -> None:
        self.notes: dict[tuple[str, str], ScenarioNote] = {}
        self.exits: Counter[tuple[str, str]] = Counter()  # the abnormal ones, by resource and reason
        self.is_down: dict[tuple[str, str], Condition] = {}  # whether such an exit still keeps its application down
        self.inherited: ScenarioNotes = ()  # those of the run without a crash, which may come after its last write
        self.reads: set[Cell] = set()  # the values, and the missing keys, that applications have tried to read
        self.assumption = ""  # what decides the state after a power loss, but is not documented

    def add(self, code: str, key: str, message: str, weight: Weight | None = None) -> None:
        """Add a finding, unless there is one with this code and key. Any thread may call this."""
        self.notes.setdefault((code, key), make_warning(code, key, message, weight=weight))

    def list_warnings(self, verdict: Verdict) -> ScenarioNotes:
        """Return the findings so far, except those in the cluster's `accept_warnings`."""
        notes = [*self._derive(verdict), *self.notes.values()]
        own = {(note.code, note.key) for note in notes}
        notes += (note for note in self.inherited if (note.code, note.key) not in own)
        accepted = list_accepted(verdict.scenario_notes)
        return distinct(note for note in notes if note.code not in accepted)

    def _derive(self, verdict: Verdict) -> Iterator[ScenarioNote]:
        commands = verdict.monitor.commands
        for revert in find_overwrites(verdict.history, commands, reverts=True):
            where = verdict.name_source(revert.write)
            yield make_warning(REVERTED_CHANGE, where, f"{where}: {revert.text}")
        for write in list_unprotected_state(verdict.monitor, self.reads):
            where = verdict.name_source(write.write)
            path = "\\".join(filter(None, (as_typed(write.key), write.value)))
            text = f"{where}: {commands[write.command].by} keeps state outside its checkpoints, in {path}."
            yield make_warning(UNPROTECTED_STATE, where, f"{text} Move it to a checkpointed key, or add a checkpoint.")
        for (resource, reason), count in self.exits.items():
            times = f" {count} times" if count > 1 else ""
            message = f"The application of {resource} failed{times}:\n{reason}"
            is_down = self.is_down.get((resource, reason))
            weight = Weight.NOTE if is_down and is_down() else None  # the result already fails with this traceback
            yield make_warning(ABNORMAL_EXIT, resource, message, weight=weight)


def select_deciding(findings: ScenarioNotes) -> ScenarioNotes:
    """Return the findings that rule out a pass."""
    return tuple(note for note in findings if note.weight in (Weight.FAILURE, Weight.DOUBT))
