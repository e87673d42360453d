"""T-SQL makes the writes, and gets the results, that `tsql.txt` lists."""

from __future__ import annotations

import pickle
import random
from functools import cache
from pathlib import Path

import pytest

import failsim
from failsim.cli.exit_codes import exit_code_for_runs
from failsim.commands.harmless_sql import is_harmless_sql
from failsim.history.events import Write
from failsim.scenario.script_protocol import InputError
from failsim.scripts.detect import is_tsql_text
from failsim.sql_server.instance import SqlInstance
from failsim.sql_server.key_paths import find_mistake, resolve_key
from failsim.syntax.tsql.compiler import compile_script
from tests.scripts.sampling import sample_passes
from tests.support.runs import run_once

PAY = "{version: 2019, instance: PAY, network_name: PAYVS, checkpoints: [MSSQLServer, SQLServerAgent]}"
ENGINE = r"N'HKEY_LOCAL_MACHINE', N'Software\Microsoft\MSSQLServer\MSSQLServer'"
WRITE = f"EXEC xp_instance_regwrite {ENGINE}, N'LoginMode', REG_DWORD, 2"
_FILE = Path(__file__).with_name("tsql.txt").read_text(encoding="utf-8")
CASES = [each.replace("WRITE", WRITE).replace("ENGINE", ENGINE).split("\n", 1) for each in _FILE.split("\n%% ")[1:]]


@cache
def cluster(instances=PAY):
    return failsim.loads(f"cluster:\n  nodes: [OAK1, OAK2]\n  sql_server: {instances}\n")


def outcome(scenario):
    verdict = run_once(scenario)
    writes = (each for each in verdict.history if isinstance(each, Write))
    shown = ", ".join(f"{w.node} {w.value}={'-' if w.data is None else w.data.plain()}" for w in writes)
    account = "\n".join(
        f"{e.location}: {e.status}: {e.why}; {e.remedy}"
        for e in (*verdict.unresolved, *verdict.not_reached, *verdict.assumptions)
    )
    return str(exit_code_for_runs([verdict])), shown, account


@pytest.mark.parametrize(
    ("head", "text"), sample_passes(CASES, lambda row: row[0].split("·")[1].strip() == "0", 3), ids=range(len(CASES))
)
def test_script_makes_the_expected_writes(head, text, tmp_path):
    name, code, writes, said = (part.strip() for part in head.split("·"))
    (tmp_path / "audit.sql").write_text(f"EXEC xp_instance_regwrite {ENGINE}, 'AuditLevel', REG_DWORD, $(level)")
    found = outcome(failsim.runbook(tmp_path / name, cluster(), text=text, on="OAK2"))
    assert found[:2] == (code, writes), found[2]
    assert said in found[2]


def test_one_of_several_instances_must_be_named():
    two = cluster(f"[{PAY}, {{version: 2022, network_name: HRVS, owner: OAK2}}]")
    assert r"choose one with '-- -S PAYVS\PAY' or '-- -S HRVS'" in outcome(failsim.runbook("a.sql", two, text=WRITE))[2]
    assert outcome(failsim.runbook("a.sql", two, text=WRITE, arguments=["-S", "HRVS"]))[:2] == ("0", "OAK2 LoginMode=2")
    with pytest.raises(InputError, match="takes the options of sqlcmd"):
        failsim.runbook("a.sql", two, text=WRITE, arguments=["HRVS"])


def test_sqlcmd_can_be_declared_harmless():
    script = failsim.runbook("a.cmd", cluster(), text="sqlcmd -Q dbo.Notify", harmless=["sqlcmd"])
    assert "line 1: assumed: declared harmless" in outcome(script)[2]


@pytest.mark.parametrize(
    ("typed", "used", "is_mistake"),
    [
        (r"software\microsoft\mssqlserver\Setup", r"Microsoft SQL Server\MSSQL16.MSSQLSERVER\Setup", False),
        (
            r"SOFTWARE\Microsoft\Microsoft SQL Server\MSSQLServer\Parameters",
            r"MSSQLSERVER\MSSQLServer\Parameters",
            False,
        ),
        (
            r"SOFTWARE\Microsoft\Microsoft SQL Server\MSSQLSERVER\MSSQLServer",
            r".MSSQLSERVER\MSSQLSERVER\MSSQLServer",
            True,
        ),
        (r"SOFTWARE\Microsoft\\Microsoft SQL Server\MSSQL16.MSSQLSERVER\CPE", r"Server\MSSQL16.MSSQLSERVER\CPE", False),
        (r"SYSTEM\CurrentControlSet\Services\SQLServerAgent", r"Services\SQLSERVERAGENT", False),
        (r"SOFTWARE\Microsoft\MSSQLServer2", r"Microsoft\MSSQLServer2", False),
    ],
)
def test_instance_procedures_translate_the_key(typed, used, is_mistake):
    instance = SqlInstance(name="MSSQLSERVER", id="MSSQL16.MSSQLSERVER")
    key = resolve_key(typed, instance)
    assert str(key).endswith(used)
    assert (find_mistake(key, instance) is not None) == is_mistake


