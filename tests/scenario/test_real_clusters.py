"""A cluster file accepts what Windows prints, and says what it does not simulate."""

from textwrap import indent

import pytest

import failsim
from failsim.cluster import database
from failsim.cluster.network import WITNESS, Role
from failsim.declarations.properties import Situation, list_properties
from failsim.declarations.resource_types import ResourceType, find_type_name
from failsim.declarations.settings import SETTINGS, ObjectKind
from failsim.scenario.property_spelling import KEYS, SIMULATED
from failsim.syntax.dependency_expression import parse_dependency_expression
from tests.support.input_errors import list_errors
from tests.support.runs import run_once

CRASH = "{fault: crash, node: A}"


def load(cluster="", role="", resource="", steps="", others="", release=2022):
    """Load two nodes with the role G and its resource App. Each argument has further entries of a flow mapping."""
    resources = f"resources: {{App: {{{resource}}}, {others}}}"
    groups = f"groups: {{G: {{{resources}, {role}}}, H: {{owner: B, resources: {{Other}}}}}}"
    return failsim.loads(f"cluster: {{release: {release}, nodes: [A, B], {groups}, {cluster}}}\nsteps: [{steps}]")


def list_warnings(scenario):
    return [note.text for note in scenario.notes if note.is_warning]


def list_shown(scenario):
    return [note.key for note in run_once(scenario).scenario_notes if note.is_assumption and note.brief]


def error_of(**given):
    with pytest.raises(failsim.ScenarioError) as caught:
        load(**given)
    return caught.value.problem


# --- properties ---------------------------------------------------------------------------------------------------

PLACES = {
    ObjectKind.CLUSTER: ("cluster", "properties: {%s}"),
    ObjectKind.NODE: ("cluster", "node_properties: {A: {%s}}"),
    ObjectKind.NETWORK: ("cluster", "networks: {LAN: {role: mixed, properties: {%s}}}"),
    ObjectKind.ROLE: ("role", "properties: {%s}"),
    ObjectKind.RESOURCE: ("resource", "properties: {%s}"),
    ObjectKind.PRIVATE: ("resource", "parameters: {%s}"),
}


def load_with(kind, values):
    key, template = PLACES[kind]
    return load(**{key: template % ", ".join(f"'{name}': {value}" for name, value in values.items())})


@pytest.mark.parametrize("kind", ObjectKind)
def test_a_documented_property_is_an_assumption_exactly_if_it_is_relevant(kind):
    checked = {*SIMULATED[kind], *database.COMMON, "Name", *SETTINGS}
    if kind is ObjectKind.RESOURCE:
        checked.add("OwnerNode")
    if kind is ObjectKind.PRIVATE:
        checked -= {"HostRecordTTL", "ProbePort"}
    known = {name: each for name, each in list_properties(kind).items() if name not in checked}
    scenario = load_with(kind, dict.fromkeys(known, 77))
    assert not list_warnings(scenario)
    assumed = {each.key for each in scenario.cluster.unsimulated}
    assert assumed == {f"properties.{name}" for name, each in known.items() if each.when}


@pytest.mark.parametrize("kind", ObjectKind)
def test_a_default_is_not_mentioned(kind):
    defaults = {name: each.defaults[0] for name, each in list_properties(kind).items() if each.defaults}
    assert defaults
    assert not load_with(kind, defaults).cluster.unsimulated


@pytest.mark.parametrize("kind", ObjectKind)
def test_no_simulated_property_is_listed_as_not_simulated(kind):
    relevant = {name for name, each in list_properties(kind).items() if each.when}
    assert relevant.isdisjoint(KEYS.get(kind, ()))
    assert kind is ObjectKind.PRIVATE or relevant.isdisjoint(SIMULATED[kind])


