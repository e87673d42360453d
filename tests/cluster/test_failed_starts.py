"""A node that cannot start or join says so, and the steps after it still run (facts 256 to 259)."""

import pytest
from click.testing import CliRunner

import failsim
from failsim import api
from failsim.cli import main
from failsim.history import events
from tests.support.runs import check_expectations, run_once

KEY = r"HKLM\SYSTEM\CurrentControlSet\Services\ClusSvc"
THREE = "nodes: [N1, N2, N3], quorum: {model: NodeMajority}"
TWO = "nodes: [N1, N3], quorum: {model: CloudWitness, witness: contoso}"


def load(steps, nodes=THREE, start=2, more=""):
    return failsim.loads(
        f"cluster: {{release: 2022, {nodes}, groups: {{Shop: {{resources: {{Web: {{}}}}}}}}}}\n"
        f"registry: {{N3: {{'{KEY}': {{Start: {start}}}}}}}\nsteps: [{', '.join(steps)}]\n{more}"
    )


def logged(verdict):
    return [each.event_id for each in verdict.history if isinstance(each, events.EventLog) and each.node == "N3"]


def codes(result):
    return {note.code for note in result.all_warnings}


def state(name):
    return f"{{expect: {{nodes: {{N3: {name}}}}}}}"


REBOOT = ["{fault: reboot, node: N3}"]
BOOT = ["{fault: crash, node: N3}", "{wait: 1min}", "{fault: boot, node: N3}"]
STOP = "{do: Stop-ClusterNode N3}"
STARTS = [
    "{on: N3, do: Start-ClusterNode N3}",
    "{on: N3, do: net start clussvc}",
    "{on: N3, do: Start-Service clussvc}",
    "{fault: start-service, node: N3}",
]


@pytest.mark.quick(one_in=2)
@pytest.mark.parametrize("steps", [REBOOT, BOOT])
@pytest.mark.parametrize(("start", "expected"), [(2, "Up"), (3, "Down"), (4, "Down")])
def test_only_an_automatic_service_starts_at_boot(steps, start, expected):
    verdict = run_once(load([*steps, state(expected)], start=start))
    assert verdict.passed
    assert ("cluster-service-disabled" in codes(verdict)) == (5 in logged(verdict)) == (start != 2)


@pytest.mark.parametrize("step", STARTS)
@pytest.mark.parametrize(("start", "expected"), [(3, "Up"), (4, "Down")])
def test_a_command_starts_a_manual_service_but_not_a_disabled_one(step, start, expected):
    assert run_once(load([STOP, step, state(expected)], start=start)).passed


def test_a_disabled_service_does_not_restart_by_itself():
    steps = ["{fault: partition, between: [[N1, N2], [N3]], for: 2min}", "{wait: 10min}"]
    assert run_once(load([*steps, state("Up")], start=3)).passed
    assert run_once(load([*steps, state("Down")], start=4)).passed


def test_an_evicted_node_may_keep_a_disabled_service():
    verdict = run_once(load(["{on: N1, do: Remove-ClusterNode N3 -Force}", "{wait: 1min}"], start=4))
    assert "cluster-service-disabled" not in codes(verdict)


def test_a_cure_keeps_no_warning():
    verdict = run_once(load([*REBOOT, "{on: N3, do: sc config clussvc start= auto}", STARTS[0], state("Up")], start=4))
    assert verdict.passed
    assert not codes(verdict) & {"cluster-service-disabled", "ignored-setting", "rejected"}


@pytest.mark.parametrize("step", [*STARTS, *REBOOT, BOOT[-1]])
@pytest.mark.parametrize(
    ("nodes", "others", "numbers"),
    [(THREE, "N1", [1652, 5398]), (THREE, "N1, N2", [1653, 5398]), (TWO, "N1", [1653, 1573, 5398])],
)
def test_a_node_that_is_cut_off_stays_joining_until_the_repair(step, nodes, others, numbers):
    cut = f"{{fault: partition, between: [[{others}], [N3]]}}"
    verdict = run_once(load([STOP, cut, step, state("Joining"), "{fault: heal}", "{wait: 1s}", state("Up")], nodes))
    assert verdict.passed
    # Only Start-ClusterNode fails. The commands that only start the service do not wait for the timeout.
    assert logged(verdict) == (numbers[:-1] if step in STARTS[1:3] else numbers)
    assert codes(verdict) == ({"rejected"} if step == STARTS[0] else set())


CUT = "{fault: partition, between: [[N1, N2], [N3]]}"


