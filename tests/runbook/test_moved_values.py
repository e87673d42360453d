"""A move in the registry races with the cluster just as a copy and a deletion do."""

import pytest

from tests.smoke.tables import REGISTRY, SERVICE, Script, app, cluster

OTHER_ROLE = {"Other": {"owner": "A", "resources": {"Agent": {"checkpoints": [r"SOFTWARE\Agent"]}}}}
TWO_ROLES = cluster(
    groups=app(Svc=SERVICE) | OTHER_ROLE,
    registry={"all": REGISTRY["all"] | {r"HKLM\SOFTWARE\App\Old": {"Size": 1}}},
)
MOVES = {
    "value": (r"-ItemProperty <key> -Name Port -Destination HKLM:\SOFTWARE\Agent", "Remove-ItemProperty <key> Port"),
    "key": (r"-Item <key>\Old HKLM:\SOFTWARE\Agent", r"Remove-Item <key>\Old"),
}
SETTINGS = {
    "at rest": ("%s", True),
    "during a stop": ("<stop> -Wait 0; %s", False),
    "during a failover": ("Move-ClusterGroup App -Node B -Wait 0; %s", False),
    "in a parallel block": ("icm A, B { if ($env:COMPUTERNAME -eq 'A') { %s } else { <stop>; <start> } }", None),
}


@pytest.mark.slow
@pytest.mark.parametrize(("copy", "deletion"), MOVES.values(), ids=MOVES.keys())
@pytest.mark.parametrize(("script", "verdict"), SETTINGS.values(), ids=SETTINGS.keys())
def test_a_move_has_the_verdict_of_a_copy_and_a_deletion(copy, deletion, script, verdict, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for commands in (f"Move{copy}", f"Copy{copy}; {deletion}"):
        assert Script(script % commands, verdict, "", cluster=TWO_ROLES).run().passed is verdict, commands
