"""OR dependencies, a resource's own times, the isolation of virtual machines, and properties that a step sets.

Covers facts 219 and 220.
"""

import pytest
from msgspec.structs import replace

import failsim
from failsim.cluster.profile import Profile
from failsim.explore.runs.scenario_codec import pack_scenario, unpack_scenario
from failsim.history import events
from failsim.history.jsonl import from_lines, to_lines
from failsim.judge.findings.warnings import find_stopping_commands
from tests.support.runs import check_expectations, run_once

SECOND = 1_000_000
EITHER = "North: {type: IP Address}, South: {type: IP Address}, Name: {depends_on: [[North, South]]}"
SUBNETS = EITHER.replace("South: {", "South: {state: Offline, ")
VM = "VM: {type: Virtual Machine}"
CRASH = "{at: 10s, fault: crash, node: A}"
CUT = "{at: 10s, fault: partition, between: [[A], [B, C]], for: %s}"


def load(resources, *steps, nodes="A, B, C", release="2019", cluster="", role="", more=""):
    return failsim.loads(
        f"scenario: test\ncluster:\n  release: {release}\n  nodes: [{nodes}]\n  {cluster}\n"
        f"  groups: {{Role: {{resources: {{{resources}}}, properties: {{{role}}}}}}}\n"
        f"steps: [{', '.join(steps)}]\nuntil: 10min\n{more}"
    )


def run(*args, **settings):
    verdict = run_once(load(*args, **settings))
    assert from_lines(to_lines(verdict.history)) == verdict.history
    return verdict


def availability(*args, **settings):
    return run(*args, **settings).availability.roles["Role"]


def do(command, at="5s"):
    """A `do:` step, or a `script:` step if the command starts with a variable."""
    quoted = command.replace("'", "''")
    return f"{{at: {at}, {'script' if command.startswith('$') else 'do'}: '{quoted}'}}"


def outputs(verdict):
    return [each.output for each in verdict.history if isinstance(each, events.Command)]


# --- OR dependencies ---


@pytest.mark.parametrize(
    "step", [do("Stop-ClusterResource South"), "{at: 5s, fault: fail, resource: South, repeat: 3, every: 1min}"]
)
def test_one_address_of_an_or_dependency_is_enough(step):
    either = availability(EITHER, step)
    assert (either.downtime, either.failovers, either.online) == (0, 0, True)
    assert availability(EITHER.replace("[[North, South]]", "[North, South]"), step).downtime > 0


def test_role_is_down_without_any_address():
    role = availability(EITHER, do("Stop-ClusterResource South"), do("Stop-ClusterResource North", at="20s"))
    assert [(each.start, each.end) for each in role.outages] == [(20 * SECOND, None)]


@pytest.mark.parametrize(
    "resources",
    [
        SUBNETS,
        SUBNETS.replace("North: {", "North: {possible_owners: [A], ").replace(
            "South: {", "South: {possible_owners: [B], "
        ),
    ],
)
def test_multi_subnet_role_moves_to_the_other_address(resources):
    moves = do("Move-ClusterGroup Role"), do("Get-ClusterGroup Role", "30s"), do("Move-ClusterGroup Role", "1min")
    verdict = run(resources, *moves, nodes="A, B")
    states = [each for each in verdict.history if isinstance(each, events.ResourceState) and each.state == "Online"]
    assert [(each.resource, each.node) for each in states] == [
        ("South", "B"),
        ("Name", "B"),
        ("North", "A"),
        ("Name", "A"),
    ]
    assert verdict.availability.roles["Role"].downtime < 10 * SECOND
    assert "Partially" not in outputs(verdict)[1]


def test_address_of_another_subnet_does_not_stand_in():
    role = availability(SUBNETS, "{at: 5s, fault: fail, resource: North, repeat: 2, every: 1min}", nodes="A, B")
    assert (len(role.outages), role.failovers, role.online) == (2, 1, True)


