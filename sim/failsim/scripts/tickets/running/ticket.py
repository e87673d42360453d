"""Ticket runner: executes the instructions of a ticket or wiki page in order, each in its shell and on its node.

`prose` turns the parser's steps into `TicketItem`s. Most are segments: runs of commands for one shell on one node.
`TicketRunner` starts an interpreter for each segment in turn, and passes its requests on to the driver.

A guess is a sentence that only the classifier considers commentary. The runner reports it if an edit at that point
would be lost (see `ticket_risk`).

A backout runs only in a case of its own. A `BackoutGate` among the items asks for that case, or looks for a failed
start. The backout's items then replace the rest of the ticket, up to the first one that cannot be analyzed.

The driver calls `resume` with the answer to the last request. `_advance` refills a queue from the current item, and
`_dequeue` hands out one request at a time. An item that needs the cluster's state is therefore entered twice: once to
send its query, and once with the answer.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from copy import copy
from itertools import pairwise

from msgspec.structs import replace

from failsim.commands import requests
from failsim.commands.arguments import ClusterNames, CommandError, find_name
from failsim.commands.read_only import is_read_only
from failsim.commands.reasons import CORRECT_NAME
from failsim.commands.requests import Request
from failsim.commands.requests import Shell as Tool
from failsim.commands.source_lines import count_open_braces
from failsim.commands.transcript import SESSION, SESSION_END, to_batch_syntax
from failsim.history.account import (
    IDLE_BACKOUT,
    IN_BACKOUT,
    SEARCH_CASES,
    UNCHECKED_BACKOUT,
    UNCLEAR_SENTENCE,
    UNKNOWN_VALUE,
    Entry,
    Location,
    Status,
)
from failsim.json_types import Frozen
from failsim.registry import EMPTY
from failsim.scenario.script_protocol import (
    Answer,
    Execute,
    Note,
    Pause,
    Print,
    Query,
    ScriptEnd,
    ScriptMachine,
    ShellRequest,
    Skipped,
)
from failsim.scripts.environment import ScriptEnvironment
from failsim.scripts.launch import start_script
from failsim.scripts.questions import ask_backout, has_assumed_failure, list_failing_starts, report_handler
from failsim.scripts.tickets.ambiguity import check_ambiguity
from failsim.scripts.tickets.clauses import split_clauses
from failsim.scripts.tickets.context import Backout, ParsedTicket
from failsim.scripts.tickets.declared_programs import collect_programs
from failsim.scripts.tickets.document.attachments import extract_reg_files
from failsim.scripts.tickets.document.layout import RESTARTS, TicketLayout, get_ticket_layout
from failsim.scripts.tickets.entities import Entity, NodeNames
from failsim.scripts.tickets.items import (
    ClassifierGuess,
    Instruction,
    ParsedStep,
    Precondition,
    SqlQuery,
    SqlStep,
    UnclassifiedClause,
    UnparsedInstruction,
    find_changes,
    is_powershell,
)
from failsim.scripts.tickets.missed_changes import SETTLE_SENTENCE
from failsim.scripts.tickets.node_mentions import OWNER
from failsim.scripts.tickets.pasted.terminal_output import normalize_session
from failsim.scripts.tickets.reader import parse_ticket
from failsim.scripts.tickets.running.backout_gates import BackoutGate, place_gates
from failsim.scripts.tickets.running.ticket_risk import explain_exposure, next_exposure_query
from failsim.scripts.tickets.running.ticket_sql import SqlStepRunner
from failsim.scripts.typed_exits import closes_shell, split_at_exits, starts_step
from failsim.syntax import lazy_re as re
from failsim.syntax.errors import ParseError
from failsim.syntax.reason import Reason
from failsim.syntax.sequences import group_pairs, has_instance, without_key
from failsim.windows.filesystem import FileSystem


class ShellSegment(Frozen):
    """Consecutive commands for one shell; all other lines of `text` are blank. `node` None: the default node.

    `suffix`: appended to its write labels. `guesses`: the ignored sentences between its commands, each with the
    lines of the commands before and after it. `sql`: as in `Instruction`.
    """

    text: str
    powershell: bool
    node: str | None = None
    suffix: str = ""
    guesses: tuple[tuple[int, ClassifierGuess, int], ...] = ()
    sql: SqlStep | SqlQuery | None = None

    def due(self, last: int, line: int | None) -> Iterator[ClassifierGuess]:
        """The guesses between a command on line `last` and the next one, on `line`; None: there is no other."""
        for before, guess, after in self.guesses:
            # A guess is due if the run has not gone beyond the command before it, and now reaches the one after it.
            # If the command before the guess shares `line` with the one after it, it must run first.
            waits_on_line = last < before == line
            is_passed = last < after if line is None else after <= line
            if last <= before and is_passed and not waits_on_line:
                yield guess


class ConditionGuard(Frozen):
    """A condition: the next `pieces` items run only if `claim` is true."""

    claim: Precondition
    pieces: int


class BackoutItems(Frozen):
    """A backout whose heading or condition is `text` on `line`. `unchecked`: its steps that are not understood."""

    line: int
    text: str
    parts: tuple[TicketItem, ...]
    unchecked: tuple[Note, ...]
    after_failed_start: bool = False


class Ticket(Frozen):
    """`first`: the first line that is not empty, on `line`. `words`: the text and its commands in lower case.

    `guessed`: the classifier ignores a sentence. Without a registry change, that sentence may be the change.
    """

    line: int = 1
    first: str = ""
    words: str = ""
    guessed: bool = False
    backouts: tuple[BackoutItems, ...] = ()


NO_TICKET = Ticket()

TicketStep = ParsedStep | ClassifierGuess
TicketItem = ShellSegment | Skipped | Precondition | ConditionGuard | Note | ClassifierGuess | BackoutGate
_Queue = tuple[ClassifierGuess | ShellRequest, ...]

_EDITS = requests.RegistryRequest | requests.SetParameters | requests.AddCheckpoints | requests.RemoveCheckpoints
_UNSURE = "failsim did not understand this sentence, and a registry change at this point would be lost"
_NO_CHANGE = "failsim found no registry change that it understands in this ticket"
_WRITE_COMMAND = "write the change as a command, or as 'set VALUE to 5 in KEY'"
_NO_FAILED_START = "this backout is for a failed start, but no simulated start of the change leads to it"
_NO_CASES = "a backout runs in a case of its own"

_HARMLESS = re.compile_nocase(
    r"\W*(?:verify|check|confirm|test|validate|monitor|notify|inform|tell|call|e-?mail|escalate|document"
    r"|(?:close|update)\s+the\s+(?:ticket|change|incident))\b"
)
"""The start of a clause that cannot prevent a loss, so a backout continues after it even if it is not understood."""

POLL_INTERVAL, MAX_POLLS = 10_000_000, 60
"""A precondition is polled every ten seconds, for up to ten minutes."""


class TicketRunner:
    """A running ticket. `group`: the role that OWNER refers to. `looked`: the polls so far for a precondition.

    `ended`: open shell sessions by (node, is PowerShell), which later segments reuse.
    `typed`: the node and text of each PowerShell segment so far.
    `queue`: requests to send first. `answers`: query results for the guesses in the queue.
    `last`: the line of the current segment's last command. `understood`: see `_settles`.
    `inner`: the interpreter of the segment `parts[at]`. `asked`: that item has sent its status query.
    `failed`: a segment has stopped with an error, and no later one has changed anything.
    `backout`: the number of the backout whose items are now the `parts`. `noted`: the backouts are accounted for.
    `is_undecided`: a gate got no answer, because the cases are not searched.
    """

    def __init__(
        self,
        parts: tuple[TicketItem, ...],
        surroundings: ScriptEnvironment,
        group: str | None,
        ticket: Ticket = NO_TICKET,
    ) -> None:
        self.parts = parts
        self.surroundings = surroundings
        self.group = group
        self.ticket = ticket
        self.at = 0
        self.inner: ScriptMachine | None = None
        self.asked = False
        self.looked = 0
        self.node: str | None = None
        self.status = 0
        self.disks = FileSystem(surroundings.names.nodes)
        self.ended: dict[tuple[str, bool], ScriptMachine] = {}
        self.typed: tuple[tuple[str, str], ...] = ()
        self.queue: _Queue = ()
        self.answers: tuple[Answer, ...] = ()
        self.last = 0
        self.accounted = True
        self.understood = self.failed = self.noted = self.is_undecided = False
        self.backout: int | None = None

    @property
    def reached(self) -> int:
        """The line of the current command or precondition."""
        if self.inner is not None:
            return self.inner.reached
        later = self.parts[self.at :] or self.parts[::-1]
        part = next((item for item in later if not isinstance(item, ClassifierGuess | Note | BackoutGate)), None)
        return part.line if isinstance(part, Skipped | Precondition) else 1

    def copy(self) -> TicketRunner:
        other = copy(self)
        other.inner = None if self.inner is None else self.inner.copy()
        return other

    def follow(self, before: ScriptMachine) -> None:
        """Inherit the open shell sessions of a finished ticket."""
        if isinstance(before, TicketRunner):
            self.ended, self.typed = before.ended, before.typed

    def key(self) -> object:
        """Return the state key. `queue` and `answers` are empty whenever simulated time passes.

        `disks` belongs to the driver (see `ScriptMachine`), and the other omitted fields never change.
        """
        position = self.at, self.asked, self.looked, self.node, self.last, self.typed, self.backout
        outcome = self.status, self.accounted, self.understood, self.failed, self.noted, self.is_undecided
        sessions = tuple((where, machine.key()) for where, machine in sorted(self.ended.items()))
        return position, outcome, None if self.inner is None else self.inner.key(), sessions

    def resume(self, answer: Answer | None) -> ShellRequest:
        while True:
            if not self.queue:
                self.queue = self._advance(answer)
                self.answers = ()
                answer = None
            ask = self._dequeue(answer)
            answer = None
            if ask is not None:
                self.understood = self.understood or self._settles(ask)
                if self.backout is not None and _is_unresolved(ask):  # the state after this step is not known
                    self.at = len(self.parts)
                    self.inner = None
                    self.queue = ()
                return ask

    def _dequeue(self, answer: Answer | None) -> ShellRequest | None:
        """Return the next queued request. A guess queries the cluster, then gives a note, or None if harmless."""
        head = self.queue[0]
        if not isinstance(head, ClassifierGuess):
            self.queue = self.queue[1:]
            return head

        nodes = self.surroundings.names.nodes
        if answer is not None and next_exposure_query(self.answers, nodes) is not None:
            self.answers += (answer,)
        query = next_exposure_query(self.answers, nodes)
        if query is not None:
            return query
        self.queue = self.queue[1:]

        why = explain_exposure(head, self.answers, self.ticket.words)
        if not why:
            return None
        if self.backout is not None:
            return _unchecked(head.line, head.text, f"{_UNSURE} because {why}", SETTLE_SENTENCE)
        return _unresolved(head.line, head.text, f"{_UNSURE} because {why}", SETTLE_SENTENCE, UNCLEAR_SENTENCE)

    def _settles(self, ask: ShellRequest) -> bool:
        """Return whether a request shows that the change was found, or makes the result inconclusive."""
        if isinstance(ask, Execute):
            edits = isinstance(ask.command.request, _EDITS)
            return not is_read_only(ask.command) and (edits or not self.ticket.guessed)
        is_noted = isinstance(ask, Note) and ask.entry.status is not Status.ASSUMED
        return is_noted or isinstance(ask, Skipped)

    def _advance(self, answer: Answer | None) -> _Queue:
        """Return the next requests, after the guesses that are due."""
        while self.at < len(self.parts):
            part = self.parts[self.at]
            if isinstance(part, ShellSegment):
                queue = self._run_segment(part, answer)
            elif isinstance(part, ConditionGuard):
                queue = self._test_condition(part, answer)
            elif isinstance(part, Precondition):
                queue = self._poll_precondition(part, answer)
            elif isinstance(part, BackoutGate):
                queue = self._pass_gate(part, answer)
            else:
                self.at += 1
                queue = (part,)
            if queue:
                return queue
            answer = None

        # A change that is made to fail sends no request. The case in which it works decides this.
        if not self.understood and not has_assumed_failure():
            return (_unresolved(self.ticket.line, self.ticket.first, _NO_CHANGE, _WRITE_COMMAND),)
        if not self.noted:
            self.noted = True
            if notes := tuple(self._account_for_backouts()):
                return notes
        return (ScriptEnd(self.status, accounted=self.accounted, failed=self.failed),)

    def _pass_gate(self, gate: BackoutGate, answer: Answer | None) -> _Queue:
        """Enter a backout if this case needs it here. `looked` counts the resources that have been queried."""
        backout = self.ticket.backouts[gate.backout]
        if gate.after_failed_start:
            # A resource that is simply offline has not been started yet.
            states = [thing.get("State") for thing in answer.things] if self.looked and answer else []
            is_needed = any(state not in ("Online", "Offline") for state in states)
            if not is_needed and (remaining := list_failing_starts()[self.looked :]):
                self.looked += 1
                return (Query(_status_command(Entity("Resource", remaining[0])), instant=True),)
        else:
            asked = ask_backout(Location(backout.line), backout.text)
            is_needed = bool(asked)
            self.is_undecided = asked is None

        self.at = self.at + 1
        self.looked = 0
        if is_needed:
            report_handler(IN_BACKOUT)
            self.parts, self.at, self.backout = backout.parts, 0, gate.backout
        return ()

    def _account_for_backouts(self) -> Iterator[Note]:
        """Report the steps that are not understood, and the backouts that this run has not entered."""
        for number, backout in enumerate(self.ticket.backouts):
            yield from backout.unchecked
            if number != self.backout and has_instance(ShellSegment, backout.parts):
                why, remedy = (_NO_CASES, SEARCH_CASES) if self.is_undecided else (_NO_FAILED_START, "")
                yield _unchecked(backout.line, backout.text, why, remedy, IDLE_BACKOUT)

    def _test_condition(self, guard: ConditionGuard, answer: Answer | None) -> _Queue:
        """Query a condition on the first call. On the second, skip the guarded items if it is false."""
        self.asked = not self.asked
        if self.asked:
            return (Query(_status_command(guard.claim.thing)),)

        mismatch = _claim_mismatch(guard.claim, answer)
        first = self.at + 1
        self.at = first + (guard.pieces if mismatch else 0)
        return tuple(_not_reached(self.parts[first : self.at], mismatch))

    def _run_segment(self, part: ShellSegment, answer: Answer | None) -> _Queue:
        """Return the next request of a segment's shell, after the guesses that are due."""
        if self.inner is None:
            if (hosted := self._find_owned_entity(part)) and not self.asked:
                self.asked = True
                return (Query(_status_command(hosted)),)
            node = self._resolve_node(part, answer)
            self.inner = start_segment(part, self._make_environment(node))
            answer = None
            if part.sql is None and (node, part.powershell) in self.ended:
                self.inner.follow(self.ended[node, part.powershell])
            self.node = node
            self.last = 0
            if part.powershell and part.sql is None and (notes := self._check_variables(part.text, node)):
                return notes

        self.inner.disks = self.disks
        ask = self.inner.resume(answer)
        self.disks = self.inner.disks
        if isinstance(ask, Execute):
            last = self.last
            self.last = self.inner.reached
            self.failed = self.failed and is_read_only(ask.command)
            return (*part.due(last, self.last), self._add_node_and_label(ask, part))
        if not isinstance(ask, ScriptEnd):
            return (self._add_node_and_label(ask, part),)

        # The segment has ended. Keep a shell that is still open, because a later segment may use its variables.
        if part.sql is None and closes_shell(part.text, powershell=part.powershell):
            self.ended = without_key(self.ended, (self.node, part.powershell))
            self.typed = tuple(each for each in self.typed if each[0] != self.node or not part.powershell)
        elif part.sql is None:
            self.ended = {**self.ended, (str(self.node), part.powershell): self.inner}
        self.inner, self.asked, self.status = None, False, ask.status
        self.accounted, self.failed = self.accounted and ask.accounted, self.failed or ask.failed
        self.at += 1
        last = self.last
        self.last = 0
        return (*part.due(last, None), *([Print("", ask.why, "")] if ask.why else []))

    def _check_variables(self, text: str, node: str) -> _Queue:
        """Report a variable that a PowerShell segment reads, but that the ticket has not set on its node."""
        from failsim.scripts.powershell.self_contained import require_variables  # noqa: PLC0415 - slow to import

        earlier = tuple(before for where, before in self.typed if where == node)
        self.typed += ((node, text),)
        try:
            if "$" in text:
                require_variables(text, earlier=earlier)
        except CommandError as error:
            at = text.count("\n", 0, error.offset)
            why, _, remedy = error.problem.partition("; ")
            return (_unresolved(at + 1, text.split("\n")[at].strip(), f"{why} on {node}", remedy, UNKNOWN_VALUE),)
        return ()

    def _make_environment(self, node: str) -> ScriptEnvironment:
        """Return a segment's environment. `--call` runs once, after the last PowerShell segment."""
        inputs = self.surroundings.inputs
        later = self.parts[self.at + 1 :]
        if inputs.call and any(isinstance(item, ShellSegment) and item.powershell for item in later):
            inputs = replace(inputs, call="")
        return replace(self.surroundings, node=node, several=True, inputs=inputs)

    def _poll_precondition(self, claim: Precondition, answer: Answer | None) -> _Queue:
        """Alternate between a query and a pause until a precondition is true. Report it if it never is."""
        self.asked = not self.asked
        if self.asked:
            return (Query(_status_command(claim.thing)),)

        self.looked += 1
        mismatch = _claim_mismatch(claim, answer)
        if mismatch and self.looked < MAX_POLLS:
            return (Pause(POLL_INTERVAL),)

        self.at = self.at + 1
        self.looked = 0
        # Only a backout for a failed start describes a run in which a step has not worked.
        if self.backout is None:
            is_unforeseen = has_assumed_failure()
        else:
            is_unforeseen = bool(list_failing_starts()) and not self.ticket.backouts[self.backout].after_failed_start
        if is_unforeseen:
            return ()
        why = f"this does not match the simulated cluster: {mismatch}"
        return (Skipped(claim.line, claim.text, why, remedy=claim.remedy),) if mismatch else ()

    def _resolve_node(self, part: ShellSegment, answer: Answer | None) -> str:
        """Return a segment's node. `answer`: the status of its role or resource, if the node depends on that."""
        names = self.surroundings.names
        if part.node in names.nodes:
            return part.node
        if (entity := self._find_owned_entity(part)) is None:
            return self.surroundings.node

        owner = _owner_in(answer) or self.surroundings.node
        if str(part.node).startswith(OWNER):
            return owner
        # `<other>` is the first node that is not the owner, and `<other 2>` the second.
        others = [node for node in names.list_hosts(entity.name) if node != owner] or [owner]
        number = re.match(r"<other (\d+)>", str(part.node))
        index = int(number[1]) - 1 if number else 0
        return others[index % len(others)]

    def _find_owned_entity(self, part: ShellSegment) -> Entity | None:
        """Return the role or resource whose ownership determines the segment's node, if any."""
        symbolic = re.match(r"<(?:owner|other[ \d]*)>(?: of (?P<name>.+))?", part.node or "")  # `<owner> of Spooler`
        name = (symbolic["name"] or self.group) if symbolic else None
        if name is None:
            return None
        return Entity("Group" if name in self.surroundings.names.groups else "Resource", name)

    def _add_node_and_label(self, ask: ShellRequest, part: ShellSegment) -> ShellRequest:
        """Add the segment's node and label suffix to a request."""
        if isinstance(ask, Execute):
            ask = replace(ask, label=f"{ask.label}{part.suffix}", node=ask.node or self.node)
            if self.backout is None:
                return ask
            # A table row can have both a change and its backout. The caller tells them apart.
            return replace(ask, label=ask.label + IN_BACKOUT, callers=(*ask.callers, Location(self.reached).statement))
        if isinstance(ask, Query):
            return replace(ask, node=ask.node or self.node)
        return ask


