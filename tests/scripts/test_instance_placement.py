"""A SQL Server instance exists only on the nodes that can run it, and its settings reach no other replica."""

import pytest

import failsim
from failsim.commands.cluster_names import collect_cluster_names
from tests.support.runs import run_once

FCI = {"version": 2019, "network_name": "SQLMAIN", "possible_owners": ["DB1", "DB2"]}
FAR = {"version": 2019, "network_name": "SQLFAR", "instance": "FAR", "possible_owners": ["DR1"]}
GROUP = {"version": 2019, "availability_group": "Sales"}
MIXED = GROUP | {"replicas": {"SQLMAIN": {}, "DR1": {}}}
DESIGNS = {
    "standalone": ([GROUP], ["DB1", "DB2", "DR1"]),
    "same name": ([FCI, MIXED], ["SQLMAIN", "DR1"]),
    "other name": ([FCI, MIXED | {"instance": "COPY"}], ["SQLMAIN", "DR1\\COPY"]),
    "other version": ([FCI, MIXED | {"version": 2022}], ["SQLMAIN", "DR1"]),
    "both clustered": ([FCI, FAR, GROUP | {"replicas": {"SQLMAIN": {}, "SQLFAR": {}}}], ["SQLMAIN", "SQLFAR\\FAR"]),
}
ROOT = r"HKLM\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.MSSQLSERVER"
EDITS = [
    "Set-DbaStartupParameter -SqlInstance {} -TraceFlag 1222 -Confirm:$false",
    "Set-DbaErrorLogConfig -SqlInstance {} -LogCount 30",
    "Invoke-Sqlcmd -ServerInstance {} -Query \"EXEC xp_instance_regwrite N'HKEY_LOCAL_MACHINE', "
    "N'Software\\Microsoft\\MSSQLServer\\MSSQLServer', N'AuditLevel', REG_DWORD, 3\"",
]


def build(entries):
    return {
        "cluster": {"release": 2019, "nodes": ["DB1", "DB2", "DR1"], "quorum": "NodeMajority", "sql_server": entries}
    }


def check(design, *lines):
    return failsim.check_procedure("change.ps1", build(DESIGNS[design][0]), text="\n".join(lines))


def list_fates(result):
    return [write["fate"] for write in result.to_json()["writes"]]


@pytest.mark.parametrize("edit", EDITS)
@pytest.mark.parametrize("design", DESIGNS)
def test_a_setting_passes_only_if_it_reaches_every_replica(design, edit):
    lines = [edit.format(server) for server in DESIGNS[design][1]]
    assert check(design, *lines).passed
    for partial in (lines[:-1], lines[1:]):
        assert set(list_fates(check(design, *partial))) == {"unprotected"}


@pytest.mark.parametrize("design", ["same name", "other name", "both clustered"])
def test_a_step_on_one_replica_is_unprotected_even_without_a_failover(design):
    edit = {"do": rf'reg add "{ROOT}\MSSQLServer" /v AuditLevel /t REG_DWORD /d 3 /f'}
    move = {"do": f"Invoke-DbaAgFailover -SqlInstance {DESIGNS[design][1][1]} -AvailabilityGroup Sales -Confirm:$false"}
    cluster = build(DESIGNS[design][0])
    assert list_fates(run_once(cluster | {"steps": [edit]})) == ["unprotected"]
    assert list_fates(run_once(cluster | {"steps": [edit, move]})) == ["unprotected"]


def test_steps_on_every_replica_are_kept():
    edit = rf'reg add "{ROOT}\MSSQLServer" /v AuditLevel /t REG_DWORD /d 3 /f'
    steps = [{"do": edit, "on": node} for node in ("DB1", "DR1")]
    assert list_fates(run_once(build([FCI, MIXED]) | {"steps": steps})) == ["kept", "kept"]


def test_the_value_of_a_generated_test_needs_no_other_replica():
    steps = [{"do": rf'reg add "{ROOT}\MSSQLServer" /v FailsimTest /d 1 /f'}]
    assert list_fates(run_once(build([FCI, MIXED]) | {"steps": steps})) == ["kept"]


