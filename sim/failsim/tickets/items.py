"""How a command is told from a sentence, and which shell it is for."""

from __future__ import annotations

import re

from msgspec import Struct

from failsim.tickets.classifier import Commands
from failsim.tickets.entities import Thing


class Left(Struct, frozen=True):
    """An instruction that is not understood, and could change something. `given`: only if all of this is so."""

    line: int
    text: str
    why: str
    given: tuple[Claim, ...] = ()


class Claim(Left, frozen=True, kw_only=True):
    """What is to be so when the line's turn comes. `state` and `node` are empty where it does not say.

    `denied`: it is not to be so.
    """

    thing: Thing
    state: str = ""
    node: str = ""
    denied: bool = False

    def unlike(self, state: str, owner: str) -> str:
        """How it is instead; empty: it is so."""
        as_nodes = {"Online": ("Up", "Paused"), "Offline": ("Down",)} if self.thing.kind == "Node" else {}
        so = (self.state in ("", state) or state in as_nodes.get(self.state, ())) and self.node in ("", owner)
        return "" if so is not self.denied else f"{self.thing.name} is {state}" + (f" on {owner}" if owner else "")


class Said(Left, frozen=True, kw_only=True):
    """A clause of which is asked, once all commands of the text are known, whether it is talk.

    `clause`: of the line `text`; `behind`: the commands that it introduces; `title`: it heads the text.
    `places`: the sets of nodes on which an edit in it could be made. `value`: it names a value that is open in regedit.
    """

    clause: str
    behind: str = ""
    title: bool = False
    places: tuple[tuple[str, ...], ...] = ()
    value: bool = False

    def commands(self, every: str) -> Commands:
        """Those of which it speaks; `every`: all of the text."""
        return Commands(every if self.title else self.behind, f"{every}\n{self.behind}", self.title)


class Guess(Struct, frozen=True):
    """A clause that only the classifier takes for commentary. `places`: as in `Said`."""

    line: int
    text: str
    places: tuple[tuple[str, ...], ...] = ()


class Instruction(Struct, frozen=True):
    """Something to be typed; `line` counts from 1. `nodes` empty: the text does not say where.

    `powershell` None: the text does not say which shell gets it. `given`: only if all of this is so.
    """

    line: int
    text: str
    nodes: tuple[str, ...] = ()
    powershell: bool | None = None
    given: tuple[Claim, ...] = ()


_VERBS = (
    "Add|Clear|Copy|Disable|Enable|Enter|Exit|Export|ForEach|Format|Get|Import|Invoke|Move|New|Out|Remove|Rename|Restart"
    "|Resume|Select|Set|Start|Stop|Suspend|Test|Update|Wait|Where|Write"
)
COMMAND = re.compile(
    rf"""(?:[a-z]:\\[^\s"]*\\|%\w+%\\[^\s"]*\\)?(?:
        reg(?:\.exe)?\s+(?:add|delete|import|export|query|save|restore|copy|compare|load|unload)\s
        | cluster(?:\.exe)?\s+(?:/cluster:\S+\s+|\S+\s+)?(?:res(?:ource)?\s+["\w/]|group\s+["\w/]|node\s+["\w/]|/\w)
        | net(?:\.exe)?\s+(?:start|stop)\s+["\w]
        | sc(?:\.exe)?\s+(?:\\\\\S+\s+)?(?:start|stop|config|query|delete|create)\s
        | regedit(?:\.exe)?\s+(?:/|"?\S+\.reg)
        | (?:reg|cluster|net|sc)(?:\.exe)?\s+(?:\w+\s+)?\^\s*\Z
        | (?:psexec|winrs)(?:\.exe)?\s+[-/\\]
        | (?:x?copy|robocopy|move|ren|del)(?:\.exe)?\s+(?:/\w+\s+)*"?(?:[a-z]:|\\|%)(?!.*\sto\s)
        | (?:shutdown|schtasks|taskkill)(?:\.exe)?\s+[-/] | timeout\s+(?:/t\s+)?\d+\s*(?=[/>&|\n]|\Z)
        | ping\s+\S+\s+-n\s | ping\s+-n\s
        | (?:cd|chdir|sl|pushd)\s+(?:/d\s+)?["']?\w+:
        | (?:cmd|powershell|pwsh)(?:\.exe)?\s+[-/] | wmic\s+\S | msiexec(?:\.exe)?\s+/
        | (?-i:(?:{_VERBS})-[A-Z]\w+)(?=\s|\Z|\)|;|\|)
        | \$\w+(?::\w+)?\s*=\s*\S | foreach\s*\( | \((?-i:Get)-\w+
        | set\s+"?\w+=\S | if\s+(?:not\s+)?(?:errorlevel|exist|defined)\s | for\s+(?:/\w\s+)?\S*%
    )""",
    re.IGNORECASE | re.VERBOSE,
)
"""How a command begins, strictly enough that no sentence does."""

