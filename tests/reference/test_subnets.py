"""Clusters in several subnets against the independent reference: before a fault, during it, and after its repair."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Iterator

import pytest

from failsim.history import events
from tests import sizes
from tests.laws.realistic.observer import replay
from tests.reference.subnets import SubnetModel
from tests.reference.zones import FAULT_MS, FAULTS, REPAIR_MS, generate
from tests.support.runs import run_once, run_plainly


def compare_state(model: SubnetModel, history, *, may_have_moved: bool = False) -> Iterator[str]:
    """Compare the state at the end of the history."""
    *_, (_, seen) = replay(history)
    members = {node for node, state in seen.nodes.items() if state == "Up"}
    if members not in (allowed := model.list_memberships()):
        yield f"members: simulator {sorted(members)}, reference {list(map(sorted, allowed))}"
        return

    for role in model.cluster["groups"]:
        online = {name for name in seen.list_resources(role) if seen.states[name] == "Online"}
        host = seen.hosts[f"{role}App"] if f"{role}App" in online else None
        hosts = model.list_hosts(role, members)
        if host not in hosts and not (may_have_moved and host and model.can_run(role, host, members)):
            yield f"host of {role}: simulator {host}, reference {hosts}"
        for address in sorted(online - {f"{role}App"}):
            if address not in model.usable_addresses(role, seen.hosts[address], members):
                yield f"address: {address} is online on {seen.hosts[address]}"


def differences(scenario, model_type: type[SubnetModel] = SubnetModel) -> list[str]:
    history = run_plainly(scenario).history
    healthy, faulty = (model_type(scenario["cluster"], fault) for fault in ({}, *scenario["steps"]))
    before, during = ([each for each in history if each.at < end * 1_000] for end in (FAULT_MS, REPAIR_MS))
    found = [f"before the fault, {each}" for each in compare_state(healthy, before)]
    may_have_moved = faulty.may_remove_working_nodes()
    found += [f"during the fault, {each}" for each in compare_state(faulty, during, may_have_moved=may_have_moved)]
    found += [f"after the repair, {each}" for each in compare_state(healthy, history, may_have_moved=True)]

    regroup = next((each.at // 1_000 for each in during if isinstance(each, events.Regroup)), None)
    if regroup != faulty.first_regroup() and not (regroup is None and faulty.may_stop_before_regroup()):
        found.append(f"first regroup: simulator {regroup} ms, reference {faulty.first_regroup()} ms")
    return found


def check_seed(seed: int) -> Counter[str]:
    scenario = generate(seed)
    found = differences(scenario)
    assert not found, "\n".join([*found, json.dumps(scenario)])
    return Counter([f"loss of the {FAULTS[seed % len(FAULTS)]}"])


@pytest.mark.parametrize("seed", range(sizes.SUBNETS))
def test_reference_agrees_on_subnets(seed: int) -> None:
    check_seed(seed)


def test_private_networks_that_are_not_stretched_keep_the_role_online() -> None:
    """This is the third workaround in the source [vlan] of the model."""
    networks = {
        "PublicA": {"role": "mixed", "subnet": "10.0.0.0/24", "nodes": ["A"]},
        "PublicB": {"role": "mixed", "subnet": "10.0.1.0/24", "nodes": ["B"]},
        "PrivateA": {"role": "internal", "subnet": "10.1.0.0/24", "nodes": ["A"]},
        "PrivateB": {"role": "internal", "subnet": "10.1.1.0/24", "nodes": ["B"]},
    }
    cluster = {
        "release": 2019,
        "nodes": ["A", "B"],
        "quorum": {"model": "NodeAndFileShareMajority", "witness": r"\\FILES\Witness"},
        "networks": networks,
        "groups": {"G": {"owner": "A", "service": "App", "address": ["10.0.0.9", "10.0.1.9"]}},
    }
    fault = {"at": "60s", "fault": "unavailable", "network": "PublicB", "node": "B"}
    assert run_once({"cluster": cluster, "steps": [fault], "until": "10min"}).availability.roles["G"].online


MISTAKES = {
    "nodes_on": lambda self, network: set(self.nodes),
    "is_routed": lambda *_: False,
    "scope": lambda *_: "SameSubnet",
    "reaches_witness": lambda *_: True,
    "has_lost_its_routes": lambda *_: False,
    "can_run": lambda *_: True,
}


@pytest.mark.slow
@pytest.mark.parametrize("rule", MISTAKES)
def test_each_rule_decides_some_scenario(rule: str) -> None:
    mistaken = type("Mistaken", (SubnetModel,), {rule: MISTAKES[rule]})
    assert any(differences(each, mistaken) and not differences(each) for each in map(generate, range(400)))
