"""`failsim run` shows the cluster of a file without steps. `screens/run-cluster.txt` has one whole output."""

import json
import re
from pathlib import Path

import pytest

import failsim
from failsim.cli.run import NOTHING_TESTED
from tests.support.click_runner import call

ROOT = Path(__file__).parents[2]
NODES = [f"CONTOSO-NODE-0{number}" for number in range(1, 5)]


@pytest.fixture(autouse=True)
def _folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("COLUMNS", "120")


def run(cluster, *options, charset="utf-8", **sections):
    document = {"cluster": {"release": 2019, "nodes": ["A", "B"]} | cluster, **sections}
    Path("cluster.yaml").write_text(json.dumps(document, ensure_ascii=False), encoding="utf-8")
    return call("run", "cluster.yaml", *options, charset=charset)


def said(result):
    return " ".join(result.stdout.split())


def with_resource(**settings):
    return {"groups": {"Web": {"resources": {"Site": settings}}}}


def placement(number):
    return {
        "owner": NODES[number % 4],
        "preferred_owners": [NODES[number % 4], NODES[(number + 1) % 4]],
        "properties": {"Priority": 1000 * (number % 3 + 1), "AntiAffinityClassNames": [f"Tier {number // 2}"]},
    }


def virtual_machine(name, number):
    configuration = f"Virtual Machine Configuration {name}"
    timing = {"resource_online": f"{10 + number % 2}s"}
    return {
        configuration: {"type": "Virtual Machine Configuration"},
        f"Virtual Machine {name}": {"type": "Virtual Machine", "depends_on": [configuration], "timing": timing},
    }


def access_point(name, number):
    address = f"10.20.4.{100 + number}"
    return {
        f"Cluster Disk {number + 2}": {"type": "Physical Disk"},
        f"IP Address {address}": {"type": "IP Address", "parameters": {"Address": address}},
        name: {"type": "Network Name", "depends_on": [f"IP Address {address}"]},
    }


def file_server(name, number):
    needs = [name, f"Cluster Disk {number + 2}"]
    return access_point(name, number) | {f"File Server (\\\\{name})": {"type": "File Server", "depends_on": needs}}


def service(name, number):
    settings = {"depends_on": [name, f"Cluster Disk {number + 2}"], "checkpoints": [f"SOFTWARE\\Contoso\\App{number}"]}
    return access_point(name, number) | {f"Contoso Service {number:02}": settings}


def thirty(make_resources):
    names = [f"CONTOSO-APP-{number:02}" for number in range(30)]
    groups = {name: placement(n) | {"resources": make_resources(name, n)} for n, name in enumerate(names)}
    held = [name for group in groups.values() for name in group["resources"] if re.match("Cluster D|Virtual", name)]
    return {"nodes": NODES, "groups": groups, "storage": {"SAN": {"holds": held}}}


def has_name(text, name):
    return re.search(rf"(?<!\S){re.escape(name)}(?=[ ,;:]|$)", text, re.MULTILINE) is not None


@pytest.mark.parametrize("make_resources", [virtual_machine, file_server, service])
def test_thirty_roles_fit_two_screens(make_resources):
    lines = run(thirty(make_resources)).stdout.splitlines()
    assert len(lines) <= 80
    assert max(map(len, lines)) <= 120


@pytest.mark.sampled(one_in=5)
@pytest.mark.slow
@pytest.mark.parametrize("columns", [80, 120])
@pytest.mark.parametrize("make_resources", [virtual_machine, file_server, service])
def test_every_name_is_whole_or_follows_from_the_name_of_its_role(make_resources, columns, monkeypatch):
    monkeypatch.setenv("COLUMNS", str(columns))
    cluster = thirty(make_resources)
    short, full = run(cluster).stdout, run(cluster, "--verbose").stdout
    assert "30 roles are like this one, with their own name in place of CONTOSO-APP-00:" in short
    assert max(map(len, short.splitlines())) <= columns
    for role, group in cluster["groups"].items():
        assert has_name(short, role)
        for name in group["resources"]:
            assert has_name(short, name.replace(role, "CONTOSO-APP-00"))
            assert has_name(full, name)


def test_what_does_not_fit_the_table_is_named():
    text = said(run(thirty(service)))
    assert "Also different (--verbose): preferred, AntiAffinityClassNames, Generic Service checkpoints" in text


