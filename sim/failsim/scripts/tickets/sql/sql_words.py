"""Tokenizer for sentences about SQL Server Configuration Manager and SSMS. Every word must be in its vocabulary.

A "word" may be a phrase, such as `TCP Port`. At each position, `read_words` takes the first row of `_vocabulary` that
matches, not the longest. The text has been through `normalize`, so the patterns expect single spaces.
"""

from enum import StrEnum
from functools import lru_cache
from typing import NamedTuple

from failsim.commands.arguments import ClusterNames
from failsim.files.text import collapse_spaces
from failsim.sql_server.display_names import BOXES, PAGES, SHARED_PAGES, STARTUP_PARAMETERS, TOOL_NAMES
from failsim.syntax import lazy_re as re
from failsim.syntax.sequences import distinct


class Kind(StrEnum):
    """The kinds of word. Those from BOX on are the objects of a phrase: "set TCP Port to 1433" has BOX and VALUE."""

    VERB = "verb"
    BREAK = "break"
    FILLER = "filler"
    PREPOSITION = "preposition"
    TOOL = "tool"
    PAGE = "page"
    NODE = "node"
    SERVER = "server"
    SERVICE = "service"
    ADDRESS = "address"
    OLD = "old"
    STATIC = "static"
    BOX = "B"
    ENABLED = "E"
    PARAMETERS = "P"
    SWITCH = "S"
    VALUE = "V"
    OK = "K"


class Word(NamedTuple):
    """`meaning`: the verb's class, the tool, the box's setting or the kind of service. `text`: as written."""

    kind: Kind
    meaning: str
    text: str


SERVICE_VERBS = ("restart", "stop", "start")
VERB_CLASSES = {
    "click": r"(?:right|double|left)[ -]?click|click|select|choose|pick|press|hit|tick|check(?= the \w+ ?box| limit)",
    "go": "open(?: up)?|fire up|launch|run|search|go|navigate|browse|expand|scroll|locate|find|point"
    r"|highlight|connect|return|use|switch(?= to)|start(?= (?:the )?(?:\w+ ){0,4}(?:manager|studio|ssms|sscm)\b)",
    "close": "close|exit|quit|dismiss|acknowledge",
    "ensure": r"(?:make sure|ensure)(?: that)?",
    "enable": "enable|turn on|switch on|activate",
    "disable": "disable|turn off|switch off|deactivate",
    "type": "type|enter|specify|put|paste|input|fill in",
    "set": "set|change|edit|modify|update|replace|switch|increase|raise|lower|reduce|configure|assign|leave",
    "add": "add|append",
    "remove": "remove|delete|clear(?: out)?|erase|blank out|empty(?= the| tcp)",
    **{verb: verb for verb in SERVICE_VERBS},
}

