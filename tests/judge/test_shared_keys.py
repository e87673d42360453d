"""A key that two roles on different nodes have as a checkpoint."""

import pytest

import failsim


@pytest.mark.parametrize(("second_port", "is_kept"), [(8080, True), (9090, False)])
def test_an_edit_is_kept_if_the_other_checkpoint_has_equal_data(second_port, is_kept):
    resource = {"checkpoints": [r"SOFTWARE\App"]}
    groups = {f"G{node}": {"owner": node, "resources": {f"R{node}": resource}} for node in "AB"}
    registry = {"all": {r"HKLM\SOFTWARE\App": {"Port": 80}}}
    sim = failsim.Simulation({"cluster": {"nodes": ["A", "B"], "groups": groups}, "registry": registry})
    for node, port in (("A", second_port), ("B", 8080)):
        sim.do(rf"reg add HKLM\SOFTWARE\App /v Port /t REG_DWORD /d {port} /f", on=node)
        sim.advance("10s")
    assert (list(sim.result().writes)[-1].fate == "kept") == is_kept