PRINTED = r"""
AddEvictDelay                         : 60
AdministrativeAccessPoint             : ActiveDirectoryAndDns
CrossSubnetThreshold                  : 20
Description                           :
DynamicQuorum                         : 0
EnabledEventLogs                      : {Microsoft-Windows-Hyper-V-VmSwitch-Diagnostic,4,0xFFFFFFFD}
Id                                    : 11111111-2222-3333-4444-555555555555
LowerQuorumPriorityNodeId             : 0
Name                                  : CLU7
PreferredSite                         :
QuarantineThreshold                   : 0
RecentEventsResetTime                 : 3/4/2024 9:15:00 PM
ResiliencyLevel                       : IsolateOnSpecialHeartbeat
S2DCacheMetadataReserveBytes          : 34359738368
SameSubnetThreshold                   : 17
SharedVolumeCompatibleFilters         : {}
SharedVolumeSecurityDescriptor        : {1, 0, 4, 128...}
SharedVolumesRoot                     : C:\ClusterStorage
"""


def test_the_output_of_format_list_can_be_pasted():
    scenario = failsim.loads("cluster:\n  release: 2022\n  nodes: [A, B]\n  properties:" + indent(PRINTED, "    "))
    plan = scenario.cluster
    assert (plan.name, plan.quorum.dynamic, plan.timing.counts["heartbeats_missed"]) == ("CLU7", False, 17)
    assert plan.timing.counts["quarantine_threshold"] == 3
    assert plan.properties["ResiliencyLevel"].plain() == 1
    assert not list_warnings(scenario)


@pytest.mark.parametrize(
    "line",
    ["Ipv6Addresses : {fd00:1::, fe80::}", "Description   : Rack 4: it's new ", "Ipv6PrefixLengths : {64, 64}"],
)
def test_a_printed_value_need_not_be_valid_yaml(line):
    text = f"cluster:\r\n nodes: [A]\r\n networks:\r\n  LAN:\r\n   properties:\r\n    {line}\r\n    Role : Cluster\r\n"
    assert failsim.loads(text).cluster.networks == {"LAN": Role.INTERNAL}


def test_a_nodes_fault_domain_can_be_pasted():
    text = "cluster:\n nodes: [A]\n node_properties:\n  A:\n   FaultDomain : {Site:East, Rack:, Chassis:}"
    assert "FaultDomain (Site:East" in failsim.loads(text).cluster.unsimulated[0].text


def test_printed_properties_stand_for_keys():
    plan = load(
        cluster="node_properties: {b: {nodeweight: 0, Id: 5}}, properties: {LowerQuorumPriorityNodeID: 1}, "
        "networks: {LAN: {properties: {Role: ClusterAndClient}}, Private: {role: 1}, iSCSI: {role: None}}",
        role="properties: {OwnerNode: B, AntiAffinityClassNames: {Web, Mail}, Priority: 13000, IsCoreGroup: False}",
        resource="properties: {ResourceType: Netzwerkname, State: offline, SeparateMonitor: True}",
    ).cluster
    assert (plan.quorum.without_vote, plan.quorum.lower_priority) == (("B",), "A")
    assert list(plan.networks.values()) == [Role.MIXED, Role.INTERNAL, Role.NONE]
    assert plan.groups["G"].owner == "B"
    assert plan.groups["G"].properties["AntiAffinityClassNames"].plain() == ["Web", "Mail"]
    assert (plan.resources["App"].type, plan.resources["App"].online) == (ResourceType.NETWORK_NAME, False)


def test_a_nodes_id_need_not_be_its_position():
    cluster = "node_properties: {B: {Id: 5}}, properties: {LowerQuorumPriorityNodeId: %d}"
    assert load(cluster % 5).cluster.quorum.lower_priority == "B"
    assert "no node has the ID 2" in error_of(cluster=cluster % 2)


def test_the_printed_name_of_a_resource_is_not_its_computer_name():
    name = "Name (X): {type: Network Name, properties: {Name: Name (X)}, parameters: {Name: WEB}}"
    assert load(others=name).cluster.network_names == {"WEB": "Name (X)"}