@pytest.mark.parametrize(
    "command",
    [
        'Set-ClusterResourceDependency Name "[Disk] and ([North] OR [South])"',
        'cluster res Name /setdep:"([Disk]) and ([North] or [South])"',
    ],
)
def test_command_sets_an_or_dependency(command):
    steps = do(command), do("Get-ClusterResourceDependency Name", "10s"), do("Stop-ClusterResource North", "20s")
    verdict = run("Disk: {}, North: {}, South: {}, Name: {depends_on: [North]}", *steps)
    assert "([Disk]) and ([North] or [South])" in outputs(verdict)[1]
    assert verdict.availability.roles["Role"].downtime == 0


@pytest.mark.parametrize("expression", ["[North] or", "[North] and [South] or [Name]", "([North] or [South]", "North"])
def test_malformed_expression_is_refused(expression):
    with pytest.raises(failsim.ScenarioError, match="expected a dependency expression"):
        load(EITHER, do(f'Set-ClusterResourceDependency Name "{expression}"'))


def test_or_dependency_requires_server_2008():
    with pytest.raises(failsim.ScenarioError, match="requires Server 2008"):
        load(EITHER, release="2003")


def test_spare_address_is_no_obstacle_and_causes_no_warning():
    resources = SUBNETS.replace("North: {", "North: {possible_owners: [A], ")
    stuck = availability(resources, do("Suspend-ClusterNode B"), CRASH, nodes="A, B")
    assert "(B is paused)" in stuck.outages[0].reason
    assert "North" not in find_stopping_commands(run(resources, do("Move-ClusterGroup Role"), nodes="A, B").history)


@pytest.mark.parametrize("seed", range(4))
def test_move_during_a_start_does_not_wait_forever(seed):
    moves = do("Move-ClusterGroup Role -Wait 0"), do("Move-ClusterGroup Role", at="7500ms")
    verdict = run_once(load("Disk: {}, App: {depends_on: [Disk]}", *moves, nodes="A, B"), seed=seed)
    assert verdict.availability.roles["Role"].online


# --- start and stop times ---


def test_resource_has_its_own_start_and_stop_times():
    slow = "Disk: {}, App: {depends_on: [Disk], timing: {resource_online: 90s, resource_offline: 20s}}"
    move = do("Move-ClusterGroup Role")
    assert availability(slow, move).downtime == 112 * SECOND
    assert availability("Disk: {}, App: {depends_on: [Disk]}", move).downtime == 4 * SECOND


@pytest.mark.slow
@pytest.mark.parametrize(("limit", "passes"), [("91s", True), ("90s", False)])
def test_check_explores_the_range_of_a_resource(limit, passes):
    app = "App: {timing: {resource_online: {between: [1s, 90s]}}}"
    expect = f"expect: {{roles: {{Role: {{max_downtime: {limit}}}}}}}"
    assert check_expectations(load(app, do("Move-ClusterGroup Role -Node B"), more=expect)).passed is passes


# --- virtual machines ---


def test_virtual_machine_outlives_a_short_partition():
    role = availability(VM, CUT % "1min")
    assert (role.downtime, role.failovers) == (0, 0)
    assert availability(VM, CUT % "1min", release="2012 R2").failovers == 1
    stopped = availability(VM, CUT % "1min", cluster="isolated_vms_run: false")
    assert (stopped.downtime > 40 * SECOND, stopped.failovers, stopped.online) == (True, 0, True)


@pytest.mark.parametrize(
    ("resources", "step", "settings", "is_noted"),
    [
        (VM, CUT % "1min", {}, True),
        (VM, "{at: 10s, fault: stop-service, node: A}", {}, True),
        (VM, CUT % "1min", {"cluster": "isolated_vms_run: true"}, False),
        (VM, CUT % "1min", {"release": "2012 R2"}, False),
        (VM, CRASH, {}, False),
        ("App: {}", CUT % "1min", {}, False),
    ],
)
def test_result_states_that_an_isolated_virtual_machine_is_assumed_to_run(resources, step, settings, is_noted):
    notes = run_once(load(resources, step, **settings)).scenario_notes
    assert any("isolated_vms_run" in each.text for each in notes) is is_noted


