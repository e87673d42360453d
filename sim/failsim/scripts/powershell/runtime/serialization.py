"""Copies a value or an error that is sent to another PowerShell process.

Sources:  about_Remote_Output, about_Remote_Variables; recorded with out-of-process sessions of PowerShell 7.6.
"""

from failsim.scripts.powershell.runtime.frames import deep_copy
from failsim.scripts.powershell.runtime.values import UNKNOWN_DETAILS, Hashtable, PSObject, PSValue, ScriptBlock

REMOTE_EXCEPTION = "System.Management.Automation.RemoteException"
DESERIALIZED = "*deserialized"
"""The internal property of an object from another process. It has lost its methods."""


def copy_argument(value: PSValue) -> PSValue:
    """Return an argument or a `$using:` value as remote code receives it. A script block arrives as its text."""
    parts: dict[int, object] = {}
    copy = deep_copy(value, parts)
    for part in parts.values():
        if isinstance(part, list):
            part[:] = map(_block_to_text, part)
        elif isinstance(part, Hashtable):
            part.items = {key: (name, _block_to_text(item)) for key, (name, item) in part.items.items()}
        elif isinstance(part, PSObject):
            part.put(DESERIALIZED, True)
            for name, item in part.members.values():
                if isinstance(item, ScriptBlock):
                    part.put(name, item.text)
    return _block_to_text(copy)


def _block_to_text(value: PSValue) -> PSValue:
    return value.text if isinstance(value, ScriptBlock) else value


def copy_output(item: PSValue, computer: str) -> PSValue:
    """Return an object as the caller receives it, so that later changes do not show. `computer`: empty for a job."""
    copy = copy_argument(item)
    if computer and type(copy) is PSObject:
        copy.put("PSComputerName", computer)
    return copy


def copy_error(record: PSObject, computer: str) -> PSObject:
    """Return an error as the caller receives it. The exception loses its type, so a typed `catch` does not match."""
    origin = PSObject("OriginInfo", text=computer or "localhost", PSComputerName=computer or "localhost")
    copy = PSObject(record.kind, record.members.values(), record.text, OriginInfo=origin)
    thrown = record.get("Exception")
    if isinstance(thrown, PSObject) and thrown.kind != REMOTE_EXCEPTION and not thrown.has(UNKNOWN_DETAILS):
        members = thrown.members.values()
        text = f"{REMOTE_EXCEPTION}: {record.text}"
        copy.put("Exception", PSObject(REMOTE_EXCEPTION, members, text, SerializedRemoteException=thrown))
    return copy
