r"""A runbook: a text of commands as an engineer types them, and the scenario that it comes to on a cluster.

Where:    on `on`, or where the text says: `Enter-PSSession NODE2` ... `exit`, `Invoke-Command NODE1,NODE2 { ... }`,
          `psexec \\NODE2 ...`, `winrs -r:NODE2 ...`, behind the prompt `[NODE2]: PS C:\>`.
When:     a pace after the line before has completed, and what `timeout`, `Start-Sleep` and `ping -n` wait besides.
Ignored:  what only prints; where there are prompts, a line without one that begins with no command: it is output.
Errors:   `ScenarioError`, with the runbook's own line and column. What sets, decides or repeats makes a text a script
          (`failsim.scenario.scripted`), and is an error here.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from functools import lru_cache
from pathlib import Path, PureWindowsPath
from typing import Any, NamedTuple

from failsim.cluster.profile import Profile, Span, Window
from failsim.history.expect import Expect, ExpectedWrite
from failsim.history.verdict import Fate
from failsim.scenario.document import Item, Kind, ScenarioError, compose, item_of
from failsim.scenario.loading.source import Beside
from failsim.scenario.loading.steps import Steps
from failsim.scenario.model import Scenario
from failsim.scenario.not_here import PROMPT
from failsim.scenario.times import LONGEST, format_time, parse_time
from failsim.scenario.typed import LEAVES, REMARK, SESSION, Typed, begins_a_command, lines, text_of, tool_of
from failsim.scenario.words import CommandError
from failsim.scenario.written import write
from failsim.shells.line import Piece, pieces, shell_for
from failsim.shells.surroundings import names_of
from msgspec.structs import replace

RUNBOOK_FILE = Kind("a runbook is a text of commands", (".txt", ".cmd", ".bat", ".ps1"))

SURVIVES = (Fate.KEPT, Fate.SUPERSEDED)
"""The fates of a write that is still there, or that a later line replaced."""


def parse_pace(text: str) -> Span:
    """The time from line to line, `30s`, or any within `5s-10min`, in microseconds. Raises ValueError."""
    low, dash, high = text.partition("-")
    if not dash:
        return parse_time(low)
    if parse_time(low) > parse_time(high):
        raise ValueError("the window ends before it begins; put the shorter time first")
    return Window(parse_time(low), parse_time(high))


class Line(NamedTuple):
    """A command of the runbook: `after` at least and at most so many microseconds, typed on `node`."""

    command: Typed
    after: tuple[int, int]
    node: str | None
    label: str


class Runbook:
    """What a text has typed on a cluster; the steps and expectations of that cluster's scenario are not taken."""

    def __init__(self, data: bytes, file: str, cluster: Scenario, *, on: str | None, pace: Span) -> None:
        """`file`: how errors call the text; the files that it names stand beside it. Raises ScenarioError."""
        self.cluster = cluster
        self.lines: list[Line] = []
        self._source = Beside(file, Path(file).parent)
        self._source.code_page = cluster.code_page
        self._pace = (pace.low, pace.high) if isinstance(pace, Window) else (pace, pace)
        self._passed = (0, 0)
        self._nodes: list[tuple[str | None, ...]] = [(on,)]
        typed = list(lines(text_of(data, file, cluster.code_page)))
        pasted = any(PROMPT.match(line.value) for line in typed)
        for line in typed:
            prompt = PROMPT.match(line.value)
            if prompt is not None:
                nodes = self._named(line, *prompt.span("node")) if prompt["node"] else self._nodes[-1]
                shown = prompt[0].partition(">")[0]
                self._read(line.cut(prompt.end()), nodes, powershell="PS" in shown.upper().split())
            elif not pasted or begins_a_command(line):
                self._read(line, self._nodes[-1])
        if not self.lines:
            raise ScenarioError(file, 1, 1, "has no command; 'reg add HKLM\\SOFTWARE\\... /f' on a line would be one")

    def scenario(self, made: Collection[tuple[int, str | None]] = (), failing: str | None = None) -> Scenario:
        """The scenario. `made`: the steps (from 0) whose writes are to survive. `failing`: who dies afterwards."""
        writing = {number for number, _ in made}
        steps = [_step(line, first=not number, labelled=number in writing) for number, line in enumerate(self.lines)]
        if failing is not None:
            low, high = (passed + pace for passed, pace in zip(self._passed, self._pace, strict=True))
            steps.append(item_of({**_when((low, high), first=False), "fault": "crash", "node": failing}))
        labels = [self.lines[number].label for number in sorted(writing)]
        found = replace(
            self.cluster,
            title=self._title(failing),
            about="",
            steps=Steps(self._source, self.cluster.cluster).steps(Item(steps, 1, 1), None),
            until=None,
            choices={},
            expect=Expect(writes={label: ExpectedWrite(SURVIVES) for label in labels}),
            file="",
            sha256="",
            text="",
            remarks=tuple(self._source.remarks),
        )
        return (
            found
            if self._source.read or not self.cluster.text
            else replace(found, text=as_text(found, self.cluster, [step.data() for step in steps]))
        )

    def _title(self, failing: str | None) -> str:
        """What is typed where, how fast, and what follows."""
        name, of = (PureWindowsPath(file).name for file in (self._source.file, self.cluster.file))
        pace = " to ".join(format_time(time) for time in dict.fromkeys(self._pace))
        then = "" if failing is None else f", then {failing} loses power"
        return f"{name} on the cluster of {of or self.cluster.title}: {pace} from line to line{then}"

    def _read(self, line: Typed, nodes: tuple[str | None, ...], *, powershell: bool = False) -> None:
        """Take a line, typed on these nodes: it leads to another node or back, or is a step or several."""
        if not line.value or REMARK.match(line.value) or line.value.startswith(":"):
            return
        if tool_of(line) in LEAVES:
            self._nodes = self._nodes[:-1] or self._nodes
            return
        opened = SESSION.fullmatch(line.value)
        if opened is not None:
            self._pass(line, *self._pace)
            self._nodes.append(self._named(line, *opened.span("nodes")))
            return
        names = names_of(self.cluster.cluster)
        try:
            found = pieces(
                line.value, "powershell" if powershell else shell_for(line.value), names, nodes[0] or names.nodes[0]
            )
        except CommandError as error:
            raise self._source.fail(line, error.problem, error.offset) from None
        if found is None:
            found = [Piece(line.value, 0)]
        if found:
            self._pass(line, *self._pace)
        for piece in found:
            if piece.wait:
                self._pass(line, piece.wait, piece.wait)
            else:
                self._take(line, piece, found, nodes)

    def _take(self, line: Typed, piece: Piece, found: Sequence[Piece], nodes: tuple[str | None, ...]) -> None:
        """Take one command of a line, as a step on its node."""
        command = line.cut(piece.offset, piece.offset + len(piece.text))
        if command.value != piece.text.strip():  # in other words
            command = Typed(piece.text, [(0, *line.place(piece.offset))])
        beside = [each for each in found if each.node == piece.node and line.place(each.offset)[0] == command.line]
        number = next(at for at, each in enumerate(beside, 1) if each is piece)
        of_several = f", command {number}" if len(beside) > 1 else ""
        on = (piece.node,) if piece.node is not None else nodes
        if tool_of(command) == "net" and on == (None,):
            # Who stops the cluster service of the node before her starts it there, not where a service is up.
            on = self.cluster.cluster.nodes[:1]
        apart = len({each.node for each in found}) > 1
        for node in on:
            there = f" on {node}" if apart else ""
            self.lines.append(Line(command, self._passed, node, f"line {command.line}{of_several}{there}"))
            self._passed = (0, 0)

    def _pass(self, command: Typed, low: int, high: int) -> None:
        """Let so much time pass before what follows. Raises ScenarioError."""
        self._passed = self._passed[0] + low, self._passed[1] + high
        if self._passed[1] + self._pace[1] > LONGEST:
            raise self._source.fail(command, "a hundred years pass before what follows; a run is shorter")

    def _named(self, line: Typed, start: int, end: int) -> tuple[str, ...]:
        """The nodes that are named there, between commas. Raises ScenarioError."""
        found = []
        for name in line.value[start:end].split(","):
            found.append(self._source.known(line.cut(start, start + len(name)), self.cluster.cluster.nodes, "node"))
            start += len(name) + 1
        return tuple(found)


