"""A cluster file gets a warning if a role cannot run, or does not start, where its author probably intends."""

import pytest

import failsim
from failsim.scenario.cases import with_owner
from tests.support.runs import run_once

SITES = """cluster:
  release: 2016
  nodes: [N1, N2]
  sites: {East: [N1], West: [N2]}
  roles:
    Shop:
      service: Web
      address: [10.1.0.40, 10.2.0.40]
      resources:
        Shop: {type: Network Name, depends_on: '[IP Address 10.1.0.40] and [IP Address 10.2.0.40]'}
"""
EVERYWHERE = "".join(f"        IP Address 10.{n}.0.40: {{possible_owners: [N1, N2]}}\n" for n in (1, 2))
MACHINES = """cluster:
  release: 2022
  nodes: [N1, N2]
  roles:
    DC1: {type: Virtual Machine, owner: N1, AntiAffinityClassNames: [DC]}
    DC2: {type: Virtual Machine, owner: n1, AntiAffinityClassNames: [dc]}
"""


def list_risks(scenario):
    return [note.text for note in scenario.notes if note.code == "risky-setting"]


def test_an_and_dependency_across_subnets_gets_a_warning():
    (warning,) = list_risks(failsim.loads(SITES))
    fixed = "'[IP Address 10.1.0.40] or [IP Address 10.2.0.40]'"
    assert f"Write an OR dependency: depends_on: {fixed}" in warning


@pytest.mark.parametrize(
    ("root", "count"),
    [(r"c:\Data", 1), (r"D:\Data", 0), (r"C:\ClusterStorage\Volume1", 0), ("C:/ClusterStorage/Volume1", 0)],
)
def test_an_instance_with_its_data_on_the_system_drive_gets_a_warning(root, count):
    instance = {"version": 2022, "network_name": "SQL", "disks": ["Backup"], "data_root": root}
    run = run_once({"cluster": {"release": 2022, "nodes": ["N1", "N2"], "sql_server": instance}})
    assert sum("on the system drive" in note.text for note in run.scenario_notes) == count


def test_roles_of_one_class_on_one_node_get_a_warning():
    (warning,) = list_risks(failsim.loads(MACHINES))
    assert "DC1, DC2 share a class in AntiAffinityClassNames, but N1 is the owner of each" in warning


@pytest.mark.parametrize(
    "text",
    [
        SITES.replace("] and [", "] or ["),
        SITES.replace("10.2.0.40", "10.1.0.41"),
        SITES.replace("  sites: {East: [N1], West: [N2]}\n", ""),
        SITES + "  networks: {LAN: {role: mixed, subnet: 10.0.0.0/8}}\n",
        SITES + EVERYWHERE,
        MACHINES.replace("owner: n1", "owner: N2"),
        MACHINES.replace("owner: n1, ", ""),
        MACHINES.replace("owner: n1", "owner: n1, state: Offline"),
        MACHINES.replace("[dc]", "[Web]"),
        MACHINES + "    DC3: {type: Virtual Machine, owner: N2, AntiAffinityClassNames: [DC]}\n",
    ],
)
def test_a_sound_or_unavoidable_placement_gets_no_warning(text):
    assert not list_risks(failsim.loads(text))


def test_an_owner_that_a_search_tries_gets_no_warning():
    assert not list_risks(with_owner(failsim.loads(MACHINES.replace("owner: n1", "owner: N2")), "DC2", "N1"))
