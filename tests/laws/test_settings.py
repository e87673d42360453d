"""Two ways to state a setting give the same value and the same warnings, to the model and to the judge.

A file and a command, another letter case, a Boolean and its number, and a default that is stated or omitted all mean
the same to Windows. Every setting of `SETTINGS` takes part, so a new one is tested without an edit here.
"""

import json
from pathlib import Path

import pytest

import failsim
from failsim.cluster.profile import GENERATIONS, Profile
from failsim.declarations.defaults import NEVER
from failsim.declarations.settings import (
    ONLY_IN_DEFAULTS,
    SETTINGS,
    ObjectKind,
    default_value,
    effective_value,
    has_setting,
    stored_default,
)
from failsim.judge.outages.obstacles import ClusterSnapshot
from failsim.scenario.loader import loads
from tests.support.runs import run_once

NAMES = [name for name in SETTINGS if name not in ONLY_IN_DEFAULTS]
MACHINE = "Virtual Machine Guest"
HOLDERS = {ObjectKind.CLUSTER: "", ObjectKind.ROLE: "Guest", ObjectKind.RESOURCE: MACHINE, ObjectKind.PRIVATE: MACHINE}
DRAIN = [{"do": "Suspend-ClusterNode N1 -Drain -Wait"}]


def make_cluster(release="2022", name="", value=None, **more):
    """Return a cluster with one virtual machine, which states this property on the object that has it."""
    resource = {"type": "Virtual Machine"}
    role = {"owner": "N1", "resources": {MACHINE: resource}}
    cluster = {"release": release, "nodes": ["N1", "N2", "N3"], "roles": {"Guest": role}, **more}
    if name:
        kind = next(setting.holder for known, setting in SETTINGS.items() if known.lower() == name.lower())
        holder = {ObjectKind.CLUSTER: cluster, ObjectKind.ROLE: role}.get(kind, resource)
        holder["parameters" if kind is ObjectKind.PRIVATE else "properties"] = {name: value}
    return cluster


def load_plan(cluster):
    return loads(json.dumps({"scenario": "settings", "cluster": cluster, "steps": []})).cluster


def list_commands(name, value):
    kind = SETTINGS[name].holder
    target = {ObjectKind.CLUSTER: "", ObjectKind.ROLE: "Group Guest"}.get(kind, f'Resource "{MACHINE}"')
    texts = [value, *({0: ["$false"], 1: ["$true"]}[value] if "true" in SETTINGS[name].words else ())]
    for typed in name, name.lower():
        yield {"do": f"cluster {target} /{'priv' if kind is ObjectKind.PRIVATE else 'prop'} {typed}={value}"}
        for text in texts:
            setter = f"(Get-Cluster{target}).{typed} = {text}"
            if kind is ObjectKind.PRIVATE:
                setter = f"Get-Cluster{target} | Set-ClusterParameter {typed} {text}"
            yield from ({"do": setter}, {"script": setter, "shell": "powershell"})


def choose_value(name):
    """Return a valid value other than the default."""
    setting, default = SETTINGS[name], default_value(load_plan(make_cluster()), name)
    if setting.highest < NEVER:
        return setting.lowest + (default == setting.lowest)
    return 0 if "true" in setting.words else 7000 if default == NEVER else default + 1


def observe(cluster, steps=()):
    """Return the judge's settings at the end, the outages, and the names of the settings with a warning."""
    run = run_once({"cluster": cluster, "steps": [*steps, {**DRAIN[0], "at": "1min"}], "until": "10min"})
    snapshot = ClusterSnapshot(run.history, defaults=run.monitor.run_setup.property_defaults or {})
    values = {name: effective_value(snapshot, name, HOLDERS[SETTINGS[name].holder]) for name in NAMES}
    warned = {name for name in NAMES for note in run.scenario_notes if note.is_warning and note.key.endswith(name)}
    return values, run.availability.roles["Guest"].downtime, warned, run.passed


@pytest.mark.sampled(one_in=5)
@pytest.mark.parametrize("name", NAMES)
def test_a_command_and_any_spelling_act_like_the_file(name):
    value = choose_value(name)
    stated = observe(make_cluster(name=name, value=value))
    assert stated[0][name] == value
    assert observe(make_cluster(name=name.lower(), value=value)) == stated
    for step in list_commands(name, value):
        assert observe(make_cluster(), [step]) == stated, step


