"""Final check for lines that the parser ignored although they may hide a change or a failure."""

from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple

from failsim.commands.arguments import ClusterNames
from failsim.commands.source_lines import COMMENT
from failsim.scripts.tickets.commentary import is_greeting_or_signature
from failsim.scripts.tickets.document.layout import TicketLayout
from failsim.scripts.tickets.document.outline import strip_prompt
from failsim.scripts.tickets.items import (
    Instruction,
    ParsedStep,
    Precondition,
    UnclassifiedClause,
    find_changes,
    format_commands,
    select_commands,
    starts_with_command,
)
from failsim.scripts.tickets.lexicon import ends_with_colon
from failsim.scripts.tickets.node_mentions import is_location_only
from failsim.scripts.tickets.pasted.misspelled_commands import find_lookalike
from failsim.scripts.tickets.pasted.terminal_output import is_error_output
from failsim.syntax import lazy_re as re

SETTLE_SENTENCE = (
    "if it changes nothing, put // before it; otherwise write it as a command, or as 'stop ROLE', 'move ROLE to NODE',"
    " 'restart NODE' or 'set VALUE to 5 in KEY'"
)
"""The remedy for a sentence that was not understood."""

_RESEMBLES = "looks like a command that makes a change, but the line was not understood"
_RETYPE = "correct its spelling and use plain hyphens; if it should not run, put // before it"
_OUTPUT = "this pasted output is not recognized, so the command above it may have failed"
_DELETE = "if the command succeeded, delete the output or put // before it"
MAYBE_ROLLBACK = "the commands below this line may be a rollback plan, but they were analyzed as part of the change"
_ADD_HEADING = "start a rollback plan with the heading 'Rollback:'; otherwise put // before this line"

_UNDOES = re.compile_nocase(
    r"\b(?:roll(?:ing)?[- ]?(?:it\s+)?back|back(?:ing)?[- ]?out|fall[- ]?back|undo(?:ing)?|revert(?:ing)?|reversal)\b"
)
_EDIT = re.compile(
    r"""(?: (?: \breg\S*\s+(?:add|delete)\s.*\s/v | -(?:itemproperty|clusterparameter)\b.*\s-name
              | (?:-itemproperty|\b[sr]p)\s+(?:-\w*path\s+)?(?:'[^']*'|"[^"]*"|[^-\s]\S*) )
            \s+['"]?(?P<name>\w+)['"]? (?:.*\s(?:/d|-value)(?=\s))?
          | \breg\S*\s+(?:import|restore\s+\S+|[-/]s)\s )
        \s*['"]?(?P<data>(?<=['"])[^'"]*|[^\s'"]*)""",
    re.VERBOSE,
)
"""A lowercase edit: `/v port /d 80`, `-name port -value 80`, or `set-itemproperty KEY port 80`.

A deletion has an option or nothing as its `data`. An import has its file as `data` and no `name`: it may set any value.
"""

_MAX_HEADING_WORDS = 5
"""A line of up to this many words may be a heading without any markup."""


class MissedLine(NamedTuple):
    """An unresolved line, from 1."""

    line: int
    text: str
    why: str
    remedy: str


def find_missed_lines(
    page: TicketLayout,
    names: ClusterNames,
    steps: Sequence[ParsedStep],
    talk: Sequence[UnclassifiedClause],
    spared: Collection[int],
) -> list[MissedLine]:
    """Return the unresolved lines that are not among the `steps`. `spared`: the lines of rollback plans, from 1."""
    reported = {step.line for step in steps if not isinstance(step, Instruction | Precondition)}
    reported.update(spared)
    commands = select_commands(steps)
    understood = {step.line + offset for step in steps for offset in range(step.text.count("\n") + 1)}

    # The reason and the remedy for each line. A later entry replaces an earlier one.
    problems = {
        **dict.fromkeys(_find_rollback_headings(page, commands, talk, spared), (MAYBE_ROLLBACK, _ADD_HEADING)),
        **{line: (f"'{like}' {_RESEMBLES}", _RETYPE) for line, like in _find_lookalikes(page, commands, talk)},
        **dict.fromkeys(_find_failed_output(page, names, understood, reported), (_OUTPUT, _DELETE)),
    }
    return [MissedLine(line, page.step(line - 1), *problems[line]) for line in sorted(problems) if line not in reported]


def _find_failed_output(
    page: TicketLayout, names: ClusterNames, understood: Collection[int], reported: Collection[int]
) -> Iterator[int]:
    """Yield the first line of unrecognized output of each command, unless the command is unresolved already."""
    handled = set(reported)
    for at in page.unrecognized:  # from 0, unlike the other line numbers
        text = page.at(at)
        is_caption = re.search(r"\D:\Z", text) and any(line > at + 1 for line in understood)
        if at + 1 in understood or is_caption or is_greeting_or_signature(page, at) or is_location_only(text, names):
            continue

        command_line = max((line for line in understood if line <= at), default=0)
        if command_line not in handled:
            handled.add(command_line)
            yield at + 1


def _find_lookalikes(
    page: TicketLayout, commands: Sequence[Instruction], talk: Sequence[UnclassifiedClause]
) -> Iterator[tuple[int, str]]:
    """Yield the lines that resemble a changing command but are not run. `account` handles exact commands."""
    script = format_commands(commands)
    ignored = {clause.line for clause in talk}
    for at, line in enumerate(map(str.strip, page.lines)):
        is_run = strip_prompt(line) in script
        if is_run or is_error_output(line) or (COMMENT.match(line) and at + 1 not in ignored):
            continue

        for command in commands:
            if command.line == at + 1:
                line = line.replace(command.text.strip(), " ")
        lookalike = "" if find_changes(line) else find_lookalike(line)

        # A title or a caption may name a command, without arguments.
        is_only_named = starts_with_command(lookalike) and line.isascii() and not re.search(r"\s-\w|\bHK", line)
        if lookalike and not (is_only_named and (page.is_title(at) or lookalike in page.behind(at))):
            yield at + 1, lookalike


def _find_rollback_headings(
    page: TicketLayout,
    commands: Sequence[Instruction],
    talk: Sequence[UnclassifiedClause],
    spared: Collection[int],
) -> Iterator[int]:
    """Yield the ignored lines that may head a rollback plan, after a change and above commands that are run."""
    changes = [command.line for command in commands if find_changes(command.text)]
    for item in talk:
        next_change = next((line for line in changes if line > item.line), None)
        if next_change is None or item.line < changes[0]:
            continue

        at = item.line - 1
        is_short = len(item.clause.split()) <= _MAX_HEADING_WORDS
        is_heading = (
            page.is_heading(at) or page.is_title(at) or (is_short and not (page.at(at - 1) or page.is_marked(at)))
        )
        if _UNDOES.search(item.clause):
            is_suspect = is_heading or is_short or ends_with_colon(item.clause)
        else:  # whatever a section is called, it may be a way back if it changes a value again
            is_suspect = is_heading and item.line not in spared and _overwrites(commands, item.line)
        if is_suspect and not any(item.line < line_in_plan <= next_change for line_in_plan in spared):
            yield item.line


def _overwrites(commands: Sequence[Instruction], line: int) -> bool:
    """Return whether the first edit below a line may give other data to a value that an edit above it has set."""
    changes = (command for command in commands if find_changes(command.text))
    edits = [(command.line, found) for command in changes if (found := _EDIT.search(command.text.lower()))]
    first = next((edit for at, edit in edits if at > line), None)
    return first is not None and any(
        at < line and len({edit["name"], first["name"]} - {None}) < 2 and edit["data"] != first["data"]
        for at, edit in edits
    )