def _unresolved(line: int, text: str, why: str, remedy: str, code: str = "") -> Note:
    return Note(Entry(Status.UNRESOLVED, Location(line), text, why, remedy, code=code))


def _unchecked(line: int, text: str, why: str, remedy: str, code: str = UNCHECKED_BACKOUT) -> Note:
    return Note(Entry(Status.NOT_REACHED, Location(line), text, why, remedy, code=code))


def _is_unresolved(ask: ShellRequest) -> bool:
    return isinstance(ask, Skipped) or (isinstance(ask, Note) and ask.entry.status is Status.UNRESOLVED)


def _not_reached(skipped: Iterable[TicketItem], mismatch: str) -> Iterator[Note]:
    """Report the state-changing commands that a false condition skips."""
    why = f"its condition is false: {mismatch}"
    for part in skipped:
        if isinstance(part, ShellSegment):
            for number, line in enumerate(part.text.split("\n"), 1):
                if find_changes(line) or (line and part.sql):
                    yield Note(Entry(Status.NOT_REACHED, Location(number), line.strip(), why))


def _claim_mismatch(claim: Precondition, answer: Answer | None) -> str:
    """Describe how the actual state differs from the claim; empty if it matches."""
    if answer is None or not answer.things:
        return "the cluster has no object with that name"
    return claim.unlike(str(answer.things[0].get("State")), _owner_in(answer) or "")


