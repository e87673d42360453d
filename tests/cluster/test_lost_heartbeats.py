"""A node is removed after too many missed heartbeats, also if a lossy network has dropped them (fact 74)."""

import pytest

import failsim
from failsim.history import events
from tests.driver.small_cluster import build, select
from tests.support.builder import fault


@pytest.mark.quick(one_in=7)
@pytest.mark.parametrize("release", [2003, 2022])
@pytest.mark.parametrize("nodes", ["AB", "ABC"])
@pytest.mark.parametrize(("lasts", "removes"), [(15, False), (60, True)])
def test_a_node_is_removed_at_the_threshold(release, nodes, lasts, removes):
    scenario = build(
        fault("network-loss", at="1s", for_=f"{lasts}s", share="99%"), release=release, nodes=list(nodes), until="2min"
    )
    result = failsim.run(scenario, seed=1)
    assert [len(view.members) for view in select(result, events.View)[:1]] == [len(nodes) - 1] * removes
    assert bool(select(result, events.NodeState, state="Down")) == removes