@pytest.mark.parametrize(
    ("given", "problem"),
    [
        ({"cluster": "properties: {RouteHistoryLenght: 20}"}, "did you mean 'RouteHistoryLength'?"),
        ({"cluster": "node_properties: {A: {NodeWieght: 0}}"}, "did you mean 'NodeWeight'?"),
        ({"cluster": "node_properties: {C: {NodeWeight: 0}}"}, "unknown node 'C'"),
        ({"cluster": "node_properties: {A: {NodeWeight: 0}, B: {NodeWeight: 0}}"}, "at least one node must have"),
        ({"cluster": "node_properties: {A: {NodeWeight: 1}}, quorum: {without_vote: [A]}"}, "conflicts with 'without"),
        ({"cluster": "properties: {DynamicQuorum: 1}, quorum: {dynamic: false}"}, "conflicts with 'dynamic'"),
        ({"cluster": "networks: {LAN: {role: mixed, properties: {Metrik: 1}}}"}, "did you mean 'Metric'?"),
        ({"cluster": "networks: {LAN: {role: mixed, subnet: 10.0.0/33}}"}, "invalid subnet"),
        ({"role": "owner: A, properties: {OwnerNode: B}"}, "conflicts with the key 'owner'"),
        ({"resource": "properties: {FailoverThreshold: 2}"}, "is a property of a role, not of a resource"),
        ({"resource": "properties: {Qzx: 2}"}, "under 'parameters'"),
        ({"resource": "properties: {RestartThreshold: }"}, "is empty; it must be a number"),
        ({"resource": "properties: {RestartThreshold: true}"}, "expected a whole number"),
        ({"resource": "type: IP Address, disk: true"}, "only for a vendor's type"),
        ({"resource": "depends_on: '[X] or [Y] and [X]'", "others": "X, Y"}, "invalid dependency expression"),
        ({"resource": "depends_on: '[X] or [Z]'", "others": "X, Y"}, "unknown resource 'Z'"),
    ],
)
def test_a_mistake_is_still_an_error(given, problem):
    assert problem in error_of(**given)


@pytest.mark.parametrize(
    ("given", "warning"),
    [
        ({"resource": "type: Physcial Disk"}, "did you mean 'Physical Disk'?"),
        ({"resource": "parameters: {ServiceNam: x}"}, "did you mean 'ServiceName'?"),
        ({"resource": "timing: {resource_online: 90.000 ms}"}, "remove the point"),
        ({"resource": r"needs: {HKLM\A: {Port: null, Debug}}"}, "'Debug' has no value"),
    ],
)
def test_doubtful_input_is_an_error(given, warning):
    assert [warning in text for text in list_errors(load, **given)] == [True]


# --- an assumption is shown where it can matter -------------------------------------------------------------------

MOVE = "{do: Move-ClusterGroup G}"
SITUATIONS = {
    Situation.FREEZE: ({"cluster": "HangRecoveryAction: 0"}, "{fault: freeze, node: A}", CRASH),
    Situation.NETWORK: ({"cluster": "PlumbAllCrossSubnetRoutes: 1"}, "{fault: partition, node: A}", CRASH),
    Situation.WITNESS: ({"cluster": "WitnessDatabaseWriteTimeout: 5"}, "{fault: witness-offline}", CRASH),
    Situation.SHUTDOWN: ({"cluster": "DrainOnShutdown: 0"}, "{fault: reboot, node: A}", CRASH),
    Situation.NODE_STOP: ({"cluster": "S2DEnabled: 1"}, "{fault: freeze, node: A}", MOVE),
    Situation.NODE_START: ({"cluster": "PreventQuorum: 1"}, "{fault: crash, node: A, for: 30s}", CRASH),
    Situation.MOVE: ({"role": "LockedFromMoving: 1"}, MOVE, "{do: Move-ClusterGroup H}"),
    Situation.STORAGE: (
        {"resource": "type: Physical Disk, parameters: {SkipChkdsk: 1}"},
        "{fault: unavailable, storage: App}",
        MOVE,
    ),
    Situation.FAILURE: ({"resource": "DeadlockTimeout: 5"}, "{fault: hang, resource: App}", MOVE),
    Situation.START: ({"resource": "parameters: {RequireDNS: 1}"}, CRASH, "{do: Stop-ClusterResource App}"),
    Situation.STOP: ({"resource": "parameters: {OfflineAction: 2}"}, MOVE, "{fault: crash, node: B}"),
}


