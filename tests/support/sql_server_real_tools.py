"""Builders and data that `tests/sql_server/test_real_tools.py` shares with other tests."""

QUERY = (
    r"EXEC xp_instance_regwrite 'HKEY_LOCAL_MACHINE', 'Software\Microsoft\MSSQLServer\MSSQLServer', "
    "'NumErrorLogs', REG_DWORD, 30"
)
