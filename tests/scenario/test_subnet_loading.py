"""A subnet has the nodes that the file lists or implies, and an address comes online only on them."""

import pytest
from msgspec.structs import replace

import failsim
from failsim.driver.core.witness_holder import place_core_group
from failsim.explore.runs.scenario_codec import pack_scenario, unpack_scenario
from tests.support.runs import run_once

NETWORKS = "networks: {N1: {role: mixed, subnet: 10.1.0.0/19%s}, N2: {role: mixed, subnet: 10.2.0.0/19%s}}"
DECLARED, STATED = NETWORKS % ("", ""), NETWORKS % (", nodes: [A]", ", nodes: [B]")
SITES = "sites: {East: [A], West: [B]}"
ONE, BOTH = "R: {service: S, address: 10.1.0.9}", "R: {service: S, address: [10.1.0.9, 10.2.0.9]}"
CORE = "Cluster Group: {address: [10.1.0.5, 10.2.0.5]}"
SPLIT = {"N1": ("A",), "N2": ("B",)}
CRASH = "{at: 1min, fault: crash, node: A}"


def describe(roles, *settings):
    common = "release: 2022, nodes: [A, B], quorum: CloudWitness"
    return f"cluster: {{{common}, roles: {{{roles}}}, {', '.join(settings)}}}\n"


def load(roles, *settings, steps=CRASH):
    return failsim.loads(f"{describe(roles, *settings)}steps: [{steps}]\nexpect: {{roles: {{R: {{online: true}}}}}}")


def list_risks(scenario):
    return [note.text for note in scenario.notes if note.code == "risky-setting"]


@pytest.mark.parametrize(
    ("roles", "settings", "expected"),
    [
        pytest.param(BOTH, [STATED], SPLIT, id="by node"),
        pytest.param(BOTH, [SITES, NETWORKS % (", site: East", ", sites: [West]")], SPLIT, id="by site"),
        pytest.param(BOTH, [SITES, DECLARED], SPLIT, id="inferred"),
        pytest.param(BOTH, [DECLARED], {}, id="two client networks"),
        pytest.param(ONE, [DECLARED], {}, id="one of two client networks"),
        pytest.param(ONE, [SITES], {}, id="sites alone"),
        pytest.param(ONE, [SITES, DECLARED.replace(", subnet: 10.2.0.0/19", "")], {}, id="network without address"),
        pytest.param(ONE, [SITES, NETWORKS % (", nodes: [A, B]", "")], {}, id="stretched"),
    ],
)
def test_the_nodes_of_networks(roles, settings, expected):
    scenario = load(roles, *settings)
    assert (scenario.cluster.network_nodes, list_risks(scenario)) == (expected, [])
    assert unpack_scenario(pack_scenario(replace(scenario, text=""))).cluster == scenario.cluster
    assert run_once(scenario).passed


@pytest.mark.parametrize(
    ("settings", "subnet"), [([STATED], "N1"), ([SITES, DECLARED], "N1"), ([], "10.1.0.0/24")], ids=str
)
def test_a_role_stays_down_outside_its_subnet(settings, subnet):
    reason = f"B is outside the subnet of IP Address 10.1.0.9, which is on {subnet}"
    run = run_once(load(f"{ONE}, {CORE}", *settings, steps=f"{{do: Move-ClusterGroup R -Node B}}, {CRASH}"))
    (outage,) = run.availability.roles["R"].outages
    assert outage.end is None
    assert reason in outage.reason
    assert any(f"a move is refused because {reason}" in note.brief for note in run.scenario_notes)


@pytest.mark.parametrize(
    ("roles", "settings", "edit"),
    [
        pytest.param(ONE, [SITES, DECLARED], "add 'nodes: [A]' to the network N1", id="two sites and subnets"),
        pytest.param(f"{ONE.replace('10.1', '10.2')}, {CORE}", [], "add each subnet", id="refuted inference"),
        pytest.param(BOTH.replace("S,", "S, owner: B,"), [SITES, DECLARED], "to the network N1", id="unknown order"),
        pytest.param(BOTH, [NETWORKS % (", nodes: [A]", "")], "add 'nodes: [B]' to the network N2", id="half stated"),
        pytest.param(BOTH, [STATED.replace(", subnet: 10.2.0.0/19", "")], "its 'subnet'", id="no range"),
    ],
)
def test_a_doubt_gets_a_warning(roles, settings, edit):
    assert edit in list_risks(load(roles, *settings))[0]


