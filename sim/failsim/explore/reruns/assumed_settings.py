"""The settings that a scenario leaves to an assumption, each with other values that a real cluster can have."""

from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from failsim.cluster.components import health
from failsim.cluster.components.critical_pause import ACTION, find_pause_limits
from failsim.cluster.components.volumes import find_volume_users, list_other_placements, without_volumes
from failsim.cluster.generation import MINUTE, SECOND
from failsim.cluster.migration import THRESHOLD, find_machine, prefers_live, rests_on_assumed_threshold
from failsim.cluster.plan import ClusterPlan
from failsim.cluster.profile import GENERATIONS, Profile
from failsim.cluster.properties import (
    CROSS_SUBNET,
    crosses_subnets,
    isolation_period,
    list_assumed_thresholds,
    with_profile,
)
from failsim.cluster.votes import Model
from failsim.declarations.assumptions import HEARTBEATS, LOW_PRIORITY, SHARED_VOLUME
from failsim.declarations.durations import LIVE_MIGRATION, START, STOP
from failsim.declarations.faults import FaultKind, Impact, kinds_with
from failsim.declarations.settings import default_value
from failsim.explore.parts.influence import with_resources
from failsim.explore.reruns.assumed_storage import list_paths, list_placements
from failsim.explore.reruns.slow_end import only_shows_losses
from failsim.explore.reruns.unmeasured import list_uses, with_slow_durations
from failsim.history.events import (
    AnyEvent,
    ClientAccess,
    Command,
    CriticalPause,
    Fault,
    GroupOwner,
    NodeState,
    Power,
    ResourceState,
)
from failsim.history.notes import summarize_names
from failsim.json_types import Frozen
from failsim.judge.findings.missed_limits import Addition, suggest_measuring
from failsim.judge.wording import format_duration
from failsim.registry import Value
from failsim.scenario.assumed_witness import asks_for_assumed_witness, is_witness_assumed
from failsim.scenario.model import Scenario
from failsim.syntax.quoting import quote_yaml
from failsim.syntax.sequences import distinct

DURATION_KEYS = _TIMES, MIGRATION_TIME = "timing", "timing.live_migration"
NODE_BOOT = "timing.node_boot"

_SILENT_FAULTS = {*kinds_with(Impact.SPLITS_NODES), *kinds_with(Impact.HALTS_NODE), FaultKind.STOP_SERVICE}


class AssumedSetting(Frozen):
    """`key`: that of its note. `assumed`: what is simulated. `setting`: what to write to settle it.

    `alternatives`: the cluster with each other value, by a phrase that starts a sentence.
    `remedy`: the line that states it, and its place. A documented default has none, and casts no doubt on a pass.
    """

    key: str
    assumed: str
    setting: str
    alternatives: dict[str, ClusterPlan]
    remedy: Addition | None = None


def _suggest(line: str, place: str = "under 'cluster:'") -> Addition:
    return Addition(f"Add the real value {place}", line)


