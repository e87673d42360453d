"""A verdict in the terminal: a timeline with a lane for each node and the quorum disk, then each write's story.

Fits the width it is given, down to 40 columns; plain ASCII where the output's encoding lacks a character; colours
only where rich finds a terminal (NO_COLOR is honoured by it).
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import IO

from failsim.history import events
from failsim.history.account import Entry
from failsim.history.events import AnyEvent, Change
from failsim.history.verdict import Fate
from failsim.judge.conditions import OwnerCondition
from failsim.judge.telling import MANY, clock, enumerated
from failsim.judge.verdict import Verdict, WriteVerdict
from failsim.judge.why import of_misfit
from failsim.registry import KeyPath
from failsim.report import account
from rich.console import Console
from rich.table import Table
from rich.text import Text

STYLES = {
    Fate.KEPT: "green",
    Fate.SUPERSEDED: "cyan",
    Fate.LOST: "bold red",
    Fate.STRANDED: "bold yellow",
    Fate.PENDING: "yellow",
    Fate.UNPROTECTED: "yellow",
    Fate.UNKNOWN: "yellow",
    Fate.REJECTED: "magenta",
}

QUORUM, SHARED = "quorum disk", "cluster"
"""The lane of what belongs to no node: named for the disk, or where votes are counted for all that members share."""
NOBODYS = ""
NARROW = 64
"""Below so many columns lanes become words: there is no room for one beside the other."""

CELL = 1_000
"""The timeline shows this many characters of a command or value."""

LONG = 600
"""A token of more characters is not shown whole on a terminal."""


class _Console(Console):
    def on_broken_pipe(self) -> None:
        """Whoever read us has read enough: rich would end with status 1, which says that an expectation fails."""
        raise BrokenPipeError


def console(file: IO[str] | None = None, *, width: int | None = None, stderr: bool = False) -> Console:
    """A console that wraps nothing it should not and writes no character that the output cannot show."""
    return _Console(file=file, width=width, stderr=stderr, highlight=False, emoji=False, markup=False, soft_wrap=False)


def signs(out: Console) -> dict[str, str]:
    """The few characters beyond ASCII that we like, or what stands for them."""
    nice = {"bar": "│", "dot": "●", "bullet": "•", "ok": "✓", "bad": "✗", "arrow": "→", "rule": "─"}
    plain = {"bar": "|", "dot": "*", "bullet": "-", "ok": "+", "bad": "x", "arrow": "->", "rule": "-"}
    try:
        "".join(nice.values()).encode(out.encoding or "ascii")
    except (UnicodeEncodeError, LookupError):
        return plain
    return nice


def show(verdict: Verdict, out: Console) -> None:
    """The whole verdict: title, timeline, writes, anomalies, expectations."""
    tell(verdict, out)
    outcome(verdict, out)


def tell(verdict: Verdict, out: Console) -> None:
    """What happened: title, timeline, writes, anomalies, and what is not online at the end."""
    say(out, verdict.begin.scenario, style="bold")
    say(out, subtitle(verdict), style="dim")
    out.print()
    timeline(verdict, out)
    out.print()
    writes(verdict.told, out)
    for each in verdict.anomalies:
        node = f" on {each.node}" if each.node else ""
        say(out, f"{each.kind} at {clock(each.at)}{node}: {each.detail}", style="yellow")
    for name, found in verdict.resources.items():
        if found["state"] != "Online":
            say(out, f"At the end {name} is {found['state']}.", style="yellow")


def subtitle(verdict: Verdict) -> str:
    """Where the verdict comes from, in one line."""
    begin = verdict.begin
    seed = "" if begin.seed is None else f", seed {begin.seed}"
    file = f"{verdict.file}: " if verdict.file else ""
    settings = f"profile {begin.profile}, policy {begin.policy}{seed}"
    return f"{file}{len(begin.nodes)} nodes, {settings}, {clock(verdict.ended_at)}"


NOTHING_EXPECTED = "Nothing was expected; 'expect:' in the scenario says what must hold."


def outcome(verdict: Verdict, out: Console) -> None:
    """Whether it is as expected, and what is not."""
    sign = signs(out)
    show_notes(verdict.not_reached, verdict.assumptions, out)
    if not verdict.failures and not verdict.begin.expect.stated:
        say(out, NOTHING_EXPECTED, style="yellow")
    elif verdict.passed:
        say(out, f"{sign['ok']} all expectations hold", style="green")
    for failure in verdict.failures:
        say(out, f"{sign['bad']} {failure}", style="bold red")
    for line in verdict.undecided:
        say(out, f"{sign['bad']} not decided: {line}", style="yellow", hang=2)


def show_notes(not_reached: Iterable[Entry], assumptions: Iterable[Entry], out: Console) -> None:
    """The commands that were not reached, and what the result assumes."""
    for line in account.not_reached(not_reached):
        say(out, line, style="yellow", hang=2)
    for line in account.assumed(assumptions):
        say(out, line, hang=2)


def show_conditions(conditions: Iterable[OwnerCondition], out: Console) -> None:
    """The owners on which a pass depends, each with the guard to add."""
    for condition in conditions:
        say(out, account.depends(condition), style="yellow", hang=2)
        if condition.others:
            command(out, condition.guard, indent=4)


def say(out: Console, text: str, *, style: str = "", indent: int = 0, hang: int = 0) -> None:
    """A paragraph, wrapped to the width, in characters that the output has; `hang` indents all lines but the first."""
    text = printable(text, out)
    width = max(20, out.width - indent)
    lines = _wrapped(text, width - hang)
    for number, line in enumerate(lines):
        pad = " " * (indent + (hang if number else 0))
        out.print(Text(pad + line, style=style), soft_wrap=True)


def command(out: Console, text: str, *, indent: int = 6) -> None:
    """A command on a line of its own, never wrapped: it is there to be copied."""
    out.print(Text(" " * indent + printable(text, out), style="bold cyan"), soft_wrap=True)
    if printable(text, out).split() != text.split():
        say(out, "Do not copy the line above: this output cannot show all its characters. Use --json.", indent=indent)


def replay(out: Console, token: str, *, indent: int = 6) -> None:
    """How to repeat a run. Where its token would fill the screen, since a whole cluster is in it, where that stands."""
    if out.is_terminal and len(token) > LONG:
        command(out, f"failsim replay {token[:20]}...", indent=indent)
        say(out, f"(its {len(token):,} characters hold the whole cluster: --json has them)", indent=indent, hang=1)
    else:
        command(out, f"failsim replay {token}", indent=indent)


def printable(text: str, out: Console) -> str:
    """The text in characters that the output's encoding has; others as `?`."""
    encoding = out.encoding or "ascii"
    try:
        text.encode(encoding)
    except (UnicodeEncodeError, LookupError):
        text = text.replace("…", "...").encode(encoding, "replace").decode(encoding)
    return "".join(char if char.isprintable() else " " for char in text)


