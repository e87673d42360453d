scenario: SQL Server PROD
cluster:
  profile: wsfc
  nodes: [SQL01, SQL02]
  groups:
    SQL Server (PROD):
      resources:
        SQL Server (PROD):
          checkpoints: ['SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.PROD\MSSQLServer']
        SQL Server Agent (PROD): {depends_on: [SQL Server (PROD)]}
registry:
  all:
    HKLM\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.PROD\MSSQLServer: {LoginMode: 1}
    HKLM\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.PROD\MSSQLServer\Parameters: {SQLArg0: '-dM:\master.mdf'}
    HKLM\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.PROD\MSSQLServer\SuperSocketNetLib\Tcp\IPAll: {TcpPort: '1433'}