_FILLERS = (
    "target the a an its it this your please now next first finally also i we you must should to of for with as by via"
    " using is are be box boxes field fields tab page dialog window pane panel console details left right"
    " left-hand right-hand side top bottom end down up option options value values property setting settings"
    " section list drop-down dropdown menu context button radio checkbox entry folder tree new following below"
    " parameter parameters thumbprint kb rows administrator warning message prompt pop-up popup step area here"
    " lastly afterwards just pages arrow labeled labelled called text status tool pop"
)
# Phrases that add nothing to a step: `to save the changes`, `when prompted`, `for the change to take effect`.
_FILLER_PHRASES = (
    r"to (?:save|apply|confirm|accept|close|open|display|dismiss|acknowledge|exit)(?: (?:the|your|it|new|changes?"
    r"|settings?|dialog|box|pop[ -]?up|window|properties|warning|message|prompt|configuration))*"
    r"|(?<=restart),? to (?:stop and )?restart sql server"
    r"|(?:for|so that|so) (?:the|this|these|your) (?:new )?(?:change|setting)s? (?:to )?takes? effect"
    r"|(?:select |click )?(?:the )?start button|(?:hit|press) (?:enter|win(?:dows)? ?\+ ?r)|to continue"
    r"|(?:using|with) windows authentication|(?:click |from the |open the )?start(?: menu| ?(?=>)|(?=, point))"
    r"|(?:that|which) (?:appears|opens)|when prompted|check box|(?:that )?you want to configure"
    r"|(?:after|following) that|to begin|at last"
    r"|(?:when|if) (?:a|the) (?:pop-?up|prompt|warning|message)(?: window| box)? (?:appears|opens)|all the way"
    r"|that(?= instance| properties)|windows(?= start)|if (?:it.?s|it is) not already (?:selected|enabled|set)"
    r"|(?:microsoft )?sql server 20\d\d(?! config)|(?:(?<=ssms )|(?<=manager )|(?<=studio ))again(?=\W*\Z)"
    r"|clear the warning|so that (?:the|this) change is (?:accepted|applied)|to allow [a-z ]+(?:connections|requests)"
)
# `D:\Data` or `\\host\share`. It must be followed by the end of a phrase, so a path with a space is not cut short.
_PATH = r"(?:[a-z]:\\|\\\\)(?:[^\s\",;]*[^\s\",;.])?(?=[.,;]?\Z|[.,;] | (?:and|then|in|into|as|for|to|with|on) )"
# `-T1222`, `-dD:\master.mdf`, `trace flag 1222`
_SWITCH = rf"\"-[a-z][^\";]*\"|-[del] ?{_PATH}|-t ?\d+|-[a-z]\d*|(?:trace ?flags?|tf) ?(?:-?t)?\d{{3,5}}"
_FLAG_LIST = re.compile_nocase(r"\b(trace ?flag)s? (\d{3,5}(?:(?:,? and |, ?)\d{3,5}\b)+)")
_WORD = re.compile(r"\w+|.")
# An optional instance name after a service: ` (CRM)`, ` (<instance name>)`.
_ANY_NAME = r"(?: ?\( ?(?:[\w$]+|<[\w ]+>) ?\))?"
_ON = "on|at|(?:log|sign) ?(?:on|in) ?to|rdp (?:in)?to"
_WHICH_NODE = r"(?:the )?(?:(?:currently )?active|passive|owner|owning|other|standby|both|all|each|every)"


def _join_alternatives(names: tuple[str, ...]) -> str:
    return "|".join(map(re.escape, sorted(names, key=len, reverse=True))) or "(?!)"


@lru_cache(16)
def list_instance_names(names: ClusterNames) -> tuple[str, ...]:
    """Return the instances for which a role or resource is named: `CRM` for `SQL Server (CRM)`."""
    matches = (re.fullmatch_nocase(r"SQL Server \((.+)\)", name) for name in (*names.groups, *names.resources))
    return distinct(match[1] for match in matches if match)


