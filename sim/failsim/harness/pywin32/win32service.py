"""Queries, starts and stops services by running `sc` on the node, so a stand-in for `sc.exe` applies.

Limits:   a start or stop returns when it is complete. Only the state in a status is simulated.
"""
# ruff: noqa: N802 - the names are those of pywin32

import re
import subprocess

from failsim.harness.pywin32.errors import make_error
from failsim.harness.pywin32.hosting import ACCEPT_STOP, CONTROL_STOP, RUNNING
from failsim.harness.pywin32.modules import refuse

_OWN_PROCESS = 0x10


class _Handle:
    def __init__(self, machine: str | None, name: str = "") -> None:
        self.machine, self.name = machine, name

    def run(self, verb: str, function: str) -> str:
        server = ["\\\\" + self.machine.lstrip("\\")] if self.machine else []
        result = subprocess.run(["sc", *server, verb, self.name], capture_output=True, text=True, check=False)
        if result.returncode:
            raise make_error(result.returncode, function)
        return result.stdout

    def Close(self) -> None:
        """There is nothing to release."""


CloseServiceHandle = _Handle.Close


def OpenSCManager(machine: str | None, _database: object, _access: int) -> _Handle:
    return _Handle(machine)


def OpenService(manager: _Handle, name: str, _access: int) -> _Handle:
    service = _Handle(manager.machine, name)
    service.run("query", "OpenService")
    return service


def QueryServiceStatus(service: _Handle) -> tuple[int, ...]:
    found = re.search(r"STATE\s*: (\d)", service.run("query", "QueryServiceStatus"))
    if not found:
        refuse("sc.exe", f" for the service {service.name}, which is not in the cluster")
    state = int(found[1])
    return _OWN_PROCESS, state, ACCEPT_STOP if state == RUNNING else 0, 0, 0, 0, 0


def StartService(service: _Handle, arguments: object) -> None:
    if arguments:
        refuse("win32service.StartService", " with arguments")
    service.run("start", "StartService")


def ControlService(service: _Handle, control: int) -> tuple[int, ...]:
    if control != CONTROL_STOP:
        refuse("win32service.ControlService", f" for control {control}")
    service.run("stop", "ControlService")
    return QueryServiceStatus(service)
