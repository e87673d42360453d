"""Rules of explanations and warnings that no scenario of the library reaches."""

import failsim
from tests.support.runs import run_once

KEY = r"HKLM\SOFTWARE\App"
GROUPS = {
    "G": {"resources": {"App": {"checkpoints": [KEY]}}, "failover_threshold": 0},
    "H": {"resources": {"Other": None}},
}


def load(steps, **cluster):
    cluster = {"release": 2022, "nodes": ["A", "B", "C"], "groups": GROUPS, **cluster}
    return {"cluster": cluster, "registry": {"all": {KEY: {}}}, "steps": steps}


def test_a_loss_names_the_setting_that_prevents_the_save():
    steps = [{"do": f"reg add {KEY} /v Port /d 1 /f", "on": "A"}, {"wait": "1min"}, {"fault": "crash", "node": "A"}]
    (write,) = run_once(load(steps, engine={"saves_on_change": False})).writes
    assert "App was online, but this cluster does not save changes as they happen" in " ".join(write.why)


def test_the_move_of_another_role_does_not_reset_a_restart_count():
    fail, wait = {"fault": "fail", "resource": "App"}, {"wait": "1min"}
    moved, unmoved = (
        run_once(load([fail, wait, *between, wait, fail])).availability.roles["G"].outages[-1].reason
        for between in ([{"do": "Move-ClusterGroup H -Node B -Wait 0"}], [{"wait": "0s"}])
    )
    assert "RestartThreshold" in moved
    assert moved == unmoved


def test_writing_over_an_unlisted_value_is_no_change_of_type():
    text = f"reg add {KEY} /v Port /d 1 /f\nreg delete {KEY} /v Port /f"
    result = failsim.check_procedure("a.ps1", load([]), text=text)
    assert result.passed
    assert "changes type" not in str(result.to_json())
