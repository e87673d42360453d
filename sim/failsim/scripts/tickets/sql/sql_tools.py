"""Steps in SQL Server Configuration Manager and SSMS, which span several sentences.

A change is simulated at the sentence that enters it. A sentence about these tools that may change something and is
not understood is reported, and never left to the classifier.

A subject is what a step changes: a setting, by its title, or the startup parameters. A gesture is a verb that may
change something, such as "untick". `sql_dialogs` reads one sentence, and this module keeps the state between them.
"""

from collections.abc import Iterator
from copy import copy

from failsim.scripts.tickets.clauses import split_clauses, split_sentences
from failsim.scripts.tickets.context import LineHandler, TicketContext
from failsim.scripts.tickets.current_node import NodeTracker
from failsim.scripts.tickets.entities import NodeNames
from failsim.scripts.tickets.items import (
    Instruction,
    ParameterEdit,
    ServiceControl,
    SqlAction,
    SqlStep,
    UnparsedInstruction,
)
from failsim.scripts.tickets.sql.sql_dialogs import STARTUP, NotUnderstoodError, Reading, Selection
from failsim.scripts.tickets.sql.sql_words import VERB_CLASSES, Kind, normalize, read_words
from failsim.scripts.tickets.verbs import to_imperative
from failsim.sql_server.display_names import (
    BOXES,
    LANDMARKS,
    PAGES,
    STARTUP_PARAMETERS,
    TOOL_NAMES,
    UNSUPPORTED,
    SqlTool,
)
from failsim.sql_server.settings import SettingEdit
from failsim.syntax import lazy_re as re

_TOOLS = {tool: re.compile_nocase(rf"\b(?:{TOOL_NAMES[tool]}|{LANDMARKS[tool]})\b") for tool in SqlTool}
_OPENS = re.compile_nocase(
    rf"\b(?:{'|'.join((*TOOL_NAMES.values(), *PAGES.values(), STARTUP_PARAMETERS))}|protocols for|ip ?all)\b"
)
"""Words that show that a ticket is about one of the tools."""

_LAUNCHES = re.compile_nocase(rf"\b(?:open|launch|run|start) (?:the )?(?:{TOOL_NAMES[SqlTool.MANAGER]})")
# The label of each box, and of each radio button.
_LABELS = "|".join(words for box in BOXES for words in (box.label, *(label for label, _ in box.choices if box.radio)))
_SETTING = re.compile_nocase(rf"\b(?:{_LABELS}|{STARTUP_PARAMETERS}|{UNSUPPORTED}|trace ?flags?|enabled)\b|(?<!\S)-T\d")
_ANOTHER_TOOL = re.compile_nocase(r"\b(?:cluster (?:manager|administrator)|cluadmin|regedit|registry editor)\b")
_CHANGING = tuple(verb for verb in VERB_CLASSES if verb not in ("go", "close"))
_CHANGING_VERBS = "|".join(VERB_CLASSES[verb] for verb in _CHANGING)
# A verb that may change something, where an instruction can start: `then untick ...`.
_GESTURE = re.compile_nocase(
    rf"(?:\A\W*|[,:;>] |\b(?:and|then|please|now|also|you|must|should|need to) )"
    rf"(?:{_CHANGING_VERBS}|untick|uncheck|toggle|flip|turn|hide|unhide|force|make|drag|cancel|import)\b"
)
# Something that looks like a value: a number, yes, no, blank, a path, or a word in parentheses.
_DATA = re.compile_nocase(r"(?<![\w:.-])(?:\d+|yes|no|blank|empty)(?![\w:-]|\.\d)|\\|\(\w+\)")
_ONLY_SHOWS = re.compile_nocase(r"\b(?:appears?|opens|is (?:displayed|shown)|takes? effect)\b")
_NAVIGATES = re.compile_nocase(rf"\W*(?:(?:then|now|next|first)\W+)*(?:{VERB_CLASSES['go']})\b")
_LOOKS = re.compile_nocase(
    r"\W*(?:(?:then|finally|please)\W+)*(?:verify|confirm|check (?:that|whether|if)|note|test)\b"
)
# `To change the port, ...`
_PURPOSE = re.compile_nocase(
    r"to (?:change|set|enable|disable|add|remove|configure|assign|hide|force)\b[^,:]*?(?:[,:] ?|\Z|(?=right.click))"
)
# After `is disabled` (the group `off`), the rest must enable it. After `contains 0`, the rest must clear it.
_UNLESS_DONE = re.compile_nocase(
    r"\W*if (?P<box>[^,]+?) (?:(?P<off>is (?:disabled|not (?:yet |already )?enabled))|(?:contains|shows|is) (?:a )?\d+"
    r"(?:, indicating [^,]+)?),(?: then)? (?P<rest>(?(off)(?:right-click it and \w+ )?enable(?: it)?"
    r"|(?:delete|remove|clear) (?:it|the \d+)))\W*"
)
"""A condition that only saves work: `If TCP/IP is disabled, enable it`."""

