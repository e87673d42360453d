"""Run a script on a SQL Server cluster, and list the hints for its unresolved commands."""

from __future__ import annotations

from functools import cache

from msgspec.structs import replace

import failsim
from tests.support.clusters import SQL_INSTANCE
from tests.support.runs import run_once

KEY = r"SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.PAY\MSSQLServer"
EDIT = rf'reg add "HKLM\{KEY}" /v AuditLevel /t REG_DWORD /d 3 /f'


@cache
def cluster():
    return SQL_INSTANCE.cluster(sql_server={"checkpoints_on": "sql-server"}).load()


def run(name, text, *, with_cases=True):
    scenario = failsim.runbook(name, cluster(), text=text)
    return run_once(scenario if with_cases else replace(scenario, case=None))


def remedies(name, text, *, with_cases=True):
    verdict = run(name, text, with_cases=with_cases)
    assert verdict.passed is None
    assert verdict.unresolved
    return [entry.remedy for entry in verdict.unresolved]
