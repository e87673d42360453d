"""The settings that affect availability are imported, or reported as unknown."""

import json
from datetime import UTC, datetime, timedelta

import pytest

import failsim
from failsim.cluster.profile import Window
from failsim.inventory.reader import read_cluster
from failsim.inventory.settings import list_assumptions
from failsim.syntax.dependency_expression import parse_dependency_expression
from tests.support.cmdlet_output import FORMS
from tests.support.command_line import called
from tests.support.runs import run_once

NODES = [
    {"Name": name, "State": "Up", "Id": str(number), "NodeWeight": weight, "BuildNumber": "20348"}
    for number, (name, weight) in enumerate({"N1": "1", "N2": "1", "S1": "0"}.items(), 1)
]
RESTART = {"RestartAction": "0", "RestartThreshold": "4", "RestartPeriod": "60000"}
RESOURCES = [
    {"Name": name, "State": "Online", "OwnerGroup": "Orders", "ResourceType": kind, **RESTART}
    for name, kind in {"Intake": "Generic Service", "A": "IP Address", "B": "IP Address", "W": "Cloud Witness"}.items()
]
ROLE = {"FailoverThreshold": "7", "FailoverPeriod": "6", "Priority": "3000", "AntiAffinityClassNames": "{Front, Web}"}
CLUSTER = {"SameSubnetDelay": "2000", "SameSubnetThreshold": "30", "CrossSiteDelay": "1000", "CrossSiteThreshold": "40"}
DOMAINS = {"North": ("Site", ""), "R": ("Rack", "North"), "South": ("Site", ""), "S1": ("Node", "South")}
DOMAINS |= {"N1": ("Node", "R"), "N2": ("Node", "North")}
EXPORTS = {
    "nodes": NODES,
    "resources": RESOURCES,
    "groups": [{"Name": "Orders", "OwnerNode": "N1", **ROLE}],
    "cluster-properties": [{"Name": "C", **CLUSTER, "DynamicQuorum": "1", "S2DEnabled": "0", "PreferredSite": "north"}],
    "domains": [{"Name": name, "Type": kind, "ParentName": parent} for name, (kind, parent) in DOMAINS.items()],
    "dependencies": [
        {"Resource": name, "DependencyExpression": "([A] or [B])" if name == "Intake" else ""}
        for name in ("Intake", "A", "B", "W")
    ],
}


def export(folder, exports, form="json"):
    folder.mkdir(exist_ok=True)
    for name, rows in exports.items():
        (folder / f"{name}.txt").write_bytes(FORMS[form](rows).encode())
    (folder / "checkpoints.txt").write_bytes(b"")
    return folder


@pytest.mark.parametrize("form", FORMS)
def test_own_exports_keep_their_settings(tmp_path, form):
    scenario = failsim.import_cluster(export(tmp_path, EXPORTS, form))
    plan = scenario.cluster
    assert (plan.quorum.model, plan.quorum.without_vote) == ("CloudWitness", ("S1",))
    assert (plan.timing["heartbeat"], plan.timing.counts["heartbeats_missed"]) == (2_000_000, 30)
    assert plan.sites == {"N1": "North", "N2": "North", "S1": "South"}
    assert plan.properties["PreferredSite"].plain() == "North"
    intake, role = plan.resources["Intake"], plan.groups["Orders"].properties
    assert {name: str(intake.properties[name].plain()) for name in RESTART} == RESTART
    assert intake.requirements == (("A", "B"),)
    assert (role["FailoverThreshold"].plain(), role["Priority"].plain()) == (7, 3000)
    assert list(role["AntiAffinityClassNames"].plain()) == ["Front", "Web"]
    assert "not collected, so defaults are assumed: networks." in scenario.about


def test_missing_settings_are_named_by_every_command(tmp_path, capsys):
    nodes = [{"Name": name, "State": "Up", "Id": name[1]} for name in ("N1", "N2")]
    resources = [{"Name": "Intake", "State": "Online", "OwnerGroup": "Orders", "OwnerNode": "N1"}]
    folder = str(export(tmp_path / "exports", {"nodes": nodes, "resources": resources}))
    scenario, script = str(tmp_path / "my.yaml"), tmp_path / "change.ps1"
    script.write_text("Get-ClusterNode\n", encoding="utf-8")
    for arguments in (
        ("import", folder, "--out", scenario),
        ("run", scenario),
        ("runbook", str(script), "--cluster", folder),
        ("runbook", str(script), "--cluster", scenario),
    ):
        _, out, err = called(capsys, *arguments)
        said = " ".join((out + err).split())
        for setting in ("node votes", "the witness type", "heartbeat settings", "restart settings"):
            assert said.count(setting) == 1, arguments


@pytest.mark.parametrize(
    ("state", "expected"),
    [
        ("", []),
        ("Online", []),
        ("Failed", ["The witness W was Failed when collected, so it has no vote until it is started."]),
    ],
)
def test_witness_is_reported_only_if_known_not_to_be_online(tmp_path, state, expected):
    *others, witness = RESOURCES
    folder = export(tmp_path, {**EXPORTS, "resources": [*others, {**witness, "State": state}]})
    assert [line for line in list_assumptions(read_cluster(folder)) if "witness" in line] == expected


