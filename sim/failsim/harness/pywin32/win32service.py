"""Queries, starts and stops services by running `sc` on the node, so a stand-in for `sc.exe` applies.

Assumed:  a start or stop is pending for a second after the call returns. The service starts at the beginning of that
          second, and stops at its end, so a tool that does not wait edits the registry while the service runs.
Limits:   only the caller sees a pending state. Only the state in a status is simulated.
"""
# ruff: noqa: N802 - the names are those of pywin32

import re
import subprocess
from threading import Thread

from failsim.harness.pywin32.errors import error, make_error
from failsim.harness.pywin32.hosting import ACCEPT_STOP, CONTROL_STOP, RUNNING, START_PENDING, STOP_PENDING, STOPPED
from failsim.harness.pywin32.modules import get_process, refuse
from failsim.registry import Win32

_OWN_PROCESS = 0x10
_RIGHTS = {"QueryServiceStatus": 0x9200_0004, "StartService": 0x3200_0010, "ControlService": 0x3200_0020}
"""The right that a function needs on a service, and the generic rights that include it."""


class _PendingStates(dict[tuple[str, str], int]):
    """By node and service."""


class _Handle:
    def __init__(self, machine: str | None, name: str = "", access: int = 0) -> None:
        self.machine = machine
        self.name = name
        self.access = access
        self.is_open = True
        self.key = (machine or get_process().node).lstrip("\\").lower(), name.lower()

    def begin(self, state: int) -> None:
        process = get_process()
        pending = process.local(_PendingStates)
        pending[self.key] = state

        def complete() -> None:
            process.wait(None, 1)
            if state == STOP_PENDING:
                self.run("stop", "ControlService")
            pending.pop(self.key, None)

        process.spawn(complete, Thread(daemon=False))  # the end of a tool must not cancel it

    def run(self, verb: str, function: str) -> str:
        server = ["\\\\" + self.machine.lstrip("\\")] if self.machine else []
        result = subprocess.run(["sc", *server, verb, self.name], capture_output=True, text=True, check=False)
        if result.returncode:
            raise make_error(result.returncode, function)
        return result.stdout

    def Close(self) -> None:
        self.is_open = False

    close = Close

    def __bool__(self) -> bool:
        return self.is_open


def _check(handle: object, function: str) -> None:
    if not (isinstance(handle, _Handle) and handle and bool(handle.name) == (function in _RIGHTS)):
        raise make_error(Win32.INVALID_HANDLE, function)
    if handle.name and not handle.access & _RIGHTS[function]:
        raise make_error(Win32.ACCESS_DENIED, function)


def CloseServiceHandle(handle: _Handle) -> None:
    if not hasattr(handle, "Close"):
        raise make_error(Win32.INVALID_HANDLE, "CloseServiceHandle")
    handle.Close()


def OpenSCManager(machine: str | None, _database: object, _access: int) -> _Handle:
    return _Handle(machine)


def OpenService(manager: _Handle, name: str, access: int) -> _Handle:
    _check(manager, "OpenService")
    service = _Handle(manager.machine, name, access)
    service.run("query", "OpenService")
    return service


def QueryServiceStatus(service: _Handle) -> tuple[int, ...]:
    _check(service, "QueryServiceStatus")
    return _get_status(service)


def _get_status(service: _Handle) -> tuple[int, ...]:
    found = re.search(r"STATE\s*: (\d)", service.run("query", "QueryServiceStatus"))
    if not found:
        refuse("sc.exe", f" for the service {service.name}, which is not in the cluster")
    state = get_process().local(_PendingStates).get(service.key, int(found[1]))
    return _OWN_PROCESS, state, ACCEPT_STOP if state == RUNNING else 0, 0, 0, 0, 0


def StartService(service: _Handle, arguments: object) -> None:
    _check(service, "StartService")
    if arguments:
        refuse("win32service.StartService", " with arguments")
    service.run("start", "StartService")
    service.begin(START_PENDING)


def ControlService(service: _Handle, control: int) -> tuple[int, ...]:
    if control != CONTROL_STOP:
        refuse("win32service.ControlService", f" for control {control}")
    _check(service, "ControlService")
    state = _get_status(service)[1]
    if state == STOPPED:
        raise make_error(Win32.SERVICE_NOT_ACTIVE, "ControlService")
    if state in (START_PENDING, STOP_PENDING):
        raise error(1061, "ControlService", "The service cannot accept control messages at this time.")
    service.begin(STOP_PENDING)
    return _get_status(service)