def test_a_name_with_a_comma_is_not_cut(monkeypatch):
    monkeypatch.setenv("COLUMNS", "60")
    key = "SOFTWARE\\Contoso, Ltd.\\Archive Server; Index AND Search"
    assert key in run(with_resource(checkpoints=[key])).stdout


def test_one_role_that_differs_is_named():
    cluster = thirty(virtual_machine)
    cluster["groups"]["CONTOSO-APP-07"]["resources"] = virtual_machine("Old", 7)
    cluster["groups"]["CONTOSO-APP-09"]["resources"]["Virtual Machine CONTOSO-APP-09"]["state"] = "Offline"
    del cluster["groups"]["CONTOSO-APP-11"]["resources"]["Virtual Machine CONTOSO-APP-11"]["depends_on"]
    text = said(run(cluster | {"storage": {}}))
    assert "Virtual Machine name CONTOSO-APP-07: Virtual Machine Old; others: Virtual Machine <role>" in text
    assert "Virtual Machine State CONTOSO-APP-09: Offline; others: none" in text
    assert "29 roles are like" in text
    assert "Role CONTOSO-APP-11" in text


@pytest.mark.parametrize(
    ("cluster", "expected"),
    [
        ({"release": 2016}, "SameSubnetDelay 1000 ms*; SameSubnetThreshold 10*; detects a lost node in 10 s"),
        ({"release": 2019}, "SameSubnetThreshold 20?;"),
        ({"timing": {"heartbeats_missed": 4}}, "SameSubnetThreshold 4; detects a lost node in 4 s"),
        ({"release": 2003}, "heartbeat 1200 ms*; heartbeats_missed 6*; detects a lost node in 7.2 s"),
        ({"release": "NT 4.0"}, "Nodes A, B Quorum DiskOnly*; quorum disk Cluster Disk 1*;"),
        (
            {"sites": {"East": ["A"], "West": ["B"]}, "properties": {"CrossSiteThreshold": 30}},
            "CrossSiteDelay 1000*; CrossSiteThreshold 30; detects a lost node in 30 s",
        ),
        ({"quorum": {"model": "NodeMajority"}}, "Nodes A; no vote at present (DynamicWeight 0) Nodes B; voting"),
        ({"nodes": ["A", "B", "C"], "quorum": {"without_vote": ["C"]}}, "Nodes C; no vote (NodeWeight 0)"),
        (with_resource() | {"defaults": {"RestartThreshold": 5}}, "RestartThreshold 5;"),
        (with_resource() | {"timing": {"pending_timeout": "1min"}}, "PendingTimeout 60000 ms;"),
        (with_resource() | {"timing": {"is_alive": "9s"}}, "IsAlivePollInterval 9000 ms;"),
        (with_resource(possible_owners=["A"]), "Role Web OwnerNode A*; possible owners A Site"),
        (with_resource(type="Virtual Machine"), "isolation (ResiliencyPeriod) 240 s*"),
        (with_resource(type="Virtual Machine") | {"properties": {"ResiliencyLevel": 1}}, "(ResiliencyPeriod) 0 s "),
        (with_resource(type="Contoso Archive"), "Site Contoso Archive; simulated as Generic Service"),
        (with_resource(type="Network Name", parameters={"RequireDNS": 1}), "Not simulated RequireDNS"),
    ],
)
def test_values_are_those_of_the_simulation(cluster, expected):
    assert expected in said(run(cluster))


def test_what_sql_server_generates_is_marked():
    text = said(run({"sql_server": {"version": 2019, "network_name": "SQL"}}))
    assert "SQL IP Address 1 (SQL) IP Address+; Address 192.0.2.10+" in text
    assert "MSSQL15.MSSQLSERVER\\MSSQLServer?, ...\\SQLServerAgent?" in text
    assert "HealthCheckTimeout 30000 ms?; FailureConditionLevel 3*" in text


def test_an_availability_group_has_replicas_and_a_lease():
    sql = {"version": 2022, "availability_group": "AG", "replicas": {"B": {"commit": "asynchronous"}}}
    text = said(run({"sql_server": sql}))
    assert "replica A (synchronous, manual failover)*; replica B (asynchronous, manual failover) " in text
    assert "HealthCheckTimeout 30000 ms*; LeaseTimeout 20000 ms*" in text


TWO_SUBNETS = {
    "groups": {
        "Web": {
            "resources": {
                "IP Leeds": {"type": "IP Address"},
                "IP London": {"type": "IP Address", "state": "Offline"},
                "Disk": {"type": "Physical Disk"},
                "Name": {"type": "Network Name", "depends_on": [["IP Leeds", "IP London"], "Disk"]},
            }
        }
    }
}