def list_assumed_settings(scenario: Scenario, events: Iterable[AnyEvent]) -> Iterator[AssumedSetting]:
    """Yield the assumed settings that can affect a run with these events."""
    plan = scenario.cluster
    origin = scenario.origin
    events = tuple(events)
    seen: set[object] = {event.fault if isinstance(event, Fault) else type(event) for event in events}

    if _has_default_release(scenario):
        name = "NT 4.0 to Server 2003" if plan.is_nt4 else f"Server {plan.release}"
        others = {"On Server 2022": with_profile(replace(plan, release="2022"), Profile.WSFC)}
        yield AssumedSetting(
            "release", f"the cluster runs {name}", "'release' under 'cluster:'", others, _suggest("release: 2022")
        )

    is_asked = asks_for_assumed_witness(scenario)
    if is_asked or (is_witness_assumed(plan) and seen & {NodeState, *FaultKind}):
        yield _vary_witness(plan, is_asked=is_asked)

    if list_assumed_thresholds(plan) and seen & {Power, *_SILENT_FAULTS}:
        yield _vary_thresholds(plan)

    if "node_boot" not in plan.timing.stated and seen & {Power, FaultKind.BOOT}:
        assumed = "a restart takes 2 minutes" if Power in seen else "a node boots in 1 minute"
        others = {
            "With 10 minutes": with_timing(plan, node_boot=10 * MINUTE),
            "With 30 seconds": with_timing(plan, node_boot=30 * SECOND),
        }
        yield AssumedSetting(
            NODE_BOOT, assumed, "'node_boot' under 'timing:'", others, _suggest("timing: {node_boot: 2min}")
        )

    may_isolate = NodeState in seen and any(isolation_period(plan, group) for group in plan.groups)
    if may_isolate and plan.isolated_vms_run and "isolated_vms_run" not in dict(origin.settings):
        pause = ", or pause if they are on a Cluster Shared Volume" if find_volume_users(plan) else ""
        assumed = f"virtual machines keep running on an isolated node{pause}"
        others = {"If they stop": replace(plan, isolated_vms_run=False)}
        yield AssumedSetting(
            "isolated_vms_run",
            assumed,
            "'isolated_vms_run' under 'cluster:'",
            others,
            _suggest("isolated_vms_run: true"),
        )

    volumes = {plan.storage_of[name]: None for name, is_assumed in find_volume_users(plan).items() if is_assumed}
    if volumes and seen & {FaultKind.UNAVAILABLE, *_SILENT_FAULTS, CriticalPause}:
        assumed = f"the virtual machines on {summarize_names(list(volumes))} are on a Cluster Shared Volume"
        others = {"On a file share": without_volumes(plan, volumes)}
        yield AssumedSetting(
            SHARED_VOLUME.key,
            assumed,
            "'shared_volume' in the entry of 'storage:'",
            others,
            _suggest("shared_volume: true", "to that entry of 'storage:'"),
        )

    if not scenario.has_regression_limits and seen & {ResourceState, *_SILENT_FAULTS}:
        yield from _list_assumed_volumes(plan)
    yield from _list_assumed_storage(plan, events)
    yield from _list_move_thresholds(plan, seen)
    yield from _list_assumed_parameters(plan, seen)
    yield from _list_hang_cures(plan, events)
    yield from _list_migration_times(plan, seen)
    # A recording waits for the cluster, and the demonstration of a loss has chosen its times for that.
    if not (scenario.has_regression_limits or scenario.recorded or only_shows_losses(scenario)):
        yield from _list_slow_times(plan, events)


def _list_assumed_volumes(plan: ClusterPlan) -> Iterator[AssumedSetting]:
    """Try the roles that name no volume on each volume of their storage."""
    if placements := list(list_other_placements(plan)):
        roles = summarize_names(sorted({role for _, names, _ in placements for role in names}))
        others = {f"On {volume}": changed for volume, _, changed in placements}
        remedy = _suggest(f"storage: {placements[0][0]}", "to each of these roles")
        assumed = f"no volume's owner affects {roles}"
        yield AssumedSetting("roles.storage", assumed, "each role's 'storage'", others, remedy)


def _list_assumed_storage(plan: ClusterPlan, events: Iterable[AnyEvent]) -> Iterator[AssumedSetting]:
    faults = [event.parameters for event in events if isinstance(event, Fault)]
    storages = distinct(each["storage"] for each in faults if "storage" in each)
    of_nodes = [each for each in faults if "storage" not in each and "network" not in each]
    sites = distinct(each["site"] for each in of_nodes if "site" in each)
    if any("between" in each for each in of_nodes):
        sites = distinct(plan.sites.values())
    networks = distinct(each["network"] for each in faults if "network" in each)
    for key, assumed, others, line in (*list_placements(plan, sites, storages), *list_paths(plan, networks)):
        yield AssumedSetting(key, assumed, "'storage' under 'cluster:'", others, _suggest(line))


