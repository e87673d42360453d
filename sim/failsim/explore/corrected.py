"""The corrected procedure: the user's own text, with as little as possible in another place, tried before it is shown.

What is lost is moved to where the resource is online: before the command that takes it offline, so that the service
reads it when it starts. What stands on a node that hosts nothing is typed on the one that does, what no checkpoint
holds on all. Where nothing else helps, the checkpoint is made anew around the change (KB 912397).

Never:    a text that makes other changes than the user's; what would be is no candidate.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from itertools import islice

from failsim.checkpoint.policy import Policy
from failsim.explore.counterfactual import leaves_more_unresolved
from failsim.explore.replay import tell
from failsim.history import events
from failsim.history.events import Change
from failsim.history.verdict import Fate
from failsim.judge.telling import MANY
from failsim.judge.tool import Tool
from failsim.judge.verdict import Verdict, WriteVerdict
from failsim.registry import physical
from failsim.scenario.document import ScenarioError
from failsim.scenario.elsewhere import is_done, is_shown, named, named_instead, sent, session, with_all
from failsim.scenario.model import Scenario, Script
from failsim.scenario.rearranging import Procedure
from msgspec import Struct

EFFORT = 20_000
"""So many events happen in all runs that are made for one text: ten seconds or so."""

STARTS = 12
"""From so many texts that are no better than the user's a second step is tried."""

NEAR = 12
"""So many lines above an edit may say where it is typed."""

_NEW_KEY = re.compile(r"(\s*)(New-Item\s+(?:-(?:Literal)?Path\s+)?(\"[^\"]+\"|'[^']+'|[^\s|]+).*?)\s*\Z", re.IGNORECASE)

Rehearse = Callable[[str], Scenario]
"""The scenario of a text; raises ScenarioError."""


class Correction(Struct, frozen=True):
    """A procedure after the fix, and its verdict.

    `summary`: the changes, such as "move lines 21-25 above line 19", by the line numbers of the original text. It is
    empty if the text is unchanged. `refusal`: why no safe fix exists for what is still lost; empty if nothing is.
    """

    text: str
    verdict: Verdict
    summary: tuple[str, ...] = ()
    refusal: str = ""


def correction(text: str, rehearse: Rehearse, policy: Policy | None = None) -> Correction:
    """The smallest safe change to a procedure that makes its registry changes survive."""
    made, verdict = corrected(text, rehearse, policy)
    refusal = "no change was found that keeps the procedure's other effects" if _gone(verdict) else ""
    return Correction(made, verdict, ("use the script that --fix prints",) if made != text else (), refusal)


def corrected(text: str, rehearse: Rehearse, policy: Policy | None = None) -> tuple[str, Verdict]:
    """The text of which the fewest writes do not survive, the smallest change first, and what becomes of them."""
    scenario = rehearse(text)
    shell = shell_of(scenario)
    first = _run(scenario, policy)
    best = text, first
    seen, left = {text}, EFFORT

    def tried(start: str, verdict: Verdict) -> Iterator[tuple[str, Verdict] | None]:
        """What can be made of a text in one step, and does what the user's does; None after what belongs together."""
        nonlocal left
        for other in _candidates(start, verdict, shell):
            if left <= 0:
                return
            if other is None:
                yield None
            elif other not in seen:
                seen.add(other)
                left -= len(first.history)
                with suppress(ScenarioError):
                    found = _run(rehearse(other), policy)
                    if all(each(found, first) for each in KEEPS):
                        yield other, found

    better = True
    while better and _gone(best[1]):
        starts, better = [best], False
        for start in islice(starts, STARTS):  # what is as good may be one step away from what is better
            least = best
            for other in tried(*start):
                if other is None:
                    if better and len(_gone(start[1])) > MANY:  # where much is lost, whatever helps is taken
                        break
                elif len(_gone(other[1])) < len(_gone(least[1])):
                    least, better = other, True
                    if not _gone(other[1]):
                        return other
                elif start is best:
                    starts.append(other)
            if better:
                best = least
                break
    return best


def shell_of(scenario: Scenario) -> str:
    """What runs a text: `cmd`, `powershell`, or `prose` where somebody types what it says."""
    return next((step.act.shell for step in scenario.steps if isinstance(step.act, Script)), "prose")


def _run(scenario: Scenario, policy: Policy | None) -> Verdict:
    told = tell(scenario, policy=policy)
    return Verdict(told.history, monitor=told.monitor)


def _follows(found: Verdict, first: Verdict) -> bool:
    """Whether nothing is passed over but what was in the user's own text, whatever its number."""
    return not leaves_more_unresolved(found, first)