def test_dependencies_and_assumed_subnets():
    text = said(run(TWO_SUBNETS))
    assert "depends on (IP Leeds OR IP London) AND Disk" in text
    assert "IP London IP Address; State Offline; possible owners B?" in text


def test_the_address_of_another_subnet_is_not_reported_as_offline():
    assert "at the end" not in run(TWO_SUBNETS, steps=[{"fault": "crash", "node": "A"}]).stdout
    assert "Site is Offline at the end" in run(with_resource(state="Offline"), steps=[{"wait": "1s"}]).stdout


def test_a_file_that_tests_nothing_does_not_pass():
    result = run({})
    assert (result.exit_code, result.stdout.splitlines()[-1]) == (0, NOTHING_TESTED)
    assert "PASS" not in result.stdout
    assert json.loads(run({}, "--json").stdout)["summary"]["passed"] is True


@pytest.mark.parametrize(("state", "code", "word"), [("Online", 0, "PASS:"), ("Offline", 1, "FAIL:")])
def test_an_expectation_still_has_its_verdict(state, code, word):
    result = run(with_resource(), expect={"resources": {"Site": state}})
    assert (result.exit_code, result.stdout.splitlines()[-1].split()[0]) == (code, word)
    assert "Role Web" in result.stdout


def test_a_warning_is_printed_and_fails_with_strict():
    cluster = {"release": 2012, "properties": {"QuarantineThreshold": 2}}
    assert said(run(cluster)).count("'properties.QuarantineThreshold' is ignored") == 1
    assert "QuarantineThreshold 2" not in said(run(cluster))
    strict = run(cluster, "--strict")
    assert (strict.exit_code, strict.stdout.splitlines()[-1].split()[0]) == (1, "FAIL:")


def test_each_variant_of_a_matrix_is_shown():
    result = run({}, matrix={"release": [2012, 2022]})
    assert re.findall(r"(?m)^cluster.yaml::.*release (\d+)$", result.stdout) == ["2012", "2022"]
    assert (result.stdout.count("To check a script"), result.stdout.splitlines()[-1]) == (1, NOTHING_TESTED)


def test_an_invalid_file_among_several_prevents_the_usual_ending():
    Path("bad.yaml").write_text("cluster: {}", encoding="utf-8")
    result = run({}, "bad.yaml")
    assert (result.exit_code, result.stdout.splitlines()[-1].split()[0]) == (2, "INCONCLUSIVE:")


def test_any_name_can_be_printed_in_cp1252():
    result = run({"groups": {"Café": {"resources": {"Сайт": {}}}}}, charset="cp1252")
    assert (result.exit_code, "Role Café" in result.stdout) == (0, True)


def test_a_collected_cluster_shows_every_resource():
    assert call("import", ROOT / "scenarios" / "made-up-cluster", "--out", "cluster.yaml").exit_code == 0
    text = call("run", "cluster.yaml").stdout
    names = failsim.load("cluster.yaml").cluster.resources
    assert names
    assert all(has_name(text, name) for name in names)


def test_shows_what_the_plan_does_not_keep():
    machines = {f"VM{number}": {"type": "Virtual Machine"} for number in range(20)}
    machines["VM1"] |= {"possible_owners": ["A"], "resources": {"Virtual Machine VM1": None}}
    cluster = {
        "release": "Azure Stack HCI 22H2",
        "sites": {"East": ["A"], "West": ["B", "Witness"]},
        "quorum": {"model": "NodeAndDiskMajority", "witness": "Quorum Disk"},
        "properties": {"AutoBalancerMode": 1},
        "networks": {"LAN": {"role": "mixed", "subnet": "10.1.0.0/24"}},
        "storage": {"SAN": {"holds": ["witness", "CSV1"]}},
        "roles": {"CSV1": {"type": "Cluster Shared Volume"}} | machines,
    }
    text = said(run(cluster))
    for expected in (
        "release Azure Stack HCI 22H2 (simulated as 2022)",
        "witness in site West",
        "LAN 10.1.0.0/24: mixed",
        "holds Quorum Disk, CSV1 ",
        "shared volume owners CSV1 on ",
        "CrossSiteDelay 1000*; CrossSiteThreshold 20*",
        "AutoBalancerMode of the cluster",
        "CSV1 Cluster Shared Volume",
        "VM1: A; others: all nodes",
    ):
        assert expected in text
    assert "others: Virtual Machine+" not in text
