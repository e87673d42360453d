# A SQL Server instance whose checkpoints are assumed.
cluster:
  release: 2019
  nodes: [FAB-SQLPROD-01, FAB-SQLPROD-02]
  sql_server: {version: 2019, instance: ORDERS, network_name: FAB-SQLORDERS, port: 14330}
