"""A setting of an availability group survives a failover only if every replica has it."""

from __future__ import annotations

import pytest

import failsim
from failsim import ScenarioError, loads
from failsim.scenario.starter import Starter, starter_text
from failsim.scripts.runbook.infer import infer_guess
from tests.support.runs import run_once

ENTRY = "version: 2019, availability_group: Sales, listener: SALESLSN"
NODES = ("SQL01", "SQL02", "SQL03")
KEY = r"SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.MSSQLSERVER\MSSQLServer"
WRITE = (
    r"EXEC xp_instance_regwrite 'HKEY_LOCAL_MACHINE', 'Software\Microsoft\MSSQLServer\MSSQLServer', "
    "'NumErrorLogs', REG_DWORD, 30"
)
SMO = "Microsoft.SqlServer.Management.Smo"
FLAG = "Set-DbaStartupParameter -SqlInstance $n -TraceFlag 3226 -Confirm:$false"
LOGS = "Set-DbaErrorLogConfig -SqlInstance $n -LogCount 30"
EDITS = [
    FLAG,
    LOGS,
    rf'reg add "\\$n\HKLM\{KEY}" /v NumErrorLogs /t REG_DWORD /d 30 /f',
    f'Invoke-Sqlcmd -ServerInstance $n -Query "{WRITE}"',
    f"$s = New-Object {SMO}.Server $n; $s.NumberOfLogFiles = 30; $s.Alter()",
    "(Get-WmiObject ServerSettingsGeneralFlag -ComputerName $n"
    r" -Namespace root\Microsoft\SqlServer\ComputerManagement15"
    " -Filter \"FlagName='HideInstance'\").SetValue($true)",
]


def cluster(entry: str = ENTRY) -> failsim.Scenario:
    return loads(f"cluster:\n  nodes: [{', '.join(NODES)}]\n  sql_server: {{{entry}}}\n")


def outcome(
    script: str, file: str = "change.ps1", entry: str = ENTRY
) -> tuple[bool | None, set[tuple[str | None, str]]]:
    """Whether the script passes, and the node and fate of each write."""
    result = run_once(failsim.runbook(file, cluster(entry), text=script))
    return result.passed, {(write.node, str(write.fate)) for write in result.writes}


KEPT = True, {(node, "kept") for node in NODES}


@pytest.mark.parametrize("edit", EDITS)
def test_a_setting_survives_only_on_every_replica(edit: str) -> None:
    assert outcome(f"foreach ($n in 'SQL01', 'SQL02', 'SQL03') {{ {edit} }}") == KEPT
    assert outcome(f"$n = 'SALESLSN'; {edit}") == (False, {("SQL01", "unprotected")})


@pytest.mark.sampled(one_in=4)
@pytest.mark.parametrize(
    "restart",
    [
        "Restart-DbaService -ComputerName $n -Type Engine -Force",
        "Invoke-Command $n { Restart-Service MSSQLSERVER -Force }",
        "Invoke-Command $n { net stop MSSQLSERVER /y; net start MSSQLSERVER }",
        f"$s = (New-Object {SMO}.Wmi.ManagedComputer $n).Services['MSSQLSERVER']; $s.Stop(); $s.Start()",
    ],
)
def test_each_replica_has_its_own_services(restart: str) -> None:
    check = "if ((Get-Service MSSQLSERVER -ComputerName $n).Status -ne 'Running') { throw 'stopped' }"
    assert outcome(f"foreach ($n in 'SQL03', 'SQL02', 'SQL01') {{ {restart}; {check}; {LOGS} }}") == KEPT


@pytest.mark.parametrize(("automatic", "primary"), [("false", "SQL01"), ("true", "SQL02")])
def test_a_restart_of_the_primary_may_move_the_group(automatic: str, primary: str) -> None:
    script = f"Restart-Service MSSQLSERVER -Force; $n = 'SALESLSN'; {LOGS}"
    assert outcome(script, entry=f"{ENTRY}, automatic_failover: {automatic}") == (False, {(primary, "unprotected")})


