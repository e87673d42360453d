"""Whether a test fails only because a release corrected the model, and which edit keeps its earlier result.

Method:    the test is repeated with the corrections of one release after another undone, newest first. Once it passes,
           those that it does not need are put back.
Invariant: each edit that is reported has the same effect as its `undo`, with which the test has passed.
"""

from collections.abc import Callable, Iterator, Sequence
from functools import partial, reduce
from typing import NamedTuple

from msgspec.structs import replace

from failsim.cluster.addresses import with_first_owner
from failsim.cluster.components.volumes import find_volume_users, without_volumes
from failsim.cluster.generation import MILLISECOND, MINUTE
from failsim.cluster.migration import THRESHOLD, UNPROTECTED, find_machine
from failsim.cluster.plan import ClusterPlan
from failsim.cluster.profile import longest
from failsim.cluster.properties import CROSS_SUBNET, crosses_subnets, with_cluster_properties
from failsim.declarations.assumptions import HEARTBEATS, SHARED_VOLUME
from failsim.declarations.settings import effective_value
from failsim.driver.run import RunError
from failsim.explore.reruns.assumed_settings import with_parameter, with_timing
from failsim.explore.reruns.slow_end import estimate_slow_end, list_own_limits
from failsim.explore.runs.deadline import OutOfTimeError, require_time
from failsim.explore.runs.job import Job
from failsim.history.notes import ScenarioNote, summarize_names
from failsim.judge.findings.upgrade_notes import make_upgrade_note
from failsim.registry import Value
from failsim.scenario.model import Act, Fault, FaultKind, Scenario
from failsim.syntax.sequences import distinct, select_instances, without_keys

_SECTIONS = ("steps", "may", "failure_rates")
_FAR = "CrossSubnetThreshold"
_ADD_ROW = "add the row ',policy,{},{}' to the suite's table"
_NEVER_LIVE = 3001  # above the highest Priority


class Correction(NamedTuple):
    """`key`: that of the assumption whose note it replaces, if any. `change`: what failsim does now."""

    key: str
    change: str
    edit: str
    undo: Callable[[Scenario], Scenario]
    release: str = "0.8.0"


def explain_upgrade(scenario: Scenario, passes: Callable[[Scenario], bool], scope: str = "") -> ScenarioNote | None:
    """Return the note for a failing test, if it `passes` without some of the corrections.

    `scope`: for a search, the part of it that is repeated.
    """

    def passes_without(corrections: Sequence[Correction]) -> bool:
        require_time()
        return bool(corrections) and passes(reduce(lambda changed, each: each.undo(changed), corrections, scenario))

    if scenario.applications or _needs_0_9(scenario):
        return None
    needed = list(_list_corrections_of_0_9(scenario))
    try:
        if not passes_without(needed):
            earlier = [] if scenario.is_in_suite else list(_list_corrections(scenario, is_search=bool(scope)))
            needed = earlier + needed
            if not (earlier and passes_without(needed)):
                return None
        for correction in tuple(needed):
            if passes_without(others := [each for each in needed if each is not correction]):
                needed = others
        # Otherwise, the edited test would still fail `--strict`.
        edited = reduce(lambda changed, each: each.undo(changed), needed, scenario)
        is_unmarked = any(not limit.is_declared for limit in list_own_limits(edited))
        needs_mark = is_unmarked and estimate_slow_end(Job(edited), [{}]).warnings
    except RunError, OutOfTimeError:
        return None
    note = _describe(needed, scope)
    text = f"{note.text} For --strict, also measure the starts and stops, or add 'limits: regression'."
    return note.with_parts(statement=text) if needs_mark else note


def _needs_0_9(scenario: Scenario) -> bool:
    """Whether no earlier release could load it. A network that lists all nodes may come from an edit printed here."""
    plan = scenario.cluster
    acts = (each.act for section in _SECTIONS for each in getattr(scenario, section))
    unplugs = any(isinstance(act, Fault) and act.kind is FaultKind.UNPLUG for act in acts)
    return unplugs or any(each.nodes not in ((), plan.nodes) and not each.is_inferred for each in plan.subnets.values())


