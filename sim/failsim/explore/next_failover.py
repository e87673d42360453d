"""A scenario that runs a procedure and then the next failover, to test whether every change survives.

The procedure first runs alone, to find the node that owns what it changed. That node then loses power, which is the
failover that saves nothing. A change that survives it also survives a planned move.
"""

from __future__ import annotations

from failsim.explore.runs.rerun import run_scenario
from failsim.judge.verdict import Verdict
from failsim.procedure.line_by_line import Runbook
from failsim.procedure.load import ScriptProcedure
from failsim.scenario.model import Scenario


def with_next_failover(runbook: Runbook | ScriptProcedure) -> Scenario:
    """Return the scenario of the procedure followed by a failover. It expects every change to survive."""
    told = run_scenario(runbook.scenario())
    return runbook.scenario(failing=_host(told.verdict()))


def _host(verdict: Verdict) -> str | None:
    """Return the final owner of a written resource, or else of any resource; None if no node could take over."""
    written = [
        span.resource for _, write in verdict.reading.writes.values() for span in verdict.reading.covering(write.key)
    ]
    resources = verdict.resources
    hosts = [resources[name]["node"] for name in (*written, *resources) if name in resources]
    return hosts[0] if hosts and len(verdict.begin.nodes) > 1 else None
