"""Input that has several readings is either read as meant, or the result says what is assumed."""

import pytest

import failsim
from tests.support.input_errors import list_errors
from tests.support.runs import run_once

SITES = "sites: {East: [A], West: [B], North: [C]}"
ADDRESSES = "address: [10.1.0.9, 10.2.0.9, 10.3.0.9]"


def load(cluster, nodes="A, B, C", release=2022, steps="{fault: crash, node: B}"):
    return failsim.loads(f"cluster: {{release: {release}, nodes: [{nodes}], {cluster}}}\nsteps: [{steps}]")


def networks(*names):
    listed = (f"{name}: {{role: mixed, subnet: 10.{number}.0.0/16}}" for number, name in enumerate(names, 1))
    return f"networks: {{{', '.join(listed)}}}"


def list_warnings(scenario):
    return [note.text for note in scenario.notes if note.is_warning]


def list_shown(scenario, key):
    return [note.text for note in run_once(scenario).scenario_notes if note.key == key and note.brief]


def list_placements(scenario):
    """Return the nodes of each address, with a star if it starts online."""
    plan = scenario.cluster
    return [
        "".join(node for node in plan.nodes if node not in each.off_subnet) + "*" * each.online
        for each in plan.resources.values()
        if each.type == "IP Address"
    ]


@pytest.mark.parametrize(("listed", "count"), [("A", 0), ("Ab", 1), ("ABC", 0)])
def test_a_node_that_replicas_omits_gets_a_warning(listed, count):
    replicas = ", ".join(f"{node}: {{failover: automatic}}" for node in listed)
    for _ in range(2):  # the parsed document is shared between loads
        scenario = load(f"sql_server: {{version: 2022, availability_group: AG, replicas: {{{replicas}}}}}")
        assert ["omits C," in text for text in list_warnings(scenario)] == [True] * count


@pytest.mark.parametrize(
    ("cluster", "addresses", "placements", "is_assumed"),
    [
        (SITES, ADDRESSES, ["B*", "A", "C"], True),
        (f"{SITES}, {networks('North LAN', 'East LAN', 'West LAN')}", ADDRESSES, ["C", "A", "B*"], False),
        ("sites: {East: [A], West: [B, C]}", "address: [10.1.0.9, 10.2.0.9]", ["BC*", "A"], False),
        ("sites: {East: [A], West: [B, C]}", ADDRESSES, ["BC*", "A", "A"], True),
        (networks("LAN", "iSCSI"), "address: [10.1.0.9, 10.2.0.9]", ["ABC*", "ABC*"], True),
        ("", "address: [10.1.0.9, 10.2.0.9]", ["ABC*", "AC"], True),
    ],
)
def test_addresses_are_matched_to_sites(cluster, addresses, placements, is_assumed):
    scenario = load(f"roles: {{R: {{service: S, owner: B, {addresses}}}}}, {cluster}")
    assert list_placements(scenario) == placements
    assert bool(list_shown(scenario, "address")) == is_assumed

    offline = load(f"roles: {{R: {{service: S, owner: B, state: Offline, {addresses}}}}}, {cluster}")
    assert list_placements(offline) == [each.rstrip("*") for each in placements]


def test_two_nodes_with_two_addresses_need_no_assumption():
    scenario = load("roles: {R: {service: S, owner: B, address: [10.1.0.9, 10.2.0.9]}}", nodes="A, B")
    assert (list_placements(scenario), scenario.cluster.unsimulated) == (["B*", "A"], ())


def test_addresses_with_a_stated_state_keep_their_released_placement():
    offline = "{type: IP Address, state: Offline}"
    resources = f"I: {{type: IP Address}}, J: {offline}, K: {offline}, N: {{depends_on: [[I, J, K]]}}"
    scenario = load(f"{SITES}, roles: {{R: {{owner: B, resources: {{{resources}}}}}}}")
    assert list_placements(scenario) == ["B*", "AC", "AC"]
    assert any("J, K can come online on A, C" in text for text in list_shown(scenario, "address"))


@pytest.mark.parametrize(
    ("settings", "is_shown"),
    [
        ("SameSubnetDelay: 2000, SameSubnetThreshold: 15", True),
        ("SameSubnetDelay: 2000, SameSubnetThreshold: 10", False),
        ("SameSubnetThreshold: 30, CrossSiteThreshold: 40", False),
        ("SameSubnetThreshold: 30, site_aware: false", False),
        ("", False),
    ],
)
def test_default_heartbeats_between_sites_are_shown_beside_tuned_ones(settings, is_shown):
    assert bool(list_shown(load(f"{SITES}, roles: {{R: {{service: S}}}}, {settings}"), "sites")) == is_shown


@pytest.mark.parametrize(
    ("role", "name", "kind"),
    [
        ("type: Print Spooler", "print spooler", "Print Spooler"),
        ("service: S", "Generic Service", "Generic Service"),
        ("service: S, address: 10.1.0.9", "IP Address", "IP Address"),
    ],
)
def test_an_entry_named_like_a_generated_type_is_that_resource(role, name, kind):
    scenario = load(f"roles: {{R: {{{role}, resources: {{{name}: {{RestartThreshold: 7}}}}}}}}")
    assert [each.name for each in scenario.cluster.resources.values() if each.type == kind] == [name]
    assert len(scenario.cluster.resources) == len(load(f"roles: {{R: {{{role}}}}}").cluster.resources)
    assert not list_warnings(scenario)


