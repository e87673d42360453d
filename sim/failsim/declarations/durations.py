"""How long resources take to start and stop, if the user has not measured it.

Real times vary tenfold within a type, so each is a range. Runs and searches use its `usual` end, which stored tokens
and golden verdicts depend on. `failsim.explore.reruns.slow_end` estimates the effect of the other.

Units: microseconds.
"""

from typing import NamedTuple

START, STOP, LIVE_MIGRATION = "resource_online", "resource_offline", "live_migration"
"""The names under `timing:` with which the user states these durations."""

SECOND = 1_000_000


class Duration(NamedTuple):
    usual: int
    slow: int
    source: str
    """The evidence for the slow end, or the reason for assuming it."""

    is_assumed: bool = False


# A slow end covers ordinary clusters, not the slowest known. Above PendingTimeout (3 min), the resource would fail.
SERVICE_START = Duration(SECOND, 30 * SECOND, "a whole move usually takes under a minute (fact 262)", is_assumed=True)
SERVICE_STOP = SERVICE_START._replace(slow=20 * SECOND)
QUICK_START = QUICK_STOP = Duration(SECOND, 2 * SECOND, "there is no data to load or save", is_assumed=True)
ADDRESS_START = NAME_START = Duration(SECOND, 5 * SECOND, "10 s for an address and its name (fact 263)")

DISK_START = Duration(SECOND, 10 * SECOND, "0.8 to 10 s (fact 264)")
DISK_STOP = Duration(SECOND, 5 * SECOND, "part of a file server's move of up to 25 s (fact 264)", is_assumed=True)
SHARE_START = DISK_STOP._replace(slow=10 * SECOND)
POOL_START = Duration(SECOND, 30 * SECOND, "it attaches several disks", is_assumed=True)

INSTANCE_START = Duration(SECOND, 45 * SECOND, "2 to 30 s, and moves of up to 51 s (facts 253, 265)")
INSTANCE_STOP = Duration(SECOND, 120 * SECOND, "2 min or more with 350 GB of memory (fact 265)")
AGENT_TIME = Duration(SECOND, 10 * SECOND, "a small service", is_assumed=True)
REPLICA_START = Duration(SECOND, 8 * SECOND, "failovers of 2 to 8 s in one lab (fact 266)", is_assumed=True)
REPLICA_STOP = REPLICA_START._replace(slow=5 * SECOND)
MAILBOX_TIME = Duration(SECOND, 90 * SECOND, "failovers of up to a few minutes (fact 267)", is_assumed=True)

MACHINE_START = MACHINE_STOP = Duration(SECOND, 90 * SECOND, "15 s to a few minutes to save and restore (fact 268)")
MIGRATION = Duration(10 * SECOND, 90 * SECOND, "13 min 15 s for 18 machines at 1 Gbit/s (fact 269)")