def _status_command(thing: Entity) -> requests.Command:
    """Return the command that queries the state of a role, a resource or a node."""
    request: Request = requests.OnNode(requests.NodeVerb.STATUS, thing.name)
    if thing.kind == "Group":
        request = requests.OnGroup(requests.GroupVerb.STATUS, thing.name)
    elif thing.kind != "Node":
        request = requests.OnResource(requests.ResourceVerb.STATUS, thing.name)
    return requests.Command("", Tool.POWERSHELL, request)


def _owner_in(answer: Answer | None) -> str | None:
    owner = answer.things[0].get("OwnerNode") if answer is not None and answer.things else None
    name = None if owner is None else owner.get("Name")
    return name if isinstance(name, str) else None


def start_segment(part: ShellSegment, surroundings: ScriptEnvironment) -> ScriptMachine:
    """Start the shell for a segment. Raises ParseError."""
    if isinstance(part.sql, SqlQuery):
        inputs = replace(surroundings.inputs, arguments=("-S", part.sql.server) if part.sql.server else ())
        return start_script("tsql", part.text, replace(surroundings, inputs=inputs))
    if part.sql is not None:
        return SqlStepRunner(part.sql, part.text, surroundings)
    if part.powershell:
        return start_script("powershell", part.text, surroundings)
    return start_script("cmd", to_batch_syntax(part.text), surroundings)


