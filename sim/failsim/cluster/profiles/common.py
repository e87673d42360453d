"""Timers that all generations share, because no source says that they differ."""

from failsim.cluster.generation import MILLISECOND, MINUTE, SECOND, STAGES, UNTIMED, Number

RESTART_TIME = 2 * MINUTE
"""For how long a restart takes a node away, unless the scenario sets `node_boot` (assumed)."""

ALIKE: dict[str, Number] = {
    **{stage: Number(0, UNTIMED, True) for stage in STAGES},
    "looks_alive": Number(5 * SECOND, "MSDN resource-types-looksalivepollinterval (fact 63)"),
    "is_alive": Number(60 * SECOND, "MSDN resource-types-isalivepollinterval (fact 63)"),
    "application_exit": Number(10 * MILLISECOND, "one experiment saw no delay in noticing an exit (fact 208)", True),
    "replica_synchronization": Number(0, "the time for a replica to catch up depends on the workload (fact 222)", True),
    "pending_timeout": Number(3 * MINUTE, "MSDN resources-pendingtimeout (fact 64)"),
    "node_boot": Number(60 * SECOND, "not documented; if it is not set, a whole restart takes 2 min", True),
    "call_timeout": Number(60 * SECOND, "how long a command waits for a blocked reply is not documented", True),
    "join_timeout": Number(3 * MINUTE, "how long a command waits for a node that cannot join is not documented", True),
    "service_start": Number(5 * SECOND, "the start time of the Cluster service is not documented", True),
    "resource_online": Number(1 * SECOND, "not documented; the low end of each type's range", True),
    "resource_offline": Number(1 * SECOND, "not documented; the low end of each type's range", True),
    "checkpoint_save": Number(200 * MILLISECOND, "the duration of a save is not documented (fact 13)", True),
    "checkpoint_restore": Number(100 * MILLISECOND, "the duration of a restore is not documented (fact 13)", True),
    "checkpoint_retry": Number(5 * SECOND, "retries of a failed save are not documented (fact 41)", True),
    "registry_flush": Number(5 * SECOND, "the documentation says only 'several seconds' (fact 181)", True),
    "global_update": Number(0, "the duration of a global update is not documented (fact 87)", True),
    "database_checkpoint": Number(240 * MINUTE, "KB 217147: CheckpointInterval, NT 4.0 SP5 and later (fact 85)"),
    "registry_write": Number(0, "a delay between the writes of one command is not documented", True),
}
"""By their names under `timing:`, each with its source."""
