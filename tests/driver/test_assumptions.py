"""A run records the assumptions that it uses, and shows only those that can change its result."""

import pytest

import failsim
from tests.support.runs import run_once

SHARE = "quorum: {model: NodeAndFileShareMajority, witness: '\\\\FILES\\W'}"
PAIR, SITES = f"nodes: [A, B], {SHARE}", f"sites: {{East: [A], West: [B]}}, {SHARE}"
CRASH, MOVE, CUT = "{fault: crash, node: A}", "{do: Move-ClusterGroup R -Node B}", "{fault: partition, node: B}"
GROUP = f"{PAIR}, sql_server: {{version: 2019, availability_group: Pay, automatic_failover: true}}"
DISKLESS = f"{PAIR}, sql_server: {{version: 2022, network_name: SQL, role: R, disks: [], data_root: '%s'}}"


def role(kind):
    return f"groups: {{R: {{resources: {{X: {{type: {kind}}}}}}}}}"


def machines(*owners):
    groups = (f"R{n}: {{owner: {at}, resources: {{M{n}: {{type: Virtual Machine}}}}}}" for n, at in enumerate(owners))
    return f"{PAIR}, groups: {{{', '.join(groups)}}}"


def load(cluster, steps, section="steps"):
    return failsim.loads(f"cluster: {{release: 2022, {cluster}}}\n{section}: [{steps}]")


def list_shown(result):
    return [note.key for note in result.scenario_notes if note.brief or note in result.all_warnings]


@pytest.mark.parametrize(
    ("cluster", "steps", "shown"),
    [
        (machines("A", "B"), CRASH, ["capacity"]),
        (machines("A", "A"), CRASH, []),
        (f"{SITES}, {role('IP Address')}", MOVE, ["sites"]),
        (f"{PAIR}, {role('IP Address')}", CRASH, []),
        (f"{PAIR}, {role('IP Address')}", CUT, ["between"]),
        (f"{SITES}, {role('Physical Disk')}", MOVE, ["storage.sites"]),
        (f"{SITES}, {role('Physical Disk')}, storage: {{S: {{holds: [X], sites: [East]}}}}", MOVE, ["storage.remote"]),
        (
            f"{PAIR}, {role('Virtual Machine')}, storage: {{S: {{holds: [X]}}}}",
            "{fault: unavailable, storage: S, node: A, for: 1min}",
            ["redirected_io"],
        ),
        (DISKLESS % "E:\\", MOVE, ["sql_server.disks"]),
        (DISKLESS % "C:\\ClusterStorage\\Volume1", MOVE, []),
        (GROUP, CUT, ["session_timeout"]),
        (PAIR, "{fault: share-offline, for: 10min}, {at: 12min, fault: crash, node: A}", ["timing.witness_restart"]),
        (PAIR, "{fault: share-offline, for: 10min}, {at: 1h, fault: crash, node: A}", []),
        (PAIR, "{fault: crash, node: A, for: 1h}, {at: 30min, fault: crash, node: B}", ["quorum.stale_node"]),
        (PAIR, "{fault: crash, node: A, for: 1h}", []),
        (
            "nodes: [A, B], quorum: {model: DiskOnly}, networks: {LAN: {role: mixed}}",
            "{fault: unavailable, network: LAN, node: A}",
            ["quorum.witness_owner"],
        ),
        (GROUP, "{do: Get-ClusterResource Pay | Set-ClusterParameter LeaseTimeout 100000}", ["LeaseTimeout"]),
        (GROUP, "{script: (Get-Cluster).SameSubnetThreshold = 5}", ["LeaseTimeout"]),
        (GROUP, "{script: (Get-Cluster).SameSubnetThreshold = 30}", []),
        (f"{PAIR}, {role('Generic Service')}, timing: {{resource_online: 4min}}", CRASH, ["properties.PendingTimeout"]),
        (f"{PAIR}, {role('Generic Service')}, timing: {{resource_online: 3min}}", CRASH, []),
    ],
)
def test_a_run_shows_what_it_meets(cluster, steps, shown):
    assert list_shown(run_once(load(cluster, steps))) == shown


@pytest.mark.slow
@pytest.mark.parametrize(
    ("cluster", "key"),
    [
        (machines("A", "B"), "capacity"),
        (SITES + ", groups: {Q: {resources: {Y: {}}}, R: {resources: {X: {type: IP Address}}}}", "sites"),  # sliced
    ],
)
def test_searches_report_what_only_some_runs_meet(cluster, key):
    scenario = load(cluster, CRASH, "may")
    assert list_shown(failsim.check(scenario, jobs=1)) == [key]
    assert list_shown(failsim.sweep(scenario, seeds=8, jobs=1)) == [key, "witness_owner"]
    assert run_once(scenario).scenario_notes == ()


@pytest.mark.parametrize(
    ("name", "shown"), [("Heartbeat", []), ("Cluster Network 2", ["storage"]), ("SMB", ["storage"])]
)
def test_a_network_may_carry_storage_unless_its_name_gives_another_purpose(name, shown):
    cluster = f"{PAIR}, {role('Physical Disk')}, networks: {{LAN: {{role: mixed}}, {name}: {{role: internal}}}}"
    assert list_shown(run_once(load(cluster, f"{{fault: unavailable, network: {name}}}"))) == shown


@pytest.mark.parametrize(("threshold", "warns"), [(4, True), (5, False), (8, False)])
def test_the_default_heartbeats_of_an_early_release_are_not_a_risky_setting(threshold, warns):
    group = GROUP.replace("2019", "2016")
    scenario = failsim.loads(
        f"cluster: {{release: 2012 R2, {group}, properties: {{SameSubnetThreshold: {threshold}}}}}"
    )
    assert any(note.is_warning for note in scenario.notes) is warns