@pytest.mark.parametrize("release", ["2003", *GENERATIONS[Profile.WSFC].releases])
def test_the_judge_and_the_model_agree_on_defaults_that_are_stated_or_omitted(release):
    plain = load_plan(make_cluster(release))
    run = run_once({"cluster": make_cluster(release), "steps": []})
    snapshot = ClusterSnapshot(run.history, defaults=run.monitor.run_setup.property_defaults or {})
    for name in NAMES:
        holder, default = HOLDERS[SETTINGS[name].holder], default_value(plain, name)
        assert effective_value(snapshot, name, holder) == default, name
        if has_setting(plain, name):
            cluster = make_cluster(release, name, stored_default(plain, name))
            assert effective_value(load_plan(cluster), name, holder) == default, name


def test_a_setting_in_lower_case_survives_a_reload_of_the_database():
    steps = [
        {"do": f'cluster res "{MACHINE}" /priv defaultmovetype=1'},
        {"at": "10s", "fault": "crash", "node": "N3"},
        {"at": "50s", "do": f'cluster res "{MACHINE}" /priv Other=1'},
        {"at": "60s", "fault": "crash", "node": ["N1", "N2"], "for": "1min"},
        {"at": "10min", "do": "Move-ClusterGroup Guest -Node N1"},
        {"at": "20min", **DRAIN[0]},
    ]
    outages = run_once({"cluster": make_cluster(), "steps": steps}).availability.roles["Guest"].outages
    assert outages[-1].start == 20 * 60_000_000  # a live migration would be no outage


def test_a_private_property_with_a_common_name_has_no_effect():
    def count_failovers(*commands):
        steps = [*({"do": each} for each in commands), {"at": "1min", "fault": "fail", "resource": MACHINE}]
        return run_once({"cluster": make_cluster(), "steps": steps}).availability.roles["Guest"].failovers

    assert count_failovers(f'cluster res "{MACHINE}" /prop RestartThreshold=0') == 1
    assert count_failovers(f'cluster res "{MACHINE}" /priv RestartThreshold=0') == 0
    assert count_failovers(f'cluster res "{MACHINE}" /priv RestartThreshold=many') == 0


@pytest.mark.parametrize(
    ("name", "more"),
    [
        ("CrossSubnetThreshold", {"sites": {"East": ["N1"], "West": ["N2", "N3"]}}),
        ("CrossSiteThreshold", {"sites": {"East": ["N1"], "West": ["N2", "N3"]}, "site_aware": False}),
    ],
)
def test_a_command_gets_the_warning_about_an_ignored_heartbeat_setting(name, more):
    _, _, warned, _ = observe(make_cluster(**more), [{"do": f"(Get-Cluster).{name} = 60"}])
    assert warned == observe(make_cluster(name=name, value=60, **more))[2] == {name}


@pytest.mark.parametrize("key", ["do", "script"])
def test_a_setting_of_a_resource_type_is_inconclusive(key):
    step = {key: 'Get-ClusterResourceType "Virtual Machine" | Set-ClusterParameter MoveTypeThreshold 3001'}
    expect = {"roles": {"Guest": {"max_downtime": "0s"}}}
    run = run_once({"cluster": make_cluster(), "steps": [step, *DRAIN], "expect": expect})
    assert run.passed is None
    assert "set MoveTypeThreshold under the cluster's 'defaults:'" in json.dumps(run.to_json())


@pytest.mark.parametrize(
    ("name", "time", "number"),
    [
        ("LeaseTimeout", "100000ms", 100_000),
        ("healthchecktimeout", "1min", 60_000),
        ("AutomaticCriticalErrorActionTimeout", "1h", 60),
    ],
)
def test_a_parameter_can_be_a_time(name, time, number):
    assert observe(make_cluster(name=name, value=time)) == observe(make_cluster(name=name, value=number))


@pytest.mark.parametrize("form", [{}, {"shell": "cmd"}, {"shell": "powershell"}])
@pytest.mark.parametrize(
    ("command", "setter"),
    [
        ("cluster /prop dynamicquorum=0", "(Get-Cluster).DynamicQuorum = 0"),
        ("cluster /prop LowerQuorumPriorityNodeID=2", "(Get-Cluster).LowerQuorumPriorityNodeID = 2"),
        ("cluster.exe . node N2 /prop NodeWeight=0", "(Get-ClusterNode N2).NodeWeight = 0"),
        ("cluster node N2 /prop:NodeWeight=0", "(Get-ClusterNode N2).NodeWeight = 0"),
    ],
)
def test_cluster_exe_sets_votes_as_powershell_does(command, setter, form):
    def read_writes(step):
        run = run_once({"cluster": make_cluster("2012 R2"), "steps": [step]})
        assert run.passed is True
        return [(each["fate"], each["why"]) for each in run.to_json()["writes"]]

    assert read_writes({"script" if form else "do": command, **form}) == read_writes({"do": setter}) != []


