"""Live migrations that wait for their hosts' limit, as they do at the slow end of an estimate (fact 270)."""

import pytest
from msgspec.structs import replace

import failsim
from failsim.history import events
from failsim.history.facts import facts_digest
from tests.support.builder import do, fault, nodes
from tests.support.runs import run_once

LIMIT, PARALLEL = "MaximumVirtualMachineMigrations", "MaximumParallelMigrations"


def list_arrivals(routes, *faults, queues=True, release=2019, **settings):
    """Migrate one machine along each route ("AB": from A to B). Return the second at which each arrives, or None."""
    draft = nodes(*"ABCDE", release=release, quorum={"model": "NodeMajority"}, **settings)
    commands = {}
    for number, (source, target) in enumerate(routes.split()):
        role = f"VM{number}"
        draft = draft.role(role, owner=source).resource(role, f"Machine{number}", type="Virtual Machine")
        commands[role] = do(f"Move-ClusterVirtualMachineRole {role} -Node {target} -Wait 0", on="E")

    scenario = draft.steps(*commands.values(), *faults).load()
    history = run_once(replace(scenario, cluster=replace(scenario.cluster, queues_migrations=queues))).history
    arrivals = {each.group: each.at / 1e6 for each in history if isinstance(each, events.GroupOwner) and each.live}
    return [arrivals.get(role) for role in commands]


LIMITS = {
    "two at a time": ("AB AB AB AB AB", {}, [10, 10, 20, 20, 30]),
    "an ordinary run": ("AB AB AB", {"queues": False}, [10, 10, 10]),
    "a stated time": ("AB AB AB", {"timing": {"live_migration": "7s"}}, [7, 7, 14]),
    "a stated limit": ("AB AB AB AB", {"defaults": {LIMIT: 3}}, [10, 10, 10, 20]),
    "a limit of zero": ("AB AB", {"defaults": {LIMIT: 0}}, [10, 20]),
    "Server 2008 R2": ("AB AB", {"release": "2008 R2"}, [10, 20]),
    "Server 2022": ("AB AB", {"release": 2022}, [10, 20]),
    "the cluster's limit": ("AB AB AB", {"release": 2022, "properties": {PARALLEL: 2}}, [10, 10, 20]),
    "both limits": ("AB AB", {"release": 2022, "properties": {PARALLEL: 1}, "defaults": {LIMIT: 4}}, [10, 20]),
    "only the hosts' limit": ("AB AB", {"release": 2022, "defaults": {LIMIT: 4}}, [10, 10]),
    "a cluster's limit of zero": (
        "AB AB",
        {"release": 2025, "properties": {PARALLEL: 0}, "defaults": {LIMIT: 4}},
        [10, 20],
    ),
    "the cluster's limit before Server 2022": ("AB AB AB", {"properties": {PARALLEL: 1}}, [10, 10, 20]),
    "one source": ("AB AC AD", {}, [10, 10, 20]),
    "one target": ("AD BD CD", {}, [10, 10, 20]),
    "other hosts": ("AB AB CD", {}, [10, 10, 10]),
}


@pytest.mark.parametrize(("routes", "settings", "arrivals"), LIMITS.values(), ids=LIMITS)
def test_migrations_wait_for_both_hosts(routes, settings, arrivals):
    assert list_arrivals(routes, **settings) == arrivals


ABORTS = {
    "the target crashes": ("AB AC", fault("crash", "B", at="4s"), [None, 14]),
    "the source crashes": ("AC BC", fault("crash", "A", at="4s"), [None, 14]),
    "a frozen source is removed after 20 s": ("AC BC", fault("freeze", "A", at="4s", for_="5min"), [None, 34]),
    "the machine fails": ("AB AB", fault("fail", resource="Machine0", at="4s"), [None, 14]),
    "a waiting one loses its target": ("AB AC AB", fault("crash", "C", at="4s"), [10, None, 20]),
}


@pytest.mark.parametrize(("routes", "step", "arrivals"), ABORTS.values(), ids=ABORTS)
def test_an_aborted_migration_frees_its_place(routes, step, arrivals):
    assert list_arrivals(routes, step, defaults={LIMIT: 1}) == arrivals


def test_a_misplaced_limit_is_directed_to_the_defaults():
    with pytest.raises(failsim.ScenarioError, match="move it to the cluster's 'defaults:'"):
        nodes("A", "B", release=2019, node_properties={"A": {LIMIT: 4}}).resource("Shop", "Till").load()


def test_a_command_replaces_the_clusters_limit():
    lower = do(f"(Get-Cluster).{PARALLEL} = 1", at="4s")
    assert list_arrivals("AB AB AB AB", lower, release=2022, properties={PARALLEL: 2}) == [10, 10, 20, 30]


def host(release=2022, **settings):
    return nodes("A", "B", release=release, **settings).resource("VM", "Machine", type="Virtual Machine")


NOTES = {
    "nothing stated": (2022, None, {}, ""),
    "the cluster's limit": (2022, 4, {}, ""),
    "both limits": (2022, 1, {LIMIT: 4}, ""),
    "only the hosts' limit": (2022, None, {LIMIT: 4}, "It takes precedence and is 1 by default"),
    "the hosts' limit before Server 2022": (2019, None, {LIMIT: 4}, ""),
    "the cluster's limit before Server 2022": (2019, 4, {}, "is ignored before release 2022"),
}


@pytest.mark.parametrize(("release", "value", "defaults", "text"), NOTES.values(), ids=NOTES)
def test_a_limit_that_may_not_apply_gets_a_note(release, value, defaults, text):
    scenario = host(release, properties={PARALLEL: value} if value else {}, defaults=defaults).load()
    assert [text in note.text for note in scenario.notes if PARALLEL in note.text] == [True] * bool(text)


def test_the_clusters_limit_does_not_change_the_history_that_a_released_token_replays():
    stated, plain = host(properties={PARALLEL: 4}).run(), host().run()
    assert facts_digest(stated.history) == facts_digest(plain.history)


@pytest.mark.parametrize("value", ["many", -1])
def test_an_invalid_limit_is_an_error(value):
    with pytest.raises(failsim.ScenarioError, match=f"{PARALLEL} must be a whole number"):
        host(2022, properties={PARALLEL: value}).load()