@pytest.mark.quick(one_in=4)
@pytest.mark.parametrize("step", [*STARTS[1:], *REBOOT, BOOT[-1]])
def test_the_advice_for_a_node_that_never_joins_works(step):
    steps = [STOP, CUT, step]
    for method in run_once, api.check:
        [warning] = method(load(steps)).all_warnings
        assert warning.text.endswith("ran without it. If that is intended, set 'accept_warnings: [rejected]'.")
        assert not codes(method(load(steps, more="accept_warnings: [rejected]")))


@pytest.mark.slow
@pytest.mark.parametrize("when", ["", "at: 10min, "])
def test_forcing_quorum_after_a_boot_has_no_warning(when):
    force = f"{{{when}on: N3, do: Start-ClusterNode N3 -ForceQuorum}}"
    steps = ["{fault: crash, nodes: [N1, N2, N3]}", *BOOT[1:], force, state("Up"), BOOT[0]]
    for result in run_once(load(steps)), check_expectations(load(steps)):
        assert result.passed
        assert "rejected" not in codes(result)


@pytest.mark.quick(one_in=2)
@pytest.mark.parametrize("step", STARTS[1:3])
@pytest.mark.parametrize(("timing", "expected"), [("", "Joining"), ("1min", "Joining"), ("24h", "Up")])
def test_starting_the_service_succeeds_without_a_join(step, timing, expected):
    nodes = THREE + (timing and f", timing: {{join_timeout: {timing}}}")
    verdict = run_once(load([STOP, CUT.replace("}", ", for: 2min}"), step, state(expected)], nodes))
    assert verdict.passed
    assert [each.status for each in verdict.history if isinstance(each, events.Completed)] == [0, 0]


def test_nodes_that_are_started_in_turn_form_a_cluster():
    starts = [f"{{on: {node}, do: net start clussvc}}" for node in ("N1", "N2", "N3")]
    verdict = run_once(load(["{fault: stop-service, nodes: [N1, N2, N3]}", *starts, state("Up")]))
    assert verdict.passed
    assert "rejected" not in codes(verdict)


@pytest.mark.quick(one_in=4)
@pytest.mark.parametrize(
    "steps",
    [
        ["{fault: crash, node: N3}", STARTS[-1]],
        ["{fault: crash, nodes: [N1, N2, N3]}", BOOT[-1]],
        ["{at: 30s, fault: crash, node: N3}", "{at: 0s, fault: crash, node: N3}", BOOT[-1]],
        ["{at: 62s, fault: crash, node: N3}", "{at: 0s, fault: crash, node: N3}", BOOT[-1]],
        ["{at: 62s, fault: freeze, node: N3}", "{at: 0s, fault: crash, node: N3}", BOOT[-1]],
    ],
)
def test_a_step_gives_up_on_a_node_that_cannot_come_up(steps):
    scenario = load([*steps, "{wait: 1s}"])
    for result in run_once(scenario), check_expectations(scenario):
        assert result.passed
        assert "rejected" in codes(result)


def test_a_longer_timeout_keeps_the_step_waiting():
    steps = [STOP, "{fault: partition, between: [[N1], [N3]], for: 10min}", STARTS[-1], state("Up")]
    assert run_once(load(steps)).passed is False
    assert run_once(load(steps, THREE + ", timing: {join_timeout: 1h}")).passed


@pytest.mark.slow
@pytest.mark.parametrize(("start", "passed"), [pytest.param(2, True, marks=pytest.mark.long), (4, False)])
def test_check_tells_a_disabled_node_from_its_peers(start, passed):
    more = "may: [{fault: crash, node: any, for: 1min}]\nexpect: {nodes: {N1: Up, N2: Up, N3: Up}}"
    assert api.check(load(["{wait: 1min}"], start=start, more=more)).passed is passed


LOGIN = "CREATE LOGIN App FROM WINDOWS"
GROUP = "cluster: {release: 2019, nodes: [A, B], sql_server: {version: 2019, availability_group: Pay, listener: LSN}}"
MEMORY = "EXEC sp_configure 'max server memory'"
ROLE = "ALTER SERVER ROLE dbcreator ADD MEMBER App"
COPY = "Copy-DbaLogin -Source A -Destination B"


def on(server, query):
    return f'Invoke-Sqlcmd -ServerInstance {server} -Query "{query}"\n'