@lru_cache(16)
def _vocabulary(names: ClusterNames) -> tuple[tuple[Kind, str, re.Pattern[str]], ...]:
    """Return the kind, meaning and pattern of each word, in the order in which they are tried.

    A phrase must come before any shorter word that it starts with: the page `sql server logs` before the service
    `sql server`, the old value in `from 1433 to` before the preposition `from`.
    """
    node = rf"(?:node )?(?:{_join_alternatives(names.nodes)})(?![\\-])"
    instance = _join_alternatives(list_instance_names(names))
    choices = "|".join(words for box in BOXES if box.radio for words, _ in box.choices)
    rows = (
        (Kind.FILLER, "", _FILLER_PHRASES),
        (Kind.NODE, "", rf"(?:{_ON}) (?:{node}(?:(?:, | and ){node})*|{_WHICH_NODE} (?:cluster )?nodes?)"),
        *((Kind.TOOL, tool, rf"\(?(?:{words})\)?") for tool, words in TOOL_NAMES.items()),
        (Kind.SWITCH, "", _SWITCH),
        (Kind.OLD, "", r"from (?:\d+|yes|no|disabled|enabled|off|none|" + choices + r")(?= to )"),
        (Kind.VALUE, "", rf"\"(?:[a-z]:\\|\\\\)[^\"]*\"|{_PATH}|(?:[0-9a-f]{{2}} ?){{19}}[0-9a-f]{{2}}|{choices}"),
        (Kind.SERVER, "", rf"[\w.-]+\\[\w$]+(?:,\d+)?|(?:{_join_alternatives(names.networks)})(?:,\d+)?"),
        (Kind.SERVICE, "protocols", r"protocols for (?:<[\w ]+>|(?:the|your) instance(?: name)?|(?:instance )?[\w$]+)"),
        *((Kind.PAGE, tool, rf"(?:{words})(?: node)?") for tool, words in PAGES.items()),
        (Kind.PARAMETERS, "", STARTUP_PARAMETERS),
        *((Kind.BOX, box.setting, box.label) for box in BOXES),
        (Kind.STATIC, "", "static|fixed"),
        (Kind.ADDRESS, "", r"ip ?all|ip\d{1,2}"),
        (Kind.SERVICE, "agent", rf"sql (?:server )?agent{_ANY_NAME}(?: service| node)?"),
        (
            Kind.SERVICE,
            "engine",
            rf"(?:(?:sql server )?database engine|sql server(?! services){_ANY_NAME}|instance(?: (?:{instance}))?"
            rf"|{instance}|(?:the|your) server(?! auth| prop)|(?:sql )?service)(?: instance| service| name| node)?",
        ),
        (Kind.PAGE, "", rf"(?:{SHARED_PAGES})(?: node)?"),
        (Kind.OK, "", r"(?:ok|apply|save)(?: (?:the |your )?changes?|(?: once)? again| twice)?"),
        (Kind.ENABLED, "", r"enabled(?= ?[:=]| (?:to|box|field|option|property)\b)"),
        *((Kind.VERB, verb, words) for verb, words in VERB_CLASSES.items()),
        (Kind.VALUE, "", r"\d+(?:,\d+)*|yes|no|true|false|enabled|disabled|off|allowed|required|blank|empty"),
        (Kind.VALUE, "", r"(?<=to )on(?=\W*\Z)"),
        (Kind.PREPOSITION, "", "in|into|on|under|at|from|within"),
        (Kind.BREAK, "", r"and|then|[,;>]|\.(?= |\Z)"),
        (Kind.FILLER, "", rf"{_FILLERS.replace(' ', '|')}|[:=!\"]|-(?= )"),
    )

    # A match that ends in a letter or digit must not end inside a longer name, such as `tcp` in `tcp-test`.
    word_end = r"(?:(?<!\w)|(?![\w\\/-]))"
    return tuple((kind, str(meaning), re.compile_nocase(rf"(?:{words}){word_end}")) for kind, meaning, words in rows)


def normalize(text: str) -> str:
    """Remove markup and quotes, except those around a path or a startup parameter."""
    text = re.sub(r"[`\u201c\u201d\u2018\u2019']", '"', text.replace("**", ""))
    text = re.sub(r"\s*(?:-+>|=>|>>|[\u2192\u00bb])\s*", " > ", text)
    # Only text with a backslash keeps its quotes, and `""` becomes the word `blank`.
    text = re.sub(r'"([^"]*)"', lambda match: match[0] if "\\" in match[1] else match[1] or "blank", text)
    text = text.replace(" ;-", " -")  # the separator of the Advanced tab
    # `trace flags 1204 and 1222` becomes `-T1204, -T1222`.
    text = _FLAG_LIST.sub(lambda match: ", ".join(f"-T{flag}" for flag in re.findall(r"\d+", match[2])), text)
    return collapse_spaces(text)


def read_words(text: str, names: ClusterNames, *, lenient: bool = False) -> list[Word] | None:
    """Return the words of a normalized text without its fillers; None if one is unknown, unless `lenient`."""
    words = []
    at = 0
    while at < len(text):
        for kind, meaning, pattern in _vocabulary(names):
            if match := pattern.match(text, at):
                if kind is not Kind.FILLER:
                    words.append(Word(kind, meaning, match[0].strip('"')))
                break
        else:
            match = _WORD.match(text, at) if lenient else None
        if match is None:
            return None

        at = match.end()
        if text.startswith(" ", at):
            at += 1
    return words


def is_dialog_step(text: str) -> bool:
    """Return whether a step only works the pages and buttons of the tools, and controls no service."""
    words = read_words(normalize(text), ClusterNames((), (), ())) or ()
    return bool(words) and not any(word.meaning in SERVICE_VERBS for word in words)
