"""`ServiceFramework`, its command line, custom options, and service control by name.

Limits:   installing, updating and removing a service need stand-ins, because the cluster defines its services.
"""
# ruff: noqa: N802, N803 - the names are those of pywin32

import sys
from collections.abc import Mapping, Sequence
from getopt import getopt
from typing import Any

from failsim import winreg
from failsim.harness.programs.process import ProgramProcess
from failsim.harness.pywin32 import hosting, win32api
from failsim.harness.pywin32.errors import error, make_error
from failsim.harness.pywin32.modules import call, get_process
from failsim.harness.pywin32.signatures import convert
from failsim.registry import Win32

_ALL_ACCESS = 0xF01FF
_HANDLERS = {1: "SvcStop", 2: "SvcPause", 3: "SvcContinue", 4: "SvcInterrogate", 5: "SvcShutdown"}
_ACCEPTED = {"SvcStop": 1, "SvcPause": 2, "SvcShutdown": 4}
_COMMANDS = {
    "start": "StartService",
    "stop": "StopService",
    "restart": "RestartService",
    "remove": "RemoveService",
    "install": "InstallService",
    "update": "ChangeServiceConfig",
}


class ServiceFramework:
    _svc_deps_ = _svc_description_ = _exe_name_ = _exe_args_ = None

    def __init__(self, args: Sequence[str]) -> None:
        self.ssh = get_process().local(hosting.Host)
        self.checkPoint = 0

    def GetAcceptedControls(self) -> int:
        return sum(flag for name, flag in _ACCEPTED.items() if hasattr(self, name))

    def ReportServiceStatus(
        self, serviceStatus: int, waitHint: int = 5000, win32ExitCode: int = 0, svcExitCode: int = 0
    ) -> None:
        for number in (serviceStatus, waitHint, win32ExitCode, svcExitCode):
            convert("integer", number, "each argument of ReportServiceStatus()")
        if self.ssh and self.ssh.state != hosting.STOPPED:
            self.ssh.state = serviceStatus
            self.ssh.report_exit(win32ExitCode)

    def ServiceCtrlHandler(self, control: int) -> object:
        return self.ServiceCtrlHandlerEx(control, 0, None)

    def ServiceCtrlHandlerEx(self, control: int, event_type: int, data: object) -> object:
        name = _HANDLERS.get(control)
        return getattr(self, name)() if name else self.SvcOtherEx(control, event_type, data)

    def SvcOtherEx(self, control: int, event_type: int, data: object) -> object:
        return self.SvcOther(control)

    def SvcOther(self, control: int) -> Any:
        """Other controls are ignored."""

    def SvcInterrogate(self) -> None:
        self.ReportServiceStatus(hosting.RUNNING)

    def SvcRun(self: Any) -> None:
        self.ReportServiceStatus(hosting.RUNNING)
        self.SvcDoRun()
        self.ReportServiceStatus(hosting.STOP_PENDING)


def host_service(process: ProgramProcess, namespace: Mapping[str, object]) -> None:
    """Run the service class that an application's main code has defined or imported, unless it has run one itself."""
    classes = {each for each in namespace.values() if isinstance(each, type) and ServiceFramework in each.__mro__[1:]}
    leaves = classes.difference(*(each.__mro__[1:] for each in classes))
    host = process.local(hosting.Host)
    if leaves and process.resource and not host.state:
        if len(leaves) > 1:
            process.refuse(f"{process.program.target} has several service classes; name one, as in 'module:Class'")
        host.run(leaves.pop(), *process.program.arguments)


def HandleCommandLine(
    cls: Any,
    serviceClassString: str | None = None,
    argv: Sequence[str] | None = None,
    customInstallOptions: str = "",
    customOptionHandler: Any = None,
) -> int:
    """In an application, run the service, as pythonservice.exe would. In a tool, run the command."""
    process = get_process()
    long_options = "username= password= startup= perfmonini= perfmondll= interactive wait="
    options, words = getopt(list(argv or sys.argv)[1:], customInstallOptions, long_options.split())
    command = "".join(words[:1])
    if process.resource or command == "debug":
        process.local(hosting.Host).run(cls, *words[1:])
        return 0
    if command not in _COMMANDS:
        sys.exit(f"Usage: {sys.argv[0]} [options] {'|'.join(_COMMANDS)}|debug")
    seconds = int(dict(options).get("--wait", 0))
    try:
        if command in ("install", "update"):
            call("win32serviceutil", _COMMANDS[command], serviceClassString, cls._svc_name_, cls._svc_display_name_)
            if customOptionHandler:
                customOptionHandler(options)
        else:
            call("win32serviceutil", _COMMANDS[command], cls._svc_name_, *filter(None, [words[1:]]))
            if seconds and command != "remove":
                WaitForServiceStatus(cls._svc_name_, hosting.STOPPED if command == "stop" else hosting.RUNNING, seconds)
    except error as failure:
        print(f"Cannot {command} the service: {failure.strerror}")
        return int(failure.winerror)
    return 0


def _open_options(service: object) -> Any:
    name = getattr(service, "_svc_name_", service)
    return win32api.RegCreateKey(winreg.HKEY_LOCAL_MACHINE, rf"SYSTEM\CurrentControlSet\Services\{name}\Parameters")


def SetServiceCustomOption(serviceName: object, option: str, value: object) -> None:
    kind = winreg.REG_DWORD if isinstance(value, int) else winreg.REG_SZ
    win32api.RegSetValueEx(_open_options(serviceName), option, 0, kind, value)


def GetServiceCustomOption(serviceName: object, option: str, defaultValue: object = None) -> object:
    key = _open_options(serviceName)
    try:
        return win32api.RegQueryValueEx(key, option)[0]
    except error:
        return defaultValue


def _control(function: str, name: str, machine: str | None, *arguments: object) -> Any:
    manager = call("win32service", "OpenSCManager", machine, None, 0)
    return call("win32service", function, call("win32service", "OpenService", manager, name, _ALL_ACCESS), *arguments)


def QueryServiceStatus(serviceName: str, machine: str | None = None) -> Any:
    return _control("QueryServiceStatus", serviceName, machine)


def StartService(serviceName: str, args: object = None, machine: str | None = None) -> None:
    _control("StartService", serviceName, machine, args)


def StopService(serviceName: str, machine: str | None = None) -> Any:
    return _control("ControlService", serviceName, machine, hosting.CONTROL_STOP)


def RestartService(serviceName: str, args: object = None, waitSeconds: int = 30, machine: str | None = None) -> None:
    if QueryServiceStatus(serviceName, machine)[1] != hosting.STOPPED:
        StopService(serviceName, machine)
        WaitForServiceStatus(serviceName, hosting.STOPPED, waitSeconds, machine)
    StartService(serviceName, args, machine)


def WaitForServiceStatus(serviceName: str, status: int, waitSecs: int, machine: str | None = None) -> None:
    process = get_process()
    deadline = process.now + waitSecs * 1e6
    while QueryServiceStatus(serviceName, machine)[1] != status:
        if process.now >= deadline:
            raise make_error(Win32.SERVICE_REQUEST_TIMEOUT, "QueryServiceStatus")
        win32api.Sleep(250)
