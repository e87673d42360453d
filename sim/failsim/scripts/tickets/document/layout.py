"""Layout analysis: classify a ticket's lines by markup and position, before their wording is parsed.

`TicketLayout` answers the handlers' questions about a line, such as `is_heading`, or `behind` for the commands that it
introduces. Its `is_prose` decides whether a text is a ticket at all, with the rules under "prose detection".
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from difflib import SequenceMatcher
from functools import cached_property, lru_cache
from itertools import accumulate
from operator import xor

from failsim.commands.hints import PROMPT
from failsim.commands.source_lines import CONTINUATION_PROMPT
from failsim.files.text import collapse_spaces
from failsim.scripts.tickets.document import markup
from failsim.scripts.tickets.document.outline import (
    FENCE,
    STEP_MARKER,
    OutlineBlock,
    enclosing_items,
    find_closing_fence,
    heading_level,
    outline,
    strip_prompt,
    strip_step_marker,
)
from failsim.scripts.tickets.items import COMMAND, find_changes, is_shell_line, starts_with_command
from failsim.scripts.tickets.lexicon import ends_with_colon
from failsim.scripts.tickets.pasted.continuations import has_wrapped_command
from failsim.scripts.tickets.pasted.failed_output import find_unrecognized_output
from failsim.scripts.tickets.pasted.misspelled_commands import find_lookalike
from failsim.scripts.tickets.pasted.terminal_output import is_error_output, needs_ticket_reader
from failsim.scripts.tickets.registry_edits import RegeditState
from failsim.scripts.tickets.verbs import to_imperative
from failsim.sql_server.display_names import TOOL_NAMES
from failsim.syntax import lazy_re as re

CODE = re.compile(r"`([^`\n]+)`")
RESTARTS = re.compile_nocase(r"\s*(?:shutdown(?:\.exe)?\s+[-/]|(?:Restart|Stop)-Computer\b)")
"""A shutdown or restart. It needs the ticket reader, which picks a shell for each line."""

_FORM_FIELD = re.compile(r"\s*[A-Z][\w -]{1,24}?(?::\s+|\s{2,})\S")
"""A form field with its value: `Impact: low`."""

_WRAPS = re.compile(r".{60,}[^\s.:;!?]")
_CONTINUATION = re.compile(r"\s*(?!\w{1,3}[.)]\s)[a-z(]")
"""A line that a mail program has wrapped (`_WRAPS`), and the start of its continuation."""

_UNFINISHED = re.compile_nocase(
    r".{40,}\b(?:a|an|and|are|as|at|be|by|called|for|from|has|have|if|in|into|is|key|me|my|named|of|on|or|our|than|that|the|then"
    r"|this|to|under|value|when|which|will|with|you|your)\s*"
)
"""A line that ends in mid-sentence, regardless of the next line."""

# The text before a command in a sentence: `At a prompt, type `.
_LEADS_IN = re.compile_nocase(r"\b(?:type|run|execute|enter|issue|use|with|prompt|command)\b[^.]*\s\W?\Z")
_STARTS_PLAN = re.compile(
    r"\W*(?:h[1-6]\.\s+|\d[\d.]*\s+)?(?:(?i:(?:how\s+)?(?:to\s+)?(?:(?:roll|fall)[- ]?back|back[- ]?out|undo|revert))"
    r"|If\s[^,:]*(?:\bnot\s(?:start|come)|n't\s(?:start|come)|\bfails|\bwrong))\b"
)
"""A line that may start a contingency plan. The commands below it do not belong to a sentence above it."""

_MAX_ANSWER_WORDS = 2
"""Maximum words in a command's one-line output."""
_MAX_LOCATION_WORDS = 4
"""Maximum words in a location: `FIN01, FIN02`, `the active node`."""


