"""Final coverage report of a PowerShell script: checks each command that could change something against the evidence.

A *point* (or site) is a numbered place in a source file: a statement, a command, a method call, or the body of a
function or script block. Sets of points are bit masks, so `mask >> number & 1` tests whether a point is in a set.

Invariant: a command is omitted only if the interpreter recorded that it ran, or has already reported it. It is "not
           reached" only with a recorded reason. Every other command is unresolved.
"""

from collections.abc import Iterator

from msgspec.structs import replace

from failsim.history.account import STOPPED, Entry, Statement, Status
from failsim.scripts.ledger import Finding, site_numbers
from failsim.scripts.powershell.library.analysis import side_effects
from failsim.scripts.powershell.library.sql_server import smo_objects
from failsim.scripts.powershell.runtime.command_sites import (
    BODY,
    COMMAND,
    STATEMENT,
    list_statements,
    strip_scope_prefix,
)
from failsim.scripts.powershell.runtime.coverage import SourceCoverage
from failsim.scripts.powershell.runtime.state import PSState
from failsim.scripts.powershell.runtime.values import PSValue
from failsim.syntax.powershell import nodes as ast
from failsim.syntax.reason import Reason, get_argument, get_uses, with_arguments
from failsim.syntax.sequences import distinct

_NO_EVIDENCE = Finding(Status.UNRESOLVED, SourceCoverage.NO_EVIDENCE)
_NEVER_RUN = Finding(Status.UNRESOLVED, Reason("the script block that contains it was never run", code="block-not-run"))
ONLY_FUNCTIONS = Reason.of("only-functions")
_MAX_CALL_DEPTH = 30
_JUMPS = ast.Exit, ast.Return, ast.LoopJump, ast.Throw
_SETTLED = "get-", "test-", "write-", "out-null", "select", "where", "foreach", "start-sleep"
"""The commands for which the script and the cluster file decide whether they fail, unless a question does."""
_PER_CALL = ("_", "psitem", "args", "input", "matches")
"""Variables that PowerShell sets for each call, item or match."""


def entries(shell: PSState) -> list[Entry]:
    """Return the unresolved and unreached commands of a finished script and of the files that it called."""
    return list(distinct((*_ReportBuilder(shell).entries(), *smo_objects.unsaved_entries(shell))))


