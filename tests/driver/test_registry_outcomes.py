"""The exact writes, errors and output of registry commands (facts 108 to 111, 116 and 191)."""

import pytest

from failsim.history import events
from failsim.registry import Value
from tests.driver.small_cluster import KEY, PS_KEY, answers, errors, run, script, select
from tests.support.builder import fault

REGISTRY = {"all": {KEY: {"Port": 80, "Name": "q"}, rf"{KEY}\Sub": {"Size": 1}, rf"{KEY}\Sub\Deep": {}}}
SAVE, EXPORT, RESTORE = f"reg save {KEY} backup", f"reg export {KEY} backup", f"reg restore {KEY} backup"


def list_writes(result):
    """Describe the writes of the last command, with paths relative to `KEY`."""
    writes = select(result, events.Write, command=select(result, events.Command)[-1].id)
    return [f"{each.change} {'/'.join((*each.key.names[2:], each.value or ''))}" for each in writes]


@pytest.mark.parametrize(
    ("commands", "writes"),
    [
        ([rf"New-Item {PS_KEY}\New\Child -Force"], ["create New/Child/"]),
        ([rf"Remove-Item {PS_KEY}\Sub\Deep"], ["delete Sub/Deep/"]),
        ([f"Rename-ItemProperty {PS_KEY} Port Gate"], ["set Gate", "delete Port"]),
        ([rf"Move-ItemProperty {PS_KEY} -Name Port -Destination {PS_KEY}\Sub"], ["set Sub/Port", "delete Port"]),
        ([rf"Copy-ItemProperty {PS_KEY} -Name Port -Destination {PS_KEY}\Sub"], ["set Sub/Port"]),
        ([rf"Copy-Item {PS_KEY}\Sub {PS_KEY}\New"], ["set New/Size"]),
        ([rf"Copy-Item {PS_KEY}\Sub {PS_KEY}\New -Recurse"], ["set New/Size", "create New/Deep/"]),
        ([rf"Copy-Item {PS_KEY}\Sub\Deep {PS_KEY}"], ["create Deep/"]),
        ([rf"Rename-Item {PS_KEY}\Sub\Deep New"], ["create Sub/New/", "delete Sub/Deep/"]),
        (
            [rf"Move-Item {PS_KEY}\Sub {PS_KEY}\New"],
            ["set New/Size", "create New/Deep/", "delete Sub/Deep/", "delete Sub/Size", "delete Sub/"],
        ),
        ([rf"reg copy {KEY}\Sub {KEY} /f"], ["set Size"]),
        ([rf"reg copy {KEY}\Sub {KEY} /s /f"], ["set Size", "create Deep/"]),
        ([EXPORT, f"reg add {KEY} /v New /f", "reg import backup"], []),
        (["Stop-ClusterResource App", SAVE, f"reg add {KEY} /v New /f", RESTORE], ["delete New"]),
    ],
)
def test_writes(commands, writes):
    result = run(*commands, registry=REGISTRY)
    assert not any(errors(result))
    assert list_writes(result) == writes


@pytest.mark.parametrize(
    ("commands", "error", "message"),
    [
        ([rf"New-Item {PS_KEY}\New\Child"], "FILE_NOT_FOUND", "cannot find"),
        ([rf"Set-ItemProperty {PS_KEY}\New Port 1"], "FILE_NOT_FOUND", "Cannot find path"),
        ([f"New-ItemProperty {PS_KEY} -Name Port -Value 1"], "ALREADY_EXISTS", "The property already exists"),
        ([f"Rename-ItemProperty {PS_KEY} Gate Door"], "FILE_NOT_FOUND", "Property Gate does not exist"),
        ([rf"Copy-Item {PS_KEY}\New {PS_KEY}\Sub"], "FILE_NOT_FOUND", r"App\New'"),
        ([rf"Copy-Item {PS_KEY}\Sub {PS_KEY}\New\Child"], "FILE_NOT_FOUND", r"App\New'"),
        ([rf"reg copy {KEY}\New {KEY} /f"], "FILE_NOT_FOUND", "registry key or value"),
        ([rf"reg export {KEY}\New backup"], "FILE_NOT_FOUND", "registry key or value"),
        ([rf"reg compare {KEY} {KEY}\New"], "FILE_NOT_FOUND", "registry key or value"),
        ([SAVE, rf"reg restore {KEY}\New backup"], "FILE_NOT_FOUND", "registry key or value"),
        ([EXPORT, RESTORE], "NOT_REGISTRY_FILE", "registry file"),
        ([EXPORT, {"do": "reg import backup", "on": "B"}], "FILE_NOT_FOUND", "written on A and is not on B"),
        (
            [{"do": "net stop clussvc", "on": "A"}, r"reg add HKLM\Cluster /v New /f"],
            "INVALID_PARAMETER",
            "parameter is incorrect",
        ),
    ],
)
def test_errors(commands, error, message):
    result = run(*commands, registry=REGISTRY)
    assert errors(result)[-1] == error
    assert message in answers(result)[-1].output