def check_strictly(folder, name, text, cluster=GROUP):
    (folder / name).write_text(text, encoding="utf-8")
    (folder / "cluster.yaml").write_text(cluster, encoding="utf-8")
    arguments = ["runbook", str(folder / name), "--cluster", str(folder / "cluster.yaml"), "--strict"]
    return CliRunner().invoke(main, arguments, catch_exceptions=False)


@pytest.mark.quick(one_in=4)
@pytest.mark.parametrize(
    ("name", "text", "warns"),
    [
        ("a.sql", LOGIN, True),
        ("a.sql", f":connect LSN\n{LOGIN}\nGO\n:connect A\n{LOGIN}\nGO", True),
        ("a.sql", f":connect A\n{LOGIN}\nGO\n:connect B\nCREATE LOGIN Other FROM WINDOWS\nGO", True),
        ("a.sql", f":connect LSN\n{LOGIN}\nGO\n:connect tcp:b.corp.local,1433\n{LOGIN} WITH SID = 0x01;\nGO", False),
        ("a.sql", f"-- failsim: ignore[missing-on-replica] a job copies it\n{LOGIN}", False),
        ("a.cmd", f'sqlcmd -Sa.corp -Q "{LOGIN}" & sqlcmd -Sb.corp -Q "{LOGIN}"', False),
        ("a.cmd", f'sqlcmd -SA -Q "{LOGIN}"', True),
        ("a.cmd", f'for %%n in (A B) do sqlcmd -S %%n -Q "{LOGIN}"', False),
        ("a.ps1", f"Invoke-Sqlcmd -Query '{LOGIN}'", True),
        ("a.ps1", f"Invoke-Sqlcmd -ServerInstance '(LOCAL)' -Query '{LOGIN}'", True),
        ("a.ps1", f"Invoke-Command A, B {{ Invoke-Sqlcmd -Query '{LOGIN}' }}", False),
        ("a.ps1", f"Invoke-Command A, B {{ sqlcmd -Q '{LOGIN}' }}", False),
        ("a.ps1", "New-DbaLogin -SqlInstance LSN -Login App", True),
        ("a.ps1", "New-DbaLogin A -Login App", True),
        ("a.ps1", "New-DbaLogin -SqlInstance A, B -Login App", False),
        ("a.ps1", "$all = 'A', 'B'; New-DbaLogin -SqlInstance $all -Login App", False),
        ("a.ps1", "'A', 'B' | New-DbaLogin -Login App", False),
        ("a.ps1", "'A', 'B' | % { New-DbaLogin -SqlInstance $_ -Login App }", False),
        ("a.ps1", f"sqlcmd -S A -Q '{LOGIN}'", True),
        # Each statement counts by itself.
        ("a.ps1", on("A", f"EXEC sp_configure 'show advanced options', 1; RECONFIGURE; {LOGIN}"), True),
        ("a.ps1", on("A", "EXEC sp_configure 'show advanced options', 1; RECONFIGURE"), False),
        ("a.ps1", on("A", f"{LOGIN}\nCREATE LOGIN [Web] FROM WINDOWS") + on("B", LOGIN), True),
        ("a.ps1", on("A", f"{LOGIN}; {ROLE}") + on("B", LOGIN) + on("B", ROLE), False),
        ("a.ps1", on("A", "GRANT VIEW SERVER STATE TO App, Web") + on("B", "GRANT VIEW SERVER STATE TO App"), True),
        ("a.ps1", on("A", LOGIN) + on("B", "DROP LOGIN App"), True),
        ("a.ps1", on("A", "ALTER LOGIN App DISABLE") + on("B", "ALTER LOGIN App ENABLE"), True),
        ("a.sql", "DECLARE @name sysname = 'Nightly'\nEXEC msdb.dbo.sp_add_job @job_name = @name", True),
        ("a.sql", f"IF SUSER_ID('App') IS NULL {LOGIN}\nGO\n:connect B\nEXEC ('{LOGIN}')", False),
        # The tool and the values do not matter.
        ("a.ps1", on("A", LOGIN) + 'sqlcmd -S B -Q "create login [app] from windows"', False),
        ("a.ps1", on("A", LOGIN) + "New-DbaLogin -SqlInstance B -Login App", False),
        ("a.ps1", on("A", LOGIN) + "New-DbaLogin -SqlInstance B -Login Web", True),
        ("a.ps1", on("A", LOGIN) + on("B", "EXEC sp_grantlogin 'App'"), False),
        ("a.ps1", on("A", ROLE) + on("B", "EXEC sp_addsrvrolemember 'App', 'dbcreator'"), False),
        ("a.ps1", on("A", ROLE) + "Add-DbaServerRoleMember -SqlInstance B -ServerRole dbcreator -Login App", False),
        ("a.ps1", on("A", f"{MEMORY}, 64000") + on("B", f"{MEMORY}, 32000"), False),
        ("a.ps1", on("A", f"{MEMORY}, 64000") + "Set-DbaMaxMemory -SqlInstance B -Max 32000", False),
        ("a.ps1", on("A", f"{MEMORY}, 64000") + on("B", "EXEC sp_configure 'fill factor', 90"), True),
        # A copy takes along what its source has at that time.
        ("a.ps1", on("A", f"{LOGIN}; {ROLE}") + COPY, False),
        ("a.ps1", on("A", f"{LOGIN}; {ROLE}") + f"{COPY} -ExcludePermissionSync", True),
        ("a.ps1", on("A", LOGIN) + f"{COPY} -Login Web, App", False),
        ("a.ps1", on("A", LOGIN) + f"{COPY} -Login Web", True),
        ("a.ps1", on("A", LOGIN) + f"{COPY} -ExcludeLogin App", True),
        ("a.ps1", on("A", LOGIN) + f"{COPY} -WhatIf", True),
        ("a.ps1", on("B", LOGIN) + COPY, True),
        ("a.ps1", f"{COPY}\n" + on("A", LOGIN), True),
        ("a.ps1", on("A", "ALTER LOGIN App DISABLE") + COPY, True),
        ("a.ps1", on("A", "ALTER LOGIN App DISABLE") + f"{COPY} -Force", False),
        ("a.ps1", on("A", f"{MEMORY}, 64000") + COPY, True),
        ("a.ps1", on("A", f"{MEMORY}, 64000") + "Copy-DbaSpConfigure -Source A -Destination B", False),
    ],
)
def test_a_login_must_reach_every_replica(tmp_path, name, text, warns):
    result = check_strictly(tmp_path, name, text)
    assert (result.exit_code, "error (missing-on-replica)" in result.output) == (int(warns), warns), result.output


