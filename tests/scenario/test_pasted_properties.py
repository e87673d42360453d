"""Values are read as PowerShell, DSC and T-SQL write them, and a pasted property that matters is never dropped."""

import re

import pytest
from jsonschema import Draft202012Validator

import failsim
from failsim.scenario.editor_schema import schema
from failsim.stored.inputs import IS_TOKEN
from failsim.syntax.yaml_document import ScenarioError
from tests.support.yaml_data import parse_to_data

EDITOR = Draft202012Validator(schema())
ROLE = "roles: {Shop: {service: ShopSvc, %s}}"
MACHINE = "roles: {Guest: {type: Virtual Machine, resources: {Virtual Machine Guest: {%s}}}}"
REPLICA = "sql_server: {version: 2022, availability_group: Pay, replicas: {B: {%s}}}"


def to_text(cluster, more=""):
    return f"cluster: {{release: 2022, nodes: [A, B, C], {cluster}}}\n{more}"


def load(cluster, more=""):
    return failsim.loads(to_text(cluster, more))


def list_warnings(scenario):
    return [note.message.partition(": ")[2] for note in scenario.notes if note.is_warning]


@pytest.mark.parametrize(
    ("template", "typed", "standard"),
    [
        ("properties: {DynamicQuorum: %s}", "$false", "0"),
        ("properties: {DrainOnShutdown: %s}", "$False", "0"),
        ("properties: {PreventQuorum: %s}", "$TRUE", "1"),
        ("node_properties: {A: {NodeWeight: %s}}", "'$false'", "0"),
        ("quorum: {dynamic: %s}", "$false", "false"),
        ("defaults: {AutoFailbackType: %s}", "$true", "1"),
        ("quorum: {%s}", "QuorumType: NodeAndCloudMajority", "model: CloudWitness"),
        ("quorum: %s", "NoWitness", "NodeMajority"),
        (MACHINE, "parameters: {NotMonitoredInCluster: $true}", "parameters: {NotMonitoredInCluster: 1}"),
        (MACHINE, "properties: {NotMonitoredInCluster: $true}", "properties: {NotMonitoredInCluster: 1}"),
        (ROLE, "AutoFailbackType: $true", "AutoFailbackType: 1"),
        (ROLE, "FailbackWindowStart: 01:00", "FailbackWindowStart: 1"),
        (ROLE, "FailbackWindowEnd: '23:00:00'", "FailbackWindowEnd: 23"),
        (ROLE, "AntiAffinityClassNames: 'Web tier,Big, '", "AntiAffinityClassNames: [Web tier, Big]"),
        (ROLE, "AntiAffinityClassNames: $null", "AntiAffinityClassNames: null"),
        (ROLE, "Description: 0042", "Description: '0042'"),
        (ROLE, "Description: $true", "Description: '$true'"),
        (ROLE, "Description: {Team: Sales}", "Description: '{Team: Sales}'"),
        (REPLICA, "AvailabilityMode: AsynchronousCommit", "commit: asynchronous"),
        (REPLICA, "commit: SYNCHRONOUS_COMMIT, FAILOVER_MODE: AUTOMATIC", "commit: synchronous, failover: automatic"),
    ],
)
def test_another_spelling_means_the_same(template, typed, standard):
    scenario = load(template % typed)
    assert scenario.cluster == load(template % standard).cluster
    assert not list_warnings(scenario)
    EDITOR.validate(parse_to_data(scenario.text, ""))


def test_a_key_can_be_volatile_in_powershells_spelling():
    registry = r"registry: {all: {HKLM\SOFTWARE\Shop: {volatile: %s}}}"
    assert load("", registry % "$true").registry == load("", registry % "true").registry


def test_a_quoted_parameter_is_text():
    resource = load(MACHINE % "parameters: {Note: '$true'}").cluster.resources["Virtual Machine Guest"]
    assert resource.properties["Note"].plain() == "$true"


def test_a_failback_window_has_whole_hours():
    with pytest.raises(failsim.ScenarioError, match="is '01:30'; it must be a whole hour from 0 to 23"):
        load(ROLE % "FailbackWindowStart: 01:30")


