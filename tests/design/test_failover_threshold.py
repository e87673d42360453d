"""A high FailoverThreshold adds no work for a role that no node can start, and changes no answer."""

import pytest

from failsim.design import searches
from failsim.design.diagram import build_diagram
from failsim.design.examples import build_example, build_scenario
from failsim.design.results import Survives
from failsim.history.service_state import ServiceState
from tests.design.small_designs import LAN, TWO_NETWORKS, WITNESS_APART, design, failure, on_san, role, searched


def bouncing(threshold, **storage):
    settings = on_san(**storage)
    settings["groups"]["App"]["properties"] = {"FailoverThreshold": threshold}
    return settings


@pytest.mark.sampled(one_in=3)
@pytest.mark.parametrize("threshold", [10, 50, 100, 1024])
def test_a_high_threshold_adds_no_events(threshold, monkeypatch):
    events, take = [], ServiceState.take
    monkeypatch.setattr(ServiceState, "take", lambda *args: events.append(args[1]) or take(*args))

    def count_events(allowed):
        events.clear()
        result = searched("storage SAN", **bouncing(allowed))
        build_diagram(result)
        answer = result.cells[0].roles["App"]
        assert (answer.survives, answer.reason) == (Survives.NO, "storage SAN was unavailable at 60 s")
        return len(events)

    assert 0 < count_events(threshold) <= count_events(2)


@pytest.mark.sampled(one_in=3)
@pytest.mark.parametrize(
    ("name", "settings", "expected"),
    [
        ("network LAN", bouncing(10, networks=["LAN"]) | {"networks": LAN}, Survives.NO),
        ("site West", bouncing(10, sites=["West"]) | {"sites": WITNESS_APART}, Survives.NO),
        ("network WAN", bouncing(10, networks=["WAN"]) | {"networks": TWO_NETWORKS}, Survives.NO),
        ("node A", bouncing(10), Survives.YES),
    ],
    ids=["network", "site", "storage-network", "survived"],
)
def test_the_reasons_are_those_of_the_stated_threshold(name, settings, expected, monkeypatch):
    (cell,) = searched(name, **settings).cells
    monkeypatch.setattr(searches, "limit_failovers", lambda scenario, _: scenario)
    assert cell.survives is expected
    assert (cell,) == searched(name, **settings).cells


def test_a_lost_role_keeps_its_threshold_if_it_affects_another_role():
    settings, rival = bouncing(10), {"AntiAffinityClassNames": ["Apart"]}
    settings["groups"]["App"]["properties"] |= rival
    settings["groups"]["Jobs"] = role("Queue") | {"properties": rival}
    of = design(nodes="ABC", **settings)
    lost = failure(of, "storage SAN")
    assert build_example(of, lost).cluster == build_scenario(of, lost).cluster
