"""Verb lists for change procedures. A clause without one of these verbs is not recognized as a cluster action.

Verbs are in their base form; `verbs` derives the other forms.
"""

import re


def make_word_set(text: str) -> frozenset[str]:
    return frozenset(text.split())


def list_words(text: str) -> list[str]:
    """Return the words and numbers of a text, in lowercase."""
    return re.findall(r"\w+", text.lower())


def list_letter_words(text: str) -> list[str]:
    """Return the runs of letters in a text, in lowercase."""
    return re.findall(r"[a-z]+", text.lower())


def ends_with_colon(text: str) -> bool:
    return text.rstrip().endswith(":")


def is_introduction(text: str) -> bool:
    """Return whether a text ends with a colon, even inside emphasis: `**Run this:**`."""
    return text.rstrip("* ").endswith(":")


STATE_VERBS = make_word_set("""
    boot bounce bring cycle disconnect drain evict fail failover flip halt join kill move pause power reboot recycle
    relocate restart resume shift shut shutdown start stop suspend swap switch take terminate transfer turn unplug
""")
"""Verbs that start, stop or move something."""

CHANGE_VERBS = make_word_set("""
    adapt add adjust alter amend apply bump change clear configure convert copy correct create decrease delete
    deploy disable edit enable execute fix import increase install load lower merge migrate modify overwrite patch
    put raise rebuild reconfigure recreate reduce register reinstall remove rename repair replace reset restore
    revert roll run set toggle undo uninstall update upgrade
""")

IRREGULAR = {
    "bring": ("brought",),
    "overwrite": ("overwrote", "overwritten"),
    "put": ("put",),
    "rebuild": ("rebuilt",),
    "reset": ("reset",),
    "run": ("ran", "run"),
    "set": ("set",),
    "shut": ("shut",),
    "take": ("took", "taken"),
    "undo": ("undid", "undone"),
}
"""Irregular past forms."""

DOUBLED = make_word_set("flip put reset run set shut stop swap unplug")
"""Those that double their last letter: `stopped`."""

ABBREVIATED = make_word_set("""
    a.m approx bldg ca dep dept dr e.g excl ext i.e incl inkl max min mr mrs ms nr p.m p.s prof resp st tel vs
""")
"""Abbreviations, whose period does not end a sentence."""
