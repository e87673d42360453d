"""Reads a ticket's contingency plans as procedures of their own, which are called backouts.

A backout is parsed like a ticket that has only its lines. It takes from the change what it leaves unsaid: the role, the
key, the value that `it` means, and the nodes. Where the change leaves one of them open, the step is not understood.

`running.ticket` runs a backout only in a case of its own, so only `list_open_stops` affects the result of the change.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace as replace_plan
from typing import NamedTuple

from msgspec.structs import replace

from failsim.history.events import NO_COMMAND
from failsim.scripts.tickets.cluster_actions import AND_BACK, LEAD_IN, has_cluster_action, quoted
from failsim.scripts.tickets.command_text import is_performed_by
from failsim.scripts.tickets.context import Backout, ParsedTicket, TicketContext
from failsim.scripts.tickets.contingency import UNDOING, ContingencyPlan, is_failed_start
from failsim.scripts.tickets.document.layout import TicketLayout
from failsim.scripts.tickets.document.outline import get_step_marker, strip_step_marker
from failsim.scripts.tickets.entities import NodeNames
from failsim.scripts.tickets.items import (
    REGISTRY_EDIT,
    Instruction,
    ParsedStep,
    UnclassifiedClause,
    UnparsedInstruction,
    format_commands,
    select_commands,
)
from failsim.scripts.tickets.lexicon import is_introduction, list_words
from failsim.scripts.tickets.missed_changes import MAYBE_ROLLBACK, SETTLE_SENTENCE
from failsim.scripts.tickets.node_mentions import OWNER
from failsim.scripts.tickets.registry_edits import RegeditState, find_key_mention
from failsim.syntax import lazy_re as re
from failsim.syntax.sequences import distinct

ExcerptParser = Callable[[TicketLayout, RegeditState, NodeNames], TicketContext]
"""Parses an excerpt of the ticket, with regedit in this state and the operator on these nodes."""

_UNDO = r"(?:undo|revert|reverse|roll\s?back|back\s?out)"
_THE_CHANGE = r"(?:\s+(?:it|this|everything|th(?:e|is) changes?))?"

# `Revert the change as follows:`, `do the following:`, `Steps:`
_LEAD_IN = re.compile_nocase(
    rf"{LEAD_IN}(?:(?:to\s+)?{_UNDO}{_THE_CHANGE}\W*)?"
    r"(?:(?:do|run|use|follow|perform|with|using|take)\s+)?"
    r"(?:as follows|(?:the following|these|this)(?:\s+\w+)?|steps)?\W*"
)
# `roll back`, `go to the backout plan below`, `follow the rollback steps in section 5`
_REFERENCE = re.compile_nocase(
    rf"{LEAD_IN}(?:stop\W+(?:and\s+)?)?(?:(?:go|proceed|continue|skip)\s+(?:to|with)\s+"
    rf"|(?:see|use|run|follow|execute|start|invoke|perform|apply|do)\s+)?(?:the\s+)?(?:{_UNDO}|fall\s?back|back-out)"
    rf"{_THE_CHANGE}(?:\s+(?:plan|steps|section|procedure|immediately))?"
    r"(?:\W+(?:see\s+|as described\s+)?(?:below|above|in\s.*))?\W*"
)
_UNDO_STEP = re.compile_nocase(
    rf"{LEAD_IN}(?:{_UNDO}|restore|repeat|redo|re-?run|re-?import|go\s+back)\b(?!\s*(?:takes|is|time)\b)"
)
"""An instruction to undo something. The classifier may take it for commentary, because a change has no such steps."""

_UNDO_CAPTION = re.compile_nocase(
    rf"{LEAD_IN}(?:{_UNDO}|restore|put\s+back)(?:\s+(?:the|it|its|old|previous|original|registry|value|values|setting"
    r"|settings|key|port|change|edit|with|using|by|running|from|backup|export))*\W*"
)
# `Use this plan if the role does not start.`
_WHEN_TO_USE = re.compile_nocase(
    rf"\W*(?:use|follow|run|execute|perform|do|invoke|{_UNDO})(?:\s+(?:this|these|the|following|plan|section|steps|procedure"
    rf"|only|{_UNDO}))*\s+(?:if|when|in case)\s[^.:,]*\W*"
)
_REPEATS = re.compile_nocase(r"\b(?:repeat|redo|same\s+(?:steps|procedure|as)|steps?\s+\d+\s*(?:-|to|and|with))")

_NO_PLAN = re.compile_nocase(r"\W*(?:none|no|not|nothing|n/a)\b")
_ONLY_LOOKS = re.compile_nocase(r"\s*(?:(?:Get|Test|Write)-|reg(?:\.exe)?\s+query|timeout|Start-Sleep|ping)")
_SECOND_ATTEMPT = re.compile_nocase(r"\b(?:still|again|too|also|either)\b")

_VALUE_NAME = re.compile_nocase(r"\s(?:/v|-Name)\s+(?:'([^']+)'|\"([^\"]+)\"|(\S+))")
_PROSE_EDIT = re.compile(
    r"\w+-Item\w* -(?:Literal)?Path 'HKLM:\\(?P<key>.*?)'(?: -Name '(?P<name>.*?)')?(?: -Value '?(?P<data>.*?)'?| .*)?"
)
"""An edit as `registry_edits` writes it."""

_OLD_DATA = re.compile_nocase(r"old|previous|original|prior|former|earlier|initial")
_OTHER_DATA = re.compile_nocase(r"saved|recorded|noted|default|what\w*|how|normal|backup|backed.up|exported|pre-\w+")
"""Words that describe the data, as in `set it back to the old value`. Only the first kind says which data that is."""

_UNCLEAR_NODE = "it is unclear which node this runs on, because the role has moved"
_OPEN_STOP = "it is unclear whether the later edits also run if this step stops or moves the role"
_NESTED = "it depends on a further failure during the backout"


class _Edit(NamedTuple):
    """A registry edit of the change. `key` and `name` are empty if its text does not show them."""

    command: Instruction
    key: str
    name: str


class BackoutReader:
    """Reads the plans of one ticket. `change`: the parser's state after the ticket's last line."""

    def __init__(self, change: TicketContext, parse: ExcerptParser) -> None:
        self.change = change
        self.parse = parse
        self.commands = change.commands
        self.edits = [self._describe_edit(each) for each in self.commands if each.is_edit]
        # A change is backed out where it was made.
        self.nodes = distinct(node for edit in self.edits for node in edit.command.nodes)

    def _describe_edit(self, command: Instruction) -> _Edit:
        mention = find_key_mention(re.split(r"\s[-/][A-Za-z]+\s(?!.*\bHK)", command.text)[0], self.change.editor.tree)
        name = _VALUE_NAME.search(command.text)
        return _Edit(command, mention.key if mention else "", "".join(name.groups("")) if name else "")

    def read(self) -> Iterator[Backout]:
        """Yield the backouts. A plan that only says whom to call, or what to look at, is none."""
        plans = self.change.plans
        labeled = next((plan for plan in plans if not (plan.is_step or _is_reference(plan))), None)
        for plan in plans:
            if labeled is None or not _is_reference(plan):
                yield from self._read_plan(plan)
                continue
            # `If it does not start, roll back` runs the section, from this step.
            for backout in self._read_plan(replace_plan(plan, lines=labeled.lines, is_column=labeled.is_column)):
                yield backout._replace(own_lines=backout.own_lines.union(at + 1 for at in plan.lines))

    def list_open_stops(self) -> Iterator[UnparsedInstruction]:
        """Yield each conditional step that leaves a role offline or elsewhere, although the change has more edits.

        Those edits either belong to the condition, or can be lost because of it. Judging them alone would pass wrongly.
        """
        for plan in self.change.plans:
            end = max(plan.lines, default=plan.at) + 1
            if plan.is_step and any(edit.command.line > end for edit in self.edits):
                commands = self._parse_lines(plan).every
                is_stopped = is_performed_by("stop", commands) and not is_performed_by("restart", commands)
                if is_stopped or is_performed_by("move", commands):
                    remedy = "put the steps that depend on it below a heading such as 'Backout'"
                    yield UnparsedInstruction(plan.at + 1, self.change.page.step(plan.at), _OPEN_STOP, remedy=remedy)

    def _read_plan(self, whole: ContingencyPlan) -> Iterator[Backout]:
        """Yield the backout of a plan, or one for each of its conditions."""
        plans = [whole]
        while plans:
            plan = plans.pop(0)
            context = self._parse_lines(plan)
            if parts := _split_plan(plan, context):
                plans[:0] = parts
            elif (reading := self._settle(plan, context)) is not None:
                has_failed = is_failed_start(plan.trigger, self.change.names, follows_start=plan.follows_start)
                if not plan.is_step:  # `Use this plan if the role does not start.`
                    first = min((command.line for command in select_commands(reading.steps)), default=0)
                    introduction = ". ".join(text for at, text in plan.lines.items() if at + 1 < first)
                    has_failed |= is_failed_start(introduction, self.change.names, follows_start=False)
                # A section that starts the role without stopping it expects to find it down, whatever its heading says.
                commands = format_commands(reading.steps)
                only_starts = is_performed_by("start", commands) and not is_performed_by("stop", commands)
                # `3. Revert: set Debug to 0` has its place among the steps, like a step with a condition.
                is_item = self.change.page.is_marked(plan.at) and bool(whole.lines.get(whole.at))
                yield Backout(
                    line=plan.at + 1,
                    text=self.change.page.step(plan.at),
                    reading=reading,
                    page=context.page,
                    own_lines=frozenset(at + 1 for at in (whole.at, *plan.lines)),
                    is_step=plan.is_step or is_item,
                    after_failed_start=has_failed or (only_starts and not plan.is_step),
                    after_success=not has_failed or re.search(r"\bor\b", plan.trigger) is not None,
                )

    def _parse_lines(self, plan: ContingencyPlan) -> TicketContext:
        """Parse a plan's lines, with regedit at the value that the change has set."""
        text = "\n".join(plan.lines.values())
        named = [edit for edit in self.edits if edit.name and re.search(rf"\b{re.escape(edit.name)}\b", text, re.I)]
        editor = RegeditState(self.change.editor.tree)
        if len(keys := {edit.key.lower(): edit.key for edit in named or self.edits}) == 1:
            editor.go(*keys.values())
            if len(names := {edit.name for edit in self.edits}) == 1:
                (editor.chosen,) = names

        # In a backout, `restore Port to 8080` sets the value.
        values = "".join(f"|{re.escape(edit.name)}" for edit in named)
        nodes = "|".join(map(re.escape, self.change.names.nodes))  # `put it back to DB1` is a move
        sets = re.compile_nocase(
            rf"\b(?:restore|revert|return|put|roll(?:\s?back)?)"
            rf"(?=\s+(?:the\s+)?`?(?:it(?![^,.;]*\sto\s+(?:{nodes})\b)|value{values})\b[^,.;]*\sto\s)"
        )
        lines = {at: "" if _is_lead_in(line) else sets.sub("set", line) for at, line in plan.lines.items()}
        return self.parse(self.change.page.excerpt(lines), editor, self.nodes if self._has_one_place(plan) else ())

    def _has_one_place(self, plan: ContingencyPlan) -> bool:
        """Return whether the operator evidently stays on the node of the change, with its shell and variables."""
        moves = re.search(
            r"(?i)\b(?:move|fail\w*[ -]?(?:\w+ ){0,3}(?:over|back)|drain)", "\n".join(plan.lines.values())
        )
        return len(self.nodes) == 1 and not (moves or self._list_moves(self.commands))

    def _list_moves(self, commands: Sequence[Instruction]) -> list[Instruction]:
        """Return those of the commands that move a role or restart a node after the last edit of the change."""
        since = commands[commands.index(self.edits[-1].command) + 1 :] if self.edits else ()
        return [
            each for each in since if is_performed_by("move", each.text) or re.search(r"shutdown|-Computer", each.text)
        ]

    def _settle(self, plan: ContingencyPlan, context: TicketContext) -> ParsedTicket | None:
        """Complete the steps of a plan from the change. Return None if it undoes nothing."""
        # `Restore the old value:` or `Set Port back to 80:` only describes the edit that it introduces.
        context.out = [item for item in context.out if not _is_undo_caption(item, context.page)]
        if plan.is_column:
            context.out.sort(key=lambda item: -item.line)
        for place, item in enumerate(context.out):
            if isinstance(item, Instruction) and item.is_edit:
                context.out[place] = self._complete_edit(item, select_commands(context.out[:place]), context.page)
            elif isinstance(item, UnclassifiedClause) and _UNDO_STEP.match(item.clause) and not item.title:
                context.out[place] = UnparsedInstruction(item.line, item.text, NO_COMMAND, remedy=SETTLE_SENTENCE)
        reading = context.settled()

        commands = select_commands(reading.steps)
        is_unclear = any(type(step) in (UnparsedInstruction, UnclassifiedClause) for step in reading.steps)
        if plan.is_step and not is_unclear and not any(map(_may_edit, commands)):
            commands = []  # `If it does not start, fail it over` cannot lose anything
        text = " ".join(plan.lines.values())
        names_value = any(edit.name and edit.name.lower() in list_words(text) for edit in self.edits)
        is_backout = UNDOING.search(text) or names_value or not (plan.is_step or "troubleshoot" in plan.trigger.lower())
        if not (commands or is_unclear or (is_backout and re.search(r"\w", text))):
            return None

        # Ignored text is unchecked if it is all that the plan has, or a further plan that may change something.
        unchecked = {each.at + 1: _NESTED for each in context.plans if _may_change(each, self._parse_lines(each))}
        if not (commands or is_unclear or _NO_PLAN.match(text)):
            unchecked = dict.fromkeys((item.line for item in reading.talk), NO_COMMAND) | unchecked
        talk = [item for item in reading.talk if item.line not in unchecked]
        overlooked = tuple(line for line in reading.overlooked if line.why != MAYBE_ROLLBACK)
        return reading._replace(talk=talk, overlooked=overlooked, unchecked=tuple(unchecked.items()))

    def _complete_edit(self, edit: Instruction, before: list[Instruction], page: TicketLayout) -> ParsedStep:
        """Give an edit its data and its nodes, or report that they are unclear. `before`: the backout's commands."""
        step = self.change.page.step(edit.line - 1)
        if edit.is_writer:  # its write is made outside the ticket's runner, so it would not count as the backout's
            return UnparsedInstruction(edit.line, step, "--writes does not apply in a backout")
        if prose := _match_prose_edit(edit, page):
            name = prose["name"] or ""
            data = prose["data"] or ""
            key = self.change.editor.tree.at(prose["key"].split("\\"))
            value = None if key is None else key.values.get(name)
            is_changed = any(each.name.lower() == name.lower() for each in self.edits if each.name)
            is_value = value is not None or is_changed or find_key_mention("\n".join(page.lines[: edit.line]))
            if not is_value or _REPEATS.search(step):  # `remove the flag`, `the same steps with Port = 80`
                return UnparsedInstruction(edit.line, step, NO_COMMAND, remedy=SETTLE_SENTENCE)
            if _OLD_DATA.fullmatch(data) and value is not None and isinstance(value.plain(), int | str):
                edit = replace(edit, text=f"{edit.text.rpartition(' -Value ')[0]} -Value {quoted(str(value.plain()))}")
            elif _OLD_DATA.fullmatch(data) or _OTHER_DATA.fullmatch(data):
                return UnparsedInstruction(edit.line, step, "it does not say which data to set", remedy="name the data")

        # With more than two nodes, the parser does not follow the second move of `fail it over and back`.
        moves = self._list_moves([*self.commands, *before])
        if moves and len(self.change.names.nodes) > 2 and AND_BACK.search(self.change.page.at(moves[-1].line - 1)):
            remedy = f"name the node to which line {moves[-1].line} moves the role back"
            return UnparsedInstruction(edit.line, step, "it is unclear which node owns the role here", remedy=remedy)
        if edit.nodes:
            return edit
        # After a move, the step may mean the node of the change or the new owner, unless the role is back there.
        is_fixed = len(self.nodes) < 2 and not "".join(self.nodes).startswith(OWNER)
        if (
            moves
            and is_fixed
            and set(re.findall(r"[\w-]+", moves[-1].text.lower())).isdisjoint(map(str.lower, self.nodes))
        ):
            return UnparsedInstruction(edit.line, step, _UNCLEAR_NODE, remedy="write 'On NODE:' before it")
        return replace(edit, nodes=self.nodes)


