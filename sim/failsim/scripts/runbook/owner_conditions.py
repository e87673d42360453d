"""Describes the owners on which a pass depends, and writes the guard that stops a script with any other owner."""

from collections.abc import Iterator

from failsim.cluster.profile import Profile
from failsim.judge.conditions import OtherOwner, OwnerCondition
from failsim.judge.fixes.command_line import LineWriter, QuotedArgument, find_batch_expansions
from failsim.judge.verdict import Verdict
from failsim.judge.wording import format_line_ranges, join_with_and
from failsim.scripts.runbook.hosts import find_script
from failsim.scripts.runbook.owners import OtherOwners, list_moves
from failsim.scripts.runbook.rule import Decision
from failsim.syntax.quoting import TargetShell, quote_powershell
from failsim.syntax.sequences import distinct, group_by


def list_conditions(stated: Decision, found: OtherOwners) -> Iterator[OwnerCondition]:
    """Yield a condition for each role. A problem that needs several moves is listed for the first of those roles."""
    problems: dict[str, dict[str, OtherOwner]] = {}  # by role and node
    for decision in found.problems:
        (role, node), *other_moves = list_moves(decision.searched.owners)
        why = _explain(decision).removesuffix(".")
        if other_moves:
            also = join_with_and([f"{owner} owns {other_role}" for other_role, owner in other_moves])
            why += f", if {also} as well"
        problems.setdefault(role, {}).setdefault(node, OtherOwner(node, decision.passed, why))

    for role in distinct((*problems, *found.untried)):
        others = tuple(problems.get(role, {}).values())
        yield _condition(stated, role, others, tuple(found.untried.get(role, ())))


def _explain(decision: Decision) -> str:
    """The first reason why the procedure does not pass with the owners of this decision."""
    verdict = decision.verdict
    checked = decision.check
    if verdict.failed:
        failure = verdict.failed[0]
        losses = "" if failure.write is None else _losses(verdict)
        return losses or ": ".join(filter(None, (failure.name, failure.why)))
    return verdict.undecided[0] if checked is None else (checked.failures or checked.left)[0]


def _losses(verdict: Verdict) -> str:
    """The lines of all changes that fail, grouped by fate and cause."""
    # A superseded change fails only if the later one hides its loss.
    failing = (write for write in verdict.writes if write.fails and not write.fate.survives)
    outcomes = group_by(failing, lambda write: write.outcome)

    parts = []
    for outcome, writes in outcomes.items():
        lines = {write.location.main_line for write in writes if write.location is not None}
        where = f" on {format_line_ranges(lines)}" if lines else ""
        parts.append(f"the changes{where} are {outcome}" if len(writes) > 1 else f"the change{where} is {outcome}")
    return join_with_and(parts)


def _condition(stated: Decision, role: str, others: tuple[OtherOwner, ...], untried: tuple[str, ...]) -> OwnerCondition:
    plan = stated.scenario.cluster
    owner = plan.first_owner(role)
    script = find_script(stated.scenario)
    guard = f"On the node that owns {role}:"
    shell = None
    if script is not None and script.shell == "tsql":  # it has no command that could test the owner
        guard = f"-- Run this only while {owner} owns {role}."
        script = None

    if script is not None:
        # If the script only edits the owner that it runs on, and never names it, the guard names no node either.
        is_local = script.node == owner and all(write.node == owner for write in stated.verdict.writes)
        typed = " ".join((script.code, script.inputs.call or "", *script.inputs.arguments))
        names_owner = not is_local or owner.lower() in typed.lower()

        shell = TargetShell.POWERSHELL if script.shell == "powershell" else TargetShell.BATCH
        writer = LineWriter(shell, find_batch_expansions(script.text) if shell is TargetShell.BATCH else ())
        is_outside = script.node not in plan.nodes
        guard = _guard(writer, plan.profile, role, owner if names_owner else None, is_outside=is_outside)
    return OwnerCondition(
        role=role, owner=owner, others=others, untried=untried, guard=guard, is_script=script is not None, shell=shell
    )


def _guard(writer: LineWriter, profile: Profile, role: str, node: str | None, *, is_outside: bool) -> str:
    """A line that stops a script unless this node owns the role. None: the node on which the script runs."""
    name = "$env:COMPUTERNAME" if node is None else writer.literal(node, double=False)
    cluster = f" -Cluster {name}" if is_outside else ""  # the name of a node leads to its cluster
    elsewhere = f"(Get-ClusterGroup{cluster} -Name {writer.literal(role, double=False)}).OwnerNode.Name -ne {name}"

    if writer.shell is TargetShell.POWERSHELL:
        message = quote_powershell(f"{role} is not on {node or 'this node'}.")
        return f"if ({elsewhere}) {{ throw {message} }}"
    if profile is Profile.NT4:  # these versions have no cluster cmdlets, and later ones no cluster.exe by default
        owner = '" %COMPUTERNAME% "' if node is None else QuotedArgument(f" {node} ")
        line = writer.program("cluster group", QuotedArgument(role), "/status | find /i", owner, ">nul || exit /b 1")
        if line is not None and not set(role) & set('%"'):  # a second cmd.exe reads each side of a pipe again
            return line
    return writer.powershell(f"if ({elsewhere}) {{ exit 1 }}", "powershell -NoProfile") + " || exit /b 1"