def script(text: str, surroundings: ScriptEnvironment) -> TicketRunner:
    """Return a ticket, ready to run its first command. Raises ParseError."""
    return prose(text, surroundings) or TicketRunner((), surroundings, None)


def prose(text: str, surroundings: ScriptEnvironment) -> TicketRunner | None:
    """Parse a ticket; return None if the text has no prose. Raises ParseError."""
    body, files, file_lines = extract_reg_files(text)
    surroundings = replace(surroundings, files={**surroundings.files, **files})
    names = surroundings.names
    programs = collect_programs(surroundings.inputs)
    parsed = parse_ticket(body, names, surroundings.registry or EMPTY, file_lines, programs)
    if parsed is None:
        return None

    page = get_ticket_layout(body)
    steps, ambiguities = _list_steps(parsed, page, body, surroundings)
    backouts = tuple(_prepare_backout(backout, page, surroundings) for backout in parsed.backouts)
    runnable = {number: each for number, each in enumerate(parsed.backouts) if backouts[number].parts}
    parts: list[TicketItem] = []
    for stretch, gates in place_gates([*steps, *ambiguities], runnable, page):
        parts += *_group_into_items(stretch, body), *gates
    # These come first if a backout may replace the rest, because they concern the change in any case.
    at = 0 if runnable else len(parts)
    parts[at:at] = (_unresolved(*line) for line in parsed.overlooked)

    # Raise syntax errors now, before anything runs.
    for part in parts:
        if error := _find_syntax_error(part, page, surroundings):
            above = text.split("\n")[: error.line - 1]
            raise ParseError(error.why, sum(len(line) + 1 for line in above))

    first = next(filter(page.at, range(len(page))), 0)
    words = "\n".join((text, *(step.text for step in steps))).lower()
    ticket = Ticket(first + 1, page.at(first), words, parsed.guessed, backouts)
    return TicketRunner(tuple(parts), surroundings, _find_main_role(body, names), ticket)


