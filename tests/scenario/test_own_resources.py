"""The addresses, names and resources that a file gives replace those that `sql_server:` generates."""

import pytest

from failsim import ScenarioError, loads
from failsim.sql_server.instance import PRODUCT_KEY
from failsim.stored.inputs import IS_TOKEN
from tests.support.runs import run_once

INSTANCE = "version: 2019, network_name: VS, role: R"
GROUP = "version: 2022, availability_group: R, listener: LSN"
ADDRESS, NAME, ENGINE, AGENT = "SQL IP Address 1 (VS)", "SQL Network Name (VS)", "SQL Server", "SQL Server Agent"
IP, NETWORK_NAME, DISK = "type: IP Address", "type: Network Name", "type: Physical Disk"


def load(resources="", entry=INSTANCE, cluster="release: 2022", more=""):
    settings = f"nodes: [A, B], {cluster}, sql_server: {{{entry}}}, groups: {{R: {{resources: {{{resources}}}}}}}"
    return loads(f"cluster: {{{settings}}}\n{more}")


def requirements(scenario):
    """Return each resource's dependencies as an expression."""
    resources = scenario.cluster.resources
    return {name: " & ".join(map("|".join, each.requirements)) for name, each in resources.items()}


def offline(scenario):
    return [name for name, each in scenario.cluster.resources.items() if not each.online]


@pytest.mark.parametrize("section", ["parameters", "properties"])
def test_real_values_replace_generated_ones(section):
    scenario = load(
        f"{ADDRESS}: {{{section}: {{Address: 10.0.0.5}}}}, {NAME}: {{{section}: {{Name: VS, DnsName: vs}}}}, "
        f"{ENGINE}: {{{section}: {{InstanceName: MSSQLSERVER, VirtualServerName: VS}}}}"
    )
    resources = scenario.cluster.resources
    assert (resources[ADDRESS].read_property("Address"), resources[NAME].read_property("DnsName")) == ("10.0.0.5", "vs")
    key = PRODUCT_KEY / "MSSQL15.MSSQLSERVER" / "Cluster"
    assert scenario.registry["B"].value_at(key, "ClusterIpAddr").plain() == ["10.0.0.5"]
    assert (scenario.generated, scenario.remarks) == (("Cluster Disk 1", AGENT), ())


def test_generated_names_are_plain_strings():
    assert {type(name) for name in load().cluster.resources} == {str}


def test_an_invented_address_is_marked():
    assert load(entry=f"{INSTANCE}, disks: [D]").generated == (ADDRESS, f"{ADDRESS}/Address", NAME, ENGINE, AGENT)
    assert load(entry=f"{GROUP}, address: 10.0.0.5").generated == ("R_10.0.0.5", "R_LSN", "R")


@pytest.mark.parametrize(
    ("resource", "key", "origin"),
    [
        (ENGINE, "InstanceName", "instance"),
        (AGENT, "VirtualServerName", "network_name"),
        (NAME, "Name", "network_name"),
    ],
)
def test_a_contradiction_is_reported(resource, key, origin):
    problem = f"{key} is 'X', but '{origin}' is "
    with pytest.raises(ScenarioError, match=problem):
        load(f"{resource}: {{parameters: {{{key}: X}}}}")
    with pytest.raises(ScenarioError, match=problem):
        load(f"{resource}: {{properties: {{{key}: X}}}}")


def test_resources_are_recognized_by_type():
    scenario = load(
        f"Data: {{{DISK}}}, Mount: {{{DISK}, depends_on: [Data]}}, IP: {{{IP}}}, Virtual: {{{NETWORK_NAME}}}, "
        "Engine: {type: SQL Server}, Jobs: {type: SQL Server Agent}"
    )
    expected = {"Data": "", "Mount": "Data", "IP": "", "Virtual": "IP", "Jobs": "Engine"}
    assert requirements(scenario) == expected | {"Engine": "Virtual & Data & Mount"}
    assert (scenario.generated, scenario.cluster.network_names) == ((), {"VS": "Virtual"})
    assert scenario.cluster.resources["IP"].properties == {}
    assert {each.resources for each in scenario.assumed_checkpoints} == {("Engine", "Virtual")}