def _wrapped(text: str, width: int) -> list[str]:
    lines, line = [], ""
    for word in text.split(" "):
        if line and len(line) + 1 + len(word) > width:
            lines.append(line)
            line = word
        else:
            line = f"{line} {word}" if line else word
    return [*lines, line]


_SEAM = re.compile(r"(?<=[\\/:.,=-])")
"""Behind what a word too long for its lane may end: a key's path behind a backslash, a cmdlet behind its verb."""


def _folded(text: str, width: int) -> Iterator[str]:
    """The lines of a text in a lane; a word that is longer than the lane goes on in the next line."""
    line = ""
    for word in text.split(" "):
        joined = f"{line} {word}".lstrip()
        if len(joined) <= width:
            line = joined
            continue
        if line not in ("", ">"):  # a prompt stays with what was typed
            yield line
            line = ""
        line = f"{line} ".lstrip()
        for seam in _SEAM.split(word):
            for piece in (seam[at : at + width] for at in range(0, len(seam), width)):
                if line not in ("", "> ") and len(line) + len(piece) > width:
                    yield line
                    line = ""
                line += piece
    yield line


# --- writes -----------------------------------------------------------------------------------------------------


def writes(found: Collection[WriteVerdict], out: Console) -> None:
    """Each write with its fate, its story and what to do instead."""
    shared = Counter(write.label for write in found)
    for write in found:
        _write(write, _name(write, shared), out)


def _name(write: WriteVerdict, shared: Counter[str | None]) -> str:
    """Its label; where several writes have the same, which of them it is."""
    if write.label is None:
        return f"write {write.id}"
    name = account.source(write.label, write.location)
    if shared[write.label] == 1:
        return name
    return f"{name}: {write.key if write.value is None else write.value or '(default)'}"


def _write(write: WriteVerdict, name: str, out: Console) -> None:
    sign = signs(out)
    cause = f" ({write.cause})" if write.cause else ""
    head = Text.assemble(
        (f"{sign['dot']} ", STYLES[write.fate]),
        (printable(name, out), "bold"),
        " ",
        (f"{write.fate.upper()}{cause}", STYLES[write.fate]),
    )
    out.print(head, soft_wrap=True)
    for sentence in write.why:
        say(out, f"{sign['bullet']} {sentence}", indent=2, hang=2)
    if write.advice:
        say(out, write.advised.heading(write.fate), indent=4, style="bold")
        for line in write.advice:
            command(out, line)
    elif write.fate not in (Fate.LOST, Fate.STRANDED) and write.advised.fix:  # the story of those ends with it
        say(out, f"Fix: {write.advised.fix}.", indent=4, style="bold")
    out.print()


