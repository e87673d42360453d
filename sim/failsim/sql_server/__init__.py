"""Reference data about SQL Server failover cluster instances. The cluster model does not use it."""
