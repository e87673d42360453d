"""A cluster file with k independent mistakes gives k errors, each the one that its mistake gives alone."""

import random
from functools import cache

import pytest

from failsim.scenario.loader import load, loads
from failsim.syntax.yaml_document import ScenarioError

CLUSTER = r"""cluster:
  name: HQ-CLUSTER
  release: 2022
  sites: {East: [HQ-N1, HQ-N2], West: [DR-N1]}
  nodes: [HQ-N1, HQ-N2, DR-N1]
  starts_at: '14:30'
  quorum: {model: CloudWitness, without_vote: [DR-N1]}
  properties:
    SameSubnetThreshold: 10
    QuarantineDuration: 7200
    PreferredSite: East
  networks:
    LAN: {role: mixed}
    iSCSI: {role: none}
  storage:
    SAN: {holds: [ERP Data, Shares Disk, Orders Disk], networks: [iSCSI], sites: [East]}
  timing:
    resource_online: {between: [1s, 4s]}
    node_boot: 3min
  sql_server:
    - {version: 2019, instance: ERP, network_name: SQLERP, owner: HQ-N2, disks: [ERP Data], port: 50001}
  groups:
    SQL Server (ERP):
      preferred_owners: [HQ-N2, HQ-N1]
      properties: {FailoverPeriod: 6}
      resources:
        Backup Agent: {depends_on: [SQL Server (ERP)]}
    Shares:
      owner: HQ-N1
      properties: {AutoFailbackType: 1, FailbackWindowStart: 22, FailbackWindowEnd: 5}
      resources:
        Shares Disk: {type: Physical Disk, timing: {resource_offline: 9s}}
        Shares East: {type: IP Address, possible_owners: [HQ-N1, HQ-N2]}
        Shares West: {type: IP Address, state: Offline}
        Shares Name:
          type: Network Name
          depends_on: [[Shares East, Shares West]]
        File Server:
          type: File Server
          depends_on: [Shares Name, Shares Disk]
          properties: {RestartThreshold: 3}
    Orders:
      owner: HQ-N2
      resources:
        Orders Disk: {type: Physical Disk}
        Orders Service:
          depends_on: [Orders Disk]
          possible_owners: [HQ-N2, DR-N1]
          checkpoints: ['SOFTWARE\Contoso\Orders']
          needs: {HKLM\SOFTWARE\Contoso\Orders: {Port: 8080}}
          properties: {RestartAction: 2, ServiceName: OrderSvc}
    Reports:
      resources:
        Renderer: {depends_on: []}
        Portal: {depends_on: [Renderer]}
registry:
  all:
    HKLM\SOFTWARE\Contoso\Orders:
      Port: 8080
      Retries: 5
    HKLM\SOFTWARE\Contoso\Portal:
      Key: {type: REG_BINARY, data: 01 02}
  DR-N1:
    HKLM\SOFTWARE\Contoso\Site: {Name: West}
"""
STEPS = """steps:
  - {at: 10s, on: HQ-N1, do: Stop-ClusterResource Portal}
  - {at: +5s, on: HQ-N2, do: Stop-Service OrderSvc}
  - {fault: fail, resource: SQL Server Agent (ERP)}
  - {fault: crash, site: West}
expect:
  resources: {Renderer: Online}
"""

