"""Whether the order of `nodes:` or `groups:` decided the verdict of a check.

The search varies what Windows leaves open. Three things follow the lists instead: a role's node list ends with the
nodes in order of ID (facts 151, 152), the first node owns the quorum disk up to Server 2003, and roles that move
together queue for their checkpoints in listed order.

Method:    the check is repeated briefly in other orders. Owners and the nodes of commands stay as they are.
           Other orders of the nodes are tried only if a role's node list led it from or to a node that it does not
           prefer, if a step can change that list, or if global updates take time.
           An order is skipped if it would repeat a finished search.
Invariant: a result is reported to depend on the order only if another order has the opposite verdict.
Limits:    every order of up to three nodes is tried; of more nodes, only swaps and rotations.
           In a report on a suite, a pass is checked again only if the default run fails with both lists reversed,
           and a test with an expected failure is not.
"""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from itertools import combinations

from msgspec.structs import replace

from failsim.cluster.placement import list_in_turn
from failsim.cluster.plan import ClusterPlan
from failsim.cluster.reconfiguration import CreateGroup, SetPreferredOwners
from failsim.commands.requests import Reconfigure
from failsim.driver.core.moves import Move
from failsim.driver.run import RunError
from failsim.explore.branch_limit import BranchLimit
from failsim.explore.check import check
from failsim.explore.check_result import Check
from failsim.explore.check_stages.writes import ALONE
from failsim.explore.checker.search import Progress
from failsim.history.account import Entry, Location, Status
from failsim.history.events import AnyEvent, NodeState
from failsim.history.notes import ASSUMED_SETTING, make_note
from failsim.history.timeline import Timeline
from failsim.judge.findings.missed_limits import Addition
from failsim.judge.result import Standard
from failsim.scenario.model import Do, Fault, Scenario, Script
from failsim.syntax.note_wording import Label, NoteParts, Weight
from failsim.syntax.sequences import distinct, has_instance

MAX_ORDERS, EFFORT = 20, 3_000
"""The limits on other orders, and on the branches of all their searches, multiplied by the number of nodes."""

LIST_ORDER = "list-order"
"""The code of the assumption."""

NODE_IDS = "the nodes are listed in order of their IDs, which Windows follows to choose a role's next owner"
DISK_OWNER = "the first node listed owns the quorum disk, and the nodes are listed in order of their IDs"
ROLE_QUEUE = "roles of equal priority save and restore their checkpoints in listed order"