@pytest.mark.parametrize(
    "printed", ["{K, L, M, Web...}", "{K, L, M, Web\u2026}", "[K, L, M, Web, ...]", "'K,L,M,Web...'"]
)
def test_a_list_that_is_cut_short_is_a_warning(printed):
    scenario = load(ROLE % f"properties: {{AntiAffinityClassNames: {printed}}}")
    assert scenario.cluster.groups["Shop"].properties["AntiAffinityClassNames"].plain() == ["K", "L", "M", "Web"]
    assert [text.startswith("the list AntiAffinityClassNames is cut short") for text in list_warnings(scenario)] == [
        True
    ]


# --- what a resource's properties say about its role --------------------------------------------------------------

PASTED = "roles: {Other: {}, Shop: {resources: {Svc: {properties: {%s}, %s}, Ip: {properties: {%s}}}, %s}}"


@pytest.mark.parametrize(
    ("parts", "owner", "warning"),
    [
        (("OwnerNode: b", "", "", ""), "B", None),
        (("", "", "OwnerNode: B", "preferred_owners: [C]"), "B", None),
        (("OwnerNode: B", "possible_owners: [B]", "OwnerNode: B", ""), "B", None),
        (("OwnerNode: B, OwnerGroup: Shop (PROD)", "", "", "owner: B"), "B", None),
        (("OwnerNode: B", "", "", "owner: C"), "C", "OwnerNode of 'Svc' is B, but its role starts on C"),
        (("OwnerNode: B", "", "OwnerNode: C", ""), "B", "OwnerNode of 'Ip' is C, but its role starts on B"),
        (("OwnerNode: Z", "", "", ""), "A", "unknown node 'Z'"),
        (("OwnerNode: [B]", "", "", ""), "A", "unknown node '['B']'"),
        (("", "", "", "GroupType: virtual machine"), "A", "add 'type: Virtual Machine'"),
        (("OwnerNode: B", "possible_owners: [A]", "", ""), "A", "B owns the group but is not a possible owner"),
        (("OwnerGroup: other", "", "", ""), "A", "OwnerGroup of 'Svc' is 'other', but it is listed in 'Shop'"),
        (("", "", "", "GroupType: VirtualMachine"), "A", "add 'type: Virtual Machine'"),
        (("ResourceType: Virtual Machine", "", "", "GroupType: VirtualMachine"), "A", None),
    ],
)
def test_a_pasted_owner_applies_and_a_conflict_is_an_error(parts, owner, warning):
    if warning:
        with pytest.raises(ScenarioError, match=re.escape(warning)):
            load(PASTED % parts)
    with IS_TOKEN.set(bool(warning)):
        scenario = load(PASTED % parts)
    assert scenario.cluster.first_owner("Shop") == owner
    assert list(scenario.cluster.groups) == ["Other", "Shop"]
    assert [warning in text for text in list_warnings(scenario)] == ([True] if warning else [])


@pytest.mark.parametrize(("override", "owner"), [("", "B"), ("roles: {Shop: {owner: C}}", "C")])
def test_a_scenario_can_override_a_pasted_owner(tmp_path, override, owner):
    (tmp_path / "cluster.yaml").write_text(to_text(PASTED % ("OwnerNode: B", "", "", "")), encoding="utf-8")
    scenario = failsim.loads(f"cluster: {{file: cluster.yaml, {override}}}", folder=tmp_path)
    assert (scenario.cluster.first_owner("Shop"), list_warnings(scenario)) == (owner, [])


# --- a volume by its path -----------------------------------------------------------------------------------------

VOLUMES = (
    "storage: {SAN: {}}, roles: {Cluster Virtual Disk (One): {type: Cluster Shared Volume, storage: SAN}, "
    "Cluster Virtual Disk (Two): {type: Cluster Shared Volume, storage: SAN}, "
    "Guest: {type: Virtual Machine, storage: '%s'}}"
)


def test_a_path_stands_for_its_volume():
    by_path, by_name = (
        load(VOLUMES % name, f"steps: [{{fault: unavailable, storage: '{name}'}}]")
        for name in (r"c:\clusterstorage\two\Guest", "Cluster Virtual Disk (Two)")
    )
    assert (by_path.cluster, by_path.steps) == (by_name.cluster, by_name.steps)


def test_an_unknown_path_gets_every_volume_as_advice():
    with pytest.raises(failsim.ScenarioError) as caught:
        load(VOLUMES % r"C:\ClusterStorage\Volume2")
    assert caught.value.problem.endswith("instead: 'Cluster Virtual Disk (One)', 'Cluster Virtual Disk (Two)' or 'SAN'")
