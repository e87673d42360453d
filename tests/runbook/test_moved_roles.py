"""A script's branch for a moved role is checked, whatever other resources the role has."""

import pytest

from tests.smoke.tables import FAIL, SERVICE, Script, app, cluster

ADDRESSES = {f"IP {node}": {"type": "IP Address", "possible_owners": [node]} for node in "AB"}
ROLES = {
    "plain": app(Svc=SERVICE),
    "offline resource": app(Svc=SERVICE, Old={"state": "Offline"}),
    "two subnets": app(**ADDRESSES, Svc=SERVICE | {"depends_on": [list(ADDRESSES)]}),
}


@pytest.mark.parametrize("groups", ROLES.values(), ids=ROLES.keys())
def test_the_branch_for_a_moved_role_is_checked(groups, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    text = "<edit>; if ((Get-ClusterGroup App).OwnerNode.Name -ne $env:COMPUTERNAME) { <unsafe edit> }"
    Script(text, FAIL, "unprotected", "the owner of App", cluster=cluster(groups=groups)).verify()
