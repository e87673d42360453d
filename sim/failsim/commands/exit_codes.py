"""Which commands can fail for a reason outside the simulation, and the exit codes that they then have."""

from failsim.commands import requests
from failsim.commands.read_only import is_read_only

FAILURE_CODES = {requests.Shell.NET: 2, requests.Shell.CLUSTER: None, requests.Shell.SC: None}
"""The exit code of a program that fails, if it is not 1. None: a Win32 error code (assumed: fact 122)."""
STATE_CODES = (0, 183, 997, 1062)
"""Win32 codes that follow from the simulated state: success, already exists, pending, and service not started."""

QUERY_PROGRAMS = "comp fc netstat nltest nslookup ping query quser qwinsta tasklist where wmic".split()  # noqa: SIM905
"""Harmless programs whose exit code reports a result. The others are assumed to succeed."""


def may_fail(command: requests.Command) -> bool:
    """Return whether a modelled command changes something, writes a file, or reads from another computer.

    A start is left out, because whether it works is a question of its own.
    """
    match command.request:
        case request if getattr(request, "verb", "") in ("online", "start"):
            return False
        case requests.ExportKey() | requests.SaveKey() | requests.OnService(node=str()):
            return True
        case requests.QueryKey(target=target):
            return target.node is not None
        case requests.CompareKeys(left=left, right=right):
            return bool(left.node or right.node)
    return not is_read_only(command)