LIKE_A_COMMAND = re.compile(
    r"""(?:[a-z][\w.]*\s+(?:\S+\s+){0,4}?[-/][A-Za-z]\w*(?:[\s:=]|\Z)|"?\S*\w\.(?:exe|cmd|bat|ps1|msi)"?(?:\s|\Z))"""
)
"""A program that is not known, with a switch: no sentence begins with a small letter. What it does is asked later."""

_CHANGING = re.compile(
    r"""(?<![a-z0-9-])(?:
        reg(?:\.exe)?"?\s+(?:add|delete|import|restore|copy|load|unload)(?=\s+(?:["'%$^<]|\S*[\\.]\w))
        | regedit(?:\.exe)?(?=\s+[-/]s\s)
        | cluster(?:\.exe)?(?=\s(?:(?!\scluster\s)[^`|])*?\s/(?:on|off|move|fail|pause|resume|stop|start|evict|add
            |remove|delete|create|ren|set|pr\w+\s+\w+=))
        | (?:net|sc)(?:\.exe)?\s+(?:\\\\\S+\s+)?(?:start|stop|pause|config|delete|create)(?=\s+["'%$\w])
        | (?:shutdown|taskkill|msiexec)(?:\.exe)?(?=\s+[-/]\w)
        | (?:Add|Clear|Copy|Move|New|Remove|Rename|Restart|Resume|Set|Start|Stop|Suspend|Update)
            -(?:Cluster|Item|Service|Computer|Process)\w*
            (?!\s+(?:on|in|to|for|with|and|or|is|was|does|will|cmdlet|command|needed|required)\b(?!-))(?=\s+(?:[-.]\S|["'\u201c$@(\w]))
        | (?<=\|\s)(?:Clear|Move|Remove|Restart|Resume|Start|Stop|Suspend)-(?:Cluster|Item|Service|Process)\w*
        | (?:sp|rp|ni|ri)(?=\s+(?:-\w+\s+)?["']?HKLM:)
        | (?:SetValue|DeleteValue|CreateSubKey|DeleteSubKey\w*)(?=\()
    )""",
    re.IGNORECASE | re.VERBOSE,
)
"""What changes a registry, a service or the cluster, with something to work on: its name alone is no command."""

_WORDS = (
    "echo rem exit goto call set setlocal endlocal shift pause timeout ping cd pushd popd type del copy title cls if"
    " for try catch finally param function return throw while do else switch"
)
_OF_SHELLS = re.compile(
    r"\s*(?:[@:#{}()$%&|<>]|\[[A-Za-z][\w.]+(?:[\]\[]|\(.*\]\s*\Z)|(?:"
    + "|".join(form for word in _WORDS.split() for form in (word, word.upper()))
    + r"|Write-\w+)\b)"
)
"""How lines of a script begin, besides those that say what they change; a sentence has a capital."""

_POWERSHELL = re.compile(rf"(?:{_VERBS})-[A-Z]\w+|\$\w+|\[[\w.]+\]::|^\s*foreach\s*\(|\bHK(?:LM|CU):")
_OF_CMD = re.compile(r"%\w+%|>\s*nul\b|\bset\s+\"?\w+=|\berrorlevel\b", re.IGNORECASE)


def begins(text: str) -> bool:
    """Whether a command begins the text."""
    return COMMAND.match(text.strip().removeprefix("@")) is not None


def changing(text: str) -> list[str]:
    """The names of the commands that change something, wherever they stand in a text."""
    return [" ".join(name.lower().split()) for name in _CHANGING.findall(text)]


def typed(line: str) -> bool:
    """Whether a line could be typed: a command, a remark, or what only a shell understands."""
    return begins(line) or _OF_SHELLS.match(line) is not None


def is_powershell(instruction: Instruction, *, variables: bool) -> bool:
    """Whether PowerShell gets it; `variables`: the text has some of its own, which its programs may use too."""
    if instruction.powershell is not None:
        return instruction.powershell
    if _POWERSHELL.search(instruction.text) is not None:
        return True
    return variables and _OF_CMD.search(instruction.text) is None
