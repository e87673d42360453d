"""A run starts with the core group on the node that holds the witness."""

import pytest

import failsim
from tests.smoke.tables import CLOUD_WITNESS, cluster, scenario
from tests.support.runs import run_once


@pytest.mark.slow
@pytest.mark.parametrize("preferred", [[], ["A"], ["B"], ["C", "B"]])
@pytest.mark.parametrize("holder", range(3))
def test_the_core_group_starts_with_the_witness(preferred, holder):
    core = {"preferred_owners": preferred, "resources": {"Core": {"type": "Generic Service"}}}
    layout = cluster("ABC", quorum=CLOUD_WITNESS, groups={"Cluster Group": core})
    loaded = failsim.loads(scenario("steps: [{fault: crash, node: A}]", layout))
    begin = run_once(loaded, choices={"witness-holder/1": holder}).history[0]
    assert begin.groups["Cluster Group"].owner == begin.quorum_owner == "ABC"[holder]
