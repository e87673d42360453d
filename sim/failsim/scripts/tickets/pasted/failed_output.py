"""Finds pasted output of a changing command that is not known to mean success.

Windows reports errors in the user's language, so no list of errors is complete. This lists success instead.

Sources:  the English output of reg.exe, cluster.exe, net.exe, sc.exe, PsExec and Windows PowerShell 5.1.
"""

from collections.abc import Iterator, Sequence

from failsim.commands.hints import PROMPT
from failsim.commands.source_lines import CONTINUATION_PROMPT
from failsim.scripts.tickets.commentary_classifier import is_english
from failsim.scripts.tickets.document.outline import FENCE, get_step_marker, heading_level
from failsim.scripts.tickets.items import find_changes, is_shell_line, starts_with_command
from failsim.scripts.tickets.pasted.terminal_output import HEADER_STARS, TABLE_RULE, is_error_message, is_error_output
from failsim.syntax import lazy_re as re

_SUCCESS = re.compile(
    r"""\W* | The\ (?:operation|command)\ completed\ successfully\.? | \[SC\]\ \w+\ SUCCESS
    | The\ .{1,80}\ service\ (?:is\ (?:starting|stopping)\.+|was\ (?:started|stopped)\ successfully\.)
    | .*\(Y(?:es)?/No?\)\s*\??\s*(?:\[\w\]:)?\s*(?i:y|yes)?
    | (?:WARNING:\ Waiting|VERBOSE:\ Performing|WARNING:\ The\ properties\ were\ stored)\b.*
    | [A-Z][a-z]+ing\ .*\.\.\. | (?:Hive:\s+)?HKEY_\w+\\.* | \S.*\s{2,}REG_[A-Z_]+\b.*
    | SERVICE_NAME:\ .* | [A-Z_32]+\s{2,}:\ \d.* | \([A-Z_, ]+\)
    | PsExec\ v\d.* | Copyright\ \(C\).* | Sysinternals\ -\ .* | .*\ exited\ on\ \S+\ with\ error\ code\ 0\.""",
    re.VERBOSE,
)
_PROPERTY = re.compile(r"\s*(\w+)\s+:(?=\s|\Z)")
_NAMED_PROMPT = re.compile(r"[A-Za-z][\w-]+\s*[>#]")

# A label in capitals that is not a known English note, such as `FEHLER: `; or words such as `failed` before the first
# comma, unless the line is a condition or a check (`If it failed`) or says `failed over`.
_FAILURE = re.compile(
    r"(?!(?:NOTE|INFO|IMPORTANT|ATTENTION|CAUTION|WARNING|TODO|STEP)\b)[A-Z]{4,}\s?:\s"
    r"|(?i:(?!if|should|in case|when|check|verify|confirm|make sure)[^,]*"
    r"\b(?:failed(?!\s+(?:over|back))|denied|could not|unable to|not found|not allowed|error \d+)\b)"
)


def is_success(line: str) -> bool:
    """Return whether a line is something that a command prints when it succeeds."""
    return _SUCCESS.fullmatch(line.strip()) is not None


def find_unrecognized_output(lines: Sequence[str], *, transcript: bool) -> Iterator[int]:
    """Yield for each changing command, the lines (from 0) of its pasted output that are not recognized.

    In a `transcript`, everything between two prompts is output. In a ticket, output is what directly follows a prompt
    or is in a code block; any other first line after the command counts if it is an error message or is not English.
    """
    after_change = False  # the last command changes something, and its output may still follow
    below_prompt = False  # that command has a prompt, and no blank line has followed
    is_first_line = False  # no unrecognized line has followed that command, except ones that end in a colon
    fenced = False
    data_end = 0  # the line after the table or property list that is being skipped

    for at, raw_line in enumerate(lines):
        marker = "" if fenced or transcript else get_step_marker(raw_line)
        line = raw_line.removeprefix(marker).strip()
        is_output = transcript or fenced or below_prompt

        if FENCE.match(raw_line):
            fenced = not fenced
            below_prompt = False
            data_end = 0
            # A code block that opens after other text is no longer the command's output.
            after_change = after_change and (is_first_line or not fenced)
        elif CONTINUATION_PROMPT.match(line) or (at and lines[at - 1].rstrip().endswith(("^", " `"))):
            after_change = after_change or bool(find_changes(line))
        elif _is_command(line):
            after_change = bool(find_changes(line))
            below_prompt = bool(PROMPT.match(line) or _NAMED_PROMPT.match(line))
            is_first_line = True
            data_end = 0
        elif not line:
            below_prompt = False
        elif marker or (not is_output and heading_level(lines, at)):  # a new step or section
            after_change = False
        elif after_change and at >= data_end and not _is_harmless(line):
            data_end = _end_of_data(lines, at)
            if data_end == at and (is_output or (is_first_line and _is_error(line))):
                yield at
            is_first_line = is_first_line and line.endswith(":")


def _is_command(line: str) -> bool:
    if PROMPT.match(line) or starts_with_command(line):
        return True
    return bool(find_changes(line)) and not is_error_output(line)


def _is_harmless(line: str) -> bool:
    """Return whether a line is a success message or shell syntax. `[SC] ...` only looks like PowerShell."""
    return is_success(line) or (is_shell_line(line) and line[0] != "[")


def _is_error(line: str) -> bool:
    return is_error_message(line) or _FAILURE.match(line) is not None or not is_english(line)


def _end_of_data(lines: Sequence[str], at: int) -> int:
    """Return the line after a table, property list or transcript header that starts at `at`, or else `at`."""
    below = lines[at + 1] if at + 1 < len(lines) else ""
    this_property = _PROPERTY.match(lines[at])
    next_property = _PROPERTY.match(below)
    # In a property list, the colons are aligned and the names differ.
    is_list = (
        this_property
        and next_property
        and this_property.end() == next_property.end()
        and this_property[1] != next_property[1]
    )
    if is_list or TABLE_RULE.fullmatch(below) or (at and HEADER_STARS.fullmatch(lines[at - 1])):
        return next((end for end in range(at, len(lines)) if not lines[end].strip()), len(lines))
    return at