def test_affinity_rules_are_named_if_there_are_several_roles(tmp_path):
    groups = [*EXPORTS["groups"], {"Name": "Billing", "OwnerNode": "N1", **ROLE}]
    scenario = failsim.import_cluster(export(tmp_path, {**EXPORTS, "groups": groups}))
    assert any("Get-ClusterAffinityRule" in note.text for note in scenario.notes)


def test_list_exported_as_its_type_name_is_unknown(tmp_path):
    role = {**EXPORTS["groups"][0], "AntiAffinityClassNames": "System.Collections.Specialized.StringCollection"}
    scenario = failsim.import_cluster(export(tmp_path, {**EXPORTS, "groups": [role]}, "csv"))
    assert "AntiAffinityClassNames" not in scenario.cluster.groups["Orders"].properties
    assert "defaults are assumed: anti-affinity and networks." in scenario.about


def test_settings_are_read_from_the_objects_that_json_nests(tmp_path):
    role = {"Name": "Orders", "OwnerNode": "N1", **ROLE, "AntiAffinityClassNames": "Front Web"}
    resources = [{**RESOURCES[0], "OwnerGroup": role, "Cluster": {"Name": "C", **CLUSTER}}]
    plan = failsim.import_cluster(export(tmp_path, {"nodes": NODES, "resources": resources})).cluster
    assert plan.timing.counts["heartbeats_missed"] == 30
    assert set(plan.groups["Orders"].properties) == {"FailoverThreshold", "FailoverPeriod", "Priority"}


def test_storage_key_in_an_export_is_not_imported(tmp_path):
    parameters = [
        {"Object": "W", "Name": name, "Value": value} for name, value in (("AccountName", "vote"), ("X", "hunter2"))
    ]
    scenario = failsim.import_cluster(export(tmp_path, {**EXPORTS, "parameters": parameters}))
    assert scenario.cluster.quorum.witness == "vote"
    assert list(scenario.cluster.resources["W"].properties) == [*RESTART, "AccountName"]


@pytest.mark.parametrize(
    ("expression", "expected"),
    [
        ("", ()),
        ("[A] or [B]", (("A", "B"),)),
        ("([Disk and log]) AND ([A] or [B or C])", (("Disk and log",), ("A", "B or C"))),
    ],
)
def test_dependency_expression(expression, expected):
    assert parse_dependency_expression(expression) == expected


def import_collected(folder, **more):
    resources = [{"Name": "App", "OwnerGroup": "G", "State": "Online", "DependsOn": ["A", "B"]}]
    resources += [{"Name": name, "OwnerGroup": "G", "State": "Online"} for name in "AB"]
    about = {
        "format": 1,
        "nodes": [{"Name": "N1", "Build": 20348, "NodeWeight": 1}],
        "groups": [{"Name": "G", "OwnerNode": "N1"}],
        "resources": resources,
        **more,
    }
    (folder / "cluster.json").write_text(json.dumps(about), encoding="utf-8")
    return failsim.import_cluster(folder)


def test_earlier_collection_opens_and_names_what_it_lacks(tmp_path):
    scenario = import_collected(tmp_path, quorum={"Type": "Majority", "Resource": ""})
    assert scenario.cluster.resources["App"].requirements == (("A",), ("B",))
    assert "OR dependencies, role priority, anti-affinity, sites, networks" in scenario.about
    assert "heartbeat settings" in scenario.about
    assert "votes" not in scenario.about


def test_address_of_another_subnet_keeps_its_possible_owners(tmp_path):
    resources = [
        {"Name": "App", "OwnerGroup": "G", "State": "Online", "DependencyExpression": "([A] or [B])"},
        {"Name": "A", "OwnerGroup": "G", "State": "Online", "PossibleOwners": ["N1"]},
        {"Name": "B", "OwnerGroup": "G", "State": "Offline", "PossibleOwners": ["S1"]},
    ]
    plan = import_collected(tmp_path, nodes=NODES, resources=resources).cluster
    assert plan.resources["App"].requirements == (("A", "B"),)
    assert (plan.resources["A"].possible_owners, plan.resources["B"].possible_owners) == (("N1",), ("S1",))