def test_another_untyped_entry_of_a_short_role_is_an_error():
    resources = "resources: {Spool: , Agent: {parameters: {ServiceName: Agent}}}"
    (warning,) = list_errors(load, f"roles: {{R: {{type: Print Spooler, {resources}}}}}")
    assert "'Spool'" in warning
    assert "Print Spooler (R)" in warning
    assert not list_warnings(load(f"roles: {{R: {{{resources}}}}}"))


@pytest.mark.parametrize("state", ["state: offline", "properties: {State : Offline}"])
def test_the_resources_of_an_offline_role_start_offline(state):
    plan = load(f"roles: {{R: {{{state}, resources: {{X: , Y: {{state: Online}}, Z: {{depends_on: [Y]}}}}}}}}").cluster
    assert [name for name, each in plan.resources.items() if each.online] == ["Y"]
    assert not plan.unsimulated


@pytest.mark.parametrize(("state", "is_assumed"), [("Online", False), ("Offline", False), ("Failed", True)])
def test_an_address_in_another_subnet_does_not_explain_the_state_of_its_role(state, is_assumed):
    role = f"service: S, address: [10.1.0.9, 10.2.0.9], properties: {{State: {state}}}"
    assert bool(list_shown(load(f"roles: {{R: {{{role}}}}}", nodes="A, B"), "properties.State")) == is_assumed


def test_a_virtual_machine_can_be_on_several_volumes_of_one_storage():
    def load_on(second):
        volumes = (
            f"V1: {{type: Cluster Shared Volume, storage: S}}, V2: {{type: Cluster Shared Volume, storage: {second}}}"
        )
        machine = "M: {type: Virtual Machine, storage: [V1, V2], possible_owners: [A, C]}"
        return load(f"storage: {{S: {{}}, T: {{}}}}, roles: {{{machine}, {volumes}}}").cluster

    plan = load_on("S")
    assert plan.storage["S"].holds == ("V1", "V2", "Virtual Machine M")
    assert plan.resources["Virtual Machine M"].possible_owners == ("A", "C")
    with pytest.raises(failsim.ScenarioError, match="only one storage, but these are on 'S' and 'T'; keep"):
        load_on("T")


@pytest.mark.parametrize(
    ("caption", "release"),
    [
        ("Windows Server 2022 Datacenter Azure Edition", "2022"),
        ("Microsoft Windows Server 2025 Datacenter: Azure Edition", "2025"),
        ("Microsoft Windows Server 2012 R2 Standard Evaluation", "2012 R2"),
        ("Microsoft(R) Windows(R) Server 2003, Enterprise Edition", "2003"),
    ],
)
def test_a_caption_is_a_release(caption, release):
    assert load("", release=f"'{caption}'").cluster.release == release


def test_an_unknown_release_mentions_azure_stack_hci():
    with pytest.raises(failsim.ScenarioError, match="Azure Stack HCI 22H2"):
        load("", release="Azure")


def test_empty_and_default_values_need_no_mention():
    nodes = "\n  node_properties:\n    A:\n      FaultDomain : {Site:, Rack:, Chassis:}"
    text = f"cluster:\n  release: 2022\n  nodes: [A]\n  CrossSubnetDelay: 1000\n  CrossSubnetThreshold: 20{nodes}"
    assert not failsim.loads(text).cluster.unsimulated
    assert len(failsim.loads(text.replace("Site:", "Site:East").replace(": 20\n", ": 40\n")).cluster.unsimulated) == 2


SHARE = r"{type: File Share Witness, parameters: {SharePath: '\\B\w'}}"


@pytest.mark.parametrize(
    ("resource", "more", "release", "model", "host"),
    [
        (SHARE, "", 2022, "NodeAndFileShareMajority", "B"),
        (SHARE, "quorum: {dynamic: false}", 2022, "NodeAndFileShareMajority", "B"),
        (SHARE, "quorum: {witness: w}", 2022, "NodeAndFileShareMajority", "B"),
        (SHARE, r"quorum: {witness: '\\A\w'}", 2022, "NodeAndFileShareMajority", "A"),
        (SHARE, "quorum: {witness: Disk Q}", 2022, "NodeAndDiskMajority", None),
        (SHARE, "quorum: NodeMajority", 2022, "NodeMajority", None),
        ("{type: Cloud Witness}", "", 2022, "CloudWitness", None),
        ("{type: Cloud Witness}", "", 2012, "NodeAndDiskMajority", None),
        ("{type: Cloud Witness}", "storage: {SAN: {holds: [witness]}}", 2022, "NodeAndDiskMajority", None),
    ],
)
def test_a_listed_witness_resource_implies_the_quorum_model(resource, more, release, model, host):
    plan = load(f"groups: {{Core: {{resources: {{W: {resource}}}}}}}, {more}", "A, B", release).cluster
    assert (plan.quorum.model, plan.witness_host) == (model, host)