class TicketLayout:
    """A ticket's lines, with queries about their layout. Line numbers are 0-based."""

    def __init__(self, text: str) -> None:
        self.text = text
        self.lines = markup.strip_markup(text)
        self.overlong = markup.find_overlong_lines(text)
        self._commands_cache: dict[int, str] = {}

    def __len__(self) -> int:
        return len(self.lines)

    def excerpt(self, lines: Mapping[int, str]) -> TicketLayout:
        """Return a layout that has only these lines, under the same numbers."""
        part = TicketLayout("")
        part.text, part.lines = self.text, [lines.get(at, "") for at in range(len(self))]
        part.lines[0] = part.lines[0] or "."  # otherwise its first step could be taken for a title
        return part

    @cached_property
    def is_prose(self) -> bool:
        """Whether the text must be read as a ticket, because reading it line by line would drop something."""
        if self.overlong:
            return True
        return self._has_sentences or (any(map(PROMPT.match, self.lines)) and bool(self.unrecognized))

    @cached_property
    def unrecognized(self) -> list[int]:
        """The lines of pasted output after a changing command that are not known to mean success."""
        pasted = any(map(PROMPT.match, self.lines))
        return list(find_unrecognized_output(self.lines, transcript=pasted and not self._has_sentences))

    @cached_property
    def _has_sentences(self) -> bool:
        """Whether there is prose around commands, steps or fences. Terminal output does not count."""
        lines = self.lines
        pasted = any(map(PROMPT.match, lines))
        has_command = any(map(starts_with_command, lines))
        if (pasted and _REGISTRY_PROMPT.search(self.text)) or any(map(RESTARTS.match, lines)):
            return True
        if (not has_command and _describes_edit(lines)) or (pasted and _starts_with_prose(lines)):
            return True
        if pasted and (any(map(_REMARK.fullmatch, lines)) or needs_ticket_reader(lines) or has_wrapped_command(lines)):
            return True
        return any(_is_prose_line(line, pasted=pasted, has_command=has_command) for line in lines)

    def at(self, line: int) -> str:
        """Return a stripped line, or "" if it is out of range."""
        return self.lines[line].strip() if 0 <= line < len(self.lines) else ""

    def find_line(self, first: int, is_wanted: Callable[[int], object]) -> int:
        """Return the first wanted line from this one on, or the line count if there is none."""
        return next(filter(is_wanted, range(first, len(self))), len(self))

    def step(self, at: int) -> str:
        """Return a line without its step number."""
        return strip_step_marker(self.lines[at]).strip()

    def is_marked(self, at: int) -> bool:
        return STEP_MARKER.match(self.lines[at]) is not None

    def is_code(self, at: int) -> bool:
        """Return whether a line is a command, or the fence around some."""
        return _extract_command(self.at(at)) is not None or FENCE.match(self.at(at)) is not None

    def clock(self, at: int) -> int | None:
        """Return a step's time of day, in minutes."""
        time = re.match_nocase(r"\W*(?:at\s+)?([01]?\d|2[0-3]):([0-5]\d)\b", self.lines[at])
        return None if time is None else int(time[1]) * 60 + int(time[2])

    def number(self, line: int) -> int:
        """Return the number of the step that contains a line (1-based), or 0."""
        for text in reversed(self.lines[:line]):
            numbered = re.match_nocase(r"\s*(?:step\s+)?(\d{1,3})[.):]\s", text)
            if numbered:
                return int(numbered[1])
        return 0

    def is_in_a_form(self, at: int) -> bool:
        """Return whether this line and the next are both form fields with values."""
        below = self.at(self.find_line(at + 1, self.at))
        return _FORM_FIELD.match(self.lines[at]) is not None and _FORM_FIELD.match(below) is not None

    def is_marked_heading(self, at: int) -> bool:
        """Return whether markup makes a line a heading: `## ...`, or an underline."""
        return heading_level(self.lines, at) > 0

    def is_heading(self, at: int) -> bool:
        """Return whether a line starts a section, with or without markup."""
        line = self.at(at)
        below = self.at(at + 1)
        short = line[:1].isupper() and len(line.split()) < 9 and not line.endswith(".")
        return self.is_marked_heading(at) or (short and not self.at(at - 1) and (not below or line.endswith(":")))

    def is_first(self, at: int) -> bool:
        return not any(line.strip() for line in self.lines[:at])

    def is_title(self, at: int) -> bool:
        """Return whether a line is a marked heading, or the first line with a blank line below it."""
        line = self.at(at)
        first = self.is_first(at)
        alone = first and any(map(str.strip, self.lines[at + 1 :])) and not self.at(at + 1) and not self.is_marked(at)
        return self.is_marked_heading(at) or (alone and not line.endswith((".", ",")))

    def begins_a_part(self, at: int) -> bool:
        """Return whether markup makes a line a step or a heading."""
        return self.is_marked(at) or self.is_marked_heading(at)

    def fence_end(self, at: int, sign: str) -> int:
        """Return the line that closes a code block, or the line count if none does."""
        return find_closing_fence(self.lines, at, sign, len(self))

    def is_answer(self, at: int) -> bool:
        """Return whether a line is one or two words of output from the command above it."""
        line = self.lines[at]
        above = self.lines[at - 1] if at else ""
        return (
            PROMPT.match(above) is not None and len(line.split()) <= _MAX_ANSWER_WORDS and not starts_with_command(line)
        )

    def paragraph(self, at: int, text: str) -> tuple[str, int]:
        """Return `text` joined with its continuation lines, and the next line number."""
        after = at + 1
        while after < len(self) and self._is_continuation(after):
            text = f"{text} {self.at(after)}"
            after += 1
        return text, after

    def quote(self, at: int, text: str) -> str:
        """Return the passage from line `at` on as it was written, given the parser's rewording of it."""
        text = collapse_spaces(text)
        if text in collapse_spaces(" ".join(self.lines[at : at + len(text) + 1])):
            return text

        # Quote from the first to the last word that the two versions share.
        written = self.paragraph(at, self.step(at))[0].split()
        old, new = ([re.sub(r"\W", "", word).lower() for word in words] for words in (written, text.split()))
        blocks = SequenceMatcher(None, old, new).get_matching_blocks()[:-1]
        return " ".join(written[blocks[0].a : blocks[-1].a + blocks[-1].size] if blocks else written)

    def _is_continuation(self, at: int) -> bool:
        """Return whether a line begins in the middle of a sentence."""
        line = self.lines[at]
        above = self.lines[at - 1]
        if not line.strip() or self.is_marked(at) or is_shell_line(line):
            return False
        return bool(_UNFINISHED.fullmatch(above) or (_WRAPS.fullmatch(above) and _CONTINUATION.match(line)))

    @cached_property
    def outline(self) -> OutlineBlock:
        return outline(self.lines, prose=True)

    def end_of(self, at: int) -> int:
        """Return the line after the section, step or introduced block that starts at `at`."""
        parts = enclosing_items(self.outline, at)
        return next((part.after for part in parts if part.first == at), parts[-1].after if parts else at + 1)

    def introduces(self, first: int, at: int) -> bool:
        """Return whether line `at` belongs to the block that line `first` introduces."""
        return at < self.end_of(first)

    def behind(self, at: int) -> str:
        """Return the commands that a line introduces: those before the next step."""
        first = self._next_command_or_step[at + 1]
        if first not in self._commands_cache:
            self._commands_cache[first] = "\n".join(self._commands_from(first))
        return self._commands_cache[first]

    @cached_property
    def _next_command_or_step(self) -> list[int]:
        """For each line, the first command or step at or after it."""
        ahead = [len(self)] * (len(self) + 2)  # with entries for lookups past the last line
        is_fenced = list(accumulate((FENCE.match(line) is not None for line in self.lines), xor))
        for at in reversed(range(len(self))):
            line = self.lines[at]
            if not is_fenced[at] and _STARTS_PLAN.match(line):
                continue  # no command follows
            is_step = self.is_marked(at) and not FENCE.match(line) and not is_shell_line(line)
            ahead[at] = at if is_step or _extract_command(line) is not None else ahead[at + 1]
        return ahead

    def _commands_from(self, first: int) -> Iterator[str]:
        """Yield the commands from this line on, up to the next sentence."""
        for line in self.lines[first:]:
            command = _extract_command(line)
            if command is not None:
                yield command
            elif line.strip() and not FENCE.match(line) and not is_shell_line(line):
                return