@pytest.mark.parametrize(("node", "host"), [("DB2", "DB2"), ("DR1", "DB1")])
def test_an_instance_starts_only_where_it_is_installed(node, host):
    role = "'SQL Server (MSSQLSERVER)'"
    steps = [
        f"Get-ClusterGroup {role} | Get-ClusterResource | Set-ClusterOwnerNode -Owners DB1,DB2,DR1",
        f"Move-ClusterGroup {role} -Node {node}",
    ]
    run = run_once(build([FCI]) | {"steps": steps})
    (outage,) = run.availability.roles["SQL Server (MSSQLSERVER)"].outages
    assert (run.resources["SQL Server"]["state"], run.resources["SQL Server"]["node"]) == ("Online", host)
    assert ("not installed on DR1" in outage.reason) is (node == "DR1")


def test_a_limit_on_another_resource_does_not_uninstall_the_instance():
    role = "SQL Server (MSSQLSERVER)"
    scenario = build([FCI])
    scenario["cluster"]["roles"] = {role: {"resources": {"Backup": {"possible_owners": ["DB1"]}}}}
    scenario["steps"] = [
        "Set-ClusterOwnerNode -Resource Backup -Owners DB1,DB2",
        f"Move-ClusterGroup '{role}' -Node DB2",
    ]
    engine = run_once(scenario).resources["SQL Server"]
    assert (engine["state"], engine["node"]) == ("Online", "DB2")


@pytest.mark.parametrize("key", ["MSSQLServer", "Setup"])
def test_an_edit_of_an_absent_instance_is_never_kept(key, capsys):
    edit = rf'reg add "\\{{}}\{ROOT}\{key}" /v Extra /d 3 /f'
    result = check("other name", *map(edit.format, ("DB1", "DB2", "DR1")))
    assert list_fates(result)[-1] == "unprotected"
    result.show()
    assert "not installed on DR1" in " ".join(capsys.readouterr().out.split())


def test_a_key_without_a_checkpoint_is_needed_only_where_the_instance_is():
    lines = [rf'reg add "\\{node}\{ROOT}\Setup" /v Extra /d 3 /f' for node in ("DB1", "DB2")]
    assert failsim.check_procedure("change.cmd", build([FCI]), text="\n".join(lines)).passed


@pytest.mark.parametrize(
    ("design", "line"),
    [
        ("other name", "Set-DbaStartupParameter -SqlInstance DR1 -TraceFlag 1222 -Confirm:$false"),
        ("other name", "Invoke-Command DR1 { Restart-Service MSSQLSERVER -Force }"),
        ("other name", "Invoke-Command DB1 { Restart-Service 'MSSQL$COPY' -Force }"),
    ],
)
def test_a_command_for_an_absent_instance_is_rejected(design, line):
    assert "rejected" in str(check(design, line))


def test_a_service_command_reaches_the_instance_on_its_node():
    show = "Write-Output (Get-Service MSSQLSERVER -ComputerName {}).Status"
    stop = "Invoke-Command DR1 { Stop-Service MSSQLSERVER -Force }"
    expect = "if (({}) -ne '{}') {{ throw 'wrong' }}".format
    status = show.removeprefix("Write-Output ").format
    before = [
        expect(status(node), state) for node, state in (("DB1", "Running"), ("DB2", "Stopped"), ("DR1", "Running"))
    ]
    after = [expect(status("DB1"), "Running"), expect(status("DR1"), "Stopped")]
    script = {"shell": "powershell", "script": "\n".join([*before, stop, *after])}
    result = run_once(build(DESIGNS["same name"][0]) | {"steps": [script]})
    assert result.passed
    assert result.availability.roles["Sales"].outages == ()


@pytest.mark.parametrize("entries", [[FCI, GROUP], [FCI | {"possible_owners": ["DB1", "DR1"]}, MIXED]])
def test_a_node_cannot_have_two_instances_of_one_name(entries):
    with pytest.raises(failsim.ScenarioError, match="would have both a clustered and a standalone instance"):
        run_once(build(entries))


