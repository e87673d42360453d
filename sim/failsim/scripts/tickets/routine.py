"""Text that every ticket has besides its changes: form fields, messages to people, checks and purposes.

Such a clause is commentary in any state of the cluster. It must begin in a known way, and `may_act` must find nothing
in the rest of it that could be an edit, a stop, a start or a move.
"""

from collections.abc import Collection

from failsim.scripts.tickets.cluster_actions import LEAD_IN
from failsim.scripts.tickets.lexicon import list_words, make_word_set
from failsim.scripts.tickets.verbs import VERBS
from failsim.syntax import lazy_re as re

_OBSERVES = r"(?:confirm|check|verify|(?:re-?)?test|approve|say|report|investigate|look|sign\s+off)"

ROUTINE_STEP = re.compile_nocase(
    rf"""(?-x:{LEAD_IN})(?:i['\u2019]ll\s+)?(?:
        (?:tell|notify|inform|e-?mail|call|phone|page|contact|chase|escalate)\b(?!\s+it\b) | let\s[\w\s-]+?\sknow\b
        | (?:ask|wait\s+for)(?=\s[\w\s-]+?\s(?:to\s+{_OBSERVES}|confirmation|approval|go-ahead|sign-off)\b)
        | (?:raise|open|reopen|log|close|update|resolve)\s+(?:an?|the|this)\s+(?:\w+\s+)?(?:ticket|incident|case)\b
        | (?:confirm|check|verify)(?=\s+(?:that|whether)\s|\s+the\s[\w\s-]+\s(?:is|are|works?)\b) | watch\b | monitor\b
        | (?:run|send|print|submit|release|place|put\s+through)\s+(?:an?|the|one)\s+
          (?!fail-?over|failback|switch-?over|DR\b|disaster|restart|reboot)(?:[\w.-]+\s+)?tests?\b
        | leave\s+it\s+there\b
    )""",
    re.VERBOSE,
)
"""The start of a step that informs people, waits for their answer, or observes the application."""

# `Applies to:`, `Page owner:`, `Estimated time:`
_FIELD = re.compile_nocase(
    r"\W*(?:\w+\s+)?(?:owner|author|assignee|reporter|requester|approver|implementer|category|priority|risk|impact"
    r"|environment|audience|duration|window|time|date|updated|reviewed|configuration\s+item|assignment\s+group"
    r"|(?:applies|assigned)\s+to|(?:raised|requested|edited|written)\s+by)\s*:"
)
_SUMMARY = re.compile_nocase(
    r"\W*(?:short\s+description|(?:change\s+)?(?:summary|title)|subject|purpose|objective)\s*:"
)

PURPOSE = re.compile_nocase(
    r",?\s+(?:so(?:\s+that)?|to\s+(?:avoid|prevent|(?:stop|keep)(?=\s+(?:new|further|users)\b)|pick\s+up))\s+(?=\w)"
)
"""The words between a step and its purpose: `take it offline so no orders are accepted`."""

TEST_HEADING = re.compile_nocase(
    r"[\W\d]*(?:(?:smoke|post\S*)\s+)?(?:test(?:s|ing)?|verification|validation)\b(?:\s+\w+)?\W*"
)

_TECHNICAL = re.compile(
    r"[`\\=>]|\b[A-Z][a-z]+[A-Z]\w|\w\.[a-z]{2}\w\b|\b(?:to|is|be|at)\s+\d+\b(?!:)"
    r"|(?i:\b(?:registry|regedit|key|values?|settings?|checkpoints?|script|installer|offline|down|same|again|ticked|box)\b)"
)
"""A sign of an edit: code, a name such as `MaxSessions`, a file, new data, or a word for the registry."""

# `to tune it`; but not `to confirm`, `to the team` or `to Storage`.
_OTHER_TASK = re.compile(rf"\b(?:to|can|should|must)\s+(?!{_OBSERVES}|(?:the|an?|our|your|be)\b)[a-z]")
_FURTHER_STEP = re.compile(rf"(?:\b(?:and|then|or|otherwise)|[,;.])\s+(?!{_OBSERVES}|that\b)\w+\s+(?:it|the|them)\b")
"""A second instruction whose verb is unknown: `and tune it`."""

# A verb of the lexicon that only names what a report is about: `the change is done`, `the final log restore`.
_TOPIC = re.compile_nocase(
    r"\bthe\s+(?:change|work)\s+(?:is|was|has)(?:\s+(?:been|failed|rolled|reverted))*\b|\bof\s+the\s+change\b"
    r"|\bthe\s+(?:log\s+|\w+\s+log\s+|data\s+|database\s+)(?:restore|load|copy)\b|\b(?:is|are)\s+running\b"
)
_TEST_VERBS = make_word_set("put run load raise create add")
"""Verbs of the lexicon that, in a test plan, act on the application's data."""


def may_act(text: str, value_names: Collection[str], *, in_test: bool = False) -> bool:
    """Return whether a text could ask for a change, or report one. `value_names`: in lowercase."""
    words = list_words(_TOPIC.sub(" ", text))
    verbs = {VERBS[word].base for word in words if word in VERBS}
    if in_test:
        verbs -= _TEST_VERBS
    elif _FURTHER_STEP.search(text):
        return True
    return bool(verbs or _TECHNICAL.search(text) or _OTHER_TASK.search(text) or set(words) & set(value_names))


def is_routine(clause: str, value_names: Collection[str], nodes: Collection[str]) -> bool:
    """Return whether a clause is a routine step or a field of the header, and says nothing else."""
    field = _FIELD.match(clause)
    opening = field or ROUTINE_STEP.match(clause)
    if opening is None or re.search(r":\s*\d+\W*\Z", clause):  # `Retry time: 30` may be a setting
        return False
    # A node's name may imply a move: `confirm that DB2 is the owner`. A field may just list the nodes.
    before = r"\b(?:on|to|from|owner:)\s+" if field else r"\b"
    names_node = any(re.search_nocase(rf"{before}{re.escape(node)}\b", clause) for node in nodes)
    return not (names_node or may_act(clause[opening.end() :], value_names))


def is_summary(clause: str) -> bool:
    """Return whether a clause is one sentence in a field that describes the steps below it."""
    return bool(_SUMMARY.match(clause)) and not re.search(r"[.;!]\s+\w", clause)