def _describe(corrections: Sequence[Correction], scope: str) -> ScenarioNote:
    changes = list(distinct(each.change for each in corrections))
    releases = " and ".join(distinct(each.release for each in corrections))
    return make_upgrade_note(corrections[0].key, changes, [each.edit for each in corrections], scope, releases)


def _stretch_subnets(plan: ClusterPlan) -> ClusterPlan:
    subnets = {name: replace(each, nodes=plan.nodes) for name, each in plan.subnets.items() if each.is_inferred}
    resources = {name: replace(each, off_subnet=()) for name, each in plan.resources.items() if each.subnet in subnets}
    partial_networks = without_keys(plan.network_nodes, subnets)
    plan = replace(
        plan, subnets=plan.subnets | subnets, resources=plan.resources | resources, network_nodes=partial_networks
    )
    for role in distinct(each.group for each in resources.values()):
        plan = with_first_owner(plan, role, plan.first_owner(role))
    return plan


def _list_corrections_of_0_9(scenario: Scenario) -> Iterator[Correction]:
    plan = scenario.cluster
    if any(subnet.is_inferred for subnet in plan.subnets.values()):
        nodes = f"nodes: [{', '.join(plan.nodes)}]"
        edit = f"add '{nodes}' to each client network"
        if not plan.declared_networks:
            edit = f"add 'networks: {{LAN: {{role: mixed, {nodes}}}}}' to 'cluster'"
        change = "a node has only the networks and addresses of its own subnet"
        yield Correction("", change, f"{edit} (a stretched subnet)", _change_cluster(_stretch_subnets), "0.9.0")
    is_raised = plan.has_hyper_v_defaults and "heartbeats_missed" not in plan.timing.stated
    yield from _undo_subnet_heartbeats(scenario, 5 if is_raised else plan.timing.counts["heartbeats_missed"])
    if not plan.has_hyper_v_defaults:
        return
    change = "Server 2012 R2 with virtual machines tolerates 10 missed heartbeats, or 20 across subnets, instead of 5"
    correction = partial(Correction, HEARTBEATS.key, change, release="0.9.0")

    if "heartbeats_missed" not in plan.timing.stated:
        undo = _change_cluster(lambda each: with_timing(each, heartbeats_missed=5))
        yield correction("set 'heartbeats_missed: 5' under 'timing:'", undo)
    if plan.sites and plan.properties.keys() & CROSS_SUBNET == {"CrossSubnetDelay"}:
        undo = _change_cluster(lambda each: with_cluster_properties(each, each.properties | {_FAR: Value.dword(5)}))
        # Without the row, the suite's test of the records would report this edit as a loss.
        also = f", and {_ADD_ROW.format(_FAR, 5)}" if scenario.is_in_suite else ""
        yield correction(f"set '{_FAR}: 5' under 'properties:'{also}", undo)


