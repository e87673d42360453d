"""A sentence of a ticket as a whole: its condition, the commands in it, and whether it is for another case."""

from __future__ import annotations

import re

from failsim.scenario.prose.acting import acted, repeated
from failsim.scenario.prose.clauses import clauses, whole
from failsim.scenario.prose.commands import (
    LIKE_A_COMMAND,
    Claim,
    Left,
    begins,
)
from failsim.scenario.prose.naming import Thing, tokens
from failsim.scenario.prose.notes import Notes
from failsim.scenario.prose.page import CODE, spoken
from failsim.scenario.prose.places import nodes_of
from failsim.scenario.prose.placing import Placing
from failsim.scenario.prose.steps import NEVER, Steps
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
_EMPHASIS = re.compile(r"\*{1,3}|(?<!\w)_{1,2}(?=\w)|(?<=[\w.])_{1,2}(?!\w)")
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
_SYMPTOMS = re.compile(r"[#\s]*(?:symptoms?|causes?)\W*", re.IGNORECASE)
"""The heading of a part that has nobody do anything."""

_DOES = re.compile(
    r"\breg(?:\.exe)?\s+(?:add|delete|import)\s+\S*\\"
    r"|\b(?:Stop|Start|Move|Suspend|Resume|Restart|Set|New|Remove|Add)-(?:Cluster|Item|Service|Computer)\w*\s+[-'\"$\w]"
)
UNSURE = "whether the command is to be typed is not known"
_OPTION = re.compile(r"\W*(?:option|alternative|variant|possibility)\s+(?:[A-Z]|\d)\b\W*", re.IGNORECASE)
"""What is done in one of several ways."""


class Sentences:
    """`plan_end`: the line behind the plan for a failure; `told`: this part has nobody do anything.

    `introduces`: the line of the last sentence; `condition_before`: its condition, which `otherwise` denies.
    """

    def __init__(self, notes: Notes, placing: Placing, steps: Steps) -> None:
        self.notes, self.page, self.names = notes, notes.page, notes.names
        self.placing, self.steps = placing, steps
        self.plan_end = self.introduces = 0
        self.told = False
        self.condition_before: tuple[Claim, ...] = ()

    def sentence(self, at: int, text: str, *, marked: bool) -> None:
        """What a line says. A condition holds for its sentence, and for the commands that this introduces."""
        parts = re.split(r"(?<=[.!?;])\s+(?=[A-Z])", whole(text))
        ifs = [found for each in _IF for part in parts if (found := each.fullmatch(part)) is not None]
        if not any(self.conditions(at, found) for found in ifs):
            case = next((place for place, part in enumerate(parts) if _IN_CASE.match(part)), 0)
            parts = [whole(text)] if case == 0 else [" ".join(parts[:case]), " ".join(parts[case:])]
        for part in parts:
            self.say(at, part, marked=marked)
            self.condition_before = self.notes.given
            self.notes.given = self.notes.given if part.rstrip().endswith(":") else ()
        self.introduces = at

    def say(self, at: int, text: str, *, marked: bool) -> None:
        """What a sentence says: where, what, or that what follows is for another case."""
        text = self.condition(at, _HYPHENED.sub(r"\1-click", text))
        plain = _EMPHASIS.sub("", text)
        if _BAD.fullmatch(plain.lstrip("# ")) and self.page.is_marked_heading(at):
            self.notes.not_run, self.plan_end = "section", self.page.end_of(at)
            return
        if _BACK_OUT.match(plain.lstrip("# ")) and (self.page.is_marked_heading(at) or _PLAN.match(plain)):
            self.notes.not_run = "step" if self.page.is_in_a_form(at) else "section"
            self.plan_end = self.page.end_of(at)
            return
        below = self.page.is_marked_heading(at) and at < self.plan_end
        if _OPTION.match(plain):
            self.notes.leave(at, "which of the ways is taken is not known")
            return
        if self.notes.not_run == "section" and (marked or below or not self.page.is_heading(at)):
            return
        self.notes.not_run = "step" if _IN_CASE.match(plain) else None
        if self.page.is_title(at) or self.page.is_marked(at):
            self.told = _SYMPTOMS.fullmatch(plain) is not None
        if self.notes.not_run is not None:
            for part in re.split(r"(?<=[.!;])\s+", plain)[1:]:
                self.notes.doubt(at, part, "")
            return
        if self.told:
            self.notes.aside(at, plain)
            return
        codes = [code.strip() for code in CODE.findall(text) if begins(code)] or spoken(plain)
        headline, before = self.is_headline(at, plain), self.notes.where
        if codes or headline:
            for part in re.split(r"(?<=[.!?;])\s+", CODE.sub("", plain)):
                self.placing.place(part)
        if headline:
            self.notes.aside(at, plain)
            return
        if not codes and LIKE_A_COMMAND.match(plain):
            self.notes.take(at, plain)
        elif not codes and _DOES.search(plain):
            self.notes.out.append(Left(at + 1, plain.strip(), UNSURE, self.notes.given))
        elif not codes:
            self.steps.window(at, plain)
        elif not NEVER.search(plain):
            around = CODE.sub("", plain).partition(codes[0])[0]
            for part in clauses(around):
                self.steps.beside(at, part, "\n".join(codes))
            for code in codes:
                self.notes.take(at, code)
            if len(self.notes.where) > 1:  # `on both nodes run ...` says it of this command
                self.notes.where = before
        elif not _FORBIDS.search(plain):
            self.notes.out.append(Left(at + 1, plain.strip(), UNSURE))

    def condition(self, at: int, text: str) -> str:
        """Take the condition of a sentence, `if the role is on DB1, ...`, and answer with the rest."""
        before, self.notes.given = self.notes.given or self.condition_before, ()
        otherwise = _ELSE.match(text)
        if otherwise is not None and len(before) == 1:
            self.notes.given = (replace(before[0], denied=not before[0].denied),)
            return otherwise["rest"]
        found = next(filter(None, (each.fullmatch(text) for each in _IF)), None)
        claims = () if found is None else self.conditions(at, found)
        denied = found is not None and found["how"].lower() == "unless"
        if found is None or not claims or (denied and len(claims) > 1):
            return text
        self.notes.given = tuple(replace(each, denied=each.denied is not denied) for each in claims)
        self.notes.about = tuple(each.thing for each in claims)
        there = tuple(each.node for each in self.notes.given if each.node and not each.denied)
        if there and re.search(r"\b(?:there|here|on it|that node)\b", found["rest"] or "", re.IGNORECASE):
            self.notes.where = there[:1]
        return found["rest"] or ""

    def conditions(self, at: int, found: re.Match[str]) -> tuple[Claim, ...]:
        """What is to be so; `there` is the node that the rest of the sentence names."""
        things = tokens(found["rest"] or "", self.names)
        node = next((each.name for each in things if isinstance(each, Thing) and each.kind == "Node"), None)
        state = _EMPHASIS.sub("", found["state"])
        state = state if node is None else re.sub(r"\bthere\b", f"on {node}", state, flags=re.IGNORECASE)
        about = tuple(each for each in things if isinstance(each, Thing) and each.kind != "Node")
        return tuple(self.notes.claims(at, state, about))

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
