"""A scenario without a title is not skipped silently."""

import pytest

from tests.pytest_plugin.conftest import QUIET


@pytest.mark.parametrize("frame", ["{}", "```yaml\n{}\n```"])
def test_a_scenario_that_starts_with_its_cluster_is_collected(pytester, frame):
    scenario = "cluster: cluster.yaml\nsteps: [{wait: 1s}]\nexpect: {quorum: kept}"
    pytester.makefile(".yaml", cluster="cluster: {nodes: [A, B]}", wait=frame.format(scenario))
    result = pytester.runpytest_inprocess(*QUIET, ".")
    result.assert_outcomes(passed=1)
