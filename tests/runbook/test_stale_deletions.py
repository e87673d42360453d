"""A deletion must run on the owner node, even if it finds nothing to delete on a passive node."""

import pytest

from tests.smoke.tables import Script, cluster, reg_file

KEY = r"HKLM\SOFTWARE\App"
SUBKEY = KEY + r"\Sub"


@pytest.fixture(autouse=True)
def _in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


DELETIONS = {
    "value": ("reg import old.reg", (r"[HKEY_LOCAL_MACHINE\SOFTWARE\App\Sub]", '"Old"=-')),
    "key": ("reg import old.reg", (r"[-HKEY_LOCAL_MACHINE\SOFTWARE\App\Sub]",)),
    "all values": (f"reg delete {SUBKEY} /va /f", ()),
    "new key": (r"New-Item HKLM:\SOFTWARE\App\Sub -Force", ()),
}


@pytest.mark.parametrize(("command", "lines"), DELETIONS.values(), ids=DELETIONS.keys())
@pytest.mark.parametrize("on_passive", [{SUBKEY: {"Old": 1}}, {SUBKEY: {}}, {}], ids=["current", "no value", "no key"])
@pytest.mark.parametrize("node", "AB")
def test_a_deletion_passes_only_on_the_owner_however_stale_the_passive_node_is(command, lines, on_passive, node):
    registry = {"all": {KEY: {"Port": 80}}, "A": {SUBKEY: {"Old": 1}}, "B": on_passive}
    files = {"old.reg": reg_file(*lines)}
    result = Script(command, None, "", cluster=cluster(registry=registry), files=files, on=node).run()
    assert result.passed is (node == "A"), result.reasons
