"""Commands behind xp_cmdshell and !!."""

import pytest

import failsim
from tests.support.clusters import SQL_INSTANCE

CLUSTER = SQL_INSTANCE.cluster(nodes=["DB1", "DB2"], sql_server={"network_name": "SQLPAY"})
ADD = r'reg add "HKLM\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.PAY\MSSQLServer" /v NumErrorLogs /d 20 /f'


def check(*lines, **options):
    return failsim.check_procedure("a.sql", CLUSTER.load(), text="\n".join(lines), **options)


@pytest.mark.parametrize("every", [False, True])
@pytest.mark.parametrize(
    ("line", "node", "passed"),
    [
        (f"EXEC master..xp_cmdshell '{ADD}'", "DB1", True),
        (f"DECLARE @c varchar(200) = '{ADD}'; EXEC xp_cmdshell @c, no_output", "DB1", True),
        (f"!! {ADD}", "DB2", False),
    ],
)
def test_the_command_runs_on_the_server_or_on_the_client(line, node, passed, every):
    result = check("PRINT 'start'", "GO", line, on="DB2", check=every)
    (write,) = result.verdict.writes
    assert (result.passed, write.node, write.location.line) == (passed, node, 3)


@pytest.mark.parametrize(
    ("line", "arguments"),
    [
        ("EXEC xp_cmdshell 'tool.exe'", []),
        ("DECLARE @c varchar(200); SELECT @c = c FROM t; EXEC xp_cmdshell @c", []),
        ("!! $(Missing)", []),
        (f"EXEC xp_cmdshell 'echo start\n{ADD}'", []),
        (f"!! {ADD}", ["-X"]),
    ],
)
def test_an_unknown_command_is_inconclusive(line, arguments):
    assert check(line, arguments=arguments).passed is None


@pytest.mark.slow
def test_a_script_that_moves_its_own_instance_does_not_pass_with_another_owner():
    move = 'cluster group "SQL Server (PAY)" /moveto:DB2'
    assert check(f"EXEC xp_cmdshell '{move}'", f"EXEC xp_cmdshell '{ADD}'").passed is False


WRITE = r"EXEC xp_instance_regwrite 'HKEY_LOCAL_MACHINE', 'Software\Microsoft\MSSQLServer\MSSQLServer', 'A', REG_SZ, ''"


@pytest.mark.parametrize(("setting", "lines"), [("ON", [3, 4, 8]), ("OFF", [3, 4, 5, 8])])
def test_the_client_runs_its_commands_while_the_server_executes_nothing(setting, lines):
    commands = f"!! {ADD}", f"!! {ADD} /t REG_DWORD"
    result = check(f"SET NOEXEC {setting}", "GO", *commands, WRITE, "GO", "SET NOEXEC OFF", WRITE, on="DB2")
    assert [write.location.line for write in result.verdict.writes] == lines
    assert result.passed is False


def test_a_command_after_a_conditional_noexec_needs_no_connection():
    stop, start = (f'!! cluster group "SQL Server (PAY)" /{verb} /wait' for verb in ("offline", "online"))
    result = check("IF DB_ID('Pay') IS NULL SET NOEXEC ON", "GO", stop, f"!! {ADD}", start)
    assert [write.cause for write in result.verdict.writes] == ["offline-edit"]