def _list_steps(
    parsed: ParsedTicket, page: TicketLayout, body: str, surroundings: ScriptEnvironment
) -> tuple[list[TicketStep], list[ParsedStep]]:
    """Return the steps with the guesses between them, and the steps whose node or order is ambiguous."""
    with_guesses: list[TicketStep] = list(parsed.steps)
    for place, guess in reversed(parsed.guesses):
        with_guesses.insert(place, guess)
    with_guesses = list(_assign_session_nodes(with_guesses, body, surroundings.names))
    steps = [step for step in with_guesses if not isinstance(step, ClassifierGuess)]
    # `check_ambiguity` returns the steps first, so the slice leaves only its findings.
    checked = check_ambiguity(parsed._replace(steps=steps), page, surroundings.names, surroundings.node)
    return with_guesses, checked[len(steps) :]


def _prepare_backout(backout: Backout, ticket: TicketLayout, surroundings: ScriptEnvironment) -> BackoutItems:
    """Return the items of a backout. It has none if a step that could prevent a loss is unclear before any command."""
    reading = backout.reading
    body = "\n".join(backout.page.lines)
    steps, ambiguities = _list_steps(reading, backout.page, body, surroundings)
    for doubt in (*ambiguities, *(UnparsedInstruction(*line[:3], remedy=line.remedy) for line in reading.overlooked)):
        steps.insert(next((at for at, step in enumerate(steps) if step.line >= doubt.line), len(steps)), doubt)
    while steps and isinstance(steps[-1], Precondition):  # no step depends on it
        steps.pop()

    parts: list[TicketItem] = []
    unchecked = [_unchecked(line, ticket.step(line - 1), why, SETTLE_SENTENCE) for line, why in reading.unchecked]
    for item in _group_into_items(steps, body):
        part = _find_syntax_error(item, ticket, surroundings) or item
        if isinstance(part, Skipped):
            unchecked.append(_unchecked(part.line, ticket.step(part.line - 1), part.why, part.remedy))
            if all(map(_HARMLESS.match, split_clauses(part.text))):
                part = unchecked[-1]  # it keeps its place, because a guard counts its items
        parts.append(part)

    first = next((part for part in parts if isinstance(part, ShellSegment | Skipped)), None)
    runnable = tuple(parts) if isinstance(first, ShellSegment) else ()
    return BackoutItems(backout.line, backout.text, runnable, tuple(unchecked), backout.after_failed_start)


