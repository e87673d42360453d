"""A clustered product may restore its own settings, so the same edit on every node proves nothing."""

import pytest

import failsim
from tests.judge.two_nodes import case

NFS = r"SOFTWARE\Microsoft\Server for NFS\CurrentVersion\Mapping"
SERVICES = r"SYSTEM\CurrentControlSet\Services"


def check(resource, key, nodes="AB", command="add {} /v Wait /d 2 /f", comment="", **options):
    cluster = case(beside={"Product": resource}, registry={"all": {rf"HKLM\{key}": {"Wait": "1"}}})
    lines = (comment + "reg " + command.format(rf'"\\{node}\HKLM\{key}"') for node in nodes)
    return failsim.check_procedure("change.cmd", cluster, text="\n".join(lines), **options)


@pytest.mark.parametrize("command", ["add {} /v Wait /d 2 /f", "delete {} /v Wait /f"])
@pytest.mark.parametrize("resource", [{"type": "Network File System"}, {"type": "NFS Share", "checkpoints": []}])
def test_a_setting_of_clustered_nfs_is_inconclusive(resource, command):
    result = check(resource, NFS, command=command)
    assert result.passed is None
    assert {entry.code for entry in result.verdict.unresolved} == {"wrong-key"}


def test_no_fix_repeats_an_nfs_setting_on_each_node():
    result = check({"type": "Network File System"}, NFS, nodes="A", fix=True)
    assert (result.fix.summary, result.fix.manual) == ((), True)
    assert r"HKLM\Cluster\ServerForNFS" in result.fix.refusal
    assert [write.advice for write in result.verdict.writes] == [()]


@pytest.mark.parametrize(
    ("resource", "key", "passed"),
    [
        ({"type": "iSCSI Target Server"}, r"SOFTWARE\Microsoft\iSCSI Target", None),
        ({"type": "Distributed File System"}, rf"{SERVICES}\Dfs\Parameters", None),
        ({"type": "Otter Database"}, r"SOFTWARE\Otter\Engine\Pool", None),
        ({"type": "Otter Database"}, r"SOFTWARE\WOW6432Node\Zoo Inc\otter", None),
        ({"type": "Otter Database"}, rf"{SERVICES}\OtterSvc\Parameters", None),
        ({"type": "Otter Database", "properties": {"ServiceName": "Odb"}}, rf"{SERVICES}\Odb\Parameters", None),
        ({"type": "Otter Database", "checkpoints": [r"SOFTWARE\Otter"]}, r"SOFTWARE\Otter\Engine", True),
        ({"type": "Otter Database"}, rf"{SERVICES}\OtterSvc", True),
        ({"type": "Otter Database"}, r"SOFTWARE\Heron\Database", True),
        ({"type": "Otter Mirror", "disk": True}, r"SOFTWARE\Otter\Engine", True),
        ({"type": "Network File System"}, rf"{SERVICES}\Tcpip\Parameters", True),
        ({"type": "Virtual Machine"}, r"SOFTWARE\Microsoft\Virtual Machine\Guest", True),
        ({"type": "Generic Service"}, NFS, True),
    ],
)
def test_only_the_keys_of_an_unknown_type_are_in_doubt(resource, key, passed):
    assert check(resource, key).passed is passed


@pytest.mark.parametrize(
    ("kind", "key", "rule"),
    [("Network File System", NFS, "wrong-key"), ("Otter Database", r"SOFTWARE\Otter\Engine", "unsupported-command")],
)
def test_the_suggested_comment_settles_it(kind, key, rule):
    assert f"ignore[{rule}]" in check({"type": kind}, key).verdict.unresolved[0].remedy
    assert check({"type": kind}, key, comment=f"rem failsim: ignore[{rule}] checked\n").passed is True
