"""Finds the steps that recover a role after a single failure, from runs with `operator:`."""

from typing import NamedTuple

from msgspec.structs import replace

from failsim.cluster.plan import ClusterPlan
from failsim.design.examples import build_scenario, find_parts
from failsim.design.failures import Combination, Kind, settle_time
from failsim.design.lost import find_unplaced_storage
from failsim.design.model import Design
from failsim.driver.core.choices import QUORUM_SUBJECTS
from failsim.explore.runs.rerun import RunResult, run_scenario
from failsim.history import events
from failsim.history.notes import POSSIBLE_DATA_LOSS
from failsim.registry import EMPTY
from failsim.scenario.model import Scenario
from failsim.scenario.operator import Operator, list_attended_roles
from failsim.sql_server.instance import find_instances
from failsim.syntax.sequences import has_instance, select_instances


class ManualRecovery(NamedTuple):
    """`replica`: the server that takes over. `quorum_node`: where quorum is forced, if it is.

    `failover`: `manual`, `forced`, or empty if none is needed. `may_keep_quorum`: it depends on the votes at that time.
    """

    replica: str
    quorum_node: str
    failover: str
    can_lose_data: bool
    may_keep_quorum: bool = False

    def describe(self, roles: str) -> str:
        force = "if quorum is lost, force it" if self.may_keep_quorum else "force quorum"
        steps = [f"{force} on {self.quorum_node}"] if self.quorum_node else []
        if self.failover:
            steps.append(f"make a {self.failover} failover to {self.replica}")
        loss = "can lose data" if self.can_lose_data else "loses no committed data"
        then = ", and in either case " if self.may_keep_quorum else ", and then "
        return f"To recover {roles}, {then.join(steps)}; this {loss}."


def find_manual_recovery(design: Design, combination: Combination, role: str) -> ManualRecovery | None:
    """Return None if no command is known to bring the role back. Forced quorum alone is tried only with sites."""
    plan = design.plan
    part = find_parts(design)[role]
    operator = Operator(settle_time(plan), forces_failover=True, forces_quorum=True)
    is_attended = role in list_attended_roles(operator, part.plan)
    if not (is_attended or design.sites) or not _is_disaster(plan, combination, role):
        return None

    known: dict[object, ManualRecovery | None] = vars(design).setdefault("recoveries", {})
    shape, names = part.identify(combination)
    key = shape, names[: len(plan.nodes)], role if is_attended else part.subjects.index(role)
    if key not in known:
        scenario = build_scenario(design, combination, part.scenario)
        known[key] = _simulate(replace(scenario, operator=operator, until=4 * settle_time(plan)), role)
    return known[key]


def _is_disaster(plan: ClusterPlan, combination: Combination, role: str) -> bool:
    """After any other failure, a restart, a move or the other side of a link may do better than this operator."""
    failure = combination.first
    if combination.is_local or find_unplaced_storage(plan, role, combination):
        return False
    if failure.kind is Kind.NETWORK:
        return plan.first_owner(role) in plan.network_nodes.get(failure.names[0], ())
    return failure.kind in (Kind.NODE, Kind.SITE, Kind.STORAGE)


def _simulate(scenario: Scenario, role: str) -> ManualRecovery | None:
    """Return steps that suffice whichever node has the witness or has lost its vote."""
    first = run_scenario(scenario)
    votes = (
        {name: option}
        for name, count in first.options.items()
        if name.startswith(QUORUM_SUBJECTS)
        for option in range(1, count)
    )
    runs = [first, *(run_scenario(replace(scenario, choices=choices)) for choices in votes)]
    if not all(run.verdict().availability.roles[role].serves_clients for run in runs):
        return None
    found = list(filter(None, (_read_steps(scenario.cluster, run, role) for run in runs)))
    if not found:
        return None
    worst = max(found, key=lambda each: (each.can_lose_data, bool(each.quorum_node), each.failover == "forced"))
    quorum_node = worst.quorum_node or max(each.quorum_node for each in found)
    may_keep_quorum = bool(quorum_node) and not all(each.quorum_node for each in found)
    return worst._replace(quorum_node=quorum_node, may_keep_quorum=may_keep_quorum)


def _read_steps(plan: ClusterPlan, run: RunResult, role: str) -> ManualRecovery | None:
    """Return None if the role came back without a command."""
    verdict = run.verdict()
    commands = select_instances(events.Command, run.history)
    forced = [each for each in run.history if isinstance(each, events.QuorumForced) and each.by_command]
    can_lose_data = any(note.code == POSSIBLE_DATA_LOSS and note.key != "operator" for note in verdict.scenario_notes)
    is_forced = can_lose_data or has_instance(events.ForcedFailover, run.history)
    failover = "forced" if is_forced else "manual"

    _, node = verdict.monitor.around[plan.groups[role].resources[0]]
    engines = plan.list_instances_for(node, role)
    replica = next((sql.server_name for sql in find_instances(plan, EMPTY) if sql.resource in engines), node)
    quorum_node = str(forced[0].node) if forced else ""
    steps = ManualRecovery(replica, quorum_node, failover if len(commands) > len(forced) else "", can_lose_data)
    return steps if commands else None