@lru_cache(16)
def get_ticket_layout(text: str) -> TicketLayout:
    """Return the cached layout, so that the parser and the fixer share it."""
    return TicketLayout(text)


def _extract_command(line: str) -> str | None:
    """Return the command on a line, without its prompt."""
    command = strip_prompt(line)
    return command if starts_with_command(command) else None


def find_inline_commands(text: str) -> list[str]:
    """Return the command embedded in a sentence: `Type: reg add ...`, `run "net stop x"`."""
    for command in COMMAND.finditer(text):
        before = text[: command.start()]
        if command[0].lower().startswith("cluster ") and "/" not in text[command.start() :]:
            continue  # `on the active cluster node with ...`
        if _LEADS_IN.search(before) or ends_with_colon(before) or _is_bare_location(before):
            rest = text[command.start() :].rstrip(" .")
            return [rest.rstrip("\"'\u201d") if before[-1:] in ('"', "'", "\u201c") else rest]
    return []


def _is_bare_location(before: str) -> bool:
    """Return whether the text before a command is only a location: `On DB1 (console) reg add ...`."""
    words = re.findall(r"[\w'-]+", re.sub(r"\([^)]*\)", " ", before).lower())
    return len(words) <= _MAX_LOCATION_WORDS and words[:1] in (["on"], ["at"], ["from"])


# --- prose detection

_COMMAND_WITH_NODE = re.compile(
    rf"\s*(?:[A-Za-z][\w-]+[>#]|\[[A-Za-z][\w-]+\])\s*(?={COMMAND.pattern})"
    rf"|\s*(?={COMMAND.pattern}).*\s\((?:on\s+)?[A-Za-z][\w-]*\d[\w-]*\)\s*\Z"
    rf"|\s*(?={COMMAND.pattern}).*\s(?:\#|&\s*rem)\s+(?:run\s+)?on\s+[A-Za-z][\w-]*\d[\w-]*\s*\Z",
    COMMAND.flags,
)
"""A command with a name beside it: `DB2> reg add ...`, `[DB2] reg add ...`, `reg add ... (DB2)`, `# on DB2`."""