def _ends_as(found: Verdict, first: Verdict) -> bool:
    """Whether everything that is online after the user's own text is online after this one."""
    return all(
        found.resources.get(name, {}).get("state") == "Online"
        for name, state in first.resources.items()
        if state["state"] == "Online"
    )


def _works_as(found: Verdict, first: Verdict) -> bool:
    """Whether no more commands are refused than of the user's own text."""
    return len(found.monitor.refused) <= len(first.monitor.refused)


def _gone(verdict: Verdict) -> list[int]:
    """The lines whose writes do not survive."""
    lines = {_line(write) for write in verdict.writes if not write.survives}
    return sorted(line for line in lines if line)


def _line(write: WriteVerdict) -> int:
    """The procedure's line that made the write; 0 if there is none."""
    return 0 if write.location is None else write.location.main_line


def _line_of(verdict: Verdict, command: events.Command) -> int:
    """The procedure's line of a command; 0 if there is none."""
    location = verdict.monitor.locations.get(command.id)
    return 0 if location is None else location.main_line


def _makes(found: Verdict, first: Verdict) -> bool:
    """Whether it makes the same changes; where an error had ended the user's text, also those behind it."""
    wanted, made = _changes(first), _changes(found)
    cut = len(found.passed_over) < len(first.passed_over)
    return made == wanted or (cut and wanted - _changes(first, rejected=True) <= made)


def _changes(verdict: Verdict, *, rejected: bool = False) -> set[tuple[str, str | None, str, object]]:
    """What the text changes, whatever becomes of it and wherever it is made; `rejected`: what was refused alone."""
    writes = (event for event in verdict.history if isinstance(event, events.Write))
    made = (event for event in writes if event.rejected or not rejected)
    return {(str(event.key).lower(), event.value, str(event.change), event.data) for event in made}


KEEPS = (_makes, _follows, _ends_as, _works_as)
"""What a corrected text has in common with the user's own."""


def _candidates(text: str, verdict: Verdict, shell: str) -> Iterator[str | None]:
    """The text with its lost lines elsewhere: all together, and then each by itself; None after each of these."""
    procedure = Procedure(text, shell)
    slips = {_line(write) for write in verdict.writes if write.fate is Fate.UNPROTECTED and write.doubt}
    gone = [line - 1 for line in _gone(verdict) if line <= len(procedure.lines) and line not in slips]
    if not gone:
        return
    before, later = _around(procedure, verdict)
    yield from _unless_there(procedure, verdict)
    yield from _listed_again(procedure, gone, verdict)
    for group in dict.fromkeys((tuple(gone), *((line,) for line in gone))):
        yield from _rearranged(procedure, group, before, later, verdict.begin.nodes)
        yield from _elsewhere(procedure, group, verdict)
        yield None
    yield from _anew(procedure, gone, verdict)
    for line in later:  # the service reads it at its next start, and not at this one
        yield from procedure.behind(gone, line)


def _around(procedure: Procedure, verdict: Verdict) -> tuple[list[int], list[int]]:
    """The lines that do something before the first lost write, the nearest first, and those behind the last."""
    writing = {_line(write) - 1 for write in verdict.writes}
    lost = {write.id for write in verdict.writes if not write.survives}
    typed: list[int] = []
    later: list[int] = []
    at = 0
    for event in verdict.history:
        if isinstance(event, events.Write) and event.write in lost:
            typed, later = typed or later, []
        elif isinstance(event, events.Command) and event.by == events.OPERATOR:
            at = _line_of(verdict, event) or procedure.typed_in(event.text, at)
            if 0 < at <= len(procedure.lines):
                later.append(at - 1)
    found = []
    for lines in (reversed(typed), later):
        called = (number for line in lines if line not in writing for number in (*procedure.callers(line), line))
        found.append(list(dict.fromkeys(called)))
    return found[0], found[1]


def _rearranged(
    procedure: Procedure, gone: Sequence[int], before: Sequence[int], later: Sequence[int], nodes: Sequence[str]
) -> Iterator[str]:
    """The lost steps before what was typed before them, the nearest first; or that behind them."""
    for line in gone:
        apart = procedure.within_line(line)
        if apart is not None:
            yield apart
    called = [number for line in gone for number in (procedure.callers(line) or [line])]
    for lines in dict.fromkeys((tuple(called), tuple(gone))):
        for line in before:
            if line in gone:
                continue
            node, moving = procedure.where(lines, line, nodes), procedure
            if node is not None:
                there = procedure.instead({number: sent(procedure.lines[number], (node,)) for number in lines})
                moving = Procedure(there, procedure.shell)
            text = moving.before(lines, line)
            if text is not None:
                yield text
    if (patient := procedure.waiting()) != procedure.instead({}):
        yield patient
    for line in later[1:]:  # the checkpoint added before the failover, and not after it
        sooner = procedure.before([line], later[0])
        if sooner is not None:
            yield sooner
    for line in before:
        if line not in gone:
            yield from procedure.behind([line], gone[-1], gone)