@pytest.mark.parametrize(
    "situation", [each for each in Situation if each not in (Situation.ALWAYS, Situation.SUBNET_MOVE)]
)
def test_an_assumption_is_shown_only_in_its_situation(situation):
    given, step, other_step = SITUATIONS[situation]
    (setting,) = load(**given).cluster.unsimulated
    assert situation in setting.when
    assert setting.key in list_shown(load(**given, steps=step))
    assert setting.key not in list_shown(load(**given, steps=other_step))


def test_a_search_shows_the_assumption_of_a_role_that_it_does_not_simulate():
    roles = {f"G{n}": {"resources": {f"R{n}": {"parameters": {"ProbePort": 59 * (n == 3)}}}} for n in range(4)}
    document = {
        "cluster": {"release": 2022, "nodes": ["A", "B"], "groups": roles},
        "may": [{"fault": "crash", "node": "A"}],
        "expect": {"roles": {"all": {"max_downtime": "5min"}}},
    }
    assert any(note.brief and "ProbePort (59) of R3" in note.text for note in failsim.check(document).scenario_notes)


@pytest.mark.parametrize(("more", "is_shown"), [("", True), ("CrossSiteThreshold: 9", False)])
def test_a_cross_subnet_threshold_does_not_apply_between_sites(more, is_shown):
    scenario = load(f"sites: {{E: [A], W: [B]}}, CrossSubnetThreshold: 3, {more}", steps=CRASH)
    assert ("properties.CrossSubnetThreshold" in list_shown(scenario)) == is_shown


def test_a_state_is_an_assumption_unless_the_resources_have_it():
    assert list_shown(load(role="properties: {State: PartialOnline}")) == ["properties.State"]
    assert not load(role="properties: {State: Offline}", resource="state: Offline").cluster.unsimulated


# --- types --------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize("kind", ResourceType)
def test_microsofts_types_need_no_note(kind):
    scenario = load(resource=f"type: {kind.lower()}")
    assert scenario.cluster.resources["App"].type is kind
    assert not scenario.cluster.unsimulated
    assert not [note for note in scenario.notes if note.key == "type"]


@pytest.mark.parametrize(
    ("typed", "kind"),
    [("Physischer Datentr\u00e4ger", "Physical Disk"), ("vm", "Virtual Machine"), ("Acme Queue", "Acme Queue")],
)
def test_other_names_of_a_type(typed, kind):
    assert find_type_name(typed) == kind


@pytest.mark.parametrize(("disk", "kind"), [("", "Generic Service"), ("disk: true", "Physical Disk")])
def test_a_vendors_type_says_how_it_is_simulated(disk, kind):
    scenario = load(resource=f"type: Acme Mirror, parameters: {{AutoFailover: 1}}, {disk}")
    assert scenario.cluster.resources["App"].type == kind
    assert ("App" in scenario.cluster.all_storage) == bool(disk)
    assert any(f"Acme Mirror of App behaves like a {kind}" in note.brief for note in scenario.notes)
    assert not list_warnings(scenario)


def test_a_script_sees_the_vendors_type():
    test = "if ((Get-ClusterResource | ? ResourceType -eq 'Acme Mirror').Name -ne 'App') { throw 'not found' }"
    result = run_once(load(resource="type: Acme Mirror", steps=f'{{script: "{test}"}}'))
    assert (result.passed, result.all_warnings) == (True, ())


def test_a_shared_volume_is_a_disk_that_only_the_roles_that_name_it_need():
    scenario = load(resource="type: Cluster Shared Volume", steps="{fault: fail, resource: App}")
    assert scenario.cluster.resources["App"].type is ResourceType.PHYSICAL_DISK
    assert "storage" in list_shown(scenario)