# A capitalized word and at least two lowercase ones (`Stop the role now`), or an instruction to run a program.
_SENTENCE_START = re.compile(r"\W*[A-Z][a-z']+,?\s+(?:[a-z']+[,:]?\s+){2,}|\s*(?:On\s[\w-]+[,:]?\s+run|Run)\s+\S")
# A line without its spaces, if it has only the characters of prose: no `\`, `$`, `=` or `|`.
_SENTENCE = re.compile(r"[\w'\u2019,.;:()/\"!?%&+\u2013-]+")
_REGISTRY_PROMPT = re.compile_nocase(
    r"\bPS HKLM:[^>\n]*>|>\s*(?:cd|chdir|sl|Set-Location|pushd|Push-Location)\s+['\"]?HKLM:"
)
"""A session located in a registry key. Only the interpreter can resolve its relative paths."""

_CAPTION = re.compile(r"\s*\w[\w .-]*(?:\([^)]*\))?\s*:\s*")
"""`DB2 (passive):` above commands."""

_SQL_TOOL = re.compile_nocase(rf"(?:\A|\s)(?:{'|'.join(TOOL_NAMES.values())})(?:[\s,:]|\.?\Z)")

# A remark such as `(Wait for Tom)`, as opposed to a PowerShell expression.
_IN_BRACKETS = re.compile(r"\s*\([A-Z][^()$|{}]*\)\s*")
_SHORT = re.compile(r"\s*[A-Z]\w+\b(?!-[A-Z])[^\\/%$={}|<>]*")
"""A line that cannot be even a misspelled command: `Ledger down.`"""

_BANNER = re.compile_nocase(
    r"\s*(?:Microsoft Windows|Windows PowerShell|PowerShell \d|Copyright|\(c\)|Install the latest|Try the new|Loading"
    r"|http)"
)
_REMARK = re.compile(
    r"(?!The |WARNING|ERROR|Press|Do you|Value|There |Are you|For more|Type )[A-Z][\w']+,?(?: [\w',-]+){5,}[.!?]\s*"
)
"""A sentence below a prompt that does not look like program output."""


def _is_prose_line(line: str, *, pasted: bool, has_command: bool) -> bool:
    """Return whether a line is prose. `pasted`: the text has prompts. `has_command`: it has bare commands."""
    if FENCE.match(line) or re.match(r"##+\s", line) or _embeds_command(line):
        return True
    step = strip_step_marker(line)
    if step != line and (has_command or starts_with_command(step) or len(step.split()) > 2):
        return True
    if has_command and _IN_BRACKETS.fullmatch(line):
        return True

    # In a pasted session, any other line is output, unless it may be a command that has lost its prompt.
    if pasted:
        is_typed = starts_with_command(line) or PROMPT.match(line) or CONTINUATION_PROMPT.match(line)
        return not (is_typed or is_error_output(line)) and _may_hide_change(line)

    if has_command and _CAPTION.fullmatch(line):
        return True
    return not is_shell_line(line) and _reads_like_sentence(line, has_command=has_command)


def _embeds_command(line: str) -> bool:
    """Return whether a line has a command beside a node's name, in a table cell or inside a sentence."""
    if _COMMAND_WITH_NODE.match(line):
        return True
    if any(starts_with_command(cell) or find_inline_commands(cell) for cell in markup.split_table_row(line)):
        return True
    if is_shell_line(line) or PROMPT.match(line):
        return False
    return bool(find_inline_commands(line)) or any(map(starts_with_command, CODE.findall(line)))


def _reads_like_sentence(line: str, *, has_command: bool) -> bool:
    if _SQL_TOOL.search(line) or _SENTENCE_START.match(line) or (has_command and _SHORT.fullmatch(line)):
        return True
    words = line.split()
    min_words = 3 if has_command else 6  # text without commands is either a letter or a misspelled command
    return len(words) >= min_words and _SENTENCE.fullmatch("".join(words)) is not None


def _may_hide_change(line: str) -> bool:
    """Return whether a line without a prompt has a changing command, or something like one."""
    return bool(find_changes(line) or (not is_shell_line(line) and find_lookalike(line)))


def _starts_with_prose(lines: Sequence[str]) -> bool:
    """Return whether there is prose before the first prompt, apart from a shell's banner."""
    first = next(place for place, line in enumerate(lines) if PROMPT.match(line))
    words = (line for line in lines[:first] if re.search(r"[A-Za-z]{2}", line))
    return any(not (_BANNER.match(line) or is_shell_line(line)) for line in words)


def _describes_edit(lines: Sequence[str]) -> bool:
    """Return whether the lines describe a registry edit in prose."""
    editor = RegeditState()
    return any(editor.edit(to_imperative(line)) or (editor.key and line.startswith("|")) for line in lines)
