"""Which nodes count for a verdict, according to the cluster database as a run has left it.

`database_copies` reads that database, `role_owners` finds the nodes that can own a role, and `key_owners` those that
need a registry key.
"""
