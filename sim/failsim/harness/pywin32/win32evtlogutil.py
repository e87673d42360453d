"""Events go to the program's output."""
# ruff: noqa: N802, N803 - the names are those of pywin32

from failsim.harness.pywin32 import servicemanager

AddSourceToRegistry = RemoveSourceFromRegistry = servicemanager.Initialize


def ReportEvent(appName: str, eventID: int, *details: object, **named: object) -> None:
    servicemanager.LogMsg(0, eventID, (appName, *details, *named.values()))
