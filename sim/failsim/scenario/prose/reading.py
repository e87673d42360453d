r"""Reads a text with prose from top to bottom: the commands in it, each with its line and the nodes where it is typed.

Knows:    numbered steps, bullets, times and tables before a command; fences, indented blocks and `code` in a sentence;
          "on both nodes", "log on to SQLN2", "repeat this on the other node"; what is done in a window.
Not run:  what a plan has for the case that it fails ("Rollback", "If the service does not start, ...").
Told:     an instruction that could change a registry, a service or the cluster and is not understood (`Left`).

A pure function of the text and the cluster's names; it reads English.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from functools import lru_cache
from itertools import groupby
from types import MappingProxyType
from typing import NamedTuple

from failsim.history.events import NO_COMMAND
from failsim.registry import EMPTY, KeyTree
from failsim.scenario.not_here import PROMPT
from failsim.scenario.prose import terminal
from failsim.scenario.prose.acting import acted, checkpointed, done, plain, repeated, waited
from failsim.scenario.prose.attached import FILE, attached
from failsim.scenario.prose.carrying import carried
from failsim.scenario.prose.claims import claimed, of_node
from failsim.scenario.prose.clauses import clauses, whole
from failsim.scenario.prose.commands import (
    LIKE_A_COMMAND,
    Claim,
    Instruction,
    Left,
    Said,
    begins,
)
from failsim.scenario.prose.fields import is_label
from failsim.scenario.prose.lines import FENCE, MARK, cells_of
from failsim.scenario.prose.naming import Thing, named, parts_of, tokens
from failsim.scenario.prose.page import CODE, Page, page_of, spoken
from failsim.scenario.prose.places import ANY, OTHER, OUTSIDE, is_place, labelled, nodes_of, only_says_where
from failsim.scenario.prose.talk import Commands, is_talk
from failsim.scenario.prose.verbs import instructed
from failsim.scenario.prose.windows import LEAVES, Editor, columns_of, imported, named_key, without_key
from failsim.scenario.typed import where_it_stands
from failsim.scenario.words import Names, find
from msgspec.structs import replace

_IF = [
    re.compile(pattern, re.IGNORECASE | re.DOTALL)
    for pattern in (
        r"\W*(?:only\s+)?(?P<how>if|in case|should|unless)\s(?P<state>[^,:]+?)"
        r"(?:(?:,\s*(?:then\s+)?|:\s*|\s+then\s+)(?P<rest>\w.*)|:)",
        r"(?P<rest>\W*\w[^,]*?),?\s+(?:but\s+)?(?:only\s+)?(?P<how>if|in case|unless)\s(?P<state>[^,:.]+)\W*",
    )
]
_ELSE = re.compile(r"\W*(?:otherwise|else|if not)\b\W*(?P<rest>\w.*)", re.IGNORECASE | re.DOTALL)
_HYPHENED = re.compile(r"\b(right|double|left)[ -]?click", re.IGNORECASE)
_BELOW = re.compile(r"(?<![\\\w])((?:SOFTWARE|SYSTEM)\\)", re.IGNORECASE)
_DITTO = re.compile(
    r"\W*(?:(?:and|then)\s+)?(?:(?:the\s+)?same(?:\s+(?:as\s+above|here|again|things?|steps?|commands?|there|change))*|as\s+above|ditto|idem"
    r"|likewise|see\s+above|repeat(?:\s+(?:this|it|the\s+above|that))?)\W*",
    re.IGNORECASE,
)
_SHOWS = re.compile(r"(?<=\S)\s+(?:->|=>|\u2192)\s[^\"']*\Z")
"""What a plan expects behind a command: `reg query ... -> 104`."""

_POWERSHELL, _CMD = ("powershell", "ps1", "posh", "ps", "pwsh"), ("cmd", "bat", "batch", "dos", "dosbatch")
_DATA = ("json", "xml", "yaml", "ini", "output")
"""What a fence says of its language."""

_EMPHASIS = re.compile(r"\*{1,3}|(?<!\w)_{1,2}(?=\w)|(?<=[\w.])_{1,2}(?!\w)")
_NEVER = re.compile(r"\b(?:do not|don't|never|instead of|rather than|was|used to|has been|no longer)\b", re.IGNORECASE)
_FORBIDS = re.compile(r"\b(?:do not|don't|never|instead of|rather than)\b", re.IGNORECASE)
_BACK_OUT = re.compile(
    r"\W*(?:\d[\d.]*\s+)?(?:roll[- ]?back|back[- ]?out|fall[- ]?back|undo|recovery|troubleshooting|emergency)\b"
    r"(?:(?:[^.]|\.(?=\d))*|[^.:]*:.*)\Z",
    re.IGNORECASE,
)
_BAD = re.compile(
    r"\W*(?:the\s+)?(?:bad|wrong|incorrect|old)(?:\s+(?:way|example|order|procedure))?\W*"
    r"|\W*(?:don't|do not)(?:\s+do\s+this)?\W*",
    re.IGNORECASE,
)
"""How an example is headed that nobody is to follow."""

_PLAN = re.compile(
    r"\W*(?:\d[\d.]*\s+)?[a-z]+(?:[- ]?(?:back|out))?(?:\s+(?:plan|steps?|procedures?|instructions?))?"
    r"\s*(?:[:(\u2013-].*)?\Z",
    re.IGNORECASE,
)
"""How a plan for a failure is headed, unlike an instruction to roll something back."""

_IN_CASE = re.compile(
    r"\W*(?:only\s+)?(?:if|in case|should|when(?!.*\b(?:not|no longer)\s+(?:running|online|up)\b))\b.*"
    r"\b(?:fail(?!\w*[\s-]+(?:[\w-]+\s+){0,5}?over\b|over)\w*"
    r"|errors?|wrong|problems?|trouble|not|cannot|can't|doesn't|undo|roll)\b",
    re.IGNORECASE,
)
_REPEATS = re.compile(
    r"\b(?:repeat|same|likewise|as above|ditto|idem)\b"
    r"|\b(?:do|run|type|apply|execute|enter|set|make|change|this)\b.*\bagain\b",
    re.IGNORECASE,
)
_THERE_TOO = re.compile(
    r"\W*(?:(?:log\s+|sign\s+)?on\s+(?:to\s+)?|(?:connect|rdp|ssh|go)\s+to\s+)"
    r"(?:that|this|the same)\s+(?:node|server|machine|one)\b",
    re.IGNORECASE,
)
_OTHERWISE = re.compile(r"\b(?:but|with|except|instead|only|without)\b(?!\s+(?:on|at)\b)", re.IGNORECASE)
"""The same, and yet not."""

_GOES = re.compile(r"Move-Cluster|cluster(?:\.exe)?\s.*/move", re.IGNORECASE)
"""A role that has moved is not what is done again on another node."""

_SYMPTOMS = re.compile(r"[#\s]*(?:symptoms?|causes?)\W*", re.IGNORECASE)
"""The heading of a part that has nobody do anything."""

_IN_STATE = re.compile(
    r"(?P<state>\W*(?:once|when|after|as soon as|while|with|now that|since)\b[^,]+),\s*(?P<rest>\w.*)",
    re.IGNORECASE | re.DOTALL,
)
_WHILE = re.compile(
    r"(?P<rest>.*?\w)\s+(?P<state>(?:once|when|as soon as|while|as long as)\b.*)", re.IGNORECASE | re.DOTALL
)
_WHICH = re.compile(r"(?P<rest>.*?\w)(?:\s+\(|,\s+)(?P<state>(?:it|which|that|this)\s.*)", re.IGNORECASE | re.DOTALL)
_WHERE_IT_RUNS = re.compile(
    r"(?P<node>[\w-]+)(?:,?\s+|\s*\()where\s+(?P<what>[^,.]+?)\s+(?:runs|lives|sits|is\s+(?:running|online|hosted|active))\b\)?",
    re.IGNORECASE,
)
"""`Log on to DB1, where the role runs`."""
_AGAIN = re.compile(
    r"\W*(?:(?:then|and|now|please)\s+)*"
    r"(?:(?:the\s+)?same\b(?!\s+(?:as\s+(?:before|above)\s+)?(?:is|was|are|applies))|as above|ditto|likewise)",
    re.IGNORECASE,
)
"""What refers to steps that are known, and says more."""

_REMAINING = re.compile(r"\b(?:other|remaining)\b", re.IGNORECASE)
_EDITS = re.compile(
    r"\s*(?:reg(?:\.exe)?\s+(?:add|delete|import|restore|copy)\s+(?!\"?\\\\)|(?:Set|New|Remove|Rename|Clear)-Item)",
    re.IGNORECASE,
)
"""What edits the registry of the machine where it is typed."""

_WHERE = {
    ANY: "on which node that is typed is not known",
    OUTSIDE: "it is typed on a machine that is no node of this cluster",
}
_DOES = re.compile(
    r"\breg(?:\.exe)?\s+(?:add|delete|import)\s+\S*\\"
    r"|\b(?:Stop|Start|Move|Suspend|Resume|Restart|Set|New|Remove|Add)-(?:Cluster|Item|Service|Computer)\w*\s+[-'\"$\w]"
)
UNSURE = "whether the command is to be typed is not known"
_SPEAKER = re.compile(r"@?([A-Z][a-z]+)(?:,?\s+(?:\w+day,?\s+)?\d{1,2}:\d\d(?::\d\d)?(?::|\s)\s*|:\s+|\s{3,})(?=\S)")
"""`Bea: fail back to DB1`, `Bea 10:04  done`: who does it, or says it."""

_BEHIND = re.compile(r"\s+\((?:on\s+)?([\w-]+)\)\s*\Z", re.IGNORECASE)
"""`reg add ... (DB2)`."""
_PLACEHOLDER = re.compile(r"\{\{[^{}]*\}\}|(?<=[\\\s\"=])<[A-Za-z][\w -]*>|\[(?:YOUR|INSERT)[^\]]*\]")
"""What somebody has to replace before it can be typed."""

_SETS = re.compile(r"\W*[A-Z]\w+\s*[:=]\s*\S+\s*")
"""`Port: 8080`, said to somebody who has the key before him."""
_OPTION = re.compile(r"\W*(?:option|alternative|variant|possibility)\s+(?:[A-Z]|\d)\b\W*", re.IGNORECASE)
"""What is done in one of several ways."""

_CHAT = re.compile(r"\s*\[\d{1,2}:\d{2}(?::\d{2})?\]\s+[\w.-]+(?:\s\w+)?:\s+")
_WRAPPED = re.compile(r"\s*(?:/[a-z]{1,4}\b|-(?-i:[A-Z])[a-z]+\s)", re.IGNORECASE)


def read(
    text: str, names: Names, tree: KeyTree = EMPTY, files: Mapping[str, int] = MappingProxyType({})
) -> list[Instruction | Left] | None:
    """What the text has typed, in order; None: it has no prose, and is typed as it stands.

    `tree`: HKEY_LOCAL_MACHINE as it stands, whose names a sentence may use. `files`: where those in it began.
    """
    return list(_read(text, names, tree, tuple(files.items())).steps) if files or page_of(text).is_prose else None


def talk_in(text: str, names: Names, tree: KeyTree) -> dict[int, str]:
    """What is neither run nor told of a text with prose, as it is taken for talk: by the line where it begins."""
    text, _, files = attached(text)
    lines = groupby(_read(text, names, tree, tuple(files.items())).talk, lambda each: each.line)
    return {line: " ... ".join(" ".join(each.clause.split()) for each in parts) for line, parts in lines}


class _Reading(NamedTuple):
    steps: list[Instruction | Left]
    talk: list[Said]


@lru_cache(16)
def _read(text: str, names: Names, tree: KeyTree, files: tuple[tuple[str, int], ...]) -> _Reading:
    return _Reader(page_of(text), names, tree, dict(files)).found()


def said(text: str, names: Names) -> Iterator[tuple[str, Commands]]:
    """What a text says besides what it has done, with the commands of which it speaks."""
    reader = _Reader(page_of(text), names, EMPTY, {})
    reader.found()
    return ((each.clause, each.commands(reader.every)) for each in reader.out if isinstance(each, Said))


_FIELD = 2
"""Cells of a row that are a field and what it holds."""

_PLACE = 4
"""Words that a cell has at most which says where: `FIN01, FIN02`, `the active node`."""


_HALF_A_DAY = 12 * 60
"""A step that comes earlier by more is one of the next day."""


class _Reader:
    """`where`: the nodes named last; `editor`: what is done in regedit, and whether somebody is `editing` there.

    `not_run`: in which plan for a failure it is, whose section ends before `plan_end`. `pasted`: a terminal was shown;
    `asked`: on which machine that is; `key`: in which key somebody is there. `talk`: what is so by its place.
    """

    def __init__(self, page: Page, names: Names, tree: KeyTree, files: Mapping[str, int]) -> None:
        self.page = page
        self.names = names
        self.where: tuple[str, ...] = ()
        self.editor = Editor(tree)
        self.editing = False
        self.about: tuple[Thing, ...] = ()
        self.role: tuple[Thing, ...] = ()
        self.out: list[Instruction | Left] = []
        self.talk: list[Said] = []
        self.not_run: str | None = None
        self.plan_end = 0
        self.told = self.placed = self.pasted = self.asked = False
        self.meant: tuple[str, ...] = ()
        self.given: tuple[Claim, ...] = ()
        self.condition_before: tuple[Claim, ...] = ()
        self.introduces = 0
        self.columns: list[str] = []
        self.at = 0
        self.files = files
        self.file = next(iter(files), "")
        self.replicated = self.key = ""
        self.clock: int | None = None

    def found(self) -> _Reading:
        """All instructions."""
        at = 0
        while at < len(self.page):
            self.at = at
            fence = FENCE.match(self.page.lines[at])
            at = self.fence(at, fence) if fence is not None else self.one(at)
        for file, line in self.files.items():
            if not any(file in each.text.lower() for each in self.out if isinstance(each, Instruction)):
                self.out.append(Left(line, file, "whether this file is imported, and where, is not known"))
        return self.settled()

    def fence(self, at: int, opens: re.Match[str]) -> int:
        """A fence: all in it is typed, or what stands behind its prompts; answers with the line behind it."""
        end = self.page.fence_end(at, opens[1])
        inner = self.page.lines[at + 1 : end]
        language = opens[2].lower()
        prompts = any(PROMPT.match(line) for line in inner)
        if language in _DATA or not (prompts or any(map(begins, inner))):
            return end + 1
        powershell = True if language in _POWERSHELL else False if language in _CMD else None
        for number, line in enumerate(inner, at + 1):
            if PROMPT.match(line) is not None:
                self.prompt(number, line)
            elif not prompts:
                self.take(number, line, powershell=powershell)
        return end + 1

    def one(self, at: int) -> int:
        """One line outside of fences; answers with the next that is not part of it."""
        line = self.page.lines[at]
        if self.pasted and (after := self.output(at)) > at:
            return after
        mark = MARK.match(line)
        rest = line[mark.end() :] if mark is not None else line.strip()
        if self.given and not self.page.introduces(self.introduces, at):
            self.given = ()
        if not re.search(r"\w", rest):
            return at + 1
        if mark is not None:
            self.given = ()
            self.not_run = None if self.not_run == "step" else self.not_run
            self.order(at)
        speaker = _SPEAKER.match(rest)
        chat = _CHAT.match(line)
        if chat is not None:
            rest = line[chat.end() :]
        elif speaker is not None and self.is_somebody(speaker[1]):
            rest = rest[speaker.end() :]
        there = None if self.not_run else labelled(rest, self.names)
        if there is not None:
            self.where, rest = there
        cells = cells_of(line)
        if cells:
            self.row(at, cells)
        elif (shown := self.named_prompt(rest)) is not None:
            self.take(at, rest[shown.end() :], (str(find(shown[1], self.names.nodes)),))
        elif PROMPT.match(rest) is not None and not rest.startswith("$ "):
            self.prompt(at, rest)
        elif begins(rest):
            return self.command(at, rest)
        else:
            return self.paragraph(at, rest, marked=mark is not None)
        return at + 1

    def order(self, at: int) -> None:
        """Name a step that is done before one that stands above it."""
        before, now = self.clock, self.page.clock(at)
        self.clock = before if now is None else now
        if before is not None and now is not None and 0 < before - now < _HALF_A_DAY:
            self.leave(at, "by its time, it is done before what stands above it")

    def paragraph(self, at: int, text: str, *, marked: bool) -> int:
        """A sentence with the lines in which it goes on; answers with the line behind it."""
        text, after = self.page.paragraph(at, text)
        self.sentence(at, text, marked=marked)
        return after

    def is_somebody(self, name: str) -> bool:
        """Whether a word before what is said is a name, as nothing else is called so."""
        if is_place(name):
            return False
        return not (is_label(name) or self.editor.knows(name) or name.lower() in parts_of(self.names)) and tokens(
            name, self.names
        ) == [name.lower()]

    def named_prompt(self, text: str) -> re.Match[str] | None:
        """`NODE1> reg add ...`: a prompt that is nothing but a node's name."""
        found = re.match(rf"({'|'.join(map(re.escape, self.names.nodes))})\s*[>#]\s*", text, re.IGNORECASE)
        return found if found is not None and begins(text[found.end() :]) else None

    def prompt(self, at: int, text: str) -> None:
        """What stands behind a prompt, which may name its node."""
        prompt = PROMPT.match(text)
        assert prompt is not None
        self.pasted = True
        node = terminal.placed(prompt, self.names)
        shown = prompt[0].partition(">")[0]
        typed = terminal.session(text[prompt.end() :])
        self.asked = terminal.ASKS_WHERE.fullmatch(typed) is not None
        typed, self.key = where_it_stands(prompt, typed, self.key)
        self.take(at, typed, None if node is None else (node,), powershell="PS" in shown.upper().split())

    def output(self, at: int) -> int:
        """Take what a terminal shows; answers with the line behind it."""
        line = self.page.at(at)
        if not line or PROMPT.match(line) is not None:
            return at
        if self.asked:
            self.asked = False
            self.where = (find(line.partition(".")[0], self.names.nodes) or OUTSIDE,)
            return at + 1
        changed = self.out[-1] if self.out else None
        if terminal.UNKNOWN.match(line) and isinstance(changed, Instruction):
            self.out.pop()
        elif terminal.refused(line) and isinstance(changed, Instruction) and changes(changed.text):
            self.out.append(Left(changed.line, changed.text, f"it was refused when it was typed: {line}"))
        for row, thing, state, owner in terminal.states(self.page.lines, at, self.names):
            text = " ".join(self.page.at(row).split())
            self.out.append(Claim(row + 1, text, NO_COMMAND, thing=thing, state=state, node=owner))
        after = terminal.behind(self.page.lines, at)
        if terminal.refused(line) or (self.page.is_answer(at) and after == at):
            return at + 1
        return after

    def row(self, at: int, cells: list[str]) -> None:
        """A row of a table: a node in one cell, a command in another, or a value in one and its data in the next."""
        below = self.page.at(at + 1)
        if re.fullmatch(r"[\s|:-]+", below) and "-" in below:
            self.columns = columns_of(cells)
            return
        named = {cell: nodes_of(f"On {cell}", self.names) for cell in cells if len(cell.split()) <= _PLACE}
        nodes = tuple(dict.fromkeys(node for each in named.values() for node in each))
        before, self.where = self.where, nodes or self.where
        edit = None if any(map(begins, cells)) else self.editor.row(dict(zip(self.columns, cells, strict=False)))
        if edit is not None:
            last = self.out[-1] if self.out else None
            if isinstance(last, Said) and last.clause.rstrip().endswith(":"):
                self.out.pop()  # `Change these values:`
            self.take(at, edit, powershell=True)
            self.where = before
            return
        if (
            len(cells) > 1
            and not any(map(begins, cells))
            and any(named_key(cell) and not without_key(cell).strip() for cell in cells)
        ):
            self.out.append(
                Left(
                    at + 1,
                    self.page.step(at),
                    "which cell is the value and which its new data is not known",
                    self.given,
                )
            )
        if len(cells) == _FIELD and not any(map(begins, cells)) and len(cells[0].split()) < _PLACE:
            self.window(at, f"{cells[0]}: {cells[1]}")
            self.where = before
            return
        for cell in cells:
            if begins(cell):
                self.take(at, cell)
            elif spoken(cell):
                self.say(at, cell, marked=True)
            elif not named.get(cell) and any(map(begins, cells)):
                self.beside(at, cell, "\n".join(cells))
            elif not named.get(cell) and (
                len(cells) == 1 or len(cell.split()) > 1
            ):  # one word is what the row is called
                self.window(at, cell)
        self.where = before

    def command(self, at: int, text: str) -> int:
        """A command, with the lines that belong to it: within an open brace, or wrapped by a mailer."""
        there = _BEHIND.search(text)
        node = find("" if there is None else there[1], self.names.nodes)
        if there is not None and node is not None:
            self.take(at, text[: there.start()], (node,))
            return at + 1
        self.take(at, text)
        depth = _open(text)
        after = at + 1
        while after < len(self.page):
            line = self.page.lines[after]
            if depth > 0 or self.page.lines[after - 1].rstrip().endswith(("^", " `")):
                self.take(after, line)
                depth += _open(line)
            elif _WRAPPED.match(line) and self.out and isinstance(last := self.out[-1], Instruction):
                self.out[-1] = replace(last, text=f"{last.text} {line.strip()}")
            else:
                break
            after += 1
        return after

    def take(self, at: int, text: str, nodes: tuple[str, ...] | None = None, *, powershell: bool | None = None) -> None:
        """Take an instruction, unless it is for the case that something fails."""
        text = _SHOWS.sub("", text)
        blank = _PLACEHOLDER.search(text)
        if self.not_run is None and blank is not None:
            self.out.append(Left(at + 1, text.strip(), f"what stands for {blank[0]} is not known", self.given))
        elif self.not_run is None and text.strip():
            where = self.where if nodes is None else nodes
            if where in ((ANY,), (OUTSIDE,)) and _EDITS.match(text):
                self.leave(at, _WHERE[where[0]])
                if where == (OUTSIDE,):
                    return
            self.out.append(Instruction(at + 1, text.rstrip(), where, powershell, self.given))

    def leave(self, at: int, why: str) -> None:
        """Name a line that is not run."""
        self.out.append(Left(at + 1, self.page.step(at), why, self.given))

    def aside(self, at: int, text: str) -> None:
        """Take what is talk by where it stands."""
        self.talk.append(Said(at + 1, self.page.step(at), NO_COMMAND, clause=text))

    # --- sentences

    def sentence(self, at: int, text: str, *, marked: bool) -> None:
        """What a line says. A condition holds for its sentence, and for the commands that this introduces."""
        parts = re.split(r"(?<=[.!?;])\s+(?=[A-Z])", whole(text))
        ifs = [found for each in _IF for part in parts if (found := each.fullmatch(part)) is not None]
        if not any(self.conditions(at, found) for found in ifs):
            case = next((place for place, part in enumerate(parts) if _IN_CASE.match(part)), 0)
            parts = [whole(text)] if case == 0 else [" ".join(parts[:case]), " ".join(parts[case:])]
        for part in parts:
            self.say(at, part, marked=marked)
            self.condition_before = self.given
            self.given = self.given if part.rstrip().endswith(":") else ()
        self.introduces = at

    def say(self, at: int, text: str, *, marked: bool) -> None:
        """What a sentence says: where, what, or that what follows is for another case."""
        text = self.condition(at, _HYPHENED.sub(r"\1-click", text))
        plain = _EMPHASIS.sub("", text)
        if _BAD.fullmatch(plain.lstrip("# ")) and self.page.is_marked_heading(at):
            self.not_run, self.plan_end = "section", self.page.end_of(at)
            return
        if _BACK_OUT.match(plain.lstrip("# ")) and (self.page.is_marked_heading(at) or _PLAN.match(plain)):
            self.not_run = "step" if self.page.is_in_a_form(at) else "section"
            self.plan_end = self.page.end_of(at)
            return
        below = self.page.is_marked_heading(at) and at < self.plan_end
        if _OPTION.match(plain):
            self.leave(at, "which of the ways is taken is not known")
            return
        if self.not_run == "section" and (marked or below or not self.page.is_heading(at)):
            return
        self.not_run = "step" if _IN_CASE.match(plain) else None
        if self.page.is_title(at) or self.page.is_marked(at):
            self.told = _SYMPTOMS.fullmatch(plain) is not None
        if self.not_run is not None:
            for part in re.split(r"(?<=[.!;])\s+", plain)[1:]:
                self.doubt(at, part, "")
            return
        if self.told:
            self.aside(at, plain)
            return
        codes = [code.strip() for code in CODE.findall(text) if begins(code)] or spoken(plain)
        headline, before = self.is_headline(at, plain), self.where
        if codes or headline:
            for part in re.split(r"(?<=[.!?;])\s+", CODE.sub("", plain)):
                self.place(part)
        if headline:
            self.aside(at, plain)
            return
        if not codes and LIKE_A_COMMAND.match(plain):
            self.take(at, plain)
        elif not codes and _DOES.search(plain):
            self.out.append(Left(at + 1, plain.strip(), UNSURE, self.given))
        elif not codes:
            self.window(at, plain)
        elif not _NEVER.search(plain):
            around = CODE.sub("", plain).partition(codes[0])[0]
            for part in clauses(around):
                self.beside(at, part, "\n".join(codes))
            for code in codes:
                self.take(at, code)
            if len(self.where) > 1:  # `on both nodes run ...` says it of this command
                self.where = before
        elif not _FORBIDS.search(plain):
            self.out.append(Left(at + 1, plain.strip(), UNSURE))

    def condition(self, at: int, text: str) -> str:
        """Take the condition of a sentence, `if the role is on DB1, ...`, and answer with the rest."""
        before, self.given = self.given or self.condition_before, ()
        otherwise = _ELSE.match(text)
        if otherwise is not None and len(before) == 1:
            self.given = (replace(before[0], denied=not before[0].denied),)
            return otherwise["rest"]
        found = next(filter(None, (each.fullmatch(text) for each in _IF)), None)
        claims = () if found is None else self.conditions(at, found)
        denied = found is not None and found["how"].lower() == "unless"
        if found is None or not claims or (denied and len(claims) > 1):
            return text
        self.given = tuple(replace(each, denied=each.denied is not denied) for each in claims)
        self.about = tuple(each.thing for each in claims)
        there = tuple(each.node for each in self.given if each.node and not each.denied)
        if there and re.search(r"\b(?:there|here|on it|that node)\b", found["rest"] or "", re.IGNORECASE):
            self.where = there[:1]
        return found["rest"] or ""

    def conditions(self, at: int, found: re.Match[str]) -> tuple[Claim, ...]:
        """What is to be so; `there` is the node that the rest of the sentence names."""
        things = tokens(found["rest"] or "", self.names)
        node = next((each.name for each in things if isinstance(each, Thing) and each.kind == "Node"), None)
        state = _EMPHASIS.sub("", found["state"])
        state = state if node is None else re.sub(r"\bthere\b", f"on {node}", state, flags=re.IGNORECASE)
        about = tuple(each for each in things if isinstance(each, Thing) and each.kind != "Node")
        return tuple(self.claims(at, state, about))

    def place(self, sentence: str) -> bool:
        """Take up where the next commands are typed; "repeat this on NODE2" types the last ones again, which is all."""
        repeats = _REPEATS.search(sentence) is not None
        nodes = nodes_of(f"On {sentence}" if repeats else sentence, self.names)
        if not nodes and _DITTO.fullmatch(sentence):
            nodes = self.where
        if nodes in ((), (ANY,)) and self.meant and _THERE_TOO.match(sentence):
            nodes = self.meant
        self.meant = nodes or nodes_of(f"On {sentence}", self.names) or self.meant
        if (
            nodes[:1]
            and nodes[0].startswith(OTHER[:-1])
            and _REMAINING.search(sentence)
            and set(self.where) <= set(self.names.nodes)
        ):
            nodes = tuple(node for node in self.names.nodes if node not in self.where) if self.where else nodes
        if not nodes and _AGAIN.match(sentence) and self.out:
            self.leave(self.at, "what is the same in it is not known")
        if nodes and repeats and _OTHERWISE.search(sentence):
            self.leave(self.at, "what is different there is not known")
            return True
        if nodes and repeats and plain(tokens(sentence, self.names)):
            self.again(sentence, nodes)
        elif nodes and repeats:
            self.leave(self.at, "when it is done again is not known")
            return True
        self.placed = nodes != ()
        self.where = nodes or self.where
        return repeats and self.placed

    def again(self, sentence: str, nodes: tuple[str, ...]) -> None:
        """Type the last commands again, or those of the steps that are named, on other nodes."""
        steps = re.search(r"\bsteps?\s+(\d+)(?:\s*(?:-|\u2013|to|and|through)\s*(\d+))?", sentence, re.IGNORECASE)
        done = [each for each in self.out if isinstance(each, Instruction) and _GOES.match(each.text) is None]
        if steps is not None:
            first, last = int(steps[1]), int(steps[2] or steps[1])
            done = [each for each in done if first <= self.page.number(each.line) <= last]
        elif done:
            done = [each for each in done if each.nodes == done[-1].nodes]
        if not done:
            self.leave(self.at, "what is done again is not known")
        for each in done:
            named = [name for name in self.names.nodes if re.search(rf"\\\\{re.escape(name)}\b", each.text)]
            if len(named) == len(nodes) == 1:  # `shutdown /m \\DB1`
                self.out.append(replace(each, text=each.text.replace(named[0], nodes[0])))
            else:
                self.out.append(replace(each, nodes=nodes))

    def window(self, at: int, text: str) -> None:
        """What is done in windows: as a command where it is one, or else told."""
        before, parts = len(self.out), clauses(text)
        for part in parts:
            if not self.place(CODE.sub("", part)):
                self.clause(at, part)
        said = self.out[before:]
        if len(said) == len(parts) > 1 and isinstance(said[0], Said) and all(isinstance(each, Said) for each in said):
            self.out[before:] = [replace(said[0], clause=text)]  # none of it is understood: it is one sentence

    def clause(self, at: int, text: str) -> None:
        """One thing that is done, or said."""
        told = text
        text = instructed(text, (*self.names.groups, *self.names.resources, *self.names.nodes))
        told = "" if text == told else told
        text = self.state(at, text)
        there = named_key(text) is not None
        self.editing = there or (self.editing and not LEAVES.search(text))
        mentioned = FILE.search(text)
        self.file = self.file if mentioned is None else mentioned[0]
        file = imported(text, self.file)
        edits = [file] if file is not None else self.checkpoint(text) or self.editor.edit(text)
        acts = None
        if not edits:  # what moves is a role, whatever was named since
            what, _, how = text.partition(": ")
            said = what if ">" in how or "click" in how else text
            acts = acted(said, self.names, self.about) or acted(text, self.names, self.about)
            acts = acts or acted(text, self.names, self.role)
        head, comma, rest = text.partition(", ")
        if acts is None and comma and (acts := acted(head, self.names, self.about)) is not None:
            self.doubt(at, rest, self.page.behind(at))  # `move it to DB2, DB1 is too slow`
        if edits:
            self.where = nodes_of(f"On {text}", self.names) or self.where  # whatever word it begins with
            for edit in edits:
                self.take(at, edit, powershell=True)
        elif self.editor.went:
            self.place(CODE.sub("", text))
        elif acts is not None and not done(self.page.behind(at)):  # else the commands below it do it
            for act in acts:
                if act.at is not None:
                    self.out.append(Claim(at + 1, self.page.step(at), NO_COMMAND, thing=act.at[0], node=act.at[1]))
                self.take(at, act.text, self.where if act.here else (), powershell=act.powershell)
            self.editing = False
        elif copies := carried(text, self.names.nodes):
            for copy in copies:
                self.take(at, copy, ())
        elif (wait := waited(text)) is not None:
            self.take(at, wait[0])
            self.doubt(at, wait[1], self.page.behind(at))
        elif not self.claim(at, text):
            self.doubt(at, told or without_key(text), self.page.behind(at))
        self.about = named(text, self.names) or self.about
        self.role = tuple(each for each in self.about if each.kind == "Group") or self.role

    def checkpoint(self, text: str) -> list[str]:
        """What a sentence does to the list of checkpoints: the last that was named is the one to `add again`."""
        named = named_key(_BELOW.sub(r"HKLM\\\1", text), self.editor.tree)
        key = self.replicated if named is None else named.key
        done = checkpointed(without_key(_BELOW.sub(r"HKLM\\\1", text)), self.names, self.about, key)
        if done is None:
            return []
        self.replicated = key
        return [done]

    def claim(self, at: int, text: str) -> bool:
        """Take what a sentence says of the cluster; false: it says more than that."""
        if text.rstrip().endswith(":") and done(self.page.behind(at)):
            return bool(self.claims(at, text))  # the commands below it bring it about
        of_nodes, rest = of_node(at + 1, self.page.step(at), text, self.names, self.about)
        if of_nodes:
            self.out += of_nodes
            self.doubt(at, rest, self.page.behind(at))
            return True
        parts = re.split(r",|\band that\b", text)
        found = [self.claims(at, part) for part in parts]
        if any(found):
            self.out += [each for part in found for each in part]
            for part, claims in zip(parts, found, strict=True):
                if not claims:
                    self.doubt(at, part, self.page.behind(at))
        return any(found)

    def claims(self, at: int, text: str, about: tuple[Thing, ...] = ()) -> list[Claim]:
        return claimed(at + 1, self.page.step(at), text, self.names, about or self.about)

    def state(self, at: int, text: str) -> str:
        """Take the state in which something is done, `once Spooler is offline, ...`, and answer with the rest."""
        there = _WHERE_IT_RUNS.search(text)
        node = "" if there is None else find(there["node"], self.names.nodes)
        if there is not None and node and (claims := self.claims(at, f"{there['what']} runs on {node}")):
            self.out += claims
            return f"{text[: there.end('node')]}{text[there.end() :]}"
        for pattern in (_IN_STATE, _WHILE, _WHICH):
            found = pattern.fullmatch(text)
            if found is None or _NEVER.search(found["rest"]):
                continue
            claims = self.claims(at, found["state"], named(found["rest"], self.names) if pattern is _WHICH else ())
            if claims:  # behind a colon, what stands below brings it about
                self.out += [] if text.rstrip().endswith(":") and done(self.page.behind(at)) else claims
                return found["rest"]
        return text

    def beside(self, at: int, text: str, commands: str) -> None:
        """What is said beside commands."""
        text = self.state(at, text)
        if not self.claim(at, text):
            self.doubt(at, text, commands)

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

    def settled(self) -> _Reading:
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
                steps.append(Left(each.line, each.text, f"{of}{each.why}", each.given))
        return _Reading(steps, sorted(talk, key=lambda each: each.line))

    @property
    def every(self) -> str:
        """All commands, a line each."""
        return "\n".join(each.text for each in self.out if isinstance(each, Instruction))

    def is_headline(self, at: int, text: str) -> bool:
        """Whether the first line only says what the steps below it do."""
        if not self.page.is_first(at) or self.page.is_marked(at):
            return False
        below = self.page.lines[at + 1 :]
        steps = any(map(self.page.begins_a_part, range(at + 1, len(self.page))))
        roles = [Thing("Group", name) for name in self.names.groups[:1]]
        acts = acted(text, self.names, roles)
        if acts is None:
            titled = self.page.is_title(at) or not text.rstrip().endswith(".")
            return steps and (titled or nodes_of(text, self.names) != ())
        return steps and repeated(acts, "\n".join(below))


def changes(command: str) -> bool:
    """Whether a command does something to a registry or to the cluster."""
    return done(command) or _EDITS.match(command) is not None


def _open(text: str) -> int:
    """How many braces a line leaves open."""
    bare = re.sub(r"\"[^\"]*\"|'[^']*'", "", text)
    return bare.count("{") - bare.count("}")
