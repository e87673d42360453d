"""Decides whether a sentence that was not understood may be ignored as commentary.

The classifier is sometimes wrong, so it decides only where a mistake is unlikely to matter. Rules reject evident
actions. A sentence that only the classifier ignores becomes a `ClassifierGuess`, which is checked against the
cluster's state when the ticket runs.
"""

from collections.abc import Sequence

from failsim.commands.arguments import ClusterNames
from failsim.commands.side_effects import is_harmless
from failsim.scripts.tickets.clauses import split_clauses, strip_inner_periods
from failsim.scripts.tickets.command_text import is_performed_by
from failsim.scripts.tickets.commentary_classifier import (
    find_set_value_names,
    has_unseen_word,
    is_predicted_commentary,
    normalize_words,
    repeats_commands,
)
from failsim.scripts.tickets.document.layout import TicketLayout
from failsim.scripts.tickets.document.outline import FENCE
from failsim.scripts.tickets.items import Instruction, UnclassifiedClause, find_changes, format_commands
from failsim.scripts.tickets.lexicon import CHANGE_VERBS, is_introduction, list_letter_words, make_word_set
from failsim.syntax import lazy_re as re

_SETTING_UP = re.compile_nocase(
    r"""\b(?:
        (?:do|run|type|execute|enter)(?:\s+(?:this|these|the\s+following)(?:\s+commands?)?(?:\s+t?here)?\b|(?=\s*:))
        | (?:on\s+)?the\s+node\s+(?:that|which)\s+(?:owns|runs|hosts)\s+the\s+\w+ | where\s+the\s+\w+\s+runs(?=:)
        | (?:start\s*>\s*run\s*>|start|open|launch|run|in)\s+(?:the\s+)?(?:regedit(?:\.exe)?|registry\s+editor)\b
            (?:\s+\(regedit(?:\.exe)?\))?(?:,?\s+(?:and\s+)?(?:go\s+to|navigate\s+to|expand|locate))?
        | save\s+(?:this|it|the\s+(?:following|lines\s+below))\s+(?:on\s+\S+\s+)?as\s+\S+\.reg
    )""",
    re.VERBOSE,
)
"""Phrases that only lead up to an edit."""

_AS_IT_IS = re.compile_nocase(
    r"\b(?:leave|keep)(?:\s+[\w()]+){1,5}?\s+(?:running|online)\b"
    r"|\bthe\s+\w+\s+(?:is|are)\s+(?:already\s+on\s+(?:both|all)\s+nodes|on\s+(?:both|all)\s+nodes\s+already)\b"
    r"|\Aaffected\s+\w+:|\b(?:approved|requested|executed)\s+by(?-i:(?:\s+[A-Z][a-z]*\.?){1,3})\Z"
)
"""Phrases that describe things as they are, and ask for no action."""

_ORDER_RULE = re.compile_nocase(
    r"\byet\.\s+(?P<rule>the\s+(?:key|value|setting|change)\s+must\s+be\s+(?:changed|edited|made|set))"
    r"\s+while\s[^.]*\b(?:online|running)\W*\Z"
)
"""The reason after `do not stop it yet`. It names no new data, and its statement about the cluster is checked."""

_FILLERS = make_word_set("""
    <node> <role> <resource> <clock> and then now please on the that node nodes active other both two : , . !
""")

# `Hi team,`, `Thanks, Ines`. Only the greeting ignores case: a name must be capitalized.
_COURTESY = re.compile(
    r"(?i:(?:hi|hello|hey|dear|good\s+(?:morning|afternoon|evening|luck)|(?:many\s+)?thanks|thank\s+you|cheers"
    r"|(?:best|kind)\s+regards|regards|best)(?:\s+(?:all|team|everyone|everybody|colleagues|a\s+lot|in\s+advance))?)"
    r"(?:[\s,!.-]+[A-Z][a-z]*){0,2}\W*"
)
_DURATION = re.compile(r"\W*\d+\s*(?:s|sec|seconds?|min|minutes?|h|hours?)\W*")
_NAME = re.compile(r"\W*[A-Z][a-z]*\.?(?:\s+[A-Z][a-z]+)?")

# A program, script or deployment tool whose effect is unknown: `setup.exe`, `Ansible`; but not `reg.exe`.
_TOOL = re.compile_nocase(
    r"(?<![\w.-])(?!(?:regedit|regedt32|cmd|powershell|reg|cluster)\.)[\w-]+\.(?:exe|msi|msp|cmd|bat|ps1|vbs)\b"
    r"|\b(?:GPO|Ansible|Puppet|SCCM|ConfigMgr|Intune|installer|script)\b"
)
_GESTURE = re.compile_nocase(r"\b(?:Alt|Ctrl)\s?\+\s?\w|\w\s>\s[^>]+\s>\s\w")
"""A key combination, or a path through menus."""

# A reference to steps that are not in the ticket: `as described in the wiki`, `as in CHG-123`.
_ELSEWHERE = re.compile(r"\bas\s+(?:described|documented|shown|explained)\s+in\b|\bas\s+in\s+[A-Z]+-?\d")
# `Port: 8080`, `Make sure Port is 8080`
_ASSIGNMENT = re.compile(
    r"\W*(?:(?i:make sure|ensure)\s+(?:that\s+)?)?(\w+)(?:\s*[:=]|\s+(?:is|must be)\s(?=\d))\s*\S+\s*"
)
_READ_ONLY_VERB = re.compile_nocase(r"\W*(?:check|test|verify|confirm|note|look|read|compare|export)\b")
# `Test with sqlcmd -S DB1`. The group is a program with at least one option.
_TEST_WITH = re.compile_nocase(r"(?:test|check|verify)\s+with\s+(\w+(?:\s+[-/]\w+(?:\s+(?:\"[^\"]*\"|[\w,.:]+))?)+)")
_POLITE = make_word_set("please then now next also finally first afterwards")
_LEAD_IN_VERBS = make_word_set("run execute copy")
"""Verbs of the lexicon that usually lead to a command, or work on files."""

