"""The verdict on a run: every write's fate and story, the anomalies, and whether what was expected holds.

Made from a history alone; `to_json` is the document of `failsim run --json`.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Any

from failsim.history import events
from failsim.history.account import Entry, Location, Status
from failsim.history.events import AnyEvent
from failsim.history.lines import digest
from failsim.history.verdict import Cause, Fate
from failsim.judge.advice import Advice, Rules, going_on
from failsim.judge.anomalies import Anomaly, anomalies
from failsim.judge.doubts import doubts, left_out
from failsim.judge.expectations import Failure, failures
from failsim.judge.fate import judge
from failsim.judge.judged import Judged
from failsim.judge.monitor import Monitor, watched
from failsim.judge.reading import Reading
from failsim.judge.result import decide
from failsim.judge.telling import MANY
from failsim.judge.tool import Tool
from failsim.judge.why import why
from failsim.registry import KeyPath, KeyTree, as_typed
from msgspec import structs

Adviser = Callable[["Verdict", int], Advice]
"""Who can have the run again: says of a write what is to be done instead, having tried it."""


@dataclass(frozen=True, slots=True, kw_only=True)
class WriteVerdict:
    """One write and what became of it. Times are in microseconds; `key` is a full path, below `HKLM`.

    `why` and `advice` are found when they are asked for: an advice is tried, which costs runs. `others`: so many more
    of the same command fared alike, and are told with it (`Verdict.told`).
    """

    id: int
    label: str | None
    at: int
    by: str
    node: str
    key: str
    value: str | None
    change: str
    fate: Fate
    cause: Cause | None
    undone_at: int | None
    undone_on: str | None
    command: str
    others: int = 0
    _verdict: Verdict = field(repr=False, compare=False)

    @property
    def why(self) -> tuple[str, ...]:
        """Its story, a sentence each, in time order."""
        first, *rest = self._verdict.story(self.id)
        if self.others:
            first = f"{first.removesuffix('.')}, and {self.others:,} more by the same command."
        return first, *rest

    @property
    def survives(self) -> bool:
        """Whether it is kept or superseded; in a procedure, superseded counts only if it would have been kept."""
        return self._verdict.judged(self.id).survives

    @property
    def location(self) -> Location | None:
        """Where its command is written; None for a history that was read from a file."""
        monitor = self._verdict.monitor
        return monitor.locations.get(monitor.courses[self.id].event.command)

    @property
    def doubt(self) -> str | None:
        """Why it may not be meant, whatever becomes of it, in a sentence of its story."""
        return self._verdict.doubts.get(self.id)

    @property
    def advised(self) -> Advice:
        """What should have been done instead, and what that comes to."""
        return self._verdict.advised(self.id)

    @property
    def advice(self) -> tuple[str, ...]:
        """The commands of it; empty where none would have helped."""
        return self.advised.commands

    def to_json(self) -> dict[str, Any]:
        """The write as `run --json` has it."""
        seconds = None if self.undone_at is None else self.undone_at / 1_000_000
        location = self.location
        return {
            "id": self.id,
            "label": self.label,
            **({**location.to_json(), "location": str(location)} if location is not None and location.file else {}),
            "at": self.at / 1_000_000,
            "by": self.by,
            "node": self.node,
            "key": self.key,
            "value": self.value,
            "change": self.change,
            "fate": str(self.fate),
            "cause": None if self.cause is None else str(self.cause),
            **({"survives": False} if self.fate.survives and not self.survives else {}),
            "undone_at": seconds,
            "undone_on": self.undone_on,
            "why": list(self.why),
            "advice": list(self.advice),
            "advised": self.advised.to_json(),
        }


ADVISED = (Fate.LOST, Fate.STRANDED, Fate.UNPROTECTED, Fate.UNKNOWN)
"""The fates of writes for which something is to be done instead."""


class WriteGroup:
    """The writes of one label. `fate`, `cause`, `why` and `advice` are theirs where they agree."""

    def __init__(self, label: str, writes: Sequence[WriteVerdict]) -> None:
        self.label = label
        self._writes = tuple(writes)

    def __repr__(self) -> str:
        fates = dict.fromkeys(f"{each.fate} ({each.cause})" if each.cause else f"{each.fate}" for each in self)
        return f"<{self.label}: {' and '.join(fates)}>"

    def __iter__(self) -> Iterator[WriteVerdict]:
        return iter(self._writes)

    def __len__(self) -> int:
        return len(self._writes)

    @property
    def fate(self) -> Fate | None:
        """The fate that all of them have, None where they differ."""
        fates = {write.fate for write in self._writes}
        return fates.pop() if len(fates) == 1 else None

    @property
    def cause(self) -> Cause | None:
        """The cause that all of them have, None where they differ or have none."""
        causes = {write.cause for write in self._writes}
        return causes.pop() if len(causes) == 1 else None

    @property
    def why(self) -> tuple[str, ...]:
        """The story of the first that did not stay, or of the first."""
        return self._telling.why

    @property
    def advice(self) -> tuple[str, ...]:
        """The advice for each of them, once: what one command did is advised as a whole."""
        return tuple(line for lines in dict.fromkeys(write.advice for write in self._writes) for line in lines)

    @property
    def advised(self) -> Advice:
        """What the commands of `advice` come to: that of the first that has some."""
        return next((write.advised for write in self._writes if write.advice), self._telling.advised)

    @property
    def _telling(self) -> WriteVerdict:
        bad = (write for write in self._writes if not write.survives)
        return next(bad, self._writes[0])


class Writes:
    """The writes of a run: by id, or by label; iterates over all in the order in which they were made."""

    def __init__(self, all_writes: Sequence[WriteVerdict], labels: dict[str, list[int]]) -> None:
        self._by_id = {write.id: write for write in all_writes}
        self._labels = labels

    def __repr__(self) -> str:
        return f"<writes: {', '.join(dict.fromkeys(write.label or f'{write.id}' for write in self))}>"

    def __getitem__(self, name: str | int) -> Any:
        """A WriteGroup for a label, a WriteVerdict for an id. Raises KeyError."""
        if isinstance(name, int):
            return self._by_id[name]
        return WriteGroup(name, [self._by_id[write] for write in self._labels[name]])

    def __contains__(self, name: object) -> bool:
        return name in self._labels or name in self._by_id

    def __iter__(self) -> Iterator[WriteVerdict]:
        return iter(self._by_id.values())

    def __len__(self) -> int:
        return len(self._by_id)

    @property
    def labels(self) -> tuple[str, ...]:
        """The labels of steps that made a write."""
        return tuple(self._labels)


class Verdict:
    """What a history comes to. `replay` is a token that repeats the run, empty for a history from elsewhere.

    `file` is the scenario's path as given; the history knows only its last part, which is the same from everywhere.
    `diverged`: where a run that was to take given choices could not, None where it did or was free.
    `adviser`: tries an advice by running again; without one (a history that nobody can repeat) the rules advise alone.
    """

    def __init__(
        self,
        history: Sequence[AnyEvent],
        replay: str | Callable[[], str] = "",
        file: str | None = None,
        diverged: str | None = None,
        adviser: Adviser | None = None,
        monitor: Monitor | None = None,
    ) -> None:
        self.history = tuple(history)
        self._replay = replay
        self._adviser = adviser
        self._advised: dict[int, Advice] = {}
        self._judged: dict[int, Judged] = {}
        self.diverged = diverged
        self.monitor = watched(self.history) if monitor is None else monitor
        self.begin = self.monitor.begin
        self.file = self.begin.file if file is None else file

    def __repr__(self) -> str:
        return f"<run of {self.file or self.begin.scenario!r}: failsim replay {self.replay}>"

    @cached_property
    def reading(self) -> Reading:
        """What was when: for stories, advice and reports."""
        return Reading(self.history, self.monitor)

    @cached_property
    def replay(self) -> str:
        """The token that repeats the run."""
        return self._replay if isinstance(self._replay, str) else self._replay()

    @cached_property
    def fates(self) -> dict[str, tuple[tuple[Fate, Cause | None], ...]]:
        """Fate and cause of each write of each label: what a run comes to, without the stories."""
        found = {}
        for label, writes in self.monitor.by_label().items():
            judged = map(self.judged, writes)
            found[label] = tuple((each.fate, each.cause) for each in judged)
        return found

    @cached_property
    def writes(self) -> Writes:
        """Every write, judged and told."""
        return Writes([self._write(write) for write in self.monitor.courses], self.monitor.by_label())

    @cached_property
    def told(self) -> tuple[WriteVerdict, ...]:
        """The writes that people read of: all, but of the many that one command made and that fared alike the first."""
        alike: dict[tuple[object, ...], list[WriteVerdict]] = {}
        for write in self.writes:
            command = self.monitor.courses[write.id].event.command
            alike.setdefault((command, write.fate, write.survives, write.cause, write.undone_at), []).append(write)
        found = [each if len(each) <= MANY else [replace(each[0], others=len(each) - 1)] for each in alike.values()]
        return tuple(sorted((write for each in found for write in each), key=lambda write: write.id))

    @cached_property
    def rules(self) -> Rules:
        """What the documents advise, untried."""
        return Rules(self.reading)

    @cached_property
    def anomalies(self) -> tuple[Anomaly, ...]:
        """What went wrong in the run as a whole."""
        return anomalies(self.monitor, self.ended_at)

    @cached_property
    def failures(self) -> tuple[str, ...]:
        """Every expectation that does not hold, one line each."""
        return tuple(dict.fromkeys(map(str, self.failed)))

    @cached_property
    def failed(self) -> tuple[Failure, ...]:
        """The same as data."""
        return failures(self.monitor, self.judged, self.anomalies)

    @property
    def passed(self) -> bool | None:
        """Whether every expectation holds, and every step was run; None where none fails but a line was passed over."""
        return decide(failures=self.failures, unresolved=self.unresolved)

    @property
    def ended_at(self) -> int:
        """When the run ended, in microseconds."""
        return self.history[-1].at

    def advised(self, write: int) -> Advice:
        """What should have been done instead of the command that made the write."""
        if write not in self._advised:
            if self._adviser is None or self.judged(write).fate not in ADVISED:
                found = self.rules.advice(write)
            else:
                found = self._adviser(self, write)
            then, shell = going_on(self.reading, write, found.commands), found.shell or Tool(self.begin.profile).shell
            self._advised[write] = structs.replace(found, then=then, shell=shell)
        return self._advised[write]

    def story(self, write: int) -> tuple[str, ...]:
        """What became of the write, a sentence each, in time order."""
        judged = self.judged(write)
        made, *became = why(self.reading, write, judged)
        told = (made, *([self.doubts[write]] if write in self.doubts else []), *became)
        if judged.fate in (Fate.LOST, Fate.STRANDED):
            return *told, *self.advised(write).why_none()
        return told

    @cached_property
    def doubts(self) -> dict[int, str]:
        """What may not be meant, though it survives, by the write's id."""
        return doubts(self.history)

    @property
    def warnings(self) -> tuple[tuple[str | None, str], ...]:
        """What survives, or writes nothing, and may still not be meant: the label of what did it, and a sentence."""
        commands = self.monitor.commands
        found = [(write.label, write.doubt) for write in self.told if write.doubt is not None]
        found += [(commands[command].label, said) for command, said in left_out(self.history).items()]
        return tuple(dict.fromkeys(found))

    def judged(self, write: int) -> Judged:
        """The fate and cause of a write, without its story."""
        if write not in self._judged:
            self._judged[write] = judge(self.monitor, write)
        return self._judged[write]

    def _write(self, write: int) -> WriteVerdict:
        course = self.monitor.courses[write]
        event = course.event
        command = self.monitor.commands[event.command]
        judged = self.judged(write)
        undoing = course.undone if judged.fate is Fate.LOST else None
        assert event.node is not None
        return WriteVerdict(
            id=write,
            label=command.label,
            at=event.at,
            by=command.by,
            node=event.node,
            key=as_typed(event.key),
            value=event.value,
            change=event.change,
            fate=judged.fate,
            cause=judged.cause,
            undone_at=None if undoing is None else undoing.at,
            undone_on=None if undoing is None else undoing.node,
            command=command.text,
            _verdict=self,
        )

    @property
    def resources(self) -> dict[str, dict[str, str]]:
        """State and node of each resource at the end; an offline one is at the owner of its group."""
        monitor = self.monitor
        return {
            name: {"state": monitor.around[name][0], "node": monitor.around[name][1]}
            for name in monitor.resources
            if name not in monitor.deleted
        }

    @cached_property
    def unresolved(self) -> tuple[Entry, ...]:
        """The commands that could change something and whose effect is unknown. Any of them rules out a pass."""
        found = self.monitor.entries(Status.UNRESOLVED)
        known = {(each.step, each.text, each.why) for each in found}
        recorded = (  # a history from a file has no account
            Entry(Status.UNRESOLVED, Location(event.line), event.text, event.why, step=event.step)
            for event in self.history
            if isinstance(event, events.PassedOver) and (event.step, event.text, event.why) not in known
        )
        return *found, *dict.fromkeys(recorded)

    @property
    def not_reached(self) -> tuple[Entry, ...]:
        """The commands that could change something and did not run, each for a known reason."""
        return self.monitor.entries(Status.NOT_REACHED)

    @property
    def assumptions(self) -> tuple[Entry, ...]:
        """What the result assumes about single commands, such as those that the user declared harmless."""
        return self.monitor.entries(Status.ASSUMED)

    @cached_property
    def passed_over(self) -> tuple[events.PassedOver, ...]:
        """The unresolved commands as events. Those that only the account has get the id and time of the last event."""
        recorded = {
            (event.step, event.line, event.text, event.why): event
            for event in reversed(self.history)
            if isinstance(event, events.PassedOver)
        }
        last = self.history[-1]
        return tuple(
            recorded.get((step, line, text, why))
            or events.PassedOver(
                id=last.id, at=last.at, node=None, because=(), step=step, line=line, text=text, why=why
            )
            for step, line, text, why in dict.fromkeys(
                (each.step, each.location.main_line, each.text, each.why) for each in self.unresolved
            )
        )

    @cached_property
    def undecided(self) -> tuple[str, ...]:
        """The same in words, a line each, with its remedy. Any of them rules out a pass."""
        ran = {write.location for write in self.writes} if self.unresolved else set()
        return tuple(
            f"{each.location} {'is in doubt' if each.location in ran else 'was not run'}: {each.text} ({each.why})"
            + (f"; {each.remedy}" if each.remedy else "")
            for each in self.unresolved
        )

    def to_json(self) -> dict[str, Any]:
        """The document of `failsim run --json`."""
        begin = self.begin
        return {
            "scenario": begin.scenario,
            "file": self.file,
            "seed": begin.seed,
            "profile": begin.profile,
            "policy": begin.policy,
            "ended_at": self.ended_at / 1_000_000,
            "passed": self.passed,
            "failures": list(self.failures),
            "writes": [write.to_json() for write in self.writes],
            "anomalies": [
                {"kind": str(each.kind), "at": each.at / 1_000_000, "node": each.node, "detail": each.detail}
                for each in self.anomalies
            ],
            "resources": self.resources,
            "checkpoints": self._checkpoints(),
            "registry": self._registry(),
            "history_sha256": digest(self.history),
            "replay": self.replay,
            **{
                name: [entry.to_json() for entry in entries]
                for name, entries in (
                    ("passed_over", self.unresolved),
                    ("not_reached", self.not_reached),
                    ("assumptions", self.assumptions),
                )
                if entries
            },
            **({} if self.diverged is None else {"diverged": self.diverged}),
        }

    def _checkpoints(self) -> dict[str, Any]:
        found: dict[str, Any] = {}
        saved_at = {(each.resource, each.key, each.version): each.at for each in self.reading.saves}
        for span in self.reading.spans:
            if span.last is not None:
                continue
            image = self.monitor.newest.get((span.resource, span.key))
            if image is None:
                continue
            at = saved_at.get((span.resource, span.key, image.version), 0)
            found.setdefault(span.resource, {})[str(span.key)] = {
                "version": image.version,
                "saved_at": at / 1_000_000,
                "values": _flat(image.tree),
            }
        return found

    def _registry(self) -> dict[str, Any]:
        """For each node every key that a checkpoint covers or a write touched, with the keys below it."""
        roots = {span.physical for span in self.reading.spans}
        roots |= {event.key for _, event in self.reading.writes.values()}
        found: dict[str, Any] = {}
        for node in self.begin.nodes:
            keys: dict[str, Any] = {}
            for root in sorted(roots):
                place = self.monitor.place_of(node, root)
                tree = place.tree.at(root)
                for names, key in () if tree is None else tree.walk():
                    path = KeyPath((*root.names, *names))
                    keys[as_typed(path)] = {name or "(default)": value.to_json() for name, value in key.values.items()}
            found[node] = keys
        return found


def _flat(tree: KeyTree) -> dict[str, Any]:
    """Values by name, those of subkeys as `Sub\\Name`."""
    return {
        "\\".join((*names, name or "(default)")): value.to_json()
        for names, key in tree.walk()
        for name, value in key.values.items()
    }