def test_no_statement_hides_the_one_after_it():
    before = r"""SELECT 'D:\' | PRINT 1 | GRANT EXEC TO a | INSERT t VALUES (1) | INSERT t | SELECT [a]]] | SELECT 1.
    | SELECT 1e | SELECT 0x | DECLARE @t TABLE (a int) | DECLARE c CURSOR FOR SELECT 1 | IF 1 = 1 | MERGE t USING u
    | CREATE TRIGGER t ON u AFTER UPDATE AS | RETURN | ; WITH a AS (SELECT 1) SELECT 1 | ALTER TABLE t | USE a | a:"""
    for statement in before.split("|"):
        for risky in ("SHUTDOWN", WRITE, "EXEC ('x')", "SELECT (SELECT * FROM OPENQUERY(a, 'b'))"):
            assert not is_harmless_sql(f"{statement} {risky}"), statement
    assert is_harmless_sql(
        "INSERT #t EXEC xp_fixeddrives IF 2 > 1 SELECT 1 UNION SELECT 2 ELSE DBCC TRACEON (1222, -1)"
    )


HOUSEKEEPING = [
    "ALTER AUTHORIZATION ON DATABASE::Pay TO sa",
    "ALTER EVENT SESSION waits ON SERVER STATE = START",
    "ALTER SCHEMA old TRANSFER dbo.Orders",
    "CREATE PRIMARY XML INDEX i ON t (c)",
    "CREATE SERVICE s ON QUEUE q",
    "DROP SECURITY POLICY p",
    "DISABLE TRIGGER a ON t; ENABLE TRIGGER a ON t",
    "ADD SIGNATURE TO p BY CERTIFICATE c",
    "GRANT CONNECT ON ENDPOINT::Mirroring TO svc",
    "GRANT ALTER ANY AVAILABILITY GROUP, CREATE ENDPOINT TO dba",
    "SELECT endpoint FROM t",
    "EXEC Pay.sys.sp_addextendedproperty 'Owner', 'Finance'",
    "EXEC master.dbo.sp_addlinkedserver 'REPORTS'",
]


@pytest.mark.parametrize("statement", HOUSEKEEPING)
def test_a_change_to_a_catalog_is_harmless(statement):
    assert is_harmless_sql(statement)


@pytest.mark.parametrize(
    "risky",
    [
        "ALTER AUTHORIZATION ON ENDPOINT::Mirroring TO sa",
        "ALTER AUTHORIZATION ON AVAILABILITY GROUP::Pay TO sa",
        "REVOKE CONNECT ON ENDPOINT::Mirroring FROM svc",
        "ALTER ENDPOINT Mirroring STATE = STOPPED",
        "ALTER SERVER CONFIGURATION SET DIAGNOSTICS LOG OFF",
        "ALTER DATABASE Pay SET HADR OFF",
        "ALTER SERVICE MASTER KEY REGENERATE",
        "RESTORE SERVICE MASTER KEY FROM FILE = 'k' DECRYPTION BY PASSWORD = 'p'",
        "ALTER ASSEMBLY a FROM 'a.dll'",
        "ALTER QUEUE q WITH STATUS = ON",
        "CREATE QUEUE q WITH ACTIVATION (PROCEDURE_NAME = p, MAX_QUEUE_READERS = 1, EXECUTE AS SELF)",
        "CREATE GADGET g",
        "EXEC msdb.dbo.sp_start_job 'j'",
        "EXEC Pay.tools.sp_recompile 't'",
        "EXEC other.Pay.sys.sp_recompile 't'",
        "SHUTDOWN",
    ],
)
def test_a_risky_statement_counts_without_a_semicolon_before_it(risky):
    assert [each for each in ("", *HOUSEKEEPING) if is_harmless_sql(f"{each}\n{risky}")] == []


@pytest.mark.parametrize("step", ["Use SSMS to take it offline", "Open regedit", "Set the role offline", "net stop X"])
def test_a_ticket_that_contains_tsql_is_not_tsql(step):
    assert is_tsql_text(f"SET NOCOUNT ON\n{WRITE}")
    assert not is_tsql_text(f"{step}\n{WRITE}")
    assert not is_tsql_text(f"{WRITE}\n{step}")


def test_damaged_scripts_compile_to_plain_data():
    rng = random.Random(1)
    for _, text in CASES * 5:
        at = rng.randrange(len(text))
        damaged = text[:at] + rng.choice(["", "(", "'", " END ", "\nGO\n", "\n:r", "@", "$(x)"]) + text[at + 3 :]
        program = compile_script([("", damaged)], {})
        assert pickle.loads(pickle.dumps(program)) == program
        assert all(0 <= label <= len(program.steps) for label in program.labels)