DTC = (
    f"DTC Disk: {{{DISK}}}, DTC IP: {{{IP}}}, VSDTC: {{{NETWORK_NAME}, depends_on: [DTC IP]}}, "
    "DTC: {type: Distributed Transaction Coordinator, depends_on: [VSDTC, DTC Disk]}"
)


def test_a_dtc_keeps_its_own_name_address_and_disk():
    found = requirements(load(DTC))
    assert (found[ENGINE], found[NAME], found["DTC"]) == (f"{NAME} & Cluster Disk 1", ADDRESS, "VSDTC & DTC Disk")
    found = requirements(load(f"{DTC}, Data: {{{DISK}}}, IP: {{{IP}}}, Virtual: {{{NETWORK_NAME}}}"))
    assert (found[ENGINE], found["Virtual"], len(found)) == ("Virtual & Data", "IP", 9)


def test_a_dtc_can_share_the_network_name():
    dtc = "DTC: {type: Distributed Transaction Coordinator, depends_on: [Name (VS)]}"
    assert requirements(load(f"{dtc}, Name (VS): {{{NETWORK_NAME}}}"))[ENGINE] == "Name (VS) & Cluster Disk 1"


def test_a_vendors_disk_replaces_the_default_one():
    assert requirements(load("Mirror: {type: Litware Volume, disk: true}"))[ENGINE] == f"{NAME} & Mirror"


def test_a_pasted_resource_name_is_no_contradiction():
    scenario = load(f"{NAME}: {{properties: {{Name: {NAME}}}}}")
    assert (scenario.remarks, scenario.cluster.network_names) == ((), {"VS": NAME})


def test_a_second_computer_name_replaces_nothing():
    scenario = load(f"Alias: {{{NETWORK_NAME}, parameters: {{Name: OLD}}}}")
    assert scenario.cluster.network_names == {"VS": NAME, "OLD": "Alias"}


def on(address, **more):
    return f"{IP}, parameters: {dict(Address=address, **more)}"


MASK = {"SubnetMask": "255.255.255.0"}


@pytest.mark.parametrize(
    ("entry", "resources", "expected", "stopped"),
    [
        ("address: [10.0.0.5, 10.1.0.5]", "", "R_10.0.0.5|R_10.1.0.5", ["R_10.1.0.5"]),
        ("address: [10.0.0.5, '2001:db8::5']", "", "R_10.0.0.5|R_2001:db8::5", []),
        ("address: [10.0.0.5, 10.1.0.5]", f"Y: {{{on('10.1.0.5')}}}", "R_10.0.0.5|Y", ["Y"]),
        ("address: 10.0.0.5", f"X: {{{IP}}}", "X", []),
        ("", f"X: {{{IP}}}, Y: {{{IP}}}", "X|Y", ["Y"]),
        ("", f"X: {{{IP}, state: Offline}}, Y: {{{IP}}}", "X|Y", ["X"]),
        ("", f"X: {{{IP}, possible_owners: [B]}}, Y: {{{IP}, possible_owners: [A]}}", "X|Y", ["X"]),
        ("", f"X: {{{on('10.0.0.5', **MASK)}}}, Y: {{{on('10.0.0.6', **MASK)}}}", "X & Y", []),
        ("", f"X: {{{on('10.0.0.5', **MASK)}}}, Y: {{{on('10.1.0.5', **MASK)}}}", "X|Y", ["Y"]),
        ("", f"X: {{{IP}}}, Y: {{{IP}}}, R_LSN: {{depends_on: [[X, Y]]}}", "X|Y", []),
        ("", f"Y: {{{IP}}}, R_LSN: {{depends_on: '[R_192.0.2.10] or [Y]'}}", "R_192.0.2.10|Y", []),
    ],
)
def test_addresses_of_a_listener(entry, resources, expected, stopped):
    scenario = load(resources, f"{GROUP}, {entry}")
    found = requirements(scenario)
    assert (found["R_LSN"], offline(scenario), scenario.remarks) == (expected, stopped, ())
    assert set(found) == {"R", "R_LSN", *expected.replace(" & ", "|").split("|")}


