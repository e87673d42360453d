"""The account of a scenario without `cases:`, whose questions get no answer. Where one matters, it rules out a pass.

An interpreter reports by itself what it skips for an unknown value. The driver's own questions are reported here.
"""

from msgspec.structs import replace

from failsim.commands.reasons import MARK_HARMLESS, MISSING_FILE, REPLACE_CHECK, REWRITE_EDIT
from failsim.driver.core.running_script import RunningScript
from failsim.history.account import SEARCH_CASES, UNKNOWN_VALUE, Entry, Status, may_write_registry
from failsim.syntax import lazy_re as re

_WAY_BACK = re.compile(
    r"""\b(function|filter|trap|import-module|goto|call)\b
    | ^\s*(:\w|\.\s)  # a label, or a dot-sourced file
    | \b(for|foreach|foreach-object|while|do)\s*[-({/%@]
    | \bwhile\b.*[<=>]  # a T-SQL loop
    | [=%]\s*\{  # a stored or repeated script block
    """,
    re.IGNORECASE | re.MULTILINE | re.VERBOSE,
)
"""Code by which a script can return to an earlier line. A false match only makes the result more cautious."""

_CHECKS_RESULT = re.compile(
    r"(?i)\b(?:catch|trap|errorlevel|returnvalue|query)\b|exitcode|get-itemproperty|\$error\b|\$\?|&&|\|\|"
)
"""Code by which a script can notice that a change has failed."""


def suggest_search(script: RunningScript, entry: Entry) -> Entry:
    """Say how to turn the search on, if a command is unresolved because a question has no answer."""
    is_unknown = entry.status is Status.UNRESOLVED and entry.code in (UNKNOWN_VALUE, MISSING_FILE)
    if not (is_unknown and script.inquiry.has_open_question):
        return entry
    if entry.remedy in ("", MARK_HARMLESS, REPLACE_CHECK, REWRITE_EDIT):  # these are only last resorts
        return replace(entry, remedy=SEARCH_CASES)
    return replace(entry, remedy=f"{SEARCH_CASES}, or {entry.remedy}")


def doubt_change_handler(script: RunningScript, text: str, entry: Entry) -> Entry:
    """Make a write unresolved if it was not reached, but may run if an earlier change fails."""
    if not script.open_change or entry.status is not Status.NOT_REACHED or not may_write_registry(entry):
        return entry
    between = "\n".join(text.split("\n")[script.open_change - 1 : entry.location.main_line])
    if not _CHECKS_RESULT.search(text if _WAY_BACK.search(text) else between):
        return entry
    why = "this line may run if an earlier change fails"
    return Entry(Status.UNRESOLVED, entry.location, entry.text, why, SEARCH_CASES, code=UNKNOWN_VALUE)


def doubt_start_handler(script: RunningScript, text: str, entry: Entry) -> Entry:
    """Make a write unresolved if it was not reached, but may run if a resource fails to start with its new settings."""
    if script.open_start is None or entry.status is not Status.NOT_REACHED or not may_write_registry(entry):
        return entry
    resource, line = script.open_start
    # A line before the start cannot handle its failure, unless the script can return to it.
    earlier_lines = "\n".join(text.split("\n")[:line])
    if entry.location.main_line < line and not _WAY_BACK.search(earlier_lines):
        return entry
    why = f"this line may run if {resource} fails to start with its changed settings"
    return Entry(Status.UNRESOLVED, entry.location, entry.text, why, SEARCH_CASES, code=UNKNOWN_VALUE)
