"""A procedure and the next failover, as one scenario: after both, is every change still there?

The procedure runs by itself first, to find the node that owns what it changed. That node then loses power, which is
the failover that saves nothing. A change that survives it also survives a planned move.
"""

from __future__ import annotations

from failsim.explore.runs.rerun import tell
from failsim.judge.verdict import Verdict
from failsim.procedure.line_by_line import Runbook
from failsim.procedure.load import Scripted
from failsim.scenario.model import Scenario


def rehearsal(runbook: Runbook | Scripted) -> Scenario:
    """The scenario: the procedure, then the failover. It expects that every change survives."""
    told = tell(runbook.scenario())
    return runbook.scenario(failing=_host(Verdict(told.history, monitor=told.monitor)))


def _host(verdict: Verdict) -> str | None:
    """Who hosts, in the end, what was written to, or else anything; None where nobody could take over."""
    written = [
        span.resource for _, write in verdict.reading.writes.values() for span in verdict.reading.covering(write.key)
    ]
    resources = verdict.resources
    hosts = [resources[name]["node"] for name in (*written, *resources) if name in resources]
    return hosts[0] if hosts and len(verdict.begin.nodes) > 1 else None
