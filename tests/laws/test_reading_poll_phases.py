"""A verdict covers every phase of the health poll, whichever resource the poll finds failed."""

from itertools import product

import pytest

import failsim
from tests.design.builders import WITNESS_APART, document, role, searched
from tests.smoke.tables import SERVICE, Script, app, cluster


@pytest.mark.sampled(one_in=3)
@pytest.mark.parametrize("seconds", [7, 45, 70])
def test_no_moment_of_a_cut_link_to_storage_exceeds_the_reviewed_downtime(seconds):
    polls = dict.fromkeys(("LooksAlivePollInterval", "IsAlivePollInterval"), seconds * 1000)
    settings = {
        "sites": WITNESS_APART,
        "storage": {"SAN": {"holds": ["Data"], "sites": ["Third"]}},
        "groups": {"App": role("Data", type="Physical Disk", properties=polls)},
    }
    (cell,) = searched("link East-Third", **settings).cells

    for at in range(2 * seconds + 1, 3 * seconds, seconds // 3):
        cut = {"at": f"{at}s", "fault": "partition", "between": ["East", "Third"]}
        run = failsim.run(document(**settings) | {"steps": [cut], "until": "10min"})
        assert 0 < run.availability.roles["App"].downtime <= cell.downtime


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