def _unless_there(procedure: Procedure, verdict: Verdict) -> Iterator[str]:
    """A key that is made only if it is not there: else PowerShell's error may end the script."""
    for write in verdict.writes:
        line = _line(write) - 1
        found = _NEW_KEY.match(procedure.lines[line]) if 0 <= line < len(procedure.lines) else None
        if write.fate is Fate.REJECTED and found is not None:
            yield procedure.instead({line: f"{found[1]}if (-not (Test-Path {found[3]})) {{ {found[2]} }}"})


def _listed_again(procedure: Procedure, gone: Sequence[int], verdict: Verdict) -> Iterator[str]:
    """The checkpoint added again behind the lost steps, where the text takes it away and leaves it so (KB 912397)."""
    made = verdict.reading.writes
    lost = [made[write.id] for write in verdict.writes if write.fate is Fate.UNPROTECTED]
    for span in verdict.reading.spans:
        if any(
            span.last is not None and span.last < index and span.physical.covers(event.key) for index, event in lost
        ):
            text = procedure.framed(gone, None, _tool(procedure, verdict).add(span.resource, span.key))
            if text is not None:
                yield text


def _anew(procedure: Procedure, gone: Sequence[int], verdict: Verdict) -> Iterator[str]:
    """The checkpoint taken away before the lost steps, and added again behind them: for a renamed key also as that."""
    made = verdict.reading.writes
    lost = [made[write.id][1] for write in verdict.writes if not write.survives]
    spans = [span for write in lost for span in verdict.reading.covering(write.key)]
    typed = {write.command for write in lost}
    beside = {write.key for _, write in made.values() if write.command in typed}
    bare = {key for key in beside if not verdict.reading.covering(key)}
    renamed = sorted((key for key in bare if not any(key is not each and each.covers(key) for each in bare)), key=str)
    tool = _tool(procedure, verdict)
    for resource, key in dict.fromkeys((span.resource, span.key) for span in spans):
        remove = tool.remove(resource, key, asks=False)
        again = tool.add(resource, key)
        ways: list[tuple[str, ...]] = [(again,)]
        if any(event.change is Change.DELETE and event.key.covers(physical(key)) for event in lost):
            there = tuple(tool.add(resource, each) for each in renamed)
            ways += [there, (again, *there), ()] if there else [()]
        yield from filter(None, (procedure.framed(gone, remove, *way) for way in ways))


def _tool(procedure: Procedure, verdict: Verdict) -> Tool:
    return Tool.of("\n".join(procedure.lines), verdict.begin.profile, batch=procedure.shell == "cmd")


def _elsewhere(procedure: Procedure, gone: Sequence[int], verdict: Verdict) -> Iterator[str]:
    """The lost lines typed on another node, or on all."""
    nodes, lines = verdict.begin.nodes, procedure.lines
    acting = {_line_of(verdict, event) - 1 for event in verdict.history if isinstance(event, events.Command)}
    together = session(lines, gone[-1])
    for node in nodes if together else ():
        ways = ((number, named_instead(lines[number], nodes)) for number in together)
        typed = {number: next((line for line in way if named(line, nodes) == node), None) for number, way in ways}
        if all(typed.values()):
            yield procedure.instead(typed)
    near = range(max(0, gone[-1] - NEAR), gone[-1] + 1)
    done = procedure.prose and any(is_done(lines[number]) for number in near)
    for number in () if done else reversed(near):
        if number in gone or not (number in acting or is_shown(lines, number)):
            yield from (procedure.instead({number: line}) for line in named_instead(lines[number], nodes))
    for number, line in enumerate(lines[: gone[-1] + 1]):
        listed = with_all(line, nodes)
        if listed is not None:
            yield procedure.instead({number: listed})
    alone = any(write.fate is Fate.UNPROTECTED for write in verdict.writes)
    for there in (nodes, *((node,) for node in nodes)) if alone else (*((node,) for node in nodes), nodes):
        made = {line: sent(lines[line], there) for line in gone if not procedure.is_sent(line)}
        if made and all(each is not None for each in made.values()):
            besides = (
                procedure.framed(gone[-1:], None, str(made[gone[-1]]).strip()) if done else procedure.instead(made)
            )
            if besides is not None:
                yield besides
        outer = [procedure.outermost(line) for line in gone if procedure.is_sent(line)]
        again = [sent(lines[line].strip(), there) for line in gone if procedure.is_sent(line)]
        if outer and all(again):
            yield "\n".join([*lines[: outer[0]], *(each for each in again if each), *lines[outer[0] :]])