def _find_syntax_error(part: TicketItem, page: TicketLayout, surroundings: ScriptEnvironment) -> Skipped | None:
    """Return a segment's syntax error as a line that is not analyzed. Other items have none."""
    if isinstance(part, ShellSegment):
        try:
            start_segment(part, surroundings)
        except ParseError as error:  # a segment has the ticket's line numbers, but not its offsets
            at = min(part.text.count("\n", 0, error.offset), len(page) - 1)
            return Skipped(at + 1, page.step(at), error.problem)
    return None


def _find_main_role(text: str, names: ClusterNames) -> str | None:
    """Return the first group that the text names, or else the cluster's first group."""
    text = text.lower()
    named = sorted(name for name in names.groups if name.lower() in text)
    return min(named, key=lambda name: text.find(name.lower()), default=next(iter(names.groups), None))


_SESSION_EXIT = re.compile_nocase(rf"^[ \t>*|`\d.)-]*+{SESSION_END.pattern}[\s|`.]*$", re.MULTILINE)
"""A line that leaves a session, with any list or quote markup: `3. exit`."""


def _assign_session_nodes(steps: Iterable[TicketStep], text: str, names: ClusterNames) -> Iterator[TicketStep]:
    """Assign NODE2 to the instructions between `Enter-PSSession NODE2` and `exit` that name no node."""
    exit_lines = [text.count("\n", 0, match.end()) + 1 for match in _SESSION_EXIT.finditer(text)]
    remote: NodeNames = ()  # the node of the last session
    local = remote  # the nodes from which it was opened
    session_end = 0  # the line of its `exit`, or one past the last line

    for step in steps:
        in_session = remote and step.line <= session_end
        if isinstance(step, ClassifierGuess) and in_session:
            yield replace(step, places=(remote, *step.places))
        elif not isinstance(step, Instruction):
            yield step
        elif session := SESSION.fullmatch(normalize_session(step.text.strip())):
            node = find_name(session["nodes"].partition(".")[0], names.nodes)
            local = step.nodes
            remote = (node or session["nodes"],)
            session_end = next((line for line in exit_lines if line > step.line), text.count("\n") + 2)
            if node is None:
                why = Reason("failsim cannot determine which node this session connects to", CORRECT_NAME)
                yield UnparsedInstruction(step.line, step.text.strip(), why)
        elif in_session and (end := SESSION_END.fullmatch(step.text.strip())) and not end["before"]:
            session_end = 0  # this `exit` only leaves the session
        else:
            yield replace(step, nodes=remote) if in_session and step.nodes in ((), local) else step


