"""The page of a procedure, for whoever approves the change: a verdict on each line, the corrected text, assumptions.

Below that stands the run, as on every page. Holds: plain HTML, readable where no script may run, and on paper.
"""

from __future__ import annotations

import html
import re
from collections.abc import Iterable, Iterator, Sequence
from difflib import SequenceMatcher

from failsim.history.verdict import Fate
from failsim.judge.verdict import Verdict
from failsim.report.page import document
from failsim.report.page.legible import legible
from failsim.report.talk import NO_TALK, TAKEN, Talk

_LINE = re.compile(r"line (\d+)")
_GOOD = (Fate.KEPT, Fate.SUPERSEDED)


def procedure_page(
    verdict: Verdict,
    text: str,
    corrected: str | None,
    rests_on: Iterable[str],
    talk: Talk = NO_TALK,
    *,
    proved: bool = True,
) -> str:
    """`corrected`: the text that loses nothing, where this one does; `rests_on`: what was assumed and explored.

    `proved`: no check has failed, or stayed undecided.
    """
    lines = text.splitlines()
    told = _told(verdict)
    parts = [
        '<section class="panel"><div class="panel-head"><h2>Line by line</h2>'
        f'<span class="note">{_text(_summary(verdict, proved=proved))}</span></div>\n'
        f'<table class="procedure"><tbody>\n{"".join(_rows(lines, told, talk))}</tbody></table></section>\n'
    ]
    if corrected is not None:
        made = "".join(_marked(lines, corrected.splitlines()))
        parts.append(
            '<section class="panel"><div class="panel-head"><h2>Corrected</h2><span class="note">It makes the same '
            "changes, and all of them survive. Lines that are new or elsewhere are marked.</span></div>\n"
            f"<pre>{made}</pre></section>\n"
        )
    if talk:
        where = f"line{'s' * (len(talk) > 1)} {', '.join(map(str, talk))}"
        rests_on = [*rests_on, f"What was {TAKEN} changes nothing. That is a guess: read {where}."]
    items = "".join(f"<li>{_text(each)}</li>" for each in rests_on)
    parts.append(f'<section class="panel"><h2>What this rests on</h2><ul class="why">{items}</ul></section>\n')
    return document.page(
        verdict, before=f'<section class="approval" aria-label="The procedure">\n{"".join(parts)}</section>\n'
    )


def _summary(verdict: Verdict, *, proved: bool) -> str:
    gone = {write.label for write in verdict.writes if write.fate not in _GOOD}
    if gone:
        return "Not every change survives the next failover."
    if verdict.passed_over:
        return "Nothing is promised: not every line was run."
    if verdict.failures:
        return f"It does not do what it says: {verdict.failures[0]}"
    if not proved:
        return "This run loses nothing, but that is not proved of every schedule: see what this rests on."
    return "Every change survives the next failover." if verdict.writes else "No line writes to a registry."


def _told(verdict: Verdict) -> dict[int, tuple[str, str]]:
    """What became of each line: the worst fate of its writes and the reason, or that it was not run."""
    told: dict[int, tuple[str, str]] = {}
    for write in verdict.writes:
        found = _LINE.match(write.label or "")
        number = int(found[1]) if found else 0
        if number not in told or (told[number][0] in _GOOD and write.fate not in _GOOD):
            told[number] = str(write.fate), write.doubt or ("" if write.fate in _GOOD else write.why[-1])
    for each in verdict.passed_over:
        if each.line not in told or told[each.line][0] in _GOOD:
            told[each.line] = "in doubt" if each.line in told else "not run", each.why
    return told


def _rows(lines: Sequence[str], told: dict[int, tuple[str, str]], talk: Talk) -> Iterator[str]:
    for number, line in enumerate(lines, 1):
        fate, why = told.get(number, ("", ""))
        kind = "" if not fate else " passed" if fate in _GOOD else " failed"
        note = f'<span class="note">{_text(why)}</span>' if why else ""
        if number in talk and (fate or talk[number] != " ".join(line.split())):
            note += f'<span class="note">{TAKEN}: {_text(talk[number])}</span>'
        elif number in talk:
            fate = "talk"
        yield (
            f'<tr><td class="tally">{number}</td><td><code>{_text(line) or "&nbsp;"}</code>{note}</td>'
            f'<td class="outcome{kind}">{fate}</td></tr>\n'
        )


def _marked(lines: Sequence[str], made: Sequence[str]) -> Iterator[str]:
    """The corrected text, with what is not where it was marked."""
    for what, _, _, first, after in SequenceMatcher(None, lines, made, autojunk=False).get_opcodes():
        for line in made[first:after]:
            yield f"{_text(line)}\n" if what == "equal" else f"<ins>{_text(line)}</ins>\n"


def _text(text: str) -> str:
    return html.escape(legible(text))