_NOT_UNDERSTOOD = "this step in {} was not understood"
_REWRITE = "if it changes nothing, put // before it; otherwise give the setting and its value, as in '{}'"
_EXAMPLES = {
    SqlTool.MANAGER: "in Configuration Manager, set TCP Port to 14330",
    SqlTool.SSMS: "in SSMS, set Login auditing to None",
}
_NO_VALUE = "the ticket gives no value for {}"
_SAVED_LATE = "other steps run between the change in line {} and this click"
_ANOTHER_NODE = "it is unclear on which node Configuration Manager is open"
_REPEATED = "line {} makes the same change, so this line may be a summary"


def mask_settings(text: str) -> str:
    """Replace display names such as `Failed logins only`, whose words would suggest a failure."""
    return _SETTING.sub("setting", text) if re.search_nocase(r"error log|logins", text) else text


def is_setting_name(word: str) -> bool:
    return _SETTING.fullmatch(word) is not None


class SqlToolHandler(LineHandler):
    """Handler for the sentences about the tools. `inside`: no other tool has been named since.

    `unsaved`: the last change, until OK is clicked. `wanted`: the report for each subject that still needs a value.
    `last_used`: the line and the nodes of the last step in Configuration Manager.
    """

    def __init__(self, notes: TicketContext, placing: NodeTracker) -> None:
        super().__init__(notes)
        self.placing = placing
        self.selection = Selection()
        self.inside = False
        self.last_used: tuple[int, NodeNames] = (0, ())
        self.unsaved: Instruction | None = None
        self.wanted: dict[str, UnparsedInstruction] = {}

    @property
    def remedy(self) -> str:
        return _REWRITE.format(_EXAMPLES[self.selection.tool or SqlTool.MANAGER])

    def notice(self, text: str) -> None:
        """Follow the tool that a text names, even if the rest of it is not understood."""
        named = [tool for tool, pattern in _TOOLS.items() if pattern.search(text)]
        if len(named) == 1 and named[0] is not self.selection.tool:
            self.selection = Selection(named[0], self.selection.instance, self.selection.server)
        if named:
            self.inside = True
            self.context.editing = False
        elif _ANOTHER_TOOL.search(text):
            self.inside = False
            self.selection.service = ""

    def without_condition(self, text: str) -> str:
        """Turn `If TCP/IP is disabled, enable it` into a plain instruction. Return any other text unchanged."""
        condition = _UNLESS_DONE.fullmatch(normalize(text)) if self.inside else None
        if condition and _SETTING.search(condition["box"]):
            return f"Select {condition['box']}, {condition['rest']}"
        return text

    def other_clauses(self, at: int, text: str) -> Iterator[str | None]:
        """Handle the steps in the tools, yielding None for each. Yield the text's other clauses, in order."""
        for sentence in split_sentences(text):
            if self.take(at, sentence):
                yield None
                continue
            parts = split_clauses(sentence)
            for part in parts:
                self.notice(part)
                yield None if len(parts) > 1 and self.take(at, part) else part

    def take(self, at: int, text: str) -> bool:
        """Record the steps of a sentence or clause, and return whether all of it is understood."""
        result = self.read(text)
        if result is None:
            return False
        reading, nodes = result
        if self.page.is_title(at) and any(isinstance(action, ServiceControl) for _, action in reading.actions):
            return False

        self.selection, self.inside, self.context.editing = reading.selection, not reading.closes, False
        self.context.server = self.selection.server
        for node in nodes:
            self.placing.place(node)
        if self.selection.tool is SqlTool.MANAGER and (reading.actions or _OPENS.search(text)):
            self.locate(at, stated=bool(nodes) or _LAUNCHES.search(text) is not None)

        for subject in reading.wanted:
            self.want(at, subject)
        if reading.saves and not reading.actions:
            self.save(at)
        for selection, action in reading.actions:
            assert selection.tool is not None
            if self.page.is_title(at):  # the steps below it make the change
                self.want(at, _subject(action))
            else:
                step = SqlStep(selection.tool, action, selection.instance, selection.server)
                self.act(at, step, checks=reading.checks)
        if reading.saves:
            self.unsaved = None
        return True

    def read(self, text: str) -> tuple[Reading, list[str]] | None:
        """Return a text's meaning and its location, without recording anything."""
        opens = _OPENS.search(text) is not None
        if self.context.not_run or not (opens or self.selection.tool) or (self.context.editing and not opens):
            return None
        text = normalize(text)

        purpose = _PURPOSE.match(text)
        names = self.names
        words = read_words(text, names) or read_words(to_imperative(text, names.nodes), names)
        nodes = [word.text for word in words or () if word.kind is Kind.NODE]
        if not words or len(nodes) > 1 or not (opens or self.inside or _SETTING.search(text)):
            return None

        reading = Reading(copy(self.selection), names)
        try:
            if purpose:  # it only announces a change, which the steps after it must make
                reading.read(read_words(purpose[0], names) or (), text)
                reading.wanted += [_subject(action) for _, action in reading.actions]
                reading.actions = []
                words = read_words(text[purpose.end() :], names) or []
            reading.read(words, text)
        except NotUnderstoodError:
            return None

        # A text that changes one setting twice is not understood.
        subjects = [_subject(action) for _, action in reading.actions if isinstance(action, SettingEdit)]
        return (reading, nodes) if len(subjects) == len(set(subjects)) else None

    def locate(self, at: int, *, stated: bool) -> None:
        """Report a return to Configuration Manager after commands on another node: its window may not have moved."""
        line, nodes = self.last_used
        here = self.context.where
        # The commands since its last use, other than T-SQL and steps in the tools.
        since = (command for command in self.context.commands if command.line > line and not command.sql)
        if not stated and nodes not in ((), here) and any(command.nodes == here for command in since):
            self.context.report_line(at, _ANOTHER_NODE, "name the node in this step")
        self.last_used = at + 1, here

    def want(self, at: int, subject: str) -> None:
        """Report a line, until a later one gives the subject a value. An empty subject stands for any."""
        if subject not in self.wanted:
            why = _NO_VALUE.format(subject or "this step")
            self.wanted[subject] = UnparsedInstruction(at + 1, self.page.step(at), why, self.context.given, self.remedy)
            self.context.out.append(self.wanted[subject])

    def act(self, at: int, step: SqlStep, *, checks: bool) -> None:
        """Record a step. `checks`: its sentence says "make sure", so it may only verify an earlier one."""
        # As the nodes for `take`, None means the current ones, and () that the step names none.
        has_replicas = bool(self.names.replica_services)  # then every step depends on its node
        if isinstance(step.action, ServiceControl):
            self.context.take(at, _describe(step), None if has_replicas else (), sql=step)
            return

        for subject in ("", _subject(step.action)):
            if (report := self.wanted.pop(subject, None)) in self.context.out:
                self.context.out.remove(report)

        same = [command for command in self.context.commands if self._is_same_change(command.sql, step)]
        if checks and same:
            return  # it verifies the earlier step
        for earlier in same:
            if earlier.nodes in ((), self.context.where):
                self.summary(earlier, at)

        self.context.take(at, _describe(step), None if step.tool is SqlTool.MANAGER or has_replicas else (), sql=step)
        last = self.context.out[-1]
        self.unsaved = last if isinstance(last, Instruction) else None

    def _is_same_change(self, earlier: object, step: SqlStep) -> bool:
        if not isinstance(earlier, SqlStep) or earlier.action != step.action:
            return False
        if self.names.replica_services and earlier.server != step.server:
            return False
        return earlier.instance == step.instance or not (earlier.instance and step.instance)

    def summary(self, earlier: Instruction, at: int) -> None:
        """Handle a change that line `at` makes again. If the first mention ran, it could hide a loss."""
        line = earlier.line - 1
        # A mention above the first list item is taken for a summary of the list.
        if self.page.is_marked(at) and not any(map(self.page.is_marked, range(line + 1))):
            self.context.out.remove(earlier)
            self.context.aside(line, self.page.step(line))
        else:
            self.context.report_line(line, _REPEATED.format(at + 1), "if it is, put // before it")

    def save(self, at: int) -> None:
        """Report a click on OK that comes too late for the change to be simulated where it was entered."""
        last = next((item for item in reversed(self.context.out) if isinstance(item, Instruction)), None)
        if self.unsaved is not None and last is not self.unsaved:
            self.context.report_line(at, _SAVED_LATE.format(self.unsaved.line), "click OK directly after the change")

    def navigate(self, text: str) -> bool:
        """Follow the pages in a navigation step that has other words too. Return False if it may do more."""
        words = read_words(text, self.names, lenient=True) or ()
        if re.search_nocase(rf"{UNSUPPORTED}|\b(?:each|every)\b", text):
            return False
        if any(word.kind in (Kind.VALUE, Kind.SWITCH) or word.meaning in _CHANGING for word in words):
            return False
        reading = Reading(copy(self.selection), self.names)
        try:
            reading.read(words, text)
        except NotUnderstoodError:
            return False
        self.selection = reading.selection
        return True

    def reject(self, at: int, text: str) -> bool:
        """Report a text that is not understood if it may change something in the tools. Return whether it may."""
        tool = self.selection.tool
        text = normalize(text)
        if tool is None or self.context.not_run:
            return False
        has_gesture = _GESTURE.search(text) is not None
        names_setting = _SETTING.search(text) is not None
        if not has_gesture and self.inside and _NAVIGATES.match(text) and self.navigate(text):
            return False

        # It may change something if it names a setting, has a gesture in the tool, or gives data in mid-edit.
        editing = self.inside and (self.unsaved or self.wanted or self.selection.box or self.selection.verb)
        describes = not has_gesture and (_LOOKS.match(text) or _ONLY_SHOWS.search(text) or self.page.is_title(at))
        if describes or not (names_setting or (self.inside and has_gesture) or (editing and _DATA.search(text))):
            return False

        self.context.report_line(at, _NOT_UNDERSTOOD.format(tool), self.remedy)
        # The text may have selected something else, so later sentences must not rely on the selection.
        selection = self.selection
        selection.box = selection.switch = selection.verb = selection.service = selection.protocol = ""
        selection.unsupported = selection.unsupported or re.search_nocase(UNSUPPORTED, text) is not None
        return True


def _subject(action: SqlAction) -> str:
    return action.setting.title if isinstance(action, SettingEdit) else STARTUP


def _describe(step: SqlStep) -> str:
    """Return the step as a command. `REGISTRY_EDIT` and `has_cluster_action` recognize this wording."""
    action = step.action
    if isinstance(action, ServiceControl):
        verb = "stop and start" if action.verb == "restart" else action.verb
        return f"{step.tool}: {verb} SQL Server{' Agent' if action.agent else ''}"
    if isinstance(action, ParameterEdit):
        if action.old and action.new:
            return f"{step.tool}: change the startup parameter {action.old} to {action.new}"
        return f"{step.tool}: {'add' if action.new else 'remove'} the startup parameter {action.new or action.old}"
    value = action.setting.show(action.value) if action.value else "(blank)"
    return f"{step.tool}: set {action.setting.title} to {value}"