TWO_INSTANCES = """
cluster:
  nodes: [A, B]
  sql_server:
    - {version: 2022, availability_group: Pay, listener: LSN, instance: %s}
    - {version: 2022, availability_group: Trial, instance: TEST}
"""


@pytest.mark.quick(one_in=4)
@pytest.mark.parametrize(
    ("instance", "servers", "warns"),
    [
        ("PROD", r"A\PROD, B\prod", False),
        ("PROD", r"A\PROD, B\TEST", True),
        ("PROD", r"A\PROD, B\PROD, B\TEST", True),
        ("PROD", r"A\PROD, B", False),
        ("PROD", r"A\PROD, 'B,1500'", False),
        ("MSSQLSERVER", r"A, B\TEST", True),
        ("MSSQLSERVER", "LSN, B", False),
    ],
)
def test_a_login_on_another_instance_does_not_reach_the_replica(tmp_path, instance, servers, warns):
    text = f"New-DbaLogin -SqlInstance {servers} -Login App"
    result = check_strictly(tmp_path, "a.ps1", text, TWO_INSTANCES % instance)
    assert (result.exit_code, "error (missing-on-replica)" in result.output) == (int(warns), warns), result.output


def test_the_warning_names_the_instance_if_the_statement_reaches_its_node(tmp_path):
    result = check_strictly(
        tmp_path, "a.ps1", r"New-DbaLogin -SqlInstance A\PROD, B\TEST -Login U", TWO_INSTANCES % "PROD"
    )
    assert r"does not run on A\TEST, B\PROD, so" in result.output


DISABLED = f"{GROUP}\nregistry: {{B: {{'{KEY}': {{Start: 4}}}}}}"


@pytest.mark.parametrize(
    ("storage", "warns"),
    [
        ("disks: [Data]", False),
        (r"disks: [], data_root: 'E:\'", True),
        (r"disks: [], data_root: 'C:\ClusterStorage\Volume1'", False),
        (r"disks: [], data_root: '\\files\sql'", False),
    ],
)
def test_an_instance_needs_its_data_disk(storage, warns):
    text = f"cluster: {{release: 2022, nodes: [A, B], sql_server: {{version: 2022, network_name: SQL, {storage}}}}}\n"
    assert codes(run_once(failsim.loads(text))) == ({"risky-setting"} if warns else set())
    assert not codes(run_once(failsim.loads(f"{text}accept_warnings: [risky-setting]")))