def _split_plan(plan: ContingencyPlan, context: TicketContext) -> list[ContingencyPlan]:
    """Return the plan without its inner labels and its leading condition; empty if it has neither.

    A section that starts with a condition may list more of them. Each one then starts another plan.
    """
    if labeled := [inner for inner in context.plans if not inner.is_step]:
        return [
            replace_plan(plan, lines=plan.lines | {at: text for inner in labeled for at, text in inner.lines.items()})
        ]
    if not context.plans or any(each.line <= context.plans[0].at + 1 for each in context.commands):
        return []

    first, *later = context.plans
    marker = get_step_marker(context.page.lines[first.at])  # numbered steps differ in it, and alternatives do not
    alternatives = (
        inner.at
        for inner in later
        if get_step_marker(context.page.lines[inner.at]) == marker and not _SECOND_ATTEMPT.search(inner.trigger)
    )
    end = next(alternatives, len(context.page))
    own = {at: text for at, text in (plan.lines | first.lines).items() if at < end}
    rest = {at: text for at, text in plan.lines.items() if at >= end}
    parts = [replace_plan(plan, trigger=f"{plan.trigger}. {first.trigger}", lines=own)]
    return [*parts, replace_plan(plan, at=end, lines=rest)] if rest else parts


def _is_lead_in(line: str) -> bool:
    """Return whether a line only announces the steps below it."""
    text = strip_step_marker(line)
    if _WHEN_TO_USE.fullmatch(text):
        return True
    return re.search(r"(?::\W*|follows\W*)\Z", text) is not None and _LEAD_IN.fullmatch(text) is not None


def _match_prose_edit(edit: Instruction, page: TicketLayout) -> re.Match[str] | None:
    return None if edit.text in page.lines[edit.line - 1] else _PROSE_EDIT.fullmatch(edit.text)


def _is_undo_caption(item: ParsedStep, page: TicketLayout) -> bool:
    if isinstance(item, Instruction) and _match_prose_edit(item, page):
        below = page.behind(item.line - 1).split("\n")
        return is_introduction(page.at(item.line - 1)) and any(map(REGISTRY_EDIT.match, below))
    if not (isinstance(item, UnclassifiedClause) and _UNDO_CAPTION.fullmatch(item.clause)):
        return False
    return item.title or any(map(REGISTRY_EDIT.match, item.behind.split("\n")))


def _is_reference(plan: ContingencyPlan) -> bool:
    return _REFERENCE.fullmatch(" ".join(plan.lines.values())) is not None


def _may_edit(command: Instruction) -> bool:
    is_action = has_cluster_action(command.text) and not command.is_edit
    return not (is_action or _ONLY_LOOKS.match(command.text))


def _may_change(plan: ContingencyPlan, context: TicketContext) -> bool:
    return bool(UNDOING.search(" ".join(plan.lines.values()))) or any(map(_may_edit, context.commands))