class _ReportBuilder:
    """Report builder. `changing`: per source, the points that could change something, given the script's values."""

    def __init__(self, shell: PSState) -> None:
        self.shell = shell
        self.all = list(shell.evidence.values())
        self.executed = {evidence.source.identity: evidence.executed for evidence in self.all}
        self.changing = side_effects.find_changing_sites(
            shell, [evidence.source for evidence in self.all], self._get_constant
        )

    def _get_constant(self, name: str) -> PSValue:
        """Return the value of a variable that the script sets only once."""
        plain = strip_scope_prefix(name)
        count = sum(evidence.inventory.assignments.get(plain, 0) for evidence in self.all)
        if count > 1 or plain in _PER_CALL:
            return side_effects.ANYTHING
        return self.shell.variable(name.lower().removeprefix("using:"), self.shell.root)

    def entries(self) -> Iterator[Entry]:
        unresolved = False
        for evidence, changing in zip(self.all, self.changing, strict=True):
            for number in site_numbers(changing & evidence.suspects):
                finding = self._finding(evidence, number)
                if finding is None:
                    continue
                entry = _make_entry(evidence, number, finding)
                # A report of a line does not stand for the later statements on it that an error skips.
                reports = (at for at in self.shell.passed_over if at == entry.location)
                if all(entry.code == STOPPED and at.site < entry.site for at in reports):
                    unresolved |= entry.status is Status.UNRESOLVED
                    yield entry

        if any(self.changing) and not unresolved:
            # A dropped statement may have set the variable by which an edit was placed or skipped.
            for evidence in self.all:
                for number in list(site_numbers(evidence.pending))[:1]:
                    yield _make_entry(evidence, number, _NO_EVIDENCE)

    def _finding(self, evidence: SourceCoverage, number: int) -> Finding | None:
        """Return the status of a point that could change something, or None if it needs no entry."""
        finding = self._find_status(evidence, number, frozenset())
        point = evidence.inventory.points[number]
        if finding is not None and self._never_ran(side_effects.get_called_name(point.node)):
            return None  # the commands in the function are listed instead of its call
        return finding

    def _never_ran(self, function: str) -> bool:
        bodies_ran = [
            evidence.executed >> number & 1
            for evidence in self.all
            for number, point in enumerate(evidence.inventory.points)
            if function and point.name == function
        ]
        return bool(bodies_ran) and not any(bodies_ran)

    def _find_status(self, evidence: SourceCoverage, number: int, seen: frozenset[str]) -> Finding | None:
        """Return the status of any point. `seen`: the functions whose callers are being examined."""
        if finding := evidence.find(number):
            idle_block = _find_idle_block(evidence, number) if finding.status is Status.NOT_REACHED else None
            if idle_block is None:
                why = _mark_handler(evidence, number, finding.why)
                return replace(finding, why=with_arguments(why, executed=self.executed))
            return self._explain_body(evidence, idle_block, seen)
        if evidence.covered >> number & 1:
            return None
        body = evidence.inventory.points[number].owner
        if body is None:
            return None  # an earlier pasted block, which has its own report
        return _NO_EVIDENCE if evidence.executed >> body & 1 else self._explain_body(evidence, body, seen)

    def _explain_body(self, evidence: SourceCoverage, body: int, seen: frozenset[str]) -> Finding | None:
        """Explain why a function or script block never ran, based on the commands that use it."""
        point = evidence.inventory.points[body]
        assert point.kind == BODY
        if not evidence.executed & 1:  # point 0 is the body of the script itself
            return None  # an earlier pasted block, which has its own report

        if not point.name and evidence.created >> body & 1:
            return _NEVER_RUN
        if not point.name:
            outer = self._find_status(evidence, body, seen) if point.owner is not None else None
            return _NEVER_RUN if outer in (None, _NO_EVIDENCE) else outer

        if point.name in seen:
            return Finding(Status.NOT_REACHED, f"the function {point.name} is called only by itself")
        if len(seen) > _MAX_CALL_DEPTH:
            return Finding(Status.UNRESOLVED, f"call chains of more than {_MAX_CALL_DEPTH} functions are not analyzed")

        findings = {
            (caller.source.identity, use): self._explain_use(caller, use, seen | {point.name})
            for caller in self.all
            for use in site_numbers(caller.inventory.uses.get(point.name, 0))
        }
        return _merge_uses(findings) if findings else self._explain_unused(evidence, point.name)

    def _explain_use(self, evidence: SourceCoverage, use: int, seen: frozenset[str]) -> Finding | None:
        finding = self._find_status(evidence, use, seen)
        if finding is None and evidence.executed >> use & 1:
            where = evidence.source.location(evidence.inventory.points[use].node.at)
            why = Reason.of("block-not-run.referenced", where=where)
            return Finding(Status.UNRESOLVED, why)
        return finding

    def _explain_unused(self, evidence: SourceCoverage, name: str) -> Finding | None:
        if name.startswith("$"):
            return _NEVER_RUN
        surroundings = self.shell.surroundings
        if surroundings.several:
            return None  # a later pasted block may call it, and then accounts for it
        ran_no_change = not any(file.covered & changing for file, changing in zip(self.all, self.changing, strict=True))
        if ran_no_change and evidence is self.all[0] and not surroundings.inputs.call:
            return Finding(Status.UNRESOLVED, ONLY_FUNCTIONS)
        return Finding(Status.NOT_REACHED, Reason.of("never-called", name=evidence.source.functions.get(name, name)))


