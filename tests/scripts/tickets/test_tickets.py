"""Short tickets and pasted sessions get the verdicts listed in `scripts.tickets.txt`."""

from __future__ import annotations

from pathlib import Path

import pytest

import failsim
from failsim.cli.exit_codes import exit_code_for_runs
from tests.library import ROOT

CLUSTER = r"""scenario: A license server
cluster:
  profile: wsfc
  nodes: [LIC1, LIC2]
  groups:
    License Role:
      preferred_owners: [LIC1, LIC2]
      resources:
        License Server: {checkpoints: ['SOFTWARE\Kestrel\License'], properties: {ServiceName: KestrelLic}}
registry:
  all:
    HKLM\SOFTWARE\Kestrel\License: {Seats: 50}
"""
EDIT = r"reg add HKLM\SOFTWARE\Kestrel\License /v Seats /t REG_DWORD /d 80 /f"
_FILE = Path(__file__).with_name("tickets.txt").read_text(encoding="utf-8")
TICKETS = [tuple(each.split("\n", 1)) for each in _FILE.split("\n%% ")[1:]]


def found(text: str) -> str:
    """What failsim says of a text, as the file has it; `refused: ` and why, where it takes it not."""
    try:
        verdict = failsim.run(failsim.runbook("ticket.txt", failsim.loads(CLUSTER), text=text))
    except failsim.ScenarioError as error:
        return f"refused: {error}"
    if any(str(write.fate) != "kept" for write in verdict.writes):
        return "lost"
    return "kept" if exit_code_for_runs([verdict]) == 0 else "open"


@pytest.mark.parametrize(("head", "text"), TICKETS, ids=[head for head, _ in TICKETS])
def test_ticket_gets_the_expected_verdict(head, text):
    assert found(text.replace("EDIT", EDIT)) == head.partition(" ")[0]


@pytest.mark.parametrize("step", ["Change Timeout.", "Set Timeout.", "Update Timeout."])
def test_a_change_without_data_rules_out_a_pass(step):
    edit = r"On NODE1, set Port to 8080 under HKLM\SOFTWARE\Contoso\Spooler."
    text = f"1. {edit}\n2. Move Print Group to NODE2.\n3. {step}"
    result = failsim.check_procedure("ticket.md", ROOT / "scenarios/offline-edit.yaml", text=text)
    assert (result.passed, [each.location.line for each in result.verdict.unresolved]) == (None, [3])