def test_a_stopped_replica_accepts_no_connection() -> None:
    passed, writes = outcome(f"Stop-Service MSSQLSERVER -Force; foreach ($n in 'SQL01', 'SQL02') {{ {LOGS} }}")
    assert not passed
    assert writes == {("SQL02", "unprotected")}


@pytest.mark.parametrize(
    ("entry", "problem"),
    [
        ("version: 2019", "missing required key 'network_name'"),
        ("version: 2019, listener: L", "requires 'availability_group'"),
        (f"{ENTRY}, network_name: N", "write 'listener' instead"),
        (f"{ENTRY}, checkpoints: []", "does not apply"),
        ("version: 2019, availability_group: A, listener: SQL02", "is also a node"),
    ],
)
def test_the_keys_of_the_two_kinds_do_not_mix(entry: str, problem: str) -> None:
    with pytest.raises(ScenarioError, match=problem):
        cluster(entry)


def test_init_writes_an_availability_group() -> None:
    text = starter_text(Starter(nodes=NODES, sql_server=2019, availability_group="Sales", listener="SALESLSN"))
    assert loads(text).cluster.resources == cluster().cluster.resources


def test_a_guess_uses_the_clues_of_an_availability_group() -> None:
    script = f"Get-DbaAgReplica -SqlInstance SALESLSN -AvailabilityGroup Sales\nforeach ($n in 'A1', 'A2') {{ {FLAG} }}"
    guess = infer_guess(script, "change.ps1")
    assert guess.nodes == ["A1", "A2"]
    assert [each.names for each in guess.instances] == [{"availability_group": "Sales", "listener": "SALESLSN"}]


PATH = r"SQLSERVER:\SQL\{}\DEFAULT\AvailabilityGroups\Sales"
JOINED = (
    "SELECT r.replica_server_name AS Name FROM sys.availability_replicas r "
    "JOIN sys.dm_hadr_availability_replica_states s ON r.replica_id = s.replica_id"
)


@pytest.mark.sampled(one_in=3)
@pytest.mark.parametrize(
    "replicas",
    [
        "(Get-DbaAgReplica -SqlInstance SALESLSN -AvailabilityGroup Sales).Name",
        "(Get-DbaAvailabilityGroup -SqlInstance SQL02 | Get-DbaAgReplica | Sort-Object Role -Descending).Name",
        "(Get-DbaAvailabilityGroup -SqlInstance SALESLSN).AvailabilityReplicas.Name",
        "(Connect-DbaInstance SALESLSN).AvailabilityGroups['Sales'].AvailabilityReplicas.Name",
        rf"(Get-ChildItem {PATH.format('SQL01')}\AvailabilityReplicas).Name",
        "(Invoke-Sqlcmd -Query 'SELECT replica_server_name FROM sys.availability_replicas').replica_server_name",
        f"(Invoke-DbaQuery -SqlInstance SALESLSN -Query '{JOINED}').Name",
        "(Invoke-Sqlcmd -Query 'SELECT replica_server_name n FROM sys.dm_hadr_availability_replica_cluster_states').n",
        "(Invoke-Sqlcmd -Query 'SELECT replica_server_name n FROM sys.dm_hadr_availability_replica_cluster_nodes').n",
    ],
)
def test_the_tools_list_the_replicas(replicas: str) -> None:
    assert outcome(f"foreach ($n in {replicas}) {{ {FLAG} }}") == KEPT