@pytest.mark.parametrize(
    ("log", "seconds"),
    [
        ("0 WaitingToComeOnline, 50 OnlineCallIssued, 51 OnlinePending, 58 Online", (8, 8)),
        ("0 OnlinePending, 9 Online, 20 OnlineCallIssued, 24 Online", (4, 9)),
        ("0 OnlineCallIssued, 5 Failed, 9 Online", None),
        ("0 OnlineCallIssued, 1 OnlinePending, 100 OnlineCallIssued, 103 Online", (3, 3)),  # the node crashed
        ("0 OnlineAusstehend, 9 Online", None),  # an unknown state
        ("0 129, 9 2", (9, 9)),  # states as numbers
        ("9 Online", None),  # the log begins here
        ("50 OnlineCallIssued, 40 Online", None),
        ("50 OnlineCallIssued, 20 OnlinePending, 60 Online", (40, 40)),  # measured only after the clock change
        ("0 OnlineCallIssued, 3600 Online, 3700 OnlineCallIssued, 3702 Online", (2, 2)),
    ],
)
def test_start_times_come_from_completed_starts(tmp_path, log, seconds):
    start = datetime(2026, 1, 1, tzinfo=UTC)
    changes = (each.split() for each in reversed(log.split(", ")))
    lines = [f"{start + timedelta(seconds=int(at))}|{state}|app" for at, state in changes]
    scenario = import_collected(tmp_path, transitions={"N1": [*lines, "damaged"]})
    span = scenario.cluster.resources["App"].timing.get("resource_online")
    window = Window(span, span) if isinstance(span, int) else span
    assert window == (seconds and Window(*(1_000_000 * each for each in seconds)))
    assert ("event 1637" in scenario.about) == bool(seconds)
    assert ("no completed start or stop" in scenario.about) == (not seconds)
    assert ("clock changes" in scenario.about) == ("3600" in log)


def test_start_time_spans_the_end_of_daylight_saving_time(tmp_path):
    lines = ["2026-10-25T02:00:03.0000000+01:00|Online|App", "2026-10-25T02:59:58.0000000+02:00|OnlineCallIssued|App"]
    scenario = import_collected(tmp_path, transitions={"N1": lines})
    assert scenario.cluster.resources["App"].timing["resource_online"] == 5_000_000


def test_start_on_one_node_is_not_completed_by_another(tmp_path):
    logs = {"N1": ["2026-01-01T00:00:00Z|OnlineCallIssued|App"], "S1": ["2026-01-01T00:00:30Z|Online|App"]}
    assert not import_collected(tmp_path, transitions=logs).cluster.resources["App"].timing


@pytest.mark.parametrize("state", ["Up", "Paused", "Down"])
def test_a_node_that_was_not_up_is_a_warning(tmp_path, state):
    *others, last = EXPORTS["nodes"]
    scenario = failsim.import_cluster(export(tmp_path, {**EXPORTS, "nodes": [*others, {**last, "State": state}]}))
    assert any(note.code == "ignored-state" for note in run_once(scenario).all_warnings) is (state != "Up")


def import_owners(folder, *resources, owner="N1"):
    """Import a role of (name, state, possible owners, dependency expression). Return it with its assumptions."""
    keys = ("Name", "State", "PossibleOwners", "DependencyExpression")
    rows = [{"OwnerGroup": "G", **dict(zip(keys, resource, strict=True))} for resource in resources]
    scenario = import_collected(folder, nodes=NODES, groups=[{"Name": "G", "OwnerNode": owner}], resources=rows)
    return scenario.cluster, scenario.about


@pytest.mark.parametrize("state", ["Online", "Offline", "Failed"])
def test_list_without_the_owner_still_excludes_the_other_nodes(tmp_path, state):
    plan, about = import_owners(tmp_path, ("App", state, ["n2"], ""))
    assert plan.resources["App"].possible_owners == ("N1", "N2")
    assert "N1 owns App, so it is assumed to be a possible owner although the collected list omits it." in about


def test_role_without_a_collected_owner_starts_on_a_possible_one(tmp_path):
    plan, about = import_owners(tmp_path, ("App", "Online", ["N2", "S1"], ""), owner="")
    assert (plan.first_owner("G"), plan.resources["App"].possible_owners) == ("N2", ("N2", "S1"))
    assert "list omits it" not in about


@pytest.mark.parametrize(("state", "listed"), [("Offline", ["S1"]), ("Online", ["Other"])])
def test_list_that_may_not_limit_the_role_is_reported(tmp_path, state, listed):
    plan, about = import_owners(tmp_path, ("App", "Online", [], None), ("B", state, listed, None))
    assert plan.resources["B"].possible_owners is None
    assert "The possible owners of B omit its owner N1, and are assumed not to limit its role." in about


@pytest.mark.parametrize(("state", "owners"), [("Online", ("S1",)), ("Offline", ("N1", "S1"))])
def test_only_an_imported_alternative_can_exclude_the_owner(tmp_path, state, owners):
    """If neither address is online, the dependency is omitted."""
    resources = ("App", "Online", [], "([a] or [b])"), ("A", state, [], ""), ("B", "Offline", ["S1"], "")
    plan, _ = import_owners(tmp_path, *resources)
    assert plan.resources["B"].possible_owners == owners


def test_node_ids_are_imported(tmp_path):
    nodes = [node | {"Id": number} for node, number in zip(NODES, "413", strict=True)]
    plan = failsim.import_cluster(export(tmp_path, EXPORTS | {"nodes": nodes})).cluster
    assert plan.node_ids == {"N1": 4, "N2": 1, "S1": 3}