_CONTINUATIONS = (" `", "^", "|", "{", "(", ",")
"""Line endings that continue a statement on the next line."""


def _group_into_items(steps_and_guesses: Iterable[TicketStep], body: str) -> Iterator[TicketItem]:
    """Group consecutive instructions for the same shell and node into segments."""
    steps: list[ParsedStep] = []
    guesses: dict[int, list[ClassifierGuess]] = {}  # by the place of the step that follows them
    for step in steps_and_guesses:
        if isinstance(step, ClassifierGuess):
            guesses.setdefault(len(steps), []).append(step)
        else:
            steps.append(step)

    for places, powershell in _split_into_runs(steps, body):
        first = steps[places[0]]
        yield from guesses.get(places[0], ())

        # A false condition skips the guards after it, and then one item for each node.
        nodes = first.nodes if isinstance(first, Instruction) else ()
        guarded = (len(nodes) or 1) + len(first.given)
        yield from (ConditionGuard(claim, guarded - number) for number, claim in enumerate(first.given, 1))

        if isinstance(first, Precondition):
            yield first
        elif isinstance(first, UnclassifiedClause):
            yield Skipped(first.line, first.text, first.why, remedy=SETTLE_SENTENCE, code=UNCLEAR_SENTENCE)
        elif isinstance(first, UnparsedInstruction):
            yield Skipped(first.line, first.text, first.why, remedy=first.remedy)
        else:
            text = _join_commands((steps[place] for place in places), "; " if powershell else " & ")
            between = tuple(
                (steps[place - 1].line, guess, steps[place].line)
                for place in places[1:]
                for guess in guesses.get(place, ())
            )
            for node in nodes or (None,):
                suffix = f" on {node}" if len(nodes) > 1 else ""
                yield ShellSegment(text, powershell, node, suffix, between, first.sql)

    yield from guesses.get(len(steps), ())


