"""A runbook that is a script: its shell runs it, and what it types depends on what it finds on the cluster.

Errors:   `ScenarioError`, with the script's own line and column.
"""

from __future__ import annotations

import re
from collections.abc import Collection
from contextlib import suppress
from pathlib import Path, PureWindowsPath
from typing import Any

from failsim.cluster.profile import Span
from failsim.history.expect import Expect, ExpectedWrite
from failsim.scenario.document import Item, ScenarioError, item_of
from failsim.scenario.loading.source import Beside
from failsim.scenario.model import After, Fault, FaultKind, Scenario, Script, Step
from failsim.scenario.not_here import PROMPT
from failsim.scenario.runbook import SURVIVES, Runbook, as_text, written_span
from failsim.scenario.typed import as_in_a_file, behind_prompts, in_sessions, lines, text_of
from failsim.scenario.words import find
from failsim.shells.starting import ENDINGS, start
from failsim.shells.surroundings import Surroundings, SyntaxProblem, names_of
from msgspec.structs import replace

AFTERWARDS = 30_000_000
"""How long after the script the node that hosts what it changed loses power, where no pace is given."""


_HEAD = re.compile(r"(?:\s|<#(?s:.*?)#>|@echo off|(?:#|::|@?rem\b).*)*+", re.IGNORECASE)
_RUN_ON = re.compile(
    r"^[^\w\n]*(?:(?:rem|please|must|to|be)\s+)*(?:run|executed?)\s+(?:(?:this|it|me|script|only|locally)\s+)*"
    r"on:?\s+([\w-]+)(?:\s+(?:only|as \w+))?[^\w\n]*$",
    re.IGNORECASE | re.MULTILINE,
)


def _meant_for(text: str, nodes: tuple[str, ...]) -> str:
    """The node that the remarks above a script name, `# Run this on DB2`, or else the first."""
    head = _HEAD.match(text)
    said = None if head is None else _RUN_ON.search(head[0])
    return (None if said is None else find(said[1], nodes)) or nodes[0]


def is_script(file: str) -> bool:
    """Whether a file is a script, by its name: a shell runs it without a pause."""
    return PureWindowsPath(file).suffix.lower() in ENDINGS


def is_transcript(text: str) -> bool:
    """Whether a text shows what was typed, behind prompts."""
    return any(PROMPT.match(line.value) for line in lines(text))


def procedure(data: bytes, file: str, cluster: Scenario, *, on: str | None, pace: Span | None) -> Runbook | Scripted:
    """What a text has typed on a cluster: line by line, or by the shell that it needs. Raises ScenarioError."""
    if is_script(file) and not is_transcript(text_of(data, file)):
        shell = ENDINGS[PureWindowsPath(file).suffix.lower()]
        return Scripted(data, file, cluster, shell, on=on, pace=pace)
    from failsim.scenario.prose.page import page_of  # noqa: PLC0415 - only where a text is read
    from failsim.shells.choosing import decides, shell_of  # noqa: PLC0415 - as above

    typed = AFTERWARDS if pace is None else pace
    text, around = (
        text_of(data, file),
        Surroundings(
            names_of(cluster.cluster), on or cluster.cluster.nodes[0], {}, cluster.machines[cluster.cluster.nodes[0]]
        ),
    )
    if re.search(r"^scenario:\s", text, re.MULTILINE):
        raise ScenarioError(file, 1, 1, "is a scenario, which 'failsim run' runs; a runbook is a text of commands")
    # Line by line, what is no command would be taken for what commands print.
    prose = page_of(text).is_prose
    bare = behind_prompts(text) if is_transcript(text) and not prose else text
    needed = shell_of(bare, around) if prose or decides(bare) else None
    if needed is None:
        try:
            found = Runbook(data, file, cluster, on=on, pace=typed)
            found.scenario()
            return found
        except ScenarioError:
            needed = shell_of(text, around)
            if needed is None:
                raise
    else:
        text = bare
    text = as_in_a_file(text) if needed == "cmd" else in_sessions(text) if needed == "powershell" else text
    data = text.encode("utf-8", "surrogatepass")
    return Scripted(data, file, cluster, needed, on=on, pace=typed)


def taken_for_talk(scenario: Scenario) -> dict[int, str]:
    """The sentences of a procedure that are taken to change nothing, by their lines."""
    script = scenario.steps[0].act
    if not isinstance(script, Script) or script.shell != "prose":
        return {}
    from failsim.scenario.prose.reading import talk_in  # noqa: PLC0415 - only where a text is read

    return talk_in(script.text, names_of(scenario.cluster), scenario.machines[script.node])


class Scripted:
    """What a script does on a cluster; the steps and expectations of that cluster's scenario are not taken."""

    def __init__(
        self, data: bytes, file: str, cluster: Scenario, shell: str, *, on: str | None, pace: Span | None
    ) -> None:
        """`file`: how errors call the text; the files that it names stand beside it. Raises ScenarioError."""
        self.cluster = cluster
        self._file = file
        self._pace = pace
        self._source = Beside(file, Path(file).parent)
        self._source.code_page = cluster.code_page
        text = text_of(data, file, cluster.code_page).replace("\r\n", "\n")
        node = on or _meant_for(text, cluster.cluster.nodes)
        files = self._source.named_in(text)
        for name, found in files.items():
            with suppress(ScenarioError):  # the run says what cannot be imported, if it comes to that
                self._source.parsed(name, found)
        try:
            start(shell, text, Surroundings(names_of(cluster.cluster), node, files, cluster.machines[node]))
        except SyntaxProblem as problem:
            before = text[: problem.offset]
            column = len(before) - (before.rfind("\n") + 1) + 1
            raise ScenarioError(file, before.count("\n") + 1, column, problem.problem) from None
        self._script = Script(shell, text, node, PureWindowsPath(file).name, 0 if pace is None else pace, files)

    def scenario(self, made: Collection[tuple[int, str | None]] = (), failing: str | None = None) -> Scenario:
        """The scenario. `made`: the labels of the writes that are to survive. `failing`: who dies afterwards."""
        steps = [Step(act=self._script)]
        if failing is not None:
            after = AFTERWARDS if self._pace is None else self._pace
            steps.append(Step(act=Fault(FaultKind.CRASH, node=failing), when=After(after)))
        labels = dict.fromkeys(label for _, label in sorted(made, key=str) if label is not None)
        then = "" if failing is None else f", then {failing} loses power"
        of = PureWindowsPath(self.cluster.file).name or self.cluster.title
        found = replace(
            self.cluster,
            title=f"{self._script.name} on the cluster of {of}{then}",
            about="",
            steps=tuple(steps),
            until=None,
            choices={},
            expect=Expect(writes={label: ExpectedWrite(SURVIVES) for label in labels}),
            file="",
            sha256="",
            text="",
            remarks=tuple(self._source.remarks),
        )
        if self._script.files or not self.cluster.text:
            return found
        return replace(found, text=as_text(found, self.cluster, [each.data() for each in self._items(failing)]))

    def _items(self, failing: str | None) -> list[Item]:
        """The steps as a scenario has them."""
        script = self._script
        steps: list[dict[str, Any]] = [{"on": script.node, "shell": script.shell, "script": script.text}]
        if self._pace is not None:
            steps[0]["pace"] = written_span(self._pace)
        if failing is not None:
            after = written_span(AFTERWARDS if self._pace is None else self._pace, "+")
            steps.append({"at": after, "fault": "crash", "node": failing})
        return [item_of(step) for step in steps]