@pytest.mark.parametrize(
    ("file", "text"),
    [
        ("change.cmd", rf'reg add "{ROOT}\MSSQLServer" /v AuditLevel /t REG_DWORD /d 3 /f'),
        ("change.txt", rf'1. On DB1: reg add "{ROOT}\MSSQLServer" /v AuditLevel /t REG_DWORD /d 3 /f'),
    ],
)
def test_every_kind_of_procedure_must_reach_the_replicas(file, text):
    assert list_fates(failsim.check_procedure(file, build(DESIGNS["same name"][0]), text=text)) == ["unprotected"]


def test_a_service_setting_must_reach_every_replica():
    key = r"HKLM\SYSTEM\CurrentControlSet\Services\MSSQLSERVER"
    lines = [rf'reg add "\\{node}\{key}" /v Description /d Sales /f' for node in ("DB1", "DB2", "DR1")]
    assert check("same name", *lines).passed
    assert check("same name", *lines[:2]).passed is False


SETUP = ROOT.replace("HKLM", "HKLM:") + r"\Setup"
ON_LAST_NODES = build([FCI | {"possible_owners": ["DB2", "DR1"]}])
GUARDED = "Get-ClusterNode | % {{ Invoke-Command $_.Name {{ if ({}) {{ Set-ItemProperty '{}' Language 1031 }} }} }}"


@pytest.mark.parametrize(
    ("file", "text"),
    [
        ("a.ps1", GUARDED.format("Get-Service MSSQLSERVER -ErrorAction SilentlyContinue", SETUP)),
        ("a.ps1", GUARDED.format(f"Test-Path '{SETUP}'", SETUP)),
        ("a.ps1", EDITS[0].format("SQLMAIN") + "\nRestart-Service MSSQLSERVER -Force"),
        (
            "a.sql",
            r"EXEC xp_instance_regwrite N'HKEY_LOCAL_MACHINE', N'Software\Microsoft\MSSQLServer\MSSQLServer', "
            "N'AuditLevel', REG_DWORD, 3",
        ),
    ],
)
def test_an_ordinary_procedure_passes_if_the_first_node_lacks_the_instance(file, text):
    cluster = ON_LAST_NODES | {"registry": {"all": {rf"{ROOT}\Setup": {"Language": 1033}}}}
    assert failsim.check_procedure(file, cluster, text=text).passed


def test_a_fix_repeats_an_edit_on_the_nodes_of_its_instance():
    result = failsim.check_procedure("a.ps1", ON_LAST_NODES, text=f"Set-ItemProperty '{SETUP}' Language 1031", fix=True)
    assert "-ComputerName DB2, DR1" in result.fix.text


@pytest.mark.parametrize(
    ("text", "nodes"),
    [
        (r"reg add HKLM\SYSTEM\CurrentControlSet\Services\MSSQLSERVER", "DB2 DR1"),
        ("Restart-Service SQLSERVERAGENT", "DB2 DR1"),
        (ROOT, "DB2 DR1"),
        ("SQL Server (MSSQLSERVER)", "DB2 DR1"),
        ("Stop-Service 'MSSQL$FAR'", "DR1"),
        ("the FAR instance", "DR1"),
        (r"MSSQL15.FAR\MSSQLServer", "DR1"),
        (r"HKLM\SOFTWARE\Microsoft\MSSQLServer\Client\ConnectTo", "DB1 DB2 DR1"),
        ("MSSQLServerOLAPService", "DB1 DB2 DR1"),
        ("# not far from SQL Server", "DB1 DB2 DR1"),
    ],
)
def test_only_a_text_that_names_an_instance_is_limited_to_its_nodes(text, nodes):
    (scenario,) = failsim.variants(build([FCI | {"possible_owners": ["DB2", "DR1"]}, FAR]))
    assert collect_cluster_names(scenario.cluster).list_hosts(text) == tuple(nodes.split())


def test_a_token_from_when_every_node_had_the_instance_still_matches(tmp_path):
    instance = "{version: 2019, network_name: SQL, possible_owners: [A, B]}"
    text = f"cluster:\n  nodes: [A, B, C]\n  sql_server: {instance}\nsteps: [{{fault: crash, node: A}}]\n"
    (file := tmp_path / "old.yaml").write_text(text, "utf-8")
    assert failsim.replay("fs1-xI90m7UiPycFzDrCkb97T_Avc0--I2whH81LmF4vmHDgwIEjDAcA", file).diverged is None