def _split_into_runs(steps: list[ParsedStep], text: str) -> list[tuple[list[int], bool]]:
    """Return the places of the steps in each run that one shell can execute, and whether that shell is PowerShell."""
    variables = any(isinstance(step, Instruction) and re.search(r"\$\w+\s*=", step.text) for step in steps)
    runs: list[tuple[list[int], bool]] = []
    above = None
    above_shell = False
    run: list[int] = []

    for place, step in enumerate(steps):
        powershell = isinstance(step, Instruction) and is_powershell(step, variables=variables)
        if isinstance(above, Instruction) and above.text.rstrip().endswith(_CONTINUATIONS):
            powershell = above_shell
        elif above_shell and not powershell and count_open_braces("\n".join(steps[each].text for each in run)) > 0:
            powershell = isinstance(step, Instruction)  # such as the closing brace, or `reg add`
        if powershell != above_shell or not _can_share_segment(above, step):
            run = []
            runs.append((run, powershell))
        run.append(place)
        above = step
        above_shell = powershell
    return [(block, powershell) for run, powershell in runs for block in _split_run(run, steps, text, powershell)]


def _split_run(run: list[int], steps: list[ParsedStep], text: str, powershell: bool) -> list[list[int]]:
    """Divide a run where an `exit` ends a block."""
    lines = text.split("\n")
    commands = [steps[place] for place in run]
    starts = (
        at
        for at, (above, step) in enumerate(pairwise(commands), 1)
        if starts_step(step.text, lines[above.line : step.line])
    )
    blocks = split_at_exits([step.text for step in commands], powershell=powershell, steps=starts)
    return [run[block.start : block.stop] for block in blocks]


def _can_share_segment(above: TicketStep | None, step: TicketStep) -> bool:
    if not (isinstance(above, Instruction) and isinstance(step, Instruction)) or above.sql or step.sql:
        return False
    if step.line < above.line:  # a repeated step
        return False
    if RESTARTS.match(above.text):  # the operator waits for a restart to finish
        return False
    return above.given == step.given and above.nodes == step.nodes


def _join_commands(commands: Iterable[TicketStep], separator: str) -> str:
    """Return a script that has each command on its line of the ticket, so that line numbers stay the same."""
    lines = group_pairs((command.line, command.text) for command in commands)
    return "\n".join(separator.join(lines.get(number, ())) for number in range(1, max(lines) + 1))
