"""What whoever reads a ticket has found so far, and keeps in mind from line to line."""

from __future__ import annotations

import re
from collections import Counter
from typing import NamedTuple

from failsim.history.events import NO_COMMAND
from failsim.registry import KeyTree
from failsim.scenario.prose.acting import done
from failsim.scenario.prose.claims import claimed
from failsim.scenario.prose.commands import (
    Claim,
    Instruction,
    Left,
    Said,
    changing,
)
from failsim.scenario.prose.doing import does
from failsim.scenario.prose.naming import Thing
from failsim.scenario.prose.page import Page
from failsim.scenario.prose.places import ANY, OUTSIDE, by_role, only_says_where
from failsim.scenario.prose.talk import is_talk
from failsim.scenario.prose.windows import Editor
from failsim.scenario.words import Names
from msgspec.structs import replace

_SHOWS = re.compile(r"(?<=\S)\s+(?:->|=>|\u2192)\s[^\"']*\Z")
"""What a plan expects behind a command: `reg query ... -> 104`."""

EDITS = re.compile(
    r"(?!\s*(?:#|::|@?(?:rem|echo)\b))(?:(?!\b(?:Invoke-Command|icm|psexec|winrs|ssh|wmic)\b).)*?(?<![\w-])"
    r"(?:reg(?:\.exe)?\"?\s+(?:add|delete|import|restore|copy)\s++(?![\"']?\\\\)|regedit(?:\.exe)?\s+[-/]s\s"
    r"|(?:Set|New|Remove|Rename|Clear)-Item|(?:sp|rp|ni|ri)\s.*HKLM:|Registry\]::SetValue)",
    re.IGNORECASE,
)
"""What edits the registry of the machine where it is typed, also behind a pipe, a condition or `cmd /c`."""

_WHERE = {
    ANY: "on which node that is typed is not known",
    OUTSIDE: "it is typed on a machine that is no node of this cluster",
}
_PLACEHOLDER = re.compile(r"\{\{[^{}]*\}\}|(?<=[\\\s\"=])<[A-Za-z][\w -]*>|\[(?:YOUR|INSERT)[^\]]*\]")
"""What somebody has to replace before it can be typed."""

_SETS = re.compile(r"\W*[A-Z]\w+\s*[:=]\s*\S+\s*")
"""`Port: 8080`, said to somebody who has the key before him."""

OTHER_CASE = "[for another case: not run]"
"""What stands behind the heading, the condition and the commands of a plan for a failure."""

UNSURE = "whether the command is to be typed is not known"


class Reading(NamedTuple):
    """What is typed or told, in order, and what is taken for talk.

    `apart`: the lines, from 1, that a terminal has shown or that are for another case.
    """

    steps: list[Instruction | Left]
    talk: list[Said]
    apart: frozenset[int]