# --- the timeline -----------------------------------------------------------------------------------------------


def timeline(verdict: Verdict, out: Console) -> None:
    """What happened, a lane for each node and the quorum disk; in a narrow terminal one line each."""
    fates = {write.id: write.fate for write in verdict.writes}
    shared = SHARED if verdict.begin.profile == "wsfc" else QUORUM
    rows = [(at, lane or shared, text, style) for at, lane, text, style in _rows(verdict.history, fates)]
    lanes = [*verdict.begin.nodes, shared]
    if out.width < max(NARROW, 12 + 16 * len(lanes)):
        for at, lane, text, style in rows:
            say(out, f"{clock(at)} {lane}: {text}", style=style, hang=4)
        return
    table = Table(box=None, padding=(0, 1), pad_edge=False, show_edge=False, expand=False)
    times = max(len("time"), *(len(clock(at)) for at, *_ in rows)) if rows else len("time")
    width = -(-(out.width - times) // len(lanes)) - 2  # a blank on each side; the last lane takes what is left
    widths = dict.fromkeys(lanes, width) | {shared: out.width - times - len(lanes) * 2 - width * (len(lanes) - 1)}
    table.add_column("time", justify="right", style="dim", no_wrap=True, width=times)
    for lane in lanes:
        table.add_column(printable(lane, out), overflow="fold", width=widths[lane])
    previous = None
    bar = signs(out)["bar"]
    for at, lane, text, style in rows:
        cells = [Text(bar, style="dim") for _ in lanes]
        if lane in lanes:
            shown = text if len(text) <= CELL else f"{text[:CELL]} ..."
            cells[lanes.index(lane)] = Text("\n".join(_folded(printable(shown, out), widths[lane])), style=style)
        table.add_row("" if at == previous else clock(at), *cells)
        previous = at
    for line in out.render_lines(table):
        row = Text.assemble(*((part.text, part.style or "") for part in line))
        row.rstrip()  # what is piped into a ticket has no blanks at the end of its lines
        out.print(row, soft_wrap=True)


def _rows(history: Sequence[AnyEvent], fates: dict[int, Fate]) -> Iterator[tuple[int, str, str, str]]:
    """Time, lane (`NOBODYS`: no node's), text and style of what is worth a line."""
    alike = Counter(_kind(event, fates) for event in history if isinstance(event, events.Write))
    followed = {cause for event in history for cause in event.because}
    followed |= {event.command for event in history if isinstance(event, events.Write)}
    called = _called(history)
    begun = set()
    for event in history:
        told = _told(event, fates, called)
        if told is not None and isinstance(event, events.Write) and alike[kind := _kind(event, fates)] > MANY:
            if kind in begun:
                continue
            begun.add(kind)
            told = f"{told[0]} and {alike[kind] - 1:,} more", *told[1:]
        if told is not None:
            text, style, lane = told
            yield event.at, event.node or NOBODYS if lane is None else lane, text, style
        if isinstance(event, events.Command) and event.status == 0 and event.id not in followed:  # it only asked
            answer = [" ".join(line.split()) for line in event.output.splitlines() if line.strip(" -")]
            more = [f"and {len(answer) - MANY:,} lines more"] if len(answer) > MANY else []
            for line in (*answer[:MANY], *more):
                yield event.at, event.node or NOBODYS, line, "dim"


def _called(history: Sequence[AnyEvent]) -> dict[tuple[str, KeyPath], str]:
    """What tells the checkpoints of a resource apart, where it has several: the key's name, or all of it."""
    begin = history[0]
    assert isinstance(begin, events.Begin)
    places = [(each.resource, each.key) for each in begin.checkpoints]
    places += [(event.resource, event.key) for event in history if isinstance(event, events.CheckpointAdded)]
    keys: dict[str, dict[KeyPath, None]] = {}
    for resource, key in places:
        keys.setdefault(resource, {})[key] = None
    names = {}
    for resource, found in keys.items():
        short = len({key.name.lower() for key in found}) == len(found)
        for key in found:
            names[resource, key] = f" of {key.name if short else key}" if len(found) > 1 else ""
    return names


def _kind(event: events.Write, fates: dict[int, Fate]) -> tuple[int, Fate]:
    """Many writes of one command that fare alike are worth one line."""
    return event.command, fates[event.write]


def _told(
    event: AnyEvent, fates: dict[int, Fate], called: dict[tuple[str, KeyPath], str]
) -> tuple[str, str, str | None] | None:
    """What an event says in a lane, in which style, and in which lane if not its node's."""
    match event:
        case events.Command(by=by, text=text, status=status):
            who = "" if by == events.OPERATOR else f"[{by}] "
            failed = "" if status == 0 else f" (status {status})"
            return f"{who}> {text}{failed}", "bold" if status == 0 else "magenta", None
        case events.Write(rejected=False):
            name = event.key.name if event.value is None else event.value or "(default)"
            done = (
                "deleted" if event.change is Change.DELETE else "created" if event.data is None else event.data.show()
            )
            return f"{name} = {done}", STYLES[fates[event.write]], None
        case events.ResourceState(resource=resource, state=state):
            return f"{resource} {state}", "green" if state == "Online" else "", None
        case events.Saved(resource=resource, version=version):
            held = f" with write {_ids(event.writes)}" if event.writes else ""
            return f"{resource}: version {version}{called[resource, event.key]} saved{held}", "blue", NOBODYS
        case events.WatchEnded(resource=resource, key=key):
            return f"{resource}: {key.name} is captured no more, it was deleted", "bold red", None
        case events.SaveFailed(resource=resource):
            return f"{resource}: save failed, {event.error.name}", "red", NOBODYS
        case events.Restored(resource=resource, version=version, undone=undone):
            lost = f", undoes write {_ids(undone)}" if undone else ""
            of = called[resource, event.key]
            return f"{resource}: version {version}{of} restored{lost}", "bold red" if undone else "blue", None
        case events.RestoreFailed(resource=resource):
            return f"{resource}: restore failed, {event.error.name}", "red", None
        case events.Merged(resource=resource, changes=changes):
            return f"{resource}: {_changes(changes)} merged{_of(event.writes)}", "green", None
        case events.Quarantined(resource=resource, changes=changes):
            return f"{resource}: {_changes(changes)} kept aside{_of(event.writes)}", "magenta", NOBODYS
        case events.ProcessEnded(resource=resource, misfit=events.Misfit() as misfit):
            return f"{resource} dies of {of_misfit(misfit)}", "bold red", None
        case events.ProcessEnded(resource=resource, reason="terminated"):
            return f"{resource} is terminated: it does not answer", "red", None
        case events.HiveReverted(to=to):
            return f"registry falls back to its {to}", "red", None
        case events.Fault(fault=fault, parameters=parameters):
            named = " ".join(parameters.values())
            return f"fault: {fault} {named}".rstrip(), "bold yellow", None
        case events.NodeState(state=state):
            return f"node {state}", "yellow", None
        case events.GroupOwner(group=group, owner=owner):
            return f"{group} is owned by {owner}", "", None
        case events.QuorumOwner(owner=owner):
            return f"owned by {owner or 'nobody'}", "", NOBODYS
        case events.Reservation(node=node, action="reset"):
            return f"{node} resets the bus", "yellow", NOBODYS
        case events.Reservation(node=node, action="refused"):
            return f"refused to {node}", "yellow", NOBODYS
        case events.Reservation(node=node, action="registered" | "defended" | "preempted" as action):
            return f"witness {action} by {node}", "yellow", NOBODYS
        case events.Votes(nodes=nodes, witness=witness):
            return f"votes: {', '.join((*nodes, 'the witness') if witness else nodes)}", "", NOBODYS
        case events.View(epoch=epoch, members=members):
            return f"view {epoch}: {', '.join(members) or 'nobody'}", "", NOBODYS
        case events.CheckpointAdded(key=key):
            return f"checkpoint added: {key}", "blue", NOBODYS
        case events.CheckpointRemoved(key=key):
            return f"checkpoint removed: {key}", "blue", NOBODYS
        case events.ImageDamaged(resource=resource, version=version):
            return f"{resource}: version {version} damaged", "red", NOBODYS
        case events.EventLog(event_id=number, stamp=stamp, at=at):
            stamped = "" if stamp == at else f", stamped {clock(stamp)}"
            return f"event {number}{stamped}", "yellow", None
        case _:
            return None


def _changes(changes: tuple[events.LocalChange, ...]) -> str:
    return "one local change" if len(changes) == 1 else f"{len(changes)} local changes"


def _of(writes: tuple[int, ...]) -> str:
    return f" (write {_ids(writes)})" if writes else ""


def _ids(writes: tuple[int, ...]) -> str:
    return enumerated([str(write) for write in writes])
