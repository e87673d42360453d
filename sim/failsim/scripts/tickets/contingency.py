"""The text of a ticket's contingency plans, and what their conditions say about the cluster.

The parser sets each plan aside while it reads the change. `backouts` then reads the plan as a procedure of its own.
"""

from dataclasses import dataclass, field

from failsim.commands.arguments import ClusterNames
from failsim.files.text import measure_indent
from failsim.scripts.tickets.document.layout import TicketLayout
from failsim.scripts.tickets.document.outline import FENCE
from failsim.scripts.tickets.entities import name_fragments, select_hosted, tokenize
from failsim.scripts.tickets.lexicon import make_word_set
from failsim.syntax import lazy_re as re


@dataclass
class ContingencyPlan:
    """A plan that starts on line `at`. `lines`: its text by line, from 0, without its `trigger`.

    `trigger`: its heading, label or condition. `is_step`: it has a condition and no label, so it runs where it is.
    `follows_start`: the step above it starts something, so `if it fails` is about that start.
    `is_column`: it is a table column, whose cells undo the rows from the last to the first.
    """

    at: int
    trigger: str
    lines: dict[int, str] = field(default_factory=dict)
    is_step: bool = False
    follows_start: bool = False
    is_column: bool = False


UNDOING = re.compile_nocase(
    r"\b(?:undo|revert|restore|roll(?:\s+\w+){0,2}?[- ]?back|back(?:\s+it)?[- ]?out|(?<!fail\s)(?<!go\s)back\s+to"
    r"|(?:set|put|change)\s+(?:\S+\s+){1,3}?back|(?:old|previous|original)\s+(?:value|setting|data)s?)\b"
)
"""Words for undoing a change: `revert`, `set it back`, `the old value`."""

# `does not start`, `fails to come online`, `the restart fails`; but not `cannot start a session`.
_NO_START = re.compile_nocase(
    r"(?:(?:\bnot|n['\u2019]t|\bcannot|\bnever|\b(?:fail\w*|unable|refuses)\s+to)\s+(?:be\s+)?(?:\w+ly\s+)?"
    r"(?:(?:re)?start(?:ed)?(?!\s+(?:an?|the|\w+ing)\b)|come\s+(?:back|up|online)|(?:go|brought|get)\s+(?:back\s+)?online)"
    r"|\b(?:stays|remains)\s+(?:offline|failed|down)|\b(?:is|shows|goes|enters)\s+(?:\w+\s+){0,2}?failed(?!\s+over)"
    r"|\b(?:fails|crashes|keeps\s+(?:failing|crashing))(?=\W*\Z|\s*[,:.)]|\s+(?:or|after|again|on\s+start\w*)\b))\b"
)
_FAILED_START = re.compile_nocase(r"\b(?:(?:re)?start(?:-?up)?\s+(?:fails|failure)|failed\s+(?:re)?start)\b")
NOT_ONLINE = re.compile_nocase(
    r"(?:\bnot|n['\u2019]t)\s+(?:back\s+)?(?:online|running|up)\b|\bis\s+(?:still\s+)?(?:offline|down)\b"
)
"""A state that means a failed start only after a start. Elsewhere, it is an ordinary condition."""

# `If not`, `if this fails`, `if it does not`: the condition is about the step above it.
REFERS_TO_STEP = re.compile_nocase(
    r"\W*(?:if|should)\s+(?:not|(?:it|this|that|the)(?:\s+(?:step|command))?\s+(?:fails?|(?:does|is)\s?(?:not|n.t)))\W*\Z"
)
_CONDITION = re.compile_nocase(r"\b(?:if|in case|in the event|should|when|trigger\w*|criteria|after)\b([^,.;]*)")
# A comma before `or` continues the condition: `If it does not start, or the test fails`.
_CONDITION_END = re.compile(r"(?:,(?!\s+(?:or|and|but)\s)|:|\s[-\u2013\u2014])(?:\s+then\b)?(?:\s+|\Z)|\s+then\s+")
_SUBJECTS = make_word_set("service services role resource group instance application app sql server engine")


def split_condition(sentence: str) -> tuple[str, str]:
    """Split `If it fails, call Tom` into its condition and the rest."""
    condition, *rest = _CONDITION_END.split(sentence, maxsplit=1)
    # The comma may be missing: `If it does not start set Port back`.
    if verb := re.search(r"(?<!\bto)(?<!not)(?<!n't)(?<!\bis)\s(?=(?:set|run|revert|restore|take|put)\s)", condition):
        return sentence[: verb.start()], sentence[verb.end() :]
    return condition, "".join(rest)


def is_failed_start(text: str, names: ClusterNames, *, follows_start: bool) -> bool:
    """Return whether a text has the condition that a role or resource does not start."""
    if _FAILED_START.search(text) or (follows_start and REFERS_TO_STEP.match(text)):
        return True
    for alternative in (each for found in _CONDITION.findall(text) for each in re.split(r"\bor\b", found)):
        failure = _NO_START.search(alternative) or NOT_ONLINE.search(alternative)
        if failure is None:
            continue
        subject = tokenize(alternative[: failure.start()], names)
        if select_hosted(subject) or not _SUBJECTS.union(name_fragments(names)).isdisjoint(subject):
            return True
        # `If it fails` can be about any step, whereas `if it does not start` cannot.
        if re.match_nocase(r"\W*it\b", alternative) and not failure[0].lower().startswith("fails"):
            return True
        if re.match_nocase(r"\W*it\s+fails\s+to\b", alternative):
            return True
    return False


def find_end_of_steps(page: TicketLayout, at: int, first: int) -> int:
    """Return the line after the steps that the lead-in on line `at` introduces. They start at or after `first`.

    Below a list item, these are its sub-items. Below other text, they are a new list, or a paragraph of sentences.
    """
    first = page.find_line(first, page.at)
    if first == len(page) or page.is_code(first):
        return at
    indent = measure_indent(page.lines[at])
    is_item = page.is_marked(at)
    if not (is_item or page.is_marked(first)):
        return page.find_line(first, lambda line: not page.at(line) or page.is_marked(line))
    if page.number(first + 1) == page.number(at + 1) + 1 > 1 and measure_indent(page.lines[first]) <= indent:
        return at  # the numbering of the change continues

    def is_own(line: int) -> bool:
        if not page.at(line) or measure_indent(page.lines[line]) > indent:
            return True
        is_alike = page.is_marked(line) and _get_list_style(page.at(line)) == _get_list_style(page.at(first))
        if is_item:  # `a)` below `4.` needs no indentation
            return is_alike and _get_list_style(page.at(line)) != _get_list_style(page.at(at))
        return is_alike or page.is_code(line)

    line = first
    while line < len(page) and is_own(line):
        fence = FENCE.match(page.lines[line])
        line = 1 + (page.fence_end(line, fence[1]) if fence else line)
    return line


def _get_list_style(item: str) -> tuple[bool, bool]:
    return item[0].isdigit(), item[0].isalpha()