def _list_move_thresholds(plan: ClusterPlan, seen: set[object]) -> Iterator[AssumedSetting]:
    roles = (role for role in plan.groups if prefers_live(plan, role) and rests_on_assumed_threshold(plan, role))
    if GroupOwner in seen and any(roles):
        yield AssumedSetting(
            LOW_PRIORITY.key,
            LOW_PRIORITY.brief,
            f"'{THRESHOLD}' under 'defaults:'",
            {"With 2000": replace(plan, defaults=plan.defaults | {THRESHOLD: 2000})},  # fact 241
            _suggest(f"defaults: {{{THRESHOLD}: 1000}}"),
        )


def _list_hang_cures(plan: ClusterPlan, events: Iterable[AnyEvent]) -> Iterator[AssumedSetting]:
    """A hang can have a cause outside the process, such as a driver, so that a new process on that node hangs too."""
    hung = {each.parameters["resource"] for each in events if isinstance(each, Fault) and each.fault == FaultKind.HANG}
    unstated = [each for each in plan.resources.values() if each.name in hung and each.restart_ends_hang is None]
    if unstated:
        lasting = (replace(each, restart_ends_hang=False) for each in unstated)
        others = {"If it takes a reboot": with_resources(plan, lasting)}
        assumed = f"a restart of {summarize_names([each.name for each in unstated])} ends its hang"
        yield AssumedSetting(
            "restart_ends_hang",
            assumed,
            "'restart_ends_hang' under the resource",
            others,
            _suggest(f"resources: {{{quote_yaml(unstated[0].name)}: {{restart_ends_hang: true}}}}", "to the role"),
        )


def _list_slow_times(plan: ClusterPlan, events: Iterable[AnyEvent]) -> Iterator[AssumedSetting]:
    """`slow_end` judges the limits on time. Slow starts and stops can change other results too."""
    used = [use.duration for use in list_uses(plan, events) if use.duration.timer != LIVE_MIGRATION]
    if used:
        slowest = max(used, key=lambda each: each.slow)
        action = "start" if slowest.timer == START else "stop"
        phrase = f"With slow ones, such as {format_duration(slowest.slow)} to {action} {slowest.resource}"
        others = {phrase: replace(plan, resources=with_slow_durations(plan).resources)}
        setting = f"'{START}' and '{STOP}' under the resource's 'timing:'"
        # With this key, it replaces the general note on default durations.
        yield AssumedSetting(
            _TIMES, "unmeasured starts and stops are quick", setting, others, suggest_measuring(distinct(used))
        )


def _list_migration_times(plan: ClusterPlan, seen: set[object]) -> Iterator[AssumedSetting]:
    has_machines = plan.since("2008 R2") and any(find_machine(plan, group) for group in plan.groups)
    if has_machines and "live_migration" not in plan.timing.stated and seen & {Command, ClientAccess, GroupOwner}:
        assumed = "a live migration takes 10 seconds"
        others = {
            "With 5 minutes": with_timing(plan, live_migration=5 * MINUTE),
            "With 1 second": with_timing(plan, live_migration=SECOND),
        }
        yield AssumedSetting(
            MIGRATION_TIME,
            assumed,
            "'live_migration' under 'timing:'",
            others,
            _suggest("timing: {live_migration: 30s}"),
        )

    if plan.since("2012 R2") and "protected_network" not in plan.timing.stated and ClientAccess in seen:
        assumed = "a disconnected virtual machine is noticed after 1 minute"
        others = {"With 1 second": with_timing(plan, protected_network=SECOND)}
        yield AssumedSetting("timing.protected_network", assumed, "'protected_network' under 'timing:'", others)


def _has_default_release(scenario: Scenario) -> bool:
    plan = scenario.cluster
    if scenario.origin.release or scenario.generation or plan.collected:
        return False
    return scenario.origin.is_default or plan.release == GENERATIONS[Profile.WSFC].release


def _vary_thresholds(plan: ClusterPlan) -> AssumedSetting:
    names = list_assumed_thresholds(plan)
    others = {}
    for count in 30, 10:  # facts 211, 239
        far = {name: Value.dword(count) for name in names if name in CROSS_SUBNET}
        others[f"With {count}"] = with_timing(replace(plan, properties=plan.properties | far), heartbeats_missed=count)

    assumed = f"a node is removed after {plan.timing.counts['heartbeats_missed']} missed heartbeats"
    setting = "'heartbeats_missed' under 'timing:' (SameSubnetThreshold)"
    if crosses_subnets(plan):
        setting = " and ".join(f"'{name}'" for name in names) + " under 'properties:'"
    return AssumedSetting(HEARTBEATS.key, assumed, setting, others)