class Notes:
    """`where`: the nodes named last; `editor`: what is done in regedit, and whether somebody is `editing` there.

    `about`: what was named last; `not_run`: in which plan for a failure the line `at` is; `given`: its conditions.
    `talk`: what is so by its place. `plan`: the lines that are for a failure beyond doubt, while `not_run`.
    `heard`: the commands from `at` on that were taken, or excused.
    """

    def __init__(self, page: Page, names: Names, tree: KeyTree) -> None:
        self.page = page
        self.names = names
        self.at = 0
        self.where: tuple[str, ...] = ()
        self.editor = Editor(tree)
        self.editing = False
        self.about: tuple[Thing, ...] = ()
        self.not_run: str | None = None
        self.given: tuple[Claim, ...] = ()
        self.out: list[Instruction | Left] = []
        self.talk: list[Said] = []
        self.apart: set[int] = set()
        self.plan = range(0)
        self.heard = Counter[str]()

    def account(self, after: int, first: int) -> None:
        """Name each command from `at` up to this line that nobody took. `first`: what `out` has of these lines.

        Every line comes by here, so no rule of reading can drop a command that changes something.
        """
        told = any(type(each) is Left and each.line == self.at + 1 for each in self.out[first:])
        for at in () if told else range(self.at, after):
            there = Counter(changing(self.page.at(at)))
            if there - self.heard:
                if self.not_run is not None and at in self.plan:
                    self.aside(at, f"{self.page.step(at)} {OTHER_CASE}")
                else:
                    self.out.append(Left(at + 1, self.page.step(at), UNSURE))
            self.heard -= there
        self.heard.clear()
        if self.not_run is not None:
            self.apart.update(range(self.at + 1, min(after, len(self.page)) + 1))  # a fence may never close

    def hear(self, text: str) -> None:
        """Take the commands in a text as dealt with."""
        self.heard.update(changing(text))

    def spare(self, at: int, text: str) -> None:
        """List what is for the case that something fails."""
        self.hear(text)
        self.aside(at, f"{text} {OTHER_CASE}")

    def take(self, at: int, text: str, nodes: tuple[str, ...] | None = None, *, powershell: bool | None = None) -> None:
        """Take an instruction, unless it is for the case that something fails."""
        text = _SHOWS.sub("", text)
        blank = _PLACEHOLDER.search(text)
        if self.not_run is None:
            self.hear(text)
        if self.not_run is None and blank is not None:
            self.out.append(Left(at + 1, text.strip(), f"what stands for {blank[0]} is not known", self.given))
        elif self.not_run is None and text.strip():
            where = self.where if nodes is None else nodes
            if where in ((ANY,), (OUTSIDE,)) and EDITS.match(text):
                self.leave(at, _WHERE[where[0]])
                if where == (OUTSIDE,):
                    return
            elif EDITS.match(text) and not set(where) <= set(self.names.nodes) and self.has_moved(at):
                self.leave(at, "the role has moved since its node was named: on which that is typed is not known")
            self.out.append(Instruction(at + 1, text.rstrip(), where, powershell, self.given))

    def has_moved(self, at: int) -> bool:
        """Whether a role has moved since a node was last called the active or the passive one."""
        moves = [each.line for each in self.out if isinstance(each, Instruction) and does("move", each.text)]
        return moves != [] and not any(map(by_role, self.page.lines[moves[-1] - 1 : at + 1]))

    def leave(self, at: int, why: str) -> None:
        """Name a line that is not run."""
        self.out.append(Left(at + 1, self.page.step(at), why, self.given))

    def aside(self, at: int, text: str) -> None:
        """Take what is talk by where it stands."""
        self.talk.append(Said(at + 1, self.page.step(at), NO_COMMAND, clause=text))

    def doubt(self, at: int, text: str, behind: str) -> None:
        """Take what is not run, which may be talk."""
        if self.editing and _SETS.fullmatch(text):
            self.leave(at, "whether that is set or only said is not known")
        elif re.search(r"\w", text) and not only_says_where(text, self.names):
            self.out.append(
                Said(
                    at + 1,
                    self.page.step(at),
                    NO_COMMAND,
                    self.given,
                    clause=text,
                    behind=behind,
                    title=self.page.is_title(at),
                )
            )

    def claims(self, at: int, text: str, about: tuple[Thing, ...] = ()) -> list[Claim]:
        """What a text says is so."""
        return claimed(at + 1, self.page.step(at), text, self.names, about or self.about)

    def settled(self) -> Reading:
        """All instructions, and of what was said once for a line what is more than talk."""
        told = {each.line for each in self.out if type(each) is Left}
        every, talk = self.every, list(self.talk)
        steps: list[Instruction | Left] = []
        for each in self.out:
            if not isinstance(each, Said):
                steps.append(each)
            elif is_talk(each.clause, self.names, each.commands(every)):
                talk.append(each)
            elif each.line not in told:
                told.add(each.line)
                said = each.clause.strip()
                of = "" if each.text.strip(" .") == said.strip(" .") else f"'{said}': "
                steps.append(replace(each, why=f"{of}{each.why}"))
        if not changing(every):  # there is nothing to back out of
            spared = [each for each in talk if each.clause.endswith(OTHER_CASE) and changing(each.clause)]
            steps += [Left(each.line, each.text, UNSURE) for each in spared]
            talk = [each for each in talk if each not in spared]
        return Reading(steps, sorted(talk, key=lambda each: each.line), frozenset(self.apart))

    @property
    def every(self) -> str:
        """All commands, a line each."""
        return "\n".join(each.text for each in self.out if isinstance(each, Instruction))


def changes(command: str) -> bool:
    """Whether a command does something to a registry or to the cluster."""
    return done(command) or EDITS.match(command) is not None
