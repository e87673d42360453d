"""Writes that copy a passive node's outdated data, such as the import of a backup that was exported there.

Nobody has asked for that data. So it is no loss if a restore reverts it, and it is a lost setting if it reaches the
service (`failsim.judge.findings.lost_settings`).

To find data that a script derives from an outdated value, the script also runs as if every read had returned the
current data, and the changes on the owner node are compared.

Never:    a fix that makes such a command take effect. The backup itself is wrong.
"""

from failsim.history import events
from failsim.judge.rule_ids import LOST_SETTING
from failsim.judge.tracking.monitor import Monitor
from failsim.judge.tracking.outdated_copies import copies_outdated_data
from failsim.judge.tracking.write_record import get_written_data
from failsim.registry import overlap

BACK_UP_ON_OWNER = (
    "take the backup on the node that owns the role at that time, and restore only that backup, because a passive "
    "node's copy of the key is usually out of date"
)
READ_ON_OWNER = "read the value and change it on the node that owns the role, because the passive node's is out of date"


def is_unwanted_copy(monitor: Monitor, write: events.Write) -> bool:
    """Whether the write need not survive. A comment that accepts the outdated copy makes it a change like any other."""
    for copy in monitor.key_copies:
        if copy.is_inferred and copy.command == write.command:
            # The script has meant to change this value, unless it rolls a passive node back after an error.
            original = monitor.begin.registry[copy.node].value_at(write.key, write.value or "")
            return monitor.has_stopped_early and not copy.is_on_owner and get_written_data(write) == original
    return copies_outdated_data(monitor, write) and not monitor.is_suppressed(write.command, LOST_SETTING)


def find_backup_fix(monitor: Monitor, write: events.Write) -> str:
    """How to remove the cause, if saving this write could also save an outdated copy; otherwise empty."""
    for copy in monitor.key_copies:
        # A save takes the whole key, so it would also have what an earlier command has put on this node.
        follows_it = copy.is_unverified and copy.command < write.command and copy.node == write.node
        is_affected = (copy.command == write.command or follows_it) and overlap(copy.source.key, write.key)
        if is_affected and not copy.source.is_current and not monitor.is_suppressed(copy.command, LOST_SETTING):
            return READ_ON_OWNER if copy.is_inferred else BACK_UP_ON_OWNER
    return ""