_WITNESSES = {
    Model.NODE_MAJORITY: "Without a witness",
    Model.NODE_AND_SHARE: "With a file share witness",
    Model.NODE_AND_DISK: "With a disk witness that scripts can see",
    Model.CLOUD: "With a cloud witness",
}


def _vary_witness(plan: ClusterPlan, *, is_asked: bool) -> AssumedSetting:
    """`is_asked`: a script looks for the witness, so its kind matters too."""
    models = [Model.NODE_MAJORITY if plan.quorum.has_witness else Model.NODE_AND_SHARE]
    if is_asked:
        models += (model for model in _WITNESSES if model is not Model.CLOUD or plan.since("2016"))
    return AssumedSetting(
        "quorum.model",
        "the cluster has a disk witness" if plan.quorum.has_witness else "the cluster has no witness",
        "'model' under 'quorum:'",
        {_WITNESSES[model]: replace(plan, stated_quorum=replace(plan.stated_quorum, model=model)) for model in models},
        _suggest(f"quorum: {{model: {plan.quorum.model}}}"),
    )


def _list_assumed_parameters(plan: ClusterPlan, seen: set[object]) -> Iterator[AssumedSetting]:
    """Yield the assumed private properties. All resources that lack one get the same other value."""
    instances = [
        name
        for name in plan.resources
        if health.has_health_check(plan, name) and not health.is_group(plan, name)
        if health.HEALTH_CHECK not in health.read_settings(plan, name)
    ]
    if instances and seen & {FaultKind.HANG, FaultKind.FREEZE}:
        defaults = health.OTHER_INSTANCE_DEFAULT, default_value(plan, health.HEALTH_CHECK)
        values = {f"With {number}": Value.dword(number) for number in defaults}
        yield _vary_parameter(plan, health.HEALTH_CHECK, "HealthCheckTimeout of {} is a default", instances, values)

    machines = (name for name in find_pause_limits(plan) if plan.resources[name].is_machine)
    unstated = [name for name in machines if ACTION not in plan.resources[name].properties]
    if unstated and CriticalPause in seen:
        values = {"Without a pause": Value.sz("None")}
        yield _vary_parameter(plan, ACTION, "a loss of storage pauses {}", unstated, values)

    addresses = [name for name, networks in plan.address_networks.items() if len(networks) > 1]
    if addresses and seen & _SILENT_FAULTS:
        values = {f"If it needs only {network}": Value.sz(network) for network in plan.client_networks}
        setting = _vary_parameter(plan, "parameters.Network", "{} needs every client network", addresses, values)
        first_network = quote_yaml(plan.client_networks[0])
        line = f"resources: {{{quote_yaml(addresses[0])}: {{parameters: {{Network: {first_network}}}}}}}"
        yield replace(setting, remedy=_suggest(line, "to the role"))


def _vary_parameter(
    plan: ClusterPlan, key: str, template: str, resources: list[str], values: dict[str, Value]
) -> AssumedSetting:
    parameter = key.removeprefix("parameters.")
    others = {phrase: with_parameter(plan, resources, parameter, value) for phrase, value in values.items()}
    setting = f"'{parameter}' under the resource's 'parameters:'"
    return AssumedSetting(key, template.format(summarize_names(resources)), setting, others)


def with_parameter(plan: ClusterPlan, resources: Iterable[str], parameter: str, value: Value) -> ClusterPlan:
    planned = (plan.resources[name] for name in resources)
    return with_resources(plan, (replace(each, properties=each.properties | {parameter: value}) for each in planned))


def with_timing(plan: ClusterPlan, **stated: int) -> ClusterPlan:
    return replace(plan, timing=plan.build_timing({**plan.timing.stated, **stated}))