def as_text(scenario: Scenario, cluster: Scenario, steps: list[dict[str, Any]]) -> str:
    """The scenario on the other one's cluster as YAML, which needs no file beside it."""
    kept = _cluster_as_text(cluster.text, cluster.file, scenario.generation)
    stated = {label: [str(fate) for fate in each.fates] for label, each in scenario.expect.writes.items()}
    expected: dict[str, Any] = {"expect": {"writes": stated}} if stated else {}
    return write({"scenario": scenario.title}) + kept + write({"steps": steps, **expected})


@lru_cache(16)
def _cluster_as_text(text: str, file: str, generation: Profile | None) -> str:
    """What is taken of a scenario: the same for every text that is tried on it."""
    document = compose(text.encode("utf-8", "surrogatepass"), file).data()
    kept = {part: document[part] for part in ("cluster", "registry", "may") if part in document}
    if generation is not None:
        kept["cluster"] = {**kept["cluster"], "profile": str(generation)}
    return write(kept)


def written_span(span: Span, sign: str = "") -> Any:
    """A time, or a window of times, as a scenario has it."""
    if isinstance(span, Window):
        return {"between": [f"{sign}{format_time(time)}" for time in (span.low, span.high)]}
    return f"{sign}{format_time(span)}"


def _step(line: Line, *, first: bool, labelled: bool) -> Item:
    """The step of a scenario that types a line."""
    on = {} if line.node is None else {"on": line.node}
    label = {"as": line.label} if labelled else {}
    step = item_of({**_when(line.after, first=first), **on, "do": "", **label})
    step.value["do"] = line.command
    step.line, step.column = line.command.line, line.command.column
    return step


def _when(after: tuple[int, int], *, first: bool) -> dict[str, Any]:
    """When a step comes: so long after the one before; the first counts from the beginning."""
    if after == (0, 0) and not first:
        return {}
    low, high = (("" if first else "+") + format_time(time) for time in after)
    return {"at": low if low == high else {"between": [low, high]}}
