"""The lines that a ticket template adds around the steps: section headings and sign-off lines.

Each form has a closed vocabulary that cannot describe a change, so it is commentary in any state of the cluster.
"""

from failsim.scripts.tickets.document.layout import TicketLayout
from failsim.scripts.tickets.lexicon import CHANGE_VERBS, make_word_set
from failsim.syntax import lazy_re as re

_SECTIONS = make_word_set("""
    approval approvals approver approvers authorization closeout closure communication communications comms completion
    contact contacts escalation notification notifications signature signatures signoff stakeholders
    acceptance appendix assessment attachments background checklist checks comments criteria description details
    documentation evidence history impact justification links notes overview postchange postchecks postimplementation
    prechecks purpose references results review revision risk risks schedule scope smoke steps success summary test
    testing tests validation verification and cab plan
""")
_COMPOUND = re.compile(r"\b(sign|close|pre|post)[- ](?=off|out|check|change|implementation)")
_NUMBERING = re.compile(r"\A\W*(?:h[1-6]\.|\d[\d.]*)\s")

_DONE = r"(?:approved|authori[sz]ed|checked|completed|implemented|performed|prepared|reviewed|tested|verified)"
_SIGN_OFF = re.compile_nocase(
    rf"\b(?:(?:{_DONE}|signed(?:[- ]off)?)\s+by\W|(?:sign[- ]?off|signed|signature|approver|reviewer|implementer"
    r"|change\s+manager|cab\s+approval|date)[*_\s]*:)"
)
_SIGNED = re.compile(r"[\W_]*(?:[A-Z][a-z]*\b[ .]*){0,3}[\W_]*(?:\d{1,4}[-/.]\d\d?[-/.]\d{1,4})?[\W_]*")
"""The text after the label of a sign-off: a blank, or a name, and perhaps a date."""


def is_boilerplate(page: TicketLayout, at: int, clause: str) -> bool:
    """Return whether a clause of the paragraph that starts on line `at` belongs to such a line."""
    line = page.at(at)
    if not set(_list_words(clause)) <= set(_list_words(line)):  # it is on a continuation line
        return False
    return _is_section_heading(page, at) or _is_sign_off(line)


def _list_words(line: str) -> list[str]:
    return re.findall(r"[^\W_]+", _COMPOUND.sub(r"\1", _NUMBERING.sub("", line.lower())))


def _is_section_heading(page: TicketLayout, at: int) -> bool:
    is_heading = page.is_heading(at) or (not page.at(at - 1) and not page.is_marked(at))
    return is_heading and _SECTIONS.issuperset(_list_words(page.at(at)))


def _is_sign_off(line: str) -> bool:
    before, *fields = _SIGN_OFF.split(line)
    names_an_action = not CHANGE_VERBS.isdisjoint(_list_words(" ".join(fields)))
    return bool(fields) and not _list_words(before) and not names_an_action and all(map(_SIGNED.fullmatch, fields))
