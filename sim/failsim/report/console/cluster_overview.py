"""Prints the cluster of a file without steps as it is simulated, and where each value comes from.

Names and units are those of Get-Cluster, Get-ClusterGroup and Get-ClusterResource, so that the reader can compare.
Timers that Windows has no property for are named as under `timing:`, except for `start` and `stop`.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator
from itertools import combinations
from operator import attrgetter

from rich.console import Console

from failsim.cluster import properties
from failsim.cluster.components import health
from failsim.cluster.database import TIME_UNITS
from failsim.cluster.generation import MILLISECOND, NEVER, SECOND
from failsim.cluster.network import WITNESS
from failsim.cluster.plan import GroupPlan, Policy, ResourcePlan, names_in
from failsim.cluster.profile import GENERATIONS, Span, longest, shortest
from failsim.cluster.transitions import initial_cluster
from failsim.commands.arguments import find_name
from failsim.declarations.durations import START, STOP
from failsim.declarations.replica_modes import FAILOVER_MODE
from failsim.declarations.resource_types import SHARED_VOLUME
from failsim.declarations.settings import SETTINGS, SINCE, effective_value, has_setting
from failsim.history.notes import summarize_names
from failsim.judge.wording import format_count, format_duration
from failsim.report.console.fact_lists import (
    BREAK,
    Facts,
    find_shared,
    group_by_value,
    join_facts,
    join_names,
    print_rows,
    print_table,
)
from failsim.report.console.terminal import print_paragraph
from failsim.scenario.model import Scenario
from failsim.syntax.sequences import distinct

DEFAULT, ASSUMED, GENERATED = "*?+"
LEGEND = "Values are set in the file, unless marked: * default, ? assumed, + generated."

MAX_RESOURCES = 30
"""In a cluster with more resources, similar roles get a line each."""

MAX_HELD = 8
"""If storage holds more resources, they are counted by type."""

_REPLICA_MODES = "synchronous, automatic failover", "synchronous, manual failover", "asynchronous, manual failover"
"""By the values of `Failover`."""


"""The timers of the resource's type, which apply if these properties are `NEVER`."""

_OTHER_PRODUCT = r"(?im)^[^#\n]*\b(?:release|os|version)\W+([\w ]*azure[\w -]+H\d)"
"""Finds a stated release such as Azure Local 23H2, which the plan has only as the closest Windows Server release."""