def test_virtual_machine_fails_over_after_a_long_partition():
    role = availability(VM, CUT % "8min")
    assert [each.start // SECOND for each in role.outages] == [270]
    assert (role.failovers, role.online) == (1, True)


@pytest.mark.parametrize(
    ("settings", "period"),
    [
        ({}, 240),
        ({"cluster": "properties: {ResiliencyDefaultPeriod: 30}"}, 30),
        ({"role": "ResiliencyPeriod: 60"}, 60),
        ({"role": "ResiliencyPeriod: 4294967295"}, 240),
        ({"role": "ResiliencyPeriod: 0"}, 0),
        ({"cluster": "properties: {ResiliencyLevel: 1}"}, 0),
    ],
)
def test_crashed_host_keeps_its_virtual_machine_for_the_period(settings, period):
    role = availability(VM, CRASH, **settings)
    assert role.downtime == availability("App: {}", CRASH).downtime + period * SECOND
    assert ("isolated" in role.outages[0].reason) == bool(period)


@pytest.mark.parametrize("nodes", ["A", "BC"])
def test_unmonitored_virtual_machine_stops_with_its_host_or_the_cluster(nodes):
    role = availability(VM, CUT % "8min", *(f"{{at: 1min, fault: crash, node: {node}}}" for node in nodes))
    assert role.outages[0].start == 60 * SECOND


@pytest.mark.quick(one_in=2)
@pytest.mark.parametrize("isolation", [CUT % "2min", "{at: 10s, fault: stop-service, node: A}"])
@pytest.mark.parametrize(
    "step",
    [
        "{at: 1min, on: A, do: Restart-Computer -Force}",
        "{at: 1min, on: A, do: Stop-Computer -Force}",
        "{at: 1min, fault: freeze, node: A, for: 30s}",
    ],
)
def test_unmonitored_virtual_machine_does_not_outlive_a_shutdown_or_freeze(isolation, step):
    role = availability(VM, isolation, step)
    assert (role.outages[0].start, role.online) == (60 * SECOND, True)
    assert role.downtime >= 30 * SECOND


def test_outage_of_an_unmonitored_virtual_machine_names_its_node():
    cut = "{at: 10s, fault: partition, between: [[A], [B]]}"
    role = availability(VM, cut, nodes="A, B", cluster="quorum: {witness_owner: B}")
    assert role.outages[0].reason.startswith("the network split at 10 s, then A lost quorum: 1 of 3 votes")


def test_virtual_machine_is_monitored_again_after_the_isolation():
    role = availability(VM, CUT % "1min", "{at: 40s, fault: fail, resource: VM}")
    assert (role.outages[0].start, role.online) == (40 * SECOND, True)


# --- properties ---


def test_cluster_properties_follow_another_profile():
    threshold = "properties: {SameSubnetThreshold: 30}"
    old, new = (load("App: {}", release=release, cluster=threshold) for release in ("2003", "2019"))
    assert old.under(Profile.WSFC).cluster.timing.counts["heartbeats_missed"] == 30
    assert new.under(Profile.NT4).cluster.timing.counts == old.cluster.timing.counts


def test_token_without_text_keeps_the_settings():
    settings = (
        "sites: {East: [A, B], West: [C]}",
        "site_aware: false",
        "isolated_vms_run: false",
        "quorum: {model: CloudWitness, witness: account, witness_owner: B}",
        "properties: {SameSubnetThreshold: 30}",
        "timing: {service_exit: 3s}",
    )
    app = "App: {detects_hang: true, timing: {resource_online: {between: [1s, 9s]}}}"
    scenario = load(f"{SUBNETS}, {app}", cluster="\n  ".join(settings))
    assert unpack_scenario(pack_scenario(replace(scenario, text=""))).cluster == scenario.cluster


@pytest.mark.parametrize("step", [CRASH, "{at: 10s, fault: fail, resource: App, repeat: 2, every: 20s}"])
def test_enforced_anti_affinity_is_an_obstacle(step):
    apart = "properties: {AntiAffinityClassNames: [Apart]}"
    scenario = failsim.loads(
        "cluster: {release: 2022, nodes: [A, B, C], properties: {ClusterEnforcedAntiAffinity: 1}, groups: {"
        f"Role: {{{apart}, resources: {{App: {{}}}}}}, Rival: {{owner: B, {apart}, resources: {{Twin: {{}}}}}}}}}}\n"
        f"steps: [{do('Suspend-ClusterNode C')}, {step}]"
    )
    outage = run_once(scenario).availability.roles["Role"].outages[-1]
    assert [(each.node, each.kind) for each in outage.obstacles] == [("B", "anti-affinity"), ("C", "paused")]
    assert "B runs Twin of an anti-affined role" in outage.reason


def test_outage_after_a_resource_failure_names_priority_0():
    role = availability("App: {}", "{at: 10s, fault: fail, resource: App, repeat: 2, every: 20s}", role="Priority: 0")
    assert "moved to B, but the role was not started, because its Priority is 0" in role.outages[-1].reason


def test_string_collection_is_not_ignored():
    script = "$names = New-Object System.Collections.Specialized.StringCollection; $names.Add('Apart'); "
    verdict = run_once(load("App: {}", do(script + "(Get-ClusterGroup Role).AntiAffinityClassNames = $names")))
    assert ["AntiAffinityClassNames" in each.text for each in verdict.unresolved] == [True]


@pytest.mark.parametrize(
    "command",
    [
        "(Get-ClusterGroup Role).FailoverThreshold = 10",
        "$g = Get-ClusterGroup Role; $g.failoverthreshold = 5 + 5",
        "(Get-ClusterResource App).RestartThreshold = 0xA",
    ],
)
def test_step_raises_a_limit(command):
    drill = "{at: 1min, fault: fail, resource: App, repeat: 6, every: 1min}"
    assert availability("App: {}", do(command), drill, nodes="A, B").online
    assert not availability("App: {}", drill, nodes="A, B", release="2012 R2").online


@pytest.mark.parametrize(
    ("command", "later"),
    [
        ("(Get-Cluster).SameSubnetThreshold = 30", 10),
        ("(Get-Cluster).SameSubnetThreshold = 5", -15),
        ("$c = Get-Cluster; $c.ResiliencyDefaultPeriod = 40", -200),
    ],
)
def test_cluster_property_takes_effect_during_the_run(command, later):
    assert availability(VM, do(command), CRASH).downtime == availability(VM, CRASH).downtime + later * SECOND


@pytest.mark.parametrize(("value", "names"), [('"Web tier"', ["Web tier"]), ("'a', 'b'", ["a", "b"]), ("$null", [])])
@pytest.mark.parametrize("group", ["(Get-ClusterGroup Role)", "$g = Get-ClusterGroup Role; $g"])
def test_step_sets_a_list(group, value, names):
    verdict = run("App: {}", do(f"{group}.AntiAffinityClassNames = {value}"))
    assert [each.data.plain() for each in verdict.history if isinstance(each, events.Write)] == [names]


def test_script_reads_back_and_sets_again_what_it_has_set():
    script = (
        "$g = Get-ClusterGroup Role; $g.Priority = 1000; $g = Get-ClusterGroup Role; "
        "if ($g.Priority -eq 1000) { $g.Priority = 3000 }"
    )
    verdict = run("App: {}", do(script))
    assert [each.data.plain() for each in verdict.history if isinstance(each, events.Write)] == [1000, 3000]
    assert verdict.passed


def test_poll_interval_takes_effect_while_the_resource_is_online():
    faster = do("(Get-ClusterResource App).LooksAlivePollInterval = 100")
    failure = "{at: 11s, fault: fail, resource: App}"
    assert availability("App: {}", faster, failure).downtime < 2 * SECOND < availability("App: {}", failure).downtime
