"""A step can use what an earlier step creates, wherever that step is listed."""

import pytest

from failsim.syntax.yaml_document import ScenarioError
from tests.driver.small_cluster import KEY, errors, run
from tests.support.builder import do


@pytest.mark.parametrize(
    ("creates", "uses"),
    [
        ("Add-ClusterGroup Spare", "Remove-ClusterGroup Spare -Force"),
        ("Add-ClusterResource Spare -Group H -ResourceType 'Generic Service'", "Stop-ClusterResource Spare"),
        (f"reg export {KEY} Spare.reg", "reg import Spare.reg"),
    ],
    ids=["group", "resource", "file"],
)
def test_a_step_that_is_listed_later_must_run_earlier(creates, uses):
    assert errors(run(do(uses, at="20s"), do(creates, at="10s"))) == [None, None]
    with pytest.raises(ScenarioError, match="Spare"):
        run(do(uses, at="20s"), do(creates, at="30s"))
