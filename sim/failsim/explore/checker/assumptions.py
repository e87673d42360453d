"""Optimistic assumptions that shrink the search. If a run violates one, the search restarts without it.

A script's behavior cannot be predicted from its text. However, the state that an assumption omits affects no run before
the first violation, so a search that ends without a violation proves the assumption.
"""

from enum import StrEnum

from msgspec.structs import replace

from failsim.cluster.records import NodeStatus
from failsim.cluster.state import ClusterState
from failsim.driver.core.choices import Choices
from failsim.driver.core.world import World
from failsim.driver.handlers.polls import stop_all_polls
from failsim.explore.checker.failure_reduction import DEADLY, has_dead_process
from failsim.explore.checker.members.peers import Peers, find_peers
from failsim.explore.checker.recovery.scope import has_plain_scripts
from failsim.explore.checker.roles.other_roles import FIRST_OWNER, OtherRoles
from failsim.explore.checker.slicing import check_step, remove_groups
from failsim.explore.checker.slicing_plan import Slice
from failsim.explore.runs.rerun import get_run_monitor
from failsim.scenario.model import Fault, Scenario


class SearchAssumption(StrEnum):
    """An optimistic assumption.

    `alive`: no process dies or hangs while its resource is online, so polling can be skipped.
    `listed`: no key gets a checkpoint that it never had, so the state of other resources at the time of a write is
              irrelevant. This keeps the states of different groups independent.
    `no-joins`, `no-failures`: no Cluster service starts, and no resource fails. See `members.peers`.
    `plain-scripts`: scripts only start, stop and move nodes and roles. See `recovery.scope`.
    `quorum`: a cluster that has survived its last failure keeps a member, so no outdated copy is read again. See
              `recovery.states`.
    """

    ALIVE = "alive"
    LISTED = "listed"
    NO_JOINS = "no-joins"
    NO_FAILURES = "no-failures"
    PLAIN_SCRIPTS = "plain-scripts"
    QUORUM = "quorum"


Assumptions = frozenset[SearchAssumption | Slice | OtherRoles]


class AssumptionViolated(Exception):  # noqa: N818 - control flow, not an error
    def __init__(self, assumption: SearchAssumption) -> None:
        super().__init__(assumption)
        self.assumption = assumption


def initial_assumptions(scenario: Scenario) -> Assumptions:
    """Return `listed`, and also `alive` unless the scenario itself ends or hangs a process."""
    ends_process = any(isinstance(act, Fault) and act.kind in DEADLY for act in scenario.acts)
    return frozenset({SearchAssumption.LISTED} if ends_process else {SearchAssumption.LISTED, SearchAssumption.ALIVE})


def assume_peers(assumptions: Assumptions, scenario: Scenario) -> Peers:
    """Return the peers that the assumptions allow."""
    if SearchAssumption.NO_JOINS not in assumptions:
        return Peers({})
    others = find_other_roles(assumptions)
    has_stand_in = others is not None and bool(others.first_owners)  # its roles can prefer any of the peers
    return find_peers(scenario, as_owners=SearchAssumption.NO_FAILURES in assumptions and not has_stand_in)


def find_slice(assumptions: Assumptions) -> Slice | None:
    return next((assumption for assumption in assumptions if isinstance(assumption, Slice)), None)


def find_other_roles(assumptions: Assumptions) -> OtherRoles | None:
    return next((assumption for assumption in assumptions if isinstance(assumption, OtherRoles)), None)


def choose_start(assumptions: Assumptions, scenario: Scenario, choices: Choices) -> Scenario:
    """Return the scenario of a new run. A role that stands for several starts on the node of any of them."""
    others = find_other_roles(assumptions)
    if others is None or not others.first_owners:
        return scenario
    owner = choices.pick_node(FIRST_OWNER, others.first_owners)
    return replace(scenario, cluster=others.with_first_owner(scenario.cluster, owner))


def prepare(assumptions: Assumptions, world: World) -> None:
    """Remove from a new world what the assumptions make unnecessary."""
    if SearchAssumption.ALIVE in assumptions:
        stop_all_polls(world)
    if (sliced := find_slice(assumptions)) is not None:
        remove_groups(world, sliced)
    if others := find_other_roles(assumptions):
        others.install(world)


def hold(assumptions: Assumptions, world: World, before: ClusterState | None = None) -> None:
    """Raise AssumptionViolated or GroupsNeeded unless all assumptions hold. `before`: the cluster at the last call."""
    check_step(world, before)
    if others := find_other_roles(assumptions):
        others.after_step(world)
    if get_run_monitor(world).lists_more and SearchAssumption.LISTED in assumptions:
        raise AssumptionViolated(SearchAssumption.LISTED)
    is_checked = before is not None and before.resources is world.cluster.resources  # they are immutable
    if not world.processes.are_polled and not is_checked and has_dead_process(world):
        raise AssumptionViolated(SearchAssumption.ALIVE)
    if world.scripts and SearchAssumption.PLAIN_SCRIPTS in assumptions and not has_plain_scripts(world):
        raise AssumptionViolated(SearchAssumption.PLAIN_SCRIPTS)
    if SearchAssumption.NO_JOINS in assumptions:
        cluster = world.cluster
        if any(node.state is NodeStatus.JOINING for node in cluster.nodes.values()):
            raise AssumptionViolated(SearchAssumption.NO_JOINS)
        if SearchAssumption.NO_FAILURES in assumptions and any(each.failed for each in cluster.resources.values()):
            raise AssumptionViolated(SearchAssumption.NO_FAILURES)