@pytest.mark.parametrize(("asked", "changed"), [("SQL01", NODES[1:]), ("SQL03", NODES[2:])])
def test_a_secondary_knows_only_its_own_role(asked: str, changed: tuple[str, ...]) -> None:
    for replicas in (
        f"Get-DbaAgReplica -SqlInstance {asked} | Where-Object Role -eq Secondary",
        f"Invoke-Sqlcmd -ServerInstance {asked} -Query \"{JOINED} WHERE s.role_desc = 'SECONDARY'\"",
    ):
        assert outcome(f"foreach ($n in ({replicas}).Name) {{ {FLAG} }}")[1] == {
            (each, "unprotected") for each in changed
        }


@pytest.mark.parametrize(
    "failover",
    [
        "Invoke-DbaAgFailover -SqlInstance {} -AvailabilityGroup Sales -Confirm:$false",
        "Get-DbaAvailabilityGroup -SqlInstance {} | Invoke-DbaAgFailover -Force",
        f"Switch-SqlAvailabilityGroup -Path {PATH}",
        "Invoke-Sqlcmd -ServerInstance {} -Query 'ALTER AVAILABILITY GROUP [Sales] FAILOVER;'",
        "sqlcmd -S {} -Q 'ALTER AVAILABILITY GROUP Sales FAILOVER'",
    ],
)
def test_a_failover_moves_the_listener(failover: str) -> None:
    edit = f"$n = 'SALESLSN'; {FLAG}"
    assert outcome("\n".join((edit, failover.format("SQL03"), edit, failover.format("SQL02"), edit))) == KEPT
    assert not outcome(failover.format("SQL01"))[0]


@pytest.mark.parametrize(
    ("command", "passes"),
    [
        ("(Get-DbaAvailabilityGroup -SqlInstance SQL02).Failover()", False),
        ("Set-DbaAgReplica -SqlInstance SQL01 -AvailabilityGroup Sales -Replica SQL02 -FailoverMode External", False),
        ("Set-DbaAgReplica -SqlInstance SQL01 -AvailabilityGroup Sales -Replica SQL02 -BackupPriority 10", True),
    ],
)
def test_an_unsupported_command_that_may_move_the_listener_prevents_a_pass(command: str, passes: bool) -> None:
    assert bool(outcome(f"{command}\nforeach ($n in 'SALESLSN', 'SQL02', 'SQL03') {{ {FLAG} }}")[0]) is passes


def drill(steps: str, *, automatic: bool, role: str = "{}"):
    """The availability of the group, and its primary replica at the end."""
    entry = f"{ENTRY}, automatic_failover: {automatic}".replace("True", "true").replace("False", "false")
    text = f"cluster: {{nodes: [{', '.join(NODES)}], sql_server: {{{entry}}}, groups: {{Sales: {role}}}}}\n"
    result = run_once(loads(f"{text}steps: [{steps}]\nuntil: 20min"))
    return result.availability.roles["Sales"], result.resources["Sales"]["node"]


CRASH = "{at: 1min, fault: crash, node: SQL01}"
STOP = "{at: 1min, on: SQL01, do: Stop-Service MSSQLSERVER -Force}"


@pytest.mark.parametrize("loss", [CRASH, STOP, "{at: 1min, on: SQL01, do: net stop clussvc}"])
def test_without_automatic_failover_the_group_stays_down(loss: str) -> None:
    role, primary = drill(loss, automatic=False)
    (outage,) = role.outages
    assert (role.online, role.failovers, primary, outage.start) == (False, 0, "SQL01", 60_000_000)
    assert [(each.node, each.kind) for each in outage.obstacles] == [(node, "manual-failover") for node in NODES[1:]]


@pytest.mark.parametrize(
    ("steps", "primary"),
    [
        (f"{CRASH}, {{at: 5min, fault: boot, node: SQL01}}", "SQL01"),
        (f"{CRASH}, {{at: 5min, on: SQL03, do: Move-ClusterGroup Sales -Node SQL03}}", "SQL03"),
        ("{at: 1min, fault: crash, node: SQL01, manual_failover: true}", "SQL02"),
        (f"{STOP}, {{at: 5min, on: SQL01, do: Start-Service MSSQLSERVER}}", "SQL01"),
        (f"{STOP}, {{at: 5min, do: Move-ClusterGroup Sales -Node SQL03}}", "SQL03"),
        ("{at: 1min, on: SQL01, do: Restart-Service MSSQLSERVER -Force}", "SQL01"),
    ],
)
def test_the_primary_returns_or_an_operator_fails_over(steps: str, primary: str) -> None:
    role, found = drill(steps, automatic=False)
    assert (role.online, len(role.outages), found) == (True, 1, primary)


