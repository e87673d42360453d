"""`sql_server:` expands to what Setup creates, and no SQL Server resource is silently left without checkpoints."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from msgspec.structs import replace

import failsim
from failsim import Scenario, ScenarioError, loads
from failsim.cluster.profile import Profile
from failsim.explore.runs.scenario_codec import pack_scenario, unpack_scenario
from failsim.registry import EMPTY, KeyPath, write_reg
from failsim.scenario.notes import Origin
from failsim.sql_server.instance import INSTANCE_NAMES, MAJOR_VERSIONS, PRODUCT_KEY, SERVICES_KEY, find_instances
from tests.support.runs import run_once

ROLE = ENGINE = "SQL Server (PROD)"
NAME = "SQL Network Name (SQLPROD)"
ROOT = PRODUCT_KEY / "MSSQL15.PROD"
SETTINGS = ROOT / "MSSQLServer"
EDIT = rf'reg add "HKLM\{SETTINGS}" /v LoginMode /t REG_DWORD /d 2 /f'
OFFLINE_EDIT = f'cluster group "{ROLE}" /offline /wait\n{EDIT}\ncluster group "{ROLE}" /online /wait\n'


def text(options: str = "", more: str = "") -> str:
    entry = f"{{version: 2019, instance: PROD, network_name: SQLPROD, {options}}}"
    return f"cluster:\n  nodes: [SQL01, SQL02]\n  sql_server: {entry}\n{more}\n"


def override(resources: str) -> str:
    return f"  groups: {{{ROLE}: {{resources: {{{resources}}}}}}}"


def data(scenario: Scenario, key: KeyPath, name: str, node: str = "SQL02") -> object:
    value = (scenario.registry[node].at(key) or EMPTY).value(name)
    return None if value is None else value.plain()


def holders(scenario: Scenario) -> dict[str, int]:
    return {name: len(each.checkpoints) for name, each in scenario.cluster.resources.items() if each.checkpoints}


def passed(cluster: Scenario, script: str) -> bool | None:
    return run_once(failsim.runbook("change.cmd", cluster, text=script)).passed


def test_three_lines_give_the_role_of_setup() -> None:
    plan = loads(text()).cluster
    assert {name: each.depends_on for name, each in plan.resources.items()} == {
        "Cluster Disk 1": (),
        "SQL IP Address 1 (SQLPROD)": (),
        NAME: ("SQL IP Address 1 (SQLPROD)",),
        ENGINE: (NAME, "Cluster Disk 1"),
        "SQL Server Agent (PROD)": (ENGINE,),
    }
    assert (plan.profile, plan.first_owner(ROLE), plan.service_name(ENGINE)) == (Profile.WSFC, "SQL01", "MSSQL$PROD")


def test_every_version_and_several_instances_are_found_in_the_registry() -> None:
    named = ", ".join(f"{{version: {year}, instance: i{year}, network_name: V{year}}}" for year in MAJOR_VERSIONS)
    scenario = loads(f"cluster: {{nodes: [SQL01, SQL02], sql_server: [{named}, {{version: '2022', network_name: D}}]}}")
    found = find_instances(scenario.cluster, scenario.registry["SQL02"])
    assert [each.id for each in found] == [
        *(f"MSSQL{major}.I{year}" for year, major in MAJOR_VERSIONS.items()),
        "MSSQL16.MSSQLSERVER",
    ]
    assert (found[-1].group, found[-1].resource) == ("SQL Server (MSSQLSERVER)", "SQL Server")
    assert data(scenario, PRODUCT_KEY, "InstalledInstances") == [each.name for each in found]
    for each in found:
        assert data(scenario, INSTANCE_NAMES, each.name) == each.id
        assert data(scenario, each.root / "Cluster", "ClusterName") == each.network_name
        assert [data(scenario, SERVICES_KEY / name, "Start") for name in (each.service, each.agent_service)] == [3, 3]


def test_options_change_the_role_and_the_registry() -> None:
    options = "instance_id: MSSQL14.OLD, role: Sales, owner: sql02, agent: false, disks: [D, L], port: 1500"
    scenario = loads(text(options, "  release: 2022"))
    plan = scenario.cluster
    assert plan.groups["Sales"].resources == ("D", "L", "SQL IP Address 1 (SQLPROD)", NAME, ENGINE)
    assert (plan.first_owner("Sales"), plan.release) == ("SQL02", "2022")
    ports = KeyPath.parse(rf"{PRODUCT_KEY}\MSSQL14.OLD\MSSQLServer\SuperSocketNetLib\Tcp\IPAll")
    assert [data(scenario, ports, name) for name in ("TcpPort", "TcpDynamicPorts")] == ["1500", ""]


def test_groups_and_registry_merge_over_the_instance() -> None:
    groups = "  groups:\n    Files: {resources: {Cluster Disk 1: {type: Physical Disk}}}\n"
    groups += "    sql server (prod): {resources: {sql server agent (prod): {state: Offline}, Extra: }}\n"
    stated = (
        f"registry:\n  all: {{HKLM\\{SETTINGS}: {{LoginMode: 2}}}}\n  SQL01: {{HKLM\\{SETTINGS}: {{AuditLevel: 3}}}}"
    )
    scenario = loads(text("", groups + stated))
    agent = scenario.cluster.resources["sql server agent (prod)"]
    assert (agent.online, agent.type, agent.depends_on) == (False, "SQL Server Agent", (ENGINE,))
    assert scenario.cluster.groups["sql server (prod)"].resources[::5] == ("Cluster Disk 2", "Extra")
    assert [data(scenario, SETTINGS, name) for name in ("LoginMode", "AuditLevel")] == [2, 2]
    assumed = scenario.assumed_values.at(SETTINGS) or EMPTY
    assert (assumed.value("LoginMode") is None, assumed.value("AuditLevel") is None) == (True, False)


@pytest.mark.parametrize(
    ("options", "resources", "held", "assumed"),
    [
        ("", "", {ENGINE: 7}, [((ENGINE, NAME), True), *[((ENGINE, NAME), False)] * 6]),
        ("checkpoints_on: network-name", "", {NAME: 7}, [((NAME,), False)] * 6),
        (f"checkpoints: [CPE, '{SETTINGS}']", "", {ENGINE: 2}, [((ENGINE, NAME), True)] * 2),
        ("checkpoints: [MSSQLServer], checkpoints_on: sql-server", "", {ENGINE: 1}, []),
        ("checkpoints: []", "", {}, []),
        ("", f"{ENGINE}: {{checkpoints: []}}", {}, []),
        ("", f"{NAME}: {{checkpoints: ['{SETTINGS}']}}", {NAME: 1}, []),
        ("", f"{NAME}: {{checkpoints: []}}", {ENGINE: 7}, [((ENGINE,), False)] * 6),
        (
            "checkpoints_on: sql-server",
            rf"SSIS: {{checkpoints: ['{PRODUCT_KEY}\150']}}",
            {ENGINE: 7, "SSIS": 1},
            [((ENGINE,), False)] * 6,
        ),
    ],
)
def test_only_what_the_file_leaves_open_is_assumed(
    options: str, resources: str, held: dict[str, int], assumed: list[object]
) -> None:
    scenario = loads(text(options, override(resources)))
    assert holders(scenario) == held
    assert [(each.resources, each.certain) for each in scenario.assumed_checkpoints] == assumed


@pytest.mark.parametrize(
    ("written", "marker", "problem"),
    [
        (text().replace("2019", "2000"), "2000", "expected 2005, 2008"),
        (text().replace("instance: PROD", r"instance: V\PROD"), "V\\", "without the server name"),
        (text().replace("network_name: SQLPROD,", ""), "{v", "missing required key 'network_name'"),
        (text().replace("name: SQLPROD", "name: sql02"), "sql02", "is also a node"),
        (text("owner: SQL3"), "SQL3", "unknown node"),
        (text("checkpoints: [MSSQLSrver]"), "MSSQLSr", "did you mean 'MSSQLServer'?"),
        (text(rf"checkpoints: ['{PRODUCT_KEY}\MSSQL14.PROD']"), "'SOFT", "check 'version' and 'instance_id'"),
        (text("checkpoints_on: sql-server", override(f"{ENGINE}: {{checkpoints: []}}")), "sql-s", "in one place"),
        (text("", override(f"{NAME}: {{state: Offline}}")), "{v", "which is offline"),
        (
            text().split("{")[0] + "[{version: 2019, network_name: B}, {version: 2022, network_name: C}]",
            "{version: 2022",
            "duplicate instance 'MSSQLSERVER'",
        ),
    ],
)
def test_errors_point_at_the_entry(written: str, marker: str, problem: str) -> None:
    with pytest.raises(ScenarioError) as raised:
        loads(written)
    assert problem in raised.value.problem
    assert (raised.value.line, raised.value.column) == (3, written.splitlines()[2].index(marker) + 1)


def test_virtual_name_resolves_while_only_the_engine_is_offline() -> None:
    cluster = loads(text("checkpoints_on: network-name, checkpoints: [MSSQLServer], owner: SQL02"))
    remote = EDIT.replace("HKLM", r"\\SQLPROD\HKLM")
    script = f'cluster res "{ENGINE}" /offline /wait\n{remote}\ncluster group "{ROLE}" /online /wait\n'
    verdict = run_once(failsim.runbook("change.cmd", cluster, text=script, on="SQL01"))
    assert (verdict.passed, [write.node for write in verdict.writes]) == (True, ["SQL02"])


def test_rewritten_and_packed_scenarios_describe_the_same_cluster() -> None:
    moved = loads(text().replace("cluster:\n", f"cluster:\n  groups: {{{ROLE}: {{owner: SQL02}}}}\n", 1))
    again = loads(failsim.runbook("change.cmd", moved, text=EDIT).text)
    assert (again.cluster, again.assumed_checkpoints) == (moved.cluster, moved.assumed_checkpoints)
    assert again.cluster.first_owner(ROLE) == "SQL02"
    fields_only = replace(moved, text="", origin=Origin(), generated=())
    assert unpack_scenario(pack_scenario(fields_only)) == fields_only


@pytest.mark.slow
def test_shrinking_keeps_what_settles_the_checkpoints() -> None:
    steps = f"steps:\n- {{on: SQL02, as: edit, do: '{EDIT}'}}\n- {{at: 9s, fault: crash, node: SQL01}}"
    scenario = loads(text("checkpoints_on: sql-server, checkpoints: [MSSQLServer], port: 1500", steps))
    shrunk = failsim.shrink(run_once(scenario).replay, write="edit")
    assert ("port" in shrunk.text, shrunk.scenario.assumed_checkpoints) == (False, ())


def by_hand(engine: str = "", registry: str = f"HKLM\\{SETTINGS}: {{LoginMode: 1}}") -> Scenario:
    resources = f"{NAME}: {{type: Network Name}}, {ENGINE}: {{type: SQL Server, depends_on: [{NAME}], {engine}}}"
    return loads(f"cluster:\n  nodes: [SQL01, SQL02]\n{override(resources)}\nregistry: {{all: {{{registry}}}}}")


def test_resource_without_checkpoints_gets_the_standard_ones() -> None:
    cluster = by_hand()
    assert holders(cluster) == {ENGINE: 7}
    assert {each.resources for each in cluster.assumed_checkpoints} == {(ENGINE, NAME)}
    assert [line.startswith("<scenario>:3:") and "'checkpoints: []'" in line for line in cluster.remarks] == [True]
    assert passed(cluster, OFFLINE_EDIT) is False


def test_an_empty_list_means_no_checkpoints() -> None:
    cluster = by_hand("checkpoints: []")
    assert (holders(cluster), cluster.remarks, cluster.unknown_checkpoints) == ({}, (), ())


def test_procedure_is_inconclusive_without_the_instance_id() -> None:
    everywhere = "".join(EDIT.replace("HKLM", rf"\\{node}\HKLM") + "\n" for node in ("SQL01", "SQL02"))
    verdict = run_once(failsim.runbook("change.cmd", by_hand(registry=""), text=everywhere))
    assert verdict.passed is None
    assert "Get-ClusterCheckpoint" in verdict.undecided[0]
    assert passed(by_hand("checkpoints: []", registry=""), everywhere) is True


@pytest.mark.parametrize(("missed", "unknown"), [([], []), ([f"checkpoints of {NAME}: denied"], [ENGINE])])
def test_collected_cluster_gets_no_assumed_checkpoints(tmp_path: Path, missed: list[str], unknown: list[str]) -> None:
    common = {"OwnerGroup": ROLE, "State": "Online", "RegistryCheckpoints": []}
    about = {
        "nodes": [{"Name": "SQL01"}],
        "groups": [{"Name": ROLE, "OwnerNode": "SQL01"}],
        "resources": [
            {"Name": NAME, "Type": "Network Name", **common},
            {"Name": ENGINE, "Type": "SQL Server", **common},
        ],
        "missed": missed,
    }
    (tmp_path / "cluster.json").write_text(json.dumps(about), encoding="utf-8")
    (tmp_path / "SQL01").mkdir()
    (tmp_path / "SQL01" / "registry.reg").write_bytes(write_reg(EMPTY, SETTINGS))
    cluster = failsim.import_cluster(tmp_path)
    assert (holders(cluster), cluster.assumed_checkpoints) == ({}, ())
    assert [each.resource for each in cluster.unknown_checkpoints] == unknown