_CLUSTER_WORDS = make_word_set("<node> <role> <resource> <part> node role resource cluster server service registry key")
_MARGIN = 100
"""A step that mentions one of these is ignored only if the classifier is this much surer (100 times log odds)."""


def is_commentary(said: UnclassifiedClause, names: ClusterNames, every: str, *, step: bool) -> bool:
    """Return whether a clause may be ignored. `every`: the ticket's commands. `step`: it is in a step without one."""
    commands = said.commands(every)
    words = normalize_words(said.clause, names, commands)

    # Rules for particular forms come first.
    is_setting_title = said.title and _names_a_setting(said.clause, every)
    if is_setting_title or repeats_commands(said.clause, names, commands):
        return True
    if (reason := _ORDER_RULE.search(said.text)) and reason["rule"] == said.clause.strip():
        return True
    if test := _TEST_WITH.fullmatch(said.clause):
        name, *arguments = (word.strip('"') for word in re.findall(r'"[^"]*"|\S+', test[1]))
        return is_harmless(name, arguments)

    # `rest` is the clause without its harmless phrases.
    rest = _AS_IT_IS.sub(" ", _SETTING_UP.sub(" ", said.clause))
    if not said.title and _is_action(said, rest, words, every):
        return False

    # A step that has no command and speaks of the cluster probably does something, unless its purpose is evident.
    explained = find_changes(said.behind) or _READ_ONLY_VERB.match(said.clause) or rest != said.clause
    doubtful = step and not explained and not _CLUSTER_WORDS.isdisjoint(words)
    if is_predicted_commentary(said.clause, names, commands, _MARGIN if doubtful else 0):
        return True

    # The harmless phrases may have misled the classifier, so ask again about each remaining part.
    return rest != said.clause and all(
        _FILLERS.issuperset(normalize_words(part, names, commands)) or is_predicted_commentary(part, names, commands)
        for part in split_clauses(rest)
    )


def _names_a_setting(title: str, every: str) -> bool:
    """Return whether a title begins with the name of a value that is set: `Force encryption` for ForceEncryption."""
    first = list_letter_words(title)[:2]
    return len(first) > 1 and "".join(first) in find_set_value_names(every)


def _is_action(item: UnclassifiedClause, text: str, words: list[str], every: str) -> bool:
    """Return whether a rule says that a clause may change something, whatever the classifier says."""
    assigned = _ASSIGNMENT.fullmatch(text)
    tool = _TOOL.search(text)
    if (tool and tool[0].lower() not in every.lower()) or _ELSEWHERE.search(text):
        return True
    is_assigned = assigned and assigned[1].lower() in find_set_value_names(every)
    if is_assigned or (item.value and not _READ_ONLY_VERB.match(text)):
        return True
    if _GESTURE.search(text) and "regedit" not in text.lower():
        return True
    if find_changes(item.behind):  # it may only describe the commands that it introduces
        return False

    verb = next((word for word in list_letter_words(text) if word not in _POLITE), "")
    if verb in CHANGE_VERBS - _LEAD_IN_VERBS and not is_performed_by(verb, every):
        return True
    return not _CLUSTER_WORDS.isdisjoint(words) and has_unseen_word(item.clause, words)


def is_commentary_by_form(said: UnclassifiedClause, page: TicketLayout, names: ClusterNames, every: str) -> bool:
    """Return whether a clause is commentary by its form: a greeting, a duration, or a lead-in to commands."""
    commands = said.commands(every)
    rest = normalize_words(_SETTING_UP.sub(" ", said.clause), names, commands)
    return (
        is_greeting_or_signature(page, said.line - 1)
        or _DURATION.fullmatch(said.clause) is not None
        or _FILLERS.issuperset(rest)
        or repeats_commands(said.clause, names, commands)
    )


def is_greeting_or_signature(page: TicketLayout, at: int) -> bool:
    """Return whether a line is a greeting, or the name below a closing one."""
    above = next((page.at(line) for line in reversed(range(at)) if page.at(line)), "")
    return bool(_COURTESY.fullmatch(page.at(at)) or (_COURTESY.fullmatch(above) and _NAME.fullmatch(page.at(at))))


def is_command_lead_in(said: UnclassifiedClause, page: TicketLayout, following: Sequence[Instruction]) -> bool:
    """Return whether a clause only introduces these commands.

    It must be one sentence directly above them or beside them, and name no change that they do not make.
    """
    # `lines` has the line of the first command, if any. It counts from 1, and `at` and `below` from 0.
    at = said.line - 1
    lines = [command.line for command in following[:1]]
    commands = format_commands(following)
    _, after = page.paragraph(at, "")
    below = page.find_line(after, lambda line: page.at(line) and not FENCE.match(page.at(line)))
    if said.line not in lines and below + 1 not in lines:
        return False

    words = list_letter_words(said.clause)
    verbs = ("set" if word == "apply" else word for word in words if word in CHANGE_VERBS - _LEAD_IN_VERBS)
    has_several_sentences = re.search(r"[.!?;]\s+\w", strip_inner_periods(said.clause))
    if has_several_sentences or not all(is_performed_by(verb, commands) for verb in verbs):
        return False

    own_step = below < len(page) and page.is_marked(at) and not page.is_marked(below)
    introduces = is_introduction(said.clause) or page.is_marked_heading(at) or own_step
    beside = said.line in lines and bool(said.behind)
    return introduces or beside or any(is_performed_by(word, commands) for word in words)
