"""Whether the order of `nodes:` or `groups:` decided the verdict of a check.

The search varies what Windows leaves open. Three things follow the lists instead: a role's node list ends with the
nodes in order of ID (facts 151, 152), the first node owns the quorum disk up to Server 2003, and roles that move
together queue for their checkpoints in listed order.

Method:   the check is repeated briefly in other orders. Owners and the nodes of commands stay as they are.
          Other orders of the nodes are tried only if a role moved from or to a node that it does not prefer,
          or if a step can change its preferred owners.
Holds:    a result is reported to depend on the order only if another order has the opposite verdict.
Limits:   every order of up to three nodes is tried; of more nodes, only swaps and rotations.
"""

from collections.abc import Iterator
from contextlib import suppress
from itertools import combinations, count

from msgspec.structs import replace

from failsim.checkpoint.policy import Policy
from failsim.cluster.plan import ClusterPlan
from failsim.cluster.profile import Profile
from failsim.cluster.reconfiguration import CreateGroup, SetPreferredOwners
from failsim.commands.requests import Reconfigure
from failsim.driver.run import RunError
from failsim.explore.check import ALONE, Check, check
from failsim.explore.checker.search import Progress, StopSearch
from failsim.explore.runs.rerun import run_scenario
from failsim.history.account import Entry, Location, Status
from failsim.history.events import GroupOwner, NodeState
from failsim.scenario.model import Do, Fault, Scenario, Script

MAX_ORDERS, EFFORT = 20, 3_000
"""The limits on other orders, and on the branches of all their searches, multiplied by the number of nodes."""

NODE_IDS = "the nodes are listed in order of their IDs, which Windows follows to choose a role's next owner"
DISK_OWNER = "the first node listed owns the quorum disk, and the nodes are listed in order of their IDs"
ROLE_QUEUE = "roles of equal priority save and restore their checkpoints in listed order"


def note_list_order(checked: Check, policy: Policy | None, until: int | None, progress: Progress | None) -> Check:
    """Add an assumption if the verdict depends on the order of a list, or if a limit leaves that open for a pass."""
    scenario, branches = checked.scenario, count()
    if checked.passed is None or checked.interrupted or scenario.case is not None or not scenario.expect.stated:
        return checked

    # The order decides nothing if nothing fails, no role moves, and no node stops.
    if not scenario.may and not any(isinstance(act, Fault) for act in scenario.acts):
        history = run_scenario(scenario, policy=policy, until=until).history
        if not any(isinstance(event, GroupOwner | NodeState) for event in history):
            return checked

    def count_branch(_: int, left: int) -> None:
        if progress is not None:
            progress(checked.schedules, left)
        if next(branches) * len(scenario.cluster.nodes) >= EFFORT:
            raise StopSearch("too many branches")

    def assume(text: str, why: str) -> Check:
        entry = Entry(Status.ASSUMED, Location(0), text, why, code="list-order")
        return replace(checked, assumptions=(*checked.assumptions, entry))

    for number, (assumed, order, plan) in enumerate(_list_other_orders(checked)):
        if checked.passed and checked.hints.branches * len(plan.nodes) > 2 * EFFORT:  # no other search would finish
            return assume(assumed, "other orders were not checked")
        with suppress(RunError):  # the scenario's `choices:` may not exist in this order
            other = check(replace(scenario, cluster=plan), policy=policy, until=until, progress=count_branch)
            checked = replace(checked, interrupted=other.interrupted)
            if other.passed is (not checked.passed):
                verdict = "passes" if other.passed else "fails"
                return assume(assumed, f"in the order {', '.join(order)}, the check {verdict}")
            if other.unfinished or number == MAX_ORDERS:
                return assume(assumed, "other orders were only partly checked") if checked.passed else checked
    return checked


def _may_change_preferred_owners(scenario: Scenario, role: str) -> bool:
    """Whether a step can replace the role's list. The commands of a script are known only when it runs."""
    for command in (command for act in scenario.acts if isinstance(act, Do) for command in act.commands):
        match command.request:
            case Reconfigure(change=SetPreferredOwners(group=group) | CreateGroup(group=group)) if group == role:
                return True
            case _ if "preferredowners" in command.text.lower():  # the value in the cluster database
                return True
    return any(isinstance(act, Script) for act in scenario.acts)


def _have_ids_decided(checked: Check) -> bool:
    """Whether assumed IDs of the nodes may have chosen an owner in some run."""
    plan = checked.scenario.cluster
    if len(plan.stated_ids) == len(plan.nodes):
        return False  # nothing is assumed
    # The search has not seen the runs that it left open, or those of its worker processes.
    is_unknown = bool(checked.unfinished) or checked.schedules >= ALONE
    for name, group in plan.groups.items():
        preferred = () if _may_change_preferred_owners(checked.scenario, name) else group.preferred_owners
        # With two nodes, or with preferred owners that leave at most one node, the IDs decide no owner.
        if len(plan.nodes) - max(1, len(preferred)) > 1:
            owners = {node for role, *nodes in checked.moves if role == name for node in nodes}
            if is_unknown or owners - set(preferred):
                return True
    return len(plan.nodes) > 2 and any(role not in plan.groups for role, _, _ in checked.moves)  # a step created it


def _list_other_orders(checked: Check) -> Iterator[tuple[str, tuple[str, ...], ClusterPlan]]:
    """Yield what the listed order decides, another order, and the plan that has it."""
    plan = checked.scenario.cluster
    is_old = plan.profile is Profile.NT4
    if is_old or _have_ids_decided(checked):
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
    return list(dict.fromkeys(swaps + rotations))
