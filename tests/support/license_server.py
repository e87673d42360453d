"""Check pasted commands on a license server's cluster."""

from __future__ import annotations

import failsim
from failsim.cli.exit_codes import exit_code_for_runs
from tests.support.builder import nodes
from tests.support.runs import run_once

CLUSTER = (
    nodes("LIC1", "LIC2", profile="wsfc")
    .role("License Role", preferred_owners=["LIC1", "LIC2"])
    .resource("License Role", "License Server", properties={"ServiceName": "KestrelLic"})
    .checkpoint("License Role", "License Server", r"SOFTWARE\Kestrel\License", Seats=50)
)
EDIT = r"reg add HKLM\SOFTWARE\Kestrel\License /v Seats /t REG_DWORD /d 80 /f"


def found(text: str) -> str:
    """Return `kept`, `lost`, `open` (inconclusive), or `refused: ` and the error."""
    try:
        verdict = run_once(failsim.runbook("change.txt", CLUSTER.load(), text=text))
    except failsim.ScenarioError as error:
        return f"refused: {error}"
    if any(str(write.fate) != "kept" for write in verdict.writes):
        return "lost"
    return "kept" if exit_code_for_runs([verdict]) == 0 else "open"