def note_list_order(checked: Check, progress: Progress) -> Check:
    """Add an assumption if the verdict depends on the order of a list, or if a limit leaves that open for a pass."""
    scenario = checked.scenario
    if checked.passed is None or scenario.case is not None:
        return checked

    # The order decides nothing if nothing fails, no role moves, and no node stops.
    has_faults = scenario.may or has_instance(Fault, scenario.acts)
    if not (has_faults or _has_move_or_stop(checked.job.rerun().history)):
        return checked

    def assume(text: str, why: str) -> Check:
        entry = Entry(Status.ASSUMED, Location(0), text, why, code=LIST_ORDER)
        return replace(checked, assumptions=(*checked.assumptions, entry))

    def doubt(assumed: str, order: tuple[str, ...]) -> Check:
        effect = f"In the order {', '.join(order)}, it fails."
        statement = f"{assumed}. {effect}"
        parts = NoteParts(
            Label.ASSUMED,
            statement,
            short=statement if assumed is ROLE_QUEUE else f"the nodes' IDs are in listed order. {effect}",
            fix=_suggest_stating(assumed, scenario.cluster).describe(scenario.origin.cluster_file),
            weight=Weight.DOUBT,
        )
        return replace(checked, order_notes=(make_note(ASSUMED_SETTING, LIST_ORDER, parts),))

    passes = checked.finds_no_failure
    limit = BranchLimit(EFFORT // len(scenario.cluster.nodes), progress)
    searched = [checked]
    for assumed, order, plan in _list_other_orders(checked):
        if assumed is NODE_IDS and any(_would_repeat(each, plan) for each in searched):
            continue
        if passes and checked.hints.branches * len(plan.nodes) > 2 * EFFORT:  # no other search would finish
            return assume(assumed, "other orders were not checked")
        with suppress(RunError):  # the scenario's `choices:` may not exist in this order
            reordered = replace(scenario, cluster=plan)
            other = check(
                reordered,
                policy=checked.policy,
                until=checked.until,
                progress=limit,
                only_expected=scenario.is_in_suite,
            )
            checked = replace(checked, interrupted=other.interrupted)
            if passes and other.held_to(Standard.FINDINGS).failure_records:
                return doubt(assumed, order)
            if other.finds_no_failure and not passes:
                return assume(assumed, f"in the order {', '.join(order)}, the check passes")
            if other.unfinished or len(searched) > MAX_ORDERS:
                return assume(assumed, "other orders were only partly checked") if passes else checked
            searched.append(other)
    return checked


def _would_repeat(searched: Check, plan: ClusterPlan) -> bool:
    """Whether each role that has moved would try the same nodes with the IDs of this plan."""
    scenario = searched.scenario

    def tries_same_nodes(move: Move) -> bool:
        if not move.is_next or move.role not in plan.groups or _may_change_preferred_owners(scenario, move.role):
            return False
        tried = list_in_turn(scenario.cluster, move.role, move.source)
        end = tried.index(move.target) + 1
        return list_in_turn(plan, move.role, move.source)[:end] == tried[:end]

    # Of the nodes that are alike, a search tries an optional fault on only one.
    if scenario.may or plan.has_slow_updates:
        return False
    return _has_seen_all_moves(searched) and all(map(tries_same_nodes, searched.moves))


def _has_seen_all_moves(checked: Check) -> bool:
    """The search has not seen the runs that it left open, those of its workers, or those that a pin excludes."""
    return not (checked.unfinished or checked.scenario.choices) and checked.schedules < ALONE


def _has_move_or_stop(history: Sequence[AnyEvent]) -> bool:
    return bool(Timeline(history).moves) or has_instance(NodeState, history)


def _suggest_stating(assumed: str, plan: ClusterPlan) -> Addition:
    if assumed is ROLE_QUEUE:
        return Addition("If the roles differ in priority, add that to each", "properties: {Priority: 3000}")
    ids = ", ".join(f"{node}: {{Id: {number}}}" for number, node in enumerate(plan.nodes_by_id, 1))
    return Addition("State the IDs that Get-ClusterNode shows under 'cluster:'", f"node_properties: {{{ids}}}")


def note_order_of_test(checked: Check, progress: Progress) -> Check:
    """The same for a report. In a suite that passes, one run decides whether the searches are worth their time.

    They would make a suite several times slower, although its limits already allow for other owners and for the queue.
    """
    scenario = checked.scenario
    if scenario.only_detects_changes if checked.passed else scenario.known_failures:
        return checked
    if scenario.is_in_suite and checked.passed and any(_list_other_orders(checked)):
        plan = scenario.cluster
        backward = replace(plan, reordered=plan.nodes_by_id[::-1], groups=dict(reversed(plan.groups.items())))
        with suppress(RunError):  # the scenario's `choices:` may not exist in this order
            if checked.job.changed(cluster=backward).rerun().verdict().passed:
                return checked
    return note_list_order(checked, progress)


def _may_change_preferred_owners(scenario: Scenario, role: str) -> bool:
    """Whether a step can replace the role's list. The commands of a script are known only when it runs."""
    for command in (command for act in scenario.acts if isinstance(act, Do) for command in act.commands):
        match command.request:
            case Reconfigure(change=SetPreferredOwners(group=group) | CreateGroup(group=group)) if group == role:
                return True
            case _ if "preferredowners" in command.text.lower():  # the value in the cluster database
                return True
    return has_instance(Script, scenario.acts)


def _have_ids_decided(checked: Check) -> bool:
    """Whether assumed IDs of the nodes may have chosen an owner in some run."""
    plan = checked.scenario.cluster
    for name, group in plan.groups.items():
        preferred = () if _may_change_preferred_owners(checked.scenario, name) else group.preferred_owners
        # With two nodes, or with preferred owners that leave at most one node, the IDs decide no owner.
        if len(plan.nodes) - max(1, len(preferred)) > 1:
            owners = {node for move in checked.moves if move.role == name for node in (move.source, move.target)}
            if owners - set(preferred) or not _has_seen_all_moves(checked):
                return True

    # A last resort is chosen by ID alone, and a role that a step has created may have any list.
    return len(plan.nodes) > 2 and any(not move.is_next or move.role not in plan.groups for move in checked.moves)


def _list_other_orders(checked: Check) -> Iterator[tuple[str, tuple[str, ...], ClusterPlan]]:
    """Yield what the listed order decides, another order, and the plan that has it."""
    plan = checked.scenario.cluster
    is_old = plan.is_nt4
    if len(plan.stated_ids) < len(plan.nodes) and (is_old or plan.has_slow_updates or _have_ids_decided(checked)):
        for order in _reorder(plan.nodes if is_old else plan.nodes_by_id):
            yield DISK_OWNER if is_old else NODE_IDS, order, replace(plan, reordered=order)

    queued = {resource.group for resource in plan.resources.values() if resource.checkpoints}
    if len(queued) > 1:
        for order in _reorder(tuple(plan.groups)):
            yield ROLE_QUEUE, order, replace(plan, groups={name: plan.groups[name] for name in order})


def _reorder(names: tuple[str, ...]) -> list[tuple[str, ...]]:
    """Return the swaps of two names, and the rotations."""
    swaps = [tuple({one: other, other: one}.get(name, name) for name in names) for one, other in combinations(names, 2)]
    rotations = [names[start:] + names[:start] for start in range(1, len(names))]
    return list(distinct(swaps + rotations))
