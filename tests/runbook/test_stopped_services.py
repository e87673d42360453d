"""A direct stop of another service can move the role before an edit, in any phase of the health poll."""

from itertools import product

import pytest

from tests.smoke.tables import SERVICE, Script, app, cluster


@pytest.mark.slow
@pytest.mark.parametrize(("threshold", "action"), list(product((0, 1), (1, 2))))
def test_an_edit_after_a_direct_stop_of_another_service_is_lost_only_if_that_moves_the_role(
    threshold, action, tmp_path, monkeypatch
):
    monkeypatch.chdir(tmp_path)
    policy = {"RestartThreshold": threshold, "RestartAction": action}
    agent = {"parameters": {"ServiceName": "AgentSvc"}, "properties": policy}
    plan = cluster(groups=app(Svc=SERVICE, Agent=agent))
    result = Script("net stop AgentSvc; <edit>", None, None, cluster=plan).run()
    assert (result.passed is True) == ((threshold, action) != (0, 2))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "passed"),
    [
        ("net stop AgentSvc; <edit>; net start AgentSvc", True),
        ("net stop AgentSvc; <Disabled>; <edit>; <Manual>; net start AgentSvc", False),
        ("Stop-Service AgentSvc; sleep 4; Stop-Service AgentSvc; <edit>", False),
        ("Stop-Service AgentSvc; sleep 4; Stop-Service AgentSvc; sleep 30; <edit>", False),
    ],
)
def test_a_failed_restart_or_a_second_stop_can_move_the_role_before_an_edit(text, passed, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    # Finding the shortest example takes most of the time, and cannot change the verdict.
    monkeypatch.setattr("failsim.explore.checker.shortest._retime", lambda _searches, _outcome, witness, _: witness)
    for kind in ("Disabled", "Manual"):
        text = text.replace(f"<{kind}>", f"Invoke-Command A, B {{ Set-Service AgentSvc -StartupType {kind} }}")
    plan = cluster(groups=app(Svc=SERVICE, Agent={"parameters": {"ServiceName": "AgentSvc"}}))
    assert Script(text, None, None, cluster=plan).run().passed is passed