@pytest.mark.parametrize(
    ("roles", "networks", "problem"),
    [
        (ONE, STATED.replace("[B]", "[A]"), "B is on no network that carries heartbeats"),
        (ONE, STATED.replace("[B]", "[C]"), "unknown node or site 'C'"),
        (ONE.replace("10.1", "10.3"), STATED, "10.3.0.9 is in no network's subnet"),
        (ONE.replace("10.1", "10.2"), STATED, "A owns 'R' but is outside the subnet .* set 'owner: B'"),
    ],
)
def test_a_contradiction_is_an_error(roles, networks, problem):
    with pytest.raises(failsim.ScenarioError, match=problem):
        load(roles, networks)
    load(roles, SITES, DECLARED)


def test_an_and_dependency_across_subnets_keeps_the_role_down():
    name = "resources: {R: {type: Network Name, depends_on: [IP Address 10.1.0.9, IP Address 10.2.0.9]}}"
    scenario = load(BOTH.replace("S,", f"S, {name},"), STATED, steps="{do: Start-ClusterGroup R}")
    assert not run_once(scenario).availability.roles["R"].online
    assert ["No node is in both" in text for text in list_risks(scenario)] == [True]


@pytest.mark.parametrize(
    ("parameters", "survives"),
    [
        (["Address 10.2.0.9"], True),
        (["Network N2", "Address 10.2.0.9"], True),
        (["Address 10.1.0.8"], False),
        (["Address 10.3.0.9"], False),
        (["Address 10.2.0.9", "Network N1"], False),
    ],
    ids=str,
)
def test_an_added_address_is_valid_only_in_its_subnet(parameters, survives):
    commands = [
        'Add-ClusterResource New -Group R -ResourceType "IP Address"',
        *(f"Get-ClusterResource New | Set-ClusterParameter {each}" for each in parameters),
        "Stop-ClusterGroup R",
        'Set-ClusterResourceDependency R "[IP Address 10.1.0.9] or [New]"',
        "Start-ClusterGroup R",
    ]
    steps = "".join(f"{{do: '{each}'}}, " for each in commands) + CRASH
    role = run_once(load(ONE, STATED, steps=steps)).availability.roles["R"]
    assert (role.online, "of New" in role.outages[-1].reason) == (survives, not survives)


def test_an_offline_address_of_a_former_subnet_is_valid_nowhere():
    old = "resources: {IP Address 10.3.0.9: {state: Offline}}"
    scenario = load(f"R: {{service: S, address: [10.1.0.9, 10.3.0.9], {old}}}", STATED)
    assert scenario.cluster.resources["IP Address 10.3.0.9"].off_subnet == ("A", "B")
    assert ["10.3.0.9 is in no network's subnet" in each for each in list_risks(scenario)] == [True]


def test_a_move_shows_what_is_assumed_about_the_subnet_of_another_role():
    notes = run_once(load(f"{ONE}, {CORE.replace('{', '{owner: B, ')}", DECLARED)).scenario_notes
    assert any(note.brief and "list each subnet's 'nodes'" in note.text for note in notes)


def test_an_override_settles_a_doubt(tmp_path):
    (tmp_path / "cluster.yaml").write_text(describe(ONE, SITES, DECLARED))
    (tmp_path / "test.yaml").write_text("cluster: {file: cluster.yaml, networks: {N1: {nodes: A}, N2: {site: West}}}")
    scenario = failsim.load(tmp_path / "test.yaml")
    assert (scenario.cluster.network_nodes, list_risks(scenario)) == (SPLIT, [])


def test_the_core_group_starts_with_the_address_of_its_node():
    plan = place_core_group(load(f"{ONE}, {CORE}", STATED), "B").cluster
    assert [plan.resources[f"IP Address 10.{number}.0.5"].online for number in (1, 2)] == [False, True]


def test_stretching_each_client_network_leaves_no_doubt():
    networks = "networks: {P: {role: mixed, nodes: [A, B]}, Q: {role: mixed, nodes: [A, B]}}"
    assert list_risks(load(f"{ONE}, {CORE}", networks)) == []


def test_the_core_group_does_not_start_outside_its_subnet():
    scenario = load(f"{BOTH}, Cluster Group: {{address: 10.1.0.5}}", STATED)
    assert place_core_group(scenario, "B").cluster.first_owner("Cluster Group") == "A"


@pytest.mark.parametrize(("address", "survives"), [("10.2.0.9", True), ("10.3.0.9", False), ("0.0.0.0", True)])
def test_an_address_must_be_in_the_range_of_the_network_that_it_names(address, survives):
    far = f"resources: {{IP Address {address}: {{state: Offline, parameters: {{Network: N2}}}}}}"
    assert run_once(load(f"R: {{service: S, address: [10.1.0.9, {address}], {far}}}", STATED)).passed is survives


