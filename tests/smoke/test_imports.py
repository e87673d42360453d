"""A collected setting decides a result as it does in a cluster file."""

import json

import pytest
from click.testing import CliRunner

from failsim.cli import main
from tests.support.builder import fault
from tests.support.runs import run_once


@pytest.mark.parametrize(("period", "recovers"), [(600_000, True), (0xFFFFFFFF, False)])
def test_a_collected_resource_that_never_retries_stays_failed(tmp_path, period, recovers):
    properties = {"RestartAction": 1, "RestartThreshold": 0, "RetryPeriodOnFailure": period}
    manifest = {
        "nodes": [{"Name": name, "State": "Up", "Build": 20348} for name in "AB"],
        "groups": [{"Name": "Shop", "OwnerNode": "A"}],
        "resources": [{"Name": "Till", "OwnerGroup": "Shop", "State": "Online", "Properties": properties}],
    }
    (tmp_path / "cluster.json").write_text(json.dumps(manifest), encoding="utf-8")
    file = str(tmp_path / "cluster.yaml")
    assert CliRunner().invoke(main, ["import", str(tmp_path), "--out", file]).exit_code == 0

    steps = [fault("fail", resource="Till", at="10s"), {"wait": "20min"}]
    run = run_once({"cluster": file, "steps": steps, "expect": {"roles": {"Shop": {"online": True}}}})
    assert run.passed is recovers
