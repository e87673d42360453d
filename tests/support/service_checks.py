"""Check a script on a cluster with one Generic Service."""

from __future__ import annotations

from typing import Any

import failsim
from failsim.scripts.runbook.result import ProcedureResult
from tests.support.builder import nodes

SERVICE = (
    nodes("A", "B", profile="wsfc")
    .resource("Role", "App", type="Generic Service", parameters={"ServiceName": "AppSvc"})
    .checkpoint("Role", "App", r"SOFTWARE\App", Port=80)
    .key(r"SOFTWARE\Other", Level=1)
)
CLUSTER = SERVICE.load()

EDIT = r"Set-ItemProperty HKLM:\SOFTWARE\App Port 8080"


def check(*lines: str, **options: Any) -> ProcedureResult:
    return failsim.check_procedure("change.ps1", CLUSTER, text="\n".join(lines), **options)
