"""Finds text that resembles a changing command: misspelled, or altered by a word processor."""

import unicodedata
from difflib import get_close_matches
from functools import lru_cache

from failsim.commands.hints import TYPOGRAPHIC
from failsim.scripts.tickets.items import find_changes
from failsim.syntax import lazy_re as re

_CMDLETS = tuple(
    f"{verb}{noun}"
    for verbs, nouns in (
        ("set new remove rename clear copy move", "item itemproperty"),
        ("start stop move suspend resume remove", "clusterresource clustergroup clusternode"),
        ("add remove", "clustercheckpoint"),
        ("set", "clusterparameter"),
        ("start stop restart set", "service"),
        ("restart stop", "computer"),
    )
    for verb in verbs.split()
    for noun in nouns.split()
)
_INNOCENT = re.compile_nocase(r"(?:get|test|self)-")
"""Cmdlets that only read, and `self-service`."""

_CMDLET = re.compile_nocase(r"(?<![\w\\-])[a-z]{2,8}(?:\s?[-_]+\s?[a-z]{4,}|\s?(?:item|cluster)[a-z]{4,})")
"""A verb and a noun with a hyphen, or a verb before a compound noun that is no English word."""

# A program, its verb and its first argument: `reg add HKLM\...`. The lookahead lets matches overlap.
_PROGRAM = re.compile_nocase(r"(?<![\w\\-])(?=([a-z]{2,7})(?:\.exe)?\s*([a-z]{2,7})\s+(\"?\S+))")
_REG_COMMANDS = ("regadd", "regdelete", "regimport", "regrestore", "regcopy")
_NET_COMMANDS = ("netstop", "netstart")
_REGISTRY = re.compile_nocase(r"[\"']?(?:\\\\|HK[A-Z_]+\b|\S+\.reg\b)")

_ARGUMENTS = re.compile_nocase(
    r"""\s/v\s+\S.*\s/[dt]\s | \s/t\s+REG_ | \s-(?:Value|PropertyType)\s+\S
    | \s/(?:offline|online|moveto|\w+checkpoints?)\b | \bwin_(?:reg\w+|service)\s*: | \bValueData\s*=
    | \bxp_(?:instance_)?reg(?:write|delete)\w*""",
    re.VERBOSE,
)
"""Arguments that only a changing command takes, whatever the command is called; also Ansible's, DSC's and SQL's."""

_MIN_SIMILARITY = 0.82
_TO_ASCII = str.maketrans(dict(TYPOGRAPHIC))


def find_lookalike(text: str) -> str:
    """Return the part of a text that resembles a registry, service or cluster change, or ""."""
    if not text.isascii():
        visible = "".join(char for char in text.replace("\xad", "-") if unicodedata.category(char) != "Cf")
        text = unicodedata.normalize("NFKC", visible).translate(_TO_ASCII)
    if exact := find_changes(text):
        return exact[0]

    for cmdlet in _CMDLET.findall(text):
        if not _INNOCENT.match(cmdlet) and not _is_english(cmdlet) and _resembles(cmdlet, _CMDLETS):
            return str(cmdlet)

    for program, verb, argument in _PROGRAM.findall(text):
        if _REGISTRY.match(argument):
            is_lookalike = _resembles(program + verb, _REG_COMMANDS)
        else:
            # Without a registry argument, an anagram counts only with one correct word (`net spot`, `nte stop`).
            # `step not` and `ten post` are ordinary English.
            letters = (program + verb).lower()
            has_correct_word = letters.startswith("net") or letters.endswith(("stop", "start"))
            is_lookalike = has_correct_word and _is_anagram(letters, _NET_COMMANDS)
        if is_lookalike:
            return f"{program} {verb}"

    arguments = _ARGUMENTS.search(text)
    return "" if arguments is None else arguments[0].strip()


def _is_english(name: str) -> bool:
    """Return whether a hyphen only separates two phrases, as in `restart - service is down`."""
    return " - " in name and not re.search_nocase(r"(?:item|cluster)\w", name)


@lru_cache(1024)
def _resembles(name: str, known: tuple[str, ...]) -> bool:
    letters = re.sub(r"[^a-z]", "", name.lower())
    return _is_anagram(letters, known) or bool(get_close_matches(letters, known, 1, _MIN_SIMILARITY))


def _is_anagram(letters: str, known: tuple[str, ...]) -> bool:
    """Return whether these are the letters of a known name, in any order."""
    return any(sorted(letters) == sorted(name) for name in known)