INDEPENDENT = [
    ("'14:30'", "'25:00'"),
    ("without_vote: [DR-N1]", "without_vote: [DR-N7]"),
    ("SameSubnetThreshold", "SameSubnetTreshold"),
    ("7200", "soon"),
    ("PreferredSite: East", "PreferredSite: North"),
    ("{role: mixed}", "{role: mixd}"),
    ("Shares Disk, Orders Disk]", "Shares Disk, Order Disk]"),
    ("[1s, 4s]", "[4s, 1s]"),
    ("3min", "180"),
    ("50001", "70000"),
    ("[HQ-N2, HQ-N1]", "[HQ-N2, HQ-N8]"),
    ("FailoverPeriod: 6", "FailoverPeriod: 6000"),
    ("[SQL Server (ERP)]", "[SQL Server (EPR)]"),
    ("owner: HQ-N1", "owner: HQ-N9"),
    ("FailbackWindowStart: 22", "FailbackWindowStart: 24"),
    ("resource_offline", "resource_ofline"),
    ("possible_owners: [HQ-N1, HQ-N2]", "possible_owners: [HQ-N1, HQ-N9]"),
    ("state: Offline", "state: Ofline"),
    ("[Shares Name, Shares Disk]", "[Shares Name, Share Disk]"),
    ("RestartThreshold", "RestartTreshold"),
    ("      owner: HQ-N2", "      ownr: HQ-N2"),
    ("[Orders Disk]", "[Orders Dsk]"),
    (r"['SOFTWARE\Contoso\Orders']", "[SOFTWARE/Contoso/Orders]"),
    ("RestartAction: 2", "RestartAction: 7"),
    ("depends_on: []", "depends_on: [Portal]"),
    ("      Port: 8080", "      Port: dword:00001f90"),
    ("Retries: 5", "Retries: -5"),
    ("01 02", "0g"),
    ("  DR-N1:", "  DR-N2:"),
    ("Stop-ClusterResource", "Stop-ClusterResorce"),
    ("{Renderer: Online}", "{Rendrer: Online}"),
]
FUNDAMENTAL = [
    ("release: 2022", "release: 2202"),
    ("release:", "relase:"),
    ("  sites: {", "  stes: {"),
    ("[HQ-N1, HQ-N2, DR-N1]", "[HQ-N1, HQ-N1, DR-N1]"),
    ("  networks:\n", "  netwrks:\n"),
    ("sql_server:", "sql_srver:"),
    ("version: 2019", "version: 2091"),
    ("instance: ERP", "instnce: ERP"),
    ("network_name: SQLERP", "name: SQLERP"),
    ("groups:", "grups:"),
    ("HQ-N2\n      resources:", "HQ-N2\n      resorces:"),
    ("Orders Disk: {type: Physical Disk}", "Orders Disk: 5"),
    ("ServiceName", "ServiceNam"),
    ("[HQ-N2, DR-N1]", "[HQ-N7, DR-N1]"),
    ("registry:", "registy:"),
    (r"    HKLM\SOFTWARE\Contoso\Orders:", r"    HKCU\SOFTWARE\Contoso\Orders:"),
    ("steps:", "stps:"),
]
"""Mistakes in parts on which others depend. They can hide an error, but must not cause one."""


def plant(mistakes, text=CLUSTER + STEPS):
    for old, new in mistakes:
        text = text.replace(old, new, 1)
    return text


@cache
def list_errors(*mistakes):
    with pytest.raises(ScenarioError) as caught:
        loads(plant(mistakes), file="x.yaml")
    return summarize(caught.value.split())


def summarize(errors):
    """Leave out the suggestions, which do not name an object that is itself invalid."""
    return [(each.line, each.problem.partition(";")[0]) for each in errors]


def test_the_cluster_is_valid():
    assert len(loads(CLUSTER + STEPS).steps) == 4


@pytest.mark.sampled(one_in=4)
@pytest.mark.parametrize("mistake", INDEPENDENT + FUNDAMENTAL, ids=lambda mistake: mistake[1])
def test_one_mistake_gives_one_error(mistake):
    ((line, _),) = list_errors(mistake)
    assert plant([mistake]).splitlines()[line - 1] != (CLUSTER + STEPS).splitlines()[line - 1]


@pytest.mark.sampled(one_in=15)
@pytest.mark.parametrize("seed", range(30))
def test_independent_mistakes_give_one_error_each(seed):
    mistakes = random.Random(seed).sample(INDEPENDENT, len(INDEPENDENT) - seed)
    assert list_errors(*mistakes) == sorted(list_errors(each)[0] for each in mistakes)


@pytest.mark.sampled(one_in=10)
@pytest.mark.parametrize("seed", range(30))
def test_no_error_follows_from_another(seed):
    mistakes = random.Random(seed).sample(INDEPENDENT + FUNDAMENTAL, 8)
    assert {line for line, _ in list_errors(*mistakes)} <= {list_errors(each)[0][0] for each in mistakes}


def test_a_misplaced_section_does_not_make_its_generated_names_unknown():
    steps = "steps: [{fault: fail, resource: SQL Server Agent}]"
    with pytest.raises(ScenarioError) as caught:
        loads(f"cluster: {{nodes: [N1]}}\nsql_server: {{version: 2019, network_name: SQL}}\n{steps}")
    assert (caught.value.line, caught.value.others) == (2, [])


def test_an_included_file_gives_all_its_errors_beside_those_of_the_scenario(tmp_path):
    mistakes = [each for each in INDEPENDENT if each[0] in CLUSTER]
    (tmp_path / "cluster.yaml").write_text(plant(mistakes, CLUSTER))
    (tmp_path / "test.yaml").write_text(f"cluster: cluster.yaml\nuntil: 5\n{STEPS}")
    with pytest.raises(ScenarioError) as caught:
        load(tmp_path / "test.yaml")
    *included, own = caught.value.split()
    assert summarize(included) == list_errors(*mistakes)
    assert (own.file, own.line) == (str(tmp_path / "test.yaml"), 2)