@pytest.mark.parametrize("address", ["10.1.0.8", "10.3.0.9"])
def test_override_address_match_allows_any_network(address):
    far = "Far: {type: IP Address, state: Offline, parameters: {Address: %s, Network: N2, OverrideAddressMatch: %s}}"
    name = "R: {type: Network Name, depends_on: [[IP Address 10.1.0.9, Far]]}"
    role = f"R: {{service: S, address: [10.1.0.9, {address}], resources: {{{far}, {name}}}}}"
    assert run_once(load(role % (address, 1), STATED)).passed is True
    if address == "10.1.0.8":
        with pytest.raises(failsim.ScenarioError, match="is in the subnet of 'N1'"):
            load(role % (address, 0), STATED)


def test_override_address_match_lets_a_command_change_the_network():
    near = "resources: {IP Address 10.1.0.9: {parameters: {OverrideAddressMatch: 1}}}"
    change = 'Get-ClusterResource "IP Address 10.1.0.9" | Set-ClusterParameter Network N2'
    steps = f"{{do: Stop-ClusterGroup R}}, {{do: '{change}'}}, {{do: Move-ClusterGroup R -Node B}}"
    scenario = load(ONE.replace("S,", f"S, {near},"), STATED, steps=f"{steps}, {{do: Start-ClusterGroup R}}")
    assert run_once(scenario).passed is True


def test_an_ipv6_address_needs_its_network():
    role = "R: {service: S, address: [10.1.0.9, 'fd00::9'], resources: {V6: {type: IPv6 Address, parameters: {%s}}}}"
    assert "set 'Network'" in list_risks(load(role % "Address: 'fd00::9'", STATED))[0]
    settled = load(role % "Address: 'fd00::9', Network: N1", STATED)
    assert (run_once(settled).passed, list_risks(settled)) == (False, [])


@pytest.mark.parametrize(("networks", "is_shown"), [(DECLARED, True), (NETWORKS % (", nodes: [A, B]", ""), False)])
def test_a_move_shows_that_one_of_two_subnets_is_assumed_on_every_node(networks, is_shown):
    notes = run_once(load(ONE, networks)).scenario_notes
    assert any("list each subnet's 'nodes'" in note.brief for note in notes) is is_shown


@pytest.mark.parametrize(("address", "is_shown"), [("10.1.0.9", False), ("10.1.0.9, 10.2.0.9", True)])
def test_a_move_out_of_the_subnet_is_not_blamed_on_the_commit_mode(address, is_shown):
    replicas = "{A: {failover: automatic}, B: {%s}}" % ("commit: asynchronous" if is_shown else "failover: automatic")
    group = "version: 2022, availability_group: R, listener: L"
    sql = f"sql_server: {{{group}, address: [{address}], replicas: {replicas}}}"
    notes = run_once(load(CORE, STATED, sql, steps="{do: Move-ClusterGroup R -Node B}")).scenario_notes
    assert any(note.code == "rejected-failover" for note in notes) is is_shown


def test_a_new_dependency_is_no_change_of_dns_settings():
    step = "{do: 'Set-ClusterResourceDependency R \"[IP Address 10.1.0.9]\"'}"
    notes = run_once(load(BOTH, STATED, steps=step)).scenario_notes
    assert "properties.HostRecordTTL" not in [note.key for note in notes]


@pytest.mark.parametrize("key", ["preferred_owners", "possible_owners"])
@pytest.mark.parametrize(("role", "owners", "warns"), [(ONE, "A, B", True), (ONE, "A", False), (BOTH, "A, B", False)])
def test_a_listed_owner_needs_an_address(key, role, owners, warns):
    risks = list_risks(load(role.replace("S,", f"S, {key}: [{owners}],"), STATED))
    assert ["R has no IP address in the subnet of B," in text for text in risks] == [True] * warns


@pytest.mark.parametrize(("addresses", "warns"), [("10.1.0.7", True), ("10.1.0.7, 10.2.0.7", False)])
def test_a_manual_replica_needs_an_address(addresses, warns):
    replicas = "{A: {commit: synchronous, failover: automatic}, B: {commit: asynchronous, failover: manual}}"
    listener = f"listener: L, address: [{addresses}]"
    group = f"sql_server: {{version: 2019, availability_group: AG, {listener}, replicas: {replicas}}}"
    risks = list_risks(load(BOTH, STATED, group))
    assert any("AG has no IP address in the subnet of B," in text for text in risks) == warns
