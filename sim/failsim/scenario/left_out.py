"""The failures that a real cluster can have, but that a design review or an uptime estimate does not include.

Also the rates that an estimate does include, in words.
"""

from collections.abc import Iterator
from itertools import groupby

from failsim.cluster.network import WITNESS
from failsim.cluster.plan import ClusterPlan
from failsim.history.notes import summarize_names
from failsim.scenario.model import FaultKind, Scenario
from failsim.scenario.operator import describe_span


def list_undeclared(plan: ClusterPlan) -> Iterator[str]:
    """Yield the components that cannot fail, because the cluster file does not have them."""
    stored = {resource.group for name, resource in plan.resources.items() if name in plan.storage_of}
    machines = {each.group for each in plan.resources.values() if each.is_machine}
    if not stored:
        yield "data storage (none is declared)"
    elif machines - stored:
        yield f"the storage of {summarize_names(sorted(machines - stored))} (not declared)"
    if not plan.declared_networks:
        yield "networks (none is declared)"


def list_unrated(scenario: Scenario) -> Iterator[str]:
    """Yield the components that have no failure rate of their own."""
    plan = scenario.cluster
    faults = [rate.act for rate in scenario.failure_rates]
    crashes = [fault for fault in faults if fault.kind is FaultKind.CRASH]
    kinds = {fault.kind for fault in faults}
    everywhere = [fault for fault in faults if not fault.target]
    components = (
        ("node", plan.nodes, {fault.node for fault in crashes}),
        ("site", dict.fromkeys(plan.sites.values()), {fault.site for fault in crashes}),
        ("storage", plan.all_storage, {fault.storage for fault in everywhere}),
        ("network", plan.declared_networks, {fault.network for fault in everywhere}),
    )
    for word, names, rated in components:
        if unrated := [f"{word} {name}" for name in names if name not in rated]:
            yield summarize_names(unrated)
    has_witness_rate = kinds & {FaultKind.SHARE_OFFLINE, FaultKind.QUORUM_OFFLINE}
    if plan.quorum.has_witness and WITNESS not in plan.storage_of and not has_witness_rate:
        yield "the witness"
    yield from list_undeclared(plan)
    if not any(fault.resource for fault in faults):
        yield "services that fail or hang"


def describe_rates(scenario: Scenario) -> Iterator[str]:
    """Yield a line for each entry of `failure_rates:`."""
    for _, entry in groupby(scenario.failure_rates, lambda rate: rate.name.partition("/")[0]):
        rate, *others = entry
        fault = rate.act
        target = f"each {'site' if fault.site else 'node'}" if others else fault.target
        sides = " | ".join(map(", ".join, fault.between))
        parts = fault.kind, fault.resource, fault.storage, fault.network, sides, target
        text = " ".join(filter(None, parts)).replace(WITNESS, "witness")
        text += f": mtbf {describe_span(rate.mtbf)}, repair {describe_span(fault.lasts or 0)}"
        if fault.site:
            text += "; the whole site is affected together"
        elif len(fault.nodes) > 1:
            text += "; these nodes fail together (for independent failures, use 'node: each' or separate entries)"
        if fault.manual_failover:
            text += (
                "; 'manual_failover' assumes an operator who responds at once, even if that loses data "
                "(replace it with 'operator: {responds_in: 30min}')"
            )
        yield text