# --- releases, witnesses, dependencies and subnets ----------------------------------------------------------------


@pytest.mark.parametrize(
    ("typed", "release", "profile"),
    [
        ("Windows Server 2003 R2 Enterprise x64 Edition", "2003 R2", "nt4"),
        ("Windows 2000 Advanced Server SP4", "2000", "nt4"),
        ("Windows Server 2008", "2008", "wsfc"),
        ("Hyper-V Server 2019", "2019", "wsfc"),
        ("Azure Stack HCI 22H2", "2022", "wsfc"),
    ],
)
def test_releases(typed, release, profile):
    scenario = load(release=typed, steps=CRASH)
    assert (scenario.cluster.release, scenario.cluster.profile) == (release, profile)
    assert run_once(scenario).availability.roles["G"].outages


@pytest.mark.parametrize(("release", "model"), [(2022, "NodeAndDiskMajority"), (2003, "DiskOnly")])
def test_storage_holds_the_witness_under_its_own_name(release, model):
    scenario = load(f"quorum: {{model: {model}, witness: Q}}, storage: {{SAN: {{holds: [q]}}}}", release=release)
    assert scenario.cluster.storage["SAN"].holds == (WITNESS,)
    assert scenario.cluster.quorum.witness == "Q"
    assert not list_warnings(scenario)


@pytest.mark.parametrize(
    "typed",
    [
        "'[D] and ([X] or [Y])'",
        "'([D]) AND ([x] OR [y])'",
        "'(([D]) and (( [X] ) or ( [Y] )))'",
        "[D, '[X] or [Y]']",
        "[D, X or Y]",
    ],
)
def test_a_dependency_expression_equals_the_lists(typed):
    plan = load(resource=f"depends_on: {typed}", others="D, X, Y").cluster
    assert plan.resources["App"].requirements == (("D",), ("X", "Y"))


def test_a_resources_name_is_not_read_as_an_expression():
    plan = load(resource="depends_on: ['[X]', X or Y]", others="'[X]': , X or Y, X, Y").cluster
    assert plan.resources["App"].requirements == (("[X]",), ("X or Y",))


@pytest.mark.parametrize("text", ["[A] [B]", "[A] or", "[A] or ([B] and [C])", "[A] or [B] and [C]", "A"])
def test_an_invalid_expression(text):
    assert parse_dependency_expression(text) is None


def test_an_address_is_on_the_network_whose_subnet_has_it():
    networks = "E: {role: mixed, subnet: 10.1.0.0/16}, W: {role: mixed, Address: 10.2.0.0, AddressMask: 255.255.0.0}"
    addresses = ", ".join(f"IP{n}: {{type: IP Address, parameters: {{Address: 10.{n}.0.9}}}}" for n in (1, 2, 3))
    plan = load(f"networks: {{{networks}}}", others=addresses).cluster
    assert plan.address_networks == {"IP1": ("E",), "IP2": ("W",), "IP3": ("E", "W")}


def test_cluster_exe_sets_a_cluster_property_as_powershell_does():
    def outages(command):
        steps = f"{{do: '{command}'}}, {{at: 10s, fault: crash, node: A}}"
        return run_once(load(steps=steps)).availability.roles["G"].downtime

    changed = outages("cluster /prop SameSubnetThreshold=40:DWORD")
    assert changed == outages("(Get-Cluster).SameSubnetThreshold = 40") > outages("cluster /ver")


@pytest.mark.parametrize("assignment", ["FailoverPeriod=6:STRING", "FailoverPeriod=5000:DWORD"])
def test_a_format_does_not_change_the_type_or_range_of_a_common_property(assignment):
    assert "FailoverPeriod" in error_of(steps=f"{{do: 'cluster group G /prop {assignment}'}}")


def test_a_misplaced_property_is_an_error():
    with pytest.raises(failsim.ScenarioError, match="is a property of a resource, not of a cluster"):
        load(cluster="properties: {DeadlockTimeout: 5}")
