"""Which pairs of failures a review tries, and how far apart they are."""

from failsim.api import load_designs
from failsim.design.failures import list_combinations, settle_time


def load_design(**more):
    cluster = {
        "release": 2022,
        "nodes": ["A", "B", "C"],
        "sites": {"East": ["A"], "West": ["B"], "North": ["C"]},
        "quorum": {"model": "NodeMajority"},
        "groups": {"Web": {"resources": {"Web": {}}}},
    }
    (design,) = load_designs({"cluster": cluster | more})
    return design


def test_a_second_failure_is_tried_only_if_it_can_change_something():
    tried = set(map(str, list_combinations(load_design())))
    assert {"node A, then link East-West", "site North, then link East-West", "site East, then node B"} <= tried
    assert not {"site East, then link East-West", "site East, then node A"} & tried


def test_the_second_failure_waits_for_a_slow_start():
    twenty_minutes = 20 * 60_000_000
    assert settle_time(load_design().scenario.cluster) < twenty_minutes
    assert settle_time(load_design(timing={"resource_online": "20min"}).scenario.cluster) > twenty_minutes
