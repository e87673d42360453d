"""A result claims only what was checked, and a hint suggests only what can help."""

import pytest

import failsim
from failsim.commands.harmless_cmdlets import ON_EACH_REPLICA, UNTIL_RESTART
from failsim.judge.rule_ids import entry_rule_id
from failsim.report.entry_text import describe_hint
from tests.support.runs import run_once

REPLICAS = "release: 2019, sql_server: {version: 2019, availability_group: Sales, listener: SQL}"
INSTANCE = "release: 2019, sql_server: {version: 2019, network_name: SQL}"
DTC = "release: 2019, groups: {Orders: {resources: {Coordinator: {type: Distributed Transaction Coordinator}}}}"
LOCAL_DTC = r"Invoke-Command N1, N2 { Set-ItemProperty HKLM:\SOFTWARE\Microsoft\MSDTC\Security NetworkDtcAccess 1 }"


@pytest.fixture
def check(tmp_path):
    def run(name, text, cluster):
        (tmp_path / name).write_text(text)
        (tmp_path / "cluster.yaml").write_text(f"cluster: {{nodes: [N1, N2], {cluster}}}")
        return run_once(failsim.runbook(tmp_path / name, tmp_path / "cluster.yaml"))

    return run


@pytest.mark.parametrize(
    ("name", "template"),
    [("a.sql", "{}"), ("a.cmd", 'sqlcmd -S SQL -Q "{}"'), ("a.ps1", 'Invoke-Sqlcmd -ServerInstance SQL -Query "{}"')],
)
@pytest.mark.parametrize(
    ("query", "cluster", "notes"),
    [
        ("CREATE LOGIN App WITH PASSWORD = 'secret'", REPLICAS, [("CREATE LOGIN", ON_EACH_REPLICA)]),
        ("CREATE LOGIN App FROM WINDOWS", INSTANCE, []),
        ("EXEC ('DROP LOGIN App')", REPLICAS, [("DROP LOGIN", ON_EACH_REPLICA)]),
        ("EXEC msdb.dbo.sp_add_job 'Nightly'", REPLICAS, [("sp_add_job", ON_EACH_REPLICA)]),
        ("EXEC sp_configure 'fill factor', 90", REPLICAS, [("sp_configure", ON_EACH_REPLICA)]),
        ("EXEC sp_configure 'fill factor'", REPLICAS, []),
        ("CREATE USER App FOR LOGIN App; PRINT 'CREATE LOGIN'", REPLICAS, []),
        ("DBCC TRACEON (1222, -1)", INSTANCE, [("DBCC TRACEON", UNTIL_RESTART)]),
        ("DBCC TRACESTATUS", INSTANCE, []),
    ],
)
def test_sql_setting_that_a_failover_leaves_behind_gets_a_note(check, name, template, query, cluster, notes):
    result = check(name, template.format(query), cluster)
    assert result.passed is True
    assert [(entry.text, entry.why) for entry in result.assumptions if entry.location.line] == notes


@pytest.mark.parametrize(
    ("line", "why"),
    [("New-DbaLogin SQL -Login App", ON_EACH_REPLICA), ("Enable-DbaTraceFlag SQL -TraceFlag 1222", UNTIL_RESTART)],
)
def test_cmdlet_gets_the_same_note(check, line, why):
    assert why in [entry.why for entry in check("a.ps1", line, REPLICAS).assumptions]


def test_local_dtc_is_not_the_clustered_one(check):
    result = check("a.ps1", LOCAL_DTC, DTC)
    assert (result.passed, set(map(entry_rule_id, result.unresolved))) == (None, {"wrong-key"})
    assert check("a.ps1", f"# failsim: ignore[wrong-key] for the local DTC\n{LOCAL_DTC}", DTC).passed is True
    assert check("a.ps1", LOCAL_DTC, INSTANCE).passed is True


def test_hint_for_a_dtc_cmdlet_works(check):
    line = "Set-DtcNetworkSetting -DtcName Orders -InboundTransactionsEnabled $true"
    hint = describe_hint(check("a.ps1", line, DTC).unresolved)
    assert "SOFTWARE" not in hint
    assert "ignore[unsupported-command]" in hint
    assert check("a.ps1", f"# failsim: ignore[unsupported-command] reviewed\n{line}", DTC).passed is True


@pytest.mark.parametrize(
    "template",
    ["Update-DbaServiceAccount N2 -Username {}", "[Environment]::SetEnvironmentVariable('A', {}, 'Machine')"],
)
def test_unsupported_command_is_not_blamed_on_its_unknown_argument(check, template):
    (known,) = check("a.ps1", template.format("'a'"), INSTANCE).unresolved
    (unknown,) = check("a.ps1", template.format("(Get-Random)"), INSTANCE).unresolved
    assert (unknown.code, unknown.why, describe_hint([unknown])) == (known.code, known.why, describe_hint([known]))