class ClusterOverview:
    """Prints the cluster of a scenario. `verbose`: with every value of every role and resource."""

    def __init__(self, scenario: Scenario, out: Console, *, verbose: bool) -> None:
        self.scenario = scenario
        self.out = out
        self.verbose = verbose
        self.plan = plan = scenario.cluster
        self.state = initial_cluster(plan)
        self.generation = GENERATIONS[plan.profile]
        self.shared: Facts = {}

        # A shared volume is simulated as a Physical Disk, so only its assumption identifies it.
        self.types = {name: each.type_name for name, each in plan.resources.items()}
        self.types |= {
            name: SHARED_VOLUME for each in plan.unsimulated if each.key == "storage" for name in each.holders
        }

    def show(self, policy: str) -> None:
        """`policy`: the restore policy of the run, which an option can override."""
        plan = self.plan
        out = self.out
        release = plan.release + _mark(self.scenario.origin.release == plan.release)
        if typed := re.search(_OTHER_PRODUCT, self.scenario.text):
            release = f"{typed[1]} (simulated as {release})"
        release += "" if policy == Policy.OVERWRITE else f", policy {policy}"
        print_paragraph(out, f"{self.scenario.file}: {plan.name or 'unnamed cluster'}, release {release}", style="bold")
        print_paragraph(out, LEGEND, style="dim")
        print_rows(out, self._list_cluster_rows())

        is_long = len(plan.resources) > MAX_RESOURCES and not self.verbose
        kinds = {name: self._describe_structure(name) if is_long else name for name in plan.groups}
        for roles in group_by_value(kinds).values():
            out.print()
            group = plan.groups[roles[0]]
            rows = {f"  {name}": self._describe_resource(plan.resources[name]) for name in group.resources}
            rows = {f"Role {group.name}": self._describe_role(group)} | rows
            print_rows(out, ((label, join_facts(facts, self.shared.items())) for label, facts in rows.items()))
            if roles[1:]:
                self._show_similar_roles(roles)
        out.print()

    # --- the cluster ----------------------------------------------------------------------------------------------

    def _list_cluster_rows(self) -> Iterator[tuple[str, str]]:
        plan = self.plan
        votes = self.state.view.votes
        quorum = plan.quorum
        stated = plan.stated_quorum
        written = self.scenario.origin.cluster
        for text, nodes in group_by_value({node: self._describe_node(node) for node in plan.nodes}).items():
            yield "Nodes", join_names(nodes) + text

        facts = {
            "": quorum.model + _mark(stated.model),
            "witness" if quorum.can_stop_witness else "quorum disk": quorum.witness
            and quorum.witness + _mark(stated.witness == quorum.witness),
            "witness in site": "".join(
                site for site, members in written.get("sites", {}).items() if find_name("witness", members)
            ),
            "WitnessDynamicWeight": "0 (derived)" if quorum.has_witness and not votes.witness else "",
            "DynamicQuorum": f"{quorum.dynamic:d}{_mark(stated.dynamic is not None)}" if plan.knows("dynamic") else "",
        }
        yield "Quorum", join_facts(facts | {format_count(votes.total, "vote"): "in total"})

        networks = (
            f"{name} {each.get('subnet', '')}".strip()
            + f": {each['role']}{' and redundant' if name in plan.redundant_networks else ''}"
            + self._describe_nodes_on(name)
            for name, each in written.get("networks", {}).items()
        )
        yield "Networks", f";{BREAK}".join(networks) or "one mixed network?"
        if others := [name for name, each in plan.subnets.items() if each.nodes and name not in plan.networks]:
            yield "Subnets", f";{BREAK}".join(name + self._describe_nodes_on(name) for name in others)
        for name in plan.storage:
            yield "Storage", self._describe_storage(name)
        yield from self._list_heartbeat_rows()

        # Heartbeats have their own rows, and isolation is shown with the roles.
        names = [name for name in SINCE if self.verbose or not re.match("Same|Cross|Resiliency", name)]
        facts = {name: "".join(names_in(plan.properties, name)) for name in names if has_setting(plan, name)}
        timers = (
            plan.timing.spans if self.verbose else plan.timing.stated.keys() - properties.timing_of(plan.properties)
        )
        yield (
            "Settings",
            join_facts(facts | {name: self._format_timer(name) for name in plan.timing.spans if name in timers}),
        )
        # Types and addresses are shown with the resources.
        unsimulated = (
            f"{name} of {summarize_names(each.holders)}"
            for each in plan.unsimulated
            if (name := each.key.partition(".")[2])
        )
        yield "Not simulated", f";{BREAK}".join(unsimulated)

        for label, rules in (
            ("Roles", map(self._read_failover_rules, plan.groups.values())),
            ("Resources", map(self._read_restart_rules, plan.resources.values())),
        ):
            if not self.verbose and (shared := find_shared([*rules])):
                self.shared |= shared
                yield label, f"unless listed below: {join_facts(shared)}"

    def _describe_node(self, node: str) -> str:
        """Return what follows the node's name. Nodes have no votes in the disk-only model."""
        vote = (
            "voting (NodeWeight 1*)" if node in self.state.view.votes.nodes else "no vote at present (DynamicWeight 0)"
        )
        if node in self.plan.quorum.without_vote:
            vote = "no vote (NodeWeight 0)"
        facts = {"site": self.plan.sites.get(node, ""), "": vote if self.state.view.votes.nodes else ""}
        return f";{BREAK}{join_facts(facts)}".rstrip(f";{BREAK}")

    def _describe_nodes_on(self, name: str) -> str:
        subnet = self.plan.subnets.get(name)
        if subnet and subnet.nodes:
            return f",{BREAK}on {join_names(subnet.nodes)}{' (inferred)' if subnet.is_inferred else ''}"
        return f", on all nodes{ASSUMED}" if len(self.plan.client_networks) > 1 else ""

    def _describe_storage(self, name: str) -> str:
        storage = self.plan.storage[name]
        held: Iterable[str] = dict.fromkeys(storage.witness if each == WITNESS else each for each in storage.holds)
        if len(storage.holds) > MAX_HELD and not self.verbose:
            types = Counter(self.types.get(each, each) for each in held)
            held = (f"{count} x {kind}".removeprefix("1 x ") for kind, count in types.items())
        facts = {
            "": name + " (pool)" * storage.pool + " (redundant)" * storage.redundant,
            "sites": join_names(storage.sites),
            "replication": storage.describe_replication(),
            "networks": join_names(storage.networks),
            "shared volume owners": join_names(
                f"{each} on {self.state.owner(each)}" for each in storage.holds if self.types.get(each) == SHARED_VOLUME
            ),
            "holds": join_names(held),
        }
        return join_facts(facts)

    def _list_heartbeat_rows(self) -> Iterator[tuple[str, str]]:
        plan = self.plan

        def describe(facts: Facts, missed: int) -> str:
            silence = missed * longest(plan.timing["heartbeat"])
            return join_facts(facts | {"detects a lost node in": _format_span(silence)})

        missed = plan.timing.counts["heartbeats_missed"]
        delay, threshold = (
            ("SameSubnetDelay", "SameSubnetThreshold") if plan.since("2008") else ("heartbeat", "heartbeats_missed")
        )
        count = f"{missed}{self._mark_setting('heartbeats_missed')}"
        yield "Heartbeats", describe({delay: self._format_timer("heartbeat", in_ms=True), threshold: count}, missed)

        pairs = {properties.name_heartbeat_settings(plan, *pair): pair for pair in combinations(plan.nodes, 2)}
        pairs.pop(properties.SAME_SUBNET, None)
        for names, (one, other) in pairs.items():
            stated = {
                name: f"{effective_value(plan, name)}{'' if name in plan.properties else '*'}"
                for name in reversed(names)
            }
            label = "Between subnets" if plan.sites.get(one) == plan.sites.get(other) else "Between sites"
            yield label, describe(stated, properties.heartbeat_threshold(plan, one, other))
        if not pairs and len(set(plan.sites.values())) > 1:  # nothing shows that the sites are separate subnets
            yield "Between sites", describe(dict.fromkeys(reversed(properties.CROSS_SUBNET), "not set*"), missed)

    # --- roles and resources --------------------------------------------------------------------------------------

    def _read_failover_rules(self, group: GroupPlan) -> Facts:
        """Return the values that every role has, so that those of the majority can be stated once."""
        plan = self.plan
        name = group.name
        values = {
            each: properties.group_property(plan, name, each) for each in self.generation.group if "Window" not in each
        }
        values["FailoverThreshold"] = properties.failover_threshold(plan, name)
        if has_setting(plan, "Priority"):
            values["Priority"] = properties.priority(plan, name)
        rules = {each: self._format_property(group, each, value) for each, value in values.items()}
        if window := properties.failback_window(plan, name):
            rules["AutoFailbackType"] += f"{BREAK}(FailbackWindowStart {window[0]}, FailbackWindowEnd {window[1]})"
        return rules

    def _read_restart_rules(self, resource: ResourcePlan) -> Facts:
        """As `_read_failover_rules`, for a resource."""
        rules = {}
        for name in self.generation.resource:
            value = properties.resource_property(self.plan, resource.name, name)
            rules[name] = self._format_property(resource, name, value)
            if (timer := SETTINGS[name].timer) and value == NEVER:
                rules[name] = self._format_timer(timer, in_ms=True)
        if "PendingTimeout" not in resource.properties:
            rules["PendingTimeout"] = self._format_timer("pending_timeout", in_ms=True)

        for title, timer in ("start", START), ("stop", STOP):
            mark = "" if timer in resource.timing else self._mark_setting(timer)
            rules[title] = _format_span(self.plan.timer_of(resource.name, timer)) + mark
            if unmeasured := self.plan.find_range(resource.name, timer):
                rules[title] = f"{format_duration(unmeasured.usual)} to {format_duration(unmeasured.slow)}{ASSUMED}"
        return rules

    def _describe_role(self, group: GroupPlan) -> Facts:
        plan = self.plan
        name = group.name
        facts = {
            "OwnerNode": plan.first_owner(name) + _mark(group.owner),
            "preferred": join_names(group.preferred_owners),
            "possible owners": self._list_if_limited(node for node in plan.nodes if self.state.may_own(node, name)),
        } | self._read_failover_rules(group)
        for each in "AntiAffinityClassNames", "PreferredSite":
            facts[each] = join_names(names_in(group.properties, each))

        if plan.since("2016") and any(each.is_machine for each in self._sort_resources(name)):
            seconds = properties.isolation_period(plan, name) // SECOND
            is_set = "ResiliencyPeriod" in group.properties or "ResiliencyDefaultPeriod" in plan.properties
            facts["isolation (ResiliencyPeriod)"] = f"{seconds} s{_mark(is_set or not seconds)}"
        return facts

    def _describe_resource(self, resource: ResourcePlan) -> Facts:
        plan = self.plan
        name = resource.name
        generated = self.scenario.generated
        needs = (f"({f'{BREAK}OR '.join(group)})" if group[1:] else group[0] for group in resource.requirements)
        limits = plan.get_limits(resource.group).resources[name]
        subnet = plan.subnet_of(name)
        is_assumed = resource.off_subnet and not resource.possible_owners and (subnet.is_inferred or not subnet.nodes)
        owners = (node for node in plan.nodes if limits.admits(node, plan.first_owner(resource.group)))
        address = "".join(names_in(resource.properties, "Address"))
        facts = {
            "": self.types[name] + (GENERATED if name in generated else ""),
            "simulated as": resource.stated_type and resource.type,
            "State": "" if resource.online else self.state.state_of(name),
            "Address": address + (GENERATED if f"{name}/Address" in generated else ""),
            "depends on": f"{BREAK}AND ".join(needs),
            "possible owners": self._list_if_limited(owners) + (ASSUMED if is_assumed else ""),
            "checkpoints": join_names(self._list_checkpoints(resource)),
        } | self._read_restart_rules(resource)

        if health.has_health_check(plan, name):
            stated = health.read_settings(plan, name)
            is_group = health.is_group(plan, name)
            for setting in health.SETTINGS:
                mark = _mark(setting in stated, is_assumed=setting == health.HEALTH_CHECK and not is_group)
                if is_group or setting != health.LEASE:
                    unit = " ms" if "Timeout" in setting else ""
                    facts[setting] = f"{effective_value(plan, setting, name)}{unit}{mark}"
        if name in plan.availability_groups:
            for node, instance in plan.list_first_replicas(resource.group).items():
                mode = plan.replica_modes[resource.group][node]
                replica = instance or node
                is_set = any(each.endswith((FAILOVER_MODE, f"Mode.{replica}")) for each in resource.properties)
                facts[f"replica {replica}"] = f"({_REPLICA_MODES[mode]}){_mark(is_set)}"
        if self.verbose:
            facts |= {each: value.show() for each, value in resource.properties.items() if each not in facts}
        return facts

    def _list_checkpoints(self, resource: ResourcePlan) -> Iterator[str]:
        """A key that has the same parent as the one before is written as `...\\Name`."""
        yield from ("unknown" for each in self.scenario.unknown_checkpoints if each.resource == resource.name)
        assumed = [each.key for each in self.scenario.assumed_checkpoints]
        parent = None
        usual_mark = "" if resource.lists_checkpoints else GENERATED
        for key in resource.checkpoints:
            mark = ASSUMED if key in assumed else usual_mark
            yield f"...\\{key.name}{mark}" if key.parent == parent and not self.verbose else f"{key}{mark}"
            parent = key.parent

    def _list_if_limited(self, nodes: Iterable[str]) -> str:
        text = join_names(nodes) or "none"
        return "" if text == join_names(self.plan.nodes) else text

    # --- similar roles --------------------------------------------------------------------------------------------

    def _sort_resources(self, role: str) -> list[ResourcePlan]:
        """Return the role's resources in an order that is the same for similar roles."""
        return sorted(
            map(self.plan.resources.__getitem__, self.plan.groups[role].resources), key=attrgetter("type_name")
        )

    def _describe_structure(self, role: str) -> str:
        """Return the types of the role's resources and their dependencies, which similar roles have in common."""
        resources = self._sort_resources(role)
        index = {each.name: number for number, each in enumerate(resources)}
        return str(
            [
                (self.types[each.name], sorted([index[name] for name in group] for group in each.requirements))
                for each in resources
            ]
        )

    def _show_similar_roles(self, roles: list[str]) -> None:
        """Print what differs between the roles, of which the first was printed in full."""
        columns: dict[str, Facts] = defaultdict(lambda: dict.fromkeys(roles, ""))
        for role in roles:
            facts = self._describe_role(self.plan.groups[role])
            seen: Counter[str] = Counter()
            for resource in self._sort_resources(role):
                seen[kind := self.types[resource.name]] += 1
                # Similar roles have the same types and dependencies.
                own = {"name": resource.name} | self._describe_resource(resource) | {"": "", "depends on": ""}
                if resource.name.endswith(f" {own['Address']}"):  # the name already has it
                    own["Address"] = ""
                label = f"{kind} {seen[kind]}" if seen[kind] > 1 else kind
                facts |= {f"{label} {name}": text for name, text in own.items()}
            for title, text in facts.items():
                pattern = re.sub(rf"(?<!\w){re.escape(role)}(?!\w)", "<role>", text)
                columns[title][role] = pattern

        print_paragraph(self.out, f"{len(roles)} roles are like this one, with their own name in place of {roles[0]}:")
        # The first columns are the likeliest to fit.
        order = sorted(columns, key=lambda title: not title.endswith(("OwnerNode", " name")))
        print_table(self.out, roles, {title: columns[title] for title in order})

    # --- values and their marks -----------------------------------------------------------------------------------

    def _format_property(self, holder: GroupPlan | ResourcePlan, name: str, value: int) -> str:
        text = "never" if value == NEVER else f"{value} {TIME_UNITS.get(name, '')}".rstrip()
        return text if name in holder.properties else text + self._mark_setting(name)

    def _format_timer(self, name: str, *, in_ms: bool = False) -> str:
        span = self.plan.timing[name]
        text = f"{span / MILLISECOND:.12g} ms" if in_ms and isinstance(span, int) else _format_span(span)
        return text + self._mark_setting(name)

    def _mark_setting(self, name: str) -> str:
        """Return the mark of a value that applies to the whole cluster: one under `timing:` or `defaults:`."""
        plan = self.plan
        generation = self.generation
        default = (generation.timers | generation.counts | generation.group | generation.resource).get(name)
        is_assumed = default is not None and generation.at(default, plan.release).assumed
        return _mark(name in plan.timing.stated or name in plan.defaults, is_assumed=is_assumed)


def _mark(is_set: object, *, is_assumed: bool = False) -> str:
    if is_set:
        return ""
    return ASSUMED if is_assumed else DEFAULT


def _format_span(span: Span) -> str:
    return " to ".join(format_duration(end, exact=True) for end in distinct((shortest(span), longest(span))))