def test_a_stopped_engine_is_a_counted_failover() -> None:
    steps = f"{STOP}, {{at: 5min, on: SQL02, do: Stop-Service MSSQLSERVER -Force}}"
    role, primary = drill(steps, automatic=True, role="{properties: {FailoverThreshold: 1}}")
    assert (role.online, role.failovers, primary) == (False, 1, "SQL02")
    assert role.outages[0].reason == "SQL Server was stopped on SQL01 by step 1, then the role failed over to SQL02"
    assert {each.kind for each in role.outages[1].obstacles} == {"failover-limit", "not-synchronized"}


def test_a_replica_whose_engine_is_stopped_cannot_become_the_primary() -> None:
    role, primary = drill(f"{{on: SQL02, do: Stop-Service MSSQLSERVER -Force}}, {CRASH}", automatic=True)
    assert (role.online, primary) == (True, "SQL03")


def test_a_procedure_ends_with_a_manual_failover() -> None:
    result = run_once(failsim.runbook("change.ps1", cluster(), text=f"$n = 'SALESLSN'; {LOGS}"))
    assert result.resources["Sales"] == {"state": "Online", "node": "SQL02"}


STOP_ENGINE = "{at: 10s, do: Stop-Service MSSQLSERVER -Force, on: B}"


@pytest.mark.parametrize(
    ("steps", "catch_up", "is_online"),
    [
        (f"{STOP_ENGINE}, {{at: 302s, do: Start-Service MSSQLSERVER, on: B}}", "0s", False),
        (f"{STOP_ENGINE}, {{at: 290s, do: Start-Service MSSQLSERVER, on: B}}", "0s", True),
        (f"{STOP_ENGINE}, {{at: 290s, do: Start-Service MSSQLSERVER, on: B}}", "1min", False),
        ("{at: 10s, fault: crash, node: B, for: 10s}", "1min", True),
        ("{at: 10s, fault: crash, node: B, for: 10s}", "5min", False),
    ],
)
def test_only_a_synchronized_replica_takes_over(steps, catch_up, is_online):
    scenario = loads(f"""
cluster:
  release: 2016
  nodes: [A, B]
  sql_server: {{{ENTRY}, automatic_failover: true}}
  quorum: {{model: NodeAndFileShareMajority, witness: '\\\\FS\\W'}}
  timing: {{replica_synchronization: {catch_up}}}
steps: [{steps}, {{at: 5min, fault: crash, node: A}}]
expect: {{roles: {{Sales: {{online: true}}}}}}
until: 10min
""")
    result = run_once(scenario)
    assert result.passed is is_online


@pytest.mark.parametrize(("option", "primary"), [("", "SQL01"), ("-AllowDataLoss -Force", "SQL02")])
def test_only_a_forced_failover_reaches_an_unsynchronized_replica(option, primary):
    switch = rf"Switch-SqlAvailabilityGroup -Path SQLSERVER:\Sql\SQL02\DEFAULT\AvailabilityGroups\Sales {option}"
    steps = (
        f"{{at: 10s, on: SQL02, do: Stop-Service MSSQLSERVER -Force}}, {STOP}, "
        "{at: 4min, on: SQL02, do: Start-Service MSSQLSERVER}, "
        f"{{at: 5min, on: SQL02, shell: powershell, script: '{switch}'}}"
    )
    assert drill(steps, automatic=False)[1] == primary