@pytest.mark.parametrize(
    ("kind", "old", "new", "expected"),
    [
        ("REG_EXPAND_SZ", "x", "5", Value.expand_sz("5")),
        ("REG_MULTI_SZ", ["x"], "y", Value.multi_sz(["y"])),
        ("REG_DWORD", 1, "'5'", Value.dword(5)),
        ("REG_DWORD", 1, "text", Value.sz("text")),
        ("REG_DWORD", 1, "'4294967296'", Value.sz("4294967296")),
        ("REG_QWORD", 1, "5", Value.qword(5)),
        ("REG_BINARY", "01 02", "255", Value.binary(b"\xff")),
        ("REG_BINARY", "01 02", "256", Value.dword(256)),
    ],
)
def test_set_item_property_keeps_the_type_if_the_data_fits(kind, old, new, expected):
    result = run(
        f"Set-ItemProperty {PS_KEY} Port {new}", registry={"all": {KEY: {"Port": {"type": kind, "data": old}}}}
    )
    assert [write.data for write in select(result, events.Write)] == [expected]


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        ("/s /v Size", ["Sub", "Size"]),
        ("/s /f S /k", ["Sub"]),
        ("/s /f S /d", []),
        ("/s /f Q /d", ["App", "Name"]),
        ("/s /f Q /d /c", []),
        ("/s /f Siz", ["Sub", "Size"]),
        ("/s /f Siz /e", []),
        ("/f Siz", []),
        ("/s /f * /t REG_SZ", ["App", "Name"]),
    ],
)
def test_a_search_lists_only_its_matches(options, expected):
    (answer,) = answers(run(f"reg query {KEY} {options}", registry=REGISTRY))
    lines = answer.output.partition("End of search")[0].splitlines()
    assert [line.split()[0].rpartition("\\")[2] for line in lines] == expected
    assert answer.status == (0 if expected else 1)


@pytest.mark.parametrize(
    ("change", "options", "marks", "status"),
    [
        (f"add {KEY} /v Port /d 1", "", "<>", 2),
        (f"add {KEY} /v Port /d 1", "/os", "=", 2),
        (f"add {KEY} /v Port /d 1", "/v Name /oa", "=", 0),
        (f"add {KEY} /v New", "", "<", 2),
        (f"delete {KEY} /v Port", "", ">", 2),
        (rf"delete {KEY}\Sub", "", "", 0),
        (rf"delete {KEY}\Sub", "/s", ">", 2),
    ],
)
def test_a_comparison_marks_the_side_that_has_an_entry(change, options, marks, status):
    _, answer = answers(run(f"reg {change} /f", rf"reg compare {KEY} \\B\{KEY} {options}", registry=REGISTRY))
    assert ("".join(line[0] for line in answer.output.splitlines()[:-2]), answer.status) == (marks, status)


@pytest.mark.parametrize(("lasts", "error"), [(1, None), (9, "ACCESS_DENIED")])
def test_an_open_subkey_blocks_a_restore(lasts, error):
    opened = fault("open-key", "B", at="0s", for_=f"{lasts}s", key=rf"{KEY}\Sub")
    assert errors(run(opened, {"at": "5s", "do": [SAVE, RESTORE], "on": "B"}, registry=REGISTRY)) == [None, error]


@pytest.mark.parametrize(
    ("before", "nodes", "error"),
    [("Move-ClusterGroup H -Node C", ["C"], None), ("Stop-ClusterGroup H", [], "BAD_NETPATH")],
)
def test_a_network_name_leads_to_its_owner_while_it_is_online(before, nodes, error):
    name = {"type": "Network Name", "parameters": {"Name": "SHOP"}}
    result = run(before, rf"reg add \\SHOP\{KEY} /v New /f", web=name)
    assert errors(result) == [None, error]
    assert [write.node for write in select(result, events.Write, rejected=False)] == nodes


@pytest.mark.parametrize(
    ("expression", "expected"),
    [
        (f"(Get-ChildItem {PS_KEY}).PSChildName", "Sub"),
        (f"(Get-ChildItem {PS_KEY} -Recurse).PSChildName", "Sub Deep"),
        ("(Get-ClusterResource Web | Get-ClusterParameter color).Value", "red"),
        ("(Get-ClusterResource Web | Get-ClusterParameter Color).ClusterObject.Name", "Web"),
        ("(Get-ClusterOwnerNode -Resource Web).OwnerNodes.Name", "A C"),
        ("(Get-ClusterResourceDependency App).DependencyExpression", "([Base])"),
        ("(Get-ClusterCheckpoint -ResourceName App).Name", r"SOFTWARE\App"),
        ("(Get-ClusterCheckpoint -ResourceName App -CheckpointName Other*).Name", ""),
        ("(Get-ClusterNode).NodeWeight", "1 1 0"),
        ("(Get-ClusterNode).DynamicWeight", "1 1 0"),
        ("(Get-ClusterQuorum).QuorumResource.Name", "Vote"),
        ("(Get-ClusterQuorum).QuorumType", "Majority"),
        ("(Get-Cluster).Name", "PROD"),
    ],
)
def test_a_script_writes_the_result_of_a_query(expression, expected):
    result = run(
        script(f'Set-ItemProperty {PS_KEY} Name "$({expression})"'),
        registry=REGISTRY,
        name="PROD",
        web={"possible_owners": ["A", "C"], "parameters": {"Color": "red", "Shape": "round"}},
        quorum={"model": "NodeAndDiskMajority", "witness": "Vote", "without_vote": ["C"]},
    )
    assert [write.data for write in select(result, events.Write)] == [Value.sz(expected)]
