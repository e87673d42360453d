"""A clustered instance gets a warning exactly if the file shows that its data disk does not move with it."""

import pytest

import failsim
from tests.support.runs import run_once

DTC = {"Disk D:": {"type": "Physical Disk"}, "DTC": {"depends_on": ["Disk D:"]}}


def instance(name="CRM", **settings):
    return {"version": 2022, "instance": name, "network_name": f"{name}SQL", "role": name} | settings


def document(*instances, **groups):
    listed = {name: {"resources": resources} for name, resources in groups.items()}
    cluster = {"release": 2022, "nodes": ["N1", "N2", "N3"], "sql_server": list(instances), "groups": listed}
    return {"cluster": cluster, "steps": [{"do": "Move-ClusterGroup CRM -Node N2"}]}


def list_warnings(*instances, **groups):
    return [note.text for note in run_once(document(*instances, **groups)).all_warnings]


@pytest.mark.parametrize(
    ("disks", "root", "groups", "problem"),
    [
        (["Log (L:)"], "E:\\", {}, "SQL Server (CRM) depends only on Log (L:)"),
        (["Disk L:", "Disk T"], "S:\\", {}, "SQL Server (CRM) depends only on Disk L:, Disk T"),
        (["Logs"], r"d:\Data", {"Other": DTC}, "Disk D: belongs to Other"),
        (["Logs"], "D:\\", {"CRM": DTC}, "SQL Server (CRM) does not depend on Disk D:"),
        ([], "E:\\", {"CRM": DTC}, "SQL Server (CRM) depends on none of the role's disks"),
    ],
)
def test_a_missing_data_disk_gets_a_warning(disks, root, groups, problem):
    (warning,) = list_warnings(instance(disks=disks, data_root=root), **groups)
    assert f", but {problem}. " in warning


@pytest.mark.parametrize(
    "settings",
    [
        {"disks": ["Data (E:)", "Log (L:)"], "data_root": r"e:\Mounts\Data"},
        {"disks": ["Cluster Disk 2", "Log (L:)"], "data_root": "E:\\"},
        {"disks": ["Disk A", "Disk B"], "data_root": "E:\\"},
        {"disks": ["Log (L:)"], "data_root": r"\\files\sql"},
        {"disks": ["Data (E:)"]},  # the default, S:, is only an example
    ],
)
def test_a_disk_that_may_have_the_data_gets_no_warning(settings):
    assert not list_warnings(instance(**settings), Other=DTC)
    (review,) = failsim.survive(document(instance(**settings)), classes="witness")
    assert not [note for note in review.notes if note.is_warning]


@pytest.mark.parametrize(
    ("first", "second", "count"),
    [(r"E:\Crm", r"e:\Erp", 2), ("E:\\", "F:\\", 0), (r"C:\ClusterStorage\V1", r"C:\ClusterStorage\V2", 0)],
)
def test_two_roles_cannot_have_their_data_on_one_drive(first, second, count):
    warnings = list_warnings(instance(data_root=first), instance("ERP", data_root=second))
    assert ["both keep their data on E:" in each for each in warnings] == [True] * count


def test_the_limit_on_automatic_replicas_applies_to_each_group_of_an_instance():
    groups = [
        {"version": 2014, "availability_group": name, "automatic_failover": name == "CRM"} for name in ("CRM", "HR")
    ]
    run = run_once(document(*groups) | {"steps": []})
    assert ["at most 2 automatic replicas in CRM" in note.text for note in run.all_warnings] == [True]