def _merge_uses(findings: dict[tuple[int, int], Finding | None]) -> Finding | None:
    """One unresolved use makes a body unresolved. It is "not reached" only if every use is.

    The argument `uses` keeps the reason of each, for `failsim.scripts.runbook.handlers`.
    """
    found = {call: each for call, each in findings.items() if each}
    unresolved = [each for each in found.values() if each.status is Status.UNRESOLVED]
    if len(found) < len(findings) and not unresolved:
        return None
    uses = {(call, *path): why for call, each in found.items() for path, why in get_uses(each.why).items()}
    first = (*unresolved, *found.values())[0]
    return replace(first, why=with_arguments(first.why, uses=uses))


def _mark_handler(evidence: SourceCoverage, number: int, why: str) -> Reason:
    """Add to a reason whether the `catch`, `trap` or function around its point was `entered`.

    For a handler that was not, add whether it `guards` a command that ran and can fail.
    For one that was, `scope` has its file, its points, and all points that ran in that file.
    """
    inventory = evidence.inventory
    file = evidence.source.file
    if get_argument(why, "unplanned"):
        stop = get_argument(why, "where").statement
        why = with_arguments(why, passed_tests=_list_passed_tests(evidence, number, stop))
    for point in reversed(inventory.points[:number]):  # the innermost handler first
        match point.node:
            case ast.Try(body=body):
                handler = point.node.handlers
            case ast.Trap():
                body = (inventory.script,)
                handler = list(point.node.body)
            case _:
                continue
        if (sites := inventory.within(handler)) >> number & 1:
            if sites & evidence.executed:
                return with_arguments(why, entered=True, scope=(file, sites, evidence.executed))
            ran = [inventory.points[each] for each in site_numbers(inventory.within(body) & evidence.executed)]
            names = (side_effects.get_called_name(each.node) for each in ran if each.kind == COMMAND)
            if ran:  # otherwise, what surrounds the whole `try` has skipped it
                return with_arguments(why, guards=not all(name.startswith(_SETTLED) for name in names))
    owner = inventory.points[number].owner
    scope = file, 1 << (owner or 0), evidence.executed
    return with_arguments(why, entered=owner and evidence.executed >> owner & 1, scope=scope)


def _list_passed_tests(evidence: SourceCoverage, number: int, stop: Statement) -> set[tuple[bool, int]]:
    """Return each test or jump that the script was past when an error skipped a point, as (is a jump, line)."""
    inventory = evidence.inventory
    earlier = inventory.owned[inventory.points[number].owner or 0] & (1 << number) - 1  # in the same body
    passed: list[ast.Node] = []
    for _, node, *_ in inventory.points[:number]:
        clauses = node.clauses if isinstance(node, ast.Switch) else ()
        if isinstance(node, ast.If):
            clauses = node.branches
        started = [block for block in list_statements(node) if inventory.within(block) & evidence.executed]
        for block in filter(None, list_statements(node)):
            sites = inventory.within(block)
            last = block[-1]
            if sites >> number & 1 and block in started:
                passed += (test or node for test, _ in clauses)
            elif isinstance(last, _JUMPS) and (jump := inventory.point(STATEMENT, last.at) & earlier):
                is_ahead = evidence.find(min(site_numbers(jump))) == evidence.find(number)
                if not is_ahead or (clauses and started and block not in started):
                    passed.append(last)
                elif block in started and not isinstance(last, ast.Break):
                    return set()  # without the error, this jump would skip the point
            elif isinstance(last, ast.Exit) and block[1:] and evidence.source.location(block[-2].at).statement == stop:
                return set()  # a function reports the error, and would then exit anyway
    return {(isinstance(node, _JUMPS), evidence.source.location(node.at).line) for node in passed}


def _find_idle_block(evidence: SourceCoverage, number: int) -> int | None:
    """Return the enclosing script block that was created but never run, if any."""
    body = evidence.inventory.points[number].owner
    while body is not None and not (evidence.created & ~evidence.executed) >> body & 1:
        body = evidence.inventory.points[body].owner
    return body


def _make_entry(evidence: SourceCoverage, number: int, finding: Finding) -> Entry:
    source = evidence.source
    node = source.inventory.points[number].node
    return finding.make_entry(source.location(node.at), side_effects.source_text(source, node))