def _undo_subnet_heartbeats(scenario: Scenario, missed: int) -> Iterator[Correction]:
    """Yield the edit that sets the threshold between subnets to `missed`, if the usual count applied there."""
    plan = scenario.cluster
    has_applied = plan.sites and not plan.fault_domains and plan.properties.keys() & CROSS_SUBNET
    if has_applied or not crosses_subnets(plan):
        return
    wanted = zip(CROSS_SUBNET, (missed, longest(plan.timing["heartbeat"]) // MILLISECOND), strict=True)
    if changed := {name: value for name, value in wanted if value != effective_value(plan, name)}:
        edit = " and ".join(f"'{name}: {value}'" for name, value in changed.items())
        rows = (f", and {_ADD_ROW.format(*each)}" for each in changed.items() if scenario.is_in_suite)
        values = {name: Value.dword(value) for name, value in changed.items()}
        undo = _change_cluster(lambda each: with_cluster_properties(each, each.properties | values))
        change = "the CrossSubnet heartbeat settings apply between subnets"
        yield Correction(HEARTBEATS.key, change, f"set {edit} under 'properties:'{''.join(rows)}", undo, "0.9.0")


def _list_corrections(scenario: Scenario, *, is_search: bool) -> Iterator[Correction]:
    """Yield the corrections of 0.8.0 that can affect the scenario."""
    plan = scenario.cluster
    acts = [each.act for section in _SECTIONS for each in getattr(scenario, section)]
    faults = select_instances(Fault, acts)

    if plan.since("2019") and "heartbeats_missed" not in plan.timing.stated:
        yield Correction(
            HEARTBEATS.key,
            "a node is removed after 20 missed heartbeats, as in Windows",
            "set 'heartbeats_missed: 10' under 'timing:'",
            _change_cluster(lambda each: with_timing(each, heartbeats_missed=10)),
        )
        yield from _undo_subnet_heartbeats(scenario, 10)
    if "join_timeout" not in plan.timing.stated:
        yield Correction(
            "timing.join_timeout",
            "a step stops waiting for a node that cannot join",
            "set 'join_timeout: 24h' under 'timing:'",
            _change_cluster(lambda each: with_timing(each, join_timeout=24 * 60 * MINUTE)),
        )
    # No earlier release accepted a node or a duration for this fault.
    kills = [fault for fault in faults if fault.kills_instance(plan)]
    if kills and not any(fault.target or fault.lasts for fault in kills):
        change = "'fault: fail' kills the SQL Server instance of an availability group"
        yield Correction("", change, "add 'resource_only: true' to that fault", _spare_instances)

    # A search has always tried both kinds of start, so pinning one would only hide a failure.
    stalled = (fault.resource for fault in faults if fault.kind is FaultKind.HANG and not is_search)
    for group in distinct(name for name in stalled if name in plan.availability_groups):
        yield _undo_waiting_start(f"start-fails/{group}/1")

    if auxiliary := [name for name, resource in plan.resources.items() if resource.auxiliary]:
        names = summarize_names(auxiliary)
        edit = f"set 'auxiliary: false' for {names} under its role's 'resources:'"
        yield Correction("", f"a role serves clients without {names}", edit, _change_cluster(_need_every_resource))

    if volumes := distinct(plan.storage_of[name] for name in find_volume_users(plan)):
        yield Correction(
            SHARED_VOLUME.key,
            "a Cluster Shared Volume redirects I/O, and an isolated node loses it",
            f"set 'shared_volume: false' for {summarize_names(volumes)} under 'storage:'",
            _change_cluster(lambda each: without_volumes(each, volumes)),
        )
    if machines := [machine.name for group in plan.groups if (machine := find_machine(plan, group))]:
        yield Correction(
            "",
            "a drain, failback or shutdown live-migrates virtual machines",
            f"set '{THRESHOLD}: {_NEVER_LIVE}' under 'defaults:'",
            _change_cluster(lambda each: replace(each, defaults={**each.defaults, THRESHOLD: _NEVER_LIVE})),
        )
        yield Correction(
            "",
            "a protected network moves virtual machines off a disconnected host",
            f"set '{UNPROTECTED}: true' under the 'parameters:' of {summarize_names(machines)}",
            _change_cluster(lambda each: with_parameter(each, machines, UNPROTECTED, Value.dword(1))),
        )


def _change_cluster(change: Callable[[ClusterPlan], ClusterPlan]) -> Callable[[Scenario], Scenario]:
    return lambda scenario: replace(scenario, cluster=change(scenario.cluster))


def _undo_waiting_start(choice: str) -> Correction:
    return Correction(
        choice,
        "a start on a stalled SQL Server instance waits",
        f"add 'choices: {{{choice}: 1}}'",
        lambda scenario: replace(scenario, choices=scenario.choices | {choice: 1}),
    )


def _need_every_resource(plan: ClusterPlan) -> ClusterPlan:
    return replace(plan, resources={name: replace(each, auxiliary=False) for name, each in plan.resources.items()})


def _spare_instances(scenario: Scenario) -> Scenario:
    def spare(act: Act) -> Act:
        is_killed = isinstance(act, Fault) and act.kills_instance(scenario.cluster)
        return replace(act, resource_only=True) if is_killed else act

    return replace(
        scenario,
        **{name: tuple(replace(each, act=spare(each.act)) for each in getattr(scenario, name)) for name in _SECTIONS},
    )