@pytest.mark.parametrize(
    "arguments",
    ["/prop DynamicQuorum=0 SameSubnetThreshold=9", "node /prop NodeWeight=0", "node N2 /prop NodeWeight=2"],
)
def test_cluster_exe_refuses_other_changes_of_votes(arguments):
    with pytest.raises(failsim.ScenarioError):
        run_once({"cluster": make_cluster(), "steps": [{"do": f"cluster {arguments}"}]})


def test_a_misspelled_pause_setting_gets_a_warning():
    cluster = make_cluster()
    cluster["roles"]["Guest"]["resources"][MACHINE]["parameters"] = {"AutomaticCriticalErrorTimeout": 5}
    [warning] = (note for note in run_once({"cluster": cluster, "steps": []}).scenario_notes if note.is_warning)
    assert "AutomaticCriticalErrorTimeout is ignored" in warning.text


@pytest.mark.parametrize("ids", [{"A": 2, "B": 1}, {"A": 1, "B": 5}, {"A": 2}])
@pytest.mark.parametrize("lower", ["A", "B"])
def test_commands_use_the_stated_node_ids(ids, lower):
    cluster = {"nodes": ["A", "B"], "release": "2012 R2", "quorum": "NodeMajority", "roles": {"Web": {"service": "W"}}}
    cluster["node_properties"] = {node: {"Id": number} for node, number in ids.items()}
    for value in filter(None, (ids.get(lower), f"(Get-ClusterNode {lower}).Id")):
        setter = {"script": f"(Get-Cluster).LowerQuorumPriorityNodeID = {value}", "shell": "powershell"}
        steps = [setter, {"at": "60s", "fault": "crash", "node": "A"}]
        assert run_once({"cluster": cluster, "steps": steps, "expect": {"quorum": "kept"}}).passed is (lower == "A")


def describe_with_ids(nodes, ids):
    roles = {
        "Web": {"service": "W", "owner": "A"},
        "Mail": {"service": "M", "owner": "B", "possible_owners": ["B", "C"]},
    }
    stated = {node: {"Id": number} for node, number in ids.items()}
    return {"release": 2016, "nodes": list(nodes), "node_properties": stated, "roles": roles}


@pytest.mark.parametrize("nodes", ["ABC", "ACB", "CBA"])
@pytest.mark.parametrize("last", [3, 4])
def test_stated_ids_decide_the_next_owner_in_any_listed_order(nodes, last):
    scenario = {
        "cluster": describe_with_ids(nodes, {"A": 1, "C": 2, "B": last}),
        "steps": [{"fault": "unavailable", "resource": "W", "node": "A"}, {"wait": "5min"}],
        "expect": {"roles": {"Web": {"online": True, "node": "C"}}},
    }
    checked = failsim.check(scenario)
    assert checked.passed is True
    assert "list-order" not in [each.code for each in checked.assumptions]


@pytest.mark.long
@pytest.mark.slow
def test_a_review_with_stated_ids_equals_that_of_the_sorted_list():
    def review(nodes, ids):
        (found,) = failsim.survive({"cluster": describe_with_ids(nodes, ids)})
        return {
            (each.order, frozenset(map(str, each.failures)), cell.survives, cell.downtime)
            for cell in found.cells
            for each in (cell.combination, *cell.equivalent)
        }

    assert review("ABC", {"A": 1, "C": 2, "B": 3}) == review("ACB", {})


def test_the_model_reads_every_setting():
    """A row removes the warning that its property is ignored, so the row alone could give a wrong pass."""
    root = Path(failsim.__file__).parent
    files = [path for package in ("cluster", "driver", "scenario") for path in (root / package).rglob("*.py")]
    files += [path for path in (root / "declarations").glob("*.py") if path.stem != "settings"]
    model = "".join(path.read_text(encoding="utf-8") for path in files)
    unread = [name for name, setting in SETTINGS.items() if not setting.timer and f'"{name}"' not in model]
    assert unread == [], "read it with effective_value where the behavior changes"
