"""Clustered replicas and copies with their own modes against the independent reference, after each event."""

from __future__ import annotations

import json
from collections import Counter
from unittest.mock import patch

import pytest

from tests import sizes
from tests.laws.realistic.observer import Observer
from tests.reference import replicas
from tests.reference.standby_sites import GAP_HOURS, generate, to_scenario
from tests.support.runs import run_plainly

GAP = GAP_HOURS * 3_600_000_000


def differences(cluster, events) -> list[str]:
    """Return the differences after the first event that has any."""
    history = run_plainly(to_scenario(cluster, events)).history
    model, seen = replicas.ReplicaModel(cluster), Observer(history[0])
    for number, event in enumerate([{}, *events]):
        for each in history:
            if each.at // GAP == number:
                seen.read(each)
        owners = {role: seen.owners[role] for role in model.hosts}
        hosts = {role: owner if seen.is_online(role) else None for role, owner in owners.items()}
        model.apply(event)
        if found := [f"after event {number}, {each}" for each in model.settle(hosts, owners)]:
            return found
    return []


def check_seed(seed: int) -> Counter[str]:
    cluster, events = generate(seed)
    found = differences(cluster, events)
    assert not found, "\n".join([*found, json.dumps(to_scenario(cluster, events))])
    return Counter({"with clustered replicas" if "sql_server" in cluster else "with three copies": 1})


@pytest.mark.parametrize("seed", range(1, sizes.REPLICAS + 1))
def test_reference_agrees_on_replicas_and_copies(seed: int) -> None:
    check_seed(seed)


MISTAKES = {
    (replicas.Storage, "list_automatic"): lambda self: set(self.sites),
    (replicas.Storage, "write"): lambda self: None,
    (replicas.Storage, "take_over"): lambda self, node: None,
    (replicas.Group, "allows_planned"): lambda *_: True,
    (replicas.Group, "allows_automatic"): replicas.Group.allows_planned,
}


@pytest.mark.slow
@pytest.mark.long
@pytest.mark.parametrize(("owner", "rule"), MISTAKES)
def test_each_rule_decides_some_scenario(owner: type, rule: str) -> None:
    def is_noticed(cluster, events) -> bool:
        with patch.object(owner, rule, MISTAKES[owner, rule]):
            is_different = bool(differences(cluster, events))
        return is_different and not differences(cluster, events)

    assert any(is_noticed(*generate(seed)) for seed in range(owner is replicas.Storage, 200, 2))
