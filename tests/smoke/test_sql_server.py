"""Corrected wrong passes: changes to the settings of SQL Server."""

from tests.smoke.tables import FAIL, INCONCLUSIVE, Batch, Run, Script, app, cluster, each_row, sql_cluster

INSTANCE = sql_cluster()
WRITE = (
    r"EXEC xp_instance_regwrite 'HKEY_LOCAL_MACHINE', 'Software\Microsoft\MSSQLServer\MSSQLServer', 'A', REG_DWORD, 1"
)

WRONG_PASSES = {
    "an edit that depends on which resource holds the checkpoint": Script(
        """
        Stop-ClusterResource 'SQL Server (PAY)'
        sp '<sql key>' LoginMode 2
        Start-ClusterGroup 'SQL Server (PAY)'
        """,
        INCONCLUSIVE,
        "unknown-checkpoints",
        cluster=sql_cluster(sql_server={"instance": "PAY", "network_name": "VS"}),
    ),
    "a failover to a replica whose AvailabilityMode is in lowercase": Run(
        """
        steps: [{fault: crash, node: A}]
        expect: {roles: {AG: {online: true}}}
        """,
        FAIL,
        "B: asynchronous",
        sql_cluster(
            "ABC",
            {"availability_group": "AG", "automatic_failover": True, "replicas": {"C": {"failover": "manual"}}},
            groups={"AG": {"resources": {"AG": {"parameters": {"AvailabilityMode.B": "asynchronous"}}}}},
        ),
    ),
    "an offline edit of an instance that lists no checkpoints": Script(
        "Stop-ClusterGroup App; icm A, B { sp '<sql key>' LoginMode 2 }; Start-ClusterGroup App",
        FAIL,
        "offline-edit",
        cluster=cluster(
            groups=app(Engine={"type": "SQL Server", "properties": {"InstanceName": "PAY"}}),
            registry={
                "all": {r"HKLM\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.PAY\MSSQLServer": {"LoginMode": 1}}
            },
        ),
    ),
    "an offline edit of an instance whose role lists only the checkpoint of Integration Services": Script(
        "Stop-ClusterGroup App; icm A, B { sp '<sql key>' LoginMode 2 }; Start-ClusterGroup App",
        FAIL,
        "offline-edit",
        cluster=cluster(
            groups=app(
                Engine={"type": "SQL Server", "properties": {"InstanceName": "PAY"}},
                SSIS={"checkpoints": [r"SOFTWARE\Microsoft\Microsoft SQL Server\150\SSIS"]},
            ),
            registry={
                "all": {
                    r"HKLM\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.PAY\MSSQLServer": {"LoginMode": 1},
                    r"HKLM\SOFTWARE\Microsoft\Microsoft SQL Server\150\SSIS": {"A": 1},
                }
            },
        ),
    ),
    "a setting on one replica of an availability group": Script(
        "Set-DbaStartupParameter -SqlInstance A -TraceFlag 3226 -Confirm:$false",
        FAIL,
        "unprotected",
        cluster=sql_cluster(sql_server={"availability_group": "Sales"}),
    ),
    "a dbatools command under an inherited -WhatIf": Script(
        r"$WhatIfPreference = $true; Set-DbaTcpPort -SqlInstance B\PAY -Port 1500 -Confirm:$false",
        FAIL,
        "wrong-node",
        cluster=INSTANCE,
    ),
    "Import-DbaSpConfigure with a file": Script(
        r"Import-DbaSpConfigure -SqlInstance VS\PAY -Path D:\options.sql",
        INCONCLUSIVE,
        "unsupported-command",
        "runs code",
        cluster=INSTANCE,
    ),
    "Invoke-Sqlcmd with an unknown query": Script(
        r"Invoke-Sqlcmd -ServerInstance VS\PAY -Query (Get-Content D:\change.sql -Raw)",
        INCONCLUSIVE,
        "missing-file",
        cluster=INSTANCE,
    ),
    "an SMO name in the wrong letter case": Script(
        """
        $computer = New-Object Microsoft.SqlServer.Management.Smo.Wmi.ManagedComputer
        $urn = "ManagedComputer[@Name='a']/ServerInstance[@Name='PAY']/ServerProtocol[@Name='Tcp']"
        $tcp = $computer.GetSmoObject($urn)
        $tcp.IsEnabled = $true; $tcp.Alter()
        """,
        INCONCLUSIVE,
        "needs-edit",
        "letter case",
        cluster=INSTANCE,
    ),
    "an invalid health check timeout": Script(
        "Get-ClusterResource 'SQL Server (PAY)' | Set-ClusterParameter HealthCheckTimeout 5",
        INCONCLUSIVE,
        "unsupported-command",
        "at least 15000",
        cluster=INSTANCE,
    ),
    "an invalid port, with --strict": Script(
        r"Set-ItemProperty '<sql key>\SuperSocketNetLib\Tcp\IPAll' TcpPort '70000'",
        FAIL,
        "invalid-value",
        cluster=INSTANCE,
        strict=True,
    ),
    "ALTER SERVER CONFIGURATION after an ALTER without a semicolon": Script(
        f"{WRITE}\nALTER EVENT SESSION s ON SERVER STATE = START\nALTER SERVER CONFIGURATION SET DIAGNOSTICS LOG OFF",
        INCONCLUSIVE,
        "unsupported-command",
        "ALTER SERVER CONFIGURATION",
        file="change.sql",
        cluster=INSTANCE,
    ),
    "GO with a semicolon": Script(
        f"{WRITE}\nGO;", INCONCLUSIVE, "needs-edit", "semicolon", file="change.sql", cluster=INSTANCE
    ),
    "a second line of xp_cmdshell, which never runs": Script(
        r"""
        EXEC xp_cmdshell 'echo start
        reg add HKLM\SOFTWARE\Agent /v Level /f'
        """,
        INCONCLUSIVE,
        "unsupported-command",
        "several lines",
        file="change.sql",
        cluster=INSTANCE,
    ),
    "sqlcmd options that exclude each other": Batch(
        rf'sqlcmd -S VS\PAY -E -U deploy -Q "{WRITE}"', INCONCLUSIVE, "needs-edit", "-E with -U", cluster=INSTANCE
    ),
    "a handler after sqlcmd": Batch(
        rf'sqlcmd -b -S VS\PAY -Q "{WRITE}" || reg add HKLM\SOFTWARE\Agent /v Failed /f',
        FAIL,
        "unprotected",
        cluster=INSTANCE,
    ),
}


@each_row(WRONG_PASSES)
def test_no_longer_passes(row):
    row.verify()