def test_server_2003_has_no_or_dependency():
    scenario = load(f"X: {{{IP}}}, Y: {{{IP}}}", cluster="release: 2003")
    assert (requirements(scenario)[NAME], offline(scenario)) == ("X & Y", [])


@pytest.mark.parametrize(
    ("entry", "resources", "problem"),
    [
        (f"{INSTANCE}, address: 10.0.0.5/24", "", "is not an IP address"),
        (f"{INSTANCE}, address: [10.0.0.5, 10.0.0.5]", f"X: {{{on('10.0.0.5')}}}", "resources once"),
        (f"{INSTANCE}, address: 10.0.0.5", f"X: {{{on('10.0.0.6')}}}", "resources once"),
        (f"{INSTANCE}, address: 10.0.0.5", f"{ADDRESS}: {{parameters: {{Address: 10.0.0.6}}}}", "but 'address' is"),
        ("version: 2022, availability_group: R, address: 10.0.0.5", "", "'address' requires 'listener'"),
        ("version: 2008 R2, availability_group: R", "", "need SQL Server 2012 or later"),
    ],
)
def test_errors(entry, resources, problem):
    with pytest.raises(ScenarioError, match=problem):
        load(resources, entry)


@pytest.mark.parametrize(
    ("cluster", "more"),
    [
        ("release: 2022", "steps: [{fault: fail, resource: cluster disk 1}]"),
        ("release: 2022", "steps: [{do: 'cluster res \"Cluster Disk 1\" /offline'}]"),
        ("release: 2022", "steps: [{on: A, shell: powershell, script: 'Stop-ClusterResource \"Cluster Disk 1\"'}]"),
        ("release: 2022", "expect: {resources: {Cluster Disk 1: {state: Online}}}"),
        ("storage: {SAN: {holds: [Cluster Disk 1]}}", ""),
    ],
)
def test_a_file_that_uses_a_generated_name_opens_only_in_a_token(cluster, more):
    with pytest.raises(ScenarioError, match=r"(?i)cluster disk 1"):
        load(f"Backup: {{{DISK}}}", cluster=cluster, more=more)
    with IS_TOKEN.set(True):
        scenario = load(f"Backup: {{{DISK}}}", cluster=cluster, more=more)
    assert requirements(scenario)[ENGINE] == f"{NAME} & Cluster Disk 1"


def test_the_default_disk_is_not_the_witness():
    quorum = "quorum: {model: NodeAndDiskMajority, witness: Cluster Disk 1}"
    plan = load(cluster=quorum).cluster
    assert (plan.resources[ENGINE].depends_on, plan.witness_resource) == ((NAME, "Cluster Disk 2"), None)

    second = "{version: 2019, instance: I2, network_name: V2}"
    plan = loads(f"cluster: {{nodes: [A, B], {quorum}, sql_server: [{{{INSTANCE}}}, {second}]}}").cluster
    assert [group.resources[0] for group in plan.groups.values()] == ["Cluster Disk 3", "Cluster Disk 2"]

    plan = load(cluster=f"{quorum}, storage: {{SAN: {{holds: [Cluster Disk 1]}}}}").cluster
    assert (plan.storage_of["Cluster Disk 2"], plan.witness_storage) == ("SAN", "SAN")


def two_groups(second=""):
    entries = f"{{{GROUP}, port: 1500}}, {{version: 2022, availability_group: S, listener: LSN2, owner: B, {second}}}"
    return f"cluster: {{release: 2022, nodes: [A, B], sql_server: [{entries}]}}\n"


def test_two_availability_groups_share_an_instance():
    script = 'Invoke-Sqlcmd -ServerInstance B "ALTER AVAILABILITY GROUP R FAILOVER"'
    steps = f"steps: [{{on: B, shell: powershell, script: '{script}'}}]\n"
    scenario = loads(two_groups() + steps + "expect: {roles: {R: {node: B}, S: {node: B}}}")
    assert scenario.registry["A"].value_at(PRODUCT_KEY, "InstalledInstances").plain() == ["MSSQLSERVER"]
    assert run_once(scenario).passed is True
    with pytest.raises(ScenarioError, match="'port' differs from that of 'R'"):
        loads(two_groups("port: 1600"))
