"""The values that a cluster property accepts."""

import pytest

import failsim
from tests.driver.small_cluster import errors, run


def test_a_threshold_cannot_be_zero():
    with pytest.raises(failsim.ScenarioError, match="out of range for property SameSubnetThreshold"):
        run("(Get-Cluster).SameSubnetThreshold = 0")


def test_a_period_can_be_zero():
    assert not any(errors(run("(Get-Cluster).ResiliencyDefaultPeriod = 0")))
