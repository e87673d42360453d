"""The account of a scenario without `cases:`, whose questions get no answer. Where one matters, it rules out a pass.

An interpreter reports by itself what it skips for an unknown value. The driver's own questions are reported here.
"""

from fnmatch import fnmatchcase

from msgspec.structs import replace

from failsim.commands.exit_codes import may_fail
from failsim.commands.read_only import is_read_only
from failsim.commands.reasons import MARK_HARMLESS, MISSING_FILE, REPLACE_CHECK, REWRITE_EDIT
from failsim.commands.requests import Listing, Nothing, QueryKey, RegistryRequest, SetValue, Shell
from failsim.driver.core.scripting.running_script import RunningScript
from failsim.history.account import SEARCH_CASES, UNKNOWN_VALUE, Entry, Location, Status, may_write_registry
from failsim.scenario.script_protocol import Execute, Query, ShellRequest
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


def suggest_search(script: RunningScript, entry: Entry) -> Entry:
    """Say how to turn the search on, if a command is unresolved because a question has no answer."""
    is_unknown = entry.status is Status.UNRESOLVED and entry.code in (UNKNOWN_VALUE, MISSING_FILE)
    if not (is_unknown and script.inquiry.has_open_question):
        return entry
    if entry.remedy in ("", MARK_HARMLESS, REPLACE_CHECK, REWRITE_EDIT):  # these are only last resorts
        return replace(entry, remedy=SEARCH_CASES)
    return replace(entry, remedy=f"{SEARCH_CASES}, or {entry.remedy}")


def track_open_changes(script: RunningScript, asked: ShellRequest) -> None:
    """Take a script's next request, and record the first line on which it could notice that a change has failed."""
    inquiry = script.inquiry
    line = script.machine.reached
    if script.open_change:
        return
    if inquiry.checks_result:
        script.open_change = line = inquiry.checks_result
        why = f"they succeed, so the error handling is not checked; {SEARCH_CASES}"
        inquiry.assumed.append(Entry(Status.ASSUMED, Location(line), "the script's commands", why))
    if not isinstance(asked, Execute | Query):
        return

    command = asked.command
    is_change = not is_read_only(asked.command)
    if is_change or command.shell is not Shell.POWERSHELL:  # a cmdlet keeps the exit code of an earlier program
        inquiry.may_have_failed = is_change or may_fail(command)
    if is_change:
        script.changed |= {command.request.name.lower() if isinstance(command.request, SetValue) else None}
    elif _reads_result(asked, script.changed):
        script.open_change = script.open_change or line


def _reads_result(asked: Execute | Query, changed: frozenset[str | None]) -> bool:
    """Whether a read is remote, or its answer may depend on one of the changes."""
    request = asked.command.request
    if isinstance(request, Nothing) or (isinstance(asked, Query) and asked.is_internal):
        return False
    if not isinstance(request, QueryKey):
        return bool(changed) if isinstance(request, RegistryRequest) else None in changed
    if request.listing is Listing.NONE:
        return None in changed
    pattern = request.name or (isinstance(asked, Query) and asked.selected) or "*"
    if request.search and request.search.exact and not request.search.data:
        pattern = request.search.text
    return may_fail(asked.command) or any(name is None or fnmatchcase(name, pattern.lower()) for name in changed)


def doubt_handler(script: RunningScript, text: str, entry: Entry) -> Entry:
    """Make a write unresolved if it was not reached, but may run if a start or a change fails."""
    if entry.status is not Status.NOT_REACHED or not may_write_registry(entry):
        return entry

    def may_follow(line: int) -> bool:
        return entry.location.main_line >= line or bool(_WAY_BACK.search("\n".join(text.split("\n")[:line])))

    if script.open_start and may_follow(script.open_start[1]):
        why = f"this line may run if {script.open_start[0]} fails to start with its changed settings"
    elif script.open_change and may_follow(script.open_change):
        why = "this line may run if an earlier change fails"
    else:
        return entry
    return Entry(Status.UNRESOLVED, entry.location, entry.text, why, SEARCH_CASES, code=UNKNOWN_VALUE)
