"""Run a script on a SQL Server cluster, and summarize its writes and service restarts."""

from functools import cache

import failsim
from failsim.history.events import ProcessEnded, ProcessStarted, Write
from tests.support.builder import nodes
from tests.support.runs import run_once

KEY = r"HKLM:\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.PAY\MSSQLServer"
EDIT = f"Set-ItemProperty '{KEY}' LoginMode 2"


@cache
def cluster(instance: str):
    key = KEY.replace("HKLM:", "HKLM").replace("PAY", instance)
    draft = nodes("A", "B", sql_server={"version": 2019, "instance": instance, "network_name": "VS"})
    return draft.key(rf"{key}\Parameters", SQLArg0="-dmaster", SQLArg1="-elog", SQLArg2="-lmastlog").load()


def run(text: str, file: str = "a.ps1", instance: str = "PAY"):
    return run_once(failsim.runbook(file, cluster(instance), text=text.replace("EDIT", EDIT)))


def written(verdict) -> str:
    events = (each for each in verdict.history if isinstance(each, Write) and each.value)
    return " ".join(
        f"{each.node}:{each.value}={'(deleted)' if each.data is None else each.data.plain()}" for each in events
    )


def controlled(verdict) -> str:
    """The services that the script stops (-) and starts (+). The cluster's own actions have a cause."""
    signs = {ProcessEnded: "-", ProcessStarted: "+"}
    return " ".join(
        f"{signs[type(each)]}{'agent' if 'Agent' in each.resource else 'engine'}@{each.node}"
        for each in verdict.history
        if isinstance(each, ProcessEnded | ProcessStarted) and not each.because
    )


RESTART = "-agent@A -engine@A +engine@A +agent@A"
